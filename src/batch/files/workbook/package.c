/*
 * batch/files/workbook/package.c - feeds the parts of an archive from libzip to expat, and limits
 * the time and the memory that a small file can ask for.
 *
 * An ordinary workbook unpacks to under 10 times its size, and its table counts for about 20 times.
 * Each may have 100 times that size, which lets the work grow only with the file.
 */
#include "package.h"

#include "base/core/memory.h"
#include "base/text/text.h"

#include <errno.h>
#include <expat.h>
#include <fcntl.h>
#include <sys/param.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zip.h>

#define UNPACKED_BYTES_MAX (INT64_C(1) << 30)

enum { PIECE_BYTES = 256 << 10, TAG_BYTES_MAX = 1 << 20, DEPTH_MAX = 100 };
enum { ALLOWED_BYTES_MIN = 128 << 20, EXPANSION_MAX = 100 };
/* No spreadsheet writes as much as these within UNPACKED_BYTES_MAX. */
enum { TAGS_MAX = 60000000, PARTS_MAX = 50000, LIST_BYTES_MAX = 64 << 20 };

struct package {
	zip_t *zip;
	int64_t allowed_bytes, unpacked_bytes, table_bytes, n_tag;
	enum status status;
	struct err *err;

	/* Of the part that is being read. */
	XML_Parser parser;
	struct part_reader reader;
	bool is_stopped;
	int depth;
	int ignored_depth; /* of the element whose content is ignored, or 0 */
	struct buf *text;  /* see package_take_text() */
	size_t text_at;
};

/* ---- failures ---- */

void package_stop(struct package *p)
{
	if (p->parser && !p->is_stopped)
		XML_StopParser(p->parser, XML_FALSE);
	p->is_stopped = true;
}

void package_refuse(struct package *p, enum status status, const char *code, const char *why)
{
	if (p->status == ST_OK)
		p->status = ERR_CODE(p->err, status, code, "%s", why);
	package_stop(p);
}

void package_fail(struct package *p, const char *damage)
{
	struct err why;

	(void)err_set(&why, ST_INVALID, "the workbook is damaged (%s); open it, and save it again",
		      damage);
	package_refuse(p, ST_INVALID, "damaged_workbook", why.text);
}

void package_fail_temporary(struct package *p)
{
	struct err why;

	(void)err_set(&why, ST_DOWN, "cannot use a temporary file: %s", strerror(errno));
	package_refuse(p, ST_DOWN, "", why.text);
}

static void refuse_size(struct package *p, const char *problem)
{
	struct err why;

	(void)err_set(&why, ST_INVALID, "%s; split it, or save its sheet as CSV", problem);
	package_refuse(p, ST_INVALID, "large_workbook", why.text);
}

static void refuse_expansion(struct package *p)
{
	refuse_size(p, "with its empty, merged and repeated cells, it expands to over 128 MiB and "
		       "100 times its size");
}

void package_count(struct package *p, size_t bytes)
{
	p->table_bytes += (int64_t)bytes;
	if (p->table_bytes > p->allowed_bytes)
		refuse_expansion(p);
}

void package_check_memory(struct package *p, size_t bytes)
{
	if (bytes > LIST_BYTES_MAX)
		refuse_size(p, "it has too many texts, styles or merged cells");
}

void package_restart(struct package *p, struct err *err)
{
	p->status = ST_OK;
	p->err = err;
	p->table_bytes = 0;
}

enum status package_status(const struct package *p)
{
	return p->status;
}

/* ---- the archive ---- */

struct package *package_open(FILE *file, struct err *err)
{
	struct package *p = mem_new(struct package);
	const int fd = fcntl(fileno(file), F_DUPFD_CLOEXEC, 0);
	uint64_t room = UNPACKED_BYTES_MAX;
	struct stat packed;
	zip_stat_t part;

	p->err = err;
	if (fd < 0) {
		package_refuse(p, ST_DOWN, "", strerror(errno));
		return p;
	}
	p->allowed_bytes = fstat(fd, &packed) == 0 ? packed.st_size * EXPANSION_MAX : 0;
	p->allowed_bytes = MAX(p->allowed_bytes, ALLOWED_BYTES_MIN);
	p->zip = zip_fdopen(fd, 0, nullptr);
	if (!p->zip) {
		close(fd);
		package_fail(p, "it is cut off, or not a ZIP archive");
	}
	for (zip_uint64_t i = 0; !p->status && zip_stat_index(p->zip, i, 0, &part) == 0; i++) {
		if (part.size > room)
			refuse_size(p, "it unpacks to over 1 GiB");
		else if (i == PARTS_MAX)
			package_fail(p, "it has too many parts");
		room -= part.size;
	}
	return p;
}

void package_close(struct package *p)
{
	if (p && p->zip)
		zip_discard(p->zip);
	free(p);
}

/* Returns the part's index, or -1. Some programs for Windows write backslashes in its name. */
static zip_int64_t locate(const struct package *p, const char *part)
{
	const zip_int64_t index = zip_name_locate(p->zip, part, ZIP_FL_NOCASE);

	if (index >= 0)
		return index;
	char *other = mem_must(strdup(part));

	for (char *slash = other; (slash = strchr(slash, '/'));)
		*slash = '\\';
	const zip_int64_t other_index = zip_name_locate(p->zip, other, ZIP_FL_NOCASE);

	free(other);
	return other_index;
}

bool package_has(const struct package *p, const char *part)
{
	return p->zip && locate(p, part) >= 0;
}

/* ---- text ---- */

enum { ESCAPE_BYTES = sizeof("_x000D_") - 1 };

/* Returns the UTF-16 unit of the escape at @at, or -1. */
static int32_t escape_at(struct str text, size_t at)
{
	const struct str escape = str_sub(text, at, ESCAPE_BYTES);
	uint8_t unit[2];

	if (escape.n < ESCAPE_BYTES || !str_starts(escape, "_x") || escape.p[escape.n - 1] != '_' ||
	    !hex_read(str_sub(escape, 2, 2 * sizeof(unit)), unit, sizeof(unit)))
		return -1;
	return unit[0] << 8 | unit[1];
}

/* Drops NUL and half of a surrogate pair, which no text can hold. */
static void unescape(struct buf *out, size_t from)
{
	enum { HIGH = 0xD800, LOW = 0xDC00, HALF_BITS = 10, HALVES = 1 << HALF_BITS };
	const struct str text = str_sub(buf_view(out), from, out->n);
	struct buf plain = BUF(out->max);

	if (!str_has(text, "_x"))
		return;
	for (size_t at = 0; at < text.n;) {
		const int32_t unit = escape_at(text, at);

		if (unit < 0) {
			buf_putc(&plain, text.p[at++]);
			continue;
		}
		at += ESCAPE_BYTES;
		const int32_t next = escape_at(text, at);

		if (unit >= HIGH && unit < LOW && next >= LOW && next < LOW + HALVES)
			text_put(&plain, 0x10000 + ((unit - HIGH) << HALF_BITS) + (next - LOW));
		else if (unit && (unit < HIGH || unit >= LOW + HALVES))
			text_put(&plain, unit);
	}
	buf_truncate(out, from);
	buf_str(out, buf_view(&plain));
	buf_release(&plain);
}

void package_take_text(struct package *p, struct buf *out)
{
	p->text = out;
	p->text_at = out->n;
}

static void on_text(void *package, const char *text, int n)
{
	const struct package *p = package;

	if (p->text)
		buf_put(p->text, text, (size_t)n);
}

/* ---- elements ---- */

static const char *local_name(const char *name)
{
	for (const char *at = name; *at; at++)
		if (*at == ':')
			return at + 1;
	return name;
}

/* The names are so short that a call to the C library would cost more than the comparison. */
static bool is_name(const char *name, const char *wanted)
{
	for (; *name && *name == *wanted; name++)
		wanted++;
	return *name == *wanted;
}

struct str package_attribute(const char **attributes, const char *name)
{
	for (; *attributes; attributes += 2)
		if (is_name(local_name(attributes[0]), name))
			return str_c(attributes[1]);
	return str_c(nullptr);
}

bool package_flag(const char **attributes, const char *name)
{
	const struct str value = package_attribute(attributes, name);

	return str_is(value, "1") || str_is(value, "true");
}

/* The pronunciation of Japanese text, the formats of conditions, and extensions all repeat the
 * names of other elements. A Choice has a Fallback beside it. */
static bool is_ignored(const char *element)
{
	return is_name(element, "rPh") || is_name(element, "dxfs") || is_name(element, "extLst") ||
	       is_name(element, "Choice");
}

static void on_open(void *package, const char *name, const char **attributes)
{
	struct package *p = package;
	const char *element = local_name(name);

	p->text = nullptr;
	if (++p->depth > DEPTH_MAX)
		package_fail(p, "its XML is nested too deeply");
	if (++p->n_tag > TAGS_MAX)
		refuse_size(p, "it has too many empty cells");
	if (!p->ignored_depth && is_ignored(element))
		p->ignored_depth = p->depth;
	if (!p->ignored_depth && !p->is_stopped && p->reader.open)
		p->reader.open(p->reader.owner, element, attributes);
}

static void on_close(void *package, const char *name)
{
	struct package *p = package;

	if (p->text && p->text->full)
		package_refuse(p, ST_INVALID, "", "a cell is over 8 MiB");
	else if (p->text)
		unescape(p->text, p->text_at);
	p->text = nullptr;
	if (!p->ignored_depth && !p->is_stopped && p->reader.close)
		p->reader.close(p->reader.owner, local_name(name));
	if (p->depth-- == p->ignored_depth)
		p->ignored_depth = 0;
}

/* No workbook has one, and its entities could multiply the text. */
static void on_doctype(void *package, const char *name, const char *system_id,
		       const char *public_id, int has_subset)
{
	package_fail(package, "its XML has a DOCTYPE");
}

static void parse(struct package *p, zip_file_t *file, zip_uint64_t stated_bytes)
{
	for (int64_t n = 1, total = 0; n > 0 && !p->is_stopped; total += n) {
		n = zip_fread(file, mem_must(XML_GetBuffer(p->parser, PIECE_BYTES)), PIECE_BYTES);
		if (n < 0)
			package_fail(p, zip_file_strerror(file));
		else if ((zip_uint64_t)(total + n) > stated_bytes)
			package_fail(p, "a part is larger than the archive says");
		else if (XML_ParseBuffer(p->parser, (int)n, n == 0) != XML_STATUS_OK &&
			 !p->is_stopped)
			package_fail(p, XML_ErrorString(XML_GetErrorCode(p->parser)));
		else if (!p->is_stopped &&
			 total - XML_GetCurrentByteIndex(p->parser) > TAG_BYTES_MAX)
			package_fail(p, "a tag of its XML is too long");
		p->unpacked_bytes += n;
		/* A sheet may be read twice: its first rows, and then all of them. */
		if (stated_bytes > (zip_uint64_t)p->allowed_bytes ||
		    p->unpacked_bytes > 2 * MIN(p->allowed_bytes, UNPACKED_BYTES_MAX))
			refuse_expansion(p);
	}
}

void package_read(struct package *p, const char *part, struct part_reader reader)
{
	zip_stat_t stated;

	if (p->status != ST_OK)
		return;
	zip_file_t *file = zip_stat_index(p->zip, (zip_uint64_t)locate(p, part), 0, &stated) == 0
				   ? zip_fopen_index(p->zip, stated.index, 0)
				   : nullptr;

	if (!file) {
		package_fail(p, "a part is missing, or cannot be unpacked");
		return;
	}
	p->parser = mem_must(XML_ParserCreate(nullptr));
	p->reader = reader;
	p->is_stopped = false;
	p->depth = p->ignored_depth = 0;
	XML_SetUserData(p->parser, p);
	XML_SetElementHandler(p->parser, on_open, on_close);
	XML_SetCharacterDataHandler(p->parser, on_text);
	XML_SetStartDoctypeDeclHandler(p->parser, on_doctype);
	parse(p, file, stated.size);
	XML_ParserFree(p->parser);
	p->parser = nullptr;
	p->text = nullptr;
	zip_fclose(file);
}
