/*
 * ui/ui.h - the pages on which people decide reviews, score a sample, and watch batches.
 *
 * The web UI keeps nothing of its own. It may be killed at any time, and several may run.
 */
#ifndef UI_UI_H
#define UI_UI_H

#include "base/err.h"

struct ui;

/* With `name`, the web UI serves one person. Without it, a proxy names the reviewer in `name_header`.
 * That proxy must connect through the socket or know the secret. The web UI borrows all strings. */
struct ui_setup {
	const char *conninfo;
	const char *listen, *socket_path; /* see base/server/site.h */
	const char *name;
	const char *name_header;
	struct str secret;  /* it may be absent */
	const char *origin; /* as browsers see the web UI; NULL takes it from the Host header */
};

/* Serves in threads of its own until ui_free(). ST_INVALID: the setup, the schema or the login
 * is wrong. ST_DOWN: the database does not answer, or the address is taken. */
enum status ui_open(const struct ui_setup *, struct ui **out, struct err *err) MUST_CHECK;
void ui_free(struct ui *);
const char *ui_address(const struct ui *); /* lives as long as the web UI */

#endif
