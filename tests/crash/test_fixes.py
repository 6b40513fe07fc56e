"""Random fixes of a held batch: one at a time against a model of the rules, and then all at once
against reviews, a release and kills."""

import concurrent.futures
import dataclasses
import json
import random
import subprocess
import threading
import time

import pytest
import reviews
import verify
from crashes import n_left
from emails import FROM
from fixes import DIED, Month, letter
from invoices import AGAIN, UNFINISHED, decide, mailing_stack
from jobs import send
from seeds import seeded
from stack import COMMAND, PATIENCE_S, ROOT, wait_until

N_IDS, N_EVENTS, N_RACERS = 8, 40, 70
PHRASE = "is ready"  # in the emails to new customers; the simulated refiner can reword it
FORBID = {"name": "wording", "type": "forbidden", "terms": [PHRASE]}
SENT = ("changes_requested", "sent_to_review")


def wait_idle(stack):
    wait_until(
        lambda: not stack.sql(UNFINISHED, ["%"])
        and not stack.sql("SELECT FROM draftmill.open_review WHERE state <> 'open'")
        and not n_left(stack)
    )


def what_shows(profile, row):
    """What an approval must cover. The footer is no part of that."""
    shown = row | {"subject": profile["template"]["subject"], "send": profile["send"]}
    if "{{tier}}" in profile["template"]["body"]:
        shown["printed"] = "tier"
    if row["tier"] == "gold" and profile["stakes_rules"]:
        shown["stakes"] = "gold"
    return shown


class Fixer:
    """Changes the profile and the rows at random."""

    def __init__(self, stack, name, rng):
        self.m, self.rng, self.n_changes = Month(stack, name), rng, 0
        self.subject, self.footer, self.prints_tier = "Your plan", "Acme", False
        addresses = {key: {"type": "email", "private": True} for key in ("email", "billing")}
        self.m.change(variables=self.m.profile["variables"] | addresses, template=self.template())
        self.checks, self.rules = self.m.profile["checks"], self.m.profile["stakes_rules"]
        self.rows = {
            f"{name}{i}": letter(
                f"{name}{i}", phrase=i % 2, review=i < N_IDS - 2, billing="a@example.org"
            )
            for i in range(N_IDS)
        }
        for i in (0, 1, N_IDS - 1):
            self.rows[f"{name}{i}"]["variables"]["note"] = DIED

    def template(self):
        footer = self.footer + "\nTier: {{tier}}" * self.prints_tier
        return {"subject": self.subject, "body": "{{body}}\n\nYour account: {{portal}}\n" + footer}

    def change_profile(self):
        self.n_changes += 1
        word = "x" * self.n_changes
        kinds = ["phrase", "constraint", "stakes", "printed", "subject", "address"]
        what = self.rng.choice(kinds + ["footer"] * 3)
        self.prints_tier ^= what == "printed"
        if what == "footer":
            self.footer = f"Acme {word}"
        elif what == "subject":
            self.subject = f"Your plan {word}"
        elif what == "address" and "send" in self.m.profile:
            key = self.rng.choice(["from", "to", "reply_to"])
            self.m.change(send=self.m.profile["send"] | {key: f"{word}@acme.example"})
        elif what == "phrase":
            self.m.change(checks=self.checks + [FORBID] * (FORBID not in self.m.profile["checks"]))
        elif what == "constraint":
            self.m.add_constraint("Be brief" + "!" * self.n_changes)
        elif what == "stakes":
            self.m.change(stakes_rules=[] if self.m.profile["stakes_rules"] else self.rules)
        # The unused variable makes it a new version, even if this undoes an earlier change.
        unused = {f"unused{self.n_changes}": {"type": "string", "optional": True}}
        self.m.change(template=self.template(), variables=self.m.profile["variables"] | unused)

    def change_row(self, id):
        self.n_changes += 1
        word, variables = "x" * self.n_changes, self.rows[id]["variables"]
        changes = {
            "portal": f"https://example.com/{word}",
            "email": f"{word}@example.org",
            "billing": f"{word}@example.org",
            "note": self.rng.choice([f"Met at {word}.", f"{DIED} Ask {word}."]),
            "tier": "basic" if variables["tier"] == "gold" else "gold",
        }
        name = self.rng.choice(list(changes))
        variables[name] = changes[name]


@dataclasses.dataclass
class Text:
    """What the rules remember of an id. This knows nothing of how draftmill stores it."""

    row: dict = None
    profile: dict = None
    state: str = None
    has_phrase: bool = False
    is_judged: bool = False
    is_edited: bool = False
    has_postscript: bool = False  # the edit's words, which the simulator's rewrite drops
    is_outdated: bool = False  # the edit waits in review, because its row has changed
    is_approved: bool = False
    seen: dict = None  # by whoever approved it; see what_shows()
    n_new_footers: int = 0  # since its approval
    was_seen: bool = False
    was_sent: bool = False
    referral: str = None

    def revise(self, profile, row, how):
        """Returns the roles that are called, and whether the text must stay as it is."""
        old_profile, before = self.profile or profile, self.row or {"note": 0}
        is_new_data = before.get("note") != row.get("note")
        is_new_rule = old_profile["constraints"] != profile["constraints"]
        self.row, self.profile = dict(row), profile
        self.is_approved &= what_shows(profile, row).items() <= (self.seen or {}).items()
        self.is_approved &= how == "rerun" or profile == old_profile
        self.n_new_footers += profile["template"] != old_profile["template"]
        self.is_judged &= not is_new_data and not is_new_rule
        if how == "from_scratch":
            self.is_edited = self.has_postscript = self.is_approved = self.was_seen = False
        is_written = how == "from_scratch" or (is_new_data and not self.is_edited)
        self.is_outdated = self.is_edited and (self.is_outdated or is_new_data)
        if is_written:
            self.referral = row["note"] if DIED in row.get("note", "") else None
        needs_person = "sent" if self.was_sent else "needs_approval" if self.was_seen else None
        needs_person = "referred" if self.referral else needs_person

        roles = []
        if is_written:
            roles, self.has_phrase = ["generator", "critic"], row["segment"] == "new"
            if self.referral:
                self.state, self.is_judged = "referred", False
                return ["generator"], False
        elif self.is_outdated or (how == "row" and self.state != "held"):
            self.state = needs_person or self.state
            return [], True
        elif is_new_rule or not (self.is_judged or needs_person):
            roles = ["critic"]
        if self.has_phrase and FORBID in profile["checks"]:
            roles = [*{*roles, "refiner", "critic"}]
            self.has_phrase = self.is_approved = False
        self.is_judged |= bool(roles)
        is_high = row["tier"] == "gold" and profile["stakes_rules"]
        self.state = needs_person or ("high_stakes" if is_high else "held")
        if self.is_approved:
            self.state = "held"
        return roles, set(roles) <= {"critic"}


class Story(Fixer):
    def __init__(self, stack, rng):
        super().__init__(stack, "story", rng)
        self.m.change(send={"from": FROM, "to": "{{email}}"})
        self.texts = {id: Text() for id in self.rows}
        self.absent, self.effects = set(), {}
        self.versions = {}  # the profiles that jobs have had, by their hashes

    def submit(self, changed):
        present = [row for id, row in self.rows.items() if id not in self.absent]
        self.m.send(*present, options=["--complete"])
        self.revise(changed - self.absent, "row")

    def revise(self, ids, how):
        for id in ids:
            self.effects[id] = self.texts[id].revise(
                self.m.profile, self.rows[id]["variables"], how
            )

    def some(self, ids, share):
        return {id for id in sorted(ids) if self.rng.random() < share}

    def correct(self):
        was_absent, changed = self.absent, self.some(self.rows, 0.4)
        if self.rng.random() < 0.3:
            self.change_profile()
        self.absent = self.some(list(self.rows)[1:], 0.15)
        for id in sorted(changed - self.absent - was_absent):
            self.change_row(id)
        self.submit(changed | was_absent)

    def produce(self):
        """Repeats jobs that a person has seen as higher revisions, under any profile version."""
        shas, revisions = self.shas(), self.m.current("revision")
        seen = {id for id, text in self.texts.items() if text.was_seen}
        for id in sorted(self.some(seen - self.absent, 0.5)):
            sha = self.rng.choice([shas[id], self.rng.choice(list(self.versions))])
            revisions[id] += 1
            own = dict(profile="story", source="story", batch="story", profile_version=sha)
            send(self.m.stack, self.rows[id] | own | {"revision": revisions[id]})
            self.effects[id] = self.texts[id].revise(self.versions[sha], self.texts[id].row, "row")
        wait_until(lambda: self.m.current("revision") == revisions)

    def shas(self):
        return self.m.current(
            "(SELECT encode(profile_sha, 'hex') FROM draftmill.job WHERE job_no = s.job_no)"
        )

    def approvals(self):
        """Returns for each approved output how many reruns have changed its fixed text."""
        found = self.m.current(
            "(SELECT coalesce(cardinality(fixed_text_reruns), 0) FROM draftmill.v_approval"
            " LEFT JOIN draftmill.v_kept USING (job_no, approval_no) WHERE job_no = s.job_no)"
        )
        return {id: n for id, n in found.items() if n is not None and id not in self.absent}

    def rerun(self):
        n_before = {id: text.n_new_footers for id, text in self.texts.items()}
        how = self.rng.choices(["rerun", "from_scratch"], [7, 1])[0]
        self.change_profile()
        counts = self.m.rerun(*["--from-scratch"] * (how == "from_scratch"))
        self.revise(set(self.rows) - self.absent, how)
        assert counts.get("unchanged", 0) == sum(not roles for roles, _ in self.effects.values())
        assert counts.get("approved_changed", 0) == sum(
            text.is_approved and text.n_new_footers > n_before[id]
            for id, text in self.texts.items()
        )

    def review(self):
        for id in sorted(self.some(set(self.rows) - self.absent, 0.5)):
            text = self.texts[id]
            if text.state == "held" or (text.has_phrase and FORBID in text.profile["checks"]):
                continue
            verdict = self.rng.choice(["approve", "edit"] + ["revise"] * (not text.was_sent))
            text.is_outdated = False
            if verdict == "revise":
                decide(self.m.stack, id, "revise", reviewer="Ana", note="Be warmer.")
                text.was_sent, text.state, text.has_postscript = True, "sent", False
                self.effects[id] = ["refiner", "critic"], False
                continue
            getattr(self.m, verdict)(id)
            text.is_approved, text.was_seen, text.was_sent, text.state = True, True, False, "held"
            text.referral, text.seen = None, what_shows(text.profile, text.row)
            text.n_new_footers = 0
            if verdict == "edit":
                text.is_edited = text.has_postscript = True
            self.effects[id] = [], verdict == "approve"


@pytest.mark.weekly  # a soak of rules that other tests show by example
def test_random_fixes_do_what_the_rules_say():
    with mailing_stack() as stack:
        story, last_texts = Story(stack, seeded()), {}
        worker = stack.start_worker()
        events = story.rng.choices(
            [story.correct, story.produce, story.rerun, story.review], [2, 2, 3, 4], k=N_EVENTS
        )
        for event in [lambda: story.submit(set(story.rows)), *events]:
            story.effects, n_calls = {}, len(stack.model.ledger())
            event()
            wait_idle(stack)
            print(event.__name__, story.effects, story.texts)
            calls = [(c["reference"][2:], c["role"]) for c in stack.model.ledger()[n_calls:]]
            assert sorted(calls) == sorted(
                (id, role) for id, (roles, _) in story.effects.items() for role in roles
            )
            assert {id: "sent" if s in SENT else s for id, s in story.m.states().items()} == {
                id: "canceled" if id in story.absent else text.state
                for id, text in story.texts.items()
            }
            assert story.approvals() == {
                id: text.n_new_footers
                for id, text in story.texts.items()
                if text.is_approved and id not in story.absent
            }
            for id, sha in sorted(story.shas().items()):
                story.versions[sha] = story.texts[id].profile
            assert story.m.referrals() == {
                id: text.referral
                for id, text in story.texts.items()
                if text.referral and id not in story.absent
            }
            for id, text in story.m.texts().items():
                if id not in story.absent:
                    assert text == last_texts.get(id) or not story.effects.get(id, (0, True))[1]
                    assert (PHRASE in text) == story.texts[id].has_phrase
                    assert ("Ana will" in text) == story.texts[id].has_postscript
                    last_texts[id] = text
        assert worker.terminate() == 0


class Race(Fixer):
    def __init__(self, stack, rng):
        super().__init__(stack, "race", rng)
        self.stack, self.lock = stack, threading.Lock()

    def run(self, rng, *words, input=""):
        """Runs a command, and kills it one time in four."""
        child = subprocess.Popen(
            [COMMAND, *words],
            cwd=ROOT,
            env=self.stack.environment(),
            text=True,
            **dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE),
        )
        killer = threading.Timer(
            rng.uniform(0, 0.6) if rng.random() < 0.25 else PATIENCE_S, child.kill
        )
        killer.start()
        errors = child.communicate(input)[1]
        killer.cancel()
        assert child.returncode in (0, 65, 75, -9), f"{words}: {child.returncode}\n{errors}"

    def rerun(self, rng):
        with self.lock:
            self.change_profile()
        self.run(rng, "rerun", "--batch", "race", "--started")

    def correct(self, rng):
        with self.lock:
            self.change_row(rng.choice(list(self.rows)))
            lines = "\n".join(map(json.dumps, self.rows.values()))
        self.run(rng, "submit", "--profile", "race", "--batch", "race", "-", input=lines)

    def review(self, rng):
        for row in self.stack.sql(
            "SELECT job_no, draft_sha256, text, fields FROM draftmill.v_review"
        ):
            review, edit = reviews.Review(*row), {"fields": {"body": f"{row[2]} Ana agrees."}}
            if rng.random() < 0.5:
                verdict, more = rng.choice([("approve", {}), ("edit", edit)])
                reviews.decide(self.stack, review, verdict, **more)

    def release(self, rng):
        """It is refused if a rerun has come first and has not ended."""
        done = self.m.run("batch", "release", "race", status=None)
        is_refused = done.returncode == AGAIN and "is being rerun" in done.stderr
        assert done.returncode == 0 or is_refused, done.stderr

    def act(self, seed, action=None):
        rng = random.Random(seed)
        time.sleep(rng.uniform(0, 0.5))
        (action or rng.choice([self.rerun, self.correct, self.review, self.review]))(rng)


def test_no_race_releases_a_text_under_the_approval_of_another():
    rng = seeded()
    with mailing_stack() as stack, concurrent.futures.ThreadPoolExecutor(4) as pool:
        race, worker = Race(stack, rng), stack.start_worker()
        race.m.send(*race.rows.values())
        wait_idle(stack)
        actions = [pool.submit(race.act, rng.random()) for _ in range(N_RACERS)]
        for i in sorted(rng.sample(range(N_RACERS), 2)):
            actions[i].result()
            worker.kill()
            stack.bury(worker)
            worker = stack.start_worker()
        for action in actions:
            action.result()
        race.m.send(*race.rows.values())  # completes an interrupted submission
        wait_idle(stack)
        race.review(rng)
        last = [race.rerun, race.review, race.release]
        list(pool.map(race.act, [rng.random() for _ in last], last))
        wait_idle(stack)
        assert worker.terminate() == 0

        approved = stack.sql("""SELECT id, coalesce(p.body, d.body), draftmill.variables_of(payload)
            FROM draftmill.review_end JOIN draftmill.decision p USING (job_no, n)
            JOIN draftmill.job USING (job_no) JOIN draftmill.outcome USING (job_no)
            JOIN draftmill.draft d USING (job_no, draft_no)""")
        assert approved
        for id, event in race.m.release().items():
            given = event["variables"]
            covers = [
                text == event["fields"]["body"].split("\n\nYour account:")[0] and then == given
                for its_id, text, then in approved
                if its_id == id
            ]
            assert any(covers) if covers else "reviewer" not in event, event
            assert given == race.rows[id]["variables"]
        verify.everything(stack, lost=True)
