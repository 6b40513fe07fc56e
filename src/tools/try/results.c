/*
 * tools/try/results.c - saves the results to the file of --out, as CSV or as outcome events.
 */
#include "results.h"

#include "base/os/clock.h"
#include "base/os/terminal.h"
#include "base/time/duration.h"
#include "core/check/schema.h"
#include "tools/export/export.h"

#include <errno.h>
#include <strings.h>
#include <unistd.h>

enum { ROW_BYTES_MAX = 64 << 20 };

bool results_open(struct results *results, const char *path)
{
	const char *suffix = strrchr(path, '.');

	results->file = fopen(path, "r+e");
	if (!results->file)
		results->file = fopen(path, "we");
	if (results->file && suffix && strcasecmp(suffix, ".csv") == 0)
		results->export = export_new(EXPORT_CSV);
	return results->file != nullptr;
}

/* The file is truncated at the first result, so a run that fails early leaves it intact. */
static bool write_event(FILE *file, struct str event)
{
	if (ftello(file) == 0)
		(void)!ftruncate(fileno(file), 0);
	if (fprintf(file, "%.*s\n", STR_ARG(event)) >= 0 && fflush(file) == 0)
		return true;
	terminal_error(nullptr, 0, "--out: the output is incomplete", strerror(errno));
	return false;
}

/* As in `export`, a row has text only if the output is released. */
static struct str format_row(struct arena *a, const struct step_rows *rows, const struct history *h)
{
	const struct answer *output = rows->output ? &rows->output->text : &(struct answer){0};
	struct buf row = BUF(ROW_BYTES_MAX);
	struct json_out o = {.buf = &row};
	int n;
	const struct str *name = profile_output_parts(h->profile, &n);

	json_open(&o, nullptr, '{');
	json_put_str(&o, "id", h->job->id);
	answer_put(&o, "text", "fields", output);
	if (!output->n_field) { /* the file has the profile's columns even if no job passes */
		json_open(&o, "fields", '{');
		for (int i = 0; h->profile->n_field && i < n; i++)
			json_put_null(&o, name[i].p);
		json_close(&o, '}');
	}
	event_put_variables(&o, h->job->originals);
	json_put_str(&o, "outcome", rows->outcome->outcome);
	json_put_str(&o, "stop_reason", rows->outcome->stop_reason);
	json_close(&o, '}');
	return arena_take(a, &row);
}

struct str results_format(struct arena *a, const struct results *results,
			  const struct step_rows *last, const struct history *h)
{
	if (results->export)
		return format_row(a, last, h);
	for (int i = 0; results->file && i < last->n_event; i++)
		if (str_is(last->event[i].kind, "outcome"))
			return arena_str(a, last->event[i].payload);
	return str_c(nullptr);
}

/* The whole file is rewritten, because a row may add a column. */
bool results_save(struct results *results, bool is_last)
{
	struct err err;

	if (!results->has_unsaved_rows ||
	    (!is_last && clock_mono_ms() - results->saved_mono_ms < SECOND_MS))
		return true;
	results->has_unsaved_rows = false;
	results->saved_mono_ms = clock_mono_ms();
	rewind(results->file);
	(void)!ftruncate(fileno(results->file), 0);
	if (export_write(results->export, results->file, &err) == ST_OK)
		return true;
	terminal_error(nullptr, 0, "--out", err.text);
	return false;
}

bool results_add(struct results *results, const struct profile *profile, struct str result)
{
	if (!result.p)
		return true;
	if (!results->export)
		return write_event(results->file, result);
	export_add(results->export, result,
		   profile->schema ? profile->schema->json : str_c(nullptr));
	results->has_unsaved_rows = true;
	return true;
}

bool results_close(struct results *results)
{
	export_free(results->export);
	return fclose(results->file) == 0;
}
