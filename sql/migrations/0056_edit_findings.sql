-- Why the profile's tools have rejected a reviewer's edit, as a JSON array. Findings quote the
-- edit, so they are sealed like the edit itself. Both columns are null in every other revocation.
alter table revocation add column findings personal_text;
alter table revocation add column seal bytea;

-- Reviewers read the findings in v_review, and so only while the review is open.
revoke select on revocation from draftmill_reviewer;
grant select (job_no, n, reason, detail, at, hash, seal) on revocation to draftmill_reviewer;

drop function if exists add_revocation, refuse_decision, claim_reviews, flagging_tools;
