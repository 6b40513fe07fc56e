/*
 * tests/unit/test_citation.c - an issue either cites one of the job's sources or has an invalid
 * citation.
 */
#include "loop/critique.h"
#include "loop/step.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

#define NONCE "c0ffee123abc"
#define DRAFT "It ships on Friday."

static struct arena *arena;
static const struct job no_job;
static const struct nonce call_nonce = {NONCE};

static int new_arena(void **state)
{
	arena = arena_new();
	return 0;
}

static int free_arena(void **state)
{
	arena_free(arena);
	return 0;
}

/* A critique with one issue. @more follows the issue's severity. */
static const char *citing_response(const char *more)
{
	return arena_printf(arena,
			    "{\"nonce\": \"" NONCE "\", \"ratings\": {}, "
			    "\"issues\": [{\"category\": \"fact\", \"snippet\": \"on Friday\", "
			    "\"suggestion\": \"s\", \"severity\": 4%s}], \"score\": 40, "
			    "\"verdict\": \"fail\"}",
			    more)
		.p;
}

static const struct source sources[] = {{STR("S1"), STR("Monday")}, {STR("表 2"), STR("月曜")}};
static const struct job with_sources = {.spec.sources = sources, .spec.n_source = 2};
static const struct profile citing = {
	.cite_sources = true, .score_max = 100, .severity_threshold = 3};

static struct critique citing_critique(const struct job *job, const char *response)
{
	struct critique c;

	critique_read(arena, &citing, job, &call_nonce, str_c(response),
		      &(struct draft){.text = STR_OF(DRAFT)}, &c);
	return c;
}

/*
 * The critique must be valid and anchored, whatever it cites. Expects a job's source in @source,
 * and any other name in @invalid_citation.
 */
static void assert_cites(const struct job *job, const char *response, const char *source,
			 const char *invalid_citation)
{
	struct critique c = citing_critique(job, response);

	if (!c.valid || c.n_issue != 1)
		fail_msg("%s: %.*s", response, STR_ARG(c.invalid_reason));
	assert_int_equal(c.issue[0].at, 9);
	assert_int_equal(c.issue[0].severity, 4);
	assert_true(source ? str_is(c.issue[0].source, source) : !c.issue[0].source.p);
	assert_true(invalid_citation ? str_is(c.issue[0].invalid_citation, invalid_citation)
				     : !c.issue[0].invalid_citation.p);
}

static void a_source_is_cited_by_its_exact_id(void **state)
{
	static const char *const none[] = {"", ", \"source\": \"\"", ", \"source\": \" \\n　\"",
					   ", \"source\": null"};

	assert_cites(&with_sources, citing_response(", \"source\": \"S1\""), "S1", NULL);
	assert_cites(&with_sources, citing_response(", \"source\": \"\\t表 2　\""), "表 2", NULL);
	for (size_t i = 0; i < sizeof(none) / sizeof(none[0]); i++)
		assert_cites(&with_sources, citing_response(none[i]), NULL, NULL);
}

static void an_unknown_source_leaves_the_critique_valid(void **state)
{
	char far[400], told[INVALID_CITATION_BYTES_MAX + 1];

	assert_cites(&with_sources, citing_response(", \"source\": \"S3\""), NULL, "S3");
	assert_cites(&with_sources, citing_response(", \"source\": \"s1\""), NULL, "s1");
	assert_cites(&with_sources, citing_response(", \"source\": \"[S1]\""), NULL, "[S1]");
	assert_cites(&with_sources, citing_response(", \"source\": \"S1, 表 2\""), NULL,
		     "S1, 表 2");
	assert_cites(&no_job, citing_response(", \"source\": \"S1\""), NULL, "S1");
	memset(far, 'x', sizeof(far) - 1);
	far[sizeof(far) - 1] = '\0';
	memcpy(told, far, sizeof(told) - 1);
	told[sizeof(told) - 1] = '\0';
	assert_cites(&with_sources,
		     citing_response(arena_printf(arena, ", \"source\": \"%s\"", far).p), NULL,
		     told);
}

static void a_source_of_another_type_is_invalid(void **state)
{
	struct critique c = citing_critique(&with_sources, citing_response(", \"source\": 1"));

	assert_false(c.valid);
	assert_true(
		str_is(c.invalid_reason, "issue 1: source is integer, must be a string or absent"));
	assert_false(
		citing_critique(&with_sources, citing_response(", \"source\": [\"S1\"]")).valid);
}

static void citations_are_invalid_unless_asked_for(void **state)
{
	const struct profile p = {.score_max = 100, .severity_threshold = 3};
	struct critique c;

	critique_read(arena, &p, &with_sources, &call_nonce,
		      str_c(citing_response(", \"source\": \"S1\"")),
		      &(struct draft){.text = STR_OF(DRAFT)}, &c);
	assert_true(str_is(c.invalid_reason, "issue 1: unknown member \"source\"; leave it out"));
}

int main(void)
{
#define T(name) cmocka_unit_test_setup_teardown(name, new_arena, free_arena)
	const struct CMUnitTest tests[] = {
		T(a_source_is_cited_by_its_exact_id),
		T(an_unknown_source_leaves_the_critique_valid),
		T(a_source_of_another_type_is_invalid),
		T(citations_are_invalid_unless_asked_for),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
