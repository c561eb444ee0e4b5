#include "adapters/exec/image_reader.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "adapters/disk/file_call.h"
#include "adapters/disk/store_processes.h"
#include "adapters/exec/folder_cuts.h"
#include "adapters/exec/request_writer.h"

namespace causalcheck {

Result<void> remount_store(ExecChannel& process, const std::string& folder,
                           const std::function<Result<void>()>& fill) {
  const Time wait = process.stretched(kMountWait);
  Result<ExecFrame> answer =
      process.ask(0, wait, [](const ExecCall& call) { return plain_line(call, "unmount"); });
  if (answer.has_error()) return answer.error();
  if (Result<void> filled = fill(); !filled) return filled;
  answer = process.ask(0, wait, [&](const ExecCall& call) {
    JsonWriter out = begin_request(call, "mount");
    out.key("folder").text(folder);
    return finish_line(out);
  });
  if (answer.has_error()) return answer.error();
  return {};
}

ImageReading read_store(ExecChannel& process, const Result<void>& opened, const RunInfo& run,
                        std::string_view node) {
  ImageReading reading{.has_error = opened.has_error()};
  if (opened.has_error()) reading.refusal = opened.error().text;
  for (const std::string& key : run.topics) {
    if (reading.has_error) break;
    Result<ExecFrame> answer = process.ask(
        0, process.stretched(kMountWait),
        [&](const ExecCall& call) { return drain_line(call, key, node); }, ExecBrings::kEntries);
    const auto is_unreadable = [](const Delivered& one) { return one.entry.unreadable; };
    reading.has_error = answer.has_error() || std::ranges::any_of(answer->delivered, is_unreadable);
    if (reading.has_error) break;
    std::vector<Delivered>& found = answer->delivered;
    std::optional<std::string>& value = reading.values.emplace_back();
    if (!found.empty() && !found.back().entry.is_delete)
      value = std::move(found.back().entry.payload);
  }
  if (process.sanitizer_report()) reading.has_error = reading.has_crashed = true;
  if (!reading.has_error || reading.has_crashed) return reading;
  process.await_overdue();
  const std::optional<ChildEnd> end = process.end();
  // A store may exit to refuse a folder, but not once it has opened it.
  reading.has_crashed = end && (opened.has_value() || end->hung || end->signal != 0);
  return reading;
}

std::unique_ptr<ImageReader> ImageReader::beside(const ExecChannel& original, bool needs_hello) {
  ChildSetup setup = setup_with_folder();
  if (setup.home == nullptr) return nullptr;
  setup.variables.insert(original.setup().variables.begin(), original.setup().variables.end());
  return std::unique_ptr<ImageReader>(new ImageReader(original, std::move(setup), needs_hello));
}

ImageReader::ImageReader(const ExecChannel& original, ChildSetup setup, bool needs_hello)
    : data_(setup.variables.at("CAUSALCHECK_FOLDER")),
      parent_(data_.substr(0, data_.rfind('/'))),
      needs_hello_(needs_hello),
      process_(original.spec(), original.command()) {
  process_.set_setup(std::move(setup));
  process_.host_store(&gate_, &launch_without_syncs);
}

ImageReader::~ImageReader() { static_cast<void>(stop()); }  // nobody is left to hear of an error

Result<void> ImageReader::stop() {
  process_.kill();
  StoreProcesses helpers;
  helpers.search(parent_);
  return helpers.end();
}

Result<void> ImageReader::start() {
  Result<void> ready = stop();
  if (ready.has_value()) ready = empty_folder(parent_);
  if (ready.has_value())
    ready = FolderImage{{{kDataName, FolderImage::Kind::kDirectory}}}.export_to(parent_);
  if (ready.has_error()) return ready;
  if (const Result<bool> started = process_.start(); !started) return started.error();
  mounts_ = 0;
  if (!needs_hello_) return {};
  const Result<ExecFrame> hello = process_.ask(0, process_.stretched(kMountWait), &hello_line);
  if (hello.has_error()) return hello.error();
  return {};
}

Result<ImageReading> ImageReader::read(const FolderImage& image, const RunInfo& run,
                                       std::string_view node) {
  process_.set_call_timeout(run.call_timeout);
  process_.forget_sanitizer_report();
  if (mounts_ >= kMountsOfAProcess || process_.end()) {
    if (const Result<void> started = start(); !started) return started.error();
  }
  ++mounts_;
  Result<void> opened = remount_store(process_, data_, [&] { return fill_folder(parent_, image); });
  if (opened.has_value()) {
    const auto reset = [&run](const ExecCall& call) { return reset_line(call, run); };
    const Result<ExecFrame> answer = process_.ask(0, process_.stretched(kMountWait), reset);
    if (answer.has_error()) opened = answer.error();
  }
  return read_store(process_, opened, run, node);
}

}  // namespace causalcheck
