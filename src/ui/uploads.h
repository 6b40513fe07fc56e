/*
 * ui/uploads.h - keeps uploaded files between their preview and the start of their batch.
 *
 * The files are unnamed and never reach the database, because they may have columns that must not
 * be stored. They are lost on a restart, after an hour, or when newer ones need their place. Only
 * the user who uploaded a file can find it. All functions are thread-safe.
 */
#ifndef UI_UPLOADS_H
#define UI_UPLOADS_H

#include "batch/submit/submit.h"
#include "request.h"

struct upload {
	const char *id;
	const char *file_name, *profile, *batch;
	const char *origin; /* the batch that it corrects, or NULL; see origin_of() */
	struct sheet_answers answers;
	bool is_refused;     /* it has no preview, and waits for another profile, name or answer */
	bool is_known_batch; /* the user was told that `batch` exists */
	bool again;	     /* the options of submit() that the preview has */
	bool restores;
	const char *again_ids; /* an id in each line, or NULL */
	enum absence absence;
	bool needs_allow_empty; /* the preview has that option, because it is refused without */
	int n_previews;		/* so that a form can say which one it has shown */
	struct str counts;	/* those of the preview, or at last of the submission */
	struct str plain;	/* the same preview without `again` and `absence` */
	struct str listed;	/* once the batch has started: that member of its preview */
	int fd;			/* -1 once the batch has started */
};

struct uploads *uploads_new(void);
void uploads_free(struct uploads *);
void uploads_expire(struct uploads *);

/* Stores a copy of the upload and of its descriptor. Returns its new id. */
const char *uploads_add(struct ui_request *, const struct upload *);

/* Copies the upload that the field `upload` names into the request's arena, or returns false. It
 * waits while another request has that upload. After success, call uploads_return(). */
bool uploads_borrow(struct ui_request *, struct upload *out);
/* Replaces the upload with a copy of @changed, unless that is NULL. */
void uploads_return(struct ui_request *, const struct upload *changed);
/* Call this instead to delete the upload. */
void uploads_discard(struct ui_request *);

#endif
