/* `draftmill try`: jobs without Kafka and without a database. */
#include "cmd/shared/job_form.h"

#include "cmd/try/try.h"

#include <errno.h>
#include <stdio.h>
#include <sys/stat.h>

enum { FIRST = 10, FIRST_MAX = 1000 };

static bool is_same_file(const char *path, const char *other_path)
{
	struct stat one, other;

	return stat(path, &one) == 0 && stat(other_path, &other) == 0 &&
	       one.st_dev == other.st_dev && one.st_ino == other.st_ino;
}

static int open_and_try(const struct command *self, struct try_config *c)
{
	if (strcmp(c->name, "-") == 0) {
		c->name = "stdin";
	} else if (!freopen(c->name, "r", stdin)) {
		terminal_complain(NULL, 0, c->name, strerror(errno));
		return EXIT_DATA;
	}
	int exit_status = try_file(c, stdin);
	if (c->results && (ferror(c->results) | fclose(c->results)))
		return command_fail(self, EXIT_IO, "--out: not all could be written");
	return exit_status;
}

static int try(const struct command *self, const struct command_line *line)
{
	const char *profile = command_value(line, "profile"), *first = command_value(line, "first"),
		   *arm = command_value(line, "arm"), *out = command_value(line, "out");
	struct try_config c = {
		.settings = &line->settings,
		.profile = str_c(profile),
		.name = line->n_operand ? line->operand[0] : "-",
		.form = job_form(line),
	};
	int64_t n = FIRST;
	struct err err;

	c.form.is_one_job = !jobfile_is_told(&c.form, c.name);
	if (first && (c.form.is_one_job || !str_to_int(str_c(first), 1, FIRST_MAX, &n)))
		return command_fail(self, EXIT_USAGE,
				    "--first: takes 1 to 1000, of a file of jobs");
	c.n_job_max = (int)n;
	if (!c.form.is_one_job && jobfile_check(&c.form, &c.name, 1, &err) != ST_OK)
		return command_fail(self, EXIT_USAGE, err.text);
	if (out && is_same_file(out, c.name))
		return command_fail(self, EXIT_USAGE, "--out: is the file of jobs; name another");
	c.profiles = command_profiles(line, profile);
	if (!c.profiles)
		return EXIT_CONFIG;
	int exit_status = EXIT_USAGE;
	if (profile && !profiles_named(c.profiles, c.profile, &err)) {
		err_at(&err, "--profile: ");
		command_fail(self, exit_status, err.text);
	} else if (arm && profiles_take_arm(c.profiles, str_c(arm), &err) != ST_OK) {
		err_at(&err, "--arm: ");
		command_fail(self, exit_status, err.text);
	} else if (out && !(c.results = fopen(out, "r+e")) && !(c.results = fopen(out, "we"))) {
		terminal_complain(NULL, 0, out, strerror(errno));
		exit_status = EXIT_IO;
	} else {
		const char *suffix = out ? strrchr(out, '.') : NULL;

		if (suffix && strcasecmp(suffix, ".csv") == 0)
			c.sheet = export_new(EXPORT_CSV);
		exit_status = open_and_try(self, &c);
		export_free(c.sheet);
	}
	profiles_free(c.profiles);
	return exit_status;
}

static const struct option options[] = {
	{"profile", "NAME", "for jobs that name none"},
	{"arm", "NAME",
	 "all jobs under this arm of their profile; else each under the one that its id gives"},
	{"first", "N", "of a file of jobs: so many of them; else 10"},
	{"out", "FILE",
	 "is replaced by the texts: CSV if it ends in .csv, else each job's event as JSON"},
	{"format", "csv|jsonl",
	 "a file of jobs; else by its name in .csv, .tsv or .jsonl; all others hold one job"},
	JOB_FORM_OPTIONS,
	{.name = NULL},
};

const struct command try_command = {
	.name = "try",
	.usage = "[--profile NAME] [--arm NAME] [--first N] [--out FILE] " JOB_FORM_USAGE " [FILE]",
	.summary =
		"Runs a job, or the first ones of a file, without Kafka or database and prints each step",
	.option = options,
	.operands_max = 1,
	.operands = "it takes one file; without it standard input",
	.run = try,
	.notes = JOB_FORM_NOTES,
};
