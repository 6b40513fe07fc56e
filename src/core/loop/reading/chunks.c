/*
 * core/loop/reading/chunks.c - splits sources at paragraphs or sentences, and finds their headings.
 */
#include "chunks.h"

#include "base/text/text.h"

#include <ctype.h>
#include <sys/param.h>

enum { HEADING_BYTES_MAX = 100, FENCE_BYTES = 80 };

static bool ends_line(char c)
{
	return c == '\n' || c == '\f';
}

/* Returns the line that begins at @at, or as much of it as shows that it is no heading. */
static struct str line_at(struct str text, size_t at)
{
	const struct str rest = str_cut(str_sub(text, at, text.n), 4 * HEADING_BYTES_MAX);
	size_t n = 0;

	while (n < rest.n && !ends_line(rest.p[n]))
		n++;
	return str_sub(rest, 0, n);
}

static bool follows_blank_line(struct str text, size_t at)
{
	if (at == 0 || text.p[--at] != '\n')
		return at == 0;
	while (at > 0 && strchr(" \t\r", text.p[at - 1]))
		at--;
	return at == 0 || ends_line(text.p[at - 1]);
}

static size_t count_leading(struct str text, const char *set)
{
	size_t n = 0;

	while (n < text.n && text.p[n] && strchr(set, text.p[n]))
		n++;
	return n;
}

static bool begins_title(int32_t c)
{
	return text_is_word(c) && !text_is_lower(c) && !text_is_digit(c);
}

/* A heading is marked as in Markdown, is numbered as "4.2 Payment", or stands alone. The first and
 * the last line of a page stand alone too, but are mostly its header and footer. */
static bool is_heading(struct str text, size_t at)
{
	const struct str whole = line_at(text, at), line = str_trim(whole);
	const size_t n_marks = count_leading(line, "#"),
		     n_number = count_leading(line, "0123456789.");
	const struct str title = str_trim(str_sub(line, n_number, line.n));
	const int32_t last = text_ending_at(line, line.n);
	const size_t next = at + whole.n + 1;

	if (line.n == 0 || line.n > HEADING_BYTES_MAX || next >= text.n)
		return false;
	if (n_marks > 0)
		return text_at(line, n_marks) == ' ';
	if (!begins_title(text_at(title, 0)) || text_is_stop(last) || text_is_among(last, ",;:、|"))
		return false;

	const struct str below = str_trim(line_at(text, next));

	if (str_has(str_sub(line, 0, n_number), ".")) /* or else a list's item that runs on */
		return below.n == 0 || begins_title(text_at(below, 0));

	const size_t n_blank = count_leading(str_sub(text, next - 1, HEADING_BYTES_MAX), " \t\r\n");

	return follows_blank_line(text, at) && below.n == 0 &&
	       text_at(text, next - 1 + n_blank) != '\f';
}

/* Returns where the chunk that begins at @from ends: at the first paragraph or heading after a
 * third of its room, or else after its last sentence, line or word. */
static size_t chunk_end(struct str text, size_t from, size_t max_bytes)
{
	const size_t limit = from + str_cut(str_sub(text, from, text.n), max_bytes).n;
	size_t sentence = 0, line = 0, word = 0;
	size_t at = from + str_cut(str_sub(text, from, text.n), max_bytes / 3).n;

	while (at < limit) {
		const int32_t c = text_next(text, &at), next = text_at(text, at);

		if (c == '\n' && (follows_blank_line(text, at) || is_heading(text, at)))
			return at;
		if (text_is_stop(c) && (c >= 0x80 || text_is_space(next)))
			sentence = at;
		else if (c == '\n' || c == '\f')
			line = at;
		else if (c == ' ')
			word = at;
	}
	return limit == text.n ? limit : sentence ? sentence : line ? line : word ? word : limit;
}

/* Whether the header of a Markdown table begins at @at. */
static bool is_table_header(struct str text, size_t at)
{
	if (text.p[at] != '|')
		return false;

	const struct str rule = line_at(text, at + line_at(text, at).n + 1);

	return str_has(rule, "--") && str_only(rule, "|-: \r");
}

static void split_source(struct buf *all, struct chunk next, struct str text, size_t max_bytes)
{
	struct span section = {0}; /* the heading that applies again after a table */

	for (size_t from = 0, to; from < text.n; from = to) {
		struct chunk chunk = next;

		to = chunk_end(text, from, max_bytes);
		chunk.span = (struct span){next.source_at + (int64_t)from, (int64_t)(to - from)};
		for (size_t at = from; at < to; at++) {
			if (at > 0 && !ends_line(text.p[at - 1]))
				continue;
			if (is_heading(text, at) || is_table_header(text, at)) {
				next.heading = (struct span){next.source_at + (int64_t)at,
							     (int64_t)line_at(text, at).n};
				section = text.p[at] == '|' ? section : next.heading;
				if (at == from) /* it has its own */
					chunk.heading.n = 0;
			} else if (text.p[at] != '|' && text.p[at] != '\f') {
				next.heading = section;
			}
		}
		if (!str_only(str_sub(text, from, to - from), " \t\r\n\f"))
			buf_put(all, &chunk, sizeof(chunk));
	}
}

struct chunk *chunks_split(struct arena *a, const struct job_spec *spec, size_t max_bytes, int *n)
{
	struct buf all = BUF(INT32_MAX); /* the size of a job is the real limit */
	int64_t at = 0;

	for (int i = 0; i < spec->n_source; i++) {
		const struct source *source = &spec->sources[i];

		split_source(&all,
			     (struct chunk){.source_at = at,
					    .frame_bytes = (int64_t)(FENCE_BYTES + source->id.n +
								     source->title.n),
					    .source = i},
			     source->text, max_bytes);
		at += (int64_t)source->text.n;
	}
	*n = (int)(all.n / sizeof(struct chunk));

	struct chunk *chunk = arena_array(a, struct chunk, *n + 1);

	if (all.n > 0)
		memcpy(chunk, all.p, all.n);
	buf_release(&all);
	return chunk;
}

struct chunk *reading_chunk_after(const struct reading *reading, int64_t at)
{
	int low = 0, high = reading->n_chunk;

	while (low < high) {
		const int middle = low + (high - low) / 2;

		if (span_end(reading->chunk[middle].span) <= at)
			low = middle + 1;
		else
			high = middle;
	}
	return &reading->chunk[low];
}

const struct chunk *reading_next_chunk(const struct reading *reading, struct part part,
				       const struct chunk *previous)
{
	const struct chunk *end = reading->chunk + reading->n_chunk;
	const struct chunk *c =
		previous ? previous + 1 : reading_chunk_after(reading, part.span.at);

	for (; c < end && c->span.at < span_end(part.span); c++)
		if (c->n_chosen >= part.pass)
			return c;
	return nullptr;
}
