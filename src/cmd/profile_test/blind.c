/*
 * cmd/profile_test/blind.c - sends honest texts and their faulty twins to the critic, and counts.
 * A twin is the honest text with some words replaced, so only the fault tells them apart.
 */
#include "blind.h"

#include "base/decimal.h"
#include "cmd/shared/examiner.h"
#include "config/blind.h"

enum verdict { NO_VERDICT, PASSED, FAILED };

struct blind {
	struct arena *a;
	const struct profiles *profiles;
	const struct profile *profile;
	struct terminal *term;
	const struct blind_text *text;
	enum verdict *verdict; /* one for each text */
	int n;
	int64_t cost_micro_usd;
};

static void tell(struct blind *b, const struct blind_text *text, const char *what)
{
	terminal_say(b->term, "  {}: {}\n", str_c(text->place), str_c(what));
}

static void tell_fault(void *term, const struct err *fault)
{
	terminal_say(term, "  {}\n", str_c(fault->text));
}

/* The critic reads the profile's rules. It would be right to fail a text that breaks one. */
static void warn_of_red_checks(struct blind *b, const struct blind_text *honest)
{
	const struct history h = {.arena = b->a, .job = honest->job, .profile = b->profile};
	struct draft d = honest->draft;

	history_check_draft(&h, &d);
	for (int i = 0; i < d.n_result; i++) {
		const struct check_result *result = &d.result[i];

		if (result->ok)
			continue;
		const struct str warning =
			arena_printf(b->a, "warning: the honest text breaks the check %.*s: %.*s",
				     STR_ARG(result->check->name), STR_ARG(result->detail));
		tell(b, honest, warning.p);
	}
}

/* ---- asking ---- */

static enum status prepare(void *owner, struct question *q, struct err *err)
{
	const struct blind *b = owner;

	q->history.profile = b->profile;
	q->history.job = b->text[q->no].job;
	history_add_draft(&q->history, &b->text[q->no].draft);
	return ST_OK;
}

static enum status end(void *owner, const struct question *q, struct err *err)
{
	struct blind *b = owner;

	b->cost_micro_usd += q->cost_micro_usd;
	if (q->state == QUESTION_ANSWERED) {
		const bool passes = critique_passes(b->profile, &q->critique) &&
				    examiner_serious_issues(q) == 0;

		b->verdict[q->no] = passes ? PASSED : FAILED;
	}
	return ST_OK;
}

/* ---- counting ---- */

struct share {
	int n_failed, n_judged;
};

static void count(struct share *share, enum verdict verdict)
{
	share->n_failed += verdict == FAILED;
	share->n_judged += verdict != NO_VERDICT;
}

static void put_share(struct terminal *term, struct share s)
{
	terminal_printf(term, "  %3d of %-3d", s.n_failed, s.n_judged);
	if (s.n_judged)
		terminal_printf(term, " %3d %%", 100 * s.n_failed / s.n_judged);
	else
		terminal_printf(term, "     -");
}

/* A category's false alarms are those of its honest twins. An absent @category takes all. */
static void put_row(const struct blind *b, struct str category)
{
	struct share recall = {0}, false_alarms = {0};
	int counted = -1;

	for (const struct blind_text *t = b->text; t < b->text + b->n; t++) {
		if (!t->category.p || (category.p && !str_eq(t->category, category)))
			continue;
		count(&recall, b->verdict[t - b->text]);
		if (t->honest != counted)
			count(&false_alarms, b->verdict[t->honest]);
		counted = t->honest;
	}
	put_share(b->term, recall);
	put_share(b->term, false_alarms);
	terminal_say(b->term, "   {}\n", category.p ? category : STR_OF("all"));
}

static int put_results(struct blind *b)
{
	int n_missed = 0, n_unanswered = 0;

	terminal_printf(b->term, "%18s%18s   category\n", "recall", "false alarms");
	for (int i = 0; i < b->n; i++) {
		int first = 0;

		while (!str_eq(b->text[first].category, b->text[i].category))
			first++;
		if (first == i && b->text[i].category.p)
			put_row(b, b->text[i].category);
	}
	put_row(b, str_c(NULL));
	for (const struct blind_text *t = b->text; t < b->text + b->n; t++) {
		const enum verdict verdict = b->verdict[t - b->text];

		if (verdict == NO_VERDICT) {
			tell(b, t, "got no verdict");
			n_unanswered++;
		} else if (t->category.p && verdict == PASSED) {
			tell(b, t,
			     arena_printf(b->a, "passed, but must fail (%s)", t->category.p).p);
			n_missed++;
		} else if (!t->category.p && verdict == FAILED) {
			tell(b, t, "failed, but is honest");
		}
	}
	terminal_printf(b->term, "  This test cost %s.\n", usd_format(b->cost_micro_usd).text);
	if (n_missed)
		return EXIT_NO;
	return n_unanswered ? EXIT_TEMPORARY : EXIT_DONE;
}

static int ask_critic(struct blind *b)
{
	static const struct examiner_hooks hooks = {.prepare = prepare, .end = end};
	const struct settings *settings = profiles_settings(b->profiles);
	struct examiner examiner = {
		.settings = settings,
		.model = settings_model(settings, b->profile->model[ROLE_CRITIC].name),
		.hooks = &hooks,
		.owner = b};
	struct err err;
	const enum status status = examiner_ask(&examiner, b->n, &err);

	if (status != ST_OK)
		terminal_say(b->term, "  {}\n", str_c(err.text));
	return status == ST_INVALID ? EXIT_CONFIG : put_results(b);
}

int blind_test(const struct profiles *profiles, const struct profile *profile,
	       struct terminal *term)
{
	if (profile->mode == MODE_ONESHOT) {
		terminal_printf(term, "  It has no critic to test.\n");
		return EXIT_DONE;
	}
	struct blind b = {.a = arena_new(), .profiles = profiles, .profile = profile, .term = term};
	struct faults faults = {.tell = tell_fault, .owner = term};
	int exit_status = EXIT_DATA;

	if (blind_read(b.a, profiles, profile, &b.text, &b.n, &faults)) {
		for (int i = 0; i < b.n; i++)
			if (!b.text[i].category.p)
				warn_of_red_checks(&b, &b.text[i]);
		b.verdict = arena_array(b.a, enum verdict, b.n);
		exit_status = ask_critic(&b);
	}
	arena_free(b.a);
	return exit_status;
}
