#include "adapters/stores/lmdb/lmdb_environment.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>

namespace causalcheck {
namespace {

// What a run may hold: thousands of the largest payloads. It is address space; the file takes no
// more room on the disk than is used.
constexpr std::size_t kMapBytes = std::size_t{4} << 30U;
// Threads that read at the same moment. LMDB has room for 126, which is less than clients may be.
constexpr unsigned int kReaders = 1024;
constexpr mdb_mode_t kFileMode = 0600;
constexpr mode_t kFolderMode = 0700;

std::string complaint(int code) { return fmt::format("lmdb: {}", mdb_strerror(code)); }

/// Opens the one database of an environment.
int open_database(MDB_env* env, MDB_dbi& dbi) {
  MDB_txn* txn = nullptr;
  int code = mdb_txn_begin(env, nullptr, 0, &txn);
  if (code != MDB_SUCCESS) return code;
  code = mdb_dbi_open(txn, nullptr, 0, &dbi);
  if (code == MDB_SUCCESS) return mdb_txn_commit(txn);
  mdb_txn_abort(txn);
  return code;
}

}  // namespace

MDB_val lmdb_value(std::string_view bytes) {
  return {bytes.size(), const_cast<char*>(bytes.data())};  // LMDB only reads it
}

std::string_view lmdb_bytes(const MDB_val& value) {
  return {static_cast<const char*>(value.mv_data), value.mv_size};
}

Error lmdb_read_error(int code) {
  const bool damaged = code == MDB_CORRUPTED || code == MDB_PAGE_NOTFOUND || code == MDB_INVALID ||
                       code == MDB_PANIC;
  return Error(damaged ? ErrorCode::kUndecodable : ErrorCode::kConnectionLost, complaint(code));
}

Error lmdb_refused(int code) { return Error(ErrorCode::kRejected, complaint(code)); }

Result<void> LmdbTransaction::commit() {
  const int code = mdb_txn_commit(std::exchange(txn_, nullptr));
  if (code == MDB_SUCCESS) return {};
  return Error(ErrorCode::kConnectionLost, complaint(code));
}

Result<std::unique_ptr<LmdbEnvironment>> LmdbEnvironment::open(const std::string& folder,
                                                               std::size_t index) {
  constexpr unsigned int kFlags[] = {0, MDB_NOMETASYNC, MDB_NOSYNC, MDB_WRITEMAP | MDB_MAPASYNC};
  const auto failed = [&](std::string_view why) {
    return Error(ErrorCode::kUnavailable, fmt::format("lmdb: cannot open {}: {}", folder, why));
  };
  if (::mkdir(folder.c_str(), kFolderMode) != 0 && errno != EEXIST) {
    return failed(mdb_strerror(errno));
  }
  // An environment that is opened twice in one process loses its locks, and LMDB does not notice.
  const int hold = ::open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (hold < 0) return failed(mdb_strerror(errno));
  if (::flock(hold, LOCK_EX | LOCK_NB) != 0) {
    ::close(hold);
    return failed("another backend of ours uses it, or another process");
  }
  MDB_env* env = nullptr;
  MDB_dbi dbi = 0;
  int code = mdb_env_create(&env);
  if (code == MDB_SUCCESS) code = mdb_env_set_mapsize(env, kMapBytes);
  if (code == MDB_SUCCESS) code = mdb_env_set_maxreaders(env, kReaders);
  // Without MDB_NOTLS a thread would have one reader only, whichever fiber it is in.
  if (code == MDB_SUCCESS) {
    code = mdb_env_open(env, folder.c_str(), kFlags[index] | MDB_NOTLS, kFileMode);
  }
  if (code == MDB_SUCCESS) code = open_database(env, dbi);
  if (code != MDB_SUCCESS) {
    if (env != nullptr) mdb_env_close(env);
    ::close(hold);
    return failed(mdb_strerror(code));
  }
  return std::unique_ptr<LmdbEnvironment>(new LmdbEnvironment(env, dbi, hold));
}

LmdbEnvironment::~LmdbEnvironment() {
  mdb_env_close(env_);
  ::close(folder_);
}

Result<std::optional<std::string>> LmdbEnvironment::look_up(MDB_txn* txn,
                                                            std::string_view key) const {
  MDB_val wanted = lmdb_value(key);
  MDB_val found{};
  const int code = mdb_get(txn, dbi_, &wanted, &found);
  if (code == MDB_NOTFOUND) return std::optional<std::string>();
  if (code != MDB_SUCCESS) return lmdb_read_error(code);
  return std::optional<std::string>(lmdb_bytes(found));
}

Result<void> LmdbEnvironment::remove(std::string_view first, std::string_view last) const {
  LmdbTransaction txn(env_, 0);
  if (txn.code() != MDB_SUCCESS) return lmdb_refused(txn.code());
  {
    LmdbCursor cursor(txn.get(), dbi_);
    if (cursor.code() != MDB_SUCCESS) return lmdb_refused(cursor.code());
    MDB_val key = lmdb_value(first);
    MDB_val value{};
    int code = cursor.move(MDB_SET_RANGE, key, value);
    while (code == MDB_SUCCESS && lmdb_bytes(key) < last) {
      code = cursor.erase();
      // What came behind has moved up to here.
      if (code == MDB_SUCCESS) code = cursor.move(MDB_GET_CURRENT, key, value);
    }
    // At the end there is nothing to stand on: LMDB answers EINVAL there.
    if (code != MDB_SUCCESS && code != MDB_NOTFOUND && code != EINVAL) return lmdb_refused(code);
  }
  return txn.commit();
}

}  // namespace causalcheck
