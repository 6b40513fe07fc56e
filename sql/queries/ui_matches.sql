-- The queries for bulk actions on the results of a text search; see src/ui/pages/matches.c.

-- name: ui_matches_list
-- The jobs that a bulk action will process: those that match filter $1 and are not released. They
-- are returned as one string, which src/ui/pages/matches.c parses.
select json_build_object('list', string_agg(job_no || '.0.*', '' order by job_no))
from matching_texts($1) where status <> 'released';

-- name: ui_matches_pattern
select json_build_object('pattern', words_pattern($1));

-- name: ui_matches_spans
-- The positions at which the pattern $2 matches the draft $1.
select find_words($1, $2);

-- name: ui_matches_undoable
select json_build_object('undoable',
	exists (select from open_review where job_no = $1 and state = 'pending'));

-- name: ui_matches_withdraw
select to_json(withdraw($1, $2, $3));

-- name: ui_matches_example
-- Job $1, with the matches of the pattern $2 in its text.
select to_json(x) from (
	select job_no::text as no, id, customer, language, body, is_markdown,
		(select fields = '{}' from final_text($1)) as is_typed,
		$2::text as pattern, find_words(body, $2) as marks
	from job join v_job_label using (job_no), shown_text(job_no) where job_no = $1) x;

-- name: ui_matches_ids
-- For the page of a bulk action: converts the list of jobs $1 to JSON, and looks up each job's id.
-- $1 is a string with one "JOB_NO.FAILED_CHECKS*" entry per job.
select json_agg(json_build_object('no', part[1], 'checks', part[2],
	'id', (select id from job where job_no = part[1]::bigint)))
from regexp_matches($1, '(\d+)\.([^*]*)\*', 'g') part;
