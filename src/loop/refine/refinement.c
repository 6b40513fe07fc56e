/*
 * loop/refine/refinement.c - converts issues to numbered spans, and applies the refiner's edits.
 *
 * refinement_plan() flags the words of each issue, and merges overlapping flags into spans.
 * refinement_apply() reads one edit for each span, splices the edits into the draft, and checks the
 * result.
 *
 * An edit is rejected if it changes nothing. All edits in a response are rejected if they leave a
 * field blank, drop most of a document or break a hard check. Spans that still need an edit stay
 * open for the repeated call.
 */
#include "loop/refinement.h"

#include "base/text.h"
#include "loop/anchor.h"

#include <stdlib.h>
#include <sys/param.h>

enum { REPEATED_WORDS_MAX = 4, DOCUMENT_WORDS_MIN = 100 };

/* ---- the spans ---- */

struct flags {
	struct flagged flag[FLAGS_MAX];
	int n;
};

static void add_flag(struct flags *all, struct flagged flag)
{
	if (all->n < FLAGS_MAX)
		all->flag[all->n++] = flag;
}

/* Flags the words of @quoted that are in part @i of the draft. */
static void flag_quote(const struct draft *draft, int i, const struct issue *issue,
		       struct span quoted, struct flags *all)
{
	const struct span part = draft_part(draft, i);
	const struct span here = span_overlap(quoted, part);

	if (here.n == 0)
		return;
	const struct span quote = span_of(draft->text, str_trim(span_text(draft->text, here)));
	struct span span = quote;

	if (issue->is_about_figure) { /* the claim around it may have to go too */
		span = anchor_sentence(span_text(draft->text, part),
				       (struct span){quote.at - part.at, quote.n});
		span.at += part.at;
	}
	add_flag(all, (struct flagged){span, quote, issue, i});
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
	const struct span part = draft_part(draft, i);
	const struct span here = span_overlap(found, part);

	if (here.n == 0)
		return false;
	struct span sentence = anchor_sentence(span_text(draft->text, part),
					       (struct span){here.at - part.at, here.n});

	sentence.at += part.at;
	if (sentence.n > 0)
		add_flag(all, (struct flagged){sentence, here, issue, i});
	return true;
}

/* Flags the text that @issue refers to in part @i of the draft. */
static void flag_issue(const struct draft *draft, int i, const struct issue *issue,
		       struct flags *all)
{
	const struct span part = draft_part(draft, i);
	const struct span about = issue->failed ? (struct span){issue->failed->at, issue->failed->n}
						: (struct span){issue->at, issue->n};
	const struct span here = span_overlap(about, part);

	if (about.at < 0 || (issue->failed && !issue->failed->local && here.n == part.n)) {
		add_flag(all, (struct flagged){part, {0, 0}, issue, i});
	} else if (!issue->failed) {
		flag_quote(draft, i, issue, about, all);
	} else {
		bool has_span = false;

		for (int k = 0; issue->failed->local && k < issue->failed->n_span; k++)
			has_span |= flag_sentence(draft, i, issue, issue->failed->span[k], all);
		if (!has_span)
			flag_sentence(draft, i, issue, about, all);
	}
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

struct refinement *refinement_plan(const struct history *history, int draft_no,
				   const struct issue *issue, int n)
{
	const struct draft *draft = &history->draft[draft_no];
	struct refinement *refinement = arena_alloc(history->arena, sizeof(*refinement));
	struct flags all = {.n = 0};

	for (int i = 0; i < n; i++) {
		const int n_before = all.n;

		if (issue[i].n_match > 0) {
			flag_matches(draft, issue, i, &all);
			continue;
		}
		for (int part = 0; part < draft_parts(draft); part++)
			flag_issue(draft, part, &issue[i], &all);
		/* A check can fail on whitespace alone; in that case flag the whole text. */
		const bool has_span = all.n > n_before;
		for (int part = 0; !has_span && part < draft_parts(draft); part++)
			add_flag(&all, (struct flagged){
					       draft_part(draft, part), {0, 0}, &issue[i], part});
	}
	struct flagged *flag = arena_array(history->arena, struct flagged, all.n);
	memcpy(flag, all.flag, (size_t)all.n * sizeof(*flag));
	qsort(flag, (size_t)all.n, sizeof(*flag), flag_order);

	*refinement =
		(struct refinement){.draft = draft,
				    .origin = ORIGIN_refined,
				    .issue = issue,
				    .n_issue = n,
				    .span = arena_array(history->arena, struct edit_span, all.n)};
	for (int i = 0; i < all.n; i++)
		refinement->whole = refinement->whole || flag[i].quote.n == 0;
	struct edit_span *last = NULL;
	for (int i = 0; i < all.n; i++) {
		const struct span span =
			refinement->whole ? draft_part(draft, flag[i].part) : flag[i].span;

		if (!last || span.at >= span_end(last->range)) {
			last = &refinement->span[refinement->n_span++];
			*last = (struct edit_span){
				.range = span, .flag = &flag[i], .is_open = true};
		} else if (span_end(span) > span_end(last->range)) {
			last->range.n = span_end(span) - last->range.at;
		}
		last->n_flag++;
	}
	return refinement;
}

/* ---- the splice ---- */

static int line_breaks(struct str text)
{
	int n = 0;

	for (size_t i = 0; i < text.n; i++)
		n += text.p[i] == '\n';
	return n;
}

static bool is_deletion(struct str edit)
{
	return edit.p && edit.n == 0;
}

static bool is_bullet(struct str text)
{
	text = str_trim(text);
	return text_code_points(text) == 1 && text_is_among(text_at(text, 0), "-*+•・");
}

static bool starts_line(struct str text, int64_t at)
{
	return at == 0 || text.p[at - 1] == '\n';
}

static bool ends_line(struct str text, int64_t at)
{
	return at == (int64_t)text.n || strchr("\r\n", text.p[at]);
}

/* Whether the span after span @i is in the same part and is deleted. */
static bool deletion_follows(const struct refinement *refinement, const struct str *edit, int i)
{
	return i + 1 < refinement->n_span && is_deletion(edit[i + 1]) &&
	       refinement->span[i + 1].flag->part == refinement->span[i].flag->part;
}

/* Merges consecutive deletions, starting at span *i, that are separated only by spaces, and
 * advances *i to the last one. If they cover a whole list item, its bullet is included. */
static struct span deleted_words(const struct refinement *refinement, const struct str *edit,
				 int *i)
{
	const struct str text = refinement->draft->text;
	const int64_t min_offset = *i > 0 ? span_end(refinement->span[*i - 1].range) : 0;
	int64_t from = refinement->span[*i].range.at, to = span_end(refinement->span[*i].range),
		line = from;

	while (deletion_follows(refinement, edit, *i)) {
		const struct str gap =
			span_text(text, span_between(to, refinement->span[*i + 1].range.at));

		if (str_trim(gap).n > 0 || line_breaks(gap) > 0)
			break;
		to = span_end(refinement->span[++*i].range);
	}
	while (line > min_offset && !starts_line(text, line))
		line--;
	if (starts_line(text, line) && ends_line(text, to) &&
	    is_bullet(span_text(text, span_between(line, from))))
		from = line;
	return span_between(from, to);
}

/* Like deleted_words(), but also merges the deleted lines that follow. */
static struct span deleted_lines(const struct refinement *refinement, const struct str *edit,
				 int *i)
{
	const struct str text = refinement->draft->text;
	struct span cut = deleted_words(refinement, edit, i);

	while (deletion_follows(refinement, edit, *i)) {
		int last = *i + 1;
		const struct span next = deleted_words(refinement, edit, &last);
		const struct str gap = span_text(text, span_between(span_end(cut), next.at));

		if (str_trim(gap).n > 0 || !ends_line(text, span_end(next)))
			break;
		cut = span_between(cut.at, span_end(next));
		*i = last;
	}
	return cut;
}

/* Widens a deletion inside @part so that it leaves no double space or empty line. It never extends
 * before @min_offset. */
static struct span with_adjacent_space(struct str text, struct span part, int64_t min_offset,
				       struct span cut)
{
	const int64_t from = cut.at, to = span_end(cut);
	int64_t left = from, right = to;

	while (left > min_offset && strchr(" \t\r\n", text.p[left - 1]))
		left--;
	while (right < span_end(part) && strchr(" \t\r\n", text.p[right]))
		right++;
	const int breaks_left = line_breaks(span_text(text, span_between(left, from)));
	const int breaks_right = line_breaks(span_text(text, span_between(to, right)));

	/* At the start of a part, line or parenthesis, take the following space instead. */
	if (from == part.at || text.p[from - 1] == '(' ||
	    (starts_line(text, from) && !ends_line(text, to)) ||
	    (breaks_left > breaks_right && to < span_end(part)))
		return span_between(from, right);
	if (right > to || to == span_end(part) || strchr(".,;:!?)", text.p[to]))
		return span_between(left, to);
	return span_between(from, to);
}

/* Builds the draft with edit[i] in span i. An absent edit leaves its span as it is. */
static struct draft splice(const struct history *history, const struct refinement *refinement,
			   const struct str *edit)
{
	const struct draft *draft = refinement->draft;
	struct change *change = arena_array(history->arena, struct change, refinement->n_span);
	struct field *field = arena_array(history->arena, struct field, draft->n_field);
	struct buf text = BUF(SIZE_MAX / 2);
	int64_t done = 0, growth[FIELDS_MAX] = {0}, shift = 0;
	int n = 0;

	for (int i = 0; i < refinement->n_span; i++) {
		const int part_no = refinement->span[i].flag->part;
		const struct span part = draft_part(draft, part_no);
		struct span old = refinement->span[i].range;

		if (!edit[i].p)
			continue;
		if (is_deletion(edit[i]))
			old = with_adjacent_space(draft->text, part,
						  done > part.at ? done : part.at,
						  deleted_lines(refinement, edit, &i));
		buf_str(&text, span_text(draft->text, span_between(done, old.at)));
		change[n++] = (struct change){old, {(int64_t)text.n, (int64_t)edit[i].n}};
		buf_str(&text, edit[i]);
		growth[part_no] += (int64_t)edit[i].n - old.n;
		done = span_end(old);
	}
	buf_str(&text, str_sub(draft->text, (size_t)done, draft->text.n));
	for (int i = 0; i < draft->n_field; i++) {
		field[i] = draft->field[i];
		field[i].at += shift;
		field[i].n += growth[i];
		shift += growth[i];
	}
	return (struct draft){.origin = refinement->origin,
			      .from = draft->no,
			      .text = arena_take(history->arena, &text),
			      .field = field,
			      .n_field = draft->n_field,
			      .change = change,
			      .n_change = n,
			      .rewritten = refinement->whole,
			      .confidence_permille = -1};
}

/* ---- the response ---- */

/* Models often return all of @context instead of just @span. The surrounding words remain in the
 * draft, so strip an exact copy of them from the edit. */
static struct str without_repeat(struct str text, struct span context, struct span span,
				 struct str edit)
{
	if (span_overlap(context, span).n < span.n)
		return edit;
	const struct str old = span_text(text, span);
	const struct str before = str_trim(span_text(text, span_between(context.at, span.at)));
	const struct str after =
		str_trim(span_text(text, span_between(span_end(span), span_end(context))));

	/* A whole table row may have only a "|" on one side. */
	if (str_starts(before, "|") && edit.n >= before.n + after.n &&
	    str_common_head(edit, before) == before.n && str_ends(edit, after))
		return str_trim(str_sub(edit, before.n, edit.n - before.n - after.n));
	if (str_common_head(edit, before) == before.n && str_common_head(old, before) < before.n &&
	    text_words(before) > 0 && !text_in_word(edit, before.n) &&
	    !text_is_among(text_at(edit, before.n), "'’-"))
		edit = str_trim(str_sub(edit, before.n, edit.n));
	if (str_ends(edit, after) && !str_ends(old, after) &&
	    !text_in_word(edit, edit.n - after.n) &&
	    (text_words(after) > 0 || str_starts(after, ",") || text_is_stop(text_at(after, 0))))
		edit = str_trim(str_sub(edit, 0, edit.n - after.n));
	return edit;
}

/* Widens @span by up to @n words on each side, within @limit. */
static struct span with_neighbors(struct str text, struct span limit, struct span span, int n)
{
	int64_t from = span.at, to = span_end(span);

	for (int i = 0; i < n; i++) {
		if (from > limit.at && text.p[from - 1] == ' ')
			for (from--; from > limit.at && text.p[from - 1] != ' ';)
				from--;
		if (to < span_end(limit) && text.p[to] == ' ')
			for (to++; to < span_end(limit) && !strchr(" .,;:!?", text.p[to]);)
				to++;
	}
	return span_between(from, to);
}

/* Whether a suffix of @left is a prefix of @right. */
static bool overlaps(struct str left, struct str right)
{
	for (size_t n = 1; n <= MIN(left.n, right.n); n++)
		if (left.p[left.n - n] == right.p[0] && str_ends(left, str_sub(right, 0, n)))
			return true;
	return false;
}

/* Strips a copy of the line, the sentence or the few words around @span from its edit. */
static struct str without_neighbors(struct str text, struct span span, struct str edit)
{
	const struct span near = anchor_surroundings(text, span);
	const struct str before = span_text(text, span_between(near.at, span.at));
	const struct str after = span_text(text, span_between(span_end(span), span_end(near)));

	/* Most edits copy nothing, and finding sentences and words is slow. */
	if (!overlaps(str_trim(before), edit) && !overlaps(edit, str_trim(after)))
		return edit;
	const struct span sentence = anchor_sentence(text, span);

	edit = without_repeat(text, anchor_context(text, span), span, edit);
	edit = without_repeat(text, sentence, span, edit);
	/* Only a longer edit can contain a copy: "sign in" + "in May" is fine. */
	const int64_t more = text_words(edit) - text_words(span_text(text, span));

	for (int n = (int)MIN(more, REPEATED_WORDS_MAX); n > 0; n--)
		edit = without_repeat(text, with_neighbors(text, sentence, span, n), span, edit);
	return edit;
}

/* A span such as ", at no cost" includes the space that separates it from the previous word. An
 * edit that starts with a word needs that space too. */
static struct str with_leading_space(struct arena *a, struct str old, struct str edit)
{
	size_t first_end = 0;

	text_next(edit, &first_end);
	if (old.n > 1 && strchr(",;:.", old.p[0]) && old.p[1] == ' ' &&
	    text_words(str_sub(edit, 0, first_end)) > 0)
		return arena_printf(a, " %.*s", STR_ARG(edit));
	return edit;
}

/* Reads one edit for each span. A rewrite is also stored in *whole. */
static bool read_edits(const struct history *history, const struct refinement *refinement,
		       const struct call *call, struct str response, struct str *edit,
		       struct answer *whole)
{
	const struct draft *draft = refinement->draft;

	if (refinement->whole
		    ? !answer_read(history, call, response, whole)
		    : !answer_read_edits(history, call, response, edit, refinement->n_span))
		return false;
	for (int i = 0; i < refinement->n_span; i++) {
		const struct span span = refinement->span[i].range;
		const int part = refinement->span[i].flag->part;

		if (refinement->whole) {
			edit[i] = draft->n_field ? field_text(&whole->field[part], whole->text)
						 : whole->text;
		} else if (edit[i].n > 0) {
			edit[i] =
				without_repeat(draft->text, draft_part(draft, part), span, edit[i]);
			edit[i] = without_neighbors(draft->text, span, edit[i]);
			edit[i] = with_leading_space(history->arena, span_text(draft->text, span),
						     edit[i]);
		}
	}
	return true;
}

/* Spacing and Unicode normalization do not count as a change, but a new line break does. */
static bool changes_nothing(struct arena *a, struct str old, struct str edit)
{
	return line_breaks(old) == line_breaks(edit) &&
	       str_eq(text_normalize(a, old), text_normalize(a, edit));
}

static int count_new(const struct refinement *refinement, const struct str *edit)
{
	int n = 0;

	for (int i = 0; i < refinement->n_span; i++)
		n += edit[i].p && !refinement->span[i].edit.p;
	return n;
}

static bool has_edit_for(const struct refinement *refinement, const struct str *edit,
			 const struct issue *issue)
{
	for (int i = 0; i < refinement->n_span; i++)
		for (int k = 0; edit[i].p && k < refinement->span[i].n_flag; k++)
			if (refinement->span[i].flag[k].issue == issue)
				return true;
	return false;
}

/* Whether span @i still needs an edit. A rewrite is complete if it changes any part. */
static bool stays_open(const struct refinement *refinement, const struct str *edit, int i)
{
	const struct edit_span *span = &refinement->span[i];

	if (refinement->whole)
		return count_new(refinement, edit) == 0;
	for (int k = 0; !edit[i].p && k < span->n_flag; k++)
		if (span->flag[k].issue->n_match == 0 ||
		    !has_edit_for(refinement, edit, span->flag[k].issue))
			return true;
	return false;
}

static bool has_blank_part(const struct draft *draft)
{
	for (int i = 0; i < draft_parts(draft); i++)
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
	return NULL;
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

bool refinement_has_request(const struct refinement *refinement)
{
	for (int i = 0; i < refinement->n_issue; i++)
		if (!refinement->issue[i].failed && !refinement->issue[i].is_about_figure)
			return true;
	return false;
}

struct defects refinement_apply(const struct history *history, struct refinement *refinement,
				const struct call *call, struct str response,
				struct refinement_result *out)
{
	struct draft *next = arena_alloc(history->arena, sizeof(*next));
	struct defects defects = {0};
	struct str edit[FLAGS_MAX];
	struct answer whole = {0};
	int n_open = 0;

	for (int i = 0; i < refinement->n_span; i++)
		n_open += refinement->span[i].is_open;
	*out = (struct refinement_result){.n_spans = refinement->whole ? 0 : n_open};
	if (!read_edits(history, refinement, call, response, edit, &whole)) {
		out->rejected = STR_OF("format");
		return DEFECT(DEFECT_FORMAT);
	}

	for (int i = 0; i < refinement->n_span; i++) {
		const struct edit_span *p = &refinement->span[i];

		if (!p->is_open || !edit[i].p ||
		    changes_nothing(history->arena, span_text(refinement->draft->text, p->range),
				    edit[i]))
			edit[i] = p->edit;
	}
	for (int i = 0; i < refinement->n_span && !defects.kinds; i++) {
		if (stays_open(refinement, edit, i)) {
			out->rejected = STR_OF("unchanged");
			defects = DEFECT(DEFECT_UNCHANGED);
		}
	}

	if (count_new(refinement, edit) == 0)
		return defects;
	*next = splice(history, refinement, edit);
	const struct answer spliced = answer_of_draft(next);
	const struct defects unusable = has_blank_part(next)
						? DEFECT(DEFECT_FORMAT)
						: history_find_defects(history, &spliced);
	if (unusable.kinds) {
		out->rejected = STR_OF("format");
		return unusable;
	}

	const bool is_requested = whole.is_shortened && refinement_has_request(refinement);
	const bool is_rewrite = refinement->whole && refinement->origin != ORIGIN_regenerated;

	if (is_rewrite && !is_requested && drops_most(refinement->draft, next)) {
		out->rejected = STR_OF("shortened");
		return DEFECT(DEFECT_SHORTENED);
	}

	history_check_draft(history, next);
	const struct check_result *broken = refinement_broken_check(refinement->draft, next);
	if (broken && !refinement->may_break_checks) {
		out->rejected =
			arena_printf(history->arena, "check:%.*s", STR_ARG(broken->check->name));
		defects.kinds |= DEFECT(DEFECT_CHECK).kinds;
		defects.detail[DEFECT_CHECK] = broken->instruction;
		return defects;
	}

	if (is_rewrite && profile_has_role(history->profile, ROLE_CRITIC) &&
	    !history_is_replaying(history))
		next->lost = figures_lost(history->arena, &history->job->spec,
					  refinement->draft->text, next->text, &next->n_lost);
	out->n_edits = refinement->whole ? 0 : count_new(refinement, edit);
	for (int i = 0; i < refinement->n_span; i++)
		refinement->span[i].is_open = stays_open(refinement, edit, i);
	for (int i = 0; i < refinement->n_span; i++)
		refinement->span[i].edit = edit[i];
	refinement->result = next;
	return defects;
}

const char *refinement_explain(struct str rejected)
{
	if (str_is(rejected, "format"))
		return "the response has no text in the required format";
	if (str_is(rejected, "unchanged"))
		return "the edit is missing or changes nothing";
	if (str_is(rejected, "shortened"))
		return "the rewrite drops most of the text";
	if (str_is(rejected, "no_closer"))
		return "the result is no closer to passing its checks";
	return str_starts(rejected, "check:") ? "the edit breaks a hard check" : NULL;
}
