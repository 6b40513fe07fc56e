/*
 * cmd/show/job_record_text.c - prints a job record: its status, output, history and details.
 *
 * The templates are those of terminal_fill(), and their slots name columns of the queries in
 * job_record.c.
 */
#include "job_record.h"

#include "check/check.h"
#include "check/text/excerpt.h"
#include "cmd/shared/provider_wait.h"
#include "db/parking.h"
#include "db/query.h"
#include "figures.h"
#include "llm/api/api.h"
#include "loop/compare.h"
#include "loop/refinement.h"
#include "loop/unwrap.h"

#define KAFKA_POSITION "{topic} partition {partition} offset {offset}"
#define ERASURE                                                                                    \
	"[Its content was erased by {erased_by} at {erased_at@}.\n]"                               \
	"[Its {erased_for} had ended.\n]"

enum { CONTEXT_BYTES = 30 }; /* of unchanged text on each side of an edit */

struct page {
	struct terminal *term;
	const struct json *record;
	bool is_full;
};

/* ---- texts and edits ---- */

static void put_text(struct terminal *term, struct str text)
{
	terminal_block(term, text);
}

static void put_marked(struct terminal *term, struct str text, enum ink ink, const char *before,
		       const char *after)
{
	terminal_text(term, str_c(term->color ? "" : before));
	terminal_ink(term, ink);
	terminal_text(term, text);
	terminal_ink(term, INK_PLAIN);
	terminal_text(term, str_c(term->color ? "" : after));
}

/* Prints only those parts of an unchanged passage that are next to an edit. */
static void put_context(struct terminal *term, struct str text, bool follows_edit,
			bool precedes_edit)
{
	const struct str head =
		follows_edit ? excerpt_start(text, CONTEXT_BYTES) : str_sub(text, 0, 0);
	const struct str tail =
		precedes_edit ? excerpt_end(text, CONTEXT_BYTES) : str_sub(text, 0, 0);

	if (head.n + tail.n + 1 >= text.n) {
		terminal_text(term, text);
		return;
	}
	terminal_text(term, head);
	if (follows_edit && text.p[head.n] != '\n')
		terminal_block(term, str_c(" ..."));
	if (precedes_edit && text.p[text.n - tail.n - 1] != '\n')
		terminal_text(term, str_c("... "));
	terminal_text(term, tail);
}

/* Prints @after with its differences from @before, or as is if @before is absent. */
static void put_diff(const struct page *p, struct str before, struct str after)
{
	if (!before.p) {
		put_text(p->term, after);
		return;
	}

	struct arena *a = arena_new();
	int n;
	const struct diff *run = diff_phrases(a, before, after, &n);

	for (int i = 0; i < n; i++) {
		if (run[i].kind == DIFF_CUT)
			put_marked(p->term, run[i].text, INK_RED, "[-", "-]");
		else if (run[i].kind == DIFF_PUT)
			put_marked(p->term, run[i].text, INK_GREEN, "{+", "+}");
		else if (p->is_full)
			terminal_text(p->term, run[i].text);
		else
			put_context(p->term, run[i].text, i > 0, i < n - 1);
	}
	terminal_text_end(p->term);
	arena_free(a);
}

/* Returns one field of a draft. The member `fields` holds its offset and length in bytes. */
static struct str field_of(const struct json *draft, const char *name)
{
	const struct json *range = json_get(json_get(draft, "fields"), name);

	if (json_kind(range) != JSON_ARRAY || json_size(range) != 2 ||
	    json_kind(json_item(range, 0)) != JSON_INT ||
	    json_kind(json_item(range, 1)) != JSON_INT)
		return str_c(NULL);
	return str_sub(member_str(draft, "text"), (size_t)json_int(json_item(range, 0)),
		       (size_t)json_int(json_item(range, 1)));
}

/* Prints a draft or a reviewer's edit, compared with @earlier unless that is NULL. */
static void put_version(const struct page *p, const struct json *earlier,
			const struct json *version)
{
	const struct json *fields = json_get(version, "fields"), *range;
	struct str name;

	if (!member_str(version, "text").p)
		return;
	if (!json_size(fields))
		put_diff(p, member_str(earlier, "text"), member_str(version, "text"));
	for (size_t i = 0; i < json_size(fields) && json_member(fields, i, &name, &range); i++) {
		const struct str before = field_of(earlier, name.p);
		const struct str after = field_of(version, name.p);

		if (before.p && str_eq(before, after) && !p->is_full)
			continue;
		terminal_printf(p->term, "  %*s%.*s:\n", p->term->indent, "", STR_ARG(name));
		put_diff(p, before, after);
	}
}

/* Returns the draft whose number is in the member @key of @row, or NULL. */
static const struct json *draft_of(const struct page *p, const struct json *row, const char *key)
{
	const struct json *drafts = json_get(p->record, "drafts");
	const int64_t no = member_int(row, key);

	return no >= 0 && (size_t)no < json_size(drafts) ? json_item(drafts, (size_t)no) : NULL;
}

/* ---- status and output ---- */

static const struct state {
	const char *name;
	enum { RELEASED, STOPPED, OTHER } kind; /* STOPPED: the outcome explains the state */
	const char *template;
} states[] = {
	{"released", RELEASED, "*released automatically at {at@}*\n"},
	{"approved", RELEASED, "*approved and released by {reviewer} at {at@}*\n"},
	{"edited", RELEASED, "*edited and released by {reviewer} at {at@}*\n"},
	{"held", OTHER,
	 "*on hold*\n[{reviewer} chose \"{verdict}\". ]"
	 "It is not released until its batch is.\n"},
	{"blocked", OTHER, "*not released*\nIt never will be, because {detail}.\n"},
	{"defect", OTHER,
	 "*sent to review by {withdrawn_by} at {at@}*\nIt was scored 1 or 2 in a spot check.\n"
	 "[Note: {note}\n][For the review, run `draftmill show {next_job_no}`.\n]"},
	{"withdrawn", OTHER, "*withdrawn[ by {withdrawn_by}] at {at@}*\n"},
	{"running", OTHER, "*running*\n"},
	{"parked", OTHER, "*parked*\n"},
	{"needs_review", STOPPED, "*needs review*\n"},
	{"pending", OTHER,
	 "*decision pending*\n{reviewer} chose \"{verdict}\". "
	 "Unless it is undone, it takes effect at {at@}.\n"},
	{"rejected", OTHER, "*rejected by {reviewer} at {at@}*\n"},
	{"revised", OTHER,
	 "*changes requested by {reviewer} at {at@}*\n"
	 "[For the next round, run `draftmill show {next_job_no}`.\n]"},
	{"replaced", OTHER,
	 "*replaced at {at@}*\nFor the new job, run `draftmill show {next_job_no}`.\n"},
	{"closed", OTHER, "*closed without a decision at {at@}*\n{detail}\n"},
	{"canceled", STOPPED, "*canceled at {at@}*\n"},
	{"superseded", STOPPED, "*superseded at {at@}*\n"},
	{"evaluated", STOPPED, "*part of an evaluation, and never released*\n"},
	{"failed", STOPPED, "*failed at {at@}*\n"},
};

static const char *const parking_reasons[N_PARK_REASONS] = {
	[PARK_model] = "It resumes when its model is available again.\n",
	[PARK_retry] = "A call failed, and will be retried after {parked_until@}.\n",
	[PARK_settings] = "It resumes when a worker has the models and tools that it needs.\n",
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

static void put_outcome(const struct page *p, const char *prefix)
{
	terminal_printf(p->term, "%s", prefix);
	terminal_fill(p->term, json_get(p->record, "outcome"),
		      "Outcome: {outcome} ({stop_reason})[, because {reason}]\n"
		      "[The draft raised the stakes, by {stakes_rule}.\n]");
}

static const struct state *state_of(const struct page *p)
{
	const struct str name = member_str(json_get(p->record, "status"), "state");

	for (size_t i = 0; i < sizeof(states) / sizeof(*states); i++)
		if (str_is(name, states[i].name))
			return &states[i];
	BUG("a job record has the unknown state '%.*s'", STR_ARG(name));
}

static bool has_ended(const struct page *p)
{
	return json_kind(json_get(p->record, "outcome")) == JSON_OBJECT;
}

/* The output of a held job is released by whoever releases its batch. */
static const char *headline_of(const struct page *p)
{
	if (member_str(json_get(p->record, "status"), "released_by").p &&
	    state_of(p)->kind == RELEASED)
		return "*released by {released_by} at {at@}*\n[{reviewer} chose \"{verdict}\".\n]";
	return state_of(p)->template;
}

static void put_withdrawal(struct terminal *term, const struct json *status)
{
	if (!str_is(member_str(status, "withdrawal_reason"), "withdrawn"))
		terminal_fill(term, status, "Reason: {detail}\n");
	terminal_fill(term, status, "[Note: {note}\n]");
	terminal_fill(term, status,
		      member_str(status, "released_at").p
			      ? "It was released at {released_at@}, so it may have been sent.\n"
			      : "It was never released.\n");
}

static void put_status(const struct page *p)
{
	const struct json *job = json_get(p->record, "job");
	const struct json *status = json_get(p->record, "status");

	terminal_fill(p->term, job, member_str(job, "id").p ? "*{id}:* " : "*Job {job_no}:* ");
	terminal_fill(p->term, status, headline_of(p));
	if (strcmp(state_of(p)->name, "withdrawn") == 0)
		put_withdrawal(p->term, status);
	if (state_of(p)->kind == STOPPED && has_ended(p))
		put_outcome(p, "");
	if (strcmp(state_of(p)->name, "needs_review") == 0)
		terminal_printf(p->term,
				"A reviewer can approve, edit or reject it in `draftmill ui`.\n");
	if (!has_ended(p) && state_of(p)->kind != STOPPED)
		put_progress(p);
	terminal_fill(p->term, status, ERASURE);
}

/* Prints the output, or else the draft that is closest to becoming one. */
static void put_output(const struct page *p)
{
	const struct json *drafts = json_get(p->record, "drafts");
	const struct json *version = draft_of(p, json_get(p->record, "outcome"), "draft_no");
	const char *heading = "\n*DRAFT {draft_no} (not released)*\n";

	if (!has_ended(p) && json_size(drafts))
		version = json_item(drafts, json_size(drafts) - 1);
	if (state_of(p)->kind == RELEASED) {
		heading = "\n*OUTPUT*\n";
		version = json_get(p->record, "output");
	} else if (json_kind(json_get(p->record, "withheld_output")) == JSON_OBJECT) {
		heading = strcmp(state_of(p)->name, "held") == 0 ? "\n*OUTPUT (on hold)*\n"
								 : "\n*OUTPUT (do not send)*\n";
		version = json_get(p->record, "withheld_output");
	}
	if (!member_str(version, "text").p)
		return;
	terminal_fill(p->term, version, heading);
	put_version(p, NULL, version);
}

/* ---- history ---- */

static bool has_status(const struct json *check, enum check_status status)
{
	return str_is(member_str(check, "status"), check_status_names[status]);
}

/* Names the checks that could not judge the outcome's draft, or else the latest one. */
static void put_skipped_checks(const struct page *p)
{
	const struct json *drafts = json_get(p->record, "drafts");
	const struct json *draft = draft_of(p, json_get(p->record, "outcome"), "draft_no");
	int n = 0;

	if (!draft && json_size(drafts))
		draft = json_item(drafts, json_size(drafts) - 1);

	const struct json *checks = json_get(draft, "checks");

	for (size_t i = 0; i < json_size(checks); i++) {
		if (!has_status(json_item(checks, i), CHECK_SKIPPED))
			continue;
		terminal_printf(p->term, n++ ? ", " : "  Skipped checks: ");
		terminal_fill(p->term, json_item(checks, i), "{name}[ ({detail})]");
	}
	if (n > 0)
		terminal_printf(p->term, "\n");
}

static void put_draft(const struct page *p, const struct json *draft)
{
	const struct json *earlier = draft_of(p, draft, "from_draft_no");
	const struct json *checks = json_get(draft, "checks");

	terminal_fill(p->term, draft, "  *Draft {draft_no}*, {origin}");
	if (earlier)
		terminal_fill(p->term, draft, " from draft {from_draft_no}");
	terminal_fill(p->term, draft, "[, confidence {confidence_permille%}]\n");
	if (earlier || p->is_full)
		put_version(p, earlier, draft);
	for (size_t i = 0; i < json_size(checks); i++) {
		const struct json *check = json_item(checks, i);

		if (has_status(check, CHECK_FAILED))
			terminal_fill(p->term, check,
				      member_bool(check, "hard")
					      ? "    Failed check \"{name}\": {detail}\n"
					      : "    Failed soft check \"{name}\": {detail}\n");
	}
}

static void put_issue(struct terminal *term, const struct json *issue)
{
	terminal_fill(term, issue,
		      "    Issue: [{category}, ]severity {severity}[, source {source}]"
		      "[, cites unknown source {invalid_citation}]\n");
	if (member_bool(issue, "is_ambiguous"))
		terminal_fill(term, issue, "[      \"{snippet}\" (occurs more than once)\n]");
	else if (member_int(issue, "at") < 0)
		terminal_fill(term, issue, "[      \"{snippet}\" (not in the draft)\n]");
	else
		terminal_fill(term, issue, "[      \"{snippet}\"\n]");
	terminal_fill(term, issue, "[      -> {suggestion}\n]");
}

/* Prints a critique, or the findings of a tool. */
static void put_critique(const struct page *p, const struct json *critique)
{
	const struct json *issues = json_get(critique, "issues");
	const struct str shape = member_str(critique, "shape");
	const bool is_tool = member_str(critique, "tool").p,
		   is_valid = member_bool(critique, "valid");

	if (is_tool && is_valid && !json_size(issues))
		return;
	terminal_fill(p->term, critique, "  *{tool|Critic}* on draft {draft_no}: ");
	terminal_fill(p->term, critique,
		      !is_valid ? "invalid response[ ({invalid_reason})]\n"
		      : is_tool ? "{n_issue#finding}\n"
				: "{verdict}[, score {score}]\n");
	if (p->is_full || (!json_size(issues) && !str_is(member_str(critique, "verdict"), "pass")))
		put_text(p->term, member_str(critique, "reasons"));
	for (size_t i = 0; i < json_size(issues); i++)
		put_issue(p->term, json_item(issues, i));
	terminal_fill(p->term, critique,
		      "[    {n_unlisted#rating} reported a problem without listing an issue\n]");
	if (!p->is_full)
		return;
	terminal_fill(p->term, critique, "[    {n_cut#less severe issue} omitted\n]");
	if (shape.p && !str_is(shape, shape_names[SHAPE_whole]))
		terminal_fill(p->term, critique, "    The JSON was extracted from: {shape}\n");
}

/* Prints which of two candidates the critic preferred, and which one was chosen. */
static void put_comparison(const struct page *p, const struct json *comparison)
{
	const struct str chosen_by = member_str(comparison, "chosen_by");

	terminal_fill(p->term, comparison, "[  *Critic* compared the candidates: {better}\n]");
	put_text(p->term, member_str(comparison, "better_reasons"));
	if (chosen_by.p) {
		terminal_fill(p->term, comparison, "  *Chose draft {chosen_draft_no}*");
		terminal_say(p->term, ": {}\n", str_c(compare_explain(chosen_by)));
	}
}

static void put_rejected_refinement(const struct page *p, const struct json *call)
{
	const struct str reason = member_str(call, "rejected");

	if (!reason.p)
		return;
	terminal_fill(p->term, call, "  *Response rejected* ({rejected})");
	terminal_say(p->term, ": {}\n", str_c(refinement_explain(reason)));
}

static void put_decision(const struct page *p, const struct json *decision)
{
	terminal_fill(p->term, decision, "  *Review* by {reviewer}: {verdict}");
	if (!str_is(member_str(decision, "state"), "final"))
		terminal_fill(p->term, decision, " ({state})");
	terminal_fill(p->term, decision, "\n[    {detail}\n][    Note: {note}\n]");
	terminal_fill_each(p->term, json_get(decision, "override"),
			   "    Overrode the failed check \"{}\"\n");
	put_version(p, draft_of(p, json_get(p->record, "outcome"), "draft_no"), decision);
	if (p->is_full)
		terminal_fill(p->term, decision,
			      "    Decision {decision_id}, login {login}\n"
			      "    Made at {at@}, undo deadline {due_at@}\n");
}

/* Merges the lists of the record by step number. Within a step, the order below applies. */
static void put_steps(const struct page *p)
{
	struct list {
		const struct json *rows;
		void (*put)(const struct page *, const struct json *row);
		size_t next;
	} lists[] = {
		{json_get(p->record, "drafts"), put_draft, 0},
		{json_get(p->record, "comparisons"), put_comparison, 0},
		{json_get(p->record, "critiques"), put_critique, 0},
		{json_get(p->record, "calls"), put_rejected_refinement, 0},
	};

	for (;;) {
		struct list *first = NULL;
		int64_t first_step = INT64_MAX;

		for (struct list *l = lists; l < lists + sizeof(lists) / sizeof(*lists); l++) {
			if (l->next == json_size(l->rows))
				continue;

			const int64_t step = member_int(json_item(l->rows, l->next), "step_no");

			if (step < first_step) {
				first = l;
				first_step = step;
			}
		}
		if (!first)
			return;
		first->put(p, json_item(first->rows, first->next++));
	}
}

static void put_history(const struct page *p)
{
	const struct json *requested = json_get(json_get(p->record, "request"), "issues");
	const struct json *decisions = json_get(p->record, "decisions");
	const bool is_defect = member_bool(json_get(p->record, "job"), "failed_spot_check");
	const bool shows_outcome = has_ended(p) && state_of(p)->kind != STOPPED;

	if (!json_size(json_get(p->record, "drafts")) && !json_size(decisions) && !shows_outcome)
		return;
	terminal_fill(p->term, NULL, "\n*HISTORY*\n");
	for (size_t i = 0; i < json_size(requested); i++) {
		const struct json *issue = json_item(requested, i);

		terminal_fill(p->term, NULL, is_defect ? "  *Note*: " : "  *Requested change*: ");
		terminal_fill(p->term, issue,
			      json_kind(issue) == JSON_STRING
				      ? "{}\n"
				      : "[\"{snippet}\" -> ]{suggestion}\n");
	}
	p->term->indent = 2;
	put_steps(p);
	put_skipped_checks(p);
	if (shows_outcome)
		put_outcome(p, "  ");
	for (size_t i = 0; i < json_size(decisions); i++)
		put_decision(p, json_item(decisions, i));
	p->term->indent = 0;
}

/* ---- details ---- */

static void put_job(const struct page *p)
{
	const struct json *job = json_get(p->record, "job");
	const struct json *outcome = json_get(p->record, "outcome");

	terminal_fill(p->term, job,
		      "\n*JOB {job_no}*\n"
		      "[  Batch         {batch}\n]"
		      "[  Baseline      job {baseline_no}\n]"
		      "[  Revision      {revision}\n]");
	terminal_fill(p->term, job,
		      member_bool(job, "failed_spot_check")
			      ? "  Round         {round}, after a spot check of job {parent_no}\n"
			      : "[  Round         {round}, after changes were requested on job "
				"{parent_no}\n]");
	terminal_fill(p->term, job, "  Profile       {profile}[, arm {arm}]\n");
	if (json_get(outcome, "self_critiqued") && json_bool(json_get(outcome, "self_critiqued")))
		terminal_printf(p->term, "  Critic        " SELF_CRITIQUED "\n");
	terminal_fill(p->term, outcome, "[  Cost          {cost_usd$}\n]");
	if (!p->is_full)
		return;
	terminal_fill(p->term, outcome,
		      "[  Active time   {active_ms~}\n]"
		      "[  Finished      {at@}\n]"
		      "[  Chain head    {chain_head}\n]");
	terminal_fill(p->term, json_get(p->record, "waits"),
		      "[  Worker        {worker_id} on {host}\n]"
		      "[  Parked for    {parked_for}\n]"
		      "[  Waiting on    {parked_name}\n]");
	terminal_fill(p->term, job,
		      "  Version       {profile_sha.12}\n"
		      "[  Source        {source}\n]"
		      "[  Tenant        {tenant}\n]"
		      "[  Data subject  {data_subject}\n]"
		      "  Stakes        {stakes}[, set by {stakes_source}]\n"
		      "[  Deadline      {not_after@}\n]"
		      "  Received      {at@}, " KAFKA_POSITION "\n");
	terminal_fill_each(p->term, json_get(p->record, "conflicts"),
			   "  Conflict      dead letter {dead_letter_no} has the same id\n");
}

static void put_request(struct terminal *term, const struct json *record)
{
	const struct json *request = json_get(record, "request"),
			  *input = json_get(record, "input");
	const struct json *sources = json_get(request, "sources");

	if (json_kind(request) != JSON_OBJECT)
		return;
	terminal_fill(term, NULL, "\n*TASK*\n");
	put_text(term, member_str(input, "task"));
	for (size_t i = 0; i < json_size(json_get(input, "variables")); i++) {
		const struct json *variable = json_item(json_get(input, "variables"), i);

		terminal_fill(term, variable,
			      member_bool(variable, "private") ? "  {name} (private): {value}\n"
							       : "  {name}: {value}\n");
	}
	terminal_fill_each(term, json_get(request, "constraints"), "  Constraint: {}\n");
	for (size_t i = 0; i < json_size(sources); i++) {
		terminal_fill(term, json_item(sources, i), "\n*SOURCE[ {id}]*\n");
		put_text(term, member_str(json_item(sources, i), "text"));
	}
}

static void put_call(struct terminal *term, const struct json *call)
{
	const struct json *attempts = json_get(call, "attempts");
	const struct str class = member_str(call, "class"), model = member_str(call, "model");

	terminal_fill(
		term, call,
		"  {role:-9}{input_tokens,:11}{cached_tokens,:8}{output_tokens,:8}{cost_usd$:11}"
		"{latency_ms~:9}  {requested_model|in progress}");
	if (model.p && !str_eq(model, member_str(call, "requested_model")))
		terminal_fill(term, call, ", served by {model}");
	if (class.p && !str_is(class, "complete"))
		terminal_fill(term, call, " ({class})");
	terminal_fill(term, call, "\n[    In provider batch {provider_batch}\n]");
	for (size_t i = 0; i < json_size(attempts); i++) {
		if (response_class_read(member_str(json_item(attempts, i), "reason")) <
		    N_RESPONSE_CLASSES)
			terminal_fill(term, json_item(attempts, i),
				      "    Attempt failed at {at@}[ after {latency_ms~}]: {reason}"
				      "[ (HTTP {http_status})][: {detail}]\n");
	}
}

static void put_calls(struct terminal *term, const struct json *record)
{
	const struct json *calls = json_get(record, "calls");

	if (json_size(calls))
		terminal_fill(
			term, NULL,
			"\n*CALLS*\n"
			"  Role       Tokens in  Cached     Out       Cost  Latency  Model\n");
	for (size_t i = 0; i < json_size(calls); i++)
		put_call(term, json_item(calls, i));
	terminal_fill_each(term, json_get(record, "takeovers"),
			   "  Worker {worker_id} took over at {at@}[, using {requested_model}]"
			   "[; {n_lost#attempt} lost][, charged {cost_usd$}]\n");
}

static void put_events(struct terminal *term, const struct json *events)
{
	if (json_size(events))
		terminal_fill(term, NULL, "\n*EVENTS*\n");
	for (size_t i = 0; i < json_size(events); i++) {
		const struct json *event = json_item(events, i);

		terminal_fill(term, event, "  {kind:-12}  {event_id}\n");
		terminal_fill(term, event,
			      member_str(event, "at").p ? "    Published at {at@}, " KAFKA_POSITION
							  "\n"
							: "    Queued for {topic}\n");
	}
}

/* ---- dead letters, and names with several matches ---- */

static void put_dead_letter(const struct page *p, const struct json *dead_letter)
{
	terminal_fill(p->term, dead_letter,
		      "*Dead letter {dead_letter_no}: {reason}*\n"
		      "[{detail}\n]"
		      "The message was rejected at {at@}, so there is no output.\n" ERASURE
		      "[  ID            {id}\n]"
		      "[  Source        {source}\n]"
		      "[  Existing job  {first_job_no}\n]");
	if (p->is_full)
		terminal_fill(p->term, dead_letter,
			      "  Message       " KAFKA_POSITION "[, {n_bytes#byte}]\n"
			      "[  SHA-256       {value_sha}\n]"
			      "[  Job's SHA-256 {first_sha}\n]"
			      "[  Event         {event_id}\n]"
			      "[  Published     {sent_at@}\n]");
}

#define MATCH "  {at@}[  source {source}][  revision {revision}]  "

static void put_record(const struct page *p)
{
	const struct json *dead_letters = json_get(p->record, "dead_letters");

	switch (job_record_kind(p->record)) {
	case JOB_RECORD_DEAD_LETTER:
		put_dead_letter(p, json_item(dead_letters, 0));
		break;
	case JOB_RECORD_JOB:
		put_status(p);
		put_output(p);
		figures_print(p->term, json_get(p->record, "figures"), p->is_full);
		put_history(p);
		put_job(p);
		if (p->is_full) {
			put_request(p->term, p->record);
			put_calls(p->term, p->record);
			put_events(p->term, json_get(p->record, "events"));
		}
		break;
	default:
		terminal_fill_each(p->term, json_get(p->record, "jobs"),
				   "*Job {job_no}*" MATCH "{outcome|running}\n");
		terminal_fill_each(p->term, dead_letters,
				   "*Dead letter {dead_letter_no}*" MATCH "{reason}\n");
	}
}

void job_record_text(const struct json *record, struct terminal *term)
{
	put_record(&(struct page){term, record, .is_full = false});
}

void job_record_full_text(const struct json *record, struct terminal *term)
{
	put_record(&(struct page){term, record, .is_full = true});
}
