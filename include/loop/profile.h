/*
 * loop/profile.h - a profile, resolved: everything but the job that the loop's decisions depend on.
 *
 * A profile is a file until loaded (config/profiles.h). Resolved, it is one canonical JSON text, integers only, in which
 * prompt texts, capability rows and price rows are written out; its SHA-256 names it. So the hash alone says what a
 * job ran under, and the `profile` table alone can run it again. Immutable; lives in its own arena until the process ends.
 */
#ifndef LOOP_PROFILE_H
#define LOOP_PROFILE_H

#include "base/digest.h"
#include "base/fault.h"
#include "check/check.h"

/* reflect: the generator's model is critic and refiner too. */
enum mode { MODE_ONESHOT, MODE_CRITIC_REFINER, MODE_REFLECT, N_MODES };
/* The first are a model's; a tool's run is a call, too. */
enum role { ROLE_GENERATOR, ROLE_CRITIC, ROLE_REFINER, N_ROLES, ROLE_TOOL = N_ROLES, ROLE_NONE };
enum stakes { STAKES_LOW, STAKES_NORMAL, STAKES_HIGH, N_STAKES };
enum sampling { SAMPLING_SEND, SAMPLING_OMIT }; /* of temperature */
enum tier { TIER_STANDARD, TIER_FLEX };
enum schema_mode {
	SCHEMA_MODE_JSON_SCHEMA,
	SCHEMA_MODE_JSON_OBJECT,
	SCHEMA_MODE_OPENAPI,
	SCHEMA_MODE_NONE
};
/* What a reply is to be, see loop/form.h. */
enum want { WANT_DRAFT, WANT_EDITS, WANT_CRITIQUE, WANT_COMPARISON };
/* A critic's issues are objects, or plain strings about the whole draft. */
enum critique_kind { CRITIQUE_JSON, CRITIQUE_PLAIN_ISSUES };
/* What the results topic carries of a job: its outcome, or its drafts before that too. */
enum events { EVENTS_OUTCOME, EVENTS_DRAFTS };
/* By the values of their enums; NULL at the end. max_tokens_names: what max_tokens_field may be. */
extern const char *const role_names[], *const stakes_names[], *const language_names[];
extern const char *const sampling_names[], *const schema_mode_names[], *const tier_names[];
extern const char *const want_names[], *const max_tokens_names[];

struct price {		       /* micro-USD per million tokens = micro-micro-USD a token */
	int64_t valid_from_ms; /* Unix time */
	int64_t in, cached, out, cache_write;
	int64_t over_prompt_tokens; /* the row prices a whole call whose input is longer */
};

struct wire;	    /* loop/wire.h */
struct tool;	    /* loop/tool.h */
struct stakes_rule; /* loop/stakes.h */

struct model {		     /* capability row */
	struct str name;     /* the settings' key: models.NAME */
	struct str id;	     /* as sent and as priced: "gpt-5.4" */
	struct str provider; /* the settings' key: providers.NAME */
	const struct wire *wire;
	int64_t tokens_per_kb;	   /* upper estimate of input tokens for 1,000 bytes of prompt */
	int64_t max_output_tokens; /* the model's ceiling */
	int64_t timeout_ms;	   /* of one call; a job's remaining active time may lower it */
	enum sampling sampling;
	int64_t temperature_milli; /* sent where sampling says so */
	enum schema_mode schema_mode;
	struct str max_tokens_field; /* "max_completion_tokens" or "max_tokens" */
	struct str thinking;	     /* a level's word, or tokens in digits; absent = not sent */
	const struct price *price;   /* at least one, in the order of price_follows() */
	int n_price;
	enum tier tier;		    /* that is asked for */
	int64_t flex_price_percent; /* of `price`, where that tier has answered */
	/* Of the settings, no part of a profile; 0: none */
	struct str family;   /* models of one family do not judge each other */
	struct str fallback; /* the name of a standard row */
	int64_t sunset_ms;   /* Unix time from which on it is not served */
	int64_t requests_per_minute, tokens_per_minute,
		concurrency; /* limits of all workers together, of one worker */
};

/* The longest time of one request. The flex tier gets at least what its makers advise. */
int64_t model_timeout_ms(const struct model *);

/* `thinking` as a number of tokens; -1: it is none. */
int64_t model_thinking_tokens(const struct model *);

struct limits {
	int64_t iterations; /* critiques that count; 1..5 */
	int64_t tokens;	    /* in + out, all calls of a job */
	int64_t micro_usd;
	int64_t active_ms;
};

enum { ITERATIONS_MAX = 5, FIELDS_MAX = 8, CANDIDATES_MAX = 2 };

struct candidate_texts {		     /* in one language */
	struct str approach[CANDIDATES_MAX]; /* how each is to be written */
	struct str compare;		     /* template, see loop/prompt.h */
};

/* What the desk calls a fact or a field. */
struct name_label {
	struct str name;
	struct str text[N_LANGUAGES]; /* absent: the name itself */
};

struct profile {
	uint8_t sha[SHA_BYTES];
	struct str json; /* the canonical text */
	struct str name;
	enum mode mode;
	struct limits limits;
	enum critique_kind critique;
	enum events events;
	bool cite_sources;	    /* an issue of the critic may name the source it rests on */
	int64_t severity_threshold; /* 1..5 */
	int64_t pass_score;	    /* 0..100 */
	int64_t score_max;	    /* the critic's scale is 0..score_max: 10 or 100 */
	bool gate;		    /* ask the generator for its confidence */
	int64_t gate_permille;	    /* at or over it the gate opens */
	enum stakes stakes;	    /* unless the job or a rule says higher */
	const struct stakes_rule *stakes_rule;
	int n_stakes_rule;
	int64_t undo_seconds; /* only checked here: decide() in SQL reads it from the JSON */
	struct model model[N_ROLES];
	int64_t output_tokens[N_ROLES];		 /* for the text of a reply, see loop/cap.h */
	struct str prompt[N_LANGUAGES][N_ROLES]; /* template texts, see loop/prompt.h */
	struct str rubric[N_LANGUAGES];
	int64_t candidates; /* first drafts, 1 or 2; of two the better one is taken, see loop/compare.h */
	struct candidate_texts candidate[N_LANGUAGES]; /* of two */
	const struct str *category;
	int n_category;
	const struct str *constraint; /* sentences that generator and critic both see */
	int n_constraint;
	const struct name_label *label;
	int n_label;
	const struct check *check;
	int n_check;
	const struct str *
		field; /* names of a draft's parts, [a-z0-9_]{1,40}, in their order; none: it is one text */
	int n_field;
	const struct tool *tool; /* loop/tool.h; run in this order */
	int n_tool;
};

/* How many roles it calls, from ROLE_GENERATOR on. */
int profile_n_roles(const struct profile *);
/* The model that plays a role. In mode oneshot the generator's model fixes given issues. */
const struct model *profile_model(const struct profile *, enum role);
/* Whether one of these roles has a model of this name. */
bool profile_uses(const struct profile *, struct str model_name);

#endif
