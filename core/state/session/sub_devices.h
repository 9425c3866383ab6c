// Keeps which sub-devices are online through a session's connection, from level 22 on. So the rules
// hear that they have left even if the connection's node has crashed, and the session gets their
// wake-ups (request_copies.h). Apply thread only.
//
// Invariants:
// - A session has a row of its own here exactly if `is_gateway` in Session::login is set.
// - A session that is not attached has no rows of sub-devices.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/message/sub_devices.h"
#include "core/state/session/events.h"
#include "core/state/session/session_table.h"
#include "core/state/table/context.h"

namespace causeway::state {

[[nodiscard]] bool is_online_through(const Context& context, const Session& gateway,
                                     std::string_view device);

// It has no state of its own, so it is made where it is needed.
class OnlineSubDevices {
public:
    OnlineSubDevices(Context& context, RuleEvents& events) : context_(context), events_(events) {}

    // Marks the sessions of gateways. Call after the sessions are loaded.
    void load(SessionTable& table);
    // Returns the devices that were declared online and whose requests the session subscribes to.
    std::vector<std::string_view> apply(Session& session, const SubDeviceChanges& command);
    // Takes all sub-devices offline, for the reason for which the gateway's connection has ended.
    void on_detached(const Session& session, std::string_view why);
    // Erases all rows of a session that ends, without events.
    void remove_session(const Session& session);

private:
    [[nodiscard]] std::vector<std::string> devices_of(const Session& session) const;

    Context& context_;
    RuleEvents& events_;
};

}  // namespace causeway::state
