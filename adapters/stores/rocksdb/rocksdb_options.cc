#include "adapters/stores/rocksdb/rocksdb_options.h"

#include <fmt/format.h>
#include <rocksdb/convenience.h>
#include <rocksdb/db.h>
#include <rocksdb/table.h>
#include <rocksdb/utilities/options_util.h>

#include <memory>
#include <vector>

#include "adapters/stores/rocksdb/rocksdb_open.h"

namespace causalcheck {
namespace {

/// The options that the database in `folder` was last opened with, of its default column family;
/// RocksDB's own where there is none. A database is opened with the options that it is given, and
/// they replace those that it had.
Result<rocksdb::Options> options_of(const std::string& folder) {
  rocksdb::ConfigOptions lenient;
  lenient.ignore_unknown_options = true;  // of a newer RocksDB
  rocksdb::DBOptions options;
  std::vector<rocksdb::ColumnFamilyDescriptor> families;
  const rocksdb::Status status = rocksdb::LoadLatestOptions(lenient, folder, &options, &families);
  if (status.ok()) return rocksdb::Options(options, families.at(0).options);
  if (status.IsNotFound() || status.IsPathNotFound()) return rocksdb::Options();
  return Error(ErrorCode::kUnavailable,
               fmt::format("rocksdb: cannot read the options of {}: {}; leave the address out for "
                           "a database with RocksDB's own",
                           folder, status.ToString()));
}

/// Makes of the options of a user's database those of one of ours.
void make_ours(rocksdb::Options& options) {
  // Its files are where it is.
  options.db_paths.clear();
  options.cf_paths.clear();
  options.wal_dir.clear();
  options.db_log_dir.clear();
  options.create_if_missing = true;
  options.error_if_exists = false;
  // A log is read in the order of its keys' bytes, and nothing in it goes by itself.
  options.comparator = rocksdb::BytewiseComparator();
  options.merge_operator.reset();
  options.compaction_filter = nullptr;
  options.compaction_filter_factory.reset();
  if (options.compaction_style == rocksdb::kCompactionStyleFIFO) {
    options.compaction_style = rocksdb::kCompactionStyleLevel;
  }
  const char* const ordered = rocksdb::TableFactory::kBlockBasedTableName();
  if (!options.table_factory->IsInstanceOf(ordered)) {
    options.table_factory.reset(rocksdb::NewBlockBasedTableFactory());
  }
}

}  // namespace

rocksdb::WriteOptions write_options_of(RocksDbWrite write) {
  rocksdb::WriteOptions options;
  options.sync = write == RocksDbWrite::kSync;
  options.disableWAL = write == RocksDbWrite::kNoWal;
  return options;
}

Result<rocksdb::Options> options_to_open(const std::string& folder, RocksDbWrite write) {
  Result<rocksdb::Options> options = options_of(folder);
  if (options.has_error()) return options;
  options->create_if_missing = true;
  options->manual_wal_flush = write == RocksDbWrite::kManualFlush;
  options->keep_log_file_num = 2;  // it begins a log for people each time it is opened
  return options;
}

Error cannot_open(const std::string& folder, const rocksdb::Status& status) {
  return Error(ErrorCode::kUnavailable,
               fmt::format("rocksdb: cannot open {}: {}", folder, status.ToString()));
}

Result<void> make_rocksdb_like(const std::string& folder, const std::string& theirs) {
  Result<rocksdb::Options> options = options_of(theirs);
  if (options.has_error()) return options.error();
  make_ours(*options);
  std::unique_ptr<rocksdb::DB> db;
  const rocksdb::Status status = open_rocksdb_into(db, *options, folder);
  if (status.ok()) return {};
  return Error(ErrorCode::kUnavailable,
               fmt::format("rocksdb: cannot make a database with the options of {}: {}; leave the "
                           "address out for one with RocksDB's own",
                           theirs, status.ToString()));
}

}  // namespace causalcheck
