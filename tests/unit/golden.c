/* tests/unit/golden.c - collects the messages of each test, and compares them with a file. */
#include "golden.h"

#include "base/core/buf.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/file.h>
#include <unicode/uchar.h>
#include <unicode/utf8.h>
#include <unistd.h>

#define FOLDER "tests/golden/unit"
#define HEADING "\n== "
#define ADVICE "if that is intended, run `make golden`"

enum { INPUT_BYTES_MAX = 400, MASKS_MAX = 8 };

static struct mask {
	char text[256], name[32];
} masks[MASKS_MAX];

static char root[PATH_MAX]; /* a test may leave the working directory */
static bool is_in_test;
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

	if (!is_in_test)
		fail_msg("only a test or its own setup can add to the golden file");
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

/* ---- the file ---- */

/* In @text, every section begins with a blank line. On disk, the first one does not. */
struct golden_file {
	struct arena *a;
	const char *name, *path;
	struct str text;
	int lock;
};

static struct golden_file open_file(void)
{
	struct golden_file file = {.a = arena_new(), .text = STR("")};
	struct str text;
	struct err err;

	file.name = arena_printf(file.a, FOLDER "/%s.txt", program_invocation_short_name).p;
	file.path = file_path(file.a, root, file.name);
	/* Two tests of one program may be rewriting their sections in separate processes. */
	file.lock = open(file_path(file.a, root, FOLDER), O_RDONLY | O_CLOEXEC);
	if (getenv("GOLDEN"))
		assert_int_equal(flock(file.lock, LOCK_EX), 0);
	if (file_read(file.a, file.path, &text, &err) == ST_OK)
		file.text = arena_printf(file.a, "\n%s", text.p);
	return file;
}

static void show_difference(const struct golden_file *file, struct str text)
{
	const struct str command =
		arena_printf(file->a, "cd '%s' && diff -u -N --label %s --label 'this run' %s -",
			     root, file->name, file->name);

	fflush(stdout);
	FILE *diff = popen(command.p, "w");

	assert_non_null(diff);
	fwrite(text.p, 1, text.n, diff);
	pclose(diff);
}

/* Returns whether the file has the text @wanted, which GOLDEN=1 first gives it. */
static bool close_file(struct golden_file *file, struct str wanted)
{
	const struct str text = str_sub(wanted, 1, wanted.n);
	bool matches = str_eq(file->text, wanted);
	struct err err;

	if (!matches && getenv("GOLDEN"))
		matches = text.n ? file_write(file->path, "w", text, &err) == ST_OK
				 : unlink(file->path) == 0;
	if (!matches)
		show_difference(file, text);
	close(file->lock);
	arena_free(file->a);
	return matches;
}

/* Returns where the section of the test @name is, or else the empty span at the end. */
static struct span find_section(const struct golden_file *file, const char *name)
{
	const int64_t size = (int64_t)file->text.n;
	const int64_t at = str_find(file->text, arena_printf(file->a, HEADING "%s\n", name), 0);

	if (at < 0)
		return (struct span){size, 0};
	const int64_t next = str_find(file->text, STR_OF(HEADING), (size_t)at + 1);

	return span_between(at, next < 0 ? size : next);
}

void golden_begin_program(void)
{
	assert_non_null(getcwd(root, sizeof(root)));
}

void golden_begin_test(void)
{
	buf_release(&entries);
	buf_release(&last_message);
	is_in_test = true;
}

void golden_end_test(const char *name)
{
	is_in_test = false;
	end_entry();
	assert_false(entries.full);
	if (str_has(buf_view(&entries), HEADING))
		fail_msg("a line of a message looks like a heading of the golden file");

	struct golden_file file = open_file();
	const struct span old = find_section(&file, name);
	const char *section =
		entries.n ? arena_printf(file.a, HEADING "%s\n%s", name, entries.p).p : "";
	const struct str wanted = arena_printf(file.a, "%.*s%s%s", (int)old.at, file.text.p,
					       section, file.text.p + span_end(old));

	if (!close_file(&file, wanted))
		fail_msg("the messages differ from the golden file; " ADVICE);
}

bool golden_end_program(const char *const *tests)
{
	struct golden_file file = open_file();
	struct buf wanted = BUF(FILE_BYTES_MAX);

	for (const char *const *name = tests; *name; name++)
		buf_str(&wanted, span_text(file.text, find_section(&file, *name)));
	if (close_file(&file, arena_take(file.a, &wanted)))
		return true;
	printf("not ok - the sections of the golden file differ from the tests; " ADVICE "\n");
	return false;
}
