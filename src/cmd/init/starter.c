/*
 * cmd/init/starter.c - writes the text of the starter profile.
 */
#include "cmd/init/init.h"

#include "base/os/file.h"
#include "base/text.h"

#include <ctype.h>
#include <sys/param.h>

enum { COMMENT_COLUMNS = 100, ALIGNED_NAME_MAX = 24 };

/* YAML takes some of these for line breaks, and does not allow the others. */
static bool needs_escape(int32_t c)
{
	return c < ' ' || (c >= 0x7F && c <= 0x9F) || c == 0x2028 || c == 0x2029 || c == 0xFEFF ||
	       c == 0xFFFE || c == 0xFFFF || c == '"' || c == '\\';
}

const char *yaml_scalar(struct arena *a, struct str text)
{
	static const char *const keywords[] = {"null", "true", "false", NULL};
	struct buf quoted = BUF(6 * text.n + 2);
	bool is_plain = text.n && str_among(text_lower(a, text), keywords) < 0;
	int32_t c;

	buf_putc(&quoted, '"');
	for (size_t at = 0, from = 0; (c = text_next(text, &at)) >= 0; from = at) {
		is_plain = is_plain && (from ? text_is_word(c) || text_is_among(c, "/-")
					     : text_is_word(c) && !text_is_digit(c));
		if (needs_escape(c))
			buf_printf(&quoted, "\\u%04X", (unsigned)c);
		else
			buf_str(&quoted, str_sub(text, from, at - from));
	}
	buf_putc(&quoted, '"');
	const struct str result = arena_take(a, &quoted);

	return is_plain ? arena_str(a, text).p : result.p;
}

/* Writes an indented comment, wrapped between words. */
static void put_comment(struct buf *out, struct str text)
{
	size_t line_at = out->n;

	buf_puts(out, "  #");
	for (struct str word; str_part(&text, " ", &word);) {
		if (out->n - line_at + 1 + word.n > COMMENT_COLUMNS) {
			line_at = out->n + 1;
			buf_puts(out, "\n  #");
		}
		buf_printf(out, " %.*s", STR_ARG(word));
	}
	buf_putc(out, '\n');
}

static void put_key(struct arena *a, struct buf *out, const char *key, struct str value)
{
	if (value.p)
		buf_printf(out, ", %s: %s", key, yaml_scalar(a, value));
}

static const char *declaration_of(struct arena *a, const struct value_spec *spec)
{
	struct buf out = BUF(FILE_BYTES_MAX);

	buf_printf(&out, "{type: %s%s", variable_type_names[spec->type],
		   spec->is_minor_units ? ", minor_units: true" : "");
	put_key(a, &out, "currency", spec->currency);
	put_key(a, &out, "currency_from", spec->currency_from);
	put_key(a, &out, "zone", spec->zone);
	put_key(a, &out, "zone_from", spec->zone_from);
	put_key(a, &out, "input_zone", spec->input_zone);
	put_key(a, &out, "format", spec->format);
	buf_printf(&out, "%s%s}", spec->is_private ? ", private: true" : "",
		   spec->is_optional ? ", optional: true" : "");
	return arena_take(a, &out).p;
}

const char *todo_with(struct arena *a, const char *question, const struct value_spec *spec,
		      const char *missing)
{
	return arena_printf(a, "%s Use %s with %s.", question, declaration_of(a, spec), missing).p;
}

static int width_of(const char *name)
{
	return (int)text_code_points(str_c(name));
}

static void put_variable(struct arena *a, struct buf *out, const struct column *column, int width)
{
	const char *name = yaml_scalar(a, column->name);
	const int padding = width - width_of(name);

	if (column->use == OMITTED)
		put_comment(out, arena_printf(a, "%s: %s", name, column->todo));
	if (column->use != DECLARED)
		return;
	if (column->todo)
		put_comment(out, arena_printf(a, "TODO: %s", column->todo));
	buf_printf(out, "  %s:%*s %s\n", name, MAX(padding, 0), "",
		   declaration_of(a, &column->spec));
}

static void put_variables(struct buf *out, const struct table *table)
{
	const struct column *const end = table->column + table->n_column, *subject = NULL;
	int width = 0;

	for (const struct column *c = table->column; c < end; c++) {
		const int own = width_of(yaml_scalar(table->a, c->name));

		if (c->use == DECLARED && own > width && own <= ALIGNED_NAME_MAX)
			width = own;
		if (c->use == DECLARED && c->spec.type == VARIABLE_EMAIL &&
		    (!subject || (subject->spec.is_optional && !c->spec.is_optional)))
			subject = c;
	}
	buf_puts(out,
		 "\n# Values are formatted for the reader's language. Private ones never reach a "
		 "model,\n# and columns that are not named here are ignored.\nvariables:\n");
	for (const struct column *c = table->column; c < end; c++)
		put_variable(table->a, out, c, width);
	if (subject)
		buf_printf(out, "data_subject: %s  # identifies the person, for erasure requests\n",
			   yaml_scalar(table->a, subject->name));
}

/* Labels each link with the name of its column: "Pay: " for pay_url. */
static void put_links(struct buf *out, const struct table *table)
{
	const char *separator = "\n";

	for (const struct column *c = table->column; c < table->column + table->n_column; c++) {
		struct str label = str_trim(str_c(c->words));

		if (c->spec.type != VARIABLE_URL)
			continue;
		if (str_ends(label, STR_OF(" url")) || str_ends(label, STR_OF(" link")))
			label.n = (size_t)((const char *)memrchr(label.p, ' ', label.n) - label.p);
		if (!label.n || str_is(label, "url"))
			label = STR_OF("link");
		buf_printf(out, "%s    %c%.*s: {{%.*s}}\n", separator,
			   toupper((unsigned char)label.p[0]), STR_ARG(str_sub(label, 1, label.n)),
			   STR_ARG(c->name));
		separator = "";
	}
}

static void put_must_include(struct buf *out, const struct table *table)
{
	int n = 0;

	for (const struct column *c = table->column; c < table->column + table->n_column; c++)
		if (c->must_include)
			buf_printf(out, "%s%s",
				   n++ ? ", " : "  - {type: must_include, variables: [",
				   yaml_scalar(table->a, c->name));
	buf_puts(out, n ? "]}\n" : "");
}

struct str starter_profile(const struct table *table, struct str generator, struct str critic)
{
	struct buf out = BUF(FILE_BYTES_MAX);

	buf_puts(&out,
		 "# A starter profile from `draftmill init`. `draftmill help profile` lists all "
		 "keys.\n\n"
		 "# Say what the email is for. A job's own task replaces this one.\n"
		 "task: Write a short, friendly email that tells the recipient what the variables "
		 "say.\n");
	if (language_todo(table))
		buf_printf(&out, "# TODO: %s\n", language_todo(table));
	if (!table->has_language)
		buf_puts(&out,
			 "language: en-US  # of the emails, and of their numbers and dates\n");
	buf_printf(&out, "models: {generator: %s, critic: %s}\n", yaml_scalar(table->a, generator),
		   yaml_scalar(table->a, critic));
	put_variables(&out, table);
	buf_printf(&out,
		   "\nfields: [subject, body]\n"
		   "constraints:\n"
		   "  - Do not sign the email.  # put your signature into the template\n"
		   "# Fixed text around the model's draft, such as links, a signature and a legal "
		   "footer.\n%s"
		   "template:\n"
		   "  body: |\n"
		   "    {{body}}\n",
		   table->has_language
			   ? "# To translate it, make `body` a map: {de: ..., default: ...}.\n"
			   : "");
	put_links(&out, table);
	buf_puts(&out, "\n# Every draft must pass these. `draftmill help checks` lists the types.\n"
		       "checks:\n");
	put_must_include(&out, table);
	buf_puts(&out, "  - {type: grounding}  # every figure must follow from the data\n"
		       "  - {type: no_placeholders}\n"
		       "  - {type: plain_text}\n"
		       "limits: {max_refinements: 2, max_cost_usd: 0.10}  # for each job\n");
	return arena_take(table->a, &out);
}
