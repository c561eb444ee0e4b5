// One example for each rule of checker/model that the random histories reach rarely or never.
// In <right|wrong>, the first form has to hold and the second has to break.
#include <gtest/gtest.h>

#include <initializer_list>
#include <string>

#include "checker/checker.h"
#include "checker/model/model.h"
#include "tests/reference/table_shorthand.h"

namespace causalcheck::reference {
namespace {

bool breaks_any_rule(const History& history) { return check(history).verdict == Verdict::kBreaks; }

void expect_rules(const std::string& setting, std::initializer_list<std::string> examples,
                  bool (*breaks)(const History&) = breaks_any_rule) {
  for (const std::string& example : examples) {
    const std::size_t open = example.find('<');
    const std::size_t bar = example.find('|');
    const std::size_t close = example.find('>');
    for (const bool is_wrong : {false, true}) {
      const std::size_t from = (is_wrong ? bar : open) + 1;
      const std::string text = setting + " " + example.substr(0, open) +
                               example.substr(from, (is_wrong ? close : bar) - from) +
                               example.substr(close + 1);
      EXPECT_EQ(breaks(table_of(text).history()), is_wrong) << text;
    }
  }
}

TEST(TableRules, Errors) {
  expect_rules("", {
                       "put[a,v1]<~|!>",
                       "put[a,v1]<?|> get[a]!",
                       "put[a,<v1|1>] increment[a,1]!",
                       "invariant[]=<true|false>",
                       "invariant[]=<null|unbalanced>",
                       "begin[]#1 1.put[a,v1]<~|> 1.commit[]!",
                   });
}

TEST(TableRules, Listings) {
  expect_rules("put[a,v1] put[b,v2]",
               {
                   "keys[]=[a,b<|,a>]",
                   "keys[]=[a,b<|,c>]",
                   "{sorted:<false|true>} keys[]=[b,a]",
                   "size[]=<2|3>",
                   "list[a]=[a<|,b>]",
                   "scan[{limit:1}]=[a<|,b>]",
                   "scan[{limit:1,reverse:true}]=[<b|a>]",
                   "values[]=[v1,<v2|v1>]",
                   "getMany[[a,c]]=[v1<,null|>]",
                   "n.put[a,v3] get[a]=<v1|v3>",
                   "{stores_null:true} put[a,null] get[a]=<null|{$:undefined}>",
               });
}

TEST(TableRules, Handles) {
  expect_rules("put[a,v1] put[b,v2]",
               {
                   "snapshot[]#1 put[a,v3] 1.get[a]=<v1|v3>",
                   "iterate[{}]#1 1.next[]=[a,v1] 1.next[]=<[b,v2]|null>",
                   "cursor[]#1 1.seek[a]=<[a,v1]|[b,v2]>",
                   "cursor[]#1 1.seek[b]=[b,v2] 1.prev[]=<[a,v1]|null>",
                   "{cursors:<weak|snapshot>} iterate[{}]#1 put[a,v3] 1.next[]=[a,v3]",
                   "{cursors:<weak|live>} iterate[{}]#1 put[a,v3] 1.next[]=[a,v1]",
                   "begin[]#1 1.put[a,v3] 1.get[a]=<v3|v1>",
                   "begin[]#1 1.put[a,v3] 1.<commit|rollback>[] get[a]=v3",
                   "{isolated:true} begin[]#1 1.put[a,v3] get[a]=<v1|v3>",
               });
}

TEST(TableRules, Races) {
  expect_rules(
      "",
      {
          "putIfAbsent[a,v1]=true &B:putIfAbsent[a,v2]=<false|true>",
          "{atomic:<false|null>} increment[a,1]=1 &B:increment[a,1]=1",
          "{atomic:<null|true>} putMany[[[a,v1],[b,v2]]] &B:getMany[[a,b]]=[v1,null]",
          "put[a,v1] put[a,v2] &B:put[a,v3] C:get[a]=<v2|v1>",
          "+linearizable {atomic:false} put[a,v1] C:putIf[a,null,null]=<false|true> &B:get[a]=v1",
          "put[a,v1] put[a,v2] putIf[a,v3,<v2|v1>]=true",
          "put[a,v1] put[a,v2] &B:get[a]=<v1|v3>",
          "{atomic:false} put[a,v2] &B:put[a,v3] C:get[a]=v2 C:get[a]=v3 C:get[a]=<v3|v2>",
          "{atomic:<false|null>} put[a,v2] &B:put[a,v3] C:get[a]=v2 C:get[a]=v3",
          "{atomic:<false|null>} put[a,v1] take[a]=v1 &B:take[a]=v1",
          "connects +linearizable put[a,v1] put[a,v2]? B:get[a]=v2 C:get[a]=<v2|v1>",
          ("connects +<|strict->serializable transact[[{op:put,key:a,value:v1}]]=[null] "
           "B:transact[[{op:get,key:a}]]=[null]"),
          ("connects +serializable transact[[{op:get,key:a},{op:put,key:b,value:v1}]]=[null,null] "
           "&B:transact[[{op:get,key:b},{op:put,key:a,value:v2}]]=[<v1|null>,null]"),
      });
}

TEST(TableRules, AKeyWithTooManyOrdersToSearch) {
  std::string puts = "connects +linearizable put[a,v0]";
  for (int i = 1; i < 36; ++i) puts += " &put[a,v" + std::to_string(i) + "]";
  // All those puts are open while the reads run one after the other.
  for (const bool goes_back : {false, true}) {
    TableCase table = table_of(puts + " get[a]=v1 get[a]=v2 get[a]=" + (goes_back ? "v1" : "v3"));
    ClientId client = 0;
    for (ApiCall& call : table.calls) {
      call.client = client++;
      call.end += call.invocation.verb == ApiVerb::kPut ? 10'000 : 0;
    }
    EXPECT_EQ(breaks_any_rule(table.history()), goes_back);
  }
}

TEST(TableRules, Expiry) {
  expect_rules("putExpiring[a,v1,10000]",
               {
                   "wait[<9500|8000>,false] get[a]=null",
                   "wait[<10500|12000>,false] get[a]=v1",
                   "wait[13000,<true|false>] get[a]=v1",
                   "{exact_expiry:[<get|keys>]} wait[13000,false] keys[]=[a]",
                   "{exact_expiry:[<get|keys>]} wait[13000,false] delete[a] keys[]=[a]",
                   "timeToLive[a]=<9100|8000>",
                   "timeToLive[a]=<10900|12000>",
                   "{updates_keep_ttl:<null|true>} append[a,x]=true wait[13000,false] get[a]=v1x",
                   "{updates_keep_ttl:<null|false>} append[a,x]=true wait[13000,false] get[a]=null",
               });
}

TEST(TableRules, Eviction) {
  expect_rules("{capacity:2,eviction:lru} put[a,v1] put[b,v2]",
               {
                   "put[c,v3] putIfAbsent[b,v4]=<false|true>",
                   "put[c,v3] getOrPut[a,v4]=<v4|v1>",
                   "put[c,v3] getOrPut[b,v4]=<v2|v4>",
                   "get[a]=v1 put[c,v3] has[a]=<true|false>",
                   "put[c,v3] size[]=<2|1>",
                   "put[c,v3] keys[]=[<b|a>,c]",
               });
}

TEST(TableRules, Queues) {
  expect_rules("enqueue[v1]",
               {
                   "{lag_ms:50} length[]=<0|2>",
                   "{queue:any} dequeue[]=v2 <&|>B:enqueue[v2]",
                   "{lag_ms:<50|0>} dequeue[]=null",
                   "{queue:fifo} enqueue[v2] enqueue[v3] dequeue[]? dequeue[]=<v2|v3>",
                   "enqueue[v2] dequeue[]? drain[]=[<v2|>]",
                   "{duplicates:false} dequeue[]=v1 &B:dequeue[]=<null|v1>",
                   "{duplicates:false} enqueue[v2]<?|> drain[]=[v1,v2,v2]",
                   ("acks {duplicates:false,redelivery_ms:30000} dequeue[]#1=v1 <|1.ack[]> "
                    "wait[63000,false] drain[]=[v1]"),
                   "acks {redelivery_ms:30000} dequeue[]#1=v1 wait[<13000|63000>,false] drain[]=[]",
               });
}

TEST(TableRules, Watches) {
  expect_rules("watch[a]#1 put[a,v1]",
               {
                   ("{watch:[ordered]} put[a,v2] "
                    "1.notifications[]={events:[{key:a,value:v1,revision:5},{key:a,value:v2,"
                    "revision:<6|4>}]}"),
                   ("{watch:[unique]} put[b,v2]? "
                    "1.notifications[]={events:[{key:a,value:v1,revision:5},{key:a,value:v1,"
                    "revision:<6|5>}]}"),
                   ("{watch:[ordered,unique,complete]} delete[a] <|put[a,v2]> delete[a] "
                    "1.notifications[]={events:[{key:a,value:v1},{key:a},{key:a}]}"),
                   ("{watch:[ordered,complete]} put[a,v2] "
                    "1.notifications[]={first:<1|0>,events:[{key:a,value:v2}]}"),
                   ("{watch:[complete,resumable]} 1.close[] put[a,<v1|v2>] 1.resume[] "
                    "1.catchUp[a]={timed_out:true,events:[{key:a,value:v1}]}"),
                   "{evicts:<true|false>} 1.notifications[]={events:[{key:a,value:v1},{key:a}]}",
               });
}

TEST(TableRules, Sessions) {
  expect_rules(
      "connects {consistency:session} put[a,v1]",
      {
          "B:reconnect[A]=<false|true> B:get[a]=null",
          "B:get[a]=v1 <reopen[]|> B:get[a]=null",
          "B:delete[a] settle[] C:get[a]=v1 E:get[a]=v1 D:size[]=<1|0>",
          "delete[b] put[b,v2] B:delete[b] <|B:put[b,v3]> settle[] get[b]=null B:get[b]=null",
          "B:get[a]=v1 B:size[]=<1|0>",
          "<B:snapshot[]#1 B:get[a]=v1|B:get[a]=v1 B:snapshot[]#1> B:1.get[a]=null",
          "B:put[a,v2] C:get[a]=v1 C:get[a]=v2 C:get[a]=<v2|v1>",
          "{siblings:<true|false>} B:put[a,v2] get[a]=v1 get[a]=v2 B:delete[a] get[a]=v1",
          "{ttl_ms:<10000|90000>} B:get[a]=v1 wait[13000,false] B:get[a]=null",
      });
}

TEST(TableRules, CausalChains) {
  expect_rules("connects {consistency:causal} put[a,v1]",
               {
                   ("{scope:<key|all>} B:get[a]=v1 B:put[b,v2] C:get[b]=v2 C:put[c,v3] D:get[c]=v3 "
                    "D:get[a]=null"),
                   "{scope:<namespace|all>} n.put[b,v2] B:n.get[b]=v2 B:get[a]=null",
                   ("B:watch[b]#1 put[b,v2] B:1.notifications[]={events:[{key:b,value:v2}]} "
                    "B:get[a]=<v1|null>"),
                   "{atomic:<null|[putMany]>} putMany[[[b,v2],[c,v3]]] B:get[b]=v2 B:get[c]=null",
                   "{atomic:<null|[getMany]>} put[b,v2] B:getMany[[a,b]]=[null,v2]",
                   "put[b,v2] B:<putIfAbsent[b,v3]=false|has[b]=true> B:get[a]=null",
               });
}

TEST(TableRules, LostUpdates) {
  expect_rules("connects", {
                               "put[a,v1] B:putIf[a,v2,v1]=true C:putIf[a,v3,v1]=<false|true>",
                               "put[a,v1]<?|> B:putIf[a,v2,v1]=true C:putIf[a,v3,v1]=true",
                               "{atomic:[increment]} increment[a,1]=1 B:increment[a,2]=<3|2>",
                               "append[a,x]=true B:append[a,y]=true settle[] C:get[a]=<xy|y>",
                           });
}

TEST(TableRules, AnUpdateMayFollowAWriteThatItHadNotSeen) {
  expect_rules("connects", {
                               "append[a,x]=true <B:|>put[a,v1] C:get[a]=v1x",
                               "increment[a,2]=2 <B:|>put[a,5] C:get[a]=7",
                               "increment[a,1]=1 increment[a,1]=2 <B:clear[]|> get[a]=1",
                               "increment[a,1]=1 increment[a,1]=2 B:delete[<a|b>] get[a]=1",
                           });
}

bool breaks_with_revisions(const History& given) {
  History history = given;
  history.declared.slots = Slots::kSparse;
  for (ApiCall& call : history.api_calls) {
    if (call.invocation.verb == ApiVerb::kPut) call.reply.revision = call.reply.result.number();
  }
  return breaks_any_rule(history);
}

TEST(TableRules, Revisions) {
  expect_rules("connects", {"put[a,v1]=5 B:put[a,v2]=<4|6> C:get[a]=v2 C:get[a]=v1"},
               breaks_with_revisions);
}

/// The user's operation adds its argument to a sum, and returns that.
bool breaks_own_model(const History& history) {
  const auto step = [&](const model::OwnQuestion& asked) {
    const double sum =
        asked.state + history.api_calls[asked.call].invocation.arguments.at(0).number();
    return std::vector{model::OwnStep{sum, Datum::of_number(sum)}};
  };
  return model::check_calls(history, step).failure.has_value();
}

TEST(TableRules, OwnOperations) {
  expect_rules("",
               {
                   "operation[1]=3 <&|>B:operation[2]=2",
                   "operation[1]<?|~> operation[2]=2 operation[0]=3",
                   "connects {consistency:eventual} operation[1]=1 B:operation[2]=<2|4>",
                   "connects {consistency:<eventual|session>} B:operation[1]=1 B:operation[0]=0",
                   ("connects {consistency:<eventual|session>} operation[1]=1 B:operation[0]=1 "
                    "B:operation[0]=0"),
                   ("connects {consistency:<session|causal>} operation[1]=1 B:operation[2]=3 "
                    "C:operation[0]=2"),
               },
               breaks_own_model);
}

}  // namespace
}  // namespace causalcheck::reference
