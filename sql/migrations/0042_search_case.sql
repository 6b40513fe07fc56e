-- A search ignores the case of data subjects, and of ids and their parts. The expressions must
-- match jobs_named() and id_parts() in routines/core/job_views.sql.
create index job_key_upper_subject on job_key
	((upper(data_subject collate "und-x-icu") collate "C")) where data_subject is not null;

drop index job_id_parts, invalid_row_id_parts;
create index job_id_parts on job using gin (
	string_to_array(replace(upper(id collate "und-x-icu") collate "C", '\', ''), ':'))
	with (gin_pending_list_limit = 256) where strpos(id, ':') > 0;
create index invalid_row_id_parts on invalid_row using gin (
	string_to_array(replace(upper(id collate "und-x-icu") collate "C", '\', ''), ':'))
	with (gin_pending_list_limit = 256);
