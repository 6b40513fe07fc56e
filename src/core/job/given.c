/*
 * core/job/given.c - parses the draft and issues supplied with a job, and converts them to what the
 * loop would otherwise get from the generator and the critic.
 */
#include "core/job/given.h"

#include "core/job/content.h"
#include "core/job/kept.h"
#include "core/job/standard.h"

static void add_part(struct arena *a, struct str name, struct str text, struct variable *part,
		     struct job *job)
{
	/* A draft returned by a reviewer is not export data, so it is kept exactly as shown. */
	const struct str value = job->round ? text : str_trim(text);

	if (job->round || !content_is_null(value))
		part[job->n_draft_part++] =
			(struct variable){.name = arena_str(a, name), .value = arena_str(a, value)};
}

static void read_draft(struct arena *a, const struct node *draft, struct job *job)
{
	struct variable *part = arena_array(a, struct variable, draft->n_child + 1);

	job->draft = part;
	if (draft->kind == NODE_STRING)
		add_part(a, STR_OF("text"), draft->text, part, job);
	for (const struct node *field = draft->child; field; field = field->next)
		add_part(a, field->key, field->text, part, job);
}

static struct texts texts_of(struct arena *a, const struct node *draft)
{
	struct str *text = arena_array(a, struct str, draft->n_child + 1);
	int n = 0;

	if (draft->kind == NODE_STRING)
		text[n++] = arena_str(a, draft->text);
	for (const struct node *field = draft->child; field; field = field->next)
		text[n++] = arena_str(a, field->text);
	return (struct texts){text, n};
}

enum dead_reason given_read(struct arena *a, const struct node *draft, const struct node *submitted,
			    struct job *job, struct err *err)
{
	if (draft)
		read_draft(a, draft, job);
	if (!job->round)
		submitted = draft;
	if (submitted)
		job->submitted_draft = texts_of(a, submitted);
	if (job->round) /* a reviewer may request changes even if there is no draft */
		return DEAD_NONE;
	if (job->n_issue > GIVEN_ISSUES_MAX)
		return ERR_IN(err, DEAD_out_of_range, "issues", "has %d items; the maximum is %d",
			      job->n_issue, GIVEN_ISSUES_MAX);
	if (!job->n_draft_part && job->n_issue) {
		err_set(err, ST_INVALID,
			"has no value; set it to the text that the issues refer to");
		err_in(err, "draft");
		err_set_code(err, "no_value");
		return DEAD_missing_field;
	}
	return DEAD_NONE;
}

static enum dead_reason check_parts(const struct job *job, const struct profile *profile,
				    struct err *err)
{
	int n;
	const struct str *name = profile_parts(profile, &n);

	for (int i = 0; i < profile->n_field; i++)
		if (!str_row(name[i], job->draft, job->n_draft_part)) {
			err_set(err, ST_INVALID,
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
	const int n = given_issues(a, job, draft.text, issue);

	if (defect.field.p)
		reason =
			ERR_SET(err, DEAD_out_of_range, "draft%s%s: %s",
				profile->n_field ? "." : "", profile->n_field ? defect.field.p : "",
				catalog_text(a, LANG_EN, defect.message).p);
	for (int i = 0; i < n && reason == DEAD_NONE; i++)
		if (issue_is_unanchored(&issue[i]))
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
	struct str text[FIELDS_MAX] = {{NULL, 0}};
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

int given_issues(struct arena *a, const struct job *job, struct str draft, struct issue *out)
{
	int n = 0;

	for (int i = 0; i < job->n_issue; i++)
		if (!job->round || i == job->n_issue - 1)
			out[n++] = (struct issue){.category = STR_OF("request"),
						  .snippet = job->issue[i].snippet,
						  .suggestion = job->issue[i].suggestion,
						  .severity = ISSUE_SEVERITY_MAX};
	anchor_issues(a, draft, out, n);
	return n;
}
