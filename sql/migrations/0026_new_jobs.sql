-- The argument of place_jobs() in routines/submissions.sql, which describes it.
create type new_job as (
	key               uuid,
	sha               bytea,
	job_no            bigint,
	revision          bigint,
	first_key         uuid,
	batch             text,
	held              boolean,
	has_ended         boolean,
	kept_no           bigint,
	needs_hold        boolean,
	profile           text,
	is_of_campaign    boolean,
	sourceless_key    uuid,
	default_source    text,
	past_day          date,
	previous_revision bigint,
	knows_rejection   boolean,
	starts            boolean
);

-- Bookkeeping: the revisions that a person has asked for with `submit --again`, although an earlier
-- one was rejected or withdrawn. See routines/rejections.sql.
create table rewrite_request (
	first_key uuid,   -- as in job_key
	revision  bigint,
	batch     text,
	primary key (first_key, revision)
);

grant select on rewrite_request to draftmill_reader;
