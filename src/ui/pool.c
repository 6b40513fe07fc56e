/*
 * ui/pool.c - a small database connection pool that replaces dead connections.
 */
#include "pool.h"

#include "base/core/memory.h"
#include "io/db/query.h"

#include <pthread.h>
#include <semaphore.h>
#include <time.h>

enum { CONNECTIONS = 8, WAIT_S = 20 };

struct pool {
	const char *conninfo;
	sem_t n_free;
	pthread_mutex_t lock; /* protects idle and n_idle */
	struct pg *idle[CONNECTIONS];
	int n_idle;
};

struct pool *pool_new(const char *conninfo)
{
	struct pool *pool = mem_new(struct pool);

	pool->conninfo = conninfo;
	sem_init(&pool->n_free, 0, CONNECTIONS);
	pthread_mutex_init(&pool->lock, nullptr);
	return pool;
}

void pool_free(struct pool *pool)
{
	while (pool->n_idle)
		pg_free(pool->idle[--pool->n_idle]);
	free(pool);
}

struct pg *pool_acquire(struct pool *pool, struct err *err)
{
	if (sem_timedwait(&pool->n_free, &(struct timespec){.tv_sec = time(nullptr) + WAIT_S}) != 0)
		return ERR_SET(err, nullptr, "all database connections were busy for %d s", WAIT_S);
	pthread_mutex_lock(&pool->lock);
	struct pg *pg = pool->n_idle ? pool->idle[--pool->n_idle] : nullptr;
	pthread_mutex_unlock(&pool->lock);

	if (pg && pg_script(pg, "", err) == ST_OK)
		return pg;
	pg_free(pg);
	if (pg_connect(pool->conninfo, "draftmill-ui", &pg, err) == ST_OK) {
		pg_omit_error_details(pg); /* errors are logged */
		if (pg_script(pg, SQL(ui_session), err) == ST_OK &&
		    pg_script(pg, SQL(ui_lock_timeout), err) == ST_OK)
			return pg;
	}
	pool_release(pool, pg, true);
	return nullptr;
}

void pool_release(struct pool *pool, struct pg *pg, bool had_error)
{
	if (had_error) {
		pg_free(pg);
	} else {
		pthread_mutex_lock(&pool->lock);
		pool->idle[pool->n_idle++] = pg;
		pthread_mutex_unlock(&pool->lock);
	}
	sem_post(&pool->n_free);
}
