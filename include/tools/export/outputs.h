/*
 * tools/export/outputs.h - `draftmill export`: released outputs as rows or as files.
 */
#ifndef TOOLS_EXPORT_OUTPUTS_H
#define TOOLS_EXPORT_OUTPUTS_H

#include "io/context.h"

/* Each string may be NULL. */
struct export_options {
	const char *batch, *source;
	const char *since, *until; /* times as the user wrote them */
	const char *cursor;	   /* the name under which the end of the window is remembered */
	const char *dir;	   /* NULL: rows go to standard output */
	bool as_json;		   /* rows are JSON Lines, and not CSV */
	bool as_html;		   /* files are pages, and not text or Markdown */
	bool wants_missing;	   /* lists what has no output; the window applies to intake time */
};

/* Writes the export, and notes how much it has. Fails with EXIT_NO afterward if it has left out
 * altered outputs. */
void export_outputs(struct context *, const struct export_options *);

#endif
