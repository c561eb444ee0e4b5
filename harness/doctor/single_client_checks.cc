// What one client, or one after another, must find.
#include <fmt/format.h>

#include <algorithm>

#include "harness/doctor/checks.h"
#include "harness/doctor/examined_backend.h"
#include "harness/doctor/limits.h"
#include "harness/run/record/checked_session.h"

namespace causalcheck {
namespace {

using Client = ExaminedBackend::Client;

std::string slot_text(const std::optional<Slot>& slot) {
  return slot ? fmt::format("offset {}", *slot) : "no offset";
}

/// `who` must have read `sent`.
void expect_read(Client& who, const Committed& sent, std::string_view topic = "x") {
  const std::optional<Entry> entry = who.read_until(sent.payload, topic);
  expect(entry.has_value(), fmt::format("{} read nothing after {} was acknowledged", who.label(),
                                        shown_payload(sent.payload)));
  expect(entry->payload == sent.payload,
         fmt::format("{} read {} where {} was acknowledged", who.label(),
                     shown_payload(entry->payload), shown_payload(sent.payload)));
  expect(entry->slot == sent.slot,
         fmt::format("{} read {} at {}, which was acknowledged at {}", who.label(),
                     shown_payload(sent.payload), slot_text(entry->slot), slot_text(sent.slot)));
}

void declaration(ExaminedBackend& examined) {
  const Declaration& promises = examined.declared().promises;
  const GuaranteeSet judged = all_judged(promises);
  for (const Guarantee id : all_guarantees()) {
    // Who lowers the level of a log that is linearizable need not think of transactions, nor who
    // offers all_guarantees() of views.
    if (is_of_transactions(id) || is_opt_in(id) || id == Guarantee::kVirtualSynchrony) continue;
    expect(!promises.offers.contains(id) || judged.contains(id),
           fmt::format("it offers {} and does not claim it", to_string(id)));
  }
  expect(!examined.backend().nodes().empty(), "nodes() is empty");
}

/// Without slots, and with reads that may skip messages, only the check of `causal` shows in which
/// order two writes of a topic took effect.
void claims(ExaminedBackend& examined) {
  if (examined.has_slots() || examined.is_feed()) return;
  if (is_claimed(examined.declared().promises, Guarantee::kCausal)) return;
  GuaranteeSet testable = examined.declared().promises.claims;
  std::string idle;
  for (const Guarantee id : {Guarantee::kMonotonicWrites, Guarantee::kWritesFollowReads}) {
    if (!testable.contains(id)) continue;
    testable.erase(id);
    idle += (idle.empty() ? "" : " and ") + std::string(to_string(id));
  }
  if (idle.empty()) return;
  throw CheckFailed{
      fmt::format("it claims {}, which needs offsets or a feed, but it declares slots: none and "
                  "reads: latest; `fuzz` would say `unknown` after any number of runs",
                  idle),
      false, examined.advice().declare_claims(testable)};
}

void reads_nothing_at_first(ExaminedBackend& examined) {
  examined.reset("empty");
  examined.alone([&](Runtime& runtime) {
    Client a = examined.open(0, runtime);
    for (int i = 0; i < 2; ++i) {
      const std::optional<Entry> entry = a.read();
      expect(!entry.has_value(), "A read " + or_nothing(entry) + " from a topic nobody wrote to");
    }
    examined.expect_drained(runtime, {});
  });
}

/// The plainest case of all, so that what fails here is not looked for in anything else.
void reads_back(ExaminedBackend& examined) {
  examined.reset("reads-back");
  examined.alone([&](Runtime& runtime) {
    std::vector<Committed> commits;
    {
      Client writer = examined.open(0, runtime);
      Client reader = examined.open(1, runtime);
      for (const char* payload : {"A1", "A2", "A3", "A4"}) {
        commits.push_back(writer.commit(payload));
        if (!examined.is_feed()) expect_read(writer, commits.back());
        expect_read(reader, commits.back());
      }
    }
    examined.expect_drained(runtime, commits);
  });
}

// The second run's slots too, or the same plan would not give the same history.
void reset_isolates(ExaminedBackend& examined) {
  std::vector<std::optional<Slot>> first;
  for (int run = 0; run < 3; ++run) {
    examined.reset("isolated-" + std::to_string(run));
    examined.alone([&](Runtime& runtime) {
      for (const char* topic : {"x", "y"}) {
        const std::vector<Entry> left = examined.drain(runtime, topic);
        expect(left.empty(),
               fmt::format("after the reset {} still holds {} message{} of the previous run",
                           examined.named(topic), left.size(), left.size() == 1 ? "" : "s"));
      }
      Client a = examined.open(0, runtime);
      const std::optional<Entry> entry = a.read();
      expect(!entry, "after the reset A read " + or_nothing(entry));
      std::vector<std::optional<Slot>> slots;
      for (const char* topic : {"x", "y", "x"}) {
        slots.push_back(a.commit("A of run " + std::to_string(run), topic).slot);
      }
      if (run == 0) first = slots;
      expect(
          slots == first || examined.on_threads(),
          fmt::format(
              "the same writes got other offsets after a reset: the first of them {} and before {}",
              slots[0].value_or(-1), first[0].value_or(-1)));
    });
  }
}

void the_other_read(ExaminedBackend& examined) {
  examined.reset("other-read");
  examined.alone([&](Runtime& runtime) {
    Client a = examined.open(0, runtime);
    a.commit("A1");
    if (examined.is_feed()) {
      expect(a.session().poll("x", a.soon()).has_error(),
             "`poll` succeeded, but the backend declares reads: feed");
    } else {
      expect(a.session().receive(a.soon()).has_error(),
             "`receive` succeeded, but the backend declares reads: latest");
    }
  });
}

void read_back_payloads(ExaminedBackend& examined, const std::vector<std::string>& values) {
  examined.reset("payloads");
  examined.alone([&](Runtime& runtime) {
    std::vector<Committed> commits;
    {
      Client writer = examined.open(0, runtime);
      Client reader = examined.open(1, runtime);
      bool delivers_own = false;
      for (const std::string& payload : values) {
        commits.push_back(writer.commit(payload));
        expect_read(reader, commits.back());
        if (!examined.is_feed()) {
          expect_read(writer, commits.back());
          continue;
        }
        // A feed need not deliver a client's own messages. One that does gets as long as any other
        // call, because a large message can take longer than a check for "nothing new" waits.
        const std::optional<Entry> own =
            delivers_own ? writer.read_feed("x", ExaminedBackend::kLimit) : writer.read();
        delivers_own = own.has_value();
        if (own) {
          expect(own->payload == payload,
                 fmt::format("A received {} where {} was acknowledged", shown_payload(own->payload),
                             shown_payload(payload)));
        }
      }
    }
    examined.expect_drained(runtime, commits);
  });
}

void payloads(ExaminedBackend& examined) {
  check_within_limits(examined, CheckInput::kValue, awkward_payloads(),
                      [&](const auto& values) { read_back_payloads(examined, values); });
}

/// Whether a delete is no reason for slots to start over.
bool may_delete(const ExaminedBackend& examined) {
  const Revisions declared = examined.declared().promises.revisions;
  return deletes_of(examined.declared()) != Deletes::kNone &&
         declared != Revisions::kUntilDeleted && declared != Revisions::kNone;
}

void slots(ExaminedBackend& examined) {
  examined.reset("slots");
  examined.alone([&](Runtime& runtime) {
    Client a = examined.open(0, runtime);
    Client b = examined.open(1, runtime);
    std::optional<Slot> last_x;
    std::optional<Slot> last_y;
    for (int i = 0; i < 6; ++i) {
      const bool on_y = i % 3 == 0;
      Client& writer = i % 2 == 0 ? a : b;
      const Committed done = writer.commit("m" + std::to_string(i), on_y ? "y" : "x");
      expect(done.slot.has_value() == examined.has_slots(),
             fmt::format("a write was acknowledged with {}, and the backend declares slots: {}",
                         slot_text(done.slot), to_string(examined.declared().promises.slots)));
      std::optional<Slot>& last = on_y ? last_y : last_x;
      if (last) {
        expect(
            done.slot > last,
            fmt::format(
                "a write got offset {} after one at offset {} of the same topic was acknowledged",
                *done.slot, *last));
        expect(
            examined.declared().promises.slots != Slots::kContiguous || *done.slot == *last + 1,
            fmt::format("offset {} follows offset {}, and the backend declares slots: contiguous",
                        *done.slot, *last));
      }
      last = done.slot;
    }
    if (!last_x || !examined.keeps_latest() || !may_delete(examined)) return;
    const Result<Ack> gone = a.session().commit({"x", "gone", true}, a.soon());
    expect(gone.has_value(), "a delete failed: " + examined.said(gone.error()));
    const Committed anew = a.commit("anew", "x");
    if (anew.slot > last_x) return;
    throw CheckFailed{fmt::format("a write got offset {} after offset {} of {} was deleted",
                                  *anew.slot, *last_x, examined.named("x")),
                      false, examined.advice().declare_restarts()};
  });
}

void open_changes_nothing(ExaminedBackend& examined) {
  examined.reset("open");
  examined.alone([&](Runtime& runtime) {
    Client writer = examined.open(0, runtime);
    const Committed done = writer.commit("A1");
    { const Client passing = examined.open(1, runtime); }
    static_cast<void>(examined.open(2, runtime).close());
    examined.expect_drained(runtime, {done});
    const Committed next = writer.commit("A2");
    examined.expect_drained(runtime, {done, next});
  });
}

void deletes(ExaminedBackend& examined) {
  const Deletes declared = deletes_of(examined.declared());
  if (declared == Deletes::kNone) throw CheckSkipped{"it declares that it has no deletes"};
  examined.reset("deletes");
  const auto is_mark = [](const Entry& entry) { return entry.is_delete && entry.payload == "A2"; };
  examined.alone([&](Runtime& runtime) {
    Client writer = examined.open(0, runtime);
    Client reader = examined.open(1, runtime);
    writer.commit("A1");
    static_cast<void>(reader.read_until("A1"));
    const Result<Ack> ack = writer.session().commit({"x", "A2", true}, writer.soon());
    expect(ack.has_value(), "a delete failed: " + examined.said(ack.error()));
    const bool either_will_do = declared == Deletes::kUndeclared && examined.keeps_latest();
    if (declared == Deletes::kLeaveNothing || either_will_do) {
      const std::optional<Entry> entry = reader.read_gone("A1");
      expect(!entry || is_mark(*entry),
             "B read " + or_nothing(entry) + " after a delete was acknowledged");
      if (!entry || either_will_do) return;
      throw CheckSkipped{
          "it marks what is deleted; a mark that gets lost is noticed when you add " +
          examined.advice().declare_deletes(Deletes::kMarked)};
    }
    const auto must = [&](const std::optional<Entry>& found, std::string_view came) {
      if (found && is_mark(*found)) return;
      throw CheckFailed{
          std::string(came) + or_nothing(found) + " after delete 'A2' was acknowledged", false,
          found ? std::string() : examined.advice().declare_deletes(Deletes::kLeaveNothing)};
    };
    must(reader.read_until("A2"), "B read ");
    const std::vector<Entry> drained = examined.drain(runtime, "x", {"A2"});
    must(drained.empty() ? std::nullopt : std::optional<Entry>(drained.back()),
         "the final read ends with ");
  });
}

/// Names that become one if case, accents, separators or escapes are ignored, or if long ones are
/// cut short. None has a blank, which many text protocols cannot carry.
std::vector<std::string> similar_topics() {
  std::vector<std::string> topics = {"x",   "X",   "",         "%",       "log", "x/y",
                                     "x_y", "x-y", "x.y",      "x:y",     "xy",  "x%2Fy",
                                     "y",   "e",   "\xC3\xA9", "\xC3\xA8"};
  for (const std::size_t length : {40U, 120U, 300U}) {
    for (const char last : {'a', 'b'}) topics.push_back(std::string(length - 1, 'k') + last);
  }
  return topics;
}

// All are written before any is read, or a write could not show that it replaced another one.
void write_then_read_all(ExaminedBackend& examined, const std::vector<std::string>& topics) {
  examined.reset("topics", topics);
  examined.alone([&](Runtime& runtime) {
    Client client = examined.open(0, runtime);
    std::vector<Committed> commits;
    for (const std::string& topic : topics) {
      commits.push_back(client.commit("number " + std::to_string(commits.size()), topic));
    }
    for (std::size_t i = 0; i < topics.size(); ++i) {
      // A small cache has evicted the first ones.
      const bool may_be_gone = may_forget(examined.declared().promises) && i + 1 < topics.size();
      std::vector<Entry> found = may_be_gone
                                     ? examined.drain(runtime, topics[i])
                                     : examined.drain(runtime, topics[i], {commits[i].payload});
      if (!examined.is_feed()) {
        if (std::optional<Entry> entry = client.read(topics[i])) found.push_back(*entry);
      }
      for (const Entry& entry : found) {
        const auto source = static_cast<std::size_t>(
            std::ranges::find(commits, entry.payload, &Committed::payload) - commits.begin());
        if (source == i || source == commits.size()) continue;
        throw CheckFailed{fmt::format("{} shows what was written to {}", shown_topic(topics[i]),
                                      shown_topic(topics[source]))};
      }
      if (may_be_gone && found.empty()) continue;
      examined.expect_drained(runtime, {commits[i]}, topics[i]);
      if (!examined.is_feed()) expect_read(client, commits[i], topics[i]);
    }
  });
}

void topics_apart(ExaminedBackend& examined) {
  check_within_limits(examined, CheckInput::kTopic, similar_topics(),
                      [&](const auto& topics) { write_then_read_all(examined, topics); });
}

}  // namespace

std::vector<DoctorCheck> single_client_checks() {
  return {
      {"declaration", "what it offers is among what it claims, and it has at least one node",
       "`offers` has a guarantee that neither `level` nor `claims` brings", &declaration},
      {"claims-can-break",
       "each guarantee it claims can be exercised with the `slots` and `reads` it declares",
       "`claims` was left as it is: by default it has all four session guarantees", &claims},
      {"reads-nothing-at-first",
       "a topic that nobody wrote to is empty, in reads and in the final read",
       "reset keeps the data of the previous run, or a missing key is returned as an empty value",
       &reads_nothing_at_first, nullptr, true},
      {"reads-back",
       "a short message that was acknowledged is read by its own session and by another one, and "
       "the final read shows all of them in the order of their offsets",
       "a call fails, and its error says why; a read returns nothing or something older; the final "
       "read leaves something out, or lists in another order",
       &reads_back,
       nullptr,
       true,
       {},
       false,
       {"after a put, a get returns its value to the same client, to another one and at the end",
        "a call fails, and its error says why; a get returns nothing or an older value"}},
      {"reset-isolates",
       "after a reset no data of the previous run is visible, and the same writes get the same "
       "offsets",
       "names in the store do not begin with the run's id (RunInfo::id), or a counter outlives a "
       "reset",
       &reset_isolates,
       nullptr,
       false,
       {{},
        "names in the store do not begin with the run's name (`run` of the reset), or a counter "
        "outlives a reset"}},
      {"other-read-refused", "the kind of read it does not declare is an error",
       "`poll` (or `receive`) returns nothing where it should return kRejected", &the_other_read},
      {"payloads",
       "a value is read back byte for byte by its own session, by another one and by the final "
       "read: empty, 1 MiB, every Unicode plane, quotes, newlines, NUL, all 256 bytes; or it is "
       "refused each time, and nothing changes",
       "a text column or a C string where bytes are meant; quoting; a long value is cut short",
       &payloads},
      {"slots",
       "offsets grow with each acknowledged write of a topic and are as declared: consecutive if "
       "contiguous, absent if none",
       "the offset is counted by the session and not by the store, or over all topics at once",
       &slots},
      {"open-changes-nothing", "opening and closing sessions changes no data",
       "open writes a marker, or registers the client, in the log itself", &open_changes_nothing},
      {"deletes",
       "a delete is read back as a delete, with its payload",
       "the flag of a delete (Message::is_delete) is not stored beside the payload; or a delete "
       "leaves nothing behind, where a mark with its payload has to stay",
       &deletes,
       nullptr,
       false,
       {{},
        "`delete` of the request is not stored beside the payload; or a delete leaves nothing "
        "behind, where a mark with its payload has to stay"},
       false,
       {"after a delete, a get of that key returns nothing",
        "the delete goes to another key, or a cache keeps the value"}},
      {"topics-apart", "what is written to one topic shows in no other, whatever their names are",
       "topic names are joined with '/' and not escaped, the case of letters is ignored, "
       "characters "
       "are replaced, or long names are cut short",
       &topics_apart},
  };
}

}  // namespace causalcheck
