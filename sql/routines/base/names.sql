-- Validates and cleans the names of batches and people.

-- Normalizes a batch name: removes invisible characters, converts it to NFC, and trims and
-- collapses whitespace. It must match content_clean_batch() in C.
create or replace function clean_batch_name(name text) returns text
language sql immutable parallel safe
return btrim(regexp_replace(normalize(regexp_replace(name,
	'[\u0001-\u0008\u000e-\u001f\u007f\u00ad\u034f\u061c\u115f\u1160\u17b4\u17b5\u180b-\u180f'
	'\u200b-\u200f\u202a-\u202e\u2060-\u206f\u3164\ufe00-\ufe0f\ufeff\uffa0\ufff0-\ufffb'
	'\U0001bca0-\U0001bca3\U0001d173-\U0001d17a\U000e0000-\U000e0fff]', '', 'g')),
	'[\t-\r \u0085\u00a0\u1680\u2000-\u200a\u2028\u2029\u202f\u205f\u3000]+', ' ', 'g'));

-- Whether a text is null or only whitespace. The no-break and ideographic spaces are listed because
-- \s misses them in some locales.
create or replace function is_blank(text) returns boolean language sql immutable as
$$ select coalesce($1, '') !~ '[^\s\u00a0\u3000]' $$;

-- A name must not contain control characters or bidirectional overrides.
create or replace function is_name(text) returns boolean language sql immutable as $$
	select not draftmill.is_blank($1) and $1 ~ '^[^[:cntrl:]\u202a-\u202e\u2066-\u2069]{1,200}$'
$$;

create or replace function require_name_and_note(name text, note text) returns void
language plpgsql as $$
begin
	if not draftmill.is_name(name) or length(note) > 10000 then
		raise exception
			'a name must be one line of 1 to 200 characters, and a note at most 10,000'
			using constraint = 'invalid_name';
	end if;
end $$;

-- Formats a person for a page. Anyone can claim a name, so a personal database login is shown too,
-- but not one of draftmill's own roles. Keep in sync with login_of() in src/ui/format.c.
create or replace function with_login(name text, login text) returns text language sql immutable
	return name || case when not starts_with(login, 'draftmill')
		then ' (' || login || ')' else '' end;

-- ---- privileges ----

grant execute on routine clean_batch_name to draftmill_worker, draftmill_operator, draftmill_reader;
grant execute on routine with_login to draftmill_operator, draftmill_reviewer;
