#include "tests/folder/file_idioms.h"

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <string_view>
#include <thread>
#include <tuple>
#include <utility>

namespace causalcheck {
namespace {

constexpr std::size_t kBlock = 4096;

int open_or_create(const char* name, int flags = 0) {
  const int file = ::open(name, O_RDWR | O_CREAT | flags, S_IRUSR | S_IWUSR);
  MUST(file >= 0);
  return file;
}

void put_at(int file, std::string_view bytes, off_t offset = 0) {
  MUST(std::cmp_equal(::pwrite(file, bytes.data(), bytes.size(), offset), bytes.size()));
}

void put_new(int file, int flags, off_t offset = 0) {
  std::string bytes = "new";
  const std::array<iovec, 2> pieces{{{bytes.data(), 1}, {bytes.data() + 1, 2}}};
  MUST(::pwritev2(file, pieces.data(), pieces.size(), offset, flags) == 3);
}

void sync_directory() { MUST(::fsync(::open(".", O_RDONLY)) == 0); }

/// Opens the file "f", which durably holds `bytes`.
int durable_file(std::string_view bytes, int flags = 0) {
  const int file = open_or_create("f");
  put_at(file, bytes);
  MUST(::fsync(file) == 0);
  sync_directory();
  return open_or_create("f", flags);
}

/// Creates an empty file, which survives only if the journal is committed afterwards.
void mark() { open_or_create("mark"); }

std::size_t page_bytes() { return static_cast<std::size_t>(::sysconf(_SC_PAGESIZE)); }

/// Maps two pages of `file`, and writes "new" to its start.
char* map_new(int file) {
  void* const map = ::mmap(nullptr, 2 * page_bytes(), PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
  MUST(map != MAP_FAILED);
  std::string_view("new").copy(static_cast<char*>(map), 3);
  return static_cast<char*>(map);
}

void link_descriptor(int file) {
  const std::string path = "/proc/self/fd/" + std::to_string(file);
  MUST(::linkat(AT_FDCWD, path.c_str(), AT_FDCWD, "f", AT_SYMLINK_FOLLOW) == 0);
}

int unnamed_file() {
  const int file = ::open(".", O_RDWR | O_TMPFILE, S_IRUSR | S_IWUSR);
  put_at(file, "old");
  MUST(::fsync(file) == 0);
  return file;
}

/// The ways to write "new" at the start of "f" and sync it.
struct SyncedPut {
  std::string name{};
  int open_flags = 0;
  bool syncs_names = false;
  void (*put)(int file) = nullptr;
};

int memory_with_new() {
  const int source = ::memfd_create("source", 0);
  put_at(source, "new");
  return source;
}

std::vector<SyncedPut> synced_puts() {
  return {
      {"fsync", 0, true,
       [](int file) {
         put_at(file, "new");
         MUST(::fsync(file) == 0);
       }},
      {"fdatasync", 0, false,
       [](int file) {
         put_at(file, "new");
         MUST(::fdatasync(file) == 0);
       }},
      {"O_DSYNC", O_DSYNC, false, [](int file) { put_at(file, "new"); }},
      {"O_SYNC", O_SYNC, true, [](int file) { put_new(file, 0, -1); }},
      {"RWF_DSYNC", 0, false, [](int file) { put_new(file, RWF_DSYNC); }},
      {"RWF_SYNC", 0, true, [](int file) { put_new(file, RWF_SYNC); }},
      {"O_DSYNC on descriptor 1", O_DSYNC, false,
       [](int file) { MUST(::write(::dup2(file, 1), "new", 3) == 3); }},
      {"sendfile with O_DSYNC", O_DSYNC, false,
       [](int file) { MUST(::sendfile(file, memory_with_new(), nullptr, kBlock) == 3); }},
  };
}

void add_journal_idioms(std::vector<FileIdiom>& all) {
  for (const SyncedPut& way : synced_puts()) {
    all.push_back({"append, " + way.name, "f=new mark=", [way] {
                     const int file = durable_file("", way.open_flags);
                     mark();
                     way.put(file);
                   }});
    all.push_back({"overwrite, " + way.name, "f=new", [way] {
                     const int file = durable_file("old", way.open_flags);
                     mark();
                     way.put(file);
                   }});
    all.push_back(
        {"overwrite after a rename, " + way.name, way.syncs_names ? "g=new" : "f=new", [way] {
           const int file = durable_file("old", way.open_flags);
           MUST(::rename("f", "g") == 0);
           way.put(file);
         }});
    all.push_back({"overwrite of zeros, " + way.name, "f=new_*4093", [way] {
                     const int file = durable_file(std::string(kBlock, '\0'), way.open_flags);
                     mark();
                     way.put(file);
                   }});
    all.push_back({"first write to a reserved block, " + way.name, "f=new_*4093 mark=", [way] {
                     const int file = durable_file("", way.open_flags);
                     MUST(::fallocate(file, 0, 0, kBlock) == 0 && ::fsync(file) == 0);
                     mark();
                     way.put(file);
                   }});
  }
  all.push_back({"overwrite, msync", "f=new", [] {
                   const int file = durable_file("old");
                   mark();
                   MUST(::msync(map_new(file), 3, MS_SYNC) == 0);
                 }});
  all.push_back({"first write to a hole, msync", "f=new mark=", [] {
                   const int file = durable_file("");
                   MUST(::ftruncate(file, 3) == 0 && ::fsync(file) == 0);
                   mark();
                   MUST(::msync(map_new(file), 3, MS_SYNC) == 0);
                 }});
  all.push_back({"truncation, fdatasync", "f=o mark=", [] {
                   const int file = durable_file("old");
                   mark();
                   MUST(::ftruncate(file, 1) == 0 && ::fdatasync(file) == 0);
                 }});
  all.push_back({"new file, fdatasync", "f= mark=", [] {
                   mark();
                   MUST(::fdatasync(open_or_create("f")) == 0);
                 }});
  // Two writes within one tick of the clock leave the same modification time.
  all.push_back({"overwrites in quick succession, fsync", "f=new", [] {
                   const int file = durable_file("old");
                   for (int i = 0; i < 3; ++i) {
                     put_at(file, "old");
                     MUST(::fsync(file) == 0);
                   }
                   mark();
                   put_at(file, "new");
                   MUST(::fsync(file) == 0);
                 }});
  all.push_back({"unchanged file, fsync", "f=old", [] {
                   const int file = durable_file("old");
                   mark();
                   MUST(::fsync(file) == 0);
                 }});
  all.push_back({"unsynced append, sync of the directory", "f=old mark=", [] {
                   put_at(durable_file("old"), "new", 3);
                   mark();
                   sync_directory();
                 }});
  all.push_back({"replacement without a sync of the directory", "f=old g=new", [] {
                   durable_file("old");
                   const int file = open_or_create("g");
                   put_at(file, "new");
                   MUST(::fsync(file) == 0 && ::rename("g", "f") == 0);
                 }});
}

// The writer makes no further call, so only the other thread's call shows that its write is done.
void add_idioms_of_two_threads(std::vector<FileIdiom>& all) {
  const std::vector<std::pair<std::string, FileCalls>> changes{
      {"ftruncate", [] { MUST(::ftruncate(::open("f", O_WRONLY), 0) == 0); }},
      {"truncate", [] { MUST(::truncate("f", 1) == 0); }},
      {"O_TRUNC", [] { open_or_create("f", O_TRUNC); }},
      {"a punched hole",
       [] {
         MUST(::fallocate(::open("f", O_WRONLY), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0,
                          kBlock) == 0);
       }},
      {"an unsynced overwrite", [] { put_at(::open("f", O_WRONLY), "bad"); }},
      {"an unsynced append", [] { put_at(::open("f", O_WRONLY), "bad", 3); }},
  };
  for (const auto& [name, change] : changes) {
    for (const int append : {0, O_APPEND}) {
      all.push_back({(append == 0 ? "O_DSYNC, then " : "O_DSYNC append, then ") + name, "f=new",
                     [append, other = change] {
                       put_new(durable_file("", O_DSYNC | append), 0);
                       std::thread(other).join();
                     }});
    }
    all.push_back({"RWF_DSYNC, then " + name + " by another process", "f=new", [other = change] {
                     put_new(durable_file(""), RWF_DSYNC | RWF_APPEND);
                     MUST(child_succeeds(start_child(".", other)));
                   }});
  }
  all.push_back(
      {"splice with O_DSYNC, then a synced truncation", "f=n", [] {
         const int file = durable_file("", O_DSYNC);
         std::array<int, 2> ends{};
         MUST(::pipe(ends.data()) == 0 && ::write(ends[1], "new", 3) == 3);
         MUST(::splice(ends[0], nullptr, file, nullptr, 3, 0) == 3);
         std::thread([file] { MUST(::ftruncate(file, 1) == 0 && ::fsync(file) == 0); }).join();
       }});
}

void add_refused_syncs(std::vector<FileIdiom>& all) {
  const auto add = [&all](std::string name, std::string durable, int error,
                          int (*sync)(char* map)) {
    all.push_back({std::move(name), std::move(durable), [error, sync] {
                     char* const map = map_new(durable_file("old"));
                     MUST((sync(map) == 0 ? 0 : errno) == error);
                   }});
  };
  add("msync, unaligned", "f=old", EINVAL, [](char* map) { return ::msync(map + 1, 2, MS_SYNC); });
  add("msync, both flags", "f=old", EINVAL,
      [](char* map) { return ::msync(map, 3, MS_SYNC | MS_ASYNC); });
  add("msync, unknown flag", "f=old", EINVAL,
      [](char* map) { return ::msync(map, 3, MS_SYNC | 64); });
  add("msync, no bytes", "f=old", 0, [](char* map) { return ::msync(map, 0, MS_SYNC); });
  add("msync, MS_ASYNC", "f=old", 0, [](char* map) { return ::msync(map, 3, MS_ASYNC); });
  add("msync, past the end of memory", "f=old", ENOMEM,
      [](char* map) { return ::msync(map, 0 - 2 * page_bytes(), MS_SYNC); });
  add("msync, partly unmapped", "f=new", ENOMEM, [](char* map) {
    MUST(::munmap(map + page_bytes(), page_bytes()) == 0);
    return ::msync(map, 2 * page_bytes(), MS_SYNC);
  });
  add("msync, MS_INVALIDATE", "f=new", 0,
      [](char* map) { return ::msync(map, 3, MS_SYNC | MS_INVALIDATE); });
  add("msync, MS_INVALIDATE of locked memory", "f=old", EBUSY, [](char* map) {
    MUST(::mlock(map, 3) == 0);
    return ::msync(map, 3, MS_SYNC | MS_INVALIDATE);
  });
  add("msync, file opened read-only", "f=old", 0, [](char*) {
    return ::msync(::mmap(nullptr, 3, PROT_READ, MAP_SHARED, ::open("f", O_RDONLY), 0), 3, MS_SYNC);
  });
  add("msync, read-only mapping", "f=new", 0, [](char*) {
    return ::msync(::mmap(nullptr, 3, PROT_READ, MAP_SHARED, ::open("f", O_RDWR), 0), 3, MS_SYNC);
  });
  add("fsync, read-only", "f=new", 0, [](char*) { return ::fsync(::open("f", O_RDONLY)); });
  add("fsync, O_PATH", "f=old", EBADF, [](char*) { return ::fsync(::open("f", O_PATH)); });
  add("fdatasync, O_PATH", "f=old", EBADF, [](char*) { return ::fdatasync(::open("f", O_PATH)); });
  add("fsync of the directory, O_PATH", "f=old", EBADF, [](char*) {
    mark();
    return ::fsync(::open(".", O_PATH));
  });
  add("syncfs", "f=new", 0, [](char*) { return ::syncfs(::open("..", O_RDONLY)); });
  add("syncfs, O_PATH", "f=old", EBADF, [](char*) { return ::syncfs(::open(".", O_PATH)); });
  add("syncfs, no descriptor", "f=old", EBADF, [](char*) { return ::syncfs(-1); });
  add("syncfs, another file system", "f=old", 0,
      [](char*) { return ::syncfs(::open("/proc", O_RDONLY)); });
  add("O_DSYNC, read-only", "f=old", EBADF,
      [](char* map) { return static_cast<int>(::write(::open("f", O_RDONLY | O_DSYNC), map, 3)); });
  add("O_DSYNC, no bytes", "f=old", 0,
      [](char* map) { return static_cast<int>(::write(::open("f", O_WRONLY | O_DSYNC), map, 0)); });
  add("O_DSYNC, negative offset", "f=old", EINVAL, [](char* map) {
    return static_cast<int>(::pwrite(::open("f", O_WRONLY | O_DSYNC), map, 3, -1));
  });
}

void add_mapping_idioms(std::vector<FileIdiom>& all) {
  for (const int flag : {MS_SYNC, MS_ASYNC}) {
    const std::string name = flag == MS_SYNC ? "msync " : "no msync ";
    const std::string value = flag == MS_SYNC ? "new" : "old";
    const auto put = [flag](int file) { MUST(::msync(map_new(file), 3, flag) == 0); };
    all.push_back({name + "after link and unlink", "g=" + value, [put] {
                     const int file = durable_file("old");
                     MUST(::link("f", "g") == 0 && ::unlink("f") == 0);
                     sync_directory();
                     put(file);
                   }});
    all.push_back({name + "after O_TMPFILE and linkat", "f=" + value, [put] {
                     const int file = unnamed_file();
                     link_descriptor(file);
                     sync_directory();
                     put(file);
                   }});
    all.push_back({name + "before linkat", flag == MS_SYNC ? "f=new" : "f=", [put] {
                     const int file = ::open(".", O_RDWR | O_TMPFILE, S_IRUSR | S_IWUSR);
                     put_at(file, "old");
                     put(file);
                     link_descriptor(file);
                     sync_directory();
                   }});
    all.push_back({name + "after an unsynced removal", "f=" + value, [put] {
                     const int file = durable_file("old");
                     MUST(::unlink("f") == 0);
                     put(file);
                   }});
    all.push_back({name + "of a name with a line break", "a\nb=" + value, [put] {
                     const int file = durable_file("old");
                     MUST(::rename("f", "a\nb") == 0);
                     sync_directory();
                     put(file);
                   }});
  }
}

void add_idioms_of_whole_blocks(std::vector<FileIdiom>& all) {
  for (const SyncedPut& way : synced_puts()) {
    if (way.name.ends_with("sync")) continue;  // of the whole file
    all.push_back({"beside unsynced writes, " + way.name, "f=newao*4091bo*4096", [way] {
                     const int file = durable_file(std::string(2 * kBlock, 'o'), way.open_flags);
                     put_at(open_or_create("f"), "a", 3);
                     put_at(open_or_create("f"), "bc", kBlock - 1);
                     way.put(file);
                   }});
  }
  all.push_back({"RWF_DSYNC behind unsynced writes", "f=o*4096bo*4094newco*4093", [] {
                   const int file = durable_file(std::string(3 * kBlock, 'o'));
                   put_at(file, "ab", kBlock - 1);
                   put_at(file, "c", 2 * kBlock + 2);
                   put_new(file, RWF_DSYNC, 2 * kBlock - 1);
                 }});
  all.push_back({"RWF_DSYNC in front of an unsynced append", "f=newmore", [] {
                   const int file = durable_file("old");
                   put_at(file, "more", 3);
                   put_new(file, RWF_DSYNC);
                 }});
}

// The model reads only what it has seen change in a file of this size.
constexpr std::size_t kLarge = 1U << 20U;

void add_idioms_of_sizes(std::vector<FileIdiom>& all) {
  for (const std::string links : {"/proc/self/fd/", "/dev/fd/"}) {
    all.push_back({"O_TRUNC through " + links, "f=new", [links] {
                     const int file = durable_file(std::string(kLarge, 'o'));
                     open_or_create((links + std::to_string(file)).c_str(), O_TRUNC);
                     put_at(file, "new");
                     MUST(::fsync(file) == 0);
                   }});
    all.push_back({"creation through " + links, "g=", [links] {
                     const int directory = ::open(".", O_RDONLY);
                     open_or_create((links + std::to_string(directory) + "/g").c_str());
                     sync_directory();
                   }});
  }
  all.push_back({"extension by truncate, sync of the directory", "f=old_*4093", [] {
                   durable_file("old");
                   MUST(::truncate("f", kBlock) == 0);
                   sync_directory();
                 }});
  all.push_back({"unsynced append that fills a reserved range", "f= mark=", [] {
                   const int file = durable_file("");
                   MUST(::fallocate(file, FALLOC_FL_KEEP_SIZE, 0, 3) == 0);
                   put_at(file, "new");
                   mark();
                   sync_directory();
                 }});
  all.push_back({"hole in a large file, fsync", "f=_*4096o*1044480", [] {
                   const int file = durable_file(std::string(kLarge, 'o'));
                   MUST(::fallocate(file, FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, 0, kBlock) ==
                        0);
                   MUST(::fsync(file) == 0);
                 }});
  all.push_back({"sendfile from a device, fsync", "f=_*2097152", [] {
                   const int file = durable_file(std::string(2 * kLarge, 'o'));
                   const ssize_t sent =
                       ::sendfile(file, ::open("/dev/zero", O_RDONLY), nullptr, 2 * kLarge);
                   if (std::cmp_less(sent, 2 * kLarge))
                     put_at(file, std::string(2 * kLarge, '\0'));  // an older Linux
                   MUST(::fsync(file) == 0);
                 }});
  for (const bool goes_on : {false, true}) {
    all.push_back(
        {goes_on ? "truncation of a removed file, and more" : "truncation of a removed file",
         "f=old", [goes_on] {
           const int file = durable_file("old");
           MUST(::unlink("f") == 0 && ::ftruncate(file, 0) == 0);
           if (goes_on) put_at(file, "x");
         }});
  }
}

void add_idioms_of_other_calls(std::vector<FileIdiom>& all) {
  for (const bool is_before : {true, false}) {
    all.push_back({is_before ? "write, syncfs, linkat" : "syncfs, write, linkat",
                   is_before ? "f=new" : "f=", [is_before] {
                     const int file = ::open(".", O_RDWR | O_TMPFILE, S_IRUSR | S_IWUSR);
                     if (is_before) put_at(file, "new");
                     MUST(::syncfs(file) == 0);
                     put_at(file, "lost", is_before ? 3 : 0);
                     link_descriptor(file);
                     sync_directory();
                   }});
  }
  all.push_back({"named pipes", "kept|", [] {
                   MUST(::mkfifo("kept", S_IRWXU) == 0);
                   sync_directory();
                   MUST(::mkfifo("lost", S_IRWXU) == 0);
                 }});
  for (const bool syncs : {true, false}) {
    all.push_back({syncs ? "RENAME_EXCHANGE, sync of the directory" : "RENAME_EXCHANGE",
                   syncs ? "f=new g=old" : "f=old g=new", [syncs] {
                     put_at(open_or_create("g", O_SYNC), "new");
                     durable_file("old");
                     MUST(::renameat2(AT_FDCWD, "f", AT_FDCWD, "g", RENAME_EXCHANGE) == 0);
                     if (syncs) sync_directory();
                   }});
  }
  all.push_back({"sync_file_range", "f=old", [] {
                   const int file = durable_file("old");
                   put_at(file, "new");
                   MUST(::sync_file_range(file, 0, 0,
                                          SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER) == 0);
                 }});
  all.push_back({"F_SETFL, which ignores O_SYNC", "f=old", [] {
                   const int file = durable_file("old");
                   MUST(::fcntl(file, F_SETFL, O_SYNC) == 0);
                   put_at(file, "new");
                 }});
  all.push_back({"F_SETFL with O_APPEND, pwrite", "f=o*4096new", [] {
                   const int file = durable_file(std::string(kBlock, 'o'), O_DSYNC);
                   MUST(::fcntl(file, F_SETFL, O_APPEND) == 0);
                   put_at(file, "new");
                 }});
  all.push_back({"unknown calls that change nothing", "f=new", [] {
                   constexpr int kNoFlag = 1 << 30;
                   const int file = durable_file("old");
                   std::string bytes = "more";
                   const iovec whole{bytes.data(), bytes.size()};
                   MUST(::pwritev2(file, &whole, 1, 0, kNoFlag) < 0);
                   MUST(::fallocate(file, kNoFlag, 0, kBlock) < 0);
                   MUST(::ioctl(file, _IO('f', 250)) < 0 && ::ioctl(file, FICLONE, -1) < 0);
                   put_at(file, "new");
                   MUST(::fsync(file) == 0);
                 }});
}

}  // namespace

std::vector<FileIdiom> shifting_idioms() {
  const auto shift = [](int mode) {
    const int file = durable_file(std::string(kBlock, 'a') + "bb");
    MUST(::fallocate(file, mode, 0, kBlock) == 0);
    return file;
  };
  const ScratchFolder probe;
  if (!child_succeeds(start_child(probe / ".", [&] { shift(FALLOC_FL_INSERT_RANGE); }))) return {};
  std::vector<FileIdiom> all;
  for (const auto& [name, mode, shifted] :
       {std::tuple("collapse", FALLOC_FL_COLLAPSE_RANGE, "f=bb"),
        std::tuple("insertion", FALLOC_FL_INSERT_RANGE, "f=_*4096a*4096bb")}) {
    const auto call = [shift, how = mode] { return shift(how); };
    all.push_back({name, "f=a*4096bb", call});
    all.push_back(
        {name + std::string(", fdatasync"), shifted, [call] { MUST(::fdatasync(call()) == 0); }});
    all.push_back({name + std::string(", sync of the directory"), shifted, [call] {
                     put_at(call(), "lost", 3 * kBlock);
                     sync_directory();
                   }});
  }
  all.push_back({"collapse, RWF_DSYNC", "f=bb_*4094new",
                 [shift] { put_new(shift(FALLOC_FL_COLLAPSE_RANGE), RWF_DSYNC, kBlock); }});
  return all;
}

std::vector<FileIdiom> file_idioms() {
  std::vector<FileIdiom> all;
  add_journal_idioms(all);
  add_idioms_of_two_threads(all);
  add_refused_syncs(all);
  add_mapping_idioms(all);
  add_idioms_of_whole_blocks(all);
  add_idioms_of_sizes(all);
  add_idioms_of_other_calls(all);
  return all;
}

}  // namespace causalcheck
