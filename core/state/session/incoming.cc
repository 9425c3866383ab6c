#include "core/state/session/incoming.h"

#include <algorithm>

#include "core/base/seeded_bug.h"

namespace causeway::state {

bool Incoming::holds(const Session& session, std::uint16_t packet_id) {
    return std::binary_search(session.incoming.begin(), session.incoming.end(), packet_id);
}

void Incoming::add_packet_id(Session& session, std::uint16_t packet_id) {
    auto& incoming = session.incoming;
    incoming.insert(std::lower_bound(incoming.begin(), incoming.end(), packet_id), packet_id);
    table_.mark(session);
}

ResultCode Incoming::release(const Release& command, StreamId stream) {
    Session* session = table_.owner(command.epoch, stream);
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
    table_.mark(*session);
    return ResultCode::kOk;
}

void Incoming::release_all(Session& session) {
    if (!session.incoming.empty()) {
        session.incoming.clear();
        table_.mark(session);
    }
}

}  // namespace causeway::state
