-- The day for which a job was submitted; see has_later_job(). It is null in rows up to 0.3.0.
alter table expected_job add column submission_day date;
