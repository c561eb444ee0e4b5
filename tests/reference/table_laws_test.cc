// Laws that the verdicts on tables obey. They need neither a reference nor a list of bugs.
#include <gtest/gtest.h>
#include <rapidcheck.h>

#include <algorithm>
#include <sstream>
#include <string>
#include <vector>

#include "checker/checker.h"
#include "tests/reference/random_table.h"
#include "tests/reference/table_shorthand.h"

namespace causalcheck::reference {
namespace {

void check_law(void (*law)(Chance&)) {
  rc::detail::TestParams params;
  params.seed = first_table_seed();
  params.maxSuccess = static_cast<int>(table_runs());
  params.maxDiscardRatio = 30;
  const rc::Gen<rc::Random> randoms = [](const rc::Random& random, int) {
    return rc::shrinkable::just(random);
  };
  const auto result = rc::detail::checkTestable(
      [&] {
        Chance chance(*randoms);
        law(chance);
      },
      rc::detail::TestMetadata(), params);
  std::ostringstream text;
  rc::detail::printResultMessage(result, text);
  EXPECT_TRUE(result.is<rc::detail::SuccessResult>()) << text.str();
}

bool is_broken(const TableCase& table) {
  return check(table.history()).verdict == Verdict::kBreaks;
}

void require_verdict(const TableCase& table, bool breaks) {
  if (is_broken(table) != breaks)
    RC_FAIL((breaks ? "This has to break: " : "This has to hold: ") + table.text());
}

TableShape faulty_shape(Chance& chance, const std::vector<TableKind>& kinds) {
  return {chance.pick(kinds), chance.pick<const char*>({nullptr, "eventual", "session", "causal"}),
          chance.percent(50), chance.percent(40), true};
}

TableShape any_faulty_shape(Chance& chance) {
  using enum TableKind;
  return faulty_shape(chance, {kMap, kExpiry, kCache, kEviction, kLinearizable, kReplicas,
                               kReplicas, kQueue, kWatch});
}

// The final reads of a linearizable store are made only once, so an unanswered write may land
// between them. Such a history is compared without its `settle`.
TableCase table_for_any_level(Chance& chance) {
  TableCase table = random_table(any_faulty_shape(chance), chance);
  if (table.has_unanswered()) {
    std::erase_if(table.calls,
                  [](const ApiCall& call) { return call.invocation.verb == ApiVerb::kSettle; });
  }
  return table;
}

TEST(TableLaws, WhatBreaksALevelBreaksEveryStrongerOne) {
  check_law([](Chance& chance) {
    TableCase table = table_for_any_level(chance);
    table.connects = table.connects || chance.percent(50);
    bool breaks = false;
    for (const auto& [level, scope] : std::vector<std::pair<Datum, Datum>>{{"eventual", {}},
                                                                           {"session", {}},
                                                                           {"causal", "key"},
                                                                           {"causal", {}},
                                                                           {"linearizable", {}}}) {
      table = table.with("consistency", level).with("scope", scope);
      if (breaks) require_verdict(table, true);
      breaks = breaks || is_broken(table);
    }
    RC_PRE(breaks);
  });
}

TEST(TableLaws, AFurtherClaimHidesNoViolation) {
  check_law([](Chance& chance) {
    using enum Guarantee;
    TableCase table = table_for_any_level(chance);
    RC_PRE(is_broken(table));
    for (int i = 0; i < 3; ++i) {
      table.claims.insert(chance.pick<Guarantee>({kReadYourWrites, kMonotonicReads, kCausal,
                                                  kNoLostUpdates, kRealTime, kSnapshotIsolation,
                                                  kSerializable, kStrictSerializable}));
      require_verdict(table, true);
    }
  });
}

TEST(TableLaws, AFurtherPromiseHidesNoViolation) {
  check_law([](Chance& chance) {
    const TableCase table = random_table(any_faulty_shape(chance), chance);
    RC_PRE(is_broken(table));
    const TableCase strictest = table_of(
        "{sorted:true,atomic:true,exact_expiry:true,evicts:false,siblings:false,queue:fifo} "
        "{duplicates:false,lag_ms:0,watch:[ordered,unique,complete,latest,stops,atomic,readable]}");
    for (const auto& [field, value] : strictest.contract.members())
      require_verdict(table.with(field.c_str(), value), true);
  });
}

/// Puts the calls of `ending` behind those of a correct store, which use other keys.
TableCase after_legal_calls(TableCase ending, Chance& chance) {
  std::vector<ApiCall> calls =
      random_table({.overlaps = chance.percent(50), .has_ranges = false}, chance).calls;
  for (ApiCall& call : calls)
    call.reply.called_ms = call.reply.returned_ms = ending.calls.front().reply.called_ms;
  for (ApiCall& call : ending.calls) {
    call.start += 10'000;
    call.end += 10'000;
  }
  ending.calls.insert(ending.calls.begin(), calls.begin(), calls.end());
  return ending;
}

TEST(TableLaws, ARelaxationExcusesOnlyWhatItNames) {
  check_law([](Chance& chance) {
    // Each anomaly, with the only relaxation that allows it.
    const std::vector<std::pair<std::string, std::string>> anomalies{
        {"put[x,w1] get[x]=null", "{evicts:true}"},
        {"put[x,w1] put[xy,w2] list[x]=[x]", "{evicts:true}"},
        {"put[x,w1] delete[x] get[x]=w1", ""},
        {"put[x,w1] clear[] has[x]=true", ""},
        {"put[x,w1] put[x,w2] get[x]=w1", ""},
        {"put[x,w1] get[x]=w2", ""},
        {"clear[] put[x,w1] values[]=[w2]", ""},
        {"put[x,w1] count[{gte:x}]=2", ""},
        {"put[x,w1] put[xy,w2] list[x]=[xy,x]", "{sorted:false}"},
        {"put[x,w1] put[y,w2] scan[{gte:x}]=[y,x]", ""},
        {"put[x,w1] putIf[x,w2,w1]=true &B:putIf[x,w3,w1]=true", "{atomic:false}"},
        {"putExpiring[x,w1,10000] wait[13000,true] get[x]=w1", "{exact_expiry:false}"},
        {"putExpiring[x,w1,10000] wait[13000,false] get[x]=w1", ""},
        {"enqueue[w1] drain[]=[w1,w1]", "{duplicates:true}"},
        {"enqueue[w1] enqueue[w2] drain[]=[w2,w1]", "{queue:any}"},
        {"enqueue[w1] dequeue[]=null", "{lag_ms:50}"},
        {"enqueue[w1] length[]=2", ""},
        {"enqueue[w1] drain[]=[]", ""},
    };
    const auto [calls, excuse] = chance.pick(anomalies);
    std::string contract = "{sorted:true,exact_expiry:true,queue:fifo,duplicates:false}";
    bool is_excused = false;
    for (const char* relaxation :
         {"{evicts:true}", "{sorted:false}", "{atomic:false}", "{exact_expiry:false}",
          "{duplicates:true}", "{queue:any}", "{lag_ms:50}", "{capacity:100}", "{ttl_ms:900000}",
          "{durability:sync}", "{siblings:true}"}) {
      if (!chance.percent(30)) continue;
      contract += relaxation;
      is_excused = is_excused || excuse == relaxation;
    }
    require_verdict(after_legal_calls(table_of(contract + calls), chance), !is_excused);
  });
}

TEST(TableLaws, AWriteThatDoesNothingIsFoundAtEveryLevel) {
  check_law([](Chance& chance) {
    struct Write {
      std::string before, call, after;
    };
    const auto write = chance.pick<Write>({
        {"null", "put[x,w2]", "w2"},
        {"w1", "put[x,w2]", "w2"},
        {"w1", "delete[x]", "null"},
        {"w1", "remove[x]=true", "null"},
        {"w1", "take[x]=w1", "null"},
        {"w1", "putIf[x,w2,w1]=true", "w2"},
        {"null", "putIfAbsent[x,w2]=true", "w2"},
        {"null", "getOrPut[x,w2]=w2", "w2"},
        {"null", "increment[x,2]=2", "2"},
        {"5", "increment[x,2]=7", "7"},
        {"null", "append[x,w2]=true", "w2"},
        {"long", "append[x,w2]=true", "longw2"},
        {"w1", "putExpiring[x,w2,900000]", "w2"},
        {"w1", "expire[x,10000] wait[13000,false]", "null"},
        {"w1", "putMany[[[x,w2]]]", "w2"},
        {"w1", "deleteMany[[x]]", "null"},
        {"w1", "batch[[{op:put,key:x,value:w2}]]", "w2"},
        {"w1", "transact[[{op:delete,key:x}]]=[null]", "null"},
        {"w1", "clear[]", "null"},
        {"w1", "deleteRange[{gte:x}]", "null"},
        {"w1", "deletePrefix[x]", "null"},
        {"w1", "begin[]#1 1.put[x,w2] 1.commit[]", "w2"},
    });
    std::string text =
        "{consistency:" +
        chance.pick<std::string>({"null", "eventual", "session", "causal", "linearizable"}) + "} ";
    // The manual states this limit: an expiry does not have to reach every replica.
    RC_PRE(!write.call.starts_with("expire") || !text.starts_with("{consistency:eventual"));
    if (chance.percent(70)) text += "connects ";
    if (write.before != "null")
      text += (chance.percent(30) ? "{evicts:true} put[x," : "put[x,") + write.before + "] ";
    text += "get[x]=" + write.before + "* " + write.call + " settle[]";
    for (const std::string& shown : {write.after, write.before}) {
      require_verdict(
          after_legal_calls(table_of(text + " get[x]=" + shown + " B:get[x]=" + shown), chance),
          shown == write.before);
    }
  });
}

Datum renamed(const Datum& datum, const PlainMap& names) {
  if (datum.is_object()) {
    Datum::Members members = datum.members();
    for (auto& [name, member] : members) member = renamed(member, names);
    return Datum::of_object(members);
  }
  if (!datum.is_list()) return names.contains(datum) ? names.at(datum) : datum;
  std::vector<Datum> items = datum.items();
  for (Datum& item : items) item = renamed(item, names);
  return Datum::of_list(items);
}

void rename_keys(const PlainMap& names, TableCase& table) {
  for (ApiCall& call : table.calls) {
    call.invocation.arguments = renamed(call.invocation.arguments, names);
    call.reply.result = renamed(call.reply.result, names);
  }
}

PlainMap keys_behind(const std::string& prefix) {
  return {{"a", prefix + "a"}, {"ab", prefix + "ab"}, {"b", prefix + "b"}, {"c", prefix + "c"}};
}

TEST(TableLaws, NamesOfKeysAndClientsChangeNoVerdict) {
  check_law([](Chance& chance) {
    TableShape shape = any_faulty_shape(chance);
    shape.has_ranges = shape.kind == TableKind::kEviction || chance.percent(50);
    TableCase table = random_table(shape, chance);
    const bool breaks = is_broken(table);
    // Ranges need the keys to keep their order.
    rename_keys(
        shape.has_ranges ? keys_behind("ü/") : PlainMap{{"a", "z"}, {"ab", "7"}, {"b", "a"}},
        table);
    const auto last = chance.pick<ClientId>({2, 3, 31});
    for (ApiCall& call : table.calls) call.client = last - call.client;
    require_verdict(table, breaks);
  });
}

TEST(TableLaws, CallsOnUnrelatedKeysChangeNoVerdict) {
  check_law([](Chance& chance) {
    TableShape shape =
        faulty_shape(chance, {TableKind::kMap, TableKind::kLinearizable, TableKind::kReplicas});
    shape.has_ranges = false;
    TableCase table = random_table(shape, chance);
    const bool breaks = is_broken(table);
    Position delay = 0;
    for (ApiCall& call : table.calls) {
      if (call.invocation.verb == ApiVerb::kSettle) delay = 100'000;
      call.start = call.start * 10 + delay;
      call.end = call.end * 10 + delay;
    }
    for (auto i = chance.pick<ClientId>({1, 2, 9}); i > 0; --i) {
      TableCase other = random_table(
          {.overlaps = true, .loses_answers = shape.loses_answers, .has_ranges = false}, chance);
      rename_keys(keys_behind(std::to_string(i)), other);
      for (const ApiCall& call : other.calls) {
        table.calls.push_back({call.invocation, call.reply, call.client + 3 * i,
                               call.start * 10 + i, call.end * 10 + i});
      }
    }
    std::ranges::sort(table.calls, {}, &ApiCall::start);
    require_verdict(table, breaks);
  });
}

}  // namespace
}  // namespace causalcheck::reference
