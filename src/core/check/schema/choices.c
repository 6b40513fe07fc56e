/*
 * core/check/schema/choices.c - hash tables that find a value among a schema's choices, or find the
 * branches of a union that have it as a choice.
 */
#include "validate.h"

/* Returns the slot that has @value, or else the free one where it belongs. */
static struct choice_slot *slot_for(const struct choice_table *table, const struct json_node *value)
{
	size_t at = value_hash(value) % table->size;

	while (table->slot[at].value && !value_equals(table->slot[at].value, value))
		at = (at + 1) % table->size;
	return &table->slot[at];
}

const struct choice_slot *choices_find(const struct schema *s, const struct json_node *value)
{
	const struct choice_slot *slot = s->table ? slot_for(s->table, value) : nullptr;

	return slot && slot->value ? slot : nullptr;
}

/* Returns the schema whose choices select branch @i. A schema that is no union is its own. */
static const struct schema *selector_of(const struct schema *s, int i)
{
	static const struct schema none;
	const struct schema *branch = s->n_branch ? s->branch[i] : s;

	if (!s->tags)
		return branch;

	const struct schema_member *tag =
		str_row(s->discriminator, branch->member, branch->n_member);

	return tag ? tag->schema : &none;
}

void choices_index(struct arena *a, struct schema *s)
{
	struct choice_table *table = arena_array(a, struct choice_table, 1);
	const int n = s->n_branch ? s->n_branch : 1;

	table->size = 1;
	for (int i = 0; i < n; i++)
		table->size += 2 * (size_t)selector_of(s, i)->n_choice;
	table->slot = arena_array(a, struct choice_slot, table->size);
	for (int i = 0; i < n; i++) {
		const struct schema *selector = selector_of(s, i);

		if (s->n_branch && !selector->n_choice)
			table->open_types |= s->branch[i]->types;
		for (int k = 0; k < selector->n_choice; k++) {
			struct choice_slot *slot = slot_for(table, selector->choice[k]);

			if (!slot->value)
				*slot = (struct choice_slot){selector->choice[k],
							     .branches.first = i};
			slot->branches.end = i + 1;
		}
	}
	s->table = table;
}
