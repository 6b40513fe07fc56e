/*
 * worker/review/edit_tools.c - takes each edit through its profile's tools, one after the other.
 * They share the sandboxes of the worker's jobs.
 */
#include "edit_tools.h"

#include "base/core/memory.h"
#include "base/os/clock.h"
#include "worker/admit/admit.h"

#include <sys/queue.h>

enum {
	BUSY_MAX = 64,
	/* This outlasts the default undo period, so that the tools usually run only once for an
	 * edit that is checked both when it arrives and when it is due. */
	RESULT_KEPT_MS = 60000,
};

struct edit {
	LIST_ENTRY(edit) link;
	struct edit_tools *all;
	struct arena *arena; /* holds this struct */
	int64_t job_no;
	uint8_t decision_hash[SHA_BYTES];
	const struct profile *profile;
	struct answer text;

	struct call call;
	struct request request;
	struct permit permit;

	struct critique result[TOOLS_MAX];
	int n_result;
	int64_t finished_mono_ms;
};

struct edit_tools {
	struct gates gates;
	const struct profiles *profiles;
	reactor_fn *finished;
	void *owner;
	LIST_HEAD(, edit) busy, done;
	int n_busy;
};

/* ---- one edit ---- */

static void on_slot_free(void *owner)
{
	struct edit *edit = owner;
	struct buf input = BUF(SIZE_MAX / 2);

	if (admit(&edit->permit).kind == VERDICT_WAIT)
		return;
	if (!permit_confirm(&edit->permit))
		BUG("a request that belongs to no job is not confirmed");
	buf_str(&input, answer_body(&edit->text));
	permit_send(&edit->permit, &input, edit->call.model->timeout_ms);
}

static void run_next_tool(struct edit *edit)
{
	while (edit->n_result < edit->profile->n_tool) {
		const struct tool *tool = &edit->profile->tool[edit->n_result];

		if (profiles_allow_tool(edit->all->profiles, tool)) {
			edit->call = (struct call){.role = ROLE_TOOL, .model = &tool->model};
			on_slot_free(edit);
			return;
		}
		/* As for a job, a stored profile version cannot make a worker run any command. */
		edit->result[edit->n_result++] = (struct critique){
			.tool = tool->name,
			.invalid_reason = STR("no profile file of the worker has its command")};
	}
	edit->finished_mono_ms = clock_mono_ms();
	edit->all->n_busy--;
	LIST_REMOVE(edit, link);
	LIST_INSERT_HEAD(&edit->all->done, edit, link);
}

static void on_replied(void *owner, const struct reply *reply)
{
	struct edit *edit = owner;
	const struct response response = permit_read(&edit->permit, edit->arena, reply);

	permit_close(&edit->permit, &response);
	tool_read_response(edit->arena, tool_of(edit->call.model), &response, edit->text.text,
			   &edit->result[edit->n_result++]);
	run_next_tool(edit);
	if (edit->n_result == edit->profile->n_tool)
		edit->all->finished(edit->all->owner);
}

static struct edit *edit_start(struct edit_tools *all, const struct profile *profile,
			       const struct decision_row *decision)
{
	static const struct permit_events events = {.wake = on_slot_free, .replied = on_replied};
	struct arena *a = arena_new();
	struct edit *edit = arena_alloc(a, sizeof(*edit));
	const struct str body = arena_str(a, decision->body);

	*edit = (struct edit){.all = all,
			      .arena = a,
			      .job_no = decision->job_no,
			      .profile = profile,
			      .text = profile->schema ? answer_of_json(a, profile->schema, body)
						      : (struct answer){.text = body},
			      .request = {.call = &edit->call}};
	memcpy(edit->decision_hash, decision->hash, SHA_BYTES);
	permit_init(&edit->permit, &all->gates, &edit->request, &events, edit);
	LIST_INSERT_HEAD(&all->busy, edit, link);
	all->n_busy++;
	run_next_tool(edit);
	return edit;
}

static void edit_free(struct edit *edit)
{
	LIST_REMOVE(edit, link);
	permit_close(&edit->permit, nullptr);
	arena_free(edit->arena);
}

/* ---- all edits ---- */

static struct edit *find(struct edit *first, const struct decision_row *decision)
{
	while (first && memcmp(first->decision_hash, decision->hash, SHA_BYTES) != 0)
		first = LIST_NEXT(first, link);
	return first;
}

bool edit_tools_ask(struct edit_tools *all, struct arena *a, const struct profile *profile,
		    const struct decision_row *decision, struct decision_refusal *refusal)
{
	const struct edit *edit = find(LIST_FIRST(&all->done), decision);

	if (!edit && edit_tools_are_busy_with(all, decision->job_no))
		return false;
	if (!edit)
		edit = edit_start(all, profile, decision);
	if (edit->n_result < profile->n_tool)
		return false;
	*refusal = decision_refusal_of_tools(a, profile, edit->result);
	return true;
}

struct str edit_tools_busy_jobs(const struct edit_tools *all, struct arena *a)
{
	struct buf list = BUF(SIZE_MAX / 2);

	buf_puts(&list, "{");
	for (const struct edit *edit = LIST_FIRST(&all->busy); edit; edit = LIST_NEXT(edit, link))
		buf_printf(&list, "%s%lld", list.n > 1 ? "," : "", (long long)edit->job_no);
	buf_puts(&list, "}");
	return arena_take(a, &list);
}

bool edit_tools_are_busy_with(const struct edit_tools *all, int64_t job_no)
{
	for (const struct edit *edit = LIST_FIRST(&all->busy); edit; edit = LIST_NEXT(edit, link))
		if (edit->job_no == job_no)
			return true;
	return false;
}

bool edit_tools_are_full(const struct edit_tools *all)
{
	return all->n_busy >= BUSY_MAX;
}

void edit_tools_sweep(struct edit_tools *all)
{
	const int64_t oldest_mono_ms = clock_mono_ms() - RESULT_KEPT_MS;

	for (struct edit *edit = LIST_FIRST(&all->done), *next; edit; edit = next) {
		next = LIST_NEXT(edit, link);
		if (edit->finished_mono_ms < oldest_mono_ms)
			edit_free(edit);
	}
}

struct edit_tools *edit_tools_new(struct services *services, const struct profiles *profiles,
				  reactor_fn *finished, void *owner)
{
	struct edit_tools *all = mem_new(struct edit_tools);

	*all = (struct edit_tools){.gates.services = services,
				   .profiles = profiles,
				   .finished = finished,
				   .owner = owner};
	return all;
}

void edit_tools_free(struct edit_tools *all)
{
	while (!LIST_EMPTY(&all->busy))
		edit_free(LIST_FIRST(&all->busy));
	while (!LIST_EMPTY(&all->done))
		edit_free(LIST_FIRST(&all->done));
	free(all);
}
