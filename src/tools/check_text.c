/*
 * tools/check_text.c - runs checks on text files, and prints their results.
 */
#include "tools/check_text.h"

#include "base/os/file.h"
#include "base/os/terminal.h"
#include "base/text/decode.h"
#include "base/text/text.h"
#include "core/job/draft_checks.h"
#include "core/job/output.h"
#include "core/loop/answer.h"
#include "io/config/job_line.h"

#include <errno.h>
#include <stdio.h>
#include <unistd.h>

/* Parsing a text may take a few hundred bytes of memory for each of its bytes. */
enum { TEXT_BYTES_MAX = 16 << 20, PARSED_BYTES_MAX = 2 << 20 };

struct checklist {
	const struct check **check; /* the profile's, the job's, and those of --checks */
	int n_check;
	const struct profile *profile; /* may be NULL */
	struct job job;		       /* for variables and language; zero without --job */
	bool as_json;
};

/* ---- which checks to run ---- */

static void add_checks(struct checklist *list, const struct check *check, int n)
{
	for (int i = 0; i < n; i++)
		if (check_applies(&check[i], &list->job.spec))
			list->check[list->n_check++] = &check[i];
}

static enum status read_list(struct arena *a, const char *path, const struct check **out, int *n,
			     struct err *err)
{
	struct json *array = nullptr;
	struct str text;
	enum status status = file_read(a, path, &text, err);

	if (status != ST_OK)
		return status;
	if (json_read(text, &array, err) != JSON_OK)
		status = ST_INVALID;
	else if (json_kind(array) != JSON_ARRAY)
		status = err_set(err, ST_INVALID, "must be a JSON array of checks");
	else
		status = check_read_list(a, array, out, n, err);
	if (status != ST_OK)
		err_at(err, "%s: ", path);
	json_free(array);
	return status;
}

/* @profile_name applies if the job does not specify a profile. */
static enum status read_job(struct arena *a, const struct profiles *profiles,
			    const char *profile_name, const char *path, struct checklist *list,
			    struct err *err)
{
	const struct job_defaults defaults = {.profile = str_c(profile_name)};
	struct job_line line;
	struct str text;
	const enum status status = file_read(a, path, &text, err);

	if (status != ST_OK)
		return status;
	if (job_line_read(a, profiles, &defaults, str_trim(text), &line, err) != DEAD_NONE) {
		err_at(err, "%s: invalid job: ", path);
		return ST_INVALID;
	}
	list->job = line.job;
	list->profile = line.profile;
	return ST_OK;
}

static enum status read_checklist(const struct context *ctx,
				  const struct check_text_options *options, struct checklist *list,
				  struct err *err)
{
	const struct check *listed = nullptr;
	int n_listed = 0;
	enum status status = ST_OK;

	if (options->job_path) {
		status = read_job(ctx->a, ctx->profiles, options->profile, options->job_path, list,
				  err);
	} else if (options->profile) {
		list->profile = profiles_named(ctx->profiles, str_c(options->profile), err);
		status = list->profile ? ST_OK : ST_INVALID;
	}
	if (status == ST_OK && options->checks_path)
		status = read_list(ctx->a, options->checks_path, &listed, &n_listed, err);
	if (status != ST_OK)
		return status;

	const int n_of_profile = list->profile ? list->profile->n_check : 0;

	list->check =
		arena_array(ctx->a, const struct check *,
			    n_of_profile + list->job.spec.n_check + n_listed + OWN_CHECKS_MAX);
	if (list->profile)
		add_checks(list, list->profile->check, n_of_profile);
	add_checks(list, list->job.spec.check, list->job.spec.n_check);
	add_checks(list, listed, n_listed);
	if (list->profile) {
		int n_own;
		const struct check *own =
			output_own_checks(ctx->a, list->profile, &list->job, &n_own);

		add_checks(list, own, n_own);
	}
	return ST_OK;
}

/* ---- one text ---- */

/* Returns the size limit of a text, which is higher if no check parses it. */
static size_t text_bytes_max(const struct checklist *list)
{
	static const char *const light[] = {"characters", "words", "forbidden", "regex", nullptr};

	for (int i = 0; i < list->n_check; i++)
		if (str_among(str_c(list->check[i]->type->name), light) < 0)
			return PARSED_BYTES_MAX;
	return list->profile && (list->profile->n_field || list->profile->schema) ? PARSED_BYTES_MAX
										  : TEXT_BYTES_MAX;
}

/* Checks compare the folded text, which can be many times as long. */
static size_t folded_bytes(struct str text)
{
	struct arena *a = arena_new();
	const size_t n = text_fold(a, text).n;

	arena_free(a);
	return n;
}

static enum status read_text(const char *name, struct buf *text, struct err *err)
{
	const bool is_stdin = strcmp(name, "-") == 0;
	FILE *file = is_stdin ? stdin : fopen(name, "re");
	enum status status = ST_OK;
	struct str piece;
	size_t n_folded = 0;

	if (!file)
		return err_set(err, ST_INVALID, "cannot be opened (%s); check the path",
			       strerror(errno));
	struct decode *decode = decode_new(file, "UTF-8");
	while (!text->full && (status = decode_next(decode, &piece, err)) == ST_OK && piece.n > 0) {
		buf_str(text, piece);
		n_folded += folded_bytes(piece);
	}
	decode_free(decode);
	if (!is_stdin)
		(void)fclose(file);
	if (status == ST_OK && text->full)
		return err_set(err, ST_INVALID,
			       "over %zu MiB, the limit for these checks; check it in parts",
			       text->max >> 20);
	if (status == ST_OK && n_folded > TEXT_BYTES_MAX)
		return err_set(err, ST_INVALID, "over %d MiB once normalized; check it in parts",
			       TEXT_BYTES_MAX >> 20);
	return status == ST_OK ? ST_OK : ST_INVALID;
}

static enum status read_typed(struct arena *a, const struct profile *profile, struct str read,
			      struct answer *out, struct err *err)
{
	struct json_tree tree;

	if (!json_tree_read(a, str_trim(read), &tree, err)) {
		err_at(err, "cannot be read as JSON, but the profile has an output_schema: ");
		return ST_INVALID;
	}
	*out = answer_of_tree(a, profile->schema, tree);
	return ST_OK;
}

/* If the profile has fields, the file must contain them as a JSON object, like a model response. */
static enum status read_fields(struct arena *a, const struct profile *profile, struct str read,
			       struct answer *out, struct err *err)
{
	struct str part[FIELDS_MAX];
	struct json *doc = nullptr;
	enum status status = ST_OK;

	*out = (struct answer){.text = read};
	if (profile && profile->schema)
		return read_typed(a, profile, read, out, err);
	if (!profile || !profile->n_field)
		return ST_OK;
	if (json_read_untrusted(str_trim(read), &doc, err) != JSON_OK) {
		err_at(err,
		       "cannot be read as JSON, but the profile has fields (\"%.*s\", ..): "
		       "expected {\"%.*s\": \"..\", ..}: ",
		       STR_ARG(profile->field[0]), STR_ARG(profile->field[0]));
		status = ST_INVALID;
	}
	for (int i = 0; status == ST_OK && i < profile->n_field; i++)
		if (!json_get_str(doc, profile->field[i].p, &part[i]))
			status = err_set(
				err, ST_INVALID,
				"lacks the string \"%.*s\", which is a field of the profile",
				STR_ARG(profile->field[i]));
	if (status == ST_OK)
		answer_join(a, profile, part, out);
	json_free(doc);
	return status;
}

struct position {
	int64_t line, column;
};

/* Lines and columns count from 1. A column is a grapheme. */
static struct position position_of(struct str text, int64_t at)
{
	struct str before = str_sub(text, 0, (size_t)at);
	const char *end = before.n ? memrchr(before.p, '\n', before.n) : nullptr;
	size_t line_begin = end ? (size_t)(end + 1 - before.p) : 0;
	struct position position = {1, 1 + text_graphemes(str_sub(before, line_begin, before.n))};

	for (size_t i = 0; i < before.n; i++)
		position.line += before.p[i] == '\n';
	return position;
}

/* Returns what the offsets of a result count from: the value that has byte @at of a typed text, the
 * check's field, or else the whole text. */
static struct field part_at(const struct answer *answer, const struct check_result *r, int64_t at)
{
	const struct json_node *root = fields_root(answer->field, answer->n_field);
	const struct field *field = root ? &answer->field[json_node_at(root, at) - root]
					 : str_row(r->check->field, answer->field, answer->n_field);

	return field ? *field : (struct field){.n = (int64_t)answer->text.n};
}

/* Sets *part to where a result is. Returns false if it has no position within that. */
static bool locate(const struct answer *answer, const struct check_result *r, struct field *part,
		   struct position *position)
{
	*part = r->at < 0 ? (struct field){0} : part_at(answer, r, r->at);
	if (r->at < 0 || (part->name.p && !r->local && r->n == part->n))
		return false;
	*position = position_of(str_sub(answer->text, (size_t)part->at, (size_t)part->n),
				r->at - part->at);
	return true;
}

static void print_figures(struct terminal *term, struct str text, struct figures figures)
{
	for (const struct figure *f = figures.figure; f && f < figures.figure + figures.n; f++) {
		terminal_say(term, "         \"{}\" ", span_text(text, f->span));
		if (f->source.p)
			terminal_say(term, "copied from {}\n", f->source);
		else
			terminal_printf(term, "derived\n");
	}
}

static void put_figures(struct json_out *o, const struct answer *answer,
			const struct check_result *r)
{
	const struct figures figures = r->figures;

	json_open(o, "figures", '[');
	for (const struct figure *f = figures.figure; f && f < figures.figure + figures.n; f++) {
		const struct field part = part_at(answer, r, f->span.at);

		json_open(o, nullptr, '{');
		json_put_str(o, "text", span_text(answer->text, f->span));
		if (part.node)
			json_put_str(o, "path", part.name);
		json_put_int(o, "at", f->span.at - part.at);
		json_put_int(o, "bytes", f->span.n);
		json_put_str(o, "source", f->source);
		json_close(o, '}');
	}
	json_close(o, ']');
}

static void print_result(struct terminal *term, const struct answer *answer,
			 const struct check_result *r)
{
	static const struct {
		enum terminal_style style;
		const char *label;
	} looks[] = {[CHECK_PASSED] = {TERMINAL_GREEN, "ok"},
		     [CHECK_FAILED] = {TERMINAL_RED, "FAIL"},
		     [CHECK_SKIPPED] = {TERMINAL_PLAIN, "skip"}};
	const char *label = looks[r->status].label;
	struct field part;
	struct position position;

	terminal_printf(term, "  ");
	terminal_style(term, looks[r->status].style);
	terminal_printf(term, "%s", label);
	terminal_style(term, TERMINAL_PLAIN);
	terminal_printf(term, "%*s", (int)(sizeof("FAIL") - strlen(label)), "");
	if (answer->n_field && r->check->field.p)
		terminal_say(term, "{}: ", r->check->field);
	terminal_say(term, check_is_hard(r) ? "{}" : "{} (soft)", r->check->name);
	if (r->detail.p)
		terminal_say(term, ": {}", r->detail);
	if (locate(answer, r, &part, &position)) {
		terminal_printf(term, " (at ");
		if (part.node && part.name.n)
			terminal_say(term, "{} ", part.name);
		terminal_printf(term, "%lld:%lld)", (long long)position.line,
				(long long)position.column);
	}
	terminal_printf(term, "\n");
	print_figures(term, answer->text, r->figures);
}

static void put_result(struct json_out *o, const struct answer *answer,
		       const struct check_result *r)
{
	struct field part;
	struct position position;
	const bool has_position = locate(answer, r, &part, &position);

	json_open(o, nullptr, '{');
	check_put(r, true, o);
	if (part.node)
		json_put_str(o, "path", part.name);
	if (has_position) {
		json_put_int(o, "line", position.line);
		json_put_int(o, "column", position.column);
		json_put_int(o, "at", r->at - part.at);
		json_put_int(o, "bytes", r->n);
	}
	if (r->figures.n > 0)
		put_figures(o, answer, r);
	json_close(o, '}');
}

static void print_text(const char *name, const struct answer *answer,
		       const struct check_result *result, int n)
{
	struct terminal term = TERMINAL(terminal_wants_color(STDOUT_FILENO));
	int n_failed = 0, n_skipped = 0;

	for (int i = 0; i < n; i++) {
		n_failed += result[i].status == CHECK_FAILED;
		n_skipped += result[i].status == CHECK_SKIPPED;
	}
	terminal_line(&term, str_c(name));
	terminal_printf(&term, ": %d of %d checks failed", n_failed, n);
	if (n_skipped > 0)
		terminal_printf(&term, ", %d skipped", n_skipped);
	terminal_printf(&term, "\n");
	for (int i = 0; i < n; i++)
		print_result(&term, answer, &result[i]);
	terminal_print(&term);
}

static void print_json(const char *name, const struct answer *answer,
		       const struct check_result *result, int n, bool passed)
{
	struct buf line = BUF(TERMINAL_BYTES_MAX);
	struct json_out o = {.buf = &line};

	json_open(&o, nullptr, '{');
	json_put_str(&o, "file", str_c(name));
	json_put_str(&o, "status", str_c(check_status_names[passed ? CHECK_PASSED : CHECK_FAILED]));
	json_open(&o, "checks", '[');
	for (int i = 0; i < n; i++)
		put_result(&o, answer, &result[i]);
	json_close(&o, ']');
	json_close(&o, '}');
	printf("%s\n", buf_view(&line).p);
	buf_release(&line);
}

/* Returns true if no hard check fails. */
static bool run_checks(struct arena *a, const struct checklist *list, const struct answer *answer,
		       struct check_result *result)
{
	static const struct profile no_profile;
	const struct profile *profile = list->profile ? list->profile : &no_profile;
	const struct checked shared = {.scratch = a,
				       .evidence = job_evidence(a, &list->job, profile),
				       .is_from_person = list->job.submitted_draft.n > 0,
				       .derived = list->profile ? profile_derived_policy(profile)
								: DERIVED_TO_CRITIC};
	bool passed = true;

	for (int i = 0; i < list->n_check; i++)
		result[i].check = list->check[i];
	draft_checks_run(a, profile, &list->job.spec, answer, &shared, result, list->n_check);
	for (int i = 0; i < list->n_check; i++)
		passed = passed && (result[i].status != CHECK_FAILED || !check_is_hard(&result[i]));
	return passed;
}

/* Prints an error and returns false for a text that fails whichever checks are listed. */
static bool check_display(struct context *ctx, const struct checklist *list, const char *name,
			  const struct answer *answer)
{
	if (!list->profile)
		return true;
	const struct draft_defect defect =
		output_find_display_defect(list->profile, &list->job, answer);

	if (defect.field.p)
		context_error(ctx, arena_printf(ctx->a, "%s: %s", name,
						catalog_text(ctx->a, LANG_EN, defect.message).p)
					   .p);
	return !defect.field.p;
}

/* @name "-" is standard input. Returns an exit status. */
static int check_file(struct context *ctx, const struct checklist *list, const char *name)
{
	struct buf text = BUF(text_bytes_max(list));
	struct arena *a = arena_new();
	struct answer answer;
	struct err err;
	int exit_status;

	if (read_text(name, &text, &err) == ST_OK &&
	    read_fields(a, list->profile, buf_view(&text), &answer, &err) == ST_OK) {
		struct check_result *result = arena_array(a, struct check_result, list->n_check);
		const bool is_releasable = check_display(ctx, list, name, &answer);
		const bool passed = run_checks(a, list, &answer, result) && is_releasable;

		if (list->as_json)
			print_json(name, &answer, result, list->n_check, passed);
		else
			print_text(name, &answer, result, list->n_check);
		exit_status = passed ? EXIT_DONE : EXIT_NO;
	} else {
		err_at(&err, "%s: ", name);
		context_error(ctx, err.text);
		exit_status = EXIT_DATA;
	}
	arena_free(a);
	buf_release(&text);
	return exit_status;
}

int check_text(struct context *ctx, const struct check_text_options *options)
{
	struct checklist list = {.as_json = options->as_json};

	if (options->profile || options->job_path)
		context_profiles(ctx, options->profile);
	if (read_checklist(ctx, options, &list, &ctx->err) != ST_OK)
		context_fail(ctx, EXIT_USAGE, "%s", ctx->err.text);

	int exit_status = options->path[0] ? EXIT_DONE : check_file(ctx, &list, "-");

	for (char *const *path = options->path; *path; path++) {
		const int status = check_file(ctx, &list, *path);

		if (status > exit_status)
			exit_status = status;
	}
	return exit_status;
}
