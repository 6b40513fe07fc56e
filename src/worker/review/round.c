/*
 * worker/review/round.c - builds the next round of a job after a reviewer has requested changes.
 * The round is stored in the transaction that settles their decision, so it is never lost or
 * duplicated.
 */
#include "round.h"

#include "core/job/excerpts.h"
#include "core/job/given.h"
#include "core/job/message.h"
#include "core/job/standard.h"

#include <stdlib.h>

/* Builds the member `draft`. It is null if the review had no draft, so the generator runs again. */
static struct str draft_json(struct arena *a, const struct answer *shown)
{
	struct buf json = BUF(MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &json};

	if (!shown->n_field || fields_root(shown->field, shown->n_field)) {
		json_put_str(&o, nullptr, answer_body(shown));
		return arena_take(a, &json);
	}
	json_open(&o, nullptr, '{');
	for (int i = 0; i < shown->n_field; i++)
		json_put_pair(&o, shown->field[i].name, field_text(&shown->field[i], shown->text));
	json_close(&o, '}');
	return arena_take(a, &json);
}

/* Builds the member `issues`. Earlier issues are kept, because the draft may rely on what
 * they state. */
static struct str issues_json(struct arena *a, struct str message, struct str note)
{
	struct buf json = BUF(MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &json};
	const struct json *earlier = nullptr;
	struct message m;
	struct err unused;

	if (message_read(a, &(struct record){.value = message}, &m, &unused) == DEAD_NONE)
		earlier = json_get(m.body, "issues");
	json_open(&o, nullptr, '[');
	for (size_t i = 0; i < json_size(earlier); i++) {
		json_put_raw(&o, nullptr, STR_OF("")); /* only the comma */
		json_print(json_item(earlier, i), &json);
	}
	if (note.p)
		json_put_str(&o, nullptr, note);
	json_close(&o, ']');
	json_free(m.doc);
	return arena_take(a, &json);
}

/* Returns @payload with another member, or as it is if that would be too large for a message. */
static struct str with_member(struct arena *a, struct str payload, const char *key, struct str json)
{
	const struct record larger = {
		.value = message_with_members(a, payload, (const char *const[]){key, nullptr},
					      &json)};
	struct message m;
	struct err unused;
	const bool fits = message_read(a, &larger, &m, &unused) == DEAD_NONE;

	json_free(m.doc);
	return fits ? larger.value : payload;
}

/* Adds the draft that the @first round's message has to the second round's @payload, so that its
 * brackets remain a person's own words. */
static struct str with_submitted_draft(struct arena *a, struct str payload, struct str first)
{
	struct buf json = BUF(2 * MESSAGE_BYTES_MAX);
	struct message m;
	struct err unused;

	if (message_read(a, &(struct record){.value = first}, &m, &unused) == DEAD_NONE &&
	    message_has(m.body, "draft"))
		json_print(json_get(m.body, "draft"), &json);
	json_free(m.doc);

	const struct str draft = arena_take(a, &json);

	return draft.n ? with_member(a, payload, SUBMITTED_DRAFT_MEMBER, draft) : payload;
}

const struct round *round_after(struct arena *a, const struct sent_back *back, int64_t worker_id)
{
	static const char *const members[] = {"draft", "issues", DOUBT_MEMBER, nullptr};
	const struct job_row *parent = back->job;
	const struct str values[] = {draft_json(a, &back->text),
				     issues_json(a, parent->payload, back->note),
				     back->doubt.p ? json_quote(a, back->doubt) : str_c(nullptr)};
	struct round *round = arena_alloc(a, sizeof(*round));
	struct job_row job = *parent;
	uint8_t key[UUID_BYTES];

	job.job_no = back->round_no;
	job.parent_no = parent->job_no;
	job.round = parent->round + 1;
	job.has_initial_draft = back->text.text.p != nullptr;
	job.failed_spot_check = back->failed_spot_check;
	if (str_is(job.standard, STANDARD_USED) && !job.failed_spot_check)
		job.standard = STR_OF(STANDARD_REVISED);
	job.payload = message_with_members(a, parent->payload, members, values);
	if (back->excerpts.p)
		job.payload =
			with_member(a, job.payload, EXCERPTS_MEMBER, json_quote(a, back->excerpts));
	if (parent->round == 0)
		job.payload = with_submitted_draft(a, job.payload, parent->payload);
	job.worker_id = worker_id;
	job.at_ms = back->at_ms;
	arc4random_buf(job.salt, SALT_BYTES);
	job_row_seal(&job);

	job_key(&(struct job){.source = job.source,
			      .id = job.id,
			      .revision = job.revision,
			      .round = (int)job.round},
		key);
	*round = (struct round){.job = job, .key = key_row_of(&job, key)};
	return round;
}
