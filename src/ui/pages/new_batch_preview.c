/*
 * ui/pages/new_batch_preview.c - step 2 of a new batch: shows the preview, and starts the batch.
 *
 * Starting twice is harmless, because submitting is idempotent.
 */
#include "new_batch.h"

#include "base/format/csv.h"
#include "base/number/decimal.h"
#include "ui/commands.h"

#include <math.h>

enum { INVALID_SHOWN_MAX = 50 };

/* The suggested budget leaves this much room above the estimate, plus the limits of this many jobs.
 * Those cover several crashes of `draftmill local`, each of which interrupts about 32 calls. */
static const double BUDGET_MARGIN = 1.4, SPARE_JOBS = 64;

/* Returns false after it has responded. Otherwise the caller returns the upload. */
static bool borrow(struct ui_request *req, struct upload *upload)
{
	if (!uploads_borrow(req, upload)) {
		new_batch_form(req, HTTP_NOT_FOUND,
			       tr(req, "This upload has expired. Choose the file again.", NULL));
		return false;
	}
	if (upload->fd >= 0)
		return true;
	uploads_return(req, UPLOAD_VIEWED);
	request_redirect(req, request_link(req, "/batch", "name", upload->batch));
	return false;
}

static double forecast_of(const struct json *preview, const char *key)
{
	const struct json *value = json_get(json_get(preview, "forecast"), key);

	return value ? json_double(value) : 0;
}

static const char *explain_no_value(struct ui_request *req, struct str cell)
{
	if (!cell.p)
		return tr(req, "The value is required, but the file has no such column.", NULL);
	if (!cell.n)
		return tr(req, "The value is required, but the cell is empty.", NULL);
	return tr(req, "The value is required, but “{cell}” counts as empty.", "cell", cell.p,
		  NULL);
}

/* Returns a sentence, which continues the cell if *follows_cell is set. */
static const char *problem_of(struct ui_request *req, const struct json *row, bool *follows_cell)
{
	const struct str problem = member_str(row, "problem"), cell = member_str(row, "cell");
	const char *code = member_str(row, "code").p;

	*follows_cell = false;
	if (!problem.p)
		return tr(req, "Row {row} has the same ID.", "row",
			  format_count(req, member_int(row, "same_id_row")), NULL);
	if (str_is(str_c(code), "no_value"))
		return explain_no_value(req, cell);
	const char *predicate = translate_code(req, "cell_errors", code);

	*follows_cell = cell.n && !translate_code(req, "errors", code);
	if (predicate)
		return predicate;
	return *follows_cell ? arena_printf(req->a, "%s.", problem.p).p
			     : translate_error(req, code, problem.p);
}

static void put_invalid_rows(struct ui_request *req, const struct json *rows)
{
	json_open(&req->data, "shown_rows", '[');
	for (size_t i = 0; i < json_size(rows) && i < INVALID_SHOWN_MAX; i++) {
		const struct json *row = json_item(rows, i);
		bool follows_cell;

		json_open(&req->data, NULL, '{');
		json_put_int(&req->data, "row", member_int(row, "row"));
		request_put(req, "column", member_str(row, "column").p);
		request_put(req, "problem", problem_of(req, row, &follows_cell));
		request_put(req, "cell", follows_cell ? member_str(row, "cell").p : NULL);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
	json_put_int(&req->data, "n_shown",
		     json_size(rows) > INVALID_SHOWN_MAX ? INVALID_SHOWN_MAX : 0);
	json_put_int(&req->data, "n_listed", (int64_t)json_size(rows));
}

static void put_example(struct ui_request *req, const struct json *examples)
{
	const size_t n = json_size(examples);
	int64_t i = 0;

	if (n == 0)
		return;
	(void)str_to_int(str_c(request_field(req, "example")), 0, (int64_t)n - 1, &i);
	request_put_json(req, "example", json_item(examples, (size_t)i));
	if (n > 1)
		request_put(req, "next_example", format_count(req, (i + 1) % (int64_t)n));
}

/* The budget under which the batch API needs no extra rounds, or 0. */
static double one_round_usd(const struct json *preview)
{
	const struct json *value = json_get(json_get(json_get(preview, "forecast"), "batch_api"),
					    "one_round_budget_usd");

	return value ? json_double(value) : 0;
}

/* The budget of the incomplete batch that this upload completes, or 0 for a new batch. If it has no
 * budget, this is the most that its jobs can cost. */
static double earlier_budget_usd(struct ui_request *req, const char *batch, double job_limit_usd)
{
	const struct json *usd = request_query(req, SQL(ui_new_batch_budget), batch,
					       arena_printf(req->a, "%f", job_limit_usd).p);

	return usd ? json_double(usd) : 0;
}

static void put_cost(struct ui_request *req, const char *batch, const struct json *preview)
{
	const double n_jobs = fmax(1, forecast_of(preview, "jobs"));
	const double expected = forecast_of(preview, "expected_usd");
	const double most = forecast_of(preview, "max_usd");
	const bool is_batched =
		member_bool(json_get(json_get(preview, "forecast"), "batch_api"), "chosen");
	const double ample = ceil(expected * BUDGET_MARGIN + SPARE_JOBS * most / n_jobs);
	const double least = fmax(is_batched ? one_round_usd(preview) : 0,
				  earlier_budget_usd(req, batch, most / n_jobs));
	const double budget = fmax(expected ? fmin(ample, most) : most, least);
	const char *typed = request_field(req, "budget");

	if (forecast_of(preview, "days"))
		json_put_int(&req->data, "n_days", llround(forecast_of(preview, "days")));
	json_put_usd(&req->data, "mean_usd", llround(expected / n_jobs * ONE_USD));
	json_put_usd(&req->data, "limit_usd", llround(most / n_jobs * ONE_USD));
	request_put(req, "budget",
		    typed ? typed
			  : arena_printf(req->a, "%.2f", ceil(budget * 100 - 1e-6) / 100).p);
	json_put_bool(&req->data, "holds", !typed || request_field(req, "hold"));
	json_put_bool(&req->data, "uses_batch_api", request_field(req, "batch_api"));
}

static void put_languages(struct ui_request *req, const struct json *codes)
{
	json_open(&req->data, "language_list", '[');
	for (size_t i = 0; i < json_size(codes); i++) {
		json_open(&req->data, NULL, '{');
		json_put_str(&req->data, "code", json_str(json_item(codes, i)));
		json_put_bool(&req->data, "is_first", i == 0);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

static void respond(struct ui_request *req, int status, const struct upload *upload,
		    const struct json *preview)
{
	request_put(req, "upload", upload->id);
	request_put(req, "file_name", upload->file_name);
	request_put(req, "profile", upload->profile);
	request_put(req, "batch", upload->batch);
	request_put_json(req, "preview", preview);
	json_put_int(&req->data, "n_known",
		     member_int(preview, "duplicates") + member_int(preview, "changed"));
	put_languages(req, json_get(preview, "languages"));
	put_example(req, json_get(preview, "examples"));
	put_invalid_rows(req, json_get(preview, "invalid_rows"));
	put_cost(req, upload->batch, preview);
	request_page(req, status, "new_batch_preview",
		     tr(req, "Preview {batch}", "batch", upload->batch, NULL));
}

static void show(struct ui_request *req)
{
	struct upload upload;

	if (!borrow(req, &upload))
		return;
	uploads_return(req, UPLOAD_VIEWED);
	respond(req, HTTP_OK, &upload, request_parse(req, upload.preview));
}

static void download_invalid(struct ui_request *req)
{
	struct buf csv = BUF(PAGE_BYTES_MAX);
	struct upload upload;

	if (!borrow(req, &upload))
		return;
	uploads_return(req, UPLOAD_VIEWED);
	const struct json *rows = json_get(request_parse(req, upload.preview), "invalid_rows");

	buf_puts(&csv, "row,column,value,problem\r\n");
	for (size_t i = 0; i < json_size(rows); i++) {
		const struct json *row = json_item(rows, i);

		buf_int(&csv, member_int(row, "row"));
		csv_put_cell(&csv, member_str(row, "column"), false);
		csv_put_cell(&csv, member_str(row, "cell"), false);
		csv_put_cell(&csv, str_c(problem_of(req, row, &(bool){false})), false);
		buf_puts(&csv, "\r\n");
	}
	new_batch_download(req, &csv);
}

/* ---- starting ---- */

/* Returns true after it has added a warning that the user has not seen for this amount. */
static bool warn_of_budget(struct ui_request *req, const struct json *preview, int64_t micro_usd)
{
	const struct json *discounted =
		json_get(json_get(json_get(preview, "forecast"), "batch_api"), "with_usd");
	const double usd = (double)micro_usd / ONE_USD;
	const double expected = discounted && request_field(req, "batch_api")
					? json_double(discounted)
					: forecast_of(preview, "expected_usd");

	if (usd >= expected ||
	    str_is(str_c(request_field(req, "warned_budget")), request_field(req, "budget")))
		return false;
	json_open(&req->data, "warning", '{');
	json_put_int(&req->data, "n_covered",
		     (int64_t)(forecast_of(preview, "jobs") * usd / expected));
	json_close(&req->data, '}');
	return true;
}

/* A translated error has no numbers, so this adds the amount to the one about rounds. */
static const char *explain_failure(struct ui_request *req, const struct json *preview,
				   const struct err *err)
{
	const char *sentence = translate_error(req, err->code, err->text);

	if (strcmp(err->code, "too_many_rounds") != 0)
		return sentence;
	const int64_t enough = llround(one_round_usd(preview) * ONE_USD);

	return join_sentences(req, sentence,
			      tr(req,
				 "A budget of {amount} is enough; only what is used is charged.",
				 "amount", usd_format(enough).text, NULL));
}

static enum upload_result submit(struct ui_request *req, const struct upload *upload,
				 const struct json *preview, const char **error)
{
	if (!upload->was_tried &&
	    strcmp(new_batch_free_name(req, upload->batch), upload->batch) != 0) {
		*error = tr(req, "A batch named “{name}” already exists. Choose another name.",
			    "name", upload->batch, NULL);
		return UPLOAD_VIEWED;
	}
	if (req->failed)
		return UPLOAD_VIEWED;
	const char *option[SUBMIT_OPTIONS_MAX] = {
		command_option(req, "budget", request_field(req, "budget"))};
	struct err err;
	int n = 1;

	if (request_field(req, "hold"))
		option[n++] = "--hold";
	if (request_field(req, "batch_api"))
		option[n] = "--batch-api";
	const struct json *counts = new_batch_submit(req, upload, option, &err);

	if (!counts) {
		*error = explain_failure(req, preview, &err);
		/* If it did not create the batch, someone else still may. */
		return strcmp(new_batch_free_name(req, upload->batch), upload->batch)
			       ? UPLOAD_TRIED
			       : UPLOAD_VIEWED;
	}
	if (member_int(counts, "undelivered") == 0)
		return UPLOAD_STARTED;
	*error = tr(req, "{n} jobs could not be queued. Start again to retry; no job runs twice.",
		    "n", format_count(req, member_int(counts, "undelivered")), NULL);
	return UPLOAD_TRIED;
}

static void start(struct ui_request *req)
{
	enum upload_result result = UPLOAD_VIEWED;
	const char *error = NULL;
	struct upload upload;
	int64_t micro_usd;

	if (!borrow(req, &upload))
		return;
	const struct json *preview = request_parse(req, upload.preview);

	if (!usd_read(str_c(request_field(req, "budget")), &micro_usd) || micro_usd == 0)
		error = tr(req, "Enter the budget in US dollars, such as 50 or 0.50.", NULL);
	else if (forecast_of(preview, "jobs") > 0 && !warn_of_budget(req, preview, micro_usd))
		result = submit(req, &upload, preview, &error);
	uploads_return(req, result);
	if (result == UPLOAD_STARTED) {
		request_redirect(req, request_link(req, "/batch", "name", upload.batch));
		return;
	}
	request_put(req, "error", error);
	respond(req, error ? HTTP_UNPROCESSABLE : HTTP_OK, &upload, preview);
}

static void discard(struct ui_request *req)
{
	if (uploads_borrow(req, &(struct upload){.fd = -1}))
		uploads_return(req, UPLOAD_DISCARDED);
	request_redirect(req, "/batches");
}

const struct page new_batch_preview_page = {
	.section = &batches_page,
	.route = {{"GET", "/new-batch/preview", show, FOR_OPERATORS},
		  {"GET", "/new-batch/invalid.csv", download_invalid, FOR_OPERATORS},
		  {"POST", "/new-batch/start", start, FOR_OPERATORS},
		  {"POST", "/new-batch/discard", discard, FOR_OPERATORS}},
};
