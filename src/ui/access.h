/*
 * ui/access.h - decides who may use the web UI, and under which name.
 */
#ifndef UI_ACCESS_H
#define UI_ACCESS_H

#include "request.h"

/* ST_INVALID: the setup would let clients choose their own name, or a value is malformed. */
enum status access_check_setup(const struct ui_setup *, struct err *err);

/* Checks the headers of a request. Returns the reason for rejecting it, or NULL. */
const char *access_denial(const struct ui_setup *, struct http_exchange *);

/* Returns the secret path under which a published web UI is served, in @a, or else "". */
struct str access_new_root(const struct ui_setup *, struct arena *a);
/* Returns false if the request's path does not begin with the root. */
bool access_remove_root(const struct ui *, struct http_exchange *);
/* Returns a rendered template with the root before the path of each link, in the arena. */
struct str access_add_root(const struct ui_request *, struct str html);

/* Whether the request has the login cookie, or needs none. */
bool access_is_logged_in(const struct ui *, struct http_exchange *);
/* If the request is a GET with the login token in its query, responds with the login cookie and a
 * redirect, and returns true. */
bool access_log_in(const struct ui *, struct http_exchange *);

/* For accepted requests only. The strings live as long as the exchange. */
const char *access_reviewer(const struct ui_setup *, struct http_exchange *);
bool access_is_operator(const struct ui_setup *, const char *name);
/* The CSRF token that every form must include. */
const char *access_token(const struct ui_request *);
bool access_has_token(const struct ui_request *);

#endif
