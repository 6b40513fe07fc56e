/*
 * core/record/journal.h - the column step.journal: what a replay needs and no other column has.
 *
 * That is the spans and instructions of a draft's failed checks, the edits behind the draft, and
 * the estimates for the next call. A step that ends its job is never replayed, and has no journal.
 */
#ifndef RECORD_JOURNAL_H
#define RECORD_JOURNAL_H

#include "core/loop/parsed_response.h"

/* The result of a check, with the settings that it had then. Their defaults may have changed. */
struct journal_check {
	struct str name;
	int64_t severity;
	bool hard;
	struct check_result result; /* without its `check` */
};

/* What the checks found in the text with this length and hash. */
struct journal_draft {
	int64_t bytes;
	struct str sha; /* in hex; absent if the step checked no draft */
	const struct journal_check *check;
	int n_check;
	const struct draft_figure *figure;
	int n_figure;
	const struct str *lost;
	int n_lost;
};

struct journal {
	struct stored_step step; /* without the parts that have their own columns or rows */
	struct journal_draft draft;
	struct str defect;  /* the detail of DEFECT_CHECK, or absent */
	bool is_incomplete; /* the response has DEFECT_UNCHANGED */
};

/* Returns the journal of a step that opened a call, as a JSON object in @a. */
struct str journal_write(struct arena *a, const struct loop_output *);

/* Returns the value of journal_draft.sha for a text, in @a. */
struct str journal_sha(struct arena *a, struct str text);

/* Parses a journal into @a. Returns false if it is malformed, or if a span is outside its draft. */
[[nodiscard]] bool journal_read(struct arena *a, struct str json, struct journal *out);

#endif
