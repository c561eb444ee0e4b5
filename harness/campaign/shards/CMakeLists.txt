# What a campaign leaves for later: to go on with it, or to be merged with its other shards.
causalcheck_add_library(
  NAME shards
  SOURCES
    campaign_record.cc campaign_record.h
    checkpoint.cc checkpoint.h
    members.h
    merge.cc merge.h
    record_state.cc record_state.h
    shard_folders.cc shard_folders.h
    subject_version.cc subject_version.h
  DEPS causalcheck::harness
  PRIVATE_DEPS nlohmann_json::nlohmann_json ZLIB::ZLIB)
