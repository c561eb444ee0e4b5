// A regression test for pytest: python_test of harness/campaign/regression/test_source.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/campaign/regression/test_source.h"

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
    assert result["verdict"] != "breaks" and result["replay"]["same_violation"] == 0, "it failed again"
)";

constexpr std::string_view kOneStore = R"(

{0}def check(store, **declaration):
    try:
        for number in range({2}):
            {1}calls(store, lambda name: f"test-{{os.getpid()}}-{{number}}-{{name}}")
    finally:
        {1}close(store)
)";

constexpr std::string_view kNewStores = R"(

{0}def check(make, **declaration):
    for number in range({2}):
        store = {3}
        try:
            {1}calls(store, lambda name: f"test-{{os.getpid()}}-{{number}}-{{name}}")
        finally:
            {1}close(store)
)";

constexpr std::string_view kTest = R"(

def test_regression():
    """Runs the adapter with a stand-in for CausalCheck's library, whose serve is `check`."""
    stand_in = types.ModuleType("causalcheck")
    served = []
    stand_in.serve = lambda store, **declaration: served.append({0})
{1}    stand_in.nodes = list
    stand_in.Rejected, stand_in.Undecodable = type("Rejected", (Exception,), {{}}), type("Undecodable", (Exception,), {{}})
    adapter = os.path.abspath({2})
    library, argv, path = sys.modules.get("causalcheck"), sys.argv, sys.path
    sys.modules["causalcheck"], sys.argv, sys.path = stand_in, [adapter, *{3}], [os.path.dirname(adapter), *path]
    try:
        runpy.run_path(adapter, run_name="__main__")
    finally:
        sys.argv, sys.path = argv, path
        del sys.modules["causalcheck"]
        if library:
            sys.modules["causalcheck"] = library
    assert served, "the adapter did not call serve"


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
        client()

    with concurrent.futures.ThreadPoolExecutor(len(clients)) as threads:
        list(threads.map(run, clients))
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

class Writer {
 public:
  explicit Writer(const TestOutline& outline)
      : outline_(outline),
        store_(outline.store),
        async_(store_.is_async ? "async " : ""),
        await_(store_.is_async ? "await " : "") {}

  std::string write() {
    const std::string body = calls();
    const bool is_async = store_.is_async;
    std::string text = imports();
    if (const std::string values = values_.definitions(); !values.empty()) text += '\n' + values;
    text += fmt::format("\n\n{}def calls(store, key):\n{}", async_, body);
    text += store_.given == "object" ? fmt::format(kOneStore, async_, await_, outline_.rounds)
                                     : fmt::format(kNewStores, async_, await_, outline_.rounds,
                                                   is_async ? "await resolved(make())" : "make()");
    text += fmt::format(kTest, is_async ? "asyncio.run(check(store))" : "check(store)",
                        is_async ? kServeAsync : "", string_literal(store_.file, kPython),
                        list_literal(store_.arguments, kPython));
    text += is_async ? kCloseAsync : kClose;
    if (lists_) text += fmt::format(kListed, async_, await_);
    if (races_) text += is_async ? kTogetherAsync : kTogether;
    return text;
  }

 private:
  static std::string key(const std::string& name) {
    return "key(" + string_literal(name, kPython) + ')';
  }

  [[nodiscard]] std::string imports() const {
    const bool has_threads = races_ && !store_.is_async;
    std::string text;
    const auto add = [&text](bool is_used, std::string_view name) {
      if (is_used) text += fmt::format("import {}\n", name);
    };
    add(store_.is_async, "asyncio");
    add(has_threads, "concurrent.futures");
    add(store_.is_async, "inspect");
    add(true, "os");
    add(races_, "random");
    add(true, "runpy");
    add(true, "sys");
    add(has_threads, "threading");
    add(has_threads || (sleeps_ && !store_.is_async), "time");
    add(true, "types");
    return text;
  }

  std::string expression(const DirectCall& call) {
    const bool is_of_store = !store_.connects || call.client.empty() || call.keys.empty();
    const std::string on = is_of_store ? "store" : variable_of(call.client);
    std::vector<std::string> arguments;
    arguments.reserve(call.keys.size() + 1);
    for (const std::string& name : call.keys) arguments.push_back(key(name));
    if (call.verb == Verb::kList) {
      lists_ = true;
      return fmt::format("{}listed({}, {}, {})", await_, on, key(""), arguments.at(call.checked));
    }
    if (call.verb == Verb::kGetMany) {
      const std::string all =
          fmt::format("{}{}.get_many([{}])", await_, on, fmt::join(arguments, ", "));
      return call.allowed.empty() ? all : fmt::format("list({})[{}]", all, call.checked);
    }
    if (call.verb == Verb::kPut) arguments.push_back(values_.of(call.value));
    return fmt::format("{}{}.{}({})", await_, on, row_of(call.verb).name,
                       fmt::join(arguments, ", "));
  }

  std::string statement(const DirectCall& call, std::string_view indent) {
    std::string text;
    if (call.delay_us > 0) {
      sleeps_ = true;
      text = fmt::format("{}{}.sleep({})\n", indent, store_.is_async ? "await asyncio" : "time",
                         call.delay_us / 1e6);
    }
    const std::string made = expression(call);
    std::vector<std::string> allowed;
    allowed.reserve(call.allowed.size());
    for (const auto& value : call.allowed) allowed.push_back(values_.of(value));
    if (allowed.empty()) return text + fmt::format("{}{}\n", indent, made);
    const std::string test = allowed.size() > 1 ? fmt::format("in ({})", fmt::join(allowed, ", "))
                             : call.allowed[0]  ? "== " + allowed[0]
                                                : "is None";
    return text + fmt::format("{}assert text({}) {}\n", indent, made, test);
  }

  std::string stage_text(const CallStage& stage) {
    const std::vector<std::string> clients = clients_in(stage);
    std::string text;
    if (clients.size() == 1) {
      for (const DirectCall& call : stage) text += statement(call, "    ");
      return text;
    }
    races_ = true;
    std::vector<std::string> functions;
    for (const std::string& client : clients) {
      functions.push_back("as_" + variable_of(client));
      text += fmt::format("\n    {}def {}():\n", async_, functions.back());
      for (const DirectCall& call : stage) {
        if (call.client == client) text += statement(call, "        ");
      }
    }
    return text + fmt::format("\n    {}together({})\n", await_, fmt::join(functions, ", "));
  }

  std::string calls() {
    std::string opening;
    std::string closing;
    for (const std::string& client : clients_in(outline_.stages)) {
      if (!store_.connects) break;
      opening += fmt::format("    {} = {}store.connect({})\n", variable_of(client), await_,
                             string_literal(client, kPython));
      closing += fmt::format("    if {0} is not store:\n        {1}close({0})\n",
                             variable_of(client), await_);
    }
    for (const CallStage& stage : outline_.stages) opening += stage_text(stage);
    return opening + closing;
  }

  const TestOutline& outline_;
  const ServedStore& store_;
  const std::string_view async_;
  const std::string_view await_;
  ValueNames values_{kPython};
  bool lists_ = false;
  bool races_ = false;
  bool sleeps_ = false;
};

}  // namespace
}  // namespace python_source

std::string python_test(const TestOutline& outline) {
  using python_source::kPython;
  const std::string head = opening_comment(outline, kPython);
  if (!outline.stages.empty()) return head + python_source::Writer(outline).write();
  return head + fmt::format(python_source::kReplay, list_literal(outline.replay, kPython));
}

}  // namespace causalcheck
