"""One PostgreSQL server. It needs psycopg2. With SYNCHRONOUS_COMMIT=off, a crash loses acknowledged writes.

The cluster file removes postmaster.pid, because the server does not start again if it was killed while it created that file.
"""

import functools
from typing import Any

import psycopg2
from causalcheck import nodes
from causalcheck.api import Environment, serve


def verbs() -> dict[str, Any]:
    @functools.cache
    def connection() -> Any:
        made = psycopg2.connect(f"postgresql://postgres@{nodes()[0]}")
        made.autocommit = True
        return made

    def ask(statement: str, *arguments: object) -> list[Any]:
        if connection().closed:
            connection.cache_clear()
        with connection().cursor() as cursor:
            cursor.execute(statement, arguments)
            return list(cursor.fetchall()) if cursor.description else []

    insert = "INSERT INTO pairs VALUES (%s, %s) ON CONFLICT (key) DO "
    return {"put": lambda key, value: ask(insert + "UPDATE SET value = excluded.value", key, value),
            "put_if_absent": lambda key, value: bool(ask(insert + "NOTHING RETURNING key", key, value)),
            "get": lambda key: next((row[0] for row in ask("SELECT value FROM pairs WHERE key = %s", key)), None),
            "delete": lambda key: ask("DELETE FROM pairs WHERE key = %s", key),
            "list": lambda prefix: ask("SELECT key, value FROM pairs WHERE starts_with(key, %s)", prefix),
            "maintain": {"vacuum": lambda: ask("VACUUM pairs"), "checkpoint": lambda: ask("CHECKPOINT")}}


def make(_env: Environment) -> dict[str, Any]:
    return {**verbs(), "connect": lambda _client: verbs(), "contract": {"consistency": "linearizable"}}


with psycopg2.connect(f"postgresql://postgres@{nodes()[0]}") as first, first.cursor() as setup:
    setup.execute("CREATE TABLE IF NOT EXISTS pairs (key text PRIMARY KEY, value text)")
serve(make)
