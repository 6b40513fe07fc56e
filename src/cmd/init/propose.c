/*
 * cmd/init/propose.c - proposes a declaration for each column, from its name and its cells.
 *
 * A type is tested with the parser that jobs will go through. It may reject a tenth of the cells,
 * so that one malformed address does not turn a private column into a public string. If the cells
 * allow two readings, the column stays a string, and a note asks the user to choose. Only the
 * decimal separator is taken from other columns, and a note says so.
 */
#include "cmd/init/init.h"

#include "base/text.h"
#include "check/link.h"

#include <ctype.h>

enum { TOLERANCE = 10, NAME_BYTES_MAX = 100, PHONE_DIGITS_MIN = 9, PHONE_DIGITS_MAX = 15 };
enum { CARD_DIGITS_MIN = 14, CARD_DIGITS_MAX = 19, NATIONAL_ID_DIGITS_MIN = 9 };
enum { ROWS_ABOVE_FOOTER_MIN = 2 };

static const char private_words[] =
	"email* mail phone* tel mobile cell fax address* addr street* city zip zipcode postcode "
	"postal* iban ssn password token secret dob birthdate birth ip url link telefon* adress* "
	"strasse* plz anschrift dirección* teléfono* téléphone* 住所* 電話* 郵便番号* メール* "
	"internal intern confidential 社内* 内部*";
static const char remark_words[] = "note notes comment* remark* memo notiz* bemerkung* 備考* メモ*";
static const char id_words[] = "id no nr number ref reference key uuid nummer* 番号*";
static const char language_words[] = "lang language locale sprache* idioma langue 言語*";
static const char person_words[] =
	"name customer client recipient contact company member patient guest employee first last "
	"full given family firstname lastname fullname surname vorname nachname familienname "
	"kunde kundenname firma ansprechpartner nombre apellido apellidos cliente nom prénom 氏名";

/* ---- names ---- */

static const char *words_of(struct arena *a, struct str name)
{
	struct buf words = BUF(2 * name.n + 2);
	int32_t c, before = ' ';

	for (size_t at = 0, from = 0; (c = text_next(name, &at)) >= 0; from = at, before = c) {
		const bool is_separator = c < 0x80 && !isalpha(c);

		if (is_separator || (text_is_upper(c) && !text_is_upper(before)))
			buf_putc(&words, ' ');
		if (!is_separator)
			buf_str(&words, str_sub(name, from, at - from));
	}
	const struct str folded = text_fold(a, arena_take(a, &words));

	return arena_printf(a, " %.*s ", STR_ARG(text_normalize(a, folded))).p;
}

static bool has_word(const char *words, struct str word)
{
	const bool is_part = str_ends(word, STR_OF("*"));
	const struct str text = str_c(words);

	word.n -= is_part;
	for (int64_t at = 0; (at = str_find(text, word, (size_t)at + 1)) > 0;)
		if (is_part || (words[at - 1] == ' ' && words[(size_t)at + word.n] == ' '))
			return true;
	return false;
}

bool column_is_called(const struct column *column, const char *words)
{
	for (struct str rest = str_c(words), word; str_part(&rest, " ", &word);)
		if (has_word(column->words, word))
			return true;
	return false;
}

/* True for "customer" and "first_name", but not for "product_name" or "customer_id". */
static bool names_a_person(struct arena *a, const struct column *column)
{
	const char *known = arena_printf(a, " %s ", person_words).p;

	for (struct str rest = str_trim(str_c(column->words)), word; str_part(&rest, " ", &word);)
		if (!has_word(known, word))
			return false;
	return true;
}

/* Whether a profile can declare the name as it is. The starter's fields are subject and body. */
static bool is_usable_name(const struct table *table, const struct column *column)
{
	const struct str name = column->name, lower = text_lower(table->a, name);

	for (const struct column *other = table->column; other < column; other++)
		if (str_eq(text_lower(table->a, other->name), lower))
			return false;
	return name.n <= NAME_BYTES_MAX && !strpbrk(yaml_scalar(table->a, name), "[]{}\\") &&
	       !str_is(name, "subject") && !str_is(name, "body");
}

/* ---- cells ---- */

static bool is_nearly_all(const struct column *column, int n)
{
	return n > 0 && n >= column->n_cell - column->n_cell / TOLERANCE;
}

static bool is_valid(const struct value_spec *spec, const struct cell *cell, struct err *err)
{
	const struct value_context context = {
		.currency = STR("USD"), .zone = STR("UTC"), .is_json_number = cell->is_json_number};
	struct arena *scratch = arena_new();
	const bool result =
		value_read(scratch, spec, cell->text, &context, &(struct variable){0}, err);

	arena_free(scratch);
	return result;
}

int column_count_valid(const struct column *column, struct value_spec spec)
{
	int n = column->n_cell;

	for (int i = 0; i < column->n_cell && is_nearly_all(column, n); i++)
		n -= !is_valid(&spec, &column->cell[i], NULL);
	return is_nearly_all(column, n) ? n : 0;
}

static int count(const struct column *column, bool (*is_match)(struct str))
{
	int n = 0;

	for (int i = 0; i < column->n_cell; i++)
		n += is_match(column->cell[i].text);
	return n;
}

struct column *table_find(struct table *table, const struct column *near,
			  bool (*is_match)(struct str))
{
	const int at = (int)(near - table->column);

	for (int distance = 1; distance < table->n_column; distance++) {
		for (int i = at + distance; i >= at - distance; i -= 2 * distance) {
			if (i < 0 || i >= table->n_column || table->column[i].use == OMITTED)
				continue;
			struct column *other = &table->column[i];

			if (is_nearly_all(other, count(other, is_match)))
				return other;
		}
	}
	return NULL;
}

static size_t count_digits(struct str text)
{
	size_t n = 0;

	for (size_t i = 0; i < text.n; i++)
		n += isdigit((unsigned char)text.p[i]) != 0;
	return n;
}

/* "+14155550100", "030 1234567" or "(415) 555-0100" */
static bool is_phone_number(struct str text)
{
	const size_t n = count_digits(text);

	return n >= PHONE_DIGITS_MIN && n <= PHONE_DIGITS_MAX &&
	       str_only(text, "0123456789+-/() ") &&
	       (text.p[0] == '+' || (strchr("0(", text.p[0]) && n < text.n));
}

/* A payment card number ends with a Luhn check digit. */
static bool is_card_number(struct str text)
{
	static const int doubled[] = {0, 2, 4, 6, 8, 1, 3, 5, 7, 9};
	int n = 0, sum = 0;

	for (size_t i = text.n; i-- > 0;)
		if (isdigit((unsigned char)text.p[i]))
			sum += n++ % 2 ? doubled[text.p[i] - '0'] : text.p[i] - '0';
	return n >= CARD_DIGITS_MIN && n <= CARD_DIGITS_MAX && sum % 10 == 0 &&
	       str_only(text, "0123456789 -");
}

static bool is_sensitive(struct str text)
{
	return is_phone_number(text) || is_card_number(text) || link_occurs_in(text);
}

static bool has_digit(struct str text)
{
	return strpbrk(text.p, "0123456789");
}

static bool has_space(struct str text)
{
	return str_has(text, " ");
}

/* "410.456.789-00" or "123-45-6789". An order number can look the same. */
static bool may_be_national_id(struct str text)
{
	return count_digits(text) >= NATIONAL_ID_DIGITS_MIN && str_only(text, "0123456789.-/ ");
}

/* ---- the footer ---- */

static bool has_cell_in(const struct column *column, const struct sampled_row *last)
{
	return column->n_cell > 0 && column->cell[column->n_cell - 1].row == last;
}

void table_drop_footer(struct table *table)
{
	struct column *const end = table->column + table->n_column;
	int n_full = 0, n_empty = 0;

	if (table->n_row <= ROWS_ABOVE_FOOTER_MIN)
		return;
	const struct sampled_row *last = &table->row[table->n_row - 1];

	for (const struct column *c = table->column; c < end; c++) {
		const bool is_full_above = c->n_cell - has_cell_in(c, last) == table->n_row - 1;

		n_full += is_full_above;
		n_empty += is_full_above && !has_cell_in(c, last);
	}
	if (2 * n_empty <= n_full)
		return;
	for (struct column *c = table->column; c < end; c++)
		c->n_cell -= has_cell_in(c, last);
	table->footer_line_no = last->line_no;
	table->n_row--;
}

/* ---- the proposal ---- */

static bool propose_as(struct column *column, enum variable_type type)
{
	if (!column_count_valid(column, (struct value_spec){.type = type}))
		return false;
	column->spec.type = type;
	return true;
}

static void propose_type(struct table *table, struct column *column)
{
	if (propose_as(column, VARIABLE_EMAIL) || propose_as(column, VARIABLE_URL)) {
		column->spec.is_private = true;
		return;
	}
	const bool is_time = propose_time(table, column);

	column->spec.is_private = column_is_called(column, private_words) ||
				  (!is_time && count(column, is_sensitive) * 2 >= column->n_cell);
	if (is_time || column->spec.is_private || propose_numeric(table, column))
		return;
	if (names_a_person(table->a, column) && count(column, has_digit) < column->n_cell)
		column->spec.type = VARIABLE_NAME;
}

static void add_todo(struct arena *a, struct column *column, const char *todo)
{
	column->todo = column->todo ? arena_printf(a, "%s %s", column->todo, todo).p : todo;
}

/* Tells the user now about the first row that `submit` would reject. */
static void note_invalid_cell(struct arena *a, struct column *column)
{
	struct err err;

	for (const struct cell *c = column->cell; c < column->cell + column->n_cell; c++) {
		if (is_valid(&column->spec, c, &err))
			continue;
		const struct str todo = arena_printf(a, "The value in line %lld %s.",
						     (long long)c->row->line_no, err.text);

		add_todo(a, column, todo.p);
		return;
	}
}

/* Whether so few rows lack a value that they may not be jobs, even in a short file. */
static bool is_nearly_full(const struct table *table, const struct column *column)
{
	const int n_empty = table->n_row - column->n_cell;

	return column->n_cell > 0 && (n_empty <= 1 || n_empty <= table->n_row / TOLERANCE);
}

/* A subtotal or a stray line is enough to make a column optional, which the user should know. */
static void note_rare_gaps(const struct table *table, struct column *column)
{
	const int n_empty = table->n_row - column->n_cell;
	int i = 0;

	if (n_empty <= 0 || !is_nearly_full(table, column))
		return;
	while (i < column->n_cell && column->cell[i].row == &table->row[i])
		i++;
	const struct str more =
		n_empty > 1 ? arena_printf(table->a, " and %d more", n_empty - 1) : STR_OF("");
	const struct str todo = arena_printf(
		table->a, "Optional only because of line %lld%s. If jobs need it, remove optional.",
		(long long)table->row[i].line_no, more.p);

	add_todo(table->a, column, todo.p);
}

/* Column names cover only a few languages, so this also goes by the cells: phrases in only some
 * rows are usually remarks. */
static void note_if_confidential(const struct table *table, struct column *column)
{
	const bool is_string = column->spec.type == VARIABLE_STRING;
	const bool is_sparse_text = is_string && !is_nearly_full(table, column) &&
				    count(column, has_space) * 2 > column->n_cell;

	if (column->spec.is_private)
		return;
	if (is_sparse_text || column_is_called(column, remark_words))
		add_todo(table->a, column,
			 "The model may quote it. If it is not meant for the recipient, "
			 "add private: true.");
	else if (is_string && is_nearly_all(column, count(column, may_be_national_id)))
		add_todo(table->a, column,
			 "If this is a national ID or a bank account, add private: true.");
}

/* Requires the first column of one kind that has one of @preferred in its name, or else the first
 * of that kind. Requiring every amount and date would force bookkeeping into the email. */
static void require_one(struct table *table, enum variable_type type, enum variable_type or_type,
			const char *preferred)
{
	struct column *best = NULL;

	for (struct column *c = table->column; c < table->column + table->n_column; c++) {
		if ((c->spec.type != type && c->spec.type != or_type) || c->spec.is_private ||
		    c->spec.is_optional || column_is_called(c, "created updated modified last"))
			continue;
		if (!best || (column_is_called(c, preferred) && !column_is_called(best, preferred)))
			best = c;
	}
	if (best)
		best->must_include = true;
}

void propose_variables(struct table *table)
{
	struct column *const end = table->column + table->n_column;

	for (struct column *c = table->column; c < end; c++) {
		c->words = words_of(table->a, c->name);
		if (c->is_nested)
			c->todo = "Left out, because it is a list or an object. See type: list.";
		else if (!c->n_cell)
			c->todo = "Left out, because no row has a value.";
		else if (!is_usable_name(table, c))
			c->todo = "Left out, because it cannot have this name. Rename it with "
				  "--map NAME=COLUMN.";
		c->use = c->todo ? OMITTED : DECLARED;
	}
	for (struct column *c = table->column; c < end; c++)
		if (c->use == DECLARED)
			propose_type(table, c);
	for (struct column *c = table->column; c < end; c++) {
		if (c->use != DECLARED)
			continue;
		if (c->has_two_readings) /* Every column has now shown its decimal separator. */
			propose_numeric(table, c);
		c->spec.is_optional = c->n_cell < table->n_row;
		note_invalid_cell(table->a, c);
		note_rare_gaps(table, c);
		note_if_confidential(table, c);
	}
	require_one(table, VARIABLE_MONEY, VARIABLE_MONEY, "due total balance");
	require_one(table, VARIABLE_DATE, VARIABLE_DATETIME, "due deadline start* expir* renew*");
}

/* ---- job members ---- */

/* A value may repeat if its whole row does, because `submit` skips such a row as a duplicate. */
static bool is_unique(const struct column *column)
{
	for (const struct cell *c = column->cell; c < column->cell + column->n_cell; c++)
		for (const struct cell *earlier = column->cell; earlier < c; earlier++)
			if (str_eq(c->text, earlier->text) &&
			    memcmp(c->row->sha, earlier->row->sha, SHA_BYTES) != 0)
				return false;
	return true;
}

const struct column *propose_id(const struct table *table)
{
	for (const struct column *c = table->column; c < table->column + table->n_column; c++)
		if (!table->has_id && !c->spec.is_private && column_is_called(c, id_words) &&
		    is_nearly_full(table, c) && is_unique(c))
			return c;
	return NULL;
}

const struct column *propose_language(const struct table *table)
{
	for (const struct column *c = table->column; c < table->column + table->n_column; c++)
		if (!table->has_language && c->n_cell && column_is_called(c, language_words))
			return c;
	return NULL;
}

const char *language_todo(const struct table *table)
{
	if (table->has_language || propose_language(table))
		return NULL;
	return "The emails will be in English. For another language, set its code, such as de.";
}
