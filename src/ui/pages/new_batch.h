/*
 * ui/pages/new_batch.h - what the two steps of a new batch share.
 */
#ifndef UI_PAGES_NEW_BATCH_H
#define UI_PAGES_NEW_BATCH_H

#include "ui/pages.h"
#include "ui/uploads.h"

/* Responds with step 1, which keeps the request's `profile` and `name`. @error may be NULL. */
void new_batch_form(struct ui_request *, int status, const char *error);

enum { SUBMIT_OPTIONS_MAX = 3 };

/* Runs `submit` on the upload, with the options before the first NULL. Returns like
 * request_command(). */
const struct json *new_batch_submit(struct ui_request *, const struct upload *,
				    const char *const option[SUBMIT_OPTIONS_MAX], struct err *err);

/* Returns @wanted if no batch has that name, or else a name such as WANTED-2. */
const char *new_batch_free_name(struct ui_request *, const char *wanted);

/* Responds with a CSV file, and releases @csv. */
void new_batch_download(struct ui_request *, struct buf *csv);

#endif
