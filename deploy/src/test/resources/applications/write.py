"""Inserts rows through Python drivers. Applications.java describes the arguments and the output."""

import asyncio
import itertools
import os
import sys
import threading
import time
from collections.abc import Callable

import asyncpg
import psycopg
import sqlalchemy

Insert = Callable[[int], None]
INSERT = "INSERT INTO writes VALUES (%s, %s)"


def with_psycopg(name: str, url: str) -> Insert:
    """Keeps one session. A busy client is nearly always waiting for a result, and a new one connects for each row."""
    session: psycopg.Connection | None = None

    def insert(number: int) -> None:
        nonlocal session
        if session is None or session.closed:
            session = psycopg.connect(url)
        with session.transaction():
            if name.startswith("psycopg-busy"):
                session.execute("SELECT pg_sleep(0.5)")
            session.execute(INSERT, (name, number))
        if name.startswith("psycopg-new"):
            session.close()

    return insert


def with_sqlalchemy(name: str, url: str) -> Insert:
    engine = sqlalchemy.create_engine(url.replace("postgresql://", "postgresql+psycopg://"))

    def insert(number: int) -> None:
        with engine.begin() as session:
            session.exec_driver_sql(INSERT, (name, number))

    return insert


def with_asyncpg(name: str, url: str) -> Insert:
    loop = asyncio.new_event_loop()
    session: asyncpg.Connection | None = None

    async def insert(number: int) -> None:
        nonlocal session
        if session is None or session.is_closed():
            session = await asyncpg.connect(url)
        await session.execute("INSERT INTO writes VALUES ($1, $2)", name, number)

    return lambda number: loop.run_until_complete(insert(number))


def write(name: str, url: str) -> None:
    drivers = {"sqlalchemy": with_sqlalchemy, "asyncpg": with_asyncpg}
    insert = drivers.get(name.split("/")[0], with_psycopg)(name, url)
    for number in itertools.count(1):
        try:
            insert(number)
            result = "ok"
        except Exception as error:
            result = repr(error)
        os.write(1, f"{name} {number} {time.time_ns() // 1_000_000} {result}\n".encode())
        time.sleep(0 if result == "ok" and name.startswith("psycopg-busy") else 0.2)


clients = [threading.Thread(target=write, args=argument.split("=", 1)) for argument in sys.argv[1:]]
for client in clients:
    client.start()
for client in clients:
    client.join()
