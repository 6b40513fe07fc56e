/*
 * base/schema/field_types.c - the built-in field types: numbers, choices, strings and maps. Each
 * has a function that reads a node into a member, and one that writes the member back.
 */
#include "base/number/decimal.h"
#include "base/schema/field.h"
#include "base/text/regex.h"
#include "base/text/text.h"
#include "base/time/timestamp.h"

#include <ctype.h>
#include <stdlib.h>

enum { LITERAL_KINDS = NODE_WORD | NODE_LITERAL, ALL_KINDS = 2 * NODE_MAP - 1 };

/* ---- numbers ---- */

static struct node *integer_node(struct arena *a, int64_t value)
{
	return node_new(a, NODE_LITERAL, arena_int(a, value));
}

bool field_is_json_integer(const struct node *node)
{
	struct decimal number;

	return node->kind == NODE_LITERAL && !isalpha((unsigned char)node->text.p[0]) &&
	       decimal_read(node->text, &number) && decimal_is_integer(&number);
}

static bool read_integer(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	if (node->kind == NODE_LITERAL && !field_is_json_integer(node))
		return field_wrong_type(r);
	if (node->kind == NODE_LITERAL && strpbrk(node->text.p, ".eE")) /* 2.0 or 2e3 */
		return str_to_int(arena_printf(r->a, "%.0f", strtod(node->text.p, nullptr)),
				  row->min, row->max, member);
	return str_to_int(node->text, row->min, row->max, member);
}

static struct node *write_integer(struct arena *a, const struct field_row *row, const void *member)
{
	const int64_t value = *(const int64_t *)member;

	return value >= row->min && value <= row->max ? integer_node(a, value) : nullptr;
}

/* The minimum protects users from using the wrong unit, so it does not apply to stored values. */
static bool read_decimal(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	int64_t *value = member;

	if (node->kind == NODE_LITERAL)
		return str_to_int(node->text, 0, row->max, value);
	return str_to_scaled(node->text, row->scale, value) && *value >= row->min &&
	       *value <= row->max;
}

static bool read_date(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	if (node->kind == NODE_LITERAL)
		return str_to_int(node->text, 0, INT64_MAX, member);
	return timestamp_read(arena_printf(r->a, "%sT00:00:00Z", node->text.p), member);
}

static struct node *write_scaled(struct arena *a, const struct field_row *row, const void *member)
{
	return integer_node(a, *(const int64_t *)member);
}

const struct field_type as_integer = {"integer", LITERAL_KINDS, read_integer, write_integer,
				      nullptr};
const struct field_type as_decimal = {"decimal", LITERAL_KINDS, read_decimal, write_scaled,
				      nullptr};
const struct field_type as_date = {"date", LITERAL_KINDS, read_date, write_scaled,
				   .syntax = "YYYY-MM-DD"};

/* ---- booleans and choices ---- */

static bool read_bool(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	static const char *const yes[] = {"true", "True", "TRUE", nullptr};
	static const char *const no[] = {"false", "False", "FALSE", nullptr};

	*(bool *)member = str_among(node->text, yes) >= 0;
	return *(bool *)member || str_among(node->text, no) >= 0 || field_wrong_type(r);
}

static struct node *write_bool(struct arena *a, const struct field_row *row, const void *member)
{
	return node_new(a, NODE_LITERAL, str_c(*(const bool *)member ? "true" : "false"));
}

/* Omits false, so that a new key does not change the hashes of older profile versions. */
static struct node *write_flag(struct arena *a, const struct field_row *row, const void *member)
{
	return *(const bool *)member ? write_bool(a, row, member) : nullptr;
}

static bool read_choice(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	*(int *)member = str_among(node->text, row->choices);
	return true;
}

static struct node *write_choice(struct arena *a, const struct field_row *row, const void *member)
{
	for (int i = 0; row->choices[i]; i++)
		if (i == *(const int *)member)
			return node_new(a, NODE_STRING, str_c(row->choices[i]));
	return nullptr;
}

const struct field_type as_bool = {"boolean", LITERAL_KINDS, read_bool, write_bool, nullptr};
const struct field_type as_flag = {"boolean", LITERAL_KINDS, read_bool, write_flag, nullptr};
const struct field_type as_choice = {"string", FIELD_TEXT_KINDS, read_choice, write_choice,
				     nullptr};

/* ---- strings ---- */

bool field_is_too_long(const struct field_row *row, const struct node *node)
{
	return row->max && node->text.n > (size_t)row->max &&
	       (!row->counts_characters || text_code_points(node->text) > row->max);
}

static bool read_text(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	*(struct str *)member = arena_str(r->a, node->text);
	return (node->text.n > 0 || row->may_be_empty) && !field_is_too_long(row, node);
}

struct node *field_write_text(struct arena *a, const struct field_row *row, const void *member)
{
	const struct str *text = member;

	return text->p ? node_new(a, NODE_STRING, *text) : nullptr;
}

static bool read_line(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	for (size_t i = 0; i < node->text.n; i++)
		if (iscntrl((unsigned char)node->text.p[i]))
			return field_reject(
				r, node, nullptr,
				"contains a line break or another control character; remove it");
	return read_text(r, row, node, member);
}

static bool read_string(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	struct str text;

	if (!read_line(r, row, node, &text))
		return false;
	*(const char **)member = text.p;
	return true;
}

static bool read_name(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	return read_text(r, row, node, member) &&
	       str_only(node->text, "abcdefghijklmnopqrstuvwxyz0123456789_-");
}

const struct field_type as_text = {"string", FIELD_TEXT_KINDS, read_text, field_write_text,
				   nullptr};
const struct field_type as_line = {"string", FIELD_TEXT_KINDS, read_line, field_write_text,
				   nullptr};
const struct field_type as_string = {"string", FIELD_TEXT_KINDS, read_string, nullptr, nullptr};
const struct field_type as_name = {"name", FIELD_TEXT_KINDS, read_name, field_write_text,
				   .syntax = "characters a-z 0-9 _ -"};

/* ---- regular expressions ---- */

static bool read_pattern(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	struct err err;

	if (node->text.n == 0 || node->text.n > (size_t)row->max)
		return false;
	if (regex_compile(r->a, arena_str(r->a, node->text), member, &err) != ST_OK)
		return field_reject(r, node, nullptr, "%s", err.text);
	return true;
}

static struct node *write_pattern(struct arena *a, const struct field_row *row, const void *member)
{
	return field_write_text(a, row, &((const struct regex *)member)->pattern);
}

const struct field_type as_pattern = {"regular expression", FIELD_TEXT_KINDS, read_pattern,
				      write_pattern, nullptr};

/* ---- maps ---- */

static bool read_map(struct field_reader *r, const struct field_row *row, const struct node *node,
		     void *member)
{
	return field_read(r, row->rows, node, member);
}

struct node *field_write_map(struct arena *a, const struct field_row *row, const void *member)
{
	struct node *map = node_new(a, NODE_MAP, str_c(nullptr));

	return field_write(a, row->rows, member, map) && map->child ? map : nullptr;
}

static bool read_node(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	*(const struct node **)member = node;
	return true;
}

const struct field_type as_map = {"map", NODE_MAP, read_map, field_write_map, nullptr};
const struct field_type as_node = {"value", ALL_KINDS, read_node, nullptr, nullptr};
