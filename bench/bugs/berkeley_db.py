"""A table of Berkeley DB with transactions and recovery. docs/results/bugs.md has its command."""

import importlib

from causalcheck.api import Environment, serve

berkeley = importlib.import_module("bsddb3.db")  # it has no type stubs


def open_table(env: Environment) -> dict[str, object]:
    home = berkeley.DBEnv()
    subsystems = berkeley.DB_INIT_TXN | berkeley.DB_INIT_LOG | berkeley.DB_INIT_LOCK | berkeley.DB_INIT_MPOOL
    home.open(str(env.folder), berkeley.DB_CREATE | berkeley.DB_RECOVER | subsystems)
    db = berkeley.DB(home)
    db.open("db", berkeley.DB_BTREE, berkeley.DB_CREATE | berkeley.DB_AUTO_COMMIT)
    return {"put": lambda key, value: db.put(key.encode(), value), "get": lambda key: db.get(key.encode()),
            "close": lambda: (db.close(), home.close()), "contract": {"values": "bytes"}}


serve(open_table, folder=True)
