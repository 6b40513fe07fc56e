-- The audit trail of the test copies that operators send from the web UI.
--
-- A copy's address is erased and pruned with its job. It is also erased on its own, because it is
-- usually a colleague's, and erasing a colleague must not withdraw a customer's email.

-- Records that a test copy of a job's email goes to @address. The caller must commit before it
-- sends the copy. Returns false if the job is erased, or is about to be.
create or replace function record_test_copy(number bigint, address text, actor text) returns boolean
language plpgsql strict security definer set search_path = draftmill, pg_temp as $$
begin
	perform require_real_models();
	perform require_name_and_note(actor, address), require_read_committed(), limit_idle_time();
	-- The lock waits for a concurrent erase_jobs().
	perform from job where job_no = number and not is_erased(salt) for share;
	if not found or exists (select from erasure_request where job_no = number) then
		return false;
	end if;
	insert into test_copy (job_no, address, actor) values (number, address, actor);
	return true;
end $$;

-- ---- privileges ----

grant execute on routine record_test_copy to draftmill_operator;
