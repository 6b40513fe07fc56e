/*
 * tests/trace/trace.h - the format of a golden trace, which describes one job in a text file.
 *
 *	# what the trace tests
 *	profile {"limits":{"max_refinements":2}}
 *	                                       patches tests/data/profile.json; may be repeated
 *	job {"stakes":"low"}                   patches the job
 *	revised                                the job is in round 1
 *	failed_spot_check                      that round only takes its draft to review
 *	returned_for opted_out                 and does so for this doubt
 *	kept {"plan":"check","parts":["Hi."]}  the job is a revision that keeps this; see job/kept.h
 *	format json | format delimiters        runs only this format; the default is both
 *
 *	started                                 => call generator 0
 *	responded 0 "Dear Ms Sato, .."          => call critic 1
 *	responded 1 {"issues":[],"score":92,"verdict":"pass"} => finish passed no_issues
 *	best 0
 *
 * A step is one line: the input, `=>`, and the action that step_action() writes. The inputs are:
 *
 *	started | resumed | stopped REASON
 *	call_failed CALL CLASS      a class of job/response.h; for a tool, rejected or unsent
 *	responded CALL TEXT         a draft, a verdict, or a tool's output
 *	responded CALL edit 1 TEXT  an edit for span 1; more edits may follow
 *	responded CALL rewrite TEXT   the refiner's whole text
 *	responded CALL raw TEXT     exactly these bytes
 *
 * TEXT is a JSON string, object or array. Unless it is raw, the runner puts a draft or an edit into
 * the required format, and adds the nonce and the ratings that a verdict lacks. In any TEXT,
 * {nonce} is the call's nonce and {old nonce} is the nonce of the call before it. These modifiers
 * may follow an input:
 *
 *	active MS            the job's active time so far; without it, the time does not advance
 *	calculates TEXT TEXT   the response has a figure and its formula; may be repeated
 *	objects TEXT         the refiner's `disputes` and `questions`; it needs no edit before it
 *	lost N               resumed, stopped: lost attempts of the open call, see loop/step.h
 *	maybe_billed N       failed attempts of the open call that may have been billed
 *	truncated            the response ended at its output cap
 *	finish_reason WORD   the response ended for this reason
 *	refused              the text is the model's refusal
 *	tokens IN OUT        the response's usage; the default is 100 and 50
 *	cached N             the number of cached input tokens
 *	no_usage             the response reports no usage
 *	from MODEL           the response comes from a model other than the requested one
 *
 * These lines after a step check the call that it opens:
 *
 *	prompt_has TEXT      the prompt contains this text
 *	prompt_lacks TEXT    the prompt does not contain it
 *	output_cap TOKENS    the call's max_output_tokens
 *	time_left MS         the call's timeout
 *
 * These check what the step produced:
 *
 *	text TEXT            the new draft, byte for byte
 *	rejected WHY         required if a part of a refinement was rejected, see loop/step.h
 *	referral TEXT        required if the job ends with a request for a person
 *	open TEXT            required if the job ends with open objections: its draft, with each
 *	                     of their passages in [brackets]
 *	failed_checks TEXT   the job ends, and history_failed_checks() returns this
 *	raise TEXT           the job ends with the advice to raise this setting, or with none for ""
 *	chosen DRAFT WHY     the chosen candidate, see loop/compare.h
 *
 * The last step must be a finish. `best DRAFT` or `best none` follows it. The totals
 * `iterations N`, `calls N`, `used TOKENS` and `cost MICRO_USD` are optional.
 */
#ifndef TRACE_H
#define TRACE_H

#include "../lib/agreed.h"
#include "core/loop/step.h"

enum { TRACE_STEPS_MAX = 40, TRACE_TEXTS_MAX = 8 };

enum trace_format { FORMAT_JSON, FORMAT_DELIMITERS, N_FORMATS };
extern const char *const trace_format_names[]; /* ends with NULL */

enum trace_response { GIVES_PLAIN, GIVES_EDITS, GIVES_REWRITE, GIVES_RAW };

struct trace_step {
	int line;
	enum input_type type;
	int call_no;
	struct completion response;
	enum trace_response gives;
	bool is_object;			  /* TEXT is a JSON object */
	struct str edit[TRACE_TEXTS_MAX]; /* from span 1 on; absent: not given */
	struct calculation calculation[TRACE_TEXTS_MAX];
	int n_calculation;
	struct str objections;			   /* JSON, or absent */
	struct str text, rejected, referral, open; /* absent: not checked */
	struct str failed_checks, raise;	   /* likewise */
	enum response_class class;		   /* call_failed */
	int64_t active_ms;			   /* -1: as before */
	int n_maybe_billed;
	int n_lost;
	enum stop_reason stop;
	struct str action;
	struct str has[TRACE_TEXTS_MAX], has_not[TRACE_TEXTS_MAX];
	int n_has, n_has_not;
	int64_t chosen_no; /* -1: not checked */
	struct str chosen_by;
	int64_t output_cap, time_left_ms; /* -1: not checked */
};

struct trace {
	const char *path;
	struct str profile, job; /* JSON, patched */
	struct str kept;	 /* JSON, or absent */
	int only_format;	 /* an enum trace_format; -1: both */
	struct trace_step step[TRACE_STEPS_MAX];
	int n_step;
	bool is_revised, failed_spot_check;
	struct str returned_for;
	int64_t best_draft_no;					    /* -1: none */
	int64_t n_iterations, n_calls, used_tokens, cost_micro_usd; /* -1: not checked */
};

/* The result is allocated in @a. Exits on a syntax error. */
void trace_read(struct arena *a, const char *path, struct trace *out);

#endif
