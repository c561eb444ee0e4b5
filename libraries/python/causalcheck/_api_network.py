"""The event loop of a set of nodes, as docs/spec/network-protocol.md defines it."""

from __future__ import annotations

import asyncio
import copy
import functools
import json
import math
import os
from collections import defaultdict
from collections.abc import Callable
from heapq import heappop, heappush
from typing import Any

from . import _Caller, _is_awaitable, _Json
from ._api_copy import copy_of, text_of
from ._api_errors import AdapterError, problem_of
from ._api_host import Host, Life, drive, errors_of_nodes, globals_of
from ._api_loop import PLAIN, NodeLoop
from ._api_node import Nodes
from ._api_points import points
from ._api_store import SKIPPED, Table
from ._world import active, real_monotonic

_SENDS_TRACED = 20_000
_STORM_DEPTH, _STORM_SENDS, _STORM_EVENTS = 8, 10_000, 1_000_000
_SLOW_STORM_SENDS, _SLOW_STORM_GROWTH, _SLOW_STORM_DOUBLINGS = 100, 4, 5
_DEADLINE_SHARE = 0.8
_Problem = tuple[object, ...]


class Event:
    """Something for one node. The queue has it as (due, order of its scheduling, event)."""

    host: Host
    is_cancelled: bool

    def cancel(self) -> None:
        self.is_cancelled = True


class _Message(Event):
    def __init__(self, link: _Link, content: object, depth: int, sent: int) -> None:
        self.host, self.link, self.connection = link.to, link, link.known
        self.content, self.depth = content, depth
        self.sent = sent  # the tick, if it is traced
        self.is_cancelled = False


class _Timer(Event):
    """Also the news of a connection, and the end of a sync. It ends with its life."""

    def __init__(self, life: Life, fire: Callable[[], object], period: int = 0) -> None:
        self.host, self.life, self.fire = life.host, life, fire
        self.period, self.is_cancelled = period, False


class _Call(Event):
    """It is cancelled when it has ended."""

    def __init__(self, number: int, host: Host, call: list[Any], tries: int, moves: int) -> None:
        self.number, self.host, self.call, self.tries = number, host, call, tries
        self.moves = moves  # of its client, when it was made
        self.is_cancelled = False


class _Rule:
    def __init__(self, mode: str, ms: int, count: int, fault: int, delays: list[int] | None = None) -> None:
        self.mode, self.delays, self.count, self.fault = mode, delays or [ms], count, fault
        self.messages = 0  # that it has met


class _Link:
    def __init__(self, sender: int, to: Host) -> None:
        self.sender, self.to = sender, to
        self.rule: _Rule | None = None
        self.floor = self.connection = self.known = 0
        self.delayed: list[tuple[int, _Message]] = []  # with their due times


def _nothing_told() -> _Json:
    return {"at": [], "ended": [], "passed": [], "hits": [], "sends": [], "receipts": [], "notes": [], "fired": [], "watched": []}


def _at_once(result: Any, name: str) -> Any:
    """Refuses an awaitable, which would pass every check."""
    if type(result) in PLAIN or not _is_awaitable(result):
        return result
    if asyncio.iscoroutine(result):
        result.close()
    raise AdapterError(f"{name} has to return at once, so it cannot be async or return an awaitable")


class Network:
    """The nodes of one run."""

    # Without slots, an object with over 30 attributes is slow to read.
    __slots__ = ("awaited", "burst", "burst_at", "burst_max", "caller", "calls_made", "checks", "clock", "current", "deadline", "deepest", "depth",
                 "earlier_burst", "finished", "has_begun", "has_syncs", "hosts", "journal", "left", "links", "longest", "loops_of_generators", "mark",
                 "moved", "nodes", "noted", "open", "queue", "scheduled", "seed", "sends_by_depth", "shortest", "states", "tick", "tokens", "told",
                 "traced", "traces", "until", "verdict", "watched")

    def __init__(self, nodes: Nodes, caller: _Caller, run: _Json, mark: Callable[[str], None] | None = None) -> None:
        """`run` is the `api` of the request `reset`."""
        self.mark, self.nodes, self.caller = mark, nodes, caller
        self.seed: int = run.get("seed", 0)
        self.traces, self.burst_max = run.get("trace", False), run.get("burst", _STORM_SENDS)
        self.journal = os.open(run["journal"], os.O_WRONLY | os.O_APPEND) if os.path.exists(run.get("journal", "")) else None
        self.clock: int = 0
        self.tick = self.scheduled = self.traced = self.noted = self.calls_made = 0
        self.queue: list[tuple[int, int, Event]] = []
        self.hosts = [Host(self, number) for number in range(nodes.count)]
        self.links = [{to.id: _Link(sender.id, to) for to in self.hosts} for sender in self.hosts]
        self.current = self.hosts[0].life  # the one whose code is running, or ran last
        self.depth = self.deepest = 0
        self.burst_at = self.burst = self.earlier_burst = 0  # the deep messages of one millisecond, and of the busy ones right before it
        self.sends_by_depth: defaultdict[int, int] = defaultdict(int)
        self.deadline = math.inf
        self.shortest = self.longest = 0  # of the timers
        self.until, self.awaited, self.left = "", 0, 1  # of the current `run` step, which ends when `left` is 0 or less
        self.open: dict[int, _Call] = {}
        self.finished: list[tuple[int, _Call, object, _Problem]] = []  # in the current event
        self.moved: dict[str, tuple[int, int]] = {}  # by client: its node, and how often it has moved
        self.tokens: dict[str, object] = {}
        self.loops_of_generators: dict[int, NodeLoop] = {}  # by the id of an async generator
        self.states: list[object] = [None] * nodes.count
        self.checks = False  # whether inspections call the verb `invariant`
        self.watched: list[str] = []  # the fields of each state that the harness checks
        self.has_syncs = self.has_begun = False
        self.told = _nothing_told()
        self.verdict: _Json = {}  # a failure, a broken invariant, a storm, or why control is lost; each ends the run

    def begin(self) -> Table:
        """Starts the nodes, and returns the table of node 0. Raises what they raise."""
        with globals_of(self):
            tables = [host.start() for host in self.hosts]
        if self.nodes.invariant and not self.hosts[0].life.state:
            raise TypeError("the network's invariant needs the function state in the table of each node")
        self.has_begun = True
        return tables[0]

    def perform(self, steps: list[list[Any]], deadline_ms: float) -> _Json:
        """The fields of the response to these steps."""
        self.deadline = real_monotonic() + _DEADLINE_SHARE * deadline_ms / 1000
        NodeLoop.blocked_s = _DEADLINE_SHARE * deadline_ms / 1000
        with globals_of(self):
            for step in steps:
                if self.verdict:
                    break
                if step[0] != "run":
                    self.tick += 1
                    self.told["at"] += self.tick, self.clock
                _STEPS[step[0]](self, *step[1:])
        told, self.told = self.told, _nothing_told()
        if "lost" in self.verdict:
            return {"outcome": "info", "text": self.verdict["lost"]}
        return {"api": {**told, **self.verdict, "now": [self.tick, self.clock], "timers": [self.shortest, self.longest], "depth": self.deepest,
                        "syncs": self.has_syncs, "full": len(self.queue) >= _STORM_EVENTS, **points.take_rows()}}

    def close(self) -> None:
        with globals_of(self):
            for host in self.hosts:
                host.close()
        self.queue.clear()
        if self.journal is not None:
            os.close(self.journal)
            self.journal = None

    def _trace(self, name: str, *rest: object) -> None:
        """Adds a row to a list of the response, and to the journal."""
        row = [self.tick, self.clock, *rest]
        self.told.get(name, []).append(row)
        if self.journal is not None:
            os.write(self.journal, f"{json.dumps([name, row])}\n".encode())

    def enter(self, life: Life) -> None:
        """Comes before any code of the user."""
        if self.mark:
            self.mark(f"node {self.tick} {self.clock} {life.host.id}")
        if self.journal is not None:
            self._trace("node", life.host.id)
        self.current = life
        loop = active.loop = life.loop
        asyncio._set_running_loop(loop)

    def note_generator(self, generator: object) -> None:
        self.loops_of_generators[id(generator)] = self.current.loop

    def close_generator(self, generator: object) -> None:
        """The garbage collector may call this while another node runs."""
        self.loops_of_generators.pop(id(generator)).close_generator(generator)

    def fail(self, host: Host, error: BaseException, kind: str = "") -> None:
        if "failure" not in self.verdict:
            self.verdict["failure"] = [host.id, *problem_of(error, kind)]

    def _add(self, due: int, event: Event) -> None:
        self.scheduled += 1
        heappush(self.queue, (due, self.scheduled, event))

    def schedule(self, life: Life, due: int, fire: Callable[[], object]) -> None:
        self._add(due, _Timer(life, fire))

    def set_timer(self, life: Life, ms: int, fire: Callable[[], object], repeats: bool) -> Event:
        if ms < self.shortest or not self.shortest:
            self.shortest = ms
        if ms > self.longest:
            self.longest = ms
        timer = _Timer(life, fire, ms if repeats else 0)
        self._add(self.clock + ms, timer)
        if len(self.queue) >= _STORM_EVENTS:
            self.verdict.setdefault("storm", life.host.id)
        return timer

    def send(self, host: Host, to: int, content: object) -> None:
        try:
            link = self.links[host.id][to]
        except (KeyError, TypeError):
            raise TypeError(f"send needs the id of a node, from 0 to {len(self.hosts) - 1}, not {to!r}") from None
        message = _Message(link, copy_of(content, "a message"), self.depth + 1, 0)
        self.tick += 1
        if self.traces and self.traced < _SENDS_TRACED:
            self.traced += 1
            message.sent = self.tick
            self._trace("sends", host.id, link.to.id, link.rule.fault if link.rule else 0, text_of(content))
        if link.rule:
            self._apply(link.rule, message)
        elif link.floor > self.clock:
            self._post(link.floor, message)
        else:
            self.scheduled += 1
            heappush(self.queue, (self.clock + 1, self.scheduled, message))
        self.sends_by_depth[message.depth] += 1
        if message.depth >= _STORM_DEPTH:
            if self.burst_at != self.clock:
                goes_on = self.burst_at + 1 == self.clock and self.burst > _STORM_SENDS
                self.burst_at, self.burst, self.earlier_burst = self.clock, 0, self.earlier_burst + self.burst if goes_on else 0
            self.burst += 1
        if self.earlier_burst + self.burst > self.burst_max or len(self.queue) >= _STORM_EVENTS:
            self.verdict.setdefault("storm", host.id)
        if self.until in ("send", "crash") and self.awaited == host.id:
            self.left -= 1
            if self.left == 0 and self.until == "crash":
                host.die()

    def _apply(self, rule: _Rule, message: _Message) -> None:
        link = message.link
        usual, late = max(self.clock + 1, link.floor), self.clock + 1 + rule.delays[rule.messages % len(rule.delays)]
        if rule.mode == "copy":
            self._post(usual, message)
            self._post(late, _Message(link, copy_of(message.content, "a message"), message.depth, message.sent))
        elif rule.mode == "delay":
            link.floor = max(usual, late)
            self._post(link.floor, message)
        elif rule.mode == "reorder":
            self._post(late, message)
        if rule.messages == 0:
            self.told["hits"].append(rule.fault)
        rule.messages += 1
        rule.count -= 1
        if rule.count == 0:
            link.rule = None

    def _post(self, due: int, message: _Message) -> None:
        self._add(due, message)
        if due > self.clock + 1:
            message.link.delayed.append((due, message))

    def _run(self, ms: int, until: str = "", awaited: int = 0, count: int = 0) -> None:
        end, queue, verdict = self.clock + ms, self.queue, self.verdict
        self.until, self.awaited = until, awaited
        self.left = int(awaited in self.open) if until == "call" else count if until else 1
        while self.left > 0 and not verdict:
            if not queue or queue[0][0] > end:
                self.clock = end
                break
            entry = heappop(queue)
            due, _, event = entry
            if due > self.clock:
                self.clock = due
            # This is the hottest code. Each kind has its own lines, because Python adapts a line to one class.
            if type(event) is _Timer:
                life = event.life
                if event.is_cancelled or not life.is_alive:
                    continue
            elif event.is_cancelled:
                continue
            else:
                life = event.host.life
            if life.host.is_paused or not life.is_alive:
                self._put_aside(entry)
                continue
            self._run_event(life, event)
            if real_monotonic() > self.deadline and not verdict:
                self._give_up()
        self.until = ""

    def _put_aside(self, entry: tuple[int, int, Event]) -> None:
        """For a node that is paused or down."""
        event = entry[2]
        host = event.host
        if host.is_paused or (host.keeps_messages and type(event) is _Message):
            host.inbox.append(entry)
        elif type(event) is _Call:
            self._end(event, None, ("rejected", f"n{host.id} is down"))

    def _give_up(self) -> None:
        """With slow handlers, a storm reaches the request's deadline before its limit."""
        sends, depth = self.sends_by_depth, max(self.sends_by_depth, default=0)
        latest = count = max(sends[depth], sends[depth - 1])
        doublings = 0
        for earlier in range(depth - 1, 0, -1):
            if 2 * sends[earlier] <= count:
                count, doublings = sends[earlier], doublings + 1
        has_grown = latest >= max(_SLOW_STORM_SENDS, _SLOW_STORM_GROWTH * sends[depth // 2]) and doublings >= _SLOW_STORM_DOUBLINGS
        if depth >= _STORM_DEPTH and has_grown:
            self.verdict["storm"] = self.current.host.id
        else:
            self.verdict["lost"] = "the handlers of the nodes return, but together they need longer than --call-timeout"

    def _run_event(self, life: Life, event: Any) -> None:
        loop, kind = life.loop, type(event)
        if self.mark or self.journal is not None:
            self.enter(life)
        elif life is not self.current:  # as `enter`, without a call
            self.current, active.loop = life, loop
            asyncio._set_running_loop(loop)
        if kind is _Timer and event.period:
            self.scheduled += 1
            heappush(self.queue, (self.clock + event.period, self.scheduled, event))
        try:
            if kind is _Call:
                self._make(life, event)
            elif (result := self._receive(life, event) if kind is _Message else event.fire()) is not None:
                loop.watch(result)
        except errors_of_nodes() as error:
            self.fail(life.host, error)
        if loop.ready or loop.raised:
            loop.drain()
        self.depth = 0
        if self.finished:
            self._end_finished()
        if life.state or self.checks:
            self.inspect(life)

    def note(self, host: Host, kind: str, text: str = "") -> None:
        if self.traces and self.noted < _SENDS_TRACED:
            self.noted += 1
            self._trace("notes", host.id, kind, text)

    def note_fired(self, number: int) -> None:
        self._trace("fired", self.current.host.id, number)

    def inspect(self, life: Life) -> None:
        if not life.is_alive or self.verdict:
            return
        try:
            if life.state:
                self._take_state(life, _at_once(life.state(), "state"))
        except errors_of_nodes() as error:
            if isinstance(error, AdapterError) and not self.has_begun:
                raise
            self.fail(life.host, error)
        if self.checks and not self.open and life.store:
            ways = life.store.table.get("invariant") or {}
            for way in ways.values() if isinstance(ways, dict) else [ways]:
                if self.checks and not self.verdict:
                    self._ask(life, way)

    def _take_state(self, life: Life, state: object) -> None:
        if self.traces and (text := text_of(state)) != life.state_text:
            life.state_text = text
            self.note(life.host, "state", text)
        if self.watched and life.watch(state, self.watched):
            self.told["watched"].append([self.tick, self.clock, life.host.id, life.watched])
        if invariant := self.nodes.invariant:
            before = self.states[:]
            self.states[life.host.id] = copy_of(state, "a state")
            result = invariant(self.states[:], before)
            if result is not None and result is not True:
                self._check_result(life, _at_once(result, "the network's invariant"))

    def _check_result(self, life: Life, result: object) -> None:
        if result is False or (isinstance(result, str) and result):
            self.verdict["broken"] = [life.host.id, result or ""]

    def _ask(self, life: Life, way: Callable[[], object]) -> None:
        """Calls a way of the verb `invariant`. It opens no connection, since that would disturb a client's session."""
        async def answer() -> object:
            return await life.store.settled(way()) if life.store else None

        tick = self.tick
        outcomes: list[tuple[object, BaseException | None]] = []
        drive(answer(), lambda result, error: outcomes.append((result, error)))
        life.loop.drain()
        if not outcomes or tick != self.tick:  # each send takes a tick
            self.checks = False
        elif outcomes[0][1] is None:
            self._check_result(life, outcomes[0][0])
        elif problem_of(outcomes[0][1])[0] == "threw":
            self.fail(life.host, outcomes[0][1])

    def _receive(self, life: Life, message: _Message) -> object:
        if message.connection != message.link.connection:
            return None
        self.tick += 1
        if message.sent:
            self._trace("receipts", message.sent)
        self.depth = message.depth
        if self.depth > self.deepest:
            self.deepest = self.depth
        if self.until == "receipt" and self.awaited == life.host.id:
            self.left -= 1
        return life.on_message(message.link.sender, message.content) if life.on_message else None

    def _link(self, sender: int, to: int, *rule: Any) -> None:
        self.links[sender][to].rule = _Rule(*rule)

    def _heal(self, sender: int, to: int) -> None:
        link = self.links[sender][to]
        for due, message in link.delayed:
            if due > self.clock + 1:
                self._add(self.clock + 1, copy.copy(message))
                message.is_cancelled = True
        link.rule, link.floor, link.delayed = None, 0, []

    def _connect(self, a: int, b: int) -> None:
        for link in self.links[a][b], self.links[b][a]:
            link.connection += 1
            life = self.hosts[link.sender].life
            self.schedule(life, self.clock, functools.partial(_learn_of, life, link, link.connection))

    def _skew(self, node: int, ms: int) -> None:
        self.hosts[node].skew = ms

    def _disk(self, node: int, ms: int) -> None:
        self.hosts[node].sync_ms = ms

    def _check(self, _: int) -> None:
        self.checks = True

    def _watch(self, _: int, names: list[str]) -> None:
        self.watched = names

    def _pause(self, node: int) -> None:
        self.hosts[node].is_paused = True

    def _resume(self, node: int) -> None:
        host = self.hosts[node]
        for due, order, event in host.inbox:
            heappush(self.queue, (-1 if type(event) is _Call else due, order, event))
        host.is_paused, host.inbox = False, []

    def _start(self, node: int, is_synced: bool = False) -> None:
        try:
            self.hosts[node].start(is_synced)
        except errors_of_nodes() as error:
            self.fail(self.hosts[node], error)
        self._resume(node)

    def _crash(self, node: int, keeps_messages: bool) -> None:
        host = self.hosts[node]
        host.die()
        self.states[node] = None
        host.is_paused, host.keeps_messages = False, keeps_messages
        host.inbox = [entry for entry in host.inbox if keeps_messages and type(entry[2]) is _Message]
        for call in list(self.open.values()):
            if call.host is host:
                self._end(call, None, ("failed", f"n{node} crashed"))
        host.close()

    def _call(self, home: int, tries: int, asked: list[Any]) -> None:
        client, reconnects = asked[0], asked[1] == "reconnect"
        host = self.hosts[self.moved.get(asked[3][0] if reconnects else client, (home, 0))[0]]
        call = self.open[self.calls_made] = _Call(self.calls_made, host, asked, tries, self._moves_of(client))
        self.calls_made += 1
        if not reconnects:
            self._add(self.clock, call)
        elif host.life.is_alive:
            self._reconnect(host.life, call)
        else:
            self._end(call, None, ("rejected", f"n{host.id} is down"))

    def _moves_of(self, client: str) -> int:
        return self.moved.get(client, (0, 0))[1]

    def _reconnect(self, life: Life, call: _Call) -> None:
        self.enter(life)
        self._make(life, call)
        life.loop.drain()
        if any(one is call and result is True for _, one, result, _ in self.finished):
            self.moved[call.call[0]] = (call.host.id + 1) % len(self.hosts), call.moves + 1
        self._end_finished()

    def _make(self, life: Life, call: _Call) -> None:
        def finish(result: object, error: BaseException | None) -> None:
            if life.is_alive:
                problem = problem_of(error) if error is not None else ("skipped", "") if result is SKIPPED else ()
                self.finished.append((call.number, call, None if problem else result, problem))

        if self.moved and call.moves != self._moves_of(call.call[0]):
            self.finished.append((call.number, call, None, ("failed", "its client has moved")))
        elif life.store:
            drive(life.store.call(*call.call), finish)

    def _end_finished(self) -> None:
        finished, self.finished = self.finished, []
        for _, call, result, problem in sorted(finished):
            if call.host.life.is_alive:
                self._end(call, result, problem)

    def _end(self, call: _Call, result: object, problem: _Problem) -> None:
        if problem and problem[0] == "rejected" and call.tries > 1:
            call.tries -= 1
            call.host = self.hosts[(call.host.id + 1) % len(self.hosts)]
            self.told["passed"].append([call.number, self.tick, call.host.id])
            self._add(self.clock, call)
            return
        del self.open[call.number]
        call.is_cancelled = True
        self.tick += 1
        self.told["ended"].append([call.number, self.tick, self.clock, call.host.id, result, *([problem] if problem else [])])
        if self.until == "call" and self.awaited == call.number:
            self.left = 0


def _learn_of(life: Life, link: _Link, connection: int) -> object:
    link.known = connection
    return life.on_connect(link.to.id) if life.on_connect else None


_STEPS: dict[str, Callable[..., None]] = {
    "run": Network._run, "call": Network._call, "link": Network._link, "heal": Network._heal, "crash": Network._crash,
    "start": Network._start, "pause": Network._pause, "resume": Network._resume, "skew": Network._skew, "connect": Network._connect,
    "disk": Network._disk, "check": Network._check, "points": lambda _, __, orders: points.apply(orders), "watch": Network._watch}
