-- All triggers. Each trigger function is defined in the file of the feature that it belongs to.
--
-- This file is applied last, and only when it has changed or a migration has run.

create or replace trigger require_schema before insert on worker
	for each row execute function on_registration();

create or replace trigger require_schema before insert on sender
	for each row execute function on_registration();

-- `migrate` ends every lease this way. A worker can never renew such a lease, but a sender can.
create or replace trigger require_schema_again before update of lease_until on sender
	for each row when (old.lease_until = '-infinity') execute function on_registration();

create or replace trigger release_passed after insert on outcome referencing new table as ended
	for each statement execute function release_passed();

create or replace trigger open_reviews after insert on outcome referencing new table as ended
	for each statement execute function open_reviews();

-- Triggers fire in the order of their names, so this one runs after open_reviews.
create or replace trigger resume_reviews after insert on outcome referencing new table as ended
	for each statement execute function resume_reviews();

create or replace trigger refresh after insert on decision
	for each row execute function on_review_changed();

create or replace trigger refresh after insert on revocation
	for each row execute function on_review_changed();

create or replace trigger refresh after insert on review_end
	for each row execute function on_review_changed();

create or replace trigger refresh after insert on outbox for each row when (new.kind = 'closed')
	execute function on_review_changed();

create or replace trigger refresh after update of salt on job
	for each row execute function on_review_changed();

create or replace trigger supersede after insert on job referencing new table as stored
	for each statement execute function on_new_revision();

create or replace trigger record_batches after insert on job referencing new table as stored
	for each statement execute function record_campaign_batches();

create or replace trigger recount after insert on withdrawal referencing new table as added
	for each statement execute function on_withdrawal();

create or replace trigger recount after insert on cancellation referencing new table as added
	for each statement execute function on_cancellation();

create or replace trigger recount after insert on outcome
	for each row when (new.stop_reason in ('canceled', 'superseded'))
	execute function on_canceled_arrival();

create or replace trigger arrive after insert on job_key referencing new table as stored
	for each statement execute function on_jobs_stored();

create or replace trigger arrive after insert on dead_letter
	for each row execute function on_dead_letter();

create or replace trigger resume after update of state on batch
	for each row when (old.state = 'paused' and new.state = 'running')
	execute function on_batch_resumed();

create or replace trigger forget_erased_output after insert on outbox_sent
	for each row when (new.kind = 'withdrawn') execute function forget_erased_output();

create or replace trigger enqueue_rollup after insert on outcome referencing new table as added
	for each statement execute function enqueue_rollup();

create or replace trigger enqueue_rollup after insert on review_end referencing new table as added
	for each statement execute function enqueue_rollup();

create or replace trigger enqueue_rollup after insert on replacement referencing new table as added
	for each statement execute function enqueue_rollup();

-- Adds the hash chain trigger (see base/chain.sql) to the tables that record people's actions. An
-- entry such as ('judgment', 'verdict') means that a row of `judgment` is not hashed until its
-- column `verdict` is set.
do $$
declare
	template constant text := 'create or replace trigger %I after %s on %I '
		'referencing new table as added for each statement '
		'execute function append_links(%s)';
	name text;
	last_column text;
begin
	for name, last_column in
		select unnest(array['batch_change', 'batch_release', 'cancellation',
			'dropped_month', 'email_event', 'erasure', 'judge_sample', 'profile',
			'profile_retirement', 'refusal', 'replacement', 'rerun', 'sample', 'score',
			'spot_check', 'test_copy', 'test_copy_erasure', 'withdrawal']), null
		union all values ('evaluation', 'n_rejected'), ('judgment', 'verdict'),
			('submission', 'abandoned_at')
	loop
		execute format(template, 'chain', 'insert', name, last_column);
		if last_column is not null then
			execute format(template, 'chain_update', 'update', name, last_column);
		end if;
	end loop;
end $$;

-- Adds each new submission to the hash chain. The columns listed after is_chained are left out of
-- the hash, because they are updated as the submission progresses.
create or replace trigger chain_start after insert on submission referencing new table as added
	for each statement execute function append_links(is_chained,
		n_jobs, lease_until, sent_at, abandoned_by, abandoned_login, abandoned_at);
