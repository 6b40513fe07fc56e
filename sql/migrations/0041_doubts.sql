-- What the input has shown about a job, apart from the job's own row. See routines/core/doubts.sql.

-- The addresses that refuse a campaign's emails. An erasure keeps these rows, which hold only
-- hashes, because the refusal outlasts the person's data.
create table opt_out (
	address      text,            -- address_key()
	campaign     text,            -- see campaign_of()
	id_key       uuid,            -- of the row, as a first_key without a source; zero: no id
	cell         bigint not null, -- a hash of the refusing cells
	at           timestamptz not null default now(), -- when they first had these values
	is_overruled boolean not null default false,     -- a person has approved an email anyway
	primary key (address, campaign, id_key)
);

-- The ids that other rows of the input put in doubt.
create table row_doubt (
	first_key    uuid,          -- as in job_key
	cause        text,          -- same_id, look_alike, other_version or row_missing
	sha          bytea,         -- tells the doubts of one cause apart
	batch        text,          -- row_missing: the batch that is paused for it
	is_confirmed boolean not null default false, -- row_missing: a person has resumed that batch
	other_key    uuid,          -- the other id, for look_alike and other_version
	other_row    personal_text, -- same_id: the other row's message
	other_person text,          -- and pruned_subject() of whom that is about
	at           timestamptz not null default now(),
	primary key (first_key, cause, sha)
);
create index row_doubt_batch on row_doubt (batch) where batch is not null;
create index row_doubt_person on row_doubt (other_person) where other_person is not null;

-- The doubts that a reviewer has been told of.
create table shown_doubt (
	key         bytea primary key, -- see doubts_of()
	job_no      bigint not null,   -- the first round of the job in whose review that was
	is_approved boolean not null default false
);

grant select on opt_out, row_doubt, shown_doubt to draftmill_reader;

-- A newer row has stopped the email: why, as in cancellation.reason, and the day of its data.
alter table email add column stopped_for text, add column stopped_day date;

-- For look_alikes(). The expression must match id_likeness() in routines/batches/look_alikes.sql.
create index job_id_likeness on job (regexp_replace(upper(id collate "und-x-icu") collate "C",
	'(?<![0-9.])0+(?=[0-9])|\.0+(?=$|:)', '', 'g'));
create index expected_job_id_likeness on expected_job (regexp_replace(
	upper(id collate "und-x-icu") collate "C", '(?<![0-9.])0+(?=[0-9])|\.0+(?=$|:)', '', 'g'));
alter table expected_job add column recipients text; -- as address_keys() returns them

alter type input_row add attribute stops_email boolean, add attribute campaign text;
alter type row_plan drop attribute has_unsent_email,
	add attribute email_state text, add attribute doubt text;
alter type row_event add attribute stops_email boolean, add attribute compared_no bigint,
	add attribute campaign text, add attribute opt_out bigint;
