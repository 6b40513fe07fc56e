/*
 * cmd/profile_test/blind.h - `draftmill profile test --live` shows the real critic texts whose
 * faults are known. The critic gets its usual prompt, but no result of a check or a tool.
 * config/README.md gives the format of the file.
 */
#ifndef CMD_PROFILE_TEST_BLIND_H
#define CMD_PROFILE_TEST_BLIND_H

#include "cmd/shared/command.h"

#define BLIND_FILE "blind.yaml" /* in the folder of the profile's samples */

/* Writes recall and false alarms by category to @term. Returns an exit status: 1 if a faulty text
 * passed, else 65 for a faulty file, 75 if a text got no verdict, 78 for a wrong setting, or 0. */
int blind_test(const struct profiles *, const struct profile *, struct terminal *term);

#endif
