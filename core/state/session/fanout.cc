#include "core/state/session/fanout.h"
#include "core/message/own_topic.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// A QoS 0 message names at most this many bytes of shared subscriptions for one other set.
constexpr std::size_t kSharedFiltersBytesMax = 1U << 20;

}  // namespace

void Fanout::collect_recipients(const Outgoing& message, SharedSubscriptionDelivery to_groups,
                                bool groups_only) {
    matched_targets_.clear();
    recipients_.clear();
    interested_sets_.clear();
    chosen_shared_subscribers_.clear();
    has_audience_recipient_ = false;
    const auto add = [&](const MatchTarget& target) {
        if (target.is_shared_subscription) {
            choose_shared_subscriber(target.identifier, message, to_groups);
            return;
        }
        if (groups_only) {
            return;
        }
        if (target.session == nullptr) {
            interested_sets_.push_back(GroupId(target.identifier));
            if (context_.split.observes_split_of(interested_sets_.back()) &&
                !context_.split.has_received_split_interests) {
                interested_sets_.push_back(context_.split.child);
            }
            return;
        }
        if (context_.half.other && leave_to_other_half(*target.session)) {
            return;
        }
        has_audience_recipient_ = has_audience_recipient_ || target.session->rows.is_audience;
        // An epoch identifies the publisher's connection only if the client belongs to this set.
        const bool own = message.publisher_epoch != 0 && target.session->connection.attached &&
                         target.session->epoch == message.publisher_epoch &&
                         context_.layout.owns(message.client_id);
        if (!(target.no_local && own)) {         // [MQTT-3.8.3-3]
            matched_targets_.push_back(target);  // [MQTT-3.3.2-3]
        }
    };
    // A trace also names the subscribers that may not read the message.
    subscription_index_.match(message.topic, add, is_marked(message.body));
    std::sort(interested_sets_.begin(), interested_sets_.end());
    interested_sets_.erase(std::unique(interested_sets_.begin(), interested_sets_.end()),
                           interested_sets_.end());
    if (!matched_targets_.empty()) {
        merge_targets_into_recipients();
    }
    if (!context_.below_level_12()) {  // The index returns the groups in any order.
        std::ranges::sort(chosen_shared_subscribers_, {},
                          &SharedSubscriptions::ChosenSubscriber::filter);
    }
    // Each shared subscription gets a separate copy, which is handed on if its member leaves.
    for (const SharedSubscriptions::ChosenSubscriber& chosen : chosen_shared_subscribers_) {
        if (chosen.member.session != nullptr) {
            recipients_.push_back(SharedDispatch::recipient_of(chosen.member, chosen.filter));
        }
    }
}

void Fanout::choose_shared_subscriber(std::uint32_t slot, const Outgoing& message,
                                      SharedSubscriptionDelivery to_groups) {
    if (to_groups == SharedSubscriptionDelivery::kNone ||
        (message.groups_served && !CAUSEWAY_BUG(kOwnerServesGroupsAgain))) {
        return;
    }
    if (const auto chosen = shared_subscriptions_.choose_member_for(
            slot, message, to_groups == SharedSubscriptionDelivery::kUnlogged)) {
        chosen_shared_subscribers_.push_back(*chosen);
    }
}

// Merges all matching subscriptions of a session into one recipient, with their highest QoS and
// every identifier («MQTT 5.0 §3.3.4»).
void Fanout::merge_targets_into_recipients() {
    const auto by_session = [](const MatchTarget& a, const MatchTarget& b) {
        return std::pair(a.session->id, a.identifier) < std::pair(b.session->id, b.identifier);
    };
    if (!std::is_sorted(matched_targets_.begin(), matched_targets_.end(), by_session)) {
        std::sort(matched_targets_.begin(), matched_targets_.end(), by_session);
    }
    for (const MatchTarget& target : matched_targets_) {
        if (recipients_.empty() || recipients_.back().session != target.session) {
            recipients_.emplace_back().session = target.session;
        }
        Recipient& to = recipients_.back();
        to.qos = std::max(to.qos, target.qos);                // [MQTT-3.3.4-2]
        to.retain = to.retain || target.retain_as_published;  // [MQTT-3.3.1-13]
        if (target.identifier != 0) {                         // [MQTT-3.3.4-3] [MQTT-3.3.4-4]
            to.subscription_ids.push_back(target.identifier);
        }
    }
}

bool Fanout::stands_for_orphan(const Session& session) const {
    return session.rows.is_audience ? audiences_.audience_of(session).orphaned_member_count != 0
                                    : context_.is_ghost(session.client_id);
}

bool Fanout::leave_to_other_half(const Session& session) {
    if (!stands_for_orphan(session)) {
        return false;
    }
    interested_sets_.push_back(context_.half.other);
    return !session.rows.is_audience || audiences_.audience_of(session).receiver_count() == 0;
}

bool Fanout::wants_above_qos0(const MatchTarget& target, GroupId set) const {
    if (target.is_shared_subscription || target.qos == 0) {
        return false;
    }
    if (target.session != nullptr) {
        return set == context_.half.other && stands_for_orphan(*target.session);
    }
    const GroupId interested(target.identifier);
    return interested == set ||
           (set == context_.split.child && context_.split.observes_split_of(interested));
}

bool Fanout::should_drop_qos0_copy_for_busy_set(const Outgoing& message, GroupId set) {
    if (context_.below_level_21() || !peer_channels_.busy(set)) {
        return false;
    }
    bool owed = false;
    subscription_index_.match(message.topic, [&](const MatchTarget& target) {
        owed = owed || wants_above_qos0(target, set);
    });
    return !owed || message.qos == 0;
}

bool Fanout::wants_above_qos0(std::string_view topic, GroupId set) {
    bool owed = false;
    subscription_index_.match(topic, [&](const MatchTarget& target) {
        owed = owed || wants_above_qos0(target, set) ||
               (target.is_shared_subscription &&
                shared_subscriptions_.has_member_in(target.identifier, set));
    });
    return owed;
}

GroupId Fanout::find_set_with_full_channel(std::string_view topic) {
    for (const GroupId set : context_.layout.others()) {
        if (!peer_channels_.has_room(set, 1, 0) && wants_above_qos0(topic, set)) {
            return set;
        }
    }
    return {};
}

bool Fanout::may_reach_set_with_full_inboxes(std::string_view topic) {
    const ShortageRow& shortages = context_.shortages;
    bool meets = false;
    if (shortages.own_shortage.are_all_inboxes_full) {
        subscription_index_.match(topic, [&](const MatchTarget& target) {
            const Inbox* inbox = target.session == nullptr ? nullptr : target.session->inbox.get();
            meets = meets || target.is_shared_subscription ||
                    (target.qos != 0 && inbox != nullptr &&
                     (!target.session->connection.attached || inbox->cursor < inbox->tail));
        });
    }
    for (const ShortageRow::PeerShortage& reported : shortages.peer_shortages) {
        if (reported.shortage.are_all_inboxes_full) {
            meets = meets || wants_above_qos0(topic, reported.set);
        }
    }
    return meets;
}

std::size_t Fanout::deliver(const Outgoing& message) {
    collect_recipients(message, SharedSubscriptionDelivery::kLogged);
    // The count includes subscribers that may not read the message.
    const std::size_t subscribers = recipients_.size();
    deliver_to_recipients(message, false);  // [MQTT-4.5.0-1]
    if (!interested_sets_.empty()) {
        const PeerItem item = peer_item_of(message, PeerItemKind::kMessage, context_.calendar());
        for (const GroupId set : interested_sets_) {
            if (should_drop_qos0_copy_for_busy_set(message, set)) {
                ++context_.out->unlogged_dropped;
                steps::trace_dropped(
                    context_, message.body, {},
                    "it is wanted only at QoS 0, and the way to its subscribers' set is busy");
            } else {
                peer_channels_.append(set, item);
            }
        }
    }
    return subscribers + interested_sets_.size() + forward_for_shared_subscriptions(message);
}

std::size_t Fanout::forward_for_shared_subscriptions(const Outgoing& message) {
    std::size_t groups = 0;
    for (const SharedSubscriptions::ChosenSubscriber& chosen : chosen_shared_subscribers_) {
        if (chosen.member.session == nullptr) {
            shared_subscriptions_.dispatch().send_to_group_of(chosen.member.set, chosen.filter,
                                                              message);
            ++groups;
        }
    }
    return groups;
}

bool Fanout::deliver_spread_topic_in_home_set(Outgoing message, bool retain) {
    collect_recipients(message, SharedSubscriptionDelivery::kLogged, true);
    const bool to_groups = !chosen_shared_subscribers_.empty();
    deliver_to_recipients(message, false);
    forward_for_shared_subscriptions(message);
    const std::optional<std::uint8_t> wanted = subscription_index_.highest_plain_qos(message.topic);
    if (!retain && !wanted) {
        return to_groups;
    }
    if (!retain && std::min(*wanted, message.qos) == 0 &&
        peer_channels_.busy(context_.layout.owner(message.topic))) {
        ++context_.out->unlogged_dropped;
        steps::trace_dropped(context_, message.body, {},
                             "it is wanted only at QoS 0, and the way to its topic's set is busy");
        return true;
    }
    message.retain = retain;
    message.groups_served = true;
    forward_to_topic_owner(message, false);
    return true;
}

void Fanout::forward_to_topic_owner(const Outgoing& message, bool retain_only) {
    Outgoing dated = message;
    dated.holder = context_.holder_of(message.holder);
    // The message may be in transit at a campus's cut, and must then count as older than a replay.
    if (message.retain && !message.replayed && !message.will && !context_.below_level_21()) {
        dated.first_at = context_.accepted_at();
    }
    PeerItem item = peer_item_of(dated, PeerItemKind::kPublish, context_.calendar());
    item.served.all = retain_only;
    item.will = message.will;
    peer_channels_.append(context_.layout.owner(message.topic), item);
}

std::size_t Fanout::deliver_locally(const Outgoing& message) {
    collect_recipients(message, SharedSubscriptionDelivery::kNone);
    deliver_to_recipients(message, false);
    return recipients_.size();
}

bool Fanout::note_if_unserved(const Outgoing& message) {
    const bool is_unserved = is_platform_topic(message.topic) && !message.retain;
    if (is_unserved && !message.client_id.empty()) {
        context_.out->unserved.push_back(
            {std::string(message.client_id), std::string(message.topic)});
    }
    return is_unserved;
}

Fanout::InterestedRemoteSets Fanout::deliver_unlogged(const Outgoing& message, bool at_home) {
    collect_recipients(message, SharedSubscriptionDelivery::kUnlogged, at_home);
    if (at_home && subscription_index_.highest_plain_qos(message.topic)) {
        interested_sets_.push_back(context_.layout.owner(message.topic));
    }
    if (recipients_.empty() && interested_sets_.empty() && chosen_shared_subscribers_.empty() &&
        !message.groups_served) {
        steps::trace_no_subscribers(context_, message.body);
        note_if_unserved(message);
    }
    deliver_to_recipients(message, true);
    InterestedRemoteSets elsewhere;
    elsewhere.sets = interested_sets_;
    for (const SharedSubscriptions::ChosenSubscriber& chosen : chosen_shared_subscribers_) {
        if (chosen.member.session != nullptr) {
            continue;
        }
        std::string& groups = elsewhere.groups[chosen.member.set];
        if (groups.size() < kSharedFiltersBytesMax) {
            ByteWriter(groups).string(chosen.filter);
        } else {
            ++context_.out->unlogged_dropped;
        }
    }
    return elsewhere;
}

void Fanout::deliver_unlogged_locally(const Outgoing& message) {
    collect_recipients(message, SharedSubscriptionDelivery::kNone);
    deliver_to_recipients(message, true);
}

bool Fanout::has_subscribers(std::string_view topic) {
    bool wanted = false;
    subscription_index_.match(topic, [&wanted](const MatchTarget&) { wanted = true; });
    return wanted;
}

void Fanout::deliver_to_recipients(const Outgoing& message, bool attached_only) {
    if (recipients_.empty()) {
        return;
    }
    for (Recipient& to : recipients_) {
        to.qos = attached_only ? 0 : std::min(to.qos, message.qos);  // [MQTT-3.8.4-8]
        to.retain = to.retain && message.retain;                     // [MQTT-3.3.1-12]
    }
    inboxes_.remove_denied_or_needless(message, recipients_);
    if (has_audience_recipient_) {
        audiences_.deliver_all(message, recipients_);
    } else if (!recipients_.empty()) {
        inboxes_.deliver_all(message, recipients_);
    }
}

}  // namespace causeway::state
