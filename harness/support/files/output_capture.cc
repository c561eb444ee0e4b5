#include "harness/support/files/output_capture.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iostream>

namespace causalcheck {
namespace {

void flush_standard_output() {
  std::cout.flush();
  std::fflush(stdout);
}

}  // namespace

OutputCapture::OutputCapture()
    : file_(::memfd_create("output", MFD_CLOEXEC)),
      output_(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0)),
      errors_(::fcntl(STDERR_FILENO, F_DUPFD_CLOEXEC, 0)) {
  if (!is_active()) return;
  flush_standard_output();
  ::fcntl(file_.get(), F_SETFL, O_APPEND);
  ::dup2(file_.get(), STDOUT_FILENO);
  ::dup2(file_.get(), STDERR_FILENO);
}

OutputCapture::~OutputCapture() {
  if (!is_active()) return;
  const std::string held = text();
  ::dup2(output_.get(), STDOUT_FILENO);
  ::dup2(errors_.get(), STDERR_FILENO);
  const bool has_report = held.contains("Sanitizer: ") || held.contains(": runtime error: ");
  if (!is_discarded_ || has_report) std::cerr << held;
}

std::string OutputCapture::text() const {
  constexpr off_t kBytesMax = 4 << 20;
  flush_standard_output();
  const off_t end = std::max<off_t>(::lseek(file_.get(), 0, SEEK_END), 0);
  const off_t size = std::min(end, kBytesMax);
  std::string held(static_cast<std::size_t>(size), '\0');
  const ssize_t got = ::pread(file_.get(), held.data(), held.size(), end - size);
  held.resize(static_cast<std::size_t>(std::max<ssize_t>(got, 0)));
  return held;
}

}  // namespace causalcheck
