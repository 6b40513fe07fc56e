/*
 * loop/response/accounts.c - parses the critic's accounts of derived figures, and turns each
 * occurrence of an unsupported figure into an issue.
 */
#include "accounts.h"

#include "base/text/text.h"
#include "job/anchor.h"
#include "loop/refinement.h"

enum { SEARCHED_BYTES_MAX = 1000 }; /* of a plain issue, for the figure that it quotes */

static bool read_account(struct arena *a, const struct json *item, struct account *account, int n,
			 struct err *err)
{
	static const char *const keys[] = {"figure", "derivation", "supported", NULL};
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
		return ERR_SET(err, false, "figure %d: supported must be true or false", (int)no);
	out->derivation = arena_str(a, str_cut(text_trim(derivation), DERIVATION_BYTES_MAX));
	return format_has_only(item, keys, err);
}

static bool read_accounts(struct arena *a, const struct json *array, struct account *account, int n,
			  struct err *err)
{
	if (json_kind(array) != JSON_ARRAY)
		return ERR_SET(err, false,
			       "must be an array with one entry for each derived figure");
	for (size_t i = 0; i < json_size(array); i++)
		if (!read_account(a, json_item(array, i), account, n, err))
			return false;
	for (int i = 0; i < n; i++)
		if (!account[i].derivation.p)
			return ERR_SET(err, false, "figure %d has no entry", i + 1);
	return true;
}

/* Returns the listed issue that is about the same words as @raised, or NULL. A plain string has no
 * snippet, so it matches if it quotes the figure. */
static struct issue *find_listed(const struct profile *profile, struct issue *listed, int n,
				 const struct issue *raised)
{
	const struct span figure = {raised->at, raised->n};

	for (struct issue *issue = listed; issue < listed + n; issue++) {
		const struct span quote = {issue->at, issue->n};
		const bool is_plain =
			profile->critique == CRITIQUE_PLAIN_ISSUES && !issue->snippet.p;

		if (issue->is_about_figure)
			continue;
		if (is_plain ? anchor_has_words(str_cut(issue->suggestion, SEARCHED_BYTES_MAX),
						raised->snippet)
			     : span_overlap(quote, figure).n == figure.n)
			return issue;
	}
	return NULL;
}

static void merge_issue(struct arena *a, struct issue *listed, const struct issue *raised)
{
	listed->severity = raised->severity;
	listed->suggestion = arena_printf(a, "%.*s (%.*s)", STR_ARG(listed->suggestion),
					  STR_ARG(raised->suggestion));
	listed->is_about_figure = true;
	if (listed->at < 0) {
		listed->snippet = raised->snippet;
		listed->at = raised->at;
		listed->n = raised->n;
	}
}

/* One refinement changes at most FLAGS_MAX spans, so further occurrences wait for the next. */
static void raise_issues(struct arena *a, const struct profile *profile, const struct draft *draft,
			 struct critique *critique)
{
	const int n_listed = critique->n_issue;
	struct issue *issue = arena_array(a, struct issue, FLAGS_MAX);

	memcpy(issue, critique->issue, (size_t)n_listed * sizeof(*issue));
	critique->issue = issue;
	for (int i = 0; i < draft->figures.n && critique->n_issue < FLAGS_MAX; i++) {
		const struct draft_figure *figure = &draft->figures.figure[i];

		if (!figure->no || critique->account[figure->no - 1].supported)
			continue;

		const struct issue raised = {.category = STR("figure"),
					     .snippet = span_text(draft->text, figure->span),
					     .suggestion =
						     critique->account[figure->no - 1].derivation,
					     .severity = ISSUE_SEVERITY_MAX,
					     .at = figure->span.at,
					     .n = figure->span.n,
					     .is_about_figure = true};
		struct issue *listed = find_listed(profile, issue, n_listed, &raised);

		if (listed)
			merge_issue(a, listed, &raised);
		else
			issue[critique->n_issue++] = raised;
	}
}

bool accounts_read(struct arena *a, const struct profile *profile, const struct draft *draft,
		   const struct json *figures, struct critique *critique, struct err *err)
{
	const int n = draft->figures.n_derived;
	struct account *account = arena_array(a, struct account, n);

	if (!read_accounts(a, figures, account, n, err)) {
		err_at(err, "figures: ");
		return false;
	}
	critique->account = account;
	critique->n_account = n;
	for (int i = 0; i < n; i++)
		critique->n_unsupported += !account[i].supported;
	if (critique->n_unsupported == 0)
		return true;
	raise_issues(a, profile, draft, critique);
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
	struct json *array = NULL;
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

/* raise_issues() has given each occurrence the first issue that covers it. */
void accounts_mark_issues(const struct draft *draft, const struct critique *critique,
			  struct issue *issue)
{
	for (int i = 0; critique->n_unsupported > 0 && i < draft->figures.n; i++) {
		const struct draft_figure *figure = &draft->figures.figure[i];

		if (!figure->no || critique->account[figure->no - 1].supported)
			continue;
		for (struct issue *it = issue; it < issue + critique->n_issue; it++) {
			if (!it->is_about_figure &&
			    span_overlap((struct span){it->at, it->n}, figure->span).n ==
				    figure->span.n) {
				it->is_about_figure = true;
				break;
			}
		}
	}
}
