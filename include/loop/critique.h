/*
 * loop/critique.h - reads a critic's reply. A reply that does not fit is invalid, never a pass.
 *
 * The reply holds exactly one JSON object (loop/unwrap.h). Types and ranges are exact, the order is
 * free, and unknown members are counted and ignored.
 *
 *	key       the key of this call. A verdict that was copied from the input cannot have it
 *	marks     "ok" or "issue" for each category of the profile
 *	issues    objects of category, snippet, suggestion and severity (1 to 5). The five most severe
 *	          count. With `critique: plain_issues` an issue may be a string.
 *	          Such an issue is about the whole text and has the threshold's severity
 *	reasons   a string; it may be absent
 *	score     0 to score_max
 *	verdict   "pass" or "fail"
 *
 * An object is no verdict if the words before it call it an example, or if FAIL follows a pass.
 *
 * With cite_sources an issue may name one of the job's sources. An issue that names an unknown
 * source still counts, but only people see that citation.
 */
#ifndef LOOP_CRITIQUE_H
#define LOOP_CRITIQUE_H

#include "loop/form.h"
#include "loop/job.h"
#include "loop/unwrap.h"

enum { ISSUE_MISCITED_BYTES_MAX = 200 };

struct issue {
	struct str category, snippet, suggestion;
	struct str source;   /* the job's that the critic cites; absent: none, or miscited */
	struct str miscited; /* what it cites and the job has not, its beginning; absent: nothing */
	int64_t severity;    /* 1..5 */
	int64_t at,
		n; /* span of the snippet in the draft, bytes, see loop/anchor.h; at -1: not found there, or no snippet */
	const struct check_result
		*red; /* the check that it tells of; NULL: the critic's own issue */
};

struct critique {
	bool valid;
	struct str fault;   /* why not valid; absent if valid */
	bool pass;	    /* the critic's verdict */
	int64_t score;	    /* 0..100, normalised; -1: not valid, or a tool's */
	struct str reasons; /* absent if none */
	enum shape shape;   /* of the reply, if valid */
	const struct issue *issue;
	int n_issue;
	int n_cut;	/* issues over five */
	int n_unlisted; /* categories that are marked "issue" but have no issue in the list */
	int n_ignored;	/* fields that the rules do not know */
	int draft_no;	/* the draft it judges */
	struct str
		tool; /* whose findings these are, without score and verdict; absent: the critic's */
};

/* Reads @reply about @draft of the job; all in @a. Always fills *out; look at `valid`. */
void critique_read(struct arena *a, const struct profile *, const struct job *,
		   const struct call_key *, struct str reply, struct str draft,
		   struct critique *out);

/* Whether marks, verdict and score let the draft pass. */
bool critique_passes(const struct profile *, const struct critique *);

/* A red check as an issue like the critic's; a hard one is at the threshold or over it. Its category lives in @a,
 * its snippet, the sentence of its place, is a part of @draft. */
struct issue issue_of_check(struct arena *a, const struct check_result *, struct str draft,
			    int64_t threshold);

/* Whether two critiques say the same: cosine over 3-grams of their issue texts (snippet + suggestion; NFKC and case folded, no
 * white space; the first 8 KiB of each) over 900 permille. Integers only. A critique without issues, or whose text is one word or less, is like no other. */
bool critique_repeats(struct arena *a, const struct critique *before, const struct critique *now);

/* The same of one issue each; the first 500 bytes. */
bool issue_repeats(struct arena *a, const struct issue *before, const struct issue *now);

#endif
