// What a change of its permissions means for a client that is there. A publish and a delivery are
// checked when they come (publish.cc, deliver.cc); here is what the core would go on with by
// itself: a will, a place in the group of a shared subscription, queues.
#include <algorithm>

#include "core/message/own_topic.h"
#include "core/message/topic.h"
#include "gateway/devices/session/bridge.h"
#include "gateway/devices/session/effects.h"

namespace causeway::session {

using mqtt::ReasonCode;

namespace {

constexpr std::size_t kSharedMax = 256;  // shared subscriptions of one client

}  // namespace

bool Session::may_publish(std::string_view topic, std::uint8_t qos, bool retain) const {
    return (!is_own_topic(topic) || bridge_of(topic) == client_id_) &&
           !shadow::is_reserved(topic, limits_->features_of) &&
           (access() == nullptr || access()->may_publish(topic, qos, retain));
}

bool Session::will_denied() const {
    return will_ != nullptr && !may_publish(will_->topic, will_->qos, will_->retain);
}

Opener Session::opener(std::string& readable) const {
    if (access() == nullptr) {
        return {};
    }
    readable = access()->read_filter();
    const std::string_view key = access()->device_key();
    const bool takes_commands =
        limits_->features_of && limits_->features_of(key.substr(0, key.find('/'))).offers;
    return {key,
            readable,
            admission_->sessions_max,
            admission_->user,
            admission_->own_id,
            admission_->refuse_when_full,
            admission_->incarnation,
            takes_commands};
}

void Session::tell_readable(Effects& out) {
    if (readable_changed_ && online()) {
        readable_changed_ = false;
        const std::string filter = access()->read_filter();
        submit(make_token(Ticket::kReadable, 0), Readable{epoch_, filter}, {}, out);
    }
}

bool Session::note_shared(const mqtt::Subscription& subscription) {
    std::vector<SharedFilter>& shared = extras().shared;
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

void Session::leave_groups(const causeway::Unsubscribe& groups, Effects& out) {
    if (groups.filters.empty()) {
        return;
    }
    causeway::Unsubscribe command = groups;
    command.epoch = epoch_;
    extras().unsubscribes.emplace_back();  // no packet asks for the answer
    submit(make_token(Ticket::kUnsubscribe, 0), command, {}, out);
}

void Session::on_policy(std::shared_ptr<const auth::Policy> policy, Effects& out) {
    if (!admission_ || !admission_->access) {
        return;
    }
    const std::string readable = access()->read_filter();
    if (!admission_->access->replace(std::move(policy))) {
        on_shutdown(ReasonCode::kNotAuthorized, out, Cause::kPermissionsChanged);
        return;
    }
    readable_changed_ = readable_changed_ || access()->read_filter() != readable;
    tell_readable(out);
    if (half_open()) {
        return;  // what it asks for is checked behind its proof
    }
    causeway::Unsubscribe denied;
    if (extras_) {
        for (const SharedFilter& one : extras_->shared) {
            if (!access()->may_subscribe(one.filter, one.qos)) {
                denied.filters.push_back(one.filter);
            }
        }
    }
    // Closed, because the core may have a message for it on the way, which others get then.
    if (!denied.filters.empty() || will_denied()) {
        leave_groups(denied, out);
        on_shutdown(ReasonCode::kNotAuthorized, out, Cause::kPermissionsChanged);
        return;
    }
    check_queues_again(out);
    drop_idle_extras();
}

}  // namespace causeway::session
