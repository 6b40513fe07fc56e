-- Selects the recipients. Each stays in the result for 30 days, so a failed run skips nobody.
-- `nightly` sets `today`, which is used instead of current_date so that a past day can be run.
-- The ID includes the date, so next year's renewal is a new job.
select 'renewal-' || customer_no || '-' || renews_on as id,
	'Remind the customer of the day on which the plan renews.' as task,
	language, name as customer, email, plan, renews_on as date
from subscription
where renews_on between :'today'::timestamptz::date + 1 and :'today'::timestamptz::date + 30;
