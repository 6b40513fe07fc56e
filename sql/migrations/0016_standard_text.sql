-- A model writes only where it is needed.

-- Whether the job has its profile's standard text, or why not; see include/job/standard.h. It is
-- null if the profile has none.
alter table job add column standard text;

-- The day of submission, such as 2026-12-29, which a kept text keeps. Null up to 0.2.0.
alter table job add column today text;

-- Why the generator asked for a person, in the last step of its job and of each revision that keeps
-- the request. It is sealed only where it is not null, so older rows keep their hashes.
alter table step add column referral personal_text;

-- For the rollups: whether the job has the standard text.
alter type finished_job add attribute is_standard boolean;
