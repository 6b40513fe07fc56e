/*
 * core/record/decision.c - parses a reviewer's decision, checks the text of an edit, and builds the
 * output that an approval or an edit releases.
 */
#include "core/record/decision.h"

#include "base/core/array.h"
#include "base/text/text.h"
#include "core/check/schema.h"
#include "core/loop/failed_checks.h"

#include <ctype.h>

enum { PLACES_BYTES_MAX = 300 };

const char *const review_end_names[N_REVIEW_ENDS + 1] = {"approve",  "edit",	"reject",
							 "revise",   "expired", "superseded",
							 "canceled", "erased",	"rerun"};

bool verdict_has_output(struct str verdict)
{
	return str_is(verdict, "approve") || str_is(verdict, "edit");
}

/* ---- the message ---- */

/* Only the types are checked here. decide() in the database validates the values. */
struct decision_message {
	struct str decision_id, job_no, verdict, reviewer, draft_sha256, text, note;
	struct str *field, *override;
	int n_field, n_override;
};

/* Each hyphen of a UUID is optional. */
static bool read_uuid(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	const char *next = node->text.p;

	for (const char *form = "xxxxxxxx-xxxx-xxxx-xxxx-xxxxxxxxxxxx"; *form; form++) {
		if (*form == '-')
			next += *next == '-';
		else if (!isxdigit((unsigned char)*next++))
			return false;
	}
	return !*next && as_text.read(r, row, node, member);
}

static const struct field_type as_uuid = {"UUID", NODE_STRING, .read = read_uuid};

#define STRING(member) &as_text, MEMBER(struct decision_message, member), .may_be_empty = true

/* config/schema/decision.schema.json documents these members. */
static const struct field_row decision_rows[] = {
	{"decision_id", &as_uuid, MEMBER(struct decision_message, decision_id), .required = true},
	{"job_no", &as_job_no, MEMBER(struct decision_message, job_no), .required = true},
	{"verdict", STRING(verdict), .required = true},
	{"reviewer", STRING(reviewer), .required = true},
	{"draft_sha256", STRING(draft_sha256)},
	{"text", STRING(text)},
	{"fields", &as_text, LIST(struct decision_message, field, n_field), .is_named = true,
	 .may_be_empty = true},
	{"note", STRING(note)},
	{"override", &as_text, LIST(struct decision_message, override, n_override),
	 .may_be_empty = true},
	{0},
};

/* Returns the argument of decide_message() in SQL. It lacks the optional members without a value,
 * which decide() would take for one. */
static struct str sql_argument(struct arena *a, const struct json *body,
			       enum dead_reason fields_reason, const struct err *fields_error)
{
	const struct json *fields = json_get(body, "fields");
	const char *empty[ARRAY_LEN(decision_rows)] = {nullptr};
	struct buf text = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &text};
	int n = 0;

	for (const struct field_row *row = decision_rows; row->key; row++)
		if (!row->required && !message_has(body, row->key))
			empty[n++] = row->key;
	json_open(&o, nullptr, '{');
	json_put_members(&o, body, empty);
	if (json_kind(fields) != JSON_NULL)
		json_put_str(&o, "typed_fields", json_text(a, fields));
	if (fields_reason != DEAD_NONE) {
		json_open(&o, "fields_error", '{');
		json_put_str(&o, "reason", str_c(dead_names[fields_reason]));
		json_put_str(&o, "detail", str_c(fields_error->text));
		json_close(&o, '}');
	}
	json_close(&o, '}');
	return arena_take(a, &text);
}

enum dead_reason decision_read(struct arena *a, const struct record *record, struct str *json,
			       struct str *job_no, struct err *err)
{
	struct decision_message decision = {0};
	struct message message;

	if (record->value.n > MESSAGE_BYTES_MAX)
		return ERR_SET(err, DEAD_too_large, "the message has %zu bytes; the maximum is %d",
			       record->value.n, MESSAGE_BYTES_MAX);

	enum dead_reason reason = message_read(a, record, &message, err);

	if (reason != DEAD_NONE)
		return reason;
	struct arena *scratch = arena_new();
	struct node *body = node_of_json(scratch, message.body);
	struct node *fields = node_get(body, STR_OF("fields"));
	const enum dead_reason untyped =
		message_read_members(scratch, decision_rows, body, &decision, err);

	/* A typed job's fields can be any value, so this error stands only if it is elsewhere. */
	*json = sql_argument(a, message.body, untyped, err);
	reason = untyped;
	if (untyped != DEAD_NONE && fields) {
		fields->kind = NODE_NULL;
		reason = message_read_members(scratch, decision_rows, body, &decision, err);
	}
	*job_no = arena_str(a, decision.job_no);
	arena_free(scratch);
	json_free(message.doc);
	return reason;
}

/* ---- edited text ---- */

struct answer decision_stored_text(struct arena *a, struct str body, struct str fields)
{
	if (body.p && str_is(fields, FIELDS_TYPED))
		return answer_of_json(a, nullptr, body);

	struct json *doc = json_or_null(fields);
	struct field *field = arena_array(a, struct field, json_size(doc));
	const struct json *span;
	struct str name;
	int n = 0;

	for (; body.p && doc && json_member(doc, (size_t)n, &name, &span); n++)
		field[n] = (struct field){.name = arena_str(a, name),
					  .at = json_int(json_item(span, 0)),
					  .n = json_int(json_item(span, 1))};
	json_free(doc);
	return (struct answer){
		.text = body, .field = field, .n_field = n, .confidence_permille = -1};
}

struct texts decision_override_names(struct arena *a, struct str override)
{
	struct json *list = json_or_null(override);
	const int n = (int)json_size(list);
	struct str *name = arena_array(a, struct str, n);

	for (int i = 0; i < n; i++)
		name[i] = arena_str(a, json_str(json_item(list, (size_t)i)));
	json_free(list);
	return (struct texts){name, n};
}

/* Adds where the byte @at of an edit is to @places. A refusal cannot quote the words themselves,
 * because it is logged and outlives an erasure. */
static void add_place(struct arena *a, struct str *places, const struct schema *schema,
		      const struct answer *edit, int64_t at)
{
	struct field part = {.name = STR("text")};
	int64_t line_at = at;

	if (places->n >= PLACES_BYTES_MAX)
		return;
	for (int i = 0; i < edit->n_field && edit->field[i].at <= at; i++)
		part = edit->field[i];
	if (part.node)
		part.name = schema_public_path(a, schema_describe(a, schema, edit->field->node),
					       part.node);
	while (line_at > part.at && edit->text.p[line_at - 1] != '\n')
		line_at--;
	const size_t line = 1 + str_count(str_sub(edit->text, part.at, at - part.at), '\n');
	const int64_t column = 1 + text_code_points(str_sub(edit->text, line_at, at - line_at));

	*places = arena_printf(a, "%s%s%.*s, line %zu, column %lld", places->p,
			       places->n ? "; " : "", STR_ARG(part.name), line, (long long)column);
}

/* Names the hard checks that an edit fails without a valid override, as "a, b". */
static struct decision_refusal blocking_checks(struct arena *a, const struct schema *schema,
					       const struct answer *edit, struct failed_checks all,
					       struct texts override)
{
	struct decision_refusal out = {STR("failed_check"), STR(""), .places = STR("")};

	for (const struct failed_check *failed = all.failed; failed < all.failed + all.n;
	     failed++) {
		if (!failed->hard || (failed->check->overridable &&
				      str_row(failed->check->name, override.text, override.n)))
			continue;
		out.detail = arena_printf(a, "%s%s%.*s", out.detail.p, out.detail.n ? ", " : "",
					  STR_ARG(failed->check->name));
		for (int i = 0; i < failed->n_span; i++)
			add_place(a, &out.places, schema, edit, failed->span[i].at);
	}
	return out;
}

/* No override applies here. The refusal has each broken rule with its place, but no value. */
static bool fits_schema(struct arena *a, const struct schema *schema, const struct answer *text,
			struct decision_refusal *refusal)
{
	const struct json_node *root = fields_root(text->field, text->n_field);
	const struct schema_violations all = schema && root ? schema_violations_of(a, schema, root)
							    : (struct schema_violations){0};

	*refusal = (struct decision_refusal){STR("failed_check"), schema_check.name,
					     .places = STR("")};
	for (int i = 0; i < all.n && refusal->places.n < PLACES_BYTES_MAX; i++)
		refusal->places =
			arena_printf(a, "%s%s%s", refusal->places.p, i ? "; " : "",
				     catalog_text(a, LANG_EN, all.violation[i].public_message).p);
	return all.n == 0;
}

/* Even a draft can have a defect, if it was kept under a new template. */
static bool is_releasable(struct arena *a, const struct profile *profile, const struct job *job,
			  const struct answer *text, struct decision_refusal *refusal)
{
	if (!fits_schema(a, profile->schema, text, refusal))
		return false;

	const struct draft_defect defect = output_find_defect(a, profile, job, text);
	struct err err;

	if (defect.field.p)
		*refusal = (struct decision_refusal){
			STR("invalid"), .detail = catalog_text(a, LANG_EN, defect.message)};
	else if (!output_may_release(profile, job, text, &err))
		*refusal = (struct decision_refusal){STR("invalid"),
						     .detail = arena_str(a, str_c(err.text))};
	else
		return true;
	return false;
}

bool decision_check_edit(struct arena *a, const struct profile *profile, const struct job *job,
			 const struct answer *draft, const struct answer *edit, struct str override,
			 struct str *figures, struct decision_refusal *refusal)
{
	if (!is_releasable(a, profile, job, edit, refusal))
		return false;

	const struct texts names = decision_override_names(a, override);
	struct failed_checks all = failed_checks_of_edit(a, profile, job, draft, edit);

	all.figures.is_confirmed = str_row(STR_OF(CONFIRMED_FIGURES), names.text, names.n);
	*figures =
		figures_json(a, &all.figures, edit->text, fields_root(edit->field, edit->n_field));
	*refusal = blocking_checks(a, profile->schema, edit, all, names);
	if (refusal->detail.n > 0)
		return false;
	refusal->reason = STR_OF("unconfirmed_figures");
	for (int i = 0; i < all.figures.n && !all.figures.is_confirmed; i++)
		if (all.figures.figure[i].needs_confirmation)
			add_place(a, &refusal->places, profile->schema, edit,
				  all.figures.figure[i].span.at);
	return refusal->places.n == 0;
}

/* An edit is stored as it was sent. SQL has accepted its JSON, but also allows duplicate keys. */
static bool arrange_edit(struct arena *a, const struct schema *schema, struct str json,
			 struct answer *out, struct decision_refusal *refusal)
{
	struct json_tree tree;
	struct err unused; /* it may quote a key */

	if (!json_tree_read(a, json, &tree, &unused)) {
		*refusal = (struct decision_refusal){
			STR("invalid"),
			.detail =
				STR("The JSON has a duplicate key, or is too large or too deep.")};
		return false;
	}
	*out = answer_of_tree(a, schema, tree);
	return true;
}

/* decide() has validated an approval against the stored check results of its draft. */
const struct output *decision_output(struct arena *a, const struct profile *profile,
				     const struct job *job, const struct review_ending *ending,
				     struct decision_refusal *refusal)
{
	const struct decision_row *decision = ending->decision;
	struct output_source source = {
		.job_no = decision->job_no, .draft = ending->text, .previous = decision->hash};
	struct answer draft = ending->draft;

	if (decision->body.p && profile->schema &&
	    !arrange_edit(a, profile->schema, decision->body, &source.draft, refusal))
		return nullptr;
	draft.calculations = calculations_of_draft(a, ending->draft_checks, ending->draft_figures);

	const bool is_valid =
		decision->body.p ? decision_check_edit(a, profile, job, &draft, &source.draft,
						       decision->override, &source.figures, refusal)
				 : is_releasable(a, profile, job, &ending->text, refusal);

	if (is_valid)
		return output_new(a, profile, job, &source);
	if (refusal->places.n)
		refusal->detail = arena_printf(a, "%s (%s)", refusal->detail.p, refusal->places.p);
	return nullptr;
}

/* ---- tools ---- */

/* Adds a tool's failure or its serious findings to an open array. Returns whether it has any. */
static bool put_findings(struct json_out *o, const struct critique *result, int64_t threshold)
{
	const size_t n_before = o->buf->n;

	if (!result->valid) {
		json_open(o, nullptr, '{');
		json_put_str(o, "tool", result->tool);
		json_put_str(o, "error",
			     result->reasons.n ? result->reasons : result->invalid_reason);
		json_close(o, '}');
	}
	for (int i = 0; i < result->n_issue; i++) {
		const struct issue *issue = &result->issue[i];

		if (issue->severity < threshold)
			continue;
		json_open(o, nullptr, '{');
		json_put_str(o, "tool", result->tool);
		json_put_int(o, "severity", issue->severity);
		if (issue->snippet.n)
			json_put_str(o, "snippet", issue->snippet);
		json_put_str(o, "message", issue->suggestion);
		json_close(o, '}');
	}
	return o->buf->n > n_before;
}

struct decision_refusal decision_refusal_of_tools(struct arena *a, const struct profile *profile,
						  const struct critique *result)
{
	struct buf json = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &json};
	struct str names = STR("");

	json_open(&o, nullptr, '[');
	for (int i = 0; i < profile->n_tool; i++)
		if (put_findings(&o, &result[i], profile->severity_threshold))
			names = arena_printf(a, "%s%s%.*s%s", names.p, names.n ? ", " : "",
					     STR_ARG(result[i].tool),
					     result[i].valid ? "" : " (failed)");
	json_close(&o, ']');

	const struct decision_refusal refusal = {STR("failed_check"), names,
						 .findings = arena_take(a, &json)};

	return names.n ? refusal : (struct decision_refusal){};
}
