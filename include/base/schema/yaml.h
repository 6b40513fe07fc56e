/*
 * base/schema/yaml.h - parses the subset of YAML that configuration needs: maps, lists and scalars.
 *
 * The parser rejects anchors, aliases, tags, a second document, duplicate keys, keys that are not
 * scalars, and NUL characters. A scalar becomes a NODE_WORD, because the row that reads it
 * determines its type. `key:` and `key: null` become NODE_NULL.
 */
#ifndef BASE_YAML_H
#define BASE_YAML_H

#include "base/json/json.h"
#include "base/schema/node.h"

/* Parses @text into a tree in @a, whose nodes point to @source. Empty input is an empty map.
 * ST_INVALID: *err is "NAME:LINE: what is wrong". */
enum status yaml_read(struct arena *a, const struct node_source *source, struct str text,
		      struct node **out, struct err *err);

/* Writes a value of objects, arrays, strings and booleans, in block style. */
void yaml_write(const struct json *, struct buf *out);

/* Writes libyaml's name and version, for `draftmill --version`. */
void yaml_library(struct buf *out);

#endif
