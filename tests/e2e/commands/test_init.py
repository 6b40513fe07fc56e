"""`draftmill init` asks about an export, and `try` then runs the profile that it
wrote, unchanged."""

import json
import pathlib
import re
import shlex
import shutil
import signal
import subprocess
import unicodedata

import dialogue
import pytest
import yaml
from golden import golden
from jobs import QUICK_MODEL, try_totals
from stack import COMMAND, ROOT, Stack

EXPORTS = pathlib.Path(ROOT, "tests/data/exports")
DOCUMENTS = {"kind": "documents", "sources": "none"}
USUAL = {"task": "Tell the customer.", "id": "none", "to": "none", "language": "en-US"}


@pytest.fixture(scope="module")
def stack():
    with Stack() as stack:
        shutil.copytree(f"{ROOT}/config", f"{stack.folder}/config")
        stack.config = f"{stack.folder}/config/draftmill.yaml"
        stack.start_model(prompts=f"{stack.folder}/prompts.jsonl", **QUICK_MODEL)
        yield stack


@pytest.fixture(autouse=True)
def profile(stack):
    """The path of the profile that each test writes."""
    path = pathlib.Path(stack.folder, "config/profiles/starter.yaml")
    path.unlink(missing_ok=True)
    return path


@pytest.fixture
def export(tmp_path):
    def write(text, encoding="utf-8"):
        (tmp_path / "export").write_text(text, encoding=encoding)
        return tmp_path / "export"

    return write


def init(stack, path, check=True, env=None, **answers):
    """Runs init without a terminal. An answer of None is left out, and a list is repeated."""
    options = [
        f"--{key.replace('_', '-')}={value}"
        for key, values in {**USUAL, **answers}.items()
        for value in (values if isinstance(values, list) else [values])
        if value is not None
    ]
    words = "init", "starter", "--from", str(path), *options
    # It validates every row, which is slow under the sanitizers.
    return stack.draftmill(*words, input="", check=check, env=env, timeout_s=600)


def converse(stack, path, *answers):
    return dialogue.converse(
        [COMMAND, "init", "starter", "--from", path], answers, env=stack.environment()
    )


def declarations(profile):
    return dict(re.findall(r"^ +(\S+): +\{type: (.*)\}$", profile.read_text(), re.M))


def sent_by_next_command(stack, output, n_jobs, n_invalid=0):
    """Runs the command that init printed, and returns what the models were sent."""
    log = pathlib.Path(stack.folder, "prompts.jsonl")
    n_before = len(log.read_text().splitlines())
    done = stack.draftmill(*shlex.split(output.splitlines()[-1])[2:], check=False)
    assert try_totals(done.stdout)[::3] == [n_jobs, n_invalid], done.stdout + done.stderr
    prompts = [json.loads(line) for line in log.read_text().splitlines()[n_before:]]
    return "\n".join(prompt["system"] + prompt["user"] for prompt in prompts).replace("\u00a0", " ")


def assert_sent(sent, present, absent=()):
    assert [value for value in present if value not in sent] == [], sent
    assert [value for value in absent if value in sent] == [], sent


@pytest.mark.parametrize("wrap", [list, lambda rows: {"tickets": rows}], ids=["bare", "envelope"])
def test_the_items_of_a_json_array_are_rows(stack, tmp_path, wrap):
    path = tmp_path / "tickets.json"
    path.write_text(json.dumps(wrap([{"id": 1, "name": "Dana"}, {"id": 2, "name": "Ali"}])))
    init(stack, path, id="id", columns="name")
    done = stack.draftmill("try", "--dry-run", "--profile", "starter", str(path))
    assert done.stdout.splitlines()[-1] == "2 valid jobs."


def test_the_dialogue_and_the_options_write_the_same_profile(stack, profile):
    path, task = EXPORTS / "invoice-lines.csv", "Remind the customer of the overdue invoice."
    status, screen = converse(
        stack,
        path,
        *["", task, "1", "", "", "1 2 4-7", "", "1 7", "en-US", "USD", "", ""],
        *["Kind regards,", "Acme: #1", "", ""],
    )
    assert status == 0
    golden(screen)
    golden(text := profile.read_text())
    assert_sent(
        sent_by_next_command(stack, screen, 2),
        ["INV-7", "Tea", "$30.00", "$42.50", "November 16, 2026"],
        ["example.com", "Risk", "risk"],
    )

    profile.unlink()
    init(
        stack,
        path,
        task=task,
        id="invoice number",
        to="E-Mail",
        columns="1,Customer Name, 3-7",
        group="yes",
        require="Invoice Number,Balance",
        currency="USD",
        signature="Kind regards,\\nAcme: #1",
    )
    assert profile.read_text() == text
    assert yaml.safe_load(text)["template"] == {"body": "{{body}}\n\nKind regards,\nAcme: #1\n"}


@pytest.mark.parametrize(
    "header, cells, right",
    [
        ("Account Manager,Customer", "Alex Morgan,Ada Brook", "Ms. Brook"),
        ("First Name,Last Name", "Ada,Brook", "Ms. Brook"),
        ("First Name,Last Name", "Ada,Brook", "Ada"),
    ],
)
def test_the_recipients_name_is_required(stack, profile, export, header, cells, right):
    path = export(f"No,{header},Mail\nA-1,{cells},ada.brook@example.com\n")
    answers = dict(id="1", to="4", columns="1-3", type="2 3=name")
    init(stack, path, **answers)
    names = [name.lower().replace(" ", "_") for name in header.split(",")]
    variables = dict(zip(names, cells.split(","))) | {"no": "A-1", "email": "a@example.com"}
    job = path.with_name("job.json")

    def passes(name):
        draft = {"subject": "Thank you", "body": f"Dear {name},\n\nThank you for your order."}
        job.write_text(json.dumps({"id": "a", "profile": "starter", "variables": variables}))
        words = "check", "text", "--job", str(job)
        return stack.draftmill(*words, input=json.dumps(draft), check=False).returncode == 0

    assert passes(right) and not passes("Alex Morgan")
    profile.unlink()
    init(stack, path, require="none", **answers)
    assert not re.search(r"^ *- .*must_include", profile.read_text(), re.M)


@pytest.mark.parametrize(
    "answers",
    [{"signature": "Acme"}, {"language": "de-DE"}, {"language": "ja"}, DOCUMENTS],
    ids=["en", "de", "ja", "documents"],
)
def test_the_example_of_a_standard_text_works_once_it_is_uncommented(stack, profile, answers):
    path = f"{ROOT}/config/examples/open-invoices.csv"
    usual = dict(id="1", columns="1 2 4-7 10", group="yes", require="1 5 7", currency="USD")
    init(stack, path, **usual, **answers)
    head, start, example = profile.read_text().partition("# standard_text:")
    profile.write_text(head + re.sub("(?m)^# ?", "", start + example))
    out = pathlib.Path(stack.folder, "tried.jsonl")
    stack.draftmill("try", "--profile", "starter", "--out", str(out), path, check=False)
    rows = [json.loads(line) for line in out.read_text().splitlines()]
    written = {row["job"]["id"] for row in rows if row["stop_reason"] != "standard_text"}
    assert written == {"INV-8", "INV-11"}
    assert len(rows) == 7


@pytest.mark.parametrize("column, name", [("Note", "deadline"), ("Deadline", "deadline_value")])
def test_the_example_of_a_formula_works_once_it_is_uncommented(
    stack, profile, export, column, name
):
    path = export(f"Name,{column}\nDana,soon\n")
    init(stack, path, columns="1 2")
    profile.write_text(re.sub(f"# ({name}|holidays):", r"\1:", profile.read_text()))
    done = stack.draftmill("try", "--dry-run", "--today=2026-12-30", "--profile=starter", str(path))
    assert f"  {name}: January 7, 2027" in done.stdout


def test_the_example_of_a_body_for_each_language_works(stack, profile, export):
    path = export("Name,Lang\nDana,en\nUwe,de\n")
    init(stack, path, columns="1", language="Lang", signature="Acme")
    text = profile.read_text()
    example = re.search(r"(?m)^# (  body: .*\n)", text)[1]
    profile.write_text(re.sub(r"(?m)^  body: \|\n(    .*\n|\n)*", lambda _: example, text))
    tried = stack.draftmill("try", "--profile=starter", str(path), check=False).stdout
    assert "| Kind regards," in tried and "| Viele Grüße" in tried, tried


def test_a_sender_adds_send_and_hold(stack, profile, export):
    path, sender = export("Name,Mail\nDana,dana@example.com\n"), "Acme, Inc. <billing@acme.example>"
    for wrong in {"to": "2", "send_from": "Acme"}, {"to": "none", "send_from": sender}:
        done = init(stack, path, check=False, columns="1", **wrong)
        assert done.returncode == 64 and not profile.exists()
        golden(done.stderr)

    start = ["", "Say hello.", "none", "", "", "1", "", "en", ""]
    status, screen = converse(stack, path, *start, "", "", "yes", sender)
    golden(screen)
    keys = yaml.safe_load(profile.read_text())
    assert status == 0 and keys["hold"] and keys["send"] == {"from": sender, "to": "{{email}}"}
    tried = stack.draftmill(*shlex.split(screen.splitlines()[-1])[2:], check=False).stdout
    assert re.search(r"To +\| dana@example.com", tried), tried


def test_a_new_project_has_an_example_of_a_relay(stack, export, tmp_path):
    path, env = export("Name,Mail\nDana,dana@example.com\n"), stack.environment()
    env.pop("DRAFTMILL_CONFIG")
    options = "--task=Hi --id=none --to=2 --columns=1 --language=en --send-from=a@acme.example"

    def run(*words):
        return subprocess.check_output([COMMAND, *words], cwd=tmp_path, env=env, input=b"")

    assert b"input.id" in run("init", "hello", "--from", path, *options.split())
    assert yaml.safe_load((tmp_path / "profiles/hello.yaml").read_text())["input"]["id"] == []
    settings = tmp_path / "draftmill.yaml"
    settings.write_text(re.sub(r"(?m)^# (?=smtp:|  )", "", settings.read_text()))
    assert set(yaml.safe_load(settings.read_text())["smtp"]) == {"url", "user", "password"}
    run("try", "--dry-run", path)


def test_a_bad_answer_is_asked_again(stack, profile):
    status, screen = converse(
        stack,
        EXPORTS / "accounting.csv",
        "letters",
        "e",
        "",
        b"\xff\n",
        "Remind them.",
        "12",
        "1",
        "twice",
        "",
        "1",
        "",
        "3 Amount",
        "3 5 6",
        "9",
        "no",
        "3",
        "7",
        "6",
        "Klingonish",
        "en-GB",
        "week",
        "d",
        "7",
        "CHF",
        "gbp, eur",
        "no",
        "3 date",
        "",
        "Bye {{",
        "",
        "no",
        "",
    )
    assert status == 0
    golden(screen)
    assert "group_rows" not in profile.read_text() and "items:\n" not in profile.read_text()
    assert_sent(sent_by_next_command(stack, screen, 3), ["1 November 2026", "£90.50"])


@pytest.mark.parametrize(
    "key, status", [(b"\x04", 64), (b"\x03", -signal.SIGINT)], ids=["eof", "interrupt"]
)
def test_leaving_at_the_last_question_writes_nothing(stack, profile, key, status):
    assert (
        converse(
            stack,
            EXPORTS / "invoice-lines.csv",
            "",
            "Hi",
            "1",
            "",
            "",
            "7",
            "",
            "",
            "en",
            "USD",
            "",
            "",
            "",
            key,
        )[0]
        == status
    )
    assert not profile.exists()


def test_the_table_is_aligned_and_cannot_control_the_terminal(stack, export):
    path = export('氏名,"Cafe\u0301\x1b[2J",Note\n山田,"a\nb\x1b]0;x\x07",' + "長" * 40 + "\n")
    _, screen = converse(stack, path, b"\x04")
    assert "\x1b" not in screen and "\x07" not in screen

    def width(text):
        return sum(
            2 if unicodedata.east_asian_width(c) == "W" else not unicodedata.combining(c)
            for c in text
        )

    rows = re.findall(r"^( +\d  .*?  +)\S", screen, re.M)
    assert len(rows) == 3 and len({width(row) for row in rows}) == 1, screen


@pytest.mark.parametrize(
    "text, encoding, answer",
    [
        ((EXPORTS / "excel-de.csv").read_text("cp1252"), "cp1252", "windows-1252"),
        (
            "番号,氏名,ご用件\n1,山田 花子,お支払いのお願い\n2,佐藤 太郎,ご契約の更新について\n",
            "cp932",
            "Shift_JIS",
        ),
    ],
    ids=["de", "ja"],
)
def test_the_encoding_is_asked_for(stack, profile, export, text, encoding, answer):
    path = export(text, encoding)
    status, screen = converse(
        stack,
        path,
        "",
        "morse",
        "ascii",
        answer,
        "",
        "Say hello.",
        "1",
        "",
        "none",
        "2",
        "",
        "en",
        "none",
        "",
        "",
    )
    assert status == 0 and f"encoding: {answer}" in profile.read_text()
    golden(screen)
    assert_sent(
        sent_by_next_command(stack, screen, text.count("\n") - 1),
        [re.split("[,;]", text.split("\n")[1])[1]],
    )


def test_later_rows_of_an_order_are_empty_outside_its_items(stack, profile):
    done = init(
        stack,
        EXPORTS / "shop-orders.csv",
        id="Name",
        to="Email",
        columns="1 6-12",
        group="yes",
        require="Total,Lineitem name",
        times="none",
    )
    golden(done.stdout)
    golden(profile.read_text())
    assert_sent(
        sent_by_next_command(stack, done.stdout, 2, n_invalid=1),
        ["Cups, set of 4", "$54.50", "CA$640.00", "November 2, 2026"],
        ["at the door", "pending"],
    )


def test_rows_without_an_id_continue_an_order_but_a_footer_does_not(stack, profile, export):
    rows = (
        "Order,Item,Item"
        " Total,Balance\nA-1,Tea,12.50,42.50\n,Cups,30.00,\nA-2,Pot,9.00,9.00\n,Total,51.50,51.50\n"
    )
    answers = {"id": "1", "columns": "2-4", "group": "yes", "currency": "EUR"}
    golden(init(stack, export(rows), check=False, **answers).stderr)
    done = init(stack, export(rows), continuation="yes", **answers)
    assert re.findall(r"^      (\w+):", profile.read_text(), re.M) == ["item", "item_total"]
    assert "optional" not in profile.read_text()
    assert_sent(sent_by_next_command(stack, done.stdout, 2), ["Cups"], ["A-1", "51.50"])


@pytest.mark.parametrize("repeats, times", [("once", 1), ("each", 2)])
def test_items_that_repeat_are_listed_as_the_user_says(stack, profile, export, repeats, times):
    path = export("Customer,Invoice,Item\nAda,INV-7,Tea\nAda,INV-7,Cups\nAda,INV-8,Pot\n")
    assert "--repeats:" in init(stack, path, id="1", columns="1 2", group="yes", check=False).stderr
    init(stack, path, id="1", columns="1 2", group="yes", repeats=repeats)
    prompt = stack.draftmill(
        "try", "--profile", profile.stem, "--dry-run", str(path)
    ).stdout.partition("<")[2]
    assert (prompt.count("INV-7"), prompt.count("INV-8")) == (times, 1)


@pytest.mark.parametrize("rows, group", [("1,Tea\n2,Pot\n", "yes"), ("1,Tea\n1,Pot\n", "none")])
def test_grouping_needs_a_list_if_rows_can_differ(stack, profile, export, rows, group):
    done = init(stack, export("Order,Item\n" + rows), id="1", columns="2", group=group, check=False)
    assert done.returncode == 64 and not profile.exists()
    golden(done.stderr)


def test_one_reminder_for_each_customer_and_several_addresses(stack, profile):
    done = init(
        stack,
        EXPORTS / "accounting.csv",
        id="1",
        to="2",
        columns="1 3 5 6 8",
        group="yes",
        money="InvoiceAmountDue",
        date_order="day",
        language="en-GB",
    )
    assert (
        declarations(profile)["email"]
        == "list, items: {type: email}, from: EmailAddress, private: true"
    )
    assert declarations(profile)["payment_terms"].startswith("number")
    keys = yaml.safe_load(profile.read_text())
    assert keys["checks"][0]["variables"] == ["contact_name"] and "template" not in keys
    assert_sent(
        sent_by_next_command(stack, done.stdout, 2),
        ["£1,400.00", "€220.00", "5 November 2026"],
        ["£30", "alder.example"],
    )


def test_nested_json_with_lists(stack, profile):
    done = init(
        stack,
        EXPORTS / "billing.jsonl",
        id="id",
        to="customer.email",
        language="customer.locales[]",
        columns=(
            "number,amount_due,due_date,customer.name,lines.data[].description,lines.data[].amount,"
            "lines.data[].price.nickname,tags[],discount.code"
        ),
        require="amount_due,lines.data[].description",
        money="amount_due,lines.data[].amount",
        minor_units="yes",
        times="none",
        zone="Europe/Berlin",
    )
    golden(profile.read_text())
    assert_sent(
        sent_by_next_command(stack, done.stdout, 2),
        ["$49.00", "Extra seat", "$10.00", "1.249,00 €", "20. November 2026", "b2b", "FALL"],
        ["sk-one", "in_1"],
    )


@pytest.mark.parametrize("kind, status", [({}, 1), (DOCUMENTS, 0)], ids=["email", "document"])
def test_only_an_email_is_checked_for_stray_characters(stack, export, kind, status):
    init(stack, export("Item\nTea\n"), columns="Item", **kind)
    word = "μs" if kind else "感谢"
    body = f"We have packed the tea that you ordered, and {word} is the word on its label."
    draft = body if kind else {"subject": "Your order", "body": body}
    job = {"id": "a", "variables": {"item": "Tea"}, "draft": draft}
    words = "try", "--profile", "starter", "--verbose"
    done = stack.draftmill(*words, input=json.dumps(job), check=False)
    assert done.returncode == status, done.stdout + done.stderr
    assert ("hard glyphs" in done.stdout) == (not kind)


def test_a_document_cites_its_sources(stack, profile, export):
    path = export("Case,Title,Notes,Owner\nC-1,Outage,The pump failed twice.,Kim Park\n")
    done = init(stack, path, kind="documents", to=None, id="Case", sources="Notes", columns="2-3")
    golden(profile.read_text())
    assert_sent(
        sent_by_next_command(stack, done.stdout, 1),
        ["Outage", "The pump failed twice."],
        ["Kim Park"],
    )


def test_a_task_in_the_rows_is_pointed_out(stack, export):
    tasks = [{"task": "Translate."}, {"task": USUAL["task"]}, {}]
    sources = [{"id": "memo", "text": "It is off."}]
    rows = [{"id": f"d{n}", "sources": sources, **task} for n, task in enumerate(tasks)]
    path = export("\n".join(map(json.dumps, rows)))
    done = init(stack, path, kind="documents", id="id", sources="sources[].text", columns="none")
    assert "its own task for 1 document," in done.stdout


def test_a_list_of_texts_and_objects_gets_a_remedy_that_works(stack, profile, export):
    path = export('{"id": "a", "via": ["lodash"]}\n{"id": "b", "via": [{"title": "ReDoS"}]}\n')
    done = init(stack, path, **DOCUMENTS, id="id", columns="via")
    assert "declare it as {type: string}" in done.stdout
    settings = yaml.safe_load(profile.read_text())
    profile.write_text(json.dumps({**settings, "variables": {"via": {"type": "string"}}}))
    assert_sent(sent_by_next_command(stack, done.stdout, 2), ["lodash", "ReDoS"])


def test_an_empty_file_is_called_empty(stack, export):
    done = init(stack, export(""), check=False)
    assert done.returncode == 65 and "the file is empty" in done.stderr


def test_a_repeated_column_is_one_source(stack, profile, export):
    path = export("Key,Comment,Comment,Note,Note\nT-1,Asked.,Replied.,Public.,Internal.\n")
    init(stack, path, kind="documents", to=None, id="Key", sources="Comment,4", columns="none")
    assert yaml.safe_load(profile.read_text())["input"]["sources"] == ["Comment", "Note (1)"]


@pytest.mark.parametrize("is_message", [False, True])
def test_only_what_is_never_read_is_called_unused(stack, profile, export, is_message):
    sources = [{"id": "memo", "title": "Merger", "text": "It is off."}, {"author": "Kim Park"}]
    others = {"constraints": ["Be brief."]} if is_message else {"owner": "Ali Khan"}
    path = export(json.dumps({"id": "a", "sources": sources[: 1 if is_message else 2], **others}))
    answers = dict(kind="documents", to=None, id="id", sources="sources[].text", columns="none")
    sent = sent_by_next_command(stack, init(stack, path, **answers).stdout, 1)
    assert_sent(sent, ["memo", "Merger", "Be brief." if is_message else "Kim Park"], ["Ali Khan"])
    assert re.findall("nor stored: (.*)", profile.read_text()) == ([] if is_message else ["owner"])
    golden("\n".join(re.findall("# .* stored.*", profile.read_text())))


def test_the_variables_of_job_messages_keep_their_names(stack, profile, export):
    variables = {"note": "Moved.", "amountDue": 12.5, "lineItems": [{"itemName": "Tea"}]}
    variables |= {"currency": "EUR", "contact": "kim@example.com", "owner": {"name": "Ali Khan"}}
    path = export(json.dumps({"id": "a", "variables": variables}))
    refused = init(stack, path, id="id", columns="variables.owner.name", check=False)
    assert refused.returncode == 64 and not profile.exists()
    golden(refused.stderr)

    done = init(stack, path, id="id", to="6", columns="2-4", money="3", currency="5")
    sent = sent_by_next_command(stack, done.stdout, 1)
    assert_sent(sent, ["note: Moved.", "amountDue: €12.50", "Tea"], ["kim@", "Ali Khan"])


def test_an_email_is_written_from_its_sources(stack, profile, export):
    path = export(
        "Case,Email,Question,Policy\nC-1,kim@example.com,A refund?,Refunds take a week.\n"
    )
    done = init(stack, path, to="Email", id="Case", sources="Policy", columns="Question")
    assert "sources: [Policy]" in profile.read_text() and "citations" not in profile.read_text()
    assert_sent(
        sent_by_next_command(stack, done.stdout, 1),
        ["A refund?", "Refunds take a week."],
        ["kim@example.com"],
    )


def test_times_are_shown_in_each_readers_zone(stack):
    done = init(
        stack,
        EXPORTS / "bookings.csv",
        columns="guestName,startsAt,deposit,periodEnd",
        times="startsAt",
    )
    assert_sent(
        sent_by_next_command(stack, done.stdout, 4),
        ["July 5, 2027 at 6:00 AM", "€59.97", "March 15, 2027"],
    )


# Each case must fail without any one of its answers, and succeed with no others.
@pytest.mark.parametrize(
    "rows, answers, declared",
    [
        ("Name (Adressatentyp Unternehmen);x\nBirch Ltd;1", {}, "name"),
        ("Name;x\n#1001;1", {}, "string"),
        ("Donor First Name;x\nAnn;1", {}, "name"),
        ("Employee_Name;x\nBaker, Ann;1", {}, "name"),
        ("Place;x\nAustin, TX;1", {}, "string"),
        ("Item Name;x\nTea, green;1", {}, "string"),
        ("Zip;x\n80331;1", {}, "string"),
        ("Total;x\n1.249,50 €;1", {}, 'money, currency: EUR, format: "1.234,56"'),
        ("Deposit;x\n$900;1", {"currency": "CAD"}, "money, currency: CAD"),
        ("家賃;x\n68000;1", {"money": "1", "currency": "JPY"}, "money, currency: JPY"),
        ("Terms;Currency\n30;USD", {"money": "none"}, "number"),
        (
            "Amount;Currency\n4900;USD",
            {"money": "1", "minor_units": "yes"},
            "money, currency_from: Currency, minor_units: true",
        ),
        (
            "amount_cents;Currency;Payout\n4900;USD;EUR",
            {"currency": "Payout"},
            "money, currency_from: Payout, minor_units: true",
        ),
        ("Weight;x\n45.000;1", {"decimal": "comma"}, 'number, format: "1.234,56"'),
        ("Weight;x\n45.000;1\n0.125;1", {}, 'number, format: "1,234.56"'),
        ("Discount;x\n2,5 %;1", {}, 'percent, format: "1.234,56"'),
        ("discount_percent;x\n15;1", {}, "percent"),
        ("taxPct;x\n15;1\n0.5;1", {}, "percent, format: percent"),
        ("Due;x\n04/03/27;1", {"date_order": "month"}, "date, format: M/d/yy"),
        ("Due;x\n04/03/2027;1\n25/03/2027;1", {}, "date, format: d/M/yyyy"),
        ("Due;x\n2027-03-04 00:00;1", {}, "date"),
        ("Due;x\n2027-03-04T00:00:00-05:00;1", {}, "date"),
        (
            "Due (UTC);x\n2027-03-04 23:30;1",
            {"zone": "Asia/Tokyo"},
            "datetime, zone: Asia/Tokyo, input_zone: UTC",
        ),
        (
            "Visit;x\n3/24/2027, 2:30 PM;1",
            {"zone": "UTC"},
            'datetime, zone: UTC, input_zone: local, format: "M/d/yyyy, h:mm a"',
        ),
        (
            "Visit;Zone\n2027-03-04 14:30;Asia/Tokyo",
            {"input_zone": "UTC"},
            "datetime, zone_from: Zone, input_zone: UTC",
        ),
        ("Plan;Lang\nTeam;de\nSolo;", {"language": "Lang", "default_language": "fr"}, "string"),
    ],
    ids=lambda value: value.split("\n")[0] if isinstance(value, str) and "\n" in value else "",
)
def test_only_what_the_file_leaves_open_is_asked(stack, profile, export, rows, answers, declared):
    path = export(rows + "\n")
    for option in answers:
        done = init(stack, path, columns="1", check=False, **{**answers, option: None})
        assert (
            done.returncode == 64
            and f"--{option.replace('_', '-')}:" in done.stderr
            and not profile.exists()
        )
    done = init(stack, path, columns="1", **answers)
    assert [re.sub(r", from: [^,]*", "", text) for text in declarations(profile).values()] == [
        declared
    ]
    sent_by_next_command(stack, done.stdout, rows.count("\n"))


@pytest.mark.parametrize("id", ["Invoices[].No", "No"])
def test_the_list_that_has_the_id_has_the_rows(stack, export, id):
    rows = [{"No": f"A-{n}", "Status": "Open", "Plan": f"Plan {n}"} for n in (1, 2)]
    text = json.dumps({"Id": "9c1", "Status": "OK", "Invoices": rows})
    two_pages = init(stack, export(f"{text}\n{text}\n"), id=id, columns="Plan", check=False)
    assert two_pages.returncode == 64 and "--id:" in two_pages.stderr
    done = init(stack, export(text), id=id, columns="Status,Invoices[].Plan")
    sent_by_next_command(stack, done.stdout, 2)


@pytest.mark.parametrize("cells", ["Mr. Baker,Ms. Chan", "Mr,Ms", "Dan,Ben", "li@example.com"])
def test_people_are_not_proposed_as_the_language(stack, profile, export, cells):
    path = export("Client,Plan\n" + "".join(f"{cell},Team\n" for cell in cells.split(",")))
    options = (
        "--kind=emails --task=Hi --id=none --once-per=ever --to=none --columns=2 --require=none"
        " --keep=all --type=2=string --signature=none"
    )
    status, screen = dialogue.converse(
        [COMMAND, "init", "starter", "--from", path, *options.split()],
        ["", "en-US"],  # Enter accepts nothing.
        env=stack.environment(),
    )
    assert status == 0 and "language: en-US" in profile.read_text(), screen


def test_a_serial_number_is_a_date_only_if_the_user_says_so(stack, profile, export):
    path = export("Due Date,Plan\n46450,Team\n")
    init(stack, path, columns="1", money="none")
    assert declarations(profile)["due_date"].startswith("string")
    profile.unlink()
    assert "March 4, 2027" in init(stack, path, columns="1", type="Due Date=date").stdout


def filter_of(profile):
    return re.findall(r"^    - \{column: (.*)\}$", profile.read_text(), re.M)


def test_paid_invoices_get_no_email(stack, profile, export):
    """Enter cannot skip the question, and a script must answer it, too."""
    path = export("No,Status,Balance\n1,Open,42.50\n2,Paid,0.00\n3,Credit,-5.00\n")
    answers = {"id": "1", "columns": "3", "currency": "USD"}
    done = init(stack, path, check=False, **answers)
    assert done.returncode == 64 and not profile.exists()
    golden(done.stderr)

    start = ["", "Remind them.", "1", "", "none", "3", "", "en-US", "USD"]
    status, screen = converse(stack, path, *start, "", "3", "", "", "")
    assert status == 0 and "keeps 1 of 3 rows" in screen and "rows for 1 email." in screen
    assert_sent(sent_by_next_command(stack, screen, 1), ["$42.50"], ["$0.00", "$5.00", "Open"])

    profile.unlink()
    assert "rows for 3 emails" in init(stack, path, keep="all", **answers).stdout
    assert "at_least" not in screen

    profile.unlink()
    golden(init(stack, path, keep="Status=Open,Paid", **answers).stdout.split("Wrote")[1])


def test_dates_on_both_sides_of_today_get_a_hint(stack, profile, export):
    path = export("No,Due Date,Issued\n1,2020-01-31,2020-01-01\n2,2099-01-31,2020-01-02\n")
    done = init(stack, path, id="1", columns="2 3")
    (line,) = re.findall(r"future dates.*input.filter: (.*)", done.stdout)
    assert line == "{column: Due Date, at_most: today - 1}"
    profile.write_text(profile.read_text().replace("\ninput:\n", f"\ninput:\n  filter: [{line}]\n"))
    sent_by_next_command(stack, done.stdout, 1)


MEMBERS = """No,Member,Status,Balance,Opted Out,Left On,Region
1,Ann,Open,42.50,,,North
2,Bo,Paid,0.00,,,North
3,Cy,open,10.00,yes,,South
4,Di,"Overdue, final",7.00,no,,South
5,Ed,Open,,no,,South
6,Flo,Open,-5.00,no,,North
7,Gus,Open,8.00,no,2026-05-01,North
"""


def test_several_conditions_and_a_new_value_next_month(stack, profile, export):
    path = export(MEMBERS)
    start = ["", "Remind them.", "1", "batch", "none", "2 4", "", "en-US", "USD"]
    nothing = ["3 4", "Paid", "positive negative", "positive"]
    kept = ["3-6", "open overdue, final", "", "no, empty", "empty"]
    status, screen = converse(stack, path, *start, *nothing, *kept, "", "")
    assert status == 0
    golden(screen)
    golden(text := profile.read_text())
    assert_sent(
        sent_by_next_command(stack, screen, 2), ["$42.50", "$7.00"], ["Overdue, final", "$10.00"]
    )
    export(MEMBERS + "8,Hal,Disputed,9.00,no,,North\n9,Ida,Open,6.00,by phone,,North\n")
    assert_sent(sent_by_next_command(stack, screen, 2), [], ["$9.00", "$6.00"])

    profile.unlink()
    keep = ["Status=Open,Overdue, final", "4=positive", "Opted Out=no,empty", "Left On=empty"]
    answers = {"task": "Remind them.", "id": "1", "columns": "2 4", "currency": "USD"}
    init(stack, export(MEMBERS), once_per="monthly", keep=keep, **answers)
    assert profile.read_text() == text


def test_a_script_is_told_what_was_assumed(stack, profile, export):
    golden(init(stack, export(MEMBERS), id="1", columns="2").stdout)
    assert "campaign: starter " in profile.read_text()
    assert filter_of(profile) == ["Opted Out, none_of: [yes], opt_out: true"]
    assert "once_per: campaign " in profile.read_text()


@pytest.mark.parametrize(
    "keep, conditions, n_kept",
    [
        ("Balance=positive,zero", ["Balance, empty: false", "Balance, at_least: 0"], 5),
        ("Balance=negative", ["Balance, empty: false", "Balance, at_most: -0.01"], 1),
        ("Balance=zero,empty", ['Balance, one_of: [0, ""]'], 2),
        ("Member Card=filled", ["Member Card, empty: false"], 5),
        ("Member Card=empty", ["Member Card, empty: true"], 2),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_each_choice_keeps_the_rows_that_it_counted(
    stack, profile, export, keep, conditions, n_kept
):
    path = export(MEMBERS.replace("Opted Out", "Member Card"))
    done = init(stack, path, id="1", columns="2", keep=keep)
    assert filter_of(profile) == conditions and f"keeps {n_kept} of 7 rows" in done.stdout
    sent_by_next_command(stack, done.stdout, n_kept)


def test_an_order_is_kept_with_all_its_items(stack):
    answers = {"id": "Name", "columns": "Lineitem name", "group": "yes"}
    done = init(stack, EXPORTS / "shop-orders.csv", keep="Financial Status=paid", **answers)
    assert "keeps 3 of 4 rows, for 2 emails" in done.stdout
    assert_sent(sent_by_next_command(stack, done.stdout, 2), ["Cups, set of 4"], ["Samovar"])


def test_a_json_array_is_an_export(stack, export):
    rows = [{"id": n, "plan": f"Plan {n}", "user": {"active": n != 2}} for n in range(3)]
    done = init(
        stack, export(json.dumps(rows, indent=2)), id="id", columns="plan", keep="user.active=true"
    )
    assert_sent(sent_by_next_command(stack, done.stdout, 2), ["Plan 0", "Plan 1"], ["Plan 2"])


def test_equal_rows_without_an_id_are_one_email(stack, export):
    done = init(stack, export("Plan,Seat\nTeam,a\nSolo,b\nTeam,c\n"), columns="Plan")
    assert "rows for 2 emails" in done.stdout


def test_a_row_is_shown_again_after_each_correction(stack, profile, export):
    """The zone is asked once, and the currency only when a column becomes an amount."""
    path = export(
        "Ref,Student,Tutor,Email,Appointment,Lesson Rate\n"
        "A-1,Ann Baker,Kim Park,abaker@example.com,2027-01-12T14:30:00-05:00,45.50\n"
    )
    start = ["", "Remind them.", "1", "", "", "2 3 5 6", "", "en-US", "", "America/New_York", ""]
    status, screen = converse(
        stack, path, *start, "Tutor name", "6 money", "USD", "5 date", "5 datetime", "", "", "no"
    )
    assert status == 0
    golden(screen)
    types = {name: text.split(",")[0] for name, text in declarations(profile).items()}
    assert types["student"] == types["tutor"] == "name"
    assert_sent(sent_by_next_command(stack, screen, 1), ["January 12, 2027 at 2:30", "$45.50"])


@pytest.mark.parametrize(
    "cell, answers, shown",
    [
        ("2027-03-04 23:30", {"times": "none"}, "date March 4, 2027"),
        ("2027-03-04 23:30", {"type": "1=date"}, "date March 4, 2027"),
        ("1805112000", {"type": "1=date", "zone": "UTC"}, "date March 15, 2027"),
        ("2027", {"type": "1=string"}, "string 2027"),
        ("120000", {"type": "1=number"}, "number 120,000"),
        ("0.25", {"type": "1=percent"}, "percent 25%"),
        ("Y", {"type": "1=boolean"}, "boolean true"),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_an_option_sets_a_type(stack, export, cell, answers, shown):
    done = init(stack, export(f"Value;x\n{cell};1\n"), columns="1", **answers)
    assert f"1 Value {shown}\n" in re.sub(" +", " ", done.stdout)


@pytest.mark.parametrize("kind, status", [(None, 0), ("1=string", 1)])
def test_a_name_may_be_turned_around(stack, export, tmp_path, kind, status):
    init(stack, export('Employee_Name,x\n"Baker, Ann",1\n'), columns="1", require="1", type=kind)
    job = {"id": "1", "variables": {"employee_name": "Baker, Ann"}}
    (tmp_path / "job.json").write_text(json.dumps(job))
    done = stack.draftmill(
        *["check", "text", "--profile", "starter", "--job", str(tmp_path / "job.json")],
        input=json.dumps(
            {"subject": "Your review", "body": "Dear Ann Baker, thank you for your work."}
        ),
        check=False,
    )
    assert done.returncode == status, done.stdout + done.stderr


def test_a_bad_name_and_a_personal_id_are_reported(stack, profile, export):
    path = export("Email,Name\na@example.com,Ann\nb@example.com,Bo\nc@example.com,bit.ly/pay\n")
    done = init(stack, path, id="Email", to="Email", columns="Name")
    assert declarations(profile)["name"].startswith("name")
    golden("\n".join(done.stdout.splitlines()[-5:-2]))
    sent_by_next_command(stack, done.stdout, 2, n_invalid=1)


def test_an_address_column_with_few_values_is_pointed_out(stack, profile, export):
    rows = [
        f"{i},Firm {i},{'Owner' if i % 2 else 'owner'}{i % 40}@example.com\n" for i in range(99)
    ]
    path = export("No,Company,Account Owner Email\n" + "".join(rows))
    done = init(stack, path, id="No", to="Account Owner Email", columns="Company")
    golden("\n".join(done.stdout.splitlines()[-4:-2]))


def test_a_column_that_must_appear_is_not_optional(stack, profile, export):
    path = export("Customer,Plan\nDana,Team\nLee,#N/A\nSam,Pro\n")
    done = init(stack, path, columns="1 2", require="Plan")
    assert declarations(profile)["plan"] == "string, from: Plan"
    golden("\n".join(done.stdout.splitlines()[-4:-2]))
    sent_by_next_command(stack, done.stdout, 2, n_invalid=1)


def test_any_heading_becomes_a_valid_name(stack, profile, export):
    headings = [
        "id",
        "Subject",
        "subject!",
        "Tags [old]",
        "a.b",
        "a",
        "{{x}}",
        "#",
        "null",
        'Say ""hi"": \\',
        "2027",
        "Total",
        "Total",
    ]
    values = [f"value-{letter}" for letter in "abcdefghijklm"]
    path = export(",".join(f'"{heading}"' for heading in headings) + "\n" + ",".join(values) + "\n")
    done = init(stack, path, task='Say: "hi" # \\ {now}', columns="1-13", require="1-13")
    assert_sent(sent_by_next_command(stack, done.stdout, 1), [*values, 'Say: "hi" # \\ {now}'])


def test_the_last_rows_of_a_long_file_count(stack, profile, export):
    rows = "".join(f"A-{i},a{i}@example.com,Tea,Team\n" for i in range(4000))
    path = export(
        f"Order,To,Item,Plan\n{rows}B-1,b@example.com;"
        " c@example.com,Tea,\nA-0,a0@example.com,Cups,Team\n"
    )
    assert "--group:" in init(stack, path, id="1", to="2", columns="3 4", check=False).stderr
    init(stack, path, id="1", to="2", columns="3 4", group="yes")
    assert declarations(profile) == {
        "item": "string, from: Item",
        "plan": "string, from: Plan, optional: true",
        "email": "list, items: {type: email}, from: To, private: true",
    }


def test_ids_that_do_not_fit_in_memory_are_counted_in_several_passes(stack, export):
    widest = json.dumps({"order": 0, **{f"k{i}": 1 for i in range(999)}})
    path = export(widest + "".join(f'\n{{"order": {i % 30_000}}}' for i in range(35_000)))
    assert "30,000" in init(stack, path, id="order", columns="order", group="yes").stdout


def test_the_models_are_those_with_an_api_key(stack, profile):
    init(
        stack,
        EXPORTS / "psql.csv",
        columns="2",
        env={"OPENAI_API_KEY": "", "ANTHROPIC_API_KEY": "test-key"},
    )
    assert "{generator: drafting-anthropic, critic: critiquing-anthropic}" in profile.read_text()


@pytest.mark.parametrize(
    "words, status",
    [
        ("customer-email --from psql.csv", 64),
        ("../up --from psql.csv", 64),
        ("new", 64),
        ("new --from -", 64),
        ("new --from none.csv", 65),
        ("new --from psql.csv", 64),
        ("new --from excel-de.csv", 64),
        ("new --from psql.csv --task Hi --id 1 --to 2", 64),
        ("new --from psql.csv --task Hi --id 1 --to 3 --columns 2 --require 4", 64),
        *[
            (f"new --from psql.csv --task Hi --id 1 --to 3 --columns 2 --language en {last}", 64)
            for last in ("--keep 2", "--keep 2=Nobody", "--type 2=money", "--type 2=text")
        ],
        ("new --from invoice-lines.csv --task Hi --id 1 --to 3 --columns 2 --group no", 64),
        (
            (
                "new --from crm.csv --task Hi --id none --to none --columns Price --language en"
                " --currency EUR"
            ),
            64,
        ),
    ],
)
def test_an_error_writes_nothing(stack, words, status):
    folder = pathlib.Path(stack.folder, "config")
    before = {path: path.read_bytes() for path in folder.rglob("*.yaml")}
    done = stack.draftmill(
        "init", *re.sub(r"\S+\.csv", rf"{EXPORTS}/\g<0>", words).split(), input="", check=False
    )
    assert done.returncode == status
    golden(done.stderr)
    assert {path: path.read_bytes() for path in folder.rglob("*.yaml")} == before
