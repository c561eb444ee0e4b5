#include "adapters/disk/traced_thread.h"

#include <fcntl.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <climits>
#include <fstream>
#include <sstream>

#include "harness/files/file_descriptor.h"

namespace causalcheck {

std::size_t TracedThread::read_memory(std::uint64_t address, void* into, std::size_t bytes) const {
  const iovec here{into, bytes};
  // NOLINTNEXTLINE(performance-no-int-to-ptr): it is an address of another process
  const iovec there{reinterpret_cast<void*>(address), bytes};
  ssize_t got = ::process_vm_readv(thread_, &here, 1, &there, 1, 0);
  if (got < 0) {  // some sandboxes refuse that call
    const FileDescriptor memory(::open((proc_ + "/mem").c_str(), O_RDONLY | O_CLOEXEC));
    got = ::pread(memory.get(), into, bytes, static_cast<off_t>(address));
  }
  return static_cast<std::size_t>(std::max<ssize_t>(got, 0));
}

std::string TracedThread::path_of(int file) const { return proc_ + "/fd/" + std::to_string(file); }

std::optional<std::string> TracedThread::path_of(const FileCall::Path& path) const {
  std::array<char, PATH_MAX> bytes{};
  const std::string_view got(bytes.data(), read_memory(path.address, bytes.data(), bytes.size()));
  const std::size_t end = got.find('\0');
  if (end == std::string_view::npos) return std::nullopt;
  const std::string given(got.substr(0, end));
  if (given.starts_with('/')) return proc_ + "/root" + given;
  return (path.directory == AT_FDCWD ? proc_ + "/cwd" : path_of(path.directory)) + '/' + given;
}

std::optional<pid_t> TracedThread::process() const {
  std::ifstream status(proc_ + "/status");
  for (std::string line; std::getline(status, line);) {
    if (line.starts_with("Tgid:")) return std::stoi(line.substr(line.find(':') + 1));
  }
  return std::nullopt;
}

std::optional<TracedThread::OpenFile> TracedThread::open_file(int file) const {
  std::ifstream info(proc_ + "/fdinfo/" + std::to_string(file));
  OpenFile open;
  std::string label;
  if (!(info >> label >> open.position >> label >> std::oct >> open.flags)) return std::nullopt;
  return open;
}

std::optional<std::uint64_t> TracedThread::bytes_in_buffers(std::uint64_t address,
                                                            std::uint64_t count) const {
  std::vector<iovec> buffers(std::min<std::uint64_t>(count, IOV_MAX));
  const std::size_t size = buffers.size() * sizeof(iovec);
  if (read_memory(address, buffers.data(), size) != size) return std::nullopt;
  std::uint64_t bytes = 0;
  for (const iovec& buffer : buffers) bytes += buffer.iov_len;
  return bytes;
}

std::optional<std::vector<TracedThread::MappedRange>> TracedThread::mapped(
    std::uint64_t address, std::uint64_t length) const {
  std::ifstream maps(proc_ + "/maps");
  if (!maps) return std::nullopt;
  const auto page = static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  const std::uint64_t end = address + (length + page - 1) / page * page;
  std::vector<MappedRange> ranges;
  // "7f00-7f80 rw-s 00000000 08:01 1234   /path/to/file"
  for (std::string line; std::getline(maps, line);) {
    const std::size_t slash = line.find('/');
    if (slash == std::string::npos) continue;
    std::istringstream fields(line);
    std::uint64_t low = 0;
    std::uint64_t high = 0;
    std::uint64_t offset = 0;
    char dash = 0;
    std::string access;
    if (!(fields >> std::hex >> low >> dash >> high >> access >> offset)) return std::nullopt;
    if (high <= address || low >= end || !access.ends_with('s')) continue;
    const std::uint64_t first = std::max(low, address);
    const std::string name = line.substr(slash);
    ranges.push_back(
        {proc_ + "/root" + name, name, offset + first - low, std::min(high, end) - first});
  }
  return ranges;
}

}  // namespace causalcheck
