#include "loop/profile.h"

#include "config/member.h"
#include "loop/cost.h"
#include "loop/prompt.h"
#include "loop/stakes.h"
#include "loop/tool.h"
#include "profile_rules.h"

#define TOKENS_MAX INT64_C(1000000000)
#define MICRO_USD_MAX INT64_C(1000000000000)
#define DAY_MS INT64_C(86400000)

enum { VERSION = 1 };
enum { MODELS_JSON_BYTES_MAX = 16 << 20 };

/* By the values of their enums; NULL at the end. */
static const char *const mode_names[] = {"oneshot", "critic_refiner", "reflect", NULL};
static const char *const critique_names[] = {"json", "plain_issues", NULL};
static const char *const events_names[] = {"outcome", "drafts", NULL};

/* clang-format off */
static const struct member price_fields[] = {
	INT(price, cache_write, 0, MICRO_USD_MAX),
	INT(price, cached, 0, MICRO_USD_MAX),
	INT(price, in, 0, MICRO_USD_MAX),
	INT(price, out, 0, MICRO_USD_MAX),
	FIELD(INTEGER, "over_prompt_tokens", AT(price, over_prompt_tokens), RANGE(0, TOKENS_MAX), .optional = true),
	INT(price, valid_from_ms, 0, INT64_MAX),
	{.key = NULL},
};
static const struct member model_fields[] = {
	STRING(model, id),
	STRING(model, name),
	STRING(model, provider),
	INT(model, max_output_tokens, 1, TOKENS_MAX),
	INT(model, temperature_milli, 0, 2000),
	INT(model, timeout_ms, 1, DAY_MS),
	INT(model, tokens_per_kb, 1, 100000),
	FIELD(TEXT, "max_tokens_field", AT(model, max_tokens_field), .words = max_tokens_names),
	ENUM(model, sampling, sampling_names),
	ENUM(model, schema_mode, schema_mode_names),
	FIELD(WIRE, "wire", AT(model, wire)),
	FIELD(TEXT, "thinking", AT(model, thinking), .nullable = true),
	FIELD(WORD, "tier", AT(model, tier), .words = tier_names, .optional = true),
	ALONE("flex_price_percent"),
	ALONE("prices"),
	{.key = NULL},
};
static const struct member limits_fields[] = {
	INT(limits, active_ms, 1, DAY_MS),
	INT(limits, iterations, 1, ITERATIONS_MAX),
	INT(limits, micro_usd, 1, MICRO_USD_MAX),
	INT(limits, tokens, 1, TOKENS_MAX),
	{.key = NULL},
};
#define EACH_ROLE(most, ...) \
	FIELD(INTEGER, "generator", OF(GENERATOR, int64_t), RANGE(1, most), __VA_ARGS__), \
	FIELD(INTEGER, "critic", OF(CRITIC, int64_t), RANGE(1, most), __VA_ARGS__), \
	FIELD(INTEGER, "refiner", OF(REFINER, int64_t), RANGE(1, most), __VA_ARGS__), {.key = NULL}
static const struct member output_fields[] = {EACH_ROLE(TOKENS_MAX, .optional = false)};
static const struct member profile_fields[] = {
	STRING(profile, name),
	ALONE("labels"),
	ENUM(profile, mode, mode_names),
	ENUM(profile, stakes, stakes_names),
	FIELD(WORD, "critique", AT(profile, critique), .words = critique_names, .optional = true),
	FIELD(WORD, "events", AT(profile, events), .words = events_names, .optional = true),
	INT(profile, pass_score, 0, 100),
	INT(profile, score_max, 10, 100),
	INT(profile, severity_threshold, 1, 5),
	FIELD(INTEGER, "candidates", AT(profile, candidates), RANGE(1, CANDIDATES_MAX), .optional = true),
	FIELD(INTEGER, "undo_seconds", AT(profile, undo_seconds), RANGE(0, DAY_MS / 1000), .nullable = true, .optional = true),
	FIELD(INTEGER, "gate_permille", AT(profile, gate_permille), RANGE(0, 1000), .nullable = true),
	ALONE("categories"), ALONE("checks"), ALONE("cite_sources"), ALONE("constraints"), ALONE("fields"), ALONE("limits"),
	ALONE("models"), ALONE("output_tokens"), ALONE("prompts"), ALONE("stakes_rules"), ALONE("tools"), ALONE("version"),
	{.key = NULL},
};
static const struct member label_fields[] = {
	STRING(name_label, name),
	FIELD(TEXT, "en", AT(name_label, text[LANG_EN]), .optional = true),
	FIELD(TEXT, "ja", AT(name_label, text[LANG_JA]), .optional = true),
	{.key = NULL},
};
static const struct member role_fields[] = {ALONE("generator"), ALONE("critic"), ALONE("refiner"), {.key = NULL}};
static const struct member language_fields[] = {ALONE("en"), ALONE("ja"), {.key = NULL}};
static const struct member prompt_fields[] = {
	FIELD(TEXT, "generator", OF(GENERATOR, struct str)),
	FIELD(TEXT, "critic", OF(CRITIC, struct str)),
	FIELD(TEXT, "refiner", OF(REFINER, struct str)),
	ALONE("rubric"), ALONE("approach_1"), ALONE("approach_2"), ALONE("compare"),
	{.key = NULL},
};
/* Beside them where there are two candidates. */
static const struct member candidate_fields[] = {
	FIELD(TEXT, "approach_1", AT(candidate_texts, approach[0])),
	FIELD(TEXT, "approach_2", AT(candidate_texts, approach[1])),
	STRING(candidate_texts, compare),
	{.key = NULL},
};
static const struct member flex_price_field = INT(model, flex_price_percent, 1, 100);
static const struct member rubric_field = FIELD(TEXT, "rubric", .offset = 0);
static const struct member version_field = FIELD(INTEGER, "version", RANGE(VERSION, VERSION));
/* clang-format on */

/* --- models --- */

static void read_prices(const struct reader *r, const struct json *o, struct model *out)
{
	const struct json *array = member_array(r, o, "prices", 1, &out->n_price);
	struct price *price = arena_array(r->a, struct price, out->n_price);

	for (int i = 0; i < out->n_price; i++) {
		const struct json *item = json_item(array, (size_t)i);
		if (json_kind(item) != JSON_OBJECT) {
			REFUSE(r, "prices[%d]: give an object", i);
			continue;
		}
		members_read(&PART(r, "prices[%d].", i), item, price_fields, &price[i]);
		if (!price_follows(i > 0 ? &price[i - 1] : NULL, &price[i]))
			REFUSE(r,
			       "prices[%d].valid_from_ms: not after the row before; order the rows "
			       "by time, then by over_prompt_tokens from 0",
			       i);
	}
	out->price = price;
	if (out->tier == TIER_FLEX)
		member_read(r, o, &flex_price_field, out);
}

/* In mode oneshot nobody but the generator needs a model: null leaves the row empty. */
static void read_models(const struct reader *r, const struct json *o, struct profile *out)
{
	const struct json *models = member_object(r, o, "models", role_fields, NULL);

	for (int i = 0; models && i < N_ROLES; i++) {
		const struct json *row = json_get(models, role_names[i]);
		const struct reader part = PART(r, "models.%s.", role_names[i]);
		if (json_kind(row) == JSON_OBJECT) {
			members_read(&part, row, model_fields, &out->model[i]);
			read_prices(&part, row, &out->model[i]);
		} else if (!row || json_kind(row) != JSON_NULL || out->mode != MODE_ONESHOT ||
			   i == ROLE_GENERATOR) {
			member_unfit(&PART(r, "%s.", "models"), models, role_names[i],
				     "a model row");
		}
	}
}

void model_put(struct json_out *o, const char *key, const struct model *m)
{
	json_open(o, key, '{');
	members_put(o, model_fields, m);
	if (m->tier == TIER_FLEX)
		json_put_int(o, flex_price_field.key, m->flex_price_percent);
	json_open(o, "prices", '[');
	for (int i = 0; i < m->n_price; i++) {
		json_open(o, NULL, '{');
		members_put(o, price_fields, &m->price[i]);
		json_close(o, '}');
	}
	json_close(o, ']');
	json_close(o, '}');
}

struct str role_models_json(struct arena *a, const struct model model[N_ROLES])
{
	struct buf text = BUF(MODELS_JSON_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_open(&o, NULL, '{');
	for (int role = 0; role < N_ROLES; role++)
		if (model[role].name.p)
			model_put(&o, role_names[role], &model[role]);
	json_close(&o, '}');
	return arena_take(a, &text);
}

const struct model *role_models_read(struct arena *a, struct str json)
{
	struct faults faults = {.tell = NULL};
	const struct reader r = {a, &faults, ""};
	struct model *model = arena_array(a, struct model, N_ROLES);
	struct json *root;
	struct err err;

	if (json_read(json, &root, &err) != JSON_FINE)
		return NULL;
	for (int role = 0; role < N_ROLES; role++) {
		const struct json *row = json_get(root, role_names[role]);
		if (json_kind(row) != JSON_OBJECT)
			continue;
		members_read(&r, row, model_fields, &model[role]);
		read_prices(&r, row, &model[role]);
	}
	json_free(root);
	return faults.n ? NULL : model;
}

/* --- prompts --- */

/* A template that does not show what is worked on would have it judged or fixed unseen. @name: its key. */
static void check_template(const struct reader *r, const char *name, struct str text,
			   const char *const *must_show)
{
	struct err err;

	if (prompt_check(text, &err) != ST_OK) {
		REFUSE(r, "%s: %s", name, err.text);
		return;
	}
	for (; *must_show; must_show++) {
		if (str_find(text, str_c(*must_show), 0) < 0)
			REFUSE(r, "%s: %s is not shown; put it where the role shall read it", name,
			       *must_show);
	}
}

static void read_candidates(const struct reader *r, const struct json *texts,
			    struct candidate_texts *out)
{
	static const char *const shown[] = {"{{draft}}", "{{other}}", NULL};

	for (const struct member *f = candidate_fields; f->key; f++)
		member_read(r, texts, f, out);
	if (out->compare.p)
		check_template(r, "compare", out->compare, shown);
	if (out->approach[0].p && str_eq(str_trim(out->approach[0]), str_trim(out->approach[1])))
		REFUSE(r, "%s: the same as approach_1; let them differ, or the candidates will not",
		       "approach_2");
}

static void read_prompts(const struct reader *r, const struct json *o, struct profile *out)
{
	static const char *const shown[N_ROLES][6] = {
		[ROLE_GENERATOR] = {"{{task}}", "{{constraints}}"},
		[ROLE_CRITIC] = {"{{draft}}", "{{constraints}}", "{{rubric}}"},
		[ROLE_REFINER] = {"{{draft}}", "{{issues}}"},
	};
	const struct json *prompts = member_object(r, o, "prompts", language_fields, NULL);

	for (int lang = 0; prompts && lang < N_LANGUAGES; lang++) {
		const char *name = language_names[lang];
		const struct json *texts = member_object(&PART(r, "%s.", "prompts"), prompts, name,
							 prompt_fields, out->prompt[lang]);
		struct reader part = PART(r, "prompts.%s.", name);
		if (!texts)
			continue;
		member_read(&part, texts, &rubric_field, &out->rubric[lang]);
		for (int role = 0; role < N_ROLES; role++) {
			if (out->prompt[lang][role].p)
				check_template(&part, role_names[role], out->prompt[lang][role],
					       shown[role]);
		}
		if (out->candidates > 1)
			read_candidates(&part, texts, &out->candidate[lang]);
	}
}

/* --- the whole --- */

static void read_checks(const struct reader *r, const struct json *o, struct profile *out)
{
	const struct json *array = member_array(r, o, "checks", 0, &out->n_check);
	struct err err;

	if (out->n_check > CHECKS_MAX) {
		REFUSE(r, "checks: more than %d; put terms of one kind into one check", CHECKS_MAX);
		return;
	}
	struct check *check = arena_array(r->a, struct check, out->n_check);
	for (int i = 0; i < out->n_check; i++) {
		if (check_read(r->a, json_item(array, (size_t)i), &check[i], &err) != ST_OK)
			REFUSE(r, "checks[%d]: %s", i, err.text);
		if (check[i].name.p && str_row(check[i].name, check, i))
			REFUSE(r, "checks[%d].name: \"%.*s\" is taken; give each check its own", i,
			       STR_ARG(check[i].name));
	}
	out->check = check;
}

static void read_labels(const struct reader *r, const struct json *o, struct profile *out)
{
	const struct json *array = member_array(r, o, "labels", 0, &out->n_label);
	struct name_label *label = arena_array(r->a, struct name_label, out->n_label);

	for (int i = 0; i < out->n_label; i++)
		members_read(&PART(r, "labels[%d].", i), json_item(array, (size_t)i), label_fields,
			     &label[i]);
	out->label = label;
}

static void read_all(const struct reader *r, const struct json *o, struct profile *out)
{
	const int n_before = r->faults->n;
	int64_t version;

	member_read(r, o, &version_field, &version);
	members_read(r, o, profile_fields, out);
	out->candidates = out->candidates ? out->candidates : 1;
	out->gate = json_kind(json_get(o, "gate_permille")) == JSON_INT;
	(void)member_object(r, o, "limits", limits_fields, &out->limits);
	(void)member_object(r, o, "output_tokens", output_fields, out->output_tokens);
	if (json_get(o, "cite_sources") && !json_get_bool(o, "cite_sources", &out->cite_sources))
		member_unfit(r, o, "cite_sources", "true or false");
	read_models(r, o, out);
	read_prompts(r, o, out);
	out->category = member_texts(r, o, "categories", 1, &out->n_category);
	out->constraint = member_texts(r, o, "constraints", 0, &out->n_constraint);
	if (json_get(o, "fields"))
		out->field = member_texts(r, o, "fields", 1, &out->n_field);
	if (json_get(o, "labels"))
		read_labels(r, o, out);
	read_checks(r, o, out);
	out->stakes_rule = stakes_rules_read(r->a, json_get(o, "stakes_rules"), &out->n_stakes_rule,
					     r->faults);
	out->tool = tools_read(r->a, json_get(o, "tools"), &out->n_tool, r->faults);
	if (r->faults->n == n_before)
		profile_check_fields(r, out);
	if (r->faults->n == n_before)
		profile_check_rules(r, o, out);
}

/* Another text of the same meaning would have another hash. */
static bool is_canonical(const struct json *root, struct str text)
{
	struct buf canonical = BUF(text.n);

	bool fine = json_canonical(root, &canonical) == ST_OK && str_eq(buf_view(&canonical), text);
	buf_release(&canonical);
	return fine;
}

const struct profile *profile_read(struct arena *a, struct str canonical_json,
				   struct faults *faults)
{
	const struct reader r = {a, faults, ""};
	const int n_before = faults->n;
	struct profile *profile = arena_array(a, struct profile, 1);
	struct json *root;
	struct err err;

	if (json_read(canonical_json, &root, &err) != JSON_FINE) {
		faults_add(faults, NULL, "%s", err.text);
		return NULL;
	}
	if (!is_canonical(root, canonical_json))
		faults_add(
			faults, NULL,
			"the text is not canonical JSON: keys sorted, no white space, integers only");
	else if (json_kind(root) != JSON_OBJECT)
		faults_add(faults, NULL, "a profile is a JSON object");
	else
		read_all(&r, root, profile);
	json_free(root);
	if (faults->n > n_before)
		return NULL;
	profile->json = arena_str(a, canonical_json);
	sha256(profile->json, profile->sha);
	return profile;
}
