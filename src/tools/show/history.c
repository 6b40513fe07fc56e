/*
 * tools/show/history.c - prints a job's drafts, critiques, reviews and email, in the order of time.
 */
#include "page.h"

#include "core/check/check.h"
#include "core/loop/compare.h"
#include "core/loop/rejection.h"
#include "core/loop/unwrap.h"
#include "core/record/decision.h"

static bool has_status(const struct json *check, enum check_status status)
{
	return str_is(member_str(check, "status"), check_status_names[status]);
}

/* Names the checks that could not judge the outcome's draft, or else the latest one. */
static void put_skipped_checks(const struct page *p)
{
	const struct json *drafts = json_get(p->record, "drafts");
	const struct json *draft = show_draft_of(p, json_get(p->record, "outcome"), "draft_no");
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

static void put_draft(const struct page *p, const struct json *entry)
{
	const struct json *draft = show_draft_of(p, entry, "draft_no");
	const struct json *earlier = show_draft_of(p, draft, "from_draft_no");
	const struct json *checks = json_get(draft, "checks");

	terminal_fill(p->term, draft, "  *Draft {draft_no+}*, {origin}");
	if (str_is(member_str(draft, "origin"), "kept"))
		terminal_fill(p->term, json_get(json_get(p->record, "kept"), "text"),
			      " from revision {revision}");
	if (earlier)
		terminal_fill(p->term, draft, " from draft {from_draft_no+}");
	terminal_fill(p->term, draft, "[, confidence {confidence_permille%}]\n");
	if (earlier || p->is_full)
		show_version(p, earlier, draft);
	for (size_t i = 0; i < json_size(checks); i++) {
		const struct json *check = json_item(checks, i);

		if (!has_status(check, CHECK_FAILED))
			continue;

		const struct str path = show_quote(p, draft, check, "");

		terminal_fill(p->term, check,
			      member_bool(check, "hard") ? "    Failed check \"{name}\""
							 : "    Failed soft check \"{name}\"");
		if (path.n)
			terminal_say(p->term, " in {}", path);
		terminal_fill(p->term, check, ": {detail}\n");
	}
}

/* Each occurrence of some words has its own ruling. */
static void put_occurrence(const struct page *p, const struct json *draft, const struct json *place)
{
	const struct str body = member_str(draft, "text");
	const struct draft words = {
		.text = show_value_of(p, draft) ? answer_of_json(p->a, nullptr, body).text : body};
	const int64_t n_bytes = (int64_t)words.text.n;
	struct passage passage = {0};
	int no;

	if (!json_get_int(place, "at", 0, n_bytes, &passage.span.at) ||
	    !json_get_int(place, "length", 1, n_bytes - passage.span.at, &passage.span.n))
		return;

	const int n = passage_occurrences(&passage, &words, &no);

	if (n > 1)
		terminal_printf(p->term, ", occurrence %d of %d", no, n);
}

static void put_objection(const struct page *p, const struct json *draft,
			  const struct json *objection)
{
	struct terminal *term = p->term;

	terminal_fill(term, objection, "      Refiner's {kind}");
	put_occurrence(p, draft, objection);
	terminal_fill(term, objection, ": {reason}\n");
	terminal_fill_each(term, json_get(objection, "quotes"), "        In the data: \"{}\"\n");
	terminal_fill(term, objection,
		      member_str(objection, "ruling").p
			      ? "      Critic's ruling ({ruling}): {ruling_reason}\n"
			      : "      The critic has not ruled on it.\n");
}

static void put_objections(const struct page *p, const struct json *draft, const struct json *issue)
{
	const struct json *objections = json_get(issue, "objections");

	for (size_t i = 0; i < json_size(objections); i++)
		put_objection(p, draft, json_item(objections, i));
}

static void put_issue(const struct page *p, const struct json *draft, const struct json *issue)
{
	const struct str quote = show_quote(p, draft, issue, "snippet");
	struct terminal *term = p->term;

	terminal_printf(term,
			member_bool(issue, "is_cleared") ? "    Cleared issue: " : "    Issue: ");
	terminal_fill(term, issue,
		      "[{category}, ]severity {severity}[, source {source}]"
		      "[, cites unknown source {invalid_citation}]\n");
	if (member_bool(issue, "is_ambiguous"))
		terminal_fill(term, issue, "[      \"{snippet}\" (occurs more than once)\n]");
	else if (member_int(issue, "at") < 0)
		terminal_fill(term, issue, "[      \"{snippet}\" (not in the draft)\n]");
	else if (quote.n)
		terminal_say(term, "      {}\n", quote);
	terminal_fill(term, issue, "[      -> {suggestion}\n]");
}

static void put_open_objections(const struct page *p, const struct json *draft,
				const struct json *issues)
{
	int n = 0;

	for (size_t i = 0; i < json_size(issues); i++) {
		const struct json *issue = json_item(issues, i);

		if (!json_size(json_get(issue, "objections")))
			continue;
		if (n++ == 0)
			terminal_fill(p->term, nullptr, "\n*OPEN DISPUTES AND QUESTIONS*\n");
		terminal_say(p->term, "  {}\n", show_quote(p, draft, issue, "snippet"));
		terminal_fill(p->term, issue, "[      Issue ({category}): {suggestion}\n]");
		put_objections(p, draft, issue);
	}
}

/* The job's own issues are in its history. */
static void put_inherited_issues(const struct page *p, const struct json *draft,
				 const struct json *issues)
{
	int n = 0;

	for (size_t i = 0; i < json_size(issues); i++) {
		const struct json *issue = json_item(issues, i);

		if (!member_bool(issue, "is_inherited") || json_size(json_get(issue, "objections")))
			continue;
		if (n++ == 0)
			terminal_fill(p->term, nullptr, "\n*OPEN ISSUES FROM EARLIER CRITIQUES*\n");
		put_issue(p, draft, issue);
	}
}

void show_open_issues(const struct page *p)
{
	const struct json *issues = json_get(p->record, "open_issues");
	const struct json *draft = show_draft_of(p, json_get(p->record, "outcome"), "draft_no");

	if (!str_is(member_str(json_get(p->record, "status"), "state"), "needs_review"))
		return;
	put_open_objections(p, draft, issues);
	put_inherited_issues(p, draft, issues);
}

/* The reason for a ruling is beside its dispute or question, so it is not repeated here. */
static void put_rulings_and_issues(const struct page *p, const struct json *draft,
				   const struct json *critique)
{
	const struct json *rulings = json_get(critique, "rulings");
	const struct json *issues = json_get(critique, "issues");
	struct terminal *term = p->term;

	for (size_t i = 0; i < json_size(rulings); i++)
		terminal_say(term, "    Ruling on {}: {}\n",
			     show_quote(p, draft, json_item(rulings, i), "text"),
			     member_str(json_item(rulings, i), "ruling"));
	if (!json_size(rulings) && member_int(critique, "n_rulings") > 0) /* they were erased */
		terminal_fill(term, critique, "    {n_cleared} of {n_rulings#passage} cleared\n");
	for (size_t i = 0; i < json_size(issues); i++) {
		const struct json *issue = json_item(issues, i);

		if (!member_bool(issue, "is_ruling"))
			put_issue(p, draft, issue);
		if (member_bool(issue, "is_disputed"))
			put_objections(p, draft, issue);
	}
	if (member_bool(critique, "is_list_full"))
		terminal_fill(term, critique,
			      "    The list was full[, with {n_cut#more issue} not recorded]\n");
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
	terminal_fill(p->term, critique, "  *{tool|Critic}* on draft {draft_no+}");
	terminal_printf(p->term,
			member_bool(critique, "is_rulings_only") ? ", rulings only: " : ": ");
	terminal_fill(p->term, critique,
		      !is_valid ? "invalid response[ ({invalid_reason})]\n"
		      : is_tool ? "{n_issue#finding}\n"
				: "{verdict}[, score {score}]\n");
	if (p->is_full || (!json_size(issues) && !str_is(member_str(critique, "verdict"), "pass")))
		terminal_block(p->term, member_str(critique, "reasons"));
	put_rulings_and_issues(p, show_draft_of(p, critique, "draft_no"), critique);
	terminal_fill(p->term, critique,
		      "[    {n_unlisted#rating} reported a problem without listing an issue\n]");
	if (p->is_full && shape.p && !str_is(shape, shape_names[SHAPE_whole]))
		terminal_fill(p->term, critique, "    The JSON was extracted from: {shape}\n");
}

static void put_comparison(const struct page *p, const struct json *comparison)
{
	terminal_fill(p->term, comparison, "  *Critic* compared the candidates: {better}\n");
	terminal_block(p->term, member_str(comparison, "better_reasons"));
}

static void put_choice(const struct page *p, const struct json *choice)
{
	terminal_fill(p->term, choice, "  *Chose draft {no}*");
	terminal_say(p->term, ": {}\n", str_c(compare_explain(member_str(choice, "chosen_by"))));
}

/* A dispute is printed beside its issue instead. */
static void put_questions(const struct page *p, const struct json *call)
{
	const struct json *objections = json_get(call, "raised");

	terminal_fill(p->term, call,
		      "[  *Refiner* disputed {n_disputes#passage}\n]"
		      "[  *Refiner* questioned {n_questions#passage}\n]");
	for (size_t i = 0; i < json_size(objections); i++) {
		const struct json *objection = json_item(objections, i);

		if (!str_is(member_str(objection, "kind"), "question"))
			continue;

		const struct json *draft = show_draft_of(p, objection, "draft_no");

		terminal_say(p->term, "    {}\n", show_quote(p, draft, objection, "text"));
		put_objection(p, draft, objection);
	}
}

static void put_rejected_response(const struct page *p, const struct json *call)
{
	const struct str code = member_str(call, "rejection");
	struct str reason = member_str(call, "rejected_reason");

	if (!code.p)
		return;

	struct arena *a = arena_new();

	if (!reason.p) /* it was erased, or 0.4.0 stored the step */
		reason = rejection_of_code(a, code).reason;
	terminal_fill(p->term, call, "  *Response rejected* ({role}, {rejection})");
	terminal_say(p->term, ": {}\n", reason);
	arena_free(a);
}

static const char *override_line(struct str name)
{
	if (str_is(name, CONFIRMED_FIGURES))
		return "    Confirmed the figures that are not in the job\n";
	if (str_is(name, SERIOUS_ISSUES))
		return "    Overrode an open serious issue\n";
	if (str_is(name, EXCEPT_TOOLS))
		return "    Did not override the tools\n";
	return "    Overrode the failed check \"{}\"\n";
}

/* Only the record has the fields of an edit in their order. */
static const struct json *recorded_decision(const struct page *p, const struct json *entry)
{
	const struct json *decisions = json_get(p->record, "decisions");

	for (size_t i = 0; i < json_size(decisions); i++)
		if (member_int(json_item(decisions, i), "n") == member_int(entry, "n"))
			return json_item(decisions, i);
	return entry;
}

static void put_decision(const struct page *p, const struct json *decision)
{
	const struct json *override = json_get(decision, "override");
	const struct json *findings = json_get(decision, "findings");

	terminal_fill(p->term, decision, "  *Review* by {reviewer} ({login}): {verdict}");
	if (str_is(member_str(decision, "state"), "pending"))
		terminal_printf(p->term, " (not final yet)");
	else if (!str_is(member_str(decision, "state"), "final"))
		terminal_fill(p->term, decision, " ({state})");
	terminal_fill(p->term, decision, "\n[    {detail}\n][    Note: {note}\n]");
	for (size_t i = 0; i < json_size(findings); i++)
		terminal_fill(p->term, json_item(findings, i),
			      "    Tool {tool}:[ \"{snippet}\"][ {message}][ {error}]\n");
	for (size_t i = 0; i < json_size(override); i++)
		terminal_fill(p->term, json_item(override, i),
			      override_line(json_str(json_item(override, i))));
	show_version(p, show_draft_of(p, json_get(p->record, "outcome"), "draft_no"),
		     recorded_decision(p, decision));
	if (p->is_full)
		terminal_fill(p->term, decision,
			      "    Decision {decision_id}\n"
			      "    Made at {at@}, undo deadline {due_at@}\n");
}

static void put_refusal(const struct page *p, const struct json *refusal)
{
	/* A decision that was refused later has no login here, and says so in its own entry. */
	terminal_fill(p->term, refusal,
		      "[  *A decision was refused* ({login}) at {at@}\n    {detail}\n]");
}

static void put_score(const struct page *p, const struct json *score)
{
	terminal_fill(p->term, score,
		      member_int(score, "score") > 0 ? "  *Scored {score} of 5*"
						     : "  *Score retracted*");
	terminal_fill(p->term, score, " by {reviewer} ({login}) at {at@}\n[    Note: {note}\n]");
}

static void put_batch_release(const struct page *p, const struct json *release)
{
	terminal_fill(p->term, release, "  *Batch released* by {actor} ({login}) at {at@}");
	terminal_fill(p->term, release,
		      str_is(member_str(release, "check_state"), "none")
			      ? ", without a spot check\n"
			      : ", after a spot check of {n_checked#output} "
				"found {n_defects#defect}\n");
	if (member_bool(release, "is_override"))
		terminal_printf(p->term, "    Override: the spot check had not met its target\n");
}

static void put_test_copy(const struct page *p, const struct json *copy)
{
	terminal_fill(p->term, copy,
		      "  *Test copy*[ to {address}] requested by {actor} ({login}) at {at@}\n");
}

static void put_email_event(const struct page *p, const struct json *event)
{
	terminal_fill(p->term, event,
		      str_is(member_str(event, "reason"), "retried")
			      ? "  *Email retried* by {actor} ({login}) at {at@}\n"
			      : "  *Email {state}* at {at@}[, because {detail}]\n");
	show_reply(p, event, "    ");
}

/* Prints the timeline's entries of one kind. The rest of the output covers the kinds without. */
struct printer {
	const char *kind;
	void (*put)(const struct page *, const struct json *entry);
};

static const struct printer step_printers[] = {
	{"objections", put_questions},	 {"draft", put_draft},	     {"comparison", put_comparison},
	{"choice", put_choice},		 {"critique", put_critique}, {"tool", put_critique},
	{"call", put_rejected_response}, {nullptr, nullptr},
};

static const struct printer action_printers[] = {
	{"decision", put_decision}, {"refusal", put_refusal},
	{"score", put_score},	    {"batch_release", put_batch_release},
	{"email", put_email_event}, {"test_copy", put_test_copy},
	{nullptr, nullptr},
};

/* The entries of one step of the loop are printed in the order of @printers. */
static void put_entries(const struct page *p, const struct printer *printers)
{
	const struct json *timeline = p->history->timeline;

	for (size_t first = 0, end = 1; first < json_size(timeline); first = end++) {
		const int64_t step_no = member_int(json_item(timeline, first), "step_no");

		while (step_no >= 0 && end < json_size(timeline) &&
		       member_int(json_item(timeline, end), "step_no") == step_no)
			end++;
		for (const struct printer *printer = printers; printer->kind; printer++)
			for (size_t i = first; i < end; i++)
				if (str_is(member_str(json_item(timeline, i), "kind"),
					   printer->kind))
					printer->put(p, json_item(timeline, i));
	}
}

static bool has_rejected_response(const struct page *p)
{
	const struct json *calls = json_get(p->record, "calls");

	for (size_t i = 0; i < json_size(calls); i++)
		if (member_str(json_item(calls, i), "rejected").p)
			return true;
	return false;
}

static void put_earlier_rejection(const struct page *p)
{
	const struct json *rejection = json_get(json_get(p->record, "kept"), "rejection");

	if (json_kind(rejection) != JSON_OBJECT)
		return;
	terminal_fill(p->term, rejection,
		      "  *Revision {revision} was {action}* by {by} ({login}) at {at@}\n");
	terminal_fill(p->term, json_get(json_get(p->record, "request"), "kept"),
		      "[    Note: {note}\n]");
}

void show_history(const struct page *p)
{
	const struct json *requested = json_get(json_get(p->record, "request"), "issues");
	const struct json *decisions = json_get(p->record, "decisions");
	const struct json *approval = json_get(json_get(p->record, "kept"), "approval");
	const struct json *job = json_get(p->record, "job");
	const bool is_note =
		member_bool(job, "failed_spot_check") || member_str(job, "returned_for").p;
	const bool shows_outcome = show_has_ended(p) && !show_status_has_outcome(p);

	if (!json_size(json_get(p->record, "drafts")) && !json_size(decisions) && !shows_outcome &&
	    !has_rejected_response(p) && !json_size(json_get(p->record, "refusals")))
		return;
	terminal_fill(p->term, nullptr, "\n*HISTORY*\n");
	put_earlier_rejection(p);
	for (size_t i = 0; i < json_size(requested); i++) {
		const struct json *issue = json_item(requested, i);

		terminal_fill(p->term, nullptr, is_note ? "  *Note*: " : "  *Requested change*: ");
		terminal_fill(p->term, issue,
			      json_kind(issue) == JSON_STRING
				      ? "{}\n"
				      : "[\"{snippet}\" -> ]{suggestion}\n");
	}
	p->term->indent = 2;
	put_entries(p, step_printers);
	put_skipped_checks(p);
	if (shows_outcome)
		show_outcome(p, "  ");
	terminal_fill_each(p->term, json_get(approval, "fixed_text_changes"),
			   "  *Fixed text changed* by {actor} ({login}) after the approval, "
			   "in a rerun at {at@}\n");
	put_entries(p, action_printers);
	p->term->indent = 0;
}
