/*
 * core/job/content.c - normalizes values from data exports, and hashes a job's content. Two
 * messages with the same hash request the same output.
 */
#include "core/job/content.h"

#include "base/locale/locale.h"
#include "base/text/text.h"
#include "core/job/job.h"
#include "core/job/variables.h"

#include <ctype.h>
#include <stdlib.h>

/* clang-format off */
/* Null markers: what exports write for a missing value. */
static const char *const nulls[] = {
	/* Python, R, JavaScript, Go, Ruby */
	"nan", "NaN", "NAN", "-nan", "NaT", "None", "<NA>", "NA", "undefined", "[object Object]",
	"Invalid Date", "<nil>", "<no value>", "nil",
	/* databases and their clients */
	"NULL", "null", "\\N", "(null)", "(NULL)", "<null>", "[NULL]", "[null]", "0000-00-00",
	"0000-00-00 00:00:00",
	/* spreadsheets, also German, French and Spanish ones */
	"#N/A", "#NA", "#REF!", "#VALUE!", "#DIV/0!", "#NAME?", "#NUM!", "#NULL!", "#SPILL!",
	"#CALC!", "#ERROR!", "#NV", "#WERT!", "#BEZUG!", "#VALEUR!", "#NOM?", "#N/D", "#¡REF!",
	"#¡VALOR!",
	/* reports and manual entry */
	"N/A", "n/a", "(blank)", "(empty)", "(none)", "(not set)", "-", "--", "—",
	nullptr};
/* clang-format on */

struct str content_text(struct arena *a, const struct json *value)
{
	char digits[JSON_INT_BYTES];

	switch (json_kind(value)) {
	case JSON_STRING:
		return arena_str(a, json_str(value));
	case JSON_INT:
	case JSON_DOUBLE:
		return arena_str(a, json_number(value, digits));
	case JSON_BOOL:
		return str_c(json_bool(value) ? "true" : "false");
	default:
		return str_c(nullptr);
	}
}

struct str content_path(struct arena *a, struct str path, struct str key)
{
	return path.n ? arena_printf(a, "%.*s.%.*s", STR_ARG(path), STR_ARG(key))
		      : arena_str(a, key);
}

struct walk {
	struct arena *a;
	content_visit *visit;
	void *owner;
};

static bool walk(const struct walk *w, struct str path, const struct json *value, int depth)
{
	const enum json_kind kind = json_kind(value);
	const struct json *member;
	struct str key;

	if (kind != JSON_ARRAY && kind != JSON_OBJECT) {
		w->visit(w->owner, path, content_text(w->a, value));
		return true;
	}
	if (depth > CONTENT_DEPTH_MAX || path.n > CONTENT_PATH_BYTES_MAX)
		return false;
	for (size_t i = 0; kind == JSON_ARRAY && i < json_size(value); i++)
		if (!walk(w, arena_printf(w->a, "%.*s[%zu]", STR_ARG(path), i), json_item(value, i),
			  depth + 1))
			return false;
	for (size_t i = 0; kind == JSON_OBJECT && json_member(value, i, &key, &member); i++)
		if (!walk(w, content_path(w->a, path, key), member, depth + 1))
			return false;
	return true;
}

bool content_leaves(struct arena *a, const struct json *object, content_visit *visit, void *owner)
{
	return json_kind(object) != JSON_OBJECT ||
	       walk(&(struct walk){a, visit, owner}, STR_OF(""), object, 0);
}

bool content_is_null(struct str text)
{
	enum { JOINED_BYTES_MAX = 64 };
	struct str rest = text.n ? text_trim(text) : text, word;

	if (rest.n > JOINED_BYTES_MAX)
		return false;
	if (rest.n == 0 || str_among(rest, nulls) >= 0)
		return true;
	/* Concatenating a missing first and last name produces "nan nan". */
	while (str_part(&rest, " ", &word))
		if (word.n && str_among(word, nulls) < 0)
			return false;
	return true;
}

bool job_is_null(const struct job *job, struct str name, struct str text)
{
	if (!content_is_null(text))
		return false;
	for (int i = 0; text.n && i < job->n_literal; i++) {
		struct str rest = job->literal[i], left;

		if (str_part(&rest, "=", &left) && str_eq(rest, text) &&
		    variable_is_named(name, left))
			return false;
	}
	return true;
}

struct str content_clean_id(struct arena *a, struct str id)
{
	char *visible = arena_alloc(a, id.n + 1);
	size_t n = 0;
	int32_t c;

	for (size_t from = 0, at = 0; (c = text_next(id, &at)) >= 0; from = at) {
		const struct str character = str_sub(id, from, at - from);
		const bool is_invisible = isascii(c) ? iscntrl(c) : text_fold(a, character).n == 0;

		if (is_invisible && !text_is_space(c))
			continue;
		memcpy(visible + n, character.p, character.n);
		n += character.n;
	}
	return text_normalize(a, (struct str){visible, n});
}

struct str content_clean_batch(struct arena *a, struct str name)
{
	return arena_str(a, name.p && text_is_utf8(name) ? content_clean_id(a, name) : name);
}

static struct str normal_text(struct arena *a, const struct json *value)
{
	const struct str text = content_text(a, value);

	return content_is_null(text) ? str_c(nullptr) : text_normalize(a, text);
}

static int by_name_and_value(const void *x, const void *y)
{
	const struct variable *a = x, *b = y;
	const int order = str_cmp(a->name, b->name);

	return order ? order : str_cmp(a->value, b->value);
}

struct leaves {
	struct arena *a;
	struct buf array; /* of struct variable */
};

static void add_leaf(void *owner, struct str name, struct str text)
{
	struct leaves *leaves = owner;

	if (!content_is_null(text))
		buf_put(&leaves->array,
			&(struct variable){.name = text_lower(leaves->a, name),
					   .value = text_normalize(leaves->a, text)},
			sizeof(struct variable));
}

/* A job with leaves beyond the limits is rejected, so its hash does not matter. */
static void digest_variables(struct digest *digest, struct arena *a, const struct json *object)
{
	struct leaves leaves = {a, BUF(JSON_VALUES_MAX * sizeof(struct variable))};

	content_leaves(a, object, add_leaf, &leaves);
	struct variable *variable = (void *)leaves.array.p;
	const size_t n = leaves.array.n / sizeof(*variable);

	if (n)
		qsort(variable, n, sizeof(*variable), by_name_and_value);
	for (size_t i = 0; i < n; i++) {
		digest_bytes(digest, variable[i].name);
		digest_bytes(digest, variable[i].value);
	}
	buf_release(&leaves.array);
}

static void digest_list(struct digest *digest, const struct json *array)
{
	struct buf list = BUF(2 * PAYLOAD_BYTES_MAX);

	if (json_size(array))
		json_normal(array, &list);
	digest_bytes(digest, buf_view(&list));
	buf_release(&list);
}

struct str content_without_pages(struct arena *a, struct str text)
{
	if (!str_has(text, "\f"))
		return text;

	char *copy = (char *)arena_str(a, text).p;

	for (size_t i = 0; i < text.n; i++)
		copy[i] = copy[i] == '\f' ? '\n' : copy[i];
	return (struct str){copy, text.n};
}

/* How earlier releases hashed the sources. */
enum earlier_form {
	KEEPS_FORM_FEEDS = 1,
	TRIMS_FORM_FEEDS = 2, /* when it mapped a row */
	LACKS_TITLES = 4,
};

static void put_source(struct json_out *o, struct arena *a, const struct json *source, int form)
{
	struct str text = {0};
	const bool has_pages = json_get_str(source, "text", &text) && str_has(text, "\f");

	json_open(o, nullptr, '{');
	if (json_kind(source) == JSON_OBJECT)
		json_put_members(
			o, source,
			(const char *const[]){"title", has_pages ? "text" : nullptr, nullptr});
	if (has_pages) {
		text = form & TRIMS_FORM_FEEDS ? text_trim(text) : text;
		json_put_str(o, "text",
			     form & KEEPS_FORM_FEEDS ? text : content_without_pages(a, text));
	}
	json_close(o, '}');
}

/* Titles are left to digest_titles(). */
static void digest_sources(struct digest *digest, struct arena *a, const struct json *sources,
			   int form)
{
	struct buf list = BUF(2 * PAYLOAD_BYTES_MAX);
	struct json_out o = {.buf = &list};
	struct json *rewritten = nullptr;
	bool differs = false;
	struct err unused;
	struct str text;

	for (size_t i = 0; json_kind(sources) == JSON_ARRAY && i < json_size(sources); i++)
		differs |=
			json_get(json_item(sources, i), "title") ||
			(json_get_str(json_item(sources, i), "text", &text) && str_has(text, "\f"));
	json_open(&o, nullptr, '[');
	for (size_t i = 0; differs && i < json_size(sources); i++)
		put_source(&o, a, json_item(sources, i), form);
	json_close(&o, ']');
	if (differs && json_read(buf_view(&list), &rewritten, &unused) == JSON_OK)
		sources = rewritten;
	digest_list(digest, sources);
	json_free(rewritten);
	buf_release(&list);
}

/* Adds nothing for a source without a title, whose hash must stay what earlier releases stored. */
static void digest_titles(struct digest *digest, struct arena *a, const struct json *sources)
{
	for (size_t i = 0; json_kind(sources) == JSON_ARRAY && i < json_size(sources); i++) {
		const struct str title = normal_text(a, json_get(json_item(sources, i), "title"));

		if (title.n)
			digest_bytes(digest, arena_printf(a, "title %zu %.*s", i, STR_ARG(title)));
	}
}

static struct str normal_json(struct arena *a, const struct json *value)
{
	struct buf json = BUF(2 * MESSAGE_BYTES_MAX);

	json_normal(value, &json);
	return arena_take(a, &json);
}

/* Whether @draft is a value that only a typed profile accepts. */
static bool is_typed_draft(const struct json *draft)
{
	const struct json *part;
	struct str name;

	for (size_t i = 0; json_kind(draft) == JSON_OBJECT && json_member(draft, i, &name, &part);
	     i++)
		if (json_kind(part) != JSON_STRING)
			return true;
	return json_kind(draft) != JSON_OBJECT && json_kind(draft) != JSON_STRING;
}

/* Adds nothing for a job without a draft. A null field separates the draft from the variables. */
static void digest_given(struct digest *digest, struct arena *a, const struct json *body)
{
	const struct json *draft = json_get(body, "draft"), *part;
	const bool is_typed = message_has(body, "draft") && is_typed_draft(draft);
	const struct str text = is_typed ? normal_json(a, draft) : normal_text(a, draft);
	bool has_text = text.p;
	struct str name;

	for (size_t i = 0; json_kind(draft) == JSON_OBJECT && json_member(draft, i, &name, &part);
	     i++)
		has_text = has_text || !content_is_null(content_text(a, part));
	if (!has_text)
		return;
	digest_bytes(digest, str_c(nullptr));
	digest_list(digest, json_get(body, "issues"));
	digest_bytes(digest, text);
	if (!is_typed)
		digest_variables(digest, a, draft);
}

static void hash_body(struct arena *a, const struct json *body, int form, uint8_t out[SHA_BYTES])
{
	static const char *const texts[] = {"profile", "task",	       "stakes",
					    "tenant",  "data_subject", nullptr};
	static const char *const lists[] = {"constraints", "checks", nullptr};
	struct digest *digest = digest_begin("draftmill/content/1");
	struct locale locale;

	for (const char *const *key = texts; *key; key++)
		digest_bytes(digest, normal_text(a, json_get(body, *key)));
	for (const char *const *key = lists; *key; key++)
		digest_list(digest, json_get(body, *key));
	digest_sources(digest, a, json_get(body, "sources"), form);
	if (locale_read(a, normal_text(a, json_get(body, "language")), &locale))
		digest_bytes(digest, locale_shortest_tag(&locale));
	else
		digest_bytes(digest, STR_OF("en"));
	digest_variables(digest, a, json_get(body, "variables"));
	digest_given(digest, a, body);
	if (!(form & LACKS_TITLES))
		digest_titles(digest, a, json_get(body, "sources"));
	digest_end(digest, out);
}

static void hash_message(struct str message, int form, uint8_t out[SHA_BYTES])
{
	struct arena *a = arena_new();
	struct message m;
	struct err unused;

	if (message_read(a, &(struct record){.value = message}, &m, &unused) == DEAD_NONE)
		hash_body(a, m.body, form, out);
	else
		sha256(message, out);
	json_free(m.doc);
	arena_free(a);
}

void content_sha(struct str message, uint8_t out[SHA_BYTES])
{
	hash_message(message, 0, out);
}

void content_untitled_sha(struct str message, uint8_t out[SHA_BYTES])
{
	hash_message(message, LACKS_TITLES | KEEPS_FORM_FEEDS, out);
}

bool content_may_have_pages(struct str message)
{
	return str_has(message, "\\f") || str_has(message, "\\u000c") ||
	       str_has(message, "\\u000C");
}

struct str content_earlier_shas(struct arena *a, struct str message)
{
	struct str all = STR_OF("");
	uint8_t sha[SHA_BYTES];

	for (int form = KEEPS_FORM_FEEDS; form < LACKS_TITLES && content_may_have_pages(message);
	     form++) {
		hash_message(message, form, sha);
		all = arena_printf(a, "%s%s ", all.p, arena_hex(a, sha, SHA_BYTES).p);
	}
	return all;
}

bool content_had_sha(struct str message, const uint8_t sha[SHA_BYTES])
{
	struct arena *a = arena_new();
	const bool had = str_has(content_earlier_shas(a, message), arena_hex(a, sha, SHA_BYTES).p);

	arena_free(a);
	return had;
}
