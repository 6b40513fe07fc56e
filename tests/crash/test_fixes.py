"""Random fixes of a held batch: one at a time against a model of the rules, and then all at once
against reviews, a release and kills."""
import concurrent.futures
import dataclasses
import json
import random
import subprocess
import threading
import time

import reviews
import verify
from crashes import n_left, seeded
from fixes import DIED, FORBID, PHRASE, Month, letter
from invoices import AGAIN, UNFINISHED, decide, mailing_stack
from stack import DRAFTMILL, PATIENCE_S, ROOT, wait_until

N_IDS, N_EVENTS, N_RACERS = 8, 30, 70
SENT = ("changes_requested", "sent_to_review")


def wait_idle(stack):
    wait_until(
        lambda: not stack.sql(UNFINISHED, ["%"])
        and not stack.sql("SELECT FROM draftmill.open_review WHERE state <> 'open'")
        and not n_left(stack)
    )


class Fixer:
    """Changes the profile and the rows at random."""

    def __init__(self, stack, name, rng):
        self.m, self.rng, self.n_changes = Month(stack, name), rng, 0
        self.prints_tier = False
        self.checks, self.rules = self.m.profile["checks"], self.m.profile["stakes_rules"]
        self.rows = {
            f"{name}{i}": letter(f"{name}{i}", phrase=i % 2, review=i < N_IDS - 2)
            for i in range(N_IDS)
        }
        for i in (0, 1, N_IDS - 1):
            self.rows[f"{name}{i}"]["variables"]["note"] = DIED

    def forbids(self):
        return FORBID in self.m.profile["checks"]

    def what_shows(self, row):
        """What an approval must cover: recipient, printed values and causes of high stakes."""
        names = ["email", "portal"] + ["tier"] * self.prints_tier
        is_high = row["tier"] == "gold" and self.m.profile["stakes_rules"]
        return {name: row[name] for name in names} | ({"stakes": "gold"} if is_high else {})

    def change_profile(self):
        self.n_changes += 1
        what = self.rng.choice(["footer", "phrase", "constraint", "stakes", "printed"])
        self.prints_tier ^= what == "printed"
        self.m.set_footer(f"Acme {'X' * self.n_changes}" + "\nTier: {{tier}}" * self.prints_tier)
        if what == "phrase":
            self.m.change(checks=self.checks + [FORBID] * (not self.forbids()))
        elif what == "constraint":
            self.m.add_constraint("Be brief" + "!" * self.n_changes)
        elif what == "stakes":
            self.m.change(stakes_rules=[] if self.m.profile["stakes_rules"] else self.rules)

    def change_row(self, id):
        self.n_changes += 1
        word, variables = "x" * self.n_changes, self.rows[id]["variables"]
        changes = {
            "portal": f"https://example.com/{word}",
            "email": f"{word}@example.org",
            "note": self.rng.choice([f"Met at {word}.", f"{DIED} Ask {word}."]),
            "tier": "basic" if variables["tier"] == "gold" else "gold",
        }
        name = self.rng.choice(list(changes))
        variables[name] = changes[name]


@dataclasses.dataclass
class Text:
    """What the rules remember of an id. This knows nothing of how draftmill stores it."""

    row: dict = None
    n_constraints: int = 0
    state: str = None
    has_phrase: bool = False
    is_judged: bool = False
    is_edited: bool = False
    has_postscript: bool = False  # the edit's words, which the simulator's rewrite drops
    is_outdated: bool = False  # the edit waits in review, because its row has changed
    is_approved: bool = False
    seen: dict = None  # by whoever approved it; see what_shows()
    was_seen: bool = False
    was_sent: bool = False
    referral: str = None

    def revise(self, fixer, row, how):
        """Returns the roles that are called, and whether the text must stay as it is."""
        profile, before = fixer.m.profile, self.row or {"note": 0}
        is_new_data = before.get("note") != row.get("note")
        is_new_rule = self.n_constraints != len(profile["constraints"])
        self.row, self.n_constraints = dict(row), len(profile["constraints"])
        seen, now = self.seen or {}, fixer.what_shows(row)
        self.is_approved &= not is_new_data and now.items() <= seen.items()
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
        if self.has_phrase and fixer.forbids():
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
        self.texts = {id: Text() for id in self.rows}
        self.absent, self.effects = set(), {}

    def submit(self, changed):
        present = [row for id, row in self.rows.items() if id not in self.absent]
        self.m.send(*present, options=["--complete"])
        self.revise(changed - self.absent, "row")

    def revise(self, ids, how):
        for id in ids:
            self.effects[id] = self.texts[id].revise(self, self.rows[id]["variables"], how)

    def some(self, ids, share):
        return {id for id in sorted(ids) if self.rng.random() < share}

    def correct(self):
        was_absent, changed = self.absent, self.some(self.rows, 0.4)
        self.absent = self.some(list(self.rows)[1:], 0.15)
        for id in sorted(changed - self.absent - was_absent):
            self.change_row(id)
        self.submit(changed | was_absent)

    def rerun(self):
        how = self.rng.choices(["rerun", "from_scratch"], [7, 1])[0]
        self.change_profile()
        counts = self.m.rerun(*["--from-scratch"] * (how == "from_scratch"))
        self.revise(set(self.rows) - self.absent, how)
        assert counts.get("unchanged", 0) == sum(not roles for roles, _ in self.effects.values())

    def review(self):
        for id in sorted(self.some(set(self.rows) - self.absent, 0.5)):
            text = self.texts[id]
            if text.state == "held" or (text.has_phrase and self.forbids()):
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
            text.referral, text.seen = None, self.what_shows(text.row)
            if verdict == "edit":
                text.is_edited = text.has_postscript = True
            self.effects[id] = [], verdict == "approve"


def test_random_fixes_do_what_the_rules_say():
    with mailing_stack() as stack:
        story, last_texts = Story(stack, seeded()), {}
        worker = stack.start_worker()
        events = story.rng.choices([story.correct, story.rerun, story.review], k=N_EVENTS)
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
            [DRAFTMILL, *words],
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
            review, edit = reviews.Review(*row), {"text": f"{row[2]} Ana agrees."}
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

        approved = stack.sql(
            """SELECT id, coalesce(p.body, d.body), draftmill.variables_of(payload)
            FROM draftmill.review_end JOIN draftmill.decision p USING (job_no, n)
            JOIN draftmill.job USING (job_no) JOIN draftmill.outcome USING (job_no)
            JOIN draftmill.draft d USING (job_no, draft_no)"""
        )
        assert approved
        for id, event in race.m.release().items():
            given = event["variables"]
            covers = [
                text == event["text"].split("\n\nYour account:")[0]
                and all(then.get(name) == given.get(name) for name in ("email", "note", "portal"))
                and (then["tier"] == given["tier"] or "Tier:" not in event["text"])
                for its_id, text, then in approved
                if its_id == id
            ]
            assert any(covers) if covers else "reviewer" not in event, event
            assert given == race.rows[id]["variables"]
        verify.everything(stack, lost=True)
