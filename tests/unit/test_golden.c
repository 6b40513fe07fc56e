/*
 * tests/unit/test_golden.c - what golden.c leaves behind, and what `make golden` does with it. Each
 * test plays the part of runner.c in a temporary repository.
 */
#include "golden.h"

#include <limits.h>
#include <unistd.h>

#define MESSAGES "tests/golden/unit/test_golden.txt"
#define DOCUMENT "tests/data/document.txt"
#define SECTION(test, message) "== " test "\n> input\n" message "\n"
#define ACCEPTED SECTION("a", "old") "\n" SECTION("b", "old")

static char root[PATH_MAX];
static struct arena *a;
static const char *folder;

static void write_file(const char *path, const char *text)
{
	struct err err;

	assert_int_equal(file_write(file_path(a, folder, path), "w", str_c(text), &err), ST_OK);
}

static const char *text_of(const char *path)
{
	struct str text;
	struct err err;

	return file_read(a, file_path(a, folder, path), &text, &err) == ST_OK ? text.p : "(none)";
}

static int shell(const char *command)
{
	return system(arena_printf(a, "cd %s && %s", folder, command).p);
}

static int enter_repository(void **state)
{
	char temporary[] = "/tmp/draftmill-golden-XXXXXX";

	a = arena_new();
	assert_non_null(mkdtemp(temporary));
	folder = arena_printf(a, "%s", temporary).p;
	assert_int_equal(shell("mkdir -p tests/golden/unit tests/unit tests/data"), 0);
	write_file("tests/unit/test_golden.c", "");
	write_file(MESSAGES, ACCEPTED);
	write_file(DOCUMENT, "old\n");
	assert_non_null(getcwd(root, sizeof(root)));
	assert_int_equal(chdir(folder), 0);
	unsetenv("BUILD");
	golden_begin_program();
	return 0;
}

static int leave_repository(void **state)
{
	assert_int_equal(chdir(root), 0);
	golden_begin_program();
	assert_int_equal(shell("rm -r \"$PWD\""), 0);
	arena_free(a);
	return 0;
}

static bool passes(const char *test, const char *message)
{
	golden_begin_test(test);
	if (message)
		golden_add("input", message);
	return golden_end_test();
}

/* Returns what `make golden` prints. */
static const char *accept(bool succeeds)
{
	const char *command =
		arena_printf(a, "'%s/scripts/support/accept-golden' >out 2>&1", root).p;

	assert_int_equal(shell(command) == 0, succeeds);
	golden_begin_test("an_empty_test"); /* which runner.c ends */
	return text_of("out");
}

static void the_texts_of_several_tests_accumulate(void **state)
{
	assert_false(passes("added", "new"));
	assert_false(passes("b", "new"));
	assert_true(passes("a", "old"));
	assert_true(golden_end_program((const char *[]){"a", "added", "b", NULL}));
	assert_string_equal(text_of(MESSAGES), ACCEPTED);
	assert_string_equal(accept(true), "updated " MESSAGES "\n");
	assert_string_equal(text_of(MESSAGES), SECTION("a", "old") "\n" SECTION(
						       "added", "new") "\n" SECTION("b", "new"));
}

static void every_document_of_a_test_is_left_behind(void **state)
{
	golden_begin_test("report");
	assert_golden_file(DOCUMENT, STR_OF("new\n"));
	assert_golden_file("tests/data/added/document.txt", STR_OF("added\n"));
	assert_false(golden_end_test());
	assert_true(passes("a", "old"));
	accept(true);
	assert_string_equal(text_of(DOCUMENT), "new\n");
	assert_string_equal(text_of("tests/data/added/document.txt"), "added\n");
}

static void a_test_that_passes_or_breaks_withdraws_its_text(void **state)
{
	assert_false(passes("a", "new"));
	golden_begin_test("b");
	assert_golden_file(DOCUMENT, STR_OF("new\n"));
	assert_false(golden_end_test());

	golden_begin_test("b"); /* breaks at once */
	golden_begin_test("c"); /* breaks after a mismatch */
	assert_golden_file("tests/data/added.txt", STR_OF("added\n"));
	assert_true(passes("a", "old"));
	assert_true(str_starts(str_c(accept(true)), "Nothing"));
}

static void a_file_that_changed_meanwhile_is_not_overwritten(void **state)
{
	assert_false(passes("a", "new"));
	write_file(MESSAGES, SECTION("a", "edited"));
	assert_true(str_has(str_c(accept(false)), MESSAGES));
	assert_string_equal(text_of(MESSAGES), SECTION("a", "edited"));

	assert_false(passes("a", "new"));
	write_file(MESSAGES, ACCEPTED);
	assert_false(passes("b", "new")); /* starts again from the changed file */
	accept(true);
	assert_string_equal(text_of(MESSAGES), SECTION("a", "old") "\n" SECTION("b", "new"));
}

static void what_no_test_needs_is_removed(void **state)
{
	write_file("tests/golden/unit/test_gone.txt", ACCEPTED);
	assert_false(passes("a", NULL));
	assert_false(golden_end_program((const char *[]){"a", NULL}));
	assert_string_equal(accept(true),
			    "removed " MESSAGES "\nremoved tests/golden/unit/test_gone.txt\n");
	assert_string_equal(text_of(MESSAGES), "(none)");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, enter_repository, leave_repository)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_texts_of_several_tests_accumulate),
		TEST(every_document_of_a_test_is_left_behind),
		TEST(a_test_that_passes_or_breaks_withdraws_its_text),
		TEST(a_file_that_changed_meanwhile_is_not_overwritten),
		TEST(what_no_test_needs_is_removed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
