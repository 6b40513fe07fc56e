-- Records the test emails that operators send from the web UI, usually to a colleague.
--
-- The colleague's address is removed when the job is erased or pruned. Erasing the colleague's data
-- removes only that address, and does not affect the job or its real email.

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
