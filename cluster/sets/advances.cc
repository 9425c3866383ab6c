#include "cluster/sets/advances.h"

#include "core/streaming/cursor.h"

namespace causeway::node {
namespace {

// Returns the outputs without the capture by the stream that the record comes from.
std::string without_capture_by(std::string_view stream, std::string_view outputs) {
    std::string kept;
    ByteReader in(outputs);
    for (RouteOutput output; next_route_output(in, output);) {
        if (output.kind != RouteKind::kCapture || output.target != stream) {
            append_route_output(output, kept);
        }
    }
    return kept;
}

}  // namespace

std::string run_rules_on_cursor_advance(std::string_view command, Router& router, SetMs now) {
    namespace cursor = streaming::cursor;
    ByteReader in(command);
    CommandHeader header;
    cursor::Command read;
    auto* advance = decode_header(in, header) && decode(in, read)
                        ? std::get_if<cursor::Advance>(&read)
                        : nullptr;
    if (advance == nullptr || advance->job.kind != cursor::Kind::kPublishing) {
        return std::string(command);
    }
    std::size_t count = 0;
    std::size_t bytes = 0;
    std::string outputs;
    for (cursor::Effect& effect : advance->effects) {
        if (bytes >= cursor::kAdvanceBytes) {
            advance->to = effect.offset;
            break;
        }
        if (!effect.topic.empty() && router.interested(effect.topic)) {
            outputs.clear();
            router.route(publish_of(*advance, effect), now, outputs);
            effect.outputs = without_capture_by(advance->stream, outputs);
        }
        bytes += bytes_of(effect);
        ++count;
    }
    advance->effects.resize(count);
    std::string routed;
    encode(header, read, routed);
    return routed;
}

}  // namespace causeway::node
