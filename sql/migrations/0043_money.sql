-- What a parked job will need from its batch's budget, in micro-USD; see budget_to_finish(). Both
-- are null unless the job waits for the budget, for the end of a pause or for a provider batch.
alter table queue
	add column probable_cost bigint, -- of the whole job, at assumed rates
	add column call_reserve bigint;  -- the worst case of its most expensive call

grant update (probable_cost, call_reserve) on queue to draftmill_worker;
