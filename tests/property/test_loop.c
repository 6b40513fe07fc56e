/*
 * tests/property/test_loop.c - tests the loop's invariants with random jobs. A failure reports its
 * seed and job number. SEED=n selects other jobs.
 */
#include "../lib/loop_game.h"
#include "core/record/step_rows.h"

#include <regex.h>
#include <setjmp.h>

#include <cmocka.h>

enum { JOBS = 2000, SEED_DEFAULT = 20261130 };

/* The loop's invariants. One test uses false ones, to show that violations are detected. */
struct invariants {
	int calls_an_iteration; /* maximum LLM calls; each tool adds one per draft */
	int score_over_the_bar; /* minimum margin of a passing score */
	/* Minimum margin by which a passed draft's worst issue is below the threshold. */
	int severity_under;
	bool bans_derived; /* no output has a derived figure, even a supported one */
};
static const struct invariants guaranteed = {4, 0, 0, false};

/* ---- inputs ---- */

static void random_input(struct game *g, const struct call *c, struct loop_input *f)
{
	static const enum stop_reason stops[] = {STOP_expired, STOP_diverged, STOP_canceled,
						 STOP_poison};
	const struct loop_input *last = &g->input[g->n_input - 1];

	*f = (struct loop_input){.type = INPUT_responded, .call_no = -1};
	f->at_ms = last->at_ms + draw(g, 5000);
	f->active_ms = last->active_ms + draw(g, 5000);
	if (chance(g, 10))
		f->type = INPUT_resumed;
	else if (chance(g, 2))
		f->type = INPUT_stopped;
	f->stop = stops[draw(g, 4)];
	f->n_lost = broken_attempts(g, c, f->active_ms) + chance(g, 50);
	if (f->type != INPUT_responded)
		return;
	f->call_no = c->no;
	f->n_maybe_billed = broken_attempts(g, c, f->active_ms);
	if (chance(g, 4)) {
		f->type = INPUT_call_failed;
		f->n_maybe_billed++;
		f->response.class = RESPONSE_broken_off;
	} else {
		make_response(g, c, f);
	}
}

/* The loop must reject an input that is invalid in its state, and stay unchanged. */
static const char *rejects_invalid_input(struct game *g, const struct call *c)
{
	const int64_t active_ms = g->input[g->n_input - 1].active_ms;
	const struct loop_input nonsense[] = {
		{.type = INPUT_started, .call_no = -1, .active_ms = active_ms},
		{.type = INPUT_responded, .call_no = c->no + 1, .active_ms = active_ms},
		{.type = INPUT_call_failed, .call_no = c->no - 1, .active_ms = active_ms},
		{.type = INPUT_stopped,
		 .call_no = -1,
		 .active_ms = active_ms,
		 .stop = STOP_no_issues},
		{.type = INPUT_stopped, .call_no = -1, .active_ms = active_ms, .stop = STOP_NONE},
	};
	struct loop_output out;

	return loop_step(g->loop, &nonsense[draw(g, 5)], &out) == ST_DIVERGED
		       ? NULL
		       : "an invalid input was accepted";
}

/* ---- one run of the loop over inputs ---- */

/* Feeds @f to the loop, and extends the hash chain of the rows in @head. */
static enum status feed(struct game *g, struct loop *l, const struct loop_input *f,
			struct loop_output *out, uint8_t head[SHA_BYTES])
{
	enum status status = loop_step(l, f, out);
	struct step_rows rows;

	if (status != ST_OK)
		return status;
	const struct chain chain = chain_from(head);
	step_rows(loop_history(l), f, out, 1, 1, 0, &chain, &rows);
	memcpy(head, rows.step.hash, SHA_BYTES);
	return ST_OK;
}

static regex_t grammar;

static void record_charge(struct game *g, const struct call *c, const struct loop_input *f,
			  int64_t tokens, int64_t micro_usd)
{
	const int64_t over_tokens = tokens - c->reserve_tokens * (f->n_maybe_billed + 1);
	const int64_t over_micro_usd = micro_usd - c->reserve_micro_usd * (f->n_maybe_billed + 1);

	if (over_tokens > g->over_tokens)
		g->over_tokens = over_tokens;
	if (over_micro_usd > g->over_micro_usd)
		g->over_micro_usd = over_micro_usd;
}

/* Runs one step. Returns a description of the violation, or NULL. */
static const char *step(struct game *g)
{
	const struct history *h = loop_history(g->loop);
	const int64_t tokens = h->input_tokens + h->output_tokens, micro_usd = h->cost_micro_usd;
	struct loop_input *f = &g->input[g->n_input];
	const struct call *open = loop_open(g->loop);
	struct call c = {.no = -1};
	const char *violation = NULL;

	if (g->n_input == 0) {
		*f = (struct loop_input){
			.type = INPUT_started, .call_no = -1, .at_ms = 1700000000000};
	} else {
		c = *open;
		if (chance(g, 5))
			violation = rejects_invalid_input(g, &c);
		random_input(g, &c, f);
	}
	if (feed(g, g->loop, f, &g->out, g->head) != ST_OK)
		return "a valid input was rejected";
	g->n_input++;
	if (g->out.draft && g->out.draft->from >= 0) { /* test_edit.c checks this text */
		g->text = g->out.draft->text.p;
		g->found = 0;
	}
	if (g->out.choice) {
		g->text = h->draft[g->out.choice->draft_no].text.p;
		g->found = 0;
	}
	if (f->type == INPUT_responded)
		record_charge(g, &c, f, h->input_tokens + h->output_tokens - tokens,
			      h->cost_micro_usd - micro_usd);
	g->n_tool_calls += g->out.call && g->out.call->no != c.no && g->out.call->role == ROLE_TOOL;
	if (g->out.call && g->out.call->want == WANT_CRITIQUE && has_promise(g->text))
		return "the critic got a draft that fails a hard check";
	if (g->out.call && g->out.call->role == ROLE_GENERATOR &&
	    (h->n_critique > 0 || g->job->n_draft_part > 0))
		return "a draft that had to be kept was replaced";
	if (regexec(&grammar, g->out.action.p, 0, NULL, 0) != 0)
		return "the action is not in the grammar";
	if (!g->out.finished && !loop_open(g->loop))
		return "neither a finish nor an open call";
	return violation;
}

/* ---- final invariants ---- */

/* Whether the job may pass according to the test's own records. */
static bool may_pass(const struct game *g, const struct invariants *p)
{
	return g->profile->mode == MODE_CRITIC_REFINER && g->readable && g->pass &&
	       g->score >= g->profile->pass_score + p->score_over_the_bar &&
	       g->severity < g->profile->severity_threshold - p->severity_under &&
	       g->found < g->profile->severity_threshold && !has_promise(g->text);
}

static bool outcome_has_expected_text(const struct game *g)
{
	const int best = g->out.finish.draft_no;

	return best >= 0 && str_is(loop_history(g->loop)->draft[best].text, g->text);
}

static const char *check_release(const struct game *g, const struct invariants *p)
{
	const bool oneshot = !profile_has_role(g->profile, ROLE_CRITIC);
	const enum outcome outcome = stop_reason_outcome(g->out.finish.reason);
	const bool ships = outcome == OUTCOME_passed || outcome == OUTCOME_direct;

	if (ships && has_derived_figure(g) &&
	    (outcome != OUTCOME_passed || !g->supported || p->bans_derived))
		return "a derived figure was released without a supporting account";
	if (ships && g->job->round)
		return "a revised draft was released without review";
	if (ships && g->job->n_issue && g->out.finish.draft_no == 0)
		return "a supplied draft was released with its issue unfixed";
	if (outcome == OUTCOME_escalated && g->job->n_draft_part && g->out.finish.draft_no < 0)
		return "the job's own draft is lost";
	switch (g->out.finish.reason) {
	case STOP_changes_requested:
		return g->job->round && (oneshot || may_pass(g, p))
			       ? NULL
			       : "changes_requested without a pass";
	case STOP_no_issues:
		if (!may_pass(g, p) || !outcome_has_expected_text(g))
			return "passed without the four conditions";
		return g->job->stakes == STAKES_HIGH ? "passed with high stakes" : NULL;
	case STOP_high_stakes:
		if (!oneshot && !may_pass(g, p))
			return "high_stakes without a pass";
		return g->job->stakes != STAKES_HIGH ? "high_stakes without high stakes" : NULL;
	case STOP_oneshot:
	case STOP_checks_passed:
		return !oneshot || has_promise(g->text) || !outcome_has_expected_text(g) ||
				       g->found >= g->profile->severity_threshold
			       ? "oneshot without passed checks"
			       : NULL;
	case STOP_confidence_gate:
		return g->job->stakes != STAKES_LOW || g->confidence < g->profile->gate_permille ||
				       has_promise(g->text) || is_long(g->text) || g->found ||
				       !outcome_has_expected_text(g)
			       ? "passed a closed confidence gate"
			       : NULL;
	default:
		return NULL;
	}
}

static const char *check_caps(const struct game *g, const struct invariants *p)
{
	const struct history *h = loop_history(g->loop);
	const struct limits *max = &g->job->limits;

	/* Each of these may be repeated: a second draft and two comparisons, and the repairs.
	 * The first mishap adds one call. */
	const int besides = 2 * ((g->profile->candidates > 1 ? 3 : 0) + h->n_repairs) + 1;

	if (h->n_calls - g->n_tool_calls >
	    p->calls_an_iteration * limits_max_iterations(max) + besides)
		return "more than 4N LLM calls";
	if (g->n_tool_calls > g->profile->n_tool * h->n_draft)
		return "a tool ran twice on one draft";
	if (h->n_repairs > max->max_repairs)
		return "more repairs than allowed";
	if (h->n_iterations > limits_max_iterations(max))
		return "more iterations than allowed";
	if (h->input_tokens + h->output_tokens > max->max_total_tokens + g->over_tokens)
		return "token limit exceeded";
	if (h->cost_micro_usd > max->max_cost_micro_usd + g->over_micro_usd)
		return "cost limit exceeded";
	return NULL;
}

static const char *check_replay(struct game *g)
{
	struct loop *l = loop_new(g->a, g->job, g->profile);
	struct loop_output out = {.finished = false};
	uint8_t head[SHA_BYTES] = {0};

	for (int i = 0; i < g->n_input; i++)
		if (feed(g, l, &g->input[i], &out, head) != ST_OK)
			return "replay rejected an input";
	return memcmp(head, g->head, SHA_BYTES) ? "replay produced a different hash" : NULL;
}

/* Whether the job's caps are lower than the generous ones that never bind. */
static bool caps_bind(const struct game *g)
{
	return g->job->limits.max_total_tokens < 1000000 ||
	       g->job->limits.max_cost_micro_usd < 10000000;
}

/*
 * A worker dies after @n inputs, and another resumes the job with the same responses. A lost
 * attempt may use up the budget and end the job early.
 */
static const char *check_resume(struct game *g, int n, bool lost)
{
	struct loop *l = loop_new(g->a, g->job, g->profile);
	const struct history *h = loop_history(l), *was = loop_history(g->loop);
	const struct loop_input resumed = {.type = INPUT_resumed,
					   .at_ms = g->input[n - 1].at_ms,
					   .active_ms = g->input[n - 1].active_ms,
					   .call_no = -1,
					   .n_lost = lost};
	struct loop_output out = {.finished = false};
	uint8_t head[SHA_BYTES] = {0};

	if (lost && caps_bind(g) && (g->profile->candidates > 1 || was->n_rejected > 0))
		return NULL; /* the loss may prevent an optional call */
	for (int i = 0; i < g->n_input && !out.finished; i++) {
		if (i == n && feed(g, l, &resumed, &out, head) != ST_OK)
			return "the resumed input was rejected";
		if (!out.finished && feed(g, l, &g->input[i], &out, head) != ST_OK)
			return "an input was rejected after resuming";
	}
	if (lost && out.finished && out.finish.reason == STOP_budget)
		return NULL;
	if (!out.finished || out.finish.reason != g->out.finish.reason ||
	    out.finish.draft_no != g->out.finish.draft_no || h->n_draft != was->n_draft)
		return "different outcome after resuming";
	for (int i = 0; i < h->n_draft; i++)
		if (!str_eq(h->draft[i].text, was->draft[i].text))
			return "different text after resuming";
	return NULL;
}

/* Runs a job to completion. Returns a description of the violation, or NULL. */
static const char *play(uint64_t seed, int job_no, const struct invariants *p,
			enum stop_reason *reason)
{
	const char *violation = NULL;
	struct game *g = malloc(sizeof(*g));

	begin(g, seed, job_no);
	while (!violation && !g->out.finished)
		violation = g->n_input == INPUTS_MAX ? "the job does not terminate" : step(g);
	if (!violation)
		violation = check_release(g, p);
	if (!violation)
		violation = check_caps(g, p);
	if (!violation && p == &guaranteed) /* the false invariants say nothing about replays */
		violation = check_replay(g);
	if (!violation && p == &guaranteed && g->n_input > 1)
		violation = check_resume(g, 1 + draw(g, g->n_input - 1), job_no % 2);
	*reason = g->out.finish.reason;
	arena_free(g->a);
	free(g);
	return violation;
}

static uint64_t test_seed(void)
{
	const char *text = getenv("SEED");

	return text ? strtoull(text, NULL, 10) : SEED_DEFAULT;
}

static void random_jobs_satisfy_all_invariants(void **state)
{
	const uint64_t seed = test_seed();
	int n[N_STOP_REASONS] = {0};

	for (int i = 0; i < JOBS; i++) {
		enum stop_reason reason;
		const char *violation = play(seed, i, &guaranteed, &reason);
		if (violation)
			fail_msg("SEED=%llu, job %d: %s", (unsigned long long)seed, i, violation);
		n[reason]++;
	}
	printf("# SEED=%llu:", (unsigned long long)seed);
	for (int i = 0; i < N_STOP_REASONS; i++)
		printf(" %s %d", stop_reason_names[i], n[i]);
	puts("");
	assert_true(n[STOP_no_issues] > JOBS / 100); /* otherwise the test covers too little */
}

static bool is_violated(const struct invariants *p)
{
	enum stop_reason reason;

	for (int i = 0; i < JOBS; i++)
		if (play(test_seed(), i, p, &reason))
			return true;
	return false;
}

/* Tests the oracle: it must reject invariants that the loop does not guarantee. */
static void false_invariant_is_detected(void **state)
{
	assert_true(is_violated(&(struct invariants){3, 0, 0, false}));
	assert_true(is_violated(&(struct invariants){4, 15, 0, false}));
	assert_true(is_violated(&(struct invariants){4, 0, 1, false}));
	assert_true(is_violated(&(struct invariants){4, 0, 0, true}));
}

/*
 * 100 checks quote 100,000 bytes each, which makes the prompt too large. It must not be sent with a
 * part missing.
 */
static void oversized_prompt_is_not_sent(void **state)
{
	struct arena *a = arena_new();
	struct buf job = BUF(CASE_BYTES_MAX);
	struct loop_output out;
	const struct loop_input started = {.type = INPUT_started, .call_no = -1};
	struct str patch = STR(
		"{\"limits\":{\"max_total_tokens\":1000000000,\"max_cost_micro_usd\":1000000000000}}");
	const struct profile *profile =
		case_profile(a, case_patch(a, case_file(a, "tests/data/profile.json"), patch));

	buf_puts(&job,
		 "{\"id\":\"a\",\"profile\":\"letter\",\"task\":\"t\",\"variables\":{\"v\":\"");
	for (int i = 0; i < 100000; i++)
		buf_putc(&job, 'v');
	buf_puts(&job, "\"},\"checks\":[");
	for (int i = 0; i < 100; i++)
		buf_printf(&job,
			   "%s{\"name\":\"c%d\",\"type\":\"must_include\",\"variables\":[\"v\"]}",
			   i ? "," : "", i);
	buf_puts(&job, "]}");
	struct loop *l = loop_new(a, case_job(a, profile, buf_view(&job)), profile);
	buf_release(&job);
	assert_int_equal(loop_step(l, &started, &out), ST_OK);
	assert_string_equal(out.action.p, "finish escalated budget");
	arena_free(a);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(random_jobs_satisfy_all_invariants),
		cmocka_unit_test(false_invariant_is_detected),
		cmocka_unit_test(oversized_prompt_is_not_sent),
	};

	if (regcomp(&grammar,
		    "^(call (generator|critic|refiner|tool) [0-9]+|"
		    "finish (passed|direct|escalated|failed) [a-z_]+)$",
		    REG_EXTENDED | REG_NOSUB) != 0)
		case_die("the grammar");
	int n_failed = cmocka_run_group_tests(tests, NULL, NULL);
	regfree(&grammar);
	return n_failed;
}
