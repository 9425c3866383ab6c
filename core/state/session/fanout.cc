#include "core/state/session/fanout.h"

#include <algorithm>
#include <utility>

#include "core/base/seeded_bug.h"
#include "core/state/table/steps.h"

namespace causeway::state {
namespace {

// A QoS 0 message names at most this many bytes of shared subscriptions for one other set.
constexpr std::size_t kGroupsBytesMax = 1U << 20;

}  // namespace

void Fanout::collect_recipients(const Outgoing& message, GroupDelivery to_groups,
                                bool groups_only) {
    targets_.clear();
    recipients_.clear();
    sets_.clear();
    chosen_.clear();
    const auto add = [&](const Target& target) {
        if (target.shared) {
            collect_group(target.identifier, message, to_groups);
            return;
        }
        if (groups_only) {
            return;
        }
        if (target.session == nullptr) {
            sets_.push_back(GroupId(target.identifier));
            if (context_.split.observes_split_of(sets_.back()) && !context_.split.ready) {
                sets_.push_back(context_.split.child);
            }
            return;
        }
        if (context_.is_ghost(target.session->client_id)) {
            sets_.push_back(context_.half.other);
            return;
        }
        // An epoch identifies the publisher's connection only if the client belongs to this set.
        const bool own = message.publisher_epoch != 0 && target.session->connection.attached &&
                         target.session->epoch == message.publisher_epoch &&
                         context_.layout.owns(message.client_id);
        if (!(target.no_local && own)) {  // [MQTT-3.8.3-3]
            targets_.push_back(target);   // [MQTT-3.3.2-3]
        }
    };
    // A trace also names the subscribers that may not read the message.
    index_.match(message.topic, add, is_marked(message.body));
    std::sort(sets_.begin(), sets_.end());
    sets_.erase(std::unique(sets_.begin(), sets_.end()), sets_.end());
    if (!targets_.empty()) {
        merge_targets();
    }
    if (!context_.below_level_12()) {  // the index has them in any order
        std::ranges::sort(chosen_, {}, &Sharing::Chosen::filter);
    }
    // Each shared subscription gets a separate copy, which is handed on if its member leaves.
    for (const Sharing::Chosen& chosen : chosen_) {
        if (chosen.member.session != nullptr) {
            recipients_.push_back(Sharing::recipient_of(chosen.member, chosen.filter));
        }
    }
}

void Fanout::collect_group(std::uint32_t slot, const Outgoing& message, GroupDelivery to_groups) {
    if (to_groups == GroupDelivery::kNone ||
        (message.groups_served && !CAUSEWAY_BUG(kOwnerServesGroupsAgain))) {
        return;
    }
    if (const auto chosen =
            sharing_.choose_for(slot, message, to_groups == GroupDelivery::kUnlogged)) {
        chosen_.push_back(*chosen);
    }
}

// Merges all matching subscriptions of a session into one recipient, with their highest QoS and
// every identifier («MQTT 5.0 §3.3.4»).
void Fanout::merge_targets() {
    const auto by_session = [](const Target& a, const Target& b) {
        return std::pair(a.session->id, a.identifier) < std::pair(b.session->id, b.identifier);
    };
    if (!std::is_sorted(targets_.begin(), targets_.end(), by_session)) {
        std::sort(targets_.begin(), targets_.end(), by_session);
    }
    for (const Target& target : targets_) {
        if (recipients_.empty() || recipients_.back().session != target.session) {
            recipients_.emplace_back().session = target.session;
        }
        Recipient& to = recipients_.back();
        to.qos = std::max(to.qos, target.qos);                // [MQTT-3.3.4-2]
        to.retain = to.retain || target.retain_as_published;  // [MQTT-3.3.1-13]
        if (target.identifier != 0) {                         // [MQTT-3.3.4-3] [MQTT-3.3.4-4]
            to.ids.push_back(target.identifier);
        }
    }
}

bool Fanout::wants_above_qos0(const Target& target, GroupId set) const {
    if (target.shared || target.qos == 0) {
        return false;
    }
    if (target.session != nullptr) {
        return set == context_.half.other && context_.is_ghost(target.session->client_id);
    }
    const GroupId interested(target.identifier);
    return interested == set ||
           (set == context_.split.child && context_.split.observes_split_of(interested));
}

bool Fanout::is_dropped_when_busy(const Outgoing& message, GroupId set) {
    if (context_.below_level_21() || !peers_.busy(set)) {
        return false;
    }
    bool owed = false;
    index_.match(message.topic,
                 [&](const Target& target) { owed = owed || wants_above_qos0(target, set); });
    return !owed || message.qos == 0;
}

bool Fanout::wants_above_qos0(std::string_view topic, GroupId set) {
    bool owed = false;
    index_.match(topic, [&](const Target& target) {
        owed = owed || wants_above_qos0(target, set) ||
               (target.shared && sharing_.has_member_in(target.identifier, set));
    });
    return owed;
}

GroupId Fanout::full_peer_channel(std::string_view topic) {
    for (const GroupId set : context_.layout.others()) {
        if (!peers_.has_room(set, 1, 0) && wants_above_qos0(topic, set)) {
            return set;
        }
    }
    return {};
}

bool Fanout::may_wait_in_full_inboxes(std::string_view topic) {
    const ShortageRow& shortages = context_.shortages;
    bool meets = false;
    if (shortages.own.backlogs) {
        index_.match(topic, [&](const Target& target) {
            const Inbox* inbox = target.session == nullptr ? nullptr : target.session->inbox.get();
            meets = meets || target.shared ||
                    (target.qos != 0 && inbox != nullptr &&
                     (!target.session->connection.attached || inbox->cursor < inbox->tail));
        });
    }
    for (const ShortageRow::Reported& reported : shortages.reported) {
        if (reported.shortage.backlogs) {
            meets = meets || wants_above_qos0(topic, reported.set);
        }
    }
    return meets;
}

std::size_t Fanout::deliver(const Outgoing& message) {
    collect_recipients(message, GroupDelivery::kLogged);
    const std::size_t subscribers = recipients_.size();  // also some that may not read it
    deliver_collected(message, false);                   // [MQTT-4.5.0-1]
    if (!sets_.empty()) {
        const PeerItem item = peer_item_of(message, PeerItemKind::kMessage, context_.calendar());
        for (const GroupId set : sets_) {
            if (is_dropped_when_busy(message, set)) {
                ++context_.out->unlogged_dropped;
                steps::dropped(
                    context_, message.body, {},
                    "it is wanted only at QoS 0, and the way to its subscribers' set is busy");
            } else {
                peers_.append(set, item);
            }
        }
    }
    return subscribers + sets_.size() + send_to_groups(message);
}

std::size_t Fanout::send_to_groups(const Outgoing& message) {
    std::size_t groups = 0;
    for (const Sharing::Chosen& chosen : chosen_) {
        if (chosen.member.session == nullptr) {
            sharing_.send_to_group_of(chosen.member.set, chosen.filter, message);
            ++groups;
        }
    }
    return groups;
}

bool Fanout::deliver_at_home(Outgoing message, bool retain) {
    collect_recipients(message, GroupDelivery::kLogged, true);
    const bool to_groups = !chosen_.empty();
    deliver_collected(message, false);
    send_to_groups(message);
    const std::optional<std::uint8_t> wanted = index_.plain_qos(message.topic);
    if (!retain && !wanted) {
        return to_groups;
    }
    if (!retain && std::min(*wanted, message.qos) == 0 &&
        peers_.busy(context_.layout.owner(message.topic))) {
        ++context_.out->unlogged_dropped;
        steps::dropped(context_, message.body, {},
                       "it is wanted only at QoS 0, and the way to its topic's set is busy");
        return true;
    }
    message.retain = retain;
    message.groups_served = true;
    forward(message, false);
    return true;
}

void Fanout::forward(const Outgoing& message, bool retain_only) {
    Outgoing dated = message;
    dated.holder = context_.holder_of(message.holder);
    // The message may be in transit at a campus's cut, and must then count as older than a replay.
    if (message.retain && !message.replayed && !message.will && !context_.below_level_21()) {
        dated.first_at = context_.accepted_at();
    }
    PeerItem item = peer_item_of(dated, PeerItemKind::kPublish, context_.calendar());
    item.served.all = retain_only;
    item.will = message.will;
    peers_.append(context_.layout.owner(message.topic), item);
}

std::size_t Fanout::deliver_locally(const Outgoing& message) {
    collect_recipients(message, GroupDelivery::kNone);
    deliver_collected(message, false);
    return recipients_.size();
}

Fanout::RemoteTargets Fanout::deliver_unlogged(const Outgoing& message, bool at_home) {
    collect_recipients(message, GroupDelivery::kUnlogged, at_home);
    if (at_home && index_.plain_qos(message.topic)) {
        sets_.push_back(context_.layout.owner(message.topic));
    }
    if (recipients_.empty() && sets_.empty() && chosen_.empty() && !message.groups_served) {
        steps::unwanted(context_, message.body);
    }
    deliver_collected(message, true);
    RemoteTargets elsewhere;
    elsewhere.sets = sets_;
    for (const Sharing::Chosen& chosen : chosen_) {
        if (chosen.member.session != nullptr) {
            continue;
        }
        std::string& groups = elsewhere.groups[chosen.member.set];
        if (groups.size() < kGroupsBytesMax) {
            ByteWriter(groups).string(chosen.filter);
        } else {
            ++context_.out->unlogged_dropped;
        }
    }
    return elsewhere;
}

void Fanout::deliver_unlogged_locally(const Outgoing& message) {
    collect_recipients(message, GroupDelivery::kNone);
    deliver_collected(message, true);
}

bool Fanout::is_wanted(std::string_view topic) {
    bool wanted = false;
    index_.match(topic, [&wanted](const Target&) { wanted = true; });
    return wanted;
}

void Fanout::deliver_collected(const Outgoing& message, bool attached_only) {
    if (recipients_.empty()) {
        return;
    }
    for (Recipient& to : recipients_) {
        to.qos = attached_only ? 0 : std::min(to.qos, message.qos);  // [MQTT-3.8.4-8]
        to.retain = to.retain && message.retain;                     // [MQTT-3.3.1-12]
    }
    inboxes_.remove_withheld(message, recipients_);
    if (!recipients_.empty()) {
        inboxes_.deliver_all(message, recipients_);
    }
}

}  // namespace causeway::state
