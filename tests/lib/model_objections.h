/*
 * tests/lib/model_objections.h - the simulated objections and rulings, for English letters in JSON.
 *
 *	scenario     the critic flags                the refiner           the critic clears
 *	false_alarm  a sentence, until it changes    disputes, else edits  always
 *	noisy        a sentence in 48% of readings   disputes, else edits  80% of the time
 *	firm         a sentence, until it changes    disputes, else edits  never
 *	noisy_firm   a sentence in 48% of readings   disputes, else edits  never
 *	defiant      a sentence, until it changes    only ever disputes    never
 *	overlooked   a reproach                      fixes only that, and  never
 *	                                             questions a sentence
 *
 * Each reason names an address that is nowhere in the job, so that a test can trace those words.
 * The demo has two disputes with real reasons; see DISPUTED_INVOICE and CONTESTED_INVOICE.
 */
#ifndef MODEL_OBJECTIONS_H
#define MODEL_OBJECTIONS_H

#include "model_parts.h"
#include "model_reminder.h"
#include "model_writer.h"

#define DEADLINE_DISPUTE "It is the new deadline that the task asks for."
#define DEADLINE_RULING "The date matches pay_by, so the passage is right."
#define FEE_DISPUTE "The task asks for a firm reminder."
#define FEE_RULING "That is about the tone. Nothing says that a fee will be charged."

enum { NOISY_FLAGS_PERCENT = 48, NOISY_CLEARS_PERCENT = 80 };
enum draw { DRAW_FLAG, DRAW_CLEAR };

/* The letter has the job's reference, so each draft gets draws of its own, the same in each run. */
static bool happens(const char *letter, enum draw draw, unsigned percent)
{
	return mix(fnv1a(letter, strlen(letter), draw)) % 100 < percent;
}

static bool is_noisy(const struct sim_job *c)
{
	return c->scenario == NOISY || c->scenario == NOISY_FIRM;
}

static bool has_disputes(const struct sim_job *c)
{
	return c->scenario == FALSE_ALARM || c->scenario == FIRM || c->scenario == DEFIANT ||
	       is_noisy(c);
}

/* Returns the sentence that the critic flags as a wrong fact, or NULL. */
static const struct flaw_text *doubted_sentence(const struct sim_job *c, const char *letter)
{
	const enum flaw end = is_noisy(c) ? N_FLAWS : F_PEDANTIC + 1;

	if (is_noisy(c) && !happens(letter, DRAW_FLAG, NOISY_FLAGS_PERCENT))
		return NULL;
	for (enum flaw flaw = F_PEDANTIC; flaw < end; flaw++)
		if (strstr(letter, flaw_text(c, flaw)->bad))
			return flaw_text(c, flaw);
	return NULL;
}

/* Appends an object with @key and a reason to @list, which owns it. */
static json_object *add_reasoned(const struct sim_job *c, json_object *list, const char *key,
				 json_object *value)
{
	json_object *item = json_object_new_object();
	char reason[200];

	if (has_disputed_deadline(c))
		strcpy(reason, c->role == CRITIC ? DEADLINE_RULING : DEADLINE_DISPUTE);
	else if (has_lost_dispute(c))
		strcpy(reason, c->role == CRITIC ? FEE_RULING : FEE_DISPUTE);
	else
		snprintf(reason, sizeof reason, "Ask %s@%s.example why.", c->reference,
			 role_names[c->role]);
	json_object_object_add(item, key, value);
	json_object_object_add(item, "reason", json_object_new_string(reason));
	json_object_array_add(list, item);
	return item;
}

/* Rules on each line `passage N: "TEXT"` of the prompt. */
static json_object *rulings_of(const struct sim_job *c, const char *letter)
{
	const bool can_stand =
		c->scenario == FALSE_ALARM || has_disputed_deadline(c) ||
		(c->scenario == NOISY && happens(letter, DRAW_CLEAR, NOISY_CLEARS_PERCENT));
	json_object *rulings = json_object_new_array();
	int no;

	for (const char *p = c->prompt; (p = strstr(p, "\npassage ")); p++) {
		if (sscanf(p, "\npassage %d:", &no) != 1)
			continue;

		json_object *ruling = add_reasoned(c, rulings, "passage", json_object_new_int(no));

		json_object_object_add(ruling, "can_stand", json_object_new_boolean(can_stand));
	}
	return rulings;
}

/* Disputes the first span. Consumes @quote. */
static void add_dispute(const struct sim_job *c, json_object *disputes, char *quote)
{
	json_object *dispute = add_reasoned(c, disputes, "span", json_object_new_int(1));
	json_object *quotes = json_object_new_array();

	json_object_array_add(quotes, json_object_new_string(quote));
	json_object_object_add(dispute, "quotes", quotes);
	free(quote);
}

static json_object *add_list(json_object *response, const char *name)
{
	json_object *list = json_object_new_array();

	json_object_object_add(response, name, list);
	return list;
}

/* Adds the lists that the format asks for to a @response with edits. */
static void add_objections(const struct sim_job *c, const struct format *f, json_object *response)
{
	if (has_part(f, "disputes") || c->scenario == DEFIANT) {
		json_object *disputes = add_list(response, "disputes");

		if (has_disputes(c)) {
			add_dispute(c, disputes,
				    line_value_or(c->prompt, "To the refiner", c->reference));
			add_list(response, "edits"); /* in place of the edit */
		} else if (has_disputed_deadline(c) && strstr(c->prompt, MISREAD_ADVICE)) {
			add_dispute(c, disputes, deadline_after(c, "pay_by: "));
			json_object_array_del_idx(json_object_object_get(response, "edits"), 0, 1);
		} else if (has_lost_dispute(c) && strstr(c->prompt, FEE_ADVICE)) {
			add_dispute(c, disputes, strdup(FIRM_TASK));
			add_list(response, "edits");
		}
	}
	if (has_part(f, "questions")) {
		json_object *questions = add_list(response, "questions");

		if (c->scenario == OVERLOOKED)
			add_reasoned(c, questions, "snippet",
				     json_object_new_string(flaw_text(c, F_PEDANTIC)->bad));
	}
}

#endif
