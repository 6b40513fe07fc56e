"""draftmill works in a database that publishes its tables for logical replication."""

import contextlib

from jobs import QUICK_GROUP, QUICK_MODEL
from life import Life
from stack import Stack, own_config


def test_a_mailing_is_submitted_sent_erased_and_pruned():
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP)
        stack.config = own_config(stack.folder)
        stack.start_pg()
        stack.sql("CREATE PUBLICATION everything FOR ALL TABLES")
        stack.migrate()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        with Life(stack, 20, measure=contextlib.nullcontext) as life:
            life.correct()
            life.deliver()
            life.audit()
