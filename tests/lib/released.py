"""released - what a release has promised. tests/upgrade/VERSION/ has the record of each release.

    database.sql.gz   pg_dumpall's roles and pg_dump of a database with the jobs in JOBS
    project/          optional: what its `init` wrote for a file, and the messages of its `submit`

tests/upgrade/interface.txt has the lines of interface(), which a later version must still have.
"""

import json
import pathlib
import re

from batch_sim import KEY
from stack import ROOT, replace_in

RELEASES = sorted(
    path.parent for path in pathlib.Path(ROOT, "tests/upgrade").glob("*/database.sql.gz")
)
INTERFACE = pathlib.Path(ROOT, "tests/upgrade/interface.txt")

# For each job ID: its state in v_job_status when the database was dumped, what its row in the queue
# was waiting for, and its state and reason once everything is finished. None means no such row.
JOBS = {
    # finished
    "passed": ("released", None, ("released", "no_issues")),
    "refined": ("released", None, ("released", "no_issues")),
    "disputed": ("released", None, ("released", "no_issues")),
    "changed": ("released", None, ("released", "no_issues")),  # twice, under `once_per: change`
    "direct": ("released", None, ("released", "oneshot")),
    "approved": ("released", None, ("released", "approve")),
    "edited": ("released", None, ("released", "edit")),
    "erased": ("withdrawn", None, ("withdrawn", "erased")),
    "rejected": ("rejected", None, ("rejected", "reject")),
    "withdrawn": ("withdrawn", None, ("withdrawn", "withdrawn")),
    "review-closed": ("closed", None, ("closed", "canceled")),
    "canceled": ("failed", None, ("failed", "canceled")),
    "expired": ("closed", None, ("closed", "expired")),
    "replaced": ("held", None, ("released", "no_issues")),  # by a second revision
    "typed": ("released", None, ("released", "no_issues")),
    "long": ("released", None, ("released", "no_issues")),  # its source was read in parts
    "partly-sent": ("released", None, ("released", "standard_text")),
    "paid-later": ("canceled", None, ("canceled", "filtered")),  # by a later file
    # waiting for a person, or for a worker to act on what a person did
    "held": ("held", None, ("released", "no_issues")),
    "releasing": ("held", None, ("released", "no_issues")),
    "in-review": ("needs_review", None, ("released", "approve")),
    "decided": ("needs_review", None, ("released", "approve")),
    "typed-in-review": ("needs_review", None, ("released", "edit")),
    "cited": ("needs_review", None, ("released", "approve")),  # it has evidence members
    "in-doubt": ("needs_review", None, ("needs_review", "opted_out")),
    # with a worker that was killed
    "unpublished": ("released", "outcome", ("released", "oneshot")),
    "generating": ("running", "run", ("released", "no_issues")),
    "critiquing": ("running", "run", ("released", "no_issues")),
    "refining": ("running", "run", ("released", "no_issues")),
    "ruling": ("running", "run", ("released", "no_issues")),
    "reading": ("running", "run", ("released", "no_issues")),  # the last part of that source
    "sent-back": ("running", "run", ("needs_review", "changes_requested")),
    # parked
    "paused": ("running", "pause", ("released", "no_issues")),
    "traced": ("running", "pause", ("released", "no_issues")),
    "over-budget": ("running", "budget", ("released", "no_issues")),
    "over-cap": ("running", "day", ("released", "no_issues")),
    "no-room": ("running", "turn", ("released", "no_issues")),
    "unknown-model": ("running", "settings", ("released", "no_issues")),
    "no-key": ("running", "api_key", ("released", "no_issues")),
    "flex-full": ("running", "flex", ("released", "no_issues")),
    "retrying": ("running", "retry", ("released", "no_issues")),
    "model-down": ("running", "model", ("released", "no_issues")),
    "gathering": ("running", "batch_api", ("released", "no_issues")),
    "at-provider": ("running", "batch_api", ("released", "no_issues")),
}
# Earlier releases lack these jobs.
ADDED_IN = {"no-key": "0.2.0", "disputed": "0.5.0", "changed": "0.5.0", "ruling": "0.5.0"}
ADDED_IN |= dict.fromkeys(
    ("typed", "typed-in-review", "long", "reading", "traced", "partly-sent", "in-doubt"), "0.7.0"
)
ADDED_IN |= dict.fromkeys(("paid-later", "cited"), "0.8.0")
BEFORE_0_3_0 = {"erased": ("released", None, ("released", "no_issues"))}

# What some of those jobs contain.
LISTING = {
    "title": "Lamp",
    "bullets": ["Steel", "Tall", "Bright"],
    "category": "Lighting",
    "price": 149,
}
FACTS = {1: "The warden of Alder is Moss", 30: "The warden of Cedar is Wren"}  # by page
DUTIES = {1: "The Tenant shall pay the rent.", 2: "The Landlord shall keep the roof."}  # by page
TRACE, PARENT_SPAN = "0af7651916cd43dd8448eb211c80319c", "b7ad6b7169203331"
REACHED, DEFERRED = "reached@example.com", "deferred@example.com"


def predates(release, version):
    def number(name):
        return [int(part) for part in name.split(".")]

    return number(release.name) < number(version)


def jobs_of(release):
    jobs = JOBS | BEFORE_0_3_0 if predates(release, "0.3.0") else JOBS
    return {id: row for id, row in jobs.items() if not predates(release, ADDED_IN.get(id, "0"))}


def add_other_provider(stack, config):
    """Defines the model `other`, whose key OTHER_API_KEY no worker had when a release
    was recorded."""
    replace_in(
        config,
        "\nproviders:\n",
        f'\nproviders:\n  other: {{base_url: "{stack.model.url}/v1", key: "env:OTHER_API_KEY"}}\n',
    )
    replace_in(
        config,
        "\nmodels:\n",
        (
            "\nmodels:\n  other: {id: other, provider: other, prices: "
            "[{valid_from: 2026-01-01, input_usd_per_mtok: 1, output_usd_per_mtok: 1}]}\n"
        ),
    )


def use_simulators(stack, sim, receiver):
    """Most jobs use OpenAI's models, so that a fault of another provider affects few."""
    stack.settings.update(
        receiver.env,
        OTEL_TRACES_SAMPLER="parentbased_always_off",
        DRAFTMILL_MODELS_CRITIQUING_CONTEXT_TOKENS="12000",  # too few for the long source
        DRAFTMILL_PROVIDERS_ANTHROPIC_BASE_URL=f"{sim.url}/v1",
        ANTHROPIC_API_KEY=KEY,
        DRAFTMILL_PROVIDERS_GEMINI_BASE_URL=f"{stack.model.url}/v1beta",
        GEMINI_API_KEY=KEY,
    )


def states(stack):
    """Returns the first two columns of JOBS, as they are now."""
    return {
        id: (state, waiting_for)
        for id, state, waiting_for in stack.sql(
            "SELECT id, state, coalesce(parked_for, kind) FROM draftmill.v_job_status "
            "LEFT JOIN draftmill.queue USING (job_no)"
        )
    }


def members(schema, path, is_output):
    """Yields the members of a JSON schema with their types and values. An output also promises
    that its required members are present."""
    yield path
    types = schema.get("type", [])
    yield from (f"{path} is {name}" for name in ([types] if isinstance(types, str) else types))
    yield from (f"{path} = {value}" for value in schema.get("enum", []))
    if is_output:
        yield from (f"{path}.{name} is always present" for name in schema.get("required", []))
    for name, member in {**schema.get("$defs", {}), **schema.get("properties", {})}.items():
        if isinstance(member, dict):
            yield from members(member, f"{path}.{name}", is_output)
    if isinstance(schema.get("items"), dict):
        yield from members(schema["items"], f"{path}[]", is_output)


def read(path):
    return pathlib.Path(ROOT, "config", path).read_text(encoding="utf-8")


COLUMNS = """
    SELECT format('%%s %%s.%%s.%%s is %%s', CASE relkind WHEN 'v' THEN 'view' ELSE 'table' END,
        nspname, relname, attname, format_type(atttypid, atttypmod))
    FROM pg_attribute JOIN pg_class c ON c.oid = attrelid
    JOIN pg_namespace s ON s.oid = relnamespace
    WHERE nspname IN ('draftmill', 'draftmill_reviewer') AND relname = ANY(%s)
        AND attnum > 0 AND NOT attisdropped
    ORDER BY nspname, relname, attname"""
# There is a line for each parameter and each column of the result, so that more can be added.
SIGNATURES = """
    SELECT format('routine %%s.%%s %%s', nspname, proname, line)
    FROM pg_proc p JOIN pg_namespace s ON s.oid = pronamespace, LATERAL (
        SELECT 0, format('has %%s required parameters, and returns %%s%%s',
            pronargs - pronargdefaults, CASE WHEN proretset THEN 'setof ' END, prorettype::regtype)
        UNION ALL
        SELECT n, CASE WHEN mode IN ('o', 't') THEN format('result %%s is %%s', name, type::regtype)
            ELSE format('parameter %%s, %%s, is %%s', n, name, type::regtype) END
        FROM unnest(coalesce(proallargtypes, proargtypes::oid[]), proargmodes, proargnames)
            WITH ORDINALITY a (type, mode, name, n)
        UNION ALL
        SELECT 100 + attnum, format('result %%s is %%s', attname, atttypid::regtype)
        FROM pg_type t JOIN pg_attribute ON attrelid = typrelid
        WHERE t.oid = prorettype AND attnum > 0 AND NOT attisdropped) part (n, line)
    WHERE nspname IN ('draftmill', 'draftmill_reviewer') AND proname = ANY(%s)
    ORDER BY nspname, proname, n, line"""


def sql_interface(stack):
    """Returns the columns and signatures of the database manual's "Public interface"."""
    manual = read("manual/database.md")

    def names(heading, column):
        rows = re.search(rf"^\| {heading} \|.*\n.*\n((?:\|.*\n)+)", manual, re.M)[1].splitlines()
        return [name for row in rows for name in re.findall(r"`(\w+)", row.split("|")[column])]

    relations = names("Public view", 1) + names("Audit trail", 1) + ["stop_reason", "undo_window"]
    columns = [line for line, in stack.sql(COLUMNS, [relations + ["quality_alert_rule"]])]
    return [
        *(line for line in columns if not re.search(r"quality_alert_rule\.(?!threshold )", line)),
        *(line for line, in stack.sql(SIGNATURES, [names(r"Purpose \| Functions", 2)])),
    ]


def interface(stack):
    """Returns what the manuals promise to users. Other tests compare the manuals and the JSON
    schemas with the program."""
    lines = [
        f"exit status {status}"
        for status in re.findall(r"^\| (\d+) \|", read("manual/operations.md"), re.M)
    ]
    for topic, table in re.findall(
        r"<!-- draftmill help (\S+) --markdown -->(.*?)<!-- end -->",
        read("manual/settings.md"),
        re.S,
    ):
        for key, value in re.findall(r"^\| \**`(\S+)`\** \|.*\|(.*)\|.*\|$", table, re.M):
            choices = re.search(r"one of: ([\w, -]+)", value)
            lines += [
                f"{topic} {key}",
                *(
                    f"{topic} {key} = {one.strip()}"
                    for one in (choices[1].split(",") if choices else [])
                ),
            ]
    for path in sorted(pathlib.Path(ROOT, "config/schema").glob("*.schema.json")):
        name = path.name.removesuffix(".schema.json")
        lines += members(
            json.loads(read(path)), f"schema {name}", is_output=name not in ("job", "decision")
        )
    return lines + sql_interface(stack)
