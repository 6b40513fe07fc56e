/*
 * check/parts.h - what the families of checks share: reading arguments, folding, and saying what is wrong and where.
 */
#ifndef CHECK_PARTS_H
#define CHECK_PARTS_H

#include "base/regex.h"
#include "check/check.h"

enum { COUNT_MAX = 1000000 };

struct texts {
	const struct str *text;
	int n;
};

/* A pattern, and what it means, for prompt and refiner; or absent. */
struct described {
	struct regex regex;
	struct str describe;
};

/* Types for the rows of a check's arguments; see base/field.h. */
extern const struct field_type as_phrase;  /* struct str, trimmed and not empty */
extern const struct field_type as_pattern; /* struct regex */

/* Returns text_fold() of each text that was read from @list. It refuses one that becomes empty. */
struct texts texts_fold(struct field_reader *, const struct node *list, struct texts given);

/* clang-format off */
/* In a row: a member that is a struct texts. Such a list is never empty. */
#define TEXTS(type, member) LIST(type, member.text, member.n), .min_items = 1
/* In a check type: its rows, and the struct that they fill, as it is before they are read. */
#define ARGS(...) .arg = (const struct field_row[]){__VA_ARGS__, {0}}
#define DEFAULTS(type, ...) .defaults = &(const type){__VA_ARGS__}, .args_bytes = sizeof(type)
/* clang-format on */

/* Red, with a detail that stays. */
void check_fail(struct check_result *out, const char *detail);

/* Sets the sentence for readers. Both texts must live until the type's run() has returned. */
void set_for_reader(struct check_result *out, const char *english, const char *japanese);

/* text_fold() at its price. False, and the check is red: too much work. */
bool check_fold(struct arena *a, struct checked *, struct str text, struct str *folded,
		struct check_result *out) MUST_CHECK;
/* The same of the text under check, into its `folded`, once for all checks. */
bool check_folded(struct checked *, struct check_result *out) MUST_CHECK;

/* @before"item" */
void put_quoted(struct buf *out, struct str item, const char *before);
/* An item of a list in a phrase: "a", "b"; in Japanese 「a」、「b」. */
void put_item(struct buf *out, struct str item, bool japanese, bool first);
void put_list(struct buf *out, const struct texts *, bool japanese);
/* The words at the places as such a list. It cuts long ones and repeats none. */
void put_places(struct buf *out, struct str text, const struct span *place, int n, bool japanese);

/* Lines and characters (code points) from 1, counted on from the last place asked for: places come in order. */
struct text_place {
	size_t at; /* bytes */
	int64_t line, character;
};
#define PLACE_BEGIN                                                                                \
	{                                                                                          \
		0, 1, 1                                                                            \
	}
void place_move(struct text_place *, struct str text, size_t at);

/* line 3 "what stands there", cut to 60 bytes. */
void put_place(struct buf *out, const struct text_place *, struct str there);

/* The first match at or after byte @from. REGEX_UNDECIDED: the check is red and says why. */
enum regex_result pattern_find(struct arena *scratch, const struct described *, struct checked *,
			       size_t from, struct span match[2], struct check_result *) MUST_CHECK;

/* Makes a check red: "the pattern /x/ is not found", with its description before it. @what: "is not found". */
void pattern_fail(struct arena *scratch, const struct described *, const char *what,
		  struct check_result *);

/* Tells readers the pattern's description, if it has one. They never see the pattern. */
void pattern_for_reader(struct arena *scratch, const struct described *, struct check_result *);

/* cmark's name and version. */
void markdown_library(struct buf *out);

/* The byte at @at; ' ' behind the end. */
int sign_at(struct str, size_t at);

/* Pays for regex_match() and calls it. If the work is used up, it makes the check red and
 * returns -1. */
int64_t check_match(struct checked *, const struct regex *builtin, struct str text, size_t at,
		    struct check_result *out);

/* The place that makes it red, whatever stands elsewhere (`local`). */
void set_place(struct check_result *, struct span);

/* Adds one of several such places. It keeps them in order, and joins those that overlap. */
void add_place(struct arena *scratch, struct check_result *, struct span);

/* The facts of the job, for all checks of the text. */
struct facts *check_facts(struct checked *, const struct brief *);

/* Adds the graphemes that set_span() would set, if it finds them. */
void add_span(struct arena *scratch, struct checked *, size_t at, size_t n, struct check_result *);

/* Sets the result's place to the graphemes of the text whose folded forms hold bytes [at, at + n) of its `folded`. It stays "the whole
 * text" should folding piece by piece not give what folding at once gives, or if it is too far. */
void set_span(struct arena *scratch, struct checked *, size_t at, size_t n, struct check_result *);

/* @detail becomes the result's and is released; nothing in it = the check is met, unless it could not be decided. */
void set_detail(struct arena *scratch, struct buf *detail, struct check_result *out);

#endif
