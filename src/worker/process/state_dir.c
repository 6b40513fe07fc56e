/*
 * worker/process/state_dir.c - resolves the state directory one path component at a time, and
 * checks who can modify each. A directory is checked before it is entered, so no other user can
 * replace a component that has already been checked.
 */
#include "worker/process/state_dir.h"

#include "base/core/arena.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <unistd.h>

enum { SYMLINKS_MAX = 40 };

static const char foreign[] = "belongs to another user; choose a directory that you own";
static const char writable[] =
	"can be written by others; run chmod go-w on it, or choose another directory";

const char *state_dir_error(const struct stat *file)
{
	if (file->st_uid != geteuid())
		return foreign;
	if (!S_ISREG(file->st_mode) && !S_ISDIR(file->st_mode))
		return "is not a regular file; remove it";
	if (S_ISREG(file->st_mode) && file->st_nlink > 1)
		return "has a second hard link; remove it";
	return file->st_mode & (S_IWGRP | S_IWOTH) ? writable : nullptr;
}

static const char *ancestor_error(const struct stat *file, uid_t root)
{
	/* Debian gives each user a private group and a umask that lets this group write. */
	const mode_t others = file->st_gid == getegid() ? S_IWOTH : S_IWOTH | S_IWGRP;

	if (file->st_uid != geteuid() && file->st_uid != 0 && file->st_uid != root)
		return foreign;
	if (S_ISDIR(file->st_mode) && (file->st_mode & others) && !(file->st_mode & S_ISVTX))
		return writable;
	return nullptr;
}

static enum status failed(const char *path, int error_no, struct err *err)
{
	return err_set(err, ST_INVALID,
		       "%s: %s; choose a directory that can be created and written", path,
		       strerror(error_no));
}

/* Sets *out to the path without symbolic links. It leaves *out alone if @create is false and the
 * directory could be created. */
static enum status walk(struct arena *a, const char *path, bool create, const char **out,
			struct err *err)
{
	char text[PATH_MAX] = "";
	const char *checked = "";
	struct stat root, file; /* a user namespace can show root under another uid */
	struct str name;
	int n_symlinks = 0;

	if (stat("/", &root) != 0 || (path[0] != '/' && !getcwd(text, sizeof(text))))
		return failed(path, errno, err);
	for (struct str rest = arena_printf(a, "%s/%s/", text, path); rest.n;) {
		(void)str_part(&rest, "/", &name);
		if (!name.n)
			continue;
		const char *next = arena_printf(a, "%s/%.*s", checked, STR_ARG(name)).p;
		if (lstat(next, &file) != 0) {
			if (errno != ENOENT)
				return failed(next, errno, err);
			if (!create && access(*checked ? checked : "/", W_OK) == 0)
				return ST_OK;
			if (!create || (mkdir(next, 0700) != 0 && errno != EEXIST) ||
			    lstat(next, &file) != 0)
				return failed(next, errno, err);
		}
		const char *error = ancestor_error(&file, root.st_uid);
		if (error)
			return err_set(err, ST_INVALID, "%s %s", next, error);
		if (!S_ISLNK(file.st_mode)) {
			checked = next;
			continue;
		}
		const ssize_t n = readlink(next, text, sizeof(text));
		if (n < 0 || ++n_symlinks > SYMLINKS_MAX)
			return failed(next, n < 0 ? errno : ELOOP, err);
		rest = arena_printf(a, "%.*s/%.*s", (int)n, text, STR_ARG(rest));
		if (text[0] == '/')
			checked = "";
	}
	*out = checked;
	return ST_OK;
}

static enum status check_contents(DIR *dir, const char *path, struct err *err)
{
	struct stat file;
	const char *error;

	if (fstat(dirfd(dir), &file) != 0 || access(path, W_OK | X_OK) != 0)
		return failed(path, errno, err);
	if ((error = state_dir_error(&file)))
		return err_set(err, ST_INVALID, "%s %s", path, error);
	/* Another worker may remove its file concurrently. */
	for (const struct dirent *e; (e = readdir(dir));)
		if (strcmp(e->d_name, "..") != 0 &&
		    fstatat(dirfd(dir), e->d_name, &file, AT_SYMLINK_NOFOLLOW) == 0 &&
		    (error = state_dir_error(&file)))
			return err_set(err, ST_INVALID, "%s/%s %s", path, e->d_name, error);
	return ST_OK;
}

enum status state_dir_open(const char *path, DIR **out, struct err *err)
{
	struct arena *a = arena_new();
	const char *real = nullptr;
	DIR *dir = nullptr;
	enum status status = walk(a, path, out != nullptr, &real, err);

	if (real) {
		dir = opendir(real);
		status = dir ? check_contents(dir, real, err) : failed(real, errno, err);
	}
	if (status == ST_OK && out)
		*out = dir;
	else if (dir)
		closedir(dir);
	if (status != ST_OK)
		err_at(err, "worker.state_dir %s: ", path);
	arena_free(a);
	return status;
}

enum status state_dir_check(const char *path, struct err *err)
{
	return state_dir_open(path, nullptr, err);
}
