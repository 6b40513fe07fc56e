"""`once_per: change` keeps one output current for each id, in SQL and in a directory."""

import collections
import dataclasses
import json
import os

import pytest
import reviews
from emails import Emails
from golden import golden
from invoices import UNFINISHED, decide, mailing_stack, only, said
from jobs import n_left
from planted import sum_all
from seeds import seeded
from stack import BACKING_OFF, wait_until
from ui import WebUI, row_counts

MANIFEST = ".draftmill-manifest"
IO_ERROR, CONFIG_ERROR = 74, 78
PROFILE = {
    "task": "Describe the product.",
    "mode": "repair",
    "models": {"generator": "drafting"},
    "once_per": "change",
    "input": {"id": "sku"},
    "variables": {"material": {"type": "string"}, "maker": {"type": "string", "from": "sku"}},
    "data_subject": "maker",
    "template": {"text": "{{text}} {{material}}"},
    "stakes_rules": [{"variable": "material", "one_of": ["gold"], "stakes": "high"}],
    "limits": {"max_cost_usd": 0.4},
    "undo_seconds": 0,
}


@pytest.fixture(scope="module")
def stack():
    with mailing_stack() as stack:
        worker = stack.start_worker()
        yield stack
        assert worker.terminate() == 0


class Catalog(Emails):
    """Each output ends with its row's material. Gold needs a review."""

    def write_profile(self, **keys):
        super().write_profile()
        self.profile = PROFILE | {"campaign": self.name}
        self.change(**keys)
        self.n_nights = 0

    def export_rows(self, rows, options="", status=0, header="sku,material\n"):
        self.n_nights += 1
        lines = [f"{id},{material}\n" for id, material in rows.items()]
        return self.say(str(self.n_nights), lines, options, status, header)

    def night(self, rows, options="", **more):
        """Runs the rows as a new batch. Returns the counts of those that got a job."""
        counts = json.loads(self.export_rows(rows, f"--json {options}", **more).stdout)
        self.settle()
        return only(counts, "new", "updated", "replacing", "again")

    def settle(self):
        wait_until(
            lambda: not self.stack.sql(UNFINISHED, ["%"]) and not n_left(self.stack),
            every_s=BACKING_OFF,
        )
        reviews.wait_settled(self.stack)

    def select(self, columns, view):
        query = f"SELECT id, {columns} FROM draftmill.{view} WHERE source = %s"
        rows = self.stack.sql(query, [self.name], role="draftmill_reader")
        assert len(rows) == len(dict(rows))
        return dict(rows)

    def current(self):
        return {
            id: text.split()[-1] for id, text in self.select("text", "v_current_output").items()
        }

    def in_review(self):
        return set(self.select("job_no", "v_review JOIN draftmill.job USING (job_no, id)"))

    def files(self, folder, *words):
        """Exports the last night's outputs, and returns the material in each file."""
        words = words or ("--batch", self.batch(self.n_nights))
        self.notices = self.run("export", "--dir", folder, *words).stderr
        return {path.stem: path.read_text().split()[-1] for path in folder.glob("*.txt")}


def as_privacy(stack, *words):
    stack.draftmill(*words, "--database.conninfo", stack.conninfo_of("draftmill_privacy"))


def test_only_a_changed_row_is_paid_for(stack):
    m = Catalog(stack, "paid", once_per=None, data_subject=None)
    rows = dict(A="cotton", B="wool", C="silk")
    m.night(rows, "--today 2026-11-01")
    rows["B"] = "linen"
    printed = [said(m.export_rows(rows))]

    m.change(once_per="change")
    n_calls = len(stack.model.ledger())
    printed.append(said(m.export_rows(rows, "--today 2026-11-02")))
    m.settle()
    until = {"until": {"type": "date", "formula": "today + 7 days"}}
    m.change(task="Praise it.", language="en-GB", variables=PROFILE["variables"] | until)
    printed.append(said(m.export_rows(rows)))
    assert m.night(dict(A="jute"), "--today 2026-11-03") == {}  # It is cotton again today.
    assert "linen" in m.run("show", "B").stdout
    assert m.current() == rows and len(stack.model.ledger()) == n_calls + 1
    golden("\n\n".join(printed))


def test_a_changed_row_without_variables_is_written_again(stack):
    unused = dict.fromkeys(["input", "variables", "data_subject", "template", "stakes_rules"])
    m = Catalog(stack, "bare", **unused)
    for task, kind in ("Praise it.", "new"), ("Criticize it.", "updated"):
        words = "submit", "--profile", m.name, "--batch", m.batch(kind), "--json", "-"
        done = m.run(*words, input=json.dumps({"id": "A", "task": task}))
        assert json.loads(done.stdout)[kind] == 1
        m.settle()


def test_it_is_refused_with_send(stack):
    m = Emails(stack, "mailed", once_per="change")
    golden(m.say("1", [], status=CONFIG_ERROR).stderr)
    m.path.unlink()


def test_rows_and_messages_keep_their_own_revisions(stack):
    m = Catalog(stack, "numbered", input={"id": "sku", "revision": "version"})
    header = "sku,material,version\n"
    assert m.night(dict(N="wool,5"), header=header) == dict(new=1)
    assert m.night(dict(N="silk,3"), header=header) == {}
    assert m.night(dict(N="linen,7"), header=header) == dict(updated=1)

    message = dict(id="N", profile=m.name, revision=7, variables=dict(material="jute", maker="N"))
    ((message["profile_version"],),) = stack.sql(
        "SELECT encode(profile_sha, 'hex') FROM draftmill.profile WHERE name = %s", [m.name]
    )
    stack.produce("draftmill.jobs", json.dumps(message))
    wait_until(lambda: stack.sql("SELECT FROM draftmill.dead_letter WHERE reason = 'conflict'"))
    assert m.current() == dict(N="linen")


def test_profiles_without_a_campaign_do_not_replace_each_others_outputs(stack):
    assert Catalog(stack, "one", campaign=None).night(dict(S="wool")) == dict(new=1)
    assert Catalog(stack, "other", campaign=None).night(dict(S="silk")) == {}


def test_the_reviewer_sees_the_edit_that_a_new_output_would_replace(stack):
    m = Catalog(stack, "edited")
    m.night(dict(E="wool", F="wool"), "--hold")
    with WebUI(stack, operators=["olga"]) as ui:
        olga = ui.person("olga")
        page = olga.get(f"/job?no={m.select('job_no', 'v_job_status')['E']}")
        olga.follow(olga.post("/job/edit", page, verdict="edit", **{"field.text": "Handwoven."}))
        m.settle()
        m.run("batch", "release", m.batch(1))

        preview = olga.follow(olga.upload("sku,material\nE,silk\nF,wool\n", profile=m.name))
        assert row_counts(preview) == dict(updated=1, released=1)
        assert "1 skipped row" in preview.text_of(".options")
        assert m.night(dict(E="silk", F="wool"), "--again") == dict(updated=1, again=1)
        assert m.night(dict(E="jute")) == dict(replacing=1)
        assert m.in_review() == {"E"} and m.current()["E"] == "wool"
        page = ui.person("rita").get(f"/review/{reviews.review_of(stack, 'E').job_no}")
        assert page.text_of("#sent-by").startswith("Revision 1 was edited by olga")
        assert "Handwoven" in page.text
    decide(stack, "E", "reject")


def test_a_directory_loses_no_file_that_is_not_an_old_output(stack, tmp_path):
    m, rival = Catalog(stack, "files"), Catalog(stack, "rival")
    m.night(dict(mine="wool", gone="wool", shared="wool"))
    m.files(tmp_path)
    for name in ("mine", "gone"):
        (tmp_path / f"{name}.txt").write_text("handwritten")
    m.run("withdraw", "gone")
    for material in ("silk", "jute"):
        m.night(dict(mine=material))
        m.files(tmp_path)
        rival.night(dict(shared=material))
        rival.files(tmp_path)
    for one, ids in ((m, {"mine", "shared"}), (rival, {"shared"})):
        assert set(one.files(tmp_path / one.name, "--source", one.name, "--since-last=x")) == ids
    files = m.files(tmp_path, "--batch", m.batch(1))
    assert "Left out 1 output that a newer release has replaced." in m.notices
    assert sorted((name.split("~")[0], "~" in name, text) for name, text in files.items()) == [
        ("gone", False, "handwritten"),
        ("mine", False, "handwritten"),
        ("mine", True, "jute"),
        ("shared", False, "wool"),
        ("shared", True, "jute"),
    ]


def test_a_directory_survives_a_lost_manifest_and_an_interrupted_export(stack, tmp_path):
    m = Catalog(stack, "broken")
    m.night(dict(K="wool"))
    m.files(tmp_path)
    (tmp_path / MANIFEST).write_bytes(b"\0\xff\n../K.txt x 1 y\nK.txt 12")
    m.night(dict(K="silk"))
    assert m.files(tmp_path) == dict(K="silk")

    m.night(dict(K="jute"))
    (tmp_path / ".K.txt.part").mkdir()
    m.run("export", "--dir", tmp_path, "--batch", m.batch(3), status=IO_ERROR)
    (tmp_path / ".K.txt.part").rmdir()
    (tmp_path / ".K.txt.part").write_text("jute")
    m.run("withdraw", "K")
    assert "earlier revision" not in m.run("export", "--batch", m.batch(3), "--missing").stdout
    m.files(tmp_path)
    assert os.listdir(tmp_path) == []


def test_a_long_name_keeps_its_edit_and_a_new_format_replaces_the_old(stack, tmp_path):
    m = Catalog(stack, "renamed")
    m.night({"L": "wool", "L 2": "wool"})
    m.files(tmp_path)
    (edited,) = tmp_path.glob("L-2~*")
    edited.write_text("handwritten")
    assert m.files(tmp_path)[edited.stem] == "handwritten"
    assert f"{edited} is not updated" in m.notices

    m.change(format="markdown")
    m.night({"L": "silk", "L 2": "silk"})
    m.files(tmp_path)
    assert set(os.listdir(tmp_path)) == {MANIFEST, "L.md", f"{edited.stem}.md", edited.name}


@dataclasses.dataclass
class Product:
    """The rules for one id, without any knowledge of jobs or revisions."""

    written: str = None  # the material of the last draft
    day: int = 0  # the latest on which it was submitted
    current: str = None
    in_review: bool = False
    needs_person: bool = False
    is_erased: bool = False

    def submit(self, material, day):
        """Returns whether the row is paid for."""
        if self.is_erased or day < self.day:
            return False
        self.day = day
        if material == self.written:
            return False
        self.written = material
        self.in_review = self.needs_person or material == "gold"
        if not self.in_review:
            self.current = material
        return True

    def act(self, action):
        self.in_review = action == "withdraw_older"
        self.needs_person = action != "approve"
        self.is_erased = action == "erase"
        if action != "reject":
            self.current = self.written if action in ("approve", "edit") else None


def act_at_random(m, dice, id, product):
    if product.in_review:
        older = ["withdraw_older"] * 2 if product.current else []
        action = dice.choice(["approve", "edit", "reject", None, *older])
    else:
        action = product.current and dice.choice(["withdraw"] * 3 + ["erase"] + [None] * 20)
    if action == "erase":
        as_privacy(m.stack, "erase", "--data-subject", id)
    elif action == "withdraw":
        m.run("withdraw", id)
    elif action == "withdraw_older":
        m.run("withdraw", str(m.select("job_no", "v_current_output")[id]))
    elif action:
        decide(m.stack, id, action, **({"text": "Handwoven."} if action == "edit" else {}))
    if action:
        product.act(action)


@pytest.mark.weekly  # a soak of rules that other tests show by example
def test_random_nights_follow_the_rules(stack, tmp_path):
    dice, m = seeded(), Catalog(stack, "random")
    products, exports = collections.defaultdict(Product), [{}]
    window = ("--source", m.name, "--since-last", "nightly")
    for night in range(1, 11):
        changed = [f"p{n}" for n in dice.sample(range(30), 15)]
        exports.append(exports[-1] | {id: dice.choice(["wool", "silk", "gold"]) for id in changed})
        day = dice.randint(1, night) if dice.random() < 0.25 else night

        n_calls = len(stack.model.ledger())
        m.night(exports[day], f"--today 2026-11-{day:02}")
        n_paid = sum(products[id].submit(material, day) for id, material in exports[day].items())
        assert len(stack.model.ledger()) == n_calls + n_paid
        assert m.in_review() == {id for id, one in products.items() if one.in_review}

        for id, product in products.items():
            act_at_random(m, dice, id, product)
        m.settle()
        wanted = {id: one.current for id, one in products.items() if one.current}
        assert m.current() == m.files(tmp_path, *window) == wanted
    for id in m.in_review():
        decide(stack, id, "reject")


def test_after_prune_an_unchanged_row_is_still_free(stack, tmp_path):
    m = Catalog(stack, "pruned")
    rows = dict(same="wool", changed="wool", fixed="gold", erased="wool")
    m.night(rows)
    decide(stack, "fixed", "edit", text="Handwoven.")
    m.settle()
    m.files(tmp_path)
    sum_all(stack)
    as_privacy(stack, "prune", "--retention_days", "0")
    as_privacy(stack, "erase", "--data-subject", "erased")
    assert m.current() == {}
    assert m.select("is_withdrawn", "v_latest_release") == {id: id == "erased" for id in rows}

    assert m.night(rows | dict(changed="silk", fixed="silk", erased="silk")) == dict(updated=2)
    assert m.in_review() == {"fixed"}
    assert m.files(tmp_path) == dict(same="wool", changed="silk", fixed="gold")
