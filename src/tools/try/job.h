/*
 * tools/try/try.h - the state of one run of `draftmill try`, and its parts.
 *
 * try.c reads the jobs, and passes them to dry_run.c or to driver.c. The driver runs them, has
 * steps.c and outcome.c describe each one, and has results.c save it. copies.c emails it.
 * critic.c notices a critic that fails nearly every draft. calls.c saves requests and responses.
 * rejections.c explains the responses that were rejected.
 */
#ifndef TOOLS_TRY_TRY_H
#define TOOLS_TRY_TRY_H

#include "cmd/command.h"
#include "core/job/email.h"
#include "io/config/estimate.h"
#include "io/config/job_line.h"
#include "mailing/batch/kinds.h"
#include "mailing/files/jobfile.h"
#include "worker/run/run.h"

#include <stdio.h>

enum { TRIAL_COPIES_MAX = 10, TRIAL_DROPPED_MAX = 20 };

/* The file of --out. */
struct results {
	FILE *file;	       /* NULL: nothing is saved */
	struct export *export; /* the rows if it is CSV; otherwise NULL */
};

/* Jobs end in any order, so each keeps its text and its result until those before it are out. */
struct trial_job {
	struct str title; /* its id or its row, and its arm */
	struct str id, message;
	const struct profile *profile;
	bool is_standard;
	struct size_group *group; /* that counts it until it ends; NULL for a standard text */
	struct buf call_line;	  /* for --calls: the start of the line of the attempt in flight */

	/* These three are printed in this order. */
	struct terminal text;
	struct rejected_response *rejected;
	struct terminal draft_text;

	struct call call;	  /* of the latest attempt */
	int64_t sent_mono_ms;	  /* of that attempt, while it is in flight; otherwise 0 */
	struct str response;	  /* the start of the latest one */
	struct str hint;	  /* what it suggests, in case it is rejected; may be absent */
	struct str result;	  /* for results_add() */
	struct str failure;	  /* why its latest attempt failed; may be absent */
	struct str error_body;	  /* of that attempt; may be absent */
	struct email *email;	  /* for --send-to, if it has passed; otherwise NULL */
	int n_judged, n_rejected; /* drafts that the critic has judged, and has not passed */
	bool fails_for_brackets;  /* an open issue is about words in square brackets */
	bool has_ended;
};

struct trial {
	struct context *ctx;
	struct str profile_name;       /* the default for jobs; may be absent */
	const struct profile *profile; /* of that name, or NULL */
	const struct mapping *mapping; /* NULL: the input has jobs, not events */
	struct str arm_error;	       /* present if no valid profile has the arm of --arm */
	const char *path;	       /* "-": standard input */
	enum row_format format;
	struct str today; /* absent without --today */
	int64_t n_first;  /* how many valid jobs to run, or to print in a dry run */
	bool has_first;	  /* the user chose that number */
	bool is_verbose, is_dry_run;
	struct str send_to; /* the address for test copies; may be absent */
	struct results results;
	FILE *calls; /* the file of --calls, or NULL */

	/* The input. */
	struct trial_job *job; /* the valid ones; a dry run only counts them */
	int64_t n_job, n_invalid, n_skipped;
	int64_t n_filtered;	       /* rows */
	int64_t n_untried;	       /* the rest of the file; 0 if that is unknown */
	struct kinds kinds;	       /* with a standard text, it includes the rest of the file */
	struct past_dates *past_dates; /* of the whole file */
	struct size_group *groups;     /* of its jobs that need a model, and have not ended */
	bool has_named_ignored, has_named_empty_job;
	struct str dropped[TRIAL_DROPPED_MAX]; /* null markers that were reported, as NAME=VALUE */
	int n_dropped;

	/* What a dry run finds. */
	struct terminal first_prompt;
	int64_t n_printed;
	int64_t n_stopped; /* they would end before their first call */

	/* What the jobs came to. */
	int64_t n_ended, n_passed;
	int64_t n_standard_ended;
	struct estimate_past past;
	struct str *tier_warning; /* services_tier_warnings(), or NULL */
	int64_t n_high_stakes;	  /* these passed too, but need review and so have no output */
	int64_t ended_micro_usd, spent_micro_usd; /* the latter includes unfinished jobs */
	bool is_self_critiqued;
	bool fails_for_brackets;      /* any job does */
	struct printed_note *printed; /* see rejections.c */
};

/* Whether the profile of any job uses the model. Not for a dry run. */
bool try_uses_model(const struct trial *, const struct model *);

/* Runs the jobs concurrently, and prints and saves them in order. Returns EXIT_DONE if all of them
 * have ended, and otherwise the exit status of the error that it has printed. */
int try_run_jobs(struct trial *);

/* Checks the job's first step, and prints its values if it is one of the first. Sets
 * trial->first_prompt if that is still empty. Allocates in @a. */
void try_dry_run(struct trial *, struct arena *a, struct str title, struct job_line *);

void try_put_step(struct terminal *, const struct step_rows *, const struct loop_output *,
		  const struct history *);
/* Writes to job->text how the job ended, and to job->draft_text what was fixed, and the output or
 * the best draft. */
void try_put_outcome(struct trial_job *, const struct step_rows *last, const struct history *);
/* Appends a labeled line, or several, to job->text. */
void try_put_note(struct trial_job *, const char *label, struct str text);

/* The first keeps the start of a response, and the second notes that its step has rejected it. */
void try_keep_response(struct trial *, struct trial_job *, const struct response *,
		       struct str body);
void try_add_rejection(struct trial *, struct trial_job *, const struct loop_output *);
/* Appends them to job->text. Call it in the order of the jobs, because it leaves out repeats. */
void try_put_rejections(struct trial *, struct trial_job *);

/* Sets job->n_judged and job->n_rejected for a job that has ended. */
void try_count_verdicts(struct trial_job *, const struct history *);
/* Warns of each profile whose critic has failed nearly every draft. */
void try_put_weak_critics(struct terminal *, const struct trial *);

/* These three are for --send-to. The first dies unless each job's copy could be sent. The last
 * returns EXIT_DONE, or the exit status of the error that it has printed. */
void try_check_copies(const struct trial *);
void try_keep_copy(struct trial *, struct trial_job *, const struct history *,
		   const struct draft *);
int try_send_copies(const struct trial *);

/* These three do nothing without --calls. @ending is NULL if the run ends first. The last returns
 * whether the file is complete. */
void calls_begin(const struct trial *, struct trial_job *, const struct call *, struct str request);
void calls_end(const struct trial *, struct trial_job *, const struct loop_input *ending);
bool calls_close(const struct trial *);

/* Opens the file without truncating it yet. Sets errno on failure. */
bool results_open(struct results *, const char *path);
/* Returns what to save for a job that has ended, in @a. */
struct str results_format(struct arena *a, const struct results *, const struct step_rows *last,
			  const struct history *);
/* Saves that. On failure, it prints the error and returns false. */
bool results_add(struct results *, struct str result);
/* Sets errno on failure. */
bool results_close(struct results *);

#endif
