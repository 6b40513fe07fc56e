-- Spending by day, batch and model. See routines/spending.sql.

-- The probes that a provider has billed. They belong to no job.
create table probe (
	worker_id      bigint,          -- 0: it was part of a provider batch
	probe_no       bigint,          -- counts a worker's probes; or the provider batch's number
	batch          text,            -- whose budget paid; null: none
	model          text not null,
	cost_micro_usd bigint not null check (cost_micro_usd >= 0),
	at             timestamptz not null default now(),
	primary key (worker_id, probe_no)
);
grant select on probe to draftmill_worker, draftmill_operator, draftmill_reader;
grant insert (worker_id, probe_no, batch, model, cost_micro_usd) on probe to draftmill_worker;

-- The jobs that are already in the rollups are queued again, for the new measure alone. This reads
-- one index of `outcome`. The lock keeps a worker from rolling up jobs meanwhile.
lock table daily_rollup in exclusive mode;
alter table rollup_queue drop constraint rollup_queue_ended_check,
	add check (ended in ('outcome', 'review_end', 'replacement', 'cancellation', 'withdrawal',
		'spend'));
insert into rollup_queue (jobs, ended, reason)
select array_agg(job_no), 'spend', reason
from (select *, row_number() over () / 1000 as chunk
	from (select job_no, null as reason from outcome
		where not exists (select from rollup_queue, unnest(jobs) number
			where ended = 'outcome' and number = job_no)
		union all
		select job_no, 'replaced' from replacement
		where not exists (select from rollup_queue, unnest(jobs) number
			where ended = 'replacement' and number = job_no)) counted) numbered
group by chunk, reason;
