// What a change of its permissions means for a client that is there. A publish and a delivery are
// checked when they come (publish.cc, deliver.cc); here is what the core would go on with by
// itself: a will, a place in the group of a shared subscription, queues.
#include <algorithm>

#include "core/message/own_topic.h"
#include "core/message/session_queues.h"
#include "core/message/topic.h"
#include "core/message/usage.h"
#include "gateway/access/history/history.h"
#include "gateway/devices/dialect/sub_devices.h"
#include "gateway/devices/session/bridge.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;

namespace {

// One byte more than the history keeps, so that it sees where it cuts.
constexpr std::size_t kDeniedTopicBytesMax = history::kIdBytesMax + 1;

// Effect: the session's set chooses it for no message of a group that it may not read. False: the
// filter is too large for that, or would keep the messages of its sub-devices from a gateway.
bool send_read_filter(Context& c, Effects& out) {
    if (c.commands.awaits_sub_devices || c.sub_devices() != nullptr) {
        return false;
    }
    c.login_grant->access->want_read_filter();
    c.commands.read_permissions_changed = true;
    send_read_permissions(c, out);
    return !c.access()->read_filter().empty();
}

// A gateway that has made no request yet has no table. Its devices are usually of another product.
bool may_be_offline_sub_device(const Context& c, std::string_view key) {
    if (c.sub_devices() != nullptr) {
        const SubDevice* device = find_sub_device(c, key);
        return device != nullptr && device->is_bound;
    }
    const std::string_view own = c.access() == nullptr ? "" : owner_in(c.access()->device_key());
    return !own.empty() && !c.peer.is_translated_to_mqtt && owner_in(key) != own &&
           shadow::is_addressable(key) && c.limits->features_of &&
           c.limits->features_of(owner_in(key)) != shadow::Features();
}

}  // namespace

bool may_publish(const Context& c, std::string_view topic, std::uint8_t qos, bool retain) {
    return (!is_own_topic(topic) || bridge_client_id_of(topic) == c.client_id) &&
           !shadow::is_reserved(topic, c.limits->features_of) &&
           (c.access() == nullptr || c.access()->may_publish(topic, qos, retain));
}

bool is_will_denied(const Context& c) {
    return c.will != nullptr && !may_publish(c, c.will->topic, c.will->qos, c.will->retain);
}

Denied explain_denial(const Context& c, Cause cause, std::string_view topic, std::uint8_t qos,
                      bool retain) {
    using Kind = auth::Objection::Kind;
    Denied denied{cause,
                  {.kind = Kind::kHubTopic, .qos = qos, .retain = retain},
                  std::string(topic.substr(0, kDeniedTopicBytesMax))};
    if (is_own_topic(topic) && bridge_client_id_of(topic) != c.client_id) {
        return denied;
    }
    // The permissions of a sub-device explain why its gateway may not use its topic.
    const auth::Access* of_topic = c.access_of(device_key(topic));
    const auth::Access* access = of_topic != nullptr ? of_topic : c.access();
    const auto address = shadow::is_reserved(topic, c.limits->features_of)
                             ? shadow::address_of(topic)
                             : std::nullopt;
    // What a login brings can deny a device even its own requests, which are never retained.
    if (access == nullptr || (address && (address->device != access->device_key() ||
                                          access->may_publish(topic, qos, false)))) {
        denied.objection.kind = Kind::kReserved;
    } else {
        denied.objection =
            access->objection_to_publish(topic, qos, retain && !address, denied.matched);
    }
    if (cause == Cause::kPublishDenied && of_topic == nullptr &&
        (denied.objection.kind == Kind::kNotAllowed || denied.objection.kind == Kind::kReserved) &&
        may_be_offline_sub_device(c, device_key(topic))) {
        denied.matched = device_key(denied.topic);
    }
    return denied;
}

void report_denied_will(const Context& c, Effects& out) {
    out.report.denials.push_back(
        explain_denial(c, Cause::kWillDenied, c.will->topic, c.will->qos, c.will->retain));
}

void report_denied_filter(const Context& c, std::string_view filter, std::uint8_t qos,
                          Effects& out) {
    if (out.report.denials.size() < history::kDenialsOfClientMax) {
        Denied& denied = out.report.denials.emplace_back();
        denied.cause = Cause::kSubscribeDenied;
        denied.objection = c.access()->objection_to_subscribe(filter, qos, denied.matched);
        denied.topic = filter.substr(0, kDeniedTopicBytesMax);
    }
}

void add_refusal_to_history(Cause cause, std::string_view detail, Effects& out) {
    std::vector<Denied>& denials = out.report.denials;
    detail = detail.substr(0, kDeniedTopicBytesMax);
    const auto same = std::ranges::find_if(
        denials, [&](const Denied& one) { return one.cause == cause && one.topic == detail; });
    if (same != denials.end()) {
        ++same->count;
    } else if (denials.size() < history::kDenialsOfClientMax) {
        denials.push_back({cause, {}, std::string(detail)});
    }
}

Opener make_opener(const Context& c, std::string& readable) {
    if (c.access() == nullptr) {
        return c.login_grant ? Opener{.identity = c.login_grant->login_identity_hash,
                                    .named_id = c.login_grant->client_id_is_login_name}
                           : Opener{};
    }
    readable = c.access()->read_filter();
    const std::string_view key = c.access()->device_key();
    const bool takes_commands =
        c.limits->features_of && c.limits->features_of(key.substr(0, key.find('/'))).commands;
    return {key,
            readable,
            c.login_grant->sessions_per_login_max,
            c.login_grant->is_user_login,
            c.login_grant->client_id_is_device_key,
            c.login_grant->refuse_when_inbox_full,
            c.login_grant->device_registration_id,
            takes_commands,
            c.login_grant->login_identity_hash,
            c.login_grant->client_id_is_login_name};
}

void send_read_permissions(Context& c, Effects& out) {
    if (c.commands.read_permissions_changed && c.online()) {
        c.commands.read_permissions_changed = false;
        const std::string filter = c.access()->read_filter();
        c.submit(make_token(Ticket::kReadable, 0), Readable{c.epoch, filter}, {}, out);
    }
}

bool record_shared_filter(Context& c, const mqtt::Subscription& subscription) {
    std::vector<SharedFilter>& shared = c.ensure_lazy_state().shared_filters;
    const auto known = std::find_if(shared.begin(), shared.end(), [&](const SharedFilter& one) {
        return one.filter == subscription.filter;
    });
    if (known != shared.end()) {
        known->qos = subscription.qos;
        return true;
    }
    if (shared.size() >= kSharedSubscriptionsMax) {
        return false;
    }
    shared.push_back(SharedFilter{std::string(subscription.filter), subscription.qos});
    return true;
}

// The set has already pushed the session's backlog. The read filter makes it give each message
// that is dropped here to another member, also at QoS 2, so the connection can stay.
void resume_session(Context& c, std::string_view detail, Effects& out) {
    const auto kept = c.access() == nullptr ? std::nullopt : queues_of_open(detail);
    if (!kept) {
        return;
    }
    if (kept->is_gateway && is_served_by_driver(c, dialect::kWatchSubDevicesTopic, out)) {
        c.commands.awaits_sub_devices = true;
        ask_driver_for_sub_devices(c, out);
    }
    causeway::Unsubscribe denied;
    for (const auto& [filter, qos] : kept->shared) {
        if (c.access()->may_subscribe(filter, qos)) {
            c.ensure_lazy_state().shared_filters.push_back(SharedFilter{std::string(filter), qos});
        } else {
            denied.filters.push_back(filter);
            report_denied_filter(c, filter, qos, out);
        }
    }
    if (!denied.filters.empty()) {
        send_read_filter(c, out);
        leave_shared_subscriptions(c, denied, out);
    }
}

void leave_shared_subscriptions(Context& c, const causeway::Unsubscribe& groups, Effects& out) {
    if (groups.filters.empty()) {
        return;
    }
    causeway::Unsubscribe command = groups;
    command.epoch = c.epoch;
    c.ensure_lazy_state().pending_unsubscribes.emplace_back();  // no packet asks for the answer
    c.submit(make_token(Ticket::kUnsubscribe, 0), command, {}, out);
}

void on_permissions_changed(Context& c, std::shared_ptr<const auth::Policy> policy, Effects& out) {
    if (!c.login_grant || !c.login_grant->access) {
        return;
    }
    const std::string readable = c.access()->read_filter();
    if (!c.login_grant->access->replace(std::move(policy))) {
        on_shutdown(c, ReasonCode::kNotAuthorized, out, Cause::kPermissionsChanged);
        return;
    }
    c.commands.read_permissions_changed =
        c.commands.read_permissions_changed || c.access()->read_filter() != readable;
    send_read_permissions(c, out);
    if (c.awaits_connect_or_auth()) {
        return;  // what it asks for is checked behind its proof
    }
    if (is_will_denied(c)) {
        report_denied_will(c, out);
    }
    causeway::Unsubscribe denied;
    if (c.lazy_state) {
        for (const SharedFilter& one : c.lazy_state->shared_filters) {
            if (!c.access()->may_subscribe(one.filter, one.qos)) {
                denied.filters.push_back(one.filter);
                report_denied_filter(c, one.filter, one.qos, out);
            }
        }
    }
    // Closed, because the core may have a message for it on the way, which others get then.
    if (!denied.filters.empty() || is_will_denied(c)) {
        // Only a member hands over what is in flight to it. So it leaves when it returns.
        if (!denied.filters.empty() &&
            !(c.login_grant->checks_resumed_shared_filters && send_read_filter(c, out))) {
            leave_shared_subscriptions(c, denied, out);
        }
        on_shutdown(c, ReasonCode::kNotAuthorized, out, Cause::kPermissionsChanged);
        return;
    }
    recheck_queue_permissions(c, out);
    c.free_lazy_state_if_empty();
}

}  // namespace causeway::session
