// A set that stands by for another campus: the bounds at their real sizes, and the grace. Whole
// campuses are in test/sim/cluster.
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/message/campus.h"
#include "core/message/command_parts.h"
#include "core/state/table/campus_rows.h"
#include "core/state/table/tables.h"
#include "test/core/state/rig.h"
#include "test/sim/kv/memory_snapshot.h"

namespace causeway::state {
namespace {

using Action = CampusOrder::Action;

constexpr std::uint64_t kEra = 77;

// The rig's audit knows no table that is half replaced. This machine restarts behind each entry.
class Second {
public:
    explicit Second(const sim::MemoryKv& own) {
        kv.replace(own.committed(), own.applied(), "");
        give({.action = Action::kSeal});
    }

    const CampusStatus& give(CampusOrder order, SetMs time = 0) {
        order.number = order.number.count == 0 ? OrderNumber{1, ++orders_} : order.number;
        std::string command;
        encode(CommandHeader{}, order, command);
        std::string entry;
        begin_entry(time, entry);
        append_frame(command, entry);
        Machine machine(kv);
        EXPECT_TRUE(machine.load());
        Outputs out;
        machine.apply(kv.applied().next(), SharedBytes::copy(entry), out);
        machine.commit();
        status = machine.campus();
        return status;
    }
    // Enough orders for a small table to get there.
    Position advance(Position cut, std::uint64_t coordinator = 1) {
        for (int i = 0; i < 3; ++i) {
            give({.number = {coordinator, ++orders_}, .cut = cut});
        }
        return status.applied;
    }
    Position stage_table(const sim::MemoryKv& first) {
        const Position at{kEra, first.applied()};
        give({.action = Action::kCopy, .at = at, .value = 1});
        sim::MemorySnapshotReader reader(first);
        for (bool more = true; more;) {
            std::string chunk;
            more = reader.next(chunk, 512U << 10);
            give({.action = more ? Action::kChunk : Action::kLastChunk, .at = at, .bytes = chunk});
        }
        return at;
    }

    sim::MemoryKv kv;
    CampusStatus status;

private:
    std::uint64_t orders_ = 0;
};

sim::MemoryKv::Table shared_rows(const sim::MemoryKv& kv) {
    sim::MemoryKv::Table rows = kv.committed();
    std::erase_if(rows,
                  [](const auto& row) { return row.first.starts_with(key_of(Table::kCampus)); });
    return rows;
}

void retain(Rig& rig, int count, std::size_t bytes) {
    const std::string body = make_body("", std::string(bytes, 'x'));
    std::vector<std::string> commands;
    for (int i = 0; i < count; ++i) {
        const std::string topic = "t/" + std::to_string(i);
        Publish publish;
        publish.topic = topic;
        publish.body = body;
        publish.retain = true;
        commands.push_back(rig.numbered(0, publish));
    }
    rig.entry(commands);
}

class StandbyTest : public ::testing::Test {
protected:
    StandbyTest() {
        first.rise();
        other.rise();
    }
    // Effect: `other` is the promoted copy of `first`.
    void promote(Action how, std::uint64_t grace_ms) {
        Second second(other.kv());
        const Position at = second.stage_table(first.kv());
        second.advance(at);
        ASSERT_FALSE(
            second.give({.action = how, .value = grace_ms, .cut = at}, first.now()).standby);
        other.kv().replace(second.kv.committed(), other.kv().applied(), "");
        other.crash();
    }

    Rig first{Rig::Mode::kLive};
    Rig other{Rig::Mode::kLive};
};

TEST_F(StandbyTest, ALargeTableIsReplacedInSlicesAndOnlyForARecordedCut) {
    retain(first, 5'000, 1'000);
    retain(other, 20'000, 10);
    Second second(other.kv());
    const Position at = second.stage_table(first.kv());
    EXPECT_TRUE(shared_rows(second.kv) == shared_rows(other.kv()));
    int orders = 0;
    while (second.give({.cut = at}).applied != at && ++orders < 100) {
        EXPECT_TRUE(second.give({.action = Action::kForce, .cut = at}).standby);
    }
    EXPECT_GE(orders, 4);
    EXPECT_TRUE(shared_rows(second.kv) == shared_rows(first.kv()));
    EXPECT_EQ(second.kv.committed().size(), first.kv().committed().size() + 1) << "staged rows";
}

TEST_F(StandbyTest, AnOrderBehindALaterOneIsIgnored) {
    Second second(other.kv());
    const Position at = second.stage_table(first.kv());
    second.give({.number = {2, 1}});
    EXPECT_NE(second.advance(at, 1), at);
    EXPECT_EQ(second.advance(at, 2), at);
}

TEST_F(StandbyTest, OnlyTheWillOfADeviceThatStaysAwayFiresAfterTheGrace) {
    const StreamId before = first.hello(1);
    first.subscribe(before, first.open(before, "app", 1), "gone/#", 1);
    const std::string body = make_body("", "bye");
    for (const char* name : {"returns", "stays"}) {
        const std::string topic = std::string("gone/") + name;
        Open open;
        open.client_id = name;
        open.nonce = topic.size();
        open.will.emplace();
        open.will->topic = topic;
        open.will->body = body;
        open.will->qos = 1;
        first.open(before, open);
    }
    promote(Action::kPromote, 120'000);
    const StreamId after = other.hello(1, 2);
    other.pass_s(119);
    other.open(after, "returns", 5);
    other.settle();
    EXPECT_EQ(other.statistics().inbox_messages, 0U);
    other.pass_s(2);
    other.settle();
    other.open(after, "app", 6);
    ASSERT_EQ(other.delivered(after).size(), 1U);
    EXPECT_NE(other.delivered(after)[0].find("gone/stays=bye"), std::string::npos);
}

TEST_F(StandbyTest, RefusalsAreNotedUpToTheirBound) {
    first.run(0, CampusOrder{.action = Action::kKeep, .number = {1, 1}});
    Publish publish;
    publish.topic = "t";
    std::string command;
    encode(CommandHeader{{}, 999, 1}, publish, command);  // of a stream that does not exist
    std::string entry;
    begin_entry(first.now(), entry);
    append_frame(command, entry);
    Machine& machine = first.machine();
    const Index kept = machine.campus().kept;
    Index index = kept;
    for (int i = 0; i <= 65'536; ++i) {
        EXPECT_FALSE(machine.campus().unnoted);
        Outputs out;
        machine.apply(index = index.next(), SharedBytes::copy(entry), out);
    }
    EXPECT_EQ(machine.campus().unnoted, index);
    EXPECT_EQ(machine.undone_in(kept.next()).size(), 1U);
    EXPECT_TRUE(machine.undone_in(index).empty());
}

}  // namespace
}  // namespace causeway::state
