// The codec of all that fields.h describes.
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/command_parts.h"
#include "core/streaming/fields.h"

namespace causeway::streaming {
namespace {

constexpr std::string_view kStreamQueryPrefix{"\0>", 2};

}  // namespace

void encode(const CommandHeader& header, const Command& command, std::string& out) {
    encode_header({CommandKind::kStreaming, header.stream, header.seq, header.behind}, out);
    flat::write(command, out);
}
bool decode(ByteReader& in, Command& out) { return flat::read_large(in, out); }

void encode(const Answer& answer, std::string& out) { flat::write(answer, out); }
bool decode(std::string_view in, Answer& out) { return flat::read_large(in, out); }

void encode(const Notice& notice, std::string& out) { flat::write(notice, out); }
bool decode(std::string_view in, Notice& out) { return flat::read_large(in, out); }

std::size_t encoded_size(Settings settings) {
    settings.holder.clear();
    return flat::size_of(settings);
}

std::string record_key_of(const Query& query) { return flat::prefixed(kStreamQueryPrefix, query); }

std::optional<Query> query_of(std::string_view record_key) {
    return flat::read_prefixed<Query>(kStreamQueryPrefix, record_key);
}

void encode(const View& view, std::string& out) { flat::write(view, out); }
bool decode(std::string_view in, View& out) {
    const bool sound = flat::read_large(in, out);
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
