/*
 * io/db/coordinator/numbers.c - keeps a supply of job numbers, so that intake never waits for one,
 * and creates the monthly partitions that future numbers fall into.
 */
#include "numbers.h"

#include "base/os/clock.h"
#include "base/time/duration.h"

enum { NUMBER_BLOCK = 4096 }; /* per allocate_job_numbers() call */

/* ---- numbers ---- */

static void allocate_finish(struct coordinator *f, struct op *op)
{
	bool none = f->block[0].next == f->block[0].end;
	int64_t first = pg_int(op->rows[0], 0, 0);
	f->block[none ? 0 : 1] = (struct number_block){first, first + NUMBER_BLOCK};
	f->n_allocating--;
	coordinator_get_ready(f);
}

static const struct op_kind allocate = {
	.name = "allocate_numbers",
	.statement = {{.name = "coordinator_allocate",
		       .sql = "select draftmill.allocate_job_numbers()"}},
	.finish = allocate_finish,
};

/* One block in use, one spare. */
void coordinator_allocate_numbers(struct coordinator *f)
{
	int n = f->n_allocating;
	for (int i = 0; i < 2; i++)
		n += f->block[i].next < f->block[i].end;
	for (; n < 2; n++) {
		f->n_allocating++;
		coordinator_queue(f, op_new(&allocate));
	}
}

/* A job's number decides its partition. So a worker with few jobs replaces both blocks every day,
 * or it would keep adding jobs to a month that may have been dropped. */
static void renew_finish(struct coordinator *f, struct op *op)
{
	for (int i = 0; i < 2; i++) {
		const int64_t first = pg_int(op->rows[0], i, 0);

		f->block[i] = (struct number_block){first, first + NUMBER_BLOCK};
	}
}

static const struct op_kind renew = {
	.name = "renew_numbers",
	.statement = {{.name = "coordinator_renew",
		       .sql = "select draftmill.allocate_job_numbers()"
			      " from generate_series(1, 2) order by 1"}},
	.finish = renew_finish,
};

int64_t coordinator_number(struct coordinator *f)
{
	if (f->block[0].next == f->block[0].end)
		return 0;
	int64_t number = f->block[0].next++;
	if (f->block[0].next == f->block[0].end) {
		f->block[0] = f->block[1];
		f->block[1] = (struct number_block){0, 0};
		coordinator_allocate_numbers(f);
	}
	return number;
}

int64_t coordinator_n_numbers(const struct coordinator *f)
{
	return f->block[0].end - f->block[0].next + f->block[1].end - f->block[1].next;
}

/* ---- months ---- */

static void months_finish(struct coordinator *f, struct op *op)
{
	f->last_month_ms = pg_int(op->rows[0], 0, 0);
	coordinator_get_ready(f);
}

static const char months_sql[] =
	"select extract(epoch from date_trunc('month', now() at time zone 'UTC')"
	"                          + interval '2 months')::bigint * 1000"
	" from draftmill.ensure_partitions(2), draftmill.record_baselines()";

static const struct op_kind months = {
	.name = "months",
	.statement = {{.name = "coordinator_months", .sql = months_sql}},
	.finish = months_finish,
};

void coordinator_create_partitions(struct coordinator *f)
{
	int64_t now_ms = clock_mono_ms();
	if (now_ms < f->months_mono_ms)
		return;
	if (f->last_month_ms)
		coordinator_queue(f, op_new(&renew));
	f->months_mono_ms = now_ms + DAY_MS;
	coordinator_queue(f, op_new(&months));
}

bool coordinator_has_next_month(const struct coordinator *f, int64_t unix_ms)
{
	return unix_ms < f->last_month_ms;
}
