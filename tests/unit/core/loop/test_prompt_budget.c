/*
 * tests/unit/core/loop/test_prompt_budget.c - the size limits of a prompt, at each limit and one
 * over it. Material that is too large is rejected with a reason or visibly truncated, never dropped
 * silently.
 */
#include "core/loop/loop.h"
#include "core/loop/prompt.h"

#include "../../../lib/loop_case.h"
#include "common.h"

#include <setjmp.h>

#include <cmocka.h>

enum { QUOTES = 100 };

static void put_filled(struct json_out *o, const char *key, int64_t n)
{
	struct buf text = BUF(CASE_BYTES_MAX);

	for (int64_t i = 0; i < n; i++)
		buf_putc(&text, 'x');
	json_put_str(o, key, buf_view(&text));
	buf_release(&text);
}

/*
 * Builds a job with a task of @n_task bytes and a variable of @n_value bytes that many checks quote
 * in its prompts.
 */
static struct job *quoting_job(struct arena *a, const struct profile *p, int64_t n_value,
			       int64_t n_task)
{
	struct buf text = BUF(CASE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	json_put_str(&o, "id", STR_OF("j"));
	json_put_str(&o, "profile", p->name);
	put_filled(&o, "task", n_task);
	json_open(&o, "variables", '{');
	put_filled(&o, "v", n_value);
	json_close(&o, '}');
	json_open(&o, "checks", '[');
	for (int i = 0; i < QUOTES; i++)
		json_put_raw(
			&o, NULL,
			arena_printf(
				a,
				"{\"name\":\"c%d\",\"type\":\"must_include\",\"variables\":[\"v\"]}",
				i));
	json_close(&o, ']');
	json_close(&o, '}');
	struct job *job = case_job(a, p, buf_view(&text));
	buf_release(&text);
	return job;
}

static const struct profile *rich_profile(struct arena *a)
{
	return case_profile(
		a,
		case_patch(
			a, case_file(a, "tests/data/profile.json"),
			STR_OF("{\"limits\":{\"max_total_tokens\":1000000000,\"max_cost_micro_usd\":900000000000},"
			       "\"max_output_tokens\":{\"generator\":1000}}")));
}

static int64_t user_bytes(const struct profile *p, const struct job *job)
{
	const struct history history = {.job = job, .profile = p};
	const struct call call = {
		.draft_no = -1, .nonce = format_nonce(job, 0), .model = &p->model[ROLE_GENERATOR]};
	struct prompt prompt = PROMPT;

	prompt_write(&history, &call, &prompt);
	int64_t n = prompt.user.full ? -1 : (int64_t)prompt.user.n;
	prompt_release(&prompt);
	return n;
}

/* Starts the job. Returns the reason if it ends before its first call. */
static enum stop_reason first(struct arena *a, const struct profile *p, const struct job *job)
{
	struct loop *loop = loop_new(a, job, p);
	const struct loop_input started = {.type = INPUT_started, .call_no = -1};
	struct loop_output out;

	assert_int_equal(loop_step(loop, &started, &out), ST_OK);
	assert_int_equal(!out.call, out.finished);
	return out.finished ? out.finish.reason : STOP_NONE;
}

static void a_prompt_over_eight_mebibytes_ends_its_job(void **state)
{
	const struct profile *p = rich_profile(*state);
	const int64_t value = PROMPT_BYTES_MAX / (QUOTES + 2);
	const int64_t rest = PROMPT_BYTES_MAX - user_bytes(p, quoting_job(*state, p, value, 1));

	assert_in_range(rest, 1, MESSAGE_BYTES_MAX / 2);
	struct job *at = quoting_job(*state, p, value, 1 + rest);
	struct job *over = quoting_job(*state, p, value, 2 + rest);
	assert_int_equal(user_bytes(p, at), PROMPT_BYTES_MAX);
	assert_int_equal(user_bytes(p, over), -1);
	assert_int_equal(first(*state, p, at), STOP_NONE);
	assert_int_equal(first(*state, p, over), STOP_budget);
}

static void a_prompt_over_the_tokens_of_its_job_ends_it(void **state)
{
	const struct profile *p = rich_profile(*state);
	struct job *job = quoting_job(*state, p, 1000, 1000);
	struct loop *loop = loop_new(*state, job, p);
	const struct loop_input started = {.type = INPUT_started, .call_no = -1};
	struct loop_output out;

	assert_int_equal(loop_step(loop, &started, &out), ST_OK);
	assert_non_null(out.call);
	job->limits.max_total_tokens = out.call->reserve_tokens;
	assert_int_equal(first(*state, p, job), STOP_NONE);
	job->limits.max_total_tokens--;
	assert_int_equal(first(*state, p, job), STOP_budget);
}

/*
 * Reads a job whose @member is a list or map of @n equal items, and returns its dead-letter reason.
 */
static enum dead_reason reason_of(struct arena *a, const char *member, const char *item, int n)
{
	const bool is_map = strstr(item, "%d") && item[0] == '"';
	struct buf text = BUF(CASE_BYTES_MAX);
	struct err err = {0};
	struct job job;

	buf_printf(&text, "{\"id\":\"j\",\"profile\":\"p\",\"%s\":%c", member, is_map ? '{' : '[');
	for (int i = 0; i < n; i++) {
		buf_puts(&text, i ? "," : "");
		if (is_map)
			buf_printf(&text, "\"v%d\":\"x\"", i);
		else if (strcmp(member, "sources") == 0) /* each source needs a unique ID */
			buf_printf(&text, "{\"id\":\"s%d\",\"text\":\"t\"}", i);
		else
			buf_puts(&text, item);
	}
	buf_printf(&text, "%c}", is_map ? '}' : ']');
	const struct record record = {.value = arena_str(a, buf_view(&text))};
	buf_release(&text);
	const enum dead_reason reason = job_read(a, &record, &job, &err);

	return reason == DEAD_NONE ? job_bind(a, &job, &(struct profile){.task = STR("t")}, &err)
				   : reason;
}

static void more_material_than_a_job_may_have_is_refused(void **state)
{
	static const struct {
		const char *member, *item;
		int max;
	} cases[] = {
		{"variables", "\"v%d\"", 200},
		{"constraints", "\"Be brief.\"", 100},
		{"sources", "{\"id\":\"s%d\",\"text\":\"t\"}", 100},
	};
	char *sentence = arena_alloc(*state, 2100);

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		for (int over = 0; over < 2; over++)
			assert_int_equal(reason_of(*state, cases[i].member, cases[i].item,
						   cases[i].max + over),
					 over ? DEAD_out_of_range : DEAD_NONE);
	for (int over = 0; over < 2; over++) { /* 2,000 characters of a constraint */
		snprintf(sentence, 2100, "\"%0*d\"", 2000 + over, 0);
		assert_int_equal(reason_of(*state, "constraints", sentence, 1),
				 over ? DEAD_out_of_range : DEAD_NONE);
	}
}

/* Every prompt fits in the request body, even if each byte needs the longest escape. The test
 * scales both down, which leaves less room for the rest of the request. */
static void the_largest_prompt_fits_its_request(void **state)
{
	enum { SCALE = 64, MESSAGE_BYTES = PROMPT_BYTES_MAX / SCALE };
	const struct profile *p = rich_profile(*state);
	const struct llm_api *const api[] = {llm_api_named(STR_OF("openai")),
					     llm_api_named(STR_OF("gemini")),
					     llm_api_named(STR_OF("anthropic"))};

	for (int i = 0; i < 3; i++) {
		struct model model = p->model[ROLE_GENERATOR];
		struct prompt prompt = PROMPT;
		struct buf body = BUF(REQUEST_BYTES_MAX / SCALE);
		char *worst = arena_alloc(*state, MESSAGE_BYTES);
		memset(worst, 1, MESSAGE_BYTES); /* \u0001: six bytes */
		buf_put(&prompt.system, worst, MESSAGE_BYTES);
		buf_put(&prompt.user, worst, MESSAGE_BYTES);
		assert_false(prompt.system.full || prompt.user.full);
		model.api = api[i];
		api[i]->request(&model, &prompt, 100, &body);
		assert_false(body.full);
		assert_true(body.n > (size_t)12 * MESSAGE_BYTES);
		buf_release(&body);
		prompt_release(&prompt);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		ARENA_TEST(a_prompt_over_eight_mebibytes_ends_its_job),
		ARENA_TEST(a_prompt_over_the_tokens_of_its_job_ends_it),
		ARENA_TEST(more_material_than_a_job_may_have_is_refused),
		ARENA_TEST(the_largest_prompt_fits_its_request),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
