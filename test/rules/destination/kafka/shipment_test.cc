#include "rules/destination/kafka/shipment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <deque>

#include "core/base/concat.h"
#include "core/base/random.h"

namespace causeway::rules {
namespace {

using enum OutcomeKind;
using kafka::Error;

// Two brokers with the topics "own" and "other", whose partition 3 may lack a leader.
struct Brokers {
    explicit Brokers(std::int32_t last_leader = 2) {
        const std::vector<kafka::MetadataResponse::Partition> partitions{
            {{}, 0, 1}, {{}, 1, 2}, {{}, 2, 1}, {{}, 3, last_leader}};
        metadata = {.brokers = {{1, "a", 1}, {2, "b", 1}},
                    .topics = {{{}, "own", partitions}, {{}, "other", partitions}}};
    }

    void add(std::string key, std::string body, std::string_view topic = "") {
        const auto keep = [&](std::string text) -> std::string_view {
            return texts.emplace_back(std::move(text));
        };
        records.push_back({keep(concat(records.size())),
                           5,
                           keep(std::move(key)),
                           keep(std::move(body)),
                           {{":topic", topic}},
                           {}});
        outcomes.emplace_back();
    }

    // Refuses a batch that is too large, or that has the value "bad".
    Error append(const std::string& place, std::string_view batch) {
        EXPECT_TRUE(streaming::check_batch(batch, false));
        Error error = batch.size() > bytes_max ? Error::kMessageTooLarge : trouble();
        std::vector<std::size_t> ids;
        EXPECT_TRUE(streaming::read_records(batch, [&](const streaming::BatchRecord& record) {
            error = record.value == "bad" && error == Error::kNone ? Error::kInvalidRecord : error;
            ids.push_back(std::stoul(std::string(*record.headers.back().value)));
            return true;
        }));
        if (error == Error::kNone) {
            logs[place].insert(logs[place].end(), ids.begin(), ids.end());
        }
        return error;
    }

    void ship(kafka::Version version = 8) {
        KafkaRoutes routes;
        routes.learn({"own", "other"}, metadata);
        KafkaShipment shipment(settings, routes, records, outcomes);
        while (!shipment.leaders().empty()) {
            const std::int32_t leader = shipment.leaders().back();
            kafka::ProduceResponse response;
            std::size_t bytes = 0;
            for (const auto& topic : shipment.next_request(leader).topics) {
                response.topics.push_back({topic.name});
                for (const auto& [index, batch] : topic.partitions) {
                    response.topics.back().partitions.push_back(
                        {index, append(concat(topic.name, index), batch)});
                    ++batches;
                    request_bytes_max = std::max(request_bytes_max, bytes += batch.size());
                }
            }
            shipment.settle(leader, response, version);
        }
    }

    KafkaSettings settings{"own"};
    kafka::MetadataResponse metadata;
    std::size_t bytes_max = 1'048'588;
    std::function<Error()> trouble = [] { return Error::kNone; };
    std::deque<std::string> texts;
    std::vector<Record> records;
    std::vector<DeliveryOutcome> outcomes;
    std::map<std::string, std::vector<std::size_t>> logs;
    int batches = 0;
    std::size_t request_bytes_max = 0;
};

TEST(KafkaShipment, ARequestForSeveralPartitionsFitsIntoEventHubs) {
    Brokers brokers(1);
    for (int i = 0; i < 400; ++i) {
        brokers.add(concat(i), std::string(i == 7 ? 900'000 : 10'000, 'x'),
                    i % 2 == 0 ? "" : "other");
    }
    brokers.ship();
    EXPECT_EQ(std::ranges::count(brokers.outcomes, kDelivered, &DeliveryOutcome::kind), 400);
    EXPECT_THAT(brokers.request_bytes_max,
                testing::AllOf(testing::Gt(900'000U), testing::Lt(1'040'000U)));
    for (const auto& [partition, ids] : brokers.logs) {
        EXPECT_TRUE(std::ranges::is_sorted(ids)) << partition;
    }
}

TEST(KafkaShipment, OnlyRecordsAtFaultAreRefusedAndTheOthersKeepTheirOrder) {
    for (std::uint64_t seed = 0; seed < 40; ++seed) {
        SCOPED_TRACE(seed);
        Random random(seed);
        Brokers brokers;
        brokers.bytes_max = 2'000;
        brokers.trouble = [&] { return random.chance(1, 10) ? Error{19} : Error::kNone; };
        for (int i = 0; i < 300; ++i) {
            const std::size_t size = random.chance(1, 30) ? 2'000 : random.below(200);
            brokers.add(concat(random.below(9)),
                        random.chance(1, 30) ? "bad" : std::string(size, 'x'),
                        random.chance(1, 3) ? "other" : "");
        }
        while (std::ranges::count(brokers.outcomes, kRetry, &DeliveryOutcome::kind) != 0) {
            brokers.ship();
        }
        decltype(brokers.logs) expected;
        for (std::size_t i = 0; i < brokers.records.size(); ++i) {
            const Record& record = brokers.records[i];
            const bool good = record.body != "bad" && record.body.size() < 2'000;
            EXPECT_EQ(brokers.outcomes[i].kind, good ? kDelivered : kPermanent);
            if (good) {
                expected[concat(brokers.settings.topic_of(record),
                                streaming::partition_of_key(record.key, 4))]
                    .push_back(i);
            }
        }
        EXPECT_EQ(brokers.logs, expected);
    }
}

TEST(KafkaShipment, BatchesFitKafkasDefaultAndAreCompressed) {
    for (const auto how : {streaming::Compression::kNone, streaming::Compression::kLz4}) {
        Brokers brokers;
        brokers.settings.compression = how;
        brokers.bytes_max = how == streaming::Compression::kNone ? 1'000'012 : 50'000;
        for (int i = 0; i < 250; ++i) {
            brokers.add("key", std::string(10'000, 'x'));
        }
        brokers.ship();
        EXPECT_EQ(brokers.batches, 3);
        EXPECT_EQ(brokers.logs.begin()->second.size(), 250U);
    }
}

TEST(KafkaShipment, OnlyKeysWaitForAPartitionWithoutALeader) {
    for (int count = 0; count < 20; ++count) {
        Brokers brokers(-1);
        for (int i = 0; i < count; ++i) {
            brokers.add(concat(i), "", "other");
        }
        brokers.add("", "");
        brokers.ship();
        for (std::size_t i = 0; i < brokers.records.size(); ++i) {
            const std::string_view key = brokers.records[i].key;
            const bool waits = !key.empty() && streaming::partition_of_key(key, 4) == 3;
            EXPECT_EQ(brokers.outcomes[i].kind, waits ? kRetry : kDelivered);
        }
    }
}

TEST(KafkaShipment, OnlyTheSinksOwnTopicIsWaitedFor) {
    struct Case {
        Error of_metadata;
        Error of_produce;
        OutcomeKind own;
        OutcomeKind other;
        kafka::Version version = 8;
    };
    for (const Case& one : std::vector<Case>{
             {Error::kUnknownTopicOrPartition, {}, kRetry, kPermanent},
             {Error::kTopicAuthorizationFailed, {}, kRetry, kPermanent},
             {Error::kLeaderNotAvailable, {}, kRetry, kRetry},
             {{}, Error::kUnknownTopicOrPartition, kRetry, kRetry},
             {{}, Error::kTopicAuthorizationFailed, kRetry, kPermanent},
             {{}, Error::kInvalidTopic, kRetry, kPermanent},
             {{}, Error::kKafkaStorageError, kRetry, kRetry},
             {{}, Error{999}, kRetry, kRetry},
             {{}, Error::kCorruptMessage, kRetry, kRetry},
             {{}, Error::kCorruptMessage, kPermanent, kPermanent, 7},
         }) {
        Brokers brokers;
        brokers.metadata.topics[0].error = brokers.metadata.topics[1].error = one.of_metadata;
        brokers.trouble = [&] { return one.of_produce; };
        brokers.add("", "");
        brokers.add("", "", "other");
        brokers.ship(one.version);
        EXPECT_EQ(brokers.outcomes[0].kind, one.own) << brokers.outcomes[0].reason;
        EXPECT_EQ(brokers.outcomes[1].kind, one.other) << brokers.outcomes[1].reason;
    }
}

TEST(KafkaShipment, ABrokerThatKnowsNoBrokersIsNotBelieved) {
    Brokers brokers;
    brokers.metadata = {.topics = {{Error::kUnknownTopicOrPartition, "other"}}};
    brokers.add("", "", "other");
    brokers.ship();
    EXPECT_EQ(brokers.outcomes[0].kind, kRetry);
}

}  // namespace
}  // namespace causeway::rules
