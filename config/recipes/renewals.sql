-- Who gets an email. Each customer stays in the result for 30 nights, so a failed night loses nobody.
-- The id names the occasion: next year's renewal is another email.
select 'renewal-' || customer_no || '-' || renews_on as id,
	'Remind the customer of the day on which the plan renews.' as task,
	language, name as customer, plan, renews_on
from subscription
where renews_on between current_date + 1 and current_date + 30;
