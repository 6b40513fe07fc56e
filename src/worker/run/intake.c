/*
 * worker/run/intake.c - turns a message into a stored job, a duplicate or a dead letter.
 *
 * The happy path: read_message() parses the message, start() finds its profile, and accept_job()
 * computes the first step. The job, the step and the first intent are committed together. Only then
 * is the message settled, which lets its offset advance.
 *
 * Other paths:
 *
 *  - The message names a profile version that this worker has not loaded. Intake waits for the
 *    database.
 *  - The same job is already stored. The message is a duplicate and is dropped.
 *  - The message is invalid, reuses an identity with different content, is rejected by PostgreSQL,
 *    or has crashed workers. It is stored as a dead letter.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "base/text.h"
#include "loop/variables.h"

#include <stdlib.h>

static void settled(const struct run *r, enum settled how)
{
	const struct runs_config *c = &r->runs->config;

	metrics_add(c->metrics, messages_total, 1, (int)how);
	c->hooks->settled(c->owner, r->message, how);
}

/* ---- dead letters ---- */

static void dead_letter_stored(void *owner, enum stored how, const struct stored_detail *why)
{
	struct run *r = owner;
	const struct runs_config *c = &r->runs->config;

	if (how == STORED_REJECTED)
		log_error("dead_letter_rejected", L_STR("sqlstate", why->sqlstate),
			  L_STR("message", why->text));
	if (how == STORED)
		c->hooks->dead(c->owner, &r->dead_letter_event, &r->dead_letter);
	if (how != STORED_REJECTED)
		settled(r, SETTLED_DEAD);
	run_free(r);
}

/* Returns the headers as a JSON array of [key, hex of the value or null], so any bytes survive. */
static struct str headers_json(struct arena *a, const struct record *m)
{
	struct buf text = BUF(2 * MESSAGE_BYTES_MAX), hex = BUF(2 * MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};
	struct str json;

	json_open(&o, NULL, '[');
	for (int i = 0; i < m->n_header; i++) {
		const struct header *h = &m->header[i];

		json_open(&o, NULL, '[');
		json_put_str(&o, NULL, h->key);
		buf_clear(&hex);
		buf_hex(&hex, h->value.p, h->value.n);
		json_put_str(&o, NULL, h->value.p ? buf_view(&hex) : str_c(NULL));
		json_close(&o, ']');
	}
	json_close(&o, ']');
	json = text.full ? str_c(NULL) : arena_str(a, buf_view(&text));
	buf_release(&text);
	buf_release(&hex);
	return m->n_header ? json : str_c(NULL);
}

/* @first describes the earlier job with the same identity. It is NULL if there is no conflict. */
static void store_dead_letter(struct run *r, struct str reason, struct str detail,
			      const struct stored_detail *first)
{
	const struct record *m = r->message;
	const struct runs_config *c = &r->runs->config;
	struct dead_letter_row *row = &r->dead_letter;

	*row = (struct dead_letter_row){.dead_letter_no = c->hooks->number(c->owner),
					.cluster = str_c(c->cluster),
					.topic = m->topic,
					.partition = m->partition,
					.offset = m->offset,
					.reason = arena_str(r->arena, reason),
					.detail =
						arena_str(r->arena, text_to_utf8(r->arena, detail)),
					.key = m->key,
					.value = r->job ? r->job->payload : m->value,
					.headers = headers_json(r->arena, m),
					.source = r->job ? r->job->source : str_c(NULL),
					.id = r->job ? r->job->id : str_c(NULL),
					.data_subject = r->job ? r->job->data_subject : str_c(NULL),
					.revision = first ? r->row.revision : ROW_NULL,
					.first_job_no = first ? first->first_job_no : ROW_NULL,
					.worker_id = trail_worker_id(c->trail),
					.at_ms = clock_unix_ms()};
	sha256(row->value, row->value_sha);
	if (first)
		row->first_sha = arena_str(r->arena,
					   (struct str){(const char *)first->first_sha, SHA_BYTES});
	arc4random_buf(row->salt, SALT_BYTES);
	row_seal(&dead_letter_table, row, row->salt, row->seal);
	row_digest(&dead_letter_table, row, NULL, row->hash);
	r->dead_letter_event =
		(struct outbox_row){.job_no = row->dead_letter_no,
				    .kind = STR_OF(DEAD_LETTER_KIND),
				    .topic = arena_printf(r->arena, "%s" DEAD_LETTER_TOPIC,
							  c->settings->kafka_topic_prefix),
				    .key = row->key};
	event_dead_letter_id(row, r->dead_letter_event.event_id);
	row_seal(&outbox_table, &r->dead_letter_event, row->salt, r->dead_letter_event.seal);
	row_digest(&outbox_table, &r->dead_letter_event, row->hash, r->dead_letter_event.hash);
	run_update_bytes(r);
	log_warn("dead_letter", L_STRN("reason", row->reason), L_STRN("topic", row->topic),
		 L_INT("partition", row->partition), L_INT("offset", row->offset));
	trail_dead_letter(c->trail, row, &r->dead_letter_event, dead_letter_stored, r);
}

/* A message that was rejected before binding may still name a profile. If so, its dead letter loses
 * the undeclared variables and gets its data subject, as a job would. */
static void select_variables(struct run *r)
{
	const struct profiles *profiles = r->runs->config.profiles;
	const struct job *job = r->job;
	const struct profile *profile =
		job->profile_version ? profiles_version(profiles, job->profile_version) : NULL;
	struct err unused;

	if (!profile && job->profile_name.p)
		profile = profiles_named(profiles, job->profile_name, &unused);
	if (profile)
		variables_select(r->arena, r->job, profile);
}

static void dead(struct run *r, enum dead_reason reason, struct str detail,
		 const struct stored_detail *first)
{
	store_dead_letter(r, str_c(dead_names[reason]), detail, first);
}

void runs_dead_letter(struct runs *runs, const struct record *m, struct str reason,
		      struct str detail)
{
	struct run *r = run_new(runs);

	r->message = record_copy(r->arena, m);
	store_dead_letter(r, reason, detail, NULL);
}

/* ---- jobs ---- */

static void conflict(struct run *r, const struct stored_detail *why)
{
	dead(r, DEAD_conflict,
	     arena_printf(
		     r->arena,
		     "this source, id and revision came before with different content, as job %lld",
		     (long long)why->first_job_no),
	     why);
}

/* `submit` assigns the next revision to a row whose job was canceled. It cannot see a job that is
 * still on the topic, so intake does it in that case. Other producers manage their own
 * revisions. */
static bool follows_canceled(const struct run *r, const struct stored_detail *first)
{
	return first->canceled_in.p && !str_eq(first->canceled_in, r->job->batch) &&
	       r->job->profile_version && !r->job->replaces && !run_is_canceled(r);
}

static run_fn read_message;

/* Reuses the unused job number, because intake reserves only two numbers per message. */
static void accept_next_revision(struct run *r)
{
	struct run *next = run_new(r->runs);
	struct record message = *r->message;
	const int64_t job_no = r->job_no;

	message.value = message_with_revision(r->arena, message.value, r->job->revision + 1);
	next->message = record_copy(next->arena, &message);
	run_free(r);
	run_set_number(next, job_no);
	read_message(next);
}

void run_intake_stored(void *owner, enum stored how, const struct stored_detail *why)
{
	struct run *r = owner;

	r->storing = false;
	if (how == STORED) {
		settled(r, SETTLED_JOB);
		r->message = NULL;
		run_stored(r, how, why);
		return;
	}
	run_return_slot(r); /* its call will not be made */
	r->loop = NULL;
	if (how != STORED_REJECTED && follows_canceled(r, why)) {
		run_next_turn(r, accept_next_revision);
	} else if (how == STORED_DUPLICATE) {
		settled(r, SETTLED_DUPLICATE);
		run_free(r);
	} else if (how == STORED_CONFLICT) {
		conflict(r, why);
	} else {
		dead(r, DEAD_poison,
		     arena_printf(r->arena, "PostgreSQL rejected it: %s %s", why->sqlstate,
				  why->text),
		     NULL);
	}
}

static void fill_job_row(struct run *r)
{
	const struct record *m = r->message;
	const struct runs_config *c = &r->runs->config;
	const struct job *job = r->job;

	r->row = (struct job_row){.job_no = r->job_no,
				  .source = job->source,
				  .id = job->id,
				  .revision = job->revision,
				  .parent_no = ROW_NULL,
				  .has_initial_draft = job->n_draft_part > 0,
				  .batch = job->batch,
				  .tenant = job->tenant,
				  .data_subject = job->data_subject,
				  .tags = job_tags_json(r->arena, job),
				  .attributes = job->attributes,
				  .traceparent = job->traceparent,
				  .profile = r->profile->name,
				  .arm = r->arm,
				  .stakes = str_c(stakes_names[job->stakes]),
				  .stakes_source = job->stakes_source,
				  .language = job->spec.language_code,
				  .not_after_ms = job->not_after_ms ? job->not_after_ms : ROW_NULL,
				  .cluster = str_c(c->cluster),
				  .topic = m->topic,
				  .partition = m->partition,
				  .offset = m->offset,
				  .worker_id = trail_worker_id(c->trail),
				  .at_ms = r->input.at_ms,
				  .payload = job->payload,
				  .formatted_values = variables_formatted_json(r->arena, job)};
	memcpy(r->row.profile_sha, r->profile->sha, SHA_BYTES);
	memcpy(r->row.salt, job->salt, SALT_BYTES);
	row_seal(&job_table, &r->row, job->salt, r->row.seal);
	row_digest(&job_table, &r->row, NULL, r->row.hash);
}

/* Finds the profile version that the job pins, or else the one in the profile files. @stored is the
 * result of looking up the pinned version in the database. */
static enum dead_reason bind_profile(struct run *r, const struct stored_detail *stored,
				     struct err *err)
{
	struct profiles *profiles = r->runs->config.profiles;
	const struct job *job = r->job;
	struct str arm = job->profile_arm;

	if (!job->profile_version) {
		r->profile = profiles_of_job(profiles, job->profile_name, job->id, &arm, err);
		if (!r->profile) {
			err_at(err, "profile: ");
			return DEAD_unknown_profile;
		}
	} else if (profiles_pinned(profiles, job->profile_version, stored->profile_json,
				   &r->profile, err) != ST_OK) {
		err_at(err, "profile_version: resubmit the job or omit this field: ");
		return DEAD_unknown_profile;
	} else if (!str_eq(r->profile->name, job->profile_name)) {
		return ERR_SET(err, DEAD_unknown_profile,
			       "profile_version: is a version of \"%.*s\"; omit this field",
			       STR_ARG(r->profile->name));
	}
	r->arm = arena_str(r->arena, arm);
	return job_bind(r->arena, r->job, r->profile, err);
}

void run_set_started(struct run *r, const struct profile_binding *binding)
{
	r->input =
		(struct loop_input){.type = INPUT_started, .at_ms = clock_unix_ms(), .call_no = -1};
	if (binding->status != ST_OK)
		r->blocked_key = binding->key;
	if (binding->status == ST_OK && binding->has_other_models)
		run_set_models(r, &r->input, binding->models);
}

/* The first step is computed before the job is stored, so that the job, the step and the first
 * intent share one commit. A crash here counts against the message, because the job's number would
 * never be used again. */
static void accept_job(struct run *r, const struct profile_binding *binding)
{
	arc4random_buf(r->job->salt, SALT_BYTES);
	run_set_started(r, binding);
	if (!r->job_no)
		run_set_number(r, r->runs->config.hooks->number(r->runs->config.owner));
	fill_job_row(r);
	lane_join(r, r->message->topic);
	r->chain = chain_from(r->row.hash);
	r->loop = loop_new(r->arena, r->job, r->profile);
	if (run_is_canceled(r)) { /* a job with an initial draft could pass without a call */
		const struct loop_output end = {
			.finish = {.reason = STOP_canceled, .draft_no = -1}};
		run_end_outside(r, &end, loop_history(r->loop));
		return;
	}
	failpoint("start", r->job->id);
	run_step(r);
	run_store(r);
}

static void start(struct run *r, const struct stored_detail *stored)
{
	struct err err = {""};

	run_begin_processing(r);
	const enum dead_reason reason = bind_profile(r, stored, &err);
	if (reason == DEAD_unknown_profile)
		select_variables(r);
	run_end_processing(r);
	if (reason != DEAD_NONE) {
		dead(r, reason, str_c(err.text), NULL);
		return;
	}
	run_load_locale(r);
	run_begin_processing(r);
	accept_job(r, run_binding(r, stored->profile_stored_ms));
	run_end_processing(r);
}

static void looked_up(void *owner, enum stored how, const struct stored_detail *stored)
{
	struct run *r = owner;

	r->runs->n_lookups--;
	start(r, stored);
}

bool runs_wait_for_profile(const struct runs *runs)
{
	return runs->n_lookups > 0;
}

static void read_message(struct run *r)
{
	struct runs *runs = r->runs;
	struct err err = {""};
	enum dead_reason reason;

	run_begin_processing(r);
	r->job = arena_alloc(r->arena, sizeof(*r->job));
	failpoint("parse", r->message->value);
	reason = job_read(r->arena, r->message, r->job, &err);
	if (reason != DEAD_NONE)
		select_variables(r);
	run_end_processing(r);

	const uint8_t *version = r->job->profile_version;
	if (reason != DEAD_NONE) {
		dead(r, reason, str_c(err.text), NULL);
	} else if (version &&
		   !run_has_binding(r, profiles_version(runs->config.profiles, version))) {
		runs->n_lookups++;
		trail_find_profile(runs->config.trail, version, looked_up, r);
	} else {
		start(r, &(struct stored_detail){.profile_stored_ms = 0});
	}
}

void runs_message(struct runs *runs, const struct record *m, int n_crash)
{
	struct run *r = run_new(runs);

	r->message = record_copy(r->arena, m);
	if (n_crash < CRASHES_MAX)
		read_message(r);
	else
		dead(r, DEAD_poison,
		     arena_printf(r->arena, "it crashed a worker %d times; not parsed", n_crash),
		     NULL);
}
