/*
 * mailing/submit/absent.c - finds the pending jobs whose rows are not in the input.
 *
 * --complete cancels them. Without it, they are only named, and only if the input corrects their
 * batch, because most inputs are meant to be partial. A row without an id gets a new one when it is
 * corrected, so an absent row and a new one for the same person put each other in doubt.
 *
 * Without a campaign or a source, a profile may serve unrelated inputs, so an input then stands
 * only for the batches that it corrects.
 */
#include "submit.h"

#include "base/core/memory.h"
#include "core/job/content.h"

#include <search.h>

static bool has_source(const struct submit_config *config)
{
	return config->profile->campaign.p || config->defaults.source.p;
}

static bool is_possible(const struct submit_config *config, struct err *why)
{
	const struct profile *profile = config->profile;

	if (!has_source(config) && !config->defaults.batch.n)
		return ERR_SET(why, false,
			       "--complete needs to know which jobs the input stands for; add "
			       "--batch, or give the profile a `campaign`");
	if (profile->once_per == ONCE_PER_BATCH && !config->defaults.batch.n)
		return ERR_SET(why, false, "--complete requires --batch under `once_per: batch`");
	if (profile->input && !input_member(profile->input, "id"))
		return ERR_SET(why, false,
			       "--complete needs an id column; name it in the profile's input.id");
	return true;
}

void absent_check_options(struct context *ctx, const struct submit_config *config)
{
	if (!is_possible(config, &ctx->err))
		context_fail_with(ctx, EXIT_USAGE, &ctx->err);
}

static bool lacks_ids(const struct submit *s)
{
	return s->notices.n_without_id || (s->counts->n_read && !s->first);
}

/* The jobs that an input lacks are looked for in one source only. */
static bool names_sources(const struct submit *s)
{
	if (has_source(s->config) || s->config->profile->once_per == ONCE_PER_BATCH)
		return false;
	for (const struct item *item = s->first; item; item = item->next)
		if (str_c(item->source).n)
			return true;
	return false;
}

void absent_check_input(struct submit *s)
{
	struct err *why = &s->ctx->err;

	if (!s->is_whole)
		(void)ERR_CODE(
			why, false, "input_not_whole",
			"--complete cancels nothing, because the input is empty or cannot be "
			"read to its end; an export without rows needs its header");
	else if (lacks_ids(s))
		(void)ERR_CODE(why, false, "input_without_ids",
			       "--complete cancels nothing, because %s; check the id column",
			       s->first ? "some valid rows have no id" : "no row has an id");
	else if (names_sources(s))
		(void)ERR_SET(
			why, false,
			"--complete cancels nothing, because rows name their source; add --source");
	else
		return;
	context_fail_with(s->ctx, s->counts->n_unread ? EXIT_TEMPORARY : EXIT_DATA, why);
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

static bool is_pending(const struct item *item)
{
	return item->action == ACTION_cancel || item->action == ACTION_stop;
}

bool absent_covers(const struct submit *s, const char *batch)
{
	return s->config->is_complete && (!s->config->is_for_own_batch || batches_is_own(s, batch));
}

/* Counts and names the jobs whose rows are absent, and leaves alone those that are not covered. */
static void name_ids(struct submit *s, struct item *first)
{
	struct buf names = BUF(MESSAGE_BYTES_MAX);
	long long n = 0;

	for (struct item *item = first; item; item = item->next) {
		if (!is_pending(item))
			continue;
		if (n++ < ABSENT_NAMED_MAX)
			buf_printf(&names, "%s%s", n > 1 ? ", " : "", item->id);
		const char *no = arena_int(s->arena, item->job_no).p;

		if (s->config->preview && n <= PREVIEW_LISTED_MAX)
			item->name = pg_text(context_rows(s->ctx, SQL(submit_name), no), 0, 0).p;
		if (absent_covers(s, item->job_batch))
			continue;
		tally_add(s, TALLY_absent, item);
		s->counts->n[TALLY_absent_elsewhere] += !batches_is_own(s, item->job_batch);
		batches_count(s, item, EFFECT_ABSENT);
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
		if (is_pending(item) && item->job_no != ROW_NULL &&
		    !absent_covers(s, item->job_batch))
			buf_printf(&numbers, "%s%lld", numbers.n ? "," : "",
				   (long long)item->job_no);
	const char *array = arena_printf(s->arena, "{%s}", arena_take(s->arena, &numbers).p).p;
	const struct pg_rows *found = context_rows(s->ctx, SQL(submit_recipients), array);

	for (int i = 0; i < pg_n(found); i++)
		addresses_add(&s->counts->addresses, pg_text(found, i, 0).p, true);
}

/* Returns a planned list of the ids that may be pending in @batch, or anywhere if that is NULL, and
 * that the input lacks. */
static struct item *find_absent(struct submit *s, const char *batch)
{
	const struct submit_config *config = s->config;
	const struct profile *profile = config->profile;
	const struct str given =
		job_line_source(s->arena, profile, config->defaults.source, config->defaults.batch);
	const struct str source =
		arena_str(s->arena, content_clean_id(s->arena, given.p ? given : STR_OF("")));
	const struct pg_rows *ids = context_rows(s->ctx, SQL(submit_unsettled_ids), source.p, batch,
						 profile->campaign.p ? NULL : profile->name.p);
	struct item *first = NULL, **end = &first;

	for (int i = 0; i < pg_n(ids); i++) {
		struct item item = {.kind = KIND_absent,
				    .profile = profile,
				    .id = pg_text(ids, i, 0).p,
				    .stops_email = true,
				    .is_deselected = true};

		rows_identify(&item, source, pg_text(ids, i, 0));
		if (rows_find(s, item.first_key))
			continue;
		*end = arena_alloc(s->arena, sizeof(item));
		**end = item;
		end = &(*end)->next;
	}
	rows_plan_list(s, first, is_absent, false);
	return first;
}

/* Returns those of the @absent items whose jobs are in a batch that the input corrects. */
static struct item *in_corrected_batches(struct submit *s, struct item *absent)
{
	void *corrected = NULL; /* the batches, as a tree */

	for (struct item *item = s->first; item; item = item->next)
		if (item->job_batch &&
		    (item->job_state == JOB_pending || item_has_unsent_email(item)))
			mem_must(tsearch(&item->job_batch, &corrected, rows_compare_batches));
	for (struct item **at = &absent; *at;) {
		const char **batch = &(*at)->job_batch;

		if (batches_is_own(s, *batch) ||
		    (*batch && tfind(batch, &corrected, rows_compare_batches)))
			at = &(*at)->next;
		else
			*at = (*at)->next;
	}
	rows_forget_tree(corrected);
	return absent;
}

void absent_add(struct submit *s)
{
	const struct submit_config *config = s->config;

	s->counts->can_complete =
		s->is_whole && !lacks_ids(s) && !names_sources(s) && is_possible(config, NULL);
	/* A preview says what --complete would do, and the page of the result what was kept. */
	const bool is_wide =
		config->is_complete || (config->counts_absent && s->counts->can_complete);

	if (!is_wide && !corrects_batch(s))
		return;
	struct item *first = find_absent(s, is_wide ? NULL : config->defaults.batch.p);

	if (!has_source(config))
		first = in_corrected_batches(s, first);
	name_ids(s, first);
	if (config->is_dry_run)
		add_recipients(s, first);
	for (struct item *item = first; item; item = item->next)
		if (absent_covers(s, item->job_batch))
			rows_add(s, item);
}

/* ---- rows without an id ---- */

static bool repeats_pending_row(const struct item *item)
{
	return item->is_id_made && item->kind == KIND_valid && !item->is_changed &&
	       (item->job_state == JOB_pending || item_has_unsent_email(item));
}

static bool is_new_row(const struct item *item)
{
	return item->is_id_made && item->action == ACTION_write && item->person;
}

/* Returns the items that @wants as a JSON array for submit_same_people. */
static const char *list_people(struct submit *s, struct item *first,
			       bool (*wants)(const struct item *))
{
	struct buf list = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &list};

	json_open(&o, NULL, '[');
	for (const struct item *item = first; item; item = item->next) {
		if (!wants(item))
			continue;
		json_open(&o, NULL, '{');
		rows_put_key(&o, "key", item->first_key);
		rows_put_key(&o, "first_key", item_key(item));
		json_put_optional(&o, "person", str_c(item->person));
		json_close(&o, '}');
	}
	json_close(&o, ']');
	return arena_take(s->arena, &list).p;
}

static void find_other_versions(struct submit *s, const char *batch, const char *new_rows)
{
	enum { NEW_KEY, OLD_KEY };
	const struct pg_rows *pairs =
		context_rows(s->ctx, SQL(submit_same_people), new_rows,
			     list_people(s, find_absent(s, batch), is_pending));

	for (int i = 0; i < pg_n(pairs); i++) {
		struct item old = {0};
		uint8_t key[UUID_BYTES];

		if (!hex_read(pg_text(pairs, i, NEW_KEY), key, UUID_BYTES) ||
		    !hex_read(pg_text(pairs, i, OLD_KEY), old.first_key, UUID_BYTES))
			continue;
		struct item *new = rows_find(s, key);

		doubts_add_pair(s, new, "other_version", old.first_key);
		doubts_add_pair(s, &old, "other_version", item_key(new));
	}
}

void absent_find_other_versions(struct submit *s)
{
	void *examined = NULL; /* the batches, as a tree */

	if (!s->notices.n_without_id)
		return;
	const char *new_rows = list_people(s, s->first, is_new_row);

	for (struct item *item = s->first; item && strcmp(new_rows, "[]") != 0; item = item->next)
		if (repeats_pending_row(item) &&
		    *(void **)mem_must(tsearch(&item->job_batch, &examined,
					       rows_compare_batches)) == &item->job_batch)
			find_other_versions(s, item->job_batch, new_rows);
	rows_forget_tree(examined);
}
