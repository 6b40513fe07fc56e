/*
 * tools/profile_test/rows.c - samples the rows of an export, and strips them of private values.
 *
 * Exports are often sorted, so the sample is the rows with the lowest hashes rather than the first
 * ones. The same file therefore gives the same sample. Most rows of a large file are only hashed.
 */
#include "rows.h"

#include "batch/files/jobfile.h"
#include "core/job/content.h"
#include "core/job/standard.h"
#include "core/job/value_doubts.h"
#include "core/job/variables.h"
#include "core/loop/window.h"

#include <sys/param.h>

struct candidate {
	uint32_t hash;
	int64_t row_no;
	struct str message;
};

/* ---- what the models see of a row ---- */

struct stripping {
	struct arena *a;
	const struct job_line *line;
	struct json_out out;
};

/* A currency or a time zone is no secret, because the values that it formats show it. */
static bool formats_a_value(struct str name, const struct declaration *declared, int n)
{
	for (const struct declaration *d = declared; d < declared + n; d++)
		if (str_eq(d->value.currency_from, name) || str_eq(d->value.zone_from, name) ||
		    (d->n_member && formats_a_value(name, d->member, d->n_member)))
			return true;
	return false;
}

static void put_scalar(struct stripping *s, const char *key, const struct json *value, bool is_text)
{
	const struct str text = content_text(s->a, value);
	struct buf json = BUF(JOB_BYTES_MAX);

	if (is_text && text.p && variables_occur_in(&s->line->job, text)) {
		json_put_str(&s->out, key, variables_mask(s->a, &s->line->job, text));
		return;
	}
	json_print(value, &json);
	json_put_raw(&s->out, key, arena_take(s->a, &json));
}

/* Copies a value without its private members, and masks its texts as a prompt does. */
static void put_public(struct stripping *s, const char *key, const struct json *value,
		       const struct declaration *declared)
{
	const struct profile *profile = s->line->profile;
	const struct json *member;
	struct str name;

	if (json_kind(value) == JSON_ARRAY) {
		json_open(&s->out, key, '[');
		for (size_t i = 0; i < json_size(value); i++)
			put_public(s, nullptr, json_item(value, i), declared);
		json_close(&s->out, ']');
	} else if (json_kind(value) == JSON_OBJECT) {
		json_open(&s->out, key, '{');
		for (size_t i = 0; json_member(value, i, &name, &member); i++) {
			const struct declaration *d =
				declared ? str_row(name, declared->member, declared->n_member)
					 : nullptr;

			if (!d || !declaration_is_private(d))
				put_public(s, name.p, member, d);
			else if (formats_a_value(name, profile->variable, profile->n_variable))
				put_scalar(s, name.p, member, false);
		}
		json_close(&s->out, '}');
	} else {
		put_scalar(s, key, value, !declared || declared->value.type == VARIABLE_STRING);
	}
}

/* Each of these begins with the name of its variable, and repeats its value. */
static void put_public_shown_dates(struct stripping *s)
{
	const struct job *job = &s->line->job;
	struct str *entry = arena_array(s->a, struct str, job->shown_dates.n);
	int n = 0;

	for (int i = 0; i < job->shown_dates.n; i++) {
		struct str rest = job->shown_dates.text[i], name;

		str_part(&rest, "=", &name);
		const struct job_variable *v = str_row(name, job->variable, job->n_variable);

		if (v && !variable_is_private(v))
			entry[n++] = job->shown_dates.text[i];
	}
	if (n)
		json_put_strs(&s->out, SHOWN_MEMBER, entry, n);
}

/* Returns a message with only what goes into a prompt. Even the id may be someone's address. */
static struct str public_message(struct arena *a, const struct job_line *line)
{
	static const char *const keys[] = {"task",	  "language",	 "variables", "literal",
					   "constraints", "checks",	 "sources",   "draft",
					   "issues",	  "date_orders", nullptr};
	const struct declaration variables = {.member = line->profile->variable,
					      .n_member = line->profile->n_variable};
	struct buf text = BUF(2 * PAYLOAD_BYTES_MAX);
	struct stripping s = {a, line, {.buf = &text}};
	struct message m;
	struct err err;

	if (message_read(a, &(struct record){.value = line->job.payload}, &m, &err) != DEAD_NONE)
		BUG("a valid job has an invalid message: %s", err.text);
	json_open(&s.out, nullptr, '{');
	for (const char *const *key = keys; *key; key++)
		if (message_has(m.body, *key))
			put_public(&s, *key, json_get(m.body, *key),
				   strcmp(*key, "variables") == 0 ? &variables : nullptr);
	put_public_shown_dates(&s);
	json_put_str(&s.out, "submission_day", line->job.today);
	json_close(&s.out, '}');
	json_free(m.doc);
	return arena_take(a, &text);
}

bool test_strip_job(struct arena *a, const struct profiles *profiles, const struct job_line *line,
		    struct critic_test_case *out, struct err *err)
{
	const struct job_defaults defaults = {.profile = line->profile->name, .is_test_case = true};
	struct job_line *stripped = arena_alloc(a, sizeof(*stripped));

	out->message = public_message(a, line);
	out->job = &stripped->job;
	return job_line_read(a, profiles, &defaults, out->message, stripped, err) == DEAD_NONE;
}

/* Returns false, and sets *err, if no critic of this profile would ever see the row. */
static bool read_row(struct arena *a, const struct profiles *profiles,
		     const struct profile *profile, struct str message, struct sampled_row *row,
		     struct err *err)
{
	const struct job_defaults defaults = {.profile = profile->name};

	if (job_line_read(a, profiles, &defaults, message, &row->line, err) != DEAD_NONE)
		return false;
	if (!str_eq(row->line.profile->name, profile->name))
		return ERR_SET(err, false, "it is for the profile %s", row->line.profile->name.p);
	if (standard_is_used(&row->line.job))
		return ERR_SET(err, false, "it gets the standard text, which no critic reads");

	const struct reading_forecast forecast = reading_forecast(&row->line.job, profile);

	if (forecast.n_parts || (forecast.misfit.model && forecast.may_be_read))
		return ERR_SET(err, false,
			       "it %s be read in parts, and a test case needs whole sources",
			       forecast.n_parts ? "would" : "might");
	return test_strip_job(a, profiles, &row->line, &row->text, err);
}

/* ---- the sample ---- */

/* The usable rows with the lowest hashes so far, in their order. */
struct candidates {
	struct candidate *row;
	int n, n_max;
};

static void offer(struct context *ctx, const struct profile *profile,
		  const struct jobfile_line *line, struct candidates *best, struct err *err)
{
	const uint32_t hash = str_hash(line->text);

	if (best->n == best->n_max && hash >= best->row[best->n - 1].hash)
		return;

	struct arena *scratch = arena_new();
	const bool is_usable = read_row(scratch, ctx->profiles, profile, line->text,
					&(struct sampled_row){0}, err);

	arena_free(scratch);
	if (!is_usable) {
		err_at(err, "row %lld: ", (long long)line->row_no);
		return;
	}
	best->n += best->n < best->n_max;

	int i = best->n - 1;

	for (; i > 0 && best->row[i - 1].hash > hash; i--)
		best->row[i] = best->row[i - 1];
	best->row[i] = (struct candidate){hash, line->row_no, arena_str(ctx->a, line->text)};
}

struct test_sample test_sample_rows(struct context *ctx, const struct profile *profile,
				    const char *path, int n)
{
	/* One extra row shows whether the file has more. */
	struct candidates best = {arena_array(ctx->a, struct candidate, n + 1), .n_max = n + 1};
	struct jobfile *file = jobfile_open(&(struct jobfile_options){.path = &path,
								      .n_path = 1,
								      .profile = profile,
								      .profiles = ctx->profiles,
								      .is_unbound = true});
	struct err why = {.text = "it has no rows"};
	struct jobfile_line line;
	enum jobfile_result got;

	while ((got = jobfile_next(file, nullptr, &line)) != JOBFILE_END) {
		if (got == JOBFILE_JOB)
			offer(ctx, profile, &line, &best, &why);
		else if (got == JOBFILE_REFUSED || got == JOBFILE_IO_ERROR)
			context_fail(ctx, EXIT_DATA, "%s: %s", path, line.why.text);
		else if (got != JOBFILE_NOTE)
			(void)err_set(&why, ST_INVALID, "row %lld: %s", (long long)line.row_no,
				      line.why.text);
	}
	jobfile_close(file);
	if (best.n == 0)
		context_fail(ctx, EXIT_DATA, "%s has nothing for a model to write (%s)", path,
			     why.text);

	struct test_sample out = {.n_row = MIN(best.n, n), .has_more = best.n > n};

	out.row = arena_array(ctx->a, struct sampled_row, out.n_row);
	for (int i = 0; i < out.n_row; i++) {
		if (!read_row(ctx->a, ctx->profiles, profile, best.row[i].message, &out.row[i],
			      &why))
			context_fail(ctx, EXIT_DATA, "%s: %s", path, why.text);
		out.row[i].text.location =
			arena_printf(ctx->a, "row %lld", (long long)best.row[i].row_no).p;
	}
	return out;
}
