/*
 * cmd/profile_retire.c - `draftmill profile retire` bars new jobs from a profile version.
 */
#include "cmd/shared/command.h"

#include "config/profiles.h"
#include "db/query.h"

enum { VERSION_DIGITS_MIN = 7 }; /* as many as the web UI shows */

static void put_text(const struct json *version, struct terminal *term)
{
	terminal_fill(term, version, "Version *{version.12}* of {profile} ");
	terminal_fill(term, version,
		      member_bool(version, "was_retired")
			      ? "was already retired by {retired_by} at {retired_at@}.\n"
			      : "is retired. New jobs that use it are refused.\n");
	terminal_fill(term, version, "[{n_unfinished#accepted job} will still finish under it.\n]");
	if (member_bool(version, "is_in_files"))
		terminal_fill(term, version,
			      "*The profile's files still have this version.* Change them, also on "
			      "the workers,\nbefore more jobs are sent.\n");
}

/* Invalid profile files must not prevent a retirement, so their errors are ignored. */
static bool is_in_files(const struct command_line *line, struct str version)
{
	struct profiles *profiles = profiles_open(&line->settings, NULL, &(struct diagnostics){0});
	uint8_t sha[SHA_BYTES];
	const bool is_found =
		profiles && hex_read(version, sha, SHA_BYTES) && profiles_version(profiles, sha);

	profiles_free(profiles);
	return is_found;
}

static int retire(const struct command *self, const struct command_line *line, struct pg *pg,
		  struct str version)
{
	struct pg_rows *is_new;
	struct json *result;
	struct err err;

	if (pg_query(pg, SQL(profile_retire), (const char *const[]){version.p, command_user_name()},
		     2, &is_new, &err) != ST_OK)
		return command_fail(self, pg_was_refused(pg) ? EXIT_DATA : EXIT_UNAVAILABLE,
				    err.text);

	const char *const param[] = {version.p, pg_bool(is_new, 0, 0) ? "false" : "true",
				     is_in_files(line, version) ? "true" : "false"};

	pg_rows_free(is_new);
	if (query_json(pg, SQL(profile_retired), param, 3, &result, &err) != ST_OK)
		return command_fail(self, EXIT_UNAVAILABLE, err.text);

	const int exit_status = command_print(self, line, result, put_text);

	json_free(result);
	return exit_status;
}

static int run(const struct command *self, const struct command_line *line)
{
	const char *prefix = line->operand[0];
	struct pg_rows *found;
	struct err err;
	int exit_status;

	if (strlen(prefix) < VERSION_DIGITS_MIN || !str_only(str_c(prefix), "0123456789abcdef"))
		return command_fail(self, EXIT_USAGE, self->operands);

	struct pg *pg = command_connect(self, line);

	if (!pg)
		return EXIT_UNAVAILABLE;
	if (pg_query(pg, SQL(profile_find), &prefix, 1, &found, &err) != ST_OK)
		exit_status = command_fail(self, EXIT_UNAVAILABLE, err.text);
	else if (pg_n(found) == 1)
		exit_status = retire(self, line, pg, pg_text(found, 0, 0));
	else
		exit_status = command_fail(
			self, EXIT_DATA,
			pg_n(found) ? "several versions begin with these digits; pass more of them"
				    : "no such version; `draftmill profile list` lists them");
	pg_rows_free(found);
	pg_free(pg);
	return exit_status;
}

static const struct option options[] = {
	{"json", NULL, "print the result as JSON"},
	{.name = NULL},
};

const struct command profile_retire_command = {
	.name = "profile retire",
	.usage = "[--json] VERSION",
	.summary = "Refuse new jobs that use a profile version",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected at least 7 hex digits of a version from `draftmill profile list`",
	.run = run,
	.notes = "New jobs of this version become dead letters, whether they name it or get it\n"
		 "from a worker's files, so deploy its successor first. Jobs that were already\n"
		 "accepted finish under it. Retiring cannot be undone.",
};
