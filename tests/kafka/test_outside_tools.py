"""Outside producers of events on a real broker."""

import json
import time

import confluent_kafka.admin
import verify
from billing import PARTITIONS, Invoices, use_example
from emails import FROM, sending
from jobs import drain, events
from patience import avoid_midnight
from relay import Relay
from stack import PATIENCE_S, RECORD_BYTES_MAX, own_config, replace_in, wait_until

TOPIC = "billing.public.invoices"
MAPPING = """
kafka:
  mappings:
    overdue:
      topic: %s
      profile: payment-reminder
      id: /after/id
      language: /after/locale
      variables: {customer: /after/name, invoice_no: /after/number, amount_cents: /after/cents,
                  currency: /after/currency, due_date: /after/due, email: /after/email,
                  pay_url: /after/link}
      filter: {/before/status: open, /after/status: overdue}
      since: %s
      budget_usd: 5
      hold: true
"""


def change(id, name, status="overdue"):
    row = {
        "id": id,
        "name": "Dana Miller",
        "number": f"INV-{id}",
        "cents": 58800,
        "currency": "USD",
        "due": "2026-11-16",
        "locale": "en-US",
        "email": f"{name}@example.com",
        "link": f"https://pay.example.com/i/{id}",
        "iban": "IE29AIBK",
    }
    return json.dumps(
        {"op": "u", "before": {**row, "status": "open"}, "after": {**row, "status": status}}
    ).encode()


def test_an_overdue_invoice_becomes_one_email(own_stack):
    stack = own_stack
    avoid_midnight()
    stack.config = own_config(stack.folder)
    replace_in(
        stack.config,
        "\nkafka:\n",
        MAPPING % (TOPIC, time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(time.time() - 3600))),
    )
    with open(
        stack.config.replace("draftmill.yaml", "profiles/payment-reminder.yaml"), "a"
    ) as file:
        file.write(f"send: {json.dumps({'from': FROM, 'to': '{{email}}'})}\n")
    assert f"topic {TOPIC}" in stack.draftmill("topics", "--create", check=False).stderr
    stack.broker.make_topics({TOPIC: 2}, max_message_bytes=RECORD_BYTES_MAX)  # fails if it exists

    producer = confluent_kafka.Producer({"bootstrap.servers": stack.brokers})
    producer.produce(TOPIC, change(1, "old"), "1", timestamp=int(time.time() - 7200) * 1000)
    producer.produce(TOPIC, change(2, "ana"), "2")
    producer.produce(TOPIC, change(2, "twice"), "2")
    producer.produce(TOPIC, change(3, "paid", status="paid"), "3")
    producer.produce(TOPIC, None, "3")
    producer.produce(TOPIC, change(4, "ben"), "4")
    assert producer.flush(PATIENCE_S) == 0
    (worker,) = drain(stack)
    (ended,) = events(worker, "worker_ended")
    assert [ended[name] for name in ("n_job", "n_duplicate", "n_skipped", "n_dead_letter")] == [
        2,
        1,
        3,
        0,
    ]
    assert not stack.sql("TABLE draftmill.email")

    stack.draftmill("batch", "release", f"overdue-{time.strftime('%Y-%m-%d', time.gmtime())}")
    drain(stack)
    with Relay() as relay, sending(stack, relay):
        wait_until(lambda: len(relay.ledger) == 2)
    for id, name in (2, "ana"), (4, "ben"):
        (message,) = relay.to(f"{name}@example.com")
        text = message.get_body(["plain"]).get_content()
        assert f"INV-{id}" in text and "$588.00" in text
    verify.everything(stack)


def test_a_release_waits_for_a_transactional_topic_that_was_recreated(own_stack):
    stack = own_stack
    avoid_midnight()
    stack.config = own_config(stack.folder)
    use_example(stack.config)
    replace_in(stack.config, "since: 2026-12-01", "since: 2020-12-01")
    stack.broker.make_topics({TOPIC: PARTITIONS}, max_message_bytes=RECORD_BYTES_MAX)
    table = Invoices(stack)
    table.make_overdue(1, 2, 3, 4)
    drain(stack)

    admin = confluent_kafka.admin.AdminClient({"bootstrap.servers": stack.brokers})
    admin.delete_topics([TOPIC])[TOPIC].result()
    wait_until(lambda: TOPIC not in admin.list_topics().topics)
    stack.broker.make_topics({TOPIC: PARTITIONS}, max_message_bytes=RECORD_BYTES_MAX)
    table.producer = confluent_kafka.Producer(
        {"bootstrap.servers": stack.brokers, "transactional.id": "connector"}
    )
    table.producer.init_transactions()
    for no, end in (1, table.producer.commit_transaction), (2, table.producer.abort_transaction):
        table.producer.begin_transaction()
        table.update(no, status="paid")
        end()

    ((batch,),) = stack.sql("SELECT batch FROM draftmill.batch")
    assert stack.draftmill("batch", "release", batch, check=False).returncode == 75
    stack.start_worker()
    wait_until(lambda: stack.sql("SELECT FROM draftmill.v_worker"))
    stack.draftmill("batch", "release", batch)
    table.settle()
    assert [id for id, _ in table.emails()] == [f"{no}:2026-11-16" for no in (2, 3, 4)]
