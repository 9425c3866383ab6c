// The codec of all that fields.h describes.
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/command_parts.h"
#include "core/streaming/fields.h"

namespace causeway::streaming {
namespace {

constexpr std::string_view kStreamQueryPrefix{"\0>", 2};

bool take_fields(ByteReader& in, auto& out) {
    flat::Reader<flat::Refuse::kOverflow> reader(in);
    fields(reader, out);
    return !in.failed();
}

bool take_fields(std::string_view bytes, auto& out) {
    ByteReader in(bytes);
    return take_fields(in, out);
}

}  // namespace

void encode(const CommandHeader& header, const Command& command, std::string& out) {
    encode_header({CommandKind::kStreaming, header.stream, header.seq, header.behind}, out);
    flat::write(command, out);
}
bool decode(ByteReader& in, Command& out) { return take_fields(in, out); }

void encode(const Answer& answer, std::string& out) { flat::write(answer, out); }
bool decode(std::string_view in, Answer& out) { return take_fields(in, out); }

void encode(const Notice& notice, std::string& out) { flat::write(notice, out); }
bool decode(std::string_view in, Notice& out) { return take_fields(in, out); }

std::size_t encoded_size(Settings settings) {
    settings.holder.clear();
    return flat::size_of(settings);
}

std::string record_key_of(const Query& query) {
    std::string key(kStreamQueryPrefix);
    flat::write(query, key);
    return key;
}

std::optional<Query> query_of(std::string_view record_key) {
    Query query;
    if (!record_key.starts_with(kStreamQueryPrefix) ||
        !take_fields(record_key.substr(kStreamQueryPrefix.size()), query)) {
        return std::nullopt;
    }
    return query;
}

void encode(const View& view, std::string& out) { flat::write(view, out); }
bool decode(std::string_view in, View& out) {
    const bool sound = take_fields(in, out);
    auto partition = out.partitions.begin();
    for (const View::PlacedLeap& placed : out.leaps) {  // Both lists ascend.
        partition = std::find_if(partition, out.partitions.end(),
                                 [&](const auto& one) { return one.id == placed.partition; });
        if (partition != out.partitions.end()) {
            partition->leaps.push_back(placed.leap);
        }
    }
    return sound;
}

}  // namespace causeway::streaming
