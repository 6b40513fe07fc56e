/*
 * core/job/email/html.c - a tokenizer for layouts, after section 13.2.5 of the HTML standard.
 */
#include "html.h"

#include <ctype.h>
#include <strings.h>

#define SPACE " \t\r\n\f"
#define ONE_OF(name, ...) is_one_of((name), (const char *const[]){__VA_ARGS__, nullptr})

static bool is_one_of(struct str name, const char *const *names)
{
	while (*names && (name.n != strlen(*names) || strncasecmp(name.p, *names, name.n) != 0))
		names++;
	return *names;
}

static bool has_at(struct str text, size_t at, const char *set)
{
	return at < text.n && strchr(set, text.p[at]);
}

static size_t skip_over(struct str text, size_t at, const char *set)
{
	while (has_at(text, at, set))
		at++;
	return at;
}

static size_t skip_to(struct str text, size_t at, const char *set)
{
	while (at < text.n && !has_at(text, at, set))
		at++;
	return at;
}

static struct html_part take(struct html_scanner *s, enum html_place place, size_t n)
{
	const struct html_part part = {place, str_sub(s->rest, 0, n)};

	s->rest = str_sub(s->rest, n, s->rest.n);
	return part;
}

/* A comment that is never closed leaves the scanner in a tag. */
static struct html_part take_comment(struct html_scanner *s)
{
	const bool is_real = str_starts(s->rest, "<!--");
	size_t end = skip_to(s->rest, 0, ">");

	while (is_real && end < s->rest.n && !str_ends(str_sub(s->rest, 0, end), STR_OF("--")) &&
	       !str_ends(str_sub(s->rest, strlen("<!--"), end - strlen("<!--")), STR_OF("--!")))
		end = skip_to(s->rest, end + 1, ">");
	if (end == s->rest.n)
		s->state = HTML_IN_TAG;
	return take(s, is_real ? HTML_COMMENT : HTML_TAG, end + 1);
}

static struct html_part next_between_tags(struct html_scanner *s)
{
	const size_t name_at = 1 + has_at(s->rest, 1, "/");

	if (s->rest.p[0] != '<')
		return take(s, HTML_TEXT, skip_to(s->rest, 0, "<"));
	if (name_at < s->rest.n && isalpha((unsigned char)s->rest.p[name_at])) {
		s->tag = str_sub(s->rest, 1, skip_to(s->rest, name_at, SPACE "/>") - 1);
		s->state = HTML_IN_TAG;
		return take(s, HTML_TAG, 1 + s->tag.n);
	}
	/* Before a placeholder, the value would be the name of a tag. */
	return has_at(s->rest, 1, "!?/{") ? take_comment(s) : take(s, HTML_TEXT, 1);
}

/* Takes the end of the tag, or one attribute up to its opening quote. */
static struct html_part next_in_tag(struct html_scanner *s)
{
	size_t at = skip_over(s->rest, 0, SPACE "/");

	if (has_at(s->rest, at, ">")) {
		s->state = ONE_OF(s->tag, "title", "style", "script", "textarea", "xmp", "iframe",
				  "noembed", "noframes", "noscript", "plaintext", "svg", "math")
				   ? HTML_IN_RAW
				   : HTML_BETWEEN_TAGS;
		return take(s, HTML_TAG, at + 1);
	}
	s->attribute = str_sub(s->rest, at, skip_to(s->rest, at + 1, SPACE "/>=") - at);
	at = skip_over(s->rest, at + s->attribute.n, SPACE);
	if (!has_at(s->rest, at, "="))
		return take(s, HTML_TAG, at);
	at = skip_over(s->rest, at + 1, SPACE);
	if (!has_at(s->rest, at, "\"'"))
		return take(s, HTML_TAG, skip_to(s->rest, at, SPACE ">"));
	s->quote = s->rest.p[at];
	s->state = HTML_IN_VALUE;
	return take(s, HTML_TAG, at + 1);
}

static struct html_part next_in_value(struct html_scanner *s)
{
	const size_t n = skip_to(s->rest, 0, (char[]){s->quote, '\0'});

	s->state = HTML_AT_QUOTE;
	if ((ONE_OF(s->tag, "a") && ONE_OF(s->attribute, "href")) ||
	    (ONE_OF(s->tag, "img") && ONE_OF(s->attribute, "src")))
		return take(s, HTML_URL, n);
	return take(
		s, ONE_OF(s->attribute, "alt", "title", "aria-label") ? HTML_LABEL : HTML_ATTRIBUTE,
		n);
}

/* Where a script ends depends on its content, so here it never does. */
static struct html_part next_in_raw(struct html_scanner *s)
{
	int64_t at = ONE_OF(s->tag, "script", "plaintext") ? -1 : 0;

	for (; at >= 0 && (at = str_find(s->rest, STR_OF("</"), (size_t)at)) >= 0; at++) {
		const struct str name = str_sub(s->rest, (size_t)at + strlen("</"), s->rest.n);

		if (has_at(name, s->tag.n, SPACE "/>") &&
		    strncasecmp(name.p, s->tag.p, s->tag.n) == 0) {
			s->state = HTML_BETWEEN_TAGS;
			break;
		}
	}
	return take(s, ONE_OF(s->tag, "title") ? HTML_LABEL : HTML_RAW,
		    at < 0 ? s->rest.n : (size_t)at);
}

bool html_next(struct html_scanner *s, struct html_part *out)
{
	if (s->rest.n == 0)
		return false;
	switch (s->state) {
	case HTML_BETWEEN_TAGS:
		*out = next_between_tags(s);
		break;
	case HTML_IN_TAG:
		*out = next_in_tag(s);
		break;
	case HTML_IN_VALUE:
		*out = next_in_value(s);
		break;
	case HTML_AT_QUOTE:
		s->state = HTML_IN_TAG;
		*out = take(s, HTML_TAG, 1);
		break;
	case HTML_IN_RAW:
		*out = next_in_raw(s);
		break;
	}
	return true;
}

bool html_ends_in_text(struct str html)
{
	struct html_scanner scanner = {.rest = html};

	for (struct html_part part; html_next(&scanner, &part);)
		continue;
	return scanner.state == HTML_BETWEEN_TAGS;
}
