/*
 * ui/pages/rerun.c - runs a batch's jobs again, to replace them or to evaluate a profile.
 *
 * A rerun begins with a page that says what it will do, from a dry run. The next request
 * only starts it, and the batch's page shows how far the workers have come. With
 * `outputs`, it is a rerun of the released outputs of the batch's source.
 */
#include "ui/pages.h"

#include "base/number/decimal.h"
#include "batch/rerun/rerun.h"
#include "tools/eval/evaluation.h"
#include "ui/profile_files.h"

#include <stdatomic.h>

enum { SAMPLE_MAX = 100000 };
enum { RUNNING_MAX = 3 }; /* each rerun keeps a chunk of jobs in memory */

/* The members of the result of rerun_run() that the page shows. */
static const char *const counts[] = {"held",	"reviews",  "waiting", "overtaken", "invalid",
				     "started", "released", "passed",  "outdated",  nullptr};

static void respond(struct ui_request *req, int status, const char *title, const char *error)
{
	request_put(req, "batch", request_batch(req, "name"));
	request_put(req, "error", error);
	request_page(req, status, "rerun", title);
}

static void show_result(struct ui_request *req)
{
	int64_t n_requeued = 0;

	for (int i = 0; counts[i]; i++) {
		int64_t n = 0;

		(void)str_to_int(str_c(request_field(req, counts[i])), 0, INT32_MAX, &n);
		template_add_int(req->data, counts[i], n);
		if (str_among(str_c(counts[i]), (const char *[]){"held", "reviews", "waiting",
								 "released", nullptr}) >= 0)
			n_requeued += n;
	}
	template_add_int(req->data, "n_requeued", n_requeued);
	request_put(req, "source", request_field(req, "source"));
	request_put(req, "paused", request_field(req, "paused"));
	respond(req, HTTP_OK, tr(req, "Result of the rerun", nullptr), nullptr);
}

/* The changed profile may use a model that was added after the web UI started. */
static bool read_settings_again(struct context *ctx, const struct ui_setup *setup)
{
	struct diagnostics errors = context_diagnostics(ctx);

	if (!settings_read(ctx->a, setup->settings->path, setup->flag, setup->n_flag,
			   &ctx->settings, &errors))
		ctx->failure.status = EXIT_CONFIG;
	return !ctx->failure.status;
}

/* Returns the result of rerun_run(). Without one, it responds, and returns NULL. */
static const struct json *rerun(struct ui_request *req, bool is_dry_run)
{
	static atomic_int n_running;
	const char *name = request_batch(req, "name"), *refusal;
	const bool is_for_source = name && request_field(req, "outputs");
	const struct json *result = nullptr,
			  *source = is_for_source
					    ? request_query(req, SQL(rerun_source_of_batch), name)
					    : nullptr;

	if (!name || (is_for_source && !source)) {
		if (!req->failed)
			request_bad_form(req);
		return nullptr;
	}
	const struct rerun_options options = {.batch = source ? nullptr : name,
					      .source = source ? json_str(source).p : nullptr,
					      .from_scratch = request_field(req, "from_scratch"),
					      .is_confirmed = true,
					      .is_dry_run = is_dry_run};

	if (++n_running > RUNNING_MAX) {
		refusal = translate_error(req, "server_busy", "too many reruns are running");
	} else {
		struct context *ctx = request_context(req, "rerun");

		if (read_settings_again(ctx, &req->ui->setup))
			rerun_run(ctx, &options, &result);
		refusal = request_refusal(req);
	}
	n_running--;
	if (refusal)
		respond(req, HTTP_CONFLICT,
			is_dry_run ? tr(req, "The batch cannot be rerun", nullptr)
				   : tr(req, "The rerun did not finish", nullptr),
			refusal);
	return result;
}

static void show_forecast(struct ui_request *req, const struct json *forecast, const char *error)
{
	const bool from_scratch = request_field(req, "from_scratch");
	const bool is_for_source = json_get(forecast, "source");
	const int64_t n_jobs = is_for_source ? member_int(forecast, "released")
					     : member_int(forecast, "held") +
						       member_int(forecast, "reviews") +
						       member_int(forecast, "waiting");
	const int64_t n_paid =
		n_jobs - member_int(forecast, "unchanged") - member_int(forecast, "standard_text");

	request_put(req, "batch", request_batch(req, "name"));
	request_put(req, "error", error);
	request_put_json(req, "forecast", forecast);
	template_add_bool(req->data, "from_scratch", from_scratch);
	template_add_bool(req->data, "outputs", is_for_source);
	template_add_bool(req->data, "has_outputs", json_get(forecast, "batch_source"));
	template_add_int(req->data, "n_jobs", n_jobs);
	template_add_bool(req->data, "may_start", n_jobs > 0 || json_get(forecast, "sampled"));
	template_add_int(req->data, "n_unwritten",
			 n_paid - member_int(forecast, "repaired") -
				 member_int(forecast, "critiqued") -
				 member_int(forecast, "rewritten"));
	template_add_bool(req->data, "is_free", n_paid == 0);
	request_page(req, error ? HTTP_CONFLICT : HTTP_OK, "rerun_forecast",
		     from_scratch ? tr(req, "Rerun from scratch", nullptr)
				  : tr(req, "Rerun", nullptr));
}

static void rerun_get(struct ui_request *req)
{
	const struct json *forecast = rerun(req, true);

	if (forecast)
		show_forecast(req, forecast, nullptr);
}

/* Whether a rerun from scratch discards no more edits than its page said. If not, this responds. */
static bool may_discard(struct ui_request *req)
{
	const struct json *forecast = rerun(req, true);
	int64_t n_accepted = 0;

	(void)str_to_int(str_c(request_field(req, "edits_discarded")), 0, INT64_MAX, &n_accepted);
	if (!forecast || member_int(forecast, "edits_discarded") <= n_accepted)
		return forecast;
	show_forecast(req, forecast,
		      tr(req, "Nothing was rerun, because more drafts have been edited.", nullptr));
	return false;
}

static void rerun_post(struct ui_request *req)
{
	if (request_field(req, "from_scratch") && !may_discard(req))
		return;

	const struct json *result = rerun(req, false);

	if (!result)
		return;
	const char *batch = member_str(result, "batch").p; /* a new one, for a source */

	if (member_bool(result, "unfinished")) {
		request_redirect(req, request_link(req, "/batch", "name", batch));
		return;
	}

	const char *link = request_link(req, "/rerun/result", "name", batch);

	link = request_link(req, link, "source", json_get(result, "source") ? "1" : nullptr);
	for (int i = 0; counts[i]; i++)
		if (json_get(result, counts[i]))
			link = request_link(req, link, counts[i],
					    arena_int(req->a, member_int(result, counts[i])).p);
	request_redirect(req, request_link(req, link, "paused",
					   member_bool(result, "paused") ? "1" : nullptr));
}

static const char *explain_rejection(struct ui_request *req, const struct evaluation *evaluation)
{
	const struct json *missing = evaluation->missing_variables.p
					     ? request_parse(req, evaluation->missing_variables)
					     : nullptr;

	if (!json_size(missing))
		return tr(req, "The profile rejects the jobs of this batch: {reason}", "reason",
			  evaluation->rejection.text, nullptr);

	const char *text = join_sentences(
		req,
		tr(req,
		   "To evaluate those jobs anyway, make the variable optional or "
		   "give it a default.",
		   nullptr),
		tr(req, "To test a variable, upload a few rows that have it as a batch on hold.",
		   nullptr));

	for (size_t i = json_size(missing); i-- > 0;) {
		const struct json *one = json_item(missing, i);

		text = join_sentences(req,
				      tr(req,
					 "The candidate requires “{name}”, which is missing from "
					 "{n_missing} of {n_jobs} past jobs.",
					 "name", member_str(one, "name").p, "n_missing",
					 format_count(req, member_int(one, "n_missing")), "n_jobs",
					 format_count(req, member_int(one, "n_jobs")), nullptr),
				      text);
	}
	return text;
}

/* Returns the name of the evaluation, or NULL with a sentence in *error. */
static const char *start_evaluation(struct ui_request *req,
				    const struct evaluation_request *request, const char **error)
{
	struct profiles *profiles = request_profiles(req, request->profile, error);
	struct evaluation evaluation = {.batch = nullptr};
	struct err err;

	if (!profiles)
		return nullptr;

	const enum status status =
		evaluation_start(req->a, req->pg, profiles, request, &evaluation, &err);

	if (evaluation.is_refused)
		*error = arena_str(req->a, str_c(err.text)).p;
	else if (status != ST_OK)
		request_fail(req, &err);
	else if (evaluation.n_rejected)
		*error = explain_rejection(req, &evaluation);
	else
		*error = tr(req, "This batch has no finished jobs to evaluate.", nullptr);
	profiles_free(profiles);
	return req->failed ? nullptr : evaluation.batch;
}

/* Each evaluation costs money, so a form that is submitted twice leads to the first one. The lock
 * serializes a user's requests, and ends with the connection if a query fails. */
static const char *start_once(struct ui_request *req, const struct evaluation_request *request,
			      const char **error)
{
	const struct json *since = request_query(req, SQL(ui_evaluate_lock), request->actor);
	const struct json *earlier =
		since ? request_query(req, SQL(ui_evaluate_repeated), request->baseline,
				      request->profile, request->actor, json_str(since).p)
		      : nullptr;
	const char *name = earlier ? json_str(earlier).p : nullptr;

	if (!name && !req->failed)
		name = start_evaluation(req, request, error);
	request_query(req, SQL(ui_evaluate_unlock), request->actor);
	return name;
}

static void evaluate(struct ui_request *req)
{
	struct evaluation_request request = {.baseline = request_batch(req, "name"),
					     .profile = request_field(req, "profile"),
					     .actor = req->reviewer};
	const char *error = nullptr, *name = nullptr;

	if (!request.baseline || !request.profile ||
	    str_starts(str_c(request.baseline), EVALUATION_PREFIX)) {
		request_bad_form(req);
		return;
	}
	if (!str_to_int(str_c(request_field(req, "sample")), 1, SAMPLE_MAX, &request.n_sample))
		error = tr(req, "Enter a number of jobs from 1 to {n}.", "n",
			   format_count(req, SAMPLE_MAX), nullptr);
	else if (!usd_read(str_c(request_field(req, "budget")), &request.budget_micro_usd))
		error = tr(req, "Enter the budget in US dollars, such as 50 or 0.50.", nullptr);
	else
		name = start_once(req, &request, &error);
	if (name)
		request_redirect(req, request_link(req, "/compare", "name", name));
	else
		respond(req, HTTP_UNPROCESSABLE, tr(req, "The evaluation did not start", nullptr),
			error);
}

const struct page rerun_page = {
	.section = &batches_page,
	.route = {{"GET", "/rerun", rerun_get, FOR_OPERATORS},
		  {"POST", "/rerun", rerun_post, FOR_OPERATORS},
		  {"GET", "/rerun/result", show_result, FOR_OPERATORS},
		  {"POST", "/evaluate", evaluate, FOR_OPERATORS}},
};
