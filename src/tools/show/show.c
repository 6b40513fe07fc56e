/*
 * tools/show/show.c - prints what a name has matched, and a job's record part by part.
 */
#include "tools/show/show.h"

#include "page.h"
#include "tools/verify/verify.h"

void show_warning(const struct job_history *history, struct terminal *term)
{
	if (member_int(history->verification, "n_errors") <= 0)
		return;
	terminal_style(term, TERMINAL_RED);
	terminal_printf(term, "THIS JOB FAILS VERIFICATION. Do not trust what follows.\n");
	terminal_style(term, TERMINAL_PLAIN);
	verify_put_errors(history->verification, term);
	terminal_printf(term, "\n");
}

static void put_dead_letter(const struct page *p, const struct json *dead_letter)
{
	terminal_fill(p->term, dead_letter,
		      "*Dead letter {dead_letter_no}: {reason}*\n"
		      "[{detail}\n]"
		      "The message was rejected at {at@}, so there is no output.\n" ERASURE
		      "[  ID            {id}\n]"
		      "[  Source        {source}\n]"
		      "[  Existing job  {first_job_no}\n]");
	if (p->is_full)
		terminal_fill(p->term, dead_letter,
			      "  Message       " KAFKA_POSITION "[, {n_bytes#byte}]\n"
			      "[  SHA-256       {value_sha}\n]"
			      "[  Job's SHA-256 {first_sha}\n]"
			      "[  Event         {event_id}\n]"
			      "[  Published     {sent_at@}\n]");
}

static void put_job(const struct page *p)
{
	show_status(p);
	show_output(p);
	show_open_issues(p);
	show_figures(p);
	show_history(p);
	show_job(p);
	if (p->is_full)
		show_details(p);
}

const char *show_print(const struct job_history *history, enum show_format format,
		       struct terminal *term)
{
	const struct json *skipped_rows = json_get(history->skipped, "skipped_rows");
	const struct json *letters = json_get(history->matches, "dead_letters");
	const size_t n_match = history->record ? 1
					       : json_size(json_get(history->matches, "jobs")) +
							 json_size(letters);

	if (!n_match && !json_size(skipped_rows))
		return "no job or dead letter has this id or number";

	const struct page page = {term, history, history->record, format == SHOW_FULL, arena_new()};

	if (format == SHOW_JSON) {
		if (history->record)
			show_json(&page);
		else
			json_print(n_match ? history->matches : history->skipped, &term->text);
		buf_putc(&term->text, '\n');
	} else {
		terminal_fill_each(term, skipped_rows,
				   "*No job[ for {id}] in batch {batch}:* {detail}\n");
		if (history->record)
			put_job(&page);
		else if (n_match == 1 && json_size(letters))
			put_dead_letter(&page, json_item(letters, 0));
		else if (n_match)
			show_matches(&page);
	}
	arena_free(page.a);
	return n_match > 1 ? "there are several matches; to see one, run the command in its row"
			   : nullptr;
}
