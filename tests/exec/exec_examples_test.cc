// The example adapters, run as other programs.
#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "harness/support/files/temporary_folder.h"
#include "tests/exec/fuzz_exec.h"

namespace causalcheck {
namespace {

TEST(ExecExamples, HoldInCpp) {
  const Ran ran = fuzz(CAUSALCHECK_EXAMPLE, "--seed 1 --runs 40 --topics 2");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
  EXPECT_TRUE(has(ran.output, "handles one request at a time")) << ran.output;
}

TEST(ExecExamples, HoldInPython) {
  if (!can_run("python3")) GTEST_SKIP() << "no python3: install the package python3";
  const Ran ran = fuzz("python3 " + kExamples + "store.py", "--seed 1 --runs 20");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
}

TEST(ExecExamples, HoldInNode) {
  if (!can_run("node")) GTEST_SKIP() << "no node: install the package nodejs";
  const Ran ran = fuzz("node " + kExamples + "store.js", "--seed 1 --runs 20");
  EXPECT_EQ(ran.exit_code, 0) << ran.output;
}

TEST(ExecExamples, TheKeyValueStoreHoldsUntilItIgnoresConditions) {
  if (!can_run("python3")) GTEST_SKIP() << "no python3: install the package python3";
  const std::string flags = "--seed 1 --runs 20 --topics 2 --shrink-time 0 --verbose";
  const Ran right = fuzz("python3 " + kExamples + "compare_and_set.py", flags);
  EXPECT_EQ(right.exit_code, 0) << right.output;
  EXPECT_TRUE(has(right.output, "no-lost-updates      holds")) << right.output;
  const TemporaryFolder folder = TemporaryFolder::make("exec").value();
  std::ofstream(folder.path() + "/wrong.py")
      << "import sys\nsys.path.insert(0, '" << kExamples
      << "')\nimport compare_and_set as store\nstore.commit_if = store.commit\nstore.main()\n";
  const Ran wrong = fuzz("python3 " + folder.path() + "/wrong.py", flags);
  EXPECT_EQ(wrong.exit_code, 1) << wrong.output;
  EXPECT_TRUE(has(wrong.output, "no-lost-updates      breaks")) << wrong.output;
}

TEST(ExecExamples, TransactionsReadAndThenWriteAKeyWhereIsolationIsChecked) {
  if (!can_run("python3")) GTEST_SKIP() << "no python3: install the package python3";
  const TemporaryFolder folder = TemporaryFolder::make("exec").value();
  // A transaction that writes reads the values from before the last change.
  std::ofstream(folder.path() + "/wrong.py")
      << "import sys\nsys.path.insert(0, '" << kExamples << "')\nimport transactions as t\n"
      << "right, before = t.transact, {}\n"
      << "def transact(steps):\n"
      << "    written = {s['topic'] for s in steps if 'payload' in s}\n"
      << "    read = [s['topic'] for s in steps if 'payload' not in s]\n"
      << "    old = [before.get(k) if k in written else t.store.get(k) for k in read]\n"
      << "    before.update({k: t.store.get(k) for k in written})\n"
      << "    right(steps)\n"
      << "    return {'entries': old}\n"
      << "t.transact = transact\nt.main()\n";
  const std::string wrong = "python3 " + folder.path() + "/wrong.py";
  const std::string flags = "--seed 1 --runs 5 --topics 3 --shrink-time 0";
  EXPECT_EQ(fuzz(wrong, flags).exit_code, 0);  // other runs name each key once
  const std::string isolated = flags + " --claim snapshot-isolation";
  const Ran lost = fuzz(wrong, isolated + " --verbose");
  EXPECT_TRUE(has(lost.output, "snapshot-isolation   breaks")) << lost.output;
  const Ran right = fuzz("python3 " + kExamples + "transactions.py", isolated);
  EXPECT_EQ(right.exit_code, 0) << right.output;
}

TEST(ExecExamples, TransactionsHoldUntilAReadForgetsAKey) {
  if (!can_run("python3")) GTEST_SKIP() << "no python3: install the package python3";
  const std::string flags = "--seed 1 --runs 20 --topics 2 --shrink-time 0 --verbose";
  const Ran right = fuzz("python3 " + kExamples + "transactions.py", flags);
  EXPECT_EQ(right.exit_code, 0) << right.output;
  EXPECT_TRUE(has(right.output, "read-atomic          holds")) << right.output;
  const TemporaryFolder folder = TemporaryFolder::make("exec").value();
  // The second key of a transaction is read as it was before the last change.
  std::ofstream(folder.path() + "/wrong.py")
      << "import sys\nsys.path.insert(0, '" << kExamples << "')\nimport transactions as t\n"
      << "put, right, old = t.put, t.transact, {}\n"
      << "def remember(step):\n    old.clear()\n    old.update(t.store)\n    put(step)\n"
      << "def transact(steps):\n"
      << "    if any('payload' in step for step in steps):\n        return right(steps)\n"
      << "    return {'entries': [t.get(steps[0])] + [old.get(s['topic']) for s in steps[1:]]}\n"
      << "t.put, t.transact = remember, transact\nt.main()\n";
  const Ran wrong = fuzz("python3 " + folder.path() + "/wrong.py", flags + " --verbose");
  EXPECT_EQ(wrong.exit_code, 1) << wrong.output;
  EXPECT_TRUE(has(wrong.output, "read-atomic          breaks")) << wrong.output;
}

TEST(ExecExamples, TheWrongOneIsCaught) {
  if (!can_run("python3")) GTEST_SKIP() << "no python3: install the package python3";
  const Ran ran = fuzz("python3 " + kExamples + "wrong_store.py",
                       "--seed 1 --runs 20 --shrink-runs 50 --verbose");
  EXPECT_EQ(ran.exit_code, 1) << ran.output;
  EXPECT_TRUE(has(ran.output, "read-your-writes     breaks")) << ran.output;
  EXPECT_TRUE(has(ran.output, "no-lost-writes       holds")) << ran.output;
}

}  // namespace
}  // namespace causalcheck
