#include "harness/report/page_files.h"

#include <zlib.h>

#include <algorithm>
#include <new>
#include <string>
#include <string_view>

#include "checker/clocks/logs/history_clocks.h"
#include "harness/formats/history/shiviz/shiviz.h"
#include "harness/support/text/base64.h"

namespace causalcheck {
namespace {

constexpr std::size_t kShivizEntriesMax = 4'000'000;  // about 40 MB of text

std::string packed_for_page(std::string_view text) {
  uLongf size = ::compressBound(text.size());
  std::string bytes(size, '\0');
  // With that much room, zlib can only lack memory.
  if (::compress2(reinterpret_cast<Bytef*>(bytes.data()), &size,
                  reinterpret_cast<const Bytef*>(text.data()), text.size(), Z_BEST_SPEED) != Z_OK) {
    throw std::bad_alloc();
  }
  bytes.resize(size);
  return to_base64(bytes);
}

/// The history with a header, which says what it was checked against.
std::string history_with_header(const ReportedRun& run) {
  if (run.file->history.has_header) return to_jsonl(*run.file);
  HistoryFile file = *run.file;
  History& history = file.history;
  history.has_header = true;
  // Under a header only a script may lack a final read. But a script need not contend, so a run
  // that is unknown for lack of contention does not become one.
  history.is_scripted =
      std::ranges::none_of(history.operations, &Operation::is_drain) && !run.report->vacuous;
  return to_jsonl(file);
}

}  // namespace

void write_page_files(JsonWriter& w, const ReportedRun& run) {
  w.key("files");
  w.open('{');
  w.key("history");
  w.text(packed_for_page(history_with_header(run)));
  const History& history = run.file->history;
  if (history.clients.size() * history.operations.size() <= kShivizEntriesMax) {
    if (const StampedLog log = stamped_log_of(history); !log.events().empty()) {
      w.key("shiviz");
      w.text(packed_for_page(to_shiviz(log)));
    }
  }
  w.close('}');
}

}  // namespace causalcheck
