/*
 * core/check/quotation/build.c - builds the key of a text from its tokens.
 */
#include "key.h"

#include "layout.h"
#include "token.h"

#include "base/text/text.h"

#include <stdlib.h>
#include <sys/param.h>

enum { ORIGIN_STEP_BYTES = 256, REFERENCE_BYTES_MAX = 40 };

/* The size of a job is the real limit of each buffer. */
struct builder {
	struct quotation_key key;
	bool is_source;
	struct arena *scratch;
	struct buf text, joints, skips, origins;
	size_t next_origin;
	struct token previous;
	size_t reference_at, reference_end; /* of an open "[12]", in the key and in the source */
};

/* ---- skips inside a line ---- */

static void add_skip(struct builder *b, size_t at)
{
	buf_put(&b->skips, &(struct skip){(uint32_t)at, (uint32_t)b->text.n}, sizeof(struct skip));
	b->joints.p[at] |= JOINT_END;
}

/* Whether a superscript refers to a footnote. After a number, a unit or a variable it is a
 * power. */
static bool is_footnote_mark(const struct builder *b, struct token raised)
{
	static const char *const units[] = {"mm",    "cm",     "dm",	"km",	  "nm",	   "µm",
					    "μm",    "um",     "in",	"ft",	  "yd",	   "mi",
					    "sec",   "mc",     "kg",	"mol",	  "inch",  "feet",
					    "meter", "meters", "metre", "metres", "miles", nullptr};
	const struct str text = b->key.source;
	const struct str before = str_sub(text, b->previous.at, b->previous.end - b->previous.at);
	const bool is_year =
		before.n == 4 && (str_starts(before, "19") || str_starts(before, "20"));

	if (!text_is_among(text_at(text, raised.at), "⁰¹²³⁴⁵⁶⁷⁸⁹ᵃᵇᶜ"))
		return false;
	if (b->previous.end < raised.at || b->previous.kind > TOKEN_DIGITS)
		return true;
	if (b->previous.kind == TOKEN_DIGITS)
		return is_year;
	const bool is_variable = text_code_points(before) == 1 &&
				 text_is_spaced(text_at(before, 0)) &&
				 !text_is_among(text_ending_at(text, b->previous.at), "'’");

	return !is_variable && str_among(before, units) < 0;
}

/* A contract may have a value in brackets, as in "$[15]" or "[30] days". */
static bool is_value(struct str text, struct span bracket)
{
	const struct str rest = str_sub(text, (size_t)span_end(bracket), REFERENCE_BYTES_MAX);

	return text_is_currency_sign(text_ending_at(text, (size_t)bracket.at)) ||
	       token_starts_unit(str_trim(rest));
}

/* Returns the end of a reference such as "[12]", "[3, 4]" or "[^1]" if its first number begins at
 * @at, or else 0. */
static size_t reference_end(struct str text, size_t at)
{
	size_t open = at - (text_ending_at(text, at) == '^');
	size_t end = at;
	int32_t c;

	if (!text_is_among(text_before(text, &open), "[［"))
		return 0;
	while (end - at < REFERENCE_BYTES_MAX && (c = text_next(text, &end)) >= 0) {
		if (text_is_among(c, "]］"))
			return is_value(text, span_between((int64_t)open, (int64_t)end)) ? 0 : end;
		if (!text_is_digit(c) && !text_is_among(c, ",; -–"))
			break;
	}
	return 0;
}

/* The key of the @token begins at @at, and is the last one so far. */
static void find_skip(struct builder *b, struct token token, size_t at)
{
	const struct str text = b->key.source;

	if (token.is_optional || (token.kind == TOKEN_RAISED && is_footnote_mark(b, token)))
		add_skip(b, at);
	if (token.kind != TOKEN_DIGITS)
		return;
	if (token.at >= b->reference_end) {
		b->reference_at = at;
		b->reference_end = reference_end(text, token.at);
	}
	if (token.at < b->reference_end && text_is_among(text_at(text, token.end), "]］"))
		add_skip(b, b->reference_at);
}

/* ---- building ---- */

/* Adds the joints of the latest token, whose key begins at @at. */
static void put_joints(struct builder *b, struct token token, size_t at)
{
	const struct str key = str_sub(buf_view(&b->text), at, b->text.n);
	uint8_t first = token_joint(b->key.source, b->previous, token, b->key.decimal_mark);

	/* The sign of "-$5" belongs to the number too. */
	if (b->previous.kind == TOKEN_SYMBOL && token.kind == TOKEN_DIGITS) {
		size_t symbol = at;

		text_before(buf_view(&b->text), &symbol);
		if (!(b->joints.p[symbol] & JOINT_START))
			first &= (uint8_t)~JOINT_START;
	}
	buf_str(&b->joints, key);

	uint8_t *joint = memset(b->joints.p + at, JOINT_SOLID, key.n);

	joint[0] = first;
	if (token.kind != TOKEN_WORD || text_is_ascii(key))
		return;
	size_t i = 0;

	for (int32_t c = text_next(key, &i); i < key.n; c = text_next(key, &i))
		joint[i] = token_inner_joint(c, text_at(key, i));
}

static void put_tokens(struct builder *b, size_t from, size_t to)
{
	const struct str text = b->key.source;

	for (struct token token; (token = token_next(text, from, to, b->key.decimal_mark)).kind;) {
		const size_t at = b->text.n;

		from = token.end;
		if (at >= b->next_origin) {
			const struct key_origin origin = {(uint32_t)at, (uint32_t)token.at};

			buf_put(&b->origins, &origin, sizeof(origin));
			b->next_origin = at + ORIGIN_STEP_BYTES;
			arena_free(b->scratch);
			b->scratch = arena_new();
		}
		/* A quotation of several lines may have the marks of a block quote. */
		if (!b->is_source && at > 0 && token.is_optional && text.p[token.at] == '>' &&
		    str_has(str_sub(text, b->previous.end, token.at - b->previous.end), "\n"))
			continue;
		token_put_key(b->scratch, text, token, &b->text);
		if (b->text.n == at)
			continue;
		put_joints(b, token, at);
		if (b->is_source)
			find_skip(b, token, at);
		b->previous = token;
	}
}

static struct builder builder_of(struct str text, char decimal_mark)
{
	return (struct builder){.key = {text, .decimal_mark = decimal_mark},
				.text = BUF(INT32_MAX),
				.joints = BUF(INT32_MAX),
				.skips = BUF(INT32_MAX),
				.origins = BUF(INT32_MAX)};
}

static void take_text(struct arena *a, struct builder *b)
{
	buf_putc(&b->joints, JOINT_EDGE | JOINT_PAUSE | JOINT_STOP);
	b->key.text = arena_take(a, &b->text);
	b->key.joint = (uint8_t *)arena_take(a, &b->joints).p;
	b->key.n_origin = b->origins.n / sizeof(struct key_origin);
	b->key.origin = (const void *)arena_take(a, &b->origins).p;
	arena_free(b->scratch);
}

struct quotation_key key_of_quotation(struct arena *a, struct str text, char decimal_mark)
{
	struct builder b = builder_of(text, decimal_mark);

	put_tokens(&b, 0, text.n);
	take_text(a, &b);
	return b.key;
}

static int skip_order(const void *x, const void *y)
{
	const struct skip *a = x, *b = y;

	return a->at != b->at ? (a->at < b->at ? -1 : 1) : (a->end > b->end) - (a->end < b->end);
}

static void take_skips(struct arena *a, struct builder *b)
{
	const size_t n = b->key.n_skip = b->skips.n / sizeof(struct skip);
	struct skip *skip = (void *)arena_take(a, &b->skips).p;
	uint8_t *joint = b->key.joint;
	size_t marked = 0;

	qsort(skip, n, sizeof(*skip), skip_order);
	for (const struct skip *s = skip; s < skip + n; s++) {
		for (marked = MAX(marked, s->at); marked < s->end; marked++)
			joint[marked] |= JOINT_OPTIONAL;
		/* A hyphenated word goes on after a footer or a line number. */
		if (joint[s->at] & JOINT_BROKEN) {
			joint[s->at] = JOINT_BROKEN | JOINT_OPTIONAL;
			joint[s->end] = JOINT_BROKEN;
		}
	}
	b->key.skip = skip;
}

struct quotation_key key_of_source(struct arena *a, struct str text, char decimal_mark)
{
	struct builder b = builder_of(text, decimal_mark);
	struct buf lines = BUF(INT32_MAX), first_lines = BUF(INT32_MAX), pages = BUF(INT32_MAX);

	b.is_source = true;
	for (struct str rest = text, page, line;; b.key.n_page++) {
		const uint32_t n_line = (uint32_t)(lines.n / sizeof(struct key_line));
		bool follows_blank = false;

		buf_put(&first_lines, &n_line, sizeof(n_line));
		buf_put(&pages, &(uint32_t){(uint32_t)b.text.n}, sizeof(uint32_t));
		if (!str_part(&rest, "\f", &page))
			break;
		while (str_part(&page, "\n", &line)) {
			const struct key_line added = {
				(uint32_t)b.text.n, (uint32_t)(line.p - text.p), (uint32_t)line.n,
				.follows_blank = follows_blank};

			put_tokens(&b, added.source_at, added.source_at + line.n);
			follows_blank = b.text.n == added.at;
			if (!follows_blank)
				buf_put(&lines, &added, sizeof(added));
		}
	}
	buf_put(&lines, &(struct key_line){.at = (uint32_t)b.text.n}, sizeof(struct key_line));
	take_text(a, &b);
	b.key.page = (const void *)arena_take(a, &pages).p;
	layout_find_skips(&b.key, (void *)lines.p, (const void *)first_lines.p, &b.skips);
	take_skips(a, &b);
	buf_release(&lines);
	buf_release(&first_lines);
	return b.key;
}
