/*
 * io/llm/api/header.c - parses response headers: Retry-After and the rate limit headers.
 *
 * Providers describe each limit in up to three headers, whose names differ in one word: limit,
 * remaining or reset. The reset has one of these forms:
 *
 *   x-ratelimit-reset-tokens: 6m0s                           OpenAI, Groq
 *   x-ratelimit-reset-tokens-minute: 11.5                    Azure, Cerebras, RateLimit-Reset
 *   anthropic-ratelimit-tokens-reset: 2026-11-30T12:00:00Z   Anthropic
 *   x-ratelimit-reset: 1795996800000                         OpenRouter; others count seconds
 *
 * The IETF's draft puts all limits into one header, such as `RateLimit: "minute";r=0;t=30`.
 */
#include "parts.h"

#include "base/core/array.h"
#include "base/time/duration.h"
#include "base/time/timestamp.h"

#include <ctype.h>
#include <stdio.h>
#include <sys/param.h>

enum {
	NAME_BYTES_MAX = 128,
	LOW_TOKENS_DIVISOR = 4, /* with less than a quarter left, a request may not have fit */
};

/* A reset this large is a Unix time, in seconds or in milliseconds. */
static const int64_t UNIX_S_MIN = INT64_C(1000000000), UNIX_MS_MIN = INT64_C(1000000000000);
static const int64_t NUMBER_MAX = INT64_C(100000000000000);

/* A delay of more than a week is treated as invalid. */
static const int64_t WAIT_MAX_MS = 7 * DAY_MS;

struct str http_header(struct str headers, const char *name)
{
	const size_t n_name = strlen(name);
	struct str line;

	while (str_part(&headers, "\n", &line))
		if (str_starts(line, name) && line.n > n_name && line.p[n_name] == ':')
			return str_trim(str_sub(line, n_name + 1, line.n));
	return (struct str){nullptr, 0};
}

/* ---- delays and times ---- */

static int64_t valid_wait_ms(int64_t ms)
{
	return ms > 0 && ms <= WAIT_MAX_MS ? ms : -1;
}

/* Parses a number such as "34" or "34.07" into thousandths. Returns -1 if it is malformed. */
static int64_t read_thousandths(struct str s)
{
	int64_t whole = 0, thousandths = 0;
	size_t i = 0;

	for (; i < s.n && isdigit((unsigned char)s.p[i]) && whole <= NUMBER_MAX; i++)
		whole = whole * 10 + (s.p[i] - '0');
	if (i == 0 || whole > NUMBER_MAX)
		return -1;
	if (i < s.n && (s.p[i++] != '.' || i == s.n))
		return -1;
	for (int weight = 100; i < s.n; i++, weight /= 10) {
		if (!isdigit((unsigned char)s.p[i]))
			return -1;
		thousandths += (s.p[i] - '0') * weight;
	}
	return whole * 1000 + thousandths;
}

/* Removes and returns the longest prefix that consists of the bytes in @set. */
static struct str take_prefix(struct str *rest, const char *set)
{
	size_t n = 0;

	while (n < rest->n && str_only(str_sub(*rest, n, 1), set))
		n++;
	const struct str prefix = str_sub(*rest, 0, n);
	*rest = str_sub(*rest, n, rest->n);
	return prefix;
}

static int64_t unit_ms(struct str unit)
{
	static const struct {
		const char *name;
		int64_t ms;
	} units[] = {{"ms", 1}, {"s", SECOND_MS}, {"m", MINUTE_MS}, {"h", HOUR_MS}};

	for (size_t i = 0; i < ARRAY_LEN(units); i++)
		if (str_is(unit, units[i].name))
			return units[i].ms;
	return -1;
}

int64_t duration_read_ms(struct str s)
{
	int64_t ms = 0;

	while (s.n > 0 && ms <= WAIT_MAX_MS) {
		const int64_t thousandths = read_thousandths(take_prefix(&s, "0123456789."));
		const int64_t unit = unit_ms(take_prefix(&s, "hms"));

		if (thousandths < 0 || unit < 0 || thousandths / 1000 > WAIT_MAX_MS / unit)
			return -1;
		ms += thousandths * unit / 1000;
	}
	return valid_wait_ms(ms);
}

/* Parses an IMF-fixdate (RFC 9110, 5.6.7). The two obsolete date formats are not supported. */
static bool read_http_date(struct str s, int64_t *unix_ms)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	char expected[32], iso[32];

	if (s.n != strlen("Sun, 06 Nov 1994 08:49:37 GMT"))
		return false;
	const char *day = s.p + strlen("Sun, ");
	const char *month = day + strlen("06 ");
	const char *year = month + strlen("Nov ");
	const char *time = year + strlen("1994 ");
	const int64_t month_at = str_find(STR_OF(months), (struct str){month, 3}, 0);

	/* Formatting the fields again and comparing the result validates the separators. */
	snprintf(expected, sizeof(expected), "%.3s, %.2s %.3s %.4s %.8s GMT", s.p, day, month, year,
		 time);
	if (!str_is(s, expected) || month_at < 0 || month_at % 3 != 0)
		return false;
	snprintf(iso, sizeof(iso), "%.4s-%02d-%.2sT%.8sZ", year, (int)month_at / 3 + 1, day, time);
	return timestamp_read(str_c(iso), unix_ms);
}

/* Returns the time on the server's clock. The Date header has only whole seconds, so our own clock
 * is used if it agrees. */
static int64_t server_time_ms(struct str headers, int64_t received_ms)
{
	int64_t date_ms;

	if (!read_http_date(http_header(headers, "date"), &date_ms))
		return received_ms;
	return received_ms >= date_ms && received_ms - date_ms < SECOND_MS ? received_ms : date_ms;
}

int64_t http_retry_after_ms(struct str headers, int64_t received_ms)
{
	const struct str retry_after = http_header(headers, "retry-after");
	const int64_t ms =
		valid_wait_ms(read_thousandths(http_header(headers, "retry-after-ms")) / 1000);
	int64_t date_ms;

	if (ms > 0)
		return ms;
	if (read_http_date(retry_after, &date_ms))
		return valid_wait_ms(date_ms - server_time_ms(headers, received_ms));
	return valid_wait_ms(read_thousandths(retry_after));
}

/* ---- rate limits ---- */

/* One of the provider's limits. A member is -1 if it is missing or invalid. */
struct quota {
	int64_t limit_tokens; /* also -1 if it counts requests */
	int64_t remaining, reset_ms;
};

/* The latest reset among the limits of each kind, or -1. */
struct resets {
	int64_t exhausted_ms; /* nothing remains */
	int64_t suspect_ms;   /* few tokens remain, or the count is missing */
};

static void resets_add(struct resets *resets, struct quota quota)
{
	if (quota.remaining == 0)
		resets->exhausted_ms = MAX(resets->exhausted_ms, quota.reset_ms);
	else if (quota.remaining < 0 || quota.remaining < quota.limit_tokens / LOW_TOKENS_DIVISOR)
		resets->suspect_ms = MAX(resets->suspect_ms, quota.reset_ms);
}

static int64_t read_count(struct str s)
{
	const int64_t thousandths = read_thousandths(s);

	return thousandths < 0 ? -1 : thousandths / 1000;
}

static int64_t read_reset_ms(struct str s, int64_t now_ms)
{
	const int64_t thousandths = read_thousandths(s), whole = thousandths / 1000;
	int64_t at_ms;

	if (whole >= UNIX_S_MIN)
		return valid_wait_ms((whole >= UNIX_MS_MIN ? whole : thousandths) - now_ms);
	if (thousandths >= 0)
		return valid_wait_ms(thousandths);
	if (timestamp_read(s, &at_ms) || read_http_date(s, &at_ms))
		return valid_wait_ms(at_ms - now_ms);
	return duration_read_ms(s);
}

/* Reads the count in the header whose name has @word in place of the "reset" in @reset_name. */
static int64_t sibling_count(struct str headers, struct str reset_name, const char *word)
{
	char name[NAME_BYTES_MAX];
	struct str before;

	(void)str_part(&reset_name, "reset", &before);
	snprintf(name, sizeof(name), "%.*s%s%.*s", STR_ARG(before), word, STR_ARG(reset_name));
	return read_count(http_header(headers, name));
}

/* Reads a list of limits such as `"minute";r=0;t=30`, or the single limit of an earlier draft,
 * `limit=100, remaining=0, reset=30`. */
static void read_ietf_header(struct str list, int64_t now_ms, struct resets *resets)
{
	const char *separator = str_has(list, ";") ? ";" : ",";
	struct str item, value, key;

	while (str_part(&list, *separator == ';' ? "," : "\n", &item)) {
		struct quota quota = {-1, -1, -1};

		while (str_part(&item, separator, &value)) {
			if (!str_part(&value, "=", &key))
				continue;
			key = str_trim(key);
			if (str_is(key, "r") || str_is(key, "remaining"))
				quota.remaining = read_count(str_trim(value));
			else if (str_is(key, "t") || str_is(key, "reset"))
				quota.reset_ms = read_reset_ms(str_trim(value), now_ms);
		}
		resets_add(resets, quota);
	}
}

bool http_is_rate_limit_header(struct str name)
{
	return str_has(name, "ratelimit") || str_has(name, "rate-limit");
}

int64_t http_reset_ms(struct str headers, int64_t received_ms, bool was_limited)
{
	struct resets resets = {-1, -1};
	struct str rest = headers, value, name;

	if (!http_is_rate_limit_header(headers)) /* the usual case: there is none in any line */
		return -1;
	const int64_t now_ms = server_time_ms(headers, received_ms);

	while (str_part(&rest, "\n", &value)) {
		if (!str_part(&value, ":", &name) || !http_is_rate_limit_header(name))
			continue;
		if (str_is(name, "ratelimit")) {
			read_ietf_header(value, now_ms, &resets);
		} else if (str_has(name, "reset")) {
			const bool counts_tokens = str_has(name, "tokens");
			const struct quota quota = {
				.limit_tokens =
					counts_tokens ? sibling_count(headers, name, "limit") : -1,
				.remaining = sibling_count(headers, name, "remaining"),
				.reset_ms = read_reset_ms(str_trim(value), now_ms)};

			resets_add(&resets, quota);
		}
	}
	return resets.exhausted_ms < 0 && was_limited ? resets.suspect_ms : resets.exhausted_ms;
}
