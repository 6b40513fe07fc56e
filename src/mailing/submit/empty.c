/*
 * mailing/submit/empty.c - refuses an input without a valid or filtered row, if it would cancel
 * much.
 *
 * An export that has failed often leaves only its header, and a spreadsheet may spoil a column in
 * every row. But the rows may also be gone for good, so their jobs wait until that is known.
 */
#include "submit.h"

enum { CANCELED_MAX = 5 };

bool empty_is_input(const struct submit *s)
{
	return s->counts->n_read == s->counts->n[TALLY_invalid];
}

static bool cancels(const struct item *item)
{
	return item->action == ACTION_cancel || item->action == ACTION_stop;
}

/* Unlike a row's job, a message's job does not come back with the next file. */
static bool cancels_message(struct submit *s)
{
	struct buf numbers = BUF(SIZE_MAX / 2);

	for (const struct item *item = s->first; item; item = item->next)
		if (cancels(item) && item->job_no != ROW_NULL)
			buf_printf(&numbers, "%s%lld", numbers.n ? "," : "",
				   (long long)item->job_no);
	const char *array = arena_printf(s->arena, "{%s}", arena_take(s->arena, &numbers).p).p;

	return pg_n(context_rows(s->ctx, SQL(submit_message_job), array)) > 0;
}

bool empty_refuses(struct submit *s)
{
	struct accident *accident = &s->counts->accident;
	int64_t n_canceled = 0, n_missing = 0;

	for (const struct item *item = s->first; item; item = item->next) {
		n_canceled += cancels(item);
		n_missing += item->is_missing;
	}
	if (!n_canceled || (n_canceled + n_missing <= CANCELED_MAX && !cancels_message(s)))
		return false;
	*accident = (struct accident){.n_rows = n_canceled + n_missing};
	(void)ERR_CODE(&accident->why, false, "no_usable_rows",
		       "the input has no valid or filtered row, but would cancel %lld job%s; %s "
		       "until you submit a file that has them, confirm them with `draftmill batch "
		       "resume`, or cancel them with --allow-empty",
		       (long long)accident->n_rows, plural(accident->n_rows),
		       s->config->is_dry_run ? "they would not be released"
					     : "they are not released");
	for (struct item *item = s->first; item; item = item->next)
		if (cancels(item))
			doubts_add_missing(s, item);
	return true;
}
