// A table in a folder as users of 89bfd5b0 wrote it, with a file for each key. BUG is size, abort,
// no-sync, ignores-errors or format.
#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "adapters/folder/folder_store.h"

using namespace causalcheck;

namespace {

using Arguments = const ApiTable::Arguments&;
const std::string bug = std::getenv("BUG") ? std::getenv("BUG") : "";

void need(bool has_worked) {
  if (!has_worked && bug != "ignores-errors") _exit(9);
}

void sync_and_close(int file) {
  need(bug == "no-sync" || fsync(file) == 0);
  close(file);
}

ApiTable make_table(ApiEnvironment& environment) {
  const std::string folder = environment.folder();
  const int page = environment.draw_number("page", {1000, 1});
  const auto path = [folder](const Datum& key) {
    return folder + (bug == "format" ? "/row-" : "/key-") +
           std::to_string(std::hash<std::string>()(key.text()));
  };
  const auto commit = [folder] { return sync_and_close(open(folder.c_str(), O_RDONLY)), Datum(); };
  ApiTable table{.contract = Datum::of_object({{"keys", Datum::of_list({"plain"})}})};
  table.verbs["put"] = [=](Arguments a) {
    const int file = open((folder + "/new").c_str(), O_WRONLY | O_CREAT | O_TRUNC, 0600);
    need(write(file, a[1].text().data(), a[1].text().size()) == std::ssize(a[1].text()));
    sync_and_close(file);
    need(std::rename((folder + "/new").c_str(), path(a[0]).c_str()) == 0);
    return commit();
  };
  table.verbs["delete"] = [=](Arguments a) {
    unlink(path(a[0]).c_str());
    return commit();
  };
  table.verbs["get"] = [=](Arguments a) {
    const int file = open(path(a[0]).c_str(), O_RDONLY);
    if (file < 0) return need(errno == ENOENT), Datum();
    std::string value(std::filesystem::file_size(path(a[0])), '\0');
    need(read(file, value.data(), value.size()) == std::ssize(value));
    close(file);
    return Datum(value);
  };
  table.verbs["size"] = [=](Arguments) {
    int count = 0;
    for (const auto& file : std::filesystem::directory_iterator(folder))
      count += file.path().filename() != "new";
    if (bug == "abort" && count == 2) std::abort();
    return Datum::of_number(bug == "size" && page == 1 && count > page ? page : count);
  };
  commit();
  return table;
}

}  // namespace

int main() { serve_folder_api(&make_table); }
