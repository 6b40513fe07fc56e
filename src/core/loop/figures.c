/*
 * core/loop/figures.c - collects the figures of a draft from its check results, numbers the derived
 * ones, and writes figures, calculations and accounts as JSON for the audit trail and for events.
 */
#include "core/loop/figures.h"

#include "core/job/fields.h"

#include <stdlib.h>

struct finding {
	const struct figure *figure;
	const struct check_result *result;
	bool has_failed; /* a hard check fails on it, so there is nothing to ask the critic */
};

static bool fails_hard_check(const struct check_result *result, struct span span)
{
	if (result->status != CHECK_FAILED || !check_is_hard(result))
		return false;
	for (int i = 0; i < result->n_span; i++)
		if (span_overlap(result->span[i], span).n > 0)
			return true;
	return false;
}

/* Reading order. At the same offset, the most doubtful finding comes first. The order is total, so
 * that the figures get the same numbers on every machine. */
static int finding_order(const void *a, const void *b)
{
	const struct finding *x = a, *y = b;

	if (x->figure->span.at != y->figure->span.at)
		return x->figure->span.at < y->figure->span.at ? -1 : 1;
	if (x->has_failed != y->has_failed)
		return x->has_failed ? -1 : 1;
	if (!x->figure->source.p != !y->figure->source.p)
		return x->figure->source.p ? 1 : -1;
	if (x->result != y->result)
		return x->result < y->result ? -1 : 1;
	return (x->figure > y->figure) - (x->figure < y->figure);
}

/* Returns the position of @value in @known, from 1, adding it if it is new. Returns 0 if it is new
 * and there is no space left. */
static int number_of(struct str known[DERIVED_FIGURES_MAX], int *n_known, struct str value)
{
	for (int i = 0; i < *n_known; i++)
		if (str_eq(known[i], value))
			return i + 1;
	if (*n_known == DERIVED_FIGURES_MAX)
		return 0;
	known[*n_known] = value;
	return ++*n_known;
}

static struct draft_figures merge(struct arena *a, const struct finding *finding, int n)
{
	struct draft_figure *figure = arena_array(a, struct draft_figure, n);
	struct draft_figures all = {.figure = figure};
	struct str known[DERIVED_FIGURES_MAX];

	for (int i = 0; i < n; i++) {
		const struct figure *found = finding[i].figure;

		if (i > 0 && found->span.at == finding[i - 1].figure->span.at)
			continue;
		figure[all.n] = (struct draft_figure){.span = found->span,
						      .source = found->source,
						      .formula = found->formula,
						      .exact = found->exact,
						      .has_failed = finding[i].has_failed,
						      .value = found->value,
						      .is_loose = found->is_loose,
						      .is_proposed = found->is_proposed};
		if (!found->source.p && !finding[i].has_failed)
			figure[all.n].no = number_of(known, &all.n_derived, found->value);
		all.n++;
	}
	return all;
}

struct draft_figures figures_gather(struct arena *a, const struct check_result *result, int n)
{
	int n_found = 0;

	for (int i = 0; i < n; i++)
		n_found += result[i].figures.n;

	struct finding *finding = arena_array(a, struct finding, n_found), *next = finding;

	for (const struct check_result *r = result; r < result + n; r++) {
		for (int i = 0; i < r->figures.n; i++) {
			const struct figure *figure = &r->figures.figure[i];

			*next++ = (struct finding){figure, r, fails_hard_check(r, figure->span)};
		}
	}
	qsort(finding, (size_t)n_found, sizeof(*finding), finding_order);
	return merge(a, finding, n_found);
}

bool figure_is_asked(const struct draft_figures *all, int no)
{
	return !all->carried || !all->carried[no - 1].derivation.p;
}

const char *figure_origin(const struct draft_figures *all, int i, const struct account *account)
{
	const struct draft_figure *f = &all->figure[i];

	if (f->has_failed || (!all->is_edit && !f->source.p && !f->no))
		return "failed";
	if (f->source.p)
		return str_is(f->source, CONFIRMED_SOURCE) ? "confirmed" : "copied";
	if (f->needs_confirmation && all->is_confirmed)
		return "confirmed";
	if (account && !account->supported)
		return "rejected";
	if (f->is_proposed)
		return "proposed";
	if (f->formula.p)
		return "computed";
	if (account)
		return "accepted";
	return all->is_edit && !f->draft_text.p ? "added" : "unverified";
}

void figure_put(struct json_out *o, const struct draft_figure *f, struct str text)
{
	json_put_str(o, "text", span_text(text, f->span));
	json_put_int(o, "at", f->span.at);
	json_put_int(o, "length", f->span.n);
	if (f->source.p)
		json_put_str(o, "source", f->source);
	if (f->no)
		json_put_int(o, "figure", f->no);
	if (f->formula.p)
		json_put_str(o, "formula", f->formula);
}

/* The size of a text bounds the number of figures, so these buffers need no limit of their own. */
struct str figures_json(struct arena *a, const struct draft_figures *all, struct str text,
			const struct json_node *root)
{
	struct buf json = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &json};

	if (all->n == 0)
		return str_c(nullptr);
	json_open(&o, nullptr, '[');
	for (const struct draft_figure *f = all->figure; f < all->figure + all->n; f++) {
		const struct value_place place = fields_place(root, f->span);

		json_open(&o, nullptr, '{');
		figure_put(&o, f, text);
		json_put_optional(&o, "field", place.field);
		if (root)
			json_put_int(&o, "field_at", place.span.at);
		if (f->has_failed)
			json_put_bool(&o, "failed", true);
		if (f->is_proposed)
			json_put_bool(&o, "proposed", true);
		if (f->draft_text.p)
			json_put_str(&o, "draft_text", f->draft_text);
		if (f->needs_confirmation && all->is_confirmed)
			json_put_bool(&o, "confirmed", true);
		json_close(&o, '}');
	}
	json_close(&o, ']');
	return arena_take(a, &json);
}

void calculations_put(struct json_out *o, const struct calculations *all)
{
	if (!all->are_required)
		return;
	json_open(o, "calculations", '[');
	for (const struct calculation *c = all->item; c < all->item + all->n; c++) {
		json_open(o, nullptr, '{');
		json_put_str(o, "figure", c->figure);
		json_put_str(o, "formula", c->formula);
		json_put_int(o, "age", c->age);
		json_close(o, '}');
	}
	json_close(o, ']');
}

static struct texts proofs_of(struct arena *a, struct str column)
{
	struct json *figures = json_or_null(column);
	struct str *proof = arena_array(a, struct str, json_size(figures));
	int n = 0;

	for (size_t i = 0; i < json_size(figures) && n < CALCULATIONS_MAX; i++) {
		const struct json *formula = json_get(json_item(figures, i), "formula");

		if (formula && !str_row(json_str(formula), proof, n))
			proof[n++] = arena_str(a, json_str(formula));
	}
	json_free(figures);
	return (struct texts){proof, n};
}

struct calculations calculations_of_draft(struct arena *a, struct str results, struct str figures)
{
	struct json *checks = json_or_null(results);
	const struct json *list = nullptr;

	for (size_t i = 0; !list && i < json_size(checks); i++)
		list = json_get(json_item(checks, i), "calculations");

	const bool are_required = list != nullptr;
	const int n = (int)json_size(list);
	struct calculation *item = arena_array(a, struct calculation, n);

	for (int i = 0; i < n; i++) {
		const struct json *stored = json_item(list, (size_t)i);

		item[i] = (struct calculation){arena_str(a, json_str(json_get(stored, "figure"))),
					       arena_str(a, json_str(json_get(stored, "formula"))),
					       .age = json_int(json_get(stored, "age"))};
	}
	json_free(checks);
	return (struct calculations){are_required, item, n, .proofs = proofs_of(a, figures)};
}

struct calculations calculations_join(struct arena *a, struct calculations newer,
				      struct calculations older)
{
	struct calculation *item = arena_array(a, struct calculation, newer.n + older.n);
	struct calculations all = {newer.are_required, item, .proofs = older.proofs};
	size_t n_bytes = 0;

	for (int i = 0; i < newer.n + older.n && all.n < CALCULATIONS_MAX; i++) {
		struct calculation c = i < newer.n ? newer.item[i] : older.item[i - newer.n];
		bool is_repeated = false;

		c.age += i >= newer.n;
		for (int k = 0; k < all.n; k++)
			is_repeated |= str_eq(item[k].figure, c.figure) &&
				       str_eq(item[k].formula, c.formula);
		n_bytes += is_repeated ? 0 : c.figure.n + c.formula.n;
		if (!is_repeated && n_bytes <= CALCULATIONS_BYTES_MAX)
			item[all.n++] = c;
	}
	return all;
}

struct str accounts_json(struct arena *a, const struct account *account, int n)
{
	struct buf json = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &json};

	if (n == 0)
		return str_c(nullptr);
	json_open(&o, nullptr, '[');
	for (int i = 0; i < n; i++) {
		json_open(&o, nullptr, '{');
		json_put_int(&o, "figure", i + 1);
		json_put_str(&o, "derivation", account[i].derivation);
		json_put_bool(&o, "supported", account[i].supported);
		json_close(&o, '}');
	}
	json_close(&o, ']');
	return arena_take(a, &json);
}
