/*
 * tools/eval/file/score.c - compares each draft of a job's record with the labels of its row.
 */
#include "score.h"

struct str stage_name(struct arena *a, int stage)
{
	static const char *const names[] = {[STAGE_FIRST_DRAFT] = "first draft",
					    [STAGE_REPAIRS] = "repairs",
					    [STAGE_CRITIQUE] = "critique"};

	return stage <= STAGE_CRITIQUE ? str_c(names[stage])
				       : arena_printf(a, "refinement %d", stage - STAGE_CRITIQUE);
}

struct scoring {
	struct eval *e;
	struct arena *a;
	const struct comparable **label;
	const struct schema *schema; /* may be NULL */
};

/* Returns whether all labelled values are right. Sets the members of *out about the final draft. */
static bool score_output(const struct scoring *s, const struct json *output, struct scored_job *out)
{
	const int n_column = s->e->options->n_expect;
	struct json_tree tree;
	struct err unused;
	bool is_right = true;

	out->mismatches = nullptr;
	out->output = nullptr;
	out->value = arena_array(s->a, struct str, n_column);
	if (!output || !json_tree_of(s->a, output, &tree, &unused))
		return false;
	out->output = tree.root;

	const struct value_schema *described =
		s->schema ? schema_describe(s->a, s->schema, tree.root) : nullptr;

	for (int i = 0; i < n_column; i++) {
		const struct label_column *c = &s->e->column[i];
		const struct comparable actual = comparable_at(s->a, tree.root, described, c->path);

		out->value[i] = actual.kind == JSON_NULL ? STR_OF("null") : actual.text;
		if (s->label[i])
			is_right &= label_matches(s->a, s->label[i], &actual, c->expect.path,
						  &out->mismatches);
	}
	return is_right;
}

/* Returns false if a verdict is missing. */
static bool add_verdicts(const struct scoring *s, const struct row_job *job,
			 const struct job_record *record, struct scored_job *out)
{
	const int stage[N_JUDGED_DRAFTS] = {STAGE_FIRST_DRAFT, FINAL_STAGE};

	for (int which = 0; which < N_JUDGED_DRAFTS; which++) {
		if (record->stage[stage[which]].draft_no < 0)
			continue;
		out->verdict[which] = criteria_verdicts(s->e, s->a, job->verdict[which]);
		if (!out->verdict[which])
			return false;
	}
	out->judged.is_right |= !out->judged.is_scored;
	out->judged.is_scored = true;
	for (int i = 0; i < s->e->options->criteria.n; i++)
		out->judged.is_right &=
			out->verdict[FINAL_DRAFT] && out->verdict[FINAL_DRAFT][i].is_met;
	return true;
}

static void score_record(const struct scoring *s, const struct eval_row *row,
			 const struct job_record *record, struct scored_job *out)
{
	bool is_right = false;

	for (int i = 0; i < N_STAGES; i++) {
		const struct stage_end *stage = &record->stage[i];

		if (i == 0 || stage->draft_no != stage[-1].draft_no)
			is_right = score_output(
				s, stage->draft_no < 0 ? nullptr : record->output[stage->draft_no],
				out);
		out->stage[i] = (struct result){.is_scored = row->is_labelled,
						.is_right = row->is_labelled && is_right,
						.is_released = stage->is_released,
						.micro_usd = stage->micro_usd};
	}
	out->judged = out->stage[FINAL_STAGE];
	out->stop_reason = record->stop_reason;
	out->is_read_in_parts = record->excerpts.p != nullptr;
}

const struct scored_row *score_row(struct eval *e, struct arena *a, const struct eval_row *row)
{
	struct scored_row *scored = arena_alloc(a, sizeof(*scored));

	scored->label = labels_of(e, a, row);
	for (int i = 0; i < e->options->n_profile; i++) {
		const struct row_job *job = &row->job[i];
		struct scored_job *out = &scored->job[i];

		if (job->state != JOB_VALID) {
			out->state = job->state == JOB_INVALID ? SCORE_INVALID : SCORE_FILTERED;
			continue;
		}

		const struct scoring s = {e, a, scored->label, job->profile->schema};
		struct json *doc = cache_get(&e->cache, job->record);
		struct job_record record;

		out->state = SCORE_UNFINISHED;
		if (stages_read(json_get(doc, "value"), &record)) {
			score_record(&s, row, &record, out);
			if (!e->judge || add_verdicts(&s, job, &record, out))
				out->state = SCORE_FINISHED;
		}
		json_free(doc);
	}
	line_file_check(e->ctx, &e->cache.spool);
	return scored;
}
