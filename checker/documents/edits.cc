#include "checker/documents/edits.h"

#include <algorithm>

#include "checker/visible.h"

namespace causalcheck::documents {
namespace {

void apply_to_container(const Event& write, View& view, Shape shape) {
  if (write.act == Act::kIncrement) {
    view = counter_view(counter_of(view) + write.by);
    return;
  }
  const View entries = shape == Shape::kText ? text_view(write.entry.key) : View{write.entry};
  for (const Entry& entry : entries) {
    std::erase_if(view, [&](const Entry& old) { return old.key == entry.key; });
  }
  if (write.act == Act::kDelete) return;
  const auto at = static_cast<std::ptrdiff_t>(std::min(write.at, view.size()));
  view.insert(view.begin() + at, entries.begin(), entries.end());
  if (!is_sequence(shape)) std::sort(view.begin(), view.end());
}

}  // namespace

View text_view(std::string_view text) {
  View view;
  while (!text.empty()) {
    const std::size_t bytes = std::max<std::size_t>(1, utf8_length(text));
    view.push_back({std::string(text.substr(0, bytes))});
    text.remove_prefix(bytes);
  }
  return view;
}

std::string text_of(const View& view) {
  std::string text;
  for (const Entry& entry : view) text += entry.key;
  return text;
}

View counter_view(std::int64_t value) {
  if (value == 0) return {};
  return {Entry{std::to_string(value)}};
}

std::int64_t counter_of(const View& view) { return view.empty() ? 0 : std::stoll(view[0].key); }

const Entry* entry_at(const View& view, const std::string& key) {
  const auto found =
      std::find_if(view.begin(), view.end(), [&](const Entry& entry) { return entry.key == key; });
  return found == view.end() ? nullptr : &*found;
}

std::optional<Container> container_at(const View& document, Shape shape, const Path& path) {
  Container container{shape == Shape::kNested ? Shape::kMap : shape, &document};
  for (const std::string& key : path) {
    const Entry* const entry = entry_at(*container.view, key);
    if (entry == nullptr || !entry->container) return std::nullopt;
    container = {*entry->container, &entry->inside};
  }
  return container;
}

void apply_write(const Event& write, View& document, Shape shape) {
  const std::optional<Container> container = container_at(document, shape, write.path);
  // The container is a part of `document`, which is not const.
  if (container) apply_to_container(write, const_cast<View&>(*container->view), container->shape);
}

Place first_difference(const View& one, const View& other) {
  const auto [mine, theirs] = std::mismatch(one.begin(), one.end(), other.begin(), other.end());
  if (mine == one.end()) return {{}, theirs->key};
  if (theirs == other.end()) return {{}, mine->key};
  if (mine->key != theirs->key) {
    return {{}, entry_at(one, theirs->key) == nullptr ? theirs->key : mine->key};
  }
  const bool same_container =
      mine->container == theirs->container && mine->inside != theirs->inside;
  if (!same_container || mine->container == Shape::kCounter) return {{}, mine->key};
  Place place = first_difference(mine->inside, theirs->inside);
  place.path.insert(place.path.begin(), mine->key);
  return place;
}

}  // namespace causalcheck::documents
