/*
 * core/job/selection.c - picks the values of a draft that a check reads, and joins them.
 */
#include "core/job/selection.h"

#include "base/text/text.h"
#include "core/check/grounding.h"
#include "core/job/output.h"

static void mark_evidence(const struct json_node *root, const struct check *check, int n,
			  const struct job_spec *spec, enum evidence_role *role)
{
	for (; n-- > 0; check++) {
		const struct evidence_members *members = evidence_members_of(check);

		if (!members || !check_applies(check, spec))
			continue;
		for (struct evidence_item item = {0}; evidence_item_next(members, root, &item);) {
			if (item.quote)
				role[item.quote - root] = EVIDENCE_QUOTE;
			if (item.page)
				role[item.page - root] = EVIDENCE_PLACE;
			if (item.source)
				role[item.source - root] = EVIDENCE_PLACE;
		}
	}
}

struct draft_values draft_values_of(struct arena *a, const struct profile *profile,
				    const struct job_spec *spec, const struct answer *draft)
{
	struct draft_values v = {a, profile, draft,
				 output_markdown_parts(a, profile, draft, nullptr),
				 .root = fields_root(draft->field, draft->n_field)};

	if (!v.root)
		return v;
	bool *is_markdown = arena_array(a, bool, v.root->size);
	enum evidence_role *evidence = arena_array(a, enum evidence_role, v.root->size);

	mark_evidence(v.root, profile->check, profile->n_check, spec, evidence);
	mark_evidence(v.root, spec->check, spec->n_check, spec, evidence);
	v.evidence = evidence;
	for (int i = 0; i < v.markdown.n; i++)
		is_markdown[json_node_at(v.root, v.markdown.span[i].at) - v.root] = true;
	v.is_markdown = is_markdown;
	v.described = schema_describe(a, profile->schema, v.root);
	return v;
}

struct selection selection_of_field(const struct draft_values *v, const struct field *field)
{
	const struct answer *draft = v->draft;
	struct selection_piece *piece = arena_alloc(v->arena, sizeof(*piece));
	struct selection e = {.markdown = v->markdown, .piece = piece, .n_piece = 1};

	if (field) {
		piece->source = (struct span){field->at, field->n};
		e.markdown = output_markdown_parts(v->arena, v->profile, draft, field);
	} else {
		piece->source = (struct span){0, (int64_t)draft->text.n};
		e.subject = subject_of(draft->field, draft->n_field);
		e.body = body_span_of(draft->field, draft->n_field);
	}
	e.figures.text = span_text(draft->text, piece->source);
	return e;
}

/* ---- typed drafts ---- */

/* Whether a string begins with a minus sign, perhaps in emphasis, and not with a list. */
static bool begins_with_minus(const struct json_node *node)
{
	const struct str text = str_sub(node->text, strspn(node->text.p, "*_`"), node->text.n);

	return node->kind == JSON_STRING && text_is_among(text_at(text, 0), "-‐‑‒−－") &&
	       !str_starts(text, "- ") && !str_has(text, "\n-");
}

/* Each value begins a line, where a hyphen would be read as a bullet. If the text is @for_figures,
 * a minus sign therefore gets a space before it. */
static struct selection join(const struct draft_values *v, const struct json_node *const *value,
			     int n, bool for_figures)
{
	struct selection_piece *piece = arena_array(v->arena, struct selection_piece, n);
	struct json_number *number = arena_array(v->arena, struct json_number, n);
	struct span *markdown = arena_array(v->arena, struct span, n);
	struct selection e = {.figures.numbers.item = number,
			      .markdown.span = markdown,
			      .piece = piece,
			      .n_piece = n};
	struct buf text = BUF(SIZE_MAX / 2);

	for (int i = 0; i < n; i++) {
		const struct json_node *node = value[i];

		buf_puts(&text, i ? "\n\n" : "");
		buf_puts(&text, for_figures && begins_with_minus(node) ? " " : "");

		const struct span span = {(int64_t)text.n, (int64_t)node->text.n};

		buf_str(&text, node->text);
		piece[i] = (struct selection_piece){span.at, node->span};
		if (node->kind == JSON_INT || node->kind == JSON_DOUBLE ||
		    v->described[node - v->root].role == VALUE_NUMBER)
			number[e.figures.numbers.n++] = (struct json_number){
				span, node->key.p || !node->parent ? node->key : node->parent->key,
				.is_at_top = node->parent == v->root};
		if (v->is_markdown[node - v->root])
			markdown[e.markdown.n++] = span;
		if (str_is(node->path, "subject"))
			e.subject = span;
		if (str_is(node->path, "body"))
			e.body = span;
	}
	e.figures.text = arena_take(v->arena, &text);
	return e;
}

bool check_reads_quotations(const struct check *check)
{
	static const char *const types[] = {"characters", "words", "must_include", "forbidden",
					    "regex",	  "urls",  nullptr};

	return str_among(str_c(check->type->name), types) >= 0;
}

/* A value that a check names is read whatever its role, and so are the items of such a list.
 * Without a @check, all figures are read. */
static bool is_read(const struct draft_values *v, const struct check *check,
		    const struct json_node *node, const struct json_node *named)
{
	const bool with_data = !check || check->type->reads_data;
	const enum evidence_role evidence = v->evidence[node - v->root];
	const struct value_schema *described = &v->described[node - v->root];
	const enum value_role role = described->role;

	if (role == VALUE_CONTAINER || node->kind == JSON_NULL || !node->text.n)
		return false;
	if (named && (node == named || (node->parent == named && named->kind == JSON_ARRAY)))
		return true;
	if (evidence == EVIDENCE_PLACE ||
	    (evidence == EVIDENCE_QUOTE && !(check && check_reads_quotations(check))))
		return false;
	if (role == VALUE_FORMATTED && str_is(described->fitting->format, "duration"))
		return false; /* PT1H30M is neither a figure nor a code */
	return role == VALUE_PROSE || (with_data && role != VALUE_CHOICE);
}

static void mark_exempt(const struct draft_values *v, const struct check *check, bool *is_exempt)
{
	const struct texts paths = grounding_exempt_fields(check);

	for (int i = 0; i < paths.n; i++) {
		const struct path_matches all = path_matches_of(v->arena, v->root, paths.text[i]);

		for (const struct path_match *m = all.item; m < all.item + all.n; m++)
			if (!m->missing.n)
				memset(is_exempt + (m->node - v->root), true,
				       (size_t)m->node->size);
	}
}

struct selection selection_of_matches(const struct draft_values *v, const struct check *check,
				      struct path_matches all)
{
	bool *is_exempt = nullptr;
	int n_max = 0, n = 0;

	if (grounding_exempt_fields(check).n > 0) {
		is_exempt = arena_array(v->arena, bool, v->root->size);
		mark_exempt(v, check, is_exempt);
	}
	for (int i = 0; i < all.n; i++)
		n_max += all.item[i].missing.n ? 0 : all.item[i].node->size;

	const struct json_node **value = arena_array(v->arena, const struct json_node *, n_max);

	for (const struct path_match *m = all.item; m < all.item + all.n; m++)
		for (const struct json_node *node = m->node;
		     !m->missing.n && node < m->node + m->node->size; node++)
			if (is_read(v, check, node, check->field.p ? m->node : nullptr) &&
			    !(is_exempt && is_exempt[node - v->root]))
				value[n++] = node;
	return join(v, value, n, check->type->reads_data);
}

struct selection selection_of_figures(struct arena *a, const struct profile *profile,
				      const struct job *job, const struct answer *draft)
{
	const struct draft_values v = draft_values_of(a, profile, &job->spec, draft);

	if (!v.root)
		return selection_of_field(&v, nullptr);
	const struct json_node **value = arena_array(a, const struct json_node *, v.root->size);
	bool *is_exempt = arena_array(a, bool, v.root->size);
	int n = 0;

	for (int i = 0; i < profile->n_check; i++)
		mark_exempt(&v, &profile->check[i], is_exempt);
	for (int i = 0; i < job->spec.n_check; i++)
		mark_exempt(&v, &job->spec.check[i], is_exempt);
	for (int i = 0; i < v.root->size; i++)
		if (!is_exempt[i] && is_read(&v, nullptr, &v.root[i], nullptr))
			value[n++] = &v.root[i];
	return join(&v, value, n, true);
}

struct figures selection_source_figures(struct arena *a, const struct selection *e,
					struct figures all)
{
	struct figure *figure = arena_array(a, struct figure, all.n);
	const struct selection_piece *piece = e->piece;

	for (int i = 0; i < all.n; i++) {
		figure[i] = all.figure[i];
		while (piece + 1 < e->piece + e->n_piece && piece[1].at <= figure[i].span.at)
			piece++;
		figure[i].span.at += piece->source.at - piece->at;
		figure[i].span = span_overlap(figure[i].span, piece->source);
	}
	return (struct figures){figure, all.n};
}
