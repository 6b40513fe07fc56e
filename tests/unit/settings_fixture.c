/* tests/unit/settings_fixture.c - the shared setup and assertions for the settings tests. */
#include "settings_fixture.h"

#include "golden.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

char folder[64], path[96];
struct arena *a;
struct settings settings;
char errors[4096];

void keep_error(void *owner, const struct err *err)
{
	size_t n = strlen(errors);

	snprintf(errors + n, sizeof(errors) - n, "%s\n", err->text);
}

void write_file(const char *name, const char *text)
{
	char file[128];

	snprintf(file, sizeof(file), "%s/%s", folder, name);
	FILE *f = fopen(file, "w");
	assert_non_null(f);
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
}

int read_text_with(const char *text, const struct flag *flag, int n_flag)
{
	errors[0] = '\0';
	write_file("s.yaml", text);
	struct diagnostics f = {.report = keep_error};
	bool fine = settings_read(a, path, flag, n_flag, &settings, &f);
	assert_int_equal(fine, f.n == 0);
	return f.n;
}

int read_text(const char *text)
{
	return read_text_with(text, NULL, 0);
}

void assert_errors(const char *text, int n)
{
	assert_int_equal(read_text(text), n);
	golden_add(text, errors);
}

void assert_error(const char *text, int line, const char *key)
{
	assert_errors(text, 1);
	if (!str_starts(str_c(errors), arena_printf(a, "%s:%d: %s", path, line, key ? key : "").p))
		fail_msg("%s: %s", text, errors);
}

int set_up(void **state)
{
	static const char *const ours[] = {"OPENAI_BASE_URL", "DRAFTMILL_CONFIG",
					   "DRAFTMILL_KAFKA_BROKERS"};

	for (size_t i = 0; i < sizeof(ours) / sizeof(*ours); i++)
		unsetenv(ours[i]);
	strcpy(folder, "/tmp/settings-XXXXXX");
	assert_non_null(mkdtemp(folder));
	golden_mask(folder, "DIR");
	snprintf(path, sizeof(path), "%s/s.yaml", folder);
	a = arena_new();
	return 0;
}

int tear_down(void **state)
{
	char key[128];

	snprintf(key, sizeof(key), "%s/key", folder);
	unlink(key);
	unlink(path);
	rmdir(folder);
	arena_free(a);
	return 0;
}

const char a_model[] = "providers:\n"
		       "  openai:\n"
		       "    key: env:TEST_KEY\n"
		       "models:\n"
		       "  drafting:\n"
		       "    id: m-1\n"
		       "    provider: openai\n"
		       "    prices:\n"
		       "      - valid_from: 2026-11-17\n"
		       "        input_usd_per_mtok: 2.00\n"
		       "        output_usd_per_mtok: 10\n";
