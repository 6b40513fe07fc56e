/*
 * worker/admit/lane.c - keeps the lanes of the jobs in memory, and the states of their batches.
 */
#include "worker/admit/lane.h"

#include "base/core/memory.h"

#include <search.h>
#include <sys/queue.h>

enum {
	TENANT_GROUPS = 101, /* a prime */
	FEW_TO_PARK = 8,     /* jobs that intake may always park between two sweeps */
	FAST_ENDS = 200,     /* at this many jobs ended per sweep, intake advances anyway */
	SLOW_SWEEPS = 4,     /* after this many slower sweeps, parking is unlimited */
};

enum {
	LARGE_BYTES_MAX = 64 << 20, /* as sent; in memory, a job takes several times as much */
	LARGE_VARIANT = -1,	    /* of their keys; sql/routines/core/queue.sql knows it */
};

/* A batch that has jobs in memory, is not running, or has a hold. Jobs without a batch have the
 * empty name. */
struct batch {
	struct str name;
	LIST_ENTRY(batch) link;
	struct arena *arena;
	enum batch_state state;
	enum batch_hold hold;
	struct load load;
	LIST_HEAD(, lane) lanes;
};

struct lane {
	LIST_ENTRY(lane) link;
	struct lanes *all;
	struct batch *batch;
	int tenant_group;
	struct requester requester;
	int n_jobs; /* in memory */
	int n_admitted;
};

struct lanes {
	const struct settings *settings;
	LIST_HEAD(, batch) batches;
	void *by_name; /* the same batches, in a tsearch() tree */
	struct load tenant[TENANT_GROUPS];
	int64_t n_served;
	int n_admitted;
	size_t large_bytes; /* of the admitted jobs */
	/* Jobs that were not admitted, and admitted jobs that ended, since the last sweep. */
	int n_overflow, n_ended;
	int n_slow_sweeps;
};

/* ---- batches ---- */

static int by_name(const void *a, const void *b)
{
	const struct batch *x = a, *y = b;

	return str_cmp(x->name, y->name);
}

static struct batch *find_batch(const struct lanes *all, struct str name)
{
	struct batch *const *found = tfind(&(struct batch){.name = name}, &all->by_name, by_name);

	return found ? *found : nullptr;
}

/* Creates the batch if it does not exist. */
static struct batch *batch_named(struct lanes *all, struct str name)
{
	struct batch *batch = find_batch(all, name);

	if (batch)
		return batch;
	struct arena *a = arena_new();
	batch = arena_alloc(a, sizeof(*batch));
	*batch = (struct batch){.name = arena_str(a, name), .arena = a};
	LIST_INSERT_HEAD(&all->batches, batch, link);
	mem_must(tsearch(batch, &all->by_name, by_name));
	return batch;
}

static void free_if_unused(struct lanes *all, struct batch *batch)
{
	if (batch->state != BATCH_RUNNING || batch->hold != HOLD_NONE || !LIST_EMPTY(&batch->lanes))
		return;
	LIST_REMOVE(batch, link);
	tdelete(batch, &all->by_name, by_name);
	arena_free(batch->arena);
}

void lanes_set_batches(struct lanes *all, const struct watched_batch *watched, int n)
{
	for (struct batch *batch = LIST_FIRST(&all->batches), *next; batch; batch = next) {
		next = LIST_NEXT(batch, link);
		batch->state = BATCH_RUNNING;
		batch->hold = HOLD_NONE;
		free_if_unused(all, batch);
	}
	for (int i = 0; i < n; i++) {
		struct batch *batch = batch_named(all, watched[i].name);

		batch->state = watched[i].state;
		batch->hold = watched[i].hold;
	}
}

enum batch_hold lanes_hold(const struct lanes *all, struct str name)
{
	const struct batch *batch = name.p ? find_batch(all, name) : nullptr;

	return batch ? batch->hold : HOLD_NONE;
}

bool lanes_is_closed(const struct lanes *all, struct str name)
{
	const struct batch *batch = find_batch(all, name);

	return batch && (batch->hold == HOLD_RELEASED || batch->state == BATCH_CANCELED);
}

struct lanes *lanes_new(const struct settings *settings)
{
	struct lanes *all = mem_new(struct lanes);

	all->settings = settings;
	return all;
}

void lanes_free(struct lanes *all)
{
	lanes_set_batches(all, nullptr, 0); /* frees the watched batches */
	free(all);
}

/* ---- lanes ---- */

/* Tenants are hashed into a fixed number of groups. Otherwise a batch with one tenant per job would
 * have one lane and key per job, and would starve all other batches. */
static int group_of(struct str tenant)
{
	int group = 0;

	for (size_t i = 0; i < tenant.n; i++)
		group = (group << 8 | (uint8_t)tenant.p[i]) % TENANT_GROUPS;
	return group;
}

static struct lane *lane_of(struct lanes *all, const struct job *job, struct str topic)
{
	struct batch *batch = batch_named(all, job->batch.p ? job->batch : STR_OF(""));
	const int group = group_of(job->tenant);
	const int rank = settings_topic_rank(all->settings, topic);
	struct lane *lane;

	LIST_FOREACH(lane, &batch->lanes, link)
		if (lane->requester.rank == rank && lane->tenant_group == group)
			return lane;
	lane = mem_new(struct lane);
	*lane = (struct lane){
		.all = all,
		.batch = batch,
		.tenant_group = group,
		.requester = {.rank = rank, .batch = &batch->load, .tenant = &all->tenant[group]}};
	LIST_INSERT_HEAD(&batch->lanes, lane, link);
	return lane;
}

/* A lane gets spare capacity only while it has fewer admitted jobs than there is spare capacity
 * left, so each lane leaves some for the next. Half of it is reserved for urgent topics. */
static bool may_admit(const struct lane *lane, const struct capacity *capacity)
{
	const struct settings *s = lane->all->settings;
	const bool is_urgent = lane->requester.rank < s->n_job_topic - 1;
	const int64_t n_spare = capacity->n_spare - (is_urgent ? 0 : spare_capacity(s) / 2);
	const bool is_small = 2 * lane->n_admitted < lane->all->n_admitted;

	return capacity->n_free > 0 || (is_small && lane->n_admitted < n_spare);
}

void lane_join(struct lanes *all, const struct job *job, struct str topic,
	       const struct capacity *capacity, struct request *request)
{
	struct lane *lane = lane_of(all, job, topic);
	const bool is_running = lane->batch->state == BATCH_RUNNING;

	request->lane = lane;
	request->large_bytes = job->payload.n > MESSAGE_BYTES_MAX ? job->payload.n : 0;
	request->is_admitted = is_running && (!capacity || may_admit(lane, capacity)) &&
			       (!request->large_bytes || all->large_bytes < LARGE_BYTES_MAX);
	all->large_bytes += request->is_admitted ? request->large_bytes : 0;
	lane->n_jobs++;
	lane->n_admitted += request->is_admitted;
	all->n_admitted += request->is_admitted;
	all->n_overflow += is_running && !request->is_admitted;
}

void lane_leave(struct request *request, bool has_ended)
{
	struct lane *lane = request->lane;

	if (!lane)
		return;
	request->lane = nullptr;
	lane->n_admitted -= request->is_admitted;
	lane->all->n_admitted -= request->is_admitted;
	lane->all->large_bytes -= request->is_admitted ? request->large_bytes : 0;
	lane->all->n_ended += request->is_admitted && has_ended;
	if (--lane->n_jobs > 0)
		return;
	LIST_REMOVE(lane, link);
	free_if_unused(lane->all, lane->batch);
	free(lane);
}

enum batch_state lane_state(const struct request *request)
{
	const enum batch_state known = request->lane->batch->state;

	return known == BATCH_RUNNING && request->is_paused ? BATCH_PAUSED : known;
}

struct park_key lane_key(const struct request *request)
{
	const struct lane *lane = request->lane;
	const struct batch *batch = lane->batch;
	const bool is_paused = lane_state(request) == BATCH_PAUSED;

	return (struct park_key){.reason = is_paused ? PARK_pause : PARK_turn,
				 .batch = batch->name.n ? batch->name : str_c(nullptr),
				 .variant =
					 request->large_bytes ? LARGE_VARIANT : lane->tenant_group,
				 .rank = lane->requester.rank};
}

void lanes_blocked_keys(const struct lanes *all, struct park_keys *keys)
{
	if (all->large_bytes >= LARGE_BYTES_MAX)
		park_keys_add(keys,
			      (struct park_key){.reason = PARK_turn, .variant = LARGE_VARIANT});
}

const struct requester *lane_requester(const struct lane *lane)
{
	return &lane->requester;
}

void lane_count_calls(struct lane *lane, int change)
{
	struct load *batch = lane->requester.batch, *tenant = lane->requester.tenant;

	batch->n_calls += change;
	tenant->n_calls += change;
	if (change > 0)
		batch->served_no = tenant->served_no = ++lane->all->n_served;
}

/* ---- consuming while memory is full ---- */

int lanes_n_admitted(const struct lanes *all)
{
	return all->n_admitted;
}

/* A parked job is read twice, which is wasted work while jobs finish fast enough for intake to
 * advance anyway. So intake parks only a few, unless throughput stays low or most jobs are waiting
 * for slots. */
void lanes_sweep(struct lanes *all, bool is_mostly_waiting)
{
	if (all->n_overflow < FEW_TO_PARK)
		all->n_slow_sweeps -= all->n_slow_sweeps > 0;
	else if (is_mostly_waiting)
		all->n_slow_sweeps = SLOW_SWEEPS;
	else if (all->n_ended < FAST_ENDS)
		all->n_slow_sweeps += all->n_slow_sweeps < SLOW_SWEEPS;
	else
		all->n_slow_sweeps = 0;
	all->n_overflow = all->n_ended = 0;
}

bool lanes_may_keep_reading(const struct lanes *all)
{
	return all->n_overflow < FEW_TO_PARK || all->n_slow_sweeps == SLOW_SWEEPS;
}
