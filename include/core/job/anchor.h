/*
 * core/job/anchor.h - finds the span in a draft that an issue's snippet quotes.
 *
 * Models do not always quote exactly. The matches of a snippet are
 *
 *  1. its exact matches of whole words, so that "5 EUR" does not match the end of "15 EUR";
 *  2. otherwise, its other exact matches;
 *  3. otherwise, for a snippet of at most 4,000 bytes, its loose matches. A loose match ignores
 *     whitespace and Unicode normalization, treats all quotation marks, apostrophes and dashes as
 *     equal, and allows quotation marks around the snippet that are not in the draft;
 *  4. otherwise, its loose matches without the marks of emphasis and code, and failing that, also
 *     without its final period. These never cut a word, a number or a pair of marks.
 *
 * A single match is the issue's span. An issue with several is ambiguous: no match is preferred,
 * and the refiner chooses among them (loop/refinement.h). An issue with a blank snippet applies to
 * the whole text. An issue whose snippet has no match, or too many to offer, is unanchored: it
 * keeps the draft from passing, but is not sent to the refiner.
 */
#ifndef JOB_ANCHOR_H
#define JOB_ANCHOR_H

#include "base/core/arena.h"

enum { ISSUE_SEVERITY_MIN = 1, ISSUE_SEVERITY_MAX = 5, INVALID_CITATION_BYTES_MAX = 200 };
enum { ANCHOR_MATCHES_MAX = 64 };

/* Something to fix in a draft, raised by the job, a check, a tool or the critic. */
struct issue {
	struct str category, snippet, suggestion;
	struct str field; /* the path of a typed draft's value; stored only as the span */
	int64_t severity;
	/* The snippet's bytes in the draft. `at` is -1 if it has no span there. */
	int64_t at, n;
	/* A snippet that occurs more than once has no span. Its matches are listed instead, in
	 * reading order; none are if there are more than ANCHOR_MATCHES_MAX. */
	bool is_ambiguous;
	const struct span *match;
	int n_match;
	struct str source;		   /* id of the cited source, or absent */
	struct str invalid_citation;	   /* prefix of an unknown source id, or absent */
	const struct check_result *failed; /* the failed check behind this issue, or NULL */
	int64_t figure_no;		   /* of the unsupported figure that it quotes, or 0 */
	bool is_disputable;		   /* only history_actionable() sets it */
};

/* Sets the span or the matches of each issue. The matches are allocated in @a. */
void anchor_issues(struct arena *a, struct str draft, struct issue *issue, int n);

/* After that, looks for the snippet in the value that `field` names. Without a snippet, the span is
 * the value's part or, if the value is missing, the end of its container (base/json/tree.h). Does
 * nothing if @root is NULL. */
struct json_node;
void anchor_issue_in_field(struct arena *a, struct str draft, const struct json_node *root,
			   struct issue *);

bool issue_is_unanchored(const struct issue *);

/* Whether @span neither begins nor ends inside a word of @text. */
bool anchor_is_whole_words(struct str text, struct span span);

/* Whether @text contains @words, and not only inside longer words. */
bool anchor_has_words(struct str text, struct str words);

/* Widens a span by 500 bytes on each side. The next two functions stay within the result. */
struct span anchor_surroundings(struct str text, struct span span);

/* Widens a span to its line, such as a table row, or to its sentence if the line is long. */
struct span anchor_context(struct str text, struct span span);

/* Widens a span to whole sentences, and trims whitespace. A check flags a single word, but the
 * refiner may have to rewrite the sentence around it. */
struct span anchor_sentence(struct str text, struct span span);

#endif
