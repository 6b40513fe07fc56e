/*
 * tools/export/directory.h - the directory of `export --dir`. Errors go to context_fail().
 */
#ifndef TOOLS_EXPORT_DIRECTORY_H
#define TOOLS_EXPORT_DIRECTORY_H

#include "io/context.h"

struct directory;

/* Creates the directory if necessary, and waits for other exports to it. */
struct directory *directory_open(struct context *, const char *path, bool as_html);
/* Writes the file of an output, which is JSON as tools/export/output_file.h describes it. */
void directory_add(struct directory *, int64_t job_no, struct str output);
/* Removes the files of withdrawn and erased outputs, and makes all changes durable. Call it in the
 * export's transaction. Returns how many outputs were added. */
long long directory_close(struct directory *);

#endif
