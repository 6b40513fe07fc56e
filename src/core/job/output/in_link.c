/*
 * core/job/output/in_link.c - encodes a value that a template prints in the path or query of a
 * link.
 *
 * Only the template's own text and `url` variables can begin such a link. A value in a host is not
 * encoded, so the rule in printed.c sees where the link would lead.
 */
#include "printed.h"

#include "base/text/text.h"
#include "core/check/link.h"
#include "core/job/variables.h"

/* These end the markup around a link. */
#define CLOSERS "\"<>`|)]"
/* Ends a link that was cut short, and closes its brackets. */
#define ANY_END "x))))"

/* Returns what follows the last space of @text, which may be the HTML of a layout. */
static struct str last_word(struct str text)
{
	size_t at = text.n;

	while (at > 0 && !text_is_among(text.p[at - 1], " \t\r\n") &&
	       !str_ends(str_sub(text, 0, at), STR_OF("&nbsp;")))
		at--;
	return str_sub(text, at, text.n);
}

/* The finder takes an apostrophe or Japanese for the end of a link, but a link that has not been
 * closed goes on if its text asks for a value. */
static bool asks_for_value(struct str rest_of_word)
{
	return !str_has_any(rest_of_word, CLOSERS) &&
	       (str_ends(rest_of_word, STR_OF("=")) || str_ends(rest_of_word, STR_OF("/")));
}

/* Returns the link from its start if a value after @word is in its path or query; else absent. */
static struct str open_link(struct arena *a, struct str word)
{
	static const char *const starts[] = {"mailto:", "](tel:", "](sms:", "<tel:", nullptr};
	struct link_finder finder = {.arena = a,
				     .text = arena_printf(a, "%.*s" ANY_END, STR_ARG(word))};

	for (const char *const *start = starts; *start; start++) {
		const int64_t at = str_find(word, str_c(*start), 0);
		const struct str link = str_sub(word, at + strspn(*start, "](<"), word.n);

		if (at >= 0 && !str_has_any(link, CLOSERS))
			return link;
	}
	for (struct link link; str_has_any(word, "/?#") && link_next(&finder, &link);) {
		const struct str path = str_sub(word, (size_t)span_end(link.host_span), word.n);

		if (link.kind == LINK_URL && text_is_among(text_at(path, 0), ":/?#") &&
		    str_has_any(path, "/?#") &&
		    (span_end(link.span) > (int64_t)word.n || asks_for_value(path)))
			return str_sub(word, (size_t)link.span.at, word.n);
	}
	return str_c(nullptr);
}

struct str printed_link_before(struct arena *a, const struct job *job, struct str before, int item)
{
	struct str word = STR(""), rest = before;

	for (struct placeholder p; placeholder_next(&rest, &p); before = rest) {
		const struct job_variable *v = variables_find(job, p.name, item);

		word = last_word(arena_printf(a, "%.*s%.*s", STR_ARG(word),
					      (int)(p.whole.p - before.p), before.p));

		const bool begins_link =
			v && v->typed.type == VARIABLE_URL && !open_link(a, word).p;

		word = arena_printf(a, "%.*s%s", STR_ARG(word),
				    begins_link ? v->typed.value.p : "x");
	}
	return open_link(a, last_word(arena_printf(a, "%.*s%.*s", STR_ARG(word), STR_ARG(rest))));
}

struct str printed_in_link(struct arena *a, const struct variable *v, struct str link)
{
	const char *plain = "";

	if (v->type == VARIABLE_URL)
		return v->value;
	if (str_starts(link, "mailto:") && !str_has(link, "?"))
		plain = "@";
	else if ((str_starts(link, "tel:") || str_starts(link, "sms:")) && !str_has(link, "?"))
		plain = "+";
	return text_percent_encode(a, v->exact.p ? v->exact : printed_text(a, v->value), plain);
}
