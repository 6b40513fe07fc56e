/*
 * mapping/path.c - finds a column in a row by its key, its path or its JSON Pointer.
 *
 * Only the value that is reached is decoded, so the row's other members cannot make it invalid.
 */
#include "mapper.h"

#include "mapping/mapping.h"

#include <strings.h>

/* Debezium's stand-in for a large PostgreSQL value that an update did not change. */
#define UNAVAILABLE "__debezium_unavailable_value"

struct parsed {
	struct json *doc;
	struct parsed *next;
};

const struct json *mapper_parse(struct mapper *m, struct str text)
{
	struct parsed parsed = {.next = m->parsed};

	if (json_read_exact(text, &parsed.doc, nullptr) != JSON_OK)
		return nullptr;
	m->parsed = memcpy(arena_alloc(m->a, sizeof(parsed)), &parsed, sizeof(parsed));
	return parsed.doc;
}

void mapper_release(struct mapper *m)
{
	for (; m->parsed; m->parsed = m->parsed->next)
		json_free(m->parsed->doc);
}

/* ---- one step ---- */

bool mapping_is_pointer(struct str text)
{
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] == '~' && (i + 1 == text.n || !strchr("01", text.p[i + 1])))
			return false;
	return str_starts(text, "/");
}

/* Follows the first reference token of *pointer, and removes it. */
static struct typed_json step_by_pointer(struct arena *a, struct typed_json at, struct str *pointer)
{
	char *token = arena_alloc(a, pointer->n);
	size_t i = 1;

	for (size_t n = 0; i < pointer->n && pointer->p[i] != '/'; i++, n++) {
		token[n] = pointer->p[i];
		if (token[n] == '~' && pointer->p[++i] == '1')
			token[n] = '/';
	}
	*pointer = str_sub(*pointer, i, pointer->n);
	return connect_child(at, token);
}

static struct typed_json child_named(struct arena *a, struct typed_json parent, struct str name)
{
	const struct typed_json exact = connect_child(parent, arena_str(a, name).p);
	const struct json *value;
	struct str key;

	if (exact.value || json_kind(parent.value) != JSON_OBJECT)
		return exact;
	for (size_t i = 0; json_member(parent.value, i, &key, &value); i++)
		if (key.n == name.n && strncasecmp(key.p, name.p, name.n) == 0)
			return connect_child(parent, key.p);
	return exact;
}

/* A row may omit a key, and then must not get the value of a similar one that is read as it is. */
static struct typed_json child_alike(struct mapper *m, struct typed_json parent, struct str name)
{
	struct str key, found = {0};
	const struct json *value;
	int n = 0;

	if (m->find_in_event || json_kind(parent.value) != JSON_OBJECT)
		return (struct typed_json){0};
	for (size_t i = 0; json_member(parent.value, i, &key, &value); i++)
		if (column_is_alike(name, key) && n++ == 0)
			found = key;
	if (n != 1 || (m->input && input_reads(m->input, found)))
		return (struct typed_json){0};
	return connect_child(parent, found.p);
}

/* Follows the first key of *path, and removes it. A key may contain periods, as "Invoice No." does,
 * so the longest one wins. */
static struct typed_json step_by_path(struct mapper *m, struct typed_json at, struct str *path)
{
	struct typed_json child = {0};

	for (size_t n = path->n; n > 0 && !child.value; n--) {
		if (n < path->n && (path->p[n] != '.' || n + 1 == path->n))
			continue;
		child = child_named(m->a, at, str_sub(*path, 0, n));
		if (!child.value)
			child = child_alike(m, at, str_sub(*path, 0, n));
		if (child.value)
			*path = str_sub(*path, n + 1, path->n);
	}
	return child;
}

/* ---- the whole path ---- */

static struct typed_json decode(struct mapper *m, struct typed_json typed, struct err *why)
{
	struct buf text = BUF(JOB_BYTES_MAX);
	const bool is_decoded = connect_put(&(struct json_out){.buf = &text}, nullptr, typed, why);

	typed.value = is_decoded && !text.full ? mapper_parse(m, buf_view(&text)) : nullptr;
	if (is_decoded && !typed.value)
		(void)err_set(why, ST_INVALID, "the value is too large for a job");
	buf_release(&text);
	return typed;
}

struct typed_json path_follow(struct mapper *m, struct typed_json at, struct str path,
			      struct err *why)
{
	const bool is_pointer = mapping_is_pointer(path) && !json_get(at.value, path.p);

	while (at.value) {
		const bool is_string = json_kind(at.value) == JSON_STRING;

		if (is_string && str_is(json_str(at.value), UNAVAILABLE))
			return ERR_SET(why, (struct typed_json){0},
				       "Debezium left out this value because it did not change; "
				       "run ALTER TABLE ... REPLICA IDENTITY FULL");
		if (!path.n)
			return m->find_in_event ? decode(m, at, why) : at;
		if (is_string) /* a JSON column arrives as text */
			at = (struct typed_json){mapper_parse(m, json_str(at.value)), nullptr};
		at = is_pointer ? step_by_pointer(m->a, at, &path) : step_by_path(m, at, &path);
	}
	return at;
}
