/*
 * batch/files/workbook/book.c - follows the relationships of a package to its workbook, and reads
 * the list of sheets, the number formats and the shared strings.
 */
#include "book.h"

#include "base/core/memory.h"
#include "base/os/file.h"
#include "core/job/message.h"
#include "core/job/recipes.h"

#include <glib.h>
#include <sys/mman.h>

enum { RELATIONS_MAX = 2 * SHEETS_MAX, FORMATS_MAX = 1 << 16 };

struct relation {
	struct str id; /* first, for str_row() */
	struct str type;
	const char *part;
};

struct reading {
	struct arena *a;
	struct book *book;
	struct package *package;

	struct str folder; /* of the part whose relationships these are, as in "/xl/" */
	struct relation relation[RELATIONS_MAX];
	int n_relation;

	struct str code[FORMATS_MAX]; /* these two are indexed by a format's id */
	const struct number_format *format[FORMATS_MAX];
	bool is_in_cell_styles;
	size_t style_cap, string_cap;
	struct buf string;
	FILE *spool; /* of the shared strings */
};

/* ---- relationships ---- */

static void open_relation(void *owner, const char *element, const char **attributes)
{
	struct reading *r = owner;
	const struct str target = package_attribute(attributes, "Target");

	if (strcmp(element, "Relationship") != 0 || !target.n)
		return;
	if (r->n_relation == RELATIONS_MAX) {
		package_fail(r->package, "it has too many parts");
		return;
	}
	char *spelled = g_strdelimit(g_strdup(target.p), "\\", '/');
	char *path = g_canonicalize_filename(spelled, r->folder.p);

	r->relation[r->n_relation++] = (struct relation){
		arena_str(r->a, package_attribute(attributes, "Id")),
		arena_str(r->a, package_attribute(attributes, "Type")),
		arena_str(r->a, str_c(path + strlen("/"))).p,
	};
	g_free(path);
	g_free(spelled);
	package_check_memory(r->package, arena_bytes(r->a));
}

/* The package's own relationships are those of the empty @part. */
static void read_relations(struct reading *r, const char *part)
{
	const char *name = basename(part);

	r->folder = arena_printf(r->a, "/%.*s", (int)(name - part), part);
	r->n_relation = 0;
	const struct str path = arena_printf(r->a, "%s_rels/%s.rels", r->folder.p + 1, name);

	if (*part || package_has(r->package, path.p))
		package_read(r->package, path.p, (struct part_reader){open_relation, nullptr, r});
}

/* Only the end of a type is the same in the transitional and the strict format. */
static const char *part_of_type(const struct reading *r, const char *type)
{
	for (int i = 0; i < r->n_relation; i++)
		if (str_ends(r->relation[i].type, str_c(type)))
			return r->relation[i].part;
	return nullptr;
}

/* ---- the list of sheets ---- */

static void add_sheet(struct reading *r, const char **attributes)
{
	const struct relation *relation =
		str_row(package_attribute(attributes, "id"), r->relation, r->n_relation);
	const struct str name = package_attribute(attributes, "name");
	const struct str state = package_attribute(attributes, "state");
	const bool is_hidden = state.n && !str_is(state, "visible");

	if (!name.n || (!relation && !is_hidden)) /* old macro modules are hidden, and have none */
		package_fail(r->package, "a sheet is missing");
	else if (r->book->n_sheet == SHEETS_MAX)
		package_refuse(r->package, ST_INVALID, "", "it has over 2,000 sheets");
	else if (relation && str_ends(relation->type, STR_OF("/worksheet")))
		r->book->sheet[r->book->n_sheet++] =
			(struct worksheet){arena_str(r->a, name), relation->part, is_hidden};
	package_check_memory(r->package, arena_bytes(r->a));
}

static void open_in_workbook(void *owner, const char *element, const char **attributes)
{
	struct reading *r = owner;

	if (strcmp(element, "sheet") == 0)
		add_sheet(r, attributes);
	else if (strcmp(element, "workbookPr") == 0)
		r->book->is_1904 = package_flag(attributes, "date1904");
	else if (strcmp(element, "calcPr") == 0)
		r->book->is_uncalculated = package_flag(attributes, "fullCalcOnLoad");
}

/* ---- styles ---- */

static void open_in_styles(void *owner, const char *element, const char **attributes)
{
	struct reading *r = owner;
	struct book *book = r->book;
	const bool is_style = r->is_in_cell_styles && strcmp(element, "xf") == 0;
	int64_t id = 0;

	r->is_in_cell_styles |= strcmp(element, "cellXfs") == 0;
	if (!is_style && strcmp(element, "numFmt") != 0)
		return;
	const struct str given = package_attribute(attributes, "numFmtId");

	if (given.n && !str_to_int(given, 0, FORMATS_MAX - 1, &id)) {
		package_fail(r->package, "a number format has an invalid id");
	} else if (!is_style) {
		r->code[id] = arena_str(r->a, package_attribute(attributes, "formatCode"));
	} else {
		if (!r->format[id])
			r->format[id] = number_format_read(r->a, (int)id, r->code[id]);
		mem_grow(book->style, book->n_style, r->style_cap);
		book->style[book->n_style++] = r->format[id];
	}
	package_check_memory(r->package, arena_bytes(r->a) + book->n_style * sizeof(*book->style));
}

static void close_in_styles(void *owner, const char *element)
{
	struct reading *r = owner;

	r->is_in_cell_styles &= strcmp(element, "cellXfs") != 0;
}

/* ---- shared strings ---- */

/* Rich text has a `t` for each of its runs. */
static void open_in_strings(void *owner, const char *element, const char **attributes)
{
	struct reading *r = owner;

	if (strcmp(element, "t") == 0)
		package_take_text(r->package, &r->string);
}

static void close_in_strings(void *owner, const char *element)
{
	struct reading *r = owner;
	struct book *book = r->book;

	if (strcmp(element, "si") != 0)
		return;
	if (r->string.n && fwrite(r->string.p, r->string.n, 1, r->spool) != 1)
		package_fail_temporary(r->package);
	book->strings_bytes += r->string.n;
	buf_clear(&r->string);
	mem_grow(book->string_end, book->n_string, r->string_cap);
	book->string_end[book->n_string++] = (uint32_t)book->strings_bytes;
	package_check_memory(r->package, (book->n_string + 1) * sizeof(*book->string_end));
}

/* They can be most of a workbook, so they stay out of memory until a cell needs them. */
static void read_strings(struct reading *r, const char *part)
{
	struct book *book = r->book;

	r->spool = file_temporary();
	if (!r->spool) {
		package_fail_temporary(r->package);
		return;
	}
	buf_init(&r->string, JOB_BYTES_MAX);
	package_read(r->package, part, (struct part_reader){open_in_strings, close_in_strings, r});
	buf_release(&r->string);
	if (fflush(r->spool) == 0 && book->strings_bytes)
		book->strings = mmap(nullptr, book->strings_bytes, PROT_READ, MAP_PRIVATE,
				     fileno(r->spool), 0);
	if (book->strings == MAP_FAILED)
		book->strings = nullptr;
	if (book->strings_bytes && !book->strings)
		package_fail_temporary(r->package);
	(void)fclose(r->spool);
}

struct str book_string(const struct book *book, size_t no)
{
	const size_t at = no ? book->string_end[no - 1] : 0;

	return book->strings ? (struct str){book->strings + at, book->string_end[no] - at}
			     : STR_OF("");
}

/* ---- the whole ---- */

static void read_workbook(struct reading *r, const char *part)
{
	read_relations(r, part);
	const char *styles = part_of_type(r, "/styles");
	const char *strings = part_of_type(r, "/sharedStrings");

	package_read(r->package, part, (struct part_reader){open_in_workbook, nullptr, r});
	if (styles)
		package_read(r->package, styles,
			     (struct part_reader){open_in_styles, close_in_styles, r});
	/* Some libraries name this part, but do not write it if no cell needs it. */
	if (strings && package_has(r->package, strings))
		read_strings(r, strings);
}

struct book *book_open(FILE *file, struct err *err)
{
	struct book *book = mem_new(struct book);
	struct reading *r = mem_new(struct reading);

	r->a = book->a = arena_new();
	r->book = book;
	r->package = book->package = package_open(file, err);
	read_relations(r, "");
	const char *part = part_of_type(r, "/officeDocument");

	if (package_has(r->package, "content.xml") || str_ends(str_c(part), STR_OF(".bin")))
		package_refuse(r->package, ST_INVALID, "workbook",
			       "it is an .ods or .xlsb file; open it, and save it as .xlsx");
	else if (part && str_starts(str_c(part), "word/"))
		package_refuse(r->package, ST_INVALID, "not_a_table",
			       "it is a Word file; " SEE_DOCUMENTS);
	else if (part)
		read_workbook(r, part);
	if (!book->n_sheet)
		package_refuse(r->package, ST_INVALID, "zip_archive",
			       "it is a ZIP archive, but not an .xlsx workbook; extract it, or "
			       "save it as .xlsx or CSV");
	free(r);
	return book;
}

void book_close(struct book *book)
{
	if (!book)
		return;
	package_close(book->package);
	if (book->strings)
		munmap(book->strings, book->strings_bytes);
	arena_free(book->a);
	free(book->string_end);
	free(book->style);
	free(book);
}
