/*
 * core/loop/refine/rebuild.c - builds a typed draft from the one before it and the refiner's edits.
 *
 * The JSON of every value without an edit is copied, so it stays identical. The changes between the
 * two flat texts come from a walk through both trees.
 */
#include "edits.h"

#include "base/text/text.h"

struct rebuild {
	const struct json_node *root;
	struct json_edit *of; /* for each node */
	bool *is_reworded;    /* likewise: by edits of some of its words */
	struct draft worded;  /* the flat text with only the edits of words */
	int n_worded;	      /* the changes of that which have been seen */

	struct change *change;
	int n_change;
	int64_t old_end, new_end; /* of what has been compared */
	bool is_lost;		  /* members have moved, or there are too many changes */
};

static bool is_removed(const struct json_edit *change)
{
	return change->json.p && change->json.n == 0;
}

/* ---- the JSON ---- */

static void apply_edits(struct arena *a, const struct refinement *refinement,
			const struct str *edit, struct rebuild *r)
{
	struct str of_words[FLAGS_MAX] = {{nullptr, 0}};

	for (int i = 0; i < refinement->n_span; i++) {
		const struct edit_span *span = &refinement->span[i];
		struct json_edit *change = &r->of[span->flag->part];

		if (!edit[i].p)
			continue;
		if (edit_span_adds(refinement, span)) {
			change->added = value_edit_json(a, refinement, span, edit[i]);
		} else if (edit_span_is_value(refinement, span)) {
			change->json = value_edit_json(a, refinement, span, edit[i]);
		} else {
			of_words[i] = edit[i];
			r->is_reworded[span->flag->part] = true;
		}
	}
	r->worded = edits_splice(a, refinement, of_words);
	for (int i = 0; i < r->root->size; i++) {
		if (!r->is_reworded[i])
			continue;

		const struct str text = span_text(r->worded.text, draft_part(&r->worded, i));

		r->is_reworded[i] = text_trim(text).n > 0;
		r->of[i].json = r->is_reworded[i] ? json_quote(a, text)
						  : value_emptied(refinement, &r->root[i]);
	}
}

/* ---- the changes ---- */

static void add_change(struct rebuild *r, struct span before, struct span after)
{
	r->is_lost |= r->n_change == FLAGS_MAX;
	if (!r->is_lost)
		r->change[r->n_change++] = (struct change){before, after};
	r->old_end = span_end(before);
	r->new_end = span_end(after);
}

static void add_word_changes(struct rebuild *r, const struct json_node *old,
			     const struct json_node *new)
{
	const int64_t shift = new->span.at - r->worded.field[old - r->root].at;

	for (; r->n_worded < r->worded.n_change; r->n_worded++) {
		const struct change *c = &r->worded.change[r->n_worded];

		if (c->before.at >= span_end(old->span))
			break;
		if (c->before.at >= old->span.at)
			add_change(r, c->before, (struct span){c->after.at + shift, c->after.n});
	}
}

/* Skips the new children of @parent before the one that was @old, or all if that is NULL. */
static const struct json_node *skip_added(struct rebuild *r, const struct json_node *parent,
					  const struct json_node *next, const struct json_node *old)
{
	for (; next < parent + parent->size; next += next->size) {
		if (old && (!old->key.p || str_eq(old->key, next->key)))
			return next;
		add_change(r, (struct span){r->old_end, 0}, json_node_extent(next));
	}
	return nullptr;
}

static void compare(struct rebuild *r, const struct json_node *old, const struct json_node *new)
{
	const struct json_edit *change = &r->of[old - r->root];
	const struct json_node *next = new + 1;

	if (change->json.p && !r->is_reworded[old - r->root]) {
		add_change(r, json_node_extent(old), json_node_extent(new));
		return;
	}
	if (r->is_reworded[old - r->root])
		add_word_changes(r, old, new);
	r->old_end = span_end(old->span);
	r->new_end = span_end(new->span);
	JSON_FOR_CHILDREN(child, old) {
		if (is_removed(&r->of[child - r->root])) {
			add_change(r, json_node_extent(child), (struct span){r->new_end, 0});
			continue;
		}
		next = skip_added(r, new, next, child);
		r->is_lost |= !next;
		if (r->is_lost)
			return;
		compare(r, child, next);
		next += next->size;
	}
	skip_added(r, new, next, nullptr);
}

struct draft edits_rebuild(struct arena *a, const struct refinement *refinement,
			   const struct str *edit)
{
	struct rebuild r = {.root = draft_root(refinement->draft),
			    .change = arena_array(a, struct change, FLAGS_MAX)};

	r.of = arena_array(a, struct json_edit, r.root->size);
	r.is_reworded = arena_array(a, bool, r.root->size);
	if (refinement->whole)
		r.of->json = edit[0];
	else
		apply_edits(a, refinement, edit, &r);

	const struct answer text =
		answer_of_json(a, refinement->schema, json_tree_edit(a, r.root, r.of));
	struct draft next = draft_of_answer(&text);

	compare(&r, r.root, draft_root(&next));
	next.origin = refinement->origin;
	next.from = refinement->draft->no;
	next.rewritten = refinement->whole || r.is_lost;
	next.change = r.change;
	next.n_change = r.is_lost ? 0 : r.n_change;
	return next;
}
