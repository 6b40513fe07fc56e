#include "check/check.h"
#include "base/regex.h"
#include "parts.h"

#include "base/suggest.h"
#include "base/text.h"

enum { SEVERITY_MIN = 1, SEVERITY_MAX = 5, NAME_BYTES_MAX = 40 };
enum { FOLD_WORK = 24 /* a byte */ };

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
	}
	for (size_t i = 0; (type = check_type_at(i)); i++)
		suggest_offer(&meant, str_c(type->name));
	if (meant.best.p)
		field_refuse(r, node, NULL, "unknown; did you mean %s", meant.best.p);
	return false;
}

static struct node *write_type(struct arena *a, const struct field_row *row, const void *member)
{
	return node_new(a, NODE_STRING, str_c((*(const struct check_type *const *)member)->name));
}

static const struct field_type as_type = {"a type from `draftmill help --checks`", FIELD_TEXT_KINDS,
					  read_type, write_type};

const struct field_row check_rows[] = {
	{"name", &as_name, "Events and reports call the check by this name.",
	 MEMBER(struct check, name), .max = NAME_BYTES_MAX, .required = true},
	{"type", &as_type, "What is checked. Each type has further keys.",
	 MEMBER(struct check, type), .required = true},
	{"severity", &as_integer, "How bad it is when the check is red.",
	 MEMBER(struct check, severity), RANGE(SEVERITY_MIN, SEVERITY_MAX), .fallback = "4"},
	{"hard", &as_bool, "A draft never passes while a hard check is red.",
	 MEMBER(struct check, hard), .fallback = "true"},
	{"field", &as_text,
	 "The field of the draft to check. Without it, the whole draft is checked.",
	 MEMBER(struct check, field)},
	{0},
};

static bool read_check(struct field_reader *r, const struct field_row *row, const struct node *spec,
		       void *member)
{
	struct check *check = member;

	*check = (struct check){0};
	field_read_known(r, check_rows, spec, check);
	const struct check_type *type = check->type;
	if (!type)
		return false;

	void *args = arena_alloc(r->a, type->args_bytes);
	check->args = args;
	if (type->defaults)
		memcpy(args, type->defaults, type->args_bytes);
	field_refuse_unknown(r, check_rows, type->arg, spec);
	if (field_read_known(r, type->arg, spec, args) && type->settle)
		type->settle(r, spec, args);
	return true;
}

static struct node *write_check(struct arena *a, const struct field_row *row, const void *member)
{
	const struct check *check = member;
	struct node *map = field_write_map(a, row, check);

	return field_write(a, check->type->arg, check->args, map) ? map : NULL;
}

const struct field_type as_check = {"a check", NODE_MAP, read_check, write_check};

enum status check_read(struct arena *a, const struct json *spec, struct check *out, struct err *err)
{
	static const struct field_row row = {"check", &as_check, .rows = check_rows};
	struct arena *scratch = arena_new();
	struct faults faults = {0};
	struct field_reader r = {.a = a, .faults = &faults};

	const bool is_valid = field_read_value(&r, &row, node_of_json(scratch, spec), out);
	arena_free(scratch);
	return is_valid ? ST_OK : err_set(err, ST_INVALID, "%s", faults.first.text);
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

/* ---- running ---- */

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
