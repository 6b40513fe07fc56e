/*
 * ui/pages/batch.c - the page of one batch, and the actions on it. The page of an evaluation
 * compares it with its baseline instead.
 *
 * An action that succeeds redirects to the page. One that is refused shows the page with a notice.
 * A release is confirmed on a page of its own, because that must read every held output.
 */
#include "ui/pages.h"

#include "base/number/decimal.h"
#include "base/os/log.h"
#include "batch/control/control.h"
#include "batch/control/release.h"
#include "email.h"
#include "new_batch.h"
#include "tools/report/outcomes.h"
#include "ui/job_view.h"
#include "ui/passages.h"
#include "ui/profile_files.h"

enum { CATCH_UP_MS = 30000 }; /* below the timeout of most proxies */

/* The number of pending jobs whose profile has changed since they were written. */
static int64_t count_changed(struct ui_request *req, const char *name)
{
	return release_count_changed(request_query(req, SQL(release_versions), name),
				     req->ui->setup.settings);
}

/* Adds what batch_next.html needs. `next` is the first of the steps that applies. */
static void put_next(struct ui_request *req, const char *name, const struct json *batch)
{
	const struct str status = member_str(batch, "status");
	const bool is_held = str_is(status, "held");
	const struct json *emails = request_query(req, SQL(ui_batch_emails), name);
	const struct json *check =
		request_query(req, SQL(ui_batch_spot_check), name, request_field(req, "sample"));
	const int64_t n_changed = is_held ? count_changed(req, name) : 0;
	const bool is_sampled =
		member_bool(check, "is_complete") && !member_bool(check, "is_exact");
	const struct json *undrawn =
		is_sampled ? request_query(req, SQL(read_beyond), name, "0") : nullptr;
	const struct step {
		const char *name;
		bool applies;
	} steps[] = {
		{"upload", str_is(status, "incomplete")},
		{"wait", !member_bool(batch, "is_complete") || str_is(status, "releasing")},
		{"rerun", n_changed > 0},
		{"review", member_int(batch, "n_reviews") > 0},
		{"revising", member_bool(batch, "is_revising")},
		{"release", is_held && member_bool(check, "is_target_met")},
		{"release", member_bool(batch, "is_fully_approved")},
		{undrawn || !member_bool(check, "is_complete") ? "fix" : "override",
		 is_held && member_bool(check, "is_out_of_reach")},
		{"read", is_held},
		{"send", member_int(emails, "n_queued") > 0},
		{"emails", member_bool(emails, "may_retry")},
		{"deciding", member_int(batch, "n_pending") > 0},
		{"done", true},
	};
	const struct step *step = steps;

	while (!step->applies)
		step++;
	request_put(req, "next", step->name);
	request_put_json(req, "emails", emails);
	request_put_json(req, "check", check);
	request_put_json(req, "undrawn", undrawn);
	if (is_held && (!check || str_is(member_str(check, "state"), "outdated")))
		request_put_json(req, "start", request_query(req, SQL(ui_batch_targets), name));
	template_add_int(req->data, "n_changed", n_changed);
}

static void put_texts(struct ui_request *req, const struct json *texts)
{
	for (size_t i = 0; i < json_size(texts); i++) {
		struct template_data *item = template_add_item(req->data, "texts");

		template_add_members(item, json_item(texts, i), (const char *const[]){nullptr});
		job_view_put_heading(req, item, json_item(texts, i));
	}
}

static void put_outcomes(struct ui_request *req, const char *name, const struct json *batch)
{
	struct json *outcomes;
	struct err err;

	if (outcomes_read(req->pg, name, &outcomes, &err) != ST_OK) {
		request_fail(req, &err);
		return;
	}
	const char *json = request_json_text(req, outcomes).p;
	const int64_t n_released = member_int(outcomes, "n_released");
	const bool is_held = str_is(member_str(batch, "hold"), "held");

	template_add_int(req->data, "n_released", n_released);
	template_add_int(req->data, "n_stopped", member_int(outcomes, "n_stopped_emails"));
	template_add_bool(req->data, "has_downloads",
			  n_released > 0 || (member_int(batch, "n_finished") > 0 && !is_held));
	request_put_json(req, "outcomes", request_query(req, SQL(ui_batch_outcomes), name, json));
	request_put_json(req, "issues", request_query(req, SQL(ui_batch_issues), json));
	request_put_json(req, "review_causes",
			 request_query(req, SQL(ui_batch_review_causes), json));
	json_free(outcomes);
}

static void put_batch(struct ui_request *req, const char *name, const struct json *batch)
{
	request_put(req, "query", request_link(req, "", "batch", name));
	put_outcomes(req, name, batch);
	put_next(req, name, batch);
	put_texts(req, request_query(req, SQL(ui_batch_texts), name));
	request_put_profiles(req, member_str(batch, "profile").p, nullptr);
	template_add_bool(req->data, "has_outputs",
			  request_query(req, SQL(rerun_source_of_batch), name));
	request_put(req, "takes_no_file", new_batch_refusal(req, name, batch));
	template_add_bool(req->data, "is_of_topic", new_batch_refusal(req, name, nullptr));
	new_batch_put_corrections(req, name);
	new_batch_put_result(req, name);
}

/* Adds `quoted_pairs`: each pair of the list, with the drafts of its sides laid out. */
static void put_pairs(struct ui_request *req, const struct json *list)
{
	const struct json *pairs = json_get(list, "pairs");

	request_put_json(req, "list", list);
	for (size_t i = 0; i < json_size(pairs); i++) {
		const struct json *sides = json_get(json_item(pairs, i), "sides");
		struct template_data *pair = template_add_item(req->data, "quoted_pairs");

		template_add_json(pair, "pair", json_item(pairs, i));
		for (size_t k = 0; k < json_size(sides); k++) {
			const struct json *side = json_item(sides, k);
			struct template_data *item = template_add_item(pair, "quoted_sides");

			template_add_json(item, "result", side);
			template_add_text(item, "text_lang", member_str(side, "language"));
			if (member_str(side, "body").n)
				passages_put_marks(req, item, "draft", job_view_format_of(side),
						   member_str(side, "body"),
						   json_get(side, "marks"), false);
		}
	}
}

static void put_comparison(struct ui_request *req, const char *name)
{
	const struct json *comparison = request_query(req, SQL(comparison_result), name);
	const char *tab = request_field(req, "show");

	if (!comparison)
		return;
	request_put_json(req, "comparison", comparison);
	request_put_json(
		req, "table",
		request_query(req, SQL(ui_compare_metrics), request_json_text(req, comparison).p));
	put_pairs(req, request_query(req, SQL(ui_compare_pairs), name, tab ? tab : "all",
				     request_number(req, "from", INT64_MAX)));
}

static void not_found(struct ui_request *req)
{
	request_error_page(req, HTTP_NOT_FOUND, tr(req, "There is no such batch.", nullptr));
}

static void show(struct ui_request *req, int status, const char *refusal)
{
	const char *name = request_batch(req, "name");
	const struct json *batch = request_query(req, SQL(ui_batch), name);

	if (!batch) {
		not_found(req);
		return;
	}
	const bool is_evaluation = member_bool(batch, "is_evaluation");

	request_put(req, "refusal", refusal);
	request_put_json(req, "this", batch);
	if (is_evaluation)
		put_comparison(req, name);
	else
		put_batch(req, name, batch);
	request_page(req, status, is_evaluation ? "compare" : "batch", name);
}

static void batch_get(struct ui_request *req)
{
	show(req, HTTP_OK, nullptr);
}

/* ---- actions ---- */

/* The routines would create a batch that does not exist, so this responds and returns NULL then. */
static const struct json *find_target(struct ui_request *req)
{
	const struct json *target =
		request_query(req, SQL(ui_batch_target), request_batch(req, "name"));

	if (!target)
		not_found(req);
	return target;
}

static void conclude(struct ui_request *req, const struct json *target, const char *refusal)
{
	const char *page = member_bool(target, "is_evaluation") ? "/compare" : "/batch";

	if (refusal)
		show(req, HTTP_CONFLICT, refusal);
	else
		request_redirect(req, request_link(req, page, "name", request_batch(req, "name")));
}

static void change(struct ui_request *req, struct batch_change request)
{
	const struct json *target = find_target(req);

	if (!target)
		return;
	request.batch = request_batch(req, "name");
	batch_change(request_context(req, "batch"), &request);
	conclude(req, target, request_refusal(req));
}

static void pause_post(struct ui_request *req)
{
	change(req, (struct batch_change){.state = "paused"});
}

static void resume_post(struct ui_request *req)
{
	change(req, (struct batch_change){.state = "running"});
}

/* The form of a running batch has no `n_revisions`, because arriving jobs must not prevent this. */
static void cancel_post(struct ui_request *req)
{
	const char *n_revisions = request_number(req, "n_revisions", INT64_MAX);

	change(req, (struct batch_change){.state = "canceled", .n_revisions = n_revisions});
}

static void budget_post(struct ui_request *req)
{
	const char *budget = request_field(req, "budget");
	int64_t micro_usd;

	if (budget && usd_read(str_c(budget), &micro_usd))
		change(req,
		       (struct batch_change){.budget_micro_usd = arena_int(req->a, micro_usd).p});
	else
		show(req, HTTP_BAD_REQUEST,
		     tr(req, "Enter the budget in US dollars, such as 40 or 12.50.", nullptr));
}

static void abandon_post(struct ui_request *req)
{
	const struct json *target = find_target(req);
	const char *refusal;

	if (!target)
		return;
	const struct json *result =
		request_try(req, &refusal, SQL(ui_batch_abandon), request_batch(req, "name"),
			    req->reviewer, request_number(req, "n_missing", INT64_MAX));

	if (!result && !refusal)
		refusal = tr(req, "More jobs are missing now. Nothing was changed.", nullptr);
	conclude(req, target, refusal);
}

static void retry_post(struct ui_request *req)
{
	const struct json *target = find_target(req);

	if (target)
		conclude(req, target, email_retry(req, request_batch(req, "name"), nullptr));
}

/* Shows what a release would send. Returns false, without responding, unless the batch is held. */
static bool show_release(struct ui_request *req, int status, const char *refusal)
{
	const char *name = request_batch(req, "name");
	const struct json *batch = request_query(req, SQL(ui_batch), name);

	if (!str_is(member_str(batch, "status"), "held"))
		return false;
	const struct release_options options = {.batch = name, .mode = RELEASE_PREVIEW};
	struct context *ctx = request_context(req, "batch release");
	struct release_result preview;

	if (release_run(ctx, &options, &preview) != EXIT_DONE)
		request_fail(req, &ctx->err);
	request_put(req, "refusal", refusal);
	request_put_json(req, "this", batch);
	request_put_json(req, "check", request_query(req, SQL(ui_batch_spot_check), name, nullptr));
	request_put_json(req, "ages", preview.ages);
	template_add_bool(req->data, "are_alike",
			  member_int(preview.ages, "oldest_days") ==
				  member_int(preview.ages, "newest_days"));
	request_put_json(req, "past", preview.past_dates);
	request_put_json(req, "outlook", preview.outlook);
	request_page(req, status, "release", tr(req, "Release the batch", nullptr));
	return true;
}

static void release_get(struct ui_request *req)
{
	const char *name = request_batch(req, "name");

	if (!name)
		not_found(req);
	else if (!show_release(req, HTTP_OK, nullptr))
		request_redirect(req, request_link(req, "/batch", "name", name));
}

static void release_post(struct ui_request *req)
{
	static const char *const about_topic[] = {"no_worker", "topic_unread", "topic_unreachable",
						  nullptr};
	const struct json *target = find_target(req);
	const char *n_revisions = request_number(req, "n_revisions", INT64_MAX);
	const struct release_options options = {
		.batch = request_batch(req, "name"),
		.mode = RELEASE_CONFIRMED,
		.topic_timeout_ms = CATCH_UP_MS,
		.overrides = request_field(req, "override"),
		.n_revisions = n_revisions ? n_revisions : "0",
		.past_dates_until = request_date(req, "past_dates_until"),
		.needs_spot_check = true,
		/* The release page has this field unless it has warned of a change. */
		.needs_current_profile = request_field(req, "profile_is_current")};

	if (!target)
		return;
	struct context *ctx = request_context(req, "batch release");

	release_run(ctx, &options, &(struct release_result){0});
	if (str_among(str_c(ctx->failure.code), about_topic) >= 0)
		log_warn("release_refused", L_STR("reason", ctx->failure.message));
	const char *refusal = request_refusal(req);

	if (refusal && show_release(req, HTTP_CONFLICT, refusal))
		return;
	conclude(req, target, refusal);
}

static void spot_check_post(struct ui_request *req)
{
	const char *name = request_batch(req, "name"), *refusal;
	const char *percent = request_number(req, "target", 100);

	if (!percent && request_field(req, "target")) {
		request_bad_form(req);
		return;
	}
	if (!find_target(req))
		return;
	request_try(req, &refusal, SQL(spot_check_start), name, percent, req->reviewer);
	if (refusal)
		show(req, HTTP_CONFLICT, refusal);
	else
		request_redirect(req, request_link(req, "/read", "batch", name));
}

const struct page batch_page = {
	.section = &batches_page,
	.route = {{"GET", "/batch", batch_get, FOR_OPERATORS},
		  {"GET", "/compare", batch_get, FOR_OPERATORS},
		  {"POST", "/batch/pause", pause_post, FOR_OPERATORS},
		  {"POST", "/batch/resume", resume_post, FOR_OPERATORS},
		  {"POST", "/batch/cancel", cancel_post, FOR_OPERATORS},
		  {"POST", "/batch/budget", budget_post, FOR_OPERATORS},
		  {"POST", "/batch/abandon", abandon_post, FOR_OPERATORS},
		  {"GET", "/batch/release", release_get, FOR_OPERATORS},
		  {"POST", "/batch/release", release_post, FOR_OPERATORS},
		  {"POST", "/batch/retry", retry_post, FOR_OPERATORS},
		  {"POST", "/batch/spot-check", spot_check_post, FOR_OPERATORS}},
};
