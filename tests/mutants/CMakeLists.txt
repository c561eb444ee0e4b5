# Some ways to get the checker wrong, by hand. Each is the checker with one place changed, judged by
# the agreement test against the slow reference of logs, keys, documents or tables.
# ctest passes when the mutant is killed.

# The checker's objects must stand apart, also where everything else builds in unity.
set_target_properties(causalcheck_checker causalcheck_document_checker PROPERTIES UNITY_BUILD OFF)

add_custom_target(mutants)

# causalcheck_add_mutant(<name> FILE <file below checker/> FROM <text> TO <text> [RUNS <histories>])
#
# FROM must stand in the file exactly once, else the configure step fails: a mutant that changes
# nothing would never be noticed. Round brackets and semicolons in the texts are fine.
function(causalcheck_add_mutant name)
  cmake_parse_arguments(PARSE_ARGV 1 ARG "" "FILE;FROM;TO;RUNS" "")
  if(NOT ARG_FILE OR NOT ARG_FROM OR NOT DEFINED ARG_TO OR ARG_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "causalcheck_add_mutant: needs FILE, FROM and TO, got '${ARGV}'")
  endif()
  if(NOT ARG_RUNS)
    set(ARG_RUNS 6000)
  endif()
  set(original ${PROJECT_SOURCE_DIR}/checker/${ARG_FILE})
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${original})
  file(READ ${original} text)
  string(FIND "${text}" "${ARG_FROM}" first)
  string(FIND "${text}" "${ARG_FROM}" last REVERSE)
  if(first EQUAL -1 OR NOT first EQUAL last)
    message(FATAL_ERROR "Mutant ${name}: '${ARG_FROM}' must stand in checker/${ARG_FILE} exactly once")
  endif()
  string(REPLACE "${ARG_FROM}" "${ARG_TO}" text "${text}")
  file(CONFIGURE OUTPUT ${CMAKE_CURRENT_BINARY_DIR}/${name}/${ARG_FILE} CONTENT "${text}" @ONLY)
  set(filter Agreement.FastAndSlow*:KeysAgreement.*:DocumentAgreement.*:DocumentJudge.*)
  if(ARG_FILE MATCHES "^(keys|documents)/")
    set(tests ${CMAKE_MATCH_1}_tests)
  elseif(ARG_FILE MATCHES "^model/")
    set(tests model_tests checker_tests)
    set(filter Table*:MapModel.*:ReplicaRules.*:UnsyncedWrites.*:SessionOrderOfTables.*)
  else()
    set(tests reference_tests)
  endif()
  # The mutated object comes before the library, whose own copy is then not looked at.
  add_executable(mutant_${name} ${CMAKE_CURRENT_BINARY_DIR}/${name}/${ARG_FILE})
  foreach(program IN LISTS tests)
    target_sources(mutant_${name} PRIVATE $<TARGET_OBJECTS:${program}>)
    get_target_property(libraries ${program} LINK_LIBRARIES)
    target_link_libraries(mutant_${name} PRIVATE ${libraries})
  endforeach()
  _causalcheck_common(mutant_${name})
  target_compile_options(mutant_${name} PRIVATE -Wno-error)
  add_dependencies(mutants mutant_${name})
  add_test(NAME mutant_${name} COMMAND mutant_${name} --gtest_fail_fast --gtest_filter=${filter})
  set_tests_properties(mutant_${name} PROPERTIES WILL_FAIL TRUE LABELS mutants TIMEOUT 300
                                                 ENVIRONMENT CAUSALCHECK_AGREEMENT_RUNS=${ARG_RUNS})
endfunction()

causalcheck_add_mutant(client_order_dropped FILE judge/online.cc
  FROM "  rows_.copy(m.past, client.past);  // with the own step before this one: all that came before"
  TO "  rows_.copy(m.past, client.past);  // with the own step before this one: all that came before\n  rows_.forget(m.past, o.client);")
causalcheck_add_mutant(client_order_off_by_one FILE judge/online.cc
  FROM "return rows_.at(past, m.sender) >= m.step;"
  TO "return rows_.at(past, m.sender) > m.step;")
causalcheck_add_mutant(send_before_receive_dropped FILE judge/online.cc
  FROM "  rows_.merge(client.past, m.past);\n  rows_.raise(client.past, m.sender, m.step);\n"
  TO "/* nothing */\n")
causalcheck_add_mutant(transitivity_dropped FILE judge/online.cc
  FROM "  rows_.merge(client.past, m.past);\n  rows_.raise(client.past, m.sender"
  TO "  rows_.raise(client.past, m.sender"
  RUNS 60000)
causalcheck_add_mutant(nothing_skipped FILE judge/online.cc
  FROM "    if (!feed_) return read_nothing(operation);"
  TO "    if (!feed_) return;")
causalcheck_add_mutant(info_taken_as_ok FILE judge/online.cc
  FROM "  m.ok = o.outcome == Outcome::kOk;\n"
  TO "  m.ok = true;\n")
causalcheck_add_mutant(info_orders_by_its_client FILE judge/online.cc
  FROM "  const std::uint32_t by = first_seen(id, m.sender);\n  return by != 0 && rows_.at(counted, m.sender) > by;"
  TO "  return rows_.at(counted, m.sender) > m.step;")
causalcheck_add_mutant(last_copy_instead_of_first FILE judge/online.cc
  FROM "  if (first_seen(o.message, o.client) != 0) {\n    ++counts_.duplicates;"
  TO "  if (first_seen(o.message, o.client) == 0xFFFFFFFF) {\n    ++counts_.duplicates;")
causalcheck_add_mutant(fifo_off_by_one FILE judge/online.cc
  FROM "return rows_.at(counted, m.sender) > m.step;"
  TO "return rows_.at(counted, m.sender) > m.step + 1;")
causalcheck_add_mutant(acks_do_not_count FILE judge/online.cc
  FROM "  if (!feed_) count(o.client, o.topic, o.message, o.slot, operation, false);"
  TO "/* nothing */")
causalcheck_add_mutant(equal_slot_is_a_step_back FILE judge/online.cc
  FROM "if (slots_ ? o.slot < r.read_slot :"
  TO "if (slots_ ? o.slot <= r.read_slot :")
causalcheck_add_mutant(counts_what_came_during_the_read FILE judge/online.cc
  FROM "  const ReaderState& r = open.reader;\n\n"
  TO "  const ReaderState& r = reader(o.client, o.topic);\n\n")
causalcheck_add_mutant(own_writes_bind_before_their_ack FILE judge/online.cc
  FROM "  if (cross_mode_) publish_topics(operation);"
  TO "  if (cross_mode_) publish_topics(operation);\n  if (!feed_) count(o.client, o.topic, o.message, kNoSlot, operation, false);")
causalcheck_add_mutant(failed_reads_bind FILE judge/online.cc
  FROM "    found(Guarantee::kOutcome, {.reason = Reason::kFailedIsVisible, .operation = operation});\n    return;"
  TO "    return;")
causalcheck_add_mutant(real_time_off_by_one FILE judge/online.cc
  FROM "  if (slot < floor) {"
  TO "  if (slot <= floor) {")
causalcheck_add_mutant(sessions_forgotten FILE judge/online.cc
  FROM "      here.session_slot = old == old_sessions_.end() ? kNoSlot : old->second;"
  TO "/* nothing */")
causalcheck_add_mutant(other_topics_forgotten FILE judge/known_topics.cc
  FROM "  rows_.merge_table(told.implied, its.pasts);"
  TO "/* nothing */")
causalcheck_add_mutant(first_slots_unsorted FILE judge/final.cc
  FROM "if (!logs[t].sorted) std::stable_sort"
  TO "if (false) std::stable_sort")
causalcheck_add_mutant(unreadable_line_hides_nothing FILE judge/final.cc
  FROM "return anywhere || std::binary_search(slots.begin(), slots.end(), slot);"
  TO "return false && std::binary_search(slots.begin(), slots.end(), slot);")
causalcheck_add_mutant(effects_at_readers_unjudged FILE judge/final.cc
  FROM "  if (!feed_) return;\n  const auto askers = readers_.askers();\n  for (MessageId id = 0; id < messages_.size(); ++id) {\n    const MessageState& k"
  TO "  return;\n  const auto askers = readers_.askers();\n  for (MessageId id = 0; id < messages_.size(); ++id) {\n    const MessageState& k")
causalcheck_add_mutant(leavers_are_owed FILE judge/final.cc
  FROM "const bool ended = live[c] && "
  TO "const bool ended = ")
causalcheck_add_mutant(fifo_leavers_are_owed_causes FILE judge/final.cc
  FROM "  if (level == Level::kFifo) {"
  TO "  if (level != level) {"
  RUNS 20000)
causalcheck_add_mutant(agreed_order_forgotten FILE judge/final.cc
  FROM "  if (level != Level::kTotal) return false;"
  TO "  if (level == level) return false;")
causalcheck_add_mutant(survivors_always_before FILE judge/final.cc
  FROM "lost = rows_.covers(m.past, s.steps) &&"
  TO "lost = !s.unplaced &&")
causalcheck_add_mutant(cycles_unseen FILE judge/total_order.cc
  FROM "      if (cycle.empty()) continue;"
  TO "      continue;")
causalcheck_add_mutant(second_copy_is_never_hidden FILE judge/final.cc
  FROM "    m.lost = !m.durable && !may_be_elsewhere;"
  TO "    m.lost = !m.durable;")
causalcheck_add_mutant(every_payload_binds FILE judge/checker.cc
  FROM "if (outcome_known(i) ? tells_payload(*history_, o) : is_write && o.payload != 0) {"
  TO "if (o.payload != 0) {")
causalcheck_add_mutant(retry_excuses_the_attempt FILE judge/checker.cc
  FROM "if (m.failed || (!m.conflicted && here.first_failed < o.end)) {"
  TO "if (m.failed) {"
  RUNS 20000)
causalcheck_add_mutant(retry_called_with_the_attempt FILE judge/online.cc
  FROM "  m.first_write = o.start;\n  m.first_slot"
  TO "  m.first_slot"
  RUNS 20000)
causalcheck_add_mutant(other_topics_tell_no_slots FILE judge/total_order.cc
  FROM "if (t != w.topic) raise(elsewhere[t], told);"
  TO "/* nothing */"
  RUNS 20000)

causalcheck_add_mutant(keys_aborted_reads_unseen FILE keys/judge.cc
  FROM "settle(Guarantee::kOutcome, faults.outcome);"
  TO "settle(Guarantee::kOutcome, std::nullopt);")
causalcheck_add_mutant(keys_revisions_ignored FILE keys/judge.cc
  FROM " && versions_.agree_with(order.order())) {"
  TO ") {")
causalcheck_add_mutant(keys_snapshots_see_too_little FILE keys/judge.cc
  FROM "!order.exists(visible_to_snapshots(history_.rules))"
  TO "!order.exists(Visible::kNothing)")
causalcheck_add_mutant(keys_readers_never_go_back FILE keys/judge.cc
  FROM "never_back = history_.rules.claims.contains(Guarantee::kMonotonicReads);"
  TO "never_back = true;")

causalcheck_add_mutant(documents_crash_loses_nothing FILE documents/judge.cc
  FROM "holder.has = holder.stored;"
  TO "/* nothing */")
causalcheck_add_mutant(documents_partial_sync_is_whole FILE documents/judge.cc
  FROM "if (sync.is_complete()) one.has = other.has |= one.has;"
  TO "one.has = other.has |= one.has;")
causalcheck_add_mutant(documents_transitivity_dropped FILE documents/judge.cc
  FROM "if (author.has[earlier]) origin.past |= origins_[earlier].past;"
  TO "/* nothing */")
causalcheck_add_mutant(documents_order_off_by_one FILE documents/judge.cc
  FROM "(index < event_at(write).at)"
  TO "(index <= event_at(write).at)")

include(${CMAKE_CURRENT_SOURCE_DIR}/model.cmake)
