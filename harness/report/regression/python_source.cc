// A regression test for pytest: python_test of harness/report/regression/test_source.h.
#include <fmt/format.h>

#include "harness/report/regression/test_source.h"

namespace causalcheck {
namespace python_source {
namespace {

constexpr TestLanguage kPython = TestLanguage::kPython;

constexpr std::string_view kReplay = R"(import json
import os
import subprocess


def test_regression():
    done = subprocess.run([os.environ.get("CAUSALCHECK", "causalcheck"), *{}], capture_output=True, text=True)
    result = json.loads(done.stdout)
    assert "replay" in result, done.stderr
    assert result["replay"].get("passed"), result["replay"].get("problem", result["replay"])
)";

constexpr std::string_view kOneStore = R"(

{0}def check(store, **declaration):
    try:
        for number in range({2}):
            {1}with_keys(lambda: store, lambda key: calls(store, key))
    finally:
        {1}close(store)
)";

constexpr std::string_view kNewStores = R"(

{0}def check(make, **declaration):
    for number in range({2}):
        store = {3}
        try:
            {1}with_keys(lambda: store, lambda key: calls(store, key))
        finally:
            {1}close(store)
)";

constexpr std::string_view kOpenedStores = R"(

def check(make):
    for number in range({}):
        with tempfile.TemporaryDirectory() as folder:
            given = {}

            def open_store():
                close_all()
                return keep({})

            try:
                {}
            finally:
{}                close_all()


OPENED = {{}}


def keep(thing):
    return OPENED.setdefault(id(thing), thing)


def close(thing):
    OPENED.pop(id(thing), None)
    if verb(thing, "close"):
        {}


def close_all():
    for thing in reversed(list(OPENED.values())):
        close(thing)


def verb(table, name):
    """Its first way, or None."""
    ways = table.get(name) if type(table) is dict else getattr(table, name, None)
    return next(iter(ways.values()), None) if type(ways) is dict else ways
)";

constexpr std::string_view kEnvironment =
    R"py(types.SimpleNamespace(folder=folder, name="test" + os.urandom(8).hex(), now=time.time,
                                          buggify=lambda name: False, sometimes=lambda name, condition: None,
                                          draw=lambda name, choices: choices[{}.get(name, 0)]))py";

constexpr std::string_view kWithKeys = R"(

{0}def with_keys(store_of, use):
    """Gives `use` keys of its own, and removes them afterwards. A store may refuse to delete a missing one."""
    prefix, keys = f"test{{os.urandom(8).hex()}}-", {{}}
    try:
        {1}use(lambda name: keys.setdefault(name, prefix + name))
    finally:
        for key in keys.values():
            with contextlib.suppress(Exception):
                {1}store_of().delete(key)
)";

constexpr std::string_view kRemoval = R"(                try:
                    remove_keys(open_store, given.name)
                except Exception as error:
                    print("keys of the test may stay in the store:", repr(error))
)";

constexpr std::string_view kApiStandIn =
    R"(    stand_in.api, stand_in.MISSING, stand_in.Environment = stand_in, MISSING, types.SimpleNamespace
    stand_in.serve = lambda make, **options: (DECLARED.update(options), served.append(check(make)))
    stand_in.from_mapping = globals().get("from_mapping")
)";

constexpr std::string_view kData = R"(

def data(value):
    """A result as plain data. Iterators become lists, and bytes text."""
    if isinstance(value, (bytes, bytearray, memoryview)):
        return str(value, "utf-8", "surrogateescape")
    if hasattr(value, "items"):
        return {{name: data(member) for name, member in value.items()}}
    if hasattr(value, "__iter__") and not isinstance(value, str):
        return [data(item) for item in value]
    return {}
)";

constexpr std::string_view kRows = R"(

def rows(listing):
    return data(listing.items() if hasattr(listing, "items") else listing)
)";

constexpr std::string_view kDone = R"(

LOOP = asyncio.new_event_loop()
threading.Thread(target=LOOP.run_forever, daemon=True).start()


def done(result):
    """Awaits `result` in the loop of the store. An async iterator becomes a plain one."""

    async def awaited():
        return await result

    def following(source):
        with contextlib.suppress(StopAsyncIteration):
            while True:
                yield done(source.__anext__())

    if inspect.isawaitable(result):
        result = asyncio.run_coroutine_threadsafe(awaited(), LOOP).result()
    return following(result.__aiter__()) if hasattr(result, "__aiter__") else result
)";

constexpr std::string_view kCursor = R"(

def cursor(rows):
    if type(rows) is dict or not hasattr(rows, "__iter__"):
        return rows
    iterator = iter(rows)
    return {"next": lambda: next(iterator, None), "close": getattr(iterator, "close", None)}
)";

constexpr std::string_view kFirstWays = R"(

def first_ways(table):
    return types.SimpleNamespace(**{name: verb(table, name) for name in table})
)";

constexpr std::string_view kKeysOf = R"(

def keys_of(rows):
    return [row[0] if isinstance(row, list) else row for row in rows]
)";

constexpr std::string_view kTest = R"(

def test_regression():
    """Runs the adapter with a stand-in for CausalCheck's library, whose serve is `check`."""
    stand_in = types.ModuleType("causalcheck")
    served = []
    stand_in.serve = stand_in.serve_folder = lambda store, **declaration: served.append({0})
{1}    stand_in.nodes = list
    stand_in.Rejected, stand_in.Undecodable = type("Rejected", (Exception,), {{}}), type("Undecodable", (Exception,), {{}})
    adapter = os.path.abspath({2})
    names = ("causalcheck", "causalcheck.api")
    library, argv, path = {{name: sys.modules[name] for name in names if name in sys.modules}}, sys.argv, sys.path
    sys.modules.update(dict.fromkeys(names, stand_in))
    sys.argv, sys.path = [adapter, *{3}], [os.path.dirname(adapter), *path]
    try:
        runpy.run_path(adapter, run_name="__main__")
    finally:
        sys.argv, sys.path = argv, path
        for name in names:
            del sys.modules[name]
        sys.modules.update(library)
    assert served, "the adapter did not call serve"
)";

constexpr std::string_view kText = R"(

def text(value):
    return bytes(value).decode() if isinstance(value, (bytes, bytearray, memoryview)) else value
)";

constexpr std::string_view kServeAsync = R"(
    async def serve_async(store, **declaration):
        served.append(await check(store))

    stand_in.serve_async = serve_async
)";

constexpr std::string_view kClose = R"(

def close(store):
    if hasattr(store, "close"):
        store.close()
)";

constexpr std::string_view kCloseAsync = R"(

async def resolved(result):
    return await result if inspect.isawaitable(result) else result


async def close(store):
    if hasattr(store, "close"):
        await resolved(store.close())
)";

constexpr std::string_view kListed = R"(

{0}def listed(store, prefix, key):
    """What a listing has for one key."""
    listing = {1}store.list(prefix)
    for item in list(listing.items() if hasattr(listing, "items") else listing):
        if not isinstance(text(item), str):
            if text(item[0]) == key:
                return item[1]
        elif text(item) == key:
            value = {1}store.get(key)
            return "a name without a value" if value is None else value
    return None
)";

constexpr std::string_view kTogether = R"(

def together(*clients):
    """The threads begin at nearly the same time, so that rounds differ."""
    barrier = threading.Barrier(len(clients))

    def run(client):
        barrier.wait()
        time.sleep(random.choice([0, 0, 0.0001, 0.001]) * random.random())
        return client()

    with concurrent.futures.ThreadPoolExecutor(len(clients)) as threads:
        return list(threads.map(run, clients))
)";

constexpr std::string_view kTogetherAsync = R"(

async def together(*clients):
    """Each client begins after a few turns of the event loop, so that rounds differ."""

    async def run(client):
        for _ in range(random.randrange(4)):
            await asyncio.sleep(0)
        await client()

    await asyncio.gather(*map(run, clients))
)";

constexpr std::string_view kJitter = R"(

def jitter():
    """Lets the calls of other clients come in between, in some rounds."""
    pause = random.choice([0, 0, 0, 0.0001, 0.001, 0.001, 0.005, 0.05])
    if pause:
        time.sleep(pause * random.random())
)";

constexpr std::string_view kJitterAsync = R"(

async def jitter():
    """Lets the calls of other clients come in between, in some rounds."""
    for _ in range(random.randrange(4)):
        await asyncio.sleep(0)
    if random.random() < 0.25:
        await asyncio.sleep(random.choice([0.005, 0.05]) * random.random())
)";

class Writer {
 public:
  explicit Writer(const TestOutline& outline)
      : outline_(outline),
        store_(outline.store),
        async_(is_async() ? "async " : ""),
        await_(is_async() ? "await " : "") {}

  std::string write() {
    std::string text = api_functions(outline_, kPython, values_);
    text += rounds();
    const bool has_table = store_.given == "api";
    text +=
        fmt::format(kTest, is_async() ? "asyncio.run(check(store))" : "check(store)",
                    is_async()  ? kServeAsync
                    : has_table ? kApiStandIn
                                : "",
                    string_literal(store_.file, kPython), list_literal(store_.arguments, kPython));
    const bool stores_null = outline_.api.contract.stores_null;
    text += is_of_api()
                ? fmt::format(kData, stores_null ? "value" : "None if value is MISSING else value")
                : std::string(kText);
    const std::string listed = fmt::format(kListed, async_, await_);
    const std::string with_keys = fmt::format(kWithKeys, async_, await_);
    text += helpers_for(text, {{"listed", listed},
                               {"with_keys", with_keys},
                               {"together", is_async() ? kTogetherAsync : kTogether},
                               {"jitter", is_async() ? kJitterAsync : kJitter},
                               {"rows", kRows},
                               {"done", kDone},
                               {"cursor", kCursor},
                               {"first_ways", kFirstWays},
                               {"keys_of", kKeysOf}});
    for (const auto& [name, source] : store_.helpers) text += "\n\n" + source;
    const std::string constants =
        (has_table ? "MISSING = object()\nDECLARED = {}  # the options of serve\n" : "") +
        values_.definitions();
    return imports_for(text) + (constants.empty() ? "" : "\n") + constants + text;
  }

 private:
  [[nodiscard]] bool is_of_api() const { return !outline_.api.is_plain; }
  /// Whether `calls` is a coroutine function. A test of the whole API awaits each call by itself.
  [[nodiscard]] bool is_async() const { return store_.is_async && !is_of_api(); }

  /// `check`, which makes a store and runs `calls`.
  [[nodiscard]] std::string rounds() const {
    if (!outline_.opens_store()) {
      std::string text = store_.given == "object"
                             ? fmt::format(kOneStore, async_, await_, outline_.rounds)
                             : fmt::format(kNewStores, async_, await_, outline_.rounds,
                                           is_async() ? "await resolved(make())" : "make()");
      return text.append(is_async() ? kCloseAsync : kClose);
    }
    const bool has_table = store_.given == "api";
    const auto done = [this](const std::string& call) {
      return store_.is_async ? "done(" + call + ')' : call;
    };
    return fmt::format(
        kOpenedStores, outline_.rounds + (outline_.api.checks_store() ? 1 : 0),
        has_table ? fmt::format(kEnvironment, options_literal(outline_, kPython)) : "folder",
        has_table && !is_of_api() ? "first_ways(make(given))" : done("make(given)"), one_round(),
        outline_.api.removals.empty() ? "" : kRemoval, done(R"(verb(thing, "close")())"));
  }

  [[nodiscard]] std::string_view one_round() const {
    if (store_.given == "folder")
      return R"(calls(open_store(), lambda name: f"test-{name}", open_store))";
    if (!is_of_api())
      return "with_keys(lambda: [*OPENED.values()][0], lambda key: calls(open_store(), key, "
             "open_store))";
    return outline_.api.checks_store()
               ? "(calls if number else check_store)(open_store, given.name)"
               : "calls(open_store, given.name)";
  }

  [[nodiscard]] std::string imports_for(const std::string& code) const {
    std::string text = store_.helpers.empty() ? "" : "from __future__ import annotations\n\n";
    for (const std::string name :
         {"asyncio", "concurrent.futures", "contextlib", "inspect", "os", "random", "runpy", "sys",
          "tempfile", "threading", "time", "types"}) {
      if (code.contains(name + '.')) text += "import " + name + '\n';
    }
    return text;
  }

  const TestOutline& outline_;
  const ServedStore& store_;
  const std::string_view async_;
  const std::string_view await_;
  ValueNames values_{kPython};
};

}  // namespace
}  // namespace python_source

std::string python_test(const TestOutline& outline) {
  using python_source::kPython;
  const std::string head = opening_comment(outline, kPython);
  if (outline.is_direct()) return head + python_source::Writer(outline).write();
  return head + fmt::format(python_source::kReplay, list_literal(outline.replay, kPython));
}

}  // namespace causalcheck
