/*
 * ui/submit_process.h - calls submit() in a child process.
 *
 * A million rows take half a gigabyte, and a failed allocation aborts, so an upload must not be
 * read in the server itself.
 */
#ifndef UI_SUBMIT_PROCESS_H
#define UI_SUBMIT_PROCESS_H

#include "batch/submit/submit.h"
#include "request.h"

/* Submits one file with the operator's login, on behalf of the request's user. The path in @options
 * must lead to /dev/stdin, which is @input. Only a wait for a lock has a time limit. Returns false
 * after it has set *err. */
bool submit_in_process(struct ui_request *, const struct submit_options *options, int input,
		       struct submit_result *, struct err *err);

#endif
