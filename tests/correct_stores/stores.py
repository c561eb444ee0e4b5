"""Correct stores for scripts/correct-stores."""

import sqlite3

from causalcheck.testing import store_test


@store_test(folder=True, strict=True)
def test_sqlite(env):
    db = sqlite3.connect(f"{env.folder}/db", isolation_level=None, check_same_thread=False)
    db.executescript("pragma synchronous=extra; pragma journal_mode=wal; create table if not exists t(k text primary key, v text)")
    return {"put": lambda key, value: db.execute("replace into t values(?, ?)", (key, value)),
            "get": lambda key: (db.execute("select v from t where k = ?", (key,)).fetchone() or [None])[0],
            "delete": lambda key: db.execute("delete from t where k = ?", (key,)),
            "size": lambda: db.execute("select count(*) from t").fetchone()[0],
            "maintain": lambda: db.execute("pragma wal_checkpoint(truncate)").fetchall(), "close": db.close}


class Database:
    def __init__(self):
        self.rows = {}

    async def read(self, key):
        return self.rows.get(key)

    async def write(self, key, value):
        self.rows[key] = value

    async def swap(self, key, old, new):
        if self.rows.get(key) != old:
            return False
        self.rows[key] = new
        return True


@store_test(simulate=True, disposable=True, strict=True)
async def test_counters(env):
    db = env.gated(Database(), reads=["read"], writes=["write", "swap"])

    async def increment(key, amount):
        while True:
            old = await db.read(key)
            if await db.swap(key, old, (old or 0) + amount):
                return (old or 0) + amount

    return {"put": db.write, "get": db.read, "increment": increment, "contract": {"values": "number"}}
