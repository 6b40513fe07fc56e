/*
 * ui/pages/review_history.c - shows the history of a job under review: its rounds, changes and
 * cost. It reads the audit trail, because the event of a large review omits the drafts.
 */
#include "review.h"

#include "base/decimal.h"
#include "check/text/similarity.h"

static void put_changes(struct ui_request *req, struct str first, struct str shown)
{
	static const char *const kind[] = {
		[DIFF_KEPT] = "keep", [DIFF_CUT] = "cut", [DIFF_PUT] = "put"};
	int n;

	if (!first.p || !shown.p)
		return;
	const struct diff *run = diff_words(req->a, first, shown, &n);
	json_put_bool(&req->data, "changes", true);
	json_open(&req->data, "diff", '[');
	for (int i = 0; i < n; i++) {
		json_open(&req->data, NULL, '{');
		json_put_str(&req->data, kind[run[i].kind], run[i].text);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

static void put_rules(struct ui_request *req, const struct job_view *view)
{
	const struct job_spec *spec = &view->job.spec;
	const int n_shared = view->profile->n_constraint;
	bool has_rules = false;

	json_open(&req->data, "rules", '[');
	for (int i = 0; i < n_shared + spec->n_constraint; i++) {
		const struct str rule =
			i < n_shared ? localized_text(&view->profile->constraint[i], spec->locale)
				     : spec->constraint[i - n_shared];

		if (!rule.p)
			continue;
		has_rules = true;
		json_open(&req->data, NULL, '{');
		json_put_str(&req->data, "rule", rule);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
	json_put_bool(&req->data, "has_rules", has_rules);
}

static void put_sources(struct ui_request *req, const struct job *job)
{
	json_put_bool(&req->data, "has_sources", job->spec.n_source > 0);
	json_open(&req->data, "sources", '[');
	for (int i = 0; i < job->spec.n_source; i++) {
		json_open(&req->data, NULL, '{');
		json_put_str(&req->data, "source", job->spec.sources[i].id);
		json_put_str(&req->data, "source_text", job->spec.sources[i].text);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

/* An unsupported figure is also among the issues, which have its derivation. */
static void put_derived_figures(struct ui_request *req, const struct json *figures)
{
	json_put_bool(&req->data, "has_derived", json_size(figures) > 0);
	json_open(&req->data, "derived", '[');
	for (size_t i = 0; i < json_size(figures); i++) {
		const struct json *figure = json_item(figures, i);
		const char *account = member_str(figure, "derivation").p;

		if (!account)
			account = tr(req, "Not verified by the critic.", NULL);
		else if (!member_bool(figure, "supported"))
			account = tr(req, "Not supported, according to the critic.", NULL);
		json_open(&req->data, NULL, '{');
		json_put_str(&req->data, "figure", member_str(figure, "text"));
		request_put(req, "account", account);
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

static const char *describe_round(struct ui_request *req, const struct json *round)
{
	const int64_t n_failed_checks = member_int(round, "n_failed"),
		      score = member_int(round, "score");

	if (n_failed_checks != ROW_NULL)
		return tr(req, "Draft {n}. Failed checks: {red}.", "n",
			  format_count(req, member_int(round, "draft_no") + 1), "red",
			  format_count(req, n_failed_checks), NULL);
	if (!member_bool(round, "valid"))
		return tr(req, "Critic: the answer could not be read.", NULL);
	if (score == ROW_NULL)
		return tr(req, "Judged without a score.", NULL);
	return tr(req, "Critic: {score} of 100.", "score", format_count(req, score), NULL);
}

static void put_rounds(struct ui_request *req, const struct json *rounds)
{
	json_open(&req->data, "rounds", '[');
	for (size_t i = 0; i < json_size(rounds); i++) {
		json_open(&req->data, NULL, '{');
		request_put(req, "round", describe_round(req, json_item(rounds, i)));
		json_put_str(&req->data, "said", member_str(json_item(rounds, i), "said"));
		json_close(&req->data, '}');
	}
	json_close(&req->data, ']');
}

/* The reviewer of a later round needs to see who sent it back, and why. */
static void put_change_request(struct ui_request *req, const struct job_view *view)
{
	const struct json *decision =
		view->job.round > 0 ? request_query(req, SQL(review_change_request), view->job_no)
				    : NULL;
	const char *who = member_str(decision, "reviewer").p;
	const int64_t score = member_int(decision, "score");

	if (score > 0)
		request_put(req, "requested_by",
			    tr(req, "{who} scored it {score} of 5", "who", who, "score",
			       format_count(req, score), NULL));
	else if (who)
		request_put(req, "requested_by", tr(req, "Sent back by {who}", "who", who, NULL));
	json_put_str(&req->data, "change_request", member_str(decision, "note"));
}

const struct json *review_put_history(struct ui_request *req, const struct job_view *view)
{
	const struct json *history = request_query(req, SQL(review_history), view->job_no);
	const bool is_edited = str_is(member_str(view->row, "verdict"), "edit");

	put_change_request(req, view);
	if (!is_edited) {
		put_changes(req, member_str(history, "first_text"), view->text.text);
		put_derived_figures(req, json_get(history, "figures"));
	}
	put_rules(req, view);
	put_sources(req, &view->job);
	put_rounds(req, json_get(history, "rounds"));
	request_put(req, "cost",
		    tr(req, "{calls} calls, {tokens} tokens, {cost}.", "calls",
		       format_count(req, member_int(history, "n_calls")), "tokens",
		       format_count(req, member_int(history, "tokens")), "cost",
		       usd_format(member_int(history, "cost_micro_usd")).text, NULL));
	json_put_str(&req->data, "job_id", view->job.id);
	json_put_str(&req->data, "batch", member_str(view->row, "batch"));
	json_put_str(&req->data, "profile", member_str(view->row, "profile"));
	json_put_str(&req->data, "ended", member_str(history, "ended"));
	return member_bool(history, "is_judged") && !is_edited ? json_get(history, "issues") : NULL;
}
