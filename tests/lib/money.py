"""money - the simulated model's bill, and batches with a budget. Amounts are in micro-USD."""

import json

# USD per million tokens in config/draftmill.yaml: input, cached input, output.
PRICES = {"gpt-6.2-sol": (2, 0.1, 10), "gpt-6-luna": (0.1, 0.01, 0.5)}


def input_tokens(usage):
    """Returns the tokens at the input price, of which a cache write is 1.25, and those at the
    cached price."""
    if "prompt_tokens" not in usage:
        return (
            usage["input_tokens"] + 1.25 * usage.get("cache_creation_input_tokens", 0),
            usage["cache_read_input_tokens"],
        )
    details = usage["prompt_tokens_details"]
    return (
        usage["prompt_tokens"]
        - details["cached_tokens"]
        + 0.25 * details.get("cache_write_tokens", 0),
        details["cached_tokens"],
    )


def start_billing_model(stack, **options):
    open(f"{stack.folder}/bill.jsonl", "w").close()
    stack.start_model(bill=f"{stack.folder}/bill.jsonl", **options)


def billed(stack):
    """Returns the total that the server billed, including probes and responses that were lost."""
    total = 0
    with open(f"{stack.folder}/bill.jsonl", errors="replace") as lines:
        for response in (json.loads(line) for line in lines if line.endswith("\n")):
            usage = response["usage"]
            tokens = (*input_tokens(usage), usage["completion_tokens"])
            total += sum(n * price for n, price in zip(tokens, PRICES[response["model"]]))
    return total


def submit(stack, batch, jobs, *words):
    """Runs `draftmill submit` as the operator. `--wait` reports its status every second."""
    env = {
        "DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator"),
        "TEST_SPEEDUP": "10",
    }
    return stack.draftmill(
        "submit",
        "--profile",
        "customer-letter",
        "--batch",
        batch,
        *words,
        "-",
        input="\n".join(map(json.dumps, jobs)),
        env=env,
        check=False,
    )


def spent(stack, batch):
    return stack.sql(
        (
            "SELECT coalesce(sum(spent_usd + reserved_usd) * 1e6, 0)::bigint "
            "FROM draftmill.v_spend "
            "WHERE batch = %s"
        ),
        [batch],
    )[0][0]


def n_parked(stack, reason):
    return stack.sql("SELECT count(*) FROM draftmill.queue WHERE parked_for = %s", [reason])[0][0]
