"""Managed PostgreSQL, such as Amazon RDS: everything works without a superuser."""

import reviews
from golden import golden
from jobs import QUICK_GROUP, QUICK_MODEL, drain, ends, job, send
from manuals import runs
from stack import Stack


@runs("config/manual/database.md", "create role ana")
def test_the_master_user_can_install_upgrade_and_operate(page):
    with Stack() as stack:
        stack.settings.update(QUICK_GROUP)
        stack.start_pg()
        stack.start_broker()
        stack.start_model(**QUICK_MODEL)
        stack.sql("CREATE ROLE master LOGIN CREATEROLE CREATEDB")
        stack.conninfo = stack.conninfo_of("master")
        for database in ("staging", "draftmill"):  # the second one finds the roles
            stack.sql(f"CREATE DATABASE {database}")
            stack.conninfo += f" dbname={database}"
            assert stack.migrate().stderr == ""
        golden(stack.migrate().stdout)
        stack.sql("DELETE FROM draftmill.routine_file")
        assert "routines/triggers.sql" in stack.migrate().stdout

        stack.sql("ALTER ROLE draftmill_worker PASSWORD 'secret'")
        page.run(stack.sql)
        stack.sql("CREATE ROLE grafana LOGIN IN ROLE draftmill_reader")
        for role in ("ana", "grafana", "draftmill_operator"):
            assert stack.sql("SHOW idle_in_transaction_session_timeout", role=role) == [("1min",)]
        jit = "SELECT reset_val FROM pg_settings WHERE name = 'jit'"
        assert stack.sql(jit, role="grafana") == [("off",)]
        stack.sql("ALTER DATABASE draftmill RESET jit")  # as in one that is shared
        assert stack.sql(jit, role="draftmill_reader") == [("off",)]

        stack.settings["DRAFTMILL_DATABASE_CONNINFO"] = stack.conninfo_of("draftmill_worker")
        reviews.set_undo_seconds(stack, 0)
        send(stack, job("plain", data_subject="p-1"), job("reviewed", stakes="high"))
        drain(stack)
        assert ends(stack, "plain") == {"plain": ("passed", "no_issues")}
        answer = reviews.decide(stack, reviews.review_of(stack, "reviewed"), "approve", role="ana")
        drain(stack)
        assert reviews.state_of(stack, answer.decision_id) == ("final", None)
        assert stack.sql("SET ROLE draftmill_owner; SELECT draftmill.erase('p-1')") == [(1,)]
        operator = {"DRAFTMILL_DATABASE_CONNINFO": stack.conninfo_of("draftmill_operator")}
        stack.draftmill("verify", "--results", env=operator)
        assert "reviewed" in stack.draftmill("export", "--since", "2025-01-01", env=operator).stdout
