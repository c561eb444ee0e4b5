#include "adapters/stores/lmdb/lmdb_api.h"

#include <array>
#include <stdexcept>
#include <vector>

#include "adapters/stores/kv/ordered_api.h"
#include "adapters/stores/lmdb/lmdb_environment.h"

namespace causalcheck {
namespace {

/// False if the key was missing, or was there already.
bool lmdb_checked(int code) {
  if (code == MDB_BAD_VALSIZE) throw ApiRejected(mdb_strerror(code));
  if (code != MDB_SUCCESS && code != MDB_NOTFOUND && code != MDB_KEYEXIST) {
    throw std::runtime_error(mdb_strerror(code));
  }
  return code == MDB_SUCCESS;
}

/// A transaction that keeps its environment open.
struct LmdbView {
  LmdbView(std::shared_ptr<LmdbEnvironment> of, unsigned int flags)
      : lmdb(std::move(of)), transaction(lmdb->env(), flags) {
    lmdb_checked(transaction.code());
  }

  [[nodiscard]] Datum get(const std::string& name) const {
    MDB_val key = lmdb_value(name);
    MDB_val value{};
    const bool is_there = lmdb_checked(mdb_get(transaction.get(), lmdb->dbi(), &key, &value));
    return is_there ? Datum(std::string(lmdb_bytes(value))) : Datum();
  }
  /// A put, or a delete if `given` is null. Returns whether it was made.
  [[nodiscard]] Datum write(const Datum& name, const Datum& given, unsigned int flags = 0) const {
    MDB_val key = lmdb_value(name.text());
    MDB_val value = lmdb_value(given.text());
    return Datum::of_boolean(lmdb_checked(
        given.is_null() ? mdb_del(transaction.get(), lmdb->dbi(), &key, nullptr)
                        : mdb_put(transaction.get(), lmdb->dbi(), &key, &value, flags)));
  }
  Datum commit() {
    if (const auto done = transaction.commit(); !done) throw std::runtime_error(done.error().text);
    return {};
  }

  const std::shared_ptr<LmdbEnvironment> lmdb;
  LmdbTransaction transaction;
};

OrderedCursor lmdb_cursor_in(const std::shared_ptr<LmdbView>& view) {
  struct Open {
    explicit Open(std::shared_ptr<LmdbView> in) : view(std::move(in)) {
      lmdb_checked(cursor.code());
    }
    const std::shared_ptr<LmdbView> view;
    LmdbCursor cursor{view->transaction.get(), view->lmdb->dbi()};
  };
  return [open = std::make_shared<Open>(view)](CursorMove move, const std::string& target) {
    constexpr std::array kMoves{MDB_FIRST, MDB_LAST, MDB_SET_RANGE, MDB_NEXT, MDB_PREV};
    MDB_val key = lmdb_value(target);
    MDB_val value{};
    if (!lmdb_checked(open->cursor.move(kMoves[static_cast<std::size_t>(move)], key, value))) {
      return Datum();
    }
    return Datum::of_list({std::string(lmdb_bytes(key)), std::string(lmdb_bytes(value))});
  };
}

ApiTable lmdb_reads(const std::function<std::shared_ptr<LmdbView>()>& view) {
  ApiTable table = ordered_reads([view](const std::string& key) { return view()->get(key); },
                                 [view] { return lmdb_cursor_in(view()); });
  table.verbs["size"] = [view](const ApiTable::Arguments&) {
    const std::shared_ptr<LmdbView> in = view();
    MDB_stat counts{};
    lmdb_checked(mdb_stat(in->transaction.get(), in->lmdb->dbi(), &counts));
    return Datum::of_number(static_cast<double>(counts.ms_entries));
  };
  return table;
}

/// It is aborted when the table is destroyed, which follows its rollback.
ApiTable lmdb_transaction(const std::shared_ptr<LmdbView>& view) {
  using Arguments = ApiTable::Arguments;
  ApiTable table = lmdb_reads([view] { return view; });
  table.verbs["put"] = [view](const Arguments& a) { return view->write(a[0], a[1]); };
  table.verbs["delete"] = [view](const Arguments& a) { return view->write(a[0], {}); };
  table.verbs["commit"] = [view](const Arguments&) { return view->commit(); };
  table.verbs["rollback"] = [](const Arguments&) { return Datum(); };
  return table;
}

}  // namespace

ApiTable lmdb_api(ApiEnvironment& environment) {
  using Arguments = ApiTable::Arguments;
  // With MDB_NOMETASYNC a crash may undo the last transaction, and leaves the database intact.
  const Datum durability = draw_durability(environment);
  Result<std::unique_ptr<LmdbEnvironment>> opened =
      LmdbEnvironment::open(environment.folder(), durability == "sync" ? 1 : 0);
  if (opened.has_error()) throw std::runtime_error(opened.error().text);
  const std::shared_ptr<LmdbEnvironment> lmdb = *std::move(opened);
  const auto now = [lmdb] { return std::make_shared<LmdbView>(lmdb, MDB_RDONLY); };
  const auto committed = [lmdb](Datum (*change)(const LmdbView&, const Arguments&)) {
    return [lmdb, change](const Arguments& a) {
      LmdbView view(lmdb, 0);
      Datum result = change(view, a);
      view.commit();
      return result;
    };
  };
  ApiTable table = lmdb_reads(now);
  table.contract = table.contract.with("durability", durability);
  table.verbs["sync"] = [lmdb](const Arguments&) {
    return Datum::of_boolean(lmdb_checked(mdb_env_sync(lmdb->env(), 1)));
  };
  table.opens["begin"] = [lmdb](const Arguments&) {
    return lmdb_transaction(std::make_shared<LmdbView>(lmdb, 0));
  };
  table.opens["snapshot"] = [now](const Arguments&) {
    return lmdb_reads([view = now()] { return view; });
  };
  table.verbs["put"] =
      committed([](const auto& in, const auto& a) { return in.write(a[0], a[1]); });
  table.verbs["putIfAbsent"] = committed(
      [](const auto& in, const auto& a) { return in.write(a[0], a[1], MDB_NOOVERWRITE); });
  table.verbs["delete"] = table.verbs["remove"] =
      committed([](const auto& in, const auto& a) { return in.write(a[0], {}); });
  table.verbs["clear"] = committed([](const auto& in, const auto&) {
    return Datum::of_boolean(lmdb_checked(mdb_drop(in.transaction.get(), in.lmdb->dbi(), 0)));
  });
  table.verbs["transact"] = committed([](const auto& in, const auto& a) {
    std::vector<Datum> results;
    for (const Datum& step : a[0].items()) {
      results.push_back(step["op"] == "get" ? in.get(step["key"].text())
                                            : in.write(step["key"], step["value"]));
    }
    return Datum::of_list(std::move(results));
  });
  return table;
}

}  // namespace causalcheck
