#include "harness/sync/write_maker.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <utility>

#include "checker/documents/edits.h"

namespace causalcheck::documents {
namespace {

/// The character with this number: ASCII letters, then CJK ideographs; or emoji and what follows.
std::string numbered_character(char32_t number, bool astral) {
  constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ";
  if (!astral && number < kLetters.size()) return {kLetters[number]};
  const char32_t code = (astral ? 0x1F600U : 0x4E00U) + number;
  const auto tail = [&](unsigned shift) {
    return static_cast<char>(0x80U | (code >> shift & 0x3FU));
  };
  if (astral) return {static_cast<char>(0xF0U | code >> 18U), tail(12), tail(6), tail(0)};
  return {static_cast<char>(0xE0U | code >> 12U), tail(6), tail(0)};
}

/// Of an item that stands twice, a write by index would reach one copy alone.
bool stands_once(const View& view, const Entry& entry) {
  return std::count_if(view.begin(), view.end(),
                       [&](const Entry& other) { return other.key == entry.key; }) == 1;
}

/// The container in `parent` that one key of Step::path chooses, or null.
const Entry* chosen_in(const Container& parent, const std::string& key) {
  if (parent.shape != Shape::kList) return entry_at(*parent.view, key);
  std::vector<const Entry*> maps;
  for (const Entry& item : *parent.view) {
    if (item.container && stands_once(*parent.view, item)) maps.push_back(&item);
  }
  std::size_t number = 0;
  const bool is_number =
      std::from_chars(key.data(), key.data() + key.size(), number).ec == std::errc();
  return is_number && !maps.empty() ? maps[number % maps.size()] : nullptr;
}

/// Fills in what a delete or a move works on. False if there is nothing.
bool choose_entry(const Step& step, const View& view, Write& write) {
  if (view.empty()) return false;
  write.from = step.which % view.size();
  const std::size_t count = write.container == Shape::kText ? step.length : 1;
  for (std::size_t at = write.from; at < std::min(write.from + count, view.size()); ++at) {
    if (!stands_once(view, view[at]) || view[at].key.starts_with(kRefusedMark)) return false;
    write.entry.key += view[at].key;
  }
  if (step.act == Act::kDelete) return true;
  write.at = step.at % view.size();
  return write.at != write.from;
}

}  // namespace

std::string key_put_by(const Step& step) {
  return fmt::format("{}{}", step.makes == Shape::kText ? kTextKeyPrefix : "k", step.which);
}

WriteMaker::WriteMaker(Shape shape, std::vector<std::string> replicas)
    : shape_(shape), replicas_(std::move(replicas)), values_(replicas_.size()) {}

std::optional<MadeWrite> WriteMaker::make(const Step& step, const View& document) {
  Write write{step.act};
  Event event{.act = step.act, .replica = step.replica, .refused = step.refused, .by = step.by};
  Container container = container_at(document, shape_, {}).value();
  for (const std::string& key : step.path) {
    const Entry* const entry = chosen_in(container, key);
    if (entry == nullptr || !entry->container) return std::nullopt;
    event.path.push_back(entry->key);
    if (container.shape == Shape::kList) {
      write.path.emplace_back(static_cast<std::size_t>(entry - container.view->data()));
    } else {
      write.path.emplace_back(key);
    }
    container = {*entry->container, &entry->inside};
  }
  if (!fits(step.act, container.shape)) return std::nullopt;
  write.container = container.shape;
  write.by = step.by;
  const View& view = *container.view;
  const bool takes_out = step.act == Act::kDelete || step.act == Act::kMove;
  if (takes_out ? !choose_entry(step, view, write) : !add_entry(step, view, write)) {
    return std::nullopt;
  }
  if (container.shape == Shape::kText) {
    const auto before = static_cast<std::ptrdiff_t>(takes_out ? write.from : write.at);
    write.text_before = text_of({view.begin(), view.begin() + before});
  }
  event.entry = write.entry;
  event.at = write.at;
  return MadeWrite{std::move(write), std::move(event)};
}

bool WriteMaker::add_entry(const Step& step, const View& view, Write& write) {
  if (step.act == Act::kIncrement) return true;
  if (step.act == Act::kEdit) {
    write.entry.key = step.edit;
    write.which = step.which;
    return true;
  }
  const std::string mark(step.refused ? 1 : 0, kRefusedMark);
  if (step.act == Act::kAdd) {
    write.entry.key = fmt::format("{}e{}", mark, step.which);
    return entry_at(view, write.entry.key) == nullptr;
  }
  const auto fresh = [&] {
    return fmt::format("{}{}{}", mark, replicas_[step.replica], ++values_[step.replica]);
  };
  if (step.act == Act::kPut) {
    write.entry = {key_put_by(step), step.makes ? "" : fresh(), step.makes};
    return true;
  }
  write.entry = write.container == Shape::kText ? Entry{new_characters(step)}
                                                : Entry{fresh(), {}, step.makes};
  write.at = step.at % (view.size() + 1);
  return true;
}

std::string WriteMaker::new_characters(const Step& step) {
  std::string text;
  for (std::size_t count = 0; count < step.length; ++count) {
    text += numbered_character(characters_[step.astral ? 1 : 0]++, step.astral);
  }
  return text;
}

}  // namespace causalcheck::documents
