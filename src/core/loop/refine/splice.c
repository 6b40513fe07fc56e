/*
 * core/loop/refine/splice.c - replaces the spans of a draft with their edits.
 *
 * A replacement changes only the bytes of its span. A deletion is widened, so that it leaves no
 * double space, empty line or empty list item behind.
 */
#include "edits.h"

#include "base/text/text.h"

static bool is_deletion(struct str edit)
{
	return edit.p && edit.n == 0;
}

static bool is_bullet(struct str text)
{
	text = str_trim(text);
	return text_code_points(text) == 1 && text_is_among(text_at(text, 0), "-*+•・");
}

static bool starts_line(struct str text, int64_t at)
{
	return at == 0 || text.p[at - 1] == '\n';
}

static bool ends_line(struct str text, int64_t at)
{
	return at == (int64_t)text.n || strchr("\r\n", text.p[at]);
}

/* Whether the span after span @i is in the same part and is deleted. */
static bool deletion_follows(const struct refinement *refinement, const struct str *edit, int i)
{
	return i + 1 < refinement->n_span && is_deletion(edit[i + 1]) &&
	       refinement->span[i + 1].flag->part == refinement->span[i].flag->part;
}

/* Merges consecutive deletions, starting at span *i, that are separated only by spaces, and
 * advances *i to the last one. If they cover a whole list item, its bullet is included. */
static struct span deleted_words(const struct refinement *refinement, const struct str *edit,
				 int *i)
{
	const struct str text = refinement->draft->text;
	const int64_t min_offset = *i > 0 ? span_end(refinement->span[*i - 1].range) : 0;
	int64_t from = refinement->span[*i].range.at, to = span_end(refinement->span[*i].range),
		line = from;

	while (deletion_follows(refinement, edit, *i)) {
		const struct str gap =
			span_text(text, span_between(to, refinement->span[*i + 1].range.at));

		if (str_trim(gap).n > 0 || str_has(gap, "\n"))
			break;
		to = span_end(refinement->span[++*i].range);
	}
	while (line > min_offset && !starts_line(text, line))
		line--;
	if (starts_line(text, line) && ends_line(text, to) &&
	    is_bullet(span_text(text, span_between(line, from))))
		from = line;
	return span_between(from, to);
}

/* Like deleted_words(), but also merges the deleted lines that follow. */
static struct span deleted_lines(const struct refinement *refinement, const struct str *edit,
				 int *i)
{
	const struct str text = refinement->draft->text;
	struct span cut = deleted_words(refinement, edit, i);

	while (deletion_follows(refinement, edit, *i)) {
		int last = *i + 1;
		const struct span next = deleted_words(refinement, edit, &last);
		const struct str gap = span_text(text, span_between(span_end(cut), next.at));

		if (str_trim(gap).n > 0 || !ends_line(text, span_end(next)))
			break;
		cut = span_between(cut.at, span_end(next));
		*i = last;
	}
	return cut;
}

/* Widens a deletion inside @part so that it leaves no double space or empty line. It never extends
 * before @min_offset. */
static struct span with_adjacent_space(struct str text, struct span part, int64_t min_offset,
				       struct span cut)
{
	const int64_t from = cut.at, to = span_end(cut);
	int64_t left = from, right = to;

	while (left > min_offset && strchr(" \t\r\n", text.p[left - 1]))
		left--;
	while (right < span_end(part) && strchr(" \t\r\n", text.p[right]))
		right++;
	const size_t breaks_left = str_count(span_text(text, span_between(left, from)), '\n');
	const size_t breaks_right = str_count(span_text(text, span_between(to, right)), '\n');

	/* At the start of a part, line or parenthesis, take the following space instead. */
	if (from == part.at || text.p[from - 1] == '(' ||
	    (starts_line(text, from) && !ends_line(text, to)) ||
	    (breaks_left > breaks_right && to < span_end(part)))
		return span_between(from, right);
	if (right > to || to == span_end(part) || strchr(".,;:!?)", text.p[to]))
		return span_between(left, to);
	return span_between(from, to);
}

struct draft edits_splice(struct arena *a, const struct refinement *refinement,
			  const struct str *edit)
{
	const struct draft *draft = refinement->draft;
	struct change *change = arena_array(a, struct change, refinement->n_span);
	struct field *field = arena_array(a, struct field, draft->n_field);
	struct buf text = BUF(SIZE_MAX / 2);
	int64_t *growth = arena_array(a, int64_t, draft_parts(draft)), done = 0, shift = 0;
	int n = 0;

	for (int i = 0; i < refinement->n_span; i++) {
		const int part_no = refinement->span[i].flag->part;
		const struct span part = draft_part(draft, part_no);
		struct span old = refinement->span[i].range;

		if (!edit[i].p)
			continue;
		if (is_deletion(edit[i]))
			old = with_adjacent_space(draft->text, part,
						  done > part.at ? done : part.at,
						  deleted_lines(refinement, edit, &i));
		buf_str(&text, span_text(draft->text, span_between(done, old.at)));
		change[n++] = (struct change){old, {(int64_t)text.n, (int64_t)edit[i].n}};
		buf_str(&text, edit[i]);
		growth[part_no] += (int64_t)edit[i].n - old.n;
		done = span_end(old);
	}
	buf_str(&text, str_sub(draft->text, (size_t)done, draft->text.n));
	for (int i = 0; i < draft->n_field; i++) {
		field[i] = draft->field[i];
		field[i].at += shift;
		field[i].n += growth[i];
		shift += growth[i];
	}
	return (struct draft){.origin = refinement->origin,
			      .from = draft->no,
			      .text = arena_take(a, &text),
			      .field = field,
			      .n_field = draft->n_field,
			      .change = change,
			      .n_change = n,
			      .rewritten = refinement->whole,
			      .confidence_permille = -1};
}

bool edits_address(const struct refinement *refinement, const struct str *edit,
		   const struct issue *issue)
{
	for (int i = 0; i < refinement->n_span; i++)
		if (edit[i].p && edit_span_has_issue(&refinement->span[i], issue))
			return true;
	return false;
}
