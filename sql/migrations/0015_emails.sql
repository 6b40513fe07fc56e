-- Sending emails. See routines/emails.sql and routines/sending.sql.

-- The profile's key `send`, as JSON. It is null for a version that sends nothing.
alter table profile add column send text generated always as (
	case when strpos(body, '"send":{') > 0 then body::json ->> 'send' end) stored;

-- Bookkeeping: the email of a released output. Its state is that of its last email_event, or
-- `queued` if it has none. Read it through v_email. The row outlives its job, as job_key does.
create table email (
	job_no      bigint primary key,
	batch       text not null,           -- empty: none
	state       text not null default 'queued'
		check (state in ('queued', 'sending', 'sent', 'failed', 'unknown', 'canceled')),
	reason      text,                    -- as in email_event
	epoch_no    int not null,            -- it was certainly unsent in this epoch
	queued_at   timestamptz not null default now(), -- or retried
	due_at      timestamptz not null,    -- of the next attempt
	expires_at  timestamptz not null,
	sender_id   bigint,                  -- the sender that has claimed it; null: none
	claimed_at  timestamptz,
	attempt_no  int not null default 0,  -- counts the claims
	n_deferrals int not null default 0,  -- since it was queued or retried
	doubted_at  timestamptz,             -- it was refused then, but the relay may be to blame
	is_suspect  boolean not null default false -- the relay accepted others right after that
) with (autovacuum_vacuum_scale_factor = 0, autovacuum_vacuum_threshold = 20000);
create index email_batch on email (batch, state);
create index email_unsent on email (job_no) where state <> 'sent';
create index email_due on email (batch, due_at) where state = 'queued' and sender_id is null;
create index email_expiry on email (expires_at) where state = 'queued';
create index email_epoch on email (epoch_no) where state = 'queued';
create index email_claimed on email (sender_id) where sender_id is not null;
create index email_doubted on email (doubted_at) where doubted_at is not null;

-- The audit trail of an email after its release. email_reason_message() explains the reasons.
--   sent      null
--   queued    deferred, interrupted, relay_refusing, retried
--   failed    refused, expired, invalid, needs_smtputf8
--   unknown   no_reply, lost_commits
--   canceled  withdrawn, defect, erased, pruned, canceled, superseded, altered
create table email_event (
	job_no     bigint,
	n          int,                        -- counts from 0
	state      text not null,
	reason     text,
	message_id personal_text,              -- it is derived from the job's id
	reply_code smallint,
	reply      personal_text,              -- of the relay, or else what went wrong
	refused    personal_text,              -- JSON array of {address, reply}
	actor      text not null,              -- supplied by the caller
	login      text not null default session_user,
	at         timestamptz(3) not null default clock_timestamp(),
	primary key (job_no, n)
) partition by range (job_no);

-- A process of `draftmill send`. Its id comes from the sequence of the workers' ids.
create table sender (
	sender_id    bigint primary key,
	epoch_no     int not null,
	n_commits    bigint not null,  -- as in worker_commits
	lease_until  timestamptz not null,
	sent_at      timestamptz,      -- when the relay last accepted one of its emails
	paused_at    timestamptz,      -- null: it is not paused
	pause_cause  text,             -- connection, login or refusals
	pause_detail text              -- never quotes a reply to an email
) with (fillfactor = 10, autovacuum_vacuum_threshold = 50);

-- After a loss: JSON array of {topic, partition, end}, the job topics' offsets at that time.
alter table epoch add column topic_ends text;

-- The addresses that a row's email would go to, one per line; null if its profile sends none.
alter type input_row add attribute recipients text;
alter type row_event add attribute recipients text;
-- The email of the row's job has failed or, if the row is filtered out, is still queued.
alter type row_plan add attribute has_unsent_email boolean;

-- What a sender reports about one attempt; see store_result().
create type email_result as (
	job_no     bigint,
	attempt_no int,
	state      text,
	reason     text,
	is_doubted boolean,
	message_id text,
	reply_code smallint,
	reply      text,
	refused    text
);

grant select on email, email_event, sender
	to draftmill_worker, draftmill_operator, draftmill_reader;
