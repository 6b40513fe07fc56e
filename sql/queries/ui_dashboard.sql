-- The query of the web UI's dashboard.

-- name: ui_dashboard
-- $1 is a profile, or null for all, and $2 is the price of a review in micro-USD.
select ui_dashboard($1, $2::bigint / 1e6);
