"""`draftmill erase` finds an email address wherever it was recorded, and reports what it
must leave.

The database has the locale C, in which PostgreSQL knows the case of ASCII letters only.
"""

import contextlib
import hashlib
import json
import pathlib
import random
import unicodedata

import pytest
from golden import golden, lines_with
from jobs import QUICK_GROUP, QUICK_MODEL, drain, job, number_of, send, wait_ended
from reviews import decide, review_of, set_undo_seconds, wait_settled
from stack import COMMAND, Process, Stack, own_config, undeclare_variables, wait_until

ANA = "ana@example.net"


@pytest.fixture(scope="module")
def stack():
    with Stack() as stack:
        stack.config = own_config(stack.folder)
        undeclare_variables(stack.config, "customer-letter")
        stack.settings.update(QUICK_GROUP)
        stack.start_pg()
        stack.sql("CREATE DATABASE plain TEMPLATE template0 ENCODING 'UTF8' LOCALE 'C'")
        stack.close_idle()
        stack.conninfo = stack.conninfo.replace("dbname=postgres", "dbname=plain")
        stack.settings["DRAFTMILL_DATABASE_CONNINFO"] = stack.conninfo_of("draftmill_worker")
        stack.migrate()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        set_undo_seconds(stack, 0)
        yield stack


def as_privacy(stack, *words, status=0):
    done = stack.draftmill(
        *words,
        env={"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_privacy")},
        check=False,
    )
    assert done.returncode == status, done.stdout + done.stderr
    return done.stdout


def erase(stack, key, *words, status=0):
    return as_privacy(stack, "erase", "--data-subject", key, *words, status=status)


def not_erased(stack, prefix):
    """Pruned jobs count too, because they keep their hashes."""
    return {
        id.removeprefix(prefix)
        for (id,) in stack.sql(
            (
                "SELECT id FROM draftmill.job JOIN draftmill.job_key USING (job_no) WHERE"
                " starts_with(id, %s) AND sha IS NOT NULL"
            ),
            [prefix],
        )
    }


def reminder(id, email, **fields):
    return {
        "id": id,
        "profile": "payment-reminder",
        "variables": {
            "customer": "Ana Baker",
            "email": email,
            "invoice_no": "A-17",
            "amount_cents": 1200,
            "currency": "usd",
            "due_date": "2026-11-02",
            "pay_url": "https://pay.example.com/17",
        },
        **fields,
    }


def test_jobs_are_found_in_any_case_and_any_place(stack):
    send(
        stack,
        reminder("a-subject", ANA),
        reminder("a-capital", "Ana@example.net"),
        reminder("a-domain", "ana@EXAMPLE.NET"),
        reminder("a-private", "ANA@example.net", data_subject="4711"),
        job(
            "a-list",
            variables={"copies": ["bo@example.net", "Ana@Example.Net"]},
            data_subject="4712",
        ),
        job("a-string", variables={"history": f"She wrote from\n{ANA}."}),
        job("a-tag", tags=[ANA]),
        job("a-source", sources=[{"id": "mail", "text": f"From: Ana <{ANA}>"}]),
        job("a-draft", draft=f"Write to {ANA}, please."),
        job("a-note", stakes="high"),
        job("a-edit", stakes="high"),
        job("a-reviewed", stakes="high"),
        reminder("a-dana", "dana@example.net"),
        reminder("a-australian", "ana@example.net.au"),
    )
    drain(stack)
    decide(stack, review_of(stack, "a-note"), "reject", note=f"{ANA} complained.")
    decide(stack, review_of(stack, "a-edit"), "edit", text=f"Dear {ANA}")
    drain(stack)
    result = json.loads(erase(stack, ANA, "--json"))
    assert not_erased(stack, "a-") == {"reviewed", "dana", "australian", "list"}
    assert result["n_bystanders"] == 1  # a-list, which keeps only its hashes
    assert (
        result["n_jobs"],
        result["n_dead_letters"],
        result["n_jobs_without_subject"],
        result["not_erased"],
    ) == (11, 0, 0, [])
    stack.draftmill("verify", "--results")


def test_dead_letters_are_found_whatever_their_data_subject(stack):
    address = "Jürgen@example.net"
    ((last,),) = stack.sql("SELECT coalesce(max(dead_letter_no), 0) FROM draftmill.dead_letter")
    theirs = job(
        "letter", variables={"contact": address.upper()}, data_subject="4713", profile="unknown"
    )
    stack.produce(
        "draftmill.jobs",
        json.dumps(theirs),
        json.dumps({"to": address, "name": "森"}, ensure_ascii=False).encode()[:-3],
        json.dumps({"to": "hans-" + address}),
    )
    stack.produce("draftmill.jobs", "by key", key=address.lower())
    stack.produce("draftmill.jobs", "by header", headers=[("to", f"<{address}>")])
    drain(stack)
    assert (
        json.loads(erase(stack, address, "--json")).items()
        >= {"n_jobs": 0, "n_dead_letters": 4}.items()
    )
    assert stack.sql(
        "SELECT convert_from(value, 'UTF8')::json ->> 'to' FROM draftmill.dead_letter WHERE salt IS"
        " NOT NULL AND dead_letter_no > %s",
        [last],
    ) == [("hans-" + address,)]


def test_other_keys_keep_their_case(stack):
    send(
        stack,
        job("k-lower", data_subject="cust-a"),
        job("k-upper", data_subject="CUST-A"),
        job("k-mention", tags=["cust-a"]),
    )
    drain(stack)
    erase(stack, "cust-a")
    assert not_erased(stack, "k-") == {"upper", "mention"}


def test_an_address_that_cannot_be_erased_is_a_failure(stack):
    worker = stack.start_worker()
    send(
        stack,
        job("bos-review", stakes="high"),
        job("Bo@example.org"),
        reminder("may-bo@example.org", "bo@example.org"),
        job("jimbo@example.org"),
        reminder("cy@example.org/1", "Cy@example.org", data_subject="4714"),
        partition=0,
    )
    wait_ended(stack, "cy@example.org/1")
    decide(stack, review_of(stack, "bos-review"), "approve", reviewer="bo@example.org")
    wait_settled(stack)
    assert worker.terminate() == 0
    for _ in range(2):
        text = erase(stack, "bo@example.org", status=1)
        golden(lines_with(text, "decision.reviewer", "job.id"))
    assert not_erased(stack, "Bo@") == not_erased(stack, "may-") == set()
    assert not_erased(stack, "jimbo@") and not_erased(stack, "bos-review")
    assert json.loads(erase(stack, "4714", "--json", status=1))["not_erased"] == [
        {"column_name": "job.id", "n_rows": 1, "job_no": str(number_of(stack, "cy@example.org/1"))}
    ]
    connection = stack.connect()
    connection.cursor().execute("SELECT draftmill.erase('bo@example.org')")
    assert "decision.reviewer, job.id" in connection.notices[-1]  # after any progress
    connection.close()


def test_it_says_what_it_withdrew_and_that_check_names_are_kept(stack):
    send(stack, *(job(id, data_subject="4715") for id in ("sendable", "taken-back")))
    drain(stack)
    stack.sql("SELECT draftmill.withdraw(%s)", [number_of(stack, "taken-back")])
    drain(stack)
    text = erase(stack, "4715")
    golden("\n".join(text.splitlines()[:10]))  # The other lines count the jobs of other tests.


def test_pruned_jobs_are_found_by_their_hash(stack):
    subjects = {
        "new": "éVa.Lee@example.org",
        "old": "Éva.lee@EXAMPLE.org",
        "other": "eva.lee@example.org",
    }
    send(stack, *(job(f"p-{id}", data_subject=subject) for id, subject in subjects.items()))
    drain(stack)
    as_privacy(stack, "prune", "--retention_days", "0")
    assert stack.sql("SELECT count(salt) FROM draftmill.job WHERE id LIKE 'p-%'") == [(0,)]
    stack.sql(
        "UPDATE draftmill.job_key SET data_subject = %s WHERE job_no = %s",  # as 0.1.0 pruned it
        [
            "sha256:" + hashlib.sha256(subjects["old"].encode()).hexdigest(),
            number_of(stack, "p-old"),
        ],
    )
    erase(stack, "éva.lee@example.org")
    assert not_erased(stack, "p-") == {"other"}
    stack.draftmill("verify")


@pytest.fixture(scope="module")
def is_found(stack):
    """Tells whether an address is found in a dead letter with the given value."""
    stack.produce("draftmill.jobs", "not a job")
    drain(stack)
    ((number,),) = stack.sql("SELECT max(dead_letter_no) FROM draftmill.dead_letter")

    def search(address, stored):
        cursor.execute(
            "BEGIN; UPDATE draftmill.dead_letter SET value = %s WHERE dead_letter_no = %s;"
            "SELECT draftmill.records_of_subject(%s)",
            [stored if isinstance(stored, bytes) else stored.encode(), number, address],
        )
        (found,) = cursor.fetchone()
        cursor.execute("ROLLBACK")
        assert found in ([], [number])
        return bool(found)

    with contextlib.closing(stack.connect()) as connection, connection.cursor() as cursor:
        yield search


@pytest.mark.parametrize(
    "address, stored",
    [
        ("οδος@example.gr", "ΟΔΟΣ@EXAMPLE.GR"),
        ("ΟΔΟΣ@example.gr", "οδοσ@example.gr"),
        ("ИВАН@пример.рф", json.dumps("иван@ПРИМЕР.РФ")),
        ("straße@example.de", "STRASSE@example.de"),
        ("ışık.ali@example.tr", "IŞIK.ALİ@example.tr"),
        ("zoë@example.net", unicodedata.normalize("NFD", "ZOË@example.net")),
        ("zoë@example.net", "für ZOË@example.net".encode("latin-1")),
        ("zoë@example.net", '"Zoë@example.net"'.encode("utf-16")),
        ("zoë@example.net", b"\xff\0" + "Zoë@example.net".encode() + b"\xe6"),
        ("𠮷田@example.jp", json.dumps("𠮷田@example.jp")),
        ("a+b(c)@example.net", "A+B(C)@example.net"),
        (ANA, r'"\u0041na\u0040example.net"'),
        (ANA, json.dumps(json.dumps(f"é\n{ANA}\t"))),
        (ANA, rf"\ud800 \u0000{ANA} \udc00 \u00"),
        (ANA, "https://example.com/stop?to=Ana%40example.net&x=%ff"),
        (ANA, f"連絡先は{ANA}です"),
        (ANA, f"“{ANA}”"),
        (ANA, f"'{ANA}'"),
        (ANA, f"mailto:{ANA}?subject=x"),
        (ANA, f"see...{ANA}. Bye"),
        (ANA, f"{ANA}-2026"),
        (ANA, f"\0\0\0\0\1\x1e{ANA}Hxyz"),
        ("annabelle.lee@example.net", "\0\0\0\0\x012annabelle.lee@example.netB"),
    ],
)
def test_a_spelling_of_the_address_is_found(is_found, address, stored):
    assert is_found(address, stored)


@pytest.mark.parametrize(
    "address, stored",
    [
        *(
            (ANA, before + ANA)
            for before in ("d", "jo.", "jo-", "jo_", "jo+", "o'", "o’", "1", "é", r"\u00e9", "я")
        ),
        *((ANA, ANA + after) for after in ("work", ".au", "-shop.com", "2")),
        (ANA, "ana@examplexnet"),
        (ANA, "ána@example.net"),
        (ANA, f"\0\0\0\0\1\x20d{ANA}\2"),
        (ANA, f"d{ANA}".encode("utf-16")),
        ("nana@example.net", json.dumps(f"\n{ANA}")),
        ("田中@example.jp", "山田中@example.jp"),
    ],
)
def test_another_persons_address_is_not_found(is_found, address, stored):
    assert not is_found(address, stored)


def test_the_quick_test_passes_everything_that_decodes_to_the_address(stack):
    rng = random.Random(1)
    noise = ["", " ", '"', "\n", "\\", "\\n", '\\"', "%", "%20", "\1", "é", "\u0301", "x", "@"]

    def spell(symbol, depth=0):
        escapes = f"\\u{ord(symbol):04x}", "".join(f"%{byte:02x}" for byte in symbol.encode())
        if depth < 2 and rng.random() < 0.03:
            return "".join(spell(one, depth + 1) for one in rng.choice(escapes))
        if rng.random() < 0.03:
            return rng.choice(
                [symbol + "\1", "\\" + symbol, dict(s="ſ", i="ı").get(symbol, symbol)]
            )
        return rng.choice([symbol, symbol.upper()])

    addresses = rng.choices(["si@x.is", "é@x.is", '"s i"@x.is', "s4@x.is"], k=3000)
    stored = [
        "".join([*rng.choices(noise, k=2), *map(spell, one), *rng.choices(noise, k=2)]).encode(
            rng.choice(["utf-8"] * 8 + ["latin-1", "utf-16"]), "ignore"
        )
        for one in addresses
    ]
    ((n_found, missed, passes_others),) = stack.sql(
        """SET LOCAL search_path = draftmill;
        SELECT count(*), array_agg(bytes::text) FILTER (WHERE NOT may_have_address(bytes, folded)),
            may_have_address(hash_field('{"to":"bo@x.is","name":"Zoë\\n%%20"}'), 'SI@X.IS')
        FROM unnest(%s, %s) t (bytes, address), fold_case(address) folded, decode_bytes(bytes) words
        WHERE strpos(fold_case(unescape(words || ' ' || replace(words, chr(1), ''))), folded) > 0
        """,
        [stored, addresses],
    )
    assert (n_found > 2000, missed, passes_others) == (True, None, False)


def test_a_long_search_shows_its_progress(stack):
    stack.sql(
        "INSERT INTO draftmill.job_key (key, first_key, job_no, data_subject) SELECT k, k, i,"
        " repeat('x', 1000) FROM generate_series(1, 1500) i, CAST(md5(i::text) AS uuid) k"
    )
    env = stack.environment(DRAFTMILL_DATABASE_CONNINFO=stack.conninfo_of("draftmill_privacy"))
    words = [COMMAND, "erase", "--json", "--data-subject", "nobody@example.net"]
    path = pathlib.Path(stack.folder, "erased.json")
    with contextlib.closing(stack.connect()) as blocker, path.open("w") as out:
        blocker.cursor().execute("BEGIN; LOCK draftmill.erasure_request")  # so it searches again
        command = Process(words, f"{stack.folder}/erase.log", env=env, stdout=out)
        wait_until(lambda: " MB searched\n" in command.log() or not command.alive)
    assert command.wait() == 0
    stack.sql("DELETE FROM draftmill.job_key WHERE job_no <= 1500")
    assert " MB searched\n" in command.log() and json.loads(path.read_text())["n_jobs"] == 0


def test_any_address_of_a_list_finds_its_job(stack):
    (pathlib.Path(stack.config).parent / "profiles/listed.yaml").write_text("""
task: Write.
models: {generator: drafting, critic: critiquing}
variables:
  to: {type: list, private: true, items: {type: email}}
data_subject: to
limits: {max_cost_usd: 0.40}
""")
    send(
        stack,
        *(
            {"id": f"listed-{name}", "profile": "listed", "variables": {"to": to}}
            for name, to in {
                "second": "ap@example.net;cfo@example.net",
                "first": "cfo@example.net, ap@example.net",
                "other": "ap@example.net,vice-cfo@example.net",
            }.items()
        ),
    )
    drain(stack)
    erase(stack, "cfo@example.net")
    assert not_erased(stack, "listed-") == {"other"}
