/*
 * core/loop/prompt/draft_parts.c - gathers a draft for draft.txt: its fields or, if it is typed, a
 * line for each value. For a refiner's edits, each is cut at its spans.
 */
#include "rendering.h"

#include "base/json/readable.h"

#include <sys/param.h>

static bool has_line_break(struct str text)
{
	return str_has_any(text, "\n\v\f\r") || str_has(text, "\xC2\x85") ||
	       str_has(text, "\u2028") || str_has(text, "\u2029");
}

struct str prompt_marks_around(struct arena *a, struct str value)
{
	size_t n_marks = 3;

	if (!has_line_break(value))
		return str_c(nullptr);
	for (size_t i = 0, n_in_row = 0; i < value.n; i++) {
		n_in_row = value.p[i] == '"' ? n_in_row + 1 : 0;
		n_marks = MAX(n_marks, n_in_row + 1);
	}
	return (struct str){memset(arena_alloc(a, n_marks + 1), '"', n_marks), n_marks};
}

struct str prompt_path(const struct json_node *node)
{
	return node->parent ? node->path : STR_OF(".");
}

struct str prompt_with_path(struct arena *a, const struct draft *draft, int64_t at, struct str text)
{
	if (!draft_root(draft))
		return text;

	const struct json_node *node = json_node_at(draft_root(draft), at);
	const struct str shown = str_eq(text, node->text) ? json_readable_scalar(a, node) : text;

	return arena_printf(a, "%s: %.*s", prompt_path(node).p, STR_ARG(shown));
}

struct shown_draft {
	struct arena *a;
	const struct draft *draft;
	const struct refinement *refinement; /* or NULL */
	struct template_data *list;
};

static void add_text(struct template_data *pieces, struct str text)
{
	template_add_str(template_add_object(pieces, nullptr), "text", text);
}

/* An accepted edit takes the place of the span's @original. */
static void add_span(struct template_data *pieces, const struct refinement *refinement, int i,
		     struct str original)
{
	const struct edit_span *span = &refinement->span[i];
	struct template_data *piece = template_add_object(pieces, nullptr);

	if (span->is_open)
		template_add_int(piece, "span", i + 1);
	template_add_str(piece, "text", !span->is_open && span->edit.p ? span->edit : original);
}

static void add_pieces(const struct shown_draft *v, struct template_data *item, int part)
{
	struct template_data *pieces = template_add_list(item, "pieces");
	const struct str text = v->draft->text;
	const struct span all = draft_part(v->draft, part);
	int64_t done = all.at;

	for (int i = 0; v->refinement && i < v->refinement->n_span; i++) {
		const struct edit_span *span = &v->refinement->span[i];

		if (span->flag->part != part)
			continue;
		add_text(pieces, span_text(text, span_between(done, span->range.at)));
		add_span(pieces, v->refinement, i, span_text(text, span->range));
		done = span_end(span->range);
	}
	add_text(pieces, span_text(text, span_between(done, span_end(all))));
}

/* ---- typed drafts ---- */

static struct template_data *add_line(const struct shown_draft *v, const struct json_node *node)
{
	struct template_data *line = template_add_object(v->list, nullptr);

	template_add_str(line, "path", prompt_path(node));
	return line;
}

/* Adds a line for the span that replaces @container or @adds to it. Returns false without one. */
static bool add_container_span(const struct shown_draft *v, const struct json_node *container,
			       bool adds)
{
	for (int i = 0; v->refinement && i < v->refinement->n_span; i++) {
		const struct edit_span *span = &v->refinement->span[i];

		if (edit_span_node(v->refinement, span) != container ||
		    edit_span_adds(v->refinement, span) != adds)
			continue;

		struct template_data *line = add_line(v, container);

		template_add_bool(line, "adds", adds);
		add_span(template_add_list(line, "pieces"), v->refinement, i,
			 adds ? span_text(v->draft->text, container->span) : container->json);
		return true;
	}
	return false;
}

static void add_values(const struct shown_draft *v, const struct json_node *node)
{
	if (!json_node_is_container(node)) {
		struct template_data *line = add_line(v, node);
		const struct str marks = prompt_marks_around(v->a, node->text);

		template_add_str(line, "marks", marks);
		template_add_bool(line, "is_quoted", !marks.p && json_needs_quotes(v->a, node));
		add_pieces(v, line, (int)(node - draft_root(v->draft)));
		return;
	}
	if (!add_container_span(v, node, false) && node->n_child == 0)
		add_text(template_add_list(add_line(v, node), "pieces"), node->json);
	JSON_FOR_CHILDREN(child, node)
		add_values(v, child);
	add_container_span(v, node, true);
}

void add_draft_parts(struct arena *a, struct template_data *data, const struct draft *draft,
		     const struct refinement *refinement)
{
	const struct json_node *root = draft ? draft_root(draft) : nullptr;
	const struct shown_draft v = {a, draft, refinement,
				      template_add_list(data, root ? "values" : "parts")};

	if (root)
		add_values(&v, root);
	for (int part = 0; draft && !root && part < draft_parts(draft); part++) {
		struct template_data *item = template_add_object(v.list, nullptr);

		if (draft->n_field)
			template_add_str(item, "field", draft->field[part].name);
		add_pieces(&v, item, part);
	}
}
