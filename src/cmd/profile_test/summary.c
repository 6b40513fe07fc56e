/*
 * cmd/profile_test/summary.c - says on one screen whether the critic works, and shows the cases
 * that a person should read.
 *
 * Two unreadable responses send a job to review. So they count as flagging an unchanged draft, but
 * never as catching a defect. Swapped values are easier than a model's defects, so a critic has to
 * catch most of the latter by themselves.
 */
#include "profile_test.h"

#include "base/number/decimal.h"
#include "check/text/excerpt.h"

#include <math.h>
#include <unistd.h>

enum {
	DEFECTS_MIN = 5, /* generated ones, for a positive result */
	ANSWERS_MIN = 8, /* for any result of a test that was cut short */
	LISTED_MAX = 3,	 /* misses, and flagged drafts, without --verbose */
	COLUMNS = 100,
	INDENT = 4,
	EXCERPT_BYTES = 84,
	CONTEXT_BYTES = 24,
	N_JOBS = 1000,
};

struct rate {
	int k, n;
};

struct tally {
	struct rate caught, caught_unswapped, flagged;
	int n_handwritten, n_handwritten_missed, n_silent;
};

static void count(struct rate *rate, bool holds)
{
	rate->k += holds;
	rate->n++;
}

/* An absent @category means all cases. */
static struct tally tally_of(const struct profile_test *test, struct str category)
{
	struct tally t = {0};

	for (int i = 0; i < test->n_text; i++) {
		const struct critic_test_case *text = &test->text[i];
		const enum critic_verdict verdict = test->finding[i].verdict;

		if (category.p && !str_eq(text->category, category))
			continue;
		if (verdict == CRITIC_SILENT) {
			t.n_silent++;
		} else if (!text->category.p) {
			count(&t.flagged, verdict != CRITIC_PASSED);
		} else {
			count(&t.caught, verdict == CRITIC_CAUGHT);
			if (!str_is(text->category, SWAP_CATEGORY))
				count(&t.caught_unswapped, verdict == CRITIC_CAUGHT);
			t.n_handwritten += !text->is_generated;
			t.n_handwritten_missed += !text->is_generated && verdict != CRITIC_CAUGHT;
		}
	}
	return t;
}

/* A bound of the 95% Wilson score interval (Wilson 1927), in percent. @side is -1 or 1. */
static int bound_percent(struct rate r, int side)
{
	const double z = 1.959964;
	const double spread = z * sqrt((double)r.k * (r.n - r.k) / r.n + z * z / 4);

	return (int)lround(100 * (r.k + z * z / 2 + side * spread) / (r.n + z * z));
}

/* ---- the answer ---- */

static int put_answer(struct terminal *term, const struct profile_test *test, const struct tally *t)
{
	const bool is_cut_short = t->n_silent && t->caught.n + t->flagged.n < ANSWERS_MIN;
	const bool misses_most =
		2 * t->caught.k < t->caught.n || 2 * t->caught_unswapped.k < t->caught_unswapped.n;
	const char *answer = "The critic catches most defects and passes most drafts.";
	int exit_status = EXIT_NO;

	if (!is_cut_short && 2 * t->flagged.k > t->flagged.n) {
		answer = "The critic flags most drafts, which would fill your review queue. "
			 "Read its issues below. If they are wrong, choose another critic, and "
			 "otherwise improve the task or the generator.";
	} else if (!is_cut_short && misses_most) {
		answer = "The critic misses most defects. Compare another model with --critic.";
	} else if (t->n_handwritten_missed) {
		answer = "The critic missed a handwritten defect.";
	} else if (test->is_out_of_money && (t->n_silent || t->caught.n < DEFECTS_MIN)) {
		answer = "The budget ran out before the test ended. Raise --budget.";
		exit_status = EXIT_PAUSED;
	} else if (t->n_silent || test->exit_status != EXIT_DONE) {
		answer = "The test is incomplete, because requests failed. Try again.";
		exit_status = EXIT_TEMPORARY;
	} else if (!t->n_handwritten && t->caught_unswapped.n < DEFECTS_MIN) {
		answer = "Too few defects could be seeded to judge the critic. Use more rows, and "
			 "check with `draftmill try` that their drafts pass the checks.";
		exit_status = EXIT_DATA;
	} else {
		if (!t->n_handwritten && bound_percent(t->caught, -1) <= 50)
			answer = "The critic may work, but it would take more rows to be sure.";
		exit_status = EXIT_DONE;
	}
	terminal_style(term, TERMINAL_BOLD);
	terminal_wrap(term, 0, COLUMNS, answer);
	terminal_style(term, TERMINAL_PLAIN);
	return exit_status;
}

static void put_rate(struct terminal *term, const char *label, struct rate r)
{
	if (r.n)
		terminal_printf(term, "  %-26s%d of %d, %d%% (95%% interval: %d%% to %d%%)\n",
				label, r.k, r.n, (200 * r.k + r.n) / (2 * r.n),
				bound_percent(r, -1), bound_percent(r, 1));
}

/* Assumes one refinement and a second critique for each flagged draft. */
static void put_cost(struct terminal *term, const struct profile_test *test, struct rate flagged)
{
	const int64_t *price = test->price;
	const int64_t n_refined = (int64_t)N_JOBS * flagged.k / flagged.n;
	const int64_t critic = (N_JOBS + n_refined) * price[ROLE_CRITIC];
	const int64_t writers = N_JOBS * price[ROLE_GENERATOR] + n_refined * price[ROLE_REFINER];

	terminal_printf(term, "  %-26sabout %s without reviews, of which %s is for the critic\n",
			"Cost of 1,000 jobs", usd_format(writers + critic).text,
			usd_format(critic).text);
}

static void put_category(struct buf *line, const struct profile_test *test, struct str category)
{
	const struct rate r = tally_of(test, category).caught;

	buf_printf(line, "%s%.*s ", line->n ? ", " : "Caught by category: ", STR_ARG(category));
	if (r.n)
		buf_printf(line, "%d/%d", r.k, r.n);
	else
		buf_puts(line, "untested");
}

/* With --from, every target is listed, even if it got no defect. */
static void put_categories(struct terminal *term, const struct profile_test *test)
{
	struct str *listed =
		arena_array(test->cmd->a, struct str, test_n_targets(test) + test->n_text);
	struct buf line = BUF(TERMINAL_BYTES_MAX);
	int n = 0;

	for (; test->n_row && n < test_n_targets(test); n++)
		listed[n] = test_target_name(test, n);
	for (int i = 0; i < test->n_text; i++)
		if (test->text[i].category.p && !str_row(test->text[i].category, listed, n))
			listed[n++] = test->text[i].category;
	for (int i = 0; i < n; i++)
		put_category(&line, test, listed[i]);
	terminal_printf(term, "  ");
	terminal_wrap(term, 2, COLUMNS, arena_take(test->cmd->a, &line).p);
}

/* ---- cases to read ---- */

/* Writes one indented line, or as many as the text needs with --verbose. */
static void put_detail(struct terminal *term, const struct profile_test *test, const char *mark,
		       struct str text)
{
	char *line = (char *)arena_str(test->cmd->a, text).p;

	for (char *c = line; (c = strchr(c, '\n'));)
		*c = ' ';

	const struct str start =
		test->is_verbose ? str_c(line) : excerpt_start(str_c(line), EXCERPT_BYTES);
	const char *rest = start.n < text.n ? " ..." : "";

	terminal_printf(term, "%*s%s", INDENT, "", mark);
	terminal_wrap(term, INDENT + (int)strlen(mark), COLUMNS,
		      arena_printf(test->cmd->a, "%.*s%s", STR_ARG(start), rest).p);
}

/* Writes the changed words of a copy and a few around them, as they were and as they are. */
static void put_edit(struct terminal *term, const struct profile_test *test,
		     const struct critic_test_case *copy)
{
	const struct str old = test->text[copy->clean].draft.text, new = copy->draft.text;
	const size_t head = str_common_head(old, new);
	const size_t tail = str_common_tail(str_sub(old, head, old.n), str_sub(new, head, new.n));
	const size_t from = head - excerpt_end(str_sub(old, 0, head), CONTEXT_BYTES).n;
	const size_t n_cut =
		tail - excerpt_start(str_sub(old, old.n - tail, tail), CONTEXT_BYTES).n;

	put_detail(term, test, "- ", str_sub(old, from, old.n - n_cut - from));
	put_detail(term, test, "+ ", str_sub(new, from, new.n - n_cut - from));
}

static void put_case(struct terminal *term, const struct profile_test *test, int i)
{
	const struct critic_test_case *text = &test->text[i];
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
	if (text->reason.p && test->is_verbose)
		put_detail(term, test, "Defect: ", text->reason);
	if (finding->remark.n && (!text->category.p || test->is_verbose))
		put_detail(term, test, "Critic: ", finding->remark);
	if (!text->category.p && test->is_verbose) {
		terminal_printf(term, "%*s", INDENT, "");
		terminal_block_at(term, INDENT - 2, text->draft.text);
	}
}

/* Lists the missed defects, or else the flagged drafts. */
static void put_cases(struct terminal *term, const struct profile_test *test, bool of_defects)
{
	int n = 0;

	for (int i = 0; i < test->n_text; i++) {
		const enum critic_verdict verdict = test->finding[i].verdict;

		if ((test->text[i].category.p != NULL) != of_defects || verdict == CRITIC_SILENT ||
		    verdict == (of_defects ? CRITIC_CAUGHT : CRITIC_PASSED))
			continue;
		if (n++ == 0)
			terminal_printf(term, "\n%s\n",
					of_defects ? "Missed" : "Flagged, although unchanged");
		if (n <= LISTED_MAX || test->is_verbose)
			put_case(term, test, i);
	}
	if (n > LISTED_MAX && !test->is_verbose)
		terminal_printf(term, "  and %d more, which --verbose lists\n", n - LISTED_MAX);
}

int test_summarize(const struct profile_test *test)
{
	const struct tally t = tally_of(test, str_c(NULL));
	struct terminal term = TERMINAL(terminal_wants_color(STDOUT_FILENO));

	terminal_printf(&term, "\n");

	const int exit_status = put_answer(&term, test, &t);

	put_rate(&term, "Defects caught", t.caught);
	put_rate(&term, "Unchanged drafts flagged", t.flagged);
	if (t.flagged.n)
		put_cost(&term, test, t.flagged);
	if (t.caught.n)
		put_categories(&term, test);
	if (test->n_clean < test->n_row)
		terminal_printf(&term, "  %d of the %d rows got no usable draft%s.\n",
				test->n_row - test->n_clean, test->n_row,
				test->is_out_of_money ? " within the budget" : "");
	if (t.n_silent)
		terminal_printf(&term, "  %d of the %d drafts got no verdict.\n", t.n_silent,
				test->n_text);
	put_cases(&term, test, true);
	put_cases(&term, test, false);
	terminal_print(&term);
	return exit_status;
}
