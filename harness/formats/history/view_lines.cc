#include "harness/formats/history/view_lines.h"

#include <fmt/format.h>

#include "checker/views/membership.h"
#include "harness/formats/json/json_fields.h"
#include "harness/formats/json/json_text.h"

namespace causalcheck {

std::optional<UnfitEntry> first_misplaced_view(const History& history) {
  const Membership membership(history);
  for (ClientId client = 0; client < history.clients.size(); ++client) {
    const std::span<const ViewIndex> own = membership.of(client);
    for (std::size_t i = 1; i < own.size(); ++i) {
      const InstalledView& before = history.views[own[i - 1]];
      const InstalledView& view = history.views[own[i]];
      if (before.number < view.number && before.at < view.at) continue;
      return UnfitEntry{
          own[i], fmt::format("client {} has view {} since position {}; its next view must have a "
                              "larger number and a later position. One that starts over is a new "
                              "incarnation, such as A~2",
                              shown(history.clients[client]), before.number, before.at)};
    }
  }
  for (const Operation& o : history.operations) {
    if (o.is_drain() || o.message == kNothing) continue;
    if (!o.is_write() && o.outcome != Outcome::kOk) continue;
    const Position event = o.is_write() ? o.start : o.end;
    const ViewIndex view = membership.at(o.client, event + 1);
    if (view == kNoView || history.views[view].at != event) continue;
    return UnfitEntry{view, fmt::format("client {} already has an event at position {}; a view "
                                        "must have a position of its own",
                                        shown(history.clients[o.client]), event)};
  }
  return std::nullopt;
}

std::optional<UnfitEntry> take_views_of_writes(HistoryFile& file) {
  constexpr std::size_t kReadBeyond = 64;  // what JsonFieldReader asks for
  JsonFieldReader reader;
  for (LineExtras& extras : file.operation_extras) {
    const Operation& o = file.history.operations[extras.index];
    if (!o.is_write() || o.outcome == Outcome::kFail) continue;
    const std::string text = '{' + extras.members + '}' + std::string(kReadBeyond, ' ');
    const auto fields = reader.split(std::string_view(text).substr(0, text.size() - kReadBeyond));
    if (!fields) return UnfitEntry{extras.index, fields.error().text};
    const JsonField* const view = find_field(*fields, "view");
    if (view == nullptr) continue;
    const std::optional<std::uint64_t> number = reader.whole_number(view->text);
    if (!number && view->text != "null") {
      return UnfitEntry{extras.index, fmt::format("\"view\" must be {}, found {}",
                                                  kViewNumberExpected, shown(view->text))};
    }
    if (number) file.history.sent_in.push_back({o.message, *number});
    extras.members = members_besides(*fields, {"view"});
  }
  std::erase_if(file.operation_extras, [](const LineExtras& one) { return one.members.empty(); });
  return std::nullopt;
}

}  // namespace causalcheck
