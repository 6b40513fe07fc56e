#include "loop/step.h"

#include "base/json.h"
#include "loop/loop.h"

#define X(name) #name,
static const char *const fact_names[] = {FACTS(X) NULL};
#undef X

enum fact_type fact_read(struct str name)
{
	const int type = str_among(name, fact_names);

	return type < 0 ? N_FACT_TYPES : (enum fact_type)type;
}

const char *const better_names[] = {"invalid", "first", "second", "tie", NULL};

struct str step_action(struct arena *a, const struct loop_output *out)
{
	if (out->call)
		return arena_printf(a, "call %s %d", role_names[out->call->role], out->call->no);
	return arena_printf(a, "finish %s %s", outcome_names[stop_reason_outcome(out->finish.why)],
			    stop_reason_names[out->finish.why]);
}

/* ---- what a step made ---- */

enum { RESULT_BYTES_MAX = 6 * CHECK_DETAIL_BYTES_MAX + 300, CHECKS_JSON_BYTES_MAX = 4 << 20 };
_Static_assert(2 * CHECKS_MAX * RESULT_BYTES_MAX < CHECKS_JSON_BYTES_MAX,
	       "all checks of profile and job, each byte of their details written as \\u00xx");

static struct str checks_json(struct arena *a, const struct draft *d)
{
	struct buf text = BUF(CHECKS_JSON_BYTES_MAX);
	struct json_out o = {&text, false};

	json_open(&o, NULL, '[');
	for (int i = 0; i < d->n_result; i++) {
		const struct check_result *r = &d->result[i];

		json_open(&o, NULL, '{');
		check_put(r, true, &o);
		if (!r->ok) {
			json_put_int(&o, "at", r->at);
			json_put_int(&o, "n", r->n);
		}
		json_close(&o, '}');
	}
	json_close(&o, ']');
	if (text.full)
		BUG("%d check results over %d bytes", d->n_result, CHECKS_JSON_BYTES_MAX);
	return arena_take(a, &text);
}

static struct str fields_json(struct arena *a, const struct draft *d)
{
	struct buf text = BUF(FIELDS_MAX * 100);
	struct json_out o = {&text, false};

	if (!d->n_field)
		return (struct str){NULL, 0};
	json_open(&o, NULL, '{');
	for (int i = 0; i < d->n_field; i++) {
		json_open(&o, d->field[i].name.p, '[');
		json_put_int(&o, NULL, d->field[i].at);
		json_put_int(&o, NULL, d->field[i].n);
		json_close(&o, ']');
	}
	json_close(&o, '}');
	return arena_take(a, &text);
}

static int64_t or_null(int64_t n)
{
	return n < 0 ? ROW_NULL : n;
}

/* Each edit counts from its first to its last difference, on the longer side. */
static int64_t changed_bytes(const struct history *h, const struct draft *d)
{
	size_t n = 0;

	for (int i = 0; i < d->n_change; i++) {
		const struct str old = span_text(h->draft[d->from].text, d->change[i].before);
		const struct str new = span_text(d->text, d->change[i].after);
		const size_t head = str_common_head(old, new);
		const size_t tail =
			str_common_tail(str_sub(old, head, old.n), str_sub(new, head, new.n));

		n += (old.n > new.n ? old.n : new.n) - head - tail;
	}
	return (int64_t)n;
}

static const struct draft_row *draft_made(const struct history *h, int64_t job_no,
					  const struct loop_output *out)
{
	const struct draft *d = out->draft;
	struct draft_row *r = arena_alloc(h->arena, sizeof(*r));

	*r = (struct draft_row){.job_no = job_no,
				.draft_no = d->no,
				.step_no = out->step_no,
				.from_draft_no = or_null(d->from),
				.body = d->text,
				.n_bytes = (int64_t)d->text.n,
				.n_changed = changed_bytes(h, d),
				.fields = fields_json(h->arena, d),
				.checks = checks_json(h->arena, d),
				.n_hard_failed = d->n_hard_failed,
				.n_failed = d->n_failed,
				.confidence_permille = or_null(d->confidence_permille)};
	row_seal(&draft_table, r, h->job->salt, r->seal);
	return r;
}

static const struct critique_row *critique_made(const struct history *h, int64_t job_no,
						const struct loop_output *out)
{
	const struct critique *c = out->critique;
	struct critique_row *r = arena_alloc(h->arena, sizeof(*r));

	*r = (struct critique_row){.job_no = job_no,
				   .step_no = out->step_no,
				   .draft_no = c->draft_no,
				   .valid = c->valid,
				   .fault = c->fault,
				   .score = or_null(c->score),
				   .verdict = str_c(!c->valid || c->tool.p ? NULL
						    : c->pass		   ? "pass"
									   : "fail"),
				   .reasons = c->reasons,
				   .n_issue = c->n_issue,
				   .n_ignored = c->n_ignored,
				   .shape = str_c(c->valid ? shape_names[c->shape] : NULL),
				   .n_cut = c->n_cut,
				   .n_unlisted = c->n_unlisted};
	row_seal(&critique_table, r, h->job->salt, r->seal);
	return r;
}

static const struct issue_row *issues_made(const struct history *h, int64_t job_no,
					   const struct loop_output *out)
{
	const struct critique *c = out->critique;
	struct issue_row *row = arena_array(h->arena, struct issue_row, c->n_issue);

	for (int n = 0; n < c->n_issue; n++) {
		const struct issue *i = &c->issue[n];

		row[n] = (struct issue_row){.job_no = job_no,
					    .step_no = out->step_no,
					    .n = n,
					    .category = i->category,
					    .severity = i->severity,
					    .at = or_null(i->at),
					    .length = i->at < 0 ? ROW_NULL : i->n,
					    .snippet = i->snippet,
					    .suggestion = i->suggestion,
					    .source = i->source,
					    .miscited = i->miscited};
		row_seal(&issue_table, &row[n], h->job->salt, row[n].seal);
	}
	return row;
}

/* The rows that the step made. Of the step's own row it fills what a replay must give again. */
static struct step_rows what_was_made(const struct history *h, int64_t job_no,
				      const struct loop_output *out)
{
	struct step_rows rows = {0};
	struct fold drafts = {0}, critiques = {0}, issues = {0};

	if (out->draft) {
		rows.draft = draft_made(h, job_no, out);
		fold_add(&drafts, &draft_table, rows.draft);
	}
	if (out->critique) {
		rows.critique = critique_made(h, job_no, out);
		fold_add(&critiques, &critique_table, rows.critique);
		rows.issue = issues_made(h, job_no, out);
		rows.n_issue = out->critique->n_issue;
	}
	for (int i = 0; i < rows.n_issue; i++)
		fold_add(&issues, &issue_table, &rows.issue[i]);
	rows.step.draft_sha = arena_str(h->arena, fold_view(&drafts));
	rows.step.critique_sha = arena_str(h->arena, fold_view(&critiques));
	rows.step.issue_sha = arena_str(h->arena, fold_view(&issues));
	rows.step.better = str_c(out->comparison ? better_names[out->comparison->better] : NULL);
	rows.step.chosen_draft_no = out->choice ? out->choice->draft_no : ROW_NULL;
	return rows;
}

/* ---- rows ---- */

static void fill_fact(const struct fact *f, struct step_row *r)
{
	r->fact = str_c(fact_names[f->type]);
	r->at_ms = f->at_ms;
	r->active_ms = f->active_ms;
	r->stop = f->type == FACT_stopped ? str_c(stop_reason_names[f->stop]) : str_c(NULL);
	r->lost = ROW_NULL;
	if (f->type == FACT_resumed || f->type == FACT_stopped)
		r->lost = f->n_lost;
}

static void fill_reply(const struct fact *f, const struct loop_output *out, struct step_row *r)
{
	const bool about_call = f->type == FACT_replied || f->type == FACT_call_failed;
	const bool has_http = about_call && (f->http.status > 0 || f->http.body.p);

	r->call_no = about_call ? f->call_no : ROW_NULL;
	r->n_maybe_billed = about_call ? f->n_maybe_billed : 0;
	r->latency_ms = about_call ? f->latency_ms : ROW_NULL;
	r->http_status = about_call && f->http.status > 0 ? f->http.status : ROW_NULL;
	r->tokens_in = r->tokens_cached = r->tokens_out = ROW_NULL;
	if (about_call) {
		r->role = str_c(role_names[out->role]);
		r->model_asked = out->model->id;
		r->class = str_c(reply_class_names[f->reply.class]);
	}
	if (has_http) {
		r->headers = f->http.headers;
		r->whole = f->http.whole;
		r->reply = f->http.body;
		r->model = f->reply.model;
		r->request_id = f->reply.request_id;
		r->finish_reason = f->reply.finish_reason;
		r->tokens_in = or_null(f->reply.usage.in);
		r->tokens_cached = or_null(f->reply.usage.cached);
		r->tokens_out = or_null(f->reply.usage.out);
	}
	r->cost_micro_usd = out->cost_micro_usd;
	r->n_places = out->refinement ? out->refinement->n_places : ROW_NULL;
	r->n_edits = out->refinement ? out->refinement->n_edits : ROW_NULL;
	r->rejected = out->refinement ? out->refinement->rejected : str_c(NULL);
	r->better_reasons = !out->comparison	       ? str_c(NULL)
			    : out->comparison->fault.p ? out->comparison->fault
						       : out->comparison->reasons;
	r->chosen_by = out->choice ? out->choice->why : str_c(NULL);
}

static const struct outcome_row *
outcome_made(const struct history *h, const struct loop_output *out, const struct step_row *last)
{
	struct outcome_row *r = arena_alloc(h->arena, sizeof(*r));
	const int no = out->finish.draft_no;

	*r = (struct outcome_row){
		.job_no = last->job_no,
		.outcome = str_c(outcome_names[stop_reason_outcome(out->finish.why)]),
		.stop_reason = str_c(stop_reason_names[out->finish.why]),
		.cap = out->finish.cap,
		.draft_no = or_null(no),
		.score = no >= 0 && no < h->n_draft ? or_null(h->draft[no].score) : ROW_NULL,
		.n_iterations = h->n_iterations,
		.n_calls = h->n_calls,
		.tokens_in = h->tokens_in,
		.tokens_cached = h->tokens_cached,
		.tokens_out = h->tokens_out,
		.cost_micro_usd = h->cost_micro_usd,
		.active_ms = h->active_ms,
		.worker_id = last->worker_id,
		.at_ms = last->at_ms};
	row_digest(&outcome_table, r, last->hash, r->head);
	return r;
}

struct chain chain_from(const uint8_t hash[SHA_BYTES])
{
	struct chain chain = {0};

	memcpy(chain.hash, hash, SHA_BYTES);
	return chain;
}

void step_rows(const struct history *h, const struct fact *f, const struct loop_output *out,
	       int64_t job_no, int64_t worker_id, bool intent, const struct chain *chain,
	       struct step_rows *rows)
{
	struct step_row *r = &rows->step;

	*rows = what_was_made(h, job_no, out);
	r->job_no = job_no;
	r->step_no = out->step_no;
	memcpy(r->profile_sha, h->profile->sha, SHA_BYTES);
	r->worker_id = worker_id;
	r->intents = intent;
	r->action = out->action;
	fill_fact(f, r);
	fill_reply(f, out, r);
	if (f->models)
		r->models = role_models_json(h->arena, f->models);
	if (f->models && out->call && out->call->role != ROLE_TOOL)
		r->model_asked = out->call->model->id;
	r->attempt_sha = arena_str(h->arena, fold_view(&chain->attempts));
	row_seal(&step_table, r, h->job->salt, r->seal);
	row_digest(&step_table, r, chain->hash, r->hash);
	if (out->finished)
		rows->outcome = outcome_made(h, out, r);
}

/* ---- replay ---- */

enum status step_compare(const struct history *h, const struct loop_output *out,
			 const struct step_row *stored, struct err *err)
{
	const struct step_row today = what_was_made(h, stored->job_no, out).step;

	if (!str_eq(out->action, stored->action))
		return err_set(err, ST_DIVERGED, "step %d: stored \"%.*s\", today \"%.*s\"",
			       out->step_no, STR_ARG(stored->action), STR_ARG(out->action));
	if (!str_eq(today.draft_sha, stored->draft_sha) ||
	    !str_eq(today.critique_sha, stored->critique_sha) ||
	    !str_eq(today.issue_sha, stored->issue_sha) || !str_eq(today.better, stored->better) ||
	    today.chosen_draft_no != stored->chosen_draft_no)
		return err_set(err, ST_DIVERGED,
			       "step %d: draft, checks or critique differ from what is stored",
			       out->step_no);
	return ST_OK;
}

enum status step_fact(struct arena *a, const struct step_row *r, const struct model *model,
		      struct fact *f, struct err *err)
{
	*f = (struct fact){.type = fact_read(r->fact),
			   .at_ms = r->at_ms,
			   .active_ms = r->active_ms,
			   .call_no = r->call_no == ROW_NULL ? -1 : (int)r->call_no,
			   .n_maybe_billed = (int)r->n_maybe_billed,
			   .n_lost = r->lost == ROW_NULL ? 0 : (int)r->lost,
			   .stop = stop_reason_read(r->stop)};
	if (f->type == N_FACT_TYPES || (f->type == FACT_stopped && f->stop == STOP_NONE))
		return err_set(err, ST_DIVERGED, "step %d: no fact \"%.*s\" \"%.*s\"",
			       (int)r->step_no, STR_ARG(r->fact), STR_ARG(r->stop));
	if (r->models.p && !(f->models = role_models_read(a, r->models)))
		return err_set(err, ST_DIVERGED, "step %d: its model rows cannot be read",
			       (int)r->step_no);
	if (f->call_no < 0)
		return ST_OK;
	if (!model)
		return err_set(err, ST_DIVERGED, "step %d: call %d is not open", (int)r->step_no,
			       f->call_no);
	f->latency_ms = r->latency_ms == ROW_NULL ? 0 : r->latency_ms;
	f->reply.class = reply_class_read(r->class);
	if (f->reply.class == N_REPLY_CLASSES)
		return err_set(err, ST_DIVERGED, "step %d: no class \"%.*s\"", (int)r->step_no,
			       STR_ARG(r->class));
	if (r->http_status != ROW_NULL || r->reply.p) {
		const int status = r->http_status == ROW_NULL ? 0 : (int)r->http_status;
		f->http = (struct http_reply){status, r->headers, r->reply, r->whole};
		model->wire->reply(&f->http, f->at_ms, a, &f->reply);
	}
	return ST_OK;
}
