/*
 * core/loop/tool.c - presents a tool as a model, and parses the findings that it prints. The
 * `worker` module runs the command.
 */
#include "core/loop/tool.h"

#include "base/text/text.h"
#include "core/job/anchor.h"
#include "core/job/llm_api.h"

/* ---- a run as a call ---- */

static void read_response(const struct http_response *http, int64_t received_ms, struct arena *a,
			  struct response *out)
{
	*out = (struct response){.class = http->whole ? RESPONSE_complete : RESPONSE_rejected,
				 .text = arena_str(a, http->body),
				 .usage = {.in = -1, .out = -1},
				 .retry_after_ms = -1};
	if (!http->whole) /* the body says how the command ended */
		out->detail = text_to_utf8(a, out->text);
}

const struct llm_api llm_api_tool = {.name = "tool", .response = read_response};

bool model_is_tool(const struct model *model)
{
	return model->api == &llm_api_tool;
}

const struct tool *tool_of(const struct model *model)
{
	if (!model_is_tool(model))
		BUG("%.*s is not a tool", STR_ARG(model->id));
	return (const struct tool *)((const char *)model - offsetof(struct tool, model));
}

struct model tool_model(struct arena *a, struct str name, int64_t timeout_ms)
{
	static const struct price free_of_charge;

	return (struct model){.name = name,
			      .id = arena_printf(a, "tool:%.*s", STR_ARG(name)),
			      .provider = STR_OF(""),
			      .api = &llm_api_tool,
			      .timeout_ms = timeout_ms,
			      .price = &free_of_charge,
			      .n_price = 1};
}

/* ---- findings ---- */

/* Reads an optional string, treating an empty one as absent. Returns false for any other type. */
static bool read_text(struct arena *a, const struct json *finding, const char *key, struct str *out)
{
	const struct json *value = json_get(finding, key);

	*out = (struct str){nullptr, 0};
	if (!value || (json_kind(value) == JSON_STRING && !json_str(value).n))
		return true;
	if (json_kind(value) != JSON_STRING)
		return false;
	*out = arena_str(a, json_str(value));
	return true;
}

static bool read_finding(struct arena *a, const struct tool *tool, const struct json *finding,
			 struct issue *out)
{
	struct str category, message;

	if (json_kind(finding) != JSON_OBJECT || !read_text(a, finding, "category", &category) ||
	    !read_text(a, finding, "snippet", &out->snippet) ||
	    !read_text(a, finding, "suggestion", &out->suggestion) ||
	    !read_text(a, finding, "message", &message) ||
	    !json_get_int(finding, "severity", ISSUE_SEVERITY_MIN, ISSUE_SEVERITY_MAX,
			  &out->severity))
		return false;
	if ((out->suggestion.p != nullptr) == (message.p != nullptr))
		return false;
	if (message.p)
		out->suggestion = message;
	out->category = category.p ? arena_printf(a, "%.*s/%.*s", STR_ARG(tool->model.id),
						  STR_ARG(category))
				   : tool->model.id;
	return true;
}

static bool read_findings(struct arena *a, const struct tool *tool, const struct json *array,
			  struct str draft, struct critique *out, struct err *err)
{
	const int n = (int)json_size(array);
	struct issue *issue = arena_array(a, struct issue, n);

	if (json_kind(array) != JSON_ARRAY || n > TOOL_FINDINGS_MAX)
		return ERR_SET(err, false, "expected an array of at most %d findings",
			       TOOL_FINDINGS_MAX);
	for (int i = 0; i < n; i++)
		if (!read_finding(a, tool, json_item(array, (size_t)i), &issue[i]))
			return ERR_SET(err, false,
				       "finding %d: expected a severity from 1 to 5 and either a "
				       "suggestion or a message; other members must be strings",
				       i + 1);
	anchor_issues(a, draft, issue, n);
	for (int i = 0; i < n; i++)
		if (issue[i].at < 0 && !issue[i].is_ambiguous) /* applies to the whole text */
			issue[i].snippet = STR_OF("");
	out->issue = issue;
	out->n_issue = n;
	return true;
}

void tool_read_findings(struct arena *a, const struct tool *tool, struct str answer,
			struct str draft, struct critique *out)
{
	struct json *in = nullptr;
	struct err err = {0};

	*out = (struct critique){.valid = true, .tool = tool->name, .score = -1};
	if (json_read_untrusted(str_trim(answer), &in, &err) != JSON_OK)
		err_at(&err, "not exactly one JSON array: ");
	if (err.text[0] || !read_findings(a, tool, in, draft, out, &err))
		*out = (struct critique){.invalid_reason = arena_str(a, str_c(err.text)),
					 .tool = tool->name,
					 .score = -1};
	json_free(in);
}

void tool_read_response(struct arena *a, const struct tool *tool, const struct response *response,
			struct str draft, struct critique *out)
{
	if (response->class == RESPONSE_complete)
		tool_read_findings(a, tool, response->text, draft, out);
	else
		*out = (struct critique){
			.invalid_reason = STR_OF("the command failed or could not be started"),
			.reasons = text_to_utf8(a, response->text),
			.tool = tool->name,
			.score = -1};
}

bool tools_are_overridden(struct texts override)
{
	return str_row(STR_OF(SERIOUS_ISSUES), override.text, override.n) &&
	       !str_row(STR_OF(EXCEPT_TOOLS), override.text, override.n);
}
