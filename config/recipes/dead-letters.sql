-- Prints the dead letters with one reason as JSON lines for `draftmill submit`.
-- See config/manual/backfills.md.
-- Selects the latest one for each ID, and skips IDs that have since been accepted as jobs.
-- `submit` refuses those of a mapped topic; for them, see "Dead letters" in mappings.md.
\set ON_ERROR_STOP on
\encoding UTF8
select distinct on (source, id)
	-- A binary CloudEvent has these in its headers, and they are part of the job's identity.
	ltrim(convert_from(value, 'UTF8'), chr(65279))::jsonb
		|| jsonb_build_object('source', source, 'id', id)
from draftmill.dead_letter d
where reason = :'reason' and at >= :'since' and id is not null
	and not exists (select from draftmill.job j
		where (j.source, j.id) = (d.source, d.id) and j.at >= d.at)
order by source, id, dead_letter_no desc;
