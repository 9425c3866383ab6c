// The records of one write on their way to the leaders of their partitions: which go where, in
// which batches, and what each answer means for them. Pure; any thread.
//
// A partition has one batch in flight. If that fails, all records that wait after it are given back
// with it, so the records of a key first arrive in their order. A batch that is refused for its
// size or for a record is halved, until the record at fault is alone.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/kafka/messages.h"
#include "core/streaming/batch.h"
#include "rules/destination/destination.h"

namespace causeway::rules {

// The limit of a batch, and of all batches in one request. It is just below every Kafka version's
// default max.message.bytes, and the 1,046,528 bytes that Event Hubs takes in a request.
inline constexpr std::size_t kKafkaBatchBytesMax = 1'000'000;

struct KafkaTopic {
    kafka::Error error = kafka::Error::kLeaderNotAvailable;
    std::vector<std::int32_t> leaders{};                // of each partition; negative: it has none
    std::size_t batch_bytes_max = kKafkaBatchBytesMax;  // falls when a batch is too large
};

// The topics and brokers that Metadata responses have named.
struct KafkaRoutes {
    std::map<std::string, KafkaTopic, std::less<>> topics;
    std::map<std::int32_t, kafka::Node> brokers;  // among them every leader of `topics`

    // Effect: each of the `asked` topics is known afterwards, if only by an error.
    void learn(const std::vector<std::string>& asked, const kafka::MetadataResponse& response);
};

struct KafkaSettings {
    std::string topic;  // the sink's own
    streaming::Compression compression{};

    [[nodiscard]] std::string_view topic_of(const Record& record) const;
    // The outcome for records of a topic with this error. Only the sink's own topic is waited for.
    [[nodiscard]] DeliveryOutcome outcome_for(std::string_view name, kafka::Error error) const;
};

class KafkaShipment {
public:
    // Effect: takes on the records whose outcome is kRetry, and sets their outcomes as they become
    // known. Precondition: `routes` knows their topics. All arguments outlive the shipment.
    KafkaShipment(const KafkaSettings& settings, KafkaRoutes& routes,
                  std::span<const Record> records, std::span<DeliveryOutcome> outcomes);

    // The brokers for which records are left.
    [[nodiscard]] std::vector<std::int32_t> leaders() const;
    // The next batch of each partition that `leader` leads, as far as they fit. The request is
    // valid until the next call for that leader.
    [[nodiscard]] kafka::ProduceRequest next_request(std::int32_t leader);
    // Effect: takes the leader's response, which has `version`, to its last request.
    void settle(std::int32_t leader, const kafka::ProduceResponse& response,
                kafka::Version version);
    // Effect: all records that are left for `leader` get this outcome.
    void give_up(std::int32_t leader, const DeliveryOutcome& outcome);

private:
    // The records for one partition.
    struct Lane {
        std::string_view name;
        KafkaTopic* topic = nullptr;
        std::int32_t partition = 0;
        std::vector<std::size_t> records{};
        std::size_t done = 0;  // how many of `records` have their outcome
        std::size_t sent = 0;  // how many after the done ones are in `batch`
        std::size_t count_max = SIZE_MAX;
        std::size_t plain_bytes = 0;  // of `batch`, before it was compressed
        std::string batch{};
    };

    void place(std::string_view name, KafkaTopic& topic, const std::vector<std::size_t>& indexes);
    // `room`: the bytes that the request has left. `alone`: one record goes in any case.
    void fill(Lane& lane, std::size_t room, bool alone);
    void settle(Lane& lane, const kafka::ProduceResponse::Partition& answer,
                kafka::Version version);
    void finish(Lane& lane, std::size_t count, const DeliveryOutcome& outcome);

    const KafkaSettings& settings_;
    std::span<const Record> records_;
    std::span<DeliveryOutcome> outcomes_;
    std::map<std::int32_t, std::vector<Lane>> lanes_;  // by leader, and those of a topic in a row
};

}  // namespace causeway::rules
