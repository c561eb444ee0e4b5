// A regression test for node:test: node_test of harness/report/regression/test_source.h.
#include <fmt/format.h>

#include "harness/report/regression/test_source.h"

namespace causalcheck {
namespace node_source {
namespace {

constexpr TestLanguage kNode = TestLanguage::kNode;

constexpr std::string_view kImports = R"('use strict';
const assert = require('node:assert/strict');
// Vitest and Jest skip this file. In causalcheck-out, so does a `node --test` that does not name it.
const isLeftOver = require('node:path').relative('.', __dirname).includes('causalcheck-out/') &&
  /^(?!.*(causalcheck-out|regression)).*\0--test\0/s.test(
    require('node:fs').readFileSync('/proc/' + (process.env.NODE_TEST_CONTEXT ? process.ppid : 'self') + '/cmdline', 'utf8'));
const test = (globalThis.__vitest_index__ ?? globalThis).test?.skip ?? require('node:test')[isLeftOver ? 'skip' : 'test'];
)";

constexpr std::string_view kReplay = R"(const {{spawnSync}} = require('node:child_process');

test({}, () => {{
  const done = spawnSync(process.env.CAUSALCHECK || 'causalcheck', {}, {{encoding: 'utf8'}});
  assert.ifError(done.error);
  const {{replay}} = JSON.parse(done.stdout);
  assert.ok(replay, done.stderr);
  assert.ok(replay.passed, replay.problem ?? JSON.stringify(replay));
}});
)";

constexpr std::string_view kOneStore = R"(
test({}, async (t) => {{
  const store = await served();
  t.after(() => store.close?.());
  for (let round = 0; round < {}; ++round) await withKeys(() => store, (key) => calls(store, key));
}});
)";

constexpr std::string_view kNewStores = R"(
test({}, async () => {{
  const Store = await served();
  for (let round = 0; round < {}; ++round) {{
    const store = {};
    try {{
      await withKeys(() => store, (key) => calls(store, key));
    }} finally {{
      await store.close?.();
    }}
  }}
}});
)";

constexpr std::string_view kOpenedStores = R"(
test({}, async () => {{
  const fs = require('node:fs');
  const make = await served();
  for (let round = 0; round < {}; ++round) {{
    const folder = fs.mkdtempSync(`${{require('node:os').tmpdir()}}/store-`);
    const given = {};
    const open = async () => (await closeAll(), keep({}));
    try {{
      await {};
    }} finally {{
      await closeAll().finally(() => fs.rmSync(folder, {{recursive: true, force: true}}));
    }}
  }}
}});

const opened = new Set();
const keep = (thing) => (opened.add(thing), thing);
const close = (thing) => opened.delete(thing) && thing.close?.();
async function closeAll() {{
  for (const thing of [...opened].reverse()) await close(thing);
}}
)";

constexpr std::string_view kEnvironment =
    "{{folder, name: newName(), now: Date.now, buggify: () => false, sometimes() {{}}, "
    "draw: (name, choices) => choices[{}[name] ?? 0]}}";

constexpr std::string_view kNewName = R"(
const newName = () => `test${require('node:crypto').randomBytes(8).toString('hex')}`;
)";

constexpr std::string_view kWithKeys = R"(
// Gives `use` keys of its own, and removes them afterwards. A store may refuse to delete a missing one.
async function withKeys(storeOf, use) {
  const prefix = `${newName()}-`, keys = new Set();
  try {
    await use((name) => (keys.add(prefix + name), prefix + name));
  } finally {
    const store = storeOf();
    for (const key of keys) await (async () => store.delete?.(key))().catch(() => null);
  }
}
)";

constexpr std::string_view kIsEmpty = R"(
const isEmpty = (found) => (Array.isArray(found) ? found.length === 0 : !found);
)";

constexpr std::string_view kData = R"(
// A result as plain data. Iterators become arrays, and bytes text.
async function data(value) {{
  if (value instanceof Uint8Array || value instanceof ArrayBuffer) {{
    const bytes = Buffer.from(value);
    return bytes.toString(bytes.equals(Buffer.from(bytes.toString())) ? 'utf8' : 'hex');
  }}
  if (typeof value !== 'object' || value === null) return typeof value === 'bigint' ? Number(value) : value{};
  if (!value[Symbol.iterator] && !value[Symbol.asyncIterator]) return Object.fromEntries(await data(Object.entries(value)));
  const items = [];
  for await (const item of value[Symbol.iterator] ? [...value] : value) items.push(await data(item));
  return items;
}}
)";

constexpr std::string_view kCursor = R"(
function cursor(rows) {
  const iterator = rows[Symbol.asyncIterator]?.() ?? rows[Symbol.iterator]?.();
  return iterator ? {next: async () => (await iterator.next()).value, close: () => iterator.return?.()} : rows;
}
)";

constexpr std::string_view kVerb = R"(
// The first way of a verb.
const verb = (table, name) => (typeof table[name] === 'function' ? table[name] : Object.values(table[name])[0]).bind(table);
)";

constexpr std::string_view kFirstWays = R"(
const firstWays = (table) => Object.fromEntries(
  Object.entries(table).map(([name, ways]) => [name, typeof ways === 'object' ? Object.values(ways)[0] : ways]));
)";

constexpr std::string_view kKeysOf = R"(
const keysOf = (rows) => rows.map((row) => (Array.isArray(row) ? row[0] : row));
)";

constexpr std::string_view kInOrder = R"(
const inOrder = (rows) => rows.sort((a, b) => (JSON.stringify(a) < JSON.stringify(b) ? -1 : 1));
)";

constexpr std::string_view kServed = R"(
let declared;  // the options of serve

// Runs the adapter with a stand-in for CausalCheck's library, and returns what it passes to serve.
function served() {{
  const Module = require('node:module');
  const file = require('node:path').resolve({});
  const library = /(^|\/)(causalcheck|libraries\/node)(\/api)?(\.js|\/)?$/;
  process.argv = [process.argv[0], file, ...{}];
  return new Promise((resolve, reject) => {{
    const serve = (store, options) => resolve(Promise.resolve().then(() => (declared = options, store)));
    const standIn = {{serve, serveFolder: serve, {}nodes: () => [], Rejected: class extends Error {{}}, Undecodable: class extends Error {{}}}};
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
    const url = asModule('export default standIn; export const {serve, serveFolder, fromMap, fromLevel, nodes, Rejected, Undecodable} = standIn;');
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

constexpr std::string_view kJitter = R"(
// Lets the calls of other clients come in between, in some rounds.
async function jitter() {
  for (let turns = Math.floor(Math.random() * 4); turns > 0; --turns) await new Promise(setImmediate);
  const longest = Math.random() < 0.5 ? 5 : 50;
  if (Math.random() < 0.25) await new Promise((wake) => setTimeout(wake, longest * Math.random()));
}
)";

class Writer {
 public:
  explicit Writer(const TestOutline& outline) : outline_(outline), store_(outline.store) {}

  std::string write() {
    std::string text = api_functions(outline_, kNode, values_);
    text.append(rounds()).append(kNewName);
    const std::string data =
        fmt::format(kData, outline_.api.contract.stores_null ? "" : " ?? null");
    if (!is_of_api()) text += kText;
    text += helpers_for(text, {{"listed", kListed},
                               {"withKeys", kWithKeys},
                               {"isEmpty", kIsEmpty},
                               {"together", kTogether},
                               {"jitter", kJitter},
                               {"data", data},
                               {"cursor", kCursor},
                               {"verb", kVerb},
                               {"firstWays", kFirstWays},
                               {"keysOf", kKeysOf},
                               {"inOrder", kInOrder}});
    std::string names;
    for (const auto& [name, source] : store_.helpers) {
      names += name + ", ";
      text += '\n' + source + '\n';
    }
    return values_.definitions() + text +
           fmt::format(kServed, string_literal(store_.file, kNode),
                       list_literal(store_.arguments, kNode), names,
                       store_.is_module ? kRunModule : kRunScript);
  }

 private:
  [[nodiscard]] bool is_of_api() const { return !outline_.api.is_plain; }

  /// The test itself, which makes a store and runs `calls`.
  [[nodiscard]] std::string rounds() const {
    const std::string name = string_literal(outline_.failure, kNode);
    if (store_.given == "object") return fmt::format(kOneStore, name, outline_.rounds);
    if (!outline_.opens_store()) {
      return fmt::format(kNewStores, name, outline_.rounds,
                         store_.given == "class" ? "new Store()" : "await Store()");
    }
    const bool has_table = store_.given == "api";
    return fmt::format(
        kOpenedStores, name, outline_.rounds + (outline_.api.checks_store() ? 1 : 0),
        has_table ? fmt::format(kEnvironment, options_literal(outline_, kNode)) : "folder",
        has_table && !is_of_api() ? "firstWays(await make(given))" : "await make(given)",
        one_round());
  }

  [[nodiscard]] std::string one_round() const {
    if (store_.given == "folder") return "calls(await open(), (name) => `test-${name}`, open)";
    if (!is_of_api())
      return "withKeys(() => [...opened][0], async (key) => calls(await open(), key, open))";
    return fmt::format("{}(open, given.name){}",
                       outline_.api.checks_store() ? "(round === 0 ? checkStore : calls)" : "calls",
                       outline_.api.removals.empty()
                           ? ""
                           : ".finally(() => removeKeys(open, given.name).catch(console.warn))");
  }

  const TestOutline& outline_;
  const ServedStore& store_;
  ValueNames values_{kNode};
};

}  // namespace
}  // namespace node_source

std::string node_test(const TestOutline& outline) {
  using node_source::kNode;
  const std::string head = opening_comment(outline, kNode) + std::string(node_source::kImports);
  if (outline.is_direct()) return head + node_source::Writer(outline).write();
  return head + fmt::format(node_source::kReplay, string_literal(outline.failure, kNode),
                            list_literal(outline.replay, kNode));
}

}  // namespace causalcheck
