/*
 * mailing/submit/plan.c - spools the new jobs to a temporary file until all input is read, then
 * forecasts their cost.
 */
#include "submit.h"

#include "base/number/decimal.h"
#include "base/os/file.h"
#include "core/job/cost.h"
#include "core/job/standard.h"
#include "core/job/value_doubts.h"
#include "io/db/query.h"

#include <errno.h>
#include <sys/param.h>

/* In the spool, each job is this header, its source, its id and its message. */
struct spool_header {
	struct item *item;
	size_t n_source, n_id, n_value;
};

/* ---- the spool ---- */

void plan_open(struct submit *s)
{
	s->spool = file_temporary();
	if (!s->spool)
		context_fail(s->ctx, EXIT_TEMPORARY, "cannot create a temporary file: %s",
			     strerror(errno));
}

static void add_to_forecast(struct submit *s, const struct job_line *line)
{
	struct forecast *forecast = &s->counts->forecast;
	struct share *share = s->shares;
	const bool is_standard = standard_is_used(&line->job);

	forecast->n_jobs++;
	forecast->n_standard += is_standard;
	/* Only a tool's finding can make a model work on the standard text. */
	if (forecast->most_micro_usd < COST_MAX && (!is_standard || line->profile->n_tool))
		forecast->most_micro_usd += line->job.limits.max_cost_micro_usd;
	if (is_standard)
		return;
	while (share && share->profile != line->profile)
		share = share->next;
	if (!share) {
		share = arena_alloc(s->arena, sizeof(*share));
		*share = (struct share){.profile = line->profile, .next = s->shares};
		s->shares = share;
	}
	batch_api_add(s, share, line);
	estimate_add(s->arena, &share->groups, line);
	share->n_jobs++;
}

void plan_add(struct submit *s, struct item *item, const struct job_line *line)
{
	const struct spool_header head = {item, line->job.source.n, line->job.id.n, line->value.n};

	if (item_is_new_job(item)) {
		notices_add_new(s, line);
		add_to_forecast(s, line);
		kinds_add(&s->counts->kinds, line, item->row_no);
		if (s->config->preview && s->counts->kinds.has_standard)
			preview_kind(s->config->preview, &s->counts->kinds, item, line);
	}
	item->delivery = DELIVERY_SPOOLED;
	if (s->config->is_dry_run)
		return;
	fwrite(&head, sizeof(head), 1, s->spool);
	fwrite(line->job.source.p, 1, head.n_source, s->spool);
	fwrite(line->job.id.p, 1, head.n_id, s->spool);
	fwrite(line->value.p, 1, head.n_value, s->spool);
}

/* A message of a held batch carries the hold too, so that a worker that has not heard of it yet
 * need not read the message twice. None of this changes its content hash or a generated id. */
static struct str placed(const struct submit *s, struct arena *a, const struct item *item,
			 struct str message)
{
	enum { MEMBERS_MAX = 3 };
	const char *key[MEMBERS_MAX + 1] = {NULL};
	struct str value[MEMBERS_MAX];
	int n = 0;

	if (item->revision != item->named_revision) {
		key[n] = "revision";
		value[n++] = arena_int(a, item->revision);
	}
	if (item->batch != item->given_batch) {
		key[n] = "batch";
		value[n++] = item->batch ? json_quote(a, str_c(item->batch)) : str_c(NULL);
	}
	if (hold_covers(s, item->batch)) {
		key[n] = "hold";
		value[n++] = STR_OF("true");
	}
	message = value_doubts_mark_history(a, s->past_dates, item->file, item->profile, message);
	return n ? message_with_members(a, message, key, value) : message;
}

void plan_each(struct submit *s, plan_job_fn *fn, void *owner)
{
	struct spool_header head;

	rewind(s->spool);
	while (!ferror(s->spool) && fread(&head, sizeof(head), 1, s->spool) == 1) {
		struct arena *a = arena_new();
		const size_t n_bytes = head.n_source + head.n_id + head.n_value;
		char *bytes = arena_alloc(a, n_bytes);
		const struct str message = {bytes + head.n_source + head.n_id, head.n_value};

		if (fread(bytes, n_bytes, 1, s->spool) == 1 && head.item->action >= ACTION_repeat)
			fn(owner, &(struct planned_job){head.item,
							{bytes, head.n_source},
							{bytes + head.n_source, head.n_id},
							placed(s, a, head.item, message)});
		arena_free(a);
	}
}

/* ---- the forecast ---- */

static void find_probable(struct submit *s, struct forecast *forecast)
{
	struct batch_api_forecast *both = &forecast->batch_api;

	for (struct share *share = s->shares; share; share = share->next) {
		const struct pg_rows *rows =
			context_rows(s->ctx, SQL(submit_usual_calls), share->profile->name.p,
				     arena_hex(s->arena, share->profile->sha, SHA_BYTES).p);

		share->past = estimate_read_past(pg_text(rows, 0, 0));
		forecast->n_seen += share->past.written.n_jobs + share->past.supplied.n_jobs;
		forecast->draft_tokens = MAX(forecast->draft_tokens,
					     estimate_assumed_tokens(share->groups, &share->past));
		batch_api_add_share(forecast, share);
	}
	forecast->probable_micro_usd = both->is_chosen ? both->micro_usd : both->live_micro_usd;
}

static void print_cost(const struct forecast *forecast, FILE *out)
{
	const struct batch_api_forecast *both = &forecast->batch_api;
	const int64_t other_way = both->is_chosen ? both->live_micro_usd : both->micro_usd;

	fprintf(out, "cost: %s%s for %lld new job%s", forecast->most_micro_usd ? "probably " : "",
		usd_format(forecast->probable_micro_usd).text, (long long)forecast->n_jobs,
		plural(forecast->n_jobs));
	if (forecast->n_standard)
		fprintf(out, " (%lld with the standard text)", (long long)forecast->n_standard);
	if (both->micro_usd < both->live_micro_usd)
		fprintf(out, ", or %s %s --batch-api", usd_format(other_way).text,
			both->is_chosen ? "without" : "with");
	if (forecast->most_micro_usd)
		fprintf(out, "; at most %s",
			usd_format(usd_ceil_to_cent(forecast->most_micro_usd)).text);
	fputc('\n', out);
	if (forecast->n_seen)
		fprintf(out, "estimate: from the prompts, at the rates of %lld earlier job%s\n",
			(long long)forecast->n_seen, plural(forecast->n_seen));
	if (forecast->draft_tokens)
		fprintf(out, "estimate: " ESTIMATE_BASIS "\n", (long long)forecast->draft_tokens,
			ESTIMATE_FIXED_ONE_IN);
}

void plan_print_forecast(const struct forecast *forecast, FILE *out)
{
	print_cost(forecast, out);
	budget_print(forecast, out);
	batch_api_print(forecast, out);
}

void plan_finish(struct submit *s)
{
	if (fflush(s->spool) != 0 || ferror(s->spool))
		context_fail(s->ctx, EXIT_TEMPORARY, "/tmp has no space for the jobs");
	find_probable(s, &s->counts->forecast);
	budget_forecast(s);
	batch_api_check_rounds(s);
}
