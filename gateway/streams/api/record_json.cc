#include "gateway/streams/api/record_json.h"

#include <absl/strings/numbers.h>
#include <absl/strings/str_cat.h>
#include <absl/strings/str_join.h>
#include <absl/strings/str_split.h>

#include "core/base/digits.h"

namespace causeway::api {
namespace {

constexpr std::size_t kRecordHeadersMax = 1'024;

// `key` lacks its closing quote.
void put_record_bytes(std::string_view key, std::optional<std::string_view> bytes,
                      std::string& out) {
    out.append(key);
    if (!bytes) {
        out.append(R"(":null)");
    } else if (is_text(*bytes)) {
        put_utf8(R"(":)", *bytes, out);
    } else {
        put_utf8(R"(_base64":)", to_base64(*bytes), out);
    }
}

}  // namespace

void put_record(std::uint32_t partition, const streaming::BatchRecord& record, std::string& out) {
    put_number(R"({"partition":)", partition, out);
    put_number(R"(,"offset":)", record.offset, out);
    absl::StrAppend(&out, R"(,"timestamp_ms":)", record.timestamp);
    put_record_bytes(R"(,"key)", record.key, out);
    put_record_bytes(R"(,"value)", record.value, out);
    out.append(R"(,"headers":[)");
    for (const streaming::Header& header : record.headers) {
        put_comma(out);
        put_record_bytes(R"({"name)", header.name, out);
        put_record_bytes(R"(,"value)", header.value, out);
        out.push_back('}');
    }
    out.append("]}");
}

std::optional<std::string_view> RecordReader::bytes(JsonFields& fields, std::string_view key,
                                                    std::string_view encoded_key) {
    if (fields.find(encoded_key) == nullptr) {
        return fields.find(key) == nullptr ? std::nullopt : std::optional(fields.text(key));
    }
    if (fields.names(key)) {
        fields.refuse(key, sentence({"and ", encoded_key, " exclude each other: give one"}));
    }
    return decoded_.emplace_front(fields.base64(encoded_key));
}

streaming::BatchRecord RecordReader::read(const JsonView& json, const std::string& place,
                                          std::string& problem) {
    headers_.clear();
    decoded_.clear();
    JsonFields fields(json, place, problem);
    // The offset is ignored, so that what was read can be written again.
    fields.only({"key", "key_base64", "value", "value_base64", "headers", "partition",
                 "timestamp_ms", "offset"});
    streaming::BatchRecord record;
    record.timestamp =
        static_cast<std::int64_t>(fields.wide("timestamp_ms", 0, INT64_MAX).value_or(now_ms_));
    record.key = bytes(fields, "key", "key_base64");
    record.value = bytes(fields, "value", "value_base64");
    if (!record.value && !fields.names("value")) {
        fields.refuse("value", "is required; null makes a tombstone");
    }
    for (const JsonView& item : fields.list("headers", 0, kRecordHeadersMax)) {
        JsonFields header(item, item_place(place + ".headers", headers_.size()), problem);
        header.only({"name", "name_base64", "value", "value_base64"});
        const auto name = bytes(header, "name", "name_base64");
        if (!name) {
            header.require("name");
        }
        headers_.push_back({name.value_or(""), bytes(header, "value", "value_base64")});
    }
    record.headers = headers_;
    return record;
}

std::string RecordCursor::text() const {
    return absl::StrCat(stream, all ? ".all." : ".one.", first, ".", absl::StrJoin(offsets, "."));
}

std::optional<RecordCursor> RecordCursor::parse(std::string_view text) {
    constexpr int kHeadParts = 3;
    const std::vector<absl::string_view> parts =
        absl::StrSplit(absl::string_view(text.data(), text.size()),
                       absl::MaxSplits('.', kHeadParts + int{streaming::kPartitionsMax}));
    RecordCursor cursor;
    if (parts.size() <= kHeadParts || !absl::SimpleAtoi(parts[0], &cursor.stream) ||
        !absl::SimpleAtoi(parts[2], &cursor.first)) {
        return std::nullopt;
    }
    for (std::size_t i = kHeadParts; i < parts.size(); ++i) {
        if (!absl::SimpleAtoi(parts[i], &cursor.offsets.emplace_back())) {
            return std::nullopt;
        }
    }
    cursor.all = parts[1] == "all";
    const bool one = parts[1] == "one" && cursor.offsets.size() == 1;
    return cursor.all || one ? std::optional(std::move(cursor)) : std::nullopt;
}

}  // namespace causeway::api
