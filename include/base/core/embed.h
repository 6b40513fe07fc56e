/*
 * base/core/embed.h - the directories that are compiled into the executable, so that the program
 * needs no data files at run time and cannot load one from another version.
 *
 * A single file needs only #embed, with its path from the top of the tree. No macro can write that
 * directive for each file of a directory, so scripts/support/embed-files generates a table of them.
 * It also defines each text as the array TABLE_NAME, for static initializers.
 */
#ifndef BASE_EMBED_H
#define BASE_EMBED_H

#include "base/core/str.h"

struct embedded_file {
	struct str name; /* absent in the row that ends a table */
	struct str text; /* followed by a NUL */
};

#endif
