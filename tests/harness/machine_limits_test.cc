// The limits of cgroups, in made-up copies of /proc and /sys.
#include "harness/support/machine_limits.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "tests/scratch_folder.h"

namespace causalcheck {
namespace {

/// A machine with 64 processors, of which this process may use 48, and 1,024,000 free bytes.
class MachineLimits : public testing::Test {
 protected:
  MachineLimits() {
    root_.write("proc/self/status", "Name:\tx\nCpus_allowed_list:\t0-31,48-63\nMems_allowed:\t1\n");
    root_.write("proc/meminfo", "MemTotal: 9000 kB\nMemAvailable: 1000 kB\n");
  }
  void use_version2(const std::string& own) {
    root_.write("proc/self/cgroup", "0::" + own + '\n');
    root_.write("proc/self/mountinfo",
                "1 0 8:1 / / rw - ext4 /dev/a rw\n"
                "2 1 0:2 / /sys/fs/cgroup rw shared:4 - cgroup2 cgroup2 rw\n");
  }
  void set(const std::string& file, const std::string& text) {
    root_.write("sys/fs/cgroup/" + file, text + '\n');
  }
  [[nodiscard]] std::uint32_t processors() const { return usable_processors(root_.path()); }
  [[nodiscard]] std::uint64_t memory() const { return usable_memory(root_.path()); }

  ScratchFolder root_;
};

TEST_F(MachineLimits, WithoutAnyTheMachineCounts) {
  EXPECT_EQ(processors(), 48U);
  use_version2("/job");
  set("job/cpu.max", "max 100000");
  set("job/cpuset.cpus", "");
  set("job/memory.max", "max");
  set("other/cpu.max", "100000 100000");
  EXPECT_EQ(processors(), 48U);
  EXPECT_EQ(memory(), 1'024'000U);
}

TEST_F(MachineLimits, TheTightestAncestorCounts) {
  use_version2("/pod/job");
  set("pod/job/cpuset.cpus.effective", "0-3,8,10-11");
  EXPECT_EQ(processors(), 7U);
  set("pod/job/cpu.max", "400000 100000");
  EXPECT_EQ(processors(), 4U);
  set("pod/cpu.max", "150000 100000");
  EXPECT_EQ(processors(), 2U);
  set("pod/job/memory.max", "5000");
  set("pod/job/memory.current", "1000");
  EXPECT_EQ(memory(), 4000U);
  set("pod/memory.max", "9000");
  set("pod/memory.current", "8000");
  set("pod/memory.stat", "anon 7000\ninactive_file 600\nactive_file 400");
  EXPECT_EQ(memory(), 2000U);
  set("pod/memory.current", "20000");
  EXPECT_EQ(memory(), 0U);
}

TEST_F(MachineLimits, AContainerHasThemAtTheTopOfItsMount) {
  use_version2("/");
  set("cpu.max", "10000 100000");
  set("memory.max", "5000");
  EXPECT_EQ(processors(), 1U);
  EXPECT_EQ(memory(), 5000U);
}

TEST_F(MachineLimits, Version1HasAHierarchyForEachController) {
  root_.write("proc/self/cgroup",
              "3:cpuset:/pinned\n2:memory:/box/job\n1:cpu,cpuacct:/box\n0::/\n");
  root_.write("proc/self/mountinfo",
              "1 0 0:1 /box /sys/fs/cgroup/cpu,cpuacct rw - cgroup cgroup rw,cpu,cpuacct\n"
              "2 0 0:2 /box /sys/fs/cgroup/memory rw - cgroup cgroup rw,memory\n"
              "3 0 0:3 / /sys/fs/cgroup/cpuset rw - cgroup cgroup rw,cpuset\n");
  set("cpu,cpuacct/cpu.cfs_quota_us", "-1");
  set("cpu,cpuacct/cpu.cfs_period_us", "100000");
  set("cpuset/pinned/cpuset.cpus", "2-7");
  set("memory/memory.limit_in_bytes", "9223372036854771712");
  EXPECT_EQ(processors(), 6U);
  EXPECT_EQ(memory(), 1'024'000U);
  set("cpu,cpuacct/cpu.cfs_quota_us", "300000");
  set("memory/job/memory.limit_in_bytes", "5000");
  set("memory/job/memory.usage_in_bytes", "3000");
  set("memory/job/memory.stat", "inactive_file 1\ntotal_inactive_file 500");
  EXPECT_EQ(processors(), 3U);
  EXPECT_EQ(memory(), 2500U);
}

}  // namespace
}  // namespace causalcheck
