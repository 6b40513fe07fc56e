#include "check/check.h"
#include "base/regex.h"
#include "parts.h"

#include "base/suggest.h"
#include "base/text.h"

enum { SEVERITY_MIN = 1, SEVERITY_MAX = 5, SEVERITY_DEFAULT = 4, NAME_BYTES_MAX = 40 };
enum { LIST_BYTES_MAX = 400, FOLD_WORK = 24 /* a byte */ };

/* The families of types: check_FAMILY.c has their table check_FAMILY_types, which ends with a row without a name. Those with IFEval's names
 * come last. */
#define FAMILIES(X)                                                                                \
	X(length)   /* graphemes, words */                                                         \
	X(terms)    /* must_include, forbidden */                                                  \
	X(regex)    /* regex */                                                                    \
	X(json)	    /* json, json_schema, IFEval's */                                              \
	X(register) /* register */                                                                 \
	X(glyphs)   /* glyphs */                                                                   \
	X(markdown) /* markdown */                                                                 \
	X(url)	    /* urls */                                                                     \
	X(leftover) /* leftover */                                                                 \
	X(facts)    /* grounded, dates */                                                          \
	X(plain)    /* plain */                                                                    \
	X(keywords) /* words that are in it, or not */                                             \
	X(count)    /* what is counted and compared */                                             \
	X(form)	    /* how it is built */                                                          \
	X(ends)	    /* what it begins and ends with */                                             \
	X(language) /* what language it looks like */

#define X(family) extern const struct check_type check_##family##_types[];
FAMILIES(X)
#undef X

static const struct check_type *const families[] = {
#define X(family) check_##family##_types,
	FAMILIES(X)
#undef X
};

static const char *const common_keys[] = {"name", "type", "severity", "hard", "field", NULL};

const struct check_type *check_type_at(size_t i)
{
	for (size_t f = 0; f < sizeof(families) / sizeof(families[0]); f++) {
		for (const struct check_type *t = families[f]; t->name; t++) {
			if (i-- == 0)
				return t;
		}
	}
	return NULL;
}

static const struct check_type *type_named(struct str name)
{
	const struct check_type *t;

	for (size_t i = 0; (t = check_type_at(i)); i++) {
		if (str_is(name, t->name))
			return t;
	}
	return NULL;
}

static void list(struct buf *out, const char *name)
{
	buf_puts(out, out->n ? ", " : "");
	buf_puts(out, name);
}

static enum status unknown_type(struct str name, struct err *err)
{
	struct suggest meant = {.wanted = name};
	const struct check_type *t;

	for (size_t i = 0; (t = check_type_at(i)); i++)
		suggest_offer(&meant, str_c(t->name));
	return err_set(
		err, ST_INVALID, "unknown type \"%.*s\"%s%.*s%s; config/README.md lists the types",
		STR_ARG(str_cut(name, NAME_BYTES_MAX)), meant.best.p ? "; did you mean \"" : "",
		STR_ARG(meant.best), meant.best.p ? "\"?" : "");
}

static enum status unknown_key(const struct check_type *type, struct str key, struct err *err)
{
	struct buf all = BUF(LIST_BYTES_MAX);

	for (const char *const *k = common_keys; *k; k++)
		list(&all, *k);
	for (const struct check_arg *arg = type->arg; arg && arg->key; arg++)
		list(&all, arg->key);
	enum status status =
		err_set(err, ST_INVALID, "unknown key \"%.*s\"; the keys of type %s are: %s",
			STR_ARG(str_cut(key, NAME_BYTES_MAX)), type->name, all.p);
	buf_release(&all);
	return status;
}

static bool knows_key(const struct check_type *type, struct str key)
{
	const struct check_arg *arg = type->arg;

	while (arg && arg->key && !str_is(key, arg->key))
		arg++;
	return (arg && arg->key) || str_among(key, common_keys) >= 0;
}

static enum status read_args(struct arena *a, const struct json *spec,
			     const struct check_type *type, const void **out, struct err *err)
{
	char *args = arena_alloc(a, type->args_bytes);

	*out = args;
	if (type->defaults)
		memcpy(args, type->defaults, type->args_bytes);
	for (const struct check_arg *arg = type->arg; arg && arg->key; arg++) {
		const struct json *value = json_get(spec, arg->key);
		if (!value && arg->missing)
			return err_set(err, ST_INVALID, "needs \"%s\", %s", arg->key, arg->missing);
		if ((value || arg->must) &&
		    arg->read(a, arg, value, args + arg->field, err) != ST_OK)
			return ST_INVALID;
	}
	return type->settle ? type->settle(a, spec, args, err) : ST_OK;
}

static bool is_name(struct str s)
{
	return s.n > 0 && s.n <= NAME_BYTES_MAX &&
	       str_only(s, "abcdefghijklmnopqrstuvwxyz0123456789_-");
}

/* All but the name: whatever is wrong here can be told with it. */
static enum status read_named(struct arena *a, const struct json *spec, struct check *out,
			      struct err *err)
{
	struct str type, key;
	const struct json *value;

	if (!json_get_str(spec, "type", &type))
		return err_set(err, ST_INVALID, "key \"type\": must be a string, the type's name");
	out->type = type_named(type);
	if (!out->type)
		return unknown_type(type, err);
	for (size_t i = 0; json_member(spec, i, &key, &value); i++) {
		if (!knows_key(out->type, key))
			return unknown_key(out->type, key, err);
	}
	if (json_get(spec, "severity") &&
	    !json_get_int(spec, "severity", SEVERITY_MIN, SEVERITY_MAX, &out->severity))
		return err_set(err, ST_INVALID, "key \"severity\": must be an integer, %d to %d",
			       SEVERITY_MIN, SEVERITY_MAX);
	if (json_get(spec, "hard") && !json_get_bool(spec, "hard", &out->hard))
		return err_set(err, ST_INVALID, "key \"hard\": must be true or false");
	if (json_get(spec, "field")) {
		if (!json_get_str(spec, "field", &out->field))
			return err_set(err, ST_INVALID, "key \"field\": must be a field's name");
		out->field = arena_str(a, out->field);
	}
	return read_args(a, spec, out->type, &out->args, err);
}

enum status check_read(struct arena *a, const struct json *spec, struct check *out, struct err *err)
{
	struct str name;

	*out = (struct check){.severity = SEVERITY_DEFAULT, .hard = true};
	if (json_kind(spec) != JSON_OBJECT)
		return err_set(err, ST_INVALID, "a check must be an object, not %s",
			       json_kind_names[json_kind(spec)]);
	if (!json_get_str(spec, "name", &name) || !is_name(name))
		return err_set(err, ST_INVALID,
			       "a check needs a \"name\" of 1 to %d characters out of a-z 0-9 _ -",
			       NAME_BYTES_MAX);
	out->name = arena_str(a, name);
	enum status status = read_named(a, spec, out, err);
	if (status != ST_OK)
		err_at(err, "check \"%.*s\": ", STR_ARG(name));
	return status;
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
			return err_set(err, ST_INVALID, "/%d/name: stands there twice", *n);
	}
	return ST_OK;
}

/* IFEval's types have ids of two parts. Its evaluator fails a text of nothing but white space whatever is asked. */
static bool fails_anyway(const struct check_type *type, struct str text)
{
	return strchr(type->name, ':') && text_trim(text).n == 0;
}

void check_run(struct arena *a, const struct check *check, const struct brief *brief,
	       struct checked *checked, struct check_result *out)
{
	struct arena *scratch = arena_new();

	*out = (struct check_result){.check = check, .ok = true, .at = -1};
	if (fails_anyway(check->type, checked->text))
		check_fail(out, "the text is empty");
	else if (check_afford(checked, check->type->byte_work * (int64_t)checked->text.n, out))
		check->type->run(scratch, check->args, brief, checked, out);
	if (out->detail.n > CHECK_DETAIL_BYTES_MAX)
		out->detail = arena_printf(
			a, "%.*s...", STR_ARG(str_cut(out->detail, CHECK_DETAIL_BYTES_MAX - 3)));
	else
		out->detail = arena_str(a, out->detail);
	set_for_reader(out, arena_str(a, out->for_reader[0]).p, arena_str(a, out->for_reader[1]).p);
	if (out->n_place > 0) {
		const size_t bytes = (size_t)out->n_place * sizeof(*out->place);
		out->place = memcpy(arena_alloc(a, bytes), out->place, bytes);
	}
	arena_free(scratch);
}

void check_phrase(const struct check *check, const struct brief *brief, bool japanese,
		  struct buf *out)
{
	if (check->type->phrase)
		check->type->phrase(check->args, brief, japanese, out);
	else
		buf_puts(out, check->type->says[japanese]);
}

bool check_is_hard(const struct check_result *r)
{
	return r->check->hard && !r->unsure;
}

struct str check_sentence(struct arena *a, const struct check_result *r, const struct brief *brief,
			  struct str text, const struct span *place, int n_place, bool japanese)
{
	struct buf out = BUF(CHECK_DETAIL_BYTES_MAX * CHECK_PLACES_MAX);
	const char *fault = r->check->type->fault[japanese];

	if (r->for_reader[japanese].p)
		return r->for_reader[japanese];
	if (fault) {
		buf_puts(&out, fault);
		buf_puts(&out, n_place ? ": " : japanese ? "。" : ".");
		put_places(&out, text, place, n_place, japanese);
	} else {
		buf_puts(&out,
			 japanese ? "次の条件を満たしていません。" : "This rule is not met. ");
		check_phrase(r->check, brief, japanese, &out);
	}
	return arena_take(a, &out);
}

int check_places(const struct check_result *red, const struct brief *brief, struct str text,
		 struct span part, int64_t *work, struct span place[CHECK_PLACES_MAX])
{
	int n = 0;

	for (int i = 0; i < red->n_place; i++) {
		place[n] = span_overlap(red->place[i], part);
		n += place[n].n > 0;
	}
	if (red->n_place > 0)
		return n;

	/* The type tells one place a run, so it runs again on the rest. */
	struct arena *scratch = arena_new();
	text.n = (size_t)span_end(part);
	for (size_t from = (size_t)part.at; n < CHECK_PLACES_MAX && from < text.n;) {
		struct checked rest = {
			.scratch = scratch, .text = str_sub(text, from, text.n), .work = *work};
		struct check_result r;

		if (!check_afford(&rest, FOLD_WORK * (int64_t)rest.text.n, &r))
			break;
		check_run(scratch, red->check, brief, &rest, &r);
		*work = rest.work;
		if (r.ok || r.at < 0 || r.n == 0)
			break;
		place[n++] = (struct span){(int64_t)from + r.at, r.n};
		from += (size_t)(r.at + r.n);
	}
	arena_free(scratch);
	return n;
}

int64_t check_work_max(const struct checked *checked)
{
	return CHECK_WORK_MAX + checked->extra_work;
}

int64_t check_work_left(const struct checked *checked)
{
	return check_work_max(checked) - checked->work;
}

bool check_afford(struct checked *checked, int64_t work, struct check_result *out)
{
	if (work <= check_work_left(checked)) {
		checked->work += work;
		return true;
	}
	out->ok = false;
	out->detail = STR_OF("could not be decided: too many checks for so long a text");
	set_for_reader(out, "The text is too long to be checked.",
		       "文章が長すぎて確認できません。");
	return false;
}

void check_put(const struct check_result *r, bool with_detail, struct json_out *o)
{
	json_put_str(o, "name", r->check->name);
	json_put_str(o, "type", str_c(r->check->type->name));
	if (r->check->field.p)
		json_put_str(o, "field", r->check->field);
	json_put_bool(o, "hard", check_is_hard(r));
	json_put_int(o, "severity", r->check->severity);
	json_put_bool(o, "ok", r->ok);
	if (with_detail && r->detail.p)
		json_put_str(o, "detail", r->detail);
}

void check_library(struct buf *out)
{
	regex_library(out);
	buf_puts(out, ", ");
	markdown_library(out);
}
