-- What a job's models saw of sources that were read in parts, as JSON without any text; see
-- include/core/job/excerpts.h. Null if they saw the whole sources, or if the reading did not end.
alter table outcome add column excerpts text;
