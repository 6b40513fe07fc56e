/*
 * core/check/link.h - finds the links and email addresses in a text.
 *
 * The text may come from an attacker, so a link is whatever a browser or an email client would
 * follow: a scheme with or without slashes, "//host" as a link target, "www.", or a bare host under
 * any top-level domain. Full-width and invisible characters do not hide one. "mailto:" is not part
 * of the address that follows it.
 *
 *	struct link_finder finder = {.arena = a, .text = text};
 *	for (struct link link; link_next(&finder, &link);)
 *		...
 *
 * Time and memory are linear in the length of the text, which must be valid UTF-8.
 * check/evidence.h tells whether a job vouches for a link.
 */
#ifndef CHECK_LINK_H
#define CHECK_LINK_H

#include "base/core/arena.h"

enum link_kind {
	LINK_URL,
	LINK_EMAIL,
	LINK_WITH_USER, /* https://bank.example@evil.example, which disguises its host */
	LINK_SCRIPT,	/* javascript:, data: or the like as a link target */
	LINK_PHONE,	/* tel: or sms:, whose key is the number without its separators */
};

struct link {
	enum link_kind kind;
	struct span span; /* without the punctuation and markup around it; a script's scheme only */

	/* The host as written and after text_fold(). Punycode is not decoded. For the last three
	 * kinds, this is the part that a message should quote. */
	struct span host_span;
	struct str host;

	/* The same for equal links: "example.com/Pay" for "HTTPS://www.Example.com/Pay/". */
	struct str key;
};

/* The caller sets the first group and zeroes the rest. */
struct link_finder {
	struct arena *arena; /* for the strings of the links, and for temporary ones */
	struct str text;
	bool with_phones; /* LINK_PHONE is found too */

	size_t at;
	size_t prose_end, no_email_end, no_host_end, no_user_end; /* of searches not to repeat */
};

/* Finds the next link, or returns false. Links never overlap: a URL in the query of another ends
 * the outer one. */
bool link_next(struct link_finder *, struct link *out);

/* Whether @text contains a link or an email address. */
bool link_occurs_in(struct str text);

/* Whether the link is only a domain name, which may also be a company's name: "Shoply.com". */
bool link_is_bare_domain(const struct link *);

/* Returns a folded host without a leading "www.", which is the key of a link to that host. */
struct str link_site(struct str host);

#endif
