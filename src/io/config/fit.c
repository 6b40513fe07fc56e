/*
 * io/config/fit.c - counts the jobs that are too long for a model, and describes the first ones.
 */
#include "io/config/fit.h"

#include "base/os/terminal.h"

#include <sys/param.h>

/* Jobs this short differ too little from the first of their group to repay rendering prompts. */
enum { SHORT_JOB_BYTES = 4096 };

void fit_add(struct fit *fit, const struct size_group *group, const struct job_line *line,
	     int64_t row_no)
{
	const struct reading_forecast forecast =
		line->value.n <= SHORT_JOB_BYTES ? group->size.reading
						 : reading_forecast(&line->job, line->profile);
	struct long_jobs *jobs = forecast.n_parts	? &fit->read_in_parts
				 : forecast.may_be_read ? &fit->sent_whole
							: &fit->too_long;

	if (!forecast.n_parts && !forecast.misfit.model)
		return;
	if (jobs->n < FIT_LISTED_MAX)
		jobs->first[jobs->n] = (struct long_job){row_no, forecast};
	jobs->n++;
}

static void describe_jobs(const struct long_jobs *jobs, struct buf *out)
{
	for (int i = 0; i < MIN(jobs->n, FIT_LISTED_MAX); i++) {
		const struct reading_forecast *f = &jobs->first[i].forecast;
		const struct model *model = f->misfit.model;

		buf_printf(out, "  row %lld: ", (long long)jobs->first[i].row_no);
		if (model)
			buf_printf(out,
				   "the %s needs about %lld tokens, and models.%.*s.context_tokens "
				   "is %lld",
				   role_names[f->misfit.role], (long long)f->misfit.tokens,
				   STR_ARG(model->name), (long long)model->context_tokens);
		else
			buf_puts(out, "its whole sources exceed the job's limits");
		if (f->n_parts)
			buf_printf(out, "; about %lld part%s", (long long)f->n_parts,
				   plural(f->n_parts));
		buf_putc(out, '\n');
	}
	if (jobs->n > FIT_LISTED_MAX)
		buf_printf(out, "  and %lld more\n", (long long)jobs->n - FIT_LISTED_MAX);
}

void fit_describe(const struct fit *fit, struct buf *out)
{
	if (fit->too_long.n)
		buf_printf(out,
			   "warning: %lld job%s will probably not fit; choose a larger model, or "
			   "set long_sources: excerpt in the profile\n",
			   (long long)fit->too_long.n, plural(fit->too_long.n));
	describe_jobs(&fit->too_long, out);
	if (fit->read_in_parts.n)
		buf_printf(out,
			   "note: %lld job%s will probably not fit, and will then be read in parts "
			   "(long_sources: excerpt)\n",
			   (long long)fit->read_in_parts.n, plural(fit->read_in_parts.n));
	describe_jobs(&fit->read_in_parts, out);
	if (fit->sent_whole.n)
		buf_printf(
			out,
			"note: %lld job%s may not fit, but will be sent whole, and read in parts "
			"only if a server refuses that\n",
			(long long)fit->sent_whole.n, plural(fit->sent_whole.n));
	describe_jobs(&fit->sent_whole, out);
}

static void put_jobs(const struct long_jobs *jobs, const char *key, struct json_out *o)
{
	if (!jobs->n)
		return;
	json_open(o, key, '{');
	json_put_int(o, "jobs", jobs->n);
	json_put_int(o, "unlisted", MAX(jobs->n - FIT_LISTED_MAX, 0));
	json_open(o, "rows", '[');
	for (int i = 0; i < MIN(jobs->n, FIT_LISTED_MAX); i++) {
		const struct reading_forecast *f = &jobs->first[i].forecast;

		json_open(o, nullptr, '{');
		json_put_int(o, "row", jobs->first[i].row_no);
		if (f->misfit.model) {
			json_put_str(o, "role", str_c(role_names[f->misfit.role]));
			json_put_str(o, "model", f->misfit.model->name);
			json_put_int(o, "tokens", f->misfit.tokens);
			json_put_int(o, "context_tokens", f->misfit.model->context_tokens);
		}
		if (f->n_parts)
			json_put_int(o, "parts", f->n_parts);
		json_close(o, '}');
	}
	json_close(o, ']');
	json_close(o, '}');
}

void fit_put(const struct fit *fit, struct json_out *o)
{
	put_jobs(&fit->too_long, "too_long", o);
	put_jobs(&fit->read_in_parts, "read_in_parts", o);
	put_jobs(&fit->sent_whole, "sent_whole", o);
}
