#include "adapters/stores/kv/ordered_api.h"

#include <vector>

#include "checker/model/map_ranges.h"

namespace causalcheck {
namespace {

/// The row at which a walk through `range` begins. It may lie behind the range.
Datum first_row_of(const OrderedCursor& cursor, const Datum& range) {
  const bool descends = range["reverse"].is_true();
  const Datum& open = range[descends ? "lt" : "gt"];
  const Datum& bound = open.is_null() ? range[descends ? "lte" : "gte"] : open;
  if (bound.is_null()) return cursor(descends ? CursorMove::kLast : CursorMove::kFirst, {});
  Datum row = cursor(CursorMove::kSeek, bound.text());
  if (row.is_null()) return descends ? cursor(CursorMove::kLast, {}) : row;
  const bool is_before = row.at(0) == bound ? !open.is_null() : descends;
  return is_before ? cursor(descends ? CursorMove::kPrev : CursorMove::kNext, {}) : row;
}

/// Returns the rows of `range` one by one, and then null.
auto walk_of(OrderedCursor cursor, const Datum& range) {
  return [cursor = std::move(cursor), range, is_new = true](const ApiTable::Arguments&) mutable {
    const CursorMove on = range["reverse"].is_true() ? CursorMove::kPrev : CursorMove::kNext;
    const Datum row = std::exchange(is_new, false) ? first_row_of(cursor, range) : cursor(on, {});
    return model::KeyRange{range}.contains(row.at(0)) ? row : Datum();
  };
}

}  // namespace

ApiTable ordered_reads(std::function<Datum(const std::string& key)> get,
                       const std::function<OrderedCursor()>& open_cursor) {
  using Arguments = ApiTable::Arguments;
  ApiTable table{
      .contract = Datum::of_object({{"atomic", Datum::of_boolean(true)}, {"cursors", "snapshot"}}),
      .is_thread_safe = true};
  table.verbs["get"] = [get = std::move(get)](const Arguments& a) { return get(a[0].text()); };
  table.verbs["scan"] = [open_cursor](const Arguments& a) {
    auto next = walk_of(open_cursor(), a[0]);
    std::vector<Datum> rows;
    for (Datum row = next({}); !row.is_null(); row = next({})) {
      rows.push_back(row);
      if (static_cast<double>(rows.size()) == a[0]["limit"].number()) break;
    }
    return Datum::of_list(std::move(rows));
  };
  table.opens["iterate"] = [open_cursor](const Arguments& a) {
    return ApiTable{.verbs = {{"next", walk_of(open_cursor(), a[0])}}};
  };
  table.opens["cursor"] = [open_cursor](const Arguments&) {
    const auto by = [cursor = open_cursor()](CursorMove move) {
      return [=](const Arguments& a) { return cursor(move, a.empty() ? "" : a[0].text()); };
    };
    return ApiTable{.verbs = {{"seek", by(CursorMove::kSeek)},
                              {"next", by(CursorMove::kNext)},
                              {"prev", by(CursorMove::kPrev)}}};
  };
  return table;
}

}  // namespace causalcheck
