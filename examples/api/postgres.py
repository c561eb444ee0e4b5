"""Transactions of PostgreSQL with list appends. It needs psycopg2, and a database in PGHOST, PGUSER and so on.

    causalcheck fuzz 'exec:python3 examples/api/postgres.py' --claim serializable
"""

from __future__ import annotations

import contextlib
import sys
from pathlib import Path
from typing import Any

import psycopg2

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "libraries/python"))
from causalcheck.api import Environment, Rejected, serve

UPSERT = "INSERT INTO causalcheck AS t VALUES (%s, %s, %s) ON CONFLICT (run, key) DO UPDATE SET value = "
STATEMENTS = {"get": "SELECT value FROM causalcheck WHERE run = %s AND key = %s",
              "put": UPSERT + "excluded.value", "append": UPSERT + "t.value || excluded.value"}
idle: list[Any] = []


def new_connection() -> Any:
    connection = psycopg2.connect(options="-c deadlock_timeout=10ms")
    connection.set_session(isolation_level="SERIALIZABLE")
    return connection


def verbs_of(run: str) -> dict[str, Any]:
    connection = idle.pop() if idle else new_connection()

    def transact(steps: list[tuple[str, ...]]) -> list[str | None]:
        results = []
        try:
            with connection, connection.cursor() as cursor:
                for op, *arguments in steps:
                    cursor.execute(STATEMENTS[op], (run, *arguments))
                    results.append((cursor.fetchone() or [None])[0] if op == "get" else None)
        except psycopg2.extensions.TransactionRollbackError as conflict:
            raise Rejected(str(conflict)) from conflict
        return results

    def alone(*step: str) -> str | None:
        while True:
            with contextlib.suppress(Rejected):
                return transact([step])[0]

    return {"transact": transact, "get": lambda key: alone("get", key), "put": lambda key, value: alone("put", key, value),
            "close": lambda: idle.append(connection)}


def make(env: Environment) -> dict[str, Any]:
    return {**verbs_of(env.name), "connect": lambda client: verbs_of(env.name),
            "contract": {"steps": ["get", "append"], "keys": ["plain"]}}


idle.append(new_connection())
with idle[0], idle[0].cursor() as setup:
    setup.execute("SELECT pg_advisory_xact_lock(1)")
    setup.execute("CREATE TABLE IF NOT EXISTS causalcheck (run text, key text, value text, PRIMARY KEY (run, key))")
serve(make, disposable=True)
