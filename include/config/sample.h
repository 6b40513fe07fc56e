/*
 * config/sample.h - the sample jobs of a profile, and what must become of them.
 *
 * They lie beside the profile, in a folder of its name. jobs.jsonl has one job a line, as `submit`
 * takes it. expected.yaml has one item for each job, with the responses of models and tools.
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
	struct str job;	      /* its message */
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

/* Returns the folder of a profile's samples, in @a. */
const char *sample_folder(struct arena *a, const struct settings *, struct str profile);

/* Reads all samples of a profile into @a, in the order of expected.yaml. False: it added errors. */
bool samples_read(struct arena *a, const struct profiles *, const struct profile *,
		  const struct sample **out, int *n, struct diagnostics *) MUST_CHECK;

/* Plays a sample through the loop. Returns whether it ends as expected. If not, *difference tells a
 * person how it differs, and may quote drafts. */
bool sample_play(const struct profiles *, const struct profile *, const struct sample *,
		 struct buf *difference);

#endif
