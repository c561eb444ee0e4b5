"""PostgreSQL with a standby that serves scans. A session's token is its position in the write-ahead log. It needs psycopg2.

    causalcheck fuzz cluster:standby.json --faults none --time 10s                    # holds
    causalcheck fuzz cluster:standby.json --faults none --time 10s --env WAIT=off     # breaks: a scan misses a write
"""

import os
import time
from typing import Any

import psycopg2
from causalcheck import nodes
from causalcheck.api import Environment, serve

PRIMARY, STANDBY = nodes()
connections: dict[str, Any] = {}


def ask(node: str, statement: str, *arguments: object) -> Any:
    if node not in connections or connections[node].closed:
        connections[node] = psycopg2.connect(f"postgresql://postgres@{node}")
        connections[node].autocommit = True
    with connections[node].cursor() as cursor:
        cursor.execute(statement, arguments)
        return cursor.fetchall() if cursor.description else []


def await_standby(position: str) -> None:
    while not ask(STANDBY, "SELECT pg_last_wal_replay_lsn() >= %s", position)[0][0]:
        time.sleep(0.001)


def session(run: str, position: str) -> dict[str, Any]:
    def at_primary(statement: str, *arguments: str) -> Any:
        nonlocal position
        rows = ask(PRIMARY, statement, run, *arguments)
        position = ask(PRIMARY, "SELECT pg_current_wal_flush_lsn()")[0][0]
        return rows[0][0] if rows else None

    def scan(bounds: dict[str, str]) -> Any:
        if os.environ.get("WAIT") != "off":
            await_standby(position)
        return ask(STANDBY, "SELECT key, value FROM pairs WHERE run = %s AND key >= %s AND coalesce(key < %s, true) ORDER BY key",
                   run, bounds.get("gte", ""), bounds.get("lt"))

    upsert = "INSERT INTO pairs VALUES (%s, %s, %s) ON CONFLICT (run, key) DO UPDATE SET value = excluded.value"
    return {"put": lambda key, value: at_primary(upsert, key, value),
            "get": lambda key: at_primary("SELECT value FROM pairs WHERE run = %s AND key = %s", key),
            "delete": lambda key: at_primary("DELETE FROM pairs WHERE run = %s AND key = %s", key),
            "scan": scan, "close": lambda: position}


def make(env: Environment) -> dict[str, Any]:
    return {**session(env.name, "0/0"), "connect": lambda client, token="0/0": session(env.name, token),
            "contract": {"consistency": "causal", "keys": ["prefixes"], "ranges": ["gte", "lt"], "evicts": False}}


ask(PRIMARY, "CREATE TABLE IF NOT EXISTS pairs (run text, key text, value text, PRIMARY KEY (run, key))")
await_standby(ask(PRIMARY, "SELECT pg_current_wal_flush_lsn()")[0][0])
serve(make)
