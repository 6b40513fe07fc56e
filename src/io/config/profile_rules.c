/*
 * io/config/profile_rules.c - validates that a profile's models, prompts, fields and score scale
 * are consistent with each other. The same rules apply to files and stored versions.
 */
#include "io/config/profile_keys.h"

#include "core/job/model.h"
#include "core/job/selection.h"
#include "core/job/stakes.h"
#include "core/loop/prompt.h"
#include "mapping/input.h"

#include <stdio.h>

enum { SHOWN_MAX = 3 }; /* the variables that one template must use */

static void check_models(struct field_reader *r, const struct node *root, const struct profile *p)
{
	const struct model *generator = &p->model[ROLE_GENERATOR], *critic = &p->model[ROLE_CRITIC];

	for (int role = 0; role < N_ROLES; role++) {
		const struct model *model = &p->model[role];

		if (!model->id.p && profile_has_role(p, role)) {
			field_reject(r, root, arena_printf(r->a, "models.%s", role_names[role]).p,
				     "missing; set a model, or set mode: repair");
			return;
		}
		if (model->id.p && p->max_output_tokens[role] > model->max_output_tokens)
			field_reject(r, root,
				     arena_printf(r->a, "max_output_tokens.%s", role_names[role]).p,
				     "exceeds the model's max_output_tokens; expected at most %lld",
				     (long long)model->max_output_tokens);
	}
	if (p->mode == MODE_CRITIC_REFINER && model_same(critic, generator))
		field_reject(r, root, "models.critic.id",
			     "the generator's model may not judge its own drafts; give the critic "
			     "another one, or set `models: {generator: %.*s}` and `mode: reflect`",
			     STR_ARG(generator->name));
	if (p->mode == MODE_REFLECT && (!str_eq(critic->id, generator->id) ||
					!str_eq(p->model[ROLE_REFINER].id, generator->id)))
		field_reject(r, root, "models",
			     "in mode reflect one model plays all roles; name the generator alone");
}

/* @field is what item @i of the profile's @list refers to, and may be absent. */
static void check_field_exists(struct field_reader *r, const struct node *root,
			       const struct profile *p, const char *list, int i, struct str field)
{
	struct err err;

	if (field.p && p->schema) {
		if (!path_is_in_schema(p->schema, field, &err))
			field_reject(r, node_item(node_get(root, str_c(list)), i), "field", "%s",
				     err.text);
		return;
	}
	if (field.p && profile_fixes(p, field))
		field_reject(r, node_item(node_get(root, str_c(list)), i), "field",
			     "template.%s is the whole field, so no draft has it; remove this "
			     "item, or add {{%s}} to that template",
			     field.p, field.p);
	else if (field.p && !str_row(field, p->field, p->n_field))
		field_reject(r, node_item(node_get(root, str_c(list)), i), "field",
			     "there is no field \"%s\"; name one of `fields`, or add it there",
			     field.p);
}

/* A field's name is a member of the generator's JSON response, like `nonce` and `confidence`. */
static void check_fields(struct field_reader *r, const struct node *root, const struct profile *p)
{
	const struct node *fields = node_get(root, STR_OF("fields"));

	for (const struct node *f = fields ? fields->child : nullptr; f; f = f->next)
		if (str_has(f->text, "-") || str_is(f->text, "nonce") ||
		    str_is(f->text, "confidence"))
			field_reject(
				r, f, nullptr,
				"a field name cannot contain - or be \"nonce\" or \"confidence\"");
	for (int i = 0; i < p->n_check; i++) {
		const char *key;
		struct err err;

		if (check_fits_schema(&p->check[i], p->schema, &key, &err))
			check_field_exists(r, root, p, "checks", i, p->check[i].field);
		else
			field_reject(r, node_item(node_get(root, STR_OF("checks")), i), key, "%s",
				     err.text);
	}
	for (int i = 0; i < p->n_stakes_rule; i++)
		check_field_exists(r, root, p, "stakes_rules", i, p->stakes_rule[i].field);
}

/* Whether @text mentions a scale that ends at @max, in any common phrasing. */
static bool names_scale(struct str text, int max)
{
	static const char *const ways[] = {"0 to ",  "0-",   "0–",	"0〜", "0から", "0 から ",
					   "0から ", "0 - ", "out of ", "/",   nullptr};
	char end[sizeof("0 から 100")];

	for (const char *const *way = ways; *way; way++) {
		struct str rest = text, before;

		snprintf(end, sizeof(end), "%s%d", *way, max);
		while (str_part(&rest, end, &before) && rest.p)
			if (rest.n == 0 || !str_only(str_sub(rest, 0, 1), "0123456789"))
				return true;
	}
	return false;
}

/* Without its required variables, a template would not show the model the text to work on. */
static void check_template(struct field_reader *r, const struct node *root, const char *key,
			   struct str text, const char *const *must_show)
{
	struct err err;

	if (prompt_check(text, &err) != ST_OK) {
		field_reject(r, root, key, "%s", err.text);
		return;
	}
	for (; *must_show; must_show++)
		if (!str_has(text, *must_show))
			field_reject(r, root, key,
				     "%s is not shown to the model; add it to the template",
				     *must_show);
}

static const char *prompt_key(struct field_reader *r, int language, const char *name)
{
	return arena_printf(r->a, "prompts.%s.%s", language_names[language], name).p;
}

static void check_prompts(struct field_reader *r, const struct node *root, const struct profile *p,
			  int language)
{
	static const char *const shown[N_ROLES][SHOWN_MAX + 1] = {
		[ROLE_GENERATOR] = {"{{task}}", "{{constraints}}"},
		[ROLE_CRITIC] = {"{{draft}}", "{{constraints}}", "{{rubric}}"},
		[ROLE_REFINER] = {"{{draft}}", "{{issues}}"},
	};
	static const char *const compared[] = {"{{draft}}", "{{other}}", nullptr};
	const struct str *prompt = p->prompt[language];
	const struct candidate_texts *two = &p->candidate[language];
	const int other_scale = p->score_max == 10 ? 100 : 10;

	for (int role = 0; role < N_ROLES; role++)
		check_template(r, root, prompt_key(r, language, role_names[role]), prompt[role],
			       shown[role]);
	check_template(r, root, prompt_key(r, language, "repair"), p->repair_prompt[language],
		       shown[ROLE_REFINER]);
	if (names_scale(prompt[ROLE_CRITIC], other_scale))
		field_reject(r, root, prompt_key(r, language, "critic"),
			     "it mentions a scale that ends at %d, but score_max is %d; remove it, "
			     "because the program states the scale",
			     other_scale, (int)p->score_max);
	if (p->cite_sources && !str_has(prompt[ROLE_CRITIC], "{{sources}}"))
		field_reject(
			r, root, "cite_sources",
			"the critic's prompt in %s does not show {{sources}}; put it there, or "
			"use a prompt that does, such as prompts: {critic: critic-sources}",
			language_names[language]);
	if (p->candidates == 1)
		return;

	if (!two->approach[0].n || !two->approach[1].n || !two->compare.n) {
		field_reject(r, root, "candidates",
			     "an approach or the comparison in %s is empty; add its text",
			     language_names[language]);
		return;
	}
	check_template(r, root, prompt_key(r, language, "compare"), two->compare, compared);
	if (str_eq(str_trim(two->approach[0]), str_trim(two->approach[1])))
		field_reject(r, root, prompt_key(r, language, "approach_2"),
			     "the same as approach_1; the two approaches must differ");
	if (!str_has(prompt[ROLE_GENERATOR], "{{approach}}"))
		field_reject(
			r, root, prompt_key(r, language, "generator"),
			"{{approach}} is not shown, so the candidates would not differ; add it "
			"to the template");
}

bool profile_check_rules(struct field_reader *r, const struct node *root, const struct profile *p)
{
	const int n_before = r->errors->n;

	check_models(r, root, p);
	check_fields(r, root, p);
	profile_check_variables(r, root, p);
	profile_check_templates(r, root, p);
	if (p->standard)
		profile_check_standard(r, root, p);
	if (p->send)
		profile_check_send(r, root, p);
	for (int language = 0; language < N_LANGUAGES; language++)
		check_prompts(r, root, p, language);

	if (p->campaign.p && p->input && input_member(p->input, "source"))
		field_reject(r, root, "campaign",
			     "is stored as the source of each job, so it cannot be used with "
			     "input.source; remove one of the two keys");
	if (p->once_per == ONCE_PER_CHANGE && p->send)
		field_reject(
			r, root, "once_per",
			"`change` cannot be used with `send`, because every corrected row would "
			"get another email; use `campaign` or `batch`");
	if (p->score_max != 10 && p->score_max != 100)
		field_reject(r, root, "score_max", "%d is not valid; expected one of: 10, 100",
			     (int)p->score_max);
	if (p->score_max == 10 && p->pass_score > 0 && p->pass_score <= 10)
		field_reject(r, root, "pass_score",
			     "the scale is 100 regardless of score_max; use 80 for 8 of 10");
	if (p->cite_sources && p->critique != CRITIQUE_JSON)
		field_reject(r, root, "cite_sources",
			     "requires critique: json; remove one of the two keys");
	if (p->candidates > 1 && p->gate)
		field_reject(r, root, "candidates",
			     "cannot be used with confidence_gate; remove one of the two keys");
	else if (p->candidates > 1 && !profile_has_role(p, ROLE_CRITIC))
		field_reject(r, root, "candidates",
			     "this mode has no critic to compare them; leave it out");
	return r->errors->n == n_before;
}
