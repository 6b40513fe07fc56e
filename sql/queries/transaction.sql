-- Transaction control, for the commands that change several things at once.

-- name: begin
-- The routines that wait for a lock need this level, whatever the server's default is.
begin isolation level read committed;

-- name: commit
commit;

-- name: rollback
rollback;
