// The calls of a test of the whole API, in any language: api_functions of test_source.h.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <array>
#include <cctype>
#include <map>
#include <utility>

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
constexpr Syntax kRacer{"async () => {}", "lambda: {}", "[&] {{ return {}; }}"};
constexpr Syntax kRace{"await Promise.all([{}].map((start) => start()))", "together({})",
                       "together({{{}}})"};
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
      : test_(outline.api), store_(outline.store), language_(language), values_(values) {}

  std::string write() && {
    std::string all = function("calls", &Writer::add_stages);
    if (test_.checks_store()) all += function(as(kCheckStore), &Writer::add_checks);
    if (!test_.removals.empty()) all += function(as(kRemoveKeys), &Writer::add_removals);
    return all;
  }

 private:
  std::string function(const std::string& name, void (Writer::*add_body)()) {
    tables_.clear();
    add(as(kOpen));
    (this->*add_body)();
    return as(kFunction, name, std::exchange(text_, {}));
  }

  void add_checks() {
    if (test_.needs_declaration) {
      add(as(kRequire, as(kIsDeclared),
             quoted("this test may destroy the store's data; declare the store disposable in the "
                    "adapter, or set CAUSALCHECK_DISPOSABLE=1")));
    }
    // Through a variable, since a runner may print the operands of an assertion.
    for (const ApiCall& probe : test_.probes) {
      add(as(kRequire, define("empty", as(kIsEmpty, result_of(probe))),
             quoted("a new store is not empty, so this test leaves it alone")));
    }
  }

  void add_removals() {
    for (const ApiCall& removal : test_.removals) add_call(removal);
  }

  void add_stages() {
    for (const std::vector<ApiCall>& stage : test_.stages) {
      if (test_.right && &stage == &test_.stages.back()) {
        add_assertion(stage.front(), *test_.right);
      } else if (stage.size() > 1) {
        add_race(stage);
      } else {
        add_call(stage.front());
      }
    }
  }

  template <class... Parts>
  [[nodiscard]] std::string as(const Syntax& syntax, const Parts&... parts) const {
    return fmt::format(fmt::runtime(syntax[static_cast<std::size_t>(language_)]), parts...);
  }
  void add(const std::string& statement) { text_ += as(kStatement, statement); }
  std::string define(std::string_view kind, const std::string& value) {
    std::string name = fmt::format("{}{}", kind, ++defined_[kind]);
    add(as(kDefinition, name, value));
    return name;
  }
  [[nodiscard]] std::string quoted(std::string_view text) const {
    return string_literal(text, language_);
  }

  std::string literal(const Datum& datum) {
    if (datum.is_null()) return as(kNull);
    if (datum.is_boolean()) return as(datum.is_true() ? kTrue : kFalse);
    if (datum.is_number()) return as(kNumber, datum.json());
    if (datum.is_text()) return values_.of(datum.text());
    if (datum["$"] == "undefined") return as(kMissing);
    if (datum["$key"].is_text()) return as(kKey, literal(datum["$key"]));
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
    return test_.contract.values == ValueType::kBytes ? as(kData, literal(datum)) : literal(datum);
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
    if (language_ == TestLanguage::kNode) return "await " + call;
    return store_.is_async ? "done(" + call + ')' : call;
  }

  /// A call of a function of `table`. `opens`: it returns another table.
  [[nodiscard]] std::string invoked(const std::string& table, std::string_view verb,
                                    const std::string& way, const std::string& arguments,
                                    bool opens) const {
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
  std::string table_of(const ApiCall& call) {
    std::string table = "store";
    const auto enter = [&](std::string_view kind, std::string_view verb, const std::string& name) {
      const std::string made = invoked(table, verb, "", quoted(name), true);
      std::string& variable = tables_[made];
      if (variable.empty()) variable = define(kind, verb == "connect" ? as(kKeep, made) : made);
      table = variable;
    };
    if (store_.connects) enter("client", "connect", client_label(call.client));
    if (call.invocation.on.is_text()) enter("part", "namespace", call.invocation.on.text());
    return table;
  }

  std::string expression(const ApiCall& call) {
    const Invocation& made = call.invocation;
    const ApiVerbRow& row = row_of(made.verb);
    const std::string arguments = arguments_of(made);
    if (!made.on.is_number()) {
      return invoked(table_of(call), row.name, made.way, arguments, row.returns == 'h');
    }
    const std::string& handle = handles_[made.on.number()];
    if (made.verb == ApiVerb::kClose) return as(kClose, handle);
    // The ways of a handle are not known here.
    const std::string verb =
        quoted(language_ == TestLanguage::kPython ? snake_case(row.name) : std::string(row.name));
    return awaited(as({"verb({}, {})({})", "verb({}, {})({})", "verb({}, {})({{{}}})"}, handle,
                      verb, arguments));
  }

  /// `expression`, with its result as the model has it.
  std::string result_of(const ApiCall& call) {
    const char returns = row_of(call.invocation.verb).returns;
    if (!has_result(call)) return expression(call);
    if (returns == 'l') return as(kRows, expression(call));
    return as(returns == 'b' ? kBoolean : returns == 'f' ? kNotFalse : kData, expression(call));
  }

  void add_call(const ApiCall& call) {
    const Invocation& made = call.invocation;
    if (made.verb == ApiVerb::kReopen) return add_reopening();
    if (made.verb == ApiVerb::kBegin) return add_beginning(call);
    if (row_of(made.verb).returns == 'h') {
      const std::string opened = expression(call);
      handles_[made.handle] = define(
          "handle", as(kKeep, made.verb == ApiVerb::kIterate ? as(kCursor, opened) : opened));
    } else {
      // A listing may do its work only when it is read.
      add(row_of(made.verb).returns == 'l' ? result_of(call) : expression(call));
    }
    if (ends_transaction(made.verb) && language_ == TestLanguage::kCpp) {
      add(as(kClose, handles_[made.on.number()]));
    }
  }

  // A store may not close while a transaction is open.
  void add_beginning(const ApiCall& call) {
    const Datum handle = Datum::of_number(call.invocation.handle);
    handles_[handle.number()] = define("transaction", expression(call));
    for (const std::vector<ApiCall>& stage : test_.stages) {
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

  void add_race(const std::vector<ApiCall>& stage) {
    std::vector<std::string> racers;
    racers.reserve(stage.size());
    for (const ApiCall& call : stage) racers.push_back(as(kRacer, result_of(call)));
    add(as(kRace, commas(racers)));
  }

  void add_assertion(const ApiCall& call, const model::RightResult& right) {
    std::string found = result_of(call);
    if (right.item) found = as(kItem, found, *right.item);
    if (right.has_only_keys) found = as(kKeys, found);
    const std::string wanted = expected(right.value);
    add(right.is_unordered ? as(kEqual, as(kSorted, found), as(kSorted, wanted))
                           : as(kEqual, found, wanted));
  }

  const ApiTest& test_;
  const ServedStore& store_;
  const TestLanguage language_;
  ValueNames& values_;
  std::string text_{};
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
