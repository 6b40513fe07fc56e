-- What stakes_source and stakes_rule say to people, as a JSON object with a code and its arguments;
-- see include/job/stakes.h. It has names from the profile, but no values. It is null unless the
-- stakes are high, and in rows up to 0.2.0.
alter table job add column stakes_cause text;
alter table outcome add column stakes_cause text;

-- The settings with API keys that a provider rejects. Workers up to 0.2.0 leave it empty.
alter table worker_lease add column rejected_keys text[] not null default '{}';

grant update (rejected_keys) on worker_lease to draftmill_worker;
