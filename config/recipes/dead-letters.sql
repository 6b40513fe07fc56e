-- Prints the dead letters of one reason as JSON lines for `draftmill submit`. See README.md.
-- It takes the newest one of each id, and leaves out those that have become a job since.
\set ON_ERROR_STOP on
\encoding UTF8
select distinct on (source, id)
	-- A binary CloudEvent had these two in its headers. Without them it would be another job.
	ltrim(convert_from(value, 'UTF8'), chr(65279))::jsonb
		|| jsonb_build_object('source', source, 'id', id)
from draftmill.dead_letter d
where reason = :'reason' and at >= :'since' and id is not null
	and not exists (select from draftmill.job j
		where (j.source, j.id) = (d.source, d.id) and j.at >= d.at)
order by source, id, dead_letter_no desc;
