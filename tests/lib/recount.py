"""recount - recomputes what the web UI and `report` show, from the audit trail and by the
definitions in config/manual/database.md. It uses none of the rollups, views or functions that
they use."""

import collections

import pytest

JOBS = """
set search_path = draftmill; set timezone = 'UTC';
set jit = off; -- compiling this query takes 20 times as long as running it
select to_json(x) from (
    select job_no, batch, profile, coalesce(language, '') as language, stakes, outcome, stop_reason,
        draft_no, cost_micro_usd, one_shot_passes, one_shot_micro_usd,
        (select body::json ->> 'mode' from profile where profile_sha = job.profile_sha) as mode,
        current_date - o.at::date as age, r.reason as verdict, current_date - r.at::date as ended,
        (select coalesce(max(chosen_draft_no), 0) from step where job_no = o.job_no) as first_no,
        array(select d from draft d where job_no = o.job_no order by draft_no) as drafts,
        array(select array[role, latency_ms::text] from step where job_no = o.job_no) as calls,
        (select string_agg(verdict, ' ' order by first_no) from judgment
            where job_no = o.job_no) as judged,
        (select min(score) from score where job_no = o.job_no) as score,
        job_no in (select job_no from withdrawal) as is_withdrawn,
        job_no in (select job_no from output_queue) as is_held
    from outcome o join job using (job_no) left join review_end r using (job_no)
    where stop_reason <> 'canceled') x"""


def finished_jobs(stack, **equal):
    return [
        job
        for job, in stack.sql(JOBS)
        if all(value in (None, job[key]) for key, value in equal.items())
    ]


def needs_no_review(job):
    return job["outcome"] in ("passed", "direct")


def has_passed(job):
    return needs_no_review(job) or job["stop_reason"] == "high_stakes"


def results(jobs):
    passed = [job for job in jobs if has_passed(job)]
    n_first = sum(job["draft_no"] == job["first_no"] for job in passed)
    return dict(
        n_jobs=len(jobs),
        n_first=n_first,
        n_refined=len(passed) - n_first,
        n_review=sum(job["outcome"] == "escalated" and not has_passed(job) for job in jobs),
    )


def n_high_stakes(jobs):
    return sum(job["stop_reason"] == "high_stakes" for job in jobs)


def assert_passed(shown, jobs):
    """Checks the member `passed` of a report."""
    counts = results(jobs)
    expected = dict(
        n_ended=len(jobs),
        n_passed=counts["n_first"] + counts["n_refined"],
        n_first=counts["n_first"],
        n_high_stakes=n_high_stakes(jobs),
        first_rate=counts["n_first"] / len(jobs),
    )
    assert shown == pytest.approx(expected)


COSTLY = """
set search_path = draftmill; set jit = off;
select to_json(x) from (
    select job_no, batch, round, parent_no, baseline_no, kept::json, stop_reason,
        (select min(step_no) from draft where job_no = j.job_no) as drafted_in,
        job_no in (select job_no from replacement) or exists (select from cancellation c
            join job_key k on k.job_no = c.job_no or k.key = c.key
            join job r on r.job_no = k.job_no
            where (r.source, r.id, r.revision) = (j.source, j.id, j.revision)) as is_gone
    from job j left join outcome using (job_no)) x"""
STEPS = """
select job_no, step_no, (at at time zone 'UTC')::date, cost_micro_usd, input_tokens is null
        or coalesce(n_maybe_billed, 0) > 0,
    coalesce(requested_model, (select requested_model from draftmill.step n where n.job_no
        = s.job_no and n.step_no > s.step_no and call_no is not null order by step_no limit 1))
from draftmill.step s where cost_micro_usd > 0"""
WITHOUT_JOB = """
select (at at time zone 'UTC')::date, null, model, 'judge', cost_micro_usd from draftmill.judgment
union all
select (at at time zone 'UTC')::date, batch, model, 'probes', cost_micro_usd from draftmill.probe"""


def costs(stack):
    """Returns the micro-USD of each (day, batch, model, purpose)."""
    jobs = {one["job_no"]: one for one, in stack.sql(COSTLY)}

    def is_kept(one):
        return one["round"] == 0 and one["kept"] and one["kept"]["plan"] != "write"

    in_use = set()  # the jobs whose text a finished job that counts has, or once had
    for one in jobs.values():
        is_alive = one["stop_reason"] not in (None, "canceled", "superseded") and not one["is_gone"]
        while is_alive and one:
            in_use.add(one["job_no"])
            one = jobs.get(int(one["kept"]["from_no"]) if is_kept(one) else one["parent_no"])

    totals = collections.Counter()
    for job_no, step_no, day, cost, is_unknown, model in stack.sql(STEPS):
        one = jobs[job_no]
        purposes = dict(
            interrupted=is_unknown,
            evaluations=one["baseline_no"],
            unfinished=not one["stop_reason"],
            fixes=one["round"] > 0 or is_kept(one),
            replaced=job_no not in in_use,
            first_drafts=one["drafted_in"] is None or step_no <= one["drafted_in"],
            checking=True,
        )
        totals[day, one["batch"], model, next(filter(purposes.get, purposes))] += cost
    for *key, cost in stack.sql(WITHOUT_JOB):
        totals[tuple(key)] += cost
    return dict(+totals)


REVISIONS = """
set search_path = draftmill; set jit = off;
select to_json(x) from (
    select distinct on (source, id, j.revision) id, j.revision, batch, job_no, outcome, stop_reason,
        e.reason as review, w.reason as withdrawal, r.job_no is not null as was_released,
        array(select reason from cancellation c where c.job_no = j.job_no or c.key = k.key)
            as cancellations,
        (select sum(cost_micro_usd) from job n join outcome using (job_no)
            where (n.source, n.id, n.revision) = (j.source, j.id, j.revision)) as cost,
        (select outcome || ' ' || stop_reason from job n join outcome using (job_no)
            where (n.source, n.id, n.revision, n.round) = (j.source, j.id, j.revision, 0))
            as first_end,
        (select revision from job where job_no = (j.kept::json ->> 'from_no')::bigint
            and j.kept::json ->> 'plan' <> 'write') as kept_from
    from job j join job_key k using (job_no) left join outcome using (job_no)
    left join review_end e using (job_no) left join withdrawal w using (job_no)
    left join release r using (job_no)
    order by source, id, j.revision, j.round desc) x
union all
select to_json(x) from (
    select id, revision, batch,
        array(select reason from cancellation c where c.key = e.key) as cancellations
    from expected_job e where key not in (select key from job_key) order by 1, 2) x"""


def state_of(revision):
    """The state of a revision's last round, as if no newer revision existed."""
    one = collections.defaultdict(lambda: None, revision)
    if one["cancellations"]:
        return "withdrawn" if "withdrawn" in one["cancellations"] else "canceled"
    if one["withdrawal"]:
        return "withdrawn"
    if one["was_released"]:
        return "released"
    if not one["outcome"]:
        return "running"
    if needs_no_review(one) or one["review"] in ("approve", "edit"):
        return "held"
    if one["outcome"] == "failed":
        return "failed"
    return {None: "needs_review", "reject": "rejected"}.get(one["review"], "closed")


def is_replaced(one, newer):
    if not newer or one["state"] == "released":
        return False
    was_pending = not one["cancellations"] and (
        one["state"] in ("running", "needs_review", "held")
        or {"superseded", "rerun"} & {one.get(k) for k in ("stop_reason", "review", "withdrawal")}
    )
    return was_pending or any(other["batch"] == one["batch"] for other in newer)


def revisions(stack):
    """All revisions, stored or submitted, each with its `state`, whether it `counts`, and the
    `written_end`, which is the `first_end` of the revision that wrote its text."""
    found = [one | {"state": state_of(one)} for one, in stack.sql(REVISIONS)]
    by_revision = {(one["id"], one["revision"]): one for one in found}
    for one in found:
        newer = [n for n in found if n["id"] == one["id"] and n["revision"] > one["revision"]]
        one["counts"] = not is_replaced(one, newer)
        writer = one
        while writer.get("kept_from") is not None:
            writer = by_revision[one["id"], writer["kept_from"]]
        one["written_end"] = writer.get("first_end")
    return found
