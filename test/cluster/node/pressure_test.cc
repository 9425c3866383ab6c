// A whole node whose disk is slower than what is published to it, or full, or one of whose
// gateway loops stands still.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <condition_variable>
#include <map>
#include <mutex>
#include <set>
#include <utility>

#include "cluster/node/node.h"
#include "core/io/clock.h"
#include "core/wal/posix_disk.h"
#include "test/core/io/support.h"
#include "test/core/store/temp_dir.h"

namespace causeway::node {
namespace {

using ::testing::HasSubstr;

constexpr GroupId kSet{1};
constexpr std::uint64_t kPlenty = std::uint64_t{1} << 40;

// A real directory; segments are made only while they may be, and it has as much room as it says.
class SlowDisk final : public wal::Disk {
public:
    class File final : public wal::DiskFile {
    public:
        File(SlowDisk& disk, std::shared_ptr<wal::DiskFile> below)
            : disk_(disk), below_(std::move(below)) {}
        wal::DiskResult<std::size_t> read(std::uint64_t at, char* out, std::size_t size) override {
            return below_->read(at, out, size);
        }
        wal::DiskResult<> write(std::uint64_t at, std::string_view bytes) override {
            return below_->write(at, bytes);
        }
        wal::DiskResult<> allocate(std::uint64_t size) override {
            std::unique_lock lock(disk_.mutex_);
            disk_.changed_.wait(lock, [&] { return !disk_.hold_; });
            lock.unlock();
            return below_->allocate(size);
        }
        wal::DiskResult<> sync() override { return below_->sync(); }
        wal::DiskResult<std::uint64_t> size() override { return below_->size(); }

    private:
        SlowDisk& disk_;
        std::shared_ptr<wal::DiskFile> below_;
    };

    explicit SlowDisk(const std::string& directory) : below_(*wal::PosixDisk::open(directory)) {}

    wal::DiskResult<std::vector<std::string>> list() override { return below_->list(); }
    wal::DiskResult<std::shared_ptr<wal::DiskFile>> open(std::string_view name) override {
        return below_->open(name);
    }
    wal::DiskResult<std::shared_ptr<wal::DiskFile>> create(std::string_view name) override {
        auto file = below_->create(name);
        if (!file) {
            return file;
        }
        return std::make_shared<File>(*this, *std::move(file));
    }
    wal::DiskResult<> rename(std::string_view from, std::string_view to) override {
        return below_->rename(from, to);
    }
    wal::DiskResult<> remove(std::string_view name) override { return below_->remove(name); }
    wal::DiskResult<> sync_directory() override { return below_->sync_directory(); }
    wal::DiskResult<std::uint64_t> free_bytes() override {
        ++looks;
        return free.load();
    }

    void hold(bool on) {
        const std::lock_guard lock(mutex_);
        hold_ = on;
        changed_.notify_all();
    }

    std::atomic<std::uint64_t> looks = 0;  // how often it was asked for free space
    std::atomic<std::uint64_t> free = kPlenty;

private:
    std::unique_ptr<wal::PosixDisk> below_;
    std::mutex mutex_;
    std::condition_variable changed_;
    bool hold_ = false;
};

class NoRules final : public Router {
public:
    std::uint64_t route(const Publish&, SetMs, std::string&) override { return 0; }
    [[nodiscard]] bool interested(std::string_view) const override { return false; }
};

// A gateway loop with subscribers. It runs only while the test turns it.
struct OtherLoop final : SubmitterEvents {
    template <typename Command>
    void submit(const Command& command) {
        std::string encoded;
        encode(CommandHeader{}, command, encoded);
        link->submit_to(kSet, encoded, CommandTag{0, 1, 1});
        link->flush();
    }
    std::vector<std::string> answers(std::size_t count) {
        EXPECT_TRUE(io::run_until(loop, [&] { return details.size() == count; }));
        return std::exchange(details, {});
    }
    // Only the session of client 1 outlives its connection.
    void connect(std::uint64_t client) {
        const std::string id = std::to_string(client);
        submit(Open{id, "", client, client == 1 ? 3600U : 0U, 1000, false, {}});
    }
    void subscribe(std::size_t clients) {
        for (std::uint64_t client = 1; client <= clients; ++client) {
            connect(client);
        }
        for (const std::string& detail : answers(clients)) {
            OpenAnswer opened;
            ASSERT_TRUE(decode(detail, opened));
            Subscribe command;
            command.epoch = opened.epoch;
            command.filters.emplace_back().filter = "a/b";
            command.filters.back().qos = 1;
            submit(command);
        }
        answers(clients);
    }

    void on_result(const CommandTag&, ResultCode, std::string_view detail) override {
        details.emplace_back(detail);
    }
    void on_result_lost(const CommandTag&, bool) override {}
    void on_outputs(const StreamOutputs& outputs) override {
        deliveries += outputs.deliveries.size();
        for (const Delivery& delivery : outputs.deliveries) {
            if (delivery.n != 0) {
                kept_sizes.insert(outputs.messages[delivery.message].body.size());
            }
        }
    }
    void on_room() override {}
    void on_home_lost(GroupId) override { lost = true; }

    io::Loop loop;
    std::unique_ptr<Submitter> link;
    std::vector<std::string> details;
    std::size_t deliveries = 0;
    std::set<std::size_t> kept_sizes;  // of the messages from client 1's inbox
    bool lost = false;
};

class PressureTest : public ::testing::Test, public SubmitterEvents {
protected:
    void open(std::uint64_t segment_bytes) {
        NodeOptions options;
        options.data_dir = dir_.path();
        options.disk = &disk;
        options.log.segment_bytes = segment_bytes;
        options.disk_reserve_bytes = 1U << 20;
        options.note = [this](const std::string& line) {
            const std::lock_guard lock(notes_mutex_);
            notes_.push_back(line);
        };
        auto opened = Node::open(
            std::move(options), clock_, [this]() -> Router& { return rules_; },
            [](const std::string& line) {
                ADD_FAILURE() << line;
                std::abort();
            });
        ASSERT_TRUE(opened) << opened.error().message;
        node_ = std::move(*opened);
        link = node_->link(loop, *this);
        ASSERT_TRUE(io::run_until(loop, [&] { return status().serving && link->available(kSet); }));
    }
    void TearDown() override {
        disk.hold(false);
        node_->stop();
        link.reset();
        other.link.reset();
    }

    NodeStatus status() {
        std::optional<NodeStatus> answer;
        node_->status(loop, [&](NodeStatus now) { answer = std::move(now); });
        EXPECT_TRUE(io::run_until(loop, [&] { return answer.has_value(); }));
        return answer.value_or(NodeStatus{});
    }
    void publish(std::size_t bytes) {
        const std::string payload(bytes, 'x');
        Publish command;
        command.topic = "a/b";
        command.body = payload;
        std::string encoded;
        encode(CommandHeader{}, command, encoded);
        link->submit_to(kSet, encoded, CommandTag{0, 1, ++sent});
        link->flush();
    }
    // Each has a size of its own.
    bool acknowledged(int publishes) {
        for (int i = 0; i < publishes; ++i) {
            publish(sent + 1);
        }
        return io::run_until(loop, [&] { return results[ResultCode::kOk] == sent; });
    }
    void publish_unlogged(int mebibytes) {
        const std::string payload(1U << 20, 'x');
        Publish command;
        command.topic = "a/b";
        command.body = payload;
        command.qos = 0;
        for (int i = 0; i < mebibytes; ++i) {
            link->submit_unlogged("a/b", command);
            link->flush();
        }
    }
    // The node has looked at its disk, all of it, since now.
    bool looks_again() {
        const std::uint64_t before = disk.looks;
        return io::run_until(loop, [&] { return disk.looks >= before + 2; });
    }
    std::vector<std::string> notes() {
        const std::lock_guard lock(notes_mutex_);
        return notes_;
    }

    // SubmitterEvents.
    void on_result(const CommandTag&, ResultCode code, std::string_view) override {
        ++results[code];
    }
    void on_result_lost(const CommandTag&, bool) override { ++lost; }
    void on_outputs(const StreamOutputs&) override {}
    void on_room() override {}
    void on_home_lost(GroupId) override { ++lost; }

    const store::TempDir dir_;
    SlowDisk disk{dir_.path() + "/wal"};
    io::SystemClock clock_;
    NoRules rules_;
    io::Loop loop;
    OtherLoop other;
    std::unique_ptr<Node> node_;
    std::unique_ptr<Submitter> link;
    std::uint64_t sent = 0;
    std::map<ResultCode, std::uint64_t> results;
    int lost = 0;

private:
    std::mutex notes_mutex_;
    std::vector<std::string> notes_;
};

TEST_F(PressureTest, WhatWaitsForASegmentIsLateAndNotRefused) {
    open(16U << 20);
    disk.hold(true);
    while (!status().log.stalled) {
        if (link->has_room(kSet)) {
            publish(1U << 20);
        }
        ASSERT_LT(sent, 100U);
    }
    ASSERT_TRUE(looks_again());
    publish(100);  // would be refused if that were a full disk
    EXPECT_FALSE(status().disk_low);
    EXPECT_LT(results[ResultCode::kNoSubscribers], sent);
    disk.hold(false);
    EXPECT_TRUE(io::run_until(
        loop, [&] { return results[ResultCode::kNoSubscribers] == sent || results.size() > 1; }));
    EXPECT_EQ(results.size(), 1U);
    EXPECT_EQ(lost, 0);
    EXPECT_EQ(status().refused_disk, 0U);
    EXPECT_TRUE(notes().empty());
}

// The smallest segments there are: their half is less than a loop may have under way.
TEST_F(PressureTest, WhatHasWaitedMayBeMoreThanTheLogTakesAtOnce) {
    open(8U << 20);
    disk.hold(true);
    while (!status().log.stalled) {
        if (link->has_room(kSet)) {
            publish(1U << 20);
        }
        ASSERT_LT(sent, 100U);
    }
    for (int i = 0; i < 10; ++i) {
        publish(1U << 20);  // as several loops would
    }
    (void)status();
    disk.hold(false);
    EXPECT_TRUE(io::run_until(loop, [&] { return results[ResultCode::kNoSubscribers] == sent; }));
    EXPECT_EQ(lost, 0);
}

TEST_F(PressureTest, AFullDiskRefusesAndSaysSoUntilItIsOver) {
    open(8U << 20);
    disk.free = 1000;
    ASSERT_TRUE(looks_again());
    publish(100);
    ASSERT_TRUE(io::run_until(loop, [&] { return !results.empty(); }));
    EXPECT_EQ(results[ResultCode::kQuotaExceeded], 1U);
    ASSERT_EQ(notes().size(), 1U);
    EXPECT_THAT(notes().front(), HasSubstr("0 MiB are free"));
    disk.free = kPlenty;
    ASSERT_TRUE(looks_again());
    publish(100);
    ASSERT_TRUE(io::run_until(loop, [&] { return results.size() == 2; }));
    EXPECT_EQ(results[ResultCode::kNoSubscribers], 1U);
    ASSERT_EQ(notes().size(), 2U);
    EXPECT_THAT(notes().back(), HasSubstr("room on the disk again"));
}

TEST_F(PressureTest, ALoopThatStandsStillStopsNoOtherAndLosesNothingAcknowledged) {
    open(8U << 20);
    other.link = node_->link(other.loop, other);
    other.subscribe(400);
    for (int round = 0; round < 30; ++round) {
        ASSERT_TRUE(acknowledged(10)) << round;
    }
    for (int round = 0; round < 10; ++round) {
        publish_unlogged(7);
        ASSERT_TRUE(io::run_until(loop, [&] { return link->has_room(kSet); }));
        ASSERT_TRUE(acknowledged(1));
    }
    ASSERT_TRUE(io::run_until(loop, [&] { return !notes().empty(); }));
    EXPECT_THAT(notes().front(), HasSubstr("loop 1 is too far behind set 1"));
    publish_unlogged(1);
    ASSERT_TRUE(acknowledged(10));
    EXPECT_TRUE(io::run_until(loop, [&] { return status().unlogged_dropped != 0; }));
    EXPECT_EQ(lost, 0);

    ASSERT_TRUE(io::run_until(other.loop, [&] { return other.lost; }));
    EXPECT_LT(other.kept_sizes.size(), sent);
    other.connect(1);
    EXPECT_TRUE(io::run_until(other.loop, [&] { return other.kept_sizes.size() == sent; }));
}

TEST_F(PressureTest, ALoopThatIsBehindByMoreThanATurnGetsEverything) {
    open(8U << 20);
    other.link = node_->link(other.loop, other);
    other.subscribe(1);
    publish_unlogged(20);
    ASSERT_TRUE(acknowledged(1));
    EXPECT_TRUE(io::run_until(other.loop, [&] { return other.deliveries == 21; }));
    EXPECT_FALSE(other.lost);
}

}  // namespace
}  // namespace causeway::node
