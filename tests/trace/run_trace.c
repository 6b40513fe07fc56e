/*
 * tests/trace/run_trace.c - runs golden traces against the loop, and prints TAP.
 *
 * It runs the named files, or all of tests/trace by default. Each trace runs once with JSON
 * responses and once with delimiters. Each run is then replayed from its stored rows up to every
 * step, and resumed there; the results must be identical. Every stop reason must be covered by a
 * trace.
 */
#include "../lib/order.h"
#include "../lib/replay.h"
#include "core/job/kept.h"
#include "trace.h"

#include <glob.h>

/* A job being run. */
struct play {
	const struct trace *t;
	enum trace_format format;
	struct arena *a;
	const struct profile *profile;
	const struct job *job;
	struct loop *loop;
	struct loop_output out;
	struct step_rows *rows;				 /* of each step so far */
	uint8_t request[2 * TRACE_STEPS_MAX][SHA_BYTES]; /* hash_open_call() after each step */
	int n_row;
	int64_t active_ms;
};

static const uint8_t first_hash[SHA_BYTES] = {1};

/* Prints the failure reason as TAP comments. Returns false. */
__attribute__((format(printf, 3, 4))) static bool wrong(const struct play *p, int line,
							const char *format, ...)
{
	va_list args;

	printf("# %s:%d: format %s: ", p->t->path, line, trace_format_names[p->format]);
	va_start(args, format);
	vprintf(format, args);
	va_end(args);
	puts("");
	return false;
}

/* Starts a new run of the same job as @like. */
static void play_begin(struct play *p, const struct play *like)
{
	struct arena *a = arena_new();

	*p = (struct play){.t = like->t,
			   .format = like->format,
			   .a = a,
			   .profile = like->profile,
			   .job = like->job};
	p->loop = loop_new(a, p->job, p->profile);
	p->rows = arena_array(a, struct step_rows, 2 * TRACE_STEPS_MAX);
}

static void play_end(struct play *p)
{
	arena_free(p->a);
}

static const struct call *open_call(const struct play *p, int64_t call_no)
{
	const struct call *open = loop_open(p->loop);

	return open && open->no == call_no ? open : NULL;
}

/* ---- inputs ---- */

static struct http_response failure(enum response_class class)
{
	static const int status[N_RESPONSE_CLASSES] = {
		[RESPONSE_rate_limited] = 429, [RESPONSE_overloaded] = 503,
		[RESPONSE_server_error] = 500, [RESPONSE_credentials] = 401,
		[RESPONSE_rejected] = 400,     [RESPONSE_unreadable] = 200,
		[RESPONSE_too_large] = 413,
	};
	struct http_response http = {.status = status[class], .whole = true};

	if (http.status) {
		http.headers = STR_OF("content-type: application/json\n");
		http.body = class == RESPONSE_unreadable
				    ? STR_OF("Service unavailable")
				    : STR_OF("{\"error\":{\"message\":\"no\"}}");
	}
	return http;
}

/* The output of a tool's run, in the format of a response. */
static struct http_response tool_response(const struct trace_step *s)
{
	if (s->type == INPUT_responded)
		return (struct http_response){.body = s->response.text, .whole = true};
	return (struct http_response){
		.body = str_c(s->class == RESPONSE_rejected ? "it ended with status 3" : NULL)};
}

static struct str with_nonces(const struct play *p, const struct call *c, struct str text)
{
	text = agreed_nonce(p->a, text, "{old nonce}", format_nonce(p->job, c->no - 1));
	return agreed_nonce(p->a, text, "{nonce}", c->nonce);
}

/* Writes the model's response into *text. Returns false if the call expects another kind. */
static bool write_response(const struct play *p, const struct trace_step *s, const struct call *c,
			   struct str *text)
{
	if (s->gives == GIVES_RAW || s->response.refused || c->role == ROLE_TOOL)
		*text = s->response.text;
	else if (c->want == WANT_EDITS && s->gives != GIVES_EDITS)
		return wrong(p, s->line, "the call asks for edits");
	else if (c->want == WANT_EDITS)
		*text = agreed_objections(p->a, c, agreed_edits(p->a, c, s->edit, TRACE_TEXTS_MAX),
					  s->objections);
	else if (s->gives != (c->role == ROLE_REFINER ? GIVES_REWRITE : GIVES_PLAIN))
		return wrong(p, s->line, "the call asks for a whole text or a verdict");
	else if (c->role == ROLE_CRITIC)
		*text = s->is_object ? agreed_verdict(p->a, p->profile, c, s->response.text)
				     : s->response.text;
	else if (s->is_object)
		*text = agreed_parts(p->a, c, s->response.text);
	else
		*text = agreed_text(p->a, c, s->response.text);
	*text = with_nonces(p, c,
			    agreed_calculations(p->a, c, *text, s->calculation, s->n_calculation));
	return true;
}

static bool make_input(struct play *p, const struct trace_step *s, struct loop_input *f)
{
	const struct call *c = open_call(p, s->call_no);
	struct completion response = s->response;

	if (s->active_ms >= 0)
		p->active_ms = s->active_ms;
	*f = (struct loop_input){.type = s->type,
				 .at_ms = 1700000000000 + 1000 * p->n_row,
				 .active_ms = p->active_ms,
				 .call_no = s->call_no,
				 .n_maybe_billed = s->n_maybe_billed,
				 .n_lost = s->n_lost,
				 .stop = s->stop};
	if (s->call_no < 0)
		return true;
	if (!c)
		return wrong(p, s->line, "call %d is not open", s->call_no);
	if (s->type == INPUT_responded && !write_response(p, s, c, &response.text))
		return false;
	if (!response.model.p)
		response.model = c->model->id;
	f->response.class = s->class;
	f->http = model_is_tool(c->model)      ? tool_response(s)
		  : s->type == INPUT_responded ? case_completion(p->a, &response)
					       : failure(s->class);
	if (f->http.status || f->http.body.p)
		c->model->api->response(&f->http, f->at_ms, p->a, &f->response);
	if (s->type == INPUT_call_failed && f->response.class != s->class)
		return wrong(p, s->line, "it reads as %s", response_class_names[f->response.class]);
	return true;
}

/* ---- steps ---- */

/* A worker sends the prompt that the step left on the first attempt, and renders it on a retry. */
static bool is_prompt_of_call(const struct play *p, const struct prompt *left)
{
	struct prompt again = PROMPT;

	loop_prompt(p->loop, p->out.call, &again);
	const bool is_same = str_eq(buf_view(&left->system), buf_view(&again.system)) &&
			     str_eq(buf_view(&left->user), buf_view(&again.user)) &&
			     str_eq(buf_view(&left->schema), buf_view(&again.schema));
	prompt_release(&again);
	return is_same;
}

static bool run_step(struct play *p, const struct loop_input *f, int line)
{
	const struct chain chain =
		chain_from(p->n_row ? p->rows[p->n_row - 1].step.hash : first_hash);
	struct prompt prompt = PROMPT;
	struct loop_input input = *f;

	input.prompt = &prompt;
	const enum status status = loop_step(p->loop, &input, &p->out);
	const bool is_stale = p->out.call && !is_prompt_of_call(p, &prompt);

	prompt_release(&prompt);
	if (status != ST_OK)
		return wrong(p, line, "the loop rejects this input");
	if (is_stale)
		return wrong(p, line, "the step left another prompt than that of its call");
	if (p->out.call)
		hash_open_call(p->loop, p->request[p->n_row]);
	step_rows(loop_history(p->loop), f, &p->out, 7, 1, 0, &chain, &p->rows[p->n_row++]);
	return true;
}

static bool call_matches(const struct play *p, const struct trace_step *s)
{
	const struct call *c = p->out.call;
	bool ok = true;

	if (s->n_has + s->n_has_not == 0 && s->output_cap < 0 && s->time_left_ms < 0)
		return true;
	if (!c)
		return wrong(p, s->line, "no call is opened here");
	struct prompt prompt = PROMPT;
	loop_prompt(p->loop, c, &prompt);
	for (int i = 0; i < s->n_has; i++)
		if (str_find(buf_view(&prompt.user), with_nonces(p, c, s->has[i]), 0) < 0)
			ok = wrong(p, s->line, "the prompt lacks \"%.*s\":\n%s", STR_ARG(s->has[i]),
				   prompt.user.p);
	for (int i = 0; i < s->n_has_not; i++)
		if (str_find(buf_view(&prompt.user), with_nonces(p, c, s->has_not[i]), 0) >= 0)
			ok = wrong(p, s->line, "the prompt contains \"%.*s\"",
				   STR_ARG(s->has_not[i]));
	if (s->output_cap >= 0 && s->output_cap != c->max_output_tokens)
		ok = wrong(p, s->line, "output cap %d", (int)c->max_output_tokens);
	if (s->time_left_ms >= 0 && s->time_left_ms != c->timeout_ms)
		ok = wrong(p, s->line, "time left %d", (int)c->timeout_ms);
	prompt_release(&prompt);
	return ok;
}

static bool choice_matches(const struct play *p, const struct trace_step *s)
{
	const struct choice *c = p->out.choice;

	if (!c && s->chosen_no < 0)
		return true;
	if (!c || s->chosen_no != c->draft_no || !str_eq(s->chosen_by, c->reason))
		return wrong(p, s->line, "chosen is %d %.*s", c ? c->draft_no : -1,
			     STR_ARG(c ? c->reason : STR_OF("")));
	return true;
}

static bool draft_matches(const struct play *p, const struct trace_step *s)
{
	const struct str text = p->out.draft ? draft_body(p->out.draft) : STR_OF("");
	const struct refinement_result *refinement = p->out.refinement;
	const struct str rejected =
		refinement && refinement->rejected.p ? refinement->rejected : STR_OF("");
	const struct str referral = history_referral(loop_history(p->loop));

	if (p->out.finished && !str_eq(s->referral, referral))
		return wrong(p, s->line, "the referral is \"%.*s\"", STR_ARG(referral));
	if (s->text.p && !str_eq(s->text, text))
		return wrong(p, s->line, "the text is \"%.*s\"", STR_ARG(text));
	if (!str_eq(s->rejected.p ? s->rejected : STR_OF(""), rejected))
		return wrong(p, s->line, "rejected is \"%.*s\"", STR_ARG(rejected));
	return true;
}

/* Returns the job's final draft with its open objections in brackets, or "" if it has none. */
static struct str marked_draft(const struct play *p)
{
	const struct history *history = loop_history(p->loop);
	const int no = p->out.finish.draft_no;
	const struct passage_list open =
		no < 0 ? (struct passage_list){0} : passages_open(history, no);
	struct buf marked = BUF(CASE_BYTES_MAX);

	for (int64_t at = 0; open.n > 0 && at < (int64_t)history->draft[no].text.n; at++) {
		for (int i = 0; i < open.n; i++)
			buf_puts(&marked, open.item[i].span.at == at ? "[" : "");
		buf_putc(&marked, history->draft[no].text.p[at]);
		for (int i = 0; i < open.n; i++)
			buf_puts(&marked, span_end(open.item[i].span) == at + 1 ? "]" : "");
	}
	return open.n > 0 ? arena_take(p->a, &marked) : STR_OF("");
}

static bool play_step(struct play *p, const struct trace_step *s)
{
	struct loop_input f;

	if (!make_input(p, s, &f) || !run_step(p, &f, s->line))
		return false;
	if (!str_eq(p->out.action, s->action))
		return wrong(p, s->line, "expected \"%.*s\", the loop says \"%.*s\"",
			     STR_ARG(s->action), STR_ARG(p->out.action));
	if (p->out.finished && !str_eq(marked_draft(p), s->open.p ? s->open : STR_OF("")))
		return wrong(p, s->line, "open is \"%s\"", marked_draft(p).p);
	return draft_matches(p, s) && choice_matches(p, s) && call_matches(p, s);
}

static bool expect_equal(const struct play *p, const char *what, int64_t expected, int64_t found)
{
	return expected < 0 || expected == found ||
	       wrong(p, p->t->step[p->t->n_step - 1].line, "%s: expected %lld, got %lld", what,
		     (long long)expected, (long long)found);
}

static bool reason_matches(const struct play *p)
{
	const struct trace_step *s = &p->t->step[p->t->n_step - 1];
	const struct finish *finish = &p->out.finish;
	const struct str failed =
		history_failed_checks(loop_history(p->loop), finish->draft_no, false);
	const struct str cap = finish->cap.p ? finish->cap : STR_OF("");

	if (s->failed_checks.p && !str_eq(s->failed_checks, failed))
		return wrong(p, s->line, "the failed checks are \"%.*s\"", STR_ARG(failed));
	if (s->raise.p && !str_eq(s->raise, cap))
		return wrong(p, s->line, "the setting to raise is \"%.*s\"", STR_ARG(cap));
	return true;
}

static bool outcome_matches(const struct play *p)
{
	const struct history *h = loop_history(p->loop);
	const struct trace *t = p->t;
	const int last = t->step[t->n_step - 1].line, best = p->out.finish.draft_no;

	if (!p->out.finished)
		return wrong(p, last, "the trace ends before its job");
	if (best != t->best_draft_no)
		return wrong(p, last, "the best draft is %d", best);
	return reason_matches(p) &&
	       expect_equal(p, "iterations", t->n_iterations, h->n_iterations) &&
	       expect_equal(p, "calls", t->n_calls, h->n_calls) &&
	       expect_equal(p, "used", t->used_tokens, h->input_tokens + h->output_tokens) &&
	       expect_equal(p, "cost", t->cost_micro_usd, h->cost_micro_usd);
}

static bool play_through(struct play *p)
{
	for (int i = 0; i < p->t->n_step; i++)
		if (!play_step(p, &p->t->step[i]))
			return false;
	return outcome_matches(p);
}

/* ---- replay ---- */

/* The linker routes the loop's calls of these functions here, to count what a replay must load. */
static int n_computed;
typeof(check_run) __real_check_run, __wrap_check_run;
typeof(prompt_bytes) __real_prompt_bytes, __wrap_prompt_bytes;

void __wrap_check_run(struct arena *a, const struct check *check, const struct job_spec *spec,
		      struct checked *checked, struct check_result *out)
{
	n_computed++;
	__real_check_run(a, check, spec, checked, out);
}

int64_t __wrap_prompt_bytes(const struct history *history, const struct call *call,
			    struct prompt *keep)
{
	n_computed++;
	return __real_prompt_bytes(history, call, keep);
}

/* Replays the next step of @stored, as a worker does when it takes the job over. */
static bool replay_row(struct play *p, const struct play *stored)
{
	const struct step_rows *rows = &stored->rows[p->n_row];
	const int line = p->t->step[p->n_row].line;
	uint8_t request[SHA_BYTES];
	struct err err = {0};

	n_computed = 0;
	if (replay_rows(p->loop, rows, &err) != ST_OK)
		return wrong(p, line, "replay: %s", err.text);
	/* Edits that wait for a repeated call are not a stored draft yet. */
	if (n_computed > 0 && !str_is(rows->step.rejected, "unchanged"))
		return wrong(p, line, "replay: it ran a check or estimated a prompt");
	hash_open_call(p->loop, request);
	if (memcmp(request, stored->request[p->n_row], SHA_BYTES) != 0)
		return wrong(p, line, "replay: the next request differs");
	p->rows[p->n_row++] = *rows;
	p->active_ms = rows->step.active_ms;
	return true;
}

/* The journals of 0.1.0 lack some members, but must lead to the same actions. */
static bool replays_old_journals(const struct play *stored)
{
	struct play p;
	struct err err = {0};
	bool ok = true;

	play_begin(&p, stored);
	for (int i = 0; ok && i < stored->n_row - 1; i++) {
		struct step_rows rows = stored->rows[i];

		rows.step.rejected_reason = str_c(NULL);
		rows.step.journal = case_patch(
			p.a, rows.step.journal,
			STR_OF("{\"edits\":null,\"incomplete\":null,\"reasoning\":null}"));
		ok = replay_rows(p.loop, &rows, &err) == ST_OK ||
		     wrong(&p, stored->t->step[i].line, "replay of 0.1.0: %s", err.text);
	}
	play_end(&p);
	return ok;
}

/*
 * Replays the first @n steps from their rows, and resumes without a lost attempt. The rest of the
 * trace must then run as before.
 */
static bool resumes_after(const struct play *stored, int n)
{
	const struct trace *t = stored->t;
	const struct trace_step *last = &t->step[n - 1];
	/* Every worker finds the open call's earlier failures in its attempt rows. */
	const int n_failures = last->type == INPUT_resumed ? last->n_maybe_billed : 0;
	const struct trace_step resumed = {.type = INPUT_resumed,
					   .call_no = -1,
					   .active_ms = -1,
					   .n_maybe_billed = n_failures};
	struct play p;
	struct loop_input f;
	bool ok = true;

	play_begin(&p, stored);
	for (int i = 0; ok && i < n; i++)
		ok = replay_row(&p, stored);
	ok = ok && make_input(&p, &resumed, &f) && run_step(&p, &f, t->step[n - 1].line);
	for (int i = n; ok && i < t->n_step; i++)
		ok = play_step(&p, &t->step[i]);
	ok = ok && outcome_matches(&p);
	play_end(&p);
	return ok || wrong(stored, t->step[n - 1].line,
			   "the result differs when the job is resumed after this step");
}

/* No message may have the member `kept`, so this reads the job as if it had been stored with it. */
static void add_kept(struct arena *a, struct job *job, const struct profile *profile,
		     struct str kept)
{
	const struct job first = *job;
	struct job_row row = job_row_of(a, &first, profile);
	struct err err;

	row.payload = message_with_members(a, first.payload,
					   (const char *const[]){KEPT_MEMBER, NULL}, &kept);
	memcpy(row.salt, first.salt, sizeof(row.salt));
	if (!job_load(a, &row, profile, job, &err))
		case_die("what the job keeps: %s", err.text);
}

static bool plays_format(const struct trace *t, enum trace_format format,
			 bool covered[N_STOP_REASONS])
{
	struct arena *a = arena_new();
	const struct str patch = str_c(format == FORMAT_DELIMITERS ? AGREED_DELIMITERS : "{}");
	struct play setting = {.t = t, .format = format}, p;

	setting.profile = case_profile(a, case_patch(a, t->profile, patch));
	struct job *job = case_job(a, setting.profile, t->job);
	if (t->kept.p)
		add_kept(a, job, setting.profile, t->kept);
	job->round = t->is_revised;
	job->failed_spot_check = t->failed_spot_check;
	job->returned_for = t->returned_for;
	setting.job = job;
	play_begin(&p, &setting);
	bool ok = play_through(&p) && (setting.profile->disputes || replays_old_journals(&p));
	for (int n = 1; ok && n < t->n_step; n++)
		ok = resumes_after(&p, n);
	if (ok)
		covered[p.out.finish.reason] = true;
	play_end(&p);
	arena_free(a);
	return ok;
}

static bool plays(const char *path, bool covered[N_STOP_REASONS])
{
	struct arena *a = arena_new();
	struct trace *t = arena_alloc(a, sizeof(*t));
	bool ok = true;

	trace_read(a, path, t);
	for (int format = 0; ok && format < N_FORMATS; format++)
		if (t->only_format < 0 || t->only_format == format)
			ok = plays_format(t, (enum trace_format)format, covered);
	arena_free(a);
	return ok;
}

enum result { NOT_PLAYED, PASSED, FAILED };

/* The traces to run. Each is played at most once, by whichever test needs it first. */
struct suite {
	char **path;
	size_t n;
	enum result *result;
	bool covered[N_STOP_REASONS];
};

static bool passes(struct suite *s, size_t i)
{
	if (s->result[i] == NOT_PLAYED)
		s->result[i] = plays(s->path[i], s->covered) ? PASSED : FAILED;
	return s->result[i] == PASSED;
}

static bool each_stop_reason_ends_a_trace(struct suite *s)
{
	bool ok = true;

	for (size_t i = 0; i < s->n; i++)
		passes(s, i);
	for (int i = 0; i < N_STOP_REASONS; i++) {
		if (!s->covered[i])
			printf("# no trace ends with %s\n", stop_reason_names[i]);
		ok &= s->covered[i];
	}
	return ok;
}

static const char *test_name(const struct suite *s, size_t i)
{
	return i < s->n ? s->path[i] : "each stop reason ends a trace";
}

int main(int argc, char **argv)
{
	/* Only version 0.1.0 ended jobs for these two reasons. */
	struct suite s = {.path = argv + 1,
			  .n = (size_t)argc - 1,
			  .covered = {[STOP_contradiction] = true, [STOP_not_converging] = true}};
	size_t n_wanted = 0, n_run = 0;
	bool all = true;
	glob_t found = {0};

	setvbuf(stdout, NULL, _IOLBF, 0);
	if (argc < 2) {
		if (glob("tests/trace/*.trace", 0, NULL, &found) != 0)
			case_die("no tests/trace/*.trace from here");
		s.path = found.gl_pathv;
		s.n = found.gl_pathc;
	}
	const size_t n_test = s.n + (argc < 2);

	s.result = calloc(s.n, sizeof(*s.result));
	for (size_t i = 0; i < n_test; i++)
		n_wanted += order_is_wanted(test_name(&s, i));
	printf("1..%zu\n", n_wanted);
	for (size_t position = 0; position < n_test; position++) {
		const size_t i = order_index(position, n_test);

		if (!order_is_wanted(test_name(&s, i)))
			continue;
		const bool ok = i < s.n ? passes(&s, i) : each_stop_reason_ends_a_trace(&s);

		printf("%sok %zu - %s\n", ok ? "" : "not ", ++n_run, test_name(&s, i));
		all &= ok;
	}
	free(s.result);
	globfree(&found);
	return order_has_matched(n_run) && all ? 0 : 1;
}
