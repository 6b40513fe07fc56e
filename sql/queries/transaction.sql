-- The session of a command, and transaction control for those that change several things at once.

-- name: command_session
-- With many partitions, a query that runs in milliseconds would be compiled for 20 seconds.
set jit = off;

-- name: begin
-- The routines that wait for a lock need this level, whatever the server's default is.
begin isolation level read committed;

-- name: commit
commit;

-- name: rollback
rollback;
