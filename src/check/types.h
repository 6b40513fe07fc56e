/*
 * check/types.h - helpers for implementing a check type: arguments, the work budget, and failure
 * reporting.
 */
#ifndef CHECK_TYPES_H
#define CHECK_TYPES_H

#include "base/regex.h"
#include "check/check.h"

/* Returns the byte at @at, or a space past the end. */
static inline int byte_at(struct str text, size_t at)
{
	return at < text.n ? (unsigned char)text.p[at] : ' ';
}

/* ---- types.c: arguments ---- */

enum { COUNT_MAX = 1000000 }; /* upper limit for count arguments */

struct texts {
	const struct str *text;
	int n;
};

/* Applies text_fold() to each string parsed from @list, and rejects any that becomes empty. */
struct texts texts_fold(struct field_reader *, const struct node *list, struct texts given);

/* clang-format off */
/* For a field row: a struct texts member, which must be a non-empty list. */
#define TEXTS(type, member) LIST(type, member.text, member.n), .min_items = 1
/* For a check type: the initial value of its argument struct. */
#define DEFAULTS(type, ...) .defaults = &(const type){__VA_ARGS__}, .args_bytes = sizeof(type)
/* clang-format on */

/* ---- check.c: work budget and shared state ---- */

/* The functions that take @out charge their work to the budget. If too little is left, they mark
 * *out as failed and return false or -1. The caller should then stop, and must leave it failed. */

bool check_charge(struct checked *, int64_t work, struct check_result *out) MUST_CHECK;

/* For work that is already done. If too little was left, nothing is left afterward, so that later
 * checks cannot repeat the work for free. */
bool check_charge_spent(struct checked *, int64_t work, struct check_result *out);

/* Counts the bytes that continue a character. Work that ASCII text skips is charged for these. */
int64_t continuation_bytes(struct str text);

/* The limit for checked->work, for code that does its own accounting. */
int64_t check_work_max(const struct checked *);

/* Sets *folded to text_fold() of @text, in @a. */
bool check_fold(struct arena *a, struct checked *, struct str text, struct str *folded,
		struct check_result *out) MUST_CHECK;

/* Sets checked->folded, unless an earlier check has done so. */
bool check_folded(struct checked *, struct check_result *out) MUST_CHECK;

/* regex_match() at a fixed cost. The caller must charge extra for a pattern that can scan far. */
int64_t check_match(struct checked *, const struct regex *builtin, struct str text, size_t at,
		    struct check_result *out);

/* Returns a finder for the text that stops at the end of the budget. Charge its work afterward. */
struct link_finder check_link_finder(struct arena *, const struct checked *);

struct evidence *check_evidence(struct checked *, const struct job_spec *);

/* ---- result.c: failures and their spans ---- */

/* Strings passed to these functions must remain valid until check_run() has copied them. */

void result_fail(struct check_result *, const char *detail);

/* For a text that the check cannot judge. @reason is a few words, such as "text too short". */
void result_skip(struct check_result *, const char *reason);

/* Fails the result with @detail, unless @detail is empty. Always releases @detail. */
void result_take_detail(struct arena *scratch, struct buf *detail, struct check_result *);

/* Sets the message that reviewers see instead of the detail. */
void result_for_reader(struct check_result *, const char *english, const char *japanese);

/* Sets the instruction for the repair from one of two formats, each with one %s for @subject. */
void result_instruct(struct arena *scratch, struct check_result *, const struct job_spec *,
		     const char *english, const char *japanese, const char *subject);

/* Distances. A wrong or missing passage outweighs the few characters that fixing it may add. */
enum { WORD_CHARACTERS = 6, PASSAGE_CHARACTERS = 40 };

/* Sets the first span that makes the result fail. check_find_spans() finds the others. */
void result_set_span(struct check_result *, struct span);

/* Adds a span, for types that report all of them. Spans are kept sorted; overlaps are merged. */
void result_add_span(struct arena *scratch, struct check_result *, struct span);

/* Maps a span in checked->folded back to the original graphemes in checked->text. Returns false if
 * that is impossible, or if the mapping limit for this text has been reached. */
bool result_unfold(struct checked *, struct span *span);

/* ---- quote.c: parts of details and phrases ---- */

/* Writes @before, and then @term in ASCII quotation marks. */
void quote_term(struct buf *out, struct str term, const char *before);

/* Writes an item of a list: "a", "b" in English, and 「a」、「b」 in Japanese. */
void quote_item(struct buf *out, struct str item, bool japanese, bool first);
void quote_list(struct buf *out, const struct texts *, bool japanese);

/* Writes the text of the spans as a quoted list, truncating long items and skipping duplicates. */
void quote_spans(struct buf *out, struct str text, const struct span *span, int n, bool japanese);

struct position {
	size_t at;		 /* in bytes */
	int64_t line, character; /* both count from 1; a character is a code point */
};
#define POSITION_START ((struct position){.line = 1, .character = 1})

/* Advances to byte @at, so that locating several offsets in order takes a single pass. */
void position_advance(struct position *, struct str text, size_t at);

/* ---- types/markdown.c ---- */

/* Writes cmark's name and version. */
void markdown_library(struct buf *out);

#endif
