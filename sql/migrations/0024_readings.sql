-- People read what a model wrote. See routines/readings.sql.

-- The batch's outputs that a check leaves out, because they are standard texts or were approved.
-- Null up to 0.3.0, whose checks covered all outputs.
alter table spot_check add column other_outputs bigint[];

-- A row of a spot check without a position was not drawn. If it has a `wording`, it is the example
-- of a standard text, which n_jobs jobs get. Otherwise it was read beyond the sample.
alter table sample add column wording bytea, add column n_jobs int;
