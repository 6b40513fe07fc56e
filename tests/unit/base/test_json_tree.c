/*
 * tests/unit/base/test_json_tree.c - the nodes, the flat text and the paths of a JSON value.
 */
#include "base/json/tree.h"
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

int main(void)
{
	const struct CMUnitTest tests[] = {
		ARENA_TEST(each_node_has_a_path_and_a_part_of_the_flat_text),
		ARENA_TEST(numbers_keep_their_digits),
		ARENA_TEST(depth_and_keys_are_limited),
		ARENA_TEST(the_path_of_a_node_selects_only_that_node),
		ARENA_TEST(brackets_select_each_child),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
