/*
 * tests/upgrade/next_version.c - turns the test build into build/test/draftmill-next, a version
 * that judges, words and prices things differently. The Makefile has the linker wrap each function.
 */
#include "job/cost.h"
#include "loop/critique.h"

__typeof__(check_run) __real_check_run, __wrap_check_run;
__typeof__(critique_replay) __real_critique_replay, __wrap_critique_replay;
__typeof__(cost_response_micro_usd) __real_cost_response_micro_usd, __wrap_cost_response_micro_usd;

/* The check named `forbidden` allows all of its terms, and forbids the word "strict" instead. */
void __wrap_check_run(struct arena *a, const struct check *check, const struct job_spec *spec,
		      struct checked *checked, struct check_result *out)
{
	__real_check_run(a, check, spec, checked, out);
	if (str_is(check->name, "forbidden"))
		*out = (struct check_result){
			.check = check,
			.status = str_has(checked->text, "strict") ? CHECK_FAILED : CHECK_PASSED,
			.at = -1};
	if (out->status == CHECK_FAILED)
		out->detail = out->instruction = STR_OF("in the words of the next version");
}

void __wrap_critique_replay(struct arena *a, const struct profile *profile, const struct job *job,
			    const struct nonce *nonce, struct str response,
			    const struct draft *draft, bool was_valid, struct critique *out)
{
	__real_critique_replay(a, profile, job, nonce, response, draft, was_valid, out);
	if (!out->valid)
		out->invalid_reason = STR_OF("in the words of the next version");
}

int64_t __wrap_cost_response_micro_usd(const struct profile *profile, const struct model *requested,
				       const struct response *response, int64_t at_ms)
{
	return 2 * __real_cost_response_micro_usd(profile, requested, response, at_ms);
}
