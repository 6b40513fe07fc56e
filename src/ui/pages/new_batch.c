/*
 * ui/pages/new_batch.c - step 1 of a new batch: receives an export, and has `submit` preview it.
 */
#include "new_batch.h"

#include "base/format/csv.h"
#include "base/os/file.h"
#include "base/os/gzip.h"
#include "base/text/text.h"
#include "config/job_line.h"
#include "job/content.h"
#include "job/input.h"
#include "job/variables.h"
#include "ui/commands.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

/* `submit` keeps about 200 bytes for each row, so the number of lines bounds its memory. */
enum { LINES_MAX = 1000000, PIECE_BYTES = 16 << 10, NAME_BYTES_MAX = 200 };

static void put_profile_error(void *owner, const struct err *error)
{
	struct ui_request *req = owner;

	json_open(&req->data, NULL, '{');
	request_put(req, "text", error->text);
	json_close(&req->data, '}');
}

void new_batch_form(struct ui_request *req, int status, const char *error)
{
	request_put(req, "error", error);
	request_put(req, "batch", request_batch(req, "name"));
	request_put_profiles(req, request_field(req, "profile"),
			     request_query(req, SQL(ui_new_batch_costs), "5000"));
	json_open(&req->data, "profile_errors", '[');
	profiles_free(
		profiles_open(req->ui->setup.settings, NULL,
			      &(struct diagnostics){.report = put_profile_error, .owner = req}));
	json_close(&req->data, ']');
	request_page(req, status, "new_batch", tr(req, "New batch", NULL));
}

static void show_form(struct ui_request *req)
{
	new_batch_form(req, HTTP_OK, NULL);
}

/* ---- the file ---- */

static size_t count_lines(int fd)
{
	char piece[PIECE_BYTES];
	size_t n_lines = 0;
	ssize_t n;

	for (off_t at = 0; (n = pread(fd, piece, sizeof(piece), at)) > 0; at += n)
		n_lines += str_count((struct str){piece, (size_t)n}, '\n');
	return n_lines;
}

/* Replaces a gzip file with its content, to which the limits on uploads then apply. */
static enum status decompress(int fd, struct err *err)
{
	char head[sizeof(GZIP_MAGIC)] = "";
	FILE *plain;

	if (pread(fd, head, strlen(GZIP_MAGIC), 0) < 0 || strcmp(head, GZIP_MAGIC) != 0)
		return ST_OK;
	FILE *packed = fdopen(fcntl(fd, F_DUPFD_CLOEXEC, 0), "r");

	if (!packed)
		return err_set(err, ST_DOWN, "%s", strerror(errno));
	rewind(packed);
	enum status status = gzip_inflate(packed, HTTP_FILE_BYTES_MAX, &plain, err);

	(void)fclose(packed);
	if (status != ST_OK)
		return status;
	if (dup3(fileno(plain), fd, O_CLOEXEC) < 0)
		status = err_set(err, ST_DOWN, "%s", strerror(errno));
	(void)fclose(plain);
	return status;
}

const struct json *new_batch_submit(struct ui_request *req, const struct upload *upload,
				    const char *const option[SUBMIT_OPTIONS_MAX], struct err *err)
{
	/* Unlike "-", a file name has its format detected. */
	const char *const word[] = {"submit",
				    "/dev/stdin",
				    "--json",
				    command_option(req, "profile", upload->profile),
				    command_option(req, "batch", upload->batch),
				    option[0],
				    option[1],
				    option[2],
				    NULL};

	lseek(upload->fd, 0, SEEK_SET);
	return request_command(req, word, upload->fd, err);
}

/* ---- the name ---- */

const char *new_batch_free_name(struct ui_request *req, const char *wanted)
{
	const struct json *name = request_query(req, SQL(ui_new_batch_name), wanted);

	return name ? json_str(name).p : wanted;
}

/* Drops the directories and the extension. */
static struct str stem_of(struct str path)
{
	for (size_t i = path.n; i > 0; i--)
		if (path.p[i - 1] == '/' || path.p[i - 1] == '\\')
			return stem_of(str_sub(path, i, path.n));

	if (str_ends(path, STR_OF(".gz")))
		path.n -= strlen(".gz");
	const char *dot = memrchr(path.p, '.', path.n);

	return dot && dot > path.p ? str_sub(path, 0, (size_t)(dot - path.p)) : path;
}

static bool is_batch_name(struct str name)
{
	for (size_t i = 0; i < name.n; i++)
		if ((unsigned char)name.p[i] < ' ')
			return false;
	return name.n > 0 && name.n <= NAME_BYTES_MAX && !str_starts(name, EVALUATION_PREFIX);
}

/* ---- the upload ---- */

/* These two return a sentence, or NULL if nothing is wrong. */
static const char *check_form(struct ui_request *req, const struct upload *upload, struct str name)
{
	const char *error = NULL;
	struct err err;

	if (req->exchange->file.n == 0)
		return tr(req, "Choose a file that is not empty.", NULL);
	if (req->exchange->file.n <= HTTP_FILE_BYTES_MAX && decompress(upload->fd, &err) != ST_OK)
		return join_sentences(req, tr(req, "The file cannot be read.", NULL),
				      translate_error(req, err.code, err.text));
	if (req->exchange->file.n > HTTP_FILE_BYTES_MAX || count_lines(upload->fd) > LINES_MAX)
		return tr(req, "The file has more than {size} MiB or {n} lines. Split it.", "size",
			  format_count(req, HTTP_FILE_BYTES_MAX >> 20), "n",
			  format_count(req, LINES_MAX), NULL);
	if (!is_batch_name(name))
		return tr(req, "Enter a short batch name that does not begin with “eval:”.", NULL);
	profiles_free(request_profiles(req, upload->profile, &error));
	return error;
}

static const char *check_preview(struct ui_request *req, const struct upload *upload,
				 const struct json *preview)
{
	const struct json *missing = json_get(preview, "missing_columns");
	const int64_t n_rows = member_int(preview, "read"),
		      n_changed = member_int(preview, "changed");
	const int64_t n_known = member_int(preview, "duplicates") + n_changed;

	if (json_size(missing) && member_int(preview, "invalid") == n_rows)
		return tr(req, "The file has no “{column}” column, which {profile} requires.",
			  "column", json_str(json_item(missing, 0)).p, "profile", upload->profile,
			  NULL);
	if (member_str(preview, "file_error").p)
		return join_sentences(req, tr(req, "The file cannot be read.", NULL),
				      translate_error(req, member_str(preview, "file_error_code").p,
						      member_str(preview, "file_error").p));
	if (member_int(preview, "undelivered"))
		return tr(req, "Some rows could not be checked. Try again.", NULL);
	if (n_rows == 0)
		return tr(req, "The file has no rows below its header.", NULL);
	if (n_known < n_rows)
		return NULL;
	if (n_rows == 1)
		return tr(req, "The only row was submitted before.", NULL);
	return tr(req, "All {n} rows were submitted before.", "n", format_count(req, n_rows), NULL);
}

static void receive(struct ui_request *req)
{
	const char *file_name = request_field(req, "file"),
		   *profile = request_field(req, "profile");
	const char *typed_name = request_batch(req, "name");
	struct upload upload = {
		.file_name = arena_str(req->a,
				       str_cut(str_c(file_name ? file_name : ""), NAME_BYTES_MAX))
				     .p,
		.profile = profile ? profile : "",
		.fd = req->exchange->file.fd};
	const struct str name = content_clean_batch(
		req->a, typed_name ? str_c(typed_name) : stem_of(str_c(upload.file_name)));
	const char *error = check_form(req, &upload, name);
	const struct json *preview = NULL;
	struct err err;

	if (!error) {
		upload.batch = new_batch_free_name(req, name.p);
		preview = new_batch_submit(
			req, &upload, (const char *[SUBMIT_OPTIONS_MAX]){"--dry-run", "--preview"},
			&err);
		error = preview ? check_preview(req, &upload, preview)
				: translate_error(req, err.code, err.text);
	}
	/* The budget and the hold of a new batch must not change those of an earlier one. */
	if (!error && typed_name && !str_is(name, upload.batch))
		error = tr(req, "A batch named “{name}” already exists. Choose another name.",
			   "name", name.p, NULL);
	if (error) {
		new_batch_form(req, HTTP_UNPROCESSABLE, error);
		return;
	}
	upload.preview = request_json_text(req, preview);
	request_redirect(
		req, request_link(req, "/new-batch/preview", "upload", uploads_add(req, &upload)));
}

/* ---- the sample file ---- */

static const struct json *first_sample(struct ui_request *req, struct str profile)
{
	const char *directory = settings_profile_path(req->a, req->ui->setup.settings, profile);
	struct str jobs, line;
	struct json *job;
	struct err err;

	if (file_read(req->a, file_path(req->a, directory, SAMPLE_JOBS), &jobs, &err) != ST_OK ||
	    !str_part(&jobs, "\n", &line) || json_read(line, &job, &err) != JSON_OK)
		return NULL;
	json_free(job);
	return request_parse(req, line);
}

/* The header and the only row of a sample file. */
struct sample {
	struct buf header, row;
	struct str column[JOB_VARIABLES_MAX];
	int n_column;
};

static void put_column(struct sample *sample, struct str name, const struct json *value)
{
	struct buf text = BUF(PAGE_BYTES_MAX);

	if (sample->n_column == JOB_VARIABLES_MAX ||
	    str_row(name, sample->column, sample->n_column))
		return;
	if (json_kind(value) == JSON_STRING)
		buf_str(&text, json_str(value));
	else if (json_kind(value) != JSON_NULL)
		json_print(value, &text);
	csv_put_cell(&sample->header, name, sample->n_column == 0);
	csv_put_cell(&sample->row, buf_view(&text), sample->n_column == 0);
	sample->column[sample->n_column++] = name;
	buf_release(&text);
}

/* The columns are those that the profile reads, and the row is its first sample job. */
static void write_sample(struct arena *a, const struct profile *profile, const struct json *job,
			 struct sample *sample)
{
	const struct input input = input_with_variables(
		a, profile->input ? profile->input : &(struct input){0}, profile);
	const struct json *variables = json_get(job, "variables"), *value;
	struct str key;

	if (!profile->input) {
		put_column(sample, STR_OF("id"), json_get(job, "id"));
		put_column(sample, STR_OF("language"), json_get(job, "language"));
		if (json_kind(json_get(job, "draft")) == JSON_STRING)
			put_column(sample, STR_OF("draft"), json_get(job, "draft"));
		else if (!profile->task.p)
			put_column(sample, STR_OF("task"), json_get(job, "task"));
		for (size_t i = 0;
		     !profile->n_variable && variables && json_member(variables, i, &key, &value);
		     i++)
			put_column(sample, key, value);
	}
	for (const struct binding *b = input.binding; b < input.binding + input.n_binding; b++)
		put_column(sample, b->from,
			   json_get(b->kind == BINDING_MEMBER ? job : variables, b->name.p));
	for (int i = 0; i < input.n_filter; i++)
		put_column(sample, input.filter[i].column, NULL);
}

static void download_sample(struct ui_request *req)
{
	const char *name = request_field(req, "profile"), *error;
	struct profiles *profiles = request_profiles(req, name ? name : "", &error);

	if (!profiles) {
		request_error_page(req, HTTP_NOT_FOUND, error);
		return;
	}
	const struct profile *profile = profiles_named(profiles, str_c(name), &(struct err){0});
	struct sample sample = {.header = BUF(PAGE_BYTES_MAX), .row = BUF(PAGE_BYTES_MAX)};

	write_sample(req->a, profile, first_sample(req, profile->name), &sample);
	buf_printf(&sample.header, "\r\n%s\r\n", arena_take(req->a, &sample.row).p);
	new_batch_download(req, &sample.header);
	profiles_free(profiles);
}

void new_batch_download(struct ui_request *req, struct buf *csv)
{
	req->exchange->status = HTTP_OK;
	req->exchange->type = "text/csv; charset=utf-8";
	/* Excel needs the byte order mark to read UTF-8. */
	req->exchange->body = arena_printf(req->a, UTF8_BOM "%s", arena_take(req->a, csv).p);
}

const struct page new_batch_page = {
	.section = &batches_page,
	.route = {{"GET", "/new-batch", show_form, FOR_OPERATORS},
		  {"POST", "/new-batch", receive, FOR_OPERATOR_UPLOADS},
		  {"GET", "/new-batch/sample.csv", download_sample, FOR_OPERATORS}},
};
