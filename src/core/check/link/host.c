/*
 * core/check/link/host.c - decides where a host name ends, and whether it is one at all.
 *
 * People and browsers disagree about both. After a scheme, the host reaches as far as a browser
 * would read, because an attacker may have written it. A bare host ends where a person would see
 * its end, because most dots between words are missing spaces and abbreviations.
 */
#include "host.h"

#include <libpsl.h>
#include <stdio.h>
#include <sys/param.h>

enum { LABEL_BYTES_MAX = 63, SHORT_WORD_MAX = 3 };

/* RFC 2606. The public suffix list omits them. */
static const char *const reserved_domains[] = {"example", "test", "invalid", "localhost", nullptr};
/* Hosts that are nearly always words. */
static const char *const words[] = {"asp.net", "vb.net", "dr.med", "gent.ma", "gent.mo", nullptr};

bool is_top_level_domain(struct link_finder *f, size_t from, size_t to)
{
	const int listed = PSL_TYPE_ICANN | PSL_TYPE_NO_STAR_RULE;
	const struct str label = folded(f, from, to);
	char name[sizeof("co.") + LABEL_BYTES_MAX];

	if (label.n < 2 || label.n > LABEL_BYTES_MAX)
		return false;
	/* For domains such as .za and .ck, the list has only the second level or a wildcard. */
	snprintf(name, sizeof(name), "co.%.*s", STR_ARG(label));
	return psl_is_public_suffix2(psl_builtin(), name + strlen("co."), listed) ||
	       psl_is_public_suffix2(psl_builtin(), name, listed) ||
	       str_among(label, reserved_domains) >= 0;
}

/* Whether the word at @at begins with a capital and continues in lowercase. */
static bool is_capitalized(const struct link_finder *f, size_t at)
{
	const struct link_char first = peek(f, at);

	return text_is_upper(first.c) && !text_is_upper(peek(f, first.end).c);
}

bool host_has_path(const struct link_finder *f, size_t host_end)
{
	const struct link_char slash = peek(f, host_end);

	return slash.c == '/' && is_letter(peek(f, slash.end));
}

/* Whether an ideographic period, which browsers read as a dot, is one in "evil。com/pay". */
static bool hides_dot(const struct link_finder *f, struct link_char period)
{
	const struct link_char next = peek(f, period.end);

	return is_ideographic_period(period) && next.c >= 'a' && next.c <= 'z' &&
	       host_has_path(f, word_end(f, period.end, ""));
}

/* Whether a dot is followed by a new sentence without a space, rather than by another label. */
static bool ends_sentence(struct link_finder *f, struct host host, size_t next)
{
	const size_t end = word_end(f, next, "-");

	return (is_capitalized(f, next) || peek(f, next).class == CHAR_SCRIPT) &&
	       host.last_label > host.at && is_top_level_domain(f, host.last_label, host.end) &&
	       !is_top_level_domain(f, next, end) &&
	       !(peek(f, end).c == '.' && is_letter(peek(f, peek(f, end).end)));
}

/* Reads the labels that dots join at @at. A host @in_url can have more kinds of characters. */
static struct host read_labels(struct link_finder *f, size_t at, bool in_url)
{
	const char *joiners = in_url ? "-_%" : "-";
	struct host host = {at, word_end(f, at, joiners), at};

	while (host.end > at) {
		const struct link_char dot = peek(f, host.end);

		if ((dot.c != '.' && !hides_dot(f, dot)) || !is_letter(peek(f, dot.end)) ||
		    (!in_url && ends_sentence(f, host, dot.end)))
			break;
		host.last_label = dot.end;
		host.end = word_end(f, dot.end, joiners);
	}

	/* Many languages attach a word or an ending with a hyphen: "example.de-Konto". */
	const size_t stem_end = word_end(f, host.last_label, "");

	if (host.last_label > at && stem_end < host.end && peek(f, stem_end).c == '-' &&
	    is_top_level_domain(f, host.last_label, stem_end))
		host.end = stem_end;
	return host;
}

struct host host_read(struct link_finder *f, size_t at)
{
	return read_labels(f, at, false);
}

/* A browser reads on where a person sees the end of a host, as in "https://a.com語.evil.com". This
 * extends @host to the last top-level domain that a browser would reach. */
static void extend_host(struct link_finder *f, struct host *host)
{
	bool in_sentence = host->last_label > host->at; /* one that a 。 may end here */

	for (struct link_char ch = peek(f, host->end), next;; ch = next) {
		const bool is_dot = ch.c == '.' || is_ideographic_period(ch);

		if (!is_dot && ch.class == CHAR_BREAK && !is_among(ch, "-_%+~&=$"))
			return;
		if (ch.class != CHAR_ALPHABET && skip(f, ch.end, "www.") > ch.end)
			return; /* a link of its own */
		next = peek(f, ch.end);
		in_sentence = in_sentence || ch.class == CHAR_SCRIPT;
		if (!is_dot || !is_letter(next))
			continue;

		const size_t end = word_end(f, ch.end, "");
		const bool is_new_sentence = in_sentence && ch.c != '.' && !host_has_path(f, end);

		if (!is_new_sentence && is_top_level_domain(f, ch.end, end))
			*host = (struct host){host->at, end, ch.end};
		in_sentence = false;
	}
}

struct host host_read_in_url(struct link_finder *f, size_t at)
{
	struct link_char ch = peek(f, at);

	/* An IPv6 address */
	if (ch.c == '[') {
		do
			ch = peek(f, ch.end);
		while (is_among(ch, "0123456789abcdefABCDEF:."));
		if (ch.c == ']')
			return (struct host){at, ch.end, at};
	}

	struct host host = read_labels(f, peek(f, at).c == '%' ? peek(f, at).end : at, true);

	host.at = at;
	extend_host(f, &host);
	return host;
}

bool host_is_prose(struct link_finder *f, struct host host)
{
	const struct str name = folded(f, host.at, host.end);
	int longest = 0, letters = 0;
	bool is_lowercase = true;

	if (str_among(name, words) >= 0)
		return true;
	if (skip(f, host.last_label, "com") == host.end)
		return false;
	for (struct link_char ch = peek(f, host.at); ch.end < host.last_label;
	     ch = peek(f, ch.end)) {
		letters = ch.c == '.' ? 0 : letters + 1;
		longest = MAX(letters, longest);
		is_lowercase = is_lowercase && ch.c < 0x80 && !isupper(ch.c);
	}
	if (longest == 1 && (!is_lowercase || peek(f, host.end).c == '.'))
		return true;		    /* "S.A.de C.V.", "m.in." */
	return longest <= SHORT_WORD_MAX && /* "Co.Ltd", "1.Open" */
	       (is_capitalized(f, host.last_label) ||
		peek(f, host.last_label).class == CHAR_SCRIPT);
}
