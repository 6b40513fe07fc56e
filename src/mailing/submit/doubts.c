/*
 * mailing/submit/doubts.c - collects what the rows of the input say about other jobs than their
 * own: opt-outs, and rows that conflict or are missing. sql/routines/core/doubts.sql acts on them.
 */
#include "submit.h"

#include "base/core/array.h"
#include "base/core/memory.h"
#include "base/text/text.h"
#include "mapping/opt_out.h"

#include <search.h>

enum { LIST_BYTES_MAX = 512 << 20 };

/* A JSON array that has not been closed yet. */
struct list {
	struct buf text;
	struct json_out out;
};

/* A row whose id an earlier one has, with other values. */
struct same_id {
	struct item *first;
	uint8_t shas[2 * SHA_BYTES]; /* of both */
	struct str message, person;
	struct same_id *next;
};

struct doubts {
	struct list refusals, consents, rows;
	struct same_id *same_ids;
	void *refusing; /* the folded addresses of the refusals, as a tree */
};

void doubts_open(struct submit *s)
{
	struct doubts *d = s->doubts = arena_array(s->arena, struct doubts, 1);
	struct list *const lists[] = {&d->refusals, &d->consents, &d->rows};

	for (size_t i = 0; i < ARRAY_LEN(lists); i++) {
		*lists[i] = (struct list){.text = BUF(LIST_BYTES_MAX), .out.buf = &lists[i]->text};
		json_open(&lists[i]->out, NULL, '[');
	}
}

void doubts_close(struct submit *s)
{
	buf_release(&s->doubts->refusals.text);
	buf_release(&s->doubts->consents.text);
	buf_release(&s->doubts->rows.text);
	rows_forget_tree(s->doubts->refusing);
}

/* ---- opt-outs ---- */

static void put_opt_out(struct list *list, const struct profile *profile, const struct job *job,
			struct str addresses, int64_t cell)
{
	uint8_t id_key[UUID_BYTES] = {0};

	if (job->id.p)
		job_key(&(struct job){.source = STR(""), .id = job->id}, id_key);
	json_open(&list->out, NULL, '{');
	json_put_str(&list->out, "address", addresses);
	json_put_str(&list->out, "campaign", opt_out_campaign(profile, job->source));
	rows_put_key(&list->out, "id_key", id_key);
	json_put_int(&list->out, "cell", cell);
	json_close(&list->out, '}');
}

void doubts_add_refusal(struct submit *s, struct arena *a, const struct jobfile_line *line,
			const struct job *identity)
{
	const struct profile *profile = s->config->profile;
	const struct str addresses = opt_out_addresses(a, profile, line->content);

	if (!addresses.p)
		return;
	put_opt_out(&s->doubts->refusals, profile, identity, addresses,
		    opt_out_cell(&line->findings));
	for (struct str rest = addresses, address; str_part(&rest, "\n", &address);) {
		struct str *folded = arena_alloc(s->arena, sizeof(*folded));

		*folded = arena_str(s->arena, text_fold(a, address));
		mem_must(tsearch(folded, &s->doubts->refusing, str_order));
	}
}

void doubts_add_consent(struct submit *s, const struct item *item, const struct job_line *line)
{
	if (item->doubt != DOUBT_NONE && item->campaign && item->recipients)
		put_opt_out(&s->doubts->consents, item->profile, &line->job,
			    str_c(item->recipients), 0);
}

bool doubts_has_refusal(const struct submit *s, const struct item *item)
{
	bool is_found = false;

	if (!s->doubts->refusing)
		return false;
	struct arena *a = arena_new();

	for (struct str rest = str_c(item->recipients), address; str_part(&rest, "\n", &address);) {
		const struct str folded = text_fold(a, address);

		is_found |= tfind(&folded, &s->doubts->refusing, str_order) != NULL;
	}
	arena_free(a);
	return is_found;
}

/* ---- rows ---- */

/* Begins a row of row_doubt. */
static struct json_out *open_doubt(struct submit *s, const struct item *item, const char *cause,
				   struct str identity)
{
	struct json_out *o = &s->doubts->rows.out;
	struct digest *digest = digest_begin("draftmill/doubt/1");
	uint8_t sha[SHA_BYTES];

	digest_bytes(digest, str_c(cause));
	digest_bytes(digest, identity);
	digest_end(digest, sha);
	json_open(o, NULL, '{');
	rows_put_key(o, "first_key", item_key(item));
	json_put_str(o, "cause", str_c(cause));
	rows_put_sha(o, "sha", sha);
	return o;
}

void doubts_add_pair(struct submit *s, struct item *item, const char *cause,
		     const uint8_t other_key[UUID_BYTES])
{
	struct json_out *o =
		open_doubt(s, item, cause, (struct str){(const char *)other_key, UUID_BYTES});

	rows_put_key(o, "other_key", other_key);
	json_close(o, '}');
	item->is_conflicting = true;
}

void doubts_add_same_id(struct submit *s, struct item *first, const struct item *other,
			const struct job_line *line)
{
	struct same_id *same = arena_alloc(s->arena, sizeof(*same));
	const struct str person = line->job.data_subject;

	*same = (struct same_id){.first = first,
				 .message = arena_str(s->arena, line->value),
				 .person = person.p ? arena_str(s->arena, person)
						    : str_c(other->recipients),
				 .next = s->doubts->same_ids};
	memcpy(same->shas, first->sha, SHA_BYTES);
	memcpy(same->shas + SHA_BYTES, other->sha, SHA_BYTES);
	s->doubts->same_ids = same;
}

/* Only now is it known which first rows have a job that can still be stopped. */
void doubts_add_same_ids(struct submit *s)
{
	for (const struct same_id *same = s->doubts->same_ids; same; same = same->next) {
		struct item *first = same->first;

		if (first->kind != KIND_valid || first->action == ACTION_later_day ||
		    (first->action == ACTION_skip && !item_has_unsent_email(first)))
			continue;
		struct json_out *o = open_doubt(
			s, first, "same_id", (struct str){(const char *)same->shas, 2 * SHA_BYTES});

		json_put_str(o, "other_row", same->message);
		json_put_optional(o, "other_person", same->person);
		json_close(o, '}');
		first->is_conflicting = true;
	}
}

void doubts_add_missing(struct submit *s, struct item *item)
{
	struct json_out *o = open_doubt(s, item, "row_missing", STR_OF(""));

	json_put_optional(o, "batch", str_c(item->job_batch));
	json_close(o, '}');
	item->is_missing = true;
	item->action = ACTION_none;
}

/* ---- recording them ---- */

static const char *closed(struct submit *s, struct list *list)
{
	json_close(&list->out, ']');
	return arena_take(s->arena, &list->text).p;
}

/* Whether the input now says what is to become of the item's job. */
static bool answers_doubt(const struct item *item)
{
	return item->doubt != DOUBT_NONE && !item->is_missing && item->action != ACTION_later_day &&
	       (item->kind == KIND_valid || item->kind == KIND_filtered ||
		item->action == ACTION_cancel || item->action == ACTION_stop);
}

static const char *list_keys(struct submit *s, bool (*wants)(const struct item *))
{
	struct buf keys = BUF(LIST_BYTES_MAX);
	char key[2 * UUID_BYTES + 1];

	for (const struct item *item = s->first; item; item = item->next) {
		if (!wants(item))
			continue;
		hex_text(item_key(item), UUID_BYTES, key);
		buf_printf(&keys, "%s%s", keys.n ? "," : "", key);
	}
	return arena_printf(s->arena, "{%s}", arena_take(s->arena, &keys).p).p;
}

bool doubts_have_effect(const struct submit *s)
{
	for (const struct item *item = s->first; item; item = item->next)
		if (item->is_conflicting || item->is_missing || answers_doubt(item))
			return true;
	return s->doubts->refusing != NULL;
}

static bool ends_job(const struct item *item)
{
	return item->action == ACTION_cancel || item->action == ACTION_stop ||
	       item->action == ACTION_replace;
}

/* A conflict that a person has approved sends nothing to review again. */
static void forget_approved(struct submit *s, const char *doubts)
{
	const struct str approved =
		pg_text(context_rows(s->ctx, SQL(submit_approved_doubts), doubts), 0, 0);
	char key[2 * UUID_BYTES + 1];

	for (struct item *item = s->first; item && approved.p; item = item->next) {
		if (!item->is_conflicting)
			continue;
		hex_text(item_key(item), UUID_BYTES, key);
		item->is_conflicting = !str_has(approved, key);
	}
}

void doubts_forecast(struct submit *s)
{
	struct doubts *d = s->doubts;

	if (d->refusing)
		s->counts->n[TALLY_opted_out] +=
			pg_int(context_rows(s->ctx, SQL(submit_count_opted_out),
					    closed(s, &d->refusals), list_keys(s, ends_job)),
			       0, 0);
	forget_approved(s, closed(s, &d->rows));
}

void doubts_record(struct submit *s)
{
	struct doubts *d = s->doubts;
	const char *rows = closed(s, &d->rows);
	const struct pg_rows *n_returned = context_rows(
		s->ctx, SQL(submit_opt_outs), closed(s, &d->refusals), closed(s, &d->consents));

	s->counts->n[TALLY_opted_out] += pg_int(n_returned, 0, 0);
	context_execute(s->ctx, SQL(submit_row_doubts), rows, list_keys(s, answers_doubt));
	forget_approved(s, rows);
}
