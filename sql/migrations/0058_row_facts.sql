-- The facts from which plan_rows() decides; routines/batches/row_facts.sql describes them.
alter type input_row add attribute twin_is_present boolean, add attribute equals_twin boolean;

create type row_fact as (
	n                 int,
	input             input_row,
	job_no            bigint,
	job_revision      bigint,
	job_batch         text,
	job_profile       text,
	job_state         text,
	arrival           text,
	newest_revision   bigint,
	is_same           boolean,
	is_changed        boolean,
	batch_is_canceled boolean,
	batch_is_held     boolean,
	job_is_held       boolean,
	leaves_budget     boolean,
	predates_again    boolean,
	email_state       text,
	doubt             text,
	is_other_person   boolean,
	is_refused        boolean
);

-- The first key of the look-alike whose job stands for this row, which then has no job of its own.
alter table followed_row add column twin_key uuid;
create index followed_row_twin on followed_row (twin_key) where twin_key is not null;

-- Bookkeeping: the newest values of a followed row, if they have changed without a new job. That
-- happens once its email is sent, or if the email does not print them.
create table row_meaning (
	first_key   uuid primary key, -- as in job_key
	meaning_sha bytea not null
);

drop function if exists row_facts, may_write_again, needs_update, row_action, unsent_row_action,
	unstored_row_action, old_row_action, with_facts, follow_look_alike, rows_of_event,
	look_alikes, shared_look_alikes, earlier_jobs;

-- Bookkeeping: the inputs of each campaign that sends emails. See routines/batches/inputs.sql.
create table submitted_input (
	campaign    text,
	sha         bytea,            -- of its rows; under `once_per: batch`, also of its batch
	input_no    bigint not null,  -- the submission_no with which it last became the newest
	is_complete boolean not null, -- it was submitted with --complete
	primary key (campaign, sha)
);

-- Bookkeeping: the last input that has changed what an id's row says.
create table row_change (
	campaign_key uuid primary key, -- like a first key, but the same in every batch
	drop_hash    bigint not null,  -- tells apart the reasons why it has no job; 0: it is valid
	input_no     bigint not null
);

grant select on row_meaning, submitted_input, row_change to draftmill_reader;
