/*
 * ui/format.c - the formats of numbers, times and names that templates use.
 */
#include "format.h"

#include "base/core/array.h"
#include "base/locale/locale.h"
#include "base/number/decimal.h"
#include "base/text/text.h"
#include "base/time/duration.h"
#include "base/time/timestamp.h"
#include "base/time/zone.h"
#include "rendering.h"

#include <math.h>
#include <stdlib.h>
#include <time.h>

#define MINUS "\u2212"

enum { DATE_BYTES_MAX = 32 };

static const char *count_of(struct ui_request *req, double n)
{
	return arena_printf(req->a, "%s%s", n < 0 ? MINUS : "", format_count(req, llround(fabs(n))))
		.p;
}

static const char *usd_of(struct ui_request *req, double usd)
{
	const struct usd_text amount = usd_format(llround(fabs(usd) * ONE_USD));

	return arena_printf(req->a, "%s%s", usd < 0 ? MINUS : "", amount.text).p;
}

static const char *signed_usd_of(struct ui_request *req, double usd)
{
	return arena_printf(req->a, "%s%s", usd < 0 ? "" : "+", usd_of(req, usd)).p;
}

static const char *percent_of(struct ui_request *req, double fraction)
{
	return arena_printf(req->a, "%s%.1f%%", fraction < 0 ? MINUS : "", fabs(fraction) * 100).p;
}

static const char *points_of(struct ui_request *req, double change)
{
	return arena_printf(req->a, "%s%.1f", change < 0 ? MINUS : "+", fabs(change) * 100).p;
}

static const char *duration_of(struct ui_request *req, double seconds)
{

	if (seconds < MINUTE_S)
		return tr(req, "{n} s", "n", arena_printf(req->a, "%.*f", seconds < 10, seconds).p,
			  nullptr);
	if (seconds < HOUR_S)
		return tr(req, "{n} min", "n", count_of(req, floor(seconds / MINUTE_S)), nullptr);
	if (seconds < 2 * DAY_S)
		return tr(req, "{n} h", "n", count_of(req, floor(seconds / HOUR_S)), nullptr);
	return tr(req, "{n} days", "n", count_of(req, floor(seconds / DAY_S)), nullptr);
}

static bool read_time(struct ui_request *req, struct str text, struct tm *out)
{
	int64_t unix_ms;

	if (!timestamp_read(text, &unix_ms) &&
	    !timestamp_read(arena_printf(req->a, "%.*sT00:00:00Z", STR_ARG(text)), &unix_ms))
		return false;
	return gmtime_r(&(time_t){unix_ms / 1000}, out) != nullptr;
}

/* The program stays in the C locale, where the months have their English names. */
static const char *date_of(struct ui_request *req, const struct tm *t)
{
	struct tm now;
	const bool has_year = gmtime_r(&(time_t){time(nullptr)}, &now)->tm_year != t->tm_year;
	char *text = arena_alloc(req->a, DATE_BYTES_MAX);

	if (req->language == LANG_JA)
		strftime(text, DATE_BYTES_MAX, has_year ? "%Y年%-m月%-d日" : "%-m月%-d日", t);
	else
		strftime(text, DATE_BYTES_MAX, has_year ? "%b %-d, %Y" : "%b %-d", t);
	return text;
}

static const char *time_of(struct ui_request *req, const struct tm *t)
{
	return arena_printf(req->a, "%s%s %02d:%02d", date_of(req, t),
			    req->language == LANG_JA ? "" : ",", t->tm_hour, t->tm_min)
		.p;
}

static const char *clock_of(struct ui_request *req, const struct tm *t)
{
	return arena_printf(req->a, "%02d:%02d:%02d", t->tm_hour, t->tm_min, t->tm_sec).p;
}

struct str format_url(struct ui_request *req, struct str text)
{
	return text_percent_encode(req->a, text, "");
}

static struct str language_of(struct ui_request *req, struct str code)
{
	return locale_language_name(req->a, code, language_names[req->language]);
}

/* Keep in sync with with_login() in sql/routines/base/names.sql. */
static struct str login_of(struct ui_request *req, struct str login)
{
	return str_starts(login, "draftmill") ? STR_OF("")
					      : arena_printf(req->a, " (%.*s)", STR_ARG(login));
}

struct str format_words(struct ui_request *req, struct str name)
{
	const struct str tool = STR("tool:"); /* begins a tool's ID, and its findings' category */
	struct buf words = BUF(PAGE_BYTES_MAX);

	if (str_starts(name, tool.p))
		return str_c(tr(req, "Tool “{name}”", "name",
				format_words(req, str_sub(name, tool.n, name.n)).p, nullptr));
	for (size_t i = 0; i < name.n; i++)
		buf_putc(&words, name.p[i] == '_' ? ' ' : name.p[i]);
	return name.n ? arena_take(req->a, &words) : name;
}

/* An error begins with its place in the job's message, which a person with a file never sees. */
static struct str row_error_of(struct ui_request *req, struct str error)
{
	const struct str path = STR("variables.");

	return str_sub(error, str_starts(error, path.p) ? path.n : 0, error.n);
}

static struct str quote_of(struct ui_request *req, struct str text)
{
	return req->is_markdown ? rendering_plain(req->a, text) : text;
}

/* Each format has one of the three functions. */
static const struct {
	const char *name;
	const char *(*of_number)(struct ui_request *, double);
	const char *(*of_time)(struct ui_request *, const struct tm *);
	struct str (*of_text)(struct ui_request *, struct str);
} formats[] = {
	{"count", .of_number = count_of},	{"usd", .of_number = usd_of},
	{"percent", .of_number = percent_of},	{"duration", .of_number = duration_of},
	{"date", .of_time = date_of},		{"time", .of_time = time_of},
	{"clock", .of_time = clock_of},		{"language", .of_text = language_of},
	{"url", .of_text = format_url},		{"login", .of_text = login_of},
	{"words", .of_text = format_words},	{"quote", .of_text = quote_of},
	{"row_error", .of_text = row_error_of}, {"signed_usd", .of_number = signed_usd_of},
	{"points", .of_number = points_of},
};

struct str format_value(struct ui_request *req, const char *format, struct str text, bool is_number)
{
	struct str plural = str_c(format), singular;
	struct tm time;

	if (!*format || !text.n)
		return text;
	if (str_has(plural, "/") && str_part(&plural, "/", &singular))
		return str_is(text, "1") ? singular : plural;
	for (size_t i = 0; i < ARRAY_LEN(formats); i++) {
		if (strcmp(formats[i].name, format) != 0)
			continue;
		if (formats[i].of_text)
			return formats[i].of_text(req, text);
		if (formats[i].of_number && is_number)
			return str_c(formats[i].of_number(req, strtod(text.p, nullptr)));
		if (formats[i].of_time && read_time(req, text, &time))
			return str_c(formats[i].of_time(req, &time));
		return STR_OF("");
	}

	const char *name = translate_name(req, format, text.p);

	return name == text.p ? format_words(req, text) : str_c(name);
}
