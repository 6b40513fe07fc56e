/*
 * core/check/link/host.h - reads the host of a link. Offsets are bytes of the finder's text.
 */
#ifndef CHECK_LINK_HOST_H
#define CHECK_LINK_HOST_H

#include "chars.h"

struct host {
	size_t at, end;	   /* equal if there is no host */
	size_t last_label; /* equal to `at` if there is only one */
};

/* Reads a bare host, or the host of an email address. */
struct host host_read(struct link_finder *, size_t at);

/* Reads a host that follows a scheme or begins with "www.". */
struct host host_read_in_url(struct link_finder *, size_t at);

/* Whether a slash and a letter follow the host. */
bool host_has_path(const struct link_finder *, size_t host_end);

/* Whether a bare host without a path is more likely an abbreviation. */
bool host_is_prose(struct link_finder *, struct host);

/* Whether the label is in the public suffix list, or is reserved like "example". */
bool is_top_level_domain(struct link_finder *, size_t from, size_t to);

#endif
