/*
 * ui/translations.c - parses Accept-Language and translates page text. The English strings are in
 * the code and the templates; the translations are in translations/.
 */
#include "request.h"

#include "core/loop/stop_reason.h"

#include "base/locale/locale.h"
#include "base/text/text.h"

#include <ctype.h>
#include <stdlib.h>
#include <sys/param.h>

enum { LANGUAGES_MAX = 32 };

void choose_language(struct ui_request *req)
{
	struct str rest = http_exchange_header(req->exchange, "Accept-Language"), item, tag;
	struct buf codes = BUF(PAGE_BYTES_MAX);
	bool reads_all = false;
	double best = 0;

	for (int i = 0; i < LANGUAGES_MAX && str_part(&rest, ",", &item); i++) {
		struct locale locale;

		str_part(&item, ";", &tag);
		tag = str_trim(tag);
		item = str_trim(item);
		const double weight = str_starts(item, "q=") ? strtod(item.p + 2, nullptr) : 1;
		if (!(weight > 0))
			continue;
		reads_all |= str_is(tag, "*");
		if (!text_is_utf8(tag) || !locale_read(req->a, tag, &locale))
			continue;
		buf_printf(&codes, "%s%.*s", codes.n ? "," : "", STR_ARG(locale.code));
		const int language = str_among(locale.code, language_names);
		if (language >= 0 && weight > best) {
			req->language = (enum language)language;
			best = weight;
		}
	}
	if (codes.n && !reads_all)
		req->reads = arena_printf(req->a, "{%s}", codes.p).p;
	buf_release(&codes);
}

static const struct json *find_entry(const struct ui_request *req, const char *table,
				     const char *name)
{
	const struct json *files = req->ui->translations, *entry = nullptr;

	for (size_t i = 0; i < json_size(files) && !entry; i++)
		entry = json_get(json_get(json_item(files, i), table), name);
	return entry;
}

const char *translate(const struct ui_request *req, const char *english)
{
	const struct json *entry = find_entry(req, language_names[req->language], english);

	return entry ? json_str(entry).p : english;
}

const char *translate_name(const struct ui_request *req, const char *table, const char *name)
{
	const struct json *entry = find_entry(req, table, name);

	return entry ? json_str(json_item(entry, req->language)).p : name;
}

const char *translate_code(const struct ui_request *req, const char *table, const char *code)
{
	const struct json *entry = code ? find_entry(req, table, code) : nullptr;
	const struct str text = entry ? json_str(json_item(entry, req->language)) : str_c(nullptr);

	return text.n ? text.p : nullptr;
}

const char *translate_error(struct ui_request *req, const char *code, const char *message)
{
	const char *sentence = translate_code(req, "errors", code);

	if (sentence || !*message)
		return sentence ? tr(req, sentence, "message", message, nullptr) : message;
	return arena_printf(req->a, "%c%s.", toupper((unsigned char)*message), message + 1).p;
}

const char *translate_stop_reason(const struct ui_request *req, struct str name)
{
	const enum stop_reason reason = stop_reason_read(name);

	if (reason == STOP_NONE || find_entry(req, "reasons", name.p))
		return translate_name(req, "reasons", name.p);
	return stop_reason_sentence(reason, req->language == LANG_JA);
}

const char *tr(struct ui_request *req, const char *english, ...)
{
	struct str rest = str_c(translate(req, english)), text, placeholder;
	struct buf out = BUF(PAGE_BYTES_MAX);

	while (str_part(&rest, "{", &text)) {
		va_list pairs;

		buf_str(&out, text);
		if (!str_part(&rest, "}", &placeholder))
			break;
		va_start(pairs, english);
		for (const char *name; (name = va_arg(pairs, const char *));) {
			const char *value = va_arg(pairs, const char *);

			if (value && str_is(placeholder, name))
				buf_puts(&out, value);
		}
		va_end(pairs);
	}
	return arena_take(req->a, &out).p;
}

const char *format_count(struct ui_request *req, int64_t n)
{
	struct buf out = BUF(PAGE_BYTES_MAX);

	buf_number(&out, MAX(n, 0));
	return arena_take(req->a, &out).p;
}

const char *join_sentences(struct ui_request *req, const char *first, const char *second)
{
	return arena_printf(req->a, "%s%s%s", first, req->language == LANG_JA ? "" : " ", second).p;
}
