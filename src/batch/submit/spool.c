/*
 * batch/submit/spool.c - writes the messages to a temporary file, and reads them back.
 */
#include "spool.h"

#include "base/os/file.h"
#include "core/job/value_doubts.h"

#include <errno.h>

/* In the spool, each job is this header, its source, its id and its message. */
struct spool_header {
	struct item *item;
	size_t n_source, n_id, n_value;
};

struct spool {
	const struct items *items;
	FILE *file;
	struct arena *scratch; /* for the job that was read last */
};

static void release(void *resource)
{
	struct spool *spool = resource;

	(void)fclose(spool->file);
	arena_free(spool->scratch);
}

struct spool *spool_new(struct items *items)
{
	struct run *run = items->run;
	struct spool *spool = arena_alloc(run->arena, sizeof(*spool));

	*spool = (struct spool){.items = items, .file = file_temporary()};
	if (!spool->file)
		context_fail(run->ctx, EXIT_TEMPORARY, "cannot create a temporary file: %s",
			     strerror(errno));
	run_own(run, spool, release);
	return spool;
}

void spool_add(struct spool *spool, struct item *item, const struct job_line *line)
{
	const struct spool_header head = {item, line->job.source.n, line->job.id.n, line->value.n};

	item->progress.delivery = DELIVERY_SPOOLED;
	if (spool->items->run->options->is_dry_run)
		return;
	fwrite(&head, sizeof(head), 1, spool->file);
	fwrite(line->job.source.p, 1, head.n_source, spool->file);
	fwrite(line->job.id.p, 1, head.n_id, spool->file);
	fwrite(line->value.p, 1, head.n_value, spool->file);
}

void spool_finish(struct spool *spool)
{
	if (fflush(spool->file) != 0 || ferror(spool->file))
		context_fail(spool->items->run->ctx, EXIT_TEMPORARY,
			     "/tmp has no space for the jobs");
}

/* A message of a held batch carries the hold too, so that a worker that has not heard of it yet
 * need not read the message twice. None of this changes its content hash or a generated id. */
static struct str placed(const struct items *items, struct arena *a, const struct item *item,
			 struct str message)
{
	enum { MEMBERS_MAX = 3 };
	const char *key[MEMBERS_MAX + 1] = {nullptr};
	struct str value[MEMBERS_MAX];
	int n = 0;

	if (item->plan.revision != item->row.named_revision) {
		key[n] = "revision";
		value[n++] = arena_int(a, item->plan.revision);
	}
	if (item->plan.batch != item->row.given_batch) {
		key[n] = "batch";
		value[n++] =
			item->plan.batch ? json_quote(a, str_c(item->plan.batch)) : str_c(nullptr);
	}
	if (item->progress.is_held) {
		key[n] = "hold";
		value[n++] = STR_OF("true");
	}
	message = value_doubts_mark_history(a, items->past_dates, item->row.file, item->row.profile,
					    message);
	return n ? message_with_members(a, message, key, value) : message;
}

void spool_begin_reading(struct spool *spool)
{
	rewind(spool->file);
}

bool spool_next(struct spool *spool, struct spooled_job *out)
{
	struct spool_header head;

	while (!ferror(spool->file) && fread(&head, sizeof(head), 1, spool->file) == 1) {
		arena_free(spool->scratch);
		struct arena *a = spool->scratch = arena_new();
		const size_t n_bytes = head.n_source + head.n_id + head.n_value;
		char *bytes = arena_alloc(a, n_bytes);
		const struct str message = {bytes + head.n_source + head.n_id, head.n_value};

		if (fread(bytes, n_bytes, 1, spool->file) != 1 ||
		    head.item->plan.action < ACTION_repeat)
			continue;
		*out = (struct spooled_job){head.item,
					    {bytes, head.n_source},
					    {bytes + head.n_source, head.n_id},
					    placed(spool->items, a, head.item, message)};
		return true;
	}
	return false;
}

bool spool_has_failed(const struct spool *spool)
{
	return ferror(spool->file);
}
