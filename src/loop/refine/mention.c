/*
 * loop/refine/mention.c - finds the entities of a text, and the values of the job's variables in
 * it. A value is a sequence of terms (words and entities), so "3 seats" matches "three seats".
 */
#include "loop/refine/mention.h"

#include "base/text.h"

enum { BUCKETS = 32, FIRST_CAPACITY = 8, GROWTH = 4 };
enum { SHRINK_MAX = 3 }; /* a value in full width has three times the bytes of its ASCII form */
enum { NESTED_MAX = 4 }; /* values that count at one word: "Anna", "Anna Berg" */
static const uint64_t HASH_BASE = 0xD6E8FEB86659FD93; /* any large odd number */

struct value {
	size_t n_terms;
	uint64_t key, power; /* the rolling hash of the terms, and HASH_BASE ^ n_terms */
	bool has_capital;
};

struct bucket {
	struct value *value; /* with space for all variables */
	int n;
};

struct finder {
	struct arena *arena;
	struct bucket bucket[BUCKETS]; /* by the key of the first term */
	int n_variable;
	size_t longest;
	struct mentions terms; /* of the latest text */
};

static void append(struct arena *a, struct mentions *list, struct mention m)
{
	if (list->n == list->capacity) {
		list->capacity = list->capacity ? GROWTH * list->capacity : FIRST_CAPACITY;
		struct mention *larger = arena_array(a, struct mention, list->capacity);
		if (list->n > 0)
			memcpy(larger, list->item, list->n * sizeof(m));
		list->item = larger;
	}
	list->item[list->n++] = m;
}

static void add_term(void *finder, const struct entity *e)
{
	struct finder *f = finder;
	struct mention m = {.at = (uint32_t)e->place.at,
			    .end = (uint32_t)(e->place.at + e->place.n),
			    .kind = e->kind,
			    .claim = e->claim};

	m.key = m.figure = entity_key(e);
	if (e->unit && e->claim == CLAIM_firm)
		m.figure = entity_key(&(struct entity){.kind = ENTITY_number, .value = e->figure});
	append(f->arena, &f->terms, m);
}

static void read_terms(struct finder *f, struct str text)
{
	f->terms.n = 0;
	entity_read(f->arena, text, add_term, f);
}

static bool has_capital(struct str text)
{
	for (size_t at = 0; at < text.n;)
		if (text_is_upper(text_next(text, &at)))
			return true;
	return false;
}

static void add_value(struct finder *f, struct str text)
{
	struct value value = {.power = 1, .has_capital = has_capital(text)};
	bool has_word = false, has_firm = false;

	read_terms(f, text);
	value.n_terms = f->terms.n;
	for (size_t i = 0; i < value.n_terms; i++) {
		value.key = (value.key + f->terms.item[i].key) * HASH_BASE;
		value.power *= HASH_BASE;
		has_word |= f->terms.item[i].kind == ENTITY_word;
		has_firm |= f->terms.item[i].claim == CLAIM_firm;
	}
	if (value.n_terms == 0 || (has_firm && !has_word)) /* "49 EUR" is protected as an entity */
		return;
	struct bucket *bucket = &f->bucket[f->terms.item[0].key % BUCKETS];
	for (int i = 0; i < bucket->n; i++) {
		if (bucket->value[i].key == value.key) {
			bucket->value[i].has_capital &= value.has_capital;
			return;
		}
	}
	if (!bucket->value)
		bucket->value = arena_array(f->arena, struct value, f->n_variable);
	bucket->value[bucket->n++] = value;
	if (text.n > f->longest)
		f->longest = text.n;
}

struct finder *finder_new(struct arena *a, const struct job *job, size_t text_bytes)
{
	struct finder *f = arena_array(a, struct finder, 1);

	f->arena = a;
	f->n_variable = job->spec.n_variable;
	for (int i = 0; i < job->spec.n_variable; i++)
		if (job->spec.variable[i].value.n <= SHRINK_MAX * text_bytes)
			add_value(f, job->spec.variable[i].value);
	return f;
}

size_t finder_longest(const struct finder *f)
{
	return f->longest;
}

static struct mention mention_of(const struct value *value, const struct mention *term,
				 struct str text)
{
	struct mention m = {.key = value->key,
			    .figure = value->key,
			    .at = term->at,
			    .end = term[value->n_terms - 1].end,
			    .kind = ENTITY_word,
			    .claim = CLAIM_firm};

	if (value->n_terms == 1 && value->has_capital &&
	    !has_capital(str_sub(text, m.at, m.end - m.at)))
		m.claim = CLAIM_none; /* "our team" is not the plan "Team" */
	return m;
}

struct mentions finder_read(struct finder *f, struct str text)
{
	struct mentions found = {0};

	read_terms(f, text);
	const struct mention *term = f->terms.item;
	const size_t n = f->terms.n;
	/* The hashes of all prefixes give the hash of any run of terms in one step (Rabin-Karp). */
	uint64_t *prefix = arena_array(f->arena, uint64_t, n + 1);
	for (size_t i = 0; i < n; i++)
		prefix[i + 1] = (prefix[i] + term[i].key) * HASH_BASE;

	for (size_t i = 0; i < n; i++) {
		const struct bucket bucket = f->bucket[term[i].key % BUCKETS];
		if (term[i].kind != ENTITY_word)
			append(f->arena, &found, term[i]);
		for (int k = 0, nested = 0; k < bucket.n && nested < NESTED_MAX; k++) {
			const struct value *value = &bucket.value[k];
			const size_t end = i + value->n_terms;
			if (end > n || prefix[end] - prefix[i] * value->power != value->key)
				continue;
			append(f->arena, &found, mention_of(value, &term[i], text));
			nested++;
		}
	}
	return found;
}
