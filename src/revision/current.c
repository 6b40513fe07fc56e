/*
 * revision/current.c - reads what the database knows about the current text of an id.
 */
#include "private.h"

#include "core/job/excerpts.h"
#include "core/job/values.h"
#include "core/job/variables.h"
#include "core/loop/figures.h"
#include "io/config/profile.h"
#include "io/db/query.h"

static struct texts texts_with(struct arena *a, struct texts first, const struct json *more)
{
	struct str *text = arena_array(a, struct str, (size_t)first.n + json_size(more));
	int n = 0;

	for (; n < first.n; n++)
		text[n] = first.text[n];
	for (size_t i = 0; i < json_size(more); i++)
		text[n++] = arena_str(a, json_str(json_item(more, i)));
	return (struct texts){text, n};
}

void sort_figures(struct arena *a, struct str figures, struct kept *kept)
{
	struct json *all = json_or_null(figures);
	struct str *derived = arena_array(a, struct str, json_size(all));
	struct str *confirmed = arena_array(a, struct str, json_size(all));

	kept->derived_figures = (struct texts){derived, 0};
	kept->confirmed_figures = (struct texts){confirmed, 0};
	for (size_t i = 0; i < json_size(all); i++) {
		const struct json *figure = json_item(all, i);
		const struct str text = member_str(figure, "text");
		const struct str source = member_str(figure, "source");
		const bool was_confirmed = str_is(source, CONFIRMED_SOURCE);
		/* Of a replacement, the person has read only the new words. */
		const bool was_read =
			!kept->approval.is_replacement ||
			(kept->cause == KEPT_BY_replace && !json_get(figure, "draft_text"));

		if (member_bool(figure, "failed") || (source.p && !was_confirmed) ||
		    str_row(text, derived, kept->derived_figures.n))
			continue;
		derived[kept->derived_figures.n++] = arena_str(a, text);
		if (was_confirmed ||
		    (kept->approval.job_no && was_read && !json_get(figure, "formula")))
			confirmed[kept->confirmed_figures.n++] =
				derived[kept->derived_figures.n - 1];
	}
	json_free(all);
}

static const struct profile *profile_of(struct arena *a, struct profiles *profiles,
					const struct json *job)
{
	const struct str version = member_str(job, "version");
	const struct profile *profile;
	uint8_t sha[SHA_BYTES];
	struct err unused;

	if (!profiles)
		return profile_read(a, version, &(struct diagnostics){.n = 0});
	return hex_read(member_str(job, "profile_sha"), sha, SHA_BYTES) &&
			       profiles_pinned(profiles, sha, version, &profile, &unused) == ST_OK
		       ? profile
		       : nullptr;
}

/* An edit that was made through SQL has its members in another order. */
static struct answer stored_text(struct arena *a, const struct profile *profile,
				 const struct json *row)
{
	const struct str body = arena_str(a, member_str(row, "body"));

	return profile->schema ? answer_of_json(a, profile->schema, body)
			       : decision_stored_text(a, body, member_str(row, "fields"));
}

struct revision revision_read(struct arena *a, struct profiles *profiles, const struct json *stored)
{
	const bool is_erased = !member_str(stored, "payload").p;
	const struct profile *profile = is_erased ? nullptr : profile_of(a, profiles, stored);
	struct job *job = arena_alloc(a, sizeof(*job));
	struct answer text = {0};
	struct err unused;

	if (!profile || !query_load_job(a, stored, profile, job, &unused))
		return (struct revision){.job = nullptr};
	if (member_str(stored, "body").p)
		text = stored_text(a, profile, stored);
	else if (kept_has_text(job)) /* a person's edit counts before a worker gets to it */
		text = kept_text(a, job->kept, profile);
	return (struct revision){profile, job, text};
}

static void read_revisions(struct arena *a, struct profiles *profiles, const struct json *row,
			   struct current_text *out)
{
	const struct json *approved = json_get(row, "approved_job");
	const struct json *others = json_get(row, "earlier_jobs");
	const struct revision own = revision_read(a, profiles, json_get(row, "job"));
	struct revision *earlier = arena_array(a, struct revision, json_size(others));

	out->profile = own.profile;
	if (own.job) {
		out->job = *own.job;
		excerpts_restore(a, &out->job.spec, out->standing.excerpts);
	}
	out->approved = approved ? revision_read(a, profiles, approved) : own;
	for (size_t i = 0; i < json_size(others); i++)
		earlier[out->n_earlier++] = revision_read(a, profiles, json_item(others, i));
	out->earlier = earlier;
}

static void read_text(struct arena *a, const struct json *row, struct current_text *out)
{
	const struct str figures = member_str(row, "figures");
	struct kept *kept = &out->standing;

	out->text = stored_text(a, out->profile, row);
	kept->parts = answer_split(a, out->profile, &out->text);
	kept->calculations = calculations_of_draft(a, member_str(row, "checks"), figures);
	if (kept->edit_no == kept->from_no) /* an edit is one more change, as in its check */
		kept->calculations = calculations_join(
			a, (struct calculations){.are_required = kept->calculations.are_required},
			kept->calculations);
	out->text.calculations = kept->calculations;
	sort_figures(a, figures, kept);
}

static int64_t member_job_no(const struct json *row, const char *key)
{
	int64_t job_no;

	return str_to_int(member_str(row, key), 1, INT64_MAX, &job_no) ? job_no : 0;
}

static struct kept read_standing(struct arena *a, const struct json *row)
{
	const struct approval approval = {
		.job_no = member_job_no(row, "approval_no"),
		.reviewer = arena_str(a, member_str(row, "approved_by")),
		.login = arena_str(a, member_str(row, "approved_login")),
		.override = texts_with(a, (struct texts){0}, json_get(row, "override")),
		.is_replacement = member_bool(row, "unread")};

	return (struct kept){.from_no = member_job_no(row, "from_no"),
			     .verdict_no = member_job_no(row, "verdict_no"),
			     .edit_no = member_job_no(row, "edit_no"),
			     .has_private_value = member_bool(row, "has_private"),
			     .has_open_objection = member_bool(row, "open_objection"),
			     .approval = approval,
			     .last_decision_no = member_job_no(row, "seen_no"),
			     .sent_to_review_by = arena_str(a, member_str(row, "sent_by")),
			     .review_reason = arena_str(a, member_str(row, "review_reason")),
			     .review_note = arena_str(a, member_str(row, "note")),
			     .excerpts = arena_str(a, member_str(row, "excerpts")),
			     .referral = arena_str(a, member_str(row, "referral"))};
}

/* No worker has started the job, so all that it was to keep still stands. */
static void take_over(struct arena *a, const struct kept *planned, struct current_text *out)
{
	const struct kept read = out->standing;

	out->standing = *planned;
	out->standing.from_no = read.from_no;
	if (read.referral.p) /* or its generator gave only this */
		out->standing.referral = read.referral;
	if (read.excerpts.p)
		out->standing.excerpts = read.excerpts;
	if (out->predates_withdrawal) {
		out->standing.sent_to_review_by = read.sent_to_review_by;
		out->standing.review_note = read.review_note;
	}
	if (planned->plan != PLAN_review)
		out->standing.review_reason = str_c(nullptr);
	if (planned->plan != PLAN_write)
		out->text = kept_text(a, planned, out->profile);
	out->text.calculations.are_required = planned->calculations.n > 0;
}

struct current_text current_text_read(struct arena *a, struct profiles *profiles, struct str json)
{
	struct json *row = json_or_null(json);
	const struct json *requests = json_get(row, "requests");
	struct current_text out = {.is_standard = member_bool(row, "is_standard"),
				   .is_cut = member_bool(row, "is_cut"),
				   .is_retry = member_bool(row, "is_retry"),
				   .predates_withdrawal = member_bool(row, "predates_withdrawal"),
				   .issues = arena_str(a, member_str(row, "issues")),
				   .standing = read_standing(a, row)};
	struct kept *standing = &out.standing;

	read_revisions(a, profiles, row, &out);
	const struct kept *planned = out.job.kept;

	if (out.profile && member_str(row, "body").p) {
		read_text(a, row, &out);
		standing->change_requests = texts_with(
			a, planned ? planned->change_requests : (struct texts){0}, requests);
		standing->is_edit_outdated =
			planned && planned->is_edit_outdated && !json_size(requests) &&
			planned->last_decision_no == standing->last_decision_no;
	} else if (planned && !member_bool(row, "has_ended")) {
		take_over(a, planned, &out);
	}
	if (!json_get(row, "approved_job")) {
		out.approved.text = out.text;
	} else if (planned && standing->approval.job_no) {
		standing->approval.reruns = planned->approval.reruns;
		standing->approval.is_compared = planned->approval.is_compared;
	}
	if (standing->edit_no && out.text.text.p)
		standing->has_private_value |= has_private_value(a, &out, &out.text);
	json_free(row);
	return out;
}

/* A revision that cannot be read may have had any value. */
bool has_private_value(struct arena *a, const struct current_text *current,
		       const struct answer *answer)
{
	const struct str text = answer_words(a, current->profile, answer);

	for (int i = 0; i < current->n_earlier; i++)
		if (!current->earlier[i].job || variables_occur_in(current->earlier[i].job, text))
			return true;
	return variables_occur_in(&current->job, text);
}
