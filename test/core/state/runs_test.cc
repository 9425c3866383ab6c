// A run does what its messages would do as commands of their own, and is answered in ranges.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include <gmock/gmock.h>

#include "core/message/command_parts.h"
#include "test/core/message/runs.h"
#include "test/core/state/rig.h"
#include "test/core/state/workload.h"

namespace causeway::state::runs_test {
namespace {

using testing::ElementsAre;
using enum ResultCode;

struct Range {
    std::uint64_t seq = 0;
    std::uint64_t count = 0;
    ResultCode code{};
    bool operator==(const Range&) const = default;
};

class WithPublisher : public StateTest {
protected:
    WithPublisher() { rig.rise(); }
    void SetUp() override {
        stream = rig.hello(1);
        epoch = rig.open(stream, "p", 1);
        rig.subscribe(stream, rig.open(stream, "s", 2), "a/#", 1);
    }
    // The stream has used the numbers up to 3.
    std::vector<Range> apply(std::uint64_t seq, std::string_view messages,
                             std::uint64_t behind = 0) {
        std::string command;
        encode(CommandHeader{{}, stream, seq, behind},
               PublishRun{epoch, "p", true, "a/1", {}, {}, {}, {}, messages}, command);
        rig.entry({command});
        std::vector<Range> ranges;
        for (const CommandResult& result : rig.outputs(stream).results) {
            ranges.push_back({result.seq, range_of(result), result.code});
        }
        return ranges;
    }
    StreamId stream = 0;
    std::uint64_t epoch = 0;
};
CAUSEWAY_STATE_TESTS_OF(Runs, WithPublisher);

TEST_P(Runs, MessagesThatFareAlikeShareAResult) {
    EXPECT_THAT(apply(4, run_messages({"", "", "b", "", "", "a/2"})),
                ElementsAre(Range{4, 2, kOk}, Range{6, 3, kNoSubscribers}, Range{9, 1, kOk}));
    EXPECT_THAT(rig.delivered(stream),
                ElementsAre("2 n1 q1 a/1=1", "2 n2 q1 a/1=2", "2 n3 q1 a/2=6"));
    EXPECT_EQ(rig.counters().publishes, 6U);
    EXPECT_EQ(rig.outputs(stream).level, kLevel);
}

TEST_P(Runs, WhatFollowsARefusedMessageIsRefusedUntilTheGatewayKnows) {
    StateLimits limits = rig.machine().limits();
    limits.retained.messages_max = 1;
    rig.limits(limits);
    const std::string messages = run_messages({"", "", "a/2", "a/1"}, true);
    const auto answer = ElementsAre(Range{4, 2, kOk}, Range{6, 2, kQuotaExceeded});
    EXPECT_THAT(apply(4, messages), answer);
    EXPECT_THAT(apply(4, messages), answer) << "sent again";
    EXPECT_THAT(rig.delivered(stream), testing::IsEmpty());
    EXPECT_THAT(apply(8, run_messages({""}), 2), ElementsAre(Range{8, 1, kQuotaExceeded}));
    EXPECT_THAT(apply(9, run_messages({"", ""}), 0), ElementsAre(Range{9, 2, kOk}));
}

TEST_P(Runs, OfOneThatWasAppliedInPartOnlyTheRestIsPerformed) {
    apply(4, run_messages({"", ""}));
    EXPECT_THAT(apply(4, run_messages({"", "", "", "", ""})),
                ElementsAre(Range{4, 2, kOk}, Range{6, 3, kOk}));
    EXPECT_THAT(rig.delivered(stream),
                ElementsAre("2 n3 q1 a/1=3", "2 n4 q1 a/1=4", "2 n5 q1 a/1=5"));
}

TEST_P(Runs, NothingIsPerformedOutOfTurnOrForAFormerOwner) {
    EXPECT_THAT(apply(5, run_messages({"", ""})), ElementsAre(Range{5, 2, kResync}));
    rig.open(stream, "p", 3);
    EXPECT_THAT(apply(5, run_messages({"", "a/2", ""})), ElementsAre(Range{5, 3, kStale}));
    rig.gateway_down(stream);
    EXPECT_THAT(apply(8, run_messages({"", ""})), ElementsAre(Range{8, 2, kDead}));
    EXPECT_EQ(rig.counters().publishes, 0U);
}

TEST_P(Runs, BelowTheirLevelTheyAreNoCommand) {
    StateLimits limits;
    limits.level = 5;
    rig.limits(limits);
    EXPECT_THAT(apply(4, run_messages({"", ""})), ElementsAre(Range{4, 1, kInvalid}));
    EXPECT_EQ(rig.outputs(stream).level, 0U);
}

// One of two machines that get the same commands.
struct Twin {
    Twin() { EXPECT_TRUE(machine.load().has_value()); }
    Outputs apply(SetMs time, const std::vector<std::string>& commands) {
        std::string entry;
        begin_entry(time, entry);
        for (const std::string& command : commands) {
            append_frame(command, entry);
        }
        Outputs out;
        machine.apply(machine.applied().next(), SharedBytes::take(std::move(entry)), out);
        machine.commit();
        return out;
    }
    sim::MemoryKv kv;
    Machine machine{kv};
};

void spread_ranges(Outputs& out) {
    for (StreamOutputs& stream : out.streams) {
        for (const CommandResult& range : std::exchange(stream.results, {})) {
            for (std::uint64_t i = 0; i < range_of(range); ++i) {
                stream.results.push_back({range.seq + i, range.code, {}});
            }
        }
    }
}

// Nothing: it is no run that the machine takes.
std::vector<std::string> singles_of(std::string_view command, const Machine& machine) {
    ByteReader in(command);
    CommandHeader header;
    PublishRun run;
    std::vector<std::string> singles;
    if (decode_header(in, header) && header.kind == CommandKind::kRun && header.stream != 0 &&
        machine.limits().level >= 12 && decode(in, run)) {
        for (RunReader reader(header, run); reader.next();) {
            encode(reader.header(), reader.publish(), singles.emplace_back());
        }
    }
    return singles;
}

// Returns how many runs there were. The set stays alone, because fences are forgotten by command.
std::size_t compare_twins(std::uint64_t seed) {
    Twin by_runs;
    Twin by_singles;
    Workload workload(seed);
    std::size_t runs = 0;
    for (int i = 0; i < 200; ++i) {
        const std::string entry = workload.entry(by_runs.machine);
        ByteReader in(entry);
        EntryHead head;
        decode(in, head);
        for (std::string_view command; next_frame(in, command);) {
            if (static_cast<CommandKind>(command.front()) == CommandKind::kSetLayout) {
                continue;
            }
            const std::vector<std::string> whole{std::string(command)};
            const std::vector<std::string> singles = singles_of(command, by_runs.machine);
            Outputs out = by_runs.apply(head.time, whole);
            workload.observe(out);
            if (!singles.empty()) {
                ++runs;
                spread_ranges(out);
            }
            Outputs expected = by_singles.apply(head.time, singles.empty() ? whole : singles);
            // Each stream's outputs go to another loop, so the streams have no order.
            for (Outputs* one : {&out, &expected}) {
                std::sort(one->streams.begin(), one->streams.end(),
                          [](const auto& a, const auto& b) { return a.stream < b.stream; });
            }
            EXPECT_EQ(to_text(out), to_text(expected));
        }
    }
    EXPECT_TRUE(by_runs.kv.committed() == by_singles.kv.committed());
    return runs;
}

TEST(RandomRuns, LeaveTheStateAndTheOutputsThatSinglePublishesLeave) {
    std::size_t runs = 0;
    for (std::uint64_t seed = 1; seed <= 8 && !testing::Test::HasFailure(); ++seed) {
        SCOPED_TRACE("seed " + std::to_string(seed));
        runs += compare_twins(seed);
    }
    EXPECT_GT(runs, 100U);
}

}  // namespace
}  // namespace causeway::state::runs_test
