/*
 * base/schema/yaml.c - builds a tree of nodes from the events of libyaml, and writes JSON as YAML.
 *
 * Each read function begins on the first event of its node, and ends on the last one.
 */
#include "base/schema/yaml.h"

#include "base/core/array.h"

#include <ctype.h>
#include <yaml.h>

enum { DEPTH_MAX = 32 };

struct reader {
	yaml_parser_t parser;
	yaml_event_t event; /* the current one */
	struct arena *arena;
	const struct node_source *source;
	struct str text;
	struct err *err;

	/* Cached position of line_at(). */
	size_t line_no;
	struct str line, after_line;
	int64_t comment_at; /* of the first " #" in that line, or -1 */
};

static enum status fail(struct reader *r, size_t line, const char *what)
{
	return err_set(r->err, ST_INVALID, "%s:%zu: %s", r->source->name, line, what);
}

static enum status fail_here(struct reader *r, const char *what)
{
	return fail(r, r->event.start_mark.line + 1, what);
}

/* Returns line @number, counted from 1. The search resumes where the previous call stopped. */
static struct str line_at(struct reader *r, size_t number)
{
	if (r->line_no == 0 || number < r->line_no) {
		r->after_line = r->text;
		r->line_no = 0;
	}
	for (; r->line_no < number; r->line_no++) {
		if (!str_part(&r->after_line, "\n", &r->line))
			r->line = STR_OF("");
		r->comment_at = str_find(r->line, STR_OF(" #"), 0);
	}
	return r->line;
}

/* Whether a tab follows the spaces at the start of the line. */
static bool begins_with_tab(struct str line)
{
	size_t i = 0;

	while (i < line.n && line.p[i] == ' ')
		i++;
	return i < line.n && line.p[i] == '\t';
}

/* libyaml only reports what it expected. For common mistakes, we add how to fix them. */
static const struct {
	const char *problem; /* a substring of libyaml's message */
	const char *fix;
	bool has_start; /* append the line where the invalid construct starts */
} fixes[] = {
	{"UTF-8", "save the file as UTF-8", false},
	{"escape character", "put a string that contains \\ in single quotes", false},
	{"',' or ']'", "close the [ that opens", true},
	{"',' or '}'", "close the { that opens", true},
	{"end of stream", "close the quote that opens", true},
	{"expected ':'", "write KEY: VALUE", true},
	{"'-' indicator", "indent it like the other items of the list that begins", true},
	{"expected key", "quote the whole value, or indent it like the keys that begin", true},
	{"mapping values",
	 "put a string that contains \": \" in quotes, or indent the key like the others", false},
	{"cannot start any token", "quote a string that begins with this character", false},
};

static enum status fail_syntax(struct reader *r)
{
	const yaml_parser_t *parser = &r->parser;
	const char *what = parser->problem ? parser->problem : "invalid YAML";
	size_t line = parser->problem_mark.line + 1;

	/* For bad UTF-8, libyaml reports an offset instead of a line. */
	if (parser->error == YAML_READER_ERROR) {
		line = 1;
		for (size_t i = 0; i < parser->problem_offset && i < r->text.n; i++)
			line += r->text.p[i] == '\n';
	}
	if (parser->error == YAML_SCANNER_ERROR && begins_with_tab(line_at(r, line)))
		return fail(r, line, "the line is indented with a tab; use spaces");

	for (size_t i = 0; i < ARRAY_LEN(fixes); i++) {
		if (!strstr(what, fixes[i].problem))
			continue;
		what = arena_printf(r->arena, "%s; %s", what, fixes[i].fix).p;
		if (fixes[i].has_start)
			what = arena_printf(r->arena, "%s on line %zu", what,
					    parser->context_mark.line + 1)
				       .p;
		break;
	}
	return fail(r, line, what);
}

static enum status next_event(struct reader *r)
{
	yaml_event_delete(&r->event);
	if (yaml_parser_parse(&r->parser, &r->event))
		return ST_OK;
	if (r->parser.error == YAML_MEMORY_ERROR)
		BUG("out of memory");
	return fail_syntax(r);
}

static enum status read_node(struct reader *r, int depth, struct node *node);

static enum status reject_anchor_or_tag(struct reader *r, const void *anchor, const void *tag)
{
	if (anchor)
		return fail_here(r, "anchors (&name) are not supported; repeat the value");
	if (tag)
		return fail_here(r, "tags (!name) are not supported; remove the tag");
	return ST_OK;
}

/* Whether a comment truncates a plain scalar, as in `Quote order #12` or `Use a ## heading`. An
 * intentional comment has a space after its #, or several spaces before it. After a single word,
 * only a number is suspicious. */
static bool is_cut_by_comment(struct reader *r, struct str text)
{
	const struct str line = line_at(r, r->event.end_mark.line + 1);

	if (text.n == 0 || r->comment_at < 0)
		return false;
	const struct str rest = str_sub(line, (size_t)r->comment_at + strlen(" #"), line.n);

	if (rest.n == 0 || !str_ends(str_sub(line, 0, (size_t)r->comment_at), text))
		return false;
	const unsigned char next = (unsigned char)rest.p[0];
	return str_has(text, " ") ? !isspace(next) : isdigit(next);
}

static enum status read_scalar(struct reader *r, struct node *node)
{
	const struct str text = {(const char *)r->event.data.scalar.value,
				 r->event.data.scalar.length};

	node->is_plain = r->event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
	if (memchr(text.p, '\0', text.n))
		return fail_here(r, "a NUL character (\\0) is not supported; remove it");
	if (node->is_plain && is_cut_by_comment(r, text))
		return fail_here(
			r, "a # begins a comment and truncates this string; quote the string, "
			   "or put a space after the #");
	node->kind =
		node->is_plain && (text.n == 0 || str_is(text, "null")) ? NODE_NULL : NODE_WORD;
	node->text = arena_str(r->arena, text);
	return reject_anchor_or_tag(r, r->event.data.scalar.anchor, r->event.data.scalar.tag);
}

static enum status read_list(struct reader *r, int depth, struct node *list)
{
	enum status status = reject_anchor_or_tag(r, r->event.data.sequence_start.anchor,
						  r->event.data.sequence_start.tag);

	list->kind = NODE_LIST;
	while (status == ST_OK && (status = next_event(r)) == ST_OK &&
	       r->event.type != YAML_SEQUENCE_END_EVENT) {
		struct node *item = node_new(r->arena, NODE_NULL, str_c(nullptr));

		status = read_node(r, depth, node_append(list, str_c(nullptr), item));
	}
	return status;
}

/* A member gets the line of its key. */
static enum status read_member(struct reader *r, int depth, struct node *map)
{
	struct node key = {0};

	if (r->event.type != YAML_SCALAR_EVENT && r->event.type != YAML_ALIAS_EVENT)
		return fail_here(r, "a key must be a string; put a {{placeholder}} in quotes");
	if (read_node(r, 0, &key) != ST_OK)
		return ST_INVALID;
	const struct node *earlier = node_get(map, key.text);
	if (earlier)
		return fail_here(r,
				 arena_printf(r->arena,
					      "key '%s' is already defined on line %d; remove one",
					      key.text.p, earlier->line)
					 .p);

	struct node *member =
		node_append(map, key.text, node_new(r->arena, NODE_NULL, str_c(nullptr)));
	if (next_event(r) != ST_OK || read_node(r, depth, member) != ST_OK)
		return ST_INVALID;
	member->line = key.line;
	return ST_OK;
}

static enum status read_map(struct reader *r, int depth, struct node *map)
{
	enum status status = reject_anchor_or_tag(r, r->event.data.mapping_start.anchor,
						  r->event.data.mapping_start.tag);

	map->kind = NODE_MAP;
	while (status == ST_OK && (status = next_event(r)) == ST_OK &&
	       r->event.type != YAML_MAPPING_END_EVENT)
		status = read_member(r, depth, map);
	return status;
}

static enum status read_node(struct reader *r, int depth, struct node *node)
{
	if (depth == DEPTH_MAX)
		return fail_here(
			r, arena_printf(r->arena, "more than %d levels of nesting", DEPTH_MAX).p);
	node->source = r->source;
	node->line = (int)r->event.start_mark.line + 1;
	switch (r->event.type) {
	case YAML_SCALAR_EVENT:
		return read_scalar(r, node);
	case YAML_SEQUENCE_START_EVENT:
		return read_list(r, depth + 1, node);
	case YAML_MAPPING_START_EVENT:
		return read_map(r, depth + 1, node);
	case YAML_ALIAS_EVENT:
		return fail_here(r, "aliases (*name) are not supported; repeat the value");
	default:
		BUG("libyaml: no node begins with event %d", (int)r->event.type);
	}
}

/* Moves to the start of the next document, or to the end of the text. */
static enum status next_document(struct reader *r)
{
	do {
		if (next_event(r) != ST_OK)
			return ST_INVALID;
	} while (r->event.type == YAML_STREAM_START_EVENT ||
		 r->event.type == YAML_DOCUMENT_END_EVENT);
	return ST_OK;
}

static enum status read_document(struct reader *r, struct node *root)
{
	const struct node empty = {.kind = NODE_MAP, .source = r->source, .line = 1};

	*root = empty;
	if (next_document(r) != ST_OK)
		return ST_INVALID;
	if (r->event.type == YAML_STREAM_END_EVENT)
		return ST_OK;
	if (next_event(r) != ST_OK || read_node(r, 0, root) != ST_OK || next_document(r) != ST_OK)
		return ST_INVALID;
	if (root->kind == NODE_NULL)
		*root = empty;
	if (r->event.type != YAML_STREAM_END_EVENT)
		return fail_here(r, "a second document begins here; use one file per document");
	return ST_OK;
}

enum status yaml_read(struct arena *a, const struct node_source *source, struct str text,
		      struct node **out, struct err *err)
{
	struct reader r = {.arena = a, .source = source, .text = text, .err = err};
	struct node *root = node_new(a, NODE_MAP, str_c(nullptr));

	if (!yaml_parser_initialize(&r.parser))
		BUG("out of memory");
	yaml_parser_set_encoding(&r.parser, YAML_UTF8_ENCODING);
	yaml_parser_set_input_string(&r.parser, (const unsigned char *)(text.p ? text.p : ""),
				     text.n);
	const enum status status = read_document(&r, root);
	yaml_event_delete(&r.event);
	yaml_parser_delete(&r.parser);
	if (status == ST_OK)
		*out = root;
	return status;
}

/* ---- writing ---- */

static int add_scalar(yaml_document_t *document, struct str text, yaml_scalar_style_t style)
{
	return yaml_document_add_scalar(document, nullptr, (const yaml_char_t *)text.p, (int)text.n,
					style);
}

/* Returns the id of the value's node. libyaml changes a style that cannot express its text. */
static int add_value(yaml_document_t *document, const struct json *value)
{
	const struct json *member;
	struct str key;
	int id;

	if (json_kind(value) == JSON_STRING)
		return add_scalar(document, json_str(value),
				  str_has(json_str(value), "\n") ? YAML_LITERAL_SCALAR_STYLE
								 : YAML_SINGLE_QUOTED_SCALAR_STYLE);
	if (json_kind(value) != JSON_ARRAY && json_kind(value) != JSON_OBJECT) {
		struct buf literal = BUF(INT32_MAX);

		json_print(value, &literal);
		id = add_scalar(document, buf_view(&literal), YAML_PLAIN_SCALAR_STYLE);
		buf_release(&literal);
		return id;
	}
	if (json_kind(value) == JSON_ARRAY) {
		id = yaml_document_add_sequence(document, nullptr, YAML_BLOCK_SEQUENCE_STYLE);
		for (size_t i = 0; i < json_size(value); i++)
			yaml_document_append_sequence_item(
				document, id, add_value(document, json_item(value, i)));
		return id;
	}
	id = yaml_document_add_mapping(document, nullptr, YAML_BLOCK_MAPPING_STYLE);
	for (size_t i = 0; json_member(value, i, &key, &member); i++)
		yaml_document_append_mapping_pair(document, id,
						  add_scalar(document, key, YAML_ANY_SCALAR_STYLE),
						  add_value(document, member));
	return id;
}

static int write_bytes(void *out, unsigned char *bytes, size_t n)
{
	buf_put(out, bytes, n);
	return true;
}

void yaml_write(const struct json *value, struct buf *out)
{
	yaml_document_t document;
	yaml_emitter_t emitter;

	if (!yaml_emitter_initialize(&emitter) ||
	    !yaml_document_initialize(&document, nullptr, nullptr, nullptr, true, true))
		BUG("out of memory");
	yaml_emitter_set_output(&emitter, write_bytes, out);
	yaml_emitter_set_unicode(&emitter, true);
	add_value(&document, value);
	if (!yaml_emitter_dump(&emitter, &document))
		BUG("libyaml: %s", emitter.problem);
	yaml_emitter_delete(&emitter);
}

void yaml_library(struct buf *out)
{
	buf_printf(out, "libyaml %s", yaml_get_version_string());
}
