/*
 * config/sample.h - the sample jobs of a profile, and their expected results.
 *
 * Samples are stored in profiles/NAME/. jobs.jsonl has one job per line, in the format of `submit`.
 * expected.yaml has one item per job, including the simulated model and tool responses.
 * `draftmill help samples` lists its keys. A response is the JSON object of loop/format.h, whatever
 * the model's schema_mode is.
 */
#ifndef CONFIG_SAMPLE_H
#define CONFIG_SAMPLE_H

#include "config/profiles.h"
#include "loop/stop_reason.h"

#define SAMPLE_JOBS "jobs.jsonl"
#define SAMPLE_EXPECTED "expected.yaml"

struct sample_response {
	enum role role;
	struct str text;
};

struct sample {
	struct str id;
	struct str job;	      /* the job message */
	const char *location; /* "FILE:LINE" of its item */
	enum outcome outcome;
	enum stop_reason why;
	struct str text;  /* absent: any */
	struct str cites; /* absent: any */
	int64_t score;	  /* -1: any */
	const struct sample_response *response;
	int n_response;
};

extern const struct field_row sample_rows[];

/* Reads all samples of a profile into @a, in the order of expected.yaml. Returns false on error. */
bool samples_read(struct arena *a, const struct profiles *, const struct profile *,
		  const struct sample **out, int *n, struct diagnostics *) MUST_CHECK;

/* Runs a sample through the loop and returns whether the result is as expected. If not,
 * *difference receives a readable explanation, which may quote drafts. */
bool sample_play(const struct profiles *, const struct profile *, const struct sample *,
		 struct buf *difference);

#endif
