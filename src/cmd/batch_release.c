/*
 * cmd/batch_release.c - `draftmill batch release` ends the hold of a batch.
 */
#include "cmd/command.h"

#include "batch/control/addresses.h"
#include "batch/control/release.h"

#include <stdio.h>
#include <unistd.h>

static void put_emails(const struct json *emails, struct terminal *term)
{
	const struct json *senders = json_get(emails, "senders"),
			  *addresses = json_get(emails, "addresses");

	if (member_int(addresses, "n_emails")) {
		terminal_fill(term, addresses, ADDRESSES_COUNTS);
		terminal_fill(term, emails, "[ will be sent from {sole_sender}].\n");
	}
	if (!json_size(senders) && !member_int(emails, "n_later")) {
		if (member_int(addresses, "n_emails"))
			terminal_printf(term, "draftmill will send no emails for it.\n");
		return;
	}
	if (!member_str(emails, "sole_sender").p)
		terminal_fill_each(term, senders, "{n,#email} will be sent from {from}.\n");
	terminal_fill(term, emails,
		      "[{n_later,#pending job} will be emailed on approval or passing.\n]"
		      "[{n_unsent,#output} will not be emailed, because of a profile version "
		      "without `send`.\n]");
	if (member_bool(emails, "is_paused"))
		terminal_printf(term, "The emails wait until the batch is resumed.\n");
}

static void put_ages(const struct json *ages, struct terminal *term)
{
	const int64_t oldest = member_int(ages, "oldest_days"),
		      newest = member_int(ages, "newest_days");

	if (json_kind(ages) != JSON_OBJECT)
		return;
	terminal_printf(term, "The outputs were written ");
	terminal_fill(term, ages,
		      !oldest ? "today.\n"
		      : oldest == newest
			      ? "as of {first_day}, {oldest_days#day} ago.\n"
			      : "as of different days, from {first_day} to {last_day}.\n");
}

/* Prints the warnings, if any, and lets a person at a terminal decline. */
static bool warn(struct context *ctx, const char *batch, const struct release_result *result)
{
	const struct json *emails = result->outlook;
	const bool sends = member_bool(emails, "will_send");
	struct terminal term = TERMINAL(false);

	if (isatty(STDIN_FILENO))
		put_emails(emails, &term);
	const size_t n_before = term.text.n;

	/* Yesterday's texts are the usual case. */
	if (isatty(STDIN_FILENO) && member_int(result->ages, "oldest_days") > 1)
		put_ages(result->ages, &term);
	terminal_fill(&term, result->past_dates,
		      "[warning: a date that has passed ({variables}) is printed in "
		      "{n_outputs,#output}\n]");
	if (sends)
		terminal_fill(&term, emails,
			      "[warning: the emails will wait, because {sender_problem}\n]");
	addresses_put_several(json_get(emails, "addresses"), "not ready yet", &term);
	terminal_fill(&term, emails,
		      sends ? "[warning: {n_since_check,#email} changed since the spot check\n]"
			    : "[warning: {n_since_check,#output} changed since the spot check\n]");
	if (member_int(emails, "n_changed")) {
		terminal_fill(&term, emails,
			      "warning: the profile has changed, and the change does not apply to "
			      "{n_changed,#job}\n"
			      "To apply the current profile, run this before the release: "
			      "draftmill rerun --batch");
		terminal_shell_word(&term, batch);
		terminal_printf(&term, "\n");
	}
	const bool has_warning = term.text.n > n_before;

	if (has_warning)
		fputs(buf_view(&term.text).p, stderr);
	buf_release(&term.text);
	return has_warning && context_confirm(ctx, "nothing was released");
}

static void put_text(const struct json *result, struct terminal *term)
{
	terminal_fill(term, result,
		      member_int(result, "released") || !member_int(result, "queued")
			      ? "*{batch}:* released {released#output}.\n"
			      : "*{batch}* is no longer on hold.\n");
	put_ages(json_get(result, "ages"), term);
	if (member_bool(result, "lost_commits"))
		terminal_fill(term, result,
			      "[{queued#output} will be released when the batch is resumed. "
			      "`draftmill batch` shows why it is paused.\n]");
	else if (member_bool(result, "has_worker"))
		terminal_fill(term, result, "[Workers are releasing {queued} more.\n]");
	else
		terminal_fill(term, result,
			      "[No worker is running. {queued#output} will be released when one "
			      "starts.\n]");
	terminal_fill_each(term, json_get(result, "never"),
			   "{n#output} will never be released: {detail}.\n");
	terminal_fill(
		term, result,
		"[{needs_review#job} in review will be released on approval.\n]"
		"[{running#unfinished job} will be released on passing.\n]"
		"[It no longer waits for {abandoned#submitted job}. Any that arrive later are "
		"released on passing.\n]");
	put_emails(json_get(result, "emails"), term);
}

#define NOT_RELEASED "nothing was released: "
#define WITHOUT_EVENTS ". To release the batch without the unread events, add --as-is"

/* The words around the error with each code. */
static const struct remedy {
	const char *code, *before, *after;
} remedies[] = {
	{"no_worker", NOT_RELEASED, WITHOUT_EVENTS},
	{"topic_unread", NOT_RELEASED, WITHOUT_EVENTS},
	{"topic_unreachable", NOT_RELEASED, WITHOUT_EVENTS},
	{"rerun_unfinished", NOT_RELEASED, ""},
	{"batch_changed", NOT_RELEASED, "; run this command again"},
	{"past_dates", NOT_RELEASED,
	 ". For new dates, cancel the batch and submit its rows under another name. To release it "
	 "anyway, add --past-dates"},
	{"needs_override", "", "; see `draftmill batch spot-check`, or add --override"},
	{.code = nullptr},
};

static int run(struct context *ctx, const struct arguments *args)
{
	const struct release_options release = {
		.batch = command_batch(ctx, args->operand[0]),
		.mode = RELEASE_AND_WAIT,
		.overrides = command_value(args, "override"),
		.is_as_is = command_value(args, "as-is"),
		.past_dates_until = command_value(args, "past-dates") ? "infinity" : nullptr,
		.confirm = warn,
		.is_attended = isatty(STDIN_FILENO)};
	struct release_result result;

	context_refuse_evaluation(ctx, release.batch);
	const int status = release_run(ctx, &release, &result);

	for (const struct remedy *r = remedies; r->code; r++)
		if (str_is(str_c(ctx->failure.code), r->code))
			context_fail(ctx, status, "%s%s%s", r->before, ctx->failure.message,
				     r->after);
	command_conclude(ctx, args, result.done, put_text);
	return status;
}

static const struct option options[] = {
	{"override", nullptr, "release although a spot check has not met its target"},
	{"as-is", nullptr, "release although jobs or events have not arrived"},
	{"past-dates", nullptr, "release although computed dates have passed"},
	{"json", nullptr, "print the counts as JSON"},
	{.name = nullptr},
};

const struct command batch_release_command = {
	.name = "batch release",
	.usage = "[--override] [--as-is] [--past-dates] [--json] NAME",
	.summary = "Release the outputs of a batch that is on hold",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected the name of one batch",
	.run = run,
	.notes = "Releasing cannot be undone. It first waits until workers have stored all jobs\n"
		 "that were submitted, and have read the topic that the batch follows, if any.\n"
		 "Workers then publish a `released` event for each output, and continue if this\n"
		 "command is interrupted. Outputs that have expired, or were corrected, replaced\n"
		 "or withdrawn, are never released. Those of a profile with `send` are emailed.\n"
		 "At a terminal, it asks first if no sender is running, an address gets several\n"
		 "emails, a computed date has passed, the profile has changed, or outputs have\n"
		 "changed since the spot check.",
};
