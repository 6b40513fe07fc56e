/*
 * tools/profile_test/summary.c - says on one screen whether the critic works, and shows the cases
 * that a person should read.
 *
 * Two unreadable responses send a job to review. So they count as flagging an unchanged draft, but
 * never as catching a defect.
 */
#include "summary.h"

#include "base/number/decimal.h"
#include "base/os/terminal.h"
#include "core/check/text/excerpt.h"
#include "core/job/values.h"
#include "seed.h"
#include "targets.h"
#include "verdict.h"

#include <math.h>
#include <sys/param.h>
#include <unistd.h>

enum {
	DEFECTS_MIN = 5, /* generated ones, for a positive result */
	ANSWERS_MIN = 8, /* for any result of a test that was cut short */
	LISTED_MAX = 3,	 /* misses, and flagged drafts, without --verbose */
	COLUMNS = 100,
	INDENT = 4,
	EXCERPT_BYTES = 84,
	CONTEXT_BYTES = 24,
	SAMPLE_GROWTH = 3, /* of the --sample that is suggested */
	N_JOBS = 1000,
};

struct tally {
	struct critic_rates rates;
	int n_defects, n_handwritten, n_handwritten_missed, n_silent;
	bool has_decisions; /* so the cases are no random sample */
	struct rate flagged_approved, flagged_read;
};

static void count(struct rate *rate, bool holds)
{
	rate->k += holds;
	rate->n++;
}

static void count_defect(struct tally *t, const struct critic_test_case *text, bool is_caught)
{
	t->n_defects++;
	t->n_handwritten += !text->is_generated;
	t->n_handwritten_missed += !text->is_generated && !is_caught;
	if (str_is(text->category, SWAP_CATEGORY)) {
		count(&t->rates.swaps, is_caught);
		return;
	}
	count(&t->rates.caught, is_caught);
	if (!text->is_extra)
		count(&t->rates.even, is_caught);
	if (test_is_content(text->category))
		count(&t->rates.content, is_caught);
}

static void count_clean(struct tally *t, const struct critic_test_case *text, bool is_flagged)
{
	count(&t->rates.flagged, is_flagged);
	if (text->decision == CASE_APPROVED)
		count(&t->flagged_approved, is_flagged);
	if (text->decision == CASE_READ)
		count(&t->flagged_read, is_flagged);
}

static struct tally tally_of(const struct test_result *test)
{
	struct tally t = {0};

	for (int i = 0; i < test_n_targets(&test->profile); i++)
		t.rates.needs_content |=
			test_is_content(test_target_name(test->ctx->a, &test->profile, i));
	for (int i = 0; i < test->cases.n_text; i++) {
		const struct critic_test_case *text = &test->cases.text[i];
		const enum critic_verdict verdict = test->finding[i].verdict;

		t.has_decisions |= text->decision != CASE_NONE;
		if (verdict == CRITIC_SILENT)
			t.n_silent += test_asks_about(text);
		else if (text->category.p)
			count_defect(&t, text, verdict == CRITIC_CAUGHT);
		else
			count_clean(&t, text, verdict != CRITIC_PASSED);
	}
	return t;
}

static int percent(struct rate r)
{
	return (200 * r.k + r.n) / (2 * r.n);
}

/* ---- the answer ---- */

#define FLAGS_ADVICE                                                                               \
	"Read its issues below. If they are wrong, choose another critic, and "                    \
	"otherwise improve the task or the generator."
#define MISSES_ADVICE "Compare another model with --critic."

struct headline {
	int exit_status;
	const char *text;
};

static const struct headline headlines[] = {
	[TEST_FLAGS_MOST] =
		{EXIT_NO,
		 "The critic flags most drafts, which would fill your review queue. " FLAGS_ADVICE},
	[TEST_MISSES_MOST] = {EXIT_NO, "The critic misses most defects. " MISSES_ADVICE},
	[TEST_MISSES_CATEGORIES] =
		{EXIT_NO, "The critic misses most defects of some categories. " MISSES_ADVICE},
	[TEST_MISSES_SWAPS] =
		{EXIT_NO,
		 "The critic misses most swapped values, which pass the checks. First read the "
		 "missed swaps, because a text can still be correct after one, as when it offers "
		 "two dates. If they are wrong, compare another model with --critic."},
	[TEST_FLAGS_TOO_MANY] = {EXIT_NO, "The critic flags too many drafts. " FLAGS_ADVICE},
	[TEST_CATCHES_TOO_FEW] = {EXIT_NO, "The critic misses too many defects. " MISSES_ADVICE},
	[TEST_UNDECIDED] = {EXIT_DONE,
			    "This sample cannot tell whether the critic is good enough."},
	[TEST_APPROVED] = {EXIT_DONE, "The critic catches most defects and passes most drafts."},
};

/* Says what would decide an undecided test. */
static const char *advice(const struct test_result *test, const struct critic_rates *rates)
{
	const int n_larger =
		MIN(MAX(SAMPLE_GROWTH * test->sample.n_row, TEST_ROWS_DEFAULT), TEST_SAMPLE_MAX);

	if (!test->sample.n_row)
		return "Test it on more rows with --from FILE.";
	if (test->sample.is_trimmed || test->budget.is_out_of_money)
		return "Raise --budget to test more rows.";
	if (rates->needs_content && rates->content.n == 0)
		return "Only defects of wording could be seeded.";
	if (!test->sample.has_more)
		return "The file has no more rows to test.";
	if (n_larger == test->sample.n_row)
		return MISSES_ADVICE;
	return arena_printf(test->ctx->a, "Try --sample %d.", n_larger).p;
}

static struct headline headline_of(const struct test_result *test, const struct tally *t)
{
	const enum test_verdict verdict = test_verdict_of(&t->rates);
	const bool is_cut_short = t->n_silent && t->n_defects + t->rates.flagged.n < ANSWERS_MIN;
	struct headline headline = headlines[verdict];

	if (headline.exit_status == EXIT_NO && !is_cut_short && !t->has_decisions)
		return headline;
	if (t->n_handwritten_missed)
		return (struct headline){EXIT_NO, "The critic missed a handwritten defect."};
	if (test->budget.is_out_of_money && (t->n_silent || t->n_defects < DEFECTS_MIN))
		return (struct headline){
			EXIT_PAUSED, "The budget ran out before the test ended. Raise --budget."};
	if (t->n_silent || test->budget.exit_status != EXIT_DONE)
		return (struct headline){
			EXIT_TEMPORARY,
			"The test is incomplete, because requests failed. Try again."};
	if (t->has_decisions)
		return (struct headline){EXIT_DONE,
					 "Compare critics by both the defects that they catch "
					 "and the clean texts that they flag."};
	if (!t->n_handwritten && t->rates.caught.n < DEFECTS_MIN)
		return (struct headline){
			EXIT_DATA,
			"Too few defects could be seeded to judge the critic. Use more rows, and "
			"check with `draftmill try` that their drafts pass the checks."};
	if (verdict == TEST_UNDECIDED)
		headline.text =
			arena_printf(test->ctx->a, "%s %s", headline.text, advice(test, &t->rates))
				.p;
	return headline;
}

/* ---- the figures ---- */

static void put_rate(struct terminal *term, const char *label, struct rate r)
{
	if (r.n)
		terminal_printf(term, "  %-26s%d of %d, %d%% (95%% interval: %ld%% to %ld%%)\n",
				label, r.k, r.n, percent(r), lround(100 * rate_low(r)),
				lround(100 * rate_high(r)));
}

/* For N_JOBS jobs. The costs are in micro-USD. */
struct forecast {
	long n_flagged, n_reviews;
	int64_t drafts, refinements, reviews, total;
};

/* See flag_load_of(). Each refinement calls the refiner and the critic @n_turns times. A ruling is
 * priced like a critique. */
static struct forecast forecast_of(const struct test_result *test, double first, double again,
				   int n_turns)
{
	const int64_t *price = test->budget.price;
	const struct flag_load load =
		flag_load_of(first, again, (int)test->profile.limits.max_refinements);
	struct forecast f = {.n_flagged = lround(N_JOBS * first),
			     .n_reviews = lround(N_JOBS * load.reviews)};

	f.drafts = N_JOBS * (price[ROLE_GENERATOR] + price[ROLE_CRITIC]);
	f.refinements = lround(N_JOBS * load.refinements) * n_turns *
			(price[ROLE_REFINER] + price[ROLE_CRITIC]);
	f.reviews = f.n_reviews * test->ctx->settings.review_cost_micro_usd;
	f.total = f.drafts + f.refinements + f.reviews;
	return f;
}

/* The test sees only first critiques, so it cannot know how often a flag returns. */
static void put_cost(struct terminal *term, const struct test_result *test, struct rate flagged)
{
	const double share = (double)flagged.k / flagged.n;
	/* At worst, each refinement loses a dispute before it edits. */
	const int most_turns = profile_allows_objections(&test->profile) ? 2 : 1;
	const struct forecast low = forecast_of(test, rate_low(flagged), 0, 1);
	const struct forecast high = forecast_of(test, rate_high(flagged), 1, most_turns);
	const struct forecast random = forecast_of(test, share, share, 1);
	const bool refines = test->profile.limits.max_refinements > 0;

	terminal_printf(term, "\n%-28s%s to %s, and about %s if the flags are random\n",
			"Cost of 1,000 jobs", usd_format(low.total).text,
			usd_format(high.total).text, usd_format(random.total).text);
	terminal_printf(term, "  %-26s%s, of which %s is for the critic\n", "First drafts",
			usd_format(low.drafts).text,
			usd_format(N_JOBS * test->budget.price[ROLE_CRITIC]).text);
	if (refines)
		terminal_printf(term,
				"  %-26s%s to %s, for %ld to %ld drafts that would be changed\n",
				"Refinements", usd_format(low.refinements).text,
				usd_format(high.refinements).text, low.n_flagged, high.n_flagged);
	terminal_printf(term, "  %-26s%s to %s, for %ld to %ld reviews at %s (reviews.cost_usd)\n",
			"Reviews of flagged drafts", usd_format(low.reviews).text,
			usd_format(high.reviews).text, low.n_reviews, high.n_reviews,
			usd_format(test->ctx->settings.review_cost_micro_usd).text);
	if (refines)
		terminal_printf(term, "  At the low end, one edit or dispute settles each flag. "
				      "At the high end, every flag stands.\n");
}

static void put_category(struct buf *line, const struct test_result *test, struct str category)
{
	struct rate r = {0};

	for (int i = 0; i < test->cases.n_text; i++)
		if (str_eq(test->cases.text[i].category, category) &&
		    test->finding[i].verdict != CRITIC_SILENT)
			count(&r, test->finding[i].verdict == CRITIC_CAUGHT);
	buf_printf(line, "%s%.*s ", line->n ? ", " : "Caught by category: ", STR_ARG(category));
	if (r.n)
		buf_printf(line, "%d/%d", r.k, r.n);
	else
		buf_puts(line, "untested");
}

/* With --from, every target is listed, even if it got no defect. */
static void put_categories(struct terminal *term, const struct test_result *test)
{
	struct str *listed = arena_array(test->ctx->a, struct str,
					 test_n_targets(&test->profile) + test->cases.n_text);
	struct buf line = BUF(TERMINAL_BYTES_MAX);
	int n = 0;

	for (; test->sample.n_row && n < test_n_targets(&test->profile); n++)
		listed[n] = test_target_name(test->ctx->a, &test->profile, n);
	for (int i = 0; i < test->cases.n_text; i++)
		if (test->cases.text[i].category.p &&
		    !str_row(test->cases.text[i].category, listed, n))
			listed[n++] = test->cases.text[i].category;
	for (int i = 0; i < n; i++)
		put_category(&line, test, listed[i]);
	terminal_printf(term, "  ");
	terminal_wrap(term, 2, COLUMNS, arena_take(test->ctx->a, &line).p);
}

static void put_sample(struct terminal *term, const struct test_result *test, const struct tally *t)
{
	const bool misses_swaps = test_verdict_of(&t->rates) == TEST_MISSES_SWAPS;

	if (misses_swaps)
		put_rate(term, "Swapped values caught", t->rates.swaps);
	put_rate(term, misses_swaps ? "Other defects caught" : "Defects caught", t->rates.caught);
	if (t->n_defects && t->rates.caught.n == 0)
		terminal_printf(term, "  %-26suntested, apart from swaps\n", "Defects caught");
	put_rate(term, "Unchanged drafts flagged", t->rates.flagged);
	if (t->n_defects == 0)
		return;
	put_categories(term, test);
	terminal_printf(term,
			"  The bar is at least %d%% caught and at most %d%% flagged, "
			"with both intervals clear of 50%%.\n",
			CAUGHT_PERCENT_MIN, FLAGGED_PERCENT_MAX);
	terminal_printf(term, "  Real errors are harder to catch than seeded ones.%s\n",
			t->rates.swaps.n ? " Swaps have their own bar of 50%." : "");
}

static void put_share(struct terminal *term, const char *label, struct rate r)
{
	if (r.n)
		terminal_printf(term, "  %-26s%d of %d, %d%%\n", label, r.k, r.n, percent(r));
}

/* People may decide more between two runs. This shows whether both had the same cases. */
static uint32_t checksum(const struct test_result *test)
{
	uint32_t sum = 0;

	for (int i = 0; i < test->cases.n_text; i++)
		sum += str_hash(draft_body(&test->cases.text[i].draft));
	return sum;
}

/* Intervals and a forecast would be true only of a random sample. */
static void put_decisions(struct terminal *term, const struct test_result *test,
			  const struct tally *t)
{
	put_share(term, "Defects caught", t->rates.caught);
	put_share(term, "Clean texts flagged", t->rates.flagged);
	put_share(term, "  approved unchanged", t->flagged_approved);
	put_share(term, "  read as fine", t->flagged_read);
	terminal_printf(term, "  %-26s%08x\n", "Checksum of the cases", checksum(test));
	if (t->n_defects)
		put_categories(term, test);
	else if (!t->n_silent)
		terminal_printf(term, "  No case has a defect, so a critic that passes everything "
				      "would look perfect.\n");
	if (test->decisions.has_more && test->options->n_wanted < TEST_SAMPLE_MAX)
		terminal_printf(
			term,
			"  People have judged more texts, which a larger --sample would add.\n");
	if (test->decisions.n_left_out) {
		terminal_printf(term, "  Left out ");
		terminal_count(term, test->decisions.n_left_out, "text");
		terminal_say(term, " ({}{}).\n",
			     str_c(test->decisions.n_left_out > 1 ? "such as " : ""),
			     test->decisions.left_out);
	}
	terminal_printf(term, "  ");
	terminal_wrap(term, 2, COLUMNS,
		      "These cases are no random sample, because the batch's own critic chose "
		      "which texts went to review. They cannot approve a critic or predict its "
		      "cost. To compare, run this again with --critic MODEL or a changed prompt.");
}

/* ---- cases to read ---- */

/* Writes one indented line, or as many as the text needs with --verbose. */
static void put_detail(struct terminal *term, const struct test_result *test, const char *mark,
		       struct str text)
{
	char *line = (char *)arena_str(test->ctx->a, text).p;

	for (char *c = line; (c = strchr(c, '\n'));)
		*c = ' ';

	const struct str start =
		test->options->is_verbose ? str_c(line) : excerpt_start(str_c(line), EXCERPT_BYTES);
	const char *rest = start.n < text.n ? " ..." : "";

	terminal_printf(term, "%*s%s", INDENT, "", mark);
	terminal_wrap(term, INDENT + (int)strlen(mark), COLUMNS,
		      arena_printf(test->ctx->a, "%.*s%s", STR_ARG(start), rest).p);
}

static struct str readable(const struct test_result *test, const struct critic_test_case *text)
{
	const struct answer answer = answer_of_draft(&text->draft);

	return answer_readable(test->ctx->a, &answer);
}

/* Writes the changed words of a copy and a few around them, as they were and as they are. */
static void put_edit(struct terminal *term, const struct test_result *test,
		     const struct critic_test_case *copy)
{
	const struct str old = readable(test, &test->cases.text[copy->clean]),
			 new = readable(test, copy);
	const size_t head = str_common_head(old, new);
	const size_t tail = str_common_tail(str_sub(old, head, old.n), str_sub(new, head, new.n));
	const size_t from = head - excerpt_end(str_sub(old, 0, head), CONTEXT_BYTES).n;
	const size_t n_cut =
		tail - excerpt_start(str_sub(old, old.n - tail, tail), CONTEXT_BYTES).n;
	const struct str right = str_sub(old, from, old.n - n_cut - from);
	const struct str wrong = str_sub(new, from, new.n - n_cut - from);

	if (copy->decision == CASE_CORRECTED) {
		put_detail(term, test, "Before:    ", wrong);
		put_detail(term, test, "Corrected: ", right);
	} else {
		put_detail(term, test, "- ", right);
		put_detail(term, test, "+ ", wrong);
	}
}

static void put_case(struct terminal *term, const struct test_result *test, int i)
{
	const struct critic_test_case *text = &test->cases.text[i];
	const struct finding *finding = &test->finding[i];

	terminal_say(term, "  {}", str_c(text->location));
	if (text->category.p)
		terminal_say(term, ", {}", text->category);
	if (finding->verdict == CRITIC_UNREADABLE)
		terminal_printf(term, ": the critic's response was unreadable");
	else if (finding->verdict == CRITIC_FAILED && text->category.p)
		terminal_printf(term, ": failed, but for another reason");
	else if (finding->quote.n)
		terminal_say(term, ": \"{}\"", excerpt_start(finding->quote, EXCERPT_BYTES));
	terminal_printf(term, "\n");
	if (text->category.p)
		put_edit(term, test, text);
	if (text->reason.p && test->options->is_verbose)
		put_detail(term, test, "Defect: ", text->reason);
	if (finding->remark.n && (!text->category.p || test->options->is_verbose))
		put_detail(term, test, "Critic: ", finding->remark);
	if (!text->category.p && test->options->is_verbose) {
		terminal_printf(term, "%*s", INDENT, "");
		terminal_block_at(term, INDENT - 2, readable(test, text));
	}
}

/* Lists the missed defects, or else the flagged drafts. */
static void put_cases(struct terminal *term, const struct test_result *test, bool of_defects)
{
	int n = 0;

	for (int i = 0; i < test->cases.n_text; i++) {
		const enum critic_verdict verdict = test->finding[i].verdict;

		if ((test->cases.text[i].category.p != nullptr) != of_defects ||
		    verdict == CRITIC_SILENT ||
		    verdict == (of_defects ? CRITIC_CAUGHT : CRITIC_PASSED))
			continue;
		if (n++ == 0)
			terminal_printf(term, "\n%s\n",
					of_defects ? "Missed" : "Flagged, although unchanged");
		if (n <= LISTED_MAX || test->options->is_verbose)
			put_case(term, test, i);
	}
	if (n > LISTED_MAX && !test->options->is_verbose)
		terminal_printf(term, "  and %d more, which --verbose lists\n", n - LISTED_MAX);
}

int test_summarize(const struct test_result *test)
{
	const struct tally t = tally_of(test);
	const struct headline headline = headline_of(test, &t);
	struct terminal term = TERMINAL(terminal_wants_color(STDOUT_FILENO));

	terminal_printf(&term, "\n");
	terminal_style(&term, TERMINAL_BOLD);
	terminal_wrap(&term, 0, COLUMNS, headline.text);
	terminal_style(&term, TERMINAL_PLAIN);
	if (t.has_decisions)
		put_decisions(&term, test, &t);
	else
		put_sample(&term, test, &t);
	if (test->cases.n_clean < test->sample.n_row)
		terminal_printf(&term, "  %d of the %d rows got no usable draft%s.\n",
				test->sample.n_row - test->cases.n_clean, test->sample.n_row,
				test->budget.is_out_of_money ? " within the budget" : "");
	if (t.n_silent)
		terminal_printf(&term, "  %d of the %d drafts got no verdict.\n", t.n_silent,
				test_n_asked(&test->cases));
	if (t.rates.flagged.n && !t.has_decisions)
		put_cost(&term, test, t.rates.flagged);
	put_cases(&term, test, true);
	put_cases(&term, test, false);
	terminal_print(&term);
	return headline.exit_status;
}
