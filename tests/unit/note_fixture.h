/*
 * tests/unit/note_fixture.h - writes one profile, note.yaml, and loads it with the shipped
 * configuration.
 */
#ifndef TESTS_NOTE_FIXTURE_H
#define TESTS_NOTE_FIXTURE_H

#include "golden.h"
#include "io/config/profile.h"
#include "io/config/profiles.h"

#include <unistd.h>

/* The second arm is left open for more keys. */
#define ARMS "arms:\n  - {name: a, share: 50}\n  - {name: b, share: 50, pass_score: 90"

static char folder[64], settings_path[96], path[96];
static struct arena *a;
static struct settings settings;
static char errors[4096]; /* one per line */

static inline void keep_error(void *owner, const struct err *err)
{
	size_t n = strlen(errors);

	snprintf(errors + n, sizeof(errors) - n, "%s\n", err->text);
}

static inline void run(const char *command)
{
	assert_int_equal(system(arena_printf(a, "cd %s && %s", folder, command).p), 0);
}

static inline void read_settings(const struct flag *flag, int n_flag)
{
	assert_true(settings_read(a, settings_path, flag, n_flag, &settings,
				  &(struct diagnostics){.report = NULL}));
}

static inline int set_up(void **state)
{
	strcpy(folder, "/tmp/profiles-XXXXXX");
	assert_non_null(mkdtemp(folder));
	golden_mask(folder, "DIR");
	snprintf(settings_path, sizeof(settings_path), "%s/draftmill.yaml", folder);
	snprintf(path, sizeof(path), "%s/profiles/note.yaml", folder);
	a = arena_new();
	run("mkdir profiles && ln -s $OLDPWD/config/draftmill.yaml $OLDPWD/config/prompts .");
	read_settings(NULL, 0);
	return 0;
}

static inline int tear_down(void **state)
{
	run("rm -r $PWD");
	arena_free(a);
	return 0;
}

/*
 * Writes note.yaml. Line 1 has its name, lines 2-4 the models, 5-6 the budget and 7 the categories.
 * @more starts at line 8.
 */
static inline void write_note(const char *more)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	fprintf(f,
		"name: note\n"
		"models:\n"
		"  generator: drafting\n"
		"  critic: critiquing\n"
		"limits:\n"
		"  max_cost_usd: 0.1\n"
		"categories: [fact, tone]\n"
		"%s",
		more);
	assert_int_equal(fclose(f), 0);
}

static inline int count_errors(void)
{
	struct diagnostics f = {.report = keep_error};

	errors[0] = '\0';
	profiles_free(profiles_open(&settings, NULL, &f));
	return f.n;
}

static inline struct profiles *open_all(void)
{
	errors[0] = '\0';
	struct profiles *profiles =
		profiles_open(&settings, NULL, &(struct diagnostics){.report = keep_error});
	assert_string_equal(errors, "");
	assert_non_null(profiles);
	return profiles;
}

static inline struct profiles *open_note(const char *more)
{
	write_note(more);
	return open_all();
}

/* Asserts that the file with @more has exactly one error, which names @line and @key. */
static inline void assert_error(const char *more, int line, const char *key)
{
	write_note(more);
	assert_int_equal(count_errors(), 1);
	if (!str_starts(str_c(errors), arena_printf(a, "%s:%d: %s", path, line, key).p))
		fail_msg("%s: %s", more, errors);
	golden_add(more, errors);
}

/* Whether @prompt is the shipped file @name. */
static inline bool is_prompt(struct str prompt, const char *name)
{
	struct str text;
	struct err err;

	assert_int_equal(
		file_read(a, arena_printf(a, "config/prompts/%s.txt", name).p, &text, &err), ST_OK);
	return str_eq(str_trim(prompt), str_trim(text));
}

#define TEST(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

#endif
