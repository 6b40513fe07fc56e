/*
 * io/config/mapping.c - reads the entries of `kafka.mappings`, and checks them against their
 * profiles. settings_rules.c compares them with each other.
 */
#include "io/config/mapping.h"

#include "base/number/decimal.h"
#include "base/text/suggest.h"
#include "base/time/timestamp.h"
#include "core/job/content.h"
#include "core/job/job.h"
#include "core/job/variables.h"
#include "io/config/profiles.h"
#include "io/config/settings_types.h"
#include "mapping/filter.h"

enum { IDS_MAX = 8, CONDITIONS_MAX = 20, SOURCE_BYTES_MAX = 200 };

static bool check_pointer(struct field_reader *r, const struct node *node, struct str text)
{
	if (mapping_is_pointer(text))
		return true;
	return field_reject(r, node, nullptr, "\"%.*s\" is not a JSON Pointer; %s", STR_ARG(text),
			    str_starts(text, "/") ? "write ~ as ~0, and a / in a name as ~1"
						  : "put a / before each name, as in /after/id");
}

static bool read_pointer(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	return as_line.read(r, row, node, member) && check_pointer(r, node, node->text);
}

static const struct field_type as_pointer = {"JSON Pointer", NODE_WORD, .read = read_pointer};

static bool read_variable(struct field_reader *r, const struct field_row *row,
			  const struct node *node, void *member)
{
	struct mapped_variable *variable = member;

	variable->name = arena_str(r->a, node->key);
	return read_pointer(r, row, node, &variable->pointer);
}

static bool read_condition(struct field_reader *r, const struct field_row *row,
			   const struct node *node, void *member)
{
	struct condition *condition = member;

	condition->pointer = arena_str(r->a, node->key);
	if (node->kind != NODE_NULL)
		condition->value = arena_str(r->a, node->text);
	return check_pointer(r, node, node->key);
}

static bool read_time(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	int64_t *since_ms = member;

	if (!timestamp_read(node->text, since_ms))
		return false;
	if (*since_ms == 0) /* which would mean that it is unset */
		*since_ms = 1;
	return true;
}

static const struct field_type as_variable = {"JSON Pointer", NODE_WORD, .read = read_variable};
static const struct field_type as_condition = {"single value", NODE_WORD | NODE_NULL,
					       .read = read_condition};
static const struct field_type as_time = {"timestamp", NODE_WORD, .read = read_time,
					  .syntax = "RFC 3339, such as 2026-11-30T12:00:00Z"};

/* clang-format off */
#define MAPPING(member) MEMBER(struct mapping, member)

const struct field_row mapping_rows[] = {
	{"topic", &as_string, "Full name of the topic, which workers never create or alter.",
	 MAPPING(topic), .required = true},
	{"profile", &as_name, "Profile of every job.",
	 MAPPING(profile), .required = true},
	{"source", &as_line,
	 "Source of every job, which no other job may use. Defaults to the mapping's name.",
	 MAPPING(source), .max = SOURCE_BYTES_MAX},
	{"id", &as_pointer,
	 "The member that identifies the job, or several. Each id gets at most one output. "
	 "Defaults to the profile's `input.id`.",
	 LIST(struct mapping, id, n_id), .min_items = 1, .max_items = IDS_MAX,
	 .has_commas = true},
	{"language", &as_pointer, "The member with the output's language.",
	 MAPPING(language)},
	{"data_subject", &as_pointer, "The member with the key for `draftmill erase`.",
	 MAPPING(data_subject)},
	{"variables", &as_variable, 
	 "The member for each variable. If the profile describes its input, that is the default.",
	 LIST(struct mapping, variable, n_variable), .is_named = true,
	 .max_items = JOB_VARIABLES_MAX},
	{"filter", &as_condition,
	 "The value that each JSON Pointer must have. Other events are skipped, unless they "
	 "change a row that is followed.",
	 LIST(struct mapping, filter, n_filter), .is_named = true, .max_items = CONDITIONS_MAX},
	{"follow", &as_bool,
	 "Whether later events with the same record key replace or cancel a pending job. If unset, "
	 "Debezium's events do so for a profile with `send`, unless the filter tests `/op` or "
	 "`/before`.",
	 MAPPING(follow)},
	{"since", &as_time,
	 "Events with an earlier Kafka timestamp are skipped. If unset, the topic's whole history "
	 "becomes jobs. If the profile has `send`, the mapping needs this or its own `hold`.",
	 MAPPING(since_ms)},
	{"budget_usd", &as_decimal, "Budget of each day's batch.",
	 MAPPING(budget_micro_usd), .scale = ONE_USD, RANGE(1, 1000000000 * ONE_USD),
	 .unit = "USD"},
	{"hold", &as_bool, "Whether each day's outputs wait until their batch is released.",
	 MAPPING(hold), .fallback = "false"},
	{0},
};
/* clang-format on */

static bool read_mapping(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	struct mapping *mapping = member;

	if (!settings_read_name(r, node, &mapping->name) ||
	    !field_read(r, row->rows, node, mapping))
		return false;
	mapping->location = settings_location(r->a, node, "profile");
	mapping->is_follow_unset = !node_get(node, STR_OF("follow"));
	if (!mapping->source.p)
		mapping->source = mapping->name;
	mapping->source = arena_str(r->a, content_clean_id(r->a, mapping->source));
	if (!mapping->source.n || str_starts(mapping->source, EVALUATION_PREFIX))
		return field_reject(r, node, "source",
				    "is blank or begins with \"" EVALUATION_PREFIX
				    "\", which is reserved; choose another");
	return true;
}

const struct field_type as_mapping = {"map", NODE_MAP, read_mapping, nullptr, nullptr};

/* ---- lookups ---- */

/* Whether @batch is NAME-YYYY-MM-DD or NAME-YYYY-MM-DD.N; see
 * sql/routines/batches/daily_batches.sql. */
static bool is_daily_batch(const struct mapping *mapping, struct str batch)
{
	static const char form[] = "-0000-00-00.";
	const size_t n_date = strlen(form) - 1;

	if (batch.n < mapping->name.n + n_date || !str_starts(batch, mapping->name.p))
		return false;
	for (size_t i = 0; i < batch.n - mapping->name.n; i++) {
		const char c = batch.p[mapping->name.n + i], wanted = i <= n_date ? form[i] : '0';

		if (wanted == '0' ? c < '0' || c > '9' : c != wanted)
			return false;
	}
	return true;
}

const struct mapping *settings_batch_mapping(const struct settings *s, struct str batch)
{
	for (int i = 0; i < s->n_mapping; i++)
		if (is_daily_batch(&s->mapping[i], batch))
			return &s->mapping[i];
	return nullptr;
}

bool settings_reserve(const struct settings *s, const struct job *job, struct err *err)
{
	for (int i = 0; i < s->n_mapping; i++) {
		const struct mapping *mapping = &s->mapping[i];
		const char *member = str_eq(job->source, mapping->source)  ? "source"
				     : is_daily_batch(mapping, job->batch) ? "batch"
									   : nullptr;

		if (member)
			return ERR_IN(err, true, member,
				      "is reserved for the events of topic %s "
				      "(kafka.mappings.%s); choose another",
				      mapping->topic, mapping->name.p);
	}
	return false;
}

/* ---- the profile ---- */

static bool is_mapped(const struct input *input, struct str name)
{
	for (const struct binding *b = input->binding; b < input->binding + input->n_binding; b++)
		if (b->kind == BINDING_VARIABLE && variable_is_named(b->name, name))
			return true;
	return false;
}

/* @name may be absent. A list of grouped rows is not mapped, because events are never grouped. */
static void check_mapped(const struct mapping *mapping, const struct input *input, struct str name,
			 struct diagnostics *errors)
{
	if (name.p && !is_mapped(input, name))
		diagnostics_add(
			errors, mapping->location,
			"kafka.mappings.%s.variables: the profile %s needs %s; add a pointer "
			"for it",
			mapping->name.p, mapping->profile.p, name.p);
}

static void check_declared(const struct mapping *mapping, struct str name,
			   const struct profile *profile, struct diagnostics *errors)
{
	struct suggest meant = {.wanted = name};

	for (int i = 0; i < profile->n_variable; i++) {
		if (variable_is_named(name, profile->variable[i].name)) {
			if (profile->variable[i].value.formula.p)
				diagnostics_add(errors, mapping->location,
						"kafka.mappings.%s.variables.%s: the profile %s "
						"computes it; remove it",
						mapping->name.p, name.p, profile->name.p);
			return;
		}
		suggest_offer(&meant, profile->variable[i].name);
	}
	diagnostics_add(
		errors, mapping->location,
		"kafka.mappings.%s.variables.%s: the profile %s does not declare it; %s%.*s",
		mapping->name.p, name.p, profile->name.p,
		meant.best.p ? "did you mean " : "remove it", STR_ARG(meant.best));
}

static void check_profile(const struct mapping *mapping, const struct profile *profile,
			  struct diagnostics *errors)
{
	struct arena *a = arena_new();
	const struct input input = mapping_input_of(a, mapping, profile);

	if (!input_member(&input, "id"))
		diagnostics_add(errors, mapping->location,
				"kafka.mappings.%s.id: missing; add a pointer, or give the profile "
				"%s an `input.id`",
				mapping->name.p, profile->name.p);
	for (int i = 0; profile->n_variable && i < mapping->n_variable; i++)
		check_declared(mapping, mapping->variable[i].name, profile, errors);
	for (int i = 0; i < profile->n_variable; i++) {
		const struct declaration *declared = &profile->variable[i];

		if (declared->value.formula.p)
			continue;
		if (declared->value.is_optional && !is_mapped(&input, declared->name) &&
		    !profile_describes_input(profile))
			continue;
		check_mapped(mapping, &input, declared->name, errors);
		check_mapped(mapping, &input, declared->value.currency_from, errors);
		check_mapped(mapping, &input, declared->value.zone_from, errors);
	}
	if (!profile->task.p && !input_member(&input, "task"))
		diagnostics_add(errors, mapping->location,
				"kafka.mappings.%s.profile: %s has no `task`, and an event cannot "
				"set one; add it to the profile",
				mapping->name.p, profile->name.p);
	for (int i = 0; profile->input && i < profile->input->n_filter; i++)
		if (filter_counts_days(&profile->input->filter[i].test))
			diagnostics_add(
				errors, mapping->location,
				"kafka.mappings.%s.profile: %s compares %s with `today`, but "
				"no event tells that a day has passed; remove that condition "
				"from input.filter, or submit a file each day",
				mapping->name.p, profile->name.p,
				profile->input->filter[i].column.p);
	if (profile->once_per == ONCE_PER_BATCH)
		diagnostics_add(errors, mapping->location,
				"kafka.mappings.%s.profile: %s " ONCE_PER_BATCH_ERROR,
				mapping->name.p, profile->name.p);
	if (profile->send && !mapping->since_ms && !mapping->hold)
		diagnostics_add(errors, mapping->location,
				"kafka.mappings.%s: %s sends emails, and would send one for each "
				"old event of the topic; set `since` to the time of the first "
				"event that should get one, or set `hold: true`",
				mapping->name.p, profile->name.p);
	arena_free(a);
}

void profiles_check_mappings(const struct profiles *profiles, struct diagnostics *errors)
{
	const struct settings *s = profiles_settings(profiles);
	struct err err;

	for (int i = 0; i < s->n_mapping; i++) {
		const struct mapping *mapping = &s->mapping[i];
		const struct profile *profile = profiles_named(profiles, mapping->profile, &err);

		if (profile)
			check_profile(mapping, profile, errors);
		else
			diagnostics_add(errors, mapping->location, "kafka.mappings.%s.profile: %s",
					mapping->name.p, err.text);
	}
}
