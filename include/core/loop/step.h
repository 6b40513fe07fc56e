/*
 * core/loop/step.h - one step of a job: an input, its parsed result, and the loop's decision.
 *
 * A step is the unit of storage, of replay and of the hash chain. A struct loop_input goes into
 * loop_step(), and a struct loop_output comes out. record/step_rows.h turns both into rows
 * of the audit trail, and record/replay.h turns the rows back into an input.
 */
#ifndef LOOP_STEP_H
#define LOOP_STEP_H

#include "core/job/job.h"
#include "core/job/llm_api.h"
#include "core/job/output.h"
#include "core/loop/answer.h"
#include "core/loop/critique.h"
#include "core/loop/stop_reason.h"

#define INPUTS(X)                                                                                  \
	X(started)     /* the job has begun */                                                     \
	X(responded)   /* a call got its response */                                               \
	X(call_failed) /* the worker has stopped trying a call */                                  \
	X(resumed)     /* a worker took the job over and has replayed its steps */                 \
	X(stopped)     /* the job was stopped externally */
#define X(name) INPUT_##name,
enum input_type { INPUTS(X) N_INPUT_TYPES };
#undef X
extern const char *const input_names[];	     /* NULL at the end */
enum input_type input_read(struct str name); /* N_INPUT_TYPES if unknown */

struct loop_input {
	enum input_type type;
	int64_t at_ms;	   /* Unix time; the loop reads it only to find prices */
	int64_t active_ms; /* total time with a call open, across all workers */

	/* For responded and call_failed. */
	int call_no; /* -1 in other inputs */
	/* The bytes as received, borrowed until the step is stored. A tool's response has no
	 * status. */
	struct http_response http;
	struct response response; /* parsed by the API adapter; in the job's arena */
	int64_t latency_ms;	  /* of the last attempt */
	int n_maybe_billed;	  /* failed attempts of this call that may have been billed */

	/* For resumed and stopped: attempts of the open call that may have been billed, but that no
	 * step has recorded. Resumed also has n_maybe_billed, only to choose a stop reason. */
	int n_lost;

	enum stop_reason stop; /* for stopped */

	/* For started and resumed: the new model of each role, borrowed; NULL if unchanged. */
	const struct model *models;
	struct str models_json; /* the same in stored form, for the audit trail */

	const struct stored_step *stored; /* in a replay, see loop/parsed_response.h; else NULL */

	/* If not NULL, a live step that opens a call leaves the call's prompt here. The step has to
	 * render it for the cost estimate, so this saves the caller a loop_prompt(). */
	struct prompt *prompt;
};

/* Bytes of a draft, and the bytes that replace them in the next draft. */
struct change {
	struct span before, after;
};

/* How a draft came about. The last three are made from an earlier draft, or replace it. */
enum origin {
	ORIGIN_generated,
	ORIGIN_supplied,    /* with the job */
	ORIGIN_standard,    /* the profile's standard text */
	ORIGIN_kept,	    /* from an earlier revision */
	ORIGIN_repaired,    /* for failed hard checks */
	ORIGIN_regenerated, /* a fresh draft, because a repair did not help */
	ORIGIN_refined,	    /* for issues of the critic, a tool or a person */
};
extern const char *const origin_names[]; /* NULL at the end */

struct draft {
	int no;
	enum origin origin;
	int from; /* the draft before it; -1 for a first draft */
	struct str text;
	const struct field *field; /* parts of the text, see job/fields.h */
	int n_field;
	bool is_edit; /* a reviewer wrote it, so its derived figures are only recorded */
	const struct check_result *result; /* of the profile's checks, then of the job's */
	int n_result, n_hard_failed, n_failed;
	struct calculations calculations; /* of its writer, and of those of the drafts before it */
	struct draft_figures figures;
	int64_t score;		     /* of its latest valid critique; -1: none yet */
	const struct change *change; /* against the draft `from` */
	int n_change;
	bool rewritten;		/* produced by a rewrite, not by edits */
	const struct str *lost; /* the figures and values that the rewrite dropped */
	int n_lost;
	int64_t confidence_permille;   /* reported by the generator, or -1 */
	const struct job *writers_job; /* with the sources as its generator saw them; or NULL */

	/* For the critic's latest call about this draft. */
	struct passage_list passages; /* to rule on; the critic counts them from 1 */
	bool is_rulings_only;	      /* it is not asked for new issues */
};

/* A first draft, not checked yet. It borrows from the answer. */
struct draft draft_of_answer(const struct answer *);
/* The reverse. It borrows from the draft. */
struct answer answer_of_draft(const struct draft *);

/* See answer_body() and fields_root(). */
struct str draft_body(const struct draft *);
const struct json_node *draft_root(const struct draft *);

/* Counts the failures among a draft's results. */
void draft_summarize(struct draft *);
/* Whether the two have the same text, apart from whitespace and Unicode's composed forms. */
bool draft_repeats(const struct draft *, const struct draft *other);
/* Returns the result of a failed check that evaluates formulas, or NULL. */
const struct check_result *draft_failed_formulas(const struct draft *);

/* The parts of a draft are its fields. A draft without fields is one part. */
int draft_parts(const struct draft *);
struct span draft_part(const struct draft *, int i);
/* Maps a span from the previous draft into this one, extending it over any edit it overlaps. */
struct span draft_map_span(const struct draft *, struct span);

/* The result of applying a refiner's response; see loop/refinement.h. */
struct refinement_result {
	int n_spans;	     /* requested; 0 for a rewrite */
	int n_edits;	     /* accepted */
	struct str rejected; /* a code of loop/rejection.h, or absent */
	bool breaks_schema;
	const struct objection *objection; /* they count even if the edits are rejected */
	int n_objection;
};

/* Why a call is repeated. The repeat's prompt explains the defect to the model. */
enum defect {
	DEFECT_TRUNCATED,
	DEFECT_FORMAT,
	DEFECT_UNACTIONABLE,
	DEFECT_UNCHANGED,
	DEFECT_CHECK,
	DEFECT_SHORTENED,
	DEFECT_NO_CLOSER,
	DEFECT_FORMULA, /* a repair changed only formulas, and they prove nothing new */
	DEFECT_CUT,	/* comes with DEFECT_FORMAT; see response/cut_string.h */
	N_DEFECTS
};

struct defects {
	unsigned kinds;		      /* 1 << enum defect */
	struct str detail[N_DEFECTS]; /* may be absent */
};
#define DEFECT(kind) ((struct defects){.kinds = 1u << (kind)})
#define FORMAT_DEFECT(reason)                                                                      \
	((struct defects){.kinds = 1u << DEFECT_FORMAT, .detail[DEFECT_FORMAT] = (reason)})

/* Which of two drafts the critic prefers, by the order in which they were shown. */
enum better { BETTER_invalid, BETTER_first, BETTER_second, BETTER_tie };
extern const char *const better_names[]; /* NULL at the end */

struct comparison {
	int first_no; /* the draft that was shown first, 0 or 1 */
	enum better better;
	struct str reasons;	   /* absent if none */
	struct str invalid_reason; /* why it is invalid, or absent */
	bool breaks_schema;
};

/* The candidate that the loop continues with; see loop/compare.h. */
struct choice {
	int draft_no;
	struct str reason; /* see compare_explain() */
};

/* The limit that determined a call's max_output_tokens. */
enum capped_by { CAPPED_BY_PROFILE, CAPPED_BY_MODEL, CAPPED_BY_TOKENS, CAPPED_BY_MONEY };

/* What one call reads of long sources: the chunks in a span (job/excerpts.h) that all passes before
 * this one have chosen. */
struct part {
	struct span span;
	int64_t pass; /* from 0 */
};

/* What a user asks of a draft, for a judge to answer with yes or no. */
struct criteria {
	struct criterion {
		struct str name, sentence;
	} *item;
	int n;
};

/* One request to a model or a tool. At most one response is ever stored for it. */
struct call {
	int no; /* counts from 0 within the job */
	enum role role;
	enum want want;
	const struct model *model; /* for a tool, see tool_model() */
	int draft_no;  /* the draft under review, or -1; in a comparison, the first shown */
	int candidate; /* which first draft the generator writes, 0 or 1 */
	int target; /* of WANT_DEFECT: an index of the profile's categories, then its constraints */
	const struct criteria *criteria; /* of WANT_CRITERIA */
	bool is_repair;	  /* it counts toward max_repairs; the generator's is a fresh draft */
	struct part part; /* of a reader; else empty */
	struct nonce nonce;
	bool is_repeat;
	struct defects defects; /* of the response that is repeated, or of a discarded repair */

	/* Whether the server has cut the prompt; see prompt/truncation.c. */
	int64_t suspect_tokens; /* the count that this call tests with a padded prompt, or 0 */
	bool is_whole;		/* a padded call has shown that this prompt fits */

	/* Output cap; see loop/cap.h. */
	int64_t max_output_tokens;
	enum capped_by capped_by;
	int64_t min_output_tokens; /* lower bound after a truncated response */
	bool needs_ceiling;	   /* the last response was truncated during reasoning */

	/* Timing. */
	int64_t end_ms;	    /* deadline, in the job's active time */
	int64_t timeout_ms; /* time until the deadline, at most the model's timeout */

	/* Worst-case cost. */
	int64_t prompt_bytes;
	int64_t reserve_tokens, reserve_micro_usd;
	/* An optional call must leave this much budget for the critique that follows it. */
	int64_t ahead_tokens, ahead_micro_usd;
};

struct finish {
	enum stop_reason reason;
	int draft_no;	/* the draft that passed, else the best; -1: none */
	struct str cap; /* the setting that ended the job, see cap_name(); else absent */
};

/* The result of loop_step(): the parsed input, and either a call or a finish. */
struct loop_output {
	int step_no;
	const struct parsed_response *parsed; /* NULL if the job ends without its loop */
	int n_denied;			      /* calls that a limit prevented in this step */
	const struct draft *draft;	      /* made by this step, or NULL */
	const struct critique *critique; /* read by this step, also a tool's findings; or NULL */
	const struct refinement_result *refinement; /* of a refiner's response, or NULL */
	const struct comparison *comparison;	    /* read by this step, or NULL */
	const struct choice *choice;		    /* made by this step, or NULL */
	const struct excerpts *excerpts;	    /* chosen by this step, or NULL */
	enum role role;		   /* of the call that the input is about, or ROLE_NONE */
	const struct model *model; /* of that call, or NULL */
	int64_t cost_micro_usd;	   /* charged by this step */
	const struct call *call;   /* to be sent once stored, or NULL */
	bool finished;
	struct finish finish;
	struct str action; /* `call ROLE CALLNO` | `finish OUTCOME REASON` */
};

/* The action of @out as a code with its arguments, in @a. A replay compares it with the stored one,
 * so its format never changes. */
struct str step_action(struct arena *a, const struct loop_output *out);
/* The outcome with which such an action ends its job, or N_OUTCOMES if it does not. */
enum outcome step_action_outcome(struct str action);

#endif
