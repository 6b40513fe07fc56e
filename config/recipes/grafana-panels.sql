-- Each query draws a panel of the web UI's Quality page in Grafana, as a weekly time series.
-- Log in as draftmill_reader. To filter, call a function such as panel_cost(of_batch => 'may').
-- See "Metrics" in config/manual/database.md.

select week::timestamp as time, stop_reason as metric, percent
from draftmill.v_panel_outcomes where $__timeFilter(week) order by 1;

select week::timestamp as time, before_percent, after_percent
from draftmill.v_panel_checks where $__timeFilter(week) order by 1;

select week::timestamp as time, win_percent, low_percent, high_percent
from draftmill.v_panel_wins where $__timeFilter(week) order by 1;

select week::timestamp as time, stage as metric, p95_ms
from draftmill.v_panel_latency where $__timeFilter(week) order by 1;

select week::timestamp as time, job_usd as job, one_shot_usd as one_shot
from draftmill.v_panel_cost where $__timeFilter(week) order by 1;
