/*
 * core/loop/refine/refinement.c - applies the refiner's response to the spans that plan.c has
 * chosen.
 *
 * refinement_apply() reads an edit (fit.c) or a dispute (dispute.c) for each open span, splices the
 * edits into the draft (splice.c), and runs the checks on the result.
 *
 * What can go wrong:
 *
 *   - An edit is missing or changes nothing. The others are accepted, and its span stays open for
 *     the repeated call.
 *   - The response has the wrong format, or its edits leave a field blank, drop most of a document
 *     or break a hard check. None of its edits is accepted.
 */
#include "edits.h"

#include "base/text/text.h"

#include <sys/param.h>

enum { DOCUMENT_WORDS_MIN = 100 };

/* ---- the edits ---- */

/* Spacing and Unicode normalization do not count as a change, but a new line break does. */
static bool changes_nothing(struct arena *a, struct str old, struct str edit)
{
	return str_count(old, '\n') == str_count(edit, '\n') &&
	       str_eq(text_normalize(a, old), text_normalize(a, edit));
}

/* Returns the new text for @span, or absent if there is none. */
static struct str new_edit(struct arena *a, const struct refinement *refinement,
			   const struct edit_span *span, struct str edit,
			   const struct answer *rewrite)
{
	const struct draft *draft = refinement->draft;
	struct str old = span_text(draft->text, span->range);

	if (edit_span_is_value(refinement, span))
		return edit.p && value_edit_json(a, refinement, span, edit).p ? edit
									      : str_c(nullptr);
	if (refinement->whole && (draft_root(draft) || !draft->n_field)) {
		old = draft_body(draft);
		edit = answer_body(rewrite);
	} else if (refinement->whole) {
		edit = field_text(&rewrite->field[span->flag->part], rewrite->text);
	} else if (edit.n > 0) {
		edit = edit_fit(a, draft, span, edit);
	}
	return edit.p && !changes_nothing(a, old, edit) ? edit : str_c(nullptr);
}

/* Sets edit[i] to the text for span i: a new edit, else the one that an earlier response gave it,
 * else absent. Even for edits, *rewrite gets the calculations. Returns false and sets *why if the
 * response has the wrong format. */
static bool read_edits(const struct history *history, const struct refinement *refinement,
		       const struct call *call, struct str response, struct str *edit,
		       struct answer *rewrite, struct rejection *why)
{
	if (refinement->whole ? !answer_read(history, call, response, rewrite, why)
			      : !answer_read_edits(history, call, response, edit,
						   refinement->n_span, &rewrite->calculations, why))
		return false;
	for (int i = 0; i < refinement->n_span; i++) {
		const struct edit_span *span = &refinement->span[i];

		edit[i] = new_edit(history->arena, refinement, span, edit[i], rewrite);
		if (!span->is_open || !edit[i].p)
			edit[i] = span->edit;
	}
	return true;
}

static int count_new(const struct refinement *refinement, const struct str *edit)
{
	int n = 0;

	for (int i = 0; i < refinement->n_span; i++)
		n += edit[i].p && !refinement->span[i].edit.p;
	return n;
}

/* Whether span @i still needs an edit. A rewrite is complete if it changes any part. */
static bool stays_open(const struct refinement *refinement, const struct str *edit, int i)
{
	const struct edit_span *span = &refinement->span[i];

	if (refinement->whole)
		return count_new(refinement, edit) == 0;
	if (span->is_disputed)
		return false;
	for (int k = 0; !edit[i].p && k < span->n_flag; k++)
		if (!edits_address(refinement, edit, span->flag[k].issue))
			return true;
	return !edit[i].p && !edit_span_is_optional(refinement, span);
}

/* Returns the code of the rejection if any span stays open, or else the absent string. */
static struct str why_incomplete(const struct refinement *refinement, const struct str *edit,
				 const bool *lacks_quote)
{
	struct str code = {0};

	for (int i = 0; i < refinement->n_span; i++) {
		if (!stays_open(refinement, edit, i))
			continue;
		if (lacks_quote[i])
			return STR_OF("quote");
		code = STR_OF("unchanged");
	}
	return code;
}

/* ---- the result ---- */

static struct draft with_edits(struct arena *a, const struct refinement *refinement,
			       const struct str *edit)
{
	return (refinement->schema ? edits_rebuild : edits_splice)(a, refinement, edit);
}

/* In a typed draft, only the schema decides what may be empty. */
static bool has_blank_part(const struct draft *draft)
{
	for (int i = 0; !draft_root(draft) && i < draft_parts(draft); i++)
		if (text_trim(span_text(draft->text, draft_part(draft, i))).n == 0)
			return true;
	return false;
}

const struct check_result *refinement_broken_check(const struct draft *before,
						   const struct draft *after)
{
	for (int i = 0; i < after->n_result; i++)
		if (check_is_hard(&after->result[i]) && after->result[i].status == CHECK_FAILED &&
		    before->result[i].status != CHECK_FAILED)
			return &after->result[i];
	return nullptr;
}

/* The largest share of part @i that a failed length check asks to cut. */
static int64_t cut_permille(const struct draft *draft, int i)
{
	int64_t cut = 0;

	for (const struct check_result *r = draft->result; r < draft->result + draft->n_result; r++)
		if (r->at < 0 ||
		    span_overlap((struct span){r->at, r->n}, draft_part(draft, i)).n > 0)
			cut = MAX(cut, r->cut_permille);
	return cut;
}

/*
 * Whether the rewrite @after has less than half of the words that it should keep. Those are the
 * words of @before, less what its failed length checks ask to cut. Always false if fewer than 100
 * words should be kept, because a short text may halve by rewording alone. @before must be checked.
 */
static bool drops_most(const struct draft *before, const struct draft *after)
{
	int64_t to_keep = 0;

	for (int i = 0; i < draft_parts(before); i++)
		to_keep += text_words(span_text(before->text, draft_part(before, i))) *
			   (1000 - cut_permille(before, i)) / 1000;
	return to_keep >= DOCUMENT_WORDS_MIN && 2 * text_words(after->text) < to_keep;
}

static bool is_rewrite(const struct refinement *refinement)
{
	return refinement->whole && refinement->origin != ORIGIN_regenerated;
}

/* Returns the defects for which the spliced draft @next is not even checked, and sets *rejected if
 * there are any. @is_shortened says that the refiner has confirmed a large cut. */
static struct defects find_defects(const struct history *history,
				   const struct refinement *refinement, const struct draft *next,
				   bool is_shortened, struct str *rejected)
{
	const struct answer text = answer_of_draft(next);
	const struct defects defects =
		has_blank_part(next) ? FORMAT_DEFECT(STR_OF("the edits leave a field empty"))
				     : history_find_defects(history, &text);
	const bool may_shorten = is_shortened && refinement_has_request(refinement);

	if (defects.kinds) {
		*rejected = STR_OF("format");
		return defects;
	}
	if (is_rewrite(refinement) && !may_shorten && drops_most(refinement->draft, next)) {
		*rejected = STR_OF("shortened");
		return DEFECT(DEFECT_SHORTENED);
	}
	return (struct defects){0};
}

static struct calculations earlier_calculations(const struct refinement *refinement)
{
	if (refinement->origin == ORIGIN_regenerated)
		return (struct calculations){0};
	return (refinement->result ? refinement->result : refinement->draft)->calculations;
}

static void accept_edits(struct refinement *refinement, const struct str *edit,
			 const struct draft *next)
{
	/* stays_open() compares with the earlier edits, so those are replaced afterward. */
	for (int i = 0; i < refinement->n_span; i++)
		refinement->span[i].is_open = stays_open(refinement, edit, i);
	for (int i = 0; i < refinement->n_span; i++)
		refinement->span[i].edit = edit[i];
	refinement->result = next;
}

struct defects refinement_apply(const struct history *history, struct refinement *refinement,
				const struct call *call, struct str response,
				struct refinement_result *out)
{
	struct draft *next = arena_alloc(history->arena, sizeof(*next));
	struct defects defects = {0};
	struct str edit[FLAGS_MAX];
	bool lacks_quote[FLAGS_MAX] = {0};
	struct answer rewrite = {0};
	struct rejection why;

	*out = (struct refinement_result){0};
	for (int i = 0; !refinement->whole && i < refinement->n_span; i++)
		out->n_spans += refinement->span[i].is_open;

	if (!read_edits(history, refinement, call, response, edit, &rewrite, &why)) {
		out->rejected = why.code;
		out->breaks_schema = why.breaks_schema;
		return FORMAT_DEFECT(why.reason);
	}
	if (refinement_may_dispute(refinement) || refinement_may_question(history, refinement)) {
		struct json *objections = answer_read_objections(history, call, response);

		objections_read(history, refinement, objections, edit, lacks_quote, out);
		refinement_take_objections(refinement, out->objection, out->n_objection);
		json_free(objections);
	}
	out->rejected = why_incomplete(refinement, edit, lacks_quote);
	if (out->rejected.p)
		defects = DEFECT(DEFECT_UNCHANGED);
	/* A repair may correct only a formula. */
	if (count_new(refinement, edit) == 0 && !(call->is_repair && rewrite.calculations.n > 0))
		return defects;

	*next = with_edits(history->arena, refinement, edit);
	next->calculations = calculations_join(history->arena, rewrite.calculations,
					       earlier_calculations(refinement));
	const struct defects unusable =
		find_defects(history, refinement, next, rewrite.is_shortened, &out->rejected);
	if (unusable.kinds)
		return unusable;

	history_check_draft(history, next);
	const struct check_result *broken = refinement_broken_check(refinement->draft, next);
	if (broken && !refinement->may_break_checks) {
		out->rejected =
			arena_printf(history->arena, "check:%.*s", STR_ARG(broken->check->name));
		defects.kinds |= DEFECT(DEFECT_CHECK).kinds;
		defects.detail[DEFECT_CHECK] = broken->instruction;
		return defects;
	}

	out->n_edits = refinement->whole ? 0 : count_new(refinement, edit);
	if (is_rewrite(refinement) && profile_has_role(history->profile, ROLE_CRITIC))
		history_note_losses(history, refinement->draft, next);
	accept_edits(refinement, edit, next);
	return defects;
}

/* ---- storing and restoring ---- */

const struct edit *refinement_edits(struct arena *a, const struct refinement *refinement, int *n)
{
	struct edit *edit = arena_array(a, struct edit, refinement->n_span);

	*n = 0;
	for (int i = 0; !refinement->whole && i < refinement->n_span; i++)
		if (refinement->span[i].edit.p)
			edit[(*n)++] = (struct edit){refinement->span[i].range.at,
						     refinement->span[i].edit};
	return edit;
}

/* Accepts the stored edits again. Returns their draft, unchecked, or NULL if none is new. */
static struct draft *restore_edits(struct arena *a, struct refinement *refinement,
				   const struct parsed_response *stored)
{
	struct draft *next = arena_alloc(a, sizeof(*next));
	struct str edit[FLAGS_MAX];

	for (int i = 0; i < refinement->n_span; i++) {
		edit[i] = refinement->span[i].edit;
		for (int k = 0; k < stored->n_edit; k++)
			if (stored->edit[k].at == refinement->span[i].range.at)
				edit[i] = stored->edit[k].text;
	}
	if (count_new(refinement, edit) == 0)
		return nullptr;
	*next = with_edits(a, refinement, edit);
	next->calculations = stored->calculations;
	next->calculations.proofs = refinement->draft->calculations.proofs;
	accept_edits(refinement, edit, next);
	return next;
}

void refinement_restore(const struct history *history, struct refinement *refinement,
			const struct parsed_response *stored)
{
	if (stored->refinement)
		refinement_take_objections(refinement, stored->refinement->objection,
					   stored->refinement->n_objection);

	struct draft *spliced = restore_edits(history->arena, refinement, stored);

	if (!stored->draft) { /* the edits are not a stored draft yet */
		if (spliced)
			history_check_draft(history, spliced);
		return;
	}

	struct draft *draft = arena_alloc(history->arena, sizeof(*draft));

	*draft = *stored->draft;
	draft->from = refinement->draft->no;
	/* The stored text counts. Unless the edits lead to it, it is taken for a rewrite. */
	const struct draft *edited = refinement->result ? refinement->result : refinement->draft;

	draft->rewritten = refinement->whole || !str_eq(draft_body(edited), draft_body(draft)) ||
			   (refinement->result && refinement->result->rewritten);
	if (!draft->rewritten && refinement->result) {
		draft->change = refinement->result->change;
		draft->n_change = refinement->result->n_change;
	}
	refinement->result = draft;
}
