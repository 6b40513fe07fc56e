/*
 * base/server/multipart.c - streams an uploaded file to an unnamed temporary file.
 *
 * A browser shows no response until it has sent its request, so the excess of a file that is too
 * large is read and dropped, up to BODY_BYTES_MAX.
 */
#include "multipart.h"

#include "base/core/memory.h"
#include "base/format/http_status.h"
#include "base/os/clock.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

enum {
	UPLOADS_MAX = 4, /* at the same time */
	BODY_BYTES_MAX = 4 * HTTP_FILE_BYTES_MAX,
	FIELDS_BYTES_MAX = 64 << 10,
	BUFFER_BYTES = 32 << 10,
	LIFE_MS = 10 * 60 * 1000,
};

struct multipart {
	struct MHD_PostProcessor *parser;
	int64_t until_mono_ms;
	size_t body_bytes, file_bytes;
	struct buf fields;
	struct buf name;     /* of the current part */
	bool has_part_bytes; /* the current part is not empty */
	int fd;
	bool is_malformed, is_disk_full;
};

static atomic_int n_uploads;

static void put_encoded(struct buf *out, struct str text)
{
	for (size_t i = 0; i < text.n; i++)
		buf_printf(out, "%%%02x", (unsigned char)text.p[i]);
}

static enum MHD_Result on_part(void *owner, enum MHD_ValueKind kind, const char *name,
			       const char *file_name, const char *type, const char *encoding,
			       const char *bytes, uint64_t offset, size_t n)
{
	struct multipart *m = owner;

	if (!name)
		return MHD_NO;
	if (offset == 0 && (m->has_part_bytes || !str_is(buf_view(&m->name), name))) {
		if (file_name && m->file_bytes)
			return MHD_NO; /* a second file */
		buf_clear(&m->name);
		buf_puts(&m->name, name);
		buf_putc(&m->fields, '&');
		put_encoded(&m->fields, str_c(name));
		buf_putc(&m->fields, '=');
		put_encoded(&m->fields, str_c(file_name));
	}
	m->has_part_bytes = offset + n > 0;
	if (!file_name) {
		put_encoded(&m->fields, (struct str){bytes, n});
	} else {
		m->file_bytes += n;
		if (m->file_bytes <= HTTP_FILE_BYTES_MAX && write(m->fd, bytes, n) != (ssize_t)n)
			m->is_disk_full = true;
	}
	return m->fields.full ? MHD_NO : MHD_YES;
}

struct multipart *multipart_begin(struct MHD_Connection *c, struct http_exchange *x)
{
	const struct str length = http_exchange_header(x, MHD_HTTP_HEADER_CONTENT_LENGTH);
	struct multipart *m = mem_new(struct multipart);

	*m = (struct multipart){.until_mono_ms = clock_mono_ms() + LIFE_MS,
				.fields = BUF(FIELDS_BYTES_MAX),
				.name = BUF(BUFFER_BYTES),
				.fd = open(P_tmpdir, O_TMPFILE | O_RDWR | O_CLOEXEC, 0600)};
	if (m->fd < 0) /* a container may have no writable directory */
		m->fd = memfd_create("draftmill-upload", MFD_CLOEXEC);
	if (str_starts(http_exchange_header(x, MHD_HTTP_HEADER_CONTENT_TYPE),
		       "multipart/form-data"))
		m->parser = MHD_create_post_processor(c, BUFFER_BYTES, on_part, m);

	if (++n_uploads > UPLOADS_MAX || m->fd < 0)
		http_exchange_reject(x, HTTP_UNAVAILABLE,
				     "Too many uploads are in progress. Try again.");
	else if (length.p && !str_to_int(length, 0, BODY_BYTES_MAX, &(int64_t){0}))
		http_exchange_reject(x, HTTP_CONTENT_TOO_LARGE, "The file is too large. Split it.");
	else if (!m->parser)
		http_exchange_reject(x, HTTP_BAD_REQUEST, "Send the form as multipart/form-data.");
	else
		return m;
	multipart_free(m);
	return nullptr;
}

bool multipart_add(struct multipart *m, struct str bytes)
{
	if (!m->is_malformed)
		m->is_malformed = MHD_post_process(m->parser, bytes.p, bytes.n) != MHD_YES;
	m->body_bytes += bytes.n;
	return m->body_bytes <= BODY_BYTES_MAX && clock_mono_ms() < m->until_mono_ms;
}

struct str multipart_end(struct multipart *m, struct http_exchange *x)
{
	const bool is_complete = MHD_destroy_post_processor(m->parser) == MHD_YES;

	m->parser = nullptr;
	if (m->is_malformed || !is_complete)
		http_exchange_reject(x, HTTP_BAD_REQUEST, "The form is malformed or incomplete.");
	else if (m->is_disk_full)
		http_exchange_reject(x, HTTP_UNAVAILABLE,
				     "The server has no space for the file in /tmp.");
	x->file = (struct http_file){.fd = m->fd, .n = m->file_bytes};
	return buf_view(&m->fields);
}

void multipart_free(struct multipart *m)
{
	if (!m)
		return;
	if (m->parser)
		MHD_destroy_post_processor(m->parser);
	if (m->fd >= 0)
		close(m->fd);
	buf_release(&m->fields);
	buf_release(&m->name);
	free(m);
	n_uploads--;
}
