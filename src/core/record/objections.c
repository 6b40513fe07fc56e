/*
 * core/record/objections.c - writes objections and rulings as JSON, and reads them back for a
 * replay.
 */
#include "objections.h"

#include "core/loop/disputed.h"

/* ---- writing ---- */

static void put_place(struct json_out *o, const struct objection *objection, struct span span)
{
	json_put_int(o, "objection", objection->no);
	json_put_int(o, "at", span.at);
	json_put_int(o, "length", span.n);
}

void objection_put(struct json_out *o, const struct objection *objection)
{
	put_place(o, objection, objection->span);
	json_put_str(o, "kind", str_c(objection_kind_names[objection->kind]));
	json_put_int(o, "draft_no", objection->draft_no);
	json_put_str(o, "text", objection->text);
	json_put_str(o, "reason", objection->reason);
	json_put_strs(o, "quotes", objection->quotes.text, objection->quotes.n);
}

static void put_issues(struct json_out *o, const struct history *history,
		       const struct objection *objection, const struct critique *critique)
{
	json_open(o, "issues", '[');
	for (int n = 0; critique && n < critique->n_issue; n++)
		if (objection_has_issue(history, objection, critique, &critique->issue[n]))
			json_put_int(o, nullptr, n);
	json_close(o, ']');
}

static void put_cleared_issues(struct json_out *o, const struct history *history,
			       const struct objection *objection)
{
	const struct critique *disputed = objection->critique;

	json_open(o, "cleared_issues", '[');
	for (int n = 0; disputed && n < disputed->n_issue; n++)
		if (objection_has_issue(history, objection, disputed, &disputed->issue[n]) &&
		    issue_is_cleared(history, disputed, &disputed->issue[n]))
			json_put_int(o, nullptr, n);
	json_close(o, ']');
}

struct str objections_json(const struct history *history, const struct refinement_result *result)
{
	struct buf json = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &json};

	if (result->n_objection == 0)
		return str_c(nullptr);
	json_open(&o, nullptr, '[');
	for (int i = 0; i < result->n_objection; i++) {
		const struct objection *objection = &result->objection[i];

		json_open(&o, nullptr, '{');
		objection_put(&o, objection);
		put_issues(&o, history, objection, objection->critique);
		json_close(&o, '}');
	}
	json_close(&o, ']');
	return arena_take(history->arena, &json);
}

struct str rulings_json(const struct history *history, const struct critique *critique)
{
	struct buf json = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &json};

	if (critique->n_ruling == 0)
		return str_c(nullptr);
	json_open(&o, nullptr, '[');
	for (int i = 0; i < critique->n_ruling; i++) {
		const struct ruling *ruling = &critique->ruling[i];

		json_open(&o, nullptr, '{');
		put_place(&o, ruling->passage.objection, ruling->passage.span);
		json_put_str(
			&o, "text",
			span_text(history->draft[critique->draft_no].text, ruling->passage.span));
		json_put_str(&o, "ruling", str_c(ruling_kind_names[ruling->kind]));
		json_put_str(&o, "reason", ruling->reason);
		put_issues(&o, history, ruling->passage.objection, critique);
		put_cleared_issues(&o, history, ruling->passage.objection);
		json_close(&o, '}');
	}
	json_close(&o, ']');
	return arena_take(history->arena, &json);
}

struct str open_objections_json(const struct history *history, int draft_no)
{
	const struct passage_list open = passages_open(history, draft_no);
	struct buf json = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &json};

	if (open.n == 0)
		return str_c(nullptr);
	json_open(&o, nullptr, '[');
	for (int i = 0; i < open.n; i++) {
		json_open(&o, nullptr, '{');
		put_place(&o, open.item[i].objection, open.item[i].span);
		json_close(&o, '}');
	}
	json_close(&o, ']');
	return arena_take(history->arena, &json);
}

/* ---- reading ---- */

/* Returns the index of a member's value among @names, or -1. */
static int read_choice(const struct json *item, const char *key, const char *const *names)
{
	struct str name;

	return json_get_str(item, key, &name) ? str_among(name, names) : -1;
}

static bool read_quotes(struct arena *a, const struct json *list, struct texts *out)
{
	struct str *quote = arena_array(a, struct str, json_size(list));

	if (json_kind(list) != JSON_ARRAY)
		return false;
	for (size_t i = 0; i < json_size(list); i++) {
		if (json_kind(json_item(list, i)) != JSON_STRING)
			return false;
		quote[i] = arena_str(a, json_str(json_item(list, i)));
	}
	*out = (struct texts){quote, (int)json_size(list)};
	return true;
}

static bool read_objection(const struct history *history, const struct draft *draft,
			   const struct json *item, struct objection *out)
{
	const int kind = read_choice(item, "kind", objection_kind_names);
	const int64_t n_bytes = (int64_t)draft->text.n;

	if (kind < 0 || !json_get_int(item, "at", 0, n_bytes, &out->span.at) ||
	    !json_get_int(item, "length", 1, n_bytes - out->span.at, &out->span.n) ||
	    !json_get_str(item, "reason", &out->reason))
		return false;
	out->kind = (enum objection_kind)kind;
	out->draft_no = draft->no;
	out->text = span_text(draft->text, out->span);
	out->reason = arena_str(history->arena, out->reason);
	if (out->kind == OBJECTION_dispute)
		out->critique = history_critique_of(history, draft->no);
	return read_quotes(history->arena, json_get(item, "quotes"), &out->quotes);
}

bool objections_restore(const struct history *history, const struct draft *draft, struct str json,
			struct refinement_result *result)
{
	struct json *array = json_or_null(json);
	const int n = (int)json_size(array);
	struct objection *objection = arena_array(history->arena, struct objection, n);
	bool is_valid = !json.p || json_kind(array) == JSON_ARRAY;

	for (int i = 0; is_valid && i < n; i++) {
		objection[i].no = history->n_objection + i + 1;
		is_valid =
			read_objection(history, draft, json_item(array, (size_t)i), &objection[i]);
	}
	json_free(array);
	result->objection = objection;
	result->n_objection = n;
	return is_valid;
}

static bool read_ruling(struct arena *a, const struct passage *asked, const struct json *item,
			struct ruling *out)
{
	const int kind = read_choice(item, "ruling", ruling_kind_names);
	struct str reason;
	int64_t no;

	if (kind < 0 || !json_get_str(item, "reason", &reason) ||
	    !json_get_int(item, "objection", 1, INT32_MAX, &no) || no != asked->objection->no)
		return false;
	*out = (struct ruling){*asked, (enum ruling_kind)kind, arena_str(a, reason)};
	return true;
}

bool rulings_restore(const struct history *history, const struct draft *draft, struct str json,
		     struct critique *critique)
{
	const int n = draft->passages.n;
	struct json *array = json_or_null(json);
	struct ruling *ruling = arena_array(history->arena, struct ruling, n);
	bool is_valid =
		json.p ? json_kind(array) == JSON_ARRAY && (int)json_size(array) == n : n == 0;

	for (int i = 0; is_valid && i < n; i++) {
		is_valid = read_ruling(history->arena, &draft->passages.item[i],
				       json_item(array, (size_t)i), &ruling[i]);
		critique->n_cleared += ruling[i].kind == RULING_cleared;
	}
	json_free(array);
	critique->ruling = ruling;
	critique->n_ruling = n;
	return is_valid;
}
