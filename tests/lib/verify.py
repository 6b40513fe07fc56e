"""verify - independently checks everything that a stack's workers stored and published.

    verify.everything(stack)             raises AssertionError listing every error
    verify.everything(stack, lost=True)  after crashes: a response may be lost if it has an intent

It recomputes each job's hash chain, the salted hashes, the digests of each step, the prices and the
event IDs. It compares the audit trail with sql/invariants.sql, with the records on Kafka and their
schemas in config/schema, and with the simulated model's ledger.
"""

import collections
import functools
import hashlib
import json
import re
import struct
import uuid

import jsonschema
from stack import ROOT

# --- canonical bytes, as include/base/core/digest.h defines them


def field(value):
    if value is None:
        return struct.pack(">i", -1)
    if isinstance(value, (bool, int)):
        return struct.pack(">iq", 8, value)
    if isinstance(value, str):
        value = value.encode()
    return struct.pack(">i", len(value)) + bytes(value)


def digest(label, *values):
    return hashlib.sha256(b"".join(map(field, (label, *values)))).digest()


def sha256(data):
    return hashlib.sha256(data or b"").digest()


# A row's digest covers the plain columns and its seal covers the personal ones, in this order.
PLAIN = {
    "job": (
        "job_no source id revision batch tenant traceparent profile profile_sha arm stakes"
        " stakes_source not_after cluster topic partition offset worker_id at seal round parent_no"
        " has_initial_draft language baseline_no held failed_spot_check"
    ),
    "step": (
        "job_no step_no input profile_sha call_no worker_id at active_ms stop lost models"
        " n_maybe_billed intents role requested_model model class http_status whole input_tokens"
        " cached_tokens output_tokens cost_micro_usd latency_ms n_spans n_edits rejected better"
        " chosen_draft_no chosen_by seal action attempt_sha draft_sha critique_sha issue_sha"
        " provider_batch saved_micro_usd"
    ),
    "request": "job_no request_no call_no step_no at role model template_sha seal",
    "attempt": "job_no call_no attempt_no worker_id at reason http_status latency_ms step_no seal",
    "draft": (
        "job_no draft_no step_no from_draft_no seal n_hard_failed n_failed confidence_permille"
        " n_bytes n_changed origin fields"
    ),
    "critique": "job_no step_no draft_no valid score verdict seal n_issue shape n_cut n_unlisted",
    "issue": "job_no step_no n severity at length seal is_ambiguous",
    "output": "job_no fields seal",
    "outcome": (
        "job_no outcome stop_reason draft_no score n_iterations n_calls input_tokens cached_tokens"
        " output_tokens cost_micro_usd active_ms worker_id at cap stakes_rule self_critiqued"
        " one_shot_passes one_shot_micro_usd"
    ),
}
ADDED = {  # follow with their names, unless null or false
    "job": "stakes_cause kept standard today trace_id span_seed",
    "step": "next_role next_call_no model_set n_disputes n_questions request_sha",
    "critique": "is_list_full is_rulings_only n_rulings n_cleared",
    "outcome": "stakes_cause open_objections withheld excerpts",
}
PERSONAL = {
    "job": "data_subject tags attributes payload formatted_values contacts",
    "step": "request_id finish_reason headers better_reasons response journal",
    "request": "ranges additions",
    "attempt": "detail",
    "draft": "body checks figures",
    "critique": "invalid_reason reasons figures",
    "issue": "category snippet suggestion source invalid_citation",
    "output": "body figures",
}


def has_content_id(row):
    return re.fullmatch("content-[0-9a-f]{32}", row.get("id", ""))


def row_digest(table, row, previous=None):
    names = [name for name in PLAIN[table].split() if not (name == "id" and has_content_id(row))]
    added = [
        part
        for name in ADDED.get(table, "").split()
        if row[name] is not None and row[name] is not False
        for part in (name, row[name])
    ]
    return digest(f"draftmill/{table}/2", previous, *(row[name] for name in names), *added)


def row_seal(table, row, salt):
    names = (["id"] if has_content_id(row) else []) + PERSONAL[table].split()
    added = [
        part
        for name in ("referral", "objections", "rejected_reason", "rulings")
        if row.get(name) is not None
        for part in (name, row[name])
    ]
    return digest("draftmill/seal/2", salt, *(row[name] for name in names), *added)


EVENT_SPACE = bytes.fromhex("5b0c1e7a93d44c8fa621f03b6d58e947")


def event_uuid(label, *values):
    """UUID version 5 over the digest of the fields."""
    sha1 = hashlib.sha1(EVENT_SPACE + digest(label, *values)).digest()
    return str(uuid.UUID(bytes=sha1[:16], version=5))


def delivery_key(source, id, revision):
    return str(uuid.UUID(bytes=digest("draftmill/job_key/1", source, id, revision)[:16]))


# --- rows


def rows(stack, table, order, role=None):
    """Returns all rows as dicts, with times as Unix milliseconds and bytea as bytes."""
    columns = stack.sql(
        (
            "SELECT column_name, data_type FROM information_schema.columns WHERE table_schema ="
            " 'draftmill' AND table_name = %s ORDER BY ordinal_position"
        ),
        [table],
    )
    words = [
        (
            f'(extract(epoch FROM "{name}") * 1000)::bigint'
            if kind.startswith("timestamp")
            else f'"{name}"'
        )
        for name, kind in columns
    ]
    found = stack.sql(
        f"SELECT {', '.join(words)} FROM draftmill.{table} ORDER BY {order}", role=role
    )
    return [
        {
            name: bytes(value) if isinstance(value, memoryview) else value
            for (name, _), value in zip(columns, row)
        }
        for row in found
    ]


class Trail:
    """A snapshot of the whole audit trail, grouped by job."""

    def __init__(self, stack):
        def by_job(table, order):
            groups = collections.defaultdict(list)
            for row in rows(stack, table, f"job_no, {order}"):
                groups[row["job_no"]].append(row)
            return groups

        self.jobs = rows(stack, "job", "job_no")
        self.steps, self.attempts = by_job("step", "step_no"), by_job(
            "attempt", "call_no, attempt_no"
        )
        self.requests = by_job("request", "request_no")
        self.templates = {row["sha"]: row["body"] for row in rows(stack, "request_template", "sha")}
        self.drafts, self.critiques, self.issues = (
            by_job("draft", "draft_no"),
            by_job("critique", "step_no"),
            by_job("issue", "step_no, n"),
        )
        self.outcomes = {row["job_no"]: row for row in rows(stack, "outcome", "job_no")}
        self.outputs = {row["job_no"]: row for row in rows(stack, "output", "job_no")}
        self.decisions = by_job("decision", "n")
        self.review_ends = {row["job_no"]: row for row in rows(stack, "review_end", "job_no")}
        self.profiles = {row["profile_sha"]: row for row in rows(stack, "profile", "name")}
        self.model_sets = {row["sha"]: row["body"] for row in rows(stack, "model_set", "sha")}
        self.dead_letters = rows(stack, "dead_letter", "dead_letter_no")
        self.outbox = rows(stack, "outbox", "job_no, kind")
        self.sent = {
            (row["job_no"], row["kind"]): row for row in rows(stack, "outbox_sent", "job_no")
        }
        self.queue = rows(stack, "queue", "job_no")
        self.crashes = rows(stack, "crash", "incident")


class Errors(list):
    def expect(self, condition, what):
        if not condition:
            self.append(what)

    def raise_any(self):
        assert not self, f"{len(self)} errors:\n" + "\n".join(map(str, self[:20]))


# --- the audit trail


def children(trail, job_no):
    return {
        "request": trail.requests[job_no],
        "attempt": trail.attempts[job_no],
        "draft": trail.drafts[job_no],
        "critique": trail.critiques[job_no],
        "issue": trail.issues[job_no],
    }


def fold(table, group, step_no):
    previous = None
    for row in group:
        if row["step_no"] == step_no:
            previous = row_digest(table, row, previous)
    return previous


def check_texts(trail, job, errors):
    job_no = job["job_no"]
    for table, group in {
        "job": [job],
        "step": trail.steps[job_no],
        **children(trail, job_no),
    }.items():
        for row in group:
            errors.expect(
                row["seal"] == row_seal(table, row, job["salt"]),
                f"{job_no}: seal of {table} {row.get('step_no')}",
            )


def check_chain(trail, job, errors):
    """Checks every link of the hash chain, from the job row to the outcome's head."""
    job_no = job["job_no"]
    previous = row_digest("job", job)
    for number, step in enumerate(trail.steps[job_no]):
        errors.expect(
            step["step_no"] == number, f"{job_no}: step {step['step_no']} instead of {number}"
        )
        errors.expect(
            step["profile_sha"] == job["profile_sha"], f"{job_no}: version of step {number}"
        )
        for table, group in children(trail, job_no).items():
            errors.expect(
                step[f"{table}_sha"] == fold(table, group, number),
                f"{job_no}: {table}_sha of step {number}",
            )
        errors.expect(
            step["hash"] == row_digest("step", step, previous), f"{job_no}: hash of step {number}"
        )
        previous = step["hash"]
    outcome, output = trail.outcomes.get(job_no), trail.outputs.get(job_no)
    if output and outcome["outcome"] != "escalated":
        previous = row_digest("output", output, previous)
        errors.expect(output["hash"] == previous, f"{job_no}: hash of the output")
    if outcome:
        errors.expect(
            outcome["head"] == row_digest("outcome", outcome, previous),
            f"{job_no}: head of the outcome",
        )


def request_bodies(trail, job):
    """Yields the body of each of the job's requests, as include/core/record/request.h defines
    it."""
    stored = trail.profiles[job["profile_sha"]]["body"].encode() + job["payload"]
    for row in trail.requests[job["job_no"]]:
        stored += row["additions"]
        sources = trail.templates[row["template_sha"]].encode() + stored
        yield b"".join(sources[at : at + n] for at, n in json.loads(row["ranges"]))


def is_json(data):
    try:
        json.loads(data)
    except ValueError:  # also for invalid UTF-8
        return False
    return True


def check_requests(trail, job, errors):
    """Each request is JSON whose prompt ends with a nonce, which a wrong offset would break."""
    for body in request_bodies(trail, job):
        errors.expect(
            re.search(rb'[0-9a-f]{12}>?\\n"', body) and is_json(body),
            f"{job['job_no']}: a request is damaged: {body[-300:]}",
        )


TYPED = "{}"  # the column `fields` of a typed text


def without_nulls(value):
    if isinstance(value, dict):
        return {key: without_nulls(one) for key, one in value.items() if one is not None}
    return list(map(without_nulls, value)) if isinstance(value, list) else value


def check_output(trail, job, errors):
    """Checks that exactly the passed and approved jobs have an output, and that it has
    their text."""
    job_no = job["job_no"]
    outcome, end = trail.outcomes.get(job_no, {}), trail.review_ends.get(job_no, {})
    output = trail.outputs.get(job_no)
    is_due = outcome.get("outcome") in ("passed", "direct") or end.get("reason") in (
        "approve",
        "edit",
    )
    errors.expect(
        bool(output) == is_due,
        f"{job_no}: an output must exist after a pass or an approval, and only then",
    )
    if not output or not is_due:
        return
    errors.expect(
        output["seal"] == row_seal("output", output, job["salt"]), f"{job_no}: seal of the output"
    )
    decision = trail.decisions[job_no][end["n"]] if end else None
    if decision:
        errors.expect(
            output["hash"] == row_digest("output", output, decision["hash"]),
            f"{job_no}: hash of the output",
        )
    source = decision if end.get("reason") == "edit" else trail.drafts[job_no][outcome["draft_no"]]
    templates = json.loads(trail.profiles[job["profile_sha"]]["body"]).get("template", {})
    if source["fields"] == TYPED:
        # An edit is stored as it was sent, and may have nulls that the worker has dropped.
        errors.expect(
            bool(templates) or without_nulls(parts_of(output)) == without_nulls(parts_of(source)),
            f"{job_no}: the value of the output",
        )
        return
    rendered = parts_of(output) or {"text": output["body"]}
    for name, text in (parts_of(source) or {"text": source["body"]}).items():
        errors.expect(
            text in rendered[name] if name in templates else text == rendered[name],
            f"{job_no}: {name} of the output",
        )


def price(profile, model_id, step):
    """Returns the cost and the list price of a response in micro-USD, or None if the profile has no
    such model."""
    for model in profile["models"].values():
        if (
            model["id"].split("/")[-1] != (model_id or "").split("/")[-1]
        ):  # a gateway's prefix does not count
            continue
        rows = [p for p in model["prices"] if p["over_prompt_tokens"] < step["input_tokens"]]
        row = [p for p in rows if p["valid_from_ms"] <= step["at"]][-1:] or rows[:1]
        cached = step["cached_tokens"]
        micro = (
            (step["input_tokens"] - cached) * row[0]["in"]
            + cached * row[0]["cached"]
            + step["output_tokens"] * row[0]["out"]
        )
        if written := re.search(
            rb'"cache_(?:write|creation_input)_tokens": ?(\d+)', bytes(step["response"] or b"")
        ):
            micro += int(written[1]) * (row[0]["cache_write"] - row[0]["in"])
        standard = -(-micro // 1_000_000)
        is_flex = model.get("tier") == "flex" and b'"flex"' in bytes(step["response"])
        percent = 50 if step["provider_batch"] else model["flex_price_percent"] if is_flex else 100
        return -(-standard * percent // 100), standard
    return None


def check_money(trail, job, errors):
    job_no, profile = job["job_no"], json.loads(trail.profiles[job["profile_sha"]]["body"])
    for step in trail.steps[job_no]:
        if models := trail.model_sets.get(step["model_set"], step["models"]):
            profile["models"] = json.loads(models)
        if (
            step["input"] == "responded"
            and step["input_tokens"] is not None
            and not step["n_maybe_billed"]
        ):
            prices = price(profile, step["model"], step) or price(
                profile, step["requested_model"], step
            )
            cost, standard = prices or (None, None)
            errors.expect(
                cost == step["cost_micro_usd"],
                f"{job_no}: step {step['step_no']} costs {cost}, not {step['cost_micro_usd']}",
            )
            errors.expect(
                standard == step["cost_micro_usd"] + (step["saved_micro_usd"] or 0),
                f"{job_no}: saving of step {step['step_no']}",
            )


def check_trail(stack, trail, errors):
    for sha, profile in trail.profiles.items():
        errors.expect(
            sha == sha256(profile["body"].encode()), f"profile {profile['name']}: its SHA-256"
        )
    for job in trail.jobs:
        check_chain(trail, job, errors)
        check_requests(trail, job, errors)
        check_texts(trail, job, errors)
        check_output(trail, job, errors)
        check_money(trail, job, errors)
    for dead_letter in trail.dead_letters:
        errors.expect(
            dead_letter["value_sha"] == sha256(dead_letter["value"]),
            f"dead letter {dead_letter['dead_letter_no']}: value_sha",
        )
    # These timestamps come from different clocks, which agree only on a single machine.
    errors += stack.sql(
        "SELECT job_no, 'a step after its worker''s death' FROM draftmill.step "
        "JOIN draftmill.worker USING (worker_id) WHERE at > ended_at"
    )
    if trail.jobs or trail.dead_letters:  # `verify` checks the SQL invariants
        done = stack.draftmill(
            "verify", "--database.conninfo", stack.conninfo_of("draftmill_operator"), check=False
        )
        errors.expect(done.returncode == 0, f"draftmill verify: {done.stdout}{done.stderr}")


# --- Kafka


@functools.cache
def schema(name):
    with open(f"{ROOT}/config/schema/{name}.schema.json") as file:
        return jsonschema.Draft202012Validator(
            json.load(file), format_checker=jsonschema.FormatChecker()
        )


EVENT_SCHEMAS = {
    "opened": "review-opened",
    "closed": "review-closed",
    "draft": "early",
    "edits": "early",
}


@functools.cache
def schema_errors(name, text):
    """Validation is slow, and the tests of a file verify the same events again and again."""
    return [
        f"{error.json_path}: {error.message[:200]}"
        for error in schema(name).iter_errors(json.loads(text))
    ]


def headers_of(record):
    """Returns the headers as a dict of strings. The last of duplicate names wins."""
    return {
        name: None if value is None else value.decode("utf-8", "replace")
        for name, value in record.headers
    }


def parts_of(draft):
    """Returns a draft's fields by name, or None if it has none. A typed one gives its value."""
    if draft["fields"] == TYPED:
        return json.loads(draft["body"])
    spans = json.loads(draft["fields"]) if draft["fields"] else {}
    return {
        name: draft["body"].encode()[at : at + n].decode() for name, (at, n) in spans.items()
    } or None


def check_opened(trail, event, job_no, what, errors):
    """Checks the drafts and the rejected refinements in an `opened` event."""
    rows = sorted(trail.drafts[job_no], key=lambda row: row["draft_no"])
    refinements = [step for step in trail.steps[job_no] if step["n_spans"] is not None]
    rejected = [step["rejected"] for step in refinements if step["rejected"]]
    errors.expect(
        event.get("rejected_refinements", []) == rejected, f"{what}: rejected refinements"
    )
    errors.expect(
        [draft["text"] for draft in event["drafts"]] == [row["body"] for row in rows],
        f"{what}: drafts",
    )
    errors.expect(
        [draft.get("fields") for draft in event["drafts"]] == [parts_of(row) for row in rows],
        f"{what}: parts of drafts",
    )


def check_review_end(trail, event, job_no, errors):
    """Checks that a `reviewed` or `closed` event matches the final decision."""
    end, output = trail.review_ends[job_no], trail.outputs.get(job_no)
    decision = {} if end["n"] is None else trail.decisions[job_no][end["n"]]
    wanted = {key: decision.get(key) for key in ("decision_id", "reviewer")}
    if event["kind"] == "closed":
        wanted["reason"] = end["reason"]
    else:
        wanted.update(
            verdict=end["reason"],
            chain_head=(output or decision)["hash"].hex(),
            note=decision["note"],
            override=json.loads(decision["override"] or "null"),
        )
        if output and "content_omitted" not in event and "held" not in event:
            wanted.update(text=output["body"], fields=parts_of(output))
    errors += [
        f"{job_no}/{event['kind']}: {key}" for key in wanted if event.get(key) != wanted[key]
    ]


def check_event_content(trail, event, job, row, errors):
    what, outcome = f"{job['job_no']}/{row['kind']}", trail.outcomes[job["job_no"]]
    drafts = {draft["draft_no"]: draft["body"] for draft in trail.drafts[job["job_no"]]}
    errors.expect(event["event_id"] == row["event_id"], f"{what}: event_id")
    key = delivery_key(job["source"], job["id"], job["revision"]) if "text" in event else None
    if key and trail.profiles[job["profile_sha"]].get("send"):
        errors.expect(event.get("sender") == "draftmill", f"{what}: sender")
        key = None
    errors.expect(event.get("delivery_key") == key, f"{what}: delivery_key")
    was_read = outcome["stop_reason"] not in ("poison", "diverged") or event.get("variables")
    if row["kind"] != "closed" and "content_omitted" not in event and was_read:
        message = json.loads(job["payload"])
        errors.expect(
            event["variables"] == (message.get("data", message).get("variables") or {}),
            f"{what}: variables",
        )
    is_held = job["held"] or bool(outcome.get("withheld"))
    if row["kind"] in ("outcome", "reviewed"):
        errors.expect(event.get("held", False) == is_held, f"{what}: held")
    if row["kind"] in ("released", "withdrawn"):
        output = trail.outputs[job["job_no"]]
        wanted = (
            {"text": output["body"], "fields": parts_of(output)}
            if row["kind"] == "released"
            else {"withdrawn_key": delivery_key(job["source"], job["id"], job["revision"])}
        )
        errors += [f"{what}: {key}" for key in wanted if event.get(key) != wanted[key]]
        errors.expect(event["chain_head"] == output["hash"].hex(), f"{what}: chain_head")
        return
    if row["kind"] in ("reviewed", "closed"):
        check_review_end(trail, event, job["job_no"], errors)
        return
    if row["kind"] == "opened":
        errors.expect(
            event["draft_sha256"] == sha256(drafts.get(outcome["draft_no"], "").encode()).hex(),
            f"{what}: draft_sha256",
        )
    errors.expect(event["chain_head"] == outcome["head"].hex(), f"{what}: chain_head")
    errors.expect(
        (event["outcome"], event["stop_reason"]) == (outcome["outcome"], outcome["stop_reason"]),
        f"{what}: outcome",
    )
    errors.expect(
        event["profile"]
        == {
            "name": job["profile"],
            "sha256": job["profile_sha"].hex(),
            **({"arm": job["arm"]} if job["arm"] else {}),
        },
        f"{what}: profile",
    )
    errors.expect(event["cost_usd"] == outcome["cost_micro_usd"] / 1_000_000, f"{what}: cost")
    errors.expect(
        event["usage"]
        == {key: outcome[key] for key in ("input_tokens", "cached_tokens", "output_tokens")},
        f"{what}: usage",
    )
    errors.expect(
        [event["job"][key] for key in ("source", "id", "revision")]
        == [job[key] for key in ("source", "id", "revision")],
        f"{what}: identity",
    )
    if row["kind"] == "outcome" and "content_omitted" not in event and not is_held:
        has_passed = outcome["outcome"] in ("passed", "direct")
        best = next(
            (
                draft
                for draft in trail.drafts[job["job_no"]]
                if draft["draft_no"] == outcome["draft_no"]
            ),
            None,
        )
        stored = trail.outputs[job["job_no"]] if has_passed else best
        errors.expect(
            event.get("text", event.get("best_draft")) == (stored and stored["body"]),
            f"{what}: text",
        )
        errors.expect(
            event.get("fields", event.get("best_draft_fields")) == (stored and parts_of(stored)),
            f"{what}: parts",
        )
        errors.expect(("text" in event) == has_passed, f"{what}: text of an unreleased draft")
    if row["kind"] == "opened" and "content_omitted" not in event:
        check_opened(trail, event, job["job_no"], what, errors)


def apply_edits(texts, edits):
    """Applies edits as a client would. `texts` is keyed by field name, or by None."""
    texts = {name: text.encode() for name, text in texts.items()}
    for edit in reversed(edits):
        text, at, end = texts[edit.get("field")], edit["at"], edit["at"] + edit["length"]
        assert text[at:end] == edit["old"].encode()
        texts[edit.get("field")] = text[:at] + edit["new"].encode() + text[end:]
    return {name: text.decode() for name, text in texts.items()}


def apply_typed_edits(value, edits, path=""):
    """The same for a typed draft, whose keys must be plain words."""
    own = [edit for edit in edits if edit["field"] == path]
    if own and own[0].get("is_json"):
        assert json.loads(own[0]["old"]) == value
        return json.loads(own[0]["new"])
    if own:
        return apply_edits({path: value}, own)[path]
    if isinstance(value, list):
        return [apply_typed_edits(one, edits, f"{path}[{i}]") for i, one in enumerate(value)]
    if isinstance(value, dict):
        return {
            key: apply_typed_edits(one, edits, f"{path}.{key}" if path else key)
            for key, one in value.items()
        }
    return value


def check_early(drafts, event, what, errors):
    if "content_omitted" in event:
        return
    if drafts[0]["fields"] == TYPED:
        shown = event.get("draft_fields")
        if event["kind"] == "edits":
            shown = apply_typed_edits(parts_of(drafts[event["from"]]), event["edits"])
        errors.expect(shown == parts_of(drafts[event["draft_no"]]), f"{what}: another draft")
        return
    texts = [parts_of(draft) or {None: draft["body"]} for draft in drafts]
    if event["kind"] == "draft":
        shown = event.get("draft_fields") or {None: event["draft"]}
    else:
        shown = apply_edits(texts[event["from"]], event["edits"])
    errors.expect(shown == texts[event["draft_no"]], f"{what}: does not reproduce its draft")


def check_event(trail, record, job, row, errors):
    what = f"{row['job_no']}/{row['kind']}"
    headers = headers_of(record)
    identity = (job["source"], job["id"], job["revision"])
    kind, later = row["kind"].partition(".")[0], [job["round"]] if job["round"] else []
    errors.expect(
        row["event_id"] == event_uuid("draftmill/event/1", *identity, row["kind"], 0, *later),
        f"{what}: event ID does not match the job",
    )
    errors.expect(record.key == job["id"].encode(), f"{what}: key {record.key}")
    errors.expect(record.value == row["payload"], f"{what}: the topic has a different payload")
    errors.expect(
        (headers.get("ce_specversion"), headers.get("ce_type")) == ("1.0", f"draftmill.{kind}"),
        f"{what}: headers {headers}",
    )
    errors.expect(headers.get("traceparent") == job["traceparent"], f"{what}: traceparent")
    event = json.loads(record.value)
    errors += [
        f"{what}: {error}" for error in schema_errors(EVENT_SCHEMAS.get(kind, kind), record.value)
    ]
    if kind in ("draft", "edits"):
        check_early(trail.drafts[job["job_no"]], event, what, errors)
    else:
        check_event_content(trail, event, job, row, errors)


def check_dead_letter(record, dead_letter, row, errors):
    """Checks that a dead letter is published as received, with our headers appended."""
    what, headers = f"dead letter {dead_letter['dead_letter_no']}", headers_of(record)
    location = (
        dead_letter["cluster"],
        dead_letter["topic"],
        dead_letter["partition"],
        dead_letter["offset"],
        dead_letter["value_sha"],
    )
    errors.expect(
        row["event_id"] == event_uuid("draftmill/dead_letter/1", *location),
        f"{what}: event ID does not match its location",
    )
    errors += [f"{what}: {error}" for error in schema_errors("dead-letter", json.dumps(headers))]
    errors.expect(
        headers.get("reason") == dead_letter["reason"], f"{what}: reason {headers.get('reason')}"
    )
    received = [[name, None if value is None else value.hex()] for name, value in record.headers]
    kept = json.loads(dead_letter["headers"]) if dead_letter["headers"] else []
    errors.expect(received[: len(kept)] == kept, f"{what}: original headers")
    errors.expect(record.key == dead_letter["key"], f"{what}: key")
    if headers.get("value_omitted") != "true":
        errors.expect(record.value == dead_letter["value"], f"{what}: value")


def check_topics(stack, trail, errors):
    """Checks that the topics have exactly the events in outbox_sent, and duplicates are
    identical."""
    jobs, dead_letters = {job["job_no"]: job for job in trail.jobs}, {
        dead_letter["dead_letter_no"]: dead_letter for dead_letter in trail.dead_letters
    }
    by_id = collections.defaultdict(list)
    for topic in ("draftmill.results", "draftmill.review", "draftmill.jobs.dlq"):
        for record in stack.consume(topic):
            by_id[headers_of(record).get("event_id" if topic.endswith("dlq") else "ce_id")].append(
                record
            )
    for row in trail.outbox:
        what, sent = f"{row['job_no']}/{row['kind']}", trail.sent.get((row["job_no"], row["kind"]))
        records = [
            record for record in by_id.pop(row["event_id"], []) if record.topic == row["topic"]
        ]
        errors.expect(records, f"{what}: not on {row['topic']}")
        errors.expect(
            sent and any(record[1:3] == (sent["partition"], sent["offset"]) for record in records),
            f"{what}: not at the offset in outbox_sent",
        )
        for record in records:
            if row["kind"] == "dead_letter":
                check_dead_letter(record, dead_letters[row["job_no"]], row, errors)
            else:
                check_event(trail, record, jobs[row["job_no"]], row, errors)
    errors += [
        f"{records[0][:3]}: event {event_id} is not in the outbox"
        for event_id, records in by_id.items()
    ]


# --- the model


def intents(trail, job_no):
    """Returns two dicts by call number: how often the call may have been sent, and its role."""
    counts, roles = collections.Counter(), {}
    for step in trail.steps[job_no]:
        opened = (
            re.findall(r"(\w+) (\d+)", step["action"]) if step["action"].startswith("call ") else []
        )
        for bit, (role, number) in enumerate(opened):
            roles[int(number)] = role
            counts[int(number)] += (step["intents"] or 0) >> bit & 1
        # A call in a provider batch has no intent row, only a record of how it ended.
        if step["provider_batch"]:
            counts[step["call_no"]] += 1
        if step["lost"] and not counts[call_no := max(roles)]:
            counts[call_no] += 1
    for attempt in trail.attempts[job_no]:
        counts[attempt["call_no"]] += {"intent": 1, "withdrawn": -1}.get(attempt["reason"], 0)
        counts[attempt["call_no"]] += attempt["reason"] != "unsent" and "provider batch" in (
            attempt["detail"] or ""
        )
    return counts, roles


def check_ledger(stack, trail, lost, errors):
    """Checks that each stored response was sent and stored once, and each lost one has an
    intent."""
    ledger = {line["id"]: line for line in stack.model.ledger_file()}
    stored = collections.Counter()
    # Jobs that were stopped with a call in flight. Its response may have been sent and billed.
    given_up = set()
    unanswered = collections.Counter()  # intents without a response, by reference and role
    for job in trail.jobs:
        payload = json.loads(job["payload"])
        variables = payload.get("data", payload).get("variables", {})
        reference = variables.get("reference", variables.get("invoice_no", ""))  # as in the model
        counts, roles = intents(trail, job["job_no"])
        for number, count in counts.items():
            unanswered[reference, roles[number]] += count
        for step in trail.steps[job["job_no"]]:
            if step["input"] == "stopped" and step["lost"]:
                given_up.add(reference)
            if step["input"] != "responded":
                continue
            if step["http_status"] != 200:  # a content filter's error is not in the ledger
                unanswered[reference, step["role"]] -= 1
                continue
            response = json.loads(step["response"])
            id = response.get("id") or response["responseId"]
            line = ledger.get(id)
            stored[id] += 1
            unanswered[reference, step["role"]] -= 1
            errors.expect(
                line
                and (line["prompt_tokens"], line["completion_tokens"])
                == (step["input_tokens"], step["output_tokens"]),
                f"{job['job_no']}: step {step['step_no']} does not match the model's ledger",
            )
    errors += [
        f"response {id} is stored {count} times" for id, count in stored.items() if count > 1
    ]
    extra = collections.Counter(
        (line["reference"], line["role"]) for id, line in ledger.items() if id not in stored
    )
    errors += [
        f"{count} responses to {who} are not stored, with {unanswered[who]} intents"
        for who, count in extra.items()
        if count > unanswered[who]
    ]
    extra = {who: count for who, count in extra.items() if who[0] not in given_up}
    errors.expect(lost or not extra, f"responses were lost without a crash: {extra}")
    return sum(extra.values())


def everything(stack, lost=False, drained=True):
    """Runs all checks. Returns the audit trail, with the number of lost responses in `n_lost`."""
    trail, errors = Trail(stack), Errors()
    check_trail(stack, trail, errors)
    if drained:
        errors += [f"left in queue: {row}" for row in trail.queue]
        check_topics(stack, trail, errors)
    trail.n_lost = check_ledger(stack, trail, lost, errors) if stack.model else 0
    errors.raise_any()
    return trail


def with_command(stack, *options):
    """Runs `draftmill verify` in a fixture's teardown. That command fails on an empty database,
    which a test that runs alone may leave."""
    if stack.sql("SELECT FROM draftmill.job LIMIT 1"):
        stack.draftmill("verify", *options)
