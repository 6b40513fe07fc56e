/*
 * core/job/draft_checks.c - runs a check on a selection of a draft, and places what it finds.
 *
 * A path with [] has a selection for each item, and their results are merged into one.
 */
#include "core/job/draft_checks.h"

#include "core/check/evidence_members.h"
#include "core/check/raw_html.h"

#include <sys/param.h>

/* A selection, and the state that its checks share. */
struct reading {
	struct selection selection;
	struct checked checked;
};

struct run {
	struct arena *a;
	const struct job_spec *spec;
	struct draft_values values;
	struct checked whole;
	/* Made on demand: for each field, or for a typed draft by [with data][with quotations]. */
	struct reading *reading[FIELDS_MAX], *typed[2][2];
};

static struct reading *reading_of(struct run *run, struct selection e)
{
	const struct checked *whole = &run->whole;
	struct reading *reading = arena_alloc(whole->scratch, sizeof(*reading));

	reading->selection = e;
	reading->checked = (struct checked){.scratch = whole->scratch,
					    .text = e.figures.text,
					    .numbers = e.figures.numbers,
					    .markdown = e.markdown,
					    .subject = e.subject,
					    .body = e.body,
					    .schema = whole->schema,
					    .evidence = whole->evidence,
					    .shared_usage = &run->whole.usage,
					    .derived = whole->derived,
					    .calculations = whole->calculations,
					    .supplied = whole->supplied,
					    .confirmed = whole->confirmed,
					    .is_approved = whole->is_approved,
					    .is_from_person = whole->is_from_person};
	return reading;
}

static void run_on_field(struct run *run, const struct field *field, struct check_result *out)
{
	struct reading **reading = &run->reading[field - run->values.draft->field];

	if (!*reading)
		*reading = reading_of(run, selection_of_field(&run->values, field));
	check_run(run->a, out->check, run->spec, &(*reading)->checked, out);
	out->figures = selection_source_figures(run->a, &(*reading)->selection, out->figures);
	if (out->status != CHECK_FAILED)
		return;
	if (out->at < 0) { /* the whole field fails */
		out->at = 0;
		out->n = field->n;
	}
	out->at += field->at;
	for (int i = 0; i < out->n_span; i++)
		out->span[i].at += field->at;
}

/* ---- the values of a typed draft ---- */

/* The result of a check, while those of its selections are added. */
struct merged {
	struct check_result *result;
	struct str *span_instruction;
	const struct json_node *container; /* of all failures */
	bool needs_container;		   /* some values fail together */
	int n_failed, n_passed;
};

static void add_span(struct merged *m, struct span span, struct str instruction)
{
	if (m->result->n_span == CHECK_SPANS_MAX)
		return;
	m->span_instruction[m->result->n_span] = instruction;
	m->result->span[m->result->n_span++] = span;
}

/* Returns false if the failure has no words of a value. */
static bool add_passages(struct merged *m, const struct selection *e,
			 const struct check_result *one)
{
	bool has_any = false;

	for (int i = 0; one->local && i < one->n_span; i++) {
		const struct texts own = one->span_instructions;

		for (const struct selection_piece *p = e->piece; p < e->piece + e->n_piece; p++) {
			const struct span moved = {one->span[i].at + p->source.at - p->at,
						   one->span[i].n};
			const struct span span = span_overlap(moved, p->source);

			if (span.n > 0)
				add_span(m, span,
					 i < own.n && own.text[i].n ? own.text[i]
								    : one->instruction);
			has_any |= span.n > 0;
		}
	}
	return has_any;
}

static struct str append(struct arena *a, struct str text, struct str label, struct str more)
{
	if (str_has(more, label.n ? label.p : ""))
		label.n = 0;
	return arena_printf(a, "%.*s%s%.*s%s%.*s", STR_ARG(text), text.n ? " " : "", STR_ARG(label),
			    label.n ? ": " : "", STR_ARG(more));
}

/* @label names the item, and is absent if the check's `field` does so. */
static void add_failure(struct run *run, struct merged *m, const struct check_result *one,
			struct str label)
{
	struct check_result *all = m->result;

	if (m->n_failed++ == 0) {
		all->detail = str_c(nullptr); /* why another item was skipped */
		all->n_message = 0;
		all->unsure = all->only_presumed = all->only_unproven_dates = true;
	}
	all->status = CHECK_FAILED;
	all->unsure &= one->unsure;
	all->only_presumed &= one->only_presumed;
	all->only_unproven_dates &= one->only_unproven_dates;
	all->has_bracketed_words |= one->has_bracketed_words;
	all->needs_data |= one->needs_data;
	all->cut_permille = MAX(all->cut_permille, one->cut_permille);
	all->distance = MIN(all->distance + check_distance(one), INT32_MAX);
	for (int i = 0; i < one->n_message && all->n_message < CHECK_MESSAGES_MAX; i++)
		all->message[all->n_message++] = one->message[i];
	if (m->n_failed > CHECK_SPANS_MAX)
		return;
	all->instruction = append(run->a, all->instruction, label, one->instruction);

	const struct str detail = append(run->a, all->detail, label, one->detail);

	if (m->n_failed == 1 || detail.n <= CHECK_DETAIL_BYTES_MAX)
		all->detail = detail;
}

/* Returns the path of a value that may be absent, without a key that a model wrote. */
static struct str name_of(const struct draft_values *v, const struct path_match *match)
{
	struct str path = schema_public_path(v->arena, v->described, match->node);

	for (const struct json_step *s = match->missing.step;
	     s && s < match->missing.step + match->missing.n; s++)
		path = s->key.p ? json_path_member(v->arena, path, s->key)
				: arena_printf(v->arena, "%s[%lld]", path.p, (long long)s->index);
	return path;
}

/* @place stands for the whole selection. */
static void run_on_selection(struct run *run, struct merged *m, struct reading *reading,
			     const struct path_match *place)
{
	const struct json_node *node = place->node;
	const struct check *check = m->result->check;
	struct check named = *check; /* so that its wording names the item */
	struct check_result one;

	if (check->field.p && node->parent && !str_eq(check->field, node->path))
		named.field = name_of(&run->values, place);

	const bool is_item = !str_eq(named.field, check->field);

	check_run(run->a, is_item ? &named : check, run->spec, &reading->checked, &one);
	m->result->figures = selection_source_figures(run->a, &reading->selection, one.figures);
	if (one.status == CHECK_SKIPPED && !m->n_failed && reading->selection.n_piece > 0) {
		m->result->status = CHECK_SKIPPED;
		m->result->detail = one.detail;
	}
	m->n_passed += one.status == CHECK_PASSED;
	if (one.status != CHECK_FAILED)
		return;
	add_failure(run, m, &one, is_item ? named.field : str_c(nullptr));
	if (!m->container)
		m->container = node;
	while (m->container->parent && node >= m->container + m->container->size)
		m->container = m->container->parent;
	if (add_passages(m, &reading->selection, &one))
		return;
	if (!json_node_is_container(node))
		add_span(m, node->span, one.instruction);
	else if (place->missing.n)
		add_span(m, json_node_end(node), one.instruction);
	else
		m->needs_container = true;
}

/* An absent or null value fails only a check that requires something of it, and only if the
 * parent's branch of the schema has a place for it. */
static bool is_checked(const struct run *run, const struct check *check, const struct path_match *m)
{
	const struct schema *parent = run->values.described[m->node - run->values.root].fitting;

	if (!m->missing.n && m->node->kind != JSON_NULL)
		return true;
	return check->type->requires_variables &&
	       (!parent || m->node->kind == JSON_NULL || schema_at(parent, m->missing));
}

static void run_on_matches(struct run *run, struct merged *m)
{
	const struct draft_values *v = &run->values;
	const struct check *check = m->result->check;
	const struct path_matches all = path_matches_of(v->arena, v->root, check->field);
	const struct path_match root = {.node = v->root};

	if (check->type->takes_formulas) { /* a formula is for the draft, and not for one item */
		run_on_selection(run, m, reading_of(run, selection_of_matches(v, check, all)),
				 &root);
	} else if (!check->field.p) {
		struct reading **reading =
			&run->typed[check->type->reads_data][check_reads_quotations(check)];

		if (!*reading)
			*reading = reading_of(run, selection_of_matches(v, check, all));
		run_on_selection(run, m, *reading, &root);
	} else {
		for (const struct path_match *one = all.item; one < all.item + all.n; one++) {
			if (!is_checked(run, check, one))
				continue;
			const struct selection e =
				selection_of_matches(v, check, (struct path_matches){one, 1});

			run_on_selection(run, m, reading_of(run, e), one);
		}
	}
}

/* Returns the path that selects this value in every item, as a user would write it. */
static struct str general_path(const struct draft_values *v, const struct json_node *node)
{
	if (!node->parent)
		return STR_OF("");
	const struct str parent = general_path(v, node->parent);

	return v->described[node - v->root].has_declared_key
		       ? json_path_member(v->arena, parent, node->key)
		       : arena_printf(v->arena, "%s[]", parent.p);
}

/* Only the detail says this, because the instruction is for a model. */
static void explain_exemption(struct run *run, struct check_result *r)
{
	const struct draft_values *v = &run->values;
	struct str path[CHECK_SPANS_MAX];
	struct texts paths = {path, 0};

	for (int i = 0; i < r->n_span; i++) {
		const struct json_node *node = json_node_at(v->root, r->span[i].at);

		if (v->described[node - v->root].role == VALUE_PROSE || !node->parent)
			continue;
		path[paths.n] = json_quote(v->arena, general_path(v, node));
		paths.n += !str_row(path[paths.n], path, paths.n);
	}
	if (paths.n == 0)
		return;
	const struct check_message hint =
		CHECK_MESSAGE(v->arena, MSG_may_exempt, {"paths", .list = &paths},
			      {"check", .text = r->check->name});

	r->detail =
		append(run->a, r->detail, str_c(nullptr), catalog_text(v->arena, LANG_EN, hint));
}

/* Most values of a record cite nothing, so `citations` is skipped only if that is true of all. */
static void settle_citations(struct run *run, const struct merged *m)
{
	const struct check_message reason = {.id = MSG_no_citation};

	m->result->status = m->n_passed ? CHECK_PASSED : CHECK_SKIPPED;
	m->result->detail = m->n_passed ? str_c(nullptr) : catalog_text(run->a, LANG_EN, reason);
}

static void run_on_values(struct run *run, struct check_result *out)
{
	struct span span[CHECK_SPANS_MAX];
	struct str instruction[CHECK_SPANS_MAX];
	struct merged m = {out, .span_instruction = instruction};

	*out = (struct check_result){.check = out->check, .at = -1, .span = span};
	run_on_matches(run, &m);
	if (!m.n_failed && strcmp(out->check->type->name, "citations") == 0)
		settle_citations(run, &m);
	if (m.needs_container) {
		out->at = m.container->span.at;
		out->n = m.container->span.n;
		out->n_span = 0;
	}
	out->span = nullptr;
	if (out->n_span == 0)
		return;

	const size_t n = (size_t)out->n_span;

	out->local = true;
	out->at = span[0].at;
	out->n = span[0].n;
	out->span = memcpy(arena_array(run->a, struct span, n), span, n * sizeof(*span));
	out->span_instructions = (struct texts){
		memcpy(arena_array(run->a, struct str, n), instruction, n * sizeof(*instruction)),
		out->n_span};
	if (out->check->type->takes_formulas)
		explain_exemption(run, out);
}

/* Evidence members are literal text, so this check gets the tree and no view of any Markdown. */
static void run_on_members(struct run *run, struct check_result *out)
{
	struct checked literal = run->whole;

	literal.markdown.n = 0;
	literal.shared_usage = &run->whole.usage;
	check_run(run->a, out->check, run->spec, &literal, out);
}

void draft_checks_run(struct arena *a, const struct profile *profile, const struct job_spec *spec,
		      const struct answer *draft, const struct checked *shared,
		      struct check_result *result, int n)
{
	struct run run = {a, spec, draft_values_of(shared->scratch, profile, spec, draft),
			  .whole = *shared};

	run.whole.text = draft->text;
	run.whole.markdown = run.values.markdown;
	run.whole.subject = subject_of(draft->field, draft->n_field);
	run.whole.body = body_span_of(draft->field, draft->n_field);
	run.whole.schema = profile->schema;
	run.whole.root = run.values.root;
	for (struct check_result *r = result; r < result + n; r++) {
		const struct check_type *type = r->check->type;
		const struct field *field = str_row(r->check->field, draft->field, draft->n_field);

		if (evidence_members_of(r->check))
			run_on_members(&run, r);
		else if (run.values.root && type != schema_check.type &&
			 type != raw_html_check.type)
			run_on_values(&run, r);
		else if (field && !run.values.root)
			run_on_field(&run, field, r);
		else
			check_run(a, r->check, spec, &run.whole, r);
	}
}
