#pragma once

#include <string>

#include "harness/support/files/file_descriptor.h"

namespace causalcheck {

/// Holds back the standard output and error of this process, and prints them when it is destroyed.
/// If the system has no descriptors left, it holds nothing back.
class OutputCapture {
 public:
  OutputCapture();
  ~OutputCapture();
  OutputCapture(const OutputCapture&) = delete;
  OutputCapture& operator=(const OutputCapture&) = delete;

  /// What has been printed so far; its last 4 MiB at most.
  [[nodiscard]] std::string text() const;
  /// Nothing is printed in the end, unless a sanitizer has reported an error, which it does once.
  void discard() { is_discarded_ = true; }

 private:
  [[nodiscard]] bool is_active() const {
    return file_.is_open() && output_.is_open() && errors_.is_open();
  }

  FileDescriptor file_;
  FileDescriptor output_;  // the original streams
  FileDescriptor errors_;
  bool is_discarded_ = false;
};

}  // namespace causalcheck
