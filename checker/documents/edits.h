#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "checker/documents/history.h"

/// The containers in a view, and what a write does to the view of its own author.
namespace causalcheck::documents {

/// In a nested document, a string under a key that begins with this is a text.
inline constexpr std::string_view kTextKeyPrefix = "text";

/// An entry for each code point of UTF-8 `text`.
[[nodiscard]] View text_view(std::string_view text);
[[nodiscard]] std::string text_of(const View& view);
[[nodiscard]] View counter_view(std::int64_t value);
[[nodiscard]] std::int64_t counter_of(const View& view);

/// The first entry with `key`, or null.
[[nodiscard]] const Entry* entry_at(const View& view, const std::string& key);

struct Container {
  Shape shape = Shape::kMap;  // never kNested
  const View* view = nullptr;
};

/// The container at `path` in `document`, which has `shape`. None if it shows none there.
[[nodiscard]] std::optional<Container> container_at(const View& document, Shape shape,
                                                    const Path& path);

/// Changes `document` as `write` asks. A write to a container that is not there changes nothing.
void apply_write(const Event& write, View& document, Shape shape);

/// The entry `key` of the container at `path`.
struct Place {
  Path path{};
  std::string key{};
};

/// The innermost entry in which two documents first differ. REQUIRES: they differ.
[[nodiscard]] Place first_difference(const View& one, const View& other);

}  // namespace causalcheck::documents
