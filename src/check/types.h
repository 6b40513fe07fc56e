/*
 * check/types.h - what the file of a check type builds on: its arguments, the budget of work, and
 * the way to say what is wrong and where.
 */
#ifndef CHECK_TYPES_H
#define CHECK_TYPES_H

#include "base/regex.h"
#include "check/check.h"

/* The byte at @at, or a space after the end. */
static inline int byte_at(struct str text, size_t at)
{
	return at < text.n ? (unsigned char)text.p[at] : ' ';
}

/* ---- types.c: arguments ---- */

enum { COUNT_MAX = 1000000 }; /* the largest count that an argument may ask for */

struct texts {
	const struct str *text;
	int n;
};

/* Returns text_fold() of each text that was read from @list. It refuses one that becomes empty. */
struct texts texts_fold(struct field_reader *, const struct node *list, struct texts given);

/* clang-format off */
/* In a row: a member that is a struct texts. Such a list is never empty. */
#define TEXTS(type, member) LIST(type, member.text, member.n), .min_items = 1
/* In a check type: its rows, and the struct that they fill, as it is before they are read. */
#define ARGS(...) .arg = (const struct field_row[]){__VA_ARGS__, {0}}
#define DEFAULTS(type, ...) .defaults = &(const type){__VA_ARGS__}, .args_bytes = sizeof(type)
/* clang-format on */

/* ---- check.c: the budget, and what the checks of a text share ---- */

/* A function here that takes *out pays for its work. If too little is left, it makes *out fail and
 * returns false or -1. The type should then stop, and must not make the result pass again. */

bool check_afford(struct checked *, int64_t work, struct check_result *out) MUST_CHECK;

/* The limit for checked->work, for code that counts its work by itself. */
int64_t check_work_max(const struct checked *);

/* Sets *folded to text_fold() of @text, in @a. */
bool check_fold(struct arena *a, struct checked *, struct str text, struct str *folded,
		struct check_result *out) MUST_CHECK;

/* Sets checked->folded, unless an earlier check has done so. */
bool check_folded(struct checked *, struct check_result *out) MUST_CHECK;

/* regex_match() at a flat price. The caller pays extra for a pattern that can look far. */
int64_t check_match(struct checked *, const struct regex *builtin, struct str text, size_t at,
		    struct check_result *out);

struct facts *check_facts(struct checked *, const struct job_spec *);

/* ---- result.c: the verdict and its spans ---- */

/* A string that these functions are given must live until the type's run() has returned. */

void result_fail(struct check_result *, const char *detail);

/* If @detail is not empty, it makes the result fail with that text. It releases @detail. */
void result_take_detail(struct arena *scratch, struct buf *detail, struct check_result *);

/* Sets the sentence that people read instead of the detail. */
void result_for_reader(struct check_result *, const char *english, const char *japanese);

/* Sets the first span that makes the result fail. check_spans() finds the others. */
void result_set_span(struct check_result *, struct span);

/* Adds one of all such spans. It keeps them in order, and joins those that overlap. */
void result_add_span(struct arena *scratch, struct check_result *, struct span);

/* Maps a span in checked->folded to the graphemes of checked->text that became it. Returns false
 * if that is not possible, or if the checks of this text have already mapped too much. */
bool result_unfold(struct checked *, struct span *span);

/* ---- quote.c: parts of details and phrases ---- */

/* Writes @before, and then @term in ASCII quotation marks. */
void quote_term(struct buf *out, struct str term, const char *before);

/* Writes an item of a list: "a", "b" in English, and 「a」、「b」 in Japanese. */
void quote_item(struct buf *out, struct str item, bool japanese, bool first);
void quote_list(struct buf *out, const struct texts *, bool japanese);

/* Writes the words at the spans as such a list. It cuts long ones and repeats none. */
void quote_spans(struct buf *out, struct str text, const struct span *span, int n, bool japanese);

struct position {
	size_t at;		 /* in bytes */
	int64_t line, character; /* both count from 1; a character is a code point */
};
#define POSITION_START ((struct position){.line = 1, .character = 1})

/* Moves forward to byte @at. So several positions in order take one pass over the text. */
void position_advance(struct position *, struct str text, size_t at);

/* ---- types/markdown.c ---- */

/* Writes cmark's name and version. */
void markdown_library(struct buf *out);

#endif
