/*
 * tools/judge/drafts.c - loads the job and the drafts that the judge is asked about.
 *
 * The drafts usually belong to one job. In an evaluation they belong to two, whose profiles may
 * have different fields, rules and private variables. The judge then sees the same job and rules in
 * both orders, and nothing that either profile keeps private.
 */
#include "drafts.h"

#include "core/job/excerpts.h"
#include "core/job/values.h"
#include "core/job/variables.h"
#include "core/record/decision.h"
#include "core/record/row.h"

#include <sys/param.h>

enum { DRAFTS_MAX = 2, TEXT_BYTES_MAX = 4 * MESSAGE_BYTES_MAX };

/* The columns of judge_drafts. */
enum {
	COLUMN_ID,
	COLUMN_PAYLOAD,
	COLUMN_SHA,
	COLUMN_PROFILE,
	COLUMN_TEXT,
	COLUMN_FIELDS,
	COLUMN_VALUES,
	COLUMN_IS_BASELINE,
	COLUMN_EXCERPTS
};

/* A draft, with its job and that job's pinned profile version. */
struct side {
	const struct profile *profile;
	struct job *job;
	struct draft draft;
};

static bool read_side(struct arena *a, const struct pg_rows *rows, int i, struct profiles *profiles,
		      struct side *side, struct err *err)
{
	const struct job_row row = {.id = pg_text(rows, i, COLUMN_ID),
				    .payload = pg_bytes(rows, a, i, COLUMN_PAYLOAD),
				    .formatted_values = pg_text(rows, i, COLUMN_VALUES)};
	const uint8_t *sha = (const uint8_t *)pg_bytes(rows, a, i, COLUMN_SHA).p;
	const struct answer text = decision_stored_text(
		a, arena_str(a, pg_text(rows, i, COLUMN_TEXT)), pg_text(rows, i, COLUMN_FIELDS));

	side->job = arena_alloc(a, sizeof(*side->job));
	if (profiles_pinned(profiles, sha, pg_text(rows, i, COLUMN_PROFILE), &side->profile, err) !=
		    ST_OK ||
	    !job_load(a, &row, side->profile, side->job, err))
		return false;
	excerpts_restore(a, &side->job->spec, pg_text(rows, i, COLUMN_EXCERPTS));
	side->draft = draft_of_answer(&text);
	return true;
}

/* ---- drafts of two profiles ---- */

static struct str mask_part(struct arena *a, const void *job, struct str text, int no)
{
	return variables_mask(a, job, text);
}

/* A draft may quote a value that its own profile shows to models and the other does not. */
static void mask_draft(struct arena *a, struct draft *draft, const struct job *other)
{
	const struct answer text = answer_of_draft(draft);
	const struct answer masked = answer_edit_parts(a, &text, mask_part, other);

	*draft = draft_of_answer(&masked);
}

static bool has_constraint(const struct profile *profile, const struct localized *constraint,
			   struct str locale)
{
	for (int i = 0; i < profile->n_constraint; i++)
		if (str_eq(localized_text(&profile->constraint[i], locale),
			   localized_text(constraint, locale)))
			return true;
	return false;
}

static struct str rule_of(struct arena *a, const struct check *check, const struct job_spec *spec)
{
	struct buf rule = BUF(TEXT_BYTES_MAX);

	buf_printf(&rule, "%.*s: ", STR_ARG(check->field));
	check_describe(check, spec, &rule);
	return arena_take(a, &rule);
}

static bool has_check(struct arena *a, const struct profile *profile, const struct check *check,
		      const struct job_spec *spec)
{
	const struct str rule = rule_of(a, check, spec);

	for (int i = 0; i < profile->n_check; i++)
		if (str_eq(rule_of(a, &profile->check[i], spec), rule))
			return true;
	return false;
}

/* A rule that only one of the writers was given would decide the verdict in that writer's favor. */
static void keep_shared_rules(struct arena *a, struct profile *profile, const struct profile *other,
			      const struct job_spec *spec)
{
	struct localized *constraint = arena_array(a, struct localized, profile->n_constraint);
	struct check *check = arena_array(a, struct check, profile->n_check);
	int n_constraint = 0, n_check = 0;

	for (int i = 0; i < profile->n_constraint; i++)
		if (has_constraint(other, &profile->constraint[i], spec->locale))
			constraint[n_constraint++] = profile->constraint[i];
	for (int i = 0; i < profile->n_check; i++)
		if (has_check(a, other, &profile->check[i], spec))
			check[n_check++] = profile->check[i];
	profile->constraint = constraint;
	profile->n_constraint = n_constraint;
	profile->check = check;
	profile->n_check = n_check;
}

/* Shows whatever either writer saw of the sources, so that neither seems to invent a fact. */
static void join_excerpts(struct arena *a, struct job_spec *spec, const struct job_spec *other)
{
	const struct excerpts *own = spec->excerpts, *more = other->excerpts;

	spec->excerpts = nullptr;
	if (!own || !more || sources_bytes(spec) != sources_bytes(other))
		return;

	struct span *all = arena_array(a, struct span, own->n + more->n);
	int n = 0;

	for (int i = 0, k = 0; i < own->n || k < more->n;) {
		const bool is_own =
			k == more->n || (i < own->n && own->span[i].at < more->span[k].at);
		const struct span next = is_own ? own->span[i++] : more->span[k++];

		if (n > 0 && next.at < span_end(all[n - 1]))
			all[n - 1].n = MAX(all[n - 1].n, span_end(next) - all[n - 1].at);
		else
			all[n++] = next;
	}
	(void)!excerpts_apply(a, spec, (struct excerpts){.span = all, .n = n});
}

/* Returns the side whose job the judge sees, or NULL. That is the baseline, which has every
 * variable that either draft can rely on, unless the candidate has made one of them private. */
static const struct side *choose_job(const struct side *baseline, const struct side *candidate,
				     struct err *err)
{
	if (!variables_exposed(candidate->job, baseline->job).p)
		return baseline;
	const struct str name = variables_exposed(baseline->job, candidate->job);

	return !name.p ? candidate
		       : ERR_SET(err, nullptr,
				 "variables.%s: is private in the baseline, but the judge would "
				 "see it; declare it as private, and evaluate the profile again",
				 name.p);
}

enum status drafts_load(const struct pg_rows *rows, struct profiles *profiles,
			const struct judge_prompts *prompts, struct history *history,
			struct err *err)
{
	struct arena *a = history->arena;
	const int n = pg_n(rows);
	struct side side[DRAFTS_MAX];
	struct side *baseline = nullptr, *candidate = nullptr;

	if (n < 1 || n > DRAFTS_MAX)
		BUG("the judge was asked about %d drafts", n);
	for (int i = 0; i < n; i++) {
		if (!read_side(a, rows, i, profiles, &side[i], err))
			return ST_INVALID;
		if (pg_bool(rows, i, COLUMN_IS_BASELINE)) {
			baseline = &side[i];
			candidate = &side[1 - i];
		}
	}
	const struct side *shown = baseline ? choose_job(baseline, candidate, err) : &side[0];

	if (!shown)
		return ST_INVALID;
	const enum language language = shown->job->spec.language;
	struct profile *profile = arena_alloc(a, sizeof(*profile));

	*profile = *shown->profile;
	profile->critique = CRITIQUE_JSON; /* each issue must quote the draft */
	profile->prompt[language][ROLE_CRITIC] = prompts->strict[language];
	profile->candidate[language].compare = prompts->compare[language];
	if (baseline) {
		const struct side *other = shown == baseline ? candidate : baseline;

		keep_shared_rules(a, profile, other->profile, &shown->job->spec);
		join_excerpts(a, &shown->job->spec, &other->job->spec);
		mask_draft(a, &baseline->draft, candidate->job);
		mask_draft(a, &candidate->draft, baseline->job);
	}
	history->profile = profile;
	history->job = shown->job;
	for (int i = 0; i < pg_n(rows); i++)
		history_add_draft(history, &side[i].draft);
	return ST_OK;
}
