#include "adapters/stores/postgres/postgres_values.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>

namespace causalcheck {
namespace {

Error holds_something_else() { return Error(ErrorCode::kRejected, "the key holds something else"); }

}  // namespace

// Above read committed a write on its own is a transaction that may lose to a concurrent one, and
// the application is expected to try again.
Result<Ack> PostgresValues::change(const std::string& sql, std::span<const PostgresValue> values,
                                   Time deadline) {
  constexpr int kTries = 10;
  for (int left = settings_.isolation == PostgresIsolation::kReadCommitted ? 1 : kTries;;) {
    const Result<PostgresRows> done = client_.transact(
        [&](const PostgresClient::Run& run) { return run(sql, values); }, deadline);
    if (done.has_value()) return Ack{};
    if (done.error().code != ErrorCode::kRejected || --left == 0) return done.error();
  }
}

Result<Ack> PostgresValues::put(std::string_view key, std::string_view value, Runtime&,
                                Time deadline) {
  const std::array<PostgresValue, 3> values = {{{run_.run.id}, {key}, {value, true}}};
  return change(run_.tables.put, values, deadline);
}

Result<Ack> PostgresValues::remove(std::string_view key, Runtime&, Time deadline) {
  const std::array<PostgresValue, 1> values = {{{key}}};
  return change(run_.tables.remove, values, deadline);
}

Result<Ack> PostgresValues::compare_and_set(std::string_view key, const Entry* expected,
                                            const std::string_view* value, Runtime&,
                                            Time deadline) {
  const PostgresTables& tables = run_.tables;
  const std::string_view old = expected == nullptr ? std::string_view() : expected->payload;
  const std::array<PostgresValue, 1> the_key = {{{key}}};
  const std::array<PostgresValue, 2> key_and_old = {{{key}, {old, true}}};
  const std::array<PostgresValue, 3> row = {
      {{run_.run.id}, {key}, {value == nullptr ? std::string_view() : *value, true}}};
  const std::array<PostgresValue, 3> key_new_old = {{{key}, row[2], {old, true}}};
  const std::array<PostgresValue, 2> key_and_new = {{{key}, row[2]}};

  const auto in_the_statement = [&](const PostgresClient::Run& run) -> Result<PostgresRows> {
    if (value == nullptr) return run(tables.remove_if, key_and_old);
    return expected == nullptr ? run(tables.put_first, row) : run(tables.replace_if, key_new_old);
  };
  const auto after_a_look = [&](const PostgresClient::Run& run) -> Result<PostgresRows> {
    Result<PostgresRows> found = run(tables.value, the_key);
    if (found.has_error()) return found;
    const bool holds =
        found->size() == 0 ? expected == nullptr : expected != nullptr && found->bytes(0, 0) == old;
    if (!holds) return holds_something_else();
    if (value == nullptr)
      return expected == nullptr ? std::move(found) : run(tables.remove, the_key);
    return expected == nullptr ? run(tables.put, row) : run(tables.replace, key_and_new);
  };
  // To delete what is not there takes no statement, but a look.
  const bool deletes_nothing = value == nullptr && expected == nullptr;
  const bool looks = settings_.condition == PostgresCondition::kSelect || deletes_nothing;
  const Result<PostgresRows> done = looks ? client_.transact(after_a_look, deadline)
                                          : client_.transact(in_the_statement, deadline);
  if (done.has_error()) return done.error();
  if (done->size() == 0 && !deletes_nothing) return holds_something_else();
  return Ack{};
}

Result<std::optional<Entry>> PostgresValues::get(std::string_view key, Runtime&, Time deadline) {
  const std::array<PostgresValue, 1> values = {{{key}}};
  const Result<PostgresRows> rows = client_.read(run_.tables.value, values, deadline);
  if (rows.has_error()) return rows.error();
  if (rows->size() == 0) return std::optional<Entry>();
  return std::optional<Entry>(entry_of_value(rows->bytes(0, 0)));
}

Result<std::vector<std::optional<Entry>>> PostgresValues::get_all(
    const std::vector<std::string_view>& keys, Runtime&, Time deadline) {
  // An array as text; no byte of our keys has a meaning there.
  const std::string array = fmt::format("{{{}}}", fmt::join(keys, ","));
  const std::array<PostgresValue, 1> values = {{{array}}};
  const Result<PostgresRows> rows = client_.read(run_.tables.values, values, deadline);
  if (rows.has_error()) return rows.error();
  std::vector<std::optional<Entry>> entries(keys.size());
  for (int row = 0; row < rows->size(); ++row) {
    bool was_asked_for = false;
    for (std::size_t i = 0; i < keys.size(); ++i) {
      if (keys[i] != rows->bytes(row, 1)) continue;
      entries[i] = entry_of_value(rows->bytes(row, 0));
      was_asked_for = true;
    }
    if (!was_asked_for) return Error(ErrorCode::kUndecodable, "a row that was not asked for");
  }
  return entries;
}

Result<std::vector<StepAnswer>> PostgresValues::transact(const std::vector<KeyStep>& steps,
                                                         Runtime&, Time deadline) {
  std::vector<StepAnswer> answers(steps.size());
  const auto one_by_one = [&](const PostgresClient::Run& run) -> Result<PostgresRows> {
    std::optional<PostgresRows> last;
    for (std::size_t i = 0; i < steps.size(); ++i) {
      const KeyStep& step = steps[i];
      const std::array<PostgresValue, 1> key = {{{step.key}}};
      const std::array<PostgresValue, 3> row = {{{run_.run.id}, {step.key}, {step.value, true}}};
      if (step.does == KeyStep::Does::kRemove) {
        // A DELETE that finds no row writes nothing: another transaction may put one there unseen.
        const Result<PostgresRows> there = run(run_.tables.put, row);
        if (there.has_error()) return there.error();
      }
      Result<PostgresRows> rows = step.does == KeyStep::Does::kGet   ? run(run_.tables.value, key)
                                  : step.does == KeyStep::Does::kPut ? run(run_.tables.put, row)
                                                                     : run(run_.tables.remove, key);
      if (rows.has_error()) return rows;
      if (step.does == KeyStep::Does::kGet && rows->size() > 0) {
        answers[i].entry = entry_of_value(rows->bytes(0, 0));
      }
      last.emplace(*std::move(rows));
    }
    if (!last) return Error(ErrorCode::kRejected, "a transaction without a step");
    return *std::move(last);
  };
  const Result<PostgresRows> done = only_reads(steps) ? client_.look(one_by_one, deadline)
                                                      : client_.transact(one_by_one, deadline);
  if (done.has_error()) return done.error();
  return answers;
}

}  // namespace causalcheck
