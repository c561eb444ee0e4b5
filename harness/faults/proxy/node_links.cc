#include "harness/faults/proxy/node_links.h"

#include <algorithm>

namespace causalcheck {

Result<std::unique_ptr<NodeLinks>> NodeLinks::make(const std::vector<Endpoint>& servers, Time low,
                                                   Time high) {
  std::unique_ptr<NodeLinks> made(new NodeLinks(servers.size(), low, high));
  for (std::size_t from = 0; from < servers.size(); ++from) {
    made->links_[from].resize(servers.size());
    for (std::size_t to = 0; to < servers.size(); ++to) {
      if (from == to) continue;
      const Result<ProxyLink*> link = made->proxy_.add({std::string(kLoopback), 0}, servers[to]);
      if (link.has_error()) return link.error();
      made->links_[from][to] = *link;
    }
  }
  made->treat();
  return made;
}

void NodeLinks::treat() {
  for (std::size_t from = 0; from < links_.size(); ++from) {
    for (std::size_t to = 0; to < links_.size(); ++to) {
      if (from == to) continue;
      StreamFault requests;
      requests.delay = std::max(slower_[from], slower_[to]);
      StreamFault answers;
      answers.delay = low_ + requests.delay;
      answers.jitter = high_ - low_;
      links_[from][to]->treat(Direction::kRequests, requests);
      links_[from][to]->treat(Direction::kAnswers, answers);
    }
  }
}

void NodeLinks::slow(std::size_t node, Time more) {
  slower_[node] = more;
  treat();
}

const Endpoint& NodeLinks::between(std::size_t from, std::size_t to) const {
  return links_[from][to]->listens_on();
}

Result<void> NodeLinks::turn() {
  for (std::size_t from = 0; from < links_.size(); ++from) {
    for (std::size_t to = 0; to < links_.size(); ++to) {
      if (from == to) continue;
      const LinkState state = cut_[from] || cut_[to] ? LinkState::kHalfOpen : LinkState::kUp;
      if (const Result<void> done = links_[from][to]->turn(state); done.has_error()) return done;
    }
  }
  return {};
}

Result<void> NodeLinks::cut(std::size_t node) {
  cut_[node] = true;
  return turn();
}

Result<void> NodeLinks::heal(std::size_t node) {
  cut_[node] = false;
  return turn();
}

void NodeLinks::lose(std::size_t node) {
  for (std::size_t other = 0; other < links_.size(); ++other) {
    if (other == node) continue;
    links_[node][other]->end_connections(Ending::kReset);
    links_[other][node]->end_connections(Ending::kReset);
  }
}

}  // namespace causalcheck
