/*
 * tests/unit/core/record/test_event.c - the events a finished job publishes: their content, size
 * and IDs.
 */
#include "core/record/event.h"

#include "../../../lib/loop_case.h"

#include <fcntl.h>
#include <setjmp.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#define FIRST_TEXT "We guarantee that it comes on Monday."
#define REPAIRED_TEXT "It comes on Monday."
#define SECOND_TEXT "Thank you. It comes on Tuesday."
#define DRAFT(text) "{\"text\":\"" text "\"}"
#define EDIT(text) "{\"edits\":[{\"span\":1,\"text\":\"" text "\"}]}"
#define PASS "{\"issues\":[],\"score\":92,\"verdict\":\"pass\"}"
#define FAIL(score, snippet)                                                                       \
	"{\"issues\":[{\"category\":\"fact\",\"snippet\":\"" snippet "\",\"suggestion\":\"fix "    \
	"it\",\"severity\":5}],\"reasons\":\"see A\",\"score\":" score ",\"verdict\":\"fail\"}"

/* A finished job, and its events as they would be published. */
struct fixture {
	struct arena *a;
	const char *patch; /* of the profile; NULL: none */
	struct str arm;
	bool is_erased;
	struct step_rows last;
	const struct outbox_row *row;
	int n_row;
	struct json *event[2]; /* parsed */
};

/* All tests share one tests/lib/validate_events.py, because Python is slow to start. */
static struct {
	pid_t pid;
	FILE *events, *answers;
} validator;

static int start_validator(void **state)
{
	int to[2], from[2];

	assert_int_equal(pipe2(to, O_CLOEXEC), 0);
	assert_int_equal(pipe2(from, O_CLOEXEC), 0);
	validator.pid = fork();
	if (validator.pid == 0) {
		dup2(to[0], STDIN_FILENO);
		dup2(from[1], STDOUT_FILENO);
		execl(".venv/bin/python", ".venv/bin/python", "tests/lib/validate_events.py",
		      (char *)NULL);
		_exit(127);
	}
	close(to[0]);
	close(from[1]);
	validator.events = fdopen(to[1], "w");
	validator.answers = fdopen(from[0], "r");
	return validator.pid < 0;
}

static int stop_validator(void **state)
{
	fclose(validator.events);
	fclose(validator.answers);
	return waitpid(validator.pid, NULL, 0) != validator.pid;
}

static int set_up(void **state)
{
	static struct fixture f;

	f = (struct fixture){.a = arena_new()};
	*state = &f;
	return 0;
}

static int tear_down(void **state)
{
	struct fixture *f = *state;

	for (int i = 0; i < f->n_row; i++)
		json_free(f->event[i]);
	arena_free(f->a);
	return 0;
}

static void make_events(struct fixture *f, const struct history *history)
{
	const struct ending e = {.history = history,
				 .outcome = f->last.outcome,
				 .arm = f->arm,
				 .is_erased = f->is_erased,
				 .previous_revision = 1,
				 .output = f->last.output};

	for (int i = 0; i < f->n_row; i++) /* of an earlier job */
		json_free(f->event[i]);
	f->row = event_rows(&e, STR_OF("mill."), &f->n_row);
	for (int i = 0; i < f->n_row; i++)
		f->event[i] = case_json(f->row[i].payload);
}

/* Adds the call's nonce to an object, and the ratings to a critic's. */
static struct str response_to(struct arena *a, const struct call *call, const char *response)
{
	static const char ratings[] = "{\"fact\":\"ok\",\"tone\":\"ok\",\"clarity\":\"ok\"}";

	if (response[0] != '{')
		return str_c(response);
	if (call->role != ROLE_CRITIC)
		return arena_printf(a, "{\"nonce\":\"%s\",%s", call->nonce.text, response + 1);
	return arena_printf(a, "{\"nonce\":\"%s\",\"ratings\":%s,%s", call->nonce.text, ratings,
			    response + 1);
}

/*
 * Runs a job to completion, answering its calls with @response in order. A job that is still
 * running after the last response is canceled.
 */
static void play(struct fixture *f, const char *job_json, const char *const *response)
{
	const struct str base = case_file(f->a, "tests/data/profile.json");
	const struct profile *profile =
		case_profile(f->a, f->patch ? case_patch(f->a, base, str_c(f->patch)) : base);
	struct job *job = case_job(f->a, profile, str_c(job_json));
	struct loop *loop = loop_new(f->a, job, profile);
	struct loop_input input = {.type = INPUT_started, .at_ms = 1700000000000, .call_no = -1};
	struct loop_output out = {.finished = false};
	struct chain chain = {0};

	while (!out.finished) {
		assert_int_equal(loop_step(loop, &input, &out), ST_OK);
		step_rows(loop_history(loop), &input, &out, 4711, 1, 0, &chain, &f->last);
		chain = chain_from(f->last.step.hash);
		input.type = *response ? INPUT_responded : INPUT_stopped;
		input.call_no = -1;
		input.stop = STOP_canceled;
		if (!*response || out.finished)
			continue;
		input.call_no = out.call->no;
		const struct str text = response_to(f->a, out.call, *response++);
		input.http = case_completion(f->a,
					     &(struct completion){.text = text,
								  .finish_reason = STR("stop"),
								  .model = out.call->model->id,
								  .usage = {.in = 100, .out = 50}});
		out.call->model->api->response(&input.http, input.at_ms, f->a, &input.response);
	}
	make_events(f, loop_history(loop));
}

static void validate(const char *schema, const struct json *event)
{
	struct buf text = BUF(2 * EVENT_BYTES_MAX);
	char *errors = NULL;
	size_t size = 0;

	json_print(event, &text);
	fprintf(validator.events, "%s %s\n", schema, text.p);
	fflush(validator.events);
	buf_release(&text);
	assert_true(getline(&errors, &size, validator.answers) > 0);
	assert_string_equal(errors, "[]\n");
	free(errors);
}

static void assert_member(const struct json *event, const char *key, const char *value)
{
	struct str s = {NULL, 0};

	assert_true(json_get_str(event, key, &s));
	assert_int_equal(s.n, strlen(value));
	assert_memory_equal(s.p, value, s.n);
}

static int64_t number(const struct json *event, const char *key)
{
	int64_t n = -1;

	assert_true(json_get_int(event, key, 0, INT64_MAX, &n));
	return n;
}

#define JOB "{\"id\":\"order-7\",\"source\":\"crm\",\"profile\":\"letter\",\"task\":\"Thank her.\""

static void a_passed_job_has_one_event_with_its_text(void **state)
{
	static const char *const responses[] = {DRAFT(SECOND_TEXT), PASS, NULL};
	struct fixture *f = *state;

	play(f, JOB ",\"batch\":\"b\",\"tags\":[\"x\"]}", responses);
	assert_int_equal(f->n_row, 1);
	validate("outcome", f->event[0]);
	assert_member(f->event[0], "outcome", "passed");
	assert_member(f->event[0], "stop_reason", "no_issues");
	assert_member(f->event[0], "text", SECOND_TEXT);
	assert_member(f->event[0], "job_no", "4711");
	assert_member(f->event[0], "at", "2023-11-14T22:13:20.000Z");
	assert_member(json_get(f->event[0], "job"), "batch", "b");
	assert_null(json_get(f->event[0], "best_draft"));
	assert_null(json_get(f->event[0], "supersedes"));
	assert_int_equal(number(f->event[0], "draft_no"), 0);
	assert_int_equal(number(f->event[0], "score"), 92);
	assert_int_equal(number(f->event[0], "n_calls"), 2);
	assert_int_equal(number(json_get(f->event[0], "usage"), "input_tokens"), 200);
	assert_int_equal(number(json_get(f->event[0], "usage"), "output_tokens"), 100);
	char digits[JSON_INT_BYTES];
	assert_true(str_is(json_number(json_get(f->event[0], "cost_usd"), digits), "0.00045"));
}

static void an_event_names_the_arm(void **state)
{
	static const char *const responses[] = {DRAFT(SECOND_TEXT), PASS, NULL};
	struct fixture *f = *state;

	play(f, JOB "}", responses);
	assert_null(json_get(json_get(f->event[0], "profile"), "arm"));
	f->arm = STR_OF("strict");
	play(f, JOB "}", responses);
	validate("outcome", f->event[0]);
	assert_member(json_get(f->event[0], "profile"), "arm", "strict");
}

static void fields_of_a_text_are_listed_separately(void **state)
{
	static const char response[] =
		"{\"subject\":\"Hello\",\"body\":\"It comes on Tuesday.\",\"end\":\"敬具\"}";
	static const char *const passed[] = {response, PASS, NULL};
	static const char *const opened[] = {response, FAIL("10", ""), NULL};
	struct fixture *f = *state;

	f->patch = "{\"fields\":[\"subject\",\"body\",\"end\"]}";
	play(f, JOB "}", passed);
	validate("outcome", f->event[0]);
	assert_member(f->event[0], "text", "Hello\n\nIt comes on Tuesday.\n\n敬具");
	assert_member(json_get(f->event[0], "fields"), "subject", "Hello");
	assert_member(json_get(f->event[0], "fields"), "body", "It comes on Tuesday.");
	assert_member(json_get(f->event[0], "fields"), "end", "敬具");
	play(f, JOB ",\"limits\":{\"max_refinements\":0}}", opened);
	validate("outcome", f->event[0]);
	validate("review-opened", f->event[1]);
	assert_null(json_get(f->event[0], "fields"));
	assert_member(json_get(f->event[0], "best_draft_fields"), "subject", "Hello");
	assert_member(json_get(json_item(json_get(f->event[1], "drafts"), 0), "fields"), "body",
		      "It comes on Tuesday.");
}

static void rows_name_topic_key_and_digest(void **state)
{
	static const char *const responses[] = {DRAFT(SECOND_TEXT), FAIL("10", ""), NULL};
	struct fixture *f = *state;
	uint8_t sha[SHA_BYTES];
	char text[UUID_TEXT + 1], head[2 * SHA_BYTES + 1];

	play(f, JOB ",\"limits\":{\"max_refinements\":0}}", responses);
	assert_int_equal(f->n_row, 2);
	for (int i = 0; i < 2; i++) {
		const struct outbox_row *r = &f->row[i];
		assert_true(str_is(r->kind, i ? "opened" : "outcome"));
		assert_true(str_is(r->topic, i ? "mill.review" : "mill.results"));
		assert_true(str_is(r->key, "order-7"));
		assert_int_equal(r->job_no, 4711);
		row_digest(&outbox_table, r, f->last.outcome->head, sha);
		assert_memory_equal(r->hash, sha, SHA_BYTES);
		uuid_text(r->event_id, text);
		assert_member(f->event[i], "event_id", text);
		hex_text(f->last.outcome->head, SHA_BYTES, head);
		assert_member(f->event[i], "chain_head", head);
	}
}

/* Joins the runs of the event's diff in order, except those of the kind @but. */
static struct str diff_text(struct fixture *f, const struct json *event, const char *but)
{
	const struct json *diff = json_get(event, "diff");
	struct buf text = BUF(1000);
	struct str op, part;

	for (size_t i = 0; i < json_size(diff); i++) {
		assert_true(json_get_str(json_item(diff, i), "op", &op));
		assert_true(json_get_str(json_item(diff, i), "text", &part));
		if (!str_is(op, but))
			buf_str(&text, part);
	}
	struct str all = arena_str(f->a, buf_view(&text));
	buf_release(&text);
	return all;
}

static void an_escalated_job_opens_a_complete_review(void **state)
{
	static const char *const responses[] = {
		DRAFT(FIRST_TEXT), EDIT(REPAIRED_TEXT), "nonsense", FAIL("40", REPAIRED_TEXT),
		EDIT(SECOND_TEXT), FAIL("60", ""),	NULL};
	struct fixture *f = *state;

	play(f,
	     JOB
	     ",\"variables\":{\"day\":\"Tuesday\"},\"sources\":[{\"id\":\"A\",\"text\":\"t\"}]}",
	     responses);
	assert_int_equal(f->n_row, 2);
	validate("outcome", f->event[0]);
	validate("review-opened", f->event[1]);
	assert_member(f->event[0], "stop_reason", "max_iterations");
	assert_member(f->event[0], "best_draft", SECOND_TEXT);
	assert_null(json_get(f->event[0], "text"));

	const struct json *e = f->event[1], *draft = json_get(e, "drafts"),
			  *critique = json_get(e, "critiques");
	assert_member(e, "task", "Thank her.");
	assert_int_equal(number(e, "best_draft_no"), 2);
	assert_int_equal(json_size(draft), 3);
	assert_member(json_item(draft, 0), "text", FIRST_TEXT);
	assert_member(json_item(draft, 0), "origin", "generated");
	assert_member(json_item(draft, 1), "origin", "repaired");
	assert_member(json_item(draft, 2), "origin", "refined");
	assert_int_equal(number(json_item(draft, 1), "from"), 0);
	assert_null(json_get(json_item(draft, 0), "from"));
	const struct json *promise = json_item(json_get(json_item(draft, 0), "checks"), 0);
	assert_member(promise, "name", "promise");
	assert_non_null(json_get(promise, "detail"));
	assert_int_equal(json_size(critique), 3);
	assert_non_null(json_get(json_item(critique, 0), "invalid_reason"));
	assert_null(json_get(json_item(critique, 0), "verdict"));
	assert_member(json_item(critique, 1), "reasons", "see A");
	assert_int_equal(json_size(json_get(json_item(critique, 1), "issues")), 1);
	assert_null(json_get(json_item(json_get(json_item(critique, 1), "issues"), 0), "source"));
	assert_true(str_is(diff_text(f, e, "insert"), FIRST_TEXT));
	assert_true(str_is(diff_text(f, e, "delete"), SECOND_TEXT));
}

static void an_event_says_why_refinements_were_rejected(void **state)
{
	static const char *const responses[] = {
		DRAFT("It costs 5 USD, as we said."), FAIL("40", ""),
		DRAFT("It costs 5 USD, as we said."), "Thanks.", NULL};
	struct fixture *f = *state;

	play(f, JOB "}", responses);
	validate("review-opened", f->event[1]);
	assert_member(f->event[1], "stop_reason", "response_invalid");
	const struct json *why = json_get(f->event[1], "rejected_refinements");
	assert_int_equal(json_size(why), 2);
	assert_true(str_is(json_str(json_item(why, 0)), "unchanged"));
	assert_true(str_is(json_str(json_item(why, 1)), "format"));
}

#define SHOWS "\"critic\":\"{{rubric}}\\n--- user ---\\n{{constraints}}{{sources}}{{draft}}\""
#define CITED(snippet, source)                                                                     \
	"{\"issues\":[{\"category\":\"fact\",\"snippet\":\"" snippet "\",\"source\":\"" source     \
	"\",\"suggestion\":\"fix it\",\"severity\":5}],\"score\":40,\"verdict\":\"fail\"}"

static void an_issue_is_published_with_its_source(void **state)
{
	static const char *const responses[] = {DRAFT("Thanks."), CITED("Thanks", " A"),
						EDIT(SECOND_TEXT), CITED("It", "B"), NULL};
	struct fixture *f = *state;

	f->patch = "{\"cite_sources\":true,\"prompts\":{\"en\":{" SHOWS "},\"ja\":{" SHOWS "}}}";
	play(f, JOB ",\"sources\":[{\"id\":\"A\",\"text\":\"t\"}]}", responses);
	validate("review-opened", f->event[1]);
	const struct json *critique = json_get(f->event[1], "critiques");
	const struct json *first = json_item(json_get(json_item(critique, 0), "issues"), 0),
			  *second = json_item(json_get(json_item(critique, 1), "issues"), 0);
	assert_member(first, "source", "A");
	assert_null(json_get(first, "invalid_citation"));
	assert_null(json_get(second, "source"));
	assert_member(second, "invalid_citation", "B");
}

static void where_the_first_draft_is_the_best_there_is_no_diff(void **state)
{
	static const char *const responses[] = {DRAFT("Thanks."), FAIL("40", "Thanks"),
						EDIT(SECOND_TEXT), FAIL("30", "It"), NULL};
	struct fixture *f = *state;

	play(f, JOB "}", responses);
	validate("review-opened", f->event[1]);
	assert_int_equal(number(f->event[1], "best_draft_no"), 0);
	assert_null(json_get(f->event[1], "diff"));
}

static void a_job_canceled_before_its_first_draft(void **state)
{
	static const char *const none[] = {NULL};
	struct fixture *f = *state;

	play(f, JOB ",\"language\":\"ja\",\"revision\":3}", none);
	assert_int_equal(f->n_row, 1);
	validate("outcome", f->event[0]);
	assert_member(f->event[0], "outcome", "failed");
	assert_member(f->event[0], "reason", "人が取り消しました");
	assert_int_equal(number(json_get(f->event[0], "supersedes"), "revision"), 1);
	assert_null(json_get(f->event[0], "text"));
	assert_null(json_get(f->event[0], "best_draft"));
	assert_null(json_get(f->event[0], "draft_no"));
	assert_null(json_get(f->event[0], "score"));
}

/*
 * The draft is a megabyte. The critic's worst case exceeds the budget, and the events would exceed
 * a broker's limit.
 */
static void texts_too_large_for_a_broker_are_left_out(void **state)
{
	struct fixture *f = *state;
	const char *responses[] = {arena_printf(f->a, DRAFT("%0*d"), EVENT_BYTES_MAX, 0).p, NULL};

	play(f, JOB "}", responses);
	assert_int_equal(f->n_row, 2);
	validate("outcome", f->event[0]);
	validate("review-opened", f->event[1]);
	for (int i = 0; i < 2; i++) {
		assert_member(f->event[i], "stop_reason", "budget");
		assert_true(json_bool(json_get(f->event[i], "content_omitted")));
		assert_in_range(f->row[i].payload.n, 1, 2000);
	}
	assert_null(json_get(f->event[0], "best_draft"));
	assert_null(json_get(f->event[1], "task"));
	assert_null(json_get(json_item(json_get(f->event[1], "drafts"), 0), "text"));
}

/* Returns the most checks that are allowed, with the longest names. FIRST_TEXT fails them all. */
static const char *failing_checks(struct arena *a, const char *owner)
{
	struct buf list = BUF(CASE_BYTES_MAX);

	for (int i = 0; i < CHECKS_MAX; i++)
		buf_printf(&list, "%s{\"name\":\"%s%037d\",\"type\":\"words\",\"max\":1}",
			   i ? "," : "", owner, i);
	return arena_take(a, &list).p;
}

static void the_reason_names_every_failed_check_unless_the_job_is_erased(void **state)
{
	static const char *const responses[] = {DRAFT(FIRST_TEXT), NULL};
	struct fixture *f = *state;
	const char *job =
		arena_printf(f->a, JOB ",\"checks\":[%s]}", failing_checks(f->a, "job")).p;
	struct str reason;

	f->patch = arena_printf(f->a, "{\"mode\":\"oneshot\",\"checks\":[%s]}",
				failing_checks(f->a, "all"))
			   .p;
	play(f, job, responses);
	assert_int_equal(f->n_row, 2);
	for (int i = 0; i < 2; i++) {
		assert_true(json_get_str(f->event[i], "reason", &reason));
		assert_int_equal(str_count(reason, ','), 2 * CHECKS_MAX - 1);
		assert_true(str_has(reason, arena_printf(f->a, "job%037d", CHECKS_MAX - 1).p));
	}

	f->is_erased = true;
	play(f, job, responses);
	assert_member(f->event[0], "reason", stop_reason_sentence(STOP_checks_failed, false));
}

static void assert_uuid(const uint8_t id[UUID_BYTES], const char *expected)
{
	char text[UUID_TEXT + 1];

	uuid_text(id, text);
	assert_string_equal(text, expected);
}

/*
 * Python's hashlib computed these IDs from the descriptions in event.h and digest.h. If they
 * changed, every event would be published a second time.
 */
static void event_ids_never_change(void **state)
{
	static const char *const responses[] = {DRAFT(SECOND_TEXT), FAIL("10", ""), NULL};
	struct fixture *f = *state;
	struct dead_letter_row dead_letter = {
		.cluster = STR("main"), .topic = STR("jobs"), .partition = 3, .offset = 42};
	uint8_t id[UUID_BYTES];

	play(f, JOB ",\"limits\":{\"max_refinements\":0}}", responses);
	assert_uuid(f->row[0].event_id, "01fe4d3c-d440-53e8-a0ad-2cf610243677");
	assert_uuid(f->row[1].event_id, "58a215f7-4a19-57d2-9878-ef68cfe8abf5");
	play(f, JOB ",\"revision\":1}", responses);
	assert_uuid(f->row[0].event_id, "d6b7d164-03ff-5cc7-8857-08646cad3732");
	sha256(STR_OF("x"), dead_letter.value_sha);
	event_dead_letter_id(&dead_letter, id);
	assert_uuid(id, "88c31025-fae8-5311-b661-66aef6508f7b");
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
	const struct CMUnitTest tests[] = {
		TEST(a_passed_job_has_one_event_with_its_text),
		TEST(an_event_names_the_arm),
		TEST(rows_name_topic_key_and_digest),
		TEST(fields_of_a_text_are_listed_separately),
		TEST(an_escalated_job_opens_a_complete_review),
		TEST(an_event_says_why_refinements_were_rejected),
		TEST(an_issue_is_published_with_its_source),
		TEST(where_the_first_draft_is_the_best_there_is_no_diff),
		TEST(a_job_canceled_before_its_first_draft),
		TEST(texts_too_large_for_a_broker_are_left_out),
		TEST(the_reason_names_every_failed_check_unless_the_job_is_erased),
		TEST(event_ids_never_change),
	};

	return cmocka_run_group_tests(tests, start_validator, stop_validator);
}
