/*
 * cmd/export/directory.c - writes one file for each output.
 *
 * Producers choose the ids, so a file that is merely named after an id is never replaced. If that
 * name is taken, in any letter case, the output gets its unique name instead. A file is written
 * under a hidden name and then renamed, so it is never incomplete, and no link is followed.
 */
#include "directory.h"

#include "admin/output_file.h"
#include "base/core/memory.h"
#include "base/os/file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

struct directory {
	struct invocation *cmd;
	const char *path;
	DIR *stream;
	int fd;
	bool as_html;
	void *names; /* a tsearch() tree of its files, which ignores case */
	void *given; /* another, of the names that this export has given to outputs */
	long long n_output;
};

static void require(const struct directory *d, bool has_succeeded, const char *name)
{
	if (!has_succeeded)
		command_die(d->cmd, EXIT_IO,
			    "%s/%s: cannot be written (%s); fix that and export again", d->path,
			    name, strerror(errno));
}

static int by_name(const void *a, const void *b)
{
	return strcasecmp(a, b);
}

/* Adds @name unless it is there in some letter case. Returns it as it is there. */
static const char *claim(void **names, const char *name)
{
	char *copy = mem_must(strdup(name));
	char *const *found = mem_must(tsearch(copy, names, by_name));

	if (*found != copy)
		free(copy);
	return *found;
}

struct directory *directory_open(struct invocation *cmd, const char *path, bool as_html)
{
	struct directory *d = arena_alloc(cmd->a, sizeof(*d));

	if (file_make_directory(path, &cmd->err) != ST_OK)
		command_die(cmd, EXIT_IO, "--dir: %s", cmd->err.text);
	*d = (struct directory){
		.cmd = cmd, .path = path, .stream = opendir(path), .as_html = as_html};
	if (!d->stream)
		command_die(cmd, EXIT_IO, "--dir: %s: cannot be opened (%s)", path,
			    strerror(errno));
	d->fd = dirfd(d->stream);
	(void)flock(d->fd, LOCK_EX); /* some network file systems cannot lock a directory */
	for (const struct dirent *entry; (entry = readdir(d->stream));)
		claim(&d->names, entry->d_name);
	return d;
}

static bool exists(const struct directory *d, const char *name)
{
	struct stat info;

	return fstatat(d->fd, name, &info, AT_SYMLINK_NOFOLLOW) == 0;
}

static bool has_content(const struct directory *d, struct arena *a, const char *name,
			struct str content)
{
	const int fd = openat(d->fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	char *found = arena_alloc(a, content.n + 1);
	struct stat info;

	if (fd < 0)
		return false;
	const bool is_same = fstat(fd, &info) == 0 && S_ISREG(info.st_mode) &&
			     read(fd, found, content.n + 1) == (ssize_t)content.n &&
			     memcmp(found, content.p, content.n) == 0;

	(void)close(fd);
	return is_same;
}

static const char *choose_name(struct directory *d, struct arena *a, const struct output_file *file)
{
	if (exists(d, file->unique_name) || tfind(file->name, &d->given, by_name) ||
	    strcmp(claim(&d->names, file->name), file->name) != 0 ||
	    (exists(d, file->name) && !has_content(d, a, file->name, file->content)))
		return file->unique_name;
	return claim(&d->given, file->name);
}

static void write_whole(const struct directory *d, struct arena *a, const char *name,
			struct str content)
{
	const char *hidden = arena_printf(a, ".%s.part", name).p;

	(void)unlinkat(d->fd, hidden, 0); /* left by an export that was killed */
	const int fd = openat(d->fd, hidden, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, DEFFILEMODE);
	FILE *out = fd < 0 ? NULL : fdopen(fd, "w");
	const bool is_written = out && fwrite(content.p, 1, content.n, out) == content.n &&
				fflush(out) == 0 && fsync(fd) == 0 &&
				renameat(d->fd, hidden, d->fd, name) == 0;
	const int error = errno;

	if (out)
		(void)fclose(out);
	if (!is_written)
		(void)unlinkat(d->fd, hidden, 0);
	errno = error;
	require(d, is_written, name);
}

void directory_add(struct directory *d, struct str output)
{
	struct json *json;

	if (json_read_exact(output, &json, &d->cmd->err) != JSON_OK)
		command_die(d->cmd, EXIT_DATA, "cannot read an output: %s", d->cmd->err.text);
	struct arena *a = arena_new();
	const struct output_file file = output_file_of(a, json, d->as_html);
	const char *name = choose_name(d, a, &file);

	json_free(json);
	if (!has_content(d, a, name, file.content))
		write_whole(d, a, name, file.content);
	d->n_output++;
	arena_free(a);
}

long long directory_close(struct directory *d)
{
	require(d, fsync(d->fd) == 0 || errno == EINVAL, "");
	(void)closedir(d->stream);
	tdestroy(d->names, free);
	tdestroy(d->given, free);
	return d->n_output;
}
