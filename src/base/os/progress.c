/*
 * base/os/progress.c - draws the progress bar, or logs progress at a limited rate.
 */
#include "base/os/progress.h"

#include "base/os/clock.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { LOG_MS = 2000, SLOW_LOG_MS = 60000, BAR_MS = 200, BAR_CELLS = 25 };

struct progress progress_start(void)
{
	return (struct progress){.is_terminal = isatty(STDERR_FILENO),
				 .shown_mono_ms = clock_mono_ms()};
}

void progress_clear(struct progress *p)
{
	if (p->has_line)
		fputs("\r\033[K", stderr);
	p->has_line = false;
}

static void put_bar(int percent)
{
	fputc('[', stderr);
	for (int i = 0; i < BAR_CELLS; i++)
		fputc(i < percent * BAR_CELLS / 100 ? '#' : '.', stderr);
	fprintf(stderr, "] %3d%%  ", percent);
}

/* When not on a terminal, log a line for each 10% of the work, or each minute. */
static int interval_ms(const struct progress *p, int64_t part, int64_t whole)
{
	if (p->is_terminal)
		return BAR_MS;
	if (p->last_text[0] && llabs(part - p->last_part) * 10 < whole)
		return SLOW_LOG_MS;
	return LOG_MS;
}

void progress_show(struct progress *p, int64_t part, int64_t whole, const char *format, ...)
{
	const int64_t now_ms = clock_mono_ms();
	char text[PROGRESS_BYTES_MAX];
	va_list args;

	if (now_ms - p->shown_mono_ms < interval_ms(p, part, whole))
		return;
	p->shown_mono_ms = now_ms;
	va_start(args, format);
	vsnprintf(text, sizeof(text), format, args);
	va_end(args);
	if (!p->is_terminal && strcmp(text, p->last_text) == 0)
		return;
	memcpy(p->last_text, text, strlen(text) + 1);
	p->last_part = part;

	progress_clear(p);
	if (p->is_terminal && whole > 0)
		put_bar((int)(part * 100 / whole));
	fputs(text, stderr);
	if (!p->is_terminal)
		fputc('\n', stderr);
	p->has_line = p->is_terminal;
}

void progress_show_count(struct progress *p, int64_t part, int64_t whole, const char *what)
{
	if (part == whole && p->last_text[0])
		p->shown_mono_ms = INT32_MIN;
	progress_show(p, part, whole, "%lld of %lld %s", (long long)part, (long long)whole, what);
	if (part == whole && p->has_line) {
		fputc('\n', stderr);
		p->has_line = false;
	}
}
