#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

// The stack of a C++ store, with the names from the symbol tables of this process.

namespace causalcheck {

/// Whether frames of the program name their address, as "Kv::put (program:0x1a2b)". A test sets it,
/// and looks the lines up when it prints a failure. That is too slow to do in every call.
inline std::atomic<bool> frames_have_addresses{false};
inline constexpr std::string_view kProgramInFrames = "program";

struct CodePlace {
  const char* function = nullptr;  // mangled; null if it has no name
  std::string_view file{};         // of the program or library, without its directory
  std::uintptr_t address = 0;      // as that file has it
  bool is_in_program = false;
};

/// It allocates nothing, so that the handler of a fatal signal can call it.
[[nodiscard]] CodePlace place_of_code(const void* code);

struct CallStack {
  std::array<void*, 48> returns{};
  int depth = 0;

  void capture();
  /// The frames above the call of the store, without those of libraries that every test has.
  [[nodiscard]] std::vector<std::string> user_frames() const;
};

/// A handler for this type never catches anything. It makes the search for a handler capture
/// `stack_of_last_throw`, before the stack is unwound. That needs libstdc++.
struct ThrowSite {
#ifdef __GLIBCXX__
  virtual ~ThrowSite();  // never defined, so that throw_site.cc can supply the type_info
#endif
};
[[nodiscard]] CallStack& stack_of_last_throw();

}  // namespace causalcheck
