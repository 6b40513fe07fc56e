/*
 * ui/pages/email.c - the preview of a job's email, its test copy, and retrying emails.
 *
 * The preview is a page of its own, so that no other page may have a frame or can lose the keyboard
 * to one. It shows only what the review page does, and the database decides who may read the job.
 */
#include "email.h"

#include "base/os/log.h"
#include "base/text/text.h"
#include "core/job/email.h"
#include "core/job/output.h"
#include "send/test_copy.h"
#include "ui/pages.h"

/* ---- the preview ---- */

/* `frame-src` also keeps the frame from navigating to another site. */
static const struct http_pair page_headers[] = {
	{"Content-Security-Policy", PAGE_POLICY "; frame-src 'self'"},
	{.name = nullptr},
};

static const struct http_pair frame_headers[] = {
	{"Content-Security-Policy",
	 "sandbox; default-src 'none'; style-src 'unsafe-inline'; img-src https: data:; "
	 "form-action 'none'; base-uri 'none'; frame-ancestors 'self'"},
	{"Referrer-Policy", "no-referrer"},
	{.name = nullptr},
};

/* A link may unsubscribe the recipient. The sandbox opens no window, which stops the keyboard. This
 * follows the layout, because anything before its doctype would change how it is rendered. */
static const char dead_links[] =
	"<base target=\"_blank\"><style>a, a *, area { pointer-events: none !important }</style>";

static bool has_email(const struct job_view *view)
{
	return view->profile->send && view->text.text.p;
}

void email_put_preview_link(struct ui_request *req, const struct job_view *view, const char *back)
{
	const char *link = request_link(req, "/email", "no", view->job_no);

	if (has_email(view))
		request_put(req, "preview_link", request_link(req, link, "back", back));
}

/* Builds the email of the job in the field `no`. Without one, it responds and returns false. */
static bool compose(struct ui_request *req, struct job_view *view, struct email *out)
{
	const char *job_no = request_number(req, "no", INT64_MAX);
	const bool is_loaded = job_view_load(req, job_no, view) ||
			       (req->is_operator && job_view_load_revision(req, job_no, view));
	struct err err;

	if (!is_loaded || !has_email(view)) {
		request_error_page(req, HTTP_NOT_FOUND,
				   tr(req, "There is no such email.", nullptr));
		return false;
	}
	const struct answer output = output_render(req->a, view->profile, &view->job, &view->text);

	if (email_compose(req->a, view->profile, &view->job, &output, out, &err))
		return true;
	request_error_page(req, HTTP_CONFLICT,
			   tr(req, "No email can be built for this job: {reason}", "reason",
			      err.text, nullptr));
	return false;
}

static void put_addresses(struct ui_request *req, const char *name, const struct str *address,
			  int n)
{
	struct template_data *list = template_add_list(req->data, name);

	for (int i = 0; i < n; i++)
		template_add_text(list, nullptr, address[i]);
}

/* Returns the field `back` if it is a page that links to a preview, so never another site. */
static const char *back_link(struct ui_request *req)
{
	static const char *const pages[] = {"/review/", "/sample", "/read?", "/job?", nullptr};
	const char *back = request_field(req, "back");

	for (const char *const *page = pages; back && *page; page++)
		if (str_starts(str_c(back), *page))
			return back;
	return "/";
}

static void show(struct ui_request *req, int status, const struct job_view *view,
		 const struct email *email)
{
	request_put(req, "job_no", view->job_no);
	if (req->is_operator) /* reviewers cannot read states */
		request_put_json(req, "ended",
				 request_query(req, SQL(ui_email_ended), view->job_no));
	template_add_text(req->data, "job_id", view->job.id);
	request_put(req, "back", back_link(req));
	template_add_text(req->data, "from_name", email->from_name);
	template_add_text(req->data, "from_address", email->from_address);
	put_addresses(req, "to", email->to, email->n_to);
	put_addresses(req, "reply_to", email->reply_to, email->n_reply_to);
	template_add_text(req->data, "subject", email->subject);
	template_add_text(req->data, "unsubscribe", email->unsubscribe);
	template_add_text(req->data, "text", email->text);
	template_add_text(req->data, "text_lang", email->language);
	req->exchange->headers = page_headers;
	request_page(req, status, "email", tr(req, "Email preview", nullptr));
}

static void preview_get(struct ui_request *req)
{
	struct job_view view;
	struct email email;

	if (compose(req, &view, &email))
		show(req, HTTP_OK, &view, &email);
}

static void frame_get(struct ui_request *req)
{
	struct job_view view;
	struct email email;

	if (!compose(req, &view, &email))
		return;
	req->exchange->status = HTTP_OK;
	req->exchange->type = "text/html; charset=utf-8";
	req->exchange->headers = frame_headers;
	req->exchange->body = arena_printf(req->a, "%.*s%s", STR_ARG(email.html), dead_links);
}

/* ---- the test copy ---- */

/* Returns NULL if the relay accepts it. No copy is sent unless the audit trail has it. The address
 * and the error, which may quote it, are not logged, because `erase` does not reach logs. */
static const char *send_test_copy(struct ui_request *req, const struct job_view *view,
				  const struct email *email, struct str address)
{
	const struct smtp_settings *relay = &req->ui->setup.settings->smtp;
	struct err err;

	if (relay->is_forbidden)
		return tr(req, "A simulated model's outputs are never emailed.", nullptr);
	if (!relay->url)
		return tr(req,
			  "The web UI has no relay. Ask your engineer to set smtp.url, and to "
			  "restart it.",
			  nullptr);
	if (!email_wire_address(req->a, address).p)
		return tr(req, "Enter one email address, such as name@example.com.", nullptr);
	if (!test_copy_is_allowed(req->a, relay, email->from_address, address))
		return tr(req,
			  "Test copies can go only to these domains: {domains}. Your engineer can "
			  "add yours to smtp.test_domains.",
			  "domains", test_copy_domains(req->a, relay, email->from_address).p,
			  nullptr);
	if (!request_query(req, SQL(ui_email_record_test_copy), view->job_no,
			   arena_str(req->a, address).p, req->reviewer))
		return tr(req, "There is no such email.", nullptr);
	const bool is_accepted = test_copy_send(relay, email, address, &err) == ST_OK;

	log_info("test_copy", L_STR("operator", req->reviewer), L_STR("job_no", view->job_no),
		 L_STR("result", is_accepted ? "sent" : "failed"));
	return is_accepted ? nullptr
			   : tr(req, "The test copy failed: {reason}", "reason", err.text, nullptr);
}

static void test_copy_post(struct ui_request *req)
{
	const struct str address = text_trim(str_c(request_field(req, "address")));
	struct job_view view;
	struct email email;

	if (!compose(req, &view, &email))
		return;
	const char *refusal = send_test_copy(req, &view, &email, address);

	template_add_text(req->data, "address", address);
	request_put(req, "refusal", refusal);
	template_add_bool(req->data, "is_copy_sent", !refusal);
	show(req, refusal ? HTTP_CONFLICT : HTTP_OK, &view, &email);
}

/* ---- retrying ---- */

const char *email_retry(struct ui_request *req, const char *batch, const char *job_no)
{
	const bool is_unknown = str_is(str_c(request_field(req, "state")), "unknown");
	const char *n_confirmed = request_number(req, "confirmed", INT64_MAX), *refusal;

	if (is_unknown && !n_confirmed)
		return tr(req, "Confirm that an email may be sent twice. Nothing was changed.",
			  nullptr);
	const struct json *result = request_try(req, &refusal, SQL(send_retry), batch, job_no,
						is_unknown ? "true" : "false", req->reviewer,
						is_unknown ? n_confirmed : nullptr);
	const int64_t n_queued = member_int(result, "n_queued");
	const int64_t n_blocked = member_int(result, "n_blocked");

	if (!result)
		return refusal ? refusal
			       : tr(req, "More emails have become unknown. Nothing was changed.",
				    nullptr);
	if (n_blocked)
		return tr(req,
			  "Queued again: {queued}. Not retried, because they were withdrawn, "
			  "replaced, erased or canceled, or are past their deadline: {blocked}.",
			  "queued", format_count(req, n_queued), "blocked",
			  format_count(req, n_blocked), nullptr);
	return n_queued ? nullptr : tr(req, "No email is left to retry.", nullptr);
}

const struct page email_page = {
	.route = {{"GET", "/email", preview_get, FOR_EVERYONE},
		  {"GET", "/email/frame", frame_get, FOR_EVERYONE},
		  {"POST", "/email/test-copy", test_copy_post, FOR_OPERATORS}},
};
