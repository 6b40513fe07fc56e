/* tests/trace/trace.c - reads a golden trace from its file. trace.h describes the format. */
#include "trace.h"

const char *const trace_format_names[] = {"json", "delimiters", NULL};

/* The line being read. */
struct reader {
	struct arena *a;
	struct trace *t;
	int line;
	struct str rest;
};

#define REFUSE(r, ...) (printf("# %s:%d\n", (r)->t->path, (r)->line), case_die(__VA_ARGS__))

/*
 * Returns the end of the JSON string, object or array at the start of @s. Brackets and quotes
 * inside strings do not count.
 */
static size_t json_end(struct str s)
{
	bool quoted = false;
	int depth = 0;

	for (size_t i = 0; i < s.n; i++) {
		if (quoted && s.p[i] == '\\') {
			i++;
			continue;
		}
		quoted ^= s.p[i] == '"';
		if (!quoted)
			depth +=
				(s.p[i] == '{' || s.p[i] == '[') - (s.p[i] == '}' || s.p[i] == ']');
		if (!quoted && depth == 0)
			return i + 1;
	}
	return s.n;
}

static bool begins_json(struct str s)
{
	return s.n && (s.p[0] == '"' || s.p[0] == '{' || s.p[0] == '[');
}

/* Consumes a word, JSON string, object or array. Returns empty at the end of the line. */
static struct str word(struct reader *r)
{
	size_t n = 0;

	r->rest = str_trim(r->rest);
	if (begins_json(r->rest))
		n = json_end(r->rest);
	while (n < r->rest.n && r->rest.p[n] != ' ')
		n++;
	struct str taken = str_sub(r->rest, 0, n);
	r->rest = str_sub(r->rest, n, r->rest.n);
	return taken;
}

static int64_t number(struct reader *r)
{
	struct str s = word(r);
	int64_t n;

	if (!str_to_int(s, 0, INT64_MAX, &n))
		REFUSE(r, "\"%.*s\" is not a number", STR_ARG(s));
	return n;
}

/* Consumes the next TEXT. A JSON string is decoded; an object or array is left as is. */
static struct str text(struct reader *r)
{
	struct str s = word(r);

	if (begins_json(s) && s.p[0] != '"')
		return s;
	struct json *doc = case_json(s);
	if (json_kind(doc) != JSON_STRING)
		REFUSE(r, "%.*s is neither a JSON string, nor an object or array", STR_ARG(s));
	struct str said = arena_str(r->a, json_str(doc));
	json_free(doc);
	return said;
}

/* Consumes the next word if it is @wanted. */
static bool accept_word(struct reader *r, const char *wanted)
{
	const struct str before = r->rest;

	if (str_is(word(r), wanted))
		return true;
	r->rest = before;
	return false;
}

/* ---- an input ---- */

static void read_response(struct reader *r, struct trace_step *s)
{
	while (accept_word(r, "edit")) {
		const int64_t span = number(r);

		if (span < 1 || span > TRACE_TEXTS_MAX)
			REFUSE(r, "a span must be 1 to %d", TRACE_TEXTS_MAX);
		s->edit[span - 1] = text(r);
		s->gives = GIVES_EDITS;
	}
	if (str_starts(str_trim(r->rest), "objects "))
		s->gives = GIVES_EDITS;
	if (s->gives == GIVES_EDITS)
		return;
	if (accept_word(r, "rewrite"))
		s->gives = GIVES_REWRITE;
	else if (accept_word(r, "raw"))
		s->gives = GIVES_RAW;
	s->is_object = str_starts(str_trim(r->rest), "{");
	s->response.text = text(r);
}

static void read_calculation(struct reader *r, struct calculation *out)
{
	out->figure = text(r);
	out->formula = text(r);
}

static void read_modifier(struct reader *r, struct str name, struct trace_step *s)
{
	if (str_is(name, "active"))
		s->active_ms = number(r);
	else if (str_is(name, "calculates") && s->n_calculation < TRACE_TEXTS_MAX)
		read_calculation(r, &s->calculation[s->n_calculation++]);
	else if (str_is(name, "objects"))
		s->objections = text(r);
	else if (str_is(name, "lost"))
		s->n_lost = (int)number(r);
	else if (str_is(name, "maybe_billed"))
		s->n_maybe_billed = (int)number(r);
	else if (str_is(name, "truncated"))
		s->response.finish_reason = STR_OF("length");
	else if (str_is(name, "finish_reason"))
		s->response.finish_reason = word(r);
	else if (str_is(name, "refused"))
		s->response.refused = true;
	else if (str_is(name, "cached"))
		s->response.usage.cached = number(r);
	else if (str_is(name, "no_usage"))
		s->response.usage.in = -1;
	else if (str_is(name, "from"))
		s->response.model = word(r);
	else if (!str_is(name, "tokens"))
		REFUSE(r, "unknown modifier \"%.*s\" after an input", STR_ARG(name));
	if (str_is(name, "tokens")) {
		s->response.usage.in = number(r);
		s->response.usage.out = number(r);
	}
}

static void read_input(struct reader *r, struct trace_step *s)
{
	struct str name = word(r);

	*s = (struct trace_step){
		.line = r->line,
		.type = input_read(name),
		.call_no = -1,
		.response = {.finish_reason = STR_OF("stop"), .usage = {.in = 100, .out = 50}},
		.active_ms = -1,
		.output_cap = -1,
		.chosen_no = -1,
		.time_left_ms = -1};
	if (s->type == N_INPUT_TYPES)
		REFUSE(r, "unknown input \"%.*s\"", STR_ARG(name));
	if (s->type == INPUT_responded || s->type == INPUT_call_failed)
		s->call_no = (int)number(r);
	if (s->type == INPUT_responded)
		read_response(r, s);
	if (s->type == INPUT_call_failed &&
	    (s->class = response_class_read(word(r))) == N_RESPONSE_CLASSES)
		REFUSE(r, "unknown response class");
	if (s->type == INPUT_stopped && (s->stop = stop_reason_read(word(r))) == STOP_NONE)
		REFUSE(r, "no such stop reason");
	while ((name = word(r)).n)
		read_modifier(r, name, s);
}

/* ---- other lines ---- */

/* Reads an expectation about the last step. Returns false if @name is not one. */
static bool read_call(struct reader *r, struct str name, struct trace_step *s)
{
	if (str_is(name, "prompt_has") && s->n_has < TRACE_TEXTS_MAX)
		s->has[s->n_has++] = text(r);
	else if (str_is(name, "prompt_lacks") && s->n_has_not < TRACE_TEXTS_MAX)
		s->has_not[s->n_has_not++] = text(r);
	else if (str_is(name, "text"))
		s->text = text(r);
	else if (str_is(name, "open"))
		s->open = text(r);
	else if (str_is(name, "referral"))
		s->referral = text(r);
	else if (str_is(name, "failed_checks"))
		s->failed_checks = text(r);
	else if (str_is(name, "raise"))
		s->raise = text(r);
	else if (str_is(name, "rejected"))
		s->rejected = word(r);
	else if (str_is(name, "output_cap"))
		s->output_cap = number(r);
	else if (str_is(name, "time_left"))
		s->time_left_ms = number(r);
	else if (str_is(name, "chosen"))
		s->chosen_no = number(r);
	else
		return false;
	if (str_is(name, "chosen"))
		s->chosen_by = word(r);
	return true;
}

static void read_end(struct reader *r, struct str name)
{
	struct trace *t = r->t;

	if (str_is(name, "best"))
		t->best_draft_no = str_is(str_trim(r->rest), "none") ? (word(r), -1) : number(r);
	else if (str_is(name, "iterations"))
		t->n_iterations = number(r);
	else if (str_is(name, "calls"))
		t->n_calls = number(r);
	else if (str_is(name, "used"))
		t->used_tokens = number(r);
	else if (str_is(name, "cost"))
		t->cost_micro_usd = number(r);
	else
		REFUSE(r, "a line may not begin with \"%.*s\"", STR_ARG(name));
}

static void read_other(struct reader *r)
{
	struct trace *t = r->t;
	struct str name = word(r);

	if (str_is(name, "profile"))
		t->profile = case_patch(r->a, t->profile, word(r));
	else if (str_is(name, "revised"))
		t->is_revised = true;
	else if (str_is(name, "failed_spot_check"))
		t->is_revised = t->failed_spot_check = true;
	else if (str_is(name, "returned_for"))
		t->returned_for = word(r);
	else if (str_is(name, "kept"))
		t->kept = word(r);
	else if (str_is(name, "job"))
		t->job = case_patch(r->a, t->job, word(r));
	else if (str_is(name, "format") && accept_word(r, trace_format_names[FORMAT_JSON]))
		t->only_format = FORMAT_JSON;
	else if (str_is(name, "format") && accept_word(r, trace_format_names[FORMAT_DELIMITERS]))
		t->only_format = FORMAT_DELIMITERS;
	else if (!t->n_step || !read_call(r, name, &t->step[t->n_step - 1]))
		read_end(r, name);
	if (str_trim(r->rest).n)
		REFUSE(r, "unexpected text: %.*s", STR_ARG(r->rest));
}

/* Returns the position of the last " => " in the line, or -1. */
static int64_t arrow(struct str line)
{
	int64_t last = -1, at = -1;

	while ((at = str_find(line, STR_OF(" => "), (size_t)(at + 1))) >= 0)
		last = at;
	return last;
}

static void read_line(struct reader *r, struct str line)
{
	int64_t at = arrow(line);

	r->rest = line;
	if (at < 0) {
		if (str_trim(line).n && line.p[0] != '#')
			read_other(r);
		return;
	}
	if (r->t->n_step == TRACE_STEPS_MAX)
		REFUSE(r, "more than %d steps", TRACE_STEPS_MAX);
	r->rest = str_sub(line, 0, (size_t)at);
	read_input(r, &r->t->step[r->t->n_step]);
	r->t->step[r->t->n_step++].action = str_trim(str_sub(line, (size_t)at + 4, line.n));
}

void trace_read(struct arena *a, const char *path, struct trace *t)
{
	struct reader r = {.a = a, .t = t};
	struct str rest = case_file(a, path);

	*t = (struct trace){
		.path = path,
		.profile = case_file(a, "tests/data/profile.json"),
		.job = STR("{\"id\":\"a\",\"profile\":\"letter\",\"task\":\"Thank her.\"}"),
		.only_format = -1,
		.best_draft_no = -2,
		.n_iterations = -1,
		.n_calls = -1,
		.used_tokens = -1,
		.cost_micro_usd = -1};
	while (rest.n) {
		int64_t end = str_find(rest, STR_OF("\n"), 0);
		struct str line = str_sub(rest, 0, end < 0 ? rest.n : (size_t)end);
		rest = str_sub(rest, line.n + 1, rest.n);
		r.line++;
		read_line(&r, line);
	}
	if (!t->n_step || t->best_draft_no == -2)
		REFUSE(&r, "a trace needs at least one step and a \"best\" line");
}
