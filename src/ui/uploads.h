/*
 * ui/uploads.h - keeps uploaded files between their preview and the start of their batch.
 *
 * The files are unnamed and never reach the database, because they may have columns that must not
 * be stored. They are lost on a restart, after an hour, or when newer ones need their place. Only
 * the user who uploaded a file can find it. All functions are thread-safe.
 */
#ifndef UI_UPLOADS_H
#define UI_UPLOADS_H

#include "request.h"

struct upload {
	const char *id;
	const char *file_name, *profile, *batch;
	struct str preview; /* the output of `submit --preview` */
	int fd;		    /* -1 once the batch has started */
	bool was_tried;	    /* an earlier start has failed, and may have created the batch */
};

struct uploads *uploads_new(void);
void uploads_free(struct uploads *);
void uploads_expire(struct uploads *);

/* Stores a copy of the upload and of its descriptor. Returns its new id. */
const char *uploads_add(struct ui_request *, const struct upload *);

/* Copies the upload that the field `upload` names into the request's arena, or returns false. It
 * waits while another request has that upload. After success, call uploads_return(). */
bool uploads_borrow(struct ui_request *, struct upload *out);

enum upload_result { UPLOAD_VIEWED, UPLOAD_TRIED, UPLOAD_STARTED, UPLOAD_DISCARDED };
void uploads_return(struct ui_request *, enum upload_result);

#endif
