#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "harness/formats/foreign/appended_texts.h"
#include "harness/formats/foreign/forms.h"
#include "harness/formats/foreign/readers.h"

namespace causalcheck::foreign {

/// One operation as a line of a Jepsen history has it, called or completed.
struct JepsenLine {
  std::string_view type{};      // invoke, ok, fail or info
  std::string_view process{};   // empty when not told
  std::string_view function{};  // read, write, txn, ...; empty when not told
  std::string_view key{};       // of a line that names it beside the value; else empty
  bool has_error = false;       // it says why it did not succeed
  std::size_t number = 0;       // of the line in the file
  /// The value is at `value` in `forms`.
  const std::vector<Form>* forms = nullptr;
  std::size_t value = 0;
  bool is_bare = false;  // a line of history.txt, which has nothing in front of the process
};

/// Makes transactions of the lines of a Jepsen history, whoever wrote them down.
///
/// An operation is called with `invoke` and completed by the next line of the same process. What
/// comes back `info`, or never, may have happened. Lines of the nemesis are passed over.
class JepsenHistory {
 public:
  struct Rules {
    /// A compare-and-set fails because it found another value, and for no other reason. Not
    /// so in a bare line, which means the same as its map in history.edn.
    bool fails_tell = false;
    /// What a transaction reads in brackets is a list to which others append, and no value.
    bool has_lists = false;
  };
  JepsenHistory(Recording& recording, Rules rules) : recording_(recording), rules_(rules) {
    // To Jepsen's checkers, and to Porcupine, an operation takes effect once, if at all.
    recording.rules.retries = Retries::kNone;
  }

  /// False when `line` does not fit, see problem(), or shows that this is no history of keys, see
  /// Recording::other_model.
  [[nodiscard]] bool add(const JepsenLine& line);
  /// Adds what was called and never completed.
  void finish();
  [[nodiscard]] const std::string& problem() const { return problem_; }

 private:
  /// One read or write, and for the read of a list its place in `elements_`.
  struct Step {
    keys::KeyedOperation operation{};
    keys::Value expected = keys::kUnconditional;  // of a compare-and-set
    bool is_list = false;
    std::uint32_t begin = 0;
    std::uint32_t end = 0;
    bool appends = false;
  };
  /// A process and what it has called and not completed.
  struct Process {
    keys::SessionIndex session = 0;
    Position called = 0;  // 0: nothing is open
    std::uint32_t line = 0;
    std::vector<Step> writes{};
  };

  Process& process_of(std::string_view name);
  bool call(Process& process, const JepsenLine& line);
  /// Makes `steps_` of what the line says was done.
  bool understand(const JepsenLine& line);
  bool understand_transaction(const std::vector<Form>& forms, std::size_t at,
                              std::string_view group = {});
  bool understand_single(const JepsenLine& line);
  bool understand_set(const std::vector<Form>& forms, std::size_t pair, keys::KeyIndex key);
  bool understand_text(const JepsenLine& line, keys::KeyIndex key);
  bool understand_unknown(std::string_view function);
  /// The history is of another workload, which a later line may name better than `description`.
  bool suspect(std::string description);
  void add_step(keys::Action action, keys::KeyIndex key, keys::Value value) {
    steps_.push_back({{value, key, action}, keys::kUnconditional, false, 0, 0});
  }
  void add_list(keys::KeyIndex key, const std::vector<Form>& forms, std::size_t list);
  keys::Value value_at(const std::vector<Form>& forms, std::size_t at);
  void write_down(Process& process, const std::vector<Step>& steps, Outcome outcome,
                  Position ended);
  bool fail(std::string problem);

  Recording& recording_;
  Rules rules_;
  std::vector<Process> processes_{};    // by session
  std::vector<AppendedTexts> texts_{};  // by key
  std::vector<Step> steps_{};
  std::vector<keys::Value> elements_{};
  Position position_ = 0;
  std::uint64_t nameless_ = 0;
  bool has_writes_ = false;
  bool reads_transactions_ = false;  // with the function "read", as a long-fork test does
  std::string problem_{};
  std::string suspected_{};
};

}  // namespace causalcheck::foreign
