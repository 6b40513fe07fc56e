#include "parts.h"

#include "base/os/clock.h"
#include "base/text.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdio.h>

/* The formats, one a line: wire_NAME.c defines wire_NAME. */
#define FORMATS(X) X(openai) X(gemini) X(anthropic)

#define X(name) extern const struct wire wire_##name;
FORMATS(X)
#undef X

const struct wire *wire_named(struct str name)
{
#define X(name) &wire_##name,
	static const struct wire *const format[] = {FORMATS(X)};
#undef X

	for (size_t i = 0; i < sizeof(format) / sizeof(*format); i++) {
		if (str_is(name, format[i]->name))
			return format[i];
	}
	return NULL;
}

/* --- what a model's row may say --- */

static enum status check_thinking(const struct model *m, struct err *err)
{
	const struct wire *w = m->wire;
	const int64_t tokens = model_thinking_tokens(m), least = w->budget_min_tokens;
	char words[100] = "", number[80] = "";

	if (!m->thinking.p || str_among(m->thinking, w->level) >= 0 ||
	    (least >= 0 && tokens >= least && tokens < m->max_output_tokens))
		return ST_OK;
	for (int i = 0; w->level[i]; i++)
		snprintf(words + strlen(words), sizeof(words) - strlen(words), "%s%s",
			 i ? ", " : "", w->level[i]);
	if (least >= 0)
		snprintf(number, sizeof(number),
			 ", or tokens from %" PRId64 " to under max_output_tokens", least);
	return err_set(err, ST_INVALID,
		       "thinking: wire %s does not know \"%.*s\"; give one of %s%s", w->name,
		       STR_ARG(str_cut(m->thinking, 60)), words, number);
}

/* OpenAI is retiring the tier: gpt-6.2 and later models have none (its flex guide, 2026-11). */
static bool is_too_new_for_flex(struct str id)
{
	const struct str version = str_sub(id, strlen("gpt-"), id.n);

	return str_starts(id, "gpt-") && str_cmp(version, STR_OF("6.2")) >= 0 &&
	       str_only(str_sub(version, 0, 1), "6789");
}

static enum status check_tier(const struct model *m, struct err *err)
{
	if (m->tier != TIER_FLEX || (m->wire->has_flex && !is_too_new_for_flex(m->id)))
		return ST_OK;
	return err_set(err, ST_INVALID,
		       "tier: %.*s has no flex tier; give standard, or choose another model",
		       STR_ARG(m->id));
}

enum status wire_check(const struct model *m, struct err *err)
{
	const struct wire *w = m->wire;
	const bool thinks = m->thinking.p && !str_is(m->thinking, "none");

	if (check_thinking(m, err) != ST_OK || check_tier(m, err) != ST_OK)
		return ST_INVALID;
	if (!(w->schema_modes >> m->schema_mode & 1))
		return err_set(err, ST_INVALID,
			       "schema_mode: wire %s has no such mode; give json_schema or none",
			       w->name);
	if (m->sampling != SAMPLING_SEND)
		return ST_OK;
	if (m->temperature_milli > w->temperature_max_milli)
		return err_set(err, ST_INVALID,
			       "temperature: wire %s takes at most %" PRId64 "; lower it", w->name,
			       w->temperature_max_milli / 1000);
	if (thinks && w->thinking_bars_temperature)
		return err_set(
			err, ST_INVALID,
			"sampling: wire %s takes no temperature from a model that thinks; give omit",
			w->name);
	return ST_OK;
}

bool wire_flex_is_full(const struct model *m, enum reply_class class)
{
	return m->tier == TIER_FLEX && (class == REPLY_rate_limited || class == REPLY_overloaded);
}

/* --- headers --- */

struct str http_header(struct str headers, const char *name)
{
	const size_t n_name = strlen(name);
	struct str line;

	while (str_part(&headers, "\n", &line))
		if (str_starts(line, name) && line.n > n_name && line.p[n_name] == ':')
			return str_trim(str_sub(line, n_name + 1, line.n));
	return (struct str){NULL, 0};
}

/* Over a week is nonsense: nobody would wait that long. */
static const int64_t RETRY_AFTER_MAX_MS = 7 * 24 * 3600 * INT64_C(1000);

int64_t wait_read_ms(struct str s, int64_t unit_ms)
{
	int64_t whole = 0, fraction = 0, weight = 100;
	size_t i = 0;

	for (; i < s.n && isdigit((unsigned char)s.p[i]) && whole <= RETRY_AFTER_MAX_MS; i++)
		whole = whole * 10 + (s.p[i] - '0');
	if (i == 0 || (i < s.n && (s.p[i] != '.' || i + 1 == s.n)))
		return -1;
	for (i++; i < s.n; i++, weight /= 10) {
		if (!isdigit((unsigned char)s.p[i]))
			return -1;
		fraction += (s.p[i] - '0') * weight;
	}
	if (whole > RETRY_AFTER_MAX_MS / unit_ms)
		return -1;
	int64_t ms = whole * unit_ms + fraction * unit_ms / 1000;
	return ms > 0 && ms <= RETRY_AFTER_MAX_MS ? ms : -1;
}

/* "Sun, 06 Nov 1994 08:49:37 GMT" (IMF-fixdate of RFC 9110, 5.6.7; its two obsolete forms are not read). */
static bool read_http_date(struct str s, int64_t *unix_ms)
{
	static const char months[] = "JanFebMarAprMayJunJulAugSepOctNovDec";
	char shape[32], iso[32];

	if (s.n != strlen("Sun, 06 Nov 1994 08:49:37 GMT"))
		return false;
	const char *day = s.p + 5, *month = s.p + 8, *year = s.p + 12, *time = s.p + 17;
	snprintf(shape, sizeof(shape), "%.3s, %.2s %.3s %.4s %.8s GMT", s.p, day, month, year,
		 time);
	int64_t at = str_find(STR_OF(months), (struct str){month, 3}, 0);
	if (!str_is(s, shape) || at < 0 || at % 3 != 0)
		return false;
	snprintf(iso, sizeof(iso), "%.4s-%02d-%.2sT%.8sZ", year, (int)at / 3 + 1, day, time);
	return time_read(str_c(iso), unix_ms);
}

int64_t http_retry_after_ms(struct str headers, int64_t received_ms)
{
	int64_t ms = wait_read_ms(http_header(headers, "retry-after-ms"), 1), date_ms;
	struct str value = http_header(headers, "retry-after");

	if (ms > 0)
		return ms;
	if (!read_http_date(value, &date_ms))
		return wait_read_ms(value, 1000);
	ms = date_ms - received_ms;
	return ms > 0 && ms <= RETRY_AFTER_MAX_MS ? ms : -1;
}

/* --- requests --- */

/* 700 is 0.7, without a detour through a double. */
void put_temperature(struct json_out *o, const struct model *model)
{
	const int64_t milli = model->temperature_milli;
	char text[48];

	if (model->sampling != SAMPLING_SEND)
		return;
	int n = snprintf(text, sizeof(text), "%" PRId64 ".%03" PRId64, milli / 1000, milli % 1000);
	while (text[n - 1] == '0' && text[n - 2] != '.')
		n--;
	json_put_raw(o, "temperature", (struct str){text, (size_t)n});
}
