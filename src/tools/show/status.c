/*
 * tools/show/status.c - prints the state of a job, what it is waiting for, and its output.
 */
#include "page.h"

#include "base/core/array.h"
#include "batch/control/provider_wait.h"
#include "core/job/stakes.h"
#include "io/db/parking.h"

#define BY(what) "[ by {" #what "_by} ({" #what "_by_login})]"
#define CHOICE "{reviewer} ({login}) chose \"{verdict}\"."
#define NEXT(what) "[For " what ", run `draftmill show {next_job_no}`.\n]"

/* The states of v_job_state, in the words of `job_states` in ui/translations/common.json. */
static const struct state {
	struct str name;
	bool has_outcome;	  /* which explains the state */
	const char *words, *rest; /* the templates of the headline */
} states[] = {
	{STR("running"), false, "*running*", "\n"},
	{STR("parked"), false, "*parked*", "\n"},
	{STR("needs_review"), true, "*needs review*", "\n"},
	{STR("held"), false, "*on hold*", "\n"},
	{STR("released"), false, "*released*", BY(released) " at {at@}\n[" CHOICE "\n]"},
	{STR("withdrawn"), false, "*withdrawn*", BY(withdrawn) " at {at@}\n"},
	{STR("rejected"), false, "*rejected*", " by {reviewer} ({login}) at {at@}\n"},
	{STR("closed"), false, "*closed without a decision*", " at {at@}\n{detail}\n"},
	{STR("canceled"), true, "*canceled*", " at {at@}\n[Reason: {detail}\n]"},
	{STR("failed"), true, "*failed*", " at {at@}\n"},
	{STR("replaced"), false, "*replaced*", " at {at@}\n"},
	{STR("evaluated"), true, "*evaluation*", ", never released\n"},
};

/* What follows the headline, for the values of exact_state() that have more to say. */
static const struct explanation {
	struct str name;
	const char *template;
} explanations[] = {
	{STR("pending"), CHOICE " Unless it is undone, it takes effect at {at@}.\n"},
	{STR("defect"), "It failed a spot check.\n[Note: {note}\n]" NEXT("the review")},
	{STR("held"), "[" CHOICE " ]It is not released until its batch is.\n"},
	{STR("blocked"), "It will never be released, because {detail}.\n"},
	{STR("replaced"), NEXT("the new job")},
	{STR("revised"), "{reviewer} ({login}) requested changes.\n" NEXT("the next round")},
};

static const char *const parking_reasons[N_PARK_REASONS] = {
	[PARK_model] = "It resumes when its model is available again.\n",
	[PARK_retry] = "A call failed, and will be retried after {parked_until@}.\n",
	[PARK_settings] = "It resumes when a worker has the models and tools that it needs.\n",
	[PARK_api_key] = "It resumes on a worker that was started with {parked_name} set.\n",
	[PARK_budget] = "It resumes when the budget of its batch is raised.\n",
	[PARK_day] = "It resumes at midnight, or when the daily spending cap is raised.\n",
	[PARK_flex] = "The flex tier is full. It will try again after {parked_until@}.\n",
	[PARK_batch_api] = "It resumes when its call returns from a provider batch.\n",
	[PARK_pause] = "Its batch is paused. `draftmill batch` shows why.\n",
	[PARK_turn] = "It resumes when a worker has capacity for its batch.\n",
};

static void put_provider_waits(struct terminal *term, const struct json *waits)
{
	if (json_size(waits))
		terminal_printf(term, "Calls to the batch API are waiting\n");
	provider_wait_put_each(term, waits);
}

/* Explains what an unfinished job is waiting for. */
static void put_progress(const struct page *p)
{
	const struct json *waits = json_get(p->record, "waits");
	const struct json *calls = json_get(p->record, "calls");

	if (json_kind(waits) != JSON_OBJECT) {
		terminal_printf(p->term, "It is missing from the queue. To restore it, call "
					 "draftmill.requeue() as draftmill_owner.\n");
		return;
	}
	for (int i = 0; i < N_PARK_REASONS; i++) {
		if (str_is(member_str(waits, "parked_for"), park_reason_names[i])) {
			terminal_fill(p->term, waits, parking_reasons[i]);
			put_provider_waits(p->term, json_get(waits, "provider_waits"));
			return;
		}
	}
	if (!member_bool(waits, "alive")) {
		terminal_printf(p->term, "It is waiting for a worker to take it over.\n");
		return;
	}
	for (size_t i = 0; i < json_size(calls); i++) {
		const struct json *call = json_item(calls, i);

		if (!member_str(call, "class").p)
			terminal_fill(
				p->term, call,
				member_int(call, "n_attempts")
					? "It is waiting for the {role} to respond.\n"
					: "It is waiting for a free slot to call the {role}.\n");
	}
}

/* Returns NULL unless a failed call or tool has escalated the job. */
static const struct json *last_error(const struct page *p)
{
	const struct json *error = json_get(json_get(p->record, "outcome"), "last_error");

	return json_kind(error) == JSON_OBJECT ? error : nullptr;
}

void show_stakes_cause(const struct page *p, const char *key, struct str stored)
{
	const struct stakes_cause cause = stakes_cause_read(json_get(p->history->all, key));

	if (cause.code < STAKES_BY_rule || cause.code > STAKES_BY_not_a_number) {
		terminal_say(p->term, "{}", stored);
		return;
	}
	terminal_printf(p->term, "stakes rule %d", cause.rule_no + 1);
	terminal_say(p->term, cause.code == STAKES_BY_rule ? " ({})" : " ({}, not judged)",
		     cause.name);
}

void show_outcome(const struct page *p, const char *prefix)
{
	const struct json *outcome = json_get(p->record, "outcome");
	const struct json *job = json_get(p->record, "job");

	terminal_printf(p->term, "%s", prefix);
	terminal_fill(p->term, outcome, "Outcome: {outcome} ({stop_reason})[, because {reason}]\n");
	if (member_str(outcome, "stakes_rule").p) {
		terminal_printf(p->term, "The draft raised the stakes, by ");
		show_stakes_cause(p, "draft_stakes_cause", member_str(outcome, "stakes_rule"));
		terminal_printf(p->term, ".\n");
	}
	if (str_is(member_str(outcome, "outcome"), "escalated") &&
	    str_is(member_str(job, "stakes"), "high") && member_str(job, "stakes_source").p) {
		terminal_printf(p->term, "%sHigh stakes, set by: ", prefix);
		show_stakes_cause(p, "job_stakes_cause", member_str(job, "stakes_source"));
		terminal_printf(p->term, "\n");
	}

	const struct json *error = last_error(p);

	if (!error)
		return;
	terminal_printf(p->term, "%s", prefix);
	terminal_fill(p->term, error,
		      "*Last error:* {role}[ ({model})][ ({tool})], {class}"
		      "[, HTTP {http_status}][: {message}]\n");
}

/* @job is the record's `status`, or a row of history_matches. */
static const struct state *state_of(const struct json *job)
{
	const struct str name = member_str(job, "shown_state");
	const struct state *state = str_row(name, states, ARRAY_LEN(states));

	if (!state)
		BUG("a job record has the unknown state '%.*s'", STR_ARG(name));
	return state;
}

const char *show_state_words(const struct json *job)
{
	return state_of(job)->words;
}

bool show_has_ended(const struct page *p)
{
	return json_kind(json_get(p->record, "outcome")) == JSON_OBJECT;
}

/* A job can be canceled or withdrawn in any state, which then no longer explains anything. */
static bool is_withdrawn(const struct page *p)
{
	return member_str(json_get(p->record, "status"), "withdrawal_reason").p != nullptr;
}

bool show_status_has_outcome(const struct page *p)
{
	return state_of(json_get(p->record, "status"))->has_outcome && show_has_ended(p) &&
	       !is_withdrawn(p);
}

void show_reply(const struct page *p, const struct json *attempt, const char *indent)
{
	const struct json *refused = json_get(attempt, "refused");
	const size_t n = json_size(refused);
	const bool is_listed = n && str_eq(member_str(json_item(refused, n - 1), "reply"),
					   member_str(attempt, "reply"));

	if (!is_listed &&
	    (member_str(attempt, "reply").p || member_int(attempt, "reply_code") > 0)) {
		terminal_printf(p->term, "%s%s", indent,
				member_int(attempt, "reply_code") > 0 ? "Reply: " : "Error: ");
		terminal_fill(p->term, attempt,
			      member_str(attempt, "reply").p ? "{reply}\n" : "{reply_code}\n");
	}
	for (size_t i = 0; i < n; i++) {
		terminal_printf(p->term, "%s", indent);
		terminal_fill(p->term, json_item(refused, i), "Refused {address}: {reply}\n");
	}
}

static void put_email(const struct page *p)
{
	const struct json *email = json_get(p->record, "email");

	if (json_kind(email) != JSON_OBJECT)
		return;
	terminal_fill(p->term, email,
		      "*Email: {state}*[ at {at@}][, because {detail}]\n"
		      "[  Next attempt: {next_attempt_at@}\n][  Message-ID: {message_id}\n]");
	show_reply(p, email, "  ");
}

static void put_withdrawal(const struct page *p, const struct json *status)
{
	struct terminal *term = p->term;

	if (!str_is(member_str(status, "withdrawal_reason"), "withdrawn"))
		terminal_fill(term, status, "Reason: {detail}\n");
	terminal_fill(term, status, "[Note: {note}\n]");
	if (!member_str(status, "released_at").p)
		terminal_printf(term, "It was never released.\n");
	else if (json_kind(json_get(p->record, "email")) == JSON_OBJECT)
		terminal_fill(term, status, "It was released at {released_at@}.\n");
	else
		terminal_fill(term, status,
			      "It was released at {released_at@}, so it may have been used.\n");
	terminal_fill(term, status, NEXT("the next round"));
}

static void put_doubts(struct terminal *term, const struct json *doubts)
{
	for (size_t i = 0; i < json_size(doubts); i++) {
		const struct json *one = json_item(doubts, i);

		terminal_fill(term, one, "*In doubt:* {detail}[, with the ID {other_id}]\n");
		terminal_fill_each(term, json_get(one, "differences"),
				   "  {name}: {value|no value} here, "
				   "and {other_value|no value} in the other row\n");
	}
}

static void put_rerun_command(const struct page *p)
{
	terminal_fill(p->term, json_get(p->record, "outcome"),
		      "Once the cause is fixed, rerun all such jobs: "
		      "draftmill rerun --reason {stop_reason}");
	terminal_fill(p->term, json_get(p->record, "job"), "[ --batch '{batch}']\n");
}

static void put_overrulings(struct terminal *term, const struct json *record)
{
	const struct json *overrulings = json_get(record, "overrulings");
	int64_t n_other = (int64_t)json_size(json_get(record, "open_issues"));

	for (size_t i = 0; i < json_size(overrulings); i++) {
		const struct json *one = json_item(overrulings, i);

		terminal_fill(term, one,
			      "*{reviewer} ({login}) overruled {n_issues#issue} of this review* "
			      "at {at@}\n");
		terminal_fill_each(term, json_get(one, "issues"),
				   "  Issue[ on \"{snippet}\"][: {suggestion}]\n");
		terminal_fill(term, one, "[  Note: {note}\n]");
		if (!member_bool(one, "is_same_data"))
			terminal_printf(term, "  The job's data has changed since, "
					      "so that may no longer hold.\n");
		if (!member_bool(one, "is_same_text"))
			terminal_printf(term, "  Other paragraphs have changed since.\n");
		n_other -= member_int(one, "n_issues");
	}
	if (json_size(overrulings) && n_other > 0)
		terminal_printf(term, "The draft also has issues that nobody has overruled.\n");
}

void show_status(const struct page *p)
{
	const struct json *job = json_get(p->record, "job");
	const struct json *status = json_get(p->record, "status");
	const struct state *state = state_of(status);
	const struct str exact = member_str(status, "state");
	const struct explanation *why = str_row(exact, explanations, ARRAY_LEN(explanations));

	terminal_fill(p->term, job, member_str(job, "id").p ? "*{id}:* " : "*Job {job_no}:* ");
	terminal_fill(p->term, status, state->words);
	terminal_fill(p->term, status, state->rest);
	if (why)
		terminal_fill(p->term, status, why->template);
	if (str_is(exact, "withdrawn"))
		put_withdrawal(p, status);
	if (str_is(exact, "needs_review"))
		put_overrulings(p->term, p->record);
	if (show_status_has_outcome(p))
		show_outcome(p, "");
	put_doubts(p->term, json_get(p->record, "doubts"));
	terminal_fill(p->term, json_get(p->record, "outcome"),
		      "[*The generator advised against releasing it:* {referral}\n]");
	if (str_is(exact, "needs_review") && member_bool(p->record, "is_list_full"))
		terminal_printf(p->term, "The critic's list of issues was full, "
					 "so the draft may have more issues.\n");
	if (str_is(exact, "needs_review") && last_error(p))
		put_rerun_command(p);
	if (str_is(exact, "needs_review"))
		terminal_printf(p->term, "A reviewer can %s or reject it in `draftmill ui`.\n",
				show_draft_of(p, json_get(p->record, "outcome"), "draft_no")
					? "approve, edit"
					: "write the text, request a new draft");
	if (!show_has_ended(p) && !state->has_outcome && !is_withdrawn(p))
		put_progress(p);
	put_email(p);
	terminal_fill(p->term, status, ERASURE);
}

void show_output(const struct page *p)
{
	const struct json *drafts = json_get(p->record, "drafts");
	const struct json *version = show_draft_of(p, json_get(p->record, "outcome"), "draft_no");
	const char *heading = "\n*DRAFT {draft_no+} (not released)*\n";
	const struct str exact = member_str(json_get(p->record, "status"), "state");

	if (!show_has_ended(p) && json_size(drafts))
		version = json_item(drafts, json_size(drafts) - 1);
	if (str_is(state_of(json_get(p->record, "status"))->name, "released")) {
		heading = "\n*OUTPUT*\n";
		version = json_get(p->record, "output");
	} else if (json_kind(json_get(p->record, "withheld_output")) == JSON_OBJECT) {
		heading = str_is(exact, "held") ? "\n*OUTPUT (on hold)*\n"
						: "\n*OUTPUT (do not use)*\n";
		version = json_get(p->record, "withheld_output");
	}
	if (!member_str(version, "text").p)
		return;
	terminal_fill(p->term, version, heading);
	if (json_get(version, "draft_no"))
		show_draft_with_fixed_fields(p, version);
	else
		show_version(p, nullptr, version);
}
