/*
 * ui/pages/new_batch.c - step 1 of an upload: receives an export, and has `submit` preview it.
 * If the user names a batch that exists, or one for its corrections, the file corrects that batch,
 * and must have its profile.
 *
 * A file that can be read is kept even if it is refused, because the profile or the name may be at
 * fault. The form then names it in the field `upload`, and needs no new file. It also asks what a
 * workbook leaves open, and the upload keeps those answers until it starts.
 */
#include "new_batch.h"

#include "base/format/csv.h"
#include "base/number/decimal.h"
#include "base/os/file.h"
#include "base/os/gzip.h"
#include "base/text/text.h"
#include "core/job/content.h"
#include "core/job/variables.h"
#include "io/config/job_line.h"
#include "mapping/input.h"
#include "ui/profile_files.h"
#include "ui/submit_process.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

/* `submit` keeps about 200 bytes for each row, so the number of lines bounds its memory. */
enum { LINES_MAX = 1000000, PIECE_BYTES = 16 << 10, NAME_BYTES_MAX = 200 };

static const int64_t ANY_BUDGET = 1000000LL * ONE_USD;

static void put_profile_error(void *data, const struct err *error)
{
	template_add_chars(template_add_item(data, "profile_errors"), "text", error->text);
}

const char *new_batch_refusal(struct ui_request *req, const char *name, const struct json *batch)
{
	const struct job job = {.source = STR(""), .batch = str_c(name)};

	if (member_bool(batch, "is_evaluation"))
		return tr(req, "“{name}” is an evaluation, so it takes no files.", "name", name,
			  nullptr);
	if (settings_reserve(req->ui->setup.settings, &job, &(struct err){0}))
		return tr(req, "“{name}” gets its jobs from a topic, so it takes no files.", "name",
			  name, nullptr);
	if (str_is(member_str(batch, "state"), "canceled"))
		return tr(req, "“{name}” is canceled, so it takes no more jobs.", "name", name,
			  nullptr);
	if (str_is(member_str(batch, "hold"), "released"))
		return tr(req, "“{name}” was released, so it takes no more jobs.", "name", name,
			  nullptr);
	return nullptr;
}

void new_batch_put_corrections(struct ui_request *req, const char *name)
{
	const struct str corrected = job_line_corrected_batch(str_c(name));
	const struct str wanted =
		arena_printf(req->a, "%.*s" CORRECTIONS_SUFFIX, STR_ARG(corrected));

	request_put(req, "corrections", new_batch_free_name(req, wanted.p));
}

/* Returns the profile of @batch, or of the latest submission if that is NULL. May return NULL. */
static const char *default_profile(struct ui_request *req, const char *batch)
{
	return member_str(request_query(req, SQL(ui_new_batch_profile), batch), "name").p;
}

/* Returns the batch that a file for the batch @name corrects, or NULL. That is @name itself if it
 * exists. Once `may` is released, its corrections go to `may-corrections`, which may not. */
static const char *origin_of(struct ui_request *req, const char *name)
{
	if (request_query(req, SQL(ui_batch_target), name))
		return name;
	const char *corrected = arena_str(req->a, job_line_corrected_batch(str_c(name))).p;

	return request_query(req, SQL(ui_batch_target), corrected) ? corrected : nullptr;
}

void new_batch_form(struct ui_request *req, int status, const char *error)
{
	const char *name = request_batch(req, "name"), *profile = request_field(req, "profile");
	const struct json *batch = name ? request_query(req, SQL(ui_batch), name) : nullptr;
	const char *refusal = name ? new_batch_refusal(req, name, batch) : nullptr;
	const char *origin = name && !refusal ? origin_of(req, name) : nullptr;

	if (!profile)
		profile = default_profile(req, batch ? name : nullptr);
	request_put(req, "error", error);
	request_put(req, "refusal", refusal);
	if (str_is(member_str(batch, "hold"), "released") && !new_batch_refusal(req, name, nullptr))
		new_batch_put_corrections(req, name);
	request_put(req, "batch", refusal ? nullptr : name);
	request_put(req, "profile", profile);
	request_put(req, "origin", origin);
	request_put(req, "own_profile", origin ? default_profile(req, origin) : nullptr);
	template_add_bool(req->data, "has_batch", batch != nullptr);
	request_put_profiles(req, profile, request_query(req, SQL(ui_new_batch_costs), "5000"));
	profiles_free(profiles_open(
		req->ui->setup.settings, nullptr,
		&(struct diagnostics){.report = put_profile_error, .owner = req->data}));
	request_page(req, status, "new_batch",
		     origin ? tr(req, "Upload a corrected file", nullptr)
			    : tr(req, "New batch", nullptr));
}

/* Like uploads_borrow(), but not for an upload whose batch has started, because it has no file. */
static bool borrow_file(struct ui_request *req, struct upload *upload)
{
	if (!uploads_borrow(req, upload))
		return false;
	if (upload->fd < 0)
		uploads_return(req, nullptr);
	return upload->fd >= 0;
}

static void put_kept_file(struct ui_request *req, const struct upload *upload)
{
	request_put(req, "upload", upload->id);
	request_put(req, "file_name", upload->file_name);
}

static void show_form(struct ui_request *req)
{
	struct upload upload;

	if (borrow_file(req, &upload)) {
		uploads_return(req, nullptr);
		put_kept_file(req, &upload);
	}
	new_batch_form(req, HTTP_OK, nullptr);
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

/* Browsers send each quotation mark in a file's name as %22. */
static struct str restore_quotes(struct arena *a, struct str name)
{
	struct buf restored = BUF(name.n + 1);

	for (size_t i = 0; i < name.n; i++) {
		const bool is_quote = str_starts(str_sub(name, i, name.n), "%22");

		buf_str(&restored, is_quote ? STR_OF("\"") : str_sub(name, i, 1));
		i += is_quote ? strlen("22") : 0;
	}
	return arena_take(a, &restored);
}

static struct str base_name(struct str path)
{
	for (size_t i = path.n; i > 0; i--)
		if (path.p[i - 1] == '/' || path.p[i - 1] == '\\')
			return str_sub(path, i, path.n);
	return path;
}

static void add_own_options(struct ui_request *req, const struct upload *upload,
			    struct submit_options *options)
{
	struct str ids = str_c(upload->again_ids), id;
	const char **again_id = arena_array(req->a, const char *, str_count(ids, '\n') + 1);

	options->profile = upload->profile;
	options->batch = upload->batch;
	options->answers = upload->answers;
	options->again = upload->again;
	options->restores = upload->restores;
	options->again_id = again_id;
	options->absence = upload->absence;
	options->counts_absent = true;
	options->omits_empty_batch = upload->origin && !upload->is_known_batch;
	while (str_part(&ids, "\n", &id))
		if (str_trim(id).n)
			again_id[options->n_again_id++] = arena_str(req->a, str_trim(id)).p;
}

/* A file's name suggests its format, and its invalid rows are recorded under it. So submit() reads
 * its standard input through a link with that name, if one can be made. */
bool new_batch_submit(struct ui_request *req, const struct upload *upload,
		      struct submit_options options, struct submit_result *result, struct err *err)
{
	static const char input[] = "/dev/stdin"; /* unlike "-", it has its format detected */
	char directory[] = P_tmpdir "/draftmill-upload-XXXXXX";
	const bool has_directory = mkdtemp(directory);
	const char *link = file_path(req->a, directory, upload->file_name);
	const bool has_link = has_directory && symlink(input, link) == 0;
	const char *path = has_link ? link : input;

	options.file = &path;
	add_own_options(req, upload, &options);
	lseek(upload->fd, 0, SEEK_SET);
	const bool has_result = submit_in_process(req, &options, upload->fd, result, err);

	if (has_link)
		unlink(link);
	if (has_directory)
		rmdir(directory);
	return has_result;
}

/* A new batch will have a budget, which decides where replacements go. Its amount does not. */
struct submit_options new_batch_preview_options(const struct upload *upload)
{
	return (struct submit_options){.is_dry_run = true,
				       .has_preview = true,
				       .has_budget = !upload->is_known_batch,
				       .budget_micro_usd = upload->is_known_batch ? 0 : ANY_BUDGET,
				       .allows_empty = upload->needs_allow_empty};
}

static const char *run_preview(struct ui_request *req, const struct upload *upload, struct str *out)
{
	struct submit_result result;
	struct err err;

	if (!new_batch_submit(req, upload, new_batch_preview_options(upload), &result, &err))
		return translate_error(req, err.code, err.text);
	if (result.status == EXIT_TEMPORARY)
		return tr(req, "Some rows could not be checked. Try again.", nullptr);
	*out = request_json_text(req, result.counts);
	return nullptr;
}

static bool lacks_usable_rows(struct ui_request *req, struct str preview)
{
	return str_is(member_str(json_get(request_parse(req, preview), "accident"), "code"),
		      "no_usable_rows");
}

/* Only a preview without the user's choices says what each of those would change. */
const char *new_batch_preview(struct ui_request *req, struct upload *upload)
{
	upload->n_previews++;
	upload->needs_allow_empty = false;
	const char *error = run_preview(req, upload, &upload->counts);

	if (!error && lacks_usable_rows(req, upload->counts)) {
		upload->needs_allow_empty = true;
		error = run_preview(req, upload, &upload->counts);
	}
	upload->plain = upload->counts;
	if (error || (!upload->again && upload->absence == ABSENCE_KEEPS))
		return error;
	struct upload plain = *upload;

	plain.again = false;
	plain.absence = ABSENCE_KEEPS;
	return run_preview(req, &plain, &upload->plain);
}

/* ---- the name ---- */

const char *new_batch_free_name(struct ui_request *req, const char *wanted)
{
	const struct json *name = request_query(req, SQL(ui_new_batch_name), wanted);

	return name ? json_str(name).p : wanted;
}

/* Drops the extension. */
static struct str stem_of(struct str path)
{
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

/* Makes an upload of the request's file. Returns NULL, or a sentence if no profile can read it. */
static const char *take_file(struct ui_request *req, struct upload *upload)
{
	const char *path = request_field(req, "file");
	const struct str base = restore_quotes(req->a, base_name(str_c(path ? path : "")));
	struct err err;

	*upload = (struct upload){.file_name = arena_str(req->a, str_cut(base, NAME_BYTES_MAX)).p,
				  .fd = req->exchange->file.fd};
	if (!path && request_field(req, "upload"))
		return tr(req, "This upload has expired. Choose the file again.", nullptr);
	if (req->exchange->file.n == 0)
		return tr(req, "Choose a file that is not empty.", nullptr);
	if (req->exchange->file.n <= HTTP_FILE_BYTES_MAX && decompress(upload->fd, &err) != ST_OK)
		return join_sentences(req, tr(req, "The file cannot be read.", nullptr),
				      translate_error(req, err.code, err.text));
	if (req->exchange->file.n > HTTP_FILE_BYTES_MAX || count_lines(upload->fd) > LINES_MAX)
		return tr(req, "The file has more than {size} MiB or {n} lines. Split it.", "size",
			  format_count(req, HTTP_FILE_BYTES_MAX >> 20), "n",
			  format_count(req, LINES_MAX), nullptr);
	return nullptr;
}

/* These two return a sentence, or NULL if nothing is wrong. */
static const char *check_form(struct ui_request *req, const struct upload *upload, struct str name)
{
	const char *own = upload->origin ? default_profile(req, upload->origin) : nullptr;
	const char *error = nullptr;

	if (!is_batch_name(name))
		return tr(req, "Enter a short batch name that does not begin with “eval:”.",
			  nullptr);
	if (own && strcmp(own, upload->profile) != 0)
		return tr(req,
			  "“{name}” has the profile {profile}, so its corrections need that too.",
			  "name", upload->origin, "profile", own, nullptr);
	profiles_free(request_profiles(req, upload->profile, &error));
	return error;
}

static const char *check_preview(struct ui_request *req, const struct upload *upload,
				 const struct json *preview)
{
	const struct json *missing = json_get(preview, "missing_columns");
	const int64_t n_rows = member_int(preview, "read");

	if (json_size(missing) && member_int(preview, "invalid") == n_rows)
		return tr(req, "The file has no “{column}” column, which {profile} requires.",
			  "column", json_str(json_item(missing, 0)).p, "profile", upload->profile,
			  nullptr);
	if (member_str(preview, "file_error").p)
		return join_sentences(req, tr(req, "The file cannot be read.", nullptr),
				      translate_error(req, member_str(preview, "file_error_code").p,
						      member_str(preview, "file_error").p));
	if (n_rows > 0 || member_int(preview, "absent"))
		return nullptr;
	return json_get(preview, "hidden_rows")
		       ? tr(req, "All of its rows are hidden, and so are skipped.", nullptr)
		       : tr(req, "The file has no rows below its header.", nullptr);
}

/* Has the form ask for the sheet or about its hidden rows, if that is why the file is refused. */
static bool ask_about_workbook(struct ui_request *req, const struct json *preview)
{
	const struct str code = member_str(preview, "file_error_code");
	const bool asks_sheet = str_is(code, "several_sheets") || str_is(code, "no_such_sheet");

	if (!asks_sheet && !str_is(code, "hidden_rows"))
		return false;
	request_put_json(req, asks_sheet ? "asks_sheet" : "asks_hidden",
			 json_get(preview, "workbook"));
	request_put(req, "question", translate_code(req, "errors", code.p));
	return true;
}

/* Previews the file with the form's profile and name, and returns whether it is accepted. If not,
 * *error is a sentence, or NULL if the form itself explains it, or asks a question. */
static bool preview_file(struct ui_request *req, struct upload *upload, const char **error)
{
	const char *profile = request_field(req, "profile");
	const char *typed_name = request_batch(req, "name");
	const struct str name = content_clean_batch(
		req->a, typed_name ? str_c(typed_name) : stem_of(str_c(upload->file_name)));
	const struct json *batch = typed_name ? request_query(req, SQL(ui_batch), name.p) : nullptr;
	const bool is_closed = typed_name && new_batch_refusal(req, name.p, batch);

	upload->profile = profile ? profile : "";
	upload->again = upload->restores = false;
	upload->absence = ABSENCE_KEEPS;
	upload->origin = typed_name && !is_closed ? origin_of(req, name.p) : nullptr;
	*error = check_form(req, upload, name);
	if (*error || req->failed || is_closed)
		return false;
	upload->is_known_batch = batch != nullptr;
	upload->batch = typed_name ? name.p : new_batch_free_name(req, name.p);
	*error = new_batch_preview(req, upload);
	if (*error)
		return false;
	const struct json *preview = request_parse(req, upload->counts);

	if (ask_about_workbook(req, preview))
		return false;
	*error = check_preview(req, upload, preview);
	return !*error;
}

static void receive(struct ui_request *req)
{
	struct upload upload;
	const bool is_kept = !request_field(req, "file") && borrow_file(req, &upload);
	const char *error = is_kept ? nullptr : take_file(req, &upload);

	if (error) {
		new_batch_form(req, HTTP_UNPROCESSABLE, error);
		return;
	}
	if (is_kept) /* or the answers are about another file */
		upload.answers = (struct sheet_answers){
			request_field(req, "sheet"),
			hidden_rows_named(str_c(request_field(req, "hidden_rows")))};
	upload.is_refused = !preview_file(req, &upload, &error);
	if (is_kept)
		uploads_return(req, &upload);
	else
		upload.id = uploads_add(req, &upload);
	if (upload.is_refused) {
		put_kept_file(req, &upload);
		new_batch_form(req, HTTP_UNPROCESSABLE, error);
		return;
	}
	request_redirect(req, request_link(req, "/new-batch/preview", "upload", upload.id));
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
		return nullptr;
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
		put_column(sample, input.filter[i].column, nullptr);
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
	new_batch_download(req, arena_take(req->a, &sample.header));
	profiles_free(profiles);
}

void new_batch_download(struct ui_request *req, struct str csv)
{
	req->exchange->status = HTTP_OK;
	req->exchange->type = "text/csv; charset=utf-8";
	/* Excel needs the byte order mark to read UTF-8. */
	req->exchange->body = arena_printf(req->a, UTF8_BOM "%.*s", STR_ARG(csv));
}

const struct page new_batch_page = {
	.section = &batches_page,
	.route = {{"GET", "/new-batch", show_form, FOR_OPERATORS},
		  {"POST", "/new-batch", receive, FOR_OPERATOR_UPLOADS},
		  {"GET", "/new-batch/sample.csv", download_sample, FOR_OPERATORS}},
};
