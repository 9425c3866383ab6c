// Emits session and message events to the rules (core/message/event.h). Apply thread only.
//
// Invariants:
// - An event is made only while an entry is applied and the rules ask for its kind. Otherwise it
//   costs one test of a mask.
// - A message that a rule made of an event makes no event itself, so events cannot feed each other.
// - Making an event changes no session.
// - A session has a login row only if the rules asked for an event that shows it when the session
//   was last opened, or if only that row can name its device. So most connections cost nothing more
//   while no rule reads their events.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/message/sub_devices.h"
#include "core/state/table/context.h"
#include "core/state/table/item.h"
#include "core/state/table/queues.h"
#include "core/state/table/session.h"

namespace causeway::state {

class RuleEvents {
public:
    RuleEvents(Context& context, const Items& items, Queues& queues)
        : context_(context), item_store_(items), queues_(queues) {}

    // Stores the user name, address and device for later events, or erases the former ones.
    // Precondition: the session is marked as changed, and has its quota owner.
    void store_login(Session& session, const Open& command);
    void forget_login(Session& session);

    void emit_connected_event(const Session& session, const Open& command);
    void emit_connect_refused_event(const Open& command, std::string_view why);
    // `why` is the event's reason, and `cause` is as in the client's history.
    void emit_disconnected_event(const Session& session, std::string_view why,
                                 std::string_view cause);
    void emit_sub_device_event(const Session& session, std::string_view gateway,
                               const SubDeviceChanges::Change& change);
    void emit_subscription_event(EventKind kind, const Session& session, std::string_view filter,
                                 std::uint8_t qos);
    // Makes an event that says what became of `item`, this session's copy of the message.
    void emit_message_event(EventKind kind, const Session& session, const Item& item,
                            const ItemMessage& message, std::string_view why);
    // Makes an event that says what became of item `item_number` of the session's inbox.
    void emit_message_event(EventKind kind, const Session& session, std::uint64_t item_number,
                            std::string_view why);

private:
    void emit_with_login(Event event, const Session& session);
    [[nodiscard]] std::string_view peer_host_of(const Open& command) const;
    [[nodiscard]] std::string_view authenticated_device_of(const Open& command) const;

    Context& context_;
    const Items& item_store_;
    Queues& queues_;
};

}  // namespace causeway::state
