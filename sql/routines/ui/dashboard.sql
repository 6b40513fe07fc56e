-- The progress bars of the web UI's dashboard.

-- Returns the segments of the progress bar of batch @name.
--   stage   The state of the jobs. For jobs that have an email, the email's state is used instead.
--   n       The number of jobs in that stage.
--   filter  The URL query that lists them (see ui/search.sql). Null for jobs still in Kafka.
-- Counting unfinished jobs is slow, so the caller passes the totals that it already has from
-- v_batch: n_jobs as @n_all, and n_done as @n_done.
create or replace function batch_stages(name text, n_all bigint, n_done bigint)
returns table (place int, stage text, n numeric, filter text)
language sql stable set search_path = draftmill set enable_seqscan = on as $$
	with withdrawn_emails as materialized (
		select (select state from v_email_state
				where job_no = withdrawal.job_no),
			exists (select from v_current_job
				where job_no = withdrawal.job_no) as is_current
		from withdrawals_around(name) withdrawal
		where (select batch from email where job_no = withdrawal.job_no) = name
			and not is_email_replaced(job_no)
	),
	emails as (
		select state, n_ever,
			n_ever - (select count(*) from withdrawn_emails
				where state = counted.state and not is_current) as n
		from count_emails(name)
		cross join lateral unnest(
			'{sent, queued, unknown, failed, canceled}'::text[],
			array[sent, queued, unknown, failed, canceled]
		) counted (state, n_ever)
	),
	emailed as (
		select sum(n_ever) - (select count(*) from withdrawn_emails)
				as n_emailed,
			case when sum(n_ever) > 0 then '&email=none' end
				as without_email
		from emails
	),
	submitted as (
		select count(*) as n_submitted
		from v_unstored_job
		where batch = name
			and n_done < n_all
			and state <> 'abandoned'
			and canceled_for is null
	),
	stages (stage, n, filter) as (
		select job_stage.*
		from job_counts(name, reads_backlog => false)
		cross join emailed
		cross join submitted
		cross join lateral (values
			('released', n_released - n_emailed,
				concat('status=released', without_email)),
			('held', n_held, 'status=held'),
			('needs_review', n_needs_review, 'status=needs_review'),
			('running', n_all - n_done - n_submitted + n_running,
				'status=unfinished'),
			('submitted', n_submitted, null),
			('failed', n_failed, 'status=failed'),
			('rejected', n_rejected, 'status=rejected')
		) job_stage
		union all
		select 'email_' || state, n, 'email=' || state
		from emails
		where state <> 'canceled'
		union all
		select 'email_stopped', count_stopped_emails(name), 'status=released&email=canceled'
	),
	all_stages as (
		select * from stages
		union all
		select 'dropped', n_all - sum(n), 'status=dropped' from stages
	)
	select array_position(array['email_sent', 'released', 'email_queued',
			'held', 'needs_review', 'running', 'submitted',
			'email_unknown', 'email_failed', 'failed', 'rejected',
			'email_stopped', 'dropped'], stage),
		stage, n, filter
	from all_stages
	where n > 0
$$;

-- ---- privileges ----

grant execute on routine batch_stages to draftmill_operator, draftmill_reader;
