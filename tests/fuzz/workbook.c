/*
 * tests/fuzz/workbook.c - any XML, format code or archive must produce rows of valid JSON or an
 * error, and an amount must come back under any number format.
 */
#include "../lib/fuzz.h"

#include "../lib/xlsx.h"
#include "base/json/json.h"
#include "batch/files/rowfile.h"
#include "batch/files/workbook/cell.h"
#include "core/check/value.h"

#include <sys/mman.h>

static const struct str sheets[] = {
	STR("<row r='1'><c r='A1' t='s'><v>0</v></c><c t='inlineStr'><is><t>x_x000D_</t></is></c></row>"
	    "<row hidden='1'><c s='1'><v>46370.5</v></c><c t='b'><v>1</v></c></row>"
	    "<row r='5'><c r='B5'><f>1</f><v>-1.5E-3</v></c></row><mergeCell ref='A2:B4'/>"),
	STR("<row><c><v>1</v></c><c t='d'><v>2026-12-14T09:30:00</v></c></row>"
	    "<row><c t='str'><f/><v>Total</v></c><c s='1'><f/></c></row><mergeCell ref='B1:B9'/>"),
};

static const struct str codes[] = {
	STR("_(\"$\"* #,##0.00_);[Red]\\(#,##0.00\\ [$€-407]\\);\"-\"??;_(@_)"),
	STR("[<=99999]00000;[>1]000\\-0000;General"),
	STR("[$-409]d-mmm-yy h:mm:ss.0 AM/PM;[h]:mm"),
	STR("0.0%;# ?/?;0.00E+00,"),
};

static struct xlsx usual_book(struct fuzz *f)
{
	return (struct xlsx){.sheet = {sheets[0]},
			     .styles = xlsx_styles(f->a, 164, STR_OF("d.m.yy h:mm")),
			     .strings = STR("<si><r><t>id</t></r><rPh><t>a</t></rPh></si>")};
}

static void read_all(struct fuzz *f, struct str bytes)
{
	const int fd = memfd_create("workbook", 0);
	const struct rowfile_options options = {.hidden_rows = HIDDEN_ROWS_SKIP};
	struct file_row row;
	int64_t row_no = 0;

	FUZZ_TRUE(f, write(fd, bytes.p, bytes.n) == (ssize_t)bytes.n);
	struct rowfile *file = rowfile_open(arena_printf(f->a, "/dev/fd/%d", fd).p, &options);
	const bool is_workbook = rowfile_layout(file)->format == FORMAT_WORKBOOK;

	for (enum row_result got; is_workbook && (got = rowfile_next(file, &row)) != ROW_END;) {
		struct json *object = NULL;

		if (got != ROW_READ) {
			FUZZ_TRUE(f, got == ROW_REFUSED && !row_no && row.why.text[0]);
			continue;
		}
		FUZZ_TRUE(f, row.no > row_no);
		FUZZ_TRUE(f, json_read_exact(row.text, &object, NULL) == JSON_OK);
		json_free(object);
		row_no = row.no;
	}
	rowfile_close(file);
	close(fd);
}

static void any_sheet_ends(struct fuzz *f)
{
	struct xlsx book = usual_book(f);

	book.sheet[0] = fuzz_mutate(f, sheets, sizeof(sheets) / sizeof(*sheets));
	read_all(f, xlsx_pack(f->a, &book));
}

static void any_styles_and_strings_end(struct fuzz *f)
{
	struct xlsx book = usual_book(f);
	const struct str both = arena_printf(f->a, "%s%s", book.styles.p, book.strings.p);

	book.styles = book.strings = book.workbook = fuzz_mutate(f, &both, 1);
	read_all(f, xlsx_pack(f->a, &book));
}

static void any_archive_ends(struct fuzz *f)
{
	const struct xlsx book = usual_book(f);
	const struct str bytes = xlsx_pack(f->a, &book);

	read_all(f, fuzz_mutate(f, &bytes, 1));
}

/* A format may make the number invalid for an amount, but never another amount. */
static void an_amount_comes_back(struct fuzz *f)
{
	static const struct value_spec specs[] = {
		{.type = VARIABLE_MONEY, .currency = STR("USD")},
		{.type = VARIABLE_MONEY, .currency = STR("EUR"), .format = STR("1.234,56")},
	};
	const struct str code =
		text_to_utf8(f->a, fuzz_mutate(f, codes, sizeof(codes) / sizeof(*codes)));
	const struct value_spec *spec = &FUZZ_PICK(f, specs);
	const double amount = (fuzz_draw(f, 2000000) - 1000000) / 100.0;
	const struct cell cell = {CELL_NUMBER, arena_printf(f->a, "%.17g", amount),
				  .format = number_format_read(f->a, 164, arena_str(f->a, code))};
	struct buf text = BUF(FUZZ_BYTES_MAX);
	struct variable value = {0};
	struct err err;

	cell_put(&cell, (struct cell_use){.spec = NULL}, &text);
	FUZZ_TRUE(f, text.n && text_is_utf8(buf_view(&text)));
	buf_clear(&text);
	cell_put(&cell, (struct cell_use){.spec = spec}, &text);
	if (value_read(f->a, spec, fuzz_text_of(f, &text),
		       &(struct value_context){.locale = STR("en_US")}, &value, &err))
		FUZZ_TRUE(f, strtod(value.exact.p, NULL) == amount);
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"any sheet ends", any_sheet_ends, 2000},
		{"any styles and strings end", any_styles_and_strings_end, 1000},
		{"any archive ends", any_archive_ends, 1000},
		{"an amount comes back", an_amount_comes_back, 10000},
	};

	return FUZZ_MAIN(tests);
}
