#include "checker/documents/containers.h"

#include <algorithm>
#include <map>
#include <utility>

#include "checker/documents/edits.h"

namespace causalcheck::documents {
namespace {

struct Lifetime {
  Shape shape = Shape::kMap;
  std::size_t begin = 0;  // the event that creates it
  std::size_t end = 0;
};

/// The first container that was created at each path.
std::map<Path, Lifetime> lifetimes_in(const History& history) {
  const Shape root = history.shape == Shape::kNested ? Shape::kMap : history.shape;
  std::map<Path, Lifetime> lifetimes{{{}, {root, 0, history.events.size()}}};
  for (std::size_t now = 0; now < history.events.size(); ++now) {
    const Event& event = history.events[now];
    if (!is_write(event.act)) continue;
    Path path = event.path;
    path.push_back(event.entry.key);
    if (const auto known = lifetimes.find(path); known != lifetimes.end()) {
      known->second.end = std::min(known->second.end, now);
    } else if (event.entry.container) {
      lifetimes[path] = {*event.entry.container, now, history.events.size()};
    }
  }
  for (auto& [path, lifetime] : lifetimes) {  // a parent comes before its children
    if (path.empty()) continue;
    const auto parent = lifetimes.find({path.begin(), path.end() - 1});
    lifetime.end = parent == lifetimes.end() ? 0 : std::min(lifetime.end, parent->second.end);
  }
  return lifetimes;
}

/// `event` without its path and its views.
Event bare(const Event& event) {
  return {.act = event.act,
          .replica = event.replica,
          .entry = event.entry,
          .at = event.at,
          .refused = event.refused,
          .peer = event.peer,
          .partly = event.partly,
          .by = event.by,
          .part = event.part,
          .during_sync = event.during_sync,
          .failed = event.failed};
}

/// Adds what `write`, the event at `now`, does to the container.
void add_write(const Event& write, std::size_t now, Shape shape, ContainerHistory& part) {
  std::vector<Event>& events = part.history.events;
  const std::size_t depth = part.path.size();
  const bool is_within = write.path.size() >= depth &&
                         std::equal(part.path.begin(), part.path.end(), write.path.begin());
  if (!is_within) {
    events.push_back({.act = Act::kWait});
  } else if (write.path.size() > depth) {
    part.inner_writes.push_back(events.size());
    events.push_back({.act = Act::kPut, .replica = write.replica, .entry = {write.path[depth]}});
  } else if (shape != Shape::kText) {
    events.push_back(bare(write));
  } else {
    std::size_t at = write.at;
    for (Entry& character : text_view(write.entry.key)) {
      Event& one = events.emplace_back(bare(write));
      one.entry = std::move(character);
      one.at = at++;
    }
  }
  part.origins.resize(events.size(), now);
}

/// The entries of the container at `path`, without what is inside them. None if it is not there.
std::optional<View> flat_view(const View& document, Shape shape, const Path& path, Shape wanted) {
  const std::optional<Container> container = container_at(document, shape, path);
  if (!container || container->shape != wanted) return std::nullopt;
  View view;
  for (const Entry& entry : *container->view)
    view.push_back({entry.key, entry.value, entry.container});
  return view;
}

ContainerHistory history_of(const History& whole, const Path& path, const Lifetime& lifetime) {
  const Shape flat = lifetime.shape == Shape::kText ? Shape::kList : lifetime.shape;
  ContainerHistory part{path, {flat, whole.promises, whole.replicas}};
  // Only a flat list has moves.
  part.history.promises.claims.erase(Guarantee::kMoves);
  for (std::size_t now = 0; now < lifetime.end; ++now) {
    const Event& event = whole.events[now];
    if (is_write(event.act)) {
      add_write(event, now, lifetime.shape, part);
    } else {
      part.history.events.push_back(bare(event));
      part.origins.push_back(now);
    }
    if (now < lifetime.begin) continue;
    for (const Shown& shown : event.shows) {
      const std::optional<View> view = flat_view(shown.view, whole.shape, path, lifetime.shape);
      if (!view) continue;
      Shown& flat_shown =
          part.history.events.back().shows.emplace_back(Shown{shown.replica, *view});
      // Where the container is missing on the way, its parent is at fault. The numbers stay.
      for (const View& one : shown.published) {
        flat_shown.published.push_back(
            flat_view(one, whole.shape, path, lifetime.shape).value_or(*view));
      }
    }
  }
  return part;
}

}  // namespace

void for_each_container(const History& history,
                        const std::function<void(const ContainerHistory&)>& visit) {
  for (const auto& [path, lifetime] : lifetimes_in(history)) {
    if (path.empty() || lifetime.begin < lifetime.end) visit(history_of(history, path, lifetime));
  }
}

}  // namespace causalcheck::documents
