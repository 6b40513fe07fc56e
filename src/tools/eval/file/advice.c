/*
 * tools/eval/file/advice.c - says in one sentence where a profile's loop should stop.
 *
 * Each earlier stage is compared with the whole loop on the same rows. The first rule that applies
 * decides:
 *
 *  1. A stage is no worse in right or wrong releases: stop there, unless the sample is too small.
 *  2. A stage releases clearly fewer wrong outputs, with more reviews: name the break-even price.
 *  3. The loop clearly differs from the stage without a critic: say what it buys.
 *  4. The sample is too small.
 *
 * A run without a critic is only estimated, so a change of mode is proposed as a second profile.
 */
#include "totals.h"

#include <math.h>

/* A step that helps 3% of all rows shows that in 100 of them, 19 times in 20. */
enum { ROWS_TO_SHOW_NO_GAIN = 100 };
/* Below this many reviews, preventing a wrong release is likely to be worth it. */
enum { REVIEWS_PER_WRONG_OUTPUT = 5 };

struct advisor {
	struct arena *a;
	const struct profile_totals *t;
	const int *final; /* the counts of the whole loop */
	bool has_rival_critic;
};

static const int *counts_at(const struct advisor *v, int stage)
{
	return v->t->step[stage].tally.count;
}

static bool differs_clearly(const struct advisor *v, int stage, enum measure m)
{
	return interval_excludes_zero(change_interval(&v->t->step[stage].to_final, m));
}

static bool differs_clearly_at_all(const struct advisor *v, int stage)
{
	return differs_clearly(v, stage, RIGHT) || differs_clearly(v, stage, WRONG);
}

/* Repairs cost nothing until a check fails, so they are given up only if they do harm. */
static bool is_candidate(const struct advisor *v, int stage)
{
	if (stage == STAGE_FIRST_DRAFT)
		return v->t->last_stage == STAGE_REPAIRS && differs_clearly_at_all(v, stage);
	return stage != STAGE_REPAIRS || v->t->has_critic;
}

static bool is_no_worse(const int *one, const int *other)
{
	return one[RIGHT] >= other[RIGHT] && one[WRONG] <= other[WRONG];
}

/* The reviews that the more careful side needs for each wrong release that it prevents. */
static double reviews_per_wrong(const int *careful, const int *other)
{
	return 1 + (double)(other[RIGHT] - careful[RIGHT]) / (other[WRONG] - careful[WRONG]);
}

static const char *how_to_stop_at(const struct advisor *v, int stage)
{
	if (stage >= STAGE_CRITIQUE)
		return arena_printf(v->a, "Set `max_refinements: %d`", stage - STAGE_CRITIQUE).p;
	return stage == STAGE_REPAIRS ? "Try `mode: repair` in a second --profile"
				      : "Try `mode: oneshot` in a second --profile";
}

/* Returns "170 right and 3 wrong outputs with 27 reviews". */
static const char *outputs_of(const struct advisor *v, const int *counts)
{
	return arena_printf(v->a, "%d right and %d wrong outputs with %d review%s", counts[RIGHT],
			    counts[WRONG], counts[REVIEWED], plural(counts[REVIEWED]))
		.p;
}

/* Describes the outputs of an earlier stage, beside those of the whole loop. */
static const char *releases(const struct advisor *v, int stage)
{
	return arena_printf(v->a, "%s, where the whole loop released %s",
			    outputs_of(v, counts_at(v, stage)), outputs_of(v, v->final))
		.p;
}

/* Advice about the cap keeps the critic, so this clause says whether that is worth it. */
static const char *about_critic(const struct advisor *v, int stage)
{
	const int *with = counts_at(v, stage), *without = counts_at(v, STAGE_REPAIRS);

	if (stage < STAGE_CRITIQUE || !v->t->has_critic || with[WRONG] >= without[WRONG] ||
	    !differs_clearly_at_all(v, STAGE_REPAIRS))
		return "";
	if (with[RIGHT] >= without[RIGHT])
		return arena_printf(v->a,
				    "; keep the critic, which cuts wrong releases "
				    "from %d to %d",
				    without[WRONG], with[WRONG])
			.p;
	return arena_printf(v->a,
			    "; the critic itself pays only if a wrong output costs you more than "
			    "%.1f reviews",
			    reviews_per_wrong(with, without))
		.p;
}

static struct str stop_at_no_loss(const struct advisor *v)
{
	const struct tally *whole = &v->t->step[FINAL_STAGE].tally;
	int best = -1;

	for (int stage = 0; stage < v->t->last_stage; stage++)
		if (is_candidate(v, stage) && is_no_worse(counts_at(v, stage), v->final) &&
		    (whole->n_scored >= ROWS_TO_SHOW_NO_GAIN || differs_clearly_at_all(v, stage)) &&
		    (best < 0 || !is_no_worse(counts_at(v, best), counts_at(v, stage))))
			best = stage;
	if (best < 0)
		return str_c(nullptr);

	const int *counts = counts_at(v, best);
	const int64_t micro_usd = v->t->step[best].tally.micro_usd;
	const char *cost =
		micro_usd == whole->micro_usd
			? ""
			: arena_printf(v->a, "for %.0f%% of the cost ",
				       floor(100 * (double)micro_usd / (double)whole->micro_usd))
				  .p;

	return arena_printf(v->a, "%s, because %sit would have released %s%s.",
			    how_to_stop_at(v, best), cost,
			    is_no_worse(v->final, counts) ? "as many right and wrong outputs"
							  : releases(v, best),
			    about_critic(v, best));
}

static struct str trade_reviews_for_safety(const struct advisor *v)
{
	double lowest = INFINITY;
	int best = -1;

	for (int stage = 0; stage < v->t->last_stage; stage++) {
		const int *counts = counts_at(v, stage);

		if (is_candidate(v, stage) && counts[WRONG] < v->final[WRONG] &&
		    differs_clearly(v, stage, WRONG) &&
		    reviews_per_wrong(counts, v->final) < lowest) {
			lowest = reviews_per_wrong(counts, v->final);
			best = stage;
		}
	}
	if (best < 0)
		return str_c(nullptr);
	if (lowest > REVIEWS_PER_WRONG_OUTPUT)
		return arena_printf(
			v->a,
			"Keep the loop as it is, unless a wrong output costs you more "
			"than %.0f reviews: stopping after %s%s would have released %s.",
			lowest, best > STAGE_CRITIQUE ? "" : "the ", stage_name(v->a, best).p,
			releases(v, best));
	return arena_printf(
		v->a,
		"%s if a wrong output costs you more than %.1f reviews, because it would "
		"have released %s.",
		how_to_stop_at(v, best), lowest, releases(v, best));
}

static struct str weigh_critic(const struct advisor *v)
{
	const int *without = counts_at(v, STAGE_REPAIRS);

	if (!v->t->has_critic && v->final[WRONG] && v->has_rival_critic)
		return arena_printf(v->a,
				    "Without a critic, %d wrong output%s released, so weigh that "
				    "against the profiles that have one.",
				    v->final[WRONG], v->final[WRONG] == 1 ? " was" : "s were");
	if (!v->t->has_critic && v->final[WRONG])
		return arena_printf(
			v->a,
			"Try a critic in a second --profile, to see whether it prevents "
			"the %d wrong release%s.",
			v->final[WRONG], plural(v->final[WRONG]));
	if (!v->t->has_critic && v->t->step[FINAL_STAGE].tally.n_scored >= ROWS_TO_SHOW_NO_GAIN)
		return STR_OF("Add no critic, because this profile released no wrong output.");
	if (!v->t->has_critic || !differs_clearly_at_all(v, STAGE_REPAIRS))
		return str_c(nullptr);
	if (v->final[RIGHT] < without[RIGHT])
		return arena_printf(
			v->a,
			"Keep the critic only if a wrong output costs you more than %.1f "
			"reviews, because repairs alone would have released %s; "
			"otherwise try `mode: repair` in a second --profile.",
			reviews_per_wrong(v->final, without), releases(v, STAGE_REPAIRS));

	int enough = STAGE_CRITIQUE;

	while (!is_no_worse(counts_at(v, enough), v->final))
		enough++;
	if (enough == v->t->last_stage)
		return arena_printf(v->a,
				    "Keep the critic and `max_refinements: %d`, because repairs "
				    "alone would have released %s.",
				    enough - STAGE_CRITIQUE, releases(v, STAGE_REPAIRS));
	return arena_printf(v->a,
			    "Keep the critic, because repairs alone would have released %s; "
			    "`max_refinements: %d` was enough here, but the sample is too small to "
			    "rely on that.",
			    releases(v, STAGE_REPAIRS), enough - STAGE_CRITIQUE);
}

struct str advice_for(struct arena *a, const struct profile_totals *t, bool has_rival_critic)
{
	const struct tally *whole = &t->step[FINAL_STAGE].tally;
	const struct advisor v = {a, t, whole->count, has_rival_critic};

	if (!whole->n_scored)
		return str_c(
			t->judged.n_scored && t->has_critic
				? "Try `mode: repair` in a second --profile, to see what the "
				  "critic buys by your criteria."
				: "Label some rows, and pass --expect, to see which steps pay.");

	struct str advice = stop_at_no_loss(&v);

	if (!advice.p)
		advice = trade_reviews_for_safety(&v);
	if (!advice.p)
		advice = weigh_critic(&v);
	if (!advice.p)
		advice = arena_printf(a,
				      "The sample of %d labelled row%s is too small to tell which "
				      "steps pay.",
				      whole->n_scored, plural(whole->n_scored));
	return advice;
}
