/*
 * core/job/output/repeats.h - leaves out the greeting and the signature that a draft already has.
 */
#ifndef JOB_OUTPUT_REPEATS_H
#define JOB_OUTPUT_REPEATS_H

#include "core/job/output.h"

/* Returns @frame without the paragraphs that @draft repeats at its start or its end. */
struct frame frame_without_repeats(struct arena *a, struct frame frame, struct str draft);

#endif
