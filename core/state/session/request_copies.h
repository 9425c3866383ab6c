// Decides which sessions get a copy of a device command's request, from level 21 on
// (INV-stopped-request). For the device itself a copy is only a wake-up, at which its connection
// asks the device's set. So it needs none while offline, and one on return. Apply thread only.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "core/shadow/topics.h"
#include "core/state/session/recipient.h"
#include "core/state/session/users.h"
#include "core/state/table/context.h"
#include "core/state/table/outgoing.h"

namespace causeway::state {

// CommandWakeUp is the message that makes a device's connections fetch all of its command requests.
class CommandWakeUp {
public:
    explicit CommandWakeUp(std::string_view device, std::string_view payload = shadow::kWakeUp);
    // Returns the wake-up as a message, whose views point into this object.
    [[nodiscard]] Outgoing message() const;

private:
    std::string topic_;
    std::string body_;
};

// Returns false if the message is neither a request nor a wake-up.
[[nodiscard]] inline bool may_be_command_request(const auto& message) {
    return message.client_id.empty() && message.topic.ends_with("/request");
}
[[nodiscard]] bool is_wake_up_for_all_commands(std::string_view topic, std::string_view body);
// Returns the device of a request or wake-up if the session may be that device's, or is its
// gateway's while it is online. Otherwise returns "".
[[nodiscard]] std::string_view own_device_addressed_by(const Context& context,
                                                       const SessionUsers& users,
                                                       const Session& session,
                                                       std::string_view topic);
// Returns whether the message is a request or a wake-up that the session does not need.
[[nodiscard]] bool is_needless_command_request(const Context& context, const SessionUsers& users,
                                               const Session& session, const Outgoing& message);
// Returns how the session gets the device's wake-ups, or nullopt if no subscription matches.
[[nodiscard]] std::optional<Recipient> recipient_of_command_wake_up(Session& session,
                                                                    std::string_view device);
// Returns false if this set has the device, and no command waits for it.
[[nodiscard]] bool may_have_pending_commands(const Context& context, std::string_view device);

}  // namespace causeway::state
