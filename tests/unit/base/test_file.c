/* tests/unit/base/test_file.c - reading, writing and decompressing files, and the ways to fail. */
#include "base/os/file.h"
#include "base/os/gzip.h"
#include "common.h"
#include "golden.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>

static struct err err;

static void only_a_small_file_is_read(void **state)
{
	struct str text;

	assert_int_equal(file_read(*state, "/", &text, &err), ST_INVALID);
	golden_add("read /", err.text);
	assert_int_equal(file_read(*state, "/dev/zero", &text, &err), ST_INVALID);
	golden_add("read /dev/zero", err.text);
}

/* As in --config <(COMMAND). */
static void a_slow_pipe_is_read_to_its_end(void **state)
{
	FILE *pipe = popen("printf a; sleep 0.05; printf b", "r");
	const char *path = arena_printf(*state, "/proc/self/fd/%d", fileno(pipe)).p;
	struct str text;

	assert_int_equal(file_read(*state, path, &text, &err), ST_OK);
	assert_str(text, "ab");
	assert_int_equal(pclose(pipe), 0);
}

static void a_failed_write_names_its_path(void **state)
{
	assert_int_equal(file_write("/dev/full", "w", STR_OF("x"), &err), ST_DOWN);
	golden_add("write /dev/full", err.text);
	assert_int_equal(file_make_directory("/dev/null/a/b", &err), ST_DOWN);
	golden_add("create /dev/null/a/b", err.text);
}

static enum status inflate_2_mib(int64_t bytes_max)
{
	FILE *packed = popen("head -c 2097152 /dev/zero | gzip", "r"), *plain;
	const enum status status = gzip_inflate(packed, bytes_max, &plain, &err);

	pclose(packed);
	if (status == ST_OK)
		fclose(plain);
	return status;
}

static void a_gzip_bomb_is_rejected(void **state)
{
	assert_int_equal(inflate_2_mib(2 << 20), ST_OK);
	assert_int_equal(inflate_2_mib(1 << 20), ST_INVALID);
	golden_add("inflate 2 MiB with a limit of 1 MiB", err.text);
}

static void a_full_disk_is_not_blamed_on_the_gzip_file(void **state)
{
	struct rlimit before;

	assert_int_equal(getrlimit(RLIMIT_FSIZE, &before), 0);
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &(struct rlimit){1 << 20, before.rlim_max}), 0);
	const enum status status = inflate_2_mib(2 << 20);

	assert_int_equal(setrlimit(RLIMIT_FSIZE, &before), 0);
	assert_int_equal(status, ST_DOWN);
	golden_add("inflate onto a full disk", err.text);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		ARENA_TEST(only_a_small_file_is_read),
		ARENA_TEST(a_slow_pipe_is_read_to_its_end),
		ARENA_TEST(a_failed_write_names_its_path),
		ARENA_TEST(a_gzip_bomb_is_rejected),
		ARENA_TEST(a_full_disk_is_not_blamed_on_the_gzip_file),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
