/*
 * ui/pages/batches.c - the page Batches: how far each batch is, and what it costs.
 * On an operator's desk, people can also pause, resume and cancel.
 */
#include "ui/pages.h"

#include "base/decimal.h"

static const char *say_dollars(struct visit *v, int64_t micro_usd)
{
	return arena_printf(v->a, "%s", usd_format(micro_usd).text).p;
}

static const char *out_of(struct visit *v, const char *part, const char *whole)
{
	return arena_printf(v->a, "%s / %s", part, whole).p;
}

static void put_batch(struct visit *v, const struct json *row)
{
	const char *name = ask_text(row, "batch").p;
	const struct str state = ask_text(row, "shown_state");
	const int64_t n_jobs = ask_number(row, "n_jobs"), n_done = ask_number(row, "n_done");
	const int64_t spent = ask_number(row, "spent"), budget = ask_number(row, "budget");
	const bool has_budget = budget != ROW_NULL, is_paused = str_is(state, "paused");

	json_open(&v->data, NULL, '{');
	visit_put(v, "batch", name);
	visit_put(v, "link", visit_link(v, "/figures", "batch", name));
	visit_put(v, "cases_link", visit_link(v, "/", "batch", name));
	visit_put(v, "state", state.p);
	visit_put(v, "state_text", words_entry(v, "states", state.p));
	if (is_paused && ask_text(row, "why").p)
		visit_put(v, "why", words_entry(v, "pauses", ask_text(row, "why").p));
	visit_put(v, "progress", out_of(v, say_number(v, n_done), say_number(v, n_jobs)));
	json_put_int(&v->data, "n_done", n_done);
	json_put_int(&v->data, "n_jobs", n_jobs);
	json_put_int(&v->data, "percent", ask_number(row, "percent"));
	visit_put(v, "spent",
		  has_budget ? out_of(v, say_dollars(v, spent), say_dollars(v, budget))
			     : say_dollars(v, spent));
	json_put_int(&v->data, "n_spent", spent);
	json_put_int(&v->data, "n_budget", has_budget ? budget : 0);
	json_put_bool(&v->data, "live", is_paused || str_is(state, "running"));
	json_put_bool(&v->data, "paused", is_paused);
	visit_put(v, "loses",
		  say(v,
		      "{n} texts will not be written, and open cases close. This cannot be undone.",
		      "n", say_number(v, n_jobs - n_done), NULL));
	visit_put(v, "confirm", say(v, "Cancel {batch}", "batch", name, NULL));
	json_close(&v->data, '}');
}

static void show(struct visit *v, int status, const char *notice)
{
	static const char sql[] =
		"select json_agg(t) from (select *, count(*) over () as n_batches,"
		" round(100.0 * n_for_person / greatest(n_done, 1)) as percent"
		" from v_batch, lateral (select case when state = 'running' and n_jobs > 0"
		"  and n_done >= n_jobs then 'done' else state end as shown_state) s"
		" order by shown_state in ('done', 'cancelled'), began_at desc, batch limit 200) t";
	const struct json *rows = visit_query(v, sql, NULL, 0);
	const size_t n = json_size(rows);

	visit_put(v, "notice", notice);
	json_put_bool(&v->data, "may_steer", v->desk->may_steer);
	json_put_bool(&v->data, "has_batches", n > 0);
	json_put_bool(&v->data, "has_more",
		      n > 0 && ask_number(json_item(rows, 0), "n_batches") > (int64_t)n);
	json_open(&v->data, "batches", '[');
	for (size_t i = 0; i < n; i++)
		put_batch(v, json_item(rows, i));
	json_close(&v->data, ']');
	visit_page(v, status, "batches", say(v, "Batches", NULL));
}

static void batches_get(struct visit *v)
{
	show(v, HTTP_OK, NULL);
}

static void batch_post(struct visit *v)
{
	static const char *const actions[] = {"pause", "resume", "cancel", NULL};
	static const char *const states[] = {"paused", "running", "cancelled"};
	static const char sql[] = "select to_json(change_batch($1, $2, null, $3))"
				  " where exists (select from batch where batch = $1)"
				  "  or exists (select from job where batch = $1)";
	const int action = str_among(str_c(visit_field(v, "do")), actions);
	const struct json *state = NULL;

	if (!v->desk->may_steer) {
		show(v, HTTP_FORBIDDEN,
		     say(v, "Only an operator's desk can change a batch.", NULL));
		return;
	}
	if (action >= 0)
		state = visit_ask(v, sql, visit_field(v, "batch"), states[action], v->reviewer);
	if (!state)
		visit_bad_form(v);
	else if (!str_is(json_str(state), states[action]))
		show(v, HTTP_CONFLICT,
		     say(v, "The batch was not changed. Here is its state.", NULL));
	else
		visit_go(v, "/batches");
}

const struct page batches_page = {
	.name = "batches",
	.title = "Batches",
	.route[0] = {.method = "GET", .path = "/batches", .handle = batches_get},
	.route[1] = {.method = "POST", .path = "/batch", .handle = batch_post},
};
