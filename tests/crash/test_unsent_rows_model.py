"""Random nightly exports while emails wait, against a model of the rules for unsent emails in
config/manual/sending.md. The model shares no code with draftmill."""

import collections
import dataclasses

from crashes import crash_stack
from exports import PAUSED, Export, invoice
from invoices import REFUSED, working
from relay import Relay
from seeds import seeded
from test_sending_model import BEHAVIORS, run_sender, stored

N_IDS, N_NIGHTS = 40, 8
EVENTS = {  # the cells that differ from the id's last row, and how often
    "same": ({}, 6),
    "unprinted": ({"owner": "south"}, 1),
    "reminded": ({"reminded": "yes"}, 1),
    "paid": ({"status": "paid"}, 2),
    "opted out": ({"opted_out": "x"}, 1),
    "unreadable": ({"opted_out": "#REF!"}, 1),
    "invalid": ({"amount": "many"}, 1),
    "absent": (None, 2),
}


@dataclasses.dataclass
class Email:
    batch: str
    row: dict
    state: str = "queued"
    is_confirmed: bool = False
    is_refused: bool = False
    is_owed: bool = False  # A row has stopped it, so a mark of sending does not count.

    @property
    def is_unsent(self):
        return self.state in ("queued", "failed")


class Model:
    def __init__(self):
        self.emails = collections.defaultdict(list)
        self.arrived = collections.Counter()

    def current(self):
        """Returns the last email of each id, unless that no longer counts."""
        last = {id: own[-1] for id, own in self.emails.items() if own}
        return {id: one for id, one in last.items() if one.state != "canceled"}

    def mass_drops(self, dropped):
        """Returns the ids whose emails wait, because their batch has lost nearly all its rows."""
        current, waiting = self.current(), set()
        for batch in {one.batch for one in current.values()}:
            own = {id for id, one in current.items() if one.batch == batch}
            gone = own & dropped
            has_queued = any(current[id].state == "queued" for id in gone)
            was_mass = any(current[id].is_confirmed and current[id].is_unsent for id in gone)
            if has_queued and len(gone) > 1 and len(gone) / len(own) >= (0.5 if was_mass else 0.9):
                waiting |= {id for id in gone if current[id].is_unsent}
        return waiting

    def submit(self, batch, events, rows, is_complete):
        """Returns the emails that newly wait for a person."""
        drops = {"paid", "absent"} if is_complete else {"paid"}
        waiting = self.mass_drops({id for id, event in events.items() if event in drops})
        current = self.current()
        for id, event in events.items():
            old, row = current.get(id), rows[id]
            is_valid = event in ("same", "unprinted")
            if old and old.is_unsent and id not in waiting:
                has_changed = (is_valid or event == "reminded") and old.row != row
                if has_changed or event in drops | {"opted out", "unreadable", "invalid"}:
                    old.state, old.is_owed = "canceled", True
                if event != "absent":
                    old.is_confirmed = False
            is_owed = event == "reminded" and self.emails[id] and self.emails[id][-1].is_owed
            last = self.emails[id] and self.emails[id][-1]
            is_refused = last and last.is_refused and last.row["email"] == row["email"]
            if (is_valid or is_owed) and not is_refused and id not in self.current():
                self.emails[id].append(Email(batch, row))
        return [current[id] for id in waiting if not current[id].is_confirmed]

    def cancel(self, batch):
        for own in self.emails.values():
            if own and own[-1].batch == batch:
                own[-1].is_owed = False
        for one in self.current().values():
            if one.batch == batch and one.is_unsent:
                one.state, one.is_refused = "canceled", False

    def send(self, behaviors):
        for id, one in self.current().items():
            if one.state == "queued":
                _, _, one.state, arrives = BEHAVIORS[behaviors[id]]
                one.is_refused = one.state == "failed"
                self.arrived += collections.Counter({one.row["email"]: arrives})


def next_events(dice, rows):
    """Changes some of the rows, and says what else happens to each tonight."""
    for id in rows:
        if dice.random() < 0.2:
            change = dice.choice([{"amount": "45"}, {"email": f"{id}-1@example.com"}, {}])
            rows[id] = invoice(id, to=f"{id}-0", opted_out="no") | change
    if dice.random() < 0.25:
        return {id: dice.choice(["paid", "absent"]) for id in rows} | {"n0": "same"}
    weights = [weight for _, weight in EVENTS.values()]
    return {id: dice.choices(list(EVENTS), weights)[0] for id in rows} | {"n0": "same"}


def answer(mails, model, dice, waiting):
    """A person resumes or cancels each batch that was paused."""
    for batch in sorted({one.batch for one in waiting}):
        verb = dice.choice(["resume", "resume", "cancel"])
        mails.run("batch", verb, mails.batch(batch))
        if verb == "cancel":
            model.cancel(batch)
    for one in waiting:
        one.is_confirmed = True


def test_rows_follow_the_model():
    dice, model = seeded(), Model()
    rows = {f"n{i}": invoice(f"n{i}", to=f"n{i}-0", opted_out="no") for i in range(N_IDS)}

    def compare():
        expected = {id: [one.state for one in own] for id, own in model.emails.items() if own}
        assert stored(stack)[0] == expected
        assert relay.counts() == model.arrived

    with crash_stack() as stack, Relay() as relay:
        mails = Export(stack, "reminders")
        with working(stack):
            for night in range(N_NIGHTS):
                events, is_complete = next_events(dice, rows), dice.random() < 0.7
                print(night, is_complete, events)
                export = [rows[id] | EVENTS[e][0] for id, e in events.items() if e != "absent"]
                waiting = model.submit(str(night), events, rows, is_complete)
                has_invalid = {"invalid", "unreadable"} & set(events.values())
                status = PAUSED if waiting else REFUSED if has_invalid else 0
                mails.submit(str(night), export, "--complete" * is_complete, status)
                compare()
                answer(mails, model, dice, waiting)
                chosen = dict(zip(rows, dice.choices(list(BEHAVIORS), [1, 2, 9, 1, 1], k=N_IDS)))
                run_sender(stack, relay, chosen)
                model.send(chosen)
                compare()
        stack.draftmill("verify")
