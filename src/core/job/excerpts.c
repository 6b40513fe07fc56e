/*
 * core/job/excerpts.c - gives each source of a job its excerpts, and stores them.
 */
#include "core/job/excerpts.h"

int64_t sources_bytes(const struct job_spec *spec)
{
	int64_t n = 0;

	for (int i = 0; i < spec->n_source; i++)
		n += (int64_t)spec->sources[i].text.n;
	return n;
}

int64_t sources_shown_bytes(const struct job_spec *spec)
{
	int64_t n = 0;

	if (!spec->excerpts)
		return sources_bytes(spec);
	for (int i = 0; i < spec->excerpts->n; i++)
		n += spec->excerpts->span[i].n;
	return n;
}

static bool is_between_characters(struct str text, int64_t at)
{
	return str_cut(text, (size_t)at).n == (size_t)at;
}

bool excerpts_apply(struct arena *a, struct job_spec *spec, struct excerpts excerpts)
{
	struct source *source = arena_array(a, struct source, spec->n_source);
	struct span *within = arena_array(a, struct span, excerpts.n);
	int64_t start = 0, end_before = 0;
	int n = 0;

	for (int i = 0; i < spec->n_source; i++) {
		const struct str text = spec->sources[i].text;

		source[i] = spec->sources[i];
		source[i].excerpt = &within[n];
		source[i].n_excerpt = 0;
		for (; n < excerpts.n && excerpts.span[n].at < start + (int64_t)text.n; n++) {
			within[n] = (struct span){excerpts.span[n].at - start, excerpts.span[n].n};
			if (excerpts.span[n].at < end_before || within[n].n <= 0 ||
			    !is_between_characters(text, within[n].at) ||
			    !is_between_characters(text, span_end(within[n])))
				return false;
			end_before = span_end(excerpts.span[n]);
			source[i].n_excerpt++;
		}
		start += (int64_t)text.n;
	}
	if (n < excerpts.n)
		return false;
	spec->sources = source;
	spec->excerpts = memcpy(arena_alloc(a, sizeof(excerpts)), &excerpts, sizeof(excerpts));
	return true;
}

void excerpts_put_summary(struct json_out *o, const struct job_spec *spec)
{
	json_put_int(o, "kept_bytes", sources_shown_bytes(spec));
	json_put_int(o, "source_bytes", sources_bytes(spec));
	json_put_bool(o, "has_dropped", spec->excerpts->has_dropped);
}

struct str excerpts_json(struct arena *a, const struct job_spec *spec)
{
	struct buf text = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &text};

	if (!spec->excerpts)
		return str_c(nullptr);
	json_open(&o, nullptr, '{');
	excerpts_put_summary(&o, spec);
	json_open(&o, "spans", '[');
	for (int i = 0; i < spec->excerpts->n; i++) {
		json_open(&o, nullptr, '[');
		json_put_int(&o, nullptr, spec->excerpts->span[i].at);
		json_put_int(&o, nullptr, spec->excerpts->span[i].n);
		json_close(&o, ']');
	}
	json_close(&o, ']');
	json_close(&o, '}');
	return arena_take(a, &text);
}

/* A damaged pair becomes an empty span, which excerpts_apply() refuses. */
static struct span read_span(const struct json *pair)
{
	if (json_kind(pair) != JSON_ARRAY || json_size(pair) != 2 ||
	    json_kind(json_item(pair, 0)) != JSON_INT || json_kind(json_item(pair, 1)) != JSON_INT)
		return (struct span){0, 0};
	return (struct span){json_int(json_item(pair, 0)), json_int(json_item(pair, 1))};
}

void excerpts_restore(struct arena *a, struct job_spec *spec, struct str json)
{
	if (!json.p)
		return;

	struct json *stored = json_or_null(json);
	const struct json *list = json_get(stored, "spans");
	struct span *span = arena_array(a, struct span, json_size(list));
	struct excerpts excerpts = {.span = span,
				    .n = json_kind(list) == JSON_ARRAY ? (int)json_size(list) : 0};

	for (int i = 0; i < excerpts.n; i++)
		span[i] = read_span(json_item(list, (size_t)i));
	if (excerpts.n && json_get_bool(stored, "has_dropped", &excerpts.has_dropped))
		(void)!excerpts_apply(a, spec, excerpts);
	json_free(stored);
}
