#include "harness/report/calls/power_loss_table.h"

#include <algorithm>
#include <array>
#include <string_view>

#include "harness/formats/json/json_datum.h"
#include "harness/report/markup.h"
#include "harness/store/owns_folder.h"
#include "harness/support/files/files.h"

namespace causalcheck {
namespace {

constexpr std::size_t kFileColumnsMax = 8;

struct Fate {
  std::string_view name{};
  std::string_view words{};
  bool is_loss = false;
};
constexpr std::array<Fate, 6> kFates{{
    {"kept", "not synced, but kept"},
    {"lost", "lost", true},
    {"torn", "partly lost", true},
    {"file-lost", "lost with the name of its file", true},
    {"removed", "the store removed the file later"},
    {"unknown", "see the saved folder"},
}};

Fate fate_of(const Datum& call) {
  const auto* const found = std::ranges::find(kFates, call["fate"].text(), &Fate::name);
  return found == kFates.end() ? Fate{} : *found;
}

/// Creating, renaming and removing change a directory, and not a file. They share a column with
/// the syncs that make them durable.
std::string column_of(const Datum& call) {
  const bool is_of_names = call["call"] == "change" || call["call"] == "sync-folder";
  return is_of_names ? "names in the folder" : call["file"].text();
}

std::string folder_in_words(const std::string& name) {
  if (name == ".") return "the folder";
  return name == ".." ? "the folder's parent" : "the subfolder " + name;
}

/// The files that get a column: those that lost something, and then the ones used last. They are in
/// the order of their first calls.
std::vector<std::string> file_columns(const std::vector<Datum>& calls) {
  std::vector<std::string> chosen;
  for (const bool only_losses : {true, false}) {
    for (auto call = calls.rbegin(); call != calls.rend(); ++call) {
      const std::string file = column_of(*call);
      if (file.empty() || chosen.size() == kFileColumnsMax) continue;
      if (only_losses && !fate_of(*call).is_loss) continue;
      if (std::ranges::count(chosen, file) == 0) chosen.push_back(file);
    }
  }
  std::ranges::sort(chosen, {}, [&calls](const std::string& file) {
    return std::ranges::find_if(calls, [&](const Datum& one) { return column_of(one) == file; });
  });
  return chosen;
}

std::string file_call_text(const Datum& call) {
  std::string text = call["text"].text();
  if (call["call"] == "sync") text = "sync";
  if (call["call"] == "sync-folder") text = "sync of " + folder_in_words(call["folder"].text());
  if (call["call"] == "write")
    text = fmt::format("write {} bytes at {}", call["bytes"].json(), call["offset"].json());
  const Fate fate = fate_of(call);
  if (fate.words.empty()) return markup(text);
  const std::string_view words = call["call"] == "change" ? "undone" : fate.words;
  return fate.is_loss ? fmt::format("{}: <strong>{}</strong>", markup(text), words)
                      : fmt::format("{}: {}", markup(text), words);
}

void add_file_call(const Datum& call, const std::vector<std::string>& files, std::string& out) {
  const std::string file = column_of(call);
  add(out, "<tr class=\"{}\">", fate_of(call).is_loss ? "broken" : "");
  if (std::ranges::count(files, file) == 0) {
    add(out, "<td colspan=\"{}\">{}{}</td>", std::max<std::size_t>(files.size(), 1),
        file.empty() ? "" : markup(file) + ": ", file_call_text(call));
  } else {
    for (const std::string& column : files) {
      add(out, "<td>{}</td>", column == file ? file_call_text(call) : "");
    }
  }
  out += "</tr>\n";
}

void add_power_loss(const Datum& loss, std::string& out) {
  const std::vector<Datum>& calls = loss["calls"].items();
  const std::vector<std::string> files = file_columns(calls);
  const auto add_line = [&](const std::string& text) {
    add(out, "<tr class=\"gap\"><td colspan=\"{}\">{}</td></tr>\n",
        std::max<std::size_t>(files.size(), 1), markup(text));
  };
  out += "<div class=\"wide\">\n<table>\n<thead><tr>";
  for (const std::string& file : files) add(out, "<th scope=\"col\">{}</th>", markup(file));
  out += "</tr></thead>\n<tbody>\n";
  if (loss["earlier"].number() > 0) add_line(loss["earlier"].json() + " earlier file calls");
  for (const Datum& call : calls) add_file_call(call, files, out);
  add_line("the power is cut");
  out += "</tbody>\n</table>\n</div>\n";
}

}  // namespace

std::string power_loss_tables(const std::vector<ReportedRun>& runs) {
  std::string out;
  for (const ReportedRun& run : runs) {
    for (const Datum& loss : run.power_losses.items()) {
      const bool is_open = &run == &runs.front() && &loss == &run.power_losses.items().back();
      add(out, "<details{}><summary>{}, {}</summary>\n", is_open ? " open" : "", markup(run.name),
          markup(loss["cut"].text()));
      add_power_loss(loss, out);
      out += "</details>\n";
    }
  }
  if (out.empty()) return out;
  return "<section id=\"disk\" class=\"conflict\">\n<h2>The files before each power loss</h2>\n"
         "<p>A write without a remark was synced. Writes through a memory mapping are not "
         "listed.</p>\n" +
         out + "</section>\n";
}

Datum power_losses_in(const std::string& folder) {
  const Attempt<std::string> text = read_file(folder + kPowerLossesFile);
  return text ? parse_datum(*text) : Datum();
}

}  // namespace causalcheck
