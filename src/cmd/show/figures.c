/*
 * cmd/show/figures.c - prints the figures of a text: one line for each source that figures were
 * copied from, and one for each derived figure.
 */
#include "page.h"

enum { COPIED_SHOWN_MAX = 5 }; /* per source */

/* Prints the figures from @first on that have its source. Returns how many there are. */
static size_t put_copied(struct terminal *term, const struct json *figures, size_t first,
			 bool is_full)
{
	const struct str source = member_str(json_item(figures, first), "source");
	size_t n = 0;

	for (; first + n < json_size(figures); n++) {
		const struct json *figure = json_item(figures, first + n);

		if (!str_eq(member_str(figure, "source"), source))
			break;
		if (is_full || n < COPIED_SHOWN_MAX)
			terminal_fill(term, figure, n ? ", \"{text}\"" : "  \"{text}\"");
	}
	if (!is_full && n > COPIED_SHOWN_MAX)
		terminal_printf(term, " and %zu more", n - COPIED_SHOWN_MAX);
	terminal_say(term, " copied from {}\n", source);
	return n;
}

static const char *template_of(const struct json *figure)
{
	if (!member_str(figure, "derivation").p)
		return "  \"{text}\" derived, not verified by a critic\n";
	return member_bool(figure, "supported") ? "  \"{text}\" derived: {derivation}\n"
						: "  \"{text}\" *unsupported*: {derivation}\n";
}

/* The record lists copied figures by source, and then the others. */
void show_figures(const struct page *p)
{
	const struct json *figures = json_get(p->record, "figures");
	struct terminal *term = p->term;

	if (json_size(figures))
		terminal_fill(term, NULL, "\n*FIGURES*\n");
	for (size_t i = 0; i < json_size(figures);) {
		const struct json *figure = json_item(figures, i);

		if (member_str(figure, "source").p) {
			i += put_copied(term, figures, i, p->is_full);
		} else {
			terminal_fill(term, figure, template_of(figure));
			i++;
		}
	}
}
