/*
 * batch/control/provider_wait.c - the terminal's wording for the rows of v_provider_wait.
 */
#include "batch/control/provider_wait.h"

#include "io/db/query.h"

static const struct cause {
	const char *waiting_for, *words;
} causes[] = {
	{"gathering", "the next provider batch"},  {"budget", "reserved budget to return"},
	{"daily_cap", "room under the daily cap"}, {"queue_full", "room in the batch queue"},
	{"error", "a retry after an error"},	   {"lookup", "the provider to confirm"},
	{nullptr, "the provider's results"},
};

const char *provider_wait_cause(const struct json *wait)
{
	const struct cause *cause = causes;

	while (cause->waiting_for && !str_is(member_str(wait, "waiting_for"), cause->waiting_for))
		cause++;
	return cause->words;
}

void provider_wait_put(struct terminal *term, const struct json *wait)
{
	terminal_printf(term, "for %s", provider_wait_cause(wait));
	terminal_fill(term, wait, " since {since@}[ ({n_jobs,#job})][: {detail}]");
}

void provider_wait_put_each(struct terminal *term, const struct json *waits)
{
	for (size_t i = 0; i < json_size(waits); i++) {
		terminal_printf(term, "  ");
		provider_wait_put(term, json_item(waits, i));
		terminal_printf(term, "\n");
	}
}
