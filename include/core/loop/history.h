/*
 * core/loop/history.h - a job's progress so far: its drafts, critiques and spending.
 *
 * Prompts, events and audit trail rows are built from the history. Only the loop modifies it, and
 * it is allocated entirely in the job's arena.
 */
#ifndef LOOP_HISTORY_H
#define LOOP_HISTORY_H

#include "core/loop/step.h"
#include "core/loop/tool.h"

/* Upper bounds for one job. */
enum {
	LOOP_DRAFTS = CANDIDATES_MAX + REPAIRS_MAX + REFINEMENTS_MAX,
	/* Each refinement may add a call for rulings, and each call may be repeated once. */
	LOOP_CRITIQUES = 2 * (ITERATIONS_MAX + REFINEMENTS_MAX),
	LOOP_TOOL_RESULTS = TOOLS_MAX * LOOP_DRAFTS,
	LOOP_COMPARISONS = 2, /* one in each order */
};

/* A model that has written or refined a draft of the job. */
struct writer {
	struct str id;
	const struct writer *next;
};

struct history {
	struct arena *arena;
	const struct job *job;
	const struct profile *profile;
	struct evidence *evidence; /* cached job_evidence(); if NULL, recomputed for each draft */
	struct memo *memo;	   /* may be NULL; see loop_use_memo() */

	struct reading *reading;	 /* NULL unless its sources are read in parts */
	int64_t learned_room[N_CALLERS]; /* see window_learn(); 0: no call was too long */
	struct input_counts {		 /* of each role's model; see prompt_learn_count() */
		int64_t highest;	 /* that its server has reported */
		int64_t window;		 /* to which it has cut a prompt, or 0 */
	} counts[N_CALLERS];

	struct draft draft[LOOP_DRAFTS];
	int n_draft;
	struct critique critique[LOOP_CRITIQUES];
	int n_critique;
	/* One entry per tool per draft. NULL until the first tool finishes. */
	struct critique *tool_result;
	int n_tool_result;
	struct comparison comparison[LOOP_COMPARISONS];
	int n_comparison;
	const struct choice *choice;   /* between two candidates; NULL: none was made */
	struct refinement *refinement; /* the latest repair or refinement, or NULL */
	struct str rejected[LOOP_CRITIQUES + REPAIRS_MAX]; /* each refinement.rejected so far */
	int n_rejected;
	struct rejection rejection; /* of the latest step, if that was live */
	enum role rejected_role;
	const struct objection *objection; /* by number; see loop/objection.h */
	int n_objection;
	struct str referral; /* of this job's own generator; see history_referral() */

	int n_repairs, n_refinements; /* begun, and counted toward their limits */
	int n_iterations;	      /* the first critique, and each that ended a refinement */
	int n_calls;		      /* including repeats */
	/* Billed usage. A failed attempt that may have been billed adds its whole reserve to
	 * input_tokens. */
	int64_t input_tokens, cached_tokens, output_tokens;
	int64_t cost_micro_usd;
	int64_t active_ms;
	int64_t reasoning_tokens[N_CALLERS]; /* maximum observed for each role's model */

	const struct writer *writers;
	bool is_self_critiqued; /* one of them has also answered as the critic */

	struct { /* see loop/one_shot.h */
		bool has_ended;
		const struct draft *draft;
		int64_t extra_micro_usd; /* spent after it would have ended */
	} one_shot;
};

/* Switches to these models; an entry without a name leaves its role unchanged. The profile's hash
 * and earlier calls are not affected. Data that the entries point to must outlive the job. */
void history_use_models(struct history *, const struct model model[N_ROLES]);

/* Shows the models and the checks only these excerpts from now on. Returns false if they are not
 * within the job's sources. */
[[nodiscard]] bool history_use_excerpts(struct history *, struct excerpts);
/* Returns to what a draft's generator saw, if a later prompt had room only for less. */
void history_restore_sources(struct history *, const struct draft *);

/* Notes which model answered a call, which behind a gateway need not be the requested one. */
void history_note_model(struct history *, const struct call *, const struct response *);

/* Returns the defects that keep a model's text from becoming a draft; see output_find_defect(). */
struct defects history_find_defects(const struct history *, const struct answer *);

/* Returns *n passed results in the history's arena, one for each check that applies to the job. */
struct check_result *history_new_results(const struct history *, int *n);

/* Whether the generator and the refiner are asked for the formulas of what they calculate. */
bool history_needs_formulas(const struct history *);
/* Whether that is so for every figure, and not only for amounts of money. */
bool history_needs_all_formulas(const struct history *);

/* Returns the cached evidence, or else builds it in @a. */
struct evidence *history_evidence(const struct history *, struct arena *a);

/* Runs all checks of the profile and the job on a draft that has its text and fields, finds all
 * spans of their failures, and gathers its figures. */
void history_check_draft(const struct history *, struct draft *);

/* Sets after->lost to the figures and values that a rewrite has dropped. */
void history_note_losses(const struct history *, const struct draft *before, struct draft *after);

/* Whether a person has approved or edited the job's kept text, and it would be repaired only for
 * presumed placeholders, such as "[see attachment]". They may have meant those, so no model may
 * remove them. The draft must have been checked. It is false for a draft that is replayed. */
bool history_needs_person(const struct history *, const struct draft *kept_text);

/* Adds a copy of a checked draft, numbers it, and sets the accounts that it inherits. */
const struct draft *history_add_draft(struct history *, const struct draft *);

/*
 * Returns the number of the draft to escalate if none passes, or -1 if there are no drafts. Drafts
 * that pass their hard checks come first, then the highest score, then the most recent, which among
 * repairs is no worse than the others. A candidate that lost its comparison is excluded, and an
 * unsupported figure or a passage that was ruled wrong makes the score count as 0.
 */
int history_best_draft(const struct history *);

/* Returns why the generator asked for a person, in this job or in the revision that it follows. It
 * is absent if it did not. Otherwise, the job cannot pass. */
struct str history_referral(const struct history *);

/* Adds a copy of a tool's findings. */
const struct critique *history_add_tool_result(struct history *, const struct critique *);

/* Returns a draft's results from the first *n tools of the profile, or NULL if there are none. */
const struct critique *history_tool_results(const struct history *, int draft_no, int *n);

/* Counts a draft's tool findings of at least @severity, and copies them to @issue if not NULL. */
int history_findings(const struct history *, int draft_no, int64_t severity, struct issue *issue);

/* Names the hard checks that a draft fails, and then the tools that found a serious issue in it, as
 * in "body-length, sums (tool)". The text is in the history's arena, and is empty if there are none
 * or @draft_no is negative. It quotes nothing, but a job can name its own checks, so it must not
 * outlast the job's erasure. */
struct str history_failed_checks(const struct history *, int draft_no, bool japanese);

/* Adds a copy of a critique. */
struct critique *history_add_critique(struct history *, const struct critique *);

/* Whether the job supplied this draft together with issues, in which case it has no critique. */
bool history_has_given_issues(const struct history *, int draft_no);

/* Returns the latest valid critique of a draft, or an empty one if it has none. */
const struct critique *history_critique_of(const struct history *, int draft_no);

/* Returns the number of derived figures that the response to this call must account for. */
int history_figures_asked(const struct history *, const struct call *);

/* Whether each figure of the draft is copied, or supported by the critique of this very draft.
 * For a kept text, that critique or a person's approval may be from an earlier revision. */
bool history_is_accounted(const struct history *, const struct draft *);

/*
 * Returns the *n issues that the refiner must fix in a draft: those supplied with the
 * job, then the failed checks, tool findings and critic's issues at or above the threshold, and the
 * passages that were ruled wrong in another draft. Any of them keeps the draft from passing. So do
 * unanchored issues (job/anchor.h), which are not included.
 */
const struct issue *history_actionable(const struct history *, int draft_no, int *n);

#endif
