#include "tests/reference/table_shorthand.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace causalcheck::reference {
namespace {

class TableReader {
 public:
  explicit TableReader(std::string_view text) : rest_(text) {}

  TableCase read() {
    while (!rest_.empty()) {
      if (rest_.starts_with('{')) {
        for (const auto& [field, given] : value().members())
          table_.contract = table_.contract.with(field, given);
      } else if (skip("connects")) {
        table_.connects = true;
      } else if (skip("acks")) {
        table_.has_acks = true;
      } else if (skip("+")) {
        table_.claims.insert(known(parse_guarantee(value().text())));
      } else if (!skip(" ")) {
        add_call();
      }
    }
    return table_;
  }

 private:
  template <typename T>
  [[nodiscard]] T known(std::optional<T> parsed) const {
    if (!parsed) throw std::invalid_argument("unknown name before " + std::string(rest_));
    return *std::move(parsed);
  }

  bool skip(std::string_view word) {
    if (!rest_.starts_with(word)) return false;
    rest_.remove_prefix(word.size());
    return true;
  }

  Datum value() {
    if (skip("[")) {
      std::vector<Datum> items;
      for (; !skip("]"); skip(",")) items.push_back(value());
      return Datum::of_list(items);
    }
    if (skip("{")) {
      Datum::Members members;
      for (; !skip("}"); skip(",")) {
        const Datum name = value();
        skip(":");
        members.emplace_back(name.text(), value());
      }
      return Datum::of_object(members);
    }
    const std::string word(rest_.substr(0, rest_.find_first_of(" []{},:.=?!~*")));
    if (word.empty()) throw std::invalid_argument("no value at " + std::string(rest_));
    skip(word);
    if (word == "null") return {};
    if (word == "true" || word == "false") return Datum::of_boolean(word == "true");
    return word.find_first_not_of("0123456789") == std::string::npos
               ? Datum::of_number(std::stod(word))
               : Datum(word);
  }

  void add_call() {
    using enum ApiReply::Status;
    const std::size_t index = table_.calls.size();
    if (!skip("&")) group_ = 100 * (index + 1);
    ApiCall call{.start = group_ + index, .end = group_ + 50 + index};
    Datum name = value();
    if (skip(":"))
      call.client = static_cast<ClientId>(std::exchange(name, value()).text().at(0) - 'A');
    const Datum on = skip(".") ? std::exchange(name, value()) : Datum();
    call.invocation = {
        known(invocation_of(name == "operation" ? "operation.own" : name.text(), true)).verb,
        {},
        value(),
        on};
    if (skip("#")) call.invocation.handle = static_cast<std::uint32_t>(value().number());
    call.reply.status = skip("?") ? kFailed : skip("!") ? kThrew : skip("~") ? kRejected : kOk;
    if (skip("=")) call.reply.result = value();
    call.outlasted_lag = call.was_repeated = skip("*");
    call.reply.called_ms = now_;
    if (call.invocation.verb == ApiVerb::kWait) now_ += call.invocation.arguments.at(0).number();
    call.reply.returned_ms = now_;
    table_.calls.push_back(call);
  }

  std::string_view rest_;
  TableCase table_{};
  Position group_ = 0;
  double now_ = 1'000'000;
};

}  // namespace

TableCase table_of(std::string_view text) { return TableReader(text).read(); }

}  // namespace causalcheck::reference
