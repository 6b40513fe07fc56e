/*
 * tools/profile_test/seed.c - makes test cases from rows.
 *
 *  1. The real loop runs on each row until it asks for the first critique. That draft has passed
 *     its hard checks, and becomes the unchanged case.
 *  2. The generator's model edits a copy of each draft. Its targets take turns: each of the
 *     profile's categories, and then each of its constraints.
 *  3. It edits an extra copy, this time only for facts, constraints and the like, because those
 *     defects do the most harm.
 *  4. The program swaps two values in another copy, if the row has two of a kind. It prefers
 *     figures, because a critic that notices "Dear HP-204240" may still miss swapped amounts.
 *
 * A copy that fails a further check is dropped, because no critic would ever get to see it.
 */
#include "seed.h"

#include "base/locale/locale.h"
#include "base/os/clock.h"
#include "base/text/text.h"
#include "core/job/variables.h"
#include "core/loop/cap.h"
#include "core/loop/format.h"
#include "core/loop/loop.h"
#include "targets.h"

#include <stdlib.h>
#include <sys/param.h>

enum {
	EDIT_BYTES_MAX = 400, /* a long sentence in any language */
	REASON_BYTES_MAX = 400,
	VALUE_BYTES_MAX = 60,	   /* a longer text is no single value */
	SHARED_NAME_BYTES_MIN = 4, /* "old_plan" and "new_plan" are of a kind */
	SWAPS_TRIED_MAX = 50,	   /* for one draft; each runs the checks */
	FIGURE_SWAPS_IN_A_ROW = 2, /* before other values get a turn */
};

struct seeder {
	struct arena *a; /* of the cases */
	const struct profile *profile;
	struct sampled_row *row;
	struct test_cases cases;
	bool seeds_extras; /* it is at the third step */
};

/* ---- drafts ---- */

static void keep_draft(struct seeder *s, struct sampled_row *row, const struct draft *draft)
{
	struct arena *a = s->a;
	struct calculation *copy = arena_array(a, struct calculation, draft->calculations.n);
	const struct answer answer = answer_of_draft(draft);

	row->text.draft = test_copy_draft(a, s->profile, &answer);
	for (int i = 0; i < draft->calculations.n; i++) {
		copy[i] = draft->calculations.item[i];
		copy[i].figure = arena_str(a, copy[i].figure);
		copy[i].formula = arena_str(a, copy[i].formula);
	}
	row->text.draft.calculations = draft->calculations;
	row->text.draft.calculations.item = copy;
}

/* A loop that ends before its first critique, such as for a failed check, yields no case. */
static enum question_state step(struct seeder *s, struct question *q,
				const struct loop_input *input)
{
	struct sampled_row *row = &s->row[q->no];
	struct loop_output out;

	if (loop_step(row->loop, input, &out) != ST_OK || !out.call)
		return QUESTION_ANSWERED;
	q->history = *loop_history(row->loop);
	if (out.call->want == WANT_CRITIQUE) {
		keep_draft(s, row, &q->history.draft[out.call->draft_no]);
		q->history.n_draft = 0;
		return QUESTION_ANSWERED;
	}
	q->call = *out.call;
	return QUESTION_CONTINUES;
}

static enum status start_loop(void *owner, struct question *q, struct err *err)
{
	struct seeder *s = owner;
	struct sampled_row *row = &s->row[q->no];
	struct job *job = &row->line.job;

	arc4random_buf(job->salt, sizeof(job->salt));
	job->batch_api = false;
	row->loop = loop_new(q->history.arena, job, s->profile);
	step(s, q,
	     &(struct loop_input){.type = INPUT_started, .at_ms = clock_unix_ms(), .call_no = -1});
	return ST_OK;
}

static enum question_state read_draft(void *owner, struct question *q,
				      const struct response *response)
{
	return step(owner, q,
		    &(struct loop_input){.type = INPUT_responded,
					 .at_ms = clock_unix_ms(),
					 .call_no = q->call.no,
					 .response = *response});
}

/* ---- copies ---- */

static struct defects rejection(enum defect kind, struct str detail)
{
	struct defects defects = DEFECT(kind);

	defects.detail[kind] = detail;
	return defects;
}

/* The same defect twice would make the sample look larger than it is. */
static bool is_known(const struct seeder *s, const struct critic_test_case *copy)
{
	for (const struct critic_test_case *t = s->cases.text; t < s->cases.text + s->cases.n_text;
	     t++)
		if (t->clean == copy->clean &&
		    str_eq(draft_body(&t->draft), draft_body(&copy->draft)))
			return true;
	return false;
}

/* Adds the copy of a clean case that has the edit in @copy, or returns what is wrong with it. */
static struct defects add_copy(struct seeder *s, struct arena *scratch,
			       struct critic_test_case copy)
{
	const struct history h = {.arena = scratch, .job = copy.job, .profile = s->profile};
	struct draft before = copy.draft, after;
	struct str old = copy.old, new = copy.new;
	const struct str scope = critic_test_scope(&before, &old, &new);
	const int64_t at = str_find(scope, old, 0);

	if (at < 0 || str_find(scope, old, (size_t)at + 1) >= 0 ||
	    !critic_test_seed(s->a, h.profile, &copy.draft, copy.old, copy.new))
		return rejection(DEFECT_FORMAT,
				 STR_OF("replace must occur exactly once in the draft"));
	if (draft_repeats(&copy.draft, &before))
		return rejection(DEFECT_FORMAT, STR_OF("with must differ from replace"));
	if (copy.is_extra && is_known(s, &copy))
		return (struct defects){0};

	const struct answer answer = answer_of_draft(&copy.draft);
	const struct defects defects = history_find_defects(&h, &answer);

	if (defects.kinds)
		return defects;
	after = copy.draft;
	history_check_draft(&h, &before);
	history_check_draft(&h, &after);
	for (int i = 0; i < after.n_result; i++)
		if (after.result[i].status == CHECK_FAILED &&
		    before.result[i].status != CHECK_FAILED)
			return rejection(DEFECT_CHECK, after.result[i].instruction);
	copy.old = arena_str(s->a, copy.old);
	copy.new = arena_str(s->a, copy.new);
	copy.reason = arena_str(s->a, copy.reason.n ? copy.reason : str_c(nullptr));
	copy.is_generated = true;
	s->cases.text[s->cases.n_text++] = copy;
	return (struct defects){0};
}

/* ---- defects from the model ---- */

/* A constraint may be for other languages. */
static bool applies(const struct profile *profile, int target, const struct job *job)
{
	const int no = test_call_target(profile, target) - profile->n_category;

	return no < 0 || localized_text(&profile->constraint[no], job->spec.locale).p;
}

/* Returns the target of a draft's extra defect, or -1. Every other draft gets the first one that is
 * about content, which is usually `fact`. None gets the target that it has had. */
static int extra_target(const struct seeder *s, struct arena *scratch, int clean)
{
	const int n_all = test_n_targets(s->profile);
	int *target = arena_array(scratch, int, n_all);
	int n = 0;

	for (int i = 0; i < n_all; i++)
		if (i != clean % n_all &&
		    test_is_content(test_target_name(scratch, s->profile, i)) &&
		    applies(s->profile, i, s->cases.text[clean].job))
			target[n++] = i;
	if (n == 0)
		return -1;
	return target[clean % 2 ? 0 : clean / 2 % n];
}

static enum status ask_for_defect(void *owner, struct question *q, struct err *err)
{
	const struct seeder *s = owner;
	const struct critic_test_case *clean = &s->cases.text[q->no % s->cases.n_clean];
	const struct model *model = &s->profile->model[ROLE_GENERATOR];
	const int target = s->seeds_extras ? extra_target(s, q->history.arena, q->no)
					   : q->no % test_n_targets(s->profile);

	if (target < 0 || !applies(s->profile, target, clean->job))
		return ST_OK;
	q->history.profile = s->profile;
	q->history.job = clean->job;
	history_add_draft(&q->history, &clean->draft);
	/* It reads a finished draft, so it needs the rules as the critic gets them. */
	q->call = (struct call){.role = ROLE_CRITIC,
				.want = WANT_DEFECT,
				.target = test_call_target(s->profile, target),
				.nonce = grader_nonce(),
				.model = model,
				.max_output_tokens = cap_first(s->profile, ROLE_CRITIC, model)};
	return ST_OK;
}

/* Models repeat the words around their edit, and those do not count. */
static bool is_small_edit(struct str draft, struct str old, struct str new)
{
	const size_t head = str_common_head(old, new);
	const size_t tail = str_common_tail(str_sub(old, head, old.n), str_sub(new, head, new.n));

	return MAX(old.n, new.n) - head - tail <= EDIT_BYTES_MAX &&
	       old.n - head - tail <= draft.n / 2;
}

static struct defects add_defect(struct seeder *s, const struct question *q,
				 const struct json *object)
{
	struct critic_test_case copy = s->cases.text[q->no % s->cases.n_clean];
	struct err err;

	if (!format_has_nonce(object, &q->call.nonce, &err) ||
	    !json_get_str(object, "replace", &copy.old) ||
	    !json_get_str(object, "with", &copy.new) ||
	    format_has_trace_of(copy.new, &q->call.nonce))
		return DEFECT(DEFECT_FORMAT);
	if (copy.old.n == 0) /* the draft has no room for such a defect */
		return (struct defects){0};
	if (!is_small_edit(draft_body(&copy.draft), copy.old, copy.new))
		return rejection(DEFECT_FORMAT,
				 STR_OF("the edit is too large; change fewer words"));
	if (json_get_str(object, "reason", &copy.reason))
		copy.reason = str_cut(str_trim(copy.reason), REASON_BYTES_MAX);
	copy.category = test_call_target_name(s->a, s->profile, q->call.target);
	copy.is_extra = s->seeds_extras;
	return add_copy(s, q->history.arena, copy);
}

/* A model gets a second try, and is told what was wrong with its first. */
static enum question_state read_defect(void *owner, struct question *q,
				       const struct response *response)
{
	struct json *object = nullptr;
	struct str text;
	enum shape shape;
	struct err err;

	if (!unwrap_object(response->text, &object, &text, &shape, &err))
		object = nullptr;
	q->call.defects = add_defect(owner, q, object);
	json_free(object);
	if (!q->call.defects.kinds || q->call.is_repeat)
		return QUESTION_ANSWERED;
	q->call.is_repeat = true;
	return QUESTION_CONTINUES;
}

/* ---- swapped values ---- */

/* Whether a writer could mistake one for the other, and a reader would be misled. The order of a
 * plain list means nothing, and neither does that of the names in a list of items. */
static bool are_of_a_kind(const struct variable *x, const struct variable *y)
{
	if (x->type != y->type || x->type == VARIABLE_BOOLEAN || str_has(x->value, PRIVACY_MASK) ||
	    str_has(y->value, PRIVACY_MASK) || str_ends(x->name, STR_OF("]")) ||
	    str_ends(y->name, STR_OF("]")))
		return false;
	if (x->exact.p)
		return !str_eq(x->exact, y->exact);
	if (str_has(x->name, "[") || str_has(y->name, "[") ||
	    MAX(x->value.n, y->value.n) > VALUE_BYTES_MAX)
		return false;
	return x->type != VARIABLE_STRING ||
	       MAX(str_common_head(x->name, y->name), str_common_tail(x->name, y->name)) >=
		       SHARED_NAME_BYTES_MIN;
}

/* Returns the last place where the last field of a checked draft, or any typed value, has the value
 * as whole words; its n is 0 if there is none. An amount may be in another form, such as $10. */
static struct span find_value(struct arena *a, const struct draft *draft, const struct variable *v)
{
	const struct str text = draft->text;
	const struct str source = arena_printf(a, "variables.%.*s", STR_ARG(v->name));
	const int64_t from = draft_root(draft) ? 0 : draft_part(draft, draft_parts(draft) - 1).at;
	struct span found = {0};

	for (int64_t at = from; (at = str_find(text, v->value, (size_t)at)) >= 0; at++)
		if (!text_in_word(text, (size_t)at) && !text_in_word(text, (size_t)at + v->value.n))
			found = (struct span){at, (int64_t)v->value.n};
	/* Only a figure of its own is the number 7, and the day of March 7 is not. */
	for (int i = 0; i < draft->figures.n; i++) {
		const struct span span = draft->figures.figure[i].span;

		if (span.at >= from && str_eq(draft->figures.figure[i].source, source) &&
		    !text_in_word(text, (size_t)span_end(span)) &&
		    (v->type == VARIABLE_MONEY || str_eq(span_text(text, span), v->value)))
			found = span;
	}
	return found;
}

/* Returns @text with the word @one wherever it had @other, and the reverse. */
static struct str exchange(struct arena *a, struct str text, const char *one, const char *other)
{
	struct buf out = BUF(SIZE_MAX / 2);

	for (struct str piece, rest; str_part(&text, one, &rest);) {
		while (str_part(&rest, other, &piece))
			buf_printf(&out, "%.*s%s", STR_ARG(piece), rest.p ? one : "");
		buf_puts(&out, text.p ? other : "");
	}
	return arena_take(a, &out);
}

/* Puts @y at @place in a typed draft. The path keeps the edit within that value. */
static void misplace_value(struct arena *a, struct critic_test_case *copy, struct span place,
			   const struct variable *y)
{
	const struct json_node *node = json_node_at(draft_root(&copy->draft), place.at);
	const struct str label = node->parent ? arena_printf(a, "%s: ", node->path.p) : STR_OF("");
	const struct str old = span_text(copy->draft.text, place);
	const bool is_bare =
		y->exact.p && (node->kind != JSON_STRING ||
			       (y->type == VARIABLE_DATE && str_only(old, "0123456789-")));

	copy->old = arena_printf(a, "%s%.*s", label.p, STR_ARG(old));
	copy->new = arena_printf(a, "%s%.*s", label.p, STR_ARG(is_bare ? y->exact : y->value));
}

/* Puts @y in the place of @x, and @x in that of @y if the same field has it later. */
static bool add_swap(struct seeder *s, struct arena *scratch, int clean,
		     const struct draft *checked, const struct variable *x,
		     const struct variable *y)
{
	struct critic_test_case copy = s->cases.text[clean];
	const struct str text = checked->text;
	const struct span first = find_value(scratch, checked, x);
	const struct span second = find_value(scratch, checked, y);

	if (!first.n || (second.n && second.at < span_end(first)))
		return false;

	const struct span last = second.n ? second : (struct span){span_end(first), 0};
	const struct span all = anchor_sentence(text, span_between(first.at, span_end(last)));
	const struct str before = span_text(text, span_between(all.at, first.at));
	const struct str between = span_text(text, span_between(span_end(first), last.at));
	const struct str after = span_text(text, span_between(span_end(last), span_end(all)));
	const struct str wrong = second.n ? span_text(text, second) : y->value;

	copy.category = STR_OF(SWAP_CATEGORY);
	copy.old = span_text(text, all);
	copy.new = arena_printf(scratch, "%.*s%.*s%.*s%.*s%.*s", STR_ARG(before), STR_ARG(wrong),
				STR_ARG(between), second.n ? (int)first.n : 0, text.p + first.at,
				STR_ARG(after));
	if (x->type == VARIABLE_DATE) /* or else a weekday beside it would fail `grounding` */
		copy.new = exchange(scratch, copy.new,
				    locale_weekday(scratch, copy.job->spec.locale, x->exact).p,
				    locale_weekday(scratch, copy.job->spec.locale, y->exact).p);
	if (draft_root(checked))
		misplace_value(scratch, &copy, first, y);
	copy.reason = arena_printf(scratch, "The value of %.*s stands where %.*s belongs.",
				   STR_ARG(variable_label(y)), STR_ARG(variable_label(x)));
	return !add_copy(s, scratch, copy).kinds;
}

enum pair { AMOUNTS, OTHER_FIGURES, OTHER_VALUES };

/* Swaps two values of the @wanted kind, and returns whether it has. A job's spec has no private
 * values. Each draft begins with another pair, for variety. */
static bool swap_values(struct seeder *s, int clean, enum pair wanted)
{
	const struct job *job = s->cases.text[clean].job;
	const int n = job->spec.n_variable;
	struct arena *a = arena_new();
	struct draft draft = s->cases.text[clean].draft;
	bool is_done = false;

	history_check_draft(&(struct history){.arena = a, .job = job, .profile = s->profile},
			    &draft);
	for (int i = 0, n_tried = 0; i < n * n && n_tried < SWAPS_TRIED_MAX && !is_done; i++) {
		const struct variable *x = &job->spec.variable[(i / n + clean) % n];
		const struct variable *y = &job->spec.variable[i % n];
		/* Every job has `today`, so it is a figure only of a draft that states it. */
		const bool are_figures = x->exact.p && (!str_is(y->name, TODAY_VARIABLE) ||
							find_value(a, &draft, y).n);
		const enum pair pair = x->type == VARIABLE_MONEY ? AMOUNTS
				       : are_figures		 ? OTHER_FIGURES
								 : OTHER_VALUES;

		if (str_eq(x->value, y->value) || !are_of_a_kind(x, y) || pair != wanted)
			continue;
		is_done = add_swap(s, a, clean, &draft, x, y);
		n_tried += find_value(a, &draft, x).n > 0;
	}
	arena_free(a);
	return is_done;
}

/* Amounts come first, so that easier swaps cannot hide a critic that misses them. The other
 * kinds then share a turn. A draft that lacks the kind whose turn it is gets another. */
static void add_swaps(struct seeder *s)
{
	bool were_amounts = false;

	for (int i = 0, n_in_a_row = 0; i < s->cases.n_clean; i++) {
		if (n_in_a_row >= FIGURE_SWAPS_IN_A_ROW &&
		    ((were_amounts && i % 2 && swap_values(s, i, OTHER_FIGURES)) ||
		     swap_values(s, i, OTHER_VALUES))) {
			n_in_a_row = 0;
			continue;
		}
		were_amounts = swap_values(s, i, AMOUNTS);
		if (were_amounts || swap_values(s, i, OTHER_FIGURES))
			n_in_a_row++;
		else
			swap_values(s, i, OTHER_VALUES);
	}
}

/* ---- the stages ---- */

struct test_cases test_make_cases(struct test_budget *budget, struct test_sample *sample)
{
	static const struct grader_hooks drafting = {.prepare = start_loop, .read = read_draft};
	static const struct grader_hooks seeding = {.prepare = ask_for_defect, .read = read_defect};
	const int n_targets = test_n_targets(budget->profile);
	struct seeder s = {.a = budget->ctx->a, .profile = budget->profile, .row = sample->row};
	struct test_cases *cases = &s.cases;

	cases->text = arena_array(s.a, struct critic_test_case, 4 * sample->n_row + n_targets);
	test_run_stage(budget, STAGE_DRAFT, sample->n_row, &drafting, &s);
	for (struct sampled_row *row = sample->row; row < sample->row + sample->n_row; row++) {
		row->text.clean = cases->n_text;
		if (row->text.draft.text.p)
			cases->text[cases->n_text++] = row->text;
	}
	cases->n_clean = cases->n_text;
	if (cases->n_clean == 0)
		return s.cases;
	test_run_stage(budget, STAGE_SEED, MAX(cases->n_clean, n_targets), &seeding, &s);
	s.seeds_extras = true;
	test_run_stage(budget, STAGE_SEED, cases->n_clean, &seeding, &s);
	add_swaps(&s);
	return s.cases;
}
