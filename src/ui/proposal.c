/*
 * ui/proposal.c - checks what was typed into the editor, and the boxes that were checked with it.
 */
#include "proposal.h"

#include "base/text/text.h"
#include "core/job/output.h"
#include "core/loop/format.h"
#include "form.h"

enum { EDIT_BYTES_MAX = 2000000 }; /* as in decide() */
enum { ADDED_FIGURES_MAX = 1000, CONFIRMATION_BYTES = 8, OVERRIDE_BYTES = 12 };

const char *proposal_override_refusal(struct ui_request *req, struct failed_checks checks)
{
	for (int i = 0; i < checks.n; i++)
		if (checks.failed[i].hard && !checks.failed[i].check->overridable)
			return translate_name(req, "refusals", "override_forbidden");
	return nullptr;
}

/* Each failure is hashed together with the text that it flags. An override by check name alone
 * would also cover a forbidden term that the reviewer has not seen. */
const char *proposal_override_token(struct ui_request *req, struct failed_checks checks,
				    struct str text)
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
		buf_hex(&words, sha, OVERRIDE_BYTES);
	}
	return arena_take(req->a, &words).p;
}

static void find_added(struct ui_request *req, struct proposal *edit)
{
	const struct draft_figures *all = &edit->checks.figures;
	struct str *added = arena_array(req->a, struct str, all->n);

	for (int i = 0; i < all->n && edit->n_added <= ADDED_FIGURES_MAX; i++) {
		const struct str text = span_text(edit->text.text, all->figure[i].span);

		if (!all->figure[i].needs_confirmation)
			continue;
		edit->has_misplaced |= all->figure[i].is_misplaced;
		edit->has_unknown |= !all->figure[i].is_misplaced;
		if (!str_row(text, added, edit->n_added))
			added[edit->n_added++] = text;
	}
	edit->added = added;
	if (edit->n_added > ADDED_FIGURES_MAX && !edit->fatal_error)
		edit->fatal_error = tr(req, "An edit can add at most 1,000 figures.", nullptr);
}

/* Returns the value of the `confirm` field that confirms exactly the figures of this edit. */
static const char *confirmation_token(struct ui_request *req, const struct proposal *edit)
{
	struct buf words = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < edit->n_added; i++) {
		uint8_t sha[SHA_BYTES];

		sha256(edit->added[i], sha);
		buf_puts(&words, words.n ? " " : "");
		buf_hex(&words, sha, CONFIRMATION_BYTES);
	}
	return arena_take(req->a, &words).p;
}

/* Returns the value of the `unchanged` field, which proves that the page named these issues. */
static const char *unchanged_token(struct ui_request *req, const struct proposal *edit)
{
	struct buf words = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < edit->unchanged.n; i++)
		buf_printf(&words, "%s(%d)", words.n ? " " : "", edit->unchanged.no[i]);
	return arena_take(req->a, &words).p;
}

/* Whether the form's @field has each word of @token. */
static bool has_token(struct ui_request *req, const char *field, const char *token)
{
	const struct str given = str_c(request_field(req, field));
	struct str needed = str_c(token), word;

	while (needed.n && str_part(&needed, " ", &word)) {
		if (str_find(given, word, 0) < 0)
			return false;
	}
	return true;
}

static bool has_override(struct ui_request *req, const struct proposal *p)
{
	return has_token(req, "override", proposal_override_token(req, p->checks, p->text.text)) &&
	       (!p->has_serious_issue || has_token(req, "override", SERIOUS_ISSUES));
}

static bool overrides_findings(struct ui_request *req, const struct proposal *p)
{
	return p->is_rejected && has_token(req, "findings", SERIOUS_ISSUES);
}

static bool has_confirmation(struct ui_request *req, const struct proposal *p)
{
	return has_token(req, "confirm", confirmation_token(req, p));
}

struct proposal proposal_of_edit(struct ui_request *req, const struct job_view *view,
				 struct str *value)
{
	struct proposal edit = {.fatal_error = nullptr};
	int n;
	const struct str *name = profile_parts(view->profile, &n);

	for (int i = 0; i < n; i++) {
		value[i] = str_trim(value[i]);
		if (!edit.fatal_error && text_trim(value[i]).n == 0)
			edit.fatal_error = tr(req, "{part} must not be empty.", "part",
					      job_view_label(req, view, name[i]), nullptr);
	}
	answer_join(req->a, view->profile, value, &edit.text);
	if (answer_body(&edit.text).n > EDIT_BYTES_MAX) {
		edit.fatal_error = tr(req, "The output is longer than 2 MB.", nullptr);
		return edit;
	}
	const struct draft_defect defect =
		output_find_defect(req->a, view->profile, &view->job, &edit.text);

	if (!edit.fatal_error && defect.field.p)
		edit.fatal_error = catalog_text(req->a, req->language, defect.message).p;
	edit.checks = job_view_list_violations(
		req, view, &edit.text,
		failed_checks_of_edit(req->a, view->profile, &view->job, &view->draft, &edit.text));
	if (!edit.fatal_error)
		edit.fatal_error = proposal_override_refusal(req, edit.checks);
	find_added(req, &edit);
	edit.has_tools = view->profile->n_tool > 0;
	return edit;
}

static struct proposal read_form(struct ui_request *req, const struct job_view *view)
{
	const char *error = nullptr;
	struct str json = form_read(req, view->profile, &error);
	struct proposal edit = proposal_of_edit(req, view, &json);

	if (error)
		edit.fatal_error = error;
	return edit;
}

bool proposal_is_check(const struct ui_request *req)
{
	return request_field(req, "change") ||
	       str_is(str_c(request_field(req, "verdict")), "check");
}

struct proposal proposal_read(struct ui_request *req, const struct job_view *view)
{
	struct str value[FIELDS_MAX];
	int n;
	const struct str *name = profile_parts(view->profile, &n);

	if (view->profile->schema)
		return read_form(req, view);
	for (int i = 0; i < n; i++) {
		const char *typed =
			request_field(req, arena_printf(req->a, "field.%s", name[i].p).p);

		value[i] = str_c(typed ? typed : "");
	}
	return proposal_of_edit(req, view, value);
}

static void put_question(struct ui_request *req, struct template_data *out,
			 const struct proposal *edit)
{
	struct template_data *question = template_add_object(out, "question");
	struct template_data *added = template_add_list(question, "added");

	template_add_chars(question, "confirm", confirmation_token(req, edit));
	template_add_bool(question, "is_confirmed", has_confirmation(req, edit));
	template_add_int(question, "n_added", edit->n_added);
	template_add_bool(question, "has_misplaced", edit->has_misplaced);
	template_add_bool(question, "has_unknown", edit->has_unknown);
	for (int i = 0; i < edit->n_added; i++)
		template_add_text(added, nullptr, edit->added[i]);
}

static void put_unchanged(struct ui_request *req, struct template_data *out,
			  const struct proposal *edit)
{
	struct buf numbers = BUF(PAGE_BYTES_MAX);
	struct template_data *unchanged = template_add_object(out, "unchanged");

	for (int i = 0; i < edit->unchanged.n; i++)
		buf_printf(&numbers, "%s%d", numbers.n ? ", " : "", edit->unchanged.no[i]);
	template_add_chars(unchanged, "shown", unchanged_token(req, edit));
	template_add_int(unchanged, "n", edit->unchanged.n);
	template_add_text(unchanged, "numbers", arena_take(req->a, &numbers));
}

void proposal_put_verdict(struct ui_request *req, const struct job_view *view,
			  const struct proposal *edit)
{
	const struct failed_check *failed = edit->checks.failed;
	int n_own, n_failed = 0;
	struct template_data *checked = template_add_object(req->data, "checked");
	struct template_data *errors = template_add_list(checked, "errors");

	output_own_checks(req->a, view->profile, &view->job, &n_own);
	if (view->profile->schema)
		job_view_put_form(req, view, edit->issues, &edit->text, edit->checks);
	template_add_bool(checked, "has_errors", edit->fatal_error || edit->checks.n > 0);
	template_add_int(checked, "n_checks",
			 view->profile->n_check + view->job.spec.n_check + n_own);
	if (!edit->fatal_error)
		template_add_chars(checked, "override",
				   proposal_override_token(req, edit->checks, edit->text.text));
	template_add_bool(checked, "is_overridden", has_override(req, edit));
	template_add_bool(checked, "has_tools", edit->has_tools);
	template_add_json(checked, "edit_findings", json_get(edit->rejected, "findings"));
	template_add_bool(checked, "is_rejected", edit->is_rejected);
	template_add_bool(checked, "overrides_findings", overrides_findings(req, edit));
	if (!edit->fatal_error && edit->n_added > 0)
		put_question(req, checked, edit);
	if (edit->unchanged.n > 0)
		put_unchanged(req, checked, edit);
	for (int i = 0; i < edit->checks.n; i++) {
		if (i && failed[i].check == failed[i - 1].check)
			continue; /* the form has the schema's other violations */
		template_add_chars(errors, nullptr,
				   job_view_check_message(req, view, &edit->text, &failed[i]));
		n_failed++;
	}
	if (edit->fatal_error)
		template_add_chars(errors, nullptr, edit->fatal_error);
	template_add_int(checked, "n_failed", n_failed);
}

const char *proposal_refusal(struct ui_request *req, const struct proposal *p)
{
	const char *refusal = proposal_override_refusal(req, p->checks);

	if (refusal || p->fatal_error || !has_override(req, p))
		return refusal ? refusal : translate_name(req, "refusals", "failed_check");
	/* A tool that has only failed to run may work by now. */
	if (p->is_rejected && member_bool(p->rejected, "is_serious") && !overrides_findings(req, p))
		return translate_name(req, "refusals", "failed_check");
	if (!has_token(req, "unchanged", unchanged_token(req, p)))
		return translate_name(req, "refusals", "unchanged_issue");
	return has_confirmation(req, p) ? nullptr
					: translate_name(req, "refusals", "unconfirmed_figures");
}

struct str proposal_override_json(struct ui_request *req, const struct proposal *p)
{
	struct buf json = BUF(PAGE_BYTES_MAX);
	struct json_out out = {.buf = &json};

	json_open(&out, nullptr, '[');
	if (p->has_serious_issue || p->unchanged.n > 0 || overrides_findings(req, p))
		json_put_str(&out, nullptr, STR_OF(SERIOUS_ISSUES));
	if (p->unchanged.n > 0 && p->has_tools && !overrides_findings(req, p))
		json_put_str(&out, nullptr, STR_OF(EXCEPT_TOOLS));
	for (int i = 0; i < p->checks.n; i++)
		if (p->checks.failed[i].hard)
			json_put_str(&out, nullptr, p->checks.failed[i].check->name);
	if (p->n_added > 0)
		json_put_str(&out, nullptr, STR_OF(CONFIRMED_FIGURES));
	json_close(&out, ']');
	return arena_take(req->a, &json);
}
