/*
 * base/os/file.h - small files and folders, read whole: configuration, prompts, credentials.
 */
#ifndef BASE_OS_FILE_H
#define BASE_OS_FILE_H

#include "base/arena.h"
#include "base/err.h"

enum { FILE_BYTES_MAX = 1 << 20 };

/* NUL-terminated, in @a. ST_INVALID: *err is "PATH: why; the fix". It does not wait for a pipe that nobody writes to: a worker reads files, too,
 * while it runs. */
enum status file_read(struct arena *a, const char *path, struct str *out,
		      struct err *err) MUST_CHECK;

/* @mode: as for fopen(). ST_DOWN: *err is "PATH: why". */
enum status file_write(const char *path, const char *mode, struct str text,
		       struct err *err) MUST_CHECK;

/* The names in a folder that end in @suffix, sorted, in @a; hidden ones are left out. */
enum status file_list(struct arena *a, const char *folder, const char *suffix,
		      const char *const **name, int *n, struct err *err) MUST_CHECK;

/* Unix time of its last change; 0: there is no such file. */
int64_t file_modified_ms(const char *path);

/* "folder/name"; @name itself if it is absolute. */
const char *file_path(struct arena *a, const char *folder, const char *name);

/* Returns $HOME, or else the home directory of our account. It is valid until the next call. */
const char *file_home(void);

#endif
