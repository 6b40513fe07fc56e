/*
 * ui/files.c - embeds the templates, style sheet, script and translations in the program.
 */
#include "files.h"

#include "base/embed.h"
#include "base/status.h"
#include "pages.h"

/* Files that are shared between pages. */
/* clang-format off */
#define SHARED_FILES(X) \
	X(partials, actions, html) \
	X(partials, editor, html) \
	X(partials, variables, html) \
	X(partials, foot, html) \
	X(partials, head, html) \
	X(partials, hidden, html) \
	X(partials, keys, html) \
	X(partials, last, html) \
	X(partials, email, html) \
	X(partials, framed, html) \
	X(partials, legend, html) \
	X(partials, notice, html) \
	X(partials, run, html) \
	X(partials, error, html) \
	X(partials, verdict, html) \
	X(static, ui, js) \
	X(static, style, css) \
	X(static, translations, json)
/* clang-format on */

#define EMBED_FILE(folder, name, type) EMBED(file_##name, "src/ui/" #folder "/" #name "." #type);
#define EMBED_PAGE(name) EMBED_FILE(pages, name, html)
SHARED_FILES(EMBED_FILE)
PAGES(EMBED_PAGE)

#define FILE_ROW(folder, name, type) {#name "." #type, file_##name, file_##name##_end},
#define PAGE_ROW(name) FILE_ROW(pages, name, html)
static const struct {
	const char *name, *begin, *end;
} files[] = {SHARED_FILES(FILE_ROW) PAGES(PAGE_ROW)};

struct str ui_file(const char *name)
{
	for (size_t i = 0; i < sizeof(files) / sizeof(*files); i++) {
		if (strcmp(files[i].name, name) == 0)
			return (struct str){files[i].begin,
					    (size_t)(files[i].end - files[i].begin)};
	}
	BUG("the web UI has no file %s", name);
}
