/*
 * batch/submit/guards.c - the table of the mistakes that show only in a whole input.
 *
 * Each row of such an input looks right by itself. A guard either refuses the input, or lets it
 * go on, but keeps it from canceling some jobs, which then wait for a person. The first refusal
 * counts. A preview goes on after it, to show what the option that lifts the guard would do.
 */
#include "guards.h"

#include "accidents.h"
#include "base/core/array.h"
#include "drops.h"
#include "input_history.h"

static bool writes_again(const struct whole_input *in)
{
	return in->items->run->options->again;
}

static bool restores(const struct whole_input *in)
{
	return in->items->run->options->restores;
}

static bool allows_empty(const struct whole_input *in)
{
	return in->items->run->options->allows_empty;
}

static bool is_allowed_to_be_empty(const struct whole_input *in)
{
	return allows_empty(in) && drops_lacks_usable_rows(in->counts);
}

static const struct guard {
	enum guard_stage stage;
	/* Returns true, and describes the accident, if the input must be refused. */
	bool (*check)(const struct whole_input *, struct accident *);
	bool (*is_lifted)(const struct whole_input *);
	enum guard_verdict verdict; /* This applies if `check` returns true. */
} guards[] = {
	/* The profile's campaign was renamed, so everyone would get their email a second time. */
	{AFTER_READING, accidents_changed_campaign, writes_again, GUARD_REFUSES},
	/* Three corrected statements come under a new batch name while May's are still held. */
	{AFTER_READING, accidents_misplaced_correction, writes_again, GUARD_REFUSES},
	/* June's batch is given May's file. */
	{AFTER_READING, accidents_old_file, writes_again, GUARD_REFUSES},
	/* A scheduler repeats Monday's command after Tuesday's file has an invoice as paid. */
	{AFTER_ABSENT_ROWS, history_undoes_later_input, restores, GUARD_REFUSES},
	/* The export omits every row that was released, so their queued emails wait. */
	{AFTER_ABSENT_ROWS, drops_suspend_mass_drops, is_allowed_to_be_empty, GUARD_ACCEPTS},
	/* The export has failed, and left only its header. */
	{AFTER_ABSENT_ROWS, drops_no_usable_rows, allows_empty, GUARD_REFUSES_WITH_DOUBTS},
	/* A spreadsheet has turned most dates into 12/2/26, so the jobs of those rows wait. */
	{AFTER_ABSENT_ROWS, drops_suspend_unreadable_rows, allows_empty, GUARD_ACCEPTS},
};

enum guard_verdict guards_check(const struct whole_input *in, enum guard_stage stage)
{
	for (const struct guard *guard = guards; guard < guards + ARRAY_LEN(guards); guard++) {
		struct accident found = {0};

		if (guard->stage != stage || guard->is_lifted(in) || !guard->check(in, &found))
			continue;
		if (!in->counts->accident.n_rows)
			in->counts->accident = found;
		return guard->verdict;
	}
	return GUARD_ACCEPTS;
}
