/*
 * tools/verify/errors.c - prints the errors that verify_run() found.
 */
#include "tools/verify/errors.h"

#include "core/record/row.h"
#include "io/db/query.h"

void verify_put_errors(const struct json *result, struct terminal *term)
{
	const struct json *errors = json_get(result, "errors");
	const int64_t n_unlisted = member_int(result, "n_errors") - (int64_t)json_size(errors);

	for (size_t i = 0; i < json_size(errors); i++) {
		const struct json *error = json_item(errors, i);

		if (member_str(error, "job_no").p)
			terminal_fill(term, error, "job {job_no}[ ({id})], ");
		if (member_int(error, "step_no") != ROW_NULL)
			terminal_fill(term, error, "step {step_no}, ");
		terminal_fill(term, error, "[table {table}: ]{what}\n");
	}
	if (n_unlisted)
		terminal_printf(
			term,
			"%lld more errors are not listed. Verify one batch or month at a time.\n",
			(long long)n_unlisted);
}
