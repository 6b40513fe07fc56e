/*
 * desk/sheet.h - the text of an ended job, with its task and facts, as Case and Sample show it.
 */
#ifndef DESK_SHEET_H
#define DESK_SHEET_H

#include "loop/red_checks.h"
#include "visit.h"

struct sheet {
	const char *job_no;
	const struct json *row; /* see sheet.c for its members; NULL: no such job has ended */
	const struct profile *profile; /* the job's own version */
	struct job job;
	struct answer
		text; /* a person's edit if one stands; text.text is absent if there is none */
};

/* False: there is no such job, it is erased, or it cannot be read. @job_no may be NULL. */
bool sheet_load(struct visit *, const char *job_no, struct sheet *out);

/* Where part @i of form_parts() lies in a text. */
struct span sheet_part(const struct answer *, int i);
const char *sheet_label(struct visit *, const struct sheet *, struct str name);
/* The sentence of a red check, with the label of its part. */
const char *sheet_fault(struct visit *, const struct sheet *, const struct red_check *);
/* Names the text of a job for a reader: its subject or first words, and its customer. */
const char *sheet_caption(struct visit *, const char *job_no);

/* Adds the job's number, the form's id, task, language and facts. */
void sheet_put_request(struct visit *, const struct sheet *);

/* ---- marks.c ---- */

/* Adds `parts`, `red` and `issues`, numbered as one reads. @issues is an array of {at, length,
 * advice}, or NULL. The editor's fields hold @typed. */
void sheet_put_text(struct visit *, const struct sheet *, struct red_checks,
		    const struct json *issues, const struct answer *typed);

#endif
