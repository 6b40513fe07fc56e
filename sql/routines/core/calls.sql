-- Views of model calls: what each model was asked, what it answered, and the attempts that failed.

-- The HTTP body of request @of_request of job @number, byte for byte, or null once it is erased. It
-- is stored as byte ranges of other stored values; see include/core/record/request.h.
create or replace function request_body(number bigint, of_request int) returns bytea
language plpgsql stable strict set search_path = draftmill, pg_temp as $$
declare
	sources bytea;
	parts json;
begin
	select convert_to(t.body, 'UTF8') || convert_to(p.body, 'UTF8') || j.payload || (
			select string_agg(additions, '' order by request_no) from request
			where job_no = number and request_no <= of_request),
		r.ranges::json
	into sources, parts
	from request r
	join request_template t on t.sha = r.template_sha
	join job j using (job_no)
	join profile p using (profile_sha)
	where r.job_no = number and r.request_no = of_request;

	return (select string_agg(substr(sources, (part ->> 0)::int + 1, (part ->> 1)::int), ''
			order by n)
		from json_array_elements(parts) with ordinality as list (part, n));
end $$;

-- Converts an HTTP body to text. A server can send bytes that are not valid in a text. In such a
-- body, backslashes are doubled, and NUL and all bytes above 127 become octal escapes such as \377.
create or replace function body_text(body bytea) returns text language plpgsql stable strict as $$
begin
	return convert_from(body, 'UTF8');
exception when character_not_in_repertoire or untranslatable_character then
	return encode(body, 'escape');
end $$;

-- One row for each request to a model. A call has several only if its attempts differed, for
-- example because the model's settings changed while the job was waiting.
create or replace view v_request as
select job_no, request_no, call_no, role, model, at,
	body_text(request_body(job_no, request_no)) as request
from request;

-- One row for each call that has a request or has ended. `last_request` is the one that was
-- answered, or that is still waiting for its response.
create or replace view v_call as
select c.job_no, j.batch, j.profile, j.profile_sha, j.arm, c.call_no, s.step_no, s.input, c.role,
	c.requested_model, s.model, s.class, s.finish_reason, s.http_status, s.request_id,
	s.latency_ms, s.input_tokens, s.cached_tokens, s.output_tokens,
	trim_scale(s.cost_micro_usd / 1e6) as cost_usd, s.n_maybe_billed, s.worker_id,
	s.at, s.n_spans, s.n_edits, s.rejected, s.better, s.chosen_draft_no, s.chosen_by,
	s.provider_batch, trim_scale(s.saved_micro_usd / 1e6) as saved_usd,
	body_text(request_body(c.job_no, last_request.request_no)) as request,
	case when c.role = 'tool' then null
		when last_request.request_no is null then 'not recorded'
		when is_erased(j.salt) then 'erased'
		else 'recorded' end as request_status,
	body_text(s.response) as response, s.rejected_reason::text
-- The two branches have no conditions, because only then can a join look a job up in their indexes.
from (select job_no, call_no, role, requested_model, null::int as request_no from step
	union all
	select job_no, call_no, role, model, request_no from request) c
join job j using (job_no)
left join step s using (job_no, call_no)
cross join lateral (select (select max(r.request_no) from request r
	where r.job_no = c.job_no and r.call_no = c.call_no) as request_no) last_request
-- A call's row comes from the step that ended it, or else from its last request.
where c.call_no is not null and case when s.job_no is not null then c.request_no is null
	else c.request_no = last_request.request_no end;

comment on view v_call is 'One row for each call to a model or a tool. '
	'Select by job_no or batch, because request is assembled for each row that is read.';
comment on column v_call.input is 'responded or call_failed. Null, like all that describes a '
	'response, if the call is still open or its job was stopped first.';
comment on column v_call.request is 'The HTTP body of the last attempt, exactly as sent, in the '
	'JSON of the model''s API. v_request also has earlier attempts that differed.';
comment on column v_call.request_status is 'recorded, erased (also by prune), or not recorded for '
	'a call made before version 0.5.0. Null for a tool, which gets only the draft.';
comment on column v_call.response is 'The HTTP body as received, or a tool''s output. A stream is '
	'joined into one response. Null if none arrived, and once it is erased or pruned.';
comment on column v_call.rejected_reason is 'Why the response was rejected. Null once it is erased '
	'or pruned, whereas the code in rejected stays.';

-- One row for each step that starts or restarts a model call. The view also covers steps written by
-- draftmill 0.1.0, which recorded the call only as text in `action`, such as `call critic 1`.
create or replace view v_opened_call as
select job_no, step_no, coalesce(next_call_no, split_part(action, ' ', 3)::int) as call_no,
	coalesce(next_role, split_part(action, ' ', 2)) as role, intents > 0 as has_intent,
	worker_id, at
from step
where next_role is not null or starts_with(action, 'call ');

-- One row for each step at which a job switches to other models. The models are in model_set, or in
-- step.models for steps that draftmill 0.1.0 wrote.
create or replace view v_model_change as
select s.job_no, s.step_no, coalesce(m.body, s.models)::json as models
from step s left join model_set m on m.sha = s.model_set
where s.model_set is not null or s.models is not null;

-- One row for each failed attempt at a model call. `requested_model` comes from the job's profile,
-- unless the job had switched models before the attempt. A reader has no model of its own there.
create or replace view v_failure as
select a.job_no, j.batch, a.call_no, c.role,
	case c.role when 'reader' then (select r.model from request r
		where r.job_no = a.job_no and r.call_no = a.call_no
		order by r.request_no desc limit 1)
	else coalesce((select m.models from v_model_change m
		where m.job_no = a.job_no and m.step_no < a.step_no
		order by m.step_no desc limit 1), p.body::json -> 'models') #>> array[c.role, 'id']
	end as requested_model,
	a.reason as class, a.http_status, a.at, a.attempt_no, a.detail::text as message
from attempt a join job j using (job_no)
left join profile p using (profile_sha)
left join lateral (
	select o.role from v_opened_call o where o.job_no = a.job_no and o.call_no = a.call_no
	limit 1) c on true
where a.reason not in ('intent', 'withdrawn');

-- Returns the error that led to the escalation of job @number, or null. That is the last failure of
-- its last call, unless the call then succeeded. The JSON is the `last_error` of the job's events,
-- so keep it in sync with put_last_error() in C.
create or replace function last_error(number bigint) returns json
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	last_call_no int;
	ended record;
	failure record;
begin
	if not exists (select from outcome where job_no = number and stop_reason in (
		'request_failed', 'request_too_large', 'budget', 'timeout', 'expired'))
	then
		return null;
	end if;
	last_call_no := (select max(call_no) from v_opened_call where job_no = number);
	select step_no, input, role, requested_model into ended
	from step where job_no = number and call_no = last_call_no;

	if ended.input = 'responded' then -- a tool also fails if it prints invalid findings
		return (select json_strip_nulls(json_build_object(
				'role', ended.role, 'tool', ended.requested_model,
				'class', 'unreadable', 'message', invalid_reason))
			from critique
			where job_no = number and step_no = ended.step_no
				and ended.role = 'tool' and not valid);
	end if;

	select * into failure from v_failure where job_no = number and call_no = last_call_no
	order by attempt_no desc limit 1;
	if not found then
		return null;
	end if;
	return json_strip_nulls(json_build_object(
		'role', failure.role,
		case failure.role when 'tool' then 'tool' else 'model' end,
			coalesce(ended.requested_model, failure.requested_model),
		'class', failure.class,
		'http_status', failure.http_status,
		'message', nullif(failure.message, '')));
end $$;

-- One row for each intent, the record that a worker commits before it sends a model request.
-- attempt_no is 0 if the intent is stored in the step that starts the call.
create or replace view v_intent as
select job_no, step_no, call_no, 0 as attempt_no, role, worker_id, at
from v_opened_call where has_intent
union all
select a.job_no, null, a.call_no, a.attempt_no, null, a.worker_id, a.at
from attempt a where a.reason = 'intent';

-- ---- privileges ----

grant execute on routine request_body, body_text
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on v_call, v_failure, v_intent, v_model_change, v_opened_call, v_request
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine last_error to draftmill_worker, draftmill_operator, draftmill_reader;
