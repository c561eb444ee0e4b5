#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "checker/history.h"
#include "harness/formats/history/json/member_slips.h"
#include "harness/formats/json/json_fields.h"

namespace causalcheck {

/// Collects what a history file says in words that are not known and nearly are. Unknown members
/// are kept and not judged, so that a misspelt one would pass unseen.
class DoubtCollector {
 public:
  /// Whether one of the `names`, which an operation has and nobody knows, may be a known one: then
  /// `look_at` is worth its time.
  [[nodiscard]] bool is_odd(const std::vector<std::string_view>& names);

  /// Looks at all members of an `object` that stands on `line`. `message` is that of an operation.
  void look_at(HistoryObject object, const std::vector<JsonField>& fields, std::uint64_t line,
               MessageId message = kNothing);

  /// The same for a header, whose "backend" has the members `backend`.
  void look_at_header(const std::vector<JsonField>& header, const std::vector<JsonField>& backend,
                      std::uint64_t line);

  /// What there is to say of `history`, of which nothing else is to come. `listed` are the clients
  /// that its header names.
  [[nodiscard]] std::vector<Doubt> finished(const History& history,
                                            const std::vector<std::string>& listed) const;

 private:
  /// One name that is not known, and where it stands.
  struct Odd {
    std::string name{};
    MeantMember meant{};
    HistoryObject object = HistoryObject::kOperation;
    std::uint64_t first_line = 0;
    std::uint64_t lines = 0;
    // Of another word for "slot": whether it goes with the message, as a slot does.
    std::map<MessageId, std::string> values{};
    bool values_differ = false;
    std::uint64_t agreed = 0;
    std::uint64_t disagreed = 0;
  };

  [[nodiscard]] const std::optional<MeantMember>& meant_in_operation(std::string_view name);
  void note(HistoryObject object, const JsonField& field, const MeantMember& meant,
            std::uint64_t line, MessageId message);
  [[nodiscard]] static bool is_doubtful(const Odd& odd);

  std::map<std::string, std::optional<MeantMember>, std::less<>> known_names_{};
  std::vector<Odd> odd_{};
};

}  // namespace causalcheck
