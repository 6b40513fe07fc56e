/*
 * cmd/profile_test/critic_test.h - `draftmill profile test --live` tests the real critic on texts
 * with known defects. The critic gets its usual prompt, but no check or tool results.
 * config/critic_test.h loads the texts.
 */
#ifndef CMD_PROFILE_TEST_CRITIC_TEST_H
#define CMD_PROFILE_TEST_CRITIC_TEST_H

#include "cmd/shared/command.h"

/* Writes recall and false alarms by category to @term. Returns an exit status: 1 if a defect was
 * missed, 65 for an invalid file, 75 if a verdict is missing, 78 for an invalid setting, or 0. */
int critic_test_run(const struct profiles *, const struct profile *, struct terminal *term);

#endif
