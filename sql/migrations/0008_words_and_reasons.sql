-- For jobs_named(). The expression must match contact_words() in routines/job_views.sql. Entries
-- are appended to a list, which is short so that no commit takes long to merge it.
create index job_contact_words on job using gin ((
	array_remove(string_to_array(regexp_replace(
		replace(normalize(upper(lower(normalize(contacts, nfkc) collate "und-x-icu"))),
			U&'\0130', 'I') collate "C",
		'([^\s@]+@\S+|[\u3400-\u9fff])|[-\s.,;:/&()"''`\u02bc\u2010-\u201f\u3001\u30fb]',
		' \1 ', 'g'), ' '), '')))
	with (gin_pending_list_limit = 256) where contacts is not null;
drop index job_contacts;

-- The web UI counts and filters open reviews by their stop reason.
alter table open_review add column stop_reason text;
update open_review r set stop_reason = (select stop_reason from outcome where job_no = r.job_no);
