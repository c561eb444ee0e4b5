#include <algorithm>
#include <charconv>
#include <map>
#include <numeric>

#include "harness/formats/history/call_lines.h"
#include "harness/formats/history/history_file.h"
#include "harness/formats/history/history_header.h"
#include "harness/formats/history/operation_line.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck {
namespace {

/// Where the unknown members of a list's lines are looked up, by ascending index.
const std::string* extras_of(const std::vector<LineExtras>& extras, std::size_t index) {
  const auto found = std::lower_bound(
      extras.begin(), extras.end(), index,
      [](const LineExtras& line, std::size_t wanted) { return line.index < wanted; });
  return found == extras.end() || found->index != index ? nullptr : &found->members;
}

/// The indices of `items` in order of start, equal ones as they came.
template <class Item, class Start>
std::vector<std::size_t> by_start(const std::vector<Item>& items, Start start) {
  std::vector<std::size_t> order(items.size());
  std::iota(order.begin(), order.end(), std::size_t{0});
  const auto less = [&](std::size_t a, std::size_t b) { return start(items[a]) < start(items[b]); };
  if (!std::is_sorted(order.begin(), order.end(), less)) {
    std::stable_sort(order.begin(), order.end(), less);
  }
  return order;
}

class Writer {
 public:
  explicit Writer(const HistoryFile& file) : file_(file), history_(file.history) {
    constexpr std::size_t kLineBytes = 128;
    out_.reserve(kLineBytes * (history_.operations.size() + history_.faults.size() + 8));
    for (const SentInView& sent : history_.sent_in) sent_in_[sent.message] = sent.number;
  }

  std::string write() && {
    if (history_.has_header) {
      out_ += header_line(file_);
      out_.push_back('\n');
    }
    write_run();
    for (const std::string& line : file_.other_lines) {
      out_ += line;
      out_.push_back('\n');
    }
    for (std::size_t i = 0; i < history_.operations.size(); ++i) {
      if (history_.operations[i].is_drain()) write_operation(i);
    }
    write_calls_up_to(kNever);
    return std::move(out_);
  }

 private:
  /// A line that stands between the operations.
  struct Between {
    Position at = 0;
    bool is_last = false;  // behind the operations that start there
    void (Writer::*write)(std::size_t) = nullptr;
    std::size_t index = 0;
  };

  /// All lines with a position, merged; at one position faults come first, leaves last.
  void write_run() {
    std::vector<Between> lines;
    for (std::size_t i = 0; i < history_.faults.size(); ++i) {
      lines.push_back({history_.faults[i].start, false, &Writer::write_fault, i});
    }
    for (std::size_t i = 0; i < history_.views.size(); ++i) {
      lines.push_back({history_.views[i].at, false, &Writer::write_view, i});
    }
    for (std::size_t i = 0; i < history_.stalls.size(); ++i) {
      lines.push_back({history_.stalls[i].at, true, &Writer::write_stall, i});
    }
    for (std::size_t i = 0; i < history_.leaves.size(); ++i) {
      lines.push_back({history_.leaves[i].at, true, &Writer::write_leave, i});
    }
    for (std::size_t i = 0; i < history_.network_events.size(); ++i) {
      lines.push_back({history_.network_events[i].at, false, &Writer::write_network_event, i});
    }
    const auto order = by_start(lines, [](const Between& line) { return line.at; });
    auto next = order.begin();
    const auto write_up_to = [&](Position position) {
      for (; next != order.end(); ++next) {
        const Between& line = lines[*next];
        if (line.at > position || (line.at == position && line.is_last)) return;
        write_calls_up_to(line.at - 1);
        (this->*line.write)(line.index);
      }
    };
    for (const std::size_t index : by_start(
             history_.operations, [](const Operation& operation) { return operation.start; })) {
      const Operation& operation = history_.operations[index];
      if (operation.is_drain()) continue;
      write_up_to(operation.start);
      write_operation(index);
    }
    write_up_to(kNever);
  }

  /// A call stands before its operations.
  void write_calls_up_to(Position position) {
    for (; calls_ < history_.calls.size() && history_.calls[calls_].start <= position; ++calls_) {
      out_ += recorded_call_line(history_.calls[calls_]);
      out_.push_back('\n');
    }
    const std::vector<ApiCall>& invoked = history_.api_calls;
    for (; api_calls_ < invoked.size() && invoked[api_calls_].start <= position; ++api_calls_) {
      out_ += api_call_line(invoked[api_calls_]);
      out_.push_back('\n');
    }
  }

  void write_operation(std::size_t index) {
    const Operation& operation = history_.operations[index];
    write_calls_up_to(operation.start);
    out_ += "{\"client\":";
    append_json_string(out_, operation.is_drain()
                                 ? kDrainName
                                 : std::string_view(history_.clients[operation.client]));
    out_ += operation.is_write() ? ",\"op\":\"write\",\"topic\":" : ",\"op\":\"read\",\"topic\":";
    append_json_string(out_, history_.topics[operation.topic]);
    out_ += ",\"msg\":";
    if (operation.message == kNothing) {
      out_ += "null";
    } else {
      append_json_string(out_, history_.messages[operation.message]);
    }
    out_ += ",\"slot\":";
    if (operation.slot == kNoSlot) {
      out_ += "null";
    } else {
      append_number(static_cast<std::uint64_t>(operation.slot));
    }
    out_ += outcome_text(operation);
    append_number(operation.start);
    if (operation.end != kNever) append_member(",\"end\":", operation.end);
    if (operation.session != 1) append_member(",\"session\":", operation.session);
    if (operation.node != 0) append_member(",\"node\":", history_.nodes[operation.node - 1]);
    if (operation.payload != 0) {
      append_member(",\"payload_sha\":", history_.payloads[operation.payload - 1]);
    }
    if (operation.is_delete) out_ += ",\"delete\":true";
    if (operation.undecodable) out_ += ",\"undecodable\":true";
    if (operation.foreign) out_ += ",\"foreign\":true";
    if (operation.is_conditional()) write_condition(operation.expected);
    if (operation.transaction != 0) append_member(",\"txn\":", operation.transaction);
    if (operation.is_write() && operation.outcome != Outcome::kFail) {
      const auto view = sent_in_.find(operation.message);
      if (view != sent_in_.end()) append_member(",\"view\":", view->second);
    }
    finish_line(extras_of(file_.operation_extras, index));
  }

  void write_condition(MessageId expected) {
    if (expected == kNothing) {
      out_ += ",\"if\":null";
    } else {
      append_member(",\"if\":", history_.messages[expected]);
    }
  }

  /// What did not return ended info, whatever it was taken for while it was open.
  static std::string_view outcome_text(const Operation& operation) {
    switch (operation.end == kNever ? Outcome::kInfo : operation.outcome) {
      case Outcome::kOk:
        return ",\"outcome\":\"ok\",\"start\":";
      case Outcome::kFail:
        return ",\"outcome\":\"fail\",\"start\":";
      case Outcome::kInfo:
        break;
    }
    return ",\"outcome\":\"info\",\"start\":";
  }

  void write_fault(std::size_t index) {
    const FaultWindow& window = history_.faults[index];
    append_member("{\"fault\":", window.kind);
    append_member(",\"target\":", window.target);
    append_member(",\"start\":", window.start);
    if (window.end != kNever) append_member(",\"end\":", window.end);
    if (window.call != 0) append_member(",\"call\":", window.call);
    if (!window.detail.empty()) append_member(",\"detail\":", window.detail);
    if (window.is_failure) out_ += ",\"store_failed\":true";
    finish_line(extras_of(file_.fault_extras, index));
  }

  void write_network_event(std::size_t index) {
    out_ += network_event_line(history_.network_events[index]);
    out_.push_back('\n');
  }

  void write_leave(std::size_t index) {
    const Leave& leave = history_.leaves[index];
    append_member("{\"leaves\":", history_.clients[leave.client]);
    append_member(",\"start\":", leave.at);
    finish_line(extras_of(file_.leave_extras, index));
  }

  void write_view(std::size_t index) {
    const InstalledView& view = history_.views[index];
    append_member("{\"view\":", view.number);
    out_ += ",\"members\":[";
    for (std::size_t i = 0; i < view.members.size(); ++i) {
      append_member(i == 0 ? "" : ",", history_.clients[view.members[i]]);
    }
    append_member("],\"client\":", history_.clients[view.client]);
    append_member(",\"start\":", view.at);
    finish_line(extras_of(file_.view_extras, index));
  }

  void write_stall(std::size_t index) {
    const StalledMember& stall = history_.stalls[index];
    append_member("{\"stalled\":", history_.clients[stall.client]);
    append_member(",\"start\":", stall.at);
    finish_line(extras_of(file_.stall_extras, index));
  }

  void append_member(std::string_view key, const std::string& text) {
    out_ += key;
    append_json_string(out_, text);
  }

  void append_member(std::string_view key, std::uint64_t number) {
    out_ += key;
    append_number(number);
  }

  void append_number(std::uint64_t number) {
    char digits[20];
    const auto end = std::to_chars(std::begin(digits), std::end(digits), number).ptr;
    out_.append(std::begin(digits), end);
  }

  void finish_line(const std::string* extras) {
    if (extras != nullptr) {
      out_.push_back(',');
      out_ += *extras;
    }
    out_ += "}\n";
  }

  const HistoryFile& file_;
  const History& history_;
  std::map<MessageId, std::uint64_t> sent_in_{};
  std::size_t calls_ = 0;  // that are written
  std::size_t api_calls_ = 0;
  std::string out_{};
};

}  // namespace

std::string to_jsonl(const HistoryFile& file) { return Writer(file).write(); }

}  // namespace causalcheck
