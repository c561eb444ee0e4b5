#pragma once

#include <cstddef>
#include <functional>
#include <vector>

#include "checker/documents/history.h"

namespace causalcheck::documents {

/// The history of one container of a document as that of a flat list, map or counter. A text
/// becomes a list with one write for each character. A replica has no view of a container while it
/// does not show it.
struct ContainerHistory {
  Path path{};
  History history{};
  std::vector<std::size_t> origins{};  // of each event: its index in the whole history
  /// The events that stand for a write inside one of its entries. Such a write may keep the entry
  /// alive against a concurrent delete, and need not.
  std::vector<std::size_t> inner_writes{};
};

/// Calls `visit` with the document itself, and then with each container in it. The history of a
/// container ends before the next write to its own entry or to one above it: from then on a view
/// does not tell which container it shows, and engines differ in what they keep of it.
void for_each_container(const History& history,
                        const std::function<void(const ContainerHistory&)>& visit);

}  // namespace causalcheck::documents
