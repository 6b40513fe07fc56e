/*
 * cmd/shared/columns.c - maps CSV columns to job members and variables, and converts rows to jobs.
 */
#include "columns.h"

#include "base/json.h"
#include "base/suggest.h"
#include "base/text.h"
#include "job/content.h"
#include "job/profile.h"
#include "job/variables.h"

/* A cell can fill these members of a job. */
static const char *const members[] = {"id",    "source",   "revision",	   "profile",
				      "task",  "language", "stakes",	   "not_after",
				      "batch", "tenant",   "data_subject", NULL};
/* These members are lists or objects, so a column with such a name is an error, unless the profile
 * declares its variables. Then it is a column like any other. */
static const char *const structured_members[] = {"variables", "constraints", "checks", "sources",
						 "limits",    "tags",	     NULL};

/* These match case-insensitively. "Source" or "Profile" in an export usually means something
 * else. */
static const char *const case_insensitive[] = {"id",	    "task",  "language", "stakes",
					       "not_after", "draft", NULL};
/* These require --map, or editing a CRM's "source" column would turn the row into a second job. */
static const char *const by_map_only[] = {"source", "revision", NULL};

#define DRAFT_FIELD "draft." /* before the name of a field */

enum { COLUMNS_MAX = 5000, NAMES_SHOWN_MAX = 20 };

/* @map is "NAME=COLUMN". jobfile_check() has verified the "=". */
static struct str map_name(const char *map)
{
	return (struct str){map, (size_t)(strchr(map, '=') - map)};
}

static struct str map_column(const char *map)
{
	return text_trim(str_c(strchr(map, '=') + 1));
}

static bool is_draft(struct str name)
{
	return str_is(name, "draft") || str_starts(name, DRAFT_FIELD);
}

/* Without a draft, a column "issues" is a variable like any other. */
static bool is_job_member(const struct columns *c, struct str name)
{
	return str_among(name, members) >= 0 || is_draft(name) ||
	       (str_is(name, "issues") && c->has_draft);
}

static enum status add_target(struct columns *c, int field, struct str name, bool is_mapped,
			      struct err *err)
{
	const bool is_member =
		is_job_member(c, name) && (is_mapped || str_among(name, by_map_only) < 0);

	for (int i = 0; i < c->n_target; i++)
		if (str_eq(c->target[i].name, name) && c->target[i].is_member == is_member)
			return err_set(err, ST_INVALID,
				       "two columns are named \"%.*s\"; rename one with --map",
				       STR_ARG(name));
	for (int i = 0; i < c->n_target && is_draft(name); i++)
		if (is_draft(c->target[i].name) &&
		    str_is(name, "draft") != str_is(c->target[i].name, "draft"))
			return err_set(
				err, ST_INVALID,
				"expected either a draft column or one draft.FIELD column per "
				"field, but not both; rename one with --map");
	if (str_among(name, structured_members) >= 0 && !c->options->has_declarations)
		return err_set(err, ST_INVALID,
			       "a column cannot hold a job's %.*s; "
			       "rename it with --map, or send JSON lines",
			       STR_ARG(name));
	c->target[c->n_target++] = (struct target){name, field, is_member, is_mapped};
	return ST_OK;
}

static bool is_chosen(const struct jobfile_options *options, struct str column)
{
	struct str rest = str_c(options->columns), name;

	while (str_part(&rest, ",", &name))
		if (str_eq(str_trim(name), column))
			return true;
	return !options->columns;
}

/* Returns "id" for "ID", unless the header or --map has an "id" already. */
static struct str name_of(struct arena *a, const struct columns *c, struct str column)
{
	const struct str lower = text_lower(a, column);

	if (str_among(lower, case_insensitive) < 0 || str_row(lower, c->field, c->n_field))
		return column;
	for (int i = 0; i < c->options->n_map; i++)
		if (str_eq(map_name(c->options->map[i]), lower))
			return column;
	return lower;
}

static bool becomes_draft(struct arena *a, const struct columns *c, struct str column)
{
	bool is_mapped = false;

	for (int i = 0; i < c->options->n_map; i++) {
		if (!str_eq(map_column(c->options->map[i]), column))
			continue;
		if (is_draft(map_name(c->options->map[i])))
			return true;
		is_mapped = true;
	}
	return !is_mapped && is_draft(name_of(a, c, column));
}

/* Whether the profile declares the variable @column, and no --map fills it. */
static bool is_still_needed(struct arena *a, const struct jobfile_options *options,
			    struct str column)
{
	const struct str lower = text_lower(a, column);
	bool is_declared = false;

	for (int i = 0; options->profile && i < options->profile->n_variable; i++)
		is_declared |= str_eq(text_lower(a, options->profile->variable[i].name), lower);
	for (int i = 0; i < options->n_map; i++)
		if (str_eq(text_lower(a, map_name(options->map[i])), lower))
			return false;
	return is_declared;
}

/* A column gets the names that --map gives it. It keeps its own if it gets none, or if the profile
 * needs it. */
static enum status add_column(struct arena *a, struct columns *c, int field, struct err *err)
{
	const struct str own = c->field[field], name = name_of(a, c, own);
	const int n_before = c->n_target;

	for (int i = 0; i < c->options->n_map; i++)
		if (str_eq(map_column(c->options->map[i]), own) &&
		    add_target(c, field, map_name(c->options->map[i]), true, err) != ST_OK)
			return ST_INVALID;
	const bool is_own = is_job_member(c, name) && str_among(name, by_map_only) < 0;

	if (c->n_target > n_before && (is_own || !is_still_needed(a, c->options, own)))
		return ST_OK;
	/* --columns never drops job members such as the id or the language. */
	if (!is_own && !is_chosen(c->options, own))
		return ST_OK;
	if (own.n == 0)
		return err_set(
			err, ST_INVALID,
			"column %d of the header has no name; select the others with --columns",
			field + 1);
	if (str_row(own, c->field, field))
		return err_set(err, ST_INVALID, "the header names \"%.*s\" twice", STR_ARG(own));
	return add_target(c, field, name, false, err);
}

/* Checks that the header has the @column that "@option @value" names. */
static enum status find_column(const struct columns *c, const char *option, struct str value,
			       struct str column, struct err *err)
{
	struct suggest near = {.wanted = column};

	for (int i = 0; i < c->n_field; i++) {
		if (str_eq(c->field[i], column))
			return ST_OK;
		suggest_offer(&near, c->field[i]);
	}
	return err_set(err, ST_INVALID, "%s %.*s: the header has no such column%s%.*s%s", option,
		       STR_ARG(value), near.best.p ? "; did you mean \"" : "", STR_ARG(near.best),
		       near.best.p ? "\"?" : "");
}

/* Fills c->field. Returns the surplus fields, in which each empty field is one NUL. */
static struct str split(const struct columns *c, const struct csv_row *row)
{
	struct str rest = row->text;

	for (int i = 0; i < c->n_field; i++)
		c->field[i] = csv_field(&rest);
	return rest;
}

/* Splits the row if its field count matches the header. Trailing delimiters are allowed. */
static bool split_if_valid(const struct columns *c, const struct csv_row *row)
{
	return row->n_field >= c->n_field && split(c, row).n == (size_t)(row->n_field - c->n_field);
}

enum status columns_read(struct arena *a, const struct csv_row *header,
			 const struct jobfile_options *options, struct columns *out,
			 struct err *err)
{
	struct csv_row row = *header;
	enum status status = ST_OK;

	if (row.n_field == 0)
		return err_set(err, ST_INVALID, "the file is empty; expected a header row");
	if (row.is_too_long || row.has_stray_quote)
		return err_set(err, ST_INVALID, "the header %s",
			       row.is_too_long ? "is over 1 MiB"
					       : "has a quote inside an unquoted name");
	if (row.n_field > COLUMNS_MAX)
		return err_set(err, ST_INVALID,
			       "the header has %d columns, but at most %d are allowed", row.n_field,
			       COLUMNS_MAX);
	row.text = arena_str(a, row.text);
	const bool has_tab = str_has(row.text, "\t");
	if (row.n_field == 1 && (has_tab || str_has(row.text, ";")))
		return err_set(err, ST_INVALID,
			       "the header has only one column; try --delimiter %s",
			       has_tab ? "tab" : "';'");
	*out = (struct columns){
		.options = options,
		.n_field = row.n_field,
		.target = arena_array(a, struct target, row.n_field + options->n_map),
		.field = arena_array(a, struct str, row.n_field),
	};
	(void)split(out, &row);
	for (int i = 0; i < out->n_field; i++)
		out->field[i] = text_trim(out->field[i]);
	while (out->n_field > 1 && out->field[out->n_field - 1].n == 0)
		out->n_field--;
	for (int i = 0; i < options->n_map && status == ST_OK; i++)
		status = find_column(out, "--map", str_c(options->map[i]),
				     map_column(options->map[i]), err);
	struct str chosen = str_c(options->columns), name;
	while (status == ST_OK && str_part(&chosen, ",", &name))
		status = find_column(out, "--columns", name, str_trim(name), err);
	for (int i = 0; i < out->n_field; i++)
		out->has_draft = out->has_draft || becomes_draft(a, out, out->field[i]);
	for (int i = 0; i < out->n_field && status == ST_OK; i++)
		status = add_column(a, out, i, err);
	return status;
}

/* Whether the value is one word of ASCII, as keys and codes are. */
static bool is_key(struct str value)
{
	for (size_t i = 0; i < value.n; i++)
		if (value.p[i] <= ' ' || value.p[i] > '~')
			return false;
	return true;
}

enum status columns_check(const struct columns *c, const struct csv_row *row, struct err *err)
{
	/* A broken row is reported later, when the rows become jobs. */
	if (row->is_too_long || row->has_stray_quote || !split_if_valid(c, row))
		return ST_OK;
	for (const struct target *t = c->target; t < c->target + c->n_target; t++) {
		const struct str value = str_trim(c->field[t->field]);

		if (content_is_null(value))
			continue;
		if (str_is(t->name, "draft") && !t->is_mapped && is_key(value))
			return err_set(
				err, ST_INVALID,
				"the draft column should contain the text to review, but this is "
				"one word; use --map state=COLUMN if this column is a variable, or "
				"--map draft=COLUMN if it is the text");
	}
	return ST_OK;
}

static void list_targets(const struct columns *c, bool is_member, const char *what, struct buf *out)
{
	int n = 0;

	for (int i = 0; i < c->n_target; i++)
		if (c->target[i].is_member == is_member && n++ < NAMES_SHOWN_MAX)
			buf_printf(out, "%s%.*s", n == 1 ? what : ", ", STR_ARG(c->target[i].name));
	if (n > NAMES_SHOWN_MAX)
		buf_printf(out, " and %d more", n - NAMES_SHOWN_MAX);
}

void columns_describe(const struct columns *c, bool with_variables, struct buf *out)
{
	static const char *const offered[] = {"task", "language", "stakes", "not_after", NULL};

	list_targets(c, true, "job fields: ", out);
	if (with_variables)
		list_targets(c, false, out->n ? "; variables: " : "variables: ", out);
	if (str_row(STR_OF("data_subject"), c->target, c->n_target))
		buf_puts(out, "; data_subject is used for erasure and is not sent to the model");
	if (str_row(STR_OF("profile"), c->target, c->n_target))
		buf_puts(out, "; --profile applies only where the profile column is empty");
	/* Without an id, a job is identified by its content, so following the advice below and
	 * resubmitting the file would duplicate every job. */
	if (!str_row(STR_OF("id"), c->target, c->n_target))
		return;
	for (int i = 0; i < c->n_target; i++) {
		const struct str name = c->target[i].name;
		struct suggest near = {.wanted = name};

		for (const char *const *m = offered; *m && !c->target[i].is_member; m++)
			suggest_offer(&near, str_c(*m));
		if (near.best.p)
			buf_printf(out, "; if you meant the job field, use --map %.*s=\"%.*s\"",
				   STR_ARG(near.best), STR_ARG(name));
	}
}

static void put_member(struct json_out *o, const struct target *t, struct str value)
{
	/* For these members, the job parser decides what a marker such as "NULL" means. */
	static const char *const keeps_null_markers[] = {"task", "language", "source", NULL};
	const bool is_omitted =
		str_among(t->name, keeps_null_markers) >= 0 ? value.n == 0 : content_is_null(value);
	int64_t number;

	if (str_is(t->name, "revision") && str_to_int(value, 0, INT64_MAX, &number))
		json_put_int(o, "revision", number);
	else if (str_is(t->name, "issues"))
		json_put_strs(o, "issues", &value, is_omitted ? 0 : 1);
	else if (!is_omitted || str_is(t->name, "id") || str_is(t->name, "draft"))
		json_put_pair(o, t->name, value);
}

static void put_draft_fields(struct json_out *o, const struct columns *c)
{
	json_open(o, "draft", '{');
	for (const struct target *t = c->target; t < c->target + c->n_target; t++)
		if (str_starts(t->name, DRAFT_FIELD))
			json_put_pair(o, str_sub(t->name, strlen(DRAFT_FIELD), t->name.n),
				      c->field[t->field]);
	json_close(o, '}');
}

enum status columns_job(const struct columns *c, const struct csv_row *row, struct buf *job,
			struct err *err)
{
	struct json_out o = {.buf = job};

	if (!split_if_valid(c, row))
		return ERR_CODE(err, ST_INVALID, "ragged_row", "%d fields, but the header has %d",
				row->n_field, c->n_field);
	json_open(&o, NULL, '{');
	for (int i = 0; i < c->n_target; i++)
		if (c->target[i].is_member && !str_starts(c->target[i].name, DRAFT_FIELD))
			put_member(&o, &c->target[i], c->field[c->target[i].field]);
	if (c->has_draft && !str_row(STR_OF("draft"), c->target, c->n_target))
		put_draft_fields(&o, c);
	if (c->options->n_literal)
		json_put_strs(&o, "literal", c->options->literal, c->options->n_literal);
	json_open(&o, "variables", '{');
	for (int i = 0; i < c->n_target; i++)
		if (!c->target[i].is_member && c->field[c->target[i].field].n)
			json_put_pair(&o, c->target[i].name, c->field[c->target[i].field]);
	json_close(&o, '}');
	json_close(&o, '}');
	return ST_OK;
}
