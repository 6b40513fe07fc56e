-- Prints the dead letters with one reason as JSON lines for `draftmill submit`.
-- Selects the latest one for each ID, and skips IDs that have since been accepted as jobs.
-- `submit` refuses those of a mapped topic; for them, see "Dead letters" in mappings.md.
-- This example corrects a profile name, and is safe to repeat:
--
--     psql "$DRAFTMILL_DATABASE_CONNINFO" -XqAt -v reason=unknown_profile -v since=yesterday \
--         -f /usr/share/draftmill/config/recipes/dead-letters.sql |
--         jq -c 'select(.profile == "renewal") | .profile = "customer-email"' |
--         draftmill submit --profile customer-email --batch retry --wait -
--
-- Before version 1.7, jq changes 12.50 to 12.5.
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
