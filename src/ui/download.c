/*
 * ui/download.c - streams the rows of a cursor as CSV, one row at a time.
 *
 * The status is sent before the rows are read. After an error, the response therefore lacks its
 * last chunk, so that a browser marks the download as failed. A proxy that speaks HTTP/1.0 cannot
 * see that, so the file also ends with a line that says so.
 */
#include "download.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "base/os/log.h"
#include "base/text/text.h"
#include "batch/control/reading_copy.h"
#include "io/db/snapshot.h"
#include "pool.h"
#include "profile_files.h"
#include "tools/export/export.h"

#include <stdatomic.h>

enum { DOWNLOADS_MAX = 4 }; /* each holds a connection, and the pages need some too */

enum { LIFE_MS = 30 * 60 * 1000 }; /* its snapshot keeps VACUUM from removing rows */

enum { STEM_BYTES_MAX = 200 }; /* a file's whole name may have 255 */

static atomic_int n_downloads;

struct download {
	struct pool *pool;
	struct pg *pg;
	struct cursor cursor;
	struct export *export;
	bool is_to_read;	   /* each row passes through reading_copy() */
	struct profiles *profiles; /* for that; may be NULL */
	FILE *out;		   /* writes to `text`, which has the current row */
	char *text;
	size_t n_text, n_sent;
	int64_t until_mono_ms;
	bool has_failed;
};

static void download_free(void *owner)
{
	struct download *d = owner;

	cursor_release(&d->cursor);
	if (d->pool)
		pool_release(d->pool, d->pg, snapshot_end(d->pg, &(struct err){0}) != ST_OK);
	export_free(d->export);
	profiles_free(d->profiles);
	(void)fclose(d->out);
	free(d->text);
	free(d);
	n_downloads--;
}

static void write_next_row(struct download *d)
{
	struct arena *a = arena_new();
	struct str row = pg_text(d->cursor.rows, d->cursor.at, 0);
	struct err err;

	if (d->is_to_read)
		row = reading_copy(a, d->profiles, row);
	rewind(d->out);
	d->n_sent = 0;
	if (export_write_row(d->export, row, d->out, &err) != ST_OK ||
	    cursor_next(&d->cursor, &err) != ST_OK) {
		log_error("download_failed", L_STR("reason", err.text));
		fputs("ERROR: This file is incomplete. Download it again.\r\n", d->out);
		d->has_failed = true;
	}
	(void)fflush(d->out);
	arena_free(a);
}

static ssize_t download_read(void *owner, char *out, size_t max)
{
	struct download *d = owner;
	size_t n = 0;

	if (clock_mono_ms() > d->until_mono_ms)
		return -1;
	while (n < max) {
		const size_t n_left = d->n_text - d->n_sent;
		const size_t n_copied = n_left < max - n ? n_left : max - n;

		memcpy(out + n, d->text + d->n_sent, n_copied);
		d->n_sent += n_copied;
		n += n_copied;
		if (n_left)
			continue;
		if (d->has_failed || !cursor_has_row(&d->cursor))
			break;
		write_next_row(d);
	}
	return n == 0 && d->has_failed ? -1 : (ssize_t)n;
}

static enum status start(struct download *d, const char *columns_sql, const char *rows_sql,
			 const char *param, struct err *err)
{
	struct cursor *c = &d->cursor;
	enum status status = snapshot_begin(d->pg, err);

	d->until_mono_ms = clock_mono_ms() + LIFE_MS;
	if (status == ST_OK)
		status = pg_script(d->pg, SQL(export_download_session), err);
	if (status == ST_OK)
		status = cursor_open(c, d->pg, "columns", columns_sql, &param, 1, err);
	for (; status == ST_OK && cursor_has_row(c); status = cursor_next(c, err))
		export_add(d->export, pg_text(c->rows, c->at, 0), pg_text(c->rows, c->at, 1));
	cursor_release(c);
	if (status == ST_OK)
		status = export_write_header(d->export, d->out, err);
	(void)fflush(d->out);
	return status == ST_OK ? cursor_open(c, d->pg, "rows", rows_sql, &param, 1, err) : status;
}

/* Keeps the name as it is, except for what a file system refuses or a reader cannot see. */
const char *download_name(struct arena *a, const char *name, const char *ending)
{
	const struct str stem = str_cut(str_c(name), STEM_BYTES_MAX);
	struct buf safe = BUF(STEM_BYTES_MAX + 1);
	int32_t c;

	for (size_t at = 0; (c = text_next(stem, &at)) >= 0;) {
		if (c == '"')
			buf_putc(&safe, '\'');
		else if (text_is_among(c, "/\\:*?<>|") || text_is_control(c) ||
			 (c == '.' && !safe.n))
			buf_putc(&safe, '-');
		else if (!text_is_invisible(c))
			text_put(&safe, c);
	}
	return arena_printf(a, "%s%s.csv", arena_take(a, &safe).p, ending).p;
}

void download_log(const struct ui_request *req, const char *batch, const char *job_no)
{
	log_info("download", L_STR("user", req->reviewer), L_STR("path", req->exchange->path),
		 L_STR("batch", batch), L_STR("job_no", job_no));
}

static void respond(struct ui_request *req, struct download *d, const char *name, const char *batch,
		    const char *columns_sql, const char *rows_sql, const char *param)
{
	struct http_exchange *x = req->exchange;
	struct err err;

	d->pg = req->pg;
	d->export = export_new(EXPORT_CSV);
	d->out = mem_must(open_memstream(&d->text, &d->n_text));
	if (++n_downloads > DOWNLOADS_MAX) {
		request_error_page(req, HTTP_UNAVAILABLE,
				   tr(req, "Too many downloads are running.", nullptr));
	} else if (start(d, columns_sql, rows_sql, param, &err) != ST_OK) {
		request_fail(req, &err);
	} else {
		download_log(req, batch, nullptr);
		d->pool = req->ui->operator_pool;
		req->pg = nullptr;
		x->status = HTTP_OK;
		x->type = "text/csv; charset=utf-8";
		x->file_name = name;
		x->stream = (struct http_stream){download_read, download_free, d};
		return;
	}
	download_free(d);
}

void download_csv(struct ui_request *req, const char *name, const char *batch,
		  const char *columns_sql, const char *rows_sql, const char *param)
{
	respond(req, mem_new(struct download), name, batch, columns_sql, rows_sql, param);
}

void download_to_read(struct ui_request *req, const char *name, const char *batch,
		      const char *filter)
{
	struct download *d = mem_new(struct download);
	const char *unused;

	d->is_to_read = true;
	d->profiles = request_profiles(req, nullptr, &unused);
	respond(req, d, name, batch, SQL(export_download_held_columns), SQL(export_download_held),
		filter);
}
