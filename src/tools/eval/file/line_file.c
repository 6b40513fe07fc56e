/*
 * tools/eval/file/line_file.c - appends lines to a file, and reads them back.
 */
#include "line_file.h"

#include "base/os/file.h"

#include <errno.h>
#include <sys/uio.h>
#include <unistd.h>

struct line_file line_file_temporary(struct context *ctx)
{
	struct line_file spool = {.file = file_temporary(), .name = "a temporary file"};

	spool.error = spool.file ? 0 : errno;
	line_file_check(ctx, &spool);
	return spool;
}

void line_file_close(struct line_file *spool)
{
	if (spool->file)
		fclose(spool->file);
	spool->file = nullptr;
}

/* A line is one write, so that it survives a kill, and two commands can append to one file. */
struct span line_file_put(struct line_file *spool, struct str line)
{
	const struct iovec parts[] = {{(char *)line.p, line.n}, {(char[]){'\n'}, 1}};

	if (spool->error)
		return (struct span){0};

	const ssize_t n = writev(fileno(spool->file), parts, 2);

	if (n == (ssize_t)line.n + 1)
		return (struct span){lseek(fileno(spool->file), 0, SEEK_CUR) - n, n - 1};
	spool->error = n < 0 ? errno : ENOSPC;
	return (struct span){0};
}

struct str line_file_get(struct line_file *spool, struct arena *a, struct span span)
{
	char *line = arena_alloc(a, (size_t)span.n + 1);
	const ssize_t n = pread(fileno(spool->file), line, (size_t)span.n, span.at);

	if (n == span.n)
		return (struct str){line, (size_t)n};
	spool->error = n < 0 ? errno : EIO;
	return str_c(nullptr);
}

void line_file_check(struct context *ctx, const struct line_file *spool)
{
	if (spool->error)
		context_fail(ctx, EXIT_IO, "%s: %s", spool->name, strerror(spool->error));
}

struct str line_file_read(struct context *ctx, struct line_file *spool, struct arena *a,
			  struct span span)
{
	const struct str line = line_file_get(spool, a, span);

	line_file_check(ctx, spool);
	return line;
}
