/*
 * tests/lib/model_figures.h - how the simulated models handle derived figures. The critic supports
 * every figure except WRONG_TOTAL and the fee that a payment reminder invents. Only model_script.h
 * includes it.
 *
 *	derived        the generator states RIGHT_TOTAL, which the job does not have
 *	miscalculated  it states WRONG_TOTAL, and the refiner corrects it
 *	unaccounted    it states RIGHT_TOTAL, and the critic leaves out its account
 */
#ifndef MODEL_FIGURES_H
#define MODEL_FIGURES_H

#include <json-c/json.h>

#include "model_reminder.h"
#include "model_writer.h"

#define RIGHT_TOTAL "4,200"
#define WRONG_TOTAL "4,711"

static bool states_total(const struct sim_job *c)
{
	return c->scenario == DERIVED || c->scenario == MISCALCULATED || c->scenario == UNACCOUNTED;
}

/* Adds the scenario's sentence after the first paragraph. Consumes @text. */
static char *with_total(const struct sim_job *c, char *text)
{
	const char *gap = strstr(text, "\n\n");
	const int at = gap ? (int)(gap - text) + 2 : 0;
	char *whole;

	if (!states_total(c))
		return text;
	if (asprintf(&whole,
		     c->language == JAPANESE ? "%.*s合計は%sポイントです。%s"
					     : "%.*sYou have %s points in total. %s",
		     at, text, c->scenario == MISCALCULATED ? WRONG_TOTAL : RIGHT_TOTAL,
		     text + at) < 0)
		abort();
	free(text);
	return whole;
}

/* Answers for each line `figure N: "TEXT"` of the prompt. */
static json_object *accounts_of(const struct sim_job *c, const char *prompt)
{
	static const char *const derivations[2][2] = {
		[ENGLISH] = {"The values add up to " RIGHT_TOTAL ".",
			     "It follows from the job's data."},
		[JAPANESE] = {"合計は" RIGHT_TOTAL "です。", "依頼の内容から導けます。"},
	};
	json_object *accounts = json_object_new_array();
	char text[64];
	int no;

	for (const char *p = prompt; c->scenario != UNACCOUNTED && (p = strstr(p, "\nfigure "));
	     p++) {
		if (sscanf(p, "\nfigure %d: \"%63[^\n]", &no, text) != 2)
			continue;

		const bool is_wrong = strstr(text, WRONG_TOTAL),
			   is_total = is_wrong || strstr(text, RIGHT_TOTAL);
		json_object *account = json_object_new_object();

		json_object_object_add(account, "figure", json_object_new_int(no));
		json_object_object_add(
			account, "derivation",
			json_object_new_string(c->reminder ? FEE_DERIVATION
							   : derivations[c->language][!is_total]));
		json_object_object_add(account, "supported",
				       json_object_new_boolean(!is_wrong && !c->reminder));
		json_object_array_add(accounts, account);
	}
	return accounts;
}

#endif
