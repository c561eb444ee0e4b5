# Runs of sync engines: plan, run, campaign, shrinking, files, words and page.
causalcheck_add_library(
  NAME documents
  SOURCES
    board.cc board.h
    campaign.cc campaign.h
    engine.h
    explain.cc explain.h
    file_marks.cc file_marks.h
    files.cc files.h
    json_value.cc json_value.h
    page.cc page.h
    plan.cc plan.h
    run.cc run.h
    shrink.cc shrink.h
    write_maker.cc write_maker.h
  DEPS causalcheck::document_checker causalcheck::harness
  PRIVATE_DEPS nlohmann_json::nlohmann_json)
