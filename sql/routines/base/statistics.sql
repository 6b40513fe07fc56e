-- Statistical functions for reports, alerts, evaluations and spot checks. None reads a table. The
-- parameter @z is always a z-score, such as 1.96 for 95% confidence.

-- ---- proportions ----

-- The 95% Wilson score interval of the proportion k / n (Wilson 1927).
create or replace function wilson_bounds(k bigint, n bigint, out low float8, out high float8)
language sql immutable parallel safe as $$
	select greatest(0, (center - spread) / (1 + z * z / n)),
		least(1, (center + spread) / (1 + z * z / n))
	from (select 1.959964::float8 as z) c
	cross join lateral (select k / n::float8 + z * z / (2 * n) as center,
		z * sqrt(k / n::float8 * (1 - k / n::float8) / n + z * z / (4::float8 * n * n))
			as spread) s
	where n > 0
$$;

-- The 95% Wilson score interval of the proportion k / n, rounded to permille.
create or replace function wilson_interval(k bigint, n bigint, out low int, out high int)
language sql immutable parallel safe as $$
	select round(1000 * low)::int, round(1000 * high)::int from draftmill.wilson_bounds(k, n)
$$;

-- The distance from the proportion k / n to the lower bound of its Wilson interval.
create or replace function margin_below(k float8, n float8, z float8) returns float8
language sql immutable parallel safe as $$
	select case when n > 0
		then k / n
			- (k + z * z / 2 - z * sqrt(k * (n - k) / n + z * z / 4)) / (n + z * z) end
$$;

-- Whether the confidence interval for the difference of two proportions excludes zero (Newcombe
-- 1998, method 10). Null if either sample is smaller than 10.
create or replace function proportions_differ(k1 float8, n1 float8, k2 float8, n2 float8,
	z float8 default 1.96)
returns boolean language sql immutable parallel safe set search_path = draftmill as $$
	select case when n1 >= 10 and n2 >= 10 then
		k1 / n1 - k2 / n2
			> sqrt(margin_below(k1, n1, z) ^ 2 + margin_below(n2 - k2, n2, z) ^ 2)
		or k2 / n2 - k1 / n1
			> sqrt(margin_below(k2, n2, z) ^ 2 + margin_below(n1 - k1, n1, z) ^ 2) end
$$;

-- The 95% confidence interval for the change in a success rate, when the same @n items are tested
-- twice. @n_gained items succeeded only the second time, and @n_lost only the first time. See
-- Agresti and Min 2005, "Simple improved confidence intervals for comparing matched proportions".
create or replace function agresti_min_bounds(n_gained bigint, n_lost bigint, n bigint,
	out low float8, out high float8)
language sql immutable parallel safe as $$
	select greatest(-1, (net - spread) / (n + 2)), least(1, (net + spread) / (n + 2))
	from (select (n_gained - n_lost)::float8 as net) d, lateral (
		select 1.959964 * sqrt(n_gained + n_lost + 1 - net * net / (n + 2)) as spread) s
	where n > 0
$$;

-- Summarizes pairwise comparisons:
--   rate       wins / (wins + losses), in permille.
--   low, high  The rate's 95% confidence interval.
--   n_more     An estimate of how many more comparisons would make the result significant.
--              0 if it already is, and null if wins equal losses.
-- A result is significant if the interval excludes 50% and wins + losses is at least 6. Five are
-- too few, because five coin tosses all land on the same side one time in 16.
create or replace function win_rate(n_win bigint, n_tie bigint, n_loss bigint,
	out rate int, out low int, out high int, out n_more bigint)
language sql immutable parallel safe as $$
	select round(1000.0 * n_win / nullif(n_win + n_loss, 0))::int, i.low, i.high,
		case when n_win <> n_loss then greatest(0, ceil(6.0 * n / (n_win + n_loss)) - n,
			floor(n * 1.959964 ^ 2 * (n_win + n_loss) / (n_win - n_loss) ^ 2)
				+ 1 - n)::bigint end
	from draftmill.wilson_interval(n_win, n_win + n_loss) i,
		(select n_win + n_tie + n_loss as n) pairs
$$;

-- The one-sided 95% upper confidence bound of a proportion, given @k defects among @n outputs
-- (Clopper and Pearson 1934). It is the rate at which k or fewer defects have a probability of 5%,
-- and is found by bisection. The terms are computed as logarithms, because they would overflow.
create or replace function defect_bound(k bigint, n bigint) returns float8
language plpgsql immutable strict as $$
declare
	low float8 := 0;
	high float8 := 1;
	p float8;
	ln_choose constant float8[] := array(
		select coalesce(sum(ln((n - i + 1)::float8 / nullif(i, 0))) over (order by i), 0)
		from generate_series(0, k) i order by i);
begin
	for step in 1..40 loop
		p := (low + high) / 2;
		if 0.05 < (select sum(exp(greatest(-700,
					ln_choose[i + 1] + i * ln(p) + (n - i) * ln(1 - p))))
				from generate_series(0, k) i) then
			low := p;
		else
			high := p;
		end if;
	end loop;
	return high;
end $$;

-- How many outputs must be read without finding a defect, to show with 95% confidence that the
-- defect rate is below the target: 59 for 5%, 149 for 2%, and 299 for 1%.
create or replace function spot_check_size(target_percent numeric) returns int
language sql immutable
	return ceil(ln(0.05) / ln(1 - target_percent / 100));

-- ---- means and percentiles ----

-- The squared standard error of a mean. Null for fewer than 30 values, where it is unreliable.
create or replace function variance_of_mean(n float8, total float8, squares float8) returns float8
language sql immutable parallel safe as
$$ select case when n >= 30 then greatest(squares - total * total / n, 0) / (n - 1) / n end $$;

-- Estimates a percentile from a histogram of durations. The estimate is at most 2% too high.
--   @share             The percentile as a fraction, such as 0.95.
--   @counts, @largest  For each bin, the number of values and the largest value.
--   @z                 Pass a z-score, such as 1.96, to get a confidence bound of the percentile
--                      instead. An upper bound is null if the sample is too small.
create or replace function percentile(share numeric, counts numeric[], largest bigint[],
	z numeric default 0)
returns bigint language sql immutable parallel safe as $$
	select min(ms) from (
		select ms, sum(n) over (order by ms) as n_within, sum(n) over () as n_all
		from unnest(counts, largest) as bins (n, ms)) b
	where n_within >= share * n_all + z * sqrt(share * (1 - share) * n_all)
$$;

-- The 95% bootstrap interval of a statistic, from its value in each resample. The bounds are null
-- if the statistic is null in over 2.5% of the resamples.
create or replace function percentile_bounds(resampled float8[], out low float8, out high float8)
language sql immutable parallel safe as $$
	select percentile_cont(0.025) within group (order by value),
		percentile_cont(0.975) within group (order by value)
	from unnest(resampled) value having count(value) >= 0.975 * count(*)
$$;

-- ---- privileges ----

grant execute on routine wilson_bounds, wilson_interval, margin_below, proportions_differ,
	agresti_min_bounds, win_rate, defect_bound, spot_check_size, variance_of_mean, percentile,
	percentile_bounds
	to draftmill_worker, draftmill_operator, draftmill_reader, draftmill_reviewer;
