#include "harness/sync/board.h"

#include <algorithm>
#include <set>

#include "checker/visible.h"
#include "harness/support/text/words.h"
#include "harness/sync/explain.h"

namespace causalcheck::documents {
namespace {

using Keys = std::set<std::string>;

std::set<Entry> shown_by_all(const std::vector<View>& views) {
  std::set<Entry> common(views.front().begin(), views.front().end());
  for (const View& view : views) {
    std::set<Entry> kept;
    for (const Entry& entry : view) {
      if (common.contains(entry)) kept.insert(entry);
    }
    common.swap(kept);
  }
  return common;
}

/// `expected` are the keys that are drawn as gone when `view` lacks them.
std::vector<Chip> chips_of(const View& view, Shape shape, const std::set<Entry>& common,
                           Keys expected, const Keys& wrong) {
  std::vector<Chip> chips;
  expected.insert(wrong.begin(), wrong.end());
  for (const Entry& entry : view) {
    const char* const plain = common.contains(entry) ? "" : "apart";
    chips.push_back({entry_text(entry, shape), wrong.contains(entry.key) ? "wrong" : plain});
    expected.erase(entry.key);
  }
  for (const std::string& key : expected) {
    chips.push_back({visible(key), wrong.contains(key) ? "gone wrong" : "gone"});
  }
  return chips;
}

}  // namespace

std::vector<Row> board_of(const History& history, const Report& report) {
  std::vector<Row> rows;
  std::vector<View> views(history.replicas.size());
  bool agreed = true;
  for (std::size_t at = 0; at < history.events.size(); ++at) {
    Row row{event_text(history.events[at], history), std::vector<Cell>(views.size())};
    std::vector<Keys> before(views.size());
    for (const Shown& shown : history.events[at].shows) {
      for (const Entry& entry : views[shown.replica]) before[shown.replica].insert(entry.key);
      views[shown.replica] = shown.view;
      row.cells[shown.replica].read = true;
    }
    std::vector<Keys> wrong(views.size());
    std::vector<Guarantee> broken;
    for (const Finding& finding : report.findings) {
      if (finding.write == at || finding.through == at) row.marks = "involved";
      if (finding.event != at) continue;
      broken.push_back(finding.guarantee);
      if (!finding.path.empty()) {
        wrong[finding.replica].insert(finding.path.front());
        continue;
      }
      wrong[finding.replica].insert(finding.key);
      if (!finding.other_key.empty()) wrong[finding.replica].insert(finding.other_key);
    }
    const std::set<Entry> common = shown_by_all(views);
    for (std::size_t one = 0; one < views.size(); ++one) {
      row.cells[one].chips = chips_of(views[one], history.shape, common, before[one], wrong[one]);
    }
    const bool agree = std::equal(views.begin() + 1, views.end(), views.begin());
    if (agree != agreed) row.note = agree ? "all agree" : "they part ways";
    agreed = agree;
    if (!broken.empty()) {
      row.breaks = listed(names_in(broken));
      row.note = "\u2717 " + row.breaks;
      row.marks = "broken";
    }
    rows.push_back(std::move(row));
  }
  return rows;
}

}  // namespace causalcheck::documents
