#include "checker/model/as_operations.h"

#include <algorithm>
#include <cctype>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "checker/model/accesses.h"
#include "checker/model/log_topics.h"
#include "checker/model/model.h"

namespace causalcheck::model {
namespace {

class OperationWriter {
 public:
  explicit OperationWriter(const History& table) : table_(table), calls_(table.api_calls) {}

  TableOperations write() && {
    const Contract contract = contract_of(offer_in(table_), table_.declared);
    if (is_of_log(table_)) {
      for (const LogTopic& topic : topics_of_log(table_, contract)) add_topic(topic, contract);
    } else {
      add_keys(project(table_, contract));
    }
    number_operations();
    made_.history.declared = table_.declared;
    made_.history.declared.slots = Slots::kNone;
    made_.history.declared.reads = Reads::kLatest;
    made_.history.declared.keeps = Keeps::kLatest;
    made_.history.is_scripted = true;
    return std::move(made_);
  }

 private:
  static std::string name_of(const Datum& key) { return key.is_text() ? key.text() : key.json(); }

  TopicId new_topic(std::string name) {
    made_.history.topics.push_back(std::move(name));
    return static_cast<TopicId>(made_.history.topics.size() - 1);
  }

  Operation& add(std::size_t call, TopicId topic, MessageId message) {
    History& history = made_.history;
    while (history.clients.size() <= calls_[call].client)
      history.clients.push_back(client_label(static_cast<ClientId>(history.clients.size())));
    made_.calls.push_back(call);
    return history.operations.emplace_back(
        Operation{.client = calls_[call].client, .topic = topic, .message = message});
  }

  /// A message is named by its value, if that is a short word that no other has.
  MessageId add_write(std::size_t call, TopicId topic, const Datum& value, bool is_certain) {
    constexpr std::size_t kNameBytesMax = 12;
    const auto id = static_cast<MessageId>(made_.history.messages.size());
    const std::string& text = value.text();
    const bool is_word = !text.empty() && text.size() <= kNameBytesMax &&
                         std::ranges::all_of(text, [](unsigned char c) { return std::isalnum(c); });
    made_.history.messages.push_back(
        is_word && names_.insert(text).second ? text : "write-" + std::to_string(id + 1));
    Operation& write = add(call, topic, id);
    write.kind = OperationKind::kWrite;
    write.outcome = is_certain ? Outcome::kOk : Outcome::kInfo;
    return id;
  }

  void add_keys(const Accesses& accesses) {
    for (const AccessedKey& key : accesses.keys)
      new_topic((key.space.is_text() ? key.space.text() + '/' : "") + name_of(key.name));
    std::vector<MessageId> messages;
    for (const KeyWrite& write : accesses.writes) {
      messages.push_back(write.call == 0 ? kNothing
                                         : add_write(write.call, static_cast<TopicId>(write.key),
                                                     write.value, write.is_certain));
      if (write.call != 0)
        made_.history.operations.back().is_delete = write.leaves == KeyWrite::Leaves::kNothing;
    }
    for (std::size_t call = 0; call < accesses.calls.size(); ++call) {
      const CallAccesses& made = accesses.calls[call];
      if (made.reads.size() != 1 || !made.writes.empty() || made.as_of != call || !made.observes)
        continue;
      std::vector<std::size_t> sources = accesses.keys[made.reads.front().key].writes;
      std::erase_if(sources, [&](std::size_t i) {
        const KeyWrite& write = accesses.writes[i];
        return calls_[write.call].start > calls_[call].end || !made.reads.front().may_show(write);
      });
      if (sources.size() == 1)
        add(call, static_cast<TopicId>(made.reads.front().key), messages[sources.front()]);
    }
  }

  void add_topic(const LogTopic& topic, const Contract& contract) {
    const TopicId id = new_topic(name_of(topic.name));
    std::vector<MessageId> messages;
    Position first_removal = kNever;  // from then on, the last record may be an older one
    for (const LogRecord& record : topic.records) {
      const ApiReply& reply = calls_[record.call].reply;
      messages.push_back(add_write(record.call, id, record.value, reply.is_ok()));
      if (reply.status == ApiReply::Status::kRejected)
        made_.history.operations.back().outcome = Outcome::kFail;
      for (const Removal& removal : record.removals)
        first_removal = std::min(first_removal, removal.start);
    }
    for (const LogRead& read : topic.reads) {
      if (read.is_pushed || calls_[read.call].end >= first_removal) continue;
      if (!read.rows.empty() && read.rows.back().record) {
        add(read.call, id, messages[*read.rows.back().record]);
      } else if (read.rows.empty() && !read.from && topic.trims.empty() &&
                 !contract.has_retention) {
        add(read.call, id, kNothing);
      }
    }
  }

  // The writes of one call overlap each other.
  void number_operations() {
    std::vector<std::tuple<Position, bool, std::size_t>> events;  // with whether it is a return
    for (std::size_t i = 0; i < made_.calls.size(); ++i) {
      const ApiCall& call = calls_[made_.calls[i]];
      events.emplace_back(call.start, false, i);
      if (call.end != 0) events.emplace_back(call.end, true, i);
    }
    std::ranges::sort(events);
    TableOperations sorted;
    std::map<std::size_t, std::size_t> places;
    Position position = 0;
    for (const auto& [at, is_return, i] : events) {
      if (places.emplace(i, sorted.calls.size()).second) {
        sorted.calls.push_back(made_.calls[i]);
        sorted.history.operations.push_back(made_.history.operations[i]);
      }
      Operation& operation = sorted.history.operations[places[i]];
      (is_return ? operation.end : operation.start) = ++position;
    }
    made_.calls = std::move(sorted.calls);
    made_.history.operations = std::move(sorted.history.operations);
  }

  const History& table_;
  const std::vector<ApiCall>& calls_;
  TableOperations made_{};
  std::set<std::string> names_{};  // of messages
};

}  // namespace

TableOperations as_operations(const History& table) { return OperationWriter(table).write(); }

History with_operations(History history) {
  return history.api_calls.empty() ? std::move(history) : as_operations(history).history;
}

}  // namespace causalcheck::model
