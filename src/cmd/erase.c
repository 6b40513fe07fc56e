/*
 * cmd/erase.c - `draftmill erase` erases a person's data, and says where copies remain.
 */
#include "cmd/command.h"

#include "base/text/text.h"
#include "tools/privacy/erase.h"

enum { TIMEOUT_S = 60, TIMEOUT_S_MAX = 86400 };

static void put_list(struct terminal *term, const char *title, const struct json *names)
{
	for (size_t i = 0; i < json_size(names); i++)
		terminal_say(term, "{}{}", str_c(i ? ", " : title), json_str(json_item(names, i)));
	if (json_size(names))
		terminal_printf(term, "\n");
}

/* Returns the number of released outputs that draftmill does not send itself. */
static int64_t count_unemailed(const struct json *result)
{
	const struct json *emails = json_get(result, "emails"), *count;
	int64_t n = member_int(result, "n_released");
	struct str state;

	for (size_t i = 0; i < json_size(emails) && json_member(emails, i, &state, &count); i++)
		n -= json_int(count);
	return n;
}

static void put_released(const struct json *result, struct terminal *term)
{
	terminal_fill(
		term, result,
		count_unemailed(result) > 0
			? "[  Withdrew {n_released_withdrawn#released output}, which may have "
			  "been used already.\n]"
			: "[  Withdrew {n_released_withdrawn#released output}.\n]");
	terminal_fill(term, json_get(result, "emails"),
		      "[  Canceled, and never sent: {canceled#email}\n]"
		      "[  Already sent: {sent#email}\n]"
		      "[  Unknown whether sent: {unknown#email}\n]"
		      "[  Being sent right now, which cannot be stopped: {queued#email}\n]");
}

static void put_result(const struct json *result, struct terminal *term)
{
	const struct json *emails = json_get(result, "emails");

	if (member_int(result, "n_jobs") || member_int(result, "n_dead_letters") ||
	    member_int(result, "n_evaluation_jobs")) {
		terminal_fill(term, result,
			      "*Erased {n_jobs#job}[, {n_rounds#later round}]"
			      "[, {n_evaluation_jobs#evaluation job}]"
			      "[, {n_dead_letters#dead letter}].*\n"
			      "[  Canceled {n_canceled#unfinished job}.\n]"
			      "[  Closed {n_reviews_closed#review}.\n]"
			      "[  Withdrew {n_held_withdrawn#held output}.\n]");
		put_released(result, term);
		terminal_fill(
			term, result,
			"[  Jobs of other people, whose ids are not barred: {n_bystanders}\n]"
			"[  Their ids that a later row writes anew: {n_bystanders_canceled}\n]"
			"[  Dead letters without a data subject, which could be anyone's: "
			"{n_dead_letters_without_subject}\n]");
		terminal_printf(term, "\nCopies remain\n");
		put_list(term, "  in Kafka, until they expire: ", json_get(result, "topics"));
		put_list(term, "  at the providers of: ", json_get(result, "models"));
		if (json_size(emails) > (json_get(emails, "canceled") != nullptr))
			terminal_printf(term,
					"  at the relay and the recipients of any sent email\n");
		terminal_fill(
			term, result,
			"[  in exports and with consumers: {n_released#released output}\n]"
			"  in your input files and database backups, and on disk until VACUUM\n"
			"\nThe source, id, batch, tenant and check names of each job are kept.\n"
			"[The generated id of {n_content_ids#job} was erased too, so such a row "
			"runs again\nif it is submitted again.\n]");
	} else if (!member_int(result, "n_test_copies") && !member_int(result, "n_skipped_rows")) {
		terminal_printf(term, "No stored job or dead letter matches, or it was erased "
				      "before.\n");
	}
	if (json_bool(json_get(result, "covers_kafka")))
		terminal_printf(term, "Workers will drop any job of this person that is still in "
				      "Kafka.\n");
	terminal_fill(term, result,
		      "[Erased {n_skipped_rows#invalid or filtered row}.\n]"
		      "[Erased the address of {n_test_copies#test email}.\n]"
		      "[Not searched: {n_jobs_without_subject#job} without a data subject; see "
		      "--job.\n]"
		      "[*Not published yet: {n_unannounced#withdrawal}.* Run a worker before you "
		      "run a consumer.\n]");
	terminal_fill_each(term, json_get(result, "not_erased"),
			   "*Not erased:* the address remains in {column_name} of {n_rows#row}"
			   "[, such as job {job_no}].\n");
}

static int run(struct context *ctx, const struct arguments *args)
{
	const char *key = command_value(args, "data-subject"), *job = command_value(args, "job");
	const char *timeout = command_value(args, "timeout");
	int64_t number, timeout_s = TIMEOUT_S;

	if (args->n_option - !!timeout - !!command_value(args, "json") != 1)
		context_fail(ctx, EXIT_USAGE, "give one --data-subject KEY or --job NUMBER");
	if (key && !*(key = arena_str(ctx->a, text_trim(str_c(key))).p))
		context_fail(ctx, EXIT_USAGE, "--data-subject: the key is empty");
	if (key && strchr(key, '@') && (strchr(key, '<') || str_starts(str_c(key), "mailto:")))
		context_fail(ctx, EXIT_USAGE,
			     "--data-subject: give only the address, as in ana@example.com");
	if (job && !str_to_int(str_c(job), 0, INT64_MAX, &number))
		context_fail(ctx, EXIT_USAGE,
			     "--job: expected a job's number, not its id; `draftmill show ID` "
			     "gives the number");
	if (timeout && !str_to_int(str_c(timeout), 0, TIMEOUT_S_MAX, &timeout_s))
		context_fail(ctx, EXIT_USAGE, "--timeout: expected 0 to 86400 seconds");

	bool is_in_time;
	const struct json *result = erase(ctx, key, job, timeout_s * 1000, &is_in_time);

	command_print(ctx, args, result, put_result);
	if (json_size(json_get(result, "not_erased")))
		context_fail(
			ctx, EXIT_NO,
			"the address remains in columns that cannot be changed, because hashes "
			"and keys depend on them; `draftmill prune --drop-before` removes a "
			"job's id with its month");
	if (!is_in_time)
		context_fail(ctx, EXIT_TEMPORARY,
			     "the data is erased, but the workers have not published every "
			     "withdrawal; check their logs and the brokers, and "
			     "run this command again");
	return EXIT_DONE;
}

static const struct option options[] = {
	{"data-subject", "KEY", "erase the jobs and dead letters of this person"},
	{"job", "NUMBER", "erase one job or dead letter instead"},
	{"timeout", "SECONDS", "how long to wait for workers (default: 60)"},
	{"json", nullptr, "print the result as JSON"},
	{.name = nullptr},
};

const struct command erase_command = {
	.name = "erase",
	.usage = "[OPTION...] --data-subject KEY | --job NUMBER",
	.summary = "Erase a person's data, and end their open jobs",
	.option = options,
	.run = run,
	.notes = "Erases all revisions, rounds, evaluation jobs and dead letters. Unfinished jobs\n"
		 "and unsent emails are canceled, reviews are closed, and all outputs are\n"
		 "withdrawn. If KEY is an email address, it erases everything that contains it in\n"
		 "any letter case, and reads the whole database to do so. Only the person's own\n"
		 "ids are barred from further jobs. It also erases every dead letter that lacks\n"
		 "the data subject of its profile. It needs the login draftmill_privacy.\n"
		 "\n"
		 "It runs without a worker. Workers drop the person's jobs that are still in\n"
		 "Kafka, and accept those that are sent later. It exits with 0 once the stored\n"
		 "data is gone, also if nothing matches, with 1 if the address remains somewhere,\n"
		 "and with 75 if it timed out. Erasing cannot be undone.",
};
