"""batch_api - runs jobs through batch_sim, controls their timers, and checks the invariants.

Calls are gathered only when a test says so, and no deadline passes unless a test moves the time, so
nothing depends on the speed of the machine.
"""

import collections
import json
import os
import pathlib
import shutil

import money
import verify
from batch_sim import ANTHROPIC, AZURE, KEY, OPENAI, as_served, fingerprint
from jobs import job, n_left, unfinished
from stack import BACKING_OFF, ROOT, replace_in, wait_until

PROFILES = {OPENAI: "customer-letter", AZURE: "azure-letter", ANTHROPIC: "anthropic-letter"}
POSTPONE_GATHERING = """
    CREATE FUNCTION public.postpone() RETURNS trigger LANGUAGE plpgsql AS
    $$ BEGIN new.queued_at = now() + interval '1 day'; RETURN new; END $$;
    CREATE TRIGGER postpone BEFORE INSERT ON draftmill.batch_call
        FOR EACH ROW EXECUTE FUNCTION public.postpone()"""
CHARGED_FAILURES = ("broken_off", "unreadable")


def letters(batch, *scenarios, **fields):
    return [
        job(f"{batch}-{number}", scenario, **fields) for number, scenario in enumerate(scenarios)
    ]


def swap_first_two(rows):
    return [rows[0]._replace(id=rows[1].id), rows[1]._replace(id=rows[0].id), *rows[2:]]


class Rig:
    """Points a stack that has its own configuration at `sim`, with a profile for each form. Azure's
    settings are the shipped recipe."""

    def __init__(self, stack, sim):
        self.stack, self.sim = stack, sim
        profiles = f"{os.path.dirname(stack.config)}/profiles"
        for form in (AZURE, ANTHROPIC):
            path = shutil.copy(
                f"{profiles}/customer-letter.yaml", f"{profiles}/{PROFILES[form]}.yaml"
            )
            replace_in(path, "generator: drafting", f"generator: drafting-{form}")
        replace_in(
            f"{profiles}/{PROFILES[AZURE]}.yaml", "critic: critiquing", "critic: critiquing-azure"
        )
        recipe = pathlib.Path(ROOT, "config/recipes/azure-openai.yaml").read_text()
        recipe = recipe[recipe.index("providers:\n") :]
        providers, models = recipe.replace("https://ours.openai.azure.com", sim.url).split(
            "\nmodels:\n"
        )
        for name in ("drafting", "critiquing"):
            models = models.replace(f"{name}:", f"{name}-azure:")
        replace_in(stack.config, "\nproviders:\n", f"\n{providers}\n")
        replace_in(stack.config, "\nmodels:\n", f"\nmodels:\n{models.rstrip()}\n")
        stack.settings.update(
            DRAFTMILL_PROVIDERS_OPENAI_BASE_URL=f"{sim.url}/v1",
            ANTHROPIC_API_KEY=KEY,
            AZURE_OPENAI_KEY=KEY,
            DRAFTMILL_PROVIDERS_ANTHROPIC_BASE_URL=f"{sim.url}/v1",
            TEST_SPEEDUP="20",
        )
        stack.sql(POSTPONE_GATHERING)

    def sql(self, query, *parameters):
        return self.stack.sql(f"SET search_path = draftmill; {query}", parameters or None)

    def count(self, rows, *parameters):
        return self.sql(f"SELECT count(*) FROM {rows}", *parameters)[0][0]

    def operator(self, *words, **options):
        env = {"DRAFTMILL_DATABASE_CONNINFO": self.stack.conninfo_of("draftmill_operator")}
        return self.stack.draftmill(*words, env=env, **options)

    def submit(self, batch, jobs, *words, form=OPENAI, flag=("--batch-api",), check=True):
        lines = (json.dumps({**one, "profile": PROFILES[form]}) for one in jobs)
        return self.operator(
            "submit",
            "--profile",
            PROFILES[form],
            "--batch",
            batch,
            *flag,
            *words,
            "-",
            input="\n".join(lines),
            check=check,
        )

    # ---- time

    def gather(self, batch):
        """Makes the waiting calls of a batch old enough to be sent."""
        self.sql(
            (
                "UPDATE batch_call SET queued_at = now() - interval '1 hour' WHERE job_no IN"
                " (SELECT job_no FROM batch_call WHERE batch = %s AND queued_at > now() FOR UPDATE"
                " SKIP LOCKED)"
            ),
            batch,
        )

    def hurry(self):
        """Ends the pauses between polls, and the backoff after a failure."""
        for timer in ("due_at", "retry_at"):
            self.sql(
                f"UPDATE provider_batch SET {timer} = now() WHERE provider_batch_no IN (SELECT"
                f" provider_batch_no FROM provider_batch WHERE {timer} > now() FOR UPDATE SKIP"
                " LOCKED)"
            )

    def pass_time(self, minutes):
        """Brings the deadlines of all provider batches closer."""
        moved = (
            f"{name} = {name} - interval '{minutes} min'"
            for name in ("created_at", "sent_at", "missing_since")
        )
        self.sim.pass_time(60 * minutes)
        self.sql(f"UPDATE provider_batch SET {', '.join(moved)}")

    def until(self, condition, what, gathers=()):
        """Waits without pauses between polls, and sends the calls of the batches in `gathers`."""

        def poll():
            self.hurry()
            for batch in gathers:
                self.gather(batch)
            return condition()

        return wait_until(
            poll,
            every_s=0.1,
            what=lambda: f"{what() if callable(what) else what}\n{self.describe()}",
        )

    def describe(self):
        return "\n".join(
            map(
                str,
                [
                    *self.sql(
                        "SELECT to_json(p)::text FROM provider_batch p WHERE state <> 'closed'"
                    ),
                    *self.sql("SELECT to_json(w)::text FROM v_provider_wait w"),
                    self.sim.violations,
                    self.sim.n_requests,
                    f"left at the provider: {self.sim.leftovers()}",
                ],
            )
        )

    # ---- steps of a test

    def wait_calls(self, batch, n):
        """Waits until n calls are stored that have not been gathered."""
        self.until(
            lambda: self.count("batch_call WHERE batch = %s AND queued_at > now()", batch) == n,
            f"{n} calls",
        )

    def start(self, batch, jobs, *words, form=OPENAI):
        """Submits jobs, and has all their first calls gathered at once."""
        self.submit(batch, jobs, *words, form=form)
        self.wait_calls(batch, len(jobs))
        self.gather(batch)

    def wait_for(self, batch, waiting_for):
        query = "v_provider_wait WHERE batch = %s AND waiting_for = %s"
        self.until(
            lambda: self.count(query, batch, waiting_for), f"{batch} to wait for {waiting_for}"
        )

    def wait_requests(self, operation, n):
        """Waits for n more requests."""
        n += self.sim.n_requests[operation]
        self.until(lambda: self.sim.n_requests[operation] >= n, f"requests to {operation}")

    def is_done(self, batch, jobs):
        return self.count("outcome JOIN job USING (job_no) WHERE batch = %s", batch) == len(
            jobs
        ) and not self.count("provider_batch WHERE batch = %s AND state <> 'closed'", batch)

    def finish(self, batch, jobs):
        """Runs until the jobs have ended and their provider batches are closed."""
        self.until(
            lambda: self.is_done(batch, jobs),
            lambda: unfinished(self.stack, [one["id"] for one in jobs]),
            [batch],
        )

    # ---- results

    def failures(self, batch):
        """Counts the failed attempts by reason."""
        return dict(
            self.sql(
                (
                    "SELECT reason, count(*) FROM attempt JOIN job USING (job_no) "
                    "WHERE batch = %s AND reason NOT IN ('intent', 'withdrawn') GROUP BY 1"
                ),
                batch,
            )
        )

    def transports(self, batch):
        """Counts the stored responses by role and transport, as in "generator live"."""
        return dict(
            self.sql(
                (
                    "SELECT role || CASE WHEN provider_batch IS NULL THEN ' live' ELSE ' batch'"
                    " END, count(*) FROM step JOIN job USING (job_no) WHERE batch = %s AND input ="
                    " 'responded' GROUP BY 1"
                ),
                batch,
            )
        )

    def charges(self, batch):
        """Returns the simulator's charges for each job of a batch, by the job's number."""
        numbers = {
            f"R-{id}": job_no
            for id, job_no in self.sql("SELECT id, job_no FROM job WHERE batch = %s", batch)
        }
        owners = {
            line["id"]: numbers.get(line["reference"]) for line in self.stack.model.ledger_file()
        }
        found = {job_no: [] for job_no in numbers.values()}
        for charge in self.sim.ledger:
            if job_no := owners.get(charge.response_id):
                found[job_no].append(charge)
        return found

    def billed(self, batch):
        return sum(
            charge.micro_usd for charges in self.charges(batch).values() for charge in charges
        )

    def n_rows_billed(self, batch):
        return sum(
            charge.batch is not None
            for charges in self.charges(batch).values()
            for charge in charges
        )

    def check(self, batch, budget_usd=None, is_exact=False):
        """Checks the invariants of a finished batch of letters(). `is_exact` means that no response
        was lost, so that draftmill must know the true cost."""
        stored, costs = collections.defaultdict(dict), {}
        for job_no, response, provider_batch in self.sql(
            (
                "SELECT job_no, response, provider_batch FROM step JOIN job USING (job_no) "
                "WHERE batch = %s AND input = 'responded' AND http_status = 200"
            ),
            batch,
        ):
            stored[job_no][json.loads(bytes(response))["id"]] = provider_batch
        for job_no, *rest in self.sql(
            (
                "SELECT job_no, cost_micro_usd, stop_reason, (SELECT count(*) FROM attempt a WHERE"
                " a.job_no = j.job_no AND reason IN %s) FROM outcome JOIN job j USING (job_no)"
                " WHERE batch = %s"
            ),
            CHARGED_FAILURES,
            batch,
        ):
            costs[job_no] = rest
        for job_no, charges in self.charges(batch).items():
            cost, stop_reason, n_charged_failures = costs[job_no]
            kept = [charge for charge in charges if charge.response_id in stored[job_no]]
            assert len(kept) == len(
                stored[job_no]
            ), f"job {job_no} has stored another job's response"
            for charge in kept:
                assert charge.batch == stored[job_no][charge.response_id]
                assert charge.order == max(
                    other.order for other in charges if other.prompt == charge.prompt
                ), f"job {job_no} bought a stored response again"
            n_unused = sum(charge.batch is not None and charge not in kept for charge in charges)
            assert n_unused <= n_charged_failures + (
                stop_reason == "canceled"
            ), f"job {job_no} paid for a row that its audit trail does not mention"
            billed = sum(charge.micro_usd for charge in charges)
            assert billed <= cost + 1e-6, f"job {job_no} was billed more than it accounts for"
            assert not is_exact or cost <= billed + len(
                charges
            ), f"job {job_no} accounts for more than it was billed"
        self.check_requests(batch)
        self.check_budget(batch, budget_usd)
        assert not self.sim.violations and not self.sim.leftovers(), self.describe()
        assert not self.count("batch_call WHERE batch = %s", batch)

    def check_requests(self, batch):
        """Checks that the audit trail has each request for which the provider billed a job."""
        recorded = {
            (job_no, fingerprint(as_served(json.loads(request))))
            for job_no, request in self.sql(
                "SELECT job_no, request FROM v_request JOIN job USING (job_no)"
                " WHERE batch = %s AND request IS NOT NULL",
                batch,
            )
        }
        for job_no, charges in self.charges(batch).items():
            assert {(job_no, charge.request) for charge in charges} <= recorded

    def verify(self):
        wait_until(lambda: not n_left(self.stack), every_s=BACKING_OFF, what="an empty queue")
        verify.everything(self.stack, lost=True)
        assert not self.count("batch_call")
        [(shown, uncertain)] = self.sql(
            "SELECT coalesce(sum(cost_usd), 0) * 1e6,"
            " coalesce(sum(cost_usd) FILTER (WHERE purpose = 'interrupted'), 0) * 1e6"
            " FROM v_daily_cost"
        )
        billed = sum(charge.micro_usd for charge in self.sim.ledger)
        assert shown - uncertain - len(self.sim.ledger) <= billed <= shown + 1

    def check_budget(self, batch, budget_usd):
        if budget_usd is None:
            return
        self.until(
            lambda: self.count("v_spend WHERE batch = %s AND reserved_usd = 0", batch),
            "no reservations",
        )
        assert self.billed(batch) - 1e-6 <= money.spent(self.stack, batch) <= budget_usd * 1e6
