-- The queries of `draftmill submit`. Arrays are compared with `any`, so that PostgreSQL uses an
-- index under all planner settings.

-- name: submit_known
-- $1 lists the revision 0 keys. Returns all revisions of each key, newest first.
with k as materialized (select * from draftmill.job_key
		where key = any($1::uuid[])
			or ((revision > 0 or round > 0) and first_key = any($1))),
	r as (select *, first_value(job_no) over
		(partition by first_key, revision order by round desc) as last_round_no from k)
select w.n - 1, revision, encode(sha, 'hex'), job_no,
	draftmill.missing_output_reason(last_round_no)
from unnest($1) with ordinality w(key, n) join r on r.first_key = w.key and round = 0
order by w.n, revision desc;

-- name: submit_canceled_batches
select batch from draftmill.batch where state = 'canceled';

-- name: submit_probable_cost
-- $1 is the profile, $2 its version in hex, $3 the number of jobs. The mean is that of the
-- profile's last 1,000 finished jobs. If 20 or more of them have this version, only those count.
-- Returns their number, and the expected micro-USD of the generator and the refiner at the list
-- price, and of everything else.
with recent as (
	select job_no, o.cost_micro_usd, j.profile_sha = decode($2, 'hex') as is_same
	from draftmill.job j join draftmill.outcome o using (job_no)
	where j.profile = $1 and j.round = 0 and j.baseline_no is null and o.outcome <> 'failed'
		and o.stop_reason <> 'expired' and o.cost_micro_usd > 0
	order by job_no desc limit 1000)
select count(*), coalesce(ceil(avg(generator) * $3::bigint), 0),
	coalesce(ceil(avg(refiner) * $3), 0), coalesce(ceil(avg(cost_micro_usd - paid) * $3), 0)
from recent r, lateral (
	select coalesce(sum(list) filter (where role = 'generator'), 0) as generator,
		coalesce(sum(list) filter (where role = 'refiner'), 0) as refiner,
		coalesce(sum(s.cost_micro_usd), 0) as paid
	from draftmill.step s, lateral (
		select s.cost_micro_usd + coalesce(saved_micro_usd, 0) as list) l
	where s.job_no = r.job_no and role in ('generator', 'refiner')) writers
where is_same or (select count(*) from recent where is_same) < 20;

-- name: submit_budget
-- The budget of batch $1 and what it has spent, then the daily cap and today's spending, in
-- micro-USD. The cap is that of the workers or, if none is running, $2 unless that is 0.
select (select budget from draftmill.batch where batch = $1),
	coalesce((select (spent_usd * 1e6)::bigint from draftmill.v_spend where batch = $1), 0),
	coalesce((daily_cap_usd * 1e6)::bigint, case
		when not exists (select from draftmill.v_worker) then nullif($2::bigint, 0) end),
	(spent_usd * 1e6)::bigint
from draftmill.v_spend_today;

-- name: submit_store_batch
-- Registers batch $1, and sets its budget unless $2 is null. $3 is the actor.
select draftmill.change_batch($1, null, $2, $3);

-- name: submit_hold
-- $1 maps batches to `explicit`, `profile` or `none`, and $2 is the actor. Returns those that are
-- on hold. A profile's hold does not apply to a released batch, but an explicit one is an error.
select batch, draftmill.hold_batch(batch, $2)
from (select key as batch from json_each_text($1::json)
	where value = 'explicit' or coalesce(draftmill.hold_of(key) = 'held', value = 'profile')
	order by 1 offset 0) wanted;

-- name: submit_ended
-- Returns a row for each job that has ended or was dropped, and for each dead letter. $5 is the
-- topic. The others are arrays of keys, message hashes, partitions, offsets and content hashes.
with w as (select *
		from unnest($1::uuid[], $2::text[], $3::int[], $4::bigint[], $6::text[])
		with ordinality w(key, sha, partition, "offset", content, n)),
	k as materialized (select key, encode(sha, 'hex') as sha, job_no, first_key, revision
		from draftmill.job_key where key = any($1::uuid[])),
	o as materialized (select job_no, outcome, stop_reason from draftmill.outcome
		where job_no = any(array(select job_no from k))),
	j as materialized (select job_no, batch, cluster, topic, partition, "offset",
			held and draftmill.is_canceled_on_hold(job_no) as is_canceled_on_hold
		from draftmill.job where job_no = any(array(select job_no from k)))
select w.n, o.outcome, (j.topic, j.partition, j."offset") = ($5, w.partition, w."offset"),
	null, case when is_canceled and k.sha is not null then j.batch end,
	case when is_canceled or stop_reason = 'superseded' then (
		select replace(h.key::text, '-', '') from draftmill.job_key h
		where h.first_key = k.first_key and h.revision > 0 and h.revision > k.revision
			and round = 0 and encode(h.sha, 'hex') = content
		order by h.revision limit 1) end,
	is_canceled and w."offset" >= coalesce((select next_offset
		from draftmill.intake_offset m
		where (m.cluster, m.topic, m.partition) = (j.cluster, $5, w.partition)), 0)
from w join k using (key) join o using (job_no) join j using (job_no),
	lateral (select stop_reason = 'canceled' or is_canceled_on_hold as is_canceled) c
where k.sha = w.content or is_canceled or k.sha is null -- erased
union all
select w.n, 'dropped', false, null, null, null, false
from w join k using (key) where job_no not in (select job_no from j)
union all
select w.n, 'dead', true, concat_ws(': ', l.reason, l.detail), null, null, false
from w join draftmill.dead_letter l on encode(l.value_sha, 'hex') = w.sha
	and (l.topic, l.partition, l."offset") = ($5, w.partition, w."offset");

-- name: submit_count_outputs
-- Counts the released and the held outputs of the jobs with keys in $1, of their later rounds, and
-- of the jobs that `rerun` made of them.
with recursive jobs (numbers) as (
	select array(select job_no from draftmill.job_key where key = any($1::uuid[]))
	union all select array(select job_no from draftmill.job where parent_no = any(numbers)
		union select by_job_no from draftmill.replacement where job_no = any(numbers))
	from jobs where numbers <> '{}')
select (select count(*) from (select job_no from draftmill.release where job_no = any(numbers)
		except select job_no from draftmill.withdrawal where job_no = any(numbers)) r),
	(select count(*) from unnest(numbers) number, lateral (
		select from draftmill.v_held_output
		where job_no = number and blocker is null offset 0) h)
from (select array(select distinct unnest(numbers) from jobs) as numbers offset 0) a;

-- name: submit_wait_reasons
-- $1 maps keys to batches, because a job that is still on the topic has no batch in the database.
-- The result has one row for each reason: a word, the batch if it is paused or waits for provider
-- batches, and a detail.
with w as (select key::uuid, value as batch from json_each_text($1::json)),
	k as materialized (select key, job_no from draftmill.job_key
		where key = any(array(select key from w))),
	j as materialized (select job_no, batch from draftmill.job
		where job_no = any(array(select job_no from k))),
	t as materialized (select job_no, parked_for from draftmill.queue
		where job_no = any(array(select job_no from k)) and kind = 'run')
select distinct case when k.job_no is not null and t.job_no is null then 'running'
		when b.batch is not null then 'paused ' || b.reason
		when k.job_no is null then 'unread'
		else coalesce(t.parked_for, 'running') end,
	coalesce(b.batch, case t.parked_for when 'batch_api' then j.batch end), b.detail
from w left join k using (key) left join j using (job_no) left join t using (job_no)
left join draftmill.batch b on b.state = 'paused'
	and b.batch = case when k.job_no is null then w.batch else j.batch end
order by 1, 2;

-- name: submit_provider_waits
-- What batch $1 is waiting for, obstacles first.
select coalesce(json_agg(w order by waiting_for in ('provider', 'gathering'), since), '[]')
from draftmill.v_provider_wait w where batch is not distinct from $1;

-- name: submit_unavailable_models
-- No rows: no worker is running. A worker whose models are all available yields a null.
select distinct line from draftmill.v_worker
left join string_to_table(rtrim(unavailable_models, E'\n'), E'\n') as line on true
order by 1;
