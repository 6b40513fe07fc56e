/*
 * worker/process/state_dir.h - opens worker.state_dir if no other user can change it.
 *
 * The worker's user must own the directory and its entries, and nobody else may have write access
 * to them. Every directory and symbolic link in the path must be owned by that user or by root. An
 * ancestor that is writable by everyone or by another group must be sticky, like /tmp.
 *
 * Errors are ST_INVALID. *err names the offending file and the fix.
 */
#ifndef WORKER_PROCESS_STATE_DIR_H
#define WORKER_PROCESS_STATE_DIR_H

#include "base/core/err.h"

#include <dirent.h>
#include <sys/stat.h>

/* Creates missing directories. The caller closes *out, and uses dirfd() instead of the path. */
enum status state_dir_open(const char *path, DIR **out, struct err *err);

/* Checks whether state_dir_open() would accept the path. It creates nothing. */
enum status state_dir_check(const char *path, struct err *err);

/* Returns a static string that explains why the file is unsafe, or NULL if it is safe. */
const char *state_dir_error(const struct stat *);

#endif
