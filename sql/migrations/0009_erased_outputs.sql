-- The released outputs of erased jobs whose event `withdrawn` is not published yet. That event is
-- derived from the job's id, which an erasure removes from `job` if it is a hash of the content.
create table erased_output (
	job_no bigint primary key,
	id     text -- null: `job` still has it
);

grant select on erased_output to draftmill_worker, draftmill_operator, draftmill_reader;
