#include "tests/folder/file_idioms.h"

#include <fcntl.h>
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
#include <utility>

// The calls run in a child process, which reports through its exit code.
#define MUST(condition) must((condition), #condition)

namespace causalcheck {
namespace {

constexpr std::size_t kBlock = 4096;

void must(bool holds, const char* condition) {
  if (holds) return;
  std::perror(condition);
  ::_exit(1);
}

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

}  // namespace

std::vector<FileIdiom> file_idioms() {
  std::vector<FileIdiom> all;
  add_journal_idioms(all);
  add_idioms_of_two_threads(all);
  add_refused_syncs(all);
  add_mapping_idioms(all);
  return all;
}

}  // namespace causalcheck

#undef MUST
