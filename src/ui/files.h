/*
 * ui/files.h - the templates, translations and static files of the web UI. The Makefile compiles
 * all files in the subdirectories of src/ui into the program, so their names must be unique.
 */
#ifndef UI_FILES_H
#define UI_FILES_H

#include "base/core/embed.h"
#include "base/core/status.h"

/* A name has no directory, such as "review.html". */
extern const struct embedded_file ui_files[];

/* Returns the contents of a file. An unknown name is a BUG. */
static inline struct str ui_file(const char *name)
{
	for (const struct embedded_file *file = ui_files; file->name.p; file++)
		if (str_is(file->name, name))
			return file->text;
	BUG("the web UI has no file %s", name);
}

#endif
