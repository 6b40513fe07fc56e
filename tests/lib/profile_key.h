/*
 * tests/lib/profile_key.h - reads one key of a profile from JSON text, without the rest of the
 * profile.
 */
#ifndef PROFILE_KEY_H
#define PROFILE_KEY_H

#include "io/config/profile_keys.h"

static inline const struct profile *profile_of_key(struct arena *a, const char *key,
						   const char *json, struct diagnostics *errors)
{
	struct field_reader r = {.a = a, .errors = errors};
	struct profile_keys *keys = arena_alloc(a, sizeof(*keys));
	struct node *root = node_new(a, NODE_MAP, str_c(NULL));
	const struct field_row *row = profile_rows;
	struct json *doc;
	struct err err;

	if (json_read(str_c(json), &doc, &err) != JSON_OK)
		BUG("%s: %s", json, err.text);
	while (strcmp(row->key, key) != 0)
		row++;
	field_read_value(&r, row, node_append(root, str_c(key), node_of_json(a, doc)), keys);
	json_free(doc);
	return &keys->profile;
}

#endif
