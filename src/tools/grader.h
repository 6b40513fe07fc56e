/*
 * tools/grader.h - has one model grade existing drafts, outside the loop. Used by `judge`,
 * `profile test` and `eval`. It keeps within a budget, and uses the loop's formats.
 */
#ifndef TOOLS_GRADER_H
#define TOOLS_GRADER_H

#include "base/os/progress.h"
#include "core/loop/history.h"
#include "io/config/settings.h"

enum question_state {
	QUESTION_FAILED,
	QUESTION_UNREADABLE,
	QUESTION_CONTINUES, /* with another call; only the hook `read` says so */
	QUESTION_ANSWERED
};

struct question {
	/* The owner fills these. One draft gets a critique. Two are compared, draft 0 first. */
	struct history history;
	struct call call; /* set only by an owner that has the hook `read` */
	int64_t ticket;	  /* for the owner's use */

	int no; /* from 0 */
	enum question_state state;
	struct critique critique; /* the answer is one of these two */
	struct comparison comparison;
	struct str why_unreadable; /* the hook `read` may set it, for the model and the user */
	int64_t worst_micro_usd, cost_micro_usd; /* the request's bound and actual cost */
};

/* A hook that fails sets *err, and no further requests are started. */
struct grader_hooks {
	/* Fills job, profile and drafts. Without a draft or a call, the question is skipped. */
	enum status (*prepare)(void *owner, struct question *, struct err *err);
	/* Runs before each request that fits the budget, and may clear *fits. May be NULL. */
	enum status (*begin)(void *owner, struct question *, bool *fits, struct err *err);
	/* Reads the responses to the owner's own calls, and may set the next. May be NULL. */
	enum question_state (*read)(void *owner, struct question *, const struct response *);
	/* Runs after each request. An unanswered question is retried. May be NULL. */
	enum status (*end)(void *owner, const struct question *, struct err *err);
};

struct grader {
	const struct settings *settings;
	const struct model *model;
	int n_model; /* if the owner's calls use several, `model` is an array of them */
	int n_slots; /* how many questions are open at once; 0: a few */
	const struct grader_hooks *hooks;
	void *owner;
	struct progress *progress; /* may be NULL */
	const char *unit;	   /* what the progress counts, such as "drafts" */

	int64_t budget_micro_usd; /* a request is sent only if its worst case fits */
	int64_t kept_micro_usd;	  /* no question starts once less of the budget is left */
	int64_t spent_micro_usd;  /* of the budget; grader_run() adds to it */

	/* Set by grader_run(). */
	int n_started, n_answered;
	bool is_misconfigured; /* the provider's URL or credential is unusable; nothing was sent */
	bool is_out_of_money;
};

/* Asks @n questions, and returns when none is in flight. Some may remain
 * unanswered. ST_INVALID: bad model settings or API key. ST_DOWN: the model keeps failing. */
enum status grader_run(struct grader *, int n, struct err *err);

struct nonce grader_nonce(void);

/* The number of issues at or above the profile's severity threshold. */
int grader_serious_issues(const struct question *);

#endif
