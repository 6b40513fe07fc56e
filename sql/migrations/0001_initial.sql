-- draftmill's initial schema, for PostgreSQL 15 or later: roles, types, tables and indexes.
-- Everything is in the schema draftmill and is owned by draftmill_owner. Functions, views and
-- triggers are in sql/routines.
--
-- `draftmill migrate` runs this file once. It needs a user who may create a schema, and who either
-- has CREATEROLE or is a member of draftmill_owner when all six roles already exist.
--
-- There are two kinds of table:
--   audit trail  Append-only, except for erase(). No login may update these rows.
--   bookkeeping  Updated in place. Losing these rows does not lose a job.
-- Prefer a new column to a new table, unless privileges, lifetime or cardinality differ.
--
-- A column named `at` is when its row was written, except in `issue`. `actor` and `reviewer` are
-- names that the caller supplied, and `login` is the role that the database authenticated.

-- ---- roles ----
-- draftmill_owner     owns everything and cannot log in
-- draftmill_worker    `draftmill worker`: appends to the audit trail and updates the bookkeeping
-- draftmill_operator  `submit`, `report`, `show`, `verify`: reads what these commands need
-- draftmill_reader    dashboards, auditors and ad hoc queries: reads everything
-- draftmill_reviewer  reads reviews and adds decisions; give each reviewer a login in this role
-- draftmill_privacy   `erase` and `prune`: calls their functions, and cannot read any job
-- The roles are created without passwords. Existing roles keep their attributes.
do $$
declare
	name text;
	-- Since PostgreSQL 16, the creator of a role is a member that may not SET ROLE to it.
	may_set_role constant text :=
		case when current_setting('server_version_num')::int < 160000
			then 'member' else 'set' end;
begin
	foreach name in array array['draftmill_owner', 'draftmill_worker', 'draftmill_operator',
		'draftmill_reader', 'draftmill_reviewer', 'draftmill_privacy']
	loop
		if not exists (select from pg_roles where rolname = name) then
			execute format('create role %I %s', name,
				case name when 'draftmill_owner' then 'nologin' else 'login' end);
		end if;
	end loop;
	if not pg_has_role(current_user, 'draftmill_owner', may_set_role) then
		execute format('grant draftmill_owner to %I', current_user);
	end if;
exception when insufficient_privilege then
	raise exception 'this user may not create the roles draftmill_owner, draftmill_worker, '
		'draftmill_operator, draftmill_reader, draftmill_reviewer and draftmill_privacy, '
		'or is not a member of draftmill_owner'
		using hint = 'run migrate as a user with CREATEROLE, or have a DBA create the '
			'roles and grant draftmill_owner to this user';
end $$;

-- Each of these is optional, because it needs a privilege that the user may lack.
do $$
declare
	setting constant text := 'idle_in_transaction_session_timeout';
	statement text;
begin
	for statement in
		-- End the transactions that people forget, unless a DBA has chosen a timeout.
		select format('alter role %I set %s = %L', rolname, setting, '1min')
		from pg_roles
		where rolname in ('draftmill_operator', 'draftmill_reader', 'draftmill_reviewer',
				'draftmill_privacy')
			and strpos(concat(rolconfig), setting) = 0
		union all
		-- Logins do not inherit settings from their roles, but they get the database's. A
		-- database with tables is left alone, because another application uses it.
		select format('alter database %I set %s = %L', current_database(), setting, '1min')
		where current_setting(setting) = '0'
			and not exists (select from pg_stat_user_tables)
		union all
		select 'grant pg_read_all_stats to draftmill_owner' -- for blocker_of()
		where not pg_has_role('draftmill_owner', 'pg_read_all_stats', 'usage')
	loop
		begin
			execute statement;
		exception when insufficient_privilege then
			null;
		end;
	end loop;
end $$;

create schema draftmill authorization draftmill_owner;
create schema if not exists draftmill_reviewer authorization draftmill_owner;
set local role draftmill_owner;
set local search_path = draftmill;

-- ---- personal columns ----
-- A column of one of these types may contain personal data, or a hash from which it can be guessed.
-- erase() finds the columns by type, so it cannot miss one.
create domain personal_text as text;
create domain personal_bytea as bytea;
create domain personal_uuid as uuid;

-- ---- job numbers ----
-- Workers allocate job numbers in blocks of 4096. routines/jobs.sql describes their format.
create sequence job_no_block as bigint increment 4096 cache 1;

-- ---- bookkeeping ----
-- The files of sql/migrations that `migrate` has run.
create table migration (
	version int primary key,
	at      timestamptz not null default clock_timestamp(),
	sha     bytea not null -- SHA-256 of the file as it was run
);

-- The files of sql/routines as `migrate` last applied them.
create table routine_file (
	name    text primary key,
	version int not null,   -- ROUTINES_VERSION of the program that last ran `migrate`
	sha     bytea not null, -- SHA-256 of the file
	at      timestamptz not null default now()
);

-- A stretch of the database's history without a failover or a restore. See routines/epochs.sql.
create table epoch (
	epoch_no          int primary key,
	began_at          timestamptz not null default clock_timestamp(),
	loss              text,                           -- why commits before it may be lost
	needs_pause       boolean not null default false, -- running batches are not paused yet
	-- The server, as it was last seen.
	seen_at           timestamptz,
	server_started_at timestamptz,
	timeline          text,
	replication       text,
	table_oid         oid,                            -- restoring a dump changes it
	kafka_checked_for timestamptz, -- the server start for which Kafka's offsets were compared
	unconfirmed       bigint[]     -- the loss is ruled out if these workers miss no commit
) with (fillfactor = 10, autovacuum_vacuum_threshold = 50);
insert into epoch (epoch_no) values (1);

-- One row per worker process, updated once, when the worker ends. Each of the worker's transactions
-- holds a share lock on the row, so it cannot commit after being declared dead. See fence().
create table worker (
	worker_id  bigint generated always as identity primary key,
	host       text not null,
	pid        int not null,
	version    text not null,
	topics     text not null default '', -- the Kafka cluster and prefix that it publishes to
	epoch_no   int not null default 1,
	started_at timestamptz not null default clock_timestamp(),
	ended_at   timestamptz,
	end_reason text
);

-- A worker's number of group commits. If the worker has counted more, commits were lost.
create table worker_commits (
	worker_id bigint primary key,
	n_commits bigint not null
) with (fillfactor = 10, autovacuum_vacuum_threshold = 50);

-- Leases are in a separate table so that a heartbeat never waits for a commit.
create table worker_lease (
	worker_id          bigint primary key,
	lease_until        timestamptz not null,
	daily_cap          bigint,                   -- its spend.daily_cap_usd, in micro-USD
	unavailable_models text not null default '', -- one per line
	demand             text not null default '', -- for rate limits, one line per model
	n_heartbeats       bigint not null default 0 -- like worker_commits
) with (fillfactor = 10, autovacuum_vacuum_threshold = 50);

-- A worker's share of one cap, in micro-USD. acquire_budget_grant() writes it in the same commit as
-- the worker's steps and intents. It cannot be rebuilt, because probes are not in the audit trail.
create table budget_grant (
	worker_id     bigint,                    -- 0: a command; see charge_day()
	grant_no      bigint,
	commit_no     bigint not null,
	batch         text,                      -- null: a grant of the daily cap
	day           date not null,             -- local_day() of the last commit
	spent         bigint not null,
	spent_earlier bigint not null default 0, -- the part spent before that day
	reserved      bigint not null,           -- worst-case cost of the open calls
	granted       bigint not null,           -- upper bound of spent + reserved
	primary key (worker_id, grant_no)
) with (fillfactor = 50);
create index budget_grant_batch on budget_grant (batch, day);

-- Makes intake idempotent: an identity (source, id, revision) creates only one job. The key is 128
-- bits of the identity's SHA-256. The table is not partitioned, so rows outlive their jobs.
create table job_key (
	key           uuid primary key,
	sha           personal_bytea,                 -- of the content; detects conflicts
	job_no        bigint not null,
	data_subject  personal_text,                  -- for erase(), once the job is dropped
	is_content_id boolean not null default false, -- the id is a hash of the job's content
	revision      bigint not null default 0,
	round         smallint not null default 0,    -- see table job
	first_key     uuid                            -- key of revision 0; links all revisions
);
create index job_key_job_no on job_key (job_no);
create index job_key_data_subject on job_key (data_subject) where data_subject is not null;
create index job_key_first_key on job_key (first_key) where revision > 0 or round > 0;

-- The work queue. `kind` is 'run' for an unfinished job, or else the kind of an unpublished event.
-- requeue() can rebuild this table from the audit trail. The five columns from parked_for on are
-- the key that a parked job waits on; see include/db/parking.h. Resuming clears only the first.
create table queue (
	job_no         bigint,
	kind           text,
	worker_id      bigint,         -- null: orphaned or parked
	parked_for     text,           -- the reason; null: not parked
	parked_batch   text,           -- empty: the wait does not belong to a batch
	parked_name    text,           -- a model or a profile version, or empty
	parked_variant bigint,         -- separates the queues under one name
	parked_rank    int,            -- of a lane's topic; -1: the key is not a lane
	parked_until   timestamptz(3), -- earliest time to resume; kept after resuming
	not_after      timestamptz(3), -- when a parked job is loaded in order to end it
	job_batch      text,           -- the batch of a parked job, for wake_canceled()
	primary key (job_no, kind)
) with (fillfactor = 80, autovacuum_vacuum_scale_factor = 0.01);
-- A query states the condition of just one of these indexes, and sorts by that index's columns.
-- Otherwise, stale statistics may lead the planner through the whole backlog.
create index queue_unparked on queue (worker_id, (kind = 'run'), job_no) where parked_for is null;
create index queue_parked
	on queue (parked_rank, parked_batch, parked_for, parked_name, parked_variant, parked_until)
	where parked_for is not null;
create index queue_waiting on queue (parked_for)
	where parked_for not in ('turn', 'batch_api') and (job_batch like 'eval:%') is not true;
create index queue_batch on queue (job_batch) where job_batch is not null;
create index queue_deadline on queue (not_after) where not_after is not null;

-- A batch at a provider's batch API. See routines/provider_batches.sql. Amounts are in micro-USD.
-- It cannot be rebuilt, and it stays after it is closed, because the budgets count its cost.
create sequence provider_batch_no;
create table provider_batch (
	provider_batch_no bigint primary key,
	name          text not null default left(replace(gen_random_uuid()::text, '-', ''), 12),
	batch         text not null,               -- whose budget pays; empty: none
	provider      text not null,
	model         text not null,               -- as in batch_call
	model_key     bigint not null,
	n_rows        int not null,
	is_full       boolean not null default false, -- more calls were waiting than it could hold
	is_limited    boolean not null default false, -- to fewer rows than the provider allows
	day           date not null,               -- local_day() whose cap it counts against
	reserved      bigint not null,             -- worst-case cost of the unsettled rows
	spent         bigint not null default 0,
	state         text not null default 'gathered'
		check (state in ('gathered', 'creating', 'running', 'collected', 'closed')),
	id            text,                        -- the provider's
	is_validated  boolean not null default false, -- the provider will not reject it anymore
	is_guess      boolean not null default false, -- that id matches only in time and size
	wrong_guesses text[] not null default '{}',
	files         text,                        -- ids of its input and result files, by spaces
	n_stored      int not null default 0,      -- rows with a response
	n_succeeded   int not null default 0,      -- of those, the ones with status 200
	worker_id     bigint,                      -- the collector that is acting on it
	claim_no      bigint not null default 0,
	created_at    timestamptz not null default now(),
	sent_at       timestamptz,
	due_at        timestamptz not null default now(), -- of the next action
	missing_since timestamptz,                 -- the provider has denied having it, or results
	error         text,                        -- of the last action
	-- These describe a provider batch that ran nothing, and delay the model's next one.
	rejection     text,
	is_queue_full boolean not null default false,
	n_failures    int not null default 0,      -- in a row
	retry_at      timestamptz
) with (fillfactor = 50);
create index provider_batch_open on provider_batch (state) where state <> 'closed';
create index provider_batch_batch on provider_batch (batch);
create index provider_batch_day on provider_batch (day);
create index provider_batch_model on provider_batch (model_key, provider_batch_no);

-- The open call of a job that uses the batch API, until the job has stored its result.
create table batch_call (
	job_no            bigint primary key,
	step_no           int not null,    -- the step and the attempt that will store the result
	attempt_no        int not null,
	batch             text not null,   -- empty: none
	provider          text not null,
	model             text not null,   -- as JSON, with its prices
	model_key         bigint not null, -- a hash of that
	request           personal_text,   -- null once it has a response
	bytes             int not null,    -- of the request
	reserved          bigint not null, -- its worst case at the batch price, in micro-USD
	live_at           timestamptz,     -- from then on, a provider batch might miss not_after
	queued_at         timestamptz not null default now(),
	provider_batch_no bigint,          -- null: it waits to be gathered
	result            text check (result in ('response', 'not_run', 'lost')), -- null: none yet
	provider_batch    text,            -- the id or name of the one that had this result
	ended_at          timestamptz,
	detail            text,            -- why there is no response
	http_status       int,             -- 0: the provider says that it was not run
	headers           personal_text,
	whole             boolean,
	response          personal_bytea
) with (toast_tuple_target = 256, autovacuum_vacuum_scale_factor = 0.01);
create index batch_call_waiting on batch_call (batch, model_key, queued_at)
	where provider_batch_no is null;
create index batch_call_sent on batch_call (provider_batch_no, job_no)
	where provider_batch_no is not null and result is null;
create index batch_call_ended on batch_call (batch, ended_at) where result is not null;

-- What a worker was processing when it crashed: a message as topic/partition/offset, or a job's
-- number. After three crashes the message or job is poison.
create table crash (
	incident text primary key, -- ensures that a crash is counted once
	target   text not null,
	at       timestamptz not null default clock_timestamp()
);
create index crash_target on crash (target);
create index crash_at on crash (at);

-- All records of a Kafka partition below next_offset are stored in this database. After a restore
-- from backup, intake resumes from there.
create table intake_offset (
	cluster     text,
	topic       text,
	partition   int,
	next_offset bigint not null,
	primary key (cluster, topic, partition)
) with (fillfactor = 10);

-- The latest batch_change of each batch. A batch without a row is running and has no budget.
create table batch (
	batch      text primary key,
	state      text not null default 'running'
		check (state in ('running', 'paused', 'canceled')),
	reason     text,                       -- if not running; see pause_batch()
	detail     text,                       -- a stop reason or a response class
	budget     bigint check (budget >= 0), -- micro-USD
	changed_at timestamptz not null default clock_timestamp(),
	sweep_at   timestamptz,                -- when wake_canceled() checks it next
	hold       text check (hold in ('held', 'released')) -- see hold_of()
);
create index batch_watched on batch (batch) where state <> 'running' or hold is not null;
create index batch_sweep on batch (sweep_at) where sweep_at is not null;

-- A batch that must pause for lost commits, but whose row was locked. Workers treat it as paused.
create table pending_pause (
	batch text primary key
);

-- All stop reasons, for reports. `migrate` fills the table from the list in the program.
create table stop_reason (
	name    text primary key,
	outcome text not null,
	rank    smallint not null -- if two reasons apply, the lower rank is reported
);

-- ---- audit trail ----
-- Most tables are partitioned into months by ranges of job_no, and each key begins with job_no.
-- include/loop/row.h lists the same columns and defines which of them enter the hash chain.
-- scripts/checks/trail-columns compares the two lists. Three features are avoided on purpose:
--   foreign keys       They would triple the cost of an insert and prevent detaching a partition.
--   check constraints  A worker interprets SQLSTATE 23514 as a missing partition, and retries.
--   floats and jsonb   The hash chain needs a single representation of each value.
--
-- A `seal` is the salted hash of a row's personal columns. The chain covers the seal rather than
-- the data, so it still verifies after an erasure. Money is in micro-USD.

-- A profile version: all rules and prompts that a job ran under, identified by the SHA-256 of its
-- canonical JSON. The table is small, so it is not partitioned.
create table profile (
	profile_sha bytea primary key,
	name        text not null,
	body        text compression lz4 not null,
	at          timestamptz not null default clock_timestamp(),
	actor       text, -- the person who stored it first; null: a worker did, from its files
	login       text not null default session_user
);

-- A profile version that no new job may use.
create table profile_retirement (
	profile_sha bytea primary key,
	actor       text not null,
	login       text not null default session_user,
	at          timestamptz not null default clock_timestamp()
);

-- The critic's input size in the first 20 calls of a profile version. critic_input() measures
-- growth against it. The row is kept when the partitions with those calls are dropped.
create table critic_input_baseline (
	profile_sha  bytea primary key,
	input_tokens bigint not null, -- the mean of those calls
	at           timestamptz not null default clock_timestamp()
);

-- A job as it was received.
create table job (
	job_no            bigint primary key,
	source            text not null,
	id                text,                           -- null: a content hash that was erased
	revision          bigint not null,
	batch             text,
	tenant            text,
	data_subject      personal_text,                  -- the person whom the data is about
	tags              personal_text,                  -- JSON array
	attributes        personal_text,                  -- CloudEvents extensions, JSON object
	traceparent       text,
	profile           text not null,
	profile_sha       bytea not null,
	arm               text,                           -- of an A/B test; null: none
	stakes            text not null,                  -- low normal high
	not_after         timestamptz(3),
	salt              personal_bytea,                 -- 16 bytes; null after erasure
	cluster           text not null,
	topic             text not null,
	partition         int not null,
	"offset"          bigint not null,
	worker_id         bigint not null,
	at                timestamptz(3) not null,
	-- The value of the Kafka record, without the variables that the profile does not declare.
	-- Intake may have raised the revision in it.
	payload           personal_bytea compression lz4,
	-- The variables that intake formatted, as JSON: {"NAME": [text, exact, currency or zone]}.
	formatted_values  personal_text compression lz4,
	seal              bytea not null,
	-- job, profile, or a rule: stakes_rules[0] VARIABLE
	stakes_source     text,
	round             smallint not null default 0,    -- one more after a `revise` or a defect
	parent_no         bigint,                         -- the previous round; null in round 0
	has_initial_draft boolean not null default false, -- draft 0 came with the job
	language          text,                           -- ISO 639 code; null: unspecified
	baseline_no       bigint,                         -- the job that an evaluation job repeats
	hash              bytea,                          -- the start of the chain
	held              boolean not null default false, -- its output waits for release_batch()
	failed_spot_check boolean not null default false, -- this round only takes a text to review
	-- The values of its `name` and `email` variables, one per line. Line 1 is the first name
	-- and line 2 the first email address; either may be empty.
	contacts          personal_text
) partition by range (job_no);
create index job_batch on job (batch, job_no) where batch is not null;
create index job_language on job (coalesce(language, 'en'), job_no); -- for find_jobs()
-- For jobs_named(). Entries are appended to a list, which is short so that no commit takes long to
-- merge it.
create index job_contacts on job using gin (string_to_array(lower(contacts), E'\n'))
	with (gin_pending_list_limit = 256) where contacts is not null;
create index job_id on job (id text_pattern_ops); -- for `draftmill show ID`; it compares bytes
create index job_parent on job (parent_no) where parent_no is not null;
create index job_unerased on job (job_no) where salt is not null; -- for prune_jobs()
create index job_held on job (batch) where held;
create index job_baseline on job (baseline_no) where baseline_no is not null;

-- One row for each input to a job's loop, with the resulting action. Replaying the rows in order
-- yields the same actions, so any worker can take over a job.
create table step (
	job_no          bigint,
	step_no         int,
	-- started responded call_failed resumed stopped
	input           text not null,
	profile_sha     bytea not null,                 -- the same as its job's
	call_no         smallint,
	worker_id       bigint not null,
	at              timestamptz(3) not null,
	active_ms       bigint not null,
	stop            text,                           -- stopped: the reason
	-- resumed, stopped: lost attempts of the open call
	lost            smallint,
	models          text compression lz4,           -- resumed: the models from here on, as JSON
	n_maybe_billed  smallint,                       -- failed attempts that may be billed
	intents         smallint,                       -- bit i: call i of the action may be sent
	role            text,
	requested_model text,
	model           text,                           -- the model that responded; sets the price
	request_id      personal_text,
	class           text,
	finish_reason   personal_text,
	http_status     smallint,
	headers         personal_text,
	whole           boolean not null default false,
	input_tokens    bigint,
	cached_tokens   bigint,
	output_tokens   bigint,
	cost_micro_usd  bigint,
	latency_ms      bigint,
	n_spans         int,                            -- sent to the refiner; 0: the whole draft
	n_edits         int,                            -- applied from the refiner's response
	-- Why edits were rejected: format, unchanged, shortened, no_closer or check:NAME.
	rejected        text,
	response        personal_bytea compression lz4, -- the body as received
	seal            bytea not null,
	-- One of `call ROLE CALLNO[, ROLE CALLNO]`, `wait` and `finish OUTCOME REASON`.
	action          text not null,
	-- Hashes of the step's rows in these four tables; null if there are none.
	draft_sha       bytea,
	critique_sha    bytea,
	issue_sha       bytea,
	attempt_sha     bytea,
	hash            bytea not null,                 -- chains this row to the previous hash
	better          text,                           -- comparison: first second tie invalid
	better_reasons  personal_text,                  -- the critic's, or a validation error
	chosen_draft_no smallint,                       -- the candidate that the loop chose
	-- only_candidate equal checks both_orders one_order tie_rule
	chosen_by       text,
	-- JSON: the step's check results and estimates, which a worker loads to resume the job.
	journal         personal_text compression lz4,
	provider_batch  text,                           -- the provider's id; null: a live response
	-- The response's list price minus its price in a provider batch or the flex tier, or null.
	saved_micro_usd bigint,
	primary key (job_no, step_no)
) partition by range (job_no);
-- A call never has two stored responses.
create unique index step_call on step (job_no, call_no) where call_no is not null;
-- For first_critic_input().
create index step_critic on step (profile_sha, job_no, step_no) where role = 'critic';

-- What happened to a call between two steps. A row is either an intent to send the call or the end
-- of the previous intent. A call's first intent is usually stored in the step that opens it.
create table attempt (
	job_no      bigint,
	call_no     smallint,
	attempt_no  int,
	worker_id   bigint not null,
	at          timestamptz(3) not null,
	reason      text not null, -- intent, withdrawn (not sent), or a failure's class
	http_status smallint,      -- these three describe a failure
	latency_ms  bigint,
	detail      personal_text,
	step_no     int,           -- the next step, whose hash covers this row
	seal        bytea,
	primary key (job_no, call_no, attempt_no)
) partition by range (job_no);

-- Each draft of a job, with the results of its checks.
create table draft (
	job_no              bigint,
	draft_no            smallint,
	step_no             int not null,
	from_draft_no       smallint,                      -- the draft before it
	body                personal_text compression lz4,
	checks              personal_text compression lz4, -- JSON array of results
	figures             personal_text compression lz4, -- JSON array; see v_figure
	seal                bytea not null,
	n_hard_failed       int not null,
	n_failed            int not null,
	confidence_permille smallint,
	-- If the profile defines fields: JSON {NAME: [byte offset in body, length]}.
	fields              text,
	n_bytes             int not null default 0,        -- of the body
	n_changed           int not null default 0,        -- bytes that its edits changed
	-- generated, supplied, repaired, regenerated (after a discarded repair) or refined
	origin              text not null default 'generated',
	primary key (job_no, draft_no)
) partition by range (job_no);
create index draft_failed on draft (job_no) where n_failed > 0; -- for find_jobs()

-- The verdict of the critic, or of a tool, on one draft.
create table critique (
	job_no         bigint,
	step_no        int,
	draft_no       smallint not null,
	valid          boolean not null,
	invalid_reason personal_text,
	score          smallint,                    -- 0..100; null: invalid, a tool, or plain text
	verdict        text,
	reasons        personal_text compression lz4,
	-- JSON array of {figure, derivation, supported}, if the draft has derived figures.
	figures        personal_text compression lz4,
	seal           bytea not null,
	n_issue        smallint not null,
	shape          text,                        -- of the response: whole fence prose thinking
	n_cut          int not null default 0,      -- issues dropped beyond the first five
	n_unlisted     smallint not null default 0, -- failed categories without an issue
	primary key (job_no, step_no)
) partition by range (job_no);

-- An issue raised by a critique.
create table issue (
	job_no           bigint,
	step_no          int,
	n                smallint,
	category         personal_text,
	severity         smallint not null,
	at               int,           -- span in the draft, bytes
	length           int,
	snippet          personal_text compression lz4,
	suggestion       personal_text compression lz4,
	seal             bytea not null,
	source           personal_text, -- the id of the source that the critic cites
	invalid_citation personal_text, -- a cited id that no source of the job has
	is_ambiguous     boolean not null default false, -- the snippet occurs more than once
	primary key (job_no, step_no, n)
) partition by range (job_no);

-- How a job ended, and its total usage.
create table outcome (
	job_no         bigint primary key,
	outcome        text not null,
	stop_reason    text not null,
	draft_no       smallint,
	score          smallint,
	n_iterations   smallint not null,
	n_calls        smallint not null,
	input_tokens   bigint not null,
	cached_tokens  bigint not null,
	output_tokens  bigint not null,
	cost_micro_usd bigint not null,
	active_ms      bigint not null,
	worker_id      bigint not null,
	at             timestamptz(3) not null,
	head           bytea not null, -- the chain's end
	cap            text,           -- the setting to raise, if a cap ended the job
	stakes_rule    text,           -- stakes_rules[0] FIELD, if that field escalated the job
	self_critiqued boolean not null default false, -- a model that wrote also answered as critic
	-- Whether one-shot mode would have released the first draft, and what it would have cost.
	one_shot_passes    boolean not null default false,
	one_shot_micro_usd bigint
) partition by range (job_no);
-- For find_jobs(). Most jobs pass, and so need no entry.
create index outcome_reason on outcome (stop_reason, job_no) where stop_reason <> 'no_issues';

-- The text for the recipient: a draft that passed or was approved, or a reviewer's edit, inside the
-- profile's templates. It is stored together with the outcome, or with the end of the review.
create table output (
	job_no  bigint primary key,
	body    personal_text compression lz4,
	fields  text,                          -- field offsets, as in table draft
	figures personal_text compression lz4, -- of an edit, as in table draft
	seal    bytea not null,
	hash    bytea not null                 -- follows the last step, or the final decision
) partition by range (job_no);

-- When a job's output was released. Only release_output() adds rows.
create table release (
	job_no   bigint primary key,
	ready_at timestamptz(3) not null,
	hash     bytea not null           -- release_hash()
) partition by range (job_no);
create index release_ready_at on release (ready_at);

-- The output was taken back, or will never be released. Only add_withdrawal() adds rows. Reasons:
--   withdrawn  A person withdrew it.
--   defect     A person scored it 1 or 2.
--   rerun      `draftmill rerun` replaced it.
--   altered    It was on hold, and no longer matches its seal.
--   expired, canceled, superseded, erased
--              It was still on hold; see review_blocker().
create table withdrawal (
	job_no  bigint primary key,
	reason  text not null,
	actor   text not null,                      -- supplied by the caller
	login   text not null default session_user,
	note    personal_text,
	at      timestamptz(3) not null default clock_timestamp(),
	profile text,                               -- these two are as in output_queue
	day     date
) partition by range (job_no);

-- The events to publish. For a dead letter, job_no holds its dead_letter_no.
create table outbox (
	job_no      bigint,
	kind        text,
	event_id    personal_uuid,
	topic       text not null,
	key         personal_bytea,
	payload     personal_bytea compression lz4, -- null: see the dead letter's value
	seal        bytea not null,
	traceparent text,
	hash        bytea,
	primary key (job_no, kind)
) partition by range (job_no);

-- The partition and offset at which an event was published.
create table outbox_sent (
	job_no    bigint,
	kind      text,
	partition int not null,
	"offset"  bigint not null,
	at        timestamptz(3) not null,
	hash      bytea,
	primary key (job_no, kind)
) partition by range (job_no);

-- The state of a batch after each change. `actor` comes from the caller; `login` is authenticated.
create table batch_change (
	change_no bigint generated always as identity primary key,
	batch     text not null,
	state     text not null,
	reason    text,
	detail    text,
	budget    bigint,
	actor     text not null,
	login     text not null default session_user,
	at        timestamptz not null,
	xid       xid8 not null default pg_current_xact_id(), -- see changed_batches()
	hold      text
);
create index batch_change_xid on batch_change (xid);
create index batch_change_batch on batch_change (batch, change_no);

-- A newer revision has replaced a waiting job, its open review or its held output.
create table replacement (
	job_no    bigint primary key,
	by_job_no bigint not null,
	at        timestamptz not null default clock_timestamp()
);
create index replacement_by on replacement (by_job_no);

-- Who erased a job or a dead letter, and when. One that was pruned can still be erased on request.
create table erasure (
	job_no    bigint,
	login     text not null default session_user,
	at        timestamptz not null default clock_timestamp(),
	is_pruned boolean not null default false, -- because of its age; see routines/retention.sql
	primary key (job_no, is_pruned)
);

-- Who dropped the partitions of a month, and when.
create table dropped_month (
	month  date primary key, -- its first day, UTC
	n_jobs bigint not null,
	login  text not null default session_user,
	at     timestamptz not null default clock_timestamp()
);

-- Bookkeeping: a job that is erased as soon as no worker owns it. See routines/erasure.sql.
create table erasure_request (
	job_no bigint primary key,
	state  text -- v_job_status.state at the time of the request
);

-- The hash chains of what people do, one for each job and batch. See routines/chain.sql.
create sequence chain_link_no as bigint;
create table chain_link (
	link_no    bigint primary key,
	job_no     bigint,
	batch      text,           -- only if job_no is null; empty: the row has no batch either
	table_name text not null,  -- of the row that the link stands for
	digest     bytea not null, -- of that row's plain columns
	seal       bytea,          -- null: the row has no personal data
	previous   bytea,          -- null: the start of the chain
	hash       bytea not null
);
create index chain_link_job on chain_link (job_no, link_no);
create index chain_link_batch on chain_link (batch, link_no) where batch is not null;

-- Messages that are not valid jobs. The table is not partitioned, so the unique key applies across
-- months, and a redelivered record does not create a second dead letter.
create table dead_letter (
	dead_letter_no bigint primary key,
	cluster        text not null,
	topic          text not null,
	partition      int not null,
	"offset"       bigint not null,
	value_sha      personal_bytea,
	reason         text not null,
	detail         personal_text,
	key            personal_bytea compression lz4,
	value          personal_bytea compression lz4,
	headers        personal_text compression lz4, -- JSON array of [key, value in hex]
	source         personal_text,
	id             personal_text,
	revision       bigint,
	-- For the reason `conflict`: the job that has the identity, and the hash of its content.
	first_job_no   bigint,
	first_sha      personal_bytea,
	worker_id      bigint not null,
	at             timestamptz(3) not null,
	data_subject   personal_text,
	salt           personal_bytea,
	seal           bytea,
	hash           bytea,
	unique (cluster, topic, partition, "offset", value_sha)
);
create index dead_letter_unerased on dead_letter (dead_letter_no) where salt is not null;
-- For erase(), which has to search the content of the messages in the last of these.
create index dead_letter_data_subject on dead_letter (data_subject) where data_subject is not null;
create index dead_letter_id on dead_letter (id) where id is not null;
create index dead_letter_first_job on dead_letter (first_job_no) where first_job_no is not null;
create index dead_letter_anonymous on dead_letter (dead_letter_no)
	where data_subject is null and num_nonnulls(key, value, headers) > 0;

-- ---- the judge ----

-- The jobs that were sampled for one of these questions:
--   loop        Is the final draft better than the first?
--   last_round  Is the last draft better than the one before it?
--   passed      Does a stricter critic find a real issue?
--   baseline    Is an evaluation job's final draft better than its baseline job's?
-- Here and in `judgment`, the draft number -1 stands for the final draft of the baseline job.
create table judge_sample (
	job_no     bigint,
	kind       text check (kind in ('loop', 'last_round', 'passed', 'baseline')),
	later_no   smallint not null, -- draft numbers
	earlier_no smallint not null, -- passed: the same as later_no
	primary key (job_no, kind)
);

-- A call to the judge, stored before it is sent. It refers to drafts rather than to a kind, so two
-- questions about the same pair share their verdicts.
create table judgment (
	judgment_no    bigint generated always as identity primary key,
	job_no         bigint not null,
	first_no       smallint not null,                           -- the drafts in the order shown
	-- Equal to first_no for a critique of a single draft.
	second_no      smallint not null,
	model          text not null,
	-- Null while the call is in flight, or if it was lost in a crash.
	verdict        text check (verdict in
		('first', 'second', 'tie', 'acceptable', 'flawed', 'unreadable', 'failed')),
	counts         boolean generated always as (verdict not in ('unreadable', 'failed')) stored,
	cost_micro_usd bigint not null check (cost_micro_usd >= 0), -- worst case while in flight
	login          text not null default session_user,
	at             timestamptz not null default clock_timestamp()
);
create index judgment_job on judgment (job_no);
create unique index judgment_once on judgment (job_no, first_no, second_no) where counts;

-- ---- batches ----

-- The first 200 finished jobs of a batch. Each profile version gets a separate sample.
create table batch_sample (
	batch       text,
	profile_sha bytea,
	jobs        bigint[] not null,
	primary key (batch, profile_sha)
);

-- ---- evaluations ----

-- A run of `draftmill eval`. See routines/evaluations.sql.
create sequence evaluation_no;
create table evaluation (
	batch      text primary key, -- eval:NUMBER
	baseline   text not null,    -- the batch that the sample was drawn from
	profile    text not null,    -- the profile under test
	n_rejected int,              -- sampled jobs that are not valid under that profile
	login      text not null default session_user,
	at         timestamptz not null default clock_timestamp()
);

-- ---- outputs ----

-- The latest horizon, in Unix milliseconds. It is a sequence because a sequence's new value is
-- visible to all sessions immediately.
create sequence release_horizon;

-- The held outputs, and the withdrawn ones for which a worker has yet to create an event or a
-- review. requeue() can rebuild this table from the audit trail.
create table output_queue (
	job_no  bigint primary key,
	batch   text,
	due_at  timestamptz, -- when a worker settles it, even if its batch is still on hold
	-- These two let the dashboard count without looking up each job.
	profile text,
	day     date         -- output_day(); null: the output is withdrawn
) with (autovacuum_vacuum_scale_factor = 0.02);
create index output_queue_batch on output_queue (batch, job_no);
create index output_queue_due on output_queue (due_at) where due_at is not null;

-- ---- reviews ----

-- A review's hash chain is: outcome, decision 0, revocation 0, decision 1, ..., review_end.
create table decision (
	job_no      bigint,
	n           int,                           -- counts from 0
	decision_id uuid not null,                 -- chosen by the caller
	verdict     text not null,                 -- approve edit reject revise
	reviewer    text not null,                 -- supplied by the caller
	login       text not null,                 -- the caller's authenticated role
	at          timestamptz(3) not null,
	due_at      timestamptz(3) not null,       -- the end of the undo period
	draft_sha   personal_bytea,                -- SHA-256 of the reviewed draft
	body        personal_text compression lz4, -- of an edit
	fields      text,                          -- field offsets, as in table draft
	note        personal_text,
	override    text,                          -- JSON array: hard checks that may fail
	seal        bytea not null,
	hash        bytea not null,
	primary key (job_no, n)
) partition by range (job_no);
create index decision_by_id on decision (decision_id);
create index decision_by_reviewer on decision (reviewer, at);
create index decision_by_time on decision (at);

-- The decision with this number never takes effect.
create table revocation (
	job_no bigint,
	n      int,
	reason text not null, -- undone failed_check invalid unchecked, or a review_blocker()
	detail text not null, -- a message that never quotes a draft
	at     timestamptz(3) not null,
	hash   bytea not null,
	primary key (job_no, n)
) partition by range (job_no);

-- How a review ended.
create table review_end (
	job_no bigint primary key,
	reason text not null, -- a verdict, a review_blocker(), or `rerun`
	n      int,           -- the final decision; null: undecided
	at     timestamptz(3) not null,
	hash   bytea not null
) partition by range (job_no);
create index review_end_unapproved on review_end (job_no) where reason not in ('approve', 'edit');

-- Decisions that decide() refused, so that the caller can look them up. The job need not exist.
create table refusal (
	decision_id uuid primary key,
	job_no      bigint,
	reason      text not null,
	detail      text not null,
	login       text not null default session_user,
	at          timestamptz(3) not null default clock_timestamp()
);
create index refusal_job on refusal (job_no);

-- The review queue. refresh_review() maintains a row until the `closed` event is created.
create table open_review (
	job_no               bigint primary key,
	state                text not null check (state in ('open', 'pending', 'closing')),
	wake_at              timestamptz not null, -- when a worker next checks it
	batch                text,
	language             text not null,
	not_after            timestamptz(3),
	draft_no             smallint,             -- the draft to review; null: none
	changes_requested_by text,                 -- the reviewer who sent it back
	opened_at            timestamptz(3) not null,
	profile              text
) with (autovacuum_vacuum_scale_factor = 0.02);
create index open_review_wake on open_review (state, wake_at);
create index open_review_batch on open_review (batch);
-- These three serve the web UI. The first expression must match lane_of() in routines/ui.sql.
create index open_review_lane on open_review
	((hashint8(job_no) & 255), coalesce(not_after, 'infinity'), language, coalesce(batch, ''))
	where state = 'open';
create index open_review_due on open_review (not_after) where not_after is not null;
create index open_review_changes_requested on open_review (changes_requested_by)
	where changes_requested_by is not null;

-- A row here overrides `undo_seconds` in all profiles, including for reviews that are already open.
create table undo_window (
	seconds int not null check (seconds >= 0)
);
create unique index undo_window_is_one_row on undo_window ((true));

-- ---- exports ----

-- How far each NAME of `export --since-last` has exported.
create table export_cursor (
	name           text primary key,
	batch          text, -- null: all batches
	exported_until timestamptz not null
);

-- ---- budgets ----

-- Its only row is locked to acquire a budget grant.
create table budget_lock ();
insert into budget_lock default values;

-- Its only row has the time_zone of the worker that started last; see local_day().
create table day_zone (
	name      text not null,
	first_day date -- the day on which the zone was last changed
);
create unique index day_zone_is_one_row on day_zone ((true));
insert into day_zone (name) values ('UTC');

-- ---- samples and spot checks ----

-- An output that was drawn for scoring, either into the daily sample of passed outputs, which every
-- reviewer is asked to score, or into a spot check.
create table sample (
	job_no   bigint not null,
	day      date,   -- of the daily sample, UTC
	draw_no  bigint, -- of a spot check
	position int,    -- in its spot check, from 1
	check (num_nonnulls(day, draw_no) = 1),
	unique nulls not distinct (job_no, draw_no)
);
create index sample_day on sample (day);
create index sample_draw on sample (draw_no);

-- Only a reviewer's latest row for an output counts. A score of 1 or 2 is always the latest.
create table score (
	job_no   bigint,
	score_id uuid,                                   -- makes submitting the form idempotent
	reviewer text not null,                          -- supplied by the caller
	login    text not null default session_user,
	score    smallint check (score between 1 and 5), -- null: the score was retracted
	note     personal_text,
	at       timestamptz not null default clock_timestamp(),
	primary key (job_no, score_id)
) partition by range (job_no);

-- A draw for a spot check. The first draw begins the check. A later one extends it to a stricter
-- target, or replaces erased outputs. See routines/spot_checks.sql.
create table spot_check (
	draw_no        bigint generated always as identity primary key,
	batch          text not null,
	check_no       int not null,      -- counts the checks of the batch from 1
	target_percent numeric not null,
	n_jobs         bigint not null,   -- in the batch at the first draw, without rounds
	n_outputs      int not null,
	n_planned      int not null,      -- the size of the sample, including earlier draws
	outputs        bigint[] not null, -- the n_outputs jobs that the sample stands for
	actor          text not null,
	login          text not null default session_user,
	at             timestamptz(3) not null default clock_timestamp()
);
create index spot_check_batch on spot_check (batch, draw_no);

-- The release of a held batch, with its row of v_spot_check at that moment.
create table batch_release (
	batch         text primary key,
	draw_no       bigint,
	check_state   text not null,    -- `none` if no spot check was begun
	n_checked     int,
	n_defects     int,
	bound_percent numeric,
	is_override   boolean not null, -- a check was begun, and its target was not met
	actor         text not null,
	login         text not null default session_user,
	at            timestamptz(3) not null default clock_timestamp()
);

-- ---- the web UI ----

-- The key that signs forms. It is stored here so that open forms survive a restart of the web UI
-- and work across instances.
create table ui_secret (
	secret uuid not null
);
create unique index ui_secret_is_one_row on ui_secret ((true));
insert into ui_secret values (gen_random_uuid());

-- ---- rollups ----

-- The jobs or reviews that one statement ended. They share a row because a row per job would cost
-- an insert, an index entry and a delete each.
create table rollup_queue (
	jobs  bigint[] not null,
	-- The table with the new rows.
	ended text not null check (ended in ('outcome', 'review_end', 'replacement'))
);
alter table rollup_queue alter jobs set storage external;

-- Aggregates of one measure on one day. The table contains no personal data, and it outlives the
-- partitions of the audit trail.
create table daily_rollup (
	batch       text collate "C", -- '': all jobs, with or without a batch
	measure     text collate "C", -- routines/measures.sql defines measure, kind and item
	kind        text collate "C",
	item        text collate "C",
	day         date,             -- UTC; when the job or the review ended
	profile     text collate "C",
	profile_sha bytea,
	arm         text collate "C", -- '': none
	bin         int,              -- time_bin() for durations; see also `top_issue`
	n           bigint not null,
	total       bigint not null,
	squares     float8,           -- of the measures `cost` and `critic_input`
	largest     bigint,           -- for durations; a job number for `top_issue`
	primary key (measure, batch, kind, day, profile_sha, bin, item, profile, arm)
) with (fillfactor = 90);

-- The input of the functions in routines/measures.sql: a job with its outcome.
create type finished_job as (
	group_no          bigint,  -- the same for jobs that agree in the five columns from `batch`
	job_no            bigint,
	batch             text,
	profile           text,
	profile_sha       bytea,
	arm               text,
	day               date,    -- on which it ended, UTC
	round             smallint,
	language          text,
	has_initial_draft boolean,
	received_at       timestamptz,
	outcome           text,
	stop_reason       text,
	is_excluded       boolean, -- from quality metrics: it was canceled or superseded
	draft_no          smallint,
	n_calls           smallint,
	input_tokens      bigint,
	cached_tokens     bigint,
	output_tokens     bigint,
	cost              bigint,  -- micro-USD
	active_ms         bigint,
	elapsed_ms        bigint,
	one_shot_passes   boolean,
	one_shot_cost     bigint
);

-- Their output: a row of daily_rollup for one group of jobs.
create type measurement as (
	group_no bigint,
	kind     text,
	item     text,
	bin      int,
	n        bigint,
	total    numeric,
	squares  float8,
	largest  bigint
);

-- ---- alerts ----

-- The owner may change a threshold. Null disables the alert.
create table quality_alert_rule (
	alert     text primary key,
	threshold float8,        -- a share, a factor, a count or days
	meaning   text not null,
	command   text not null, -- the first command to run
	fix       text not null  -- the usual remedy
);
insert into quality_alert_rule values
('all_pass', 0.95, 'The critic may be too lenient.',
	'draftmill profile test PROFILE --live',
	'If it misses defects, lower severity_threshold or use a critic from another family. '
	'If not, raise this threshold.'),
('failed_checks_stay', 1, 'Refinement is not fixing failed checks.', 'draftmill report',
	'Look for checks that contradict each other or the task, or use a stronger generator.'),
('cap_reached', 1.5, 'More jobs are reaching a limit.', 'draftmill report',
	'Undo the last change of prompt or model, or raise the limit that `draftmill show` names.'),
('slow', 2, 'The latency of a stage has increased.', 'draftmill check config',
	'Wait for the provider, lower the model''s reasoning, or use another model.'),
('cost_up', 1.2, 'The cost per job has increased.', 'draftmill report --full --batch NAME',
	'Compare "Model calls" with an older batch. '
	'Revert the prompt or model of the role whose cost rose.'),
('critic_input_up', 1.5, 'The critic''s input has grown.', 'draftmill report --full',
	'Shorten the critic''s prompt, its examples, or the sources of the jobs.'),
('one_severity', 0.9, 'The critic gives most issues the same severity.',
	'draftmill profile test PROFILE --live', 'Give each level of the rubric an example.'),
('one_category', 0.6, 'One issue category dominates.', 'draftmill ui',
	'If the issues are real, add a constraint for the generator. '
	'If not, fix the critic''s prompt.'),
('model_retiring', 30, 'The provider will stop serving this model.', 'draftmill check config',
	'Name its successor in the profiles, and remove it from the settings.'),
('undecided', 1, 'Reviews closed undecided, so their outputs were not released.',
	'draftmill export --missing', 'Decide reviews sooner, or give the jobs a later not_after.');

-- ---- privileges: each role gets only what its statements need ----
grant usage on schema draftmill to draftmill_worker, draftmill_operator, draftmill_reader,
	draftmill_reviewer, draftmill_privacy;

-- `show` and `verify` need the salts. A salt reveals nothing to a role that can read the salted
-- data, and it is erased together with that data.
grant select on job, job_key, step, attempt, draft, critique, issue, outcome, output, release,
	withdrawal, outbox, outbox_sent, dead_letter, decision, refusal, replacement, batch_change,
	score, spot_check, judge_sample, judgment, evaluation, profile_retirement,
	critic_input_baseline, erasure, dropped_month, chain_link,
	queue, output_queue, rollup_queue, worker, epoch, pending_pause, provider_batch, batch_call,
	intake_offset, export_cursor, quality_alert_rule
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on worker_lease, crash, erasure_request to draftmill_worker, draftmill_reader;
grant select on worker_commits, batch_sample, budget_grant, budget_lock, day_zone
	to draftmill_reader;

-- The reviewer reads these tables, but jobs only through routines/reviewer_views.sql.
grant select on profile, stop_reason, batch, batch_release, open_review, revocation, review_end,
	undo_window, sample, daily_rollup
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
grant usage on schema draftmill_reviewer to draftmill_reviewer;

-- Every command checks the version of the schema.
grant select on migration, routine_file to draftmill_worker, draftmill_operator, draftmill_reader,
	draftmill_reviewer, draftmill_privacy;

-- Only the worker appends to the audit trail and updates the bookkeeping. Everything else
-- is written through functions.
grant insert on job_key, job, step, attempt, draft, critique, issue, outcome, output, outbox,
	outbox_sent, dead_letter to draftmill_worker;
grant insert (profile_sha, name, body) on profile to draftmill_worker;
grant insert (profile_sha, input_tokens) on critic_input_baseline to draftmill_worker;
grant insert (host, pid, version, topics, epoch_no), update (ended_at, end_reason) on worker
	to draftmill_worker;
grant insert, update (lease_until, unavailable_models, demand, n_heartbeats), delete on worker_lease
	to draftmill_worker;
grant insert, update (worker_id, parked_for, parked_batch, parked_name, parked_variant, parked_rank,
	parked_until, not_after, job_batch), delete on queue to draftmill_worker;
grant insert (incident, target) on crash to draftmill_worker;
grant insert, update (next_offset) on intake_offset to draftmill_worker;
grant usage on sequence job_no_block to draftmill_worker;
