// Texts, counters, nested documents, transactions, and the checks that compare whole views: each
// with a history that breaks, and a legal one that nearly does.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "checker/documents/judge.h"
#include "harness/sync/explain.h"
#include "harness/sync/files.h"
#include "tests/scratch_folder.h"

namespace causalcheck::documents {
namespace {

/// The first finding in a history of A and B, or why it is refused. `lines` have ' for ", and ;
/// between them.
std::string first_finding(const std::string& document, std::string lines) {
  lines = "{'sync_history':1,'document':'" + document + "','replicas':['A','B']};" + lines;
  std::ranges::replace(lines, '\'', '"');
  std::ranges::replace(lines, ';', '\n');
  const ScratchFolder folder;
  folder.write("history", lines);
  const Attempt<History> history = load_history(folder / "history");
  if (!history) return history.error().text;
  const Report report = judge(*history);
  if (report.findings.empty()) return "";
  const Finding& first = report.findings.front();
  return name_of(first.guarantee) + ": " + sentence(first, *history);
}

std::string both_show(const std::string& act, const std::string& view) {
  const std::string who = act == "quiet" ? "" : "'replica':'A','with':'B',";
  return "{'do':'" + act + "'," + who + "'shows':{'A':" + view + ",'B':" + view + "}};";
}

std::string conflict() {
  return "{'do':'put','replica':'A','key':'k','value':'1','shows':{'A':{'k':'1'}}};"
         "{'do':'put','replica':'B','key':'k','value':'2','shows':{'B':{'k':'2'}}};" +
         both_show("quiet", "{'k':'1'}");
}

TEST(WholeViews, ACleanRestartKeepsTheWinnerOfAConflict) {
  const std::string restart = conflict() + "{'do':'restart','replica':'A','shows':{'A':";
  EXPECT_EQ(first_finding("map", restart + "{'k':'1'}}}"), "");
  EXPECT_EQ(first_finding("map", restart + "{'k':'2'}}}"),
            "reload: At event 4, A shows {k=2} after a clean restart, but showed {k=1} before.");
}

TEST(WholeViews, ReceivingEverythingChangesNothing) {
  const std::string fresh = conflict() + "{'do':'replace','replica':'A','shows':{'A':";
  EXPECT_EQ(first_finding("map", fresh + "{'k':'1'}}}"), "");
  EXPECT_THAT(first_finding("map", fresh + "{'k':'2'}}}"), testing::HasSubstr("a fresh replica"));
  EXPECT_EQ(first_finding("map", conflict() + both_show("resend", "{'k':'1'}")), "");
  EXPECT_THAT(first_finding("map", conflict() + both_show("resend", "{'k':'2'}")),
              testing::StartsWith("idempotence"));
}

TEST(WholeViews, ChangeEventsGiveTheNewView) {
  const std::string add = "{'do':'add','replica':'A','key':'x','shows':{'A':['x']},'by_events':";
  EXPECT_EQ(first_finding("set", add + "{'A':['x']}}"), "");
  EXPECT_EQ(first_finding("set", add + "{'A':[]}}"),
            "change-events: At event 1, A shows {x}, but its change events turn {} into {}.");
}

TEST(DocumentShapes, EachEditOfATransactionSeesThoseBeforeIt) {
  const std::string edits =
      "{'do':'insert','replica':'A','key':'x','at':0,'more':true};"
      "{'do':'insert','replica':'A','key':'y','at':1,'shows':{'A':";
  EXPECT_EQ(first_finding("list", edits + "['x','y']}}"), "");
  EXPECT_THAT(first_finding("list", edits + "['y','x']}}"), testing::StartsWith("order"));
}

TEST(DocumentShapes, ConcurrentTextMayInterleaveButLosesNothing) {
  const std::string typed =
      "{'do':'insert','replica':'A','key':'ab','at':0,'shows':{'A':'ab'}};"
      "{'do':'insert','replica':'B','key':'\U0001F600c','at':0,'shows':{'B':'\U0001F600c'}};";
  const auto merged = [&](const std::string& text) {
    return first_finding("text", typed + both_show("sync", text));
  };
  EXPECT_EQ(merged("'a\U0001F600bc'"), "");
  EXPECT_THAT(merged("'ba\U0001F600c'"), testing::StartsWith("order"));
  EXPECT_THAT(merged("'abc'"), testing::HasSubstr("shows no \U0001F600"));
}

TEST(DocumentShapes, ACounterIsTheSumOfWhatArrived) {
  const std::string counted =
      "{'do':'increment','replica':'A','by':5,'shows':{'A':5}};"
      "{'do':'increment','replica':'B','by':2,'shows':{'B':2}};";
  const std::string partly = "{'do':'sync','replica':'A','with':'B','partly':true,'shows':";
  EXPECT_EQ(first_finding("counter", counted + partly + "{'A':5,'B':7}}"), "");
  EXPECT_THAT(first_finding("counter", counted + partly + "{'A':9,'B':7}}"),
              testing::StartsWith("integrity"));
  EXPECT_EQ(first_finding("counter", counted + both_show("sync", "5")),
            "monotonic-reads: At event 3, A shows 5, but the increments that it has add up to 7.");
}

std::string shared_list() {
  return "{'do':'put','replica':'A','key':'k','makes':'list','shows':{'A':{'k':[]}}};" +
         both_show("sync", "{'k':[]}") +
         "{'do':'insert','replica':'A','in':['k'],'key':'x','at':0,'shows':{'A':{'k':['x']}}};";
}

TEST(DocumentShapes, ConcurrentEditsInANestedListBothLast) {
  const std::string edits = shared_list() +
                            "{'do':'insert','replica':'B','in':['k'],'key':'y','at':0,"
                            "'makes':'map','shows':{'B':{'k':[{'id':'y'}]}}};";
  EXPECT_EQ(first_finding("nested", edits + both_show("sync", "{'k':[{'id':'y'},'x']}")), "");
  EXPECT_THAT(first_finding("nested", edits + both_show("sync", "{'k':['x']}")),
              testing::HasSubstr("A shows no y in k, although it has received event 4"));
}

TEST(DocumentShapes, OnlyAConcurrentEditMayKeepADeletedContainer) {
  const std::string deleted = "{'do':'delete','replica':'B','key':'k','shows':{'B':{}}};";
  const std::string kept = both_show("sync", "{'k':['x']}");
  EXPECT_EQ(first_finding("nested", shared_list() + deleted + kept), "");
  EXPECT_EQ(first_finding("nested", shared_list() + deleted + both_show("sync", "{}")), "");
  EXPECT_THAT(first_finding("nested", shared_list() + kept + deleted + kept),
              testing::StartsWith("monotonic-reads"));
}

TEST(DocumentShapes, ContainersMadeConcurrentlyMayMergeButMustConverge) {
  const std::string made =
      "{'do':'put','replica':'B','key':'k','makes':'list','more':true};"
      "{'do':'insert','replica':'B','in':['k'],'key':'y','at':0,'shows':{'B':{'k':['y']}}};"
      "{'do':'put','replica':'A','key':'k','makes':'list','more':true};"
      "{'do':'insert','replica':'A','in':['k'],'key':'x','at':0,'shows':{'A':{'k':['x']}}};";
  EXPECT_EQ(first_finding("nested", made + both_show("sync", "{'k':['x']}")), "");
  EXPECT_EQ(first_finding("nested", made + both_show("sync", "{'k':['x','y']}")), "");
  EXPECT_THAT(
      first_finding("nested", made + "{'do':'quiet','shows':{'A':{'k':['x']},'B':{'k':['y']}}}"),
      testing::StartsWith("convergence"));
}

TEST(DocumentShapes, ImpossibleWritesAreRefused) {
  for (const auto& [lines, why] : std::vector<std::pair<std::string, std::string>>{
           {"{'do':'insert','replica':'A','in':['k'],'key':'x','at':0}", "a container that the"},
           {"{'do':'increment','replica':'A','by':1}", "something that a map can do"},
           {"{'do':'put','replica':'A','key':'k','makes':'text'}", "begins with \"text\""},
           {"{'do':'put','replica':'A','key':'k','value':'1','more':true}", "inside a transaction"},
           {"{'do':'put','replica':'A','key':'k','value':'1','more':true};{'do':'wait','ms':1}",
            "a write of the same replica"},
           {"{'do':'replace','replica':'A'}", "may precede"}}) {
    EXPECT_THAT(first_finding("nested", lines), testing::HasSubstr(why));
  }
}

}  // namespace
}  // namespace causalcheck::documents
