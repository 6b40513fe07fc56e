/*
 * cmd/judge/judge.c - draws a sample of finished jobs and buys the verdicts that it lacks.
 * Each request is stored at its worst cost before it is sent, so a kill cannot pass the budget.
 */
#include "judge.h"

#include "cmd/shared/examiner.h"
#include "config/profile_file.h"
#include "loop/anchor.h"
#include "loop/row.h"
#include "trail/ask.h"

#include <inttypes.h>

struct judge {
	const struct judge_order *order;
	const struct settings *settings;
	const struct model *model;
	struct arena *arena;
	struct str compare[N_LANGUAGES], strict[N_LANGUAGES]; /* templates */
	const char *sample;	 /* rows of judge_sample, as an array's text */
	struct pg_rows *missing; /* job_no, first_no, second_no */
	int64_t spent_micro_usd; /* on the sample, with open requests at their worst case */
};

/* $1 is the sample. `wanted` has each verdict that it needs. */
#define WITH_SAMPLE                                                                                      \
	"with sample as (select * from unnest($1::draftmill.judge_sample[])),"                           \
	" wanted (job_no, first_no, second_no) as (select job_no, later_no, earlier_no from sample"      \
	"  union select job_no, earlier_no, later_no from sample),"                                      \
	" asked as (select * from draftmill.judgement join wanted using (job_no, first_no, second_no))," \
	" missing as (table wanted except select job_no, first_no, second_no from asked where counts) "

static const char draw_sql[] =
	"select array(select draftmill.draw_judge_sample(kind, $1, n) from (values"
	"  ('loop', $2::int), ('last_round', $2::int), ('passed', $3::int)) as q (kind, n))"
	" where pg_try_advisory_lock('draftmill.judgement'::regclass::oid::bigint)";

/* In the order of the draw, so that a sample that the budget cuts short is still random.
 * Jobs whose requests have failed come last, so that they cannot stop every run. */
static const char missing_sql[] =
	WITH_SAMPLE "select *, (select coalesce(sum(cost_micro_usd), 0) from asked) from missing"
		    " order by job_no in (select job_no from asked where not counts),"
		    "  md5(job_no::text), first_no + second_no, first_no";

static const char writers_sql[] = WITH_SAMPLE
	"select distinct model_asked from draftmill.step join draftmill.draft using (job_no, step_no)"
	" where job_no in (select job_no from missing) and model_asked is not null";

static const char texts_sql[] =
	"select j.id, j.payload, j.profile_sha, p.body, d.body, d.fields"
	" from draftmill.job j join draftmill.profile p using (profile_sha)"
	" join draftmill.draft d using (job_no)"
	" where job_no = $1 and d.draft_no in ($2, $3) and j.salt is not null"
	" order by d.draft_no <> $2";
enum { COLUMN_ID, COLUMN_PAYLOAD, COLUMN_SHA, COLUMN_PROFILE, COLUMN_TEXT, COLUMN_FIELDS };

/* The loop's cost is that of all steps after the first draft, as in the panel of costs. The last
 * round's cost is that of all steps after the last critique of the earlier draft. */
static const char summary_sql[] = WITH_SAMPLE
	", judged as (select v.*, (select sum(cost_micro_usd) from draftmill.step s"
	"   where s.job_no = v.job_no and s.step_no > case v.kind when 'loop'"
	"    then (select min(step_no) from draftmill.draft d where d.job_no = v.job_no)"
	"    else (select max(step_no) from draftmill.critique c"
	"     where c.job_no = v.job_no and c.draft_no = v.earlier_no) end) as cost"
	"  from draftmill.v_judged v join sample using (job_no, kind)),"
	" counted as (select kind, count(*) as n, sum(cost) as cost_micro_usd,"
	"  count(*) filter (where result = 'win') as n_win,"
	"  count(*) filter (where result = 'tie') as n_tie,"
	"  count(*) filter (where result = 'loss') as n_loss,"
	"  count(*) filter (where result = 'flawed') as n_flawed,"
	"  json_agg(id order by id) filter (where result = 'flawed') as flawed"
	"  from judged group by kind),"
	" pairs as (select kind, n, n_win, n_tie, n_loss, w.*, cost_micro_usd,"
	"  case when n_win > n_loss then round(cost_micro_usd / (n_win - n_loss)) end"
	"   as micro_usd_a_gain,"
	"  (draftmill.share_interval(n_win, n)).high as wins_at_most"
	"  from counted, draftmill.win_rate(n_win, n_tie, n_loss) w),"
	" passed as (select n, n_flawed, flawed, round(1000.0 * n_flawed / n) as rate, i.*,"
	"  10 * n_flawed >= n as warns"
	"  from counted, draftmill.share_interval(n_flawed, n) i where kind = 'passed')"
	" select json_build_object('is_out_of_money', $2::boolean,"
	"  'is_batch_known', $3::text is null or exists (select from draftmill.job where batch = $3),"
	"  'model', (select string_agg(distinct model, ', ') from asked where counts),"
	"  'loop', (select to_json(pairs) from pairs where kind = 'loop'),"
	"  'last_round', (select to_json(pairs) from pairs where kind = 'last_round'),"
	"  'passed', (select to_json(passed) from passed),"
	"  'n_wanted', (select count(*) from wanted), 'n_missing', (select count(*) from missing),"
	"  'cost_micro_usd', (select coalesce(sum(cost_micro_usd), 0) from asked))";

static const char *digits(struct arena *a, int64_t n)
{
	return arena_printf(a, "%" PRId64, n).p;
}

/* ---- who may judge ---- */

static enum status find_model(struct judge *j, struct err *err)
{
	j->model = settings_model(j->settings, j->settings->judge_model);
	if (!j->model)
		return err_set(err, ST_INVALID,
			       "judge.model: \"%.*s\" is no row of `models`; name a row of another "
			       "family than the generator's",
			       STR_ARG(j->settings->judge_model));
	if (!j->model->family.n)
		return err_set(
			err, ST_INVALID,
			"models.%.*s.family: the judge needs one; add it, such as `family: claude`",
			STR_ARG(j->model->name));
	return ST_OK;
}

/* A model prefers the texts of its own family. An unknown family counts as the judge's own. */
static enum status check_writer(const struct judge *j, struct str id, struct err *err)
{
	const struct model writer = {.id = id};
	bool is_known = false;

	for (int i = 0; i < j->settings->n_model; i++) {
		const struct model *row = &j->settings->model[i];

		if (!model_same(row, &writer) || !row->family.n)
			continue;
		is_known = true;
		if (row->family.n == j->model->family.n &&
		    strncasecmp(row->family.p, j->model->family.p, row->family.n) == 0)
			return err_set(
				err, ST_INVALID,
				"the judge %.*s and the writer %.*s are both of the family "
				"\"%.*s\"; name a row of another family with --judge.model NAME",
				STR_ARG(j->model->id), STR_ARG(id), STR_ARG(row->family));
	}
	if (!is_known)
		return err_set(err, ST_INVALID,
			       "%.*s wrote some of these texts, and its family is unknown; give "
			       "`models` a row with this id and a `family`",
			       STR_ARG(id));
	return ST_OK;
}

static enum status check_writers(const struct judge *j, struct err *err)
{
	struct pg_rows *rows = NULL;
	enum status status = pg_query(j->order->pg, writers_sql, &j->sample, 1, &rows, err);

	for (int i = 0; status == ST_OK && i < pg_n(rows); i++)
		status = check_writer(j, pg_text(rows, i, 0), err);
	pg_rows_free(rows);
	return status;
}

/* ---- one question ---- */

/* @places is the column draft.fields. */
static void add_draft(struct history *h, struct str text, struct str places)
{
	const struct profile *profile = h->profile;
	struct field *field = arena_array(h->arena, struct field, profile->n_field);
	struct draft draft = {.from = -1, .text = arena_str(h->arena, text), .field = field};
	struct json *object = NULL;
	struct err err;

	if (places.p && json_read(places, &object, &err) == JSON_FINE) {
		for (int i = 0; i < profile->n_field; i++) {
			const struct json *span = json_get(object, profile->field[i].p);

			field[draft.n_field++] = (struct field){.name = profile->field[i],
								.at = json_int(json_item(span, 0)),
								.n = json_int(json_item(span, 1))};
		}
		json_free(object);
	}
	history_add_draft(h, &draft);
}

/* The job keeps the rules of its own profile version. Only the prompts are the judge's. */
static enum status read_texts(const struct judge *j, const struct pg_rows *rows, struct history *h,
			      struct err *err)
{
	struct profiles *profiles = j->order->profiles;
	const struct job_row row = {.id = pg_text(rows, 0, COLUMN_ID),
				    .payload = pg_bytes(rows, h->arena, 0, COLUMN_PAYLOAD)};
	const uint8_t *sha = (const uint8_t *)pg_bytes(rows, h->arena, 0, COLUMN_SHA).p;
	struct profile *profile = arena_alloc(h->arena, sizeof(*profile));
	struct job *job = arena_alloc(h->arena, sizeof(*job));
	const struct profile *pinned;

	if (profiles_pinned(profiles, sha, pg_text(rows, 0, COLUMN_PROFILE), &pinned, err) !=
		    ST_OK ||
	    job_read_stored(h->arena, &row, profiles_job_schema(profiles), job, err) != DEAD_NONE ||
	    job_bind(job, pinned, err) != DEAD_NONE)
		return ST_INVALID;
	*profile = *pinned;
	profile->critique = CRITIQUE_JSON; /* each issue must quote its place */
	profile->prompt[job->brief.language][ROLE_CRITIC] = j->strict[job->brief.language];
	profile->candidate[job->brief.language].compare = j->compare[job->brief.language];
	h->profile = profile;
	h->job = job;
	for (int i = 0; i < pg_n(rows); i++)
		add_draft(h, pg_text(rows, i, COLUMN_TEXT), pg_text(rows, i, COLUMN_FIELDS));
	return ST_OK;
}

static enum status prepare(void *owner, struct question *q, struct err *err)
{
	const struct judge *j = owner;
	const char *param[] = {pg_text(j->missing, q->no, 0).p, pg_text(j->missing, q->no, 1).p,
			       pg_text(j->missing, q->no, 2).p};
	struct pg_rows *rows = NULL;
	enum status status = pg_query(j->order->pg, texts_sql, param, 3, &rows, err);

	if (status == ST_OK && pg_n(rows) > 0) /* else it was erased a moment ago */
		status = read_texts(j, rows, &q->history, err);
	if (status != ST_OK)
		err_at(err, "job %s: ", param[0]);
	pg_rows_free(rows);
	return status;
}

static enum status begin(void *owner, struct question *q, bool *fits, struct err *err)
{
	struct judge *j = owner;
	struct arena *a = q->history.arena;
	struct pg_rows *rows;

	*fits = j->spent_micro_usd + q->worst_micro_usd <= j->order->budget_micro_usd;
	if (!*fits)
		return ST_OK;
	const char *param[] = {
		pg_text(j->missing, q->no, 0).p, pg_text(j->missing, q->no, 1).p,
		pg_text(j->missing, q->no, 2).p, arena_str(a, j->model->id).p,
		digits(a, q->worst_micro_usd),	 digits(a, j->settings->day_micro_usd)};
	enum status status =
		pg_query(j->order->pg, "select draftmill.begin_judgement($1, $2, $3, $4, $5, $6)",
			 param, 6, &rows, err);
	if (status != ST_OK)
		return status;
	q->ticket = pg_int(rows, 0, 0);
	pg_rows_free(rows);
	*fits = q->ticket != ROW_NULL;
	j->spent_micro_usd += *fits ? q->worst_micro_usd : 0;
	return ST_OK;
}

/* A real issue is a serious one whose quote stands in the text. */
static const char *verdict_of(const struct question *q)
{
	if (q->state != QUESTION_ANSWERED)
		return q->state == QUESTION_FAILED ? "failed" : "unreadable";
	if (q->history.n_draft > 1)
		return better_names[q->comparison.better];
	const int n_misquoted =
		anchor_missing(&q->critique, q->history.profile->severity_threshold);
	return question_serious_issues(q) > n_misquoted ? "flawed" : "sound";
}

static enum status end(void *owner, const struct question *q, struct err *err)
{
	struct judge *j = owner;
	struct arena *a = q->history.arena;
	const char *param[] = {digits(a, q->ticket), verdict_of(q), digits(a, q->cost_micro_usd)};
	struct pg_rows *rows = NULL;
	enum status status = pg_query(j->order->pg, "select draftmill.end_judgement($1, $2, $3)",
				      param, 3, &rows, err);

	pg_rows_free(rows);
	j->spent_micro_usd += q->cost_micro_usd - q->worst_micro_usd;
	return status;
}

/* ---- the run ---- */

static void keep_fault(void *owner, const struct err *fault)
{
	*(struct err *)owner = *fault;
}

static enum status read_templates(struct judge *j, struct err *err)
{
	struct faults faults = {.tell = keep_fault, .owner = err};

	for (enum language l = 0; l < N_LANGUAGES; l++) {
		j->compare[l] = template_read(j->arena, j->settings, l, "compare", &faults);
		j->strict[l] = template_read(j->arena, j->settings, l, "critic-strict", &faults);
	}
	return faults.n ? ST_INVALID : ST_OK;
}

/* Takes the lock that admits one judge at a time. The lock ends with the connection. */
static enum status draw(struct judge *j, struct err *err)
{
	const struct judge_order *o = j->order;
	const char *param[] = {o->batch, digits(j->arena, o->n_pairs),
			       digits(j->arena, o->n_passed)};
	struct pg_rows *rows;
	enum status status = pg_query(o->pg, draw_sql, param, 3, &rows, err);

	if (status != ST_OK)
		return status;
	j->sample = pg_n(rows) ? arena_str(j->arena, pg_text(rows, 0, 0)).p : NULL;
	pg_rows_free(rows);
	if (!j->sample)
		return err_set(err, ST_DOWN, "another judge is running; wait for its end");
	return pg_query(o->pg, missing_sql, &j->sample, 1, &j->missing, err);
}

static enum status buy_verdicts(struct judge *j, struct json **summary, struct err *err)
{
	static const struct examiner_hooks hooks = {.prepare = prepare, .begin = begin, .end = end};
	struct examiner examiner = {
		.settings = j->settings, .model = j->model, .hooks = &hooks, .owner = j};
	enum status status = ST_OK;
	struct err later;

	if (pg_n(j->missing) > 0) {
		j->spent_micro_usd = pg_int(j->missing, 0, 3);
		status = examiner_ask(&examiner, pg_n(j->missing), err);
	}
	const char *param[] = {j->sample, examiner.is_out_of_money ? "true" : "false",
			       j->order->batch};
	const enum status summed =
		ask(j->order->pg, summary_sql, param, 3, summary, status == ST_OK ? err : &later);
	return status == ST_OK ? summed : status;
}

enum status judge_run(const struct judge_order *order, struct json **summary, struct err *err)
{
	struct judge j = {.order = order,
			  .settings = profiles_settings(order->profiles),
			  .arena = arena_new()};
	enum status status = find_model(&j, err);

	*summary = NULL;
	if (status == ST_OK)
		status = read_templates(&j, err);
	if (status == ST_OK)
		status = draw(&j, err);
	if (status == ST_OK)
		status = check_writers(&j, err);
	if (status == ST_OK)
		status = buy_verdicts(&j, summary, err);
	pg_rows_free(j.missing);
	arena_free(j.arena);
	return status;
}

/* ---- what a person reads ---- */

/* Ties alone never settle a win rate. They do show that a round seldom helps. */
enum { SELDOM_PERMILLE = 100 };

static void put_pairs(struct terminal *term, const struct json *pairs, const char *heading)
{
	const int64_t n_more = ask_number(pairs, "n_more");

	if (json_kind(pairs) != JSON_OBJECT)
		return;
	terminal_fill(term, pairs, heading);
	terminal_fill(term, pairs, "  {n#pair}: {n_win} better, {n_tie} tied, {n_loss} worse\n");
	if (ask_number(pairs, "rate") != ROW_NULL)
		terminal_fill(term, pairs,
			      "  win rate without ties: {rate/1} % ({low/1} to {high/1} %)\n");
	if (n_more == 0 && ask_number(pairs, "n_win") > ask_number(pairs, "n_loss"))
		terminal_fill(
			term, pairs,
			"  Yes. Each better text cost {micro_usd_a_gain/6} USD, net of the worse ones.\n");
	else if (n_more == 0)
		terminal_fill(term, pairs,
			      "  No. These texts got worse, for {cost_micro_usd/6} USD.\n");
	else if (ask_number(pairs, "wins_at_most") < SELDOM_PERMILLE)
		terminal_fill(
			term, pairs,
			"  No. At most {wins_at_most/1} % get better; these cost {cost_micro_usd/6} USD.\n");
	else if (n_more == ROW_NULL)
		terminal_printf(term, "  Not shown: neither side leads.\n");
	else
		terminal_fill(term, pairs,
			      "  Not shown yet: about {n_more#more pair} would settle it.\n");
	terminal_printf(term, "\n");
}

static void put_passed(struct terminal *term, const struct json *passed)
{
	if (json_kind(passed) != JSON_OBJECT)
		return;
	terminal_fill(term, passed,
		      "*Does a stricter critic find real issues in passed texts?*\n"
		      "  in {n_flawed} of {n}: {rate/1} % ({low/1} to {high/1} %)\n");
	terminal_fill_each(term, json_get(passed, "flawed"), "    {}\n");
	if (ask_true(passed, "warns"))
		terminal_printf(
			term,
			"  Warning: that is 10 %% or more. Read them with `draftmill show ID`,\n"
			"  then test the critic with `draftmill profile test PROFILE --live`.\n");
	terminal_printf(term, "\n");
}

void judge_text(const struct json *summary, struct terminal *term)
{
	if (ask_number(summary, "n_wanted") == 0) {
		terminal_printf(term,
				"No finished job fits the question, so nothing was judged.\n");
		return;
	}
	put_pairs(term, json_get(summary, "loop"),
		  "*Is the final text better than the first draft?*\n");
	put_pairs(term, json_get(summary, "last_round"),
		  "*Was the last round worth its money, where every round was used?*\n");
	put_passed(term, json_get(summary, "passed"));
	terminal_fill(term, summary,
		      "[Judged by {model}. ]This sample has cost {cost_micro_usd/6} USD.\n");
	if (ask_number(summary, "n_missing") == 0)
		return;
	terminal_fill(term, summary, "It lacks {n_missing} of {n_wanted#verdict}. ");
	terminal_printf(
		term, "%s\n",
		ask_true(summary, "is_out_of_money")
			? "The next one could pass --budget or spend.day_usd; raise it to go on."
			: "Run this again to ask for them.");
}
