/*
 * core/job/meaning.c - rewrites the typed values of a message from what parsing has made of them.
 */
#include "core/job/meaning.h"

#include "core/job/content.h"
#include "core/job/message.h"
#include "core/job/variables.h"

struct speller {
	struct arena *a;
	const struct json *formatted;
	bool is_plain;
	struct json_out out;
};

static struct str spelling_of(const struct speller *s, struct str name, struct str text)
{
	const struct json *parts = json_get(s->formatted, name.p);

	/* Otherwise the parts would be those of the locale, or of a default. */
	if (!parts || !name.n || content_is_null(text))
		return text;
	const struct str exact = variables_stored_part(s->a, parts, STORED_EXACT),
			 unit = variables_stored_part(s->a, parts, STORED_UNIT);

	if (s->is_plain)
		return exact.p && !str_has(text, "%") ? exact : text;
	if (!exact.p)
		return variables_stored_part(s->a, parts, STORED_VALUE);
	/* The sign keeps it apart from a text that is spelled like it, and means something else. */
	return arena_printf(s->a, "=%s %s", exact.p, unit.p ? unit.p : "");
}

static void put_value(struct speller *s, const char *key, struct str path, const struct json *value)
{
	const struct json *member;
	struct str name;

	if (json_kind(value) == JSON_ARRAY) {
		json_open(&s->out, key, '[');
		for (size_t i = 0; i < json_size(value); i++)
			put_value(s, nullptr, arena_printf(s->a, "%s[%zu]", path.p, i),
				  json_item(value, i));
		json_close(&s->out, ']');
	} else if (json_kind(value) == JSON_OBJECT) {
		json_open(&s->out, key, '{');
		for (size_t i = 0; json_member(value, i, &name, &member); i++)
			put_value(s, name.p, content_path(s->a, path, name), member);
		json_close(&s->out, '}');
	} else {
		json_put_str(&s->out, key, spelling_of(s, path, content_text(s->a, value)));
	}
}

static struct str respelled(struct arena *a, struct str message, struct str formatted,
			    bool is_plain)
{
	struct buf text = BUF(4 * PAYLOAD_BYTES_MAX);
	struct json *parts = nullptr;
	struct message m = {0};

	if (formatted.p && json_read(formatted, &parts, nullptr) == JSON_OK &&
	    message_read(a, &(struct record){.value = message}, &m, nullptr) == DEAD_NONE) {
		put_value(&(struct speller){a, parts, is_plain, {.buf = &text}}, nullptr,
			  STR_OF(""), json_get(m.body, "variables"));
		const struct str variables = arena_take(a, &text);

		message = message_with_members(
			a, message, (const char *const[]){"variables", nullptr}, &variables);
	}
	json_free(m.doc);
	json_free(parts);
	return message;
}

struct str meaning_message(struct arena *a, struct str message, struct str formatted)
{
	return respelled(a, message, formatted, false);
}

struct str meaning_plain_message(struct arena *a, struct str message, struct str formatted)
{
	return respelled(a, message, formatted, true);
}

void meaning_sha(struct str message, struct str formatted, uint8_t out[SHA_BYTES])
{
	struct arena *a = arena_new();

	content_sha(meaning_message(a, message, formatted), out);
	arena_free(a);
}

void meaning_of_job(struct arena *scratch, const struct job *job, uint8_t out[SHA_BYTES])
{
	meaning_sha(job->payload, variables_formatted_json(scratch, job), out);
}
