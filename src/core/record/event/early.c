/*
 * core/record/event/early.c - the events of a profile with `events: drafts`: the first draft, and
 * then the edits that produce each later one.
 */
#include "private.h"

#include "core/job/output.h"

const char *const early_kinds[] = {"draft",   "edits.1", "edits.2", "edits.3", "edits.4", "edits.5",
				   "edits.6", "edits.7", "edits.8", "edits.9", nullptr};
static_assert(LOOP_DRAFTS == 10, "one early kind for each draft");

bool event_is_early(struct str kind)
{
	return str_among(kind, early_kinds) >= 0;
}

static bool has_same_children(const struct json_node *old, const struct json_node *new)
{
	const struct json_node *other = new + 1;

	if (!json_node_is_container(old) || old->kind != new->kind || old->n_child != new->n_child)
		return false;
	JSON_FOR_CHILDREN(child, old) {
		if (!str_eq(child->path, other->path))
			return false;
		other += other->size;
	}
	return true;
}

/* Writes an edit for each value that differs. Only a string is edited in place. Any other value,
 * and a list or an object that has gained or lost something, is replaced as JSON. */
static void put_value_edits(struct json_out *o, const struct json_node *old,
			    const struct json_node *new)
{
	if (str_eq(old->json, new->json))
		return;
	if (has_same_children(old, new)) {
		const struct json_node *other = new + 1;

		JSON_FOR_CHILDREN(child, old) {
			put_value_edits(o, child, other);
			other += other->size;
		}
		return;
	}

	const bool is_string = old->kind == JSON_STRING && new->kind == JSON_STRING;
	const size_t head = is_string ? str_common_head(old->text, new->text) : 0;
	const struct str from = is_string ? str_sub(old->text, head, old->text.n) : old->json;
	const struct str to = is_string ? str_sub(new->text, head, new->text.n) : new->json;
	const size_t tail = is_string ? str_common_tail(from, to) : 0;

	json_open(o, nullptr, '{');
	json_put_str(o, "field", old->parent ? old->path : STR_OF(""));
	json_put_int(o, "at", (int64_t)head);
	json_put_int(o, "length", (int64_t)(from.n - tail));
	json_put_str(o, "old", str_sub(from, 0, from.n - tail));
	json_put_str(o, "new", str_sub(to, 0, to.n - tail));
	if (!is_string)
		json_put_bool(o, "is_json", true);
	json_close(o, '}');
}

/* Offsets are bytes in the previous draft, relative to the start of their field. */
static void put_edits(struct json_out *o, const struct draft *before, const struct draft *after)
{
	int part = 0;

	for (const struct change *c = after->change; c < after->change + after->n_change; c++) {
		while (c->before.at > span_end(draft_part(before, part)))
			part++;
		json_open(o, nullptr, '{');
		if (before->n_field)
			json_put_str(o, "field", before->field[part].name);
		json_put_int(o, "at", c->before.at - draft_part(before, part).at);
		json_put_int(o, "length", c->before.n);
		json_put_str(o, "old", span_text(before->text, c->before));
		json_put_str(o, "new", span_text(after->text, c->after));
		json_close(o, '}');
	}
}

struct early {
	const struct history *history;
	const struct draft *draft;
};

/* An early event has no `text` or `fields` member, so that no consumer sends it by mistake. */
static void put_early(struct arena *a, struct json_out *o, const void *source, bool with_content)
{
	const struct early *early = source;
	const struct draft *draft = early->draft;

	json_put_int(o, "draft_no", draft->no);
	event_put_optional_int(o, "from", draft->from);
	json_put_int(o, "n_hard_failed", draft->n_hard_failed);
	event_put_format(o, early->history->profile->format);
	if (!with_content)
		return;
	if (draft->from < 0) {
		event_put_draft(o, "draft", "draft_fields", draft);
		return;
	}

	const struct draft *before = &early->history->draft[draft->from];

	json_open(o, "edits", '[');
	if (draft_root(draft))
		put_value_edits(o, draft_root(before), draft_root(draft));
	else
		put_edits(o, before, draft);
	json_close(o, ']');
}

/* Returns the draft to publish early after this step, or NULL. With two candidates, only the chosen
 * one is published. Later rounds are visible only to the reviewer, as is a referred draft,
 * and held jobs to nobody. */
static const struct draft *early_draft(const struct history *history, const struct loop_output *out)
{
	if (history->profile->events != EVENTS_DRAFTS || history->job->round ||
	    history->job->is_held || history_referral(history).p)
		return nullptr;
	if (out->choice)
		return &history->draft[out->choice->draft_no];
	if (out->draft && out->draft->origin == ORIGIN_generated &&
	    history->profile->candidates > 1)
		return nullptr;
	return out->draft;
}

/* Consumers display early drafts, so they get neither raw HTML nor edits that build on it. */
static bool stems_from_raw_html(const struct history *history, const struct draft *draft)
{
	const struct answer text = answer_of_draft(draft);

	return output_has_raw_html(history->profile, &text) ||
	       (draft->from >= 0 && stems_from_raw_html(history, &history->draft[draft->from]));
}

void event_add_early(const struct history *history, const struct loop_output *out,
		     struct str topic_prefix, struct step_rows *rows)
{
	const struct draft *draft = early_draft(history, out);

	if (!draft)
		return;
	const struct job_row job = event_job_row(history, rows->step.job_no, false);
	const struct event event = {.job = &job,
				    .kind = early_kinds[draft->from < 0 ? 0 : draft->no],
				    .topic = RESULTS_TOPIC,
				    .omits_content = stems_from_raw_html(history, draft),
				    .put_members = put_early,
				    .source = &(struct early){history, draft}};
	struct outbox_row *row = arena_array(history->arena, struct outbox_row, 1 + rows->n_event);

	row[0] = event_row(history->arena, &event, topic_prefix);
	for (int i = 0; i < rows->n_event; i++)
		row[1 + i] = rows->event[i];
	rows->event = row;
	rows->n_event++;
}
