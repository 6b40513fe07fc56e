/*
 * base/os/failpoint.h - places where a test can crash the test build. Other builds have none.
 *
 * With DRAFTMILL_FAILPOINT=NAME:TEXT in the environment, the process aborts at the point NAME if
 * the subject contains TEXT.
 *
 *	name    comes before                         subject
 *	parse   parsing a message                    the message
 *	start   the first step of a job              the job's id
 *	step    a later step                         the job's id
 *	response   reading a response                      the job's id
 *	replay  feeding in a stored step             the job's id
 *	edit    checking a text that a person wrote  the text
 */
#ifndef BASE_OS_FAILPOINT_H
#define BASE_OS_FAILPOINT_H

#include "base/str.h"

#ifdef DRAFTMILL_FAILPOINTS
void failpoint(const char *name, struct str subject);
#else
static inline void failpoint(const char *name, struct str subject)
{
	(void)name;
	(void)subject;
}
#endif

#endif
