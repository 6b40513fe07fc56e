/*
 * core/job/variables.h - the variables that a profile declares, and their values in a job.
 *
 * A profile that declares variables keeps only those. Each value is parsed and formatted once, at
 * intake, and the result is stored with the job. A variable with a formula is computed then too,
 * and is no part of the message. If a profile declares no variables, every scalar in the message's
 * `variables` is a public string.
 *
 * job->variable has all values, for templates, reviewers and stakes rules. job->spec.variable has
 * only the public ones, and is all that prompts, checks and tools can reach.
 */
#ifndef JOB_VARIABLES_H
#define JOB_VARIABLES_H

#include "core/check/value.h"
#include "core/job/job.h"

enum { DECLARATIONS_MAX = JOB_VARIABLES_MAX, LIST_MEMBERS_MAX = 40 };

/* One entry of a profile's `variables`, or one member of a list's items. */
struct declaration {
	struct str name;	 /* empty for the items of a list of scalars */
	struct value_spec value; /* a list has only is_optional and is_private */
	/* Not written by the user, but named by a currency_from or zone_from. It is private. */
	bool is_implied;
	/* These three follow from its formula, and are not stored. */
	bool depends_on_today;
	bool is_deadline;    /* a date that counts back by days or weeks, and is not `history` */
	const bool *operand; /* for each of the profile's variables; NULL without a formula */
	const struct declaration *member; /* inherits is_private from the list */
	int n_member;			  /* 0 unless this is a list */
	struct str from; /* its column in an export, see mapping/input.h; absent: its name */
};

/* Whether a single text may stand for this list; see value_next_address(). */
static inline bool is_address_list(const struct declaration *list)
{
	return list->n_member && !list->member[0].name.n &&
	       list->member[0].value.type == VARIABLE_EMAIL;
}

/* Whether models see nothing of it. A list of single values may say so of its items. */
static inline bool declaration_is_private(const struct declaration *d)
{
	return d->value.is_private ||
	       (d->n_member && !d->member->name.n && d->member->value.is_private);
}

/* One value of a job. A list has one for each member of each item, unless that has no value. */
struct job_variable {
	struct variable typed; /* named "amount", "items[0].price" or "tags[0]" */
	struct str original;   /* the text in the message, the default, or a formula's result */
	bool is_json_number;
	/* NULL if the profile declares no variables. For a value in a list, it is the member. */
	const struct declaration *declaration;
	int item; /* the position in its list, from 0; otherwise -1 */
};

static inline bool variable_is_private(const struct job_variable *variable)
{
	return variable->declaration && variable->declaration->value.is_private;
}

static inline bool variable_is_implied(const struct job_variable *variable)
{
	return variable->declaration && variable->declaration->is_implied;
}

/* Returns the formula of a computed value, or else the absent string. */
static inline struct str variable_formula(const struct job_variable *variable)
{
	return variable->declaration ? variable->declaration->value.formula : str_c(nullptr);
}

/* Whether the value called @name is meant by @wanted. Case is ignored, and "items.price" means
 * every "items[N].price". */
bool variable_is_named(struct str name, struct str wanted);

/* Returns the value that a template means by @name, or NULL. @item selects among the values of a
 * list, and is ignored for other variables. */
const struct job_variable *variables_find(const struct job *, struct str name, int item);

/* Finds a variable, or a member of a list by a name such as "items.price"; or returns NULL. *list
 * is set to the list that the name refers to or lies in, or to NULL. */
const struct declaration *declarations_find(const struct profile *, struct str name,
					    const struct declaration **list);

/* Whether the profile's jobs concern a person, because it has a data subject, or declares a name,
 * an email address or a private value. */
bool declarations_have_person(const struct profile *);

/* Validates the formula of @own, one of the profile's declarations, and lets it inherit privacy and
 * depends_on_today from its operands. Call it in the order of the declarations, with the profile's
 * arena. */
[[nodiscard]] bool computed_declare(struct arena *a, const struct profile *,
				    struct declaration *own, struct err *err);

enum variable_use { USE_IN_CHECK, USE_IN_CONDITION, USE_IN_TEMPLATE, USE_AS_DATA_SUBJECT };

/* Whether the profile's declarations allow this use of the variable @name. If not, sets *err. */
[[nodiscard]] bool declarations_allow(const struct profile *, struct str name, enum variable_use,
				      struct err *err);

/*
 * Removes what the profile does not declare from job->originals and job->payload, lists it in
 * job->ignored, and sets the job's data subject. job_bind() does this too. It cannot fail, and
 * accepts a job that job_read() has rejected, so that it also serves dead letters.
 *
 * What remains is in the declared form: a name has the profile's spelling, {"a": {"b": 1}} becomes
 * {"a.b": 1}, and a list that came as JSON text becomes an array. Values keep their exact text.
 */
void variables_select(struct arena *a, struct job *, const struct profile *);

/* Returns the column job.formatted_values of a bound job, in @a; absent if it would be empty. */
struct str variables_formatted_json(struct arena *a, const struct job *);

/* That column maps a name to these parts: [value, exact, currency or zone]. It omits what parsing
 * left as it was, because the payload has that. */
enum { STORED_VALUE, STORED_EXACT, STORED_UNIT };

struct str variables_stored_part(struct arena *a, const struct json *parts, size_t i);

/* Returns the first name of a bound job, its first email address and then all other values of those
 * two types, one per line and in @a. Absent if it has none. */
struct str variables_contacts(struct arena *a, const struct job *);

/* Returns the column job.contacts, which a search reads: those lines, and then the other values
 * that can identify the job, such as an invoice number. */
struct str variables_search_lines(struct arena *a, const struct job *);

/* Returns the name of a private variable of @before that models would see in @after, or else the
 * absent string. Both jobs are bound, usually to two versions of a profile. */
struct str variables_exposed(const struct job *before, const struct job *after);

#define PRIVACY_MASK "[redacted]"

/* Returns @text with the job's private values masked. The result is in @a, or is @text itself. */
struct str variables_mask(struct arena *a, const struct job *, struct str text);

/* Whether that would mask anything. */
bool variables_occur_in(const struct job *, struct str text);

/* Returns the order that a message's `date_orders` give to a variable. */
enum day_order variables_date_order(struct texts orders, struct str variable);

#endif
