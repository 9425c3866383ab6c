#include "rules/engine/stream_settings.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "rules/engine/rule_reader.h"

namespace causeway::rules {
namespace {

constexpr auto kStreamKeys = std::to_array<std::string_view>(
    {"stream", "description", "partitions", "delete", "compact", "retention_ms", "retention_bytes",
     "compaction_lag_ms", "tombstone_retention_ms", "max_batch_bytes", "captures", "publish_topic",
     "publish_qos", "partition_by"});
constexpr std::size_t kStreamKeysOfFiles = 2;  // the first ones

void read_captures(const FileReader& file, const JsonNode* list, std::vector<std::string>& out) {
    if (list == nullptr || !file.want(*list, JsonNode::Kind::kArray, "'captures'")) {
        return;
    }
    out.clear();
    for (const JsonNode& filter : list->items) {
        if (file.want(filter, JsonNode::Kind::kString, "a filter of 'captures'")) {
            out.push_back(filter.text);
        }
    }
}

void read_partition_by(const FileReader& file, const JsonNode* node, streaming::PartitionBy& out) {
    if (node == nullptr || !file.want(*node, JsonNode::Kind::kString, "'partition_by'")) {
        return;
    }
    const auto& names = streaming::kPartitionByNames;
    const auto* found = std::find(names.begin() + 1, names.end(), node->text);
    if (found == names.end()) {
        file.report(node->offset, "'partition_by' must be publisher, topic or prefix");
        return;
    }
    out = static_cast<streaming::PartitionBy>(found - names.begin());
    file.novel(node->offset, "'partition_by'", kLevelOfLeaps);
}

void read_settings(const FileReader& file, const JsonNode& object, streaming::Settings& out) {
    constexpr std::int64_t kAny = std::numeric_limits<std::int64_t>::max();
    const auto number = [&]<typename T>(std::string_view key, T& value, std::int64_t low,
                                        std::int64_t high) {
        const auto was = static_cast<std::int64_t>(value);
        value = static_cast<T>(file.integer(object, key, {low, high, was}));
    };
    const auto limit = [&](std::string_view key, std::optional<std::uint64_t>& value) {
        const JsonNode* node = object.find(key);
        if (node == nullptr) {
            return;
        }
        if (node->is(JsonNode::Kind::kNull)) {
            value.reset();
        } else if (node->is(JsonNode::Kind::kInteger) && node->integer < 0) {
            file.report(node->offset,
                        "'" + std::string(key) + "' cannot be negative; write null for no limit");
        } else {
            number(key, value.emplace(1), 0, kAny);
        }
    };
    number("partitions", out.partitions, 1, streaming::kPartitionsMax);
    out.deletes = file.boolean(object, "delete", out.deletes);
    out.compacts = file.boolean(object, "compact", out.compacts);
    limit("retention_ms", out.retention_ms);
    limit("retention_bytes", out.retention_bytes);
    number("compaction_lag_ms", out.compaction_lag_ms, 0, kAny);
    number("tombstone_retention_ms", out.tombstone_retention_ms, 0, kAny);
    number("max_batch_bytes", out.batch_bytes_max, 1, streaming::kBatchBytesMax);
    read_captures(file, object.find("captures"), out.captures);
    out.publish_topic = file.string(object, "publish_topic", out.publish_topic);
    number("publish_qos", out.publish_qos, 0, 2);
    read_partition_by(file, object.find("partition_by"), out.partition_by);
    if (std::string problem = streaming::problem_of(out); !problem.empty()) {
        file.report(object.offset, std::move(problem));
    }
}

}  // namespace

std::string read_stream_name(const FileReader& file, const JsonNode& object, std::string_view key) {
    const JsonNode* node = object.find(key);
    if (node == nullptr || !node->is(JsonNode::Kind::kString)) {
        return file.identifier(object, key);  // which reports it
    }
    if (!streaming::is_stream_name(node->text)) {
        file.report(node->offset,
                    "the name of a stream must be 1 to 249 letters, digits, '_', '.' or '-', and "
                    "neither \".\" nor \"..\"");
        return {};
    }
    file.novel(node->offset, "a stream", kLevelOfStreaming);
    return node->text;
}

StreamConfig read_stream(const FileReader& file, const JsonNode& object) {
    file.check_keys(object, kStreamKeys);
    StreamConfig stream;
    stream.name = read_stream_name(file, object, "stream");
    file.string(object, "description", "");
    read_settings(file, object, stream.settings);
    return stream;
}

std::string read_stream_settings(std::string_view json_object, streaming::Settings& over) {
    const SourceFile source{"", std::string(json_object)};
    Diagnostics diagnostics;
    const FileReader file(source, diagnostics);
    const auto outline = outline_json_text(file.text());
    if (!outline) {
        return "the settings are not JSON: " + outline.error().message;
    }
    streaming::Settings settings = over;
    const auto object = file.unfold(*outline, {});
    if (object && file.want(*object, JsonNode::Kind::kObject, "the settings")) {
        file.check_keys(*object, std::span(kStreamKeys).subspan(kStreamKeysOfFiles));
        read_settings(file, *object, settings);
    }
    if (!diagnostics.empty()) {
        return diagnostics.take().front().message;
    }
    over = std::move(settings);
    return {};
}

}  // namespace causeway::rules
