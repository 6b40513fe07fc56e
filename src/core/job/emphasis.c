/*
 * core/job/emphasis.c - pairs the marks of each paragraph in one pass, with a stack for each kind.
 */
#include "emphasis.h"

#include "base/text/text.h"

#include <sys/param.h>

enum mark { BACKTICK, ASTERISK, UNDERSCORE, TILDE, N_MARKS };
enum { OPEN_MAX = 16 };

static const char marks[N_MARKS + 1] = "`*_~";

/* A run of equal marks, such as "**". */
struct mark_run {
	size_t at, n;
	bool can_open, can_close;
};

struct open_runs {
	struct mark_run run[OPEN_MAX];
	int n;
};

/* The runs in snake_case, "2 * 3", "2**3" and "~5" can neither open nor close. */
static struct mark_run read_run(struct str text, size_t at, enum mark mark)
{
	struct mark_run run = {.at = at};

	while (at + run.n < text.n && text.p[at + run.n] == marks[mark])
		run.n++;

	const int32_t before = text_ending_at(text, at), after = text_at(text, at + run.n);
	const bool may_be_in_word = mark == BACKTICK || (mark != UNDERSCORE && run.n > 1);

	if ((text_is_digit(before) && text_is_digit(after)) || (mark == TILDE && run.n == 1))
		return run;
	run.can_open =
		after >= 0 && !text_is_space(after) && (may_be_in_word || !text_is_spaced(before));
	run.can_close =
		before >= 0 && !text_is_space(before) && (may_be_in_word || !text_is_spaced(after));
	return run;
}

/* Closes as many open marks as @run can, and opens the rest. */
static void pair_run(struct open_runs *open, struct mark_run run, int32_t *to_partner)
{
	/* As in CommonMark, a "*" that could also open does not close a "**", nor the reverse. */
	if (run.can_open && open->n > 0 && open->run[open->n - 1].n + run.n == 3)
		run.can_close = false;
	for (; run.can_close && run.n > 0 && open->n > 0; run.at++, run.n--) {
		struct mark_run *last = &open->run[open->n - 1];
		const size_t opener = last->at + last->n - 1;

		to_partner[opener] = (int32_t)(run.at - opener);
		to_partner[run.at] = -to_partner[opener];
		if (--last->n == 0)
			open->n--;
	}
	if (run.can_open && run.n > 0 && open->n < OPEN_MAX)
		open->run[open->n++] = run;
}

struct emphasis emphasis_find(struct arena *a, struct str text)
{
	char *plain = memcpy(arena_alloc(a, text.n + 1), text.p, text.n);
	int32_t *to_partner = arena_array(a, int32_t, text.n + 1);
	struct open_runs open[N_MARKS] = {0};

	for (size_t at = 0; at < text.n; at++) {
		const struct str rest = str_sub(text, at, text.n);
		const char *found = memchr(marks, text.p[at], N_MARKS);

		if (str_starts(rest, "\n\n") || str_starts(rest, "\n\r\n"))
			memset(open, 0, sizeof(open));
		if (!found)
			continue;

		const enum mark mark = (enum mark)(found - marks);
		const struct mark_run run = read_run(text, at, mark);

		if (run.can_open || run.can_close)
			memset(plain + at, ' ', run.n);
		if (mark == BACKTICK || open[BACKTICK].n == 0) /* code has no emphasis */
			pair_run(&open[mark], run, to_partner);
		at += run.n - 1;
	}
	return (struct emphasis){{plain, text.n}, to_partner};
}

struct span emphasis_balance(const struct emphasis *emphasis, struct span span)
{
	int64_t from = span.at, to = span_end(span);

	/* The bytes between left and right have been visited. */
	for (int64_t left = from, right = from; left > from || right < to;) {
		const int64_t at = left > from ? --left : right++;
		const int64_t partner = at + emphasis->to_partner[at];

		from = MIN(from, partner);
		to = MAX(to, partner + 1);
	}
	while (to + emphasis->to_partner[to] == from - 1) {
		from--;
		to++;
	}
	return span_between(from, to);
}
