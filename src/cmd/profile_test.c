/*
 * cmd/profile_test.c - `draftmill profile test` measures the recall and the false alarms of the
 * real critic. A seeded defect is a clean text with a few words replaced, so the defect is the only
 * difference. The critic gets its usual prompt, but no check or tool results.
 */
#include "cmd/shared/command.h"

#include "base/number/decimal.h"
#include "base/os/file.h"
#include "cmd/shared/grader.h"
#include "config/critic_test.h"

#include <unistd.h>

#define STAND_IN "payment-reminder"

enum verdict { NO_VERDICT, PASSED, FAILED };

struct critic_test {
	struct arena *a;
	const struct profiles *profiles;
	const struct profile *profile;
	struct terminal *term;
	const struct critic_test_case *text;
	enum verdict *verdict; /* one for each text */
	int n;
	int64_t cost_micro_usd;
};

static void put_finding(struct critic_test *test, const struct critic_test_case *text,
			const char *what)
{
	terminal_say(test->term, "  {}: {}\n", str_c(text->location), str_c(what));
}

static void put_error(void *term, const struct err *err)
{
	terminal_say(term, "  {}\n", str_c(err->text));
}

/* The critic sees the profile's rules, so it would be right to fail a text that breaks one. */
static void warn_of_failed_checks(struct critic_test *test, const struct critic_test_case *clean)
{
	const struct history h = {.arena = test->a, .job = clean->job, .profile = test->profile};
	struct draft d = clean->draft;

	history_check_draft(&h, &d);
	for (int i = 0; i < d.n_result; i++) {
		const struct check_result *result = &d.result[i];

		if (result->status != CHECK_FAILED)
			continue;
		const struct str warning =
			arena_printf(test->a, "warning: the clean text fails the check %.*s: %.*s",
				     STR_ARG(result->check->name), STR_ARG(result->detail));
		put_finding(test, clean, warning.p);
	}
}

/* ---- grader hooks ---- */

static enum status prepare(void *owner, struct question *q, struct err *err)
{
	const struct critic_test *test = owner;

	q->history.profile = test->profile;
	q->history.job = test->text[q->no].job;
	history_add_draft(&q->history, &test->text[q->no].draft);
	return ST_OK;
}

static enum status end(void *owner, const struct question *q, struct err *err)
{
	struct critic_test *test = owner;

	test->cost_micro_usd += q->cost_micro_usd;
	if (q->state == QUESTION_ANSWERED) {
		const bool passes = critique_passes(test->profile, &q->critique) &&
				    grader_serious_issues(q) == 0;

		test->verdict[q->no] = passes ? PASSED : FAILED;
	}
	return ST_OK;
}

/* ---- counting ---- */

struct rate {
	int n_failed, n_judged;
};

static void count(struct rate *rate, enum verdict verdict)
{
	rate->n_failed += verdict == FAILED;
	rate->n_judged += verdict != NO_VERDICT;
}

static void put_rate(struct terminal *term, struct rate s)
{
	terminal_printf(term, "  %3d of %-3d", s.n_failed, s.n_judged);
	if (s.n_judged)
		terminal_printf(term, " %4d%%", 100 * s.n_failed / s.n_judged);
	else
		terminal_printf(term, "     -");
}

/* A category's false alarms are those of its clean text. An absent @category means all. */
static void put_row(const struct critic_test *test, struct str category)
{
	struct rate recall = {0}, false_alarms = {0};
	int counted = -1;

	for (const struct critic_test_case *t = test->text; t < test->text + test->n; t++) {
		if (!t->category.p || (category.p && !str_eq(t->category, category)))
			continue;
		count(&recall, test->verdict[t - test->text]);
		if (t->clean != counted)
			count(&false_alarms, test->verdict[t->clean]);
		counted = t->clean;
	}
	put_rate(test->term, recall);
	put_rate(test->term, false_alarms);
	terminal_say(test->term, "   {}\n", category.p ? category : STR_OF("all"));
}

static int put_results(struct critic_test *test)
{
	int n_missed = 0, n_unanswered = 0;

	terminal_printf(test->term, "%18s%18s   category\n", "recall", "false alarms");
	for (int i = 0; i < test->n; i++) {
		int first = 0;

		while (!str_eq(test->text[first].category, test->text[i].category))
			first++;
		if (first == i && test->text[i].category.p)
			put_row(test, test->text[i].category);
	}
	put_row(test, str_c(NULL));
	for (const struct critic_test_case *t = test->text; t < test->text + test->n; t++) {
		const enum verdict verdict = test->verdict[t - test->text];

		if (verdict == NO_VERDICT) {
			put_finding(test, t, "got no verdict");
			n_unanswered++;
		} else if (t->category.p && verdict == PASSED) {
			put_finding(
				test, t,
				arena_printf(test->a, "passed, but must fail (%s)", t->category.p)
					.p);
			n_missed++;
		} else if (!t->category.p && verdict == FAILED) {
			put_finding(test, t, "failed, but is clean");
		}
	}
	terminal_printf(test->term, "  This test cost %s.\n",
			usd_format(test->cost_micro_usd).text);
	if (n_missed)
		return EXIT_NO;
	return n_unanswered ? EXIT_TEMPORARY : EXIT_DONE;
}

static int run_critic(struct critic_test *test)
{
	static const struct grader_hooks hooks = {.prepare = prepare, .end = end};
	const struct settings *settings = profiles_settings(test->profiles);
	struct grader grader = {
		.settings = settings,
		.model = settings_model(settings, test->profile->model[ROLE_CRITIC].name),
		.hooks = &hooks,
		.owner = test};
	struct err err;
	const enum status status = grader_run(&grader, test->n, &err);

	if (status != ST_OK)
		terminal_say(test->term, "  {}\n", str_c(err.text));
	return status == ST_INVALID ? EXIT_CONFIG : put_results(test);
}

/* ---- the command ---- */

/* For a profile without texts of its own, such as one from `init`, gives its critic's model the
 * jobs, rules and texts of a shipped profile. Returns false after reporting errors. */
static bool read_shipped_test(struct critic_test *test, struct profiles **shipped,
			      struct diagnostics *errors)
{
	struct settings *settings = arena_alloc(test->a, sizeof(*settings));
	struct profile *copy = arena_alloc(test->a, sizeof(*copy));

	if (!settings_read(test->a, settings_shipped, NULL, 0, settings, errors))
		return false;
	settings->user_profiles = NULL;
	*shipped = profiles_open(settings, STAND_IN, errors);
	if (!*shipped)
		return false;

	struct err err;
	const struct profile *stand_in = profiles_named(*shipped, STR_OF(STAND_IN), &err);

	if (!stand_in) {
		put_error(test->term, &err);
		return false;
	}
	*copy = *stand_in;
	copy->model[ROLE_CRITIC] = test->profile->model[ROLE_CRITIC];
	copy->critique = test->profile->critique;
	test->profile = copy;
	return critic_test_read(test->a, *shipped, stand_in, &test->text, &test->n, errors);
}

/* Tests one profile or one arm of it, and returns an exit status. */
static int test_profile(const struct invocation *cmd, const struct profile *profile,
			struct terminal *term)
{
	const char *directory = settings_profile_path(cmd->a, &cmd->settings, profile->name);
	const char *path = file_path(cmd->a, directory, CRITIC_TEST_FILE);
	struct critic_test test = {
		.a = cmd->a, .profiles = cmd->profiles, .profile = profile, .term = term};
	struct diagnostics errors = {.report = put_error, .owner = term};
	struct profiles *shipped = NULL;
	bool is_read;

	if (!profile_has_role(profile, ROLE_CRITIC)) {
		terminal_printf(term, "  This profile has no critic to test.\n");
		return EXIT_DONE;
	}
	if (access(path, F_OK) == 0) {
		is_read = critic_test_read(test.a, test.profiles, profile, &test.text, &test.n,
					   &errors);
	} else if (cmd->n_operand) {
		terminal_say(term,
			     "  {} does not exist, so these are the texts of the shipped " STAND_IN
			     ".\n",
			     str_c(path));
		is_read = read_shipped_test(&test, &shipped, &errors);
	} else {
		terminal_say(term, "  {} does not exist; name the profile to use shipped texts\n",
			     str_c(path));
		return EXIT_DONE;
	}
	for (int i = 0; is_read && i < test.n; i++)
		if (!test.text[i].category.p)
			warn_of_failed_checks(&test, &test.text[i]);
	test.verdict = arena_array(test.a, enum verdict, test.n);

	const int exit_status = is_read ? run_critic(&test) : EXIT_DATA;

	profiles_free(shipped);
	return exit_status;
}

static int run(struct invocation *cmd)
{
	const struct str wanted = str_c(cmd->operand[0]);
	const struct profile *profile;
	struct terminal term = TERMINAL(false);
	int exit_status = EXIT_DONE;
	struct err err;

	command_profiles(cmd, wanted.p);
	if (wanted.p && !profiles_named(cmd->profiles, wanted, &err))
		command_die(cmd, EXIT_DATA, "%s", err.text);
	for (int i = 0; (profile = profiles_at(cmd->profiles, i)); i++) {
		if (wanted.p && !str_eq(wanted, profile->name))
			continue;
		terminal_say(&term, "{}\n", profiles_name_at(cmd->profiles, i));

		const int status = test_profile(cmd, profile, &term);

		terminal_print(&term);
		if (status > exit_status)
			exit_status = status;
	}
	return exit_status;
}

static const struct option options[] = {
	{"live", NULL, "no effect; accepted so that older scripts still work"},
	{.name = NULL},
};

const struct command profile_test_command = {
	.name = "profile test",
	.usage = "[PROFILE]",
	.summary = "Test a profile's critic on texts with seeded defects",
	.option = options,
	.operands_max = 1,
	.operands = "expected at most one profile",
	.run = run,
	.notes = "The texts in profiles/PROFILE/critic-test.yaml are sent to the real critic, and\n"
		 "its provider bills the calls. Without PROFILE, all profiles are tested.\n"
		 "If PROFILE has no such file, its critic gets those of " STAND_IN ".",
};
