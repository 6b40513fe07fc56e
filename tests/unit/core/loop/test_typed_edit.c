/*
 * tests/unit/core/loop/test_typed_edit.c - which values of a typed draft an issue flags, and how
 * the refiner's edits change its JSON. JSON is written with ' for ".
 */
#include "core/loop/refinement.h"

#include "core/check/schema.h"
#include "history_fixture.h"

#define SCHEMA                                                                                     \
	"{'type':'object','required':['title','tags'],'properties':{"                              \
	"'title':{'type':'string','maxLength':30},"                                                \
	"'tags':{'type':'array','items':{'type':'string'},'minItems':1,'maxItems':3},"             \
	"'kind':{'enum':['Floor lamp','Desk lamp',7]},"                                            \
	"'price':{'type':'number'},'code':{'type':'string'},'new':{'type':'boolean'},"             \
	"'day':{'type':'string','format':'date'},'note':{'type':['string','null']},"               \
	"'parts':{'type':'array','items':{'type':'object','required':['name'],"                    \
	"'properties':{'name':{'type':'string'},'n':{'type':'integer'}}}},"                        \
	"'grid':{'type':'array','items':{'type':'array','items':{'type':'integer'}}},"             \
	"'map':{'type':'object','additionalProperties':{'type':'string'}}}}"

/* A draft with the required members, and these. */
#define WITH(members) "{'title':'A lamp','tags':['red','tall']," members "}"
#define TAGS(items) "{'title':'A lamp','tags':[" items "]}"
#define TOO_LONG "{'title':'A lamp. It is red and it is very tall.','tags':['a']}"

struct row {
	const char *draft;
	const char *field, *snippet; /* of the critic's issue; NULL: the draft breaks its schema */
	const char *edits;	     /* for answer_refinement() */
	const char *result;	     /* NULL: no edit is kept */
};

static void start(const char *schema, struct str draft)
{
	struct str place;
	struct err err;

	start_job("{'checks': []}", "{}");
	profile.schema = schema_compile(arena, double_quoted(schema), &place, &err);
	assert_non_null(profile.schema);
	add_draft(draft.p);
}

static void criticize(const char *field, const char *snippet)
{
	struct issue *issue = arena_alloc(arena, sizeof(*issue));
	const struct draft *draft = &history.draft[0];

	*issue = (struct issue){.category = STR("fact"),
				.field = str_c(field),
				.snippet = double_quoted(snippet),
				.suggestion = STR("Fix it."),
				.severity = ISSUE_SEVERITY_MAX};
	anchor_issues(arena, draft->text, issue, 1);
	anchor_issue_in_field(arena, draft->text, draft_root(draft), issue);
	history_add_critique(&history,
			     &(struct critique){.valid = true, .issue = issue, .n_issue = 1});
}

static const struct draft *refine(const char *edits)
{
	struct refinement_result made;

	plan_refinement();
	history.refinement->may_break_checks = true;
	answer_refinement(double_quoted(edits).p, &made);
	return history.refinement->result;
}

/* Every value that no change touches must be found again at its mapped span. */
static void assert_changes_are_true(const struct draft *old, const struct draft *new)
{
	assert_false(new->rewritten);
	for (int i = 0; i < old->n_field; i++) {
		const struct span part = draft_part(old, i);
		bool is_touched = false;

		for (int k = 0; k < new->n_change; k++)
			is_touched |= span_overlap(new->change[k].before, part).n > 0;
		if (!is_touched)
			assert_true(str_eq(span_text(old->text, part),
					   span_text(new->text, draft_map_span(new, part))));
	}
}

static void check(const struct row *rows, size_t n)
{
	int n_wrong = 0;

	for (const struct row *r = rows; r < rows + n; r++) {
		start(SCHEMA, double_quoted(r->draft));
		assert_int_equal(history.draft[0].n_hard_failed, !r->field);
		if (r->field)
			criticize(r->field, r->snippet);

		const struct draft *new = refine(r->edits);
		const struct str got = new ? draft_body(new) : str_c(NULL);

		if (new)
			assert_changes_are_true(&history.draft[0], new);
		if (r->result ? str_eq(got, double_quoted(r->result)) : !new)
			continue;
		print_error("%s with %s\n  gives: %.*s\n", r->draft, r->edits, STR_ARG(got));
		n_wrong++;
	}
	assert_int_equal(n_wrong, 0);
}

static void a_passage_changes_only_its_words(void **state)
{
	static const struct row rows[] = {
		{WITH("'code':'A red one'"), "code", "red", "blue", WITH("'code':'A blue one'")},
		{WITH("'code':'Say \\'red\\'\\nnow'"), "code", "'red'", "a\\b",
		 WITH("'code':'Say a\\\\b\\nnow'")},
		{WITH("'code':'A big one'"), "", "big", "", WITH("'code':'A one'")},
		{WITH("'code':'A big one'"), "title", "big", "x", WITH("'code':'A x one'")},
		{WITH("'map':{'a.b':'red hat'}"), "map[\"a.b\"]", "red", "old",
		 WITH("'map':{'a.b':'old hat'}")},
	};

	check(rows, COUNT(rows));
}

static void any_other_value_is_replaced_as_a_whole(void **state)
{
	static const struct row rows[] = {
		{WITH("'kind':'Floor lamp'"), "kind", "Floor", "Desk lamp",
		 WITH("'kind':'Desk lamp'")},
		{WITH("'kind':'Floor lamp'"), "kind", "", "'Desk lamp'",
		 WITH("'kind':'Desk lamp'")},
		{WITH("'kind':'Floor lamp'"), "kind", "", "kind: 7", WITH("'kind':7")},
		{WITH("'price':4.50"), "price", "price: 4.50", "1.20", WITH("'price':1.20")},
		{WITH("'price':4.50"), "", "50", "5", WITH("'price':5")},
		{WITH("'price':4.50"), "price", "", "4.50", NULL},
		{WITH("'code':'a'"), "code", "", "007", WITH("'code':'007'")},
		{WITH("'code':'a'"), "code", "code: a", "12", WITH("'code':'12'")},
		{WITH("'code':''"), "code", "", "true", WITH("'code':'true'")},
		{WITH("'new':true"), "new", "true", "false", WITH("'new':false")},
		{WITH("'day':'2027-01-05'"), "day", "05", "2027-01-06", WITH("'day':'2027-01-06'")},
		{WITH("'note':null"), "note", "", "Fragile", WITH("'note':'Fragile'")},
		{WITH("'note':'Fragile'"), "note", "", "null", WITH("'note':null")},
	};

	check(rows, COUNT(rows));
}

static void an_empty_edit_removes_what_the_schema_does_not_need(void **state)
{
	static const struct row rows[] = {
		{TAGS("'a','b','c'"), "tags[1]", "", "", TAGS("'a','c'")},
		{TAGS("'a','b c'"), "tags[1]", "b c", "", TAGS("'a'")},
		{WITH("'price':1"), "price", "", "", TAGS("'red','tall'")},
		{WITH("'price':1"), "price", "", "null", TAGS("'red','tall'")},
		{WITH("'note':'x'"), "note", "", "", WITH("'note':null")},
		{WITH("'map':{'a':'x','b':'y'}"), "map.a", "", "", WITH("'map':{'b':'y'}")},
		{WITH("'parts':[{'name':'a','n':1},{'name':'b'}]"), "parts[0]", "", "",
		 WITH("'parts':[{'name':'b'}]")},
		{WITH("'code':'a'"), "code", "", "''", TAGS("'red','tall'")},
	};

	check(rows, COUNT(rows));
}

static void a_required_string_is_not_fixed_by_emptying_it(void **state)
{
	static const struct row rows[] = {
		{TOO_LONG, NULL, NULL, "null", NULL},
		{TOO_LONG, NULL, NULL, "", NULL},
		{TOO_LONG, NULL, NULL, "''", NULL},
		{TOO_LONG, NULL, NULL, "' '", NULL},
		{TAGS("'a'"), "title", "", "", NULL},
		{TAGS("'a'"), "title", "A lamp", "null", NULL},
		{WITH("'parts':[{'name':'a'}]"), "parts[0].name", "", "", NULL},
	};

	check(rows, COUNT(rows));
}

static void a_string_gains_no_quotation_marks_from_json(void **state)
{
	static const struct row rows[] = {
		{TOO_LONG, NULL, NULL, "'A lamp'", TAGS("'a'")},
		{TAGS("'a'"), "title", "", "'A lamp'", NULL},
		{WITH("'code':'a'"), "code", "", "'12'", WITH("'code':'12'")},
		{WITH("'note':'a'"), "note", "", "'null'", WITH("'note':'null'")},
		{WITH("'code':'a'"), "code", "", "'b' c", WITH("'code':'\\'b\\' c'")},
		{WITH("'code':'\\'a\\''"), "code", "", "'b'", WITH("'code':'\\'b\\''")},
	};

	check(rows, COUNT(rows));
}

static void items_and_members_are_added(void **state)
{
	static const struct row rows[] = {
		{TAGS("'a'"), "tags[1]", "", "['b', 'c']", TAGS("'a','b','c'")},
		{TAGS("'a'"), "tags[1]", "", "['a', 'b']", TAGS("'a','b'")},
		{TAGS("'a'"), "tags[1]", "", "b", TAGS("'a','b'")},
		{TAGS("'a'"), "tags[1]", "", "['b', ", NULL},
		{TAGS("'a'"), "tags[1]", "", "[]", NULL},
		{TAGS("'a'"), "tags[1]", "", "", NULL},
		{WITH("'new':true"), "price", "", "{'title': 'Other', 'price': 2.50}",
		 WITH("'price':2.50,'new':true")},
		{WITH("'parts':[]"), "parts[0]", "", "{'n': 1, 'name': 'a'}",
		 WITH("'parts':[{'name':'a','n':1}]")},
		{WITH("'grid':[[1]]"), "grid[1]", "", "[2, 3]", WITH("'grid':[[1],[2,3]]")},
		{WITH("'grid':[[1]]"), "grid[1]", "", "[[2], [3]]", WITH("'grid':[[1],[2],[3]]")},
	};

	check(rows, COUNT(rows));
}

/* The first span is for new items. */
static void an_issue_about_a_list_offers_each_item(void **state)
{
	static const struct row rows[] = {
		{TAGS("'a','b'"), "tags", "", "['c']", TAGS("'a','b','c'")},
		{TAGS("'a','b'"), "tags[]", "", "?|A|B", TAGS("'A','B'")},
		{TAGS("'a','b'"), "tags", "['a', 'b']", "?||?", TAGS("'b'")},
		{TAGS("'a','b'"), "tags", "", "['c']|a|", TAGS("'a','c'")},
		{TAGS("'a','b'"), "tags", "", "[]|a|b", NULL},
	};

	check(rows, COUNT(rows));
}

static void only_the_values_that_break_the_schema_are_repaired(void **state)
{
	static const struct row rows[] = {
		{WITH("'kind':'Lamps'"), NULL, NULL, "Desk lamp", WITH("'kind':'Desk lamp'")},
		{WITH("'price':'4.50'"), NULL, NULL, "4.50", WITH("'price':4.50")},
		{WITH("'code':12"), NULL, NULL, "12", WITH("'code':'12'")},
		{WITH("'code':['a']"), NULL, NULL, "a", WITH("'code':'a'")},
		{WITH("'extra':{'a':1}"), NULL, NULL, "", TAGS("'red','tall'")},
		{TAGS(""), NULL, NULL, "['a']", TAGS("'a'")},
		{TAGS("'a','b','c','d','e'"), NULL, NULL, "|", TAGS("'a','b','c'")},
		{"{'title':'A lamp','tags':'a'}", NULL, NULL, "['a']", TAGS("'a'")},
		{"{'tags':['a']}", NULL, NULL, "{'title': 'A lamp'}", TAGS("'a'")},
		{TOO_LONG, NULL, NULL, "A lamp", TAGS("'a'")},
	};

	check(rows, COUNT(rows));
}

static void the_refiner_sees_each_span_at_its_path(void **state)
{
	start(SCHEMA, double_quoted("{'title':'A\\nlamp','tags':['a'],'parts':[],'map':{'k':''}}"));
	criticize("tags", "");
	plan_refinement();

	const struct str user =
		messages_of(call_of(ROLE_REFINER, WANT_EDITS, SCHEMA_MODE_NONE)).user;

	assert_non_null(strstr(
		user.p,
		FENCED("title: \"\"\"\nA\nlamp\n\"\"\"\n"
		       "tags[0]: " MARKED("2", "a") "\n"
						    "tags +: " MARKED(
							    "1", "[]") "\n"
								       "parts: []\nmap.k: \"\"")));
	assert_non_null(strstr(user.p, "Of the spans 1, 2, edit as few"));
}

/* ---- a property ---- */

static unsigned below(unsigned *seed, unsigned n)
{
	*seed = *seed * 1103515245 + 12345;
	return (*seed >> 16) % n;
}

static void put_random(struct json_out *o, const char *key, unsigned *seed, int depth)
{
	static const char *const scalars[] = {"1.50",	 "true",	 "null",	"\"\"",
					      "\"a b\"", "\"a\\n\\nb\"", "\"{} [] é\"", "\" \""};
	static const char *const keys[] = {"a", "b.c", "", "nonce"};
	const unsigned kind = depth == 0 ? below(seed, 2) : depth == 3 ? 2 : below(seed, 4);

	if (kind >= 2) {
		json_put_raw(o, key, str_c(scalars[below(seed, COUNT(scalars))]));
		return;
	}
	json_open(o, key, kind ? '{' : '[');
	for (unsigned i = 0, n = below(seed, 4) + (depth == 0); i < n; i++)
		put_random(o, kind ? keys[i] : NULL, seed, depth + 1);
	json_close(o, kind ? '}' : ']');
}

/* The expected JSON is made by replacing bytes, without the code under test. */
static void an_edit_of_one_value_leaves_all_other_json_as_it_is(void **state)
{
	int n_tried = 0;

	for (unsigned run = 1; run <= 300; run++) {
		struct buf json = BUF(SIZE_MAX / 2);
		unsigned seed = run;

		put_random(&(struct json_out){.buf = &json}, NULL, &seed, 0);
		start("{}", arena_take(arena, &json));

		const struct json_node *root = draft_root(&history.draft[0]);
		const struct json_node *node = root + 1 + below(&seed, (unsigned)root->size - 1);
		const size_t at = (size_t)(node->json.p - root->json.p);

		if (json_node_is_container(node))
			continue;
		criticize(node->path.p, "");

		const struct draft *new = refine("New text");

		assert_non_null(new);
		assert_string_equal(draft_body(new).p,
				    arena_printf(arena, "%.*s\"New text\"%s", (int)at, root->json.p,
						 root->json.p + at + node->json.n)
					    .p);
		assert_changes_are_true(&history.draft[0], new);
		n_tried++;
	}
	assert_in_range(n_tried, 100, 300);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(a_passage_changes_only_its_words),
		cmocka_unit_test(any_other_value_is_replaced_as_a_whole),
		cmocka_unit_test(an_empty_edit_removes_what_the_schema_does_not_need),
		cmocka_unit_test(a_required_string_is_not_fixed_by_emptying_it),
		cmocka_unit_test(a_string_gains_no_quotation_marks_from_json),
		cmocka_unit_test(items_and_members_are_added),
		cmocka_unit_test(an_issue_about_a_list_offers_each_item),
		cmocka_unit_test(only_the_values_that_break_the_schema_are_repaired),
		cmocka_unit_test(the_refiner_sees_each_span_at_its_path),
		cmocka_unit_test(an_edit_of_one_value_leaves_all_other_json_as_it_is),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
