#include "harness/formats/json/json_document.h"

#include <fmt/format.h>

#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "harness/formats/json/json_slip.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck {
namespace {

using Json = nlohmann::json;

constexpr std::size_t kDepthMax = 16;

// Finds what nlohmann's parser lets pass: it keeps the last of two members with one name. This is
// a pass of its own, because with a callback that parser takes quadratic time for a list of
// objects.
class StructureCheck final : public nlohmann::json_sax<Json> {
 public:
  bool null() override { return value(); }
  bool boolean(bool) override { return value(); }
  bool number_integer(number_integer_t) override { return value(); }
  bool number_unsigned(number_unsigned_t) override { return value(); }
  bool number_float(number_float_t, const string_t&) override { return value(); }
  bool string(string_t&) override { return value(); }
  bool binary(binary_t&) override { return value(); }
  bool start_object(std::size_t) override { return enter(); }
  bool end_object() override { return leave(); }
  bool start_array(std::size_t) override { return enter(); }
  bool end_array() override { return leave(); }
  bool key(string_t& name) override {
    if (!names_.back().insert(name).second && repeated.empty())
      repeated = causalcheck::quoted(name);
    return true;
  }
  bool parse_error(std::size_t, const std::string&, const Json::exception&) override {
    return false;
  }

  std::string repeated{};
  bool too_deep = false;

 private:
  bool value() {
    too_deep = too_deep || names_.size() > kDepthMax;
    return true;
  }
  bool enter() {
    value();
    names_.emplace_back();
    return true;
  }
  bool leave() {
    names_.pop_back();
    return true;
  }

  std::vector<std::set<std::string>> names_{};
};

}  // namespace

Attempt<nlohmann::json> parse_json_document(std::string_view text) {
  StructureCheck members;
  if (!Json::sax_parse(text, &members)) {
    const JsonSlip slip = find_json_slip(text).value_or(JsonSlip{1, 1, "it cannot be read"});
    return Refusal::because(
        fmt::format("line {}, column {}: not JSON: {}", slip.line, slip.column, slip.what));
  }
  if (!members.repeated.empty()) {
    return Refusal::because(members.repeated + " appears twice in one object");
  }
  if (members.too_deep) {
    return Refusal::because(fmt::format("is nested more than {} levels deep", kDepthMax));
  }
  return Json::parse(text, nullptr, /*allow_exceptions=*/false);
}

}  // namespace causalcheck
