-- The refiner may object to a critique, and the critic rules; see include/loop/objection.h.
-- Each column is hashed only where it is neither null nor false, so older rows keep their hashes.
-- `objection` counts from 1 within the job. `at` and `length` are bytes of a draft.

-- The objections in a refiner's response, one for each occurrence of a passage. All three columns
-- are null if it has none. The last is a JSON array of
--	{objection, at, length, kind, draft_no, text, reason, quotes, issues}
-- `kind` is dispute or question. `issues` has the `n` of each disputed issue, in the critic's last
-- valid critique before this step.
alter table step add column n_disputes smallint;
alter table step add column n_questions smallint;
alter table step add column objections personal_text;

-- If `is_list_full`, there may be more issues. If `is_rulings_only`, none were asked for.
-- The last three columns are null without rulings. The last is a JSON array of
--	{objection, at, length, text, ruling, reason, issues, cleared_issues}
-- `ruling` is cleared, wrong or outweighed. Either of the last two comes with serious `issues` of
-- this critique. `cleared_issues` are those of the dispute whose words are now all cleared.
alter table critique add column is_list_full boolean not null default false;
alter table critique add column is_rulings_only boolean not null default false;
alter table critique add column n_rulings smallint;
alter table critique add column n_cleared smallint;
alter table critique add column rulings personal_text;

-- The passages in the job's final draft that no ruling has cleared, or null if there are none: a
-- JSON array of {objection, at, length}.
alter table outcome add column open_objections text;
