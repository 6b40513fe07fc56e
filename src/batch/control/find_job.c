/*
 * batch/control/find_job.c - looks up an id or a job number, and refuses one that is ambiguous.
 */
#include "find_job.h"

static bool have_one_source(const struct json *jobs)
{
	const struct str first = member_str(json_item(jobs, 0), "source");

	for (size_t i = 1; i < json_size(jobs); i++)
		if (!str_eq(member_str(json_item(jobs, i), "source"), first))
			return false;
	return true;
}

const struct json *find_job(struct context *ctx, const char *name, const char *source,
			    const char *consequence, const struct json **matches)
{
	const bool is_number = str_to_int(str_c(name), 0, INT64_MAX, &(int64_t){0});
	const struct json *jobs =
		context_query(ctx, SQL(withdraw_find), is_number ? name : nullptr, name, source);

	if (json_size(jobs) == 0)
		context_fail(ctx, EXIT_DATA, "no job has this id or number");
	if (json_size(jobs) > 1) {
		*matches = jobs;
		context_fail(ctx, EXIT_DATA,
			     "%s, because this id has several matches; pass a job number from the "
			     "list instead of the id%s",
			     consequence, have_one_source(jobs) ? "" : ", or add --source");
	}
	return json_item(jobs, 0);
}
