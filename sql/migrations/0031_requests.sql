-- The audit trail has the request of each model call. See include/record/request.h.

-- What the requests of many jobs share: a request body without a user message or an output limit.
-- It has no data of any job, so it is never erased.
create table request_template (
	sha  bytea primary key, -- of the body
	body text compression lz4 not null
);

-- A request to a model, committed before it is sent. A retry adds a row only if its body differs.
-- The body is stored as a delta, so read it from v_request or v_call.
create table request (
	job_no       bigint,
	at           timestamptz(3) not null,
	request_no   int,                            -- counts the job's rows from 0
	step_no      int not null,                   -- the next step, whose hash covers this row
	call_no      smallint not null,
	role         text not null,
	model        text not null,                  -- the id that was requested
	template_sha bytea not null,
	seal         bytea not null,
	ranges       personal_text compression lz4,  -- JSON array of [offset, length], in bytes
	additions    personal_bytea compression lz4, -- the bytes that no other row has
	primary key (job_no, request_no)
) partition by range (job_no);

-- A job of any earlier month may still be unfinished, so each month of `job` needs a partition.
do $$
declare
	statement text;
begin
	for statement in
		select format('create table %I partition of request %s',
			'request' || right(relname, 8), pg_get_expr(relpartbound, oid))
		from pg_inherits join pg_class on oid = inhrelid where inhparent = 'job'::regclass
	loop
		execute statement;
	end loop;
end $$;

-- The hash of the step's rows in `request`, or null if there are none.
alter table step add column request_sha bytea;

grant select on request, request_template to draftmill_worker, draftmill_operator, draftmill_reader;
grant insert on request, request_template to draftmill_worker;
