/*
 * tools/eval/file/figures.c - writes the totals as the JSON of --json, from which text.c prints the
 * report. config/manual/evaluation.md describes its members.
 */
#include "totals.h"

#include "base/number/decimal.h"

#include <math.h>
#include <stdlib.h>

static const char *const metric_names[N_MEASURES] = {"right_rate", "wrong_rate",
						     "needs_review_rate"};

struct report_writer {
	const struct eval *e;
	struct arena *a;
	struct json_out *o;
	bool has_critic; /* any of the profiles */
};

static void put_double(const struct report_writer *w, const char *key, double value)
{
	json_put_raw(w->o, key, isnan(value) ? STR_OF("null") : arena_printf(w->a, "%.6f", value));
}

static void put_interval(const struct report_writer *w, const char *key, struct interval interval)
{
	put_double(w, key, interval.value);
	put_double(w, arena_printf(w->a, "%s_low", key).p, interval.low);
	put_double(w, arena_printf(w->a, "%s_high", key).p, interval.high);
}

static void open_metric(const struct report_writer *w, const char *name)
{
	json_open(w->o, nullptr, '{');
	json_put_str(w->o, "metric", str_c(name));
}

/* The judge's opinion changes neither reviews nor costs, and labels alone decide nothing else. */
static bool has_metric(const struct report_writer *w, enum measure m, bool is_judged)
{
	return is_judged ? m != REVIEWED : m == REVIEWED || w->e->n_labelled > 0;
}

/* ---- one profile ---- */

static void put_metrics(const struct report_writer *w, const struct tally *tally, bool is_judged)
{
	struct interval cost = interval_of_mean(tally->cost);

	json_open(w->o, "metrics", '[');
	for (enum measure m = 0; m < N_MEASURES; m++) {
		if (!has_metric(w, m, is_judged))
			continue;
		open_metric(w, metric_names[m]);
		json_put_int(w->o, "n", tally_rate(tally, m).n);
		json_put_int(w->o, "n_value", tally->count[m]);
		put_interval(w, "value", interval_of_rate(tally_rate(tally, m)));
		json_close(w->o, '}');
	}
	if (!is_judged) {
		cost.low = cost.low < 0 ? 0 : cost.low;
		open_metric(w, "cost_per_1000_jobs");
		put_interval(w, "value", cost);
		json_close(w->o, '}');
	}
	json_close(w->o, ']');
}

static void put_counts(const struct report_writer *w, const struct tally *tally)
{
	json_put_int(w->o, "right", tally->count[RIGHT]);
	json_put_int(w->o, "wrong", tally->count[WRONG]);
	json_put_int(w->o, "reviewed", tally->count[REVIEWED]);
	json_put_usd(w->o, "cost_usd", tally->micro_usd);
}

/* A generator gets other instructions if no critic follows it, and the cap on refinements decides
 * how much of a long source fits a job's budget. */
static bool is_estimate(const struct profile_totals *t, int stage)
{
	return stage < t->last_stage &&
	       ((t->has_critic && stage < STAGE_CRITIQUE) || t->n_read_in_parts > 0);
}

static void put_step(const struct report_writer *w, const char *key, const struct profile_totals *t,
		     int stage)
{
	json_open(w->o, key, '{');
	json_put_str(w->o, "name", stage_name(w->a, stage));
	put_counts(w, &t->step[stage].tally);
	json_put_int(w->o, "fixed", t->step[stage].n_fixed);
	json_put_int(w->o, "broken", t->step[stage].n_broken);
	json_put_bool(w->o, "is_estimate", is_estimate(t, stage));
	json_close(w->o, '}');
}

/* The critique changes no draft, so it is a step only if nothing follows it. */
static void put_steps(const struct report_writer *w, const struct profile_totals *t)
{
	json_open(w->o, "steps", '[');
	for (int stage = 0; stage <= t->last_stage; stage++)
		if (stage != STAGE_CRITIQUE || stage == t->last_stage)
			put_step(w, nullptr, t, stage);
	json_close(w->o, ']');
	if (t->has_critic && t->last_stage > STAGE_CRITIQUE)
		put_step(w, "critique_only", t, STAGE_CRITIQUE);
}

static int by_frequency(const void *a, const void *b)
{
	const struct path_totals *one = a, *other = b;

	return one->n_wrong != other->n_wrong ? other->n_wrong - one->n_wrong
					      : str_cmp(one->path, other->path);
}

static void put_paths(const struct report_writer *w, struct profile_totals *t)
{
	qsort(t->path, (size_t)t->n_path, sizeof(*t->path), by_frequency);
	json_open(w->o, "paths", '[');
	for (const struct path_totals *p = t->path; p < t->path + t->n_path; p++) {
		json_open(w->o, nullptr, '{');
		json_put_str(w->o, "path", p->path);
		json_put_int(w->o, "wrong", p->n_wrong);
		json_put_int(w->o, "released", p->n_released);
		json_put_int(w->o, "missing", p->n_missing);
		json_put_int(w->o, "extra", p->n_extra);
		json_close(w->o, '}');
	}
	json_close(w->o, ']');
}

static void put_review_reasons(const struct report_writer *w, const struct profile_totals *t)
{
	json_open(w->o, "review_reasons", '{');
	for (enum stop_reason reason = 0; reason < N_STOP_REASONS; reason++)
		if (t->n_reviews[reason])
			json_put_int(w->o, stop_reason_names[reason], t->n_reviews[reason]);
	json_close(w->o, '}');
}

static void put_criteria(const struct report_writer *w, const struct profile_totals *t)
{
	const struct criteria *criteria = &w->e->options->criteria;

	json_open(w->o, "judged", '{');
	json_put_int(w->o, "rows", t->judged.n_scored);
	json_put_int(w->o, "right", t->judged.count[RIGHT]);
	json_put_int(w->o, "wrong", t->judged.count[WRONG]);
	json_put_bool(w->o, "omits_templates", t->has_templates);
	put_metrics(w, &t->judged, true);
	json_close(w->o, '}');
	json_open(w->o, "criteria", '[');
	for (int i = 0; i < criteria->n; i++) {
		json_open(w->o, nullptr, '{');
		json_put_str(w->o, "name", criteria->item[i].name);
		json_put_int(w->o, "judged", t->criterion[i].n_judged);
		json_put_int(w->o, "first", t->criterion[i].n_met[FIRST_DRAFT]);
		json_put_int(w->o, "final", t->criterion[i].n_met[FINAL_DRAFT]);
		json_put_int(w->o, "failed_and_released", t->criterion[i].n_failed_and_released);
		json_close(w->o, '}');
	}
	json_close(w->o, ']');
}

static void put_profile(const struct report_writer *w, const struct profile *profile,
			struct profile_totals *t)
{
	const struct tally *final = &t->step[FINAL_STAGE].tally;

	json_open(w->o, nullptr, '{');
	json_put_str(w->o, "name", profile->name);
	json_put_int(w->o, "rows", final->n);
	json_put_int(w->o, "labelled", final->n_scored);
	put_counts(w, final);
	json_put_int(w->o, "high_stakes", t->n_high_stakes);
	json_put_int(w->o, "filtered", t->n_filtered);
	json_put_int(w->o, "invalid", t->n_invalid);
	json_put_int(w->o, "unfinished", t->n_unfinished);
	json_put_int(w->o, "cached", t->n_cached);
	put_metrics(w, final, false);
	put_paths(w, t);
	put_review_reasons(w, t);
	put_steps(w, t);
	json_put_str(w->o, "advice", advice_for(w->a, t, w->has_critic));
	if (w->e->judge)
		put_criteria(w, t);
	json_close(w->o, '}');
}

/* ---- two profiles ---- */

static void put_finding(const struct report_writer *w, const char *metric, struct interval change,
			double size)
{
	const char *direction = size == 0 ? "same" : change.value > 0 ? "more" : "less";

	open_metric(w, metric);
	put_interval(w, "difference", change);
	json_put_str(w->o, "direction", str_c(direction));
	json_put_raw(w->o, "size", arena_printf(w->a, "%.15g", size));
	json_put_bool(w->o, "could_be_chance", size != 0 && !interval_excludes_zero(change));
	json_close(w->o, '}');
}

/* The change of a rate in 1,000 jobs is rounded, but never to zero. */
static double jobs_in_1000(double change)
{
	return isnan(change) || change == 0 ? 0 : fmax(1, round(1000 * fabs(change)));
}

static double to_cents(double usd)
{
	return isnan(usd) ? 0 : round(100 * fabs(usd)) / 100;
}

static void put_findings(const struct report_writer *w, const struct change_tally *change,
			 bool is_judged)
{
	const struct interval cost = interval_of_mean(change->cost);

	json_open(w->o, is_judged ? "judged_findings" : "findings", '[');
	for (enum measure m = 0; m < N_MEASURES; m++) {
		const struct interval rate = change_interval(change, m);

		if (has_metric(w, m, is_judged))
			put_finding(w, metric_names[m], rate, jobs_in_1000(rate.value));
	}
	if (!is_judged)
		put_finding(w, "cost_per_1000_jobs", cost, to_cents(cost.value));
	json_close(w->o, ']');
}

static void put_comparison(const struct report_writer *w, int i, const struct profile_totals *t)
{
	json_open(w->o, nullptr, '{');
	json_put_str(w->o, "baseline", w->e->profile[0]->name);
	json_put_str(w->o, "candidate", w->e->profile[i]->name);
	json_put_int(w->o, "n_pairs", t->from_first.n);
	put_findings(w, &t->from_first, false);
	if (w->e->judge)
		put_findings(w, &t->judged_from_first, true);
	json_close(w->o, '}');
}

/* ---- the gate ---- */

static int64_t limit_of(const struct eval *e, enum measure m)
{
	return m == WRONG ? e->options->max_wrong : e->options->max_reviews;
}

static bool exceeds(const struct eval *e, const struct profile_totals *t, enum measure m)
{
	const struct rate rate = tally_rate(&t->judged, m);

	return limit_of(e, m) != NO_GATE && (int64_t)rate.k * SHARE_SCALE > limit_of(e, m) * rate.n;
}

const char *totals_exceeded_option(const struct eval *e, const struct profile_totals *t)
{
	if (exceeds(e, t, WRONG))
		return exceeds(e, t, REVIEWED) ? "--max-wrong and --max-reviews" : "--max-wrong";
	return exceeds(e, t, REVIEWED) ? "--max-reviews" : nullptr;
}

static void put_gate(const struct report_writer *w, const struct profile_totals *t, enum measure m)
{
	const struct rate rate = tally_rate(&t->judged, m);

	if (limit_of(w->e, m) == NO_GATE)
		return;
	open_metric(w, metric_names[m]);
	json_put_raw(w->o, "limit", str_c(decimal_format(limit_of(w->e, m), SHARE_SCALE).text));
	json_put_int(w->o, "n", rate.n);
	json_put_int(w->o, "n_value", rate.k);
	json_put_bool(w->o, "is_exceeded", exceeds(w->e, t, m));
	json_close(w->o, '}');
}

struct str totals_json(const struct eval *e, struct profile_totals *totals)
{
	const int n = e->options->n_profile;
	struct buf text = BUF(TERMINAL_BYTES_MAX);
	struct json_out o = {.buf = &text};
	struct report_writer w = {.e = e, .a = e->ctx->a, .o = &o};

	for (int i = 0; i < n; i++)
		w.has_critic |= totals[i].has_critic;
	json_open(&o, nullptr, '{');
	json_put_str(&o, "input", str_c(e->input_name));
	json_put_int(&o, "labelled", e->n_labelled);
	json_put_usd(&o, "spent_usd", e->budget.spent_micro_usd);
	json_put_bool(&o, "is_simulated", e->ctx->settings.simulator_url != nullptr);
	if (e->judge)
		json_put_str(&o, "judge", e->judge->id);
	json_open(&o, "profiles", '[');
	for (int i = 0; i < n; i++)
		put_profile(&w, e->profile[i], &totals[i]);
	json_close(&o, ']');
	json_open(&o, "comparisons", '[');
	for (int i = 1; i < n; i++)
		put_comparison(&w, i, &totals[i]);
	json_close(&o, ']');
	json_open(&o, "gate", '[');
	put_gate(&w, &totals[n - 1], WRONG);
	put_gate(&w, &totals[n - 1], REVIEWED);
	json_close(&o, ']');
	json_close(&o, '}');
	return arena_take(w.a, &text);
}
