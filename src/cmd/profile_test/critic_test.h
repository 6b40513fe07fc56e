/*
 * cmd/profile_test/critic_test.h - `draftmill profile test --live` shows the real critic texts
 * whose faults are known. The critic gets its usual prompt, but no result of a check or a tool.
 * config/critic_test.h reads the texts.
 */
#ifndef CMD_PROFILE_TEST_CRITIC_TEST_H
#define CMD_PROFILE_TEST_CRITIC_TEST_H

#include "cmd/shared/command.h"

/* Writes recall and false alarms by category to @term. Returns an exit status: 1 if a faulty text
 * passed, else 65 for a faulty file, 75 if a text got no verdict, 78 for a wrong setting, or 0. */
int critic_test_run(const struct profiles *, const struct profile *, struct terminal *term);

#endif
