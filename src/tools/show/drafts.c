/*
 * tools/show/drafts.c - prints a draft, or how it differs from an earlier one.
 */
#include "page.h"

#include "base/json/readable.h"
#include "base/text/text.h"
#include "core/check/text/excerpt.h"
#include "core/job/fields.h"

enum { CONTEXT_BYTES = 30 }; /* of unchanged text on each side of an edit */

static void put_marked(struct terminal *term, struct str text, enum terminal_style style,
		       const char *before, const char *after)
{
	terminal_text(term, str_c(term->color ? "" : before));
	terminal_style(term, style);
	terminal_text(term, text);
	terminal_style(term, TERMINAL_PLAIN);
	terminal_text(term, str_c(term->color ? "" : after));
}

/* Prints only those parts of an unchanged passage that are next to an edit. */
static void put_context(struct terminal *term, struct str text, bool follows_edit,
			bool precedes_edit)
{
	const struct str head =
		follows_edit ? excerpt_start(text, CONTEXT_BYTES) : str_sub(text, 0, 0);
	const struct str tail =
		precedes_edit ? excerpt_end(text, CONTEXT_BYTES) : str_sub(text, 0, 0);

	if (head.n + tail.n + 1 >= text.n) {
		terminal_text(term, text);
		return;
	}
	const bool is_cut_in_crlf = str_ends(head, STR_OF("\r")) && text.p[head.n] == '\n';

	terminal_text(term, is_cut_in_crlf ? str_sub(head, 0, head.n - 1) : head);
	if (follows_edit && text.p[head.n] != '\n')
		terminal_text(term, str_c(" ..."));
	terminal_text_end(term);
	if (precedes_edit && text.p[text.n - tail.n - 1] != '\n')
		terminal_text(term, str_c("... "));
	terminal_text(term, tail);
}

/* Prints @after with its differences from @before, or as is if @before is absent. */
static void put_diff(const struct page *p, struct str before, struct str after)
{
	if (!before.p) {
		terminal_block(p->term, after);
		return;
	}

	struct arena *a = arena_new();
	int n;
	const struct diff *run = diff_phrases(a, before, after, &n);

	for (int i = 0; i < n; i++) {
		if (run[i].kind == DIFF_DELETED)
			put_marked(p->term, run[i].text, TERMINAL_RED, "[-", "-]");
		else if (run[i].kind == DIFF_INSERTED)
			put_marked(p->term, run[i].text, TERMINAL_GREEN, "{+", "+}");
		else if (p->is_full)
			terminal_text(p->term, run[i].text);
		else
			put_context(p->term, run[i].text, i > 0, i < n - 1);
	}
	terminal_text_end(p->term);
	arena_free(a);
}

/* Returns one field of a draft. The member `fields` holds its offset and length in bytes. */
static struct str field_of(const struct json *draft, const char *name)
{
	const struct json *range = json_get(json_get(draft, "fields"), name);

	if (json_kind(range) != JSON_ARRAY || json_size(range) != 2 ||
	    json_kind(json_item(range, 0)) != JSON_INT ||
	    json_kind(json_item(range, 1)) != JSON_INT)
		return str_c(nullptr);
	return str_sub(member_str(draft, "text"), (size_t)json_int(json_item(range, 0)),
		       (size_t)json_int(json_item(range, 1)));
}

const struct json_node *show_value_of(const struct page *p, const struct json *version)
{
	const struct json *fields = json_get(version, "fields");
	const struct str text = member_str(version, "text");

	if (!text.p || json_kind(fields) != JSON_OBJECT || json_size(fields))
		return nullptr;
	return answer_of_json(p->a, nullptr, text).field->node;
}

struct str show_quote(const struct page *p, const struct json *draft, const struct json *place,
		      const char *key)
{
	return json_readable_quote(p->a, show_value_of(p, draft), member_int(place, "at"),
				   member_str(place, key));
}

static bool is_string(const struct json_node *node)
{
	return node && node->kind == JSON_STRING;
}

/* A single word, such as a choice, is easier to read whole than with marks. */
static void put_changes(const struct page *p, const struct json_node *before,
			const struct json_node *after)
{
	int n;
	const struct json_change *change = json_changes(p->a, before, after, &n);

	for (int i = 0; i < n; i++) {
		const struct json_node *old = change[i].before, *now = change[i].after;
		const bool is_prose = is_string(old) && is_string(now) && now->parent &&
				      text_words(old->text) > 1;

		terminal_printf(p->term, "  %*s", p->term->indent, "");
		terminal_say(p->term, is_prose ? "{}:\n" : "{}\n",
			     is_prose ? now->path : json_readable_change(p->a, &change[i]));
		if (is_prose)
			put_diff(p, old->text, now->text);
	}
}

void show_version(const struct page *p, const struct json *earlier, const struct json *version)
{
	const struct json *fields = json_get(version, "fields"), *range;
	const struct json_node *old = show_value_of(p, earlier), *new = show_value_of(p, version);
	struct str name;

	if (old && new)
		put_changes(p, old, new);
	if (new && (!old || p->is_full))
		terminal_block(p->term, json_readable(p->a, new));
	if (new || !member_str(version, "text").p)
		return;
	if (!json_size(fields))
		put_diff(p, member_str(earlier, "text"), member_str(version, "text"));
	for (size_t i = 0; i < json_size(fields) && json_member(fields, i, &name, &range); i++) {
		const struct str before = field_of(earlier, name.p);
		const struct str after = field_of(version, name.p);

		if (before.p && str_eq(before, after) && !p->is_full)
			continue;
		terminal_printf(p->term, "  %*s%.*s:\n", p->term->indent, "", STR_ARG(name));
		put_diff(p, before, after);
	}
}

static void put_fixed_fields(const struct page *p, bool is_subject)
{
	const struct json *fixed = json_get(json_get(p->record, "input"), "fixed_fields"), *text;
	struct str name;

	for (size_t i = 0; i < json_size(fixed) && json_member(fixed, i, &name, &text); i++) {
		if (str_is(name, "subject") != is_subject)
			continue;
		terminal_say(p->term, "  {}:\n", name);
		terminal_block(p->term, json_str(text));
	}
}

void show_draft_with_fixed_fields(const struct page *p, const struct json *draft)
{
	put_fixed_fields(p, true);
	show_version(p, nullptr, draft);
	put_fixed_fields(p, false);
}

const struct json *show_draft_of(const struct page *p, const struct json *row, const char *key)
{
	const struct json *drafts = json_get(p->record, "drafts");
	const int64_t no = member_int(row, key);

	return no >= 0 && (size_t)no < json_size(drafts) ? json_item(drafts, (size_t)no) : nullptr;
}
