/*
 * tools/show/figures.c - prints the figures of a text: one line for each source that figures were
 * copied from, and one for each other figure.
 */
#include "page.h"

enum { COPIED_SHOWN_MAX = 5 }; /* per source */

static bool has_origin(const struct json *figure, const char *origin)
{
	return str_is(member_str(figure, "origin"), origin);
}

/* Prints the figures from @first on that have its source. Returns how many there are. */
static size_t put_copied(struct terminal *term, const struct json *figures, size_t first,
			 bool is_full)
{
	const struct str source = member_str(json_item(figures, first), "source");
	size_t n = 0;

	for (; first + n < json_size(figures); n++) {
		const struct json *figure = json_item(figures, first + n);

		if (!has_origin(figure, "copied") || !str_eq(member_str(figure, "source"), source))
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
	if (has_origin(figure, "computed"))
		return member_bool(figure, "supported")
			       ? "computed as {formula}\n"
			       : "computed as {formula}, which the critic has not judged\n";
	if (has_origin(figure, "proposed"))
		return "*proposed*[, computed as {formula}][; accepted: {derivation}]\n";
	if (has_origin(figure, "accepted"))
		return "accepted by the critic: {derivation}\n";
	if (has_origin(figure, "rejected"))
		return "[computed as {formula}, but ]*rejected by the critic*: {derivation}\n";
	if (has_origin(figure, "failed"))
		return "*failed a check*\n";
	if (has_origin(figure, "confirmed"))
		return "confirmed by a reviewer\n";
	if (has_origin(figure, "added"))
		return "added by the reviewer\n";
	return "not in the job, and not verified\n";
}

/* The record lists copied figures by source, and then the others. */
void show_figures(const struct page *p)
{
	const struct json *figures = json_get(p->record, "figures");
	struct terminal *term = p->term;

	if (json_size(figures))
		terminal_fill(term, nullptr, "\n*FIGURES*\n");
	for (size_t i = 0; i < json_size(figures);) {
		const struct json *figure = json_item(figures, i);

		if (has_origin(figure, "copied")) {
			i += put_copied(term, figures, i, p->is_full);
		} else {
			terminal_fill(term, figure, "  \"{text}\" ");
			terminal_fill(term, figure, template_of(figure));
			i++;
		}
	}
}
