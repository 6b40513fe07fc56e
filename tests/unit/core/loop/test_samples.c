/*
 * tests/unit/core/loop/test_samples.c - runs the sample jobs of every shipped profile through the
 * loop, with the scripted responses in tests/data/samples/PROFILE.yaml. Each item of such a file
 * has:
 *
 *	id, outcome, stop_reason   a job of the profile's jobs.jsonl, and how it must end
 *	text, score                optional: those of the final draft
 *	cites                      optional: the sources that the issues cite, as in "S1, no source"
 *	responses                  one `ROLE: text` for each call, in order
 *
 * A response is plain text, or the JSON object of loop/format.h without the nonce and the ratings.
 *
 * Each sample is also played with every vendor's shipped models, and with a costly mishap in each
 * of its calls. It must end the same way, which shows that its profile's limits have room for one.
 */
#include "base/os/clock.h"
#include "base/os/file.h"
#include "core/loop/format.h"
#include "core/loop/loop.h"
#include "io/config/job_line.h"

#include "common.h"

enum { BYTES_PER_TOKEN = 3, OUT_TOKENS = 700, TEXT_BYTES_MAX = 1 << 20 };

struct mishap {
	enum { MISHAP_NONE, MISHAP_HANGS, MISHAP_ONLY_REASONS } kind;
	int call_no;
	int draft_reasoning_tokens; /* which raise the output cap of later calls */
};

static void fail_with(void *owner, const struct err *err)
{
	fail_msg("%s", err->text);
}

static struct diagnostics no_errors = {.report = fail_with};

static struct str complete_response(struct arena *a, const struct profile *profile,
				    const struct call *call, struct str text)
{
	const bool is_object = str_starts(text, "{");
	struct buf response = BUF(TEXT_BYTES_MAX);
	struct json_out o = {.buf = &response};

	if (call->role == ROLE_CRITIC && str_is(str_trim(text), FORMAT_NO_DEFECTS))
		return arena_printf(a, FORMAT_NO_DEFECTS " %s", call->nonce.text);
	if (call->role == ROLE_TOOL || (call->role == ROLE_CRITIC && !is_object))
		return text;
	json_open(&o, NULL, '{');
	json_put_str(&o, "nonce", str_c(call->nonce.text));
	if (call->want == WANT_CRITIQUE && !str_has(text, "\"ratings\":")) {
		json_open(&o, "ratings", '{'); /* a listed issue counts in spite of its rating */
		for (int i = 0; i < profile->n_category; i++)
			json_put_pair(&o, profile->category[i], STR_OF("ok"));
		json_close(&o, '}');
	}
	if (format_is_typed(profile, call->want)) {
		json_put_raw(&o, FORMAT_OUTPUT, text);
		json_close(&o, '}');
	} else if (is_object) {
		buf_printf(&response, ",%.*s", STR_ARG(str_sub(text, 1, text.n)));
	} else {
		json_put_str(&o, "text", text);
		json_close(&o, '}');
	}
	return arena_take(a, &response);
}

static void respond(struct arena *a, struct loop *loop, const struct node *response, int n_hung,
		    int out_tokens, struct loop_output *out)
{
	const struct call *call = loop_open(loop);
	struct loop_input input = {
		.type = INPUT_responded,
		.at_ms = clock_unix_ms(),
		.call_no = call->no,
		.n_maybe_billed = n_hung,
		.response = {
			.class = RESPONSE_complete,
			.text = complete_response(a, loop_history(loop)->profile, call,
						  response->text),
			.model = call->model->id,
			.usage = {.in = call->prompt_bytes / BYTES_PER_TOKEN, .out = out_tokens},
			.retry_after_ms = -1}};

	if (!str_is(response->key, role_names[call->role]))
		fail_msg("%s:%d: the loop calls the %s instead", response->source->name,
			 response->line, role_names[call->role]);
	if (loop_may_retry(loop, n_hung, 0) != STOP_NONE)
		fail_msg("%s:%d: the limits allow no retry of %s", response->source->name,
			 response->line, call->model->name.p);
	if (model_is_tool(call->model))
		call->model->api->response(
			&(struct http_response){.body = response->text, .whole = true}, input.at_ms,
			a, &input.response);
	assert_int_equal(loop_step(loop, &input, out), ST_OK);
}

static void respond_with_only_reasoning(struct loop *loop, struct loop_output *out)
{
	const struct call *call = loop_open(loop);
	const struct loop_input input = {
		.type = INPUT_responded,
		.at_ms = clock_unix_ms(),
		.call_no = call->no,
		.response = {.class = RESPONSE_truncated,
			     .text = STR(""),
			     .model = call->model->id,
			     .usage = {.in = call->prompt_bytes / BYTES_PER_TOKEN,
				       .out = call->max_output_tokens}}};

	assert_int_equal(loop_step(loop, &input, out), ST_OK);
	assert_false(out->finished);
}

static struct str cited_sources(struct arena *a, const struct history *h)
{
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
	return arena_take(a, &cited);
}

/* Compares the sample's member @key with @got, and returns whether the sample has that member. */
static int compare(const struct node *sample, const char *key, struct str got)
{
	const struct node *want = node_get(sample, str_c(key));

	if (want && !str_eq(str_trim(want->text), str_trim(got)))
		fail_msg("%s:%d: %s is \"%.*s\"", want->source->name, want->line, key,
			 STR_ARG(got));
	return want != NULL;
}

static void play(struct arena *a, const struct job_line *line, const struct node *sample,
		 struct mishap mishap)
{
	const struct loop_input start = {
		.type = INPUT_started, .at_ms = clock_unix_ms(), .call_no = -1};
	const struct node *response = node_get(sample, STR_OF("responses"))->child;
	struct profile profile = *line->profile;
	struct loop_output out;

	for (int i = 0; i < N_ROLES; i++)
		profile.model[i].schema_mode = SCHEMA_MODE_JSON_SCHEMA;
	struct loop *loop = loop_new(a, &line->job, &profile);

	assert_int_equal(loop_step(loop, &start, &out), ST_OK);
	for (; response && !out.finished; response = response->next) {
		const bool is_hit = out.call->no == mishap.call_no && out.call->role != ROLE_TOOL;
		const int out_tokens =
			OUT_TOKENS + (out.call->no == 0 ? mishap.draft_reasoning_tokens : 0);

		if (is_hit && mishap.kind == MISHAP_ONLY_REASONS)
			respond_with_only_reasoning(loop, &out);
		respond(a, loop, response->child, is_hit && mishap.kind == MISHAP_HANGS, out_tokens,
			&out);
	}
	if (response || !out.finished)
		fail_msg("%s:%d: too %s responses", sample->source->name, sample->line,
			 response ? "many" : "few");

	const struct history *h = loop_history(loop);
	const enum stop_reason reason = out.finish.reason;
	int n_known = 2; /* id and responses */

	n_known += compare(sample, "stop_reason", str_c(stop_reason_names[reason]));
	n_known += compare(sample, "outcome", str_c(outcome_names[stop_reason_outcome(reason)]));
	assert_int_equal(n_known, 4);
	n_known += compare(sample, "cites", cited_sources(a, h));
	if (out.finish.draft_no >= 0) {
		const struct draft *draft = &h->draft[out.finish.draft_no];

		n_known += compare(sample, "text", draft->text);
		n_known += compare(sample, "score", arena_printf(a, "%d", (int)draft->score));
	}
	if (n_known != sample->n_child)
		fail_msg("%s:%d: a key is unknown, or needs a draft", sample->source->name,
			 sample->line);
}

/* @vendor is the suffix of its models' names. */
static void play_mishaps(const struct settings *settings, const char *vendor, struct job_line line,
			 const struct node *sample)
{
	const int n_calls = node_get(sample, STR_OF("responses"))->n_child;
	struct profile profile = *line.profile;
	struct arena *a = arena_new();

	for (int i = 0; i < N_ROLES; i++) {
		const struct str name = arena_printf(a, "%s%s", profile.model[i].name.p, vendor);

		profile.model[i] = *settings_model(settings, name);
	}
	line.profile = &profile;
	for (int call_no = 0; call_no < n_calls; call_no++) {
		for (int tokens = 0; tokens <= 3000; tokens += 3000) {
			play(a, &line, sample, (struct mishap){MISHAP_HANGS, call_no, tokens});
			play(a, &line, sample,
			     (struct mishap){MISHAP_ONLY_REASONS, call_no, tokens});
		}
	}
	arena_free(a);
}

/* The samples are in the order of the jobs. */
static void play_profile(struct arena *a, const struct profiles *profiles, struct str name)
{
	const char *directory = settings_profile_path(a, profiles_settings(profiles), name);
	const char *path = arena_printf(a, "tests/data/samples/%s.yaml", name.p).p;
	const struct node *sample = settings_read_yaml(a, path, &no_errors)->child;
	const struct job_defaults defaults = {.profile = name, .today = STR("2026-12-14")};
	struct str jobs, text;
	struct err err;

	assert_int_equal(file_read(a, file_path(a, directory, SAMPLE_JOBS), &jobs, &err), ST_OK);
	for (jobs = str_trim(jobs); str_part(&jobs, "\n", &text); sample = sample->next) {
		struct job_line line;

		if (job_line_read(a, profiles, &defaults, text, &line, &err) != DEAD_NONE)
			fail_msg("%s: %s", directory, err.text);
		if (!sample || !compare(sample, "id", line.job.id))
			fail_msg("%s has no sample for the job %s", path, line.job.id.p);
		play(a, &line, sample, (struct mishap){.kind = MISHAP_NONE});
		play_mishaps(profiles_settings(profiles), "", line, sample);
		play_mishaps(profiles_settings(profiles), "-gemini", line, sample);
		play_mishaps(profiles_settings(profiles), "-anthropic", line, sample);
	}
	assert_null(sample);
}

static void every_sample_job_ends_as_expected(void **state)
{
	struct arena *a = *state;
	struct settings settings;
	const char *const *file;
	struct err err;
	int n_files, n_played = 0;

	assert_true(settings_read(a, "config/draftmill.yaml", NULL, 0, &settings, &no_errors));
	settings.user_profiles = "config/examples";
	struct profiles *profiles = profiles_open(&settings, NULL, &no_errors);

	for (int i = 0; profiles_at(profiles, i); i++) {
		const struct profile *profile = profiles_at(profiles, i);
		const char *directory = settings_profile_path(a, &settings, profile->name);

		/* The README has its reader add a profile, and some examples take only rows. */
		if (!file_modified_ms(file_path(a, directory, SAMPLE_JOBS)))
			continue;
		play_profile(a, profiles, profile->name);
		n_played++;
	}
	profiles_free(profiles);
	assert_int_equal(file_list(a, "tests/data/samples", ".yaml", &file, &n_files, &err), ST_OK);
	assert_int_equal(n_played, n_files);
}

int main(void)
{
	const struct CMUnitTest tests[] = {ARENA_TEST(every_sample_job_ends_as_expected)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
