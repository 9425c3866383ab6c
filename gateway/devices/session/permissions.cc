// What a change of its permissions means for a client that is there. A publish and a delivery are
// checked when they come (publish.cc, deliver.cc); here is what the core would go on with by
// itself: a will, a place in the group of a shared subscription, queues.
#include <algorithm>

#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "gateway/devices/session/bridge.h"
#include "gateway/devices/session/parts.h"

namespace causeway::session {

using mqtt::ReasonCode;

namespace {

constexpr std::size_t kSharedMax = 256;  // shared subscriptions of one client

}  // namespace

bool may_publish(const Context& c, std::string_view topic, std::uint8_t qos, bool retain) {
    return (!is_own_topic(topic) || bridge_of(topic) == c.client_id) &&
           !shadow::is_reserved(topic, c.limits->features_of) &&
           (c.access() == nullptr || c.access()->may_publish(topic, qos, retain));
}

bool will_denied(const Context& c) {
    return c.will != nullptr && !may_publish(c, c.will->topic, c.will->qos, c.will->retain);
}

Opener opener(const Context& c, std::string& readable) {
    if (c.access() == nullptr) {
        return {};
    }
    readable = c.access()->read_filter();
    const std::string_view key = c.access()->device_key();
    const bool takes_commands =
        c.limits->features_of && c.limits->features_of(key.substr(0, key.find('/'))).offers;
    return {key,
            readable,
            c.admission->sessions_max,
            c.admission->user,
            c.admission->own_id,
            c.admission->refuse_when_full,
            c.admission->incarnation,
            takes_commands};
}

void tell_readable(Context& c, Effects& out) {
    if (c.commands.readable_changed && c.online()) {
        c.commands.readable_changed = false;
        const std::string filter = c.access()->read_filter();
        c.submit(make_token(Ticket::kReadable, 0), Readable{c.epoch, filter}, {}, out);
    }
}

bool note_shared(Context& c, const mqtt::Subscription& subscription) {
    std::vector<SharedFilter>& shared = c.extras().shared;
    const auto known = std::find_if(shared.begin(), shared.end(), [&](const SharedFilter& one) {
        return one.filter == subscription.filter;
    });
    if (known != shared.end()) {
        known->qos = subscription.qos;
        return true;
    }
    if (shared.size() >= kSharedMax) {
        return false;
    }
    shared.push_back(SharedFilter{std::string(subscription.filter), subscription.qos});
    return true;
}

void leave_groups(Context& c, const causeway::Unsubscribe& groups, Effects& out) {
    if (groups.filters.empty()) {
        return;
    }
    causeway::Unsubscribe command = groups;
    command.epoch = c.epoch;
    c.extras().unsubscribes.emplace_back();  // no packet asks for the answer
    c.submit(make_token(Ticket::kUnsubscribe, 0), command, {}, out);
}

void on_policy(Context& c, std::shared_ptr<const auth::Policy> policy, Effects& out) {
    if (!c.admission || !c.admission->access) {
        return;
    }
    const std::string readable = c.access()->read_filter();
    if (!c.admission->access->replace(std::move(policy))) {
        on_shutdown(c, ReasonCode::kNotAuthorized, out, Cause::kPermissionsChanged);
        return;
    }
    c.commands.readable_changed =
        c.commands.readable_changed || c.access()->read_filter() != readable;
    tell_readable(c, out);
    if (c.half_open()) {
        return;  // what it asks for is checked behind its proof
    }
    causeway::Unsubscribe denied;
    if (c.rare) {
        for (const SharedFilter& one : c.rare->shared) {
            if (!c.access()->may_subscribe(one.filter, one.qos)) {
                denied.filters.push_back(one.filter);
            }
        }
    }
    // Closed, because the core may have a message for it on the way, which others get then.
    if (!denied.filters.empty() || will_denied(c)) {
        leave_groups(c, denied, out);
        on_shutdown(c, ReasonCode::kNotAuthorized, out, Cause::kPermissionsChanged);
        return;
    }
    check_queues_again(c, out);
    c.drop_idle_extras();
}

}  // namespace causeway::session
