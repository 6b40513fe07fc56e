-- The jobs that an erasure scrubs because they name the person, although they are someone else's.
-- Their ids are not barred, so they keep their hashes in job_key, as pruned jobs do. A row outlives
-- its job's partition, and is deleted when the job's own data subject is erased.
create table bystander (
	job_no     bigint primary key,
	settled_as text -- its state in revisions_of(); null: it was pending, queued or canceled
);

grant select on bystander to draftmill_worker, draftmill_operator, draftmill_reader;
