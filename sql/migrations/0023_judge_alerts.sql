-- Alerts on the judge's recent verdicts. `judgment` grows by only a few hundred rows for each run.
create index judgment_time on judgment (at);
insert into quality_alert_rule values
('refinement_worse', 0.5, 'Refinement makes drafts worse.', 'draftmill profile test PROFILE',
	'If the critic flags correct drafts, replace it. If not, use a stronger refiner, '
	'or lower max_refinements. Then judge a new batch.'),
('missed_issues', 0.1, 'The critic misses real issues.', 'draftmill profile test PROFILE',
	'Lower severity_threshold, or use a stronger critic. Then judge a new batch.');
update quality_alert_rule set meaning = 'Too many jobs are reaching a limit.',
	fix = 'Undo the last change of prompt or model, or raise the limit that `draftmill show` '
		'names. For max_iterations, run `draftmill judge` first.'
	where alert = 'cap_reached';
-- These defaults were the incidents' exact values, so noise decided whether the alerts fired.
update quality_alert_rule set threshold = 0.9 * threshold
	where (alert, threshold) in (('slow', 2), ('failed_checks_stay', 1));

-- For jobs_named(). The expressions must match unaccented_words() and id_parts() in
-- routines/job_views.sql. Each index has only the jobs that job_contact_words and job_id cannot
-- find, so that it is quick to build.
create index job_unaccented_words on job using gin ((
	array_remove(string_to_array(regexp_replace(
		replace(replace(translate(normalize(regexp_replace(
			upper(lower(normalize(contacts, nfkd) collate "und-x-icu")) collate "C",
			'[\u0300-\u036f]', '', 'g')), 'ØŁĐÐĦ', 'OLDDH'), 'Æ', 'AE'), 'Œ', 'OE'),
		'([^\s@]+@\S+|[\u3400-\u9fff])|[-\s.,;:/&()"''`\u02bc\u2010-\u201f\u3001\u30fb]',
		' \1 ', 'g'), ' '), '')))
	with (gin_pending_list_limit = 256) where contacts collate "C" ~ '[\u00a8-\u1fff]';
create index job_id_parts on job using gin (string_to_array(replace(id, '\', ''), ':'))
	with (gin_pending_list_limit = 256) where strpos(id, ':') > 0;
