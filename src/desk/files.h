/*
 * desk/files.h - the files of src/desk/pages, which are built into the program.
 */
#ifndef DESK_FILES_H
#define DESK_FILES_H

#include "base/str.h"

/* Returns the static bytes of "case.html" or the like. An unknown name is a BUG. */
struct str desk_file(const char *name);

#endif
