/*
 * worker/run/batch.c - parks the jobs of paused batches, ends those of canceled ones, and shares
 * memory and slots fairly among the rest.
 *
 * The jobs of one topic, batch and tenant form a lane. Three mechanisms keep lanes fair:
 *
 *  - Slots go to the lane whose batch and tenant have the fewest calls in flight (llm/limit.h).
 *  - When memory is full, intake keeps consuming. A job of a small lane is admitted from the spare
 *    capacity. Any other job is stored and then parked under the key of its lane.
 *  - Free memory is filled evenly from all keys. See lock_due_jobs() in the schema.
 */
#include "private.h"

#include "base/memory.h"

#include <search.h>

enum {
	FEW_TO_PARK = 8, /* jobs that intake may always park between two sweeps */
	FAST_ENDS = 200, /* at this many jobs ended per sweep, intake advances anyway */
	SLOW_SWEEPS = 4, /* after this many slower sweeps, parking is unlimited */
};

/* A batch that has jobs in memory, or is not running. Jobs without a batch have the empty name. */
struct batch {
	struct str name;
	LIST_ENTRY(batch) link;
	struct arena *arena;
	enum { BATCH_RUNNING, BATCH_PAUSED, BATCH_CANCELED } state;
	struct load load;
	LIST_HEAD(, lane) lanes;
};

struct lane {
	LIST_ENTRY(lane) link;
	struct batch *batch;
	struct requester requester;
	int n_jobs; /* in memory */
	int n_admitted;
	unsigned group; /* of its tenants */
};

/* ---- batches ---- */

static int by_name(const void *a, const void *b)
{
	const struct batch *x = a, *y = b;

	return str_cmp(x->name, y->name);
}

static struct batch *batch_named(struct lanes *all, struct str name)
{
	struct batch *const *found = tfind(&(struct batch){.name = name}, &all->by_name, by_name);

	if (found)
		return *found;
	struct arena *a = arena_new();
	struct batch *batch = arena_alloc(a, sizeof(*batch));
	*batch = (struct batch){.name = arena_str(a, name), .arena = a};
	LIST_INSERT_HEAD(&all->batches, batch, link);
	mem_must(tsearch(batch, &all->by_name, by_name));
	return batch;
}

static void free_if_unused(struct lanes *all, struct batch *batch)
{
	if (batch->state != BATCH_RUNNING || !LIST_EMPTY(&batch->lanes))
		return;
	LIST_REMOVE(batch, link);
	tdelete(batch, &all->by_name, by_name);
	arena_free(batch->arena);
}

void runs_set_batches(struct runs *runs, const struct stopped_batch *stopped, int n)
{
	struct lanes *all = &runs->lanes;

	for (struct batch *batch = LIST_FIRST(&all->batches), *next; batch; batch = next) {
		next = LIST_NEXT(batch, link);
		batch->state = BATCH_RUNNING;
		free_if_unused(all, batch);
	}
	for (int i = 0; i < n; i++)
		batch_named(all, stopped[i].name)->state =
			stopped[i].is_canceled ? BATCH_CANCELED : BATCH_PAUSED;
	runs_handle_stops(runs);
}

/* ---- which jobs may call ---- */

bool run_is_canceled(const struct run *r)
{
	return r->lane && r->lane->batch->state == BATCH_CANCELED;
}

bool run_may_call(const struct run *r)
{
	return r->lane->batch->state == BATCH_RUNNING && r->is_admitted && r->stop == STOP_NONE;
}

bool run_park_or_end(struct run *r)
{
	if (run_may_call(r))
		return false;
	if (run_is_stopped(r))
		run_handle_stop(r);
	else
		run_park(r,
			 (struct park_key){.reason = r->lane->batch->state == BATCH_PAUSED
							     ? PARK_pause
							     : PARK_turn,
					   .batch = r->lane->batch->name,
					   .variant = r->lane->group,
					   .rank = r->lane->requester.rank},
			 call_pause_ms(r->call));
	return true;
}

/* ---- lanes ---- */

/* Tenants are hashed into a fixed number of groups. Otherwise a batch with one tenant per job would
 * have one lane and key per job, and would starve all other batches. */
static unsigned group_of(struct str tenant)
{
	unsigned group = 0;

	for (size_t i = 0; i < tenant.n; i++)
		group = (group << 8 | (uint8_t)tenant.p[i]) % TENANT_GROUPS;
	return group;
}

static struct lane *lane_of(struct runs *runs, const struct job *job, struct str topic)
{
	struct batch *batch = batch_named(&runs->lanes, job->batch.p ? job->batch : STR_OF(""));
	const unsigned group = group_of(job->tenant);
	const struct requester requester = {
		.rank = settings_topic_rank(runs->config.settings, topic),
		.batch = &batch->load,
		.tenant = &runs->lanes.tenant[group]};
	struct lane *lane;

	LIST_FOREACH(lane, &batch->lanes, link)
		if (lane->requester.rank == requester.rank &&
		    lane->requester.tenant == requester.tenant)
			return lane;
	lane = mem_new(struct lane);
	*lane = (struct lane){.batch = batch, .requester = requester, .group = group};
	LIST_INSERT_HEAD(&batch->lanes, lane, link);
	return lane;
}

/* A lane gets spare capacity only while it has fewer admitted jobs than there is spare capacity
 * left, so each lane leaves some for the next. Half of it is reserved for urgent topics. */
static bool may_admit(const struct runs *runs, const struct lane *lane)
{
	if (!runs->config.hooks->capacity)
		return true;
	const struct capacity capacity = runs->config.hooks->capacity(runs->config.owner);
	const struct settings *s = runs->config.settings;
	const bool is_urgent = lane->requester.rank < s->n_job_topic - 1;
	const int64_t n_spare = capacity.n_spare - (is_urgent ? 0 : runs_spare_capacity(s) / 2);
	const bool is_small = 2 * lane->n_admitted < runs->lanes.n_admitted;

	return capacity.n_free > 0 || (is_small && lane->n_admitted < n_spare);
}

void lane_join(struct run *r, struct str topic)
{
	struct lanes *all = &r->runs->lanes;
	struct lane *lane = lane_of(r->runs, r->job, topic);
	const bool is_running = lane->batch->state == BATCH_RUNNING;

	r->lane = lane;
	r->is_admitted = is_running && (!r->message || may_admit(r->runs, lane));
	lane->n_jobs++;
	lane->n_admitted += r->is_admitted;
	all->n_admitted += r->is_admitted;
	all->n_overflow += is_running && !r->is_admitted;
}

void lane_leave(struct run *r)
{
	struct lanes *all = &r->runs->lanes;
	struct lane *lane = r->lane;

	if (!lane)
		return;
	lane->n_admitted -= r->is_admitted;
	all->n_admitted -= r->is_admitted;
	all->n_ended += r->is_admitted && r->out.finished;
	if (--lane->n_jobs > 0)
		return;
	LIST_REMOVE(lane, link);
	free_if_unused(all, lane->batch);
	free(lane);
}

const struct requester *lane_requester(const struct run *r)
{
	return &r->lane->requester;
}

void lane_count_slot(struct run *r, bool has_slot)
{
	const struct requester *requester = lane_requester(r);
	const int more = has_slot - r->is_in_load;

	r->is_in_load = has_slot;
	requester->batch->n_calls += more;
	requester->tenant->n_calls += more;
	if (has_slot)
		requester->batch->served_no = requester->tenant->served_no =
			++r->runs->lanes.n_served;
}

/* ---- consuming while memory is full ---- */

int runs_admitted(const struct runs *runs)
{
	return runs->lanes.n_admitted;
}

/* A parked job is read twice, which is wasted work while jobs finish fast enough for intake to
 * advance anyway. So intake parks only a few, unless throughput stays low or most jobs are waiting
 * for slots. */
void lanes_sweep(struct runs *runs)
{
	struct lanes *all = &runs->lanes;

	if (all->n_overflow < FEW_TO_PARK)
		all->n_slow_sweeps -= all->n_slow_sweeps > 0;
	else if (2 * runs_busy(runs) < runs->n_runs)
		all->n_slow_sweeps = SLOW_SWEEPS;
	else if (all->n_ended < FAST_ENDS)
		all->n_slow_sweeps += all->n_slow_sweeps < SLOW_SWEEPS;
	else
		all->n_slow_sweeps = 0;
	all->n_overflow = all->n_ended = 0;
}

bool runs_may_keep_reading(const struct runs *runs)
{
	return runs->lanes.n_overflow < FEW_TO_PARK || runs->lanes.n_slow_sweeps == SLOW_SWEEPS;
}
