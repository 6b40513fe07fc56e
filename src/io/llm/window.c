/*
 * io/llm/window.c - keeps the tokens of any five minutes within a tenth of the rate.
 *
 * A token bucket alone cannot promise that. It lets each worker overdraw by a whole call, and it
 * hands out refunds that belong to earlier minutes. Here a correction counts when its call began.
 */
#include "window.h"

#include "base/time/duration.h"

#include <stddef.h>

enum {
	PERIOD_MS = 5 * SECOND_MS,
	ALLOWED_PERCENT = 103, /* the rest of the tenth is for calls that exceed their forecast */
};

/* Returns NULL if a later period has taken its place. */
static struct window_period *period_at(struct window *window, int64_t mono_ms)
{
	const int64_t no = mono_ms / PERIOD_MS;
	struct window_period *period = &window->period[no % WINDOW_PERIODS];

	if (period->no < no)
		*period = (struct window_period){.no = no};
	return period->no == no ? period : nullptr;
}

void window_note_rate(struct window *window, int64_t per_minute, int64_t now)
{
	struct window_period *period = period_at(window, now);

	if (period)
		period->per_minute = per_minute;
}

void window_add(struct window *window, int64_t tokens, int64_t began_mono_ms)
{
	struct window_period *period = period_at(window, began_mono_ms);

	if (period)
		period->tokens += tokens;
}

int64_t window_wait_ms(const struct window *window, int64_t tokens, int64_t per_minute, int64_t now)
{
	int64_t used = 0, sum_of_rates = 0;

	for (int i = 0; i < WINDOW_PERIODS; i++) {
		const struct window_period *period = &window->period[i];
		const bool is_recent = period->no > now / PERIOD_MS - WINDOW_PERIODS;

		used += is_recent ? period->tokens : 0;
		sum_of_rates += is_recent && period->per_minute ? period->per_minute : per_minute;
	}
	const int64_t allowed = sum_of_rates * PERIOD_MS / MINUTE_MS * ALLOWED_PERCENT / 100;

	return used == 0 || used + tokens <= allowed ? 0 : PERIOD_MS - now % PERIOD_MS;
}
