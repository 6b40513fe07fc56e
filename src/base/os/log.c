/*
 * base/os/log.c - builds a log line on the stack and writes it in one call. It takes no lock and
 * allocates nothing.
 */
#include "base/os/log.h"
#include "base/json/json.h"
#include "base/os/clock.h"
#include "base/time/timestamp.h"

#include <errno.h>
#include <poll.h>
#include <stdatomic.h>
#include <unistd.h>

/* A write of up to PIPE_BUF bytes is atomic, so lines never interleave. */
enum { LINE_BYTES = 4096, VALUE_BYTES = 512 };
enum { REPEAT_MS = 5 * 60 * 1000 };

static const char *const level_names[] = {"debug", "info", "warn", "error", nullptr};

static atomic_int lowest = LOG_INFO;

void log_set_level(enum log_level level)
{
	atomic_store(&lowest, (int)level);
}

bool log_level_read(struct str name, enum log_level *out)
{
	int level = str_among(name, level_names);

	if (level >= 0)
		*out = (enum log_level)level;
	return level >= 0;
}

/* A field that does not fit in the line is omitted entirely. */
static bool put_field(struct json_out *o, const struct log_field *field)
{
	size_t before = o->buf->n;

	if (field->type == LOG_MICRO_USD)
		json_put_usd(o, field->key, field->number);
	else if (field->type == LOG_INTEGER)
		json_put_int(o, field->key, field->number);
	else if (field->text.p || field->type != LOG_OPTIONAL)
		json_put_str(o, field->key, str_cut(field->text, VALUE_BYTES));
	if (!o->buf->full)
		return true;
	o->buf->n = before;
	o->buf->full = false;
	return false;
}

/* Polls first, so that a full pipe cannot block us and a closed one raises no SIGPIPE. */
void log_write_line(struct str line)
{
	struct pollfd err = {.fd = STDERR_FILENO, .events = POLLOUT};

	if (poll(&err, 1, 0) == 1 && err.revents == POLLOUT) {
		ssize_t ignored = write(STDERR_FILENO, line.p, line.n);
		(void)ignored;
	}
}

void log_write(enum log_level level, const char *event, const struct log_field *field,
	       size_t n_field)
{
	static const struct str tail = STR(",\"cut\":true}\n");
	char line[LINE_BYTES];
	/* The buffer's limit is below its capacity, so it never calls realloc(). */
	struct buf b = {.p = line, .cap = sizeof(line), .max = sizeof(line) - 1 - tail.n};
	struct json_out o = {.buf = &b};
	bool whole = true;
	int saved_errno = errno;

	if ((int)level < atomic_load(&lowest))
		return;
	json_open(&o, nullptr, '{');
	buf_puts(&b, "\"at\":\"");
	timestamp_write(&b, clock_unix_ms());
	buf_putc(&b, '"');
	o.comma = true;
	json_put_str(&o, "level", str_c(level_names[level]));
	json_put_str(&o, "event", str_cut(str_c(event), VALUE_BYTES));
	for (size_t i = 0; i < n_field; i++)
		whole &= put_field(&o, &field[i]);
	b.max += tail.n;
	buf_str(&b, whole ? STR_OF("}\n") : tail);
	log_write_line(buf_view(&b));
	errno = saved_errno;
}

void log_write_if_new(struct log_history *history, const char *event, const struct log_field *field,
		      size_t n_field)
{
	const int64_t now_ms = clock_mono_ms();
	struct logged_line *oldest = &history->line[0];
	uint64_t hash = str_hash(str_c(event));

	for (size_t i = 0; i < n_field; i++)
		hash = 31 * hash + str_hash(field[i].text) + (uint64_t)field[i].number;
	for (int i = 0; i < LOG_HISTORY_LINES; i++) {
		struct logged_line *line = &history->line[i];

		if (line->hash == hash && now_ms < line->quiet_until_mono_ms)
			return;
		if (line->quiet_until_mono_ms < oldest->quiet_until_mono_ms)
			oldest = line;
	}
	*oldest = (struct logged_line){hash, now_ms + REPEAT_MS};
	log_write(LOG_WARN, event, field, n_field);
}
