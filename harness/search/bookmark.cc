#include "harness/search/bookmark.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <string_view>

#include "harness/run/record/payload.h"
#include "harness/support/files/files.h"

namespace causalcheck {

// Three lines: the owner, a hash of the third one, the numbers.
Attempt<Bookmark> Bookmark::read(const std::string& path, const std::string& owner) {
  const Attempt<std::string> file = read_file(path);
  if (!file) return file.error();
  if (!file->starts_with(owner + '\n')) {
    return Refusal::because(path + " was not written by this build of the program");
  }
  const std::string_view rest = std::string_view(*file).substr(owner.size() + 1);
  const std::string_view numbers = rest.substr(rest.find('\n') + 1);
  const Refusal damaged = Refusal::because(path + " is damaged");
  if (!rest.starts_with(hex_hash(numbers) + '\n') || !numbers.ends_with(' ')) return damaged;
  Bookmark bookmark;
  bookmark.gives_ = true;
  const char* const end = numbers.data() + numbers.size();
  for (const char* at = numbers.data(); at != end;) {
    const auto [stop, error] = std::from_chars(at, end, bookmark.numbers_.emplace_back());
    if (error != std::errc()) return damaged;
    at = stop + 1;
  }
  return bookmark;
}

Attempt<void> Bookmark::write(const std::string& path, const std::string& owner) const {
  std::string numbers;
  for (const std::uint64_t number : numbers_) numbers += std::to_string(number) + ' ';
  std::error_code error;  // it shows again when the file is written
  std::filesystem::create_directories(std::filesystem::path(path).parent_path(), error);
  return write_file_atomically(path, owner + '\n' + hex_hash(numbers) + '\n' + numbers);
}

std::uint64_t Bookmark::pass(std::uint64_t number) {
  if (!gives_) return numbers_.emplace_back(number);
  return next_++ < numbers_.size() ? numbers_[next_ - 1] : 0;
}

std::size_t Bookmark::pass_length(std::size_t length) {
  const std::uint64_t kept = pass(length);
  return gives_ ? std::min<std::size_t>(kept, numbers_.size()) : length;
}

}  // namespace causalcheck
