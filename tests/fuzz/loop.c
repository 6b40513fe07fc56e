/*
 * tests/fuzz/loop.c - runs a job under several profiles, with arbitrary model responses. The job
 * must finish within its call limit, and its drafts and spans must be consistent.
 */
#include "../lib/agreed.h"
#include "../lib/fuzz.h"
#include "../lib/replay.h"

#include "core/loop/loop.h"
#include "core/loop/refine/repair.h"
#include "core/record/event.h"

enum { PROFILES = 6, SOFT_PROFILE = 2 };

/* Each patch to the base profile defines one test profile. */
static const char *const patches[PROFILES] = {
	"{\"limits\":{\"max_refinements\":2}}",
	"{\"fields\":[\"subject\",\"body\",\"end\"],\"limits\":{\"max_refinements\":2}}",
	"{\"fields\":[\"subject\",\"body\",\"more\",\"end\"],\"gate_permille\":500}",
	"{\"candidates\":2,\"fields\":[\"subject\",\"body\",\"end\"]}",
	"{\"candidates\":2,\"limits\":{\"max_refinements\":2}}",
	AGREED_DELIMITERS,
};
/* %s becomes the members that name a field and make the check soft, if any. */
static const char *const checks[] = {
	"{\"name\":\"named\",\"type\":\"must_include\",\"variables\":[\"customer\"]%s}",
	"{\"name\":\"words\",\"type\":\"words\",\"min\":1,\"max\":20%s}",
	"{\"name\":\"characters\",\"type\":\"characters\",\"max\":60%s}",
	"{\"name\":\"regex\",\"type\":\"regex\",\"pattern\":\"[0-9]+|\\\\\\\\p{Han}\"%s}",
	"{\"name\":\"terms\",\"type\":\"forbidden\",\"terms\":[\"guarantee\",\"保証\"]%s}",
	"{\"name\":\"left\",\"type\":\"no_placeholders\"%s}",
};
static const struct str pieces[] = {
	STR("Dear Ms Tanaka,"),
	STR("R-2614"),
	STR("2026-12-01"),
	STR("田中様"),
	STR("5.25 USD"),
	STR("\n\n"),
	STR(" "),
	STR("。"),
	STR("We guarantee it. "),
	STR("https://a.example/x"),
	STR("“as agreed”"),
	STR("{{name}}"),
	STR("<<<"),
	STR("\xF0\x9F\x98\x80"),
	STR("e\xCC\x81"),
	STR("- one\n- two\n"),
	STR("```\n"),
	STR(""),
};

static struct arena *kept; /* shared by all rounds */
static const struct profile *profiles[PROFILES];
static const struct job *jobs[PROFILES];

/* ---- responses ---- */

/* Mixes fixed pieces, random characters and parts of earlier texts. */
static struct str any_text(struct fuzz *f, const struct history *h)
{
	struct buf b = BUF(FUZZ_BYTES_MAX);

	for (int n = fuzz_draw(f, 8); n > 0; n--) {
		const struct str before =
			h->n_draft ? h->draft[fuzz_draw(f, h->n_draft)].text : STR_OF("");
		const size_t at = (size_t)fuzz_draw(f, (int)before.n + 1);

		switch (fuzz_draw(f, 3)) {
		case 0:
			buf_str(&b, FUZZ_PICK(f, pieces));
			break;
		case 1:
			buf_str(&b, fuzz_unicode(f, 6));
			break;
		default:
			buf_str(&b, str_sub(before, at, (size_t)fuzz_draw(f, 200)));
		}
	}
	return arena_str(f->a, text_to_utf8(f->a, fuzz_text_of(f, &b)));
}

static struct str any_draft(struct fuzz *f, const struct profile *p, const struct history *h,
			    const struct call *c)
{
	struct buf b = BUF(FUZZ_BYTES_MAX);
	struct json_out o = {&b, false};

	if (fuzz_chance(f, 3))
		return any_text(f, h);
	json_open(&o, NULL, '{');
	if (!p->n_field)
		json_put_str(&o, "text", any_text(f, h));
	for (int i = 0; i < p->n_field; i++)
		json_put_str(&o, p->field[i].p, any_text(f, h));
	json_put_raw(&o, "confidence", fuzz_chance(f, 80) ? STR_OF("0.4") : STR_OF("0.9"));
	json_close(&o, '}');
	return agreed_parts(f->a, c, fuzz_text_of(f, &b));
}

static struct str any_edits(struct fuzz *f, const struct history *h, const struct call *c)
{
	struct str edit[FLAGS_MAX];

	for (int i = 0; i < h->refinement->n_span; i++)
		edit[i] = fuzz_chance(f, 90) ? any_text(f, h) : str_c(NULL);
	return agreed_edits(f->a, c, edit, h->refinement->n_span);
}

/* Usually a substring of the draft being critiqued, so that the issue has a span. */
static struct str any_quote(struct fuzz *f, const struct history *h, const struct call *c)
{
	enum { QUOTE_BYTES_MAX = 40 };
	const struct str text = h->draft[c->draft_no].text;
	const size_t at = str_cut(text, (size_t)fuzz_draw(f, (int)text.n)).n;

	if (fuzz_chance(f, 20))
		return any_text(f, h);
	return str_cut(str_sub(text, at, text.n), (size_t)fuzz_draw(f, QUOTE_BYTES_MAX));
}

static struct str any_critique(struct fuzz *f, const struct profile *p, const struct history *h,
			       const struct call *c)
{
	static const struct str scores[] = {STR("90"),	   STR("0"),	 STR("0.7e-10"),
					    STR("2.0E+9"), STR("1e300"), STR("79.999")};
	struct buf b = BUF(FUZZ_BYTES_MAX);
	struct json_out o = {&b, false};

	json_open(&o, NULL, '{');
	json_open(&o, "issues", '[');
	for (int n = fuzz_draw(f, 4); n > 0; n--) {
		json_open(&o, NULL, '{');
		json_put_str(&o, "category", p->category[fuzz_draw(f, p->n_category)]);
		json_put_str(&o, "snippet", any_quote(f, h, c));
		json_put_str(&o, "suggestion", any_text(f, h));
		json_put_int(&o, "severity", 1 + fuzz_draw(f, 5));
		json_close(&o, '}');
	}
	json_close(&o, ']');
	json_put_str(&o, "reasons", any_text(f, h));
	json_put_raw(&o, "score", FUZZ_PICK(f, scores));
	json_put_str(&o, "verdict", fuzz_chance(f, 50) ? STR_OF("pass") : STR_OF("fail"));
	json_close(&o, '}');
	return fuzz_text_of(f, &b);
}

static struct str any_response(struct fuzz *f, const struct profile *p, const struct history *h,
			       const struct call *c)
{
	static const struct str better[] = {STR("first"), STR("second"), STR("tie")};

	if (c->want == WANT_DRAFT)
		return any_draft(f, p, h, c);
	if (c->want == WANT_EDITS)
		return any_edits(f, h, c);
	if (c->want == WANT_CRITIQUE)
		return agreed_verdict(f->a, p, c, any_critique(f, p, h, c));
	return agreed_verdict(f->a, p, c,
			      arena_printf(f->a, "{\"better\":\"%s\"}", FUZZ_PICK(f, better).p));
}

/* ---- invariants ---- */

static void check_span(struct fuzz *f, struct str text, int64_t at, int64_t n)
{
	const struct str there = str_sub(text, (size_t)(at < 0 ? 0 : at), (size_t)n);

	FUZZ_TRUE(f, at >= -1);
	if (at >= 0)
		FUZZ_TRUE(f, (int64_t)there.n == n && text_is_utf8(there));
}

/* The text must be its fields, joined by blank lines. */
static void check_parts(struct fuzz *f, const struct profile *p, const struct draft *d)
{
	struct buf b = BUF(FUZZ_BYTES_MAX);

	FUZZ_TRUE(f, d->n_field == p->n_field);
	for (int i = 0; i < d->n_field; i++) {
		buf_puts(&b, i ? "\n\n" : "");
		buf_str(&b, field_text(&d->field[i], d->text));
	}
	if (d->n_field)
		FUZZ_TRUE(f, str_eq(buf_view(&b), d->text));
	buf_release(&b);
}

static void check_step(struct fuzz *f, const struct profile *p, const struct loop_output *out,
		       const struct history *h)
{
	if (out->draft) {
		check_parts(f, p, out->draft);
		FUZZ_TRUE(f, text_is_utf8(out->draft->text));
		for (int i = 0; i < out->draft->n_result; i++)
			check_span(f, out->draft->text, out->draft->result[i].at,
				   out->draft->result[i].n);
	}
	if (out->draft &&
	    (out->draft->origin == ORIGIN_repaired || out->draft->origin == ORIGIN_regenerated))
		FUZZ_TRUE(f, repair_distance(out->draft) <=
				     repair_distance(&h->draft[out->draft->from]));
	if (out->call && out->call->role == ROLE_CRITIC)
		FUZZ_TRUE(f, h->draft[out->call->draft_no].n_hard_failed == 0);
	if (out->critique)
		for (int i = 0; i < out->critique->n_issue; i++)
			check_span(f, h->draft[out->critique->draft_no].text,
				   out->critique->issue[i].at, out->critique->issue[i].n);
}

static void check_prompt(struct fuzz *f, const struct loop *l, const struct call *c)
{
	struct buf body = BUF(FUZZ_BYTES_MAX);
	struct prompt p = PROMPT;

	loop_prompt(l, c, &p);
	c->model->api->request(c->model, &p, c->max_output_tokens, &body);
	FUZZ_TRUE(f, text_is_utf8(buf_view(&body)));
	json_free(case_json(buf_view(&body)));
	buf_release(&body);
	prompt_release(&p);
}

static void check_events(struct fuzz *f, const struct history *h, const struct step_rows *last)
{
	const struct ending e = {
		.history = h, .outcome = last->outcome, .arm = STR(""), .output = last->output};
	int n;
	const struct outbox_row *row = event_rows(&e, STR_OF("mill."), &n);
	for (int i = 0; i < n; i++) {
		FUZZ_TRUE(f, text_is_utf8(row[i].payload));
		json_free(case_json(row[i].payload));
	}
}

/* ---- a round ---- */

static void response(struct fuzz *f, const struct profile *p, const struct loop *l,
		     struct loop_input *input)
{
	const struct call *c = loop_open(l);

	check_prompt(f, l, c);
	const struct completion completion = {.text = any_response(f, p, loop_history(l), c),
					      .finish_reason = fuzz_chance(f, 3) ? STR_OF("length")
										 : STR_OF("stop"),
					      .model = c->model->id,
					      .usage = {.in = 100, .out = 50}};
	input->type = INPUT_responded;
	input->call_no = c->no;
	input->http = case_completion(f->a, &completion);
	c->model->api->response(&input->http, input->at_ms, f->a, &input->response);
}

/*
 * Each model call may be repeated once. A second candidate and two comparisons are three more
 * calls, and the first mishap adds one.
 */
enum { CALLS_MAX = 2 * LOOP_CRITIQUES + 2 * REPAIRS_MAX + 6 + 1 + LOOP_TOOL_RESULTS };

/* A second loop, which only sees the stored rows, must arrive at the same request. */
static void check_replay(struct fuzz *f, const struct loop *live, struct loop *replay,
			 const struct step_rows *rows)
{
	uint8_t expected[SHA_BYTES], found[SHA_BYTES];
	struct err err;

	FUZZ_TRUE(f, replay_rows(replay, rows, &err) == ST_OK);
	hash_open_call(live, expected);
	hash_open_call(replay, found);
	FUZZ_TRUE(f, memcmp(expected, found, SHA_BYTES) == 0);
}

static void any_responses_end(struct fuzz *f)
{
	const int i = fuzz_draw(f, PROFILES);
	const struct profile *p = profiles[i];
	struct loop *l = loop_new(f->a, jobs[i], p), *replay = loop_new(f->a, jobs[i], p);
	struct loop_input input = {.type = INPUT_started, .at_ms = 1700000000000, .call_no = -1};
	struct loop_output out = {.finished = false};
	struct chain chain = {0};
	struct step_rows rows;

	for (int n = 0; !out.finished; n++) {
		FUZZ_TRUE(f, n <= CALLS_MAX);
		FUZZ_TRUE(f, loop_step(l, &input, &out) == ST_OK);
		step_rows(loop_history(l), &input, &out, 1, 1, 0, &chain, &rows);
		if (!out.finished)
			check_replay(f, l, replay, &rows);
		chain = chain_from(rows.step.hash);
		check_step(f, p, &out, loop_history(l));
		if (!out.finished)
			response(f, p, l, &input);
	}
	check_events(f, loop_history(l), &rows);
}

/* A patch with all checks on the whole text, and on the second field if there is one. */
static struct str patch_of(const struct profile *bare, bool is_hard)
{
	struct buf b = BUF(CASE_BYTES_MAX);
	const int n = (int)(sizeof(checks) / sizeof(*checks));

	buf_puts(&b, "{\"checks\":[");
	for (int i = 0; i < (bare->n_field ? 2 * n : n); i++) {
		const struct str more =
			arena_printf(kept, "%s%s", i < n ? "" : ",\"field\":\"body\"",
				     is_hard ? "" : ",\"hard\":false");
		const struct str check = arena_printf(kept, checks[i % n], more.p);
		const int64_t name = str_find(check, STR_OF("\",\"type"), 0);

		buf_printf(&b, "%s%.*s%d%s", i ? "," : "", (int)name, check.p, i, check.p + name);
	}
	buf_puts(&b, "]}");
	struct str patch = arena_str(kept, buf_view(&b));
	buf_release(&b);
	return patch;
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"any responses end", any_responses_end, 1500},
	};

	kept = arena_new();
	for (int i = 0; i < PROFILES; i++) {
		const struct str base = case_patch(kept, case_file(kept, "tests/data/profile.json"),
						   str_c(patches[i]));
		profiles[i] = case_profile(kept, base);
		/* With all checks, nearly every repair or refinement is a rewrite, and few drafts
		 * reach the critic unless the checks are soft. The other profiles get edits. */
		if (i % 2 == 0)
			profiles[i] = case_profile(
				kept,
				case_patch(kept, base, patch_of(profiles[i], i != SOFT_PROFILE)));
		jobs[i] = case_job(
			kept, profiles[i],
			STR_OF("{\"id\":\"a\",\"profile\":\"letter\",\"task\":\"Write.\",\"variables\":{\"customer\":\"田中\"},"
			       "\"sources\":[{\"id\":\"s1\",\"text\":\"R-2614 costs 5 USD.\"}]}"));
	}
	int status = FUZZ_MAIN(tests);
	arena_free(kept);
	return status;
}
