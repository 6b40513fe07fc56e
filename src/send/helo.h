/*
 * send/helo.h - the name by which we greet the relay (RFC 5321, sections 2.3.5 and 4.1.3).
 */
#ifndef SEND_HELO_H
#define SEND_HELO_H

#include "io/config/settings.h"

/* Returns the relay's URL with that name as its path, where libcurl looks for it. Without a path,
 * libcurl would send the host's name without its domain. It may block on DNS. */
const char *helo_url(struct arena *a, const struct smtp_settings *);

#endif
