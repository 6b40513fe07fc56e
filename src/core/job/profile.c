/*
 * core/job/profile.c - the names of a profile's enum values, and lookup of its models by role.
 */
#include "core/job/profile.h"

#include "core/check/evidence_members.h"
#include "core/check/schema.h"
#include "core/job/output.h"

const char *const role_names[] = {"generator", "critic", "refiner", "reader", "tool", nullptr};
const char *const stakes_names[] = {"low", "normal", "high", nullptr};
const char *const language_names[] = {"en", "ja", nullptr};
const char *const want_names[] = {"draft",    "edits",	"critique", "comparison",
				  "passages", "defect", "criteria", nullptr};

bool profile_has_role(const struct profile *profile, enum role role)
{
	if (profile->mode == MODE_ONESHOT)
		return role == ROLE_GENERATOR;
	return profile->mode != MODE_REPAIR || role != ROLE_CRITIC;
}

/* A reader's cost is nearly all input, at the latest price for short prompts. */
static int64_t input_price(const struct model *model)
{
	int64_t in = 0;

	for (int i = 0; i < model->n_price; i++)
		if (model->price[i].over_prompt_tokens == 0)
			in = model->price[i].in;
	return in;
}

static enum role reader_role(const struct profile *profile)
{
	enum role cheapest = ROLE_GENERATOR;

	if (profile->reader != READER_CHEAPEST)
		return (enum role)(profile->reader - READER_GENERATOR);
	for (enum role role = 0; role < N_ROLES; role++)
		if (input_price(profile_model(profile, role)) <
		    input_price(profile_model(profile, cheapest)))
			cheapest = role;
	return cheapest;
}

const struct model *profile_model(const struct profile *profile, enum role role)
{
	if (role == ROLE_READER)
		role = reader_role(profile);
	return &profile->model[profile_has_role(profile, role) ? role : ROLE_GENERATOR];
}

int64_t profile_output_tokens(const struct profile *profile, enum role role)
{
	enum { NUMBER_TOKENS = 5, FRAME_TOKENS = 100 };

	return role == ROLE_READER ? FRAME_TOKENS + NUMBER_TOKENS * READER_CHUNKS_MAX
				   : profile->max_output_tokens[role];
}

enum derived_policy profile_derived_policy(const struct profile *profile)
{
	const bool has_structured_critique =
		(profile->mode == MODE_CRITIC_REFINER || profile->mode == MODE_REFLECT) &&
		profile->critique != CRITIQUE_TEXT;

	return has_structured_critique ? DERIVED_TO_CRITIC : DERIVED_FAILS;
}

bool profile_allows_objections(const struct profile *profile)
{
	return profile->disputes && profile->mode == MODE_CRITIC_REFINER &&
	       profile->critique == CRITIQUE_JSON;
}

static const struct schema *declared_member(const struct schema *schema, struct str key)
{
	const struct schema_member *member = str_row(key, schema->member, schema->n_member);
	const struct schema *found = member ? member->schema : nullptr;

	for (int i = 0; !found && i < schema->n_branch; i++)
		found = declared_member(schema->branch[i], key);
	return found;
}

const struct schema *output_member(const struct profile *profile, struct str key)
{
	return profile->schema ? declared_member(profile->schema, key) : nullptr;
}

bool output_always_has(const struct profile *profile, struct str field)
{
	const struct schema *schema = profile->schema;
	int n;
	const struct str *part = profile_output_parts(profile, &n);

	if (!schema)
		return str_row(field, part, n);
	const struct schema_member *member = str_row(field, schema->member, schema->n_member);

	return profile_fixes(profile, field) ||
	       (schema->types == SCHEMA_OBJECT && member && member->is_required &&
		member->schema->types == SCHEMA_STRING);
}

bool profile_writes_emails(const struct profile *profile)
{
	return profile->send || (output_always_has(profile, STR_OF("subject")) &&
				 output_always_has(profile, STR_OF("body")));
}

bool profile_uses(const struct profile *profile, struct str model_name)
{
	for (int role = 0; role < N_ROLES; role++)
		if (profile_has_role(profile, role) &&
		    str_eq(profile->model[role].name, model_name))
			return true;
	return false;
}

bool profile_offers_batch_api(const struct profile *profile, struct err *err)
{
	for (int role = 0; role < N_ROLES; role++) {
		const struct model *model = profile_model(profile, role);

		if (role != ROLE_CRITIC && model_discount(model) == DISCOUNT_NONE)
			return ERR_SET(
				err, false,
				"the %s of profile %.*s, %.*s, has neither a batch API nor a "
				"flex tier; if its provider offers one, set "
				"models.%.*s.batch_api to true",
				role_names[role], STR_ARG(profile->name), STR_ARG(model->id),
				STR_ARG(model->name));
	}
	return true;
}

const struct str *profile_parts(const struct profile *profile, int *n)
{
	static const struct str text = STR("text");

	*n = profile->n_field ? profile->n_field : 1;
	return profile->n_field ? profile->field : &text;
}

const struct str *profile_output_parts(const struct profile *profile, int *n)
{
	*n = profile->n_output_field;
	return *n ? profile->output_field : profile_parts(profile, n);
}

bool profile_fixes(const struct profile *profile, struct str field)
{
	if (profile->schema)
		return str_row(field, profile->template, profile->n_template) &&
		       !output_member(profile, field);
	return str_row(field, profile->output_field, profile->n_output_field) &&
	       !str_row(field, profile->field, profile->n_field);
}

const char *const output_format_names[] = {"text", "markdown", nullptr};

static bool is_quote_path(const struct evidence_members *members, struct json_path path)
{
	if (path.n != members->items.n + 1 || !str_eq(path.step[path.n - 1].key, members->quote))
		return false;
	for (int i = 0; i < members->items.n; i++) {
		const struct json_step wanted = members->items.step[i], step = path.step[i];

		if (wanted.key.p ? !str_eq(wanted.key, step.key)
				 : wanted.index != JSON_PATH_EACH && wanted.index != step.index)
			return false;
	}
	return true;
}

bool profile_is_quotation(const struct profile *profile, struct str part)
{
	bool is_found = false;

	for (int i = 0; i < profile->n_check && !is_found; i++) {
		const struct evidence_members *members = evidence_members_of(&profile->check[i]);

		if (!members)
			continue;
		struct arena *scratch = arena_new();
		struct json_path path;

		is_found = json_path_read(scratch, part, &path) && is_quote_path(members, path);
		arena_free(scratch);
	}
	return is_found;
}

bool profile_is_markdown(const struct profile *profile, struct str part)
{
	return profile->format == OUTPUT_MARKDOWN && !str_is(part, "subject") &&
	       !profile_is_quotation(profile, part);
}
