"""framework_worker - the loop of python_worker.py on the frameworks that a team would pick.

    framework_worker.py langgraph|dbos BROKERS CONNINFO MODEL_URL IN_FLIGHT

The calls, the audit trail and Kafka are those of the tuned worker, so only the framework differs.
Each call is a node of a graph with LangGraph's PostgreSQL checkpointer, or a step of a DBOS
workflow. requirements.txt lists the packages.
"""

import sys
from typing import TypedDict

import python_worker
from psycopg.conninfo import conninfo_to_dict

POOL_SIZE = 16


class State(TypedDict, total=False):
    job: dict
    n: int
    text: str
    issues: list | None


class LangGraphWorker(python_worker.Worker):
    async def prepare(self, conninfo):
        from langgraph.checkpoint.postgres.aio import AsyncPostgresSaver
        from langgraph.graph import END, START, StateGraph
        from psycopg_pool import AsyncConnectionPool

        async def generator(state):
            return {"n": 0, "text": await self.generate(state["job"])}

        async def critic(state):
            return {"issues": await self.criticize(state["job"], state["n"], state["text"])}

        async def refiner(state):
            text = await self.refine(state["job"], state["n"], state["text"], state["issues"])
            return {"n": state["n"] + 1, "text": text}

        def after_critic(state):
            is_capped = state["n"] == state["job"]["limits"]["max_refinements"]
            return END if state["issues"] is None or is_capped else "refiner"

        pool = AsyncConnectionPool(
            conninfo,
            min_size=POOL_SIZE,
            open=False,
            timeout=600,
            kwargs={"autocommit": True, "prepare_threshold": 0},
        )
        await pool.open()
        checkpointer = AsyncPostgresSaver(pool)
        await checkpointer.setup()
        graph = StateGraph(State).add_node(generator).add_node(critic).add_node(refiner)
        graph.add_edge(START, "generator").add_edge("generator", "critic")
        graph.add_conditional_edges("critic", after_critic).add_edge("refiner", "critic")
        self.graph = graph.compile(checkpointer=checkpointer)

    async def refine_until_passed(self, job):
        state = await self.graph.ainvoke({"job": job}, {"configurable": {"thread_id": job["id"]}})
        return "no_issues" if state["issues"] is None else "max_iterations", state["text"]


class DBOSWorker(python_worker.Worker):
    async def prepare(self, conninfo):
        from dbos import DBOS, SetWorkflowID

        url = "postgresql://{user}@127.0.0.1:{port}/{dbname}".format(**conninfo_to_dict(conninfo))
        DBOS(
            config={
                "name": "bench",
                "system_database_url": url,
                "sys_db_pool_size": POOL_SIZE,
                "log_level": "ERROR",
                "run_admin_server": False,
            }
        )

        def as_step(method):
            async def step(*arguments):
                return await method(*arguments)

            return DBOS.step(name=method.__name__)(step)

        self.generate, self.criticize, self.refine = map(
            as_step, (self.generate, self.criticize, self.refine)
        )

        @DBOS.workflow()
        async def workflow(job):
            return await python_worker.Worker.refine_until_passed(self, job)

        async def run_workflow(job):
            with SetWorkflowID(job["id"]):
                return await workflow(job)

        self.refine_until_passed = run_workflow
        DBOS.launch()


if __name__ == "__main__":
    worker = {"langgraph": LangGraphWorker, "dbos": DBOSWorker}[sys.argv[1]]
    python_worker.main(worker, *sys.argv[2:])
