-- A defect in a passed output does not prove that the critic is too lenient, because a false flag
-- can make the refiner damage a correct draft.
update quality_alert_rule set meaning = 'Defects found in passed outputs.',
	command = 'draftmill ui',
	fix = 'Read "What the loop changed" beside the defective outputs. If the changes made the '
		'defects, test the critic for false flags. If not, use a stronger critic, or lower '
		'severity_threshold.'
	where alert = 'missed_issues';
