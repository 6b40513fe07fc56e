/*
 * worker/watch/notify.c - reports the worker's state to a service manager, with libsystemd.
 */
#include "notify.h"

#include "base/os/log.h"

#include <systemd/sd-daemon.h>

void notify(const char *state)
{
	const int result = sd_notify(0, state);

	if (result < 0)
		log_warn("notify_failed", L_STR("state", state),
			 L_STR("reason", strerror(-result)));
}

static void report_alive(void *owner)
{
	notify("WATCHDOG=1");
}

struct timer *notify_watchdog(struct reactor *r)
{
	uint64_t us;

	if (sd_watchdog_enabled(0, &us) <= 0)
		return nullptr;
	const int64_t half_ms = (int64_t)(us / 1000 / 2);
	struct timer *t = timer_new(r, report_alive, nullptr);
	timer_start(t, half_ms, half_ms);
	return t;
}
