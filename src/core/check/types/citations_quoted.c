/*
 * core/check/types/citations_quoted.c - checks that a quotation is where its citation says.
 *
 * A quotation that a citation follows directly must be in that source, on that page. A long one
 * must be in the job if a citation follows anywhere in its sentence, leads it, or belongs to its
 * block quote. Any other long one in a sentence with citations may be the writer's own words, so it
 * fails only if another source or page has it.
 */
#include "citations_parts.h"

#include "core/check/text/quotation.h"

#include "base/text/text.h"

#include <sys/param.h>

enum { NEIGHBOR_BYTES_MAX = 1000 }; /* between a quotation and a citation that it may rely on */
enum { GLOSS_LABEL_BYTES_MAX = 30, GLOSS_GAP_BYTES_MAX = 100 };

struct evidence *prose_begin_search(struct prose *p)
{
	if (limit_allows_search(p->checked, p->evidence->search_bytes))
		return p->evidence;
	p->has_unchecked_quotation = true;
	return nullptr;
}

static struct str between(const struct prose *p, int64_t from, int64_t to)
{
	return span_text(p->citations.text, span_between(from, MAX(from, to)));
}

/* ---- the citations of a quotation ---- */

/* Whether two brackets are in one row, as in "[S1], [S2]" or "[S1] (see also [S2])". */
static bool are_in_row(const struct prose *p, struct span before, struct span after)
{
	const struct str gap = between(p, span_end(before), after.at);

	return gap.n <= strlen(" (see also ") && !str_has_any(gap, "\n.\"") &&
	       !str_has(gap, "。") && !str_has(gap, "”") && !str_has(gap, "」");
}

struct citations prose_row_from(const struct prose *p, int first)
{
	const struct citation *item = p->citations.item + first;
	int n = 1;

	while (first + n < p->citations.n && n < NEIGHBORS_MAX &&
	       are_in_row(p, item[n - 1].bracket, item[n].bracket))
		n++;
	return (struct citations){p->citations.text, item, n};
}

static bool is_near(const struct prose *p, int64_t from, int64_t to)
{
	return to - from <= NEIGHBOR_BYTES_MAX && !str_has(between(p, from, to), "\n");
}

/* Whether @c introduces the quotation, as in: [S1] says "..." [S2]. One that follows a claim
 * belongs to that. */
static bool leads(const struct prose *p, const struct citation *c, const struct quoted *q)
{
	return span_overlap(c->sentence, q->span).n &&
	       !quotation_has_enough_words(between(p, c->sentence.at, c->bracket.at));
}

/* Returns the citations that a quotation may rely on: those of its block quote, or the row that
 * follows it and those that lead it, or else all that are near it in its line. */
static struct citations cited_beside(const struct prose *p, const struct quoted *q, int next)
{
	const struct citations *all = &p->citations;
	const struct citation *item = all->item;
	int from = next, to = next;

	if (q->block.n)
		return q->block;
	if (q->bracket_at && (next == all->n || item[next].bracket.at != q->bracket_at))
		return (struct citations){0}; /* it cites no source of the job */
	if (q->bracket_at)
		to += prose_row_from(p, next).n;
	while (!q->bracket_at && to < all->n && to - next < NEIGHBORS_MAX &&
	       is_near(p, span_end(q->span), item[to].bracket.at))
		to++;
	for (; from > 0 && next - from < NEIGHBORS_MAX; from--)
		if (q->bracket_at ? !leads(p, &item[from - 1], q)
				  : !is_near(p, item[from - 1].bracket.at, span_end(q->span)))
			break;
	return (struct citations){all->text, item + from, to - from};
}

/* ---- words of the writer's own ---- */

/* Forms such as "recommends" are left out, because they report what a source says. */
bool prose_proposes(const struct prose *p, struct span sentence)
{
	static const char *const signs[] = {
		"propose ",   "proposed ",    "proposal", "suggest ",	"suggested ", "suggestion",
		"recommend ", "recommended ", "replace ", "replacing ", "reword",     "rewrit",
		"redraft",    "revise ",      "amend ",	  "change ",	"should ",    "could ",
		"would ",     "instead",      "clearer",  "better",	"vorschlag",  "schlagen ",
		"ersetz",     "sollte",	      "remplac",  "sustitu",	"propon",     "提案",
		"修正案",     "変更案",	      "改定案",	  "べき",	"建议",	      nullptr};
	struct arena *a = arena_new();
	const struct str words =
		text_lower(a, str_cut(span_text(p->citations.text, sentence), NEIGHBOR_BYTES_MAX));
	const char *const *sign = signs;

	while (*sign && !str_has(words, *sign))
		sign++;
	arena_free(a);
	return *sign;
}

static bool is_in_job(struct prose *p, struct span quotation)
{
	return quotation_is_in(p->scratch, p->evidence, span_text(p->citations.text, quotation),
			       QUOTATION_PROSE);
}

/* Whether @q stands in parentheses right after the quotation @before it or that one's citation,
 * and that one is true. A label may come first, as in: "..." [S1] (in English: "..."). */
static bool is_gloss(struct prose *p, const struct quoted *before, const struct quoted *q)
{
	const struct str gap = between(p, span_end(before->span), q->span.at);
	size_t at = 0, end = (size_t)span_end(q->span);
	int32_t c;

	text_next(p->citations.text, &end); /* the closing mark */
	end += text_at(p->citations.text, end) == '.';
	if (q->bracket_at || gap.n > GLOSS_GAP_BYTES_MAX ||
	    !text_is_among(text_at(p->citations.text, end), ")）"))
		return false;
	for (bool is_in_bracket = false; !text_is_among(c = text_next(gap, &at), "(（");) {
		if (c < 0 || (!is_in_bracket && text_is_word(c)))
			return false;
		is_in_bracket =
			text_is_among(c, "[［【") || (is_in_bracket && !text_is_among(c, "]］】"));
	}
	return gap.n - at <= GLOSS_LABEL_BYTES_MAX && prose_begin_search(p) &&
	       is_in_job(p, before->span);
}

/* Whether the text presents @q as words of the job. @own is the citation that it belongs to. */
static bool claims_to_quote(const struct prose *p, const struct quoted *q,
			    const struct citation *own)
{
	return q->block.n || own->bracket.at > q->span.at ||
	       (leads(p, own, q) && !prose_proposes(p, span_between(own->sentence.at, q->span.at)));
}

/* ---- looking up ---- */

/* The pages of a range such as [S1-S3, p. 4] belong to its last source. */
static bool is_cited_rightly(struct prose *p, struct str quotation, const struct citation *c)
{
	const source_set paged = c->pages.n ? (source_set)1 << c->source : 0;

	return quotation_find(p->scratch, p->evidence, quotation, paged, c->first_page,
			      c->last_page)
		       .source ||
	       quotation_find(p->scratch, p->evidence, quotation, c->sources & ~paged, 0, ANY_PAGE)
		       .source;
}

static void fail_misplaced(struct prose *p, const struct quoted *q, const struct citation *own,
			   struct quotation_place found)
{
	const struct str quotation = text_trim(span_text(p->citations.text, q->span));

	result_fail_at(p->scratch, p->out,
		       span_between(MIN(q->span.at, own->bracket.at),
				    MAX(span_end(q->span), span_end(own->bracket))),
		       CHECK_MESSAGE(p->scratch, MSG_misplaced_quotation,
				     {"quotation", .text = str_cut(quotation, PASSAGE_BYTES_MAX)},
				     {"source", .text = found.source->id},
				     {"page", .number = found.first_page},
				     {"last", .number = found.last_page > found.first_page
								? found.last_page
								: 0}));
}

void prose_check_quotation(struct prose *p, const struct quoted *q, int next)
{
	const struct str quotation = text_trim(span_text(p->citations.text, q->span));
	const struct span span = span_of(p->citations.text, quotation);
	const struct citations beside = cited_beside(p, q, next);
	const struct citation *own = nullptr; /* the one that a repair has to change */
	source_set cited = 0;

	for (const struct citation *c = beside.item; c < beside.item + beside.n; c++)
		if ((q->bracket_at || q->block.n || span_overlap(c->sentence, q->span).n) &&
		    (!own || own->bracket.at < q->span.at))
			own = c;
	if (p->out->n_span == CHECK_SPANS_MAX || (!own && !q->bracket_at) || !prose_begin_search(p))
		return;
	for (const struct citation *c = beside.item; c < beside.item + beside.n; c++) {
		if (is_cited_rightly(p, quotation, c)) {
			memset(p->is_settled + span.at, true, quotation.n);
			return;
		}
		cited |= c->sources;
	}
	struct quotation_place found =
		quotation_find(p->scratch, p->evidence, quotation, cited, 0, ANY_PAGE);
	const bool is_in_cited = found.source != nullptr;

	if (!is_in_cited)
		found = quotation_find(p->scratch, p->evidence, quotation, ~cited, 0, ANY_PAGE);
	if (found.source && own) {
		memset(p->is_settled + span.at, true, quotation.n);
		p->has_wrong_source |= !is_in_cited;
		fail_misplaced(p, q, own, found);
	} else if (!found.source &&
		   (q->bracket_at || (claims_to_quote(p, q, own) && !is_in_job(p, span)))) {
		result_add_span(p->scratch, p->out, span);
		quotes_add_passage(&p->unknown, span_text(p->checked->text, span));
	}
}

void prose_check_quotations(struct prose *p)
{
	const struct citations *all = &p->citations;
	int next = 0;

	for (const struct quoted *q = p->quoted; q < p->quoted + p->n_quoted; q++) {
		while (next < all->n && all->item[next].bracket.at < span_end(q->span))
			next++;
		if (!q->bracket_at &&
		    (!all->n || !quotation_is_long(span_text(all->text, q->span))))
			continue;
		if (q == p->quoted || !is_gloss(p, q - 1, q))
			prose_check_quotation(p, q, next);
	}
}
