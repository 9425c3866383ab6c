// What lives in a slot across a split: partitions, groups, cursors, rules' memory, retained
// messages and records. And a recovery whose sets have seen different parts of the split.
#include <array>
#include <string>
#include <vector>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "core/keyed/model.h"
#include "core/message/session_admin.h"
#include "core/state/broken_split.h"
#include "core/state/reconcile.h"
#include "core/state/table/tables.h"
#include "core/streaming/batch.h"
#include "core/streaming/command.h"
#include "core/streaming/cursor.h"
#include "core/streaming/group.h"
#include "core/streaming/query.h"
#include "test/core/state/sets.h"

namespace causeway::state {
namespace {

namespace cursor = streaming::cursor;
namespace group = streaming::group;
using streaming::Fault;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr std::uint32_t kParent = 1;
constexpr std::uint32_t kOther = 2;
constexpr std::uint32_t kChild = 3;

// Two sets, of which the first splits. The stream is at home in the other one. Of its four
// partitions, 0 stays in the parent and 1 goes to the child.
struct Halving {
    explicit Halving(Rig::Mode mode) : sets(2, mode) {
        slots.divide(GroupId(kParent), GroupId(kChild));
        name = key_for(kOther);
        limit({});
    }

    void limit(StateLimits limits) {
        limits.level = kLevel;
        sets.limits(limits);
    }
    // By the layout after the split.
    [[nodiscard]] std::string key_for(std::uint32_t set, std::string key = "k") const {
        while (slots.set_of(key) != GroupId(set)) {
            key += "k";
        }
        return key;
    }
    void settle() {
        sets.cross();
        sets.pump();
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            EXPECT_EQ(sets.rig(set).machine().split().stage, SplitStage::kSettled) << set;
        }
    }
    template <typename Answer>
    Answer call(std::uint32_t set, const auto& command) {
        Answer answer;
        EXPECT_TRUE(decode(sets.lead(set, command).detail, answer));
        return answer;
    }
    RecordsFound find(std::uint32_t set, const std::string& key) {
        return sets.rig(set).machine().read_records({key, false, {}, 1});
    }
    template <typename View>
    View read(std::uint32_t set, const auto& query) {
        View view;
        EXPECT_TRUE(decode(find(set, record_key_of(query)).records.at(0).value, view));
        return view;
    }
    std::size_t rows(std::uint32_t set, Table table) {
        std::size_t count = 0;
        sets.rig(set).kv().scan(key_of(table), after_prefix(key_of(table)),
                                [&](auto, auto) { return ++count != 0; });
        return count;
    }

    void learn_id() {
        id = read<streaming::View>(sets.home(name), streaming::FindStream{name})
                 .definitions.at(0)
                 .id;
    }
    void define(const streaming::Settings& settings = {}) {
        sets.lead(sets.home(name), streaming::Define{name, 0, settings});
        learn_id();
    }
    streaming::Answer append(std::uint32_t set, std::uint32_t partition, std::int32_t sequence) {
        const std::string value = std::to_string(sequence);
        streaming::BatchBuilder batch;
        batch.add({0, 1, "k", value, {}});
        return call<streaming::Answer>(
            set, streaming::Append{{id, partition}, batch.finish({7, 0, sequence})});
    }
    // "offset:value"
    std::vector<std::string> records(std::uint32_t set, std::uint32_t partition) {
        std::vector<std::string> all;
        const auto found = find(set, record_key_of(streaming::Fetch{{{{id, partition}, 0}}}));
        EXPECT_TRUE(streaming::read_records(found.records.at(1).value, [&](const auto& record) {
            all.push_back(std::to_string(record.offset) + ":" + std::string(*record.value));
            return true;
        }));
        return all;
    }
    // A rule makes the output of a message whose topic is, or will be, in the set `from`.
    ResultCode route(std::uint32_t from, const RouteOutput& output) {
        const std::string topic = key_for(from);
        std::string outputs;
        append_route_output(output, outputs);
        Publish publish;
        publish.topic = topic;
        publish.outputs = outputs;
        return sets.publish("c", 0, publish, "payload").code;
    }
    static std::string key_in(std::uint32_t partition) {
        std::string key = "k";
        while (streaming::partition_of_key(key, 4) != partition) {
            key += "k";
        }
        return key;
    }
    ResultCode route(std::uint32_t from, std::uint32_t partition, const std::string& value) {
        const std::string key = key_in(partition);
        return route(from, {RouteKind::kStream, name, key, make_body({}, value), 0, 0, false, {}});
    }
    // Its timer fires after 2 s.
    void observe(std::uint32_t from, const std::string& key) {
        keyed::Observation door;
        door.name = {"door", 7};
        door.key = key;
        door.budget = {1'000, 1U << 20, 60'000};
        door.at = sets.rig(kParent).now();
        door.inputs = {{1, keyed::StatefulFunction::kHeldFor, 2'000, true, true, {}, {}}};
        door.message = {key, "client", "rest"};
        std::string bytes;
        encode(door, bytes);
        route(from, {RouteKind::kObservation, key, {}, bytes, 0, 0, false, {}});
    }
    void deliver(std::uint32_t from, std::uint32_t to) {
        const PeerBatch batch = sets.rig(from).machine().read_peer(GroupId(to), 0, 1U << 20);
        sets.lead(to, PeerItems{GroupId(from), batch.first, batch.items});
    }
    void expect_balance(std::uint64_t appended) {
        streaming::Totals all;
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            const streaming::Totals own = sets.rig(set).statistics().streams;
            const streaming::RecordCounts& n = own.records;
            EXPECT_EQ(n.appended, n.retained + n.expired + n.compacted + n.deleted + own.moved);
            EXPECT_EQ(own.made + own.arrived,
                      own.routed + own.forwarded + own.waiting + own.dropped);
            all += own;
        }
        EXPECT_EQ(all.forwarded, all.arrived);
        EXPECT_EQ(all.records.appended - all.moved, appended);
    }

    Sets sets;
    SlotMap slots = SlotMap::even(GroupId(1), 2);
    std::string name;
    streaming::Id id = 0;
};

class HalvingTest : public ::testing::TestWithParam<Rig::Mode>, protected Halving {
protected:
    HalvingTest() : Halving(GetParam()) {}
};
CAUSEWAY_STATE_TESTS_OF(SplitParts, HalvingTest);

TEST_P(SplitParts, APartitionGoesOnWithItsOffsetsAndProducers) {
    define();
    sets.pump();
    append(kParent, 0, 0);
    append(kParent, 1, 0);
    sets.split(kParent);
    expect_balance(2);
    EXPECT_EQ(sets.lead(kParent, streaming::Locate{{id, 1}}).code, ResultCode::kMoved);
    EXPECT_EQ(read<streaming::View>(kParent, streaming::Fetch{{{{id, 1}, 0}}}).fetched.at(0).fault,
              Fault::kUnavailable);
    EXPECT_EQ(append(kChild, 1, 0).end, 1);
    EXPECT_EQ(append(kChild, 1, 2).fault, Fault::kOutOfSequence);
    append(kChild, 1, 1);
    EXPECT_NE(call<streaming::Answer>(kParent, streaming::NewProducer{}).number,
              call<streaming::Answer>(kChild, streaming::NewProducer{}).number);
    settle();
    EXPECT_THAT(records(kChild, 1), ElementsAre("0:0", "1:1"));
    for (const Table table : {Table::kPartition, Table::kProducer, Table::kBatch}) {
        EXPECT_EQ(rows(kParent, table), 1);
    }
    expect_balance(3);
}

TEST_P(SplitParts, OneStepErasesAMovedPartitionOfAnySize) {
    constexpr std::int32_t kBatches = 1'100;
    define();
    sets.pump();
    append(kParent, 0, 0);
    for (std::int32_t sequence = 0; sequence < kBatches; ++sequence) {
        append(kParent, 1, sequence);
    }
    sets.split(kParent);
    sets.step(kParent);
    EXPECT_EQ(rows(kParent, Table::kBatch), 1);
    EXPECT_EQ(rows(kParent, Table::kBatchIndex), 1);
    settle();
    EXPECT_EQ(rows(kChild, Table::kBatch), kBatches);
    expect_balance(kBatches + 1);
}

TEST_P(SplitParts, RecordsForBothHalvesAreAppendedOnce) {
    define();
    route(kOther, 0, "a");
    route(kOther, 1, "b");
    sets.split(kParent);
    settle();
    route(kOther, 1, "c");
    sets.pump();
    EXPECT_THAT(records(kParent, 0), ElementsAre("0:a"));
    EXPECT_THAT(records(kChild, 1), ElementsAre("0:b", "1:c"));
    expect_balance(3);
}

TEST_P(SplitParts, ARecordInTheEntryWithTheMarkIsNotOvertaken) {
    define();
    sets.pump();
    sets.split(kParent);
    const std::string topic = key_for(kOther);
    const std::string body = make_body({}, "first");
    std::string outputs;
    append_route_output({RouteKind::kStream, name, key_in(1), body, 0, 0, false, {}}, outputs);
    Publish publish;
    publish.topic = topic;
    publish.qos = 1;
    publish.body = body;
    publish.outputs = outputs;
    const PeerBatch mark = sets.rig(kParent).machine().read_peer(GroupId(kOther), 0, 1U << 20);
    Rig& witness = sets.rig(kOther);
    witness.entry({witness.numbered(sets.stream(kOther), publish),
                   witness.numbered(0, PeerItems{GroupId(kParent), mark.first, mark.items})});
    route(kOther, 1, "second");
    settle();
    EXPECT_THAT(records(kChild, 1), ElementsAre("0:first", "1:second"));
    expect_balance(2);
}

TEST_P(SplitParts, WaitingRecordsStayInFrontOfTheirTopic) {
    route(kChild, 1, "first");
    route(kParent, 0, "stays");
    sets.split(kParent);
    route(kChild, 1, "second");
    settle();
    learn_id();
    EXPECT_THAT(records(kChild, 1), ElementsAre("0:first", "1:second"));
    EXPECT_THAT(records(kParent, 0), ElementsAre("0:stays"));
    expect_balance(3);
}

TEST_P(SplitParts, APartitionWithoutADefinitionFindsItsHalfLater) {
    const std::uint32_t home = sets.split(kOther);
    settle();
    slots = sets.rig(home).machine().layout()->slots;
    name = key_for(home);
    define();
    deliver(home, kOther);
    route(kOther, 1, "before");
    deliver(kOther, kParent);
    const std::uint32_t child = sets.split(kParent);
    route(kOther, 1, "after");
    deliver(kOther, kParent);
    EXPECT_EQ(rows(kParent, Table::kBatch), 2);
    settle();
    EXPECT_THAT(records(child, 1), ElementsAre("0:before", "1:after"));
    EXPECT_EQ(rows(kParent, Table::kBatch), 0);
    expect_balance(2);
}

TEST_P(SplitParts, OnlyTheHalfThatIsFullRefuses) {
    StateLimits limits;
    limits.streams_bytes_max = 10;
    limit(limits);
    define({.retention_ms = std::nullopt});
    sets.pump();
    append(kParent, 1, 0);
    sets.split(kParent);
    deliver(kParent, kOther);
    EXPECT_EQ(route(kOther, 1, "x"), ResultCode::kQuotaExceeded);
    settle();
    EXPECT_EQ(route(kParent, 1, "x"), ResultCode::kQuotaExceeded);
    EXPECT_EQ(route(kOther, 0, "x"), ResultCode::kOk);
    EXPECT_EQ(route(kChild, 0, "x"), ResultCode::kOk);
}

TEST_P(SplitParts, CursorsGoWithTheirPartitionsAndBackfillsStay) {
    name = key_for(kChild);
    define({.publish_topic = "down"});
    cursor::Job backfill;
    backfill.id.stream = id;
    backfill.id.kind = cursor::Kind::kBackfill;
    backfill.stream = name;
    backfill.backfill.rule = "r";
    backfill.cursors = {{1, 0, 0, 5}};
    sets.lead(kParent, cursor::Start{backfill});
    sets.split(kParent);
    const auto cursors_in = [this](std::uint32_t set) {
        std::vector<std::pair<cursor::Kind, std::uint32_t>> all;
        for (const cursor::Job& job : read<cursor::View>(set, cursor::Query{0, true}).jobs) {
            for (const cursor::Cursor& at : job.cursors) {
                all.emplace_back(job.id.kind, at.partition);
            }
        }
        return all;
    };
    using ::testing::Pair;
    EXPECT_THAT(cursors_in(kParent),
                ElementsAre(Pair(cursor::Kind::kPublishing, 0), Pair(cursor::Kind::kBackfill, 1)));
    EXPECT_THAT(cursors_in(kChild), ElementsAre(Pair(cursor::Kind::kPublishing, 1)));
    EXPECT_EQ(sets.lead(kParent, streaming::Delete{name}).code, ResultCode::kMoved);
    sets.lead(kChild, streaming::Delete{name});
    settle();
    EXPECT_THAT(cursors_in(kParent), IsEmpty());
}

TEST_P(SplitParts, AGroupKeepsItsMembersAndOffsetsAndItsGhostHasNoTimer) {
    const std::string moves = key_for(kChild);
    sets.lead(kParent, group::Command{moves, group::Commit{{{{9, 0}, 42}}}});
    sets.lead(kParent,
              group::Command{
                  moves, group::Join{{}, "consumer", {"c", "h", 6'000, 6'000, {{"range", ""}}}}});
    sets.split(kParent);
    const group::Query all{"", true, false, true};
    EXPECT_THAT(read<group::Page>(kParent, all).groups, IsEmpty());
    EXPECT_EQ(read<group::Page>(kChild, all).groups.at(0).member_count, 1);
    EXPECT_EQ(sets.lead(kParent, group::Command{moves, group::ReadOffsets{}}).code,
              ResultCode::kMoved);
    const std::size_t ghosts = rows(kParent, Table::kGroupMember);
    for (int second = 0; second < 25; ++second) {
        sets.pass_s(1);
    }
    EXPECT_EQ(rows(kParent, Table::kGroupMember), ghosts);
    settle();
    const group::Page page = read<group::Page>(kChild, all);
    EXPECT_EQ(page.groups.at(0).member_count, 0);
    EXPECT_EQ(page.groups.at(0).positions.at(0).offset, 42);
    EXPECT_EQ(rows(kParent, Table::kConsumerGroup) + rows(kParent, Table::kGroupOffset), 0);
}

TEST_P(SplitParts, ARulesTimerFiresOnlyInTheHalfOfItsKey) {
    for (const std::uint32_t half : {kParent, kChild}) {
        observe(kParent, key_for(half, "early"));
        observe(kOther, key_for(half, "late"));
    }
    sets.split(kParent);
    sets.pump();
    const keyed::RuleStateQuery all{{"door", 7}, "", std::nullopt, 10};
    EXPECT_EQ(read<keyed::RuleStateView>(kParent, all).keys.size(), 2);
    EXPECT_EQ(sets.lead(kParent, Forget{"door", key_for(kChild)}).code, ResultCode::kMoved);
    sets.pass_s(2);
    for (const std::uint32_t half : {kParent, kChild}) {
        std::vector<std::string> fired;
        for (const SelfItem& item : sets.rig(half).machine().read_self(0, 1U << 20)) {
            fired.push_back(item.topic);
        }
        EXPECT_THAT(fired, ElementsAre(key_for(half, "early"), key_for(half, "late")));
    }
}

TEST_P(SplitParts, GhostsAreNeverShownAndAllAreErased) {
    std::vector<std::string> puts;
    std::size_t staying = 0;
    for (int i = 0; puts.size() < 2'100; ++i) {  // more than two slices
        if (const std::string key = std::to_string(i); sets.home(key) == kParent) {
            puts.push_back(sets.rig(kParent).numbered(0, RecordPut{key, 0, "v"}));
            staying += slots.set_of(key) == GroupId(kParent) ? 1 : 0;
        }
    }
    sets.rig(kParent).entry(puts);
    const std::string moves = key_for(kChild);
    sets.lead(kParent, RecordPut{moves, 0, "v"});
    sets.publish("c", 0, moves, "kept", 1, true);
    sets.subscribe(moves, sets.open(moves, 1), moves);
    observe(kParent, moves);
    sets.split(kParent);
    using Kind = session_admin::Query::Kind;
    for (const Kind kind : {Kind::kSessions, Kind::kSubscribers, Kind::kRetained}) {
        for (const std::uint32_t half : {kParent, kChild}) {
            const auto view = read<session_admin::View>(half, session_admin::Query{kind, moves});
            EXPECT_EQ(view.sessions.size() + view.retained.size(), half == kChild ? 1 : 0);
        }
    }
    EXPECT_THAT(find(kParent, moves).records, IsEmpty());
    EXPECT_EQ(sets.lead(kParent, RecordPut{moves, kAnyRevision, "w"}).code, ResultCode::kMoved);
    EXPECT_EQ(sets.lead(kParent, RecordDelete{moves, kAnyRevision}).code, ResultCode::kMoved);
    const session_admin::Command forget{
        session_admin::Command::Action::kForgetRetained, 0, 0, 0, {moves}};
    EXPECT_EQ(sets.lead(kParent, forget).code, ResultCode::kMoved);
    settle();
    EXPECT_EQ(sets.rig(kParent).statistics().records, staying);
    EXPECT_EQ(rows(kChild, Table::kRecord), puts.size() + 1 - staying);
    for (const Table table : {Table::kRetained, Table::kKeptKey, Table::kKeptTimer}) {
        EXPECT_EQ(rows(kParent, table), 0);
        EXPECT_EQ(rows(kChild, table), 1);
    }
    EXPECT_EQ(
        read<keyed::RuleStateView>(kParent, keyed::RuleStateQuery{}).rule_totals.at(0).totals.bytes,
        0);
}

// The last node has each set as it was at one of five moments of the split.
void recover_from(const std::array<int, 3>& moments) {
    Halving hub(Rig::Mode::kLive);
    Sets& sets = hub.sets;
    const auto reach = [&](int moment) {
        for (std::uint32_t set = 1; set <= sets.count(); ++set) {
            if (moments.at(set - 1) == moment) {
                sets.rig(set).kv().flush();
            }
        }
    };
    for (const std::uint32_t set : {kParent, kOther, kChild}) {
        sets.subscribe(hub.key_for(set), sets.open(hub.key_for(set), set), "#");
    }
    hub.define();
    sets.pump();
    hub.route(kOther, 1, "on its way");
    reach(0);
    sets.split(kParent);
    reach(1);
    hub.deliver(kParent, kOther);
    reach(2);
    sets.pump();
    reach(3);
    hub.settle();
    reach(4);
    std::vector<Machine*> machines;
    for (const std::uint32_t set : {kParent, kOther, kChild}) {
        sets.rig(set).crash();
        machines.push_back(&sets.rig(set).machine());
        ASSERT_TRUE(can_finish_split_to_layout(*machines.back(), hub.slots));
    }
    const auto missed = reconcile_recovered_sets(machines, 1'000'000, &hub.slots);
    sets.start_anew();
    hub.settle();
    const bool lost = moments[kOther - 1] >= 3 && moments[kChild - 1] < 3;
    EXPECT_EQ(hub.records(kChild, 1).size(), lost ? 0 : 1);
    EXPECT_FALSE(lost && missed.empty());
    EXPECT_EQ(sets.interests_differ(), "");
    std::map<std::uint32_t, std::uint64_t> before;
    for (const std::uint32_t set : {kParent, kOther, kChild}) {
        before[set] = sets.rig(set).statistics().inbox_messages;
        sets.publish("c", 0, hub.key_for(set), "to all");
    }
    sets.pump();
    for (const auto& [set, messages] : before) {
        EXPECT_EQ(sets.rig(set).statistics().inbox_messages, messages + 3) << set;
        EXPECT_EQ(sets.rig(set).statistics().sessions, 1) << set;
    }
    sets.split(kChild);
    sets.pass_s(40);  // The streams from before the recovery never cross.
    hub.settle();
}

TEST(RecoveredSplit, EndsFromWhereverEachSetStands) {
    for (const int parent : {0, 1, 3, 4}) {
        for (const int other : {0, 2, 3, 4}) {
            for (const int child : {1, 3, 4}) {
                SCOPED_TRACE(::testing::Message() << parent << other << child);
                recover_from({parent, other, child});
            }
        }
    }
}

TEST(RecoveredSplit, AMirrorDividesAndALostSetKeepsTheNewLayout) {
    Halving hub(Rig::Mode::kLive);
    Rig mirror(Rig::Mode::kLive);
    Rig lost(Rig::Mode::kLive);
    hub.sets.lead(kParent, RecordPut{hub.key_for(kChild), 0, "v"});
    hub.sets.lead(kParent, Split{Split::Action::kPrepare, GroupId(kParent), GroupId(kChild)});
    mirror.mirror(hub.sets.rig(kParent), GroupId(kChild));
    hub.sets.split(kParent);
    SlotMap later = hub.slots;
    later.divide(GroupId(kOther), GroupId(9));
    EXPECT_FALSE(can_finish_split_to_layout(mirror.machine(), later));
    reconcile_recovered_sets({&hub.sets.rig(kParent).machine(), &lost.machine(), &mirror.machine()},
                             1, &hub.slots);
    for (Rig* rig : {&mirror, &lost}) {
        rig->kv().flush();
        rig->crash();
        rig->run(0, SetLayout{GroupId(kOther), SlotMap::even(GroupId(1), 2)});
        rig->settle();
        EXPECT_EQ(rig->machine().layout()->slots, hub.slots);
        EXPECT_EQ(rig->machine().split().stage, SplitStage::kSettled);
    }
    EXPECT_EQ(mirror.statistics().records, 1);
}

}  // namespace
}  // namespace causeway::state
