/*
 * ui/sheet.h - an ended job with its text, task and variables, as the pages Cases and Sample show it.
 */
#ifndef UI_SHEET_H
#define UI_SHEET_H

#include "loop/failed_checks.h"
#include "visit.h"

struct sheet {
	const char *job_no;
	/* See load_sql in sheet.c for its members. It is NULL if no such job has ended. */
	const struct json *row;
	const struct profile *profile; /* the job's own version */
	struct job job;
	/* A person's edit if one stands, or else the draft. text.text is absent without either. */
	struct answer text;
};

/* Fails if the job does not exist, is erased, or cannot be read. @job_no may be NULL. */
bool sheet_load(struct visit *, const char *job_no, struct sheet *out);

/* Returns where part @i of format_parts() lies in a text. */
struct span sheet_part(const struct answer *, int i);
const char *sheet_label(struct visit *, const struct sheet *, struct str name);
/* Returns the sentence of a failed check, with the label of its part. */
const char *sheet_fault(struct visit *, const struct sheet *, const struct failed_check *);
/* Names the text of a job for a reader: its subject or first words, and its customer. */
const char *sheet_caption(struct visit *, const char *job_no);

/* Adds the job's number, the form's id, task, language and variables. */
void sheet_put_request(struct visit *, const struct sheet *);

/* ---- highlight.c ---- */

/* Adds `parts`, `failed` and `issues`, numbered in reading order. @issues is an array of
 * {at, length, advice}, or NULL. The editor's fields hold @typed. */
void sheet_put_text(struct visit *, const struct sheet *, struct failed_checks,
		    const struct json *issues, const struct answer *typed);

#endif
