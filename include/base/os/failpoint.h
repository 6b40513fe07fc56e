/*
 * base/os/failpoint.h - crash points for fault injection. They exist only in the test build.
 *
 * With DRAFTMILL_FAILPOINT=NAME:TEXT in the environment, the process aborts at the point NAME if
 * the subject contains TEXT. With TEST_FAILPOINT_ACTION=stop it sends itself SIGSTOP instead, with
 * `hang` it blocks forever, and with a number it burns that many milliseconds of CPU time.
 *
 *	name      fires before                subject
 *	parse     parsing a message           the message
 *	start     the first step of a job     the job ID
 *	step      a later step                the job ID
 *	response  parsing a response          the job ID
 *	failure   acting on a stored failure  the job ID
 *	replay    replaying a stored step     the job ID
 *	edit      checking a reviewer's edit  the edited text
 *	release   releasing a held output     the job ID
 *	send      sending a submitted job     the job ID
 *	intent    asking to finish an email   the job ID
 *	dot       finishing an email          the job ID
 *	leave     leaving the consumer group  the word group
 */
#ifndef BASE_OS_FAILPOINT_H
#define BASE_OS_FAILPOINT_H

#include "base/core/str.h"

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
