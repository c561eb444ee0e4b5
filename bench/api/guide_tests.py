"""Tests as the guide writes them, with the calls that state_machine.py makes."""

from typing import Any

from causalcheck.api import Environment
from causalcheck.testing import store_test
from tables import dict_table, sqlite_table


@store_test(disposable=True, strict=True)
def test_dict(env: Environment) -> dict[str, Any]:
    return dict_table()


@store_test(folder=True, strict=True, faults="none")
def test_sqlite(env: Environment) -> dict[str, Any]:
    return sqlite_table(env.folder)
