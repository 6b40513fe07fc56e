/*
 * tests/lib/delta.h - decodes the format of base/format/delta.h, which the program only encodes.
 */
#ifndef TESTS_DELTA_H
#define TESTS_DELTA_H

#include "base/json/json.h"

/* @sources end with the delta's additions. */
static bool delta_decodes_to(struct str sources, struct str ranges, struct str expected)
{
	struct json *list = json_or_null(ranges);
	struct buf decoded = BUF(PTRDIFF_MAX);

	for (size_t i = 0; i < json_size(list); i++) {
		const struct json *range = json_item(list, i);

		buf_str(&decoded, str_sub(sources, (size_t)json_int(json_item(range, 0)),
					  (size_t)json_int(json_item(range, 1))));
	}
	const bool is_equal = list && str_eq(buf_view(&decoded), expected);

	json_free(list);
	buf_release(&decoded);
	return is_equal;
}

#endif
