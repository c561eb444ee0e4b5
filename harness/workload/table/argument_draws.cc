#include "harness/workload/table/argument_draws.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <numeric>
#include <utility>

#include "checker/model/call_errors.h"
#include "checker/visible.h"
#include "harness/workload/table/arguments.h"
#include "harness/workload/table/dictionary.h"
#include "harness/workload/table/result_links.h"

namespace causalcheck {
namespace {

constexpr std::array<std::uint32_t, 5> kTimesToLive{10'000, 10'000, 60'000, 60'000, 3'600'000};

constexpr std::size_t kLargeBytesOfARun = 600'000;
constexpr std::size_t kLargeBytesMin = 100;
constexpr std::size_t kOwnSizesLeast = 16;  // values of one run

/// `text` without its last character.
std::string shorter_text(const std::string& text) {
  return std::string(utf8_start(text, text.empty() ? 0 : text.size() - 1));
}

template <class Item>
void shuffle_by(ShapeDraws& draws, std::vector<Item>& items) {
  for (std::size_t i = 0; i < items.size(); ++i) std::swap(items[i], items[draws.below(i + 1)]);
}

/// Sometimes a long prefix, which the nodes of a tree may compress or cut. With its number, a key
/// is no longer than one that the store has taken.
std::string stem_of_many_keys(const Pools& pools, std::size_t digits, ShapeDraws& draws) {
  const auto family = std::ranges::find(pools.families, "long", &KeyFamily::name);
  if (family == pools.families.end() || !draws.one_in(5)) return "k";
  const std::string& key = draws.pick(family->keys).text();
  return key.size() > digits ? key.substr(0, key.size() - digits) : "k";
}

/// Key `number` of many that are unusual in the way of `family`. Null if it makes no such keys.
Datum one_of_many(const KeyFamily& family, std::size_t number) {
  std::string text;
  if (family.name == "prefixes") {
    for (; number > 0; number = (number - 1) / 3) text += static_cast<char>('a' + (number - 1) % 3);
    return text;
  }
  if (!family.may_differ && family.name != "binary" && family.name != "bytes") return {};
  const std::string& like = family.keys[number % family.keys.size()].text();
  if (family.name != "long") return like + std::to_string(number);
  text = 'k' + std::to_string(number);
  text.resize(std::max(text.size(), like.size()), 'a');
  return text;
}

}  // namespace

ArgumentDraws::ArgumentDraws(ShapeDraws& draws, const TableOffer& offer, const Pools& pools)
    : draws_(draws),
      sizes_(ShapeDraws(draws).between(0, UINT32_MAX)),
      contract_(offer.contract),
      pools_(pools),
      has_delete_(std::ranges::any_of(offer.verbs.items(), [](const Datum& method) {
        return method == "delete" || method.text().starts_with("delete.");
      })) {}

void ArgumentDraws::choose_keys(const KeyFamily& family, std::size_t count) {
  keys_ = family.keys;
  if (count > keys_.size() && family.name == "plain") {
    const std::size_t digits = std::max<std::size_t>(4, std::to_string(count).size());
    const std::size_t width = draws_.one_in(2) ? 0 : digits;
    const bool are_numbers = keys_.front().is_number();
    const std::string stem = stem_of_many_keys(pools_, digits, draws_);
    keys_.clear();
    for (std::size_t i = 1; i <= count; ++i) {
      keys_.push_back(are_numbers ? Datum::of_number(static_cast<double>(i))
                                  : Datum(fmt::format("{}{:0{}}", stem, i, width)));
    }
    const KeyFamily& like = sizes_.pick(pools_.families);
    if (count > kFewKeysMax && stem == "k" && sizes_.one_in(2) && !one_of_many(like, 1).is_null()) {
      for (std::size_t i = 0; i < count; ++i) keys_[i] = one_of_many(like, i + 1);
    }
    const auto is_long = [this](const Datum& key) {
      return key.text().size() > pools_.key_bytes_max;
    };
    std::erase_if(keys_, is_long);
    if (keys_.empty()) keys_ = family.keys;
  }
  shuffle_by(draws_, keys_);
  keys_.resize(std::min(count, keys_.size()));
}

void ArgumentDraws::try_near_capacity() {
  const double capacity = contract_.capacity.value_or(0);
  if (capacity < 1 || capacity >= static_cast<double>(pools_.keys_max)) return;
  const auto full = static_cast<std::uint32_t>(capacity);
  if (!sizes_.one_in(2 + full / 16)) return;
  choose_keys(pools_.families.front(), full + sizes_.one_of<4>({1, 1, 2, 1 + full / 4}));
}

void ArgumentDraws::vary_values() {
  repeats_values_ = draws_.one_in(2);
  // A large value takes as long as hundreds of calls.
  const bool has_large = keys_.size() <= kFewKeysMax && draws_.one_in(12);
  for (const Datum& one : pools_.unusual_values) {
    const bool is_large = one.text().size() + one["$bytes"].text().size() >= 1000;
    const bool is_own = std::ranges::count(pools_.own_values, one) > 0;
    if (is_own ? draws_.one_in(2) : (has_large || !is_large) && draws_.one_in(is_large ? 3 : 5))
      unusual_.push_back(one);
  }
  if (!sizes_.one_in(keys_.size() > kFewKeysMax ? 8 : 16)) return;
  large_bytes_ =
      std::min<std::size_t>({longest_value(pools_), sizes_.one_of<4>({400, 2000, 6000, 30'000}),
                             kLargeBytesOfARun / (2 * keys_.size() + 1)});
  if (large_bytes_ >= kLargeBytesMin) large_values_left_ = kLargeBytesOfARun / large_bytes_;
}

// A row of a read that is a list has an offset, so no record is one.
void ArgumentDraws::vary_records() {
  std::ranges::copy_if(pools_.unusual_values, std::back_inserter(unique_), [](const Datum& one) {
    return (one.is_text() || one["$bytes"].is_text()) && !is_plain(one);
  });
  shuffle_by(draws_, unique_);
}

void ArgumentDraws::try_own_sizes() {
  const std::vector<Datum>& sizes = contract_.dictionary["sizes"].items();
  if (sizes.empty() || contract_.values == ValueType::kNumber || !sizes_.one_in(3)) return;
  large_bytes_ = static_cast<std::size_t>(sizes_.pick(sizes).number());
  large_values_left_ = std::max(kOwnSizesLeast, kLargeBytesOfARun / large_bytes_);
  has_own_sizes_ = true;
}

std::size_t ArgumentDraws::use_long_values(std::size_t bytes) {
  has_own_sizes_ = false;
  large_bytes_ = std::min(bytes, longest_value(pools_));
  large_values_left_ = large_bytes_ >= kLargeBytesMin ? SIZE_MAX : 0;
  has_random_filler_ = true;
  return large_bytes_;
}

Datum ArgumentDraws::large_value() {
  --large_values_left_;
  const std::size_t bytes = has_own_sizes_
                                ? std::min(size_near(large_bytes_, sizes_), longest_value(pools_))
                                : large_bytes_ - sizes_.below(large_bytes_ / 2);
  const Datum plain = plain_value(contract_.values, values_);
  // The filler differs between values, so that a page of another value shows.
  std::string text = plain.is_text() ? plain.text() : plain["$bytes"].text();
  const std::size_t filler = text.size();
  text.resize(plain.is_text() ? bytes : 2 * bytes, static_cast<char>('a' + values_ % 6));
  for (std::size_t i = filler; has_random_filler_ && i < text.size(); ++i) {
    text[i] = static_cast<char>('a' + sizes_.below(plain.is_text() ? 26 : 6));
  }
  return plain.is_text() ? Datum(std::move(text)) : plain.with("$bytes", std::move(text));
}

bool ArgumentDraws::suit(ApiVerb verb) const {
  using enum ApiVerb;
  if (row_of(verb).group == ApiGroup::kUpdate) return verb == kIncrement ? counts_ : appends_;
  if (!contract_.allows(verb)) return false;
  if (!counts_) return true;
  // A store may keep a counter as a number or as its digits.
  if (verb == kPutIf || verb == kKeysWith) return false;
  return pools_.puts_counters || !(puts_values(verb) || verb == kBegin);
}

const Datum& ArgumentDraws::key() {
  if (!focus_.is_null()) return focus_;
  if (window_.count > 0) return keys_[window_.first + draws_.below(window_.count)];
  if (draws_.one_in(4)) return keys_[last_keys_.front()];
  if (keys_.size() > kFewKeysMax && draws_.one_in(3))
    return keys_[last_keys_[draws_.below(last_keys_.size())]];
  return key_at(draws_.below(keys_.size()));
}

const Datum& ArgumentDraws::key_at(std::size_t place) {
  std::shift_right(last_keys_.begin(), last_keys_.end(), 1);
  last_keys_.front() = place;
  return keys_[place];
}

std::vector<std::size_t> ArgumentDraws::sweep() {
  std::vector<std::size_t> places(keys_.size());
  std::iota(places.begin(), places.end(), 0U);
  if (draws_.one_in(2)) {
    shuffle_by(draws_, places);
    return places;
  }
  std::ranges::sort(places, [this](std::size_t a, std::size_t b) { return keys_[a] < keys_[b]; });
  if (draws_.one_in(2)) std::ranges::reverse(places);
  return places;
}

Datum ArgumentDraws::value() {
  ++values_;
  if (counts_) {
    const std::uint32_t number = draws_.between(0, 99);
    const bool is_text = contract_.values == ValueType::kText;
    return is_text ? Datum(std::to_string(number)) : Datum::of_number(number);
  }
  if (large_values_left_ > 0 && !sizes_.one_in(5)) return large_value();
  if (!unique_.empty() && draws_.one_in(4)) {
    Datum once = std::move(unique_.back());
    unique_.pop_back();
    return once;
  }
  if (!unusual_.empty() && draws_.one_in(3)) {
    const Datum& one = draws_.pick(unusual_);
    if (!appends_ || one.is_text()) return one;
  }
  return plain_value(contract_.values,
                     repeats_values_ && !draws_.one_in(3) ? draws_.between(1, 2) : values_);
}

Datum ArgumentDraws::written_value(const Datum& to) {
  Datum made = value();
  if (keys_.size() <= kFewKeysMax) written_[to] = made;
  return made;
}

Datum ArgumentDraws::bound() {
  const Datum& near = window_.count > 0 ? key() : draws_.pick(keys_);
  if (!draws_.one_in(4)) return near;
  if (near.is_number()) return Datum::of_number(near.number() + (draws_.one_in(2) ? 0.5 : -1000));
  const std::string shorter = shorter_text(near.text());
  return draws_.one_in(2) || shorter.empty() ? Datum(near.text() + '0') : Datum(shorter);
}

Datum shared_prefix(const Datum& one, const Datum& other) {
  const std::string& text = one.text();
  const auto shared = std::ranges::mismatch(text, other.text()).in1 - text.begin();
  return std::string(utf8_start(text, static_cast<std::size_t>(shared)));
}

Datum ArgumentDraws::prefix() {
  if (window_.count > 0) {
    // What a few neighbours share. That of a whole window would often be that of all keys.
    const std::size_t other = window_.first + draws_.below(std::min<std::size_t>(window_.count, 4));
    return shared_prefix(keys_[window_.first], keys_[other]);
  }
  std::string text = draws_.pick(keys_).text();
  while (!text.empty() && !draws_.one_in(3)) text = shorter_text(text);
  return text;
}

Datum ArgumentDraws::range(bool has_direction, bool has_limit) {
  const Datum& supported = contract_.ranges;
  const auto allows = [&](const char* name) {
    return supported.is_null() || supported.lists(name);
  };
  Datum::Members members;
  for (const auto& [open, closed] : {std::pair("gt", "gte"), std::pair("lt", "lte")}) {
    const char* const name = !allows(open) || (allows(closed) && draws_.one_in(2)) ? closed : open;
    if (allows(name) && window_.count > 0) {
      members.emplace_back(name, keys_[window_.first + (name[0] == 'l' ? window_.count - 1 : 0)]);
    } else if (allows(name) && draws_.one_in(2)) {
      members.emplace_back(name, bound());
    }
  }
  if (members.size() == 2 && members[1].second < members[0].second &&
      !(pools_.has_inverted_ranges && draws_.one_in(6))) {
    std::swap(members[0].second, members[1].second);
  }
  if (members.size() == 2 && members[0].second == members[1].second &&
      !pools_.has_inverted_ranges) {
    members.pop_back();
  }
  if (has_limit && allows("limit") && draws_.one_in(3)) {
    const std::uint32_t limit = 1 + draws_.below(draws_.one_in(2) ? 3 : keys_.size() + 1);
    members.emplace_back("limit", Datum::of_number(limit));
  }
  if (has_direction && allows("reverse") && draws_.one_in(3)) {
    members.emplace_back("reverse", Datum::of_boolean(true));
  }
  return Datum::of_object(std::move(members));
}

std::vector<Datum> ArgumentDraws::key_list(bool is_written) {
  constexpr std::size_t kSpillingListMax = 64;
  if (pools_.has_empty_lists && draws_.one_in(20)) return {};
  const std::size_t count = window_.count > 0 ? window_.count : keys_.size();
  const bool is_long = pools_.has_long_lists && count > kFewKeysMax && draws_.one_in(8);
  const bool spills = is_written && spills_ && keys_.size() > 2 && sizes_.one_in(6);
  const std::size_t most = is_long  ? std::min(count, model::kUsualListMax)
                           : spills ? kSpillingListMax
                                    : 6;
  std::vector<Datum> list(1 + draws_.below(most));
  for (Datum& one : list) one = key();
  if (pools_.has_repeats) return list;
  std::sort(list.begin(), list.end());
  list.erase(std::unique(list.begin(), list.end()), list.end());
  return list;
}

Datum ArgumentDraws::step(const Datum& on, bool is_of_batch) {
  static const std::vector<Datum> kOfBatch{"put", "put", "delete"};
  static const std::vector<Datum> kOfTransaction{"get", "get", "put", "put", "delete"};
  const std::vector<Datum>& named = contract_.steps.items();
  Datum op = draws_.pick(is_of_batch ? kOfBatch : named.empty() ? kOfTransaction : named);
  if (has_plain_steps_) op = draws_.one_in(2) ? "get" : "put";
  if (op == "delete" && !has_delete_ && named.empty()) op = "put";
  if (op == "append" && !appends_) op = "get";
  if (op == "scan") return Datum::of_object({{"op", op}, {"range", range(true, true)}});
  if (op == "get" || op == "delete") return Datum::of_object({{"key", on}, {"op", op}});
  Datum given = op == "put" ? written_value(on) : Datum(fmt::format("+{}", ++values_));
  return Datum::of_object({{"key", on}, {"op", op}, {"value", std::move(given)}});
}

Datum ArgumentDraws::argument(ApiArgument kind, const std::vector<Datum>& before) {
  switch (kind) {
    case ApiArgument::kKey:
      return key();
    case ApiArgument::kValue:
      return before.empty() ? (written_.empty() ? value() : written_[key()])
                            : written_value(before[0]);
    case ApiArgument::kValueOrNull:
      if (before.size() == 1) return has_delete_ && draws_.one_in(8) ? Datum() : value();
      if (draws_.one_in(4)) return draws_.one_in(2) ? Datum() : value();
      return std::exchange(written_[before[0]], before[1]);
    case ApiArgument::kValues: {
      std::vector<Datum> records(draws_.one_of<6>({1, 2, 2, 3, 5, 12}));
      for (Datum& record : records) record = value();
      return Datum::of_list(std::move(records));
    }
    case ApiArgument::kOffset:
      return result_of_handle(0);
    case ApiArgument::kAmount:
      return Datum::of_number(draws_.one_of<4>({1, 1, 2, 5}));
    case ApiArgument::kSuffix:
      return fmt::format("+{}", ++values_);
    case ApiArgument::kMilliseconds:
      return Datum::of_number(
          pools_.has_long_ttls && draws_.one_in(8) ? kLongTtlMs : draws_.one_of(kTimesToLive));
    case ApiArgument::kPrefix:
      return prefix();
    case ApiArgument::kBounds:
    case ApiArgument::kDirectedBounds:
    case ApiArgument::kLimitedBounds:
      return range(kind != ApiArgument::kBounds, kind == ApiArgument::kLimitedBounds);
    default:
      break;
  }
  std::vector<Datum> list = key_list(kind != ApiArgument::kKeys);
  for (Datum& item : list) {
    if (kind == ApiArgument::kPairs) item = Datum::of_list({item, written_value(item)});
    if (has_steps(kind)) item = step(item, kind == ApiArgument::kWrites);
  }
  return Datum::of_list(std::move(list));
}

Datum ArgumentDraws::transaction(std::size_t steps) {
  std::vector<Datum> all;
  for (std::size_t i = 0; i < steps; ++i) {
    const Datum& on = draws_.pick(keys_);
    const auto is_on_key = [&on](const Datum& one) { return one["key"] == on; };
    if (!pools_.has_repeats && std::ranges::any_of(all, is_on_key)) continue;
    // A long transaction that mostly writes would nearly always conflict.
    Datum made = step(on, false);
    if (steps > 3 && made["op"] != "get" && made["op"] != "scan") made = step(on, false);
    all.push_back(std::move(made));
  }
  return Datum::of_list(std::move(all));
}

Datum ArgumentDraws::arguments_of(ApiVerb verb) {
  const ApiVerbRow& row = row_of(verb);
  std::vector<Datum> arguments;
  arguments.reserve(row.argument_count());
  for (std::size_t i = 0; i < row.argument_count(); ++i) {
    arguments.push_back(argument(row.argument(i), arguments));
  }
  if (verb == ApiVerb::kSeek) arguments[0] = bound();
  if (verb == ApiVerb::kKeysWith && arguments[0].is_null())
    arguments[0] = plain_value(contract_.values, 1);
  return Datum::of_list(std::move(arguments));
}

Datum ArgumentDraws::arguments_of(const Datum& kinds, const std::string& client) {
  std::vector<Datum> arguments;
  for (const Datum& kind : kinds.items()) {
    if (is_result_kind(kind)) {
      arguments.push_back(result_of_handle(0));
    } else if (kind.is_text()) {
      arguments.push_back(kind == "key" ? key() : kind == "value" ? value() : Datum(client));
    } else if (kind.is_list()) {
      arguments.push_back(draws_.pick(kind.items()));
    } else {
      const double least = kind["min"].number();
      const auto span = static_cast<std::uint32_t>(kind["max"].number() - least);
      const std::uint32_t end = draws_.one_in(2) ? 0 : span;
      arguments.push_back(
          Datum::of_number(least + (draws_.one_in(5) ? end : draws_.between(0, span))));
    }
  }
  return Datum::of_list(std::move(arguments));
}

}  // namespace causalcheck
