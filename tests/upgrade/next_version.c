/*
 * tests/upgrade/next_version.c - turns the test build into build/test/draftmill-next, a version
 * that parses, judges, words and prices things differently. The Makefile has the linker wrap each
 * function.
 */
#include "core/job/cost.h"
#include "core/loop/step.h"

typeof(check_run) __real_check_run, __wrap_check_run;
typeof(critique_read) __real_critique_read, __wrap_critique_read;
typeof(answer_read) __real_answer_read, __wrap_answer_read;
typeof(cost_response_micro_usd) __real_cost_response_micro_usd, __wrap_cost_response_micro_usd;

/*
 * In a draft, the check named `forbidden` allows all of its terms, and forbids the word "strict"
 * instead. It still accepts the variables, which job/screening.c wraps in "x".
 */
void __wrap_check_run(struct arena *a, const struct check *check, const struct job_spec *spec,
		      struct checked *checked, struct check_result *out)
{
	__real_check_run(a, check, spec, checked, out);
	if (str_is(check->name, "forbidden") && !str_starts(checked->text, "x "))
		*out = (struct check_result){
			.check = check,
			.status = str_has(checked->text, "strict") ? CHECK_FAILED : CHECK_PASSED,
			.at = -1};
	if (out->status == CHECK_FAILED)
		out->detail = out->instruction = STR_OF("in the words of the next version");
}

/* Every score is one point higher. */
void __wrap_critique_read(struct arena *a, const struct profile *profile, const struct job *job,
			  const struct nonce *nonce, struct str response, const struct draft *draft,
			  struct critique *out)
{
	__real_critique_read(a, profile, job, nonce, response, draft, out);
	out->score += out->valid && out->score < SCORE_SCALE;
	if (!out->valid)
		out->invalid_reason = STR_OF("in the words of the next version");
}

/* A draft loses its final period. */
bool __wrap_answer_read(const struct history *history, const struct call *call, struct str response,
			struct answer *out, struct rejection *why)
{
	if (!__real_answer_read(history, call, response, out, why))
		return false;
	out->text.n -= !out->n_field && str_ends(out->text, STR_OF("."));
	return true;
}

int64_t __wrap_cost_response_micro_usd(const struct profile *profile, const struct model *requested,
				       const struct response *response, int64_t at_ms)
{
	return 2 * __real_cost_response_micro_usd(profile, requested, response, at_ms);
}
