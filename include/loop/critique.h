/*
 * loop/critique.h - reads a critic's response. A response that does not fit is invalid, never a
 * pass.
 *
 * The response holds exactly one JSON object (loop/unwrap.h). Types and ranges are exact, the order
 * is free, and unknown members are counted and ignored.
 *
 *	nonce       the nonce of this call. A verdict that was copied from the input cannot have it
 *	ratings     "ok" or "issue" for each category of the profile
 *	issues    objects of category, snippet, suggestion and severity (1 to 5). The five most
 *	          severe count. With `critique: plain_issues` an issue may be a string. Such an
 *	          issue is about the whole text and has the threshold's severity
 *	reasons   a string; it may be absent
 *	score     0 to score_max
 *	verdict   "pass" or "fail"
 *
 * An object is not a verdict if the words before it call it an example, or if FAIL follows a pass.
 *
 * With cite_sources an issue may name one of the job's sources. An issue that names an unknown
 * source still counts, but only people see that citation.
 */
#ifndef LOOP_CRITIQUE_H
#define LOOP_CRITIQUE_H

#include "loop/format.h"
#include "loop/job.h"
#include "loop/unwrap.h"

enum { ISSUE_SEVERITY_MIN = 1, ISSUE_SEVERITY_MAX = 5, INVALID_CITATION_BYTES_MAX = 200 };

struct issue {
	struct str category, snippet, suggestion;
	int64_t severity;
	/* The snippet's bytes in the draft (loop/anchor.h). `at` is -1 if it has no span there. */
	int64_t at, n;
	struct str source; /* the id of the job's source that the critic cites; or absent */
	struct str
		invalid_citation; /* the start of a citation that names no such source; or absent */
	const struct check_result
		*failed; /* the failed check that this issue stands for; or NULL */
};

/* A critic's verdict on a draft, or a tool's findings in it. */
struct critique {
	bool valid;
	struct str invalid_reason; /* why it is not valid; else absent */
	struct str tool;	   /* the tool's name; absent if it is the critic's */
	int draft_no;
	bool pass;
	int64_t score;	    /* scaled to 0..100; -1 if it is not valid, or a tool's */
	struct str reasons; /* may be absent */
	enum shape shape;   /* of the response, if valid */
	const struct issue *issue;
	int n_issue;
	int n_cut;	/* issues that were dropped because there were more than five */
	int n_unlisted; /* categories that are marked "issue" but have no issue in the list */
	int n_ignored;	/* unknown members */
};

/* Reads @response about @draft of the job; all in @a. Always fills *out; look at `valid`. */
void critique_read(struct arena *a, const struct profile *, const struct job *,
		   const struct nonce *, struct str response, struct str draft,
		   struct critique *out);

/* Whether ratings, verdict and score let the draft pass. */
bool critique_passes(const struct profile *, const struct critique *);

/* Turns a failed check into an issue. A hard check gets at least the severity @threshold. The
 * category lives in @a. The snippet is the sentence of @draft in which the check fails. */
struct issue issue_of_check(struct arena *a, const struct check_result *, struct str draft,
			    int64_t threshold);

/*
 * Whether two critiques say the same. It compares the first 8 KiB of their snippets and suggestions
 * by the cosine of their 3-grams, ignoring case, white space and Unicode form. Over 0.9 is the
 * same. A critique of at most one word is like no other.
 */
bool critique_repeats(struct arena *a, const struct critique *before, const struct critique *now);

/* The same for two issues, by their first 500 bytes. */
bool issue_repeats(struct arena *a, const struct issue *before, const struct issue *now);

#endif
