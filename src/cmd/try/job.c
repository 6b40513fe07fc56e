/*
 * cmd/try/job.c - runs one job with the worker's driver, on an event loop of its own.
 *
 * The audit trail acknowledges each step without storing it. Where a worker would park the job,
 * such as for an invalid API key or an outage, the job ends with an error.
 */
#include "try.h"

static void stepped(void *owner, const struct step_rows *rows, const struct loop_output *out,
		    const struct history *h)
{
	struct trial *trial = owner;

	try_print_step(&trial->term, rows, out, h);
	if (!rows->outcome)
		return;
	trial->job_status = rows->output ? EXIT_DONE : EXIT_NO;
	if (!results_add(&trial->results, rows, h))
		trial->job_status = EXIT_IO;
}

static void attempt_failed(void *owner, const struct model *m, const struct response *response,
			   int http_status)
{
	struct trial *trial = owner;

	terminal_printf(&trial->term, "  attempt failed: %s, HTTP status %d: ",
			response_class_names[response->class], http_status);
	terminal_say(&trial->term, "{}\n", response->detail);
	terminal_print(&trial->term);
}

/* An interactive run fails rather than wait for a corrected API key or the end of an outage. */
static void model_unavailable(void *owner, const struct model *m, enum response_class class,
			      struct str setting)
{
	struct trial *trial = owner;

	terminal_say(&trial->term, "the model {} of provider {} also failed a probe; check {}\n",
		     m->id, m->provider, setting);
	terminal_print(&trial->term);
	trial->job_status = class == RESPONSE_credentials || class == RESPONSE_rejected ||
					    class == RESPONSE_too_large
				    ? EXIT_CONFIG
				    : EXIT_TEMPORARY;
}

static void parked(void *owner, bool needs_only_room)
{
	struct trial *trial = owner;

	terminal_printf(&trial->term, "a worker would park this job and resume it later\n");
	terminal_print(&trial->term);
	if (trial->job_status != EXIT_CONFIG)
		trial->job_status = EXIT_TEMPORARY;
	reactor_stop(trial->reactor);
}

/* The other hooks exist for Kafka and the database, so they do little or nothing here. */

static int64_t number(void *owner)
{
	return ++((struct trial *)owner)->last_job_no;
}

static bool may_act(void *owner)
{
	return true;
}

static void processing(void *owner, const struct record *m, int64_t job_no)
{
}

static void settled(void *owner, const struct record *m, enum settled how)
{
}

static void ended(void *owner, const struct step_rows *last)
{
	reactor_stop(((struct trial *)owner)->reactor);
}

static void bad_message(void *owner, const struct bad_message *bad)
{
	BUG("%.*s: job_line_read() has accepted this job", STR_ARG(bad->reason));
}

static void fenced(void *owner, const char *why)
{
	BUG("fenced without a database");
}

static void offset_stored(void *owner, struct str topic, int32_t partition, int64_t next_offset)
{
}

static const struct run_hooks hooks = {
	.number = number,
	.may_act = may_act,
	.processing = processing,
	.settled = settled,
	.ended = ended,
	.bad_message = bad_message,
	.stepped = stepped,
	.attempt_failed = attempt_failed,
	.model_unavailable = model_unavailable,
	.parked = parked,
};
static const struct trail_events trail_events = {.fenced = fenced, .offset_stored = offset_stored};

int try_job(struct trial *trial, const struct job_line *job)
{
	trial->reactor = reactor_new();
	trial->job_status = EXIT_SOFTWARE; /* until a hook sets it */

	struct runs_config config = {.reactor = trial->reactor,
				     .settings = trial->settings,
				     .profiles = trial->profiles,
				     .only = job->profile,
				     .cluster = "",
				     .is_trial = true,
				     .hooks = &hooks,
				     .owner = trial};
	const struct record record = {.topic = STR_OF("try"), .value = job->value};
	struct err err;

	config.trail = trail_open(trial->reactor, NULL, &trail_events, trial);
	trail_start(config.trail, 1);
	struct runs *runs;
	enum status status = runs_new(&config, &runs, &err);
	if (status == ST_OK) {
		runs_message(runs, &record, 0);
		reactor_run(trial->reactor);
	} else {
		fprintf(stderr, "draftmill try: %s\n", err.text);
		trial->job_status = status == ST_DOWN ? EXIT_TEMPORARY : EXIT_CONFIG;
	}
	trail_free(config.trail);
	runs_free(runs);
	reactor_free(trial->reactor);
	return trial->job_status;
}
