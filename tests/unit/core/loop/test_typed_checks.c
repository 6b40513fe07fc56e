/*
 * tests/unit/core/loop/test_typed_checks.c - where checks place their failures in a typed draft,
 * and how stakes rules, edits and defects read one.
 */
#include "common.h"
#include "history_fixture.h"

#include "core/job/output.h"
#include "core/job/stakes.h"
#include "core/job/variables.h"
#include "core/loop/failed_checks.h"

#define SCHEMA                                                                                     \
	"{'type': 'object', 'properties': {'title': {'type': 'string'},"                           \
	" 'bullets': {'type': 'array', 'items': {'type': 'string'}},"                              \
	" 'tags': {'type': 'array', 'items': {'enum': ['sale', 'hazard']}},"                       \
	" 'price': {'type': ['number', 'null']}, 'rating': {'type': 'integer'},"                   \
	" 'net': {'anyOf': [{'type': 'number'}, {'type': 'string'}]},"                             \
	" 'lateFee': {'type': 'string'}, 'deposit': {'type': 'number'},"                           \
	" 'deposit_days': {'type': 'number'}, 'mark': {'enum': ['\\u001f']},"                      \
	" 'safe': {'type': 'boolean'},"                                                            \
	" 'specs': {'type': 'array', 'items': {'type': 'object', 'properties':"                    \
	"  {'name': {'type': 'string'}, 'note': {'type': 'string'}}}},"                            \
	" 'meta': {'type': 'object', 'additionalProperties': {'type': 'string'}}}}"

static void start(const char *keys, const char *job_patch)
{
	const struct str patch = double_quoted(arena_printf(arena, "{%s}", keys).p);

	/* A stored profile has its schema as a string. */
	start_job(arena_printf(arena, "{\"output_schema\": %s, %s",
			       json_quote(arena, double_quoted(SCHEMA)).p, patch.p + 1)
			  .p,
		  job_patch);
}

static struct answer answer_of(const char *json)
{
	return answer_of_json(arena, profile.schema, double_quoted(json));
}

static struct draft checked(const char *json)
{
	const struct answer answer = answer_of(json);
	struct draft draft = draft_of_answer(&answer);

	history_check_draft(&history, &draft);
	return draft;
}

/* Returns "path=words" for each span of the first check, or "all of path" if it is not local. */
static const char *flagged(const struct draft *draft)
{
	const struct json_node *root = draft->field->node;
	const struct check_result *r = draft->result;
	struct buf list = BUF(1000);

	if (r->status != CHECK_FAILED)
		return check_status_names[r->status];
	if (!r->local)
		buf_printf(&list, "all of %s", json_node_at(root, r->at)->path.p);
	for (int i = 0; i < r->n_span; i++)
		buf_printf(&list, "%s%s=%.*s", i ? "|" : "",
			   json_node_at(root, r->span[i].at)->path.p,
			   STR_ARG(span_text(draft->text, r->span[i])));
	return arena_take(arena, &list).p;
}

static void failures_lie_in_their_values(void **state)
{
	static const struct {
		const char *check, *draft, *flagged;
	} cases[] = {
		{"'words', 'max': 1, 'field': 'bullets[]'", "{'bullets': ['a b', 'c', 'd e']}",
		 "bullets[0]=a b|bullets[2]=d e"},
		{"'words', 'min': 1, 'field': 'title'", "{'title': ''}", "title=\"\""},
		{"'words', 'max': 1, 'field': 'bullets'", "{'bullets': ['a', 'b']}",
		 "all of bullets"},
		{"'words', 'max': 1", "{'title': 'a', 'bullets': ['b']}", "all of "},
		{"'words', 'max': 1", "{'title': 'a', 'tags': ['sale'], 'price': 1}", "passed"},
		{"'words', 'max': 1, 'field': 'specs[]'",
		 "{'specs': [{'name': 'a'}, {'name': 'a b'}]}", "all of specs[1]"},
		{"'words', 'max': 1, 'field': 'specs[]'",
		 "{'specs': [{'name': 'a b'}, {'name': 'a b'}]}", "all of specs"},
		{"'regex', 'pattern': 'b\\\\s+c', 'match': false", "{'bullets': ['a b', 'c d']}",
		 "bullets[0]=b|bullets[1]=c"},
		{"'forbidden', 'terms': ['x']", "{'title': 'a x', 'meta': {'x': 'x b'}}",
		 "title=x|meta.x=x"},
		{"'must_include', 'values': ['x'], 'field': 'specs[].note'",
		 "{'specs': [{'note': 'x'}, {'name': 'x'}, {'note': 'y'}]}",
		 "specs[1]=}|specs[2].note=y"},
		{"'must_include', 'values': ['sale'], 'field': 'tags'", "{'tags': ['sale']}",
		 "passed"},
		{"'must_include', 'values': ['sale']", "{'tags': ['sale']}", "all of "},
		{"'language'", "{'price': 1}", "passed"},
		{"'language'", "{'title': 'Lamp'}", "skipped"},
		{"'grounding', 'derived': 'never', 'field': 'bullets[]'",
		 "{'bullets': ['a 5', 'b 6'], 'price': -1.50}", "bullets[0]=5|bullets[1]=6"},
		{"'grounding', 'derived': 'never'", "{'price': -1.50}", "price=-1.50"},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		start(arena_printf(arena, "'checks': [{'name': 'c', 'type': %s}]", cases[i].check)
			      .p,
		      "{}");
		const struct draft draft = checked(cases[i].draft);

		assert_string_equal(flagged(&draft), cases[i].flagged);
	}
}

static void each_item_has_its_instruction_and_its_distance(void **state)
{
	start("'checks': [{'name': 'c', 'type': 'regex', 'pattern': 'x', 'field': 'meta[]'},"
	      " {'name': 'd', 'type': 'words', 'max': 1, 'field': 'bullets[]'}]",
	      "{}");
	const struct draft two =
		checked("{'bullets': ['a b', 'c d'], 'meta': {'Eve': 'a', 'b': 'a'}}");
	const struct draft one =
		checked("{'bullets': ['a', 'c d'], 'meta': {'Eve': 'a', 'b': 'x'}}");

	assert_true(one.result[0].distance < two.result[0].distance);
	assert_true(one.result[1].distance < two.result[1].distance);
	assert_true(str_has(two.result[1].span_instructions.text[1], "bullets[1]"));
	assert_true(str_has(one.result[1].detail, "bullets[1]"));
	assert_false(str_has(two.result[0].instruction, "Eve"));
	assert_false(str_has(two.result[0].detail, "Eve"));
}

static void only_people_are_told_how_to_exempt(void **state)
{
	struct buf rule = BUF(1000);

	start("'checks': [{'name': 'g', 'type': 'grounding', 'derived': 'never',"
	      " 'except_fields': ['rating']}]",
	      "{}");
	const struct draft draft = checked("{'price': 3, 'rating': 4}");

	assert_true(str_has(draft.result->detail, "except_fields: [\"price\"]"));
	assert_false(str_has(draft.result->instruction, "except_fields"));
	check_rule(profile.check, &(struct rule_context){&job.spec}, &rule);
	assert_true(str_ends(arena_take(arena, &rule), STR_OF("not apply to \"rating\".")));
}

static void a_number_is_proven_by_its_formula_in_any_language(void **state)
{
	static const struct calculation half = {STR("1.299"), STR("2598 / 2 / 1000")};

	start("'checks': [{'name': 'g', 'type': 'grounding'}]",
	      "{'language': 'de', 'task': '2598 g in 2 Teilen'}");
	for (int is_wrong = 0; is_wrong < 2; is_wrong++) {
		const struct calculation item = {half.figure,
						 is_wrong ? STR_OF("2598 / 2") : half.formula};
		struct answer answer = answer_of("{'price': 1.299}");

		answer.calculations = (struct calculations){true, &item, 1};
		struct draft draft = draft_of_answer(&answer);

		draft.calculations = answer.calculations;
		history_check_draft(&history, &draft);
		assert_string_equal(flagged(&draft), is_wrong ? "price=1.299" : "passed");
		assert_int_equal(draft.figures.figure->formula.p == NULL, is_wrong);
	}
}

static void an_invented_number_fails_although_there_is_a_critic(void **state)
{
	static const struct {
		const char *lenient, *draft, *flagged;
	} cases[] = {
		{"false", "{'price': 139, 'rating': 3}", "price=139|rating=3"},
		{"false", "{'price': 0, 'rating': 4}", "passed"},
		{"true", "{'price': 39, 'rating': 3}", "price=39"},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		start(arena_printf(arena,
				   "'checks': [{'name': 'g', 'type': 'grounding', 'lenient': %s}]",
				   cases[i].lenient)
			      .p,
		      "{'task': 'It costs $149, and is rated 4/5.'}");
		const struct answer answer = answer_of(cases[i].draft);
		struct draft draft = draft_of_answer(&answer);

		draft.calculations.are_required = true;
		history_check_draft(&history, &draft);
		assert_string_equal(flagged(&draft), cases[i].flagged);
		assert_true(draft.result->status == CHECK_PASSED ||
			    str_has(draft.result->detail, "except_fields"));
	}
}

static void a_string_keeps_its_minus_sign(void **state)
{
	static const struct {
		const char *task, *draft, *flagged;
	} cases[] = {
		{"It is -$12.30.", "{'title': '-$12.30'}", "passed"},
		{"It is -$12.30.", "{'title': 'Due', 'bullets': ['a', '−$12.30 left']}", "passed"},
		{"It is -$12.30.", "{'title': '$12.30'}", "title=$12.30"},
		{"It is $12.30.", "{'title': '-$12.30'}", "title=-$12.30"},
		{"It is $12.30.", "{'bullets': ['$12.30', '-$12.30']}", "bullets[1]=-$12.30"},
		{"It is 12.30 €.", "{'title': '−12.30 €'}", "title=−12.30 €"},
		{"It is 15%.", "{'title': '-15%'}", "title=-15%"},
		{"It is 120.", "{'net': '-120'}", "net=-120"},
		/* bullets */
		{"It is $12.30.", "{'title': '- $12.30'}", "passed"},
		{"It is $12.30 or $5.", "{'title': '-$12.30 now\\n\\n-$5 later'}", "passed"},
		/* the job's own sign begins a line or a quoted value */
		{"Balance:\\n-$12.30", "{'title': '-$12.30'}", "passed"},
		{"balance=-$12.30", "{'title': '-$12.30'}", "passed"},
	};

	for (size_t i = 0; i < 2 * COUNT(cases); i++) {
		start(arena_printf(
			      arena,
			      "'format': '%s',"
			      " 'checks': [{'name': 'g', 'type': 'grounding', 'derived': 'never'}]",
			      i % 2 ? "markdown" : "text")
			      .p,
		      arena_printf(arena, "{'task': '%s'}", cases[i / 2].task).p);
		const struct draft draft = checked(cases[i / 2].draft);

		assert_string_equal(flagged(&draft), cases[i / 2].flagged);
	}
	assert_int_equal(checked("{'title': '**-$5.10**'}").figures.figure->span.n,
			 strlen("-$5.10"));
	start("'checks': [{'name': 'r', 'type': 'regex', 'field': 'title', 'pattern': '^-'}]",
	      "{}");
	assert_int_equal(checked("{'title': '-$12.30'}").n_failed, 0);
}

static void a_negative_string_may_be_computed_or_supplied(void **state)
{
	static const struct calculation item = {STR("-$12.30"), STR("$20.00 - $32.30")};
	static const char *const jobs[] = {"{'task': '$20.00 less $32.30'}",
					   "{'task': 'Fix.', 'draft': {'title': '-$12.30'}}"};

	for (int is_supplied = 0; is_supplied < 2; is_supplied++) {
		start("'checks': [{'name': 'g', 'type': 'grounding'}]", jobs[is_supplied]);
		const struct answer answer = answer_of("{'title': '-$12.30'}");
		struct draft draft = draft_of_answer(&answer);

		draft.calculations = (struct calculations){true, &item, .n = !is_supplied};
		history_check_draft(&history, &draft);
		assert_string_equal(flagged(&draft), "passed");
	}
}

static void a_decimal_in_a_string_is_read_as_json_in_any_language(void **state)
{
	start("'format': 'markdown',"
	      " 'checks': [{'name': 'g', 'type': 'grounding', 'derived': 'never'}]",
	      "{'language': 'de', 'task': 'Es kostet 1.299,00 € oder 77,90 €.'}");
	assert_int_equal(checked("{'net': '77.90'}").n_failed, 0);
	assert_int_equal(checked("{'net': '1299'}").n_failed, 0);
	assert_int_equal(checked("{'net': 'unknown'}").n_failed, 0);
	assert_int_equal(checked("{'net': '1.299'}").n_failed, 1);
}

static bool is_releasable(const char *json)
{
	const struct answer answer = answer_of(json);
	const bool has_defect = output_find_defect(arena, &profile, &job, &answer).field.p;
	struct err err;

	assert_int_equal(output_may_release(&profile, &job, &answer, &err), !has_defect);
	return !has_defect;
}

static void no_string_or_key_controls_the_display(void **state)
{
	start("'checks': []", "{}");
	assert_true(is_releasable("{'title': 'a\\tb\\r\\nc\\f', 'mark': '\\u001f'}"));
	assert_true(is_releasable("{'title': '\\u2067שלום\\u2069\\u200f 👩\\u200d💻'}"));
	assert_false(is_releasable("{'title': 'a\\u001b[2J'}"));
	assert_false(is_releasable("{'bullets': ['a', 'b\\u009b1A']}"));
	assert_false(is_releasable("{'specs': [{'name': 'a\\b'}]}"));
	assert_false(is_releasable("{'title': '\\u202e054$\\u202c'}"));
	assert_false(is_releasable("{'bullets': ['\\u2067a', 'b\\u2069']}"));
	assert_false(is_releasable("{'meta': {'a\\u202e': 'b'}}"));
}

static void start_email(const char *required, const char *keys)
{
	const struct str schema =
		arena_printf(arena,
			     "{'type': 'object', 'required': [%s], 'properties':"
			     " {'subject': {'type': 'string'}, 'body': {'type': 'string'}}}",
			     required);

	start_job(arena_printf(arena, "{\"output_schema\": %s, %s}",
			       json_quote(arena, double_quoted(schema.p)).p, double_quoted(keys).p)
			  .p,
		  "{}");
}

static void an_email_has_a_subject_and_a_body(void **state)
{
	start_email("'body'", "'checks': []"); /* a record that is no email */
	assert_true(is_releasable("{'body': ''}"));
	start_email("'subject', 'body'", "'checks': []");
	assert_true(is_releasable("{'subject': 'Hi', 'body': 'Thanks.'}"));
	assert_false(is_releasable("{'subject': 'Hi', 'body': ''}"));
	assert_false(is_releasable("{'subject': 'Hi', 'body': ' \\n\\u200b'}"));
	assert_false(is_releasable("{'subject': '', 'body': 'Thanks.'}"));
}

static void a_reviewer_confirms_a_new_price_but_no_judgment(void **state)
{
	static const struct {
		const char *edit, *asked;
	} cases[] = {
		{"{'price': 49.90, 'rating': 500}", ""},
		{"{'title': 'Neu', 'price': 1299, 'rating': 4}", ""},
		{"{'title': 'Neu', 'price': 1.299, 'rating': 4}", "1.299"},
		{"{'price': 39, 'rating': 4}", "39"},
		{"{'title': 'Nur 39,90 €', 'price': 49.9}", "39,90 €"},
		{"{'title': 'Die Gebühr beträgt 25.', 'price': 49.9}", "25"},
		{"{'bullets': ['Hotline: 555 0100'], 'price': 49.9}", "555 0100"},
		{"{'title': 'Gebühr', 'bullets': ['25'], 'price': 49.9}", ""},
		{"{'price': 49.9, 'lateFee': '25'}", "25"},
		{"{'price': 49.9, 'deposit': 25, 'deposit_days': 14}", "25"},
		{"{'title': '-49,90 €', 'price': 49.9}", "-49,90 €"},
	};

	start("'format': 'markdown',"
	      " 'checks': [{'name': 'g', 'type': 'grounding', 'except_fields': ['rating']}]",
	      "{'language': 'de', 'task': 'Preis 49,90 €, früher 1.299,00 €.'}");
	for (size_t i = 0; i < COUNT(cases); i++) {
		const struct answer draft = answer_of("{'price': 49.9, 'rating': 4}");
		const struct answer edit = answer_of(cases[i].edit);
		const struct draft_figures all =
			failed_checks_of_edit(arena, &profile, &job, &draft, &edit).figures;
		struct buf asked = BUF(1000);

		for (int k = 0; k < all.n; k++)
			if (all.figure[k].needs_confirmation)
				buf_str(&asked, span_text(edit.text, all.figure[k].span));
		assert_string_equal(arena_take(arena, &asked).p, cases[i].asked);
	}
}

static void a_rewrite_loses_a_number_by_its_value(void **state)
{
	start("'checks': []", "{'language': 'de'}");
	const struct draft before = checked("{'price': 1.299, 'rating': 1e3}");
	struct draft after = checked("{'price': 1299, 'rating': 1000}");

	history_note_losses(&history, &before, &after);
	assert_int_equal(after.n_lost, 1);
	assert_true(str_is(after.lost[0], "1.299"));
}

static void stakes_rules_test_each_value(void **state)
{
	static const struct {
		const char *rule, *high, *normal;
	} cases[] = {
		{"'price', 'at_least': '1000'", "{'price': 1e3}", "{'price': 1.299}"},
		{"'price', 'at_most': '0'", "{'price': -5}", "{'price': null}"},
		{"'price', 'at_least': '5'", "{'price': 1e300}", "{}"},
		{"'price', 'one_of': ['5']", "{'price': 5.0}", "{'price': 5.5}"},
		{"'price', 'empty': true", "{'price': null}", "{'price': 0}"},
		{"'safe', 'none_of': ['true']", "{}", "{'safe': true}"},
		{"'safe', 'one_of': ['false']", "{'safe': false}", "{}"},
		{"'tags[]', 'one_of': ['hazard']", "{'tags': ['sale', 'hazard']}", "{'tags': []}"},
		{"'tags[]', 'none_of': ['sale']", "{'tags': ['sale', 'hazard']}", "{}"},
		{"'tags', 'one_of': ['hazard']", "{'tags': ['sale', 'hazard']}", "{'tags': []}"},
		{"'tags', 'empty': true", "{'tags': []}", "{'tags': ['sale']}"},
		{"'specs[].note', 'empty': true", "{'specs': [{'note': 'a'}, {}]}",
		 "{'specs': [{'note': 'a'}]}"},
		{"'title', 'one_of': ['stop']", "{'title': '**Stop**'}", "{'title': 'Go'}"},
	};

	for (size_t i = 0; i < COUNT(cases); i++) {
		start(arena_printf(arena,
				   "'format': 'markdown',"
				   " 'stakes_rules': [{'stakes': 'high', 'field': %s}]",
				   cases[i].rule)
			      .p,
		      "{'language': 'de'}");
		const struct answer high = answer_of(cases[i].high);
		const struct answer normal = answer_of(cases[i].normal);

		if (stakes_of_draft(&job, &profile, &high) != STAKES_HIGH ||
		    stakes_of_draft(&job, &profile, &normal) != STAKES_NORMAL)
			fail_msg("%s", cases[i].rule);
	}
}

static void nothing_releases_a_mask_or_a_broken_schema(void **state)
{
	struct err err;

	start("'checks': [{'name': 'schema', 'type': 'words', 'max': 9}]", "{}");
	const struct answer valid = answer_of("{'rating': 1}"),
			    broken = answer_of("{'rating': 'a'}");
	const struct answer in_value = answer_of("{'bullets': ['a', '" PRIVACY_MASK "']}");
	const struct answer in_key = answer_of("{'meta': {'" PRIVACY_MASK "': 'a'}}");

	assert_true(output_may_release(&profile, &job, &valid, &err));
	assert_false(output_may_release(&profile, &job, &broken, &err));
	assert_string_equal(checked("{}").result[1].check->name.p, "schema-2");
	job.is_masked = true;
	assert_null(output_find_defect(arena, &profile, &job, &valid).field.p);
	assert_non_null(output_find_defect(arena, &profile, &job, &in_value).field.p);
	assert_non_null(output_find_defect(arena, &profile, &job, &in_key).field.p);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(failures_lie_in_their_values),
		cmocka_unit_test(each_item_has_its_instruction_and_its_distance),
		cmocka_unit_test(only_people_are_told_how_to_exempt),
		cmocka_unit_test(a_number_is_proven_by_its_formula_in_any_language),
		cmocka_unit_test(an_invented_number_fails_although_there_is_a_critic),
		cmocka_unit_test(a_string_keeps_its_minus_sign),
		cmocka_unit_test(a_negative_string_may_be_computed_or_supplied),
		cmocka_unit_test(a_decimal_in_a_string_is_read_as_json_in_any_language),
		cmocka_unit_test(no_string_or_key_controls_the_display),
		cmocka_unit_test(an_email_has_a_subject_and_a_body),
		cmocka_unit_test(a_reviewer_confirms_a_new_price_but_no_judgment),
		cmocka_unit_test(a_rewrite_loses_a_number_by_its_value),
		cmocka_unit_test(stakes_rules_test_each_value),
		cmocka_unit_test(nothing_releases_a_mask_or_a_broken_schema),
	};

	return cmocka_run_group_tests(tests, fixture_start, fixture_stop);
}
