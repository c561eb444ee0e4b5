"""Serves a store's whole API: `serve(lambda env: from_mapping(MyCache()))`. docs/reference/tables.md lists the verbs."""

from __future__ import annotations

import contextlib
import errno
import os
import re
import stat
import sys
import tempfile
import threading
import types
from collections.abc import Callable, MutableMapping, Sequence
from typing import TYPE_CHECKING, Any, NamedTuple, TypeVar, cast

from . import Rejected, Undecodable, _Adapter, _Caller, _check_options, _is_async_function, _Json, _print_error, _served_as, _Session
from ._api_errors import LANGUAGE_ERRORS, Outcomes, error_fields, facts_of, note_loop_error, note_thread_error, take_unhandled, text_of
from ._api_keys import has_byte_keys, keys_as_bytes
from ._api_model import Choices, OwnModel
from ._api_node import Invariant, Node, Nodes
from ._api_points import points
from ._api_store import MISSING, Clock, OpenStore, Table, blocking, camel_case, connect_arguments, function_of

if TYPE_CHECKING:
    from ._api_network import Network

__all__ = ["MISSING", "Environment", "Node", "Rejected", "S3Access", "from_mapping", "serve"]

_T = TypeVar("_T")
_OF_NODES = ("crash", "restart", "pause", "resume", "cut", "heal", "find_leader", "get_at")
_NOT_VERBS = ("contract", "operations", "model", "reference", "namespace", "connect", "close", *_OF_NODES)
_OF_THE_CASCADE = ("put", "get", "delete", "put_if", "get_many", "list", "transact", "put_expiring", "maintain", *_OF_NODES)
_used_helpers: set[Callable[..., object]] = set()  # a regression test gets their source


class S3Access(NamedTuple):
    """Where a table with the option `s3` finds its bucket. See docs/reference/s3-endpoint.md."""

    endpoint: str  # each client has its own
    bucket: str  # new and empty in each run, and the same for all clients
    region: str
    access_key_id: str
    secret_access_key: str


class Environment:
    """What a store is made from. A store that is reopened gets the same again."""

    def __init__(self, adapter: _ApiAdapter, chosen: dict[str, int], folder: str | None) -> None:
        self._adapter, self._chosen, self._folder = adapter, chosen, folder
        self.name = adapter.s3_name or "causalcheck" + ("" if folder else os.urandom(16).hex())
        """A new name for this run, for a table, queue or prefix on a server."""

    @property
    def folder(self) -> str:
        """An empty directory for this run."""
        if self._folder is None:
            parent = None if self._adapter.is_in_folder else os.environ.get("CAUSALCHECK_FOLDER")
            self._folder = tempfile.mkdtemp(prefix="store-", dir=parent)
            self._adapter.folders.append(self._folder)
        return self._folder

    @property
    def s3(self) -> S3Access:
        """The bucket that the test serves."""
        if not self._adapter.s3_name:
            raise TypeError("env.s3 needs the option s3")
        variable = os.environ.__getitem__
        return S3Access(variable("AWS_ENDPOINT_URL"), self.name, *map(variable, ("AWS_REGION", "AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY")))

    def draw(self, name: str, choices: Sequence[_T]) -> _T:
        """This run's choice for an option of the store. The first one is its default."""
        options = self._adapter.options
        if name not in options:
            if self._adapter.is_described:
                raise TypeError(f"the option {name} was not drawn for the first store; draw every option every time")
            options[name] = [one if isinstance(one, (str, int, type(None))) else {"$": repr(one)} for one in choices]
        return choices[self._chosen.get(name, 0)]

    def gated(self, inner: _T, **methods: Any) -> _T:
        """With `simulate`, the schedule and the faults reach the methods of `inner` that `reads`, `writes` and `lists` name.

        Otherwise it returns `inner`. See `causalcheck.simulation.gated`.
        """
        if not self._adapter.is_simulated:
            return inner
        from .simulation import gated

        return cast("_T", gated(inner, **methods))

    @staticmethod
    def choose(count: int) -> int:
        """For a model or reference: any number below `count`. The store may do what the model does for any of them."""
        return Choices.choose(count)

    @staticmethod
    def interrupted() -> bool:
        """For a model or reference: true only for a call that a fault may have ended here. The model then returns at once."""
        return Choices.choose(0) == 1

    @staticmethod
    def buggify(name: str) -> bool:
        """Usually false. When the test makes it true, the store takes a rare path, such as failing this write. See docs/guide/points.md."""
        return points.buggify(name)

    @staticmethod
    def sometimes(name: str, condition: object) -> None:
        """Names a condition that has to be true in some run."""
        points.sometimes(name, condition)

    @staticmethod
    def nodes(count: int, start: Callable[[Node], object], /, *, invariant: Invariant | None = None, **contract: object) -> Nodes:
        """Nodes on a simulated network, to be returned in place of a table. They need `disposable`.

        `start` returns the table of one node, and is called again after each crash. `invariant(states, before)` gets what the
        `state` of each table returns, after every event; a node that is down has None. See docs/reference/networks.md.
        """
        return Nodes(count, start, invariant, contract)

    @staticmethod
    def now() -> float:
        """time.time() on the clock that the test moves."""
        return Clock.now()


def _offer_of(table: Table) -> _Json:
    """What depends on the options."""
    verbs = []
    for name, given in table.items():
        if name in _NOT_VERBS or given is None:
            continue
        ways = {f".{way}": one for way, one in given.items()} if isinstance(given, dict) else {"": given}
        if not ways or not all(map(callable, ways.values())):
            raise TypeError(f"{name} has to be a function, or a dict of functions; declarations belong into contract")
        verbs += [camel_case(name) + way for way in ways]
    operations = table.get("operations", {})
    for name, operation in operations.items():
        if "run" not in operation or not ("model" in operation or table.get("reference")):
            raise TypeError(f"the operation {name} needs run, and a model or a reference")
    contract = dict(table.get("contract") or {})
    for field in ("atomic", "exact_expiry"):
        if isinstance(contract.get(field), (list, tuple)):
            contract[field] = [*map(camel_case, contract[field])]
    kinds = {name: ["generated" if callable(kind) else kind for kind in one.get("args", [])] for name, one in operations.items()}
    return {"verbs": verbs, "contract": contract, "operations": kinds,
            "read_only": [name for name, one in operations.items() if one.get("read_only")] or None,
            "makes_ids": [name for name, one in operations.items() if one.get("makes_id")] or None,
            "namespaces": bool(table.get("namespace")), "acks": bool(table.get("ack")), "reference": bool(table.get("reference")),
            "connects": bool(table.get("connect")), "byte_keys": has_byte_keys(contract),
            "tokens": len(connect_arguments(table, "A", "token")) == 2 if table.get("connect") else None}


def _takes_cascade(store: OpenStore) -> bool:
    """Whether a cascade can run on it: that takes put and get of strings."""
    contract = store.contract
    return bool(store.table.get("put") and store.table.get("get") and contract.get("keys") != "number" and not has_byte_keys(contract)
                and contract.get("values", "text") in ("text", "json") and not contract.get("ttl_ms")
                and not contract.get("stores_null") and contract.get("durability") in (None, "write"))


def _refuse(*_: object) -> None:
    raise Rejected("the store has no such method")


def _source_of(helper: Callable[..., object]) -> str:
    import inspect  # late, for it slows the start of every adapter

    return re.sub(".*_used_helpers.*\n", "", inspect.getsource(helper))


def _plain_store_of(store: OpenStore, table: Table) -> object:
    """`table` as `serve` of the main library takes a store."""
    names = [name for name in _OF_THE_CASCADE if table.get(name) and not (name == "transact" and "steps" in store.contract)]
    plain = types.SimpleNamespace(**{"put": _refuse, "get": _refuse, **{name: function_of(table, name) for name in names}})
    if table is not store.table:
        plain.close = lambda: blocking(store.close_of(table))
    elif table.get("connect"):
        plain.connect = lambda client, token=None: _plain_store_of(store, {**blocking(store.connect(client, token))})
    return plain


def _remove_key(store: OpenStore, table: Table, key: object) -> None:
    """Removes a key that the library has written, by whichever verb can."""
    key = keys_as_bytes(key) if store.encoder.has_byte_keys else key
    arguments = {"delete": key, "remove": key, "take": key, "deleteMany": [key], "batch": [("delete", key)]}
    if "delete" in (store.contract.get("steps") or ["delete"]):
        arguments["transact"] = [("delete", key)]
    verb = next((verb for verb in arguments if function_of(table, verb)), None)
    if verb:
        store.awaited(function_of(table, verb)(arguments[verb]))


def _remove_tree(path: str) -> None:
    """Follows no link and enters no mount, for which rmdir fails with EBUSY."""
    with contextlib.suppress(OSError):
        try:
            (os.rmdir if stat.S_ISDIR(os.lstat(path).st_mode) else os.unlink)(path)
        except OSError as error:
            if error.errno not in (errno.ENOTEMPTY, errno.EEXIST):
                raise
            for name in os.listdir(path):
                _remove_tree(os.path.join(path, name))
            os.rmdir(path)


def _mark_output(mark: str) -> None:
    """Tells CausalCheck whose output follows."""
    print(f"\x1ecausalcheck {mark}", file=sys.__stderr__, flush=True)


class _ApiAdapter(_Adapter):
    def __init__(self, make: Callable[[Environment], object], threads: bool, folder: bool, disposable: bool, declaration: _Json) -> None:
        super().__init__(types.SimpleNamespace(put=_refuse, get=_refuse), _Caller(None, False), threads, declaration)
        self.make_table, self.has_threads, self.is_in_folder = make, threads, folder
        self.is_disposable = disposable or bool(folder)
        self.declaration = {**declaration, "folder": True, "closes": True, "remounts": True} if folder else declaration
        self.open_store: OpenStore | None = None
        self.network: Network | None = None  # with one, `open_store` only describes the table of node 0
        self.model: OwnModel | None = None
        self.is_of_api = False
        self.owners: dict[str, _Session] = {}  # by client: the session whose end closes its connection
        self.folders: list[str] = []
        self.warning: _Json = {}  # for the response to the next reset
        self.late_failure: BaseException | None = None  # the first assertion or unhandled error at the end of a run, which fails a test
        self.call.on_loop_error = note_loop_error
        self.mounted = os.environ.get("CAUSALCHECK_FOLDER")
        self.options: dict[str, list[object]] = {}  # the choices of each
        self.is_described = False
        self.is_simulated = False
        self.needs_s3 = False
        self.s3_name = os.environ.get("CAUSALCHECK_S3_CLIENT")  # in a client of the S3 endpoint: that of the store

    def new_store(self, chosen: dict[str, int], prefix: str = "", folder: str | None = None, run: _Json | None = None) -> OpenStore:
        environment = Environment(self, chosen, folder)
        if run and run.get("marks"):
            _mark_output("open")
        table = self.call(self, "make_table", environment)
        if isinstance(table, Nodes):
            table = self.start_nodes(table, run or {})
        return OpenStore(table, lambda: self.make_table(environment), self.call, prefix)

    def start_nodes(self, nodes: Nodes, run: _Json) -> Table:
        """Returns the table of node 0."""
        if self.is_in_folder or self.is_simulated or Clock.is_installed:
            raise TypeError("nodes cannot be combined with folder, simulate or clock: the network has its own crashes and virtual time")
        from ._api_network import Network  # late, for asyncio slows the start of every adapter

        self.network = points.network = Network(nodes, self.call, run, _mark_output if run.get("marks") else None)
        return self.network.begin()

    def offer_of(self, store: OpenStore) -> _Json:
        return {**_offer_of(store.table), **({"network": {"nodes": len(self.network.hosts)}, "checks_events": True} if self.network else {})}

    def take_store(self, store: OpenStore) -> None:
        table = store.table
        first = next((function_of(table, name) for name in ("put", "enqueue") if table.get(name)), None)
        forgets = store.contract.get("evicts") or "capacity" in store.contract
        self.adopt(_plain_store_of(store, table), self.has_threads or _is_async_function(first),
                   {**({"keeps": "cache"} if forgets else {}), **self.declaration})
        self.hello["in_turn"] |= self.is_simulated  # the simulation has a thread for each request

    def are_stores_apart(self, first: OpenStore) -> bool:
        """Whether a second store does not see a key of the first. That can veto `disposable`, and never grants it."""
        table, contract = first.table, first.contract
        is_declared = self.is_disposable or os.environ.get("CAUSALCHECK_DISPOSABLE") == "1"
        if not (table.get("put") and table.get("get")) or (contract.get("keys") == "number" and not is_declared):
            return True
        key = 914237061 if contract.get("keys") == "number" else "causalcheck" + os.urandom(16).hex()
        value = {"bytes": {"$bytes": "76"}, "number": 1}.get(contract.get("values", ""), "v")

        # The runs make the same calls, and report their errors.
        def read(store: OpenStore) -> object:
            return store.stretch([["A", "get", "v", [key]]])["results"]

        before = read(first)
        first.stretch([["A", "put", "-", [key, value]]])
        take_unhandled()
        self.end_run()
        first = self.open_store = self.new_store({})
        after, stores = read(first), [first]
        if after == before:  # a store that has kept the key is never opened twice at once, which could damage its files
            first.stretch([["A", "put", "-", [key, value]]])
            after = read(first)
            with contextlib.suppress(*Outcomes.caught):  # two stores that cannot be open at once share a file or a port
                stores.append(self.new_store({}))
        may_lag = bool(table.get("connect")) or contract.get("consistency") == "eventual"
        are_apart = len(stores) == 2 and read(stores[1]) == before and (may_lag or read(first) == after)
        for store in stores[:1] if are_apart else stores:
            with contextlib.suppress(*Outcomes.caught):
                _remove_key(store, blocking(store.table_for("A", None)), key)
        take_unhandled()
        for store in stores[1:]:
            self.close_store(store)
        return are_apart

    def remove_key(self, key: str) -> None:
        if self.open_store:
            _remove_key(self.open_store, self.open_store.table, key)

    def probe(self) -> _Json:
        """The first calls of the store. They come after hello, so that a hang or an exit in them can be shown as calls."""
        self.open_store = self.new_store({})
        apart = self.are_stores_apart(self.open_store)
        self.end_run()
        return {"api": {"apart": apart}}

    def greeting(self) -> _Json:
        if self.needs_s3 and not self.s3_name:  # a store would find the user's own bucket
            return {"api": {"needs_s3": True}}
        if self.is_in_folder and os.environ.get("CAUSALCHECK_UNGUARDED"):  # or the user's own files
            return {"api": {"needs_guard": True}}
        store = self.new_store({})
        self.is_described = True
        offer = self.offer_of(store)
        self.take_store(store)
        overlaps = self.is_simulated or not self.hello["in_turn"] or bool(self.hello.get("process_per_client"))
        offer.update(options=self.options, disposable=self.is_disposable, probes=True, closes_store=bool(store.table.get("close")),
                     overlaps=overlaps, cascade=_takes_cascade(store), clock=Clock.is_installed, stretches="sequential", drains=False,
                     reads_nodes=True, bursts=True, nests=True, points=True, **({"s3": True} if self.s3_name else {}))
        if self.network:
            offer.update(overlaps=True, stretches="overlapping")
        served_by = _served_as("api", offer["connects"], self.call.is_driven or any(map(_is_async_function, store.table.values())))
        served_by["helpers"] = {helper.__name__: _source_of(helper) for helper in _used_helpers}
        self.open_store = store
        if offer["operations"]:
            self.model = OwnModel(store)
            offer["model_verbs"] = self.model.verbs(offer["verbs"])
        self.end_run()
        return {**self.hello, "near_misses": None, "served_by": served_by, "api": offer}

    def close_store(self, store: OpenStore | None) -> None:
        network, model, self.network, self.model = self.network, self.model, None, None
        try:
            if network:
                network.close()
            elif store:
                blocking(store.close())
            if model:
                model.close()
        except Outcomes.caught as error:  # the next run has another store
            self.warning = error_fields(error)
            self.warning["text"] = "closing the store of a run failed: " + self.warning["text"]
            _print_error()
            if isinstance(error, (*Outcomes.assertions, *LANGUAGE_ERRORS)):
                self.late_failure = self.late_failure or error
        stray = take_unhandled()
        self.late_failure = self.late_failure or stray

    def end_run(self) -> None:
        store, threads = self.open_store, list(self.threads.values())
        points.end_run()
        super().end_run()
        for thread in threads:  # they close their connections
            thread.shutdown()
        self.open_store = None
        self.owners = {}
        self.close_store(store)
        while self.folders:
            _remove_tree(self.folders.pop())
        Clock.offset_ms = 0

    def connection(self, session: _Session) -> object:
        self.owners.setdefault(session.client, session)
        return self.store if self.is_of_api else super().connection(session)

    def disconnect(self, session: _Session) -> None:
        # A late request has a second session of its client, which shares the connection.
        if self.is_of_api and self.open_store and self.owners.get(session.client, session) is session:
            self.owners.pop(session.client, None)
            blocking(self.open_store.disconnect(session.client.partition("~")[0]))
        super().disconnect(session)

    def perform(self, request: _Json, key: str) -> _Json:
        """The fields of the response, also for an error of the user's code."""
        is_setup = request["op"] in ("hello", "probe", "reset", "close", "model")
        try:
            fields = self.dispatch(request, key)
        except (Rejected, Undecodable):
            raise
        except Outcomes.caught as error:
            if request["op"] == "hello" and isinstance(error, Outcomes.skips):
                return {"skip": str(error) or "skipped"}
            _print_error()
            return {"outcome": "info", **(error_fields(error) if is_setup else {"text": text_of(error), "facts": facts_of(error)})}
        stray = None if is_setup or self.is_of_api else take_unhandled()
        return {"outcome": "info", **error_fields(stray, "unhandled")} if stray else fields

    def dispatch(self, request: _Json, key: str) -> _Json:
        op, store = request["op"], self.open_store
        if op in ("hello", "probe"):
            return self.greeting() if op == "hello" else self.probe()
        if op == "reset":
            return self.reset(request)
        if op in ("unmount", "mount"):
            self.end_run()
            self.mounted = request.get("folder")
            return {}
        if request.get("stop"):
            breakpoint()  # The next call is the one that fails. Set your breakpoints, and continue.
        if op == "network" and self.network:
            return self.network.perform(request["steps"], request["deadline_ms"])
        if op not in ("calls", "model") or store is None:
            return super().perform(request, key)
        if op == "model":
            self.model = self.model or OwnModel(store)
            return {"api": {"steps": self.model.steps(request["state"], request["calls"], request["choices"])}}
        _, method, _, arguments, *_ = request["calls"][0]
        for number, session in list(self.sessions.items()):  # a connection is closed by its own thread
            ends = method == "reopen" or not request["session"] or (method == "reconnect" and session.client == arguments[0])
            if ends and number in self.threads and number != request["session"]:
                self.threads[number].submit(self.disconnect, session).result()
        points.apply(request.get("points", ()))
        return {"api": {**store.stretch(request["calls"], request["call_timeout_ms"], request.get("burst", False)), **points.take_rows()}}

    def reset(self, request: _Json) -> _Json:
        super().perform(request, "")
        points.begin_run()
        self.s3_name = self.s3_name and request["run"]
        api = request.get("api", {})
        folder = self.mounted if self.is_in_folder else None
        store = self.open_store = self.new_store(api.get("options", {}), api.get("prefix", ""), folder, api)
        self.is_of_api = bool(api)
        if not api or not self.is_described or any(map(store.table.get, _OF_NODES)):
            self.take_store(store)
        if not api:
            return {}
        warning, self.warning = self.warning, {}
        return {"api": self.offer_of(store), **warning}


def _check_table_options(*, clock: bool = False, folder: bool = False, disposable: bool = False, simulate: bool = False, s3: bool = False,
                         **_: object) -> None:
    if s3 and (folder or clock or simulate):
        raise TypeError("s3 cannot be combined with folder, clock or simulate")
    if not isinstance(disposable, bool):
        raise TypeError("disposable has to be True or False")
    if simulate and (folder or clock):
        other, tested = ("folder", "disk faults") if folder else ("clock", "expiry")
        raise TypeError(f"simulate cannot be combined with {other}; test {tested} in a second test without simulate")


def _serve_simulated(make: Callable[[Environment], object], disposable: bool, declaration: _Json) -> _ApiAdapter:
    from ._api_steps import TableRuns  # late, for it replaces the clocks
    from .simulation import _fix_hash_seed

    _fix_hash_seed()
    adapter = _ApiAdapter(make, False, False, disposable, declaration)
    adapter.is_simulated = True
    TableRuns(adapter).run()
    return adapter


def _serve(make: Callable[[Environment], object], *, threads: bool = False, clock: bool = False, folder: bool = False,
           disposable: bool = False, simulate: bool = False, s3: bool = False, **declaration: object) -> _ApiAdapter:
    """Returns after the last request."""
    hook, threading.excepthook = threading.excepthook, note_thread_error
    try:
        if simulate:
            return _serve_simulated(make, disposable, declaration)
        if clock:
            Clock.install()
        adapter = _ApiAdapter(make, threads, folder, disposable, declaration)
        adapter.needs_s3 = s3
        adapter.serve()
        adapter.end_run()  # the input may have ended without a shutdown
        return adapter
    finally:
        threading.excepthook = hook


def serve(make: Callable[[Environment], object], *, threads: bool = False, clock: bool = False, folder: bool = False,
          disposable: bool = False, simulate: bool = False, s3: bool = False, **declaration: object) -> None:
    """Makes this process the adapter of the stores that `make` returns, one for each run.

    `make` returns a dict of verbs, in snake case: {"put": ..., "get": ..., "put_if_absent": ..., "contract": {...}}.
    Only those are called. A verb may be a dict of several ways, and any function may be a coroutine function.

    threads: several threads may call the store at once. Calls also overlap with `connect`, or with an async `put`.
    clock: the store reads the time in this process, so the test may move the clocks of the module `time`.
    folder: the store keeps all its data in `env.folder`, so that `--faults crash` and `--faults power-loss` work.
    disposable: each store is new and empty, and the test may destroy all data that it can reach. Otherwise keys get a prefix, and
        clear, queues and the moved clock are left out. `folder` implies it.
    simulate: calls overlap in an order that the seed chooses, in virtual time, so a failure replays exactly. See `env.gated`.
    s3: the store keeps all its data in the bucket of `env.s3`, which the test serves. Each client is a process, and the test
        schedules its requests. It implies `disposable`.
    `declaration` is as for `causalcheck.serve`.
    """
    if not callable(make):
        raise TypeError("serve needs a function that makes a new store, such as lambda env: from_mapping({})")
    for warning in _check_options("serve", declaration, "threads", "clock", "disposable", "simulate", "s3"):
        print(warning, file=sys.stderr)
    _check_table_options(clock=clock, folder=folder, disposable=disposable, simulate=simulate, s3=s3)
    _serve(make, threads=threads, clock=clock, folder=folder, disposable=disposable, simulate=simulate, s3=s3, **declaration)


def from_mapping(mapping: MutableMapping[Any, Any], **contract: object) -> dict[str, Any]:
    """The verbs of an object with the interface of MutableMapping. With `stores_null`, a missing value is MISSING."""
    _used_helpers.add(from_mapping)
    absent = MISSING if contract.get("stores_null") else None

    def get_item(key: object) -> object:
        try:
            return mapping[key]
        except KeyError:
            return absent

    def remove(key: object) -> bool:
        try:
            del mapping[key]
        except KeyError:
            return False
        return True

    def offered(name: str, function: Callable[..., object]) -> Callable[..., object] | None:
        return function if getattr(mapping, name, None) is not None else None

    return {
        "put": mapping.__setitem__,
        "get": {"item": get_item, **({"get": lambda key: mapping.get(key, absent)} if hasattr(mapping, "get") else {})},
        "delete": offered("__delitem__", remove), "remove": offered("__delitem__", remove),
        "has": offered("__contains__", lambda key: key in mapping) or offered("__iter__", lambda key: key in mapping),
        "keys": offered("__iter__", lambda: iter(mapping)) or offered("keys", lambda: mapping.keys()),
        "size": offered("__len__", lambda: len(mapping)), "take": offered("pop", lambda key: mapping.pop(key, absent)),
        "get_or_put": offered("setdefault", lambda key, value: mapping.setdefault(key, value)),
        "put_many": offered("update", lambda pairs: mapping.update([(key, value) for key, value in pairs])),
        "values": offered("values", lambda: mapping.values()), "entries": offered("items", lambda: mapping.items()),
        "clear": offered("clear", lambda: mapping.clear()), "close": getattr(mapping, "close", None), "contract": contract,
    }
