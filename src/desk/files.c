/*
 * desk/files.c - builds the templates, the style sheet, the script and the words into the program.
 */
#include "files.h"

#include "base/embed.h"
#include "base/status.h"

/* clang-format off */
#define FILES(X) \
	X(batches, html) X(case, html) X(figures, html) X(sample, html) X(trouble, html) \
	X(foot, html) X(head, html) X(hidden, html) X(keys, html) X(last, html) X(notice, html) \
	X(actions, html) X(editor, html) X(facts, html) X(mail, html) X(run, html) \
	X(verdict, html) X(style, css) X(desk, js) X(words, json)
/* clang-format on */

#define X(name, type) EMBED(file_##name, "src/desk/pages/" #name "." #type);
FILES(X)
#undef X

#define X(name, type) {#name "." #type, file_##name, file_##name##_end},
static const struct {
	const char *name, *begin, *end;
} files[] = {FILES(X)};
#undef X

struct str desk_file(const char *name)
{
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		if (strcmp(files[i].name, name) == 0)
			return (struct str){files[i].begin,
					    (size_t)(files[i].end - files[i].begin)};
	}
	BUG("the desk has no file %s", name);
}
