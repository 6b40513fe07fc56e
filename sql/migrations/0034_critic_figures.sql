-- What became of the critic's flags. See routines/reports/flags.sql.

create index score_by_time on score (at); -- for read_outputs()

-- The jobs and decisions that are already in the rollups are queued again, for the new measures
-- alone. The lock keeps a worker from rolling up jobs meanwhile.
lock table daily_rollup in exclusive mode;
alter table rollup_queue drop constraint rollup_queue_ended_check,
	add check (ended in ('outcome', 'review_end', 'replacement', 'cancellation', 'withdrawal',
		'spend', 'flags'));
insert into rollup_queue (jobs, ended, reason)
select array_agg(job_no), 'flags', reason
from (select *, row_number() over () / 1000 as chunk
	from (select job_no, 'outcome' as reason from outcome
		union all
		select job_no, 'review_end' from review_end) past
	where not exists (select from rollup_queue, unnest(jobs) number
		where ended = past.reason and number = job_no)) numbered
group by chunk, reason;

update quality_alert_rule set meaning = 'Too many jobs reach a limit or get stuck.',
	fix = 'For budget or timeout, raise the limit that `draftmill show` names. Otherwise, '
		'first test the critic for false alarms with `draftmill profile test`.'
	where alert = 'cap_reached';
update quality_alert_rule
	set fix = 'Use a stronger critic, or lower severity_threshold if it flags few drafts. '
		'Then read or judge a new batch.'
	where alert = 'missed_issues';
