-- Finds an email address in a text, however it is encoded.

create or replace function is_address(key text) returns boolean language sql immutable
	return key ~ '^[^@ ]+@[^@ ]+\.[^@ ]+$';

-- Converts a text to upper case and Unicode NFC, for case-insensitive comparisons. Lower case
-- would not work, because Greek has two lowercase sigmas. The Turkish dotted I (U+0130) becomes a
-- plain I.
create or replace function fold_case(words text) returns text
language plpgsql immutable strict as $$
begin
	if octet_length(words) = length(words) then
		return upper(words collate "C");
	end if;
	return replace(normalize(upper(lower(words collate "und-x-icu"))), U&'\0130', 'I');
end $$;

-- Reads @bytes as UTF-8 wherever they are valid, and elsewhere as Latin-1. NUL becomes U+0001.
create or replace function decode_bytes(bytes bytea) returns text
language plpgsql immutable strict as $$
begin
	return convert_from(bytes, 'UTF8');
exception when character_not_in_repertoire then
	bytes := decode(replace(replace(encode(bytes, 'escape'), '\\', '\134'), '\000', '\001'),
		'escape');
	-- The regex's first group matches valid UTF-8 (RFC 3629, section 4), and its second group
	-- matches any other byte.
	return (select string_agg(
			coalesce(convert_from(convert_to(run[1], 'LATIN1'), 'UTF8'), run[2]), '')
		from regexp_matches(convert_from(bytes, 'LATIN1'),
			'((?:[\x01-\x7f]|(?:[\xc2-\xdf]|\xe0[\xa0-\xbf]|\xed[\x80-\x9f]'
			'|(?:[\xe1-\xec\xee\xef]|\xf0[\x90-\xbf]|[\xf1-\xf3][\x80-\xbf]'
			'|\xf4[\x80-\x8f])[\x80-\xbf])[\x80-\xbf])+)|(.)', 'g') as run);
end $$;

-- Decodes JSON escapes, even in text that was escaped several times, and then percent-encoding.
-- Escapes such as \n become spaces. An invalid or truncated escape raises no error.
create or replace function unescape(words text) returns text language plpgsql immutable strict as $$
declare
	surrogate_pair constant text := '\\ud[89ab][0-9a-f]{2}\\ud[c-f][0-9a-f]{2}';
begin
	if strpos(words, '\') > 0 then
		words := regexp_replace(words, '\\\\+', '\\', 'g');
		words := regexp_replace(words, '\\(?:[bfnrt]|u0000)', ' ', 'g');
		words := regexp_replace(words, '\\(?!u[0-9a-fA-F]{4})', '', 'g');
		words := unistr(regexp_replace(words,
			'(' || surrogate_pair || ')|\\ud[89a-f]..', '\1', 'gi'));
	end if;
	if words !~* '%[0-9a-f]{2}' then
		return words;
	end if;
	return (select string_agg(
			coalesce(draftmill.decode_bytes(decode(replace(run[1], '%', ''), 'hex')),
				run[2]), '')
		from regexp_matches(words, '((?:%[0-9a-f]{2})+)|([^%]+|%)', 'gi') as run);
end $$;

-- Whether @words contain the email @address, other than inside a longer address. Both arguments
-- must have passed through fold_case().
create or replace function has_whole_address(words text, address text) returns boolean
language plpgsql immutable strict as $$
declare
	letters constant text := '0-9A-Z\u00c0-\u00d6\u00d8-\u0dff\u0f00-\u1fff';
	-- Thai, Chinese, Japanese and Korean characters. In these languages, a Latin email address
	-- can directly touch the surrounding words, without a space.
	unspaced constant text := '\u0e00-\u0eff\u3041-\ud7a3\U00020000-\U0003ffff';
	local_part constant text := '[-+_' || letters
		|| case when address ~ ('^[' || unspaced || ']') then unspaced else '' end || ']';
	label constant text := case when address ~ '[0-9A-Z]$' then '[0-9A-Z]'
		else '[' || letters || unspaced || ']' end;
	literal constant text := regexp_replace(address, '[][\\^$.|?*+(){}]', '\\\&', 'g');
	n_bytes constant int := octet_length(address);
begin
	if words ~ format('(?<!%1$s[.''\u2019&]?)%2$s(?!%3$s|(?:-%3$s*)*\.%3$s)',
		local_part, literal, label) then
		return true;
	end if;
	-- Binary formats put a length byte before a string. If that byte looks like a letter, the
	-- address seems to be part of a longer one. So also look for the address preceded by its
	-- length n, encoded as n, 2n (Avro) or 160 + n (MessagePack).
	return words ~ '[\x01-\x08\x0b\x0c\x0e-\x1f]' and exists (
		select from unnest(array[n_bytes, 2 * n_bytes, 160 + n_bytes]) as prefix
		where strpos(words, draftmill.fold_case(chr(prefix)) || address) > 0);
end $$;

-- A cheap prefilter for has_address(), with false positives but no false negatives. It is true if
-- @bytes contain @address in plain ASCII, or contain anything that might be an encoded email
-- address, such as ann%40example.com or ann\u0040example.com.
create or replace function may_have_address(bytes bytea, address text) returns boolean
language sql stable as $$
	select case when position('\x00' in bytes) > 0 or address !~ '^[^ "\n]*@[^ "\n]*$'
		then true
		else strpos(upper(convert_from(bytes, 'LATIN1') collate "C"), address) > 0
			or convert_from(bytes, 'LATIN1')
				~ '[\\%\x01\x80-\xff][^ "\n]*[@4]|[@4][^ "\n]*[\\%\x01\x80-\xff]'
		end
$$;

-- Whether @bytes contain the email @address in UTF-8, Latin-1 or UTF-16, even with JSON escapes or
-- percent-encoding. @address must have passed through fold_case().
create or replace function has_address(bytes bytea, address text) returns boolean
language plpgsql immutable strict as $$
declare
	words text;
begin
	if not (bytes like '%@%' or bytes like '%u0040%' or position('%40' in bytes) > 0)
		or not draftmill.may_have_address(bytes, address)
	then
		return false;
	end if;
	words := draftmill.decode_bytes(bytes);
	words := draftmill.fold_case(draftmill.unescape(case when strpos(words, chr(1)) = 0
		then words else words || ' ' || replace(words, chr(1), '') end));
	return strpos(words, address) > 0 and draftmill.has_whole_address(words, address);
end $$;

create or replace function subject_hash(spelling text) returns text language sql immutable
	return 'sha256:' || encode(sha256(convert_to(spelling, 'UTF8')), 'hex');

-- Hashes the identifier of the person that a job is about. job_key keeps this hash when the job is
-- pruned, so that a later request to erase that person still finds the job.
create or replace function pruned_subject(data_subject text) returns text language sql immutable
	return subject_hash(case when is_address(data_subject) then fold_case(data_subject)
		else data_subject end);
