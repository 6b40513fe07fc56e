/* tests/unit/check_fixture.c - the shared setup and assertions for the check tests. */
#include "check_fixture.h"

struct arena *arena;

static const struct variable variables[] = {
	{STR("name"), .value = STR("山田花子")},
	{STR("plan"), .value = STR("Gold")},
	{STR("number"), .value = STR("00042")},
	{STR("empty"), .value = STR("")},
};
struct job_spec job_spec;

int new_arena(void **state)
{
	arena = arena_new();
	job_spec = (struct job_spec){.variable = variables, .n_variable = 4};
	return 0;
}

int free_arena(void **state)
{
	arena_free(arena);
	return 0;
}

enum status read_spec(const char *spec, struct check *out, struct err *err)
{
	struct json *json;

	assert_int_equal(json_read(str_c(spec), &json, err), JSON_OK);
	enum status status = check_read(arena, json, out, err);
	json_free(json); /* a check must not point into its JSON */
	return status;
}

void assert_refused(const char *spec, const char *key)
{
	struct check check;
	struct err err = {0};

	assert_int_equal(read_spec(spec, &check, &err), ST_INVALID);
	if (key && !str_starts(str_c(err.text), arena_printf(arena, "%s: ", key).p))
		fail_msg("not about %s: %s", key, err.text);
}

struct check check_of(const char *arguments)
{
	struct check check;
	struct err err = {0};
	struct str spec = arena_printf(arena, "{\"name\": \"c\", %s}", arguments);

	if (read_spec(spec.p, &check, &err) != ST_OK)
		fail_msg("%s", err.text);
	return check;
}

struct check_result result_of(const char *arguments, const char *text)
{
	struct check *check = arena_alloc(arena, sizeof(*check));
	struct checked checked = {.scratch = arena, .text = str_c(text)};
	struct check_result result;

	*check = check_of(arguments);
	check_run(arena, check, &job_spec, &checked, &result);
	assert_ptr_equal(result.check, check);
	return result;
}

void assert_check_passes(const char *arguments, const char *text)
{
	struct check_result r = result_of(arguments, text);

	if (r.status != CHECK_PASSED)
		fail_msg("\"%.200s\" does not pass: %.*s", text, STR_ARG(r.detail));
	assert_null(r.detail.p);
	assert_int_equal(r.at, -1);
	assert_int_equal(r.n, 0);
}

void assert_check_fails(const char *arguments, const char *text, enum message_id id,
			const char *span)
{
	struct check_result r = result_of(arguments, text);

	if (r.status != CHECK_FAILED)
		fail_msg("\"%s\" passes", text);
	assert_string_equal(message_id_names[r.message[0].id], message_id_names[id]);
	assert_int_equal(r.at, span ? str_find(str_c(text), str_c(span), 0) : -1);
	assert_int_equal(r.n, span ? strlen(span) : 0);
}

struct str repeated(const char *unit, size_t bytes)
{
	struct buf text = BUF(bytes);

	while (!text.full)
		buf_puts(&text, unit);
	return arena_take(arena, &text);
}
