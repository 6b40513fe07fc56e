/*
 * tests/property/sim_process.h - what a process gets from the operating system, simulated: clocks,
 * timers, turns of the event loop and random numbers. It also records the events of a simulation,
 * and prints them if it fails.
 */
#ifndef TESTS_PROPERTY_SIM_PROCESS_H
#define TESTS_PROPERTY_SIM_PROCESS_H

#include "../lib/loop_case.h"
#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/reactor.h"

#include <sanitizer/common_interface_defs.h>
#include <sys/param.h>
#include <sys/queue.h>

#define COUNT(array) ((int)(sizeof(array) / sizeof(*(array))))
#define PICK(array) ((array)[draw(COUNT(array))])
#define REQUIRE(condition) ((condition) ? (void)0 : BUG("%s", #condition))

struct timer {
	TAILQ_ENTRY(timer) link;
	reactor_fn *fn;
	void *owner;
	int64_t due_mono_ms; /* 0: it is not running */
	int64_t repeat_ms;
};

static struct process {
	uint64_t seed, random;
	struct arena *arena; /* lasts for one seed */
	struct buf events;
	int64_t mono_ms;
	TAILQ_HEAD(, timer) timers;
	reactor_fn *turn;
	void *turn_owner;
} process;

static void print_events(void)
{
	printf("%.*sSEED=%llu repeats these events.\n", STR_ARG(buf_view(&process.events)),
	       (unsigned long long)process.seed);
	fflush(stdout);
}

#pragma weak __sanitizer_set_death_callback /* `make coverage` builds without sanitizers */

static void call_on_death(void (*callback)(void))
{
	if (__sanitizer_set_death_callback)
		__sanitizer_set_death_callback(callback);
}

static void process_begin(uint64_t seed)
{
	call_on_death(print_events);
	process = (struct process){.seed = seed,
				   .random = seed,
				   .arena = arena_new(),
				   .events = BUF(CASE_BYTES_MAX),
				   .mono_ms = 1};
	TAILQ_INIT(&process.timers);
}

static void process_end(void)
{
	call_on_death(NULL);
	buf_release(&process.events);
	arena_free(process.arena);
}

/* ---- the record of events ---- */

PRINTF_LIKE(1, 2) static void note(const char *format, ...)
{
	char line[200];
	va_list args;

	va_start(args, format);
	vsnprintf(line, sizeof(line), format, args);
	va_end(args);
	buf_printf(&process.events, "%9lld ms  %s\n", (long long)process.mono_ms, line);
}

void bug_at(const char *file, int line, const char *format, ...)
{
	char text[400];
	va_list args;

	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	print_events();
	case_die("%s:%d: %s", file, line, text);
}

/* ---- randomness ---- */

/* SplitMix64, so that consecutive seeds give unrelated sequences. */
uint32_t arc4random(void)
{
	uint64_t z = process.random += 0x9e3779b97f4a7c15;

	z = (z ^ z >> 30) * 0xbf58476d1ce4e5b9;
	z = (z ^ z >> 27) * 0x94d049bb133111eb;
	return (uint32_t)((z ^ z >> 31) >> 32);
}

void arc4random_buf(void *bytes, size_t n)
{
	for (size_t i = 0; i < n; i++)
		((uint8_t *)bytes)[i] = (uint8_t)arc4random();
}

static int draw(int n)
{
	return (int)(arc4random() % (uint32_t)n);
}

static bool chance(int percent)
{
	return draw(100) < percent;
}

/* ---- clocks and timers ---- */

int64_t clock_mono_ms(void)
{
	return process.mono_ms;
}

int64_t clock_unix_ms(void)
{
	return INT64_C(1800000000000) + process.mono_ms;
}

struct timer *timer_new(struct reactor *reactor, reactor_fn *fn, void *owner)
{
	struct timer *t = mem_new(struct timer);

	*t = (struct timer){.fn = fn, .owner = owner};
	TAILQ_INSERT_TAIL(&process.timers, t, link);
	return t;
}

void timer_start(struct timer *t, int64_t delay_ms, int64_t repeat_ms)
{
	t->due_mono_ms = process.mono_ms + MAX(delay_ms, 1);
	t->repeat_ms = repeat_ms;
}

void timer_stop(struct timer *t)
{
	t->due_mono_ms = 0;
}

void timer_close(struct timer *t)
{
	if (t)
		TAILQ_REMOVE(&process.timers, t, link);
	free(t);
}

/* Waits for the next timer, and fires it. Returns false if none is due within @wait_ms. */
static bool fire_timer(int64_t wait_ms)
{
	struct timer *t, *first = NULL;

	TAILQ_FOREACH(t, &process.timers, link)
		if (t->due_mono_ms && (!first || t->due_mono_ms < first->due_mono_ms))
			first = t;
	if (!first || first->due_mono_ms > process.mono_ms + wait_ms)
		return false;
	process.mono_ms = MAX(process.mono_ms, first->due_mono_ms);
	first->due_mono_ms = first->repeat_ms ? process.mono_ms + first->repeat_ms : 0;
	note("a timer fires");
	first->fn(first->owner);
	return true;
}

/* ---- turns ---- */

void reactor_turn(struct reactor *reactor, reactor_fn *fn, void *owner)
{
	REQUIRE(!process.turn);
	process.turn = fn;
	process.turn_owner = owner;
}

void reactor_turn_end(struct reactor *reactor, void *owner)
{
	REQUIRE(owner == process.turn_owner);
	process.turn = NULL;
}

void reactor_wake(struct reactor *reactor)
{
}

#endif
