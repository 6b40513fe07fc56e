/*
 * config/revision.c - compares a job with the revision before it, and plans the least work.
 */
#include "config/revision.h"

#include "config/profile.h"
#include "db/query.h"
#include "job/email.h"
#include "job/variables.h"
#include "loop/figures.h"
#include "loop/standard.h"
#include "loop/stop_reason.h"
#include "record/decision.h"

#include <stdlib.h>

#define REASON(name) str_c(stop_reason_names[STOP_##name])

/* The keys of a stored profile version that no verdict depends on. The variables and the
 * standard text count through their values, and the fields through fitted(). A key that is not
 * listed makes the critic read every text again. */
static const char *const keys_without_critique[] = {
	"template",	"checks",	 "stakes",    "stakes_rules",  "variables",
	"data_subject", "input",	 "campaign",  "once_per",      "name",
	"hold",		"events",	 "batch_api", "labels",	       "undo_seconds",
	"send",		"standard_text", "fields",    "output_fields", NULL};

/* ---- the current text ---- */

static struct json *parse(struct str text)
{
	struct json *doc;
	struct err unused;

	return text.p && json_read(text, &doc, &unused) == JSON_OK ? doc : NULL;
}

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

void revision_note_figures(struct arena *a, struct str figures, struct kept *kept)
{
	struct json *all = parse(figures);
	struct str *derived = arena_array(a, struct str, json_size(all));
	struct str *confirmed = arena_array(a, struct str, json_size(all));

	kept->derived = (struct texts){derived, 0};
	kept->confirmed = (struct texts){confirmed, 0};
	for (size_t i = 0; i < json_size(all); i++) {
		const struct json *figure = json_item(all, i);
		const struct str text = member_str(figure, "text");
		const struct str source = member_str(figure, "source");
		const bool was_confirmed = str_is(source, CONFIRMED_SOURCE);
		/* Of a replacement, the person has read only the new words. */
		const bool was_read = !kept->is_unread || (kept->cause == KEPT_BY_replace &&
							   !json_get(figure, "draft_text"));

		if (member_bool(figure, "failed") || (source.p && !was_confirmed) ||
		    str_row(text, derived, kept->derived.n))
			continue;
		derived[kept->derived.n++] = arena_str(a, text);
		if (was_confirmed ||
		    (kept->approval_no.p && was_read && !json_get(figure, "formula")))
			confirmed[kept->confirmed.n++] = derived[kept->derived.n - 1];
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
		       : NULL;
}

static void read_job(struct arena *a, struct profiles *profiles, const struct json *job,
		     struct current_text *out)
{
	const struct job_row row = {.source = member_str(job, "source"),
				    .id = member_str(job, "id"),
				    .revision = member_int(job, "revision"),
				    .payload = member_str(job, "payload"),
				    .formatted_values = member_str(job, "formatted_values"),
				    .standard = member_str(job, "standard"),
				    .today = member_str(job, "today"),
				    .stakes = member_str(job, "stakes")};
	struct err unused;

	out->profile = profile_of(a, profiles, job);
	if (out->profile && !job_load(a, &row, out->profile, &out->job, &unused))
		out->profile = NULL;
}

static void read_text(struct arena *a, const struct json *row, struct current_text *out)
{
	struct json *checks = parse(member_str(row, "checks"));
	struct kept *kept = &out->standing;
	int n;
	const struct str *name = profile_parts(out->profile, &n);
	struct str *part = arena_array(a, struct str, n);

	out->text = decision_stored_text(a, arena_str(a, member_str(row, "body")),
					 member_str(row, "fields"));
	for (int i = 0; i < n; i++)
		part[i] = answer_part(&out->text, name[i]);
	kept->parts = (struct texts){part, n};
	kept->calculations = calculations_of_checks(a, checks);
	if (str_eq(kept->edit_no, kept->from_no)) /* an edit is one more change, as in its check */
		kept->calculations = calculations_join(
			a, (struct calculations){.are_required = kept->calculations.are_required},
			kept->calculations);
	out->text.calculations = kept->calculations;
	revision_note_figures(a, member_str(row, "figures"), kept);
	json_free(checks);
}

struct current_text current_text_read(struct arena *a, struct profiles *profiles, struct str json)
{
#define COLUMN_OF(name) .name = arena_str(a, member_str(row, #name))
	struct json *row = parse(json);
	struct current_text out = {
		.is_standard = member_bool(row, "is_standard"),
		.standing = {COLUMN_OF(from_no), COLUMN_OF(verdict_no), COLUMN_OF(edit_no),
			     COLUMN_OF(approval_no), COLUMN_OF(approved_by),
			     COLUMN_OF(approved_login), COLUMN_OF(seen_no), COLUMN_OF(sent_by),
			     COLUMN_OF(note), COLUMN_OF(review_reason), COLUMN_OF(referral),
			     .is_unread = member_bool(row, "unread"),
			     .has_private = member_bool(row, "has_private"),
			     .override =
				     texts_with(a, (struct texts){0}, json_get(row, "override"))}};
#undef COLUMN_OF

	read_job(a, profiles, json_get(row, "job"), &out);
	const struct kept *own = out.profile ? out.job.kept : NULL;

	if (out.profile && member_str(row, "body").p) {
		read_text(a, row, &out);
		out.standing.requests = texts_with(a, own ? own->requests : (struct texts){0},
						   json_get(row, "requests"));
		out.standing.is_outdated = own && own->is_outdated &&
					   str_eq(own->seen_no, out.standing.seen_no) &&
					   !json_size(json_get(row, "requests"));
	} else if (own && !member_bool(row, "has_ended")) { /* no worker has started it */
		const struct str from_no = out.standing.from_no, referral = out.standing.referral;

		out.standing = *own;
		out.standing.from_no = from_no;
		if (referral.p) /* or its generator gave only this */
			out.standing.referral = referral;
		if (own->plan != PLAN_review)
			out.standing.review_reason = str_c(NULL);
		if (own->plan != PLAN_write)
			out.text = kept_text(a, own, out.profile);
		out.text.calculations.are_required = own->calculations.n > 0;
	}
	json_free(row);
	return out;
}

/* ---- what has changed ---- */

static void add_texts(struct digest *digest, const struct str *text, int n)
{
	digest_int(digest, n);
	for (int i = 0; i < n; i++)
		digest_bytes(digest, text[i]);
}

/* Hashes all that the job itself gives to a model. Its variables may come in any order. */
static struct str visible_values(struct arena *a, const struct job *job,
				 const struct profile *profile)
{
	const struct job_spec *spec = &job->spec;
	struct digest *digest = digest_begin("draftmill/visible/1");
	struct variable *sorted = arena_array(a, struct variable, spec->n_variable);
	uint8_t *sha = arena_alloc(a, SHA_BYTES);

	digest_bytes(digest, spec->task.p == profile->task.p ? str_c(NULL) : spec->task);
	digest_bytes(digest, spec->locale.p ? spec->locale : STR_OF("en"));
	add_texts(digest, spec->constraint, spec->n_constraint);
	for (int i = 0; i < spec->n_source; i++)
		add_texts(digest, (struct str[]){spec->sources[i].id, spec->sources[i].text}, 2);
	for (int i = 0; i < job->n_draft_part; i++)
		add_texts(digest, &job->draft[i].value, 1);
	for (int i = job->kept ? job->kept->requests.n : 0; i < job->n_issue; i++)
		add_texts(digest, (struct str[]){job->issue[i].snippet, job->issue[i].suggestion},
			  2);
	digest_null(digest);
	for (int i = 0; i < spec->n_variable; i++)
		sorted[i] = spec->variable[i];
	qsort(sorted, (size_t)spec->n_variable, sizeof(*sorted), str_order);
	for (int i = 0; i < spec->n_variable; i++)
		add_texts(digest, (struct str[]){sorted[i].name, sorted[i].value}, 2);
	digest_end(digest, sha);
	return (struct str){(const char *)sha, SHA_BYTES};
}

static bool has_same_visible_values(struct arena *a, const struct current_text *before,
				    const struct job *job, const struct profile *profile)
{
	return str_eq(visible_values(a, &before->job, before->profile),
		      visible_values(a, job, profile));
}

/* A person may have typed a private value into the text, which is then wrong once that changes. */
static bool has_same_values(struct arena *a, const struct current_text *before,
			    const struct job *job, const struct profile *profile)
{
	return has_same_visible_values(a, before, job, profile) &&
	       str_eq(variables_mask(a, &before->job, before->text.text),
		      variables_mask(a, job, before->text.text));
}

/* The first two lines of a job's contacts are its first name and its first email address. */
static struct str main_contact(struct str contacts)
{
	const int64_t first = str_find(contacts, STR_OF("\n"), 0);
	const int64_t second = str_find(contacts, STR_OF("\n"), (size_t)(first + 1));

	return second < 0 ? contacts : str_sub(contacts, 0, (size_t)second);
}

/* Without a data subject, any name or address may be that of the recipient. */
static bool has_same_recipient(struct arena *a, const struct job *before, const struct job *job)
{
	const struct str old = variables_contacts(a, before), new = variables_contacts(a, job);

	if (!before->data_subject.p || !job->data_subject.p)
		return str_eq(old, new);
	return str_eq(before->data_subject, job->data_subject) &&
	       str_eq(main_contact(old), main_contact(new));
}

/* An email can go to another variable than the data subject. */
static bool goes_elsewhere(struct arena *a, const struct current_text *before,
			   const struct job *job, const struct profile *profile)
{
	return before->profile->send && profile->send &&
	       !str_eq(email_recipients(a, before->profile, &before->job),
		       email_recipients(a, profile, job));
}

static struct str critique_rules(struct arena *a, const struct profile *profile)
{
	struct json *version = parse(profile->json);
	struct buf text = BUF(profile->json.n);

	json_put_members(&(struct json_out){.buf = &text}, version, keys_without_critique);
	json_free(version);
	return arena_take(a, &text);
}

static struct str standard_text_of(const struct job *job)
{
	return job->standard_text ? job->standard_text->text : STR_OF("");
}

static bool has_same_rules(struct arena *a, const struct current_text *before,
			   const struct job *job, const struct profile *profile)
{
	return !memcmp(before->profile->sha, profile->sha, SHA_BYTES) ||
	       (str_eq(critique_rules(a, before->profile), critique_rules(a, profile)) &&
		(before->is_standard ||
		 str_eq(standard_text_of(&before->job), standard_text_of(job))));
}

/* Whether the text must give way to the standard text, or a standard text to a model's. */
static bool gives_way(const struct current_text *before, const struct job *job)
{
	if (before->standing.edit_no.p || before->standing.requests.n)
		return false;
	if (!standard_is_used(job))
		return before->is_standard;
	return !(standard_is_used(&before->job) ||
		 str_is(before->job.standard, STANDARD_REVISED)) ||
	       !str_eq(standard_text_of(&before->job), standard_text_of(job));
}

static struct str check_json(struct arena *a, const struct check *check)
{
	return node_to_json(a, as_check.write(a, &(struct field_row){.rows = check_rows}, check),
			    SIZE_MAX / 2);
}

static struct texts changed_checks(struct arena *a, struct arena *scratch,
				   const struct current_text *before, const struct job *job,
				   const struct profile *profile)
{
	const struct job_spec *old = &before->job.spec;
	const int n_check = profile->n_check + job->spec.n_check;
	struct str *name = arena_array(a, struct str, n_check);
	int n = 0;

	for (int i = 0; i < n_check; i++) {
		const bool is_own = i >= profile->n_check;
		const struct check *check =
			is_own ? &job->spec.check[i - profile->n_check] : &profile->check[i];
		const struct check *earlier =
			is_own ? str_row(check->name, old->check, old->n_check)
			       : str_row(check->name, before->profile->check,
					 before->profile->n_check);

		if (!earlier || !str_eq(check_json(scratch, earlier), check_json(scratch, check)))
			name[n++] = check->name;
	}
	return (struct texts){name, n};
}

static bool prints_private(const struct current_text *before, struct str field)
{
	const struct job *job = &before->job;

	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable; v++)
		if (variable_is_private(v) &&
		    template_prints(output_template(before->profile, job, field), job, v))
			return true;
	return false;
}

/* Returns @before with its text as a draft of @profile, or without a text if it cannot be one. A
 * field that is now fixed is dropped, and one that is no longer fixed starts with its old text. */
static struct current_text fitted(struct arena *a, const struct current_text *before,
				  const struct profile *profile)
{
	struct current_text out = *before, none = *before;
	int n, n_old, n_shared = 0;

	none.text = (struct answer){0};
	if (!before->text.text.p)
		return none;
	const struct str *name = profile_parts(profile, &n);
	const struct str *old = profile_parts(before->profile, &n_old);
	struct str *part = arena_array(a, struct str, n);
	/* With a fixed subject, the only text of a profile without fields is called the body. */
	const bool is_only_text =
		n == 1 && n_old == 1 && !(profile->n_field && before->profile->n_field);

	for (int i = 0; i < n; i++) {
		if (is_only_text || str_row(name[i], old, n_old)) {
			part[i] = answer_part(&before->text, is_only_text ? old[0] : name[i]);
			n_shared++;
			continue;
		}
		if (!profile_fixes(before->profile, name[i]))
			return none;
		part[i] = output_frame(a, before->profile, &before->job, name[i]).after;
		out.standing.has_private |= prints_private(before, name[i]);
		/* Only an edited text can be kept from the models. */
		if (!part[i].n || (out.standing.has_private && !out.standing.edit_no.p))
			return none;
	}
	for (int i = 0; i < n_old; i++)
		n_shared += !is_only_text && profile_fixes(profile, old[i]);
	out.standing.parts = (struct texts){part, n};
	answer_join(a, profile, part, &out.text);
	out.text.calculations = before->text.calculations;
	return n_shared == n_old ? out : none;
}

/* ---- the plan ---- */

/* The other reasons say that the loop has not brought the text to a pass. */
static bool only_awaits_decision(enum stop_reason reason)
{
	return reason >= STOP_changes_requested && reason <= STOP_high_stakes;
}

struct str revision_review_reason(const struct kept *kept)
{
	const enum stop_reason so_far = stop_reason_read(kept->review_reason);
	const bool says_why = so_far == STOP_changes_requested || so_far == STOP_spot_check_failed;

	if (kept->referral.p)
		return REASON(referred);
	if (kept->sent_by.p)
		return says_why && kept->plan != PLAN_write ? kept->review_reason
							    : REASON(sent_to_review);
	return kept->seen_no.p ? REASON(needs_approval) : str_c(NULL);
}

void revision_drop_approval(struct kept *kept)
{
	kept->approval_no = kept->approved_by = kept->approved_login = str_c(NULL);
	kept->override.n = 0;
	kept->is_unread = false;
}

/* Keeps only whether a person must decide. */
static struct kept written_again(const struct kept *kept, bool stays_referred)
{
	struct kept anew = {.cause = kept->cause,
			    .plan = PLAN_write,
			    .from_no = kept->from_no,
			    .sent_by = kept->sent_by,
			    .note = kept->note};

	if (kept->cause != KEPT_BY_from_scratch)
		anew.seen_no = kept->seen_no;
	if (stays_referred)
		anew.referral = kept->referral;
	anew.review_reason = revision_review_reason(&anew);
	return anew;
}

static enum kept_plan choose_plan(struct arena *a, const struct current_text *before,
				  const struct profile *profile, const struct job *job,
				  struct kept *kept)
{
	const enum stop_reason reason = stop_reason_read(kept->review_reason);
	const bool needs_person = kept->seen_no.p || kept->sent_by.p || kept->referral.p;

	if (kept->cause == KEPT_BY_from_scratch || !before->text.text.p || gives_way(before, job))
		return PLAN_write;
	kept->has_private |=
		kept->edit_no.p &&
		!str_eq(variables_mask(a, &before->job, before->text.text), before->text.text);
	if (!has_same_values(a, before, job, profile) ||
	    output_find_defect(a, profile, job, &before->text).field.p) {
		revision_drop_approval(kept);
		kept->verdict_no = str_c(NULL);
		kept->derived.n = kept->confirmed.n = kept->requests.n = 0;
		kept->is_outdated = kept->edit_no.p;
		return kept->edit_no.p ? PLAN_review : PLAN_write;
	}
	if (kept->is_outdated)
		return PLAN_review;
	if (!has_same_recipient(a, &before->job, job) || goes_elsewhere(a, before, job, profile))
		revision_drop_approval(kept);

	const bool is_judged = has_same_rules(a, before, job, profile);

	if (!is_judged)
		kept->verdict_no = str_c(NULL);
	if (!is_judged && !profile_has_role(profile, ROLE_CRITIC) && !kept->seen_no.p)
		return PLAN_write; /* nothing else could apply the new rules */
	if (reason != STOP_NONE && !stop_reason_is_external(reason) && kept->cause == KEPT_BY_row)
		return PLAN_review;
	if (reason != STOP_NONE && !only_awaits_decision(reason))
		return PLAN_critique;
	return is_judged && (kept->verdict_no.p || needs_person) ? PLAN_check : PLAN_critique;
}

static void set_today(struct arena *a, struct job *job, const struct profile *profile,
		      struct str today)
{
	if (str_eq(job->today, today))
		return;
	job_set_today(a, job, profile, today);
	standard_choose(a, job, profile);
}

void revision_plan(struct arena *a, const struct current_text *before, enum kept_cause cause,
		   const struct profile *profile, struct job *job)
{
	/* Without a campaign, unrelated profiles share their ids. */
	if (before->profile && !profile->campaign.p &&
	    !str_eq(before->profile->name, profile->name))
		return;

	struct arena *scratch = arena_new();
	struct kept *kept = arena_alloc(a, sizeof(*kept));
	const struct current_text current = fitted(a, before, profile);
	const struct str today = job->today;

	before = &current;
	if (before->profile)
		set_today(a, job, profile, before->job.today);
	*kept = before->standing;
	kept->cause = cause;
	kept->actor = kept->login = str_c(NULL);
	kept->plan = choose_plan(scratch, before, profile, job, kept);
	if (kept->plan != PLAN_write) {
		struct str *request = arena_array(a, struct str, kept->requests.n);
		const struct str for_person = revision_review_reason(kept);

		for (int i = 0; i < kept->requests.n; i++)
			request[i] = variables_mask(
				a, job, variables_mask(a, &before->job, kept->requests.text[i]));
		kept->requests.text = request;
		kept->changed_checks = changed_checks(a, scratch, before, job, profile);
		if (for_person.p || kept->plan != PLAN_review)
			kept->review_reason = for_person;
	}

	const bool is_same_case = kept->referral.p && before->profile &&
				  has_same_visible_values(scratch, before, job, profile);

	arena_free(scratch);
	if (kept->plan != PLAN_write && kept_attach(a, job, kept)) {
		if (standard_is_used(job) && !before->is_standard)
			job->standard = STR_OF(STANDARD_REVISED);
		return;
	}
	set_today(a, job, profile, today);
	/* With the standard text, no model could ask for a person again. */
	*kept = written_again(kept, is_same_case && standard_is_used(job));
	if (!kept_attach(a, job, kept)) /* the job leaves no room at all */
		job->stakes = kept->review_reason.p ? STAKES_HIGH : job->stakes;
}
