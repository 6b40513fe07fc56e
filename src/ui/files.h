/*
 * ui/files.h - the embedded templates and static files of the web UI.
 */
#ifndef UI_FILES_H
#define UI_FILES_H

#include "base/str.h"

/* Returns the contents of a file by its base name, such as "review.html". An unknown name is a
 * BUG. */
struct str ui_file(const char *name);

#endif
