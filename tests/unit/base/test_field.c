/* tests/unit/base/test_field.c - the configuration reader and writer, on a test table. */
#include "base/schema/field.h"
#include "base/schema/yaml.h"
#include "golden.h"

#include <setjmp.h>
#include <stdarg.h>

#include <cmocka.h>

enum { TEXT_BYTES_MAX = 4096 };

struct shop {
	struct str name, note;
	int64_t staff, price_milli, opened_ms, shelves;
	bool is_open;
	enum { SIZE_SMALL, SIZE_LARGE } size;
	const struct str *tag;
	int n_tag;
};

static const char *const sizes[] = {"small", "large", NULL};

/* clang-format off */
#define SHOP(member) MEMBER(struct shop, member)

static const struct field_row store_rows[] = {
	{"shelves", &as_integer, SHOP(shelves), .fallback = "7", RANGE(1, 9)},
	{0},
};

static const struct field_row rows[] = {
	{"name", &as_name, SHOP(name), .required = true, .max = 5},
	{"staff", &as_integer, SHOP(staff), RANGE(1, 99), .unit = "people"},
	{"price", &as_decimal, SHOP(price_milli), .fallback = "0.5", .scale = 1000, RANGE(10, 2000),
	 .stored_key = "price_milli"},
	{"opened", &as_date, SHOP(opened_ms)},
	{"open", &as_bool, SHOP(is_open), .fallback = "true"},
	{"size", &as_choice, SHOP(size), .fallback = "small", .choices = sizes},
	{"tags", &as_text, LIST(struct shop, tag, n_tag), .max_items = 2, .is_unique = true,
	 .has_commas = true},
	{"store", &as_map, .rows = store_rows},
	{"note", &as_line, SHOP(note), .form = FIELD_GIVEN},
	{0},
};
/* clang-format on */

static struct arena *a;
static struct diagnostics errors;
static struct shop shop;

static int set_up(void **state)
{
	a = arena_new();
	return 0;
}

static int tear_down(void **state)
{
	arena_free(a);
	return 0;
}

/* Reads YAML as the given format, or JSON as the stored form. It frees the tree at once, so the
 * sanitizer notices a member that borrows from it. */
static bool read_shop(const char *text, bool is_stored)
{
	static const struct node_source file = {.name = "f"};
	struct field_reader r = {.a = a, .errors = &errors, .is_stored = is_stored};
	struct arena *scratch = arena_new();
	struct node *root;
	struct json *doc;
	struct err err;

	errors = (struct diagnostics){0};
	shop = (struct shop){0};
	if (is_stored) {
		assert_int_equal(json_read(str_c(text), &doc, &err), JSON_OK);
		root = node_of_json(scratch, doc);
		json_free(doc);
	} else {
		assert_int_equal(yaml_read(scratch, &file, str_c(text), &root, &err), ST_OK);
	}
	const bool is_valid = field_read(&r, rows, root, &shop);
	arena_free(scratch);
	return is_valid;
}

static const char *stored_shop(void)
{
	struct node *map = node_new(a, NODE_MAP, str_c(NULL));

	assert_true(field_write(a, rows, &shop, map));
	return node_to_json(a, map, TEXT_BYTES_MAX).p;
}

static void assert_error(const char *text, bool is_stored)
{
	assert_false(read_shop(text, is_stored));
	assert_int_equal(errors.n, 1);
	golden_add(text, errors.first.text);
}

static void absent_keys_get_their_defaults_or_are_not_stored(void **state)
{
	assert_true(read_shop("name: x\nstaff: ''\nstore:\n", false));
	assert_string_equal(stored_shop(),
			    "{\"name\":\"x\",\"open\":true,\"opened\":0,\"price_milli\":500,"
			    "\"size\":\"small\",\"store\":{\"shelves\":7}}");
}

static void the_stored_form_is_read_back_exactly(void **state)
{
	static const char stored[] =
		"{\"name\":\"007\",\"open\":false,\"opened\":86400000,\"price_milli\":1250,"
		"\"size\":\"large\",\"staff\":3,\"store\":{\"shelves\":9},\"tags\":[\"b\",\"true\"]}";

	assert_true(read_shop("{name: 007, staff: 3, price: 1.25, opened: 1970-01-02, open: false, "
			      "size: large, tags: 'b, true', store: {shelves: 9}, note: hi}",
			      false));
	assert_string_equal(shop.note.p, "hi");
	assert_string_equal(stored_shop(), stored);
	assert_true(read_shop(stored, true));
	assert_string_equal(stored_shop(), stored);
	assert_null(shop.tag[shop.n_tag].p);
}

static void an_error_names_the_place_and_the_fix(void **state)
{
	static const char *const cases[] = {
		"staff: 100",	   "price: 0.001",  "opened: 2026-02-30",
		"open: yes",	   "size:",	    "tags: [a, a]",
		"tags: [a, b, c]", "store: secret", "store: {shelfes: 1}",
		"zzz: 1",
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++)
		assert_error(arena_printf(a, "name: x\n%s", cases[i]).p, false);
	assert_error("", false);
	assert_false(read_shop("{name: toolong, staff: 0, zzz: 1}", false));
	assert_int_equal(errors.n, 3);
}

static void json_keeps_its_types_and_the_stored_form_its_keys(void **state)
{
	assert_error("{\"name\":\"x\",\"open\":\"true\"}", true);
	assert_error("{\"name\":\"x\",\"tags\":[1]}", true);
	assert_error("{\"name\":\"x\",\"note\":\"y\"}", true);
	assert_error("{\"name\":\"x\",\"opened\":-1}", true);
}

/* A job chooses the keys of its own checks. */
static void a_long_key_does_not_push_the_fix_out_of_the_message(void **state)
{
	assert_error(arena_printf(a, "{\"name\":\"x\",\"%01000d\":1}", 0).p, true);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(absent_keys_get_their_defaults_or_are_not_stored),
		cmocka_unit_test(the_stored_form_is_read_back_exactly),
		cmocka_unit_test(an_error_names_the_place_and_the_fix),
		cmocka_unit_test(json_keeps_its_types_and_the_stored_form_its_keys),
		cmocka_unit_test(a_long_key_does_not_push_the_fix_out_of_the_message),
	};

	return cmocka_run_group_tests(tests, set_up, tear_down);
}
