/*
 * core/job/output/printed.c - the rule for the values that a template prints.
 *
 * Strangers write these values, no critic reads them, and the reader takes them for the sender's
 * own words. So a value must pass the hard checks, and may only fill its place: it adds no link,
 * header, recipient or list item. What may be honest, such as a bare domain or a line that looks
 * like one of the template, sends the job to review.
 *
 * The rule is applied to the rendered text, because a value that is harmless by itself may not be
 * next to the template's text, another value or the draft.
 */
#include "printed.h"

#include "base/text/text.h"

#include <sys/param.h>

/* Fields with these names become email headers. */
static const char *const address_headers[] = {"to",	"cc",	    "bcc",	"from",
					      "sender", "reply_to", "reply-to", nullptr};

struct inspection {
	struct screening *s;
	const struct rendered *field;
	struct str *wording; /* of the template's lines; NULL until it is needed */
	int n_wording;
};

static bool reject(const struct inspection *in, const struct printed *p, const char *why)
{
	return ERR_IN_VARIABLE(in->s->err, false, p->variable->typed.name,
			       "in the template for %.*s, it %s", STR_ARG(in->field->field), why);
}

static bool overlaps(const struct printed *p, struct span span)
{
	return span_overlap(p->span, span).n > 0;
}

/* Returns the first value that has a part in @span, or NULL. */
static const struct printed *printed_in(const struct rendered *field, struct span span)
{
	int low = 0, high = field->n_printed;

	while (low < high) {
		const int middle = (low + high) / 2;

		if (span_end(field->printed[middle].span) <= span.at)
			low = middle + 1;
		else
			high = middle;
	}
	return low < field->n_printed && overlaps(&field->printed[low], span) ? &field->printed[low]
									      : nullptr;
}

/* ---- characters ---- */

bool is_line_break(int32_t c)
{
	return (c >= '\n' && c <= '\r') || c == 0x85 || c == 0x2028 || c == 0x2029;
}

/* Includes the characters that override the direction of the text after them. */
static bool has_control(struct str text)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if ((text_is_control(c) && !(c >= '\t' && c <= '\r')) ||
		    (c >= 0x202A && c <= 0x202E) || (c >= 0x2066 && c <= 0x2069))
			return true;
	return false;
}

/* Like str_part(), for every kind of line break. rest->p is NULL after the last line. */
static bool next_line(struct str *rest, struct str *line)
{
	size_t end = 0, next = 0;
	int32_t c;

	if (!rest->p)
		return false;
	while ((c = text_next(*rest, &next)) >= 0 && !is_line_break(c))
		end = next;
	next += c == '\r' && text_at(*rest, next) == '\n';
	*line = (struct str){rest->p, end};
	*rest = c < 0 ? str_c(nullptr) : (struct str){rest->p + next, rest->n - next};
	return true;
}

static struct str first_line(struct str text)
{
	struct str line = text;

	next_line(&text, &line);
	return line;
}

static bool has_line_break(struct str text)
{
	return first_line(text).n < text.n;
}

bool is_blank(struct str line)
{
	int32_t c;

	for (size_t at = 0; (c = text_next(line, &at)) >= 0;)
		if (!text_is_space(c) && !text_is_unprintable(c))
			return false;
	return true;
}

struct str printed_text(struct arena *a, struct str value)
{
	struct buf out = BUF(value.n + 1);

	if (!has_line_break(value))
		return value;
	for (struct str rest = value, line; next_line(&rest, &line);)
		if (line.p == value.p || !is_blank(line))
			buf_put(&out, line.p, rest.p ? (size_t)(rest.p - line.p) : line.n);
	return arena_take(a, &out);
}

/* ---- headers ---- */

bool is_address_header(struct arena *scratch, struct str field)
{
	return str_among(text_lower(scratch, field), address_headers) >= 0;
}

static bool is_header_safe(const struct inspection *in)
{
	const struct rendered *field = in->field;
	const struct str name = text_lower(in->s->scratch, field->field);
	const bool has_addresses = is_address_header(in->s->scratch, name);
	const struct printed *p;

	if (!has_addresses && !str_is(name, "subject"))
		return true;
	for (p = field->printed; p < field->printed + field->n_printed; p++) {
		const struct variable *v = &p->variable->typed;

		if (has_line_break(v->value))
			return reject(in, p, "would add a header; remove the line break");
		if (has_addresses && v->type != VARIABLE_EMAIL &&
		    str_has_any(v->value, ",;:<>@\"\\"))
			return reject(
				in, p,
				"could add a recipient; remove , ; : < > @ \" and \\ from it");
	}
	for (struct span word = {0, 0};;) {
		const size_t from = (size_t)span_end(word);

		word = text_encoded_word(str_sub(field->text, from, field->text.n));
		word.at += (int64_t)from;
		if (word.n == 0)
			return true;
		if ((p = printed_in(field, word)))
			return reject(in, p,
				      "is part of an encoded word (=?...?=), which can add a "
				      "header; remove that part");
	}
}

/* ---- links ---- */

/* Returns the last two labels of the host, which decide whose site it is. */
static struct span site_of(struct str text, const struct link *link)
{
	const int64_t end = span_end(link->host_span);
	int64_t at = end;

	if (link->kind != LINK_URL && link->kind != LINK_EMAIL)
		return link->span;
	for (int n_dot = 0; at > link->host_span.at; at--)
		if (text.p[at - 1] == '.' && ++n_dot == 2)
			break;
	return span_between(at, end);
}

/* Whether the link's host lies within a value whose type allows such a link. */
static bool is_declared(const struct printed *p, const struct link *link)
{
	const enum variable_type type = p->variable->typed.type;

	if (span_overlap(p->span, link->host_span).n != link->host_span.n)
		return false;
	if (link->kind == LINK_EMAIL)
		return type == VARIABLE_EMAIL && span_end(link->host_span) == span_end(p->span);
	if (is_free_text(&p->variable->typed))
		return link_is_bare_domain(link);
	return link->kind == LINK_URL && type == VARIABLE_URL;
}

/* Returns the value that begins where the link's host ends, unless it ends the host for every
 * reader. The finder stops at "。", for example, but a browser reads it as a dot. */
static const struct printed *extends_host(const struct rendered *field, const struct link *link)
{
	const int64_t end = span_end(link->host_span);
	const struct printed *p = printed_in(field, (struct span){end, 1});

	if (link->host_span.n == 0 || !p || p->span.at != end)
		return nullptr;
	return text_is_among(field->text.p[end], "/?# ") ? nullptr : p;
}

/* A value may fill in the path or a subdomain of the template's link, but not choose its site. */
static bool is_link_safe(const struct inspection *in, const struct link *link)
{
	const struct rendered *field = in->field;
	const struct printed *const extension = extends_host(field, link);
	const struct printed *p = extension ? extension : printed_in(field, link->host_span);

	for (const struct printed *part = printed_in(field, link->span);
	     part && part < field->printed + field->n_printed && overlaps(part, link->span); part++)
		if (part->variable->typed.type == VARIABLE_STRING && !link_is_bare_domain(link) &&
		    link_occurs_in(span_text(field->text, span_overlap(part->span, link->span))))
			return reject(in, part,
				      "would put a domain into a link; remove the domain");
	if (!p)
		return true;
	if (is_declared(p, link) && is_free_text(&p->variable->typed))
		screening_doubt(in->s, STAKES_BY_domain, p->variable->typed.name);
	if (!is_declared(p, link) && (extension || is_address(&p->variable->typed) ||
				      printed_in(field, site_of(field->text, link))))
		return reject(in, p,
			      "forms a link or an email address of its own; send the whole address "
			      "in a variable of type url or email, and print it between spaces");

	const struct variable whole = {.name = p->variable->typed.name,
				       .value = span_text(field->text, link->span),
				       .type = VARIABLE_URL};

	return screening_run(in->s, &whole, field->field) == SCREENED_PASSED;
}

static bool are_links_safe(const struct inspection *in)
{
	struct link_finder finder = {.arena = in->s->scratch, .text = in->field->text};

	for (struct link link; link_next(&finder, &link);)
		if (!is_link_safe(in, &link))
			return false;
	return true;
}

/* ---- lines ---- */

static void end_word(struct buf *key)
{
	if (!str_ends(buf_view(key), STR_OF(" ")))
		buf_putc(key, ' ');
}

/* Folding has made I and O small, although they look like l and 0. */
static int32_t caseless_shape(int32_t shape)
{
	if (shape == 'i')
		return 'l';
	return shape == 'O' ? 'o' : shape;
}

/* Whether @key ends in a word that a colon follows in many postal addresses: Attn, c/o, CEP,
 * PIN or ZIP. */
static bool ends_in_postal_term(struct str key)
{
	static const char *const terms[] = {" attn ", " c o ", " cep ", " pln ", " zlp ", nullptr};

	for (const char *const *term = terms; *term; term++)
		if (str_ends(key, str_c(*term)))
			return true;
	return false;
}

/* Returns what a reader sees in a line: the shapes of its words, its colons and its bullet, each
 * between spaces. "* Pay  online:" is " * pay onllne : ". A blank line is " ". */
static struct str line_key(struct arena *a, struct str line)
{
	struct buf key = BUF(SIZE_MAX / 2);
	int32_t c;

	line = text_fold(a, line);
	buf_putc(&key, ' ');
	for (size_t at = 0; (c = text_next(line, &at)) >= 0;) {
		const struct appearance shape = text_appearance(c);
		const bool is_visible = !text_is_space(c) && !text_is_unprintable(c);

		if (shape.own != ':' && (text_is_word(c) || text_is_mark(c))) {
			text_put(&key, caseless_shape(shape.own));
			continue;
		}
		end_word(&key);

		const bool ends_label = shape.own == ':' && !ends_in_postal_term(buf_view(&key));

		if (is_visible && (ends_label || key.n == 1))
			text_put(&key, shape.own);
		end_word(&key);
	}
	end_word(&key);
	return arena_take(a, &key);
}

/* Returns the key of the text by which a reader recognizes a line of the template: its label, its
 * text before a placeholder, or its sentence. Other lines, such as "Dublin", have none, because
 * they may be in the reader's address too. */
static struct str wording_of(struct arena *a, struct str line)
{
	struct str rest = line;
	struct placeholder p;
	const bool has_placeholder = placeholder_next(&rest, &p);
	const struct str key = line_key(
		a, has_placeholder ? str_sub(line, 0, (size_t)(p.whole.p - line.p)) : line);
	const int64_t colon = str_find(key, STR_OF(": "), 0);
	const int32_t last = text_ending_at(text_trim(line), text_trim(line).n);

	if (colon >= 0)
		return str_sub(key, 0, (size_t)colon + strlen(": "));
	return key.n > 1 && (has_placeholder || !text_is_word(last)) ? key : str_c(nullptr);
}

static void list_wordings(struct inspection *in)
{
	struct arena *a = in->s->scratch;
	struct str template = in->field->template;

	in->wording = arena_array(a, struct str, str_count(template, '\n') + 1);
	for (struct str line; str_part(&template, "\n", &line);) {
		const struct str wording = wording_of(a, line);

		if (wording.p)
			in->wording[in->n_wording++] = wording;
	}
}

/* @part is the start of @line that a value has written. A label counts anywhere in it. */
static bool imitates_template(struct inspection *in, struct str line, struct str part)
{
	const struct str line_seen = line_key(in->s->scratch, line);
	const struct str part_seen = line_key(in->s->scratch, part);

	if (!in->wording)
		list_wordings(in);
	for (const struct str *w = in->wording; w < in->wording + in->n_wording; w++)
		if (str_eq(str_sub(line_seen, 0, w->n), *w) ||
		    (str_has(*w, ":") && str_find(part_seen, *w, 0) >= 0))
			return true;
	return false;
}

static bool has_colon(struct arena *a, struct str text)
{
	return str_has(line_key(a, text), ":");
}

/* Whether the lines after a value's first could be those of a postal address. @before and @after
 * are the rest of the lines on which the value begins and ends. */
static bool is_block_safe(struct inspection *in, const struct printed *p, struct str before,
			  struct str after)
{
	struct arena *a = in->s->scratch;
	const bool has_label = has_colon(a, before);
	struct str rest = p->variable->typed.value, line;

	if (p->variable->item >= 0 || !str_only(after, " .\t\r"))
		return reject(in, p,
			      "would break a line in two; remove the line break, or print the "
			      "variable at the end of a line that is not part of a list");
	for (next_line(&rest, &line); next_line(&rest, &line);) {
		const bool imitates = imitates_template(in, line, line);

		if (imitates && !text_is_word(text_at(text_trim(line), 0)))
			return reject(in, p, "would add a list item; reword or remove that line");
		if (imitates || (has_label && has_colon(a, line)))
			screening_doubt(in->s, STAKES_BY_misleading_line, p->variable->typed.name);
	}
	return true;
}

/* An email client may wrap the line at a wide gap. */
static bool has_gap(struct arena *a, struct str text)
{
	return str_has(text, "\t") || str_has(text_fold(a, text), "    ");
}

/* @line is the line of the output on which the value begins. */
static bool are_lines_safe(struct inspection *in, const struct printed *p, struct str line,
			   bool begins_line)
{
	const struct str text = in->field->text, value = p->variable->typed.value;
	const struct str before = {line.p, (size_t)(text.p + p->span.at - line.p)};

	if ((begins_line && imitates_template(in, line, first_line(value))) ||
	    (has_gap(in->s->scratch, value) && imitates_template(in, value, value)))
		screening_doubt(in->s, STAKES_BY_misleading_line, p->variable->typed.name);
	return !has_line_break(value) ||
	       is_block_safe(in, p, before,
			     first_line(str_sub(text, (size_t)span_end(p->span), text.n)));
}

/* Walks through the lines of the output, and the values that begin on each. */
static bool is_layout_safe(struct inspection *in)
{
	const struct rendered *field = in->field;
	const struct printed *p = field->printed, *const end = p + field->n_printed;
	struct str rest = field->text;

	for (struct str line; p < end && next_line(&rest, &line);) {
		const int64_t indent_end = text_trim(line).p - field->text.p;
		const int64_t next_at = rest.p ? rest.p - field->text.p : INT64_MAX;

		for (; p < end && p->span.at < next_at; p++)
			if (is_free_text(&p->variable->typed) &&
			    !are_lines_safe(in, p, line, p->span.at <= indent_end))
				return false;
	}
	return true;
}

/* ---- the rule ---- */

/* The finder may take a link in the path of another for a part of it, but a client may not. */
static bool is_value_safe(const struct inspection *in, const struct printed *p)
{
	const struct variable *v = &p->variable->typed;
	struct link_finder finder = {.arena = in->s->scratch, .text = v->value};

	if (has_control(v->value))
		return reject(in, p, "would print a control character; remove it");
	for (struct link link; v->type == VARIABLE_STRING && link_next(&finder, &link);) {
		if (!link_is_bare_domain(&link))
			return reject(
				in, p,
				"would print a link or an email address; remove it, or declare the "
				"variable with type url or email");
		screening_doubt(in->s, STAKES_BY_domain, v->name);
	}
	return screening_run(in->s, v, in->field->field) == SCREENED_PASSED;
}

bool printed_validate(struct screening *s, const struct rendered *field)
{
	struct inspection in = {.s = s, .field = field};
	bool is_seen[JOB_VARIABLES_MAX] = {false};

	if (field->n_printed == 0)
		return true;
	if (!is_header_safe(&in))
		return false;
	for (const struct printed *p = field->printed; p < field->printed + field->n_printed; p++) {
		if (p->variable == s->job->today_variable)
			continue;

		bool *seen = &is_seen[p->variable - s->job->variable];

		if (!*seen && !is_value_safe(&in, p))
			return false;
		*seen = true;
	}
	return are_links_safe(&in) && is_layout_safe(&in);
}

/* ---- the values of a typed draft ---- */

/* The checks have read a link that lies in one value, but not one that is put together. Such a link
 * could also take a private value to a site that a model chose. */
static bool is_joined_link(const struct rendered *field, const struct rendered *members,
			   const struct link *link)
{
	const struct printed *p = printed_in(members, site_of(field->text, link));

	if (extends_host(members, link))
		return true;
	if (!p)
		return false;
	const struct span head = span_between(link->span.at, span_end(link->host_span));
	const struct span tail =
		span_between(MIN(span_end(p->span), span_end(link->span)), span_end(link->span));

	return span_overlap(p->span, head).n != head.n || printed_in(field, link->span) ||
	       printed_in(members, tail);
}

bool printed_validate_members(struct screening *s, const struct rendered *field)
{
	const struct rendered members = {.field = field->field,
					 .text = field->text,
					 .printed = field->member,
					 .n_printed = field->n_member};
	struct link_finder finder = {.arena = s->scratch, .text = field->text};

	for (struct link link; field->n_member && link_next(&finder, &link);)
		if (is_joined_link(field, &members, &link))
			return ERR_SET(
				s->err, false,
				"in the template for %.*s, a value of the draft would form a "
				"link with the text around it",
				STR_ARG(field->field));
	return is_header_safe(&(struct inspection){.s = s, .field = &members});
}
