/*
 * base/os/file.c - reads, writes and lists small files, and reports failures as readable errors.
 */
#include "base/os/file.h"

#include "base/core/buf.h"
#include "base/core/memory.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* Reads until the file ends or @text is full, or else returns false with errno set. @fd starts
 * non-blocking, so that a pipe without a writer reads as empty. EAGAIN means that there is a
 * writer, so we wait for it. */
static bool read_into(struct buf *text, int fd)
{
	char block[BUFSIZ];

	while (!text->full) {
		const ssize_t got = read(fd, block, sizeof(block));
		if (got == 0)
			break;
		if (got > 0)
			buf_put(text, block, (size_t)got);
		else if (errno == EAGAIN)
			(void)fcntl(fd, F_SETFL, 0);
		else if (errno != EINTR)
			return false;
	}
	return true;
}

static bool is_pipe(int fd)
{
	struct stat info;

	return fstat(fd, &info) == 0 && S_ISFIFO(info.st_mode);
}

/* Closes @fd, which is the result of opening @path. */
static enum status read_opened(struct arena *a, int fd, const char *path, struct str *out,
			       struct err *err)
{
	if (fd < 0)
		return err_set(err, ST_INVALID, "%s: cannot be opened (%s); fix its path", path,
			       strerror(errno));
	struct buf text = BUF(FILE_BYTES_MAX);
	enum status status = ST_OK;
	if (!read_into(&text, fd))
		status = err_set(err, ST_INVALID, "%s: cannot be read (%s); fix its path", path,
				 strerror(errno));
	else if (text.full)
		status = err_set(err, ST_INVALID,
				 "%s: larger than the limit of 1 MiB; check the path", path);
	else if (text.n == 0 && is_pipe(fd))
		status = err_set(err, ST_INVALID,
				 "%s: is a pipe with no writer; use a regular file", path);
	else
		*out = arena_str(a, buf_view(&text));
	(void)close(fd);
	buf_release(&text);
	return status;
}

enum status file_read(struct arena *a, const char *path, struct str *out, struct err *err)
{
	return read_opened(a, open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK), path, out, err);
}

static bool has_trusted_owner(int fd)
{
	struct stat file, program;

	return fstat(fd, &file) == 0 &&
	       (file.st_uid == geteuid() || file.st_uid == 0 ||
		(stat("/proc/self/exe", &program) == 0 && file.st_uid == program.st_uid));
}

/* Each link and the file are checked and read through one descriptor, so none can be swapped. */
enum status file_read_trusted(struct arena *a, const char *path, const char *fix, struct str *out,
			      struct err *err)
{
	enum { LINKS_MAX = 40 }; /* as in Linux */
	const char *next = path;

	for (int i = 0; i < LINKS_MAX; i++) {
		int fd = open(next, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOFOLLOW);
		const bool is_link = fd < 0 && errno == ELOOP;
		char target[PATH_MAX] = "";

		if (is_link)
			fd = open(next, O_PATH | O_CLOEXEC | O_NOFOLLOW);
		if (fd >= 0 && !has_trusted_owner(fd)) {
			(void)close(fd);
			return err_set(err, ST_INVALID, "%s: this file belongs to another user; %s",
				       path, fix);
		}
		if (fd < 0 || !is_link)
			return read_opened(a, fd, path, out, err);
		if (readlinkat(fd, "", target, sizeof(target) - 1) > 0) {
			const char *slash = *target == '/' ? nullptr : strrchr(next, '/');

			next = arena_printf(a, "%.*s%s", slash ? (int)(slash + 1 - next) : 0, next,
					    target)
				       .p;
		}
		(void)close(fd);
	}
	errno = ELOOP;
	return read_opened(a, -1, path, out, err);
}

FILE *file_temporary(void)
{
	FILE *file = tmpfile();

	return file ? file : fdopen(memfd_create("draftmill", MFD_CLOEXEC), "w+");
}

enum status file_write(const char *path, const char *mode, struct str text, struct err *err)
{
	FILE *file = fopen(path, mode);
	bool wrote = file && fwrite(text.p, 1, text.n, file) == text.n;

	if (file && fclose(file) != 0)
		wrote = false;
	return wrote ? ST_OK
		     : err_set(err, ST_DOWN, "%s: cannot be written (%s)", path, strerror(errno));
}

enum status file_make_directory(const char *path, struct err *err)
{
	for (size_t n = 1; n <= strlen(path); n++) {
		if (path[n] && path[n] != '/')
			continue;
		char *part = mem_must(strndup(path, n));
		const int error = access(part, F_OK) == 0 || mkdir(part, 0777) == 0 ? 0 : errno;

		free(part);
		if (error)
			return err_set(err, ST_DOWN, "%.*s: cannot be created (%s)", (int)n, path,
				       strerror(error));
	}
	return ST_OK;
}

static bool is_wanted(const char *name, const char *suffix)
{
	size_t n = strlen(name), n_suffix = strlen(suffix);

	return name[0] != '.' && n > n_suffix && strcmp(name + n - n_suffix, suffix) == 0;
}

enum status file_list(struct arena *a, const char *directory, const char *suffix,
		      const char *const **name, int *n, struct err *err)
{
	struct dirent **entry;
	int n_entry = scandir(directory, &entry, nullptr, alphasort);

	if (n_entry < 0)
		return err_set(err, ST_INVALID, "%s: cannot be listed (%s); fix its path",
			       directory, strerror(errno));
	const char **names = arena_array(a, const char *, n_entry);
	*n = 0;
	for (int i = 0; i < n_entry; i++) {
		if (is_wanted(entry[i]->d_name, suffix))
			names[(*n)++] = arena_str(a, str_c(entry[i]->d_name)).p;
		free(entry[i]);
	}
	free(entry);
	*name = names;
	return ST_OK;
}

bool file_is_same(const char *path, const char *other_path)
{
	struct stat one, other;

	return stat(path, &one) == 0 && stat(other_path, &other) == 0 &&
	       one.st_dev == other.st_dev && one.st_ino == other.st_ino;
}

int64_t file_modified_ms(const char *path)
{
	struct stat info;

	if (stat(path, &info) != 0)
		return 0;
	return info.st_mtim.tv_sec * INT64_C(1000) + info.st_mtim.tv_nsec / 1000000;
}

const char *file_home(void)
{
	const char *home = getenv("HOME");

	if (home && home[0] == '/')
		return home;
	const struct passwd *user = getpwuid(geteuid());
	return user ? user->pw_dir : "/nonexistent";
}

const char *file_path(struct arena *a, const char *directory, const char *name)
{
	if (name[0] == '/')
		return name;
	return arena_printf(a, "%s/%s", directory, name).p;
}
