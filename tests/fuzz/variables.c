/*
 * tests/fuzz/variables.c - mutates the variables of a job whose profile declares them. A job that
 * binds must load again unchanged, without undeclared variables, and with no private value in
 * reach of a model.
 */
#include "core/job/variables.h"
#include "../lib/fuzz.h"
#include "../lib/loop_case.h"
#include "core/record/row.h"

static const struct str corpus[] = {
	STR("{\"note\":\"cc a@b.com\",\"email\":\"a@b.com\",\"ssn\":1,\"address\":{\"city\":\"Ulm\"}}"),
	STR("{\"Email\":\"x@y.org\",\"currency\":\"JPY\",\"items\":[{\"price\":1.50,\"ssn\":2}]}"),
	STR("{\"email\":\"a@b.com\",\"note\":\"NULL\","
	    "\"items\":\"[{\\\"price\\\":\\\"12\\\",\\\"currency\\\":\\\"EUR\\\"},{}]\"}"),
};

/* In stored form. */
static const struct str declarations = STR(
	"{\"task\":\"t\",\"data_subject\":\"email\",\"variables\":["
	"{\"name\":\"email\",\"type\":\"email\",\"private\":true},"
	"{\"name\":\"note\",\"type\":\"string\",\"optional\":true},"
	"{\"name\":\"address.city\",\"type\":\"name\",\"optional\":true},"
	"{\"name\":\"currency\",\"type\":\"string\",\"optional\":true},"
	"{\"name\":\"items\",\"type\":\"list\",\"optional\":true,\"items\":["
	"{\"name\":\"price\",\"type\":\"money\",\"optional\":true,\"currency_from\":\"currency\"},"
	"{\"name\":\"currency\",\"type\":\"string\",\"optional\":true}]}]}");

static const struct profile *profile;

static void check_loaded(struct fuzz *f, const struct job *job)
{
	const struct job_row row = {.id = job->id,
				    .payload = job->payload,
				    .formatted_values = variables_formatted_json(f->a, job)};
	struct job loaded;
	struct err err;

	FUZZ_TRUE(f, job_load(f->a, &row, profile, &loaded, &err));
	FUZZ_TRUE(f, !loaded.is_payload_rewritten); /* nothing undeclared was left */
	FUZZ_TRUE(f, loaded.spec.n_variable == job->spec.n_variable);
	for (int i = 0; i < job->spec.n_variable; i++) {
		const struct variable *was = &job->spec.variable[i], *is = &loaded.spec.variable[i];

		FUZZ_TRUE(f, str_eq(was->name, is->name) && str_eq(was->value, is->value) &&
				     was->type == is->type && str_eq(was->exact, is->exact) &&
				     str_eq(was->currency, is->currency));
	}
}

static void a_bound_job_is_stable_and_private(struct fuzz *f)
{
	const struct str variables = fuzz_mutate(f, corpus, sizeof(corpus) / sizeof(*corpus));
	const struct record record = {
		.value = arena_printf(f->a, "{\"id\":\"a\",\"profile\":\"p\",\"variables\":%.*s}",
				      STR_ARG(variables))};
	struct err err = {0};
	struct job job;

	if (job_read(f->a, &record, &job, &err) != DEAD_NONE ||
	    job_bind(f->a, &job, profile, &err) != DEAD_NONE) {
		FUZZ_TRUE(f, err.text[0]);
		return;
	}
	FUZZ_TRUE(f, job.data_subject.n > 0);
	for (int i = 0; i < job.spec.n_variable; i++)
		FUZZ_TRUE(f,
			  str_find(job.spec.variable[i].value, job.variable[0].typed.value, 0) < 0);
	check_loaded(f, &job);
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"a bound job is stable and private", a_bound_job_is_stable_and_private, 12000},
	};
	struct arena *kept = arena_new();

	profile = case_profile(
		kept, case_patch(kept, case_file(kept, "tests/data/profile.json"), declarations));
	int status = FUZZ_MAIN(tests);
	arena_free(kept);
	return status;
}
