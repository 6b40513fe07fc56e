/*
 * base/format/template.c - renders templates. This is the only place where untrusted text is
 * escaped.
 */
#include "base/format/template.h"

#include "base/core/err.h"
#include "template_data.h"

#include <sys/param.h>

enum { NAME_BYTES_MAX = 500, BRACES = 2 };

struct scope {
	const struct template_data *item;
	const struct scope *outer;
	bool is_last; /* of the innermost list */
};

/* ---- reading a template ---- */

/* The part of a template that has not been read yet. */
struct input {
	struct str text;
	bool starts_line;
};

struct tag {
	struct str before; /* the literal text before the tag */
	char kind;	   /* one of #?^/>!_ or 0 for a value */
	struct str name;
};

/* Returns the first two @brace characters in a row in [p, end), or NULL. A prompt is rendered on
 * every step, and this is several times faster than a search for a string. */
static const char *find_two(char brace, const char *p, const char *end)
{
	for (; p < end && (p = memchr(p, brace, (size_t)(end - p))); p++)
		if (p + 1 < end && p[1] == brace)
			return p;
	return nullptr;
}

static char kind_of(char first)
{
	switch (first) {
	case '#':
	case '?':
	case '^':
	case '/':
	case '>':
	case '!':
	case '_':
		return first;
	default:
		return 0;
	}
}

/* If @tag is all that its line has, removes the line's indentation and line break. */
static bool drop_line_of(struct tag *tag, struct input *in)
{
	size_t n = tag->before.n;

	if (!tag->kind || tag->kind == '_' || !str_starts(in->text, "\n"))
		return false;
	while (n > 0 && tag->before.p[n - 1] == ' ')
		n--;
	if (n > 0 ? tag->before.p[n - 1] != '\n' : !in->starts_line)
		return false;
	tag->before.n = n;
	in->text = str_sub(in->text, 1, in->text.n);
	return true;
}

/* Consumes the next tag from *in. Returns false if there is none. */
static bool take_tag(const struct renderer *renderer, struct input *in, struct tag *tag)
{
	const char *const begin = in->text.p, *const end = begin + in->text.n;
	const char *open = find_two('{', begin, end);

	if (!open)
		return false;
	while (open + BRACES < end && open[BRACES] == '{') /* a literal brace, as in JSON */
		open++;

	const char *const inside = open + BRACES;
	const char *close = find_two('}', inside, end);

	if (!close || close == inside || close - inside >= NAME_BYTES_MAX)
		BUG("a template has a malformed tag: %.*s", (int)(end - open), open);
	tag->kind = kind_of(*inside);
	if (tag->kind == '_' && close + BRACES < end && close[BRACES] == '}')
		close++; /* the text ends with a placeholder */
	tag->before = (struct str){begin, (size_t)(open - begin)};
	tag->name =
		str_sub((struct str){inside, (size_t)(close - inside)}, tag->kind != 0, SIZE_MAX);
	in->text = (struct str){close + BRACES, (size_t)(end - close - BRACES)};
	in->starts_line = !renderer->is_html && drop_line_of(tag, in);
	return true;
}

static bool opens_section(char kind)
{
	return kind == '#' || kind == '?' || kind == '^';
}

/* Consumes a section's body and closing tag from *in, and returns the body. Most sections of a
 * prompt are skipped, so this looks only at the tags with the same @name. */
static struct input take_section(const struct renderer *renderer, struct input *in, struct str name)
{
	const struct str text = in->text, ending = {name.p, name.n + BRACES};
	const size_t n_opening = strlen("{{/");
	struct input body = *in;
	int depth = 1;

	for (int64_t at = 0; (at = str_find(text, ending, (size_t)at + 1)) >= 0;) {
		const char *const found = text.p + at;

		if ((size_t)at < n_opening || memcmp(found - n_opening, "{{", BRACES) != 0)
			continue;
		depth += opens_section(found[-1]) - (found[-1] == '/');
		if (depth > 0)
			continue;

		struct tag tag = {str_sub(text, 0, (size_t)at - n_opening), '/', name};

		in->text = str_sub(text, (size_t)at + ending.n, text.n);
		in->starts_line = !renderer->is_html && drop_line_of(&tag, in);
		body.text = tag.before;
		return body;
	}
	BUG("a template does not close the section %.*s", STR_ARG(name));
}

/* Splits the text before @separator off *rest, as str_part() does. */
static struct str take_part(struct str *rest, char separator)
{
	const struct str all = *rest;
	size_t n = 0;

	while (n < all.n && all.p[n] != separator)
		n++;
	*rest = n < all.n ? str_sub(all, n + 1, all.n) : str_c(nullptr);
	return str_sub(all, 0, n);
}

/* Returns @name as a C string for one of the renderer's functions. */
static const char *terminated(struct str name, char copy[NAME_BYTES_MAX])
{
	const size_t n = MIN(name.n, NAME_BYTES_MAX - 1);

	copy[n] = '\0';
	return memcpy(copy, name.p, n);
}

/* ---- values ---- */

static const struct template_data *member_named(const struct template_data *object, struct str name)
{
	const struct template_data *member = object && !object->is_list ? object->child : nullptr;

	while (member && !str_eq(member->name, name))
		member = member->next;
	return member;
}

/* Returns a null if there is no such value. */
static const struct template_data *look_up(const struct scope *scope, struct str path)
{
	static const struct template_data null, yes = {.is_true = true};
	const struct template_data *value = nullptr;

	if (str_is(path, "."))
		return scope->item;
	if (str_is(path, "@last"))
		return scope->is_last ? &yes : &null;

	const struct str name = take_part(&path, '.');

	for (; scope && !value; scope = scope->outer)
		value = member_named(scope->item, name);
	while (path.p)
		value = member_named(value, take_part(&path, '.'));
	return value ? value : &null;
}

void template_escape(struct buf *out, struct str text)
{
	static const char *const entity[UINT8_MAX + 1] = {
		['&'] = "&amp;", ['<'] = "&lt;", ['>'] = "&gt;", ['"'] = "&quot;", ['\''] = "&#39;",
	};
	size_t done = 0;

	for (size_t i = 0; i < text.n; i++) {
		if (!entity[(uint8_t)text.p[i]])
			continue;
		buf_put(out, text.p + done, i - done);
		buf_puts(out, entity[(uint8_t)text.p[i]]);
		done = i + 1;
	}
	buf_str(out, str_sub(text, done, text.n));
}

static void put_text(const struct renderer *renderer, struct str text, struct buf *out)
{
	(renderer->is_html ? template_escape : buf_str)(out, text);
}

/* @expression is NAME or NAME|FORMAT. */
static void put_value(const struct renderer *renderer, struct str expression,
		      const struct scope *scope, struct buf *out)
{
	const struct template_data *value = look_up(scope, take_part(&expression, '|'));
	struct str text = value->text;
	char format[NAME_BYTES_MAX];

	if (expression.p)
		text = renderer->format(renderer->context, terminated(expression, format), text,
					value->is_number);
	put_text(renderer, text, out);
}

static void put_translated(const struct renderer *renderer, const char *english,
			   const struct scope *scope, struct buf *out)
{
	struct str rest = renderer->translate(renderer->context, english), text;

	while (str_part(&rest, "{", &text)) {
		put_text(renderer, text, out);
		if (str_part(&rest, "}", &text))
			put_value(renderer, text, scope, out);
	}
}

/* Returns the start of the last line if it is a heading such as "Sources:", or else the end. */
static size_t heading_start(const struct buf *out)
{
	size_t at = out->n;

	if (!str_ends(buf_view(out), STR_OF(":\n")))
		return at;
	for (at--; at > 0 && out->p[at - 1] != '\n';)
		at--;
	return at;
}

/* *rest follows the tag, and loses the line breaks of what is omitted. */
static void put_expanded(const struct renderer *renderer, struct str name, struct str *rest,
			 struct buf *out)
{
	const size_t n = out->n;
	const bool fills_line = (n == 0 || out->p[n - 1] == '\n') && str_starts(*rest, "\n");

	renderer->expand(renderer->context, name, out);
	if (out->n > n || !fills_line)
		return;
	buf_truncate(out, heading_start(out));
	*rest = str_sub(*rest, out->n < n && str_starts(*rest, "\n\n") ? 2 : 1, rest->n);
}

/* ---- rendering ---- */

static void render(const struct renderer *, struct input, const struct scope *, struct buf *out);

static void put_section(const struct renderer *renderer, const struct tag *tag, struct input body,
			const struct scope *scope, struct buf *out)
{
	struct str wanted = tag->name;
	const struct template_data *value = look_up(scope, take_part(&wanted, '='));
	const bool is_true = wanted.p ? str_eq(value->text, wanted) : value->is_true;

	if (is_true == (tag->kind == '^'))
		return;
	if (tag->kind != '#' || wanted.p)
		render(renderer, body, scope, out);
	else if (!value->is_list)
		render(renderer, body, &(struct scope){value, scope, scope->is_last}, out);
	else
		for (const struct template_data *item = value->child; item; item = item->next)
			render(renderer, body, &(struct scope){item, scope, !item->next}, out);
}

static void put_partial(const struct renderer *renderer, const char *name,
			const struct scope *scope, struct buf *out)
{
	const struct input partial = {renderer->partial(renderer->context, name), true};

	render(renderer, partial, scope, out);
}

static void render(const struct renderer *renderer, struct input in, const struct scope *scope,
		   struct buf *out)
{
	char name[NAME_BYTES_MAX];
	struct tag tag;

	while (take_tag(renderer, &in, &tag)) {
		buf_str(out, tag.before);
		switch (tag.kind) {
		case '!':
			break;
		case '_':
			put_translated(renderer, terminated(tag.name, name), scope, out);
			break;
		case '>':
			put_partial(renderer, terminated(tag.name, name), scope, out);
			break;
		case '#':
		case '?':
		case '^':
			put_section(renderer, &tag, take_section(renderer, &in, tag.name), scope,
				    out);
			break;
		case '/':
			BUG("a template closes the section %.*s, which is not open",
			    STR_ARG(tag.name));
		default:
			if (renderer->expand)
				put_expanded(renderer, tag.name, &in.text, out);
			else
				put_value(renderer, tag.name, scope, out);
		}
	}
	buf_str(out, in.text);
}

void template_render(const struct renderer *renderer, struct str template,
		     const struct template_data *data, struct buf *out)
{
	render(renderer, (struct input){template, true}, &(struct scope){.item = data}, out);
}
