/*
 * batch/init/letter.c - what every letter has: the recipient's name, a signature, and an example
 * of a standard text.
 */
#include "letter.h"

#include "base/locale/locale.h"
#include "base/os/file.h"
#include "guess.h"
#include "scalar.h"

#include <ctype.h>

/* ---- the name ---- */

/* Whether the column has first names or last names, of which a few have several words. */
static bool has_name_parts(const struct column *column)
{
	int n_whole = 0;

	for (int i = 0; i < column->n_cell; i++)
		n_whole += str_has(str_trim(column->cell[i]), " ");
	return 2 * n_whole < column->n_cell;
}

/* Of a customer and an account manager, the recipient is the one whom the address repeats. */
void letter_find_name(struct plan *plan)
{
	struct column *best = nullptr;

	columns_clear(plan->table, ADDRESSEE);
	for_columns(c, plan->table, plan->is_email ? VISIBLE : 0) {
		if (is_member(c) || !column_holds_names(plan->a, c))
			continue;
		c->traits |= ADDRESSEE;
		if (!best || c->n_in_address > best->n_in_address)
			best = c;
	}
	for_columns(c, plan->table, ADDRESSEE)
		if (c != best && !(has_name_parts(c) && has_name_parts(best)))
			c->traits &= ~ADDRESSEE;
}

/* ---- the constraints and the signature ---- */

static const char body_by_language[] =
	"# To stop a model's second signature, give the template a `body` for each language,\n"
	"# with its closing phrase, in place of a single one:\n"
	"#   body: {de: \"{{body}}\\n\\nViele Grüße\\nAcme\", "
	"default: \"{{body}}\\n\\nKind regards,\\nAcme\"}\n";

static void put_lines(struct buf *out, const char *prefix, struct str text)
{
	for (struct str line; str_part(&text, "\n", &line);) {
		const int n = (int)(line.n ? strlen(prefix) : strspn(prefix, "#"));

		buf_printf(out, "%.*s%.*s\n", n, prefix, STR_ARG(line));
	}
}

void letter_put_rules(const struct plan *plan, struct buf *out)
{
	bool has_amount = false; /* without one, the rule could make a model invent a payment */
	const char *check = column_with(plan->table, ADDRESSEE) ? "the check `recipient`" : nullptr;

	for_columns(c, plan->table, ADDRESSEE)
		check = c->traits & REQUIRED ? "the name from `must_include`" : check;
	for_columns(c, plan->table, VISIBLE | FILTERS)
		has_amount |= column_may_be_amount(c);
	buf_printf(out,
		   "constraints:\n"
		   "  - do_not_send if the recipient died%s.  # a reviewer then decides\n",
		   has_amount ? " or says they paid" : "");
	if (!has_amount)
		buf_puts(out,
			 "  # For payment reminders, add \"or says they paid\" to that rule.\n");
	if (plan->signature.p) {
		buf_puts(out, "template:  # no model can change this\n");
		if (check && plan->requires_name)
			buf_printf(out,
				   "  # If you add a greeting, remove %s, "
				   "or the model's greeting stays too.\n",
				   check);
		buf_puts(out, "  body: |\n    {{body}}\n\n");
		put_lines(out, "    ", plan->signature);
	} else {
		buf_puts(out, "  # To sign the emails, replace the next line with a `template`.\n"
			      "  - Sign only with a name that the task or the data gives for the "
			      "sender.\n");
	}
	buf_puts(out, column_with(plan->table, LANGUAGE) ? body_by_language : "");
}

/* ---- the standard text ---- */

/* A note that only some rows have is what makes a row unusual. */
static bool marks_unusual_rows(const struct column *c)
{
	return !is_member(c) && c->spec.type == VARIABLE_STRING && !(c->traits & NUMERIC) &&
	       is_optional(c);
}

static bool is_shown(const struct column *c)
{
	if (c->traits & REQUIRED)
		return c->spec.type != VARIABLE_BOOLEAN;
	if (is_member(c)) /* an optional member would take its item's line along */
		return !is_optional(c) && c->spec.type != VARIABLE_BOOLEAN;
	return c->traits & ID || c->spec.type == VARIABLE_MONEY || c->spec.type == VARIABLE_DATE ||
	       c->spec.type == VARIABLE_DATETIME;
}

static void put_label(struct buf *out, struct str name)
{
	for (size_t i = 0; i < name.n; i++)
		buf_putc(out, name.p[i] == '_' ? ' '
			      : i	       ? name.p[i]
					       : (char)toupper((unsigned char)name.p[i]));
	buf_puts(out, ": ");
}

/* Writes a line for each list, and for each other variable that is shown. */
static void put_values(const struct plan *plan, struct buf *out, bool has_labels)
{
	for_columns(c, plan->table, VISIBLE) {
		bool is_first = is_shown(c) && !(c->traits & ADDRESSEE);

		for_columns(other, plan->table, VISIBLE)
			is_first &= !(other < c && is_shown(other) && are_in_one_list(other, c));
		if (!is_first)
			continue;
		buf_puts(out, "- ");
		if (has_labels && !is_member(c))
			put_label(out, c->name);
		buf_printf(out, "{{%s}}", variable_name(plan->a, c).p);
		for_columns(other, plan->table, VISIBLE)
			if (other > c && is_shown(other) && are_in_one_list(other, c))
				buf_printf(out, ", {{%s}}", variable_name(plan->a, other).p);
		buf_putc(out, '\n');
	}
}

/* It has words only in English, because they would fail the check of any other language. */
static struct str example_text(const struct plan *plan, bool is_english)
{
	struct buf out = BUF(FILE_BYTES_MAX);

	for_columns(c, plan->table, ADDRESSEE)
		buf_printf(&out, "%s{{%s}}", out.n ? " " : is_english ? "Dear " : "", c->name.p);
	buf_puts(&out, out.n ? ",\n\n" : "");
	if (is_english)
		buf_puts(&out, "Here are the details:\n\n");
	put_values(plan, &out, is_english);
	return str_trim(arena_take(plan->a, &out));
}

static const char *example_subject(const struct plan *plan, bool is_english)
{
	for_columns(c, plan->table, ID)
		if (c->traits & VISIBLE && !is_member(c) && !is_optional(c))
			return arena_printf(plan->a, "%s{{%s}}", is_english ? "About " : "",
					    c->name.p)
				.p;
	return is_english ? "Your details" : plan->name;
}

void letter_put_standard_text(const struct plan *plan, struct buf *out)
{
	struct locale locale;
	const bool is_english =
		!plan->language.p ||
		(locale_read(plan->a, plan->language, &locale) && str_is(locale.code, "en"));
	const struct str text = example_text(plan, is_english);
	bool has_condition = false;

	if (!text.n)
		return;
	buf_puts(out, "\n# Ordinary rows can get your own text, at no cost. Uncomment this, and "
		      "reword it.\n# standard_text:\n");
	for_columns(c, plan->table, VISIBLE) {
		if (!marks_unusual_rows(c))
			continue;
		buf_printf(out, "%s#     - {variable: %s, empty: true}\n",
			   has_condition ? "" : "#   when:  # a model writes for all other rows\n",
			   scalar(plan->a, c->name));
		has_condition = true;
	}
	if (!has_condition)
		buf_puts(out, "#   # Every row gets it, unless you add `when: [{variable: NAME, "
			      "one_of: [VALUE]}]`.\n");
	buf_puts(out, "#   draft:\n");
	if (plan->is_email)
		buf_printf(out, "#     subject: %s\n",
			   scalar(plan->a, str_c(example_subject(plan, is_english))));
	buf_printf(out, "#     %s: |\n", plan->is_email ? "body" : "text");
	put_lines(out, "#       ", text);
}
