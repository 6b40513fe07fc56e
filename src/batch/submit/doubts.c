/*
 * batch/submit/doubts.c - collects what the rows of the input say about other jobs than their
 * own: opt-outs, and rows that conflict or are missing. sql/routines/core/doubts.sql acts on them.
 */
#include "doubts.h"

#include "base/core/memory.h"
#include "base/text/text.h"
#include "list.h"
#include "mapping/opt_out.h"
#include "rows.h"

#include <search.h>

/* A row whose id an earlier one has, with other values. */
struct same_id {
	struct item *first;
	uint8_t shas[2 * SHA_BYTES]; /* of both */
	struct str message, person;
	struct same_id *next;
};

/* A filtered row, which contradicts any kept row with the same ID and recipient. */
struct filtered_row {
	struct item *item;
	const char *recipients;
	int64_t revision;
	struct filtered_row *next;
};

struct doubts {
	struct run *run;
	struct items *items;
	struct json_out *refusals, *consents, *rows;
	struct same_id *same_ids;
	struct filtered_row *filtered_rows;
	void **refusing; /* the folded addresses of the refusals, as a tree */
};

struct doubts *doubts_new(struct items *items)
{
	struct run *run = items->run;
	struct doubts *d = arena_alloc(run->arena, sizeof(*d));

	*d = (struct doubts){.run = run,
			     .items = items,
			     .refusals = list_new(run, '['),
			     .consents = list_new(run, '['),
			     .rows = list_new(run, '['),
			     .refusing = run_tree(run)};
	return d;
}

/* ---- opt-outs ---- */

static void put_opt_out(struct json_out *o, const struct profile *profile, const struct job *job,
			struct str addresses, int64_t cell)
{
	uint8_t id_key[UUID_BYTES] = {0};

	if (job->id.p)
		job_key(&(struct job){.source = STR(""), .id = job->id}, id_key);
	json_open(o, nullptr, '{');
	json_put_str(o, "address", addresses);
	json_put_str(o, "campaign", opt_out_campaign(profile, job->source));
	list_put_key(o, "id_key", id_key);
	json_put_int(o, "cell", cell);
	json_close(o, '}');
}

void doubts_add_refusal(struct doubts *d, struct arena *a, const struct jobfile_line *line,
			const struct job *identity)
{
	const struct profile *profile = d->run->profile;
	const struct str addresses = opt_out_addresses(a, profile, line->content);

	if (!addresses.p)
		return;
	put_opt_out(d->refusals, profile, identity, addresses, opt_out_cell(&line->findings));
	for (struct str rest = addresses, address; str_part(&rest, "\n", &address);) {
		struct str *folded = arena_alloc(d->run->arena, sizeof(*folded));

		*folded = arena_str(d->run->arena, text_fold(a, address));
		mem_must(tsearch(folded, d->refusing, str_order));
	}
}

void doubts_add_consent(struct doubts *d, const struct item *item, const struct job_line *line)
{
	const int64_t cell = item->row.is_consent_blank ? CONSENT_BLANK : CONSENT_STATED;
	struct job row = line->job;

	if (item->plan.doubt == DOUBT_NONE || !item->row.campaign || !item->row.recipients)
		return;
	put_opt_out(d->consents, item->row.profile, &row, str_c(item->row.recipients), cell);
	if (!item->row.unformatted_id)
		return;
	/* The row may have opted out under its other id. */
	row.id = str_c(str_is(row.id, item->row.unformatted_id) ? item->row.id
								: item->row.unformatted_id);
	put_opt_out(d->consents, item->row.profile, &row, str_c(item->row.recipients), cell);
}

static bool has_refusal(const struct doubts *d, const struct item *item)
{
	struct arena *a = arena_new();
	bool is_found = false;

	for (struct str rest = str_c(item->row.recipients), address;
	     str_part(&rest, "\n", &address);) {
		const struct str folded = text_fold(a, address);

		is_found |= tfind(&folded, d->refusing, str_order) != nullptr;
	}
	arena_free(a);
	return is_found;
}

/* ---- rows ---- */

/* Begins a row of row_doubt. */
static struct json_out *open_doubt(struct doubts *d, const struct item *item, const char *cause,
				   struct str identity)
{
	struct json_out *o = d->rows;
	struct digest *digest = digest_begin("draftmill/doubt/1");
	uint8_t sha[SHA_BYTES];

	digest_bytes(digest, str_c(cause));
	digest_bytes(digest, identity);
	digest_end(digest, sha);
	json_open(o, nullptr, '{');
	list_put_key(o, "first_key", item_key(item));
	json_put_str(o, "cause", str_c(cause));
	list_put_sha(o, "sha", sha);
	return o;
}

void doubts_add_pair(struct doubts *d, struct item *item, const char *cause,
		     const uint8_t other_key[UUID_BYTES])
{
	struct json_out *o =
		open_doubt(d, item, cause, (struct str){(const char *)other_key, UUID_BYTES});

	list_put_key(o, "other_key", other_key);
	json_close(o, '}');
	item->plan.new_doubt = RAISES_CONFLICT;
}

void doubts_add_same_id(struct doubts *d, struct item *first, const struct item *other,
			const struct job_line *line)
{
	struct same_id *same = arena_alloc(d->run->arena, sizeof(*same));
	const struct str person = line->job.data_subject;

	*same = (struct same_id){.first = first,
				 .message = arena_str(d->run->arena, line->value),
				 .person = person.p ? arena_str(d->run->arena, person)
						    : str_c(other->row.recipients),
				 .next = d->same_ids};
	memcpy(same->shas, first->row.sha, SHA_BYTES);
	memcpy(same->shas + SHA_BYTES, other->row.sha, SHA_BYTES);
	d->same_ids = same;
}

static bool has_job_to_stop(const struct item *item)
{
	return item->row.kind == KIND_valid && item->plan.action != ACTION_later_day &&
	       (item->plan.action != ACTION_skip || item_has_unsent_email(item));
}

/* Only now is it known which first rows have a job that can still be stopped. */
static void add_same_ids(struct doubts *d)
{
	for (const struct same_id *same = d->same_ids; same; same = same->next) {
		struct item *first = same->first;

		if (!has_job_to_stop(first))
			continue;
		struct json_out *o = open_doubt(
			d, first, "same_id", (struct str){(const char *)same->shas, 2 * SHA_BYTES});

		json_put_str(o, "other_row", same->message);
		json_put_optional(o, "other_person", same->person);
		json_close(o, '}');
		first->plan.new_doubt = RAISES_CONFLICT;
	}
}

/* The rows of a group are meant to differ, and an opt-out raises a doubt of its own. */
void doubts_add_filtered(struct doubts *d, struct arena *a, struct item *item,
			 const struct jobfile_line *line)
{
	struct job job;

	if (!line->content.p || line->input->group_rows || line->findings.opt_out ||
	    item->row.is_id_made)
		return;
	const struct str recipients = opt_out_recipients(a, item->row.profile, line->content, &job);

	if (!recipients.p)
		return;
	struct filtered_row *row = arena_alloc(d->run->arena, sizeof(*row));

	*row = (struct filtered_row){item, arena_str(d->run->arena, recipients).p, job.revision,
				     d->filtered_rows};
	d->filtered_rows = row;
	if (item->row.kind == KIND_filtered) /* Its look-alikes are found by their recipients. */
		item->row.person = row->recipients;
}

static bool shares_address(const char *some, const char *others)
{
	struct arena *a = arena_new();
	const struct str lines = text_fold(a, arena_printf(a, "\n%s\n", others));
	bool is_shared = false;

	for (struct str rest = str_c(some), address; str_part(&rest, "\n", &address);)
		is_shared |= str_has(lines,
				     text_fold(a, arena_printf(a, "\n%.*s\n", STR_ARG(address))).p);
	arena_free(a);
	return is_shared;
}

static void add_filtered_rows(struct doubts *d)
{
	for (const struct filtered_row *row = d->filtered_rows; row; row = row->next) {
		struct item *kept = row->item->plan.rival
					    ? row->item->plan.rival
					    : items_find(d->items, row->item->row.first_key);

		if (!has_job_to_stop(kept) || kept->row.named_revision > row->revision ||
		    (kept->row.row_no == row->item->row.row_no && kept != row->item &&
		     kept->row.file == row->item->row.file) || /* Its own mark was void. */
		    !shares_address(kept->row.recipients, row->recipients))
			continue;
		json_close(open_doubt(d, kept, "filtered_row",
				      (struct str){(const char *)kept->row.meaning_sha, SHA_BYTES}),
			   '}');
		kept->plan.new_doubt = RAISES_CONFLICT;
	}
}

static bool is_new_email_without_id(const struct item *item)
{
	return item->row.is_id_made && item->plan.action == ACTION_write && item->row.recipients &&
	       item->row.profile->send && item->plan.new_doubt == RAISES_NONE &&
	       !item->row.asks_again;
}

void doubts_find_emailed_addresses(struct doubts *d)
{
	enum { POSITION, OTHER_KEY };
	struct item *asked[ROWS_AT_ONCE];
	uint8_t key[UUID_BYTES];

	if (!d->items->n_without_id || d->run->options->again)
		return;
	for (struct item *item = d->items->first; item;) {
		struct json_out *o = list_new(d->run, '[');

		for (int n = 0; item && n < ROWS_AT_ONCE; item = item->next) {
			if (!is_new_email_without_id(item))
				continue;
			asked[n++] = item;
			json_open(o, nullptr, '{');
			json_put_str(o, "source", str_c(item->row.source));
			json_put_str(o, "profile", item->row.profile->name);
			json_put_str(o, "recipients", str_c(item->row.recipients));
			json_close(o, '}');
		}
		const struct pg_rows *found = list_query(d->run, o, SQL(submit_emailed_before));

		for (int i = 0; i < pg_n(found); i++)
			if (hex_read(pg_text(found, i, OTHER_KEY), key, UUID_BYTES))
				doubts_add_pair(d, asked[pg_int(found, i, POSITION)],
						"emailed_before", key);
	}
}

void doubts_end_input(struct doubts *d)
{
	add_same_ids(d);
	add_filtered_rows(d);
	for (struct item *item = d->items->first; item && *d->refusing; item = item->next)
		item->plan.has_refusal = item->row.kind == KIND_valid && has_refusal(d, item);
}

void doubts_add_missing(struct doubts *d, struct item *item)
{
	struct json_out *o = open_doubt(d, item, "row_missing", STR_OF(""));

	json_put_optional(o, "batch", str_c(item->plan.job_batch));
	json_close(o, '}');
	item->plan.new_doubt = RAISES_MISSING;
	item->plan.action = item->row.kind == KIND_valid ? ACTION_skip : ACTION_none;
}

/* ---- recording them ---- */

/* Whether the input now says what is to become of the item's job. */
static bool answers_doubt(const struct item *item)
{
	return item->plan.doubt != DOUBT_NONE && item->plan.new_doubt != RAISES_MISSING &&
	       item->plan.action != ACTION_later_day &&
	       (item->row.kind == KIND_valid || item->row.kind == KIND_filtered ||
		item_cancels(item));
}

static const char *list_keys(struct doubts *d, bool (*wants)(const struct item *))
{
	struct json_out *keys = list_new(d->run, '{');

	for (const struct item *item = d->items->first; item; item = item->next)
		if (wants(item))
			list_put_key(keys, nullptr, item_key(item));
	return list_end(keys);
}

bool doubts_have_effect(const struct doubts *d)
{
	for (const struct item *item = d->items->first; item; item = item->next)
		if (item->plan.new_doubt != RAISES_NONE || answers_doubt(item))
			return true;
	return *d->refusing != nullptr;
}

static bool ends_job(const struct item *item)
{
	return item_cancels(item) || item->plan.action == ACTION_replace;
}

/* A conflict that a person has approved sends nothing to review again. */
static void forget_approved(struct doubts *d, const char *doubts)
{
	const struct str approved =
		pg_text(context_rows(d->run->ctx, SQL(submit_approved_doubts), doubts), 0, 0);
	char key[2 * UUID_BYTES + 1];

	for (struct item *item = d->items->first; item && approved.p; item = item->next) {
		if (item->plan.new_doubt != RAISES_CONFLICT)
			continue;
		hex_text(item_key(item), UUID_BYTES, key);
		if (str_has(approved, key))
			item->plan.new_doubt = RAISES_NONE;
	}
}

int64_t doubts_forecast(struct doubts *d)
{
	const struct pg_rows *n_returned =
		*d->refusing ? context_rows(d->run->ctx, SQL(submit_count_opted_out),
					    list_end(d->refusals), list_keys(d, ends_job))
			     : nullptr;

	forget_approved(d, list_end(d->rows));
	return n_returned ? pg_int(n_returned, 0, 0) : 0;
}

int64_t doubts_record(struct doubts *d)
{
	const char *rows = list_end(d->rows);
	const struct pg_rows *n_returned = context_rows(
		d->run->ctx, SQL(submit_opt_outs), list_end(d->refusals), list_end(d->consents));

	context_execute(d->run->ctx, SQL(submit_row_doubts), rows, list_keys(d, answers_doubt));
	forget_approved(d, rows);
	return pg_int(n_returned, 0, 0);
}
