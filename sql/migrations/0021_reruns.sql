-- See routines/reruns.sql.

-- A request to rerun a batch. `versions` is a JSON array of the profile versions to apply, each
-- with its `sha` in hex and, if its profile has arms, its `arm` and `share`.
create table rerun (
	rerun_no         bigint generated always as identity primary key,
	batch            text not null,
	cause            text not null, -- rerun or from_scratch, as in v_kept
	reason           text,          -- only the reviews with this stop reason
	includes_started boolean not null,
	versions         text not null,
	since            timestamptz not null, -- `at`, or that of the rerun that it has taken over
	actor            text not null,        -- supplied by the caller
	login            text not null default session_user,
	at               timestamptz not null default clock_timestamp()
);
create index rerun_batch on rerun (batch);

-- How far a rerun has come. It examines the batch's jobs in the order of their numbers.
create table rerun_progress (
	rerun_no    bigint primary key,
	batch       text not null,
	shas        bytea[] not null, -- of its versions
	last_no     bigint not null,  -- the batch's newest job at the time of the request
	done_no     bigint not null default 0,      -- the jobs up to this one are examined,
	deferred    bigint[] not null default '{}', -- except for these
	is_waiting  boolean not null default false, -- only those are left
	n_jobs      bigint not null,                -- that were pending at the time of the request
	n_examined  bigint not null default 0,
	counts      json not null default '{}', -- as in include/rerun/rerun.h
	usual_calls json,                       -- for the estimated cost
	due_at      timestamptz not null,       -- from then on, a worker may do the next chunk
	n_tries     int not null default 0,     -- by workers, since the last chunk was committed
	ended       text check (ended in ('finished', 'superseded', 'canceled'))
);
create unique index rerun_unfinished on rerun_progress (batch) where ended is null;

grant select on rerun, rerun_progress to draftmill_worker, draftmill_operator, draftmill_reader;
