/*
 * cmd/profile_test.c - `draftmill profile test` replays a profile's sample jobs with their recorded
 * responses. With --live, it tests the real critic instead.
 */
#include "cmd/shared/command.h"

#include "cmd/profile_test/critic_test.h"
#include "config/sample.h"

#include <stdio.h>
#include <unistd.h>

enum { DIFFERENCE_BYTES_MAX = 1 << 20 };

static void put_error(void *term, const struct err *err)
{
	terminal_say(term, "{}\n", str_c(err->text));
}

/* Returns an exit status. */
static int play_samples(struct arena *a, const struct profiles *profiles,
			const struct profile *profile, struct str name, struct terminal *term)
{
	struct diagnostics errors = {.report = put_error, .owner = term};
	const struct sample *sample;
	int n_samples, n_as_expected = 0;

	if (!samples_read(a, profiles, profile, &sample, &n_samples, &errors)) {
		terminal_say(term, "{}: not run\n", name);
		return EXIT_DATA;
	}
	for (int i = 0; i < n_samples; i++) {
		struct buf difference = BUF(DIFFERENCE_BYTES_MAX);

		if (sample_play(profiles, profile, &sample[i], &difference))
			n_as_expected++;
		else
			terminal_say(term, "{}: {}: {}\n", str_c(sample[i].location), sample[i].id,
				     buf_view(&difference));
		buf_release(&difference);
	}
	terminal_line(term, name);
	terminal_printf(term, ": %d of %d as expected\n", n_as_expected, n_samples);
	return n_as_expected == n_samples ? EXIT_DONE : EXIT_NO;
}

/* Tests one profile or one arm of it. @name is "profile" or "profile/arm". */
static int test_profile(const struct invocation *cmd, const struct profile *profile,
			struct str name)
{
	const char *directory = settings_profile_path(cmd->a, &cmd->settings, profile->name);
	struct terminal term = TERMINAL(false);
	int exit_status;

	if (access(directory, F_OK) != 0) {
		terminal_say(&term,
			     "{}: has no samples; to get started, copy another profile's "
			     "samples to {}\n",
			     name, str_c(directory));
		/* This is an error only if the user named this profile. */
		exit_status = cmd->n_operand ? EXIT_DATA : EXIT_DONE;
	} else if (command_value(cmd, "live")) {
		terminal_say(&term, "{}\n", name);
		exit_status = critic_test_run(cmd->profiles, profile, &term);
	} else {
		exit_status = play_samples(cmd->a, cmd->profiles, profile, name, &term);
	}
	terminal_print(&term);
	return exit_status;
}

static int run(struct invocation *cmd)
{
	const struct str wanted = str_c(cmd->operand[0]);
	const struct profile *profile;
	int exit_status = EXIT_DONE;
	struct err err;

	if (!command_profiles(cmd, wanted.p))
		return cmd->failure;
	if (wanted.p && !profiles_named(cmd->profiles, wanted, &err))
		exit_status = command_fail(cmd, EXIT_DATA, err.text);
	for (int i = 0; (profile = profiles_at(cmd->profiles, i)); i++) {
		if (wanted.p && !str_eq(wanted, profile->name))
			continue;

		const int status = test_profile(cmd, profile, profiles_name_at(cmd->profiles, i));

		if (status > exit_status)
			exit_status = status;
	}
	return exit_status;
}

static const struct option options[] = {
	{"live", NULL, "run critic-test.yaml against the real critic (billed)"},
	{.name = NULL},
};

const struct command profile_test_command = {
	.name = "profile test",
	.usage = "[--live] [PROFILE]",
	.summary = "Test a profile against its sample jobs",
	.option = options,
	.operands_max = 1,
	.operands = "expected at most one profile",
	.run = run,
	.notes = "Samples are read from profiles/PROFILE/. Without --live, no model is called and\n"
		 "the responses come from expected.yaml. Without PROFILE, all profiles are tested.",
};
