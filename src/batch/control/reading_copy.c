/*
 * batch/control/reading_copy.c - masks the addresses in a held text.
 */
#include "batch/control/reading_copy.h"

#include "base/json/json.h"
#include "base/text/text.h"
#include "core/job/values.h"
#include "core/job/variables.h"

enum { BYTES_MAX = 64 << 20 };

static bool is_in_address(int32_t c, bool is_unspaced)
{
	return text_is_spaced(c) || text_is_among(c, "._%+-=\\") ||
	       (is_unspaced && text_is_word(c));
}

/* Masks the words around each @. In a script without spaces, an address ends where that script
 * resumes, unless it is written in that script itself. */
static struct str without_addresses(struct arena *a, struct str text)
{
	struct buf out = BUF(BYTES_MAX);
	size_t done = 0;

	for (size_t at = 0, end = 0; at < text.n; at = end) {
		if (!text_is_among(text_next(text, &end), "@＠"))
			continue;
		const bool is_left_unspaced = !is_in_address(text_ending_at(text, at), false);
		const bool is_right_unspaced = !is_in_address(text_at(text, end), false);
		const size_t after_sign = end;
		size_t begin = at;

		while (begin > done && is_in_address(text_ending_at(text, begin), is_left_unspaced))
			text_before(text, &begin);
		while (is_in_address(text_at(text, end), is_right_unspaced))
			text_next(text, &end);
		while (text.p[end - 1] == '.')
			end--;
		if (end == after_sign || (begin == at && text_ending_at(text, at) != '"'))
			continue;
		buf_str(&out, str_sub(text, done, begin - done));
		buf_puts(&out, PRIVACY_MASK);
		done = end;
	}
	buf_str(&out, str_sub(text, done, text.n));
	return arena_take(a, &out);
}

static struct str without_value(struct arena *a, struct str text, struct str value)
{
	struct buf out = BUF(BYTES_MAX);
	struct str part;

	while (str_part(&text, arena_str(a, value).p, &part))
		buf_printf(&out, "%.*s%s", STR_ARG(part), text.p ? PRIVACY_MASK : "");
	return arena_take(a, &out);
}

static struct str masked(struct arena *a, const void *owner, struct str text, int no)
{
	const struct job *job = owner;

	text = variables_mask(a, job, text);
	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable; v++)
		if (v->typed.type == VARIABLE_URL && v->typed.value.n)
			text = without_value(a, text, v->typed.value);
	return without_addresses(a, text);
}

struct str reading_copy(struct arena *a, struct profiles *profiles, struct str json)
{
	const struct current_text current = current_text_read(a, profiles, json);
	struct buf row = BUF(BYTES_MAX);
	struct json_out o = {.buf = &row};

	json_open(&o, nullptr, '{');
	json_put_str(&o, "id", arena_printf(a, "job %lld", (long long)current.standing.from_no));
	if (current.text.text.p) {
		const struct answer text =
			answer_edit_parts(a, &current.text, masked, &current.job);

		answer_put(&o, "text", "fields", &text);
	}
	json_close(&o, '}');
	return arena_take(a, &row);
}
