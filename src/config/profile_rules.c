#include "profile_rules.h"

#include "model/wire/wire.h"

#include <inttypes.h>
#include <stdio.h>

enum { NAME_BYTES_MAX = 64, FIELD_BYTES_MAX = 40 };

/* @why: also where to put it. */
static void must_show(const struct reader *r, const struct profile *p, enum role role,
		      const char *variable, const char *why)
{
	for (int lang = 0; lang < N_LANGUAGES; lang++)
		if (str_find(p->prompt[lang][role], str_c(variable), 0) < 0)
			REFUSE(r, "prompts.%s.%s: %s is not shown, %s", language_names[lang],
			       role_names[role], variable, why);
}

void profile_check_fields(const struct reader *r, const struct profile *p)
{
	if (p->n_field > FIELDS_MAX)
		REFUSE(r, "fields: more than %d; a draft of so many is several jobs", FIELDS_MAX);
	for (int i = 0; i < p->n_field; i++) {
		if (p->field[i].n > FIELD_BYTES_MAX ||
		    !str_only(p->field[i], "abcdefghijklmnopqrstuvwxyz0123456789_") ||
		    str_is(p->field[i], "confidence") || str_row(p->field[i], p->field, i))
			REFUSE(r,
			       "fields[%d]: give each its own name of 1 to %d characters of a-z 0-9 _, "
			       "not \"confidence\"",
			       i, FIELD_BYTES_MAX);
	}
	for (int i = 0; i < p->n_check; i++)
		if (p->check[i].field.p && !str_row(p->check[i].field, p->field, p->n_field))
			REFUSE(r, "checks[%d].field: there is no \"%.*s\" among the fields", i,
			       STR_ARG(p->check[i].field));
}

/* Who judges: another model than the writer's, whatever rows and providers name it, or in mode reflect the same. */
static void check_judge(const struct reader *r, const struct profile *p)
{
	const struct model *m = p->model;
	const bool same = str_eq(m[ROLE_CRITIC].id, m[ROLE_GENERATOR].id);

	if (p->mode == MODE_CRITIC_REFINER && model_same(&m[ROLE_CRITIC], &m[ROLE_GENERATOR]))
		REFUSE(r,
		       "%s: the generator's model may not judge its own drafts; give the critic "
		       "another one, or set mode: reflect",
		       "models.critic.id");
	if (p->mode == MODE_REFLECT && (!same || !str_eq(m[ROLE_REFINER].id, m[ROLE_GENERATOR].id)))
		REFUSE(r, "%s: in mode reflect one model plays all roles; name the generator alone",
		       "models");
}

/* Whether @text tells of a scale that ends at @max, in one of the ways in which people write that. */
static bool names_scale(struct str text, int64_t max)
{
	static const char *const ways[] = {"0 to ",   "0-",	"0–",	"0〜",	   "0から",
					   "0 から ", "0から ", "0 - ", "out of ", "/"};
	char end[64];

	for (size_t i = 0; i < sizeof(ways) / sizeof(ways[0]); i++) {
		int n = snprintf(end, sizeof(end), "%s%" PRId64, ways[i], max);
		for (int64_t at = -1; (at = str_find(text, str_c(end), (size_t)(at + 1))) >= 0;) {
			struct str behind = str_sub(text, (size_t)at + (size_t)n, 1);
			if (behind.n == 0 || !str_only(behind, "0123456789"))
				return true;
		}
	}
	return false;
}

static enum status check_scale(const struct profile *p, struct str text, struct err *err)
{
	const int64_t other = p->score_max == 10 ? 100 : 10;

	if (names_scale(text, other))
		return err_set(err, ST_INVALID,
			       "it tells of a scale that ends at %" PRId64 ", score_max is %" PRId64
			       "; take it out, the program states the scale",
			       other, p->score_max);
	return ST_OK;
}

static void check_critic_prompt(const struct reader *r, const struct profile *p, enum language lang)
{
	const struct str text = p->prompt[lang][ROLE_CRITIC];
	const char *name = language_names[lang];
	struct err err;

	if (p->cite_sources && str_find(text, STR_OF("{{sources}}"), 0) < 0)
		REFUSE(r,
		       "cite_sources: the critic's prompt in %s does not show {{sources}}; put "
		       "it there, or name one that does, as prompts: {critic: critic-sources}",
		       name);
	if (check_scale(p, text, &err) != ST_OK)
		REFUSE(r, "prompts.%s.critic: %s", name, err.text);
}

/* What is asked of the critic, and what its prompt says. */
static void check_critique(const struct reader *r, const struct profile *p)
{
	if (p->cite_sources && p->critique != CRITIQUE_JSON)
		REFUSE(r, "%s: only an issue of critique: json can name its source; take it out",
		       "cite_sources");
	for (int lang = 0; lang < N_LANGUAGES; lang++)
		check_critic_prompt(r, p, (enum language)lang);
	for (int i = 0; i < p->n_category; i++)
		if (str_row(p->category[i], p->category, i))
			REFUSE(r, "categories[%d]: \"%.*s\" stands there already", i,
			       STR_ARG(p->category[i]));
}

/* Two candidates are for a critic to compare, and their texts are to differ. */
static void check_candidates(const struct reader *r, const struct profile *p)
{
	if (p->candidates == 1)
		return;
	if (p->mode == MODE_ONESHOT || p->gate)
		REFUSE(r, "%s: %s; leave it out, or that", "candidates",
		       p->gate ? "a gate passes a draft that no critic has seen"
			       : "in mode oneshot there is no critic to compare them");
	must_show(r, p, ROLE_GENERATOR, "{{approach}}",
		  "by which the candidates differ; put it where the text is asked for");
}

void profile_check_rules(const struct reader *r, const struct json *o, const struct profile *p)
{
	if (p->name.n > NAME_BYTES_MAX ||
	    !str_only(p->name, "abcdefghijklmnopqrstuvwxyz0123456789_-"))
		member_unfit(r, o, "name", "1 to 64 characters of a-z 0-9 - _");
	if (p->score_max != 10 && p->score_max != 100)
		member_unfit(r, o, "score_max", "10 or 100");
	if (p->score_max == 10 && p->pass_score > 0 && p->pass_score <= 10)
		REFUSE(r, "%s: it is of 100 whatever score_max is; 80 is 8 of 10", "pass_score");
	check_judge(r, p);
	check_critique(r, p);
	check_candidates(r, p);
	for (int i = 0; i < N_ROLES; i++) {
		const struct model *m = &p->model[i];
		if (m->id.p && p->output_tokens[i] > m->max_output_tokens)
			REFUSE(r,
			       "output_tokens.%s: over the model's max_output_tokens; at most %" PRId64,
			       role_names[i], m->max_output_tokens);
	}
}
