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
#include "profile_test.h"

#include "base/locale/locale.h"
#include "base/os/clock.h"
#include "base/text/text.h"
#include "core/job/variables.h"
#include "core/loop/cap.h"
#include "core/loop/format.h"
#include "core/loop/loop.h"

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

/* ---- drafts ---- */

static void keep_draft(struct profile_test *test, struct sampled_row *row,
		       const struct draft *draft)
{
	struct arena *a = test->ctx->a;
	struct calculation *copy = arena_array(a, struct calculation, draft->calculations.n);
	struct str part[FIELDS_MAX];
	struct answer answer;

	for (int i = 0; i < draft_parts(draft); i++)
		part[i] = arena_str(a, span_text(draft->text, draft_part(draft, i)));
	answer_join(a, &test->profile, part, &answer);
	for (int i = 0; i < draft->calculations.n; i++) {
		copy[i] = draft->calculations.item[i];
		copy[i].figure = arena_str(a, copy[i].figure);
		copy[i].formula = arena_str(a, copy[i].formula);
	}
	answer.calculations = draft->calculations;
	answer.calculations.item = copy;
	row->text.draft = draft_of_answer(&answer);
}

/* A loop that ends before its first critique, such as for a failed check, yields no case. */
static enum question_state step(struct profile_test *test, struct question *q,
				const struct loop_input *input)
{
	struct sampled_row *row = &test->row[q->no];
	struct loop_output out;

	if (loop_step(row->loop, input, &out) != ST_OK || !out.call)
		return QUESTION_ANSWERED;
	q->history = *loop_history(row->loop);
	if (out.call->want == WANT_CRITIQUE) {
		keep_draft(test, row, &q->history.draft[out.call->draft_no]);
		q->history.n_draft = 0;
		return QUESTION_ANSWERED;
	}
	q->call = *out.call;
	return QUESTION_CONTINUES;
}

static enum status start_loop(void *owner, struct question *q, struct err *err)
{
	struct profile_test *test = owner;
	struct sampled_row *row = &test->row[q->no];
	struct job *job = &row->line.job;

	arc4random_buf(job->salt, sizeof(job->salt));
	job->batch_api = false;
	row->loop = loop_new(q->history.arena, job, &test->profile);
	step(test, q,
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
static bool is_known(const struct profile_test *test, const struct critic_test_case *copy)
{
	for (const struct critic_test_case *t = test->text; t < test->text + test->n_text; t++)
		if (t->clean == copy->clean && str_eq(t->draft.text, copy->draft.text))
			return true;
	return false;
}

/* Adds the copy of a clean case that has the edit in @copy, or returns what is wrong with it. */
static struct defects add_copy(struct profile_test *test, struct arena *scratch,
			       struct critic_test_case copy)
{
	const struct history h = {.arena = scratch, .job = copy.job, .profile = &test->profile};
	const int64_t at = str_find(copy.draft.text, copy.old, 0);
	struct draft before = copy.draft, after;

	if (at < 0 || str_find(before.text, copy.old, (size_t)at + 1) >= 0 ||
	    !critic_test_seed(test->ctx->a, h.profile, &copy.draft, copy.old, copy.new))
		return rejection(DEFECT_FORMAT,
				 STR_OF("replace must occur exactly once in the draft"));
	if (draft_repeats(&copy.draft, &before))
		return rejection(DEFECT_FORMAT, STR_OF("with must differ from replace"));
	if (copy.is_extra && is_known(test, &copy))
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
	copy.old = arena_str(test->ctx->a, copy.old);
	copy.new = arena_str(test->ctx->a, copy.new);
	copy.reason = arena_str(test->ctx->a, copy.reason.n ? copy.reason : str_c(NULL));
	copy.is_generated = true;
	test->text[test->n_text++] = copy;
	return (struct defects){0};
}

/* ---- defects from the model ---- */

int test_n_targets(const struct profile_test *test)
{
	const struct profile *profile = &test->profile;
	int n = profile->n_category;

	for (int i = 0; i < profile->n_constraint; i++)
		n += !format_is_referral_rule(profile, &profile->constraint[i]);
	return n;
}

/* Returns a target's number in struct call, which counts all constraints. */
static int call_target(const struct profile *profile, int target)
{
	for (int i = 0; profile->n_category + i <= target; i++)
		target += format_is_referral_rule(profile, &profile->constraint[i]);
	return target;
}

static struct str call_target_name(const struct profile_test *test, int target)
{
	const struct profile *profile = &test->profile;

	if (target < profile->n_category)
		return profile->category[target];
	return arena_printf(test->ctx->a, "constraint %d", target - profile->n_category + 1);
}

struct str test_target_name(const struct profile_test *test, int target)
{
	return call_target_name(test, call_target(&test->profile, target));
}

bool test_is_content(struct str category)
{
	static const char *const wording[] = {"grammar", "spelling", "punctuation", "tone",
					      "style",	 "clarity",  "structure",   NULL};

	for (const char *const *name = wording; *name; name++)
		if (str_is(category, *name))
			return false;
	return true;
}

/* A constraint may be for other languages. */
static bool applies(const struct profile *profile, int target, const struct job *job)
{
	const int no = call_target(profile, target) - profile->n_category;

	return no < 0 || localized_text(&profile->constraint[no], job->spec.locale).p;
}

/* Returns the target of a draft's extra defect, or -1. Every other draft gets the first one that is
 * about content, which is usually `fact`. None gets the target that it has had. */
static int extra_target(const struct profile_test *test, struct arena *scratch, int clean)
{
	const int n_all = test_n_targets(test);
	int *target = arena_array(scratch, int, n_all);
	int n = 0;

	for (int i = 0; i < n_all; i++)
		if (i != clean % n_all && test_is_content(test_target_name(test, i)) &&
		    applies(&test->profile, i, test->text[clean].job))
			target[n++] = i;
	if (n == 0)
		return -1;
	return target[clean % 2 ? 0 : clean / 2 % n];
}

static enum status ask_for_defect(void *owner, struct question *q, struct err *err)
{
	const struct profile_test *test = owner;
	const struct critic_test_case *clean = &test->text[q->no % test->n_clean];
	const struct model *model = &test->profile.model[ROLE_GENERATOR];
	const int target = test->seeds_extras ? extra_target(test, q->history.arena, q->no)
					      : q->no % test_n_targets(test);

	if (target < 0 || !applies(&test->profile, target, clean->job))
		return ST_OK;
	q->history.profile = &test->profile;
	q->history.job = clean->job;
	history_add_draft(&q->history, &clean->draft);
	/* It reads a finished draft, so it needs the rules as the critic gets them. */
	q->call = (struct call){.role = ROLE_CRITIC,
				.want = WANT_DEFECT,
				.target = call_target(&test->profile, target),
				.nonce = grader_nonce(),
				.model = model,
				.max_output_tokens = cap_first(&test->profile, ROLE_CRITIC, model)};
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

static struct defects add_defect(struct profile_test *test, const struct question *q,
				 const struct json *object)
{
	struct critic_test_case copy = test->text[q->no % test->n_clean];
	struct err err;

	if (!format_has_nonce(object, &q->call.nonce, &err) ||
	    !json_get_str(object, "replace", &copy.old) ||
	    !json_get_str(object, "with", &copy.new) ||
	    format_has_trace_of(copy.new, &q->call.nonce))
		return DEFECT(DEFECT_FORMAT);
	if (copy.old.n == 0) /* the draft has no room for such a defect */
		return (struct defects){0};
	if (!is_small_edit(copy.draft.text, copy.old, copy.new))
		return rejection(DEFECT_FORMAT,
				 STR_OF("the edit is too large; change fewer words"));
	if (json_get_str(object, "reason", &copy.reason))
		copy.reason = str_cut(str_trim(copy.reason), REASON_BYTES_MAX);
	copy.category = call_target_name(test, q->call.target);
	copy.is_extra = test->seeds_extras;
	return add_copy(test, q->history.arena, copy);
}

/* A model gets a second try, and is told what was wrong with its first. */
static enum question_state read_defect(void *owner, struct question *q,
				       const struct response *response)
{
	struct json *object = NULL;
	struct str text;
	enum shape shape;
	struct err err;

	if (!unwrap_object(response->text, &object, &text, &shape, &err))
		object = NULL;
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

/* Returns the last place where the last field of a checked draft has the value as whole words; its
 * n is 0 if there is none. An amount may be in another form, such as $10 for $10.00. */
static struct span find_value(struct arena *a, const struct draft *draft, const struct variable *v)
{
	const struct str text = draft->text;
	const struct str source = arena_printf(a, "variables.%.*s", STR_ARG(v->name));
	const int64_t from = draft_part(draft, draft_parts(draft) - 1).at;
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

/* Puts @y in the place of @x, and @x in that of @y if the same field has it later. */
static bool add_swap(struct profile_test *test, struct arena *scratch, int clean,
		     const struct draft *checked, const struct variable *x,
		     const struct variable *y)
{
	struct critic_test_case copy = test->text[clean];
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
	copy.reason = arena_printf(scratch, "The value of %.*s stands where %.*s belongs.",
				   STR_ARG(variable_label(y)), STR_ARG(variable_label(x)));
	return !add_copy(test, scratch, copy).kinds;
}

enum pair { AMOUNTS, OTHER_FIGURES, OTHER_VALUES };

/* Swaps two values of the @wanted kind, and returns whether it has. A job's spec has no private
 * values. Each draft begins with another pair, for variety. */
static bool swap_values(struct profile_test *test, int clean, enum pair wanted)
{
	const struct job *job = test->text[clean].job;
	const int n = job->spec.n_variable;
	struct arena *a = arena_new();
	struct draft draft = test->text[clean].draft;
	bool is_done = false;

	history_check_draft(&(struct history){.arena = a, .job = job, .profile = &test->profile},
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
		is_done = add_swap(test, a, clean, &draft, x, y);
		n_tried += find_value(a, &draft, x).n > 0;
	}
	arena_free(a);
	return is_done;
}

/* ---- the stages ---- */

void test_make_cases(struct profile_test *test)
{
	static const struct grader_hooks drafting = {.prepare = start_loop, .read = read_draft};
	static const struct grader_hooks seeding = {.prepare = ask_for_defect, .read = read_defect};

	test->text = arena_array(test->ctx->a, struct critic_test_case,
				 4 * test->n_row + test_n_targets(test));
	test_run_stage(test, STAGE_DRAFT, test->n_row, &drafting);
	for (struct sampled_row *row = test->row; row < test->row + test->n_row; row++) {
		row->text.clean = test->n_text;
		if (row->text.draft.text.p)
			test->text[test->n_text++] = row->text;
	}
	test->n_clean = test->n_text;
	if (test->n_clean == 0)
		return;
	test_run_stage(test, STAGE_SEED, MAX(test->n_clean, test_n_targets(test)), &seeding);
	test->seeds_extras = true;
	test_run_stage(test, STAGE_SEED, test->n_clean, &seeding);
	/* Amounts come first, so that easier swaps cannot hide a critic that misses them. The other
	 * kinds then share a turn. A draft that lacks the kind whose turn it is gets another. */
	bool were_amounts = false;

	for (int i = 0, n_in_a_row = 0; i < test->n_clean; i++) {
		if (n_in_a_row >= FIGURE_SWAPS_IN_A_ROW &&
		    ((were_amounts && i % 2 && swap_values(test, i, OTHER_FIGURES)) ||
		     swap_values(test, i, OTHER_VALUES))) {
			n_in_a_row = 0;
			continue;
		}
		were_amounts = swap_values(test, i, AMOUNTS);
		if (were_amounts || swap_values(test, i, OTHER_FIGURES))
			n_in_a_row++;
		else
			swap_values(test, i, OTHER_VALUES);
	}
}
