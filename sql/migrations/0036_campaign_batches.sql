-- Bookkeeping: the order of a campaign's batches under `once_per: batch`. See
-- routines/batches/earlier_reviews.sql. There is no unique key, because a worker must not wait for
-- a submission that adds the same row. Duplicates do no harm.
create table campaign_batch (
	campaign  text not null,       -- empty: the profile has none
	source    text not null,       -- as in `job`; a batch shares it with its corrections
	batch     text not null,
	profile   text not null,
	first_day date not null,       -- the day for which the source was first submitted
	first_at  timestamptz not null -- and when that happened
);
alter table campaign_batch replica identity full;
create index campaign_batch_order on campaign_batch (campaign, first_day, first_at);
create index campaign_batch_source on campaign_batch (source);

-- Add the existing batches from the first job of each. Campaigns may share a batch, so also read
-- the jobs that are in review, and the unfinished ones, which may still get there.
with recursive first_jobs as (
	(select batch, job_no from job where batch is not null order by batch, job_no limit 1)
	union all
	select following.* from first_jobs previous, lateral (
		select batch, job_no from job where batch > previous.batch
		order by batch, job_no limit 1) following
)
insert into campaign_batch
select distinct left(source, -length(suffix)), source, batch, profile,
	first_value(coalesce(today::date, at::date)) over of_source,
	first_value(at) over of_source
from (
	select job_no from first_jobs
	union select job_no from open_review
	union select job_no from queue where kind = 'run'
) sampled
cross join lateral (
	select source, batch, profile, today, at,
		'/' || regexp_replace(batch, '(?<=.)-corrections(-[0-9]+)?$', '') as suffix
	from job where job_no = sampled.job_no offset 0
) job
where right(source, length(suffix)) = suffix
window of_source as (partition by source order by at);

grant select on campaign_batch to draftmill_reader;
