#include "loop/tool.h"

#include "loop/wire.h"

/* ---- a run as a call ---- */

static void read_reply(const struct http_reply *http, int64_t received_ms, struct arena *a,
		       struct reply *out)
{
	*out = (struct reply){.class = http->whole ? REPLY_complete : REPLY_rejected,
			      .text = arena_str(a, http->body),
			      .usage = {.in = -1, .out = -1},
			      .retry_after_ms = -1};
}

const struct wire wire_tool = {.name = "tool", .reply = read_reply};

bool model_is_tool(const struct model *m)
{
	return m->wire == &wire_tool;
}

const struct tool *tool_of(const struct model *m)
{
	if (!model_is_tool(m))
		BUG("%.*s is no tool", STR_ARG(m->id));
	return (const struct tool *)((const char *)m - offsetof(struct tool, model));
}

struct model tool_model(struct arena *a, struct str name, int64_t timeout_ms)
{
	static const struct price nothing;

	return (struct model){.name = name,
			      .id = arena_printf(a, "tool:%.*s", STR_ARG(name)),
			      .provider = STR_OF(""),
			      .wire = &wire_tool,
			      .timeout_ms = timeout_ms,
			      .price = &nothing,
			      .n_price = 1};
}

/* ---- its answer ---- */

/* A text member that is not empty; absent: there is none. False: it is something else. */
static bool read_text(struct arena *a, const struct json *o, const char *key, struct str *out)
{
	const struct json *value = json_get(o, key);

	*out = (struct str){NULL, 0};
	if (!value || (json_kind(value) == JSON_STRING && !json_str(value).n))
		return true;
	if (json_kind(value) != JSON_STRING)
		return false;
	*out = arena_str(a, json_str(value));
	return true;
}

static bool read_finding(struct arena *a, const struct tool *tool, const struct json *o,
			 struct str draft, struct issue *out, int *n_ignored)
{
	struct str category, message;

	if (json_kind(o) != JSON_OBJECT || !read_text(a, o, "category", &category) ||
	    !read_text(a, o, "snippet", &out->snippet) ||
	    !read_text(a, o, "suggestion", &out->suggestion) ||
	    !read_text(a, o, "message", &message) || !out->suggestion.p == !message.p ||
	    !json_get_int(o, "severity", ISSUE_SEVERITY_MIN, ISSUE_SEVERITY_MAX, &out->severity))
		return false;
	*n_ignored += (int)json_size(o) - 2 - !!json_get(o, "category") - !!json_get(o, "snippet");
	if (message.p)
		out->suggestion = message;
	out->category = category.p ? arena_printf(a, "%.*s/%.*s", STR_ARG(tool->model.id),
						  STR_ARG(category))
				   : tool->model.id;
	out->at = out->snippet.p ? str_find(draft, out->snippet, 0) : -1;
	out->n = out->at < 0 ? 0 : (int64_t)out->snippet.n;
	if (out->at < 0) /* of the whole text */
		out->snippet = STR_OF("");
	return true;
}

static bool read_findings(struct arena *a, const struct tool *tool, const struct json *array,
			  struct str draft, struct critique *out, struct err *err)
{
	const int n = (int)json_size(array);
	struct issue *issue = arena_array(a, struct issue, n);

	if (json_kind(array) != JSON_ARRAY || n > TOOL_FINDINGS_MAX)
		return ERR_SET(err, false, "no array of at most %d findings", TOOL_FINDINGS_MAX);
	for (int i = 0; i < n; i++)
		if (!read_finding(a, tool, json_item(array, (size_t)i), draft, &issue[i],
				  &out->n_ignored))
			return ERR_SET(err, false,
				       "finding %d: give severity 1 to 5 and a suggestion or a "
				       "message, snippet and category as texts",
				       i + 1);
	out->issue = issue;
	out->n_issue = n;
	return true;
}

void tool_read_findings(struct arena *a, const struct tool *tool, struct str answer,
			struct str draft, struct critique *out)
{
	struct json *in = NULL;
	struct err err = {""};

	*out = (struct critique){.valid = true, .tool = tool->name, .score = -1};
	if (json_read_sent(str_trim(answer), &in, &err) != JSON_FINE)
		err_at(&err, "not exactly one JSON array: ");
	if (err.text[0] || !read_findings(a, tool, in, draft, out, &err))
		*out = (struct critique){
			.fault = arena_str(a, str_c(err.text)), .tool = tool->name, .score = -1};
	json_free(in);
}
