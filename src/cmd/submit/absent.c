/*
 * cmd/submit/absent.c - finds the pending jobs whose rows are not in the input.
 *
 * --complete cancels them. Without it, they are only named, and only if the input corrects their
 * batch, because most inputs are meant to be partial.
 */
#include "submit.h"

#include "job/content.h"

static bool is_possible(const struct submit_config *config, struct err *why)
{
	const struct profile *profile = config->profile;

	if (!profile->campaign.p && !config->defaults.source.p)
		return ERR_SET(why, false,
			       "--complete needs to know which jobs the input stands for; give the "
			       "profile a `campaign`, or add --source");
	if (profile->once_per == ONCE_PER_BATCH && !config->defaults.batch.n)
		return ERR_SET(why, false, "--complete requires --batch under `once_per: batch`");
	if (profile->input && !input_member(profile->input, "id"))
		return ERR_SET(why, false,
			       "--complete needs an id column; name it in the profile's input.id");
	return true;
}

void absent_check_options(struct invocation *cmd, const struct submit_config *config)
{
	if (!is_possible(config, &cmd->err))
		command_die_with(cmd, EXIT_USAGE, &cmd->err);
}

static bool lacks_ids(const struct submit *s)
{
	return s->notices.n_without_id || (s->counts->n_read && !s->first);
}

void absent_check_input(struct submit *s)
{
	struct err *why = &s->cmd->err;

	if (!s->is_whole)
		(void)ERR_CODE(
			why, false, "input_not_whole",
			"--complete cancels nothing, because the input is empty or cannot be "
			"read to its end; an export without rows needs its header");
	else if (lacks_ids(s))
		(void)ERR_CODE(why, false, "input_without_ids",
			       "--complete cancels nothing, because %s; check the id column",
			       s->first ? "some valid rows have no id" : "no row has an id");
	else
		return;
	command_die_with(s->cmd, s->counts->n_unread ? EXIT_TEMPORARY : EXIT_DATA, why);
}

/* Whether the input has rows for pending jobs of the submitted batch. */
static bool corrects_batch(const struct submit *s)
{
	for (const struct item *item = s->first; item; item = item->next)
		if (item->is_in_given_batch && item->job_state == JOB_pending)
			return true;
	return false;
}

static bool is_absent(const struct item *item)
{
	return item->kind == KIND_absent;
}

static void name_ids(struct submit *s, struct item *first)
{
	struct buf names = BUF(MESSAGE_BYTES_MAX);
	long long n = 0;

	for (struct item *item = first; item; item = item->next) {
		if (item->action != ACTION_cancel)
			continue;
		if (n++ < ABSENT_NAMED_MAX)
			buf_printf(&names, "%s%s", n > 1 ? ", " : "", item->id);
		const char *no = arena_int(s->arena, item->job_no).p;

		if (s->config->preview && n <= PREVIEW_LISTED_MAX)
			item->name = pg_text(command_rows(s->cmd, SQL(submit_name), no), 0, 0).p;
		if (!s->config->is_complete)
			tally_add(s, TALLY_absent, item);
	}
	if (n > ABSENT_NAMED_MAX)
		buf_printf(&names, " and %lld more", n - ABSENT_NAMED_MAX);
	if (!s->config->is_complete)
		buf_printf(&names, "; to cancel %s, %s", n == 1 ? "it" : "them",
			   is_possible(s->config, NULL) ? "add --complete"
							: "use `draftmill withdraw`");
	if (n)
		submit_log(s, NULL, "pending, but not in the input", names.p);
	buf_release(&names);
}

/* If a correction has changed a row's id, its recipient gets both the old email and the new one. */
static void add_recipients(struct submit *s, const struct item *first)
{
	struct buf numbers = BUF(SIZE_MAX / 2);

	for (const struct item *item = first; item; item = item->next)
		if (item->action == ACTION_cancel && item->job_no != ROW_NULL)
			buf_printf(&numbers, "%s%lld", numbers.n ? "," : "",
				   (long long)item->job_no);
	const char *array = arena_printf(s->arena, "{%s}", arena_take(s->arena, &numbers).p).p;
	const struct pg_rows *found = command_rows(s->cmd, SQL(submit_recipients), array);

	for (int i = 0; i < pg_n(found); i++)
		addresses_add(&s->counts->addresses, pg_text(found, i, 0).p, true);
}

void absent_add(struct submit *s)
{
	const struct submit_config *config = s->config;
	const struct profile *profile = config->profile;

	s->counts->can_complete = s->is_whole && !lacks_ids(s) && is_possible(config, NULL);
	/* A preview says what --complete would do, so that the page can offer it. */
	const bool is_wide = config->is_complete || (config->preview && s->counts->can_complete);

	if (!is_wide && !corrects_batch(s))
		return;
	const struct str given =
		job_line_source(s->arena, profile, config->defaults.source, config->defaults.batch);
	const struct str source =
		arena_str(s->arena, content_clean_id(s->arena, given.p ? given : STR_OF("")));
	const struct pg_rows *ids = command_rows(s->cmd, SQL(submit_unsettled_ids), source.p,
						 is_wide ? NULL : config->defaults.batch.p,
						 profile->campaign.p ? NULL : profile->name.p);
	struct item **first = s->end;

	for (int i = 0; i < pg_n(ids); i++) {
		struct item item = {
			.kind = KIND_absent, .profile = profile, .id = pg_text(ids, i, 0).p};

		rows_identify(&item, source, pg_text(ids, i, 0));
		if (!rows_find(s, item.first_key))
			rows_add(s, &item);
	}
	rows_plan_all(s, is_absent, false);
	name_ids(s, *first);
	if (config->is_dry_run && !config->is_complete)
		add_recipients(s, *first);
	if (!config->is_complete) { /* they leave the list again */
		*first = NULL;
		s->end = first;
	}
}
