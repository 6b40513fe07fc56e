-- Reads the values of a typed text, whose `body` is JSON (see is_typed()).
--
-- The stored positions of its issues, objections and failed checks count in its flat text, which
-- include/base/json/tree.h defines. Users never see that text, so a view converts a position to the
-- path of a value and an offset within that value.

-- The path of the member @key of the object at @path, as json_path_member() writes it in C.
create or replace function member_path(path text, key text) returns text language sql stable
return case when key collate "C" ~ '^$|^ | $|[]["\x01-\x1f.]'
	then path || '[' || to_json(key)::text || ']'
	else concat_ws('.', nullif(path, ''), key) end;

-- Lists the values of the JSON @body, each with its `part` of the flat text and where that begins.
create or replace function flat_values(body text)
returns table (path text, kind text, part text, start int) language sql stable as $$
	with recursive node (place, path, value) as (
		select '{}'::bigint[], '', body::json where body is not null
		union all
		select place || n, child.path, child.value
		from node, json_typeof(node.value) as kind, lateral (
			select n, draftmill.member_path(node.path, key), m.value
			from json_each(case kind when 'object' then node.value end)
				with ordinality as m (key, value, n)
			union all
			select n, format('%s[%s]', node.path, n - 1), i.value
			from json_array_elements(case kind when 'array' then node.value end)
				with ordinality as i (value, n)) child (n, path, value)
	)
	select path, kind, part, (sum(octet_length(part) + 2) over (order by place)
		- octet_length(part) - 2)::int
	from node, json_typeof(value) as kind, lateral (
		select case kind when 'object' then '{}' when 'array' then '[]'
			when 'string' then coalesce(nullif(value #>> '{}', ''), '""')
			else value::text end) flat (part)
$$;

-- The text in which the stored positions of a draft count. @fields is its column of that name.
create or replace function flat_text(body text, fields text) returns text
language sql stable set search_path = draftmill, pg_temp
return case when is_typed(fields)
	then (select string_agg(part, E'\n\n' order by start) from flat_values(body))
	else body end;

-- Gives an issue or an objection of the typed draft @body the `field` that it is about, and makes
-- its `at` count in that value. Returns @item unchanged if @body is null.
create or replace function placed_in_value(item jsonb, body text) returns jsonb
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	flat_at constant int := item ->> 'at';
begin
	if body is null then
		return item;
	elsif item ? 'objections' then
		item := item || jsonb_build_object('objections', array(
			select placed_in_value(objection, body)
			from jsonb_array_elements(item -> 'objections') as objection));
	end if;
	return item || coalesce((
		select jsonb_build_object('field', path, 'at', flat_at - start)
			|| case when kind in ('object', 'array')
				then '{"at": 0, "length": 0}'::jsonb else '{}' end
		from flat_values(body) where start <= flat_at order by start desc limit 1), '{}');
end $$;

-- ---- a text and its output ----
-- A template adds a string member to the top-level object, or goes around one that is there.

-- Returns the JSON @edit as the worker has arranged it for @output, but without the templates. So
-- the order comes from the output, and the top-level strings from the edit. Returns @edit itself if
-- there is no output, or if someone has changed its values.
create or replace function arranged_edit(edit text, output text) returns text
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	arranged text := output;
begin
	if json_typeof(output::json) = 'object' then
		select '{' || coalesce(string_agg(to_json(key)::text || ':' || case
			when json_typeof(o.value) = 'string' then e.value::text
			else o.value::text end, ',' order by n), '') || '}'
		into arranged
		from json_each(output::json) with ordinality as o (key, value, n)
		join jsonb_each(edit::jsonb) e using (key);
	end if;
	return case when jsonb_strip_nulls(arranged::jsonb) = jsonb_strip_nulls(edit::jsonb)
		then arranged else edit end;
exception when data_exception then
	return edit;
end $$;

-- Whether @output has each value of the typed text @body, and nothing else that the templates of
-- the profile @version do not explain. A template replaces an undeclared member of its name.
create or replace function output_has_values(output text, body text, version jsonb) returns boolean
language plpgsql stable set search_path = draftmill, pg_temp as $$
declare
	declared jsonb;
begin
	if output = body or not version ? 'template' then
		return output = body;
	end if;
	declared := (version ->> 'output_schema')::jsonb -> 'properties';
	return not exists (
		select from jsonb_each(body::jsonb) b
		full join jsonb_each(output::jsonb) o using (key)
		where case
			when not version -> 'template' ? key then o.value is distinct from b.value
			when (declared ? key) is not true then false
			when jsonb_typeof(b.value) = 'string'
				then (strpos(o.value #>> '{}', b.value #>> '{}') > 0) is not true
			else o.value is distinct from b.value end);
exception when data_exception then
	return false;
end $$;

-- ---- privileges ----

grant execute on routine arranged_edit to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine member_path, flat_values, flat_text, placed_in_value
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
