/*
 * core/job/excerpts.c - gives each source of a job its excerpts.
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
