/*
 * ui/pages/case.c - the page Cases. It shows one case: why it needs a person, its text, the
 * objections to it, and the actions. case_decide.c takes the forms.
 */
#include "case.h"

#include "ui/pages.h"
#include "ui/queue.h"

enum { ROUND_LAST = 2, CONSENT_BYTES = 12 };

/* clang-format off */
static const char *const keys[] = {
	"a", "approve",
	"⇧ a", "approve although a check is red",
	"e", "edit",
	"b", "send back to the writer",
	"r", "reject",
	"s", "skip",
	"u", "undo the last one",
	"Ctrl ↵", "save or send what you wrote",
	"Esc", "leave without saving; what you wrote is kept",
	"?", "these keys",
	NULL,
};
/* clang-format on */

const char *case_fate(struct visit *v, const struct sheet *s)
{
	const char *verdict = ask_text(s->row, "verdict").p;

	if (ask_true(s->row, "is_open"))
		return NULL;
	if (!verdict)
		return words_entry(v, "closed", ask_text(s->row, "why_closed").p);
	return say(v, words_entry(v, "decided_by", verdict), "who", ask_text(s->row, "reviewer").p,
		   "text", sheet_caption(v, s->job_no), NULL);
}

/* We hash each fault with its words. Consent by the check's name would also cover a forbidden term
 * that the person has not seen. */
const char *case_consent(struct visit *v, struct failed_checks checks, struct str text)
{
	struct buf words = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < checks.n; i++) {
		const struct failed_check *failed = &checks.failed[i];
		uint8_t sha[SHA_BYTES];

		if (!failed->hard)
			continue;
		struct digest *digest = digest_begin("draftmill/ui_consent/1");
		digest_bytes(digest, failed->check->name);
		digest_bytes(digest, failed->sentence[LANG_EN]);
		for (int k = 0; k < failed->n_span; k++)
			digest_bytes(digest, span_text(text, failed->span[k]));
		digest_end(digest, sha);
		buf_puts(&words, words.n ? " " : "");
		buf_hex(&words, sha, CONSENT_BYTES);
	}
	return arena_take(v->a, &words).p;
}

/* Adds the reviewer's last decision of today, and whether it can still be undone. */
static void put_last(struct visit *v)
{
	static const char sql[] =
		"select to_json(t) from (select job_no::text, verdict,"
		" login = session_user as is_ours,"
		" (select reason from revocation r where (r.job_no, r.n) = (d.job_no, d.n)),"
		" floor(extract(epoch from due_at - now()))::bigint as seconds"
		" from decision d where reviewer = $1 and at > now() - interval '24 hours'"
		"  and due_at >= current_date order by at desc) t"
		" where reason is distinct from 'undone' limit 1";
	const struct json *last = visit_ask(v, sql, v->reviewer);

	if (!last)
		return;
	const char *job_no = ask_text(last, "job_no").p;
	const bool is_refused = ask_text(last, "reason").p;
	const char *verdict = is_refused ? "refused" : ask_text(last, "verdict").p;
	const int64_t seconds = ask_number(last, "seconds");

	json_open(&v->data, "last", '{');
	visit_put(v, "last_job_no", job_no);
	visit_put(v, "last_did", words_entry(v, "did", verdict));
	visit_put(v, "last_text", sheet_caption(v, job_no));
	visit_put(v, "last_link", queue_link_to(v, job_no));
	visit_put(v, "afterwards", words_entry(v, "afterwards", verdict));
	json_put_bool(&v->data, "stands", !is_refused);
	json_put_bool(&v->data, "undo", !is_refused && ask_true(last, "is_ours") && seconds > 0);
	json_put_int(&v->data, "seconds", seconds);
	json_close(&v->data, '}');
}

/* Adds what the page shows both with and without a case. */
static void put_frame(struct visit *v, const char *notice)
{
	const int64_t n_foreign = queue_size(v).n_foreign;

	visit_put(v, "notice", notice);
	visit_put(v, "only_batch", visit_field(v, "batch"));
	if (n_foreign > 0)
		visit_put(v, "foreign",
			  say(v, "{n} more in languages that your browser does not ask for", "n",
			      say_number(v, n_foreign), NULL));
	visit_put_keys(v, keys);
	put_last(v);
}

static void put_objections(struct visit *v, const struct sheet *s, const struct answer *typed)
{
	const bool has_text = s->text.text.p;
	const struct json *issues = case_put_history(v, s);
	struct failed_checks checks = {.n = 0};

	if (has_text)
		checks = failed_checks_of(v->a, s->profile, &s->job, &s->text);
	sheet_put_text(v, s, checks, issues, typed ? typed : &s->text);
	visit_put(v, "consent", case_consent(v, checks, s->text.text));
	json_put_bool(&v->data, "has_failed", checks.n > 0);
	json_put_bool(&v->data, "to_fix", checks.n > 0 || !has_text);
	json_put_bool(&v->data, "objections", json_size(issues) > 0);
	if (has_text && checks.n == 0 && json_size(issues) == 0)
		visit_put(
			v, "nothing",
			issues ? say(v, "All checks are green, and the critic names nothing.", NULL)
			       : say(v, "All checks are green. No critic has judged it.", NULL));
}

static void put_decision(struct visit *v, const struct sheet *s)
{
	json_put_str(&v->data, "their_note", ask_text(s->row, "note"));
	if (ask_true(s->row, "is_final"))
		visit_put(v, "consequence",
			  words_entry(v, "afterwards", ask_text(s->row, "verdict").p));
}

void case_show(struct visit *v, int status, const struct sheet *s, const struct answer *typed,
	       const char *notice)
{
	if (!ask_true(s->row, "is_case")) {
		visit_trouble(v, HTTP_NOT_FOUND, say(v, "There is no such case.", NULL));
		return;
	}
	const char *fate = case_fate(v, s);
	const char *now = ask_text(s->row, "now").p;

	visit_put(v, "next", visit_link(v, queue_link_after(v, s->job_no), "since", now));
	if (!typed)
		visit_put_written(v);
	if (!s->profile) {
		const char *why =
			fate ? fate
			     : say(v, "This version of the desk cannot read the case.", NULL);

		visit_page(v, status, "trouble", notice ? say_both(v, notice, why) : why);
		return;
	}
	const char *position = fate ? say(v, "Closed", NULL) : queue_position(v, s->job_no);

	put_frame(v, notice);
	visit_put(v, "position", position);
	visit_put(v, "why", fate ? fate : words_reason(v, ask_text(s->row, "stop_reason")));
	visit_put(v, "here", queue_link_to(v, s->job_no));
	visit_put(v, "since", now);
	json_put_str(&v->data, "draft_no", ask_text(s->row, "draft_no"));
	json_put_str(&v->data, "not_after", ask_text(s->row, "not_after"));
	json_put_bool(&v->data, "open", !fate);
	json_put_bool(&v->data, "editing", typed != NULL);
	json_put_bool(&v->data, "may_go_back", s->job.round < ROUND_LAST);
	sheet_put_request(v, s);
	put_objections(v, s, typed);
	put_decision(v, s);
	visit_page(v, status, "case", arena_printf(v->a, "%s · %s", position, s->job.id.p).p);
}

void case_show_next(struct visit *v, int status, const char *after, const char *notice)
{
	static const char decided_sql[] =
		"select count(*) from v_decision"
		" where reviewer = $1 and at >= current_date and state in ('pending', 'final')";
	struct sheet s;

	/* Somebody may decide the case between our two queries. */
	while ((after = queue_next(v, after))) {
		sheet_load(v, after, &s);
		if (!s.row || ask_true(s.row, "is_open")) {
			if (notice)
				notice =
					say_both(v, notice, say(v, "Here is the next case.", NULL));
			case_show(v, status, &s, NULL, notice);
			return;
		}
	}
	const struct json *n = visit_ask(v, decided_sql, v->reviewer);

	put_frame(v, notice);
	visit_put_written(v);
	visit_put(v, "done_text",
		  say(v, "You decided {n} today.", "n", say_number(v, n ? json_int(n) : 0), NULL));
	visit_page(v, status, "case", say(v, "Nothing waits for you.", NULL));
}

static void next_case_get(struct visit *v)
{
	case_show_next(v, HTTP_OK, queue_resume(v, visit_number(v, "after", INT64_MAX)), NULL);
}

static void case_get(struct visit *v)
{
	const char *job_no = v->exchange->path + strlen("/case/");
	struct sheet s;

	sheet_load(v, str_to_int(str_c(job_no), 0, INT64_MAX, &(int64_t){0}) ? job_no : NULL, &s);
	case_show(v, HTTP_OK, &s, NULL, NULL);
}

const struct page case_page = {
	.name = "case",
	.title = "Cases",
	.count_waiting = queue_waiting,
	.route[0] = {.method = "GET", .path = "/", .handle = next_case_get},
	.route[1] = {.method = "GET", .path = "/case/", .handle = case_get, .is_prefix = true},
	.route[2] = {.method = "POST", .path = "/decide", .handle = case_decide_post},
	.route[3] = {.method = "POST", .path = "/check", .handle = case_check_post},
	.route[4] = {.method = "POST", .path = "/undo", .handle = case_undo_post},
};
