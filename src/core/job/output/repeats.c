/*
 * core/job/output/repeats.c - leaves out the greeting and the signature that a draft already has.
 *
 * The template gives way, and never the draft. So an output always contains the whole text that was
 * checked or approved, whoever wrote it, and even if the template got its signature only later.
 * If a model signs in other words, closing.c drops those before they become part of a draft.
 */
#include "repeats.h"

#include "base/format/markdown.h"
#include "base/text/text.h"

#include <ctype.h>

enum { EDGE_BYTES = 2048 }; /* how much of each end of a draft is compared */

#define PAUSE "|"

/* The text on one side of a draft. */
struct side {
	struct arena *a;
	bool is_before;
	struct str text;
	struct str edge; /* the key of the draft's end on that side, less what has been matched */
};

static void put_pause(struct buf *key)
{
	if (!str_ends(buf_view(key), STR_OF(PAUSE)))
		buf_puts(key, PAUSE);
}

/* Ignores case, spaces and Markdown's escapes, and whether a line break or punctuation makes a
 * pause: "Kind regards,\nAcme" is "|kindregards|acme|". Returns absent if there is no word. */
static struct str key_of(struct arena *a, struct str text)
{
	struct buf key = BUF(SIZE_MAX / 2);
	bool has_word = false;
	int32_t c;

	put_pause(&key);
	for (struct str line; str_part(&text, "\n", &line); put_pause(&key)) {
		line = text_fold(a, markdown_restore_less_than(a, line));
		for (size_t at = 0; (c = text_next(line, &at)) >= 0;) {
			const bool is_in_word = at < line.n && isalnum((unsigned char)line.p[at]);

			if (text_is_among(c, ",.:;!、。") && !is_in_word)
				put_pause(&key);
			else if (c != '\\' && !text_is_space(c))
				text_put(&key, c);
			has_word |= text_is_word(c);
		}
	}
	const struct str result = arena_take(a, &key);

	return has_word ? result : str_c(nullptr);
}

/* Whether the draft's edge has @lines. If so, the edge moves past them. */
static bool take_from_edge(struct side *side, struct str lines)
{
	const struct str key = key_of(side->a, lines);

	if (!key.p ||
	    !(side->is_before ? str_starts(side->edge, key.p) : str_ends(side->edge, key)))
		return false;
	const size_t n = key.n - strlen(PAUSE);

	side->edge = str_sub(side->edge, side->is_before ? n : 0, side->edge.n - n);
	return true;
}

/* Removes the line that is farthest from the draft. */
static struct str without_far_line(const struct side *side, struct str lines)
{
	struct str first;

	if (side->is_before) {
		str_part(&lines, "\n", &first);
		return lines;
	}
	while (lines.n > 0 && lines.p[--lines.n] != '\n')
		continue;
	return lines;
}

/* Removes @lines from the side, together with the space either before them or after them. */
static void cut(struct side *side, struct str lines, bool with_space_before)
{
	const struct span span = span_of(side->text, lines);
	struct str head = str_sub(side->text, 0, (size_t)span.at);
	struct str tail = str_sub(side->text, (size_t)span_end(span), side->text.n);

	while (with_space_before && head.n > 0 && isspace((unsigned char)head.p[head.n - 1]))
		head.n--;
	while (!with_space_before && tail.n > 0 && isspace((unsigned char)tail.p[0]))
		tail = str_sub(tail, 1, tail.n);
	side->text = arena_printf(side->a, "%.*s%.*s", STR_ARG(head), STR_ARG(tail));
}

/* Cuts a paragraph that the draft repeats, or its lines that are nearest to the draft. One line of
 * several, such as the name in a legal footer, stays unless the others then follow the draft's. */
static bool cut_repeat(struct side *side)
{
	struct str rest = str_trim(side->text);
	bool is_first = true;

	for (struct str paragraph; str_part(&rest, "\n\n", &paragraph); is_first = false) {
		const bool is_next_to_draft = side->is_before ? !rest.p : is_first;

		paragraph = str_trim(paragraph);
		for (struct str lines = paragraph; lines.n; lines = without_far_line(side, lines)) {
			const bool closes_up = is_next_to_draft || lines.n == paragraph.n;

			if (lines.n > EDGE_BYTES || !(closes_up || str_has(lines, "\n")) ||
			    !take_from_edge(side, lines))
				continue;
			cut(side, lines, side->is_before != closes_up);
			return true;
		}
	}
	return false;
}

static struct str without_repeats(struct arena *a, struct str text, bool is_before, struct str edge)
{
	if (!str_trim(text).n)
		return text;
	struct side side = {a, is_before, text, key_of(a, edge)};

	while (side.edge.p && cut_repeat(&side))
		continue;
	return side.text;
}

struct frame frame_without_repeats(struct arena *a, struct frame frame, struct str draft)
{
	const size_t end_at = str_cut(draft, draft.n > EDGE_BYTES ? draft.n - EDGE_BYTES : 0).n;

	return (struct frame){
		without_repeats(a, frame.before, true, str_cut(draft, EDGE_BYTES)),
		without_repeats(a, frame.after, false, str_sub(draft, end_at, draft.n))};
}
