// The records of streams as JSON, and the cursor of a reader (docs/reference/stream-api.md). Inside
// this module. Pure; any thread.
#pragma once

#include <cstdint>
#include <forward_list>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/streaming/batch.h"
#include "gateway/http/fast_json.h"
#include "gateway/json/json_fields.h"

namespace causeway::api {

inline constexpr std::uint32_t kRecordsOfRequestMax = 10'000;

void put_record(std::uint32_t partition, const streaming::BatchRecord& record, std::string& out);

// A record that it returns points into the JSON and the reader, and lives until the next call.
class RecordReader {
public:
    explicit RecordReader(std::uint64_t now_ms) : now_ms_(now_ms) {}

    // "partition" is left to the caller. `place` and `problem` are as for JsonFields.
    streaming::BatchRecord read(const JsonView& json, const std::string& place,
                                std::string& problem);

private:
    std::optional<std::string_view> bytes(JsonFields& fields, std::string_view key,
                                          std::string_view encoded_key);

    std::uint64_t now_ms_;
    std::vector<streaming::Header> headers_;
    std::forward_list<std::string> decoded_;
};

struct RecordCursor {
    streaming::Id stream = 0;
    bool all = false;  // reads all partitions, also those that the stream gets later
    // The only partition, or else the one with which the next page begins.
    std::uint32_t first = 0;
    std::vector<streaming::Offset> offsets{};  // of partition `first`, or of all by index

    [[nodiscard]] streaming::Offset& offset(std::uint32_t index) {
        return offsets[all ? index : 0];
    }
    [[nodiscard]] std::string text() const;
    [[nodiscard]] static std::optional<RecordCursor> parse(std::string_view text);
};

}  // namespace causeway::api
