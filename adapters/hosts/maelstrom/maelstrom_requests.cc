#include "adapters/hosts/maelstrom/maelstrom_requests.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "adapters/hosts/maelstrom/maelstrom_errors.h"
#include "harness/formats/json/json_datum.h"

namespace causalcheck {
namespace {

using nlohmann::json;

// Any other code, also one of the user's own, leaves open whether the request took effect.
constexpr std::array<int, 9> kDefiniteErrors{1, 10, 11, 12, 14, 20, 21, 22, 30};

ApiReply reply_of_error(const json& response) {
  const bool is_definite =
      std::ranges::count(kDefiniteErrors, maelstrom_error::code_of(response)) > 0;
  return {is_definite ? ApiReply::Status::kRejected : ApiReply::Status::kFailed,
          maelstrom_error::text_of(response)};
}

class LogConsumer : public std::enable_shared_from_this<LogConsumer> {
 public:
  LogConsumer(NodeProgram& program, const Datum& keys, std::size_t batch)
      : program_(program), batch_(batch) {
    for (const Datum& key : keys.items()) {
      next_[key.text()] = 0;
      entries_[key.text()] = json::array();
    }
  }

  void poll() { send({{"type", "poll"}, {"offsets", next_}}, &LogConsumer::on_messages); }

 private:
  void send(json body, void (LogConsumer::*then)(const json&)) {
    program_.request(
        client_, std::move(body),
        [self = shared_from_this(), then](const json& response) { ((*self).*then)(response); });
  }

  void on_messages(const json& response) {
    if (response.at("type") == "error") return finish_(reply_of_error(response));
    const json before = next_;
    const json& logs = response.at("msgs");
    for (const auto& [key, log] : logs.is_null() ? json::object_t() : logs.get<json::object_t>()) {
      if (!next_.contains(key)) continue;
      const json entries = list_in_response(log);
      for (std::size_t i = 0; i < std::min(entries.size(), batch_); ++i) {
        const json& offset = entries[i].at(0);
        if (std::abs(integer_in_response(offset).number()) > 9e18)
          throw MalformedResponse("an offset is too large");
        entries_[key].push_back(json::array({offset, entries[i].at(1)}));
        if (offset < next_[key]) continue;
        processed_[key] = offset;
        next_[key] = offset.get<std::int64_t>() + 1;
      }
    }
    batch_ = SIZE_MAX;
    if (next_ != before) return poll();
    if (processed_.empty()) return list_offsets({});
    send({{"type", "commit_offsets"}, {"offsets", processed_}}, &LogConsumer::list_offsets);
  }

  // The messages count even if the commit has failed.
  void list_offsets(const json& /*response*/) {
    json keys = json::array();
    for (const auto& one : next_.items()) keys.push_back(one.key());
    send({{"type", "list_committed_offsets"}, {"keys", keys}}, &LogConsumer::on_offsets);
  }

  void on_offsets(const json& response) {
    if (response.at("type") != "error") {
      for (const json& offset : response.at("offsets"))
        static_cast<void>(integer_in_response(offset));
    }
    finish_({ApiReply::Status::kOk, datum_of(entries_)});
  }

  NodeProgram& program_;  // its open requests end with it
  const std::shared_ptr<MaelstromClient> client_ = program_.caller();
  std::size_t batch_;
  const std::function<void(ApiReply)> finish_ = defer_current_call();
  // By key.
  json next_ = json::object();
  json processed_ = json::object();
  json entries_ = json::object();
};

}  // namespace

Datum call_program(NodeProgram& program, json body, ReadResult read) {
  OnResponse on_response = [finish = defer_current_call(), read = std::move(read),
                            body](const json& response) {
    finish(maelstrom_error::is_failure(body, response)
               ? reply_of_error(response)
               : ApiReply{ApiReply::Status::kOk, read(response)});
  };
  program.request(program.caller(), std::move(body), std::move(on_response));
  return {};
}

Datum consume_logs(NodeProgram& program, const Datum& keys, std::size_t batch) {
  std::make_shared<LogConsumer>(program, keys, batch)->poll();
  return {};
}

json list_in_response(const json& list) {
  return list.is_null() ? json::array_t() : list.get<json::array_t>();
}

Datum integer_in_response(const json& number) {
  if (!number.is_number_integer())
    throw MalformedResponse("a sum or an offset has to be an integer");
  return Datum::of_number(number.get<double>());
}

}  // namespace causalcheck
