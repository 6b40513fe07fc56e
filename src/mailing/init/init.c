/*
 * cmd/init.c - `draftmill init` asks about the columns of an export, and writes a starter profile.
 *
 * It asks only what the file cannot answer, and proposes an answer only if a wrong one is harmless
 * or plain to see. Nothing is written before the last answer. run() has the order of the questions.
 */
#include "mailing/init/init.h"

#include "base/locale/locale.h"
#include "base/os/file.h"
#include "base/text/decode.h"
#include "base/text/text.h"
#include "core/job/email.h"
#include "core/job/recipes.h"

#include <errno.h>
#include <strings.h>
#include <sys/stat.h>
#include <unistd.h>

enum { SAMPLE_BYTES_MAX = 40 };

/* ---- the file ---- */

/* Nothing is proposed, because a file is valid in many encodings, and right in only one. */
static void ask_encoding(struct init *init)
{
	const struct question question = {
		"encoding", .text = "The file is not Unicode. What is its encoding "
				    "(input.encoding), such as windows-1252 or CP932?"};

	for (;;) {
		init->encoding = ask(init, &question);
		if (!decode_supports(init->encoding.p))
			ask_reject(init, &question,
				   "expected a name such as windows-1252 or CP932");
		else if (!survey_columns(init))
			ask_reject(init, &question, "the file is not in %s", init->encoding.p);
		else
			return;
	}
}

static void show_file(const struct init *init)
{
	const char *separators = init->delimiter == ';'	   ? ", separated by semicolons"
				 : init->delimiter == '\t' ? ", separated by tabs"
				 : init->delimiter == '|'  ? ", separated by bars"
							   : "";

	printf("Read %s%s.%s\n", counted(init->a, init->n_row, "row"), separators,
	       init->has_title ? " Skipped the title above the header." : "");
	if (!init->is_interactive)
		return;
	putchar('\n');
	show_columns(init);
	printf("\nName columns by their numbers, as in 1 2 4-7, or answer none.\n");
}

/* Without a header, the first person would get no email, and their data would name the columns. */
static void ask_header(struct init *init)
{
	for_columns(c, init, ANY) {
		if (!column_heading_is_value(init->a, c))
			continue;
		const struct str text = arena_printf(
			init->a,
			"The heading \"%s\" looks like a value. Is its row a header, yes or no?",
			printable(init->a, c->heading));

		if (!ask_either(init, &(struct question){"header", .text = text.p}, "no", "yes"))
			context_fail(init->ctx, EXIT_DATA,
				     "%s: has no header; add a first row that names the columns",
				     init->path);
		return;
	}
}

/* ---- the questions ---- */

/* Returns the number of the only column that holds such values, or NULL. */
static const char *only_column(struct init *init, bool (*is_valid)(struct str))
{
	return find_candidates(init, is_valid) == 1 ? columns_numbered(init, CANDIDATE) : NULL;
}

static void ask_task(struct init *init)
{
	const struct question kind = {"kind", "Emails or documents?", "emails", .is_assumed = true};

	init->is_email = ask_either(init, &kind, "emails", "documents") == 0;
	const struct str text = arena_printf(init->a, "What should each %s say?", kind_of(init));

	init->task = ask(init, &(struct question){"task", .text = text.p});
}

static void ask_id(struct init *init)
{
	struct question question = {"id", .text = "Which column identifies an email, so that "
						  "nobody gets it twice?"};

	if (!init->is_email)
		question.text = "Which column identifies a document, so that it is written once?";
	while (ask_columns(init, &question, ID, ANY)) {
		if (survey_list_of_id(init))
			show_file(init);
		const struct column *id = column_with(init, ID);

		if (!id->n_value)
			ask_reject(init, &question, "%s is empty", id->label);
		else if (id->list && id->path.n && id->list->n_item > init->n_row)
			ask_reject(init, &question,
				   "%s is in a list; if that has the rows, "
				   "extract them with jq; " SEE_OTHER_JSON,
				   id->label);
		else
			return;
	}
}

/* For emails, the default is the answer that cannot write to anyone twice. */
static void ask_once_per(struct init *init)
{
	const struct question of_emails = {
		"once-per", "Does an id get one email ever, or one in each batch, such as monthly?",
		"ever", .is_assumed = true};
	const struct question of_documents = {
		"once-per",
		"Does an id get a new document after each change, one in each batch, or one ever?",
		"change", .is_assumed = true};
	const struct question *question = init->is_email ? &of_emails : &of_documents;

	for (;;) {
		const struct str answer = ask(init, question);

		if (answer_is(answer, "batch") || answer_is(answer, "monthly") ||
		    (answer.n > 1 && answer_is(answer, "each batch"))) {
			init->once_per = ONCE_PER_BATCH;
			return;
		}
		if (!init->is_email && answer_is(answer, "change")) {
			init->once_per = ONCE_PER_CHANGE;
			return;
		}
		if (answer_is(answer, "ever") || answer_is(answer, "campaign"))
			return;
		ask_reject(init, question, "expected %sever or batch",
			   init->is_email ? "" : "change, ");
	}
}

static void ask_recipient(struct init *init)
{
	const struct question question = {
		"to",
		.text = "Which column has the recipient's address? It is never sent to a model.",
		only_column(init, holds_addresses)};
	int n;

	while ((n = ask_columns(init, &question, RECIPIENT, ANY)) > 1 ||
	       (n && !column_has_any(column_with(init, RECIPIENT), holds_addresses)))
		ask_reject(init, &question, "expected one column with email addresses, or none");
}

static void ask_sender(struct init *init)
{
	const struct question question = {
		"send-from", "Should draftmill send the emails? If so, from which address?", "no",
		.is_assumed = true};

	if (!column_with(init, RECIPIENT)) {
		if (command_value(init->ctx->args, question.option))
			ask_reject(init, &question, "needs emails with a recipient; see --to");
		return;
	}
	for (struct str answer; !answer_is(answer = ask(init, &question), "none");) {
		if (email_read_from(init->a, answer, &(struct email){0})) {
			init->send_from = answer;
			return;
		}
		ask_reject(init, &question,
			   "expected an address such as Acme <billing@example.com>, or no");
	}
}

/* Returns the absent string if a template could not print @text as it is. */
static struct str signature_of(struct arena *a, struct str text)
{
	struct buf out = BUF(text.n + 1);
	int32_t c;

	if (!text_is_utf8(text) || str_has(text, "{{"))
		return str_c(NULL);
	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (c != '\n' && (text_is_control(c) || text_is_among(c, "\u2028\u2029\uFEFF")))
			return str_c(NULL);
	for (struct str line; str_part(&text, "\\n", &line);)
		buf_printf(&out, "%s%.*s", out.n ? "\n" : "", STR_ARG(line));
	return arena_take(a, &out);
}

static void ask_signature(struct init *init)
{
	const struct question question = {
		"signature",
		column_with(init, LANGUAGE)
			? "Who signs the emails? Leave out closing words, because languages differ."
			: "How is each email signed? Type the first line, as in \"Kind regards,\".",
		"none", .is_assumed = true};

	if (!init->is_email) {
		if (command_value(init->ctx->args, question.option))
			ask_reject(init, &question, "only emails are signed");
		return;
	}
	for (struct str answer; !means_none(answer = ask_lines(init, &question));) {
		if ((init->signature = signature_of(init->a, answer)).p)
			return;
		ask_reject(init, &question, "expected text without {{ or control characters");
	}
}

static void ask_sources(struct init *init)
{
	const struct question question = {
		"sources", .text = "Which columns are source texts that it may cite?"};

	columns_clear(init, CANDIDATE);
	for_columns(c, init, ANY)
		if (!(c->traits & RECIPIENT) && (!c->list || !c->path.n || str_is(c->path, "text")))
			c->traits |= CANDIDATE;
	ask_columns(init, &question, SOURCE, CANDIDATE);
}

static void ask_visible(struct init *init)
{
	const struct question question = {
		"columns", .text = init->is_email ? "Which columns may the model see?"
						  : "Which other columns may the model see?"};

	for (;;) {
		ask_columns(init, &question, VISIBLE, ANY);
		for_columns(c, init, RECIPIENT | SOURCE)
			c->traits &= ~VISIBLE; /* a range may include them */
		if (column_with(init, VISIBLE | RECIPIENT | SOURCE))
			return;
		ask_reject(init, &question, "expected at least one column");
	}
}

/* A quantity belongs to its line item even if it is 1 in every row. */
static void propose_listed(struct init *init)
{
	columns_clear(init, LISTED | CANDIDATE);
	for_columns(c, init, VISIBLE)
		if (!c->list && !(c->traits & ID))
			c->traits |= CANDIDATE | (c->traits & VARIES ? LISTED : 0);
	for_columns(c, init, CANDIDATE)
		if (column_with(init, LISTED) && column_is_called(c, "quantity qty"))
			c->traits |= LISTED;
}

/* Without a list, rows that differ would be rejected, in this file or in a later one. */
static bool is_list_complete(struct init *init, const struct question *question)
{
	if (column_with(init, LISTED))
		return true;
	if (init->n_id == init->n_job_row) {
		ask_reject(init, question,
			   "no id repeats in this file, so name the columns to list");
		return false;
	}
	for_columns(c, init, VARIES)
		if (c->traits & CANDIDATE) {
			ask_reject(init, question, "rows with the same id differ in %s; list it",
				   c->label);
			return false;
		}
	return true;
}

/* Nothing is proposed, because a wrong yes would add a footer to someone's items. */
static void ask_continuation(struct init *init)
{
	struct question question = {.option = "continuation"};

	init->has_continuation_rows = true;
	survey_jobs(init);
	if (!init->n_continuation_row && !command_value(init->ctx->args, question.option)) {
		init->has_continuation_rows = false;
		return;
	}
	question.text = arena_printf(init->a,
				     "The file has %s without an id. Is such a row "
				     "another item of the row above, yes or no?",
				     counted(init->a, init->n_continuation_row, "row"))
				.p;
	init->has_continuation_rows = ask_either(init, &question, "no", "yes");
	if (!init->has_continuation_rows)
		survey_jobs(init);
}

/* Returns false if the user wants another id. */
static bool ask_grouping(struct init *init)
{
	struct question question = {"group", .proposal = "yes"};

	ask_continuation(init);
	if (init->n_id == init->n_job_row && !command_value(init->ctx->args, question.option))
		return true;
	const char *example =
		init->repeated_id ? arena_printf(init->a, " (\"%s\" repeats)", init->repeated_id).p
				  : "";

	for (;;) {
		propose_listed(init);
		question.text =
			arena_printf(init->a, "%s share %s%s. Write one %s per id%s%s?%s",
				     counted(init->a, init->n_job_row, "row"),
				     counted(init->a, init->n_id, "id"), example, kind_of(init),
				     column_with(init, LISTED) ? ", and list " : "",
				     columns_named(init, LISTED),
				     column_with(init, LISTED) ? " Or name the columns to list."
							       : "")
				.p;
		const struct str answer = ask(init, &question);

		init->groups_rows = !answer_is(answer, "no");
		if (init->groups_rows) {
			if ((answer_is(answer, "yes") ||
			     columns_accept(init, &question, answer, LISTED, CANDIDATE) >= 0) &&
			    is_list_complete(init, &question))
				return true;
			continue;
		}
		columns_clear(init, LISTED);
		if (!init->repeated_id)
			return true;
		if (!command_value(init->ctx->args, "id") &&
		    !command_value(init->ctx->args, "group"))
			return false;
		ask_reject(init, &question,
			   "the id \"%s\" repeats; answer yes, remove the duplicate, "
			   "or give another --id",
			   init->repeated_id);
	}
}

/* Equal items are two cups on one invoice, or two lines of one invoice in a list of invoices. */
static void ask_repeats(struct init *init)
{
	if (!column_with(init, LISTED))
		return;
	for_columns(c, init, LISTED)
		c->traits |= ID;
	survey_jobs(init);
	const bool has_repeats = init->repeated_id != NULL;

	for_columns(c, init, LISTED)
		c->traits &= ~ID;
	survey_jobs(init);
	if (!has_repeats && !command_value(init->ctx->args, "repeats"))
		return;
	const struct str text = arena_printf(
		init->a, "Some rows of one id have the same %s. List them once, or each time?",
		columns_named(init, LISTED));

	init->has_unique_items = ask_either(init, &(struct question){"repeats", .text = text.p},
					    "once", "each time") == 0;
}

static void ask_required(struct init *init)
{
	const char *given = command_value(init->ctx->args, "require");

	letter_find_name(init);
	const struct str text =
		arena_printf(init->a, "Which of them must appear in every %s%s?", kind_of(init),
			     column_with(init, ADDRESSEE) ? ", besides the name" : "");
	const struct question question = {"require", text.p, "none", .is_assumed = true};

	init->requires_name = !given || strcmp(given, "none") != 0;
	if (column_with(init, VISIBLE))
		ask_columns(init, &question, REQUIRED, VISIBLE);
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
	static const char *const words[] = {"no", "mr", "ms", NULL};

	return is_language(text) && !str_only(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") &&
	       (text.n > strlen("Dan") || !text_is_upper(text.p[0])) && str_among(text, words) < 0;
}

/* There is no default, because the task may be in any language, or ask for one. */
static void ask_language(struct init *init)
{
	const struct question question = {
		"language", .text = "In which language? Name one, such as en-US, or a column.",
		only_column(init, is_surely_language)};
	const struct question fallback = {"default-language",
					  .text = "And in rows that have no language?"};

	init->language = ask_value_or_column(init, &question, LANGUAGE, is_language,
					     "a language such as en-US");
	const struct column *c = column_with(init, LANGUAGE);

	if (!init->language.p &&
	    (c->n_job_gap || c->traits & HAS_NA_CODE || is_answered(init, &fallback)))
		while (!is_language(init->language = ask(init, &fallback)))
			ask_reject(init, &fallback, "expected a language such as en-US");
}

static void ask_types(struct init *init)
{
	const char *given;

	for_columns(c, init, VISIBLE) {
		c->decimal = str_c(command_value(init->ctx->args, "decimal"));
		c->date_order = str_c(command_value(init->ctx->args, "date-order"));
	}
	for (int at = 0; (given = next_option(init, "type", &at));)
		accept_type(init, &(struct question){.option = "type"}, str_c(given));
	propose_types(init);
}

static void confirm_types(struct init *init)
{
	const struct question question = {
		"type", "Are the types right? If not, correct one, as in \"2 name\".",
		.proposal = "yes"};

	preview_job(init);
	if (!init->is_interactive || command_value(init->ctx->args, question.option) ||
	    !column_with(init, VISIBLE))
		return;
	for (struct str answer; !answer_is(answer = ask(init, &question), "yes");) {
		if (!accept_type(init, &question, answer))
			continue;
		init->reuses_answers = true;
		propose_types(init);
		init->reuses_answers = false;
		preview_job(init);
	}
}

/* ---- the result ---- */

static void print_warnings(const struct init *init, struct terminal *term)
{
	for_columns(c, init, VISIBLE) {
		const struct str cell = column_misfit(c), obstacle = column_obstacle(init->a, c);

		if (obstacle.p)
			terminal_printf(term,
					"%s stays a string because of cells such as \"%s\". "
					"If that is wrong, set its `type`.\n",
					c->label,
					printable(init->a, str_cut(obstacle, SAMPLE_BYTES_MAX)));
		if (cell.p)
			terminal_printf(term,
					"%s has the type %s, so a row with "
					"\"%s\" will be rejected or reviewed.\n",
					c->label, variable_type_names[c->spec.type],
					printable(init->a, str_cut(cell, SAMPLE_BYTES_MAX)));
	}
	if (init->is_email && init->requires_name && !column_with(init, ADDRESSEE))
		terminal_printf(
			term, "Found no name to check, so an email to the wrong name could pass.\n"
			      "If a variable has the recipient's name, give it `type: name`, "
			      "and add to checks:\n"
			      "  - {name: recipient, type: must_include, variables: [VARIABLE]}\n");
	for_columns(c, init, ID)
		if (column_has_any(c, holds_addresses) || c->spec.type == VARIABLE_NAME)
			terminal_printf(term,
					"Warning: %s has personal data, which `erase` "
					"cannot remove from an id.\n"
					"Before you submit, set input.id to "
					"a column with a number or a code.\n",
					c->label);
}

/* The only column with addresses may well be that of the account owners. */
static void warn_of_few_addresses(const struct init *init, const struct census *census,
				  struct terminal *term)
{
	const struct column *recipient = column_with(init, RECIPIENT);

	if (!recipient || !census->n_address || 2 * census->n_address > census->n_job)
		return;
	terminal_say(term, "Warning: {} has few distinct values: {} would go to ",
		     str_c(recipient->label), str_c(counted(init->a, census->n_job, "email")));
	terminal_count(term, census->n_address, "address");
	terminal_printf(
		term, ".\nCheck that it has the recipient's address, and that the id is right.\n");
}

/* Writes a command. The options @profile and @file, which may be empty, precede their values. */
static void put_command(const struct init *init, struct terminal *term, const char *command,
			const char *profile, const char *file)
{
	const struct context *ctx = init->ctx;

	terminal_shell_word(term, program_invocation_name);
	terminal_printf(term, " %s", command);
	if (!profiles_sole_name(ctx->a, &ctx->settings))
		terminal_printf(term, "%s %s", profile, ctx->args->operand[0]);
	if (ctx->args->config) {
		terminal_printf(term, " --config");
		terminal_shell_word(term, ctx->args->config);
	}
	terminal_printf(term, "%s", file);
	terminal_shell_word(term, init->path);
	terminal_printf(term, "\n");
}

static void finish(struct init *init)
{
	const struct census census = preview_count(init);
	const char *note = project_write(init);
	const struct context *ctx = init->ctx;
	struct terminal term = TERMINAL(false);

	terminal_say(&term, "\nWrote {}{}. The file has rows for {}.\n",
		     str_c(init->is_new_project ? SETTINGS_PROJECT " and " : ""),
		     str_c(init->profile_path),
		     str_c(counted(init->a, census.n_job, kind_of(init))));
	if (census.n_invalid)
		terminal_printf(&term, "%s will be rejected:\n",
				counted(init->a, census.n_invalid, "row"));
	for (int i = 0; i < census.n_reason; i++)
		terminal_say(&term, "  {}\n", census.reason[i]);
	if (census.refusal.p)
		terminal_say(&term, "`submit` will refuse the file until it is corrected:\n  {}\n",
			     census.refusal);
	if (census.n_own_task)
		terminal_printf(
			&term,
			"Warning: the file has its own task for %s, which overrides yours.\n"
			"To use the profile's task, remove `task` from the rows.\n",
			counted(init->a, census.n_own_task, kind_of(init)));
	if (init->is_new_project)
		terminal_say(
			&term,
			"The project's time_zone is {}. Check it, because it decides `today`.\n",
			str_c(init->zone));
	if (init->zone && strcmp(init->zone, ctx->settings.time_zone) != 0)
		terminal_say(
			&term,
			"Warning: `today` begins in {}, not in {}; see the setting time_zone.\n",
			str_c(ctx->settings.time_zone), str_c(init->zone));
	print_warnings(init, &term);
	warn_of_few_addresses(init, &census, &term);
	filter_warn(init, &term);
	if (init->send_from.p && !ctx->settings.smtp.url)
		terminal_say(&term, "To send emails, name your relay under `smtp` in {}.\n",
			     str_c(init->is_new_project ? SETTINGS_PROJECT : ctx->settings.path));
	terminal_printf(&term, "%sBefore your first batch, test the critic:", note);
	put_command(init, &term, "profile test", "", " --from");
	terminal_printf(&term, "Next:");
	put_command(init, &term, "try", " --profile", "");
	terminal_print(&term);
}

/* ---- the command ---- */

static void check_arguments(const struct init *init)
{
	struct context *ctx = init->ctx;
	const char *from = init->path;
	const struct str name = str_c(ctx->args->operand[0]);
	struct stat file;

	/* --keep and --type, whose values have "=", are checked for each column instead. */
	for (const struct option *o = ctx->args->command->option; o->name; o++) {
		const char *first = next_option(init, o->name, &(int){0});
		const char *last = command_value(ctx->args, o->name);

		if (first != last && strcmp(o->value, "COLUMNS") == 0)
			context_fail(ctx, EXIT_USAGE,
				     "--%s: given twice; for both, write --%s \"%s,%s\"", o->name,
				     o->name, first, last);
		if (first != last && !strchr(o->value, '='))
			context_fail(ctx, EXIT_USAGE, "--%s: given twice; give one answer",
				     o->name);
	}
	if (!from)
		context_fail(ctx, EXIT_USAGE, "--from: missing; name a CSV or JSON file");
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

static int run(struct context *ctx, const struct arguments *args)
{
	struct init init = {.ctx = ctx,
			    .a = ctx->a,
			    .is_interactive = isatty(STDIN_FILENO),
			    .path = command_value(ctx->args, "from")};

	check_arguments(&init);
	project_open(&init);
	if (command_value(ctx->args, "encoding") || !survey_columns(&init))
		ask_encoding(&init);
	show_file(&init);
	ask_header(&init);

	ask_task(&init);
	ask_id(&init);
	ask_once_per(&init);
	if (init.is_email)
		ask_recipient(&init);
	if (!init.is_email || command_value(ctx->args, "sources")) /* few emails have any */
		ask_sources(&init);
	ask_visible(&init);
	while (!ask_grouping(&init))
		ask_id(&init);
	ask_repeats(&init);
	ask_required(&init);
	ask_language(&init);
	ask_types(&init);
	ask_filter(&init);
	confirm_types(&init);
	ask_signature(&init);
	ask_sender(&init);
	finish(&init);
	return EXIT_DONE;
}

static const struct option options[] = {
	{"from", "FILE", "a CSV or JSON file like those you will submit"},
	{"kind", "KIND", "emails (the default) or documents"},
	{"task", "TEXT", "what each one should say"},
	{"id", "COLUMNS", "what identifies one, so that it is written once"},
	{"once-per", "WHAT", "campaign (for emails), change (for documents) or batch"},
	{"keep", "COLUMN=VALUES", "which rows to keep, or all; once for each column"},
	{"to", "COLUMN", "the address of an email's recipient"},
	{"signature", "TEXT", "how an email ends, with \\n between lines (default: none)"},
	{"send-from", "ADDRESS", "send the emails from this address (default: no)"},
	{"sources", "COLUMNS", "long texts to write from, such as notes or a policy"},
	{"columns", "COLUMNS", "what the model may see"},
	{"require", "COLUMNS", "what each one must contain, besides the recipient's name"},
	{"language", "TAG", "a language such as en-US, or a column"},
	{"default-language", "TAG", "if that column has gaps"},
	{"group", "ANSWER", "if ids repeat: yes, no, or the columns to list"},
	{"continuation", "ANSWER", "yes if a row without an id continues the one above"},
	{"repeats", "ANSWER", "if listed items repeat: once or each"},
	{"type", "COLUMNS=TYPE", "a type such as name or date; once for each column"},
	{"money", "COLUMNS", "which numbers are amounts"},
	{"currency", "CODE", "their currency, such as USD, or a column"},
	{"minor-units", "ANSWER", "yes if 4900 means 49.00, or no"},
	{"fractions", "COLUMNS", "in which percentages 0.2 means 20%"},
	{"decimal", "MARK", "point or comma"},
	{"date-order", "FIRST", "day or month"},
	{"times", "COLUMNS", "which dates keep their time of day (default: all)"},
	{"zone", "ZONE", "the readers' zone, such as Europe/Berlin, or a column"},
	{"input-zone", "ZONE", "the zone of the file's times, if it is another"},
	{"encoding", "NAME", "if the file is not Unicode, such as windows-1252"},
	{"header", "ANSWER", "yes if a first row that looks like data is the header"},
	{.name = NULL},
};

const struct command init_command = {
	.name = "init",
	.usage = "NAME --from FILE [OPTION...]",
	.summary = "Ask about the columns of an export, and write a profile",
	.option = options,
	.operands_min = 1,
	.operands_max = 1,
	.operands = "expected one name for the new profile, as in: init reminders --from FILE.csv",
	.has_own_settings = true,
	.run = run,
	.notes = "Each option answers a question. Without a terminal, a missing answer is an\n"
		 "error that names its option. COLUMNS are numbers as in \"1 2 4-7\", names as in\n"
		 "\"Customer,Due Date\", or none.\n"
		 "\n"
		 "By default, an email must contain its recipient's name. --require none drops\n"
		 "that check too. Without a signature, models are told not to invent one.\n"
		 "\n"
		 "--keep takes values, as in \"Status=Open,Overdue\", or the words positive, zero\n"
		 "and negative for numbers, and filled or empty for any column. A row must meet\n"
		 "each condition. Without a terminal, all rows are kept by default, unless the\n"
		 "model would see an amount that is zero or negative.\n"
		 "\n"
		 "Emails skip the rows that have opted out, even with --keep all. A column such\n"
		 "as Consent needs its own --keep. To ignore either, write --keep COLUMN=all.\n"
		 "\n"
		 "The profile is written to profiles/NAME.yaml, and never overwrites one. In a\n"
		 "directory without draftmill.yaml, init also writes that file, with models for\n"
		 "the vendor whose API key is set. Its time_zone, which decides `today`, is that\n"
		 "of --zone, or else the machine's. With --config or DRAFTMILL_CONFIG, the\n"
		 "profile is added next to that settings file instead.",
};
