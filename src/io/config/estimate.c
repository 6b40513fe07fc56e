/*
 * io/config/estimate.c - prices a job's real prompts at the rates of earlier jobs, or at assumed
 * ones.
 */
#include "io/config/estimate.h"

#include "base/os/clock.h"
#include "core/check/schema.h"
#include "core/job/cost.h"
#include "core/job/excerpts.h"
#include "core/loop/cap.h"
#include "core/loop/loop.h"

#include <math.h>
#include <string.h>
#include <sys/param.h>

enum { BYTES_PER_TOKEN = 4, PERCENT = 100 };
enum { CACHED_TOKENS_MIN = 1024 }; /* providers do not cache a shorter prefix */

/* A draft is a short email, which takes more tokens in Japanese. A profile that allows much more is
 * meant for texts that grow with their material. */
enum { EMAIL_TOKENS = 130, JAPANESE_EMAIL_TOKENS = 200 };
enum { LIMITS_PER_DRAFT = 10, MATERIAL_PER_TOKEN = 4, CELL_TOKENS = 2 };
enum { SCALAR_TOKENS = 3, STRING_TOKENS = 20, USUAL_ITEMS = 3 }; /* of a typed draft */
enum { CRITIQUE_TOKENS = 100, CHOICE_TOKENS = 50 };
enum { CHOSEN_ONE_IN = 10 };  /* of the sources that are read in parts, as far as that fits */
enum { ISSUES_TOKENS = 300 }; /* what a refiner reads besides the task and the draft */

/* The assumed rates count as this many jobs, so that one unusual job does not set them. */
enum { ASSUMED_JOBS = 1 };
enum { GROUP_PERCENT = 5 }; /* by which the messages of a group differ from its first */

/* ---- earlier jobs ---- */

static int64_t sum_of(const struct json *sums, const char *key)
{
	int64_t sum = 0;

	(void)json_get_int(sums, key, 0, INT64_MAX, &sum);
	return sum;
}

static struct estimate_rates read_rates(const struct json *sums)
{
	struct estimate_rates rates = {.n_jobs = sum_of(sums, "jobs"),
				       .draft_bytes = sum_of(sums, "draft_bytes")};

	for (int role = 0; role < N_ROLES; role++) {
		const struct json *calls = json_get(json_get(sums, "roles"), role_names[role]);

		rates.n_calls[role] = sum_of(calls, "n");
		rates.usage[role] = (struct usage){.in = sum_of(calls, "in"),
						   .cached = sum_of(calls, "cached"),
						   .out = sum_of(calls, "out")};
	}
	return rates;
}

struct estimate_past estimate_read_past(struct str usual_calls)
{
	struct estimate_past past = {0};
	struct json *kinds;

	if (!usual_calls.p || json_read(usual_calls, &kinds, &(struct err){0}) != JSON_OK)
		return past;
	past.written = read_rates(json_get(kinds, "written"));
	past.supplied = read_rates(json_get(kinds, "supplied"));
	json_free(kinds);
	return past;
}

/* ---- the size of a job ---- */

/* Returns the bytes of the prompt. */
static int64_t measure_prompt(struct job_size *size, const struct history *history, enum role role)
{
	const struct call call = {.role = role,
				  .want = role == ROLE_CRITIC ? WANT_CRITIQUE : WANT_DRAFT,
				  .model = profile_model(history->profile, role),
				  .draft_no = history->n_draft - 1};
	struct prompt prompt = PROMPT;
	const int64_t n_bytes = prompt_bytes(history, &call, &prompt);
	const int64_t system = cost_usual_tokens(buf_view(&prompt.system));

	size->prompt[role] = system + cost_usual_tokens(buf_view(&prompt.user)) +
			     cost_usual_tokens(buf_view(&prompt.schema));
	size->cacheable[role] = system >= CACHED_TOKENS_MIN ? system : 0;
	prompt_release(&prompt);
	return MIN(n_bytes, PROMPT_BYTES_MAX);
}

/* Returns the tokens of a usual value with its keys and punctuation, up to @limit. */
static int64_t value_tokens(const struct schema *s, int64_t limit)
{
	int64_t n = SCALAR_TOKENS;

	if (!s)
		return STRING_TOKENS;
	if (s->types & SCHEMA_STRING && !s->n_choice && !s->n_branch)
		n += MAX(s->min_length / BYTES_PER_TOKEN,
			 MIN(s->max_length / BYTES_PER_TOKEN, STRING_TOKENS));
	for (int i = 0; i < s->n_member; i++)
		n += cost_usual_tokens(s->member[i].name) +
		     value_tokens(s->member[i].schema, limit);
	for (int i = 0; i < s->n_prefix_item; i++)
		n += value_tokens(s->prefix_item[i], limit);
	if (s->item || s->other_member)
		n += MAX(MIN(s->min_items, limit), MIN(s->max_items, USUAL_ITEMS)) *
		     value_tokens(s->item ? s->item : s->other_member, limit);
	for (int i = 0; i < s->n_branch; i++) {
		const int64_t branch = value_tokens(s->branch[i], limit);

		n = MAX(n, branch);
	}
	return MIN(n, limit);
}

static void measure_draft(struct job_size *size, const struct job *job)
{
	const struct job_spec *spec = &job->spec;
	const int64_t limit = size->profile->max_output_tokens[ROLE_GENERATOR];
	const int64_t email = spec->language == LANG_JA ? JAPANESE_EMAIL_TOKENS : EMAIL_TOKENS;
	const int64_t usual =
		size->profile->schema ? value_tokens(size->profile->schema, limit) : email;
	int64_t material = 0;

	for (int i = 0; i < job->n_draft_part; i++)
		size->draft += cost_usual_tokens(job->draft[i].value);
	if (size->has_draft)
		return;
	for (int i = 0; i < spec->n_source; i++)
		material += cost_usual_tokens(spec->sources[i].text);
	for (int i = 0; i < spec->n_variable; i++)
		if (memchr(spec->variable[i].name.p, '[', spec->variable[i].name.n))
			size->table += cost_usual_tokens(spec->variable[i].value) + CELL_TOKENS;
	const int64_t prose = MIN(usual + material / MATERIAL_PER_TOKEN, limit / LIMITS_PER_DRAFT);

	size->draft = MIN(MAX(usual, prose) + size->table, limit);
}

/* What a budget reserves for a call, with the output cap that the loop would give it. */
static int64_t reserve_of(const struct history *history, enum role role, int64_t n_bytes)
{
	const struct limits *limits = &history->job->limits;
	const struct model *model = profile_model(history->profile, role);
	const int64_t by_tokens = limits->max_total_tokens - cost_estimate_tokens(model, n_bytes);
	const int64_t by_money = cost_affordable_output_tokens(
		model, n_bytes, limits->max_cost_micro_usd, clock_unix_ms());
	struct call call = {.role = role,
			    .want = role == ROLE_REFINER ? WANT_EDITS : WANT_DRAFT,
			    .model = model};

	cap_fit(history, by_tokens, by_money, MIN(by_tokens, by_money), &call);
	return cost_bound_micro_usd(model, n_bytes, call.max_output_tokens, clock_unix_ms());
}

/* A refiner's prompt has the critic's instructions in other words, so it is about as long. */
static void measure_reserves(struct job_size *size, const struct history *history,
			     int64_t task_bytes, int64_t critic_bytes)
{
	const int64_t fix_bytes = MAX(task_bytes, critic_bytes) + size->draft * BYTES_PER_TOKEN;

	size->draft_reserve = size->fix_reserve = reserve_of(history, ROLE_GENERATOR, task_bytes);
	if (profile_has_role(size->profile, ROLE_REFINER))
		size->fix_reserve =
			MAX(size->draft_reserve, reserve_of(history, ROLE_REFINER, fix_bytes));
}

/* Returns a job with the start of each source, in place of @n_bytes of excerpts. */
static const struct job *with_shorter_sources(struct arena *a, const struct job *whole,
					      int64_t n_bytes)
{
	struct job *job = memcpy(arena_alloc(a, sizeof(*job)), whole, sizeof(*job));
	struct source *source = arena_array(a, struct source, job->spec.n_source);
	const size_t n_all = (size_t)sources_bytes(&job->spec);

	for (int i = 0; i < job->spec.n_source; i++) {
		source[i] = job->spec.sources[i];
		source[i].text =
			str_cut(source[i].text, source[i].text.n * (size_t)n_bytes / n_all);
	}
	job->spec.sources = source;
	job->spec.excerpts = nullptr;
	return job;
}

/* Prices the first pass, and returns what one of its calls reserves. */
static int64_t measure_reading(struct job_size *size, const struct history *history,
			       const struct job_spec *whole)
{
	const struct call call = {.role = ROLE_READER,
				  .want = WANT_PASSAGES,
				  .model = profile_model(size->profile, ROLE_READER),
				  .draft_no = -1};
	const int64_t n_parts = size->reading.n_parts;
	const int64_t frame_bytes = prompt_bytes(history, &call, nullptr);
	struct usage usage = {.in = frame_bytes / BYTES_PER_TOKEN, .out = CHOICE_TOKENS};

	for (int i = 0; i < whole->n_source; i++)
		usage.in += cost_usual_tokens(whole->sources[i].text) / n_parts;
	size->reading_micro_usd = n_parts * cost_micro_usd(call.model, usage, clock_unix_ms());
	return reserve_of(history, ROLE_READER, frame_bytes + sources_bytes(whole) / n_parts);
}

struct job_size estimate_size(const struct job *whole, const struct profile *profile)
{
	struct job_size size = {.profile = profile,
				.limits = whole->limits,
				.has_draft = whole->n_draft_part > 0,
				.reading = reading_forecast(whole, profile)};
	const int64_t all = sources_bytes(&whole->spec);
	const int64_t most = MIN(all, size.reading.room);
	const int64_t shown = size.reading.n_parts ? MIN(all / CHOSEN_ONE_IN, most)
						   : sources_shown_bytes(&whole->spec);
	const int64_t spare = MAX(most - shown, 0); /* more may be chosen than is assumed */
	struct arena *a = arena_new();
	const struct job *job = shown < all ? with_shorter_sources(a, whole, shown) : whole;
	struct history history = *loop_history(loop_new(a, job, profile));
	struct draft empty = draft_of_answer(&(struct answer){.text = STR("")});
	const int64_t task_bytes = measure_prompt(&size, &history, ROLE_GENERATOR);
	const int64_t reader_reserve =
		size.reading.n_parts ? measure_reading(&size, &history, &whole->spec) : 0;
	int64_t critic_bytes = 0;

	size.prompt[ROLE_REFINER] = size.prompt[ROLE_GENERATOR] + ISSUES_TOKENS;
	size.cacheable[ROLE_REFINER] = size.cacheable[ROLE_GENERATOR];
	history_add_draft(&history, &empty);
	if (profile_has_role(profile, ROLE_CRITIC))
		critic_bytes = measure_prompt(&size, &history, ROLE_CRITIC);
	measure_draft(&size, job);
	measure_reserves(&size, &history, task_bytes + spare, critic_bytes + spare);
	size.fix_reserve = MAX(size.fix_reserve, reader_reserve);
	arena_free(a);
	return size;
}

/* ---- its calls ---- */

static const struct estimate_rates *rates_for(const struct job_size *size,
					      const struct estimate_past *past)
{
	static const struct estimate_rates none;

	if (!past)
		return &none;
	return size->has_draft ? &past->supplied : &past->written;
}

static double assumed_calls(const struct job_size *size, enum role role)
{
	const bool may_fix = profile_has_role(size->profile, ROLE_REFINER) &&
			     size->limits.max_repairs + size->limits.max_refinements > 0;
	const double n_drafts = size->has_draft ? 0 : (double)size->profile->candidates;
	const double n_fixes = may_fix ? 1.0 / ESTIMATE_FIXED_ONE_IN : 0;

	if (role == ROLE_CRITIC)
		return (n_drafts > 1 ? LOOP_COMPARISONS : 0) + 1 + n_fixes;
	return role == ROLE_GENERATOR ? n_drafts : n_fixes;
}

double estimate_calls(const struct job_size *size, const struct estimate_past *past, enum role role)
{
	const struct estimate_rates *rates = rates_for(size, past);
	const double assumed = assumed_calls(size, role);
	const double seen = ((double)rates->n_calls[role] + ASSUMED_JOBS * assumed) /
			    (double)(rates->n_jobs + ASSUMED_JOBS);

	if (!profile_has_role(size->profile, role))
		return 0;
	/* The profile may have had fewer candidates. */
	return role == ROLE_GENERATOR ? fmax(seen, assumed) : seen;
}

static int64_t usual_draft_tokens(const struct estimate_rates *rates)
{
	return MAX(rates->draft_bytes / MAX(rates->n_jobs, 1) / BYTES_PER_TOKEN, 1);
}

/* As long as the earlier drafts, unless this job has less to write about, or longer lists. */
static int64_t draft_tokens(const struct job_size *size, const struct estimate_rates *rates)
{
	const int64_t n_calls = rates->n_calls[ROLE_GENERATOR];

	if (size->has_draft || !n_calls)
		return size->draft;
	const int64_t usual = usual_draft_tokens(rates);
	const int64_t usual_prompt = MAX(rates->usage[ROLE_GENERATOR].in / n_calls, 1);
	const int64_t in_proportion = usual * size->prompt[ROLE_GENERATOR] / usual_prompt;

	if (size->table > usual)
		return size->draft;
	return MIN(usual, MAX(in_proportion, size->draft));
}

/* A writer's response grows and shrinks with the draft, but its reasoning does not. */
static int64_t output_tokens(const struct estimate_rates *rates, enum role role, int64_t draft)
{
	if (!rates->n_calls[role] && role == ROLE_CRITIC)
		return CRITIQUE_TOKENS;
	if (!rates->n_calls[role])
		return role == ROLE_GENERATOR ? draft : draft / 2; /* most fixes are edits */
	const int64_t out = rates->usage[role].out / rates->n_calls[role];
	const int64_t usual = usual_draft_tokens(rates), text = MIN(out, usual);

	return role == ROLE_CRITIC ? out : out - text + text * draft / usual;
}

static struct usage usage_of(const struct job_size *size, const struct estimate_past *past,
			     enum role role)
{
	const struct estimate_rates *rates = rates_for(size, past);
	const int64_t draft = draft_tokens(size, rates), n_calls = rates->n_calls[role];
	struct usage usage = {.in = size->prompt[role] + (role == ROLE_GENERATOR ? 0 : draft),
			      .cached = size->cacheable[role],
			      .out = output_tokens(rates, role, draft)};

	if (n_calls)
		usage.cached = MIN(usage.cached, rates->usage[role].cached / n_calls);
	return usage;
}

/* ---- its cost ---- */

int64_t estimate_call_cost(const struct job_size *size, const struct estimate_past *past,
			   enum role role, bool batch_api)
{
	const struct model *model = profile_model(size->profile, role);
	const int64_t list = cost_micro_usd(model, usage_of(size, past, role), clock_unix_ms());
	const enum discount discount =
		batch_api && role != ROLE_CRITIC ? model_discount(model) : DISCOUNT_NONE;

	if (discount == DISCOUNT_BATCH)
		return cost_at_batch_price(list);
	if (discount == DISCOUNT_FLEX || model->tier == TIER_FLEX)
		return list * model->flex_price_percent / PERCENT;
	return list;
}

int64_t estimate_cost(const struct job_size *size, const struct estimate_past *past, bool batch_api)
{
	double cost = (double)size->reading_micro_usd;

	for (enum role role = 0; role < N_ROLES; role++)
		cost += estimate_calls(size, past, role) *
			(double)estimate_call_cost(size, past, role, batch_api);
	return MIN(llround(cost), size->limits.max_cost_micro_usd);
}

/* ---- many jobs ---- */

static bool is_member(const struct size_group *group, const struct job_line *line)
{
	const size_t margin = group->n_bytes * GROUP_PERCENT / PERCENT;

	return group->size.profile == line->profile && group->language == line->job.spec.language &&
	       group->size.has_draft == (line->job.n_draft_part > 0) &&
	       line->value.n + margin >= group->n_bytes && line->value.n <= group->n_bytes + margin;
}

struct size_group *estimate_add(struct arena *a, struct size_group **groups,
				const struct job_line *line)
{
	struct size_group *group = *groups;

	while (group && !is_member(group, line))
		group = group->next;
	if (!group) {
		group = arena_alloc(a, sizeof(*group));
		*group = (struct size_group){.size = estimate_size(&line->job, line->profile),
					     .n_bytes = line->value.n,
					     .language = line->job.spec.language,
					     .next = *groups};
		*groups = group;
	}
	group->n_jobs++;
	return group;
}

int64_t estimate_total(const struct size_group *group, const struct estimate_past *past,
		       bool batch_api)
{
	double total = 0;

	for (; group; group = group->next)
		total += (double)group->n_jobs *
			 (double)estimate_cost(&group->size, past, batch_api);
	return llround(fmin(total, COST_MAX));
}

int64_t estimate_assumed_tokens(const struct size_group *group, const struct estimate_past *past)
{
	int64_t longest = 0;

	for (; group; group = group->next)
		if (!rates_for(&group->size, past)->n_jobs)
			longest = MAX(longest, group->size.draft);
	return longest;
}
