/*
 * ui/words.c - finds the reader's languages, and says things in the language of the page.
 * English stands in the code and in the templates. static/words.json has the translations.
 */
#include "visit.h"

#include "loop/stop_reason.h"

#include "base/text.h"
#include "check/text/locale.h"

#include <stdlib.h>

enum { LANGUAGES_MAX = 32 };

void words_choose(struct visit *v)
{
	struct str rest = site_header(v->exchange, "Accept-Language"), item, tag;
	struct buf codes = BUF(PAGE_BYTES_MAX);
	bool reads_all = false;
	double best = 0;

	for (int i = 0; i < LANGUAGES_MAX && str_part(&rest, ",", &item); i++) {
		struct locale locale;

		str_part(&item, ";", &tag);
		tag = str_trim(tag);
		item = str_trim(item);
		const double weight = str_starts(item, "q=") ? strtod(item.p + 2, NULL) : 1;
		if (!(weight > 0))
			continue;
		reads_all |= str_is(tag, "*");
		if (!text_is_utf8(tag) || !locale_read(v->a, tag, &locale))
			continue;
		buf_printf(&codes, "%s%.*s", codes.n ? "," : "", STR_ARG(locale.code));
		const int language = str_among(locale.code, language_names);
		if (language >= 0 && weight > best) {
			v->language = (enum language)language;
			best = weight;
		}
	}
	if (codes.n && !reads_all)
		v->reads = arena_printf(v->a, "{%s}", codes.p).p;
	buf_release(&codes);
}

const char *words_find(const struct json *words, enum language language, const char *english)
{
	const char *found = ask_text(json_get(words, language_names[language]), english).p;

	return found ? found : english;
}

const char *words_entry(const struct visit *v, const char *table, const char *name)
{
	const struct json *entry = json_get(json_get(v->desk->words, table), name);

	return entry ? json_str(json_item(entry, v->language)).p : name;
}

const char *words_reason(const struct visit *v, struct str name)
{
	const enum stop_reason reason = stop_reason_read(name);

	if (reason == STOP_NONE || json_get(json_get(v->desk->words, "reasons"), name.p))
		return words_entry(v, "reasons", name.p);
	return stop_reason_sentence(reason, v->language == LANG_JA);
}

const char *say(struct visit *v, const char *english, ...)
{
	struct str rest = str_c(words_find(v->desk->words, v->language, english)), text, hole;
	struct buf out = BUF(PAGE_BYTES_MAX);

	while (str_part(&rest, "{", &text)) {
		va_list pairs;

		buf_str(&out, text);
		if (!str_part(&rest, "}", &hole))
			break;
		va_start(pairs, english);
		for (const char *name; (name = va_arg(pairs, const char *));) {
			const char *value = va_arg(pairs, const char *);

			if (value && str_is(hole, name))
				buf_puts(&out, value);
		}
		va_end(pairs);
	}
	return arena_take(v->a, &out).p;
}

const char *say_number(struct visit *v, int64_t n)
{
	struct buf out = BUF(PAGE_BYTES_MAX);

	buf_number(&out, n > 0 ? n : 0);
	return arena_take(v->a, &out).p;
}

const char *say_both(struct visit *v, const char *first, const char *second)
{
	return arena_printf(v->a, "%s%s%s", first, v->language == LANG_JA ? "" : " ", second).p;
}
