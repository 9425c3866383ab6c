#include "core/state/session/incoming.h"

#include <algorithm>

#include "core/base/seeded_bug.h"

namespace causeway::state {

bool IncomingQos2Ids::has_packet_id(const Session& session, std::uint16_t packet_id) {
    return std::binary_search(session.incoming.begin(), session.incoming.end(), packet_id);
}

void IncomingQos2Ids::add_packet_id(Session& session, std::uint16_t packet_id) {
    auto& incoming = session.incoming;
    incoming.insert(std::lower_bound(incoming.begin(), incoming.end(), packet_id), packet_id);
    session_table_.mark_changed(session);
}

ResultCode IncomingQos2Ids::apply_pubrel(const Release& command, StreamId stream) {
    Session* session = session_table_.find_by_connection(command.epoch, stream);
    if (session == nullptr) {
        return ResultCode::kStale;
    }
    auto& incoming = session->incoming;
    const auto at = std::lower_bound(incoming.begin(), incoming.end(), command.packet_id);
    if (at == incoming.end() || *at != command.packet_id) {
        return ResultCode::kNotFound;
    }
    if (!CAUSEWAY_BUG(kDeduplicateByPacketId)) {
        incoming.erase(at);
    }
    session_table_.mark_changed(*session);
    return ResultCode::kOk;
}

void IncomingQos2Ids::release_all(Session& session) {
    if (!session.incoming.empty()) {
        session.incoming.clear();
        session_table_.mark_changed(session);
    }
}

}  // namespace causeway::state
