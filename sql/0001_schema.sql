-- draftmill's database, for PostgreSQL 15 or later. `draftmill migrate` runs it once, in one transaction, as a superuser or,
-- where the five roles exist, as a member of draftmill_owner that may create a schema in this database. Everything lives in the
-- schema draftmill and belongs to draftmill_owner. Settings of the workers' sessions are in src/trail/pg/async.c.
--
-- Two kinds of table:
--   the trail        written once, never changed: the workers have insert and select, nothing else
--   the bookkeeping  changes all the time, and can be lost or rebuilt without losing a job
-- A new table needs another privilege, lifetime or cardinality than these have, else it is a column.

-- ---- roles ----
-- draftmill_owner     owns everything and cannot log in
-- draftmill_worker    `draftmill work`: adds to the trail and does the bookkeeping
-- draftmill_operator  `submit`, `report`, `show`, `verify`: reads what these commands need
-- draftmill_reader    panels, auditors and your own SQL: reads everything
-- draftmill_reviewer  reads cases and adds decisions; give each person a login in this role
-- They have no passwords: give them some, or certificates, by your own rules. Roles that exist already are left as they are.
do $$
declare
	name text;
begin
	foreach name in array array['draftmill_owner', 'draftmill_worker', 'draftmill_operator', 'draftmill_reader', 'draftmill_reviewer'] loop
		if not exists (select from pg_roles where rolname = name) then
			execute format('create role %I %s', name, case name when 'draftmill_owner' then 'nologin' else 'login' end);
		end if;
	end loop;
	if not pg_has_role(current_user, 'draftmill_owner', 'member') then
		execute format('grant draftmill_owner to %I', current_user);
	end if;
exception when insufficient_privilege then
	raise exception 'this user may not create the roles draftmill_owner, draftmill_worker, draftmill_operator, draftmill_reader and draftmill_reviewer, or is no member of draftmill_owner'
		using hint = 'run migrate as a superuser, or let one create the roles and grant draftmill_owner to this user';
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
		'draftmill.personal_text', 'draftmill.personal_bytea', 'draftmill.personal_uuid']::regtype[])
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
-- job_no: milliseconds since 2025-01-01 UTC << 20 | a sequence. One bigint is identity, partition key and roughly the age; a
-- row's partition follows from its job, never from the row's own clock. Dead letters draw theirs from the same numbers.
create function job_no_at(t timestamptz) returns bigint language sql immutable parallel safe as
$$ select ((extract(epoch from t) * 1000)::bigint - 1735689600000) << 20 $$;

create function job_time(n bigint) returns timestamptz language sql immutable parallel safe as
$$ select to_timestamp(((n >> 20) + 1735689600000) / 1000.0) $$;

-- A worker draws blocks of 4096 numbers ahead, by database time: 256 blocks fit into a millisecond.
create sequence job_block as bigint increment 4096 cache 1;

create function draw_block() returns bigint language sql volatile as
$$ select draftmill.job_no_at(clock_timestamp()) | (nextval('draftmill.job_block') & 1044480) $$;

-- The server's timeline: another one means that a standby was promoted, perhaps without the last commits.
create function timeline() returns text language sql volatile as
$$ select substr(pg_walfile_name(pg_current_wal_lsn()), 1, 8) $$;

-- ---- bookkeeping ----
create table migration (
	version int primary key,
	at      timestamptz not null default clock_timestamp(),
	sha     bytea not null                         -- SHA-256 of the file as it was run
);

-- One row an incarnation of a worker; changed once, when it ends. It is the fence: each commit of a worker holds a share lock
-- on its row, so that none can slip in after its death.
create table worker (
	worker_id bigint generated always as identity primary key,
	host      text not null,
	pid       int not null,
	version   text not null,
	topics    text not null default '',            -- cluster and prefix: where it publishes what comes of any job
	timeline  text not null default draftmill.timeline(),
	born_at   timestamptz not null default clock_timestamp(),
	died_at   timestamptz,
	died_of   text
);

-- Apart from worker, so that a heartbeat never waits for a commit.
create table worker_lease (
	worker_id   bigint primary key,
	lease_until timestamptz not null,
	day_cap     bigint,                            -- its spend.day_usd, in micro-USD
	alarms      text not null default ''           -- its models at fault, one a line
) with (fillfactor = 10, autovacuum_vacuum_threshold = 50);

-- A worker's part of one cap, in micro-USD. draw_money() writes it in the commit that stores the
-- worker's steps and intents. It cannot be rebuilt, because probes leave no trail.
create table slice (
	worker_id     bigint,                          -- 0: a command, see charge_day()
	slice_no      bigint,
	commit_no     bigint not null,
	batch         text,                            -- null: it is a slice of the day's cap
	day           date not null,                   -- of the last commit, UTC
	spent         bigint not null,
	spent_earlier bigint not null default 0,       -- the part of it before that day
	reserved      bigint not null,                 -- the worst case of the open requests
	granted       bigint not null,                 -- spent and reserved stay within it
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

-- The only global uniqueness: an identity (source, id, revision) becomes one job. The key is 128 bits of its SHA-256. It
-- outlives the month of its job.
create table job_key (
	key        uuid primary key,
	sha        personal_bytea,                     -- of the content: tells a duplicate from a change
	job_no     bigint not null,
	subject    personal_text,                      -- erase() needs these two when the job's month is gone
	of_content boolean not null default false,     -- the id is a hash of the job's content
	revision   bigint not null default 0,
	round      smallint not null default 0,        -- see table job
	first_key  uuid                                -- of revision 0; submit finds later ones by it
);
create index job_key_job_no on job_key (job_no);
create index job_key_first_key on job_key (first_key) where revision > 0 or round > 0;

-- The queue of work. `what` is run for a job that has no outcome yet, else the kind of an event that is not on its topic yet.
-- It can be rebuilt from the trail: sql/0003_requeue.sql.
create table todo (
	job_no       bigint,
	what         text,
	worker_id    bigint,                           -- null: an orphan or parked
	parked_for   text,                             -- the reason; null: it is not parked
	parked_on    text,                             -- a key for what it waits on; kept afterwards
	parked_until timestamptz(3),                   -- it resumes no sooner; kept afterwards
	not_after    timestamptz(3),                   -- then a parked job is loaded, in order to end
	primary key (job_no, what)
) with (fillfactor = 80);
create index todo_orphan on todo (job_no) where worker_id is null and parked_for is null;
create index todo_parked on todo (parked_on, parked_until) where parked_for is not null;
create index todo_deadline on todo (not_after) where not_after is not null;

-- Up to 1,000 keys whose parked jobs may resume. It passes by the keys in @held, one a line. The
-- key of a lane is lane/RANK/BATCH/TENANT, and a line with BATCH holds all lanes of that batch.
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
-- passed come on top, held or not: they end at once, so they need no room.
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
			order by parked_until limit ceil((most - cardinality(due))::numeric / n_keys_left)
			for update skip locked);
	end loop;
	return due || array(select job_no from draftmill.todo where not_after <= now()
		order by not_after limit 64 for update skip locked);
end $$;

-- What was in hand when a worker crashed: topic/partition/offset of a message, or a job's number. Three make poison.
create table crash (
	incident text primary key,                     -- one crash counts once
	what     text not null,
	at       timestamptz not null default clock_timestamp()
);
create index crash_what on crash (what);

-- All records of a partition under next_offset are settled in this database: intake starts there after a restore.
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
	state      text not null default 'running',    -- running paused cancelled
	why        text,                               -- it does not run: person budget escalations
	detail     text,                               -- of escalations: the commonest stop reason
	budget     bigint,                             -- micro-USD
	changed_at timestamptz not null default clock_timestamp(),
	swept_at   timestamptz                         -- when a cancelled batch had no parked job left
);

-- How a job can end, for reports; filled by migrate from the program's own list.
create table stop_reason (
	name    text primary key,
	outcome text not null,
	rank    smallint not null                      -- the lower one names the end when two meet
);

-- ---- the trail ----
-- Partitioned by ranges of job_no, cut by months. Each key begins with job_no; no foreign keys (they would triple the cost of
-- an insert and keep months from being detached). No check constraints either: a worker reads 23514 as a missing month,
-- which stops the work until it is made, and not as a fault of the row. No floats and no jsonb, so that the hash chain has one spelling of each value. Columns are
-- those of include/loop/row.h, where it also says which of them enter the chain; scripts/check-trail-columns compares.

-- A resolved profile, named by the SHA-256 of its canonical JSON; all that a job ran under. Small, so not partitioned.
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

-- What a version's critic read in its first 20 calls, in input tokens a call, however long those jobs are kept: growth is told against it
-- (view v_critic_input). Small, so not partitioned.
create table critic_baseline (
	profile_sha bytea primary key,
	n_call      smallint not null,                 -- 20, from that many calls on
	tokens_in   bigint not null,                   -- mean of a call
	at          timestamptz not null default clock_timestamp()
);

create table job (
	job_no      bigint primary key,
	source      text not null,
	id          text,                              -- null: it was a hash of the content, and is erased
	revision    bigint not null,
	batch       text,
	tenant      text,
	subject     personal_text,                     -- the person written about
	tags        personal_text,                     -- JSON array
	attributes  personal_text,                     -- further CloudEvents attributes, JSON object
	traceparent text,
	profile     text not null,
	profile_sha bytea not null,
	arm         text,                              -- of an A/B comparison, chosen by the hash of the id (loop/arm.h); null: the profile has none
	stakes      text not null,                     -- low normal high
	not_after   timestamptz(3),
	salt        personal_bytea,                    -- 16 bytes; null once the person's texts are erased
	cluster     text not null,
	topic       text not null,
	part        int not null,
	"offset"    bigint not null,
	worker_id   bigint not null,
	at          timestamptz(3) not null,
	payload     personal_bytea compression lz4,    -- the record's value; intake may raise its revision
	seal        bytea not null,
	stakes_by   text,                              -- what set the stakes: job, profile, or the rule, as stakes_rules[0] VARIABLE
	round       smallint not null default 0,       -- 1 or 2: a person sent the text back
	parent_no   bigint,                            -- the round before it; null in round 0
	brought_draft boolean not null default false,  -- draft 0 came with the job
	language    text,                              -- ISO 639 code; null: the job names none
	hash        bytea                              -- the start of the chain
) partition by range (job_no);
create index job_batch on job (batch) where batch is not null;
create index job_id on job (id text_pattern_ops); -- for `draftmill show ID`; it compares bytes
create index job_parent on job (parent_no) where parent_no is not null;

-- The fact log. Fed in again, in order, it gives the same decisions.
create table step (
	job_no          bigint,
	step_no         int,
	fact            text not null,                 -- started replied call_failed resumed stopped
	profile_sha     bytea not null,                -- the version of prompts, models and rules that it was made under: its job's, table profile
	call_no         smallint,
	worker_id       bigint not null,
	at              timestamptz(3) not null,
	active_ms       bigint not null,
	stop            text,
	lost            smallint,
	models          text compression lz4,          -- the model rows from here on
	n_maybe_billed  smallint,
	intents         smallint,                      -- bit i: the i-th call of the action may have been sent after this commit
	role            text,
	model_asked     text,
	model           text,                          -- that answered, and is priced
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
	n_places        int,                           -- that the refiner was asked to edit; 0: it was asked for the whole text
	n_edits         int,                           -- that were taken from its reply
	rejected        text,                          -- why not all was taken: form unchanged entity check:NAME
	reply           personal_bytea compression lz4, -- the body as received
	seal            bytea not null,
	action          text not null,                 -- call ROLE CALLNO[, ROLE CALLNO] | wait | finish OUTCOME REASON
	draft_sha       bytea,                         -- of the step's rows in that table; null: it has none
	critique_sha    bytea,
	issue_sha       bytea,
	attempt_sha     bytea,
	hash            bytea not null,                -- of the step before it and this one: the chain
	better          text,                          -- of a critic's comparison of two candidates: first second tie, or invalid
	better_reasons  personal_text,                 -- the critic's; of an invalid comparison what is wrong with it
	chosen_draft_no smallint,                      -- the candidate that the loop goes on with
	chosen_by       text,                          -- alone equal checks both_orders one_order tie_rule
	primary key (job_no, step_no)
) partition by range (job_no);
create unique index step_call on step (job_no, call_no) where call_no is not null; -- a call has one stored reply, ever

create index step_critic on step (profile_sha, job_no, step_no) where role = 'critic'; -- first_critic_input()

-- What happened to a call between two steps. A row is an intent to send it, or closes the intent
-- before it. The first intent of a call usually stands in the step that opens it.
create table attempt (
	job_no      bigint,
	call_no     smallint,
	attempt_no  int,
	worker_id   bigint not null,
	at          timestamptz(3) not null,
	why         text not null,                     -- intent, withdrawn (nothing was sent), or the class of a failure
	http_status smallint,                          -- these three: of a failure
	latency_ms  bigint,
	detail      personal_text,
	step_no     int,                               -- the next step, which takes the row into the chain
	seal        bytea,
	primary key (job_no, call_no, attempt_no)
) partition by range (job_no);

create table draft (
	job_no              bigint,
	draft_no            smallint,
	step_no             int not null,
	from_draft_no       smallint,                  -- the draft it refines
	body                personal_text compression lz4,
	checks              personal_text compression lz4, -- JSON array, one result a check
	seal                bytea not null,
	n_hard_failed       int not null,
	n_failed            int not null,
	confidence_permille smallint,
	fields              text,                      -- where the profile names parts: JSON {NAME: [first byte in body, bytes]}
	n_bytes             int not null default 0,    -- of the body
	n_changed           int not null default 0,    -- bytes that its edits changed, see v_edit_share
	primary key (job_no, draft_no)
) partition by range (job_no);

create table critique (
	job_no         bigint,
	step_no        int,
	draft_no       smallint not null,
	valid          boolean not null,
	fault          personal_text,
	score          smallint,                       -- 0..100; null: not valid, or none is asked for
	verdict        text,
	reasons        personal_text compression lz4,
	seal           bytea not null,
	n_issue        smallint not null,
	n_ignored      int not null,
	shape          text,                           -- of the reply: whole fence prose thinking
	n_cut          int not null default 0,         -- issues over five
	n_unlisted     smallint not null default 0,    -- categories marked "issue" without a listed issue
	primary key (job_no, step_no)
) partition by range (job_no);

create table issue (
	job_no     bigint,
	step_no    int,
	n          smallint,
	category   personal_text,
	severity   smallint not null,
	at         int,                                -- span in the draft, bytes
	length     int,
	snippet    personal_text compression lz4,
	suggestion personal_text compression lz4,
	seal       bytea not null,
	source     personal_text,                      -- id of the job's source that the critic cites
	miscited   personal_text,                      -- what it cites instead, and the job has none of that id: against the critic
	primary key (job_no, step_no, n)
) partition by range (job_no);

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
	head           bytea not null,                 -- the chain's end
	cap            text                            -- the setting to raise, if a cap ended the job
) partition by range (job_no);

-- Since when the text of a job may be sent. Only release_text() adds rows.
create table release (
	job_no   bigint primary key,
	ready_at timestamptz(3) not null
) partition by range (job_no);
create index release_ready_at on release (ready_at);

-- Events to publish: of a job's end, or of a dead letter (job_no is then its dead_letter_no).
create table outbox (
	job_no      bigint,
	kind        text,
	event_id    personal_uuid,
	topic       text not null,
	key         personal_bytea,
	payload     personal_bytea compression lz4,    -- null for a dead letter: its row has the bytes
	seal        bytea not null,
	traceparent text,
	hash        bytea,
	primary key (job_no, kind)
) partition by range (job_no);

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

-- Messages that are no jobs. Not partitioned: where a record stood in Kafka, with its SHA-256, makes one dead letter, ever.
create table dead_letter (
	dead_letter_no    bigint primary key,
	cluster      text not null,
	topic        text not null,
	part         int not null,
	"offset"     bigint not null,
	value_sha    personal_bytea,
	reason       text not null,
	detail       personal_text,
	key          personal_bytea compression lz4,
	value        personal_bytea compression lz4,
	headers      personal_text compression lz4,    -- JSON array of [key, hex of the value or null]
	source       personal_text,
	id           personal_text,
	revision     bigint,
	first_job_no bigint,                           -- conflict: the job that has the identity, and its payload's SHA-256
	first_sha    personal_bytea,
	worker_id    bigint not null,
	at           timestamptz(3) not null,
	subject      personal_text,
	salt         personal_bytea,
	seal         bytea,
	hash         bytea,
	unique (cluster, topic, part, "offset", value_sha)
);

select keep_no_samples(oid) from pg_class
where relnamespace = 'draftmill'::regnamespace and relkind in ('r', 'p');

-- ---- months ----
-- Makes the partitions of this month and of @ahead months after it, where they are missing; gives their number. A worker may
-- call it, and may make no other table. like + attach: `create table .. partition of` would wait for every open reader and
-- hold up all inserts behind it.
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
	-- One caller at a time. Any login could hold an advisory lock; only the owner can hold this one.
	lock table migration in share update exclusive mode;
	for i in 0..ahead loop
		month := date_trunc('month', now() at time zone 'UTC') + make_interval(months => i);
		low := job_no_at(month at time zone 'UTC');
		high := job_no_at((month + interval '1 month') at time zone 'UTC');
		for parent in
			select c.relname from pg_partitioned_table p join pg_class c on c.oid = p.partrelid
			where c.relnamespace = 'draftmill'::regnamespace order by 1
		loop
			child := parent || to_char(month, '_YYYY_MM');
			continue when to_regclass('draftmill.' || child) is not null;
			execute format('create table %I (like %I including all, constraint %I check (job_no >= %s and job_no < %s))',
				child, parent, child || '_range', low, high);
			perform keep_no_samples(child::regclass);
			execute format('alter table %I attach partition %I for values from (%s) to (%s)', parent, child, low, high);
			execute format('alter table %I drop constraint %I', child, child || '_range');
			n_made := n_made + 1;
		end loop;
	end loop;
	return n_made;
end $$;
select ensure_months();

-- ---- the critic's baseline ----
-- Of a version, the mean input tokens of its first critic calls that told them: of n_call, at most 20.
create function first_critic_input(version bytea, out n_call int, out tokens_in bigint) language sql stable as $$
	select count(*)::int, round(avg(c.tokens_in))::bigint from (
		select s.tokens_in from draftmill.step s
		where s.profile_sha between version and version -- with =, the planner may scan all steps
			and s.role = 'critic' and s.tokens_in is not null
		order by s.profile_sha, s.job_no, s.step_no limit 20) c
$$;

-- Stores the baselines of the versions that have had their calls by now, and gives their number. Workers call it once a day, before
-- any month can have gone.
create function note_baselines() returns bigint language sql volatile as $$
	with noted as (
		insert into draftmill.critic_baseline (profile_sha, n_call, tokens_in)
		select p.profile_sha, f.n_call, f.tokens_in
		from draftmill.profile p cross join lateral draftmill.first_critic_input(p.profile_sha) f
		where f.n_call = 20 and not exists (select from draftmill.critic_baseline b where b.profile_sha = p.profile_sha)
		on conflict do nothing returning 1)
	select count(*) from noted
$$;

-- ---- the fence ----
-- First statement of each commit of a worker. The share lock is held to the commit, and who wants to mark the worker dead
-- waits for it. A dead worker, or one that was born on another timeline, gets DM001 and its whole commit rolls back.
create function fence(id bigint) returns void language plpgsql as $$
begin
	perform from draftmill.worker w
		where w.worker_id = id and w.died_at is null and w.timeline = draftmill.timeline() for share;
	if not found then
		raise exception 'worker % is fenced', id using errcode = 'DM001';
	end if;
end $$;

-- ---- a person's texts ----
-- A pattern for @word in a broken message, after encode(message, 'escape'). Each character may stand
-- as UTF-8 or as a JSON escape, which is a surrogate pair from U+10000 on (RFC 8259, section 7).
create function word_pattern(word text) returns text language sql immutable as $$
	select string_agg(format('(?:\\*%s|%s|%s)',
		regexp_replace(encode(convert_to(letter, 'UTF8'), 'escape'), '\W', '\\\&', 'g'),
		escaped, translate(escaped, 'abcdef', 'ABCDEF')), '' order by place)
	from string_to_table(word, null) with ordinality as w (letter, place),
		lateral (select ascii(letter) - x'10000'::int) as b (beyond),
		concat('\\\\u', case when beyond < 0 then lpad(to_hex(ascii(letter)), 4, '0')
			else to_hex(x'd800'::int + beyond / 1024) || '\\\\u' || to_hex(x'dc00'::int + beyond % 1024)
		end) as escaped
$$;

-- The dead letters that have the id of one of these jobs, or that are decisions about one.
create function dead_letters_of(jobs bigint[]) returns setof bigint language sql stable as $$
	with theirs as materialized (
		select source, id, '"id"\s*:\s*"' || draftmill.word_pattern(id) || '"' as has_id
		from draftmill.job where job_no = any(jobs))
	select dead_letter_no from draftmill.dead_letter l
	where first_job_no = any(jobs) or (l.source, l.id) in (select source, id from theirs)
		or substring(encode(value, 'escape') from '"job_no"\s*:\s*"?(\d+)') = any(jobs::text[])
		or (l.subject is null and l.id is null and exists (select from theirs t
			where key = convert_to(t.id, 'UTF8') or encode(value, 'escape') ~ t.has_id))
$$;

-- All rounds of these jobs. Each round holds a copy of the text before it.
create function rounds_of(jobs bigint[]) returns setof bigint language sql stable as $$
	select r.job_no from draftmill.job_key own join draftmill.job_key r on r.revision = own.revision
		and (r.key = own.first_key or (r.first_key = own.first_key and (r.revision > 0 or r.round > 0)))
	where own.job_no = any(jobs)
$$;

-- Erases the jobs and dead letters with these numbers, and the rounds and dead letters of those
-- jobs. Returns how many were not erased yet. It erases all or nothing.
-- Only the owner may call it.
create function erase_numbers(variadic numbers bigint[]) returns bigint
language plpgsql set search_path = draftmill, pg_temp as $$
declare
	content_id constant text := '^content-[0-9a-f]{32}$';
	busy bigint;
	statement text;
	n_erased bigint;
begin
	if current_setting('transaction_isolation') <> 'read committed' then
		raise exception 'nothing was erased: this transaction may not see the newest rows'
			using hint = 'set transaction isolation level read committed';
	end if;
	numbers := numbers || array(select rounds_of(numbers));
	numbers := numbers || array(select dead_letters_of(numbers));
	-- This waits for a decision, or its events, under way.
	perform from job where job_no = any(numbers) order by job_no for update;
	numbers := numbers || array(select rounds_of(numbers)); -- That decision may have added one.
	busy := (select min(job_no) from todo where job_no = any(numbers));
	if busy is not null then
		raise exception 'nothing was erased: job or dead letter % is still under way', busy
			using hint = 'let a worker finish it, then erase again';
	end if;
	insert into erasure (job_no)
		select job_no from job_key where job_no = any(numbers)
		union select dead_letter_no from dead_letter where dead_letter_no = any(numbers)
		on conflict do nothing;
	get diagnostics n_erased = row_count;
	update job set id = null where job_no = any(numbers) and id ~ content_id;
	delete from job_key where job_no = any(numbers) and of_content;
	for statement in
		select format('update %I set %s where %I = any($1)', relname,
			string_agg(format('%I = null', personal), ', '),
			case relname when 'dead_letter' then 'dead_letter_no' else 'job_no' end)
		from pg_class, personal_columns(oid) as personal
		where relnamespace = 'draftmill'::regnamespace and relkind in ('r', 'p') and not relispartition
		group by relname
	loop
		execute statement using numbers;
	end loop;
	return n_erased;
end $$;

-- Erases all jobs and dead letters whose `subject` is @person. A dead letter without a readable
-- subject goes if @person stands in it between quotes, blanks or punctuation.
create function erase(person text) returns bigint
language plpgsql strict set search_path = draftmill, pg_temp as $$
declare
	boundary constant text := '(?:^|$|[][\s"'',:;=(){}<>]|\\\\[nrt"])';
	has_person constant text := boundary || word_pattern(person) || '\.?' || boundary;
begin
	return erase_numbers(variadic array(
		select job_no from job_key where subject = person
		union all
		select dead_letter_no from dead_letter where subject = person or (subject is null and (
			encode(value, 'escape') ~ has_person or encode(key, 'escape') ~ has_person
			or headers like '%"' || encode(convert_to(nullif(person, ''), 'UTF8'), 'hex') || '"]%'))));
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
grant execute on function draw_block(), timeline(), ensure_months(int), note_baselines(), fence(bigint)
	to draftmill_worker;
grant usage on sequence job_block to draftmill_worker;

-- The reviewer reads cases, and decides by the function decide().
grant select (job_no, source, id, revision, batch, tenant, subject, tags, attributes, profile,
	profile_sha, arm, stakes, stakes_by, not_after, at, payload, round, parent_no, brought_draft,
	language) on job to draftmill_reviewer;
grant select on profile, step, draft, critique, issue, outcome, outbox, stop_reason
	to draftmill_reviewer;

reset search_path;
reset role;
