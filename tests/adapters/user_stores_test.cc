// Stores that were there before: whatever we run on them, and however that ends, they stay as they
// are, and nothing of ours is left beside them.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <leveldb/comparator.h>
#include <leveldb/db.h>
#include <lmdb.h>
#include <rocksdb/comparator.h>
#include <rocksdb/db.h>
#include <rocksdb/slice_transform.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/options_util.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "adapters/adapters.h"
#include "adapters/stores/rocksdb/rocksdb_open.h"
#include "tests/program.h"
#include "tests/scratch_folder.h"
#include "tests/started_program.h"

namespace causalcheck {
namespace {

namespace fs = std::filesystem;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr std::string_view kOurs = "causalcheck-";

/// What the user has there: everything about each file but its times.
using Files = std::map<std::string, std::string>;

bool is_ours(const fs::path& path) { return path.filename().string().starts_with(kOurs); }

Files files_in(const fs::path& folder) {
  Files found;
  for (fs::recursive_directory_iterator at(folder), end; at != end; ++at) {
    if (is_ours(at->path())) {
      at.disable_recursion_pending();
      continue;
    }
    struct stat status {};
    EXPECT_EQ(::lstat(at->path().c_str(), &status), 0) << at->path();
    std::string& file = found[fs::relative(at->path(), folder).string()];
    file = std::to_string(status.st_mode) + " " + std::to_string(status.st_ino) + " ";
    if (!at->is_regular_file()) continue;
    std::ifstream bytes(at->path(), std::ios::binary);
    file.append(std::istreambuf_iterator<char>(bytes), {});
  }
  return found;
}

/// Our folders in `folder`.
std::vector<std::string> ours_in(const fs::path& folder) {
  std::vector<std::string> found;
  for (const auto& entry : fs::directory_iterator(folder)) {
    if (entry.is_directory() && is_ours(entry.path())) found.push_back(entry.path().string());
  }
  return found;
}

void expect_ok(const rocksdb::Status& status) { ASSERT_TRUE(status.ok()) << status.ToString(); }

rocksdb::Options tuned() {
  rocksdb::Options options;
  options.create_if_missing = true;
  options.create_missing_column_families = true;
  options.max_open_files = 77;
  options.write_buffer_size = 123 << 20;
  options.keep_log_file_num = 1000;
  options.prefix_extractor.reset(rocksdb::NewFixedPrefixTransform(4));
  return options;
}

// Two column families, one of them in the opposite order, and a log for each time it was opened.
void fill_rocksdb(const std::string& path) {
  for (int time = 0; time < 4; ++time) {
    rocksdb::ColumnFamilyOptions other(tuned());
    other.comparator = rocksdb::ReverseBytewiseComparator();
    std::vector<rocksdb::ColumnFamilyHandle*> families;
    std::unique_ptr<rocksdb::DB> db;
    const std::vector<rocksdb::ColumnFamilyDescriptor> wanted{{"default", tuned()},
                                                              {"other", other}};
    expect_ok(open_rocksdb_into(db, tuned(), path, wanted, &families));
    expect_ok(db->Put({}, families[0], "key" + std::to_string(time), "value"));
    expect_ok(db->Put({}, families[1], "key" + std::to_string(time), "value"));
    for (rocksdb::ColumnFamilyHandle* family : families) {
      expect_ok(db->DestroyColumnFamilyHandle(family));
    }
  }
}

/// An order that only their program knows.
template <class Comparator, class Slice>
class Backwards final : public Comparator {
 public:
  int Compare(const Slice& a, const Slice& b) const override { return b.compare(a); }
  const char* Name() const override { return "theirs.Backwards"; }
  void FindShortestSeparator(std::string*, const Slice&) const override {}
  void FindShortSuccessor(std::string*) const override {}
};

// What grows too old is dropped: a store in which nobody else may write.
void fill_rocksdb_fifo(const std::string& path) {
  const Backwards<rocksdb::Comparator, rocksdb::Slice> backwards;
  rocksdb::Options options = tuned();
  options.comparator = &backwards;
  options.max_open_files = -1;  // as RocksDB wants it
  options.compaction_style = rocksdb::kCompactionStyleFIFO;
  options.compaction_options_fifo.max_table_files_size = 1;
  options.num_levels = 1;
  std::unique_ptr<rocksdb::DB> db;
  expect_ok(open_rocksdb_into(db, options, path));
  expect_ok(db->Put({}, "key", "value"));
}

void fill_leveldb(const std::string& path) {
  const Backwards<leveldb::Comparator, leveldb::Slice> backwards;
  leveldb::Options options;
  options.create_if_missing = true;
  options.comparator = &backwards;
  options.compression = leveldb::kNoCompression;
  options.block_size = 1024;
  for (int time = 0; time < 2; ++time) {
    leveldb::DB* db = nullptr;
    ASSERT_TRUE(leveldb::DB::Open(options, path, &db).ok());
    ASSERT_TRUE(db->Put({}, "key" + std::to_string(time), "value").ok());
    delete db;
  }
}

// A map that is all but full, and databases that have names.
void fill_lmdb(const std::string& path) {
  fs::create_directory(path);
  MDB_env* env = nullptr;
  ASSERT_EQ(mdb_env_create(&env), 0);
  ASSERT_EQ(mdb_env_set_mapsize(env, 1 << 20), 0);
  ASSERT_EQ(mdb_env_set_maxdbs(env, 3), 0);
  ASSERT_EQ(mdb_env_open(env, path.c_str(), 0, 0640), 0);
  for (const char* name : {"one", "two", "three"}) {
    MDB_txn* txn = nullptr;
    ASSERT_EQ(mdb_txn_begin(env, nullptr, 0, &txn), 0);
    MDB_dbi dbi = 0;
    ASSERT_EQ(mdb_dbi_open(txn, name, MDB_CREATE | MDB_REVERSEKEY, &dbi), 0);
    std::string bytes(250'000, 'x');
    MDB_val key{3, bytes.data()};
    MDB_val value{bytes.size(), bytes.data()};
    ASSERT_EQ(mdb_put(txn, dbi, &key, &value, 0), 0);
    ASSERT_EQ(mdb_txn_commit(txn), 0);
  }
  mdb_env_close(env);
}

void run_sql(sqlite3* db, const std::string& sql) {
  ASSERT_EQ(sqlite3_exec(db, sql.c_str(), nullptr, nullptr, nullptr), SQLITE_OK)
      << sql << ": " << sqlite3_errmsg(db);
}

void fill_sqlite(const std::string& path, const std::string& journal) {
  sqlite3* db = nullptr;
  ASSERT_EQ(sqlite3_open(path.c_str(), &db), SQLITE_OK);
  run_sql(db, "PRAGMA page_size=8192; PRAGMA auto_vacuum=2; PRAGMA encoding='UTF-16le'");
  run_sql(db, "PRAGMA journal_mode=" + journal + "; PRAGMA user_version=7");
  run_sql(db, "CREATE TABLE theirs (id INTEGER PRIMARY KEY AUTOINCREMENT, a)");
  run_sql(db, "INSERT INTO theirs (a) VALUES (1), (2); DELETE FROM theirs");
  sqlite3_close(db);
}

void fill_sqlite_delete(const std::string& path) { fill_sqlite(path, "delete"); }

// A write-ahead log that whoever opens the file next would play back and remove.
void fill_sqlite_wal(const std::string& path) {
  const std::string live = path + "-live";
  fill_sqlite(live, "wal");
  sqlite3* db = nullptr;
  ASSERT_EQ(sqlite3_open(live.c_str(), &db), SQLITE_OK);
  run_sql(db, "INSERT INTO theirs (a) VALUES (3)");
  fs::copy_file(live, path);
  fs::copy_file(live + "-wal", path + "-wal");
  sqlite3_close(db);
}

void fill_folder(const std::string& path) {
  fs::create_directories(path + "/run/x/log");
  std::ofstream(path + "/run/x/log/00000000000000000000") << "theirs";
  std::ofstream(path + "/.tmp-1-1") << "theirs";
  fs::permissions(path + "/.tmp-1-1", fs::perms::owner_read);
}

struct Kind {
  std::string label{};
  std::string backend{};
  void (*fill)(const std::string& path) = nullptr;
};

void PrintTo(const Kind& kind, std::ostream* out) { *out << kind.label; }

/// A store of the user's at `home_ / "store"`, and the program.
class UserStore : public testing::TestWithParam<Kind> {
 protected:
  /// In memory, where there is such a place: what is synced is not the matter here.
  static void SetUpTestSuite() {
    if (::access("/dev/shm", W_OK) == 0) ::setenv("TMPDIR", "/dev/shm", 0);
  }
  UserStore() {
    GetParam().fill(home_ / "store");
    before_ = files_in(home_.path());
  }
  [[nodiscard]] std::string spec(const std::string& settings = "") const {
    return GetParam().backend + ":" + (home_ / "store") + settings;
  }
  [[nodiscard]] std::string command(const std::string& arguments) const {
    return "cd '" + out_.path() + "' && TMPDIR='" + out_.path() +
           "' exec '" CAUSALCHECK_PROGRAM "' " + arguments;
  }
  void expect_holds(const std::string& arguments) const {
    const Ran ran = run_in_shell(command(arguments) + " 2>&1");
    EXPECT_EQ(ran.exit_code, 0) << arguments << "\n" << ran.output;
  }
  void expect_untouched() const {
    const Files now = files_in(home_.path());
    for (const auto& [name, file] : before_) {
      EXPECT_TRUE(now.contains(name)) << name << " is gone";
      EXPECT_TRUE(!now.contains(name) || now.at(name) == file) << name << " is another one";
    }
    for (const auto& [name, file] : now) EXPECT_TRUE(before_.contains(name)) << name << " is new";
  }
  /// Where what we make for an address lies: in the folder, or beside the file.
  [[nodiscard]] fs::path place() const {
    return fs::is_directory(home_ / "store") ? home_ / "store" : home_.path();
  }

  const ScratchFolder home_{};
  const ScratchFolder out_{};
  Files before_{};
};

TEST_P(UserStore, IsLeftAsItWasByEveryCommand) {
  expect_holds("fuzz '" + spec() + "' --seed 1 --runs 4 --events 30 --jobs 2");
  expect_holds("fuzz '" + spec("?keeps=latest") + "' --seed 1 --runs 4 --events 30 --jobs 2");
  expect_holds("fuzz '" + spec("?process=child") + "' --faults crash --seed 1 --runs 2");
  expect_holds("doctor '" + spec() + "' --check payloads");
  expect_untouched();
  EXPECT_THAT(ours_in(place()), IsEmpty());
  EXPECT_THAT(ours_in(out_.path()), IsEmpty());
}

TEST_P(UserStore, IsLeftAsItWasByAKilledProgramAndTheNextOneCleansUp) {
  for (const std::string settings : {"", "?process=child"}) {
    StartedProgram killed(command("fuzz '" + spec(settings) + "' --time 1h > log 2>&1"));
    EXPECT_TRUE(killed.comes_to([&] {
      const auto ours = ours_in(place());
      return !ours.empty() && fs::exists(ours[0] + "/causalcheck-store");
    })) << out_.read("log");
    killed.kill();
    EXPECT_EQ(ours_in(place()).size(), 1U);
    expect_untouched();
    expect_holds("fuzz '" + spec() + "' --seed 1 --runs 1");
    EXPECT_THAT(ours_in(place()), IsEmpty());
    expect_untouched();
  }
}

TEST_P(UserStore, TakesTwoProgramsAtOnce) {
  StartedProgram first(command("fuzz '" + spec() + "' --time 1h --small-first no > log 2>&1"));
  // Until its runs are under way, it makes and removes other stores.
  ASSERT_TRUE(first.comes_to([&] {
    return !ours_in(place()).empty() && out_.read("log").find(" events/s") != std::string::npos;
  })) << out_.read("log");
  const std::vector<std::string> of_first = ours_in(place());
  expect_holds("fuzz '" + spec() + "' --seed 1 --runs 2");
  EXPECT_EQ(ours_in(place()), of_first);
  EXPECT_TRUE(first.runs()) << out_.read("log");
  expect_untouched();
}

INSTANTIATE_TEST_SUITE_P(Stores, UserStore,
                         testing::Values(Kind{"RocksDb", "rocksdb", &fill_rocksdb},
                                         Kind{"RocksDbFifo", "rocksdb", &fill_rocksdb_fifo},
                                         Kind{"LevelDb", "leveldb", &fill_leveldb},
                                         Kind{"Lmdb", "lmdb", &fill_lmdb},
                                         Kind{"SqliteDelete", "sqlite", &fill_sqlite_delete},
                                         Kind{"SqliteWal", "sqlite", &fill_sqlite_wal},
                                         Kind{"Folder", "fs", &fill_folder}),
                         [](const auto& kind) { return kind.param.label; });

/// The store that `spec` makes in `place`.
std::string made_in(const std::string& place) {
  const std::vector<std::string> ours = ours_in(place);
  return ours.size() == 1 ? ours[0] + "/causalcheck-store" : "not one store";
}

TEST(OurStore, HasTheOptionsOfTheRocksDbThatIsNamed) {
  const ScratchFolder home;
  fill_rocksdb(home.path());
  const auto backend = make_backend("rocksdb:" + home.path()).value();
  rocksdb::DBOptions options;
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  expect_ok(rocksdb::LoadLatestOptions({}, made_in(home.path()), &options, &families));
  EXPECT_EQ(options.max_open_files, 77);
  ASSERT_EQ(families.size(), 1U);
  EXPECT_EQ(families[0].options.write_buffer_size, 123U << 20U);
}

std::string pragma(const std::string& file, const std::string& name) {
  sqlite3* db = nullptr;
  sqlite3_stmt* ask = nullptr;
  EXPECT_EQ(sqlite3_open(file.c_str(), &db), SQLITE_OK);
  EXPECT_EQ(sqlite3_prepare_v2(db, ("PRAGMA " + name).c_str(), -1, &ask, nullptr), SQLITE_OK);
  EXPECT_EQ(sqlite3_step(ask), SQLITE_ROW);
  std::string answer = reinterpret_cast<const char*>(sqlite3_column_text(ask, 0));
  sqlite3_finalize(ask);
  sqlite3_close(db);
  return answer;
}

TEST(OurStore, HasTheFormatOfTheSqliteFileThatIsNamed) {
  for (const std::string journal : {"delete", "wal"}) {
    const ScratchFolder home;
    fill_sqlite(home / "a?b#%.db", journal);
    const auto backend = make_backend("sqlite:" + (home / "a?b#%.db") + "?reads=feed").value();
    const std::string ours = made_in(home.path());
    EXPECT_EQ(pragma(ours, "journal_mode"), journal);
    EXPECT_EQ(pragma(ours, "page_size"), "8192");
    EXPECT_EQ(pragma(ours, "auto_vacuum"), "2");
    EXPECT_EQ(pragma(ours, "encoding"), "UTF-16le");
  }
}

TEST(OurStore, LiesWhereARelativeAddressLeads) {
  const ScratchFolder home;
  const fs::path before = fs::current_path();
  fs::current_path(home.path());
  for (const std::string address : {"sqlite:new.db", "sqlite:./new.db", "leveldb:.", "fs:."}) {
    const auto backend = make_backend(address).value();
    EXPECT_TRUE(fs::exists(made_in(home.path()))) << address;
  }
  fs::current_path(before);
}

TEST(OurStore, HasTheJournalThatIsAskedForAndTheirsKeepsItsOwn) {
  const ScratchFolder home;
  fill_sqlite(home / "my.db", "delete");
  const auto backend = make_backend("sqlite:" + (home / "my.db") + "?journal=wal").value();
  EXPECT_EQ(pragma(made_in(home.path()), "journal_mode"), "wal");
  EXPECT_EQ(pragma(home / "my.db", "journal_mode"), "delete");
}

}  // namespace
}  // namespace causalcheck
