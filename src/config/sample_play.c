/*
 * config/sample_play.c - runs a sample through the loop with its simulated responses and reports
 * how the result differs from the expected one. No model, tool, broker or database is contacted.
 */
#include "config/sample.h"

#include "base/os/clock.h"
#include "job/stakes.h"
#include "loop/loop.h"
#include "loop/refinement.h"

enum { PLAYED_IN_TOKENS = 1000, PLAYED_OUT_TOKENS = 200 };
enum { TEXT_BYTES_MAX = 16 << 20 };

struct play {
	struct arena *a;
	const struct sample *sample;
	const struct job *job;
	struct loop *loop;
	struct loop_output out;
	int n_used; /* of the sample's responses */
	struct buf *difference;
};

/* Returns the buffer, ready for appending another difference or explanation. */
static struct buf *add_difference(struct play *play)
{
	if (play->difference->n)
		buf_puts(play->difference, "; ");
	return play->difference;
}

static void put_ratings(struct json_out *o, const struct profile *p)
{
	json_open(o, "ratings", '{');
	for (int i = 0; i < p->n_category; i++)
		json_put_pair(o, p->category[i], STR_OF("ok")); /* a listed issue counts anyway */
	json_close(o, '}');
}

/* Converts a sample response to the call's format, adding the nonce, which is random. */
static struct str complete_response(const struct play *play, const struct call *c, struct str text)
{
	const struct profile *p = loop_history(play->loop)->profile;
	const bool is_object = str_starts(text, "{");
	struct buf response = BUF(TEXT_BYTES_MAX);
	struct json_out o = {.buf = &response};

	if (c->role == ROLE_CRITIC && str_is(str_trim(text), FORMAT_NO_DEFECTS))
		return arena_printf(play->a, FORMAT_NO_DEFECTS " %s", c->nonce.text);
	if (c->role == ROLE_TOOL || (c->role == ROLE_CRITIC && !is_object))
		return text;
	json_open(&o, NULL, '{');
	json_put_str(&o, "nonce", str_c(c->nonce.text));
	if (c->want == WANT_CRITIQUE && !str_has(text, "\"ratings\":"))
		put_ratings(&o, p);
	if (is_object) {
		buf_printf(&response, ",%.*s", STR_ARG(str_sub(text, 1, text.n)));
	} else {
		json_put_str(&o, "text", text);
		json_close(&o, '}');
	}
	return arena_take(play->a, &response);
}

/* Builds a loop input from the sample's next response. */
static void response_input(const struct play *play, const struct call *c, struct loop_input *out)
{
	const struct sample_response *r = &play->sample->response[play->n_used];

	*out = (struct loop_input){
		.type = INPUT_responded,
		.at_ms = clock_unix_ms(),
		.call_no = c->no,
		.response = {.class = RESPONSE_complete,
			     .text = complete_response(play, c, r->text),
			     .model = c->model->id,
			     .usage = {.in = PLAYED_IN_TOKENS, .out = PLAYED_OUT_TOKENS},
			     .retry_after_ms = -1}};
	if (model_is_tool(c->model))
		c->model->api->response(&(struct http_response){.body = r->text, .whole = true},
					out->at_ms, play->a, &out->response);
}

/* Returns false if the loop calls a different role than the sample expects next. */
static bool next_input(const struct play *play, struct loop_input *out)
{
	const struct call *open = loop_open(play->loop);
	const struct sample *s = play->sample;

	if (play->n_used < s->n_response && open->role == s->response[play->n_used].role) {
		response_input(play, open, out);
		return true;
	}
	buf_printf(play->difference, "the %s is asked (call %d), ", role_names[open->role],
		   open->no);
	if (play->n_used == s->n_response)
		buf_printf(play->difference, "and all %d responses are used up", s->n_response);
	else
		buf_printf(play->difference, "but response %d is the %s's", play->n_used + 1,
			   role_names[s->response[play->n_used].role]);
	return false;
}

static bool play_through(struct play *play)
{
	struct loop_input input = {.type = INPUT_started, .at_ms = clock_unix_ms(), .call_no = -1};

	for (;;) {
		if (loop_step(play->loop, &input, &play->out) != ST_OK)
			BUG("the loop rejected the response to its own call");
		if (play->out.finished)
			return true;
		if (!next_input(play, &input))
			return false;
		play->n_used++;
	}
}

static void explain_failed_checks(struct play *play, const struct draft *d)
{
	for (int i = 0; i < d->n_result; i++)
		if (d->result[i].status == CHECK_FAILED)
			buf_printf(add_difference(play), "draft %d, check %.*s: %.*s", d->no,
				   STR_ARG(d->result[i].check->name), STR_ARG(d->result[i].detail));
}

/* The author of a sample needs these numbers to write the critic's accounts. */
static void explain_derived_figures(struct play *play, const struct draft *d)
{
	int next_no = 1;

	for (int i = 0; i < d->figures.n; i++)
		if (d->figures.figure[i].no == next_no)
			buf_printf(add_difference(play), "draft %d, derived figure %d is \"%.*s\"",
				   d->no, next_no++,
				   STR_ARG(span_text(d->text, d->figures.figure[i].span)));
}

/* Explains the outcome using the last draft, refinement and critique. */
static void explain_outcome(struct play *play)
{
	const struct history *h = loop_history(play->loop);

	if (play->job->stakes == STAKES_HIGH)
		buf_printf(add_difference(play), "the stakes are high by %.*s",
			   STR_ARG(play->job->stakes_source));
	if (h->n_draft) {
		const struct answer last = answer_of_draft(&h->draft[h->n_draft - 1]);
		const struct stakes_rule *rule = stakes_raised_by(h->job, h->profile, &last);

		if (rule)
			buf_printf(add_difference(play), "the stakes are %s by %s",
				   stakes_names[rule->stakes], rule->by.p);
		explain_failed_checks(play, &h->draft[h->n_draft - 1]);
		explain_derived_figures(play, &h->draft[h->n_draft - 1]);
	}
	if (h->n_rejected) {
		buf_printf(add_difference(play), "refiner: %s",
			   refinement_explain(h->rejected[h->n_rejected - 1]));
		for (int i = 0; !h->refinement->whole && i < h->refinement->n_span; i++)
			buf_printf(add_difference(play), "span %d is \"%.*s\"", i + 1,
				   STR_ARG(span_text(h->refinement->draft->text,
						     h->refinement->span[i].range)));
	}
	if (h->n_critique && h->critique[h->n_critique - 1].invalid_reason.p)
		buf_printf(add_difference(play), "critique: %.*s",
			   STR_ARG(h->critique[h->n_critique - 1].invalid_reason));
}

static void compare_draft(struct play *play)
{
	const struct history *h = loop_history(play->loop);
	const struct sample *s = play->sample;
	const int no = play->out.finish.draft_no;
	const struct str text = no < 0 ? STR_OF("") : h->draft[no].text;
	const int64_t score = no < 0 ? -1 : h->draft[no].score;

	if (s->text.p && !str_eq(str_trim(s->text), str_trim(text)))
		buf_printf(add_difference(play), "the text is \"%.*s\"", STR_ARG(text));
	if (s->score >= 0 && s->score != score)
		buf_printf(add_difference(play), "the score is %d, expected %d", (int)score,
			   (int)s->score);
}

/* Compares the sources that the issues of all critiques cite, in their order. */
static void compare_citations(struct play *play)
{
	const struct history *h = loop_history(play->loop);
	struct buf cited = BUF(TEXT_BYTES_MAX);

	for (int i = 0; i < h->n_critique; i++) {
		for (int k = 0; k < h->critique[i].n_issue; k++) {
			const struct issue *issue = &h->critique[i].issue[k];
			if (!issue->source.p && !issue->invalid_citation.p)
				continue;
			buf_puts(&cited, cited.n ? ", " : "");
			buf_str(&cited, issue->source.p ? issue->source : STR_OF("no source"));
		}
	}
	if (play->sample->cites.p && !str_eq(play->sample->cites, buf_view(&cited)))
		buf_printf(add_difference(play), "the issues cite \"%.*s\", expected \"%.*s\"",
			   STR_ARG(buf_view(&cited)), STR_ARG(play->sample->cites));
	buf_release(&cited);
}

static void compare(struct play *play)
{
	const enum stop_reason why = play->out.finish.reason;
	const struct sample *s = play->sample;

	if (why != s->why) {
		buf_printf(play->difference, "it ends %s %s, expected %s %s",
			   outcome_names[stop_reason_outcome(why)], stop_reason_names[why],
			   outcome_names[stop_reason_outcome(s->why)], stop_reason_names[s->why]);
		explain_outcome(play);
	}
	if (play->n_used < s->n_response)
		buf_printf(add_difference(play), "%d of %d responses are not asked for",
			   s->n_response - play->n_used, s->n_response);
	compare_draft(play);
	compare_citations(play);
}

bool sample_play(const struct profiles *profiles, const struct profile *profile,
		 const struct sample *s, struct buf *difference)
{
	struct arena *a = arena_new();
	struct play play = {.a = a, .sample = s, .difference = difference};
	struct profile with_schema = *profile;
	struct job job;
	struct err err;

	for (int i = 0; i < N_ROLES; i++)
		with_schema.model[i].schema_mode = SCHEMA_MODE_JSON_SCHEMA;
	if (job_read(a, &(struct record){.value = s->job}, &job, &err) != DEAD_NONE ||
	    job_bind(a, &job, profile, &err) != DEAD_NONE) {
		buf_puts(difference, err.text);
	} else {
		play.job = &job;
		play.loop = loop_new(a, &job, &with_schema);
		if (play_through(&play))
			compare(&play);
		else
			explain_outcome(&play);
	}
	arena_free(a);
	return difference->n == 0;
}
