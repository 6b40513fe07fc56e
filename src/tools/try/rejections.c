/*
 * tools/try/rejections.c - explains each rejected response of a job, even if its retry succeeded.
 *
 *	Rejected generator (llama3), 2 times: no JSON object in the response
 *	Response Sure! Here is the email: ...
 *	Hint     the server seems to ignore the JSON schema; ...
 *
 * A faulty server fails every job alike, so a reason comes with its response only the first few
 * times, and a hint is printed once for each role.
 */
#include "rejections.h"

#include "outcome.h"

#include <ctype.h>

enum { TEXT_BYTES_MAX = 300, BODY_BYTES_MAX = 600, LINES_MAX = 8, RESPONSES_PER_REASON = 3 };
enum { BYTES_PER_TOKEN_MAX = 12 }; /* three times the usual number */

/* Consecutive responses of one role that were rejected for the same reason. */
struct rejected_response {
	struct rejected_response *next;
	struct str caller, reason;
	struct str start, hint; /* of the first one; either may be absent */
	int n;
};

struct printed_note {
	struct printed_note *next;
	struct str text;
	int n;
};

static struct str start_of(struct arena *a, struct str text, size_t max)
{
	struct str start = str_cut(text, max);

	for (size_t i = 0, n_lines = 0; i < start.n; i++)
		if (start.p[i] == '\n' && ++n_lines == LINES_MAX)
			start.n = i;
	return arena_printf(a, "%.*s%s", STR_ARG(start), start.n < text.n ? "..." : "");
}

/* These faults of a server look like a model that needs more tokens, or that ignores its prompt. */
static struct str size_hint(struct arena *a, const struct call *call,
			    const struct response *response)
{
	const bool is_truncated = response->class == RESPONSE_truncated;
	const struct usage *usage = &response->usage;

	if (is_truncated && str_trim(response->text).n < response->text.n / 2)
		return arena_printf(a,
				    "the response is mostly whitespace, so a higher limit will not "
				    "help; try another models.%.*s.schema_mode",
				    STR_ARG(call->model->name));
	if (is_truncated && usage->out > 0 && usage->out < call->max_output_tokens / 2)
		return arena_printf(a,
				    "the server stopped after %lld of the %lld tokens that were "
				    "allowed; check its own limit and context window, and "
				    "models.%.*s.max_tokens_field",
				    (long long)usage->out, (long long)call->max_output_tokens,
				    STR_ARG(call->model->name));
	if (response->class == RESPONSE_complete && usage->in > 0 &&
	    usage->in < call->prompt_bytes / BYTES_PER_TOKEN_MAX)
		return arena_printf(
			a,
			"the server counted only %lld tokens for a prompt of %lld bytes, "
			"so it may have cut the prompt; check its context window",
			(long long)usage->in, (long long)call->prompt_bytes);
	return str_c(nullptr);
}

/* Given a schema, LM Studio returns the whole answer of some models as reasoning. A response that
 * was cut off has merely not reached its answer. */
static struct str reasoning_hint(struct arena *a, const struct trial_job *job,
				 const struct response *response)
{
	const struct model *model = job->call.model;

	if (!job->has_schema || !response->has_only_reasoning ||
	    response->class != RESPONSE_complete)
		return str_c(nullptr);
	return arena_printf(a,
			    "with a JSON schema, some servers return the answer as reasoning; set "
			    "models.%.*s.schema_mode: none",
			    STR_ARG(model->name));
}

void try_keep_response(struct arena *a, struct trial_job *job, const struct response *response,
		       struct str body)
{
	const struct str text =
		str_trim(response->class == RESPONSE_refused ? response->detail : response->text);

	job->hint = reasoning_hint(a, job, response);
	if (!job->hint.p)
		job->hint = size_hint(a, &job->call, response);
	if (!body.p)
		job->response = str_c(text.n ? "(it quotes the key)" : nullptr);
	else if (text.n)
		job->response = start_of(a, text, TEXT_BYTES_MAX);
	else /* the body shows what came instead of a text */
		job->response = start_of(a, body, BODY_BYTES_MAX);
}

static struct str schema_hint(struct arena *a, const struct model *model, bool has_schema)
{
	const bool has_json_mode = model->api->schema_modes & 1 << SCHEMA_MODE_JSON_OBJECT;

	if (model->schema_mode == SCHEMA_MODE_NONE)
		return str_c(nullptr);
	if (model->schema_mode == SCHEMA_MODE_JSON_OBJECT)
		return arena_printf(a,
				    "json_object does not enforce the format; try setting "
				    "models.%.*s.schema_mode to json_schema or none",
				    STR_ARG(model->name));
	if (!has_schema)
		return STR_OF(
			"the server was not sent output_schema; `draftmill check config` says "
			"why");
	return arena_printf(a,
			    "the server seems to ignore the JSON schema; set "
			    "models.%.*s.schema_mode to %s, which puts the format into the prompt",
			    STR_ARG(model->name), has_json_mode ? "json_object or none" : "none");
}

void try_add_rejection(struct arena *a, struct trial_job *job, const struct loop_output *out)
{
	const struct rejection *why = &out->parsed->rejection;
	const struct str caller = out->role == ROLE_TOOL
					  ? arena_str(a, out->model->id)
					  : arena_printf(a, "%s (%.*s)", role_names[out->role],
							 STR_ARG(out->model->id));
	struct rejected_response **end = &job->rejected, *last = nullptr;

	for (; *end; end = &last->next)
		last = *end;
	if (last && str_eq(last->caller, caller) && str_eq(last->reason, why->reason)) {
		last->n++;
		return;
	}
	*end = arena_alloc(a, sizeof(**end));
	**end = (struct rejected_response){
		.caller = caller,
		.reason = arena_str(a, why->reason),
		.start = job->response,
		.hint = why->breaks_schema ? schema_hint(a, out->model, job->has_schema)
					   : job->hint,
		.n = 1};
}

/* Returns how often it has been called with this text, including now. Borrows the text. */
static int count_note(struct rejections *all, struct str text)
{
	struct printed_note *note = all->printed;

	while (note && !str_eq(note->text, text))
		note = note->next;
	if (!note) {
		note = arena_alloc(all->a, sizeof(*note));
		*note = (struct printed_note){.next = all->printed, .text = text};
		all->printed = note;
	}
	return ++note->n;
}

/* Notes that differ only in a number, such as a byte offset, are of one kind. */
static struct str kind_of(struct arena *a, struct str caller, struct str note)
{
	struct buf kind = BUF(SIZE_MAX / 2);

	buf_str(&kind, caller);
	for (size_t i = 0; i < note.n; i++)
		if (!isdigit((unsigned char)note.p[i]))
			buf_putc(&kind, note.p[i]);
	return arena_take(a, &kind);
}

void try_put_rejections(struct rejections *all, struct trial_job *job)
{
	struct arena *a = all->a;

	for (const struct rejected_response *r = job->rejected; r; r = r->next) {
		const char *times = r->n > 1 ? arena_printf(a, ", %d times", r->n).p : "";

		try_put_note(job, "Rejected",
			     arena_printf(a, "%s%s: %s", r->caller.p, times, r->reason.p));
		if (r->start.n &&
		    (all->is_verbose ||
		     count_note(all, kind_of(a, r->caller, r->reason)) <= RESPONSES_PER_REASON))
			try_put_note(job, "Response", r->start);
		if (r->hint.p && count_note(all, kind_of(a, r->caller, r->hint)) == 1)
			try_put_note(job, "Hint", r->hint);
	}
}
