#include "bench/network/plain/cluster.h"

#include <algorithm>
#include <deque>
#include <stdexcept>

namespace plain {
namespace {

constexpr int kLateMax = 500;
constexpr int kSkewMax = 1000;

/// Ends the current call. Empty once its verb has taken it.
Finish current_finish;

}  // namespace

class Cluster::Life final : public causalcheck::NodeContext {
 public:
  Life(Cluster& cluster, int id) : cluster_(cluster), id_(id), kept_(machine().durable) {}

  int id() const override { return id_; }
  std::any& kept() override { return kept_; }
  void send(int to, std::shared_ptr<const void> message) override {
    cluster_.transmit(id_, to, message);
  }
  void on_message(std::function<void(int, const void*)> handler) override {
    receive = std::move(handler);
  }
  void on_connect(std::function<void(int)>) override {
    throw std::logic_error("on_connect is not simulated");
  }
  Time now_ms() const override { return cluster_.now_ + machine().skew; }
  Time monotonic_ms() const override { return cluster_.now_; }
  std::uint64_t random() override { return cluster_.random_(); }
  void post(std::function<void()> work) override { after(0, std::move(work)); }
  void own(std::shared_ptr<void> object) override { owned_.push_back(std::move(object)); }
  void offer_state(const causalcheck::NodeState& state) override { read_state = state.read; }

  std::function<void()> set_timer(Time ms, bool repeats, std::function<void()> fire) override {
    const auto timer = std::make_shared<Timer>(Timer{ms, repeats, std::move(fire)});
    arm(timer);
    return [timer] { timer->is_cancelled = true; };
  }

  void sync(std::function<void()> done) override {
    synced_at_ = std::max(synced_at_, cluster_.now_ + 1 + cluster_.below(cluster_.sync_max_));
    syncs_.emplace_back(kept_, std::move(done));
    after(synced_at_ - cluster_.now_, [this] {
      auto [copy, then] = std::move(syncs_.front());
      syncs_.pop_front();
      machine().durable = std::move(copy);
      then();
    });
  }
  void sync_now() override { throw std::logic_error("sync_now is not simulated"); }

  causalcheck::ApiTable table{};
  std::function<void(int, const void*)> receive{};
  std::function<std::any()> read_state{};

 private:
  struct Timer {
    Time period;
    bool repeats;
    std::function<void()> fire;
    bool is_cancelled = false;
  };

  Machine& machine() const { return cluster_.machine_of(id_); }

  void after(Time delay, std::function<void()> work) {
    cluster_.after(delay, [this, event = std::move(work)] { cluster_.run_on(this, event); });
  }

  void arm(const std::shared_ptr<Timer>& timer) {
    after(timer->period, [this, timer] {
      if (timer->is_cancelled) return;
      if (timer->repeats) arm(timer);
      timer->fire();
    });
  }

  Cluster& cluster_;
  int id_;
  std::any kept_;
  Time synced_at_ = 0;
  std::deque<std::pair<std::any, std::function<void()>>> syncs_{};
  std::vector<std::shared_ptr<void>> owned_{};
};

Cluster::Cluster(std::shared_ptr<const causalcheck::NodeSet> set, std::uint64_t seed)
    : set_(std::move(set)), random_(seed), machines_(static_cast<std::size_t>(size())) {
  for (int id = 0; id < size(); ++id) start(id);
}

Cluster::~Cluster() = default;

const causalcheck::ApiTable& Cluster::table(int id) { return machine_of(id).life->table; }

void Cluster::step() {
  const auto event = events_.extract(events_.begin());
  now_ = event.key();
  event.mapped()();
}

void Cluster::start(int id) {
  Life*& life = machine_of(id).life;
  if (life != nullptr) return;
  life = lives_.emplace_back(std::make_unique<Life>(*this, id)).get();
  life->table = set_->start(*life);
  inspect(*life);
}

void Cluster::crash(int id) {
  Machine& machine = machine_of(id);
  Life* const life = std::exchange(machine.life, nullptr);
  if (life == nullptr) return;
  if (!life->table.contract["kept_needs_sync"].is_true()) machine.durable = life->kept();
  machine.paused_until = 0;
  if (set_->invariant) set_->invariant(id, {});
}

void Cluster::inspect(const Life& life) {
  if (!set_->invariant) return;
  const causalcheck::Datum verdict = set_->invariant(life.id(), life.read_state());
  if (verdict.is_text() || verdict.is_false()) throw std::runtime_error(verdict.json());
}

void Cluster::run_on(Life* life, const std::function<void()>& event) {
  if (life == nullptr || machine_of(life->id()).life != life) return;
  const Time pause = machine_of(life->id()).paused_until - now_;
  if (pause > 0) return after(pause, [this, life, event] { run_on(life, event); });
  event();
  inspect(*life);
}

void Cluster::transmit(int from, int to, const std::shared_ptr<const void>& message) {
  if (cut_until_[{from, to}] > now_ || percent(loss_percent_)) return;
  do {
    after(1 + below(percent(late_percent_) ? kLateMax : delay_max_), [this, from, to, message] {
      Life* const life = machine_of(to).life;
      run_on(life, [life, from, message] { life->receive(from, message.get()); });
    });
  } while (percent(duplicate_percent_));
}

void Cluster::call(int id, const std::string& verb,
                   const causalcheck::ApiTable::Arguments& arguments, const Finish& finish) {
  using Status = causalcheck::ApiReply::Status;
  Life* const life = machine_of(id).life;
  if (life == nullptr) return finish({Status::kRejected});
  run_on(life, [=] {
    current_finish = finish;
    const causalcheck::Datum result = life->table.verbs.at(verb)(arguments);
    if (std::exchange(current_finish, nullptr)) finish({Status::kOk, result});
  });
}

void Cluster::inject_fault() {
  const int id = below(size());
  const Time length = 1 + below(one_of({10, 200, 1000}));
  const auto restart = [&](int node) {
    crash(node);
    after(length, [this, node] {
      if (!is_healed_) start(node);
    });
  };
  const auto cut = [&](int from, int to) {
    Time& until = cut_until_[{from, to}];
    until = std::max(until, now_ + length);
  };
  const int kind = below(100);
  if (kind < 35) {
    restart(id);
  } else if (kind < 40) {
    for (int node = 0; node < size(); ++node) restart(node);
  } else if (kind < 70) {
    const int side = percent(50) ? 1 << id : below(1 << size());
    for (int from = 0; from < size(); ++from) {
      for (int to = 0; to < size(); ++to) {
        if ((side >> from & 1) != (side >> to & 1)) cut(from, to);
      }
    }
  } else if (kind < 85) {
    cut(id, (id + 1 + below(size() - 1)) % size());
  } else if (kind < 95) {
    machine_of(id).paused_until = now_ + length;
  } else {
    machine_of(id).skew = below(kSkewMax);
  }
}

void Cluster::heal(const std::set<int>& dead) {
  is_healed_ = true;
  loss_percent_ = duplicate_percent_ = late_percent_ = 0;
  delay_max_ = sync_max_ = 2;
  cut_until_.clear();
  for (int id = 0; id < size(); ++id) {
    machine_of(id).paused_until = 0;
    dead.contains(id) ? crash(id) : start(id);
  }
}

}  // namespace plain

plain::Finish causalcheck::defer_current_call() {
  return std::exchange(plain::current_finish, nullptr);
}
