/*
 * tests/unit/io/db/test_parity.c - runs each case of tests/data/parity.yaml through both copies of
 * a rule that stands in C and in SQL. To add a rule, write a function that returns both answers.
 */
#include "common.h"
#include "database.h"
#include "profile_fixture.h"

#include "base/text/text.h"
#include "batch/control/addresses.h"
#include "core/job/content.h"
#include "core/record/event.h"
#include "io/config/job_line.h"
#include "io/db/pg/pg.h"
#include "mapping/opt_out.h"
#include "ui/format.h"
#include "ui/request.h"

#include "history_fixture.h" /* last, because it declares `job` and `profile` */

enum { COLUMNS_MAX = 8 };

struct answers {
	const char *in_c, *in_sql;
};

static struct pg *pg;

/* Returns the first value of a statement, or NULL. Each case has a transaction of its own. */
#define sql(text, ...)                                                                             \
	sql_with(text, (const char *[]){__VA_ARGS__}, COUNT(((const char *[]){__VA_ARGS__})))
static const char *sql_with(const char *text, const char *const *param, int n)
{
	struct pg_rows *rows;
	struct err err;

	if (pg_query(pg, text, param, n, &rows, &err) != ST_OK)
		fail_msg("%s: %s", text, err.text);
	const char *value = pg_n(rows) ? arena_str(arena, pg_text(rows, 0, 0)).p : NULL;

	pg_rows_free(rows);
	return value;
}

/* ---- the rows that SQL reads; the job is number() and its profile is '\x01' ---- */

static void store_profile(const char *body)
{
	sql("insert into profile values ('\\x01', 'letter', $1)", body);
}

static void store_job(const struct job_row *row)
{
	sql("insert into job (job_no, source, revision, profile, profile_sha, stakes, salt, cluster,"
	    " topic, partition, \"offset\", worker_id, at, seal, payload, contacts, data_subject)"
	    " values (number(), '', 0, 'letter', '\\x01', 'low', '\\x00', '', '', 0, 0, 1, now(), '',"
	    " convert_to($1, 'UTF8'), $2::text, $3::text)",
	    arena_str(arena, row->payload).p, arena_str(arena, row->contacts).p,
	    arena_str(arena, row->data_subject).p);
}

static void store_outcome(const char *stop_reason)
{
	sql("insert into outcome values (number(), 'escalated', $1, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1,"
	    " now(), '')",
	    stop_reason);
}

/* ---- the rules ---- */

static struct answers delivery_key(const char **arg)
{
	uint8_t key[UUID_BYTES];

	job_key(&(struct job){.source = str_c(arg[0]),
			      .id = str_c(arg[1]),
			      .revision = strtoll(arg[2], NULL, 10)},
		key);
	return (struct answers){arena_hex(arena, key, UUID_BYTES).p,
				sql("select replace(delivery_key($1, $2, $3)::text, '-', '')",
				    arg[0], arg[1], arg[2])};
}

static struct answers batch_name(const char **arg)
{
	return (struct answers){content_clean_batch(arena, str_c(arg[0])).p,
				sql("select clean_batch_name($1)", arg[0])};
}

static struct answers corrections_suffix(const char **arg)
{
	return (struct answers){arena_str(arena, job_line_corrected_batch(str_c(arg[0]))).p,
				sql("select corrected_batch($1)", arg[0])};
}

static struct profile campaign_profile(const char *campaign, const char *once_per)
{
	static const char *const names[] = {"campaign", "batch", "change", NULL};

	return (struct profile){.name = STR("letter"),
				.campaign = str_c(campaign),
				.once_per = once_per ? str_among(str_c(once_per), names) : 0};
}

static struct answers source(const char **arg)
{
	const struct profile p = campaign_profile(arg[0], arg[1]);

	return (struct answers){job_line_source(arena, &p, str_c(NULL), str_c(arg[2])).p,
				sql("select campaign_source($1, $2, $3)", arg[0], arg[1], arg[2])};
}

static struct answers campaign_of_opt_outs(const char **arg)
{
	const struct profile p = campaign_profile(arg[0], arg[1]);

	store_profile(sql("select json_build_object('campaign', $1::text, 'once_per', $2::text)",
			  arg[0], arg[1]));
	return (struct answers){opt_out_campaign(&p, str_c(arg[2])).p,
				sql("select campaign_of('\\x01', $1, 'letter')", arg[2])};
}

/* Binds and stores a job, and returns its addresses according to C. */
static const char *store_email(const char *variables, const char *to, const char *members)
{
	const char *send = to ? arena_printf(arena, "send: {from: a@a.com, to: '%s'}", to).p : "";
	const struct str keys =
		arena_printf(arena, "fields: [subject, body], variables: %s, %s", variables, send);
	const struct profile *p = NULL;

	assert_string_equal(profile_from_yaml(arena, keys.p, &p), "");
	const struct job *bound = case_job(
		arena, p,
		arena_printf(arena, "{\"id\":\"j\",\"profile\":\"letter\",\"task\":\"Write.\",%s}",
			     members));
	const struct job_row row = job_row_of(arena, bound, p);

	store_profile(p->json.p);
	store_job(&row);
	return addresses_of_job(arena, p, bound);
}

static struct answers recipients(const char **arg)
{
	const char *lines = store_email(arg[0], arg[1], arg[2]);

	return (struct answers){
		sql("select string_agg(a, ' ' order by a collate \"C\")"
		    " from string_to_table($1, E'\\n') a",
		    lines),
		sql_with("select string_agg(address, ' ' order by address collate \"C\")"
			 " from recipients_of(array[number()])",
			 NULL, 0)};
}

static struct answers distinct_addresses(const char **arg)
{
	struct addresses all = ADDRESSES(arena);

	addresses_add(&all, arg[0], false);
	addresses_add(&all, arg[1], false);
	return (struct answers){
		arena_printf(arena, "%d", (int)addresses_finish(&all, NULL)).p,
		sql("select count(distinct fold_case(a) collate \"C\") from unnest(array[$1, $2]) a",
		    arg[0], arg[1])};
}

static struct answers origin_of_figure(const char **arg)
{
	const struct str facts = str_c(arg[2]), text = STR("42");
	const struct draft_figure figure = {
		.span = {0, 2},
		.source = str_c(arg[1]),
		.no = str_has(facts, "numbered"),
		.formula = str_c(str_has(facts, "formula") ? "6 * 7" : NULL),
		.has_failed = str_has(facts, "failed"),
		.is_proposed = str_has(facts, "proposed"),
		.draft_text = str_has(facts, "kept") ? text : str_c(NULL),
		.needs_confirmation = str_has(facts, "doubtful")};
	const struct draft_figures all = {&figure, 1, .is_edit = strcmp(arg[0], "edit") == 0,
					  .is_confirmed = str_has(facts, "confirmed")};
	const struct account account = {STR("six weeks"), str_has(facts, "supported")};
	const bool has_account = account.supported || str_has(facts, "refuted");
	const char *stored = figures_json(arena, &all, text, NULL).p;
	const char *kept = figure.draft_text.p ? "[{\"text\":\"42\",\"figure\":1}]" : NULL;

	store_outcome("no_issues");
	sql("insert into draft values (number(), 0, 1, null, '42', '[]', $1::text, '', 0, 0)",
	    all.is_edit ? kept : stored);
	sql("insert into output values (number(), '42', null, $1::text, '', '')",
	    all.is_edit ? stored : NULL);
	sql("insert into critique values (number(), 2, 0, true, null, 90, 'pass', null, $1::text, '',"
	    " 0)",
	    has_account ? accounts_json(arena, &account, 1).p : NULL);
	return (struct answers){figure_origin(&all, 0, has_account ? &account : NULL),
				sql("select origin from v_figure where (draft_no is null) = $1",
				    all.is_edit ? "true" : "false")};
}

static struct answers last_error(const char **arg)
{
	const struct call_error error = {.class = str_c(arg[2]),
					 .role = str_among(str_c(arg[1]), role_names),
					 .model = STR("m"),
					 .http_status =
						 arg[3] ? strtol(arg[3], NULL, 10) : ROW_NULL,
					 .message = str_c(arg[4])};
	const struct outcome_row outcome = {
		.outcome = STR("failed"), .stop_reason = str_c(arg[0]), .draft_no = ROW_NULL};
	int n;

	start_job("{}", "{}");
	const struct outbox_row *event = event_rows(
		&(struct ending){&history, &outcome, .last_error = error}, STR_OF("t"), &n);

	store_job(&(struct job_row){0});
	store_outcome(arg[0]);
	sql("insert into step (job_no, step_no, input, call_no, role, requested_model, action,"
	    " profile_sha, worker_id, at, active_ms, seal, hash)"
	    " select number(), s.*, '\\x01', 1, now(), 0, '', '' from (values"
	    " (0, 'started', null, null, null, 'call ' || $1 || ' 0'),"
	    " (1, 'stopped', 0, $1, 'm', 'finish')) s",
	    arg[1]);
	sql("insert into attempt values (number(), 0, 1, 1, now(), coalesce($1, 'intent'), $2, 0,"
	    " $3::text)",
	    arg[2], arg[3], arg[4]);
	return (struct answers){
		sql("select $1::jsonb -> 'last_error'", arena_str(arena, event->payload).p),
		sql_with("select last_error(number())::jsonb", NULL, 0)};
}

static struct answers login(const char **arg)
{
	const struct str suffix =
		format_value(&(struct ui_request){.a = arena}, "login", str_c(arg[0]), false);
	const char *in_c = arena_printf(arena, "Ann%.*s", STR_ARG(suffix)).p;

	return (struct answers){in_c, sql("select with_login('Ann', $1)", arg[0])};
}

static const struct rule {
	struct str name;
	struct answers (*answer)(const char **arg);
} rules[] = {
	{STR("delivery_key"), delivery_key},
	{STR("batch_name"), batch_name},
	{STR("corrections_suffix"), corrections_suffix},
	{STR("source"), source},
	{STR("campaign_of_opt_outs"), campaign_of_opt_outs},
	{STR("recipients"), recipients},
	{STR("distinct_addresses"), distinct_addresses},
	{STR("figure_origin"), origin_of_figure},
	{STR("last_error"), last_error},
	{STR("login"), login},
};

/* ---- the table ---- */

/* Returns a cell's text, with 200 letters for each "LONG", or NULL. */
static const char *cell_text(const struct node *cell)
{
	if (cell->kind == NODE_NULL)
		return NULL;
	return sql("select replace($1, 'LONG', repeat('aé', 100))", arena_str(arena, cell->text).p);
}

static bool is_expected(const char *side, const char *got, const char *want, const struct node *row)
{
	if (got && want ? strcmp(got, want) == 0 : got == want)
		return true;
	print_error("%.*s, case %d: %s says '%s', not '%s'\n", STR_ARG(row->parent->key),
		    row->index + 1, side, got ? got : "null", want ? want : "null");
	return false;
}

/* Returns the number of sides whose answer is not the row's last cell. */
static int count_wrong(const struct rule *rule, const struct node *row)
{
	const char *cell[COLUMNS_MAX] = {0};
	struct err err;

	assert_in_range(row->n_child, 2, COLUMNS_MAX);
	for (const struct node *c = row->child; c; c = c->next)
		cell[c->index] = cell_text(c);
	assert_int_equal(pg_script(pg, "begin", &err), ST_OK);
	const struct answers got = rule->answer(cell);
	const char *want = cell[row->n_child - 1];

	assert_int_equal(pg_script(pg, "rollback", &err), ST_OK);
	return !is_expected("C", got.in_c, want, row) + !is_expected("SQL", got.in_sql, want, row);
}

static void both_sides_give_the_answers_of_the_table(void **state)
{
	static const struct node_source file = {.name = "tests/data/parity.yaml"};
	struct node *table;
	struct err err;
	int n_wrong = 0;

	if (yaml_read(arena, &file, case_file(arena, file.name), &table, &err) != ST_OK)
		fail_msg("%s", err.text);
	assert_int_equal(table->n_child, COUNT(rules));
	for (const struct node *cases = table->child; cases; cases = cases->next) {
		const struct rule *rule = str_row(cases->key, rules, COUNT(rules));

		assert_non_null(rule);
		for (const struct node *row = cases->child; row; row = row->next)
			n_wrong += count_wrong(rule, row);
	}
	assert_int_equal(n_wrong, 0);
}

/* Compares one long name per block of 256 characters, in the planes that have invisible ones. */
static void both_sides_clean_every_character_of_a_batch_name_alike(void **state)
{
	for (int32_t first = 0; first < 0xe1000; first += 256) {
		struct buf name = BUF(1 << 16);

		if ((first >= 0xd800 && first < 0xe000) || (first >= 0x20000 && first < 0xe0000))
			continue;
		buf_puts(&name, "\u3000 e\u200b\u0301  ");
		for (int32_t c = first ? first : 1; c < first + 256; c++) {
			buf_puts(&name, "|");
			text_put(&name, c);
		}
		buf_puts(&name, "|\t\u00a0");
		const struct answers got = batch_name((const char *[]){arena_take(arena, &name).p});

		assert_string_equal(got.in_c, got.in_sql);
	}
}

static int start(void **state)
{
	struct err err;

	database_start(state);
	database_run("create function draftmill.number() returns bigint stable"
		     " return draftmill.job_no_at(now())");
	assert_int_equal(pg_connect(database_conninfo(), "test", &pg, &err), ST_OK);
	assert_int_equal(pg_script(pg, "set search_path = draftmill; set jit = off", &err), ST_OK);
	return fixture_start(state);
}

static int stop(void **state)
{
	pg_free(pg);
	fixture_stop(state);
	return database_stop(state);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(both_sides_give_the_answers_of_the_table),
		cmocka_unit_test(both_sides_clean_every_character_of_a_batch_name_alike),
	};

	return cmocka_run_group_tests(tests, start, stop);
}
