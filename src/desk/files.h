/*
 * desk/files.h - the templates and static files of the desk, which are built into the program.
 */
#ifndef DESK_FILES_H
#define DESK_FILES_H

#include "base/str.h"

/* Returns the bytes of a file, named without its folder: "case.html". An unknown name is a BUG. */
struct str desk_file(const char *name);

#endif
