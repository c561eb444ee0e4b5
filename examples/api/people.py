"""SQLite through SQL. Its reference is a database in memory, which never gets an index.

With the argument "unguarded", the migration is made outside a transaction.
"""

import random
import sqlite3
import sys
from typing import Any

from causalcheck.api import Environment, Rejected, serve

CITIES = ["Lima", "Oslo", "Pune"]


def some_name(seed: int, size: int) -> str:
    return "".join(random.Random(seed).choices("abé' ", k=1 + size // 40))


class People:
    def __init__(self, path: str, *pragmas: str) -> None:
        self.db = sqlite3.connect(path, isolation_level=None)
        for pragma in pragmas:
            self.sql("PRAGMA " + pragma)
        self.sql("CREATE TABLE IF NOT EXISTS people (id INTEGER PRIMARY KEY AUTOINCREMENT, name UNIQUE, city)")

    def sql(self, statement: str, *arguments: object) -> list[Any]:
        try:
            return self.db.execute(statement, arguments).fetchall()
        except sqlite3.IntegrityError as error:
            raise Rejected(str(error)) from error

    def add(self, name: str, city: str) -> object:
        return self.sql("INSERT INTO people (name, city) VALUES (?, ?) RETURNING id", name, city)[0][0]

    def move(self, person: int, city: str) -> object:
        return self.sql("UPDATE people SET city = ? WHERE id = ? RETURNING name", city, person)

    def remove(self, person: int) -> object:
        return self.sql("DELETE FROM people WHERE id = ? RETURNING name", person)

    def migrate(self) -> None:
        """Adds the column `origin` and fills it, or drops it again."""
        try:
            if "unguarded" not in sys.argv:
                self.sql("BEGIN IMMEDIATE")
            if self.sql("SELECT 1 FROM pragma_table_info('people') WHERE name = 'origin'"):
                self.sql("ALTER TABLE people DROP COLUMN origin")
            else:
                self.sql("ALTER TABLE people ADD COLUMN origin")
                self.sql("UPDATE people SET origin = city")
            self.db.commit()
        finally:
            self.db.rollback()

    def living_in(self, city: str) -> object:
        return self.sql("SELECT name FROM people WHERE city = ? ORDER BY name", city)

    def everybody(self) -> object:
        return self.sql("SELECT * FROM people ORDER BY id")

    def close(self) -> None:
        self.db.close()


def make(env: Environment) -> dict[str, Any]:
    people = People(env.folder + "/people.db", "synchronous = EXTRA", "journal_mode = " + env.draw("journal", ["delete", "wal"]))
    return {
        "operations": {
            "add": {"args": [some_name, CITIES], "run": people.add, "makes_id": True},
            "move": {"args": [{"result_of": "add"}, CITIES], "run": people.move},
            "remove": {"args": [{"result_of": "add"}], "run": people.remove},
            "migrate": {"run": people.migrate},
            "living_in": {"args": [CITIES], "run": people.living_in, "read_only": True},
            "everybody": {"run": people.everybody, "read_only": True},
        },
        "reference": lambda: People(":memory:"),
        "maintain": {"add_index": lambda: people.sql("CREATE INDEX IF NOT EXISTS by_city ON people (city, name)"),
                     "drop_index": lambda: people.sql("DROP INDEX IF EXISTS by_city")},
        "invariant": lambda: people.sql("PRAGMA integrity_check") == [("ok",)],
        "close": people.close,
        "contract": {"persistent": True},
    }


serve(make, folder=True)
