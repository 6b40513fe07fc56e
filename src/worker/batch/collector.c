/*
 * worker/batch/collector.c - takes the next step of one provider batch at a time: it claims one,
 * does what its state calls for, and reports the result. The database decides what follows, and
 * when; see sql/routines/core/provider_batches.sql.
 *
 *	gathered    read and upload the requests, unless that is done; commit `sending`; create it
 *	creating    look for the batch, because the response to its creation was lost
 *	running     poll; cancel if asked to; download the results, compare them with the requests,
 *	            and store them page by page
 *	collected   delete the provider's copies
 *
 * Failure modes:
 *
 *  - The worker dies, or a request or a statement fails. The step is taken again from its start.
 *    Every step can be repeated, except the creation, and so `sending` is committed before it.
 *  - A row belongs to no call of this provider batch, or appears twice. It is ignored.
 *  - A row has another call's response, or nothing shows whose it is. Its text is not stored.
 *  - No row succeeds. The errors are reported together, and no job gets one.
 *  - A row reports impossible usage. It is settled at its reservation.
 */
#include "collector.h"

#include "base/core/memory.h"
#include "base/os/failpoint.h"
#include "base/os/log.h"
#include "core/job/cost.h"
#include "core/loop/format.h"
#include "io/config/model.h"
#include "io/db/coordinator/collect.h"
#include "io/llm/batch.h"
#include "io/llm/probe.h"
#include "io/llm/redact.h"

#include <stdlib.h>
#include <sys/param.h>

/* A page of results is parsed in one turn of the event loop. */
enum { PAGE_ROWS = 200, PAGE_BYTES = 2 << 20 };

typedef void step_fn(struct collector *, const struct batch_reply *);
typedef void request_fn(struct collector *, int64_t job_no, struct str request);

/* What a row of the results must match. */
struct sent_call {
	int64_t job_no;
	int64_t n_bytes, max_output_tokens;
	struct nonce nonce;
};

struct collector {
	struct coordinator *coordinator;
	struct services *services;
	struct buf providers; /* those of this worker's models, one per line */
	bool is_working, is_stopped;

	/* The rest belongs to the claim. */
	struct arena *arena;
	struct provider_batch batch;
	const struct model *model;
	struct batch_session *session;
	step_fn *next;		/* continues after the provider's reply, or after a statement */
	struct batch_info info; /* what is known of it at the provider */
	struct str detail;	/* how it ended */
	struct scan {		/* of the requests that have no result yet */
		request_fn *each;
		step_fn *then;
		int64_t n_rows, last_job_no;
		int n_in_page;
	} scan;
	struct sent_call *sent; /* one for each of those, in the order of their jobs */
	struct results {
		enum batch_status status;	    /* of their download */
		int64_t n_rows, n_own, n_succeeded; /* that were read */
		int64_t cost_micro_usd;		    /* of our own; ROW_NULL: unknown */
		int64_t n_withheld;		    /* errors that may be the model's */
		struct str first_error;		    /* of those */
	} results;
	bool is_creating;
};

/* ---- reporting ---- */

/* The files are stored as one string, in this order, with "-" for a missing one. */
static struct str files_text(struct arena *a, const struct batch_info *info)
{
	const struct str none = STR_OF("-");

	return arena_printf(a, "%.*s %.*s %.*s",
			    STR_ARG(info->input_file.n ? info->input_file : none),
			    STR_ARG(info->result_file[0].n ? info->result_file[0] : none),
			    STR_ARG(info->result_file[1].n ? info->result_file[1] : none));
}

/* Takes the next word from *text. It is absent at the end, or if it is "-". */
static struct str take_word(struct str *text)
{
	struct str word;

	return str_part(text, " ", &word) && word.n && !str_is(word, "-") ? word : str_c(nullptr);
}

static void report(struct collector *c, const char *event, int64_t count, struct str detail)
{
	const bool is_complete = !strcmp(event, "ended") && c->results.n_succeeded == count;
	const bool is_routine = !strcmp(event, "pending") || !strcmp(event, "sending");

	if (!is_routine)
		log_info("provider_batch", L_INT("no", c->batch.no),
			 L_STRN("batch", c->batch.batch), L_STR("state", event),
			 L_STRN("id", c->info.id), L_INT("n_rows", c->batch.n_rows),
			 L_STRN("detail", detail));
	coordinator_report_provider_batch(
		c->coordinator, &c->batch,
		&(struct provider_batch_report){
			.event = event,
			.count = count,
			.cost_micro_usd = is_complete ? c->results.cost_micro_usd : ROW_NULL,
			.id = c->info.id,
			.files = files_text(c->arena, &c->info),
			.detail = detail});
}

/* Reports an operation that did not succeed, and returns whether it was one. */
static bool has_failed(struct collector *c, const struct batch_reply *reply)
{
	if (reply->status == BATCH_NOT_FOUND)
		report(c, "missing", 0, str_c(nullptr));
	else if (reply->status != BATCH_OK)
		report(c, "error", 0, reply->detail);
	return reply->status != BATCH_OK;
}

/* ---- reading the requests ---- */

static void on_request(void *owner, int64_t job_no, struct str request)
{
	struct collector *c = owner;

	c->scan.each(c, job_no, request);
	c->scan.n_rows++;
	c->scan.last_job_no = job_no;
}

static void page_read(struct collector *c, const struct batch_reply *unused)
{
	if (c->scan.n_in_page)
		coordinator_read_batch_requests(c->coordinator, &c->batch, c->scan.last_job_no);
	else
		c->scan.then(c, nullptr);
}

static void read_requests(struct collector *c, request_fn *each, step_fn *then)
{
	c->scan = (struct scan){.each = each, .then = then};
	c->next = page_read;
	coordinator_read_batch_requests(c->coordinator, &c->batch, -c->batch.no - 1);
}

/* ---- gathered ---- */

static void created(struct collector *c, const struct batch_reply *reply)
{
	failpoint("batch_created", c->batch.batch);
	c->info.id = arena_str(c->arena, reply->info.id);
	if (reply->status == BATCH_OK)
		report(c, "created", 0, str_c(nullptr));
	else if (reply->status == BATCH_UNKNOWN)
		report(c, "error", 0, reply->detail);
	else
		report(c, reply->status == BATCH_QUEUE_FULL ? "queue_full" : "rejected", -1,
		       reply->detail);
}

static void create(struct collector *c, const struct batch_reply *unused)
{
	/* Without a lease, another worker may already be looking for it. */
	if (!coordinator_may_act(c->coordinator)) {
		report(c, "rejected", -1, STR_OF("the worker's lease was not renewed in time"));
		return;
	}
	c->next = created;
	batch_create(c->session, c->batch.name, c->info.input_file);
}

static void ask_to_create(struct collector *c, int64_t n_rows)
{
	c->is_creating = true;
	c->next = create;
	report(c, "sending", n_rows, str_c(nullptr));
}

/* A failed upload returns the calls, so that they hold no money and can go live in time. */
static void uploaded(struct collector *c, const struct batch_reply *reply)
{
	if (reply->status != BATCH_OK) {
		report(c, reply->status == BATCH_QUEUE_FULL ? "queue_full" : "rejected", -1,
		       reply->detail);
		return;
	}
	c->info.input_file = arena_str(c->arena, reply->info.input_file);
	ask_to_create(c, c->scan.n_rows);
}

static void add_request(struct collector *c, int64_t job_no, struct str request)
{
	if (job_no < 0)
		request = probe_like(c->arena, request);
	batch_add(c->session,
		  arena_printf(c->arena, "%.*s-%lld", STR_ARG(c->batch.name), (long long)job_no),
		  request);
}

static void upload(struct collector *c, const struct batch_reply *unused)
{
	if (!c->scan.n_rows) { /* all its jobs have ended */
		report(c, "sending", 0, str_c(nullptr));
		return;
	}
	c->next = uploaded;
	batch_upload(c->session, c->batch.name);
}

/* Whether a job would write its request differently now, or send it live. */
static bool is_outdated(const struct collector *c)
{
	const struct model *configured = settings_model(c->services->settings, c->model->name);
	struct model *model = arena_array(c->arena, struct model, N_ROLES);

	if (!configured || model_discount(configured) != DISCOUNT_BATCH)
		return true;
	*model = model_for_batch(configured, configured->batch_id);
	return !str_eq(role_models_json(c->arena, model), c->batch.model);
}

static void send_gathered(struct collector *c)
{
	if (c->batch.has_failed && is_outdated(c)) {
		report(c, "outdated", 0, STR_OF("the model's settings have changed"));
	} else if (c->info.input_file.p) {
		ask_to_create(c, c->batch.n_rows);
	} else if (c->batch.claim_no > 1) {
		/* An earlier claim may have left an upload, which only closing it can find and
		 * delete. Its calls go into the next provider batch. */
		report(c, "sending", 0, str_c(nullptr));
	} else {
		batch_begin(c->session);
		read_requests(c, add_request, upload);
	}
}

/* ---- creating ---- */

static void found(struct collector *c, const struct batch_reply *reply)
{
	if (has_failed(c, reply))
		return;
	c->info.id = arena_str(c->arena, reply->info.id);
	report(c, reply->info.is_guess ? "guessed" : "created", 0, str_c(nullptr));
}

static void find(struct collector *c)
{
	struct str others = c->batch.other_ids;
	struct str *other = arena_array(c->arena, struct str, others.n / 2 + 1);
	int n = 0;

	while (others.n)
		other[n++] = take_word(&others);
	c->next = found;
	batch_find(c->session, &(struct batch_search){.name = c->batch.name,
						      .input_file = c->info.input_file,
						      .n_rows = c->batch.n_rows,
						      .sent_ms = c->batch.sent_ms,
						      .other_id = other,
						      .n_other = n});
}

/* ---- running ---- */

/* Returns the job or probe that a row's id names, or 0 if it is not of this provider batch. */
static int64_t job_of(const struct collector *c, struct str id)
{
	const struct str name = c->batch.name;
	int64_t job_no;

	if (id.n <= name.n || memcmp(id.p, name.p, name.n) != 0 || id.p[name.n] != '-')
		return 0;
	const struct str number = {id.p + name.n + 1, id.n - name.n - 1};
	return str_to_int(number, -c->batch.no, INT64_MAX, &job_no) ? job_no : 0;
}

static int by_job(const void *job_no, const void *call)
{
	const int64_t a = *(const int64_t *)job_no, b = ((const struct sent_call *)call)->job_no;

	return (a > b) - (a < b);
}

/* Only the nonce shows that a row was returned under the right id. */
static bool has_nonce_of(const struct sent_call *call, struct str text)
{
	return call && *call->nonce.text && format_has_trace_of(text, &call->nonce);
}

static struct batch_result result_of(const struct collector *c, struct arena *a, int64_t job_no,
				     const struct http_response *http)
{
	/* If there is none, its job has ended or has its result, and only the cost matters. */
	const struct sent_call *call =
		bsearch(&job_no, c->sent, (size_t)c->scan.n_rows, sizeof(*call), by_job);
	struct batch_result result = {.job_no = job_no,
				      .status = http->status,
				      .headers = http->headers,
				      .body = STR(""),
				      .whole = http->whole};
	struct response response;

	if (!http->status)
		return result;
	c->model->api->response(http, c->batch.sent_ms, a, &response);
	if (has_nonce_of(call, response.text.n ? response.text : http->body)) {
		result.body = http->body;
	} else if (response_is_answer(response.class) || response.class == RESPONSE_unreadable) {
		/* Even a refusal may be another row's, and so may its usage. The attempt fails, and
		 * is charged its reservation. A probe has no nonce to return. */
		result.body = redact_all(a, http->body);
		if (call && job_no > 0)
			response.class = RESPONSE_unreadable;
	} else {
		result.body = redact_text(a, http->body); /* an error keeps its code */
	}
	if (call)
		cost_check_usage(a, call->n_bytes, call->max_output_tokens, &response);
	response.provider_batch = c->info.id;
	const int64_t cost = cost_billed_micro_usd(nullptr, c->model, &response, c->batch.sent_ms);

	result.cost_micro_usd = cost < 0 ? ROW_NULL : cost;
	return result;
}

/* All rows that arrived are stored. */
static void end_results(struct collector *c)
{
	const struct results *r = &c->results;

	if (r->status == BATCH_FAILED)
		report(c, "error", 0, c->detail);
	else if (r->status == BATCH_NOT_FOUND)
		report(c, "missing", c->info.n_succeeded, c->detail);
	else if (r->n_withheld && !r->n_succeeded)
		report(c, "failed", r->n_withheld, r->first_error);
	else
		report(c, r->n_rows > 0 && !r->n_own ? "foreign" : "ended", c->info.n_succeeded,
		       c->detail);
}

static void add_result(struct results *all, const struct batch_result *row)
{
	const bool is_known = all->cost_micro_usd != ROW_NULL && row->cost_micro_usd != ROW_NULL;

	all->n_own++;
	all->n_succeeded += row->status == HTTP_OK;
	all->cost_micro_usd =
		is_known ? MIN(all->cost_micro_usd + row->cost_micro_usd, COST_MAX) : ROW_NULL;
}

/* While nothing is known to have succeeded, an error counts as a row that was not run. But a row
 * that is too large must not be sent again. */
static void withhold_error(struct collector *c, struct arena *a, struct http_response *http)
{
	struct results *r = &c->results;
	struct response response;

	if (!http->status || http->status == HTTP_OK || c->info.n_succeeded || r->n_succeeded)
		return;
	c->model->api->response(http, c->batch.sent_ms, a, &response);
	if (response.class == RESPONSE_too_large)
		return;
	if (r->n_withheld++ == 0)
		r->first_error = batch_describe_error(c->arena, http);
	http->status = 0;
}

static void store_page(struct collector *c, const struct batch_reply *unused)
{
	struct arena *a = arena_new();
	struct batch_result *result = arena_array(a, struct batch_result, PAGE_ROWS);
	struct batch_row row;
	int n_read = 0, n_own = 0;

	failpoint("batch_page", c->batch.batch);
	while (n_read < PAGE_ROWS && arena_bytes(a) < PAGE_BYTES &&
	       batch_next_row(c->session, a, &row)) {
		const int64_t job_no = job_of(c, row.id);

		n_read++;
		if (!job_no)
			continue;
		withhold_error(c, a, &row.http);
		result[n_own] = result_of(c, a, job_no, &row.http);
		add_result(&c->results, &result[n_own++]);
	}
	c->results.n_rows += n_read;
	if (n_read)
		coordinator_store_batch_results(c->coordinator, &c->batch, result, n_own);
	else
		end_results(c);
	arena_free(a);
}

/* A download that has failed may still have brought rows that are paid for. */
static void downloaded(struct collector *c, const struct batch_reply *reply)
{
	c->results = (struct results){.status = reply->status};
	if (reply->status != BATCH_OK)
		c->detail = arena_str(c->arena, reply->detail);
	c->next = store_page;
	store_page(c, nullptr);
}

static void download(struct collector *c, const struct batch_reply *unused)
{
	c->next = downloaded;
	batch_download(c->session, &c->info);
}

static void note_request(struct collector *c, int64_t job_no, struct str request)
{
	if (c->scan.n_rows > c->batch.n_rows)
		BUG("provider batch %lld has more calls than rows", (long long)c->batch.no);
	c->sent[c->scan.n_rows] =
		(struct sent_call){.job_no = job_no,
				   .n_bytes = (int64_t)request.n,
				   .max_output_tokens = batch_max_output_tokens(request),
				   .nonce = format_last_nonce(request)};
}

static void canceled(struct collector *c, const struct batch_reply *reply)
{
	if (!has_failed(c, reply))
		report(c, "pending", 0, str_c(nullptr));
}

static void polled(struct collector *c, const struct batch_reply *reply)
{
	const struct batch_info *info = &reply->info;

	if (has_failed(c, reply))
		return;
	for (int i = 0; i < 2; i++)
		c->info.result_file[i] = arena_str(c->arena, info->result_file[i]);
	c->info.n_succeeded = info->n_succeeded;
	c->detail = arena_str(c->arena, reply->detail);

	if (info->phase == BATCH_REJECTED) {
		report(c, info->is_queue_full ? "queue_full" : "rejected",
		       info->is_queue_full ? -1 : info->rejected_row, c->detail);
	} else if (info->phase == BATCH_ENDED) {
		c->sent = arena_array(c->arena, struct sent_call, c->batch.n_rows + 1);
		read_requests(c, note_request, download);
	} else if (info->phase != BATCH_CANCELING && c->batch.must_cancel) {
		c->next = canceled;
		batch_cancel(c->session, c->info.id);
	} else {
		report(c, "pending", info->phase != BATCH_VALIDATING, str_c(nullptr));
	}
}

/* ---- collected ---- */

static void deleted(struct collector *c, const struct batch_reply *reply)
{
	if (!has_failed(c, reply))
		report(c, "deleted", 0, str_c(nullptr));
}

static void delete_copies(struct collector *c, const struct batch_reply *found_upload)
{
	if (has_failed(c, found_upload))
		return;
	c->info.input_file = arena_str(c->arena, found_upload->info.input_file);
	c->next = deleted;
	batch_delete(c->session, &c->info);
}

static void clean_up(struct collector *c)
{
	if (c->info.input_file.p) {
		c->next = deleted;
		batch_delete(c->session, &c->info);
	} else {
		c->next = delete_copies;
		batch_find_upload(c->session, c->batch.name);
	}
}

/* ---- the claim ---- */

static void on_replied(void *owner, const struct batch_reply *reply)
{
	struct collector *c = owner;

	c->next(c, reply);
}

/* The model may have left the settings since, so any model of its provider supplies the key. */
static enum status open_session(struct collector *c, struct err *err)
{
	const struct settings *settings = c->services->settings;
	struct service *service = c->services->model;

	c->model = role_models_read(c->arena, c->batch.model);
	if (!c->model || !c->model->api->batch)
		return err_set(err, ST_INVALID, "this version cannot read its model");
	while (!str_eq(service->model->provider, c->model->provider))
		service++;
	if (service_connect(service, false, err) != ST_OK)
		return ST_INVALID;
	if (!service_is_ready(service))
		return err_set(err, ST_DOWN, "the provider's API key is being renewed");
	return batch_session_new(
		&(struct batch_session_config){
			.client = c->services->client,
			.provider = settings_provider(settings, c->model->provider),
			.api = c->model->api,
			.credential = service->credential,
			.directory = settings->state_dir,
			.done = on_replied,
			.owner = c},
		&c->session, err);
}

static void on_claimed(void *owner, const struct provider_batch *claimed)
{
	struct collector *c = owner;
	struct arena *a = c->arena = arena_new();
	struct str files = arena_str(a, claimed->files);
	struct err err = {0};

	c->batch = *claimed;
	c->batch.name = arena_str(a, claimed->name);
	c->batch.batch = arena_str(a, claimed->batch);
	c->batch.model = arena_str(a, claimed->model);
	c->batch.other_ids = arena_str(a, claimed->other_ids);
	c->info = (struct batch_info){.id = arena_str(a, claimed->id)};
	c->info.input_file = take_word(&files);
	for (int i = 0; i < 2; i++)
		c->info.result_file[i] = take_word(&files);

	if (open_session(c, &err) != ST_OK) {
		report(c, "error", 0, str_c(err.text));
		return;
	}
	switch (claimed->state) {
	case PROVIDER_BATCH_gathered:
		send_gathered(c);
		break;
	case PROVIDER_BATCH_creating:
		find(c);
		break;
	case PROVIDER_BATCH_running:
		c->next = polled;
		batch_poll(c->session, c->info.id);
		break;
	case PROVIDER_BATCH_collected:
		clean_up(c);
	}
}

static void on_proceed(void *owner, int n_read)
{
	struct collector *c = owner;

	c->scan.n_in_page = n_read;
	c->next(c, nullptr);
}

static void end_claim(struct collector *c)
{
	batch_session_free(c->session);
	arena_free(c->arena);
	c->session = nullptr;
	c->arena = nullptr;
	c->is_working = c->is_creating = false;
}

static void on_released(void *owner, bool may_be_more)
{
	end_claim(owner);
	if (may_be_more)
		collector_tick(owner);
}

void collector_tick(struct collector *c)
{
	if (c->is_working || c->is_stopped || !coordinator_may_act(c->coordinator))
		return;
	c->is_working = true;
	coordinator_claim_provider_batch(c->coordinator, buf_view(&c->providers),
					 PROVIDER_BATCH_ROWS_MAX, PROVIDER_BATCH_BYTES_MAX);
}

struct collector *collector_new(struct coordinator *coordinator, struct services *services)
{
	static const struct collect_events events = {.claimed = on_claimed,
						     .request = on_request,
						     .proceed = on_proceed,
						     .released = on_released};
	const struct settings *settings = services->settings;
	struct collector *c = mem_new(struct collector);

	*c = (struct collector){
		.coordinator = coordinator, .services = services, .providers = BUF(SIZE_MAX / 2)};
	for (int i = 0; i < settings->n_model; i++)
		buf_printf(&c->providers, "%.*s\n", STR_ARG(settings->model[i].provider));
	coordinator_watch_provider_batches(coordinator, &events, c);
	return c;
}

void collector_stop(struct collector *c)
{
	c->is_stopped = true;
}

bool collector_busy(const struct collector *c)
{
	return c->is_creating;
}

void collector_free(struct collector *c)
{
	if (!c)
		return;
	end_claim(c);
	buf_release(&c->providers);
	free(c);
}
