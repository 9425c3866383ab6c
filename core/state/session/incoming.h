// Keeps the packet ids of clients' unreleased QoS 2 publishes (MQTT 5.0 §4.3.3). Apply thread only.
//
// Invariants:
// - Session::incoming is sorted and holds no id twice.
// - An id is there from the entry that accepts its message until the entry with its PUBREL, however
//   many connections lie between. Meanwhile a publish with that id is a repetition.
#pragma once

#include <cstdint>

#include "core/state/session/session_table.h"

namespace causeway::state {

class IncomingQos2Ids {
public:
    explicit IncomingQos2Ids(SessionTable& table) : session_table_(table) {}

    [[nodiscard]] static bool has_packet_id(const Session& session, std::uint16_t packet_id);
    // Adds the packet id to the session. Precondition: the session does not hold it yet.
    void add_packet_id(Session& session, std::uint16_t packet_id);
    // Applies PUBREL. kStale: it is not from the owner. kNotFound: the session lacks the id.
    ResultCode apply_pubrel(const Release& command, StreamId stream);
    void release_all(Session& session);

private:
    SessionTable& session_table_;
};

}  // namespace causeway::state
