/*
 * cmd/show/job_record_text.c - writes a job record for a person.
 * The forms are those of terminal_fill(), and their slots name the columns of job_record.c's queries.
 */
#include "job_record.h"

#include "base/text.h"
#include "check/text/similarity.h"
#include "db/ask.h"
#include "llm/wire/wire.h"
#include "loop/compare.h"
#include "loop/refinement.h"
#include "loop/unwrap.h"

#define RECORD "{topic} partition {partition} offset {offset}"

/* ---- what was asked for ---- */

static const char job_form[] = "*JOB {job_no}*\n"
			       "[  id          {id}\n]"
			       "[  source      {source}\n]"
			       "[  revision    {revision}\n]"
			       "[  round       {round}, after a person sent back job {parent_no}\n]"
			       "[  batch       {batch}\n]"
			       "[  tenant      {tenant}\n]"
			       "[  data_subject     {data_subject}\n]"
			       "  profile     {profile} {profile_sha.12}\n"
			       "[  arm         {arm}\n]"
			       "[  stakes      {stakes}\n]"
			       "[  set by      {stakes_source}\n]"
			       "[  not after   {not_after@}\n]"
			       "  received    {at@} from " RECORD "\n";

static void put_text(struct terminal *term, struct str text)
{
	terminal_text(term, text);
	terminal_text_end(term);
}

static void put_given_issues(struct terminal *term, const struct json *issues)
{
	if (json_size(issues))
		terminal_fill(term, issues, "\n*CHANGES THAT WERE ASKED FOR*\n");
	for (size_t i = 0; i < json_size(issues); i++) {
		const struct json *issue = json_item(issues, i);

		terminal_fill(term, issue,
			      json_kind(issue) == JSON_STRING
				      ? "  - {}\n"
				      : "  - [\"{snippet}\" -> ]{suggestion}\n");
	}
}

static void put_request(struct terminal *term, const struct json *request)
{
	const struct json *variables = json_get(request, "variables"), *value;
	const struct json *constraints = json_get(request, "constraints");
	const struct json *sources = json_get(request, "sources");
	struct str name;

	terminal_fill(term, request, "\n*TASK*\n");
	if (json_kind(request) != JSON_OBJECT)
		terminal_printf(term, "  (erased)\n");
	put_text(term, ask_text(request, "task"));
	for (size_t i = 0; i < json_size(variables) && json_member(variables, i, &name, &value);
	     i++) {
		terminal_say(term, "  {}", name);
		terminal_fill(term, value, ": {}\n");
	}
	if (json_size(constraints))
		terminal_fill(term, request, "\n*CONSTRAINTS OF ITS OWN*\n");
	terminal_fill_each(term, constraints, "  - {}\n");
	put_given_issues(term, json_get(request, "issues"));
	for (size_t i = 0; i < json_size(sources); i++) {
		const struct json *source = json_item(sources, i);
		terminal_ink(term, INK_BOLD);
		terminal_printf(term, "\nSOURCE DOCUMENT %zu", i + 1);
		terminal_ink(term, INK_PLAIN);
		terminal_fill(term, source, "\n[  id          {id}\n]");
		put_text(term, ask_text(source, "text"));
	}
}

/* ---- drafts ---- */

static void put_marked(struct terminal *term, struct str text, enum ink ink, const char *before,
		       const char *after)
{
	terminal_ink(term, ink);
	terminal_text(term, str_c(term->colour ? "" : before));
	terminal_text(term, text);
	terminal_text(term, str_c(term->colour ? "" : after));
	terminal_ink(term, INK_PLAIN);
}

static void put_changes(struct terminal *term, struct str before, struct str after)
{
	struct arena *a = arena_new();
	int n;
	const struct diff *run = diff_words(a, before, after, &n);

	for (int i = 0; i < n; i++) {
		if (run[i].kind == DIFF_KEPT)
			terminal_text(term, run[i].text);
		else if (run[i].kind == DIFF_CUT)
			put_marked(term, run[i].text, INK_RED, "[-", "-]");
		else
			put_marked(term, run[i].text, INK_GREEN, "{+", "+}");
	}
	arena_free(a);
}

static void put_version(struct terminal *term, struct str before, struct str after)
{
	if (before.p)
		put_changes(term, before, after);
	else
		terminal_text(term, after);
	terminal_text_end(term);
}

/* Returns a field of the draft. The member `fields` has its start and its length in bytes. */
static struct str field_of(const struct json *draft, const char *name)
{
	const struct json *place = json_get(json_get(draft, "fields"), name);

	if (json_kind(place) != JSON_ARRAY || json_size(place) != 2 ||
	    json_kind(json_item(place, 0)) != JSON_INT ||
	    json_kind(json_item(place, 1)) != JSON_INT)
		return str_c(NULL);
	return str_sub(ask_text(draft, "text"), (size_t)json_int(json_item(place, 0)),
		       (size_t)json_int(json_item(place, 1)));
}

static void put_fields(struct terminal *term, const struct json *from, const struct json *d)
{
	const struct json *fields = json_get(d, "fields"), *place;
	struct str name;

	for (size_t i = 0; json_member(fields, i, &name, &place); i++) {
		terminal_printf(term, "  %.*s:\n", STR_ARG(name));
		put_version(term, field_of(from, name.p), field_of(d, name.p));
	}
}

static void put_check(struct terminal *term, const struct json *c)
{
	bool ok = ask_true(c, "ok");

	terminal_printf(term, "  ");
	terminal_ink(term, ok ? INK_GREEN : INK_RED);
	terminal_printf(term, "%-5s", ok ? "green" : "red");
	terminal_ink(term, INK_PLAIN);
	terminal_fill(term, c,
		      ok		    ? " {name}\n"
		      : ask_true(c, "hard") ? " {name} (hard, severity {severity}): {detail}\n"
					    : " {name} (soft, severity {severity}): {detail}\n");
}

static void put_draft(struct terminal *term, const struct json *drafts, const struct json *d)
{
	/* A draft's number is its index in @drafts. */
	const int64_t from_no = ask_number(d, "from_draft_no");
	const struct json *from = from_no < 0 || (size_t)from_no >= json_size(drafts)
					  ? NULL
					  : json_item(drafts, (size_t)from_no);
	const struct json *checks = json_get(d, "checks");
	struct str text = ask_text(d, "text");

	if (from)
		terminal_fill(term, d, "\n*DRAFT {draft_no}, draft {from_draft_no} fixed*\n");
	else if (ask_number(d, "step_no") == 0)
		terminal_fill(term, d, "\n*DRAFT {draft_no}, which came with the job*\n");
	else
		terminal_fill(term, d, "\n*DRAFT {draft_no}*\n");
	if (!text.p)
		terminal_printf(term, "  (erased)\n");
	else if (json_kind(json_get(d, "fields")) == JSON_OBJECT)
		put_fields(term, from, d);
	else
		put_version(term, ask_text(from, "text"), text);
	if (ask_number(d, "confidence_permille") >= 0)
		terminal_fill(term, d, "  confidence {confidence_permille/1} %\n");
	for (size_t i = 0; i < json_size(checks); i++)
		put_check(term, json_item(checks, i));
}

/* ---- critiques, and what tools found ---- */

#define ISSUE                                                                                            \
	"  severity {severity}, {category}[, source {source}][, citing {invalid_citation}, which is no " \
	"source of the job]: "

static const char *critique_form(const struct json *c)
{
	const bool valid = ask_true(c, "valid");

	if (ask_text(c, "tool").p)
		return valid ? "\n*{tool} on draft {draft_no}: {n_issue#finding}*\n"
			     : "\n*{tool} on draft {draft_no}: no answer*\n"
			       "[  fault       {invalid_reason}\n]";
	return valid ? "\n*CRITIQUE of draft {draft_no}: {verdict}, score {score}*\n"
		     : "\n*CRITIQUE of draft {draft_no}: cannot be read*\n"
		       "[  fault       {invalid_reason}\n]";
}

static const char *issue_form(const struct json *issue)
{
	if (!ask_text(issue, "category").p)
		return "  severity {severity}: (erased)\n";
	if (ask_number(issue, "at") >= 0)
		return ISSUE "\"{snippet}\" -> {suggestion}\n";
	if (text_trim(ask_text(issue, "snippet")).n)
		return ISSUE "\"{snippet}\" (not in the draft) -> {suggestion}\n";
	return ISSUE "(the whole text) {suggestion}\n";
}

static void put_critique(struct terminal *term, const struct json *c)
{
	const struct json *issues = json_get(c, "issues");
	const struct str shape = ask_text(c, "shape");

	terminal_fill(term, c, critique_form(c));
	if (shape.p && !str_is(shape, shape_names[SHAPE_whole]))
		terminal_fill(term, c, "  repaired    taken out of its {shape}\n");
	terminal_fill(term, c,
		      "[  left out    {n_cut#issue} over five, the least severe\n]"
		      "[  no pass     {n_unlisted#rating} without a listed issue\n]");
	put_text(term, ask_text(c, "reasons"));
	for (size_t i = 0; i < json_size(issues); i++)
		terminal_fill(term, json_item(issues, i), issue_form(json_item(issues, i)));
}

/* Writes which of two candidates the critic preferred, and which was chosen. */
static void put_comparison(struct terminal *term, const struct json *c)
{
	const struct str better = ask_text(c, "better"), by = ask_text(c, "chosen_by");

	if (better.p)
		terminal_fill(term, c, "\n*COMPARISON of the candidates: {better}*\n");
	put_text(term, ask_text(c, "better_reasons"));
	if (by.p) {
		terminal_fill(term, c, "\n*CHOSEN: draft {chosen_draft_no}, {chosen_by}*\n");
		terminal_say(term, "  {}\n", str_c(compare_explain(by)));
	}
}

static int64_t step_of(const struct json *list, size_t i)
{
	return i < json_size(list) ? ask_number(json_item(list, i), "step_no") : INT64_MAX;
}

/* Writes drafts, comparisons and critiques in the order of their steps. */
static void put_story(struct terminal *term, const struct json *file)
{
	const struct json *drafts = json_get(file, "drafts");
	const struct json *compared = json_get(file, "comparisons");
	const struct json *critiques = json_get(file, "critiques");
	size_t d = 0, m = 0, c = 0;

	while (d < json_size(drafts) || m < json_size(compared) || c < json_size(critiques)) {
		const int64_t draft = step_of(drafts, d), comparison = step_of(compared, m);
		const int64_t critique = step_of(critiques, c);

		if (draft <= comparison && draft <= critique)
			put_draft(term, drafts, json_item(drafts, d++));
		else if (comparison <= critique)
			put_comparison(term, json_item(compared, m++));
		else
			put_critique(term, json_item(critiques, c++));
	}
}

/* ---- calls ---- */

static const char attempt_form[] = "     failed at {at@}: {reason}[ (HTTP {http_status})]"
				   " in {latency_ms} ms[: {detail}]\n";

static void put_call(struct terminal *term, const struct json *call)
{
	const struct json *attempts = json_get(call, "attempts");
	struct str asked = ask_text(call, "requested_model"), answered = ask_text(call, "model");
	struct str class = ask_text(call, "class"), rejected = ask_text(call, "rejected");

	terminal_fill(term, call,
		      "{call_no:4}  {role:-9}{input_tokens:10}{cached_tokens:7}{output_tokens:11}"
		      "{cost_micro_usd:10}{latency_ms:8}{n_attempts:9}  ");
	terminal_fill(term, call,
		      class.p ? "{requested_model}" : "no answer yet, asked at {opened_at@}");
	if (class.p && answered.p && !str_eq(asked, answered))
		terminal_fill(term, call, ", answered by {model}");
	if (class.p && !str_is(class, "complete"))
		terminal_fill(term, call, ": {class}");
	if (ask_number(call, "n_spans") > 0)
		terminal_fill(term, call, ": {n_edits} of {n_spans#span} edited");
	if (rejected.p) {
		terminal_fill(term, call, "; rejected ({rejected}): ");
		terminal_line(term, str_c(refinement_explain(rejected)));
	}
	terminal_printf(term, "\n");
	for (size_t i = 0; i < json_size(attempts); i++) {
		if (response_class_read(ask_text(json_item(attempts, i), "reason")) <
		    N_RESPONSE_CLASSES)
			terminal_fill(term, json_item(attempts, i), attempt_form);
	}
}

static void put_calls(struct terminal *term, const struct json *file)
{
	const struct json *calls = json_get(file, "calls");

	terminal_fill(term, file, "\n*CALLS*\n");
	terminal_printf(term, json_size(calls)
				      ? "  no  role      tokens in cached tokens out micro-USD"
					"      ms attempts  model\n"
				      : "  none\n");
	for (size_t i = 0; i < json_size(calls); i++)
		put_call(term, json_item(calls, i));
	terminal_fill_each(
		term, json_get(file, "takeovers"),
		"  worker {worker_id} took the job over at {at@}: {n_lost#attempt} lost, "
		"{cost_micro_usd} micro-USD charged for them[; it asked {requested_model}]\n");
}

/* ---- the end ---- */

static const char end_form[] =
	"\n*OUTCOME {outcome}: {stop_reason}*\n"
	"[  why         {reason}\n]"
	"  best draft  {draft_no}, score {score}\n"
	"  in all      {n_calls#call}, {n_iterations#iteration}, "
	"{input_tokens#token} in ({cached_tokens} cached), "
	"{output_tokens} out, {cost_micro_usd/6} USD, {active_ms} ms active\n"
	"[  at          {at@}\n]"
	"[  chain head  {chain_head}\n]";

static void put_waits(struct terminal *term, const struct json *file)
{
	const struct json *waits = json_get(file, "waits"), *calls = json_get(file, "calls");

	terminal_fill(term, file, "\n*STILL RUNNING*\n");
	if (json_kind(waits) != JSON_OBJECT) {
		terminal_printf(term, "  it is not in the queue: see requeue() in sql/README.md\n");
		return;
	}
	if (ask_text(waits, "parked_for").p) {
		terminal_fill(term, waits,
			      "  parked (reason: {parked_for}), at least until {parked_until@}\n"
			      "  waits on {parked_on}\n");
		return;
	}
	if (!ask_true(waits, "alive")) {
		terminal_printf(term, "  waits for a worker to take it over\n");
		return;
	}
	terminal_fill(term, waits, "  at worker {worker_id} on {host}\n");
	for (size_t i = 0; i < json_size(calls); i++) {
		const struct json *call = json_item(calls, i);
		if (!ask_text(call, "class").p)
			terminal_fill(
				term, call,
				ask_number(call, "n_attempts")
					? "  waits for the answer of call {call_no} ({role})\n"
					: "  waits for a slot for call {call_no} ({role})\n");
	}
}

static void put_decision(struct terminal *term, const struct json *shown, const struct json *d)
{
	const struct json *override = json_get(d, "override");

	terminal_fill(term, d,
		      "\n*DECISION {verdict} by {reviewer}: {state}*\n"
		      "[  why         {detail}\n]"
		      "  id          {decision_id}\n"
		      "  at          {at@}, with the login {login}\n"
		      "  undo until  {due_at@}\n"
		      "[  note        {note}\n]");
	terminal_fill_each(term, override, "  override      the check {} may be red\n");
	if (!ask_text(d, "text").p)
		return;
	if (json_size(json_get(d, "fields")))
		put_fields(term, shown, d);
	else
		put_version(term, ask_text(shown, "text"), ask_text(d, "text"));
}

static void put_review(struct terminal *term, const struct json *file)
{
	const struct json *outcome = json_get(file, "outcome"), *end = json_get(file, "review_end");
	const struct json *drafts = json_get(file, "drafts"),
			  *decisions = json_get(file, "decisions");
	const size_t draft_no = (size_t)ask_number(outcome, "draft_no");
	const struct json *shown =
		draft_no < json_size(drafts) ? json_item(drafts, draft_no) : NULL;
	bool is_open = str_is(ask_text(outcome, "outcome"), "escalated");

	for (size_t i = 0; i < json_size(decisions); i++) {
		put_decision(term, shown, json_item(decisions, i));
		is_open = !str_is(ask_text(json_item(decisions, i), "state"), "pending");
	}
	if (ask_text(end, "detail").p)
		terminal_fill(
			term, end,
			"\n*CLOSED UNDECIDED*\n  why         {detail}\n  at          {at@}\n");
	else if (ask_true(end, "may_be_sent"))
		terminal_fill(term, end,
			      "\n*READY*\n  The text may be sent. It was released at {at@}.\n");
	else if (is_open && !ask_text(end, "reason").p)
		terminal_fill(term, file,
			      "\n*WAITS FOR A PERSON*\n  `draftmill ui` shows the review.\n");
}

static void put_events(struct terminal *term, const struct json *file)
{
	const struct json *events = json_get(file, "events");
	const struct json *conflicts = json_get(file, "conflicts");

	if (json_size(events))
		terminal_fill(term, file, "\n*EVENTS*\n");
	for (size_t i = 0; i < json_size(events); i++) {
		const struct json *event = json_item(events, i);
		terminal_fill(term, event,
			      ask_text(event, "at").p
				      ? "  {kind:-11} {event_id}  " RECORD " at {at@}\n"
				      : "  {kind:-11} {event_id}  {topic}: not sent yet\n");
	}
	if (json_size(conflicts))
		terminal_fill(term, file, "\n*MESSAGES OF THE SAME IDENTITY WITH OTHER BYTES*\n");
	terminal_fill_each(term, conflicts, "  dead letter {dead_letter_no}, " RECORD "\n");
}

/* ---- a dead letter, or several jobs ---- */

static const char dead_letter_form[] = "*DEAD LETTER {dead_letter_no}: {reason}*\n"
				       "[  why         {detail}\n]"
				       "[  id          {id}\n]"
				       "[  source      {source}\n]"
				       "  received    {at@} from " RECORD "\n"
				       "  value       {n_bytes#byte|null}";
static const char dead_letter_end_form[] = "\n[  first job   {first_job_no}\n]"
					   "[  its SHA-256 {first_sha}\n]"
					   "[  event       {event_id}\n]"
					   "[  sent        {sent_at@}\n]";

static void put_dead_letter(struct terminal *term, const struct json *dead_letter)
{
	terminal_fill(term, dead_letter, dead_letter_form);
	if (ask_number(dead_letter, "n_bytes") >= 0)
		terminal_fill(term, dead_letter, ", SHA-256 {value_sha}");
	terminal_fill(term, dead_letter, dead_letter_end_form);
}

#define CANDIDATE "{at@}  source \"{source}\" id \"{id}\" revision {revision}  "

static void put_candidates(struct terminal *term, const struct json *jobs,
			   const struct json *dead_letters)
{
	terminal_ink(term, INK_BOLD);
	terminal_count(term, (int64_t)json_size(jobs), "job");
	terminal_printf(term, ", ");
	terminal_count(term, (int64_t)json_size(dead_letters), "dead letter");
	terminal_printf(term, "\n");
	terminal_ink(term, INK_PLAIN);
	terminal_fill_each(term, jobs, "  {job_no}  " CANDIDATE "{outcome|still running}\n");
	terminal_fill_each(term, dead_letters, "  {dead_letter_no}  " CANDIDATE "{reason}\n");
}

void job_record_text(const struct json *file, struct terminal *term)
{
	const struct json *jobs = json_get(file, "jobs"),
			  *dead_letters = json_get(file, "dead_letters");
	enum job_record kind = job_record_kind(file);

	if (kind == JOB_RECORD_DEAD_LETTER) {
		put_dead_letter(term, json_item(dead_letters, 0));
		return;
	}
	if (kind != JOB_RECORD_JOB) {
		put_candidates(term, jobs, dead_letters);
		return;
	}
	terminal_fill(term, json_get(file, "job"), job_form);
	if (str_is(ask_text(json_get(file, "job"), "mode"), "reflect"))
		terminal_printf(term, "  judged by   the model that wrote it (mode reflect), "
				      "which is weak evidence: see config/README.md\n");
	put_request(term, json_get(file, "request"));
	put_story(term, file);
	put_calls(term, file);
	if (json_kind(json_get(file, "outcome")) == JSON_OBJECT)
		terminal_fill(term, json_get(file, "outcome"), end_form);
	else
		put_waits(term, file);
	put_review(term, file);
	put_events(term, file);
}
