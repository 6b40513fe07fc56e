/*
 * cmd/main.c - the command table, and main(), which dispatches to a command.
 */
#include "cmd/command.h"

#include "base/core/array.h"
#include "base/core/digest.h"
#include "base/json/json.h"
#include "base/os/reactor.h"
#include "base/schema/yaml.h"
#include "base/server/http_server.h"
#include "base/text/suggest.h"
#include "base/text/text.h"
#include "core/check/check.h"
#include "io/db/pg/pg.h"
#include "io/kafka/consumer.h"
#include "io/llm/client.h"
#include "send/message.h"
#include "ui/ui.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

/* X(name) stands for name_command, which cmd/NAME.c defines. The help keeps this order. */
#define COMMANDS(X)                                                                                \
	X(init)                                                                                    \
	X(try)                                                                                     \
	X(local)                                                                                   \
	X(worker)                                                                                  \
	X(migrate)                                                                                 \
	X(topics)                                                                                  \
	X(ui)                                                                                      \
	X(send)                                                                                    \
	X(submit)                                                                                  \
	X(batch)                                                                                   \
	X(batch_spot_check)                                                                        \
	X(batch_release)                                                                           \
	X(rerun)                                                                                   \
	X(send_retry)                                                                              \
	X(withdraw)                                                                                \
	X(export)                                                                                  \
	X(show)                                                                                    \
	X(report)                                                                                  \
	X(eval)                                                                                    \
	X(judge)                                                                                   \
	X(check_config)                                                                            \
	X(check_text)                                                                              \
	X(profile_test)                                                                            \
	X(profile_list)                                                                            \
	X(profile_retire)                                                                          \
	X(erase)                                                                                   \
	X(prune)                                                                                   \
	X(verify)                                                                                  \
	X(help)

#define X(name) extern const struct command name##_command;
COMMANDS(X)
#undef X

#define X(name) &name##_command,
static const struct command *const commands[] = {COMMANDS(X)};
#undef X

/* Each heading of the help covers the commands up to the next one. */
static const struct {
	const struct command *first;
	const char *text;
} headings[] = {
	{&init_command, "Get started, in a directory of your own"},
	{&worker_command, "Run in production"},
	{&submit_command, "Run batches"},
	{&show_command, "Inspect results"},
	{&check_config_command, "Work on profiles"},
	{&erase_command, "Manage the audit trail"},
	{&help_command, "Learn more"},
};

enum { N_COMMANDS = ARRAY_LEN(commands) };
enum { NAME_BYTES_MAX = 100, VERSION_BYTES_MAX = 1000 };

const struct command *command_at(int i)
{
	return i < N_COMMANDS ? commands[i] : nullptr;
}

/* Whether the command has two words and begins with @word, as "check config" does with "check". */
static bool is_in_group(const struct command *c, const char *word)
{
	return str_starts(str_c(c->name), word) && c->name[strlen(word)] == ' ';
}

/* Handles `draftmill check --help`. Returns false if no command begins with @word. */
static bool print_group_help(const char *word)
{
	bool is_group = false;

	for (int i = 0; i < N_COMMANDS; i++) {
		if (!is_in_group(commands[i], word))
			continue;
		if (!is_group)
			printf("usage: draftmill %s COMMAND ...\n\ncommands:\n", word);
		printf("  %-14s %s\n", commands[i]->name, commands[i]->summary);
		is_group = true;
	}
	return is_group;
}

static void print_help(FILE *out)
{
	fputs("usage: draftmill COMMAND ...\n\n"
	      "draftmill is a Kafka worker, written in C, that drafts emails and documents with\n"
	      "LLMs. It runs each job through a capped critic-refiner loop, keeps an audit\n"
	      "trail in PostgreSQL, and escalates a job that does not pass for human review.\n",
	      out);
	for (size_t i = 0, h = 0; i < N_COMMANDS; i++) {
		if (h < ARRAY_LEN(headings) && headings[h].first == commands[i])
			fprintf(out, "\n%s:\n", headings[h++].text);
		fprintf(out, "  %-16s %s\n", commands[i]->name, commands[i]->summary);
	}
	fputs("\nRun `draftmill COMMAND --help` for the options of a command.\n"
	      "Run `draftmill --version` for the program and library versions.\n",
	      out);
}

static void print_version(void)
{
	static void (*const libraries[])(struct buf *) = {
		consumer_library,    client_library, pg_library,      reactor_library,
		check_library,	     digest_library, json_library,    text_library,
		http_server_library, yaml_library,   message_library,
	};

	printf("draftmill %s\n", DRAFTMILL_VERSION);
	for (size_t i = 0; i < ARRAY_LEN(libraries); i++) {
		struct buf line = BUF(VERSION_BYTES_MAX);
		libraries[i](&line);
		printf("%s\n", buf_view(&line).p);
		buf_release(&line);
	}
}

/* Returns the command that @argv begins with, or NULL. Its name has *n_words words. */
static const struct command *command_named(char **argv, int *n_words)
{
	const struct command *by_one_word = nullptr;
	char two[NAME_BYTES_MAX];

	snprintf(two, sizeof(two), "%s %s", argv[0], argv[1] ? argv[1] : "");
	for (int i = 0; i < N_COMMANDS; i++) {
		if (strcmp(commands[i]->name, two) == 0) {
			*n_words = 2;
			return commands[i];
		}
		if (strcmp(commands[i]->name, argv[0]) == 0)
			by_one_word = commands[i];
	}
	*n_words = 1;
	return by_one_word;
}

/* Returns the most similar command name, or an absent string if none is close. */
static struct str nearest_command(char **argv)
{
	char two_words[NAME_BYTES_MAX];

	snprintf(two_words, sizeof(two_words), "%s%s%s", argv[0], argv[1] ? " " : "",
		 argv[1] ? argv[1] : "");

	struct suggest by_one = {.wanted = str_c(argv[0])}, by_two = {.wanted = str_c(two_words)};
	struct str first_in_group = str_c(nullptr); /* the first command that begins with argv[0] */

	for (int i = 0; i < N_COMMANDS; i++) {
		const struct str name = str_c(commands[i]->name);

		suggest_offer(&by_one, name);
		suggest_offer(&by_two, name);
		if (!first_in_group.p && is_in_group(commands[i], argv[0]))
			first_in_group = name;
	}
	if (first_in_group.p)
		return by_two.best.p ? by_two.best : first_in_group;
	return by_one.best.p ? by_one.best : by_two.best;
}

static int reject_unknown_command(char **argv)
{
	const struct str nearest = nearest_command(argv);

	fprintf(stderr, "draftmill: unknown %s \"%s\"", argv[0][0] == '-' ? "option" : "command",
		argv[0]);
	if (nearest.p)
		fprintf(stderr, "; did you mean `draftmill %.*s`", STR_ARG(nearest));
	fprintf(stderr, "; `draftmill --help` lists the commands\n");
	return EXIT_USAGE;
}

static bool is_help(const char *word)
{
	return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
}

static int run(int argc, char **argv)
{
	char **word = argv + 1;

	if (argc < 2) {
		print_help(stderr);
		return EXIT_USAGE;
	}
	if (is_help(*word) || (argc == 2 && strcmp(*word, "help") == 0)) {
		print_help(stdout);
		return EXIT_DONE;
	}
	if (strcmp(*word, "--version") == 0) {
		print_version();
		return EXIT_DONE;
	}
	if (strcmp(*word, UI_SUBMIT_WORD) == 0)
		return ui_serve_submit(word[1]);
	int n_words;
	const bool is_help_command = strcmp(*word, "help") == 0; /* as in `draftmill help submit` */
	const struct command *command =
		is_help_command ? command_named(word + 1, &n_words) : nullptr;
	char help[] = "--help";

	if (command)
		return command_run(command, 1, (char *[]){help, nullptr});
	command = command_named(word, &n_words);
	if (command)
		return command_run(command, argc - 1 - n_words, word + n_words);
	if (argc == 3 && is_help(word[1]) && print_group_help(*word))
		return EXIT_DONE;
	return reject_unknown_command(word);
}

/* If a standard descriptor is closed, the next socket would reuse its number and receive our
 * output. Open /dev/null in its place, in the opposite mode so that any use still fails. */
static void reserve_standard_fds(void)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0)
			(void)!open("/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}

/* Any command fails if its output cannot be written, for example to a full disk. */
int main(int argc, char **argv)
{
	reserve_standard_fds();
	digest_disable_cleanup();
	return command_flush(run(argc, argv));
}
