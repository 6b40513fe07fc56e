"""`draftmill init` writes a starter profile for a real export, and `try` then runs it unchanged."""
import datetime
import json
import os
import pathlib
import re
import shlex
import shutil
import subprocess
import tempfile
import zoneinfo

import pytest
from golden import golden, lines_with
from jobs import QUICK_MODEL, try_totals
from stack import DRAFTMILL, PATIENCE_S, ROOT, Stack

EXPORTS = pathlib.Path(ROOT, "tests/data/exports")


@pytest.fixture(scope="module")
def stack():
    with Stack() as stack:
        shutil.copytree(f"{ROOT}/config", f"{stack.folder}/config")
        stack.config = f"{stack.folder}/config/draftmill.yaml"
        stack.start_model(prompts=f"{stack.folder}/prompts.jsonl", **QUICK_MODEL)
        yield stack


def profile_text(stack, name):
    return pathlib.Path(stack.folder, "config/profiles", f"{name}.yaml").read_text()


def declarations(stack, name):
    return dict(re.findall(r'^  "?([^#"\n]+?)"?: +\{type: (.*)\}$', profile_text(stack, name), re.M))


def todos(stack, name):
    return "".join(re.findall(r"^ *# TODO: .*\n(?: *#.*\n)*", profile_text(stack, name), re.M))


def run_next_command(stack, init, n_rows):
    """Runs the command that init printed, and returns what the models were sent."""
    log = pathlib.Path(stack.folder, "prompts.jsonl")
    n_before = len(log.read_text().splitlines())
    done = stack.draftmill(*shlex.split(init.stdout.splitlines()[-1])[1:], check=False)
    assert try_totals(done.stdout)[::3] == [n_rows, 0], done.stdout + done.stderr
    prompts = [json.loads(line) for line in log.read_text().splitlines()[n_before:]]
    return "\n".join(prompt["system"] + prompt["user"] for prompt in prompts).replace("\u00a0", " ")


def test_an_export_from_psql(stack):
    init = stack.draftmill("init", "reminders", "--from", f"{EXPORTS}/psql.csv")
    assert f"{stack.folder}/config/profiles/reminders.yaml" in init.stdout
    golden(init.stdout)
    assert declarations(stack, "reminders") == {
        "customer": "name",
        "email": "email, private: true",
        "invoice_no": "string",
        "amount_cents": "money, minor_units: true, currency_from: currency",
        "due_date": "date",
        "created_at": "datetime, zone: UTC",
        "pay_url": "url, private: true",
        "note": "string, optional: true"}
    for line in ("Pay: {{pay_url}}", "variables: [amount_cents, due_date]", "{type: grounding}"):
        assert line in profile_text(stack, "reminders")

    sent = run_next_command(stack, init, 3)
    for value in ("$1,249.00", "March 4, 2027", "118.500,50 €", "11. März 2027", "2027年3月18日"):
        assert value in sent
    assert "example.com" not in sent and "124900" not in sent


def test_an_export_from_german_excel(stack):
    init = stack.draftmill("init", "mahnung", "--from", f"{EXPORTS}/excel-de.csv",
                           "--delimiter", ";", "--encoding", "CP1252")
    assert declarations(stack, "mahnung") == {
        "Kundennummer": "string",
        "Name": "name",
        "Straße": "string, private: true",
        "PLZ": "string, private: true",
        "Telefon": "string, private: true",
        "Betrag": 'money, currency_from: Währung, format: "1.234,56"',
        "Fällig am": 'date, format: "d.M.yyyy"',
        "Rabatt": 'percent, format: "1.234,56", optional: true'}
    golden(init.stdout)
    assert re.search("^# TODO: .*\nlanguage: en-US", profile_text(stack, "mahnung"), re.M)
    sent = run_next_command(stack, init, 3)
    assert "€12,000.00" in sent and "April 1, 2027" in sent and "Lindenallee" not in sent


def test_times_are_shown_in_each_readers_zone(stack):
    init = stack.draftmill("init", "bookings", "--from", f"{EXPORTS}/bookings.csv")
    assert declarations(stack, "bookings") == {
        "bookingRef": "string",
        "guestName": "name",
        "contact": "string, private: true",
        "startsAt": "datetime, zone_from: timeZone",
        "durationMinutes": "number",
        "deposit": "money, currency: EUR",
        "periodEnd": "datetime, zone_from: timeZone",
        "Manage Link": "url, private: true, optional: true"}
    sent = run_next_command(stack, init, 4)
    assert "€59.97" in sent and "€1,234.50" in sent
    assert "555" not in re.sub(r"\b[0-9a-f]{12}\b", "NONCE", sent)
    for row in (EXPORTS / "bookings.csv").read_text().splitlines()[1:]:
        instant, zone = row.split(",")[3:5]
        local = datetime.datetime.fromisoformat(instant).astimezone(zoneinfo.ZoneInfo(zone))
        assert f"{local:%A, %B %-d, %Y at %-I:%M %p}" in sent


def test_nothing_ambiguous_is_guessed(stack):
    init = stack.draftmill("init", "crm", "--from", f"{EXPORTS}/crm.csv")
    undecided = ("Renewal", "Last Call", "Price", "Discount %")
    assert declarations(stack, "crm") == {
        "First Name": "name", "Product Name": "string", "Signed": "date, format: M/d/yyyy",
        "Weight": 'number, format: "1,234.56"', "Seats": "number", **dict.fromkeys(undecided, "string")}
    golden(init.stdout)
    golden(todos(stack, "crm"))
    assert "04/03/2027" in run_next_command(stack, init, 2)


@pytest.mark.parametrize("name, rows, declared", [
    ("other-column", "km;preis\n45.000;1.100,50 €\n", 'number, format: "1.234,56"'),
    ("own-column", "km;preis\n1.249;1,50 €\n0.125;2,50 €\n", 'number, format: "1,234.56"'),
    ("no-evidence", "km\n45.000\n900\n", "string"),
    ("disagreement", "a;km;b\n1,5;45.000;1.5\n", "string"),
    ("percent", "km;b\n3.875%;1.5\n", 'percent, format: "1,234.56"'),
])
def test_a_number_with_two_readings_has_a_todo(stack, name, rows, declared):
    init = stack.draftmill("init", name, "--from", "-", "--format", "csv", "--delimiter", ";", input=rows)
    assert declarations(stack, name)["km"] == declared
    golden(lines_with(init.stdout, "  km: "))
    golden(todos(stack, name))


def test_a_json_number_has_one_reading(stack):
    init = stack.draftmill("init", "json", "--from", "-", "--format", "jsonl",
                           input='{"id": "1", "variables": {"Vorname": "Jörg", "kg": 1.249}}\n')
    assert declarations(stack, "json") == {"Vorname": "name", "kg": "number"} and "kg:" not in init.stdout


def test_an_export_with_a_key_a_language_notes_and_a_footer(stack, tmp_path):
    rows = "".join(f"P-{i},a{i}@example.com,de,{i + 13}/3/2027,bites,call first\n" for i in range(12))
    (tmp_path / "vet.csv").write_text(f"Patient No.,E-Mail,Lang,Due Date,Internal Notes,Remarks\n{rows}Total: 12,,,,,\n")
    init = stack.draftmill("init", "vet", "--from", f"{tmp_path}/vet.csv")
    assert "--map 'id=Patient No.'" in init.stdout and "--map language=Lang" in init.stdout
    golden(init.stdout)
    assert "optional" not in profile_text(stack, "vet")
    assert "private: true" in declarations(stack, "vet")["Internal Notes"]

    init.stdout = init.stdout.rstrip() + " --map 'id=Patient No.' --map language=Lang"
    sent = run_next_command(stack, init, 5)
    assert "P-0" in sent and "13. März 2027" in sent and "bites" not in sent


@pytest.mark.parametrize("name, last, is_id", [("repeat", "Ana,A-1", True), ("other", "Cy,A-1", False)])
def test_an_id_may_repeat_only_with_its_whole_row(stack, name, last, is_id):
    init = stack.draftmill("init", name, "--from", "-", "--format", "csv",
                           input=f"Name,Order No.\nAna,A-1\nBen,A-2\n{last}\nTotal: 3,\n")
    assert ("--map 'id=Order No.'" in init.stdout) == is_id
    golden(init.stdout)


def test_the_preview_finds_a_column_whose_name_has_spaces(stack):
    rows = "Item,New Date\nDesk,2027-01-14\n"
    stack.draftmill("init", "spaces", "--from", "-", "--format", "csv", input=rows)
    stack.create_database()
    done = stack.draftmill("submit", "--profile", "spaces", "--format", "csv", "--dry-run", "--preview",
                           "--json", "-", input=f"{rows}Lamp,TBD\n", check=False)
    (invalid,) = json.loads(done.stdout)["invalid_rows"]
    assert (invalid["column"], invalid["cell"]) == ("New Date", "TBD")


def test_doubtful_columns_are_pointed_out_in_any_language(stack):
    init = stack.draftmill("init", "gym", "--from", "-", "--format", "csv",
                           input="Plano,CPF,Obs.,E-mail\nAnual Plus,410.456.789-00,lesão no joelho,a@example.com\n"
                                 "Mensal Plus,528.113.907-41,,b@example.com\nAnual,307.662.148-05,,c@example.com\n")
    golden(init.stdout)


def test_a_currency_sign_makes_an_amount_whatever_the_column_is_called(stack):
    init = stack.draftmill("init", "rent", "--from", "-", "--format", "csv",
                           input="家賃,Deposit,社内メモ\n68000円,$900,a\n72500円,$950,b\n")
    assert declarations(stack, "rent") == {"家賃": "money, currency: JPY", "Deposit": "string",
                                           "社内メモ": "string, private: true"}
    golden(init.stdout)


def test_card_numbers_are_private(stack):
    stack.draftmill("init", "cards", "--from", "-", "--format", "csv",
                    input="card,parcel_no\n4111 1111 1111 1111,4111111111111112\n"
                          "378282246310005,378282246310006\n")
    assert declarations(stack, "cards") == {"card": "string, private: true", "parcel_no": "string"}


def test_a_few_bad_cells_are_named_and_do_not_change_the_type(stack):
    rows = "".join(f"a{i}@example.com,2027-03-04\n" for i in range(20))
    init = stack.draftmill("init", "dirty", "--from", "-", "--format", "csv",
                           input=f"to,due\n{rows}nobody-at-all,2027-02-30\n")
    assert declarations(stack, "dirty") == {"to": "email, private: true", "due": "date"}
    golden(init.stdout)
    assert "nobody-at-all" not in profile_text(stack, "dirty")


def test_the_models_are_those_with_an_api_key(stack):
    stack.draftmill("init", "claude", "--from", f"{EXPORTS}/psql.csv",
                    env={"OPENAI_API_KEY": "", "ANTHROPIC_API_KEY": "test-key"})
    assert "{generator: drafting-anthropic, critic: critiquing-anthropic}" in profile_text(stack, "claude")


@pytest.mark.parametrize("words, status", [
    (["customer-email", "--from", f"{EXPORTS}/psql.csv"], 64),
    (["../up", "--from", f"{EXPORTS}/psql.csv"], 64),
    (["new"], 64),
    (["new", "--from", "none.csv"], 65),
    (["new", "--from", f"{EXPORTS}/excel-de.csv"], 65),
])
def test_an_error_writes_nothing(stack, words, status):
    folder = pathlib.Path(stack.folder, "config")
    before = {path: path.read_bytes() for path in folder.rglob("*.yaml")}
    done = stack.draftmill("init", *words, check=False)
    assert done.returncode == status
    golden(done.stderr)
    assert {path: path.read_bytes() for path in folder.rglob("*.yaml")} == before


def test_the_first_batch_needs_no_root_and_no_writable_configuration(stack):
    """The program finds the settings of its source tree, from any directory."""
    with tempfile.TemporaryDirectory() as folder:
        top = pathlib.Path(folder)
        shutil.copytree(f"{ROOT}/config", top / "tree/config")
        for name, mode in ((".", 0o755), ("tree/build", 0o755), ("home", 0o777),
                           ("tree/config/profiles", 0o555)):
            (top / name).mkdir(exist_ok=True)
            (top / name).chmod(mode)
        program = shutil.copy(DRAFTMILL, top / "tree/build/draftmill")
        shutil.copy(EXPORTS / "psql.csv", top / "invoices.csv")
        env = stack.environment(HOME=f"{top}/home", XDG_CONFIG_HOME="")
        del env["DRAFTMILL_CONFIG"]

        def run(command, cwd):
            return subprocess.run([program, *command.split()], cwd=cwd, env=env, text=True,
                                  user=None if os.geteuid() else "nobody",
                                  capture_output=True, timeout=PATIENCE_S)

        done = run("init reminders --from invoices.csv", top)
        assert f"{top}/home/.config/draftmill/profiles/reminders.yaml" in done.stdout, done.stderr
        assert run("init reminders --from invoices.csv", top).returncode == 64
        done = run("try --profile reminders --first 5 ../invoices.csv", top / "home")
        assert try_totals(done.stdout)[::3] == [3, 0], done.stderr
