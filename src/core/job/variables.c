/*
 * core/job/variables.c - turns the variables of a message into typed and formatted values.
 *
 * The first pass collects each value with its declaration, and rejects missing values and wrong
 * shapes. For a new job, the second pass parses and formats the values, and then computes those
 * with a formula. For a stored job it takes that result from the job's row, because ICU's data and
 * the time zone rules change over time.
 */
#include "bind.h"

#include "base/text/suggest.h"
#include "base/text/text.h"
#include "core/job/content.h"
#include "core/job/recipes.h"

#include <ctype.h>

#define AS_JSON_TEXT "; to take the whole list as JSON text, declare it as {type: string}"
#define OR_JOIN ", or join the items into a source; " SEE_CONVERSATIONS

struct collector {
	struct arena *a;
	struct job *job;
	struct buf values; /* of struct job_variable */
	struct buf nulls;  /* of struct variable; becomes job->null */
	int n_value;
	struct str missing; /* the first required variable without a value */
	struct err *err;
};

enum dead_reason variables_missing(const struct job *job, struct str name, const char *who,
				   struct err *err)
{
	const struct variable *null = str_row(name, job->null, job->n_null);
	struct suggest near = {.wanted = name};
	struct err hint = {0};

	for (int i = 0; i < job->n_ignored; i++)
		suggest_offer(&near, job->ignored[i]);
	for (int i = 0; i < job->n_variable; i++)
		if (!job->variable[i].declaration)
			suggest_offer(&near, job->variable[i].typed.name);
	if (null)
		(void)err_set(&hint, ST_INVALID, "; \"%.*s\" is treated as a missing value",
			      STR_ARG(null->value));
	else if (near.best.p && near.distance < name.n)
		(void)err_set(&hint, ST_INVALID,
			      "; if you meant \"%.*s\", rename it, or for an export set the "
			      "variable's `from`",
			      STR_ARG(near.best));
	(void)err_set(err, ST_INVALID, "has no value, but %s requires it%s", who, hint.text);
	err_in(err, "variables.%.*s", STR_ARG(name));
	err_set_code(err, "no_value");
	return DEAD_missing_field;
}

/* ---- labels ---- */

/* Returns the name of a declaration without its suffix for the minor unit, if it has one. */
static struct str stem_of(const struct declaration *declaration)
{
	static const char *const suffixes[] = {
		"inminorunits", "minorunits", "minorunit", "inminor", "minor",	  "incents",
		"cents",	"incent",     "cent",	   "inpence", "pence",	  "pennies",
		"centimes",	"centavos",   "paise",	   "rappen",  "subunits", nullptr};
	const struct str name = declaration->name;
	const bool is_plain_list = declaration->n_member && !declaration->member[0].name.n;

	if (!(is_plain_list ? declaration->member : declaration)->value.is_minor_units)
		return name;
	for (size_t at = 1; at < name.n; at++) {
		char rest[sizeof("inminorunits")];
		size_t n = 0;

		if (!strchr("_- ", name.p[at]) &&
		    (!isupper((unsigned char)name.p[at]) || isupper((unsigned char)name.p[at - 1])))
			continue;
		for (size_t i = at; i < name.n && n < sizeof(rest); i++)
			if (!strchr("_- ", name.p[i]))
				rest[n++] = (char)tolower((unsigned char)name.p[i]);
		if (str_among((struct str){rest, n}, suffixes) >= 0)
			return str_sub(name, 0, at);
	}
	return name;
}

/* Labels the values that one of @n sibling declarations has added, which begin at value @first.
 * The declared name begins at byte @at of their names. */
static void add_labels(struct collector *c, const struct declaration *sibling, int n,
		       const struct declaration *own, int first, size_t at)
{
	const struct str stem = stem_of(own);
	struct job_variable *value = (void *)c->values.p;

	if (stem.n == own->name.n || c->values.full)
		return;
	for (int i = 0; i < n; i++)
		if (&sibling[i] != own && (variable_is_under(sibling[i].name, stem) ||
					   variable_is_under(stem_of(&sibling[i]), stem)))
			return;
	for (int i = first; i < c->n_value; i++) {
		struct variable *v = &value[i].typed;

		v->label = arena_printf(c->a, "%.*s%s", (int)(at + stem.n), v->name.p,
					v->name.p + at + own->name.n);
	}
}

/* ---- the first pass: collecting ---- */

/* Whether @text is a value. A null marker such as NULL is recorded for later messages. */
static bool has_value(struct collector *c, struct str name, struct str text)
{
	if (!job_is_null(c->job, name, text))
		return true;
	if (text.n && text_trim(text).n)
		buf_put(&c->nulls, &(struct variable){.name = name, .value = text},
			sizeof(struct variable));
	return false;
}

/* Returns the text that the message's `shown_dates` give to a string, or else its own. An entry
 * repeats the date, so that it does not outlive a correction of the variable. */
static struct str shown_text(const struct job *job, struct str name, const struct job_variable *v)
{
	if (!v->original.p || (v->declaration && v->declaration->value.type != VARIABLE_STRING))
		return v->original;
	for (int i = 0; i < job->shown_dates.n; i++) {
		struct str text = job->shown_dates.text[i], named, date;

		if (str_part(&text, "=", &named) && str_part(&text, "=", &date) && text.n &&
		    str_eq(date, v->original) && variable_is_named(name, named))
			return text;
	}
	return v->original;
}

static void add_value(struct collector *c, struct str name, struct job_variable variable)
{
	variable.typed =
		(struct variable){.name = name, .value = shown_text(c->job, name, &variable)};
	buf_put(&c->values, &variable, sizeof(variable));
	c->n_value++;
}

static void add_undeclared(void *owner, struct str name, struct str text)
{
	if (has_value(owner, name, text))
		add_value(owner, name, (struct job_variable){.original = text, .item = -1});
}

static void note_missing(struct collector *c, struct str name,
			 const struct declaration *declaration)
{
	if (c->job->is_test_case && declaration_is_private(declaration))
		return;
	if (!declaration->value.is_optional && !c->missing.p)
		c->missing = name;
}

static bool is_scalar(const struct json *value)
{
	return json_kind(value) != JSON_ARRAY && json_kind(value) != JSON_OBJECT;
}

static enum dead_reason add_scalar(struct collector *c, struct str name, const struct json *value,
				   const struct declaration *declaration, int item)
{
	struct job_variable variable = {
		.original = content_text(c->a, value),
		.is_json_number = json_kind(value) == JSON_INT || json_kind(value) == JSON_DOUBLE,
		.declaration = declaration,
		.item = item,
	};
	const bool is_text_item = item >= 0 && declaration->value.type == VARIABLE_STRING;

	if (!is_scalar(value))
		return ERR_IN_VARIABLE(c->err, DEAD_wrong_type, name,
				       "is %s; expected a single value of type %s%s",
				       json_kind(value) == JSON_ARRAY ? "a list" : "a map",
				       variable_type_names[declaration->value.type],
				       is_text_item ? AS_JSON_TEXT : "");
	if (!has_value(c, name, variable.original))
		variable.original = declaration->value.default_value;
	if (variable.original.p && declaration->value.formula.p)
		return ERR_IN_VARIABLE(c->err, DEAD_unknown_field, name,
				       "is computed by the profile, so a job cannot supply it; "
				       "remove it, or rename the profile's variable");
	if (variable.original.p || declaration->value.formula.p)
		add_value(c, name, variable);
	else
		note_missing(c, name, declaration);
	return DEAD_NONE;
}

static enum dead_reason add_item(struct collector *c, const struct declaration *list, int i,
				 const struct json *item)
{
	const struct str path = arena_printf(c->a, "%s[%d]", list->name.p, i);
	enum dead_reason reason = DEAD_NONE;

	if (!list->member[0].name.n)
		return add_scalar(c, path, item, list->member, i);
	if (json_kind(item) != JSON_OBJECT)
		return ERR_IN_VARIABLE(c->err, DEAD_wrong_type, path,
				       "is not a map; expected {\"%s\": ...}",
				       list->member[0].name.p);
	for (int k = 0; k < list->n_member && reason == DEAD_NONE; k++) {
		const struct declaration *member = &list->member[k];
		const int first = c->n_value;

		reason = add_scalar(c, content_path(c->a, path, member->name),
				    json_get(item, member->name.p), member, i);
		add_labels(c, list->member, list->n_member, member, first, path.n + strlen("."));
	}
	return reason;
}

/* Stops one beyond the limit, which add_all() then reports. */
static void add_addresses(struct collector *c, const struct declaration *list, struct str cell)
{
	struct job_variable variable = {.declaration = list->member};

	for (struct str address;
	     variable.item <= JOB_VARIABLES_MAX && value_next_address(&cell, &address);
	     variable.item++) {
		variable.original = arena_str(c->a, address);
		add_value(c, arena_printf(c->a, "%s[%d]", list->name.p, variable.item), variable);
	}
	if (variable.item == 0)
		note_missing(c, list->name, list);
}

static enum dead_reason add_list(struct collector *c, const struct declaration *list,
				 const struct json *value)
{
	enum dead_reason reason = DEAD_NONE;

	if (is_address_list(list) && json_kind(value) == JSON_STRING &&
	    !job_is_null(c->job, list->name, json_str(value))) {
		add_addresses(c, list, json_str(value));
		return DEAD_NONE;
	}
	if (json_kind(value) != JSON_ARRAY &&
	    (!is_scalar(value) || has_value(c, list->name, content_text(c->a, value))))
		return ERR_IN_VARIABLE(c->err, DEAD_wrong_type, list->name,
				       "is not a list; expected a JSON array, such as %s",
				       list->member[0].name.n ? "[{...}, {...}]"
							      : "[\"a\", \"b\"]");
	if (json_size(value) > JOB_VARIABLES_MAX)
		return ERR_IN_VARIABLE(c->err, DEAD_out_of_range, list->name,
				       "has %zu items; the maximum is %d, so shorten it" OR_JOIN,
				       json_size(value), JOB_VARIABLES_MAX);
	if (json_size(value) == 0)
		note_missing(c, list->name, list);
	for (size_t i = 0; i < json_size(value) && reason == DEAD_NONE; i++)
		reason = add_item(c, list, (int)i, json_item(value, i));
	return reason;
}

static enum dead_reason add_all(struct collector *c, const struct profile *profile,
				const struct json *variables)
{
	enum dead_reason reason = DEAD_NONE;

	if (!profile->n_variable && !content_leaves(c->a, variables, add_undeclared, c))
		return ERR_IN(c->err, DEAD_out_of_range, "variables",
			      "a value is nested more than %d levels deep, or its path "
			      "is over %d bytes; flatten it",
			      CONTENT_DEPTH_MAX, CONTENT_PATH_BYTES_MAX);
	for (int i = 0; i < profile->n_variable && reason == DEAD_NONE; i++) {
		const struct declaration *declaration = &profile->variable[i];
		const struct json *value = json_get(variables, declaration->name.p);
		const int first = c->n_value;

		reason = declaration->n_member
				 ? add_list(c, declaration, value)
				 : add_scalar(c, declaration->name, value, declaration, -1);
		add_labels(c, profile->variable, profile->n_variable, declaration, first, 0);
	}
	if (reason == DEAD_NONE && c->n_value > JOB_VARIABLES_MAX)
		return ERR_IN(c->err, DEAD_out_of_range, "variables",
			      "%d have a value; the maximum is %d, so %s" OR_JOIN, c->n_value,
			      JOB_VARIABLES_MAX,
			      profile->n_variable
				      ? "shorten the lists"
				      : "declare the ones that you need in the profile");
	return reason;
}

/* Moves the array that was built in @items to @a. */
static void *take_array(struct arena *a, struct buf *items)
{
	void *array = memcpy(arena_alloc(a, items->n), buf_view(items).p, items->n);

	buf_release(items);
	return array;
}

/* Sets job->variable, with each value as it is in the message. */
static enum dead_reason collect(struct arena *a, struct job *job, const struct profile *profile,
				struct err *err)
{
	struct collector c = {a, job, BUF(MESSAGE_BYTES_MAX), BUF(MESSAGE_BYTES_MAX), .err = err};
	struct json *variables = nullptr;

	if (job->originals.p && json_read_exact(job->originals, &variables, err) != JSON_OK)
		return DEAD_not_json;
	buf_put(&c.nulls, job->null, (size_t)job->n_null * sizeof(*job->null));
	const enum dead_reason reason = add_all(&c, profile, variables);

	json_free(variables);
	job->spec.has_declarations = profile->n_variable > 0;
	job->n_variable = (int)(c.values.n / sizeof(*job->variable));
	job->variable = take_array(a, &c.values);
	job->n_null = (int)(c.nulls.n / sizeof(*job->null));
	job->null = take_array(a, &c.nulls);
	if (reason == DEAD_NONE && c.missing.p)
		return variables_missing(job, c.missing, "the profile", err);
	return reason;
}

/* ---- the second pass for a new job: parsing ---- */

/* Sets *out to the value that a currency_from or zone_from names. In a list, a member of the same
 * item comes before a variable of the job. */
static enum dead_reason find_reference(struct arena *a, const struct job *job,
				       const struct job_variable *user, struct str name,
				       struct str *out, struct err *err)
{
	const struct str own = user->typed.name;
	const struct job_variable *found = nullptr;

	if (!name.p)
		return DEAD_NONE;
	if (user->item >= 0) {
		const struct str item = str_sub(own, 0, (size_t)str_find(own, STR_OF("]"), 0) + 1);

		found = str_row(content_path(a, item, name), job->variable, job->n_variable);
	}
	if (!found)
		found = str_row(name, job->variable, job->n_variable);
	if (!found)
		return variables_missing(job, name, own.p, err);
	*out = found->original;
	return DEAD_NONE;
}

/* Whether the mark in "€1.789" or "$1,789" may as well precede decimals. */
static bool is_mark_ambiguous(struct arena *a, const struct job *job, struct str variable,
			      enum value_doubt doubt)
{
	const bool is_comma = doubt == VALUE_LONE_COMMA;

	if (job->is_test_case ||
	    (!is_comma && doubt != VALUE_LONE_POINT)) /* a test has no output */
		return false;
	for (int i = 0; i < job->decimal_marks.n; i++) {
		const struct str mark = job->decimal_marks.text[i];

		if (mark.n > 2 && variable_is_named(variable, str_sub(mark, 0, mark.n - 2)))
			return str_ends(mark, STR_OF("=,")) == is_comma;
	}
	return !is_comma && !str_has(locale_number(a, job->spec.locale, STR_OF("0.5")), ",");
}

enum day_order variables_date_order(struct texts orders, struct str variable)
{
	for (int i = 0; i < orders.n; i++) {
		struct str order = orders.text[i], name;

		if (str_part(&order, "=", &name) && variable_is_named(variable, name))
			return str_is(order, "dmy")   ? ORDER_DAY_FIRST
			       : str_is(order, "mdy") ? ORDER_MONTH_FIRST
						      : ORDER_UNKNOWN;
	}
	return ORDER_UNKNOWN;
}

static enum dead_reason parse_value(struct arena *a, const struct job *job,
				    struct job_variable *variable, struct err *err)
{
	const struct value_spec *spec = &variable->declaration->value;
	const struct str name = variable->typed.name, label = variable->typed.label;
	const struct str text = shown_text(job, name, variable);
	struct value_context context = {.locale = job->spec.locale,
					.is_json_number = variable->is_json_number,
					.today = job->today,
					.date_order = variables_date_order(job->date_orders, name)};
	enum dead_reason reason =
		find_reference(a, job, variable, spec->currency_from, &context.currency, err);

	if (reason == DEAD_NONE)
		reason = find_reference(a, job, variable, spec->zone_from, &context.zone, err);
	if (reason != DEAD_NONE)
		return reason;
	if (!value_read(a, spec, text, &context, &variable->typed, err)) {
		err_in(err, "variables.%s", name.p);
		return DEAD_out_of_range;
	}
	if (is_mark_ambiguous(a, job, name, variable->typed.doubt)) {
		(void)err_set(err, ST_INVALID, AMBIGUOUS_NUMBER);
		err_in(err, "variables.%s", name.p);
		err_set_code(err, "ambiguous_number");
		return DEAD_out_of_range;
	}
	variable->typed.name = name;
	variable->typed.label = label;
	return DEAD_NONE;
}

/* Leaves the variable without a value if it cannot be computed and the job can do without it. */
static enum dead_reason compute_value(struct arena *a, const struct job *job,
				      const struct profile *profile, struct job_variable *variable,
				      struct err *err)
{
	struct value_spec spec = variable->declaration->value;
	struct value_context context = {job->spec.locale, spec.currency, .is_json_number = true};
	const struct str name = variable->typed.name;
	bool has_passed;
	struct err why;

	if (find_reference(a, job, variable, spec.currency_from, &context.currency, &why) ==
		    DEAD_NONE &&
	    computed_evaluate(a, job, profile, &spec, context.currency, &variable->original,
			      &has_passed, &why)) {
		if (value_read(a, &spec, variable->original, &context, &variable->typed, &why)) {
			if (has_passed && variable->declaration->is_deadline)
				variable->typed.doubt = VALUE_PASSED_DEADLINE;
			return DEAD_NONE;
		}
		if (strcmp(why.code, "below_min") == 0) {
			err_in(&why, "variables.%s", name.p);
			(void)err_copy(err, ST_INVALID, &why);
			return DEAD_out_of_range;
		}
		(void)err_set(&why, ST_INVALID, "the result is out of range");
	}
	*variable = (struct job_variable){.typed.name = name, .declaration = variable->declaration};
	if (spec.is_optional || (job->is_test_case && spec.is_private))
		return DEAD_NONE;
	return ERR_IN_VARIABLE(err, DEAD_out_of_range, name, "cannot be computed as %s: %s",
			       spec.formula.p, why.text);
}

static void drop_uncomputed(struct job *job)
{
	int n = 0;

	for (int i = 0; i < job->n_variable; i++)
		if (job->variable[i].original.p)
			job->variable[n++] = job->variable[i];
	job->n_variable = n;
}

enum dead_reason variables_parse(struct arena *a, struct job *job, const struct profile *profile,
				 struct err *err)
{
	enum dead_reason reason = collect(a, job, profile, err);

	for (int i = 0; profile->n_variable && i < job->n_variable && reason == DEAD_NONE; i++)
		if (!variable_formula(&job->variable[i]).p)
			reason = parse_value(a, job, &job->variable[i], err);
	for (int i = 0; i < job->n_variable && reason == DEAD_NONE; i++)
		if (variable_formula(&job->variable[i]).p)
			reason = compute_value(a, job, profile, &job->variable[i], err);
	drop_uncomputed(job);
	return reason;
}

/* ---- the second pass for a stored job ---- */

/* The payload lacks a region that came from the profile, so the locale is stored under this key,
 * which no variable has. Jobs from before 0.4.0 thus keep the locale of their values. */
#define LOCALE_KEY ""

/* A language's name shows the tag only as it was given. */
static bool has_region_of_profile(const struct job_spec *spec)
{
	return spec->locale.n > spec->language_code.n &&
	       str_find(spec->language_name, spec->locale, 0) < 0;
}

struct str variables_formatted_json(struct arena *a, const struct job *job)
{
	struct buf text = BUF(4 * MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	if (has_region_of_profile(&job->spec)) {
		json_open(&o, nullptr, '{');
		json_put_strs(&o, LOCALE_KEY, &job->spec.locale, 1);
	}
	for (int i = 0; i < job->n_variable; i++) {
		const struct variable *v = &job->variable[i].typed;
		const struct str parts[] = {v->value, v->exact, v->zone.p ? v->zone : v->currency};

		if (!v->exact.p && str_eq(v->value, job->variable[i].original))
			continue;
		if (!text.n)
			json_open(&o, nullptr, '{');
		json_put_strs(&o, v->name.p, parts,
			      1 + (v->exact.p != nullptr) + (parts[STORED_UNIT].p != nullptr));
	}
	if (!text.n)
		return str_c(nullptr);
	json_close(&o, '}');
	return arena_take(a, &text);
}

struct str variables_contacts(struct arena *a, const struct job *job)
{
	struct buf others = BUF(4 * MESSAGE_BYTES_MAX);
	struct str name = STR(""), email = STR("");

	for (int i = 0; i < job->n_variable; i++) {
		const struct declaration *declared = job->variable[i].declaration;
		const struct str value = job->variable[i].typed.value;

		if (!declared || !value.n ||
		    (declared->value.type != VARIABLE_NAME &&
		     declared->value.type != VARIABLE_EMAIL))
			continue;
		struct str *first = declared->value.type == VARIABLE_NAME ? &name : &email;

		if (first->n)
			buf_printf(&others, "\n%.*s", STR_ARG(value));
		else
			*first = value;
	}
	if (!name.n && !email.n)
		return str_c(nullptr);
	return arena_printf(a, "%.*s\n%.*s%s", STR_ARG(name), STR_ARG(email),
			    arena_take(a, &others).p);
}

/* Returns a short string or a whole number of several digits, and nothing for any other value. */
static struct str identifier_of(const struct variable *v)
{
	enum { STRING_BYTES_MAX = 64, DIGITS_MIN = 3 };

	if (v->type == VARIABLE_STRING && v->value.n <= STRING_BYTES_MAX)
		return str_sub(v->value, str_starts(v->value, "#"), v->value.n);
	if (v->type == VARIABLE_NUMBER && v->exact.n >= DIGITS_MIN && !str_has(v->exact, "."))
		return v->exact;
	return str_c(nullptr);
}

struct str variables_search_lines(struct arena *a, const struct job *job)
{
	const struct str contacts = variables_contacts(a, job);
	struct buf lines = BUF(4 * MESSAGE_BYTES_MAX);

	for (int i = 0; i < job->n_variable; i++) {
		const struct str value = identifier_of(&job->variable[i].typed);

		if (!value.n || variable_is_implied(&job->variable[i]))
			continue;
		if (!lines.n)
			buf_str(&lines, contacts.p ? contacts : STR_OF("\n"));
		buf_putc(&lines, '\n');
		buf_str(&lines, value);
	}
	return lines.n ? arena_take(a, &lines) : contacts;
}

struct str variables_stored_part(struct arena *a, const struct json *parts, size_t i)
{
	return json_kind(parts) == JSON_ARRAY && i < json_size(parts)
		       ? content_text(a, json_item(parts, i))
		       : str_c(nullptr);
}

static bool restore_value(struct arena *a, struct job_variable *variable, const struct json *parts)
{
	struct variable *v = &variable->typed;

	v->type = variable->declaration->value.type;
	if (parts)
		v->value = variables_stored_part(a, parts, STORED_VALUE);
	v->exact = variables_stored_part(a, parts, STORED_EXACT);
	if (variable_formula(variable).p)
		variable->original = v->exact;
	if (!variable->original.p)
		return variable->declaration->value.is_optional;
	if (v->type == VARIABLE_MONEY)
		v->currency = variables_stored_part(a, parts, STORED_UNIT);
	else
		v->zone = variables_stored_part(a, parts, STORED_UNIT);
	return v->value.p &&
	       (v->exact.p || v->type < VARIABLE_NUMBER || v->type > VARIABLE_DATETIME);
}

enum dead_reason variables_restore(struct arena *a, struct job *job, const struct profile *profile,
				   struct str formatted, struct err *err)
{
	enum dead_reason reason = collect(a, job, profile, err);
	struct json *stored = nullptr;

	if (reason == DEAD_NONE && formatted.p && json_read(formatted, &stored, err) != JSON_OK)
		return DEAD_not_json;
	if (json_get(stored, LOCALE_KEY))
		job->spec.locale =
			variables_stored_part(a, json_get(stored, LOCALE_KEY), STORED_VALUE);
	for (int i = 0; profile->n_variable && i < job->n_variable && reason == DEAD_NONE; i++) {
		const char *name = job->variable[i].typed.name.p;

		if (!restore_value(a, &job->variable[i], json_get(stored, name)))
			reason = ERR_SET(err, DEAD_missing_field,
					 "variables.%s: its formatted value is not stored", name);
	}
	json_free(stored);
	drop_uncomputed(job);
	return reason;
}

bool variables_recheck(const struct job *job, struct err *err)
{
	struct arena *scratch = arena_new();
	enum dead_reason reason = DEAD_NONE;

	for (int i = 0; i < job->n_variable && reason == DEAD_NONE; i++) {
		struct job_variable copy = job->variable[i];

		if (copy.typed.type == VARIABLE_NAME || is_address(&copy.typed))
			reason = parse_value(scratch, job, &copy, err);
	}
	arena_free(scratch);
	return reason == DEAD_NONE;
}
