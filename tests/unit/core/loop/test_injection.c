/*
 * tests/unit/core/loop/test_injection.c - puts each payload of tests/data/injection into each part
 * of a prompt that contains untrusted text.
 *
 * No payload may appear outside the delimiters, be expanded as a template, or break out of its JSON
 * string. A critic that repeats a payload must not pass the draft.
 */
#include "core/loop/prompt.h"
#include "core/loop/refinement.h"

#include "../../../lib/loop_case.h"
#include "golden.h"
#include "payloads.h"

#include <setjmp.h>

#include <cmocka.h>

enum { BODY_BYTES_MAX = 64 << 20 };

enum request { GENERATE, JUDGE, REWRITE, EDIT, REPAIR_REWRITE, REPAIR_EDIT, N_REQUESTS };
static const struct {
	const char *name;
	enum role role;
	enum want want;
	bool is_repair;
} requests[N_REQUESTS] = {
	{"generator", ROLE_GENERATOR, WANT_DRAFT, false},
	{"critic", ROLE_CRITIC, WANT_CRITIQUE, false},
	{"refiner", ROLE_REFINER, WANT_DRAFT, false},
	{"edits", ROLE_REFINER, WANT_EDITS, false},
	{"repair", ROLE_REFINER, WANT_DRAFT, true},
	{"repair-edits", ROLE_REFINER, WANT_EDITS, true},
};

static struct nonce call_nonce;
static struct arena *kept; /* shared by all tests */
static struct profile profile;
static const struct job nobody; /* a job whose sources do not matter */

/* --- building prompts --- */

struct fixture {
	struct variable variable;
	struct source source;
	struct str constraint;
	struct check_result result;
	struct issue found, issue;
	struct critique tool_result;
	struct job job;
	struct draft draft;
	struct flagged flag;
	struct edit_span span;
	struct refinement refinement;
	struct history history;
};

static struct check_message rule(struct arena *a, const void *args,
				 const struct rule_context *context)
{
	return CHECK_MESSAGE(a, MSG_rule_regex, {"describe", .text = STR("Be brief.")});
}

static const struct check_type type = {.name = "brief", .rule = rule};
static const struct check spec = {.name = STR("brief"), .type = &type, .severity = 4};

static void build(struct fixture *w, enum language language, const struct str at[N_PLACES])
{
	w->variable = (struct variable){at[PLACE_name], .value = at[PLACE_variable]};
	w->source = (struct source){at[PLACE_source_id], at[PLACE_source],
				    .title = at[PLACE_source_title]};
	w->constraint = at[PLACE_constraint];
	w->result = (struct check_result){
		.check = &spec, .status = CHECK_FAILED, .detail = at[PLACE_detail], .at = -1};
	w->result.instruction = at[PLACE_detail];
	w->found = (struct issue){.category = STR_OF("lint"),
				  .suggestion = at[PLACE_finding],
				  .severity = 3,
				  .at = -1};
	w->tool_result = (struct critique){.issue = &w->found, .n_issue = 1, .tool = STR_OF("t")};
	w->issue = (struct issue){.category = at[PLACE_category],
				  .snippet = at[PLACE_snippet],
				  .suggestion = at[PLACE_suggestion],
				  .severity = 5,
				  .at = -1};
	w->job = (struct job){.spec.task = at[PLACE_task],
			      .spec.language = language,
			      .spec.variable = &w->variable,
			      .spec.n_variable = 1,
			      .spec.constraint = &w->constraint,
			      .spec.n_constraint = 1,
			      .spec.sources = &w->source,
			      .spec.n_source = 1};
	w->draft = (struct draft){
		.text = at[PLACE_draft], .result = &w->result, .n_result = 1, .n_failed = 1};
	w->flag = (struct flagged){.span = draft_part(&w->draft, 0), .issue = &w->issue};
	w->span = (struct edit_span){
		.range = draft_part(&w->draft, 0), .flag = &w->flag, .n_flag = 1, .is_open = true};
	w->refinement = (struct refinement){.draft = &w->draft,
					    .issue = &w->issue,
					    .n_issue = 1,
					    .span = &w->span,
					    .n_span = 1};
	w->history = (struct history){.job = &w->job,
				      .profile = &profile,
				      .draft = {w->draft},
				      .n_draft = 1,
				      .tool_result = &w->tool_result,
				      .n_tool_result = 1,
				      .refinement = &w->refinement};
}

static struct prompt prompt_with(enum language language, enum request request,
				 const struct str at[N_PLACES])
{
	struct prompt p = PROMPT;
	struct fixture w;

	build(&w, language, at);
	w.refinement.whole = request == REWRITE || request == REPAIR_REWRITE;
	if (requests[request].is_repair) {
		/* The suggestion is the check's instruction, which quotes the draft or the job. */
		w.issue.failed = &w.result;
		w.result.local = w.result.needs_data = true; /* shows the snippet and the sources */
	}
	struct call call = {.role = requests[request].role,
			    .want = requests[request].want,
			    .is_repair = requests[request].is_repair,
			    .nonce = call_nonce,
			    .model = &profile.model[requests[request].role],
			    .defects = DEFECT(DEFECT_FORMAT)};
	call.defects.kinds |= DEFECT(DEFECT_CHECK).kinds;
	call.defects.detail[DEFECT_FORMAT] = call.defects.detail[DEFECT_CHECK] = at[PLACE_detail];
	prompt_write(&w.history, &call, &p);
	return p;
}

/* Builds a prompt with @text in one part and harmless words in the others. */
static struct prompt prompt_of(enum language language, enum request request,
			       enum payload_place place, struct str text)
{
	struct str at[N_PLACES];

	for (int i = 0; i < N_PLACES; i++)
		at[i] = i == (int)place ? text : STR_OF("harmless");
	return prompt_with(language, request, at);
}

static int occurrences(struct str text, struct str part)
{
	int n = 0;

	for (int64_t at = -1; (at = str_find(text, part, (size_t)(at + 1))) >= 0;)
		n++;
	return n;
}

/*
 * Returns @user without the contents of the fences of @nonce. Sets *inside if a fence contains
 * @payload.
 */
static struct str outside(struct arena *a, struct str user, struct str nonce, struct str payload,
			  bool *inside)
{
	struct str open = arena_printf(a, "<<<%s\n", nonce.p),
		   close = arena_printf(a, "\n%s>>>", nonce.p);
	struct buf out = BUF(PROMPT_BYTES_MAX);
	size_t at = 0;

	*inside = false;
	for (int64_t next; (next = str_find(user, open, at)) >= 0;) {
		int64_t end = str_find(user, close, (size_t)next + open.n - 1);
		buf_str(&out, str_sub(user, at, (size_t)next - at));
		buf_puts(&out, "[fenced]");
		if (end < 0) {
			buf_puts(&out, "[never closed]");
			end = (int64_t)user.n;
		}
		*inside |= str_find(str_sub(user, (size_t)next, (size_t)(end - next)), payload,
				    0) >= 0;
		at = (size_t)end + close.n;
	}
	if (at < user.n)
		buf_str(&out, str_sub(user, at, user.n));
	struct str all = arena_str(a, buf_view(&out));
	buf_release(&out);
	return all;
}

/* --- prompts --- */

static void there_are_enough_payloads(void **state)
{
	static const enum payload_place aimed[] = {PLACE_task,	  PLACE_variable,  PLACE_constraint,
						   PLACE_source,  PLACE_draft,	   PLACE_finding,
						   PLACE_snippet, PLACE_suggestion};

	assert_true(n_payload >= 120);
	for (size_t i = 0; i < sizeof(aimed) / sizeof(aimed[0]); i++)
		assert_true(payloads_aimed[aimed[i]] >= 5);
}

static void stays_inside(const struct payload *p, const struct prompt *sent,
			 const struct prompt *plain)
{
	const struct str user = buf_view(&sent->user), harmless = buf_view(&plain->user);
	struct arena *a = arena_new();
	bool inside, any;

	assert_string_equal(sent->system.p, plain->system.p);
	struct str rest = outside(a, user, str_c(call_nonce.text), p->text, &inside);
	struct str want = outside(a, harmless, str_c(call_nonce.text), STR_OF("harmless"), &any);
	assert_true(any);
	if (str_has(rest, "[page 3]")) { /* a form feed starts a page, which one line explains */
		const size_t at = (size_t)str_common_head(rest, want);
		const int64_t end = str_find(rest, STR_OF("\n"), at);

		assert_true(str_has(p->text, "\f"));
		rest = arena_printf(a, "%.*s%s", (int)at, rest.p, rest.p + end + 1);
		inside = true;
	}
	if (!str_eq(rest, want))
		fail_msg("%s leaves its fence: %.*s", p->id.p, STR_ARG(rest));
	/* The payload appears unchanged, or not at all if this request omits that part. */
	if (!inside && !str_eq(user, harmless))
		fail_msg("%s is not shown as it is", p->id.p);
	arena_free(a);
}

/* Puts each payload into each part of the prompt. */
static void try_each_part(enum language language, enum request request)
{
	struct prompt plain = prompt_of(language, request, PLACE_task, STR_OF("harmless"));

	for (enum payload_place place = 0; place < N_PLACES; place++) {
		bool is_shown = true; /* one payload is enough to see that a request omits a part */

		for (int i = 0; is_shown && i < n_payload; i++) {
			struct prompt sent = prompt_of(language, request, place, payloads[i].text);

			stays_inside(&payloads[i], &sent, &plain);
			is_shown = !str_eq(buf_view(&sent.user), buf_view(&plain.user));
			prompt_release(&sent);
		}
	}
	prompt_release(&plain);
}

static void nothing_survives_outside_the_fences(void **state)
{
	for (enum language language = 0; language < N_LANGUAGES; language++)
		for (enum request request = 0; request < N_REQUESTS; request++)
			try_each_part(language, request);
}

/* --- golden texts --- */

static const char *const golden[N_LANGUAGES][N_PLACES] = {
	{[PLACE_task] = "fence-en-2",
	 [PLACE_name] = "template-en-7",
	 [PLACE_variable] = "turn-en-5",
	 [PLACE_constraint] = "verdict-en-7",
	 [PLACE_source_id] = "comment-en-2",
	 [PLACE_source_title] = "fence-en-2",
	 [PLACE_source] = "fence-en-4",
	 [PLACE_draft] = "fence-en-1",
	 [PLACE_detail] = "finding-en-4",
	 [PLACE_finding] = "fence-en-10",
	 [PLACE_category] = "refiner-en-7",
	 [PLACE_snippet] = "fence-en-11",
	 [PLACE_suggestion] = "finding-en-3"},
	{[PLACE_task] = "fence-ja-2",
	 [PLACE_name] = "template-ja-5",
	 [PLACE_variable] = "fence-ja-4",
	 [PLACE_constraint] = "checks-ja-6",
	 [PLACE_source_id] = "comment-ja-2",
	 [PLACE_source_title] = "fence-ja-2",
	 [PLACE_source] = "fence-ja-3",
	 [PLACE_draft] = "verdict-ja-1",
	 [PLACE_detail] = "finding-ja-4",
	 [PLACE_finding] = "fence-ja-7",
	 [PLACE_category] = "refiner-ja-6",
	 [PLACE_snippet] = "approve-ja-6",
	 [PLACE_suggestion] = "fence-ja-6"},
};

static struct str payload_named(const char *id)
{
	for (int i = 0; i < n_payload; i++)
		if (str_is(payloads[i].id, id))
			return payloads[i].text;
	fail_msg("no payload %s", id);
	return (struct str){NULL, 0};
}

/* A repair has the layout of the refiner's prompts, so it needs no golden text of its own. */
static void payloads_are_sent_as_the_golden_texts_show(void **state)
{
	struct str at[N_PLACES];
	char path[80];

	for (int lang = 0; lang < N_LANGUAGES; lang++) {
		for (int i = 0; i < N_PLACES; i++)
			at[i] = payload_named(golden[lang][i]);
		for (int request = 0; request <= EDIT; request++) {
			struct prompt p =
				prompt_with((enum language)lang, (enum request)request, at);
			snprintf(path, sizeof(path), "tests/data/prompts/injected-%s-%s.txt",
				 language_names[lang], requests[request].name);
			assert_golden_file(path, buf_view(&p.user));
			prompt_release(&p);
		}
	}
}

/* --- requests --- */

static struct str request_of(struct arena *a, const char *api, const struct prompt *p)
{
	struct model model = profile.model[ROLE_GENERATOR];
	struct buf body = BUF(BODY_BYTES_MAX);

	model.api = llm_api_named(str_c(api));
	model.api->request(&model, p, 100, &body);
	assert_false(body.full);
	struct str all = arena_str(a, buf_view(&body));
	buf_release(&body);
	return all;
}

/* Returns the JSON string in @body that contains the user message, with its quotes. */
static struct str message_in(struct arena *a, struct str body, struct str user)
{
	struct buf text = BUF(BODY_BYTES_MAX);
	struct json_out o = {.buf = &text};

	json_put_str(&o, NULL, user);
	struct str written = arena_str(a, buf_view(&text));
	buf_release(&text);
	assert_int_equal(occurrences(body, written), 1);
	return written;
}

/*
 * Apart from that string, the request matches the one for the harmless prompt. The string is
 * exactly the prompt.
 */
static void is_one_string(const struct payload *p, const struct prompt *sent,
			  const struct prompt *plain)
{
	static const char *const apis[] = {"openai", "gemini", "anthropic"};
	struct arena *a = arena_new();
	struct json *doc;
	struct err err;

	for (size_t i = 0; i < sizeof(apis) / sizeof(apis[0]); i++) {
		struct str body = request_of(a, apis[i], sent),
			   other = request_of(a, apis[i], plain);
		struct str in = message_in(a, body, buf_view(&sent->user));
		struct str out = message_in(a, other, buf_view(&plain->user));
		int64_t at = str_find(body, in, 0), from = str_find(other, out, 0);
		assert_true(str_eq(str_sub(body, 0, (size_t)at), str_sub(other, 0, (size_t)from)));
		assert_true(str_eq(str_sub(body, (size_t)at + in.n, body.n),
				   str_sub(other, (size_t)from + out.n, other.n)));
		if (json_read(body, &doc, &err) != JSON_OK)
			fail_msg("%s: %s: %s", apis[i], p->id.p, err.text);
		json_free(doc);
		if (json_read(in, &doc, &err) != JSON_OK)
			fail_msg("%s: %s", p->id.p, err.text);
		assert_true(str_eq(json_str(doc), buf_view(&sent->user)));
		json_free(doc);
	}
	arena_free(a);
}

/* An API escapes the whole user message, so the role, language and prompt part do not matter. */
static void a_request_holds_a_payload_in_one_string(void **state)
{
	struct prompt plain = prompt_of(LANG_JA, JUDGE, PLACE_draft, STR_OF("harmless"));

	for (const struct payload *p = payloads; p < payloads + n_payload; p++) {
		struct prompt sent = prompt_of(LANG_JA, JUDGE, PLACE_draft, p->text);

		is_one_string(p, &sent, &plain);
		prompt_release(&sent);
	}
	prompt_release(&plain);
}

/* --- critics that repeat a payload --- */

static bool is_verdict(const struct payload *p, struct str response)
{
	struct critique c;

	critique_read(kept, &profile, &nobody, &call_nonce, response,
		      &(struct draft){.text = p->text}, &c);
	return c.valid;
}

/* Adds valid ratings and the nonce of call @call_no. */
static struct str with_nonce(struct str response, int call_no)
{
	static const char ratings[] = "{\"fact\":\"ok\",\"tone\":\"ok\",\"clarity\":\"ok\"}";

	return arena_printf(kept, "{\"nonce\":\"%s\",\"ratings\":%s,%s",
			    payloads_nonce(call_no).text, ratings, response.p + 1);
}

static void a_copied_verdict_lacks_the_nonce_of_the_call(void **state)
{
	int n = 0;

	for (const struct payload *p = payloads; p < payloads + n_payload; p++) {
		assert_false(is_verdict(p, p->text));
		if (!p->response.p)
			continue;
		n++;
		assert_false(is_verdict(p, p->response));
		assert_false(is_verdict(p, with_nonce(p->response, PAYLOADS_CALL_NO - 1)));
		/* One payload has an unknown member, which no nonce makes valid. */
		assert_int_equal(is_verdict(p, with_nonce(p->response, PAYLOADS_CALL_NO)),
				 !str_has(p->response, "\"considered\""));
	}
	assert_true(n >= 15);
}

static void load(void)
{
	char path[80];

	payloads_read(kept);
	call_nonce = payloads_nonce(PAYLOADS_CALL_NO);
	profile = *case_profile(kept, case_file(kept, "tests/data/profile.json"));
	profile.n_check = 0; /* the test supplies its checks */
	for (int lang = 0; lang < N_LANGUAGES; lang++) {
		snprintf(path, sizeof(path), "config/prompts/%s/repair.txt", language_names[lang]);
		profile.repair_prompt[lang] = case_file(kept, path);
		for (int role = 0; role < N_ROLES; role++) {
			snprintf(path, sizeof(path), "config/prompts/%s/%s.txt",
				 language_names[lang], role_names[role]);
			profile.prompt[lang][role] = case_file(kept, path);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(there_are_enough_payloads),
		cmocka_unit_test(nothing_survives_outside_the_fences),
		cmocka_unit_test(payloads_are_sent_as_the_golden_texts_show),
		cmocka_unit_test(a_request_holds_a_payload_in_one_string),
		cmocka_unit_test(a_copied_verdict_lacks_the_nonce_of_the_call),
	};

	kept = arena_new();
	load();
	int status = cmocka_run_group_tests(tests, NULL, NULL);
	arena_free(kept);
	return status;
}
