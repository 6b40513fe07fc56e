/*
 * batch/init/guess.h - tells what a column holds, without asking anyone.
 */
#ifndef BATCH_INIT_GUESS_H
#define BATCH_INIT_GUESS_H

#include "column.h"

/* Returns a copy of any column, with the type and the traits that its cells suggest. */
struct column column_guessed(struct arena *, const struct column *);
/* Whether that guess is the type `name`. */
bool column_holds_names(struct arena *, const struct column *);
/* Returns a copy without the type, and without the traits that follow from it. */
struct column without_type(struct column);
/* Gives @type to such a copy. Returns false if the cells do not have that type. */
bool impose_type(struct arena *, struct column *, enum variable_type type);
/* Returns what the profile declares for a column, given the filter so far. */
struct value_spec column_spec(const struct column *);

/* Returns a sampled cell that is not a valid name, address or URL in such a column, or absent. */
struct str column_misfit(const struct column *);
/* Returns a sampled cell that has kept a column of mostly dates or numbers a string, or absent. */
struct str column_obstacle(struct arena *, const struct column *);
/* Whether the heading is an address, or a date or a decimal number like the cells below it. */
bool column_heading_is_value(struct arena *, const struct column *);
/* Whether @text is one or more email addresses. */
bool holds_addresses(struct str text);

/* Words in the names of amounts and of other numbers, for column_is_called(). */
extern const char amount_words[], count_words[];
bool is_called_percent(const struct column *);
bool has_integers(const struct column *);
/* Whether a column with a type has amounts, or seems to although it is no `money` variable. */
bool guess_may_be_amount(const struct column *);
/* The same for any column, once ask_filter() has begun. */
bool column_may_be_amount(const struct column *);

#endif
