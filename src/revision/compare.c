/*
 * revision/compare.c - finds what differs between two revisions: their values, rules and fields.
 *
 * Other values make a text outdated, other rules void its verdict, and other fields may leave it
 * without a place. Each comparison leaves out what cannot matter, so such a change costs no call.
 */
#include "private.h"

#include "core/check/schema.h"
#include "core/job/content.h"
#include "core/job/email.h"
#include "core/job/output.h"
#include "core/job/values.h"
#include "core/job/variables.h"
#include "io/config/profile.h"

#include <stdlib.h>

/* ---- values ---- */

static void add_texts(struct digest *digest, const struct str *text, int n)
{
	digest_int(digest, n);
	for (int i = 0; i < n; i++)
		digest_bytes(digest, text[i]);
}

/* Hashes all that the job itself gives to a model. Its variables may come in any order. */
static struct str visible_values(struct arena *a, struct revision revision)
{
	const struct job *job = revision.job;
	const struct job_spec *spec = &job->spec;
	const int n_variable = spec->n_variable - (job->today_variable != nullptr); /* it is last */
	struct digest *digest = digest_begin("draftmill/visible/1");
	struct variable *sorted = arena_array(a, struct variable, n_variable);
	uint8_t *sha = arena_alloc(a, SHA_BYTES);

	digest_bytes(digest,
		     spec->task.p == revision.profile->task.p ? str_c(nullptr) : spec->task);
	digest_bytes(digest, spec->locale.p ? spec->locale : STR_OF("en"));
	add_texts(digest, spec->constraint, spec->n_constraint);
	for (int i = 0; i < spec->n_source; i++) {
		const struct source *s = &spec->sources[i];
		const struct str text = content_without_pages(a, s->text);

		add_texts(digest, (struct str[]){s->id, text, s->title}, s->title.n ? 3 : 2);
		digest_int(digest, source_first_page(s));
	}
	for (int i = 0; i < job->n_draft_part; i++)
		add_texts(digest, &job->draft[i].value, 1);
	for (int i = job->kept ? job->kept->change_requests.n : 0; i < job->n_issue; i++)
		add_texts(digest, (struct str[]){job->issue[i].snippet, job->issue[i].suggestion},
			  2);
	digest_null(digest);
	for (int i = 0; i < n_variable; i++)
		sorted[i] = spec->variable[i];
	qsort(sorted, (size_t)n_variable, sizeof(*sorted), str_order);
	for (int i = 0; i < n_variable; i++)
		add_texts(digest, (struct str[]){sorted[i].name, sorted[i].value}, 2);
	digest_end(digest, sha);
	return (struct str){(const char *)sha, SHA_BYTES};
}

bool has_same_visible_values(struct arena *a, struct revision before, struct revision later)
{
	return str_eq(visible_values(a, before), visible_values(a, later));
}

/* ---- outputs ---- */

/* Returns the absent string if the @output makes no email. */
static struct str html_of(struct arena *a, struct revision revision, const struct answer *output)
{
	struct email email;
	struct err unused;

	if (!revision.profile->send ||
	    !email_compose(a, revision.profile, revision.job, output, &email, &unused))
		return str_c(nullptr);
	return email.html;
}

bool has_same_output(struct arena *a, struct revision before, struct revision later)
{
	const struct answer old = output_render(a, before.profile, before.job, &before.text);
	const struct answer new = output_render(a, later.profile, later.job, &later.text);

	return str_eq(answer_body(&old), answer_body(&new)) &&
	       str_eq(html_of(a, before, &old), html_of(a, later, &new));
}

/* ---- rules ---- */

bool is_same_version(const struct profile *before, const struct profile *later)
{
	return memcmp(before->own_sha, later->own_sha, SHA_BYTES) == 0;
}

/* The rest of a schema is enforced like a check, so only these can change the critic's verdict. */
static struct str schema_descriptions(struct arena *a, const struct schema *schema)
{
	struct buf all = BUF(SIZE_MAX / 2);
	struct json_tree tree;

	if (!schema || !json_tree_read(a, schema->json, &tree, &(struct err){0}))
		return schema ? schema->json : STR_OF("");
	for (const struct json_node *node = tree.root; node < tree.root + tree.root->size; node++)
		if (str_is(node->key, "description") && node->kind == JSON_STRING)
			buf_printf(&all, "%s %.*s\n", node->path.p, STR_ARG(node->json));
	return arena_take(a, &all);
}

bool has_same_critique_rules(const struct profile *before, const struct profile *later)
{
	struct arena *a = arena_new();
	const bool is_same = memcmp(before->critique_sha, later->critique_sha, SHA_BYTES) == 0 &&
			     str_eq(schema_descriptions(a, before->schema),
				    schema_descriptions(a, later->schema));

	arena_free(a);
	return is_same;
}

static struct str check_json(struct arena *a, const struct check *check)
{
	return node_to_json(a, as_check.write(a, &(struct field_row){.rows = check_rows}, check),
			    SIZE_MAX / 2);
}

struct texts changed_checks(struct arena *a, struct revision before, struct revision later)
{
	struct arena *scratch = arena_new();
	const struct profile *profile = later.profile;
	const struct job_spec *old = &before.job->spec, *own = &later.job->spec;
	const int n_check = profile->n_check + own->n_check;
	struct str *name = arena_array(a, struct str, n_check);
	int n = 0;

	for (int i = 0; i < n_check; i++) {
		const bool is_own = i >= profile->n_check;
		const struct check *check =
			is_own ? &own->check[i - profile->n_check] : &profile->check[i];
		const struct check *earlier =
			is_own ? str_row(check->name, old->check, old->n_check)
			       : str_row(check->name, before.profile->check,
					 before.profile->n_check);

		if (!earlier || !str_eq(check_json(scratch, earlier), check_json(scratch, check)))
			name[n++] = check->name;
	}
	arena_free(scratch);
	return (struct texts){name, n};
}

/* ---- fields ---- */

static bool prints_private(const struct current_text *before, struct str field)
{
	const struct job *job = &before->job;

	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable; v++)
		if (variable_is_private(v) &&
		    template_prints(output_template(before->profile, job, field), job, v))
			return true;
	return false;
}

/* Fields are the same as an object of strings. Any other text cannot change its kind. */
static struct answer typed_text_for(struct arena *a, const struct answer *text,
				    const struct profile *profile)
{
	const struct json_node *root = fields_root(text->field, text->n_field);
	struct str part[FIELDS_MAX];

	if (root && profile->schema)
		return answer_of_json(a, profile->schema, root->json);
	if (!root) {
		struct buf json = BUF(SIZE_MAX / 2);
		struct json_out o = {.buf = &json};

		json_open(&o, nullptr, '{');
		for (const struct field *f = text->field; f < text->field + text->n_field; f++)
			json_put_pair(&o, f->name, field_text(f, text->text));
		json_close(&o, '}');

		const struct answer typed =
			answer_of_json(a, profile->schema, arena_take(a, &json));
		const bool fits =
			text->n_field && schema_accepts(profile->schema, typed.field->node);

		return fits ? typed : (struct answer){0};
	}
	if (!profile->n_field || root->n_child != profile->n_field)
		return (struct answer){0};
	for (int i = 0; i < profile->n_field; i++) {
		const struct json_node *member = json_node_get(root, profile->field[i]);

		if (!member || member->kind != JSON_STRING || !str_trim(member->text).n)
			return (struct answer){0};
		part[i] = member->text;
	}
	return answer_of_fields(a, profile->field, profile->n_field, part);
}

struct current_text with_fields_of(struct arena *a, const struct current_text *before,
				   const struct profile *profile)
{
	struct current_text out = *before, none = *before;
	int n, n_old, n_placed = 0; /* the old parts that have a place in @profile */

	none.text = (struct answer){0};
	if (!before->text.text.p)
		return none;
	if (profile->schema || before->profile->schema) {
		out.text = typed_text_for(a, &before->text, profile);
		out.text.calculations = before->text.calculations;
		out.standing.parts = answer_split(a, profile, &out.text);
		return out.text.text.p ? out : none;
	}
	const struct str *name = profile_parts(profile, &n);
	const struct str *old = profile_parts(before->profile, &n_old);
	struct str *part = arena_array(a, struct str, n);
	/* With a fixed subject, the only text of a profile without fields is called the body. */
	const bool is_only_text =
		n == 1 && n_old == 1 && !(profile->n_field && before->profile->n_field);

	for (int i = 0; i < n; i++) {
		if (is_only_text || str_row(name[i], old, n_old)) {
			part[i] = answer_part(&before->text, is_only_text ? old[0] : name[i]);
			n_placed++;
			continue;
		}
		if (!profile_fixes(before->profile, name[i])) /* a new field, which has no text */
			return none;
		part[i] = output_frame(a, before->profile, &before->job, name[i]).after;
		out.standing.has_private_value |= prints_private(before, name[i]);
		/* Only an edited text can be kept from the models. */
		if (!part[i].n || (out.standing.has_private_value && !out.standing.edit_no))
			return none;
	}
	for (int i = 0; i < n_old; i++) /* the template takes the place of a fixed field */
		n_placed += !is_only_text && profile_fixes(profile, old[i]);
	out.standing.parts = (struct texts){part, n};
	answer_join(a, profile, part, &out.text);
	out.text.calculations = before->text.calculations;
	return n_placed == n_old ? out : none;
}
