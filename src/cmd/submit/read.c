#include "private.h"

#include <errno.h>
#include <poll.h>
#include <search.h>
#include <stdarg.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memory.h"
#include "base/os/clock.h"
#include "loop/job.h"
#include "trail/profile_store.h"

enum {
	CHUNK_BYTES = 8 << 20, /* a chunk ends early at this size */
	NULLS_NAMED_MAX = 10,  /* rows */
	QUEUED_MAX = 20 * CHUNK,
	STALL_MS = 30000, /* without a delivery report: the broker is not there */
	PROGRESS_MS = 2000,
	PROGRESS_IN_PLACE_MS = 200,
	TICK_MS = 100,
};

/* ---- items ---- */

static int by_key(const void *a, const void *b)
{
	return memcmp(a, b, UUID_BYTES);
}

/* NULL: there is none. */
static struct item *item_of(const struct submit *s, const uint8_t key[UUID_BYTES])
{
	struct item *const *found = tfind(key, &s->by_key, by_key);

	return found ? *found : NULL;
}

static struct item *add_item(struct submit *s, const struct item *item)
{
	struct item *added = arena_alloc(s->a, sizeof(*added));

	*added = *item;
	*s->end = added;
	s->end = &added->next;
	mem_must(tsearch(added, &s->by_key, by_key));
	return added;
}

static void leave(void *item)
{
}

/* ---- telling ---- */

static void clear_line(struct submit *s)
{
	if (s->is_line_open)
		fputs("\r\033[K", stderr);
	s->is_line_open = false;
}

static const char *file_name(const struct submit *s, int file)
{
	return strcmp(s->c->file[file], "-") == 0 ? "stdin" : s->c->file[file];
}

void submit_say(struct submit *s, const struct item *item, const char *what, const char *why)
{
	clear_line(s);
	terminal_complain(item ? file_name(s, item->file) : NULL, item ? item->line_no : 0, what,
			  why);
}

static void refuse(struct submit *s, const struct item *where, const char *reason, const char *why)
{
	s->counts->n_invalid++;
	submit_say(s, where, reason, why);
}

static void put_bar(int percent)
{
	enum { CELLS = 25 };
	int n = percent < 100 ? percent * CELLS / 100 : CELLS;

	fprintf(stderr, "[%.*s%.*s] %3d %%  ", n, "#########################", CELLS - n,
		".........................", percent);
}

void submit_progress(struct submit *s, int64_t part, int64_t whole, const char *format, ...)
{
	int64_t now = clock_mono_ms(), each = s->in_place ? PROGRESS_IN_PLACE_MS : PROGRESS_MS;
	va_list args;

	if (now - s->told_mono_ms < each)
		return;
	s->told_mono_ms = now;
	clear_line(s);
	if (s->in_place && whole > 0)
		put_bar((int)(part * 100 / whole));
	va_start(args, format);
	vfprintf(stderr, format, args);
	va_end(args);
	if (!s->in_place)
		fputc('\n', stderr);
	s->is_line_open = s->in_place;
}

static void tell_read(struct submit *s)
{
	submit_progress(s, s->done_bytes + jobfile_bytes(s->reading), s->all_bytes, "%lld read",
			(long long)s->counts->n_read);
}

static void tell_delivered(struct submit *s)
{
	submit_progress(s, s->counts->n_sent, s->counts->forecast.n_jobs,
			"%lld delivered, %lld under way", (long long)s->counts->n_sent,
			(long long)producer_queued(s->producer));
}

/* ---- the database: what is known already ---- */

bool submit_database(struct submit *s, struct err *err)
{
	return s->pg || pg_connect(s->c->settings->database_conninfo, "draftmill-submit", &s->pg,
				   err) == ST_OK;
}

void put_keys(struct buf *out, struct item *const *item, int n)
{
	char text[UUID_TEXT + 1];

	buf_putc(out, '{');
	for (int i = 0; i < n; i++) {
		uuid_text(item[i]->key, text);
		buf_printf(out, "%s%s", i ? "," : "", text);
	}
	buf_putc(out, '}');
}

/* ---- the broker ---- */

static void tell_undelivered(struct submit *s, struct item *item, const char *why, const char *fix)
{
	struct err err;

	item->state = ITEM_OVER;
	s->counts->n_undelivered++;
	(void)err_set(&err, ST_DOWN, "%s%s%s", why, *fix ? "; " : "", fix);
	submit_say(s, item, "not delivered", err.text);
}

static void on_delivery(void *owner, void *cookie, enum status status, const char *why,
			int32_t partition, int64_t offset)
{
	struct submit *s = owner;
	struct item *item = cookie;

	s->reported_mono_ms = clock_mono_ms();
	if (status != ST_OK) {
		const char *fix = kafka_fix(why);
		tell_undelivered(s, item, why, *fix ? fix : "submit it again");
		return;
	}
	item->state = ITEM_DELIVERED;
	item->part = partition;
	item->offset = offset;
	s->counts->n_sent++;
}

/* Lets the broker work for a moment; false: it has been silent for too long. */
static bool breathe(struct submit *s)
{
	if (!producer_queued(s->producer))
		poll(NULL, 0, TICK_MS);
	else if (producer_flush(s->producer, TICK_MS) == ST_OK)
		return true;
	tell_delivered(s);
	s->stalled = clock_mono_ms() - s->reported_mono_ms > STALL_MS;
	return !s->stalled;
}

static void send_item(struct submit *s, struct item *item, struct str id, struct str value)
{
	enum status status = ST_AGAIN;
	struct err err = {"the broker does not answer"};

	if (!producer_queued(s->producer))
		s->reported_mono_ms = clock_mono_ms();
	while (producer_queued(s->producer) > QUEUED_MAX && !s->stalled && breathe(s))
		;
	item->state = ITEM_SENT;
	sha256(value, item->value_sha);
	while (!s->stalled) {
		status = producer_send(s->producer, s->topic, id, value, NULL, 0, item, &err);
		if (status != ST_AGAIN || !breathe(s))
			break;
	}
	if (status == ST_OK)
		return;
	tell_undelivered(s, item, err.text, "");
}

/* A worker must find the version that a job names, so it is stored before the job is sent. */
static enum status store_versions(struct submit *s, const struct chunk *c, struct err *err)
{
	enum status status = ST_OK;

	for (int i = 0; status == ST_OK && !s->c->is_dry_run && i < c->n; i++) {
		int first = 0;

		while (c->line[first].profile != c->line[i].profile)
			first++;
		if (first == i)
			status = profile_store(s->pg, c->line[i].profile, err);
	}
	return status;
}

static void plan_chunk(struct submit *s, struct chunk *c)
{
	struct err err;

	if (c->n && s->pg &&
	    (store_versions(s, c, &err) != ST_OK || submit_find_known(s, c, &err) != ST_OK)) {
		submit_say(s, NULL, "no more is sent", err.text);
		pg_free(s->pg);
		s->pg = NULL;
	}
	for (int i = 0; i < c->n; i++) {
		if (!s->pg)
			tell_undelivered(s, c->item[i], "no database", "submit it again");
		if (c->item[i]->state == ITEM_READ)
			plan_add(s, c->item[i], &c->line[i]);
	}
	arena_free(c->a);
	*c = (struct chunk){.a = arena_new()};
}

static void await_reports(struct submit *s)
{
	while (producer_queued(s->producer) && !s->stalled && breathe(s))
		;
	for (struct item *item = s->first; item; item = item->next)
		if (item->state == ITEM_SENT)
			tell_undelivered(s, item, "the broker does not answer", "submit it again");
		else if (item->state == ITEM_READ)
			tell_undelivered(s, item, "a file in /tmp is unreadable",
					 "submit it again");
}

/* ---- the input ---- */

/* The same identity twice in the input. */
static void meet_again(struct submit *s, const struct item *first, const struct item *now,
		       bool is_id_made)
{
	bool is_same = memcmp(first->sha, now->sha, SHA_BYTES) == 0;
	struct err err;

	(void)err_set(&err, ST_INVALID, "%s:%lld %s", file_name(s, first->file),
		      (long long)first->line_no,
		      is_same ? "is the same"
			      : "has the same id with other content, and only that row counts");
	if (!is_same) {
		refuse(s, now, dead_names[DEAD_conflict], err.text);
		return;
	}
	s->counts->n_duplicate++;
	if (is_id_made)
		submit_say(s, now, "duplicate", err.text);
}

/* Names the first rows that say NULL or the like where the profile needs no value. */
static void tell_nulls(struct submit *s, const struct item *item, const struct job *job)
{
	struct err why;

	if (job->n_null == 0 || s->n_with_null++ >= NULLS_NAMED_MAX)
		return;
	(void)err_set(&why, ST_INVALID, "%.*s is \"%.*s\" and is left out%s",
		      STR_ARG(job->null->name), STR_ARG(job->null->value),
		      job->n_null > 1 ? ", like others in this row" : "");
	submit_say(s, item, "no value", why.text);
}

static void tell_of_all_rows(struct submit *s)
{
	if (s->n_with_null)
		submit_say(s, NULL, "rows with a word for no value",
			   arena_printf(s->a,
					"%lld; --literal NAME=VALUE keeps a real value of CSV",
					(long long)s->n_with_null)
				   .p);
	if (s->n_without_id)
		submit_say(s, NULL, "rows without id",
			   arena_printf(s->a,
					"%lld; such a row gets a second text if its cells or "
					"columns change",
					(long long)s->n_without_id)
				   .p);
}

static void take_line(struct submit *s, struct chunk *c, struct item *item, struct str text)
{
	struct job_line line;
	struct err err = {""};
	enum dead_reason reason =
		job_line_read(c->a, s->c->profiles, &s->c->defaults, text, &line, &err);

	if (reason != DEAD_NONE) {
		refuse(s, item, dead_names[reason], err.text);
		return;
	}
	if (s->c->has_budget && !str_eq(line.job.batch, s->c->defaults.batch)) {
		refuse(s, item, dead_names[DEAD_conflict],
		       "--budget would not cover this event; give it the batch of --batch");
		return;
	}
	if (!str_eq(line.job.batch, s->last_batch))
		s->last_batch = arena_str(s->a, line.job.batch);
	item->batch = s->last_batch;
	tell_nulls(s, item, &line.job);
	s->n_without_id += line.is_id_made;
	memcpy(item->line_key, line.key, UUID_BYTES);
	memcpy(item->key, line.key, UUID_BYTES);
	memcpy(item->sha, line.sha, SHA_BYTES);
	const struct item *first = item_of(s, item->line_key);
	if (first) {
		meet_again(s, first, item, line.is_id_made);
		return;
	}
	c->item[c->n] = add_item(s, item);
	c->line[c->n++] = line;
}

static void read_lines(struct submit *s, struct chunk *c, int file)
{
	struct item item = {.file = file, .state = ITEM_READ, .part = -1, .offset = -1};
	struct jobfile_line line;
	enum jobfile_got got;

	while ((got = jobfile_next(s->reading, &line)) == JOBFILE_JOB || got == JOBFILE_FAULTY) {
		s->counts->n_read++;
		item.line_no = line.line_no;
		if (got == JOBFILE_JOB)
			take_line(s, c, &item, line.text);
		else
			refuse(s, &item, line.fault, line.why.text);
		if (c->n == CHUNK || arena_bytes(c->a) > CHUNK_BYTES)
			plan_chunk(s, c);
		tell_read(s);
	}
	if (got == JOBFILE_UNREAD) {
		s->counts->n_unread++;
		item.line_no = line.line_no;
		submit_say(s, &item, "cannot be read on", line.why.text);
	}
}

static void read_file(struct submit *s, struct chunk *c, int file, FILE *f)
{
	s->reading = jobfile_open(f, s->c->file[file], &s->c->form);
	struct str columns = jobfile_columns(s->reading);
	if (columns.n)
		submit_say(s, NULL, file_name(s, file), columns.p);
	read_lines(s, c, file);
	s->done_bytes += jobfile_bytes(s->reading);
	jobfile_close(s->reading);
	s->reading = NULL;
}

/* 0: not known, one is no plain file. */
static int64_t size_of_all(const struct submit_config *c)
{
	int64_t all_bytes = 0;
	struct stat st;

	for (int i = 0; i < c->n_file; i++) {
		bool is_stdin = strcmp(c->file[i], "-") == 0;
		if ((is_stdin ? fstat(STDIN_FILENO, &st) : stat(c->file[i], &st)) != 0 ||
		    !S_ISREG(st.st_mode))
			return 0;
		all_bytes += st.st_size;
	}
	return all_bytes;
}

static void read_files(struct submit *s)
{
	struct chunk *c = mem_new(struct chunk);

	c->a = arena_new();
	s->all_bytes = size_of_all(s->c);
	for (int i = 0; i < s->c->n_file; i++) {
		bool is_stdin = strcmp(s->c->file[i], "-") == 0;
		FILE *f = is_stdin ? stdin : fopen(s->c->file[i], "re");
		if (!f) { /* it was there at the start */
			s->counts->n_unread++;
			submit_say(s, NULL, s->c->file[i], strerror(errno));
			continue;
		}
		read_file(s, c, i, f);
		if (!is_stdin)
			(void)fclose(f);
	}
	plan_chunk(s, c);
	tell_of_all_rows(s);
	arena_free(c->a);
	free(c);
}

/* ---- the run ---- */

enum status submit_check(const struct submit_config *c, struct err *err)
{
	if (!profiles_named(c->profiles, c->defaults.profile, err)) {
		err_at(err, "--profile: ");
		return ST_INVALID;
	}
	for (int i = 0; i < c->n_file; i++)
		if (strcmp(c->file[i], "-") != 0 && access(c->file[i], R_OK) != 0)
			return err_set(err, ST_INVALID, "%s: %s", c->file[i], strerror(errno));
	return jobfile_check(&c->form, c->file, c->n_file, err);
}

static enum status send_planned(struct submit *s, struct err *err)
{
	const struct settings *set = s->c->settings;
	struct reactor *reactor = reactor_new();

	clear_line(s);
	if (s->counts->forecast.n_jobs || s->c->has_budget)
		forecast_print(&s->counts->forecast, stderr);
	const enum status status =
		producer_open(reactor, set->kafka_brokers, set->kafka_option, set->n_kafka_option,
			      on_delivery, s, &s->producer, err);
	if (status == ST_OK) {
		plan_send(s, send_item);
		await_reports(s);
	}
	producer_free(s->producer);
	reactor_free(reactor);
	return status;
}

enum status submit_run(const struct submit_config *config, struct submit_counts *counts,
		       struct err *err)
{
	const struct settings *set = config->settings;
	struct submit s = {.c = config,
			   .counts = counts,
			   .topic = config->topic,
			   .in_place = isatty(STDERR_FILENO),
			   .told_mono_ms = clock_mono_ms()};

	*counts = (struct submit_counts){0};
	if (!s.topic.p)
		s.topic = str_c(set->job_topic[set->n_job_topic - 1]);
	if (!submit_database(&s, err))
		return ST_DOWN;
	s.a = arena_new();
	s.end = &s.first;
	enum status status = plan_open(&s, err);
	if (status == ST_OK) {
		read_files(&s);
		status = plan_finish(&s, err);
		if (status == ST_OK && !config->is_dry_run)
			status = send_planned(&s, err);
		(void)fclose(s.kept);
	}
	if (status == ST_OK && config->wait && !config->is_dry_run)
		submit_wait(&s);
	clear_line(&s);
	pg_free(s.pg);
	tdestroy(s.by_key, leave);
	arena_free(s.a);
	return status;
}
