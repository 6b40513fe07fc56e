/*
 * core/job/read.c - parses and validates a job message.
 *
 * `submit` and the worker both use it, so they reject the same jobs. The table job_rows checks the
 * type and the range of each member, and the functions below it apply the rules that involve
 * several members. config/schema/job.schema.json documents the members for senders, and
 * tests/e2e/worker/test_message_schemas.py tests that it agrees with the table.
 */
#include "bind.h"

#include "base/locale/locale.h"
#include "base/number/decimal.h"
#include "base/text/text.h"
#include "base/time/timestamp.h"
#include "core/job/content.h"
#include "core/job/excerpts.h"
#include "core/job/given.h"
#include "core/job/kept.h"
#include "core/job/value_doubts.h"

#define EXACT_INTEGER_MAX ((INT64_C(1) << 53) - 1) /* exact in every JSON parser */

enum { NAME_CHARACTERS_MAX = 100, ARM_BYTES_MAX = 40 };
enum { LANGUAGE_NAME_MAX = 64, TIME_BYTES_MAX = 64 };
enum { LITERAL_CHARACTERS_MAX = 200 };
enum { CONSTRAINTS_MAX = 100, CONSTRAINT_CHARACTERS_MAX = 2000 };

/* The job, plus the message members that need further processing. */
struct body {
	struct job job;
	struct str id, source, replaces, task, language;
	const struct node *draft, *submitted_draft; /* given_read() reads them as JSON */
};

/* ---- the types of the members ---- */

static bool read_label(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	if (node->kind == NODE_LITERAL && !field_is_json_integer(node))
		return field_wrong_type(r);
	return as_text.read(r, row, node, member);
}

/* Blanks around the key would hide the job from an erasure. */
static bool read_subject(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	struct str *key = member;

	if (!read_label(r, row, node, member))
		return false;
	*key = text_trim(*key).n ? arena_str(r->a, text_trim(*key)) : str_c(nullptr);
	return true;
}

/* Ids are compared as strings, so 7.0 and 7 would be different jobs. */
static bool read_id(struct field_reader *r, const struct field_row *row, const struct node *node,
		    void *member)
{
	if (field_is_json_integer(node) && strpbrk(node->text.p, ".eE"))
		return field_reject(
			r, node, nullptr,
			"has a decimal point or an exponent; use an integer or a string");
	return read_label(r, row, node, member);
}

static bool read_version(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	uint8_t *sha = arena_alloc(r->a, SHA_BYTES);

	*(const uint8_t **)member = sha;
	return hex_read(node->text, sha, SHA_BYTES);
}

static bool read_time(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	return node->text.n <= TIME_BYTES_MAX && timestamp_read(node->text, member);
}

static bool read_day(struct field_reader *r, const struct field_row *row, const struct node *node,
		     void *member)
{
	return timestamp_is_day(node->text) && as_text.read(r, row, node, member);
}

/* Only the profile knows what the variables mean, so they are kept as JSON until binding. */
static bool read_variables(struct field_reader *r, const struct field_row *row,
			   const struct node *node, void *member)
{
	return true;
}

/* A string is shorthand for an issue with only a suggestion. */
static bool read_issue(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	struct given_issue *issue = member;

	issue->snippet = STR_OF("");
	if (node->kind == NODE_STRING)
		return as_text.read(r, row, node, &issue->suggestion);
	return field_read(r, row->rows, node, issue);
}

static bool read_batch(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	struct node clean = *node;

	if (!as_text.read(r, row, node, member))
		return false;
	clean.text = content_clean_batch(r->a, node->text);
	if (!clean.text.n)
		return field_reject(r, node, nullptr, "is blank; name a batch, or omit this field");
	return as_text.read(r, row, &clean, member); /* normalization can make it longer */
}

static const struct field_type as_batch = {"string", FIELD_TEXT_KINDS, .read = read_batch};
static const struct field_type as_label = {"value", NODE_STRING | NODE_LITERAL, .read = read_label,
					   .syntax = "string or integer"};
static const struct field_type as_subject = {"value", NODE_STRING | NODE_LITERAL,
					     .read = read_subject, .syntax = "string or integer"};
static const struct field_type as_id = {"value", NODE_STRING | NODE_LITERAL, .read = read_id,
					.syntax = "string or integer"};
static const struct field_type as_version = {"string", NODE_STRING, .read = read_version,
					     .syntax = "64 hexadecimal digits"};
static const struct field_type as_time = {"timestamp", NODE_STRING, .read = read_time,
					  .syntax = "RFC 3339, such as 2026-11-30T12:00:00Z"};
static const struct field_type as_day = {"date", NODE_STRING, .read = read_day,
					 .syntax = "a date, such as 2026-11-30"};
static const struct field_type as_variables = {"map", NODE_MAP, .read = read_variables};
static const struct field_type as_issue = {"issue", NODE_STRING | NODE_MAP, .read = read_issue,
					   .syntax = "a string, or a map with a suggestion"};

/* ---- the members ---- */

static const struct field_row source_rows[] = {
	{"id", &as_text, MEMBER(struct source, id), CHARACTERS(JOB_ID_BYTES_MAX), .required = true},
	{"text", &as_text, MEMBER(struct source, text), .may_be_empty = true, .required = true},
	{"title", &as_text, MEMBER(struct source, title), .may_be_empty = true},
	{"first_page", &as_integer, MEMBER(struct source, first_page), RANGE(1, 1000000)},
	{0},
};

static const struct field_row issue_rows[] = {
	{"field", &as_text, MEMBER(struct given_issue, field)},
	{"snippet", &as_text, MEMBER(struct given_issue, snippet)},
	{"suggestion", &as_text, MEMBER(struct given_issue, suggestion), .required = true},
	{0},
};

/* Accepts floating-point output such as 1e-05 or 0.30000000000000004, and rounds it down. */
static bool read_usd(struct field_reader *r, const struct field_row *row, const struct node *node,
		     void *member)
{
	int64_t *micro_usd = member;
	struct decimal number;

	if (str_is(node->text, "true") || str_is(node->text, "false"))
		return field_wrong_type(r);
	return decimal_read(node->text, &number) &&
	       decimal_to_scaled(&number, ONE_USD, micro_usd) && *micro_usd >= row->min &&
	       *micro_usd <= row->max;
}

static const struct field_type as_usd = {"number", NODE_LITERAL, .read = read_usd};

static const struct field_row limit_rows[] = {
	{"max_repairs", &as_integer, MEMBER(struct limits, max_repairs), RANGE(0, REPAIRS_MAX)},
	{"max_refinements", &as_integer, MEMBER(struct limits, max_refinements),
	 RANGE(0, REFINEMENTS_MAX)},
	{"max_total_tokens", &as_integer, MEMBER(struct limits, max_total_tokens),
	 RANGE(1, EXACT_INTEGER_MAX)},
	{"max_cost_usd", &as_usd, MEMBER(struct limits, max_cost_micro_usd), .scale = ONE_USD,
	 RANGE(1, 1000000 * ONE_USD)},
	{"max_active_ms", &as_integer, MEMBER(struct limits, max_active_ms),
	 RANGE(1, EXACT_INTEGER_MAX)},
	{0},
};

#define BODY(member) MEMBER(struct body, member)

static const struct field_row stored_rows[] = {
	{KEPT_MEMBER, &as_kept, BODY(job.kept)},
	{SUBMITTED_DRAFT_MEMBER, &as_node, BODY(submitted_draft)},
	{DOUBT_MEMBER, &as_text, BODY(job.returned_for)},
	{EXCERPTS_MEMBER, &as_text, BODY(job.excerpts)},
	/* A message has the members from here on. */
	{"id", &as_id, BODY(id), .max = JOB_ID_BYTES_MAX}, /* or in the CloudEvents envelope */
	{"source", &as_text, BODY(source), .max = JOB_ID_BYTES_MAX},
	{"revision", &as_integer, BODY(job.revision), RANGE(0, JOB_REVISION_MAX)},
	{"replaces", &as_text, BODY(replaces)},
	{"profile", &as_text, BODY(job.profile_name), CHARACTERS(NAME_CHARACTERS_MAX),
	 .required = true},
	{"profile_version", &as_version, BODY(job.profile_version)},
	{"profile_arm", &as_name, BODY(job.profile_arm), .max = ARM_BYTES_MAX},
	{"task", &as_text, BODY(task)},
	{"language", &as_text, BODY(language), CHARACTERS(LANGUAGE_NAME_MAX)},
	{"variables", &as_variables, BODY(job.originals)}, /* set by read_record() */
	{"literal", &as_text, LIST(struct body, job.literal, job.n_literal),
	 .max_items = JOB_LITERALS_MAX, CHARACTERS(LITERAL_CHARACTERS_MAX), .may_be_empty = true},
	{HISTORY_MEMBER, &as_text, LIST(struct body, job.history_dates.text, job.history_dates.n),
	 .max_items = JOB_VARIABLES_MAX},
	{MARKS_MEMBER, &as_text, LIST(struct body, job.decimal_marks.text, job.decimal_marks.n),
	 .max_items = JOB_VARIABLES_MAX},
	{ORDERS_MEMBER, &as_text, LIST(struct body, job.date_orders.text, job.date_orders.n),
	 .max_items = JOB_VARIABLES_MAX},
	{SHOWN_MEMBER, &as_text, LIST(struct body, job.shown_dates.text, job.shown_dates.n),
	 .max_items = JOB_VARIABLES_MAX},
	{"constraints", &as_text, LIST(struct body, job.spec.constraint, job.spec.n_constraint),
	 .max_items = CONSTRAINTS_MAX, CHARACTERS(CONSTRAINT_CHARACTERS_MAX)},
	{"checks", &as_check, LIST(struct body, job.spec.check, job.spec.n_check),
	 .max_items = CHECKS_MAX, .is_unique = true},
	{"sources", &as_map, LIST(struct body, job.spec.sources, job.spec.n_source),
	 .max_items = SOURCES_MAX, .rows = source_rows},
	{"draft", &as_node, BODY(draft)},
	{"issues", &as_issue, LIST(struct body, job.issue, job.n_issue), .rows = issue_rows},
	{"limits", &as_map, BODY(job.limits), .rows = limit_rows},
	{"stakes", &as_choice, BODY(job.stakes), .choices = stakes_names},
	{"not_after", &as_time, BODY(job.not_after_ms)},
	{"submission_day", &as_day, BODY(job.today)},
	{"batch", &as_batch, BODY(job.batch), CHARACTERS(JOB_LABEL_CHARACTERS_MAX)},
	{"hold", &as_bool, BODY(job.is_held)},
	{"batch_api", &as_bool, BODY(job.batch_api)},
	{"tenant", &as_label, BODY(job.tenant), CHARACTERS(JOB_LABEL_CHARACTERS_MAX)},
	{"data_subject", &as_subject, BODY(job.data_subject), CHARACTERS(JOB_LABEL_CHARACTERS_MAX)},
	{"tags", &as_text, LIST(struct body, job.tag, job.n_tag), .max_items = JOB_TAGS_MAX,
	 CHARACTERS(NAME_CHARACTERS_MAX)},
	{0},
};
static const struct field_row *const job_rows = stored_rows + 4;

bool job_has_member(struct str key)
{
	for (const struct field_row *row = job_rows; row->key; row++)
		if (str_is(key, row->key))
			return true;
	return false;
}

/* ---- the rules that the table cannot express ---- */

/* Returns @text, or absent if it means "no value". Records null markers such as NULL in @null. */
static struct str value_of(struct job *job, struct str name, struct str text, struct variable *null)
{
	if (!job_is_null(job, name, text))
		return text;
	if (text.n && text_trim(text).n)
		null[job->n_null++] = (struct variable){.name = name, .value = text};
	return str_c(nullptr);
}

void job_set_locale(struct job *job, const struct locale *locale)
{
	job->spec.language_code = locale->code;
	job->spec.language_name = locale->name;
	job->spec.locale = locale->tag;
	job->spec.language = str_is(locale->code, "ja") ? LANG_JA : LANG_EN;
}

/* Up to 0.3.0, "Mr. Baker" was accepted as Marathi, and such jobs must still load. */
static enum dead_reason read_task_and_language(struct arena *a, struct body *body, bool is_stored,
					       struct err *err)
{
	struct job *job = &body->job;
	struct variable *null = arena_array(a, struct variable, 2);
	struct locale locale = {0};

	job->null = null;
	job->spec.task = value_of(job, STR_OF("task"), body->task, null);
	const struct str language = value_of(job, STR_OF("language"), body->language, null);

	if (language.p &&
	    (!locale_read(a, language, &locale) || !(is_stored || locale_is_whole(language)))) {
		(void)err_set(err, ST_INVALID,
			      "\"%.*s\" is not a known language; use a value like de, "
			      "pt-BR or Korean. If this column is a variable, give the "
			      "profile an `input`",
			      STR_ARG(language));
		err_in(err, "language");
		err_set_code(err, "unknown_language");
		return DEAD_out_of_range;
	}
	job_set_locale(job, &locale);
	return DEAD_NONE;
}

static struct str object_text(struct arena *a, const struct json *value)
{
	struct buf text = BUF(2 * MESSAGE_BYTES_MAX);

	if (json_kind(value) != JSON_OBJECT)
		return str_c(nullptr);
	json_print(value, &text);
	return arena_take(a, &text);
}

/* A critic cites a source by its id, so the ids must differ in more than whitespace. */
static enum dead_reason check_source_ids(const struct source *source, int n, struct err *err)
{
	for (int i = 0; i < n; i++)
		for (int k = 0; k < i; k++)
			if (str_eq(str_trim(source[k].id), str_trim(source[i].id)))
				return ERR_SET(err, DEAD_out_of_range,
					       "sources[%d].id: sources[%d] has the same id; "
					       "source ids must be unique",
					       i, k);
	return DEAD_NONE;
}

/* Takes source and id from the body, or else from the envelope. */
static enum dead_reason read_identity(struct arena *a, const struct message *message,
				      struct body *body, struct err *err)
{
	struct str id = body->id.p ? body->id : message->id;
	struct str source = body->source.p ? body->source : message->source;

	if (!id.p)
		return ERR_IN(err, DEAD_missing_field, "id",
			      "missing; expected a string or an integer");
	if (id.n > JOB_ID_BYTES_MAX || source.n > JOB_ID_BYTES_MAX)
		return ERR_IN(err, DEAD_out_of_range, id.n > JOB_ID_BYTES_MAX ? "id" : "source",
			      "is too long; the maximum is %d bytes", JOB_ID_BYTES_MAX);
	id = content_clean_id(a, id);
	source = content_clean_id(a, source.p ? source : STR_OF(""));
	/* Normalization can make a string longer. */
	if (id.n < 1 || id.n > JOB_ID_BYTES_MAX || source.n > JOB_ID_BYTES_MAX)
		return ERR_IN(err, DEAD_out_of_range, source.n > JOB_ID_BYTES_MAX ? "source" : "id",
			      "expected 1 to %d bytes of visible characters", JOB_ID_BYTES_MAX);
	body->job.source = source;
	body->job.id = id;
	return DEAD_NONE;
}

static enum dead_reason finish_job(struct arena *a, const struct message *message,
				   struct body *body, bool is_stored, struct err *err)
{
	struct job *job = &body->job;

	if (job_is_null(job, STR_OF("id"), job->id))
		return ERR_IN(err, DEAD_missing_field, "id",
			      "\"%.*s\" means no value; set a real id", STR_ARG(job->id));
	if (str_starts(job->source, EVALUATION_PREFIX) || str_starts(job->batch, EVALUATION_PREFIX))
		return ERR_IN(err, DEAD_out_of_range,
			      str_starts(job->batch, EVALUATION_PREFIX) ? "batch" : "source",
			      "names that begin with \"" EVALUATION_PREFIX
			      "\" are reserved for evaluations; choose another");
	if (!job->profile_version)
		job->profile_arm = str_c(nullptr);
	job->has_stakes = message_has(message->body, "stakes");
	job->asks_high_stakes = job->has_stakes && job->stakes == STAKES_HIGH;
	job->has_batch_api = message_has(message->body, "batch_api");
	job->attributes = arena_str(a, message->attributes);
	job->traceparent = arena_str(a, message->traceparent);

	enum dead_reason reason = read_task_and_language(a, body, is_stored, err);
	if (reason == DEAD_NONE)
		reason = check_source_ids(job->spec.sources, job->spec.n_source, err);
	if (reason == DEAD_NONE)
		reason = given_read(a, message->body, job, err);
	return reason;
}

/* @stored is NULL if the record is new. */
static enum dead_reason read_record(struct arena *a, const struct record *record,
				    const struct stored_job *stored, struct job *out,
				    struct err *err)
{
	struct body body = {
		.job.round = stored ? stored->round : 0,
		.job.payload = record->value,
		.job.limits = {.max_repairs = COUNT_UNSET, .max_refinements = COUNT_UNSET}};
	struct message message;
	enum dead_reason reason = message_read(a, record, &message, err);

	*out = body.job;
	if (reason != DEAD_NONE)
		return reason;
	body.job.payload = message.value;
	if (stored) {
		message.id = stored->id;
		message.attributes = stored->attributes;
		message.traceparent = stored->traceparent;
	}
	body.job.originals = object_text(a, json_get(message.body, "variables"));
	struct arena *scratch = arena_new();
	reason = message_read_members(a, stored ? stored_rows : job_rows,
				      node_of_json(scratch, message.body), &body, err);
	if (reason == DEAD_NONE)
		reason = read_identity(a, &message, &body, err);
	else /* so that the dead letter can be found by its id */
		(void)read_identity(a, &message, &body, nullptr);
	if (reason == DEAD_NONE)
		reason = finish_job(a, &message, &body, stored != nullptr, err);
	/* The jobs that `rerun` made in 0.1.0 have this member, and must still load. */
	if (reason == DEAD_NONE && body.replaces.p && !stored)
		reason = ERR_IN(err, DEAD_out_of_range, "replaces",
				"a message cannot replace another job; omit this field, "
				"or use `draftmill rerun`");
	*out = body.job;
	arena_free(scratch);
	json_free(message.doc);
	return reason;
}

enum dead_reason job_read(struct arena *a, const struct record *record, struct job *out,
			  struct err *err)
{
	return read_record(a, record, nullptr, out, err);
}

enum dead_reason job_read_stored(struct arena *a, const struct stored_job *stored, struct job *out,
				 struct err *err)
{
	const struct record record = {.value = stored->payload};
	enum dead_reason reason = read_record(a, &record, stored, out, err);

	out->source = arena_str(a, stored->source);
	out->id = arena_str(a, stored->id);
	out->revision = stored->revision;
	out->standard = arena_str(a, stored->standard);
	out->today = arena_str(a, stored->today);
	out->is_held = stored->is_held;
	out->failed_spot_check = stored->failed_spot_check;
	out->is_evaluation = stored->evaluation_batch.p != nullptr;
	if (out->is_evaluation) /* its message names the baseline */
		out->batch = arena_str(a, stored->evaluation_batch);
	memcpy(out->salt, stored->salt, SALT_BYTES);
	if (reason == DEAD_NONE && out->kept)
		kept_add_requests(a, out);
	return reason;
}
