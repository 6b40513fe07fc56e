-- Runs after the routines, because a migration may not call them.
revoke all on all routines in schema draftmill from public;
select keep_no_samples(oid) from pg_class
where relnamespace = 'draftmill'::regnamespace and relkind in ('r', 'p');
select ensure_months();

reset search_path;
reset role;
