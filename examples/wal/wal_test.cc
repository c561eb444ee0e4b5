// A write-ahead log as a table. docs/guide/logs.md explains it.
#include "wal.h"

#include <causalcheck/gtest.h>

CAUSALCHECK_STORE(Wal, Holds, {.folder = true}) {
  using Topic = const std::string&;
  const std::size_t segment_records = env.draw_number<std::size_t>("segment_records", {1000, 1, 3});
  return causalcheck::verbs(std::make_shared<Wal>(env.folder(), segment_records))
      .commit_record([](Wal& wal, Topic, const std::string& one) { return wal.append({one}); })
      .commit_many([](Wal& wal, Topic, const Wal::Records& all) { return wal.append(all); })
      .read([](Wal& wal, Topic) { return wal.read(0); })
      .read_from([](Wal& wal, Topic, std::int64_t offset) { return wal.read(offset); })
      .trim([](Wal& wal, Topic, std::int64_t offset) { wal.trim(offset); })
      .truncate([](Wal& wal, Topic, std::int64_t offset) { wal.truncate(offset); })
      .sync(&Wal::sync)
      .contract("single_topic", true)
      .contract("persistent", true)
      .contract("durability", "sync");
}
