"""dashboard - checks the first page, by following each of its numbers and by recounting them."""

import collections
import html
import re

import pytest
import recount

LINK = re.compile(r'<a\s+href="(/jobs\?[^"]*)"\s*>(.*?)</a>', re.S)


def n_listed(person, link):
    page = person.get(link)
    assert page.status == 200, link
    total = re.search(r" of ([\d,]+) jobs?\b", " ".join(page.texts_of("footer")))
    return int(total[1].replace(",", "")) if total else 0


def counts_of(page):
    """Returns each number that links to a list of jobs, by the query of its link."""
    found = {}
    for link, label in LINK.findall(page.html):
        if number := re.match(r"(?:of )?(\d[\d,]*)\b", re.sub("<.*?>", "", label).strip()):
            query, n = html.unescape(link).split("?")[1], int(number[1].replace(",", ""))
            assert found.setdefault(query, n) == n, query
    return found


def assert_links(person):
    """Every number is the length of its list, and a batch's stages have each job once.
    A batch's total also has the jobs that are still in Kafka."""
    counts = counts_of(person.get("/dashboard"))
    in_kafka = collections.Counter(
        f"batch={one['batch']}"
        for one in recount.revisions(person.ui.stack)
        if one["counts"] and "job_no" not in one
    )
    stages = collections.Counter()
    for query, n in counts.items():
        batch, _, stage = query.partition("&")
        if in_kafka[batch] and stage in ("", "status=dropped"):
            assert 0 <= n - n_listed(person, f"/jobs?{query}") <= in_kafka[batch], query
        else:
            assert n == n_listed(person, f"/jobs?{query}"), query
        stages[batch] += n if stage else 0
    for batch, n in stages.items():
        if batch.startswith("batch=") and batch in counts:
            assert 0 <= counts[batch] - n <= in_kafka[batch], batch
    return counts


def assert_costs(stack):
    """The public view has each step of the audit trail once, under the right purpose."""
    shown = stack.sql("SELECT day, batch, model, purpose, cost_usd FROM draftmill.v_daily_cost")
    shown = {tuple(key): int(usd * 10**6) for *key, usd in shown}
    expected = recount.costs(stack)
    assert shown == expected, sorted(shown.items() ^ expected.items(), key=str)
    return shown


def by_purpose(costs):
    totals = collections.Counter()
    for (*_, purpose), micro_usd in costs.items():
        totals[purpose] += micro_usd
    return totals


def dollars(text):
    """Matches the amounts that round to this text."""
    digits = text.strip("$").replace(",", "")
    return pytest.approx(float(digits), abs=0.501 * 10 ** -len(digits.partition(".")[2]))
