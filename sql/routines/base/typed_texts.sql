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

-- ---- privileges ----

grant execute on routine member_path, flat_values, flat_text, placed_in_value
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
