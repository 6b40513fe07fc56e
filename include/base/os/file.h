/*
 * base/os/file.h - whole-file I/O for small files: settings, prompts, credentials.
 */
#ifndef BASE_OS_FILE_H
#define BASE_OS_FILE_H

#include "base/core/arena.h"
#include "base/core/err.h"

#include <stdio.h>

enum { FILE_BYTES_MAX = 1 << 20 };

/* Reads at most FILE_BYTES_MAX into @a, and adds a NUL. Does not block on a pipe without a writer,
 * because a running worker reads files too. ST_INVALID: @err is "PATH: reason; fix". */
enum status file_read(struct arena *a, const char *path, struct str *out, struct err *err);

/* Like file_read(), for a file that was found and not named. The file, and each symbolic link that
 * leads to it, must belong to the user, to root or to the owner of this program, all of whom can
 * already run code as the user. Otherwise, @err ends with @fix. */
enum status file_read_trusted(struct arena *a, const char *path, const char *fix, struct str *out,
			      struct err *err);

/* Opens an unnamed file, so that a crash leaves no personal data behind. It is in memory if there
 * is no writable temporary directory. Returns NULL and sets errno on failure. */
FILE *file_temporary(void);

/* @mode is passed to fopen(). ST_DOWN: @err is "PATH: reason". */
enum status file_write(const char *path, const char *mode, struct str text, struct err *err);

/* Creates a directory and its missing parents. ST_DOWN: @err is "PATH: reason". */
enum status file_make_directory(const char *path, struct err *err);

/* Lists the file names in @directory that end in @suffix, sorted, and skipping hidden files. The
 * names are allocated in @a. ST_INVALID: the directory cannot be read. */
enum status file_list(struct arena *a, const char *directory, const char *suffix,
		      const char *const **name, int *n, struct err *err);

/* Whether both paths exist, and lead to one file. */
bool file_is_same(const char *path, const char *other_path);

/* Returns the modification time in Unix milliseconds, or 0 if there is no such file. */
int64_t file_modified_ms(const char *path);

/* Returns "directory/name", or @name itself if it is absolute. */
const char *file_path(struct arena *a, const char *directory, const char *name);

/* Returns $HOME, or else the current user's home directory. Valid until the next call. */
const char *file_home(void);

#endif
