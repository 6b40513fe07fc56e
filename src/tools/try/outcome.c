/*
 * tools/try/outcome.c - describes a job that has ended: its outcome and cost, what was fixed, why
 * it did not pass, and its output.
 *
 *	INV-7  passed after 1 edit, $0.0050
 *	  Fixed    "We will add a late fee of 5%." (The task does not mention a fee.)
 *	  Subject  | Invoice INV-7 is overdue
 *	  Body     | Dear Dana Miller,
 */
#include "outcome.h"

#include "base/json/readable.h"
#include "base/number/decimal.h"
#include "batch/control/kinds.h"
#include "core/job/email.h"
#include "core/job/excerpts.h"
#include "core/job/stakes.h"
#include "core/job/values.h"
#include "core/loop/disputed.h"
#include "core/loop/refinement.h"

#include <ctype.h>
#include <sys/param.h>

enum { LABEL_COLUMNS = 9 }; /* at least, including the gap after a label */

struct page {
	struct terminal *term;
	const struct history *history;
	int label_columns;
};

static void put_label(const struct page *p, struct str label)
{
	terminal_printf(p->term, "  %c%-*.*s", toupper((unsigned char)label.p[0]),
			p->label_columns - 1, (int)label.n - 1, label.p + 1);
}

static void put_note(const struct page *p, const char *label, struct str text)
{
	put_label(p, str_c(label));
	terminal_say(p->term, "{}\n", text);
}

static int label_columns(const struct profile *profile)
{
	int n, columns = LABEL_COLUMNS;
	const struct str *name = profile_output_parts(profile, &n);

	for (int i = 0; i < n; i++)
		columns = MAX(columns, (int)name[i].n + 2);
	return columns;
}

void try_put_note(struct trial_job *job, const char *label, struct str text)
{
	const struct page page = {.term = &job->text, .label_columns = label_columns(job->profile)};

	if (!str_has(text, "\n")) {
		put_note(&page, label, text);
		return;
	}
	put_label(&page, str_c(label));
	terminal_block_at(page.term, page.label_columns, text);
}

static struct str quote_of(const struct page *p, const struct draft *draft, int64_t at,
			   struct str words)
{
	return json_readable_quote(p->history->arena, draft_root(draft), at, words);
}

/* A figure such as "5%" says little without its sentence. */
static void put_issue(const struct page *p, const char *label, const struct draft *draft,
		      const struct issue *issue)
{
	const struct str why = issue->failed ? issue->failed->detail : issue->suggestion;
	struct str quote = issue->snippet;

	if (issue->figure_no && issue->at >= 0)
		quote = span_text(draft->text,
				  anchor_sentence(draft->text, (struct span){issue->at, issue->n}));
	quote = quote_of(p, draft, issue->at, quote);
	put_label(p, str_c(label));
	if (quote.n)
		terminal_say(p->term, "{} ({})\n", quote, why);
	else
		terminal_say(p->term, "{}\n", why);
}

/* ---- what was fixed ---- */

static int count_edits(const struct history *h, const struct draft *draft)
{
	int n = 0;

	for (; draft && draft->from >= 0; draft = &h->draft[draft->from])
		n += draft->rewritten ? 1 : MAX(draft->n_change, 1);
	return n;
}

/* Whether @draft was made for this issue of the draft before it, and changed the issue's span. */
static bool addresses(const struct draft *draft, const struct issue *issue)
{
	if (draft->origin != ORIGIN_refined && !(issue->failed && check_is_hard(issue->failed)))
		return false;
	for (int i = 0; i < draft->n_change; i++)
		if (issue_quotes(issue, draft->change[i].before))
			return true;
	return (issue->at < 0 && issue->n_match == 0) || draft->rewritten ||
	       draft->origin == ORIGIN_regenerated;
}

static void put_changes(const struct page *p, const struct draft *before, const struct draft *after)
{
	struct arena *a = p->history->arena;
	int n;
	const struct json_change *change =
		json_changes(a, draft_root(before), draft_root(after), &n);

	for (int i = 0; i < n; i++)
		put_note(p, "Changed", json_readable_change(a, &change[i]));
}

/* Lists the issues that led from the first draft to @last, oldest first. */
static void put_fixes(const struct page *p, const char *label, const struct draft *last)
{
	const struct draft *revised[LOOP_DRAFTS];
	int n_revised = 0;

	for (const struct draft *d = last; d->from >= 0; d = &p->history->draft[d->from])
		revised[n_revised++] = d;
	while (n_revised-- > 0) {
		const struct draft *draft = revised[n_revised];
		int n;
		const struct issue *issue = history_actionable(p->history, draft->from, &n);

		for (int i = 0; i < n; i++)
			if (addresses(draft, &issue[i]))
				put_issue(p, label, &p->history->draft[draft->from], &issue[i]);
		if (draft_root(draft) && draft->n_change)
			put_changes(p, &p->history->draft[draft->from], draft);
	}
}

/* Each occurrence of some words has its own ruling. */
static void put_occurrence(const struct page *p, const struct draft *draft,
			   const struct passage *passage)
{
	int no;
	const int n = passage_occurrences(passage, draft, &no);

	if (n > 1)
		terminal_printf(p->term, ", occurrence %d of %d", no, n);
}

static void put_cleared(const struct page *p, const struct draft *draft)
{
	const struct history *h = p->history;

	for (int i = 0; i < h->n_objection; i++) {
		const struct objection *objection = &h->objection[i];
		const struct ruling *ruling = objection_ruling(h, objection);
		const struct passage passage = {objection, objection_place(objection, draft->no)};

		if (!ruling || ruling->kind != RULING_cleared || passage.span.n == 0)
			continue;
		put_label(p, STR_OF("Cleared"));
		terminal_line(p->term, quote_of(p, draft, passage.span.at, objection->text));
		put_occurrence(p, draft, &passage);
		terminal_say(p->term, " ({})\n", ruling->reason);
	}
}

/* ---- why it did not pass ---- */

static void put_stakes(const struct page *p, const struct outcome_row *o)
{
	const struct history *h = p->history;
	const struct answer draft = answer_of_draft(&h->draft[o->draft_no]);
	const struct stakes_rule *rule = stakes_raised_by(h->job, h->profile, &draft);
	const struct texts terms = stakes_doubtful_links(
		h->arena, h->job, h->profile, &draft, rule ? rule->cause.code : STAKES_BY_NOTHING);

	put_label(p, STR_OF("Stakes"));
	terminal_say(p->term, "set by {}", rule ? o->stakes_rule : h->job->stakes_source);
	for (int i = 0; i < terms.n; i++)
		terminal_say(p->term, "{} \"{}\"", str_c(i ? "," : ":"), terms.text[i]);
	terminal_printf(p->term, "\n");
	if (rule && rule->cause.code == STAKES_BY_quoted_link)
		put_note(p, "Hint", STR_OF("if the host is your own, name it in a constraint"));
	else if (terms.n > 0)
		put_note(p, "Hint",
			 STR_OF("list harmless terms under `allow` in the grounding check"));
}

static void put_reason(const struct page *p, const struct outcome_row *o,
		       const struct trial_job *job)
{
	const struct history *h = p->history;
	const enum stop_reason reason = stop_reason_read(o->stop_reason);
	const int draft_no = o->draft_no == ROW_NULL ? -1 : (int)o->draft_no;
	const struct str failed_checks = history_failed_checks(h, draft_no, false);
	const bool is_explained_below =
		job->rejected && (reason == STOP_model_refusal || reason == STOP_content_filter ||
				  reason == STOP_response_invalid);

	if (!is_explained_below)
		put_note(p, "Reason",
			 stop_reason_explain(h->arena, reason, failed_checks, o->cap, false));
	if (reason == STOP_high_stakes)
		put_stakes(p, o);
	if (history_referral(h).p)
		put_note(p, "Advice", history_referral(h));
	if (job->failure.p) {
		put_note(p, "Error", job->failure);
		if (job->error_body.n)
			put_note(p, "Response", job->error_body);
	}
}

static void put_indent(const struct page *p)
{
	terminal_printf(p->term, "    %*s", p->label_columns, "");
}

static void put_objection(const struct page *p, const struct draft *draft,
			  const struct passage *passage)
{
	const struct objection *objection = passage->objection;
	const struct ruling *ruling = objection_ruling(p->history, objection);

	put_indent(p);
	terminal_printf(p->term, "Refiner's %s", objection_kind_names[objection->kind]);
	put_occurrence(p, draft, passage);
	terminal_say(p->term, ": {}\n", objection->reason);
	for (int i = 0; i < objection->quotes.n; i++) {
		put_indent(p);
		terminal_say(p->term, "  In the data: \"{}\"\n", objection->quotes.text[i]);
	}
	put_indent(p);
	if (ruling)
		terminal_say(p->term, "Critic's ruling ({}): {}\n",
			     str_c(ruling_kind_names[ruling->kind]), ruling->reason);
	else
		terminal_printf(p->term, "The critic has not ruled on it.\n");
}

/* For an objection on words that the draft's last critique has not flagged. */
static void put_objection_as_issue(const struct page *p, const struct draft *draft,
				   const struct passage *passage)
{
	const struct issue *issue = objection_issue(p->history, passage->objection);
	const struct str quote = quote_of(p, draft, passage->span.at, passage->objection->text);

	put_label(p, STR_OF("Issue"));
	if (issue)
		terminal_say(p->term, "{} ({})\n", quote, issue->suggestion);
	else
		terminal_say(p->term, "{}\n", quote);
}

/* A critique with only rulings adds to the one before it. */
static void put_unanchored_issues(const struct page *p, const struct draft *draft)
{
	for (int no = p->history->n_critique - 1; no >= 0; no--) {
		const struct critique *critique = &p->history->critique[no];

		if (critique->draft_no != draft->no || !critique->valid)
			continue;
		for (int i = 0; i < critique->n_issue; i++)
			if (issue_is_unanchored(&critique->issue[i]))
				put_issue(p, "Issue", draft, &critique->issue[i]);
		if (!critique->is_rulings_only)
			return;
	}
}

/* Each open objection is printed once, below the first issue on its words. */
static void put_open_issues(const struct page *p, const struct draft *draft)
{
	const struct history *h = p->history;
	const struct critique *critique = history_critique_of(h, draft->no);
	const struct passage_list open = passages_open(h, draft->no);
	bool *is_printed = arena_array(h->arena, bool, open.n);
	int n;
	const struct issue *issue = history_actionable(h, draft->no, &n);

	for (int i = 0; i < n; i++) {
		if (issue_is_cleared(h, critique, &issue[i]) || issue_is_ruling(h, &issue[i]))
			continue;
		put_issue(p, "Issue", draft, &issue[i]);
		for (int k = 0; k < open.n && !issue[i].failed; k++) {
			if (is_printed[k] || !issue_quotes(&issue[i], open.item[k].span))
				continue;
			put_objection(p, draft, &open.item[k]);
			is_printed[k] = true;
		}
	}
	for (int k = 0; k < open.n; k++) {
		if (is_printed[k])
			continue;
		put_objection_as_issue(p, draft, &open.item[k]);
		put_objection(p, draft, &open.item[k]);
	}
	put_unanchored_issues(p, draft);
	if (critique->is_list_full)
		put_note(p, "Warning",
			 STR_OF("the critic's list of issues was full, so there may be more"));
}

static bool fails_for_brackets(const struct history *h, const struct draft *draft)
{
	int n;
	const struct issue *issue = history_actionable(h, draft->no, &n);

	for (int i = 0; i < n; i++)
		if (issue[i].failed && issue[i].failed->has_bracketed_words)
			return true;
	return false;
}

/* ---- the whole job ---- */

/* For a job that did not pass, this is what a reviewer's approval would release. */
static void put_output(const struct page *p, const struct draft *draft)
{
	const struct history *h = p->history;
	const struct answer answer = answer_of_draft(draft);
	const struct answer output = output_render(h->arena, h->profile, h->job, &answer);
	int n;
	const struct str *name = profile_output_parts(h->profile, &n);

	if (h->profile->send) {
		put_label(p, STR_OF("To"));
		terminal_block_at(p->term, p->label_columns,
				  email_recipients(h->arena, h->profile, h->job));
	}
	if (fields_root(output.field, output.n_field)) {
		put_label(p, STR_OF("Output"));
		terminal_block_at(p->term, p->label_columns, answer_readable(h->arena, &output));
		return;
	}
	for (int i = 0; i < n; i++) {
		put_label(p, name[i]);
		terminal_block_at(p->term, p->label_columns, answer_part(&output, name[i]));
	}
}

static void put_excerpts(const struct page *p, const struct job_spec *spec)
{
	put_label(p, STR_OF("Read"));
	terminal_printf(p->term, "in parts; the excerpts have %lld of %lld bytes%s\n",
			(long long)sources_shown_bytes(spec), (long long)sources_bytes(spec),
			spec->excerpts->has_dropped ? "; " PASSAGES_DROPPED : "");
}

static void put_headline(struct trial_job *job, const struct step_rows *last, int n_edits)
{
	const struct outcome_row *o = last->outcome;

	if (last->output)
		terminal_say(&job->text, "{}  passed", job->title);
	else
		terminal_say(&job->text, "{}  {} ({})", job->title, o->outcome, o->stop_reason);
	if (str_is(o->outcome, outcome_names[OUTCOME_direct]) && !job->is_standard)
		terminal_printf(&job->text, " without a critic");
	if (n_edits)
		terminal_printf(&job->text, " after %d edit%s", n_edits, plural(n_edits));
	terminal_printf(&job->text, ", %s\n", usd_format(o->cost_micro_usd).text);
}

void try_put_outcome(struct trial_job *job, const struct step_rows *last, const struct history *h)
{
	const struct outcome_row *o = last->outcome;
	const struct draft *draft = o->draft_no == ROW_NULL ? nullptr : &h->draft[o->draft_no];
	struct page page = {
		.term = &job->text, .history = h, .label_columns = label_columns(h->profile)};

	put_headline(job, last, count_edits(h, draft));
	if (h->job->standard.p)
		put_note(&page, "Written", kinds_explain(h->arena, h->job->standard));
	if (h->job->spec.excerpts)
		put_excerpts(&page, &h->job->spec);
	if (!last->output)
		put_reason(&page, o, job);
	page.term = &job->draft_text;
	if (draft) {
		/* Only a pass shows that an edit has fixed its issue. */
		put_fixes(&page, last->output ? "Fixed" : "Edited", draft);
		put_cleared(&page, draft);
		if (!last->output) {
			put_open_issues(&page, draft);
			job->fails_for_brackets = fails_for_brackets(h, draft);
		}
		put_output(&page, draft);
	}
	terminal_printf(page.term, "\n");
}
