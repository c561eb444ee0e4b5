#include "adapters/hosts/s3_endpoint/gates.h"

#include <algorithm>
#include <tuple>

#include "adapters/hosts/s3_endpoint/bucket/digests.h"
#include "adapters/hosts/s3_endpoint/bucket/operation.h"
#include "adapters/hosts/s3_endpoint/bucket/text_pieces.h"

namespace causalcheck::s3 {
namespace {

/// What a request and its retries have in common.
std::string request_text(const Request& request) {
  std::string text = request.method + ' ' + request.bucket + '/' + request.key;
  if (request.key.empty())
    return text + '?' +
           (request.query.contains("delete") ? "delete" : request.query.text("prefix"));
  char separator = '?';
  for (const auto& [name, value] : request.query.picked("uploads uploadId partNumber"))
    text += std::exchange(separator, '&') + name + (value.empty() ? "" : '=' + value);
  return text;
}

std::string request_detail(const Request& request) {
  std::string text = request_text(request);
  for (const auto& [name, value] : request.headers.picked("if-match if-none-match"))
    text += ' ' + name;
  if (request.copies()) text += " from " + url_decoded(request.headers.text("x-amz-copy-source"));
  if (operation_of(request) != Operation::kDeleteObjects) return text;
  for (std::string_view rest = request.body; take_until(rest, "<Key>"), !rest.empty();)
    text.append(" ").append(take_until(rest, "</Key>"));
  return text;
}

std::string_view folder_of(std::string_view text) { return text.substr(0, text.rfind('/')); }

bool is_late(const Gates::Gate& gate) { return gate.fault == "late-request"; }

}  // namespace

void Gates::add(HttpPort& port, std::vector<Incoming> requests, const Cause& cause) {
  std::ranges::stable_sort(requests, {}, [this](const Incoming& one) {
    return std::tuple(names_.masked(request_text(one.request)), one.request.headers.text("range"),
                      one.request.body.size());
  });
  for (Incoming& one : requests) {
    const Request& request = one.request;
    const bool lists = request.method == "GET" && request.key.empty();
    Json gate = {{"id", ++last_id_},
                 {"request", cause.request},
                 {"client", cause.client},
                 {"kind", lists             ? "list"
                          : request.reads() ? "read"
                                            : "write"},
                 {"text", names_.numbered(request_text(request))},
                 {"s3", true},
                 {"conditional", request.is_conditional_write()},
                 {"in_call", cause.is_call}};
    if (traces_) gate["detail"] = names_.masked(request_detail(request));
    report_["gates"].push_back(std::move(gate));
    gates_.emplace(last_id_, Gate{&port, std::move(one), cause});
  }
}

bool Gates::open(std::uint64_t id, const std::string& fault, bool through, std::int64_t now) {
  Gate& gate = gates_.at(id);
  const bool is_first = !std::exchange(gate.is_second, true);
  if (is_first) gate.fault = fault;
  const bool has_no_effect = fits(gate.fault, "refuse drop-request");
  // A late request fails at its first gate, and takes effect at the second.
  if (is_first != is_late(gate) && !has_no_effect) take_effect(id, gate, now);
  const bool is_last = !is_first || has_no_effect || (through && !is_late(gate));
  const bool delivers = is_late(gate) ? is_first : is_last;
  if (delivers) deliver(gate, now);
  if (is_last) {
    gates_.erase(id);
  } else {
    report_["gates"].push_back({{"id", id}});
  }
  return delivers;
}

void Gates::take_effect(std::uint64_t id, Gate& gate, std::int64_t now) {
  const Request& request = gate.incoming.request;
  const bool has_effect = !fits(gate.fault, "throttle conflict");
  if (gate.fault == "duplicate") static_cast<void>(buckets_.answer(request, now));
  if (has_effect) {
    gate.response = buckets_.answer(request, now, gate.fault == "stale-list");
  } else if (gate.fault == "throttle") {
    gate.response = buckets_.throttled(request);
  } else {
    gate.response = buckets_.conflicted(request);
  }
  if (gate.response.status == 501) {
    report_["warnings"].push_back("the S3 endpoint does not implement " +
                                  unimplemented_part(request).value() +
                                  ", and answers 501. That may cause a failure which S3 would not");
  }
  if (traces_) report_["results"].push_back({{"id", id}, {"text", result_of(gate, has_effect)}});
}

std::string Gates::result_of(const Gate& gate, bool has_effect) {
  const Request& request = gate.incoming.request;
  const int status = gate.response.status;
  std::string text = std::to_string(status);
  if (status == 501) return text + " not implemented: " + unimplemented_part(request).value();
  if (!has_effect) return text + (status == 200 ? " with an error as its body" : "");
  if (request.reads()) {
    const bool goes_on =
        request.key.empty() && gate.response.body.find("<IsTruncated>true") != text.npos;
    return text + (goes_on ? ", truncated" : "");
  }
  return text + remark_on_write(gate);
}

// A library that knows its write to be applied may repeat it, as it does with the data of a commit
// that has lost a race. Only a write whose success was hidden from it is remarked on.
std::string Gates::remark_on_write(const Gate& gate) {
  const Request& request = gate.incoming.request;
  const Write write{request_text(request), md5(request.body), request.is_conditional_write(),
                    fits(gate.fault, "drop-answer 500 reset truncate late-request")};
  std::vector<Write>& earlier = applied_[gate.cause.request];
  const auto is_same = [&](const Write& one) {
    return one.text == write.text && one.digest == write.digest;
  };
  if (gate.response.status >= 300)
    return std::ranges::any_of(earlier, is_same) ? ", but an earlier try was applied" : "";
  std::string remark;
  for (const Write& one : earlier) {
    if (!one.is_hidden && !write.is_hidden) continue;
    if (is_same(one)) {
      remark = ", applied twice";
    } else if (one.is_hidden && one.is_conditional && write.is_conditional &&
               folder_of(one.text) == folder_of(write.text)) {
      remark = ", although its " + names_.masked(one.text) + " was applied too";
    }
  }
  earlier.push_back(write);
  return remark;
}

void Gates::deliver(const Gate& gate, std::int64_t now) const {
  if (gate.port == nullptr) return;
  if (fits(gate.fault, "refuse reset")) return gate.port->reset(gate.incoming.connection);
  if (fits(gate.fault, "drop-request drop-answer late-request"))
    return gate.port->close(gate.incoming.connection);
  gate.port->respond(gate.incoming,
                     gate.fault == "500" ? error_response(500, "InternalError") : gate.response,
                     now, gate.fault == "truncate");
}

bool Gates::keeps_waiting(const HttpPort& port) const {
  return std::ranges::any_of(gates_, [&](const auto& one) {
    return one.second.port == &port && port.is_open(one.second.incoming.connection);
  });
}

void Gates::abandon(const HttpPort& port) {
  for (auto next = gates_.begin(); next != gates_.end();) {
    auto& [id, gate] = *next;
    const bool ends = gate.port == &port && !is_late(gate);
    if (gate.port == &port) gate.port = nullptr;
    if (ends) report_["closed"].push_back(id);
    next = ends ? gates_.erase(next) : std::next(next);
  }
}

void Gates::open_all(std::int64_t now) {
  while (!gates_.empty()) open(gates_.begin()->first, "", true, now);
}

}  // namespace causalcheck::s3
