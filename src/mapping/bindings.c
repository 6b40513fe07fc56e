/*
 * mapping/bindings.c - lists the columns that a profile reads, and tells a row from a job message.
 */
#include "mapping/input.h"

#include "base/text/text.h"
#include "core/job/variables.h"

#include <ctype.h>
#include <strings.h>

static bool any_has_from(const struct declaration *declaration, int n)
{
	for (int i = 0; i < n; i++)
		if (declaration[i].from.p ||
		    any_has_from(declaration[i].member, declaration[i].n_member))
			return true;
	return false;
}

const char *const hidden_rows_names[] = {"read", "skip", nullptr};

enum hidden_rows hidden_rows_named(struct str word)
{
	return (enum hidden_rows)(HIDDEN_ROWS_READ + str_among(word, hidden_rows_names));
}

bool profile_describes_input(const struct profile *profile)
{
	return profile->input || any_has_from(profile->variable, profile->n_variable);
}

static struct str column_of(const struct declaration *declaration)
{
	return declaration->from.p ? declaration->from : declaration->name;
}

/* Any other list is in one column. */
static bool is_list_of_rows(const struct input *input, const struct declaration *list)
{
	return input->group_rows && list->n_member && !list->from.p && column_of(list->member).n;
}

/* A variable comes before a member, because it says how its cells are written. */
static const struct binding *reader_of(const struct input *input, struct str column)
{
	for (int i = input->n_binding - 1; i >= 0; i--)
		if (input->binding[i].from.n == column.n &&
		    strncasecmp(input->binding[i].from.p, column.p, column.n) == 0)
			return &input->binding[i];
	return nullptr;
}

struct input input_with_variables(struct arena *a, const struct input *members,
				  const struct profile *profile)
{
	struct input input = *members;
	int n = members->n_binding;

	for (int i = 0; i < profile->n_variable; i++)
		n += 1 + profile->variable[i].n_member;
	struct binding *binding = arena_array(a, struct binding, n);

	for (n = 0; n < members->n_binding; n++)
		binding[n] = members->binding[n];
	for (int i = 0; i < profile->n_variable; i++) {
		const struct declaration *d = &profile->variable[i];

		if (d->value.formula.p)
			continue;
		if (!is_list_of_rows(members, d)) {
			binding[n++] = (struct binding){d->name, column_of(d), BINDING_VARIABLE,
							.declaration = d};
			continue;
		}
		for (const struct declaration *member = d->member; member < d->member + d->n_member;
		     member++)
			binding[n++] = (struct binding){
				member->name.n ? arena_printf(a, "%s.%s", d->name.p, member->name.p)
					       : d->name,
				column_of(member), BINDING_ITEM, member, d};
	}
	input.binding = binding;
	input.n_binding = n;

	struct filter_condition *filter = arena_array(a, struct filter_condition, input.n_filter);

	for (int i = 0; i < input.n_filter; i++) {
		filter[i] = members->filter[i];
		filter[i].reader = reader_of(&input, filter[i].column);
	}
	input.filter = filter;
	return input;
}

bool binding_is_source(const struct binding *b)
{
	return b->kind == BINDING_MEMBER && str_is(b->name, "sources");
}

const struct binding *input_member(const struct input *input, const char *name)
{
	for (int i = 0; i < input->n_binding; i++)
		if (input->binding[i].kind == BINDING_MEMBER &&
		    str_is(input->binding[i].name, name))
			return &input->binding[i];
	return nullptr;
}

static bool begins_with_key(struct str path, struct str key, char separator)
{
	return path.n >= key.n && strncasecmp(path.p, key.p, key.n) == 0 &&
	       (path.n == key.n || (path.p[key.n] == separator && path.n > key.n + 1));
}

bool column_is_in(struct str column, struct str key)
{
	return begins_with_key(column, key, '.') ||
	       (str_starts(column, "/") && begins_with_key(str_sub(column, 1, column.n), key, '/'));
}

/* Returns the next character that is no gap between words, or -1. "_id" begins with no gap. */
static int32_t next_in_name(struct str name, size_t *at)
{
	const bool is_inside = *at > 0;
	int32_t c = text_next(name, at);

	while (is_inside && *at < name.n && (c == '_' || text_is_space(c)))
		c = text_next(name, at);
	return isascii(c) ? tolower(c) : c;
}

bool column_is_alike(struct str column, struct str key)
{
	size_t at_column = 0, at_key = 0;
	int32_t c;

	key = text_trim(key);
	while ((c = next_in_name(column, &at_column)) == next_in_name(key, &at_key))
		if (c < 0)
			return true;
	return false;
}

bool input_reads(const struct input *input, struct str key)
{
	for (int i = 0; i < input->n_binding; i++)
		if (column_is_in(input->binding[i].from, key))
			return true;
	for (int i = 0; i < input->n_filter; i++)
		if (column_is_in(input->filter[i].column, key))
			return true;
	return false;
}

bool input_is_message(const struct input *input, const struct json *object)
{
	const struct json *value;
	bool has_other_keys = false;
	struct str key;

	if (json_get(object, "specversion")) /* a CloudEvent has its job in `data` */
		return json_kind(json_get(object, "data")) != JSON_OBJECT ||
		       json_get(json_get(object, "data"), "profile");
	for (size_t i = 0; json_member(object, i, &key, &value); i++) {
		const bool is_member = job_has_member(key);

		if (!is_member && input_reads(input, key))
			return false;
		has_other_keys |= !is_member;
		for (int k = 0; k < input->n_binding; k++)
			has_other_keys |= input->binding[k].kind != BINDING_MEMBER &&
					  column_is_in(input->binding[k].from, key);
	}
	return !has_other_keys || json_get(object, "variables");
}
