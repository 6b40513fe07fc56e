/*
 * ui/form_read.c - rebuilds the JSON of a typed text from its form: first from the controls, and
 * then with the change that a button asks for.
 */
#include "form.h"

#include "base/json/readable.h"
#include "controls.h"
#include "job_view.h"

struct reader {
	struct value_tree tree;
	struct json_out out;
	const char **error;
	struct change change;
};

/* Returns the absent string if the form lacks the control. */
static struct str posted(const struct reader *r, const char *prefix, const struct json_node *node)
{
	struct ui_request *req = r->tree.req;

	return str_c(http_exchange_field(req->exchange,
					 arena_printf(req->a, "%s.%s", prefix, node->path.p).p));
}

/* A browser turns each line break into LF, and drops it if the box has only one line. */
static bool is_untouched(struct str entered, struct str shown, bool is_line)
{
	size_t at = 0;

	for (size_t i = 0; entered.p && i < shown.n; i++) {
		const char byte = shown.p[i] == '\r' ? '\n' : shown.p[i];

		i += shown.p[i] == '\r' && i + 1 < shown.n && shown.p[i + 1] == '\n';
		if (!(is_line && byte == '\n') && (at == entered.n || entered.p[at++] != byte))
			return false;
	}
	return at == entered.n;
}

static void read_leaf(struct reader *r, const char *key, const struct json_node *node,
		      struct place place)
{
	struct ui_request *req = r->tree.req;
	const struct str entered = posted(r, "field", node);
	struct json_tree read;
	struct err err;

	if (place.control == CONTROL_CHECKBOX) {
		json_put_bool(&r->out, key, entered.n > 0);
	} else if (is_untouched(entered, place.text, false)) {
		json_put_raw(&r->out, key, node->json);
	} else if (place.control == CONTROL_TEXT) {
		json_put_str(&r->out, key, entered);
	} else if (json_tree_read(req->a, entered, &read, &err)) {
		json_put_raw(&r->out, key, read.root->json);
	} else {
		json_put_str(&r->out, key, entered);
		if (place.shape && place.control == CONTROL_JSON)
			*r->error = translate_error(req, nullptr, err.text);
		else if (place.shape && place.shapes.n > 1) /* a string may pass the schema */
			*r->error = tr(req, "{part} is not a number.", "part",
				       values_place(&r->tree, node).p, nullptr);
	}
}

/* Numbers a key that is among the @n @used ones, and adds it to them. */
static const char *unique_key(struct reader *r, struct str key, struct str *used, int n)
{
	used[n] = key;
	for (int copy = 2; str_row(used[n], used, n); copy++)
		used[n] = arena_printf(r->tree.req->a, "%s%s(%d)", key.p, key.n ? " " : "", copy);
	return used[n].p;
}

static const char *read_key(struct reader *r, const struct json_node *node, struct str *used, int n)
{
	const struct str entered = posted(r, "key", node);
	const struct str key = is_untouched(entered, node->key, true) ? node->key : entered;

	if (str_row(key, used, n))
		*r->error =
			tr(r->tree.req, "The key “{key}” is used twice.", "key", key.p, nullptr);
	return unique_key(r, key, used, n);
}

/* The argument is the index of a declared member. Any other adds an item or a key. */
static void add_child(struct reader *r, const struct json_node *node, const struct schema *schema,
		      struct str *used, int n)
{
	struct arena *a = r->tree.req->a;

	if (node->kind == JSON_ARRAY) {
		controls_put_blank(a, &r->out, nullptr, controls_item(schema, n), nullptr);
	} else if (r->change.argument >= schema->n_member) {
		controls_put_blank(a, &r->out, unique_key(r, STR_OF(""), used, n),
				   schema->other_member, nullptr);
	} else if (!str_row(schema->member[r->change.argument].name, used, n)) {
		controls_put_blank(a, &r->out,
				   arena_str(a, schema->member[r->change.argument].name).p,
				   schema->member[r->change.argument].schema, nullptr);
	}
}

static bool is_asked(const struct reader *r, const struct json_node *node, const char *verb)
{
	return r->change.path.p && str_eq(node->path, r->change.path) &&
	       str_is(r->change.verb, verb);
}

static void read_value(struct reader *r, const char *key, const struct json_node *node);

/* The new shape keeps what it can of the value as it was just entered. */
static void reshape(struct reader *r, const char *key, const struct json_node *node,
		    struct shape shape)
{
	struct arena *a = r->tree.req->a;
	struct buf json = BUF(PAGE_BYTES_MAX);
	const char *ignored;
	struct reader inner = {r->tree, {.buf = &json}, .error = &ignored};

	read_value(&inner, nullptr, node);

	const struct answer old = answer_of_json(a, nullptr, arena_take(a, &json));

	controls_put_shape(a, &r->out, key, shape, values_root(&old));
}

static void read_value(struct reader *r, const char *key, const struct json_node *node)
{
	const struct place place = controls_place(&r->tree, node);

	if (is_asked(r, node, "shape") && r->change.argument < place.shapes.n) {
		reshape(r, key, node, place.shapes.shape[r->change.argument]);
		return;
	}
	if (place.control != CONTROL_GROUP) {
		read_leaf(r, key, node, place);
		return;
	}
	struct str *used = arena_array(r->tree.req->a, struct str, node->n_child + 1);
	int n = 0;

	json_open(&r->out, key, node->json.p[0]);
	JSON_FOR_CHILDREN(child, node) {
		if (is_asked(r, child, "remove"))
			continue;
		read_value(r, child->key.p ? read_key(r, child, used, n) : nullptr, child);
		n++;
	}
	if (is_asked(r, node, "add"))
		add_child(r, node, place.shape->schema, used, n);
	json_close(&r->out, node->json.p[node->json.n - 1]);
}

/* The field `change` is "VERB ARGUMENT PATH". */
struct change form_change(const struct ui_request *req)
{
	struct str rest = str_c(request_field(req, "change")), argument;
	struct change change = {0};

	if (str_part(&rest, " ", &change.verb) && str_part(&rest, " ", &argument) &&
	    str_to_int(argument, 0, INT32_MAX, &change.argument))
		change.path = rest;
	return change;
}

struct str form_read(struct ui_request *req, const struct profile *profile, const char **error)
{
	const char *shown = request_field(req, "json");
	const struct answer base = answer_of_json(req->a, nullptr, str_c(shown ? shown : ""));
	struct buf json = BUF(PAGE_BYTES_MAX);
	struct reader r = {values_describe(req, profile, values_root(&base)),
			   {.buf = &json},
			   error,
			   form_change(req)};
	struct json_tree unused;
	struct err err;

	read_value(&r, nullptr, r.tree.root);

	const struct str read = arena_take(req->a, &json);

	if (!shown)
		*error = tr(req, "The form is not valid. Nothing was changed.", nullptr);
	else if (!json_tree_read(req->a, read, &unused, &err))
		*error = translate_error(req, nullptr, err.text);
	return read;
}

void form_list_values(struct ui_request *req, struct buf *out)
{
	/* If the job cannot be read, as when the database is down, keys stand in for the labels. */
	static const struct profile unknown;
	struct job_view view;
	const struct profile *profile =
		job_view_load(req, request_number(req, "job_no", INT64_MAX), &view) ? view.profile
										    : &unknown;
	const char *ignored;
	const struct answer text =
		answer_of_json(req->a, nullptr, form_read(req, profile, &ignored));
	const struct value_tree tree = values_describe(req, profile, values_root(&text));

	for (const struct json_node *node = tree.root; node < tree.root + tree.root->size; node++) {
		if (node->n_child)
			continue;

		const char *placeholder = values_placeholder(req, node);
		const struct str place = values_place(&tree, node);
		const struct str value =
			placeholder ? str_c(placeholder) : json_readable_scalar(req->a, node);

		buf_printf(out, "%s%.*s: %.*s", out->n ? "\n" : "", STR_ARG(place), STR_ARG(value));
	}
}

struct answer form_blank(struct ui_request *req, const struct profile *profile)
{
	struct buf json = BUF(PAGE_BYTES_MAX);

	controls_put_blank(req->a, &(struct json_out){.buf = &json}, nullptr, profile->schema,
			   nullptr);
	return answer_of_json(req->a, profile->schema, arena_take(req->a, &json));
}
