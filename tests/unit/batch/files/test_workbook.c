/* tests/unit/batch/files/test_workbook.c - the cells, rows and sheets of .xlsx workbooks. */
#include "../../../lib/xlsx.h"
#include "core/check/value.h"
#include "core/job/content.h"
#include "jobfile_fixture.h"

#define TEXT(text) "<c t='inlineStr'><is><t>" text "</t></is></c>"
#define NUMBER(number) "<c><v>" #number "</v></c>"
#define EMPTY "<c/>"
#define NO_RESULT "<c><f>1+1</f><v/></c>"
#define ROW(cells) "<row>" cells "</row>"
#define HIDDEN(cells) "<row hidden='1'>" cells "</row>"
#define MERGE(range) "<mergeCell ref='" range "'/>"
#define ID_AND_X ROW(TEXT("id") TEXT("x"))

#define STRING "{type: string}"
#define USD "{type: money, currency: USD}"
#define EUR "{type: money, currency: EUR, format: '1.234,56'}"
#define DATE "{type: date}"
#define DATETIME "{type: datetime, zone: UTC, input_zone: UTC}"

static struct err last_error;

/* Like read_files(), but an invalid row has its code, and last_error its explanation. */
static const char *read_bytes(struct str bytes)
{
	const int fd = memfd_create("workbook", 0);
	const char *path = arena_printf(a, "/dev/fd/%d", fd).p;
	struct buf got = BUF(1 << 20);
	struct jobfile_line line;

	assert_int_equal(write(fd, bytes.p, bytes.n), bytes.n);
	struct jobfile *jobs = jobfile_open(&(struct jobfile_options){
		&path, 1, format, profile, .day = STR_OF("2026-12-30"), .is_unbound = true});

	for (enum jobfile_result is; (is = jobfile_next(jobs, NULL, &line)) != JOBFILE_END;) {
		if (is == JOBFILE_JOB) {
			buf_printf(&got, "%lld|", (long long)line.row_no);
			for (size_t i = 0; i < line.text.n; i++)
				buf_putc(&got, line.text.p[i] == '"' ? '\'' : line.text.p[i]);
			buf_putc(&got, '\n');
		} else if (is != JOBFILE_NOTE) {
			last_error = line.why;
			buf_printf(&got, "%lld!%s\n", (long long)line.row_no,
				   is == JOBFILE_FILTERED || !*line.why.code ? line.error
									     : line.why.code);
		}
	}
	jobfile_close(jobs);
	close(fd);
	return arena_take(a, &got).p;
}

static const char *read_book(struct xlsx book)
{
	return read_bytes(xlsx_pack(a, &book));
}

static const char *read_sheet(const char *sheet)
{
	return read_book((struct xlsx){.sheet = {str_c(sheet)}});
}

/* ---- cells ---- */

struct example {
	const char *variable;
	const char *format; /* a code, or "@14" for a built-in one */
	const char *stored; /* a number, or "d " and a text in ISO 8601 */
	const char *want; /* the variable's exact value or its text, or "!" and the error's code */
};

/* Returns what the variable x makes of @cell. */
static const char *value_of(const char *cell, struct xlsx book)
{
	struct variable value = {0};
	struct json *job;
	struct err err = {0};

	book.sheet[0] = arena_printf(a, ID_AND_X ROW(NUMBER(1) "%s"), cell);
	const char *got = read_book(book);

	if (got[1] == '!')
		return arena_str(a, str_trim(str_c(got + 1))).p;
	assert_int_equal(json_read_exact(str_c(with_double_quotes(a, got + 2)), &job, NULL),
			 JSON_OK);
	struct str text = content_text(a, json_get(json_get(job, "variables"), "x"));
	const struct json *shown = json_get(job, "shown_dates");

	if (shown) {
		const struct str entry = content_text(a, json_item(shown, 0));
		const struct str start = arena_printf(a, "x=%s=", text.p);

		assert_true(str_starts(entry, start.p));
		text = str_sub(entry, start.n, entry.n);
	}
	json_free(job);
	if (!text.p)
		return "";
	if (!value_read(a, &profile->variable[0].value, text,
			&(struct value_context){.locale = STR("en_US")}, &value, &err))
		return arena_printf(a, "!%s", err.code).p;
	return arena_str(a, value.exact.p ? value.exact : text).p;
}

static void use_x(const char *variable)
{
	use(arena_printf(a, "input: {id: id}, variables: {x: %s}", variable).p);
}

static void assert_numbers(const struct example *example, size_t n, const char *workbook)
{
	for (const struct example *e = example; e < example + n; e++) {
		int64_t id = 164;
		const bool is_built_in =
			e->format[0] == '@' && str_to_int(str_c(e->format + 1), 0, 163, &id);
		const bool is_iso = e->stored[0] == 'd';

		use_x(e->variable);
		const char *got = value_of(
			arena_printf(a, "<c s='1' t='%c'><v>%s</v></c>", is_iso ? 'd' : 'n',
				     e->stored + is_iso)
				.p,
			(struct xlsx){.workbook = str_c(workbook),
				      .styles = xlsx_styles(
					      a, (int)id, str_c(is_built_in ? NULL : e->format))});

		if (strcmp(got, e->want) != 0)
			fail_msg("%s as %s for %s: %s, but expected %s", e->stored, e->format,
				 e->variable, got, e->want);
	}
}

#define ASSERT_NUMBERS(examples)                                                                   \
	assert_numbers(examples, sizeof(examples) / sizeof(*(examples)), NULL)

static void a_date_is_known_by_its_format(void **state)
{
	static const struct example examples[] = {
		{DATE, "@14", "46370", "2026-12-14"},
		{DATE, "@31", "46370", "2026-12-14"},
		{DATE, "[$-F800]dddd\\,\\ mmmm\\ dd\\,\\ yyyy", "46370", "2026-12-14"},
		{DATE, "[$-411]ggge\"年\"m\"月\"d\"日\";@", "46370", "2026-12-14"},
		{DATE, "DD.MM.YYYY", "46369.99999999999", "2026-12-14"},
		{DATE, "mmm\\-yy", "46370.75", "2026-12-14"},
		{STRING, "yy/mm/dd@", "46370", "2026-12-14"},
		{DATE, "@14", "59", "1900-02-28"},
		{DATE, "@14", "61", "1900-03-01"},
		{DATE, "General", "46370", "2026-12-14"},
		{DATE, "h:mm", "0.5", "!not_a_date"},
		{"{type: date, format: dd/MM/yy}", "m/d/yy", "46085", "2026-03-04"},
		{"{type: date, format: yyyy-dd-MM}", "m/d/yy", "46085", "!refused"},
		{DATETIME, "@22", "46370.395833333336", "2026-12-14T09:30:00+00:00"},
		{DATETIME, "@14", "46370.75", "2026-12-14T18:00:00+00:00"},
		{DATETIME, "h:mm", "46370.75", "2026-12-14T18:00:00+00:00"},
		{DATETIME, "yyyy-mm-dd hh:mm:ss.000", "46370", "2026-12-14T00:00:00+00:00"},
		{STRING, "@15", "46370", "2026-12-14"},
		{STRING, "@22", "46370.5", "2026-12-14 12:00"},
		{STRING, "@18", "0.0104166666666667", "12:15 AM"},
		{STRING, "hh:mm:ss", "0.75", "18:00:00"},
		{STRING, "[h]:mm", "1.5", "36:00"},
		{USD, "@14", "46370", "!not_a_number"},
		/* Letters of other kinds make no date. */
		{STRING, "0 \"days\"", "3", "3 days"},
		{STRING, "[Red]0\\ \\m", "3", "3 m"},
		{USD, "0.00 USD", "3", "3"},
	};

	ASSERT_NUMBERS(examples);
}

static void a_strict_time_is_rounded_and_formatted(void **state)
{
	static const struct example examples[] = {
		{DATETIME, "@22", "d 2027-01-08T08:29:59.99999979045242400",
		 "2027-01-08T08:30:00+00:00"},
		{DATETIME, "@14", "d 2027-01-08T08:29:59.9999", "2027-01-08T08:30:00+00:00"},
		{DATETIME, "@14", "d 2027-01-08T00:00:00", "2027-01-08T00:00:00+00:00"},
		{DATETIME, "@22", "d 2027-01-08T08:29:59.999Z", "2027-01-08T08:30:00+00:00"},
		{DATETIME, "@22", "d 2027-01-08T08:30-05:00", "2027-01-08T13:30:00+00:00"},
		{DATE, "@14", "d 2026-12-31T23:59:59.99999", "2027-01-01"},
		{DATE, "@14", "d 2027-01-08T23:00:00-05:00", "2027-01-08"},
		{DATE, "General", "d 2027-01-08", "2027-01-08"},
		{DATE, "@14", "d 1900-02-28", "1900-02-28"},
		{DATE, "@14", "d 1850-03-01", "1850-03-01"},
		{STRING, "h:mm", "d 14:29:59.99999999999679950", "14:30"},
		{STRING, "@18", "d 1899-12-30T14:30:00", "2:30 PM"},
		{STRING, "General", "d 14:30", "14:30:00"},
		{STRING, "[h]:mm", "d PT36H30M", "36:30"},
		{STRING, "General", "d -P1DT12H0.000S", "-36:00:00"},
		{STRING, "@17", "d 2027-01-01", "Jan-2027"},
		{STRING, "@22", "d 2027-02-30T08:00:00", "2027-02-30T08:00:00"},
		{STRING, "@22", "d P1M", "P1M"},
	};

	ASSERT_NUMBERS(examples);
	assert_numbers(examples, 1, "<workbookPr date1904='1'/>");
}

static void a_string_gets_only_the_parts_of_a_date_that_are_shown(void **state)
{
	static const struct example examples[] = {
		{STRING, "@17", "46388", "Jan-2027"},
		{STRING, "@16", "46395", "8-Jan"},
		{STRING, "[$-409]mmmm\\ yyyy;@", "46388", "January 2027"},
		{STRING, "MM/YY", "46388", "01/2027"},
		{STRING, "mmmm", "46388", "January"},
		{STRING, "\"FY\"yyyy", "46388", "FY2027"},
		{STRING, "dddd", "46395", "Friday"},
		{STRING, "dddd", "25568.5", "Wednesday"},
		{STRING, "ddd h:mm AM/PM", "46395.604166666664", "Fri 2:30 PM"},
		{STRING, "yyyy\"年\"m\"月\"", "46388", "2027年1月"},
		{STRING, "ddd d mmm yy", "46395", "2027-01-08"},
		{STRING, "yyyy:mm:dd", "46395", "2027-01-08"},
		{STRING, "mm:ss", "0.0625", "01:30:00"},
		{DATE, "@17", "46388", "2027-01-01"},
	};

	ASSERT_NUMBERS(examples);
}

static void asian_formats_are_read(void **state)
{
	static const struct example examples[] = {
		{STRING, "@34", "0.60416666666666663", "14:30"},
		{STRING, "@35", "0.60416666666666663", "14:30:00"},
		{STRING, "@55", "0.60416666666666663", "14:30"},
		{STRING, "@56", "d 14:30:00", "14:30:00"},
		{DATE, "@55", "0.60416666666666663", "!not_a_date"},
		{DATE, "@56", "46395", "2027-01-08"},
		{STRING, "aaa", "46395", "金"},
		{STRING, "[$-411]m/d\\(aaaa\\)", "46395", "1/8(金曜日)"},
		{STRING, "[$-804]aaaa;@", "46395", "Friday"},
		{STRING, "[$-411]ggge\"年\"", "46395", "2027年"},
		{STRING, "[$-411]GE.M.D", "46395", "2027-01-08"},
		{STRING, "[$-404]e/m/d", "46395", "2027-01-08"},
		{STRING, "[$-41E]d/m/bbbb", "46395", "2027-01-08"},
		{"{type: number}", "G/標準", "46395", "46395"},
		{STRING, "@67", "0.15", "15%"},
		{"{type: percent}", "@68", "0.125", "12.5"},
		{USD, "@62", "33.333333333333336", "33.33"},
	};

	ASSERT_NUMBERS(examples);
}

static void both_date_systems_are_read(void **state)
{
	static const struct example in_1904[] = {{DATE, "@14", "44908", "2026-12-14"},
						 {DATE, "General", "44908", "2026-12-14"},
						 {DATE, "General", "20261214", "2026-12-14"}};
	static const struct example in_1900[] = {{DATE, "@14", "46370", "2026-12-14"}};

	assert_numbers(in_1904, 3, "<workbookPr date1904='1'/>");
	assert_numbers(in_1904, 1, "<workbookPr date1904='true'/>");
	assert_numbers(in_1900, 1, "<workbookPr date1904='0'/>");
	assert_numbers(
		in_1900, 1,
		"<workbookPr date1904='false'/><extLst><x:workbookPr date1904='1'/></extLst>");
}

static void a_number_needs_no_decimal_mark_and_has_no_noise(void **state)
{
	static const struct example examples[] = {
		{"{type: number}", "General", "1.249", "1.249"},
		{"{type: number}", "@3", "1249", "1249"},
		{"{type: number, format: '1.234,56'}", "0.000", "1.249", "1.249"},
		{"{type: number}", "General", "0.30000000000000004", "0.3"},
		{"{type: number}", "General", "67.889999999897555", "67.89"},
		{"{type: number}", "General", "-2.8421709430404007E-14", "0"},
		{"{type: number}", "General", "3.72330300060104", "3.72330300060104"},
		{"{type: number}", "General", "1.5E-10", "0.00000000015"},
		{"{type: number}", "0.00", "1.0856", "1.0856"},
		{"{type: number}", "0.0 \"kg\"", "33.333333333333336", "33.3"},
		{"{type: number}", "#,##0,\"K\"", "1234567", "1234567"},
		{"{type: number}", "0.00E+00", "12345.678", "12345.678"},
		{"{type: number}", "0%", "0.15", "!not_a_number"},
		{"{type: percent}", "@9", "0.15", "15"},
		{"{type: percent}", "0%", "0.125", "12.5"},
		{"{type: percent}", "0.0%", "7.0000000000000007E-2", "7"},
		{"{type: percent, format: fraction}", "0.00%", "0.01125", "1.125"},
		{"{type: percent, format: fraction}", "General", "0.125", "12.5"},
		{"{type: percent, format: fraction}", "0\"%\"", "15", "15"},
	};

	ASSERT_NUMBERS(examples);
}

static void an_amount_is_read_to_the_cent_that_is_shown(void **state)
{
	static const struct example examples[] = {
		{USD, "0.00", "33.333333333333336", "33.33"},
		{USD, "0.00", "2.6749999999999998", "2.68"},
		{USD, "0.00", "2.344999999999931", "2.34"},
		{USD, "0.00", "-2.344999999999931", "-2.34"},
		{STRING, "0.00", "2.344999999999931", "2.34"},
		{USD, "0.00", "2.345", "2.35"},
		{USD, "0.00", "2.3449999999999998", "2.35"},
		{USD, "0.00", "1.0049999999999999", "1.01"},
		{USD, "General", "2.344999999999931", "2.345"},
		{USD, "#,##0.00;(#,##0.00)", "-9.995", "-10"},
		{USD, "@44", "0.004", "0"},
		{USD, "0.0000", "1.23456", "1.2346"},
		{USD, "#,##0", "84.5", "84.5"},
		{USD, "0.0", "84.55", "84.55"},
		{USD, "General", "1.249", "1.249"},
		{EUR, "#,##0.00", "1234.5", "1234.5"},
		{EUR, "General", "-68.392000000000110", "-68.392"},
		{"{type: money, currency: JPY}", "#,##0", "1234.5", "1235"},
		{"{type: money, currency: KWD}", "0.00", "1.234", "1.234"},
		{"{type: money, currency: USD, minor_units: true}", "#,##0", "4900", "49"},
		{"{type: money, currency: USD, minor_units: true}", "0.00", "49",
		 "!not_minor_units"},
	};

	ASSERT_NUMBERS(examples);
}

static void a_formats_currency_must_be_the_variables(void **state)
{
	static const struct example examples[] = {
		{USD, "#,##0.00\\ [$€-407]", "5", "!wrong_currency"},
		{USD, "\"£\"#,##0.00", "5", "!wrong_currency"},
		{USD, "#,##0.00\\ \"₽\"", "5", "!wrong_currency"},
		{USD, "[$CHF]\\ #,##0.00", "5", "!wrong_currency"},
		{USD, "\"$\"0.00\" CAD\"", "5", "!wrong_currency"},
		{EUR, "\\$#,##0.00_);[Red]\\(\\$#,##0.00\\)", "-5", "!wrong_currency"},
		{USD, "0.00 \"Franken\"", "5", "!wrong_currency"},
		{"{type: money, currency: JPY}", "0\"万円\"", "5", "!wrong_currency"},
		{EUR, "0.00 \"Euro\"", "5", "5"},
		{USD, "#,##0,\"K\"", "5000", "5000"},
		{EUR, "#,##0.00 €", "1.5", "1.5"},
		{USD, "[$$-409]#,##0.00;[RED]\\-[$$-409]#,##0.00", "-5", "-5"},
		{USD, "\"$\"0.00\" per month, all in\"", "5", "5"},
		{USD, "_-* #,##0.00\\ _€_-", "5", "5"},
		{USD, "[$-407]0.00", "5", "5"},
		{"{type: money, currency: CAD}", "\"$\"#,##0.00", "5", "5"},
		{EUR, "@7", "5", "5"},
	};

	ASSERT_NUMBERS(examples);
	use_x(EUR);
	assert_string_equal(value_of("<c s='1'><v>5</v></c>",
				     (struct xlsx){.styles = xlsx_styles(
							   a, 44, STR_OF("_(\"$\"* #,##0.00_)"))}),
			    "5");
}

static void a_code_keeps_the_zeros_and_letters_of_its_format(void **state)
{
	static const struct example examples[] = {
		{STRING, "00000", "2138", "02138"},
		{STRING, "\"M-\"0000", "42", "M-0042"},
		{STRING, "\"M-\"0000", "123456", "M-123456"},
		{STRING, "\"INV-\"General", "7", "INV-7"},
		{STRING, "000\\.000\\-00", "1234567", "012.345-67"},
		{STRING, "[&lt;=99999]00000;00000\\-0000", "21381234", "02138-1234"},
		{STRING, "[&lt;=9999999]###\\-####;\\(###\\)\\ ###\\-####", "5550123", "555-0123"},
		{STRING, "[&lt;=9999999]###\\-####;\\(###\\)\\ ###\\-####", "2125550123",
		 "(212) 555-0123"},
		{STRING, "0.00", "1.1", "1.10"},
		{STRING, "General", "1.125", "1.125"},
		{STRING, "@49", "42", "42"},
		{STRING, "0", "2.5", "2.5"},
		{STRING, "0%", "0.15", "15%"},
		{STRING, "\"$\"#,##0.00", "-1234.5", "-$1,234.50"},
		{STRING, "0.00;[Red]0.00", "-1", "-1.00"},
		{STRING, "0.00;(0.00);\"-\"", "-1", "(1.00)"},
		{STRING, "0.00;(0.00);\"-\"", "0", "0.00"},
		{STRING, ";;;", "7", "7"},
		{STRING, "# ?/?", "1.5", "1.5"},
		{STRING, "General", "123456789012345", "123456789012345"},
		{STRING, "0", "4111111111111110", "!rounded_by_excel"},
	};

	ASSERT_NUMBERS(examples);
}

static void every_type_of_cell_is_read(void **state)
{
	static const char *const examples[][2] = {
		{"<c t='s'><v>0</v></c>", "Ann &amp; Bo"},
		{"<c t='s'><v>1</v></c>", "東京都"},
		{"<c t='s'><v>2</v></c>", ""},
		{"<c t='s'><v>3</v></c>", "!damaged_workbook"},
		{"<c t='inlineStr'><is><r><t>a </t></r><r><rPr/><t>b</t></r></is></c>", "a b"},
		{"<x:c r='B2' t='inlineStr'><x:is><x:t>a</x:t></x:is></x:c>", "a"},
		{TEXT("a_x000D_\nb _x005F_x000D_ _xD83D__xDE00__x0000_"), "a\r\nb _x000D_ 😀"},
		{"<c t='inlineStr' s='1'><is><t>7</t></is></c>", "No. 7"},
		{"<c t='b'><v>1</v></c>", "TRUE"},
		{"<c t='b'><f>A1=0</f><v>0</v></c>", "FALSE"},
		{"<c t='e'><f>1/0</f><v>#DIV/0!</v></c>", "#DIV/0!"},
		{"<c t='d'><v>2026-12-14T09:30:00</v></c>", "2026-12-14 09:30:00"},
		{"<c><f>1+1</f><v>2</v></c>", "2"},
		{"<c><f>1-1</f><v>0</v></c>", "0"},
		{"<c t='str'><f>A1</f><v>b</v></c>", "b"},
		{"<c t='str'><f>A1</f><v/></c>", ""},
		{"<c t='str'><f>A1</f></c>", "!no_result"},
		{"<c><f t='shared' si='0'/></c>", "!no_result"},
		{NO_RESULT, "!no_result"},
	};
	struct xlsx book = {
		.styles = xlsx_styles(a, 164, STR_OF("\"No. \"@")),
		.strings =
			STR("<si><t>Ann &amp;amp; Bo</t></si><si><r><t>東京</t></r><r><t>都</t></r>"
			    "<rPh><t>トウキョウ</t></rPh></si><si><t/></si>"),
	};

	use_x(STRING);
	for (size_t i = 0; i < sizeof(examples) / sizeof(*examples); i++)
		assert_string_equal(value_of(examples[i][0], book), examples[i][1]);
	book.workbook = STR_OF("<calcPr fullCalcOnLoad='1'/>");
	assert_string_equal(value_of("<c><f>1+1</f><v>0</v></c>", book), "!no_result");
	assert_string_equal(value_of("<c><f>1+1</f><v>2</v></c>", book), "2");
	assert_string_equal(value_of("<c><f>1-1</f><v>0</v></c><c><f>2</f><v>2</v></c>", book),
			    "0");
	assert_string_equal(value_of(NUMBER(0), book), "0");
}

/* ---- rows ---- */

#define PAID_HEADER ROW(TEXT("id") TEXT("x") TEXT("paid"))
#define UNPAID "input: {id: id, filter: [{column: paid, empty: true}]}, variables: {x: " STRING "}"
#define JOB(no, id, x) #no "|{'id':'" #id "','variables':{'x':'" #x "'}}\n"

static void a_formula_without_a_result_matters_only_if_it_is_read(void **state)
{
	static const char unread[] = PAID_HEADER ROW(NUMBER(1) NUMBER(5) NO_RESULT);

	use_x(STRING);
	assert_string_equal(read_sheet(unread), JOB(2, 1, 5));
	use("variables: {x: " STRING "}");
	assert_string_equal(read_sheet(unread), JOB(2, 1, 5));
	use(UNPAID);
	assert_string_equal(read_sheet(unread), "2!no_result\n");
	assert_string_equal(read_sheet(PAID_HEADER ROW(NUMBER(1) NO_RESULT TEXT("yes"))),
			    "2!filtered\n");
	assert_string_equal(read_sheet(PAID_HEADER ROW(NO_RESULT NUMBER(5))), "2!no_result\n");
	/* A group takes a value from a filtered row if no other has one. */
	use("input: {id: id, group_rows: true, filter: [{column: paid, none_of: [yes]}]}, "
	    "variables: {x: " STRING ", all: {type: list, items: {paid: " STRING "}}}");
	assert_string_equal(read_sheet(PAID_HEADER ROW(NUMBER(1) NO_RESULT TEXT("yes"))
					       ROW(NUMBER(1) EMPTY TEXT("no"))),
			    "2!no_result\n");
}

static void a_filter_sees_a_number_without_its_separators(void **state)
{
	const struct xlsx book = {
		.sheet = {STR(PAID_HEADER ROW(NUMBER(1) NUMBER(5) "<c s='1'><v>1000</v></c>"))},
		.styles = xlsx_styles(a, 3, str_c(NULL))};

	use("input: {id: id, filter: [{column: paid, none_of: [1000]}]}, variables: {x: " STRING
	    "}");
	assert_string_equal(read_book(book), "2!filtered\n");
	use("input: {id: id, filter: [{column: paid, at_least: 999}]}, variables: {x: " STRING "}");
	assert_string_equal(read_book(book), JOB(2, 1, 5));
}

static void an_id_and_a_filter_see_the_whole_date(void **state)
{
#define MONTH "<c s='1'><v>46388</v></c>"
	const struct xlsx book = {.sheet = {STR(ID_AND_X ROW(MONTH MONTH) ROW(
					  "<c t='d'><v>2027-01-08T09:30:00</v></c>" NUMBER(5)))},
				  .styles = xlsx_styles(a, 17, str_c(NULL))};

	use("input: {id: id, filter: [{column: x, none_of: [2027-01-01]}]}, variables: {x: " STRING
	    "}");
	assert_string_equal(read_book(book),
			    "2!filtered\n3|{'id':'2027-01-08T09:30:00','variables':{'x':'5'}}\n");
	use("input: {id: id, filter: [{column: x, empty: false}]}, variables: {x: " STRING "}");
	assert_non_null(strstr(read_book(book),
			       "2|{'shown_dates':['x=2027-01-01=Jan-2027'],"
			       "'id':'2027-01-01','variables':{'x':'2027-01-01'}}"));
}

static void a_merged_cell_covers_the_rows_below_it(void **state)
{
	use(UNPAID);
	assert_string_equal(read_sheet(PAID_HEADER ROW(NUMBER(1) NUMBER(5) TEXT("yes")) ROW(
				    NUMBER(2) NUMBER(6)) ROW(NUMBER(3) NUMBER(7)) MERGE("C2:C3")),
			    "2!filtered\n3!filtered\n" JOB(4, 3, 7));
	/* What a merge hides is not read, and the columns beside it are empty. */
	assert_string_equal(read_sheet(PAID_HEADER ROW(NUMBER(1) NUMBER(5) TEXT("old"))
					       ROW(NUMBER(2) NUMBER(6) TEXT("old")) MERGE("B2:C3")),
			    JOB(2, 1, 5) JOB(3, 2, 5));
	/* A record that is two rows high is one row. */
	assert_string_equal(read_sheet(PAID_HEADER ROW(NUMBER(1) NUMBER(5)) ROW(EMPTY TEXT("old"))
					       MERGE("B2:B3") MERGE("A2:A3")),
			    JOB(2, 1, 5));
}

/* LibreOffice writes such ranges. */
static void a_merge_may_span_whole_rows_or_columns(void **state)
{
#define TITLED ROW(TEXT("Open invoices") TEXT("old")) ID_AND_X ROW(NUMBER(1) NUMBER(5))
	use_x(STRING);
	assert_string_equal(read_sheet(TITLED MERGE("1:1")), JOB(3, 1, 5));
	assert_string_equal(read_sheet(TITLED MERGE("1:1") MERGE("4:9")), JOB(3, 1, 5));
	assert_string_equal(read_sheet(ID_AND_X ROW(NUMBER(1) NUMBER(5)) MERGE("C:XFD")),
			    JOB(2, 1, 5));
}

static void a_merged_amount_in_a_list_makes_the_group_invalid(void **state)
{
#define ITEMS                                                                                      \
	ROW(TEXT("id") TEXT("x") TEXT("y"))                                                        \
	ROW(NUMBER(1) NUMBER(5) TEXT("a")) ROW(EMPTY EMPTY TEXT("b")) MERGE("A2:A3") MERGE("B2:B3")
	use("input: {id: id, group_rows: true}, "
	    "variables: {all: {type: list, items: {x: " USD ", y: " STRING "}}}");
	assert_string_equal(read_sheet(ITEMS), "2!merged_amount\n");
	use("input: {id: id, group_rows: true}, "
	    "variables: {x: " USD ", all: {type: list, items: {y: " STRING "}}}");
	assert_string_equal(read_sheet(ITEMS),
			    "2|{'id':'1','variables':{'x':'5','all':[{'y':'a'},{'y':'b'}]}}\n");
}

static void titles_notes_and_totals_are_skipped(void **state)
{
	use_x(STRING);
	assert_string_equal(
		read_sheet(
			ROW(TEXT("Open invoices")) "<row r='4'>" TEXT("id") TEXT("x") "</row>" ROW(
				NUMBER(1) NUMBER(5) EMPTY TEXT("call first"))
				ROW(TEXT(" ") EMPTY EMPTY TEXT("a note")) "<row r='9'><c r='B9'><v>6</v></c><c r='A9'><v>2</v></c></row>" ROW(
					TEXT("Total") NO_RESULT) MERGE("A1:D2")),
		JOB(5, 1, 5) JOB(9, 2, 6));
}

static void a_total_may_omit_hidden_rows_or_lack_its_result(void **state)
{
	use("input: {id: id, hidden_rows: read}, variables: {x: " STRING "}");
	assert_string_equal(
		read_sheet(ID_AND_X ROW(NUMBER(1) NUMBER(5)) HIDDEN(NUMBER(2) NUMBER(6))
				   ROW(NUMBER(3) NUMBER(7)) ROW(TEXT("North Total") NUMBER(12))
					   ROW(TEXT("Average") NO_RESULT) ROW(NUMBER(4) NUMBER(8))),
		JOB(2, 1, 5) JOB(3, 2, 6) JOB(4, 3, 7) JOB(7, 4, 8));
}

static void hidden_rows_are_listed(void **state)
{
	use_x(STRING);
	assert_string_equal(read_sheet(ID_AND_X HIDDEN(NUMBER(1)) HIDDEN(NUMBER(2))
					       ROW(NUMBER(3)) "<row ht='0'>" NUMBER(4) "</row>"),
			    "0!hidden_rows\n");
	assert_non_null(strstr(last_error.text, "\"One\" has hidden rows (2 to 3, 5)"));
	assert_string_equal(read_sheet(HIDDEN(TEXT("Title")) ID_AND_X ROW(NUMBER(1) NUMBER(5))
					       HIDDEN(EMPTY) HIDDEN(TEXT("Total") NUMBER(5))),
			    JOB(3, 1, 5));
}

/* ---- sheets and files ---- */

static void the_sheet_with_the_profiles_columns_is_read(void **state)
{
	const struct str one = STR(ID_AND_X ROW(NUMBER(1) NUMBER(5)));
	const struct str other = STR(PAID_HEADER ROW(NUMBER(2) NUMBER(6)));
	const struct str lookup = STR(ROW(TEXT("id") TEXT("rate")) ROW(NUMBER(3) NUMBER(7)));

	use("input: {id: id}, variables: {x: " STRING ", paid: {type: string, optional: true}}");
	assert_string_equal(read_book((struct xlsx){.sheet = {STR(""), lookup, one}}),
			    JOB(2, 1, 5));
	assert_string_equal(read_book((struct xlsx){.sheet = {other, one, other},
						    .state = {"hidden", NULL, "veryHidden"}}),
			    JOB(2, 1, 5));
	assert_string_equal(read_book((struct xlsx){.sheet = {one, lookup, other}}),
			    "0!several_sheets\n");
	assert_non_null(
		strstr(last_error.text, "input.sheet in the profile to one of \"One\", \"Three\""));
	assert_string_equal(read_book((struct xlsx){.sheet = {STR(ID_AND_X), one}}),
			    "0!several_sheets\n");
	assert_string_equal(read_book((struct xlsx){.sheet = {STR(""), lookup}}),
			    "1!missing_column\n");
	assert_string_equal(
		read_book((struct xlsx){.sheet = {STR(""), one}, .state = {NULL, "hidden"}}),
		"0!refused\n");
}

static void the_names_of_parts_may_have_backslashes(void **state)
{
	use_x(STRING);
	assert_string_equal(
		value_of("<c t='s'><v>0</v></c>", (struct xlsx){.strings = STR("<si><t>a</t></si>"),
								.has_backslashes = true}),
		"a");
}

static const char *read_archive(const char *name, const char *text)
{
	struct zip_writer zip = zip_begin(0);

	zip_add(&zip, str_c(name), str_c(text));
	return read_bytes(zip_end(a, &zip));
}

static void other_files_are_refused_with_their_cause(void **state)
{
	const struct xlsx book = {.sheet = {STR(ID_AND_X ROW(NUMBER(1) NUMBER(5)))}};
	const struct str bytes = xlsx_pack(a, &book);

	use_x(STRING);
	assert_string_equal(read_archive("content.xml", ""), "0!workbook\n");
	assert_string_equal(read_bytes(STR_OF("\xD0\xCF\x11\xE0\xA1\xB1")), "0!workbook\n");
	assert_string_equal(read_archive("rows.csv", "id,x\n"), "0!zip_archive\n");
	assert_string_equal(read_archive("_rels/.rels", "<Relationship Type='/officeDocument' "
							"Target='word/document.xml'/>"),
			    "0!not_a_table\n");
	assert_string_equal(read_archive("_rels/.rels", "<!DOCTYPE a [<!ENTITY b 'c'>]><a/>"),
			    "0!damaged_workbook\n");
	assert_string_equal(read_bytes(str_sub(bytes, 0, bytes.n - 30)), "0!damaged_workbook\n");
	assert_string_equal(read_sheet(ID_AND_X ROW(NUMBER(1) NUMBER(5)) "<row>"),
			    "0!damaged_workbook\n");
	assert_string_equal(read_sheet(ID_AND_X "<row r='1'/>"), "0!damaged_workbook\n");
	assert_string_equal(read_sheet(ID_AND_X ROW("<c><row/><v>1</v></c>")),
			    "0!damaged_workbook\n");
	assert_string_equal(
		read_book((struct xlsx){.sheet = {book.sheet[0]}, .stated_bytes = 1 << 28}),
		"0!large_workbook\n");
	*(char *)strstr(bytes.p + str_find(bytes, STR_OF("<v>5"), 0), "5") = '6';
	assert_string_equal(read_bytes(bytes), "0!damaged_workbook\n");
}

/* ---- limits ---- */

static const char *repeated(const char *text, int n)
{
	struct buf all = BUF(16 << 20);

	while (n--)
		buf_puts(&all, text);
	return arena_take(a, &all).p;
}

static void what_a_table_repeats_counts_each_time(void **state)
{
#define SHARED "<c t='s'><v>0</v></c>"
	const char *rows = repeated(ROW(NUMBER(1)), 1200);
	const struct str sheets[] = {
		arena_printf(a, ID_AND_X "%s", repeated(ROW(NUMBER(1) SHARED), 1200)),
		arena_printf(a, ID_AND_X ROW(NUMBER(1) SHARED) "%s" MERGE("B2:B9999"), rows),
		arena_printf(a, ID_AND_X ROW(NUMBER(1) SHARED) "%s",
			     repeated(MERGE("B2:B3"), 1200)),
		arena_printf(a, ROW(TEXT("id") TEXT("x") SHARED) "%s", repeated(rows, 4)),
		arena_printf(a, ROW(TEXT("id") TEXT("x") "<c r='ALL1'><v>1</v></c>") "%s",
			     repeated(rows, 11)),
	};
	const struct str strings = arena_printf(a, "<si><t>%s</t></si>", repeated("x", 128 << 10));

	use_x(STRING);
	for (size_t i = 0; i < sizeof(sheets) / sizeof(*sheets); i++) {
		assert_string_equal(
			read_book((struct xlsx){.sheet = {sheets[i]}, .strings = strings}),
			"0!large_workbook\n");
		assert_non_null(strstr(last_error.text, "100 times its size"));
	}
}

static void a_part_that_expands_too_much_is_not_read(void **state)
{
	use_x(STRING);
	assert_string_equal(
		read_book((struct xlsx){.sheet = {STR(ID_AND_X)}, .stated_bytes = 129 << 20}),
		"0!large_workbook\n");
	assert_non_null(strstr(last_error.text, "100 times its size"));
}

static void only_columns_with_values_count(void **state)
{
	const char *formats = repeated("<c s='0'/>", 16382);

	use_x(STRING);
	assert_string_equal(
		read_sheet(arena_printf(a,
					ROW(TEXT("id") TEXT("x") "%s") ROW(NUMBER(1) NUMBER(5) "%s")
						ROW(NUMBER(2) NUMBER(6) "<c r='XFD3'><v>7</v></c>"),
					formats, formats)
				   .p),
		JOB(2, 1, 5) JOB(3, 2, 6));
	assert_string_equal(
		read_sheet(arena_printf(a, ID_AND_X ROW("%s"), repeated(NUMBER(1), 6003)).p),
		"0!refused\n");
	assert_non_null(strstr(last_error.text, "6003"));
}

static void a_kept_sheet_is_not_parsed_again(void **state)
{
	const struct str bytes =
		xlsx_pack(a, &(struct xlsx){.sheet = {STR(ID_AND_X HIDDEN(NUMBER(1) SHARED))},
					    .strings = STR("<si><t>a</t></si>")});
	const int fd = memfd_create("workbook", 0);
	const char *path = arena_printf(a, "/dev/fd/%d", fd).p;
	struct first_pass kept = {0};
	struct rowfile_options options = {.first_pass = &kept};
	struct file_row row;

	assert_int_equal(write(fd, bytes.p, bytes.n), bytes.n);
	struct rowfile *file = rowfile_open(path, &options);

	assert_int_equal(rowfile_next(file, &row), ROW_REFUSED);
	rowfile_close(file);
	assert_int_equal(ftruncate(fd, 10), 0);
	options.hidden_rows = HIDDEN_ROWS_READ;
	file = rowfile_open(path, &options);
	assert_int_equal(rowfile_next(file, &row), ROW_READ);
	assert_string_equal(row.text.p, "{\"id\":\"1\",\"x\":\"a\"}");
	rowfile_close(file);
	first_pass_release(&kept);
	close(fd);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		T(a_date_is_known_by_its_format),
		T(a_strict_time_is_rounded_and_formatted),
		T(a_string_gets_only_the_parts_of_a_date_that_are_shown),
		T(asian_formats_are_read),
		T(both_date_systems_are_read),
		T(a_number_needs_no_decimal_mark_and_has_no_noise),
		T(an_amount_is_read_to_the_cent_that_is_shown),
		T(a_formats_currency_must_be_the_variables),
		T(a_code_keeps_the_zeros_and_letters_of_its_format),
		T(every_type_of_cell_is_read),
		T(a_formula_without_a_result_matters_only_if_it_is_read),
		T(a_filter_sees_a_number_without_its_separators),
		T(an_id_and_a_filter_see_the_whole_date),
		T(a_merged_cell_covers_the_rows_below_it),
		T(a_merge_may_span_whole_rows_or_columns),
		T(a_merged_amount_in_a_list_makes_the_group_invalid),
		T(titles_notes_and_totals_are_skipped),
		T(a_total_may_omit_hidden_rows_or_lack_its_result),
		T(hidden_rows_are_listed),
		T(the_sheet_with_the_profiles_columns_is_read),
		T(the_names_of_parts_may_have_backslashes),
		T(other_files_are_refused_with_their_cause),
		T(what_a_table_repeats_counts_each_time),
		T(a_part_that_expands_too_much_is_not_read),
		T(only_columns_with_values_count),
		T(a_kept_sheet_is_not_parsed_again),
	};
	return cmocka_run_group_tests(tests, NULL, NULL);
}
