/*
 * batch/init/init.c - asks about the columns of an export, and writes a starter profile.
 *
 * It asks only what the file cannot answer, and proposes an answer only if a wrong one is harmless
 * or plain to see. Nothing is written before the last answer. ask_all() has the order.
 */
#include "batch/init/init.h"

#include "ask.h"
#include "base/locale/locale.h"
#include "base/text/decode.h"
#include "base/text/text.h"
#include "cells.h"
#include "core/job/email.h"
#include "core/job/recipes.h"
#include "filter.h"
#include "guess.h"
#include "letter.h"
#include "preview.h"
#include "propose.h"
#include "show.h"
#include "summary.h"
#include "survey.h"

#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* ---- the file ---- */

/* Nothing is proposed, because a file is valid in many encodings, and right in only one. */
static void ask_encoding(struct dialogue *d)
{
	const struct question question = {
		"encoding", .text = "The file is not Unicode. What is its encoding "
				    "(input.encoding), such as windows-1252 or CP932?"};

	for (;;) {
		d->table->encoding = ask(d, &question);
		if (!decode_supports(d->table->encoding.p))
			ask_reject(d, &question, "expected a name such as windows-1252 or CP932");
		else if (!survey_columns(d->ctx, d->table))
			ask_reject(d, &question, "the file is not in %s", d->table->encoding.p);
		else
			return;
	}
}

/* Returns whether the sheet can be read without another answer. */
static bool ask_sheet(struct dialogue *d)
{
	struct table *table = d->table;
	struct str names = STR("");

	for (int i = 0; i < table->n_sheets; i++)
		names = arena_printf(d->a, "%s%s\"%s\"", names.p, i ? ", " : "",
				     printable(d->a, table->sheets[i]));
	const struct question question = {
		"sheet",
		.text = arena_printf(d->a, "Which sheet has the rows (input.sheet): %s?", names.p)
				.p};

	for (;;) {
		table->sheet = ask(d, &question);
		for (int i = 0; i < table->n_sheets; i++) /* an answer has no outer spaces */
			if (str_eq(text_trim(table->sheets[i]), table->sheet))
				table->sheet = table->sheets[i];
		const bool is_read = survey_columns(d->ctx, table);

		if (!table->n_sheets)
			return is_read;
		ask_reject(d, &question, "expected one of %s", names.p);
	}
}

/* Nothing is proposed, because people hide rows both to leave them out and to look at others. */
static void ask_about_workbook(struct dialogue *d, bool is_read)
{
	if (d->table->n_sheets)
		is_read = ask_sheet(d);
	if (is_read && !last_option(d, "hidden-rows"))
		return;
	const struct question question = {
		"hidden-rows",
		.text = arena_printf(
				d->a,
				"The sheet has %s. Read or skip hidden rows (input.hidden_rows)?",
				counted(d->a, d->table->n_hidden, "hidden row"))
				.p};

	d->table->hidden_rows =
		ask_either(d, &question, "read", "skip") ? HIDDEN_ROWS_SKIP : HIDDEN_ROWS_READ;
	survey_columns(d->ctx, d->table);
}

static void read_file(struct dialogue *d)
{
	const char *encoding = last_option(d, "encoding");

	d->table->sheet = str_c(last_option(d, "sheet"));
	d->table->encoding = str_c(encoding && decode_supports(encoding) ? encoding : nullptr);
	const bool is_read = survey_columns(d->ctx, d->table);

	if (d->table->is_workbook)
		ask_about_workbook(d, is_read);
	else if (encoding || !is_read)
		ask_encoding(d);
}

static void show_file(const struct dialogue *d)
{
	const char *separators = d->table->delimiter == ';'    ? ", separated by semicolons"
				 : d->table->delimiter == '\t' ? ", separated by tabs"
				 : d->table->delimiter == '|'  ? ", separated by bars"
							       : "";

	printf("Read %s%s.%s\n", counted(d->a, d->table->n_row, "row"), separators,
	       d->table->has_title ? " Skipped the title above the header." : "");
	if (d->table->summary_rows)
		printf("Rows that were skipped as totals or averages: %s.\n",
		       d->table->summary_rows);
	if (!d->is_interactive)
		return;
	putchar('\n');
	show_columns(d->table);
	printf("\nName columns by their numbers, as in 1 2 4-7, or answer none.\n");
}

/* Without a header, the first person would get no email, and their data would name the columns. */
static void ask_header(struct dialogue *d)
{
	for_columns(c, d->table, ANY) {
		if (!column_heading_is_value(d->a, c))
			continue;
		const struct str text = arena_printf(
			d->a,
			"The heading \"%s\" looks like a value. Is its row a header, yes or no?",
			printable(d->a, c->heading));

		if (!ask_either(d, &(struct question){"header", .text = text.p}, "no", "yes"))
			context_fail(d->ctx, EXIT_DATA,
				     "%s: has no header; add a first row that names the columns",
				     d->table->path);
		return;
	}
}

/* ---- the questions ---- */

/* Returns the number of the only column that holds such values, or NULL. */
static const char *only_column(struct dialogue *d, bool (*is_valid)(struct str))
{
	return find_candidates(d->table, is_valid) == 1 ? columns_numbered(d->table, CANDIDATE)
							: nullptr;
}

static void ask_task(struct dialogue *d)
{
	const struct question kind = {"kind", "Emails or documents?", "emails", .is_assumed = true};

	d->plan->is_email = ask_either(d, &kind, "emails", "documents") == 0;
	const struct str text = arena_printf(d->a, "What should each %s say?", kind_of(d->plan));

	d->plan->task = ask(d, &(struct question){"task", .text = text.p});
}

/* Nothing is proposed, not even a column of unique addresses. As the id, an address would keep a
 * customer from getting a second invoice, and `erase` could not remove it. */
static void ask_id(struct dialogue *d)
{
	struct question question = {
		"id",
		.text = "An id tells a changed row from a new one, so that nobody gets an email "
			"twice. Which column has one, such as an invoice number?"};

	if (!d->plan->is_email)
		question.text = "Which column identifies a document, so that it is written once?";
	while (ask_columns(d, &question, ID, ANY)) {
		if (survey_list_of_id(d->ctx, d->table))
			show_file(d);
		const struct column *id = column_with(d->table, ID);

		if (!id->n_value)
			ask_reject(d, &question, "%s is empty", id->label);
		else if (id->list && id->path.n && id->list->n_item > d->table->n_row)
			ask_reject(d, &question,
				   "%s is in a list; if that has the rows, "
				   "extract them with jq; " SEE_OTHER_JSON,
				   id->label);
		else
			return;
	}
}

/* For emails, the default is the answer that cannot write to anyone twice. */
static void ask_once_per(struct dialogue *d)
{
	const struct question of_emails = {
		"once-per", "Does an id get one email ever, or one in each batch, such as monthly?",
		"ever", .is_assumed = true};
	const struct question of_documents = {
		"once-per",
		"Does an id get a new document after each change, one in each batch, or one ever?",
		"change", .is_assumed = true};
	const struct question *question = d->plan->is_email ? &of_emails : &of_documents;

	for (;;) {
		const struct str answer = ask(d, question);

		if (answer_is(answer, "batch") || answer_is(answer, "monthly") ||
		    (answer.n > 1 && answer_is(answer, "each batch"))) {
			d->plan->once_per = ONCE_PER_BATCH;
			return;
		}
		if (!d->plan->is_email && answer_is(answer, "change")) {
			d->plan->once_per = ONCE_PER_CHANGE;
			return;
		}
		if (answer_is(answer, "ever") || answer_is(answer, "campaign"))
			return;
		ask_reject(d, question, "expected %sever or batch",
			   d->plan->is_email ? "" : "change, ");
	}
}

static void ask_recipient(struct dialogue *d)
{
	const struct question question = {
		"to",
		.text = "Which column has the recipient's address? It is never sent to a model.",
		only_column(d, holds_addresses)};
	int n;

	while ((n = ask_columns(d, &question, RECIPIENT, ANY)) > 1 ||
	       (n && !column_has_any(column_with(d->table, RECIPIENT), holds_addresses)))
		ask_reject(d, &question, "expected one column with email addresses, or none");
}

static void ask_sender(struct dialogue *d)
{
	const struct question question = {
		"send-from", "Should draftmill send the emails? If so, from which address?", "no",
		.is_assumed = true};

	if (!column_with(d->table, RECIPIENT)) {
		if (last_option(d, question.option))
			ask_reject(d, &question, "needs emails with a recipient; see --to");
		return;
	}
	for (struct str answer; !answer_is(answer = ask(d, &question), "none");) {
		if (email_read_from(d->a, answer, &(struct email){0})) {
			d->plan->send_from = answer;
			return;
		}
		ask_reject(d, &question,
			   "expected an address such as Acme <billing@example.com>, or no");
	}
}

/* Returns the absent string if a template could not print @text as it is. */
static struct str signature_of(struct arena *a, struct str text)
{
	struct buf out = BUF(text.n + 1);
	int32_t c;

	if (!text_is_utf8(text) || str_has(text, "{{"))
		return str_c(nullptr);
	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (c != '\n' && (text_is_control(c) || text_is_among(c, "\u2028\u2029\uFEFF")))
			return str_c(nullptr);
	for (struct str line; str_part(&text, "\\n", &line);)
		buf_printf(&out, "%s%.*s", out.n ? "\n" : "", STR_ARG(line));
	return arena_take(a, &out);
}

static void ask_signature(struct dialogue *d)
{
	const struct question question = {
		"signature",
		column_with(d->table, LANGUAGE)
			? "Who signs the emails? Leave out closing words, because languages differ."
			: "How is each email signed? Type the first line, as in \"Kind regards,\".",
		"none", .is_assumed = true};

	if (!d->plan->is_email) {
		if (last_option(d, question.option))
			ask_reject(d, &question, "only emails are signed");
		return;
	}
	for (struct str answer; !means_none(answer = ask_lines(d, &question));) {
		if ((d->plan->signature = signature_of(d->a, answer)).p)
			return;
		ask_reject(d, &question, "expected text without {{ or control characters");
	}
}

static void ask_sources(struct dialogue *d)
{
	const struct question question = {
		"sources", .text = "Which columns are source texts that it may cite?"};

	columns_clear(d->table, CANDIDATE);
	for_columns(c, d->table, ANY)
		if (!(c->traits & RECIPIENT) && (!c->list || !c->path.n || str_is(c->path, "text")))
			c->traits |= CANDIDATE;
	ask_columns(d, &question, SOURCE, CANDIDATE);
}

static void ask_visible(struct dialogue *d)
{
	const struct question question = {
		"columns", .text = d->plan->is_email ? "Which columns may the model see?"
						     : "Which other columns may the model see?"};

	for (;;) {
		ask_columns(d, &question, VISIBLE, ANY);
		for_columns(c, d->table, RECIPIENT | SOURCE)
			c->traits &= ~VISIBLE; /* a range may include them */
		if (column_with(d->table, VISIBLE | RECIPIENT | SOURCE))
			return;
		ask_reject(d, &question, "expected at least one column");
	}
}

/* A quantity belongs to its line item even if it is 1 in every row. */
static void propose_listed(struct dialogue *d)
{
	columns_clear(d->table, LISTED | CANDIDATE);
	for_columns(c, d->table, VISIBLE)
		if (!c->list && !(c->traits & ID))
			c->traits |= CANDIDATE | (c->traits & VARIES ? LISTED : 0);
	for_columns(c, d->table, CANDIDATE)
		if (column_with(d->table, LISTED) && column_is_called(c, "quantity qty"))
			c->traits |= LISTED;
}

/* Without a list, rows that differ would be rejected, in this file or in a later one. */
static bool is_list_complete(struct dialogue *d, const struct question *question)
{
	if (column_with(d->table, LISTED))
		return true;
	if (d->table->n_id == d->table->n_job_row) {
		ask_reject(d, question, "no id repeats in this file, so name the columns to list");
		return false;
	}
	for_columns(c, d->table, VARIES)
		if (c->traits & CANDIDATE) {
			ask_reject(d, question, "rows with the same id differ in %s; list it",
				   c->label);
			return false;
		}
	return true;
}

/* Nothing is proposed, because a wrong yes would add a footer to someone's items. */
static void ask_continuation(struct dialogue *d)
{
	struct question question = {.option = "continuation"};

	d->table->has_continuation_rows = true;
	survey_jobs(d->ctx, d->table);
	if (!d->table->n_continuation_row && !last_option(d, question.option)) {
		d->table->has_continuation_rows = false;
		return;
	}
	question.text = arena_printf(d->a,
				     "The file has %s without an id. Is such a row "
				     "another item of the row above, yes or no?",
				     counted(d->a, d->table->n_continuation_row, "row"))
				.p;
	d->table->has_continuation_rows = ask_either(d, &question, "no", "yes");
	if (!d->table->has_continuation_rows)
		survey_jobs(d->ctx, d->table);
}

/* Returns false if the user wants another id. */
static bool ask_grouping(struct dialogue *d)
{
	struct question question = {"group", .proposal = "yes"};

	ask_continuation(d);
	if (d->table->n_id == d->table->n_job_row && !last_option(d, question.option))
		return true;
	const char *example =
		d->table->repeated_id
			? arena_printf(d->a, " (\"%s\" repeats)", d->table->repeated_id).p
			: "";

	for (;;) {
		propose_listed(d);
		question.text =
			arena_printf(d->a, "%s share %s%s. Write one %s per id%s%s?%s",
				     counted(d->a, d->table->n_job_row, "row"),
				     counted(d->a, d->table->n_id, "id"), example, kind_of(d->plan),
				     column_with(d->table, LISTED) ? ", and list " : "",
				     columns_named(d->table, LISTED),
				     column_with(d->table, LISTED) ? " Or name the columns to list."
								   : "")
				.p;
		const struct str answer = ask(d, &question);

		d->plan->groups_rows = !answer_is(answer, "no");
		if (d->plan->groups_rows) {
			if ((answer_is(answer, "yes") ||
			     columns_accept(d, &question, answer, LISTED, CANDIDATE) >= 0) &&
			    is_list_complete(d, &question))
				return true;
			continue;
		}
		columns_clear(d->table, LISTED);
		if (!d->table->repeated_id)
			return true;
		if (!last_option(d, "id") && !last_option(d, "group"))
			return false;
		ask_reject(d, &question,
			   "the id \"%s\" repeats; answer yes, remove the duplicate, "
			   "or give another --id",
			   d->table->repeated_id);
	}
}

/* Equal items are two cups on one invoice, or two lines of one invoice in a list of invoices. */
static void ask_repeats(struct dialogue *d)
{
	if (!column_with(d->table, LISTED))
		return;
	for_columns(c, d->table, LISTED)
		c->traits |= ID;
	survey_jobs(d->ctx, d->table);
	const bool has_repeats = d->table->repeated_id != nullptr;

	for_columns(c, d->table, LISTED)
		c->traits &= ~ID;
	survey_jobs(d->ctx, d->table);
	if (!has_repeats && !last_option(d, "repeats"))
		return;
	const struct str text = arena_printf(
		d->a, "Some rows of one id have the same %s. List them once, or each time?",
		columns_named(d->table, LISTED));

	d->plan->has_unique_items = ask_either(d, &(struct question){"repeats", .text = text.p},
					       "once", "each time") == 0;
}

static void ask_required(struct dialogue *d)
{
	const char *given = last_option(d, "require");

	letter_find_name(d->plan);
	const struct str text =
		arena_printf(d->a, "Which of them must appear in every %s%s?", kind_of(d->plan),
			     column_with(d->table, ADDRESSEE) ? ", besides the name" : "");
	const struct question question = {"require", text.p, "none", .is_assumed = true};

	d->plan->requires_name = !given || strcmp(given, "none") != 0;
	if (column_with(d->table, VISIBLE))
		ask_columns(d, &question, REQUIRED, VISIBLE);
}

static bool is_language(struct str text)
{
	struct arena *scratch = arena_new();
	const bool result =
		locale_read(scratch, text, &(struct locale){0}) && locale_is_whole(text);

	arena_free(scratch);
	return result;
}

/* "DE" and "CA" are more likely countries, "Ms" and "Dan" people, and "no" an answer. */
static bool is_surely_language(struct str text)
{
	static const char *const words[] = {"no", "mr", "ms", nullptr};

	return is_language(text) && !str_only(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") &&
	       (text.n > strlen("Dan") || !text_is_upper(text.p[0])) && str_among(text, words) < 0;
}

/* There is no default, because the task may be in any language, or ask for one. */
static void ask_language(struct dialogue *d)
{
	const struct question question = {
		"language", .text = "In which language? Name one, such as en-US, or a column.",
		last_option(d, "language") ? nullptr : only_column(d, is_surely_language)};
	const struct question fallback = {"default-language",
					  .text = "And in rows that have no language?"};

	d->plan->language = ask_value_or_column(d, &question, LANGUAGE, is_language,
						"a language such as en-US");
	const struct column *c = column_with(d->table, LANGUAGE);

	if (!d->plan->language.p &&
	    (c->n_job_gap || c->traits & HAS_NA_CODE || is_answered(d, &fallback)))
		while (!is_language(d->plan->language = ask(d, &fallback)))
			ask_reject(d, &fallback, "expected a language such as en-US");
}

static void show_job(const struct dialogue *d, struct project *project)
{
	preview_job(project);
	if (d->is_interactive)
		putchar('\n');
}

static void confirm_types(struct dialogue *d, struct project *project)
{
	const struct question question = {
		"type", "Are the types right? If not, correct one, as in \"2 name\".",
		.proposal = "yes"};

	show_job(d, project);
	if (!d->is_interactive || last_option(d, question.option) ||
	    !column_with(d->table, VISIBLE))
		return;
	for (struct str answer; !answer_is(answer = ask(d, &question), "yes");)
		if (correct_type(d, &question, answer))
			show_job(d, project);
}

/* ---- the order of the questions ---- */

static void check_options(struct context *ctx, const struct init_options *options)
{
	const char *from = options->path;
	const struct str name = str_c(options->name);
	struct stat file;

	if (!from)
		context_fail(ctx, EXIT_USAGE, "--from: missing; name an .xlsx, CSV or JSON file");
	if (strcmp(from, "-") == 0 || (stat(from, &file) == 0 && !S_ISREG(file.st_mode)))
		context_fail(ctx, EXIT_USAGE, "--from: expected a file, because it is read twice");
	if (stat(from, &file) == 0 && file.st_size == 0)
		context_fail(ctx, EXIT_DATA, "%s: the file is empty", from);
	if (!name.n || name.n > PROFILE_NAME_BYTES_MAX || name.p[0] == '-' ||
	    !str_only(name, "abcdefghijklmnopqrstuvwxyz0123456789_-"))
		context_fail(ctx, EXIT_USAGE,
			     "NAME: expected at most %d lowercase letters, digits, hyphens and "
			     "underscores, such as spring-2027",
			     PROFILE_NAME_BYTES_MAX);
}

static void ask_all(struct dialogue *d, struct project *project)
{
	read_file(d);
	show_file(d);
	ask_header(d);

	ask_task(d);
	ask_id(d);
	ask_once_per(d);
	if (d->plan->is_email)
		ask_recipient(d);
	if (!d->plan->is_email || last_option(d, "sources")) /* few emails have any */
		ask_sources(d);
	ask_visible(d);
	while (!ask_grouping(d))
		ask_id(d);
	ask_repeats(d);
	ask_required(d);
	ask_language(d);
	ask_types(d);
	ask_filter(d, project);
	confirm_types(d, project);
	ask_signature(d);
	ask_sender(d);
}

void init_profile(struct context *ctx, const struct init_options *options)
{
	struct table table = {.a = ctx->a, .path = options->path};
	struct plan plan = {.ctx = ctx, .a = ctx->a, .table = &table, .name = options->name};
	struct project project = {ctx, &plan, .flag = options->flag, .n_flag = options->n_flag};
	struct dialogue dialogue = {
		.ctx = ctx,
		.a = ctx->a,
		.table = &table,
		.plan = &plan,
		.is_interactive = isatty(STDIN_FILENO),
		.option = options->answer,
		.n_option = options->n_answer,
	};

	check_options(ctx, options);
	project_open(&project);
	ask_all(&dialogue, &project);
	const struct census census = preview_count(&project);
	const char *note = project_write(&project);

	summary_print(&project, &census, note);
	first_pass_release(&table.first_pass);
}
