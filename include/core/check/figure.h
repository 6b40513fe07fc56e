/*
 * core/check/figure.h - the figures of a text, and where each of them comes from.
 *
 * A figure is a number, amount, date, time, link, email address, code or phone number. It is copied
 * if the job has the same value, and otherwise derived. A derived figure is computed if it equals
 * the result of its writer's formula. The critic accounts for each derived figure: for a computed
 * one, whether the job calls for that formula, and for any other, whether it is right.
 *
 * If the check allows proposals, the writer may give "proposed" as a figure's formula. That figure
 * and all that are computed from it are proposed, and the critic judges them as such.
 */
#ifndef CHECK_FIGURE_H
#define CHECK_FIGURE_H

#include "base/core/arena.h"
#include "core/check/catalog.h"
#include "core/check/job_spec.h"

enum { DERIVED_FIGURES_MAX = 200 }; /* distinct values in one text; with more, grounding fails */

/* What a derived figure does to the check `grounding`. */
enum derived_policy {
	DERIVED_FAILS,	   /* no critic will account for it */
	DERIVED_TO_CRITIC, /* it passes, unless the check says `derived: never` */
	DERIVED_RECORDED,  /* it always passes, because a reviewer wrote the text */
};

/* The source of a figure that a person has vouched for in an earlier revision. */
#define CONFIRMED_SOURCE "reviewer"

struct figure {
	struct span span; /* bytes of the checked text */
	struct str value; /* a normal form, which is the same for equal figures */
	/* Where it was copied from: "variables.NAME", "sources.ID", "task", "constraints",
	 * "issues", "draft", "profile" or CONFIRMED_SOURCE. Absent if it is derived. */
	struct str source;
	struct str formula; /* for people to read; absent unless it is computed */
	/* If the figure is rounded or has another sign: the result of its formula, or else the
	 * job's value, as a plain decimal. Otherwise it is absent. */
	struct str exact;
	/* A source has this small integer, but beside other words, so a critic must read it. */
	bool is_loose;
	bool is_proposed;
	bool is_doubtful, is_malformed; /* see figures_uncopied() */
};

/* What a writer says about a figure that it has calculated. Both texts are untrusted, and
 * src/core/check/figure/formula.h has the grammar of the formula. */
struct calculation {
	struct str figure, formula;
	int64_t age; /* the number of responses that have changed the draft since */
	/* The text lacks its result, so the critic is told. Set by the loop after the checks. */
	bool is_unstated;
};

/* What has become of a calculation's result. Among several checks, the highest value holds. */
enum result_use { RESULT_UNCHECKED, RESULT_UNSTATED, RESULT_EXPLAINED };

/* Limits for one draft, which bound the time of its check. */
enum { CALCULATIONS_MAX = 400, CALCULATION_BYTES_MAX = 2000, CALCULATIONS_BYTES_MAX = 32 << 10 };

struct calculations {
	/* The writer was asked for them, so an amount or a percentage cannot be derived without. */
	bool are_required;
	const struct calculation *item; /* the newest first */
	int n;
	/* The formulas of the text's computed figures when it was last checked. They are evaluated
	 * again, because 0.3.0 proved some dates with formulas of its own. */
	struct texts proofs;
	enum result_use *use; /* for each item, raised by the checks; or NULL */
};

struct figures {
	const struct figure *figure; /* in reading order */
	int n;
};

/* A number of a typed draft. */
struct json_number {
	struct span span;
	struct str key; /* its own or its list's, which may name its unit, as in price_cents */
	bool is_at_top; /* it is a member of the outermost object */
};

struct json_numbers {
	const struct json_number *item; /* in order */
	int n;
};

struct figure_text {
	struct str text;
	struct json_numbers numbers;
};

/* Returns up to 100 figures and variable values that @before has and @after lacks, each once and as
 * @before writes it. The *n strings are allocated in @a or point into @before. */
const struct str *figures_lost(struct arena *a, const struct job_spec *, struct figure_text before,
			       struct figure_text after, int *n);

struct evidence;

/* Returns the figures of @text that the job lacks, except links, in @a. Those that a person should
 * confirm if they have typed them over the text @before, which may be empty, are doubtful. A
 * malformed amount is doubtful too, and never a copy. */
struct figures figures_uncopied(struct arena *a, struct evidence *, struct figure_text text,
				struct figure_text before);

/* Adds to the evidence those figures of a person's @draft that the whole sources have. */
void figures_keep_copied(struct evidence *, struct str draft);

/* Whether `grounding` would take the text of one figure for a copy from this evidence. */
bool figure_is_copied(struct arena *a, struct evidence *, struct str figure);

#endif
