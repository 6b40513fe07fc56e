/*
 * batch/files/columns.c - compares a header with the profile's `input` or, if the profile has
 * none, matches the columns by their names.
 */
#include "columns.h"

#include "base/core/array.h"
#include "base/text/suggest.h"
#include "base/text/text.h"
#include "core/job/content.h"
#include "core/job/variables.h"
#include "layout.h"
#include "repeats.h"

enum { NAMES_SHOWN_MAX = 20, NOTE_BYTES_MAX = 64 << 10 };

/* ---- matching by name ---- */

/* A column with one of these names, in any case, is that member of the job. */
static const char *const members_in_any_case[] = {"id",	       "task",	"language", "stakes",
						  "not_after", "draft", nullptr};
/* These must match exactly, because "Profile" in an export usually means something else. `source`
 * and `revision` never match, or editing a CRM's "source" would turn the row into a second job. */
static const char *const exact_members[] = {"profile", "batch", "tenant", "data_subject", nullptr};
/* These members are lists or objects, so such a column would not do what its author expects. */
static const char *const structured_members[] = {"variables", "constraints", "checks", "sources",
						 "limits",    "tags",	     nullptr};

static bool has_declarations(const struct profile *profile)
{
	return profile && profile->n_variable;
}

/* Returns the member that @heading names, or absent. "ID" is a variable if there is an "id". */
static struct str member_named(struct arena *a, const struct profile *profile,
			       const struct layout *header, struct str heading)
{
	const struct str lower = arena_str(a, text_lower(a, heading));

	if (str_among(lower, members_in_any_case) >= 0 &&
	    (str_eq(lower, heading) || !str_row(lower, header->column, header->n_column)))
		return lower;
	if (str_among(heading, exact_members) >= 0 || str_starts(heading, DRAFT_FIELD_PREFIX))
		return heading;
	if (str_is(lower, "sources") && profile && profile->cite_sources &&
	    !str_row(lower, profile->variable, profile->n_variable))
		return lower;
	return str_c(nullptr);
}

static bool has_draft_fields(const struct input *input)
{
	for (int i = 0; i < input->n_binding; i++)
		if (str_starts(input->binding[i].name, DRAFT_FIELD_PREFIX))
			return true;
	return false;
}

/* Unless the profile names the columns of its variables, every other column is a variable, and
 * job_bind() drops those that are not declared. */
static struct input match_by_name(struct arena *a, const struct profile *profile,
				  const struct layout *header)
{
	struct binding *binding = arena_array(a, struct binding, header->n_column);
	const bool has_from = profile && profile_describes_input(profile);
	struct input input = {.binding = binding};

	for (int i = 0; i < header->n_column; i++) {
		const struct csv_column *column = &header->column[i];
		const struct str member = member_named(a, profile, header, column->heading);

		if (member.p)
			binding[input.n_binding++] =
				(struct binding){.name = member, .from = column->name};
	}
	/* Without a draft, "issues" is a variable like any other. */
	const bool has_draft = input_member(&input, "draft") || has_draft_fields(&input);

	for (int i = 0; i < header->n_column; i++) {
		const struct csv_column *column = &header->column[i];

		if (has_draft && str_is(column->heading, "issues"))
			binding[input.n_binding++] =
				(struct binding){.name = column->heading, .from = column->name};
		else if (!has_from && !member_named(a, profile, header, column->heading).p)
			binding[input.n_binding++] = (struct binding){.name = column->name,
								      .from = column->name,
								      .kind = BINDING_VARIABLE};
	}
	return has_from ? input_with_variables(a, &input, profile) : input;
}

/* Returns the variable that reads the column @name because it has no `from`, or NULL. */
static const struct declaration *declared_as(const struct profile *profile, struct str name)
{
	for (int i = 0; profile && i < profile->n_variable; i++)
		if (variable_is_named(profile->variable[i].name, name) &&
		    !profile->variable[i].from.p)
			return &profile->variable[i];
	return nullptr;
}

static enum status check_names(const struct profile *profile, const struct layout *header,
			       const struct input *input, struct err *err)
{
	for (const struct binding *b = input->binding; b < input->binding + input->n_binding; b++) {
		if (b->kind == BINDING_MEMBER && input_member(input, b->name.p) != b)
			return err_set(err, ST_INVALID,
				       "two columns are named \"%s\"; choose one with input.%s in "
				       "the profile",
				       b->name.p, b->name.p);
		if (b->kind != BINDING_MEMBER && !has_declarations(profile) &&
		    str_among(b->name, structured_members) >= 0)
			return err_set(err, ST_INVALID,
				       "a column cannot hold a job's %s; declare the profile's "
				       "variables, or send JSON Lines",
				       b->name.p);
	}
	if (input_member(input, "draft") && has_draft_fields(input))
		return err_set(
			err, ST_INVALID,
			"expected either a draft column or one draft.FIELD column per field, "
			"but not both; choose with input.draft in the profile");
	for (int i = 0; i < header->n_column; i++) {
		const struct csv_column *column = &header->column[i];

		if (str_eq(column->name, column->heading) ||
		    (has_declarations(profile) && !declared_as(profile, column->heading)))
			continue;
		return err_set(err, ST_INVALID,
			       "column %d has %s; rename it, or declare a variable with "
			       "`from: %s`",
			       i + 1, column->heading.n ? "the name of another column" : "no name",
			       column->name.p);
	}
	return ST_OK;
}

/* ---- the columns that a profile names ---- */

static bool is_required(const struct binding *b)
{
	return !b->declaration ||
	       !(b->declaration->value.is_optional || (b->list && b->list->value.is_optional));
}

static enum status reject_missing(const struct layout *header, const struct binding *b,
				  struct err *err)
{
	struct suggest near = {.wanted = b->from};

	for (int i = 0; i < header->n_column; i++)
		suggest_offer(&near, header->column[i].name);
	if (near.best.p)
		(void)err_set(err, ST_INVALID,
			      "the header has no such column; did you mean \"%s\"?", near.best.p);
	else if (b->declaration && b->declaration->n_member && !b->declaration->from.p)
		(void)err_set(
			err, ST_INVALID,
			"the header has no such column; if each row is an item of this list, set "
			"input.group_rows in the profile");
	else
		(void)err_set(
			err, ST_INVALID,
			"the header has no such column; add it, or correct %s%s in the profile",
			b->declaration ? "the `from` of " : "input.", b->name.p);
	err_in(err, "%s", b->from.p);
	err_set_code(err, "missing_column");
	return ST_INVALID;
}

static enum status check_input(const struct layout *header, const struct input *input,
			       struct err *err)
{
	for (const struct binding *b = input->binding; b < input->binding + input->n_binding; b++)
		if (is_required(b) && !layout_has_column(header, b->from) &&
		    !repeats_may_lack(header, input, b))
			return reject_missing(header, b, err);
	for (int i = 0; i < input->n_filter; i++)
		if (!layout_has_column(header, input->filter[i].column))
			return reject_missing(
				header,
				&(struct binding){STR("filter"), .from = input->filter[i].column},
				err);
	/* Adding `input` to a profile must not turn the rows that it has sent into new jobs. */
	for (int i = 0; i < header->n_column && !input->has_id_key; i++)
		if (variable_is_named(header->column[i].heading, STR_OF("id")))
			return err_set(err, ST_INVALID,
				       "the profile does not say whether the column \"%s\" "
				       "identifies a job; set input.id to it, or to []",
				       header->column[i].name.p);
	return ST_OK;
}

/* ---- both ---- */

static struct input input_of(struct arena *a, const struct profile *profile,
			     const struct layout *header)
{
	return profile && profile->input ? input_with_variables(a, profile->input, profile)
					 : match_by_name(a, profile, header);
}

struct rowfile_options columns_options(struct arena *a, const struct profile *profile,
				       enum row_format format)
{
	static const struct binding usual[] = {{STR("id"), .from = STR("id")},
					       {.from = STR("task")}};
	struct input input = {.binding = usual, .n_binding = ARRAY_LEN(usual)};

	if (profile)
		input = input_with_variables(a, profile->input ? profile->input : &input, profile);
	const int n = input.n_binding + input.n_filter;
	struct str *expected = arena_array(a, struct str, n);
	int n_required = 0, n_optional = 0;

	for (; n_required < input.n_filter; n_required++)
		expected[n_required] = input.filter[n_required].column;
	for (const struct binding *b = input.binding; b < input.binding + input.n_binding; b++) {
		const bool is_usual = !b->declaration && !(profile && profile->input);

		expected[is_required(b) && !is_usual ? n_required++ : n - ++n_optional] = b->from;
	}
	const struct binding *id = input_member(&input, "id");

	return (struct rowfile_options){format,
					input.encoding.p,
					expected,
					n,
					.id = id ? id->from : str_c(nullptr),
					.is_reread = input.n_filter > 0,
					.is_export = profile && profile_describes_input(profile),
					.n_required = n_required,
					.sheet = input.sheet,
					.hidden_rows = input.hidden_rows};
}

struct input columns_of_object(struct arena *a, const struct profile *profile,
			       const struct json *object)
{
	const int n = profile->input ? 0 : (int)json_size(object);
	const struct layout keys = {.column = arena_array(a, struct csv_column, n), .n_column = n};
	const struct json *value;

	for (int i = 0; i < n; i++) {
		json_member(object, (size_t)i, &keys.column[i].name, &value);
		keys.column[i].heading = keys.column[i].name = arena_str(a, keys.column[i].name);
	}
	return input_of(a, profile, &keys);
}

static bool is_used(const struct profile *profile, const struct binding *b)
{
	return b->kind == BINDING_MEMBER || b->declaration || !has_declarations(profile) ||
	       declared_as(profile, b->name);
}

static struct cell_use use_of(const struct profile *profile, const struct input *input,
			      struct str column)
{
	static const struct value_spec text = {.type = VARIABLE_STRING};
	static const struct value_spec number = {.type = VARIABLE_NUMBER};
	/* A row that names its own profile may have any types. */
	const bool knows_types = profile && !input_member(input, "profile");
	struct cell_use use = {knows_types ? &text : nullptr, .is_unread = true};

	for (const struct binding *b = input->binding; b < input->binding + input->n_binding; b++) {
		if (!column_is_in(b->from, column) || !is_used(profile, b))
			continue;
		const struct declaration *d =
			b->declaration ? b->declaration : declared_as(profile, b->name);

		use.is_unread = false;
		use.is_id |= b->kind == BINDING_MEMBER && str_is(b->name, "id");
		use.is_list_item |= b->kind == BINDING_ITEM;
		if (knows_types && b->kind != BINDING_MEMBER && d &&
		    d->value.type != VARIABLE_STRING)
			use.spec = &d->value;
	}
	for (const struct filter_condition *c = input->filter; c < input->filter + input->n_filter;
	     c++) {
		if (!column_is_in(c->column, column))
			continue;
		if (!c->reader && (c->test.at_least.p || c->test.at_most.p))
			use.spec = &number;
		else if (use.is_unread) /* `none_of: [1000]` must also drop 1,000 */
			use.spec = nullptr;
		use.is_unread = false;
	}
	use.spec = use.is_id ? &text : use.spec;
	return use;
}

/* A workbook's dates arrive in ISO 8601, whose day and month such a format would swap. */
static enum status check_date_format(const struct csv_column *column, struct err *err)
{
	const struct value_spec *spec = column->use.spec;

	if (!spec || (spec->type != VARIABLE_DATE && spec->type != VARIABLE_DATETIME) ||
	    !value_format_swaps_iso(spec->format))
		return ST_OK;
	return ERR_IN(err, ST_INVALID, column->name.p,
		      "a workbook's dates cannot be read with the format \"%.*s\"; remove it "
		      "from the profile",
		      STR_ARG(spec->format));
}

enum status columns_of_header(struct arena *a, const struct profile *profile,
			      const struct layout *header, struct input *out, struct err *err)
{
	*out = input_of(a, profile, header);
	if (profile && profile->input) {
		repeats_name_first(a, header, out);
		repeats_add_sources(a, header, out);
	}
	for (int i = 0; header->format == FORMAT_WORKBOOK && i < header->n_column; i++) {
		header->column[i].use = use_of(profile, out, header->column[i].name);
		if (check_date_format(&header->column[i], err) != ST_OK)
			return ST_INVALID;
	}
	if (!profile || !profile_describes_input(profile))
		return check_names(profile, header, out, err);
	for (int i = 0; i < header->n_column; i++)
		header->column[i].is_skipped = !input_reads(out, header->column[i].name);
	if (repeats_check(header, out, err) != ST_OK)
		return ST_INVALID;
	return profile->input ? check_input(header, out, err)
			      : check_names(profile, header, out, err);
}

/* Excel shows numbers of 12 digits or more as 4.50012E+11, and saves what it shows. */
static bool has_lost_digits(struct str cell)
{
	enum { EXPONENT_MIN = 11 };
	struct str rest = str_sub(cell, str_starts(cell, "-"), cell.n), mantissa;
	int64_t exponent;

	if (!str_part(&rest, "E+", &mantissa) || !rest.n || !mantissa.n ||
	    !str_to_int(rest, EXPONENT_MIN, INT32_MAX, &exponent))
		return false;
	const struct str decimals = str_sub(mantissa, strlen("4."), mantissa.n);

	return text_is_digit(mantissa.p[0]) && (mantissa.n == 1 || strchr(".,", mantissa.p[1])) &&
	       str_only(decimals, "0123456789") && (int64_t)decimals.n < exponent;
}

enum status columns_check_digits(const struct profile *profile, const struct input *input,
				 const struct json *row, struct err *err)
{
	const struct json *cell;
	struct str key;

	for (size_t i = 0; json_member(row, i, &key, &cell); i++) {
		if (json_kind(cell) != JSON_STRING || !has_lost_digits(str_trim(json_str(cell))))
			continue;
		for (int k = 0; k < input->n_binding; k++) {
			const struct binding *b = &input->binding[k];

			if (!column_is_in(b->from, key) || !is_used(profile, b))
				continue;
			(void)err_set(
				err, ST_INVALID,
				"is a long number that Excel has rounded, like 1.23457E+11; export "
				"it again, and do not save it in Excel unless the column's format "
				"is Text");
			err_in(err, "%s", b->from.p);
			err_set_code(err, "rounded_by_excel");
			return ST_INVALID;
		}
	}
	return ST_OK;
}

enum status columns_check_row(const struct profile *profile, const struct input *input,
			      const struct json *row, struct err *err)
{
	const struct binding *draft =
		profile && profile->input ? nullptr : input_member(input, "draft");
	struct str text;

	if (profile && profile->schema) /* compact JSON is one word */
		return ST_OK;
	if (draft && json_kind(json_get(row, draft->from.p)) == JSON_BOOL)
		text = STR_OF("false"); /* a status, as in GitHub's releases */
	else if (!draft || !json_get_str(row, draft->from.p, &text) || content_is_null(text))
		return ST_OK;
	text = str_trim(text);
	for (size_t i = 0; i < text.n; i++)
		if (text.p[i] <= ' ' || text.p[i] > '~')
			return ST_OK;
	return ERR_IN(err, ST_INVALID, draft->from.p,
		      "should be the text to review, but is one word; give the profile an `input`, "
		      "which says whether this column is a draft");
}

/* ---- the note ---- */

static void begin_part(struct buf *out, const char *text)
{
	buf_printf(out, "%s%s", out->n ? "; " : "", text);
}

static void list_names(const struct input *input, enum binding_kind kind, const char *what,
		       struct buf *out)
{
	int n = 0;

	for (const struct binding *b = input->binding; b < input->binding + input->n_binding; b++) {
		if (b->kind != kind || n++ >= NAMES_SHOWN_MAX)
			continue;
		if (n == 1)
			begin_part(out, what);
		buf_printf(out, "%s%s", n == 1 ? "" : ", ", b->name.p);
	}
	if (n > NAMES_SHOWN_MAX)
		buf_printf(out, " and %d more", n - NAMES_SHOWN_MAX);
}

struct str columns_describe(struct arena *a, const struct profile *profile,
			    const struct layout *header, const struct input *input,
			    int64_t n_hidden)
{
	struct buf out = BUF(NOTE_BYTES_MAX);

	if (header->has_other_sheets)
		buf_printf(&out, "read the sheet \"%s\"", header->sheet.p);
	if (header->has_title) {
		begin_part(&out, "skipped the title above the header, which is row ");
		buf_int(&out, header->header_no);
	}
	if (n_hidden) {
		begin_part(&out, "skipped ");
		buf_printf(&out, "%lld hidden row%s", (long long)n_hidden,
			   n_hidden == 1 ? "" : "s");
	}
	if (!profile || !profile->input)
		list_names(input, BINDING_MEMBER, "job fields: ", &out);
	if (!has_declarations(profile))
		list_names(input, BINDING_VARIABLE, "variables: ", &out);
	if (input_member(input, "profile"))
		begin_part(&out, "--profile applies only where the profile column is empty");
	for (const struct binding *b = input->binding; b < input->binding + input->n_binding; b++)
		if (b->declaration && b->declaration->from.p && !layout_has_column(header, b->from))
			begin_part(&out, arena_printf(a, "there is no column \"%s\" for %s",
						      b->from.p, b->name.p)
						 .p);
	for (int i = 0; i < header->n_column; i++) {
		if (!repeats_is_left_out(header, &header->column[i]))
			continue;
		begin_part(&out, "the profile does not read ");
		buf_printf(&out, "\"%s\"", header->column[i].name.p);
	}
	return arena_take(a, &out);
}
