-- Mappings that follow their rows. See routines/followed_rows.sql.

-- Bookkeeping: what a mapping knows of one row of its topic. It has hashes, but no content, and
-- outlasts erasure and pruning as job_key does, because an old event may be read again any time.
create table followed_row (
	row_key      uuid primary key, -- a hash of the mapping's source and the record's key
	has_started  boolean not null, -- its events follow the rule of routines/rows.sql
	first_key    uuid unique,      -- as in job_key: the id whose job has this row's data
	partition    int not null,     -- these two are of its newest event
	"offset"     bigint not null,
	is_applied   boolean not null, -- that event was valid, and its job is expected or stored
	timestamp_ms bigint not null,  -- the highest Kafka timestamp of its events
	lsn          bigint,           -- these two are of its last change in PostgreSQL, if
	changed_ms   bigint            -- Debezium has named one
) with (fillfactor = 80);

-- The batches whose release waits for a topic.
create table followed_batch (
	batch text primary key,
	topic text not null
);

-- The argument of follow_event(). See struct row_event in include/db/trail.h.
create type row_event as (
	row_key      uuid,
	topic        text,
	partition    int,
	"offset"     bigint,
	timestamp_ms bigint,
	lsn          bigint,
	changed_ms   bigint,
	kind         text,
	starts       boolean,
	source       text,
	old_id       text,
	id           text,
	sha          bytea,
	profile_sha  bytea,
	has_time     boolean,
	mapping      text,
	day_budget   bigint,
	holds        boolean
);

grant select on followed_row, followed_batch
	to draftmill_worker, draftmill_operator, draftmill_reader;
