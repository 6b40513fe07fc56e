/*
 * core/job/kept.c - the stored form of what a revision keeps, and what follows from it.
 *
 * The two tables map struct kept to JSON. The job's payload gets both, and the column job.kept only
 * the first, which outlasts an erasure. A worker reads the payload back, and the loop then asks the
 * functions at the end for its first draft, and whether a model may see that draft.
 */
#include "core/job/kept.h"

#include "bind.h"
#include "core/job/excerpts.h"

static const char *const cause_names[] = {"rerun",   "row",    "from_scratch", "edit",
					  "replace", "review", nullptr};
static const char *const plan_names[] = {"write", "review", "critique", "check", nullptr};

/* A job number is a JSON string, because many parsers would round it. */
static bool read_job_no(struct field_reader *r, const struct field_row *row,
			const struct node *node, void *member)
{
	return str_to_int(node->text, 1, INT64_MAX, member);
}

static struct node *write_job_no(struct arena *a, const struct field_row *row, const void *member)
{
	const int64_t job_no = *(const int64_t *)member;

	return job_no ? node_new(a, NODE_STRING, arena_int(a, job_no)) : nullptr;
}

static const struct field_type as_number_of_job = {"string", NODE_STRING, .read = read_job_no,
						   .write = write_job_no};

/* The keys are stored, and v_kept makes them public, so they stay when a member is renamed. */
/* clang-format off */
#define KEPT_JOB(key, name)  {key, &as_number_of_job, MEMBER(struct kept, name)}
#define KEPT_FLAG(key, name) {key, &as_bool, MEMBER(struct kept, name)}
#define KEPT_TEXT(key, name) {key, &as_text, MEMBER(struct kept, name)}
#define KEPT_LIST(key, name) {key, &as_text, LIST(struct kept, name.text, name.n)}

static const struct field_row plain_rows[] = {
	{"cause", &as_choice, MEMBER(struct kept, cause), .choices = cause_names},
	KEPT_TEXT("actor", actor),
	KEPT_TEXT("login", login),
	{"plan", &as_choice, MEMBER(struct kept, plan), .choices = plan_names},
	KEPT_JOB("from_no", from_no),
	KEPT_JOB("verdict_no", verdict_no),
	KEPT_JOB("edit_no", edit_no),
	KEPT_JOB("approval_no", approval.job_no),
	KEPT_TEXT("approved_by", approval.reviewer),
	KEPT_TEXT("approved_login", approval.login),
	KEPT_LIST("override", approval.override),
	KEPT_FLAG("unread", approval.is_replacement),
	KEPT_LIST("fixed_text_reruns", approval.reruns),
	KEPT_FLAG("fully_compared", approval.is_compared),
	KEPT_FLAG("has_private", has_private_value),
	KEPT_FLAG("outdated", is_edit_outdated),
	KEPT_FLAG("open_objection", has_open_objection),
	KEPT_JOB("seen_no", last_decision_no),
	KEPT_TEXT("sent_by", sent_to_review_by),
	KEPT_TEXT("review_reason", review_reason),
	{0},
};

static const struct field_row calculation_rows[] = {
	{"figure", &as_text, MEMBER(struct calculation, figure), .may_be_empty = true},
	{"formula", &as_text, MEMBER(struct calculation, formula), .may_be_empty = true},
	{"age", &as_integer, MEMBER(struct calculation, age), RANGE(0, INT32_MAX)},
	{0},
};

static const struct field_row personal_rows[] = {
	KEPT_LIST("parts", parts),
	{"calculations", &as_map, LIST(struct kept, calculations.item, calculations.n),
	 .rows = calculation_rows},
	KEPT_LIST("proofs", calculations.proofs),
	KEPT_LIST("derived", derived_figures),
	KEPT_LIST("confirmed", confirmed_figures),
	KEPT_LIST("changed_checks", changed_checks),
	KEPT_LIST("requests", change_requests),
	KEPT_TEXT("note", review_note),
	KEPT_TEXT("referral", referral),
	KEPT_TEXT("excerpts", excerpts),
	{0},
};
/* clang-format on */

/* Unknown members are ignored, because stored jobs have some that are no longer used. */
static bool read_kept(struct field_reader *r, const struct field_row *row, const struct node *node,
		      void *member)
{
	struct kept *kept = arena_alloc(r->a, sizeof(*kept));

	*(const struct kept **)member = kept;
	return field_read_known(r, plain_rows, node, kept) &&
	       field_read_known(r, personal_rows, node, kept);
}

const struct field_type as_kept = {"map", NODE_MAP, .read = read_kept};

static struct str kept_json(struct arena *a, const struct kept *kept, bool with_personal)
{
	struct arena *scratch = arena_new();
	struct node *map = node_new(scratch, NODE_MAP, str_c(nullptr));

	field_write(scratch, plain_rows, kept, map);
	if (with_personal)
		field_write(scratch, personal_rows, kept, map);

	const struct str json = node_to_json(a, map, SIZE_MAX / 2);

	arena_free(scratch);
	return json;
}

struct str kept_column(struct arena *a, const struct kept *kept)
{
	return kept ? kept_json(a, kept, false) : str_c(nullptr);
}

struct str kept_payload(struct arena *a, struct str message, const struct kept *kept)
{
	if (!kept)
		return message;

	const struct str json = kept_json(a, kept, true);

	return message_with_members(a, message, (const char *const[]){KEPT_MEMBER, nullptr}, &json);
}

void kept_add_requests(struct arena *a, struct job *job)
{
	const struct texts requests = job->kept->change_requests;
	struct given_issue *issue = arena_array(a, struct given_issue, requests.n + job->n_issue);

	for (int i = 0; i < requests.n; i++)
		issue[i] = (struct given_issue){.snippet = STR(""), .suggestion = requests.text[i]};
	for (int i = 0; i < job->n_issue; i++)
		issue[requests.n + i] = job->issue[i];
	job->issue = issue;
	job->n_issue += requests.n;
}

bool kept_attach(struct arena *a, struct job *job, const struct kept *kept)
{
	struct arena *scratch = arena_new();
	const struct record stored = {.value = kept_payload(scratch, job->payload, kept)};
	struct message message;
	struct err unused;
	const bool fits = message_read(scratch, &stored, &message, &unused) == DEAD_NONE;

	json_free(message.doc);
	arena_free(scratch);
	if (fits) {
		job->kept = kept;
		kept_add_requests(a, job);
		excerpts_restore(a, &job->spec, kept->excerpts);
	}
	return fits;
}

bool kept_has_text(const struct job *job)
{
	return job->kept && job->kept->plan != PLAN_write && job->round == 0;
}

struct answer kept_text(struct arena *a, const struct kept *kept, const struct profile *profile)
{
	struct str part[FIELDS_MAX];
	struct answer text;

	for (int i = 0; i < FIELDS_MAX; i++)
		part[i] = i < kept->parts.n ? kept->parts.text[i] : STR_OF("");
	answer_join(a, profile, part, &text);
	text.calculations = kept->calculations;
	return text;
}

bool kept_is_private(const struct job *job, struct str draft)
{
	const bool is_edited = job->kept && job->kept->edit_no;

	return (is_edited && job->kept->has_private_value) ||
	       ((is_edited || job->round) && variables_occur_in(job, draft));
}
