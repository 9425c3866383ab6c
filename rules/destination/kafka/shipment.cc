#include "rules/destination/kafka/shipment.h"

#include <algorithm>
#include <utility>

#include "core/base/concat.h"
#include "core/streaming/compression.h"
#include "core/trace/context.h"
#include "rules/destination/kafka/errors.h"

namespace causeway::rules {
namespace {

constexpr std::string_view kKafkaIdHeader = "Causeway-Delivery";
// The most that the lengths and numbers of a record take, and those of a header.
constexpr std::size_t kRecordFramingBytes = 36;
constexpr std::size_t kHeaderFramingBytes = 6;
constexpr std::size_t kPartitionFramingBytes = 16;  // in a request, with that of its topic
// Earlier brokers call a record without a key in a compacted topic corrupt.
constexpr kafka::Version kProduceOfInvalidRecord = 8;

// The views are into the record and into `context`.
void set_headers(const Record& record, const trace::Context& context,
                 std::vector<streaming::Header>& headers) {
    headers.clear();
    bool adds_context = !context.parent.empty();
    for (const auto& [name, value] : record.properties) {
        if (!name.starts_with(':') && name != kKafkaIdHeader) {
            headers.push_back({name, value});
            adds_context = adds_context && name != trace::kParentName;
        }
    }
    headers.push_back({kKafkaIdHeader, record.id});
    if (adds_context) {
        headers.push_back({trace::kParentName, context.parent});
    }
    if (adds_context && !context.state.empty()) {
        headers.push_back({trace::kStateName, context.state});
    }
}

// Records without a key go to one partition that has a leader, which `pick` chooses.
std::size_t partition_without_key(const std::vector<std::int32_t>& leaders, std::string_view pick) {
    std::size_t at = streaming::partition_of_key(pick, static_cast<std::uint32_t>(leaders.size()));
    for (std::size_t tried = 0; tried < leaders.size() && leaders[at] < 0; ++tried) {
        at = (at + 1) % leaders.size();
    }
    return at;
}

}  // namespace

void KafkaRoutes::learn(const std::vector<std::string>& asked,
                        const kafka::MetadataResponse& response) {
    for (const kafka::Node& broker : response.brokers) {
        if (broker.id >= 0 && broker.port > 0 && broker.port <= UINT16_MAX) {
            brokers[broker.id] = broker;
        }
    }
    for (const std::string& name : asked) {
        KafkaTopic& topic = topics[name] = {};
        const auto said =
            std::ranges::find(response.topics, name, &kafka::MetadataResponse::Described::name);
        // A broker that has just started may know no broker, and then it knows no topic either.
        if (said == response.topics.end() || response.brokers.empty() ||
            (said->error == kafka::Error::kNone && said->partitions.empty())) {
            continue;
        }
        topic.error = said->error;
        topic.leaders.assign(said->partitions.size(), -1);
        for (const auto& partition : said->partitions) {
            const auto index = static_cast<std::size_t>(partition.index);
            if (index < topic.leaders.size() && brokers.contains(partition.leader)) {
                topic.leaders[index] = partition.leader;
            }
        }
    }
}

std::string_view KafkaSettings::topic_of(const Record& record) const {
    const std::string_view named = record.property(":topic");
    return named.empty() ? topic : named;
}

DeliveryOutcome KafkaSettings::outcome_for(std::string_view name, kafka::Error error) const {
    const KafkaFault fault = kafka_fault(error);
    const bool hopeless = fault.blame == KafkaBlame::kTopic && name != topic;
    return (hopeless ? refused : to_retry)(concat("topic: ", fault.text, " for ", name),
                                           std::string(fault.remedy));
}

KafkaShipment::KafkaShipment(const KafkaSettings& settings, KafkaRoutes& routes,
                             std::span<const Record> records, std::span<DeliveryOutcome> outcomes)
    : settings_(settings), records_(records), outcomes_(outcomes) {
    std::map<std::string_view, std::vector<std::size_t>> by_topic;
    for (std::size_t i = 0; i < records.size(); ++i) {
        if (outcomes[i].kind == OutcomeKind::kRetry) {
            by_topic[settings.topic_of(records[i])].push_back(i);
        }
    }
    for (const auto& [name, indexes] : by_topic) {
        place(name, routes.topics.find(name)->second, indexes);
    }
}

void KafkaShipment::place(std::string_view name, KafkaTopic& topic,
                          const std::vector<std::size_t>& indexes) {
    if (topic.error != kafka::Error::kNone) {
        Lane all{name, &topic, 0, indexes};
        return finish(all, indexes.size(), settings_.outcome_for(name, topic.error));
    }
    const auto count = static_cast<std::uint32_t>(topic.leaders.size());
    const std::size_t keyless = partition_without_key(topic.leaders, records_[indexes[0]].id);
    std::vector<std::vector<std::size_t>> by_partition(count);
    for (const std::size_t index : indexes) {
        const std::string_view key = records_[index].key;
        by_partition[key.empty() ? keyless : streaming::partition_of_key(key, count)].push_back(
            index);
    }
    for (std::uint32_t at = 0; at < count; ++at) {
        Lane lane{name, &topic, static_cast<std::int32_t>(at), std::move(by_partition[at])};
        if (lane.records.empty()) {
            continue;
        }
        if (topic.leaders[at] >= 0) {
            lanes_[topic.leaders[at]].push_back(std::move(lane));
        } else {
            settle(lane, {.error = kafka::Error::kLeaderNotAvailable}, 0);
        }
    }
}

std::vector<std::int32_t> KafkaShipment::leaders() const {
    std::vector<std::int32_t> ids;
    ids.reserve(lanes_.size());
    for (const auto& of_leader : lanes_) {
        ids.push_back(of_leader.first);
    }
    return ids;
}

kafka::ProduceRequest KafkaShipment::next_request(std::int32_t leader) {
    kafka::ProduceRequest request;
    std::size_t room = kKafkaBatchBytesMax;
    for (Lane& lane : lanes_.at(leader)) {
        fill(lane, room, request.topics.empty());
        if (lane.sent == 0) {
            continue;
        }
        room -= std::min(room, lane.batch.size() + lane.name.size() + kPartitionFramingBytes);
        if (request.topics.empty() || request.topics.back().name != lane.name) {
            request.topics.push_back({std::string(lane.name)});
        }
        request.topics.back().partitions.push_back({lane.partition, lane.batch});
    }
    return request;
}

void KafkaShipment::fill(Lane& lane, std::size_t room, bool alone) {
    streaming::BatchBuilder builder;
    std::vector<streaming::Header> headers;
    const std::size_t count_max = std::min(lane.count_max, lane.records.size() - lane.done);
    for (lane.sent = 0; lane.sent < count_max; ++lane.sent) {
        const Record& record = records_[lane.records[lane.done + lane.sent]];
        const trace::Context context = trace::onward_context(record.bytes);
        set_headers(record, context, headers);
        std::size_t bytes = kRecordFramingBytes + record.key.size() + record.body.size();
        for (const streaming::Header& header : headers) {
            bytes += kHeaderFramingBytes + header.name.size() + header.value.value_or("").size();
        }
        if (lane.sent > 0 ? builder.size() + bytes > std::min(room, lane.topic->batch_bytes_max)
                          : !alone && builder.size() + bytes > room) {
            break;
        }
        builder.add({.timestamp = static_cast<std::int64_t>(record.made_at_ms),
                     .key = record.key.empty() ? std::nullopt : std::optional(record.key),
                     .value = record.body,
                     .headers = headers});
    }
    lane.plain_bytes = builder.size();
    if (lane.sent > 0) {
        lane.batch = streaming::compressed_batch(settings_.compression, builder.finish());
    }
}

void KafkaShipment::settle(std::int32_t leader, const kafka::ProduceResponse& response,
                           kafka::Version version) {
    using Answer = kafka::ProduceResponse::Partition;
    std::map<std::pair<std::string_view, std::int32_t>, const Answer*> answers;
    for (const auto& topic : response.topics) {
        for (const Answer& answer : topic.partitions) {
            answers[{topic.name, answer.index}] = &answer;
        }
    }
    const Answer left_out{.error = kafka::Error::kUnknownServerError, .message = "no answer"};
    std::vector<Lane>& lanes = lanes_.at(leader);
    for (Lane& lane : lanes) {
        if (const auto found = answers.find({lane.name, lane.partition}); lane.sent > 0) {
            settle(lane, found == answers.end() ? left_out : *found->second, version);
        }
    }
    std::erase_if(lanes, [](const Lane& lane) { return lane.done == lane.records.size(); });
    if (lanes.empty()) {
        lanes_.erase(leader);
    }
}

void KafkaShipment::settle(Lane& lane, const kafka::ProduceResponse::Partition& answer,
                           kafka::Version version) {
    if (answer.error == kafka::Error::kNone) {
        lane.count_max = std::max(lane.count_max, 2 * lane.sent);
        return finish(lane, lane.sent, delivered());
    }
    const bool as_invalid =
        answer.error == kafka::Error::kCorruptMessage && version < kProduceOfInvalidRecord;
    const kafka::NullableString& said =
        answer.record_errors.empty() ? answer.message : answer.record_errors[0].message;
    const KafkaFault fault =
        kafka_fault(as_invalid ? kafka::Error::kInvalidRecord : answer.error, said.value_or(""));
    const std::size_t left = lane.records.size() - lane.done;
    const auto reason = [&](std::string_view kind) {
        return concat(kind, ": ", lane.name, "-", lane.partition, ": ", fault.text);
    };
    // Only Metadata can tell that a topic is unknown. A broker may just not have heard of it yet.
    if (fault.blame == KafkaBlame::kCluster ||
        answer.error == kafka::Error::kUnknownTopicOrPartition) {
        finish(lane, left, to_retry(reason("partition"), std::string(fault.remedy)));
    } else if (fault.blame == KafkaBlame::kTopic) {
        finish(lane, left, settings_.outcome_for(lane.name, answer.error));
    } else if (lane.sent == 1) {
        finish(lane, 1, refused(reason("record"), std::string(fault.remedy)));
    } else if (fault.blame == KafkaBlame::kSize) {
        lane.topic->batch_bytes_max = std::min(lane.topic->batch_bytes_max, lane.plain_bytes / 2);
    } else {
        lane.count_max = lane.sent / 2;
    }
}

void KafkaShipment::give_up(std::int32_t leader, const DeliveryOutcome& outcome) {
    for (Lane& lane : lanes_.at(leader)) {
        finish(lane, lane.records.size() - lane.done, outcome);
    }
    lanes_.erase(leader);
}

void KafkaShipment::finish(Lane& lane, std::size_t count, const DeliveryOutcome& outcome) {
    for (; count > 0; --count) {
        outcomes_[lane.records[lane.done++]] = outcome;
    }
}

}  // namespace causeway::rules
