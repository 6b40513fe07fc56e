/*
 * batch/init/starter.c - writes the text of the starter profile, and of a new project's settings.
 *
 * The profile has only the user's answers and checks that hold for any task. A greeting or a
 * length limit could contradict the task, so those are left to the user.
 */
#include "starter.h"

#include "base/os/file.h"
#include "base/text/text.h"
#include "cells.h"
#include "core/job/job.h"
#include "guess.h"
#include "io/context.h"
#include "letter.h"
#include "mapping/input.h"
#include "scalar.h"
#include "show.h"

#include <sys/param.h>

enum { COMMENT_COLUMNS = 100, NAME_BYTES_MAX = 60 };
enum { CHOSEN = ID | RECIPIENT | SOURCE | VISIBLE | LANGUAGE | CURRENCY | ZONE | FILTERS };

static const char email_rules[] = "\nfields: [subject, body]\n"
				  "limits: {max_cost_usd: 0.30}  # for each email\n";
static const char document_rules[] =
	"\nformat: markdown\n"
	"max_output_tokens: {generator: 8000, critic: 2000, refiner: 8000}\n"
	"long_sources: excerpt  # sources that do not fit a model are read in parts\n"
	"limits: {max_cost_usd: 5.00, max_total_tokens: 12000000, max_active_ms: 7200000}\n";
/* Documents do not get `glyphs`, because it fails symbols such as μ and π. */
static const char email_checks[] = "  - {type: plain_text}\n"
				   "  - {type: glyphs}  # no stray characters from other scripts\n";
static const char citations_check[] =
	"  - {type: citations}  # readers see source ids in brackets, unless the task says no\n";
static const char source_rules[] =
	"prompts: {critic: critic-sources}  # compares each claim with the sources\n";
static const char relay_example[] =
	"\n# No email is sent until you name your relay. See config/manual/sending.md.\n"
	"# smtp:\n"
	"#   url: smtp://smtp.example.com:587\n"
	"#   user: NAME\n"
	"#   password: env:SMTP_PASSWORD\n";

/* ---- YAML ---- */

static void put_key(struct arena *a, struct buf *out, const char *key, struct str value)
{
	if (value.p)
		buf_printf(out, ", %s: %s", key, scalar(a, value));
}

/* Returns what @name_of says about each column with @trait, separated by commas. */
static const char *joined(const struct plan *plan, enum trait trait,
			  struct str (*name_of)(struct arena *, const struct column *))
{
	struct buf out = BUF(FILE_BYTES_MAX);

	for_columns(c, plan->table, trait)
		buf_printf(&out, "%s%s", out.n ? ", " : "", scalar(plan->a, name_of(plan->a, c)));
	return arena_take(plan->a, &out).p;
}

/* ---- names ---- */

/* @member is NULL for a name at the top level. */
static bool is_taken(const struct plan *plan, struct str name, const struct column *member)
{
	static const char *const reserved[] = {
		"id",	  "profile",	  "task",  "language", "stakes", "not_after", "batch",
		"tenant", "data_subject", "draft", "subject",  "body",	 "text",      nullptr};

	for_columns(c, plan->table, ANY) {
		const bool is_rival = member ? are_in_one_list(c, member) : true;

		if (is_rival && str_eq(name, member || !is_member(c) ? c->name : c->list_name))
			return true;
	}
	return !member && str_among(name, reserved) >= 0;
}

static struct str new_name(const struct plan *plan, struct str words, const struct column *member)
{
	const struct str stem = words.n ? str_cut(words, NAME_BYTES_MAX) : STR_OF("column");
	struct str name = arena_str(plan->a, stem);

	for (int n = 1; is_taken(plan, name, member); n++)
		name = arena_printf(plan->a, n == 1 ? "%.*s_value" : "%.*s_%d", STR_ARG(stem), n);
	return name;
}

/* Whether the rows will be taken for job messages with variables; see input_is_message(). */
static bool reads_messages(const struct plan *plan)
{
	bool has_variables = false;

	for_columns(c, plan->table, ANY) {
		struct str path = column_path(plan->a, c), key;

		str_part(&path, ".", &key);
		if (c->traits & CHOSEN && !job_has_member(key))
			return false;
		has_variables |= str_is(key, "variables");
	}
	return has_variables && !plan->table->delimiter;
}

/* Returns the key in a message's `variables` that has the column or its list. */
static struct str message_key(const struct plan *plan, const struct column *column)
{
	struct str key = column->list ? column->list->path : column->path, member;

	str_part(&key, ".", &member);
	if (!str_is(member, "variables") || !key.n || str_has(key, "."))
		context_fail(plan->ctx, EXIT_USAGE,
			     "%s cannot be a variable, because the rows are job messages; choose "
			     "columns of the form variables.NAME",
			     column->label);
	return key;
}

/* `from` does not apply to a job message, so its variables must keep their names. */
static void keep_names(struct plan *plan)
{
	for_columns(c, plan->table, VISIBLE | RECIPIENT) {
		c->name = is_member(c) ? c->path : message_key(plan, c);
		c->list_name = is_member(c) ? message_key(plan, c) : str_c(nullptr);
	}
}

static void name_variables(struct plan *plan)
{
	for_columns(c, plan->table, ANY)
		c->name = c->list_name = str_c(nullptr);
	if (reads_messages(plan)) {
		keep_names(plan);
		return;
	}
	/* A consumer can then find the address without knowing the export. */
	for_columns(c, plan->table, RECIPIENT)
		c->name = STR_OF("email");
	for_columns(c, plan->table, VISIBLE) {
		if (!is_member(c)) {
			c->name = new_name(plan, c->words, nullptr);
			continue;
		}
		if (!c->list_name.p) {
			const struct str list_name = new_name(
				plan,
				c->list ? text_snake_case(plan->a, c->list->path) : STR_OF("items"),
				nullptr);

			for_columns(other, plan->table, VISIBLE)
				if (are_in_one_list(other, c))
					other->list_name = list_name;
		}
		c->name = c->path.n ? new_name(plan, c->words, c) : STR_OF("");
	}
}

/* ---- variables ---- */

static struct str reference_of(const struct plan *plan, const struct column *column)
{
	const struct column *source = column->reference;
	const bool is_in_reach = are_in_one_list(source, column) || !is_member(source);

	if (source->traits & VISIBLE && is_in_reach)
		return source->name;
	if (!source->list && reads_messages(plan))
		return message_key(plan, source);
	return source->list == column->list ? source->path : column_path(plan->a, source);
}

static void put_declaration(const struct plan *plan, struct buf *out, const struct column *column)
{
	struct arena *a = plan->a;
	const struct value_spec spec = column_spec(column);

	buf_printf(out, "{type: %s", variable_type_names[spec.type]);
	if (!str_eq(column->path, column->name))
		put_key(a, out, "from", column->path);
	put_key(a, out, "currency", spec.currency);
	put_key(a, out, "zone", spec.zone);
	if (column->reference)
		put_key(a, out, spec.type == VARIABLE_MONEY ? "currency_from" : "zone_from",
			reference_of(plan, column));
	put_key(a, out, "input_zone", spec.input_zone);
	put_key(a, out, "format", spec.format);
	buf_printf(out, "%s%s}\n", spec.is_minor_units ? ", minor_units: true" : "",
		   is_optional(column) ? ", optional: true" : "");
}

/* Begins the line of a variable or member, aligned with the others of its level. */
static void put_name(const struct plan *plan, struct buf *out, const struct column *column)
{
	const char *name = scalar(plan->a, column->name);
	int width = 0;

	for_columns(c, plan->table, VISIBLE | RECIPIENT)
		if (is_member(column) ? are_in_one_list(c, column) : !is_member(c))
			width = MAX(width, display_width(scalar(plan->a, c->name)));
	buf_printf(out, "%*s%s:%*s ", is_member(column) ? 6 : 2, "", name,
		   width - display_width(name), "");
}

static void put_list(const struct plan *plan, struct buf *out, const struct column *first)
{
	bool may_be_empty = true;

	for_columns(c, plan->table, VISIBLE)
		may_be_empty &=
			!are_in_one_list(c, first) || (c->n_job_gap > 0 && !(c->traits & REQUIRED));
	buf_printf(out, "  %s:\n    type: list\n%s", scalar(plan->a, first->list_name),
		   may_be_empty ? "    optional: true\n" : "");
	if (first->list)
		buf_printf(out, "    from: %s\n", scalar(plan->a, first->list->path));
	buf_puts(out, first->name.n ? "    items:\n" : "    items: ");
	for_columns(c, plan->table, VISIBLE) {
		if (!are_in_one_list(c, first) || (c != first && (!c->name.n || !first->name.n)))
			continue;
		if (c->name.n)
			put_name(plan, out, c);
		put_declaration(plan, out, c);
	}
}

static bool has_several_addresses(struct str text)
{
	return str_count(text, '@') > 1;
}

static void put_recipient(const struct plan *plan, struct buf *out, const struct column *column)
{
	const bool is_array = column->list && !column->path.n;
	const struct str path = is_array ? column->list->path : column_path(plan->a, column);
	const bool is_list = is_array || column_has_any(column, has_several_addresses);

	put_name(plan, out, column);
	buf_puts(out, is_list ? "{type: list, items: {type: email}" : "{type: email");
	if (is_list || !str_eq(path, column->name))
		put_key(plan->a, out, "from", path);
	buf_puts(out, ", private: true}\n");
}

/* Lists the columns that have the trait @with and none of @without, but were not chosen. */
static void put_others(const struct plan *plan, struct buf *out, const char *title, enum trait with,
		       unsigned without)
{
	size_t line_at = out->n;
	const char *separator = title;

	for_columns(c, plan->table, with) {
		if (c->traits & (CHOSEN | without))
			continue;
		const char *name = scalar(plan->a, str_c(c->label));

		buf_puts(out, separator);
		separator = ",";
		if (out->n - line_at + strlen(" ,") + strlen(name) > COMMENT_COLUMNS) {
			line_at = out->n + 1;
			buf_puts(out, "\n#  ");
		}
		buf_printf(out, " %s", name);
	}
	buf_puts(out, *separator == ',' ? "\n" : "");
}

static bool has_formula_example(const struct plan *plan)
{
	return plan->is_email && column_with(plan->table, VISIBLE | RECIPIENT);
}

/* The example uses only `today`, so it suits any file. */
static void put_formula_example(const struct plan *plan, struct buf *out)
{
	buf_printf(out,
		   "  # Compute each deadline or total, so that models only copy figures. "
		   "Name it in the task,\n"
		   "  # and require it with must_include below, or another date "
		   "could pass in its place.\n"
		   "  # %s: {type: date, formula: today + 5 business days}\n"
		   "# holidays: [2027-01-01]  # not business days\n",
		   new_name(plan, STR_OF("deadline"), nullptr).p);
}

static void put_variables(const struct plan *plan, struct buf *out)
{
	const struct column *recipient = column_with(plan->table, RECIPIENT);

	buf_puts(out, column_with(plan->table, VISIBLE | RECIPIENT) ? "\nvariables:\n" : "");
	for_columns(c, plan->table, VISIBLE) {
		const struct column *first = column_with(plan->table, VISIBLE);

		if (!is_member(c)) {
			put_name(plan, out, c);
			put_declaration(plan, out, c);
			continue;
		}
		while (!are_in_one_list(first, c))
			first++;
		if (c == first)
			put_list(plan, out, c);
	}
	if (recipient)
		put_recipient(plan, out, recipient);
	if (has_formula_example(plan))
		put_formula_example(plan, out);
	if (recipient) {
		buf_printf(out, "data_subject: %s  # identifies the person, for erasure requests\n",
			   scalar(plan->a, recipient->name));
	} else {
		buf_puts(out, "# data_subject: VARIABLE  # who a job is about; "
			      "`draftmill erase` needs it to find them\n");
	}
	put_others(plan, out, "# Sent and stored with the sources:", NAMES_SOURCE, 0);
	put_others(plan, out, "# May be sent or stored, depending on the row:", MAY_BE_READ,
		   NAMES_SOURCE);
	put_others(plan, out, "# Not used, so neither sent nor stored:", ANY,
		   NAMES_SOURCE | MAY_BE_READ);
}

/* ---- the profile ---- */

static void put_condition(struct arena *a, struct buf *out, const struct column *c)
{
	const struct tally *choice = c->choice, *empty = &choice[c->n_choice - 1];
	const char *start = arena_printf(a, "    - {column: %s, ", scalar(a, c->path)).p;
	const char *separator = "";
	int n_kept = 0;

	for (int i = 0; i < c->n_choice; i++)
		n_kept += choice[i].is_kept;
	if (c->traits & OPTS_OUT) {
		buf_printf(out, "%snone_of: [yes], opt_out: true}\n", start);
	} else if (c->division == BY_PRESENCE || (empty->is_kept && n_kept == 1)) {
		buf_printf(out, "%sempty: %s}\n", start, empty->is_kept ? "true" : "false");
	} else if (c->division == BY_SIGN && choice[POSITIVE].is_kept != choice[NEGATIVE].is_kept) {
		/* An empty cell cannot be compared, which would make its row invalid. */
		if (empty->n_row && (c->traits & VARIES || empty->n_id))
			buf_printf(out, "%sempty: false}\n", start);
		buf_printf(out, "%s%s: %s}\n", start,
			   choice[POSITIVE].is_kept ? "at_least" : "at_most",
			   choice[ZERO].is_kept	      ? "0"
			   : choice[POSITIVE].is_kept ? "0.01"
						      : "-0.01");
	} else {
		buf_printf(out, "%sone_of: [", start);
		for (; choice <= empty; choice++) {
			if (!choice->is_kept)
				continue;
			buf_printf(out, "%s%s", separator,
				   choice == empty	    ? "\"\""
				   : c->division == BY_SIGN ? "0"
							    : scalar(a, choice->text));
			separator = ", ";
		}
		buf_puts(out, "]}\n");
	}
}

/* A list is several sources. So is a repeated heading, unless one of its columns was left out. */
static struct str source_path(const struct plan *plan, const struct column *column)
{
	if (column->list)
		return column->list->path;
	for_columns(c, plan->table, ANY)
		if (str_eq(c->heading, column->heading) && !(c->traits & SOURCE))
			return column->path;
	return column->heading.n ? column->heading : column->path;
}

static void put_sources(const struct plan *plan, struct buf *out)
{
	struct str *written = arena_array(plan->a, struct str, plan->table->n_column);
	int n = 0;

	buf_puts(out, "  sources: [");
	for_columns(c, plan->table, SOURCE) {
		const struct str path = source_path(plan, c);

		if (str_row(path, written, n))
			continue;
		buf_printf(out, "%s%s", n ? ", " : "", scalar(plan->a, path));
		written[n++] = path;
	}
	buf_puts(out, "]\n");
}

static void put_literals(const struct plan *plan, struct buf *out)
{
	const char *separator = "  literal: [";
	struct arena *a = plan->a;

	for_columns(c, plan->table, HAS_NA_CODE) {
		const struct str name = c->traits & VISIBLE ? variable_name(a, c) : c->path;

		if (c->traits & ID) {
			buf_printf(out, "%s\"id=NA\"", separator);
			separator = ", ";
		}
		if (c->traits & VISIBLE || (c->traits & (FILTERS | ID)) == FILTERS) {
			buf_printf(out, "%s%s", separator,
				   scalar(a, arena_printf(a, "%s=NA", name.p)));
			separator = ", ";
		}
	}
	buf_puts(out, *separator == ',' ? "]  # a code, and not a missing value\n" : "");
}

static void put_input(const struct plan *plan, struct buf *out)
{
	struct column *id = column_with(plan->table, ID);
	const bool is_one_column = id && !column_from(plan->table, id + 1, ID);

	buf_printf(out, is_one_column ? "input:\n  id: %s\n" : "input:\n  id: [%s]\n",
		   joined(plan, ID, column_path));
	if (plan->groups_rows)
		buf_puts(out, "  group_rows: true  # rows with the same id are one job\n");
	if (plan->groups_rows && plan->table->has_continuation_rows)
		buf_puts(out, "  continuation_rows: true  # a row without an id is an item\n");
	if (plan->has_unique_items)
		buf_puts(out, "  unique_items: true  # equal items are listed once\n");
	if (column_with(plan->table, FILTERS))
		buf_puts(out, "  filter:  # a row is skipped unless it meets all of these\n");
	for_columns(c, plan->table, FILTERS)
		put_condition(plan->a, out, c);
	put_literals(plan, out);
	if (column_with(plan->table, LANGUAGE))
		buf_printf(out, "  language: %s\n", joined(plan, LANGUAGE, column_path));
	if (column_with(plan->table, SOURCE))
		put_sources(plan, out);
	if (plan->table->encoding.p)
		buf_printf(out, "  encoding: %s\n", scalar(plan->a, plan->table->encoding));
	if (plan->table->sheet.p)
		buf_printf(out, "  sheet: %s\n", scalar(plan->a, plan->table->sheet));
	if (plan->table->hidden_rows != HIDDEN_ROWS_UNSTATED)
		buf_printf(out, "  hidden_rows: %s\n",
			   hidden_rows_names[plan->table->hidden_rows - HIDDEN_ROWS_READ]);
}

static void put_send(const struct plan *plan, struct buf *out)
{
	buf_printf(out,
		   "\nhold: true  # no email is sent until you release its batch\n"
		   "send:\n"
		   "  from: %s\n"
		   "  to: \"{{%s}}\"\n",
		   scalar(plan->a, plan->send_from), column_with(plan->table, RECIPIENT)->name.p);
}

static void put_name_check(const struct plan *plan, struct buf *out)
{
	struct column *first = column_with(plan->table, ADDRESSEE);

	for_columns(c, plan->table, ADDRESSEE)
		if (c->traits & REQUIRED)
			return;
	if (first && plan->requires_name)
		buf_printf(out, "  - {name: recipient, type: must_include, variables: [%s]%s}\n",
			   joined(plan, ADDRESSEE, variable_name),
			   column_from(plan->table, first + 1, ADDRESSEE) ? ", any: true" : "");
}

struct str starter_profile(struct plan *plan, struct str generator, struct str critic)
{
	const bool has_sources = column_with(plan->table, SOURCE);
	struct buf out = BUF(FILE_BYTES_MAX);
	struct arena *a = plan->a;

	name_variables(plan);
	letter_find_name(plan);
	buf_printf(&out,
		   "# Started by `draftmill init`. `draftmill help profile` lists all keys.\n\n"
		   "task: %s\n",
		   scalar(a, plan->task));
	if (plan->language.p)
		buf_printf(&out, "language: %s\n", scalar(a, plan->language));
	buf_printf(&out, "models: {generator: %s, critic: %s}\n", scalar(a, generator),
		   scalar(a, critic));
	buf_printf(&out, "\ncampaign: %s  # the ids belong to this name, so keep it\n",
		   scalar(a, str_c(plan->name)));
	if (plan->once_per == ONCE_PER_BATCH)
		buf_printf(&out, "once_per: batch  # an id gets one %s in each batch\n",
			   kind_of(plan));
	else if (plan->once_per == ONCE_PER_CHANGE)
		buf_puts(&out,
			 "once_per: change  # an id gets a new document when its row changes\n");
	else
		buf_printf(&out, "once_per: campaign  # an id gets one %s ever\n", kind_of(plan));
	put_input(plan, &out);
	put_variables(plan, &out);
	buf_printf(&out, "%s%s", plan->is_email ? email_rules : document_rules,
		   has_sources ? source_rules : "");
	if (plan->is_email)
		letter_put_rules(plan, &out);
	if (plan->send_from.p)
		put_send(plan, &out);
	buf_puts(&out, "\n# Every draft must pass these. `draftmill help checks` lists the types.\n"
		       "checks:\n");
	if (column_with(plan->table, REQUIRED))
		buf_printf(&out, "  - {type: must_include, variables: [%s]}\n",
			   joined(plan, REQUIRED, variable_name));
	if (has_formula_example(plan))
		buf_printf(&out, "  # - {name: computed, type: must_include, variables: [%s]}\n",
			   new_name(plan, STR_OF("deadline"), nullptr).p);
	put_name_check(plan, &out);
	buf_printf(&out,
		   "  - {type: grounding%s}  # every figure must follow from the data\n"
		   "  - {type: language}\n"
		   "  - {type: no_placeholders}\n%s%s",
		   plan->is_email ? "" : ", proposals: true",
		   plan->is_email ? email_checks : "  - {type: markdown}\n",
		   has_sources && !plan->is_email ? citations_check : "");
	letter_put_standard_text(plan, &out);
	return arena_take(a, &out);
}

/* ---- the settings ---- */

/* Writes a value on one line. */
static void put_node(struct arena *a, struct buf *out, const struct node *node)
{
	const bool is_map = node->kind == NODE_MAP;

	if (node->kind == NODE_NULL) {
		buf_puts(out, "null");
	} else if (node->kind == NODE_WORD) {
		const bool is_plain = str_is(node->text, "true") || str_is(node->text, "false") ||
				      (str_only(node->text, "0123456789.-") && node->text.n &&
				       node->text.p[0] != '-');

		buf_puts(out, is_plain ? node->text.p : scalar(a, node->text));
	} else {
		buf_putc(out, is_map ? '{' : '[');
		for (const struct node *child = node->child; child; child = child->next) {
			if (is_map)
				buf_printf(out, "%s: ", child->key.p);
			put_node(a, out, child);
			buf_puts(out, child->next ? ", " : "");
		}
		buf_putc(out, is_map ? '}' : ']');
	}
}

/* Writes a provider or a model, with a line for each key and for each item of a list. */
static void put_entry(struct arena *a, struct buf *out, const char *name, const struct node *entry)
{
	buf_printf(out, "  %s:\n", name);
	for (const struct node *key = entry ? entry->child : nullptr; key; key = key->next) {
		buf_printf(out, "    %s:", key->key.p);
		if (key->kind != NODE_LIST) {
			buf_putc(out, ' ');
			put_node(a, out, key);
		} else {
			for (const struct node *item = key->child; item; item = item->next) {
				buf_puts(out, "\n      - ");
				put_node(a, out, item);
			}
		}
		buf_putc(out, '\n');
	}
}

struct str starter_settings(const struct plan *plan, const struct node *shipped,
			    const struct model *generator, const struct model *critic)
{
	struct arena *a = plan->a;
	const struct node *providers = node_get(shipped, STR_OF("providers"));
	const struct node *models = node_get(shipped, STR_OF("models"));
	struct buf out = BUF(FILE_BYTES_MAX);

	buf_printf(&out,
		   "# Started by `draftmill init`. `draftmill help settings` lists all keys.\n\n"
		   "# `today`, in filters, formulas and prompts, is the day in this time zone.\n"
		   "time_zone: %s\n\n"
		   "providers:\n",
		   scalar(a, str_c(plan->zone)));
	put_entry(a, &out, generator->provider.p, node_get(providers, generator->provider));
	if (!str_eq(critic->provider, generator->provider))
		put_entry(a, &out, critic->provider.p, node_get(providers, critic->provider));
	buf_puts(&out,
		 "\n# Verify these prices, in dollars per million tokens, with your provider.\n"
		 "models:\n");
	put_entry(a, &out, "drafting", node_get(models, generator->name));
	put_entry(a, &out, "critiquing", node_get(models, critic->name));
	buf_puts(&out, plan->send_from.p ? relay_example : "");
	return arena_take(a, &out);
}
