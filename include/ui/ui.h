/*
 * ui/ui.h - the web UI, where operators run batches, and reviewers decide reviews.
 *
 * The web UI keeps no state except for uploads that await their start. It can be killed at any
 * time, and several instances can run at once.
 */
#ifndef UI_UI_H
#define UI_UI_H

#include "base/core/err.h"

struct flag;
struct settings;
struct ui;

/* If `name` is set, the web UI serves that one user. Otherwise a proxy passes the reviewer's name
 * in `name_header`, and must either use the Unix socket or send the secret. All strings are
 * borrowed. */
struct ui_setup {
	const struct settings *settings;  /* for the logins, the operators and the profile files */
	const char *listen, *socket_path; /* see base/server/http_server.h */
	bool is_published;		  /* see ui/access.c; `listen` may then be any address */
	const char *name;
	const char *name_header;
	struct str secret;	 /* optional */
	struct str login_token;	 /* optional; the user in `name` must log in with it */
	const char *origin;	 /* the public origin; if NULL, the Host header is used */
	const struct flag *flag; /* those that `settings` was read with */
	int n_flag;
};

/* Starts the server threads, which run until ui_free(). ST_INVALID: the setup, the schema or the
 * database login is wrong. ST_DOWN: the database is unreachable, or the address is in use. */
enum status ui_open(const struct ui_setup *, struct ui **out, struct err *err);
void ui_free(struct ui *);
/* Deletes uploads that have expired. Call it every few seconds. */
void ui_tick(struct ui *);
/* Includes the login token, so it must not be logged. Valid until ui_free(). */
const char *ui_address(const struct ui *);

/* The web UI reads an upload in a child process, `draftmill UI_SUBMIT_WORD [SETTINGS_PATH]`. main()
 * passes that on to this function, which returns the exit status. */
#define UI_SUBMIT_WORD "--submit-for-ui"
int ui_serve_submit(const char *settings_path);

#endif
