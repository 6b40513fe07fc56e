"""planted - inserts synthetic jobs, without valid hashes, into the audit trail for report tests.

plant(stack, 400, days_ago=7)
plant(stack, 400, slowness=2.5)      # a regression today
"""

import datetime
import json

# The parameters of a healthy day. Probabilities are from 0 to 1.
HEALTHY = dict(
    profile="emails",
    batch="nightly",
    arm=None,
    mode="critic_refiner",
    escalates=0.3,  # probability that a job needs review
    high_stakes=0,  # how many of every ten jobs have high stakes
    cap="max_iterations",
    capped=0.2,  # probability that an escalated job stops because of `cap`
    failed=0.2,  # probability that a first draft has a failed check
    hard=False,  # whether that check is a hard one
    flagged=0.15,  # probability that the critic flags a draft that would pass otherwise
    stays_failed=0.1,  # probability that the check still fails on the final draft
    slowness=1.0,  # multiplies all latencies
    price=1.0,  # multiplies all costs
    critic_tokens=1200,
    severity=None,  # of all issues; None: mixed
    category=None,
)
CATEGORIES = ["fact", "instruction", "tone", "clarity"]
RULES = {"categories": CATEGORIES, "severity_threshold": 3, "checks": [{"name": "promises"}]}
FAILURE = {"name": "promises", "type": "forbidden", "status": "failed", "at": 1, "n": 2}

JOBS = """
set search_path = draftmill;
set jit = off;
select setseed(sin(coalesce(max("offset"), 0) + %(n)s)) from job
where job_no = (select max(job_no) from job);
insert into profile values (sha256(%(body)s::bytea), %(profile)s, %(body)s) on conflict do nothing;

create temp table planned as
select *, loops and (is_failed or escalates or random() < %(flagged)s) as is_refined,
    is_failed and (not loops or random() < %(stays_failed)s) as stays_failed,
    case when not escalates and is_high then 'high_stakes'
        when not escalates then case when loops then 'no_issues' else 'oneshot' end
        when random() < %(capped)s then %(cap)s
        else (array['repeated_critique', 'no_progress', 'unactionable'])[1 + random() * 2]
    end as stop_reason
from (select coalesce(last.job_no, job_no_at(now())) + i as job_no,
        coalesce(last."offset", 0) + i as serial, sha256(%(body)s::bytea) as sha,
        %(day)s::timestamp at time zone 'UTC' as at, %(mode)s <> 'oneshot' as loops,
        mod(i, 10) < %(high_stakes)s as is_high,
        random() < %(failed)s as is_failed, random() < %(escalates)s as escalates
    from generate_series(1, %(n)s) i
    left join (select * from job order by job_no desc limit 1) last on true) drawn;

create temp table calls as
select job_no, sha, at, step_no, role,
    (ms * %(slowness)s * exp(random() + random() + random() - 1.5))::bigint as ms,
    (cost * %(price)s * (0.5 + random()))::bigint as cost,
    (tokens * (0.8 + 0.4 * random()))::bigint as tokens
from planned, (values (1, 'generator', 4000, 2600, 900),
    (2, 'critic', 1500, 300, %(critic_tokens)s), (3, 'refiner', 2200, 2000, 1400),
    (4, 'critic', 1500, 300, %(critic_tokens)s)) c (step_no, role, ms, cost, tokens)
where step_no = 1 or (step_no = 2 and loops) or is_refined order by job_no, step_no;

insert into job (job_no, source, id, revision, batch, profile, profile_sha, arm, stakes, salt,
    cluster, topic, partition, "offset", worker_id, at, seal)
select job_no, '', 'p' || serial, 0, %(batch)s, %(profile)s, sha, %(arm)s,
    case when is_high then 'high' else 'normal' end, '', 'c', 't', 0, serial, 1, at, ''
        from planned;
insert into step (job_no, step_no, input, profile_sha, call_no, worker_id, at, active_ms, role,
    requested_model, input_tokens, output_tokens, cost_micro_usd, latency_ms, seal, action, hash)
select job_no, step_no, 'responded', sha, step_no - 1, 1, at, 0, role,
    case role when 'critic' then 'reader' else 'writer' end, tokens, 200, cost, ms, '', 'wait', ''
from calls;
insert into draft (job_no, draft_no, step_no, from_draft_no, origin, body, checks, seal,
    n_hard_failed,
    n_failed, n_bytes, n_changed)
select job_no, no, 1 + 2 * no, nullif(no - 1, -1),
    case no when 0 then 'generated' else 'refined' end, 'text',
    case n_failed when 0 then '[]' else %(failure)s end, '', n_failed * %(hard)s::int,
    n_failed, 300, 40 * no
from planned, generate_series(0, is_refined::int) no,
    lateral (select case no when 0 then is_failed else stays_failed end::int) checked (n_failed);
insert into critique (job_no, step_no, draft_no, valid, verdict, score, seal, n_issue)
select job_no, step_no, step_no / 4, true, 'pass', 60 + 40 * random(), '', 0
from calls where role = 'critic';
insert into issue (job_no, step_no, n, category, severity, seal)
select job_no, 2, 0, coalesce(%(category)s, (%(categories)s)[1 + floor(4 * random())]),
    coalesce(%(severity)s, 2 + 3 * random()), '' from planned where is_refined;
insert into outcome (job_no, outcome, stop_reason, draft_no, n_iterations, n_calls, input_tokens,
    cached_tokens, output_tokens, cost_micro_usd, active_ms, worker_id, at, head, one_shot_passes,
    one_shot_micro_usd)
select job_no, r.outcome, stop_reason, is_refined::int, n / 2, n, tokens, 0, 200 * n, cost, ms, 1,
    at + (ms + 500 * random()) * interval '1 ms', '', not (is_failed or is_high), first_cost
from planned join stop_reason r on r.name = planned.stop_reason
join (select job_no, count(*) as n, sum(tokens) as tokens, sum(cost) as cost, sum(ms) as ms,
    sum(cost) filter (where step_no = 1) as first_cost from calls group by 1) summed using (job_no)
        order by job_no;
insert into output (job_no, body, seal, hash)
select job_no, 'text', '', '' from planned where not (escalates or is_high);
select min(job_no) from planned
"""

PAIRS = """
with drawn as (
    select job_no, row_number() over (order by job_no) as i from draftmill.outcome
    where job_no >= %(first)s and draft_no = 1 order by job_no limit %(n)s),
sampled as (insert into draftmill.judge_sample select job_no, 'loop', 1, 0 from drawn)
insert into draftmill.judgment (job_no, first_no, second_no, model, verdict, cost_micro_usd)
select job_no, shown, 1 - shown, 'judge', case when i > %(wins)s + %(losses)s then 'first'
    when (i <= %(wins)s) = (shown = 1) then 'first' else 'second' end, 100
from drawn, generate_series(0, 1) shown
"""


def today():
    return datetime.datetime.now(datetime.timezone.utc).date()


def plant(stack, n, days_ago=0, **changes):
    """Adds `n` finished jobs and returns the first job number. The result is deterministic."""
    assert changes.keys() <= HEALTHY.keys()
    values = {**HEALTHY, **changes}
    body = {key: values[key] for key in ("profile", "mode", "arm")} | RULES
    values.update(
        n=n,
        day=today() - datetime.timedelta(days_ago),
        categories=CATEGORIES,
        body=json.dumps(body),
        failure=json.dumps([FAILURE]),
    )
    return stack.sql(JOBS, values)[0][0]


def judge(stack, first, wins, ties, losses):
    """Adds judgments of refined jobs, starting at job number `first`."""
    stack.sql(PAIRS, dict(first=first, n=wins + ties + losses, wins=wins, losses=losses))


def end_reviews(stack, first, n, reason):
    """Closes `n` open reviews, starting at job number `first`."""
    decision = 0 if reason in ("approve", "edit", "reject") else None
    stack.sql(
        """insert into draftmill.review_end select job_no, %s, %s, opened_at, ''
        from draftmill.open_review where job_no >= %s and state = 'open'
            order by job_no limit %s""",
        [reason, decision, first, n],
    )
    stack.sql("delete from draftmill.open_review where job_no >= %s and state = 'closing'", [first])


def sum_all(stack):
    stack.sql("call draftmill.drain_rollup_queue()", role="draftmill_operator")
