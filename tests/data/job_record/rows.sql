-- The audit trail that tests/unit/tools/test_job_record.c loads.
set search_path = draftmill;
create table job_2000_01 partition of job default;
create table step_2000_01 partition of step default;
create table attempt_2000_01 partition of attempt default;
create table draft_2000_01 partition of draft default;
create table critique_2000_01 partition of critique default;
create table issue_2000_01 partition of issue default;
create table outcome_2000_01 partition of outcome default;
create table release_2000_01 partition of release default;
create table outbox_2000_01 partition of outbox default;
create table outbox_sent_2000_01 partition of outbox_sent default;

-- Job 5 has ended, and was taken over after its draft. Job 6 is running, and its message is a
-- CloudEvent. Job 7 has the ID of job 5.
insert into job (job_no, source, id, payload, revision, profile, profile_sha, stakes, salt, cluster,
	topic, partition, "offset", worker_id, at, seal)
select *, 0, 'p', '\x00', 'normal', '\x01', 'c', 'jobs', 3, 8, 1, '2026-11-30 12:00:00.123Z', '\x02'
from (values
	(5, 'crm', 'a', convert_to(e'\uFEFF{"id":"a","task":"Write."}', 'UTF8')),
	(6, '', 'b', '{"specversion":"1.0","data":{"task":"Inner."}}'),
	(7, 'web', 'a', null)) jobs;

insert into step (job_no, step_no, input, call_no, role, class, latency_ms, lost, cost_micro_usd,
	action, intents, worker_id, at, active_ms, seal, draft_sha, hash, profile_sha)
select *, 1, '2026-11-30 12:00:01Z', 0, '', '', '', ''
from (values
	(5, 0, 'started', null, null, null, null, null, 0, 'call generator 0', 1),
	(5, 1, 'responded', 0, 'generator', 'complete', 40, null, 7, 'call critic 1', 1),
	(5, 2, 'resumed', null, null, null, null, 2, 9, 'call refiner 2', 1),
	(5, 3, 'responded', 1, 'critic', 'complete', null, null, 0, 'finish escalated budget', null),
	(6, 0, 'started', null, null, null, null, null, 0, 'call generator 0', 0)) steps;

insert into attempt values (5, 1, 1, 1, now(), 'intent', null, null, null);
insert into draft values
	(5, 0, 1, null, 'Text', '[{"name":"length","status":"passed"}]', null, '', 0, 0, 0, null);
insert into critique values (5, 3, 0, true, null, 70, 'fail', null, null, '', 1, 0);
insert into issue values (5, 3, 0, 'tone', 2, 0, 4, 'Text', 'Better', '');
insert into outcome values (5, 'escalated', 'budget', 0, 70, 1, 3, 1, 2, 3, 16, 5, 1, now(), '\xabcd');
insert into outbox values
	(5, 'outcome', gen_random_uuid(), 'results', 'a', '{}', '', null),
	(5, 'opened', gen_random_uuid(), 'review', 'a', '{}', '', null);
insert into outbox_sent values (5, 'outcome', 1, 2, now());

insert into worker (host, pid, version, schema_version) values ('host-a', 1, 'v', schema_version());
insert into queue values (6, 'run', 1);

insert into dead_letter (dead_letter_no, cluster, topic, partition, "offset", value_sha, reason,
	source, id, first_job_no, value, key, worker_id, at)
values (11, 'c', 'jobs', 1, 2, '\xaa', 'conflict', 'crm', 'c', 5, 'abc', null, 1, now()),
	(12, 'c', 'jobs', 1, 3, '\xbb', 'not_json', null, null, null, null, 'by-key', 1, now());
reset search_path;
