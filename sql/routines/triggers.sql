-- All triggers. Their functions are in the files of their subjects.
--
-- Replacing a trigger blocks writes to its table, so this file is applied last, and only when it
-- has changed or a migration has run.

create or replace trigger release_passed after insert on outcome referencing new table as ended
	for each statement execute function release_passed();

create or replace trigger open_reviews after insert on outcome referencing new table as ended
	for each statement execute function open_reviews();

-- Triggers fire in the order of their names, so the reviews are open by now.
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

drop trigger if exists supersede on job_key;
create or replace trigger supersede after insert on job referencing new table as stored
	for each statement execute function on_new_revision();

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

create or replace trigger forget_erased_output after insert on outbox_sent
	for each row when (new.kind = 'withdrawn') execute function forget_erased_output();

create or replace trigger enqueue_rollup after insert on outcome referencing new table as added
	for each statement execute function enqueue_rollup();

create or replace trigger enqueue_rollup after insert on review_end referencing new table as added
	for each statement execute function enqueue_rollup();

create or replace trigger enqueue_rollup after insert on replacement referencing new table as added
	for each statement execute function enqueue_rollup();

-- The tables of what people do. Decisions and undos are in the hash chain of their review instead.
create or replace trigger chain after insert on batch_change
	for each row execute function append_link();
create or replace trigger chain after insert on batch_release
	for each row execute function append_link();
create or replace trigger chain after insert on cancellation
	for each row execute function append_link();
create or replace trigger chain after insert on dropped_month
	for each row execute function append_link();
create or replace trigger chain after insert on email_event
	for each row execute function append_link();
create or replace trigger chain after insert on erasure
	for each row execute function append_link();
create or replace trigger chain after insert on judge_sample
	for each row execute function append_link();
create or replace trigger chain after insert on profile
	for each row execute function append_link();
create or replace trigger chain after insert on profile_retirement
	for each row execute function append_link();
create or replace trigger chain after insert on refusal
	for each row execute function append_link();
create or replace trigger chain after insert on replacement
	for each row execute function append_link();
create or replace trigger chain after insert on sample
	for each row execute function append_link();
create or replace trigger chain after insert on score
	for each row execute function append_link();
create or replace trigger chain after insert on spot_check
	for each row execute function append_link();
create or replace trigger chain after insert on test_copy
	for each row execute function append_link();
create or replace trigger chain after insert on test_copy_erasure
	for each row execute function append_link();
create or replace trigger chain after insert on withdrawal
	for each row execute function append_link();

-- The rows of these three are chained when their single update completes them.
create or replace trigger chain after insert or update on evaluation
	for each row when (new.n_rejected is not null) execute function append_link();

create or replace trigger chain after insert or update on judgment
	for each row when (new.verdict is not null) execute function append_link();

create or replace trigger chain after insert or update on submission
	for each row when (new.abandoned_at is not null) execute function append_link();
