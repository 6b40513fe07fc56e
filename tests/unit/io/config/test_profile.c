/*
 * tests/unit/io/config/test_profile.c - reading a profile from its stored JSON, and the constraints
 * between its keys.
 */
#include "common.h"
#include "golden.h"
#include "io/config/profile.h"
#include "io/llm/api/api.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define MODEL(id, name)                                                                                                 \
	"{\"api\":\"openai\",\"id\":\"" id                                                                              \
	"\",\"max_output_tokens\":4096,\"max_tokens_field\":\"max_tokens\",\"name\":\"" name "\","                      \
	"\"prices\":[{\"cache_write\":3750000,\"cached\":300000,\"in\":3000000,\"out\":15000000,\"valid_from_ms\":0}]," \
	"\"provider\":\"sim\",\"schema_mode\":\"json_schema\","                                                         \
	"\"temperature_milli\":700,\"thinking\":null,\"timeout_ms\":60000,\"tokens_per_kb\":400}"
#define PROMPTS(rubric)                                                                            \
	"{\"critic\":\"C {{rubric}}\\n--- user ---\\n{{constraints}} {{draft}}\","                 \
	"\"generator\":\"G\\n--- user ---\\n{{task}} {{constraints}}\","                           \
	"\"refiner\":\"R\\n--- user ---\\n{{draft}} {{issues}}\","                                 \
	"\"repair\":\"F\\n--- user ---\\n{{issues}} {{draft}}\",\"rubric\":\"" rubric "\"}"

static const char whole[] =
	"{\"categories\":[\"fact\",\"tone\"],\"checks\":[{\"max\":9,\"min\":1,\"name\":\"length\",\"type\":\"words\"}],"
	"\"constraints\":[\"Be kind.\"],\"gate_permille\":900,"
	"\"limits\":{\"max_active_ms\":30000,\"max_cost_micro_usd\":200000,\"max_refinements\":1,\"max_repairs\":3,\"max_total_tokens\":50000},"
	"\"max_output_tokens\":{\"critic\":800,\"generator\":1200,\"refiner\":1300},"
	"\"mode\":\"critic_refiner\",\"models\":{\"critic\":" MODEL("c-1", "cheap") ",\"generator\":" MODEL(
		"g-1",
		"strong") ",\"refiner\":" MODEL("g-1",
						"strong") "},\"name\":\"customer-email\","
							  "\"pass_score\":80,"
							  "\"prompts\":{\"en\":" PROMPTS("5: wrong") ",\"ja\":" PROMPTS(
								  "5: 誤り") "},\"score_max\":100,"
									     "\"severity_threshold\":3,\"stakes\":\"low\",\"version\":1}";

/* Returns the whole profile with the first @from replaced by @to. */
static struct str with(struct arena *a, const char *from, const char *to)
{
	struct str text = STR_OF(whole);
	int64_t at = str_find(text, str_c(from), 0);

	if (at < 0)
		fail_msg("the profile has no %s", from);
	struct str rest = str_sub(text, (size_t)at + strlen(from), text.n);
	return arena_printf(a, "%.*s%s%.*s", (int)at, text.p, to, STR_ARG(rest));
}

static const struct profile *read_good(struct arena *a, struct str text)
{
	struct diagnostics errors = {.report = NULL};
	const struct profile *p = profile_read(a, text, &errors);

	if (!p)
		fail_msg("%s", errors.first.text);
	return p;
}

/* Asserts that the change causes one error, which names @key unless that is NULL. */
static void refused(struct arena *a, const char *from, const char *to, const char *key)
{
	struct diagnostics errors = {.report = NULL};

	assert_null(profile_read(a, with(a, from, to), &errors));
	assert_int_equal(errors.n, 1);
	if (key && !str_starts(str_c(errors.first.text), arena_printf(a, "%s: ", key).p))
		fail_msg("'%s' is not about %s", errors.first.text, key);
	golden_add(arena_printf(a, "%s becomes %s", from, *to ? to : "nothing").p,
		   errors.first.text);
}

static void a_profile_is_read_whole(void **state)
{
	const struct profile *p = read_good(*state, STR_OF(whole));
	const struct model *critic = &p->model[ROLE_CRITIC];

	assert_str(p->name, "customer-email");
	assert_str(p->json, whole);
	assert_int_equal(p->mode, MODE_CRITIC_REFINER);
	assert_int_equal(p->limits.max_repairs, 3);
	assert_int_equal(p->limits.max_refinements, 1);
	assert_int_equal(p->limits.max_total_tokens, 50000);
	assert_int_equal(p->limits.max_cost_micro_usd, 200000);
	assert_int_equal(p->limits.max_active_ms, 30000);
	assert_int_equal(p->severity_threshold, 3);
	assert_int_equal(p->pass_score, 80);
	assert_int_equal(p->score_max, 100);
	assert_true(p->gate);
	assert_int_equal(p->gate_permille, 900);
	assert_int_equal(p->stakes, STAKES_LOW);
	assert_int_equal(p->max_output_tokens[ROLE_GENERATOR], 1200);
	assert_int_equal(p->max_output_tokens[ROLE_CRITIC], 800);
	assert_int_equal(p->max_output_tokens[ROLE_REFINER], 1300);
	assert_int_equal(p->n_category, 2);
	assert_str(p->category[1], "tone");
	assert_int_equal(p->n_constraint, 1);
	assert_str(localized_text(p->constraint, str_c(NULL)), "Be kind.");
	assert_int_equal(p->n_check, 1);
	assert_str(p->check[0].name, "length");
	assert_str(p->prompt[LANG_EN][ROLE_GENERATOR], "G\n--- user ---\n{{task}} {{constraints}}");
	assert_str(p->repair_prompt[LANG_JA], "F\n--- user ---\n{{issues}} {{draft}}");
	assert_str(p->rubric[LANG_JA], "5: 誤り");
	assert_str(critic->name, "cheap");
	assert_str(critic->id, "c-1");
	assert_str(critic->provider, "sim");
	assert_ptr_equal(critic->api, llm_api_named(STR_OF("openai")));
	assert_int_equal(critic->tokens_per_kb, 400);
	assert_int_equal(critic->max_output_tokens, 4096);
	assert_int_equal(critic->timeout_ms, 60000);
	assert_int_equal(critic->temperature_milli, 700);
	assert_int_equal(critic->schema_mode, SCHEMA_MODE_JSON_SCHEMA);
	assert_str(critic->max_tokens_field, "max_tokens");
	assert_null(critic->thinking.p);
	assert_int_equal(critic->n_price, 1);
	assert_int_equal(critic->price[0].in, 3000000);
	assert_int_equal(critic->price[0].cached, 300000);
	assert_int_equal(critic->price[0].out, 15000000);
	assert_int_equal(critic->price[0].cache_write, 3750000);
}

static void the_hash_is_of_the_text(void **state)
{
	uint8_t sha[SHA_BYTES];

	sha256(STR_OF(whole), sha);
	assert_memory_equal(read_good(*state, STR_OF(whole))->sha, sha, SHA_BYTES);
}

static void nothing_is_borrowed_from_the_text(void **state)
{
	char *text = strdup(whole);
	const struct profile *p = read_good(*state, str_c(text));

	memset(text, 'x', sizeof(whole) - 1);
	free(text);
	assert_str(p->model[ROLE_GENERATOR].id, "g-1");
	assert_str(p->json, whole);
}

#define THINKING(json) with(*state, "\"thinking\":null", "\"thinking\":" json)

static void unset_values_are_null(void **state)
{
	const struct profile *p =
		read_good(*state, with(*state, "\"gate_permille\":900", "\"gate_permille\":null"));

	assert_false(p->gate);
}

static void reasoning_may_exceed_the_tokens_of_the_text(void **state)
{
	const struct profile *p = read_good(*state, THINKING("\"2000\""));

	assert_int_equal(model_thinking_tokens(&p->model[ROLE_CRITIC]), 2000);
	assert_int_equal(model_thinking_tokens(&p->model[ROLE_GENERATOR]), -1);
}

/* A different encoding of the profile would change its hash. */
static void only_canonical_text_is_a_profile(void **state)
{

	refused(*state, "{\"categories\"", "{ \"categories\"", NULL);
	refused(*state, "\"pass_score\":80", "\"pass_score\":80.0", NULL);
	refused(*state, "\"Be kind.\"", "\"Be \\u006bind.\"", NULL);
	refused(*state, "\"max\":9,\"min\":1", "\"min\":1,\"max\":9", NULL);
	refused(*state, "\"max\":9,\"min\":1", "\"max\":9,\"max\":9", NULL);
	assert_null(profile_read(*state, STR_OF(""), &(struct diagnostics){.report = NULL}));
	assert_null(profile_read(*state, STR_OF("[]"), &(struct diagnostics){.report = NULL}));
}

/* pass_score is always out of 100, so 8 would mean 0.8 out of 10 and every draft would pass. */
static void a_bar_on_the_scale_of_ten_is_refused(void **state)
{
	const struct str ten = with(*state, "\"score_max\":100", "\"score_max\":10");
	const size_t at = (size_t)str_find(ten, STR_OF("0,\"prompts\""), 0);
	const struct str eight = arena_printf(*state, "%.*s%.*s", STR_ARG(str_sub(ten, 0, at)),
					      STR_ARG(str_sub(ten, at + 1, ten.n)));
	struct diagnostics errors = {.report = NULL};

	assert_non_null(profile_read(*state, ten, &errors));
	assert_null(profile_read(*state, eight, &errors));
	golden_add("pass_score 8 with score_max 10", errors.first.text);
}

static void an_error_names_its_path_and_fix(void **state)
{
	static const struct {
		const char *from, *to, *key;
	} cases[] = {
		{"\"version\":1", "\"version\":2", "version"},
		{"\"stakes\":\"low\"", "\"stakes\":\"mid\"", "stakes"},
		{"\"score_max\":100", "\"score_max\":50", "score_max"},
		{"\"version\":1", "\"version\":1,\"zebra\":1", "zebra"},
		{"\"name\":\"customer-email\"", "\"name\":\"a b\"", "name"},
		{"\"mode\":\"critic_refiner\"", "\"mode\":\"reflex\"", "mode"},
		{"\"gate_permille\":900", "\"gate_permille\":1001", "gate_permille"},
		{",\"version\":1", "", "version"},
		{"\"max_refinements\":1", "\"max_refinements\":5", "limits.max_refinements"},
		{"\"max_repairs\":3", "\"max_repairs\":5", "limits.max_repairs"},
		{"\"max_total_tokens\":50000", "\"max_total_tokens\":0", "limits.max_total_tokens"},
		{"\"max_cost_micro_usd\":200000", "\"max_cost_micro_usd\":null",
		 "limits.max_cost_micro_usd"},
		{"\"max_total_tokens\":50000", "\"max_total_tokens\":50000,\"usd\":1",
		 "limits.usd"},
		{"\"fact\",", "\"\",", "categories[0]"},
		{"[\"fact\",\"tone\"]", "[]", "categories"},
		{"[\"Be kind.\"]", "[7]", "constraints[0]"},
		{"\"type\":\"words\"", "\"type\":\"sords\"", "checks[0].type"},
		{"{\"max\":9,", "{\"max\":9,\"name\":\"length\",\"type\":\"words\"},{\"max\":9,",
		 "checks[1]"},
		{"\"critic\":800", "\"critic\":0", "max_output_tokens.critic"},
		{"\"models\":{\"critic\":" MODEL("c-1", "cheap"), "\"models\":{\"critic\":null",
		 "models.critic"},
		{"\"id\":\"c-1\",", "", "models.critic.id"},
		{"\"id\":\"c-1\",", "\"has\":1,\"id\":\"c-1\",", "models.critic.has"},
		{"\"temperature_milli\":700", "\"temperature_milli\":2001",
		 "models.critic.temperature_milli"},
		{"\"api\":\"openai\"", "\"api\":\"gopher\"", "models.critic.api"},
		{"\"max_tokens\"", "\"tokens\"", "models.critic.max_tokens_field"},
		{"[{\"cache_write\":3750000,\"cached\":300000,\"in\":3000000,\"out\":15000000,\"valid_from_ms\":0}]",
		 "[]", "models.critic.prices"},
		{"\"in\":3000000,", "", "models.critic.prices[0].in"},
		{"\"valid_from_ms\":0}",
		 "\"valid_from_ms\":0},{\"cache_write\":1,\"cached\":1,\"in\":1,\"out\":1,\"valid_from_ms\":0}",
		 "models.critic.prices[1]"},
		{"{{rubric}}", "{{rubrik}} {{rubric}}", "prompts.en.critic"},
		{"{{rubric}}", "", "prompts.en.critic"},
		{"{{draft}} {{issues}}", "{{draft}}", "prompts.en.refiner"},
		{"{{issues}} {{draft}}", "{{draft}}", "prompts.en.repair"},
		{"\"rubric\":\"5: 誤り\"", "\"rubric\":\"\"", "prompts.ja.rubric"},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		refused(*state, cases[i].from, cases[i].to, cases[i].key);
}

/* Scale, schema, prompt and parser must agree, or the profile is rejected. */
static void the_critics_settings_must_agree(void **state)
{
	static const struct {
		const char *from, *to, *key;
	} cases[] = {
		{"\"mode\":\"critic_refiner\"", "\"mode\":\"reflect\"", "models"},
		{"\"constraints\":[\"Be kind.\"]", "\"constraints\":[],\"critique\":\"yaml\"",
		 "critique"},
		{"\"fact\",\"tone\"", "\"fact\",\"fact\"", "categories[1]"},
		{"C {{rubric}}", "0 to 10 {{rubric}}", "prompts.en.critic"},
		{"C {{rubric}}", "0-10 {{rubric}}", "prompts.en.critic"},
		{"C {{rubric}}", "0〜10 {{rubric}}", "prompts.en.critic"},
		{"C {{rubric}}", "0 から 10 {{rubric}}", "prompts.en.critic"},
		{"C {{rubric}}", "out of 10 {{rubric}}", "prompts.en.critic"},
		{"C {{rubric}}", "8/10 {{rubric}}", "prompts.en.critic"},
	};

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		refused(*state, cases[i].from, cases[i].to, cases[i].key);
}

/* A critic can cite sources only if it sees them and its response has a member for them. */
static void only_a_critic_that_sees_sources_cites_them(void **state)
{
	static const char plain[] = "\"constraints\":[\"Be kind.\"]",
			  cite[] = "\"cite_sources\":true,\"constraints\":[],\"critique\":\"json\"",
			  shown[] = "{{constraints}} {{draft}}";
	struct str text = with(*state, plain, cite);
	struct diagnostics errors = {.report = NULL};

	assert_false(read_good(*state, STR_OF(whole))->cite_sources);
	refused(*state, plain, "\"cite_sources\":1,\"constraints\":[]", "cite_sources");
	assert_null(profile_read(*state, text, &errors));
	assert_int_equal(errors.n, N_LANGUAGES);
	golden_add(cite, errors.first.text);
	for (const char *at; (at = strstr(text.p, shown));)
		text = arena_printf(*state, "%.*s{{constraints}} {{sources}} {{draft}}%s",
				    (int)(at - text.p), text.p, at + strlen(shown));
	assert_true(read_good(*state, text)->cite_sources);
	memcpy(strstr(text.p, "\"json\",\"gate"), "\"text\"", strlen("\"text\""));
	assert_null(profile_read(*state, text, &errors));
}

static void checks_are_a_hundred_at_most(void **state)
{
	struct buf checks = BUF(16 << 10);

	for (int i = 0; i < 99; i++)
		buf_printf(&checks, "{\"name\":\"c%d\",\"type\":\"json\"},", i);
	buf_puts(&checks, "{\"max\":9,");
	(void)read_good(*state, with(*state, "{\"max\":9,", checks.p));
	buf_puts(&checks, "\"name\":\"c\",\"type\":\"words\"},{\"max\":9,");
	refused(*state, "{\"max\":9,", checks.p, "checks");
	buf_release(&checks);
}

static void parts_have_names_that_prompts_and_checks_know(void **state)
{
#define GATE "\"gate_permille\""
	const struct profile *p =
		read_good(*state, with(*state, GATE, "\"fields\":[\"text\"]," GATE));

	assert_int_equal(p->n_field, 1);
	assert_true(str_is(p->field[0], "text"));
	refused(*state, GATE, "\"fields\":[]," GATE, "fields");
	refused(*state, GATE, "\"fields\":[\"a\",\"a\"]," GATE, "fields[1]");
	refused(*state, GATE, "\"fields\":[\"A\"]," GATE, "fields[0]");
	refused(*state, GATE, "\"fields\":[\"nonce\"]," GATE, "fields[0]");
	refused(*state, GATE, "\"fields\":[\"confidence\"]," GATE, "fields[0]");
	refused(*state, "{\"max\":9,", "{\"field\":\"body\",\"max\":9,", "checks[0].field");
#undef GATE
}

static void the_critic_is_another_model_than_the_generator(void **state)
{
	refused(*state, "\"c-1\"", "\"g-1\"", "models.critic.id");
}

static void in_mode_reflect_one_model_plays_all_roles(void **state)
{
	struct arena *a = *state;
	struct str text = with(a, "\"c-1\"", "\"g-1\"");
	const char *mode = strstr(text.p, "critic_refiner");
	struct str reflects = arena_printf(a, "%.*sreflect%s", (int)(mode - text.p), text.p,
					   mode + strlen("critic_refiner"));

	assert_int_equal(read_good(a, reflects)->mode, MODE_REFLECT);
}

static void the_first_output_cap_must_fit_the_model(void **state)
{
	refused(*state, "\"refiner\":1300", "\"refiner\":4097", "max_output_tokens.refiner");
	(void)read_good(*state, with(*state, "\"refiner\":1300", "\"refiner\":4096"));
}

static void oneshot_needs_no_critic_and_no_refiner(void **state)
{
	struct str text =
		with(*state, "\"critic_refiner\",\"models\":{\"critic\":" MODEL("c-1", "cheap"),
		     "\"oneshot\",\"models\":{\"critic\":null");
	const struct profile *p = read_good(*state, text);

	assert_int_equal(p->mode, MODE_ONESHOT);
	assert_null(p->model[ROLE_CRITIC].id.p);
	assert_str(p->model[ROLE_GENERATOR].id, "g-1");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		ARENA_TEST(a_profile_is_read_whole),
		ARENA_TEST(the_hash_is_of_the_text),
		ARENA_TEST(nothing_is_borrowed_from_the_text),
		ARENA_TEST(unset_values_are_null),
		ARENA_TEST(reasoning_may_exceed_the_tokens_of_the_text),
		ARENA_TEST(only_canonical_text_is_a_profile),
		ARENA_TEST(a_bar_on_the_scale_of_ten_is_refused),
		ARENA_TEST(an_error_names_its_path_and_fix),
		ARENA_TEST(the_critics_settings_must_agree),
		ARENA_TEST(only_a_critic_that_sees_sources_cites_them),
		ARENA_TEST(checks_are_a_hundred_at_most),
		ARENA_TEST(parts_have_names_that_prompts_and_checks_know),
		ARENA_TEST(the_critic_is_another_model_than_the_generator),
		ARENA_TEST(in_mode_reflect_one_model_plays_all_roles),
		ARENA_TEST(the_first_output_cap_must_fit_the_model),
		ARENA_TEST(oneshot_needs_no_critic_and_no_refiner),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
