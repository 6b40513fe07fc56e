/*
 * cmd/profile_test.c - `draftmill profile test` measures how many defects the real critic catches,
 * and how many unchanged drafts it flags.
 *
 * A case is a draft, or a copy of it with a few words replaced, so that the defect is the only
 * difference. The cases come from the profile's critic-test.yaml, or are made from the user's rows
 * or from people's decisions. The critic gets its usual prompt, but no results of checks or tools.
 */
#include "tools/profile_test/profile_test.h"

#include "base/number/decimal.h"
#include "base/os/file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <sys/param.h>
#include <unistd.h>

#define DATA_WARNING "holds your jobs' data, except for private variables."
#define DATA_ADVICE "Keep it out of version control. `draftmill erase` does not reach it."

/* ---- cases from the file ---- */

static void put_error(void *term, const struct err *err)
{
	terminal_say(term, "{}\n", str_c(err->text));
}

/* The critic sees the profile's rules, so it would be right to fail a text that breaks one. */
static void warn_of_failed_checks(struct terminal *term, const struct profile_test *test,
				  const struct critic_test_case *clean)
{
	const struct history h = {
		.arena = test->ctx->a, .job = clean->job, .profile = &test->profile};
	struct draft d = clean->draft;

	history_check_draft(&h, &d);
	for (const struct check_result *r = d.result; r < d.result + d.n_result; r++)
		if (r->status == CHECK_FAILED)
			terminal_say(term, "{}: warning: the clean draft fails the check {}: {}\n",
				     str_c(clean->location), r->check->name, r->detail);
}

/* Returns false after printing the errors. */
static bool read_cases(struct profile_test *test)
{
	struct terminal term = TERMINAL(false);
	struct diagnostics errors = {.report = put_error, .owner = &term};
	const bool is_read = critic_test_read(test->ctx->a, test->ctx->profiles, &test->profile,
					      &test->text, &test->n_text, &errors);

	for (int i = 0; is_read && i < test->n_text; i++)
		if (!test->text[i].category.p && test->text[i].decision == CASE_NONE)
			warn_of_failed_checks(&term, test, &test->text[i]);
	terminal_print(&term);
	return is_read;
}

/* ---- saving the cases ---- */

/* Runs before anything is paid for. An existing file may hold cases that a person wrote. */
static void check_saving(struct context *ctx, const char *path)
{
	const char *directory = dirname((char *)arena_str(ctx->a, str_c(path)).p);

	if (access(path, F_OK) == 0)
		context_fail(ctx, EXIT_USAGE, "--save: %s exists; move it away first", path);
	if (file_make_directory(directory, &ctx->err) != ST_OK || access(directory, W_OK) != 0)
		context_fail(ctx, EXIT_IO, "--save: %s: %s", directory, strerror(errno));
}

static void save_cases(const struct profile_test *test, const char *path)
{
	struct context *ctx = test->ctx;
	struct buf text = BUF(FILE_BYTES_MAX); /* a larger file could not be read */
	struct terminal term = TERMINAL(false);
	int n = 0;

	buf_puts(&text, "# This file " DATA_WARNING "\n# " DATA_ADVICE "\n");
	for (int i = 0; i < test->n_text; i++) {
		const size_t n_before = text.n;

		if (test->text[i].category.p)
			continue;
		buf_str(&text,
			critic_test_entry(ctx->a, &test->profile, test->text, test->n_text, i));
		n += text.n > n_before;
	}
	if (n == 0)
		context_fail(ctx, EXIT_DATA, "--save: the rows are too large for a file of 1 MiB");

	const int fd = open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);

	if (fd < 0 || write(fd, text.p, text.n) != (ssize_t)text.n || close(fd) != 0)
		context_fail(ctx, EXIT_IO, "--save: %s: %s", path, strerror(errno));
	buf_release(&text);
	terminal_printf(&term, "Saved %d of the %d drafts with their defects", n, test->n_clean);
	terminal_say(&term, " in {}.\n", str_c(path));
	terminal_printf(&term, "Warning: this file " DATA_WARNING "\n" DATA_ADVICE "\n");
	terminal_print(&term);
}

/* ---- the command ---- */

static void print_plan(struct profile_test *test, struct str name)
{
	const int64_t cost = test_plan(test);
	struct terminal term = TERMINAL(false);

	terminal_say(&term, "{}: testing the critic {} on ", name,
		     test->profile.model[ROLE_CRITIC].id);
	terminal_count(&term, test->n_text ? test_n_asked(test) : test->n_row,
		       test->n_text ? "text" : "row");
	terminal_printf(&term, ", for about %s and at most %s.\n",
			usd_format(MIN(cost, test->budget)).text, usd_format(test->budget).text);
	terminal_print(&term);
	fflush(stdout);
}

/* Tests one profile or one arm of it, and returns an exit status. */
static int test_profile(struct profile_test *test, struct str name, bool saves)
{
	struct context *ctx = test->ctx;
	const char *path = critic_test_path(ctx->a, ctx->profiles, &test->profile);
	const char *from = command_value(ctx->args, "from");

	if (from) {
		test_sample_rows(test, from, (int)test->n_wanted);
	} else if (test->judged) {
		test_load_decisions(test);
	} else if (access(path, F_OK) != 0) {
		const struct str error =
			arena_printf(ctx->a,
				     "%s has no " CRITIC_TEST_FILE
				     "; make cases with --from FILE or --batch BATCH",
				     name.p);

		context_error(ctx, error.p);
		return ctx->args->n_operand ? EXIT_DATA : EXIT_DONE;
	} else if (!read_cases(test)) {
		return EXIT_DATA;
	}
	if (saves)
		check_saving(ctx, path);
	print_plan(test, name);
	if (from)
		test_make_cases(test);
	if (saves && (test->judged || test->n_text > test->n_clean))
		save_cases(test, path);
	test_critique(test);
	return test->exit_status == EXIT_CONFIG ? EXIT_CONFIG : test_summarize(test);
}

static void read_options(struct context *ctx, struct profile_test *test)
{
	const char *sample = command_value(ctx->args, "sample"),
		   *budget = command_value(ctx->args, "budget");
	const char *from = command_value(ctx->args, "from"),
		   *batch = command_value(ctx->args, "batch");

	*test = (struct profile_test){.ctx = ctx,
				      .n_wanted = batch ? DECISIONS_DEFAULT : ROWS_DEFAULT,
				      .budget = ONE_USD,
				      .is_verbose = command_value(ctx->args, "verbose") != NULL};
	if (from && batch)
		context_fail(ctx, EXIT_USAGE, "--batch: cannot be combined with --from");
	if (!from && !batch && (sample || command_value(ctx->args, "save")))
		context_fail(ctx, EXIT_USAGE, "--%s: needs --from FILE or --batch BATCH",
			     sample ? "sample" : "save");
	if (sample && !str_to_int(str_c(sample), 1, ROWS_MAX, &test->n_wanted))
		context_fail(ctx, EXIT_USAGE, "--sample: expected an integer from 1 to %d",
			     ROWS_MAX);
	if (budget && !usd_read(str_c(budget), &test->budget))
		context_fail(ctx, EXIT_USAGE, "--budget: expected US dollars, such as 2.50");
}

/* Returns the name of the profile to test, or the absent string for all. */
static struct str choose_profile(struct context *ctx, const struct json *judged)
{
	const char *name = ctx->args->operand[0];

	if (!name && judged)
		name = member_str(judged, "name").p;
	if (!name && command_value(ctx->args, "from") &&
	    !(name = command_profile_name(ctx, ctx->args)))
		context_fail(ctx, EXIT_USAGE, "--from: name the profile that the rows are for");
	context_profiles(ctx, name);
	if (name && !profiles_named(ctx->profiles, str_c(name), &ctx->err))
		context_fail(ctx, EXIT_DATA, "%s", ctx->err.text);
	return str_c(name);
}

/* Takes entry @i of profiles_at(). Every draft is to reach the critic, so nothing may stand between
 * the checks and it. */
static void use_profile(struct profile_test *test, int i)
{
	struct context *ctx = test->ctx;
	const char *name = command_value(ctx->args, "critic");
	const struct model *critic = name ? settings_model(&ctx->settings, str_c(name)) : NULL;
	struct str arm;

	if (name && !critic)
		context_fail(ctx, EXIT_USAGE,
			     "--critic: \"%s\" is not defined under `models` in %s", name,
			     ctx->settings.path);
	profiles_share_at(ctx->profiles, i, &arm);
	if (arm.p && profiles_select_arm(ctx->profiles, arm, &ctx->err) != ST_OK)
		BUG("%s", ctx->err.text);
	test->profile = *profiles_at(ctx->profiles, i);
	test->profile.gate = false;
	test->profile.n_tool = 0;
	if (critic)
		test->profile.model[ROLE_CRITIC] = *critic;
}

static bool is_tested(const struct profile *profile, struct str wanted)
{
	return (!wanted.p || str_eq(wanted, profile->name)) &&
	       profile_has_role(profile, ROLE_CRITIC);
}

/* Each profile or arm gets an equal share of the money that is left. --save saves the first. */
static int run(struct context *ctx, const struct arguments *args)
{
	struct profile_test given;
	int exit_status = EXIT_DONE, n_all = 0, n_done = 0;
	int64_t spent = 0;
	bool has_failed = false;

	read_options(ctx, &given);
	if (command_value(ctx->args, "batch"))
		given.judged = test_find_decisions(ctx, ctx->args->operand[0]);

	const struct str wanted = choose_profile(ctx, given.judged);

	for (int i = 0; profiles_at(ctx->profiles, i); i++)
		n_all += is_tested(profiles_at(ctx->profiles, i), wanted);
	if (n_all == 0)
		context_fail(ctx, EXIT_DATA,
			     "there is no critic to test, because of the profile's `mode`");
	for (int i = 0; n_done < n_all; i++) {
		if (!is_tested(profiles_at(ctx->profiles, i), wanted))
			continue;

		struct profile_test test = given;

		test.budget = MAX(given.budget - spent, 0) / (n_all - n_done);
		use_profile(&test, i);
		if (n_done++)
			printf("\n");

		const int status = test_profile(&test, profiles_name_at(ctx->profiles, i),
						n_done == 1 && command_value(ctx->args, "save"));

		has_failed |= status == EXIT_NO;
		exit_status = MAX(exit_status, status);
		spent += test.spent;
	}
	if (spent)
		printf("\nThis test cost %s.\n", usd_format(spent).text);
	return has_failed ? EXIT_NO : exit_status;
}

static const struct option options[] = {
	{"from", "FILE", "make the cases from the rows of this export"},
	{"batch", "BATCH", "take the cases from people's decisions in this batch"},
	{"sample", "N", "rows to draft (default: 20), or texts of BATCH (100)"},
	{"save", NULL, "save the cases as the profile's " CRITIC_TEST_FILE},
	{"critic", "MODEL", "test this model of the settings instead"},
	{"budget", "DOLLARS", "maximum cost (default: 1)"},
	{"verbose", NULL, "list all misses and flagged drafts, in full"},
	{"live", NULL, NULL},
	{.name = NULL},
};

const struct command profile_test_command = {
	.name = "profile test",
	.usage = "[OPTION...] [PROFILE]",
	.summary = "Test a critic on seeded defects or people's decisions",
	.option = options,
	.operands_max = 1,
	.operands = "expected at most one profile",
	.run = run,
	.notes = "With --from, the generator drafts some rows and seeds defects into copies of\n"
		 "each. With --batch, a text that a person approved unchanged or read as fine is\n"
		 "clean, and a passage that they corrected is a defect. Otherwise the cases are\n"
		 "those in profiles/PROFILE/critic-test.yaml, and without PROFILE, all profiles\n"
		 "are tested. The providers bill the calls.\n"
		 "\n"
		 "To compare critics on the same cases, run it once with --save, and then with\n"
		 "--critic alone.",
};
