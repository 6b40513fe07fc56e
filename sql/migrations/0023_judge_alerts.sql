-- Alerts on the judge's recent verdicts. `judgment` grows by only a few hundred rows for each run.
create index judgment_time on judgment (at);
insert into quality_alert_rule values
('refinement_worse', 0.5, 'Refinement makes texts worse.', 'draftmill profile test PROFILE',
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
