-- `draftmill judge` asks again after its prompt changes, so a question can have several verdicts.
-- The newest one stands. The hash is null in verdicts of 0.7 and earlier, whose prompt is unknown.
alter table judgment add column prompt_sha bytea;
drop index judgment_once;

drop function if exists begin_judgment(bigint, int, int, text, bigint, bigint);
