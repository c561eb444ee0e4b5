#include "adapters/hosts/exec/image_reader.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "adapters/hosts/disk/file_call.h"
#include "adapters/hosts/disk/outside_files.h"
#include "adapters/hosts/disk/store_processes.h"
#include "adapters/hosts/exec/folder_cuts.h"
#include "adapters/hosts/exec/request_writer.h"
#include "harness/run/settled_reads.h"

namespace causalcheck {
namespace {

/// Up to the first error.
ImageReading read_keys(ExecChannel& process, const ImageQuery& query) {
  ImageReading reading;
  for (const ApiCall& read : query.reads) {
    const std::string& key = read.invocation.arguments.at(0).text();
    Result<ExecFrame> answer = process.ask(
        0, process.stretched(kMountWait),
        [&](const ExecCall& call) { return drain_line(call, key, query.node); },
        ExecBrings::kEntries);
    const auto is_unreadable = [](const Delivered& one) { return one.entry.unreadable; };
    reading.has_error = answer.has_error() || std::ranges::any_of(answer->delivered, is_unreadable);
    if (reading.has_error) break;
    std::vector<Delivered>& found = answer->delivered;
    const bool has_value = !found.empty() && !found.back().entry.is_delete;
    reading.replies.push_back({ApiReply::Status::kOk,
                               has_value ? Datum(std::move(found.back().entry.payload)) : Datum()});
  }
  return reading;
}

ImageReading read_table(ExecApi& api, const ImageQuery& query) {
  Result<std::vector<ApiCall>> made =
      make_in_sequence({query.reads.begin(), query.reads.end()}, api);
  if (made.has_error()) return {.has_error = true};
  ImageReading reading;
  for (ApiCall& call : *made) {
    reading.has_error = reading.has_error || call.reply.is_unknown();
    reading.has_crashed = call.reply.fatal != FatalEnd::kNone;
    reading.replies.push_back(std::move(call.reply));
  }
  return reading;
}

}  // namespace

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

ImageReading read_store(ExecChannel& process, ExecApi& api, const Result<void>& opened,
                        const ImageQuery& query) {
  ImageReading reading = opened.has_error()
                             ? ImageReading{.refusal = opened.error().text, .has_error = true}
                         : query.run.api_options ? read_table(api, query)
                                                 : read_keys(process, query);
  if (process.sanitizer_report()) reading.has_error = reading.has_crashed = true;
  if (!reading.has_error || reading.has_crashed) return reading;
  process.await_overdue();
  const std::optional<ChildEnd> end = process.end();
  // A store may exit to refuse a folder, but not once it has opened it.
  reading.has_crashed = end && (opened.has_value() || end->hung || end->signal != 0);
  return reading;
}

std::unique_ptr<ImageReader> ImageReader::beside(const ExecChannel& original, const ExecApi& api) {
  ChildSetup setup = setup_with_folder();
  if (setup.home == nullptr) return nullptr;
  guard_outside_files(original.command(), setup);
  setup.variables.insert(original.setup().variables.begin(), original.setup().variables.end());
  return std::unique_ptr<ImageReader>(new ImageReader(original, std::move(setup), api));
}

ImageReader::ImageReader(const ExecChannel& original, ChildSetup setup, const ExecApi& api)
    : data_(setup.variables.at("CAUSALCHECK_FOLDER")),
      parent_(data_.substr(0, data_.rfind('/'))),
      process_(original.spec(), original.command()),
      api_(process_, api.api_offer()) {
  api_.share_store_of(api);
  process_.set_setup(std::move(setup));
  process_.host_store(&gate_, [this](const std::function<void()>& start) {
    process_.setup().outside->launch([&start] { launch_without_syncs(start); });
  });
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
  if (ready.has_value()) ready = fill_folder(parent_, {});
  if (ready.has_value())
    ready = FolderImage{{{kDataName, FolderImage::Kind::kDirectory}}}.export_to(parent_);
  if (ready.has_error()) return ready;
  if (const Result<bool> started = process_.start(); !started) return started.error();
  mounts_ = 0;
  // To say hello, a table makes stores of its own.
  if (!api_.api_offer().is_null()) return {};
  const Result<ExecFrame> hello = process_.ask(0, process_.stretched(kMountWait), &hello_line);
  if (hello.has_error()) return hello.error();
  return {};
}

Result<ImageReading> ImageReader::read(const FolderImage& image, const ImageQuery& query) {
  process_.set_call_timeout(query.run.call_timeout);
  process_.forget_sanitizer_report();
  if (mounts_ >= kMountsOfAProcess || process_.end() || api_.needs_new_process()) {
    if (const Result<void> started = start(); !started) return started.error();
  }
  ++mounts_;
  Result<void> opened = remount_store(process_, data_, [&] { return fill_folder(parent_, image); });
  if (opened.has_value()) opened = api_.reset(query.run, process_.stretched(kMountWait));
  return read_store(process_, api_, opened, query);
}

}  // namespace causalcheck
