/*
 * ui/queue.c - finds a reviewer's next review, and counts the open ones. Nothing is locked or
 * reserved. The SQL function reviews_between() defines the order.
 */
#include "queue.h"

#include "base/memory.h"
#include "base/os/clock.h"

#include <pthread.h>

enum { LONG_QUEUE = 2000, CACHE_TTL_MS = 2000 };
static const int64_t TIME_MS_MAX = INT64_C(1) << 45;

/* Counting a long queue takes longer than the rest of a page, so requests share the result. */
struct count_cache {
	pthread_mutex_t lock;
	struct buf json; /* empty while the queue is short */
	int64_t until_mono_ms;
};

struct count_cache *count_cache_new(void)
{
	struct count_cache *cache = mem_new(struct count_cache);

	pthread_mutex_init(&cache->lock, NULL);
	buf_init(&cache->json, PAGE_BYTES_MAX);
	return cache;
}

void count_cache_free(struct count_cache *cache)
{
	buf_release(&cache->json);
	free(cache);
}

static bool reads_language(const char *reads, struct str language)
{
	if (!reads)
		return true;
	struct str codes = {reads + 1, strlen(reads) - 2}, code; /* without the braces */
	while (str_part(&codes, ",", &code)) {
		if (str_eq(code, language))
			return true;
	}
	return false;
}

static struct queue_size sum_counts(const struct json *rows, const char *reads, const char *batch)
{
	struct queue_size size = {.n_open = 0};

	for (size_t i = 0; i < json_size(rows); i++) {
		const struct json *row = json_item(rows, i);

		if (batch && !str_is(member_str(row, "batch"), batch))
			continue;
		if (reads_language(reads, member_str(row, "language"))) {
			size.n_open += member_int(row, "n_open");
			size.n_decided_today += member_int(row, "n_decided");
		} else {
			size.n_other_languages += member_int(row, "n_open");
		}
	}
	return size;
}

static const struct json *load_counts(struct ui_request *req)
{
	struct count_cache *shared = req->ui->count_cache;

	if (req->counts)
		return req->counts;
	pthread_mutex_lock(&shared->lock);
	if (shared->json.n && clock_mono_ms() < shared->until_mono_ms)
		req->counts = request_parse(req, buf_view(&shared->json));
	else /* other requests use the stale result while this one counts */
		shared->until_mono_ms = clock_mono_ms() + CACHE_TTL_MS;
	pthread_mutex_unlock(&shared->lock);
	if (req->counts)
		return req->counts;

	req->counts = request_query_params(req, SQL(review_counts), NULL, 0);
	const struct queue_size all = sum_counts(req->counts, NULL, NULL);
	pthread_mutex_lock(&shared->lock);
	buf_clear(&shared->json);
	if (all.n_open + all.n_decided_today > LONG_QUEUE)
		json_print(req->counts, &shared->json);
	pthread_mutex_unlock(&shared->lock);
	return req->counts;
}

struct queue_size queue_size(struct ui_request *req)
{
	return sum_counts(load_counts(req), req->reads, request_field(req, "batch"));
}

int64_t queue_waiting(struct ui_request *req)
{
	return sum_counts(load_counts(req), req->reads, NULL).n_open;
}

const char *queue_next(struct ui_request *req, const char *after)
{
	const struct json *next = request_query(req, SQL(review_next), req->reviewer, req->reads,
						request_field(req, "batch"), after);

	if (next)
		return json_str(next).p;
	return after ? queue_next(req, NULL) : NULL;
}

const char *queue_resume(struct ui_request *req, const char *job_no)
{
	const char *since = request_number(req, "since", TIME_MS_MAX);

	if (since && request_query(req, SQL(review_has_higher_priority), req->reviewer, req->reads,
				   request_field(req, "batch"), job_no, since))
		return NULL;
	return job_no;
}

const char *queue_position(struct ui_request *req, const char *job_no)
{
	const struct json *skipped = request_query(req, SQL(review_count_skipped), req->reviewer,
						   req->reads, request_field(req, "batch"), job_no);
	const struct queue_size size = queue_size(req);
	const int64_t n = size.n_decided_today + (skipped ? json_int(skipped) : 0) + 1;
	const int64_t total = size.n_decided_today + size.n_open;

	return tr(req, "{n} of {total}", "n", format_count(req, n), "total",
		  format_count(req, total > n ? total : n), NULL);
}

const char *queue_link_after(struct ui_request *req, const char *job_no)
{
	return request_link(req, request_link(req, "/", "after", job_no), "batch",
			    request_field(req, "batch"));
}

const char *queue_link_to(struct ui_request *req, const char *job_no)
{
	return request_link(req, arena_printf(req->a, "/review/%s", job_no).p, "batch",
			    request_field(req, "batch"));
}
