-- The day for which a row was submitted; see has_later_job(). It is null in rows up to 0.3.0, and
-- in a cancellation by a person.
alter table expected_job add column submission_day date;
alter table cancellation add column submission_day date;
