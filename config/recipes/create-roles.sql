-- Creates draftmill's roles for a user who may not, so that this user can run `draftmill migrate`.
-- A DBA runs it once. Replace `deployer` with that user, and the database's name if it differs.
-- See "Roles" in config/manual/database.md.
create role draftmill_owner nologin;
create role draftmill_worker login;
create role draftmill_operator login;
create role draftmill_reader login;
create role draftmill_reviewer login;
create role draftmill_privacy login;
create role draftmill_sender login;
grant draftmill_owner to deployer;
grant create on database draftmill to deployer;
grant pg_read_all_stats to draftmill_owner;
alter role draftmill_operator set idle_in_transaction_session_timeout = '1min';
alter role draftmill_reader set idle_in_transaction_session_timeout = '1min';
alter role draftmill_reviewer set idle_in_transaction_session_timeout = '1min';
alter role draftmill_privacy set idle_in_transaction_session_timeout = '1min';
