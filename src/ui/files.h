/*
 * ui/files.h - the templates, translations and static files of the web UI. The Makefile compiles
 * all files in the subdirectories of src/ui into the program, so their names must be unique.
 */
#ifndef UI_FILES_H
#define UI_FILES_H

#include "base/core/status.h"
#include "base/core/str.h"

struct ui_file {
	const char *name; /* without its directory, such as "review.html"; NULL ends the list */
	const char *begin, *end;
};

extern const struct ui_file ui_files[];

/* Returns the contents of a file. An unknown name is a BUG. */
static inline struct str ui_file(const char *name)
{
	for (const struct ui_file *file = ui_files; file->name; file++)
		if (strcmp(file->name, name) == 0)
			return (struct str){file->begin, (size_t)(file->end - file->begin)};
	BUG("the web UI has no file %s", name);
}

#endif
