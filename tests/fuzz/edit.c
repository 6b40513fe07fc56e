/*
 * tests/fuzz/edit.c - applies arbitrary edits to arbitrary drafts and quotes. Only the spans may
 * change; see lib/edit_rules.h.
 */
#include "../lib/edit_rules.h"

#include "core/job/anchor.h"

enum { ISSUES = 4 };

static const struct str drafts[] = {
	STR("Dear Ms Tanaka,\n\nYour order R-2614 arrives on 2026-12-01. You pay 5.25 USD.\n\nKind regards"),
	STR("田中様\n\nご注文の品は12月1日に届きます。代金は500円です。\n\n敬具"),
	STR("It says “as agreed”: see https://a.example/x or help@a.example.\r\nCafe\xCC\x81, 1,200"),
	STR("# Title\n\n- one\n- two\n\n```sql\nSELECT 1\n```\nDone."),
	STR("aaaa aaaa aaaa aaaa"),
};
static const struct str edits[] = {
	STR("Your order R-2614 arrives on 2026-12-01 at noon."),
	STR("<1-{nonce}>You owe</1-{nonce}>"),
	STR("<<<{nonce}\n12月2日に\n{nonce}>>>"),
	STR("aaaa bbbb aaaa"),
	STR(""),
};
static const struct str snippets[] = {
	STR("arrives on 2026-12-01\nYou pay"),
	STR("12月1日に\n敬具\n\n代金は"),
	STR("'as agreed'\nCafé"),
	STR("**arrives** on.\n`You` _pay_。"),
	STR("nowhere"),
};

#define CORPUS(c) (c), (int)(sizeof(c) / sizeof(*(c)))

/* UTF-8 without NUL, because the JSON parser rejects anything else in a response. */
static struct str any_text(struct fuzz *f, const struct str *corpus, int n)
{
	return arena_str(f->a, text_to_utf8(f->a, str_c(fuzz_mutate(f, corpus, n).p)));
}

/* Each line is the quote of one issue. Returns the count. */
static int any_issues(struct fuzz *f, struct str draft, struct issue *issue)
{
	struct str lines =
		fuzz_chance(f, 50) ? any_text(f, CORPUS(snippets)) : any_text(f, &draft, 1);
	int n = 0;

	for (int64_t end = 0; n < ISSUES && end >= 0; n++) {
		end = str_find(lines, STR_OF("\n"), 0);
		issue[n] =
			(struct issue){.category = STR("tone"),
				       .snippet = end < 0 ? lines : str_sub(lines, 0, (size_t)end),
				       .suggestion = STR("Fix it."),
				       .severity = 1 + fuzz_draw(f, 5)};
		lines = str_sub(lines, (size_t)end + 1, SIZE_MAX);
	}
	anchor_issues(f->a, draft, issue, n);
	return n;
}

static void check_anchor(struct fuzz *f, struct str draft, const struct issue *issue)
{
	const struct str there = str_sub(draft, (size_t)issue->at, (size_t)issue->n);

	FUZZ_TRUE(f, issue->at >= -1);
	if (issue->at < 0) {
		FUZZ_TRUE(f, text_trim(issue->snippet).n == 0 || issue->is_ambiguous ||
				     str_find(draft, issue->snippet, 0) < 0);
		return;
	}
	FUZZ_TRUE(f, issue->n > 0 && (int64_t)there.n == issue->n && text_is_utf8(there));
	FUZZ_TRUE(f, str_find(draft, issue->snippet, 0) < 0 || str_eq(there, issue->snippet));
}

static void only_spans_change(struct fuzz *f)
{
	const struct str text = str_trim(any_text(f, CORPUS(drafts)));
	struct issue issue[ISSUES];
	struct str edit[FLAGS_MAX];
	struct refinement_result made;
	int n_placed = 0;

	if (text_trim(text).n == 0)
		return;
	struct edit_case *e = edit_case_new(f, (struct str[]){text, drafts[0], drafts[1]});
	const int n = any_issues(f, e->draft->text, issue);
	for (int i = 0; i < n; i++) {
		check_anchor(f, e->draft->text, &issue[i]);
		if (issue[i].at >= 0 || (issue[i].n_match > 0 && n_placed == 0))
			issue[n_placed++] = issue[i];
	}
	if (n_placed == 0)
		return;
	struct refinement *refinement = refinement_plan(&e->history, 0, issue, n_placed);
	e->history.refinement = refinement;
	edit_check_spans(f, refinement);
	for (int call = 0; call < 2; call++) {
		for (int i = 0; i < refinement->n_span; i++)
			edit[i] = agreed_nonce(f->a, any_text(f, CORPUS(edits)), "{nonce}",
					       e->call.nonce);
		const struct str response = agreed_edits(f->a, &e->call, edit, refinement->n_span);
		const struct defects defects =
			refinement_apply(&e->history, refinement, &e->call, response, &made);

		FUZZ_TRUE(f, defects.kinds ? made.rejected.n > 0 : refinement->result != NULL);
		if (refinement->result)
			edit_check_result(f, refinement);
		if (!defects.kinds)
			return;
	}
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"only spans change", only_spans_change, 6000},
	};

	return FUZZ_MAIN(tests);
}
