/*
 * core/loop/prompt/memo.c - remembers the system messages and schemas that were rendered last.
 *
 * Many jobs share them, and rendering them for each call would take a fifth of a worker's time.
 */
#include "rendering.h"

#include "core/check/citations.h"

enum { ENTRIES = 64, KEY_BYTES_MAX = 4 << 10, TEXT_BYTES_MAX = 64 << 10 };

struct prompt_memo {
	struct entry {
		struct buf key, system, schema;
	} entry[ENTRIES];
	int oldest;
	struct buf key; /* of the last lookup */
};

struct prompt_memo *prompt_memo_new(struct arena *a)
{
	struct prompt_memo *memo = arena_alloc(a, sizeof(*memo));

	buf_init(&memo->key, KEY_BYTES_MAX);
	for (struct entry *e = memo->entry; e < memo->entry + ENTRIES; e++)
		*e = (struct entry){BUF(KEY_BYTES_MAX), BUF(TEXT_BYTES_MAX), BUF(TEXT_BYTES_MAX)};
	return memo;
}

static void release(struct entry *e)
{
	buf_release(&e->key);
	buf_release(&e->system);
	buf_release(&e->schema);
}

void prompt_memo_release(struct prompt_memo *memo)
{
	for (struct entry *e = memo->entry; e < memo->entry + ENTRIES; e++)
		release(e);
	buf_release(&memo->key);
}

static void put_field(struct buf *key, struct str text)
{
	buf_str(key, text);
	buf_putc(key, '\0');
}

/* Writes all that a system message or a schema depends on. */
static void write_key(struct buf *key, const struct rendering *r)
{
	const struct job_spec *spec = &r->job->spec;
	const uint8_t kind[] = {r->call->role,	 r->call->want,	     r->call->is_repair,
				r->is_brief,	 r->with_figures,    r->call->model->schema_mode,
				spec->language,	 r->may_dispute,     r->may_question,
				r->with_rulings, r->is_rulings_only, job_spec_has_pages(spec)};

	buf_clear(key);
	buf_put(key, kind, sizeof(kind));
	buf_put(key, r->profile->sha, SHA_BYTES);
	if (r->profile->schema) /* what it can enforce depends on the API */
		put_field(key, str_c(r->call->model->api->name));
	put_field(key, spec->locale);
	put_field(key, spec->language_code);
	put_field(key, spec->language_name);
	put_field(key, r->day);
	for (int i = 0; i < spec->n_variable; i++)
		if (spec->variable[i].label.p) /* which a rule may use */
			put_field(key, spec->variable[i].name);
}

bool memo_recall(struct prompt_memo *memo, const struct rendering *r, struct prompt *out)
{
	write_key(&memo->key, r);
	for (const struct entry *e = memo->entry; !memo->key.full && e < memo->entry + ENTRIES;
	     e++) {
		if (str_eq(buf_view(&e->key), buf_view(&memo->key))) {
			buf_str(&out->system, buf_view(&e->system));
			buf_str(&out->schema, buf_view(&e->schema));
			return true;
		}
	}
	return false;
}

void memo_store(struct prompt_memo *memo, const struct prompt *prompt)
{
	struct entry *e = &memo->entry[memo->oldest];

	if (memo->key.full || prompt->system.full || prompt->schema.full ||
	    prompt->system.n + prompt->schema.n > TEXT_BYTES_MAX)
		return;
	release(e);
	buf_str(&e->key, buf_view(&memo->key));
	buf_str(&e->system, buf_view(&prompt->system));
	buf_str(&e->schema, buf_view(&prompt->schema));
	memo->oldest = (memo->oldest + 1) % ENTRIES;
}
