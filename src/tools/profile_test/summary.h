/*
 * tools/profile_test/profile_test.h - the state of one test of a critic, and its parts.
 *
 * With --from, rows.c samples the rows, and seed.c turns them into cases. With --batch,
 * decisions.c makes them. critique.c has the critic read all cases, verdict.c decides what that
 * means, and summary.c prints it. Every request goes through budget.c.
 */
#ifndef TOOLS_PROFILE_TEST_PROFILE_TEST_H
#define TOOLS_PROFILE_TEST_PROFILE_TEST_H

#include "cmd/command.h"
#include "io/config/critic_test.h"
#include "io/config/job_line.h"
#include "tools/grader.h"

#define SWAP_CATEGORY "swapped values"

enum { ROWS_DEFAULT = 20, DECISIONS_DEFAULT = 100, ROWS_MAX = 1000 };

struct sampled_row {
	struct job_line line;
	struct critic_test_case text; /* its job has no private values */
	struct loop *loop;	      /* only while the row is being drafted */
};

enum critic_verdict {
	CRITIC_SILENT,	   /* the request failed, or was never sent */
	CRITIC_UNREADABLE, /* a worker would escalate the job */
	CRITIC_PASSED,
	CRITIC_FAILED,
	CRITIC_CAUGHT, /* it failed a copy, with an issue that points at the defect */
};

struct finding {
	enum critic_verdict verdict;
	struct str quote, remark; /* of the first serious issue, or the error; may be absent */
};

struct profile_test {
	struct context *ctx;
	struct profile profile; /* a copy, which has the critic under test */
	int64_t n_wanted;	/* rows, or texts of the batch */
	bool is_verbose;

	struct sampled_row *row;
	int n_row;	 /* 0 without --from */
	bool has_more;	 /* a larger --sample would find more */
	bool is_trimmed; /* the budget does not cover the whole sample */
	struct critic_test_case *text;
	struct finding *finding; /* of each text */
	int *order;		 /* in which the critic reads them */
	int n_text;
	int n_clean;	   /* the texts that are no copies; with --from, they come first */
	bool seeds_extras; /* seed.c is at its third step */

	/* With --batch. */
	const struct json *judged; /* see test_find_decisions() */
	int n_left_out;
	struct str left_out; /* the id of the first such text, and the reason */

	/* In micro-USD. */
	int64_t budget, spent;
	int64_t price[N_ROLES]; /* of one call: estimated at first, and then measured */
	bool is_out_of_money;
	int exit_status; /* of a model's failure, which has been printed; otherwise EXIT_DONE */
};

/* The kinds of defects that a model is asked for: the categories, and then the constraints that a
 * draft can violate. */
int test_n_targets(const struct profile_test *);

/* Whether the critic gets this case. A corrected text is only the base of its copies. */
static inline bool test_asks_about(const struct critic_test_case *text)
{
	return text->category.p || text->decision != CASE_CORRECTED;
}

static inline int test_n_asked(const struct profile_test *test)
{
	int n = 0;

	for (int i = 0; i < test->n_text; i++)
		n += test_asks_about(&test->text[i]);
	return n;
}

/* ---- rows.c ---- */

/* Draws up to @n valid rows that do not get the standard text. Dies if there is none. */
void test_sample_rows(struct profile_test *, const char *path, int n);

/* Sets the message and the job of *out to those of @line without private values, in @a. */
bool test_strip_job(struct arena *a, const struct profile_test *, const struct job_line *line,
		    struct critic_test_case *out, struct err *err) MUST_CHECK;

/* ---- decisions.c ---- */

/* Returns the `name` of a profile of --batch, and the `ids` that people have judged under it. If
 * there are several, @profile must name one. Otherwise it may be any, such as an edited copy. */
const struct json *test_find_decisions(struct context *, const char *profile);

/* Makes the cases from those ids. Dies if there is none. */
void test_load_decisions(struct profile_test *);

/* ---- budget.c ---- */

/* Sets the prices, and drops the rows that the budget does not cover. Returns what the rest of the
 * test will probably cost. */
int64_t test_plan(struct profile_test *);

enum test_stage { STAGE_DRAFT, STAGE_SEED, STAGE_CRITIQUE };

/* Asks @n questions, with the hooks `prepare`, `read` and `end` of @hooks. The last may be NULL.
 * It does nothing after a model has failed. */
void test_run_stage(struct profile_test *, enum test_stage, int n,
		    const struct grader_hooks *hooks);

/* ---- seed.c ---- */

/* Drafts the rows, and seeds defects into copies of the drafts. */
void test_make_cases(struct profile_test *);

/* Returns the category under which the defects of a target are reported. */
struct str test_target_name(const struct profile_test *, int target);

/* Whether a defect of this category is in what a text says, rather than in its wording. */
bool test_is_content(struct str category);

/* ---- critique.c ---- */

/* Sets the findings. */
void test_critique(struct profile_test *);

/* ---- summary.c ---- */

/* Prints the result, and returns the exit status. */
int test_summarize(const struct profile_test *);

#endif
