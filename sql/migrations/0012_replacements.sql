-- See routines/replacements.sql.

-- A job is replaced as soon as its next revision is submitted, when that has a key but no number.
-- expected_job.corrects is no longer used.
alter table replacement alter by_job_no drop not null, add column by_key uuid;
create index replacement_by_key on replacement (by_key) where by_key is not null;

-- An id whose review was closed by a newer revision, until the latest revision has an outcome.
create table replaced_review (
	first_key uuid primary key,
	opened_at timestamptz(3) not null -- of the first such review
) with (autovacuum_vacuum_scale_factor = 0.02);
create index replaced_review_age on replaced_review (opened_at);
create index open_review_age on open_review (opened_at) where state = 'open';
grant select on replaced_review to draftmill_worker, draftmill_operator, draftmill_reader;

-- `reason` is that of the jobs' cancellation; see queued_rollups().
alter table rollup_queue add column reason text, drop constraint rollup_queue_ended_check,
	add check (ended in ('outcome', 'review_end', 'replacement', 'cancellation', 'withdrawal'));

-- The rollups now take back the decisions on replaced jobs, too.
insert into daily_rollup
select scope, 'replaced_review', 'decided', reason, (e.at at time zone 'UTC')::date, profile,
	profile_sha, coalesce(arm, ''), 0, count(*), 0
from replacement join review_end e using (job_no) join job using (job_no),
	unnest(array['', nullif(batch, '')]) as scope
where n is not null and scope is not null
	and job_no not in (select unnest(jobs) from rollup_queue where ended = 'replacement')
group by 1, 4, 5, 6, 7, 8;
