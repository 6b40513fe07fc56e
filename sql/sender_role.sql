-- The role of `draftmill send`, which can read only the emails that it claims. `draftmill migrate`
-- always runs this file. Databases from 0.2.0 must also upgrade for a user who may not create
-- roles, so a DBA can create this one later, and `migrate` then grants its privileges.
reset role;
do $$
begin
	if to_regrole('draftmill_sender') is null then
		create role draftmill_sender login;
	end if;
exception when insufficient_privilege then
	null;
end $$;

set local role draftmill_owner;
do $$
begin
	if to_regrole('draftmill_sender') is not null then
		grant usage on schema draftmill to draftmill_sender;
		grant select on migration, routine_file to draftmill_sender;
		grant execute on routine register_sender, sender_step, sending_profile
			to draftmill_sender;
	end if;
end $$;
