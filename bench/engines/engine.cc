#include "bench/engines/engine.h"

#include <algorithm>
#include <stdexcept>
#include <utility>

namespace engines {

Rows arranged(Rows rows, const Range& range) {
  if (range.reverse) std::reverse(rows.begin(), rows.end());
  rows.resize(std::min(rows.size(), range.limit));
  return rows;
}

Rows rows_in(const std::map<std::string, std::string>& all, const Range& range) {
  Rows rows;
  for (auto row = all.lower_bound(range.from); row != all.end() && range.ends_after(row->first);
       ++row) {
    rows.emplace_back(*row);
  }
  return arranged(std::move(rows), range);
}

std::vector<Value> Reader::get_many(const std::vector<std::string>& keys) {
  std::vector<Value> values;
  for (const std::string& key : keys) values.push_back(get(key));
  return values;
}

void Engine::erase_range(const Range& range) {
  std::vector<Write> deletes;
  for (const Row& row : scan(range)) deletes.push_back({row.first, std::nullopt});
  batch(deletes);
}

Iterator Engine::iterate(const Range& range) {
  return [view = snapshot(), rest = range]() mutable -> std::optional<Row> {
    if (rest.limit == 0) return std::nullopt;
    const Rows rows = view->scan({rest.from, rest.to, rest.reverse, 1});
    if (rows.empty()) return std::nullopt;
    --rest.limit;
    if (rest.reverse) {
      rest.to = rows[0].first;
    } else {
      rest.from = successor(rows[0].first);
    }
    return rows[0];
  };
}

std::shared_ptr<Reader> Engine::snapshot() { throw std::logic_error("no snapshot"); }
void Engine::maintain() { throw std::logic_error("no maintain"); }
bool Engine::put_if(const std::string&, const Value&, const Value&) {
  throw std::logic_error("no put_if");
}
std::int64_t Engine::increment(const std::string&, int) { throw std::logic_error("no increment"); }

std::vector<Kind> all_kinds() {
  return {rocksdb_kind(), lmdb_kind(), lsm_kind(), btree_kind(), striped_kind(), map_kind()};
}

Subject subject_named(const std::string& name) {
  for (const Kind& kind : all_kinds()) {
    if (name == kind.name) return {kind, ""};
    for (const std::string& bug : kind.bugs) {
      if (name == kind.name + '/' + bug) return {kind, bug};
    }
  }
  throw std::invalid_argument("no engine is named '" + name + "'; see `engine_loops list`");
}

}  // namespace engines
