// The codec of what content_fields.h describes; declared in command.h, event.h, output.h, peer.h
// and session_queues.h.
#include "core/base/flat_reader.h"
#include "core/base/flat_writer.h"
#include "core/message/content_fields.h"

namespace causeway {

void append_route_output(const RouteOutput& output, std::string& out) { flat::write(output, out); }
bool next_route_output(ByteReader& in, RouteOutput& out) {
    if (in.at_end()) {
        return false;
    }
    out.tags = {};
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

void encode(const RereadAnswer& answer, std::string& out) { flat::write(answer, out); }
bool decode(std::string_view in, RereadAnswer& out) {
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

void encode(const OpenAnswer& answer, std::string& out) { flat::write(answer, out); }
bool decode(std::string_view in, OpenAnswer& out) {
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

void encode(const SessionQueues& queues, std::string& out) { flat::write(queues, out); }
bool decode(std::string_view in, SessionQueues& out) {
    return flat::read<flat::Refuse::kOverflow>(in, out);
}
std::optional<SessionQueues> queues_of_open(std::string_view detail) {
    ByteReader in(detail);
    OpenAnswer answer;
    SessionQueues queues;
    if (!flat::read<flat::Refuse::kOverflow>(in, answer) || !decode(in.rest(), queues)) {
        return std::nullopt;
    }
    return queues;
}

void append_queue_message(const QueueMessage& message, std::string& out) {
    flat::write(message, out);
}
bool next_queue_message(ByteReader& in, QueueMessage& out) {
    return !in.at_end() && flat::read<flat::Refuse::kNothingMore>(in, out);
}

void encode(const Event& event, std::string& out) { flat::write(event, out); }
bool decode(std::string_view in, Event& out) {
    out = Event{};
    return flat::read<flat::Refuse::kNothingMore>(in, out);
}

void encode(const PeerItem& item, std::string& out) { flat::write(item, out); }
bool decode(std::string_view in, PeerItem& out) {
    out = PeerItem{};
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

void encode(const Presence& presence, std::string& out) { flat::write(presence, out); }
bool decode(std::string_view in, Presence& out) {
    return flat::read<flat::Refuse::kOverflow>(in, out);
}

void append_peer_item(std::uint64_t n, std::string_view item, std::string& out) {
    flat::write(NumberedPeerItem{n, item}, out);
}
bool next_peer_item(ByteReader& in, std::uint64_t& n, std::string_view& item) {
    NumberedPeerItem next;
    if (in.at_end() || !flat::read<flat::Refuse::kOverflow>(in, next)) {
        return false;
    }
    n = next.n;
    item = next.item;
    return true;
}

}  // namespace causeway
