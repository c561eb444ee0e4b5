// The times of files.
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/stat.h>
#include <utime.h>

#include <cstdio>

#include "tests/virtual_time/probes.h"

namespace probes {
namespace {

struct stat StatusOf(const std::string& path) {
  struct stat status {};
  lstat(path.c_str(), &status);
  return status;
}

// The times of files come from the coarse clock.
void AwaitTimeAfter(long time) {
  while (Now(CLOCK_REALTIME_COARSE) <= time) Nap();
}

// Prints which times of `path` the call moves.
void Moves(const std::string& label, const std::string& path, const Call& call) {
  const struct stat before = StatusOf(path);
  AwaitTimeAfter(Ns(before.st_ctim));
  Ok(label, call());
  const struct stat after = StatusOf(path);
  Fact("modified", Ns(after.st_mtim) > Ns(before.st_mtim));
  Fact("changed", Ns(after.st_ctim) > Ns(before.st_ctim));
  Fact("not in the future", Ns(after.st_ctim) <= Now(CLOCK_REALTIME));
}

PROBE(times_of_a_file) {
  const int fd = OpenScratch("file"), source = OpenScratch("source");
  const std::string path = Scratch("file"), other = Scratch("other");
  Put(source, "abc");
  const auto moves = [&](const std::string& label, const Call& call) { Moves(label, path, call); };
  moves("write", [&] { return Put(fd); });
  moves("write of nothing", [&] { return Put(fd, ""); });
  moves("read", [&] { return Get(open(path.c_str(), O_RDONLY)); });
  moves("write without the right", [&] { return Put(open(path.c_str(), O_RDONLY)); });
  moves("pwrite", [&] { return pwrite(fd, "x", 1, 5); });
  moves("ftruncate", [&] { return ftruncate(fd, 2); });
  moves("O_TRUNC", [&] { return open(path.c_str(), O_WRONLY | O_TRUNC); });
  moves("O_CREAT", [&] { return OpenScratch("file"); });
  moves("truncate", [&] { return truncate(path.c_str(), 9); });
  moves("creat", [&] { return syscall(SYS_creat, path.c_str(), 0600); });
  moves("fallocate", [&] { return fallocate(fd, 0, 0, 4096); });
  off_t offset = 0;
  moves("sendfile", [&] { return sendfile(fd, source, &offset, 1); });
  moves("copy_file_range", [&] { return copy_file_range(source, &offset, fd, nullptr, 1, 0); });
  const Pair pipe = Pipe();
  Put(pipe.out);
  moves("splice", [&] { return splice(pipe.in, nullptr, fd, nullptr, 1, 0); });
  moves("chmod", [&] { return chmod(path.c_str(), 0640); });
  moves("fchown", [&] { return fchown(fd, getuid(), getgid()); });
  moves("link", [&] { return link(path.c_str(), other.c_str()); });
  moves("link again", [&] { return link(path.c_str(), other.c_str()); });
  moves("unlink", [&] { return unlink(other.c_str()); });
  auto* const page = static_cast<char*>(mmap(nullptr, 4096, PROT_WRITE, MAP_SHARED, fd, 0));
  moves("a mapping", [&] { return *page = 1, munmap(page, 4096); });
  moves("nothing", [] { return 0; });
}

PROBE(times_of_a_directory) {
  const std::string folder = Scratch("folder");
  mkdir(folder.c_str(), 0700);
  const int at = open(folder.c_str(), O_DIRECTORY);
  const auto moves = [&](const std::string& label, const Call& call) {
    Moves(label, folder, call);
  };
  moves("create", [&] { return openat(at, "a", O_CREAT | O_WRONLY, 0600); });
  moves("write in it", [&] { return Put(OpenScratch("folder/a")); });
  moves("rename", [&] { return renameat(at, "a", at, "b"); });
  moves("rename out", [&] { return rename((folder + "/b").c_str(), Scratch("b").c_str()); });
  moves("rename in", [&] { return renameat(AT_FDCWD, Scratch("b").c_str(), at, "b"); });
  moves("symlink", [&] { return symlinkat("b", at, "c"); });
  moves("unlink", [&] { return unlinkat(at, "c", 0); });
  moves("unlink again", [&] { return unlinkat(at, "c", 0); });
  moves("mkfifo", [&] { return mkfifoat(at, "pipe", 0600); });
  Say("fchdir", fchdir(at));
  moves("mkdir", [] { return mkdir("d/", 0700); });
  moves("rmdir", [] { return rmdir("d"); });
}

PROBE(a_file_dates_from_its_making) {
  const long before = Now(CLOCK_REALTIME_COARSE);
  OpenScratch("empty");
  mkdir(Scratch("folder").c_str(), 0700);
  const long after = Now(CLOCK_REALTIME);
  AwaitTimeAfter(after);
  for (const char* name : {"empty", "folder"}) {
    struct statx whole {};
    Say(name, syscall(SYS_statx, AT_FDCWD, Scratch(name).c_str(), 0, STATX_ALL, &whole));
    const struct stat status = StatusOf(Scratch(name));
    const long modified = Ns(timespec{whole.stx_mtime.tv_sec, whole.stx_mtime.tv_nsec});
    Fact("made then", before <= modified && modified <= after);
    Fact("as stat has it", modified == Ns(status.st_mtim) && whole.stx_ino == status.st_ino);
  }
}

PROBE(chosen_times) {
  const int fd = OpenScratch("file");
  const std::string path = Scratch("file"), link = Scratch("link");
  const auto show = [&](const std::string& label, long result) {
    Say(label, result);
    Say("accessed", Ns(StatusOf(path).st_atim));
    Say("modified", Ns(StatusOf(path).st_mtim));
  };
  timespec times[] = {{1000, 1}, {2000, 2}};
  show("futimens", futimens(fd, times));
  times[0].tv_sec = 3000;
  times[1].tv_nsec = UTIME_OMIT;
  show("only the access", utimensat(AT_FDCWD, path.c_str(), times, 0));
  const timeval micro[] = {{4000, 4}, {5000, 5}};
  show("utimes", syscall(SYS_utimes, path.c_str(), micro));
  const utimbuf seconds{6000, 7000};
  show("utime", syscall(SYS_utime, path.c_str(), &seconds));
  Say("symlink", symlink("file", link.c_str()));
  show("of a link", lutimes(link.c_str(), micro));
  times[1].tv_nsec = -5;
  show("bad time", futimens(fd, times));
}

PROBE(virtual_times_and_chance) {
  mkdir(Scratch("folder").c_str(), 0700);
  Put(OpenScratch("file"));
  for (const char* name : {"file", "folder"}) {
    struct statx whole {};
    statx(AT_FDCWD, Scratch(name).c_str(), 0, STATX_ALL, &whole);
    for (const auto& time : {whole.stx_atime, whole.stx_mtime, whole.stx_ctime, whole.stx_btime}) {
      Say("second", time.tv_sec);
      Say("nanos", time.tv_nsec);
    }
  }
  unsigned bytes = 0;
  Say("pread", pread(open("/dev/urandom", O_RDONLY), &bytes, sizeof bytes, 0));
  Say("bytes", bytes);
}

}  // namespace
}  // namespace probes
