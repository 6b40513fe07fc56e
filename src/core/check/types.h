/*
 * core/check/types.h - helpers for implementing a check type: arguments, shared state and results.
 */
#ifndef CHECK_TYPES_H
#define CHECK_TYPES_H

#include "base/text/regex.h"
#include "core/check/check.h"

/* Returns the byte at @at, or a space past the end. */
static inline int byte_at(struct str text, size_t at)
{
	return at < text.n ? (unsigned char)text.p[at] : ' ';
}

/* ---- types.c: arguments ---- */

enum { COUNT_MAX = 1000000 }; /* upper limit for count arguments */

/* clang-format off */
/* For a field row: a struct texts member, which must be a non-empty list. */
#define TEXTS(type, member) LIST(type, member.text, member.n), .min_items = 1
/* For a check type: the initial value of its argument struct. */
#define DEFAULTS(type, ...) .defaults = &(const type){__VA_ARGS__}, .args_bytes = sizeof(type)
/* For check_type.rule: the prompt says nothing about the check. */
#define NO_RULE ((struct check_message){.id = MSG_NONE})
/* clang-format on */

/* ---- check.c: what the checks of a text share ---- */

/* Returns the text after text_fold(). */
struct str check_folded(struct checked *);

struct evidence *check_evidence(struct checked *, const struct job_spec *);

/* Whether @passage, a part of the text that is not empty, is in a Markdown code span or block. */
bool check_is_code(const struct checked *, struct str passage);

/* Whether byte @at is in a fenced Markdown block that names a programming language. */
bool check_is_program(const struct checked *, size_t at);

/* Returns for each byte of the text whether it is code, in @a. Models put backticks around code in
 * plain text too, so those count in any format. */
const bool *check_find_code(struct arena *a, const struct checked *);

/* Whether VIEW_ALL of a Markdown source has these characters. Returns false if
 * limit_allows_search() refuses. */
bool check_is_displayed(struct checked *source, const struct job_spec *, struct str passage);

/* Returns where the field `subject` is in the text that the check gets; empty if it is not. */
struct span check_subject(const struct checked *, const struct check *);

/* Whether the job's data has exactly these characters. The profile does not count, because its
 * templates are full of placeholders. Returns false if limit_allows_search() refuses. */
bool check_is_in_data(struct checked *, const struct job_spec *, struct str passage);

/* Like check_is_in_data(), for a part of the text, but the profile and evidence.wording count too.
 * A reviewer's request does not, because it may quote the passage to have it removed. */
bool check_is_given(struct checked *, const struct job_spec *, struct str passage);

/* Returns true, for a predicate of check_type that does not depend on the arguments. */
bool check_always(const void *args);

/* ---- limit.c ---- */

/* Whether the text is short enough for one more of the job's own checks. */
bool limit_allows_check(struct checked *, const struct check *, const struct job_spec *);

/* Whether one more search through @bytes is allowed. This is for searches whose number a draft or a
 * job decides, which would otherwise take quadratic time. A refusal leaves a question open. */
[[nodiscard]] bool limit_allows_search(struct checked *, size_t bytes);

/* Likewise, for a search that only chooses the wording of a failure. It has a limit of its own, so
 * that it cannot change the result of any check. */
[[nodiscard]] bool limit_allows_wording_search(struct checked *, size_t bytes);

/* Likewise, for the search of a figure or an item's quotation through @bytes of a source. It has a
 * limit of its own, because a record may have hundreds. @overhead is the work of starting it. */
[[nodiscard]] bool limit_allows_page_search(struct checked *, size_t overhead, size_t bytes);

/* ---- result.c: messages and spans ---- */

/* Fails the result and adds a message, unless it has CHECK_MESSAGES_MAX. The message must remain
 * valid until check_run() has copied it. */
void result_fail(struct check_result *, struct check_message);

/* For a text that the check cannot judge. */
void result_skip(struct check_result *, enum message_id reason);

/* Adds a span that causes the failure by itself. Spans are kept sorted, overlaps are merged, and
 * any beyond CHECK_SPANS_MAX are ignored. */
void result_add_span(struct arena *scratch, struct check_result *, struct span);

/* Does both, for a message that concerns only this span. Spans must be equal or disjoint. */
void result_fail_at(struct arena *scratch, struct check_result *, struct span,
		    struct check_message);

/* Whether result_fail_at() has added this message for any span. */
bool result_has_finding(const struct check_result *, struct check_message);

/* Distances. A wrong or missing passage outweighs the few characters that fixing it may add. */
enum { WORD_CHARACTERS = 6, PASSAGE_CHARACTERS = 40 };

enum { PASSAGE_BYTES_MAX = 200 }; /* in a quote */

/* Collects what a message quotes. It starts zeroed, and `list` and `kind` become an argument. */
struct quotes {
	struct texts list;
	struct str text[CHECK_SPANS_MAX];
	const char *kind[CHECK_SPANS_MAX];
};

/* These return false, and add nothing, if the text is listed already or the list is full. */
bool quotes_add(struct quotes *, struct str text);
/* For a passage of the draft, which is truncated if it is long. */
bool quotes_add_passage(struct quotes *, struct str passage);
/* The same, with the code point of its character @c as its kind: "U+200B". */
bool quotes_add_character(struct arena *scratch, struct quotes *, struct str passage, int32_t c);

/* Fails the result with a message whose argument `found` lists the quotes, if there are any. */
void result_fail_quoting(struct arena *scratch, struct check_result *, enum message_id,
			 const struct quotes *);

/* For a rejected link. Adds a message if the job has @host in a variable of the wrong type. */
void result_explain_link(struct arena *scratch, struct check_result *, struct evidence *,
			 struct str host);

/* ---- types/markdown.c ---- */

/* Writes cmark's name and version. */
void markdown_library(struct buf *out);

#endif
