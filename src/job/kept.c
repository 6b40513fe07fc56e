/*
 * job/kept.c - the stored form of what a revision keeps, and what follows from it.
 */
#include "job/kept.h"

#include "bind.h"

static const char *const cause_names[] = {"rerun",  "row", "from_scratch", "edit", "replace",
					  "review", NULL};
static const char *const plan_names[] = {"write", "review", "critique", "check", NULL};

/* clang-format off */
#define KEPT_TEXT(name) {#name, &as_text, MEMBER(struct kept, name)}
#define KEPT_LIST(name) {#name, &as_text, LIST(struct kept, name.text, name.n)}

static const struct field_row plain_rows[] = {
	{"cause", &as_choice, MEMBER(struct kept, cause), .choices = cause_names},
	KEPT_TEXT(actor), KEPT_TEXT(login),
	{"plan", &as_choice, MEMBER(struct kept, plan), .choices = plan_names},
	KEPT_TEXT(from_no), KEPT_TEXT(verdict_no), KEPT_TEXT(edit_no),
	KEPT_TEXT(approval_no), KEPT_TEXT(approved_by), KEPT_TEXT(approved_login),
	KEPT_LIST(override), {"unread", &as_bool, MEMBER(struct kept, is_unread)},
	{"has_private", &as_bool, MEMBER(struct kept, has_private)},
	{"outdated", &as_bool, MEMBER(struct kept, is_outdated)},
	KEPT_TEXT(seen_no), KEPT_TEXT(sent_by), KEPT_TEXT(review_reason),
	{0},
};

static const struct field_row calculation_rows[] = {
	{"figure", &as_text, MEMBER(struct calculation, figure), .may_be_empty = true},
	{"formula", &as_text, MEMBER(struct calculation, formula), .may_be_empty = true},
	{"age", &as_integer, MEMBER(struct calculation, age), RANGE(0, INT32_MAX)},
	{0},
};

static const struct field_row personal_rows[] = {
	KEPT_LIST(parts),
	{"calculations", &as_map, LIST(struct kept, calculations.item, calculations.n),
	 .rows = calculation_rows},
	KEPT_LIST(derived), KEPT_LIST(confirmed), KEPT_LIST(changed_checks), KEPT_LIST(requests),
	KEPT_TEXT(note), KEPT_TEXT(referral),
	{0},
};
/* clang-format on */

/* Unknown members are ignored, because workers of two versions share jobs during an upgrade. */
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
	struct node *map = node_new(scratch, NODE_MAP, str_c(NULL));

	field_write(scratch, plain_rows, kept, map);
	if (with_personal)
		field_write(scratch, personal_rows, kept, map);

	const struct str json = node_to_json(a, map, SIZE_MAX / 2);

	arena_free(scratch);
	return json;
}

struct str kept_column(struct arena *a, const struct kept *kept)
{
	return kept ? kept_json(a, kept, false) : str_c(NULL);
}

struct str kept_payload(struct arena *a, struct str message, const struct kept *kept)
{
	if (!kept)
		return message;

	const struct str json = kept_json(a, kept, true);

	return message_with_members(a, message, (const char *const[]){KEPT_MEMBER, NULL}, &json);
}

void kept_add_requests(struct arena *a, struct job *job)
{
	const struct texts requests = job->kept->requests;
	struct given_issue *issue = arena_array(a, struct given_issue, requests.n + job->n_issue);

	for (int i = 0; i < requests.n; i++)
		issue[i] = (struct given_issue){STR_OF(""), requests.text[i]};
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
	if (!job->kept || !job->kept->edit_no.p)
		return false;

	struct arena *scratch = arena_new();
	const bool is_clean = str_eq(variables_mask(scratch, job, draft), draft);

	arena_free(scratch);
	return !is_clean || job->kept->has_private;
}

bool kept_excuses(const struct kept *kept, const struct check_result *result)
{
	const struct check *check = result->check;

	if (str_row(check->name, kept->changed_checks.text, kept->changed_checks.n))
		return false;
	if (check_is_hard(result))
		return kept->approval_no.p && check->overridable &&
		       str_row(check->name, kept->override.text, kept->override.n);
	return kept->seen_no.p || kept->sent_by.p;
}
