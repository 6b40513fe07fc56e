-- draftmill's database, for PostgreSQL 15 or later. This file makes the roles and the tables of
-- jobs. Everything lives in the schema draftmill and belongs to draftmill_owner.
--
-- `draftmill migrate` runs each numbered file once, in one transaction. It needs a superuser. If
-- the five roles exist, a member of draftmill_owner who may create a schema is enough.
--
-- There are two kinds of table:
--   the trail        Rows are added and never changed, except by erase(). No login may update them.
--   the bookkeeping  Rows change all the time. Losing them loses no job.
-- Add a table only for another privilege, lifetime or number of rows. Otherwise add a column.

-- ---- roles ----
-- draftmill_owner     owns everything and cannot log in
-- draftmill_worker    `draftmill worker`: adds to the trail and does the bookkeeping
-- draftmill_operator  `submit`, `report`, `show`, `verify`: reads what these commands need
-- draftmill_reader    panels, auditors and your own SQL: reads everything
-- draftmill_reviewer  reads cases and adds decisions; give each person a login in this role
-- The roles have no passwords; give them passwords or certificates. An existing role is left alone.
do $$
declare
	name text;
begin
	foreach name in array array['draftmill_owner', 'draftmill_worker', 'draftmill_operator',
		'draftmill_reader', 'draftmill_reviewer']
	loop
		if not exists (select from pg_roles where rolname = name) then
			execute format('create role %I %s', name,
				case name when 'draftmill_owner' then 'nologin' else 'login' end);
		end if;
	end loop;
	if not pg_has_role(current_user, 'draftmill_owner', 'member') then
		execute format('grant draftmill_owner to %I', current_user);
	end if;
exception when insufficient_privilege then
	raise exception 'this user may not create the roles draftmill_owner, draftmill_worker, '
		'draftmill_operator, draftmill_reader and draftmill_reviewer, '
		'or is no member of draftmill_owner'
		using hint = 'run migrate as a superuser, or let one create the roles '
			'and grant draftmill_owner to this user';
end $$;

create schema draftmill authorization draftmill_owner;
set role draftmill_owner;
set search_path = draftmill;

-- ---- personal columns ----
-- A column of one of these types may hold a person's text, or a hash by which it can be guessed.
-- erase() finds the columns by their type, so it cannot forget one.
create domain personal_text as text;
create domain personal_bytea as bytea;
create domain personal_uuid as uuid;

create function personal_columns(of_table regclass) returns setof name language sql stable as $$
	select attname from pg_attribute where attrelid = of_table and atttypid = any(array[
		'draftmill.personal_text', 'draftmill.personal_bytea',
		'draftmill.personal_uuid']::regtype[])
$$;

-- The planner's statistics keep sample values, which pg_stats would show after an erasure. An id
-- and its key may be a hash of the job's content.
create function keep_no_samples(of_table regclass) returns void language plpgsql as $$
declare
	column_name name;
begin
	for column_name in select draftmill.personal_columns(of_table)
		union select attname from pg_attribute where attrelid = of_table
			and attname in ('id', 'key', 'first_key')
	loop
		execute format('alter table %s alter %I set statistics 0', of_table, column_name);
	end loop;
end $$;

-- ---- numbers and times ----
-- A job_no is the milliseconds since 2025-01-01 UTC, shifted left by 20 bits, plus a sequence
-- number. It is the job's identity, its partition key and roughly its age. So all rows of a job lie
-- in the same month, whenever they were written. Dead letters are numbered in the same way.
create function job_no_at(t timestamptz) returns bigint language sql immutable parallel safe as
$$ select ((extract(epoch from t) * 1000)::bigint - 1735689600000) << 20 $$;

create function job_time(n bigint) returns timestamptz language sql immutable parallel safe as
$$ select to_timestamp(((n >> 20) + 1735689600000) / 1000.0) $$;

-- A worker draws 4096 numbers at a time, by the database's clock. 256 such blocks fit into one
-- millisecond. The mask 1044480 is 255 * 4096.
create sequence job_block as bigint increment 4096 cache 1;

create function draw_block() returns bigint language sql volatile as
$$ select draftmill.job_no_at(clock_timestamp()) | (nextval('draftmill.job_block') & 1044480) $$;

-- The server's timeline. It changes when a standby is promoted, which may lose the last commits.
create function timeline() returns text language sql volatile as
$$ select substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) $$;

-- ---- bookkeeping ----
create table migration (
	version int primary key,
	at      timestamptz not null default clock_timestamp(),
	sha     bytea not null -- SHA-256 of the file as it was run
);

-- One row for each start of a worker. It is updated once, when the worker ends. Each commit of the
-- worker holds a share lock on the row, so no commit can follow its death: see fence().
create table worker (
	worker_id bigint generated always as identity primary key,
	host      text not null,
	pid       int not null,
	version   text not null,
	topics    text not null default '', -- the Kafka cluster and prefix that it publishes to
	timeline  text not null default draftmill.timeline(),
	born_at   timestamptz not null default clock_timestamp(),
	died_at   timestamptz,
	died_of   text
);

-- The lease has a table of its own, so that a heartbeat never waits for a commit.
create table worker_lease (
	worker_id   bigint primary key,
	lease_until timestamptz not null,
	day_cap     bigint,                  -- its spend.day_usd, in micro-USD
	alarms      text not null default '' -- its models at fault, one a line
) with (fillfactor = 10, autovacuum_vacuum_threshold = 50);

-- A worker's part of one cap, in micro-USD. draw_money() writes it in the commit that stores the
-- worker's steps and intents. It cannot be rebuilt, because probes leave no trail.
create table slice (
	worker_id     bigint,                    -- 0: a command, see charge_day()
	slice_no      bigint,
	commit_no     bigint not null,
	batch         text,                      -- null: it is a slice of the day's cap
	day           date not null,             -- of the last commit, UTC
	spent         bigint not null,
	spent_earlier bigint not null default 0, -- the part of it before that day
	reserved      bigint not null,           -- the worst case of the open requests
	granted       bigint not null,           -- spent and reserved stay within it
	primary key (worker_id, slice_no)
) with (fillfactor = 50);
create index slice_batch on slice (batch, day);

-- Settles the slices of dead workers: their open requests count in full, and the rest is free.
-- A worker's lease is deleted only after the fence has stopped its commits.
create view v_slice as
select worker_id, slice_no, batch, day, spent_earlier,
	case when lives then spent else spent + reserved end as spent,
	case when lives then reserved else 0 end as reserved,
	case when lives then granted else spent + reserved end as granted
from (select *, worker_id in (select worker_id from worker_lease) as lives from slice) s;

-- What counts against each batch's budget.
create view v_spend as
select batch, sum(spent)::bigint as spent, sum(reserved)::bigint as reserved
from v_slice where batch is not null group by batch;

-- Makes sure that an identity (source, id, revision) becomes only one job. The key is 128 bits of
-- the identity's SHA-256. The table is not partitioned, so a row outlives the month of its job.
create table job_key (
	key        uuid primary key,
	sha        personal_bytea,             -- of the content: tells a duplicate from a change
	job_no     bigint not null,
	subject    personal_text,              -- erase() needs these two after the month is dropped
	of_content boolean not null default false, -- the id is a hash of the job's content
	revision   bigint not null default 0,
	round      smallint not null default 0, -- see table job
	first_key  uuid                        -- of revision 0; submit finds later ones by it
);
create index job_key_job_no on job_key (job_no);
create index job_key_first_key on job_key (first_key) where revision > 0 or round > 0;

-- The queue of work. `what` is 'run' for a job without an outcome. Otherwise it is the kind of an
-- event that is not on its topic yet. requeue() can rebuild the table from the trail.
create table todo (
	job_no       bigint,
	what         text,
	worker_id    bigint,         -- null: an orphan or parked
	parked_for   text,           -- the reason; null: it is not parked
	parked_on    text,           -- a key for what it waits on; kept afterwards
	parked_until timestamptz(3), -- it resumes no sooner; kept afterwards
	not_after    timestamptz(3), -- then a parked job is loaded, in order to end
	primary key (job_no, what)
) with (fillfactor = 80);
create index todo_orphan on todo (job_no) where worker_id is null and parked_for is null;
create index todo_parked on todo (parked_on, parked_until) where parked_for is not null;
create index todo_deadline on todo (not_after) where not_after is not null;

-- Returns up to 1,000 keys whose parked jobs may resume. It skips the keys in @held, one a line.
-- The key of a lane is lane/RANK/BATCH/TENANT, and a line with BATCH holds all lanes of that batch.
-- It jumps from key to key in the index, so the number of held jobs does not matter.
create function due_keys(held text) returns text[] language plpgsql stable as $$
declare
	passed_by constant text[] := string_to_array(held, E'\n');
	due text[] := '{}';
	key text := '';
	soonest timestamptz;
begin
	while cardinality(due) < 1000 loop
		select parked_on, parked_until into key, soonest from draftmill.todo
			where parked_for is not null and parked_on > key
			order by parked_on, parked_until limit 1;
		exit when not found;
		continue when soonest > now() or key = any(passed_by)
			or (key like 'lane/%' and split_part(key, '/', 3) = any(passed_by));
		due := due || key;
	end loop;
	return due;
end $$;

-- Locks up to @most parked jobs that a worker may resume. Lanes of a lower rank go first, and keys
-- of one rank get equal parts. Other keys share the last rank. A few jobs whose deadline has
-- passed are added, held or not. They end at once, so they take no place in the worker's memory.
create function lock_due_jobs(held text, most bigint) returns bigint[] language plpgsql as $$
declare
	due bigint[] := '{}';
	key text;
	n_keys_left bigint;
begin
	for key, n_keys_left in
		select k, row_number() over (partition by rank order by random()) as place
		from (select k, coalesce(own_rank, max(own_rank) over ()) as rank
			from (select k, substring(k, '^lane/(\d+)/') as own_rank
				from unnest(draftmill.due_keys(held)) k) keys) ranked
		order by rank, place desc
	loop
		exit when cardinality(due) >= most;
		due := due || array(select job_no from draftmill.todo
			where parked_for is not null and parked_on = key and parked_until <= now()
			order by parked_until
			limit ceil((most - cardinality(due))::numeric / n_keys_left)
			for update skip locked);
	end loop;
	return due || array(select job_no from draftmill.todo where not_after <= now()
		order by not_after limit 64 for update skip locked);
end $$;

-- What a worker was processing when it crashed: a message as topic/partition/offset, or a job's
-- number. After three crashes the message or job is poison.
create table crash (
	incident text primary key, -- one crash counts once
	what     text not null,
	at       timestamptz not null default clock_timestamp()
);
create index crash_what on crash (what);

-- This database has stored all records of a Kafka partition below next_offset. After a restore from
-- a backup, intake starts again from there.
create table intake_offset (
	cluster     text,
	topic       text,
	part        int,
	next_offset bigint not null,
	primary key (cluster, topic, part)
) with (fillfactor = 10);

-- The last row of batch_change for each batch. A batch without a row runs and has no budget.
create table batch (
	batch      text primary key,
	state      text not null default 'running', -- running paused cancelled
	why        text,                            -- it does not run: person budget escalations
	detail     text,                            -- of escalations: the commonest stop reason
	budget     bigint,                          -- micro-USD
	changed_at timestamptz not null default clock_timestamp(),
	swept_at   timestamptz                      -- when a cancelled batch had no parked job left
);

-- The ways in which a job can end, for reports. `migrate` fills it from the program's own list.
create table stop_reason (
	name    text primary key,
	outcome text not null,
	rank    smallint not null -- if two reasons apply, the lower rank is reported
);

-- ---- the trail ----
-- Most tables are partitioned into months by ranges of job_no, and each key begins with job_no.
-- include/loop/row.h lists the same columns, and says which of them enter the hash chain.
-- scripts/checks/trail-columns compares the two lists. Three things are left out on purpose:
--   foreign keys       They would triple the cost of an insert, and no month could be detached.
--   check constraints  A worker takes SQLSTATE 23514 for a missing month, and waits for it.
--   floats and jsonb   The hash chain needs exactly one spelling of each value.
--
-- A `seal` is the salted hash of a row's personal columns. The chain covers the seal and not the
-- texts, so it still verifies after an erasure. Money is in micro-USD.

-- A profile version: all rules and prompts that a job ran under. Its name is the SHA-256 of its
-- canonical JSON. The table is small, so it is not partitioned.
create table profile (
	profile_sha bytea primary key,
	name        text not null,
	body        text compression lz4 not null,
	at          timestamptz not null default clock_timestamp()
);

-- Stores a version for `submit`. Views cast these members, so one bad row would break them for all.
create function store_profile(body text) returns void
language plpgsql strict security definer set search_path = draftmill, pg_temp as $$
declare
	given constant json := body::json;
begin
	if octet_length(body) > 4 << 20 or num_nulls(body::jsonb, (given ->> 'pass_score')::int,
		(given ->> 'severity_threshold')::int, (given #>> '{limits,iterations}')::int) > 0
	then
		raise exception 'this is no profile version' using hint = 'use `draftmill submit`';
	end if;
	insert into profile values (sha256(convert_to(body, 'UTF8')), given ->> 'name', body)
		on conflict do nothing;
end $$;

-- How many input tokens a version's critic read in its first 20 calls. v_critic_input measures
-- growth against this. The row stays when the months of those calls are dropped.
create table critic_baseline (
	profile_sha bytea primary key,
	n_call      smallint not null, -- always 20
	tokens_in   bigint not null,   -- the mean of those calls
	at          timestamptz not null default clock_timestamp()
);

-- A job as it was taken in.
create table job (
	job_no        bigint primary key,
	source        text not null,
	id            text,                     -- null: it was a hash of the content and is erased
	revision      bigint not null,
	batch         text,
	tenant        text,
	subject       personal_text,            -- the person written about
	tags          personal_text,            -- JSON array
	attributes    personal_text,            -- further CloudEvents attributes, JSON object
	traceparent   text,
	profile       text not null,
	profile_sha   bytea not null,
	arm           text,                     -- of an A/B comparison; null: the profile has none
	stakes        text not null,            -- low normal high
	not_after     timestamptz(3),
	salt          personal_bytea,           -- 16 bytes; null once the person's texts are erased
	cluster       text not null,
	topic         text not null,
	part          int not null,
	"offset"      bigint not null,
	worker_id     bigint not null,
	at            timestamptz(3) not null,
	-- The value of the Kafka record. Intake may have raised the revision in it.
	payload       personal_bytea compression lz4,
	seal          bytea not null,
	stakes_by     text,                     -- job, profile, or a rule: stakes_rules[0] VARIABLE
	round         smallint not null default 0, -- 1 or 2: a person sent the text back
	parent_no     bigint,                   -- the round before it; null in round 0
	brought_draft boolean not null default false, -- draft 0 came with the job
	language      text,                     -- ISO 639 code; null: the job names none
	hash          bytea                     -- the start of the chain
) partition by range (job_no);
create index job_batch on job (batch) where batch is not null;
create index job_id on job (id text_pattern_ops); -- for `draftmill show ID`; it compares bytes
create index job_parent on job (parent_no) where parent_no is not null;

-- One row for each fact that reached a job's loop, with what the loop decided. Replaying the rows
-- in order gives the same decisions. So any worker can take a job over.
create table step (
	job_no          bigint,
	step_no         int,
	fact            text not null,          -- started replied call_failed resumed stopped
	profile_sha     bytea not null,         -- the same as its job's
	call_no         smallint,
	worker_id       bigint not null,
	at              timestamptz(3) not null,
	active_ms       bigint not null,
	stop            text,                   -- stopped: why
	lost            smallint,               -- resumed, stopped: lost attempts of the open call
	models          text compression lz4,   -- resumed: the models from here on, as JSON
	n_maybe_billed  smallint,               -- earlier attempts that may have been billed
	intents         smallint,               -- bit i: the action's call i may now be sent
	role            text,
	model_asked     text,
	model           text,                   -- the one that answered; it sets the price
	request_id      personal_text,
	class           text,
	finish_reason   personal_text,
	http_status     smallint,
	headers         personal_text,
	whole           boolean not null default false,
	tokens_in       bigint,
	tokens_cached   bigint,
	tokens_out      bigint,
	cost_micro_usd  bigint,
	latency_ms      bigint,
	n_places        int,                    -- given to the refiner; 0: the whole text
	n_edits         int,                    -- taken from the refiner's reply
	-- Why not all edits were taken: form, unchanged, entity or check:NAME.
	rejected        text,
	reply           personal_bytea compression lz4, -- the body as received
	seal            bytea not null,
	-- One of `call ROLE CALLNO[, ROLE CALLNO]`, `wait` and `finish OUTCOME REASON`.
	action          text not null,
	-- These four hash the step's rows in those tables. Null: it has no rows there.
	draft_sha       bytea,
	critique_sha    bytea,
	issue_sha       bytea,
	attempt_sha     bytea,
	hash            bytea not null,         -- the chain: covers this row and the hash before it
	better          text,                   -- of two candidates: first second tie invalid
	better_reasons  personal_text,          -- the critic's, or why its answer is invalid
	chosen_draft_no smallint,               -- the candidate that the loop goes on with
	chosen_by       text,                   -- alone equal checks both_orders one_order tie_rule
	primary key (job_no, step_no)
) partition by range (job_no);
-- A call never has two stored replies.
create unique index step_call on step (job_no, call_no) where call_no is not null;
-- For first_critic_input().
create index step_critic on step (profile_sha, job_no, step_no) where role = 'critic';

-- What happened to a call between two steps. A row is an intent to send it, or closes the intent
-- before it. The first intent of a call usually stands in the step that opens it.
create table attempt (
	job_no      bigint,
	call_no     smallint,
	attempt_no  int,
	worker_id   bigint not null,
	at          timestamptz(3) not null,
	why         text not null, -- intent, withdrawn (not sent), or a failure's class
	http_status smallint,      -- these three describe a failure
	latency_ms  bigint,
	detail      personal_text,
	step_no     int,           -- the next step; it takes the row into the chain
	seal        bytea,
	primary key (job_no, call_no, attempt_no)
) partition by range (job_no);

-- Each version of a job's text, with the results of its checks.
create table draft (
	job_no              bigint,
	draft_no            smallint,
	step_no             int not null,
	from_draft_no       smallint,                      -- the draft it refines
	body                personal_text compression lz4,
	checks              personal_text compression lz4, -- JSON array of results
	seal                bytea not null,
	n_hard_failed       int not null,
	n_failed            int not null,
	confidence_permille smallint,
	-- If the profile names parts of the text: JSON {NAME: [first byte in body, bytes]}.
	fields              text,
	n_bytes             int not null default 0,        -- of the body
	n_changed           int not null default 0,        -- bytes that its edits changed
	primary key (job_no, draft_no)
) partition by range (job_no);

-- The verdict of the critic, or of a tool, on one draft.
create table critique (
	job_no     bigint,
	step_no    int,
	draft_no   smallint not null,
	valid      boolean not null,
	fault      personal_text,
	score      smallint,                    -- 0..100; null: not valid, or none is asked for
	verdict    text,
	reasons    personal_text compression lz4,
	seal       bytea not null,
	n_issue    smallint not null,
	n_ignored  int not null,
	shape      text,                        -- of the reply: whole fence prose thinking
	n_cut      int not null default 0,      -- issues over five
	n_unlisted smallint not null default 0, -- marked categories without an issue
	primary key (job_no, step_no)
) partition by range (job_no);

-- One fault that a critique names.
create table issue (
	job_no     bigint,
	step_no    int,
	n          smallint,
	category   personal_text,
	severity   smallint not null,
	at         int,           -- span in the draft, bytes
	length     int,
	snippet    personal_text compression lz4,
	suggestion personal_text compression lz4,
	seal       bytea not null,
	source     personal_text, -- the id of the source that the critic cites
	miscited   personal_text, -- a cited id that no source of the job has
	primary key (job_no, step_no, n)
) partition by range (job_no);

-- How a job ended, and what it cost in all.
create table outcome (
	job_no         bigint primary key,
	outcome        text not null,
	stop_reason    text not null,
	draft_no       smallint,
	score          smallint,
	n_iterations   smallint not null,
	n_calls        smallint not null,
	tokens_in      bigint not null,
	tokens_cached  bigint not null,
	tokens_out     bigint not null,
	cost_micro_usd bigint not null,
	active_ms      bigint not null,
	worker_id      bigint not null,
	at             timestamptz(3) not null,
	head           bytea not null, -- the chain's end
	cap            text            -- the setting to raise, if a cap ended the job
) partition by range (job_no);

-- Since when the text of a job may be sent. Only release_text() adds rows.
create table release (
	job_no   bigint primary key,
	ready_at timestamptz(3) not null
) partition by range (job_no);
create index release_ready_at on release (ready_at);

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

-- Where an event lies on its topic.
create table outbox_sent (
	job_no   bigint,
	kind     text,
	part     int not null,
	"offset" bigint not null,
	at       timestamptz(3) not null,
	hash     bytea,
	primary key (job_no, kind)
) partition by range (job_no);

-- A batch as it was after each change. `who` is the name that the caller gave; `login` is proven.
create table batch_change (
	change_no bigint generated always as identity primary key,
	batch     text not null,
	state     text not null,
	why       text,
	detail    text,
	budget    bigint,
	who       text not null,
	login     text not null default session_user,
	at        timestamptz not null
);

-- A newer revision has taken the place of a job that waited, or of its open case.
create table replacement (
	job_no    bigint primary key,
	by_job_no bigint not null,
	at        timestamptz not null default clock_timestamp()
);
create index replacement_by on replacement (by_job_no);

-- Who erased a job or a dead letter, and when.
create table erasure (
	job_no bigint primary key,
	login  text not null default session_user,
	at     timestamptz not null default clock_timestamp()
);

-- Messages that are not valid jobs. The table is not partitioned, so the unique key holds across
-- months: a record that is read again makes no second dead letter.
create table dead_letter (
	dead_letter_no bigint primary key,
	cluster        text not null,
	topic          text not null,
	part           int not null,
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
	subject        personal_text,
	salt           personal_bytea,
	seal           bytea,
	hash           bytea,
	unique (cluster, topic, part, "offset", value_sha)
);

select keep_no_samples(oid) from pg_class
where relnamespace = 'draftmill'::regnamespace and relkind in ('r', 'p');

-- ---- months ----
-- Makes the missing partitions of this month and of the next @ahead months. Returns their number.
-- A worker may call it, but may make no other table. It uses `like` and `attach`, because
-- `partition of` would wait for every open reader and hold up all inserts meanwhile.
create function ensure_months(ahead int default 2) returns int
language plpgsql security definer set search_path = draftmill, pg_temp as $$
declare
	month timestamp;
	parent text;
	child text;
	low bigint;
	high bigint;
	n_made int := 0;
begin
	if ahead not between 0 and 24 then
		raise exception 'ahead is %, allowed is 0 to 24', ahead;
	end if;
	-- One caller at a time. Any login could hold an advisory lock; only the owner holds this.
	lock table migration in share update exclusive mode;
	for i in 0..ahead loop
		month := date_trunc('month', now() at time zone 'UTC') + make_interval(months => i);
		low := job_no_at(month at time zone 'UTC');
		high := job_no_at((month + interval '1 month') at time zone 'UTC');
		for parent in
			select relname from pg_class
			where relnamespace = 'draftmill'::regnamespace and relkind = 'p' order by 1
		loop
			child := parent || to_char(month, '_YYYY_MM');
			continue when to_regclass('draftmill.' || child) is not null;
			execute format('create table %I (like %I including all, '
				'constraint %I check (job_no >= %s and job_no < %s))',
				child, parent, child || '_range', low, high);
			perform keep_no_samples(child::regclass);
			execute format('alter table %I attach partition %I '
				'for values from (%s) to (%s)', parent, child, low, high);
			execute format('alter table %I drop constraint %I',
				child, child || '_range');
			n_made := n_made + 1;
		end loop;
	end loop;
	return n_made;
end $$;
select ensure_months();

-- ---- the critic's baseline ----
-- The mean input tokens of a version's first critic calls. n_call is their number, at most 20.
create function first_critic_input(version bytea, out n_call int, out tokens_in bigint)
language sql stable as $$
	select count(*)::int, round(avg(c.tokens_in))::bigint from (
		select s.tokens_in from draftmill.step s
		-- With `=` in place of `between`, the planner may scan all steps.
		where s.profile_sha between version and version
			and s.role = 'critic' and s.tokens_in is not null
		order by s.profile_sha, s.job_no, s.step_no limit 20) c
$$;

-- Stores the baseline of each version that has had 20 critic calls, and returns their number.
-- Workers call it once a day, so it runs before the month of those calls can be dropped.
create function note_baselines() returns bigint language sql volatile as $$
	with noted as (
		insert into draftmill.critic_baseline (profile_sha, n_call, tokens_in)
		select p.profile_sha, f.n_call, f.tokens_in
		from draftmill.profile p, draftmill.first_critic_input(p.profile_sha) f
		where f.n_call = 20 and not exists (select from draftmill.critic_baseline b
			where b.profile_sha = p.profile_sha)
		on conflict do nothing returning 1)
	select count(*) from noted
$$;

-- ---- the fence ----
-- Each commit of a worker begins with this. It holds a share lock until the commit, and the worker
-- cannot be declared dead meanwhile. If the worker is dead already, or was started on another
-- timeline, it raises DM001 and the whole commit rolls back.
create function fence(id bigint) returns void language plpgsql as $$
begin
	perform from draftmill.worker w
		where w.worker_id = id and w.died_at is null and w.timeline = draftmill.timeline()
		for share;
	if not found then
		raise exception 'worker % is fenced', id using errcode = 'DM001';
	end if;
end $$;

-- ---- privileges: no more than the statements need ----
revoke all on all functions in schema draftmill from public;
grant usage on schema draftmill
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;

-- Reading. `show` and `verify` need the salts. A salt tells nothing to a login that can read the
-- text beside it, and it is erased with that text.
grant select on migration, worker, job_key, todo, stop_reason, profile, critic_baseline, job, step,
	attempt, draft, critique, issue, outcome, outbox, outbox_sent, erasure, dead_letter
	to draftmill_worker, draftmill_operator, draftmill_reader;
grant select on worker_lease, crash, intake_offset to draftmill_worker, draftmill_reader;
grant execute on function job_no_at(timestamptz), job_time(bigint), first_critic_input(bytea)
	to draftmill_worker, draftmill_operator, draftmill_reader;

grant execute on function store_profile(text) to draftmill_operator, draftmill_worker;

-- The worker alone adds to the trail and does the bookkeeping.
grant insert on job_key, job, step, attempt, draft, critique, issue, outcome, outbox, outbox_sent,
	dead_letter to draftmill_worker;
grant insert (profile_sha, name, body) on profile to draftmill_worker;
grant insert (profile_sha, n_call, tokens_in) on critic_baseline to draftmill_worker;
grant insert (host, pid, version, topics), update (died_at, died_of) on worker to draftmill_worker;
grant insert, update (lease_until, alarms), delete on worker_lease to draftmill_worker;
grant insert, update (worker_id, parked_for, parked_on, parked_until, not_after), delete on todo
	to draftmill_worker;
grant execute on function due_keys, lock_due_jobs to draftmill_worker;
grant insert (incident, what) on crash to draftmill_worker;
grant insert, update (next_offset) on intake_offset to draftmill_worker;
grant execute on function draw_block, timeline, ensure_months, note_baselines, fence
	to draftmill_worker;
grant usage on sequence job_block to draftmill_worker;

-- The reviewer reads cases, and decides by the function decide().
grant select (job_no, source, id, revision, batch, tenant, subject, tags, attributes, profile,
	profile_sha, arm, stakes, stakes_by, not_after, at, payload, round, parent_no,
	brought_draft, language) on job to draftmill_reviewer;
grant select on profile, step, draft, critique, issue, outcome, outbox, stop_reason
	to draftmill_reviewer;

reset search_path;
reset role;
