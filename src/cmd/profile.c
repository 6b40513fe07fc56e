/* `draftmill profile new`, `profile test`: a profile to begin with, and whether its samples end as they should. */
#include "cmd/shared/command.h"

#include "base/os/file.h"
#include "cmd/profile/new.h"
#include "cmd/profile/test.h"
#include "config/sample.h"

#include <stdio.h>

enum { JUNIT_BYTES_MAX = 256 << 20 };

/* --- profile new --- */

static int new (const struct command *self, const struct command_line *line)
{
	const char *from = command_value(line, "from"), *name = line->operand[0];
	const char *folder = sample_folder(line->a, &line->settings, str_c(name));
	struct err err;
	enum status status = profile_new(&line->settings, str_c(name),
					 str_c(from ? from : "customer-email"), &err);

	if (status != ST_OK)
		return command_fail(self, status == ST_INVALID ? EXIT_DATA : EXIT_IO, err.text);
	printf("%s.yaml: the profile; edit it, then `draftmill check config --offline`\n"
	       "%s: its sample jobs and what is expected of them; `draftmill profile test %s`\n",
	       folder, folder, name);
	return EXIT_DONE;
}

static const struct option new_options[] = {
	{"from", "PROFILE", "the one to copy, by its name in profiles/ (customer-email)"},
	{.name = NULL},
};

const struct command profile_new_command = {
	.name = "profile new",
	.usage = "[--from PROFILE] NAME",
	.summary = "Writes a profile to begin with, with its sample jobs; overwrites nothing",
	.option = new_options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "it takes the name of the new profile",
	.run = new,
};

/* --- profile test --- */

static int test(const struct command *self, const struct command_line *line)
{
	const char *path = command_value(line, "junit");
	struct buf junit = BUF(JUNIT_BYTES_MAX);
	struct profile_test t = {.name = str_c(line->n_operand ? line->operand[0] : NULL),
				 .live = command_value(line, "live") != NULL,
				 .junit = path ? &junit : NULL};
	struct err err;

	struct profiles *profiles = command_profiles(line, t.name.p);
	if (!profiles)
		return EXIT_CONFIG;
	t.profiles = profiles;
	int exit_status = EXIT_DATA;
	if (t.name.p && !profiles_named(profiles, t.name, &err))
		command_fail(self, exit_status, err.text);
	else
		exit_status = profile_test_run(&t);
	if (path && junit.n && file_write(path, "we", buf_view(&junit), &err) != ST_OK)
		exit_status = command_fail(self, EXIT_IO, err.text);
	buf_release(&junit);
	profiles_free(profiles);
	return exit_status;
}

static const struct option test_options[] = {
	{"live", NULL, "send the texts of blind.yaml to the real critic; this costs money"},
	{"junit", "FILE", "write the report there, too, as JUnit's XML"},
	{.name = NULL},
};

const struct command profile_test_command = {
	.name = "profile test",
	.usage = "[--live] [--junit FILE] [PROFILE]",
	.summary =
		"Plays a profile's sample jobs, or all profiles', with their recorded replies; --live tests the real critic",
	.option = test_options,
	.operands_max = 1,
	.operands = "it takes one profile; without it all",
	.run = test,
};
