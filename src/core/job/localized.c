/*
 * core/job/localized.c - reads and stores texts by language, and selects the one for a job.
 */
#include "core/job/localized.h"

#include "base/locale/locale.h"

#include <stdlib.h>

/* Returns the tag that the key of a map stands for, or an absent string. */
static struct str tag_of(struct arena *a, struct str key)
{
	struct locale locale;

	if (str_is(key, LOCALIZED_DEFAULT))
		return STR_OF(LOCALIZED_DEFAULT);
	return locale_read(a, key, &locale) ? locale.tag : str_c(nullptr);
}

static bool read_translation(struct field_reader *r, const struct field_row *row,
			     const struct node *node, struct translation *out)
{
	const struct field_row text = {"text", &as_text, MEMBER(struct translation, text),
				       .max = row->max};

	return field_read_value(r, &text, node, out);
}

static bool read_localized(struct field_reader *r, const struct field_row *row,
			   const struct node *node, void *member)
{
	struct translation *all = arena_array(r->a, struct translation, node->n_child + 1);
	struct localized *out = member;

	*out = (struct localized){all, node->kind == NODE_MAP ? node->n_child : 1};
	if (node->kind != NODE_MAP) {
		all->tag = STR_OF(LOCALIZED_DEFAULT);
		return read_translation(r, row, node, all);
	}
	for (const struct node *entry = node->child; entry; entry = entry->next) {
		/* A stored version must not depend on the languages that ICU knows today. */
		const struct str tag =
			r->is_stored ? arena_str(r->a, entry->key) : tag_of(r->a, entry->key);

		if (!tag.p)
			field_reject(r, entry, nullptr,
				     "unknown language; use a tag such as de or pt-BR, or default, "
				     "or put a string that contains \": \" in quotes");
		else if (str_row(tag, all, entry->index))
			field_reject(r, entry, nullptr, "%.*s is listed twice; remove one",
				     STR_ARG(tag));
		all[entry->index].tag = tag;
		read_translation(r, row, entry, &all[entry->index]);
	}
	qsort(all, (size_t)out->n, sizeof(*all), str_order);
	return out->n > 0;
}

static struct node *write_localized(struct arena *a, const struct field_row *row,
				    const void *member)
{
	const struct localized *text = member;

	if (text->n == 1 && str_is(text->translation->tag, LOCALIZED_DEFAULT))
		return node_new(a, NODE_STRING, text->translation->text);

	struct node *map = node_new(a, NODE_MAP, str_c(nullptr));

	for (const struct translation *t = text->translation; t && t < text->translation + text->n;
	     t++)
		node_append(map, t->tag, node_new(a, NODE_STRING, t->text));
	return text->n ? map : nullptr;
}

const struct field_type as_localized = {"string", FIELD_TEXT_KINDS | NODE_MAP, read_localized,
					write_localized, "a string, or a map by language"};

const struct node *localized_node(const struct node *node, struct str tag)
{
	struct arena *scratch = arena_new();
	const struct node *entry = node->child;

	while (entry && !str_eq(tag_of(scratch, entry->key), tag))
		entry = entry->next;
	arena_free(scratch);
	return entry ? entry : node;
}

struct str localized_text(const struct localized *text, struct str locale)
{
	struct str best = {0};
	int best_rank = 0;

	for (int i = 0; i < text->n; i++) {
		const struct str tag = text->translation[i].tag;
		const int rank = locale_match(tag, locale);

		if (rank > best_rank || (!best.p && str_is(tag, LOCALIZED_DEFAULT))) {
			best = text->translation[i].text;
			best_rank = rank;
		}
	}
	return best;
}
