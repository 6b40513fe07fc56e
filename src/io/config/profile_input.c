/*
 * io/config/profile_input.c - reads and stores the `input` of a profile.
 *
 * Users write a key for each member of the job. The stored form is the list of bindings.
 */
#include "io/config/profile_keys.h"

#include "base/text/decode.h"
#include "mapping/filter_role.h"

enum { COLUMNS_PER_KEY_MAX = 20 };

static const struct field_type as_column, as_columns, as_draft, as_binding, as_encoding, as_literal,
	as_condition, as_answer, as_hidden_rows;

/* clang-format off */
#define INPUT(member) MEMBER(struct input, member)
#define COLUMN .max = COLUMN_BYTES_MAX, .form = FIELD_GIVEN

static const struct field_row binding_rows[] = {
	{"name", &as_text, MEMBER(struct binding, name), .required = true},
	{"from", &as_text, MEMBER(struct binding, from), .required = true},
	{0},
};

static const struct field_row condition_rows[] = {
	{"column", &as_text, "Column to test.", MEMBER(struct filter_condition, column),
	 .required = true, .max = COLUMN_BYTES_MAX},
	PREDICATE_ROWS(struct filter_condition),
	{"opt_out", &as_answer,
	 "Whether a row that fails this condition refuses the campaign's emails. By default, a "
	 "heading such as Unsubscribed or Consent decides.",
	 MEMBER(struct filter_condition, opt_out)},
	{"marks_sent", &as_answer,
	 "Whether a row fails this condition because its email was sent, so that it never stops a "
	 "queued one. By default, a heading such as Reminded decides.",
	 MEMBER(struct filter_condition, marks_sent)},
	{0},
};

const struct field_row input_rows[] = {
	{"id", &as_columns,
	 "Column that identifies a job, so that it is not submitted twice. With [], a job is "
	 "identified by its content.", COLUMN},
	{"group_rows", &as_bool,
	 "Whether rows with the same id are one job. Each row then adds an item to the lists that "
	 "have no `from`.",
	 INPUT(group_rows), .fallback = "false"},
	{"continuation_rows", &as_bool,
	 "Whether a grouped row without an id adds an item to the job above it.",
	 INPUT(continuation_rows), .fallback = "false"},
	{"unique_items", &as_bool,
	 "Whether grouped rows with equal items add only one, as the lines of an invoice do in a "
	 "list of invoices.",
	 INPUT(unique_items), .fallback = "false"},
	{"filter", &as_condition, "Conditions that a row must all meet. Other rows are skipped. "
	 "For a column of dates, a bound is a day, such as `today - 1`.",
	 LIST(struct input, filter, n_filter), .rows = condition_rows,
	 .max_items = FILTER_CONDITIONS_MAX},
	{"language", &as_column, "Column with the output's language.", COLUMN},
	{"sources", &as_columns, "Columns with texts that the output may cite.", COLUMN},
	{"encoding", &as_encoding,
	 "Encoding of CSV files that are not Unicode, such as windows-1252 or CP932.",
	 INPUT(encoding)},
	{"sheet", &as_text, "Sheet to read in a workbook, if several have the profile's columns.",
	 INPUT(sheet), .max = COLUMN_BYTES_MAX},
	{"hidden_rows", &as_hidden_rows,
	 "What to do with a workbook's hidden rows. Without it, a sheet that has any is rejected.",
	 INPUT(hidden_rows), .choices = hidden_rows_names},
	{"literal", &as_literal, "Null markers that are real values, such as country=NA.",
	 LIST(struct input, literal, n_literal), .max_items = JOB_LITERALS_MAX},
	{"task", &as_column, "Column with the job's own task.", COLUMN},
	{"draft", &as_draft, "Column with an existing draft, or a column for each of its fields.",
	 COLUMN},
	{"issues", &as_column, "Column with a change to make in that draft.", COLUMN},
	{"stakes", &as_column, "Column with the job's stakes.", COLUMN},
	{"not_after", &as_column, "Column with the job's deadline.", COLUMN},
	{"data_subject", &as_column, "Column with the key for `draftmill erase`.", COLUMN},
	{"tenant", &as_column, "Column with the job's tenant.", COLUMN},
	{"batch", &as_column, "Column with the job's batch.", COLUMN},
	{"profile", &as_column, "Column with the name of the profile that runs the job.", COLUMN},
	{"source", &as_column, "Column with the namespace of the id.", COLUMN},
	{"revision", &as_column, "Column with the job's revision.", COLUMN},
	{"bindings", &as_binding, LIST(struct input, binding, n_binding), .rows = binding_rows,
	 .form = FIELD_STORED},
	{"has_id_key", &as_bool, INPUT(has_id_key), .form = FIELD_STORED},
	{0},
};
/* clang-format on */

/* Adds a binding of the member @name to the column that @node names. */
static bool add_binding(struct field_reader *r, const struct field_row *row,
			const struct node *node, struct str name, struct input *input)
{
	struct binding *binding = arena_array(r->a, struct binding, input->n_binding + 1);

	for (int i = 0; i < input->n_binding; i++)
		binding[i] = input->binding[i];
	input->binding = binding;
	binding += input->n_binding++;
	binding->name = name;
	return (node->kind & FIELD_TEXT_KINDS && as_text.read(r, row, node, &binding->from)) ||
	       field_reject(r, node, nullptr, "expected the name of a column");
}

static bool read_column(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *input)
{
	return add_binding(r, row, node, str_c(row->key), input);
}

static bool read_columns(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *input)
{
	if (node->kind != NODE_LIST)
		return read_column(r, row, node, input);
	if (node->n_child > COLUMNS_PER_KEY_MAX)
		return field_reject(r, node, nullptr, "has %d columns; the maximum is %d",
				    node->n_child, COLUMNS_PER_KEY_MAX);
	for (const struct node *item = node->child; item; item = item->next)
		read_column(r, row, item, input);
	return true;
}

static bool read_draft(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *input)
{
	if (node->kind != NODE_MAP)
		return read_column(r, row, node, input);
	for (const struct node *field = node->child; field; field = field->next)
		add_binding(r, row, field,
			    arena_printf(r->a, DRAFT_FIELD_PREFIX "%s", field->key.p), input);
	return true;
}

static bool read_encoding(struct field_reader *r, const struct field_row *row,
			  const struct node *node, void *member)
{
	return as_text.read(r, row, node, member) &&
	       (r->is_stored || decode_supports(node->text.p));
}

static bool read_hidden_rows(struct field_reader *r, const struct field_row *row,
			     const struct node *node, void *member)
{
	*(enum hidden_rows *)member = hidden_rows_named(node->text);
	return true;
}

static struct node *write_hidden_rows(struct arena *a, const struct field_row *row,
				      const void *member)
{
	return as_choice.write(a, row, &(int){*(const int *)member - HIDDEN_ROWS_READ});
}

static bool read_literal(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	return str_has(node->text, "=") && as_text.read(r, row, node, member);
}

static bool read_condition(struct field_reader *r, const struct field_row *row,
			   const struct node *node, void *member)
{
	struct filter_condition *condition = member;

	if (!field_read(r, condition_rows, node, condition) ||
	    !profile_complete_predicate(r, node, &condition->test))
		return false;
	if (condition->opt_out == ANSWER_YES && condition->marks_sent == ANSWER_YES)
		return field_reject(r, node, "marks_sent",
				    "cannot be true for an opt-out; remove one of the two keys");
	filter_derive_role(r->a, condition);
	return true;
}

static bool read_answer(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	bool is_yes = false;
	const bool is_valid = as_bool.read(r, row, node, &is_yes);

	*(enum yes_no *)member = is_yes ? ANSWER_YES : ANSWER_NO;
	return is_valid;
}

static struct node *write_answer(struct arena *a, const struct field_row *row, const void *member)
{
	const enum yes_no answer = *(const enum yes_no *)member;

	return answer ? as_bool.write(a, row, &(bool){answer == ANSWER_YES}) : nullptr;
}

static bool read_input(struct field_reader *r, const struct field_row *row, const struct node *node,
		       void *member)
{
	struct input *input = arena_array(r->a, struct input, 1);

	*(const struct input **)member = input;
	input->has_id_key = node_get(node, STR_OF("id")) != nullptr;
	if (!field_read(r, input_rows, node, input))
		return false;
	if (input->group_rows && !input_member(input, "id"))
		return field_reject(r, node, "group_rows",
				    "rows are grouped by their id; name its column in `id`");
	return true;
}

static struct node *write_input(struct arena *a, const struct field_row *row, const void *member)
{
	const struct input *input = *(const struct input *const *)member;

	return input ? field_write_map(a, row, input) : nullptr;
}

static bool read_binding(struct field_reader *r, const struct field_row *row,
			 const struct node *node, void *member)
{
	return field_read(r, binding_rows, node, member);
}

const struct field_type as_input = {"map", NODE_MAP, read_input, write_input, nullptr};
static const struct field_type as_binding = {"map", NODE_MAP, read_binding, field_write_map,
					     nullptr};
static const struct field_type as_condition = {"map", NODE_MAP, read_condition, field_write_map,
					       nullptr};
static const struct field_type as_answer = {"boolean", NODE_WORD | NODE_LITERAL, read_answer,
					    write_answer, nullptr};
static const struct field_type as_column = {"column", FIELD_TEXT_KINDS, .read = read_column};
static const struct field_type as_columns = {"column", FIELD_TEXT_KINDS | NODE_LIST, read_columns,
					     .syntax = "or a list of columns"};
static const struct field_type as_draft = {"column", FIELD_TEXT_KINDS | NODE_MAP, read_draft,
					   .syntax = "or a map from fields to columns"};
static const struct field_type as_encoding = {"encoding", FIELD_TEXT_KINDS, read_encoding,
					      field_write_text, "such as windows-1252 or CP932"};
static const struct field_type as_hidden_rows = {"string", FIELD_TEXT_KINDS, read_hidden_rows,
						 write_hidden_rows, nullptr};
static const struct field_type as_literal = {"string", FIELD_TEXT_KINDS, read_literal,
					     field_write_text, "NAME=VALUE"};
