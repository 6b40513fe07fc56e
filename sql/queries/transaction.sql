-- The session of a command, and transaction control for those that change several things at once.

-- name: command_session
-- Turn off JIT, which can spend 20 seconds on compiling a fast query over many partitions.
set jit = off;

-- name: begin
-- Use read committed whatever the server's default is, because routines that wait for a lock must
-- then see the newest rows.
begin isolation level read committed;

-- name: commit
commit;

-- name: rollback
rollback;
