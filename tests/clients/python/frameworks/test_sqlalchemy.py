"""The outbox for SQLAlchemy, with `alchemy_app.py` on PostgreSQL."""

import asyncio

import sqlalchemy as sa
from outbox_cases import OutboxCases
from servers import DatabaseTestCase
from sqlalchemy.ext.asyncio import AsyncSession
from sqlalchemy.orm import Session
from support import WAIT, eventually

from overwatch import TaskSpec
from overwatch.sqlalchemy import Outbox


class SqlAlchemyTest(OutboxCases, DatabaseTestCase):
    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        cls.python("-c", "from alchemy_app import *; metadata.create_all(engine)")

    def program(self, body):
        return (
            "from alchemy_app import *\n"
            "from sqlalchemy.orm import Session\n"
            "submit = lambda spec: outbox.submit(session, spec)\n"
            "die_after_commit = lambda: sa.event.listen(session, 'after_commit', die)\n"
            f"with Session(engine) as session, session.begin():\n{body}"
        )

    def worker(self, **variables):
        return self.spawn("-m", "overwatch", "worker", "alchemy_app:app", f"--lease={WAIT}", **variables)

    def test_an_async_session_submits_and_an_async_engine_relays(self):
        program = """if True:
            import asyncio
            from alchemy_app import *
            from sqlalchemy.ext.asyncio import AsyncSession

            async def main():
                async with AsyncSession(async_engine) as session:
                    await outbox.submit_async(session, record.spec("rolled back"))
                    await session.rollback()
                    print(await outbox.submit_async(session, record.spec("kept")))
                    await session.commit()
                await async_engine.dispose()

            asyncio.run(main())
        """
        self.worker(TEST_DRIVER="asyncpg")
        self.finish(self.python("-c", program).split())
        self.database.stop()
        self.database.start()
        self.finish(self.python("-c", program).split())
        self.assertEqual(self.notes(), ["kept", "kept"])

    def test_sqlite_works_with_a_connection_and_a_new_task_type(self):
        engine = sa.create_engine(f"sqlite:///{self.directory()}/db")
        self.addCleanup(engine.dispose)
        outbox = Outbox(self.app, engine, sa.MetaData())
        outbox.table.create(engine)
        self.app.task("served")(lambda ctx: "done")
        unserved = self.app.task("unserved")(lambda ctx: None)
        with engine.begin() as connection:
            ids = [outbox.submit(connection, spec) for spec in (unserved.spec(), TaskSpec("served"))]
        self.start_worker(self.app, task_types=["served"])
        eventually(lambda: all(map(self.exists, ids)))
        self.assertEqual(self.client.handle(ids[1]).result(WAIT), "done")

    def test_arguments_that_would_lose_the_task_are_refused(self):
        engine, spec = sa.create_engine("sqlite://"), TaskSpec("record")
        outbox = Outbox(self.app, engine, sa.MetaData())
        with self.assertRaisesRegex(TypeError, "use `await outbox.submit_async"):
            outbox.submit(AsyncSession(), spec)
        with self.assertRaisesRegex(TypeError, "use `outbox.submit"):
            asyncio.run(outbox.submit_async(Session(engine), spec))
        with self.assertRaisesRegex(TypeError, "expected the Session or Connection"):
            outbox.submit(engine, spec)
        with self.assertRaisesRegex(TypeError, "expected a TaskSpec"):
            outbox.submit(Session(engine), "record")
        with self.assertRaisesRegex(TypeError, "engine must be"):
            Outbox(self.app, "sqlite://", sa.MetaData())
