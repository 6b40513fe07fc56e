/*
 * worker/run/run.c - the small operations on a job in memory that all handlers share.
 */
#include "private.h"

#include "base/core/memory.h"
#include "base/locale/locale_words.h"
#include "base/os/clock.h"

#include <search.h>
#include <sys/param.h>

static int by_number(const void *a, const void *b)
{
	const struct run *x = a, *y = b;

	return (x->job_no > y->job_no) - (x->job_no < y->job_no);
}

void run_set_number(struct run *r, int64_t job_no)
{
	r->job_no = job_no;
	mem_must(tsearch(r, &r->runs->by_number, by_number));
}

void run_forget_number(struct run *r)
{
	if (r->job_no)
		tdelete(r, &r->runs->by_number, by_number);
}

bool runs_has(const struct runs *runs, int64_t job_no)
{
	return tfind(&(struct run){.job_no = job_no}, &runs->by_number, by_number);
}

void runs_stop_for_erasure(struct runs *runs, int64_t job_no)
{
	struct run **found = tfind(&(struct run){.job_no = job_no}, &runs->by_number, by_number);

	if (found)
		(*found)->request.is_erased = true;
}

void run_join_lane(struct run *r, struct str topic, const struct capacity *capacity)
{
	lane_leave(&r->request, false); /* a message that is read again has a lane */
	lane_join(r->runs->lanes, r->job, topic, capacity, &r->request);
	r->request.batch = r->job->batch;
	r->request.not_after_ms = r->job->not_after_ms;
}

void run_begin_processing(const struct run *r)
{
	r->runs->config.hooks->processing(r->runs->config.owner, r->message, r->job_no);
}

void run_end_processing(const struct run *r)
{
	r->runs->config.hooks->processing(r->runs->config.owner, nullptr, 0);
}

void run_load_locale(const struct run *r)
{
	(void)locale_vocabulary(r->job->spec.locale);
}

/* A flex tier call mostly waits in the provider's queue, so it does not count as active time. */
int64_t run_active_ms(const struct run *r)
{
	const bool is_active = r->state == RUN_CALLING && r->request.call->model->tier != TIER_FLEX;

	return r->active_ms + (is_active ? clock_mono_ms() - r->call.sent_mono_ms : 0);
}

int64_t run_backoff_ms(const struct run *r)
{
	const int64_t left_ms = r->call.retry_mono_ms - clock_mono_ms();

	return MAX(left_ms, 0);
}

void run_report_absence(struct run *r)
{
	if (r->absence.reason)
		observe(r->runs->config.observers, waited, &r->row, &r->absence);
	r->absence.reason = nullptr;
}
