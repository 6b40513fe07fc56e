"""Holds, releases, reruns, withdrawals, cancels, resubmissions and exports race with each other,
while workers and the commands themselves are killed. A sender follows one rule: it sends whatever
has a delivery_key, in an event or in an export."""

import collections
import concurrent.futures
import datetime
import itertools
import json
import pathlib
import random
import subprocess
import threading
import time

import psycopg2
import reviews
import verify
from crashes import crash_stack, n_left
from jobs import job, send
from seeds import seeded
from stack import COMMAND, PATIENCE_S, ROOT, replace_in, wait_until

N_PHASES, N_FILES, N_ROWS, N_ACTIONS = 4, 3, 10, 45  # files and actions in each phase
ACTIONS = {
    "submit": 4,
    "cancel": 2,
    "rerun": 4,
    "withdraw": 6,
    "review": 4,
    "score": 3,
    "release": 2,
    "export": 4,
    "produce": 3,
}


class File:
    """Rows that move on to another batch whenever theirs is canceled."""

    def __init__(self, name):
        self.ids = [f"{name}-{i}" for i in range(N_ROWS)]
        self.names = (f"{name}.{i}" for i in itertools.count())
        self.batch = next(self.names)


class Race:
    def __init__(self, stack):
        self.stack, self.lock, self.pass_score = stack, threading.Lock(), 80
        self.may_be_released = set()  # the batches for which a release was at least attempted
        self.withdrawn = set()  # the ids whose withdrawal promised "never released"
        self.exported = []

    def run(self, rng, *words, input=""):
        """Runs a command, and kills it one time in four. Returns its output if it succeeded."""
        env = self.stack.environment(
            DRAFTMILL_DATABASE_CONNINFO=self.stack.conninfo_of("draftmill_operator")
        )
        child = subprocess.Popen(
            [COMMAND, *words],
            cwd=ROOT,
            env=env,
            text=True,
            stdin=subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
        )
        killer = threading.Timer(
            rng.uniform(0, 0.5) if rng.random() < 0.25 else PATIENCE_S, child.kill
        )
        killer.start()
        out, errors = child.communicate(input)
        killer.cancel()
        assert child.returncode in (0, 65, 75, -9), f"{words}: {child.returncode}\n{errors}"
        return out if child.returncode == 0 else None

    def submit(self, rng, file, may_expire=True):
        rows = [job(id, stakes="high" if i < 3 else "normal") for i, id in enumerate(file.ids)]
        if may_expire:
            soon = datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(
                seconds=rng.uniform(1, 8)
            )
            rows[-1]["not_after"] = soon.isoformat(timespec="milliseconds")
        return self.run(
            rng,
            "submit",
            "--profile",
            "customer-letter",
            "--batch",
            file.batch,
            "--hold",
            "--json",
            "-",
            input="\n".join(map(json.dumps, rows)),
        )

    def cancel(self, rng, file):
        self.run(rng, "batch", "cancel", file.batch)
        with self.lock:
            file.batch = next(file.names)
        self.submit(rng, file)

    def rerun(self, rng, file):
        with self.lock:
            old, self.pass_score = self.pass_score, self.pass_score - 1 or 80
            replace_in(
                pathlib.Path(self.stack.config).parent / "profiles/customer-letter.yaml",
                f"pass_score: {old}",
                f"pass_score: {self.pass_score}",
            )
        self.run(rng, "rerun", "--batch", file.batch, "--started")

    def withdraw(self, rng, file):
        out = self.run(rng, "withdraw", "--json", rng.choice(file.ids))
        if out and not json.loads(out)["released_at"]:
            self.withdrawn.add(json.loads(out)["id"])

    def review(self, rng, file, verdicts=("approve", "approve", "revise", "reject", None)):
        for review in self.stack.sql(
            "SELECT job_no, draft_sha256, text, fields FROM draftmill.v_review WHERE id = ANY(%s)",
            [file.ids],
        ):
            if verdict := rng.choice(verdicts):
                reviews.decide(self.stack, reviews.Review(*review), verdict, note="Be brief.")

    def score(self, rng, file):
        try:
            self.stack.sql("SELECT draftmill.start_spot_check(%s)", [file.batch])
            self.stack.sql(
                (
                    "SELECT draftmill.add_score(job_no, gen_random_uuid(), 'Ana', 1, 'Wrong.') "
                    "FROM draftmill.v_spot_check_sample WHERE batch = %s AND id = %s"
                ),
                [file.batch, rng.choice(file.ids)],
            )
        except (psycopg2.errors.ObjectNotInPrerequisiteState, psycopg2.errors.ObjectInUse):
            return

    def release(self, rng, file):
        batch = file.batch
        self.may_be_released.add(batch)
        self.run(rng, "batch", "release", "--override", batch)

    def export(self, rng, file):
        gone = {
            key
            for key, in self.stack.sql(
                "SELECT draftmill.delivery_key(source, id, revision)::text FROM"
                " draftmill.withdrawal JOIN draftmill.release USING (job_no) JOIN draftmill.job"
                " USING (job_no)"
            )
        }
        rows = list(map(json.loads, (self.run(rng, "export", "--json") or "").splitlines()))
        assert {row["batch"] for row in rows} <= self.may_be_released
        assert all(row["text"] and row["delivery_key"] not in gone for row in rows)
        self.exported += rows

    def produce(self, rng, file):
        """A producer asks for a hold in each batch that is released by now."""
        for (batch,) in self.stack.sql("SELECT batch FROM draftmill.batch WHERE hold = 'released'"):
            send(self.stack, job(f"late-{rng.random()}", batch=batch, hold=True))

    def act(self, seed, files):
        rng = random.Random(seed)
        time.sleep(rng.uniform(0, 0.6))
        (action,) = rng.choices(list(ACTIONS), ACTIONS.values())
        getattr(self, action)(rng, rng.choice(files))

    def sent(self):
        """Checks what a sender has seen so far, and returns the delivery keys by row."""
        events = [
            json.loads(record.value)
            for topic in ("draftmill.results", "draftmill.review")
            for record in self.stack.consume(topic)
        ]
        batch_of = {
            (id, revision): batch
            for id, revision, batch in self.stack.sql(
                "SELECT id, revision, batch FROM draftmill.job"
            )
        }
        keys, texts = collections.defaultdict(set), collections.defaultdict(set)
        for one in [{**event, **event.get("job", {})} for event in events] + self.exported:
            if one.get("delivery_key"):
                assert (
                    batch_of[one["id"], one.get("revision", 0)] in self.may_be_released
                ), f"held: {one}"
                keys[one["id"]].add(one["delivery_key"])
                texts[one["id"]].add(one["text"])
        for id in self.withdrawn & set(keys):
            raise AssertionError(
                f"the withdrawn output of {id} is out: "
                + str(
                    self.stack.sql(
                        (
                            "SELECT revision, round, batch, j.at::text, w.reason, w.at::text FROM"
                            " draftmill.job j LEFT JOIN draftmill.withdrawal w USING (job_no) WHERE"
                            " id = %s ORDER BY 1, 2"
                        ),
                        [id],
                    )
                )
            )
        assert not {id for id in keys if len(keys[id]) > 1 or len(texts[id]) > 1}, "two outputs"
        return keys


def test_nothing_held_or_withdrawn_is_sent_and_no_row_gets_two_outputs():
    rng = seeded()
    with crash_stack() as stack, concurrent.futures.ThreadPoolExecutor(5) as pool:

        def count(rows, *parameters):
            return stack.sql(f"SELECT count(*) FROM draftmill.{rows}", parameters or None)[0][0]

        reviews.set_undo_seconds(stack, 0)
        race, files, workers = Race(stack), [], [stack.start_worker(), stack.start_worker()]
        for phase in range(N_PHASES):
            files += [File(f"p{phase}f{i}") for i in range(N_FILES)]
            for file in files[-N_FILES:]:
                wait_until(lambda: race.submit(rng, file))
            wait_until(lambda: count("output_queue WHERE starts_with(batch, %s)", f"p{phase}f"))
            actions = [
                pool.submit(race.act, rng.random(), files[-N_FILES - 1 :]) for _ in range(N_ACTIONS)
            ]
            rng.choice(actions).result()
            victim = workers.pop(rng.randrange(2))
            victim.kill()
            stack.bury(victim)
            workers.append(stack.start_worker())
            for action in actions:
                action.result()
        race.sent()

        # Without interference, every row that no person has stopped now gets its output.
        def open_files():
            done = {
                id
                for id, in stack.sql(
                    "SELECT id FROM draftmill.v_job_status WHERE state IN ('released', 'rejected') "
                    "OR reason = 'withdrawn' OR job_no IN (SELECT job_no FROM draftmill.release)"
                )
            }
            return [file for file in files if not done.issuperset(file.ids)]

        def finish(seed, file):
            own = random.Random(seed)
            race.review(own, file, ["approve"])
            for (batch,) in stack.sql(
                (
                    "SELECT DISTINCT batch FROM draftmill.job WHERE id = ANY(%s) "
                    "AND draftmill.hold_of(batch) = 'held' AND batch NOT IN (SELECT "
                    "batch FROM draftmill.batch WHERE state = 'canceled')"
                ),
                [file.ids],
            ):
                race.may_be_released.add(batch)
                race.run(own, "batch", "release", "--override", batch)
            file.batch = next(file.names)
            race.submit(own, file, may_expire=False)

        def is_finished():
            left = open_files()
            list(pool.map(finish, [rng.random() for _ in left], left))
            return not left

        wait_until(is_finished, every_s=1, what="an output for each row")
        wait_until(
            lambda: n_left(stack) == 0 and not stack.sql("SELECT draftmill.outputs_are_due()")[0][0]
        )

        print(stack.sql("SELECT reason, count(*) FROM draftmill.withdrawal GROUP BY 1"))
        released = {
            id
            for id, in stack.sql(
                "SELECT id FROM draftmill.job JOIN draftmill.release USING (job_no)"
            )
        }
        assert set(race.sent()) == released <= {id for file in files for id in file.ids}
        verify.everything(stack, lost=True)
        stack.draftmill("verify", "--results")
