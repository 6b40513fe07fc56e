/*
 * worker/state_dir.h - opens worker.state_dir if no other user can change it.
 *
 * We must own the directory and its entries, and nobody else may have the right to write to them.
 * We or root must own each directory and symbolic link on the way. A directory on the way that is
 * writable for all or for a foreign group must be sticky, as /tmp is.
 *
 * Errors are ST_INVALID. *err names the offending file and the fix.
 */
#ifndef WORKER_STATE_DIR_H
#define WORKER_STATE_DIR_H

#include "base/err.h"

#include <dirent.h>
#include <sys/stat.h>

/* Creates missing directories. The caller closes *out, and uses dirfd() instead of the path. */
enum status state_dir_open(const char *path, DIR **out, struct err *err) MUST_CHECK;

/* Tells whether state_dir_open() would accept the path. It creates nothing. */
enum status state_dir_check(const char *path, struct err *err) MUST_CHECK;

/* Returns why a file is not ours alone, as a static text, or NULL if it is. */
const char *state_dir_error(const struct stat *);

#endif
