/* tests/unit/golden.c - collects the messages of each test, and compares them with a file. */
#include "golden.h"

#include "base/core/buf.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <sys/file.h>
#include <unicode/uchar.h>
#include <unicode/utf8.h>
#include <unistd.h>

#define FOLDER "tests/golden/unit"
#define HEADING "\n== "

enum { INPUT_BYTES_MAX = 400, MASKS_MAX = 8 };

static struct mask {
	char text[256], name[32];
} masks[MASKS_MAX];

static char root[PATH_MAX];	   /* a test may leave the working directory */
static char left_behind[PATH_MAX]; /* BUILD/golden */
static const char *test_name;	   /* NULL between tests */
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

	if (!test_name)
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

/* ---- a golden file, and the new text that is left behind for it ---- */

/* A missing file has an empty text. scripts/support/accept-golden describes the two paths. */
struct golden_file {
	struct arena *a;
	const char *name, *new_path, *orig_path;
	struct str accepted;
	struct str new_text; /* with what other tests have left behind */
};

static int lock = -1;

static void release_lock(void)
{
	if (lock >= 0)
		close(lock);
	lock = -1;
}

static void take_lock(struct arena *a)
{
	release_lock(); /* a test may have failed while it held the lock */
	lock = open(file_path(a, root, "tests/golden"), O_RDONLY | O_CLOEXEC);
	assert_int_equal(flock(lock, LOCK_EX), 0);
}

static struct str read_or_empty(struct arena *a, const char *path)
{
	struct str text = STR("");
	struct err err;

	if (access(path, F_OK) == 0 && file_read(a, path, &text, &err) != ST_OK)
		fail_msg("%s", err.text);
	return text;
}

static void write_with_folders(const char *path, const char *mode, struct str text)
{
	char folder[PATH_MAX];
	struct err err;

	snprintf(folder, sizeof(folder), "%s", path);
	if (file_make_directory(dirname(folder), &err) != ST_OK ||
	    file_write(path, mode, text, &err) != ST_OK)
		fail_msg("%s", err.text);
}

static struct golden_file open_file(const char *name)
{
	struct golden_file file = {.a = arena_new()};

	file.name = arena_printf(file.a, "%s", name).p;
	file.new_path = file_path(file.a, left_behind, file.name);
	file.orig_path = arena_printf(file.a, "%s.orig", file.new_path).p;
	take_lock(file.a);
	file.accepted = read_or_empty(file.a, file_path(file.a, root, name));
	file.new_text = file.accepted;
	if (access(file.orig_path, F_OK) == 0 &&
	    str_eq(read_or_empty(file.a, file.orig_path), file.accepted))
		file.new_text = read_or_empty(file.a, file.new_path);
	return file;
}

/* Leaves @new_text behind, or nothing if the golden file already has that text. */
static void close_file(struct golden_file *file, struct str new_text)
{
	unlink(file->orig_path);
	unlink(file->new_path);
	if (!str_eq(new_text, file->accepted)) {
		write_with_folders(file->new_path, "w", new_text);
		write_with_folders(file->orig_path, "w", file->accepted);
	}
	release_lock();
	arena_free(file->a);
}

/* Returns whether the golden file has this text. Prints the difference if not. */
static bool compare(const struct golden_file *file, struct str text)
{
	if (str_eq(text, file->accepted))
		return true;
	const struct str command =
		arena_printf(file->a, "cd '%s' && diff -u -N --label %s --label 'this run' %s -",
			     root, file->name, file->name);

	fflush(stdout);
	FILE *diff = popen(command.p, "w");

	assert_non_null(diff);
	fwrite(text.p, 1, text.n, diff);
	pclose(diff);
	return false;
}

/* ---- documents, which have a file each ---- */

/* Those that differ in the running test. They are left behind only if it reaches its end. */
static struct document {
	struct arena *a;
	const char *name;
	struct str text;
	struct document *next;
} *documents;

void assert_golden_file(const char *golden_path, struct str got)
{
	assert_non_null(test_name);
	assert_true(got.n > 0);
	struct golden_file file = open_file(golden_path);

	if (!compare(&file, got)) {
		struct arena *a = arena_new();
		struct document *document = arena_alloc(a, sizeof(*document));

		*document = (struct document){
			.a = a,
			.name = arena_printf(a, "%s", golden_path).p,
			.text = arena_printf(a, "%.*s", STR_ARG(got)),
			.next = documents,
		};
		documents = document;
	}
	close_file(&file, file.accepted);
}

static void drop_first_document(void)
{
	struct arena *a = documents->a;

	documents = documents->next;
	arena_free(a);
}

/* This file lists the documents that the running test has left behind, one on each line. */
static const char *list_path(struct arena *a)
{
	return arena_printf(a, "%s/documents/%s/%s", left_behind, program_invocation_short_name,
			    test_name)
		.p;
}

static void leave_documents(void)
{
	for (; documents; drop_first_document()) {
		struct golden_file file = open_file(documents->name);

		write_with_folders(list_path(file.a), "a", arena_printf(file.a, "%s\n", file.name));
		close_file(&file, documents->text);
	}
}

static void withdraw_documents(void)
{
	struct arena *a = arena_new();
	struct str list = read_or_empty(a, list_path(a)), name;

	while (str_part(&list, "\n", &name) && name.n) {
		struct golden_file file = open_file(arena_printf(a, "%.*s", STR_ARG(name)).p);

		close_file(&file, file.accepted);
	}
	unlink(list_path(a));
	arena_free(a);
	while (documents) /* of an earlier test that failed */
		drop_first_document();
}

/* ---- the program's file, which has a section for each test ---- */

static struct golden_file open_program_file(void)
{
	char name[PATH_MAX];

	snprintf(name, sizeof(name), FOLDER "/%s.txt", program_invocation_short_name);
	return open_file(name);
}

/* Every section begins with a blank line, except for the first one of a file. */
static struct str to_sections(struct arena *a, struct str text)
{
	return text.n ? arena_printf(a, "\n%.*s", STR_ARG(text)) : text;
}

static struct str to_text(struct str sections)
{
	return sections.n ? str_sub(sections, 1, sections.n) : STR_OF("");
}

/* Returns where the section of the test @name is, or else the empty span at the end. */
static struct span find_section(struct arena *a, struct str sections, const char *name)
{
	const int64_t size = (int64_t)sections.n;
	const int64_t at = str_find(sections, arena_printf(a, HEADING "%s\n", name), 0);

	if (at < 0)
		return (struct span){size, 0};
	const int64_t next = str_find(sections, STR_OF(HEADING), (size_t)at + 1);

	return span_between(at, next < 0 ? size : next);
}

static struct str section_of(struct arena *a, struct str text, const char *name)
{
	const struct str sections = to_sections(a, text);

	return span_text(sections, find_section(a, sections, name));
}

/* Returns @text with @section in place of the running test's. */
static struct str with_section(struct arena *a, struct str text, struct str section)
{
	const struct str sections = to_sections(a, text);
	const struct span old = find_section(a, sections, test_name);

	return to_text(arena_printf(a, "%.*s%.*s%s", (int)old.at, sections.p, STR_ARG(section),
				    sections.p + span_end(old)));
}

/* Returns the sections of @text that belong to @tests, in their order. */
static struct str in_order(struct arena *a, struct str text, const char *const *tests)
{
	const struct str sections = to_sections(a, text);
	struct buf ordered = BUF(FILE_BYTES_MAX);

	for (const char *const *name = tests; *name; name++)
		buf_str(&ordered, span_text(sections, find_section(a, sections, *name)));
	return to_text(arena_take(a, &ordered));
}

void golden_begin_program(void)
{
	const char *build = getenv("BUILD");
	struct arena *a = arena_new();

	assert_non_null(getcwd(root, sizeof(root)));
	snprintf(left_behind, sizeof(left_behind), "%s/golden",
		 file_path(a, root, build ? build : "build"));
	arena_free(a);
}

void golden_begin_test(const char *name)
{
	buf_release(&entries);
	buf_release(&last_message);
	test_name = name;

	/* Withdraws what its last run left behind, in case this one does not reach its end. */
	struct golden_file file = open_program_file();
	const struct str accepted = section_of(file.a, file.accepted, name);

	close_file(&file, with_section(file.a, file.new_text, accepted));
	withdraw_documents();
}

bool golden_end_test(void)
{
	end_entry();
	assert_false(entries.full);
	if (str_has(buf_view(&entries), HEADING))
		fail_msg("a line of a message looks like a heading of the golden file");

	struct golden_file file = open_program_file();
	const struct str section =
		entries.n ? arena_printf(file.a, HEADING "%s\n%s", test_name, entries.p)
			  : STR_OF("");
	const bool matches =
		compare(&file, with_section(file.a, file.accepted, section)) && !documents;

	close_file(&file, with_section(file.a, file.new_text, section));
	leave_documents();
	test_name = NULL;
	return matches;
}

bool golden_end_program(const char *const *tests)
{
	struct golden_file file = open_program_file();
	const bool matches = compare(&file, in_order(file.a, file.accepted, tests));

	close_file(&file, in_order(file.a, file.new_text, tests));
	return matches;
}
