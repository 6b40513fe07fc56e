/*
 * core/job/output/markdown.c - keeps a draft's Markdown inside its field.
 *
 * Checks parse each field alone, whereas a reader gets it inside a template, and perhaps in one
 * document with the other fields. A draft has a defect unless that makes no difference. The rule
 * on direction overrides also holds for the strings of a typed draft that are no Markdown.
 */
#include "base/format/markdown.h"

#include "base/text/text.h"
#include "core/check/raw_html.h"
#include "core/check/schema.h"
#include "printed.h"
#include "render.h"

static bool is_markdown(struct arena *a, const struct profile *profile, struct str field)
{
	return profile_is_markdown(profile, field) && !is_address_header(a, field);
}

static struct markdown_parts prose_parts(struct arena *a, const struct profile *profile,
					 const struct json_node *root)
{
	const struct value_schema *described = schema_describe(a, profile->schema, root);
	struct span *span = arena_array(a, struct span, root->size);
	int n = 0;

	for (int i = 0; i < root->size; i++)
		if (described[i].role == VALUE_PROSE && root[i].text.n > 0 &&
		    is_markdown(a, profile, root[i].path))
			span[n++] = root[i].span;
	return (struct markdown_parts){span, n};
}

struct markdown_parts output_markdown_parts(struct arena *a, const struct profile *profile,
					    const struct answer *draft, const struct field *field)
{
	const struct json_node *root = fields_root(draft->field, draft->n_field);

	if (profile->format != OUTPUT_MARKDOWN)
		return (struct markdown_parts){0};
	if (root && !field)
		return prose_parts(a, profile, root);

	const struct field only = {field ? field->name : STR_OF("text"), 0,
				   field ? field->n : (int64_t)draft->text.n, nullptr};
	const struct field *part = field || !draft->n_field ? &only : draft->field;
	const int n_part = part == &only ? 1 : draft->n_field;
	struct span *span = arena_array(a, struct span, n_part);
	int n = 0;

	for (int i = 0; i < n_part; i++)
		if (is_markdown(a, profile, part[i].name))
			span[n++] = (struct span){part[i].at, part[i].n};
	return (struct markdown_parts){span, n};
}

/* The parser drops the cells that a table's header has no column for. Another parser may not take
 * those lines for a table, and then displays what no check has read. */
static bool has_surplus_cell(struct str text, struct markdown_pieces all)
{
	for (const struct markdown_piece *p = all.piece; p < all.piece + all.n; p++) {
		if (p->kind != MARKDOWN_END || strcmp(p->tag, "tr") != 0)
			continue;
		size_t at = (size_t)p->span.at;

		while (text_is_among(text_at(text, at), " \t|*_~>"))
			at++;
		if (at < text.n && !text_is_among(text_at(text, at), "\r\n"))
			return true;
	}
	return false;
}

/* Whether the text has a directional override, or an embedding or isolate that reaches beyond its
 * run (Unicode Standard Annex 9). The reader would see other words than the checks do. */
static bool reorders_text(struct markdown_pieces all)
{
	enum { LRE = 0x202A, RLE, PDF, LRO, RLO, LRI = 0x2066, RLI, FSI, PDI };
	int n_embedding = 0, n_isolate = 0;

	for (const struct markdown_piece *p = all.piece; p < all.piece + all.n; p++) {
		for (size_t at = 0; at < p->text.n;) {
			const int32_t c = text_next(p->text, &at);

			if (c == LRO || c == RLO)
				return true;
			n_embedding += (c == LRE || c == RLE) - (c == PDF && n_embedding > 0);
			n_isolate += (c >= LRI && c <= FSI) - (c == PDI && n_isolate > 0);
		}
		if (p->kind != MARKDOWN_TEXT && n_embedding + n_isolate > 0)
			return true;
	}
	return false;
}

static bool has_controls(struct str text)
{
	const struct markdown_piece piece[] = {{.kind = MARKDOWN_TEXT, .text = text},
					       {.kind = MARKDOWN_END}};
	int32_t c;

	for (size_t at = 0; (c = text_next(text, &at)) >= 0;)
		if (text_is_control(c) && !text_is_space(c))
			return true;
	return reorders_text((struct markdown_pieces){piece, 2});
}

/* The choices and keys that the schema declares are the profile's own text, and may have some. */
static bool values_have_controls(const struct profile *profile, const struct json_node *root)
{
	struct arena *scratch = arena_new();
	const struct value_schema *described = schema_describe(scratch, profile->schema, root);
	bool is_found = false;

	for (int i = 0; i < root->size && !is_found; i++)
		is_found = (!described[i].has_declared_key && has_controls(root[i].key)) ||
			   (described[i].role != VALUE_CHOICE && has_controls(root[i].text));
	arena_free(scratch);
	return is_found;
}

/* Appends the field's output to *earlier, which has that of the fields before it. */
static enum message_id defect_of(struct arena *a, struct frame frame, struct str text,
				 struct str *earlier)
{
	const struct markdown_pieces pieces = markdown_walk(a, text);
	const struct str output = arena_printf(a, "%.*s%.*s%.*s", STR_ARG(frame.before),
					       STR_ARG(text), STR_ARG(frame.after));
	/* The thematic break lets adjacent fields have separate lists. */
	const struct str before =
		earlier->n ? arena_printf(a, "%s\n\n***\n\n", earlier->p) : *earlier;

	if (!pieces.piece)
		return MSG_complex_markdown;
	if (has_surplus_cell(text, pieces))
		return MSG_surplus_cell;
	if (reorders_text(pieces))
		return MSG_reordered_text;
	/* An open tag swallows what follows it, so the rest is judged after the repair. */
	if (raw_html_occurs_in(a, text))
		return MSG_NONE;
	if (!markdown_is_contained(frame.before, text, frame.after) ||
	    (earlier->n && !markdown_is_contained(STR_OF(""), *earlier, STR_OF("\n\nText"))) ||
	    !markdown_is_contained(before, output, STR_OF("")))
		return MSG_uncontained_markdown;
	*earlier = arena_printf(a, "%s%s", before.p, output.p);
	return MSG_NONE;
}

/* Each value of a typed draft is a document of its own. */
static struct draft_defect defect_of_values(const struct profile *profile, const struct job *job,
					    const struct answer *draft)
{
	struct arena *a = arena_new();
	const struct markdown_parts parts = output_markdown_parts(a, profile, draft, nullptr);
	enum message_id id = MSG_NONE;

	for (int i = 0; i < parts.n && id == MSG_NONE; i++) {
		const struct json_node *node = json_node_at(draft->field->node, parts.span[i].at);
		struct str earlier = STR("");

		id = defect_of(a, output_frame(a, profile, job, node->path), node->text, &earlier);
	}
	arena_free(a);
	return (struct draft_defect){id == MSG_NONE ? str_c(nullptr) : STR_OF("text"), {.id = id}};
}

struct draft_defect output_find_display_defect(const struct profile *profile, const struct job *job,
					       const struct answer *draft)
{
	const struct json_node *root = fields_root(draft->field, draft->n_field);
	struct draft_defect defect = {0};

	if (root && profile->schema && values_have_controls(profile, root))
		return (struct draft_defect){STR_OF("text"), {.id = MSG_reordered_text}};
	if (profile->format != OUTPUT_MARKDOWN)
		return defect;
	if (root)
		return defect_of_values(profile, job, draft);
	struct arena *a = arena_new();
	struct str earlier = STR("");
	int n;
	const struct str *field = profile_output_parts(profile, &n);

	for (int i = 0; i < n && !defect.field.p; i++) {
		if (!is_markdown(a, profile, field[i]))
			continue;
		const struct frame frame = output_frame(a, profile, job, field[i]);

		if (profile_fixes(profile, field[i]))
			earlier = arena_printf(a, "%s\n\n***\n\n%.*s", earlier.p,
					       STR_ARG(frame.after));
		else
			defect.message.id =
				defect_of(a, frame, answer_part(draft, field[i]), &earlier);
		if (defect.message.id != MSG_NONE)
			defect.field = field[i];
	}
	arena_free(a);
	return defect;
}

bool output_has_raw_html(const struct profile *profile, const struct answer *draft)
{
	struct arena *a = arena_new();
	const struct markdown_parts parts = output_markdown_parts(a, profile, draft, nullptr);
	bool is_found = false;

	for (int i = 0; i < parts.n && !is_found; i++)
		is_found = raw_html_occurs_in(a, span_text(draft->text, parts.span[i]));
	arena_free(a);
	return is_found;
}
