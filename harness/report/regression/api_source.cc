// The calls of a test, in any language: api_functions of test_source.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <map>
#include <utility>

#include "checker/byte_keys.h"
#include "harness/report/regression/test_source.h"

namespace causalcheck {
namespace api_source {
namespace {

/// A format for each TestLanguage.
using Syntax = std::array<std::string_view, 3>;

constexpr Syntax kStatement{"  {};\n", "    {}\n", "  {};\n"};
constexpr Syntax kDefinition{"const {} = {}", "{} = {}", "auto {} = {}"};
constexpr Syntax kOpen{"let store = await open()", "store = open_store()", "auto store = open()"};
constexpr Syntax kReopen{"store = await open()", "store = open_store()", "store = open()"};
constexpr Syntax kKeep{"keep({})", "keep({})", "{}"};
constexpr Syntax kCursor{"cursor({})", "cursor({})", "{}"};
constexpr Syntax kClose{"await close({})", "close({})", "{} = {{}}"};
constexpr Syntax kAtEnd{"keep({{close: async () => {}}})", R"(keep({{"close": lambda: {}}}))",
                        "const std::shared_ptr<void> ending(nullptr, [&](void*) {{ {}; }})"};
constexpr Syntax kData{"await data({})", "data({})", "{}"};
constexpr Syntax kRows{"await data({})", "rows({})", "{}"};
constexpr Syntax kBoolean{"Boolean({})", "bool({})", "{}"};
constexpr Syntax kNotFalse{"({}) !== false", "({} is not False)",
                           "Datum::of_boolean(!{}.is_false())"};
constexpr Syntax kItem{"({})[{}]", "{}[{}]", "{}.at({})"};
constexpr Syntax kKeys{"keysOf({})", "keys_of({})", "keys_of({})"};
constexpr Syntax kSorted{"inOrder({})", "sorted({}, key=repr)", "in_order({})"};
constexpr Syntax kEqual{"assert.deepEqual({}, {})", "assert {} == {}",
                        "ASSERT_EQ({}.json(), Datum({}).json())"};
constexpr Syntax kRequire{"assert.ok({}, {})", "assert {}, {}", "ASSERT_TRUE({}) << {}"};
constexpr Syntax kIsDeclared{
    "declared?.disposable || declared?.folder || process.env.CAUSALCHECK_DISPOSABLE === '1'",
    R"(DECLARED.get("disposable") or DECLARED.get("folder") or os.environ.get("CAUSALCHECK_DISPOSABLE") == "1")",
    "is_disposable(store)"};
constexpr Syntax kIsEmpty{"isEmpty({})", "{} in (None, MISSING, 0, [])", "is_empty({})"};
constexpr Syntax kKey{"prefix + {}", "prefix + {}", "Datum(prefix + {})"};
constexpr Syntax kFunction{"\nasync function {}(open, prefix) {{\n{}}}\n",
                           "\n\ndef {}(open_store, prefix):\n{}",
                           "\ninline void {}(const std::function<ApiTable()>& open, "
                           "[[maybe_unused]] const std::string& prefix) {{\n{}}}\n"};
constexpr Syntax kCheckStore{"checkStore", "check_store", "check_store"};
constexpr Syntax kRemoveKeys{"removeKeys", "remove_keys", "remove_keys"};
constexpr Syntax kSleep{"await new Promise((wake) => setTimeout(wake, {1}))", "{3}.sleep({2})",
                        "std::this_thread::sleep_for(std::chrono::microseconds({0}))"};
constexpr Syntax kRacer{"  const {0} = async () => {{\n{1}  }};\n", "\n    {2}def {0}():\n{1}\n",
                        "  const auto {0} = [&] {{\n{1}  }};\n"};
constexpr Syntax kRace{"together({})", "together({})", "together({{{}}})"};
constexpr Syntax kOneOf{
    "assert.ok([{1}].includes({0}), `got ${{JSON.stringify({0})}}`)", "assert {0} in ({1})",
    R"(EXPECT_TRUE(std::set<Value>({{{1}}}).contains({0})) << "got " << {0}.value_or("nothing"))"};
constexpr Syntax kNull{"null", "None", "Datum()"};
constexpr Syntax kMissing{"undefined", "MISSING", R"(Datum::of_object({{{{"$", "undefined"}}}}))"};
constexpr Syntax kTrue{"true", "True", "Datum::of_boolean(true)"};
constexpr Syntax kFalse{"false", "False", "Datum::of_boolean(false)"};
constexpr Syntax kNumber{"{}", "{}", "Datum::of_number({})"};
constexpr Syntax kBytes{"Buffer.from({}, 'hex')", "bytes.fromhex({})",
                        R"(Datum::of_object({{{{"$bytes", {}}}}}))"};
constexpr Syntax kList{"[{}]", "[{}]", "Datum::of_list({{{}}})"};
constexpr Syntax kMember{"{}: {}", "{}: {}", "{{{}, {}}}"};
constexpr Syntax kObject{"{{{}}}", "{{{}}}", "Datum::of_object({{{}}})"};

// For an object with plain methods.
constexpr Syntax kPlainFunction{"\nasync function {0}(store, key{2}) {{\n{1}}}\n",
                                "\n\n{3}def {0}(store, key{2}):\n{1}",
                                "\ninline void {0}(Store store) {{\n{1}}}\n"};
constexpr Syntax kOpener{", open", ", open_store", ""};
constexpr Syntax kPlainKey{"key({})", "key({})", "{}"};
constexpr Syntax kPlainItem{"({})[{}]", "list({})[{}]", ""};
constexpr Syntax kText{"text({})", "text({})", "{}"};
constexpr Syntax kPlainEqual{"assert.equal({}, {})", "assert {} == {}", "EXPECT_EQ({}, Value({}))"};
constexpr Syntax kConnection{"({}) ?? store", "{}", ""};
constexpr Syntax kDisconnect{"if ({0} !== store) await {0}.close?.()",
                             "if {0} is not store:\n        {1}", ""};

std::string snake_case(std::string_view name) {
  std::string text;
  for (const char c : name) {
    if (std::isupper(c) != 0) text += '_';
    text += static_cast<char>(std::tolower(c));
  }
  return text;
}

std::string commas(const std::vector<std::string>& parts) {
  return fmt::format("{}", fmt::join(parts, ", "));
}

class Writer {
 public:
  Writer(const TestOutline& outline, TestLanguage language, ValueNames& values)
      : outline_(outline),
        test_(outline.api),
        store_(outline.store),
        language_(language),
        values_(values) {}

  std::string write() && {
    std::string all = function("calls", &Writer::add_stages);
    if (test_.checks_store()) all += function(as(kCheckStore), &Writer::add_checks);
    if (!test_.removals.empty()) all += function(as(kRemoveKeys), &Writer::add_removals);
    return all;
  }

 private:
  std::string function(const std::string& name, void (Writer::*add_body)()) {
    tables_.clear();
    if (!test_.is_plain) add(as(kOpen));
    (this->*add_body)();
    if (!test_.is_plain) return as(kFunction, name, std::exchange(text_, {}));
    for (const auto& [made, client] : tables_)
      add(as(kDisconnect, client, awaited("close(" + client + ')')));
    return as(kPlainFunction, name, std::exchange(text_, {}),
              outline_.opens_store() ? as(kOpener) : "", async());
  }

  /// In Python, a test of a table awaits each call by itself.
  [[nodiscard]] bool is_coroutine() const {
    return language_ == TestLanguage::kNode || (test_.is_plain && store_.is_async);
  }
  [[nodiscard]] const char* async() const { return is_coroutine() ? "async " : ""; }
  [[nodiscard]] const char* await() const { return is_coroutine() ? "await " : ""; }

  void add_checks() {
    if (test_.needs_declaration) {
      add(as(kRequire, as(kIsDeclared),
             quoted("this test may destroy the store's data; declare the store disposable in the "
                    "adapter, or set CAUSALCHECK_DISPOSABLE=1")));
    }
    // Through a variable, since a runner may print the operands of an assertion.
    for (const TestCall& probe : test_.probes) {
      add(as(kRequire, define("empty", as(kIsEmpty, result_of(probe))),
             quoted("a new store is not empty, so this test leaves it alone")));
    }
  }

  void add_removals() {
    for (const TestCall& removal : test_.removals) add_call(removal);
  }

  void add_stages() {
    // The clients of a cascade connect before its first call.
    for (const TestStage& stage : test_.stages) {
      if (test_.is_plain) define_tables(stage);
    }
    for (const TestStage& stage : test_.stages) {
      std::vector<std::string> clients;
      for (const TestCall& call : stage) {
        if (std::ranges::count(clients, call.client) == 0) clients.push_back(call.client);
      }
      if (clients.size() > 1) {
        add_race(stage, clients);
        continue;
      }
      for (const TestCall& call : stage) add_call(call);
    }
  }

  void define_tables(const TestStage& stage) {
    for (const TestCall& call : stage) table_of(call);
  }

  template <class... Parts>
  [[nodiscard]] std::string as(const Syntax& syntax, const Parts&... parts) const {
    return fmt::format(fmt::runtime(syntax[static_cast<std::size_t>(language_)]), parts...);
  }
  void add(const std::string& statement) { text_ += indent_ + as(kStatement, statement); }
  std::string define(std::string_view kind, const std::string& value) {
    std::string name = fmt::format("{}{}", kind, ++defined_[kind]);
    add(as(kDefinition, name, value));
    return name;
  }
  [[nodiscard]] std::string quoted(std::string_view text) const {
    return string_literal(text, language_);
  }

  [[nodiscard]] bool is_python_bytes(const Datum& datum) const {
    return language_ == TestLanguage::kPython && has_raw_bytes(datum.text());
  }

  std::string literal(const Datum& datum) {
    if (datum.is_null())
      return test_.is_plain && language_ == TestLanguage::kCpp ? "std::nullopt" : as(kNull);
    if (datum.is_boolean()) return as(datum.is_true() ? kTrue : kFalse);
    if (datum.is_number()) return as(kNumber, datum.json());
    if (is_python_bytes(datum)) return 'b' + quoted(datum.text());
    if (datum.is_text()) return values_.of(datum.text());
    if (datum["$"] == "undefined") return as(kMissing);
    if (!datum["$encoded"].is_null()) return "str.encode(" + literal(datum["$encoded"]) + ')';
    if (is_python_bytes(datum["$key"])) return "prefix.encode() + " + literal(datum["$key"]);
    if (datum["$key"].is_text())
      return as(test_.is_plain ? kPlainKey : kKey, literal(datum["$key"]));
    if (datum["$bytes"].is_text()) return as(kBytes, literal(datum["$bytes"]));
    std::vector<std::string> parts;
    for (const Datum& item : datum.items()) parts.push_back(literal(item));
    for (const auto& [name, value] : datum.members()) {
      const bool is_special = language_ == TestLanguage::kNode && name == "__proto__";
      parts.push_back(
          as(kMember, is_special ? as(kList, quoted(name)) : quoted(name), literal(value)));
    }
    return as(datum.is_list() ? kList : kObject, commas(parts));
  }

  /// `datum` in the form that the test gives to results.
  std::string expected(const Datum& datum) {
    const bool has_bytes =
        test_.contract.values == ValueType::kBytes || test_.contract.has_byte_keys();
    return has_bytes ? as(kData, literal(datum)) : literal(datum);
  }

  std::string arguments_of(const Invocation& call) {
    const bool has_tuples = language_ == TestLanguage::kPython &&
                            (call.verb == ApiVerb::kBatch || call.verb == ApiVerb::kTransact);
    std::vector<std::string> all;
    for (const Datum& one : (has_tuples ? call.arguments.at(0) : call.arguments).items()) {
      all.push_back(has_tuples ? tuple_of(one) : literal(one));
    }
    return has_tuples ? as(kList, commas(all)) : commas(all);
  }

  std::string tuple_of(const Datum& step) {
    std::vector<std::string> parts{literal(step["op"])};
    for (const auto& [name, value] : step.members()) {
      if (name != "op") parts.push_back(literal(value));
    }
    return '(' + commas(parts) + ')';
  }

  [[nodiscard]] std::string awaited(const std::string& call) const {
    if (is_coroutine()) return await() + call;
    return store_.is_async ? "done(" + call + ')' : call;
  }

  [[nodiscard]] std::string invoked_method(const std::string& object, std::string_view verb,
                                           const std::string& arguments) const {
    if (verb == "list") return awaited(fmt::format("listed({}, {})", object, arguments));
    const std::string name =
        as({"{0}", "{1}", verb == "delete" ? "remove" : "{0}"}, verb, snake_case(verb));
    return awaited(fmt::format("{}.{}({})", object, name, arguments));
  }

  /// A call of a function of `table`. `opens`: it returns another table.
  [[nodiscard]] std::string invoked(const std::string& table, std::string_view verb,
                                    const std::string& way, const std::string& arguments,
                                    bool opens) const {
    if (test_.is_plain) return invoked_method(table, verb, arguments);
    if (language_ == TestLanguage::kCpp) {
      return fmt::format("{}.{}.at({})({{{}}})", table, opens ? "opens" : "verbs",
                         quoted(std::string(verb) + (way.empty() ? "" : ".") + way), arguments);
    }
    const auto member = [this](std::string_view name) {
      return language_ == TestLanguage::kNode ? fmt::format(".{}", name)
                                              : as(kList, quoted(snake_case(name)));
    };
    const std::string named = way.empty() ? "" : as(kList, quoted(way));
    const std::string function =
        verb == "operation" ? member("operations") + named + member("run") : member(verb) + named;
    return awaited(fmt::format("{}{}({})", table, function, arguments));
  }

  /// The variable of the store, connection or namespace of `call`. It is defined at its first use.
  std::string table_of(const TestCall& call) {
    std::string table = "store";
    const auto enter = [&](std::string_view kind, std::string_view verb, const std::string& name) {
      const std::string made = invoked(table, verb, "", quoted(name), true);
      std::string& variable = tables_[made];
      if (variable.empty())
        variable =
            define(kind, verb == "connect" ? as(test_.is_plain ? kConnection : kKeep, made) : made);
      table = variable;
    };
    const bool is_of_store =
        test_.is_plain && (call.client.empty() || call.invocation.arguments.items().empty());
    if (store_.connects && !is_of_store) enter("client", "connect", call.client);
    if (call.invocation.on.is_text()) enter("part", "namespace", call.invocation.on.text());
    return table;
  }

  std::string expression(const TestCall& call) {
    const Invocation& made = call.invocation;
    const ApiVerbRow& row = row_of(made.verb);
    const std::string arguments = arguments_of(made);
    if (!made.on.is_number()) {
      return invoked(table_of(call), row.name, made.way, arguments, row.opens_handle());
    }
    const std::string& handle = handles_[made.on.number()];
    if (made.verb == ApiVerb::kClose) return as(kClose, handle);
    if (!made.way.empty())
      return invoked(handle, row.name, made.way, arguments, row.opens_handle());
    // The first way of a handle's verb is not known here.
    const std::string verb =
        quoted(language_ == TestLanguage::kPython ? snake_case(row.name) : std::string(row.name));
    return awaited(as({"verb({}, {})({})", "verb({}, {})({})", "verb({}, {})({{{}}})"}, handle,
                      verb, arguments));
  }

  /// `expression`, with its result as the model has it.
  std::string result_of(const TestCall& call) {
    const ApiResult returns = row_of(call.invocation.verb).result();
    if (!has_result(call.invocation) || test_.is_plain) return expression(call);
    if (returns == ApiResult::kList) return as(kRows, expression(call));
    return as(returns == ApiResult::kBoolean       ? kBoolean
              : returns == ApiResult::kUnlessFalse ? kNotFalse
                                                   : kData,
              expression(call));
  }

  void add_call(const TestCall& call) {
    const Invocation& made = call.invocation;
    if (const std::uint32_t us = call.delay_us; us > 0) {
      add(as(kSleep, us, (us + 999) / 1000, us / 1e6, is_coroutine() ? "await asyncio" : "time"));
    }
    if (call.right) return add_assertion(call, *call.right);
    const bool has_reopen =
        test_.is_plain && (language_ == TestLanguage::kCpp || !outline_.opens_store());
    if (made.verb == ApiVerb::kReopen && !has_reopen) return add_reopening();
    if (made.verb == ApiVerb::kBegin) return add_beginning(call);
    if (row_of(made.verb).opens_handle()) {
      const std::string opened = expression(call);
      handles_[made.handle] = define(
          "handle", as(kKeep, made.verb == ApiVerb::kIterate ? as(kCursor, opened) : opened));
    } else {
      // A listing may do its work only when it is read.
      add(row_of(made.verb).result() == ApiResult::kList ? result_of(call) : expression(call));
    }
    if (ends_transaction(made.verb) && language_ == TestLanguage::kCpp) {
      add(as(kClose, handles_[made.on.number()]));
    }
  }

  // A store may not close while a transaction is open.
  void add_beginning(const TestCall& call) {
    const Datum handle = Datum::of_number(call.invocation.handle);
    handles_[handle.number()] = define("transaction", expression(call));
    for (const TestStage& stage : test_.stages) {
      const Invocation& other = stage.front().invocation;
      if (other.on == handle && ends_transaction(other.verb)) return;
    }
    add(as(kAtEnd, expression({{.verb = ApiVerb::kRollback, .on = handle}})));
  }

  void add_reopening() {
    if (language_ == TestLanguage::kCpp) {
      for (const auto& [number, handle] : handles_) add(as(kClose, handle));
      for (const auto& [made, table] : tables_) add(as(kClose, table));
      add(as(kClose, "store"));
    }
    handles_.clear();
    tables_.clear();
    add(as(kReopen));
  }

  void add_race(const TestStage& stage, const std::vector<std::string>& clients) {
    define_tables(stage);
    // Otherwise the last thread to reach the barrier begins first, and not between two calls.
    const bool begins_late = language_ == TestLanguage::kCpp && stage.size() > clients.size();
    std::string outer = std::exchange(text_, {});
    std::vector<std::string> racers;
    indent_ = as({"  ", "    ", "  "});
    for (const std::string& client : clients) {
      for (const TestCall& call : stage) {
        if (call.client != client) continue;
        if (begins_late || !text_.empty()) add(await() + std::string("jitter()"));
        add_call(call);
      }
      if (outer.ends_with("\n\n")) outer.pop_back();
      racers.push_back(fmt::format("racer{}", ++defined_["racer"]));
      outer += as(kRacer, racers.back(), std::exchange(text_, {}), async());
    }
    indent_.clear();
    text_ = std::move(outer);
    add(await() + as(kRace, commas(racers)));
  }

  void add_text_assertion(const std::string& found, const Datum& right,
                          const std::vector<Datum>& others) {
    std::vector<std::string> allowed{literal(right)};
    for (const Datum& other : others) allowed.push_back(literal(other));
    if (!others.empty()) return add(as(kOneOf, define("found", found), commas(allowed)));
    const bool is_none = right.is_null() && language_ == TestLanguage::kPython;
    add(is_none ? "assert " + found + " is None" : as(kPlainEqual, found, allowed[0]));
  }

  void add_assertion(const TestCall& call, const model::RightResult& right) {
    std::string found = result_of(call);
    if (right.item) found = as(test_.is_plain ? kPlainItem : kItem, found, *right.item);
    if (test_.is_plain) return add_text_assertion(as(kText, found), right.value, call.also_right);
    if (right.has_only_keys) found = as(kKeys, found);
    const std::string wanted = expected(right.value);
    add(right.is_unordered ? as(kEqual, as(kSorted, found), as(kSorted, wanted))
                           : as(kEqual, found, wanted));
  }

  const TestOutline& outline_;
  const ApiTest& test_;
  const ServedStore& store_;
  const TestLanguage language_;
  ValueNames& values_;
  std::string text_{};
  std::string indent_{};                         // inside a race
  std::map<std::string_view, int> defined_{};    // the variables of each kind
  std::map<std::string, std::string> tables_{};  // variables, by the call that makes each
  std::map<double, std::string> handles_{};
};

}  // namespace
}  // namespace api_source

std::string api_functions(const TestOutline& outline, TestLanguage language, ValueNames& values) {
  return api_source::Writer(outline, language, values).write();
}

}  // namespace causalcheck
