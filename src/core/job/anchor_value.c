/*
 * core/job/anchor_value.c - finds the span of an issue that names a value of a typed draft.
 */
#include "core/job/anchor.h"

#include "base/json/tree.h"
#include "base/text/text.h"

/* Returns the node that @path leads to, or else the last one on the way. Sets *is_missing if the
 * last step alone names a child that a container lacks. */
static const struct json_node *nearest(const struct json_node *node, struct json_path path,
				       bool *is_missing)
{
	for (int i = 0; i < path.n; i++) {
		const struct json_step step = path.step[i];
		const struct json_node *child = json_node_step(node, step);

		if (!child) {
			*is_missing = i == path.n - 1 && json_node_is_container(node) &&
				      (step.key.p || step.index != JSON_PATH_EACH);
			break;
		}
		node = child;
	}
	return node;
}

static void set_span(struct issue *issue, struct span span)
{
	issue->at = span.at;
	issue->n = span.n;
	issue->is_ambiguous = false;
	issue->n_match = 0;
}

/* Several matches stay as they were found in the whole draft, because a replay looks there. */
static bool anchor_within(struct arena *a, struct str draft, const struct json_node *node,
			  struct issue *issue)
{
	const struct span extent = json_node_extent(node);
	struct issue inside = {.snippet = issue->snippet};

	anchor_issues(a, span_text(draft, extent), &inside, 1);
	if (inside.at >= 0)
		set_span(issue, (struct span){extent.at + inside.at, inside.n});
	return inside.at >= 0 || inside.is_ambiguous;
}

/* Whether the issue is about all of @node, although its snippet is not within that. */
static bool means_whole(const struct json_node *node, const struct issue *issue)
{
	if (node->kind == JSON_STRING) /* the snippet may be its whole line, with the path */
		return str_find(issue->snippet, node->text, 0) >= 0;
	return !json_node_is_container(node) || (issue->at < 0 && !issue->is_ambiguous);
}

void anchor_issue_in_field(struct arena *a, struct str draft, const struct json_node *root,
			   struct issue *issue)
{
	const bool has_snippet = text_trim(issue->snippet).n > 0;
	struct json_path path;
	bool is_missing = false;

	if (!root || !json_path_read(a, str_trim(issue->field), &path) || path.n == 0)
		return;

	const struct json_node *node = nearest(root, path, &is_missing);

	if (has_snippet && !is_missing && anchor_within(a, draft, node, issue))
		return;
	if (!has_snippet || means_whole(node, issue))
		set_span(issue, is_missing ? json_node_end(node) : node->span);
	if (!has_snippet)
		issue->snippet = node->text;
}
