"""Nodes in Python: asyncio on the virtual clock, copies of messages, and the journey under pytest. event_loops_test.py checks the trace."""

import shutil
import sys
import textwrap

from tests.network import event_loops_test
from tests.network.event_loops_test import call, run
from tests.program import FIND_ONLY, SOURCE, ProgramTest
from tests.runners.journey import line_after

HEAD = """import asyncio, collections, dataclasses, enum, random, threading, time
from causalcheck.api import serve
"""
GET = call(0, "A", "get", "a")
# The register of Attiya, Bar-Noy and Dolev. BUG plants a bug.
QUORUM = """import asyncio, itertools, os
from causalcheck.testing import store_test

BUG = os.environ.get("BUG")

class Replica:
    def __init__(self, node):
        self.node, self.answers = node, {}
        node.kept["starts"] = node.kept.get("starts", 0) + 1
        self.numbers = zip(itertools.repeat(node.kept["starts"]), itertools.count())
        self.data = {} if BUG == "forgets" else node.kept.setdefault("data", {})

    def merge(self, key, entry):
        self.data[key] = max(self.data.get(key, entry), entry)
        return self.data[key]

    async def receive(self, sender, message):
        kind, number, key, entry = message
        if kind == "ask":
            self.node.send(sender, ("answer", number, key, self.merge(key, entry)))
        elif number in self.answers or BUG == "raises":
            self.answers.pop(number).set_result(entry)

    async def exchange(self, key, entry):
        number = next(self.numbers)
        answer = self.answers[number] = asyncio.Future()
        entry = self.merge(key, entry)
        while not answer.done():
            for peer in self.node.peers:
                self.node.send(peer, ("ask", number, key, entry))
            await asyncio.wait([answer], timeout=0.05)
        return max(entry, answer.result())

    async def put(self, key, value):
        version, _ = await self.exchange(key, (0, ""))
        await self.exchange(key, (version + 1, value))

    async def get(self, key):
        entry = await self.exchange(key, (0, ""))
        await self.exchange(key, entry)
        return entry[1] if entry[0] else None

@store_test(disposable=True)
def test_register(env):
    def start(node):
        replica = Replica(node)
        node.on_message(replica.receive)
        return {"put": replica.put, "get": replica.get}

    return env.nodes(3, start, consistency="linearizable")
"""
# Each node gossips its rows, and acknowledges a write once it is on its disk. BUG plants a bug that one word of the contract shows.
DURABLE = """import asyncio, os
from causalcheck.api import serve

BUG, WORDS = os.environ["BUG"], eval(os.environ["WORDS"])

def start(node):
    rows, durable, heard = node.kept.setdefault("rows", {}), {}, {}
    durable.update(rows)
    marks = {"ticks": 0, "is_tidy": True, "has_left": False}

    def merge(into, news):
        into.update({key: max(row, into.get(key, row)) for key, row in news.items()})

    @node.on_message
    def receive(sender, news):
        heard[sender], marks["is_tidy"] = node.monotonic(), True
        if news == "leave":
            marks["has_left"] = True
        else:
            merge(rows, news)
            if BUG != "no sync_now":
                node.sync_now()
            merge(durable, news)

    def tick():
        marks["ticks"] = 0 if BUG == "wraps" and marks["ticks"] == 2 else marks["ticks"] + 1
        marks["is_tidy"] = BUG != "untidy"
        node.after(1, lambda: marks.update(is_tidy=True))
        for peer in node.peers:
            node.send(peer, durable)

    async def put(key, value):
        while marks["has_left"] or (BUG == "needs all" and any(node.monotonic() - heard.get(peer, 0) > 2000 for peer in node.peers)):
            await asyncio.sleep(1)
        row = rows[key] = max(rows.values(), default=[0])[0] + 1, node.id, value
        synced = node.sync()
        if BUG != "no await":
            await synced
        merge(durable, {key: row})

    def name(other):
        assert other in range(3) and (BUG != "not itself" or other in node.peers)

    async def invariant():
        return marks["is_tidy"] or "it is untidy"

    node.every(1000, tick)
    ways = {"name": name} if "takes_node" in WORDS else None
    if "removes_node" in WORDS:
        ways = {"remove": lambda other: [node.send(one, "leave") for one in (range(3) if BUG == "removes all" else [other])]}
    return {"put": put, "get": lambda key: durable.get(key, [None])[-1], "state": lambda: marks, "invariant": invariant, "maintain": ways}

def never_falls(states, before):
    return all(new["ticks"] >= old["ticks"] for new, old in zip(states, before) if new and old) or "a count fell"

serve(lambda env: env.nodes(3, start, consistency="session", kept_needs_sync=True, invariant=never_falls, **WORDS), disposable=True)
"""


class Library(ProgramTest):
    """Through the protocol, without the harness. Each test has the body of the function that starts a node."""

    def responses(self, body, runs, tail=""):
        start = f"def start(node):\n{textwrap.indent(textwrap.dedent(body), '    ')}\n"
        self.write("nodes.py", f"{HEAD}{start}{tail or 'serve(lambda env: env.nodes(3, start), disposable=True)'}\n")
        python = [sys.executable, "-B", "-X", "pycache_prefix="]  # it need not compile asyncio for each test
        return event_loops_test.Conformance.responses(self, [*python, str(self.folder / "nodes.py")], runs)

    def told(self, body, *steps):
        return self.responses(body, [[list(steps or (GET, run(9000)))]])[0]

    def result(self, body, *steps):
        told = self.told(body, *steps)
        self.assertNotIn("failure", told)
        self.assertEqual(told["ended"][-1][5:], [])
        return told["ended"][-1][4]

    def test_asyncio_runs_in_virtual_time(self):
        self.assertEqual(self.result("""
            lock, event, queue, log = asyncio.Lock(), asyncio.Event(), asyncio.Queue(), []
            async def hold(seconds):
                async with lock:
                    await asyncio.sleep(seconds)
                    queue.put_nowait(node.monotonic())
            async def get(key):
                await asyncio.gather(hold(1.1), hold(0.007))
                log.extend([await queue.get(), await queue.get()])
                try:
                    await asyncio.wait_for(event.wait(), 2)
                except asyncio.TimeoutError:
                    log.append(node.monotonic())
                node.after(3, event.set)
                await asyncio.wait_for(event.wait(), 2)
                return [*log, await asyncio.to_thread(node.monotonic)]
            return {"get": get}
        """), [1100, 1107, 3107, 3110])

    def test_a_verb_may_return_a_future_that_an_async_handler_resolves(self):
        self.assertEqual(self.result("""
            answer = asyncio.get_running_loop().create_future()
            @node.on_message
            async def receive(sender, message):
                await asyncio.sleep(0.01)
                node.send(sender, "pong") if message == "ping" else answer.set_result([message, node.monotonic()])
            return {"get": lambda key: node.send(1, "ping") or answer}
        """), ["pong", 22])

    def test_a_task_that_spins_lets_time_pass(self):
        self.assertEqual(self.result("""
            async def get(key):
                while node.monotonic() < 3:
                    await asyncio.sleep(0)
                return node.monotonic()
            return {"get": get}
        """), 3)

    def test_an_exception_that_nothing_will_retrieve_is_a_failure(self):
        for use in ("node.kept['task'] = asyncio.create_task(broken())", "node.after(1, broken)", "asyncio.create_task(forget())",
                    "asyncio.create_task(keep())", "asyncio.get_running_loop().call_later(1, lambda: broken().throw(KeyError))"):
            failure = self.told(f"""
                async def broken():
                    await asyncio.sleep(1)
                    raise KeyError
                async def forget():
                    asyncio.create_task(broken())
                    await asyncio.Event().wait()
                async def keep():
                    node.kept["task"] = asyncio.create_task(broken())
                    await asyncio.sleep(2)
                if node.id == 1:
                    {use}
                return {{"get": str}}
            """)["failure"]
            self.assertEqual(failure[:3], [1, "threw", "KeyError()"], use)
            self.assertRegex(failure[4]["stack"][0], r"^broken \(.*nodes.py")

    def test_a_timeout_in_a_timer_and_a_mistake_beside_an_exception_handler_are_failures(self):
        for use, text in (("node.after(1, lambda: asyncio.wait_for(asyncio.Event().wait(), 1))", "TimeoutError"),
                          ("loop.set_exception_handler(lambda *_: None); loop.call_later(1, len)", "TypeError")):
            self.assertIn(text, self.told(f"loop = asyncio.get_running_loop(); {use}; return {{'get': str}}")["failure"][2])

    def test_an_exception_that_is_awaited_later_is_no_failure(self):
        self.assertEqual(self.result("""
            async def get(key):
                task = asyncio.create_task(asyncio.wait_for(asyncio.Event().wait(), 1))
                await asyncio.sleep(2)
                try:
                    await task
                except asyncio.TimeoutError:
                    return "caught"
            return {"get": get}
        """), "caught")

    def test_a_crash_ends_tasks_and_loses_what_they_write(self):
        self.assertEqual(self.result("""
            async def count():
                try:
                    while True:
                        await asyncio.sleep(0.01)
                        node.kept["count"] = node.kept.get("count", 0) + 1
                finally:
                    node.kept["count"] = -1
                    raise KeyError
            asyncio.create_task(count())
            return {"get": lambda key: node.kept["count"]}
        """, run(35), ["crash", 0, False], run(50), ["start", 0], GET, run(0)), 3)

    def test_a_crash_ends_the_jobs_of_an_executor(self):
        self.assertEqual(self.result("""
            from concurrent.futures import ThreadPoolExecutor
            def count():
                while True:
                    time.sleep(0.01)
                    node.kept["count"] = node.kept.get("count", 0) + 1
            pool = ThreadPoolExecutor(1)
            pool.submit(count)
            return {"get": lambda key: node.kept["count"], "close": pool.shutdown}
        """, run(35), ["crash", 0, False], run(50), ["start", 0], GET, run(0)), 3)

    def test_clocks_and_random_numbers_follow_the_node_and_are_restored(self):
        body = """
            async def get(key):
                tasks = [asyncio.create_task(asyncio.sleep(0, n)) for n in range(9)]
                order = [task.result() for task in (await asyncio.wait(tasks))[0]]
                return [time.time(), time.monotonic(), random.random(), random.randrange(2**70), uniform(0, 1), bare(), order]
            return {"get": get}
        """
        tail = textwrap.dedent("""
            from random import random as bare, uniform
            began, state = time.time(), random.getstate()
            def make(env):
                assert time.time() >= began and state == random.getstate() and not asyncio._get_running_loop()
                drawn = random.random()
                random.setstate(state)
                assert drawn == bare()
                random.setstate(state)
                return env.nodes(3, start)
            serve(make, disposable=True)
        """)
        runs = [[[["skew", 0, 500], run(2000), GET, run(0)]]] * 2
        first, second = ([told["ended"][0][4] for told in self.responses(body, runs, tail)] for _ in range(2))
        self.assertEqual(first, second)
        self.assertEqual(first[0][:2], [1767225602.5, 2])
        self.assertTrue(all(first[0][i] != first[1][i] for i in range(2, 6)), first)

    def test_a_mutation_after_send_does_not_travel(self):
        told = self.told("""
            Kind, Pair = enum.Enum("Kind", "WRITE"), collections.namedtuple("Pair", "a b")
            Frozen = dataclasses.make_dataclass("Frozen", ["items"], frozen=True)
            Slotted = dataclasses.make_dataclass("Slotted", ["items"], namespace={"__slots__": ("items",)})
            class Plain:
                def __init__(self, items):
                    self.items = items
            items, got = [1], []
            node.on_message(lambda sender, message: got.append(message))
            async def get(key):
                ring = [items]
                ring.append(ring)
                for one in Plain(items), Frozen(items), Slotted(items), Pair(Kind.WRITE, items), {"a": ({2}, items)}, ring:
                    node.send(0, one)
                items.append(2)
                await asyncio.sleep(1)
                assert got[3].a is Kind.WRITE and got[1] == Frozen([1])
                return [got[0].items, got[1].items, got[2].items, got[3].b, got[4]["a"][1], got[5][1][0]]
            return {"get": get}
        """)
        self.assertEqual(told["ended"][0][4:], [[[1]] * 6])
        self.assertEqual([one[5] for one in told["sends"][:2]], ["Plain(items=[1])", "Frozen(items=[1])"])

    def test_overlapping_calls_share_a_connection_that_opens_slowly(self):
        self.assertEqual(self.result("""
            opened = []
            async def connect(client):
                opened.append(client)
                await asyncio.sleep(0.01)
                return {"get": lambda key: opened}
            return {"get": str, "connect": connect}
        """, GET, GET, run(50)), ["A"])

    def test_only_an_invariant_that_finishes_alone_is_checked_after_events(self):
        for first, broken in ("await asyncio.sleep(0)", [0, "no"]), ("await asyncio.sleep(0.001)", None), ("node.send(1, 0)", None):
            told = self.told(f"async def invariant(): {first}; return 'no'\nreturn {{'get': str, 'invariant': invariant}}", ["check", 0], GET, run(9))
            self.assertEqual((told.get("broken"), told.get("failure")), (broken, None), first)

    def test_mistakes_are_named(self):
        for mistake, text in (("node.send(3, 'm')", "send needs the id of a node, from 0 to 2, not 3"),
                              ("node.send('m', 1)", "not 'm'"), ("node.send(1, [threading.Lock()])", "a message has to be data"),
                              ("node.after(print, 5)", "a timer needs milliseconds"), ("next(iter(()))", "StopIteration()")):
            self.assertIn(text, self.told(f'return {{"get": lambda key: {mistake}}}')["ended"][0][5][1])
        failure = self.told("node.kept['lock'] = threading.Lock(); return {'get': str}", ["crash", 2, False])["failure"]
        self.assertIn("node.kept has to be data", failure[2])
        for body, arguments, text in (("pass", "3, start)", "has to return its table"), ("pass", "1, start)", "from 2 to 16"),
                                      ("return asyncio.sleep(1, {})", "3, start)", "cannot wait for time"),
                                      ("return {}", "3, start, invariant=max)", "needs the function state"),
                                      ("return {'state': node.sync}", "3, start)", "state has to return at once"),
                                      ("return {'state': int}", "3, start, invariant=asyncio.sleep)", "invariant has to return at once"),
                                      ("return {}", "3, start), clock=True", "cannot be combined")):
            with self.assertRaisesRegex(AssertionError, text):
                self.responses(body, [], f"import os; os.dup2(os.open(os.devnull, os.O_WRONLY), 2); serve(lambda env: env.nodes({arguments})")


class Contract(ProgramTest):
    def breaks(self, bugs, **words):
        """`bugs` has a pattern for the failure of each. Without a bug the store holds."""
        self.write("nodes.py", DURABLE)
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "WORDS": repr(words)}
        fuzz = f"causalcheck fuzz 'exec:python3 -B nodes.py' --jobs 1 --seed 1 {FIND_ONLY}"
        self.sh(f"{fuzz} --runs 40", BUG="")
        for bug, pattern in bugs.items():
            with self.subTest(bug):
                self.assertRegex(self.sh(f"{fuzz} --runs 3000", 1, BUG=bug), pattern)

    def test_invariants(self):
        self.breaks({"wraps": "(?s)(?=.*'ticks': 2).*a count fell", "untidy": "it is untidy"})

    def test_kept_needs_sync(self):
        self.breaks({"no await": "crash", "no sync_now": "crash"})

    def test_tolerates(self):
        self.breaks({"needs all": "does not finish"}, tolerates=1)

    def test_takes_node(self):
        self.breaks({"not itself": "AssertionError"}, takes_node=["name"])

    def test_removes_node(self):
        self.breaks({"removes all": "does not finish"}, removes_node=["remove"])


class UnderPytest(ProgramTest):
    def setUp(self):
        super().setUp()
        self.needs(shutil.which("pytest"), "pytest")
        self.write("test_register.py", QUORUM)
        self.env |= {"PYTHONPATH": str(SOURCE / "libraries/python"), "PYTHONDONTWRITEBYTECODE": "1", "CAUSALCHECK_SEED": "1"}

    def test_a_quorum_store_holds(self):
        self.assertIn("holds", self.sh("pytest -s", CAUSALCHECK_RUNS="100"))

    def test_a_planted_bug_breaks_and_replays(self):
        said = self.sh("pytest", 1, BUG="forgets", CAUSALCHECK_RUNS="5000")
        self.assertRegex(said, "(?s)breaks.*crash")
        self.assertRegex(self.sh(line_after("Again", said), 1, BUG="forgets"), "(?s)breaks.*crash")

    def test_an_exception_in_a_handler_shows_its_frames(self):
        self.assertRegex(self.sh("pytest", 1, BUG="raises", CAUSALCHECK_RUNS="5000"), r"(?s)KeyError.*receive \(test_register.py:\d+\)")
