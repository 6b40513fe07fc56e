/*
 * ui/earlier.c - finds the values and passages that differ between revisions or drafts of a job,
 * or between conflicting rows.
 */
#include "earlier.h"

#include "core/job/email.h"
#include "core/job/output.h"
#include "core/job/variables.h"
#include "format.h"
#include "io/config/profile.h"
#include "passages.h"
#include "revision/approval.h"
#include "stakes.h"

enum { SHORT_VALUE_BYTES = 120 }; /* of a longer value, only the changed passages are shown */
enum { SHORT_SHA_BYTES = 6 };

/* A value that is absent counts as empty. */
struct difference {
	struct str label, old, new;
	bool is_private;
};

struct differences {
	struct difference *item;
	int n;
};

static void add_if_different(struct differences *all, struct difference one)
{
	if ((one.old.n || one.new.n) && !str_eq(one.old, one.new))
		all->item[all->n++] = one;
}

static void compare(struct differences *all, struct str label, struct str old, struct str new)
{
	add_if_different(all, (struct difference){label, old, new, .is_private = false});
}

static bool is_private_in(const struct job_view *view, struct str name)
{
	const struct job_variable *one = str_row(name, view->job.variable, view->job.n_variable);

	return one && variable_is_private(one);
}

/* Whether the first email address is not the recipient's, which every page shows. */
static bool sends_elsewhere(struct ui_request *req, const struct job_view *view)
{
	return view->profile->send && !str_eq(email_recipients(req->a, view->profile, &view->job),
					      job_view_variable(view, VARIABLE_EMAIL));
}

static struct str recipient_of(struct ui_request *req, const struct job_view *view)
{
	const struct str name = job_view_variable(view, VARIABLE_NAME);
	const struct str email = job_view_variable(view, VARIABLE_EMAIL);

	if (!name.n || !email.n)
		return name.n ? name : email;
	return arena_printf(req->a, "%.*s <%.*s>", STR_ARG(name), STR_ARG(email));
}

/* Returns the absent string for a value that the page shows in another way. */
static struct str value_of(const struct job_view *view, struct str name)
{
	for (int i = 0; i < view->job.n_variable; i++) {
		const struct variable *one = &view->job.variable[i].typed;

		if (str_eq(one->name, name) && !variable_is_implied(&view->job.variable[i]) &&
		    one->value.p != job_view_variable(view, VARIABLE_NAME).p &&
		    one->value.p != job_view_variable(view, VARIABLE_EMAIL).p)
			return one->value;
	}
	return str_c(nullptr);
}

static void compare_variables(struct ui_request *req, struct differences *all,
			      const struct job_view *before, const struct job_view *view)
{
	for (int i = 0; i < view->job.n_variable + before->job.n_variable; i++) {
		const bool is_old = i >= view->job.n_variable;
		const struct str name =
			is_old ? before->job.variable[i - view->job.n_variable].typed.name
			       : view->job.variable[i].typed.name;
		const struct str new = value_of(view, name);
		const bool is_private = is_private_in(before, name) || is_private_in(view, name);

		if (is_old == !new.p)
			add_if_different(
				all, (struct difference){job_view_variable_label(req, view, name),
							 value_of(before, name), new, is_private});
	}
}

/* Formatting may hide a difference between the values as they were submitted. */
static void compare_originals(struct ui_request *req, struct differences *all,
			      const struct job_view *before, const struct job_view *view)
{
	for (int i = 0; i < view->job.n_variable; i++) {
		const struct job_variable *new = &view->job.variable[i];
		const struct job_variable *old =
			str_row(new->typed.name, before->job.variable, before->job.n_variable);

		if (old)
			add_if_different(
				all, (struct difference){
					     job_view_variable_label(req, view, new->typed.name),
					     old->original, new->original,
					     variable_is_private(old) || variable_is_private(new)});
	}
}

/* Adds what another profile version has changed for the reader. */
static void compare_profiles(struct ui_request *req, struct differences *all,
			     const struct job_view *before, const struct job_view *view)
{
	const struct email_addresses old = email_addresses(req->a, before->profile, &before->job);
	const struct email_addresses new = email_addresses(req->a, view->profile, &view->job);
	int n;
	const struct str *field = profile_output_parts(view->profile, &n);

	compare(all, str_c(tr(req, "From", nullptr)), old.from, new.from);
	compare(all, str_c(tr(req, "Reply-To", nullptr)), old.reply_to, new.reply_to);
	compare(all, str_c(tr(req, "Unsubscribe", nullptr)), old.unsubscribe, new.unsubscribe);
	compare(all, str_c(tr(req, "Format", nullptr)),
		str_c(output_format_names[before->profile->format]),
		str_c(output_format_names[view->profile->format]));
	for (int i = 0; i < n; i++)
		compare(all,
			str_c(tr(req, "Template of {field}", "field", format_words(req, field[i]).p,
				 nullptr)),
			output_template(before->profile, &before->job, field[i]),
			output_template(view->profile, &view->job, field[i]));
	if (all->n == 0 && view->job.kept->cause == KEPT_BY_row)
		compare(all, str_c(tr(req, "Profile version", nullptr)),
			arena_hex(req->a, before->profile->sha, SHORT_SHA_BYTES),
			arena_hex(req->a, view->profile->sha, SHORT_SHA_BYTES));
}

static struct str constraints_of(struct ui_request *req, const struct job_spec *spec)
{
	struct buf text = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < spec->n_constraint; i++)
		buf_printf(&text, "%s%.*s", i ? "\n" : "", STR_ARG(spec->constraint[i]));
	return arena_take(req->a, &text);
}

static struct str sources_of(struct ui_request *req, const struct job_spec *spec)
{
	struct buf text = BUF(PAGE_BYTES_MAX);

	for (int i = 0; i < spec->n_source; i++)
		buf_printf(&text, "%s[%.*s] %.*s%s%.*s", i ? "\n\n" : "",
			   STR_ARG(spec->sources[i].id), STR_ARG(spec->sources[i].title),
			   spec->sources[i].title.n ? "\n" : "", STR_ARG(spec->sources[i].text));
	return arena_take(req->a, &text);
}

static struct differences find_differences(struct ui_request *req, const struct job_view *before,
					   const struct job_view *view)
{
	enum { N_OTHER_VALUES = 11 + FIELDS_MAX };
	const struct job_spec *old = &before->job.spec, *new = &view->job.spec;
	const int n_max = N_OTHER_VALUES + before->job.n_variable + view->job.n_variable;
	struct differences all = {arena_array(req->a, struct difference, n_max), 0};

	add_if_different(&all, (struct difference){
				       str_c(tr(req, "To", nullptr)), recipient_of(req, before),
				       recipient_of(req, view),
				       sends_elsewhere(req, before) || sends_elsewhere(req, view)});
	compare_variables(req, &all, before, view);
	if (all.n == 0 && view->profile->send) /* the profile sends it elsewhere */
		compare(&all, str_c(tr(req, "To", nullptr)),
			before->profile->send
				? email_recipients(req->a, before->profile, &before->job)
				: job_view_variable(before, VARIABLE_EMAIL),
			email_recipients(req->a, view->profile, &view->job));
	if (all.n == 0)
		compare_originals(req, &all, before, view);
	if (all.n == 0) /* it is usually one of those */
		add_if_different(&all,
				 (struct difference){str_c(tr(req, "Data subject", nullptr)),
						     before->job.data_subject,
						     view->job.data_subject, .is_private = true});
	compare(&all, str_c(tr(req, "Language", nullptr)), old->locale, new->locale);
	compare(&all, str_c(tr(req, "Task", nullptr)), old->task, new->task);
	compare(&all, str_c(tr(req, "Constraints", nullptr)), constraints_of(req, old),
		constraints_of(req, new));
	compare(&all, str_c(tr(req, "Sources", nullptr)), sources_of(req, old),
		sources_of(req, new));
	return all;
}

static void put_difference(struct ui_request *req, struct template_data *list,
			   const struct difference *one)
{
	const bool is_long = one->old.n > SHORT_VALUE_BYTES || one->new.n > SHORT_VALUE_BYTES;
	struct template_data *item = template_add_object(list, nullptr);

	template_add_text(item, "label", one->label);
	template_add_text(item, "old", one->old);
	template_add_text(item, "new", one->new);
	passages_put_changes(req, item, "changes", TEXT_PLAIN, is_long ? one->old : str_c(nullptr),
			     one->new);
}

/* Adds what else a person's decision on @before did not cover, which no changed value shows. */
static void put_gaps(struct ui_request *req, struct template_data *out,
		     const struct job_view *before, const struct job_view *view)
{
	const struct approval_gaps gaps = approval_find_gaps(
		req->a, (struct revision){before->profile, &before->job, before->text},
		(struct revision){view->profile, &view->job, view->draft});
	struct template_data *stakes = template_add_list(out, "new_stakes");

	for (const struct approval_gap *gap = gaps.gap; gap < gaps.gap + gaps.n; gap++) {
		if (gap->kind != GAP_NEWLY_PRINTED)
			continue;

		struct template_data *item = template_add_item(out, "newly_printed");

		template_add_text(item, "label", job_view_variable_label(req, view, gap->name));
		template_add_text(item, "value",
				  variables_find(&view->job, gap->name, -1)->typed.value);
	}
	for (const struct approval_gap *gap = gaps.gap; gap < gaps.gap + gaps.n; gap++)
		if (gap->kind == GAP_STAKES)
			template_add_text(stakes, nullptr,
					  str_c(stakes_state_cause(req, view, gap->cause)));
}

void earlier_put(struct ui_request *req, const struct job_view *view)
{
	const struct json *people =
		view->job.kept ? request_query(req, SQL(review_earlier), view->job_no) : nullptr;
	const struct str approved_by = member_str(people, "approved_by");
	const struct str editor = member_str(people, "editor");
	const bool is_replacement = member_bool(people, "is_replacement");
	struct job_view before;

	if (!people || !job_view_load_revision(req, member_str(people, "job_no").p, &before))
		return;

	struct differences values = find_differences(req, &before, view);
	const bool is_same_text = str_eq(answer_body(&before.text), answer_body(&view->draft));

	if (is_same_text && values.n == 0 && !approved_by.p && !editor.p)
		return;
	if (memcmp(before.profile->sha, view->profile->sha, SHA_BYTES) != 0)
		compare_profiles(req, &values, &before, view);

	struct template_data *earlier = template_add_object(req->data, "earlier");
	/* Even an empty list must hide the `values` of the output, which encloses it. */
	struct template_data *list = template_add_list(earlier, "values");

	template_add_chars(earlier, "job_no", before.job_no);
	template_add_int(earlier, "revision", before.job.revision);
	template_add_text(earlier, "approved_by", approved_by);
	template_add_text(earlier, "editor", editor);
	template_add_bool(earlier, "is_known", approved_by.p || editor.p);
	template_add_bool(earlier, "is_replacement", is_replacement);
	template_add_bool(earlier, "is_approved_edit",
			  editor.p && !is_replacement && str_eq(editor, approved_by));
	template_add_bool(earlier, "is_same_text", is_same_text);
	passages_put_changes(req, earlier, "text_changes", passages_form_of(view->profile),
			     answer_body(&before.text), answer_body(&view->draft));
	if ((approved_by.p || editor.p) && view->draft.text.p)
		put_gaps(req, earlier, &before, view);
	for (int i = 0; i < values.n; i++)
		put_difference(req, list, &values.item[i]);
}

void earlier_put_loop_changes(struct ui_request *req, const struct job_view *view,
			      bool shows_request)
{
	const struct json *changes = request_query(req, SQL(ui_loop_changes), view->job_no,
						   shows_request ? "true" : "false");

	for (size_t i = 0; i < json_size(changes); i++) {
		const struct json *one = json_item(changes, i);
		struct template_data *item = template_add_item(req->data, "loop_changes");

		passages_put_brief_changes(req, item, "changes", passages_form_of(view->profile),
					   member_str(one, "before"), member_str(one, "after"));
		template_add_json(item, "reasons", json_get(one, "reasons"));
		template_add_json(item, "request", json_get(one, "request"));
	}
}

/* ---- doubts ---- */

/* Loads the other row of @doubt. One that never became a job is read as @view's own row was. */
static bool load_other_row(struct ui_request *req, const struct job_view *view,
			   const struct json *doubt, struct job_view *out)
{
	const struct json *stored = json_get(doubt, "other_job");
	const struct record row = {.value = member_str(doubt, "other_row")};
	const char *sha = member_str(stored, "profile_sha").p;
	struct err unused;

	*out = (struct job_view){.profile = view->profile};
	if (sha) {
		const struct json *version = request_query(req, SQL(ui_profile_version), sha);

		out->profile = version ? profile_read(req->a, json_str(version),
						      &(struct diagnostics){.n = 0})
				       : nullptr;
		return out->profile &&
		       query_load_job(req->a, stored, out->profile, &out->job, &unused);
	}
	if (!row.value.p || job_read(req->a, &row, &out->job, &unused) != DEAD_NONE ||
	    job_bind(req->a, &out->job, out->profile, &unused) != DEAD_NONE)
		return false;
	if (view->job.today.p)
		job_set_today(req->a, &out->job, out->profile, view->job.today);
	return true;
}

static void put_doubt(struct ui_request *req, const struct job_view *view, const struct json *doubt,
		      bool shows_private)
{
	struct job_view other;
	const bool is_known = load_other_row(req, view, doubt, &other);
	const struct differences values =
		is_known ? find_differences(req, &other, view) : (struct differences){.n = 0};
	struct template_data *item = template_add_item(req->data, "doubts");
	struct template_data *list = template_add_list(item, "values");

	template_add_text(item, "reason", member_str(doubt, "reason"));
	template_add_text(item, "cause", member_str(doubt, "cause"));
	template_add_text(item, "other_id", member_str(doubt, "other_id"));
	template_add_text(item, "other_no", member_str(doubt, "other_no"));
	template_add_bool(item, "is_known", is_known);
	for (int i = 0; i < values.n; i++) {
		const struct difference *one = &values.item[i];
		const bool is_hidden = one->is_private && !shows_private;
		struct template_data *value = template_add_object(list, nullptr);

		template_add_text(value, "label", one->label);
		template_add_bool(value, "is_hidden", is_hidden);
		if (!is_hidden) {
			template_add_text(value, "own", one->new);
			template_add_text(value, "other", one->old);
		}
	}
}

bool earlier_put_doubts(struct ui_request *req, const struct job_view *view, bool shows_private)
{
	const struct json *doubts = request_query(req, SQL(ui_doubts), view->job_no);
	const struct json *first = json_get(doubts, "first");

	for (size_t i = 0; i < json_size(first); i++)
		put_doubt(req, view, json_item(first, i), shows_private);
	request_put_json(req, "n_more_doubts", json_get(doubts, "n_more"));
	return json_size(first) > 0;
}
