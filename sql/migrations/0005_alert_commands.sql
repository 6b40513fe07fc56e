-- Alerts name the first command to run, and some of these commands have lost an option.
update quality_alert_rule set command = 'draftmill profile test PROFILE'
	where alert in ('all_pass', 'one_severity');
