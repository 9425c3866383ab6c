// Consumer groups in one set: rebalances, timeouts, offsets and limits.
#include <gmock/gmock.h>

#include "core/streaming/command.h"
#include "core/streaming/group.h"
#include "core/streaming/query.h"
#include "test/core/state/rig.h"

namespace causeway::state::consumer_groups_test {

namespace cg = streaming::group;
using enum cg::Refusal;
using ::testing::ElementsAre;
using What = decltype(cg::Command::what);
using Members = std::vector<cg::Identity>;

constexpr SetMs kDayMs = 86'400'000;

cg::Join join_of(cg::Identity who = {}, std::vector<cg::Protocol> protocols = {{"range", "m"}}) {
    return {std::move(who), "consumer", {"app", "192.0.2.1", 6'000, 10'000, std::move(protocols)}};
}

class GroupTest : public StateTest {
protected:
    GroupTest() { rig.rise(); }

    cg::Answer ask(What what, const std::string& group = "g") {
        cg::Answer answer;
        EXPECT_TRUE(decode(rig.run(0, cg::Command{group, std::move(what)}).detail, answer));
        return answer;
    }
    // One entry. `make` gets the number of each command, as text.
    void ask_many(std::size_t count, const std::function<cg::Command(const std::string&)>& make) {
        std::vector<std::string> commands(count);
        for (std::size_t i = 0; i < count; ++i) {
            commands[i] = rig.numbered(0, make(std::to_string(i)));
        }
        rig.entry(commands);
    }
    template <typename View>
    View read(const std::string& key) {
        RecordQuery query;
        query.key = key;
        View view;
        EXPECT_TRUE(decode(rig.machine().read_records(query).records.at(0).value, view));
        return view;
    }
    cg::Page page(const cg::Query& query) { return read<cg::Page>(record_key_of(query)); }
    cg::Description group() { return page({"g", false, true, true}).groups.at(0); }
    cg::Refusal beat(const cg::Identity& who) {
        return ask(cg::Heartbeat{who, group().generation}).refusal;
    }
    cg::Refusal commit(const cg::Identity& who, std::uint32_t generation, std::uint64_t offset) {
        return ask(cg::Commit{{{{7, 0}, offset}}, who, generation}).refusal;
    }

    // As a leader does it: a step at each timer.
    void serve_ms(SetMs ms, const Members& beating = {}) {
        const SetMs end = rig.now() + ms;
        for (SetMs at = 0; (at = rig.machine().next_timer()) != 0 && at <= end;) {
            rig.pass_ms(at - std::min(at, rig.now()));
            rig.step();
            for (const cg::Identity& who : beating) {
                beat(who);
            }
        }
        rig.pass_ms(end - rig.now());
    }
    // Generation 1, of which nobody has synced. The leader comes first.
    Members gather(const std::vector<std::string>& instances) {
        Members members(instances.size());
        for (std::size_t i = 0; i < members.size(); ++i) {
            members[i] = {ask(join_of({"", instances[i]})).member, instances[i]};
        }
        serve_ms(500);
        EXPECT_EQ(ask(cg::AwaitJoin{members[0]}).leader, members[0].member);
        return members;
    }
    // The same, but stable. Each is assigned its own id.
    Members form(const std::vector<std::string>& instances) {
        Members members = gather(instances);
        cg::Sync sync{{}, 1};
        for (const cg::Identity& who : members) {
            sync.shares.push_back({who.member, who.member});
        }
        for (const cg::Identity& who : members) {
            sync.who = who;
            EXPECT_EQ(ask(sync).assignment, who.member);
        }
        return members;
    }
    std::ptrdiff_t rows() {
        return std::ranges::count_if(rig.kv().committed(), [](const auto& row) {
            return row.first.size() > 1 && row.first[0] >= '7' && row.first[0] <= '9';
        });
    }
};
CAUSEWAY_STATE_TESTS_OF(ConsumerGroup, GroupTest);

TEST_P(ConsumerGroup, TheFirstMembersWaitForEachOtherAndThenForTheLeader) {
    const cg::Identity a{ask(join_of()).member};
    serve_ms(400);
    const cg::Identity b{ask(join_of()).member};
    serve_ms(499);
    EXPECT_TRUE(ask(cg::AwaitJoin{a}).pending);
    serve_ms(1);
    EXPECT_THAT(rig.out().ready_queues, ElementsAre(cg::news_of("g")));
    EXPECT_EQ(ask(cg::AwaitJoin{a}).members.at(1).metadata, "m");
    EXPECT_TRUE(ask(cg::AwaitJoin{b}).members.empty());
    EXPECT_TRUE(ask(cg::Sync{b, 1, {{b.member, "all"}}}).pending);
    EXPECT_EQ(ask(cg::Sync{a, 1, {{b.member, "half"}, {"stranger", "x"}}}).assignment, "");
    EXPECT_THAT(rig.out().ready_queues, ElementsAre(cg::news_of("g")));
    EXPECT_EQ(ask(cg::Sync{b, 1}).assignment, "half");
    EXPECT_EQ(group().members.at(1).assignment, "half");
}

TEST_P(ConsumerGroup, AnIdThatIsNeverUsedDisturbsNobodyAndExpires) {
    const Members all = form({""});
    cg::Join join = join_of();
    join.id_required = true;
    join.profile.client_id = "a\xFF";
    const cg::Answer invited = ask(join);
    EXPECT_EQ(invited.refusal, kMemberIdRequired);
    EXPECT_TRUE(invited.member.starts_with("a_-"));
    EXPECT_EQ(beat({invited.member}), kUnknownMember);
    serve_ms(6'000, all);
    EXPECT_EQ(ask(join_of({invited.member})).refusal, kUnknownMember);
    EXPECT_EQ(beat(all[0]), kNone);
    EXPECT_TRUE(ask(join_of({ask(join).member})).pending);
    EXPECT_EQ(beat(all[0]), kRebalancing);
}

TEST_P(ConsumerGroup, MostVotesChooseAmongTheProtocolsThatAllSpeak) {
    const cg::Identity a{ask(join_of({}, {{"x"}, {"y", "of a"}, {"z"}})).member};
    ask(join_of({}, {{"z"}, {"y"}, {"x"}}));
    ask(join_of({}, {{"y"}, {"x"}}));
    EXPECT_EQ(ask(join_of({}, {{"z"}})).refusal, kInconsistentProtocol);
    cg::Join other = join_of({}, {{"x"}});
    other.protocol_type = "connect";
    EXPECT_EQ(ask(other).refusal, kInconsistentProtocol);
    serve_ms(500);
    EXPECT_EQ(ask(cg::AwaitJoin{a}).protocol, "y");
    EXPECT_EQ(ask(cg::AwaitJoin{a}).members.at(0).metadata, "of a");
}

TEST_P(ConsumerGroup, OnlyTheLeaderOrNewMetadataCauseARebalance) {
    const Members all = form({"", ""});
    EXPECT_EQ(ask(join_of(all[1])).generation, 1U);
    EXPECT_TRUE(ask(join_of(all[0])).pending);
    EXPECT_EQ(ask(cg::Sync{all[1], 1}).refusal, kRebalancing);
    EXPECT_EQ(ask(join_of(all[1])).generation, 2U);
    EXPECT_EQ(ask(join_of(all[0])).generation, 2U);
    EXPECT_TRUE(ask(join_of(all[1], {{"range", "new"}})).pending);
}

TEST_P(ConsumerGroup, ASilentMemberGoesAtItsSessionTimeout) {
    const Members all = form({"", ""});
    serve_ms(5'999, {all[1]});
    EXPECT_EQ(beat(all[1]), kNone);
    serve_ms(1);
    EXPECT_EQ(beat(all[0]), kUnknownMember);
    EXPECT_EQ(ask(join_of(all[1])).leader, all[1].member);
    serve_ms(6'000);
    EXPECT_EQ(group().phase, cg::Phase::kEmpty);
    EXPECT_GT(rig.machine().next_timer(), rig.now() + 60'000);
}

TEST_P(ConsumerGroup, AnOutageOfTheSetCostsNobodyItsPlace) {
    const Members all = form({"", ""});
    serve_ms(5'000);
    rig.pass_ms(kDayMs);
    rig.new_leader();
    serve_ms(9'999);
    EXPECT_EQ(beat(all[0]), kNone);
    serve_ms(1);
    EXPECT_EQ(beat(all[0]), kRebalancing);
}

TEST_P(ConsumerGroup, WhoDoesNotJoinInTimeGoesUnlessItIsStatic) {
    Members all = form({"a", ""});
    all.push_back({ask(join_of()).member});
    serve_ms(9'999, all);
    EXPECT_TRUE(ask(cg::AwaitJoin{all[2]}).pending);
    serve_ms(1);
    EXPECT_EQ(ask(cg::AwaitJoin{all[2]}).members.size(), 2U);
    EXPECT_EQ(beat(all[1]), kUnknownMember);
    EXPECT_EQ(ask(cg::Heartbeat{all[0], 1}).refusal, kIllegalGeneration);
}

TEST_P(ConsumerGroup, ALeaderThatNeverAssignsGoes) {
    const Members all = gather({"", ""});
    EXPECT_TRUE(ask(cg::Sync{all[1], 1}).pending);
    serve_ms(10'000, all);
    EXPECT_EQ(ask(cg::Sync{all[1], 1}).refusal, kRebalancing);
    EXPECT_EQ(beat(all[0]), kUnknownMember);
}

TEST_P(ConsumerGroup, AStaticMemberComesBackWithoutARebalanceAndFencesItsFormerSelf) {
    const Members all = form({"a", "b"});
    const cg::Answer back = ask(join_of({"", "a"}));
    EXPECT_EQ(back.leader, all[0].member);
    EXPECT_EQ(ask(cg::Sync{{back.member, "a"}, back.generation}).assignment, all[0].member);
    EXPECT_EQ(beat(all[1]), kNone);
    EXPECT_EQ(commit(all[0], 1, 5), kFenced);
    EXPECT_EQ(ask(join_of(all[0])).refusal, kFenced);
    EXPECT_THAT(ask(cg::Leave{{all[0], {"", "a"}, {"", "a"}}}).left,
                ElementsAre(kFenced, kNone, kUnknownMember));
    serve_ms(25'000, {all[1]});
    EXPECT_EQ(ask(join_of(all[1])).generation, 2U);
}

TEST_P(ConsumerGroup, OnlyTheCurrentGenerationCommits) {
    EXPECT_EQ(commit({"nobody"}, 1, 1), kIllegalGeneration);
    const Members all = form({"", ""});
    EXPECT_EQ(commit({}, cg::kNoGeneration, 2), kUnknownMember);
    ask(cg::Leave{{all[1]}});
    EXPECT_EQ(commit(all[0], 1, 3), kNone);
    EXPECT_EQ(commit(all[1], 1, 4), kUnknownMember);
    ask(join_of(all[0]));
    EXPECT_EQ(commit(all[0], 2, 5), kRebalancing);
    ask(cg::Sync{all[0], 2});
    EXPECT_EQ(commit(all[0], 1, 6), kIllegalGeneration);
    EXPECT_EQ(ask(cg::ReadOffsets{false, {{7, 0}}}).positions.at(0).offset, 3U);
    EXPECT_TRUE(ask(cg::ReadOffsets{false, {{8, 0}}}).positions.empty());
}

TEST_P(ConsumerGroup, OnlyAnEmptyOneIsErasedAndLeavesNoRow) {
    ask(cg::Commit{{{{7, 0}, 1}, {{7, 1}, 2, "note"}}});
    const Members all = form({""});
    EXPECT_EQ(ask(cg::Erase{}).refusal, kNotEmpty);
    ask(cg::Leave{all});
    ask(cg::Erase{false, {{7, 0}}});
    EXPECT_EQ(group().positions.at(0).note, "note");
    EXPECT_EQ(ask(cg::Erase{}).refusal, kNone);
    EXPECT_EQ(ask(cg::Erase{}).refusal, kNotFound);
    EXPECT_EQ(rows(), 0);
}

TEST_P(ConsumerGroup, OffsetsStayAsLongAsTheirStream) {
    rig.run(0, streaming::Command(streaming::Define{"s", 0, {}}));
    const auto found = read<streaming::View>(streaming::record_key_of(streaming::FindStream{"s"}));
    ask(cg::Commit{{{{found.definitions.at(0).id, 0}, 1}}});
    serve_ms(30 * kDayMs);
    EXPECT_EQ(group().positions.size(), 1U);
    rig.run(0, streaming::Command(streaming::Delete{"s"}));
    serve_ms(kDayMs / 24);
    EXPECT_EQ(rows(), 0);
}

TEST_P(ConsumerGroup, BelowLevel22OffsetsOutliveTheLastMemberByAWeek) {
    StateLimits limits;
    limits.level = kLevelOfWrittenAges - 1;
    rig.limits(limits);
    rig.run(0, streaming::Command(streaming::Define{"s", 0, {}}));
    const auto found = read<streaming::View>(streaming::record_key_of(streaming::FindStream{"s"}));
    const streaming::Id id = found.definitions.at(0).id;
    ask(cg::Commit{{{{id, 0}, 1}, {{id + 1, 0}, 2}}});
    serve_ms(kDayMs - 1);
    EXPECT_EQ(group().positions.size(), 2U);
    const Members all = form({""});
    rig.pass_ms(30 * kDayMs);
    rig.step();
    ask(cg::Leave{all});
    serve_ms(7 * kDayMs - 1);
    EXPECT_EQ(group().positions.size(), 1U);
    serve_ms(kDayMs / 24);
    EXPECT_EQ(rows(), 0);
}

TEST_P(ConsumerGroup, WhatIsRefusedMakesNoGroup) {
    cg::Join hasty = join_of();
    hasty.profile.session_ms = 5'999;
    EXPECT_EQ(ask(hasty).refusal, kInvalidSessionTimeout);
    EXPECT_EQ(ask(join_of(), "").refusal, kInvalidName);
    EXPECT_EQ(ask(join_of(), std::string(256, 'g')).refusal, kInvalidName);
    EXPECT_EQ(ask(join_of({}, {})).refusal, kInconsistentProtocol);
    EXPECT_EQ(ask(join_of({}, {{"x", std::string(1U << 20, 'm')}})).refusal, kFull);
    EXPECT_EQ(ask(cg::Commit{{{{}, 1, std::string(4'097, 'n')}}}).refusal, kNoteTooLarge);
    EXPECT_EQ(ask(cg::Commit{}).refusal, kNone);
    EXPECT_EQ(rows(), 0);
}

TEST_P(ConsumerGroup, ItsOffsetsHaveALimitOfBytes) {
    for (const streaming::Id stream : {1, 2, 3, 4, 5, 1}) {
        cg::Commit many;
        for (std::uint32_t i = 0; i < 240; ++i) {
            many.positions.push_back({{stream, i}, 1, std::string(cg::kNoteBytesMax, 'n')});
        }
        EXPECT_EQ(ask(many).refusal, stream == 5 ? kOffsetsFull : kNone);
    }
}

TEST_P(ConsumerGroup, ItsMembersHaveALimitOfBytes) {
    const std::string large(1'000'000, 'm');
    const cg::Identity a{ask(join_of()).member};
    for (const cg::Refusal expected : {kNone, kNone, kNone, kNone, kFull}) {
        EXPECT_EQ(ask(join_of({}, {{"range", large}})).refusal, expected);
    }
    serve_ms(500);
    EXPECT_EQ(ask(cg::Sync{a, 1, {{a.member, large}}}).refusal, kFull);
    EXPECT_EQ(ask(cg::Sync{a, 1, {{a.member, "small"}}}).assignment, "small");
}

class LargeGroups : public GroupTest {};
INSTANTIATE_TEST_SUITE_P(Modes, LargeGroups, ::testing::Values(Rig::Mode::kLive), mode_name);

TEST_P(LargeGroups, AGroupHasALimitOfMembers) {
    cg::Join join = join_of();
    join.id_required = true;
    ask_many(cg::kMembersMax - 1, [&](const auto&) { return cg::Command{"g", join}; });
    const cg::Identity last{ask(join).member};
    EXPECT_EQ(ask(join).refusal, kFull);
    EXPECT_TRUE(ask(join_of(last)).pending);
}

TEST_P(LargeGroups, TheAnswersOfOneEntryAreBounded) {
    cg::Commit large;
    for (std::uint32_t i = 0; i < 200; ++i) {
        large.positions.push_back({{7, i}, 1, std::string(4'000, 'n')});
    }
    ask(large);
    ask_many(30, [](const auto&) { return cg::Command{"g", cg::ReadOffsets{}}; });
    EXPECT_EQ(rig.last_result(0).code, ResultCode::kQuotaExceeded);
    EXPECT_EQ(ask(cg::ReadOffsets{}).positions.size(), 200);
}

TEST_P(LargeGroups, ASetHasALimitOfBytes) {
    const cg::Join join = join_of({}, {{"x", std::string(1'000'000, 'm')}});
    ask_many(66, [&](const std::string& name) { return cg::Command{name, join}; });
    const cg::Identity last{ask(join).member};
    rig.restart();
    EXPECT_EQ(ask(join, "more").refusal, kFull);
    ask(cg::Leave{{last}});
    EXPECT_TRUE(ask(join, "more").pending);
}

TEST_P(LargeGroups, ASetHasALimitOfGroupsAndListsThemInPages) {
    const cg::Commit one{{{{7, 0}, 1}}};
    ask_many(cg::kGroupsMax + 1, [&](const std::string& name) { return cg::Command{name, one}; });
    EXPECT_EQ(ask(join_of()).refusal, kFull);
    cg::Page last = page({"", true});
    std::size_t count = last.groups.size();
    EXPECT_LT(count, cg::kGroupsMax);
    while (!last.next.empty()) {
        last = page({last.next, true});
        count += last.groups.size();
    }
    EXPECT_EQ(count, cg::kGroupsMax);
}

TEST_P(LargeGroups, TheLongestUnusedGroupEndsForANewOneAfterAWeek) {
    const cg::Commit one{{{{7, 0}, 1}}};
    ask(one, "second");
    ask(one, "first");
    rig.pass_ms(1);
    ask(one, "second");
    ask_many(cg::kGroupsMax, [&](const std::string& name) { return cg::Command{name, one}; });
    rig.pass_ms(7 * kDayMs - 2);
    EXPECT_EQ(ask(one, "new").refusal, kOffsetsFull);
    rig.pass_ms(kDayMs);
    EXPECT_EQ(ask(one, "new").refusal, kNone);
    ASSERT_EQ(rig.out().losses.rows.size(), 1U);
    EXPECT_EQ(rig.out().losses.rows[0].whose, "first");
    EXPECT_EQ(ask(cg::ReadOffsets{}, "second").positions.size(), 1U);
}

}  // namespace causeway::state::consumer_groups_test
