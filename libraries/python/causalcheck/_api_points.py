"""`buggify` and `sometimes`, as docs/spec/table-protocol.md#points defines them. The harness decides which visits are true."""

from __future__ import annotations

from _thread import allocate_lock  # a simulation replaces the locks of `threading`, and would switch threads at them
from collections.abc import Iterable
from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from ._api_network import Network


class _Armed:
    def __init__(self, number: int, skip: int, node: int | None) -> None:
        self.number, self.skip, self.node = number, skip, node


class _Points:
    def __init__(self) -> None:
        self.network: Network | None = None  # of this run
        self._lock = allocate_lock()
        self._armed: dict[str, list[_Armed]] = {}
        self._told: set[tuple[str, str, bool]] = set()  # in this run
        self._rows: list[tuple[object, ...]] = []

    def _tell(self, row: tuple[str, str, bool]) -> None:
        if not isinstance(row[1], str):
            raise TypeError("buggify and sometimes need a name as their first argument")
        with self._lock:
            self._told.add(row)
            self._rows.append(row)

    def _fires(self, name: str) -> bool:
        node = self.network.current.host.id if self.network else None
        with self._lock:
            armed = self._armed.get(name, [])
            for one in armed:
                one.skip -= one.node in (None, node)
            fired = [one.number for one in armed if one.skip < 0]
            armed[:] = [one for one in armed if one.skip >= 0]
            if fired and not self.network:
                self._rows.append(("fired", fired[0]))
        if fired and self.network:
            self.network.note_fired(fired[0])
        return bool(fired)

    def buggify(self, name: str) -> bool:
        row = "buggify", name, name in self._armed and self._fires(name)
        if row not in self._told:
            self._tell(row)
        return row[2]

    def sometimes(self, name: str, condition: object) -> None:
        if callable(condition):
            raise TypeError("sometimes needs a condition, not a function")
        if (row := ("sometimes", name, bool(condition))) not in self._told:
            self._tell(row)

    def apply(self, orders: Iterable[Any]) -> None:
        for order in orders:
            with self._lock:
                if order == "disarm":
                    self._armed.clear()
                else:
                    self._armed.setdefault(order[1], []).append(_Armed(order[0], order[2], order[3]))

    def end_run(self) -> None:
        self.apply(["disarm"])
        self.network = None

    def begin_run(self) -> None:
        with self._lock:
            self._told.clear()
            self._rows = [row for row in self._rows if row[0] != "fired"]

    def take_rows(self) -> dict[str, object]:
        """For the `api` of a response."""
        if not self._rows:
            return {}
        with self._lock:
            rows, self._rows = self._rows, []
        return {"points": rows}


points = _Points()
