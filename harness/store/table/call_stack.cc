#include "harness/store/table/call_stack.h"

#include <cxxabi.h>
#include <dlfcn.h>
#include <execinfo.h>
#include <fcntl.h>
#include <fmt/format.h>
#include <link.h>
#include <sys/mman.h>
#include <sys/stat.h>

#include <algorithm>
#include <cstdlib>
#include <map>
#include <memory>
#include <mutex>
#include <span>

#include "checker/error_facts.h"
#include "harness/store/quiet_mutex.h"
#include "harness/support/files/file_descriptor.h"

namespace causalcheck {
namespace {

/// It stays mapped. Empty if it cannot be read.
std::string_view mapped_elf(const char* path) {
  const FileDescriptor file(::open(path, O_RDONLY | O_CLOEXEC));
  struct stat status {};
  if (!file.is_open() || ::fstat(file.get(), &status) != 0) return {};
  const auto size = static_cast<std::size_t>(status.st_size);
  const void* const bytes = ::mmap(nullptr, size, PROT_READ, MAP_PRIVATE, file.get(), 0);
  return bytes == MAP_FAILED ? std::string_view()
                             : std::string_view(static_cast<const char*>(bytes), size);
}

template <class Row>
std::span<const Row> elf_table(std::string_view elf, std::size_t offset, std::size_t rows) {
  if (offset > elf.size() || rows > (elf.size() - offset) / sizeof(Row)) return {};
  return {reinterpret_cast<const Row*>(elf.data() + offset), rows};
}

/// The mangled name of the function at `address`, or null. dladdr knows only exported ones.
const char* function_in_elf(std::string_view elf, std::uintptr_t address) {
  const auto header = elf_table<ElfW(Ehdr)>(elf, 0, 1);
  if (header.empty()) return nullptr;
  const auto sections = elf_table<ElfW(Shdr)>(elf, header[0].e_shoff, header[0].e_shnum);
  for (const auto& section : sections) {
    if (section.sh_type != SHT_SYMTAB || section.sh_link >= sections.size()) continue;
    for (const auto& symbol :
         elf_table<ElfW(Sym)>(elf, section.sh_offset, section.sh_size / sizeof(ElfW(Sym)))) {
      const std::size_t name = sections[section.sh_link].sh_offset + symbol.st_name;
      if (ELF64_ST_TYPE(symbol.st_info) == STT_FUNC && address - symbol.st_value < symbol.st_size &&
          name < elf.size()) {
        return elf.data() + name;
      }
    }
  }
  return nullptr;
}

CodePlace cached_place_of_code(const void* code) {
  static QuietMutex mutex;
  static std::map<const void*, CodePlace> places;
  const std::lock_guard lock(mutex);
  const auto [entry, is_new] = places.try_emplace(code);
  if (is_new) entry->second = place_of_code(code);
  return entry->second;
}

/// A mangled name from its outermost namespace on.
std::string_view from_outer_scope(std::string_view name) {
  if (name.starts_with("_Z"))
    name.remove_prefix(std::min(name.find_first_not_of("_ZNKLRO"), name.size()));
  return name;
}

bool is_library_code(const CodePlace& place) {
  constexpr std::array kScopes{"S", "11causalcheck", "7testing", "9__gnu_cxx", "10__cxxabiv1"};
  constexpr std::array kFiles{"libc.so", "libstdc++", "libgcc", "libasan", "libtsan"};
  const std::string_view name = place.function;
  const auto is_in = [&](const char* scope) { return from_outer_scope(name).starts_with(scope); };
  return (name.starts_with("_Z") ? std::ranges::any_of(kScopes, is_in)
                                 : name.starts_with('_') || name == "backtrace") ||
         std::ranges::any_of(kFiles,
                             [&](const char* file) { return place.file.starts_with(file); });
}

/// Without parameters. A lambda gets the name of the function that contains it.
std::string short_function_name(const char* mangled) {
  const std::unique_ptr<char, void (*)(void*)> whole(
      mangled[0] == '_' ? abi::__cxa_demangle(mangled, nullptr, nullptr, nullptr) : nullptr,
      &std::free);
  std::string name = whole == nullptr ? mangled : whole.get();
  for (const std::string_view noise : {"(anonymous namespace)::", "[abi:cxx11]"}) {
    for (auto at = name.find(noise); at != std::string::npos; at = name.find(noise))
      name.erase(at, noise.size());
  }
  int depth = 0;
  std::string bare;
  for (const char c : name) {
    if (c == '(' && depth == 0) break;
    if (c == '<') ++depth;
    if (depth == 0) bare += c;
    if (c == '>' && depth > 0) --depth;
  }
  return bare.substr(bare.rfind(' ') + 1);
}

}  // namespace

CodePlace place_of_code(const void* code) {
  Dl_info found{};
  void* extra = nullptr;
  if (::dladdr1(code, &found, &extra, RTLD_DL_LINKMAP) == 0) return {};
  const auto* const library = static_cast<const link_map*>(extra);
  const std::string_view path = found.dli_fname;
  CodePlace place{found.dli_sname, path.substr(path.rfind('/') + 1),
                  reinterpret_cast<std::uintptr_t>(code) - library->l_addr,
                  library->l_name[0] == '\0'};
  if (place.function != nullptr) return place;
  static const std::string_view program = mapped_elf("/proc/self/exe");
  place.function =
      function_in_elf(place.is_in_program ? program : mapped_elf(library->l_name), place.address);
  return place;
}

void CallStack::capture() { depth = ::backtrace(returns.data(), static_cast<int>(returns.size())); }

std::vector<std::string> CallStack::user_frames() const {
  std::vector<std::string> frames;
  const auto add = [&frames](const std::string& name, const CodePlace& place) {
    frames.push_back(frames_have_addresses && place.is_in_program
                         ? fmt::format("{} ({}:{:#x})", name, kProgramInFrames, place.address)
                         : name);
  };
  CodePlace wrapper;  // into which an optimised build may have inlined a whole verb
  for (const void* const back : std::span(returns).first(static_cast<std::size_t>(depth))) {
    // A return address may already lie in the next function.
    const CodePlace place = cached_place_of_code(static_cast<const char*>(back) - 1);
    if (place.function == nullptr) continue;
    const std::string_view name = place.function;
    if (name.contains("11causalcheck12OpenApiStore") ||
        name.contains("11causalcheck11NodeNetwork3run") ||
        name.contains("11causalcheck11NodeNetwork7perform") ||
        frames.size() == ErrorFacts::kFramesMax) {
      break;
    }
    if (!is_library_code(place)) add(short_function_name(place.function), place);
    if (wrapper.function == nullptr && name.contains("5VerbsI")) wrapper = place;
  }
  if (frames.empty() && wrapper.function != nullptr && frames_have_addresses)
    add("the verb", wrapper);
  return frames;
}

CallStack& stack_of_last_throw() {
  thread_local CallStack stack;
  return stack;
}

}  // namespace causalcheck
