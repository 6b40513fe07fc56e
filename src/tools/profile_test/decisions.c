/*
 * tools/profile_test/decisions.c - makes test cases from what people have decided in a batch.
 *
 * sql/queries/profile_test.sql finds the decisions that stand. Each one's job is bound to the
 * current profile, on the job's own day. A text that was approved or read as fine is a clean case.
 * A corrected text gets one copy for each corrected passage, in which only that passage is as it
 * was. The corrected text itself is no case, because after Replace nobody has read it.
 *
 * A text with a private value is left out, because a critic would be right to flag a mask.
 */
#include "decisions.h"

#include "base/json/readable.h"
#include "base/os/terminal.h"
#include "base/text/text.h"
#include "core/check/schema.h"
#include "core/check/text/excerpt.h"
#include "core/job/values.h"
#include "core/job/variables.h"
#include "io/db/snapshot.h"
#include "revision/revision.h"
#include "rows.h"
#include "tools/profile_test/profile_test.h"

#include <sys/param.h>

enum {
	IDS_MAX = 5 * TEST_SAMPLE_MAX, /* that are examined; some yield no case */
	PASSAGES_MAX = 10,	       /* of one text; each costs a critique */
};

/* The columns of profile_test_decisions. */
enum { ID, OPINION, IS_REPLACEMENT, CURRENT_TEXT, EDITED_TEXT, DRAFT_BODY, DRAFT_FIELDS, REQUESTS };

struct loader {
	struct context *ctx;
	const struct profile *profile; /* that is being tested */
	struct test_cases cases;
};

struct judged_text {
	struct current_text stored;
	struct str payload;  /* the job's message */
	struct str requests; /* JSON: the changes that reviewers requested in earlier rounds */
	struct answer before, after; /* the same unless it was corrected */
	struct str category;	     /* of its defects; absent unless it was corrected */
};

/* ---- private values ---- */

static void add_secrets(struct job *secrets, const struct job *job, const struct job *now)
{
	for (int i = 0; i < job->n_variable; i++) {
		struct job_variable v = job->variable[i];
		const struct job_variable *same =
			str_row(v.typed.name, now->variable, now->n_variable);

		if (same && !variable_is_private(&v))
			v.declaration = same->declaration;
		if (variable_is_private(&v) && !variable_is_implied(&v))
			secrets->variable[secrets->n_variable++] = v;
	}
}

/* Returns a job that only has variables: all that any revision or the current profile hides. */
static struct job secrets_of(struct arena *a, const struct current_text *stored,
			     const struct job *now)
{
	struct job secrets = {0};
	int n = now->n_variable + stored->job.n_variable;

	for (int i = 0; i < stored->n_earlier; i++)
		n += stored->earlier[i].job->n_variable;
	secrets.variable = arena_array(a, struct job_variable, n);
	add_secrets(&secrets, now, now);
	add_secrets(&secrets, &stored->job, now);
	for (int i = 0; i < stored->n_earlier; i++)
		add_secrets(&secrets, stored->earlier[i].job, now);
	return secrets;
}

/* A short value is usually taken for a coincidence, but not if the text was written from it. */
static bool has_secret(const struct job *secrets, const struct job *writer, struct str text)
{
	for (int i = 0; i < secrets->n_variable; i++) {
		const struct job_variable *v = &secrets->variable[i];

		if (job_spec_variable(&writer->spec, v->typed.name).p &&
		    anchor_has_words(text, v->typed.value))
			return true;
	}
	return variables_occur_in(secrets, text);
}

static bool is_private(struct arena *a, const struct judged_text *text, const struct job *secrets)
{
	const struct job *job = &text->stored.job;
	const struct calculations *all = &text->stored.text.calculations;

	for (int i = 0; i < all->n; i++)
		if (has_secret(secrets, job, all->item[i].figure) ||
		    has_secret(secrets, job, all->item[i].formula))
			return true;
	return text->stored.standing.has_private_value ||
	       has_secret(secrets, job, answer_words(a, text->stored.profile, &text->before)) ||
	       has_secret(secrets, job, answer_words(a, text->stored.profile, &text->after));
}

/* ---- the job ---- */

/* A text may rely on a change that a reviewer has requested, so the critic gets those as
 * constraints, as it did in the job. Returns the JSON array. */
static struct str constraints_of(struct arena *a, const struct judged_text *text,
				 const struct job *secrets)
{
	const struct job *job = &text->stored.job;
	struct json *requests = json_or_null(text->requests);
	struct buf json = BUF(4 * MESSAGE_BYTES_MAX);
	struct json_out o = {.buf = &json};

	json_open(&o, nullptr, '[');
	for (int i = 0; i < job->spec.n_constraint; i++)
		json_put_str(&o, nullptr, variables_mask(a, secrets, job->spec.constraint[i]));
	for (int i = 0; job->kept && i < job->kept->change_requests.n; i++)
		json_put_str(&o, nullptr,
			     variables_mask(a, secrets, job->kept->change_requests.text[i]));
	for (size_t i = 0; i < json_size(requests); i++)
		json_put_str(&o, nullptr,
			     variables_mask(a, secrets, json_str(json_item(requests, i))));
	json_close(&o, ']');
	json_free(requests);
	return arena_take(a, &json);
}

static bool is_readable(const struct judged_text *text)
{
	for (int i = 0; i < text->stored.n_earlier; i++)
		if (!text->stored.earlier[i].job) /* it may have had any private value */
			return false;
	return text->stored.profile && text->before.text.p && text->after.text.p;
}

/* Sets the job of *out under the profile that is being tested. */
static bool bind_job(struct arena *a, const struct loader *loader, const struct judged_text *text,
		     struct critic_test_case *out, struct err *err)
{
	static const char *const keys[] = {"profile", "limits", KEPT_MEMBER, nullptr};
	const struct str values[] = {json_quote(a, loader->profile->name), str_c(nullptr),
				     str_c(nullptr)};
	const struct job_defaults defaults = {
		.today = text->stored.job.today, .is_reread = true, .is_test_case = true};
	const struct str message = message_with_members(a, text->payload, keys, values);
	struct job_line line;

	if (job_line_read(a, loader->ctx->profiles, &defaults, message, &line, err) != DEAD_NONE)
		return false;

	const struct str exposed = variables_exposed(&text->stored.job, &line.job);
	const struct job secrets = secrets_of(a, &text->stored, &line.job);
	const struct str constraints = constraints_of(a, text, &secrets);

	if (exposed.p)
		return ERR_SET(err, false,
			       "%s was submitted as private, but the critic would now see it",
			       exposed.p);
	if (is_private(a, text, &secrets))
		return ERR_SET(err, false, "its text has a private value");
	line.job.payload = message_with_members(
		a, line.job.payload, (const char *const[]){"constraints", nullptr}, &constraints);
	return test_strip_job(loader->ctx->a, loader->ctx->profiles, &line, out, err);
}

/* ---- the texts ---- */

static bool has_fields_of(const struct profile *profile, const struct answer *text)
{
	int n;
	const struct str *name = profile_parts(profile, &n);
	const struct json_node *root = fields_root(text->field, text->n_field);

	if (profile->schema || root)
		return profile->schema && root && schema_accepts(profile->schema, root);
	for (int i = 0; i < n; i++)
		if (answer_part(text, name[i]).n == 0)
			return false;
	return (profile->n_field > 0) == (text->n_field > 0);
}

/* Returns the text as people left it, with its formulas as critic-test.yaml would have them. */
static struct draft draft_of(const struct loader *loader, const struct judged_text *text)
{
	struct arena *a = loader->ctx->a;
	const struct calculations *stored = &text->stored.text.calculations;
	struct calculation *item = arena_array(a, struct calculation, stored->n);
	struct draft draft = test_copy_draft(a, loader->profile, &text->after);

	for (int i = 0; i < stored->n; i++)
		item[i] = (struct calculation){arena_str(a, stored->item[i].figure),
					       arena_str(a, stored->item[i].formula), .age = 1};
	draft.calculations = (struct calculations){stored->n > 0, item, .n = stored->n};
	return draft;
}

/* The place of a correction in the two versions of a field. */
struct correction {
	struct span before, after;
};

/* Changes of spacing are none, and those in one sentence are one. Returns *n of them in @a. */
static struct correction *find_corrections(struct arena *a, struct str before, struct str after,
					   int *n)
{
	int n_run;
	const struct diff *run = diff_phrases(a, before, after, &n_run);
	struct correction *found = arena_array(a, struct correction, n_run);
	struct span old = {0}, new = {0};
	int64_t sentence_end = 0;

	*n = 0;
	for (int i = 0; i < n_run; i++) {
		old.n += run[i].kind == DIFF_INSERTED ? 0 : (int64_t)run[i].text.n;
		new.n += run[i].kind == DIFF_DELETED ? 0 : (int64_t)run[i].text.n;
		if (run[i].kind == DIFF_DELETED && i + 1 < n_run &&
		    run[i + 1].kind == DIFF_INSERTED)
			continue;
		if (!str_eq(text_normalize(a, span_text(before, old)),
			    text_normalize(a, span_text(after, new)))) {
			if (old.at >= sentence_end)
				found[(*n)++] = (struct correction){old, new};

			struct correction *last = &found[*n - 1];

			last->before = span_between(last->before.at, span_end(old));
			last->after = span_between(last->after.at, span_end(new));
			sentence_end = span_end(anchor_sentence(before, old));
		}
		old = (struct span){span_end(old), 0};
		new = (struct span){span_end(new), 0};
	}
	return found;
}

/* Puts the words @wrong back at @place in a field of *copy. An edit applies to the first occurrence
 * of its quote, so the quote is the whole field if the sentence also occurs earlier. */
static bool undo_correction(const struct loader *loader, struct critic_test_case *copy,
			    struct span field, struct span place, struct str wrong)
{
	const struct str text = span_text(copy->draft.text, field);
	const struct span sentence = anchor_sentence(text, place);
	struct span quote =
		span_between(MIN(sentence.at, place.at), MAX(span_end(sentence), span_end(place)));

	if (!sentence.n ||
	    str_find(copy->draft.text, span_text(text, quote), 0) != field.at + quote.at)
		quote = span_of(text, text);

	const struct str head = span_text(text, span_between(quote.at, place.at));
	const struct str tail = span_text(text, span_between(span_end(place), span_end(quote)));

	copy->old = span_text(text, quote);
	copy->new = arena_printf(loader->ctx->a, "%.*s%.*s%.*s", STR_ARG(head), STR_ARG(wrong),
				 STR_ARG(tail));
	return critic_test_seed(loader->ctx->a, loader->profile, &copy->draft, copy->old,
				copy->new);
}

/* Returns the JSON of the parent of a @change with only that change undone. */
static struct str parent_before(struct arena *a, const struct json_change *change)
{
	const struct json_node *parent = change->parent, *old = change->before, *child = parent + 1;
	struct buf json = BUF(SIZE_MAX / 2);
	struct json_out o = {.buf = &json};

	json_open(&o, nullptr, parent->json.p[0]);
	for (int i = 0; i <= parent->n_child; i++) {
		if (old && i == change->index)
			json_put_raw(&o, old->key.p, old->json);
		if (i < parent->n_child && child != change->after)
			json_put_raw(&o, child->key.p, child->json);
		child += i < parent->n_child ? child->size : 0;
	}
	json_close(&o, parent->json.p[parent->json.n - 1]);
	return arena_take(a, &json);
}

/* The edit names a scalar by its path. Any other edit replaces the whole JSON. */
static bool undo_change(const struct loader *loader, struct critic_test_case *copy,
			const struct json_change *change)
{
	struct arena *a = loader->ctx->a;
	const struct json_node *old = change->before, *new = change->after;
	const struct str whole = draft_body(&copy->draft);

	if (!change->parent) {
		copy->old = whole;
		copy->new = arena_str(a, old->json);
	} else if (old && new && new->text.n > 0 && old->text.n > 0 &&
		   (old->kind == JSON_STRING) == (new->kind == JSON_STRING)) {
		copy->old = arena_printf(a, "%s: %.*s", new->path.p, STR_ARG(new->text));
		copy->new = arena_printf(a, "%s: %.*s", new->path.p, STR_ARG(old->text));
	} else {
		const struct span place = span_of(whole, change->parent->json);

		copy->old = whole;
		copy->new = arena_printf(a, "%.*s%s%s", (int)place.at, whole.p,
					 parent_before(a, change).p, whole.p + span_end(place));
	}
	return critic_test_seed(a, loader->profile, &copy->draft, copy->old, copy->new) &&
	       critic_test_fits(loader->profile, &copy->draft);
}

/* Writes up to PASSAGES_MAX copies of @corrected to @copy, and returns their number. */
static int make_copies(struct arena *a, const struct loader *loader, const struct judged_text *text,
		       const struct critic_test_case *corrected, struct critic_test_case *copy)
{
	int n_part, n_found, n = 0;
	const struct str *name = profile_parts(loader->profile, &n_part);
	struct critic_test_case blank = *corrected;

	blank.category = text->category;
	blank.is_generated = true;
	if (loader->profile->schema) {
		const struct draft before = test_copy_draft(a, loader->profile, &text->before);
		const struct json_change *change =
			json_changes(a, draft_root(&before), draft_root(&blank.draft), &n_found);

		for (int k = 0; k < n_found && n < PASSAGES_MAX; k++) {
			copy[n] = blank;
			n += undo_change(loader, &copy[n], &change[k]);
		}
		return n;
	}
	for (int i = 0; i < n_part; i++) {
		const struct span field = draft_part(&corrected->draft, i);
		const struct str before = answer_part(&text->before, name[i]);
		const struct correction *found = find_corrections(
			a, before, span_text(corrected->draft.text, field), &n_found);

		for (int k = 0; k < n_found && n < PASSAGES_MAX; k++) {
			copy[n] = blank;
			if (undo_correction(loader, &copy[n], field, found[k].after,
					    span_text(before, found[k].before)))
				n++;
		}
	}
	return n;
}

/* ---- the decisions ---- */

/* An edit in a review is stored with its decision. Any other makes a revision that keeps it. */
static struct judged_text read_text(struct arena *a, struct profiles *profiles,
				    const struct pg_rows *rows, int i)
{
	const struct str current = pg_text(rows, i, CURRENT_TEXT),
			 edited = pg_text(rows, i, EDITED_TEXT);
	struct json *json = json_or_null(current);
	struct judged_text text = {
		.stored = current_text_read(a, profiles, current),
		.payload = arena_str(a, member_str(json_get(json, "job"), "payload")),
		.requests = pg_text(rows, i, REQUESTS)};

	json_free(json);
	text.before = text.after = text.stored.text;
	if (!text.stored.profile || !str_is(pg_text(rows, i, OPINION), "corrected"))
		return text;
	text.category = str_c(pg_bool(rows, i, IS_REPLACEMENT) ? "replaced" : "edited");
	if (edited.p) {
		text.before = current_text_read(a, profiles, edited).text;
		text.after = kept_text(a, text.stored.job.kept, text.stored.profile);
	} else {
		text.before = decision_stored_text(a, pg_text(rows, i, DRAFT_BODY),
						   pg_text(rows, i, DRAFT_FIELDS));
	}
	return text;
}

/* Adds the cases of row @i, or says why it has none. @a is scratch. */
static bool add_cases(struct arena *a, struct loader *loader, const struct pg_rows *rows, int i,
		      struct err *err)
{
	const struct judged_text text = read_text(a, loader->ctx->profiles, rows, i);
	struct critic_test_case *clean = &loader->cases.text[loader->cases.n_text];

	*clean = (struct critic_test_case){
		.location = arena_str(loader->ctx->a, pg_text(rows, i, ID)).p,
		.clean = loader->cases.n_text};
	while (!str_is(pg_text(rows, i, OPINION), case_decision_names[clean->decision]))
		clean->decision++;
	if (!is_readable(&text))
		return ERR_SET(err, false, "one of its revisions was pruned or cannot be read");
	if (!has_fields_of(loader->profile, &text.after))
		return ERR_SET(err, false,
			       loader->profile->schema
				       ? "it does not fit the profile's output_schema"
				       : "the profile now has other fields");
	if (!bind_job(a, loader, &text, clean, err))
		return false;
	clean->draft = draft_of(loader, &text);

	const int n_copies = text.category.p ? make_copies(a, loader, &text, clean, clean + 1) : 0;

	if (text.category.p && n_copies == 0)
		return ERR_SET(err, false,
			       loader->profile->schema
				       ? "its edit changed nothing that the schema allowed"
				       : "its edit changed only spacing or fixed text");
	loader->cases.n_text += 1 + n_copies;
	loader->cases.n_clean++;
	return true;
}

static void add_id(struct loader *loader, struct test_decisions *decisions, struct str first_key,
		   int64_t n_wanted)
{
	const struct pg_rows *rows =
		context_loop_rows(loader->ctx, SQL(profile_test_decisions), first_key.p,
				  decisions->batch, decisions->profile);

	for (int i = 0; i < pg_n(rows); i++) {
		decisions->has_more = loader->cases.n_clean == n_wanted;
		if (decisions->has_more)
			return;

		struct arena *scratch = arena_new();
		struct err why;

		if (!add_cases(scratch, loader, rows, i, &why) && decisions->n_left_out++ == 0)
			decisions->left_out = arena_printf(loader->ctx->a, "%s: %s",
							   pg_text(rows, i, ID).p, why.text);
		arena_free(scratch);
	}
}

[[noreturn]] static void die_without_cases(struct context *ctx)
{
	context_fail(
		ctx, EXIT_DATA,
		"--batch: nobody has approved, corrected or read as fine a text of this batch, "
		"apart from standard texts and erased jobs; use --from FILE until then");
}

struct test_cases test_load_decisions(struct context *ctx, const struct profile *profile,
				      struct test_decisions *decisions, int64_t n_wanted)
{
	struct loader loader = {.ctx = ctx, .profile = profile};
	const struct json *ids = decisions->ids;

	loader.cases.text =
		arena_array(ctx->a, struct critic_test_case, (1 + PASSAGES_MAX) * n_wanted);
	context_check(ctx, snapshot_begin(ctx->pg, &ctx->err));
	for (size_t i = 0; i < json_size(ids) && !decisions->has_more; i++)
		add_id(&loader, decisions, json_str(json_item(ids, i)), n_wanted);
	context_check(ctx, snapshot_end(ctx->pg, &ctx->err));
	if (loader.cases.n_text == 0 && decisions->n_left_out)
		context_fail(ctx, EXIT_DATA, "--batch: no text can be used (%s)",
			     decisions->left_out.p);
	if (loader.cases.n_text == 0)
		die_without_cases(ctx);
	return loader.cases;
}

struct test_decisions test_find_decisions(struct context *ctx, const char *batch,
					  const char *profile)
{
	struct buf names = BUF(TERMINAL_BYTES_MAX);

	ctx->activity = ACTIVITY_READ;
	context_check(ctx, snapshot_begin(context_connect(ctx), &ctx->err));

	const struct json *found =
		context_query(ctx, SQL(profile_test_ids), batch, arena_int(ctx->a, IDS_MAX).p);
	const struct json *all = json_get(found, "profiles");

	context_check(ctx, snapshot_end(ctx->pg, &ctx->err));
	if (!member_bool(found, "is_known"))
		context_fail(ctx, EXIT_DATA,
			     "--batch: no batch has this name; see `draftmill batch`");
	if (json_size(all) == 0)
		die_without_cases(ctx);
	for (size_t i = 0; i < json_size(all); i++) {
		const struct str name = member_str(json_item(all, i), "name");

		if (json_size(all) == 1 || str_eq(name, str_c(profile)))
			return (struct test_decisions){batch, name.p,
						       .ids = json_get(json_item(all, i), "ids")};
	}
	for (size_t i = 0; i < json_size(all); i++)
		buf_printf(&names, "%s%s", i ? ", " : "", member_str(json_item(all, i), "name").p);
	context_fail(ctx, EXIT_USAGE, "--batch: name one of the batch's profiles: %s",
		     arena_take(ctx->a, &names).p);
}
