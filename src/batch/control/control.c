/*
 * batch/control/control.c - passes a person's request about a batch on to the database.
 */
#include "batch/control/control.h"

#include "base/os/terminal.h"

const struct json *batch_list(struct context *ctx, const char *name)
{
	return context_query(ctx, SQL(batch_list), name);
}

static void warn_of_resending(struct context *ctx, const char *name)
{
	if (!pg_n(context_rows(ctx, SQL(batch_lost_commits), name)))
		return;
	const struct json *batch = json_item(batch_list(ctx, name), 0);

	if (!member_bool(batch, "may_resend"))
		return;
	context_note(
		ctx, "warning: the database may have lost commits of this batch.\n%s%s",
		RESEND_WARNING,
		terminal_filled(ctx->a, json_get(batch, "emails"),
				"[\n{unknown#unknown email} will not be sent unless you retry with "
				"`draftmill send retry --unknown`.]"));
	context_confirm(ctx, "the batch is still paused");
}

static int apply(struct context *ctx, void *state)
{
	const struct batch_change *c = state;

	/* The batch's page has this warning beside its button. */
	if (str_is(str_c(c->state), "running") && !ctx->is_served)
		warn_of_resending(ctx, c->batch);
	const struct json *now = context_query(ctx, SQL(batch_change), c->batch, c->state,
					       c->budget_micro_usd, ctx->actor, c->n_revisions);

	if (str_is(json_str(now), "canceled") && !str_is(str_c(c->state), "canceled"))
		context_refuse(
			ctx, EXIT_DATA, "change_of_canceled_batch",
			"this batch is canceled permanently; submit its rows under another batch "
			"name (rows that already have an output are skipped)");
	return EXIT_DONE;
}

int batch_change(struct context *ctx, const struct batch_change *change)
{
	struct batch_change copy = *change;

	return context_try(ctx, apply, &copy);
}

const struct json *batch_spot_check(struct context *ctx, const char *name, const char *percent)
{
	context_execute(ctx, SQL(spot_check_start), name, percent, ctx->actor);
	return context_query(ctx, SQL(spot_check_status), name);
}
