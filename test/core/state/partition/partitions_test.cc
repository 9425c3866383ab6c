// Streams of records in three sets, with the way between them in the hands of the test.
#include <memory>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/state/partition/intake.h"
#include "core/state/partition/leaps.h"
#include "core/state/reconcile.h"
#include "core/state/table/tables.h"
#include "core/streaming/query.h"
#include "test/core/state/partition/partitioned.h"

namespace causeway::state {
namespace {

using streaming::Fault;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::uint64_t kRestored = 1'000'000'000'000;

CAUSEWAY_STATE_TESTS_OF(RecordStream, Partitioned);

TEST(Partitioning, KeysGoWhereJavasProducerPutsThem) {
    constexpr std::uint32_t kAll = 1U << 31;
    EXPECT_EQ(streaming::partition_of_key("21", kAll), -973932308 & 0x7FFFFFFF);
    EXPECT_EQ(streaming::partition_of_key("foobar", kAll), -790332482 & 0x7FFFFFFF);
    EXPECT_EQ(streaming::partition_of_key("abc", kAll), 479470107);
}

TEST(Partitioning, EachPartitionLivesInItsRangeOfSlots) {
    for (const std::uint32_t count : {1, 3, 7, 256, 1000, 1024}) {
        for (std::uint32_t index = 0; index < count; ++index) {
            ASSERT_EQ(streaming::slot_of_partition("s", index, count).value() * count / kSlots,
                      index);
        }
    }
}

TEST(Partitioning, ASetOfAnOlderLevelKnowsNoStreams) {
    Rig rig(Rig::Mode::kLive);
    EXPECT_EQ(rig.run(0, streaming::Command(streaming::NewProducer{})).code, ResultCode::kInvalid);
    std::string row;
    EXPECT_FALSE(rig.kv().get(key_of(Table::kStreamTotals), row));
}

TEST_P(RecordStream, ARepeatIsStoredOnceAndNothingBehindAGap) {
    define();
    EXPECT_EQ(append(batch_of({"x"}, {7, 0, 2})).fault, Fault::kUnknownProducer);
    EXPECT_EQ(append(batch_of({"a", "b"}, {7, 0, 0})).number, 0);
    EXPECT_EQ(append(batch_of({"c"}, {7, 0, 2})).number, 2);
    EXPECT_EQ(append(batch_of({"c"}, {7, 0, 2})).number, 2);
    EXPECT_EQ(append(batch_of({"x"}, {7, 0, 4})).fault, Fault::kOutOfSequence);
    EXPECT_EQ(append(batch_of({"x"}, {7, 1, 3})).fault, Fault::kOutOfSequence);
    EXPECT_EQ(append(batch_of({"d"}, {7, 1, 0})).number, 3);
    EXPECT_EQ(append(batch_of({"x"}, {7, 0, 3})).fault, Fault::kOldProducerEpoch);
    EXPECT_THAT(records(), ElementsAre("0:a", "1:b", "2:c", "3:d"));
}

TEST_P(RecordStream, AFetchHasItsFirstBatchAboveAnyLimit) {
    define();
    append(batch_of({"a", "b"}));
    append(batch_of({"c"}));
    EXPECT_EQ(fetch(1, 1).next, 2);
    EXPECT_EQ(fetch(1).next, 3);
    EXPECT_EQ(fetch(3).batches, "");
    EXPECT_EQ(fetch(4).fault, Fault::kOutOfRange);
}

TEST_P(RecordStream, RecordsExpireAndOffsetsGoOn) {
    define({.retention_ms = 10'000});
    append(batch_of({"a"}));
    sets.pass_s(6);
    append(batch_of({"b"}));
    sets.pass_s(6);
    EXPECT_THAT(records(), ElementsAre("1:b"));
    EXPECT_EQ(fetch(0).fault, Fault::kOutOfRange);
    sets.pass_s(6);
    EXPECT_EQ(rows(Table::kBatch) + rows(Table::kBatchIndex), 0);
    EXPECT_EQ(sets.rig(1).machine().next_timer(), 0);
    EXPECT_EQ(append(batch_of({"c"})).number, 2);
}

TEST_P(RecordStream, RetentionBySizeLeavesThatSizeAndWorksInSlices) {
    const std::string batch = batch_of({"a"});
    define({.retention_bytes = batch.size() + 1});
    std::vector<std::string> commands(3'000);
    for (std::string& command : commands) {
        encode({}, streaming::Append{{id, 0}, batch}, command);
    }
    sets.rig(1).entry(commands);
    EXPECT_EQ(fetch(0).next, streaming::kFetchBatchesMax);
    sets.step(1);
    EXPECT_TRUE(sets.rig(1).machine().has_work());
    sets.pump();
    EXPECT_THAT(records(), ElementsAre("2998:a", "2999:a"));
}

TEST_P(RecordStream, TheSearchByTimeBearsTimestampsOutOfOrder) {
    define();
    for (const std::int64_t timestamp : {10, 90, 20, 30, 100}) {
        append(batch_of({"a", "b"}, {}, timestamp));
    }
    const auto at = [&](std::uint64_t t) { return call(1, streaming::Locate{{id, 0}, t}).number; };
    EXPECT_THAT((std::vector{at(0), at(25), at(91), at(101)}), ElementsAre(0, 2, 8, 10));
    EXPECT_EQ(call(1, streaming::Truncate{{id, 0}, 11}).fault, Fault::kOutOfRange);
    EXPECT_EQ(call(1, streaming::Truncate{{id, 0}, 5}).start, 5);
    EXPECT_THAT((std::vector{at(0), at(25)}), ElementsAre(5, 6));
}

TEST_P(RecordStream, CompactionEndsAtABatchThatHasChanged) {
    define({.compacts = true});
    append(batch_of({"a", "b"}));
    append(batch_of({"c"}));
    EXPECT_EQ(call(1, streaming::Compact{{id, 0}, {{1, 3, {}}, {2, 1, {}}}, 3}).fault,
              Fault::kConflict);
    EXPECT_EQ(call(1, streaming::Compact{{id, 0}, {{2, 1, {}}}, 3}).number, 1);
    EXPECT_THAT(records(), ElementsAre("0:a", "1:b"));
    const auto bridge = streaming::head_of(fetch(2).batches);
    ASSERT_TRUE(bridge);
    EXPECT_EQ(bridge->count, 0);
    EXPECT_EQ(bridge->last(), 2);
}

TEST_P(RecordStream, RecordsOfAnUnknownStreamWaitInOrderUpToABound) {
    route(2, 0, "a");
    route(2, 0, "b");
    constexpr std::size_t kLarge = RecordIntake::kUndefinedStreamRecordBytesMax / 4;
    for (int i = 0; i < 4; ++i) {
        EXPECT_EQ(route(2, 3, std::string(kLarge, 'x')), ResultCode::kOk);
    }
    EXPECT_EQ(route(2, 0, "refused"), ResultCode::kQuotaExceeded);
    sets.pump();
    route(2, 0, "c");
    sets.pump();
    learn_id();
    EXPECT_THAT(records(), ElementsAre("0:a", "1:b", "2:c"));
    EXPECT_EQ(totals().routed, 7);
}

TEST_P(RecordStream, ADeclarationComesBeforeTheDefaults) {
    call(2, streaming::Declare{name, {.partitions = 12}});
    route(2, 0, "a");
    sets.pump();
    EXPECT_EQ(read(3, streaming::FindStream{name}).definitions.at(0).slots.size(), 12);
}

TEST_P(RecordStream, AFullWayDoesNotRefuseADeclaration) {
    limit({.peer = {.messages_max = 1}});
    define();
    EXPECT_EQ(call(1, streaming::Delete{name}).fault, Fault::kFull);
    call(1, streaming::Declare{name, {.deletes = false}});
    sets.pump();
    EXPECT_FALSE(read(3, streaming::FindStream{name}).definitions.at(0).settings.deletes);
}

TEST_P(RecordStream, ARecordMayArriveBeforeTheDefinition) {
    define();
    deliver(1, 2);
    route(2, 2, "early");
    deliver(2, 3);
    EXPECT_EQ(read(3, streaming::FindStream{name}).fault, Fault::kNotFound);
    sets.pump();
    EXPECT_THAT(records(3), ElementsAre("0:early"));
}

TEST_P(RecordStream, ARecordOfADeletedStreamStaysOutOfItsNamesake) {
    define();
    sets.pump();
    append(batch_of({"a"}, {7, 0, 0}));
    route(2, 0, "late");
    call(1, streaming::Delete{name});
    route(1, 0, "", RouteKind::kCapture);
    define();
    sets.pump();
    EXPECT_THAT(records(), IsEmpty());
    EXPECT_EQ(totals().dropped, 1);
    EXPECT_EQ(rows(Table::kBatch) + rows(Table::kProducer), 0);
    EXPECT_EQ(rows(Table::kPartition), 1);
    route(1, 0, "", RouteKind::kCapture);
    EXPECT_THAT(records(), ElementsAre("0:payload"));
}

TEST_P(RecordStream, AFullSetHasAllSetsRefuseButTakesWhatIsOnItsWay) {
    limit({.streams_bytes_max = 1'000});
    define({.retention_ms = std::nullopt});
    sets.pump();
    route(2, 0, "on its way");
    const std::string large = batch_of({std::string(1'000, 'x')}, {7, 0, 0});
    append(large);
    EXPECT_EQ(append(large).fault, Fault::kNone) << "a repeat needs no room";
    EXPECT_EQ(append(batch_of({"x"})).fault, Fault::kFull);
    sets.pump();
    EXPECT_EQ(route(2, 0, "x"), ResultCode::kQuotaExceeded);
    EXPECT_EQ(route(2, 1, "elsewhere"), ResultCode::kOk);
    call(1, streaming::Truncate{{id, 0}, 1});
    sets.pump();
    route(2, 0, "b");
    sets.pump();
    EXPECT_THAT(records(), ElementsAre("1:on its way", "2:b"));
}

// Replicas commit at different entries, and their tables must be equal all the same.
TEST_P(RecordStream, ASetThatWasFullLeavesNoRowInASetWithoutRecords) {
    const auto has_totals = [this] {
        return sets.rig(2).kv().committed().contains(key_of(Table::kStreamTotals));
    };
    define();
    append(batch_of({std::string(1'000, 'x')}));
    StateLimits on_a_full_disk{.streams_bytes_max = 1'000};
    on_a_full_disk.disk_low = true;
    limit(on_a_full_disk);
    sets.pump();
    EXPECT_TRUE(has_totals());
    limit({});
    sets.pump();
    EXPECT_FALSE(has_totals());
}

TEST_P(RecordStream, RecordsAreRefusedWhenTheWayToAnotherSetIsFull) {
    limit({.peer = {.messages_max = 10}});
    define();
    sets.pump();
    for (int i = 0; i < 12; ++i) {
        EXPECT_EQ(route(2, 0, "a"), i < 10 ? ResultCode::kOk : ResultCode::kQuotaExceeded);
    }
}

TEST(Leaps, NoRestoreGivesWhatTheLostHubOrAnEarlierRestoreCanHaveGiven) {
    constexpr std::uint64_t kLargestBatch = streaming::kInflatedBytesMax / 7;
    const auto flood = [](Partition partition, SetMs from, SetMs until) {
        for (SetMs now = from; now <= until; ++now) {
            while (!exceeds_offset_rate(partition, now)) {
                charge_offsets_to_rate(partition, kLargestBatch, now);
                partition.end = partition.next() + kLargestBatch;
            }
        }
        return partition.end;
    };
    const auto restored = [](SetMs at) {
        Partition partition;
        plan_offset_leap(partition, {100'000, at});
        return partition;
    };
    EXPECT_GE(restored(160'000).next(), flood({}, 100'000, 170'000)) << "its clock was 10 s ahead";
    EXPECT_GE(restored(260'000).next(), flood(restored(160'000), 160'000, 258'000));
    Partition owing;
    plan_offset_leap(owing, {100'000});
    EXPECT_TRUE(owes_offset_leap(owing));
    plan_offset_leap(owing, {130'000, 160'000});
    EXPECT_EQ(owing.next(), restored(160'000).next())
        << "the time counts from the state that was kept";
    EXPECT_GE(flood({}, 100'000, 160'000), 120'000'000U);
    EXPECT_FALSE(exceeds_offset_rate(restored(9'000'000), 200'000))
        << "a wrong clock stops no producer";
}

TEST_P(RecordStream, AHomeThatFellBehindLearnsItsStreamAndGivesNoOffsetAgain) {
    sets.rig(1).kv().flush();
    define();
    append(batch_of({"lost"}));
    route(1, 1, "kept");
    sets.pump();
    sets.rig(1).crash();
    reconcile_recovered_sets(
        {&sets.rig(1).machine(), &sets.rig(2).machine(), &sets.rig(3).machine()}, kRestored);
    sets.start_anew();
    EXPECT_EQ(fetch(1).fault, Fault::kNone) << "a consumer may have had the lost record";
    EXPECT_EQ(fetch(1).end, 0U);
    EXPECT_GE(append(batch_of({"new"})).number, kRestored);
    EXPECT_EQ(call(2, streaming::Append{{id, 1}, batch_of({"new"})}).number, 25'000'001U);
    EXPECT_EQ(records(2).size(), 2);
    balanced = false;  // The lost part of set 1 had counted the record that set 2 has.
}

class LargeStream : public Partitioned {};
INSTANTIATE_TEST_SUITE_P(Modes, LargeStream, ::testing::Values(Rig::Mode::kLive), mode_name);

TEST_P(LargeStream, AHubHasALimitOfPartitions) {
    std::size_t made = 0;
    std::vector<std::string> commands;
    for (int i = 0; made <= streaming::kAllPartitionsMax; ++i) {
        if (const std::string other = "n" + std::to_string(i); sets.home(other) == 1) {
            encode({}, streaming::Define{other, 0, {.partitions = 1'024}}, commands.emplace_back());
            made += 1'024;
        }
    }
    sets.rig(1).entry(commands);
    EXPECT_EQ(read(1, streaming::ListStreams{}).definitions.size(), commands.size() - 1);
    EXPECT_EQ(call(1, streaming::Define{name, 0, {}}).fault, Fault::kTooMany);
    EXPECT_EQ(route(1, 0, "a"), ResultCode::kQuotaExceeded);
    balanced = false;
}

TEST(LargeRecord, AMessageWithAnyNumberOfPropertiesCanBeReadBack) {
    std::string properties;
    for (int i = 0; i < 300'000; ++i) {
        properties.append("\x26\0\0\0\0", 5);
    }
    streaming::BatchBuilder batch;
    streaming::add_message({{}, "t", "c", make_body(properties, "x"), 1}, batch);
    EXPECT_TRUE(streaming::read_records(batch.finish(), [](const auto&) { return true; }));
}

TEST(ProducerRows, TheOneThatIsSilentLongestMakesWay) {
    sim::MemoryKv kv;
    Context context{kv, {}, nullptr, nullptr, false, false, {}, {}};
    Producers producers(context);
    const Partition partition{};
    const auto head = [](std::size_t producer, std::int32_t sequence) {
        return streaming::BatchHead{.producer = static_cast<std::int64_t>(producer),
                                    .epoch = 0,
                                    .sequence = sequence,
                                    .count = 1};
    };
    for (std::size_t i = 0; i < Producers::kProducerRowsMax; ++i) {
        ++context.meta.time;
        producers.record_batch(partition, head(i, 0), i);
    }
    producers.record_batch(partition, head(0, 0x7FFFFFFF), 0);
    producers.record_batch(partition, head(Producers::kProducerRowsMax, 1), 0);
    EXPECT_EQ(producers.check_sequence(partition, head(1, 1), false).fault,
              Fault::kUnknownProducer);
    EXPECT_EQ(producers.check_sequence(partition, head(2, 1), false).fault, Fault::kNone);
    streaming::BatchHead wrapped = head(0, 0);
    wrapped.count = 2;
    EXPECT_EQ(producers.check_sequence(partition, wrapped, false).fault, Fault::kNone);
}

class ProducersOfOwners : public ::testing::Test {
protected:
    struct Stream {
        streaming::Id id;
        std::string_view owner;
    };

    ProducersOfOwners() { context.meta.limits.level = kLevel; }
    static Partition partition_of(Stream stream) {
        Partition partition{};
        partition.id.stream = partition.storage_id = stream.id;
        return partition;
    }
    // So many new producers send one batch each. Returns the id of the first.
    std::int64_t produce(Stream stream, std::size_t count = 1) {
        const std::int64_t first = next;
        for (; count != 0; --count) {
            ++context.meta.time;
            producers->record_batch(partition_of(stream),
                                    {.producer = next++, .epoch = 0, .sequence = 0, .count = 1}, 0,
                                    stream.owner);
        }
        return first;
    }
    bool knows(Stream stream, std::int64_t producer) {
        const streaming::BatchHead again{
            .producer = producer, .epoch = 0, .sequence = 0, .count = 1};
        return producers->check_sequence(partition_of(stream), again, true)
            .duplicate_base_offset.has_value();
    }
    void restart() {
        producers = std::make_unique<Producers>(context);
        EXPECT_TRUE(producers->load());
    }

    sim::MemoryKv kv;
    Context context{kv, {}, nullptr, nullptr, false, false, {}, {}};
    std::unique_ptr<Producers> producers = std::make_unique<Producers>(context);
    std::int64_t next = 0;
};

TEST_F(ProducersOfOwners, TheLargestStreamOfTheLargestOwnerMakesWay) {
    const Stream neighbour{1, "@blue"};
    const Stream sibling{2, "@red"};
    const std::int64_t quiet = produce(neighbour, 5'000);
    const std::int64_t related = produce(sibling);
    // Each of the offender's streams is smaller than the neighbour's.
    const std::int64_t first = next;
    for (streaming::Id id = 3; id < 43; ++id) {
        produce({id, "@red"}, 4'000);
    }
    restart();
    const std::int64_t last = produce({3, "@red"}, 1'000);
    EXPECT_TRUE(knows(neighbour, quiet));
    EXPECT_TRUE(knows(sibling, related));
    EXPECT_FALSE(knows({3, "@red"}, first));
    EXPECT_TRUE(knows({3, "@red"}, last));

    context.meta.time = Producers::kIdleProducerExpiryMs + 1;
    produce({3, "@red"}, 1);
    EXPECT_FALSE(knows(neighbour, quiet));
}

TEST_F(ProducersOfOwners, BelowTheLevelTheOldestMakesWay) {
    context.meta.limits.level = 12;
    const Stream neighbour{1, "@blue"};
    const Stream offender{2, "@red"};
    const std::int64_t quiet = produce(neighbour, 2);
    produce(offender, Producers::kProducerRowsMax - 1);
    EXPECT_FALSE(knows(neighbour, quiet));

    // Its next batch gives a pair its owner.
    context.meta.limits.level = kLevel;
    const streaming::BatchHead second{.producer = quiet + 1, .epoch = 0, .sequence = 1, .count = 1};
    producers->record_batch(partition_of(neighbour), second, 1, neighbour.owner);
    produce(offender, Producers::kProducerRowsMax);
    EXPECT_TRUE(knows(neighbour, quiet + 1));
}

}  // namespace
}  // namespace causeway::state
