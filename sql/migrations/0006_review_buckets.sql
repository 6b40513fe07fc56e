-- The web UI hashes open reviews into buckets. A lane is something else: the scheduler's queue.
alter index open_review_lane rename to open_review_bucket;
