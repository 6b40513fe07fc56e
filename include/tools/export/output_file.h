/*
 * tools/export/output_file.h - one output as a file: plain text, Markdown, JSON if it is typed, or
 * a self-contained HTML page.
 *
 * The output is a JSON object with id, first_key, format, language, text, fields, is_typed and
 * sources, as the query export_files returns it. Unless it is JSON, the file ends with a list of
 * the sources that the text cites.
 */
#ifndef TOOLS_EXPORT_OUTPUT_FILE_H
#define TOOLS_EXPORT_OUTPUT_FILE_H

#include "base/json/json.h"

/* The names are safe on every common file system, and the same for all revisions of an id. */
struct output_file {
	const char *name;	 /* another id may have it too, in any letter case */
	const char *unique_name; /* ends with part of the id's key; may equal `name` */
	const char *media_type;
	struct str content;
};

/* Everything is allocated in @a. Unless @as_html, the file has the output's own format. */
struct output_file output_file_of(struct arena *a, const struct json *output, bool as_html);

#endif
