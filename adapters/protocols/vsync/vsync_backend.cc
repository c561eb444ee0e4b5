#include "adapters/protocols/vsync/vsync_backend.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>

#include "adapters/protocols/broadcast/broadcast_session.h"
#include "adapters/protocols/broadcast/broadcast_settings.h"
#include "adapters/protocols/network/courier.h"
#include "adapters/protocols/network/patience.h"
#include "harness/run/call_errors.h"

namespace causalcheck {
namespace {

// A group counts as stalled that has not come to rest in the time of so many packets, each of
// which takes as long as it can. A flush takes four.
constexpr int kWaysToRest = 32;
// After that a client has its session, and its first commit waits on.
constexpr Time kLongestJoin = std::chrono::seconds(5);

Time time_to_rest(const VsyncSettings& settings) {
  return kWaysToRest * Courier::longest_way(settings.links);
}

}  // namespace

Declaration virtually_synchronous() {
  Declaration promises = promises_of(BroadcastSettings{});
  promises.claims.insert(Guarantee::kVirtualSynchrony);
  promises.offers = all_judged(promises);
  return promises;
}

template <class IsDone>
bool VsyncBackend::wait(Runtime& runtime, Time deadline, IsDone is_done) {
  Patience patience;
  do {
    advance(runtime);
    if (is_done()) return true;
  } while (patience.sleep(runtime, group_->connections().next_event(), deadline));
  return false;
}

class VsyncBackend::MemberSession final : public Session {
 public:
  MemberSession(VsyncBackend& backend, ProcessId process, Runtime& runtime, std::size_t handed_over)
      : backend_(backend),
        group_(*backend.group_),
        inbox_(backend.inboxes_[process]),
        process_(process),
        runtime_(runtime),
        handed_over_(std::min(handed_over, inbox_.delivered.size())) {
    ++inbox_.sessions;
  }
  ~MemberSession() override {
    --inbox_.sessions;
    if (!closed_) group_.connections().crash(process_);
  }

  Result<Ack> commit(const Message& message, Time deadline) override {
    if (!backend_.is_topic(message.topic)) return not_a_topic(message.topic);
    if (runtime_.now() >= deadline)
      return Error(ErrorCode::kUnavailable, "no time left to send it");
    if (!is_live()) return Error(ErrorCode::kUnavailable, "the process has crashed");
    backend_.advance(runtime_);
    const ViewGroup::MulticastId id = group_.multicast(process_, message, runtime_);
    const auto is_sent = [&] { return group_.multicasts()[id].view.has_value(); };
    if (!backend_.wait(runtime_, deadline, [&] { return is_sent() || !is_live(); })) {
      return Error(ErrorCode::kDeadline, "the group stalled: the flush has not ended");
    }
    if (is_sent()) return Ack{};
    return Error(ErrorCode::kConnectionLost, "the process crashed during a flush");
  }

  Result<std::optional<Entry>> poll(std::string_view, Time) override {
    return wrong_reads("poll", "feed", "group");
  }

  Result<std::vector<Delivered>> receive(Time deadline) override {
    const auto has_news = [&] { return handed_over_ < inbox_.delivered.size(); };
    inbox_.waited_in_vain =
        !backend_.wait(runtime_, deadline, has_news) && group_.is_flushing(process_);
    std::vector<Delivered> batch;
    while (has_news())
      batch.push_back(group_.multicasts()[inbox_.delivered[handed_over_++]].content);
    return batch;
  }

  Result<ResumeToken> close() override {
    closed_ = true;
    return ResumeToken{fmt::format("{}:{}", inbox_.client.label, handed_over_)};
  }

 private:
  [[nodiscard]] bool is_live() const { return group_.connections().is_live(process_); }

  VsyncBackend& backend_;
  ViewGroup& group_;
  Inbox& inbox_;
  const ProcessId process_;
  Runtime& runtime_;
  std::size_t handed_over_;
  bool closed_ = false;
};

VsyncBackend::VsyncBackend(const VsyncSettings& settings, VsyncRules* rules)
    : settings_(settings), rules_(rules), group_(std::make_unique<ViewGroup>(settings)) {}

BackendDeclaration VsyncBackend::declare() const {
  BackendDeclaration declared;
  declared.promises = virtually_synchronous();
  declared.concurrency = Concurrency::kPipelined;
  declared.interleaves = true;
  declared.lag_max = time_to_rest(settings_);
  return declared;
}

Result<void> VsyncBackend::reset(const RunInfo& run) {
  topics_ = run.topics;
  group_ = std::make_unique<ViewGroup>(settings_, rules_);
  group_->connections().use_link_faults(link_faults_);
  inboxes_.clear();
  sends_.clear();
  held_at_drain_.reset();
  return {};
}

void VsyncBackend::use_link_faults(LinkFaults* faults) {
  link_faults_ = faults;
  group_->connections().use_link_faults(faults);
}

bool VsyncBackend::is_topic(std::string_view topic) const {
  return std::ranges::contains(topics_, topic);
}

void VsyncBackend::advance(Runtime& runtime) {
  using Kind = ViewGroup::Deed::Kind;
  group_->advance(runtime);
  for (const ViewGroup::Deed& deed : group_->take_deeds()) {
    Inbox& inbox = inboxes_[deed.by];
    if (deed.kind == Kind::kDelivers) {
      inbox.delivered.push_back(deed.subject);
    } else if (deed.kind == Kind::kInstalls) {
      inbox.untold.push_back({deed.subject, inbox.delivered.size()});
    } else if (deed.kind == Kind::kSends) {
      const ViewGroup::Multicast& sent = group_->multicasts()[deed.subject];
      sends_.push_back({sent.content.entry.payload, group_->proposal(*sent.view).number});
    }
  }
}

// Its own, or a new one that takes the place of its earlier incarnations.
ProcessId VsyncBackend::process_of(const ClientInfo& client) {
  Connections& connections = group_->connections();
  for (ProcessId id = 0; id < inboxes_.size(); ++id) {
    const bool is_in_use = connections.is_live(id) || inboxes_[id].sessions > 0;
    if (is_in_use && connections.label(id) == client.label) return id;
  }
  for (ProcessId id = 0; id < inboxes_.size(); ++id) {
    if (incarnation_of(connections.label(id)).base == incarnation_of(client.label).base) {
      connections.crash(id);
    }
  }
  inboxes_.push_back({client});
  return group_->join(client.label);
}

Result<std::unique_ptr<Session>> VsyncBackend::open(const ClientInfo& client, Runtime& runtime,
                                                    const ResumeToken* resume) {
  const Result<std::size_t> position =
      resume == nullptr ? Result<std::size_t>(0U) : parse_position(*resume, client.label);
  if (position.has_error()) return position.error();
  advance(runtime);
  const std::size_t known = inboxes_.size();
  const ProcessId process = process_of(client);
  std::unique_ptr<Session> session =
      std::make_unique<MemberSession>(*this, process, runtime, *position);
  if (process == known) {
    wait(runtime, runtime.now() + kLongestJoin, [&] { return !group_->is_flushing(process); });
  }
  return session;
}

Result<std::vector<Entry>> VsyncBackend::drain(std::string_view topic, std::string_view,
                                               Runtime& runtime) {
  if (!is_topic(topic)) return not_a_topic(topic);
  wait(runtime, runtime.now() + time_to_rest(settings_),
       [&] { return group_->connections().next_event() == Time::max(); });
  held_at_drain_ = group_->held();
  std::vector<Entry> entries;
  for (const ViewGroup::Multicast& message : group_->multicasts()) {
    if (message.view && message.content.topic == topic) entries.push_back(message.content.entry);
  }
  return entries;
}

std::vector<GroupView> VsyncBackend::take_views(ClientId client, std::uint64_t received) {
  std::vector<GroupView> views;
  for (Inbox& inbox : inboxes_) {
    if (inbox.client.id != client) continue;
    for (; !inbox.untold.empty() && inbox.untold.front().after <= received;
         inbox.untold.pop_front()) {
      const ViewGroup::Proposal& view = group_->proposal(inbox.untold.front().view);
      views.push_back({view.number, {}});
      for (const ProcessId id : view.members)
        views.back().members.push_back(inboxes_[id].client.id);
      std::sort(views.back().members.begin(), views.back().members.end());
    }
  }
  return views;
}

std::vector<ClientId> VsyncBackend::stalled_members() const {
  std::vector<ClientId> clients;
  for (ProcessId id = 0; id < inboxes_.size(); ++id) {
    const Inbox& inbox = inboxes_[id];
    if (group_->is_flushing(id) || (inbox.waited_in_vain && group_->connections().is_live(id))) {
      clients.push_back(inbox.client.id);
    }
  }
  return clients;
}

}  // namespace causalcheck
