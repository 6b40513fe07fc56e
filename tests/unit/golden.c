/* tests/unit/golden.c - collects the messages of a test program, and compares them with a file. */
#include "golden.h"

#include "base/core/buf.h"

#include <errno.h>
#include <unicode/uchar.h>
#include <unicode/utf8.h>

enum { INPUT_BYTES_MAX = 400, MASKS_MAX = 8 };

static struct mask {
	char text[256], name[32];
} masks[MASKS_MAX];

static struct buf entries = BUF(FILE_BYTES_MAX);
static struct buf last_message = BUF(FILE_BYTES_MAX); /* not in entries while inputs may follow */

void golden_mask(const char *text, const char *name)
{
	struct mask *mask = masks;

	while (mask < masks + MASKS_MAX && mask->name[0] && strcmp(mask->name, name) != 0)
		mask++;
	assert_true(mask < masks + MASKS_MAX);
	assert_in_range(snprintf(mask->text, sizeof(mask->text), "%s", text), 1,
			sizeof(mask->text) - 1);
	snprintf(mask->name, sizeof(mask->name), "%s", name);
}

/* If @rest begins with a masked text, writes its name and returns the text's length. */
static size_t put_mask(struct buf *out, struct str rest)
{
	static const int errors[] = {EACCES, EFBIG, EISDIR, ELOOP, ENOENT, ENOSPC, ENOTDIR};

	for (const struct mask *mask = masks; mask < masks + MASKS_MAX && mask->name[0]; mask++) {
		if (str_starts(rest, mask->text)) {
			buf_puts(out, mask->name);
			return strlen(mask->text);
		}
	}
	for (size_t i = 0; i < sizeof(errors) / sizeof(*errors); i++) {
		if (str_starts(rest, strerror(errors[i]))) {
			buf_printf(out, "<%s>", strerrorname_np(errors[i]));
			return strlen(strerror(errors[i]));
		}
	}
	return 0;
}

/* Writes the first character of @rest, escaped if it is invisible, and returns its length. */
static size_t put_character(struct buf *out, struct str rest)
{
	const uint32_t invisible = U_GC_CC_MASK | U_GC_CF_MASK | U_GC_ZL_MASK | U_GC_ZP_MASK;
	int32_t n = 0;
	UChar32 c;

	U8_NEXT(rest.p, n, (int32_t)rest.n, c);
	if (c < 0) {
		buf_printf(out, "\\x%02X", (uint8_t)rest.p[0]);
		return 1;
	}
	if (U_GET_GC_MASK(c) & invisible)
		buf_printf(out, c < 0x80 ? "\\x%02X" : "\\u%04X", (unsigned)c);
	else
		buf_put(out, rest.p, (size_t)n);
	return (size_t)n;
}

static void put_line(struct buf *out, const char *prefix, struct str line)
{
	while (str_ends(line, STR_OF(" "))) /* which an editor would remove */
		line.n--;
	buf_printf(out, "%s%s", prefix, *prefix && line.n ? " " : "");
	while (line.n) {
		const size_t n_masked = put_mask(out, line);

		line = str_sub(line, n_masked ? n_masked : put_character(out, line), line.n);
	}
	buf_putc(out, '\n');
}

static void put_lines(struct buf *out, const char *first_prefix, const char *later_prefix,
		      struct str text)
{
	struct str line;

	if (str_ends(text, STR_OF("\n")))
		text.n--;
	for (const char *prefix = first_prefix; str_part(&text, "\n", &line); prefix = later_prefix)
		put_line(out, prefix, line);
}

static void end_entry(void)
{
	buf_str(&entries, buf_view(&last_message));
	buf_release(&last_message);
}

void golden_add_str(struct str input, struct str message)
{
	struct buf shown = BUF(FILE_BYTES_MAX);

	if (!message.n)
		fail_msg("no message for: %.*s", STR_ARG(str_cut(input, INPUT_BYTES_MAX)));
	put_lines(&shown, "", "", message);
	if (last_message.n && !str_eq(buf_view(&shown), buf_view(&last_message))) {
		end_entry();
		buf_putc(&entries, '\n');
	}
	buf_release(&last_message);
	last_message = shown;
	put_lines(&entries, ">", "|", input.p ? str_cut(input, INPUT_BYTES_MAX) : STR_OF("(null)"));
	if (input.n > INPUT_BYTES_MAX)
		buf_printf(&entries, "| (%zu bytes in all)\n", input.n);
}

void golden_add(const char *input, const char *message)
{
	golden_add_str(str_c(input), str_c(message));
}

struct str golden_line(struct str text, const char *part)
{
	for (struct str rest = text, line; str_part(&rest, "\n", &line);)
		if (str_has(line, part))
			return line;
	fail_msg("no line contains %s:\n%.*s", part, STR_ARG(text));
	return text;
}

void the_messages_match_the_golden_file(void **state)
{
	char path[128], command[512];
	struct err err;

	end_entry();
	assert_true(entries.n > 0 && !entries.full);
	snprintf(path, sizeof(path), "tests/golden/unit/%s.txt", program_invocation_short_name);
	if (getenv("GOLDEN") && file_write(path, "w", buf_view(&entries), &err) != ST_OK)
		fail_msg("%s", err.text);

	snprintf(command, sizeof(command), "diff -u -N --label %s --label 'this run' %s -", path,
		 path);
	FILE *diff = popen(command, "w");

	assert_non_null(diff);
	fwrite(entries.p, 1, entries.n, diff);
	if (pclose(diff) != 0)
		fail_msg("the messages differ from %s; if that is intended, run `make golden`",
			 path);
}
