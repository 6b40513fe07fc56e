/*
 * worker/run/intake.c - turns a message into a stored job, a duplicate or a dead letter.
 *
 * An ordinary message passes through four functions, which come first in this file:
 *
 *  1. intake_begin() copies the Kafka record.
 *  2. intake_read() parses it as a job.
 *  3. intake_start() finds the job's profile and computes its first step. The job, the step and the
 *     first intent are then committed together.
 *  4. intake_stored() settles the message, which lets its offset advance, and acts on the step.
 *
 * Other paths:
 *
 *  - The message names a profile version that this worker has not loaded. Intake waits for the
 *    database.
 *  - The message names a profile whose file is new. Intake waits for the next reload.
 *  - The message names no source, so it gets its profile's campaign. If its id is stored under the
 *    empty source, it is read again with that; see sql/routines/core/campaigns.sql.
 *  - The job would leave a hold or a budget; see sql/routines/core/intake.sql. The message is read
 *    again with the batch and the hold that the database names.
 *  - The job corrects a row that has a text. The message is read again with that text, which the
 *    database supplies; see sql/routines/batches/kept_texts.sql. The same goes for a rejection of
 *    an earlier revision, and for the number of the previous revision unless that is one lower.
 *  - The job was canceled, or a newer revision is known. The message is read again, and its job
 *    ends at once.
 *  - The job's batch is paused. The job is stored without a step, and parked. If only the database
 *    knows of the pause yet, the message is read again first.
 *  - The worker is full. The job is parked, and usually has no step either; see starts_later().
 *  - The job names a person who was erased after it was sent. The owner stores a dead letter
 *    without content; see sql/routines/core/erased_subjects.sql.
 *  - The same job is already stored, or its id was erased. The message is dropped. If it has the
 *    header `draftmill-resend: true`, the job's latest result event is first queued again.
 *  - The message is invalid, uses a retired profile version, reuses an identity with different
 *    content, asks for more than `submit` allows, is rejected by PostgreSQL, or has crashed
 *    workers. The owner stores it as a dead letter.
 *  - The record is an event of a mapped topic. intake_begin() skips it, or replaces it with the job
 *    message that its mapping makes. Intake then waits for the database to open the day's batch.
 *    If the mapping follows its rows, the database instead decides whether the event needs a job,
 *    and cancels or replaces the row's pending one; see sql/routines/batches/followed_rows.sql.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "core/job/content.h"
#include "core/job/email.h"
#include "core/job/given.h"
#include "core/job/meaning.h"
#include "core/job/variables.h"
#include "core/loop/standard.h"
#include "io/config/job_line.h"
#include "mapping/filter.h"
#include "mapping/opt_out.h"
#include "revision/outdated.h"

#include <stdlib.h>
#include <strings.h>

enum { SKIPS_TO_WARN = 1000 }; /* a typo in a filter would skip every event silently */

/* Where a message leaves the ordinary path. */
static enum run_state intake_reject(struct run *r, enum dead_reason reason, struct str detail);
static void select_variables(struct run *r);
static enum run_state handle_not_stored(struct run *r, const struct run_event *event);
static void begin_following(struct run *r, const struct record *event);
static enum run_state map_event(struct run *r, const struct record *event);
static enum run_state follow_job(const struct run *r);

/* ---- an ordinary message: parsing it ---- */

enum run_state intake_begin(struct run *r, const struct record *m, int n_crash)
{
	const struct header *traceparent = m->mapping ? record_traceparent(m) : nullptr;
	const struct record position = {.topic = m->topic,
					.partition = m->partition,
					.offset = m->offset,
					.timestamp_ms = m->timestamp_ms,
					.header = traceparent,
					.n_header = traceparent != nullptr,
					.mapping = m->mapping};

	/* A mapped event's key, value and other headers are not copied, so none is stored. */
	r->mapping = m->mapping;
	r->message = record_copy(r->arena, r->mapping ? &position : m);
	if (r->mapping && r->mapping->follow && m->key.n)
		begin_following(r, m);
	if (n_crash >= CRASHES_MAX)
		return intake_reject(r, DEAD_poison,
				     arena_printf(r->arena,
						  "it crashed a worker %d times; not parsed",
						  n_crash));
	return r->mapping ? map_event(r, m) : intake_read(r, &(struct run_event){0});
}

/* `submit` pins a version, and its record has the time of submission. Other producers may pass on
 * the time of a much older event. */
static struct str day_of_submission(const struct run *r)
{
	const int64_t now_ms = clock_unix_ms(), sent_ms = r->message->timestamp_ms;
	const bool is_submitted = r->job->profile_version && sent_ms > 0 && sent_ms < now_ms;

	return job_day(r->arena, is_submitted ? sent_ms : now_ms,
		       r->runs->config.settings->time_zone);
}

enum run_state intake_read(struct run *r, const struct run_event *event)
{
	const bool is_as_sent = !r->job && !r->mapping;
	struct err err = {0};

	run_begin_processing(r);
	r->job = arena_alloc(r->arena, sizeof(*r->job));
	failpoint("parse", r->message->value);
	enum dead_reason reason = job_read(r->arena, r->message, r->job, &err);
	if (is_as_sent &&
	    message_check_size(r->message->value.n, r->job->profile_version, &err) != DEAD_NONE)
		reason = DEAD_too_large;
	if (reason == DEAD_NONE && !r->mapping && !r->runs->config.is_trial &&
	    settings_reserve(r->runs->config.settings, r->job, &err))
		reason = DEAD_out_of_range;
	/* plan_rows() assumes that no job is of a later day than today. */
	if (reason == DEAD_NONE && r->job->today.p &&
	    str_cmp(r->job->today, day_of_submission(r)) > 0)
		reason = ERR_IN(&err, DEAD_out_of_range, "submission_day",
				"has not begun in the workers' time_zone; use an earlier day");
	if (reason != DEAD_NONE)
		select_variables(r);
	run_end_processing(r);
	if (reason != DEAD_NONE)
		return intake_reject(r, reason, str_c(err.text));

	const uint8_t *version = r->job->profile_version;
	if (version && !run_has_binding(r, profiles_version(r->runs->config.profiles, version)))
		return RUN_FINDING_PROFILE;
	return intake_start(r, &(struct run_event){.detail = &(struct stored_detail){0}});
}

/* ---- an ordinary message: its profile, hold and first step ---- */

/* A message without a source gets the one that `submit` would give it. That is chosen only once,
 * because the database may correct the source, and also the batch that it depends on. */
static void choose_source(struct run *r, const struct profile *profile)
{
	struct job *job = r->job;

	if (!r->source.p && !r->mapping && job->source.p && job_line_owns_ids(profile)) {
		const struct str own =
			job_line_source(r->arena, profile, str_c(nullptr), job->batch);

		r->source = job->source.n ? job->source : own;
		r->placement.has_profile_source = str_eq(r->source, own);
		if (!job->source.n)
			r->placement.default_source =
				str_c(profile->once_per == ONCE_PER_BATCH ? "batch" : "campaign");
	}
	if (r->source.p)
		job->source = r->source;
}

/* Returns why `submit` would refuse the source that the job has got by default, or DEAD_NONE. */
static enum dead_reason check_default_source(const struct run *r, struct err *err)
{
	if (r->profile->once_per == ONCE_PER_BATCH && !r->job->batch.p)
		return ERR_IN(
			err, DEAD_missing_field, "batch",
			"missing; the profile's `once_per: batch` needs one, so name a batch");
	if (r->job->source.n > JOB_ID_BYTES_MAX)
		return ERR_IN(err, DEAD_out_of_range, "batch",
			      "is too long for the profile's `once_per: batch`; shorten it");
	if (settings_reserve(r->runs->config.settings, r->job, nullptr))
		return ERR_IN(err, DEAD_missing_field, "source",
			      "missing; the ids of the profile's campaign belong to a "
			      "mapped topic, so name another source");
	return DEAD_NONE;
}

/* Finds the profile version that the job pins, or else the one in the profile files. @stored is the
 * result of looking up the pinned version in the database. */
static enum dead_reason bind_profile(struct run *r, const struct stored_detail *stored,
				     struct err *err)
{
	struct profiles *profiles = r->runs->config.profiles;
	const struct job *job = r->job;
	struct str arm = job->profile_arm;

	if (!job->today.p)
		r->job->today = day_of_submission(r);
	else if (str_cmp(job->today, day_of_submission(r)) < 0)
		r->placement.past_day = job->today;
	if (r->following && r->profile) /* the database expects this version's content hash */
		return job_bind(r->arena, r->job, r->profile, err);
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
	choose_source(r, r->profile);
	return job_bind(r->arena, r->job, r->profile, err);
}

static bool is_late_email(const struct run *r)
{
	const char *zone = r->runs->config.settings->time_zone;

	return r->profile->send &&
	       job_line_is_late(r->job->today, job_day(r->arena, clock_unix_ms(), zone));
}

/* Tells place_jobs() whether `submit` would hold the job or refuse its source. The current profile
 * counts too, so a message cannot avoid a hold by pinning an older version. */
static void note_restrictions(struct run *r)
{
	const struct job *job = r->job;
	struct str arm;
	struct err unused;
	const struct profile *current = profiles_of_job(r->runs->config.profiles, job->profile_name,
							job->id, &arm, &unused);

	r->placement.needs_hold = job->is_held || (current && current->hold) || is_late_email(r);
	if (r->placement.default_source.p && check_default_source(r, &unused) != DEAD_NONE)
		r->placement.default_source = STR_OF("invalid");
}

/* A batch's hold overrides the job and its profile. After a release, place_jobs() refuses a job
 * that needs a hold, unless `submit` has accepted it. If this worker has not heard of the release
 * yet, an accepted job is held, and its output is released as soon as it is stored. */
static enum dead_reason settle_hold(struct run *r, struct err *err)
{
	const enum dead_reason reason = job_settle_hold(r->job, r->profile, err);
	const enum batch_hold hold = lanes_hold(r->runs->lanes, r->job->batch);

	if (r->runs->config.is_trial) {
		r->job->is_held = r->job->batch_api = false;
		return DEAD_NONE;
	}
	note_restrictions(r);
	if (hold != HOLD_NONE)
		r->job->is_held = hold == HOLD_HELD;
	return reason;
}

static void fill_job_row(struct run *r)
{
	const struct record *m = r->message;
	const struct runs_config *c = &r->runs->config;

	r->row = job_row_of(r->arena, r->job, r->profile);
	r->row.job_no = r->job_no;
	r->row.arm = r->arm;
	r->row.cluster = str_c(c->cluster);
	r->row.topic = m->topic;
	r->row.partition = m->partition;
	r->row.offset = m->offset;
	r->row.worker_id = trail_worker_id(c->trail);
	r->row.at_ms = r->input.at_ms;
	tracer_sample(c->tracer, r->arena, &r->row);
	job_row_seal(&r->row);
}

/* A job that must wait for its turn starts only then, so that it has nothing to replay. */
static bool starts_later(const struct run *r, enum stop_reason stop)
{
	const bool may_end_without_call = stop != STOP_NONE || given_has_draft(r->job);

	if (!r->job->batch.p) /* `verify` would report its first step as deleted */
		return false;
	if (lane_state(&r->request) == BATCH_PAUSED)
		return true;
	return !r->request.is_admitted && !may_end_without_call;
}

/* The first step is computed before the job is stored, so that the job, the step and the first
 * intent share one commit. A crash here counts against the message, because the job's number would
 * never be used again. */
static enum run_state accept_job(struct run *r, const struct profile_binding *binding)
{
	const struct runs_config *c = &r->runs->config;
	const struct capacity unlimited = {.n_free = 1};
	const struct capacity capacity =
		c->hooks->capacity ? c->hooks->capacity(c->owner) : unlimited;

	arc4random_buf(r->job->salt, SALT_BYTES);
	standard_choose(r->arena, r->job, r->profile);
	if (r->before)
		revision_plan(r->arena, r->before, KEPT_BY_row, 0, r->profile, r->job);
	run_set_started(r, binding);
	if (!r->job_no) {
		run_set_number(r, c->hooks->number(c->owner));
		r->placement.previous_revision = r->job->revision - 1; /* place_jobs() checks it */
	}
	r->placement.sent_ms = r->message->timestamp_ms;
	fill_job_row(r);
	run_join_lane(r, r->message->topic, &capacity);
	r->chain = chain_from(r->row.hash);
	request_log_init(&r->requests, r->arena, &r->row, r->profile);
	r->loop = loop_new(r->arena, r->job, r->profile);
	loop_use_memo(r->loop, r->runs->memo);
	/* A job with an initial draft could pass without a call, and so without meeting a gate. */
	const enum stop_reason stop = admit_stop_reason(&r->request);
	const bool is_stopped = stop == STOP_canceled || stop == STOP_superseded;
	r->has_first_step = is_stopped || !starts_later(r, stop);
	if (!r->has_first_step)
		return RUN_STORING_JOB;
	if (is_stopped || (stop == STOP_expired && given_has_draft(r->job)))
		return step_end_outside(
			r, &(struct loop_output){.finish = {.reason = stop, .draft_no = -1}},
			loop_history(r->loop));
	step_run_loop(r, "start");
	return step_make_rows(r);
}

enum run_state intake_start(struct run *r, const struct run_event *event)
{
	struct err err = {0};

	run_begin_processing(r);
	enum dead_reason reason = bind_profile(r, event->detail, &err);
	const bool lacks_batch = r->mapping && !r->job->batch.p;
	if (reason == DEAD_NONE && !lacks_batch)
		reason = settle_hold(r, &err);
	else if (reason == DEAD_unknown_profile)
		select_variables(r);
	run_end_processing(r);
	if (reason == DEAD_unknown_profile && run_await_profile_file(r, &err))
		return RUN_LOADING_PROFILE;
	if (reason != DEAD_NONE)
		return intake_reject(r, reason, str_c(err.text));
	if (lacks_batch)
		return r->following ? follow_job(r) : RUN_OPENING_BATCH;
	run_load_locale(r);
	run_begin_processing(r);
	const enum run_state state =
		accept_job(r, run_binding(r, event->detail->profile_stored_ms));
	run_end_processing(r);
	return state;
}

enum run_state intake_after_reload(struct run *r, const struct run_event *event)
{
	return r->runs->n_polls_left > 0 ? RUN_LOADING_PROFILE : intake_read(r, event);
}

/* ---- an ordinary message: after the commit ---- */

enum run_state intake_stored(struct run *r, const struct run_event *event)
{
	const struct runs_config *c = &r->runs->config;

	if (event->stored != STORED)
		return handle_not_stored(r, event);
	c->hooks->settled(c->owner, r->message, SETTLED_JOB);
	r->message = nullptr;
	if (!r->has_first_step)
		return run_park(r, lane_key(&r->request));
	return act_on_step(r, event);
}

/* ---- messages that are not jobs ---- */

/* Returns the profile that a message names, even if it was rejected before binding, or NULL. */
static const struct profile *named_profile(const struct run *r)
{
	const struct profiles *profiles = r->runs->config.profiles;
	const struct job *job = r->job;
	const struct profile *profile =
		job->profile_version ? profiles_version(profiles, job->profile_version) : nullptr;
	struct err unused;

	if (!profile && job->profile_name.p)
		profile = profiles_named(profiles, job->profile_name, &unused);
	return profile;
}

/* Whether an invalid message may be about a person, although no data subject could be read. */
static bool may_be_anyones(const struct run *r)
{
	const struct profile *profile = r->job ? named_profile(r) : nullptr;

	if (r->job && r->job->data_subject.p)
		return false;
	return !profile || profile->data_subject.p || str_has(r->job->payload, "data_subject");
}

static enum run_state reject(const struct run *r, enum dead_reason reason, struct str detail,
			     const struct stored_detail *first)
{
	const struct runs_config *c = &r->runs->config;

	c->hooks->bad_message(c->owner, &(struct bad_message){.message = r->message,
							      .reason = str_c(dead_names[reason]),
							      .detail = detail,
							      .job = r->job,
							      .first = first,
							      .may_be_anyones = may_be_anyones(r)});
	return RUN_GONE;
}

static enum run_state settle(const struct run *r, enum settled how)
{
	r->runs->config.hooks->settled(r->runs->config.owner, r->message, how);
	return RUN_GONE;
}

/* An invalid event first cancels the job of a followed row, or stops its unsent email. A value that
 * is out of range is compared with that email, because only the passing days may have moved it. */
static enum run_state intake_reject(struct run *r, enum dead_reason reason, struct str detail)
{
	struct following *f = r->following;

	if (!f)
		return reject(r, reason, detail, nullptr);
	f->reason = reason;
	f->detail = arena_str(r->arena, detail);
	f->event.kind = STR_OF("invalid");
	f->event.id = str_c(nullptr);
	f->event.stops_email = true;
	f->event.compared_no = ROW_NULL;
	if (reason == DEAD_out_of_range && r->profile && r->profile->send &&
	    !f->findings.is_opt_out_unreadable) {
		f->row = (struct newer_row){r->profile, r->message->value, .is_invalid = true};
		f->event.stops_email = false;
		f->event.compared_no = 0;
	}
	return RUN_FOLLOWING;
}

static enum run_state reject_for_database(struct run *r, const struct stored_detail *why)
{
	return intake_reject(
		r, DEAD_poison,
		arena_printf(r->arena, "PostgreSQL rejected it: %s %s", why->sqlstate, why->text));
}

/* A message that was rejected before binding may still name a profile. If so, its dead letter loses
 * the undeclared variables and gets its source and data subject, as a job would. */
static void select_variables(struct run *r)
{
	const struct profile *profile = named_profile(r);

	if (!profile)
		return;
	choose_source(r, profile);
	variables_select(r->arena, r->job, profile);
}

/* ---- jobs that the database did not store ---- */

/* @value must be in the run's arena. */
static void set_value(struct run *r, struct str value)
{
	struct record *message = arena_alloc(r->arena, sizeof(*message));

	*message = *r->message;
	message->value = value;
	r->message = message;
}

static void set_batch(struct run *r, const struct stored_detail *place)
{
	const struct str values[] = {place->batch.p ? json_quote(r->arena, place->batch)
						    : place->batch,
				     str_c(place->is_batch_held ? "true" : nullptr)};

	set_value(r, message_with_members(r->arena, r->message->value,
					  (const char *const[]){"batch", "hold", nullptr}, values));
}

static const char *retired_hint(const struct run *r)
{
	if (r->job->profile_version)
		return "submit the job with the current profile, or omit this field";
	if (r->mapping)
		return "update the profile's files on the workers, and rewind the consumer group "
		       "to this event; see \"Dead letters\" in config/manual/mappings.md";
	return "update the profile's files on the workers, and send the job again";
}

static enum run_state reject_retired(struct run *r)
{
	return intake_reject(r, DEAD_retired_profile,
			     arena_printf(r->arena, "%s: version %.12s of \"%.*s\" is retired; %s",
					  r->job->profile_version ? "profile_version" : "profile",
					  arena_hex(r->arena, r->profile->sha, SHA_BYTES).p,
					  STR_ARG(r->profile->name), retired_hint(r)));
}

static enum run_state reject_conflict(const struct run *r, const struct stored_detail *first)
{
	const char *hint = "; if a rerun or an edit made that job, use a higher revision";

	return reject(r, DEAD_conflict,
		      arena_printf(r->arena,
				   "this source, id and revision came before with different "
				   "content, as job %lld%s",
				   (long long)first->first_job_no,
				   r->job->revision > 0 ? hint : ""),
		      first);
}

static enum run_state refuse(struct run *r, const struct stored_detail *why)
{
	static const char *const details[] = {
		[REFUSED_reserved] = "revision: is reserved for a job with different content that "
				     "was submitted before; use a higher one",
		[REFUSED_other_profile] =
			"id: has a pending job of another profile; use another id or source",
		[REFUSED_batch_canceled] =
			"batch: is canceled, so it cannot take a job's next revision; "
			"name another batch",
		[REFUSED_escapes_hold] =
			"batch: is missing or already released, but the output must be held; "
			"name a new batch",
		[REFUSED_escapes_budget] =
			"batch: has no budget, but the job that this replaces has one; "
			"set one with `draftmill batch budget`",
		[REFUSED_later_day] =
			"submission_day: this id has a job of a later day, which an earlier day "
			"cannot replace; omit this field, or use another id",
		[REFUSED_erased_subject] = "it names a person who was erased after it was sent",
	};
	struct err err;

	if (why->refusal == REFUSED_erased) { /* a dead letter would store the data again */
		log_warn("erased_id_skipped", L_STRN("topic", r->message->topic),
			 L_INT("partition", r->message->partition),
			 L_INT("offset", r->message->offset));
		return settle(r, SETTLED_DUPLICATE);
	}
	if (why->refusal == REFUSED_escapes_hold && r->mapping && !r->following) {
		set_batch(r, &(struct stored_detail){0}); /* use the day's next batch */
		return RUN_REREADING;
	}
	if (why->refusal == REFUSED_escapes_hold && is_late_email(r))
		return intake_reject(
			r, DEAD_out_of_range,
			STR_OF("batch: is missing or already released, but an email for a day "
			       "before yesterday must be held; name a new batch"));
	if (why->refusal == REFUSED_invalid_source) {
		const enum dead_reason reason = check_default_source(r, &err);

		return intake_reject(r, reason, str_c(err.text));
	}
	return intake_reject(r, DEAD_out_of_range, str_c(details[why->refusal]));
}

static enum run_state keep_text(struct run *r, struct str json)
{
	struct current_text *before = arena_alloc(r->arena, sizeof(*before));

	run_begin_processing(r);
	*before = current_text_read(r->arena, r->runs->config.profiles, json);
	run_end_processing(r);
	r->before = json.p ? before : nullptr;
	r->inherited_issues = before->issues;
	return RUN_REREADING;
}

static bool asks_for_result(const struct record *m)
{
	for (int i = 0; i < m->n_header; i++) {
		const struct str value = m->header[i].value;

		if (str_is(m->header[i].key, "draftmill-resend"))
			return value.n == strlen("true") && !strncasecmp(value.p, "true", value.n);
	}
	return false;
}

enum run_state intake_resent(struct run *r, const struct run_event *event)
{
	return settle(r, SETTLED_DUPLICATE);
}

static enum run_state handle_not_stored(struct run *r, const struct run_event *event)
{
	const struct stored_detail *why = event->detail;

	if (event->stored == STORED_PAUSED) {
		r->request.is_paused = true;
		return RUN_REREADING;
	}
	if (event->stored == STORED_REJECTED)
		return reject_for_database(r, why);
	if (event->stored == STORED_RETIRED)
		return reject_retired(r);
	if (event->stored == STORED_REFUSED)
		return refuse(r, why);
	if (event->stored == STORED_SUPERSEDED || event->stored == STORED_CANCELED) {
		r->request.is_replaced = event->stored == STORED_SUPERSEDED;
		r->request.is_canceled = event->stored == STORED_CANCELED;
		return keep_text(r, str_c(nullptr));
	}
	if (event->stored == STORED_KEEPS) {
		r->placement.knows_rejection = why->is_rejection;
		return keep_text(r, why->current_text);
	}
	if (event->stored == STORED_SOURCELESS) {
		r->source = STR_OF("");
		r->placement.default_source = str_c(nullptr);
		return RUN_REREADING;
	}
	if (event->stored == STORED_FOLLOWS) {
		r->placement.previous_revision = why->previous_revision;
		return RUN_REREADING;
	}
	if (event->stored == STORED_BLOCKED)
		return step_withhold(r);
	if (event->stored == STORED_MOVED) {
		set_batch(r, why);
		return RUN_REREADING;
	}
	/* Change data capture sends many updates of one row, and only the first becomes a job. */
	if (event->stored == STORED_CONFLICT && !r->mapping)
		return reject_conflict(r, why);
	if (event->stored == STORED_DUPLICATE && asks_for_result(r->message)) {
		r->resent_no = why->first_job_no;
		return RUN_RESENDING;
	}
	return settle(r, SETTLED_DUPLICATE);
}

/* ---- events of mapped topics (optional) ---- */

struct daily_batch intake_daily_batch(const struct run *r)
{
	const struct mapping *m = r->mapping;

	return (struct daily_batch){m->name, m->budget_micro_usd ? m->budget_micro_usd : ROW_NULL,
				    m->hold};
}

static int64_t *n_skipped_of(const struct run *r)
{
	return &r->runs->n_skipped[r->mapping - r->runs->config.settings->mapping];
}

static enum run_state skip_event(const struct run *r, struct str why)
{
	const struct record *event = r->message;
	int64_t *n_skipped = n_skipped_of(r);

	log_debug("event_skipped", L_STRN("topic", event->topic),
		  L_INT("partition", event->partition), L_INT("offset", event->offset),
		  L_STRN("mapping", r->mapping->name), L_STRN("reason", why));
	if (*n_skipped >= 0 && ++*n_skipped == SKIPS_TO_WARN)
		log_warn("all_events_skipped", L_STRN("topic", event->topic),
			 L_STRN("mapping", r->mapping->name), L_INT("n_events", *n_skipped),
			 L_STRN("reason", why),
			 L_STR("hint",
			       "if some should be jobs, pass one to `draftmill try --mapping`"));
	return settle(r, SETTLED_SKIPPED);
}

static void begin_following(struct run *r, const struct record *event)
{
	r->following = arena_alloc(r->arena, sizeof(*r->following));
	r->following->reason = DEAD_NONE;
	r->following->event = (struct row_event){.topic = r->message->topic,
						 .partition = event->partition,
						 .offset = event->offset,
						 .timestamp_ms = event->timestamp_ms,
						 .source = r->mapping->source,
						 .output_no = ROW_NULL,
						 .daily = intake_daily_batch(r)};
	mapping_row_key(r->mapping, event->key, r->following->event.row_key);
}

/* The kind changes if the event turns out to be valid or invalid. */
static void describe_change(struct following *f, enum mapping_verdict verdict,
			    const struct mapping_result *result)
{
	f->findings = result->findings;
	f->event.stops_email = true;
	f->event.compared_no = ROW_NULL;
	f->event.kind = str_c(verdict == MAPPING_DELETED ? "deleted" : "filtered");
	f->start = result->start;
	f->why_no_start = result->why_no_start;
	f->event.starts = result->start == START_YES;
	f->event.mismatch = result->mismatch;
	f->event.old_id = result->old_id;
	f->event.lsn = result->lsn;
	f->event.changed_ms = result->changed_ms;
}

/* Adds what an event that the profile's filter has dropped means for emails. */
static void describe_drop(struct run *r, const struct profile *profile, struct str message)
{
	struct following *f = r->following;
	struct input *input = arena_alloc(r->arena, sizeof(*input));

	*input = mapping_input_of(r->arena, r->mapping, profile);
	if (!unsent_is_forbidden(r->arena, input, &f->findings)) {
		f->row = (struct newer_row){
			profile, message, .input = input, .failed = f->findings.failed,
			.is_unmarked = filter_is_only_marked(input, &f->findings)};
		f->event.stops_email = false;
		f->event.compared_no = 0;
	}
	if (f->findings.opt_out) {
		f->event.opt_out = opt_out_cell(&f->findings);
		f->event.campaign = opt_out_campaign(profile, r->mapping->source);
		f->event.recipients = opt_out_addresses(r->arena, profile, message);
	}
}

/* Gives r->message, which has only the event's position, the value that its mapping makes. */
static enum run_state map_event(struct run *r, const struct record *event)
{
	const struct runs_config *c = &r->runs->config;
	struct err err = {0}, unused;
	const struct mapping_input input = {
		.value = event->value,
		.timestamp_ms = event->timestamp_ms,
		.lacks_key = !event->key.n,
		.profile = profiles_named(c->profiles, r->mapping->profile, &unused)};
	struct mapping_result result = {0};

	run_begin_processing(r);
	failpoint("parse", event->value);
	const enum mapping_verdict verdict =
		mapping_apply(r->arena, r->mapping, &input, &result, &err);
	set_value(r, result.message);
	if (verdict == MAPPING_INVALID && result.message.p) { /* find its data subject */
		r->job = arena_alloc(r->arena, sizeof(*r->job));
		const enum dead_reason ignored = job_read(r->arena, r->message, r->job, &unused);
		(void)ignored;
		select_variables(r);
	}
	run_end_processing(r);
	if (verdict == MAPPING_SKIP)
		return skip_event(r, str_c(err.text));
	if (result.start != START_NO && verdict != MAPPING_DELETED)
		*n_skipped_of(r) = -1;
	if (!r->following && result.is_followed && !input.lacks_key)
		begin_following(r, event); /* without `follow`, only the event could tell */
	if (r->following)
		describe_change(r->following, verdict, &result);
	if (r->following && input.profile && input.profile->once_per == ONCE_PER_CHANGE) {
		r->following->event.output_no = 0;
		r->following->row = (struct newer_row){
			input.profile,
			.message = result.message.p ? result.message : result.dropped};
	}
	if (verdict == MAPPING_INVALID)
		return intake_reject(r, result.reason, str_c(err.text));
	if (verdict == MAPPING_JOB)
		return intake_read(r, &(struct run_event){0});
	if (verdict == MAPPING_FILTERED && input.profile)
		describe_drop(r, input.profile, result.dropped);
	return RUN_FOLLOWING;
}

static enum run_state follow_job(const struct run *r)
{
	struct row_event *event = &r->following->event;

	event->kind = STR_OF("valid");
	event->id = r->job->id;
	content_sha(r->job->payload, event->sha);
	meaning_of_job(r->arena, r->job, event->meaning_sha);
	event->earlier_shas = content_earlier_shas(r->arena, r->job->payload);
	memcpy(event->profile_sha, r->profile->sha, SHA_BYTES);
	event->has_time = !r->job->not_after_ms || r->job->not_after_ms > clock_unix_ms();
	event->daily.hold |= r->profile->hold;
	event->recipients = email_recipients(r->arena, r->profile, r->job);
	if (opt_out_is_tested(r->profile))
		event->campaign = opt_out_campaign(r->profile, event->source);
	event->opt_out = r->following->findings.is_consent_blank ? CONSENT_BLANK : CONSENT_STATED;
	event->compared_no = 0;
	r->following->row = (struct newer_row){r->profile, .message = r->job->payload};
	return RUN_FOLLOWING;
}

/* The mark on the row is about an email that never left, so the event is a job after all. */
static enum run_state ignore_mark(struct run *r)
{
	set_value(r, r->following->row.message);
	return intake_read(r, &(struct run_event){0});
}

/* The row's email is still unsent, so the database needs to know whether the event outdates it. */
static enum run_state compare_email(struct run *r, const struct stored_detail *emailed)
{
	const struct runs_config *c = &r->runs->config;
	struct following *f = r->following;

	f->row.today = job_day(r->arena, clock_unix_ms(), c->settings->time_zone);
	run_begin_processing(r);
	f->event.stops_email =
		unsent_compare(c->profiles, emailed->compared_job, &f->row) != UNSENT_STILL_RIGHT;
	run_end_processing(r);
	f->event.compared_no = emailed->compared_no;
	return f->event.stops_email && f->row.is_unmarked ? ignore_mark(r) : RUN_FOLLOWING;
}

/* The row has a released output, which the event may make out of date. */
static enum run_state compare_output(struct run *r, const struct stored_detail *released)
{
	struct following *f = r->following;

	run_begin_processing(r);
	const enum staleness staleness = outdated_compare(
		r->runs->config.profiles, released->compared_job, f->row.profile, f->row.message);
	run_end_processing(r);
	f->event.output_no = released->compared_no;
	f->event.row_state = str_c(outdated_row_state(f->reason != DEAD_NONE, staleness));
	f->event.states_old_value =
		staleness == ROW_UNREADABLE ? ROW_NULL : staleness == ROW_CONTRADICTS_TEXT;
	return RUN_FOLLOWING;
}

static enum run_state follow_stopped_email(struct run *r)
{
	r->following->event.compared_no = ROW_NULL;
	return r->following->row.is_unmarked ? ignore_mark(r) : RUN_FOLLOWING;
}

/* Reads the message again with its batch and hold. Only valid jobs get this far, so a dead letter
 * is the same on any day, and a replay does not repeat it. */
enum run_state intake_join_batch(struct run *r, const struct run_event *event)
{
	if (event->stored == STORED_REJECTED)
		return reject_for_database(r, event->detail);
	if (lanes_is_closed(r->runs->lanes, event->detail->batch)) /* closed in the meantime */
		return RUN_OPENING_BATCH;
	set_batch(r, event->detail);
	return intake_read(r, &(struct run_event){0});
}

enum run_state intake_followed(struct run *r, const struct run_event *event)
{
	const struct following *f = r->following;
	const enum followed how = event->detail->followed;
	const bool is_rejected = event->stored == STORED_REJECTED;

	if (how == FOLLOWED_COMPARE_OUTPUT && !is_rejected)
		return compare_output(r, event->detail);
	if (how == FOLLOWED_COMPARE && !is_rejected)
		return compare_email(r, event->detail);
	if (f->reason != DEAD_NONE &&
	    (is_rejected || how != FOLLOWED_IGNORED || f->start != START_NO))
		return reject(r, f->reason, f->detail, nullptr);
	if (is_rejected)
		return reject_for_database(r, event->detail);
	if (how == FOLLOWED_STOPPED)
		return follow_stopped_email(r);
	if (how == FOLLOWED_IGNORED)
		return skip_event(r, f->start == START_NO
					     ? f->why_no_start
					     : STR_OF("the row has a newer event, or no job"));
	*n_skipped_of(r) = -1;
	if (how == FOLLOWED_CANCELED)
		return settle(r, SETTLED_CANCELED);
	if (how == FOLLOWED_UNCHANGED)
		return settle(r, f->event.id.p ? SETTLED_DUPLICATE : SETTLED_SKIPPED);
	set_batch(r, event->detail);
	if (event->detail->revision)
		set_value(r, message_with_revision(r->arena, r->message->value,
						   event->detail->revision));
	return intake_read(r, &(struct run_event){0});
}
