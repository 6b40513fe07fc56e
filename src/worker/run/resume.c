/*
 * worker/run/resume.c - resumes an orphaned or parked job from its stored steps.
 *
 * The happy path: resume_replay() parses the job's message again and feeds the stored steps to a
 * new loop, one per turn, with their drafts and critiques (record/replay.h). Each step must lead to
 * its stored action. A `resumed` step then switches to this worker's models and reopens the pending
 * call. A job that a provider batch has answered takes that response instead.
 *
 * Failure modes:
 *
 *  - The job has crashed workers too often. It ends as `poison`, and its message is not parsed.
 *  - The job was erased. It ends as `canceled`, from what is left of its rows.
 *  - This version of the program cannot parse the job, or decides a step differently. The job ends
 *    as `diverged`, with its last draft.
 *  - This worker lacks a model or a tool of the job. The job is parked for another worker.
 */
#include "private.h"

#include "base/os/clock.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "core/job/stakes.h"
#include "io/config/model.h"

#include <sys/param.h>

/* ---- without the loop ---- */

/* Fills the job from its row, without parsing its message. That is enough for its final events. */
static void job_of_row(struct run *r, const struct job_row *row)
{
	struct profile *p = arena_alloc(r->arena, sizeof(*p));
	struct job *job = arena_alloc(r->arena, sizeof(*job));

	p->name = arena_str(r->arena, row->profile);
	memcpy(p->sha, row->profile_sha, SHA_BYTES);
	job->source = arena_str(r->arena, row->source);
	job->id = arena_str(r->arena, row->id);
	job->revision = row->revision;
	job->round = (int)row->round;
	job->is_evaluation = row->baseline_no > 0;
	job->is_held = row->held;
	job->batch = arena_str(r->arena, row->batch);
	job->tenant = arena_str(r->arena, row->tenant);
	job->data_subject = arena_str(r->arena, row->data_subject);
	job->traceparent = arena_str(r->arena, row->traceparent);
	memcpy(job->salt, row->salt, SALT_BYTES);
	stakes_stored(r->arena, job, row->stakes, row->stakes_source);
	r->profile = p;
	r->arm = arena_str(r->arena, row->arm);
	r->job = job;
}

static int64_t zero_if_null(int64_t n)
{
	return n == ROW_NULL ? 0 : n;
}

/* Fills as much of the history as the events need. */
static void history_of_rows(const struct orphan_job *o, struct history *h)
{
	for (int i = 0; i < o->n_step; i++) {
		const struct step_row *s = &o->step[i];

		h->cost_micro_usd += s->cost_micro_usd;
		h->input_tokens += zero_if_null(s->input_tokens);
		h->cached_tokens += zero_if_null(s->cached_tokens);
		h->output_tokens += zero_if_null(s->output_tokens);
		h->active_ms = s->active_ms;
		if (s->call_no != ROW_NULL && s->call_no >= h->n_calls)
			h->n_calls = (int)s->call_no + 1;
		h->n_iterations += str_is(s->class, response_class_names[RESPONSE_complete]) &&
				   str_is(s->role, role_names[ROLE_CRITIC]);
	}
	for (int i = 0; i < o->children.n_critique; i++) /* these did not end their iteration */
		h->n_iterations -= o->children.critique[i].is_rulings_only;
	for (; h->n_draft < o->children.n_draft && h->n_draft < LOOP_DRAFTS; h->n_draft++) {
		const struct draft_row *d = &o->children.draft[h->n_draft];
		const int origin = str_among(d->origin, origin_names);

		h->draft[h->n_draft] = (struct draft){
			.no = h->n_draft,
			.origin = origin < 0 ? ORIGIN_generated : (enum origin)origin,
			.from = d->from_draft_no == ROW_NULL ? -1 : (int)d->from_draft_no,
			.text = arena_str(h->arena, d->body),
			.score = -1};
	}
}

static void leave_replay(struct run *r)
{
	orphan_free(r->orphan);
	r->orphan = nullptr;
}

static enum run_state end_outside(struct run *r, enum stop_reason why)
{
	const int n_step = r->orphan->n_step;
	const bool has_draft = why != STOP_poison && !r->request.is_erased;
	struct history *h = arena_alloc(r->arena, sizeof(*h));

	*h = (struct history){.arena = r->arena, .job = r->job, .profile = r->profile};
	history_of_rows(r->orphan, h);
	leave_replay(r);
	return step_end_outside(
		r,
		&(struct loop_output){
			.step_no = n_step,
			.finish = {.reason = why, .draft_no = has_draft ? h->n_draft - 1 : -1}},
		h);
}

/* ---- with the loop ---- */

/* Returns the models to continue with. After the flex tier has repeatedly rejected a call, the flex
 * model's fallback replaces it in all roles for the rest of the job. */
static const struct model *with_fallbacks(struct run *r, const struct model configured[N_ROLES])
{
	const struct model *before = loop_history(r->loop)->profile->model;
	const struct str requested = loop_open(r->loop)->model->name;
	struct model *models = arena_array(r->arena, struct model, N_ROLES);

	for (int role = 0; role < N_ROLES; role++) {
		const struct model *model = &configured[role];
		const bool is_overloaded =
			str_eq(model->name, requested) && r->call.n_overloads >= FLEX_REFUSALS_MAX;

		if (model->fallback.n &&
		    (is_overloaded || str_eq(before[role].name, model->fallback)))
			model = settings_model(r->runs->config.settings, model->fallback);
		models[role] = *model;
	}
	return models;
}

static enum status read_job(struct run *r, const struct orphan_job *o, struct err *err)
{
	const struct job_row *row = o->job;
	struct profiles *profiles = r->runs->config.profiles;
	struct job *job = arena_alloc(r->arena, sizeof(*job));
	const struct profile *profile;

	if (profiles_pinned(profiles, row->profile_sha, o->profile_json, &profile, err) != ST_OK)
		return ST_DIVERGED;
	r->profile = profile;
	if (!job_load(r->arena, row, profile, job, err))
		return err_set(err, ST_DIVERGED, JOB_UNREADABLE);
	r->job = job;
	r->request.not_after_ms = job->not_after_ms;
	request_log_init(&r->requests, r->arena, row, profile);
	for (int i = 0; i < o->n_request; i++)
		request_log_add(&r->requests, &o->request[i]);
	return ST_OK;
}

static enum status replay_next(struct run *r, struct err *err)
{
	const struct step_row *s = &r->orphan->step[r->n_replayed++];
	const struct model *models = s->models.p ? role_models_read(r->arena, s->models) : nullptr;

	if (!models && (s->models.p || s->model_set.p))
		return err_set(err, ST_DIVERGED, "step %d: its models cannot be read",
			       (int)s->step_no);
	return replay_step(r->loop, s, &r->orphan->children, models, &r->out, err);
}

/* Finds the last failure after the step that was just replayed. A later step may switch models, so
 * this cannot wait until the end of the replay. */
static void restore_last_error(struct run *r)
{
	for (int i = r->orphan->n_attempt - 1; i >= 0; i--) {
		const struct attempt_row *t = &r->orphan->attempt[i];

		if (t->step_no == r->n_replayed &&
		    response_class_read(t->reason) < N_RESPONSE_CLASSES) {
			call_note_error(r, t);
			return;
		}
	}
}

static void count_attempts(struct run *r, int call_no)
{
	const struct orphan_job *o = r->orphan;

	for (int i = 0; i < o->n_attempt; i++) {
		const struct attempt_row *t = &o->attempt[i];
		const enum response_class class = response_class_read(t->reason);

		if (t->call_no != call_no)
			continue;
		r->call.attempt_no = (int)t->attempt_no;
		r->call.retry.n_failed += class < N_RESPONSE_CLASSES;
		r->call.was_too_large = class == RESPONSE_too_large;
		batch_call_count_failure(r, class, t->http_status);
		r->call.n_overloads +=
			class == RESPONSE_rate_limited || class == RESPONSE_overloaded;
		r->request.health.n_rate_limits += class == RESPONSE_rate_limited;
		if (retry_may_be_request_error(class) && r->request.health.n_suspect++ == 0)
			r->request.health.suspect_since_ms = t->at_ms;
	}
}

/* See intent_of() for an intent's latency and detail. If the worker died between a failure and the
 * next intent, that failure is not charged, so a slow one takes the job's exemption. */
static void restore_active_time(struct run *r)
{
	const struct orphan_job *o = r->orphan;
	const struct attempt_row *last = nullptr;
	int64_t charged_ms = 0;

	for (int i = 0; i < o->n_attempt; i++) {
		const struct attempt_row *t = &o->attempt[i];

		if (t->step_no == o->n_step)
			last = t;
		if (str_is(t->reason, ATTEMPT_INTENT) && t->detail.p)
			r->has_exempt_failure = true;
		if (t->step_no == o->n_step && str_is(t->reason, ATTEMPT_INTENT))
			charged_ms = zero_if_null(t->latency_ms);
	}
	r->active_ms = o->step[o->n_step - 1].active_ms + charged_ms;
	if (last && (!o->was_parked || o->was_in_lane) && !o->batch_call &&
	    retry_may_be_request_error(response_class_read(last->reason)))
		r->has_exempt_failure |=
			call_is_slow_failure(r, r->active_ms, zero_if_null(last->latency_ms));
}

/* Counts the call's failures that may have been billed, including those already charged. */
static int billed_failures(const struct orphan_job *o, int call_no)
{
	int n = 0;

	for (int i = 0; i < o->n_attempt; i++) {
		const enum response_class class = response_class_read(o->attempt[i].reason);

		if (o->attempt[i].call_no == call_no && class < N_RESPONSE_CLASSES)
			n += response_maybe_billed(class);
	}
	return n;
}

/* Counts the attempts since the last step that may have been billed: interrupted ones, an
 * intent that was never closed, and a call that a provider batch still has. */
static int lost_attempts(const struct orphan_job *o)
{
	bool is_open = o->step[o->n_step - 1].intents;
	int n_maybe_billed = 0;

	for (int i = 0; i < o->n_attempt; i++) {
		const struct attempt_row *t = &o->attempt[i];
		const enum response_class class = response_class_read(t->reason);

		if (t->step_no != o->n_step)
			continue;
		is_open = str_is(t->reason, ATTEMPT_INTENT);
		n_maybe_billed += class < N_RESPONSE_CLASSES && response_maybe_billed(class);
	}
	return n_maybe_billed + (is_open || (o->batch_call && !o->batch_call->result.p));
}

/* ---- turn by turn ---- */

static enum run_state diverged(struct run *r, const struct err *err)
{
	const enum stop_reason stop = admit_stop_reason(&r->request);

	log_error("job_diverged", L_JOB(&r->row), L_STR("reason", err->text));
	r->loop = nullptr;
	r->last_error = (struct call_error){0};
	return end_outside(r, stop == STOP_NONE ? STOP_diverged : stop);
}

/* Sets the input of the `resumed` step. */
static enum status set_resumed(struct run *r, struct err *err)
{
	const struct orphan_job *o = r->orphan;

	r->input = (struct loop_input){.type = INPUT_resumed,
				       .at_ms = clock_unix_ms(),
				       .active_ms = r->active_ms,
				       .call_no = -1,
				       .n_maybe_billed = billed_failures(o, loop_open(r->loop)->no),
				       .n_lost = lost_attempts(o)};
	const struct profile_binding *binding = run_binding(r, o->profile_stored_ms);
	if (binding->status == ST_DIVERGED)
		return err_set(err, ST_DIVERGED, "%s", binding->why.text);
	if (binding->status == ST_OK)
		run_set_models(r, &r->input, with_fallbacks(r, run_models(r, binding)));
	else
		r->request.blocked_version = binding->version;
	return ST_OK;
}

/* If a gate would park the job again, nothing is added to its audit trail. A job that must stop
 * stores the step first, because the step charges the attempts that were lost. */
static enum run_state resume(struct run *r)
{
	const bool was_parked = r->orphan->was_parked && !r->orphan->was_in_lane;
	const int open_no = loop_open(r->loop)->no;

	leave_replay(r);
	step_run_loop(r, "step");
	const struct call *call = r->out.call;
	if (!call)
		return step_make_rows(r);
	if (call->no != open_no) {
		r->call = (struct run_call){0};
		r->request.health = (struct call_health){0};
	}
	/* This worker may not have seen the outage yet, so it sends a probe before it risks a
	 * parked job's budget. On the flex tier, parking is normal and a probe may take minutes. */
	r->request.health.needs_probe = was_parked && call->model->tier != TIER_FLEX;

	const struct verdict verdict = admit_screen(&r->permit);
	return verdict.kind == VERDICT_PARK ? run_park(r, verdict.key) : step_make_rows(r);
}

/* Takes the result of the job's batch call, which must be read and priced as the model's that it
 * was sent to. If this worker has other models, the job is then parked, and resumes with them. */
static enum run_state collect(struct run *r)
{
	const struct profile_binding *binding = run_binding(r, r->orphan->profile_stored_ms);

	r->request.call = loop_open(r->loop);
	r->request.profile = loop_history(r->loop)->profile;
	r->call.n_maybe_billed = lost_attempts(r->orphan);
	if (binding->status != ST_OK ||
	    !str_eq(role_models_json(r->arena, with_fallbacks(r, run_models(r, binding))),
		    role_models_json(r->arena, r->request.profile->model)))
		r->request.blocked_version = binding->version;

	const enum run_state state = call_collected(r, r->orphan->batch_call);
	leave_replay(r);
	return state;
}

/* All stored steps are replayed. */
static enum run_state continue_call(struct run *r)
{
	const struct orphan_job *o = r->orphan;
	const struct batch_call *batched = o->batch_call;
	const struct call *open = loop_open(r->loop);
	struct err err = {0};

	if (!open) {
		(void)err_set(&err, ST_DIVERGED, "no call is open after %d steps", o->n_step);
		return diverged(r, &err);
	}
	restore_active_time(r);
	count_attempts(r, open->no);
	if (o->was_parked && retry_may_blame_cap(open)) /* the settings may have changed */
		r->call.was_too_large = false;
	/* A failure that is already stored leaves its row behind. */
	if (batched && batched->result.p && batched->attempt_no > r->call.attempt_no)
		return collect(r);
	if (batched && !batched->result.p && admit_stop_reason(&r->request) == STOP_NONE) {
		leave_replay(r);
		return batch_call_wait(r);
	}
	return set_resumed(r, &err) == ST_OK ? resume(r) : diverged(r, &err);
}

/* A round (worker/review/round.h), a rerun, an evaluation job and a job that arrived during a pause
 * or at a full worker have no step when they are adopted. */
static enum run_state start(struct run *r)
{
	const enum stop_reason stop = admit_stop_reason(&r->request);

	/* A first round with an initial draft could pass without meeting a gate. */
	if (stop != STOP_NONE && r->job->round == 0)
		return end_outside(r, stop);
	/* The round after a defect only opens a review, which is needed during a pause too. */
	if (stop == STOP_NONE && lane_state(&r->request) == BATCH_PAUSED &&
	    !r->job->failed_spot_check) {
		leave_replay(r);
		return run_park(r, lane_key(&r->request));
	}
	run_set_started(r, run_binding(r, r->orphan->profile_stored_ms));
	leave_replay(r);
	step_run_loop(r, "start");
	return step_make_rows(r);
}

/* Each turn does one thing: it reads the job or replays one step. The last turn also resumes. */
enum run_state resume_replay(struct run *r, const struct run_event *event)
{
	const struct orphan_job *o = r->orphan;
	struct err err = {0};
	enum status status = ST_OK;

	run_begin_processing(r);
	if (!r->loop) {
		status = read_job(r, o, &err);
		if (status == ST_OK) {
			r->loop = loop_new(r->arena, r->job, r->profile);
			loop_use_memo(r->loop, r->runs->memo);
		}
	} else if (r->n_replayed < o->n_step) {
		failpoint("replay", o->job->id);
		status = replay_next(r, &err);
		if (status == ST_OK && loop_open(r->loop))
			restore_last_error(r);
	}
	run_end_processing(r);
	if (status != ST_OK)
		return diverged(r, &err);
	if (!r->n_replayed)
		run_load_locale(r);
	if (r->n_replayed < o->n_step)
		return RUN_REPLAYING;
	return o->n_step ? continue_call(r) : start(r);
}

static const char *absence_reason(const struct orphan_job *o)
{
	if (o->batch_call)
		return "batch_api";
	if (o->was_in_lane || o->n_step == 0)
		return "queue";
	return o->was_parked ? "parked" : "takeover";
}

/* Restores what the observers need to know about the job's time on other workers. */
static void restore_observed(struct run *r, const struct orphan_job *o)
{
	const struct job_row *job = o->job;
	const struct step_row *last = o->n_step ? &o->step[o->n_step - 1] : nullptr;
	int64_t stored_ms = last ? last->at_ms : job->at_ms;

	r->row = (struct job_row){.job_no = job->job_no,
				  .parent_no = job->parent_no,
				  .round = job->round,
				  .profile = r->profile->name,
				  .at_ms = job->at_ms,
				  .traceparent = r->job->traceparent,
				  .trace_id = arena_str(r->arena, job->trace_id),
				  .span_seed = arena_str(r->arena, job->span_seed)};
	for (int i = 0; i < o->n_attempt; i++)
		stored_ms = MAX(stored_ms, o->attempt[i].at_ms);
	r->absence = (struct observed_wait){absence_reason(o), stored_ms, clock_unix_ms()};
	for (int i = 0; last && i < o->n_request && !r->first_sent_ms; i++)
		if (o->request[i].call_no == last->next_call_no)
			r->first_sent_ms = o->request[i].at_ms;
}

enum run_state resume_begin(struct run *r, struct orphan_job *o)
{
	r->orphan = o;
	run_set_number(r, o->job->job_no);
	job_of_row(r, o->job);
	restore_observed(r, o);
	r->job->payload = o->job->payload; /* for its size; the row is freed before the job */
	run_join_lane(r, o->job->topic, nullptr);
	r->job->payload = str_c(nullptr);
	r->inherited_issues = arena_str(r->arena, o->inherited_issues);
	r->has_batch_call = o->batch_call != nullptr;
	r->placement.previous_revision = o->previous_revision;
	r->request.is_replaced = o->is_replaced;
	r->request.is_paused = o->is_paused;
	r->request.is_canceled = o->is_canceled;
	r->request.is_erased = o->is_erased;
	r->request.batch_changed_ms = o->batch_changed_ms;
	r->chain = chain_from(o->n_step ? o->step[o->n_step - 1].hash : o->job->hash);
	for (int i = 0; i < o->n_attempt; i++)
		if (o->attempt[i].step_no == o->n_step)
			fold_add(&r->chain.attempts, &attempt_table, &o->attempt[i]);
	for (int i = 0; i < o->n_request; i++)
		if (o->request[i].step_no == o->n_step)
			fold_add(&r->chain.requests, &request_table, &o->request[i]);
	if (o->is_erased)
		return end_outside(r, STOP_canceled);
	return o->n_crash < CRASHES_MAX ? RUN_REPLAYING : end_outside(r, STOP_poison);
}
