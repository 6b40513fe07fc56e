/*
 * ui/pages/lookup.c - looks up one passage, for the stored output or for the editor's form.
 *
 * `place` is the name of a field or the path of a value, and `cursor` is a byte offset in it. They
 * lead to an item with evidence members, or else to a citation or a figure. With `after`, the
 * end of one of those, the next one is shown. The script moves the panel into its own page.
 */
#include "base/text/text.h"
#include "ui/form.h"
#include "ui/items.h"
#include "ui/pages.h"
#include "ui/proposal.h"

#include <sys/param.h>

/* Something in a text that opens a passage. With neither pointer, it cites an unknown source. */
struct mention {
	struct span span;
	const struct citation *citation;
	const struct draft_figure *figure;
};

struct lookup {
	struct ui_request *req;
	struct job_view view;
	const char *error; /* why some of the editor's form cannot be read, or NULL */
	struct citations citations;
	struct span part; /* of the text: the field or the value that the cursor is in */
	int64_t cursor;	  /* in the text */
	struct draft_figures figures;
	struct mention before, after; /* the cursor */
};

static struct str field_of(struct ui_request *req, const char *name)
{
	const char *value = request_field(req, name);

	return str_c(value ? value : "");
}

static int64_t number_of(struct ui_request *req, const char *name)
{
	int64_t n;

	return str_to_int(field_of(req, name), 0, INT32_MAX, &n) ? n : 0;
}

/* Returns the value of the control that the cursor is in, as it was typed. */
static struct str typed_control(struct ui_request *req)
{
	return field_of(req, arena_printf(req->a, "field.%s", field_of(req, "place").p).p);
}

/* ---- the cursor ---- */

/* Returns the index of the node that @json has at byte @at. Each node but the root follows a comma
 * or the bracket that opens its parent. */
static int index_in_json(struct str json, size_t at)
{
	bool is_in_string = false;
	int n = 0;
	char last = 0;

	for (size_t i = 0; i < json.n && i <= at; i++) {
		const char c = json.p[i];

		if (is_in_string) {
			is_in_string = c != '"';
			i += c == '\\';
		} else if (!strchr(" \t\r\n", c)) {
			n += last == ',' || (last == '[' && c != ']') || (last == '{' && c != '}');
			is_in_string = c == '"';
			last = c;
		}
	}
	return n;
}

/* Returns the value under @root that has the path of @node, which is in another tree, or NULL. */
static const struct json_node *same_value(const struct json_node *root,
					  const struct json_node *node)
{
	const struct json_node *parent = node->parent ? same_value(root, node->parent) : nullptr;

	if (!parent)
		return node->parent ? nullptr : root;
	return json_node_step(parent, (struct json_step){node->key, node->index});
}

/* Returns the value at the cursor, or NULL. A large list or object is edited as JSON. */
static const struct json_node *find_value(struct lookup *l, const struct json_node *root)
{
	const struct str json = typed_control(l->req), path = field_of(l->req, "place");
	const struct json_node *node = root;
	struct json_tree typed;
	struct err err;

	while (!str_eq(node->path, path))
		if (++node == root + root->size)
			return nullptr;
	if (node->n_child && json_tree_read(l->req->a, json, &typed, &err)) {
		const int index = index_in_json(json, (size_t)l->cursor);

		node = same_value(node, &typed.root[MIN(index, typed.root->size - 1)]);
		l->cursor = 0;
	}
	return node;
}

static void find_field(struct lookup *l)
{
	const struct str typed = typed_control(l->req);
	int n;
	const struct str *name = profile_parts(l->view.profile, &n);
	const struct str *own = str_row(field_of(l->req, "place"), name, n);

	if (own)
		l->part = job_view_part(&l->view.text, (int)(own - name));
	l->cursor -= span_of(typed, str_trim(typed)).at; /* an edit is trimmed */
}

/* ---- citations and figures ---- */

/* Keeps the mentions of the part that end nearest to the cursor on either side. */
static void consider(struct lookup *l, struct mention m)
{
	const int64_t end = span_end(m.span);

	if (span_overlap(m.span, l->part).n <= 0)
		return;
	if (end < l->cursor && end > span_end(l->before.span))
		l->before = m;
	if (end >= l->cursor && (!l->after.span.n || end < span_end(l->after.span)))
		l->after = m;
}

/* citations_list() leaves out a bracket with an unknown id, whose neighbor must not open for it. */
static void consider_unknown_sources(struct lookup *l)
{
	const struct job_spec *spec = &l->view.job.spec;
	struct citation_reader *reader = citation_reader_new(l->req->a, spec);
	const struct str text = l->view.text.text;
	size_t opener = 0, content = 0;

	for (size_t at = 0, next = 0; at < text.n; at = next) {
		const int32_t c = text_next(text, &next);
		const struct span bracket = span_between((int64_t)opener, (int64_t)next);
		const bool has_cursor = bracket.at < l->cursor && l->cursor <= span_end(bracket);

		if (text_is_among(c, "[［【")) {
			opener = at;
			content = next;
		} else if (content && text_is_among(c, "]］】")) {
			if ((has_cursor || citation_reader_accepts(
						   reader, str_sub(text, content, at - content))) &&
			    !citations_find(span_text(text, bracket), spec->sources, spec->n_source,
					    false))
				consider(l, (struct mention){.span = bracket});
			content = 0;
		}
	}
}

/* Returns the first mention that ends at or after the cursor, unless the cursor's claim has ended
 * with the one before. Its span is empty if the part has none. */
static struct mention find_mention(struct lookup *l)
{
	const struct str text = l->view.text.text;
	const struct citation *end = l->citations.item + l->citations.n;

	/* Each id of a bracket reaches up to the next one, so that its pages belong to it. */
	for (const struct citation *c = l->citations.item; c < end; c++) {
		const bool is_last = c + 1 == end || c[1].bracket.at != c->bracket.at;
		const int64_t to = is_last ? span_end(c->bracket) : c[1].span.at - 1;

		consider(l, (struct mention){span_between(c->bracket.at, to), .citation = c});
	}
	consider_unknown_sources(l);
	for (int i = 0; i < l->figures.n; i++)
		if (!l->figures.figure[i].formula.p)
			consider(l, (struct mention){l->figures.figure[i].span,
						     .figure = &l->figures.figure[i]});
	if (!l->before.span.n || !l->after.span.n)
		return l->after.span.n ? l->after : l->before;

	const struct str behind =
		span_text(text, span_between(span_end(l->before.span), l->cursor));
	const struct str ahead = span_text(text, span_between(l->cursor, span_end(l->after.span)));
	const bool has_ended = str_has(ahead, "\n") || str_is(behind, ".") || str_is(behind, "。");

	return has_ended && !str_has(behind, "\n") && !number_of(l->req, "after") ? l->before
										  : l->after;
}

static void show_mention(struct lookup *l, struct sources *sources, struct mention m)
{
	struct ui_request *req = l->req;

	template_add_int(req->data, "mention_end", span_end(m.span));
	template_add_text(req->data, "sought",
			  span_text(l->view.text.text, m.citation ? m.citation->bracket : m.span));
	if (m.citation)
		sources_find_citation(sources, m.citation);
	else if (!m.span.n)
		sources_show_note(sources, -1,
				  tr(req,
				     "There is no citation, quotation or figure to look up here.",
				     nullptr));
	else if (!m.figure)
		sources_show_note(sources, -1, tr(req, "The job has no such source.", nullptr));
	else if (!sources_find_figure(sources, m.figure))
		sources_show_note(sources, -1, tr(req, "No matching passage was found.", nullptr));
}

/* ---- the page ---- */

/* Replaces the stored output by the editor's. */
static void read_editor(struct lookup *l)
{
	const struct profile *profile = l->view.profile;

	if (profile->schema) {
		l->view.text = answer_of_json(l->req->a, profile->schema,
					      form_read(l->req, profile, &l->error));
	} else {
		const struct proposal edit = proposal_read(l->req, &l->view);

		l->view.text = edit.text;
		l->figures = edit.checks.figures;
	}
}

static void look_up(struct lookup *l, struct sources *sources, bool is_editing)
{
	struct ui_request *req = l->req;
	const struct json_node *root = values_root(&l->view.text);
	const struct json_node *node = root ? find_value(l, root) : nullptr;
	const struct item item = items_at(&l->view, node);
	const int64_t after = number_of(req, "after");

	if (item.names) {
		const struct value_tree tree = values_describe(req, l->view.profile, root);

		template_add_text(req->data, "sought", values_place(&tree, item.nodes.quote));
		items_show(req, &l->view, sources, &item);
		return;
	}
	if (l->error) {
		sources_show_note(sources, -1, l->error);
		return;
	}
	if (node)
		l->part = node->span;
	else if (!root)
		find_field(l);
	if (node && is_editing) /* an item needs no checks, which are slow with many of them */
		l->figures = proposal_read(req, &l->view).checks.figures;
	l->cursor = after ? after + 1 : l->cursor + l->part.at;
	l->citations = citations_list(req->a, l->view.text.text, &l->view.job.spec);
	show_mention(l, sources, find_mention(l));
}

static void lookup_show(struct ui_request *req)
{
	const bool is_editing = strcmp(req->exchange->method, "POST") == 0;
	const char *job_no = request_number(req, "job_no", INT64_MAX);
	struct lookup l = {req, .cursor = number_of(req, "cursor")};

	if (!job_view_load(req, job_no, &l.view) && !job_view_load_revision(req, job_no, &l.view)) {
		request_error_page(req, HTTP_NOT_FOUND, tr(req, "There is no such page.", nullptr));
		return;
	}
	if (is_editing)
		read_editor(&l);

	struct sources *sources = sources_new(req, &l.view, &l.citations);

	look_up(&l, sources, is_editing);
	request_put(req, "job_no", job_no);
	template_add_bool(req->data, "is_lookup", true);
	sources_put(sources, req->data);
	request_page(req, HTTP_OK, "lookup", tr(req, "Show source", nullptr));
}

const struct page lookup_page = {
	.section = &review_page,
	.route = {{"GET", "/passage", lookup_show, FOR_EVERYONE},
		  {"POST", "/passage", lookup_show, FOR_EVERYONE}},
};
