/*
 * tests/unit/core/check/test_dates.c - measures how many wrong dates `grounding` passes, and how
 * many correct drafts it fails. tests/data/grounding/README.md describes the drafts.
 */
#include "check_fixture.h"

#include "base/os/file.h"
#include "core/check/value.h"

enum { N_SETS = 8, ITEMS_MAX = 16, DRAFT_BYTES_MAX = 4096 };

struct tally {
	int n, n_error;
};

static enum variable_type type_of(struct str value)
{
	if (str_only(value, "0123456789") && value.n < strlen("20270503"))
		return VARIABLE_NUMBER;
	if (str_count(value, '-') != 2 || str_has(value, " "))
		return VARIABLE_STRING;
	return str_has(value, "T") ? VARIABLE_DATETIME : VARIABLE_DATE;
}

static struct job_spec spec_of(struct str line)
{
	struct variable *variable = arena_array(arena, struct variable, ITEMS_MAX);
	struct str rest = arena_printf(arena, "%.*s | today: 2027-04-20", STR_ARG(line)), name;
	struct job_spec spec = {.variable = variable};
	struct err err;

	assert_true(str_part(&rest, " | ", &spec.locale) && str_part(&rest, " | ", &spec.task));
	for (struct str value; str_part(&rest, " | ", &value) && str_part(&value, ": ", &name);) {
		const struct value_spec declared = {.type = type_of(value), .zone = STR("UTC")};

		if (!value_read(arena, &declared, value,
				&(struct value_context){.locale = spec.locale}, variable, &err))
			fail_msg("%.*s: %s", STR_ARG(name), err.text);
		variable++->name = name;
		spec.n_variable++;
	}
	return spec;
}

static struct check_result run(const struct job_spec *spec, struct str rest)
{
	const struct check check = check_of("\"type\": \"grounding\"");
	struct calculation *item = arena_array(arena, struct calculation, ITEMS_MAX);
	struct checked checked = {.scratch = arena,
				  .derived = DERIVED_TO_CRITIC,
				  .calculations = {true, .item = item}};
	struct buf text = BUF(DRAFT_BYTES_MAX);
	struct check_result result;

	for (struct str part; str_part(&rest, "[", &part);) {
		buf_str(&text, part);
		if (!str_part(&rest, "]", &item->formula))
			break;
		assert_true(str_part(&item->formula, " = ", &item->figure));
		buf_str(&text, item++->figure);
		checked.calculations.n++;
	}
	checked.text = arena_take(arena, &text);
	check_run(arena, &check, spec, &checked, &result);
	return result;
}

/* Returns the number of drafts whose result is not as marked. */
static int count_errors(const char *path)
{
	struct tally correct = {0}, wrong = {0};
	struct job_spec spec = {0};
	struct str rest, mark;
	struct err err;
	int n_unexpected = 0;

	if (file_read(arena, path, &rest, &err) != ST_OK)
		fail_msg("%s", err.text);
	for (struct str line;
	     str_part(&rest, "\n", &line) && str_part(&line, " ", &mark) && line.n;) {
		if (str_is(mark, "==")) {
			spec = spec_of(line);
			continue;
		}
		const struct check_result result = run(&spec, line);
		struct tally *t = str_starts(mark, "+") ? &correct : &wrong;
		const bool is_error = (result.status == CHECK_FAILED) == (t == &correct);

		t->n++;
		t->n_error += is_error;
		if (is_error == str_has(mark, "!"))
			continue;
		n_unexpected++;
		print_message("%.*s %.*s\n    %.*s\n", STR_ARG(mark), STR_ARG(line),
			      STR_ARG(result.detail));
	}
	print_message("%s: %d of %d correct drafts fail, and %d of %d wrong ones pass\n", path,
		      correct.n_error, correct.n, wrong.n_error, wrong.n);
	assert_true(correct.n > 0 && wrong.n > 0);
	return n_unexpected;
}

static void errors_in_dated_drafts(void **state)
{
	int n_error = 0;

	for (int set = 1; set <= N_SETS; set++)
		n_error += count_errors(
			arena_printf(arena, "tests/data/grounding/set-%d.dates", set).p);
	assert_int_equal(n_error, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {T(errors_in_dated_drafts)};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
