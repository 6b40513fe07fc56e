/*
 * ui/rendering.h - the data of markdown.html: rendered Markdown, whose runs the caller marks.
 */
#ifndef UI_RENDERING_H
#define UI_RENDERING_H

#include "base/format/markdown.h"
#include "core/job/output.h"
#include "request.h"

struct rendering {
	struct ui_request *req;
	struct str text;   /* all spans refer to it */
	struct span field; /* the part of the text to render */
	struct frame frame;
	/* Sorted by `at`. A mark that covers only markup is shown as source. An empty one is
	 * the place of a deletion. */
	const struct span *mark;
	int n_mark;
	bool may_abridge; /* leave out the blocks without a mark */
	/* Adds the runs of @span to a list. @shown is absent if the source is to be shown,
	 * and otherwise is one run. The spans ascend, and may be empty. */
	void (*put_runs)(void *context, struct template_data *runs, struct span span,
			 struct str shown);
	void *context;
	bool is_abridged; /* a result */
};

/* Adds `markdown`, with the `nodes` of the field, and those of the template's blocks in `head` and
 * `tail`. If the text cannot be rendered, it adds nothing and returns false. */
bool rendering_put(struct template_data *out, struct rendering *);

/* Returns the rendered text of @span, with a line for each block or row, or else its source. *rest
 * begins as the walk of @source, and loses the pieces before @span, so spans must ascend. */
struct str rendering_quote(struct arena *, struct markdown_pieces *rest, struct str source,
			   struct span span);

/* Returns the words of @source for a list or a caption, with a line for each block or row, and
 * without the destinations of links. Returns @source if it has none. */
struct str rendering_plain(struct arena *, struct str source);

#endif
