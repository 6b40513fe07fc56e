/*
 * core/loop/response/accounts.c - parses the critic's accounts of derived figures, and makes an
 * issue of each wrong use of an unsupported figure.
 */
#include "accounts.h"

#include "base/text/text.h"
#include "core/job/anchor.h"
#include "core/loop/refinement.h"

#include <sys/param.h>

enum { SEARCHED_BYTES_MAX = 1000 }; /* of a plain issue, for the figure that it quotes */

static bool read_account(struct arena *a, const struct json *item, struct account *account, int n,
			 struct err *err)
{
	static const char *const keys[] = {"figure", "derivation", "supported", nullptr};
	struct str derivation;
	int64_t no;

	if (!json_get_int(item, "figure", 1, n, &no))
		return ERR_SET(err, false, "figure must be a number from the list, 1 to %d", n);

	struct account *out = &account[no - 1];

	if (out->derivation.p)
		return ERR_SET(err, false, "figure %d has more than one entry", (int)no);
	if (!json_get_str(item, "derivation", &derivation) || text_trim(derivation).n == 0)
		return ERR_SET(err, false, "figure %d has no derivation", (int)no);
	if (!json_get_bool(item, "supported", &out->supported))
		return ERR_CODE(err, false, BREAKS_SCHEMA,
				"figure %d: supported must be true or false", (int)no);
	out->derivation = arena_str(a, str_cut(text_trim(derivation), DERIVATION_BYTES_MAX));
	return format_has_only(item, keys, err);
}

/* An entry for a figure that was not asked about still counts, because it may reject the figure. */
static bool read_accounts(struct arena *a, const struct json *array,
			  const struct draft_figures *all, struct account *account, struct err *err)
{
	if (array && json_kind(array) != JSON_ARRAY)
		return ERR_CODE(err, false, BREAKS_SCHEMA,
				"must be an array with one entry for each figure");
	for (size_t i = 0; i < json_size(array); i++)
		if (!read_account(a, json_item(array, i), account, all->n_derived, err))
			return false;
	for (int i = 0; i < all->n_derived; i++) {
		if (account[i].derivation.p)
			continue;
		if (figure_is_asked(all, i + 1))
			return ERR_SET(err, false, "figure %d has no entry", i + 1);
		account[i] = all->carried[i];
	}
	return true;
}

/* Gives a listed issue the severity and, once, the derivation. Its span grows to cover @use. */
static void merge_issue(struct arena *a, struct str draft, struct issue *listed, struct span use,
			struct str derivation)
{
	listed->severity = ISSUE_SEVERITY_MAX;
	if (str_find(listed->suggestion, derivation, 0) < 0)
		listed->suggestion = arena_printf(a, "%.*s (%.*s)", STR_ARG(listed->suggestion),
						  STR_ARG(derivation));
	if (listed->n_match > 0)
		return;
	if (listed->at >= 0)
		use = span_between(MIN(use.at, listed->at),
				   MAX(span_end(use), listed->at + listed->n));
	listed->is_ambiguous = false; /* it may have had too many matches to list */
	listed->snippet = span_text(draft, use);
	listed->at = use.at;
	listed->n = use.n;
}

/* Returns the listed issue that is about this use of a figure, or NULL. For one without a place in
 * the draft, such as a plain string, it is enough to mention the figure. */
static struct issue *find_listed(struct issue *listed, int n, struct str draft, struct span use)
{
	for (struct issue *issue = listed; issue < listed + n; issue++) {
		const struct str words = issue->snippet.p ? issue->snippet : issue->suggestion;
		const bool has_place = issue->at >= 0 || issue->n_match > 0;

		if (has_place ? issue_quotes(issue, use)
			      : anchor_has_words(str_cut(words, SEARCHED_BYTES_MAX),
						 span_text(draft, use)))
			return issue;
	}
	return nullptr;
}

/* One refinement changes at most FLAGS_MAX spans, so further uses wait for the next. */
static void raise_issues(struct arena *a, const struct draft *draft, struct critique *critique)
{
	const int n_listed = critique->n_issue;
	const struct draft_figure *first = draft->figures.figure, *end = first + draft->figures.n;
	struct issue *issue = arena_array(a, struct issue, FLAGS_MAX);
	bool is_quoted[DERIVED_FIGURES_MAX + 1] = {false}; /* by number */

	memcpy(issue, critique->issue, (size_t)n_listed * sizeof(*issue));
	critique->issue = issue;
	for (const struct draft_figure *f = first; f < end; f++)
		for (int i = 0; i < n_listed; i++)
			is_quoted[f->no] |= issue_quotes(&issue[i], f->span);
	for (const struct draft_figure *f = first; f < end && critique->n_issue < FLAGS_MAX; f++) {
		if (!f->no || critique->account[f->no - 1].supported)
			continue;

		const struct str derivation = critique->account[f->no - 1].derivation;
		struct issue *listed = find_listed(issue, n_listed, draft->text, f->span);

		if (listed)
			merge_issue(a, draft->text, listed, f->span, derivation);
		else if (f->formula.p || !is_quoted[f->no])
			issue[critique->n_issue++] =
				(struct issue){.category = STR("figure"),
					       .snippet = span_text(draft->text, f->span),
					       .suggestion = derivation,
					       .severity = ISSUE_SEVERITY_MAX,
					       .at = f->span.at,
					       .n = f->span.n};
	}
	accounts_mark_issues(draft, critique, issue);
}

bool accounts_read(struct arena *a, const struct draft *draft, const struct json *figures,
		   struct critique *critique, struct err *err)
{
	const int n = draft->figures.n_derived;
	struct account *account = arena_array(a, struct account, n);

	if (!read_accounts(a, figures, &draft->figures, account, err)) {
		err_at(err, "figures: ");
		return false;
	}
	critique->account = account;
	critique->n_account = n;
	for (int i = 0; i < n; i++)
		critique->n_unsupported += !account[i].supported;
	if (critique->n_unsupported == 0)
		return true;
	raise_issues(a, draft, critique);
	/* The critic need not list such a figure again, so it explains one negative rating. */
	if (critique->n_unlisted > 0)
		critique->n_unlisted--;
	return true;
}

/* ---- stored critiques ---- */

bool accounts_restore(struct arena *a, const struct draft *draft, struct str json,
		      struct critique *critique)
{
	const int n = draft->figures.n_derived;
	struct account *account = arena_array(a, struct account, n);
	struct json *array = nullptr;
	struct err err;
	bool is_valid = n == 0 || (json.p && json_read(json, &array, &err) == JSON_OK);

	for (int i = 0; is_valid && i < n; i++) {
		const struct json *item = json_item(array, (size_t)i);

		is_valid = json_get_str(item, "derivation", &account[i].derivation) &&
			   json_get_bool(item, "supported", &account[i].supported);
		account[i].derivation = arena_str(a, account[i].derivation);
		critique->n_unsupported += !account[i].supported;
	}
	json_free(array);
	critique->account = account;
	critique->n_account = n;
	return is_valid;
}

/* Each use marks the first unmarked issue that covers it. A replay needs the same spans, so this
 * rule must not change. */
void accounts_mark_issues(const struct draft *draft, const struct critique *critique,
			  struct issue *issue)
{
	for (int i = 0; critique->n_unsupported > 0 && i < draft->figures.n; i++) {
		const struct draft_figure *figure = &draft->figures.figure[i];

		if (!figure->no || critique->account[figure->no - 1].supported)
			continue;
		for (struct issue *it = issue; it < issue + critique->n_issue; it++) {
			if (!it->figure_no &&
			    span_overlap((struct span){it->at, it->n}, figure->span).n ==
				    figure->span.n) {
				it->figure_no = figure->no;
				break;
			}
		}
	}
}
