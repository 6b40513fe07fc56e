/*
 * core/job/select.c - reduces the variables of a message to those that its profile declares.
 *
 * Nothing is validated here. A declared value of the wrong shape is kept for variables.c to reject.
 */
#include "bind.h"

#include "base/text/text.h"
#include "core/job/content.h"

#include <strings.h>

enum { IGNORED_MAX = 500 };

struct selection {
	struct arena *a;
	struct json_out out;
	bool has_changed, drops_computed;
	struct str data_subject; /* the name of that variable; may be absent */
	struct str ignored[IGNORED_MAX];
	int n_ignored;
};

/* The variables of a job, or the members of one item of a list. */
struct scope {
	struct str list; /* empty for the variables of the job */
	const struct declaration *declaration;
	int n;
	struct match {
		struct str name; /* as the message spells it */
		const struct json *value;
	} *match; /* one for each declaration */
};

static bool starts_ignoring_case(struct str s, struct str prefix)
{
	return s.n >= prefix.n && strncasecmp(s.p, prefix.p, prefix.n) == 0;
}

static void ignore(struct selection *s, const struct scope *scope, struct str name)
{
	s->has_changed = true;
	if (s->n_ignored == IGNORED_MAX)
		return;
	name = content_path(s->a, scope->list, str_cut(name, CONTENT_PATH_BYTES_MAX));
	if (!str_row(name, s->ignored, s->n_ignored))
		s->ignored[s->n_ignored++] = name;
}

/* Returns the position of the declaration called @name, or -1. */
static int find_declaration(const struct scope *scope, struct str name)
{
	for (int i = 0; i < scope->n; i++)
		if (scope->declaration[i].name.n == name.n &&
		    starts_ignoring_case(scope->declaration[i].name, name))
			return i;
	return -1;
}

/* Whether a declaration such as "address.city" lies inside the object @path. */
static bool declares_inside(const struct scope *scope, struct str path)
{
	for (int i = 0; i < scope->n; i++) {
		const struct str name = scope->declaration[i].name;

		if (starts_ignoring_case(name, path) && name.p[path.n] == '.')
			return true;
	}
	return false;
}

/* If several members match one declaration, an exact spelling wins, and otherwise the first. */
static void match_members(struct selection *s, const struct scope *scope, struct str path,
			  const struct json *object)
{
	const struct json *value;
	struct str key;

	for (size_t i = 0; json_member(object, i, &key, &value); i++) {
		const struct str name = path.n ? content_path(s->a, path, key) : key;
		const int at = find_declaration(scope, name);

		if (at < 0 && json_kind(value) == JSON_OBJECT && declares_inside(scope, name)) {
			s->has_changed = true;
			match_members(s, scope, name, value);
		} else if (at < 0 ||
			   (scope->match[at].value && !str_eq(name, scope->declaration[at].name))) {
			ignore(s, scope, name);
		} else {
			if (scope->match[at].value)
				ignore(s, scope, scope->match[at].name);
			scope->match[at] = (struct match){name, value};
		}
	}
}

static void put_unchanged(struct selection *s, const char *key, const struct json *value)
{
	json_put_raw(&s->out, key, STR_OF("")); /* only the comma and the key */
	json_print(value, s->out.buf);
}

static void put_object(struct selection *, const struct scope *, const struct json *object);

static void put_items(struct selection *s, const struct declaration *list, const struct json *array)
{
	json_open(&s->out, list->name.p, '[');
	for (size_t i = 0; i < json_size(array); i++) {
		const struct json *item = json_item(array, i);
		struct match match[LIST_MEMBERS_MAX] = {0};

		if (list->member[0].name.n && json_kind(item) == JSON_OBJECT)
			put_object(s,
				   &(struct scope){list->name, list->member, list->n_member, match},
				   item);
		else
			put_unchanged(s, nullptr, item);
	}
	json_close(&s->out, ']');
}

/* A CSV cell holds a list as JSON text. */
static void put_list(struct selection *s, const struct declaration *list, const struct json *value)
{
	struct json *parsed = nullptr;
	struct err unused;

	if (json_kind(value) == JSON_STRING &&
	    json_read_exact(json_str(value), &parsed, &unused) == JSON_OK &&
	    json_kind(parsed) == JSON_ARRAY) {
		s->has_changed = true;
		value = parsed;
	}
	if (json_kind(value) == JSON_ARRAY)
		put_items(s, list, value);
	else
		put_unchanged(s, list->name.p, value);
	json_free(parsed);
}

/* A data subject must be a single value, or an erasure would not find the job. */
static bool takes_json_text(const struct selection *s, const struct declaration *declaration)
{
	return declaration->value.type == VARIABLE_STRING && !declaration->is_implied &&
	       !str_eq(declaration->name, s->data_subject);
}

/* An object or an array becomes its JSON text, which is what a CSV cell would have. */
static void put_string(struct selection *s, const char *key, const struct json *value)
{
	if (json_kind(value) != JSON_OBJECT && json_kind(value) != JSON_ARRAY) {
		put_unchanged(s, key, value);
		return;
	}
	struct buf text = BUF(2 * MESSAGE_BYTES_MAX);

	json_print(value, &text);
	json_put_str(&s->out, key, buf_view(&text));
	buf_release(&text);
	s->has_changed = true;
}

static void put_object(struct selection *s, const struct scope *scope, const struct json *object)
{
	match_members(s, scope, STR_OF(""), object);
	json_open(&s->out, nullptr, '{');
	for (int i = 0; i < scope->n; i++) {
		const struct declaration *declaration = &scope->declaration[i];
		const struct match *match = &scope->match[i];

		if (!match->value)
			continue;
		if (s->drops_computed && declaration->value.formula.p) {
			ignore(s, scope, match->name);
			continue;
		}
		s->has_changed |= !str_eq(match->name, declaration->name);
		if (declaration->n_member)
			put_list(s, declaration, match->value);
		else if (takes_json_text(s, declaration))
			put_string(s, declaration->name.p, match->value);
		else
			put_unchanged(s, declaration->name.p, match->value);
	}
	json_close(&s->out, '}');
}

/* `erase` searches the whole job for an address, so the first one of a list can stand for all. */
static struct str first_address(struct arena *a, const struct json *value)
{
	struct json *parsed = nullptr;
	struct str address;
	struct err unused;

	if (json_kind(value) == JSON_STRING &&
	    json_read_exact(json_str(value), &parsed, &unused) == JSON_OK)
		value = parsed;
	struct str text = content_text(a, json_kind(value) == JSON_ARRAY && json_size(value)
						  ? json_item(value, 0)
						  : value);

	json_free(parsed);
	return value_next_address(&text, &address) ? address : str_c(nullptr);
}

static void set_data_subject(struct arena *a, struct job *job, const struct profile *profile,
			     const struct scope *scope)
{
	if (job->data_subject.p || !profile->data_subject.p)
		return;
	const int at = find_declaration(scope, profile->data_subject);
	const struct json *value = scope->match[at].value;
	const struct str text =
		scope->declaration[at].n_member ? first_address(a, value) : content_text(a, value);

	if (!job_is_null(job, profile->data_subject, text))
		job->data_subject = arena_str(a, text_trim(text));
}

static void replace_variables(struct arena *a, struct job *job, const struct selection *s)
{
	struct str *ignored = arena_array(a, struct str, s->n_ignored);

	for (int i = 0; i < s->n_ignored; i++)
		ignored[i] = arena_str(a, s->ignored[i]);
	job->ignored = ignored;
	job->n_ignored = s->n_ignored;
	job->originals = arena_str(a, buf_view(s->out.buf));
	job->payload = message_with_members(
		a, job->payload, (const char *const[]){"variables", nullptr}, &job->originals);
	job->is_payload_rewritten = true;
}

void variables_select(struct arena *a, struct job *job, const struct profile *profile)
{
	struct json *doc;
	struct err unused;

	if (!profile->n_variable || !job->originals.p ||
	    json_read_exact(job->originals, &doc, &unused) != JSON_OK)
		return;

	struct buf text = BUF(2 * MESSAGE_BYTES_MAX);
	struct selection s = {.a = arena_new(),
			      .out.buf = &text,
			      .drops_computed = job->is_reread,
			      .data_subject = profile->data_subject};
	const struct scope scope = {STR(""), profile->variable, profile->n_variable,
				    arena_array(s.a, struct match, profile->n_variable)};

	put_object(&s, &scope, doc);
	set_data_subject(a, job, profile, &scope);
	if (s.has_changed)
		replace_variables(a, job, &s);
	arena_free(s.a);
	buf_release(&text);
	json_free(doc);
}
