-- The queries of `draftmill batch`.

-- name: batch_list
-- $1 is a batch, or null for all. The newest batch is listed last, next to the prompt. `actor` and
-- `since` describe the last state change, which excludes budget changes.
select coalesce(json_agg(b order by started_at, batch), '[]') from (
	select batch, state, reason, detail as commonest_reason, n_jobs, n_done, n_needs_review,
		spent_usd, budget_usd, started_at, c.actor, c.since
	from draftmill.v_batch left join (
		select distinct on (batch) batch, actor, at::timestamptz(0) as since
		from (select *, lag(state || coalesce(reason, ''))
				over (partition by batch order by change_no) as before
			from draftmill.batch_change) l
		where before is distinct from state || coalesce(reason, '')
		order by batch, change_no desc) c using (batch)
	where $1::text is null or batch = $1) b;

-- name: batch_change
-- $1 is the batch, $2 its state, $3 its budget in micro-USD and $4 the actor. Null changes nothing.
select draftmill.change_batch($1, $2, $3, $4);
