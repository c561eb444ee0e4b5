"""One watch of the whole API, and every notification that it gets. docs/reference/tables.md#watches has the rules."""

from __future__ import annotations

import contextlib
import threading
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from . import _is_awaitable, _Json
from ._api_errors import text_of
from ._api_keys import keys_as_bytes

if TYPE_CHECKING:
    import asyncio

    from ._api_store import OpenStore

_PROMISED_LAG_MS = 2000
_UNPROMISED_LAG_MS = 20
_EVENTS_MAX = 100_000
_POLL_S = 0.001
_real_monotonic, _real_sleep = time.monotonic, time.sleep


class _Subscription:
    stop: object = None
    is_closed = False
    ended: str | None = None


class Watch:
    """`target` is its key, prefix or topic. The store may notify it from any thread."""

    def __init__(self, store: OpenStore, client: str, method: str, target: object) -> None:
        self.store, self.client, self.method, self.target = store, client, method, target
        self.is_of_log = method.startswith("subscribe")
        self.promised = ("complete",) if store.contract.get("watch") is None else store.contract["watch"]
        delivers = "complete" in self.promised or "latest" in self.promised
        self.lag_ms = store.contract.get("lag_ms") or (_PROMISED_LAG_MS if delivers else _UNPROMISED_LAG_MS)
        self.lock = threading.Lock()  # guards the next three
        self.events: list[_Json] = []
        self.told = 0
        self.revision: object = None  # of the last notification
        self.reads: set[asyncio.Future[Any]] = set()  # that notifications have started
        self.subscription: _Subscription | None = None
        self.has_timed_out = False

    def subscribe(self, watch: Callable[..., object], get: Callable[[object], object]) -> None:
        """From the last revision on, if there is one."""
        self.close()
        own = _Subscription()

        def notify(first: Any, *rest: object) -> None:
            if isinstance(first, BaseException):
                own.ended = text_of(first)
            elif own.ended is None:
                self.note(first if isinstance(first, list) else [(first, *rest)], own.is_closed, get)

        def deliver(record: object, offset: object = None) -> None:
            notify(record if isinstance(record, BaseException) else self.target, record, offset)

        after = [] if self.revision is None else [self.revision]
        own.stop = self.store.awaited(watch(self.target, deliver if self.is_of_log else notify, *after))
        self.subscription = own

    def note(self, changes: list[Any], is_late: bool, get: Callable[[object], object]) -> None:
        encoder, events, revision = self.store.encoder, [], None
        for i, (key, value, *more) in enumerate(changes):
            revision = more[0] if more else None
            marks = {"revision": encoder.row(revision), "joined": i > 0 or None, "late": is_late or None}
            events.append({"key": encoder.row(key), "value": encoder.value(value)})
            events[-1].update({name: mark for name, mark in marks.items() if mark is not None})
            if "readable" in self.promised and not is_late:
                self.read(events[-1], get)
        with self.lock:
            if len(self.events) >= _EVENTS_MAX:
                raise OverflowError("the notifications do not end")
            self.events += events
            if revision is not None and not is_late:
                self.revision = revision

    def read(self, event: _Json, get: Callable[[object], object]) -> None:
        """A read that fails says nothing of the version."""

        def keep(done: asyncio.Future[Any]) -> None:
            if not done.cancelled() and done.exception() is None:
                event["read"] = [self.store.encoder.value(done.result())]
            self.reads.discard(done)

        with contextlib.suppress(Exception):
            found: Any = get(keys_as_bytes(event["key"]) if self.store.encoder.has_byte_keys else event["key"])
            if _is_awaitable(found):
                import asyncio

                task = asyncio.ensure_future(found, loop=asyncio.get_running_loop())
                self.reads.add(task)
                task.add_done_callback(keep)
            else:
                event["read"] = [self.store.encoder.value(found)]

    def close(self) -> None:
        own, self.subscription = self.subscription, None
        if own and callable(own.stop):
            self.store.awaited(own.stop())
        if own:
            own.is_closed = True

    def pause(self) -> None:
        if self.store.caller.is_driven:
            self.store.caller.sleep_in_loop(_POLL_S)
        else:
            _real_sleep(_POLL_S)

    def notifications(self) -> _Json:
        """Those since the last call."""
        while self.reads:
            self.pause()
        with self.lock:
            first, self.told = self.told, len(self.events)
            told: _Json = {"first": first, "events": [dict(event) for event in self.events[first:]]}
        return {**told, "ended": self.subscription.ended} if self.subscription and self.subscription.ended else told

    def is_behind(self, key: object, expected: object) -> bool:
        with self.lock:
            own = [event["value"] for event in self.events if event["key"] == key and "late" not in event]
        is_open = self.subscription is not None and self.subscription.ended is None
        return is_open and (own[-1] if own else self.store.encoder.absent) != expected

    def catch_up(self, key: object, value: object) -> _Json:
        """Waits until the last notification of `key` has `value`, as a read returned it."""
        if self.has_timed_out:
            return self.notifications()
        key = self.store.encoder.row(key)
        expected, until, turns = self.store.encoder.value(value), _real_monotonic() + self.lag_ms / 1000, 0
        # Time is counted in turns too, so that a stall of this process is not taken for silence.
        while self.is_behind(key, expected) and turns < 3:
            turns += _real_monotonic() > until
            self.pause()
        self.has_timed_out = self.is_behind(key, expected)
        return {**self.notifications(), "timed_out": True} if self.has_timed_out else self.notifications()
