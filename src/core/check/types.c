/*
 * core/check/types.c - the list of check types, and the parsing and serialization of checks.
 */
#include "types.h"

#include "base/core/array.h"
#include "base/locale/locale.h"
#include "base/text/suggest.h"
#include "base/text/text.h"

enum { SEVERITY_MIN = 1, SEVERITY_MAX = 5, NAME_BYTES_MAX = 40 };

extern const struct check_type check_type_characters, check_type_words, check_type_must_include,
	check_type_forbidden, check_type_regex, check_type_json, check_type_register,
	check_type_glyphs, check_type_markdown, check_type_urls, check_type_no_placeholders,
	check_type_grounding, check_type_citations, check_type_plain_text, check_type_language,
	check_type_subject_line;

/* The manuals list the types in this order. */
static const struct check_type *const types[] = {
	&check_type_characters,	  &check_type_words,	       &check_type_must_include,
	&check_type_forbidden,	  &check_type_regex,	       &check_type_json,
	&check_type_register,	  &check_type_glyphs,	       &check_type_markdown,
	&check_type_urls,	  &check_type_no_placeholders, &check_type_grounding,
	&check_type_citations,	  &check_type_plain_text,      &check_type_language,
	&check_type_subject_line,
};

const struct check_type *check_type_at(size_t i)
{
	return i < ARRAY_LEN(types) ? types[i] : nullptr;
}

/* ---- reading and writing ---- */

static bool read_type(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	struct suggest meant = {.wanted = node->text};
	const struct check_type *type;

	for (size_t i = 0; (type = check_type_at(i)); i++) {
		if (str_is(node->text, type->name)) {
			*(const struct check_type **)member = type;
			return true;
		}
		suggest_offer(&meant, str_c(type->name));
	}
	if (meant.best.p)
		field_reject(r, node, nullptr, "\"%s\" is unknown; did you mean %s", node->text.p,
			     meant.best.p);
	return false;
}

static struct node *write_type(struct arena *a, const struct field_row *row, const void *member)
{
	return node_new(a, NODE_STRING, str_c((*(const struct check_type *const *)member)->name));
}

static const struct field_type as_type = {"check type", FIELD_TEXT_KINDS, read_type, write_type,
					  .syntax = "see `draftmill help checks`"};

static bool read_language(struct field_reader *r, const struct field_row *row,
			  const struct node *node, void *member)
{
	/* A stored version must not depend on the languages that ICU knows today. */
	struct locale locale = {.tag = arena_str(r->a, node->text)};

	if (!r->is_stored && !locale_read(r->a, node->text, &locale))
		return false;
	*(struct str *)member = locale.tag;
	return true;
}

static const struct field_type as_language = {"language", FIELD_TEXT_KINDS, read_language,
					      field_write_text, "such as de or pt-BR"};

const struct field_row check_rows[] = {
	{"name", &as_name,
	 "Identifies the check in events and reports. Defaults to its type, followed by its field "
	 "or a number if several checks have that type.",
	 MEMBER(struct check, name), .max = NAME_BYTES_MAX},
	{"type", &as_type, "The check type. Each type has additional keys.",
	 MEMBER(struct check, type), .required = true},
	{"severity", &as_integer, "Severity of a failure.", MEMBER(struct check, severity),
	 RANGE(SEVERITY_MIN, SEVERITY_MAX), .fallback = "4"},
	{"hard", &as_bool, "A draft never passes while a hard check fails.",
	 MEMBER(struct check, hard), .fallback = "true"},
	{"overridable", &as_bool,
	 "A reviewer may release a draft that fails the check. Only a hard check can forbid that.",
	 MEMBER(struct check, overridable), .fallback = "true"},
	{"field", &as_text,
	 "The draft field to check, or a path in a typed output, such as `bullets[]`. By default, "
	 "the whole draft is checked.",
	 MEMBER(struct check, field), CHARACTERS(PATH_CHARACTERS_MAX)},
	{"languages", &as_language, "Applies the check only to jobs in these languages.",
	 LIST(struct check, language, n_language), .min_items = 1},
	{"except_languages", &as_language, "Applies the check only to jobs in other languages.",
	 LIST(struct check, except_language, n_except_language), .min_items = 1},
	{"narrow", &as_flag,
	 "Whether `grounding`, `no_placeholders` or `citations` fails only what the job's data "
	 "contradicts or what is unmistakable, like the default checks outside emails.",
	 MEMBER(struct check, is_narrow), .fallback = "false"},
	{"default", &as_flag, MEMBER(struct check, is_default), .form = FIELD_STORED},
	{0},
};

static struct str text_of(const struct node *spec, const char *key)
{
	const struct node *member = node_get(spec, str_c(key));

	return member ? member->text : str_c(nullptr);
}

/* Returns a name such as "words", "words-subject" or "words-2" that no other check of the list has.
 * Those of a job begin with "job-", so that they differ from the profile's. */
static struct str default_name(struct field_reader *r, const struct node *spec,
			       const struct check *check)
{
	const struct node *first = spec->parent ? spec->parent->child : spec;
	const char *stem =
		arena_printf(r->a, "%s%s", r->is_message ? "job-" : "", check->type->name).p;
	int n_of_type = 0, n_of_field = 0, position = 0;

	for (const struct node *other = first; other; other = other->next) {
		if (text_of(other, "name").n || !str_is(text_of(other, "type"), check->type->name))
			continue;
		n_of_type++;
		n_of_field += str_eq(text_of(other, "field"), check->field);
		position += other->index <= spec->index;
	}
	struct str name = n_of_type > 1 && check->field.p
				  ? arena_printf(r->a, "%s-%s", stem, check->field.p)
				  : str_c(stem);
	bool is_usable = n_of_field == 1 && name.n <= NAME_BYTES_MAX &&
			 str_only(name, "abcdefghijklmnopqrstuvwxyz0123456789_-");

	for (const struct node *other = first; other; other = other->next)
		is_usable = is_usable && !str_eq(text_of(other, "name"), name);
	return is_usable ? name : arena_printf(r->a, "%s-%d", stem, position);
}

static bool read_check(struct field_reader *r, const struct field_row *row, const struct node *spec,
		       void *member)
{
	struct check *check = member;

	*check = (struct check){.is_from_job = r->is_message};
	field_read_known(r, check_rows, spec, check);
	const struct check_type *type = check->type;
	if (!type)
		return false;
	if (check->n_language > 0 && check->n_except_language > 0)
		field_reject(r, spec, "except_languages", "set this key or languages, not both");
	if (!check->hard && !check->overridable)
		field_reject(r, spec, "overridable",
			     "only a hard check can forbid overrides; remove this key or `hard`");
	if (check->is_narrow && !type->can_be_narrow)
		field_reject(r, spec, "narrow",
			     "a check of this type cannot be narrow; remove this key");
	if (!check->name.p)
		check->name = default_name(r, spec, check);
	for (const struct node *key = spec->child; key; key = key->next)
		for (const struct node *item = key->child; item; item = item->next)
			check->n_value++;

	void *args = arena_alloc(r->a, type->args_bytes);
	check->args = args;
	if (type->defaults)
		memcpy(args, type->defaults, type->args_bytes);
	field_reject_unknown(r, check_rows, type->arg, spec);
	if (field_read_known(r, type->arg, spec, args) && type->prepare)
		type->prepare(r, spec, args);
	return true;
}

static struct node *write_check(struct arena *a, const struct field_row *row, const void *member)
{
	const struct check *check = member;
	struct node *map = field_write_map(a, row, check);

	return field_write(a, check->type->arg, check->args, map) ? map : nullptr;
}

const struct field_type as_check = {"check", NODE_MAP, read_check, write_check, nullptr};

enum status check_read(struct arena *a, const struct json *spec, struct check *out, struct err *err)
{
	static const struct field_row row = {"check", &as_check, .rows = check_rows};
	struct arena *scratch = arena_new();
	struct diagnostics errors = {0};
	struct field_reader r = {.a = a, .errors = &errors};

	const bool is_valid = field_read_value(&r, &row, node_of_json(scratch, spec), out);
	arena_free(scratch);
	return is_valid ? ST_OK : err_set(err, ST_INVALID, "%s", errors.first.text);
}

enum status check_read_list(struct arena *a, const struct json *array, const struct check **out,
			    int *n, struct err *err)
{
	struct check *check = arena_array(a, struct check, json_size(array));

	*out = check;
	for (*n = 0; *n < (int)json_size(array); ++*n) {
		if (check_read(a, json_item(array, (size_t)*n), &check[*n], err) != ST_OK) {
			err_at(err, "/%d: ", *n);
			return ST_INVALID;
		}
		if (str_row(check[*n].name, check, *n))
			return err_set(err, ST_INVALID, "/%d/name: duplicate check name", *n);
	}
	return ST_OK;
}

/* ---- arguments shared by several types ---- */
