/*
 * cmd/show/job_record.c - finds a job by its id or number, and loads its record.
 */
#include "job_record.h"

#include "config/profile.h"
#include "db/pg/row.h"
#include "db/query.h"
#include "loop/stop_reason.h"
#include "loop/variables.h"

enum { NUMBER_BYTES_MAX = 64, SENTENCES_BYTES_MAX = 16 << 10, SQL_BYTES_MAX = 4096 };
enum { INPUT_BYTES_MAX = 8 * MESSAGE_BYTES_MAX };

/* clang-format off */
/* $1 is the name if it is a number, $2 is the name, and $3 is the source or null. */
static const char candidates_sql[] =
	"select json_build_object( "
	"'jobs', (select coalesce(json_agg(x), '[]') from ( "
	"  select j.job_no::text, source, id, revision, j.at, batch, outcome "
	"  from draftmill.job j left join draftmill.outcome o on o.job_no = j.job_no "
	"  where (j.job_no = $1::bigint or id = $2) and ($3::text is null or source = $3) "
	"    and (j.job_no = $1::bigint " /* an id refers to the latest round */
	"      or not exists (select from draftmill.job n where n.parent_no = j.job_no)) "
	"  order by j.job_no limit 100) x), "
	"'dead_letters', (select coalesce(json_agg(x), '[]') from ( "
	"  select dead_letter_no::text, source, id, revision, l.at, reason, detail, l.topic, "
	"    l.partition, l.\"offset\", "
	"    octet_length(value) as n_bytes, encode(value_sha, 'hex') as value_sha, "
	"      first_job_no::text, "
	"    encode(first_sha, 'hex') as first_sha, event_id, s.at as sent_at, "
	"    z.at as erased_at, z.login as erased_by "
	"  from draftmill.dead_letter l "
	"    left join draftmill.erasure z on z.job_no = dead_letter_no "
	"    left join draftmill.outbox b on b.job_no = dead_letter_no "
	"    left join draftmill.outbox_sent s on s.job_no = dead_letter_no "
	"  where (dead_letter_no = $1::bigint or id = $2 or l.key = convert_to($2, 'UTF8')) "
	"    and ($3::text is null or source = $3) "
	"  order by dead_letter_no limit 100) x))";

/* $1 is the job's number, $2 maps stop reasons to their sentences, and $3 is the member `input`.
 * A call has no row until it ends, so calls are taken from the actions of the steps, such as
 * "call critic 1". */
static const char record_sql[] =
	"select json_build_object( "
	"'status', (select row_to_json(x) from ( "
	"  select case "
	"      when r.job_no is not null then case d.verdict "
	"        when 'approve' then 'approved' when 'edit' then 'edited' else 'released' end "
	"      when p.job_no is not null then 'replaced' "
	"      when o.job_no is null then "
	"        case when t.parked_for is null then 'running' else 'parked' end "
	"      when draftmill.is_canceled_or_superseded(stop_reason) then 'withdrawn' "
	"      when outcome = 'failed' then 'failed' "
	"      when d.state = 'pending' then 'pending' "
	"      when e.job_no is null then 'needs_review' "
	"      when e.n is null then 'closed' "
	"      when d.verdict = 'reject' then 'rejected' else 'revised' end as state, "
	"    coalesce(r.ready_at, p.at, e.at, d.due_at, o.at) as at, d.reviewer, d.verdict, "
	"    case when e.reason is not null and e.n is null "
	"      then draftmill.closed_message(e.reason) end "
	"      as detail, "
	"    coalesce(p.by_job_no, (select min(job_no) from draftmill.job "
	"      where id = j.id and parent_no = j.job_no))::text as next_job_no, "
	"    z.at as erased_at, z.login as erased_by "
	"  from draftmill.job j left join draftmill.outcome o using (job_no) "
	"    left join draftmill.release r using (job_no) "
	"    left join draftmill.replacement p using (job_no) "
	"    left join draftmill.review_end e using (job_no) "
	"    left join draftmill.erasure z using (job_no) "
	"    left join draftmill.queue t on t.job_no = j.job_no and t.kind = 'run' "
	"    left join draftmill.v_decision d on d.job_no = j.job_no "
	"      and d.state in ('pending', 'final') "
	"  where j.job_no = $1::bigint) x), "
	"'job', (select row_to_json(x) from ( "
	"  select job_no::text, source, id, revision, batch, tenant, data_subject, "
	"    tags::json, profile, "
	"    nullif(round, 0) as round, parent_no::text, "
	"    encode(profile_sha, 'hex') as profile_sha, arm, stakes, stakes_source, "
	"      not_after, topic, "
	"      partition, \"offset\", at "
	"  from draftmill.job where job_no = $1::bigint) x), "
	"'request', (select case when p -> 'specversion' is null then p else p -> 'data' end "
	"  from ( "
	"  select ltrim(convert_from(payload, 'UTF8'), chr(65279))::json as p "
	"  from draftmill.job where job_no = $1::bigint) x), "
	"'input', $3::json, "
	"'drafts', (select coalesce(json_agg(x order by draft_no), '[]') from ( "
	"  select draft_no, step_no, from_draft_no, origin, body as text, "
	"    confidence_permille, "
	"    n_failed, n_hard_failed, checks::json, fields::json "
	"  from draftmill.draft where job_no = $1::bigint) x), "
	/* The distinct figures of the final edit, else of the outcome's draft or the latest one. */
	"'figures', (select coalesce(json_agg(x order by source, at), '[]') from ( "
	"  select text, min(at) as at, source, derivation, supported from draftmill.v_figure "
	"  where job_no = $1::bigint and case when exists (select from draftmill.review_end "
	"      where job_no = $1::bigint and reason = 'edit') then draft_no is null "
	"    else draft_no = coalesce( "
	"      (select draft_no from draftmill.outcome where job_no = $1::bigint), "
	"      (select max(draft_no) from draftmill.draft where job_no = $1::bigint)) end "
	"  group by text, source, derivation, supported) x), "
	"'critiques', (select coalesce(json_agg(x order by step_no), '[]') from ( "
	"  select step_no, draft_no, valid, invalid_reason, verdict, score, reasons, "
	"    n_issue, shape, n_cut, n_unlisted, "
	"    (select requested_model from draftmill.step s where s.job_no = c.job_no "
	"      and s.step_no = c.step_no and role = 'tool') as tool, "
	"    (select coalesce(json_agg(i order by n), '[]') from ( "
	"      select n, category, severity, at, length, snippet, suggestion, source, "
	"        invalid_citation, is_ambiguous "
	"      from draftmill.issue where job_no = c.job_no and step_no = c.step_no) i) as issues "
	"  from draftmill.critique c where job_no = $1::bigint) x), "
	"'comparisons', (select coalesce(json_agg(x order by step_no), '[]') from ( "
	"  select step_no, better, better_reasons, chosen_draft_no, chosen_by "
	"  from draftmill.step where job_no = $1::bigint and (better is not null "
	"    or chosen_by is not null)) x), "
	"'calls', (select coalesce(json_agg(x order by call_no), '[]') from ( "
	"  select o.call_no, s.step_no, o.role, o.at as opened_at, requested_model, model, class, "
	"    http_status, finish_reason, request_id, "
	"    input_tokens, cached_tokens, output_tokens, "
	"      trim_scale(cost_micro_usd / 1e6) as cost_usd, "
	"    latency_ms, n_spans, n_edits, rejected, "
	"    (select count(*) from draftmill.v_intent i where i.job_no = $1::bigint "
	"      and i.call_no = o.call_no) as n_attempts, "
	"    (select coalesce(json_agg(a order by attempt_no), '[]') from ( "
	"      select attempt_no, at, reason, http_status, latency_ms, detail "
	"      from draftmill.attempt where job_no = $1::bigint "
	"        and call_no = o.call_no) a) as attempts "
	"  from (select split_part(words, ' ', 2)::int as call_no, min(split_part(words, ' ', "
	"    1)) as role, min(at) as at "
	"      from draftmill.step, string_to_table(substr(action, 6), ', ') words "
	"      where job_no = $1::bigint and action like 'call %' group by 1) o "
	"    left join draftmill.step s on s.job_no = $1::bigint and s.call_no = o.call_no) x), "
	"'takeovers', (select coalesce(json_agg(x order by step_no), '[]') from ( "
	"  select step_no, at, worker_id, (lost & 255) + (lost >> 8) as n_lost, "
	"    trim_scale(cost_micro_usd / 1e6) as cost_usd, requested_model, models::json "
	"  from draftmill.step where job_no = $1::bigint and input = 'resumed') x), "
	"'outcome', (select row_to_json(x) from ( "
	"  select outcome, stop_reason, concat($2::json ->> stop_reason, "
	"    '" STOP_ADVICE "' || cap) as reason, stakes_rule, "
	"    self_critiqued, draft_no, score, n_iterations, n_calls, input_tokens, "
	"    cached_tokens, output_tokens, trim_scale(cost_micro_usd / 1e6) as cost_usd, "
	"    active_ms, at, encode(head, 'hex') as chain_head "
	"  from draftmill.outcome where job_no = $1::bigint) x), "
	"'output', (select row_to_json(x) from ( "
	"  select body as text, fields::json "
	"  from draftmill.output where job_no = $1::bigint) x), "
	"'decisions', (select coalesce(json_agg(x order by n), '[]') from ( "
	"  select n, v.decision_id, v.verdict, v.reviewer, v.login, v.at, v.due_at, state, reason, "
	"    detail, note, override::json, body as text, fields::json "
	"  from draftmill.v_decision v join draftmill.decision using (job_no, n) "
	"  where job_no = $1::bigint) x), "
	"'waits', (select row_to_json(x) from ( "
	"  select t.worker_id, host, w.worker_id is not null and ended_at is null as alive, "
	"    parked_for, parked_on, parked_until "
	"  from draftmill.queue t left join draftmill.worker w using (worker_id) "
	"  where job_no = $1::bigint and kind = 'run') x), "
	"'events', (select coalesce(json_agg(x order by kind = 'closed', kind), '[]') from ( "
	"  select kind, event_id, topic, partition, \"offset\", at "
	"  from draftmill.outbox left join draftmill.outbox_sent using (job_no, kind) "
	"  where job_no = $1::bigint) x), "
	"'conflicts', (select coalesce(json_agg(x order by dead_letter_no), '[]') from ( "
	"  select dead_letter_no::text, topic, partition, \"offset\", at "
	"  from draftmill.dead_letter where first_job_no = $1::bigint) x))";
/* clang-format on */

static void put_sentences(struct buf *out)
{
	struct json_out o = {.buf = out};

	json_open(&o, NULL, '{');
	for (int i = 0; i < N_STOP_REASONS; i++)
		json_put_str(&o, stop_reason_names[i], str_c(stop_reason_sentence(i, false)));
	json_close(&o, '}');
}

/* Implied currencies and zones are left out, because the formatted values show them. */
static void put_input(const struct job *job, struct buf *out)
{
	struct json_out o = {.buf = out};

	json_open(&o, NULL, '{');
	json_put_str(&o, "task", job->spec.task);
	json_open(&o, "variables", '[');
	for (const struct job_variable *v = job->variable; v < job->variable + job->n_variable;
	     v++) {
		if (variable_is_implied(v))
			continue;
		json_open(&o, NULL, '{');
		json_put_str(&o, "name", v->typed.name);
		json_put_str(&o, "value", v->typed.value);
		json_put_bool(&o, "private", variable_is_private(v));
		json_close(&o, '}');
	}
	json_close(&o, ']');
	json_close(&o, '}');
}

/* Writes the task and the formatted variables. Writes nothing if the job is erased or damaged. */
static enum status load_input(struct pg *pg, const char *job_no, struct buf *out, struct err *err)
{
	struct buf sql = BUF(SQL_BYTES_MAX);
	struct arena *a = arena_new();
	struct pg_rows *rows = NULL;
	struct job_row row;
	struct job job;
	struct err unused;

	buf_puts(&sql, "select ");
	row_columns(&sql, &job_table);
	buf_puts(&sql,
		 ", (select body from draftmill.profile p where p.profile_sha = j.profile_sha)"
		 " from draftmill.job j where job_no = $1::bigint and payload is not null");
	const enum status status = pg_query(pg, sql.p, &job_no, 1, &rows, err);

	if (status == ST_OK && pg_n(rows)) {
		const struct profile *profile = profile_read(
			a, pg_text(rows, 0, job_table.n_column), &(struct diagnostics){.n = 0});

		row_read(&job_table, rows, 0, a, &row);
		if (profile && job_load(a, &row, profile, &job, &unused))
			put_input(&job, out);
	}
	pg_rows_free(rows);
	arena_free(a);
	buf_release(&sql);
	return status;
}

static enum status load_job(struct pg *pg, struct str job_no, struct json **out, struct err *err)
{
	struct buf number = BUF(NUMBER_BYTES_MAX), sentences = BUF(SENTENCES_BYTES_MAX);
	struct buf input = BUF(INPUT_BYTES_MAX);

	buf_str(&number, job_no);
	put_sentences(&sentences);
	enum status status = load_input(pg, number.p, &input, err);
	const char *param[] = {number.p, sentences.p, input.p};

	if (status == ST_OK)
		status = query_json(pg, record_sql, param, 3, out, err);
	buf_release(&input);
	buf_release(&number);
	buf_release(&sentences);
	return status;
}

enum status job_record_load(struct pg *pg, const char *name, const char *source, struct json **out,
			    struct err *err)
{
	int64_t number;
	bool is_number = str_to_int(str_c(name), 0, INT64_MAX, &number);
	const char *param[] = {is_number ? name : NULL, name, source};
	struct json *found;
	struct str job_no;
	enum status status = query_json(pg, candidates_sql, param, 3, &found, err);

	if (status != ST_OK)
		return status;
	const struct json *jobs = json_get(found, "jobs");
	*out = found;
	if (json_size(jobs) != 1 || !json_get_str(json_item(jobs, 0), "job_no", &job_no))
		return ST_OK;
	status = load_job(pg, job_no, out, err);
	json_free(found);
	return status;
}

enum job_record job_record_kind(const struct json *record)
{
	size_t n_job = json_size(json_get(record, "jobs"));
	size_t n_dead_letter = json_size(json_get(record, "dead_letters"));

	if (json_get(record, "job"))
		return JOB_RECORD_JOB;
	if (n_job + n_dead_letter == 0)
		return JOB_RECORD_NONE;
	return n_job == 0 && n_dead_letter == 1 ? JOB_RECORD_DEAD_LETTER : JOB_RECORD_SEVERAL;
}
