/*
 * core/loop/prompt/builtin.c - compiles the templates of config/prompts/builtin into the program.
 *
 * They hold the fences and the response formats, which the parsers rely on. So no profile can
 * change or omit them, and they are upgraded together with the program.
 */
#include "rendering.h"

#include "base/core/embed.h"

/* A name is the path in that directory, without its extension. */
extern const struct embedded_file builtin_files[];

struct str builtin_text(enum language language, const char *name)
{
	const char *directory = language == LANG_JA ? "ja/" : "en/";
	const struct str wanted = str_c(name);

	for (const struct embedded_file *file = builtin_files; file->name.p; file++) {
		const size_t from = str_starts(file->name, directory) ? strlen(directory) : 0;

		if (str_eq(str_sub(file->name, from, file->name.n), wanted))
			return file->text;
	}
	BUG("there is no built-in template %s", name);
}

static struct str partial_in(void *language, const char *name)
{
	return builtin_text(*(enum language *)language, name);
}

void builtin_render(enum language language, const char *name, const struct template_data *data,
		    struct buf *out)
{
	const struct renderer renderer = {.context = &language, .partial = partial_in};

	template_render(&renderer, builtin_text(language, name), data, out);
}
