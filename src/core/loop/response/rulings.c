/*
 * core/loop/response/rulings.c - parses the critic's rulings, and makes an issue of each wrong
 * passage.
 */
#include "rulings.h"

#include "base/text/text.h"
#include "core/loop/refinement.h"

static bool read_ruling(struct arena *a, const struct json *item, struct passage_list asked,
			struct ruling *ruling, struct err *err)
{
	static const char *const keys[] = {"passage", "reason", "can_stand", nullptr};
	struct str reason;
	bool can_stand;
	int64_t no;

	if (!json_get_int(item, "passage", 1, asked.n, &no))
		return ERR_SET(err, false, "passage must be a number from the list, 1 to %d",
			       asked.n);
	if (ruling[no - 1].reason.p)
		return ERR_SET(err, false, "passage %d has more than one entry", (int)no);
	if (!json_get_str(item, "reason", &reason) || text_trim(reason).n == 0)
		return ERR_SET(err, false, "passage %d has no reason", (int)no);
	if (!json_get_bool(item, "can_stand", &can_stand))
		return ERR_CODE(err, false, BREAKS_SCHEMA,
				"passage %d: can_stand must be true or false", (int)no);
	ruling[no - 1] = (struct ruling){
		.passage = asked.item[no - 1],
		.kind = can_stand ? RULING_cleared : RULING_wrong,
		.reason = arena_str(a, str_cut(text_trim(reason), ARGUMENT_BYTES_MAX))};
	return format_has_only(item, keys, err);
}

static bool read_rulings(struct arena *a, const struct json *array, struct passage_list asked,
			 struct ruling *ruling, struct err *err)
{
	if (json_kind(array) != JSON_ARRAY)
		return ERR_CODE(err, false, BREAKS_SCHEMA,
				"must be an array with one entry for each passage");
	for (size_t i = 0; i < json_size(array); i++)
		if (!read_ruling(a, json_item(array, i), asked, ruling, err))
			return false;
	for (int i = 0; i < asked.n; i++)
		if (!ruling[i].reason.p)
			return ERR_SET(err, false, "passage %d has no entry", i + 1);
	return true;
}

/* An error of fact that has no place in the draft may be in any passage. */
static bool has_serious_issue(const struct critique *critique, int64_t threshold, struct span place)
{
	for (int i = 0; i < critique->n_issue; i++) {
		const struct issue *issue = &critique->issue[i];
		const bool has_place = issue->at >= 0 || issue->n_match > 0;

		if (issue->severity >= threshold &&
		    (has_place ? issue_quotes(issue, place) : issue_is_factual(issue)))
			return true;
	}
	return false;
}

static void raise_issues(struct arena *a, const struct draft *draft, int64_t threshold,
			 struct critique *critique)
{
	struct issue *issue = arena_array(a, struct issue, critique->n_issue + critique->n_ruling);
	int n = critique->n_issue;

	for (int i = 0; i < n; i++) {
		issue[i] = critique->issue[i];
		issue[i].figure_no = 0; /* set again over the whole list, as a replay does */
	}
	for (const struct ruling *r = critique->ruling; r < critique->ruling + critique->n_ruling;
	     r++)
		if (r->kind == RULING_wrong)
			n = passage_raise_issue(&r->passage, draft, r->reason, threshold, issue, n);
	/* The critic need not list such a passage again, so it explains one negative rating. */
	if (n > critique->n_issue && critique->n_unlisted > 0)
		critique->n_unlisted--;
	critique->issue = issue;
	critique->n_issue = n;
	accounts_mark_issues(draft, critique, issue);
}

bool rulings_read(struct arena *a, const struct draft *draft, const struct json *rulings,
		  int64_t threshold, struct critique *critique, struct err *err)
{
	struct ruling *ruling = arena_array(a, struct ruling, draft->passages.n);

	if (!read_rulings(a, rulings, draft->passages, ruling, err)) {
		err_at(err, "rulings: ");
		return false;
	}
	for (int i = 0; i < draft->passages.n; i++) {
		if (ruling[i].kind == RULING_cleared &&
		    has_serious_issue(critique, threshold, ruling[i].passage.span))
			ruling[i].kind = RULING_outweighed;
		critique->n_cleared += ruling[i].kind == RULING_cleared;
	}
	critique->ruling = ruling;
	critique->n_ruling = draft->passages.n;
	raise_issues(a, draft, threshold, critique);
	return true;
}
