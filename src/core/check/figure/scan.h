/*
 * core/check/figure/scan.h - finds the figures of a text, and reads their values.
 *
 * The scanner stops at each digit and looks at the words around it, which it knows from the
 * locale's vocabulary. It does not know the job, so it reports every way to read a figure: in
 * German, "9.06" is a number, a time and a date.
 */
#ifndef CHECK_FIGURE_SCAN_H
#define CHECK_FIGURE_SCAN_H

#include "base/locale/locale_words.h"
#include "core/check/figure.h"
#include "interpretation.h"

enum { INTERPRETATIONS_MAX = 6 };

struct scanned {
	struct span span;					   /* in the original text */
	size_t at, end;						   /* in the plain text */
	struct interpretation interpretation[INTERPRETATIONS_MAX]; /* the most likely comes first */
	int n_interpretation;

	/* It is certainly what its first interpretation says, so it can fail by itself: a code, a
	 * phone number, or a date (which may not exist). */
	bool is_certain;
	bool may_be_no_date;	 /* its date may be a fraction or a version: 1/2, 2.1 */
	int weekdays;		 /* written beside a date, as in struct word; or 0 */
	bool weekday_is_certain; /* it is not another word, and belongs to this date */
	struct span with_weekday;
	const struct json_number *number; /* NULL unless it is a number of a typed draft */
};

struct scanner {
	struct arena *arena;
	const struct vocabulary *vocabulary;
	struct str text, plain;
	uint32_t *origin;	     /* see locale_plain() */
	struct json_numbers numbers; /* of `text` */
	bool is_foreign;	     /* the text may be in English, whatever the locale */

	size_t at;	      /* where the search continues */
	size_t floor;	      /* the end of the previous figure */
	struct scanned ahead; /* the next figure, which may share a unit or month with this one */
	bool has_ahead;
};

/* ---- scan.c ---- */

/* Strings of the interpretations are allocated in @a. */
struct scanner scanner_of(struct arena *a, const struct vocabulary *, struct str text);

/* Keeps the scanner from reading a span of the original text, such as a link. */
void scanner_hide(struct scanner *, struct span);

/* Does so for each citation of one of the job's sources, such as "[notes-1, p. 4]". */
void scanner_hide_citations(struct scanner *, const struct job_spec *);

/* Finds the next figure, or returns false. Each takes constant time, besides skipping text. */
bool scan_next(struct scanner *, struct scanned *out);

/* Returns the normal form of a figure's first interpretation, as in struct figure. */
struct str scanned_value(const struct scanner *, const struct scanned *);

/* Adds an interpretation to a figure, unless it has INTERPRETATIONS_MAX. */
static inline void scanned_add(struct scanned *f, struct interpretation r)
{
	if (f->n_interpretation < INTERPRETATIONS_MAX)
		f->interpretation[f->n_interpretation++] = r;
}

/* ---- amount.c, date.c, weekday.c, time.c, code.c, json_number.c ---- */

/* Reads the number or amount whose first digit is at @at, which always succeeds. */
void scan_amount(const struct scanner *, size_t at, struct scanned *f);
/* Returns the start of the word after @end, as in interpretation.unit. */
struct str scan_unit(const struct scanner *, size_t end);
/* Each reads a figure whose first digit is at @at, and returns false if there is none. They set
 * f->at and f->end, and add interpretations. */
bool scan_date(const struct scanner *, size_t at, struct scanned *f);
bool scan_time(const struct scanner *, size_t at, struct scanned *f);
bool scan_code(const struct scanner *, size_t at, struct scanned *f);
bool scan_digits(const struct scanner *, size_t at, struct scanned *f);
bool scan_json_number(const struct scanner *, size_t at, struct scanned *f);

/* Reads a date that is only a day and a month in digits, which could also be something else. */
bool scan_short_date(const struct scanner *, size_t at, struct scanned *f);

/* Reads "2015, April" or "2015 April 12", which scan_date() leaves alone unless the locale puts the
 * year first. The month is 0 if there is no such date. */
struct day scan_leading_year(const struct scanner *, size_t at);

/* Looks for a weekday beside a date. */
void scan_weekday(const struct scanner *, struct scanned *date);

/* ---- words.c: positions are in the plain text ---- */

/* Returns the byte at @at, or 0 outside the text, including at (size_t)-1. */
static inline int peek(const struct scanner *s, size_t at)
{
	return at < s->plain.n ? (unsigned char)s->plain.p[at] : 0;
}

static inline bool digit_at(const struct scanner *s, size_t at)
{
	return peek(s, at) >= '0' && peek(s, at) <= '9';
}

static inline bool among_at(const struct scanner *s, size_t at, const char *bytes)
{
	return peek(s, at) && strchr(bytes, peek(s, at));
}

struct digits {
	int n, value; /* the value is that of the first nine */
	size_t end;
};

struct digits digits_at(const struct scanner *, size_t at);

/* These skip a few of @bytes. Going back, they stop at s->floor. */
size_t skip_over(const struct scanner *, size_t at, const char *bytes);
size_t skip_back(const struct scanner *, size_t at, const char *bytes);
#define BLANKS " *" /* Markdown's emphasis may come between a number and its unit */

/* These return the end or the start of a run of letters in a script with spaces, within reason. */
size_t letters_end(const struct scanner *, size_t at);
size_t letters_start(const struct scanner *, size_t end);

bool is_inside_word(const struct scanner *, size_t at);
int count_capitals(const struct scanner *, size_t at, size_t end);
struct str plain_between(const struct scanner *, size_t at, size_t end);
struct span original_span(const struct scanner *, size_t at, size_t end);

/* These find the longest whole word that begins at @at, or that ends at @end. Blanks between the
 * position and the word are skipped. */
struct word_match word_after(const struct scanner *, enum word_kind, size_t at);
struct word_match word_before(const struct scanner *, enum word_kind, size_t end);

#endif
