/*
 * core/loop/refine/plan.c - decides which parts of a draft the refiner may change.
 *
 * Each issue flags one or more ranges: the words that it quotes, the sentences that fail its check,
 * or whole fields. The flags are sorted, and those that overlap are merged into numbered spans. If
 * any flag is a whole field, the refinement is a rewrite.
 */
#include "core/loop/refinement.h"

#include "core/check/schema.h"
#include "core/job/anchor.h"
#include "core/job/kept.h"
#include "core/job/standard.h"

#include <stdlib.h>
#include <sys/param.h>

struct flags {
	struct flagged flag[FLAGS_MAX];
	int n;
	const struct json_node *root; /* NULL unless the draft is typed */
	const struct value_schema *described;
};

/* Returns what may change if @span of a typed draft's value @i is wrong. The first byte of a
 * container stands for all of it, so that it does not overlap the last. */
static struct span editable(const struct flags *all, int i, struct span span)
{
	const struct json_node *node = &all->root[i];

	if (json_node_is_container(node))
		return (struct span){span.at, 1};
	return all->described[i].role == VALUE_PROSE && node->text.n ? span : node->span;
}

static void add_flag(struct flags *all, struct flagged flag)
{
	if (all->root)
		flag.span = editable(all, flag.part, flag.span);
	if (all->n < FLAGS_MAX)
		all->flag[all->n++] = flag;
}

/* Widens @span to whole sentences, but not beyond part @i of the draft. */
static struct span sentence_in_part(const struct draft *draft, int i, struct span span)
{
	const struct span part = draft_part(draft, i);
	const struct span sentence = anchor_sentence(span_text(draft->text, part),
						     (struct span){span.at - part.at, span.n});

	return (struct span){part.at + sentence.at, sentence.n};
}

static void flag_whole_part(const struct draft *draft, int i, const struct issue *issue,
			    struct flags *all)
{
	add_flag(all, (struct flagged){.span = draft_part(draft, i), .issue = issue, .part = i});
}

/* Flags the words of @quoted that are in part @i of the draft. */
static void flag_quote(const struct draft *draft, int i, const struct issue *issue,
		       struct span quoted, struct flags *all)
{
	const struct span here = span_overlap(quoted, draft_part(draft, i));

	if (here.n == 0)
		return;
	const struct span quote = span_of(draft->text, str_trim(span_text(draft->text, here)));
	/* The claim around an unsupported figure may have to go too. */
	const struct span span = issue->figure_no ? sentence_in_part(draft, i, quote) : quote;

	add_flag(all, (struct flagged){span, quote, issue, i, false});
}

bool issue_quotes(const struct issue *issue, struct span place)
{
	for (int i = 0; i < issue->n_match; i++)
		if (span_overlap(issue->match[i], place).n > 0)
			return true;
	return issue->at >= 0 && span_overlap((struct span){issue->at, issue->n}, place).n > 0;
}

bool refinement_shares_spans(const struct issue *a, const struct issue *b)
{
	return a->n_match > 0 && b->n_match > 0 && str_eq(a->snippet, b->snippet);
}

/* Flags all matches of issue[@no] or none, because the one that it means could be left out. */
static void flag_matches(const struct draft *draft, const struct issue *issue, int no,
			 struct flags *all)
{
	const int n_before = all->n;

	for (int i = 0; i < no; i++)
		if (refinement_shares_spans(&issue[i], &issue[no]))
			return;
	for (int i = 0; i < issue[no].n_match; i++)
		for (int part = 0; part < draft_parts(draft); part++)
			flag_quote(draft, part, &issue[no], issue[no].match[i], all);
	if (all->n == FLAGS_MAX && n_before > 0)
		all->n = n_before;
}

/* Flags the sentence around the bytes of @found that are in part @i. Returns false if none are. */
static bool flag_sentence(const struct draft *draft, int i, const struct issue *issue,
			  struct span found, struct flags *all)
{
	const struct span here = span_overlap(found, draft_part(draft, i));

	if (here.n == 0)
		return false;
	const struct span sentence = sentence_in_part(draft, i, here);

	if (sentence.n > 0)
		add_flag(all, (struct flagged){sentence, here, issue, i, false});
	return true;
}

/* Flags the text in part @i of the draft that fails the check behind @issue. */
static void flag_failure(const struct draft *draft, int i, const struct issue *issue,
			 struct flags *all)
{
	const struct check_result *failed = issue->failed;
	const struct span part = draft_part(draft, i), found = {failed->at, failed->n};
	bool has_span = false;

	if (found.at < 0 || (!failed->local && span_overlap(found, part).n == part.n)) {
		flag_whole_part(draft, i, issue, all);
		return;
	}
	for (int k = 0; failed->local && k < failed->n_span; k++)
		has_span |= flag_sentence(draft, i, issue, failed->span[k], all);
	if (!has_span)
		flag_sentence(draft, i, issue, found, all);
}

/* ---- typed drafts ---- */

static void flag_value(const struct json_node *node, struct span span, const struct issue *issue,
		       bool is_offered, struct flags *all)
{
	add_flag(all, (struct flagged){span, span, issue, (int)(node - all->root), is_offered});
}

/* Offers what could fix an issue about a container. A check has read no keys or choices. */
static void offer_values(const struct json_node *container, const struct issue *issue,
			 struct flags *all)
{
	const bool is_list = container->kind == JSON_ARRAY;
	const bool is_small = container->size <= ANCHOR_MATCHES_MAX;

	/* A list is changed item by item, so that the others stay as they are. */
	if (!issue->failed && container->parent && !(is_list && container->key.p))
		flag_value(container, container->span, issue, true, all);
	if (!issue->failed || is_list)
		flag_value(container, json_node_end(container), issue, true, all);
	for (const struct json_node *node = container + 1; node < container + container->size;
	     node++) {
		const enum value_role role = all->described[node - all->root].role;

		if (issue->failed ? role != VALUE_CHOICE && role != VALUE_CONTAINER
				  : is_small || node->parent == container)
			flag_value(node, node->span, issue, true, all);
	}
}

/* Flags an issue that is about whole values. Returns false if it is about words, or has no span. */
static bool flag_values(const struct draft *draft, const struct issue *issue, struct flags *all)
{
	const struct check_result *failed = issue->failed;
	const struct span span = failed ? (struct span){MAX(failed->at, 0), failed->n}
					: (struct span){issue->at, issue->n};
	const struct json_node *node = json_node_at(all->root, span.at);

	for (int k = 0; failed && failed->local && k < failed->n_span; k++) {
		const struct span found = failed->span[k];
		const struct json_node *value = json_node_at(all->root, found.at);

		if (json_node_is_container(value) || found.n == value->span.n)
			flag_value(value, found, issue, false, all);
		else
			flag_sentence(draft, (int)(value - all->root), issue, found, all);
	}
	if (failed && failed->local)
		return true;
	if (span.at < 0 || (!failed && span_end(span) > span_end(node->span)))
		return false;
	if (json_node_is_container(node) && span.at == node->span.at)
		offer_values(node, issue, all);
	else
		flag_value(node, failed ? node->span : span, issue, false, all);
	return true;
}

/* ---- the plan ---- */

/* Flags the text that an unambiguous issue refers to. If there is none, as when the issue has no
 * snippet or a check fails on whitespace alone, it flags the whole draft. */
static void flag_issue(const struct draft *draft, const struct issue *issue, struct flags *all)
{
	const int n_before = all->n;
	const bool is_flagged = all->root && flag_values(draft, issue, all);

	for (int i = 0; !is_flagged && i < draft_parts(draft); i++) {
		if (issue->failed)
			flag_failure(draft, i, issue, all);
		else if (issue->at >= 0)
			flag_quote(draft, i, issue, (struct span){issue->at, issue->n}, all);
	}
	if (all->n == n_before)
		for (int i = 0; i < draft_parts(draft); i++)
			flag_whole_part(draft, i, issue, all);
}

/* A total order, so that a replay sorts identically on every machine. */
static int flag_order(const void *a, const void *b)
{
	const struct flagged *x = a, *y = b;

	if (x->span.at != y->span.at)
		return x->span.at < y->span.at ? -1 : 1;
	if (x->issue != y->issue)
		return x->issue < y->issue ? -1 : 1;
	return (x->quote.at > y->quote.at) - (x->quote.at < y->quote.at);
}

/* Merges the @n sorted flags into the refinement's spans. */
static void merge_flags(struct refinement *refinement, const struct flagged *flag, int n)
{
	const struct draft *draft = refinement->draft;
	struct edit_span *last = nullptr;

	for (int i = 0; i < n; i++) {
		struct span span = flag[i].span;

		if (refinement->whole)
			span = refinement->schema ? span_of(draft->text, draft->text)
						  : draft_part(draft, flag[i].part);
		if (!last || span.at >= span_end(last->range)) {
			last = &refinement->span[refinement->n_span++];
			*last = (struct edit_span){
				.range = span, .flag = &flag[i], .is_open = true};
		} else if (span_end(span) > span_end(last->range)) {
			last->range.n = span_end(span) - last->range.at;
		}
		last->n_flag++;
	}
}

struct refinement *refinement_plan(const struct history *history, int draft_no,
				   const struct issue *issue, int n)
{
	const struct draft *draft = &history->draft[draft_no];
	struct refinement *refinement = arena_alloc(history->arena, sizeof(*refinement));
	const struct schema *schema = history->profile->schema;
	struct flags all = {.root = draft_root(draft)};

	if (schema)
		all.described = schema_describe(history->arena, schema, all.root);
	for (int i = 0; i < n; i++) {
		if (issue[i].n_match > 0)
			flag_matches(draft, issue, i, &all);
		else
			flag_issue(draft, &issue[i], &all);
	}

	struct flagged *flag = arena_array(history->arena, struct flagged, all.n);
	memcpy(flag, all.flag, (size_t)all.n * sizeof(*flag));
	qsort(flag, (size_t)all.n, sizeof(*flag), flag_order);

	*refinement =
		(struct refinement){.draft = draft,
				    .schema = schema,
				    .described = all.described,
				    .origin = ORIGIN_refined,
				    .issue = issue,
				    .n_issue = n,
				    .span = arena_array(history->arena, struct edit_span, all.n)};
	for (int i = 0; i < all.n; i++)
		refinement->whole |= flag[i].quote.n == 0;
	merge_flags(refinement, flag, all.n);
	return refinement;
}

bool edit_span_has_issue(const struct edit_span *span, const struct issue *issue)
{
	for (int i = 0; i < span->n_flag; i++)
		if (span->flag[i].issue == issue ||
		    (issue->figure_no && span->flag[i].issue->figure_no == issue->figure_no))
			return true;
	return false;
}

bool edit_span_is_optional(const struct refinement *refinement, const struct edit_span *span)
{
	for (const struct flagged *flag = span->flag; flag < span->flag + span->n_flag; flag++) {
		int n_span = 0;

		for (int i = 0; flag->issue->figure_no && i < refinement->n_span; i++)
			n_span += edit_span_has_issue(&refinement->span[i], flag->issue);
		if (flag->issue->n_match == 0 && !flag->is_offered && n_span < 2)
			return false;
	}
	return true;
}

bool refinement_loses_edit(const struct history *history, const struct refinement *plan)
{
	const struct job *job = history->job;

	return plan->whole && kept_has_text(job) && job->kept->edit_no;
}

bool refinement_has_request(const struct refinement *refinement)
{
	for (int i = 0; i < refinement->n_issue; i++)
		if (!refinement->issue[i].failed && !refinement->issue[i].figure_no)
			return true;
	return false;
}

bool refinement_needs_data(const struct refinement *repair)
{
	for (int i = 0; i < repair->n_issue; i++)
		if (repair->issue[i].failed->needs_data)
			return true;
	return false;
}

/* ---- what the refiner may object to ---- */

bool edit_span_is_disputable(const struct refinement *refinement, const struct edit_span *span)
{
	for (int i = 0; i < refinement->n_issue; i++) {
		const struct issue *issue = &refinement->issue[i];

		if (!issue->is_disputable &&
		    (edit_span_has_issue(span, issue) || issue_quotes(issue, span->range)))
			return false;
	}
	return span->is_open && !refinement->whole;
}

bool refinement_may_dispute(const struct refinement *refinement)
{
	for (int i = 0; i < refinement->n_span; i++)
		if (edit_span_is_disputable(refinement, &refinement->span[i]))
			return true;
	return false;
}

/* Whether a person has written the text or gone through it. They may know more than the data. */
static bool is_work_of_person(const struct job *job)
{
	return standard_is_used(job) || (kept_has_text(job) && job->kept->edit_no) ||
	       job->round > 0;
}

bool refinement_may_question(const struct history *history, const struct refinement *refinement)
{
	return profile_allows_objections(history->profile) && !is_work_of_person(history->job) &&
	       refinement->origin == ORIGIN_refined && !refinement->whole &&
	       refinement->n_questions < QUESTIONS_MAX;
}
