/*
 * batch/submit/list.c - builds lists for queries, and runs those.
 */
#include "list.h"

struct json_out *list_new(struct run *run, char bracket)
{
	struct json_out *list = arena_alloc(run->arena, sizeof(*list));

	list->buf = run_buf(run);
	json_open(list, nullptr, bracket);
	return list;
}

const char *list_end(struct json_out *list)
{
	json_close(list, list->buf->p[0] == '[' ? ']' : '}');
	return list->buf->p;
}

static void put_hex(struct json_out *o, const char *name, const char *prefix, const uint8_t *bytes,
		    size_t n)
{
	char text[sizeof("\\x") + 2 * SHA_BYTES];

	hex_text(bytes, n, stpcpy(text, prefix));
	json_put_str(o, name, str_c(text));
}

void list_put_key(struct json_out *o, const char *name, const uint8_t key[UUID_BYTES])
{
	put_hex(o, name, "", key, UUID_BYTES);
}

void list_put_sha(struct json_out *o, const char *name, const uint8_t sha[SHA_BYTES])
{
	put_hex(o, name, "\\x", sha, SHA_BYTES);
}

const struct pg_rows *list_query_params(struct run *run, struct json_out *list, const char *sql,
					const char *const *param, int n)
{
	const bool is_empty = list->buf->n == strlen("[]");
	const struct pg_rows *rows =
		is_empty ? nullptr : context_loop_params(run->ctx, sql, param, n);

	buf_release(list->buf);
	return rows;
}
