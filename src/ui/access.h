/*
 * ui/access.h - who may use the web UI, and under which name.
 */
#ifndef UI_ACCESS_H
#define UI_ACCESS_H

#include "request.h"

/* ST_INVALID: the setup would let anybody choose a name, or a value has the wrong form. */
enum status access_check_setup(const struct ui_setup *, struct err *err) MUST_CHECK;

/* Judges a request by its headers. Returns why it is refused, or NULL. */
const char *access_denial(const struct ui_setup *, struct exchange *);

/* These are for admitted requests. The strings live as long as the exchange. */
const char *access_reviewer(const struct ui_setup *, struct exchange *);
/* Each form carries this token, which another site cannot know. That prevents forged requests. */
const char *access_token(const struct ui_request *);
bool access_has_token(const struct ui_request *);

#endif
