/*
 * admin/output_file.h - one output as a file: plain text, Markdown, or a self-contained HTML page.
 *
 * The output is a JSON object with id, source, revision, delivery_key, format, language, text,
 * fields and sources, as the query export_files returns it. It has the key even if draftmill sends
 * it. The file ends with a list of the sources that the text cites.
 */
#ifndef ADMIN_OUTPUT_FILE_H
#define ADMIN_OUTPUT_FILE_H

#include "base/json/json.h"

/* The names are safe on every common file system. */
struct output_file {
	const char *name;	 /* another output may have it too, in any letter case */
	const char *unique_name; /* ends with part of the delivery key; may equal `name` */
	const char *media_type;
	struct str content;
};

/* Everything is allocated in @a. Unless @as_html, the file has the output's own format. */
struct output_file output_file_of(struct arena *a, const struct json *output, bool as_html);

#endif
