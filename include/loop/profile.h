/*
 * loop/profile.h - a profile: all that the loop's decisions depend on, except the job.
 *
 * The module `config` fills it. Its canonical JSON has the prompts, models and prices written out,
 * and the SHA-256 of that text names the version. So a hash says exactly what a job ran under, and
 * the table `profile` has all that is needed to run it again. A profile never changes once it is
 * made.
 */
#ifndef LOOP_PROFILE_H
#define LOOP_PROFILE_H

#include "base/diagnostics.h"
#include "base/digest.h"
#include "check/check.h"
#include "loop/model.h"

enum mode {
	MODE_ONESHOT, /* a draft and its checks, but no critic */
	MODE_CRITIC_REFINER,
	MODE_REFLECT, /* the generator's model is critic and refiner too */
	N_MODES
};

/* Models play the first N_ROLES. A tool's run is a call too, so it has a role. */
enum role { ROLE_GENERATOR, ROLE_CRITIC, ROLE_REFINER, N_ROLES, ROLE_TOOL = N_ROLES, ROLE_NONE };

enum stakes { STAKES_LOW, STAKES_NORMAL, STAKES_HIGH, N_STAKES };

/* The kind of response that a call asks for, see loop/format.h. */
enum want { WANT_DRAFT, WANT_EDITS, WANT_CRITIQUE, WANT_COMPARISON };

/* A critic's issues are objects, or plain strings about the whole draft. */
enum critique_kind { CRITIQUE_JSON, CRITIQUE_PLAIN_ISSUES };

/* The results topic carries only a job's outcome, or also its drafts before that. */
enum events { EVENTS_OUTCOME, EVENTS_DRAFTS };

/* The names of the enums' values, each list with NULL at the end. */
extern const char *const role_names[], *const stakes_names[], *const want_names[];
extern const char *const language_names[];

struct tool;	    /* loop/tool.h */
struct stakes_rule; /* loop/stakes.h */

enum { REFINEMENTS_UNSET = -1 };

/* The limits of one job. Until job_bind(), an omitted one is 0 or REFINEMENTS_UNSET. */
struct limits {
	int64_t max_refinements;  /* 0 to REFINEMENTS_MAX; each is followed by a critique */
	int64_t max_total_tokens; /* input and output of all calls */
	int64_t max_cost_micro_usd;
	int64_t max_active_ms;
};

/* The most critiques that count: one of the first draft, and one after each refinement. */
static inline int64_t limits_max_iterations(const struct limits *limits)
{
	return limits->max_refinements + 1;
}

enum { REFINEMENTS_MAX = 4, ITERATIONS_MAX = REFINEMENTS_MAX + 1 };
enum { FIELDS_MAX = 8, CANDIDATES_MAX = 2 };

/* The prompts for two candidates, in one language. */
struct candidate_texts {
	struct str approach[CANDIDATES_MAX]; /* how each is to be written */
	struct str compare;		     /* template, see loop/prompt.h */
};

/* What the web UI calls a variable or a field. */
struct name_label {
	struct str name;
	struct str text[N_LANGUAGES]; /* absent: the name itself */
};

struct profile {
	struct str name;
	struct str json;	/* the canonical text */
	uint8_t sha[SHA_BYTES]; /* of that text */
	enum mode mode;
	struct limits limits;
	enum events events;
	int64_t undo_seconds; /* not used in C: decide() in SQL reads it from the JSON */

	/* How a text is written. */
	struct model model[N_ROLES];
	int64_t max_output_tokens[N_ROLES];	 /* for the text of a response, see loop/cap.h */
	struct str prompt[N_LANGUAGES][N_ROLES]; /* templates, see loop/prompt.h */
	const struct str *constraint;		 /* sentences that generator and critic both see */
	int n_constraint;
	const struct str *field; /* the names of a draft's parts; none: it is one text */
	int n_field;
	int64_t candidates; /* first drafts, 1 or 2; see loop/compare.h */
	struct candidate_texts candidate[N_LANGUAGES];

	/* How it is judged. */
	const struct check *check;
	int n_check;
	const struct tool *tool; /* they run in this order */
	int n_tool;
	enum critique_kind critique;
	struct str rubric[N_LANGUAGES];
	const struct str *category;
	int n_category;
	bool cite_sources;	    /* a critic's issue may name the source that it rests on */
	int64_t severity_threshold; /* 1..5; an issue that reaches it must be fixed */
	int64_t pass_score;	    /* 0..100 */
	int64_t score_max;	    /* the critic's own scale is 0..score_max: 10 or 100 */
	bool gate;		    /* the generator is asked for its confidence */
	int64_t gate_permille;	    /* from this confidence on, low stakes need no critic */

	/* When a person must see it, and how. */
	enum stakes stakes; /* unless the job or a rule says higher */
	const struct stakes_rule *stakes_rule;
	int n_stakes_rule;
	const struct name_label *label;
	int n_label;
};

/* How many roles it calls, from ROLE_GENERATOR on. */
int profile_n_roles(const struct profile *);

/* The model that plays a role. In mode oneshot the generator's model fixes given issues. */
const struct model *profile_model(const struct profile *, enum role);

/* Whether one of the roles that it calls has a model of this name. */
bool profile_uses(const struct profile *, struct str model_name);

#endif
