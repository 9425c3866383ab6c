// Publishing, backfills and compaction, down to the state.
#include <map>

#include "core/streaming/publish_topic.h"
#include "test/gateway/streams/jobs/one_set.h"

namespace causeway::upkeep {
namespace {

using Texts = std::vector<std::string>;

std::string output_of(RouteKind kind, std::string_view target, std::string_view payload) {
    const std::string body = make_body({}, payload);
    RouteOutput output;
    output.kind = kind;
    output.target = target;
    output.body = body;
    std::string bytes;
    append_route_output(output, bytes);
    return bytes;
}

Texts counting(const std::string& key, int from, int to) {
    Texts all;
    for (int i = from; i < to; ++i) {
        all.push_back(key + "=" + std::to_string(i));
    }
    return all;
}

class Upkeep : public ::testing::Test {
protected:
    Upkeep() {
        set.subscribe();
        settings.partitions = 1;
        options.leads = [this](GroupId) { return leads; };
        options.rule_of = [this](const cursor::Job& job) -> Rule {
            return job.version == rule_version ? tell_time : nullptr;
        };
        define();
    }
    static bool tell_time(const Publish&, SetMs at, std::string& outputs) {
        outputs = output_of(RouteKind::kRepublish, "at", std::to_string(at));
        return true;
    }

    RecordsFound read(const std::string& key) {
        return set.machine.read_records({key, false, {}, 1});
    }
    void define() {
        set.run(streaming::Command(streaming::Define{"s", stream.revision, settings}));
        streaming::View view;
        decode(read(record_key_of(streaming::FindStream{"s"})).records.at(0).value, view);
        stream = view.definitions.at(0);
    }
    void publish_by_key() {
        settings.publish_topic = "${key}";
        define();
    }
    void compact() {
        settings.compacts = true;
        define();
        set.add_keeper(options);
    }
    // One batch of "key=value", or of "key" for a tombstone. Timestamps count from 0.
    void append(const Texts& records, std::uint32_t partition = 0) {
        streaming::BatchBuilder builder;
        for (const std::string_view text : records) {
            const std::size_t sign = text.find('=');
            streaming::BatchRecord record{0, appended++, text.substr(0, sign), {}, {}};
            if (sign != std::string_view::npos) {
                record.value = text.substr(sign + 1);
            }
            builder.add(record);
        }
        set.run(streaming::Command(streaming::Append{{stream.id, partition}, builder.finish()}));
    }
    // Each as "offset key=value".
    Texts stored() {
        Texts all;
        const auto found = read(record_key_of(streaming::Fetch{{{{stream.id, 0}}}}));
        EXPECT_TRUE(streaming::read_records(found.records.at(1).value, [&](const auto& record) {
            all.emplace_back(std::to_string(record.offset) + " ")
                .append(record.key.value_or(""))
                .append(record.value ? "=" : "")
                .append(record.value.value_or(""));
            return true;
        }));
        return all;
    }
    std::vector<cursor::Job> jobs() {
        cursor::View view;
        decode(read(record_key_of(cursor::Query{})).records.at(0).value, view);
        return view.jobs;
    }
    cursor::Answer run(const cursor::Command& command) {
        cursor::Answer answer;
        EXPECT_TRUE(decode(set.run(command).detail, answer));
        return answer;
    }
    Fault start(const cursor::Backfill& what, streaming::Offset from, streaming::Offset to) {
        cursor::Job job;
        job.id = {stream.id, cursor::Kind::kBackfill};
        job.stream = "s";
        job.version = rule_version;
        job.backfill = what;
        job.cursors = {{0, from, 0, to}};
        return run(cursor::Start{job}).fault;
    }
    void limit_queue(std::uint64_t messages) {
        set.run(QueueDeclare{"q", messages, 1U << 30, 30, 0, 0, {}});
    }

    OneSet set;
    Options options;
    streaming::Settings settings;
    streaming::Definition stream;
    std::int64_t appended = 0;
    std::uint64_t rule_version = 1;
    bool leads = true;
};

TEST(PublishTopic, IsMadeOfTheRecord) {
    const std::vector<streaming::Header> headers{{"to", "first"}, {"to", "last"}, {"null", {}}};
    const streaming::BatchRecord record{0, 0, "a/${stream}", "", headers};
    EXPECT_EQ(publish_topic_of("${stream}/${partition}/${key}/${header.to}", "s", 7, record),
              "s/7/a/${stream}/last");
    EXPECT_EQ(publish_topic_of("a/${header.null}", "s", 7, record), "");
    EXPECT_EQ(publish_topic_of("a/${header.none}", "s", 7, record), "");
    for (const char* bad : {"${", "${value}", "${header.}", "a/+", "#", "$SYS/${key}", "\xff"}) {
        EXPECT_NE(streaming::problem_of_publish_topic(bad), "") << bad;
    }
}

TEST_F(Upkeep, PublishesWhatComesFromThenOnAndThenSleeps) {
    set.add_keeper(options);
    append({"old=0"});
    publish_by_key();
    append({"a=1"});
    settings.partitions = 2;
    define();
    set.pass(100);
    append({"b=2", "gone"}, 1);
    set.pass(10);
    EXPECT_EQ(set.delivered, (Texts{"a=1", "b=2", "gone="}));
    EXPECT_EQ(set.calls.deadline(), 0U);
    settings.publish_topic.clear();
    define();
    append({"unwanted=3"});
    publish_by_key();
    set.pass(1'000);
    EXPECT_EQ(set.delivered.size(), 3U);
}

TEST_F(Upkeep, OnlyTheLeaderWorks) {
    leads = false;
    set.add_keeper(options);
    publish_by_key();
    append({"a=1"});
    set.pass(1'000);
    EXPECT_EQ(set.delivered, Texts{});
    leads = true;
    set.keepers.front().on_changed(GroupId(1), {});
    set.pass(100);
    EXPECT_EQ(set.delivered, Texts{"a=1"});
}

TEST_F(Upkeep, TwoKeepersThatLoseAnswersPublishOnceAndInOrder) {
    publish_by_key();
    set.loses_answers = true;
    set.add_keeper(options);
    set.add_keeper(options);
    append(counting("k", 0, 2'500));
    for (int i = 2'500; i < 2'600; ++i) {
        append(counting("k", i, i + 1));
        set.pass(100);
    }
    set.pass(60'000);
    EXPECT_EQ(set.delivered, counting("k", 0, 2'600));
}

TEST_F(Upkeep, StopsAtTheFirstRecordWithoutRoom) {
    publish_by_key();
    limit_queue(3);
    set.made_by_rules = output_of(RouteKind::kQueue, "q", "x");
    set.add_keeper(options);
    append(counting("k", 0, 10));
    set.pass(5'000);
    EXPECT_EQ(set.delivered, counting("k", 0, 3));
    EXPECT_TRUE(jobs().at(0).waits);
    limit_queue(10);
    set.pass(1'000);
    EXPECT_EQ(set.delivered, counting("k", 0, 10));
    EXPECT_FALSE(jobs().at(0).waits);
}

TEST_F(Upkeep, CountsWhatIsGoneOrCannotBeAMessage) {
    publish_by_key();
    append({"a=1", "a=2", "$SYS/x=1", "a/+=1", "#=1", "=1", "\xff=1", "a=" + std::string(99, 'x'),
            "a=3"});
    set.run(streaming::Command(streaming::Truncate{{stream.id, 0}, 2}));
    options.message_bytes_max = 100;
    set.add_keeper(options);
    set.pass(100);
    EXPECT_EQ(set.delivered, Texts{"a=3"});
    EXPECT_EQ(jobs().at(0).counts.missed, 2U);
    EXPECT_EQ(jobs().at(0).counts.unfit, 6U);
}

TEST_F(Upkeep, OutputsNeitherLoopNorMakeALargeCommand) {
    publish_by_key();
    set.made_by_rules = output_of(RouteKind::kCapture, "s", "") +
                        output_of(RouteKind::kStream, "s", std::string(100'000, 'x'));
    set.add_keeper(options);
    append(counting("k", 0, 10));
    set.pass(1'000);
    EXPECT_EQ(set.delivered, counting("k", 0, 10));
    EXPECT_EQ(stored().size(), 20U);
    EXPECT_LT(set.largest_advance, cursor::kAdvanceBytes + 101'000);
}

TEST_F(Upkeep, ABackfillKeepsToItsRangeAndRate) {
    set.add_keeper(options);
    append(counting("k", 0, 400));
    start({"r", 100, 50, 0}, 10, 350);
    set.pass(2'000);
    EXPECT_EQ(set.delivered, counting("at", 50, 250));
    set.loses_answers = true;
    set.add_keeper(options);
    set.pass(60'000);
    start({"r", 100, 0, 360}, 350, 400);
    set.pass(60'000);
    EXPECT_EQ(set.delivered, counting("at", 50, 360));
    EXPECT_EQ(jobs().at(1).state, cursor::State::kDone);
    EXPECT_EQ(set.calls.deadline(), 0U);
}

TEST_F(Upkeep, ABackfillPausesWhileItsRuleIsAnother) {
    set.add_keeper(options);
    append(counting("k", 0, 10));
    start({"r", 1}, 0, 10);
    rule_version = 2;
    set.pass(5'000);
    EXPECT_EQ(set.delivered, Texts{});
    rule_version = 1;
    set.keepers.front().on_rules();
    set.pass(1'500);
    run(cursor::Steer{jobs().at(0).id, cursor::State::kRunning, rule_version = 3});
    set.pass(1'500);
    run(cursor::Steer{jobs().at(0).id, cursor::State::kCancelled});
    set.pass(5'000);
    EXPECT_EQ(set.delivered, counting("at", 0, 4));
}

TEST_F(Upkeep, BackfillsAreBoundedAndEndWithTheirStream) {
    for (int i = 0; i < 100; ++i) {
        start({"empty", 1}, 0, 0);
    }
    for (std::size_t i = 0; i < cursor::kRunningBackfillsMax; ++i) {
        EXPECT_EQ(start({std::to_string(i), 1}, 0, 1), Fault::kNone);
    }
    EXPECT_EQ(start({"0", 1}, 0, 1), Fault::kExists);
    EXPECT_EQ(start({"more", 1}, 0, 1), Fault::kTooMany);
    publish_by_key();
    set.run(streaming::Command(streaming::Delete{"s"}));
    EXPECT_EQ(jobs().size(), cursor::kBackfillsMax);
    EXPECT_EQ(jobs().back().state, cursor::State::kStreamDeleted);
    EXPECT_EQ(start({"late", 1}, 0, 1), Fault::kNotFound);
}

TEST_F(Upkeep, ATombstonesTimeCountsFromItsFirstPass) {
    settings.tombstone_retention_ms = 60'000;
    append({"a=1", "b=1", "c=1"});
    append({"a=2"});
    append({"b", "a=3"});
    set.pass(600'000);
    compact();
    set.pass(59'000);
    EXPECT_EQ(stored(), (Texts{"2 c=1", "4 b", "5 a=3"}));
    set.pass(20'000);
    EXPECT_EQ(stored(), (Texts{"2 c=1", "5 a=3"}));
    EXPECT_EQ(set.calls.deadline(), 0U);
}

TEST_F(Upkeep, CompactionWaitsForTheLagAndForEnoughDirt) {
    settings.compaction_lag_ms = 100'000;
    compact();
    const std::string large = "b=" + std::string(1'000, 'x');
    append({"a=1", "a=2", large});
    set.pass(99'000);
    EXPECT_EQ(stored().size(), 3U);
    set.pass(30'000);
    append({"a=3"});
    set.pass(500'000);
    EXPECT_EQ(stored(), (Texts{"1 a=2", "2 " + large, "3 a=3"}));
    append({large});
    set.pass(500'000);
    EXPECT_EQ(stored(), (Texts{"3 a=3", "4 " + large}));
}

TEST_F(Upkeep, CompactionWaitsForPublishing) {
    publish_by_key();
    limit_queue(1);
    set.made_by_rules = output_of(RouteKind::kQueue, "q", "x");
    compact();
    append(counting("k", 0, 5));
    set.pass(20'000);
    limit_queue(5);
    set.pass(20'000);
    EXPECT_EQ(set.delivered, counting("k", 0, 5));
    EXPECT_EQ(stored(), Texts{"4 k=4"});
}

std::map<char, std::string> table_of(const Texts& records) {
    std::map<char, std::string> table;
    for (const std::string& record : records) {
        const char key = record.at(record.find(' ') + 1);
        table[key] = record;
        if (record.back() == key) {
            table.erase(key);
        }
    }
    return table;
}

TEST_F(Upkeep, SmallPassesOfTwoKeepersNeverChangeWhatTheKeysAre) {
    options.keys_max = 5;
    options.compaction_rest_ms = 10;
    settings.tombstone_retention_ms = 100;
    set.loses_answers = true;
    compact();
    set.add_keeper(options);
    Random random(1);
    Texts all;
    for (int round = 0; round < 100; ++round) {
        Texts batch(1 + random.next() % 8);
        for (std::string& record : batch) {
            record.push_back(static_cast<char>('a' + random.next() % 12));
            record += random.next() % 3 == 0 ? "" : "=1";
            all.push_back(std::to_string(all.size()) + " " + record);
        }
        append(batch);
        set.pass(random.next() % 1'000);
        ASSERT_EQ(table_of(stored()), table_of(all)) << round;
    }
    set.pass(300'000);
    EXPECT_EQ(table_of(stored()), table_of(all));
    EXPECT_LT(stored().size(), 40U);
}

}  // namespace
}  // namespace causeway::upkeep
