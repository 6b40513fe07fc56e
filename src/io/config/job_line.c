/*
 * io/config/job_line.c - builds a job message from an input line and the caller's defaults.
 * The message is validated with the same functions that the worker uses.
 */
#include "io/config/job_line.h"

#include "base/core/array.h"
#include "base/os/clock.h"
#include "base/time/duration.h"
#include "base/time/timestamp.h"
#include "core/job/content.h"
#include "core/job/recipes.h"
#include "core/job/value_doubts.h"
#include "core/job/variables.h"
#include "core/loop/standard.h"

#include <stdlib.h>

static struct str content_id(struct arena *a, struct str line)
{
	uint8_t sha[SHA_BYTES];

	content_untitled_sha(line, sha);
	return arena_printf(a, CONTENT_ID_PREFIX "%s", arena_hex(a, sha, UUID_BYTES).p);
}

#define KEYS(...) ((const char *const[]){__VA_ARGS__, nullptr})

/* Returns the line's message, pinned to the version that job_line_read() has found for it, and to
 * @day unless that is absent. */
static struct str pinned(struct arena *a, const struct job_line *line, struct str day)
{
	const struct str values[] = {
		arena_printf(a, "\"%s\"", arena_hex(a, line->profile->sha, SHA_BYTES).p),
		line->arm.p ? arena_printf(a, "\"%.*s\"", STR_ARG(line->arm)) : str_c(nullptr),
		day.p ? json_quote(a, day) : day};

	return message_with_members(
		a, line->value, KEYS("profile_version", "profile_arm", "submission_day"), values);
}

struct str job_line_corrected_batch(struct str batch)
{
	struct str rest = batch;

	while (rest.n && rest.p[rest.n - 1] >= '0' && rest.p[rest.n - 1] <= '9')
		rest.n--;
	rest.n = rest.n < batch.n && str_ends(rest, STR_OF("-")) ? rest.n - 1 : batch.n;
	if (rest.n <= strlen(CORRECTIONS_SUFFIX) || !str_ends(rest, STR_OF(CORRECTIONS_SUFFIX)))
		return batch;
	return str_sub(rest, 0, rest.n - strlen(CORRECTIONS_SUFFIX));
}

struct str job_line_source(struct arena *a, const struct profile *profile, struct str source,
			   struct str batch)
{
	const struct str name = profile->campaign.p ? profile->campaign : source;

	if (profile->once_per != ONCE_PER_BATCH)
		return name;
	batch = job_line_corrected_batch(batch);
	return arena_printf(a, "%.*s/%.*s", STR_ARG(name.p ? name : STR_OF("")),
			    STR_ARG(batch.p ? batch : STR_OF("")));
}

bool job_line_owns_ids(const struct profile *profile)
{
	return profile && (profile->campaign.p || profile->once_per == ONCE_PER_BATCH);
}

bool job_line_is_late(struct str day, struct str today)
{
	int64_t day_s, today_s;

	return timestamp_read_day(day, &day_s) && timestamp_read_day(today, &today_s) &&
	       today_s - day_s > DAY_S;
}

/* Returns the defaults of one line, with the source that its profile calls for. */
static struct job_defaults for_line(struct arena *a, struct job_defaults d, const struct json *body,
				    const struct profile *profile)
{
	struct str batch = d.batch;

	if (!d.is_submitted || !job_line_owns_ids(profile))
		return d;
	if (!batch.p)
		batch = content_clean_batch(a, content_text(a, json_get(body, "batch")));
	d.source = job_line_source(a, profile, d.source, batch);
	return d;
}

static enum dead_reason check_source(struct arena *a, const struct job_defaults *d,
				     const struct job_line *line, struct err *err)
{
	const struct job *job = &line->job;
	const bool is_owned = d->is_submitted && job_line_owns_ids(line->profile);

	if (is_owned && line->profile->once_per == ONCE_PER_BATCH && !job->batch.p)
		return ERR_IN(err, DEAD_missing_field, "batch",
			      "missing; the profile's `once_per: batch` needs one, so add --batch "
			      "NAME");
	if (!d->source.p || str_eq(job->source, content_clean_id(a, d->source)))
		return DEAD_NONE;
	if (is_owned)
		return ERR_IN(err, DEAD_conflict, "source",
			      "is \"%.*s\", but the ids of the profile %s belong to \"%.*s\"; "
			      "remove the source",
			      STR_ARG(job->source), line->profile->name.p, STR_ARG(d->source));
	return ERR_IN(err, DEAD_conflict, "source",
		      "is \"%.*s\", but --source says \"%.*s\"; send the lines "
		      "that name a source apart, without the option",
		      STR_ARG(job->source), STR_ARG(d->source));
}

/* --batch overrides the line's batch, so that pausing it stops every job submitted with it. */
static struct str with_defaults(struct arena *a, const struct job_defaults *d,
				const struct json *body, struct str made_id)
{
	const struct {
		const char *key;
		struct str value;
	} member[] = {{"profile", message_has(body, "profile") ? str_c(nullptr) : d->profile},
		      {"batch", d->batch},
		      {"source", message_has(body, "source") ? str_c(nullptr) : d->source},
		      {"id", made_id}};
	enum { N_MEMBERS = ARRAY_LEN(member) };
	const char *replaced[N_MEMBERS + 1] = {nullptr};
	struct buf text = BUF(2 * PAYLOAD_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, nullptr, '{');
	for (int i = 0, n = 0; i < N_MEMBERS; i++) {
		if (!member[i].value.p)
			continue;
		json_put_str(&o, member[i].key, member[i].value);
		replaced[n++] = member[i].key;
	}
	json_put_members(&o, body, replaced);
	json_close(&o, '}');
	return arena_take(a, &text);
}

/* Derives the id again without the undeclared variables, so that another column in the export does
 * not make every row a new job. All arms declare the same variables. */
static void derive_id_from_declared(struct arena *a, const struct profile *profile, struct str line,
				    struct job *job)
{
	variables_select(a, job, profile);
	if (!job->is_payload_rewritten)
		return;
	job->id = content_id(a, message_with_members(a, line, KEYS("variables"), &job->originals));
	const struct str quoted = arena_printf(a, "\"%s\"", job->id.p);

	job->payload = message_with_members(a, job->payload, KEYS("id"), &quoted);
}

/* An unknown key beside one of these is probably a typo in a job message. */
static bool resembles_message(const struct json *body)
{
	return json_get(body, "profile") || json_get(body, "task") || json_get(body, "variables") ||
	       json_get(body, "sources");
}

static void explain_export(struct arena *a, struct err *err)
{
	const struct str key = arena_str(a, err_place(err));

	(void)err_set(err, ST_INVALID,
		      "is not a member of a job message; to read an export, "
		      "give the profile an `input`, or " SEE_CONVERTING);
	err_in(err, "%.*s", STR_ARG(key));
}

enum dead_reason job_line_read(struct arena *a, const struct profiles *profiles,
			       const struct job_defaults *defaults, struct str line,
			       struct job_line *out, struct err *err)
{
	struct job *job = &out->job;
	struct message m;
	enum dead_reason reason = message_read(a, &(struct record){.value = line}, &m, err);

	if (reason == DEAD_NONE && !defaults->is_reread)
		reason = message_check_size(line.n, message_has(m.body, "profile_version"), err);
	if (reason != DEAD_NONE) {
		json_free(m.doc);
		return reason;
	}
	const bool is_event = m.body != m.doc;
	const bool is_message = is_event || defaults->is_test_case || resembles_message(m.body);
	struct str name = defaults->profile;

	if (message_has(m.body, "profile"))
		name = content_text(a, json_get(m.body, "profile"));
	out->profile = name.p ? profiles_named(profiles, name, nullptr) : nullptr;
	const struct job_defaults d = for_line(a, *defaults, m.body, out->profile);

	out->has_revision = message_has(m.body, "revision");
	out->is_id_made = !is_event && !json_get(m.body, "id");
	const struct str made_id = out->is_id_made ? content_id(a, line) : str_c(nullptr);
	out->value = is_event ? arena_str(a, line) : with_defaults(a, &d, m.body, made_id);
	out->arm = str_c(nullptr);
	json_free(m.doc);
	reason = job_read(a, &(struct record){.value = out->value}, job, err);
	if (reason == DEAD_unknown_field && !is_message && err)
		explain_export(a, err);
	const enum dead_reason of_source =
		job->source.p ? check_source(a, &d, out, reason == DEAD_NONE ? err : nullptr)
			      : reason;

	if (of_source != DEAD_NONE)
		job->source = str_c(nullptr);
	if (reason == DEAD_NONE)
		reason = of_source;
	if (reason != DEAD_NONE)
		return reason;
	out->profile = profiles_named(profiles, job->profile_name, err);
	if (!out->profile) {
		err_in(err, "profile");
		return DEAD_unknown_profile;
	}
	if (out->is_id_made)
		derive_id_from_declared(a, out->profile, line, job);
	out->profile = profiles_of_job(profiles, job->profile_name, job->id, &out->arm, err);
	out->named_day = job->today;
	job->is_test_case = d.is_test_case;
	job->is_reread = d.is_reread;
	const struct str day = d.today.p ? d.today : out->named_day;

	job->today =
		day.p ? day : job_day(a, clock_unix_ms(), profiles_settings(profiles)->time_zone);
	reason = job_bind(a, job, out->profile, err);
	if (reason == DEAD_NONE)
		standard_choose(a, job, out->profile);
	out->value = job->payload;
	job_key(job, out->key);
	content_sha(out->value, out->sha);
	out->value = pinned(a, out, day);
	if (reason != DEAD_NONE || out->value.n <= MESSAGE_BYTES_MAX)
		return reason;
	/* What was added must not make a worker reject the job. */
	reason = message_read(a, &(struct record){.value = out->value}, &m, err);
	json_free(m.doc);
	return reason == DEAD_NONE && !d.is_reread ? message_check_size(out->value.n, true, err)
						   : reason;
}

bool job_line_reread(struct arena *a, struct profiles *profiles, const struct job_row *stored,
		     struct str profile_json, struct str message, struct str today,
		     struct job_line *out, struct err *err)
{
	const struct job_defaults defaults = {.today = today, .is_reread = true};
	const struct profile *profile;
	struct job before;

	if (profiles_pinned(profiles, stored->profile_sha, profile_json, &profile, err) != ST_OK ||
	    !job_load(a, stored, profile, &before, err))
		return false;
	message = value_doubts_keep_settled(a, &before, profile, message);
	if (job_line_read(a, profiles, &defaults, message, out, err) != DEAD_NONE)
		return false;
	const struct str name = variables_exposed(&before, &out->job);

	return !name.p ||
	       ERR_SET(err, false,
		       "variables.%s: was submitted as private, but models would now see "
		       "it; declare it as private again, or submit the job anew",
		       name.p);
}

struct job_row job_line_row(struct arena *a, const struct job_line *line, int64_t job_no,
			    const struct job_row *origin)
{
	struct job_row row = job_row_of(a, &line->job, line->profile);

	row.job_no = job_no;
	row.arm = line->arm;
	row.cluster = origin->cluster;
	row.topic = origin->topic;
	row.partition = origin->partition;
	row.offset = origin->offset;
	row.at_ms = clock_unix_ms();
	arc4random_buf(row.salt, SALT_BYTES);
	return row;
}
