/*
 * tools/eval/file/stages.c - notes a job's state whenever it opens a call that a shorter loop would
 * not make.
 *
 * The calls before that one do not depend on max_refinements, so one run shows the outcome at each
 * lower cap. The state must be noted then, because later rulings can change which draft is best.
 */
#include "stages.h"

#include "core/job/excerpts.h"
#include "core/loop/one_shot.h"
#include "core/loop/refinement.h"

#include <sys/param.h>

/* Returns how many stages a job has gone past once it opens this call. */
static int stages_before(const struct call *call, const struct history *h)
{
	if (h->n_refinements > 0)
		return STAGE_CRITIQUE + h->n_refinements;
	if (call->want == WANT_CRITIQUE)
		return STAGE_CRITIQUE;
	return call->is_repair ? STAGE_REPAIRS : STAGE_FIRST_DRAFT;
}

/* Besides the checks, this applies the guards of loop_accept(). */
static struct stage_end without_critic(const struct draft *draft, const struct history *h)
{
	const struct excerpts *excerpts = h->job->spec.excerpts;
	const struct answer answer = answer_of_draft(draft);
	struct err unused;

	return (struct stage_end){
		draft->no,
		.is_released = one_shot_accepts(h, draft) && !(excerpts && excerpts->has_dropped) &&
			       output_may_release(h->profile, h->job, &answer, &unused),
		.micro_usd = h->cost_micro_usd};
}

void stages_note(struct stages *stages, const struct loop_output *out, const struct history *h)
{
	if (out->finished) {
		const enum stop_reason reason = out->finish.reason;
		const enum outcome outcome = stop_reason_outcome(reason);
		const bool is_released = outcome == OUTCOME_passed || outcome == OUTCOME_direct ||
					 reason == STOP_high_stakes;

		stages->stage[stages->n++] =
			(struct stage_end){out->finish.draft_no, is_released, h->cost_micro_usd};
		return;
	}
	for (const struct call *call = out->call; call && stages->n < stages_before(call, h);) {
		const struct draft *draft =
			call->is_repair ? h->refinement->draft : &h->draft[call->draft_no];

		stages->stage[stages->n] = stages->n < STAGE_CRITIQUE
						   ? without_critic(draft, h)
						   : (struct stage_end){history_best_draft(h),
									false, h->cost_micro_usd};
		stages->n++;
	}
}

/* ---- the record ---- */

static void put_value(struct json_out *o, const char *key, const struct answer *answer)
{
	if (fields_root(answer->field, answer->n_field)) {
		json_put_raw(o, key, answer_body(answer));
		return;
	}
	json_open(o, key, '{');
	if (!answer->n_field)
		json_put_str(o, "text", answer->text);
	for (int i = 0; i < answer->n_field; i++)
		json_put_pair(o, answer->field[i].name,
			      field_text(&answer->field[i], answer->text));
	json_close(o, '}');
}

/* Templates are filled in only for a draft that could be released. */
static void put_draft(struct json_out *o, struct arena *a, const struct history *h, int draft_no)
{
	const struct answer draft = answer_of_draft(&h->draft[draft_no]);
	struct err unused;

	put_value(o, "draft", &draft);
	if (h->profile->n_template && output_may_release(h->profile, h->job, &draft, &unused)) {
		const struct answer output = output_render(a, h->profile, h->job, &draft);

		put_value(o, "output", &output);
	}
}

struct str stages_record(struct arena *a, const struct stages *stages,
			 const struct loop_output *last, const struct history *h)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &text};
	bool is_written[LOOP_DRAFTS] = {false};

	json_open(&o, nullptr, '{');
	json_put_str(&o, "stop_reason", str_c(stop_reason_names[last->finish.reason]));
	json_put_str(&o, "day", h->job->today);
	json_put_optional(&o, "excerpts", excerpts_json(a, &h->job->spec));
	json_open(&o, "stages", '[');
	for (const struct stage_end *s = stages->stage; s < stages->stage + stages->n; s++) {
		json_open(&o, nullptr, '{');
		json_put_int(&o, "draft_no", s->draft_no);
		json_put_bool(&o, "is_released", s->is_released);
		json_put_int(&o, "micro_usd", s->micro_usd);
		if (s->draft_no >= 0 && !is_written[s->draft_no]) {
			put_draft(&o, a, h, s->draft_no);
			is_written[s->draft_no] = true;
		}
		json_close(&o, '}');
	}
	json_close(&o, ']');
	json_close(&o, '}');
	return arena_take(a, &text);
}

static bool read_stage(const struct json *item, struct job_record *record, struct stage_end *out)
{
	const struct json *draft = json_get(item, "draft"), *output = json_get(item, "output");
	int64_t no;

	if (!json_get_int(item, "draft_no", -1, LOOP_DRAFTS - 1, &no) ||
	    !json_get_bool(item, "is_released", &out->is_released) ||
	    !json_get_int(item, "micro_usd", 0, INT64_MAX / INT16_MAX, &out->micro_usd))
		return false;
	out->draft_no = (int)no;
	if (no >= 0 && draft) {
		record->draft[no] = draft;
		record->output[no] = output ? output : draft;
	}
	return no < 0 || record->draft[no];
}

bool stages_read(const struct json *value, struct job_record *out)
{
	const struct json *list = json_get(value, "stages");
	const size_t n = json_kind(list) == JSON_ARRAY ? json_size(list) : 0;
	struct str reason = {0};

	*out = (struct job_record){0};
	for (size_t i = 0; n > 0 && i < N_STAGES; i++)
		if (!read_stage(json_item(list, MIN(i, n - 1)), out, &out->stage[i]))
			return false;
	json_get_str(value, "excerpts", &out->excerpts);
	json_get_str(value, "stop_reason", &reason);
	out->stop_reason = stop_reason_read(reason);
	return n > 0 && out->stop_reason != STOP_NONE && json_get_str(value, "day", &out->day);
}

struct answer stages_answer(struct arena *a, const struct profile *profile,
			    const struct json *draft)
{
	int n;
	const struct str *name = profile_parts(profile, &n);
	struct str *text = arena_array(a, struct str, n);
	struct answer answer;

	for (int i = 0; i < n; i++) {
		text[i] = profile->schema ? json_text(a, draft) : STR_OF("");
		if (!profile->schema)
			json_get_str(draft, arena_str(a, name[i]).p, &text[i]);
	}
	answer_join(a, profile, text, &answer);
	return answer;
}
