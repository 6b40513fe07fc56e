/*
 * tools/judge/choice.c - decides which model may judge a sample.
 *
 * Models favor text from their own family, so the judge must be from another family than every
 * writer. The judge also sees the jobs' data. So unless the user names a model, it must be at a
 * provider that each of the jobs has already called, whatever other API keys are set.
 */
#include "choice.h"

#include "base/os/clock.h"

const struct model *judge_named_model(struct context *ctx)
{
	const struct str name = ctx->settings.judge_model;

	if (!name.n)
		return nullptr;

	const struct model *model = settings_model(&ctx->settings, name);

	if (!model)
		context_fail(
			ctx, EXIT_CONFIG,
			"judge.model: \"%.*s\" is not defined in `models`; choose a model from a "
			"different family than the generator",
			STR_ARG(name));
	if (!model->family.n)
		context_fail(ctx, EXIT_CONFIG,
			     "models.%.*s.family: required for the judge; add it, as in "
			     "`family: claude`",
			     STR_ARG(name));
	return model;
}

/* Returns the id of a writer from the family of @judge, or the absent string. A writer of an
 * unknown family is an error. */
static struct str related_writer(struct context *ctx, const struct model *judge,
				 const struct pg_rows *writers)
{
	for (int k = 0; k < pg_n(writers); k++) {
		const struct model writer = {.id = pg_text(writers, k, 0)};
		bool is_known = false;

		for (int i = 0; i < ctx->settings.n_model; i++) {
			const struct model *row = &ctx->settings.model[i];

			if (!model_same(row, &writer) || !row->family.n)
				continue;
			is_known = true;
			if (row->family.n == judge->family.n &&
			    strncasecmp(row->family.p, judge->family.p, row->family.n) == 0)
				return writer.id;
		}
		if (!is_known)
			context_fail(ctx, EXIT_CONFIG,
				     "%.*s wrote some of these drafts, but its family is unknown; "
				     "add it to `models` with this id and a `family`",
				     STR_ARG(writer.id));
	}
	return str_c(nullptr);
}

static bool has_provider(const struct pg_rows *providers, const struct model *model)
{
	for (int i = 0; i < pg_n(providers); i++)
		if (str_eq(pg_text(providers, i, 0), model->provider))
			return true;
	return false;
}

/* Returns the first model of the settings that may judge without being named. */
static const struct model *choose_unnamed(struct context *ctx, struct judged_jobs jobs)
{
	struct str choices = STR("");

	for (int i = 0; i < ctx->settings.n_model; i++) {
		const struct model *model = &ctx->settings.model[i];
		const bool is_retired =
			model->retirement_ms && model->retirement_ms <= clock_unix_ms();

		if (related_writer(ctx, model, jobs.writers).p || !model->family.n || is_retired)
			continue;
		if (has_provider(jobs.providers, model))
			return model;
		choices = arena_printf(ctx->a, "%s%s%.*s (provider %.*s)", choices.p,
				       choices.n ? ", " : "", STR_ARG(model->name),
				       STR_ARG(model->provider));
	}
	if (!choices.n)
		context_fail(ctx, EXIT_CONFIG,
			     "the judge must be from another `family` than the models that wrote "
			     "the drafts; add such a model to `models`, and set judge.model to it");
	context_fail(ctx, EXIT_CONFIG,
		     "a judge from another family than the generator would send these jobs' data "
		     "to a provider that they have not all used; to allow that, set judge.model or "
		     "pass --judge.model with one of: %s",
		     choices.p);
}

const struct model *judge_choose(struct context *ctx, const struct model *named,
				 struct judged_jobs jobs)
{
	if (!named)
		return choose_unnamed(ctx, jobs);

	const struct str writer = related_writer(ctx, named, jobs.writers);

	if (writer.p)
		context_fail(ctx, EXIT_CONFIG,
			     "the judge %.*s and the generator %.*s both belong to the family "
			     "\"%.*s\"; choose a model from another family with --judge.model NAME",
			     STR_ARG(named->id), STR_ARG(writer), STR_ARG(named->family));
	return named;
}
