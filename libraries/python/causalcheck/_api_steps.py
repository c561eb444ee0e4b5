"""Serves a table in lock step. One adapter lasts for all runs, and makes a store for each."""

from __future__ import annotations

import asyncio
import functools
import gc
import json
import random
import time
from collections.abc import Generator
from typing import TYPE_CHECKING

from . import _api_store, _api_watch, _Json
from ._api_errors import text_of
from ._replace import Replacement
from ._steps import Runs, _TurnCaller, faults

if TYPE_CHECKING:
    from .api import _ApiAdapter


class TableRuns(Runs):
    def __init__(self, table: _ApiAdapter) -> None:
        _api_store.Clock.behind_s = 1461 * 86_400  # the times in a history count from 2030, as in saved ones
        super().__init__(lambda: None, False, {})
        self.table = table
        self.channel = table.answers  # the adapter has taken standard output
        self.output = self.channel.fileno()
        table.call = _TurnCaller(None, False)
        # The table's own waits and timestamps follow the virtual clock too.
        _api_store.real_time, _api_store.real_sleep = time.time, time.sleep
        _api_watch._real_monotonic, _api_watch._real_sleep = time.monotonic, time.sleep

    def run(self) -> None:
        """Afterwards clocks, threads and event loops are real again, for the teardown of a test."""
        super().run()
        Replacement.is_on, self.loop.has_ended = False, True
        asyncio.set_event_loop(None)
        random.seed()

    def answer_plainly(self, request: _Json) -> Generator[None, None, None]:
        made = yield from self.freely(self.loop.in_worker(functools.partial(self.table.perform, request, "")))
        answer: _Json = {"outcome": "info", "text": "the store does not return"}
        if made.done():
            answer = {"outcome": "info", "text": text_of(made.exception())} if made.exception() else {"outcome": "ok", **made.result()}
        if request["op"] == "hello":
            gc.freeze()  # the collections of send_report need not look at modules
            answer.update(in_turn=False, lock_step={"version": 1, "isolated": False, "faults": faults, "answers_500": True})
        self.write(json.dumps({"id": request["id"], **answer}))

    async def make_adapter(self) -> _ApiAdapter:
        self.table.answers = self.responses
        self.adapter = self.table
        return self.table

    def die(self, client: str) -> None:
        super().die(client)
        if self.table.open_store:
            self.table.open_store.abandon(client.partition("~")[0])

    def end_run(self) -> Generator[None, None, None]:
        self.adapter = None
        yield from super().end_run()
        yield from self.freely(self.loop.in_worker(self.table.end_run))
        self.loop.cancel_all()
        yield
