/*
 * batch/init/scalar.c - writes any text as YAML.
 */
#include "scalar.h"

#include "base/text/text.h"

/* YAML takes some of these for line breaks, and does not allow the others. */
static bool needs_escape(int32_t c)
{
	return text_is_control(c) || text_is_among(c, "\u2028\u2029\uFEFF\uFFFE\uFFFF");
}

const char *scalar(struct arena *a, struct str text)
{
	static const char *const keywords[] = {"null", "true", "false", nullptr};
	struct buf quoted = BUF(6 * text.n + 2);
	bool is_plain = text.n && !str_ends(text, STR_OF(" ")) &&
			str_among(text_lower(a, text), keywords) < 0;
	int32_t c;

	buf_putc(&quoted, '"');
	for (size_t at = 0, from = 0; (c = text_next(text, &at)) >= 0; from = at) {
		is_plain = is_plain && (from ? text_is_word(c) || text_is_among(c, " /-.()")
					     : text_is_word(c) && !text_is_digit(c));
		if (needs_escape(c))
			buf_printf(&quoted, "\\u%04X", (unsigned)c);
		else
			buf_printf(&quoted, "%s%.*s", c == '"' || c == '\\' ? "\\" : "",
				   STR_ARG(str_sub(text, from, at - from)));
	}
	buf_putc(&quoted, '"');
	const struct str result = arena_take(a, &quoted);

	return is_plain ? arena_str(a, text).p : result.p;
}
