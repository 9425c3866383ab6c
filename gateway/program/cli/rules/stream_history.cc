#include "gateway/program/cli/rules/stream_history.h"

#include <algorithm>
#include <deque>
#include <iostream>
#include <set>
#include <utility>
#include <vector>

#include "core/base/digits.h"
#include "core/message/body.h"
#include "core/streaming/mqtt_record.h"
#include "core/streaming/publish_topic.h"
#include "gateway/devices/mqtt/property.h"
#include "gateway/program/cli/shared/api_json.h"

namespace causeway::root {
namespace {

struct PastRecord {
    streaming::Offset offset = 0;
    std::uint64_t at_ms = 0;
    streaming::RecordMessage message{};
};

// Of a member that is text, null, or base64 under a longer name.
std::optional<std::string> bytes_of_member(const nlohmann::json& object, const std::string& name) {
    if (const auto coded = object.find(name + "_base64"); coded != object.end()) {
        return from_base64(coded->get<std::string>()).value_or("");
    }
    const auto text = object.find(name);
    return text != object.end() && text->is_string() ? std::optional(text->get<std::string>())
                                                     : std::nullopt;
}

// A record that names no topic gets the one that a backfill would give it.
PastRecord past_record_of(const nlohmann::json& record, const std::string& stream,
                          const std::string& publish_topic) {
    std::deque<std::optional<std::string>> kept;
    std::vector<streaming::Header> headers;
    for (const nlohmann::json& header : record.value("headers", nlohmann::json::array())) {
        headers.push_back({*kept.emplace_back(bytes_of_member(header, "name").value_or("")),
                           kept.emplace_back(bytes_of_member(header, "value"))});
    }
    streaming::BatchRecord view;
    view.value = kept.emplace_back(bytes_of_member(record, "value"));
    view.headers = headers;
    view.key = kept.emplace_back(bytes_of_member(record, "key"));
    view.offset = record.at("offset");
    streaming::RecordMessage message = streaming::message_of(view);
    if (message.topic.empty()) {
        const auto partition = record.at("partition").get<std::uint32_t>();
        message.topic = publish_topic.empty()
                            ? stream
                            : publish_topic_of(publish_topic, stream, partition, view);
    }
    const auto at_ms = std::max<std::int64_t>(record.at("timestamp_ms").get<std::int64_t>(), 0);
    return {view.offset, static_cast<std::uint64_t>(at_ms), std::move(message)};
}

rules::CapturedMessage captured_of(const PastRecord& record) {
    const BodyView body = parse_body(record.message.body);
    rules::CapturedMessage message;
    message.topic = record.message.topic;
    message.clientid = record.message.client_id;
    message.payload = body.payload;
    message.qos = 1;
    message.timestamp_ms = message.now_ms = record.at_ms;
    if (mqtt::ForwardProperties sent; mqtt::parse_forward_properties(body.properties, sent)) {
        message.content_type = sent.content_type;
        message.response_topic = sent.response_topic;
        for (const mqtt::UserProperty& one : sent.user_properties) {
            message.user_properties.push_back({std::string(one.name), std::string(one.value)});
        }
    }
    return message;
}

class StreamHistory {
public:
    explicit StreamHistory(const RulesArguments& arguments) : arguments_(arguments) {}

    bool read(const rules::KnownDevices& devices, const EachMessage& each) {
        std::uint64_t count = 0;
        std::uint64_t without_topic = 0;
        bool whole = open();
        while (whole && !oldest_.empty()) {
            const std::uint32_t index = oldest_.extract(oldest_.begin()).value().second;
            std::deque<PastRecord>& records = partitions_[index].records;
            if (records.front().message.topic.empty()) {
                ++without_topic;
            } else {
                rules::CapturedMessage message = captured_of(records.front());
                devices.complete(message);
                each(message, {++count, index, records.front().offset});
            }
            records.pop_front();
            whole = line_up(index);
        }
        if (without_topic != 0) {
            std::cerr << without_topic << " records make no topic, and were left out\n";
        }
        return whole;
    }

private:
    static constexpr std::size_t kHeldBytes = 64U << 20;
    static constexpr std::size_t kHeldRecords = 100'000;
    static constexpr std::size_t kPageRecords = 2'000;

    struct Partition {
        streaming::Offset end = 0;
        std::string next{};  // the query of its next page; empty: there is none
        std::deque<PastRecord> records{};
    };

    // Null: stderr says why.
    nlohmann::json get(const std::string& path) {
        return json_or_null(client_.request(
            "GET", arguments_.api + "/v1/streams/" + escape_url(arguments_.stream) + path));
    }

    bool open() {
        const nlohmann::json stream = get("");
        if (stream.is_null()) {
            return false;
        }
        if (!stream.at("missing_sets").empty()) {
            std::cerr << "a set that holds partitions of the stream has no leader: try again\n";
            return false;
        }
        publish_topic_ = bytes_of_member(stream, "publish_topic").value_or("");
        partitions_.resize(stream.at("partitions").get<std::size_t>());
        const std::string first = arguments_.since_ms == 0
                                      ? "from=start"
                                      : "since=" + std::to_string(arguments_.since_ms);
        const nlohmann::json& all = stream.at("offsets");
        return std::all_of(all.begin(), all.end(), [&](const nlohmann::json& one) {
            const auto index = one.at("partition").get<std::uint32_t>();
            Partition& partition = partitions_.at(index);
            partition.end = one.at("end");
            partition.next = one.at("start") == one.at("end") ? "" : first;
            return line_up(index);
        });
    }

    // Effect: the partition's next record, if it has one, takes its place in the order of time.
    bool line_up(std::uint32_t index) {
        Partition& partition = partitions_[index];
        const std::size_t max = std::min(kHeldRecords / partitions_.size(), kPageRecords);
        while (partition.records.empty() && !partition.next.empty()) {
            const nlohmann::json page = get("/records?partition=" + std::to_string(index) +
                                            "&max=" + std::to_string(max) + "&" + partition.next);
            if (page.is_null()) {
                return false;
            }
            if (!page.at("overtaken").empty()) {
                std::cerr << "warning: records of partition " << index
                          << " were removed before they were read\n";
            }
            partition.next = take(page, partition);
        }
        if (!partition.records.empty()) {
            oldest_.emplace(partition.records.front().at_ms, index);
        }
        return true;
    }

    // Returns the query of the next page.
    std::string take(const nlohmann::json& page, Partition& partition) const {
        std::size_t bytes = 0;
        for (const nlohmann::json& one : page.at("records")) {
            PastRecord record = past_record_of(one, arguments_.stream, publish_topic_);
            if (record.offset >= partition.end || record.at_ms >= arguments_.until_ms) {
                return {};
            }
            if (bytes > kHeldBytes / partitions_.size()) {
                return "from=" + std::to_string(record.offset);
            }
            const streaming::RecordMessage& message = record.message;
            bytes += message.topic.size() + message.client_id.size() + message.body.size();
            partition.records.push_back(std::move(record));
        }
        return page.value("more", false) ? "after=" + escape_url(page.value("next", "")) : "";
    }

    const RulesArguments& arguments_;
    HttpClient client_;
    std::string publish_topic_;
    std::vector<Partition> partitions_;
    std::set<std::pair<std::uint64_t, std::uint32_t>> oldest_;  // time and partition
};

}  // namespace

bool read_stream_history(const RulesArguments& arguments, const EachMessage& each) {
    const auto devices = load_devices(arguments.devices);
    return devices && StreamHistory(arguments).read(*devices, each);
}

}  // namespace causeway::root
