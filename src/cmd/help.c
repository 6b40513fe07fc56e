/*
 * cmd/help.c - `draftmill help` prints the command and configuration reference as text, Markdown, a
 * sample settings file, a man page or a bash completion script.
 */
#include "cmd/command.h"

#include "base/core/array.h"
#include "io/config/critic_test.h"
#include "io/config/profile.h"

#include <stdio.h>

enum { COLUMNS = 80, YAML_COLUMNS = 100, PHRASE_BYTES_MAX = 4096 };

static const struct key_table {
	const char *name, *title;
	const struct field_row *rows; /* NULL: those of the check types */
} tables[] = {
	{"settings", "SETTINGS", settings_rows},
	{"profile", "PROFILE KEYS", profile_rows},
	{"checks", "CHECK TYPES", nullptr},
	{"critic-test", "CRITIC TEST KEYS", critic_test_rows},
	{0},
};

/* clang-format off */
static const struct {
	int status;
	const char *text;
} exit_statuses[] = {
	{EXIT_DONE, "Success."},
	{EXIT_NO, "Negative result: a job did not pass (`try`), a hard check failed "
	  "(`check text`), the critic failed its test (`profile test`), a profile exceeds a limit "
	  "(`eval`), an alert is firing "
	  "(`report --alerts`), refinement harms or 10% of outputs have real issues (`judge`), "
	  "a spot check missed its target (`batch spot-check`), an address remains (`erase`), "
	  "the audit trail fails verification (`verify`, `show`, `export`), access to a "
	  "topic is denied (`topics`), or a person declined to continue."},
	{EXIT_PAUSED, "The batch is paused (`submit`, `eval`, `batch release`), or a "
	  "spending cap was reached (`judge`, `eval`, `profile test`)."},
	{EXIT_USAGE, "Invalid command line."},
	{EXIT_DATA, "Some input was invalid or became a dead letter, and the rest was processed; "
	  "or the whole input was refused, as the message then says; "
	  "or a name matches no job, batch or profile, or matches several jobs."},
	{EXIT_UNAVAILABLE, "The database or the broker is unreachable, the schema is missing, "
	  "or another process is in the way of `migrate`."},
	{EXIT_SOFTWARE, "Internal error (a bug)."},
	{EXIT_IO, "The output could not be written."},
	{EXIT_TEMPORARY, "Temporary failure, so try again: a server is down, a timeout expired, "
	  "or this worker was declared dead."},
	{EXIT_CONFIG, "Invalid setting, profile or API key."},
};
/* clang-format on */

/* Visits all rows of a table. A check type is visited as a map of its arguments. */
static void walk(const struct key_table *table, field_visit *visit, struct arena *a)
{
	const struct check_type *type;

	field_walk(table->rows, "", visit, a);
	for (size_t i = 0; !table->rows && (type = check_type_at(i)); i++) {
		const struct field_row rows[] = {
			{type->name, &as_map, type->about, .rows = type->arg}, {0}};

		field_walk(rows, "", visit, a);
	}
}

/* Whether the row only groups the keys below it. */
static bool is_section(const struct field_row *row)
{
	return row->is_named ? row->rows != nullptr : row->type == &as_map && !row->item_bytes;
}

/* Returns the description of a key, followed by its type and default. */
static const char *explain(struct arena *a, const struct field_row *row)
{
	struct buf text = BUF(PHRASE_BYTES_MAX), value = BUF(PHRASE_BYTES_MAX);

	if (is_section(row))
		return row->about;
	field_describe(row, &value);
	buf_puts(&text, row->about);
	if (!str_is(buf_view(&value), as_text.name))
		buf_printf(&text, row->choices && !row->item_bytes ? " Must be %s." : " Type: %s.",
			   value.p);
	buf_release(&value);
	if (row->fallback)
		buf_printf(&text, " Default: `%s`.", row->fallback);
	if (row->required)
		buf_puts(&text, " Required.");
	return arena_take(a, &text).p;
}

/* Prints @text in lines that each begin with @indent. */
static void put_wrapped(const char *indent, const char *text, size_t columns)
{
	struct str rest = str_c(text), word;
	size_t column = 0;

	while (str_part(&rest, " ", &word)) {
		if (column > 0 && column + 1 + word.n > columns) {
			putchar('\n');
			column = 0;
		}
		column += (size_t)printf("%s%.*s", column > 0 ? " " : indent, STR_ARG(word));
	}
	putchar('\n');
}

/* ---- text and Markdown ---- */

static void put_text_row(void *arena, const char *key, const struct field_row *row)
{
	printf("%s  %s\n", row->rows || is_section(row) ? "\n" : "", key);
	put_wrapped("      ", explain(arena, row), COLUMNS);
}

static void put_markdown_row(void *arena, const char *key, const struct field_row *row)
{
	struct buf value = BUF(PHRASE_BYTES_MAX);

	if (is_section(row)) {
		printf("| **`%s`** | %s | | |\n", key, row->about);
		return;
	}
	field_describe(row, &value);
	printf("| `%s` | %s | %s | ", key, row->about, arena_take(arena, &value).p);
	if (row->fallback)
		printf("`%s` |\n", row->fallback);
	else
		puts(row->required ? "required |" : "|");
}

static void put_commands(bool is_markdown)
{
	const struct command *command;

	for (int i = 0; (command = command_at(i)); i++) {
		if (is_markdown)
			printf("### draftmill %s\n\n```text\n", command->name);
		command_print_help(command, false);
		puts(is_markdown ? "```\n" : "");
	}
}

/* ---- the sample file ---- */

/* Provider and model keys appear only as comments, because the user chooses their names. */
static void put_yaml_row(void *arena, const char *key, const struct field_row *row)
{
	if (strstr(key, ".mappings.")) /* its section refers to the manual */
		return;
	if (strstr(key, "NAME")) {
		put_wrapped("# ", key, YAML_COLUMNS);
		put_wrapped("#     ", explain(arena, row), YAML_COLUMNS);
	} else if (is_section(row) && !strchr(key, '.')) {
		printf(row->is_named ? "\n# %s\n" : "\n# %s\n%s:\n", row->about, key);
	} else {
		const char *indent = strchr(key, '.') ? "  " : "";

		if (!*indent)
			putchar('\n');
		put_wrapped(arena_printf(arena, "%s# ", indent).p, explain(arena, row),
			    YAML_COLUMNS);
		/* `draftmill local` refuses a file that names a server, and runs fewer jobs. */
		const bool differs_locally = !strcmp(key, "kafka.brokers") ||
					     !strcmp(key, "database.conninfo") ||
					     !strcmp(key, "worker.max_in_flight");

		if (row->fallback)
			printf("%s%s%s: %s\n", indent, differs_locally ? "#" : "", row->key,
			       row->fallback);
		else
			printf("%s#%s:\n", indent, row->key);
	}
}

static void put_yaml(struct arena *a)
{
	put_wrapped(
		"# ",
		"draftmill settings. Environment variables (DRAFTMILL_KAFKA_BROKERS) override this "
		"file, and flags (--kafka.brokers) override both. Relative paths are resolved from "
		"this file's directory, which also contains profiles/, prompts/ and tools/. Do not "
		"put secrets here.",
		YAML_COLUMNS);
	field_walk(settings_rows, "", put_yaml_row, a);
}

/* ---- the man page, in the macros of man(7) ---- */

/* Escapes @s so that roff does not interpret it and its hyphens can be copied. */
static void put_roff(const char *s)
{
	bool line_starts = true;

	for (; *s; s++) {
		if (line_starts && (*s == '.' || *s == '\''))
			fputs("\\&", stdout);
		if (*s == '\\')
			fputs("\\e", stdout);
		else if (*s == '-')
			fputs("\\-", stdout);
		else
			putchar(*s);
		line_starts = *s == '\n';
	}
}

static void put_paragraph(const char *s, const char *end)
{
	put_roff(s);
	fputs(end, stdout);
}

static void put_term(const char *name, const char *value)
{
	fputs(".TP\n\\fB", stdout);
	put_roff(name);
	fputs("\\fR", stdout);
	if (value) {
		fputs(" \\fI", stdout);
		put_roff(value);
		fputs("\\fR", stdout);
	}
	putchar('\n');
}

static void put_options(struct arena *a, const struct option *option)
{
	for (; option && option->name; option++) {
		put_term(arena_printf(a, "--%s", option->name).p, option->value);
		put_paragraph(option->text, "\n");
	}
}

static void put_command(struct arena *a, const struct command *command)
{
	printf(".SS %s\n\\fBdraftmill\\ %s\\fR ", command->name, command->name);
	put_paragraph(command->usage, "\n.PP\n");
	put_paragraph(command->summary, ".\n");
	put_options(a, command->option);
	if (command->notes) {
		fputs(".PP\n", stdout);
		put_paragraph(command->notes, "\n");
	}
}

static void put_man_row(void *arena, const char *key, const struct field_row *row)
{
	put_term(key, nullptr);
	put_paragraph(explain(arena, row), "\n");
}

static void put_man(struct arena *a)
{
	const struct command *command;

	puts(".TH DRAFTMILL 1 \"\" \"draftmill " DRAFTMILL_VERSION "\" \"User commands\"\n"
	     ".SH NAME\ndraftmill \\- a Kafka worker that drafts emails and documents with LLMs\n"
	     ".SH SYNOPSIS\n\\fBdraftmill\\fR \\fICOMMAND\\fR ...\n.SH COMMANDS");
	for (int i = 0; (command = command_at(i)); i++)
		put_command(a, command);
	fputs(".SH COMMON OPTIONS\n", stdout);
	put_options(a, command_common_options);
	put_term("--KEY", "VALUE");
	put_paragraph(
		"Override a setting, as in --kafka.brokers HOST:PORT. Flags take precedence over "
		"the environment, which takes precedence over the file.",
		"\n");
	for (const struct key_table *table = tables; table->name; table++) {
		printf(".SH %s\n", table->title);
		walk(table, put_man_row, a);
	}
	fputs(".SH EXIT STATUS\n", stdout);
	for (size_t i = 0; i < ARRAY_LEN(exit_statuses); i++) {
		put_term(arena_int(a, exit_statuses[i].status).p, nullptr);
		put_paragraph(exit_statuses[i].text, "\n");
	}
	fputs(".SH ENVIRONMENT\n", stdout);
	put_term("DRAFTMILL_CONFIG", nullptr);
	fputs("The settings file to use when \\-\\-config is not given.\n", stdout);
	put_term("DRAFTMILL_KEY", nullptr);
	fputs("Overrides a setting. KEY is its name in uppercase, with _ for each dot.\n", stdout);
	put_term("NO_COLOR", nullptr);
	fputs("Disables colored output.\n.SH FILES\n", stdout);
	put_term("./draftmill.yaml", nullptr);
	fputs("The settings file of a project. If it is missing, the one in /etc/draftmill is "
	      "used, and then the installed sample. Each must belong to you, to root or to the "
	      "owner of the program.\n",
	      stdout);
	put_term("~/.config/draftmill/profiles", nullptr);
	fputs("More profiles for the installed settings, if their directory is read-only.\n",
	      stdout);
	put_term(DRAFTMILL_DATADIR "/config/manual/README.md", nullptr);
	fputs("The index of the manuals. Messages refer to its directory as config/.\n", stdout);
}

/* ---- bash ---- */

static void put_words_of(const struct command *command)
{
	printf("\t\"%s\") words+=' ", command->name);
	for (const struct option *o = command->option; o && o->name; o++)
		printf("--%s ", o->name);
	for (const struct option *o = command_common_options; o->name; o++)
		printf("--%s%s", o->name, o[1].name ? " " : "");
	puts("' ;;");
}

static void put_flag(void *arena, const char *key, const struct field_row *row)
{
	if (!row->rows && !row->is_named && !strstr(key, "NAME"))
		printf("--%s ", key);
}

/* The script completes command names, then options or settings, and otherwise file names. */
static void put_bash(struct arena *a)
{
	const struct command *command;

	puts("# bash completion for draftmill, generated by `draftmill help --bash`\n"
	     "_draftmill()\n{\n"
	     "\tlocal now=${COMP_WORDS[COMP_CWORD]} name=${COMP_WORDS[1]} words=\n"
	     "\tCOMPREPLY=()\n"
	     "\tif [ \"$COMP_CWORD\" -eq 1 ]; then");
	fputs("\t\twords='--help --version", stdout);
	for (int i = 0; (command = command_at(i)); i++)
		printf(" %.*s", (int)strcspn(command->name, " "), command->name);
	puts("'\n\t\tmapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$now\" | sort -u)\n"
	     "\t\treturn\n\tfi\n\tcase $name in");
	for (int i = 0; (command = command_at(i)); i++) {
		const char *second = strchr(command->name, ' ');
		if (second)
			printf("\t%.*s)\n\t\t[ \"$COMP_CWORD\" -gt 2 ] || words+=' %s'\n"
			       "\t\t[ \"${COMP_WORDS[2]}\" != %s ] || name='%s' ;;&\n",
			       (int)(second - command->name), command->name, second + 1, second + 1,
			       command->name);
	}
	puts("\tesac\n\tcase $name in");
	for (int i = 0; (command = command_at(i)); i++)
		put_words_of(command);
	fputs("\tesac\n\tlocal settings='", stdout);
	field_walk(settings_rows, "", put_flag, a);
	puts("'\n"
	     "\t[ -n \"$(compgen -W \"$words\" -- \"$now\")\" ] || [[ $now != --* ]] ||"
	     " words=$settings\n"
	     "\tif [ -n \"$words\" ] && { [[ $now == -* ]] || [ \"$COMP_CWORD\" -eq 2 ]; }; then\n"
	     "\t\tmapfile -t COMPREPLY < <(compgen -W \"$words\" -- \"$now\")\n"
	     "\telse\n"
	     "\t\tcompopt -o filenames\n"
	     "\t\tmapfile -t COMPREPLY < <(compgen -f -- \"$now\")\n"
	     "\tfi\n}\n"
	     "complete -F _draftmill draftmill");
}

/* ---- the command ---- */

static int put_table(struct context *ctx, const struct arguments *args)
{
	const struct key_table *table = tables;

	while (table->name && strcmp(table->name, args->operand[0]) != 0)
		table++;
	if (!table->name)
		context_fail(ctx, EXIT_USAGE, "%s", args->command->operands);
	if (command_value(args, "markdown")) {
		puts("| key | description | value | default |\n|---|---|---|---|");
		walk(table, put_markdown_row, ctx->a);
	} else {
		puts(table->title);
		walk(table, put_text_row, ctx->a);
	}
	return EXIT_DONE;
}

static int help(struct context *ctx, const struct arguments *args)
{
	const bool man = command_value(args, "man"), bash = command_value(args, "bash");
	const bool yaml = command_value(args, "yaml");

	if (args->n_operand + man + bash + yaml != 1)
		context_fail(ctx, EXIT_USAGE, "%s", args->command->operands);
	if (man)
		put_man(ctx->a);
	else if (bash)
		put_bash(ctx->a);
	else if (yaml)
		put_yaml(ctx->a);
	else if (!strcmp(args->operand[0], "commands"))
		put_commands(command_value(args, "markdown"));
	else
		return put_table(ctx, args);
	return EXIT_DONE;
}

static const struct option options[] = {
	{"markdown", nullptr, "print the TOPIC as Markdown"},
	{"yaml", nullptr, "print a settings file with all defaults"},
	{"man", nullptr, "print the man page (pipe it to `man -l -`)"},
	{"bash", nullptr, "print the bash completion script"},
	{.name = nullptr},
};

const struct command help_command = {
	.name = "help",
	.usage = "COMMAND | TOPIC | --yaml | --man | --bash",
	.summary = "Show help for a command, or a configuration reference",
	.notes = "TOPIC is commands, settings, profile, checks or critic-test.",
	.option = options,
	.operands_max = 1,
	.operands = "expected a command, --yaml, --man, --bash, or a topic: "
		    "commands, settings, profile, checks, critic-test",
	.has_own_settings = true,
	.run = help,
};
