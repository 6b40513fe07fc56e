"""sql_explain.py SCHEMA.sql - compiles each SQL statement in a draft without running it.

The schema is loaded into an empty in-memory SQLite database, so the dialect is SQLite's. Statements
come from the draft's sql code blocks, or from the whole draft if it has none. They may have
parameters (:name, ?). A statement that is not read-only is reported as an error.
"""

import re
import sqlite3
import sys

from findings import answer, draft, fenced, finding

COMMENT = re.compile(r"--[^\n]*|/\*.*?\*/", re.S)
READS = {
    sqlite3.SQLITE_SELECT,
    sqlite3.SQLITE_READ,
    sqlite3.SQLITE_FUNCTION,
    sqlite3.SQLITE_RECURSIVE,
}


def split(block):
    """Yields the statements. A semicolon in a string or a comment does not end one."""
    statement = ""
    for piece in block.split(";"):
        statement += piece + ";"
        if sqlite3.complete_statement(statement):
            yield statement.strip()
            statement = ""
    if statement.strip(" \t\r\n;"):
        yield statement.strip()


def compile_error(database, statement):
    try:
        database.execute("EXPLAIN " + statement.rstrip(";"))
    except sqlite3.Error as error:
        if "number of bindings" in str(error):  # SQLite binds only after it has compiled
            return None
        return "it does more than read" if "not authorized" in str(error) else str(error)


database = sqlite3.connect(":memory:")
with open(sys.argv[1], encoding="utf-8") as schema:
    database.executescript(schema.read())
database.set_authorizer(
    lambda action, *_: sqlite3.SQLITE_OK if action in READS else sqlite3.SQLITE_DENY
)
text = draft()
statements = [
    s
    for block in fenced(text, "sql") or [text]
    for s in split(block)
    if COMMENT.sub("", s).strip("; \t\r\n")
]
found = [
    finding(5, f"the statement does not compile: {why}", s.rstrip(";"))
    for s in statements
    if (why := compile_error(database, s))
]
if text.strip() and not statements:
    found = [finding(5, "there is no SQL statement")]
answer(found)
