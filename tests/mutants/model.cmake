# A mutant for each rule of checker/model.

causalcheck_add_mutant(model_get_unchecked FILE model/map_step.cc
  FROM "keys_.sees(key, answer)"
  TO "true")
causalcheck_add_mutant(model_presence_unchecked FILE model/map_step.cc
  FROM "is_present ? keys_.sees_present(key)"
  TO "is_present ? true")
causalcheck_add_mutant(model_absence_unchecked FILE model/map_step.cc
  FROM ": keys_.sees_absent(key)) return"
  TO ": true) return")
causalcheck_add_mutant(model_failed_put_if_unchecked FILE model/map_step.cc
  FROM "keys_.sees_other_than(key, expected)"
  TO "true")
causalcheck_add_mutant(model_put_if_ignores_its_condition FILE model/map_step.cc
  FROM "keys_.sees_value(key, expected)"
  TO "true")
causalcheck_add_mutant(model_put_if_absent_always_writes FILE model/map_step.cc
  FROM "if (has_written()) put"
  TO "if (true) put")
causalcheck_add_mutant(model_get_or_put_returns_anything FILE model/map_step.cc
  FROM "keys_.sees_value(key, result())"
  TO "true")
causalcheck_add_mutant(model_take_leaves_the_value FILE model/map_step.cc
  FROM "|| verb == ApiVerb::kTake) erase"
  TO "|| false) erase")
causalcheck_add_mutant(model_increment_returns_any_sum FILE model/map_step.cc
  FROM "counter_in(old.value) != counter.value.number() - amount"
  TO "false")
causalcheck_add_mutant(model_append_prepends FILE model/map_step.cc
  FROM "old.value.text() + text"
  TO "text + old.value.text()")
causalcheck_add_mutant(model_expire_sets_no_deadline FILE model/map_step.cc
  FROM "old.expires_by = life.expires_by;"
  TO "{}")
causalcheck_add_mutant(model_updates_always_keep_ttl FILE model/map_step.cc
  FROM "contract_.updates_keep_ttl.value_or(true)"
  TO "true")
causalcheck_add_mutant(model_time_to_live_too_short FILE model/map_step.cc
  FROM "result().number() >= least - kExpirySlackMs"
  TO "true")
causalcheck_add_mutant(model_time_to_live_too_long FILE model/map_step.cc
  FROM "result().number() <= most + kExpirySlackMs"
  TO "true")
causalcheck_add_mutant(model_time_to_live_without_expiry FILE model/map_step.cc
  FROM "return !announces_expiry(result());"
  TO "return true;")
causalcheck_add_mutant(model_expired_key_is_never_listed FILE model/map_step.cc
  FROM "!keys_.may_have_expired(old)"
  TO "true")
causalcheck_add_mutant(model_quiet_wait_fires_timers FILE model/map_step.cc
  FROM "!argument(1).is_true()"
  TO "true")
causalcheck_add_mutant(model_results_may_be_missing FILE model/map_step.cc
  FROM "result().items().size() != items.size()"
  TO "false")
causalcheck_add_mutant(model_batch_skips_deletes FILE model/map_step.cc
  FROM "op == \"delete\""
  TO "false")
causalcheck_add_mutant(model_range_delete_ignores_bounds FILE model/map_step.cc
  FROM "range.contains(entry->first)"
  TO "true")
causalcheck_add_mutant(model_snapshots_unchecked FILE model/map_step.cc
  FROM "call_.verb == ApiVerb::kSnapshot"
  TO "false")
causalcheck_add_mutant(model_live_cursors_are_snapshots FILE model/map_step.cc
  FROM "contract_.cursors == Contract::Cursors::kLive"
  TO "false")
causalcheck_add_mutant(model_transaction_misses_own_writes FILE model/map_step.cc
  FROM "on != state.transaction"
  TO "true")

causalcheck_add_mutant(model_cache_may_not_miss FILE model/map_state.cc
  FROM "contract_.evicts || version.call"
  TO "false || version.call")
causalcheck_add_mutant(model_capacity_off_by_one FILE model/map_state.cc
  FROM "static_cast<double>(keys_held_in(state_, *capacity)) > *capacity"
  TO "static_cast<double>(keys_held_in(state_, *capacity)) >= *capacity")
causalcheck_add_mutant(model_expires_at_any_time FILE model/map_state.cc
  FROM "now + kExpirySlackMs >= version.expires_from"
  TO "true")
causalcheck_add_mutant(model_never_expires FILE model/map_state.cc
  FROM "noticed <= version.expires_by + kExpirySlackMs"
  TO "true")
causalcheck_add_mutant(model_exact_expiry_ignored FILE model/map_state.cc
  FROM "contract_.checks_expiry(call_.invocation.verb)"
  TO "false")
causalcheck_add_mutant(model_default_ttl_ignored FILE model/map_state.cc
  FROM "ttl_ms = contract_.ttl_ms;"
  TO "{}")
causalcheck_add_mutant(model_nothing_lands_late FILE model/map_state.cc
  FROM "added.may_land_late = mode_.effect == Effect::kLate"
  TO "added.may_land_late = false")
causalcheck_add_mutant(model_race_replaces_nothing FILE model/map_state.cc
  FROM "old.ended < call_.start"
  TO "false")
causalcheck_add_mutant(model_late_update_gives_anything FILE model/map_state.cc
  FROM "!updates_may_give(cell, value)"
  TO "false")
causalcheck_add_mutant(model_late_batch_lands_in_part FILE model/map_state.cc
  FROM "!std::ranges::all_of(shown, lands_with_it)"
  TO "true")
causalcheck_add_mutant(model_weak_cursors_are_snapshots FILE model/map_state.cc
  FROM "contract_.cursors == Contract::Cursors::kWeak"
  TO "false")

causalcheck_add_mutant(model_rows_have_any_value FILE model/map_ranges.cc
  FROM "keys.sees_value(key, row.at(1))"
  TO "true")
causalcheck_add_mutant(model_limit_ignored FILE model/map_ranges.cc
  FROM "static_cast<double>(rows.size()) > limit"
  TO "false")
causalcheck_add_mutant(model_rows_outside_the_range FILE model/map_ranges.cc
  FROM "if (!range.contains(key)) return Mismatch"
  TO "if (false) return Mismatch")
causalcheck_add_mutant(model_rows_in_any_order FILE model/map_ranges.cc
  FROM "direction * listed.back()->compare(key) > 0"
  TO "false")
causalcheck_add_mutant(model_rows_may_repeat FILE model/map_ranges.cc
  FROM "twice != listed.end()"
  TO "false")
causalcheck_add_mutant(model_rows_may_be_missing FILE model/map_ranges.cc
  FROM "!keys.sees_absent(key)"
  TO "false")
causalcheck_add_mutant(model_pages_have_no_end FILE model/map_ranges.cc
  FROM "range.within_page(keys.space(), rows)"
  TO "range.within(keys.space())")
causalcheck_add_mutant(model_count_too_low FILE model/map_ranges.cc
  FROM "count >= static_cast<double>(least)"
  TO "true")
causalcheck_add_mutant(model_count_too_high FILE model/map_ranges.cc
  FROM "count <= static_cast<double>(most)"
  TO "true")
causalcheck_add_mutant(model_values_may_be_invented FILE model/map_ranges.cc
  FROM "possible.size() + wild < times"
  TO "false")
causalcheck_add_mutant(model_index_may_miss_keys FILE model/map_ranges.cc
  FROM "!keys.sees_other_than(key, value)"
  TO "false")
causalcheck_add_mutant(model_prev_moves_forward FILE model/map_ranges.cc
  FROM "move.verb == ApiVerb::kPrev"
  TO "false")

causalcheck_add_mutant(model_reads_fix_no_write FILE model/check_map.cc
  FROM "calls_[call].start > fixes_from_"
  TO "false")
causalcheck_add_mutant(model_atomic_calls_only_race FILE model/check_map.cc
  FROM "bool are_atomic = contract_.sees_latest()"
  TO "bool are_atomic = false")
causalcheck_add_mutant(model_all_calls_are_atomic FILE model/check_map.cc
  FROM "!is_atomic(cluster[i]->call)"
  TO "false")
causalcheck_add_mutant(model_racing_results_unchecked FILE model/check_map.cc
  FROM "phase == kIsChecked"
  TO "false")
causalcheck_add_mutant(model_atomic_read_excuses_a_write FILE model/check_map.cc
  FROM "rest.size() == cluster.size()"
  TO "false")
causalcheck_add_mutant(model_counts_tie_no_keys FILE model/check_map.cc
  FROM "is_uncertain_ && contract_.sees_latest()"
  TO "false")
causalcheck_add_mutant(model_serializable_needs_no_order FILE model/check_map.cc
  FROM "answer != Linearized::Answer::kNoOrder"
  TO "true")
causalcheck_add_mutant(model_serializable_is_strict FILE model/check_map.cc
  FROM "!result.failure || contract.is_strictly_serializable"
  TO "!result.failure || true")

causalcheck_add_mutant(model_reads_never_conflict FILE model/call_clusters.cc
  FROM "writes(i) || writes(other)"
  TO "writes(i) && writes(other)")
causalcheck_add_mutant(model_overlaps_ignored FILE model/call_clusters.cc
  FROM "until[other] < call.start"
  TO "true")

causalcheck_add_mutant(model_merging_drops_an_order FILE model/possible_maps.cc
  FROM "unite_cells(*added, *own);"
  TO "{}")

causalcheck_add_mutant(model_busy_keys_always_hold FILE model/busy_register.cc
  FROM "!found.finding"
  TO "true")

causalcheck_add_mutant(model_shown_versions_pruned FILE model/version_pruner.cc
  FROM "shown->second >= now"
  TO "false")

causalcheck_add_mutant(model_linearizable_verbs_race FILE model/contract.cc
  FROM "row.reach == ApiReach::kKey"
  TO "false")
causalcheck_add_mutant(model_atomic_list_ignored FILE model/contract.cc
  FROM "atomic.lists(row_of(verb).name)"
  TO "false")
causalcheck_add_mutant(model_key_scope_ignored FILE model/contract.cc
  FROM "declared.scope == Scope::kTopic"
  TO "false")

causalcheck_add_mutant(model_errors_pass FILE model/call_errors.cc
  FROM "!has_excuse(call, history, contract)"
  TO "false")
causalcheck_add_mutant(model_faults_excuse_no_error FILE model/call_errors.cc
  FROM "return fault.start < end_of(call) && !(is_own_error"
  TO "return false && !(is_own_error")
causalcheck_add_mutant(model_invariant_unchecked FILE model/call_errors.cc
  FROM "reply.result.is_false() || reply.result.is_text()"
  TO "false")
causalcheck_add_mutant(model_other_types_are_no_excuse FILE model/call_errors.cc
  FROM "may_meet_other_type(index, history)"
  TO "false")

causalcheck_add_mutant(model_own_results_unchecked FILE model/check_own.cc
  FROM "is_expected_result(call, step.expected, ids, contract_)"
  TO "true")
causalcheck_add_mutant(model_own_calls_never_land_late FILE model/own_calls.cc
  FROM "call.reply.is_unknown() && offer.changes_data(call.invocation)"
  TO "false")

causalcheck_add_mutant(model_views_lack_own_calls FILE model/weak_operations.cc
  FROM "View needed = contract_.reads_own_writes"
  TO "View needed = false")
causalcheck_add_mutant(model_views_may_shrink FILE model/weak_operations.cc
  FROM "never_back && has(own, k)"
  TO "false")
causalcheck_add_mutant(model_views_are_not_transitive FILE model/weak_operations.cc
  FROM "is_transitive && has(view, k)"
  TO "false")

causalcheck_add_mutant(model_commit_applies_nothing FILE model/open_transactions.cc
  FROM "writes.with_call.push_back(as_call_of_store(*step, made));"
  TO "{}")
causalcheck_add_mutant(model_failed_step_is_no_excuse FILE model/open_transactions.cc
  FROM "step->reply.status >= ApiReply::Status::kRejected"
  TO "false")

causalcheck_add_mutant(model_sync_protects_nothing FILE model/unsynced.cc
  FROM "verb == ApiVerb::kSync"
  TO "false")
causalcheck_add_mutant(model_crash_undoes_nothing FILE model/unsynced.cc
  FROM "std::ranges::any_of(found.losses, is_undone_by)"
  TO "false")
causalcheck_add_mutant(model_commits_may_tear FILE model/unsynced.cc
  FROM "narrow_to_outcome(version.call, has_survived, space);"
  TO "{}")

causalcheck_add_mutant(model_any_key_is_evicted FILE model/check_eviction.cc
  FROM "cache.used.contains(key) == is_shown"
  TO "true")
causalcheck_add_mutant(model_cache_has_any_size FILE model/check_eviction.cc
  FROM "count == static_cast<double>(cache.used.size())"
  TO "true")
causalcheck_add_mutant(model_get_need_not_refresh FILE model/check_eviction.cc
  FROM "method != \"get\" && method != first_get_"
  TO "true")
causalcheck_add_mutant(model_refreshing_is_never_open FILE model/check_eviction.cc
  FROM "others = is_open"
  TO "others = false")
causalcheck_add_mutant(model_deleted_keys_take_room FILE model/check_eviction.cc
  FROM "cache.used.erase(key);"
  TO "{}")
causalcheck_add_mutant(model_put_if_absent_may_miss FILE model/check_eviction.cc
  FROM "verb == kPutIfAbsent"
  TO "false")

causalcheck_add_mutant(model_message_before_its_enqueue FILE model/check_queue.cc
  FROM "calls_[found->second.enqueue].start > call.end"
  TO "false")
causalcheck_add_mutant(model_duplicates_pass FILE model/check_queue.cc
  FROM "other != self && delivers_once_"
  TO "other != self && false")
causalcheck_add_mutant(model_faults_excuse_no_duplicate FILE model/check_queue.cc
  FROM "has_fault_before(to)"
  TO "false")
causalcheck_add_mutant(model_ack_removes_nothing FILE model/check_queue.cc
  FROM "first.ack->reply.is_ok()"
  TO "false")
causalcheck_add_mutant(model_nack_allows_no_delivery FILE model/check_queue.cc
  FROM "first.nack->start < to"
  TO "false")
causalcheck_add_mutant(model_nack_may_lose FILE model/check_queue.cc
  FROM "delivery.nack->end < call.start"
  TO "false")
causalcheck_add_mutant(model_redelivery_is_not_owed FILE model/check_queue.cc
  FROM "redelivers(call.invocation)"
  TO "false")
causalcheck_add_mutant(model_fifo_unchecked FILE model/check_queue.cc
  FROM "!is_fifo_"
  TO "true")
causalcheck_add_mutant(model_overlapping_enqueues_ordered FILE model/check_queue.cc
  FROM "calls_[enqueue].end > calls_[message.enqueue].start"
  TO "false")
causalcheck_add_mutant(model_lost_dequeue_excuses_any_order FILE model/check_queue.cc
  FROM "--unseen;"
  TO "{}")
causalcheck_add_mutant(model_messages_may_be_lost FILE model/check_queue.cc
  FROM "waiting.size() <= unseen_before(calls_[index])"
  TO "true")
causalcheck_add_mutant(model_queue_may_not_lag FILE model/check_queue.cc
  FROM "values.empty() && !lags_"
  TO "values.empty() && true")
causalcheck_add_mutant(model_length_too_low FILE model/check_queue.cc
  FROM "length >= static_cast<double>(least)"
  TO "true")
causalcheck_add_mutant(model_length_too_high FILE model/check_queue.cc
  FROM "length <= static_cast<double>(most)"
  TO "true")

causalcheck_add_mutant(model_unwatched_keys_pass FILE model/check_watches.cc
  FROM "!covers(event[\"key\"])"
  TO "false")
causalcheck_add_mutant(model_unwritten_events_pass FILE model/check_watches.cc
  FROM "!is_empty_key"
  TO "false")
causalcheck_add_mutant(model_watch_need_not_stop FILE model/check_watches.cc
  FROM "promises(\"stops\")"
  TO "false")
causalcheck_add_mutant(model_events_may_repeat FILE model/check_watches.cc
  FROM "copies >= std::ssize(sources)"
  TO "false")
causalcheck_add_mutant(model_delete_is_announced_twice FILE model/check_watches.cc
  FROM "shown.spent = source;"
  TO "{}")
causalcheck_add_mutant(model_events_of_a_key_in_any_order FILE model/check_watches.cc
  FROM "one->end >= shown.floor"
  TO "true")
causalcheck_add_mutant(model_events_of_keys_in_any_order FILE model/check_watches.cc
  FROM "one->end >= all_.floor"
  TO "true")
causalcheck_add_mutant(model_revisions_may_descend FILE model/check_watches.cc
  FROM "event[\"revision\"].is_number()"
  TO "false")
causalcheck_add_mutant(model_gaps_pass FILE model/check_watches.cc
  FROM "check_gaps(event, shown);"
  TO "{}")
causalcheck_add_mutant(model_silence_passes FILE model/check_watches.cc
  FROM "missing != nullptr"
  TO "false")
causalcheck_add_mutant(model_latest_is_not_owed FILE model/check_watches.cc
  FROM "!promises(\"latest\")"
  TO "true")
causalcheck_add_mutant(model_batches_may_come_apart FILE model/check_watches.cc
  FROM "check_whole(event, *source, together);"
  TO "{}")
causalcheck_add_mutant(model_events_need_not_be_readable FILE model/check_watches.cc
  FROM "one.end >= source.start"
  TO "true")
causalcheck_add_mutant(model_earlier_changes_are_owed FILE model/check_watches.cc
  FROM "change.start > opening_.end"
  TO "true")

causalcheck_add_mutant(model_idle_writes_are_owed FILE model/watch_changes.cc
  FROM "is_real_change(one, own)"
  TO "true")
causalcheck_add_mutant(model_failed_conditions_write FILE model/watch_changes.cc
  FROM "if (may_have_written(call))"
  TO "if (true)")

causalcheck_add_mutant(model_unanswered_writes_are_certain FILE model/accesses.cc
  FROM "std::move(value), call().reply.is_ok()"
  TO "std::move(value), true")
causalcheck_add_mutant(model_range_deletes_write_nothing FILE model/accesses.cc
  FROM "for_each_call(&Projection::add_range_deletes);"
  TO "{}")
causalcheck_add_mutant(model_failed_conditions_are_links FILE model/accesses.cc
  FROM "accesses().observes = !has_declined()"
  TO "accesses().observes = true")
causalcheck_add_mutant(model_replicas_may_not_evict FILE model/accesses.cc
  FROM "made_.may_evict = contract_.evicts"
  TO "made_.may_evict = false")
causalcheck_add_mutant(model_replicas_never_expire FILE model/accesses.cc
  FROM "ttl_ms <= duration_ms_ + kExpirySlackMs"
  TO "false")
causalcheck_add_mutant(model_listings_cover_only_their_rows FILE model/accesses.cc
  FROM "!std::binary_search(listed.begin(), listed.end(), name)"
  TO "false")

causalcheck_add_mutant(model_own_writes_unreflected FILE model/session_order.cc
  FROM "id_ == Guarantee::kReadYourWrites && how == How::kWrote"
  TO "false")
causalcheck_add_mutant(model_reads_unreflected FILE model/session_order.cc
  FROM "id_ == Guarantee::kMonotonicReads && how == How::kRead"
  TO "false")
causalcheck_add_mutant(model_writes_of_author_unreflected FILE model/session_order.cc
  FROM "id_ == Guarantee::kMonotonicWrites"
  TO "false")
causalcheck_add_mutant(model_reads_of_author_unreflected FILE model/session_order.cc
  FROM "id_ == Guarantee::kWritesFollowReads"
  TO "false")
causalcheck_add_mutant(model_past_is_not_inherited FILE model/session_order.cc
  FROM "inherit(call, oldest);"
  TO "{}")
causalcheck_add_mutant(model_values_may_come_back FILE model/session_order.cc
  FROM "forbid_return(call, entry);"
  TO "{}")
causalcheck_add_mutant(model_siblings_ignored FILE model/session_order.cc
  FROM "!contract_.has_siblings"
  TO "true")
causalcheck_add_mutant(model_siblings_excuse_everything FILE model/session_order.cc
  FROM "std::any_of(writes.rbegin(), writes.rend(), may_uncover)"
  TO "true")
causalcheck_add_mutant(model_tokens_carry_nothing FILE model/session_order.cc
  FROM "take_token(call);"
  TO "{}")
causalcheck_add_mutant(model_revisions_order_nothing FILE model/session_order.cc
  FROM "!contract_.has_revisions"
  TO "true")
causalcheck_add_mutant(model_stale_counts_pass FILE model/session_order.cc
  FROM "check_count(call, *made.count);"
  TO "{}")
causalcheck_add_mutant(model_notifications_are_no_links FILE model/session_order.cc
  FROM "!contract_.notifications_are_reads"
  TO "true")
causalcheck_add_mutant(model_atomic_writes_show_apart FILE model/session_order.cc
  FROM "!contract_.declares_atomic(verb)"
  TO "true")
causalcheck_add_mutant(model_atomic_reads_see_apart FILE model/session_order.cc
  FROM "&& is_one_view(call)"
  TO "&& false")
causalcheck_add_mutant(model_ambiguous_reads_bind FILE model/session_order.cc
  FROM "!std::ranges::all_of(sources, follows)"
  TO "false")
causalcheck_add_mutant(model_namespaces_share_a_scope FILE model/session_order.cc
  FROM "contract_.scope == Contract::OrderScope::kAll"
  TO "true")

causalcheck_add_mutant(model_weaker_levels_skipped FILE model/replicas.cc
  FROM "!leaves_doubt(history, contract)"
  TO "true")

causalcheck_add_mutant(model_final_reads_may_differ FILE model/final_reads.cc
  FROM "first == second"
  TO "true")
causalcheck_add_mutant(model_final_counts_may_differ FILE model/final_reads.cc
  FROM "other.read != nullptr"
  TO "false")
causalcheck_add_mutant(model_lost_writes_pass FILE model/final_reads.cc
  FROM "!std::ranges::all_of(reads, fits_replaced)"
  TO "true")
causalcheck_add_mutant(model_cache_keeps_replaced_values FILE model/final_reads.cc
  FROM "check_cached_values(history, accesses, result);"
  TO "{}")
causalcheck_add_mutant(model_sessions_replace_nothing FILE model/final_reads.cc
  FROM "!is_claimed(history.declared, Guarantee::kReadYourWrites)"
  TO "true")

causalcheck_add_mutant(model_lag_never_ends FILE model/replaced_versions.cc
  FROM "calls[i].outlasted_lag"
  TO "false")
causalcheck_add_mutant(model_updates_may_do_nothing FILE model/replaced_versions.cc
  FROM "puts != 1"
  TO "true")

causalcheck_add_mutant(model_version_is_replaced_twice FILE model/lost_updates.cc
  FROM "rivals.size() < versions.size()"
  TO "true")
causalcheck_add_mutant(model_updates_need_not_add_up FILE model/lost_updates.cc
  FROM "total >= least"
  TO "true")
