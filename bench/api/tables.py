"""The tables of guide_tests.py and of its peer state_machine.py."""

import sqlite3
from typing import Any


def sqlite_table(folder: str) -> dict[str, Any]:
    db = sqlite3.connect(folder + "/db", isolation_level=None, check_same_thread=False)
    db.executescript("PRAGMA journal_mode = WAL; PRAGMA synchronous = OFF; CREATE TABLE IF NOT EXISTS kv (key TEXT PRIMARY KEY, value TEXT)")
    return {"put": lambda key, value: db.execute("REPLACE INTO kv VALUES (?, ?)", (key, value)),
            "get": lambda key: (db.execute("SELECT value FROM kv WHERE key = ?", (key,)).fetchone() or [None])[0],
            "delete": lambda key: db.execute("DELETE FROM kv WHERE key = ?", (key,)), "close": db.close}


def dict_table() -> dict[str, Any]:
    data: dict[str, str] = {}
    return {"put": data.__setitem__, "get": data.get, "delete": lambda key: data.pop(key, None), "close": lambda: None}
