"""The rows of the conformance suite: a store, the options of its test, and what every runner has to report."""

import dataclasses
from collections.abc import Mapping

MODES: dict[str, dict[str, object]] = {
    "memory": {"disposable": True},
    "folder": {"folder": True},
    "simulation": {"disposable": True, "simulate": True},
}
MEMORY, FOLDER, SIMULATION = ("memory",), ("folder",), ("simulation",)
MESSAGE = "planted failure"
FRAME = r"\([^()\n]*@store@:\d+"  # the driver fills in the runner's source file
WARNING = "the test passes, but"
GAPS = ["quotes-values", "unusual-values"]  # of a store that refuses quotes


@dataclasses.dataclass(frozen=True)
class Row:
    name: str
    verdict: str  # holds, breaks, unknown or skipped; "fails" for a test that is red outside a run
    store: Mapping[str, object] = dataclasses.field(default_factory=dict)
    options: Mapping[str, object] = dataclasses.field(default_factory=dict)  # None removes one of the driver's
    contract: Mapping[str, object] = dataclasses.field(default_factory=dict)  # the history of a failure has to record it
    modes: tuple[str, ...] = tuple(MODES)
    says: tuple[str, ...] = ()  # patterns that the output has to match
    omits: tuple[str, ...] = ()
    files: Mapping[str, str] = dataclasses.field(default_factory=dict)  # a pattern for the content of each glob
    replays: bool = False  # the failure has to be shrunk, fail again in a replay, and pass without the bug


def planted(failure: str, at: str = "put") -> dict[str, object]:
    return {"failure": failure, "at": at}


LOST = planted("lost")
LRU = {"capacity": 3, "eviction": "lru"}
FIFO_ONCE = {"queue": "fifo", "duplicates": False}
PLAN = "causalcheck-out/**/plan.json"

FAILURES = [
    Row("control", "holds", options={"strict": True}, omits=(WARNING,)),
    Row("lost", "breaks", LOST, replays=True),
    *(Row(kind, "breaks", planted(kind), says=(MESSAGE, FRAME), replays=True) for kind in ("error", "panic", "assertion", "soft-assertion")),
    Row("background", "breaks", planted("background"), says=(MESSAGE,)),
    Row("abort", "breaks", planted("abort"), replays=True),
    Row("hang", "unknown", planted("hang"), {"call_timeout": "1000ms"}, modes=MEMORY + SIMULATION, says=(r"put\(",)),
    # Only a store in a folder claims the guarantee `availability`.
    Row("hang-in-folder", "breaks", planted("hang"), {"call_timeout": "1000ms"}, modes=FOLDER, says=("never returns",)),
    Row("timeout-text", "breaks", planted("timeout-text"), says=(MESSAGE,)),
    *(Row(errno, "unknown", planted(errno)) for errno in ("ECONNRESET", "EHOSTUNREACH")),
    *(Row(f"{kind}-is-no-refusal", "breaks", planted(kind, "quote"), says=(MESSAGE,)) for kind in ("panic", "assertion", "soft-assertion")),
    Row("error-in-open", "fails", planted("error", "open"), says=(MESSAGE,)),
    *(Row(f"{kind}-in-open", "fails", planted(kind, "open"), says=(MESSAGE, FRAME)) for kind in ("panic", "assertion", "soft-assertion")),
    *(Row(f"{kind}-in-{at}", "fails", planted(kind, at), says=(MESSAGE,))
      for kind in ("assertion", "soft-assertion") for at in ("close", "teardown")),
    Row("error-in-close", "holds", planted("error", "close"), modes=MEMORY),
    Row("skip", "skipped", planted("skip", "open")),
]

OPTIONS = [
    Row("refusal", "holds", planted("rejected", "quote"), says=(WARNING, "(?i)untested.*unusual-values")),
    Row("strict", "unknown", planted("rejected", "quote"), {"strict": True}, says=("(?i)untested.*unusual-values",)),
    Row("untested", "holds", planted("rejected", "quote"), {"strict": True, "untested": GAPS}),
    Row("not-disposable", "holds", options={"disposable": None}, modes=MEMORY),
    Row("budget", "holds", options={"seed": 7, "runs": 11, "time": "600000ms"}, says=("SEED=7 ", "RUNS=11 ", "TIME=600000ms")),
    Row("unchecked-claim", "unknown", options={"claims": ["no-lost-updates"]}, says=("never checked: no-lost-updates",)),
    Row("linearizable", "holds", options={"claims": ["linearizable"]}, says=("real-time|linearizable",)),
    Row("claims-keep-the-model", "breaks", LOST, {"claims": ["linearizable"]}),
    Row("request-faults", "holds", options={"faults": ["drop-answer"]}, modes=MEMORY, says=("faults .*drop-answer",)),
    Row("crash", "holds", options={"faults": ["crash"], "runs": 4}, modes=FOLDER, says=("faults .*crash",)),
    Row("power-loss", "breaks", options={"faults": ["power-loss"], "file_system": "posix"}, modes=FOLDER,
        files={PLAN: '"file_system": "posix"'}),
    Row("clients", "breaks", options={"faults": ["power-loss"], "clients": 1}, modes=FOLDER, files={PLAN: '"clients": 1,'}),
    Row("flags", "holds", options={"flags": ["--claim=linearizable"]}, says=("real-time|linearizable",)),
    Row("paths", "breaks", LOST, {"out": "elsewhere", "corpus": "kept"}, files={"elsewhere/**/plan.json": "put", "kept/**/*.json": "put"}),
    # The driver then accepts the failure. A simulation would be `unknown`, because the failure ends its runs before any race.
    Row("known", "breaks", planted("error"), {"known": "known.txt"}, modes=MEMORY + FOLDER),
    Row("no-shrinking", "breaks", LOST, {"shrink_time": "0ms"}, omits=("shrunk from", "after shrinking")),
    Row("every-interleaving", "holds", options={"every_interleaving": True, "seed": None, "runs": None, "clients": 2, "time": "600000ms",
                                                "flags": None}, modes=SIMULATION, says=("interleaving",)),
    Row("s3-is-not-used", "fails", options={"s3": True}, modes=MEMORY, says=("no request to the S3 endpoint",)),
    # This store cannot show what these do, only that they exist and do no harm.
    Row("harmless", "holds", options={"jobs": 2, "lag_ms": 5, "detects_corruption": True}, modes=FOLDER),
]

CONTRACTS = [
    Row("first-way", "holds", {"capacity": 3}, {"runs": 60}, LRU, MEMORY + SIMULATION),
    Row("wrong-eviction", "breaks", {"capacity": 3}, {}, LRU | {"eviction": "fifo"}, MEMORY + SIMULATION),
    Row("wrong-capacity", "breaks", {"capacity": 2}, {}, LRU, MEMORY + SIMULATION),
    Row("evicts", "holds", {"capacity": 3}, {}, {"evicts": True}, MEMORY + SIMULATION),
    Row("never-evicts", "breaks", {"capacity": 3}, {}, {"evicts": False}, MEMORY + SIMULATION),
    Row("ttl", "holds", {"ttl_ms": 600_000}, {"clock": True}, {"ttl_ms": 600_000, "exact_expiry": ["get"]}, MEMORY),
    Row("short-ttl", "breaks", {"ttl_ms": 60_000}, {"clock": True}, {"ttl_ms": 600_000, "exact_expiry": ["get"]}, MEMORY),
    Row("persistent", "holds", contract={"persistent": True}, modes=FOLDER),
    Row("not-persistent", "breaks", contract={"persistent": True}, modes=MEMORY),
    Row("queue", "holds", {"queue": True}, {}, FIFO_ONCE, MEMORY + SIMULATION),
    Row("late-queue", "holds", {"queue": True, "delay_ms": 5}, {}, FIFO_ONCE | {"lag_ms": 50}, MEMORY),
    Row("too-late-queue", "breaks", {"queue": True, "delay_ms": 3_600_000}, {}, FIFO_ONCE | {"lag_ms": 5}, MEMORY),
    Row("redelivery", "holds", {"queue": True, "redelivery_ms": 30}, {}, {"redelivery_ms": 30}, MEMORY),
    Row("moved-redelivery", "holds", {"queue": True, "redelivery_ms": 60_000}, {"clock": True}, {"redelivery_ms": 60_000}, MEMORY),
    Row("no-redelivery", "breaks", {"queue": True}, {"clock": True}, {"redelivery_ms": 60_000}, MEMORY),
    Row("untested-in-contract", "holds", planted("rejected", "quote"), {"strict": True}, {"untested": GAPS}),
    # The store lacks the verbs that these are about. Only the harness reads them, so they have to reach it unchanged.
    Row("other-fields", "breaks", LOST, modes=MEMORY, contract={
        "keys": ["prefixes", "case"], "values": "text", "sorted": True, "ranges": ["gte", "lt"], "steps": ["get", "put"],
        "cursors": "snapshot", "atomic": ["put"], "durability": "write", "isolated": True, "updates_keep_ttl": False,
        "consistency": "linearizable", "scope": "all", "restarts": True, "watch": ["ordered"], "survives": ["crash"]}),
    Row("log-fields", "breaks", LOST, modes=MEMORY, contract={"offsets": "sparse", "retention": True, "single_topic": True}),
    Row("points", "breaks", LOST, modes=MEMORY, contract={"points": ["compacts"]}),
    Row("checked-files", "breaks", LOST, modes=MEMORY, contract={"detects_corruption": ["*.sst"]}),
    Row("dictionary", "breaks", LOST, modes=MEMORY,
        contract={"dictionary": {"keys": ["meta"], "values": ["tombstone"], "sizes": [100], "durations": [250]}}),
    Row("siblings", "breaks", LOST, modes=MEMORY, contract={"siblings": True}),
    Row("concurrent_close", "breaks", LOST, modes=MEMORY, contract={"concurrent_close": True}),
    Row("stable_results", "breaks", LOST, modes=MEMORY, contract={"stable_results": True}),
    Row("stores_null", "breaks", LOST, modes=MEMORY, contract={"stores_null": False}),
]

ROWS = FAILURES + OPTIONS + CONTRACTS
