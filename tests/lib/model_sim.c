/*
 * tests/lib/model_sim.c - a single-threaded simulated model server on 127.0.0.1. It implements
 * OpenAI's chat completions, Gemini's generateContent and Anthropic's Messages.
 *
 *   model_sim [--port N] [--key KEY] [--shares SCENARIO=N,SCENARIO=N,..]
 *             [--ledger FILE] [--prompts FILE] [--bill FILE] [--models ID,ID,..]
 *             [--generator-ms N] [--critic-ms N] [--refiner-ms N] [--scale F]
 *             [--fail-429 P] [--fail-500 P] [--cut P] [--drop P]
 *             [--reasoning TOKENS] [--inline 1] [--flex 0] [--cold-cache 1] [--testing 0]
 *
 *   --ledger     logs each complete response as a JSON line, before it is sent
 *   --prompts    logs the role and both prompts of each request on arrival
 *   --bill       logs each completion when it is generated, as a provider would bill it;
 *                this includes probes, and responses that never reach the client
 *   --reasoning  the generator and refiner spend this many output tokens on reasoning; usage
 *                does not itemize them, and with --inline 1 they appear in the text
 *   --context-tokens N  rejects a request whose prompt and output cap exceed this window
 *   --flex 0     serves flex requests on the standard tier
 *   --tier NAME  names this service tier in place of the standard one
 *   --cold-cache 1  starts with an empty prompt cache, which then fills; see model_cache.h
 *   --key ""     requires no API key
 *   --testing 0  for users: has scenarios only for the shipped samples (see model_general.h),
 *                labels subjects as simulated, and has no ledger or /control
 *
 * It prints {"port":N} once it is listening. It exits on SIGTERM and SIGINT, and when its
 * parent dies.
 *
 *   POST .../chat/completions, .../models/MODEL:generateContent, .../messages
 *       Responds using model_script.h, and rejects unknown fields. Model alias-X responds as X.
 *   GET  .../models   Lists the IDs in --models if the API key is valid.
 *   POST /control     {"fail":FAULT,"count":N,"of":"TEXT","retry_after":"2","latency_ms":M}
 *       FAULT may be "none". "of" limits it to requests with that text. A count of -1, the
 *       default, lasts until the next change. latency_ms also applies to calls in flight,
 *       unless "only_new" is true; -1 restores the default latencies.
 *       {"limit":N,"window_ms":M} allows N requests in each window, and rejects the others.
 *       Responses then have OpenAI's rate limit headers, but no Retry-After. 0 ends it.
 *   GET  /ledger      Lists every response that was sent in full, in order.
 *   GET  /stats       Returns the counters.
 *   POST /reset       Clears the ledger, the counters and the control state.
 *
 * Faults with probability P are injected based on a hash of the request body and the attempt
 * number, so a retry can succeed and runs are reproducible.
 */
#include <signal.h>
#include <sys/prctl.h>
#include <sys/resource.h>

#include "model_cache.h"
#include "model_dialect.h"
#include "model_http.h"
#include "model_ledger.h"
#include "model_script.h"
#include "model_strict.h"

enum fault {
	NO_FAULT,
	F429,
	F500,
	F503,
	F504,
	F529,
	F401,
	F404,
	F400,
	QUOTA,
	TOO_LARGE,
	FILTER,
	CUT,
	DROP,
	HANG,
	EMPTY,
	BROKEN,
	STREAM,
	HTML,
	GARBAGE,
	ECHO_FAULT,
	N_FAULTS
};

/* clang-format off */
static const struct {
	const char *name;
	enum delivery delivery;
	int status;
	const char *type, *code, *message;
} faults[N_FAULTS] = {
	[NO_FAULT] = {.name = "none"},
	[F429] = {.name = "429", .status = 429, .type = "requests", .code = "rate_limit_exceeded"},
	[F500] = {.name = "500", .status = 500, .type = "server_error", .code = "internal_error"},
	[F503] = {.name = "503", .status = 503, .type = "server_error", .code = "slow_down"},
	[F504] = {.name = "504", .status = 504, .type = "timeout", .code = "upstream_timeout"},
	[F529] = {.name = "529", .status = 529, .type = "overloaded_error"},
	[F401] = {.name = "401", .status = 401, .type = "invalid_request_error", .code = "invalid_api_key"},
	[F404] = {.name = "404", .status = 404, .type = "invalid_request_error", .code = "model_not_found"},
	[F400] = {.name = "400", .status = 400, .type = "invalid_request_error", .code = "model_decommissioned"},
	[QUOTA] = {.name = "quota", .status = 429, .type = "insufficient_quota", .code = "insufficient_quota"},
	[TOO_LARGE] = {.name = "too_large", .status = 429, .type = "tokens", .code = "rate_limit_exceeded",
		       .message = "Request too large for m on tokens per min (TPM): Limit 30000, Requested 45000."},
	[FILTER] = {.name = "filter", .status = 400, .type = "invalid_request_error", .code = "content_filter"},
	[CUT] = {.name = "cut", .delivery = HALF},
	[DROP] = {.name = "drop", .delivery = CLOSED},
	[HANG] = {.name = "hang", .delivery = SILENT},
	[EMPTY] = {.name = "empty"},
	[BROKEN] = {.name = "broken"},
	[STREAM] = {.name = "stream"},
	[HTML] = {.name = "html"},
	[GARBAGE] = {.name = "garbage"},
	[ECHO_FAULT] = {.name = "echo"}, /* responds as in that scenario, whatever the job's */
};
/* clang-format on */

static struct {
	double port, scale, role_ms[N_ROLES], share[N_FAULTS];
	double reasoning, is_inline, flex, is_testing, context_tokens;
	const char *key, *bill, *ledger, *prompts, *shares, *models, *tier;
} options = {
	.tier = "default", .flex = 1, .is_testing = 1, .scale = 1, .role_ms = {60, 25, 40, 10, 1}};

static struct {
	enum fault fault;
	long count;	 /* remaining; -1 = until changed */
	long latency_ms; /* -1 = the role's default */
	char retry_after[64], of[64];
} control = {.latency_ms = -1};

enum { SEED = 1 }; /* of the hashes that choose scenarios, wording and faults */

static enum dialect dialect; /* of the current request */
static struct {
	long n_requests, n_probes, by_role[N_ROLES], by_fault[N_FAULTS];
} stats;

/* --- the account's rate limit --- */

static struct {
	long limit, length_ms, n_used;
	uint64_t end_ms;
	char headers[256]; /* for the current request */
} window;

/* Counts a request. Returns false if the current window has no room for it. */
static bool window_admits(void)
{
	const uint64_t now_ms = uv_now(uv_default_loop());

	if (!window.limit)
		return true;
	if (now_ms >= window.end_ms) {
		window.end_ms = now_ms + (uint64_t)window.length_ms;
		window.n_used = 0;
	}
	const bool has_room = window.n_used < window.limit;

	window.n_used += has_room;
	snprintf(window.headers, sizeof window.headers,
		 "X-RateLimit-Remaining-Requests: %ld\r\nX-RateLimit-Reset-Requests: %ldms\r\n"
		 "X-RateLimit-Remaining-Tokens: 149000\r\nX-RateLimit-Reset-Tokens: 6m0s\r\n",
		 window.limit - window.n_used, (long)(window.end_ms - now_ms));
	return has_room;
}

/* --- error responses --- */

/* Prepares an error response in the API's format. */
static void prepare_error(struct client *c, int status, const char *type, const char *code,
			  const char *param, const char *message)
{
	json_object *root = json_object_new_object(), *error = add_object(root, "error");
	const char *wait = control.retry_after;
	bool has_retry_after = *wait && (status == 429 || status == 503 || status == 529);
	char *extra = format("x-request-id: req_sim_e%ld\r\n%s%s%s%s", stats.n_requests,
			     window.headers, has_retry_after ? "Retry-After: " : "",
			     has_retry_after ? wait : "", has_retry_after ? "\r\n" : "");

	add_text(error, "message", message);
	add_text(error, "type", type);
	add_text(error, "param", param);
	add_text(error, "code", code);
	root = dialect_error(dialect, status, root);
	client_prepare(c, status, extra, json_text(root));
	json_object_put(root);
	free(extra);
}

static void reject(struct client *c, const char *code, const char *param, const char *message)
{
	prepare_error(c, 400, "invalid_request_error", code, param, message);
	client_send(c);
}

/* Returns true if the request has a valid API key. Otherwise it sends an error response. */
static bool authorized(struct client *c)
{
	static const char *const names[] = {"Authorization", "x-goog-api-key", "x-api-key"};
	char *given = header(c->head, names[dialect]);
	const char *key =
		given && dialect == CHAT && !strncmp(given, "Bearer ", 7) ? given + 7 : given;
	bool is = key && *key && (!options.key || !strcmp(key, options.key)) &&
		  (dialect != CHAT || key != given);

	if (options.key && !*options.key)
		is = !given;
	free(given);
	if (is && dialect == ANTHROPIC && !header_is(c->head, "anthropic-version", "2023-06-01")) {
		reject(c, "missing_header", NULL, "anthropic-version: header is required");
		return false;
	}
	if (!is) {
		prepare_error(c, 401, "invalid_request_error", "invalid_api_key", NULL,
			      "Incorrect API key provided");
		client_send(c);
	}
	return is;
}

/* --- chat completions --- */

/* Maps a hash to a number in [0, 1). */
static double unit(uint64_t hash)
{
	return (double)(mix(hash) >> 11) * 0x1p-53;
}

static enum fault choose_fault(uint64_t request, const char *body)
{
	double u = unit(request + SEED + 0x9e3779b97f4a7c15u * ++seen_row(request)->n_tries);

	if (control.count && strstr(body, control.of)) {
		control.count -= control.count > 0;
		return control.fault;
	}
	for (enum fault fault = NO_FAULT + 1; fault < N_FAULTS; fault++) {
		if (u < options.share[fault])
			return fault;
		u -= options.share[fault];
	}
	return NO_FAULT;
}

/* Returns the name of the first field that the real API does not define, or NULL. */
static const char *unknown_field(json_object *root)
{
	static const char known[] =
		" messages model max_completion_tokens max_tokens temperature response_format seed n user"
		" store metadata reasoning_effort service_tier stream prompt_cache_options ";

	json_object_object_foreach(root, name, value) {
		char *word = format(" %s ", name);
		bool found = strstr(known, word) != NULL;

		(void)value;
		free(word);
		if (!found)
			return name;
	}
	return NULL;
}

static bool is_type(json_object *root, const char *name, enum json_type type)
{
	return json_object_is_type(json_object_object_get(root, name), type);
}

static bool response_format_is_valid(json_object *f)
{
	const char *type = json_object_get_string(json_object_object_get(f, "type"));
	json_object *schema = json_object_object_get(f, "json_schema");

	if (!type || strcmp(type, "json_schema"))
		return type && (!strcmp(type, "json_object") || !strcmp(type, "text"));
	return is_type(schema, "name", json_type_string) &&
	       is_type(schema, "strict", json_type_boolean) &&
	       is_type(schema, "schema", json_type_object);
}

/* Extracts the prompts. Returns false unless every message has a string role and content. */
static bool read_messages(json_object *messages, struct sim_request *q)
{
	size_t n = json_object_is_type(messages, json_type_array)
			   ? json_object_array_length(messages)
			   : 0;

	q->system = q->user = "";
	q->system_breakpoint = q->user_breakpoint = 0;
	for (size_t i = 0; i < n; i++) {
		json_object *m = json_object_array_get_idx(messages, i);
		const size_t breakpoint = join_parts(dialect, m);

		if (!is_type(m, "role", json_type_string) ||
		    !is_type(m, "content", json_type_string))
			return false;
		const char *role = json_object_get_string(json_object_object_get(m, "role"));
		const char *content = json_object_get_string(json_object_object_get(m, "content"));
		if (!strcmp(role, "user")) {
			q->user = content;
			q->user_breakpoint = breakpoint;
		} else if (!strcmp(role, "system") || !strcmp(role, "developer")) {
			q->system = content;
			q->system_breakpoint = breakpoint;
		} else if (strcmp(role, "assistant")) {
			return false;
		}
	}
	return n > 0;
}

/* Returns the requested schema, or NULL. */
static json_object *schema_wanted(json_object *format_wanted)
{
	return json_object_object_get(json_object_object_get(format_wanted, "json_schema"),
				      "schema");
}

static bool read_request(struct client *c, json_object *root, struct sim_request *q)
{
	json_object *format_wanted = json_object_object_get(root, "response_format");
	const char *unknown;

	if (!json_object_is_type(root, json_type_object))
		reject(c, "invalid_json", NULL, "the body is not a JSON object");
	else if ((unknown = unknown_field(root)))
		reject(c, "unknown_parameter", unknown, "Unrecognized request argument supplied");
	else if (json_object_get_boolean(member(root, "stream")))
		reject(c, "unsupported_value", "stream", "gateway.py simulates streaming");
	else if (!is_type(root, "model", json_type_string))
		reject(c, "missing_required_parameter", "model",
		       "you must provide a model parameter");
	else if (!read_messages(json_object_object_get(root, "messages"), q))
		reject(c, "invalid_type", "messages", "messages must be a list of {role, content}");
	else if (dialect == CHAT &&
		 !bills_cache_writes(json_object_get_string(member(root, "model"))) &&
		 (member(root, "prompt_cache_options") || q->system_breakpoint ||
		  q->user_breakpoint))
		reject(c, "invalid_parameter", "prompt_cache_options",
		       "prompt_cache_options is not supported on this model");
	else if (format_wanted && !response_format_is_valid(format_wanted))
		reject(c, "invalid_value", "response_format",
		       "json_schema needs name, strict and schema");
	else if ((unknown = schema_fault(dialect, schema_wanted(format_wanted))))
		reject(c, "invalid_json_schema", "response_format", unknown);
	else {
		json_object *cap = json_object_object_get(root, "max_completion_tokens");

		q->seed = SEED;
		q->schema = schema_wanted(format_wanted);
		q->max_tokens = (long)json_object_get_int64(
			cap ? cap : json_object_object_get(root, "max_tokens"));
		return true;
	}
	return false;
}

static long reasoning_tokens(const struct sim_request *q, const struct sim_response *a)
{
	const long wanted =
		a->role == GENERATOR || a->role == REFINER ? (long)options.reasoning : 0;

	return wanted < q->max_tokens ? wanted : q->max_tokens;
}

/* Truncates the text to the output tokens that remain after reasoning. */
static void reason(const struct sim_request *q, struct sim_response *a)
{
	enum { BYTES_PER_TOKEN = 4 };
	const long tokens = reasoning_tokens(q, a);
	char *text = a->text;

	if (!tokens || !text)
		return;
	if (tokens + count_tokens(text) > q->max_tokens) {
		cut_to_tokens(text, q->max_tokens - tokens);
		a->finish_reason = "length";
	}
	if (options.is_inline) {
		a->text = format("<think>%0*d%s%s", (int)tokens * BYTES_PER_TOKEN, 0,
				 *text ? "</think>\n" : "", text);
		free(text);
	}
}

/* A multiple of 1,024 would look like a cut prompt, and cost a job a call that no test expects. */
static long prompt_tokens(const struct sim_request *q)
{
	const long n = count_tokens(q->system) + count_tokens(q->user) + 8;

	return n % 1024 ? n : n + 1;
}

static json_object *completion(long number, const char *model, const struct sim_request *q,
			       const struct sim_response *a, struct cache_use cache)
{
	long prompt = prompt_tokens(q),
	     response = count_tokens(a->text) + (options.is_inline ? 0 : reasoning_tokens(q, a));
	json_object *root = json_object_new_object(), *choices = json_object_new_array();
	json_object *choice = json_object_new_object(), *message, *usage, *details;
	char *id = format("chatcmpl-sim-%d-%ld", (int)getpid(), number);

	add_text(root, "id", id);
	add_text(root, "object", "chat.completion");
	add_int(root, "created", time(NULL));
	add_text(root, "model", strncmp(model, "alias-", 6) ? model : model + 6);
	json_object_object_add(root, "choices", choices);
	json_object_array_add(choices, choice);
	add_int(choice, "index", 0);
	message = add_object(choice, "message");
	add_text(message, "role", "assistant");
	add_text(message, "content", a->text);
	add_text(message, "refusal", NULL);
	json_object_object_add(choice, "logprobs", NULL);
	add_text(choice, "finish_reason", a->finish_reason);
	usage = add_object(root, "usage");
	add_int(usage, "prompt_tokens", prompt);
	add_int(usage, "completion_tokens", response);
	add_int(usage, "total_tokens", prompt + response);
	details = add_object(usage, "prompt_tokens_details");
	add_int(details, "cached_tokens", cache.read);
	add_int(details, "cache_write_tokens", cache.written);
	add_int(add_object(usage, "completion_tokens_details"), "reasoning_tokens", 0);
	json_object_object_add(root, "system_fingerprint", NULL);
	free(id);
	return root;
}

/* Returns the role's latency in ms. The request's hash varies it by up to a quarter. */
static uint64_t latency_ms(uint64_t request, enum fault fault, const struct sim_response *a)
{
	double jitter = 0.75 + 0.5 * unit(request);
	double ms = options.role_ms[a->role] * options.scale * jitter + a->delay_ms;

	if (faults[fault].status)
		return 1;
	return control.latency_ms >= 0 ? (uint64_t)control.latency_ms : (uint64_t)ms;
}

/* Probes belong to no job, so the ledger and the prompt log omit them. Their responses stop at the
 * token limit, as those of a reasoning model can. */
static bool is_probe(const struct sim_request *q)
{
	return strstr(q->system, "This is a connection test.") == q->system;
}

static bool exceeds_context(const struct sim_request *q)
{
	const long tokens = count_tokens(q->system) + count_tokens(q->user) + q->max_tokens;

	return options.context_tokens > 0 && tokens > (long)options.context_tokens;
}

static bool is_flex(json_object *request)
{
	const char *tier = json_object_get_string(json_object_object_get(request, "service_tier"));

	return tier && !strcmp(tier, "flex");
}

static void bill_note(json_object *response)
{
	FILE *bill = options.bill ? fopen(options.bill, "a") : NULL;

	if (!bill)
		return;
	fprintf(bill, "%s\n", json_text(response));
	fclose(bill);
}

static void prepare_completion(struct client *c, json_object *root, uint64_t request,
			       const struct sim_request *q, const struct sim_response *a)
{
	static long n_completions;
	const char *model = json_object_get_string(json_object_object_get(root, "model"));
	char *extra = format("x-request-id: req_sim_%ld\r\nopenai-processing-ms: 1\r\n%s",
			     ++n_completions, window.headers);
	json_object *response = completion(n_completions, model, q, a, cache_use(dialect, root, q));

	add_text(response, "service_tier", is_flex(root) && options.flex ? "flex" : options.tier);
	bill_note(response);
	if (!is_probe(q) && options.is_testing)
		c->note = note_for(request, response, a, q->schema);
	response = dialect_response(dialect, response);
	client_prepare(c, 200, extra, json_text(response));
	json_object_put(response);
	free(extra);
}

static void complete(struct client *c, const char *path, const char *body)
{
	json_object *root = dialect_request(dialect, path, parse_deep(body));
	uint64_t request = fnv1a(body, strlen(body), 0);
	struct sim_request q;
	struct sim_response a = {0};
	enum fault fault;

	stats.n_requests++;
	if (!authorized(c) || !read_request(c, root, &q))
		goto out;
	fault = window_admits() ? choose_fault(request, body) : F429;
	q.echoes = fault == ECHO_FAULT;
	q.is_for_user = !options.is_testing;
	if (is_probe(&q))
		a = (struct sim_response){
			.role = OTHER, .text = strdup("{}"), .finish_reason = "length"};
	else
		script_answer(&q, &a);
	reason(&q, &a);
	stats.n_probes += is_probe(&q);
	stats.by_role[a.role]++;
	if (!is_probe(&q))
		prompts_note(&q, &a);
	stats.by_fault[fault]++;
	c->delivery = faults[fault].delivery;
	if (a.text && (fault == EMPTY || fault == BROKEN))
		cut_to_tokens(a.text, fault == EMPTY ? 0 : count_tokens(a.text) / 2);
	if (faults[fault].status)
		prepare_error(
			c, faults[fault].status, faults[fault].type, faults[fault].code, NULL,
			faults[fault].message
				? faults[fault].message
				: "ここで失敗します。ここで失敗します。ここで失敗します。ここで失敗します。ここで失敗します。ここで失敗します。ここで失敗します。ここで失敗します。ここで失敗します。ここで失敗します。ここで失敗します。ここで失敗します。");
	else if (exceeds_context(&q))
		prepare_error(c, 400, "invalid_request_error", "context_length_exceeded",
			      "messages",
			      "The request exceeds this model's maximum context length.");
	else if (a.refusal)
		prepare_error(c, 400, "invalid_request_error", "invalid_value", "messages",
			      a.refusal);
	else if (fault == HTML)
		client_prepare(c, 200, "",
			       "<html><body>Please log in to the network.</body></html>");
	else if (fault == STREAM)
		client_prepare(c, 200, "", "data: {}\n\ndata: [DONE]\n\n");
	else if (fault == GARBAGE)
		client_prepare(c, 200, "", "{\"hello\":\"world\"}");
	else
		prepare_completion(c, root, request, &q, &a);
	client_send_after(c, latency_ms(request, fault, &a));
out:
	free(a.text);
	free(a.reference);
	json_object_put(root);
}

/* --- control requests from the tests --- */

static int find_fault(const char *name)
{
	for (int i = 0; i < N_FAULTS; i++)
		if (name && !strcmp(name, faults[i].name))
			return i;
	return -1;
}

static void handle_control(struct client *c, const char *body)
{
	json_object *root = json_tokener_parse(body), *value;
	int fault = NO_FAULT;

	if (json_object_object_get_ex(root, "fail", &value))
		fault = find_fault(json_object_get_string(value));
	if (!json_object_is_type(root, json_type_object) || fault < 0) {
		reject(c, "invalid_control", NULL, "not an object, or unknown fault");
		goto out;
	}
	if (json_object_object_get_ex(root, "fail", &value)) {
		control.fault = (enum fault)fault;
		control.count = json_object_object_get_ex(root, "count", &value)
					? json_object_get_int64(value)
					: -1;
		value = json_object_object_get(root, "retry_after");
		snprintf(control.retry_after, sizeof control.retry_after, "%s",
			 value ? json_object_get_string(value) : "");
		value = json_object_object_get(root, "of");
		snprintf(control.of, sizeof control.of, "%s",
			 value ? json_object_get_string(value) : "");
	}
	if (json_object_object_get_ex(root, "limit", &value)) {
		memset(&window, 0, sizeof window);
		window.limit = json_object_get_int64(value);
		window.length_ms = json_object_get_int64(json_object_object_get(root, "window_ms"));
	}
	if (json_object_object_get_ex(root, "latency_ms", &value)) {
		control.latency_ms = json_object_get_int64(value);
		if (!json_object_get_boolean(json_object_object_get(root, "only_new")))
			all_send_after(control.latency_ms);
	}
	client_answer(c, 200, "{}");
out:
	json_object_put(root);
}

static void send_stats(struct client *c)
{
	json_object *root = json_object_new_object(), *part;

	add_int(root, "requests", stats.n_requests);
	add_int(root, "probes", stats.n_probes); /* a subset of the requests */
	add_int(root, "answers", ledger.n_answers);
	add_int(root, "answered_again", ledger.n_again);
	add_int(root, "abandoned", http_stats.n_abandoned);	/* the client disconnected first */
	add_int(root, "in_flight", http_stats.n_in_flight - 1); /* excluding this request */
	add_int(root, "max_in_flight", http_stats.max_in_flight);
	part = add_object(root, "roles");
	for (int i = 0; i < N_ROLES; i++)
		add_int(part, role_names[i], stats.by_role[i]);
	part = add_object(root, "faults");
	for (int i = NO_FAULT + 1; i < N_FAULTS; i++)
		add_int(part, faults[i].name, stats.by_fault[i]);
	client_answer(c, 200, json_text(root));
	json_object_put(root);
}

static void send_models(struct client *c)
{
	json_object *root = json_object_new_object(), *list = json_object_new_array();
	char *ids = strdup(options.models ? options.models : ""), *rest = NULL;

	add_text(root, "object", "list");
	json_object_object_add(root, "data", list);
	for (char *id = strtok_r(ids, ",", &rest); id; id = strtok_r(NULL, ",", &rest)) {
		json_object *model = json_object_new_object();

		json_object_array_add(list, model);
		add_text(model, "id", id);
		add_text(model, "object", "model");
	}
	client_answer(c, 200, json_text(root));
	json_object_put(root);
	free(ids);
}

static void reset(void)
{
	const long n_in_flight = http_stats.n_in_flight;

	memset(&stats, 0, sizeof stats);
	memset(&window, 0, sizeof window);
	memset(&http_stats, 0, sizeof http_stats);
	http_stats.n_in_flight = n_in_flight;
	ledger_reset();
	control.count = 0;
	control.latency_ms = -1;
	control.retry_after[0] = control.of[0] = '\0';
}

static bool ends_in(const char *path, const char *end)
{
	return strlen(path) >= strlen(end) && !strcmp(path + strlen(path) - strlen(end), end);
}

static void handle(struct client *c, const char *method, const char *path, const char *body)
{
	bool is_post = !strcmp(method, "POST");

	dialect = is_post ? dialect_of(path) : CHAT;
	if (is_post && (dialect != CHAT || ends_in(path, "/chat/completions"))) {
		complete(c, path, body);
	} else if (is_post && !strcmp(path, "/control") && options.is_testing) {
		handle_control(c, body);
	} else if (is_post && !strcmp(path, "/reset")) {
		reset();
		client_answer(c, 200, "{}");
	} else if (!strcmp(path, "/ledger")) {
		send_ledger(c);
	} else if (!strcmp(path, "/stats")) {
		send_stats(c);
	} else if (ends_in(path, "/models")) {
		if (authorized(c))
			send_models(c);
	} else {
		prepare_error(c, 404, "invalid_request_error", "unknown_url", NULL,
			      "Unknown request URL");
		client_send(c);
	}
}

/* --- startup and shutdown --- */

static void read_shares(const char *list)
{
	char *copy = strdup(list), *rest = NULL;

	memset(scenario_shares, 0, sizeof scenario_shares);
	for (char *item = strtok_r(copy, ",", &rest); item; item = strtok_r(NULL, ",", &rest)) {
		char *equals = strchr(item, '=');
		int scenario = 0;

		if (equals)
			*equals = '\0';
		while (scenario < N_SCENARIOS && strcmp(item, scenario_names[scenario]))
			scenario++;
		if (!equals || scenario == N_SCENARIOS) {
			fprintf(stderr, "model_sim: --shares: unknown scenario: %s\n", item);
			exit(2);
		}
		scenario_shares[scenario] = (unsigned)atoi(equals + 1);
	}
	free(copy);
}

static void read_options(int argc, char **argv)
{
	const struct {
		const char *name;
		double *number;
		const char **text;
	} known[] = {
		{"--port", &options.port, NULL},
		{"--reasoning", &options.reasoning, NULL},
		{"--context-tokens", &options.context_tokens, NULL},
		{"--inline", &options.is_inline, NULL},
		{"--scale", &options.scale, NULL},
		{"--generator-ms", &options.role_ms[GENERATOR], NULL},
		{"--critic-ms", &options.role_ms[CRITIC], NULL},
		{"--refiner-ms", &options.role_ms[REFINER], NULL},
		{"--fail-429", &options.share[F429], NULL},
		{"--fail-500", &options.share[F500], NULL},
		{"--cut", &options.share[CUT], NULL},
		{"--drop", &options.share[DROP], NULL},
		{"--tier", NULL, &options.tier},
		{"--key", NULL, &options.key},
		{"--bill", NULL, &options.bill},
		{"--testing", &options.is_testing, NULL},
		{"--flex", &options.flex, NULL},
		{"--cold-cache", &cache_is_cold, NULL},
		{"--ledger", NULL, &options.ledger},
		{"--prompts", NULL, &options.prompts},
		{"--models", NULL, &options.models},
		{"--shares", NULL, &options.shares},
	};

	for (int i = 1; i < argc; i += 2) {
		size_t k = 0, n = sizeof known / sizeof *known;

		while (k < n && strcmp(argv[i], known[k].name))
			k++;
		if (k == n || i + 1 == argc) {
			fprintf(stderr, "model_sim: unknown option or missing value: %s\n",
				argv[i]);
			exit(2);
		}
		if (known[k].number)
			*known[k].number = atof(argv[i + 1]);
		else
			*known[k].text = argv[i + 1];
	}
}

static void on_signal(uv_signal_t *signal, int number)
{
	uv_stop(signal->loop);
}

static void end_with_parent(void)
{
	pid_t parent = getppid();

	prctl(PR_SET_PDEATHSIG, SIGTERM);
	if (getppid() != parent)
		exit(0);
}

int main(int argc, char **argv)
{
	uv_loop_t *loop = uv_default_loop();
	struct rlimit files;
	uv_tcp_t listener;
	uv_signal_t term, interrupt;
	int port;

	read_options(argc, argv);
	if (options.shares)
		read_shares(options.shares);
	end_with_parent();
	signal(SIGPIPE, SIG_IGN);
	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
	ledger_open(options.ledger, options.prompts);
	uv_signal_init(loop, &term);
	uv_signal_start(&term, on_signal, SIGTERM);
	uv_signal_init(loop, &interrupt);
	uv_signal_start(&interrupt, on_signal, SIGINT);
	uv_tcp_init(loop, &listener);
	if ((port = http_listen(&listener, (int)options.port)) < 0) {
		fprintf(stderr, "model_sim: port %d: %s\n", (int)options.port, uv_strerror(port));
		return 1;
	}
	printf("{\"port\":%d}\n", port);
	fflush(stdout);
	uv_run(loop, UV_RUN_DEFAULT);
	return 0;
}
