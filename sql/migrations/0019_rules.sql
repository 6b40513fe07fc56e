-- Rules that `verify` checks only for the rows that were written under them.

-- One claim of an email by a sender. See routines/sending.sql.
create type email_claim as (
	sender_id bigint,
	n_events  int -- how many rows of email_event the email had by then
);

-- Its claims, subscripted by attempt_no. Of those up to 0.3.0, it has only one that was open.
alter table email add column claims email_claim[];
update email e set claims[attempt_no] = row(sender_id,
	(select count(*) from email_event v where v.job_no = e.job_no))::email_claim
where sender_id is not null;

-- Its only row says when the rules of 0.4.0 began. A row of the trail with a later `at` obeys them.
create table rules_start as select clock_timestamp()::timestamptz(3) as at;
grant select on rules_start to draftmill_worker, draftmill_operator, draftmill_reader;
