/*
 * loop/refine/protected.c - decides whether a fix lost a protected entity. loop/protected.h states
 * the rule.
 *
 * Most fixes keep their entities, and a quick look at the clauses around the changes shows it. Only
 * otherwise are both drafts read whole. Each value then gets a tally of its mentions. For each
 * change, the values that arrive are set against those that go missing, and may_go() applies the
 * rule.
 */
#include "loop/protected.h"

#include "base/text.h"
#include "loop/refine/mention.h"

#include <ctype.h>

enum { FULL_WORD_LETTERS = 5 }; /* after fewer, a dot may end an abbreviation: "4 Mio. Euro" */
enum { LOOK_BYTES = 4096, BRANCHES = 4 };

/* What is known of one value. The tallies form a trie over the bits of their keys. */
struct tally {
	struct tally *branch[BRANCHES];
	uint64_t key;
	int gain;    /* mentions in the next draft minus mentions in the draft */
	bool stands; /* the next draft claims it */
	bool named;  /* by a suggestion */
	bool in_job;
	/* The rest is about the current change. */
	int local_gain;
	bool counted;	    /* among the arrivals */
	bool replaced;	    /* by a supported value */
	bool figure_left;   /* it is the number of a missing amount */
	bool figure_reused; /* it is the number of an invented amount */
};

struct ruling {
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
			if (to < span_end(last->before) + reach)
				to = next_gap(fix->before, span_end(last->before) + reach, 1,
					      (int64_t)fix->before.n);
		} while (i < fix->n_change && fix->change[i].before.at - reach < to);
		/* A quick look that fails is wasted. In a long text that waste would be large. */
		if (to - from > LOOK_BYTES && to - from > (int64_t)fix->before.n / 2)
			return false;

		const int64_t new_from = from + first->after.at - first->before.at;
		const int64_t new_to = to + span_end(last->after) - span_end(last->before);
		const struct mentions before = finder_read(finder, between(fix->before, from, to));
		if (before.n == 0)
			continue;
		const struct mentions after =
			finder_read(finder, between(fix->after, new_from, new_to));
		size_t kept = 0;
		for (size_t k = 0; k < after.n && kept < before.n; k++)
			kept += after.item[k].key == before.item[kept].key;
		if (kept < before.n)
			return false;
	}
	return true;
}

/* ---- what the drafts, the issues and the job say ---- */

static struct tally **link_of(struct ruling *ruling, uint64_t key)
{
	struct tally **link = &ruling->tallies;

	for (uint64_t path = key; *link && (*link)->key != key; path /= BRANCHES)
		link = &(*link)->branch[path % BRANCHES];
	return link;
}

static struct tally *tally_of(struct ruling *ruling, uint64_t key)
{
	struct tally **link = link_of(ruling, key);

	if (!*link) {
		*link = arena_array(ruling->arena, struct tally, 1);
		(*link)->key = key;
	}
	return *link;
}

static void count_mentions(struct ruling *ruling, struct mentions list, int gain)
{
	for (size_t i = 0; i < list.n; i++) {
		struct tally *tally = tally_of(ruling, list.item[i].key);
		tally->gain += gain;
		tally->stands |= gain > 0 && list.item[i].claim != CLAIM_none;
		tally_of(ruling,
			 list.item[i].figure); /* note_in_job() sets only tallies that exist */
	}
}

static void note_named(struct ruling *ruling, struct mentions said)
{
	bool is_about_size = false;

	for (size_t i = 0; i < said.n; i++)
		is_about_size |= said.item[i].kind == ENTITY_text_size;
	for (size_t i = 0; i < said.n; i++) {
		const struct mention *mention = &said.item[i];
		const bool is_aside = mention->kind == ENTITY_number &&
				      (is_about_size || mention->claim != CLAIM_firm);
		if (mention->claim != CLAIM_none && !is_aside)
			tally_of(ruling, mention->key)->named = true;
	}
}

static void note_in_job(void *ruling, const struct entity *e)
{
	struct tally *tally = e->claim == CLAIM_none ? NULL : *link_of(ruling, entity_key(e));

	if (tally)
		tally->in_job = true;
}

static bool job_has(struct ruling *ruling, uint64_t key)
{
	const struct job *job = ruling->job;

	if (!ruling->job_is_read) {
		entity_read(ruling->arena, job->spec.task, note_in_job, ruling);
		for (int i = 0; i < job->spec.n_variable; i++)
			entity_read(ruling->arena, job->spec.variable[i].value, note_in_job,
				    ruling);
		for (int i = 0; i < job->spec.n_constraint; i++)
			entity_read(ruling->arena, job->spec.constraint[i], note_in_job, ruling);
		for (int i = 0; i < job->spec.n_source; i++)
			entity_read(ruling->arena, job->spec.sources[i].text, note_in_job, ruling);
		ruling->job_is_read = true;
	}
	return tally_of(ruling, key)->in_job;
}

/* Leaves out white space and punctuation around the words of @place. */
static struct span words_of(struct str text, struct span place)
{
	size_t from = (size_t)place.at, to = (size_t)span_end(place);

	for (size_t at = from; from < to && !text_is_word(text_next(text, &at));)
		from = at;
	for (size_t at = to; from < to && !text_is_word(text_before(text, &at));)
		to = at;
	return from < to ? (struct span){(int64_t)from, (int64_t)(to - from)} : place;
}

/* ---- the rule ---- */

enum quoting { UNQUOTED, QUOTED, FREE };

/* @cut: what the current change removes; n is 0 if the change has a replacement. */
static enum quoting quoting_of(const struct ruling *ruling, const struct mention *mention,
			       struct span cut)
{
	enum quoting quoting = UNQUOTED;

	for (int i = 0; i < ruling->fix->n_complaint; i++) {
		const struct span quote = ruling->quote[i];
		if (quote.n == 0 || mention->end <= quote.at || mention->at >= span_end(quote))
			continue;
		if (quote.at >= mention->at && span_end(quote) <= mention->end)
			return FREE;
		if (quote.at >= cut.at && span_end(quote) <= span_end(cut))
			return FREE;
		quoting = QUOTED;
	}
	return quoting;
}

/* A plain number stands for an amount in any unit: "Change 14 to 30", or the variable "49". */
static bool is_named(struct ruling *ruling, const struct mention *mention)
{
	return tally_of(ruling, mention->key)->named || tally_of(ruling, mention->figure)->named;
}

static bool is_of_job(struct ruling *ruling, const struct mention *mention)
{
	return mention->kind == ENTITY_word || job_has(ruling, mention->key) ||
	       job_has(ruling, mention->figure);
}

static bool is_missing(struct ruling *ruling, const struct mention *mention)
{
	const struct tally *tally = tally_of(ruling, mention->key);

	return mention->claim != CLAIM_none && tally->gain < 0 && tally->local_gain < 0 &&
	       !tally->replaced;
}

static void count_arrivals(struct ruling *ruling, struct mentions after, struct arrivals *by_kind)
{
	for (size_t i = 0; i < after.n; i++) {
		const struct mention *mention = &after.item[i];
		struct tally *tally = tally_of(ruling, mention->key),
			     *figure = tally_of(ruling, mention->figure);
		struct arrivals *a = &by_kind[mention->kind];
		if (mention->claim == CLAIM_none || tally->gain <= 0 || tally->local_gain <= 0 ||
		    tally->counted)
			continue;
		tally->counted = true;
		if (mention->kind == ENTITY_number && figure->local_gain < 0) { /* 4 became 4名 */
			figure->replaced = true;
			continue;
		}
		/* A plain 14 does not support "14 weeks" in the place of "14 days". */
		const bool is_new_unit = figure->figure_left;
		if (is_new_unit ? tally->named : is_named(ruling, mention)) {
			a->named++;
		} else if (is_new_unit ? job_has(ruling, mention->key)
				       : is_of_job(ruling, mention)) {
			a->of_job += mention->kind != ENTITY_word;
		} else {
			figure->figure_reused = true;
			if (mention->claim > a->invented)
				a->invented = mention->claim;
		}
	}
}

/* Applies the rule to a missing entity. It uses up the value that replaces it. */
static bool may_go(struct ruling *ruling, const struct mention *mention, enum quoting quoting,
		   struct arrivals *a)
{
	struct tally *tally = tally_of(ruling, mention->key);
	const bool named = is_named(ruling, mention), quoted = quoting != UNQUOTED;

	if (a->named > 0 && (quoted || mention->kind != ENTITY_word)) {
		a->named--;
		tally->replaced = true;
	} else if (a->of_job > 0 && (quoted || named)) {
		a->of_job--;
		tally->replaced = true;
	}
	if (tally->replaced || quoting == FREE)
		return true;
	if (a->invented >= mention->claim || tally_of(ruling, mention->figure)->figure_reused)
		return false;
	return named || tally->stands || mention->claim == CLAIM_loose ||
	       (quoted && !is_of_job(ruling, mention));
}

/* Removes the mentions of values that both drafts have equally often. It overwrites @list. */
static struct mentions keep_changed(struct ruling *ruling, struct mentions list)
{
	struct mentions kept = {.item = list.item};

	for (size_t i = 0; i < list.n; i++)
		if (tally_of(ruling, list.item[i].key)->gain != 0)
			kept.item[kept.n++] = list.item[i];
	return kept;
}

static void count_locally(struct ruling *ruling, struct mentions list, int gain)
{
	for (size_t i = 0; i < list.n; i++)
		tally_of(ruling, list.item[i].key)->local_gain += gain;
}

static void forget_change(struct ruling *ruling, struct mentions list)
{
	for (size_t i = 0; i < list.n; i++) {
		struct tally *tally = tally_of(ruling, list.item[i].key);
		struct tally *figure = tally_of(ruling, list.item[i].figure);
		tally->local_gain = 0;
		tally->counted = tally->replaced = figure->figure_left = figure->figure_reused =
			false;
	}
}

/* Returns the first of the mentions in @before that one change lost, or NULL. */
static const struct mention *lost_in(struct ruling *ruling, struct mentions before,
				     struct mentions after, struct span cut)
{
	enum { AT_ISSUE, OTHERS, N_TURNS }; /* what an issue is about gets the new values first */
	struct arrivals arrivals[N_ENTITY_KINDS] = {0};
	const struct mention *lost = NULL;
	bool any_missing = false;

	before = keep_changed(ruling, before);
	after = keep_changed(ruling, after);
	count_locally(ruling, before, -1);
	count_locally(ruling, after, 1);
	for (size_t i = 0; i < before.n; i++) {
		if (is_missing(ruling, &before.item[i])) {
			tally_of(ruling, before.item[i].figure)->figure_left = true;
			any_missing = true;
		}
	}
	if (any_missing) /* only then is the job worth reading */
		count_arrivals(ruling, after, arrivals);

	for (int turn = AT_ISSUE; turn < N_TURNS; turn++) {
		for (size_t i = 0; i < before.n && &before.item[i] != lost; i++) {
			const struct mention *mention = &before.item[i];
			if (!is_missing(ruling, mention))
				continue;
			const enum quoting quoting = quoting_of(ruling, mention, cut);
			if (turn !=
			    (quoting != UNQUOTED || is_named(ruling, mention) ? AT_ISSUE : OTHERS))
				continue;
			if (!may_go(ruling, mention, quoting, &arrivals[mention->kind])) {
				lost = mention;
				break;
			}
			tally_of(ruling, mention->key)->local_gain++;
		}
	}
	forget_change(ruling, before);
	forget_change(ruling, after);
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

static struct str first_lost(struct ruling *ruling, struct finder *finder)
{
	const struct fixed_text *fix = ruling->fix;
	struct mentions before = finder_read(finder, fix->before);
	struct mentions after = finder_read(finder, fix->after);

	count_mentions(ruling, before, -1);
	count_mentions(ruling, after, 1);
	ruling->quote = arena_array(ruling->arena, struct span, fix->n_complaint);
	for (int i = 0; i < fix->n_complaint; i++) {
		note_named(ruling, finder_read(finder, fix->complaint[i].says));
		ruling->quote[i] = words_of(fix->before, fix->complaint[i].quote);
	}
	/* Each change answers for the text since the one before, and for entities it splits. */
	for (int i = 0; i < fix->n_change; i++) {
		const struct change *c = &fix->change[i];
		int64_t beyond = (int64_t)fix->before.n;
		if (i + 1 < fix->n_change) {
			const int64_t gap = c[1].before.at - span_end(c->before);
			const int64_t in_old = overhang(before, span_end(c->before));
			const int64_t in_new = overhang(after, span_end(c->after));
			beyond = in_old > in_new ? in_old : in_new;
			if (beyond > gap)
				beyond = gap;
		}
		const struct mention *lost =
			lost_in(ruling, take_until(&before, span_end(c->before) + beyond),
				take_until(&after, span_end(c->after) + beyond),
				c->after.n == 0 ? c->before : (struct span){0});
		if (lost)
			return between(fix->before, lost->at, lost->end);
	}
	return str_c(NULL);
}

struct str protected_lost(const struct job *job, const struct fixed_text *fix)
{
	struct ruling ruling = {.arena = arena_new(), .job = job, .fix = fix};
	struct finder *finder = finder_new(ruling.arena, job, fix->before.n);
	const struct str lost =
		same_around_changes(finder, fix) ? str_c(NULL) : first_lost(&ruling, finder);

	arena_free(ruling.arena);
	return lost;
}
