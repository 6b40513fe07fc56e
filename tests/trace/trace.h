/*
 * trace.h - a golden trace: one job told as text, read from tests/trace/NAME.trace.
 *
 *	# what it shows
 *	profile {"limits":{"iterations":3}}    patches tests/data/profile.json; may be repeated
 *	job {"stakes":"low"}                   patches the job
 *	sent_back                              the job is in round 1
 *	form json | form marks                 plays this form only; without it, both are played
 *
 *	started                                 => call generator 0
 *	replied 0 "Dear Ms Sato, .."            => call critic 1
 *	replied 1 {"issues":[],"score":92,"verdict":"pass"} => finish passed no_issues
 *	best 0
 *
 * A step is one line: the fact, `=>`, and the action that step_action() writes. The facts are:
 *
 *	started | resumed | stopped REASON
 *	call_failed CALL CLASS      a class of loop/reply.h; for a tool, rejected or unsent
 *	replied CALL TEXT           a draft, a verdict, or a tool's output
 *	replied CALL edit 1 TEXT    an edit for place 1; more edits may follow
 *	replied CALL rewrite TEXT   the refiner's whole text
 *	replied CALL raw TEXT       exactly these bytes
 *
 * TEXT is a JSON string, object or array. Unless it is raw, the runner puts a draft or an edit into
 * the agreed form, and adds the key and the marks that a verdict lacks. In any TEXT, {key} is the
 * call's key and {old key} is the key of the call before it. These words may follow a fact:
 *
 *	active MS                 active time of the job by now; else as before
 *	lost N                    resumed, stopped: attempts of the open call that were lost, see loop/step.h
 *	maybe_billed N            replied, call_failed: attempts that may have been billed, see loop/step.h
 *	truncated | finish_reason WORD | refused    how the reply ended; refused: the text is the refusal
 *	tokens IN OUT | cached N | untold           what it used (100 and 50); untold: it does not say
 *	from MODEL                                  which model answered, if another than was asked
 *
 * Lines behind a step tell of the call that it opens:
 *
 *	asks TEXT | asks_not TEXT     its prompt has this in it, or has not
 *	output_cap TOKENS             its max_output_tokens
 *	time_left MS                  its timeout
 *
 * and of what it made:
 *
 *	text TEXT                     the new draft, byte for byte
 *	rejected WHY                  required if not all of a fix was taken, see loop/step.h
 *	chosen DRAFT WHY              see loop/compare.h
 *
 * and behind the last step, which must be a finish: `best DRAFT` or `best none`, and if it matters `iterations N`, `calls N`,
 * `used TOKENS`, `cost MICRO_USD`.
 */
#ifndef TRACE_H
#define TRACE_H

#include "../lib/agreed.h"
#include "loop/step.h"

enum { TRACE_STEPS_MAX = 40, TRACE_TEXTS_MAX = 8 };

enum trace_form { FORM_JSON, FORM_MARKS, N_FORMS };
extern const char *const trace_form_names[]; /* ends with NULL */

enum trace_reply { GIVES_PLAIN, GIVES_EDITS, GIVES_REWRITE, GIVES_RAW };

struct trace_step {
	int line;
	enum fact_type type;
	int call_no;
	struct completion reply;
	enum trace_reply gives;
	bool is_object;			  /* the reply's TEXT */
	struct str edit[TRACE_TEXTS_MAX]; /* from place 1 on; absent: not given */
	struct str text, rejected;	  /* absent: not told */
	enum reply_class class;		  /* call_failed */
	int64_t active_ms;		  /* -1: as before */
	int n_maybe_billed;
	int n_lost;
	enum stop_reason stop;
	struct str action;
	struct str has[TRACE_TEXTS_MAX], has_not[TRACE_TEXTS_MAX];
	int n_has, n_has_not;
	int64_t chosen_no; /* -1: not told */
	struct str chosen_by;
	int64_t output_cap, time_left_ms; /* -1: not told */
};

struct trace {
	const char *path;
	struct str profile, job; /* JSON, patched */
	int only_form;		 /* an enum trace_form; -1: both */
	struct trace_step step[TRACE_STEPS_MAX];
	int n_step;
	bool is_sent_back;
	int64_t best_draft_no;					    /* -1: none */
	int64_t n_iterations, n_calls, used_tokens, cost_micro_usd; /* -1: not told */
};

/* Lives in @a. A line that cannot be read ends the program. */
void trace_read(struct arena *a, const char *path, struct trace *out);

#endif
