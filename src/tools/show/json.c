/*
 * tools/show/json.c - prints a job's record for --json.
 *
 * The record has a typed text only as a string, with offsets into its flat text. So its `fields`
 * get the value, and each issue or other place in it gets the path of its value as `field`.
 */
#include "page.h"

/* The members of the record that have versions of the text, or places in them. */
static const char *const typed_parts[] = {"drafts",	     "critiques", "open_issues", "output",
					  "withheld_output", "decisions", nullptr};

static void put_part(const struct page *p, struct json_out *o, const char *key,
		     const struct json *part, const struct json_node *draft)
{
	const struct json_node *own = show_value_of(p, part);
	const struct json *child;
	struct str name;
	int64_t at;

	if (json_kind(part) == JSON_ARRAY) {
		json_open(o, key, '[');
		for (size_t i = 0; i < json_size(part); i++)
			put_part(p, o, nullptr, json_item(part, i), draft);
		json_close(o, ']');
		return;
	}
	if (json_kind(part) != JSON_OBJECT) {
		json_put_raw(o, key, STR_OF(""));
		json_print(part, o->buf);
		return;
	}
	if (json_get(part, "draft_no"))
		draft = show_value_of(p, show_draft_of(p, part, "draft_no"));
	json_open(o, key, '{');
	for (size_t i = 0; json_member(part, i, &name, &child); i++)
		if (own && str_is(name, "fields"))
			json_put_raw(o, name.p, own->json);
		else
			put_part(p, o, name.p, child, draft);
	if (draft && json_get_int(part, "at", 0, INT32_MAX, &at) && !json_get(part, "field"))
		json_put_str(o, "field", json_node_at(draft, at)->path);
	json_close(o, '}');
}

void show_json(const struct page *p)
{
	const struct json *final = show_draft_of(p, json_get(p->record, "outcome"), "draft_no");
	struct json_out o = {.buf = &p->term->text};
	const struct json *part;
	struct str name;

	json_open(&o, nullptr, '{');
	for (size_t i = 0; json_member(p->record, i, &name, &part); i++) {
		if (str_among(name, typed_parts) >= 0) {
			put_part(p, &o, name.p, part, show_value_of(p, final));
		} else {
			json_put_raw(&o, name.p, STR_OF(""));
			json_print(part, o.buf);
		}
	}
	json_close(&o, '}');
}
