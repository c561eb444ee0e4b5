#include "harness/formats/foreign/foreign_history.h"

#include <array>
#include <utility>
#include <vector>

#include "harness/formats/foreign/initial_values.h"
#include "harness/formats/foreign/readers.h"
#include "harness/formats/foreign/reading.h"

namespace causalcheck::foreign {
namespace {

using keys::Action;
using keys::KeyedHistory;
using keys::KeyedOperation;

struct Reader {
  Format format{};
  std::string_view name{};
  Attempt<void> (*read)(std::string_view text, Recording& recording) = nullptr;
};

/// Porcupine's tests have lines of a Jepsen log, and maps that name the key.
Attempt<void> read_porcupine(std::string_view text, Recording& recording) {
  Lines lines(text);
  const bool is_log = lines.next() && lines.line().front() != '{';
  return is_log ? read_jepsen_log(text, recording) : read_jepsen(text, recording);
}

constexpr std::array<Reader, 8> kReaders{{
    {Format::kPlume, "plume", read_plume},
    {Format::kAwdit, "awdit", read_awdit},
    {Format::kDbcop, "dbcop", read_dbcop},
    {Format::kHist, "hist", read_hist},
    {Format::kJepsen, "jepsen", read_jepsen},
    {Format::kPorcupine, "porcupine", read_porcupine},
    {Format::kSteps, "steps", read_steps},
    {Format::kCausalcheck, "causalcheck", read_own},
}};

/// The value that a person wrote as `text`, in the notation of EDN or JSON.
Attempt<keys::Value> value_from(std::string_view text, keys::HistoryBuilder& builder) {
  FormReader reader(text);
  if (!reader.next() || !reader.at_end()) {
    return Refusal::because(fmt::format(
        "--initial knows unknown or one value, such as 0, nil or '\"text\"', not {}", text));
  }
  return value_of(builder, reader.forms(), 0);
}

/// Makes the values themselves the numbers of their versions. Errors: a value is no number.
Attempt<void> number_versions(KeyedHistory& history) {
  history.revisions.assign(history.operations.size(), kNoSlot);
  for (std::size_t at = 0; at < history.operations.size(); ++at) {
    const KeyedOperation& operation = history.operations[at];
    if (operation.value == keys::kNoValue || operation.action == Action::kReadOther) continue;
    std::optional<std::uint64_t> number = operation.value;
    if (operation.value >= keys::kFirstText) {
      const std::string text = value_text(history, operation.value);
      number = text.starts_with('"')
                   ? whole_number(std::string_view(text).substr(1, text.size() - 2))
                   : std::nullopt;
    }
    if (!number) {
      const std::size_t line = history.lines.empty() ? 0 : history.lines[at];
      return at_line(line, "versions can only ascend where all values are whole numbers, found " +
                               value_text(history, operation.value));
    }
    history.revisions[at] = static_cast<Slot>(*number);
  }
  return {};
}

}  // namespace

std::string_view to_string(Format format) {
  return kReaders[static_cast<std::size_t>(format)].name;
}

std::optional<Format> parse_format(std::string_view name) {
  for (const Reader& reader : kReaders) {
    if (reader.name == name) return reader.format;
  }
  return std::nullopt;
}

std::string format_names() {
  std::string names;
  for (const Reader& reader : kReaders) {
    if (!names.empty()) names += ", ";
    names += reader.name;
  }
  return names;
}

Attempt<ForeignHistory> parse_foreign(std::string_view text, Format format,
                                      const ReadingOptions& options) {
  Recording recording;
  const Attempt<void> read = kReaders[static_cast<std::size_t>(format)].read(text, recording);
  if (!read) return read.error();
  ForeignHistory foreign;
  foreign.format = format;
  foreign.other_model = std::move(recording.other_model);
  if (!foreign.other_model.empty()) return foreign;
  Attempt<keys::Value> initial =
      options.initial.empty() ? keys::kNoValue : value_from(options.initial, recording.builder);
  if (!initial) return initial.error();
  // Porcupine's users ask for linearizability, and so does every test of a compare-and-set.
  foreign.is_linearizability_test = !recording.has_transactions &&
                                    (recording.has_compare_and_set || format == Format::kPorcupine);
  foreign.incomplete = std::move(recording.incomplete);
  foreign.history = std::move(recording.builder).build();
  foreign.history.rules = recording.rules;
  foreign.history.final_reads = std::move(recording.final_reads);
  if (recording.converted) {
    if (*initial >= keys::kFirstText && *initial != keys::kNoValue) {  // it has its own texts
      *initial =
          keys::kFirstText + recording.converted->texts.index_of(foreign.history.texts.name(0));
    }
    foreign.history = *std::move(recording.converted);
  }
  if (format != Format::kSteps && options.initial.empty()) start_unwritten_zero(foreign.history);
  if (options.versions_ascend || recording.versions_ascend) {
    if (const auto numbered = number_versions(foreign.history); !numbered) return numbered.error();
  }
  if (options.begins_in_the_middle) infer_initial_values(foreign.history);
  if (*initial == keys::kNoValue) return foreign;
  if (!foreign.history.appends.empty()) {
    return Refusal::because(
        "--initial VALUE is for registers, and this history appends to lists, which start empty");
  }
  start_with(foreign.history, *initial, format == Format::kJepsen || format == Format::kPorcupine);
  return foreign;
}

}  // namespace causalcheck::foreign
