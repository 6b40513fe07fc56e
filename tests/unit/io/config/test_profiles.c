/*
 * tests/unit/io/config/test_profiles.c - loading profiles from YAML files: defaults, errors,
 * versions and prompts.
 */
#include "io/config/profile_keys.h"
#include "note_fixture.h"

static void the_shipped_profile_is_fine(void **state)
{
	settings.directory = "config";
	struct profiles *profiles = open_all();
	struct err err;
	const struct profile *p = profiles_named(profiles, STR_OF("customer-email"), &err);
	assert_non_null(p);
	assert_ptr_equal(profiles_at(profiles, 0), p);
	assert_null(profiles_named(profiles, STR_OF("customer-emial"), &err));
	golden_add("the profile customer-emial", err.text);
	assert_true(str_is(p->model[ROLE_REFINER].name, "drafting"));
	assert_true(str_is(p->model[ROLE_CRITIC].name, "critiquing"));
	assert_true(p->n_check > 0 && p->n_constraint > 0);
	profiles_free(profiles);
}

/* Workers run jobs from the stored text, so it must contain everything in the file. */
static void a_stored_version_is_read_back_exactly(void **state)
{
	struct field_reader r = {.a = a, .errors = &(struct diagnostics){.report = keep_error}};
	const struct profile *of_file;

	settings.directory = "config";
	struct profiles *profiles = open_all();
	for (int i = 0; (of_file = profiles_at(profiles, i)); i++) {
		const struct profile *stored = profile_read(a, of_file->json, r.errors);

		assert_string_equal(errors, "");
		assert_memory_equal(stored->sha, of_file->sha, SHA_BYTES);
		assert_int_equal(stored->n_check, of_file->n_check);
		struct profile_keys again = {.profile = *stored, .version = 1};
		assert_true(profile_write_version(&r, NULL, &again));
		assert_string_equal(again.profile.json.p, of_file->json.p);
	}
	profiles_free(profiles);
}

static void a_price_that_follows_from_the_highest_is_read_back(void **state)
{
	run("rm draftmill.yaml && echo '{providers: {p: }, models: {m: {id: m, provider: p, prices: "
	    "[{valid_from: 2026-01-01, input_usd_per_mtok: 10000, output_usd_per_mtok: 1}]}}}' "
	    ">draftmill.yaml");
	read_settings(NULL, 0);
	run("echo '{mode: oneshot, models: {generator: m}, limits: {max_cost_usd: 0.000001}, "
	    "categories: [fact]}' >profiles/note.yaml");
	struct profiles *profiles = open_all();
	assert_non_null(profile_read(a, profiles_at(profiles, 0)->json, &(struct diagnostics){0}));
	profiles_free(profiles);
}

static void a_role_may_have_another_prompt(void **state)
{
	struct profiles *profiles = open_note("prompts:\n  critic: critic-sources\n");
	const struct profile *p = profiles_at(profiles, 0);

	assert_true(is_prompt(p->prompt[LANG_EN][ROLE_CRITIC], "en/critic-sources"));
	assert_true(is_prompt(p->prompt[LANG_JA][ROLE_CRITIC], "ja/critic-sources"));
	assert_true(is_prompt(p->prompt[LANG_EN][ROLE_GENERATOR], "en/generator"));
	profiles_free(profiles);
	assert_error("prompts:\n  critic: ../critic\n", 9, "prompts.critic");
	assert_error("prompts:\n  critc: critic\n", 9, "prompts.critc");
	write_note("prompts:\n  critic: no-such\n");
	assert_int_equal(count_errors(), 2); /* in each language */
}

static void what_is_left_out_has_its_default(void **state)
{
	struct profiles *profiles = open_note("");
	const struct profile *p = profiles_named(profiles, STR_OF("note"), NULL);

	assert_int_equal(p->mode, MODE_CRITIC_REFINER);
	assert_int_equal(p->limits.max_repairs, 2);
	assert_int_equal(p->limits.max_refinements, 2);
	assert_int_equal(p->limits.max_total_tokens, 50000);
	assert_int_equal(p->limits.max_cost_micro_usd, 100000);
	assert_int_equal(p->limits.max_active_ms, 240000);
	assert_int_equal(p->pass_score, 80);
	assert_int_equal(p->severity_threshold, 3);
	assert_int_equal(p->stakes, STAKES_NORMAL);
	assert_false(p->gate);
	assert_int_equal(p->n_tool + p->n_stakes_rule, 0);
	assert_int_equal(p->n_check, 3);
	for (int i = 0; i < p->n_check; i++)
		assert_true(p->check[i].is_default && p->check[i].is_narrow);
	profiles_free(profiles);
}

static void scalars_have_the_type_of_their_key(void **state)
{
	struct profiles *profiles =
		open_note("confidence_gate: 0.9\n"
			  "constraints: [42, true]\n"
			  "checks:\n"
			  "  - {name: short, type: words, max: 300, hard: false}\n"
			  "  - {name: year, type: forbidden, terms: [\"2025\"]}\n");
	const struct profile *p = profiles_named(profiles, STR_OF("note"), NULL);

	assert_true(p->gate);
	assert_int_equal(p->gate_permille, 900);
	assert_true(str_is(p->constraint[0].translation->text, "42"));
	assert_true(str_is(p->constraint[1].translation->text, "true"));
	assert_true(p->check[2].is_default);
	assert_false(p->check[0].hard);
	assert_true(p->check[1].hard);
	profiles_free(profiles);
}

static void model_rows_and_prompts_are_written_out(void **state)
{
	struct profiles *profiles = open_note("");
	const struct profile *p = profiles_named(profiles, STR_OF("note"), NULL);
	const struct model *row = settings_model(&settings, STR_OF("critiquing"));

	assert_true(str_eq(p->model[ROLE_CRITIC].id, row->id));
	assert_true(str_eq(p->model[ROLE_CRITIC].thinking, row->thinking));
	assert_int_equal(p->model[ROLE_CRITIC].temperature_milli, row->temperature_milli);
	assert_int_equal(p->model[ROLE_CRITIC].schema_mode, row->schema_mode);
	assert_int_equal(p->model[ROLE_CRITIC].price[0].out, row->price[0].out);
	assert_int_equal(p->model[ROLE_CRITIC].price[0].valid_from_ms, row->price[0].valid_from_ms);
	assert_true(p->prompt[LANG_JA][ROLE_CRITIC].n > 0);
	assert_true(p->rubric[LANG_EN].n > 0);
	profiles_free(profiles);
}

/* Reads settings in which the critic's model is retired on @day. */
static void read_retirement_date(const char *day)
{
	read_settings(&(struct flag){"models.critiquing.retirement_date", day}, 1);
}

static void a_model_past_its_retirement_date_is_refused_where_it_is_used(void **state)
{
	read_retirement_date("2026-01-01");
	assert_error("", 4, "models.critic");
	read_retirement_date("9000-01-01");
	profiles_free(open_note(""));
}

static void a_version_depends_on_content_not_on_layout(void **state)
{
	struct profiles *plain = open_note("constraints: [Be kind.]\n");
	struct profiles *spelled =
		open_note("# kindness\npass_score: 80\nconstraints:\n  - Be kind.\n");
	struct profiles *other = open_note("constraints: [Be brief.]\n");

	assert_memory_equal(profiles_at(plain, 0)->sha, profiles_at(spelled, 0)->sha, SHA_BYTES);
	assert_memory_not_equal(profiles_at(plain, 0)->sha, profiles_at(other, 0)->sha, SHA_BYTES);
	profiles_free(plain);
	profiles_free(spelled);
	profiles_free(other);
}

static struct profiles *open_with_extra_body(const char *json)
{
	const struct flag flags[] = {{"models.drafting.extra_body", "{}"},
				     {"models.critiquing.extra_body", json}};

	read_settings(flags, 2);
	return open_note("");
}

static void extra_body_is_part_of_a_version_that_has_one(void **state)
{
	struct profiles *empty = open_with_extra_body("{}");
	struct profiles *some = open_with_extra_body("{\"top_p\": 0.9, \"a\": null}");
	const struct profile *stored =
		profile_read(a, profiles_at(some, 0)->json, &(struct diagnostics){0});

	assert_false(str_has(profiles_at(empty, 0)->json, "extra_body"));
	assert_memory_equal(stored->sha, profiles_at(some, 0)->sha, SHA_BYTES);
	assert_string_equal(stored->model[ROLE_CRITIC].extra_body.p, "{\"a\":null,\"top_p\":0.9}");
	profiles_free(empty);
	profiles_free(some);
}

static void in_mode_oneshot_a_critic_is_not_needed(void **state)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	fputs("name: note\nmode: oneshot\nmodels: {generator: drafting}\nlimits: {max_cost_usd: 0.000001}\n"
	      "categories: [fact]\n",
	      f);
	assert_int_equal(fclose(f), 0);
	struct profiles *profiles = open_all();
	assert_null(profiles_at(profiles, 0)->model[ROLE_CRITIC].id.p);
	profiles_free(profiles);
}

static void errors_have_file_line_and_fix(void **state)
{
	assert_error("severity_treshold: 2\n", 8, "severity_treshold");
	assert_error("max_output_tokens:\n  critc: 900\n", 9, "max_output_tokens.critc");
	assert_error("mode: fast\n", 8, "mode");
	assert_error("stakes: normal\npass_score: high\n", 9, "pass_score");
	assert_error("constraints: Be kind.\n", 8, "constraints");
	assert_error("stakes: [high]\n", 8, "stakes");
	assert_error("checks:\n"
		     "  - name: short\n"
		     "    type: words\n"
		     "    max: 9\n"
		     "  - name: long\n"
		     "    type: wrds\n",
		     13, "checks[1].type");
}

static void all_errors_of_a_profile_are_reported(void **state)
{
	write_note("severity_treshold: 2\nstakes: mid\npass_score: 101\n"
		   "limits: {max_total_tokens: 0}\nchecks:\n  - {name: a, type: wrds}\n");
	assert_int_equal(count_errors(), 1); /* a second key `limits` is a duplicate */
	write_note("severity_treshold: 2\nstakes: mid\npass_score: 101\n"
		   "max_output_tokens: {critic: 0}\nchecks:\n  - {name: a, type: wrds}\n");
	assert_int_equal(count_errors(), 5);
	assert_non_null(strstr(errors, "note.yaml:9: stakes: "));
	assert_non_null(strstr(errors, "note.yaml:10: pass_score: "));
	assert_non_null(strstr(errors, "note.yaml:11: max_output_tokens.critic: "));
	assert_non_null(strstr(errors, "note.yaml:13: checks[0].type: "));
}

static void a_profile_bears_the_name_of_its_file(void **state)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	fputs("mode: oneshot\nname: letter\nmodels: {generator: drafting}\nlimits: {max_cost_usd: 0.000001}\n"
	      "categories: [fact]\n",
	      f);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(count_errors(), 1);
	golden_add("name: letter", errors);
}

static void a_profile_is_a_map(void **state)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	fputs("- name: note\n", f);
	assert_int_equal(fclose(f), 0);
	assert_int_equal(count_errors(), 1);
	golden_add("- name: note", errors);
}

static void models_must_exist_and_the_critic_be_another(void **state)
{
	const struct model *model = settings.model;

	settings.model = (const struct model[]){model[0]};
	settings.n_model = 1;
	assert_error("", 4, "models.critic");
}

/* An alias is another entry for the same model. It may have another provider, or a dated name. */
static void no_alias_makes_the_generator_its_own_critic(void **state)
{
	static const char *const id[] = {"gpt-6.2-sol", "openai/gpt-6.2-sol", "GPT-6.2-Sol",
					 "gpt-6.2-sol-2026-11-05"};
	const struct model *model = settings.model;

	for (size_t i = 0; i < sizeof(id) / sizeof(id[0]); i++) {
		struct model same[2] = {model[0], model[1]};
		same[0].id = str_c(id[0]);
		same[1].id = str_c(id[i]);
		same[1].provider = STR_OF("elsewhere");
		settings.model = same;
		settings.n_model = 2;
		assert_error("", 4, "models.critic.id");
	}
	settings.model = model;
}

static void missing_profiles_are_named(void **state)
{
	assert_int_equal(count_errors(), 1);
	golden_add("an empty directory", errors);
	settings.directory = "/nowhere";
	assert_int_equal(count_errors(), 1);
	golden_add("a missing directory", errors);
}

static void loading_one_profile_ignores_the_others(void **state)
{
	struct diagnostics f = {.report = keep_error};
	struct err err;

	errors[0] = '\0';
	write_note("pass_scor: 90\n");
	run("sed 's/note/fine/; $d' profiles/note.yaml >profiles/fine.yaml; echo - >profiles/list.yaml");
	assert_null(profiles_open(&settings, "note", &f));
	assert_int_equal(f.n, 1);
	assert_non_null(strstr(errors, "/profiles/note.yaml:8: pass_scor: "));
	struct profiles *profiles = profiles_open(&settings, "fine", &f);
	assert_non_null(profiles);
	assert_int_equal(f.n, 1);
	assert_ptr_equal(profiles_at(profiles, 0), profiles_named(profiles, STR_OF("fine"), &err));
	assert_null(profiles_at(profiles, 1));
	assert_null(profiles_named(profiles, STR_OF("note"), &err)); /* a job may request it */
	assert_non_null(strstr(err.text, "/profiles/note.yaml:8: pass_scor: "));
	profiles_free(profiles);
}

static void a_pinned_profile_outlives_its_file(void **state)
{
	struct profiles *before = open_note("pass_score: 90\n");
	struct profiles *after = open_note("pass_score: 70\n");
	const struct profile *old = profiles_at(before, 0), *pinned, *again;
	struct err err;

	assert_int_equal(profiles_pinned(after, old->sha, old->json, &pinned, &err), ST_OK);
	assert_int_equal(pinned->pass_score, 90);
	assert_ptr_not_equal(pinned, old);
	assert_int_equal(profiles_pinned(after, old->sha, old->json, &again, &err), ST_OK);
	assert_ptr_equal(again, pinned);
	assert_int_equal(
		profiles_pinned(after, profiles_at(after, 0)->sha, STR_OF("unread"), &again, &err),
		ST_OK);
	assert_ptr_equal(again, profiles_at(after, 0));

	uint8_t wrong[SHA_BYTES] = {1};
	assert_int_equal(profiles_pinned(after, wrong, old->json, &again, &err), ST_INVALID);
	assert_int_equal(profiles_pinned(after, wrong, STR_OF("{}"), &again, &err), ST_INVALID);
	profiles_free(before);
	profiles_free(after);
}

static void changed_files_are_taken_when_they_stand_still(void **state)
{
	struct profiles *profiles = open_note("pass_score: 90\n");
	struct diagnostics f = {.report = keep_error};

	write_note("pass_score: 7\n"); /* half written */
	assert_false(profiles_refresh(profiles, &f));
	write_note("pass_score: 70\n");
	assert_false(profiles_refresh(profiles, &f));
	assert_true(profiles_refresh(profiles, &f));
	const struct profile *second = profiles_at(profiles, 0);

	write_note("pass_score: 7O\n");
	assert_false(profiles_refresh(profiles, &f));
	assert_true(profiles_refresh(profiles, &f));
	assert_non_null(strstr(f.first.text, "note.yaml:8: pass_score"));
	assert_false(profiles_refresh(profiles, &f)); /* an error is reported once */
	assert_ptr_equal(profiles_at(profiles, 0), second);

	write_note("pass_score: 60\n");
	assert_false(profiles_refresh(profiles, &f));
	assert_true(profiles_refresh(profiles, &f));
	assert_int_equal(profiles_at(profiles, 0)->pass_score, 60);
	assert_int_equal(second->pass_score, 70); /* a running job may still use it */
	profiles_free(profiles);
}

/* ---- the rubric cannot be changed ---- */

static void no_key_of_a_profile_replaces_the_rubric(void **state)
{
	assert_error("rubric: mine\n", 8, "rubric");
	assert_error("prompts: {rubric: critic}\n", 8, "prompts.rubric");
	assert_error(ARMS ", prompts: {rubric: critic}}\n", 10, "arm b: prompts.rubric");
	write_note("prompts: {critic: generator}\n"); /* a prompt cannot omit it either */
	assert_int_not_equal(count_errors(), 0);
	golden_add("prompts: {critic: generator}", errors);
}

static void a_damaged_prompt_file_is_named(void **state)
{
	static const char *const cases[] = {
		"printf '\\351' >>en/critic.txt",
		"printf '\\0' >>en/critic.txt",
		"sed -i 2d ja/rubric.txt",
		": >en/approach-1.txt",
	};

	write_note("candidates: 2\n");
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		run(arena_printf(
			    a,
			    "rm -r prompts && cp -r $OLDPWD/config/prompts . && cd prompts && %s",
			    cases[i])
			    .p);
		assert_int_equal(count_errors(), 1);
		golden_add(cases[i], errors);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(the_shipped_profile_is_fine),
		TEST(a_stored_version_is_read_back_exactly),
		TEST(a_price_that_follows_from_the_highest_is_read_back),
		TEST(a_role_may_have_another_prompt),
		TEST(what_is_left_out_has_its_default),
		TEST(scalars_have_the_type_of_their_key),
		TEST(model_rows_and_prompts_are_written_out),
		TEST(a_model_past_its_retirement_date_is_refused_where_it_is_used),
		TEST(a_version_depends_on_content_not_on_layout),
		TEST(extra_body_is_part_of_a_version_that_has_one),
		TEST(in_mode_oneshot_a_critic_is_not_needed),
		TEST(errors_have_file_line_and_fix),
		TEST(all_errors_of_a_profile_are_reported),
		TEST(a_profile_bears_the_name_of_its_file),
		TEST(a_profile_is_a_map),
		TEST(models_must_exist_and_the_critic_be_another),
		TEST(no_alias_makes_the_generator_its_own_critic),
		TEST(missing_profiles_are_named),
		TEST(loading_one_profile_ignores_the_others),
		TEST(a_pinned_profile_outlives_its_file),
		TEST(changed_files_are_taken_when_they_stand_still),
		TEST(no_key_of_a_profile_replaces_the_rubric),
		TEST(a_damaged_prompt_file_is_named),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
