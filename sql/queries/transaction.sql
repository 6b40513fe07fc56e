-- The session settings and the transaction statements that draftmill's commands share.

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
