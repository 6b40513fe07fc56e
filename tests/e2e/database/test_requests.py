"""The audit trail has each request exactly as a server received it, in little space."""

import json
import os
import random

import psycopg2
import pytest
import verify
from gateway import Gateway
from jobs import count, drain, ends, job, send
from manuals import runs
from stack import HELD_MS, own_config, replace_in, wait_until

AWKWARD = 'Zoë "Z" O\'Neil \\ 山田 🙂 a/b\ttab'
API_KEY = "sk-proj-Zq3/vT81mW0pLx7Rk2Hd94NbYc65GaJe"


def calls(stack, prefix, columns, view="v_call"):
    return stack.sql(
        f"SELECT {columns} FROM draftmill.{view} v JOIN draftmill.job USING (job_no)"
        " WHERE starts_with(id, %s) ORDER BY id, call_no, v.at",
        [prefix],
        role="draftmill_reader",
    )


def requests(stack, prefix, view="v_call"):
    return [request for (request,) in calls(stack, prefix, "request", view)]


def through(gateway, api="openai", **more):
    """Returns the settings with which the shipped profiles call this API at the gateway."""
    return {
        "DRAFTMILL_PROVIDERS_OPENAI_BASE_URL": f"{gateway.url}/v1",
        "DRAFTMILL_MODELS_DRAFTING_API": api,
        "DRAFTMILL_MODELS_CRITIQUING_API": api,
        **more,
    }


@pytest.mark.parametrize("api", ["openai", "gemini", "anthropic"])
def test_v_call_equals_the_log_of_the_server(stack, api):
    responses = []
    faults = [(503, {}, "busy")]

    def refuse(body, is_probe):
        if b"-failing" in body:
            return 400, {}, '{"error": {"message": "No."}}'
        return faults.pop() if faults and b"-clean" in body else None

    with Gateway(
        stack.model.url, refuse=refuse, rewrite=lambda _, r: responses.append(r)
    ) as server:
        for scenario in ("clean", "tone", "forbidden", "nonsense", "truncated_once"):
            send(stack, job(f"{api}-{scenario}", scenario, constraints=[AWKWARD]))
        send(stack, job(f"{api}-failing"))
        placeholder = "reference"  # a word of every letter
        drain(stack, env=through(server, api, OPENAI_API_KEY=placeholder, TEST_SPEEDUP="20"))

    assert len(server.log) > len(set(server.log)), "a retry sends the same bytes"
    assert sorted(requests(stack, api)) == sorted(set(server.log))
    assert requests(stack, api, "v_request") == requests(stack, api)
    for input, status, response in calls(stack, api, "input, request_status, response"):
        assert status == "recorded"
        assert response in map(json.dumps, responses) if input == "responded" else "No." in response
    assert not count(stack, "request_template WHERE body ~ 'Baker|Zoë|scenario|change of plan'")


def test_a_request_is_committed_first_and_survives_a_kill_and_any_change(own_stack):
    stack = own_stack
    stack.config = own_config(stack.folder)
    stored_on_arrival = []

    def look(body, is_probe):
        if not is_probe:
            stored_on_arrival.append(requests(stack, "")[-1])

    with Gateway(stack.model.url, refuse=look) as server:
        stack.model.control(latency_ms=HELD_MS)
        send(stack, job("a-killed"))
        worker = stack.start_worker(env=through(server))
        wait_until(lambda: stored_on_arrival)
        worker.kill()
        stack.bury(worker)
        stack.model.control(latency_ms=-1)
        assert calls(stack, "", "role, input, response") == [("generator", None, None)]
        recipients = "draftmill.describe_erasure(array[job_no], '{}') -> 'models' ? requested_model"
        assert stack.sql(f"SELECT {recipients} FROM draftmill.v_call") == [(True,)]
        stack.draftmill("verify")

        prompt = f"{os.path.dirname(stack.config)}/prompts/en/generator.txt"
        replace_in(prompt, "--- user ---", "Be brief.\n--- user ---")
        changed = through(server, DRAFTMILL_MODELS_DRAFTING_STREAM="true")
        drain(stack, env=changed)
        send(stack, job("b-later"))
        drain(stack, env=changed)

    assert requests(stack, "", "v_request") == server.log == stored_on_arrival
    assert requests(stack, "") == server.log[1:]
    assert [('"stream"' in body, "Be brief." in body) for body in server.log] == [
        (False, False),  # lost with the worker
        (True, False),  # a job keeps its prompts, but follows the settings
        (False, False),
        (True, True),
        (False, False),
    ]
    verify.everything(stack, lost=True)


def test_a_resumed_call_records_a_change_that_keeps_its_length(own_stack):
    stack = own_stack
    with Gateway(stack.model.url) as server:
        stack.model.control(latency_ms=HELD_MS)
        send(stack, job("resumed"))
        worker = stack.start_worker(env=through(server, DRAFTMILL_MODELS_DRAFTING_ID="gpt-6.2-sol"))
        wait_until(lambda: server.log)
        worker.kill()
        stack.bury(worker)
        stack.model.control(latency_ms=-1)
        drain(stack, env=through(server, DRAFTMILL_MODELS_DRAFTING_ID="gpt-6.3-sol"))

    lost, resumed = server.log[:2]
    assert lost != resumed and len(lost) == len(resumed)
    assert requests(stack, "") == server.log[1:]
    assert requests(stack, "", "v_request") == server.log


def test_any_response_can_be_read_but_never_the_key_in_it(stack):
    bodies = {
        "odd-binary": "a\0b\udcff",
        "odd-escaped": f"Bearer {API_KEY}".replace("/", "\\/"),
        "odd-key": f"Bearer {API_KEY}.",
    }

    def refuse(body, is_probe):
        return next(((400, {}, text) for id, text in bodies.items() if id.encode() in body), None)

    with Gateway(stack.model.url, refuse=refuse) as server:
        send(stack, *map(job, bodies))
        drain(stack, env=through(server, OPENAI_API_KEY=API_KEY, TEST_SPEEDUP="20"))
    assert calls(stack, "odd-", "response") == [
        ("a\\000b\\377",),
        (f"Bearer {'*' * 11}\\{'*' * 29}",),
        (f"Bearer {'*' * 40}.",),
    ]
    assert API_KEY[-12:] not in str(requests(stack, "odd-"))


def prose(n_bytes, seed):
    """Returns text that cannot be compressed much, with an umlaut in every few words."""
    choose = random.Random(seed)
    return "".join(choose.choices("abcdefghijklmnopqrstuvwxyz     ä", k=n_bytes))


def test_sources_and_shared_texts_are_not_stored_for_each_call(stack):
    def document(id, n_sources):
        texts = [prose(58_000 // n_sources, seed) for seed in range(n_sources)]
        sources = [{"id": f"S{i}", "text": text} for i, text in enumerate(texts)]
        return job(id, "stubborn", sources=sources, profile="roomy")

    def n_bytes(id):
        sizes = calls(stack, id, "octet_length(additions) + octet_length(ranges)", "request")
        return len(sizes), sum(size for (size,) in sizes)

    config = own_config(stack.folder)
    with open(f"{os.path.dirname(config)}/profiles/roomy.yaml", "w", encoding="utf-8") as file:
        profile = {
            "task": prose(8000, "task"),
            "models": {"generator": "drafting", "critic": "critiquing"},
            "limits": {"max_refinements": 2, "max_total_tokens": 900_000, "max_cost_usd": 5},
        }
        json.dump(profile, file)
    with_task_of_profile = job("size-task", profile="roomy")
    del with_task_of_profile["task"]
    send(stack, job("size-email"), with_task_of_profile, document("size-plain", 6))
    send(stack, document("size-many", 100))
    stack.produce("draftmill.jobs", json.dumps(document("size-escaped", 6), ensure_ascii=True))
    drain(stack, env={"DRAFTMILL_CONFIG": config})

    sizes = {id: n_bytes(id) for id in ends(stack, "size-")}
    for id, n_calls, limit in [
        ("size-email", 2, 2500),
        ("size-task", 2, 2500),
        ("size-plain", 6, 10_000),  # the message has the same bytes
        ("size-escaped", 6, 70_000),
        ("size-many", 6, 55_000),  # each call has 100 fences with its own nonce
    ]:
        assert sizes[id][0] == n_calls and sizes[id][1] < limit, sizes
    verify.with_command(stack)


@runs("config/manual/database.md", "Requests and responses")
def test_the_query_of_the_manual(page, stack):
    send(stack, job("m-1"))
    drain(stack)
    generator, critic = page.run(stack.sql, role="draftmill_reader")
    assert "Baker" in json.loads(generator[3])["messages"][1]["content"]
    assert "verdict" in critic[4]


def test_an_erased_call_says_so(stack):
    send(stack, job("erased", data_subject="c-9"))
    drain(stack)
    stack.sql("SELECT draftmill.erase('c-9')")
    assert (
        calls(stack, "erased", "request_status, request, response") == [("erased", None, None)] * 2
    )
    verify.with_command(stack)


@pytest.mark.parametrize("role", ["reviewer", "privacy", "sender"])
def test_only_roles_that_can_read_every_job_can_read_requests(stack, role):
    for source in ("v_call", "v_request", "request", "request_template", "request_body(1, 0)"):
        with pytest.raises(psycopg2.errors.InsufficientPrivilege):
            stack.sql(f"SELECT * FROM draftmill.{source}", role=f"draftmill_{role}")
