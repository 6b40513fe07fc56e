-- See routines/test_copies.sql.

-- Who sent a copy of a job's email from the web UI, and where. The row is stored before the copy is
-- handed to the relay, so it does not say that the relay accepted it.
create table test_copy (
	job_no  bigint,
	address personal_text,
	actor   text not null, -- supplied by the caller
	login   text not null default session_user,
	at      timestamptz default clock_timestamp(),
	primary key (job_no, at)
);

-- Who erased the address of a test copy without erasing its job, and when.
create table test_copy_erasure (
	job_no bigint,
	digest bytea, -- of the copy, as in its chain_link
	login  text not null default session_user,
	at     timestamptz not null default clock_timestamp(),
	primary key (job_no, digest)
);

grant select on test_copy, test_copy_erasure
	to draftmill_worker, draftmill_operator, draftmill_reader;
