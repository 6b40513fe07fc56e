/*
 * ui/layout.h - the state that output.c shares with the files that lay out the parts of an output.
 */
#ifndef UI_LAYOUT_H
#define UI_LAYOUT_H

#include "departures.h"
#include "job_view.h"
#include "rendering.h"
#include "sources.h"
#include "values.h"

/* A failed check, or an issue that the critic or a tool raised. */
struct remark {
	const struct failed_check *failed;
	const struct json *issue;
	bool is_serious;
	int no;		  /* from 1, in reading order; those without a span come last */
	struct span span; /* of its first flag; empty if it has none */
	struct str quote; /* absent unless it is in Markdown */
};

struct flag {
	struct span span;
	struct remark *remark;
};

struct layout {
	struct ui_request *req;
	const struct job_view *view;
	struct remark *remark;
	struct flag *flag; /* sorted by where they begin */
	int n_remark, n_flag, next_flag;
	struct draft_figures figures;
	int next_figure;
	struct citations citations;
	int next_citation;
	struct sources *sources;
	int *figure_passage, *citation_passage; /* where each of them leads; see sources.h */
	int64_t n_counted, n_units; /* the bytes of the part that offset_in_editor() has read */
	struct value_tree tree;	    /* its root is NULL unless the text is typed */
	bool has_items;		    /* a value that was laid out opens a passage */
	struct departures departures;
	struct span part;	       /* the field that is being laid out */
	struct placed_changes changes; /* its departures that are still to come */
};

/* ---- remarks.c ---- */

void remarks_find(struct layout *l, struct failed_checks checks, const struct json *issues);
const char *remark_tone(const struct remark *remark);
void remarks_put(struct layout *l, struct template_data *out);

/* ---- runs.c ---- */

/* A copied figure needs no row, because it links to its passage. */
void runs_put_figures(struct layout *l, struct template_data *out);
void runs_find_passages(struct layout *l, const struct json *findings);
void runs_put_pins(struct layout *l, struct template_data *out, int64_t at);
/* Moves past the changes that end by byte @at, and adds a run for each omission among them. */
void runs_put_omissions(struct layout *l, struct template_data *runs, int64_t at);
void runs_put(struct layout *l, struct template_data *out, struct span span);
bool runs_put_markdown(struct layout *l, struct template_data *out, struct frame frame);
void runs_begin_part(struct layout *l, int i);
/* A subject, or a short field such as a verdict, is a line in the header. Returns whether it is. */
bool runs_put_part(struct layout *l, struct template_data *parts, int i,
		   const struct answer *typed);
/* Like runs_put_part(), for a field that the template fixes. */
bool runs_put_fixed_part(struct layout *l, struct template_data *parts, struct str name);

/* ---- output_values.c ---- */

/* Adds `values`, and `form` unless proposal_put_verdict() has added that of an edit. */
void output_values_put(struct layout *l, struct template_data *out, struct failed_checks checks,
		       bool has_form);

#endif
