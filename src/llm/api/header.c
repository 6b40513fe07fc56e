/*
 * llm/api/header.c - parses response headers, including Retry-After.
 */
#include "parts.h"

#include "base/timestamp.h"

#include <ctype.h>
#include <stdio.h>

enum { SECOND_MS = 1000 };

/* A delay of more than a week is treated as invalid. */
static const int64_t WAIT_MAX_MS = INT64_C(7) * 24 * 60 * 60 * SECOND_MS;

struct str http_header(struct str headers, const char *name)
{
	const size_t n_name = strlen(name);
	struct str line;

	while (str_part(&headers, "\n", &line))
		if (str_starts(line, name) && line.n > n_name && line.p[n_name] == ':')
			return str_trim(str_sub(line, n_name + 1, line.n));
	return (struct str){NULL, 0};
}

int64_t wait_read_ms(struct str s, int64_t unit_ms)
{
	int64_t whole = 0, thousandths = 0;
	size_t i = 0;

	for (; i < s.n && isdigit((unsigned char)s.p[i]) && whole <= WAIT_MAX_MS; i++)
		whole = whole * 10 + (s.p[i] - '0');
	if (i == 0 || whole > WAIT_MAX_MS / unit_ms)
		return -1;
	if (i < s.n) {
		if (s.p[i++] != '.' || i == s.n)
			return -1;
		for (int weight = 100; i < s.n; i++, weight /= 10) {
			if (!isdigit((unsigned char)s.p[i]))
				return -1;
			thousandths += (s.p[i] - '0') * weight;
		}
	}
	const int64_t ms = whole * unit_ms + thousandths * unit_ms / 1000;

	return ms > 0 && ms <= WAIT_MAX_MS ? ms : -1;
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

int64_t http_retry_after_ms(struct str headers, int64_t received_ms)
{
	const struct str retry_after = http_header(headers, "retry-after");
	int64_t ms = wait_read_ms(http_header(headers, "retry-after-ms"), 1);
	int64_t date_ms;

	if (ms > 0)
		return ms;
	if (!read_http_date(retry_after, &date_ms))
		return wait_read_ms(retry_after, SECOND_MS);
	ms = date_ms - received_ms;
	return ms > 0 && ms <= WAIT_MAX_MS ? ms : -1;
}
