/*
 * loop/step.h - a step of a job: one fact, what it meant, what was decided. The unit of storage, replay and the chain.
 */
#ifndef LOOP_STEP_H
#define LOOP_STEP_H

#include "loop/answer.h"
#include "loop/critique.h"
#include "loop/job.h"
#include "loop/protected.h"
#include "loop/row.h"
#include "loop/stop_reason.h"
#include "loop/wire.h"

#define FACTS(X)                                                                                   \
	X(started)     /* the job and its pinned profile */                                        \
	X(replied)     /* a call's one stored reply */                                             \
	X(call_failed) /* the driver has stopped trying a call */                                  \
	X(resumed)     /* a worker took the job over and has replayed its steps */                 \
	X(stopped)     /* ended from outside, with its reason */
#define X(name) FACT_##name,
enum fact_type { FACTS(X) N_FACT_TYPES };
#undef X
enum fact_type fact_read(struct str name); /* N_FACT_TYPES: none of that name */

struct fact {
	enum fact_type type;
	int64_t at_ms;	   /* Unix time; read for prices only */
	int64_t active_ms; /* how long the job has had a call open, all workers together; never falls */
	int call_no;	   /* replied, call_failed; else -1 */
	struct http_reply
		http; /* replied, call_failed: as received; borrowed until the step is stored. Neither status nor body: none; a tool's has no status */
	struct reply
		reply; /* replied, call_failed: as read by the wire format; in the job's arena */
	int64_t latency_ms; /* replied, call_failed: of the last attempt */
	int n_maybe_billed; /* replied, call_failed: earlier attempts of this call that may have been billed, for replied without the last */
	int n_lost; /* resumed, stopped: attempts of the open call that may have been billed and that no step tells of: what was
		       under way and what broke off before */
	enum stop_reason stop; /* stopped */
	/* started, resumed: the rows of all roles from now on, borrowed. NULL: as before. */
	const struct model *models;
};

struct draft {
	int no, from; /* from -1: written, not refined */
	struct str text;
	const struct field *field; /* of the text, see loop/answer.h */
	int n_field;
	const struct check_result *result;
	int n_result, n_hard_failed, n_failed;
	int64_t score;		     /* of its latest valid critique; -1: none yet */
	const struct change *change; /* from draft `from` */
	int n_change;
	bool rewritten;			 /* by a whole new text, not by edits */
	int64_t confidence_permille;	 /* -1: none given */
	uint8_t squeezed_sha[SHA_BYTES]; /* of its text_squeeze(): to find it again */
};

/* A first draft, not checked yet. It borrows from the answer. */
struct draft draft_of_answer(const struct answer *);

/* The parts of a draft are its fields. A draft without fields is one part. */
int draft_parts(const struct draft *);
struct span draft_part(const struct draft *, int i);

/* What became of a refiner's reply, see loop/edit.h. */
struct refinement {
	int n_places; /* asked for; 0: the whole text was */
	int n_edits;  /* taken */
	struct str
		rejected; /* why not all was taken: form, unchanged, entity, check:NAME; or absent */
};

/* Why a call is made once more. Its prompt tells the model. */
enum defect {
	DEFECT_TRUNCATED,
	DEFECT_FORM,
	DEFECT_UNACTIONABLE,
	DEFECT_UNCHANGED,
	DEFECT_ENTITY,
	DEFECT_CHECK,
	N_DEFECTS
};

struct defects {
	unsigned kinds;		      /* 1 << enum defect */
	struct str detail[N_DEFECTS]; /* may be absent */
};
#define DEFECT(kind) ((struct defects){.kinds = 1u << (kind)})

/* What the critic prefers of two drafts, one shown first. */
enum better { BETTER_invalid, BETTER_first, BETTER_second, BETTER_tie };
extern const char *const better_names[]; /* NULL at the end */

struct comparison {
	int first_no; /* the draft shown first, 0 or 1; the other is the other */
	enum better better;
	struct str reasons; /* absent if none */
	struct str fault;   /* why invalid; else absent */
};

/* The candidate that the loop goes on with, see loop/compare.h. */
struct choice {
	int draft_no;
	struct str why; /* of CHOICES */
};

/* What keeps a call's max_output_tokens from being higher. */
enum capped_by { CAPPED_BY_PROFILE, CAPPED_BY_ROW, CAPPED_BY_TOKENS, CAPPED_BY_MONEY };

struct call {	/* a wish to spend: its intent is stored before it is sent */
	int no; /* 0,1,2.. in the job; at most one stored reply ever: the pay-once key */
	enum role role;
	int draft_no; /* what it judges, refines or examines; -1. Of two compared: the first shown */
	enum want want;
	struct call_key key;
	int candidate;		/* a generator's: which one, 0 or 1 */
	struct defects defects; /* of the last reply; `kinds` is 0 unless it is asked once more */
	const struct model *model; /* a tool's own, for a tool */
	int64_t max_output_tokens;
	enum capped_by capped_by;
	int64_t min_output_tokens; /* after a truncated reply: a lower cap is of no use */
	bool needs_all_room;	   /* after a reply that was truncated while the model reasoned */
	int64_t end_ms;	    /* of the job's active time: then it is too late, see role_time.h */
	int64_t timeout_ms; /* what is left until then, at most the model's */
	int64_t reserve_tokens, reserve_micro_usd;
	int64_t prompt_bytes;
	int64_t ahead_tokens,
		ahead_micro_usd; /* to be left for what must follow, where the job can do without this call; else 0 */
};

struct finish {
	enum stop_reason why;
	int draft_no;	/* the best; -1: none */
	struct str cap; /* the setting that ended the job, see cap_name(); else absent */
};

/* What loop_step() gives: one step, and a call or a finish. Lives in the job's arena until the next step. */
struct loop_output {
	int step_no;
	const struct draft *draft;	 /* made by this step, or NULL */
	const struct critique *critique; /* read by this step, also a tool's findings; or NULL */
	const struct refinement *refinement; /* of a refiner's reply, or NULL */
	const struct comparison *comparison; /* read by this step, or NULL */
	const struct choice *choice;	     /* made by this step, or NULL */
	enum role role;			     /* of the call that the fact is about, or ROLE_NONE */
	const struct model *model;	     /* asked by it, or NULL */
	int64_t cost_micro_usd;		     /* charged by this step */
	const struct call *call;	     /* to be sent once stored, or NULL */
	bool finished;
	struct finish finish;
	struct str action; /* `call ROLE CALLNO` | `finish OUTCOME REASON` */
};

/* Everything of one step as it is stored. Made in the job's arena; outcome only with a finish. */
struct step_rows {
	struct step_row step;
	const struct draft_row *draft;
	const struct critique_row *critique;
	const struct issue_row *issue;
	int n_issue;
	const struct outcome_row *outcome;
	const struct outbox_row *event; /* loop/event.h makes them */
	int n_event;
};

struct history;

/* The action of @out as one line, in @a. */
struct str step_action(struct arena *a, const struct loop_output *out);

/* Where a job's hash chain stands. */
struct chain {
	uint8_t hash[SHA_BYTES]; /* of the last step; before the first step, of the job's row */
	struct fold attempts;	 /* the rows of the table attempt since then */
};
struct chain chain_from(const uint8_t hash[SHA_BYTES]);

/* Fills *rows from fact and output, in the history's arena. The rows are sealed and continue the
 * chain. A finish also makes the outcome. @intent: out->call may be sent once the step is stored. */
void step_rows(const struct history *, const struct fact *, const struct loop_output *,
	       int64_t job_no, int64_t worker_id, bool intent, const struct chain *,
	       struct step_rows *rows);

/* Replay: whether the stored row has the action and the digest that @out and its fact give today. ST_DIVERGED: *err says which. */
enum status step_compare(const struct history *, const struct loop_output *,
			 const struct step_row *stored, struct err *err) MUST_CHECK;

/* A stored row as the fact it came from; the wire format reads the reply anew. @model: that was asked, NULL if the fact is
 * about no call. ST_DIVERGED: a word in the row is not ours. */
enum status step_fact(struct arena *, const struct step_row *, const struct model *,
		      struct fact *out, struct err *) MUST_CHECK;

#endif
