/*
 * cmd/texts.c - `draftmill texts` writes the texts that may be sent, or who gets none.
 * It never shortens a window: the next export would then leave a gap.
 */
#include "cmd/shared/command.h"

#include "base/os/clock.h"
#include "cmd/texts/texts.h"

enum { DAY_MS = 24 * 3600 * 1000, TIME_BYTES_MAX = 32 };

static bool read_time(struct arena *a, const char *text, int64_t now_ms, int64_t *ms)
{
	const int64_t today_ms = now_ms - now_ms % DAY_MS;

	if (strcmp(text, "now") == 0)
		*ms = now_ms;
	else if (strcmp(text, "today") == 0)
		*ms = today_ms;
	else if (strcmp(text, "yesterday") == 0)
		*ms = today_ms - DAY_MS;
	else
		return time_read(str_c(text), ms) ||
		       time_read(arena_printf(a, "%sT00:00:00Z", text), ms);
	return true;
}

static const char *time_text(struct arena *a, int64_t ms)
{
	struct buf text = BUF(TIME_BYTES_MAX);

	time_write(&text, ms);
	return arena_take(a, &text).p;
}

/* If `--since yesterday` ran until now, two nights would both export this morning's texts. */
static bool is_only_yesterday(const struct command_line *line)
{
	return str_is(str_c(command_value(line, "since")), "yesterday") &&
	       !command_value(line, "until");
}

/* Returns an exit status. */
static int read_window(const struct command_line *line, int64_t now_ms, struct texts_query *query,
		       struct err *err)
{
	static const char forms[] =
		"give yesterday, today, now, 2027-05-01 or 2027-05-01T06:00:00+09:00";
	const char *since = command_value(line, "since"), *until = command_value(line, "until");

	if (!until)
		until = is_only_yesterday(line) ? "today" : "now";
	if (since && !read_time(line->a, since, now_ms, &query->since_ms))
		return ERR_SET(err, EXIT_USAGE, "--since: %s", forms);
	if (!read_time(line->a, until, now_ms, &query->until_ms))
		return ERR_SET(err, EXIT_USAGE, "--until: %s", forms);
	if (query->until_ms > now_ms)
		return ERR_SET(err, EXIT_TEMPORARY,
			       "--until: it is only %s at the database, so more texts can come; "
			       "run this later, or leave --until out",
			       time_text(line->a, now_ms));
	if (query->since_ms > query->until_ms)
		return ERR_SET(err, EXIT_USAGE, "--since: give a time before the window's end, %s",
			       time_text(line->a, query->until_ms));
	return EXIT_DONE;
}

/* config/recipes/export-texts reads the time from this line. */
static void print_summary(const struct command_line *line, const struct texts_query *query,
			  long long n)
{
	const char *plural = n == 1 ? "" : "s";

	if (is_only_yesterday(line))
		fputs("This is yesterday alone (UTC). --since today has the rest.\n", stderr);
	if (query->wants_missing)
		fprintf(stderr, "%lld row%s without a text.\n", n, plural);
	else
		fprintf(stderr, "%lld text%s. Go on next time with --since %s\n", n, plural,
			time_text(line->a, query->until_ms));
}

/* Returns an exit status. */
static int write_texts(const struct command_line *line, struct pg *pg, struct sheet *sheet,
		       struct err *err)
{
	struct texts_query query = {.batch = command_value(line, "batch"),
				    .wants_missing = command_value(line, "missing")};
	int64_t now_ms;

	if (texts_horizon(pg, &now_ms, err) != ST_OK)
		return EXIT_UNAVAILABLE;
	const int exit_status = read_window(line, now_ms, &query, err);
	if (exit_status != EXIT_DONE)
		return exit_status;
	if (texts_read(pg, &query, sheet, err) != ST_OK)
		return EXIT_UNAVAILABLE;
	if (query.batch && export_count(sheet) == 0 && texts_batch_is_unknown(pg, query.batch))
		return ERR_SET(err, EXIT_DATA,
			       "--batch: no batch has this name; `draftmill batch` lists them");
	if (export_write(sheet, stdout, err) != ST_OK)
		return EXIT_IO;
	print_summary(line, &query, export_count(sheet));
	return EXIT_DONE;
}

static int texts(const struct command *self, const struct command_line *line)
{
	const bool as_json = command_value(line, "json");
	struct err err;

	struct pg *pg = command_connect(self, line);
	if (!pg)
		return EXIT_UNAVAILABLE;
	struct sheet *sheet = export_new(as_json ? EXPORT_JSONL : EXPORT_CSV);
	const int exit_status = write_texts(line, pg, sheet, &err);
	export_free(sheet);
	pg_free(pg);
	return exit_status == EXIT_DONE ? EXIT_DONE : command_fail(self, exit_status, err.text);
}

static const struct option options[] = {
	{"batch", "BATCH", "only its texts"},
	{"since", "TIME", "only texts that became ready at this time or later"},
	{"until", "TIME", "only texts that became ready before this time; else now"},
	{"missing", NULL, "who has no text, and why; the times are then those at which jobs came"},
	{"json", NULL, "write JSON lines instead of CSV"},
	{.name = NULL},
};

const struct command texts_command = {
	.name = "texts",
	.usage = "[--batch BATCH] [--since TIME] [--until TIME] [--missing] [--json]",
	.summary = "Writes the texts that may be sent, with id, fields and variables",
	.option = options,
	.run = texts,
	.notes = "TIME is yesterday, today, now, a day such as 2027-05-01, or a time such as "
		 "2027-05-01T06:00:00+09:00. Days begin at midnight UTC. --since yesterday without "
		 "--until means that one day, so a daily export has no text twice.",
};
