/*
 * ui/pages/new_batch.h - what the two steps of an upload share with each other and with the page
 * of its batch. An upload starts a new batch, or corrects one that exists.
 */
#ifndef UI_PAGES_NEW_BATCH_H
#define UI_PAGES_NEW_BATCH_H

#include "ui/pages.h"
#include "ui/uploads.h"

/* Responds with step 1, which keeps the request's `profile` and `name`. @error may be NULL. */
void new_batch_form(struct ui_request *, int status, const char *error);

/* Calls submit() on the upload, with its own options added to @options. Returns false after it has
 * set *err. */
bool new_batch_submit(struct ui_request *, const struct upload *, struct submit_options options,
		      struct submit_result *, struct err *err);

/* Returns the options with which the upload is previewed. */
struct submit_options new_batch_preview_options(const struct upload *);

/* Gives the upload a new preview. Returns NULL, or a sentence if it has failed. */
const char *new_batch_preview(struct ui_request *, struct upload *);

/* Returns a sentence that says why no file can go to this batch, or NULL. @batch is the result of
 * the query ui_batch, which is NULL for a new name. */
const char *new_batch_refusal(struct ui_request *, const char *name, const struct json *batch);

/* Adds `uploaded`, the counts of `submit`, if the field `upload` names one that went to @batch. */
void new_batch_put_result(struct ui_request *, const char *batch);

/* Returns @wanted if no batch has that name, or else a name such as WANTED-2. */
const char *new_batch_free_name(struct ui_request *, const char *wanted);
/* Adds `corrections`: a free name for the batch that corrects a released one. */
void new_batch_put_corrections(struct ui_request *, const char *name);

/* Responds with a CSV file. */
void new_batch_download(struct ui_request *, struct str csv);

#endif
