-- invalid_row now also has the rows that the filter has dropped, with the reason `filtered`. `id`
-- is the row's, and `subject_sha` is pruned_subject() of its data subject. Older rows have neither.
alter table invalid_row add column id text, add column subject_sha text;
create index invalid_row_id on invalid_row using hash (id);
create index invalid_row_subject on invalid_row using hash (subject_sha);
create index invalid_row_time on invalid_row (at);
create index invalid_row_state on invalid_row
	(batch, (case when reason = 'filtered' then reason else 'invalid' end), row_no);
-- The collation keeps a lookup by key from reading a whole batch through another index.
create index invalid_row_key on invalid_row (first_key, batch collate "C");
drop index invalid_row_batch;

alter type input_row add attribute asks_again boolean;
