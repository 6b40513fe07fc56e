/*
 * Decides whether a fix lost a protected entity. loop/protected.h states the rule.
 * It reads the whole drafts only if the entities around the changes differ.
 */
#include "loop/fix/mention.h"

#include "base/text.h"
#include "loop/protected.h"

#include <ctype.h>

enum { FULL_WORD_LETTERS = 5 }; /* a dot behind fewer may end an abbreviation: "4 Mio. Euro" */
enum { BRANCHES = 4 };

/* What is known of one value. The tallies form a trie over the bits of their keys. */
struct tally {
	struct tally *branch[BRANCHES];
	uint64_t key;
	int gain;    /* mentions in the next draft minus mentions in the draft */
	bool stands; /* the next draft claims it */
	bool named;  /* by a suggestion */
	bool in_job;
	/* These are about the change in hand. */
	int local_gain;
	bool counted;	    /* among the arrivals */
	bool replaced;	    /* by a supported value */
	bool figure_left;   /* it is the number of a missing amount */
	bool figure_reused; /* it is the number of an invented amount */
};

struct judge {
	struct arena *arena;
	const struct job *job;
	const struct fixed_text *fix;
	struct tally *tallies;
	bool job_is_read;
	struct span *quote; /* of each complaint, without the punctuation around it */
};

/* The new values of one kind that a change brings, by who supports them. */
struct arrivals {
	int named, of_job;
	enum entity_claim invented; /* the firmest claim that nobody supports */
};

static int64_t end_of(struct span s)
{
	return s.at + s.n;
}

static struct str between(struct str text, int64_t from, int64_t to)
{
	return str_sub(text, (size_t)from, (size_t)(to - from));
}

/* ---- the quick look ---- */

/* Whether a clause ends at byte @at. No entity reaches across such a place. */
static bool ends_clause(struct str text, size_t at)
{
	const struct str rest = {text.p + at, text.n - at};

	if (rest.n < strlen(". A") || (rest.p[1] != ' ' && rest.p[1] != '\n'))
		return str_starts(rest, "。");
	if (rest.p[0] != '.')
		return str_starts(rest, "\n\n") ||
		       (rest.p[0] == ',' && isalpha((unsigned char)rest.p[2]));
	for (size_t i = 1; i <= FULL_WORD_LETTERS; i++)
		if (i > at || !isalpha((unsigned char)text.p[at - i]))
			return false;
	return true;
}

/* Moves @at by @step until it meets the end of a clause or @limit. */
static int64_t next_gap(struct str text, int64_t at, int step, int64_t limit)
{
	for (; (limit - at) * step > 0; at += step)
		if (ends_clause(text, (size_t)at))
			return at;
	return limit;
}

/* True: the clauses around each change keep their entities. False: the rule must decide. */
static bool same_around_changes(struct finder *finder, const struct fixed_text *fix)
{
	/* A draft may spell a value at greater length than the job does. */
	const int64_t reach = 2 * (int64_t)finder_longest(finder) + FULL_WORD_LETTERS;
	int64_t to = 0;

	for (int i = 0; i < fix->n_change;) {
		const struct change *first = &fix->change[i], *last;
		const int64_t from = next_gap(fix->before, first->before.at - reach, -1, to);
		do {
			last = &fix->change[i++];
			if (to < end_of(last->before) + reach)
				to = next_gap(fix->before, end_of(last->before) + reach, 1,
					      (int64_t)fix->before.n);
		} while (i < fix->n_change && fix->change[i].before.at - reach < to);
		if (to - from > (int64_t)fix->before.n / 2) /* the quick look would save nothing */
			return false;

		const int64_t new_from = from + first->after.at - first->before.at;
		const int64_t new_to = to + end_of(last->after) - end_of(last->before);
		const struct mentions old = finder_read(finder, between(fix->before, from, to));
		if (old.n == 0)
			continue;
		const struct mentions new =
			finder_read(finder, between(fix->after, new_from, new_to));
		size_t kept = 0;
		for (size_t k = 0; k < new.n &&kept < old.n; k++)
			kept += new.item[k].key == old.item[kept].key;
		if (kept < old.n)
			return false;
	}
	return true;
}

/* ---- what the drafts, the issues and the job say ---- */

static struct tally **link_of(struct judge *j, uint64_t key)
{
	struct tally **link = &j->tallies;

	for (uint64_t path = key; *link && (*link)->key != key; path /= BRANCHES)
		link = &(*link)->branch[path % BRANCHES];
	return link;
}

static struct tally *tally_of(struct judge *j, uint64_t key)
{
	struct tally **link = link_of(j, key);

	if (!*link) {
		*link = arena_array(j->arena, struct tally, 1);
		(*link)->key = key;
	}
	return *link;
}

static void count_mentions(struct judge *j, struct mentions list, int gain)
{
	for (size_t i = 0; i < list.n; i++) {
		struct tally *t = tally_of(j, list.item[i].key);
		t->gain += gain;
		t->stands |= gain > 0 && list.item[i].claim != CLAIM_none;
		tally_of(j, list.item[i].figure); /* note_in_job() marks only tallies that exist */
	}
}

static void note_named(struct judge *j, struct mentions said)
{
	bool is_about_size = false;

	for (size_t i = 0; i < said.n; i++)
		is_about_size |= said.item[i].kind == ENTITY_text_size;
	for (size_t i = 0; i < said.n; i++) {
		const struct mention *m = &said.item[i];
		const bool is_aside =
			m->kind == ENTITY_number && (is_about_size || m->claim != CLAIM_firm);
		if (m->claim != CLAIM_none && !is_aside)
			tally_of(j, m->key)->named = true;
	}
}

static void note_in_job(void *judge, const struct entity *e)
{
	struct tally *t = e->claim == CLAIM_none ? NULL : *link_of(judge, entity_key(e));

	if (t)
		t->in_job = true;
}

static bool job_has(struct judge *j, uint64_t key)
{
	const struct job *job = j->job;

	if (!j->job_is_read) {
		entity_read(j->arena, job->brief.task, note_in_job, j);
		for (int i = 0; i < job->brief.n_variable; i++)
			entity_read(j->arena, job->brief.variable[i].value, note_in_job, j);
		for (int i = 0; i < job->brief.n_constraint; i++)
			entity_read(j->arena, job->brief.constraint[i], note_in_job, j);
		for (int i = 0; i < job->brief.n_source; i++)
			entity_read(j->arena, job->brief.sources[i].text, note_in_job, j);
		j->job_is_read = true;
	}
	return tally_of(j, key)->in_job;
}

/* Leaves out white space and punctuation around the words of @place. */
static struct span words_of(struct str text, struct span place)
{
	size_t from = (size_t)place.at, to = (size_t)end_of(place), at;

	while (at = from, from < to && !text_is_word(text_next(text, &at)))
		from = at;
	while (at = to, from < to && !text_is_word(text_before(text, &at)))
		to = at;
	return from < to ? (struct span){(int64_t)from, (int64_t)(to - from)} : place;
}

/* ---- the rule ---- */

enum quoting { UNQUOTED, QUOTED, FREE };

/* @cut: what the change in hand removes; n is 0 if the change has a replacement. */
static enum quoting quoting_of(const struct judge *j, const struct mention *m, struct span cut)
{
	enum quoting quoting = UNQUOTED;

	for (int i = 0; i < j->fix->n_complaint; i++) {
		const struct span q = j->quote[i];
		if (q.n == 0 || m->end <= q.at || m->at >= end_of(q))
			continue;
		if (q.at >= m->at && end_of(q) <= m->end)
			return FREE;
		if (q.at >= cut.at && end_of(q) <= end_of(cut))
			return FREE;
		quoting = QUOTED;
	}
	return quoting;
}

/* A plain number stands for an amount in any unit: "Change 14 to 30", or the variable "49". */
static bool is_named(struct judge *j, const struct mention *m)
{
	return tally_of(j, m->key)->named || tally_of(j, m->figure)->named;
}

static bool is_of_job(struct judge *j, const struct mention *m)
{
	return m->kind == ENTITY_word || job_has(j, m->key) || job_has(j, m->figure);
}

static bool is_missing(struct judge *j, const struct mention *m)
{
	const struct tally *t = tally_of(j, m->key);

	return m->claim != CLAIM_none && t->gain < 0 && t->local_gain < 0 && !t->replaced;
}

static void count_arrivals(struct judge *j, struct mentions new, struct arrivals *by_kind)
{
	for (size_t i = 0; i < new.n; i++) {
		const struct mention *m = &new.item[i];
		struct tally *t = tally_of(j, m->key), *figure = tally_of(j, m->figure);
		struct arrivals *a = &by_kind[m->kind];
		if (m->claim == CLAIM_none || t->gain <= 0 || t->local_gain <= 0 || t->counted)
			continue;
		t->counted = true;
		if (m->kind == ENTITY_number && figure->local_gain < 0) { /* 4 became 4名 */
			figure->replaced = true;
			continue;
		}
		/* A plain 14 does not support "14 weeks" in the place of "14 days". */
		const bool is_new_unit = figure->figure_left;
		if (is_new_unit ? t->named : is_named(j, m)) {
			a->named++;
		} else if (is_new_unit ? job_has(j, m->key) : is_of_job(j, m)) {
			a->of_job += m->kind != ENTITY_word;
		} else {
			figure->figure_reused = true;
			if (m->claim > a->invented)
				a->invented = m->claim;
		}
	}
}

/* Applies the rule to a missing entity. It uses up the value that replaces it. */
static bool may_go(struct judge *j, const struct mention *m, enum quoting quoting,
		   struct arrivals *a)
{
	struct tally *t = tally_of(j, m->key);
	const bool named = is_named(j, m), quoted = quoting != UNQUOTED;

	if (a->named > 0 && (quoted || m->kind != ENTITY_word)) {
		a->named--;
		t->replaced = true;
	} else if (a->of_job > 0 && (quoted || named)) {
		a->of_job--;
		t->replaced = true;
	}
	if (t->replaced || quoting == FREE)
		return true;
	if (a->invented >= m->claim || tally_of(j, m->figure)->figure_reused)
		return false;
	return named || t->stands || m->claim == CLAIM_loose || (quoted && !is_of_job(j, m));
}

/* Removes the mentions of values that both drafts have equally often. It overwrites @list. */
static struct mentions keep_changed(struct judge *j, struct mentions list)
{
	struct mentions kept = {.item = list.item};

	for (size_t i = 0; i < list.n; i++)
		if (tally_of(j, list.item[i].key)->gain != 0)
			kept.item[kept.n++] = list.item[i];
	return kept;
}

static void count_locally(struct judge *j, struct mentions list, int gain)
{
	for (size_t i = 0; i < list.n; i++)
		tally_of(j, list.item[i].key)->local_gain += gain;
}

static void forget_change(struct judge *j, struct mentions list)
{
	for (size_t i = 0; i < list.n; i++) {
		struct tally *t = tally_of(j, list.item[i].key);
		struct tally *figure = tally_of(j, list.item[i].figure);
		t->local_gain = 0;
		t->counted = t->replaced = figure->figure_left = figure->figure_reused = false;
	}
}

/* Returns the first of the @old mentions that one change lost, or NULL. */
static const struct mention *lost_in(struct judge *j, struct mentions old, struct mentions new,
				     struct span cut)
{
	enum { AT_ISSUE, OTHERS, N_TURNS }; /* what an issue is about gets the new values first */
	struct arrivals arrivals[N_ENTITY_KINDS] = {0};
	const struct mention *lost = NULL;
	bool any_missing = false;

	old = keep_changed(j, old);
	new = keep_changed(j, new);
	count_locally(j, old, -1);
	count_locally(j, new, 1);
	for (size_t i = 0; i < old.n; i++) {
		if (is_missing(j, &old.item[i])) {
			tally_of(j, old.item[i].figure)->figure_left = true;
			any_missing = true;
		}
	}
	if (any_missing) /* only then is the job worth reading */
		count_arrivals(j, new, arrivals);

	for (int turn = AT_ISSUE; turn < N_TURNS; turn++) {
		for (size_t i = 0; i < old.n && &old.item[i] != lost; i++) {
			const struct mention *m = &old.item[i];
			if (!is_missing(j, m))
				continue;
			const enum quoting quoting = quoting_of(j, m, cut);
			if (turn != (quoting != UNQUOTED || is_named(j, m) ? AT_ISSUE : OTHERS))
				continue;
			if (!may_go(j, m, quoting, &arrivals[m->kind])) {
				lost = m;
				break;
			}
			tally_of(j, m->key)->local_gain++;
		}
	}
	forget_change(j, old);
	forget_change(j, new);
	return lost;
}

/* Takes the mentions that begin before @limit off the front of @list. */
static struct mentions take_until(struct mentions *list, int64_t limit)
{
	struct mentions front = {.item = list->item};

	for (; list->n > 0 && list->item->at < limit; list->item++, list->n--)
		front.n++;
	return front;
}

/* By how many bytes the mentions that begin before @limit reach beyond it. */
static int64_t overhang(struct mentions list, int64_t limit)
{
	int64_t end = limit;

	for (size_t i = 0; i < list.n && list.item[i].at < limit; i++)
		if (list.item[i].end > end)
			end = list.item[i].end;
	return end - limit;
}

static struct str first_lost(struct judge *j, struct finder *finder)
{
	const struct fixed_text *fix = j->fix;
	struct mentions old = finder_read(finder, fix->before);
	struct mentions new = finder_read(finder, fix->after);

	count_mentions(j, old, -1);
	count_mentions(j, new, 1);
	j->quote = arena_array(j->arena, struct span, fix->n_complaint);
	for (int i = 0; i < fix->n_complaint; i++) {
		note_named(j, finder_read(finder, fix->complaint[i].says));
		j->quote[i] = words_of(fix->before, fix->complaint[i].quote);
	}
	/* Each change answers for the text since the one before, and for entities it splits. */
	for (int i = 0; i < fix->n_change; i++) {
		const struct change *c = &fix->change[i];
		int64_t beyond = (int64_t)fix->before.n;
		if (i + 1 < fix->n_change) {
			const int64_t gap = c[1].before.at - end_of(c->before);
			const int64_t in_old = overhang(old, end_of(c->before));
			const int64_t in_new = overhang(new, end_of(c->after));
			beyond = in_old > in_new ? in_old : in_new;
			if (beyond > gap)
				beyond = gap;
		}
		const struct mention *lost =
			lost_in(j, take_until(&old, end_of(c->before) + beyond),
				take_until(&new, end_of(c->after) + beyond),
				c->after.n == 0 ? c->before : (struct span){0});
		if (lost)
			return between(fix->before, lost->at, lost->end);
	}
	return str_c(NULL);
}

struct str protected_lost(const struct job *job, const struct fixed_text *fix)
{
	struct judge j = {.arena = arena_new(), .job = job, .fix = fix};
	struct finder *finder = finder_new(j.arena, job, fix->before.n);
	const struct str lost =
		same_around_changes(finder, fix) ? str_c(NULL) : first_lost(&j, finder);

	arena_free(j.arena);
	return lost;
}
