/*
 * core/record/output.c - renders an output, and adds its row to the hash chain.
 */
#include "core/record/output.h"

const struct output *output_new(struct arena *a, const struct profile *profile,
				const struct job *job, const struct output_source *source)
{
	struct output *output = arena_alloc(a, sizeof(*output));

	output->text = output_render(a, profile, job, &source->draft);
	output->format = profile->format;
	output->is_emailed = profile->send != nullptr;
	output->row = (struct output_row){
		.job_no = source->job_no,
		.body = answer_body(&output->text),
		.fields = answer_spans_json(a, output->text.field, output->text.n_field),
		.figures = source->figures};
	row_seal(&output_table, &output->row, job->salt, output->row.seal);
	row_digest(&output_table, &output->row, source->previous, output->row.hash);
	return output;
}
