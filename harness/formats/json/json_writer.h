#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "checker/datum.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck {

/// Writes JSON front to back, on one line.
class JsonWriter {
 public:
  void open(char bracket) {
    raw({&bracket, 1});
    fresh_ = true;
  }
  void close(char bracket) {
    out_ += bracket;
    fresh_ = false;
  }
  JsonWriter& key(std::string_view name) {
    text(name);
    out_ += ':';
    fresh_ = true;
    return *this;
  }
  /// A value that is JSON already.
  void raw(std::string_view json) {
    if (!std::exchange(fresh_, false)) out_ += ',';
    out_ += json;
  }
  void text(std::string_view value) {
    raw("");
    append_json_string(out_, value);
  }
  void datum(const Datum& value) {
    raw("");
    value.append_json(out_);
  }
  template <class Number>
  void number(Number value) {
    raw(std::to_string(value));
  }
  void truth(bool value) { raw(value ? "true" : "false"); }
  void null() { raw("null"); }
  void texts(std::string_view name, const std::vector<std::string>& values) {
    key(name).open('[');
    for (const std::string& value : values) text(value);
    close(']');
  }
  [[nodiscard]] const std::string& str() const { return out_; }
  [[nodiscard]] std::string take() { return std::move(out_); }

 private:
  std::string out_{};
  bool fresh_ = true;  // no comma goes before the next value
};

}  // namespace causalcheck
