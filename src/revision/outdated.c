/*
 * revision/outdated.c - compares a released output with a newer version of its row.
 *
 * The row's values are put into the output's own job one by one, with its profile version and day.
 * So only the data can differ, and an invalid value does not hide the others. A template says which
 * values it prints. A draft states a lost value if it has that value, or one of its figures or
 * telling words, more often than the rest of the job explains.
 *
 * A wrong answer may remove a correct text from a shop, so this needs more evidence than unsent.c.
 */
#include "revision/outdated.h"

#include "private.h"

#include "base/text/text.h"
#include "core/check/check.h"
#include "core/check/occurrences.h"
#include "core/job/meaning.h"
#include "core/job/message.h"
#include "core/job/value_doubts.h"
#include "core/job/values.h"
#include "core/job/variables.h"
#include "io/db/query.h"

/* In a value of a few words, each word tells. In a sentence, a short one may be in any text. */
enum { FEW_WORDS = 2, SHORT_WORD_BYTES = 3, LONG_WORD_BYTES = 6 };

struct comparison {
	struct arena *a;
	struct revision old;
	const struct job *before, *after; /* the old job bound anew, and with the row's values */
	struct str *unreadable; /* for each declaration: the row's invalid value, or absent */
	bool is_changed;
	struct str formulas; /* of the draft's derived figures, folded */
	struct str text; /* the draft and those, because they may have numbers instead of names */
};

/* ---- the row's values ---- */

static struct str json_of(struct arena *a, const struct json *value)
{
	struct buf text = BUF(2 * PAYLOAD_BYTES_MAX);

	if (!value)
		return str_c(nullptr);
	json_print(value, &text);
	return arena_take(a, &text);
}

/* Gives a member of the job a new @value, or removes it. Returns false if that is not valid. */
static bool set_member(struct comparison *c, struct str payload, const char *key, struct str value)
{
	const struct str message =
		message_with_members(c->a, payload, (const char *const[]){key, nullptr}, &value);
	const struct job *job = revision_bind(c->a, c->old.profile, message, c->old.job->today);

	c->after = job ? job : c->after;
	return job;
}

static void set_variable(struct comparison *c, const struct job *row, const char *name,
			 const struct json *value)
{
	const struct str payload = value_doubts_take_orders(c->a, c->after, row, str_c(name));
	const struct profile *profile = c->old.profile;
	const struct declaration *declared =
		str_row(str_c(name), profile->variable, profile->n_variable);
	struct json *all = json_or_null(c->after->originals);
	const struct str json = json_of(c->a, value);
	struct buf text = BUF(4 * MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &text};

	if (!str_eq(json, json_of(c->a, json_get(all, name))) || payload.p != c->after->payload.p) {
		json_open(&o, nullptr, '{');
		json_put_members(&o, all, (const char *const[]){name, nullptr});
		if (value)
			json_put_raw(&o, name, json);
		json_close(&o, '}');
		const bool is_valid = set_member(c, payload, "variables", arena_take(c->a, &text));

		c->is_changed |= !is_valid || !declared; /* or its meaning decides */
		if (!is_valid && declared)
			c->unreadable[declared - profile->variable] = value ? json : STR_OF("");
	}
	json_free(all);
}

/* A variable that the row's @profile no longer reads may well have its old value. */
static void set_variables(struct comparison *c, const struct profile *profile, struct str message)
{
	struct job row;
	const enum dead_reason unused =
		job_read(c->a, &(struct record){.value = message}, &row, nullptr);

	(void)unused;
	variables_select(c->a, &row, profile);
	struct json *old = json_or_null(c->before->originals), *new = json_or_null(row.originals);
	const struct json *value;
	struct str name;

	for (size_t i = 0; i < json_size(new) && json_member(new, i, &name, &value); i++)
		set_variable(c, &row, arena_str(c->a, name).p, value);
	for (size_t i = 0; i < json_size(old) && json_member(old, i, &name, &value); i++)
		if (!json_get(new, name.p) &&
		    (!profile->n_variable || str_row(name, profile->variable, profile->n_variable)))
			set_variable(c, &row, arena_str(c->a, name).p, nullptr);
	json_free(old);
	json_free(new);
}

/* Returns false if the row's @message cannot be parsed. */
static bool set_prose(struct comparison *c, struct str message)
{
	static const char *const keys[] = {"task", "sources", "draft", nullptr};
	struct message old = {0}, new = {0};
	const bool is_read = message_read(c->a, &(struct record){.value = message}, &new,
					  nullptr) == DEAD_NONE &&
			     message_read(c->a, &(struct record){.value = c->before->payload}, &old,
					  nullptr) == DEAD_NONE;

	for (const char *const *key = keys; is_read && *key; key++) {
		const struct str value = json_of(c->a, json_get(new.body, *key));

		if (str_eq(value, json_of(c->a, json_get(old.body, *key))))
			continue;
		c->is_changed = true;
		(void)set_member(c, c->after->payload, *key, value);
	}
	/* The text stays true in its own language. */
	c->is_changed |=
		!str_eq(member_str(old.body, "language"), member_str(new.body, "language"));
	json_free(old.doc);
	json_free(new.doc);
	return is_read;
}

/* ---- what has changed ---- */

/* Whether @text has the value @v in any usual notation, and @other does not. */
static bool has_value_unlike(const struct comparison *c, struct str text, struct str other,
			     const struct job_variable *v)
{
	struct job_spec spec = c->before->spec;

	spec.variable = &v->typed;
	spec.n_variable = 1;
	return check_loses_value(&spec, &(struct checked){.scratch = c->a, .text = text},
				 &(struct checked){.scratch = c->a, .text = other});
}

/* Returns what the row has instead of a valid value for @v, or else the absent string. */
static struct str unreadable_value(const struct comparison *c, const struct job_variable *v)
{
	const struct profile *profile = c->old.profile;

	for (int i = 0; v->declaration && i < profile->n_variable; i++) {
		const struct declaration *own = &profile->variable[i];

		if (!c->unreadable[i].p)
			continue;
		if (v->declaration == own || (v->item >= 0 && v->declaration >= own->member &&
					      v->declaration < own->member + own->n_member))
			return c->unreadable[i];
		if (v->declaration->operand && v->declaration->operand[i])
			return STR_OF("");
	}
	return str_c(nullptr);
}

static struct str value_in(const struct job *job, struct str name)
{
	const struct job_variable *found = str_row(name, job->variable, job->n_variable);

	return found ? found->typed.value : STR_OF("");
}

/* Whether the item of @old is now the list's item number @place, with all its values. */
static bool has_moved_to(const struct comparison *c, const struct job_variable *old, int place)
{
	const struct str name = old->typed.name;
	const struct str list = str_sub(name, 0, (size_t)str_find(name, STR_OF("["), 0) + 1);

	for (int i = 0; i < c->before->n_variable; i++) {
		const struct variable *v = &c->before->variable[i].typed;

		if (c->before->variable[i].item != old->item ||
		    !str_starts(v->name, arena_str(c->a, list).p))
			continue;
		const struct str member =
			str_sub(v->name, (size_t)str_find(v->name, STR_OF("]"), 0), v->name.n);
		const struct str moved =
			arena_printf(c->a, "%.*s%d%.*s", STR_ARG(list), place, STR_ARG(member));

		if (!str_eq(v->value, value_in(c->after, moved)))
			return false;
	}
	return true;
}

/* Returns what has taken the place of a value, which may be empty, or absent if it still holds. */
static struct str replacement_of(const struct comparison *c, const struct job_variable *old)
{
	const struct str unreadable = unreadable_value(c, old);
	const struct str new = value_in(c->after, old->typed.name);

	if (unreadable.p) /* "742.99 net" is no amount, but the price is still the same */
		return has_value_unlike(c, unreadable, STR_OF(""), old) ? str_c(nullptr)
									: unreadable;
	for (int i = 0; old->item >= 0 && i < c->after->n_variable; i++) {
		const struct job_variable *other = &c->after->variable[i];

		if (other->item >= 0 && str_eq(other->typed.value, old->typed.value) &&
		    has_moved_to(c, old, other->item))
			return str_c(nullptr);
	}
	return str_eq(text_fold(c->a, old->typed.value), text_fold(c->a, new)) ? str_c(nullptr)
									       : new;
}

/* ---- what the draft states ---- */

/* A value that the row has lost. @rest has the job's other values, which the draft may state. */
struct loss {
	struct str old, new, rest;
};

static int count_figures(struct occurrences all, struct str key, int kind)
{
	int n = 0;

	for (int i = 0; i < all.n; i++)
		n += str_eq(all.item[i].key, key) && (kind < 0 || all.item[i].kind == kind);
	return n;
}

static bool states_figure(const struct comparison *c, const struct loss *loss)
{
	const struct str locale = c->before->spec.locale;
	const struct occurrences old = occurrences_find(c->a, locale, loss->old, false),
				 new = occurrences_find(c->a, locale, loss->new, false),
				 rest = occurrences_find(c->a, locale, loss->rest, false),
				 text = occurrences_find(c->a, locale, c->text, false);

	for (const struct occurrence *f = text.item; f < text.item + text.n; f++) {
		const bool is_other_kind = !count_figures(old, f->key, f->kind);

		if (!count_figures(old, f->key, -1) || count_figures(new, f->key, -1))
			continue;
		if (is_other_kind ? !count_figures(rest, f->key, -1)
				  : count_figures(text, f->key, f->kind) >
					    count_figures(rest, f->key, f->kind))
			return true;
	}
	return false;
}

/* Both are folded, like all of @loss here. */
static bool states_phrase(struct str text, struct str phrase, const struct loss *loss)
{
	return count_phrase(text, phrase) > count_phrase(loss->rest, phrase);
}

/* Returns the next word of @text from *at on, which is empty at its end. */
static struct str next_word(struct str text, size_t *at)
{
	while (*at < text.n && !text_is_word(text_at(text, *at)))
		(void)text_next(text, at);
	const size_t start = *at;

	while (*at < text.n && (*at == start || text_in_word(text, *at)))
		(void)text_next(text, at);
	return str_sub(text, start, *at - start);
}

/* A short word of a sentence counts only together with one of its neighbors. */
static bool states_words(const struct comparison *c, const struct loss *plain)
{
	const struct str text = text_fold(c->a, c->text);
	const struct loss loss = {text_fold(c->a, plain->old), text_fold(c->a, plain->new),
				  text_fold(c->a, plain->rest)};
	const bool is_sentence =
		text_words(loss.old) > FEW_WORDS * (1 + (int64_t)str_count(loss.old, ','));
	size_t at = 0;
	struct str word = next_word(loss.old, &at), previous = word, next;

	if (!str_eq(loss.old, loss.new) && states_phrase(text, loss.old, &loss))
		return true;
	for (; word.n; previous = word, word = next) {
		next = next_word(loss.old, &at);
		const struct str left = {previous.p, (size_t)(word.p - previous.p) + word.n};
		const struct str right = {word.p, (size_t)(next.p - word.p) + next.n};

		if (word.n < SHORT_WORD_BYTES + (size_t)is_sentence ||
		    count_phrase(loss.new, word) || !states_phrase(text, word, &loss))
			continue;
		if (!is_sentence || word.n >= LONG_WORD_BYTES ||
		    (previous.p != word.p && count_phrase(text, left)) ||
		    (next.n && count_phrase(text, right)))
			return true;
	}
	return false;
}

static bool is_in_formula(const struct comparison *c, const struct job_variable *v)
{
	const bool is_member = v->item >= 0 && v->declaration; /* as in sum(items.price) */

	return count_phrase(c->formulas, text_fold(c->a, v->typed.name)) ||
	       (is_member && count_phrase(c->formulas, text_fold(c->a, v->declaration->name)));
}

/* @old is as the output's job has stored it. In words, a 1 is in any text. */
static bool draft_states(const struct comparison *c, const struct job_variable *old,
			 const struct loss *loss)
{
	const struct str now =
		arena_printf(c->a, "%.*s ;\n%.*s", STR_ARG(loss->new), STR_ARG(loss->rest));

	if (has_bare_value(c->a, &c->old.text, &old->typed, c->after))
		return true;
	if (old->typed.type == VARIABLE_BOOLEAN)
		return false;
	return is_in_formula(c, old) || states_figure(c, loss) ||
	       (!old->typed.exact.p && states_words(c, loss)) ||
	       (!str_is(old->typed.exact, "1") && has_value_unlike(c, c->text, now, old));
}

static bool states_lost_value(const struct comparison *c)
{
	const struct job *job = c->old.job;
	const struct str old_prose = revision_prose(c->a, c->before, false),
			 new_prose = revision_prose(c->a, c->after, false);
	struct str *new = arena_array(c->a, struct str, c->before->n_variable);
	struct buf values = BUF(SIZE_MAX / 2);

	for (int i = 0; i < c->before->n_variable; i++) {
		const struct job_variable *v = &c->before->variable[i];

		new[i] = replacement_of(c, v);
		if (!new[i].p && !variable_is_private(v) && v != c->before->today_variable)
			buf_printf(&values, "%.*s ;\n", STR_ARG(v->typed.value));
	}
	const struct loss prose = {old_prose, new_prose, arena_take(c->a, &values)};
	const struct str rest =
		arena_printf(c->a, "%.*s%.*s", STR_ARG(prose.rest), STR_ARG(new_prose));

	for (int i = 0; i < c->before->n_variable; i++) {
		const struct job_variable *old =
			str_row(c->before->variable[i].typed.name, job->variable, job->n_variable);

		if (new[i].p && old && old->typed.value.n &&
		    (is_in_fixed_text(c->old.profile, job, old) ||
		     draft_states(c, old, &(struct loss){old->typed.value, new[i], rest})))
			return true;
	}
	if (!str_eq(old_prose, new_prose) && (states_figure(c, &prose) || states_words(c, &prose)))
		return true;

	const struct loss draft = {revision_prose(c->a, c->before, true),
				   revision_prose(c->a, c->after, true), rest};

	return states_figure(c, &draft) || states_words(c, &draft);
}

static enum staleness compare(struct comparison *c, struct str payload,
			      const struct profile *profile, struct str message)
{
	/* The record's headers may have carried the id. */
	const struct str own = message_with_members(
		c->a, payload, (const char *const[]){"id", KEPT_MEMBER, nullptr},
		(const struct str[]){json_quote(c->a, c->old.job->id), {0}});
	uint8_t before[SHA_BYTES], after[SHA_BYTES];

	c->before = c->after = revision_bind(c->a, c->old.profile, own, c->old.job->today);
	c->unreadable = arena_array(c->a, struct str, c->old.profile->n_variable);
	if (!c->before || !set_prose(c, message))
		return ROW_UNREADABLE;
	set_variables(c, profile, message);
	meaning_of_job(c->a, c->before, before);
	meaning_of_job(c->a, c->after, after);
	c->is_changed |= memcmp(before, after, SHA_BYTES) != 0;
	return !c->is_changed	      ? ROW_SAME
	       : states_lost_value(c) ? ROW_CONTRADICTS_TEXT
				      : ROW_CHANGED;
}

enum staleness outdated_compare(struct profiles *profiles, struct str stored,
				const struct profile *profile, struct str message)
{
	struct json *json = json_or_null(stored);
	struct comparison c = {.a = arena_new()};

	c.old = revision_read(c.a, profiles, json);
	c.formulas = text_fold(c.a, member_str(json, "formulas"));
	const struct str words = answer_words(c.a, c.old.profile, &c.old.text);

	c.text = arena_printf(c.a, "%.*s\n%.*s", STR_ARG(words), STR_ARG(c.formulas));
	const enum staleness staleness =
		c.old.job && message.p ? compare(&c, member_str(json, "payload"), profile, message)
				       : ROW_UNREADABLE;

	arena_free(c.a);
	json_free(json);
	return staleness;
}
