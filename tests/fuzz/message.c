/*
 * tests/fuzz/message.c - mutates Kafka records. Any input must produce either a dead-letter reason
 * or a valid job.
 */
#include "../lib/fuzz.h"
#include "../lib/loop_case.h"
#include "core/record/row.h"
#include "mapping/mapping.h"

static const struct str corpus[] = {
	STR("{\"id\":\"order-1/welcome\",\"profile\":\"letter\",\"source\":\"crm\",\"revision\":2,\"task\":\"Welcome them.\","
	    "\"language\":\"ja-JP\",\"variables\":{\"customer\":\"山田様\",\"plan\":\"Gold\"},\"constraints\":[\"Be brief.\"],"
	    "\"checks\":[{\"name\":\"n\",\"type\":\"must_include\",\"variables\":[\"customer\"],\"values\":[\"42\"]}]}"),
	STR("{\"id\":\"a\",\"profile\":\"letter\",\"sources\":[{\"id\":\"terms\",\"text\":\"14 days.\"}],\"limits\":{\"max_refinements\":0,"
	    "\"max_total_tokens\":40000,\"max_cost_usd\":0.09,\"max_active_ms\":1000},\"stakes\":\"high\",\"not_after\":\"2026-12-01T09:00:00+09:00\","
	    "\"batch\":\"b\",\"tenant\":\"t\",\"data_subject\":\"s\",\"tags\":[\"x\",\"y\"]}"),
	STR("{\"id\":\"a\",\"profile\":\"letter\",\"checks\":[{\"name\":\"w\",\"type\":\"words\",\"min\":1,\"max\":9,\"hard\":false,"
	    "\"severity\":3},{\"name\":\"r\",\"type\":\"urls\",\"hosts\":[\"example.com\"]},"
	    "{\"name\":\"f\",\"type\":\"forbidden\",\"terms\":[\"絶対\",\"free\"]},{\"name\":\"j\",\"type\":\"json\"}]}"),
	STR("{\"specversion\":\"1.0\",\"id\":\"e-1\",\"source\":\"/crm\",\"type\":\"job\",\"time\":\"2026-11-30T00:00:00Z\",\"n\":7,"
	    "\"yes\":true,\"traceparent\":\"00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01\","
	    "\"data\":{\"profile\":\"letter\",\"task\":\"x\",\"limits\":{\"max_total_tokens\":1.0}}}"),
	STR("{\"profile\":\"letter\",\"stakes\":\"low\",\"variables\":{}}"),
	STR("\0\0\0\0\1{\"schema\":{\"type\":\"struct\"},\"payload\":{\"id\":1,\"profile\":\"letter\"}}"),
	STR("\xEF\xBB\xBF{\"id\":\"a\",\"profile\":\"nobody\"} "),
};

static const struct str keys[] = {
	STR("ce_id"),	       STR("ce_source"),    STR("ce_type"), STR("ce_specversion"),
	STR("ce_traceparent"), STR("traceparent"),  STR("ce_"),	    STR("ce_あ"),
	STR("ce_\xFF"),	       STR("content-type"), STR("ce_id"),
};
static const struct str values[] = {
	STR("1.0"),
	STR("e-1"),
	STR(""),
	STR("a\0b"),
	STR("\xC3\x28"),
	STR("あ"),
	STR("00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"),
	STR("00-00000000000000000000000000000000-b7ad6b7169203331-01"),
	{NULL, 0},
};

static struct arena *kept; /* shared by all rounds */
static const struct profile *profile;

static struct record any_record(struct fuzz *f)
{
	struct header *header = arena_array(f->a, struct header, 80);
	struct record record = {.header = header, .topic = STR("jobs")};
	int most = fuzz_chance(f, 5) ? 80 : 4;

	record.n_header = fuzz_chance(f, 50) ? fuzz_draw(f, most) : 0;
	for (int i = 0; i < record.n_header; i++) {
		header[i].key = FUZZ_PICK(f, keys);
		header[i].value = FUZZ_PICK(f, values);
		if (most > 4)
			header[i].key = arena_printf(f->a, "ce_k%d", i);
	}
	record.value = fuzz_mutate(f, corpus, sizeof(corpus) / sizeof(*corpus));
	if (fuzz_chance(f, 1))
		record.value = (struct str){NULL, 0};
	return record;
}

static bool is_text(struct str s)
{
	return !s.p || (text_is_utf8(s) && !memchr(s.p, 0, s.n));
}

/* The job must be storable in the database and stay within the limits of its schema. */
static void check_job(struct fuzz *f, const struct job *job)
{
	const struct str text[] = {job->source,	      job->id,	       job->profile_name,
				   job->spec.task,    job->batch,      job->tenant,
				   job->data_subject, job->attributes, job->traceparent};

	for (size_t i = 0; i < sizeof(text) / sizeof(*text); i++)
		FUZZ_TRUE(f, is_text(text[i]));
	FUZZ_TRUE(f, job->id.n >= 1 && job->id.n <= JOB_ID_BYTES_MAX);
	FUZZ_TRUE(f, job->source.p && job->source.n <= JOB_ID_BYTES_MAX);
	FUZZ_TRUE(f, job->profile_name.n >= 1);
	FUZZ_TRUE(f, job->revision >= 0 && job->not_after_ms >= 0);
	FUZZ_TRUE(f, job->spec.n_check <= CHECKS_MAX && job->n_tag <= JOB_TAGS_MAX);
	FUZZ_TRUE(f, !job->traceparent.p ||
			     str_eq(traceparent_read(job->traceparent), job->traceparent));
	for (int i = 0; i < job->spec.n_variable; i++)
		FUZZ_TRUE(f, is_text(job->spec.variable[i].name) &&
				     is_text(job->spec.variable[i].value));
}

/*
 * Attributes are copied into every event, so they must be canonical JSON, contain only strings, and
 * use none of our member names.
 */
static void check_attributes(struct fuzz *f, struct str attributes)
{
	struct buf canonical = BUF(ATTRIBUTES_BYTES_MAX);
	const struct json *value;
	struct json *doc;
	struct str key;
	struct err err;

	FUZZ_TRUE(f, json_read(attributes, &doc, &err) == JSON_OK);
	FUZZ_TRUE(f, json_canonical(doc, &canonical) == ST_OK &&
			     str_eq(buf_view(&canonical), attributes));
	for (size_t i = 0; json_member(doc, i, &key, &value); i++) {
		FUZZ_TRUE(f, json_kind(value) == JSON_STRING);
		FUZZ_TRUE(f, !str_is(key, "id") && !str_is(key, "source") &&
				     !str_is(key, "traceparent"));
	}
	buf_release(&canonical);
	json_free(doc);
}

/* A job that is stored and read back must be the same. */
static void check_stored(struct fuzz *f, const struct job *job)
{
	struct job again;
	struct err err;

	const struct job_row row = {.payload = job->payload,
				    .stakes = str_c(stakes_names[job->stakes]),
				    .source = job->source,
				    .id = job->id,
				    .revision = job->revision,
				    .attributes = job->attributes,
				    .traceparent = job->traceparent};
	FUZZ_TRUE(f, job_load(f->a, &row, profile, &again, &err));
	uint8_t key[UUID_BYTES], key_again[UUID_BYTES];
	job_key(job, key);
	job_key(&again, key_again);
	FUZZ_TRUE(f, memcmp(key, key_again, UUID_BYTES) == 0);
	FUZZ_TRUE(f, str_eq(again.spec.task, job->spec.task) &&
			     again.spec.n_check == job->spec.n_check);
	FUZZ_TRUE(f, str_eq(again.attributes, job->attributes));
	FUZZ_TRUE(f, again.not_after_ms == job->not_after_ms && again.stakes == job->stakes);
}

static void a_record_is_a_job_or_has_a_reason(struct fuzz *f)
{
	struct record record = any_record(f);
	struct err err = {0};
	struct job job;
	enum dead_reason reason = job_read(f->a, &record, &job, &err);

	if (reason != DEAD_NONE) {
		FUZZ_TRUE(f, reason <= DEAD_out_of_range && err.text[0]);
		FUZZ_TRUE(f, text_is_utf8(str_c(err.text)));
		FUZZ_TRUE(f, is_text(job.id) && is_text(job.source));
		return;
	}
	check_job(f, &job);
	if (job.attributes.p)
		check_attributes(f, job.attributes);
	reason = job_bind(f->a, &job, profile, &err);
	FUZZ_TRUE(f, reason == DEAD_NONE || reason == DEAD_limits_loosened ||
			     reason == DEAD_out_of_range || reason == DEAD_missing_field);
	if (reason != DEAD_NONE)
		return;
	check_job(f, &job);
	check_stored(f, &job);
	const struct limits *own = &job.limits, *most = &profile->limits;
	FUZZ_TRUE(f, own->max_refinements >= 0 && own->max_refinements <= most->max_refinements);
	FUZZ_TRUE(f, own->max_total_tokens >= 1 && own->max_total_tokens <= most->max_total_tokens);
	FUZZ_TRUE(f, own->max_cost_micro_usd >= 1 &&
			     own->max_cost_micro_usd <= most->max_cost_micro_usd);
	FUZZ_TRUE(f, own->max_active_ms >= 1 && own->max_active_ms <= most->max_active_ms);
	FUZZ_TRUE(f, job.stakes >= profile->stakes && job.stakes_source.n > 0);
}

static const struct str events[] = {
	STR("{\"schema\":{\"type\":\"struct\",\"fields\":[{\"field\":\"after\",\"fields\":["
	    "{\"field\":\"id\",\"name\":\"org.apache.kafka.connect.data.Decimal\",\"parameters\":{\"scale\":\"2\"}},"
	    "{\"field\":\"at\",\"name\":\"io.debezium.time.MicroTimestamp\"},"
	    "{\"field\":\"v\",\"items\":{\"name\":\"io.debezium.data.VariableScaleDecimal\"}}]}]},"
	    "\"payload\":{\"op\":\"u\",\"after\":{\"id\":\"z8c=\",\"at\":1529507596945104,"
	    "\"v\":[{\"scale\":-3,\"value\":\"AJw=\"}]}}}"),
	STR("\0\0\0\0\1{\"op\":\"u\",\"after\":{\"id\":7,\"at\":\"a:b\",\"v\":{\"w\":[1.50,null]}}}"),
	STR("{\"schema\":null,\"payload\":\"{\\\"op\\\":\\\"d\\\",\\\"after\\\":null}\"}"),
	STR("{\"op\":\"u\",\"after\":\"{\\\"id\\\":1,\\\"at\\\":2}\"}"),
};

/* Whatever the event says, the message is JSON with the mapping's own profile and source. */
static void an_event_is_mapped_skipped_or_invalid(struct fuzz *f)
{
	const struct mapping mapping = {
		.profile = STR("letter"),
		.source = STR("crm"),
		.id = (const struct str[]){STR("/after/id"), STR("/after/at")},
		.n_id = 2,
		.variable = &(struct mapped_variable){STR("v"), STR("/after/v")},
		.n_variable = 1,
		.filter = &(struct condition){STR("/op"), STR("u")},
		.n_filter = 1,
	};
	const struct mapping_input input = {
		.value = fuzz_mutate(f, events, sizeof(events) / sizeof(*events))};
	struct mapping_result out;
	struct err err = {0};
	struct json *doc;
	const enum mapping_verdict verdict = mapping_apply(f->a, &mapping, &input, &out, &err);

	FUZZ_TRUE(f, (verdict == MAPPING_INVALID) == (out.reason != DEAD_NONE));
	FUZZ_TRUE(f, verdict == MAPPING_JOB ? out.message.p != NULL : err.text[0] != 0);
	if (!out.message.p)
		return;
	FUZZ_TRUE(f, verdict != MAPPING_SKIP);
	if (json_read_exact(out.message, &doc, &err) != JSON_OK) {
		/* The error names the limit on the depth or on the number of values. */
		FUZZ_TRUE(f, strstr(err.text, " 64 ") || strstr(err.text, " 10000 "));
		return;
	}
	FUZZ_TRUE(f, str_is(json_str(json_get(doc, "profile")), "letter"));
	FUZZ_TRUE(f, str_is(json_str(json_get(doc, "source")), "crm"));
	FUZZ_TRUE(f, json_size(doc) == (json_get(doc, "id") ? 4 : 3));
	FUZZ_TRUE(f, verdict != MAPPING_JOB || json_get(doc, "id"));
	json_free(doc);
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"a record is a job or has a reason", a_record_is_a_job_or_has_a_reason, 12000},
		{"an event is mapped skipped or invalid", an_event_is_mapped_skipped_or_invalid,
		 6000},
	};

	kept = arena_new();
	profile = case_profile(
		kept,
		case_patch(
			kept, case_file(kept, "tests/data/profile.json"),
			STR_OF("{\"stakes_rules\":[{\"variable\":\"customer\",\"one_of\":[\"3\"],"
			       "\"stakes\":\"high\"}]}")));
	int status = FUZZ_MAIN(tests);
	arena_free(kept);
	return status;
}
