/*
 * work/run/money.c - puts a job's calls under the fleet's caps, see work/spend.h.
 * The job's own limits are the loop's business.
 */
#include "private.h"

#include "base/os/clock.h"
#include "loop/cost.h"

struct bill run_bill(const struct run *r, const struct call *call)
{
	struct bill bill = {.batch = r->job->batch};

	if (call->role != ROLE_TOOL)
		bill.micro_usd = bound_micro_usd(call->model, call->prompt_bytes,
						 call->max_output_tokens, clock_unix_ms());
	return bill;
}

bool run_park_at_cap(struct run *r, const struct call *call)
{
	const struct refusal refusal = spend_refuses(r->runs->c.spend, run_bill(r, call));

	if (refusal.reason)
		run_park(r, refusal.reason, refusal.key, call_pause_ms(r->call));
	return refusal.reason != NULL;
}

void run_pay(struct run *r, const struct call *call, const struct reply *reply)
{
	const int64_t cost = reply_micro_usd(loop_history(r->loop)->profile, call->model, reply,
					     clock_unix_ms());

	if (!reply_maybe_billed(reply->class))
		spend_settle(&r->claim, cost > 0 ? cost : 0);
	else if (cost >= 0 && reply_is_answer(reply->class))
		spend_settle(&r->claim, cost);
	else
		spend_drop(&r->claim);
}
