// The limits of control groups, in trees of files as Docker, Kubernetes and systemd leave them.
#include "core/io/processors.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>

#include <gtest/gtest.h>

namespace causeway::io::processors_test {
namespace {

constexpr const char* kUnified =
    "22 1 8:1 / / rw - ext4 /dev/sda1 rw\n"
    "30 22 0:26 / /sys/fs/cgroup rw,nosuid shared:4 - cgroup2 cgroup2 rw,nsdelegate\n";

CgroupLimits limits_in(const std::map<std::string, std::string>& files) {
    std::string root = testing::TempDir() + "/cgroups.XXXXXX";
    EXPECT_NE(::mkdtemp(root.data()), nullptr);
    for (const auto& [path, text] : files) {
        std::filesystem::create_directories(std::filesystem::path(root + path).parent_path());
        std::ofstream(root + path) << text;
    }
    const CgroupLimits limits = cgroup_limits(root);
    std::filesystem::remove_all(root);
    return limits;
}

TEST(CgroupLimits, AContainerSeesItsGroupAsTheTop) {
    const CgroupLimits limits = limits_in({{"/proc/self/cgroup", "0::/\n"},
                                           {"/proc/self/mountinfo", kUnified},
                                           {"/sys/fs/cgroup/cpu.max", "50000 100000\n"},
                                           {"/sys/fs/cgroup/memory.max", "1048576\n"}});
    EXPECT_EQ(limits.processors, 0.5);
    EXPECT_EQ(usable_processors(limits), 1U);
    EXPECT_EQ(usable_memory_bytes(limits), 1048576U);
}

TEST(CgroupLimits, TheLowestOfNestedGroupsCounts) {
    const CgroupLimits limits = limits_in({{"/proc/self/cgroup", "0::/a/b:1/c\n"},
                                           {"/proc/self/mountinfo", kUnified},
                                           {"/sys/fs/cgroup/a/cpu.max", "400000 100000\n"},
                                           {"/sys/fs/cgroup/a/b:1/cpu.max", "75000 50000\n"},
                                           {"/sys/fs/cgroup/a/b:1/c/cpu.max", "max 100000\n"},
                                           {"/sys/fs/cgroup/a/b:1/c/memory.max", "max\n"},
                                           {"/sys/fs/cgroup/other/cpu.max", "1000 100000\n"}});
    EXPECT_EQ(limits.processors, 1.5);
    EXPECT_EQ(limits.memory_bytes, std::nullopt);
    EXPECT_EQ(usable_processors(limits), std::min(2U, usable_processors({})));
}

TEST(CgroupLimits, VersionOneHasItsOwnMountsAndThePathsOfTheHost) {
    const CgroupLimits limits = limits_in(
        {{"/proc/self/cgroup",
          "5:cpuset:/x\n4:cpu,cpuacct:/docker/1f/hub\n3:memory:/docker/1f\n0::/\n"},
         {"/proc/self/mountinfo",
          "31 30 0:27 / /sys/fs/cgroup/unified rw - cgroup2 cgroup2 rw\n"
          "32 30 0:28 / /sys/fs/cgroup/cpuset rw - cgroup cgroup rw,cpuset\n"
          "33 30 0:29 /docker/1f /sys/fs/cgroup/cpu,cpuacct ro - cgroup cgroup rw,cpu,cpuacct\n"
          "34 30 0:30 /docker/1f /sys/fs/cgroup/memory ro master:9 - cgroup cgroup rw,memory\n"},
         {"/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_quota_us", "-1\n"},
         {"/sys/fs/cgroup/cpu,cpuacct/cpu.cfs_period_us", "100000\n"},
         {"/sys/fs/cgroup/cpu,cpuacct/hub/cpu.cfs_quota_us", "300000\n"},
         {"/sys/fs/cgroup/cpu,cpuacct/hub/cpu.cfs_period_us", "100000\n"},
         {"/sys/fs/cgroup/memory/memory.limit_in_bytes", "4096\n"}});
    EXPECT_EQ(limits.processors, 3.0);
    EXPECT_EQ(limits.memory_bytes, 4096U);
}

TEST(CgroupLimits, WhatCannotBeReadIsNoLimit) {
    EXPECT_EQ(limits_in({}).processors, std::nullopt);
    for (const char* odd : {"", "100000\n", "100000 0\n", "x y\n"}) {
        EXPECT_EQ(limits_in({{"/proc/self/cgroup", "0::/gone\n"},
                             {"/proc/self/mountinfo", std::string("\nodd\n") + kUnified},
                             {"/sys/fs/cgroup/cpu.max", odd}})
                      .processors,
                  std::nullopt);
    }
    EXPECT_EQ(usable_processors({100'000.0, std::nullopt}), usable_processors({}));
}

}  // namespace
}  // namespace causeway::io::processors_test
