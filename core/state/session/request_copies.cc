#include "core/state/session/request_copies.h"

#include <algorithm>

#include "core/base/concat.h"
#include "core/message/body.h"
#include "core/state/session/sub_devices.h"
#include "core/state/table/tables.h"

namespace causeway::state {

CommandWakeUp::CommandWakeUp(std::string_view device, std::string_view payload)
    : topic_(shadow::command_topic(device, shadow::kWakeUpId, shadow::kRequestLevel)),
      body_(make_body({}, payload)) {}

Outgoing CommandWakeUp::message() const {
    return {.topic = topic_, .body = body_, .client_id = {}, .qos = 1, .from_event = true};
}

bool is_wake_up_for_all_commands(std::string_view topic, std::string_view body) {
    return id_of_request(shadow::address_of(topic)) == shadow::kWakeUpId &&
           parse_body(body).payload == shadow::kWakeUp;
}

std::string_view own_device_addressed_by(const Context& context, const SessionUsers& users,
                                         const Session& session, std::string_view topic) {
    const auto address = shadow::address_of(topic);
    if (context.below_level_21() || !address || id_of_request(address).empty()) {
        return {};
    }
    if (is_online_through(context, session, address->device)) {
        return address->device;
    }
    const auto owner = session.rows.has_user ? std::nullopt : users.device_row_of(session);
    const bool may_be_own = session.rows.has_user ? users.user_of(session) == address->device
                            : owner               ? owner->device == address->device
                                                  : session.login.of_device;
    return may_be_own ? address->device : std::string_view();
}

bool is_needless_command_request(const Context& context, const SessionUsers& users,
                                 const Session& session, const Outgoing& message) {
    if (!may_be_command_request(message) || context.below_level_21() ||
        id_of_request(shadow::address_of(message.topic)).empty()) {
        return false;
    }
    const std::string_view device = own_device_addressed_by(context, users, session, message.topic);
    if (parse_body(message.body).payload == shadow::kWakeUp) {
        return !session.connection.attached || device.empty();
    }
    if (session.connection.attached || device.empty()) {
        return false;
    }
    // A resumed session gets a wake-up only if it subscribes to all command requests of its device.
    const auto owner = users.device_row_of(session);
    const CommandWakeUp all(device);
    return owner && owner->accepts_device_commands &&
           std::ranges::any_of(session.subscriptions, [&all](const Subscription& held) {
               return topic_matches(held.filter, all.message().topic);
           });
}

std::optional<Recipient> recipient_of_command_wake_up(Session& session, std::string_view device) {
    const std::string topic =
        shadow::command_topic(device, shadow::kWakeUpId, shadow::kRequestLevel);
    Recipient to;
    const auto consider = [&](const Subscription& held) {
        if (topic_matches(held.filter, topic)) {
            to.session = &session;
            to.qos = std::max(to.qos, std::min<std::uint8_t>(held.qos, 1));
            if (held.identifier != 0) {
                to.subscription_ids.push_back(held.identifier);
            }
        }
    };
    if (!session.login.is_gateway) {
        std::ranges::for_each(session.subscriptions, consider);
    } else {  // It has subscriptions for thousands of other devices.
        const std::string_view product = device.substr(0, device.find('/'));
        for (const std::string& front : {std::string("#"), std::string("+"), concat(product, "/#"),
                                         concat(product, "/+"), concat(device, "/")}) {
            for (auto at = session.subscriptions.lower_bound(front);
                 at != session.subscriptions.end() && at->filter.starts_with(front); ++at) {
                consider(*at);
            }
        }
    }
    return to.session == nullptr ? std::nullopt : std::optional(std::move(to));
}

bool may_have_pending_commands(const Context& context, std::string_view device) {
    bool found = !context.layout.owns(device);
    if (!found && context.meta.retained_messages != 0) {
        const std::string prefix = key_of(Table::kRetained, concat(device, "/$commands/"));
        context.kv.scan(prefix, after_prefix(prefix), [&found](std::string_view, std::string_view) {
            found = true;
            return false;
        });
    }
    return found;
}

}  // namespace causeway::state
