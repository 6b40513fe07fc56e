/*
 * loop/job/given.c - reads the draft and the issues that come with a job. It turns them into what
 * the loop would otherwise get from the generator and the critic.
 */
#include "loop/job/given.h"

#include "loop/anchor.h"
#include "loop/content.h"

static void read_draft(struct arena *a, const struct json *draft, struct job *job)
{
	struct variable *part = arena_array(a, struct variable, json_size(draft) + 1);
	const struct json *text;
	struct str name;
	int n = 0;

	if (json_kind(draft) == JSON_STRING)
		part[n++] = (struct variable){STR_OF("text"), json_str(draft)};
	for (size_t i = 0; i < json_size(draft) && json_member(draft, i, &name, &text); i++)
		part[n++] = (struct variable){name, json_str(text)};

	job->draft = part;
	for (int i = 0; i < n; i++) {
		/* A text that was sent back is not an export. It stays exactly as it was shown. */
		const struct str value = job->round ? part[i].value : str_trim(part[i].value);

		if (job->round || !content_is_null(value))
			part[job->n_draft_part++] =
				(struct variable){arena_str(a, part[i].name), arena_str(a, value)};
	}
}

static void read_issues(struct arena *a, const struct json *list, struct job *job)
{
	struct given_issue *issue = arena_array(a, struct given_issue, json_size(list));

	job->issue = issue;
	job->n_issue = (int)json_size(list);
	for (int i = 0; i < job->n_issue; i++) {
		const struct json *item = json_item(list, (size_t)i);
		const bool is_plain = json_kind(item) == JSON_STRING;
		struct str snippet = STR("");

		(void)json_get_str(item, "snippet", &snippet);
		issue[i].snippet = arena_str(a, snippet);
		issue[i].suggestion =
			content_text(a, is_plain ? item : json_get(item, "suggestion"));
	}
}

enum dead_reason given_read(struct arena *a, const struct json *body, struct job *job,
			    struct err *err)
{
	const struct json *draft = json_get(body, "draft");

	read_draft(a, draft, job);
	read_issues(a, json_get(body, "issues"), job);
	if (job->round) /* A reviewer may send back a case that has no text. */
		return DEAD_NONE;
	if (job->n_issue > GIVEN_ISSUES_MAX)
		return ERR_SET(err, DEAD_out_of_range, "#/issues: there are %d; send at most %d",
			       job->n_issue, GIVEN_ISSUES_MAX);
	if (!job->n_draft_part && job->n_issue)
		return ERR_SET(err, DEAD_missing_field,
			       "#/draft: has no value; give the text that the issues are about");
	if (!job->n_draft_part && draft && !job->spec.task.p)
		return ERR_SET(err, DEAD_missing_field,
			       "#/draft: has no value; give the text, or a task to write it from");
	return DEAD_NONE;
}

static enum dead_reason check_parts(const struct job *job, const struct profile *profile,
				    struct err *err)
{
	int n;
	const struct str *name = format_parts(profile, &n);

	for (int i = 0; i < profile->n_field; i++)
		if (!str_row(name[i], job->draft, job->n_draft_part))
			return ERR_SET(err, DEAD_missing_field,
				       "#/draft/%s: has no value; give the draft as an object with "
				       "each field of the profile (CSV: a column draft.%s)",
				       name[i].p, name[i].p);
	for (int i = 0; i < job->n_draft_part; i++)
		if (!str_row(job->draft[i].name, name, n))
			return ERR_SET(err, DEAD_unknown_field,
				       "#/draft/%.*s: the profile has no such field; %s",
				       STR_ARG(job->draft[i].name),
				       profile->n_field ? "take it out"
							: "give the draft as one text");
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
	const int n = given_issues(job, given_draft(a, job, profile).text, issue);
	for (int i = 0; i < n && reason == DEAD_NONE; i++)
		if (issue_is_unanchored(&issue[i]))
			reason = ERR_SET(err, DEAD_out_of_range,
					 "#/issues/%d/snippet: is not in the draft; quote the "
					 "draft exactly, or leave the snippet out",
					 i);
	arena_free(a);
	return reason;
}

struct draft given_draft(struct arena *a, const struct job *job, const struct profile *profile)
{
	struct str text[FIELDS_MAX] = {{NULL, 0}};
	struct answer joined;
	int n;
	const struct str *name = format_parts(profile, &n);

	for (int i = 0; i < n; i++) {
		const struct variable *part = str_row(name[i], job->draft, job->n_draft_part);

		text[i] = part->value;
	}
	answer_join(a, profile, text, &joined);
	return draft_of_answer(&joined);
}

int given_issues(const struct job *job, struct str draft, struct issue *out)
{
	int n = 0;

	for (int i = 0; i < job->n_issue; i++)
		if (!job->round || i == job->n_issue - 1)
			out[n++] = (struct issue){.category = STR_OF("request"),
						  .snippet = job->issue[i].snippet,
						  .suggestion = job->issue[i].suggestion,
						  .severity = ISSUE_SEVERITY_MAX};
	anchor_issues(draft, out, n);
	return n;
}
