/*
 * core/loop/refine/dispute.c - decides which disputes and questions in a refiner's response count.
 *
 * One that does not count is ignored, so a span with such a dispute simply lacks its edit.
 */
#include "edits.h"

#include "base/text/text.h"
#include "core/check/text/quotation.h"
#include "core/loop/prompt.h"

#include <sys/param.h>

/* ---- the disputes so far ---- */

static bool is_issue_disputed(const struct refinement *refinement, const struct issue *issue)
{
	for (int i = 0; i < refinement->n_span; i++) {
		const struct edit_span *span = &refinement->span[i];

		for (int k = 0; span->is_disputed && k < span->n_flag; k++)
			if (span->flag[k].issue == issue ||
			    refinement_shares_spans(span->flag[k].issue, issue))
				return true;
	}
	return false;
}

bool refinement_disputes_all(const struct refinement *refinement)
{
	for (int i = 0; i < refinement->n_span; i++)
		if (!refinement->span[i].is_disputed)
			return false;
	for (int i = 0; i < refinement->n_issue; i++) /* one beyond FLAGS_MAX has no span */
		if (!is_issue_disputed(refinement, &refinement->issue[i]))
			return false;
	return true;
}

void refinement_take_objections(struct refinement *refinement, const struct objection *objection,
				int n)
{
	for (const struct objection *it = objection; it < objection + n; it++) {
		if (it->kind == OBJECTION_question) {
			/* The occurrences of one question follow each other. */
			refinement->n_questions +=
				it == objection || !str_eq(it[-1].text, it->text);
			continue;
		}
		refinement->n_disputes++;
		for (int i = 0; i < refinement->n_span; i++) {
			if (refinement->span[i].range.at == it->span.at) {
				refinement->span[i].is_disputed = true;
				refinement->span[i].is_open = false;
			}
		}
	}
}

/* ---- reading a response ---- */

struct parser {
	const struct history *history;
	const struct refinement *refinement;
	struct arena *scratch;
	struct objection *found; /* in the scratch arena */
	int n_found;
	bool *lacks_quote; /* for each span */
};

static void add_objection(struct parser *r, struct objection objection, struct span span)
{
	objection.no = r->history->n_objection + r->n_found + 1;
	objection.draft_no = r->refinement->draft->no;
	objection.span = span;
	objection.text = span_text(r->refinement->draft->text, span);
	r->found[r->n_found++] = objection;
}

/* Copies a reason or a quote. The result is absent unless @value is a string with a word in it. */
static struct str read_words(const struct parser *r, const struct json *value)
{
	if (json_kind(value) != JSON_STRING)
		return str_c(nullptr);

	const struct str text = str_cut(text_trim(json_str(value)), ARGUMENT_BYTES_MAX);

	return text_words(text) > 0 ? arena_str(r->history->arena, text) : str_c(nullptr);
}

static void add_text(struct evidence *data, struct str text)
{
	if (text.n > 0)
		evidence_add(data, text, str_c(nullptr), UNTRUSTED);
}

/* Returns what a dispute may quote. Unlike the job's own evidence, it has the day and the
 * variables as prompts show them, and no issues. */
static struct evidence *quotable_texts(const struct parser *r)
{
	const struct profile *profile = r->history->profile;
	const struct job_spec *spec = &r->history->job->spec;
	struct evidence *data = arena_alloc(r->scratch, sizeof(*data));

	*data = (struct evidence){.arena = r->scratch, .spec = spec};
	add_text(data, spec->task);
	add_text(data, prompt_day(r->scratch, r->history->job));
	add_text(data, prompt_variables(r->scratch, r->history->job, true));
	add_text(data, prompt_variables(r->scratch, r->history->job, false));
	for (int i = 0; i < profile->n_constraint; i++)
		add_text(data, localized_text(&profile->constraint[i], spec->locale));
	for (int i = 0; i < spec->n_constraint; i++)
		add_text(data, spec->constraint[i]);
	for (int i = 0; i < spec->n_source; i++) {
		add_text(data, spec->sources[i].title);
		add_text(data, source_seen(r->scratch, spec, &spec->sources[i]));
	}
	return data;
}

/* Keeps the quotes that @data has, by the comparison of the `citations` check. It can be that
 * lenient, because a quote only earns a ruling, and the critic never sees it. */
static struct texts read_quotes(const struct parser *r, const struct json *list,
				struct evidence *data)
{
	struct str *found = arena_array(r->history->arena, struct str, DISPUTE_QUOTES_MAX);
	int n = 0;

	for (size_t i = 0;
	     json_kind(list) == JSON_ARRAY && i < MIN(json_size(list), DISPUTE_QUOTES_MAX); i++) {
		const struct str quote = read_words(r, json_item(list, i));

		if (quote.p && quotation_has_words_of(r->scratch, data, quote))
			found[n++] = quote;
	}
	return (struct texts){found, n};
}

/* Returns the dispute that covers span @i, or NULL. The critic may have meant any match of an
 * ambiguous snippet, so unless one of them is edited, a dispute of one covers them all. */
static const struct objection *dispute_for(const struct refinement *refinement,
					   const struct objection *dispute, const struct str *edit,
					   int i)
{
	const struct edit_span *span = &refinement->span[i];

	if (dispute[i].reason.p)
		return &dispute[i];
	if (!edit_span_is_optional(refinement, span) ||
	    !edit_span_is_disputable(refinement, span) ||
	    edits_address(refinement, edit, span->flag->issue))
		return nullptr;
	for (int k = 0; k < refinement->n_span; k++)
		if (dispute[k].reason.p &&
		    edit_span_has_issue(&refinement->span[k], span->flag->issue))
			return &dispute[k];
	return nullptr;
}

/* A model that disputes span @i may still fill in an empty edit for it, or for the other matches of
 * its snippet. That must not delete the words which it defends, even if the dispute is invalid. */
static void drop_empty_edits(const struct refinement *refinement, struct str *edit, int i)
{
	for (int k = 0; k < refinement->n_span; k++)
		if (edit[k].n == 0 &&
		    edit_span_has_issue(&refinement->span[k], refinement->span[i].flag->issue))
			edit[k] = refinement->span[k].edit;
}

static void read_disputes(struct parser *r, const struct json *list, struct str *edit)
{
	const struct refinement *refinement = r->refinement;
	struct evidence *data = quotable_texts(r);
	struct objection *by_span = arena_array(r->scratch, struct objection, refinement->n_span);

	for (size_t i = 0; i < MIN(json_size(list), FLAGS_MAX); i++) {
		const struct json *item = json_item(list, i);
		int64_t no;

		if (!json_get_int(item, "span", 1, refinement->n_span, &no))
			continue;
		drop_empty_edits(refinement, edit, (int)no - 1);
		if (edit[no - 1].p ||
		    !edit_span_is_disputable(refinement, &refinement->span[no - 1]))
			continue;

		const struct objection dispute = {
			.kind = OBJECTION_dispute,
			.reason = read_words(r, json_get(item, "reason")),
			.quotes = read_quotes(r, json_get(item, "quotes"), data),
			.critique = history_critique_of(r->history, refinement->draft->no)};

		r->lacks_quote[no - 1] = dispute.quotes.n == 0;
		if (dispute.reason.p && dispute.quotes.n > 0)
			by_span[no - 1] = dispute;
	}
	for (int i = 0; i < refinement->n_span; i++) {
		const struct objection *dispute = dispute_for(refinement, by_span, edit, i);

		if (dispute)
			add_objection(r, *dispute, refinement->span[i].range);
	}
}

static bool is_same_span(struct span a, struct span b)
{
	return a.at == b.at && a.n == b.n;
}

/* A passage can be questioned once, and only outside the spans. */
static bool is_questionable(const struct parser *r, struct span place)
{
	const struct history *history = r->history;
	const struct refinement *refinement = r->refinement;

	for (int i = 0; i < refinement->n_span; i++)
		if (span_overlap(refinement->span[i].range, place).n > 0)
			return false;
	for (int i = 0; i < r->n_found; i++)
		if (is_same_span(r->found[i].span, place))
			return false;
	for (int i = 0; i < history->n_objection; i++)
		if (is_same_span(objection_place(&history->objection[i], refinement->draft->no),
				 place))
			return false;
	return true;
}

/* Its snippet is found as that of an issue is, and each occurrence becomes an objection. */
static void read_question(struct parser *r, const struct json *item)
{
	const struct objection question = {.kind = OBJECTION_question,
					   .reason = read_words(r, json_get(item, "reason"))};
	struct issue quote = {0};

	if (!question.reason.p || !json_get_str(item, "snippet", &quote.snippet))
		return;
	quote.snippet = text_trim(quote.snippet);
	anchor_issues(r->scratch, r->refinement->draft->text, &quote, 1);

	const struct span only = {quote.at, quote.n};

	if (quote.at >= 0 && is_questionable(r, only))
		add_objection(r, question, only);
	for (int i = 0; i < quote.n_match; i++)
		if (is_questionable(r, quote.match[i]))
			add_objection(r, question, quote.match[i]);
}

static void read_questions(struct parser *r, const struct json *list)
{
	const size_t n_left = (size_t)(QUESTIONS_MAX - r->refinement->n_questions);

	for (size_t i = 0; i < MIN(json_size(list), n_left); i++)
		read_question(r, json_item(list, i));
}

static bool has_items(const struct json *list)
{
	return json_kind(list) == JSON_ARRAY && json_size(list) > 0;
}

void objections_read(const struct history *history, const struct refinement *refinement,
		     const struct json *response, struct str *edit, bool *lacks_quote,
		     struct refinement_result *out)
{
	const struct json *disputes = json_get(response, "disputes");
	const struct json *questions = json_get(response, "questions");

	if (!has_items(disputes) && !has_items(questions))
		return;

	struct parser r = {.history = history, .refinement = refinement, .scratch = arena_new()};

	r.lacks_quote = lacks_quote;
	r.found = arena_array(r.scratch, struct objection,
			      refinement->n_span + QUESTIONS_MAX * ANCHOR_MATCHES_MAX);
	if (has_items(disputes))
		read_disputes(&r, disputes, edit);
	if (has_items(questions) && refinement_may_question(history, refinement))
		read_questions(&r, questions);
	out->objection = memcpy(arena_array(history->arena, struct objection, r.n_found), r.found,
				(size_t)r.n_found * sizeof(*r.found));
	out->n_objection = r.n_found;
	arena_free(r.scratch);
}
