#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "harness/support/refusal.h"

namespace causalcheck {

/// One call of a client that follows a list.
struct ListedCall {
  enum class Kind : char {
    kWrite = 'w',
    kRead = 'r',  // a poll of the topic; of a feed, one receive
    kDelete = 'd',
    kConditional = 'c',  // a write that is to replace what the client was last told
  };
  Kind kind = Kind::kWrite;
  std::uint8_t topic = 0;
  bool operator==(const ListedCall&) const = default;
};

/// For each client the calls that it makes, one after another, whatever the answers are.
using CallProgram = std::vector<std::vector<ListedCall>>;

inline constexpr std::uint32_t kProgramClientsMax = 6;
inline constexpr std::uint32_t kProgramCallsMax = 32;
inline constexpr std::uint32_t kProgramTopicsMax = 10;

/// "wr,-,w1r": a letter for each call, with the number of its topic unless that is 0; commas
/// between clients; a dash for one without calls.
[[nodiscard]] std::string program_text(const CallProgram& program);

/// The reverse. Errors: the first character that does not fit; too many clients or calls, or none.
[[nodiscard]] Attempt<CallProgram> parse_program(std::string_view text);

[[nodiscard]] std::uint32_t calls_in(const CallProgram& program);
/// How many topics a run of it needs.
[[nodiscard]] std::uint32_t topics_in(const CallProgram& program);

}  // namespace causalcheck
