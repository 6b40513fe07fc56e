/*
 * tools/show/details.c - prints a job's attributes and, with --full, its task, calls and events.
 */
#include "page.h"

#include "batch/control/kinds.h"

#include "core/job/excerpts.h"
#include "core/record/event.h"
#include "io/llm/api/api.h"

/* Prints a line that says which revision a member of `kept` comes from. */
static void put_origin(struct terminal *term, const struct json *origin, const char *template)
{
	if (json_kind(origin) != JSON_OBJECT)
		return;
	terminal_fill(term, origin, template);
	terminal_fill(term, origin,
		      member_bool(origin, "is_own") ? " this revision"
						    : " revision {revision} (job {job_no})");
	terminal_printf(term, "%s", member_bool(origin, "is_changed") ? ", changed since\n" : "\n");
}

static void put_origins(struct terminal *term, const struct json *kept)
{
	const struct json *edit = json_get(kept, "edit"), *approval = json_get(kept, "approval");

	if (json_kind(kept) != JSON_OBJECT)
		return;
	terminal_fill(term, kept, "  Cause         {cause}[, by {actor} ({login})]\n");
	put_origin(term, json_get(kept, "text"), "  Draft         from");
	put_origin(term, json_get(kept, "discarded"), "  Draft         written again in place of");
	put_origin(term, json_get(kept, "verdict"), "  Verdict       from");
	put_origin(term, edit,
		   member_bool(edit, "is_replacement")
			   ? "  Edit          words replaced by {by} ({login}) in"
			   : "  Edit          by {by} ({login}) in");
	put_origin(term, approval,
		   member_bool(approval, "is_replacement")
			   ? "  Approval      by {by} ({login}), who replaced words in"
			   : "  Approval      by {by} ({login}) in");
	if (json_kind(json_get(kept, "rejection")) != JSON_OBJECT) /* the history has that */
		terminal_fill(term, kept,
			      "[  Review        requested by {sent_by} ({sent_by_login})\n]");
}

static const char *round_template(const struct json *job)
{
	if (member_str(job, "returned_for").p)
		return "  Round         {round}, after the input put job {parent_no} in doubt\n";
	if (member_bool(job, "failed_spot_check"))
		return "  Round         {round}, after a spot check of job {parent_no}\n";
	return "[  Round         {round}, after changes were requested on job {parent_no}\n]";
}

static const char *cost_template(const struct json *outcome)
{
	if (member_double(outcome, "total_cost_usd") > member_double(outcome, "cost_usd"))
		return "  Cost          {total_cost_usd$} with earlier rounds and revisions, "
		       "{cost_usd$} without\n";
	return "[  Cost          {cost_usd$}\n]";
}

static void put_excerpts(struct terminal *term, const struct json *excerpts)
{
	terminal_fill(term, excerpts,
		      "[  Excerpts      {kept_bytes,} of {source_bytes,} bytes of the sources\n]");
	if (member_bool(excerpts, "has_dropped"))
		terminal_printf(term, "                " PASSAGES_DROPPED "\n");
}

void show_job(const struct page *p)
{
	const struct json *job = json_get(p->record, "job");
	const struct json *outcome = json_get(p->record, "outcome");

	terminal_fill(p->term, job,
		      "\n*JOB {job_no}*\n"
		      "[  Batch         {batch}\n]"
		      "[  Baseline      job {baseline_no}\n]"
		      "[  Revision      {revision}\n]");
	put_origins(p->term, json_get(p->record, "kept"));
	terminal_fill(p->term, job, round_template(job));
	terminal_fill(p->term, job,
		      "  Profile       {profile}[, arm {arm}]\n[  Written on    {today}\n]");
	if (member_str(job, "standard").p) {
		struct arena *a = arena_new();

		terminal_say(p->term, "  Written       {}\n",
			     kinds_explain(a, member_str(job, "standard")));
		arena_free(a);
	}
	if (json_get(outcome, "self_critiqued") && json_bool(json_get(outcome, "self_critiqued")))
		terminal_printf(p->term, "  Critic        " SELF_CRITIQUED "\n");
	put_excerpts(p->term, json_get(outcome, "excerpts"));
	terminal_fill(p->term, outcome, cost_template(outcome));
	terminal_fill(p->term, job, "[  Trace         {trace_id}\n]");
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
		      "  Stakes        {stakes}");
	if (member_str(job, "stakes_source").p) {
		terminal_printf(p->term, ", set by ");
		show_stakes_cause(p, "job_stakes_cause", member_str(job, "stakes_source"));
	}
	terminal_fill(p->term, job,
		      "\n[  Deadline      {not_after@}\n]"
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
	terminal_fill(term, nullptr, "\n*TASK*\n");
	terminal_block(term, member_str(input, "task"));
	for (size_t i = 0; i < json_size(json_get(input, "variables")); i++) {
		const struct json *variable = json_item(json_get(input, "variables"), i);

		terminal_fill(term, variable,
			      member_bool(variable, "private")
				      ? "  {name} (private): {value}[ = {formula}]\n"
				      : "  {name}: {value}[ = {formula}]\n");
	}
	terminal_fill_each(term, json_get(request, "constraints"), "  Constraint: {}\n");
	for (size_t i = 0; i < json_size(sources); i++) {
		terminal_fill(term, json_item(sources, i), "\n*SOURCE[ {id}]*[ {title}]\n");
		terminal_block(term, member_str(json_item(sources, i), "text"));
	}
}

#define CALL_TOTALS                                                                                \
	"{input_tokens,:11}{cached_tokens,:8}{output_tokens,:8}{cost_usd$:11}{latency_ms~:9}"

static void put_call(struct terminal *term, const struct json *call)
{
	const struct str class = member_str(call, "class"), model = member_str(call, "model");

	if (str_is(member_str(call, "role"), role_names[ROLE_READER]) &&
	    str_is(class, "complete") && !member_str(call, "rejected").p)
		return; /* the timeline has their sum */
	terminal_fill(term, call, "  {role:-9}" CALL_TOTALS "  {requested_model|in progress}");
	if (model.p && !str_eq(model, member_str(call, "requested_model")))
		terminal_fill(term, call, ", served by {model}");
	if (class.p && !str_is(class, "complete"))
		terminal_fill(term, call, " ({class})");
	terminal_fill(term, call, "\n[    In provider batch {provider_batch}\n]");
}

static void put_failed_attempts(struct terminal *term, const struct json *attempts)
{
	for (size_t i = 0; i < json_size(attempts); i++) {
		if (response_class_read(member_str(json_item(attempts, i), "reason")) <
		    N_RESPONSE_CLASSES)
			terminal_fill(term, json_item(attempts, i),
				      "    Attempt failed at {at@}[ after {latency_ms~}]: {reason}"
				      "[ (HTTP {http_status})][: {detail}]\n");
	}
}

static void put_calls(struct terminal *term, const struct json *record, const struct json *timeline)
{
	const struct json *calls = json_get(record, "calls");

	if (json_size(calls))
		terminal_fill(
			term, nullptr,
			"\n*CALLS*\n"
			"  Role       Tokens in  Cached     Out       Cost  Latency  Model\n");
	for (size_t i = 0; i < json_size(timeline); i++)
		if (str_is(member_str(json_item(timeline, i), "kind"), "reading"))
			terminal_fill(term, json_item(timeline, i),
				      "  reader   " CALL_TOTALS "  {models}\n"
				      "    This sums {n#call}. Add --json for each request.\n");
	for (size_t i = 0; i < json_size(calls); i++) {
		put_call(term, json_item(calls, i));
		put_failed_attempts(term, json_get(json_item(calls, i), "attempts"));
	}
	terminal_fill_each(term, json_get(record, "takeovers"),
			   "  Worker {worker_id} took over at {at@}[, using {requested_model}]"
			   "[; {n_lost#attempt} lost][, charged {cost_usd$}]\n");
}

static void put_events(struct terminal *term, const struct json *events)
{
	if (json_size(events))
		terminal_fill(term, nullptr, "\n*EVENTS*\n");
	for (size_t i = 0; i < json_size(events); i++) {
		const struct json *event = json_item(events, i);

		terminal_fill(term, event, "  {kind:-12}  {event_id}\n");
		terminal_fill(term, event,
			      member_str(event, "at").p ? "    Published at {at@}, " KAFKA_POSITION
							  "\n"
							: "    Queued for {topic}\n");
	}
}

void show_details(const struct page *p)
{
	put_request(p->term, p->record);
	put_calls(p->term, p->record, p->history->timeline);
	put_events(p->term, json_get(p->record, "events"));
	show_bodies(p);
}
