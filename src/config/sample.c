/*
 * config/sample.c - reads a profile's samples from expected.yaml and jobs.jsonl.
 * Each sample must have exactly one job, and each job one sample.
 */
#include "config/sample.h"

#include "base/os/file.h"
#include "config/job_line.h"

enum { SAMPLES_MAX = 1000, RESPONSES_MAX = 100 };

static const struct field_type as_response;

/* clang-format off */
#define SAMPLE(member) MEMBER(struct sample, member)
#define RESPONSE MEMBER(struct sample_response, text), .may_be_empty = true

static const struct field_row response_rows[] = {
	{"generator", &as_text, "Draft, as plain text or as a JSON object of its fields.",
	 RESPONSE},
	{"critic", &as_text, "Critique as JSON or plain text. The nonce and ratings are added.",
	 RESPONSE},
	{"refiner", &as_text, "Edits as JSON, or a complete new draft.",
	 RESPONSE},
	{"tool", &as_text, "Tool findings as a JSON array.",
	 RESPONSE},
	{0},
};

const struct field_row sample_rows[] = {
	{"id", &as_text, "ID of a job in " SAMPLE_JOBS ".", SAMPLE(id), .required = true},
	{"outcome", &as_choice, "Expected outcome.",
	 SAMPLE(outcome), .required = true, .choices = outcome_names},
	{"stop_reason", &as_choice, "Expected stop reason.",
	 SAMPLE(why), .required = true, .choices = stop_reason_names},
	{"text", &as_text, "Expected output.",
	 SAMPLE(text), .may_be_empty = true},
	{"score", &as_integer, "Expected score of the output.",
	 SAMPLE(score), RANGE(0, 100)},
	{"cites", &as_text, "Sources that the issues must cite, in order, such as `S1, no source`.",
	 SAMPLE(cites), .may_be_empty = true},
	{"responses", &as_response, "Simulated responses in call order. Each has exactly one key.",
	 LIST(struct sample, response, n_response), .required = true, .max_items = RESPONSES_MAX,
	 .rows = response_rows},
	{0},
};
/* clang-format on */

static bool read_response(struct field_reader *r, const struct field_row *row,
			  const struct node *node, void *member)
{
	struct sample_response *response = member;

	if (node->n_child != 1 || !field_read(r, response_rows, node, response))
		return false;
	response->role = (enum role)str_among(node->child->key, role_names);
	return true;
}

static bool read_sample(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	struct sample *sample = member;

	sample->score = -1;
	sample->location = arena_printf(r->a, "%s:%d", node->source->name, node->line).p;
	if (!field_read(r, sample_rows, node, sample))
		return false;
	if (sample->outcome != stop_reason_outcome(sample->why))
		return field_reject(r, node, "outcome", "the outcome of %s is %s",
				    stop_reason_names[sample->why],
				    outcome_names[stop_reason_outcome(sample->why)]);
	return true;
}

static const struct field_type as_response = {"map", NODE_MAP, read_response, NULL,
					      .syntax = "`ROLE: text`"};
static const struct field_type as_sample = {"map", NODE_MAP, read_sample, NULL,
					    .syntax = "such as `- id: ...`"};

struct samples {
	struct sample *item;
	int n;
};

static void read_job(struct field_reader *r, const struct profiles *profiles,
		     const struct profile *profile, const char *location, struct str text,
		     struct samples *samples)
{
	const struct job_defaults defaults = {.profile = profile->name};
	struct job_line line;
	struct err err;

	if (job_line_read(r->a, profiles, &defaults, text, &line, &err) != DEAD_NONE) {
		diagnostics_add(r->errors, location, "%s", err.text);
		return;
	}
	struct sample *sample = str_row(line.job.id, samples->item, samples->n);
	if (!sample)
		diagnostics_add(r->errors, location,
				SAMPLE_EXPECTED
				" expects nothing of the job \"%.*s\"; add it there",
				STR_ARG(line.job.id));
	else if (sample->job.p)
		diagnostics_add(r->errors, location,
				"the id \"%.*s\" is used by another job; choose a unique one",
				STR_ARG(line.job.id));
	else
		sample->job = line.value;
}

bool samples_read(struct arena *a, const struct profiles *profiles, const struct profile *profile,
		  const struct sample **out, int *n, struct diagnostics *errors)
{
	static const struct field_row file = {"samples",
					      &as_sample,
					      LIST(struct samples, item, n),
					      .min_items = 1,
					      .max_items = SAMPLES_MAX,
					      .is_unique = true};
	const char *directory =
		settings_profile_path(a, profiles_settings(profiles), profile->name);
	const char *jobs_path = file_path(a, directory, SAMPLE_JOBS);
	const struct node *root =
		settings_read_yaml(a, file_path(a, directory, SAMPLE_EXPECTED), errors);
	struct field_reader r = {.a = a, .errors = errors};
	const int n_before = errors->n;
	struct samples samples = {0};
	struct str jobs, job;
	struct err err;

	if (!root || !field_read_value(&r, &file, root, &samples))
		return false;
	if (file_read(a, jobs_path, &jobs, &err) != ST_OK) {
		diagnostics_add(errors, NULL, "%s", err.text);
		return false;
	}
	for (int line = 1; str_part(&jobs, "\n", &job); line++)
		if (str_trim(job).n)
			read_job(&r, profiles, profile, arena_printf(a, "%s:%d", jobs_path, line).p,
				 str_trim(job), &samples);

	/* Skip this after an invalid job, whose sample would be reported as a second error. */
	for (int i = 0; i < samples.n && errors->n == n_before; i++)
		if (!samples.item[i].job.p)
			diagnostics_add(errors, samples.item[i].location,
					SAMPLE_JOBS " has no job \"%s\"; add it there",
					samples.item[i].id.p);
	*out = samples.item;
	*n = samples.n;
	return errors->n == n_before;
}
