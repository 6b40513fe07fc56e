-- Alerts name the first command to run, and some of these commands have lost an option.
update quality_alert_rule set command = 'draftmill profile test PROFILE'
	where alert in ('all_pass', 'one_severity');
update quality_alert_rule set command = 'draftmill report --json --batch NAME',
	fix = 'Compare "calls" with an older batch. '
		'Revert the prompt or model of the role whose cost rose.'
	where alert = 'cost_up';
update quality_alert_rule set command = 'draftmill report --json' where alert = 'critic_input_up';
