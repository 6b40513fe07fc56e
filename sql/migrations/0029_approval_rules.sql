-- When the stricter rules of 0.5.0 for approvals began. `verify` applies them to later jobs.
alter table rules_start add column approvals_at timestamptz(3) not null default clock_timestamp();
