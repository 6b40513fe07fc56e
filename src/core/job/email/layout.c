/*
 * core/job/email/layout.c - validates the places of a layout's placeholders, and fills them in.
 */
#include "layout.h"

#include "base/format/template.h"
#include "base/text/text.h"
#include "body.h"
#include "core/job/email.h"
#include "core/job/output/printed.h"
#include "html.h"

#include <ctype.h>

enum { QUOTED_BYTES_MAX = 40 };

/* The members of struct layout_values. The last three are single words that we choose. */
enum { OWN_BODY, OWN_SUBJECT, OWN_LANG, OWN_DIR, OWN_ALIGN };
static const char *const own_names[] = {"body", "subject", "lang", "dir", "align", nullptr};

static struct str before(struct str text, const struct placeholder *p)
{
	return (struct str){text.p, (size_t)(p->whole.p - text.p)};
}

const struct declaration *placeholder_declaration(const struct profile *profile,
						  const struct placeholder *p, bool *is_list,
						  struct err *err)
{
	static const struct declaration today = {STR(TODAY_VARIABLE), .value.type = VARIABLE_DATE};
	const struct declaration *list, *found = declarations_find(profile, p->name, &list);

	if (!p->name.n || str_has_any(p->name, "{}\n"))
		return ERR_SET(err, nullptr, "\"%.*s\" is not a placeholder; write {{NAME}}",
			       STR_ARG(str_cut(p->whole, QUOTED_BYTES_MAX)));
	if (!profile->n_variable)
		return ERR_SET(err, nullptr,
			       "\"%.*s\" is not declared; add it to the profile's "
			       "`variables`",
			       STR_ARG(p->name));
	if (!declarations_allow(profile, p->name, USE_IN_TEMPLATE, err))
		return nullptr;
	if (is_list)
		*is_list = list;
	else if (list)
		return ERR_SET(err, nullptr, "{{%.*s}} is a list; name a single value",
			       STR_ARG(p->name));
	return found ? found : &today;
}

static const struct job_variable *value_of(const struct job *job, struct str name)
{
	const struct job_variable *v = variables_find(job, name, -1);

	return v && v->typed.value.n ? v : nullptr; /* a default may be empty */
}

/* ---- URLs ---- */

/* Whether no text after @url can change its scheme or its host. */
static bool has_fixed_host(struct str url)
{
	struct str scheme;
	size_t n = 0;

	if (str_starts(url, "mailto:") || str_starts(url, "tel:"))
		return true;
	if (!str_part(&url, "://", &scheme) || !(str_is(scheme, "https") || str_is(scheme, "http")))
		return false;
	while (n < url.n && (isalnum((unsigned char)url.p[n]) || !isascii(url.p[n]) ||
			     text_is_among(url.p[n], "-._:")))
		n++;
	return n > 0 && n < url.n && text_is_among(url.p[n], "/?#");
}

static bool fits_url(struct str url, const struct placeholder *p, enum variable_type type,
		     struct err *err)
{
	if (p->whole.p == url.p ? type == VARIABLE_URL : has_fixed_host(before(url, p)))
		return true;
	return ERR_SET(err, false,
		       "{{%.*s}} could change where the link leads; use a variable of type url as "
		       "the whole link, or begin with a fixed host, as in https://example.com/",
		       STR_ARG(p->name));
}

bool url_validate(const struct profile *profile, struct str url, struct err *err)
{
	struct str rest = url;

	for (struct placeholder p; placeholder_next(&rest, &p);) {
		const struct declaration *d = placeholder_declaration(profile, &p, nullptr, err);

		if (!d || !fits_url(url, &p, d->value.type, err))
			return false;
	}
	return true;
}

struct str url_fill(struct arena *a, const struct job *job, struct str url)
{
	struct str filled = STR(""), rest = url, from = url;

	for (struct placeholder p; placeholder_next(&rest, &p); from = rest) {
		const struct job_variable *v = value_of(job, p.name);

		if (!v)
			return str_c(nullptr);
		const struct str value = printed_in_link(a, &v->typed, before(url, &p));

		filled = arena_printf(a, "%s%.*s%.*s", filled.p, STR_ARG(before(from, &p)),
				      STR_ARG(value));
	}
	return arena_printf(a, "%s%.*s", filled.p, STR_ARG(rest));
}

/* ---- validation ---- */

static bool fits_place(struct html_part part, const struct placeholder *p, enum variable_type type,
		       struct err *err)
{
	static const char *const unsafe[] = {
		[HTML_ATTRIBUTE] = "an attribute that cannot safely hold a value",
		[HTML_RAW] = "a style, a script or another element that is not text",
		[HTML_COMMENT] = "a comment",
		[HTML_TAG] = "a tag, outside of quotes"};
	const int own = str_among(p->name, own_names);

	if (own == OWN_BODY && part.place != HTML_TEXT)
		return ERR_SET(err, false, "{{body}} is HTML; put it into an element such as <td>");
	if (part.place == HTML_URL)
		return fits_url(part.text, p, type, err);
	if (!unsafe[part.place] || (own >= OWN_LANG && part.place != HTML_TAG))
		return true;
	return ERR_SET(err, false,
		       "{{%.*s}} is in %s; put it in text, or in the quoted value of alt, title, "
		       "<a href> or <img src>",
		       STR_ARG(p->name), unsafe[part.place]);
}

/* Leaving out the line must not change the place of anything else. */
static bool may_lose_line(struct str html, const struct placeholder *p, struct err *err)
{
	struct str head = before(html, p), line;

	while (head.n && head.p[head.n - 1] != '\n')
		head.n--;
	str_part(&(struct str){html.p + head.n, html.n - head.n}, "\n", &line);
	bool is_whole = html_ends_in_text(head) && html_ends_in_text(line);

	for (struct placeholder other; placeholder_next(&line, &other);)
		is_whole &= !str_is(other.name, own_names[OWN_BODY]);
	return is_whole ||
	       ERR_SET(err, false,
		       "{{%.*s}} is optional, so its line may be left out; put its whole element "
		       "on one line, without {{body}}, or give the variable a default",
		       STR_ARG(p->name));
}

static bool is_placeholder_valid(const struct profile *profile, struct html_part part,
				 const struct placeholder *p, struct err *err)
{
	if (p->name.n && str_has(p->whole, "\n")) /* layout_lines() would not find it */
		return ERR_SET(err, false, "a placeholder has a line break; put it on one line");
	if (str_among(p->name, own_names) >= 0)
		return fits_place(part, p, VARIABLE_STRING, err);
	const struct declaration *d = placeholder_declaration(profile, p, nullptr, err);

	return d && fits_place(part, p, d->value.type, err) &&
	       (!d->value.is_optional || d->value.default_value.n ||
		may_lose_line(profile->send->layout, p, err));
}

bool email_validate_layout(const struct profile *profile, struct err *err)
{
	const struct str html = profile->send->layout;
	struct html_scanner scanner = {.rest = html};
	int n_body = 0;

	for (struct html_part part; html_next(&scanner, &part);) {
		struct str rest = part.text;

		for (struct placeholder p; placeholder_next(&rest, &p);) {
			n_body += str_is(p.name, own_names[OWN_BODY]);
			if (n_body > 1)
				(void)err_set(err, ST_INVALID,
					      "{{body}} is used twice; remove one");
			else if (is_placeholder_valid(profile, part, &p, err))
				continue;
			err_at(err, "line %zu: ", str_count(before(html, &p), '\n') + 1);
			return false;
		}
	}
	return n_body ||
	       ERR_SET(err, false, "{{body}} is missing; add it where the email's text belongs");
}

/* ---- filling ---- */

struct filler {
	struct screening *s;
	const struct layout_values *own;
	struct buf html;
	struct buf seen;    /* the text that a reader sees, with a line break for each tag */
	struct buf printed; /* of struct printed, with spans in `seen` */
};

struct str layout_lines(struct arena *a, const struct job *job, struct str html)
{
	struct buf out = BUF(SIZE_MAX / 2);

	for (struct str line; str_part(&html, "\n", &line);) {
		struct str rest = line;
		bool is_complete = true;

		for (struct placeholder p; placeholder_next(&rest, &p);)
			is_complete &= str_among(p.name, own_names) >= 0 || value_of(job, p.name);
		if (is_complete)
			buf_put(&out, line.p, line.n + (html.p != nullptr));
	}
	return arena_take(a, &out);
}

static void put_value(struct filler *f, struct html_part part, const struct placeholder *p)
{
	const struct str own_values[] = {f->own->body, f->own->subject, f->own->lang, f->own->dir,
					 f->own->align};
	const int own = str_among(p->name, own_names);
	const struct job_variable *v = own < 0 ? value_of(f->s->job, p->name) : nullptr;
	const struct variable typed = v ? v->typed : (struct variable){.value = own_values[own]};
	struct arena *a = f->s->scratch;
	const struct str head = before(part.text, p);
	const struct str link =
		part.place == HTML_URL ? head : printed_link_before(a, f->s->job, head, -1);
	struct str value = v ? printed_text(a, typed.value) : typed.value;

	if (link.p && own != OWN_BODY)
		value = printed_in_link(a, &typed, link);
	if (own == OWN_BODY)
		buf_str(&f->html, value);
	else if (part.place == HTML_TEXT)
		body_put_lines(&f->html, value);
	else
		template_escape(&f->html, value);
	if (!v || (part.place == HTML_URL && typed.type != VARIABLE_URL))
		return;
	buf_put(&f->printed, &(struct printed){v, {(int64_t)f->seen.n, (int64_t)value.n}},
		sizeof(struct printed));
	buf_str(&f->seen, value);
}

static void put_fixed(struct filler *f, enum html_place place, struct str text)
{
	buf_str(&f->html, text);
	if (place == HTML_TEXT || place == HTML_LABEL)
		buf_str(&f->seen, text);
}

struct str layout_fill(struct screening *s, const struct layout_values *own)
{
	struct filler f = {s, own, BUF(SIZE_MAX / 2), BUF(SIZE_MAX / 2), BUF(SIZE_MAX / 2)};
	struct arena *a = s->scratch;
	struct html_scanner scanner = {.rest = layout_lines(a, s->job, s->profile->send->layout)};

	for (struct html_part part; html_next(&scanner, &part); buf_putc(&f.seen, '\n')) {
		struct str rest = part.text, from = rest;

		for (struct placeholder p; placeholder_next(&rest, &p); from = rest) {
			put_fixed(&f, part.place, before(from, &p));
			put_value(&f, part, &p);
		}
		put_fixed(&f, part.place, rest);
	}
	const int n = (int)(f.printed.n / sizeof(struct printed));
	const struct rendered seen = {STR("send.layout"), .text = arena_take(a, &f.seen),
				      (const void *)arena_take(a, &f.printed).p, n};
	const struct str html = arena_take(a, &f.html);

	return printed_validate(s, &seen) ? html : str_c(nullptr);
}
