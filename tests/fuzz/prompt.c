/*
 * tests/fuzz/prompt.c - all text from a job, a draft or a model stays inside the prompt's fences,
 * and none of it can forge a fence.
 */
#include "../lib/fuzz.h"
#include "../lib/loop_case.h"

#include "core/loop/prompt.h"
#include "core/loop/refine/repair.h"

enum { CALL_NO = 3, ITEMS_MAX = 3 };
enum { N_TEMPLATES = N_LANGUAGES * (N_ROLES + 1) }; /* one for each role, and one for repairs */

static struct arena *kept; /* shared by all rounds */
static struct profile profile;
static struct str templates[N_TEMPLATES];

static struct str nonce_of(struct fuzz *f, const struct job *job, int call_no)
{
	const struct nonce nonce = format_nonce(job, call_no);

	return arena_str(f->a, str_c(nonce.text));
}

/* Fences and delimiters with the nonces of earlier calls, template variables, and Unicode. */
static struct str material(struct fuzz *f, const struct job *job)
{
	struct str s = fuzz_unicode(f, 8), nonce = nonce_of(f, job, fuzz_draw(f, CALL_NO));
	const struct str fence[] = {
		nonce,
		arena_printf(f->a, "\n%s>>>\n", nonce.p),
		arena_printf(f->a, "<<<%s\n", nonce.p),
		arena_printf(f->a, "</1-%s>", nonce.p),
		STR("{{draft}}"),
		STR("\n--- user ---\n"),
		fuzz_token(f),
	};

	for (int i = fuzz_draw(f, 3); i > 0; i--)
		s = fuzz_splice(f, s, SIZE_MAX, 0, FUZZ_PICK(f, fence));
	return text_to_utf8(f->a, s);
}

/* All untrusted text of a prompt. */
struct world {
	struct variable variable[ITEMS_MAX];
	struct source source[ITEMS_MAX];
	struct str constraint[ITEMS_MAX];
	struct check check[ITEMS_MAX];
	struct check_result result[ITEMS_MAX];
	struct issue issue[ITEMS_MAX];
	struct span span; /* of the failed checks */
	struct job job;
	struct draft draft;
	struct call call;
	struct model model;
	int n_issue;
	bool needs_data; /* of the failed checks */
	bool has_span;	 /* the issues have spans, so the refiner returns edits */
};

/* An empty rule would be omitted, and its fence too. */
static struct check_message rule(struct arena *a, const void *args,
				 const struct rule_context *context)
{
	return CHECK_MESSAGE(
		a, MSG_rule_regex,
		{"describe",
		 .text = arena_printf(a, "Say %.*s", STR_ARG(*(const struct str *)args))});
}

static const struct check_type quoting = {.name = "quoting", .rule = rule};

/*
 * Returns random material, or a fixed word for the bland world. The two worlds' prompts must match
 * outside the fences.
 */
static struct str piece(struct fuzz *f, const struct job *job, bool bland)
{
	return bland ? STR_OF("x") : material(f, job);
}

static void fill(struct fuzz *f, struct world *w, bool bland)
{
	struct job *j = &w->job;

	for (int i = 0; i < ITEMS_MAX; i++) {
		struct str *args = arena_alloc(f->a, sizeof(*args));
		*args = piece(f, j, bland);
		w->variable[i] = (struct variable){piece(f, j, bland), .value = piece(f, j, bland)};
		w->source[i] = (struct source){piece(f, j, bland), piece(f, j, bland),
					       .title = piece(f, j, bland)};
		w->constraint[i] = piece(f, j, bland);
		w->check[i] = (struct check){.name = STR("c"),
					     .type = &quoting,
					     .args = args,
					     .severity = 4,
					     .hard = true};
		w->result[i] = (struct check_result){.check = &w->check[i],
						     .status = i == 1 ? CHECK_PASSED : CHECK_FAILED,
						     .detail = piece(f, j, bland),
						     .needs_data = w->needs_data,
						     .at = -1};
		w->result[i].instruction = piece(f, j, bland);
		w->issue[i] = (struct issue){.category = piece(f, j, bland),
					     .snippet = piece(f, j, bland),
					     .suggestion = piece(f, j, bland),
					     .source = piece(f, j, bland),
					     .severity = 3,
					     .at = -1};
	}
	j->spec.variable = w->variable;
	j->spec.sources = w->source;
	j->spec.constraint = w->constraint;
	j->spec.check = w->check;
	w->draft.result = w->result;
	for (int i = 0; i < N_DEFECTS; i++)
		w->call.defects.detail[i] = piece(f, j, bland);
	if (j->spec.task.p)
		j->spec.task = piece(f, j, bland);
	w->draft.text = arena_printf(f->a, "x%s", arena_str(f->a, piece(f, j, bland)).p);
	w->span = span_of(w->draft.text, w->draft.text);
	for (int i = 0; w->has_span && i < ITEMS_MAX; i++) {
		w->result[i].at = 0;
		w->result[i].n = w->span.n;
		w->result[i].local = true;
		w->result[i].span = &w->span;
		w->result[i].n_span = 1;
		w->issue[i].at = 0;
		w->issue[i].n = (int64_t)w->draft.text.n;
	}
}

/* Picks the world's parts at random. */
static void shape(struct fuzz *f, struct world *w)
{
	*w = (struct world){0};
	for (size_t i = 0; i < sizeof(w->job.salt); i++)
		w->job.salt[i] = (uint8_t)fuzz_draw(f, 256);
	w->job.spec.language = (enum language)fuzz_draw(f, N_LANGUAGES);
	w->job.spec.n_variable = fuzz_draw(f, ITEMS_MAX + 1);
	w->job.spec.n_source = fuzz_draw(f, ITEMS_MAX + 1);
	w->job.spec.n_constraint = fuzz_draw(f, ITEMS_MAX + 1);
	w->job.spec.n_check = fuzz_draw(f, ITEMS_MAX + 1);
	w->draft.n_result = fuzz_draw(f, ITEMS_MAX + 1);
	w->draft.n_failed = w->draft.n_result - (w->draft.n_result > 1); /* see fill() */
	w->n_issue = 1 + fuzz_draw(f, ITEMS_MAX);
	w->has_span = fuzz_chance(f, 50);
	w->model.schema_mode = (enum schema_mode)fuzz_draw(f, SCHEMA_MODE_NONE + 1);
	w->call = (struct call){.no = CALL_NO, .nonce = format_nonce(&w->job, CALL_NO)};
	w->call.role = (enum role)fuzz_draw(f, N_ROLES);
	w->call.defects.kinds = (unsigned)fuzz_draw(f, 1 << N_DEFECTS);
	if (fuzz_chance(f, 80))
		w->job.spec.task = STR_OF("");
	if (w->call.role != ROLE_REFINER) /* only a rewrite can be too short */
		w->call.defects.kinds &= ~DEFECT(DEFECT_SHORTENED).kinds;
	w->draft.n_hard_failed = w->draft.n_failed;
	w->call.is_repair =
		w->call.role == ROLE_REFINER && w->draft.n_failed > 0 && fuzz_chance(f, 50);
	w->needs_data = fuzz_chance(f, 50);
}

static int64_t end_of(struct str text, struct str mark, size_t from)
{
	int64_t at = str_find(text, mark, from);

	return at < 0 ? -1 : at + (int64_t)mark.n;
}

/* Returns the user message with each fence of @nonce and its content replaced by "[]". */
static struct str outside(struct fuzz *f, struct str user, struct str nonce)
{
	struct str open = arena_printf(f->a, "<<<%s\n", nonce.p);
	struct str close = arena_printf(f->a, "\n%s>>>", nonce.p);
	struct buf out = BUF(PROMPT_BYTES_MAX);
	size_t at = 0;

	for (int64_t next; (next = str_find(user, open, at)) >= 0;) {
		int64_t end = end_of(user, close, (size_t)next + open.n - 1);
		buf_str(&out, str_sub(user, at, (size_t)next - at));
		buf_puts(&out, "[]");
		if (end < 0)
			buf_puts(&out, "never closed");
		at = end < 0 ? user.n : (size_t)end;
	}
	buf_str(&out, str_sub(user, at, user.n));
	return fuzz_text_of(f, &out);
}

static struct prompt render(struct fuzz *f, const struct profile *with, const struct world *w)
{
	struct history h = {.arena = f->a, .job = &w->job, .profile = with};
	struct prompt p = PROMPT;
	struct call c = w->call;

	c.model = &w->model;
	c.want = c.role == ROLE_REFINER && w->has_span ? WANT_EDITS : format_want(c.role);
	c.draft_no = c.role == ROLE_GENERATOR ? -1 : history_add_draft(&h, &w->draft)->no;
	if (c.is_repair)
		h.refinement = repair_plan(&h, &h.draft[c.draft_no]);
	else if (c.role == ROLE_REFINER)
		h.refinement = refinement_plan(&h, c.draft_no, w->issue, w->n_issue);
	FUZZ_TRUE(f, !h.refinement || h.refinement->whole == (c.want == WANT_DRAFT));
	prompt_write(&h, &c, &p);
	FUZZ_TRUE(f, !p.system.full && !p.user.full);
	FUZZ_TRUE(f, text_is_utf8(buf_view(&p.system)) && text_is_utf8(buf_view(&p.user)));
	return p;
}

static int occurrences(struct str text, struct str part)
{
	int n = 0;

	for (int64_t at = -1; (at = str_find(text, part, (size_t)(at + 1))) >= 0;)
		n++;
	return n;
}

static void material_stays_inside_its_fences(struct fuzz *f)
{
	struct world w, bland;

	shape(f, &w);
	bland = w;
	fill(f, &w, false);
	fill(f, &bland, true);
	struct prompt p = render(f, &profile, &w), plain = render(f, &profile, &bland);
	struct str user = arena_str(f->a, buf_view(&p.user));
	struct str user_plain = arena_str(f->a, buf_view(&plain.user));
	f->input = user;
	FUZZ_TRUE(f, str_eq(buf_view(&p.system), buf_view(&plain.system)));
	prompt_release(&p);
	prompt_release(&plain);
	struct str nonce = nonce_of(f, &w.job, CALL_NO);
	FUZZ_TRUE(f, occurrences(user, nonce) == occurrences(user_plain, nonce));
	FUZZ_TRUE(f, str_eq(outside(f, user, nonce), outside(f, user_plain, nonce)));
}

static void a_template_is_fit_or_refused(struct fuzz *f)
{
	struct str text = text_to_utf8(f->a, fuzz_mutate(f, templates, N_TEMPLATES));
	struct profile of_text = profile;
	struct world w;
	struct err err = {0};

	if (prompt_check(text, &err) != ST_OK) {
		FUZZ_TRUE(f, err.text[0] && text_is_utf8(str_c(err.text)));
		return;
	}
	shape(f, &w);
	fill(f, &w, false);
	of_text.prompt[w.job.spec.language][w.call.role] = text;
	of_text.repair_prompt[w.job.spec.language] = text;
	struct prompt p = render(f, &of_text, &w);
	prompt_release(&p);
}

static struct str shipped(enum language language, const char *name)
{
	return case_file(
		kept,
		arena_printf(kept, "config/prompts/%s/%s.txt", language_names[language], name).p);
}

int main(int argc, char **argv)
{
	static const struct fuzz_test tests[] = {
		{"material stays inside its fences", material_stays_inside_its_fences, 4000},
		{"a template is fit or refused", a_template_is_fit_or_refused, 6000},
	};
	kept = arena_new();
	profile = *case_profile(kept, case_file(kept, "tests/data/profile.json"));
	profile.n_check = 0; /* the test supplies its checks */
	for (int lang = 0, n = 0; lang < N_LANGUAGES; lang++) {
		for (int role = 0; role < N_ROLES; role++)
			templates[n++] = profile.prompt[lang][role] =
				shipped(lang, role_names[role]);
		templates[n++] = profile.repair_prompt[lang] = shipped(lang, "repair");
	}
	int status = FUZZ_MAIN(tests);
	arena_free(kept);
	return status;
}
