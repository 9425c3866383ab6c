// The audit log on a real directory: what was appended is there, follows the one before, survives a
// restart and a torn tail; what was changed is noticed; files come and go by size and count.
#include <cstdio>
#include <filesystem>
#include <fstream>
#include <future>
#include <iterator>
#include <string>
#include <vector>

#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include "gateway/admin/audit/files.h"
#include "gateway/admin/audit/log.h"
#include "test/sim/disk/watched_syncs.h"

namespace causeway::audit {
namespace {

class AuditLog : public ::testing::Test {
protected:
    AuditLog() {
        std::string name = ::testing::TempDir() + "/audit.XXXXXX";
        base = ::mkdtemp(name.data());
        options.directory = base + "/audit";
        options.node = "n1";
    }
    ~AuditLog() override { std::filesystem::remove_all(base); }

    std::unique_ptr<Log> open() {
        auto log = Log::open(options);
        EXPECT_TRUE(log) << log.error().message;
        return log ? std::move(*log) : nullptr;
    }
    static std::uint64_t append(Log& log, const std::string& action) {
        std::promise<std::uint64_t> number;
        Event event;
        event.who = "token:x";
        event.from = "127.0.0.1:9";
        event.action = action;
        log.append(event, [&](std::uint64_t seq) { number.set_value(seq); });
        return number.get_future().get();
    }
    static Page read(Log& log, std::uint64_t from, std::size_t max) {
        std::promise<Page> page;
        log.read(from, max, [&](Page found) { page.set_value(std::move(found)); });
        return page.get_future().get();
    }
    std::string text(std::uint64_t file) const {
        std::ifstream in(path_of(options.directory, file), std::ios::binary);
        return {std::istreambuf_iterator<char>(in), {}};
    }
    void write(std::uint64_t file, const std::string& bytes) const {
        std::ofstream(path_of(options.directory, file), std::ios::binary) << bytes;
    }

    std::string base;
    LogOptions options;
};

TEST_F(AuditLog, ASearchFindsEachRecordOnceAcrossSlicesAndFiles) {
    std::filesystem::create_directory(options.directory);
    Event event{"me", "", "PUT /v1/rules",
                200,  0,  {{"rules_removed", list_of(std::vector<std::string>(999, "other"))}}};
    Head head;
    std::vector<std::string> wanted;
    for (const std::uint64_t file : {3, 4}) {
        std::string lines;
        for (int i = 0; i < (file == 4 ? 600 : 3); ++i) {
            const std::string line = append_line(event, 1, "n1", head);
            lines += line;
            wanted.push_back(line.substr(0, line.size() - 1));
        }
        write(file, lines);
    }
    write(5, "{\"torn");
    Filter filter;
    filter.rule = "beyond-the-end-of-the-list";
    std::vector<std::string> found;
    for (Position at = kBehindNewest; at != 0;) {
        const Slice slice = search_slice(options.directory, filter, at, 1'000);
        ASSERT_LT(slice.rest, at);
        for (const Hit& hit : slice.hits) {
            found.push_back(hit.line);
        }
        at = slice.rest;
    }
    EXPECT_TRUE(std::vector<std::string>(found.rbegin(), found.rend()) == wanted);
}

TEST_F(AuditLog, WhatIsAppendedIsThereAndFollows) {
    const auto log = open();
    for (int i = 1; i <= 5; ++i) {
        EXPECT_EQ(append(*log, "PUT /v1/products/p" + std::to_string(i)),
                  static_cast<std::uint64_t>(i));
    }
    const Page page = read(*log, 0, 2);
    ASSERT_EQ(page.lines.size(), 2U);
    EXPECT_NE(page.lines[1].find("\"action\":\"PUT /v1/products/p5\""), std::string::npos);
    EXPECT_EQ(page.head.seq, 5U);
    EXPECT_EQ(page.first, 1U);
    EXPECT_EQ(read(*log, 2, 100).lines.size(), 4U);
    EXPECT_TRUE(read(*log, 6, 100).lines.empty());
    const auto found = verify(options.directory);
    ASSERT_TRUE(found);
    EXPECT_EQ(found->problem, "");
    EXPECT_EQ(found->records, 5U);
    EXPECT_EQ(found->head.hash, page.head.hash);
    struct stat file {};
    ASSERT_EQ(::stat(path_of(options.directory, 1).c_str(), &file), 0);
    EXPECT_EQ(file.st_mode & 0777, 0600U);
}

TEST_F(AuditLog, ItsFolderSurvivesAPowerCut) {
    sim::WatchedSyncs& synced = sim::WatchedSyncs::instance();
    synced.forget();
    const auto log = open();
    EXPECT_TRUE(synced.has(std::filesystem::canonical(base)));
    EXPECT_TRUE(synced.has(std::filesystem::canonical(options.directory)));
}

TEST_F(AuditLog, GoesOnAfterARestartAndATornTail) {
    {
        const auto log = open();
        append(*log, "one");
        append(*log, "two");
    }
    write(1, text(1) + R"({"hash":"0123)");
    {
        const auto log = open();
        EXPECT_EQ(append(*log, "three"), 3U);
    }
    const auto found = verify(options.directory);
    ASSERT_TRUE(found);
    EXPECT_EQ(found->problem, "");
    EXPECT_EQ(found->records, 3U);
}

TEST_F(AuditLog, AnyChangeIsNoticed) {
    {
        const auto log = open();
        for (int i = 0; i < 4; ++i) {
            append(*log, "change " + std::to_string(i));
        }
    }
    const std::string good = text(1);
    for (std::size_t at = 0; at < good.size(); ++at) {
        std::string bad = good;
        bad[at] = bad[at] == '7' ? '8' : '7';
        write(1, bad);
        EXPECT_NE(verify(options.directory)->problem, "") << at;
    }
    std::vector<std::size_t> ends;
    for (std::size_t at = good.find('\n'); at != std::string::npos; at = good.find('\n', at + 1)) {
        ends.push_back(at + 1);
    }
    write(1, good.substr(0, ends[0]) + good.substr(ends[1]));
    EXPECT_NE(verify(options.directory)->problem, "") << "one taken out";
    write(1, good.substr(0, ends[1]) + good.substr(ends[0]));
    EXPECT_NE(verify(options.directory)->problem, "") << "one put in twice";
    write(1, good.substr(0, good.size() - 5));
    EXPECT_NE(verify(options.directory)->problem, "") << "not whole";
    write(1, good);
    EXPECT_EQ(verify(options.directory)->problem, "");
}

TEST_F(AuditLog, ADamagedLogIsNotGoneOnWith) {
    {
        const auto log = open();
        append(*log, "one");
        append(*log, "two");
    }
    std::string bad = text(1);
    bad[bad.find("one")] = 'O';
    write(1, bad);
    const auto log = Log::open(options);
    ASSERT_FALSE(log);
    EXPECT_NE(log.error().message.find("damaged"), std::string::npos) << log.error().message;
}

// Behind damage there may be records that somebody was told of: nothing is cut off there.
TEST_F(AuditLog, WhatIsNoTornLineStays) {
    {
        const auto log = open();
        for (int i = 0; i < 12; ++i) {
            append(*log, "change");
        }
    }
    const std::string good = text(1);
    std::size_t third = 0;
    for (int i = 0; i < 3; ++i) {
        third = good.find('\n', third) + 1;
    }
    const std::string bad = good.substr(0, third) + std::string(200'000, '\0') + good.substr(third);
    write(1, bad);
    const auto log = Log::open(options);
    ASSERT_FALSE(log);
    EXPECT_TRUE(log.error().damaged);
    EXPECT_NE(log.error().message.find("audit-00000001.jsonl:4: "), std::string::npos)
        << log.error().message;
    EXPECT_EQ(text(1), bad);
    EXPECT_NE(verify(options.directory)->problem.find(":4: more than 32 KiB"), std::string::npos);

    // The same where a crash came right after the next file was begun.
    write(2, "");
    EXPECT_FALSE(Log::open(options));
    write(1, good);
    EXPECT_EQ(append(*open(), "after"), 13U);
}

TEST_F(AuditLog, AFileThatCannotBeReadStays) {
    std::filesystem::create_directories(path_of(options.directory, 1));
    const auto log = Log::open(options);
    ASSERT_FALSE(log);
    EXPECT_NE(log.error().message.find("cannot be read"), std::string::npos) << log.error().message;
}

TEST_F(AuditLog, FilesAreBoundedAndTheChainGoesOn) {
    options.file_bytes_max = 1'000;
    options.files_max = 3;
    {
        const auto log = open();
        for (int i = 0; i < 40; ++i) {
            append(*log, "change");
        }
        EXPECT_EQ(list_files(options.directory).size(), 3U);
        const Page page = read(*log, 0, 1'000);
        EXPECT_EQ(page.head.seq, 40U);
        EXPECT_GT(page.first, 1U);
        EXPECT_EQ(page.lines.size(), 40 - page.first + 1);
        EXPECT_EQ(read(*log, 1, 1'000).lines.size(), page.lines.size()) << "from the oldest kept";
    }
    const auto found = verify(options.directory);
    ASSERT_TRUE(found);
    EXPECT_EQ(found->problem, "");
    EXPECT_EQ(found->head.seq, 40U);
    const auto log = open();
    EXPECT_EQ(append(*log, "after"), 41U);
}

TEST_F(AuditLog, TextsOfOthersStayInTheirPlace) {
    const auto log = open();
    append(*log, "GET /\",\"who\":\"admin\"}\n{\xff\x01" + std::string(100'000, 'x'));
    const auto found = verify(options.directory);
    ASSERT_TRUE(found);
    EXPECT_EQ(found->problem, "");
    EXPECT_EQ(found->records, 1U);
    EXPECT_LT(read(*log, 0, 1).lines.at(0).size(), kLineBytesMax);
}

TEST_F(AuditLog, TooManyThatWaitAreRefusedAtOnce) {
    options.waiting_max = 0;
    const auto log = open();
    EXPECT_EQ(append(*log, "one"), 0U);
    EXPECT_EQ(read(*log, 0, 10).head.seq, 0U);
}

TEST_F(AuditLog, ACallerThatFillsWhatWaitsIsRefusedAlone) {
    std::promise<void> stalled;
    std::promise<void> go_on;
    std::size_t written = 0;
    auto log = open();
    log->append({}, [&](std::uint64_t) {
        stalled.set_value();
        go_on.get_future().wait();
    });
    stalled.get_future().wait();
    const auto taken = [&](const char* who, std::uint64_t of, std::size_t tries) {
        std::size_t count = 0;
        for (; tries != 0; --tries) {
            const auto note = [&written](std::uint64_t seq) { written += seq != 0 ? 1 : 0; };
            count += log->append({who, "", "PUT /v1/queues/q", {}, of, {}}, note) ? 1 : 0;
        }
        return count;
    };
    EXPECT_EQ(taken("token:greedy", 0, 5'000), 4'096U);
    EXPECT_EQ(taken("token:greedy", 1, 1'000), 1'000U) << "the results of what was done";
    EXPECT_EQ(taken("token:other", 0, 5'000), 455U);
    EXPECT_EQ(taken("local", 0, 10), 10U);
    EXPECT_EQ(taken("local", 1, 10), 10U);
    go_on.set_value();
    read(*log, 0, 1);
    EXPECT_EQ(taken("token:greedy", 0, 1), 1U);
    log.reset();
    EXPECT_EQ(written, 4'096U + 1'000 + 455 + 20 + 1);
}

TEST_F(AuditLog, AChangeWaitsForOneReadAtMost) {
    std::vector<std::string> order;
    std::promise<void> queued;
    const std::future<void> all = queued.get_future();
    {
        const auto log = open();
        log->append({}, [&](std::uint64_t) { all.wait(); });
        for (int i = 0; i < 3; ++i) {
            log->read(0, 1, [&](const Page&) { order.emplace_back("read"); });
        }
        log->read(0, 1, [&](const Page&) { order.emplace_back("last read"); });
        log->append({}, [&](std::uint64_t) { order.emplace_back("change"); });
        queued.set_value();
    }
    // The read of the turn that was under way may be first.
    ASSERT_EQ(order.size(), 5U);
    EXPECT_TRUE(order[0] == "change" || order[1] == "change");
    EXPECT_EQ(order.back(), "last read");
}

}  // namespace
}  // namespace causeway::audit
