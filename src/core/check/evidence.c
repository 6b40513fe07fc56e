/*
 * core/check/evidence.c - collects the texts that a draft may copy from, and indexes their links.
 */
#include "core/check/evidence.h"
#include "core/check/check.h"

#include "base/locale/locale_words.h"
#include "base/text/text.h"

#include <stdlib.h>
#include <sys/param.h>

enum { TEXT_BYTES_MIN = 64 }; /* even the search of an empty text takes time */
/* Longer texts are charged no more, so that their size never leaves a check undecided. */
enum { SEARCH_BYTES_MAX = 512 << 10 };
enum { BASE_BYTES_MAX = 300 }; /* of a link that another continues */

struct known_link {
	struct str key; /* of a link, or of its bare host */
	const struct evidence_text *text;
	bool vouched;
	size_t order;
	struct str name_source; /* of a variable that has this key as a bare domain; or absent */
	source_set sources;	/* that have this key */
	bool is_instructed;	/* the instructions have this key */
	struct str
		base_source; /* of the instructions, if they have it as a link or its fixed start */
};

void evidence_add(struct evidence *e, struct str text, struct str source, enum trust trust)
{
	struct evidence_text *added = arena_array(e->arena, struct evidence_text, 1);

	*added = (struct evidence_text){text, .seen = text, .source = source, .trust = trust};
	*(e->last ? &e->last->next : &e->first) = added;
	e->last = added;
	e->search_bytes = MIN(e->search_bytes + TEXT_BYTES_MIN + text.n, SEARCH_BYTES_MAX);
}

void evidence_add_copied(struct evidence *e, struct str figure, struct str source)
{
	const struct source *from = str_row(str_sub(source, strlen("sources."), source.n),
					    e->spec->sources, e->spec->n_source);

	if (!from || !str_starts(source, "sources."))
		return;
	evidence_add(e, figure, source, UNTRUSTED);
	e->last->source_no = (int)(from - e->spec->sources) + 1;
	e->last->is_from_draft = true;
}

struct str source_seen(struct arena *a, const struct job_spec *spec, const struct source *source)
{
	struct buf seen = BUF(INT32_MAX); /* the size of a job is the real limit */

	if (!spec->excerpts)
		return source->text;
	for (const struct span *e = source->excerpt; e < source->excerpt + source->n_excerpt; e++) {
		if (e > source->excerpt && e->at > span_end(e[-1]))
			buf_puts(&seen, "\n\n");
		buf_str(&seen, span_text(source->text, *e));
	}
	return arena_take(a, &seen);
}

void evidence_add_checks(struct evidence *e, const struct check *check, int n, struct str source,
			 enum trust trust)
{
	for (const struct check *c = check; n-- > 0; c++) {
		struct str value;

		for (int i = 0; c->type->wanted && (value = c->type->wanted(c->args, i)).p; i++)
			evidence_add(e, value, source, trust);
	}
}

struct evidence *evidence_new(struct arena *a, const struct job_spec *spec)
{
	struct evidence *e = arena_array(a, struct evidence, 1);

	*e = (struct evidence){.arena = a, .spec = spec};
	for (int i = 0; i < spec->n_variable; i++) {
		const struct variable *v = &spec->variable[i];

		evidence_add(e, v->value, arena_printf(a, "variables.%.*s", STR_ARG(v->name)),
			     v->type == VARIABLE_URL ? TRUSTED : UNTRUSTED);
		e->last->variable = v;
	}
	if (spec->task.p)
		evidence_add(e, spec->task, STR_OF("task"), TRUSTED);
	for (int i = 0; i < spec->n_source; i++) {
		const struct source *s = &spec->sources[i];
		const struct str name = arena_printf(a, "sources.%.*s", STR_ARG(s->id));
		/* A draft cites the id, as in "[notes.md]". */
		const struct str part[] = {s->text, s->id, s->title};

		for (int k = 0; k < (s->title.n ? 3 : 2); k++) {
			evidence_add(e, part[k], name, TRUSTED);
			if (k == 0)
				e->last->seen = source_seen(a, spec, s);
			e->last->needs_words = true;
			e->last->source_no = k == 1 ? 0 : i + 1; /* an id states no fact */
		}
	}
	for (int i = 0; i < spec->n_constraint; i++)
		evidence_add(e, spec->constraint[i], STR_OF("constraints"), TRUSTED);
	evidence_add_checks(e, spec->check, spec->n_check, STR_OF("constraints"), UNTRUSTED);
	return e;
}

const struct vocabulary *evidence_vocabulary(struct evidence *e)
{
	if (!e->vocabulary)
		e->vocabulary = locale_vocabulary(e->spec->locale);
	return e->vocabulary;
}

/* ---- links ---- */

static bool is_instruction(const struct evidence_text *text)
{
	return text->trust == TRUSTED && !text->variable && !str_starts(text->source, "sources.");
}

static void put_link(struct buf *all, const struct evidence_text *text, struct known_link known)
{
	known.text = text;
	known.order = all->n;
	known.sources = text->source_no ? (source_set)1 << (text->source_no - 1) : 0;
	known.is_instructed = is_instruction(text);
	buf_put(all, &known, sizeof(known));
}

/* Returns "example.com/p" for "example.com/p/{sku}", and any other key as it is. */
static struct str fixed_start(struct str key)
{
	struct str start;

	str_part(&key, "{", &start);
	start.n -= str_ends(start, STR_OF("/"));
	return start;
}

static void put_links(struct arena *a, struct buf *all, const struct evidence_text *text)
{
	struct link_finder finder = {.arena = a, .text = text->text};
	const bool trusted = text->trust == TRUSTED;

	for (struct link link; link_next(&finder, &link);) {
		if (link.kind == LINK_SCRIPT)
			continue;
		struct known_link known = {link.key, .vouched = trusted || link.kind == LINK_EMAIL};

		if (text->variable && link_is_bare_domain(&link))
			known.name_source = text->source;
		put_link(all, text, known);
		if (link.kind == LINK_URL || (link.kind == LINK_EMAIL && trusted))
			put_link(all, text,
				 (struct known_link){link_site(link.host), .vouched = trusted});
		if (link.kind == LINK_URL && is_instruction(text))
			put_link(all, text,
				 (struct known_link){fixed_start(link.key),
						     .base_source = text->source});
	}
}

/* Among equal keys, the first that is vouched for comes first. */
static int link_order(const void *a, const void *b)
{
	const struct known_link *x = a, *y = b;

	if (!str_eq(x->key, y->key))
		return str_cmp(x->key, y->key);
	if (x->vouched != y->vouched)
		return x->vouched ? -1 : 1;
	return (x->order > y->order) - (x->order < y->order);
}

static void index_links(struct evidence *e)
{
	struct buf all = BUF(INT32_MAX); /* the size of a job is the real limit */

	for (const struct evidence_text *text = e->first; text; text = text->next)
		put_links(e->arena, &all, text);

	const struct known_link *sorted = (const void *)all.p;
	const size_t n = all.n / sizeof(*sorted);
	struct known_link *distinct = arena_array(e->arena, struct known_link, n + 1);

	if (n > 0)
		qsort(all.p, n, sizeof(*sorted), link_order);
	for (size_t i = 0; i < n; i++) {
		if (i == 0 || !str_eq(sorted[i].key, sorted[i - 1].key))
			distinct[e->n_link++] = sorted[i];
		distinct[e->n_link - 1].sources |= sorted[i].sources;
		distinct[e->n_link - 1].is_instructed |= sorted[i].is_instructed;
		if (sorted[i].base_source.p)
			distinct[e->n_link - 1].base_source = sorted[i].base_source;
		/* What the job vouches for needs no review, but a `name` gets one anyway. */
		if (sorted[i].name_source.p && (!distinct[e->n_link - 1].vouched ||
						sorted[i].text->variable->type == VARIABLE_NAME))
			distinct[e->n_link - 1].name_source = sorted[i].name_source;
	}
	e->link = distinct;
	buf_release(&all);
}

static const struct known_link *find_link(struct evidence *e, struct str key)
{
	if (!e->link)
		index_links(e);
	return bsearch(&key, e->link, e->n_link, sizeof(*e->link), str_order);
}

struct str evidence_link_source(struct evidence *e, const struct link *link)
{
	const struct known_link *known = find_link(e, link->key);

	return known && known->vouched ? known->text->source : str_c(nullptr);
}

struct str evidence_any_link_source(struct evidence *e, const struct link *link)
{
	const struct known_link *known = find_link(e, link->key);

	return known ? known->text->source : str_c(nullptr);
}

source_set evidence_link_sources(struct evidence *e, const struct link *link)
{
	const struct known_link *known = find_link(e, link->key);

	return known ? known->sources : 0;
}

struct str evidence_name_source(struct evidence *e, const struct link *link)
{
	const struct known_link *known =
		link_is_bare_domain(link) ? find_link(e, link->key) : nullptr;

	return known ? known->name_source : str_c(nullptr);
}

bool evidence_has_host(struct evidence *e, struct str host)
{
	const struct known_link *known = find_link(e, link_site(host));

	return known && known->vouched;
}

bool evidence_instructs_host(struct evidence *e, struct str host)
{
	const struct known_link *known = find_link(e, link_site(host));

	return known && known->is_instructed;
}

static struct str base_source(struct evidence *e, struct str key)
{
	const struct known_link *known = find_link(e, key);

	return known ? known->base_source : str_c(nullptr);
}

struct str evidence_base_source(struct evidence *e, const struct link *link)
{
	const struct str key = link->key;
	struct str source = {0}, domain = link->host;

	if (link->kind != LINK_URL || domain.n > BASE_BYTES_MAX)
		return source;
	for (struct str label; !source.p && str_part(&domain, ".", &label) && domain.p;)
		source = base_source(e, domain);
	for (size_t n = 1; !source.p && n < MIN(key.n, BASE_BYTES_MAX); n++)
		if (strchr("/?#", key.p[n]) || key.p[n - 1] == '=')
			source = base_source(e, str_sub(key, 0, n));
	return source;
}

bool evidence_may_be_prose(struct evidence *e, struct str text, const struct link *link)
{
	static const char *const never_words[] = {"com", "net", "org", nullptr};
	const struct str written = span_text(text, link->span);
	const int64_t dot = str_find(written, STR_OF("."), 0);

	if (!link_is_bare_domain(link) || dot < 0 || str_count(link->host, '.') != 1)
		return false;

	const struct str domain = str_sub(link->host, strcspn(link->host.p, ".") + 1, link->host.n);
	size_t at = (size_t)dot + 1;

	return text_is_upper(text_next(written, &at)) && !text_is_upper(text_at(written, at)) &&
	       str_among(domain, never_words) < 0 &&
	       text_is_among(text_at(text, (size_t)span_end(link->span)), " ,'’") &&
	       !evidence_untrusted_variable(e, link->host).p;
}

struct str evidence_untrusted_variable(struct evidence *e, struct str host)
{
	const struct known_link *known = find_link(e, link_site(host));

	if (!known || known->vouched || !known->text->variable)
		return str_c(nullptr);
	return known->text->variable->name;
}
