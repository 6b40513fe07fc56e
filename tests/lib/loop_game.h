/*
 * tests/lib/loop_game.h - generates random profiles, jobs and responses for the loop. The meaning
 * of each response is chosen first, so a test can compare it with what the loop parses.
 */
#ifndef TESTS_LIB_LOOP_GAME_H
#define TESTS_LIB_LOOP_GAME_H

#include "core/loop/loop.h"
#include "core/loop/refinement.h"
#include "core/loop/tool.h"

#include "agreed.h"

enum { INPUTS_MAX = 300 };

/* A running job, and the state that the test expects it to have. */
struct game {
	uint64_t random;
	struct arena *a;
	const struct profile *profile;
	const struct job *job;
	struct loop *loop;
	struct loop_output out;
	struct loop_input input[INPUTS_MAX];
	int n_input;
	uint8_t head[SHA_BYTES];
	const char *text;    /* the latest draft */
	int64_t confidence;  /* its confidence in permille, or -1 */
	bool readable, pass; /* of the latest critique */
	int score, severity; /* its score and highest severity (0: no issues) */
	int found; /* highest tool severity for the latest draft; 0: none, 6: invalid output */
	bool is_grounded;		     /* the profile has a grounding check */
	bool supported;			     /* the latest critique supports all figures */
	int n_supported;		     /* by all critiques so far */
	int n_tool_calls;		     /* calls started */
	int64_t over_tokens, over_micro_usd; /* the largest overrun of a reservation */
};

static inline int draw(struct game *g, int n)
{
	g->random ^= g->random << 13;
	g->random ^= g->random >> 7;
	g->random ^= g->random << 17;
	return (int)(g->random % (uint64_t)n);
}

static inline bool chance(struct game *g, int percent)
{
	return draw(g, 100) < percent;
}

/* ---- profile and job ---- */

/* Draws only once per statement, because argument evaluation order differs between compilers. */
static inline void put_drawn(struct game *g, struct json_out *o, const char *key, int low, int n)
{
	json_put_int(o, key, low + draw(g, n));
}

static inline void put_limits(struct game *g, struct json_out *o)
{
	json_open(o, "limits", '{');
	put_drawn(g, o, "max_repairs", 0, REPAIRS_MAX + 1);
	put_drawn(g, o, "max_refinements", 0, REFINEMENTS_MAX + 1);
	if (chance(g, 25))
		put_drawn(g, o, "max_total_tokens", 2000, 15000);
	else
		json_put_int(o, "max_total_tokens", 1000000);
	if (chance(g, 15))
		put_drawn(g, o, "max_cost_micro_usd", 6000, 30000);
	else
		json_put_int(o, "max_cost_micro_usd", 10000000);
	if (chance(g, 15))
		put_drawn(g, o, "max_active_ms", 1, 20000);
	else
		json_put_int(o, "max_active_ms", 3600000);
	json_close(o, '}');
}

static inline void put_tools(struct game *g, struct json_out *o)
{
	json_open(o, "tools", '[');
	for (int i = draw(g, 3); i > 0; i--)
		json_put_raw(o, NULL,
			     arena_printf(g->a, "{\"name\":\"t%d\",\"command\":[\"t\"]}", i));
	json_close(o, ']');
}

/* The first two are those of the base profile. Even a soft check lets no derived figure through. */
static inline void put_checks_with_grounding(struct game *g, struct json_out *o)
{
	g->is_grounded = true;
	json_put_raw(
		o, "checks",
		arena_printf(
			g->a,
			"[{\"name\":\"promise\",\"type\":\"forbidden\",\"terms\":[\"guarantee\"]},"
			"{\"name\":\"brief\",\"type\":\"words\",\"max\":30,\"hard\":false,\"severity\":2},"
			"{\"name\":\"g\",\"type\":\"grounding\",\"severity\":1,\"hard\":%s}]",
			chance(g, 70) ? "true" : "false"));
}

/* The job has no figures, so any digit belongs to a derived one. */
static inline bool has_derived_figure(const struct game *g)
{
	return g->is_grounded && strpbrk(g->text, "0123456789");
}

static inline struct str draw_profile(struct game *g)
{
	struct buf json = BUF(4000);
	struct json_out o = {&json, false};

	json_open(&o, NULL, '{');
	put_limits(g, &o);
	if (chance(g, 20))
		json_put_int(&o, "candidates", 2);
	else if (chance(g, 10))
		json_put_str(&o, "mode", STR_OF("oneshot"));
	else if (chance(g, 10))
		json_put_str(&o, "mode", STR_OF("repair"));
	else if (chance(g, 30))
		json_put_int(&o, "gate_permille", 800);
	json_put_str(&o, "stakes", str_c(stakes_names[draw(g, N_STAKES)]));
	put_drawn(g, &o, "pass_score", 50, 40);
	put_drawn(g, &o, "severity_threshold", 2, 4);
	if (chance(g, 40))
		put_tools(g, &o);
	if (chance(g, 50))
		put_checks_with_grounding(g, &o);
	json_close(&o, '}');
	struct str patch = arena_str(g->a, buf_view(&json));
	buf_release(&json);
	if (chance(g, 50))
		patch = case_patch(g->a, patch, STR_OF(AGREED_DELIMITERS));
	return case_patch(g->a, case_file(g->a, "tests/data/profile.json"), patch);
}

static inline bool has_promise(const char *text)
{
	return strstr(text, "guarantee") != NULL;
}

static inline bool is_long(const char *text)
{
	return strlen(text) > 50; /* the long draft has 31 words; the check allows 30 */
}

static inline const char *draw_text(struct game *g)
{
	static const char *const texts[] = {
		"alpha is one",
		"alpha  is one",
		"alpha is two",
		"bravo is one",
		"we guarantee alpha",
		"we guarantee that bravo is one",
		"charlie",
		"a a a a a a a a a a a a a a a a a a a a a a a a a a a a a a a",
	};

	return chance(g, 60) ? texts[draw(g, 8)]
			     : arena_printf(g->a, "delta is %d", draw(g, 1000)).p;
}

/* Supplies an initial draft with the job, possibly with an issue, possibly from a reviewer. */
static inline void give_draft(struct game *g, struct job *job)
{
	static const struct given_issue issue = {.snippet = STR(""), .suggestion = STR("Other.")};
	struct variable *part = arena_alloc(g->a, sizeof(*part));

	do
		g->text = draw_text(g);
	while (!str_trim(str_c(g->text)).n);
	g->confidence = -1;
	*part = (struct variable){STR_OF("text"), .value = str_c(g->text)};
	job->draft = part;
	job->n_draft_part = 1;
	job->issue = &issue;
	job->n_issue = chance(g, 60);
	job->round = job->n_issue && chance(g, 50);
}

static inline void begin(struct game *g, uint64_t seed, int job_no)
{
	*g = (struct game){.random = (seed + 1) * 0x9E3779B97F4A7C15u +
				     (uint64_t)job_no * 0xD1342543DE82EF95u,
			   .a = arena_new()};
	for (int i = 0; i < 8; i++)
		draw(g, 2);
	g->profile = case_profile(g->a, draw_profile(g));
	const char *stakes = stakes_names[draw(g, N_STAKES)];
	int max_refinements = draw(g, (int)g->profile->limits.max_refinements + 1);
	struct job *job =
		case_job(g->a, g->profile,
			 arena_printf(g->a,
				      "{\"id\":\"%d\",\"profile\":\"letter\",\"stakes\":\"%s\","
				      "\"task\":\"Write.\","
				      "\"limits\":{\"max_refinements\":%d}}",
				      job_no, stakes, max_refinements));
	if (chance(g, 25))
		give_draft(g, job);
	g->job = job;
	g->loop = loop_new(g->a, g->job, g->profile);
}

/* ---- responses, and what they mean ---- */

static inline struct str generator_response(struct game *g, const struct call *c)
{
	struct buf json = BUF(1000);
	struct json_out o = {&json, false};

	g->text = draw_text(g);
	g->found = 0;
	g->confidence = -1;
	if (!g->profile->gate)
		return agreed_text(g->a, c, str_c(g->text));
	json_open(&o, NULL, '{');
	json_put_str(&o, "text", str_c(g->text));
	if (chance(g, 60)) {
		g->confidence = draw(g, 100) * 10;
		json_put_raw(&o, "confidence",
			     arena_printf(g->a, "0.%02d", (int)g->confidence / 10));
	} else if (chance(g, 50)) {
		json_put_int(&o, "confidence", 2 + draw(g, 98));
	}
	json_close(&o, '}');
	return agreed_parts(g->a, c, arena_take(g->a, &json));
}

static inline void put_issue(struct game *g, struct json_out *o)
{
	static const char *const words[] = {"alpha", "one", "is", "bravo", "guarantee", "", "zulu"};
	static const char *const suggestions[] = {"say it in other words", "give the price",
						  "name the reader", "leave it out"};
	static const char *const categories[] = {"fact", "tone"};
	const int severity = 1 + draw(g, 5);

	json_open(o, NULL, '{');
	json_put_str(o, "category", str_c(categories[draw(g, 2)]));
	json_put_str(o, "snippet", str_c(words[draw(g, 7)]));
	json_put_str(o, "suggestion", str_c(suggestions[draw(g, 4)]));
	json_put_int(o, "severity", severity);
	json_close(o, '}');
	g->severity = severity > g->severity ? severity : g->severity;
}

/* Adds one defect to a valid critique, making it invalid. */
static inline struct str corrupted(struct game *g, const struct call *c, struct str critique)
{
	static const char *const patches[] = {"{\"nonce\":null}", "{\"ratings\":null}",
					      "{\"ratings\":{\"tone\":\"fine\"}}",
					      "{\"score\":null}"};

	if (chance(g, 20))
		return agreed_nonce(g->a, critique, c->nonce.text, format_nonce(g->job, c->no - 1));
	if (chance(g, 20))
		return arena_printf(g->a, "%s{}", critique.p);
	return case_patch(g->a, critique,
			  str_c(patches[draw(g, sizeof(patches) / sizeof(*patches))]));
}

/* Sometimes leaves an account out or repeats one, which makes the critique invalid. */
static inline void put_accounts(struct game *g, struct json_out *o, const struct draft_figures *all)
{
	json_open(o, "figures", '[');
	for (int no = 1; no <= all->n_derived; no++) {
		if (!figure_is_asked(all, no))
			continue;

		const bool supported = chance(g, 75);
		const int times = chance(g, 90) ? 1 : 2 * draw(g, 2);

		for (int i = 0; i < times; i++)
			json_put_raw(
				o, NULL,
				arena_printf(
					g->a,
					"{\"figure\":%d,\"derivation\":\"sum %d\",\"supported\":%s}",
					no, draw(g, 1000), supported ? "true" : "false"));
		g->supported = g->supported && supported && times == 1;
		g->n_supported += supported;
	}
	json_close(o, ']');
}

static inline struct str critic_response(struct game *g, const struct call *c)
{
	struct buf json = BUF(4000);
	struct json_out o = {&json, false};
	const struct draft_figures *all = &loop_history(g->loop)->draft[c->draft_no].figures;
	const int n_asked = history_figures_asked(loop_history(g->loop), c);

	g->severity = 0;
	g->readable = chance(g, 80);
	g->pass = chance(g, 60);
	g->score = g->pass && chance(g, 60) ? 85 + draw(g, 16) : draw(g, 101);
	json_open(&o, NULL, '{');
	json_put_str(&o, "verdict", str_c(g->pass ? "pass" : "fail"));
	/* A figure that is not asked about must have been supported before. */
	g->supported = all->n_derived > 0 && (n_asked == all->n_derived || g->n_supported > 0);
	if (n_asked > 0)
		put_accounts(g, &o, all);
	json_open(&o, "issues", '[');
	for (int i = chance(g, 30) ? 0 : draw(g, 4); i > 0; i--)
		put_issue(g, &o);
	json_close(&o, ']');
	json_put_int(&o, "score", g->score);
	if (chance(g, 5)) { /* no issue has this category, so the rating forbids a pass */
		json_put_raw(&o, "ratings", STR_OF("{\"clarity\":\"issue\"}"));
		g->pass = false;
	}
	json_close(&o, '}');
	const struct str response = agreed_verdict(g->a, g->profile, c, arena_take(g->a, &json));
	return g->readable ? response : corrupted(g, c, response);
}

/* An edit may change nothing, or be missing. */
static inline struct str refiner_response(struct game *g, const struct call *c)
{
	const struct refinement *refinement = loop_history(g->loop)->refinement;
	struct str edit[FLAGS_MAX] = {{NULL, 0}};

	if (c->want == WANT_DRAFT)
		return agreed_text(g->a, c, str_c(draw_text(g)));
	for (int i = 0; i < refinement->n_span; i++) {
		if (chance(g, 15))
			edit[i] = span_text(refinement->draft->text, refinement->span[i].range);
		else if (chance(g, 90))
			edit[i] = str_c(draw_text(g));
	}
	return agreed_edits(g->a, c, edit, refinement->n_span);
}

static inline struct str comparison_response(struct game *g)
{
	static const char *const words[] = {"first", "second", "tie", "none"};

	return arena_printf(g->a, "{\"reasons\":\"\",\"better\":\"%s\"}", words[draw(g, 4)]);
}

static inline struct str response_of(struct game *g, const struct call *c)
{
	const enum role role = c->role;

	if (role == ROLE_GENERATOR)
		return generator_response(g, c);
	if (c->want == WANT_COMPARISON)
		return agreed_verdict(g->a, g->profile, c, comparison_response(g));
	return role == ROLE_CRITIC ? critic_response(g, c) : refiner_response(g, c);
}

static inline struct str tool_answer(struct game *g)
{
	const int severity = chance(g, 50) ? 0 : 1 + draw(g, 5);

	if (chance(g, 3)) {
		g->found = 6;
		return STR_OF("[{\"severity\":0,\"message\":\"all is well\"}]");
	}
	g->found = severity > g->found ? severity : g->found;
	if (!severity)
		return STR_OF(" [] ");
	return arena_printf(
		g->a, "[{\"severity\":%d,\"message\":\"fix it\",\"snippet\":\"alpha\"}]", severity);
}

static inline void make_response(struct game *g, const struct call *c, struct loop_input *f)
{
	if (c->role == ROLE_TOOL) {
		f->http = (struct http_response){.body = tool_answer(g), .whole = true};
		c->model->api->response(&f->http, f->at_ms, g->a, &f->response);
		return;
	}

	const char *before = g->text;
	struct completion response = {
		.text = response_of(g, c), .finish_reason = STR("stop"), .model = c->model->id};

	response.usage.in = draw(g, 1500);
	response.usage.in += response.usage.in == 1024; /* which would be suspect */
	response.usage.out = draw(g, chance(g, 10) ? 2 * (int)c->max_output_tokens : 600);
	if (chance(g, 5))
		response.usage.in = -1;
	if (chance(g, 15))
		response.finish_reason = STR_OF("length");
	else if (chance(g, 3))
		response.finish_reason = STR_OF("content_filter");
	if (!str_is(response.finish_reason, "stop"))
		g->text = before;
	f->http = case_completion(g->a, &response);
	c->model->api->response(&f->http, f->at_ms, g->a, &f->response);
}

/* Picks a number of interrupted attempts that may be billed. Like the worker, it checks with the
 * loop before each retry. */
static inline int broken_attempts(struct game *g, const struct call *c, int64_t active_ms)
{
	int n = 0;

	while (n < 3 && chance(g, 10) && loop_may_retry(g->loop, n + 1, active_ms) == STOP_NONE)
		n++;
	return n;
}

#endif
