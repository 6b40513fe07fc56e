/*
 * base/os/reactor.c - wraps libuv's loop, with its watches, timers and signals.
 *
 * libuv has no hook that runs first after a wakeup, so every callback invokes the guard, and a flag
 * limits that to once per wakeup. The turn functions run from a check handle, which libuv calls
 * after polling for I/O.
 */
#include "base/os/reactor.h"

#include "base/core/memory.h"

#include <uv.h>

struct turn {
	reactor_fn *fn; /* NULL after reactor_turn_end() */
	void *owner;
};

struct reactor {
	uv_loop_t loop;
	uv_prepare_t before_sleep;
	uv_check_t after_wake;
	uv_idle_t again; /* while active, the loop does not sleep */
	struct turn *turn;
	int n_turn;
	reactor_fn *guard;
	void *guard_owner;
	bool guard_ran; /* since the last sleep */
	bool had_io;	/* in this turn */
};

struct watch {
	uv_poll_t handle;
	struct reactor *reactor;
	int events;
	watch_fn *fn;
	void *owner;
};

struct timer {
	uv_timer_t handle;
	struct reactor *reactor;
	reactor_fn *fn;
	void *owner;
};

struct signal_watch {
	uv_signal_t handle;
	struct reactor *reactor;
	signal_fn *fn;
	void *owner;
};

static void must(int rc, const char *what)
{
	if (rc < 0)
		BUG("%s: %s", what, uv_strerror(rc));
}

static void run_guard(struct reactor *r)
{
	if (r->guard_ran)
		return;
	r->guard_ran = true;
	if (r->guard)
		r->guard(r->guard_owner);
}

static void on_before_sleep(uv_prepare_t *handle)
{
	struct reactor *r = handle->data;
	r->guard_ran = r->had_io = false;
}

static void on_after_wake(uv_check_t *handle)
{
	struct reactor *r = handle->data;

	run_guard(r);
	uv_idle_stop(&r->again);
	for (int i = 0; i < r->n_turn; i++) {
		if (r->turn[i].fn)
			r->turn[i].fn(r->turn[i].owner);
	}
}

/* An active idle handle keeps libuv from sleeping. Its callback has nothing to do. */
static void on_again(uv_idle_t *handle)
{
}

struct reactor *reactor_new(void)
{
	struct reactor *r = mem_new(struct reactor);

	must(uv_loop_init(&r->loop), "uv_loop_init");
	must(uv_prepare_init(&r->loop, &r->before_sleep), "uv_prepare_init");
	must(uv_check_init(&r->loop, &r->after_wake), "uv_check_init");
	must(uv_idle_init(&r->loop, &r->again), "uv_idle_init");
	r->before_sleep.data = r->after_wake.data = r;
	uv_prepare_start(&r->before_sleep, on_before_sleep);
	uv_check_start(&r->after_wake, on_after_wake);
	return r;
}

static void on_closed(uv_handle_t *handle)
{
	free(handle->data);
}

static void close_own(uv_handle_t *handle, void *arg)
{
	struct reactor *r = arg;

	if (handle->type == UV_SIGNAL)
		uv_close(handle, on_closed);
	else if (handle->data == r || handle == (uv_handle_t *)&r->again)
		uv_close(handle, nullptr);
	else if (!uv_is_closing(handle))
		BUG("reactor_free: a %s is still open", uv_handle_type_name(handle->type));
}

void reactor_free(struct reactor *r)
{
	uv_walk(&r->loop, close_own, r);
	/* Run the close callbacks. A pending uv_stop() ends one run early. */
	while (uv_run(&r->loop, UV_RUN_DEFAULT))
		;
	must(uv_loop_close(&r->loop), "uv_loop_close");
	free(r->turn);
	free(r);
}

void reactor_guard(struct reactor *r, reactor_fn *fn, void *owner)
{
	r->guard = fn;
	r->guard_owner = owner;
}

void reactor_turn(struct reactor *r, reactor_fn *fn, void *owner)
{
	r->turn = mem_must(realloc(r->turn, sizeof(*r->turn) * (size_t)(r->n_turn + 1)));
	r->turn[r->n_turn++] = (struct turn){fn, owner};
}

void reactor_turn_end(struct reactor *r, void *owner)
{
	for (int i = 0; i < r->n_turn; i++) {
		if (r->turn[i].owner == owner)
			r->turn[i].fn = nullptr;
	}
}

void reactor_wake(struct reactor *r)
{
	uv_idle_start(&r->again, on_again);
}

bool reactor_had_io(const struct reactor *r)
{
	return r->had_io;
}

/* ---- file descriptors ---- */

static void on_poll(uv_poll_t *handle, int status, int uv_events)
{
	struct watch *w = handle->data;
	int events = (uv_events & UV_READABLE ? WATCH_READ : 0) |
		     (uv_events & UV_WRITABLE ? WATCH_WRITE : 0);

	run_guard(w->reactor);
	w->reactor->had_io = true;
	if (status < 0) { /* libuv stops a poll on error, but our watch must continue */
		int wanted = w->events;
		w->events = 0;
		watch_set(w, wanted);
		events = WATCH_READ | WATCH_WRITE;
	}
	w->fn(w->owner, events);
}

struct watch *watch_new(struct reactor *r, int fd, watch_fn *fn, void *owner)
{
	struct watch *w = mem_new(struct watch);

	w->reactor = r;
	w->fn = fn;
	w->owner = owner;
	must(uv_poll_init(&r->loop, &w->handle, fd), "watch_new");
	w->handle.data = w;
	return w;
}

void watch_set(struct watch *w, int events)
{
	if (events == w->events)
		return;
	w->events = events;
	if (events)
		must(uv_poll_start(&w->handle,
				   (events & WATCH_READ ? UV_READABLE : 0) |
					   (events & WATCH_WRITE ? UV_WRITABLE : 0),
				   on_poll),
		     "watch_set");
	else
		uv_poll_stop(&w->handle);
}

void watch_close(struct watch *w)
{
	if (w)
		uv_close((uv_handle_t *)&w->handle, on_closed);
}

/* ---- timers ---- */

static void on_timer(uv_timer_t *handle)
{
	struct timer *t = handle->data;

	run_guard(t->reactor);
	/* Timers run after the turn functions, so work that this one queues needs another turn. */
	reactor_wake(t->reactor);
	t->fn(t->owner);
}

struct timer *timer_new(struct reactor *r, reactor_fn *fn, void *owner)
{
	struct timer *t = mem_new(struct timer);

	t->reactor = r;
	t->fn = fn;
	t->owner = owner;
	must(uv_timer_init(&r->loop, &t->handle), "timer_new");
	t->handle.data = t;
	return t;
}

void timer_start(struct timer *t, int64_t delay_ms, int64_t repeat_ms)
{
	/* A timer that restarts itself with no delay would starve the loop. */
	if (delay_ms < 1)
		delay_ms = 1;
	uv_update_time(&t->reactor->loop);
	must(uv_timer_start(&t->handle, on_timer, (uint64_t)delay_ms, (uint64_t)repeat_ms),
	     "timer_start");
}

void timer_stop(struct timer *t)
{
	uv_timer_stop(&t->handle);
}

void timer_close(struct timer *t)
{
	if (t)
		uv_close((uv_handle_t *)&t->handle, on_closed);
}

/* ---- signals ---- */

static void on_signal(uv_signal_t *handle, int signal_no)
{
	struct signal_watch *s = handle->data;

	run_guard(s->reactor);
	s->fn(s->owner, signal_no);
}

void reactor_signal(struct reactor *r, int signal_no, signal_fn *fn, void *owner)
{
	struct signal_watch *s = mem_new(struct signal_watch);

	s->reactor = r;
	s->fn = fn;
	s->owner = owner;
	must(uv_signal_init(&r->loop, &s->handle), "reactor_signal");
	s->handle.data = s;
	must(uv_signal_start(&s->handle, on_signal, signal_no), "reactor_signal");
}

void reactor_run(struct reactor *r)
{
	uv_run(&r->loop, UV_RUN_DEFAULT);
}

void reactor_stop(struct reactor *r)
{
	uv_stop(&r->loop);
}

void reactor_library(struct buf *out)
{
	buf_printf(out, "libuv %s", uv_version_string());
}
