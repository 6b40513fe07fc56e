/*
 * ui/submit_process.c - both ends of a call of submit() in a child process.
 *
 * The child reads the call as JSON from descriptor 3, which other users cannot see:
 *
 *	{login, actor, flags: [[KEY, VALUE]], options: {MEMBER: VALUE}}
 *
 * It answers with one line of JSON, followed by the result's `rows`:
 *
 *	{status, notes: [LINE], rows_bytes, counts}
 *	{status, notes: [LINE], error: {code, message, consequence}}
 */
#include "submit_process.h"

#include "base/core/array.h"
#include "base/os/child.h"
#include "base/os/file.h"
#include "base/os/log.h"

#include <stdatomic.h>
#include <stddef.h>
#include <stdio.h>
#include <unistd.h>

enum { RUNNING_MAX = 3, NOTES_MAX = 100 };

/* The switches of struct submit_options that an upload can set. */
#define SWITCH(member) {#member, offsetof(struct submit_options, member)}
static const struct {
	const char *name;
	size_t offset;
} switches[] = {
	SWITCH(holds),	       SWITCH(batch_api),	  SWITCH(allows_empty),
	SWITCH(counts_absent), SWITCH(omits_empty_batch), SWITCH(again),
	SWITCH(has_budget),    SWITCH(is_dry_run),	  SWITCH(has_preview),
	SWITCH(lists_rows),    SWITCH(restores),
};

/* ---- the server ---- */

static struct str write_call(struct ui_request *req, const struct submit_options *options)
{
	const struct ui_setup *setup = &req->ui->setup;
	struct buf text = BUF(PAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, nullptr, '{');
	json_put_str(&o, "login", str_c(setup->settings->ui_operator_conninfo));
	json_put_str(&o, "actor", str_c(req->reviewer));
	json_open(&o, "flags", '[');
	for (int i = 0; i < setup->n_flag; i++)
		json_put_strs(
			&o, nullptr,
			(struct str[]){str_c(setup->flag[i].key), str_c(setup->flag[i].value)}, 2);
	json_close(&o, ']');
	json_open(&o, "options", '{');
	json_put_str(&o, "file", str_c(options->file[0]));
	json_put_str(&o, "profile", str_c(options->profile));
	json_put_str(&o, "batch", str_c(options->batch));
	json_put_str(&o, "sheet", str_c(options->answers.sheet));
	json_put_int(&o, "hidden_rows", options->answers.hidden_rows);
	json_put_int(&o, "absence", options->absence);
	json_put_int(&o, "budget_micro_usd", options->budget_micro_usd);
	for (size_t i = 0; i < ARRAY_LEN(switches); i++)
		json_put_bool(&o, switches[i].name,
			      *(const bool *)((const char *)options + switches[i].offset));
	json_open(&o, "again_id", '[');
	for (int i = 0; i < options->n_again_id; i++)
		json_put_str(&o, nullptr, str_c(options->again_id[i]));
	json_close(&o, ']');
	json_close(&o, '}');
	json_close(&o, '}');
	return arena_take(req->a, &text);
}

/* The kernel kills the child when the web UI dies. If that happens before setpriv has asked for the
 * signal, /proc/PID/exe is gone, so the child does not start. */
static enum status run_child(struct ui_request *req, struct str call, int input, struct buf *output,
			     struct err *err)
{
	static atomic_int n_running;
	const char *program = arena_printf(req->a, "/proc/%d/exe", getpid()).p;
	const char *const argv[] = {"setpriv",
				    "--pdeathsig=KILL",
				    program,
				    UI_SUBMIT_WORD,
				    req->ui->setup.settings->path,
				    nullptr};
	const struct child_options child = {.argv = argv, .input_3 = call, .name = "submit"};
	const enum status status =
		++n_running > RUNNING_MAX
			? ERR_CODE(err, ST_DOWN, "server_busy", "too many commands are running")
			: child_filter(&child, input, output, err);

	n_running--;
	return status;
}

/* An error without a message has its causes in the notes, and one without a code has no sentence of
 * its own that says what became of the file. */
static void read_error(const struct json *answer, struct err *err)
{
	const struct json *error = json_get(answer, "error"), *notes = json_get(answer, "notes");
	const struct str code = member_str(error, "code");
	struct str message = member_str(error, "message");

	if (!message.p && json_size(notes))
		message = json_str(json_item(notes, json_size(notes) - 1));
	(void)err_set(err, ST_INVALID, "%.*s", STR_ARG(message));
	if (code.p)
		err_set_code(err, code.p);
	else if (member_str(error, "consequence").p)
		err_at(err, "%s: ", member_str(error, "consequence").p);
}

bool submit_in_process(struct ui_request *req, const struct submit_options *options, int input,
		       struct submit_result *result, struct err *err)
{
	struct buf output = BUF(PAGE_BYTES_MAX);
	const enum status status = run_child(req, write_call(req, options), input, &output, err);
	struct str rows = arena_take(req->a, &output), line;
	const struct json *answer = status == ST_OK && str_part(&rows, "\n", &line)
					    ? request_parse(req, line)
					    : nullptr;

	*result = (struct submit_result){.status = (int)member_int(answer, "status"),
					 .counts = json_get(answer, "counts"),
					 .rows = rows};
	if (result->counts && (int64_t)rows.n == member_int(answer, "rows_bytes"))
		return true;
	if (json_get(answer, "error"))
		read_error(answer, err);
	else if (status == ST_OK)
		(void)err_set(err, ST_DOWN, "the command submit has failed");
	log_error("ui_failed", L_STR("path", req->exchange->path),
		  L_STR("reason", "the command printed no result"));
	return false;
}

/* ---- the child ---- */

struct child_call {
	struct context ctx; /* first, for keep_note() */
	struct str note[NOTES_MAX];
	int n_note;
	struct submit_result result;
};

static void keep_note(struct context *ctx, const char *line)
{
	struct child_call *call = (struct child_call *)ctx;

	if (call->n_note < NOTES_MAX)
		call->note[call->n_note++] = arena_str(ctx->a, str_c(line));
}

static struct submit_options read_options(struct arena *a, const struct json *given)
{
	const struct json *ids = json_get(given, "again_id");
	const char **file = arena_array(a, const char *, 1);
	const char **id = arena_array(a, const char *, json_size(ids));
	struct submit_options options = {.file = file,
					 .n_file = 1,
					 .profile = member_str(given, "profile").p,
					 .batch = member_str(given, "batch").p,
					 .absence = (enum absence)member_int(given, "absence"),
					 .budget_micro_usd = member_int(given, "budget_micro_usd"),
					 .again_id = id,
					 .n_again_id = (int)json_size(ids)};

	*file = member_str(given, "file").p;
	options.answers.sheet = member_str(given, "sheet").p;
	options.answers.hidden_rows = (enum hidden_rows)member_int(given, "hidden_rows");
	for (size_t i = 0; i < json_size(ids); i++)
		id[i] = json_str(json_item(ids, i)).p;
	for (size_t i = 0; i < ARRAY_LEN(switches); i++)
		*(bool *)((char *)&options + switches[i].offset) =
			member_bool(given, switches[i].name);
	return options;
}

static int serve(struct context *ctx, void *result)
{
	struct str text;

	if (file_read(ctx->a, "/dev/fd/3", &text, &ctx->err) != ST_OK)
		context_fail_with(ctx, EXIT_SOFTWARE, &ctx->err);
	const struct json *call = context_keep(ctx, json_or_null(text));
	const struct json *flags = json_get(call, "flags");
	const struct submit_options options = read_options(ctx->a, json_get(call, "options"));
	struct flag *flag = arena_array(ctx->a, struct flag, json_size(flags));

	if (!options.profile)
		context_fail(ctx, EXIT_USAGE, "only the web UI may use " UI_SUBMIT_WORD);
	for (size_t i = 0; i < json_size(flags); i++)
		flag[i] = (struct flag){json_str(json_item(json_item(flags, i), 0)).p,
					json_str(json_item(json_item(flags, i), 1)).p};
	context_read_settings(ctx, ctx->settings_path, flag, (int)json_size(flags));
	ctx->settings.database_conninfo = member_str(call, "login").p;
	ctx->actor = member_str(call, "actor").p;
	context_script(ctx, SQL(ui_lock_timeout));
	if (!submit(ctx, &options, result))
		context_raise(ctx, ctx->failure);
	return ((struct submit_result *)result)->status;
}

int ui_serve_submit(const char *settings_path)
{
	struct child_call call = {.ctx = {.name = "submit",
					  .a = arena_new(),
					  .settings_path = settings_path,
					  .progress = progress_start(),
					  .report = keep_note}};
	struct context *ctx = &call.ctx;
	const int status = context_try(ctx, serve, &call.result);
	struct buf text = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &text};

	json_open(&o, nullptr, '{');
	json_put_int(&o, "status", status);
	json_put_strs(&o, "notes", call.note, call.n_note);
	if (ctx->failure.status) {
		json_open(&o, "error", '{');
		json_put_str(&o, "code", str_c(ctx->failure.code));
		json_put_str(&o, "message", str_c(ctx->failure.message));
		json_put_str(&o, "consequence", str_c(ctx->consequence));
	} else {
		json_put_int(&o, "rows_bytes", (int64_t)call.result.rows.n);
		json_open(&o, "counts", '{');
		json_put_members(&o, call.result.counts, (const char *const[]){nullptr});
	}
	json_close(&o, '}');
	json_close(&o, '}');
	printf("%s\n%s", text.p, call.result.rows.p ? call.result.rows.p : "");
	buf_release(&text);
	context_release(ctx);
	return status;
}
