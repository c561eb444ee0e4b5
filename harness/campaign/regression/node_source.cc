// A regression test for node:test: node_test of harness/campaign/regression/test_source.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "harness/campaign/regression/test_source.h"

namespace causalcheck {
namespace node_source {
namespace {

constexpr TestLanguage kNode = TestLanguage::kNode;

constexpr std::string_view kImports = R"('use strict';
const assert = require('node:assert/strict');
const {test} = require('node:test');
)";

constexpr std::string_view kReplay = R"(const {{spawnSync}} = require('node:child_process');

test({}, () => {{
  const done = spawnSync(process.env.CAUSALCHECK || 'causalcheck', {}, {{encoding: 'utf8'}});
  assert.ifError(done.error);
  const {{replay, verdict}} = JSON.parse(done.stdout);
  assert.ok(replay, done.stderr);
  assert.ok(verdict !== 'breaks' && replay.same_violation === 0, `it failed again: ${{JSON.stringify(replay)}}`);
}});
)";

constexpr std::string_view kOneStore = R"(
test({}, async (t) => {{
  const store = await served();
  t.after(() => store.close?.());
  for (let round = 0; round < {}; ++round) await calls(store, (name) => `test-${{process.pid}}-${{round}}-${{name}}`);
}});
)";

constexpr std::string_view kNewStores = R"(
test({}, async () => {{
  const Store = await served();
  for (let round = 0; round < {}; ++round) {{
    const store = {};
    try {{
      await calls(store, (name) => `test-${{process.pid}}-${{round}}-${{name}}`);
    }} finally {{
      await store.close?.();
    }}
  }}
}});
)";

constexpr std::string_view kServed = R"(
// Runs the adapter with a stand-in for CausalCheck's library, and returns what it passes to serve.
function served() {{
  const Module = require('node:module');
  const file = require('node:path').resolve({});
  const library = /(^|\/)(causalcheck(\.js)?|libraries\/node\/?)$/;
  process.argv = [process.argv[0], file, ...{}];
  return new Promise((serve, reject) => {{
    const standIn = {{serve, nodes: () => [], Rejected: class extends Error {{}}, Undecodable: class extends Error {{}}}};
    const load = Module._load;
    Module._load = (name, ...rest) => (library.test(name) ? standIn : load(name, ...rest));
{}  }});
}}
)";

constexpr std::string_view kRunScript = R"(    try {
      load(file, null, true);
    } catch (error) {
      reject(error);
    }
)";

constexpr std::string_view kRunModule = R"(    globalThis.standIn = standIn;
    const asModule = (source) => `data:text/javascript,${encodeURIComponent(source)}`;
    const url = asModule('export default standIn; export const {serve, nodes, Rejected, Undecodable} = standIn;');
    Module.register(asModule(`export const resolve = (name, context, next) =>
      ${library}.test(name) ? {url: ${JSON.stringify(url)}, shortCircuit: true} : next(name, context);`));
    import(require('node:url').pathToFileURL(file)).catch(reject);
)";

constexpr std::string_view kText = R"(
function text(value) {
  return value instanceof Uint8Array ? Buffer.from(value).toString() : value ?? null;
}
)";

constexpr std::string_view kListed = R"(
// What a listing has for one key.
async function listed(store, prefix, key) {
  const items = [];
  for await (const item of await store.list(prefix)) items.push(item);
  const item = items.find((one) => text(Array.isArray(one) ? one[0] : one) === key);
  if (item === undefined) return null;
  return Array.isArray(item) ? item[1] : (await store.get(key)) ?? 'a name without a value';
}
)";

constexpr std::string_view kTogether = R"(
// Each client begins after a few turns of the event loop, so that rounds differ.
async function together(...clients) {
  const results = await Promise.allSettled(clients.map(async (client) => {
    for (let turns = Math.floor(Math.random() * 4); turns > 0; --turns) await new Promise(setImmediate);
    await client();
  }));
  for (const result of results) if (result.status === 'rejected') throw result.reason;
}
)";

class Writer {
 public:
  explicit Writer(const TestOutline& outline) : outline_(outline), store_(outline.store) {}

  std::string write() {
    const std::string body = calls();
    const std::string name = string_literal(outline_.failure, kNode);
    std::string text =
        values_.definitions() + "\nasync function calls(store, key) {\n" + body + "}\n";
    text += store_.given == "object"
                ? fmt::format(kOneStore, name, outline_.rounds)
                : fmt::format(kNewStores, name, outline_.rounds,
                              store_.given == "class" ? "new Store()" : "await Store()");
    text += kText;
    if (lists_) text += kListed;
    if (races_) text += kTogether;
    return text + fmt::format(kServed, string_literal(store_.file, kNode),
                              list_literal(store_.arguments, kNode),
                              store_.is_module ? kRunModule : kRunScript);
  }

 private:
  static std::string key(const std::string& name) {
    return "key(" + string_literal(name, kNode) + ')';
  }

  std::string expression(const DirectCall& call) {
    const bool is_of_store = !store_.connects || call.client.empty() || call.keys.empty();
    const std::string on = is_of_store ? "store" : variable_of(call.client);
    std::vector<std::string> arguments;
    arguments.reserve(call.keys.size() + 1);
    for (const std::string& name : call.keys) arguments.push_back(key(name));
    if (call.verb == Verb::kList) {
      lists_ = true;
      return fmt::format("await listed({}, {}, {})", on, key(""), arguments.at(call.checked));
    }
    if (call.verb == Verb::kGetMany) {
      const std::string all = fmt::format("await {}.getMany([{}])", on, fmt::join(arguments, ", "));
      return call.allowed.empty() ? all : fmt::format("({})[{}]", all, call.checked);
    }
    if (call.verb == Verb::kPut) arguments.push_back(values_.of(call.value));
    return fmt::format("await {}.{}({})", on, row_of(call.verb).name, fmt::join(arguments, ", "));
  }

  std::string statement(const DirectCall& call, std::string_view indent) {
    std::string text;
    if (call.delay_us > 0) {
      text = fmt::format("{}await new Promise((wake) => setTimeout(wake, {}));\n", indent,
                         (call.delay_us + 999) / 1000);
    }
    const std::string made = expression(call);
    std::vector<std::string> allowed;
    allowed.reserve(call.allowed.size());
    for (const auto& value : call.allowed) allowed.push_back(values_.of(value));
    if (allowed.empty()) return text + fmt::format("{}{};\n", indent, made);
    if (allowed.size() == 1) {
      return text + fmt::format("{}assert.equal(text({}), {});\n", indent, made, allowed[0]);
    }
    return text + fmt::format(
                      "{0}const found = text({1});\n"
                      "{0}assert.ok([{2}].includes(found), `got ${{JSON.stringify(found)}}`);\n",
                      indent, made, fmt::join(allowed, ", "));
  }

  std::string stage_text(const CallStage& stage) {
    const std::vector<std::string> clients = clients_in(stage);
    std::string text;
    if (clients.size() == 1) {
      for (const DirectCall& call : stage) text += statement(call, "  ");
      return text;
    }
    races_ = true;
    for (const std::string& client : clients) {
      text += text.empty() ? "  await together(async () => {\n" : "  }, async () => {\n";
      for (const DirectCall& call : stage) {
        if (call.client == client) text += statement(call, "    ");
      }
    }
    return text + "  });\n";
  }

  std::string calls() {
    std::string opening;
    std::string closing;
    for (const std::string& client : clients_in(outline_.stages)) {
      if (!store_.connects) break;
      opening += fmt::format("  const {} = (await store.connect({})) ?? store;\n",
                             variable_of(client), string_literal(client, kNode));
      closing += fmt::format("  if ({0} !== store) await {0}.close?.();\n", variable_of(client));
    }
    for (const CallStage& stage : outline_.stages) opening += stage_text(stage);
    return opening + closing;
  }

  const TestOutline& outline_;
  const ServedStore& store_;
  ValueNames values_{kNode};
  bool lists_ = false;
  bool races_ = false;
};

}  // namespace
}  // namespace node_source

std::string node_test(const TestOutline& outline) {
  using node_source::kNode;
  const std::string head = opening_comment(outline, kNode) + std::string(node_source::kImports);
  if (!outline.stages.empty()) return head + node_source::Writer(outline).write();
  return head + fmt::format(node_source::kReplay, string_literal(outline.failure, kNode),
                            list_literal(outline.replay, kNode));
}

}  // namespace causalcheck
