/*
 * mailing/batch/reading_copy.c - masks the addresses in a held text.
 */
#include "mailing/batch/reading_copy.h"

#include "base/json/json.h"
#include "base/text/text.h"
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

static struct str masked(struct arena *a, const struct job *job, struct str text)
{
	text = variables_mask(a, job, text);
	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable; v++)
		if (v->typed.type == VARIABLE_URL && v->typed.value.n)
			text = without_value(a, text, v->typed.value);
	return without_addresses(a, text);
}

struct str reading_copy(struct arena *a, struct profiles *profiles, struct str json)
{
	const struct current_text current = current_text_read(a, profiles, json);
	const struct answer *text = &current.text;
	struct buf row = BUF(BYTES_MAX);
	struct json_out o = {.buf = &row};

	json_open(&o, NULL, '{');
	json_put_str(&o, "id", arena_printf(a, "job %lld", (long long)current.standing.from_no));
	if (text->text.p && !text->n_field)
		json_put_str(&o, "text", masked(a, &current.job, text->text));
	json_open(&o, "fields", '{');
	for (const struct field *f = text->field; f < text->field + text->n_field; f++)
		json_put_str(&o, arena_str(a, f->name).p,
			     masked(a, &current.job, field_text(f, text->text)));
	json_close(&o, '}');
	json_close(&o, '}');
	return arena_take(a, &row);
}
