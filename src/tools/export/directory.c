/*
 * tools/export/directory.c - keeps one file for the current output of each id.
 *
 * Producers choose the ids, so a file that is merely named after an id is never replaced or
 * removed. A hidden manifest says which files an export has written, with one line for each:
 *
 *	NAME SHA-256 JOB_NO UNIQUE_NAME
 *
 * A file belongs to an id only while it has that hash. If the name is taken by any other file, in
 * any letter case, the output gets its unique name instead.
 *
 * A line is appended before its file is written, so an export that is killed leaves a line for both
 * the old and the new content. The manifest is compacted at the end. A file is written under a
 * hidden name and then renamed, so it is never incomplete, and no link is followed.
 */
#include "directory.h"

#include "base/core/array.h"
#include "base/core/digest.h"
#include "base/core/memory.h"
#include "base/os/file.h"
#include "base/os/terminal.h"
#include "tools/export/output_file.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <search.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#define MANIFEST ".draftmill-manifest"
#define PARTIAL_NAME ".%s.part"

enum { CONTENT_BYTES_MAX = 64 << 20, JOBS_AT_ONCE = 1000, LIST_BYTES_MAX = 32 * JOBS_AT_ONCE };

/* What an export has written to a file. */
struct origin {
	struct str sha;		/* in hex */
	int64_t job_no;		/* 0: no export has written the file */
	struct str unique_name; /* identifies the id */
};

/* A file in the directory. */
struct file_entry {
	const char *name;
	struct origin origin;
	struct file_entry *next;
};

struct directory {
	struct context *ctx;
	const char *path;
	DIR *stream;
	int fd;
	int manifest_fd; /* -1 until a line is appended */
	bool as_html;
	bool needs_compacting;
	struct file_entry *entries;
	void *by_name;	      /* the same as a tsearch() tree */
	void *by_folded_name; /* another, which ignores case */
	long long n_output, n_removed;
	long long n_displaced;	    /* outputs whose name was taken */
	const char *displaced_name; /* what the first of them got */
};

static void require(const struct directory *d, bool has_succeeded, const char *name)
{
	if (!has_succeeded)
		context_fail(d->ctx, EXIT_IO,
			     "%s/%s: cannot be written (%s); fix that and export again", d->path,
			     name, strerror(errno));
}

/* ---- files ---- */

static int compare_names(const void *a, const void *b)
{
	return strcmp(((const struct file_entry *)a)->name, ((const struct file_entry *)b)->name);
}

static int compare_folded_names(const void *a, const void *b)
{
	return strcasecmp(((const struct file_entry *)a)->name,
			  ((const struct file_entry *)b)->name);
}

static struct file_entry *find_entry(const struct directory *d, const char *name)
{
	struct file_entry *const *found =
		tfind(&(struct file_entry){.name = name}, &d->by_name, compare_names);

	return found ? *found : nullptr;
}

static struct file_entry *add_entry(struct directory *d, const char *name)
{
	struct file_entry *entry = arena_alloc(d->ctx->a, sizeof(*entry));

	*entry = (struct file_entry){.name = arena_str(d->ctx->a, str_c(name)).p,
				     .next = d->entries};
	d->entries = entry;
	mem_must(tsearch(entry, &d->by_name, compare_names));
	mem_must(tsearch(entry, &d->by_folded_name, compare_folded_names));
	return entry;
}

/* Returns the content of a regular file of at most @max_bytes, and is absent for anything else. */
static struct str read_whole(const struct directory *d, struct arena *a, const char *name,
			     off_t max_bytes)
{
	const int fd = openat(d->fd, name, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
	struct str content = str_c(nullptr);
	struct stat info;

	if (fd < 0)
		return content;
	if (fstat(fd, &info) == 0 && S_ISREG(info.st_mode) && info.st_size <= max_bytes) {
		const size_t size = (size_t)info.st_size;
		char *bytes = arena_alloc(a, size + 1);

		if (read(fd, bytes, size + 1) == (ssize_t)size)
			content = (struct str){bytes, size};
	}
	(void)close(fd);
	return content;
}

static void write_whole(const struct directory *d, struct arena *a, const char *name,
			struct str content)
{
	const char *hidden = arena_printf(a, PARTIAL_NAME, name).p;

	(void)unlinkat(d->fd, hidden, 0); /* left by an export that was killed */
	const int fd = openat(d->fd, hidden, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, DEFFILEMODE);
	FILE *out = fd < 0 ? nullptr : fdopen(fd, "w");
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

/* An export that was killed may have left one, and its text would outlive an erasure. */
static void remove_partial_file(const struct directory *d, const char *name)
{
	const char *hidden = arena_printf(d->ctx->a, PARTIAL_NAME, name).p;

	if (find_entry(d, hidden))
		(void)unlinkat(d->fd, hidden, 0);
}

static struct str sha_of(struct arena *a, struct str content)
{
	uint8_t sha[SHA_BYTES];

	sha256(content, sha);
	return arena_hex(a, sha, SHA_BYTES);
}

static bool file_has_sha(const struct directory *d, const char *name, struct str sha)
{
	struct arena *a = arena_new();
	const struct str content = read_whole(d, a, name, CONTENT_BYTES_MAX);
	const bool has_sha = content.p && str_eq(sha_of(a, content), sha);

	arena_free(a);
	return has_sha;
}

/* ---- the manifest ---- */

static bool read_line(struct str line, struct str *name, struct origin *origin)
{
	struct str job_no;

	return str_part(&line, " ", name) && str_part(&line, " ", &origin->sha) &&
	       str_part(&line, " ", &job_no) && str_part(&line, " ", &origin->unique_name) &&
	       str_to_int(job_no, 1, INT64_MAX, &origin->job_no);
}

/* Skips a line that is damaged, or whose file is gone or was never written. */
static void read_manifest(struct directory *d)
{
	struct arena *a = d->ctx->a;
	struct str rest = read_whole(d, a, MANIFEST, INT32_MAX), line, name;
	struct origin origin;

	if (!rest.p && find_entry(d, MANIFEST))
		context_fail(d->ctx, EXIT_IO, "%s/" MANIFEST ": expected a file that you may read",
			     d->path);
	while (str_part(&rest, "\n", &line)) {
		if (!read_line(line, &name, &origin))
			continue;
		name = arena_str(a, name);
		remove_partial_file(d, name.p);

		struct file_entry *entry = find_entry(d, name.p);

		if (entry && (!entry->origin.job_no || file_has_sha(d, entry->name, origin.sha)))
			entry->origin = origin;
	}
}

static void put_line(struct buf *out, const struct file_entry *entry)
{
	buf_printf(out, "%s %.*s %lld %.*s\n", entry->name, STR_ARG(entry->origin.sha),
		   (long long)entry->origin.job_no, STR_ARG(entry->origin.unique_name));
}

static void append_line(struct directory *d, struct arena *a, const struct file_entry *entry)
{
	struct buf text = BUF(LIST_BYTES_MAX);

	if (d->manifest_fd < 0) {
		d->manifest_fd =
			openat(d->fd, MANIFEST,
			       O_WRONLY | O_APPEND | O_CREAT | O_NOFOLLOW | O_CLOEXEC, DEFFILEMODE);
		require(d, d->manifest_fd >= 0, MANIFEST);
		buf_putc(&text, '\n'); /* a full disk may have cut the last line short */
	}
	put_line(&text, entry);
	const struct str line = arena_take(a, &text);

	errno = ENOSPC; /* the cause of a short write */
	require(d, write(d->manifest_fd, line.p, line.n) == (ssize_t)line.n, MANIFEST);
	d->needs_compacting = true;
}

static void compact_manifest(const struct directory *d)
{
	struct buf text = BUF(SIZE_MAX / 2);

	for (const struct file_entry *entry = d->entries; entry; entry = entry->next)
		if (entry->origin.job_no)
			put_line(&text, entry);
	if (text.n)
		write_whole(d, d->ctx->a, MANIFEST, buf_view(&text));
	else
		require(d, unlinkat(d->fd, MANIFEST, 0) == 0, MANIFEST);
	buf_release(&text);
}

/* ---- writing outputs ---- */

struct directory *directory_open(struct context *ctx, const char *path, bool as_html)
{
	struct directory *d = arena_alloc(ctx->a, sizeof(*d));

	if (file_make_directory(path, &ctx->err) != ST_OK)
		context_fail(ctx, EXIT_IO, "--dir: %s", ctx->err.text);
	*d = (struct directory){.ctx = ctx,
				.path = path,
				.stream = opendir(path),
				.manifest_fd = -1,
				.as_html = as_html};
	if (!d->stream)
		context_fail(ctx, EXIT_IO, "--dir: %s: cannot be opened (%s)", path,
			     strerror(errno));
	d->fd = dirfd(d->stream);
	(void)flock(d->fd, LOCK_EX); /* some network file systems cannot lock a directory */
	for (const struct dirent *found; (found = readdir(d->stream));)
		add_entry(d, found->d_name);
	read_manifest(d);
	return d;
}

static struct output_file file_of(const struct directory *d, struct arena *a, struct str output)
{
	struct json *json;

	if (json_read_stored(output, &json, &d->ctx->err) != JSON_OK)
		context_fail(d->ctx, EXIT_DATA, "cannot read an output: %s", d->ctx->err.text);
	const struct output_file file = output_file_of(a, json, d->as_html);

	json_free(json);
	return file;
}

/* Recognizes a file without the manifest, which a copy may have lost and 0.4.0 did not write. */
static bool has_earlier_output(const struct directory *d, struct arena *a, const char *name,
			       int64_t job_no)
{
	const struct pg_rows *rows =
		context_loop_rows(d->ctx, SQL(export_earlier_files), arena_int(a, job_no).p);

	for (int i = 0; i < pg_n(rows); i++)
		if (file_has_sha(d, name, sha_of(a, file_of(d, a, pg_text(rows, i, 0)).content)))
			return true;
	return false;
}

/* Whether the file @name is missing, or belongs to the id of the output @wanted. */
static bool may_write(const struct directory *d, struct arena *a, const char *name,
		      const struct origin *wanted)
{
	const struct file_entry *entry = find_entry(d, name);

	if (!entry)
		return !tfind(&(struct file_entry){.name = name}, &d->by_folded_name,
			      compare_folded_names);
	if (entry->origin.job_no && file_has_sha(d, name, entry->origin.sha))
		return str_eq(entry->origin.unique_name, wanted->unique_name);
	return file_has_sha(d, name, wanted->sha) || has_earlier_output(d, a, name, wanted->job_no);
}

/* Whether an export wrote this file, and someone has changed it since. */
static bool was_changed(const struct directory *d, struct arena *a, const struct file_entry *entry,
			const struct origin *wanted)
{
	return entry->origin.job_no && !may_write(d, a, entry->name, wanted) &&
	       read_whole(d, a, entry->name, CONTENT_BYTES_MAX).p;
}

static const char *with_extension(struct arena *a, const char *name, const char *extension)
{
	return arena_printf(a, "%.*s%s", (int)(strrchr(name, '.') - name), name, extension).p;
}

/* Removes the file that the id had before its profile's format was changed. */
static void remove_other_format(struct directory *d, struct arena *a,
				const struct output_file *file, const char *extension)
{
	const char *unique_name = with_extension(a, file->unique_name, extension);
	struct file_entry *entry = find_entry(d, unique_name);

	if (strcmp(unique_name, file->unique_name) == 0)
		return;
	if (!entry)
		entry = find_entry(d, with_extension(a, file->name, extension));
	if (!entry || !entry->origin.job_no || !str_is(entry->origin.unique_name, unique_name) ||
	    !file_has_sha(d, entry->name, entry->origin.sha))
		return;
	require(d, unlinkat(d->fd, entry->name, 0) == 0, entry->name);
	entry->origin.job_no = 0;
	d->needs_compacting = true;
}

void directory_add(struct directory *d, int64_t job_no, struct str output)
{
	static const char *const extensions[] = {".txt", ".md", ".json"};
	struct arena *a = arena_new();
	const struct output_file file = file_of(d, a, output);
	const struct origin origin = {sha_of(d->ctx->a, file.content), job_no,
				      arena_str(d->ctx->a, str_c(file.unique_name))};
	struct file_entry *entry = find_entry(d, file.unique_name);

	if (entry && was_changed(d, a, entry, &origin)) { /* there is no third name */
		progress_clear(&d->ctx->progress);
		fprintf(stderr,
			"warning: %s/%s is not updated because someone has changed it; "
			"rename it, and export its output again\n",
			d->path, entry->name);
		arena_free(a);
		return;
	}
	if (!entry && !may_write(d, a, file.name, &origin)) {
		entry = add_entry(d, file.unique_name);
		if (d->n_displaced++ == 0)
			d->displaced_name = entry->name;
	}
	if (!entry)
		entry = find_entry(d, file.name);
	if (!entry)
		entry = add_entry(d, file.name);

	if (entry->origin.job_no != job_no || !str_eq(entry->origin.sha, origin.sha)) {
		entry->origin = origin;
		append_line(d, a, entry);
	}
	if (!file_has_sha(d, entry->name, origin.sha))
		write_whole(d, a, entry->name, file.content);
	if (!d->as_html)
		for (size_t i = 0; i < ARRAY_LEN(extensions); i++)
			remove_other_format(d, a, &file, extensions[i]);
	d->n_output++;
	arena_free(a);
}

/* ---- outputs that are withdrawn or out of date ---- */

static void remove_file(struct directory *d, struct file_entry *entry)
{
	if (file_has_sha(d, entry->name, entry->origin.sha)) {
		require(d, unlinkat(d->fd, entry->name, 0) == 0, entry->name);
		d->n_removed++;
	} else {
		progress_clear(&d->ctx->progress);
		fprintf(stderr,
			"warning: the output in %s/%s was withdrawn or erased, but the file "
			"stays because someone has changed it\n",
			d->path, entry->name);
	}
	entry->origin.job_no = 0;
	d->needs_compacting = true;
}

/* A file has no place for the sign that a row has, and may be published as it is. */
static void warn_of_outdated(struct directory *d, struct file_entry *const *entry,
			     const char *numbers)
{
	enum { POSITION, IS_INVALID, STATES_OLD_VALUE };
	const struct pg_rows *rows = context_loop_rows(d->ctx, SQL(export_outdated_files), numbers);

	progress_clear(&d->ctx->progress);
	for (int i = 0; i < pg_n(rows); i++) {
		const struct file_entry *file = entry[pg_int(rows, i, POSITION)];
		const bool is_known = pg_text(rows, i, STATES_OLD_VALUE).p;

		if (!file->origin.job_no) /* it has just been removed */
			continue;
		fprintf(stderr, "warning: %s/%s is out of date: its row %s%s\n", d->path,
			file->name, pg_bool(rows, i, IS_INVALID) ? "is invalid" : "has changed",
			!is_known ? ""
			: pg_bool(rows, i, STATES_OLD_VALUE)
				? ", and it states a value that is no longer true"
				: ", but it states no old value");
	}
}

static void check_files(struct directory *d, struct file_entry *const *entry, int n)
{
	struct buf list = BUF(LIST_BYTES_MAX);
	struct arena *a = arena_new();

	for (int i = 0; i < n; i++)
		buf_printf(&list, "%c%lld", i ? ',' : '{', (long long)entry[i]->origin.job_no);
	buf_putc(&list, '}');
	const char *numbers = arena_take(a, &list).p;
	const struct pg_rows *rows =
		context_loop_rows(d->ctx, SQL(export_withdrawn_files), numbers);

	for (int i = 0; i < pg_n(rows); i++)
		remove_file(d, entry[pg_int(rows, i, 0)]);
	warn_of_outdated(d, entry, numbers);
	arena_free(a);
}

/* A withdrawal or a changed row belongs to no batch or period of the export. */
static void check_all_files(struct directory *d)
{
	struct file_entry *chunk[JOBS_AT_ONCE];
	long long n_checked = 0;
	int n = 0;

	for (struct file_entry *entry = d->entries; entry; entry = entry->next) {
		if (entry->origin.job_no)
			chunk[n++] = entry;
		if (n < JOBS_AT_ONCE)
			continue;
		check_files(d, chunk, n);
		n_checked += n;
		n = 0;
		progress_show(&d->ctx->progress, 0, 0, "%lld files checked", n_checked);
	}
	if (n)
		check_files(d, chunk, n);
	progress_clear(&d->ctx->progress);
}

static void keep_node(void *node)
{
	/* It belongs to the command's arena, not to the tree. */
}

long long directory_close(struct directory *d)
{
	check_all_files(d);
	if (d->manifest_fd >= 0)
		(void)close(d->manifest_fd);
	if (d->needs_compacting)
		compact_manifest(d);
	require(d, fsync(d->fd) == 0 || errno == EINVAL, "");
	(void)closedir(d->stream);
	tdestroy(d->by_name, keep_node);
	tdestroy(d->by_folded_name, keep_node);

	if (d->n_displaced)
		fprintf(stderr,
			"Gave %lld output%s a longer name, such as %s, because the plain one "
			"is taken.\n",
			d->n_displaced, plural(d->n_displaced), d->displaced_name);
	if (d->n_removed)
		fprintf(stderr, "Removed %lld file%s whose output was withdrawn or erased.\n",
			d->n_removed, plural(d->n_removed));
	return d->n_output;
}
