"""recount - recomputes what the dashboard and `report` show, from the audit trail and by the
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
        array(select to_jsonb(c) || jsonb_build_object('role', role, 'issues', array(
                select i from issue i where (job_no, step_no) = (c.job_no, c.step_no)))
            from critique c join step using (job_no, step_no)
            where job_no = o.job_no and valid order by step_no) as critiques,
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


def n_serious(job, critique):
    text = job["drafts"][critique["draft_no"]]["body"]
    return sum(
        issue["severity"] >= 3 and (issue["snippet"] or "") in text for issue in critique["issues"]
    )


def first_critique(job):
    return next((c for c in job["critiques"] if c["role"] == "critic"), None)


def fails_in_one_shot(job):
    return not job["one_shot_passes"] and any(d["n_hard_failed"] for d in job["drafts"][:1])


def one_shot_end(job):
    if job["one_shot_passes"]:
        return "released"
    if job["stop_reason"] == "high_stakes":
        return "high_stakes"
    if fails_in_one_shot(job):
        return "failed_check"
    is_flagged = any(
        c["role"] == "tool" and c["draft_no"] == 0 and n_serious(job, c) for c in job["critiques"]
    )
    return (
        "other" if is_flagged or job["stakes"] == "high" or not first_critique(job) else "trusted"
    )


def loop_end(job):
    reviews = {"high_stakes": "high_stakes", "checks_failed": "failed_check"}
    return "released" if needs_no_review(job) else reviews.get(job["stop_reason"], "other")


def assert_worth(shown, jobs, price):
    """Checks every number of "Is the loop worth it?"."""
    jobs = [job for job in jobs if job["mode"] != "oneshot" and job["outcome"] != "failed"]
    one_shot, loop = (collections.Counter(map(end, jobs)) for end in (one_shot_end, loop_end))
    n_trusted = one_shot.pop("trusted", 0)
    one_shot["released"] += n_trusted
    for side, cost in ((one_shot, "one_shot_micro_usd"), (loop, "cost_micro_usd")):
        side["model_cost"] = sum(job[cost] for job in jobs) / 1e6
        side["review_cost"] = price * (len(jobs) - side["released"])
    for job in filter(has_passed, jobs):
        critique = first_critique(job)
        n_issues = n_serious(job, critique) if critique else 0
        assert not n_issues or job["draft_no"] != critique["draft_no"], "nothing was fixed"
        loop.update(fixed_checks=int(fails_in_one_shot(job)), fixed_issues=n_issues)

    assert {row["measure"] for row in shown["rows"]} >= one_shot.keys() | loop.keys()
    for row in shown["rows"]:
        before, after = one_shot[row["measure"]], loop[row["measure"]]
        assert [row["oneshot"], row["loop"], row["difference"]] == pytest.approx(
            [before, after, after - before]
        ), row["measure"]
    n_defects = loop["fixed_checks"] + loop["fixed_issues"]
    added = loop["model_cost"] - one_shot["model_cost"]
    before, after = (side["model_cost"] + side["review_cost"] for side in (one_shot, loop))
    expected = dict(
        n_jobs=len(jobs),
        n_trusted=n_trusted,
        n_defects=n_defects,
        added_usd=added,
        oneshot_usd=before,
        loop_usd=after,
        extra_usd=after - before,
        amount_usd=abs(after - before),
        per_defect_usd=added / n_defects if n_defects else None,
        break_even_usd=(after - before) / n_defects if n_defects else None,
    )
    assert {key: shown[key] for key in expected} == pytest.approx(expected)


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
