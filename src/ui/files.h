/*
 * ui/files.h - the templates and static files of the web UI, which are built into the program.
 */
#ifndef UI_FILES_H
#define UI_FILES_H

#include "base/str.h"

/* Returns the bytes of a file, named without its folder: "review.html". An unknown name is a BUG. */
struct str ui_file(const char *name);

#endif
