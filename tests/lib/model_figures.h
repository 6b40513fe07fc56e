/*
 * tests/lib/model_figures.h - how the simulated models handle derived figures. In tests, the critic
 * supports every figure except WRONG_TOTAL. For users, it supports none, because no shipped sample
 * has one. Only model_script.h includes it.
 *
 *	derived        the generator states RIGHT_TOTAL, which the job does not have
 *	miscalculated  it states WRONG_TOTAL, and the refiner corrects it
 *	unaccounted    it states RIGHT_TOTAL, and the critic leaves out its account
 *
 * An amount needs a formula. These scenarios expect a job with 12 seats at a price of $49.00:
 *
 *	computed           the generator states RIGHT_AMOUNT, and gives its formula
 *	wrong_result       it states WRONG_AMOUNT with the same formula, and the refiner corrects it
 *	wrong_result_kept  the refiner insists on WRONG_AMOUNT, and repeats the formula
 *	no_formula         the generator states RIGHT_AMOUNT, and only the refiner gives its formula
 */
#ifndef MODEL_FIGURES_H
#define MODEL_FIGURES_H

#include <json-c/json.h>

#include "model_parts.h"
#include "model_writer.h"

#define RIGHT_TOTAL "4,200"
#define WRONG_TOTAL "4,711"
#define RIGHT_AMOUNT "$588.00"
#define WRONG_AMOUNT "$598.00"
#define UNVERIFIED "The simulated critic accepts only figures that are copied from the job."

enum { FIGURE_BYTES = 64 };

static bool states_total(const struct sim_job *c)
{
	return c->scenario == DERIVED || c->scenario == MISCALCULATED || c->scenario == UNACCOUNTED;
}

/* Returns the amount in the response of the job's role, or NULL if the scenario has none. */
static const char *amount_of(const struct sim_job *c)
{
	switch (c->scenario) {
	case COMPUTED:
	case NO_FORMULA:
		return RIGHT_AMOUNT;
	case WRONG_RESULT:
		return c->role == GENERATOR ? WRONG_AMOUNT : RIGHT_AMOUNT;
	case WRONG_RESULT_KEPT:
		return WRONG_AMOUNT;
	default:
		return NULL;
	}
}

static struct sim_calculation calculation_of(const struct sim_job *c)
{
	const bool forgets = c->scenario == NO_FORMULA && c->role == GENERATOR;

	return (struct sim_calculation){forgets ? NULL : amount_of(c), "price * seats"};
}

/* Adds the scenario's sentence after the first paragraph. Consumes @text. */
static char *with_total(const struct sim_job *c, char *text)
{
	const char *gap = strstr(text, "\n\n");
	const int at = gap ? (int)(gap - text) + 2 : 0;
	const char *amount = amount_of(c),
		   *total = c->scenario == MISCALCULATED ? WRONG_TOTAL : RIGHT_TOTAL;
	char *whole;

	if (!amount && !states_total(c))
		return text;
	if (asprintf(&whole,
		     amount		       ? "%.*sYour seats cost %s in total. %s"
		     : c->language == JAPANESE ? "%.*s合計は%sポイントです。%s"
					       : "%.*sYou have %s points in total. %s",
		     at, text, amount ? amount : total, text + at) < 0)
		abort();
	free(text);
	return whole;
}

/* Reads the next line `figure N: "TEXT"` of a prompt. Returns where to continue, or NULL. */
static const char *next_figure(const char *prompt, int *no, char text[FIGURE_BYTES])
{
	for (const char *p = prompt; (p = strstr(p, "\nfigure ")); p++)
		if (sscanf(p, "\nfigure %d: \"%63[^\"\n]", no, text) == 2)
			return p + 1;
	return NULL;
}

static bool rejects_figures(const struct sim_job *c)
{
	char text[FIGURE_BYTES];
	int no;

	return c->is_for_user && next_figure(c->prompt, &no, text);
}

/* Answers for each figure that the prompt lists. */
static json_object *accounts_of(const struct sim_job *c, const char *prompt)
{
	static const char *const derivations[2][2] = {
		[ENGLISH] = {"The values add up to " RIGHT_TOTAL ".",
			     "It follows from the job's data."},
		[JAPANESE] = {"合計は" RIGHT_TOTAL "です。", "依頼の内容から導けます。"},
	};
	json_object *accounts = json_object_new_array();
	char text[FIGURE_BYTES];
	int no;

	for (const char *p = prompt;
	     c->scenario != UNACCOUNTED && (p = next_figure(p, &no, text));) {
		const bool is_wrong = strstr(text, WRONG_TOTAL),
			   is_total = is_wrong || strstr(text, RIGHT_TOTAL);
		const char *derivation =
			c->is_for_user ? UNVERIFIED : derivations[c->language][!is_total];
		json_object *account = json_object_new_object();

		json_object_object_add(account, "figure", json_object_new_int(no));
		json_object_object_add(account, "derivation", json_object_new_string(derivation));
		json_object_object_add(account, "supported",
				       json_object_new_boolean(!is_wrong && !c->is_for_user));
		json_object_array_add(accounts, account);
	}
	return accounts;
}

#endif
