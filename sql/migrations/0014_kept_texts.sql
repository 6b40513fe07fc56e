-- A fix keeps what was right. See routines/kept_texts.sql.

-- Where a revision's text, verdict and approval came from, as JSON without personal data; see
-- include/job/kept.h. It is null for a job that follows no other, and in rows up to 0.2.0.
alter table job add column kept text;
