// Which records of a stream end by age or for room, when its readers live in other sets.
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/state/partition/leaps.h"
#include "core/state/reconcile.h"
#include "core/streaming/cursor.h"
#include "core/streaming/group.h"
#include "core/streaming/settings.h"
#include "test/core/state/partition/partitioned.h"

namespace causeway::state::retention_test {

using streaming::Fault;
using streaming::RetentionKind;
namespace group = streaming::group;

constexpr SetMs kDayS = 86'400;
constexpr std::uint64_t kLimit = 20'000;
constexpr std::uint32_t kAllLeftOut = (1U << streaming::kDeclaredKeys.size()) - 1;

// The tests fill partition 0, which is in set 1.
class Retaining : public Partitioned {
protected:
    // Returns how many batches of one record were taken.
    std::size_t fill(std::size_t count) {
        std::size_t taken = 0;
        for (; count != 0; --count) {
            taken += append(batch).fault == Fault::kNone ? 1 : 0;
        }
        sets.pump();
        return taken;
    }
    void ask(const std::string& group_name, decltype(group::Command::what) what) {
        group::Answer answer;
        const group::Command command{group_name, std::move(what)};
        EXPECT_TRUE(decode(sets.run(sets.home(group_name), command).detail, answer));
        EXPECT_EQ(answer.refusal, group::Refusal::kNone);
    }
    void commit(const std::string& group_name, streaming::Offset offset, std::uint32_t index = 0) {
        ask(group_name, group::Commit{{{{id, index}, offset}}});
        sets.pump();
    }
    void pass_s(SetMs s) {
        sets.pass_s(s);
        sets.pump();
    }
    void change(const streaming::Settings& settings) {
        const auto revision = read(1, streaming::FindStream{name}).definitions.at(0).revision;
        EXPECT_EQ(call(1, streaming::Define{name, revision, settings}).fault, Fault::kNone);
        sets.pump();
    }
    streaming::Settings settings() {
        return read(1, streaming::FindStream{name}).definitions.at(0).settings;
    }
    streaming::Offset start() { return fetch(0).start; }
    std::uint64_t spare() { return sets.rig(1).machine().disk_use().deletable_stream_bytes; }
    std::uint64_t expired_unread() {
        Meta meta;
        EXPECT_TRUE(decode(sets.rig(1).kv().committed().at(key_of(Table::kMeta)), meta));
        return meta.expiries.rows.empty() ? 0 : meta.expiries.rows.front().count;
    }
    streaming::RecordCounts deleted_by(const streaming::Settings& wanted) {
        return read(1, streaming::TrySettings{id, wanted}).partitions.at(0).counts;
    }

    const std::string batch = batch_of({std::string(930, 'x')});
};
CAUSEWAY_STATE_TESTS_OF(StreamRetention, Retaining);

TEST_P(StreamRetention, WithoutAGroupTheOldestRecordsGiveWay) {
    limit({.streams_bytes_max = kLimit});
    define();
    EXPECT_EQ(fill(100), 100);
    EXPECT_THAT(start(), ::testing::AllOf(::testing::Ge(80), ::testing::Le(83)));
    for (int i = 0; i < 100; ++i) {
        ASSERT_EQ(route(2, 0, std::string(900, 'x')), ResultCode::kOk);
        sets.pump();
    }
    EXPECT_EQ(expired_unread(), 0);
}

TEST_P(StreamRetention, AWrittenWeekIsAPromise) {
    limit({.streams_bytes_max = kLimit});
    define({.retention_kind = RetentionKind::kWritten});
    EXPECT_EQ(fill(30), 20);
    EXPECT_EQ(spare(), 0);
    EXPECT_EQ(start(), 0);
}

TEST_P(StreamRetention, OnlyWhatEveryGroupHasReadGivesWay) {
    limit({.streams_bytes_max = kLimit});
    define();
    sets.pump();
    const std::string slow = sets.key_in(2);
    commit(slow, 0);
    commit(sets.key_in(3), 15);
    EXPECT_EQ(fill(30), 20);
    EXPECT_EQ(route(3, 0, "x"), ResultCode::kQuotaExceeded);
    commit(slow, 5);
    pass_s(1);
    EXPECT_EQ(fill(30), 5);
    EXPECT_EQ(start(), 5);
    ask(slow, group::Erase{});
    pass_s(1);
    EXPECT_EQ(route(3, 0, "x"), ResultCode::kOk);
    fill(30);
    EXPECT_EQ(start(), 15);
}

TEST_P(StreamRetention, ALowerLimitTakesTheSpareBytesAndRefusesNothingMeanwhile) {
    define();
    sets.pump();
    append(batch_of({std::string(1'000'000, 'x')}));
    append(batch_of({std::string(1'000'000, 'x')}));
    fill(400);
    commit(sets.key_in(2), 12);
    const DiskBytes used = sets.rig(1).machine().disk_use();
    EXPECT_EQ(used.streams - used.deletable_stream_bytes, 390 * batch.size());
    StateLimits lower{.streams_bytes_max = used.streams - used.deletable_stream_bytes};
    lower.level = kLevel;
    sets.rig(1).limits(lower);
    EXPECT_EQ(append(batch).fault, Fault::kNone);
    sets.pump();
    EXPECT_EQ(start(), 12);
    EXPECT_EQ(spare(), 0);
}

TEST_P(StreamRetention, TheOldestOfAllStreamsGoFirstAndEachKeepsALittle) {
    limit({.streams_bytes_max = 10 * kLimit});
    define();
    fill(50);
    const streaming::Id older = id;
    pass_s(5);
    do {
        name += "t";
    } while (sets.home(name) != 1);
    define();
    fill(180);
    EXPECT_EQ(start(), 0);
    fill(100);
    id = older;
    EXPECT_EQ(start(), 49);
}

TEST_P(StreamRetention, ALowDiskTakesRecordsBySeconds) {
    define();
    const std::string large = batch_of({std::string(1'000'000, 'x')});
    for (int i = 0; i < 20; ++i) {
        append(large);
    }
    StateLimits low{.streams_bytes_max = 1};
    low.disk_low = true;
    limit(low);
    sets.pump();
    EXPECT_EQ(start(), 17);
    pass_s(1);
    EXPECT_EQ(start(), 20);
}

TEST_P(StreamRetention, AStreamAtItsQuotaGivesWayToItself) {
    sets.lead(1, SetQuota{"@red", {{Budget::kStreamBytes, kLimit}}});
    define({.holder = "@red"});
    limit({.streams_bytes_max = 10 * kLimit});
    EXPECT_EQ(fill(50), 50);
    EXPECT_GE(start(), 30);
}

TEST_P(StreamRetention, TheDefaultWeekSparesWhatAGroupHasNotRead) {
    define();
    fill(10);
    const std::string reader = sets.key_in(2);
    commit(reader, 0, 1);
    pass_s(30 * kDayS);
    EXPECT_EQ(start(), 0) << "it has no offset in this partition";
    commit(reader, 4);
    pass_s(1);
    pass_s(1);
    EXPECT_EQ(start(), 4);
    EXPECT_EQ(expired_unread(), 0);
}

TEST_P(StreamRetention, AGroupThatGoesBackIsKnownAtOnce) {
    define();
    fill(10);
    const std::string reader = sets.key_in(2);
    commit(reader, 10);
    commit(reader, 2);
    limit({.streams_bytes_max = 1'000});
    sets.pump();
    EXPECT_EQ(start(), 2);
}

TEST_P(StreamRetention, PublishingAndBackfillsAreReaders) {
    namespace cursor = streaming::cursor;
    define({.publish_topic = "down"});
    fill(10);
    limit({.streams_bytes_max = 1'000});
    sets.pump();
    EXPECT_EQ(start(), 0);
    cursor::Job backfill{.id = {id, cursor::Kind::kBackfill}, .stream = name};
    backfill.backfill.rule = "rule";
    backfill.cursors = {{0, 3, 0, 8}};
    sets.run(1, cursor::Command(cursor::Start{backfill}));
    change({.partitions = 3});
    pass_s(1);
    EXPECT_EQ(start(), 3);
}

TEST_P(StreamRetention, AWrittenAgeReportsWhatWasUnread) {
    define({.retention_ms = 10'000});
    append(batch_of({"a", "b", "c"}));
    append(batch_of({"d"}));
    sets.pump();
    commit(sets.key_in(2), 1);
    pass_s(12);
    EXPECT_EQ(start(), 4);
    EXPECT_EQ(expired_unread(), 3);
}

TEST_P(StreamRetention, OnlyAWrittenAgeEndsTheNewestRecordOfAKey) {
    limit({.streams_bytes_max = kLimit});
    define({.compacts = true});
    EXPECT_EQ(fill(30), 20);
    pass_s(8 * kDayS);
    EXPECT_EQ(start(), 0);
    change({.partitions = 3, .compacts = true, .retention_kind = RetentionKind::kWritten});
    pass_s(1);
    EXPECT_EQ(start(), 20);
}

TEST_P(StreamRetention, AWeekFromBelowTheLevelNeitherGivesWayNorEndsUnread) {
    StateLimits older{.streams_bytes_max = kLimit};
    older.level = kLevelOfWrittenAges - 1;
    sets.limits(older);
    define({.retention_kind = RetentionKind::kDefault});
    fill(20);
    commit(sets.key_in(2), 5);
    limit({.streams_bytes_max = kLimit});
    EXPECT_EQ(fill(1), 0);
    pass_s(8 * kDayS);
    EXPECT_EQ(start(), 5);
}

TEST_P(StreamRetention, AGroupKeepsItsRecordsAcrossSplits) {
    define();
    fill(10);
    std::vector<std::string> readers;
    for (int i = 0; i < 8; ++i) {
        commit(readers.emplace_back(sets.key_in(2, i)), 2);
    }
    const std::uint32_t child = sets.split(2);
    sets.cross();
    limit({.streams_bytes_max = 1'000});
    sets.pump();
    for (const std::uint32_t set : {2U, child}) {
        EXPECT_EQ(start(), 2);
        for (const std::string& reader : readers) {
            if (sets.home(reader) == set) {
                commit(reader, 6);
            }
        }
        pass_s(1);
    }
    EXPECT_EQ(start(), 6);
}

TEST_P(StreamRetention, ARecoveredSetLearnsOfTheGroupsAgain) {
    define();
    fill(10);
    sets.rig(1).kv().flush();
    commit(sets.key_in(2), 3);
    sets.rig(1).crash();
    reconcile_recovered_sets(
        {&sets.rig(1).machine(), &sets.rig(2).machine(), &sets.rig(3).machine()},
        kRestoreOffsetLeapBelowLevel21);
    sets.start_anew();
    pass_s(8 * kDayS);
    EXPECT_EQ(start(), 3);
}

TEST_P(StreamRetention, NothingIsLeftOfTheReadersOfADeletedStream) {
    define();
    sets.pump();
    commit(sets.key_in(2), 0);
    EXPECT_EQ(rows(Table::kCursor), 1);
    call(1, streaming::Delete{name});
    sets.pump();
    EXPECT_EQ(rows(Table::kCursor), 0);
}

TEST_P(StreamRetention, ADeclarationChangesWhatItNamesAndDeletesOnlyIfConfirmed) {
    define({.retention_ms = std::nullopt, .captures = {"a/#"}, .foreign = {{"segment.ms", "5"}}});
    streaming::Settings wanted = settings();
    call(1, streaming::Declare{name, {}, kAllLeftOut});
    EXPECT_EQ(settings(), wanted);
    wanted.retention_ms = 1'000;
    wanted.publish_qos = 2;
    call(1, streaming::Declare{name, wanted, 0, true});
    EXPECT_EQ(settings().retention_ms, std::nullopt);
    EXPECT_EQ(settings().publish_qos, 2);
    call(1, streaming::Declare{name, wanted});
    EXPECT_EQ(settings(), wanted);
}

TEST_P(StreamRetention, OtherSettingsCanBeTried) {
    define({.retention_ms = std::nullopt});
    fill(3);
    pass_s(10);
    fill(2);
    EXPECT_EQ(deleted_by({.retention_ms = 20'000}).expired, 0);
    EXPECT_EQ(deleted_by({.retention_ms = 5'000}).expired, 3);
    EXPECT_EQ(deleted_by({.retention_bytes = batch.size()}).bytes, 4 * batch.size());
    EXPECT_EQ(deleted_by({.compacts = true}).compacted, 5);
    EXPECT_EQ(start(), 0);
}

class LongStream : public Retaining {};
INSTANTIATE_TEST_SUITE_P(Modes, LongStream, ::testing::Values(Rig::Mode::kLive), mode_name);

TEST_P(LongStream, ItIsCountedBeyondTheBatchesThatOneReadLooksAt) {
    define({.retention_ms = std::nullopt});
    const std::string small = batch_of({"a", "b"});
    std::vector<std::string> commands(40'000);
    for (std::string& command : commands) {
        encode({}, streaming::Append{{id, 0}, small}, command);
    }
    sets.rig(1).entry(commands);
    pass_s(10);
    fill(2);
    const streaming::RecordCounts counts = deleted_by({.retention_ms = 5'000});
    EXPECT_EQ(counts.expired, 80'000);
    EXPECT_EQ(counts.bytes, 40'000 * small.size());
}

}  // namespace causeway::state::retention_test
