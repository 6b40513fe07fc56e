"""A held batch of letters whose profile, data and texts get fixed. No worker runs by itself."""

import json
import pathlib

import yaml
from invoices import Mailing, decide, working
from jobs import drain, job
from reviews import review_of

PHRASE = "short guide"  # in the letters to new customers; the simulated refiner can reword it
REWORDED = "brief guide"
DIED = "She has passed away."  # as a note, it makes the simulated generator ask for a person
FORBID = {"name": "wording", "type": "forbidden", "terms": [PHRASE]}


def letter(id, scenario="clean", phrase=False, review=False, **variables):
    """Returns a job. With `phrase`, its text has PHRASE, and with `review` its stakes are high."""
    given = {
        "segment": "new" if phrase else "continuing",
        "email": f"{id}@example.com",
        "portal": f"https://example.com/portal/{id}",
        "tier": "gold" if review else "basic",
    }
    one = job(id, scenario, given | variables)
    del one["profile"]
    return one


def bare_letter(id, **keys):
    """Like letter(), without the task and the constraints that keep it from a standard text."""
    return {key: one for key, one in letter(id, **keys).items() if key in ("id", "variables")}


class Month(Mailing):
    """A profile and a batch of this name. Ids are unique to it if they begin with the name."""

    def write_profile(self, **keys):
        folder = pathlib.Path(self.stack.config).parent / "profiles"
        self.path = folder / f"{self.name}.yaml"
        self.profile = yaml.safe_load((folder / "customer-letter.yaml").read_text())
        self.profile["variables"] |= {
            "portal": {"type": "url", "private": True},
            "tier": {"type": "string", "private": True},
            "price": {"type": "money", "currency": "USD", "optional": True},
            "seats": {"type": "number", "optional": True},
        }
        self.profile["checks"][-1]["hosts"] = ["example.com"]
        self.change(
            campaign=self.name,
            hold=True,
            undo_seconds=0,
            template={"text": "{{text}}\n\nYour account: {{portal}}\nAcme Ltd"},
            stakes_rules=[{"variable": "tier", "one_of": ["gold"], "stakes": "high"}],
        )
        self.change(**keys)

    def change(self, **keys):
        self.profile = {key: one for key, one in (self.profile | keys).items() if one is not None}
        new = self.path.with_suffix(".new")
        new.write_text(
            yaml.safe_dump(self.profile, allow_unicode=True, sort_keys=False, width=1000)
        )
        new.rename(self.path)

    def set_footer(self, footer):
        self.change(template={"text": "{{text}}\n\nYour account: {{portal}}\n" + footer})

    def add_check(self, check):
        self.change(checks=[*self.profile["checks"], check])

    def add_constraint(self, constraint):
        self.change(constraints=[*self.profile["constraints"], constraint])

    def send(self, *jobs, options=()):
        lines = "\n".join(map(json.dumps, jobs))
        words = ["submit", "--profile", self.name, "--batch", self.name, "--json", *options, "-"]
        return json.loads(self.run(*words, input=lines).stdout)

    def rerun(self, *options):
        """Returns the counts that are not zero."""
        counts = json.loads(self.run("rerun", "--batch", self.name, "--json", *options).stdout)
        return {key: n for key, n in counts.items() if n and key not in ("batch", "on_hold")}

    def work(self):
        """Runs all jobs, and returns the calls as a sorted list of (id, role)."""
        n_before = len(self.stack.model.ledger())
        drain(self.stack)
        new = self.stack.model.ledger()[n_before:]
        return sorted((line["reference"].removeprefix("R-"), line["role"]) for line in new)

    def approve(self, id, **more):
        decide(self.stack, id, "approve", reviewer="Ana", **more)

    def edit(self, id, added="Ana will call you.", **more):
        review = review_of(self.stack, id)
        if review.fields:
            more["fields"] = review.fields | {"body": f"{review.fields['body']}\n\n{added}"}
        else:
            more["text"] = f"{review.text}\n\n{added}"
        decide(self.stack, id, "edit", reviewer="Ana", **more)

    def current(self, column):
        return dict(
            self.stack.sql(
                (
                    f"SELECT id, {column} FROM draftmill.v_job_status s LEFT JOIN LATERAL"
                    " draftmill.final_text(s.job_no) t ON true LEFT JOIN draftmill.output o"
                    " USING (job_no) WHERE batch = %s"
                ),
                [self.name],
            )
        )

    def states(self):
        """Returns `held`, `released` and so on for each id, but the reason of a review."""
        return self.current("CASE state WHEN 'needs_review' THEN reason ELSE state END")

    def referrals(self):
        """Returns the generator's reason for each open review that has one."""
        query = "SELECT id, referral FROM draftmill.v_review WHERE batch = %s AND referral <> ''"
        return dict(self.stack.sql(query, [self.name]))

    def texts(self):
        return self.current("t.body")

    def outputs(self):
        return self.current("o.body")

    def numbers(self):
        return self.current("job_no")

    def release(self):
        """Releases the batch, and returns its `released` events by id."""
        with working(self.stack):
            self.run("batch", "release", self.name)
        events = [json.loads(record.value) for record in self.stack.consume("draftmill.results")]
        own = [one for one in events if "delivery_key" in one and one["job"]["batch"] == self.name]
        by_id = {one["job"]["id"]: one for one in own}
        assert len({one["delivery_key"] for one in own}) == len(by_id), "an id has two outputs"
        return by_id
