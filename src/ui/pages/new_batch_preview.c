/*
 * ui/pages/new_batch_preview.c - step 2 of an upload: shows the preview, and submits the file.
 *
 * A file is submitted only with the options of the preview that the user has seen, and only if a
 * fresh preview does no more than that one. Starting twice is harmless, because submitting is
 * idempotent.
 */
#include "new_batch.h"

#include "base/number/decimal.h"
#include "ui/passages.h"

#include <math.h>

enum { INVALID_SHOWN_MAX = 50 };

/* The suggested budget leaves this much room above the estimate, plus the worst case of this many
 * calls. Those cover several crashes of `draftmill local`, each of which interrupts about 32. */
static const double BUDGET_MARGIN = 1.4, SPARE_CALLS = 128;
/* An estimate without earlier jobs needs more room, because it leaves out reasoning. */
static const double FIRST_BUDGET_MARGIN = 3;

/* A fresh preview may exceed the one that was shown by this factor. Otherwise a file could not be
 * started while another batch is finishing jobs with its ids. */
static const double DRIFT_MAX = 1.02;

static void redirect_to_result(struct ui_request *req, const struct upload *upload)
{
	const char *link = request_link(req, "/batch", "name", upload->batch);

	request_redirect(req, request_link(req, link, "upload", upload->id));
}

/* For upload_effects.html. */
static void put_has_effects(struct ui_request *req, const struct json *counts)
{
	static const char *const effects[] = {"stopped_emails", "stopped_retries", "waiting",
					      "opted_out",	"conflicting",	   "look_alike",
					      nullptr};
	bool has_effects = false;

	for (const char *const *key = effects; *key; key++)
		has_effects |= member_int(counts, *key) != 0;
	template_add_bool(req->data, "has_effects", has_effects);
}

void new_batch_put_result(struct ui_request *req, const char *batch)
{
	struct upload upload;

	if (!uploads_borrow(req, &upload))
		return;
	uploads_return(req, nullptr);
	if (upload.fd >= 0 || strcmp(upload.batch, batch) != 0)
		return;
	const struct json *counts = request_parse(req, upload.counts);

	request_put(req, "file_name", upload.file_name);
	request_put_json(req, "uploaded", counts);
	put_has_effects(req, counts);
	request_put_json(req, "listed", request_parse(req, upload.listed));
}

/* Returns false after it has responded. Otherwise the caller returns the upload. */
static bool borrow(struct ui_request *req, struct upload *upload)
{
	if (!uploads_borrow(req, upload)) {
		new_batch_form(req, HTTP_NOT_FOUND,
			       tr(req, "This upload has expired. Choose the file again.", nullptr));
		return false;
	}
	if (upload->fd >= 0 && !upload->is_refused)
		return true;
	uploads_return(req, nullptr);
	if (upload->is_refused)
		request_redirect(req, request_link(req, "/new-batch", "upload", upload->id));
	else
		redirect_to_result(req, upload);
	return false;
}

static double number_of(const struct json *object, const char *key)
{
	const struct json *value = json_get(object, key);

	return value && json_kind(value) != JSON_NULL ? json_double(value) : 0;
}

static double forecast_of(const struct json *preview, const char *key)
{
	return number_of(json_get(preview, "forecast"), key);
}

/* ---- what the upload would do ---- */

struct outlook {
	const struct json *preview;
	const struct json *plain;    /* see struct upload */
	const struct json *batch;    /* the one that it goes to, or NULL if that is new */
	const char *refusal;	     /* why its batch cannot take it, or NULL */
	const struct json *accident; /* which only --again gets past, or NULL */
	const struct json *older;    /* The file would undo a later one, unless it is restored. */
	int64_t n_second, n_retried; /* rows that --again gives a second output, and its others */
	bool has_up_to_date;	     /* under `once_per: change`, where no output is a second one */
	int64_t n_absent;	     /* pending outputs that have no row in the file */
	int64_t n_elsewhere;	     /* those of them in other batches than a corrected one */
	bool asks_absent;	     /* whether to keep or cancel the rest */
	bool can_start;
};

/* Returns the preview's accident if it is a repeat of an older file, or if it is not. */
static const struct json *accident_of(const struct json *preview, bool is_older_input)
{
	const struct json *accident = json_get(preview, "accident");

	return str_is(member_str(accident, "code"), "older_input") == is_older_input ? accident
										     : nullptr;
}

static struct outlook outlook_of(struct ui_request *req, const struct upload *upload)
{
	const struct json *preview = request_parse(req, upload->counts);
	const struct json *plain = request_parse(req, upload->plain);
	const struct json *batch = request_query(req, SQL(ui_batch), upload->batch);
	struct outlook o = {.preview = preview,
			    .plain = plain,
			    .batch = upload->is_known_batch ? batch : nullptr,
			    .refusal = new_batch_refusal(req, upload->batch, batch),
			    .accident = accident_of(plain, false),
			    .older = accident_of(preview, true),
			    .has_up_to_date = member_int(plain, "up_to_date") > 0,
			    .n_second = member_int(plain, "second"),
			    .n_retried = member_int(plain, "needs_again") -
					 member_int(plain, "needs_again_released")};
	/* A batch remembers its invalid rows, so a file can correct just that list. */
	const bool has_effect =
		forecast_of(preview, "jobs") > 0 || member_int(preview, "canceled") ||
		member_bool(preview, "affects_doubts") ||
		(o.batch && (member_int(preview, "invalid") || member_int(batch, "n_invalid")));

	if (batch && !upload->is_known_batch)
		o.refusal = tr(req, "A batch named “{name}” was created after this preview.",
			       "name", upload->batch, nullptr);
	o.n_absent = member_int(plain, "absent");
	o.n_elsewhere = upload->origin ? member_int(plain, "absent_elsewhere") : o.n_absent;
	o.asks_absent = o.n_absent > o.n_elsewhere && member_bool(preview, "can_complete");
	o.can_start = has_effect && !o.refusal && !o.older && (upload->again || !o.accident);
	return o;
}

static bool exceeds(double now, double shown)
{
	return now > shown * DRIFT_MAX;
}

static bool does_more(const struct outlook *now, const struct outlook *shown, bool again)
{
	static const char *const effects[] = {"canceled", "stopped_emails", "stopped_retries",
					      "waiting", nullptr};

	for (const char *const *key = effects; *key; key++)
		if (exceeds(number_of(now->preview, *key), number_of(shown->preview, *key)))
			return true;
	return exceeds(forecast_of(now->preview, "jobs"), forecast_of(shown->preview, "jobs")) ||
	       exceeds((double)(now->n_absent - now->n_elsewhere),
		       (double)(shown->n_absent - shown->n_elsewhere)) ||
	       (again && (exceeds((double)now->n_second, (double)shown->n_second) ||
			  exceeds((double)now->n_retried, (double)shown->n_retried)));
}

/* The answer about the pending outputs that have no row. */
static bool has_chosen(struct ui_request *req, const char *answer)
{
	return str_is(str_c(request_field(req, "absent")), answer);
}

/* Other batches lose their outputs only through the answer that names them. */
static enum absence chosen_absence(struct ui_request *req)
{
	if (has_chosen(req, "cancel"))
		return ABSENCE_CANCELS_OWN;
	return has_chosen(req, "cancel_all") ? ABSENCE_CANCELS_ALL : ABSENCE_KEEPS;
}

/* Returns the IDs to write again, one in each line: those in the form's list, and those of the rows
 * that are checked. NULL: there are none. */
static const char *chosen_ids(struct ui_request *req)
{
	struct buf ids = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < req->exchange->n_field; i++) {
		const struct http_pair *field = &req->exchange->field[i];
		const struct str value = str_trim(str_c(field->value));

		if (str_starts(str_c(field->name), "again_id") && value.n)
			buf_printf(&ids, "%s%.*s", ids.n ? "\n" : "", STR_ARG(value));
	}
	return ids.n ? arena_take(req->a, &ids).p : nullptr;
}

/* ---- the page ---- */

static const char *explain_no_value(struct ui_request *req, struct str cell)
{
	if (!cell.p)
		return tr(req, "The value is required, but the file has no such column.", nullptr);
	if (!cell.n)
		return tr(req, "The value is required, but the cell is empty.", nullptr);
	return tr(req, "The value is required, but “{cell}” counts as empty.", "cell", cell.p,
		  nullptr);
}

/* Returns a sentence, which continues the cell if *follows_cell is set. */
static const char *problem_of(struct ui_request *req, const struct json *row, bool *follows_cell)
{
	const struct str problem = member_str(row, "problem"), cell = member_str(row, "cell");
	const char *code = member_str(row, "code").p;

	*follows_cell = false;
	if (!problem.p)
		return tr(req, "Row {row} has the same ID but other values.", "row",
			  format_count(req, member_int(row, "same_id_row")), nullptr);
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
	for (size_t i = 0; i < json_size(rows) && i < INVALID_SHOWN_MAX; i++) {
		const struct json *row = json_item(rows, i);
		bool follows_cell;
		struct template_data *item = template_add_item(req->data, "shown_rows");

		template_add_members(item, row, (const char *const[]){"problem", "cell", nullptr});
		template_add_chars(item, "problem", problem_of(req, row, &follows_cell));
		template_add_chars(item, "cell",
				   follows_cell ? member_str(row, "cell").p : nullptr);
	}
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
	return number_of(json_get(json_get(preview, "forecast"), "batch_api"),
			 "one_round_budget_usd");
}

static int64_t whole_cents(double usd)
{
	return usd_ceil_to_cent(llround(fmax(usd * ONE_USD, 1)));
}

/* The new jobs that cost money, or 1 if none does. */
static double paid_jobs(const struct json *preview)
{
	return fmax(1, forecast_of(preview, "jobs") - forecast_of(preview, "standard_jobs"));
}

/* Suggests a budget for a new batch, or for one whose own is too small. It covers the jobs that
 * such a batch has yet to finish too. @typed is a budget that the form keeps, or NULL. */
static void put_cost(struct ui_request *req, const struct outlook *o, const char *typed)
{
	const double n_new = paid_jobs(o->preview);
	const double n_jobs = n_new + number_of(o->batch, "n_left");
	const double mean = forecast_of(o->preview, "expected_usd") / n_new;
	const double limit = forecast_of(o->preview, "max_usd") / n_new;
	const bool is_assumed = json_get(json_get(o->preview, "forecast"), "assumed");
	const double probable = n_jobs * mean * (is_assumed ? FIRST_BUDGET_MARGIN : BUDGET_MARGIN);
	const double spent = number_of(o->batch, "spent_usd");
	const bool is_batched =
		member_bool(json_get(json_get(o->preview, "forecast"), "batch_api"), "chosen") ||
		request_field(req, "batch_api");
	const double least = fmax(forecast_of(o->preview, "enough_usd"),
				  is_batched ? one_round_usd(o->preview) : 0);
	const double most = n_jobs * limit;
	const double worst_call = forecast_of(o->preview, "max_first_drafts_usd") / n_new;
	const double spare = fmax(limit, SPARE_CALLS * worst_call);
	const int64_t ample = whole_cents(fmax(least, spent + fmin(ceil(probable + spare), most)));
	const double needed = fmax(least, spent + fmin(probable + limit, most));

	template_add_usd(req->data, "mean_usd", llround(mean * ONE_USD));
	template_add_usd(req->data, "limit_usd", llround(limit * ONE_USD));
	template_add_usd(req->data, "ample_usd", ample);
	request_put(req, "budget",
		    typed && !o->batch ? typed
				       : arena_printf(req->a, "%.2f", (double)ample / ONE_USD).p);
	template_add_bool(req->data, "is_short", number_of(o->batch, "budget_usd") < needed);
	template_add_bool(req->data, "raises", typed);
	template_add_bool(req->data, "holds",
			  !request_field(req, "offered_hold") || request_field(req, "hold"));
	template_add_bool(req->data, "uses_batch_api", request_field(req, "batch_api"));
}

/* Adds the rows that a preview has @listed as absent, from position @first to before @end. */
static void put_absent_rows(struct template_data *out, const char *key, const struct json *listed,
			    int64_t first, int64_t end)
{
	struct template_data *rows = template_add_list(out, key);

	for (int64_t i = 0, n = 0; i < (int64_t)json_size(listed) && n < end; i++) {
		const struct json *row = json_item(listed, (size_t)i);

		if (str_is(member_str(row, "count"), "absent") && n++ >= first)
			template_add_json(rows, nullptr, row);
	}
}

/* Only the outputs of other batches are kept without asking. A preview lists those last. */
static void put_absent(struct ui_request *req, struct template_data *out,
		       const struct upload *upload, const struct outlook *o)
{
	const struct json *listed = json_get(o->plain, "listed");
	const int64_t n_own = o->n_absent - o->n_elsewhere;
	const char *answer = has_chosen(req, "keep") || !o->asks_absent ? "keep" : nullptr;

	if (upload->absence != ABSENCE_KEEPS)
		answer = upload->absence == ABSENCE_CANCELS_ALL && o->n_elsewhere ? "cancel_all"
										  : "cancel";
	template_add_int(out, "n_absent", o->n_absent);
	template_add_int(out, "n_own", n_own);
	template_add_int(out, "n_elsewhere", o->n_elsewhere);
	template_add_chars(out, "answer", answer);
	template_add_bool(out, "is_folded",
			  !n_own && upload->absence == ABSENCE_KEEPS && o->can_start);
	put_absent_rows(out, "own_rows", listed, 0, n_own);
	put_absent_rows(out, "other_rows", listed, n_own, o->n_absent);
	template_add_json(out, "absent_batches", json_get(o->plain, "batches"));
}

static void put_options(struct ui_request *req, const struct upload *upload,
			const struct outlook *o)
{
	const bool offers_all =
		upload->again || o->accident || member_int(o->preview, "needs_again");
	const bool has_declined =
		member_int(o->preview, "rejected") || member_int(o->preview, "withdrawn");
	const bool offers_again = offers_all || upload->again_ids ||
				  member_int(o->preview, "look_alike") ||
				  (has_declined && str_is(member_str(o->batch, "hold"), "held"));

	if (!offers_again && !o->n_absent)
		return;

	struct template_data *options = template_add_object(req->data, "options");

	template_add_bool(options, "offers_again", offers_again);
	template_add_bool(options, "offers_all", offers_all);
	template_add_bool(options, "is_again", upload->again);
	template_add_chars(options, "again_ids", upload->again_ids);
	template_add_int(options, "n_second", o->n_second);
	template_add_int(options, "n_retried", o->has_up_to_date ? 0 : o->n_retried);
	template_add_int(options, "n_rewritten", o->has_up_to_date ? o->n_retried : 0);
	template_add_bool(options, "has_choice",
			  offers_again || (o->n_absent && member_bool(o->preview, "can_complete")));
	put_absent(req, options, upload, o);
}

/* Any other text is shown as it is. */
static void put_standard_markdown(struct ui_request *req, const struct json *emails)
{
	const struct json *email = json_size(emails) ? json_item(emails, 0) : nullptr;

	if (str_is(member_str(email, "format"), "markdown"))
		passages_put_marks(req, req->data, "standard_markdown", TEXT_MARKDOWN,
				   member_str(email, "text"), nullptr, false);
}

static void respond(struct ui_request *req, const struct upload *upload, const char *error,
		    const char *typed_budget)
{
	const struct outlook o = outlook_of(req, upload);
	const bool is_empty = member_int(o.preview, "read") == member_int(o.preview, "invalid");

	request_put(req, "error", error);
	request_put(req, "upload", upload->id);
	template_add_int(req->data, "n_previews", upload->n_previews);
	request_put(req, "file_name", upload->file_name);
	request_put(req, "sheet",
		    upload->answers.sheet ? upload->answers.sheet
					  : member_str(json_get(o.preview, "workbook"), "sheet").p);
	request_put(req, "profile", upload->profile);
	request_put(req, "name", upload->batch);
	request_put(req, "origin", upload->origin);
	request_put(req, "refusal", o.refusal);
	request_put_json(req, "corrected", o.batch);
	request_put_json(req, "likely_accident", o.accident);
	request_put_json(req, "older_input", o.older);
	template_add_bool(req->data, "restores", upload->restores);
	request_put_json(req, "preview", o.preview);
	template_add_bool(req->data, "can_start", o.can_start);
	template_add_bool(req->data, "is_empty", is_empty);
	template_add_bool(req->data, "only_cancels",
			  is_empty && o.can_start && member_int(o.preview, "canceled"));
	template_add_bool(req->data, "needs_allow_empty", upload->needs_allow_empty);
	put_has_effects(req, o.preview);
	put_options(req, upload, &o);
	put_example(req, json_get(o.preview, "examples"));
	put_standard_markdown(req, json_get(o.preview, "standard_email"));
	put_invalid_rows(req, json_get(o.preview, "invalid_rows"));
	put_cost(req, &o, typed_budget);
	request_page(req, error ? HTTP_UNPROCESSABLE : HTTP_OK, "new_batch_preview",
		     upload->origin ? tr(req, "Correct {batch}", "batch", upload->origin, nullptr)
				    : tr(req, "Preview {batch}", "batch", upload->batch, nullptr));
}

static void show(struct ui_request *req)
{
	struct upload upload;

	if (!borrow(req, &upload))
		return;
	uploads_return(req, nullptr);
	respond(req, &upload, nullptr, nullptr);
}

/* Previews the borrowed upload with the form's choices, returns it, and responds. */
static void preview_again(struct ui_request *req, const struct upload *upload)
{
	struct upload chosen = *upload;

	chosen.again = request_field(req, "again");
	chosen.restores = request_field(req, "restore");
	chosen.again_ids = chosen_ids(req);
	chosen.absence = chosen_absence(req);
	if (request_field(req, "as_new")) {
		chosen.batch = new_batch_free_name(req, upload->batch);
		chosen.origin = nullptr;
		chosen.is_known_batch = false;
	}
	const char *error = new_batch_preview(req, &chosen);

	uploads_return(req, error ? nullptr : &chosen);
	respond(req, error ? upload : &chosen, error, nullptr);
}

static void update(struct ui_request *req)
{
	struct upload upload;

	if (borrow(req, &upload))
		preview_again(req, &upload);
}

/* The page has only the first rows of each count, so this reads the file again for all of them. */
static void download_rows(struct ui_request *req)
{
	struct submit_result result;
	struct upload upload;

	if (!borrow(req, &upload))
		return;
	struct submit_options options = new_batch_preview_options(&upload);

	options.lists_rows = true;
	const bool has_result = new_batch_submit(req, &upload, options, &result, &(struct err){0});

	uploads_return(req, nullptr);
	if (has_result && result.status != EXIT_TEMPORARY)
		new_batch_download(req, result.rows);
	else
		respond(req, &upload,
			tr(req, "Some rows could not be checked. Try again.", nullptr), nullptr);
}

/* ---- starting ---- */

/* Returns true after it has added a warning that the user has not seen for this amount. */
static bool warn_of_budget(struct ui_request *req, const struct upload *upload,
			   const struct json *preview, int64_t micro_usd)
{
	const char *budget = request_field(req, "budget");
	const struct submit_options options = {.is_dry_run = true,
					       .has_budget = true,
					       .budget_micro_usd = micro_usd,
					       .batch_api = request_field(req, "batch_api")};
	struct submit_result result;

	if (micro_usd >= llround(forecast_of(preview, "enough_usd") * ONE_USD) ||
	    str_is(str_c(request_field(req, "warned_budget")), budget))
		return false;
	/* If this fails, so does the next preview, which explains why. */
	if (!new_batch_submit(req, upload, options, &result, &(struct err){0}))
		return false;
	const struct json *forecast = json_get(result.counts, "forecast");

	if (member_int(forecast, "covered_jobs") == member_int(forecast, "jobs"))
		return false;
	request_put_json(req, "warning", forecast);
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
				 "amount", usd_format(enough).text, nullptr));
}

/* A correction keeps the hold of its batch, and can only raise its budget. `holds` then makes
 * submit() fail if the batch has just been released. Returns NULL, or a sentence. */
static const char *submit_upload(struct ui_request *req, struct upload *upload,
				 const struct outlook *o, int64_t micro_usd)
{
	const bool sets_budget = micro_usd > llround(number_of(o->batch, "budget_usd") * ONE_USD);
	const bool holds = o->batch ? str_is(member_str(o->batch, "hold"), "held")
				    : request_field(req, "hold") != nullptr;
	const struct submit_options options = {.has_budget = sets_budget,
					       .budget_micro_usd = sets_budget ? micro_usd : 0,
					       .holds = holds,
					       .batch_api = request_field(req, "batch_api"),
					       .allows_empty = upload->needs_allow_empty &&
							       request_field(req, "allow_empty")};
	struct submit_result result;
	struct err err;
	const struct json *counts =
		new_batch_submit(req, upload, options, &result, &err) ? result.counts : nullptr;
	const bool has_batch = request_query(req, SQL(ui_batch_target), upload->batch);

	if (counts && !member_int(counts, "undelivered")) {
		upload->counts = request_json_text(req, counts);
		upload->listed = request_json_text(req, json_get(o->preview, "listed"));
		upload->plain = str_c(nullptr);
		if (!has_batch && upload->origin) /* the result is shown there */
			upload->batch = upload->origin;
		upload->fd = -1;
		return nullptr;
	}
	/* If it has created the batch, the next attempt completes that. */
	if (!upload->is_known_batch && has_batch) {
		upload->is_known_batch = true;
		upload->n_previews++;
	}
	if (!counts)
		return explain_failure(req, o->preview, &err);
	const char *sentence =
		tr(req, "{n} jobs could not be queued. Start again to retry; no job runs twice.",
		   "n", format_count(req, member_int(counts, "undelivered")), nullptr);

	return join_sentences(
		req, sentence,
		translate_error(req, nullptr, member_str(counts, "delivery_error").p));
}

/* Submits the file, unless a fresh preview does more than the user has seen. That preview then
 * replaces the upload's. Returns NULL, or a sentence. */
static const char *submit_as_shown(struct ui_request *req, struct upload *upload,
				   const struct outlook *shown, int64_t micro_usd)
{
	struct upload fresh = *upload;
	const char *error = new_batch_preview(req, &fresh);

	if (error)
		return error;
	const struct outlook now = outlook_of(req, &fresh);

	if (!req->failed && now.can_start && !does_more(&now, shown, upload->again) &&
	    fresh.needs_allow_empty == upload->needs_allow_empty)
		return submit_upload(req, upload, &now, micro_usd);
	*upload = fresh;
	return tr(req, "Nothing was started, because the numbers have changed. Check them again.",
		  nullptr);
}

static bool has_seen(struct ui_request *req, const struct upload *upload)
{
	int64_t n_previews;

	return str_to_int(str_c(request_field(req, "shown")), 0, INT32_MAX, &n_previews) &&
	       n_previews == upload->n_previews &&
	       upload->again == (request_field(req, "again") != nullptr) &&
	       upload->restores == (request_field(req, "restore") != nullptr) &&
	       str_eq(str_c(upload->again_ids), str_c(chosen_ids(req))) &&
	       upload->absence == chosen_absence(req);
}

static void start(struct ui_request *req)
{
	const char *budget = request_field(req, "budget"), *error = nullptr;
	struct upload upload;
	int64_t micro_usd = 0;

	if (!borrow(req, &upload))
		return;
	if (!has_seen(req, &upload)) {
		template_add_bool(req->data, "was_not_seen", true);
		preview_again(req, &upload);
		return;
	}
	const struct outlook shown = outlook_of(req, &upload);
	const bool needs_budget = !shown.batch && forecast_of(shown.preview, "jobs") > 0;

	if ((budget || needs_budget) && (!usd_read(str_c(budget), &micro_usd) || micro_usd == 0))
		error = tr(req, "Enter the budget in US dollars, such as 50 or 0.50.", nullptr);
	else if (shown.can_start && shown.asks_absent && upload.absence == ABSENCE_KEEPS &&
		 !has_chosen(req, "keep"))
		error = tr(req,
			   "Choose whether to keep or cancel the pending outputs that have no row.",
			   nullptr);
	else if (shown.can_start &&
		 !(needs_budget && warn_of_budget(req, &upload, shown.preview, micro_usd)))
		error = submit_as_shown(req, &upload, &shown, micro_usd);
	uploads_return(req, &upload);
	if (upload.fd < 0)
		redirect_to_result(req, &upload);
	else
		respond(req, &upload, error, budget);
}

static void discard(struct ui_request *req)
{
	if (uploads_borrow(req, &(struct upload){.fd = -1}))
		uploads_discard(req);
	request_redirect(req, "/batches");
}

const struct page new_batch_preview_page = {
	.section = &batches_page,
	.route = {{"GET", "/new-batch/preview", show, FOR_OPERATORS},
		  {"POST", "/new-batch/preview", update, FOR_OPERATORS},
		  {"GET", "/new-batch/rows.csv", download_rows, FOR_OPERATORS},
		  {"POST", "/new-batch/start", start, FOR_OPERATORS},
		  {"POST", "/new-batch/discard", discard, FOR_OPERATORS}},
};
