/*
 * core/check/catalog/catalog.c - stores the arguments of a message as JSON, and renders the message
 * with the templates in en.txt and ja.txt.
 */
#include "core/check/catalog.h"

#include "base/format/template.h"
#include "base/text/text.h"

#include <stdio.h>

static const char catalog_en[] = {
#embed "src/core/check/catalog/en.txt"
};
static const char catalog_ja[] = {
#embed "src/core/check/catalog/ja.txt"
};

enum { KEY_BYTES_MAX = 80, TEXT_BYTES_MAX = INT32_MAX /* the size of a job is the real limit */ };

#define AS_NAME(name) #name,
const char *const message_id_names[N_MESSAGE_IDS] = {"", CHECK_MESSAGES(AS_NAME)};

/* ---- arguments ---- */

/* A text file may contain NUL, which json_read() does not accept. */
static void put_text(struct json_out *o, const char *key, struct str text)
{
	json_put_str(o, key, str_sub(text, 0, strnlen(text.p, text.n)));
}

static void put_list(struct json_out *o, const struct message_argument *argument)
{
	json_open(o, argument->name, '[');
	for (int i = 0; i < argument->list->n; i++) {
		json_open(o, nullptr, '{');
		put_text(o, "text", argument->list->text[i]);
		if (i == 0)
			json_put_bool(o, "first", true);
		if (argument->kinds)
			json_put_str(o, "kind", str_c(argument->kinds[i]));
		json_close(o, '}');
	}
	json_close(o, ']');
}

struct check_message check_message_new(struct arena *a, enum message_id id,
				       const struct message_argument *argument)
{
	struct buf json = BUF(TEXT_BYTES_MAX);
	struct json_out o = {.buf = &json};

	json_open(&o, nullptr, '{');
	for (; argument->name; argument++) {
		if (argument->list)
			put_list(&o, argument);
		else if (argument->text.p)
			put_text(&o, argument->name, argument->text);
		else
			json_put_int(&o, argument->name, argument->number);
	}
	json_close(&o, '}');
	return (struct check_message){id, arena_take(a, &json)};
}

/* The result is NULL if there are none. */
static struct json *arguments_of(struct check_message message)
{
	struct json *arguments = nullptr;
	struct err err;

	if (message.arguments.p && json_read(message.arguments, &arguments, &err) != JSON_OK)
		BUG("the arguments of %s: %s", message_id_names[message.id], err.text);
	return arguments;
}

struct check_message check_message_about(struct arena *a, struct check_message message,
					 struct str passage, enum item_match match, int *n)
{
	struct json *arguments = arguments_of(message);
	const struct json *found = json_get(arguments, "found");
	struct buf json = BUF(TEXT_BYTES_MAX);
	struct json_out o = {.buf = &json};

	*n = found ? 0 : -1;
	if (!found) {
		json_free(arguments);
		return message;
	}
	if (match != ITEM_IS_PASSAGE)
		passage = text_fold(a, passage);
	json_open(&o, nullptr, '{');
	json_put_members(&o, arguments, (const char *const[]){"found", "n", nullptr});
	json_open(&o, "found", '[');
	for (size_t i = 0; i < json_size(found); i++) {
		const struct json *item = json_item(found, i);
		struct str text = json_str(json_get(item, "text"));

		if (match != ITEM_IS_PASSAGE)
			text = text_fold(a, text);
		if (match == ITEM_IN_FOLDED_PASSAGE ? str_find(passage, text, 0) < 0
						    : !str_eq(passage, text))
			continue;
		json_open(&o, nullptr, '{');
		json_put_members(&o, item, (const char *const[]){"first", nullptr});
		json_put_bool(&o, "first", ++*n == 1);
		json_close(&o, '}');
	}
	json_close(&o, ']');
	json_put_int(&o, "n", *n);
	json_close(&o, '}');
	json_free(arguments);
	return (struct check_message){message.id, arena_take(a, &json)};
}

/* ---- wording ---- */

struct str catalog_entry(enum language language, const char *key, const char *suffix)
{
	const struct str catalog = language == LANG_JA
					   ? (struct str){catalog_ja, sizeof(catalog_ja)}
					   : (struct str){catalog_en, sizeof(catalog_en)};
	char head[KEY_BYTES_MAX];
	struct str entry = {0};

	snprintf(head, sizeof(head), "\n%s%s = ", key, suffix);
	const int64_t at = str_find(catalog, str_c(head), 0);

	if (at >= 0) {
		struct str rest = str_sub(catalog, (size_t)at + strlen(head), catalog.n);

		str_part(&rest, "\n", &entry);
	}
	return entry;
}

struct wording {
	enum language language;
	struct buf number; /* the latest result of format_number() */
};

static struct str required_entry(void *context, const char *key)
{
	const struct wording *wording = context;
	const struct str entry = catalog_entry(wording->language, key, "");

	if (!entry.p)
		BUG("a catalog lacks the key %s", key);
	return entry;
}

static struct str format_number(void *context, const char *format, struct str text, bool is_number)
{
	struct wording *wording = context;
	int64_t n;

	if (!is_number || !str_to_int(text, INT64_MIN, INT64_MAX, &n))
		return text;
	buf_clear(&wording->number);
	buf_number(&wording->number, n);
	return buf_view(&wording->number);
}

bool catalog_put(enum language language, struct check_message message, const char *suffix,
		 struct buf *out)
{
	const char *key = message_id_names[message.id];
	const struct str entry = catalog_entry(language, key, suffix);
	struct wording wording = {language, BUF(2 * JSON_INT_BYTES)};
	const struct renderer renderer = {
		.context = &wording, .format = format_number, .partial = required_entry};
	struct arena *scratch = arena_new();
	struct json *arguments = arguments_of(message);

	template_render(&renderer, entry.p ? entry : required_entry(&wording, key),
			template_data_of_json(scratch, arguments), out);
	arena_free(scratch);
	json_free(arguments);
	buf_release(&wording.number);
	return entry.p != nullptr;
}

struct str catalog_text(struct arena *a, enum language language, struct check_message message)
{
	struct buf out = BUF(TEXT_BYTES_MAX);

	catalog_put(language, message, "", &out);
	return arena_take(a, &out);
}
