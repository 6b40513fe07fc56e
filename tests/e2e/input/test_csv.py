"""CSV as real systems export it (encodings, quotes, numeric ids), and the output of `submit`."""

import gzip
import json
import os
import pty
import re
import shutil
import subprocess

import pytest
import verify
from golden import golden, without_progress
from jobs import drain, ends, job
from stack import DRAFTMILL, PATIENCE_S, ROOT, undeclare_variables

pytestmark = pytest.mark.usefixtures("sanitized_commands")

PROFILE = ["--profile", "customer-letter"]
HENKIN = "返金を希望します"


@pytest.fixture(scope="module")
def lenient(tmp_path_factory):
    """The shipped configuration, but the profile accepts any variable and requires none."""
    config = tmp_path_factory.mktemp("lenient") / "config"
    shutil.copytree(f"{ROOT}/config", config)
    profile = config / "profiles/customer-letter.yaml"
    profile.write_text(
        profile.read_text().replace(
            "    variables: [customer, plan, reference]\n",
            "    variables: [customer, plan, reference]\n    hard: false\n",
        )
    )
    undeclare_variables(config / "draftmill.yaml", "customer-letter")
    return config / "draftmill.yaml"


@pytest.fixture
def submit(stack, tmp_path, lenient):
    """A function that submits bytes as a file.

    It returns the counts (read, sent, duplicates, invalid), the messages by row, and what
    reached the topic.
    """

    def submit(data, *words, name="jobs.csv", status=0, batch="b", config=lenient):
        path = tmp_path / name
        if data is not None:
            path.write_bytes(data if isinstance(data, bytes) else data.encode())
        before = len(stack.consume("draftmill.jobs"))
        done = stack.draftmill(
            "submit",
            *PROFILE,
            "--batch",
            batch,
            "--config",
            str(config),
            "--json",
            *words,
            str(path),
            check=False,
        )
        assert done.returncode == status, f"{done.returncode}\n{done.stdout}\n{done.stderr}"
        assert "Sanitizer" not in done.stderr
        records = stack.consume("draftmill.jobs")
        counts = [
            json.loads(done.stdout)[name] for name in ("read", "sent", "duplicates", "invalid")
        ]
        assert counts[0] == sum(counts[1:]) and counts[1] == len(records) - before
        told = {
            int(number or 0): text
            for number, text in re.findall(
                rf"^{re.escape(str(path))}(?::(\d+):|:(?= refused)) (.*)$", done.stderr, re.M
            )
        }
        return (
            counts,
            told,
            [json.loads(record.value) for record in sorted(records, key=lambda one: one.offset)],
        )

    return submit


def by_id(jobs, prefix):
    return {one["id"]: one.get("variables") for one in jobs if one["id"].startswith(prefix)}


# --- encodings


CP932 = (
    b'id,name,message\r\n"A-1","'
    + "テスト機構".encode("cp932")
    + b'","'
    + HENKIN.encode("cp932")
    + b'"\r\n'
)


def test_text_in_an_undeclared_encoding_creates_no_job(submit):
    half_width = "id,name\r\nH-1,plain\r\nH-2,ﾃｱ\r\nH-3,表\r\n".encode("cp932")
    assert half_width[24:26].decode() == "ñ"  # the second row is UTF-8 by accident
    for data, line, byte in (
        (CP932, 2, 24),
        (half_width, 4, half_width.index("表".encode("cp932"))),
    ):
        counts, told, _ = submit(data, name="r01.csv", status=65)
        assert counts == [1, 0, 0, 1]
        assert list(told) == [line] and f" {byte} " in told[line]
        golden(told[line])


def test_undeclared_utf_16_is_rejected(submit):
    counts, told, _ = submit("id,name\nx,y\n".encode("utf-16-le"), status=65)
    assert counts == [1, 0, 0, 1]
    golden(told[1])


def test_a_byte_order_mark_changes_no_job(stack, submit):
    rows = (
        'id,reference,message,customer,plan\nB-1,R-1,x,Baker,Team\nB-2,R-2,"y\ufeffz",Baker,Team\n'
    )
    assert submit(rows, name="without.csv")[0] == [2, 2, 0, 0]
    drain(stack)
    counts, told, jobs = submit("\ufeff" + rows, name="with.csv")
    assert counts == [2, 0, 2, 0] and told == {}
    assert by_id(jobs, "B-") == {
        f"B-{n}": {"reference": f"R-{n}", "message": text, "customer": "Baker", "plan": "Team"}
        for n, text in ((1, "x"), (2, "y\ufeffz"))
    }
    lines = "".join(
        '{"id":"L-%d","task":"%s",'
        '"variables":{"customer":"Baker","plan":"Team","reference":"R-%d"}}\n' % (n, text, n)
        for n, text in ((1, "x"), (2, "y\ufeffz"))
    )
    assert submit("\ufeff" + lines, name="with.jsonl")[0] == [2, 2, 0, 0]
    drain(stack)
    assert submit(lines, name="without.jsonl")[0] == [2, 0, 2, 0]


# --- quotes and rows


def test_a_bad_row_is_named_and_the_others_are_sent(submit):
    rows = [
        "id,message",
        'S-2,"two\r\nlines, ""quoted"""',
        'S-4,ensemble". End',
        "S-5",
        "S-6,a,b",
        "",
        "S-8,fine",
        "S-9," + "x" * (8 << 20),
        "S-10,last",
    ]
    counts, told, jobs = submit("\r\n".join(rows), status=65)
    assert counts == [7, 3, 0, 4]
    assert {line: text.split(":")[0] for line, text in told.items()} == {
        3: "stray_quote",
        4: "ragged",
        5: "ragged",
        8: "too_large",
    }
    assert by_id(jobs, "S-") == {
        "S-2": {"message": 'two\r\nlines, "quoted"'},
        "S-8": {"message": "fine"},
        "S-10": {"message": "last"},
    }


@pytest.mark.parametrize(
    "data, line",
    [
        ("id,\n1,2\n", 2),
        (b"\x28\xb5\x2f\xfd\0", 0),
        (gzip.compress(b"id,task\nZ-0,x\n", mtime=0)[:-1], 0),
        (gzip.compress(b"id,task\nZ-0,x\n", mtime=0) + b"Z-1,x\n", 0),
    ],
    ids=["ragged", "zstd", "truncated", "damaged"],
)
def test_a_malformed_file_is_rejected(submit, data, line):
    counts, told, _ = submit(data, status=65)
    assert counts == [1, 0, 0, 1]
    golden(told[line])


def test_gzip_is_read_from_a_file_and_from_a_pipe(stack, submit):
    parts = b"id,task,not_after\nZ-1,x,2999-03-15 12:00:00+00\n", b"Z-2,x,\n"
    assert submit(b"".join(map(gzip.compress, parts)), name="jobs.csv.gz")[0] == [2, 2, 0, 0]
    lines = "".join(json.dumps(job(f"Z-line-{i}")) + "\n" for i in range(300)).encode()
    done = subprocess.run(
        [DRAFTMILL, "submit", *PROFILE, "--dry-run", "--json", "-"],
        cwd=ROOT,
        env=stack.environment(),
        input=gzip.compress(lines),
        stdout=subprocess.PIPE,
        check=True,
    )
    assert json.loads(done.stdout)["read"] == 300


# --- columns


def test_numeric_identifiers_stay_as_written(stack, submit):
    """The profile requires the reference in the output: 00042 matches, but 42 would not."""
    columns = "id,reference,note,date,customer,plan,task"
    row = '{},"00042",1E5,2024-03-01,Baker,+81312345678,scenario: {}'
    counts, _, jobs = submit(
        "\n".join([columns, row.format("N-clean", "clean"), row.format("N-missing", "missing")]),
        config=stack.config,
    )
    assert counts == [2, 2, 0, 0]
    written = {"reference": "00042", "plan": "+81312345678", "note": "1E5", "date": "2024-03-01"}
    for variables in by_id(jobs, "N-").values():
        assert {name: variables[name] for name in written} == written
    drain(stack)
    assert ends(stack, "N-") == {
        "N-clean": ("passed", "no_issues"),
        "N-missing": ("passed", "no_issues"),
    }
    texts = stack.sql(
        "SELECT id, draft_no, body, n_hard_failed FROM draftmill.draft JOIN draftmill.job USING"
        " (job_no) WHERE starts_with(id, 'N-') ORDER BY id, draft_no"
    )
    assert [("00042" in text, failed) for _, _, text, failed in texts] == [
        (True, 0),
        (False, 1),
        (True, 0),
    ]
    payloads = stack.sql(
        "SELECT convert_from(payload, 'UTF8') FROM draftmill.job WHERE starts_with(id, 'N-')"
    )
    assert all(
        f'"{name}":"{value}"' in payload for payload, in payloads for name, value in written.items()
    )
    verify.everything(stack)


def test_the_columns_are_reported(stack, lenient):
    done = stack.draftmill(
        "submit",
        *PROFILE,
        "--config",
        str(lenient),
        "--format",
        "csv",
        "-",
        input="id,langauge\nC-1,ja\n",
    )
    columns, cost, _estimate = without_progress(done.stderr).splitlines()
    golden(columns)
    assert "$0.40" in cost


# --- ids derived from content


@pytest.mark.parametrize(
    "name, rows",
    [
        (
            "ids.csv",
            [
                "task,customer,plan,reference",
                "Write.,Baker,Team,R-1",
                "Write.,Smith,Team,R-1",
                "Write.,Baker,Team,R-1",
            ],
        ),
        (
            "ids.jsonl",
            [
                '{"task":"W.","variables":{"customer":"%s","plan":"Team","reference":"R-1"}}' % name
                for name in ("Baker", "Smith", "Baker")
            ],
        ),
    ],
)
def test_the_same_file_yields_the_same_ids(stack, submit, name, rows):
    data = "\n".join(rows)
    first, last = (2, 4) if name.endswith("csv") else (1, 3)
    counts, told, jobs = submit(data, name=name)
    assert counts == [3, 2, 1, 0]
    assert list(told) == [last] and f":{first} " in told[last]
    golden(told[last])
    assert len(by_id(jobs, "content-")) >= 2
    drain(stack)
    counts, told, _ = submit("\ufeff" + data.replace("\n", "\r\n"), name=name)
    assert counts == [3, 0, 3, 0] and list(told) == [last]
    assert submit(data, name=name, batch="another")[0] == [3, 0, 3, 0]
    assert submit(data, "--source", "again", name=name, batch="another")[0] == [3, 2, 1, 0]


# --- progress output


def test_a_dead_letter_ends_the_wait(stack, submit):
    """Only the worker finds out that the database refuses this job."""
    stack.sql("CREATE INDEX fault ON draftmill.job ((1 / (id <> 'D-2')::int))")
    worker = stack.start_worker()
    counts, _, _ = submit(
        "id,profile,customer,plan,reference\nD-1,,Baker,Team,R-1\nD-2,,Baker,Team,R-2\n",
        "--batch",
        "dead",
        "--wait",
        "--timeout",
        str(PATIENCE_S),
        status=65,
    )
    assert counts == [2, 2, 0, 0]
    assert worker.terminate() == 0
    assert "(poison: " in stack.draftmill("rerun", "--batch", "dead").stderr
    stack.sql("DROP INDEX draftmill.fault")


def test_progress_is_reported(stack, tmp_path):
    """No worker runs, so the wait times out after a few seconds. No log line is repeated."""
    path = tmp_path / "far.jsonl"
    path.write_text(json.dumps(job("far-1", data_subject="p-1")) + "\n")
    words = [
        DRAFTMILL,
        "submit",
        *PROFILE,
        "--config",
        stack.config,
        "--batch",
        "large",
        "--wait",
        "--timeout",
        "3",
        str(path),
    ]
    plain = subprocess.run(
        [*words, "--timeout", "5"],
        cwd=ROOT,
        env=stack.environment(),
        text=True,
        capture_output=True,
    )
    cost, _estimate, reason = without_progress(plain.stderr).splitlines()
    assert plain.returncode == 75 and "$" in cost
    (progress,) = (line for line in plain.stderr.splitlines() if line.startswith("0 of 1 "))
    golden(f"progress: {progress}\n{reason}")  # golden() would drop the bare line
    terminal, its_end = pty.openpty()
    with subprocess.Popen(
        words, cwd=ROOT, env=stack.environment(), stdout=subprocess.PIPE, stderr=its_end, text=True
    ) as child:
        os.close(its_end)
        golden(child.stdout.read())
    said = os.read(terminal, 65536).decode()
    os.close(terminal)
    assert "[.........................]   0%  " + progress in said and "\r\033[K" + reason in said
