#pragma once

#include <rapidcheck.h>

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <ostream>
#include <string>
#include <utility>
#include <vector>

#include "adapters/folder/store_test.h"
#include "harness/testing/rapidcheck.h"
#include "harness/testing/verbs.h"

// RapidCheck makes and shrinks scripts of a whole table (docs/reference/cpp.md). Users include this
// as <causalcheck/rapidcheck.h>, and link causalcheck::store_scripts.

namespace causalcheck {

/// A generator of any type that a verb can take. Text that is not UTF-8 is read as Latin-1.
struct DatumGen {
  template <class T>
  DatumGen(rc::Gen<T> typed)
      : gen(rc::gen::map(std::move(typed),
                         [](const T& one) { return typed_data::to_datum(one); })) {}
  rc::Gen<Datum> gen;
};

namespace args {

/// An argument of Verbs::operation from a generator, also in a test without StoreScripts.
template <class T>
Kind<T> from(rc::Gen<T> generator) {
  return generated([generator](int seed, int size) {
    return generator(rc::Random(static_cast<std::uint64_t>(seed)), size).value();
  });
}

}  // namespace args

/// What is not set is drawn as in a campaign.
struct ScriptGenerators {
  struct Argument {
    std::string method;  // "increment", or the name of an operation
    std::size_t place;   // from 0
    DatumGen from;
  };
  std::optional<DatumGen> keys{};  // also of bounds and prefixes
  std::optional<DatumGen> values{};
  std::vector<Argument> arguments{};
};

/// The calls, faults and store options of one run.
struct StoreScript {
  Plan plan{};
};
void showValue(const StoreScript& script, std::ostream& out);

/// A table under RapidCheck. Make it inside a test, and outside of the property.
class StoreScripts {
 public:
  /// Throws std::runtime_error if the store cannot be tested with `options`.
  explicit StoreScripts(const MakeApiTable& make, const StoreOptions& options = {});

  /// Scripts of all verbs, which grow with RapidCheck's size. They shrink to fewer and plainer
  /// calls, and each generated key, value and argument shrinks as its generator says.
  /// Throws std::invalid_argument for an argument that the table does not have.
  [[nodiscard]] rc::Gen<StoreScript> scripts(const ScriptGenerators& generators = {}) const;
  /// Runs `script` on a new store. PlanRun::text is empty only if nothing went wrong.
  [[nodiscard]] PlanRun run(const StoreScript& script) const;
  /// Fails the running test with the smallest script of `generator` that goes wrong.
  void expect_holds(const rc::Gen<StoreScript>& generator) const;

 private:
  struct Parts;
  std::shared_ptr<Parts> parts_;
};

}  // namespace causalcheck
