"""manuals - extracts the code blocks of the manuals, so that tests run what people will paste.

    @runs("config/manual/batches.md", "Withdraw an output")
    def test_withdraw(page, shell):
        page.run(shell, replace={"reminder-4105": "email-1"})

scripts/checks/manual reads these decorators from the sources. It reports each block of commands
that no decorator claims, unless UNTESTED lists it.
"""

import collections
import functools
import inspect
import pathlib
import re
import subprocess
import textwrap

ROOT = pathlib.Path(__file__).resolve().parents[2]
UNTESTED = "tests/README.md"
# What a reader would type when `init` asks about the invoices.csv of payment-reminder.
INIT_ANSWERS = {
    "init reminders": (
        "init reminders --task 'Remind the customer.' --id id --to email "
        "--columns customer,amount_cents,due_date --language en-US"
    )
}

Block = collections.namedtuple("Block", "line heading language text is_untested")
Example = collections.namedtuple("Example", "command output")  # `output` is a list of lines

PART = re.compile(
    r"""
      ^\#+\ (?P<heading>.*)
    | ^\ *```(?P<language>\w*)\n (?P<fenced>(?s:.*?)) ^\ *```\n
    | (?<=\n\n) (?P<indented>\ {4}.*\n (?:\n*\ {4}.*\n)*)""",
    re.M | re.X,
)
# A block without a language is taken for commands, unless it begins like one of these.
NOT_COMMANDS = re.compile(
    r"""
      [{\["] | -\  | [\w.]+:\s       # JSON and YAML
    | import\  | def\  | \w+\ =\     # Python
    | location\                      # nginx
    | \w+\ {2,}\w | .*\ -->\         # a table or a diagram
    | (\w+=[^\s$]*\n)+\Z             # a file of environment variables""",
    re.X,
)


@functools.cache
def untested():
    """Returns a (manual, beginning of a block) for each command in the tables of UNTESTED."""
    page = ROOT / UNTESTED
    rows = re.findall(r"^\| \[.*?\]\(([^#)]*).*?\) \| ((?:`.*?`(?:, )?)+)", page.read_text(), re.M)
    return [
        (str((page.parent / (link or page.name)).resolve().relative_to(ROOT)), beginning)
        for link, cell in rows
        for beginning in re.findall(r"`(.*?)`", cell)
    ]


def blocks(manual, heading=None):
    """Returns the code blocks of a manual, or those directly under one of its headings."""
    text, found, current = (ROOT / manual).read_text(encoding="utf-8"), [], None
    for part in PART.finditer(text):
        if part["heading"]:
            current = part["heading"]
        elif heading in (None, current):
            code = textwrap.dedent(part["fenced"] or part["indented"])
            is_untested = any(
                manual == listed and code.startswith(beginning) for listed, beginning in untested()
            )
            found.append(
                Block(
                    text.count("\n", 0, part.start()) + 1,
                    current,
                    part["language"],
                    code,
                    is_untested,
                )
            )
    return found


def has_commands(block):
    return block.language in ("sh", "sql") if block.language else not NOT_COMMANDS.match(block.text)


def is_complete(command):
    syntax = subprocess.run(["bash", "-n"], input=command, text=True, capture_output=True)
    return not syntax.stderr and not command.endswith("\\\n")


def commands(block):
    """Splits a block into shell commands or SQL statements, and returns each as an Example. Only a
    block whose commands have a `$` prompt shows their output."""
    text = block.text
    if block.language == "sql" or text.startswith("select "):
        statements = re.findall(r".*?;(?: *--[^\n]*)?$", text, re.M | re.S)
        return [Example(statement.strip(), []) for statement in statements]
    found, command = [], ""
    for line in text.splitlines(keepends=True):
        if text.startswith("$ ") and not command and not line.startswith("$ "):
            found[-1].output.append(line)
            continue
        command += line.removeprefix("$ ")
        if command.strip() and is_complete(command):
            found.append(Example(command.strip(), []))
            command = ""
    assert not command, f"line {block.line}: bash cannot parse {command}"
    return found


def missing_lines(example, printed):
    """Returns the lines of the manual's output that were not printed. `...` matches any text, and
    a cost below a dollar matches any other, because it depends on the length of today's date."""

    def normalized(line):
        line = line.replace("(simulated)", "")  # In tests, the simulator labels nothing.
        return re.sub(r"\$0\.\d+", "COST", " ".join(line.split()))

    lines = ["", *map(normalized, printed.splitlines())]

    def was_printed(shown):
        pattern = ".*".join(map(re.escape, normalized(shown).split("...")))
        return any(re.fullmatch(pattern, line) for line in lines)

    return [shown for shown in example.output if not was_printed(shown)]


def claimed(manual, *places):
    """Returns blocks of commands, in the order of the manual. A place is a heading, which stands
    for the blocks directly under it that UNTESTED does not list, or else the beginning of a block.
    Without places, it returns all of the manual's blocks of commands.
    """
    found = set()
    for place in places or [""]:
        here = [
            block
            for block in blocks(manual)
            if has_commands(block)
            and (block.text.startswith(place) or block.heading == place and not block.is_untested)
        ]
        if not here:
            raise LookupError(f'{manual} has no commands at "{place}"')
        found.update(here)
    return sorted(found)


class Page:
    """The commands that a test has yet to run, in the order of the manual."""

    def __init__(self, manual, *places):
        self.left = [example for block in claimed(manual, *places) for example in commands(block)]

    def take(self, through, replace):
        ends = [n for n, one in enumerate(self.left, 1) if not through or through in one.command]
        assert ends, f"no command is left that contains {through}"
        n = ends[0] if through else ends[-1]
        now, self.left = self.left[:n], self.left[n:]
        for placeholder, value in (replace or {}).items():
            assert any(placeholder in one.command for one in now), f"{placeholder} is not in {now}"
            now = [Example(one.command.replace(placeholder, str(value)), one.output) for one in now]
        return now

    def run(self, execute, through=None, replace=None, **options):
        """Passes each command to `execute`, through the first that contains `through`, or else to
        the end. `replace` maps placeholders to values. Returns the last command's result."""
        return [execute(one.command, **options) for one in self.take(through, replace)][-1]

    def follow(self, execute, through=None, replace=None, **options):
        """Like run(), but each command must also print the output that the manual shows."""
        for example in self.take(through, replace):
            printed = execute(example.command, **options)
            missing = missing_lines(example, printed)
            assert not missing, f"{example.command}\ndid not print {missing}, but:\n{printed}"
        return printed


def runs(manual, *places):
    """Gives a test a Page as its first argument, and fails the test unless it runs all of it."""

    def decorate(test):
        @functools.wraps(test)
        def checked(**fixtures):
            page = Page(manual, *places)
            test(page, **fixtures)
            assert not page.left, f"the test did not run these commands of {manual}: {page.left}"

        _, *fixtures = inspect.signature(test).parameters.values()
        checked.__signature__ = inspect.Signature(fixtures)
        return checked

    return decorate
