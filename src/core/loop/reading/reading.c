/*
 * core/loop/reading/reading.c - plans the parts of a reading, and turns its choices into excerpts.
 */
#include "reading.h"

#include "core/job/affordable.h"
#include "core/job/excerpts.h"
#include "core/loop/prompt.h"
#include "core/loop/refinement.h"
#include "core/loop/unwrap.h"
#include "core/loop/window.h"

#include <sys/param.h>

enum {
	/* Shorter chunks lose their context, but the excerpts should have room for a dozen. */
	CHUNK_BYTES_MIN = 300,
	CHUNK_BYTES_MAX = 1200,
	CHUNKS_IN_ROOM = 12,
	MARK_BYTES = 16, /* a chunk's number and page */
	EXCERPTS_BYTES_MAX = PROMPT_BYTES_MAX / 2,
};

/* ---- room ---- */

static bool may_be_read(const struct history *history)
{
	const struct job_spec *spec = &history->job->spec;

	return history->profile->long_sources == LONG_SOURCES_EXCERPT && !spec->excerpts &&
	       sources_bytes(spec) > CHUNK_BYTES_MIN;
}

bool reading_is_needed(const struct history *history)
{
	const struct job *job = history->job;
	const int64_t n_bytes = sources_bytes(&job->spec);

	if (!may_be_read(history))
		return false;
	return n_bytes > PROMPT_BYTES_MAX - (1 << 20) ||
	       !job_affords_sources(job, history->profile) ||
	       window_misfit(history, TOKENS_AT_LEAST).model;
}

/* The bytes of excerpts that the rest of the job's limits pay for. */
static int64_t affordable_room(const struct history *history)
{
	const struct limits *limits = &history->job->limits;
	const int64_t tokens =
		limits->max_total_tokens - history->input_tokens - history->output_tokens;
	int64_t bytes = 0;

	for (int64_t step = EXCERPTS_BYTES_MAX / 2; step > 0; step /= 2)
		if (job_affords_excerpts(history->job, history->profile, bytes + step, tokens,
					 limits->max_cost_micro_usd - history->cost_micro_usd))
			bytes += step;
	return bytes;
}

/* An estimate never refuses a job, so it leaves room for one chunk. */
static int64_t room_of(const struct history *history, enum role role, int64_t least)
{
	const int64_t estimated = window_room(history, role);

	return MIN(MAX(estimated, least), window_learned_room(history, role));
}

static int64_t excerpts_room(const struct history *history, int64_t least)
{
	int64_t room = affordable_room(history);

	room = MAX(room, least);
	for (enum role role = 0; role < N_ROLES; role++) {
		const int64_t own = profile_has_role(history->profile, role)
					    ? room_of(history, role, least)
					    : room;

		room = MIN(room, own);
	}
	return room;
}

static int64_t chunk_bytes_max(const struct history *history)
{
	const int64_t share = excerpts_room(history, 0) / CHUNKS_IN_ROOM;

	return MIN(MAX(share, CHUNK_BYTES_MIN), CHUNK_BYTES_MAX);
}

/* A usual chunk is half as long as it may be. */
struct reading_forecast reading_forecast(const struct job *job, const struct profile *profile)
{
	if (job->spec.excerpts)
		return (struct reading_forecast){0};

	const struct history history = {.arena = arena_new(), .job = job, .profile = profile};
	struct reading_forecast forecast = {.misfit = window_misfit(&history, TOKENS_USUAL),
					    .may_be_read = may_be_read(&history)};

	if (reading_is_needed(&history)) {
		const int64_t chunk = chunk_bytes_max(&history);
		const int64_t part = room_of(&history, ROLE_READER, chunk);

		forecast.n_parts = howmany(sources_bytes(&job->spec),
					   MIN(part, READER_CHUNKS_MAX * chunk / 2));
		forecast.room = excerpts_room(&history, chunk);
	}
	arena_free(history.arena);
	return forecast;
}

bool reading_shrink(struct history *history, const struct call *call)
{
	const bool is_brief = call->is_repair && call->role == ROLE_REFINER &&
			      !refinement_needs_data(history->refinement);
	int64_t n_bytes = call->role == ROLE_READER ? 0 : sources_shown_bytes(&history->job->spec);

	reading_begin(history);
	for (const struct chunk *c = nullptr;
	     (c = reading_next_chunk(history->reading, call->part, c));)
		n_bytes += c->span.n;
	if (is_brief || n_bytes / 2 < history->reading->chunk_bytes_max)
		return false;
	window_learn(history, call, n_bytes);
	return true;
}

/* ---- parts ---- */

void reading_note(struct history *history, struct part part, const struct span *chosen, int n)
{
	struct reading *reading = history->reading;
	const struct chunk *end = reading->chunk + reading->n_chunk;

	for (int i = 0; i < n; i++)
		for (struct chunk *c = reading_chunk_after(reading, chosen[i].at);
		     c < end && c->span.at < span_end(chosen[i]); c++)
			c->n_chosen = (int)part.pass + 1;
	reading->pass = part.pass;
	reading->at = span_end(part.span);
}

void reading_begin(struct history *history)
{
	const struct job_spec *spec = &history->job->spec;

	if (history->reading)
		return;

	struct reading *reading = arena_alloc(history->arena, sizeof(*reading));

	reading->chunk_bytes_max = chunk_bytes_max(history);
	reading->chunk = chunks_split(history->arena, spec, (size_t)reading->chunk_bytes_max,
				      &reading->n_chunk);
	history->reading = reading;
	if (spec->excerpts)
		reading_note(history, (struct part){.span = {0, sources_bytes(spec)}},
			     spec->excerpts->span, spec->excerpts->n);
}

/* A call reserves far more tokens than it uses, so the last parts are shorter if few are left. */
static int64_t affordable_part(const struct history *history)
{
	const int64_t tokens = history->job->limits.max_total_tokens - history->input_tokens -
			       history->output_tokens;

	return tokens / 2 * 1000 / profile_model(history->profile, ROLE_READER)->tokens_per_kb;
}

/* Takes as many of a pass's chunks after @at as fit into one call. */
static struct part part_from(const struct history *history, int64_t pass, int64_t at)
{
	const struct reading *reading = history->reading;
	const struct part rest = {span_between(at, sources_bytes(&history->job->spec)), pass};
	const int64_t affordable = affordable_part(history);
	int64_t room = room_of(history, ROLE_READER, 0), heading_at = -1, source = -1;
	struct part part = {{at, 0}, pass};
	int n = 0;

	room = MIN(room, affordable);
	for (const struct chunk *c = nullptr; (c = reading_next_chunk(reading, rest, c)); n++) {
		room -= c->source == source ? 0 : c->frame_bytes;
		source = c->source;
		room -= MARK_BYTES + c->span.n + (c->heading.at == heading_at ? 0 : c->heading.n);
		if (n == READER_CHUNKS_MAX || (room < 0 && n > 0))
			break;
		heading_at = c->heading.at;
		part.span = span_between(at, span_end(c->span));
	}
	return part;
}

/* ---- excerpts ---- */

static void add_span(struct span *all, int *n, struct span span, int64_t source_at)
{
	const struct span last = *n > 0 ? all[*n - 1] : (struct span){-1, 0};

	if (span.n == 0 || span_end(span) <= span_end(last))
		return;
	if (span.at <= span_end(last) && last.at >= source_at)
		all[*n - 1] = span_between(last.at, span_end(span));
	else
		all[(*n)++] = span;
}

static int count_chosen(const struct reading *reading, int64_t times)
{
	int n = 0;

	for (int i = 0; i < reading->n_chunk; i++)
		n += reading->chunk[i].n_chosen >= times;
	return n;
}

/* Takes @n_kept of the chunks that were chosen so many @times, evenly spread over the sources.
 * @span has room for two spans for each. Returns the bytes that they need in a prompt. */
static int64_t gather(const struct reading *reading, int64_t times, int n_kept, struct span *span,
		      int *n)
{
	const int64_t n_all = count_chosen(reading, times);
	int64_t n_seen = 0, n_bytes = 0, source = -1;

	*n = 0;
	for (const struct chunk *c = reading->chunk; c < reading->chunk + reading->n_chunk; c++) {
		if (c->n_chosen < times || n_seen++ * n_kept % n_all >= n_kept)
			continue;
		n_bytes += c->source == source ? 0 : c->frame_bytes;
		source = c->source;
		add_span(span, n, c->heading, c->source_at);
		add_span(span, n, c->span, c->source_at);
	}
	for (int i = 0; i < *n; i++)
		n_bytes += MARK_BYTES + span[i].n;
	return n_bytes;
}

/* Returns the excerpts in @a. If a later pass has chosen nothing, the one before it counts. */
static struct excerpts fit_excerpts(struct arena *a, const struct history *history)
{
	const struct reading *reading = history->reading;
	const int64_t room = excerpts_room(history, reading->chunk_bytes_max);
	int64_t times = reading->pass + 1, n_bytes;

	if (times > 1 && count_chosen(reading, times) == 0)
		times--;

	const int n_chosen = count_chosen(reading, times);
	struct span *span = arena_array(a, struct span, 2 * n_chosen + 1);
	struct excerpts excerpts = {.span = span};
	int n_kept = n_chosen;

	while ((n_bytes = gather(reading, times, n_kept, span, &excerpts.n)) > room && n_kept > 1)
		n_kept = (int)MAX(1, n_kept * room / n_bytes);
	excerpts.has_dropped = n_kept < n_chosen;
	return excerpts;
}

struct excerpts reading_excerpts(const struct history *history)
{
	const struct excerpts *earlier = history->job->spec.excerpts;
	struct excerpts excerpts = fit_excerpts(history->arena, history);

	/* A job that came with its excerpts no longer knows what was dropped for them. */
	excerpts.has_dropped |= earlier && earlier->has_dropped;
	return excerpts;
}

struct part reading_next_part(const struct history *history)
{
	const struct reading *reading = history->reading;
	const struct part part = part_from(history, reading->pass, reading->at);

	if (part.span.n > 0 || reading->pass == READER_PASSES_MAX - 1)
		return part;

	/* A pass that kept everything, or nothing, would do so again. */
	const int n_left = count_chosen(reading, reading->pass + 1);
	const bool may_help =
		n_left > 0 && (reading->pass == 0 || n_left < count_chosen(reading, reading->pass));
	struct arena *scratch = arena_new();
	const bool is_too_long = may_help && fit_excerpts(scratch, history).has_dropped;

	arena_free(scratch);
	return is_too_long ? part_from(history, reading->pass + 1, 0) : part;
}

/* ---- responses ---- */

static bool read_choice(const struct history *history, const struct call *call,
			const struct json *object, struct parsed_response *out, struct err *err)
{
	static const char *const keys[] = {"nonce", "passages", nullptr};
	const struct json *list = json_get(object, "passages");
	bool is_chosen[READER_CHUNKS_MAX + 1] = {false};
	const struct chunk *chunk[READER_CHUNKS_MAX + 1] = {nullptr};
	int n = 0;

	while (n < READER_CHUNKS_MAX &&
	       (chunk[n + 1] = reading_next_chunk(history->reading, call->part, chunk[n])))
		n++;
	if (!list || json_kind(list) != JSON_ARRAY)
		return format_wrong_type(object, "passages", "an array", err);
	if (!format_has_nonce(object, &call->nonce, err) || !format_has_only(object, keys, err))
		return false;
	for (size_t i = 0; i < json_size(list); i++) {
		const struct json *item = json_item(list, i);

		if (json_kind(item) != JSON_INT || json_int(item) < 1 || json_int(item) > n)
			return ERR_SET(err, false, "passages[%zu] is not a number from 1 to %d", i,
				       n);
		is_chosen[json_int(item)] = true;
	}

	struct span *span =
		arena_array(history->arena, struct span, MIN(json_size(list), (size_t)n) + 1);

	for (int no = 1; no <= n; no++)
		if (is_chosen[no])
			add_span(span, &out->n_chosen, chunk[no]->span, chunk[no]->source_at);
	out->chosen = span;
	return true;
}

bool reading_parse(const struct history *history, const struct call *call, struct str response,
		   struct parsed_response *out, struct rejection *why)
{
	struct json *object;
	struct surroundings around;
	enum shape shape;
	struct err err;
	bool is_valid = unwrap_verdict(response, &object, &around, &shape, &err);

	if (is_valid) {
		is_valid = read_choice(history, call, object, out, &err);
		json_free(object);
	}
	if (!is_valid)
		*why = rejection_of_error(history->arena, &err);
	return is_valid;
}
