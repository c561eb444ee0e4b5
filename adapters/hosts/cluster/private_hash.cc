#include "adapters/hosts/cluster/private_hash.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <stdlib.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include <boost/uuid/name_generator_sha1.hpp>
#include <boost/uuid/uuid.hpp>

#include "harness/support/files/file_descriptor.h"

namespace causalcheck {
namespace {

using HashKey = boost::uuids::uuid;
constexpr auto kHashKeyBytes = static_cast<ssize_t>(HashKey::static_size());

// Of several processes the first one wins, and none sees half a key.
void create_hash_key(const std::string& path) {
  std::string draft = path + "-XXXXXX";
  const FileDescriptor file(::mkostemp(draft.data(), O_CLOEXEC));
  if (!file.is_open()) return;
  HashKey key{};
  if (::getrandom(key.begin(), key.size(), 0) == kHashKeyBytes &&
      ::write(file.get(), key.begin(), key.size()) == kHashKeyBytes)
    static_cast<void>(!::link(draft.c_str(), path.c_str()));
  ::unlink(draft.c_str());
}

// The place does not depend on a variable, since CI may upload or cache whatever those name.
std::optional<HashKey> read_hash_key() {
  const std::string path = fmt::format("/var/tmp/.causalcheck-key-{}", ::geteuid());
  if (::access(path.c_str(), F_OK) != 0) create_hash_key(path);
  const FileDescriptor file(::open(path.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC));
  struct stat status {};
  const bool is_private = ::fstat(file.get(), &status) == 0 && status.st_uid == ::geteuid() &&
                          (status.st_mode & (S_IRWXG | S_IRWXO)) == 0;
  HashKey key{};
  if (!is_private || ::read(file.get(), key.begin(), key.size()) != kHashKeyBytes)
    return std::nullopt;
  return key;
}

}  // namespace

// It is the start of the SHA-1 of the key and the text.
std::optional<std::string> private_hash(std::string_view text) {
  constexpr std::size_t kShownBytes = 8;
  static const std::optional<HashKey> kKey = read_hash_key();
  if (!kKey) return std::nullopt;
  const boost::uuids::uuid hash =
      boost::uuids::name_generator_sha1(*kKey)(text.data(), text.size());
  std::string digits;
  for (std::size_t i = 0; i < kShownBytes; ++i) digits += fmt::format("{:02x}", hash.begin()[i]);
  return digits;
}

}  // namespace causalcheck
