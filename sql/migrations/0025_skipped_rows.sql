-- invalid_row now also has the rows that the filter has dropped, with the reason `filtered`. `id`
-- is the row's, and `subject_sha` is pruned_subject() of its data subject. Older rows have neither.
alter table invalid_row add column id text, add column subject_sha text;
create index invalid_row_id on invalid_row using hash (id);
-- The expression must match id_parts() in routines/job_views.sql.
create index invalid_row_id_parts on invalid_row
	using gin (string_to_array(replace(id, '\', ''), ':'))
	with (gin_pending_list_limit = 256) where strpos(id, ':') > 0;
create index invalid_row_subject on invalid_row using hash (subject_sha);
create index invalid_row_time on invalid_row (at);
create index invalid_row_state on invalid_row
	(batch, (case when reason = 'filtered' then reason else 'invalid' end), row_no);
-- The collation keeps a lookup by key from reading a whole batch through another index.
create index invalid_row_key on invalid_row (first_key, batch collate "C");
drop index invalid_row_batch;

alter type input_row add attribute asks_again boolean;
