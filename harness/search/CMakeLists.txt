# Every interleaving of small programs: `fuzz --every-interleaving`, and how a campaign begins.
causalcheck_add_library(
  NAME search
  SOURCES
    bookmark.cc bookmark.h
    explorer.cc explorer.h
    programs.cc programs.h
    search.cc search.h
    search_scope.h
    search_subject.h
    search_text.cc search_text.h
    searched_programs.cc searched_programs.h
    sleepers.h
    small_first.cc small_first.h
    surprises.cc surprises.h
    table_races.cc table_races.h
    trace.cc trace.h
  DEPS causalcheck::harness
  PRIVATE_DEPS causalcheck::shards)
