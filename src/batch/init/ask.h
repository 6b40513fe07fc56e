/*
 * batch/init/ask.h - asks a question, which an option may already have answered.
 *
 * A missing or wrong answer ends in context_fail(), unless a person at a terminal can try again.
 */
#ifndef BATCH_INIT_ASK_H
#define BATCH_INIT_ASK_H

#include "column.h"
#include "io/context.h"

enum { QUESTIONS_MAX = 32 };

struct dialogue {
	struct context *ctx;
	struct arena *a;
	struct table *table; /* what it is about */
	struct plan *plan;   /* what it fills in; see plan.h */
	bool is_interactive;
	const struct flag *option; /* the answers that were given in advance */
	int n_option;
	struct flag answer[QUESTIONS_MAX]; /* the last one for each option */
	bool reuses_answers;		   /* those questions are not asked again */
};

struct question {
	const char *option; /* gives the answer instead of the terminal */
	const char *text;
	const char *proposal; /* what Enter means; may be NULL */
	bool is_assumed;      /* the proposal also applies without a terminal */
};

/* Returns the value of an option, or NULL if it is not given. */
const char *last_option(const struct dialogue *, const char *option);
/* Returns the next value of an option that may be repeated, or NULL. *at starts at 0. */
const char *next_option(const struct dialogue *, const char *option, int *at);

/* Returns an answer that is not empty. */
struct str ask(struct dialogue *, const struct question *);
/* Whether @question has been answered, by its option or earlier at the terminal. */
bool is_answered(struct dialogue *, const struct question *);
/* Whether @answer is "no" or "none", and not just the start of one. */
bool means_none(struct str answer);
/* Like ask(), but at a terminal any other answer goes on until an empty line. */
struct str ask_lines(struct dialogue *, const struct question *);
/* Says what is wrong with the answer, so that the caller can ask again. Fails for an option. */
void ask_reject(struct dialogue *, const struct question *, const char *format, ...)
	PRINTF_LIKE(3, 4);
/* Whether @answer is @word, or an abbreviation of it. */
bool answer_is(struct str answer, const char *word);
/* Returns 0 or 1 for one of two words. */
int ask_either(struct dialogue *, const struct question *, const char *first, const char *second);

/* Gives @trait to the columns that @answer names, and takes it from the others. They must have the
 * trait @among. Returns how many they are, or -1 if the answer is rejected. */
int columns_accept(struct dialogue *, const struct question *, struct str answer, enum trait trait,
		   enum trait among);
/* Asks until columns_accept() succeeds. */
int ask_columns(struct dialogue *, const struct question *, enum trait trait, enum trait among);
/* Asks for a valid value, or a column of such values, which gets @trait. Returns the value, or the
 * absent string for a column. */
struct str ask_value_or_column(struct dialogue *, const struct question *, enum trait trait,
			       bool (*is_valid)(struct str), const char *expected);

#endif
