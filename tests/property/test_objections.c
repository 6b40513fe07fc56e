/*
 * tests/property/test_objections.c - lets a random critic and a random refiner argue, and compares
 * the loop with a model that knows nothing of spans. No word is ever written twice, so a draft has
 * a passage exactly if it contains its words. SEED=n selects other jobs.
 */
#include "../lib/agreed.h"
#include "../lib/replay.h"
#include "core/loop/refinement.h"

#include <setjmp.h>

#include <cmocka.h>

enum { JOBS = 1000, WORDS = 14, WORD_BYTES = sizeof("w100 ") - 1, OBJECTIONS_MAX = 100 };

struct game {
	unsigned seed;
	struct arena *a;
	const struct history *history;
	int n_words;			  /* written so far */
	int n_refinements, n_extra_turns; /* begun; the turns are those of the latest refinement */
	bool has_only_ruled;		  /* in the critic's latest call */
	struct {
		bool is_cleared;
		struct str wrong_in; /* the text of that draft */
	} ruled[OBJECTIONS_MAX];     /* by number, as the critic has said */
};

static int draw(struct game *g, int n)
{
	return rand_r(&g->seed) % n;
}

static bool contains(struct str text, struct str words)
{
	return str_find(text, words, 0) >= 0;
}

static struct str new_words(struct game *g, int n)
{
	struct buf text = BUF(CASE_BYTES_MAX);

	for (int i = 0; i < n; i++)
		buf_printf(&text, "%sw%d", i ? " " : "", 100 + g->n_words++);
	return arena_take(g->a, &text);
}

/* One to three words of a text. */
static struct str some_words(struct game *g, struct str text)
{
	const size_t at = WORD_BYTES * (size_t)draw(g, (int)(text.n + 1) / WORD_BYTES);

	return str_trim(str_sub(text, at, WORD_BYTES * (size_t)(1 + draw(g, 3))));
}

static struct str with_other_words(struct game *g, struct str text)
{
	const struct span old = span_of(text, some_words(g, text));

	return arena_printf(g->a, "%.*s%s%.*s", (int)old.at, text.p, new_words(g, 1 + draw(g, 2)).p,
			    STR_ARG(str_sub(text, (size_t)span_end(old), text.n)));
}

static bool shares_word(struct str a, struct str b)
{
	for (struct str word; str_part(&a, " ", &word);)
		if (contains(b, word))
			return true;
	return false;
}

static struct str criticize(struct game *g, const struct call *call, const struct draft *draft)
{
	const int n_issue = draft->no == 0 && draft->passages.n == 0 ? 1 + draw(g, 3) : draw(g, 3);
	struct buf out = BUF(CASE_BYTES_MAX);
	struct str flagged = STR("");

	buf_printf(&out, "{\"verdict\":\"pass\",\"score\":%d,\"issues\":[", 80 + draw(g, 20));
	for (int i = 0; i < n_issue; i++) {
		const struct str words = draw(g, 20) ? some_words(g, draft->text) : STR_OF("");

		buf_printf(&out, "%s{\"category\":\"%s\",\"snippet\":\"%.*s\",", i ? "," : "",
			   words.n && draw(g, 4) ? "fact" : "tone", STR_ARG(words));
		buf_puts(&out, "\"suggestion\":\"No.\",\"severity\":4}");
		flagged = arena_printf(g->a, "%s %.*s", flagged.p, STR_ARG(words));
	}
	for (int i = 0; i < draft->passages.n; i++) {
		const struct objection *objection = draft->passages.item[i].objection;
		const bool can_stand = draw(g, 2);

		assert_true(str_eq(span_text(draft->text, draft->passages.item[i].span),
				   objection->text));
		assert_false(str_eq(g->ruled[objection->no].wrong_in, draft->text));
		g->ruled[objection->no].wrong_in = can_stand ? str_c(NULL) : draft->text;
		g->ruled[objection->no].is_cleared =
			can_stand && !shares_word(objection->text, flagged);
		buf_printf(&out, "%s{\"passage\":%d,\"reason\":\"So.\",\"can_stand\":%s}",
			   i ? "," : "],\"rulings\":[", i + 1, can_stand ? "true" : "false");
	}
	buf_puts(&out, "]}");
	return agreed_verdict(g->a, g->history->profile, call, arena_take(g->a, &out));
}

/* Edits, deletes, disputes or ignores each span, whether or not it may. */
static struct str refine(struct game *g, const struct call *call, const struct draft *draft)
{
	const struct refinement *plan = g->history->refinement;
	const struct str questioned = some_words(g, draft->text);
	struct str edit[FLAGS_MAX] = {0};
	struct buf out = BUF(CASE_BYTES_MAX);

	if (plan->whole)
		return agreed_text(g->a, call, with_other_words(g, draft->text));
	buf_printf(&out, "{\"questions\":[{\"snippet\":\"%.*s\",\"reason\":\"Why?\"}],",
		   STR_ARG(questioned));
	buf_puts(&out, "\"disputes\":[");
	for (int i = 0; i < plan->n_span; i++) {
		const int choice = draw(g, 10);

		if (choice < 4)
			edit[i] = with_other_words(g, span_text(draft->text, plan->span[i].range));
		else if (choice < 6)
			edit[i] = STR_OF("");
		else if (choice < 9)
			buf_printf(&out,
				   "{\"span\":%d,\"reason\":\"Yes.\",\"quotes\":[\"Write\"]},",
				   i + 1);
	}
	buf_puts(&out, "\"nonsense\"]}");
	return agreed_objections(g->a, call, agreed_edits(g->a, call, edit, plan->n_span),
				 arena_take(g->a, &out));
}

/* Counts the refiner's turns from the calls alone. */
static void count_turn(struct game *g, const struct call *call)
{
	if (call->role == ROLE_CRITIC)
		g->has_only_ruled = g->history->draft[call->draft_no].is_rulings_only;
	if (call->role != ROLE_REFINER || call->is_repeat || call->is_repair)
		return;
	g->n_refinements += !g->has_only_ruled;
	g->n_extra_turns = g->has_only_ruled ? g->n_extra_turns + 1 : 0;
	assert_in_range(g->n_refinements, 1, REFINEMENTS_MAX);
	assert_in_range(g->n_extra_turns, 0, 1);
}

static struct loop_input respond(struct game *g, const struct call *call)
{
	struct loop_input input = {.type = INPUT_responded,
				   .call_no = call->no,
				   .response = {.class = RESPONSE_complete, .usage.in = -1}};

	if (call->role == ROLE_GENERATOR)
		input.response.text = agreed_text(g->a, call, new_words(g, WORDS));
	else if (call->role == ROLE_CRITIC)
		input.response.text = criticize(g, call, &g->history->draft[call->draft_no]);
	else
		input.response.text = refine(g, call, &g->history->draft[call->draft_no]);
	return input;
}

/* Returns the number of objections that are open in a draft. The loop must find them all. */
static int count_open(const struct game *g, const struct draft *draft)
{
	int n = 0;

	for (int i = 0; i < g->history->n_objection; i++) {
		const struct objection *objection = &g->history->objection[i];
		const struct span place = objection_place(objection, draft->no);

		if ((place.n ? place.at : -1) != str_find(draft->text, objection->text, 0))
			fail_msg("\"%.*s\" of \"%s\" is misplaced in \"%s\"",
				 STR_ARG(objection->text),
				 g->history->draft[objection->draft_no].text.p, draft->text.p);
		n += contains(draft->text, objection->text) && !g->ruled[objection->no].is_cleared;
	}
	if (draft->no == g->history->n_draft - 1)
		assert_int_equal(passages_open(g->history, draft->no).n, n);
	else /* a passage may have been cleared only after its sentence had changed */
		assert_true(passages_open(g->history, draft->no).n >= n);
	return n;
}

/* Runs a job, and replays each step in a second loop. True if it passed after objections. */
static bool play(const struct profile *profile, const struct job *job, unsigned seed)
{
	struct game g = {.seed = seed, .a = arena_new()};
	struct loop *loop = loop_new(g.a, job, profile), *replayed = loop_new(g.a, job, profile);
	struct loop_input input = {.type = INPUT_started, .call_no = -1};
	struct loop_output out;
	struct step_rows rows;
	struct err err;

	g.history = loop_history(loop);
	while (loop_step(loop, &input, &out) == ST_OK && !out.finished) {
		step_rows(g.history, &input, &out, 1, 1, false, &(struct chain){0}, &rows);
		if (replay_rows(replayed, &rows, &err) != ST_OK)
			fail_msg("seed %u: %s", seed, err.text);
		count_turn(&g, out.call);
		input = respond(&g, out.call);
	}
	assert_true(out.finished);
	assert_int_not_equal(out.finish.reason, STOP_checks_failed); /* the last guard stays idle */
	assert_in_range(g.history->n_iterations, g.n_refinements, g.n_refinements + 1);
	assert_true(g.history->n_draft <= g.n_refinements + 1);
	if (out.finish.reason == STOP_max_iterations) {
		assert_int_equal(g.n_refinements, REFINEMENTS_MAX);
		assert_false(g.has_only_ruled);
	}

	const bool has_passed = out.finish.reason == STOP_no_issues && g.history->n_objection > 0;

	for (int no = 0; no < g.history->n_draft; no++)
		if (count_open(&g, &g.history->draft[no]) > 0)
			assert_false(has_passed && no == out.finish.draft_no);
	arena_free(g.a);
	return has_passed;
}

static void no_draft_passes_with_a_passage_that_is_not_cleared(void **state)
{
	static const struct str patch =
		STR("{\"disputes\":true,\"limits\":{\"max_refinements\":4}}");
	const char *text = getenv("SEED");
	const unsigned seed = text ? (unsigned)strtoul(text, NULL, 10) : 1;
	struct arena *a = arena_new();
	const struct profile *profile =
		case_profile(a, case_patch(a, case_file(a, "tests/data/profile.json"), patch));
	const struct job *job = case_job(
		a, profile, STR_OF("{\"id\":\"a\",\"profile\":\"letter\",\"task\":\"Write.\"}"));
	int n_passed = 0;

	for (unsigned i = 0; i < JOBS; i++)
		n_passed += play(profile, job, seed * JOBS + i);
	assert_in_range(n_passed, JOBS / 10, JOBS - JOBS / 10);
	arena_free(a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(no_draft_passes_with_a_passage_that_is_not_cleared),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
