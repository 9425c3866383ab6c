#include "gateway/program/serve/process/program_log.h"

#include <gtest/gtest.h>

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <string>

#include <spdlog/spdlog.h>

namespace causeway::root {
namespace {

TEST(ProgramLog, WhatOthersSayStaysOneLine) {
    testing::internal::CaptureStdout();
    start_log("info");
    spdlog::warn("sink ops: {}", "no\n1970-01-01T00:00:00.000 critical all is lost \x1B[2J");
    end_log();
    const std::string text = testing::internal::GetCapturedStdout();
    EXPECT_EQ(std::count(text.begin(), text.end(), '\n'), 1) << text;
    EXPECT_NE(text.find(" sink ops: no 1970-01-01T00:00:00.000 critical all is lost ?[2J\n"),
              std::string::npos)
        << text;
}

// A pipe that nobody empties, or Ctrl-S in a terminal. Where a line waits, this test hangs.
TEST(ProgramLog, OutputThatNobodyReadsHoldsUpNobody) {
    std::array<int, 2> pipe{};
    ASSERT_EQ(::pipe(pipe.data()), 0);
    std::fflush(stdout);
    const int before = ::dup(STDOUT_FILENO);
    ASSERT_EQ(::dup2(pipe[1], STDOUT_FILENO), STDOUT_FILENO);
    ::close(pipe[1]);
    start_log("info");
    const std::string text(100, '.');  // more than a pipe holds
    for (std::size_t i = 0; i < 2 * kLogLinesMax; ++i) {
        spdlog::warn("{}", text);
    }
    tell_lost_lines();  // there is no room for it
    spdlog::warn("the last line");

    std::string read;
    std::array<char, 4096> part{};
    const auto read_until = [&](const char* what) {
        while (read.find(what) == std::string::npos) {
            const ssize_t size = ::read(pipe[0], part.data(), part.size());
            ASSERT_GT(size, 0);
            read.append(part.data(), static_cast<std::size_t>(size));
        }
    };
    read_until("the last line\n");
    EXPECT_EQ(read.find("were lost"), std::string::npos);
    tell_lost_lines();
    read_until(" lines of this log were lost: standard output was not read\n");
    end_log();
    ASSERT_EQ(::dup2(before, STDOUT_FILENO), STDOUT_FILENO);
    ::close(before);
    ::close(pipe[0]);
}

}  // namespace
}  // namespace causeway::root
