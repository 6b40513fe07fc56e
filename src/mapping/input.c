/*
 * mapping/input.c - writes the job message for one row, or for a group of rows.
 *
 * After an error, the remaining members are still written, so that the dead letter of a mapped
 * topic can be found and erased.
 */
#include "mapper.h"

#include "base/text/text.h"
#include "core/job/content.h"
#include "core/job/recipes.h"
#include "core/job/variables.h"

#include <stdlib.h>

enum { QUOTED_BYTES_MAX = 60, KEYS_BYTES_MAX = 200 };

#define EACH_BINDING(b, input)                                                                     \
	for (const struct binding *b = (input)->binding;                                           \
	     b && b < (input)->binding + (input)->n_binding; b++)

void mapper_reject(struct mapper *m, enum dead_reason reason, const struct binding *b,
		   const struct err *why)
{
	if (m->reason != DEAD_NONE)
		return;
	m->reason = reason;
	(void)err_copy(m->err, ST_INVALID, why);
	err_in(m->err, "%s", b->from.p);
	if (!str_eq(b->name, b->from))
		err_at(m->err, "%s%s from ", b->kind == BINDING_MEMBER ? "" : "variables.",
		       b->name.p);
}

/* ---- values ---- */

/* Indentation may mean something in a text of several lines. The content hash ignores both. */
static struct str trim_one_line(struct str text)
{
	const struct str trimmed = text.n ? text_trim(text) : text;

	return trimmed.n && !str_has_any(trimmed, "\r\n") ? trimmed : text;
}

static bool is_container(const struct json *value)
{
	return json_kind(value) == JSON_ARRAY || json_kind(value) == JSON_OBJECT;
}

bool mapper_is_unreadable(const struct json *value, struct err *why)
{
	if (json_kind(value) != JSON_STRING)
		return false;
	if (str_is(json_str(value), CELL_WITHOUT_RESULT))
		return ERR_CODE(
			why, true, "no_result",
			"is a formula without a result; open the workbook in a spreadsheet, "
			"recalculate it, and save it");
	if (str_is(json_str(value), CELL_MERGED_AMOUNT))
		return ERR_CODE(
			why, true, "merged_amount",
			"is merged over several rows, so it may be the amount of each or of "
			"all; unmerge it, and give each row its own");
	return false;
}

/* Returns @value, or NULL after rejecting the job. */
static const struct json *if_readable(struct mapper *m, const struct binding *b,
				      const struct json *value)
{
	struct err why;

	if (!mapper_is_unreadable(value, &why))
		return value;
	mapper_reject(m, DEAD_out_of_range, b, &why);
	return nullptr;
}

struct str mapper_content(struct mapper *m, const struct binding *b, const struct json *value)
{
	const struct job keeper = {.literal = m->input->literal, .n_literal = m->input->n_literal};

	if (is_container(value))
		return json_size(value) ? json_text(m->a, value) : str_c(nullptr);
	const struct str text = content_text(m->a, value);

	return job_is_null(&keeper, b->name, text) ? str_c(nullptr) : text_trim(text);
}

const struct json *mapper_value(struct mapper *m, const struct json *object, struct str from)
{
	return path_follow(m, (struct typed_json){object, nullptr}, from, nullptr).value;
}

const struct json *mapper_value_at(struct mapper *m, const struct input_row *row, struct str column)
{
	if (m->find_in_event)
		return m->find_in_event(m, &(struct binding){column, .from = column});
	return path_follow(m, (struct typed_json){row->object, nullptr}, column, nullptr).value;
}

struct str mapper_reference(struct mapper *m, struct str name, const struct input_row *row)
{
	const struct binding *b =
		name.p ? str_row(name, m->input->binding, m->input->n_binding) : nullptr;
	struct str code = {0};

	while (b && !(code = mapper_content(m, b, mapper_value_at(m, row, b->from))).p &&
	       row != m->row)
		row--;
	return code;
}

/* Returns what a row's value for @b means, or absent if that is not certain. */
static struct str meaning_in(struct mapper *m, const struct binding *b, const struct input_row *row)
{
	const struct json *value = mapper_value(m, row->object, b->from);

	if (!b->declaration || b->declaration->n_member || is_container(value))
		return str_c(nullptr);
	const struct value_spec *spec = &b->declaration->value;
	const struct value_context context = {STR("en"),
					      mapper_reference(m, spec->currency_from, row),
					      mapper_reference(m, spec->zone_from, row),
					      .is_json_number = json_kind(value) != JSON_STRING};
	struct variable v = {0};
	struct err unused;

	if (!value_read(m->a, spec, content_text(m->a, value), &context, &v, &unused) ||
	    v.doubt == VALUE_LONE_POINT)
		return str_c(nullptr);
	return v.exact.p ? v.exact : v.value;
}

static bool means_the_same(struct mapper *m, const struct binding *b, const struct input_row *one,
			   const struct input_row *other)
{
	const struct str meaning = meaning_in(m, b, one);

	return meaning.p && str_eq(meaning, meaning_in(m, b, other));
}

/* Sets *out to the first value that a row has for @b, among the rows that the filter has dropped or
 * among the others. Returns false if another of them disagrees. */
static bool find_among(struct mapper *m, const struct binding *b, bool is_dropped,
		       const struct json **out, struct err *why)
{
	struct str first = {0};
	const struct input_row *first_row = m->row;

	for (const struct input_row *row = m->row; row < m->row + m->n_row; row++) {
		if (row->is_dropped != is_dropped)
			continue;
		const struct json *value = mapper_value(m, row->object, b->from);
		const struct str content =
			m->n_row > 1 ? mapper_content(m, b, value) : str_c(nullptr);

		if (first.p && content.p && !str_eq(first, content) &&
		    !means_the_same(m, b, first_row, row))
			return ERR_CODE(
				why, false, "rows_disagree",
				"is \"%.*s\" in row %lld, but \"%.*s\" in row %lld; make "
				"the rows with this id agree, or %s",
				STR_ARG(str_cut(first, QUOTED_BYTES_MAX)), (long long)first_row->no,
				STR_ARG(str_cut(content, QUOTED_BYTES_MAX)), (long long)row->no,
				binding_is_source(b) ? "join them; " SEE_CONVERSATIONS
						     : "move it into the list");
		if (first.p || (*out && !content.p))
			continue;
		*out = value;
		first = content;
		first_row = row;
	}
	return true;
}

/* A customer's address may stand only beside the first invoice, which may have been paid. */
static bool find_agreed(struct mapper *m, const struct binding *b, const struct json **out,
			struct err *why)
{
	*out = nullptr;
	if (!find_among(m, b, false, out, why))
		return false;
	return (m->n_row == 1 && *out) || mapper_content(m, b, *out).p ||
	       find_among(m, b, true, out, why);
}

/* Returns the value of a binding that is outside the lists, or NULL. */
static const struct json *find(struct mapper *m, const struct binding *b)
{
	const struct json *value;
	struct err why;

	if (m->find_in_event)
		return m->find_in_event(m, b);
	if (!find_agreed(m, b, &value, &why))
		mapper_reject(m, DEAD_conflict, b, &why);
	return if_readable(m, b, value);
}

/* ---- the members of the job ---- */

/* Returns the text of a single value, or absent if it has none. */
static struct str find_text(struct mapper *m, const struct binding *b, bool is_required)
{
	const struct json *value = find(m, b);
	const struct str text = content_text(m->a, value);
	enum dead_reason reason = DEAD_missing_field;
	struct err why;

	if (is_container(value))
		reason = ERR_SET(&why, DEAD_wrong_type, "is not a string or a number");
	else if (mapper_content(m, b, value).p)
		return text;
	else if (!is_required)
		return str_c(nullptr);
	else if (text.n && text_trim(text).n)
		(void)err_set(&why, ST_INVALID, "\"%s\" is treated as a missing value", text.p);
	else
		reason = ERR_CODE(&why, DEAD_missing_field, "no_value", "has no value");
	mapper_reject(m, reason, b, &why);
	return str_c(nullptr);
}

/* Several values are joined by ':'. Escaping keeps ("a:b", "c") apart from ("a", "b:c"). */
struct str mapper_id(struct mapper *m)
{
	struct buf joined = BUF(2 * MESSAGE_BYTES_MAX);
	struct str part = {0};
	bool is_complete = true;
	int n = 0;

	EACH_BINDING(b, m->input) {
		if (b->kind != BINDING_MEMBER || !str_is(b->name, "id"))
			continue;
		part = find_text(m, b, true);
		is_complete &= part.p != nullptr;
		if (n++ > 0)
			buf_putc(&joined, ':');
		for (size_t i = 0; part.p && i < part.n; i++) {
			if (strchr(":\\", part.p[i]))
				buf_putc(&joined, '\\');
			buf_putc(&joined, part.p[i]);
		}
	}
	const struct str all = arena_take(m->a, &joined);

	return !is_complete ? str_c(nullptr) : n > 1 ? all : part;
}

static void put_member(struct mapper *m, const struct binding *b)
{
	/* For these, the job's parser decides what a null marker means, and reports it. */
	static const char *const keeps_markers[] = {"task", "language", "source", "draft", nullptr};
	static const char *const trimmed[] = {"task",	   "language", "profile", "stakes",
					      "not_after", "revision", nullptr};
	/* An event without its data subject could not be erased. */
	struct str text = find_text(m, b, m->find_in_event && str_is(b->name, "data_subject"));
	int64_t number;

	if (!text.p && str_among(b->name, keeps_markers) >= 0)
		text = content_text(m->a, find(m, b));
	if (!text.n)
		return;
	if (str_among(b->name, trimmed) >= 0)
		text = trim_one_line(text);
	if (str_is(b->name, "revision") && str_to_int(text, 0, INT64_MAX, &number))
		json_put_int(&m->job, "revision", number);
	else if (str_is(b->name, "issues"))
		json_put_strs(&m->job, "issues", &text, 1);
	else
		json_put_pair(&m->job, b->name, text);
}

/* Passes on a list or an object, which a typed draft may be or have. */
static bool put_container(struct mapper *m, const struct binding *b, const char *key)
{
	const struct json *value = find(m, b);

	if (is_container(value))
		json_put_raw(&m->job, key, json_text(m->a, value));
	return is_container(value);
}

static void put_draft_field(struct mapper *m, const struct binding *b)
{
	const char *key = b->name.p + strlen(DRAFT_FIELD_PREFIX);

	if (put_container(m, b, key))
		return;

	const struct str text = find_text(m, b, false);

	json_put_str(&m->job, key, text.p ? text : STR_OF(""));
}

const struct json *mapper_list(struct mapper *m, const struct json *value)
{
	if (json_kind(value) == JSON_STRING && str_starts(str_trim(json_str(value)), "["))
		value = mapper_parse(m, json_str(value));
	return json_kind(value) == JSON_ARRAY ? value : nullptr;
}

/* @value is a text, or an object with `text` and perhaps `id`, `title` and `first_page`. Any other
 * object is its own text. Returns false if it is empty. */
static bool put_source(struct mapper *m, const struct binding *b, struct str id,
		       const struct json *value)
{
	const struct json *text = json_get(value, "text");
	const struct str own_id = content_text(m->a, json_get(value, "id"));
	const struct str title = content_text(m->a, json_get(value, "title"));
	const struct str content = mapper_content(m, b, text ? text : value);
	const struct str whole = content_text(m->a, text ? text : value);
	const struct str first_page = content_text(m->a, json_get(value, "first_page"));
	int64_t page;

	if (!content.p)
		return false;
	json_open(&m->job, nullptr, '{');
	json_put_str(&m->job, "id", own_id.n ? own_id : id);
	/* Trimming would take away blank pages, and so renumber the others. */
	json_put_str(&m->job, "text", str_has(whole, "\f") ? whole : content);
	if (text && str_to_int(first_page, 0, INT32_MAX, &page))
		json_put_int(&m->job, "first_page", page);
	else if (text && !content_is_null(first_page)) /* the job's reader rejects it */
		json_put_str(&m->job, "first_page", first_page);
	if (!content_is_null(title))
		json_put_str(&m->job, "title", title);
	json_close(&m->job, '}');
	return true;
}

static void put_sources(struct mapper *m, const struct binding *b)
{
	const struct json *value = find(m, b), *list = mapper_list(m, value);
	struct err why;
	int n = 0;

	if (!list)
		put_source(m, b, b->from, value);
	for (size_t i = 0; i < json_size(list); i++)
		n += put_source(m, b, arena_printf(m->a, "%s-%zu", b->from.p, i + 1),
				json_item(list, i));
	if (n <= SOURCES_MAX)
		return;
	(void)err_set(
		&why, ST_INVALID,
		"has %d items, but a job can have %d sources; to join them, " SEE_CONVERSATIONS, n,
		SOURCES_MAX);
	mapper_reject(m, DEAD_out_of_range, b, &why);
}

static void put_members(struct mapper *m)
{
	bool has_draft_fields = false;

	EACH_BINDING(b, m->input) {
		if (b->kind != BINDING_MEMBER || str_is(b->name, "id") ||
		    str_is(b->name, "sources"))
			continue;
		if (str_starts(b->name, DRAFT_FIELD_PREFIX))
			has_draft_fields = true;
		else if (!str_is(b->name, "draft") || !put_container(m, b, "draft"))
			put_member(m, b);
	}
	if (has_draft_fields) {
		json_open(&m->job, "draft", '{');
		EACH_BINDING(b, m->input)
			if (b->kind == BINDING_MEMBER && str_starts(b->name, DRAFT_FIELD_PREFIX))
				put_draft_field(m, b);
		json_close(&m->job, '}');
	}
	if (input_member(m->input, "sources")) {
		json_open(&m->job, "sources", '[');
		EACH_BINDING(b, m->input)
			if (binding_is_source(b))
				put_sources(m, b);
		json_close(&m->job, ']');
	}
}

/* ---- variables ---- */

static void put_value(struct json_out *o, const char *key, const struct json *value)
{
	if (json_kind(value) == JSON_NULL ||
	    (json_kind(value) == JSON_STRING && !json_str(value).n))
		return;
	json_put_raw(o, key, STR_OF("")); /* only the comma and the key */
	json_print(value, o->buf);
}

static void put_trimmed(struct json_out *o, const char *key, const struct json *value)
{
	if (json_kind(value) == JSON_STRING && json_str(value).n)
		json_put_str(o, key, trim_one_line(json_str(value)));
	else
		put_value(o, key, value);
}

/* Writes an item of a list that is in one column. What has the wrong shape is copied, so that
 * job_bind() reports it. */
static void put_item(struct mapper *m, const struct declaration *list, const struct json *item)
{
	const struct declaration *member = list->member;

	if (json_kind(item) != JSON_OBJECT || (!member->name.n && !member->from.p)) {
		put_trimmed(&m->job, nullptr, item);
	} else if (!member->name.n) {
		put_trimmed(&m->job, nullptr, mapper_value(m, item, member->from));
	} else {
		json_open(&m->job, nullptr, '{');
		for (; member < list->member + list->n_member; member++)
			put_trimmed(&m->job, member->name.p,
				    mapper_value(m, item,
						 member->from.p ? member->from : member->name));
		json_close(&m->job, '}');
	}
}

static bool is_in_list(const struct input *input, struct str from)
{
	EACH_BINDING(b, input)
		if (b->kind == BINDING_ITEM && str_eq(b->from, from))
			return true;
	return false;
}

/* A currency or a time zone that the items need belongs to the job if the rows agree on it, and
 * otherwise to each item. */
static bool differs_by_item(struct mapper *m, const struct binding *b)
{
	const struct json *unused;

	return b->declaration && b->declaration->is_implied && is_in_list(m->input, b->from) &&
	       !find_agreed(m, b, &unused, nullptr);
}

static void put_variable(struct mapper *m, const struct binding *b)
{
	const struct json *value = differs_by_item(m, b) ? nullptr : find(m, b);
	const struct json *list =
		b->declaration && b->declaration->n_member ? mapper_list(m, value) : nullptr;

	if (!list) {
		put_trimmed(&m->job, b->name.p, value);
		return;
	}
	json_open(&m->job, b->name.p, '[');
	for (size_t i = 0; i < json_size(list); i++)
		put_item(m, b->declaration, json_item(list, i));
	json_close(&m->job, ']');
}

/* Returns the item that a row adds to the list whose bindings begin at @first, or absent. */
static struct str item_of_row(struct mapper *m, const struct binding *first, const bool *is_read,
			      const struct json *row, bool trims)
{
	struct buf text = BUF(MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};
	const bool is_object = first->declaration->name.n > 0;
	bool has_value = false;

	if (is_object)
		json_open(&o, nullptr, '{');
	for (int i = 0; i < first->list->n_member; i++) {
		const struct json *value =
			is_read[i] ? mapper_value(m, row, first[i].from) : nullptr;

		if (!mapper_content(m, &first[i], if_readable(m, &first[i], value)).p)
			continue;
		has_value |= !first[i].declaration->is_implied;
		(trims ? put_trimmed
		       : put_value)(&o, is_object ? first[i].declaration->name.p : nullptr, value);
	}
	if (is_object)
		json_close(&o, '}');
	const struct str item = arena_take(m->a, &text);

	return has_value ? item : str_c(nullptr);
}

static void put_rows_as_list(struct mapper *m, const struct binding *first)
{
	struct str *listed = arena_array(m->a, struct str, m->n_row);
	bool is_read[LIST_MEMBERS_MAX] = {false};
	size_t n = 0;

	for (int i = 0; i < first->list->n_member; i++)
		is_read[i] = !first[i].declaration->is_implied || differs_by_item(m, &first[i]);
	json_open(&m->job, first->list->name.p, '[');
	for (const struct input_row *row = m->row; row < m->row + m->n_row; row++) {
		if (row->is_dropped)
			continue;
		const struct str item = item_of_row(m, first, is_read, row->object, true);

		if (!item.p)
			continue;
		/* Comparing trimmed items would shorten the lists of jobs that are stored. */
		if (m->input->unique_items) {
			listed[n] = item_of_row(m, first, is_read, row->object, false);
			if (str_row(listed[n], listed, n))
				continue;
			n++;
		}
		json_put_raw(&m->job, nullptr, item);
	}
	json_close(&m->job, ']');
}

/* ---- the message ---- */

struct str mapper_write(struct mapper *m)
{
	struct buf text = BUF(JOB_BYTES_MAX);

	m->job = (struct json_out){.buf = &text};
	json_open(&m->job, nullptr, '{');
	json_put_optional(&m->job, "id", mapper_id(m));
	if (m->fixed.n)
		json_put_raw(&m->job, nullptr, m->fixed);
	put_members(m);
	if (m->input->n_literal)
		json_put_strs(&m->job, "literal", m->input->literal, m->input->n_literal);
	json_open(&m->job, "variables", '{');
	EACH_BINDING(b, m->input) {
		if (b->kind == BINDING_VARIABLE)
			put_variable(m, b);
		else if (b->kind == BINDING_ITEM && b->declaration == b->list->member)
			put_rows_as_list(m, b);
	}
	json_close(&m->job, '}');
	json_close(&m->job, '}');
	if (!text.full)
		return arena_take(m->a, &text);
	buf_release(&text);
	m->reason = ERR_SET(m->err, DEAD_too_large, "the job is over %d MiB", JOB_BYTES_MAX >> 20);
	return str_c(nullptr);
}

enum dead_reason input_job(struct arena *a, const struct input *input, const struct input_row *row,
			   int n_row, struct str *message, struct err *err)
{
	struct mapper m = {a, input, row, n_row, .reason = DEAD_NONE, .err = err};

	*message = mapper_write(&m);
	mapper_release(&m);
	return m.reason;
}

/* Appends the keys that put_source() leaves out of @item. */
static void put_unread_keys(struct buf *out, const struct json *item)
{
	static const char *const read[] = {"id", "text", "title", "first_page", nullptr};
	const struct json *value;
	struct str key;

	for (size_t i = 0; json_get(item, "text") && json_member(item, i, &key, &value); i++)
		if (str_among(key, read) < 0)
			buf_printf(out, "%s%.*s", out->n ? ", " : "", STR_ARG(key));
}

struct str input_sources_note(struct arena *a, const struct input *input, const struct json *row)
{
	struct mapper m = {a, input, &(struct input_row){.object = row}, 1, .reason = DEAD_NONE};
	struct buf keys = BUF(MESSAGE_BYTES_MAX);
	struct str note = {0};

	EACH_BINDING(b, input) {
		const struct json *list =
			binding_is_source(b) ? mapper_list(&m, find(&m, b)) : nullptr;

		if (json_size(list) > 1)
			put_unread_keys(&keys, json_item(list, 0));
		if (!keys.n)
			continue;
		note = arena_printf(a,
				    "models see the text of each item of %s, but not its %.*s; "
				    "to keep who said what, " SEE_CONVERSATIONS,
				    b->from.p, STR_ARG(str_cut(buf_view(&keys), KEYS_BYTES_MAX)));
		break;
	}
	buf_release(&keys);
	mapper_release(&m);
	return note;
}

struct str input_row_id(struct arena *a, const struct input *input, const struct json *row,
			bool *continues)
{
	struct mapper m = {a, input, &(struct input_row){.object = row}, 1, .reason = DEAD_NONE};
	const struct str id = mapper_id(&m);

	*continues = !id.p;
	EACH_BINDING(b, input)
		if (*continues && !is_in_list(input, b->from))
			*continues = !mapper_content(&m, b, find(&m, b)).p;
	mapper_release(&m);
	return id.p ? content_clean_id(a, id) : id;
}

struct str input_identity(struct arena *a, const struct input *input, const struct input_row *row,
			  int n_row)
{
	static const char *const members[] = {"source", "profile", "batch", nullptr};
	struct buf text = BUF(4 * MESSAGE_BYTES_MAX);
	struct mapper m = {a, input, row, n_row, .job.buf = &text, .reason = DEAD_NONE};
	const struct str id = mapper_id(&m);

	json_open(&m.job, nullptr, '{');
	json_put_optional(&m.job, "id", id);
	EACH_BINDING(b, input)
		if (b->kind == BINDING_MEMBER && str_among(b->name, members) >= 0)
			put_member(&m, b);
	if (input->n_literal)
		json_put_strs(&m.job, "literal", input->literal, input->n_literal);
	json_close(&m.job, '}');
	mapper_release(&m);

	const struct str message = arena_take(a, &text);

	return id.p ? message : id;
}

/* ---- comparing grouped rows ---- */

/* "INV-9" comes before "INV-10". */
static int in_natural_order(const void *a, const void *b)
{
	return strverscmp(*(const char *const *)a, *(const char *const *)b);
}

static void put_sorted(struct arena *a, struct json_out *o, const char *key,
		       const struct json *list)
{
	const size_t n = json_size(list);
	const char **item = arena_array(a, const char *, n);

	for (size_t i = 0; i < n; i++)
		item[i] = json_text(a, json_item(list, i)).p;
	qsort(item, n, sizeof(*item), in_natural_order);
	json_open(o, key, '[');
	for (size_t i = 0; i < n; i++)
		json_put_raw(o, nullptr, str_c(item[i]));
	json_close(o, ']');
}

static bool is_list_of_rows(const struct input *input, struct str name)
{
	EACH_BINDING(b, input)
		if (b->kind == BINDING_ITEM && str_eq(b->list->name, name))
			return true;
	return false;
}

struct str input_sort_items(struct arena *a, const struct input *input, struct str message)
{
	struct buf text = BUF(2 * PAYLOAD_BYTES_MAX);
	struct json_out o = {.buf = &text};
	const struct json *value;
	struct message m;
	struct str name;

	if (message_read(a, &(struct record){.value = message}, &m, nullptr) != DEAD_NONE)
		return message;
	const struct json *variables = json_get(m.body, "variables");
	const bool is_object = json_kind(variables) == JSON_OBJECT;

	json_open(&o, nullptr, '{');
	for (size_t i = 0; is_object && json_member(variables, i, &name, &value); i++) {
		const char *key = arena_str(a, name).p;

		if (json_kind(value) == JSON_ARRAY && is_list_of_rows(input, name))
			put_sorted(a, &o, key, value);
		else
			put_value(&o, key, value);
	}
	json_close(&o, '}');
	json_free(m.doc);
	const struct str sorted = arena_take(a, &text);

	return message_with_members(a, message, (const char *const[]){"variables", nullptr},
				    &sorted);
}
