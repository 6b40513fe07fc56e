/*
 * tests/unit/base/test_json_tree.c - the nodes, the flat text and the paths of a JSON value.
 */
#include "base/json/tree.h"

#include "base/json/readable.h"
#include "common.h"

static struct json_tree tree_of(struct arena *a, const char *json)
{
	struct json_tree tree;
	struct err err;

	if (!json_tree_read(a, str_c(with_double_quotes(a, json)), &tree, &err))
		fail_msg("%s: %s", json, err.text);
	return tree;
}

static void each_node_has_a_path_and_a_part_of_the_flat_text(void **state)
{
	static const char *const path[] = {"", "title", "tags", "tags[0]", "tags[1]", "price"};
	static const char *const part[] = {"{}", "A \"B\"", "[]", "x", "\"\"", "1.50"};
	const struct json_tree tree =
		tree_of(*state, "{ 'title': 'A \\'B\\'', 'tags': ['x', ''], 'price': 1.50 }");

	assert_str(tree.text, "{}\n\nA \"B\"\n\n[]\n\nx\n\n\"\"\n\n1.50");
	assert_str(tree.root->json,
		   "{\"title\":\"A \\\"B\\\"\",\"tags\":[\"x\",\"\"],\"price\":1.50}");
	assert_int_equal(tree.root->size, 6);
	for (int i = 0; i < tree.root->size; i++) {
		const struct json_node *node = &tree.root[i];

		assert_str(node->path, path[i]);
		assert_str(span_text(tree.text, node->span), part[i]);
		assert_ptr_equal(json_node_at(tree.root, node->span.at), node);
		assert_ptr_equal(json_node_at(tree.root, span_end(node->span)), node);
	}
	assert_str(json_node_get(tree.root, STR_OF("tags"))->json, "[\"x\",\"\"]");
	assert_null(json_node_get(&tree.root[2], STR_OF("")));
}

static void numbers_keep_their_digits(void **state)
{
	const char *json = "[1.0,1E+2,-0.0,123456789012345678901234567890,1e999,0.10]";

	assert_str(tree_of(*state, json).root->json, json);
}

static void depth_and_keys_are_limited(void **state)
{
	struct arena *a = *state;
	struct str json = STR("1");
	struct json_tree tree;
	struct err err;

	for (int depth = 1; depth <= JSON_TREE_DEPTH_MAX + 1; depth++) {
		json = arena_printf(a, "[%s]", json.p);
		assert_int_equal(json_tree_read(a, json, &tree, &err),
				 depth <= JSON_TREE_DEPTH_MAX);
	}
	assert_true(json_tree_read_deep(a, json, JSON_TREE_DEPTH_MAX + 1, &tree, &err));
	json = arena_printf(a, "{\"%0*d\":1}", JSON_TREE_KEY_BYTES_MAX + 1, 0);
	assert_false(json_tree_read(a, json, &tree, &err));
}

static void the_path_of_a_node_selects_only_that_node(void **state)
{
	const struct json_node *root =
		tree_of(*state, "{'a.b':1,'a':{'b':2,'':[3,[4]]},'0':5,'*':6,'[]':7,' x':8,'\\n':9,"
				"'\\'':10,'日本 語':11}")
			.root;
	struct json_path path;

	for (int i = 0; i < root->size; i++) {
		assert_true(json_path_read(*state, root[i].path, &path));
		for (int j = 0; j < root->size; j++)
			assert_int_equal(json_path_selects(path, &root[j]), i == j);
	}
}

static void brackets_select_each_child(void **state)
{
	static const char *const wrong[] = {"a.", "a..b", "a[", "a[-1]", "a[x]", "a[0]b", "[\"a]"};
	const struct json_node *root = tree_of(*state, "{'a':[{'n':1},{'n':2,'m':3}]}").root;
	struct json_path path;

	assert_true(json_path_read(*state, STR_OF("[*][].n"), &path));
	for (int i = 0; i < root->size; i++)
		assert_int_equal(json_path_selects(path, &root[i]), str_is(root[i].key, "n"));
	for (size_t i = 0; i < sizeof(wrong) / sizeof(*wrong); i++)
		assert_false(json_path_read(*state, str_c(wrong[i]), &path));
}

static void a_string_is_quoted_only_if_it_spells_another_value(void **state)
{
	const struct json_node *root =
		tree_of(*state, "[null,'null',true,'true',12,'12','','(empty)',[],'[]',' ',"
				"'\\'null\\'','\\'Hi\\'','12 lamps','007','2027-02-01','[a]']")
			.root;

	assert_str(json_readable(*state, root),
		   "[0]: null\n[1]: \"null\"\n[2]: true\n[3]: \"true\"\n[4]: 12\n[5]: \"12\"\n"
		   "[6]: (empty)\n[7]: \"(empty)\"\n[8]: (none)\n[9]: \"[]\"\n[10]: \" \"\n"
		   "[11]: \"\"null\"\"\n[12]: \"Hi\"\n[13]: 12 lamps\n[14]: 007\n"
		   "[15]: 2027-02-01\n[16]: [a]");
	assert_str(json_readable_quote(*state, root, root[1].span.at, root[1].text), "[0]: null");
	assert_str(json_readable_quote(*state, root, root[2].span.at, root[2].text),
		   "[1]: \"null\"");
}

static void a_mark_stays_inside_the_quotation_marks(void **state)
{
	const struct json_node *root = tree_of(*state, "{'a':'12','b':12,'c':'x'}").root;
	struct span mark[] = {root[1].span, root[2].span, root[3].span};
	const struct str text = json_readable_marked(*state, root, mark, 3);

	for (int i = 0; i < 3; i++)
		assert_str(span_text(text, mark[i]), root[i + 1].text.p);
}

/* Tries every string of up to four of these pieces, beside the values that they can spell. */
static void no_two_scalars_look_alike(void **state)
{
	static const char *const piece[] = {"", "\\'", "null", "1", " "};
	enum { N_PIECES = 5, N_STRINGS = 5 * 5 * 5 * 5 };
	struct buf json = BUF(1 << 20);

	buf_puts(&json, "[null,1,11");
	for (int i = 0; i < N_STRINGS; i++) {
		buf_puts(&json, ",'");
		for (int rest = i; rest; rest /= N_PIECES)
			buf_puts(&json, piece[rest % N_PIECES]);
		buf_puts(&json, "'");
	}
	buf_puts(&json, "]");

	const struct json_node *root = tree_of(*state, arena_take(*state, &json).p).root;
	struct str *shown = arena_array(*state, struct str, root->size);

	for (int i = 1; i < root->size; i++) {
		shown[i] = json_readable_scalar(*state, &root[i]);
		for (int k = 1; k < i; k++)
			assert_int_equal(str_eq(shown[i], shown[k]),
					 str_eq(root[i].json, root[k].json));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		ARENA_TEST(each_node_has_a_path_and_a_part_of_the_flat_text),
		ARENA_TEST(numbers_keep_their_digits),
		ARENA_TEST(depth_and_keys_are_limited),
		ARENA_TEST(the_path_of_a_node_selects_only_that_node),
		ARENA_TEST(brackets_select_each_child),
		ARENA_TEST(a_string_is_quoted_only_if_it_spells_another_value),
		ARENA_TEST(a_mark_stays_inside_the_quotation_marks),
		ARENA_TEST(no_two_scalars_look_alike),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
