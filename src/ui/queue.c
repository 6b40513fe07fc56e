/*
 * ui/queue.c - finds a reviewer's next review, and counts the open ones. Nothing is locked or
 * reserved. The SQL function reviews_between() defines the order.
 */
#include "queue.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/text/text.h"
#include "core/job/content.h"

#include <pthread.h>
#include <sys/param.h>

#define FILTER_COOKIE "draftmill_review"
#define NOT_HIGH_STAKES "not_high_stakes" /* as a reason, it stands for all others */

enum { LONG_QUEUE = 2000, CACHE_TTL_MS = 2000, COOKIE_BYTES_MAX = 4000 };
static const int64_t TIME_MS_MAX = INT64_C(1) << 45;

struct filter {
	const char *language, *batch, *reason; /* NULL: all */
	const char *languages;		       /* the language as an SQL array */
};

static const struct filter NO_FILTER;

struct queue_size {
	int64_t n_open, n_decided_today;
};

/* Counting a long queue takes longer than the rest of a page, so requests share the result. */
struct count_cache {
	pthread_mutex_t lock;
	struct buf json; /* empty while the queue is short */
	int64_t until_mono_ms;
};

struct count_cache *count_cache_new(void)
{
	struct count_cache *cache = mem_new(struct count_cache);

	pthread_mutex_init(&cache->lock, nullptr);
	buf_init(&cache->json, PAGE_BYTES_MAX);
	return cache;
}

void count_cache_free(struct count_cache *cache)
{
	buf_release(&cache->json);
	free(cache);
}

static bool has_filter_fields(struct ui_request *req)
{
	return http_exchange_field(req->exchange, "language") ||
	       http_exchange_field(req->exchange, "batch") ||
	       http_exchange_field(req->exchange, "reason");
}

/* Cookie values are hexadecimal, because a batch name can have any character. */
static const char *filter_value(struct ui_request *req, const char *name)
{
	if (has_filter_fields(req))
		return request_field(req, name);
	struct str rest = str_c(http_exchange_cookie(req->exchange, FILTER_COOKIE)), key, hex;

	while (str_part(&rest, ".", &key) && str_part(&rest, ".", &hex)) {
		char *value = arena_array(req->a, char, hex.n / 2 + 1);

		if (str_is(key, name) && hex_read(hex, (uint8_t *)value, hex.n / 2) && *value &&
		    text_is_utf8(str_c(value)))
			return value;
	}
	return nullptr;
}

static struct filter read_filter(struct ui_request *req)
{
	struct filter filter = {
		.batch = content_clean_batch(req->a, str_c(filter_value(req, "batch"))).p};
	const struct str language = str_c(filter_value(req, "language"));
	const struct str reason = str_c(filter_value(req, "reason"));

	if (reason.p && str_only(reason, "abcdefghijklmnopqrstuvwxyz_"))
		filter.reason = reason.p;
	if (language.p && str_only(language, "abcdefghijklmnopqrstuvwxyz")) {
		filter.language = language.p;
		filter.languages = arena_printf(req->a, "{%s}", language.p).p;
	}
	return filter;
}

static bool has_reason(const struct json *group, const char *wanted)
{
	const struct str reason = member_str(group, "reason");

	return strcmp(wanted, NOT_HIGH_STAKES) == 0 ? !str_is(reason, "high_stakes")
						    : str_is(reason, wanted);
}

static struct queue_size sum_counts(const struct json *counts, struct filter filter)
{
	const struct json *groups = json_get(counts, "groups");
	struct queue_size size = {.n_open = 0};

	for (size_t i = 0; i < json_size(groups); i++) {
		const struct json *group = json_item(groups, i);

		if ((filter.batch && !str_is(member_str(group, "batch"), filter.batch)) ||
		    (filter.reason && !has_reason(group, filter.reason)) ||
		    (filter.language && !str_is(member_str(group, "language"), filter.language)))
			continue;
		size.n_open += member_int(group, "n_open");
		size.n_decided_today += member_int(group, "n_decided");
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

	req->counts = request_query_params(req, SQL(review_counts), nullptr, 0);
	const struct queue_size all = sum_counts(req->counts, NO_FILTER);
	pthread_mutex_lock(&shared->lock);
	buf_clear(&shared->json);
	if (all.n_open + all.n_decided_today > LONG_QUEUE)
		json_print(req->counts, &shared->json);
	pthread_mutex_unlock(&shared->lock);
	return req->counts;
}

/* A filter from the cookie is ignored while it matches no open review, because its batch or its
 * language may be long finished. */
static struct filter filter_of(struct ui_request *req)
{
	const struct filter filter = read_filter(req);

	if (has_filter_fields(req) || !(filter.language || filter.batch || filter.reason))
		return filter;
	return sum_counts(load_counts(req), filter).n_open > 0 ? filter : NO_FILTER;
}

void queue_remember_filter(struct ui_request *req)
{
	const struct filter filter = filter_of(req);
	struct buf cookie = BUF(COOKIE_BYTES_MAX);

	buf_puts(&cookie, FILTER_COOKIE "=language.");
	buf_hex(&cookie, (const uint8_t *)filter.language, str_c(filter.language).n);
	buf_puts(&cookie, ".batch.");
	buf_hex(&cookie, (const uint8_t *)filter.batch, str_c(filter.batch).n);
	buf_puts(&cookie, ".reason.");
	buf_hex(&cookie, (const uint8_t *)filter.reason, str_c(filter.reason).n);
	buf_puts(&cookie, "; Path=/; Max-Age=31536000; HttpOnly; SameSite=Lax");
	if (has_filter_fields(req) && !cookie.full)
		req->exchange->cookie = arena_str(req->a, buf_view(&cookie)).p;
	buf_release(&cookie);
}

int64_t queue_waiting(struct ui_request *req)
{
	return sum_counts(load_counts(req), NO_FILTER).n_open;
}

/* @member points into @filter. An option counts the reviews that choosing it would show. */
static void put_option(struct ui_request *req, const char *list, struct filter *filter,
		       const char **member, const char *value)
{
	const char *selected = *member;
	struct template_data *option = template_add_item(req->data, list);

	*member = value;
	template_add_chars(option, "value", value);
	template_add_int(option, "n", sum_counts(load_counts(req), *filter).n_open);
	template_add_bool(option, "is_chosen", str_is(str_c(selected), value));
	*member = selected;
}

/* The selected option is offered even after its last review is decided. @first may be NULL. */
static void put_options(struct ui_request *req, const char *name, struct filter *filter,
			const char **member, const char *first)
{
	const struct json *options = json_get(load_counts(req), name);
	bool is_missing = *member && !str_is(str_c(first), *member);

	if (first)
		put_option(req, name, filter, member, first);
	for (size_t i = 0; i < json_size(options); i++) {
		const struct str value = member_str(json_item(options, i), "value");

		put_option(req, name, filter, member, value.p);
		is_missing = is_missing && !str_is(value, *member);
	}
	if (is_missing)
		put_option(req, name, filter, member, *member);
}

bool queue_put_filter(struct ui_request *req)
{
	struct filter filter = filter_of(req);
	const bool has_high_stakes =
		sum_counts(load_counts(req), (struct filter){.reason = "high_stakes"}).n_open > 0;

	request_put(req, "only_language", filter.language);
	request_put(req, "only_batch", filter.batch);
	request_put(req, "only_reason", filter.reason);
	put_options(req, "languages", &filter, &filter.language, nullptr);
	put_options(req, "batches", &filter, &filter.batch, nullptr);
	put_options(req, "reasons", &filter, &filter.reason,
		    has_high_stakes ? NOT_HIGH_STAKES : nullptr);
	template_add_int(req->data, "n_filtered_out",
			 queue_waiting(req) - sum_counts(load_counts(req), filter).n_open);
	return filter.language || filter.batch || filter.reason || queue_waiting(req) > 0;
}

const char *queue_next(struct ui_request *req, const char *after)
{
	const struct filter filter = filter_of(req);
	const struct json *next =
		request_query(req, SQL(review_next), req->reviewer, filter.languages, filter.batch,
			      after, filter.reason);

	if (next)
		return json_str(next).p;
	return after ? queue_next(req, nullptr) : nullptr;
}

const char *queue_resume(struct ui_request *req, const char *job_no)
{
	const struct filter filter = filter_of(req);
	const char *since = request_number(req, "since", TIME_MS_MAX);

	if (since && request_query(req, SQL(review_has_higher_priority), req->reviewer,
				   filter.languages, filter.batch, job_no, filter.reason, since))
		return nullptr;
	return job_no;
}

const char *queue_position(struct ui_request *req, const char *job_no)
{
	const struct filter filter = filter_of(req);
	const struct json *skipped =
		request_query(req, SQL(review_count_skipped), req->reviewer, filter.languages,
			      filter.batch, job_no, filter.reason);
	const struct queue_size size = sum_counts(load_counts(req), filter);
	const int64_t n = size.n_decided_today + (skipped ? json_int(skipped) : 0) + 1;
	const int64_t total = size.n_decided_today + size.n_open;

	return tr(req, "{n} of {total}", "n", format_count(req, n), "total",
		  format_count(req, MAX(total, n)), nullptr);
}

static const char *with_filter(struct ui_request *req, const char *link)
{
	const struct filter filter = filter_of(req);

	link = request_link(req, link, "batch", filter.batch);
	link = request_link(req, link, "language", filter.language);
	return request_link(req, link, "reason", filter.reason);
}

const char *queue_link_after(struct ui_request *req, const char *job_no)
{
	return with_filter(req, request_link(req, "/review", "after", job_no));
}

const char *queue_link_to(struct ui_request *req, const char *job_no)
{
	return with_filter(req, arena_printf(req->a, "/review/%s", job_no).p);
}
