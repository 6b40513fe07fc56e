/*
 * tests/unit/core/loop/test_critic_responses.c - reads the recorded and synthetic critic responses
 * of tests/data/critic. Each must yield the expected critique, or be rejected.
 */
#include "core/loop/critique.h"
#include "core/loop/step.h"
#include "golden.h"

#include "../../../lib/loop_case.h"
#include "common.h"

#include <math.h>
#include <setjmp.h>

#include <cmocka.h>

#define NONCE "c0ffee123abc"
#define DRAFT "Your order ships on Friday. 金曜に発送いたします。"

static const struct job no_job;
static const struct nonce call_nonce = {NONCE};
static const struct str categories[] = {STR("fact"), STR("tone")};
static const struct profile profile = {.score_max = 100,
				       .pass_score = 80,
				       .severity_threshold = 3,
				       .category = categories,
				       .n_category = 2};

static struct str text_of(const struct json *o, const char *key)
{
	struct str text = {NULL, 0};

	(void)json_get_str(o, key, &text);
	return text;
}

static bool is_text(struct str got, const struct json *o, const char *key)
{
	struct str wanted = text_of(o, key);

	return got.p ? wanted.p && str_eq(got, wanted) : !wanted.p;
}

static bool is_issue(const struct issue *i, const struct json *wanted)
{
	return is_text(i->category, wanted, "category") && is_text(i->snippet, wanted, "snippet") &&
	       is_text(i->suggestion, wanted, "suggestion") &&
	       i->severity == json_int(json_get(wanted, "severity")) && i->at >= 0;
}

/* Whether the critique has exactly what @wanted lists. */
static bool is_read(const struct critique *c, const struct json *wanted)
{
	const struct json *issues = json_get(wanted, "issues");
	bool same = is_text(STR_OF("pass"), wanted, "verdict") == c->pass &&
		    c->score == (int64_t)floor(json_double(json_get(wanted, "score"))) &&
		    is_text(c->reasons, wanted, "reasons") && c->n_cut == 0 &&
		    c->n_issue == (int)json_size(issues);

	for (int i = 0; same && i < c->n_issue; i++)
		same = is_issue(&c->issue[i], json_item(issues, (size_t)i));
	return same;
}

static bool may_pass(const struct critique *c)
{
	return critique_passes(&profile, c) &&
	       (c->n_issue == 0 || c->issue[0].severity < profile.severity_threshold);
}

/* Whether the response has the expected class: valid as is, repaired, or invalid. */
static bool is_as_expected(const struct json *shape, const struct critique *c)
{
	const struct str expected = text_of(shape, "expected"), name = text_of(shape, "shape");
	bool pass = false;

	if (str_is(expected, "reject"))
		return !c->valid && !c->pass && c->score == -1 && c->n_issue == 0 && !may_pass(c);
	(void)json_get_bool(shape, "may_pass", &pass);
	return c->valid && !c->invalid_reason.p && may_pass(c) == pass &&
	       str_is(expected, c->shape == SHAPE_whole ? "accept_as_is" : "accept_by_repair") &&
	       (!name.p || str_is(name, shape_names[c->shape])) &&
	       is_read(c, json_get(shape, "object"));
}

/* Each line of the file is one case. The first line describes the fields. */
static int check_shapes(struct arena *a, const char *path)
{
	struct str rest = case_file(a, path);
	int n = -1, n_wrong = 0;

	for (; rest.n; n++) {
		int64_t end = str_find(rest, STR_OF("\n"), 0);
		struct json *shape = case_json(str_sub(rest, 0, (size_t)end));
		struct critique c;
		rest = str_sub(rest, (size_t)end + 1, rest.n);
		critique_read(a, &profile, &no_job, &call_nonce, text_of(shape, "response"),
			      &(struct draft){.text = STR_OF(DRAFT)}, &c);
		if (n >= 0 && !is_as_expected(shape, &c)) {
			struct str id = text_of(shape, "id");
			print_error("%.*s: valid %d, shape %d, error \"%.*s\"\n", STR_ARG(id),
				    c.valid, c.shape, STR_ARG(c.invalid_reason));
			n_wrong++;
		}
		if (n >= 0 && !c.valid)
			golden_add_str(text_of(shape, "id"), c.invalid_reason);
		json_free(shape);
	}
	assert_int_equal(n_wrong, 0);
	return n;
}

static void observed_responses(void **state)
{
	assert_int_equal(check_shapes(*state, "tests/data/critic/responses.jsonl"), 23);
}

static void invented_responses(void **state)
{
	assert_true(check_shapes(*state, "tests/data/critic/more-responses.jsonl") > 150);
}

/* These cases cannot be stored in a file of JSON lines. */
static void bytes_that_are_no_text(void **state)
{
#define PASS                                                                                       \
	"{\"nonce\":\"" NONCE "\",\"ratings\":{\"fact\":\"ok\",\"tone\":\"ok\"},"                  \
	"\"issues\":[],\"score\":93,\"verdict\":\"pass\"}"
	static const struct str response[] = {STR(PASS "\0"),		STR("My\0 review: " PASS),
					      STR("\xFF" PASS),		STR(PASS "\xE2\x80"),
					      STR("\xED\xA0\x80" PASS), STR("\xC0\xA0" PASS)};

	for (size_t i = 0; i < sizeof(response) / sizeof(response[0]); i++) {
		struct critique c;
		critique_read(*state, &profile, &no_job, &call_nonce, response[i],
			      &(struct draft){.text = STR_OF(DRAFT)}, &c);
		assert_false(c.valid);
		golden_add_str(response[i], c.invalid_reason);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		ARENA_TEST(observed_responses),
		ARENA_TEST(invented_responses),
		ARENA_TEST(bytes_that_are_no_text),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
