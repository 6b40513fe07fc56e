/*
 * core/record/event/inherited.c - the issues and objections that an `opened` event takes from an
 * earlier round or revision, because its text returns to review without a new critique.
 *
 * standing_issues() in SQL has decided which of them were open when the job began, as it does for
 * the review page, `show` and v_trail. This file only attaches them to the job's own draft.
 */
#include "private.h"

#include "core/job/kept.h"

#include <stdlib.h>

/* Whether this job has its own result for the draft's text, from @tool or else from the critic. */
static bool was_read_again(const struct inherited *in, struct str tool)
{
	const struct history *history = in->history;
	const struct critique *own = tool.p ? history->tool_result : history->critique;
	const int n = tool.p ? history->n_tool_result : history->n_critique;

	for (int i = 0; i < n; i++)
		if (own[i].valid && (!tool.p || str_eq(own[i].tool, tool)) &&
		    str_eq(draft_body(&history->draft[own[i].draft_no]), draft_body(in->draft)))
			return true;
	return false;
}

static bool still_stands(const struct inherited *in, const struct json *critique, enum role reader)
{
	struct str tool = {0};
	const bool is_of_tool = json_get_str(critique, "tool", &tool);

	return is_of_tool == (reader == ROLE_TOOL) && !was_read_again(in, tool);
}

struct inherited inherited_read(const struct ending *ending)
{
	const struct history *history = ending->history;
	const bool has_earlier_text = history->job->round > 0 || kept_has_text(history->job);
	struct inherited in = {.history = history, .draft = ending_draft(ending)};

	if (!has_earlier_text || !in.draft ||
	    !str_eq(draft_body(in.draft), draft_body(&history->draft[0])) ||
	    was_read_again(&in, str_c(nullptr)))
		return in;
	in.json = json_or_null(ending->inherited_issues);
	in.n_objection = (int)json_size(json_get(in.json, "objections"));

	const struct json *critiques = json_get(in.json, "critiques");

	for (size_t i = 0; i < json_size(critiques); i++)
		in.n_tool_result += still_stands(&in, json_item(critiques, i), ROLE_TOOL);
	return in;
}

/* A search and replace may have shifted the passage, which is then the nearest occurrence of its
 * words, as in moved_span() in SQL. The span is empty if the words are gone. */
static struct span place_of(const struct inherited *in, const struct json *item,
			    const char *words_key)
{
	const struct str text = in->draft->text;
	struct span old = {0}, nearest = {0};
	struct str body, words;

	json_get_int(item, "at", -1, INT32_MAX, &old.at);
	json_get_int(item, "length", 0, INT32_MAX, &old.n);
	if (json_get_str(in->json, "body", &body) && str_eq(body, draft_body(in->draft)))
		return old;
	if (!json_get_str(item, words_key, &words) || words.n == 0)
		return nearest;
	for (int64_t at = str_find(text, words, 0); at >= 0;
	     at = str_find(text, words, (size_t)at + words.n))
		if (nearest.n == 0 || llabs(at - old.at) < llabs(nearest.at - old.at))
			nearest = (struct span){.at = at, .n = (int64_t)words.n};
	return nearest;
}

static void put_objections(struct json_out *o, const struct inherited *in, const struct json *list)
{
	for (size_t i = 0; i < json_size(list); i++) {
		const struct json *objection = json_item(list, i);
		struct span place = place_of(in, objection, "text");

		json_open(o, nullptr, '{');
		if (place.n)
			place = event_put_field(o, in->draft, place);
		json_put_members(o, objection,
				 (const char *const[]){"draft_no", "at", "length", nullptr});
		json_put_int(o, "draft_no", in->draft->no);
		json_put_int(o, "at", place.at);
		json_put_int(o, "length", place.n);
		json_close(o, '}');
	}
}

void inherited_put_objections(struct json_out *o, const struct inherited *in)
{
	put_objections(o, in, json_get(in->json, "objections"));
}

static void put_issue(struct json_out *o, const struct inherited *in, const struct json *issue)
{
	const struct span place = place_of(in, issue, "snippet");
	struct str snippet;
	bool is_anchored = false;

	json_get_bool(issue, "anchored", &is_anchored);
	if (json_get_str(issue, "snippet", &snippet) && str_find(in->draft->text, snippet, 0) < 0)
		is_anchored = false;
	json_open(o, nullptr, '{');
	json_put_members(o, issue, (const char *const[]){"anchored", "at", "objections", nullptr});
	if (is_anchored && (place.at || place.n))
		event_put_field(o, in->draft, place);
	json_put_bool(o, "anchored", is_anchored);
	if (in->n_objection > 0) {
		json_put_bool(o, "cleared", false);
		json_open(o, "objections", '[');
		put_objections(o, in, json_get(issue, "objections"));
		json_close(o, ']');
	}
	json_close(o, '}');
}

void inherited_put_critiques(struct json_out *o, const struct inherited *in, enum role reader)
{
	const struct json *critiques = json_get(in->json, "critiques");

	for (size_t i = 0; i < json_size(critiques); i++) {
		const struct json *critique = json_item(critiques, i);
		const struct json *issues = json_get(critique, "issues");

		if (!still_stands(in, critique, reader))
			continue;
		json_open(o, nullptr, '{');
		json_put_int(o, "draft_no", in->draft->no);
		json_put_members(o, critique, (const char *const[]){"issues", nullptr});
		json_open(o, "issues", '[');
		for (size_t k = 0; k < json_size(issues); k++)
			put_issue(o, in, json_item(issues, k));
		json_close(o, ']');
		json_close(o, '}');
	}
}
