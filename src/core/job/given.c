/*
 * core/job/given.c - parses the draft and issues supplied with a job, and converts them to what the
 * loop would otherwise get from the generator and the critic.
 */
#include "core/job/given.h"

#include "core/check/schema.h"
#include "core/job/content.h"
#include "core/job/kept.h"
#include "core/job/standard.h"
#include "given_typed.h"

static void add_part(struct arena *a, struct str name, struct str text, struct variable *part,
		     struct job *job)
{
	/* A draft returned by a reviewer is not export data, so it is kept exactly as shown. */
	const struct str value = job->round ? text : str_trim(text);

	if (job->round || !content_is_null(value))
		part[job->n_draft_part++] =
			(struct variable){.name = arena_str(a, name), .value = arena_str(a, value)};
}

/* Until the profile is known, a value that is no string counts as its JSON. */
static struct str part_text(struct arena *a, const struct json *value)
{
	return json_kind(value) == JSON_STRING ? arena_str(a, json_str(value))
					       : json_text(a, value);
}

static void read_draft(struct arena *a, const struct json *draft, struct job *job)
{
	struct variable *part = arena_array(a, struct variable, json_size(draft) + 1);
	const struct json *value;
	struct str key;

	job->draft = part;
	job->draft_json = json_text(a, draft);
	if (json_kind(draft) != JSON_OBJECT)
		add_part(a, STR_OF("text"), part_text(a, draft), part, job);
	for (size_t i = 0; json_kind(draft) == JSON_OBJECT && json_member(draft, i, &key, &value);
	     i++)
		add_part(a, key, part_text(a, value), part, job);
}

static struct texts texts_of(struct arena *a, const struct json *draft)
{
	struct str *text = arena_array(a, struct str, json_size(draft) + 1), key;
	const struct json *value;
	int n = 0;

	if (json_kind(draft) != JSON_OBJECT)
		text[n++] = part_text(a, draft);
	while (json_kind(draft) == JSON_OBJECT && json_member(draft, (size_t)n, &key, &value))
		text[n++] = part_text(a, value);
	return (struct texts){text, n};
}

enum dead_reason given_read(struct arena *a, const struct json *body, struct job *job,
			    struct err *err)
{
	const char *submitted = job->round ? SUBMITTED_DRAFT_MEMBER : "draft";

	if (message_has(body, "draft"))
		read_draft(a, json_get(body, "draft"), job);
	if (message_has(body, submitted)) {
		job->submitted_json = json_text(a, json_get(body, submitted));
		job->submitted_draft = texts_of(a, json_get(body, submitted));
	}
	if (job->round) /* a reviewer may request changes even if there is no draft */
		return DEAD_NONE;
	if (job->n_issue > GIVEN_ISSUES_MAX)
		return ERR_IN(err, DEAD_out_of_range, "issues", "has %d items; the maximum is %d",
			      job->n_issue, GIVEN_ISSUES_MAX);
	if (!job->n_draft_part && job->n_issue) {
		(void)err_set(err, ST_INVALID,
			      "has no value; set it to the text that the issues refer to");
		err_in(err, "draft");
		err_set_code(err, "no_value");
		return DEAD_missing_field;
	}
	return DEAD_NONE;
}

static enum dead_reason check_strings(struct str member, struct err *err)
{
	struct json *draft = nullptr;
	enum dead_reason reason = DEAD_NONE;
	const struct json *value;
	struct str key;

	if (!member.p || str_starts(member, "\"") ||
	    json_read_exact(member, &draft, err) != JSON_OK)
		return DEAD_NONE;
	if (json_kind(draft) != JSON_OBJECT)
		reason = ERR_IN(err, DEAD_wrong_type, "draft",
				"must be a string, or a map with a string for each field");
	for (size_t i = 0; reason == DEAD_NONE && json_member(draft, i, &key, &value); i++)
		if (json_kind(value) != JSON_STRING)
			reason = ERR_SET(err, DEAD_wrong_type, "draft.%.*s: must be a string",
					 STR_ARG(key));
	json_free(draft);
	return reason;
}

enum dead_reason given_select(struct arena *a, struct job *job, const struct profile *profile,
			      struct err *err)
{
	if (!profile->schema)
		return check_strings(job->draft_json, err);

	struct variable *part = arena_alloc(a, sizeof(*part));
	struct str *flat = arena_alloc(a, sizeof(*flat)), json;

	if (job->submitted_json.p &&
	    given_typed_json(a, profile->schema, job->submitted_json, &json, err)) {
		*flat = answer_of_json(a, nullptr, json).text;
		job->submitted_draft = (struct texts){flat, 1};
	}
	if (!job->n_draft_part || job->round) /* round.c has written the JSON as a string */
		return DEAD_NONE;
	if (!given_typed_json(a, profile->schema, job->draft_json, &json, err)) {
		err_at(err, "must be JSON, because the profile has an output_schema: ");
		err_in(err, "draft");
		return DEAD_wrong_type;
	}
	*part = (struct variable){.name = STR("text"), .value = json};
	job->draft = part;
	job->n_draft_part = 1;
	return DEAD_NONE;
}

static enum dead_reason check_parts(const struct job *job, const struct profile *profile,
				    struct err *err)
{
	int n;
	const struct str *name = profile_parts(profile, &n);

	for (int i = 0; i < profile->n_field; i++)
		if (!str_row(name[i], job->draft, job->n_draft_part)) {
			(void)err_set(err, ST_INVALID,
				      "has no value; draft must be an object with "
				      "each field of the profile (CSV: a column draft.%s)",
				      name[i].p);
			err_in(err, "draft.%s", name[i].p);
			err_set_code(err, "no_value");
			return DEAD_missing_field;
		}
	/* A fixed field is ignored, so that the job stays valid when a template takes it over. */
	name = profile_output_parts(profile, &n);
	for (int i = 0; i < job->n_draft_part; i++)
		if (!str_row(job->draft[i].name, name, n))
			return ERR_SET(err, DEAD_unknown_field,
				       "draft.%.*s: the profile has no such field; %s",
				       STR_ARG(job->draft[i].name),
				       profile->n_field ? "remove it"
							: "draft must be a single string");
	return DEAD_NONE;
}

static bool is_path_of(struct arena *a, const struct profile *profile, struct str field)
{
	struct json_path path;

	return profile->schema && json_path_read(a, field, &path) &&
	       schema_at(profile->schema, path);
}

enum dead_reason given_bind(const struct job *job, const struct profile *profile, struct err *err)
{
	if (!job->n_draft_part)
		return DEAD_NONE;
	enum dead_reason reason = check_parts(job, profile, err);
	if (reason != DEAD_NONE)
		return reason;

	struct arena *a = arena_new();
	struct issue *issue = arena_array(a, struct issue, job->n_issue);
	const struct answer draft = given_draft(a, job, profile);
	const struct draft_defect defect = output_find_defect(a, profile, job, &draft);
	const int n =
		given_issues(a, job, draft.text, fields_root(draft.field, draft.n_field), issue);

	if (defect.field.p)
		reason =
			ERR_SET(err, DEAD_out_of_range, "draft%s%s: %s",
				profile->n_field ? "." : "", profile->n_field ? defect.field.p : "",
				catalog_text(a, LANG_EN, defect.message).p);
	for (int i = 0; i < n && reason == DEAD_NONE; i++)
		if (issue[i].field.p && !is_path_of(a, profile, issue[i].field))
			reason = ERR_SET(err, DEAD_unknown_field,
					 "issues[%d].field: is no path in the profile's "
					 "output_schema; correct it, or remove it",
					 i);
		else if (issue_is_unanchored(&issue[i]))
			reason = ERR_SET(err, DEAD_out_of_range,
					 "issues[%d].snippet: %s, or omit the snippet", i,
					 issue[i].is_ambiguous
						 ? "occurs too often in the draft; quote more words"
						 : "is not in the draft; quote the draft exactly");
	arena_free(a);
	return reason;
}

bool given_has_draft(const struct job *job)
{
	return job->n_draft_part > 0 || kept_has_text(job) ||
	       (standard_is_used(job) && job->standard_text);
}

struct answer given_draft(struct arena *a, const struct job *job, const struct profile *profile)
{
	struct str text[FIELDS_MAX] = {{nullptr, 0}};
	struct answer joined;
	int n;
	const struct str *name = profile_parts(profile, &n);

	for (int i = 0; i < n; i++) {
		const struct variable *part = str_row(name[i], job->draft, job->n_draft_part);

		text[i] = part->value;
	}
	answer_join(a, profile, text, &joined);
	return joined;
}

int given_issues(struct arena *a, const struct job *job, struct str draft,
		 const struct json_node *root, struct issue *out)
{
	int n = 0;

	for (int i = 0; i < job->n_issue; i++)
		if (!job->round || i == job->n_issue - 1)
			out[n++] = (struct issue){.category = STR_OF("request"),
						  .field = job->issue[i].field,
						  .snippet = job->issue[i].snippet,
						  .suggestion = job->issue[i].suggestion,
						  .severity = ISSUE_SEVERITY_MAX};
	anchor_issues(a, draft, out, n);
	for (int i = 0; i < n; i++)
		anchor_issue_in_field(a, draft, root, &out[i]);
	return n;
}
