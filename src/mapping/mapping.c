/*
 * mapping/mapping.c - turns an event into a job message.
 *
 * The event is unwrapped and filtered. input.c then reads it as it reads a row of an export, with
 * the bindings of the mapping and those that the mapping leaves to the profile.
 */
#include "mapping/mapping.h"

#include "base/core/array.h"
#include "core/job/content.h"
#include "core/job/variables.h"
#include "mapper.h"
#include "mapping/filter_role.h"

enum { RECORD_BYTES_MAX = 3 * JOB_BYTES_MAX }; /* it may hold a row twice, and a schema */

struct event {
	struct mapper mapper; /* first, so that find_in_event() can convert it */
	const struct mapping *mapping;
	const struct profile *profile;
	struct typed_json payload;
	bool reads_before; /* Debezium's `before` takes the place of `after` */
};

/* ---- the bindings ---- */

/* An event cannot choose where its job belongs. */
static bool is_left_to_profile(const struct input *own, const struct binding *b)
{
	static const char *const fixed[] = {"profile", "source", "batch", "revision", nullptr};

	if (b->kind == BINDING_MEMBER)
		return str_among(b->name, fixed) < 0 && !input_member(own, b->name.p);
	for (int i = 0; i < own->n_binding; i++)
		if (own->binding[i].kind != BINDING_MEMBER &&
		    variable_is_named(own->binding[i].name, b->list ? b->list->name : b->name))
			return false;
	return true;
}

struct input mapping_input_of(struct arena *a, const struct mapping *mapping,
			      const struct profile *profile)
{
	const struct binding members[] = {{STR("language"), .from = mapping->language},
					  {STR("data_subject"), .from = mapping->data_subject}};
	struct input described = {0};

	if (profile && profile_describes_input(profile))
		described = input_with_variables(a, profile->input ? profile->input : &described,
						 profile);
	struct binding *binding = arena_array(a, struct binding,
					      mapping->n_id + (int)ARRAY_LEN(members) +
						      mapping->n_variable + described.n_binding);
	struct input own = {.binding = binding,
			    .literal = described.literal,
			    .n_literal = described.n_literal,
			    .filter = described.filter,
			    .n_filter = described.n_filter};

	for (int i = 0; i < mapping->n_id; i++)
		binding[own.n_binding++] = (struct binding){STR("id"), .from = mapping->id[i]};
	for (size_t i = 0; i < ARRAY_LEN(members); i++)
		if (members[i].from.p)
			binding[own.n_binding++] = members[i];
	for (int i = 0; i < mapping->n_variable; i++)
		binding[own.n_binding++] =
			(struct binding){mapping->variable[i].name, mapping->variable[i].pointer,
					 .kind = BINDING_VARIABLE};

	struct input all = own;

	for (int i = 0; i < described.n_binding; i++)
		if (is_left_to_profile(&own, &described.binding[i]))
			binding[all.n_binding++] = described.binding[i];
	return all;
}

/* ---- values ---- */

/* Dates as days and timestamps as microseconds fail the checks of check/value.h anyway, but without
 * this advice. Debezium's milliseconds would pass as UTC, although their column has no zone. */
static bool is_encoded_time(const struct event *e, const struct json *value, struct str text)
{
	enum { DAYS_DIGITS_MAX = 7, MILLISECONDS_DIGITS = 13 };
	const bool is_change =
		json_get(e->payload.value, "op") && json_get(e->payload.value, "after");

	return json_kind(value) == JSON_INT &&
	       (is_change || text.n <= DAYS_DIGITS_MAX || text.n > MILLISECONDS_DIGITS);
}

static bool is_encoded_decimal(const struct json *value, struct str text)
{
	const bool is_base64 = json_kind(value) == JSON_STRING && text.n % 4 == 0 &&
			       str_only(text, BASE64_ALPHABET "=") &&
			       !str_only(text, "0123456789+") && !content_is_null(text);

	return is_base64 || json_kind(value) == JSON_OBJECT;
}

/* Without a schema, only the profile's declaration can reveal that Debezium encoded a value.
 * Returns the error, or NULL. */
static const char *encoding_error(const struct event *e, const struct value_spec *declared,
				  const struct json *value)
{
	const enum variable_type type = declared->type;
	const struct str text = content_text(e->mapper.a, value);

	if ((type == VARIABLE_DATE || type == VARIABLE_DATETIME) && !declared->format.p &&
	    is_encoded_time(e, value, text))
		return "is a number of unknown unit, not a date; in Debezium, set "
		       "value.converter.schemas.enable=true or time.precision.mode=isostring";
	if ((type == VARIABLE_NUMBER || type == VARIABLE_MONEY || type == VARIABLE_PERCENT) &&
	    is_encoded_decimal(value, text))
		return "is not a number; in Debezium, set value.converter.schemas.enable=true or "
		       "decimal.handling.mode=string";
	return nullptr;
}

/* The columns of a profile describe a row, which Debezium and CloudEvents put in an envelope. */
static struct typed_json row_of(const struct event *e, struct str path)
{
	const struct json *envelope = e->payload.value;

	if (mapping_is_pointer(path))
		return e->payload;
	if (json_get(envelope, "op") && json_get(envelope, "after"))
		return connect_child(e->payload, "after");
	return json_get(envelope, "specversion") ? connect_child(e->payload, "data") : e->payload;
}

/* Returns false after it has rejected the event. */
static bool follow(struct event *e, const struct binding *b, struct typed_json *out)
{
	struct err why = {0};
	struct typed_json row = row_of(e, b->from);
	struct str path = b->from;

	if (e->reads_before && str_starts(path, "/after/"))
		path = arena_printf(e->mapper.a, "/before%s", path.p + strlen("/after"));
	else if (e->reads_before && !mapping_is_pointer(path))
		row = connect_child(e->payload, "before");
	*out = path_follow(&e->mapper, row, path, &why);
	if (why.text[0])
		mapper_reject(&e->mapper, DEAD_out_of_range, b, &why);
	return !why.text[0];
}

static const struct json *find_in_event(struct mapper *m, const struct binding *b)
{
	struct event *e = (struct event *)m;
	const struct declaration *list, *declared = nullptr;
	struct typed_json found;
	struct err why;

	if (e->profile && b->kind != BINDING_MEMBER)
		declared = declarations_find(e->profile, b->name, &list);
	if (!follow(e, b, &found) || !declared)
		return found.value;
	if (!found.value && !declared->value.is_optional && !declared->is_implied &&
	    !(list && list->value.is_optional))
		mapper_reject(m, ERR_SET(&why, DEAD_missing_field, "the event has no such member"),
			      b, &why);

	const char *error = json_kind(found.schema) == JSON_NULL
				    ? encoding_error(e, &declared->value, found.value)
				    : nullptr;

	if (error)
		mapper_reject(m, ERR_SET(&why, DEAD_wrong_type, "%s", error), b, &why);
	return error ? nullptr : found.value;
}

/* ---- skipping ---- */

/* The `op` of Debezium's envelope. Absent for any other event, even if it has such a column. */
static struct str operation_of(struct arena *a, const struct json *change)
{
	const bool is_envelope =
		json_kind(json_get(change, "source")) == JSON_OBJECT || json_get(change, "before");

	return is_envelope ? content_text(a, json_get(change, "op")) : str_c(nullptr);
}

/* Debezium marks a deletion in its envelope. Its transformation ExtractNewRecordState removes that,
 * and can add one of the other two marks to the old row. */
static bool is_deletion(const struct event *e)
{
	struct arena *a = e->mapper.a;
	const struct json *change = e->payload.value;

	if (json_get(change, "specversion"))
		change = json_get(change, "data");
	return str_is(operation_of(a, change), "d") ||
	       str_is(content_text(a, json_get(change, "__op")), "d") ||
	       str_is(content_text(a, json_get(change, "__deleted")), "true");
}

/* Debezium's delete, truncate and message events have no row in `after`. */
static bool is_row_gone(const struct event *e)
{
	static const char *const operations[] = {"d", "t", "m", nullptr};
	const struct binding *id = input_member(e->mapper.input, "id");
	const struct json *after = json_get(e->payload.value, "after");
	struct str op;

	return id &&
	       (str_starts(id->from, "/after/") || (after && !mapping_is_pointer(id->from))) &&
	       json_kind(after) == JSON_NULL && json_get_str(e->payload.value, "op", &op) &&
	       str_among(op, operations) >= 0;
}

static bool meets(struct arena *a, const struct json *value, const struct condition *c)
{
	const struct str text = content_text(a, value);

	if (!c->value.p)
		return value && json_kind(value) == JSON_NULL;
	return text.p && str_eq(text, c->value);
}

/* A condition that cannot be decided makes the event invalid, unless another one fails. */
static bool is_wanted(struct event *e)
{
	struct mapper *m = &e->mapper;

	for (int i = 0; i < e->mapping->n_filter; i++) {
		const struct condition *c = &e->mapping->filter[i];
		struct typed_json found;

		if (!follow(e, &(struct binding){STR("filter"), .from = c->pointer}, &found))
			continue;
		if (!found.value)
			return ERR_SET(m->err, false, "filter: the event has no %s", c->pointer.p);
		if (!meets(m->a, found.value, c))
			return ERR_SET(m->err, false, "filter: %s is not %s", c->pointer.p,
				       c->value.p ? arena_printf(m->a, "\"%s\"", c->value.p).p
						  : "null");
	}
	return true;
}

/* ---- the job ---- */

static struct str fixed_members(struct arena *a, const struct mapping *mapping, struct str batch)
{
	struct buf text = BUF(MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_put_str(&o, "source", mapping->source);
	json_put_str(&o, "profile", mapping->profile);
	json_put_optional(&o, "batch", batch);
	if (batch.p && mapping->hold)
		json_put_bool(&o, "hold", true);
	return arena_take(a, &text);
}

static enum mapping_verdict write_job(struct event *e, struct mapping_result *out)
{
	struct mapper *m = &e->mapper;
	const bool is_kept = mapper_filter(m);

	out->findings = m->findings;
	if (!is_kept && !out->is_followed)
		return MAPPING_SKIP;
	if (!is_kept) {
		m->err = nullptr; /* it says why the row is dropped */
		out->dropped = mapper_write(m);
		return MAPPING_FILTERED;
	}
	out->message = mapper_write(m);
	return m->reason == DEAD_NONE ? MAPPING_JOB : MAPPING_INVALID;
}

static enum mapping_verdict map_once(struct event *e, struct mapping_result *out)
{
	if (is_row_gone(e))
		return ERR_SET(e->mapper.err, MAPPING_SKIP,
			       "the row was deleted, so /after is null");
	if (is_deletion(e))
		return ERR_SET(e->mapper.err, MAPPING_SKIP, "the row was deleted");
	return is_wanted(e) ? write_job(e, out) : MAPPING_SKIP;
}

/* ---- which rows are followed ---- */

/* Whether @pointer is about the change, such as its operation, and not about the changed row. */
static bool describes_change(struct str pointer)
{
	return str_is(pointer, "/op") || str_is(pointer, "/before") ||
	       str_starts(pointer, "/before/") || str_starts(pointer, "/source/") ||
	       str_starts(pointer, "/__");
}

/* An id with anything else, such as a position in the log, identifies one change of a row. */
static bool identifies_row(struct str pointer)
{
	static const char *const tables[] = {"/source/db", "/source/schema", "/source/table",
					     nullptr};

	return str_starts(pointer, "/after/") || str_among(pointer, tables) >= 0;
}

bool mapping_may_follow(const struct mapping *mapping, const struct profile *profile)
{
	if (!mapping->is_follow_unset)
		return mapping->follow;
	for (int i = 0; i < mapping->n_filter; i++)
		if (!str_starts(mapping->filter[i].pointer, "/after/") &&
		    !str_starts(mapping->filter[i].pointer, "/source/"))
			return false;
	for (int i = 0; i < mapping->n_id; i++)
		if (!identifies_row(mapping->id[i]))
			return false;
	/* The next update would replace "from 10 to 20" with "from 20 to 20". */
	for (int i = 0; i < mapping->n_variable; i++)
		if (str_starts(mapping->variable[i].pointer, "/before/"))
			return false;
	/* The rows of an outbox are messages, which remain true when they are marked or deleted. */
	return profile && profile->send && !strcasestr(mapping->topic, "outbox");
}

static bool names_kind_of_event(const char *column)
{
	return strcasestr(column, "type") || strcasestr(column, "kind") ||
	       strcasestr(column, "event") || strcasestr(column, "template");
}

/* Whether a filter says which rows still need an email. An outbox table of any name deletes rows
 * that do need one, and is filtered only by opt-outs or by kind, as in `/after/type: welcome`. */
static bool filters_by_state(const struct event *e)
{
	const struct condition *own = e->mapping->filter;
	const struct input *input = e->mapper.input;

	for (int i = 0; i < e->mapping->n_filter; i++)
		if (!describes_change(own[i].pointer) && !names_kind_of_event(own[i].pointer.p))
			return true;
	for (int i = 0; i < input->n_filter; i++)
		if (input->filter[i].role != FILTER_OPTS_OUT &&
		    !names_kind_of_event(input->filter[i].column.p))
			return true;
	return false;
}

static bool is_followed(const struct event *e, const struct mapping_input *in)
{
	const struct json *change = e->payload.value;
	const bool is_tombstone = e->mapper.reason == DEAD_null;

	if (!e->mapping->is_follow_unset)
		return e->mapping->follow;
	if (in->lacks_key || !mapping_may_follow(e->mapping, e->profile))
		return false;
	if (!is_tombstone && !(json_get(change, "op") && json_get(change, "after")))
		return false;
	return json_kind(json_get(change, "after")) != JSON_NULL || filters_by_state(e);
}

/* ---- following rows ---- */

/* Whether a row that fails the condition on @pointer only says that its email was sent. */
static bool is_mark_of_sending(const struct mapper *m, struct str pointer)
{
	const struct str column = str_c(strrchr(pointer.p, '/') + 1);

	for (int i = 0; i < m->input->n_filter; i++) {
		const struct filter_condition *c = &m->input->filter[i];

		if ((m->findings.failed & 1U << i) &&
		    (str_eq(c->column, column) || str_eq(c->column, pointer)))
			return c->role == FILTER_MARKS_SENT;
	}
	return filter_heading(m->a, column) == HEADING_SENT;
}

/* Returns the `mismatch` of struct mapping_result. */
static struct str find_mismatch(struct event *e)
{
	struct mapper *m = &e->mapper;
	struct digest *d = digest_begin("draftmill/mismatch/1");
	int n_failed = 0, n_marks = 0;
	uint8_t sha[SHA_BYTES];

	for (int i = 0; i < e->mapping->n_filter; i++) {
		const struct condition *c = &e->mapping->filter[i];
		const struct json *value =
			path_follow(m, e->payload, c->pointer, &(struct err){0}).value;

		if (describes_change(c->pointer) || meets(m->a, value, c))
			continue;
		n_failed++;
		n_marks += is_mark_of_sending(m, c->pointer);
		digest_bytes(d, c->pointer);
		digest_bytes(d, content_text(m->a, value));
	}
	digest_end(d, sha);
	if (n_failed > n_marks)
		return arena_hex(m->a, sha, SHA_BYTES);
	return str_c(n_marks ? "marked" : nullptr);
}

/* Returns the id in `before` or in the row, without recording an error. */
static struct str find_id(const struct event *e, bool reads_before)
{
	struct event other = *e;

	other.reads_before = reads_before;
	other.mapper.err = nullptr;
	other.mapper.parsed = nullptr;
	const struct str id = mapper_id(&other.mapper);

	mapper_release(&other.mapper);
	return id.p ? arena_str(e->mapper.a, content_clean_id(e->mapper.a, id)) : id;
}

static enum mapping_verdict map_change(struct event *e, struct mapping_result *out)
{
	struct mapper *m = &e->mapper;
	const struct json *change = e->payload.value, *source = json_get(change, "source");
	const struct str op = operation_of(m->a, change);

	if (str_is(op, "t")) {
		m->reason = ERR_SET(m->err, DEAD_out_of_range,
				    "the table was truncated, which cancels no job; "
				    "cancel its pending batches");
		return MAPPING_INVALID;
	}
	out->old_id = find_id(e, true);
	if (!out->old_id.p)
		out->old_id = find_id(e, false);
	/* A snapshot has the position at which it began, not that of the row's last change. */
	if (str_is(op, "r") || !json_get_int(source, "ts_ms", 1, INT64_MAX, &out->changed_ms) ||
	    !json_get_int(source, "lsn", 1, INT64_MAX, &out->lsn))
		out->lsn = out->changed_ms = 0;
	if (is_deletion(e))
		return ERR_SET(m->err, MAPPING_DELETED, "the row was deleted");

	if (!is_wanted(e)) {
		out->start = START_NO;
		out->why_no_start = arena_str(m->a, str_c(m->err->text));
		m->reason = DEAD_NONE;
	} else if (m->reason == DEAD_NONE) {
		out->start = START_YES;
	}
	const enum mapping_verdict verdict = write_job(e, out);

	if (out->start == START_NO && e->profile && e->profile->send)
		out->mismatch = find_mismatch(e);
	return verdict;
}

void mapping_row_key(const struct mapping *mapping, struct str key, uint8_t out[UUID_BYTES])
{
	struct digest *d = digest_begin("draftmill/row_key/1");
	struct buf text = BUF(2 * MESSAGE_BYTES_MAX);
	struct unwrapped record;
	uint8_t sha[SHA_BYTES];

	if (connect_unwrap(key, MESSAGE_BYTES_MAX, &record, &(struct err){0}) == DEAD_NONE) {
		json_print(record.payload.value, &text);
		key = buf_view(&text);
	}
	digest_bytes(d, mapping->source);
	digest_bytes(d, key);
	digest_end(d, sha);
	memcpy(out, sha, UUID_BYTES);
	json_free(record.doc);
	buf_release(&text);
}

/* ---- one event ---- */

/* Why the mapping cannot use an event that it has read, or DEAD_NONE. */
static enum dead_reason refusal(const struct mapping *mapping, const struct mapping_input *in,
				struct err *err)
{
	if (mapping->follow && in->lacks_key)
		return ERR_SET(err, DEAD_missing_field,
			       "the record has no key, so its row cannot be followed; give the "
			       "table a primary key, or remove `follow`");
	if (in->profile && in->profile->once_per == ONCE_PER_BATCH) /* since the worker started */
		return ERR_SET(err, DEAD_unknown_profile, "profile: %s " ONCE_PER_BATCH_ERROR,
			       mapping->profile.p);
	return DEAD_NONE;
}

enum mapping_verdict mapping_apply(struct arena *a, const struct mapping *mapping,
				   const struct mapping_input *in, struct mapping_result *out,
				   struct err *err)
{
	*out = (struct mapping_result){.reason = DEAD_NONE};
	if (in->timestamp_ms > 0 && in->timestamp_ms < mapping->since_ms)
		return ERR_SET(err, MAPPING_SKIP, "the event is older than `since`");

	const struct input input = mapping_input_of(a, mapping, in->profile);
	struct event e = {.mapper = {a, &input, .find_in_event = find_in_event,
				     .fixed = fixed_members(a, mapping, in->batch), .err = err},
			  .mapping = mapping,
			  .profile = in->profile};
	struct mapper *m = &e.mapper;
	struct unwrapped record;
	enum mapping_verdict verdict = MAPPING_INVALID;

	m->reason = connect_unwrap(in->value, RECORD_BYTES_MAX, &record, err);
	e.payload = record.payload;
	out->is_followed = is_followed(&e, in);
	if (m->reason == DEAD_duplicate_key)
		m->reason = ERR_SET(err, m->reason, "an object of the event has a key twice");
	else if (m->reason == DEAD_null)
		verdict = out->is_followed ? MAPPING_DELETED : MAPPING_SKIP;
	else if (m->reason == DEAD_NONE && json_kind(e.payload.value) != JSON_OBJECT)
		m->reason = ERR_SET(err, DEAD_wrong_type, "the event is %s, must be an object",
				    json_kind_names[json_kind(e.payload.value)]);
	else if (m->reason == DEAD_NONE)
		verdict = out->is_followed ? map_change(&e, out) : map_once(&e, out);
	mapper_release(m);
	json_free(record.doc);
	if (verdict == MAPPING_SKIP)
		return verdict;
	out->reason = verdict == MAPPING_INVALID ? m->reason : refusal(mapping, in, err);
	return out->reason == DEAD_NONE ? verdict : MAPPING_INVALID;
}
